/* load.h - the processor time that VMs have used on one host, for four hours.
 *
 * No clock and no I/O.  The memory is a JSON object by names of domains, which vm-watch keeps in a
 * file: it outlives vrmsd, and not the host, as the monotonic clock that it goes by.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_LOAD_H
#define VRMS_QUORUM_WATCH_LOAD_H

#include <jansson.h>
#include <stdint.h>

#define VRMS_LOAD_PATH "/run/vrms/load.json"

enum { VRMS_LOAD_SAMPLE_MS = 5000, VRMS_LOAD_SLOT_MS = 300000, VRMS_LOAD_SLOTS = 48 };

/* Takes in the domains that run now (hypervisor/domain_stats.h), and forgets what is too old. */
void vrms_load_take(json_t *memory, json_t *domains, int64_t now_ms);

/* {name: {used_ms, ran_ms, now}}: processor time, and time watched, within the last hour, also of
 * VMs that have left.  now: thousandths of a processor between the last two looks, if those are
 * recent. */
json_t *vrms_load_hour(json_t *memory, int64_t now_ms);

/* Thousandths of a processor that all VMs have used in each slot, the oldest first. */
json_t *vrms_load_history(json_t *memory, int64_t now_ms);

#endif
