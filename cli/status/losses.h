/* losses.h - reconstructs the timeline of each lost host from the journals of the other hosts.
 *
 * Each journal yields an observation of the loss, and the observations are then merged.  The hosts'
 * wall clocks may differ, but all members see a new ring within milliseconds.  So each observation
 * counts its times from the new ring, on its own monotonic clock, and the ring's number shows which
 * observations belong together.  An observation has these members:
 *
 *   host      the lost host
 *   witness   the host whose journal this is
 *   ring, quorate, at_ms (since 1970), token_ms
 *   members   the number of hosts that can have observed the loss
 *   ring_before  the number of the last ring that had the host; older releases leave it out
 *   late_ms   how long the host had been out of the ring by then; older releases leave it out
 *   restarted true if the host left and joined in one change of the ring
 *   remote    true for a remote host, whose loss only the DC observes; its ring is [0, at_ms],
 *             and it can have the step "requested"
 *   steps     {silent|asked|verdict|fence-failed|fenced|back: {after_ms, text, reason}}; "back"
 *             and "fenced" can also have the number of their `ring`
 *   actions   {"resource operation node": {resource, operation, node, after_ms}}, the ends of
 *             Pacemaker's actions that were under way at the loss; it may be missing
 *   had       {resource: true}, the VMs of the lost host; missing if the journal lacks them
 *   started   {resource: {vm, after_ms, awaited, waits}}, the VMs that have started on the
 *             observing host; `awaited` has the resources for which a guest was held back, and
 *             `waits` is true until it runs
 *   answers   {"agent|ready HOST DOMAIN": {after_ms}}, the first signs of life of guests
 *   placed    {resource: {vm, after_ms, on}}, the first start of each VM that the CIB has shown,
 *             on any host
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_LOSSES_H
#define VRMS_CLI_STATUS_LOSSES_H

#include <jansson.h>

#include "common/error.h"
#include "common/format.h"

enum { VRMS_LOSSES_ALL_FILES = 9 };

/* Reads the last 200 observations of a journal, the oldest first.
 *
 * old_files: the number of rotated files (PATH.1, PATH.2 and so on) that are read before it.
 * incidents: NULL, or an array that receives the incidents of cli/status/incidents.h, and for each
 * host that has left the membership and not come back, also in an orderly way, one incident
 * {kind: "absence", host, at_ms, fenced, orderly}.
 * Returns 0, the negative errno of the file, or -EINVAL if its lines are not in vrmsd's format.
 */
VRMS_MUST_CHECK int vrms_losses_read(const char *path, int old_files, json_t *incidents,
				     json_t **ret_observations, struct vrms_error *error);

/* Merges the observations of all journals, in any order, into the timelines that "vrms failovers
 * --json" prints, the oldest first.  It does no I/O. */
json_t *vrms_losses_merge(const json_t *observations);

/* Adds the answer that a journal's line about a VM may show to each of {any key: observation}. */
void vrms_losses_take_answer(json_t *observations, const json_t *line);

/* Sets answered_ms and answered_by in a VM of a timeline, if the merged loss has its answer.
 * zero_ms: the time of the loss from which the timeline counts. */
void vrms_losses_add_answer(json_t *vm, const json_t *loss, json_int_t zero_ms);

/* Says for how long a VM of a timeline was down before it ran again, and what that time means. */
struct vrms_format vrms_losses_describe_outage(const json_t *vm);

#endif
