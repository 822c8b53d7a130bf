/* dc_watch.h - lets vm-watch record for how long no DC has been able to schedule.
 *
 * Each change of the CIB calls for the scheduler.  If the DC cannot read the CIB, or its scheduler
 * does not answer, it stays in S_POLICY_ENGINE until it exits, and the next DC does the same
 * (controld_schedulerd.c).  The CIB shows none of this, so vm-watch asks the DC for its state.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_DC_WATCH_H
#define VRMS_QUORUM_WATCH_DC_WATCH_H

#include <crm/common/ipc_controld.h>
#include <stdbool.h>
#include <stdint.h>

#include "pacemaker/cib.h"

struct vrms_dc_watch {
	pcmk_ipc_api_t *const *controller; /* where the caller keeps its connection, or NULL */
	bool is_waiting, has_timer;
	bool has_seen_dc; /* The caller clears it while Pacemaker does not run. */
	int64_t changed_ms, delay_ms;
};

/* Creates VRMS_UNSCHEDULED_MARK, and asks the DC every few seconds until it has scheduled. */
void vrms_dc_watch_expect(struct vrms_dc_watch *watch);

/* Takes each new CIB.  The time before the first DC after Pacemaker's start does not count. */
void vrms_dc_watch_take_cib(struct vrms_dc_watch *watch, const struct vrms_cib *cib);

/* Takes the DC's answer, and deletes the mark if the scheduler has done its work. */
void vrms_dc_watch_take_state(struct vrms_dc_watch *watch, const char *state);

#endif
