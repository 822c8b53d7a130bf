/* load.h - keeps four hours of the processor time that each VM has used on this host.
 *
 * "vrms status" and "vrms rebalance" use these figures.  The state, called `memory` below, is a
 * JSON object with one member for each domain name.  vm-watch stores it in a file in /run.  It thus
 * survives a restart of vrmsd but not a reboot, like the monotonic clock that its times refer to.
 * The module has no clock and no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_LOAD_H
#define VRMS_QUORUM_WATCH_LOAD_H

#include <jansson.h>
#include <stdint.h>

#define VRMS_LOAD_PATH "/run/vrms/load.json"

enum { VRMS_LOAD_SAMPLE_MS = 5000, VRMS_LOAD_SLOT_MS = 300000, VRMS_LOAD_SLOTS = 48 };

/* Adds a sample of the running domains (hypervisor/libvirt/domain_stats.h), and drops the figures
 * that are too old. */
void vrms_load_take(json_t *memory, json_t *domains, int64_t now_ms);

/* Returns {name: {used_ms, ran_ms, now}} for the last hour, including the VMs that have left.
 * used_ms is the processor time, and ran_ms is how long the VM was observed.  "now" is the load
 * between the last two samples in thousandths of a processor, and is missing unless they are
 * recent. */
json_t *vrms_load_hour(json_t *memory, int64_t now_ms);

/* Returns an array with the load of all VMs together in each time slot, the oldest first.  The unit
 * is a thousandth of a processor. */
json_t *vrms_load_history(json_t *memory, int64_t now_ms);

/* Returns {name: {slots, minute}} in thousandths of a processor, including the VMs that have left.
 * "slots" has the VM's load in each time slot, the newest first, and null where it was not
 * observed. "minute" is the mean of the last minute's samples, and is missing unless they are
 * recent. */
json_t *vrms_load_slots(json_t *memory, int64_t now_ms);

#endif
