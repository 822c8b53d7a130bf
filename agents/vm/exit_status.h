/* exit_status.h - chooses the exit status with which the agent reports a failed action.
 *
 * The status tells Pacemaker what to do.  After 6 it stops the VM on all hosts, after 2 to 5 it
 * bans this host until somebody cleans up, and after a failed stop it fences the host.  The module
 * is pure.
 * Source: Pacemaker Explained, "OCF Return Codes"; unpack_rsc_op_failure() in its scheduler.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_EXIT_STATUS_H
#define VRMS_AGENTS_VM_EXIT_STATUS_H

#include "ocf/exit.h"

/* rc is the negative errno of vrms_vm_run_action().  Wrong parameters, which are wrong on every
 * host, are detected earlier and never get here. */
enum vrms_ocf_exit vrms_vm_exit_for(const char *action, int rc);

#endif
