/* audit.h - records who has run a command of vrms or vrms-backup that may change something.
 *
 * One record is written before the command and one after it, so a command that is killed leaves the
 * first.  Both go to this host's vrmsd for its journal, and to syslog, which also works without
 * vrmsd.  The commands that VRMS runs by itself are left out.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_AUDIT_H
#define VRMS_CLUSTER_AUDIT_H

#include "common/command_parts.h"

/* Runs the command between its records.  It is meant for vrms_command_use_frame(). */
vrms_command_run vrms_audit_frame;

/* Writes the second record for a command that will not return.  Any thread may call this. */
void vrms_audit_end(int status);

#endif
