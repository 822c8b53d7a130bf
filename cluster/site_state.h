/* site_state.h - how far this host has got with "vrms site off" and with the return from it.
 *
 * The record is the only thing that outlives the power cut:
 *
 *	{"version": 1, "hosts": [NAME...], "boot_wait_ms": N, "needs_quorum": BOOLEAN,
 *	 "remotes": [{"name": NAME, "address": TEXT, "port": N}...]}
 *
 * "hosts" are those of the ring, and only they keep the record.  "remotes" is missing if the
 * command could not tell which remote hosts were up, and then all of them are waited for.
 * The record is written when the site begins to go off, and removed when Pacemaker may start again.
 * A host that was down copies it from another one.  The other files vanish with the
 * next boot.  The functions of cli/maintenance/site_host.h write all of them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_SITE_STATE_H
#define VRMS_CLUSTER_SITE_STATE_H

#include <jansson.h>

#include "quorum/api/ipc.h"

#define VRMS_SITE_RECORD            VRMS_STATEDIR "/site-off.json"
#define VRMS_SITE_STOPPING_MARK     VRMS_IPC_FOLDER "/site-stopping"
#define VRMS_SITE_POWERING_OFF_MARK VRMS_IPC_FOLDER "/site-powering-off"
#define VRMS_SITE_WAITING_MARK      VRMS_IPC_FOLDER "/site-waiting"
/* This file exists while the host waits for guests that shut down.  It has the request's
 * "leader", and the monotonic time "ends_ms". */
#define VRMS_SITE_GUESTS_MARK VRMS_IPC_FOLDER "/site-guests"
/* The leader writes its notes about slow guests into this file. */
#define VRMS_SITE_GUESTS_LOG VRMS_IPC_FOLDER "/site-guests.log"
#define VRMS_SITE_WAIT_IS_OVER \
	"the wait is over, and the other guests get only their stop time-outs"

/* The hosts exchange these numbers. */
enum vrms_site_state {
	VRMS_SITE_ON = 1,
	VRMS_SITE_STOPPING,     /* the host waits until all resources have stopped */
	VRMS_SITE_POWERING_OFF, /* "vrms site on" comes too late */
	VRMS_SITE_BOOTING,      /* the host has the record and is not ready for Pacemaker yet */
	VRMS_SITE_WAITING,      /* its Pacemaker waits only for the other hosts */
};

enum vrms_site_state vrms_site_state(void);

/* Returns a new reference to the record, or NULL if it is missing or damaged. */
json_t *vrms_site_record(void);

#endif
