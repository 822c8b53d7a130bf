/* definitions_sync.h - how hosts come to have the same definitions of VMs
 * (cli/status/definitions_store.h).
 *
 * One host asks, the others answer, and the newer record wins, so any order of questions and any
 * number of hosts that ask come to the same end.  The question has three forms:
 *
 *   {sums: [of each part], quorate}    -> {sums}
 *   {part, have: {name: stamp}}        -> {have, records: [newer ones, as many as fit]}
 *   {records: [to be stored]}          -> {have: of those names}
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_DEFINITIONS_SYNC_H
#define VRMS_CLI_STATUS_DEFINITIONS_SYNC_H

#include <jansson.h>
#include <stdbool.h>

#include "common/error.h"

struct vrms_sync {
	const char *folder;
	/* As vrms_gather() of cli/base/gather.h; host NULL: all, this one among them. */
	int (*ask)(const json_t *arguments, const char *host, json_t **ret_hosts,
		   struct vrms_error *error);
};

/* Answers the question for the host with that folder. */
VRMS_MUST_CHECK int vrms_sync_answer(const char *folder, const json_t *arguments,
				     json_t **ret_answer, struct vrms_error *error);

/* Gives all hosts a version above any that one of them has.  xml: NULL removes.
 * Returns as vrms_definitions_put() of cli/status/definitions.h. */
VRMS_MUST_CHECK int vrms_sync_change(const struct vrms_sync *peers, const char *name,
				     const char *xml, json_t **ret_missed,
				     struct vrms_error *error);

/* Fetches what others have newer, and brings them what they lack.
 *
 * is_quorate: then hosts that agree note that they are up to date.
 * Returns how many other hosts have the same now, or a negative errno when one that answers has
 * not; the rest is brought up to date all the same.
 */
VRMS_MUST_CHECK int vrms_sync_compare(const struct vrms_sync *peers, bool is_quorate,
				      struct vrms_error *error);

#endif
