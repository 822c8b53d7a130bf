/* definitions_sync.h - brings the definitions of VMs (cli/status/definitions_store.h) to the same
 * version on all hosts.
 *
 * One host asks, the others answer, and the newer record always wins.  The result is therefore the
 * same for any order of the requests and any number of hosts that ask.  A request has one of three
 * forms:
 *
 *   {sums: [a hash of each part], quorate}  -> {sums}
 *   {part, have: {name: stamp}}             -> {have, records: [newer ones, as many as fit]}
 *   {records: [to be stored]}               -> {have: the stamps of those names}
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
	/* Sends a request as vrms_gather() does.  A NULL host means all hosts, including this one.
	 */
	int (*ask)(const json_t *arguments, const char *host, json_t **ret_hosts,
		   struct vrms_error *error);
};

/* Answers a request from the store in that folder. */
VRMS_MUST_CHECK int vrms_sync_answer(const char *folder, const json_t *arguments,
				     json_t **ret_answer, struct vrms_error *error);

/* Sends the definition to all hosts, with a version above any that one of them has.  A NULL xml
 * removes it.
 *
 * ret_missed: NULL, or receives {host: reason} for the members that have not confirmed.
 * Returns as vrms_definitions_put() in cli/status/definitions.h.
 */
VRMS_MUST_CHECK int vrms_sync_change(const struct vrms_sync *peers, const char *name,
				     const char *xml, json_t **ret_missed,
				     struct vrms_error *error);

/* Fetches the records that other hosts have in a newer version, and sends them those that they
 * lack.  If is_quorate is true, the hosts that agree record that they are up to date.
 *
 * Returns the number of other hosts that now have the same records.  It returns a negative errno if
 * a host answers but still differs; the remaining hosts are synchronized all the same.
 */
VRMS_MUST_CHECK int vrms_sync_compare(const struct vrms_sync *peers, bool is_quorate,
				      struct vrms_error *error);

#endif
