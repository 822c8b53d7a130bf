/* roll_job.h - "vrms roll-step", the job with which each vrmsd carries a roll on.
 *
 * A run reads the record, asks the rule (roll_rule.h), takes one step and ends.  It keeps nothing
 * in memory, so it may be killed at any moment.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_ROLL_JOB_H
#define VRMS_CLI_MAINTENANCE_ROLL_JOB_H

#include "cli/base/command.h"
#include "pacemaker/cib_follow.h"

struct vrms_cib;

vrms_command_rows vrms_roll_rows; /* roll.c has the rows of all three commands. */

/* Exits with VRMS_EXIT_NOT_SO while a roll is running, which asks vrmsd for the next run soon. */
vrms_command_run vrms_command_roll_step;

/* Reads the live CIB.  Returns -ENOTCONN unless this host has joined a partition with quorum,
 * because until then its CIB may be the old one from its disk.  A caller that waits passes its
 * follower, and any other passes NULL. */
VRMS_MUST_CHECK int vrms_roll_read_cib(struct vrms_cib_follower *follower,
				       struct vrms_cib **ret_cib, struct vrms_error *error);

/* Returns a host other than `host` that is offline or shutting down, or NULL. */
const char *vrms_roll_find_absent(const struct vrms_cib *cib, const char *host);

#endif
