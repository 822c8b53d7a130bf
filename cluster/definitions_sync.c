/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/definitions_sync.h"

#include <errno.h>
#include <xxhash.h>

#include "cluster/definitions_store.h"
#include "common/alloc.h"
#include "common/field.h"

enum { ROUNDS_MAX = 4, EXCHANGES_MAX = 1024, EDITED_MAX = 1024 };

/* Returns {name: stamp} for the records. */
static json_t *index_of(json_t *records)
{
	json_t *have = json_object();

	VRMS_EACH_MEMBER (name, record, records) {
		vrms_field_set_text(have, name, vrms_record_stamp(record).text);
	}
	return have;
}

/* Returns as many of the records that are newer than the stamps in `have` as fit into a message. */
static json_t *newer_than(json_t *records, const json_t *have)
{
	json_t *newer = json_array();
	size_t bytes = 0;

	VRMS_EACH_MEMBER (name, record, records) {
		if (strcmp(vrms_record_stamp(record).text, vrms_field_text(have, name)) <= 0) {
			continue;
		}
		bytes += json_dumpb(record, NULL, 0, JSON_COMPACT);
		if (bytes > VRMS_STORE_RECORD_BYTES) {
			break;
		}
		json_array_append(newer, record);
	}
	return newer;
}

/* Appends a hash of each part's index to `sums`.  `edits` is as for vrms_store_read(). */
static int add_sums(const char *folder, json_t *sums, json_t *edits, struct vrms_error *error)
{
	for (int part = 0; part < VRMS_STORE_PARTS; part++) {
		json_auto_t *records = NULL;
		int rc = vrms_store_read(folder, part, &records, edits, error);

		if (rc < 0) {
			return rc;
		}
		json_auto_t *have = index_of(records);
		char *text VRMS_CLEANUP(vrms_freep) =
		    VRMS_ALLOCATED(json_dumps(have, JSON_SORT_KEYS | JSON_COMPACT));

		json_array_append_new(sums, json_integer(
						(json_int_t)(XXH64(text, strlen(text), 0) >> 1)));
	}
	return 0;
}

/* Stores the records.  `have` receives the resulting stamps unless it is NULL. */
static int take_all(const char *folder, const json_t *records, enum vrms_store_origin origin,
		    json_t *have, struct vrms_error *error)
{
	VRMS_EACH (record, records) {
		struct vrms_stamp stamp;
		int rc = vrms_store_take(folder, record, origin, &stamp, error);

		if (rc < 0) {
			return rc;
		}
		vrms_field_set_text(have, vrms_field_text(record, "name"), stamp.text);
	}
	return 0;
}

static int answer_records(const struct vrms_sync *peers, const json_t *arguments, json_t *answer,
			  struct vrms_error *error)
{
	enum vrms_store_origin origin =
	    !vrms_field_true(arguments, "change") ? VRMS_STORE_COPY
	    : vrms_field_has(json_object_get(arguments, "edited_on"), peers->host)
		? VRMS_STORE_OWN_EDIT
		: VRMS_STORE_CHANGE;

	return take_all(peers->folder, json_object_get(arguments, "records"), origin,
			vrms_field_need(answer, "have", json_object), error);
}

static int answer_part(const struct vrms_sync *peers, const json_t *arguments, json_t *answer,
		       struct vrms_error *error)
{
	const char *name = json_string_value(json_object_get(arguments, "name"));
	json_auto_t *records = NULL, *edits = name == NULL ? NULL : json_object();
	int rc = vrms_store_read(peers->folder, (int)vrms_field_int(arguments, "part"), &records,
				 edits, error);

	json_object_set_new(answer, "have", index_of(records));
	if (vrms_field_has(arguments, "have")) {
		json_object_set_new(answer, "records",
				    newer_than(records, json_object_get(arguments, "have")));
	} else if (name != NULL) {
		vrms_field_set_text(answer, "host", peers->host);
		json_object_set(answer, "edit", json_object_get(edits, name));
		json_object_set_new(answer, "conflicts", vrms_store_conflicts(peers->folder, name));
	}
	return rc;
}

static int answer_sums(const struct vrms_sync *peers, const json_t *arguments, json_t *answer,
		       struct vrms_error *error)
{
	json_t *sums = vrms_field_need(answer, "sums", json_array);
	json_t *edited = vrms_field_need(answer, "edited", json_object);
	json_auto_t *edits = json_object();
	int rc = add_sums(peers->folder, sums, edits, error);

	VRMS_EACH_MEMBER (name, edit, edits) {
		if (json_object_size(edited) < EDITED_MAX) {
			vrms_field_set_bool(edited, name, true);
		}
	}
	if (vrms_field_true(arguments, "quorate") &&
	    json_equal(sums, json_object_get(arguments, "sums"))) {
		vrms_store_confirm(peers->folder);
	}
	return rc;
}

int vrms_sync_answer(const struct vrms_sync *peers, const json_t *arguments, json_t **ret_answer,
		     struct vrms_error *error)
{
	json_auto_t *answer = json_object();
	int rc = vrms_field_has(arguments, "records")
		     ? answer_records(peers, arguments, answer, error)
		 : vrms_field_has(arguments, "part") ? answer_part(peers, arguments, answer, error)
						     : answer_sums(peers, arguments, answer, error);

