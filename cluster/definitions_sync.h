/* definitions_sync.h - brings the definitions of VMs (cluster/definitions_store.h) to the same
 * version on all hosts.  cluster/definitions_change.h makes new versions.
 *
 * One host asks and the others answer.  A request has one of these forms:
 *
 *   {sums: [a hash of each part], quorate}  -> {sums, edited: {name: true}}
 *   {part, have: {name: stamp}}             -> {have, records: [newer ones, as many as fit]}
 *   {part, name}                            -> {have, host, edit, conflicts: [path]}
 *   {records, change, edited_on: {host}}    -> {have: the stamps of those names}
 *
 * A host with one of the first releases ignores the members "name", "change" and "edited_on", and
 * takes every record with a greater stamp than its own.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_DEFINITIONS_SYNC_H
#define VRMS_CLUSTER_DEFINITIONS_SYNC_H

#include "cluster/reply.h"

struct vrms_sync {
	const char *folder;
	const char *host; /* the name by which this host recognizes its own edits */
	/* Sends a request as vrms_gather() does.  A NULL host means all hosts, including this one.
	 */
	int (*ask)(const json_t *arguments, const char *host, struct vrms_replies *replies,
		   struct vrms_error *error);
	/* If ask() sends changes only to some hosts, this sends one that they have taken to the
	 * others.  It may be NULL. */
	void (*pass_on)(const json_t *change);
};

/* Answers a request from this host's store. */
VRMS_MUST_CHECK int vrms_sync_answer(const struct vrms_sync *peers, const json_t *arguments,
				     json_t **ret_answer, struct vrms_error *error);

/* Sends a request and releases `arguments`.  If one host is named, its error is an error here. */
VRMS_MUST_CHECK int vrms_sync_ask(const struct vrms_sync *peers, json_t *arguments,
				  const char *host, struct vrms_replies *replies,
				  struct vrms_error *error);

/* Asks all hosts the question {part, name} about one definition, which takes up no edit. */
VRMS_MUST_CHECK int vrms_sync_ask_about(const struct vrms_sync *peers, const char *name,
					struct vrms_replies *replies, struct vrms_error *error);

/* Adds {name: true} to `names` for each definition that was edited by hand on any host. */
VRMS_MUST_CHECK int vrms_sync_find_edits(const struct vrms_sync *peers, json_t *names,
					 struct vrms_error *error);

/* Fetches the records that other hosts have in a newer version, and sends them those that they
 * lack.  If is_quorate is true, the hosts that agree record that they are up to date.
 * `edited` receives names as in vrms_sync_find_edits().
 *
 * Returns the number of other hosts that now have the same records.  It returns a negative errno if
 * a host answers but still differs; the remaining hosts are synchronized all the same.
 */
VRMS_MUST_CHECK int vrms_sync_compare(const struct vrms_sync *peers, bool is_quorate,
				      json_t *edited, struct vrms_error *error);

#endif
