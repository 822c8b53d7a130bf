/* daemon_lvm.h - vrmsd's chores on a host with volume groups: it records what lvm/call.h tells,
 * and runs "vrms storage tidy" when all hosts are together again, and now and then.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_LVM_H
#define VRMS_QUORUM_DAEMON_DAEMON_LVM_H

#include <stdbool.h>
#include <stdint.h>

#include "quorum/daemon/daemon.h"

/* Begin with zeros. */
struct vrms_daemon_lvm {
	bool has_begun, has_tidied;
	pid_t child; /* 0: none runs */
	int64_t due_ms, pause_ms;
};

void vrms_daemon_lvm_tick(struct vrms_daemon_lvm *chores, struct vrms_daemon *daemon);

#endif