	if (rc == 0) {
		*ret_answer = VRMS_TAKE(answer);
	}
	return rc;
}

int vrms_sync_ask(const struct vrms_sync *peers, json_t *arguments, const char *host,
		  struct vrms_replies *replies, struct vrms_error *error)
{
	int rc = peers->ask(arguments, host, replies, error);

	json_decref(arguments);
	if (rc == 0 && host != NULL) {
		return vrms_reply_check(vrms_replies_find(replies, host), error);
	}
	return rc;
}

int vrms_sync_ask_about(const struct vrms_sync *peers, const char *name,
			struct vrms_replies *replies, struct vrms_error *error)
{
	return vrms_sync_ask(peers,
			     json_pack("{s:i, s:s}", "part", vrms_store_part_of(name), "name",
				       name),
			     NULL, replies, error);
}

int vrms_sync_find_edits(const struct vrms_sync *peers, json_t *names, struct vrms_error *error)
{
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_sync_ask(peers, json_object(), NULL, &hosts, error);

	VRMS_EACH_REPLY (reply, &hosts) {
		json_object_update(names, json_object_get(reply->answer, "edited"));
	}
	return rc;
}

/* ---- comparing all definitions */

/* Exchanges at most one message of records in each direction.  Returns the number of records that
 * have moved. */
static int exchange(const struct vrms_sync *peers, const char *host, int part,
		    struct vrms_error *error)
{
	json_auto_t *own = NULL;
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_replies taken VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_store_read(peers->folder, part, &own, NULL, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_sync_ask(peers, json_pack("{s:i, s:o}", "part", part, "have", index_of(own)),
			   host, &hosts, error);
	if (rc < 0) {
		return rc;
	}
	const json_t *answer = vrms_replies_find(&hosts, host)->answer;
	const json_t *theirs = json_object_get(answer, "records");
	json_auto_t *ours = newer_than(own, json_object_get(answer, "have"));

	rc = take_all(peers->folder, theirs, VRMS_STORE_COPY, NULL, error);
	if (rc < 0) {
		return rc;
	}
	if (json_array_size(ours) > 0) {
		rc = vrms_sync_ask(peers, json_pack("{s:O}", "records", ours), host, &taken, error);
	}
	return rc < 0 ? rc : (int)(json_array_size(theirs) + json_array_size(ours));
}

/* Exchanges records with one host for every part whose hash differs.  `own` holds this host's
 * hashes and is updated. */
static int sync_host(const struct vrms_sync *peers, const char *host, const json_t *sums,
		     json_t *own, struct vrms_error *error)
{
	for (size_t part = 0; part < VRMS_STORE_PARTS; part++) {
		int moved = !json_equal(json_array_get(sums, part), json_array_get(own, part));

		for (int i = 0; moved > 0 && i < EXCHANGES_MAX; i++) {
			moved = exchange(peers, host, (int)part, error);
		}
		if (moved < 0) {
			return moved;
		}
	}
	json_array_clear(own);
	return add_sums(peers->folder, own, NULL, error);
}

/* Compares with every other host once.  Returns how many agree, or -EAGAIN if one differed. */
static int sync_round(const struct vrms_sync *peers, bool confirms, json_t *own, json_t *edited,
		      struct vrms_error *error)
{
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int agreeing = 0;
	int rc = vrms_sync_ask(peers, json_pack("{s:O, s:b}", "sums", own, "quorate", confirms),
			       NULL, &hosts, error);

	VRMS_EACH_REPLY (reply, &hosts) {
		json_object_update(edited, json_object_get(reply->answer, "edited"));
		if (reply->is_self || reply->answer == NULL) {
			continue;
		}
		if (json_equal(json_object_get(reply->answer, "sums"), own)) {
			agreeing++;
			continue;
		}
		rc = -EAGAIN;
		if (sync_host(peers, reply->host, json_object_get(reply->answer, "sums"), own,
			      error) == 0) {
			vrms_error_set(error, rc, "the definitions of %s keep changing",
				       reply->host);
		}
	}
	return rc < 0 ? rc : agreeing;
}

int vrms_sync_compare(const struct vrms_sync *peers, bool is_quorate, json_t *edited,
		      struct vrms_error *error)
{
	json_auto_t *own = json_array();
	int rc = add_sums(peers->folder, own, NULL, error);

	if (rc < 0) {
		return rc;
	}
	rc = -EAGAIN;
	for (int round = 0; rc == -EAGAIN && round < ROUNDS_MAX; round++) {
		rc = sync_round(peers, false, own, edited, error);
		/* The hosts may confirm their copies only now, when it is known that none has a
		 * newer record.  A change that arrives meanwhile calls for another round. */
		if (rc > 0 && is_quorate && vrms_store_confirmed_s(peers->folder) != 0) {
			rc = sync_round(peers, true, own, edited, error);
		}
	}
	return rc;
}
