/* losses.h - losses of hosts: what one journal knows of each, and the whole story from several.
 *
 * All members see a new ring within milliseconds.  So each journal's times are taken from that
 * moment, by its own monotonic clock, and the ring's number says which sightings belong together:
 * wall clocks may differ.  A sighting:
 *
 *   host, witness, ring, members, quorate, at_ms (since 1970), token_ms
 *   steps     {silent|asked|verdict|fence-failed|fenced|back: {after_ms, text, reason}}
 *   actions   {"resource operation node": {resource, operation, node, after_ms}}, the ends of
 *             Pacemaker's actions that were under way at the loss; may be missing
 *   had       {resource: true}, the VMs of the lost host; missing: the journal does not say
 *   started   {resource: {vm, after_ms}}, those that have started on the witness
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_LOSSES_H
#define VRMS_CLI_STATUS_LOSSES_H

#include <jansson.h>

#include "common/error.h"

enum { VRMS_LOSSES_ALL_FILES = 9 };

/* The last 200 sightings of a journal, the oldest first.
 *
 * old_files: so many of PATH.1, PATH.2 ... are read before it.
 * incidents: an array that gets those of cli/status/incidents.h, or NULL.
 * Returns 0, an errno of the file, or -EINVAL: its lines are not as vrmsd writes them.
 */
VRMS_MUST_CHECK int vrms_losses_read(const char *path, int old_files, json_t *incidents,
				     json_t **ret_observations, struct vrms_error *error);

/* When a line of a journal was written, in ms since 1970; 0: the line does not say. */
json_int_t vrms_losses_wall_ms(const json_t *line);

/* The fail-overs as "vrms failovers --json" has them, the oldest first.  No I/O.
 * sightings: of all journals, in any order. */
json_t *vrms_losses_merge(const json_t *observations);

#endif
