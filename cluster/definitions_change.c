/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/definitions_change.h"

#include <errno.h>
#include <sys/param.h>

#include "cluster/definitions_store.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/json_output.h"
#include "common/utf8.h"

static vrms_definition_check *check_edit;

void vrms_definitions_check_edits_with(vrms_definition_check *check)
{
	check_edit = check;
}

enum { SETTLE_ROUNDS_MAX = 8 };

void vrms_shared_definition_done(struct vrms_shared_definition *definition)
{
	json_decref(VRMS_TAKE(definition->record));
	json_decref(VRMS_TAKE(definition->conflicts));
}

static struct vrms_stamp stamp_in(const struct vrms_reply *reply, const char *name)
{
	return vrms_stamp_parse(vrms_field_text(json_object_get(reply->answer, "have"), name));
}

/* Gets the record that a host has, which may be newer by now than its index in the reply says. */
static int fetch(const struct vrms_sync *peers, const struct vrms_reply *reply, const char *name,
		 json_t **ret_record, struct vrms_error *error)
{
	json_auto_t *have = json_copy(json_object_get(reply->answer, "have")), *records = NULL;
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	const char *host = reply->host;
	int part = vrms_store_part_of(name), rc;
	json_t *record;

	if (reply->is_self) {
		rc = vrms_store_read(peers->folder, part, &records, NULL, error);
		record = json_object_get(records, name);
	} else {
		json_object_del(have, name);
		rc = vrms_sync_ask(peers, json_pack("{s:i, s:O}", "part", part, "have", have), host,
				   &hosts, error);
		record = vrms_field_find(json_object_get(vrms_replies_find(&hosts, host)->answer,
							 "records"),
					 "name", name);
	}
	if (rc < 0) {
		return rc;
	}
	if (record == NULL) {
		return vrms_error_set(error, -EAGAIN, "%s has not sent the definition of \"%s\"",
				      host, name);
	}
	*ret_record = json_incref(record);
	return 0;
}

/* Asks all hosts about the definition, and sets its record to the newest version. */
static int find_newest(const struct vrms_sync *peers, struct vrms_shared_definition *definition,
		       struct vrms_replies *replies, struct vrms_error *error)
{
	const char *name = definition->name;
	const struct vrms_reply *source = NULL;
	struct vrms_stamp newest = {""};
	int rc = vrms_sync_ask_about(peers, name, replies, error);

	if (rc < 0) {
		return rc;
	}
	vrms_shared_definition_done(definition);
	definition->conflicts = json_object();
	VRMS_EACH_REPLY (reply, replies) {
		struct vrms_stamp stamp = stamp_in(reply, name);
		int order = vrms_stamp_compare(stamp, newest);

		if (reply->is_self && reply->answer == NULL) {
			return vrms_error_set(error, -EIO, "%s: %s", reply->host, reply->failure);
		}
		if (order > 0 || (order == 0 && source != NULL && reply->is_self)) {
			newest = stamp;
			source = reply;
		}
		json_object_set(definition->conflicts, reply->host,
				json_object_get(reply->answer, "conflicts"));
	}
	return source == NULL ? 0 : fetch(peers, source, name, &definition->record, error);
}

/* ---- sending a change */

/* Makes the record of a version that has this history and at least that number. */
static int make_record(const char *name, const char *xml, const struct vrms_version *history,
		       int64_t number, json_t **ret_record, struct vrms_error *error)
{
	if (history->replaced_count > 0) {
		number = MAX(number, vrms_stamp_number(history->replaced[0]) + 1);
	}
	json_auto_t *record =
	    json_pack("{s:s, s:I, s:[]}", "name", name, "version", (json_int_t)number, "replaces");

	if (record == NULL ||
	    (xml != NULL && json_object_set_new(record, "xml", json_string(xml)) < 0)) {
		return vrms_error_set(error, -EINVAL, "a definition and its name must be UTF-8");
	}
	for (int i = 0; i < history->replaced_count; i++) {
		vrms_field_append(json_object_get(record, "replaces"), history->replaced[i].text);
	}
	int rc = vrms_store_check(record, error);

	if (rc == 0) {
		*ret_record = VRMS_TAKE(record);
	}
	return rc;
}

int vrms_shared_definition_check(const char *name, const char *xml, struct vrms_error *error)
{
	json_auto_t *record = NULL;

	return make_record(name, xml, &(struct vrms_version){0}, vrms_wall_ms(), &record, error);
}

/* Some hosts have taken a change that others have refused, because they had missed the change that
 * came first or run an older release.  The XML of the first change is sent again, as a version that
 * replaces both.  If that fails, the next comparison of the hosts reports a conflict. */
static void withdraw(const struct vrms_sync *peers, const json_t *refused, const char *host)
{
	const char *name = vrms_field_text(refused, "name");
	json_auto_t *first = NULL, *record = NULL;
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_replies index VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_error ignored;

	if (vrms_sync_ask(peers, json_pack("{s:i}", "part", vrms_store_part_of(name)), host, &index,
			  &ignored) < 0 ||
	    fetch(peers, vrms_replies_find(&index, host), name, &first, &ignored) < 0) {
		return;
	}
	const struct vrms_version base = vrms_record_version(first);
	struct vrms_version history = vrms_version_after(&base);

	vrms_version_add_replaced(&history, vrms_record_stamp(refused));
	if (make_record(name, json_string_value(json_object_get(first, "xml")), &history, 1,
			&record, &ignored) == 0) {
		(void)!vrms_sync_ask(peers,
				     json_pack("{s:[O], s:b}", "records", record, "change", 1),
				     NULL, &hosts, &ignored);
	}
}

/* Evaluates the hosts' answers to a change.  A host whose version is older than the one that the
 * change replaces has no say. */
static int count_answers(const struct vrms_sync *peers, const json_t *record, const json_t *base,
			 const struct vrms_replies *hosts, struct vrms_error *error)
{
	const char *name = vrms_field_text(record, "name"), *refuser = NULL, *failure = "";
	bool is_taken = false;

	VRMS_EACH_REPLY (reply, hosts) {
		struct vrms_stamp has = stamp_in(reply, name);

		if (vrms_stamp_compare(has, vrms_record_stamp(record)) == 0) {
			is_taken = true;
		} else if (vrms_stamp_compare(has, vrms_record_stamp(base)) > 0) {
			refuser = reply->host;
		} else if (reply->is_self) {
			failure = reply->failure ?: "";
		}
	}
	if (refuser == NULL && is_taken) {
		return 0;
	}
	if (refuser == NULL) {
		return vrms_error_set(error, -EIO,
				      "no host has stored the definition of \"%s\": %s", name,
				      failure);
	}
	if (is_taken) {
		withdraw(peers, record, refuser);
	}
	return vrms_error_set(error, -EAGAIN,
			      "somebody else has changed the definition of \"%s\" at the same time",
			      name);
}

/* `edited_on` is NULL, or has the hosts on which the XML was written by hand.  `remarks` is NULL,
 * or has further members of the record.
 *
 * The number of a command's change is the time, as in the first releases.  An edit by hand only
 * gets the next number, so that a command prevails where both were made to one version while the
 * hosts could not hear each other. */
static int send_change(const struct vrms_sync *peers, struct vrms_shared_definition *definition,
		       const char *xml, json_t *edited_on, json_t *remarks,
		       struct vrms_error *error)
{
	const struct vrms_version base = vrms_record_version(definition->record);
	const struct vrms_version history = vrms_version_after(&base);
	int64_t number = MAX(edited_on == NULL ? vrms_wall_ms() : 0,
			     vrms_stamp_number(definition->recorded) + 1);
	json_auto_t *record = NULL;
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = make_record(definition->name, xml, &history, number, &record, error);

	if (rc < 0) {
		return rc;
	}
	json_object_update(record, remarks);
	json_auto_t *change =
	    json_pack("{s:[O], s:b, s:O*}", "records", record, "change", 1, "edited_on", edited_on);

	rc = vrms_sync_ask(peers, json_incref(change), NULL, &hosts, error);
	if (rc < 0) {
		return rc;
	}
	rc = count_answers(peers, record, definition->record, &hosts, error);
	if (rc < 0) {
		return rc;
	}
	if (peers->pass_on != NULL) {
		peers->pass_on(change);
	}
	if (!json_equal(json_object_get(record, "xml"),
			json_object_get(definition->record, "xml"))) {
		vrms_json_output_note_change();
	}
	json_decref(definition->record);
	definition->record = VRMS_TAKE(record);
	return 0;
}

int vrms_shared_definition_send(const struct vrms_sync *peers,
				struct vrms_shared_definition *definition, const char *xml,
				struct vrms_error *error)
{
	return send_change(peers, definition, xml, NULL, NULL, error);
}

/* ---- finding the current version */

/* Returns the XML of the latest edit of a copy that has the newest version, or NULL.  `edited_on`
 * receives the hosts that have this very edit. */
static const char *choose_edit(const struct vrms_shared_definition *definition,
			       const struct vrms_replies *hosts, json_t *edited_on)
{
	const struct vrms_stamp newest = vrms_record_stamp(definition->record);
	const json_t *latest = NULL;

	VRMS_EACH_REPLY (reply, hosts) {
		const json_t *edit = json_object_get(reply->answer, "edit");

		if (edit != NULL &&
		    vrms_stamp_compare(stamp_in(reply, definition->name), newest) == 0 &&
		    (latest == NULL ||
		     vrms_field_int(edit, "modified_ms") > vrms_field_int(latest, "modified_ms"))) {
			latest = edit;
		}
	}
	const json_t *xml = json_object_get(latest, "xml");

	VRMS_EACH_REPLY (reply, hosts) {
		if (json_equal(xml, vrms_field_inner(reply->answer, "edit", "xml"))) {
			vrms_field_set_bool(edited_on, vrms_field_text(reply->answer, "host"),
					    true);
		}
	}
	return json_string_value(xml);
}

/* Sends the newest version if a host lacks it.  Returns 1 if a host has taken it. */
static int spread(const struct vrms_sync *peers, const struct vrms_shared_definition *definition,
		  const struct vrms_replies *hosts, struct vrms_error *error)
{
	const struct vrms_stamp newest = vrms_record_stamp(definition->record);
	struct vrms_replies answers VRMS_CLEANUP(vrms_replies_done) = {0};

	VRMS_EACH_REPLY (reply, hosts) {
		if (reply->answer == NULL ||
		    vrms_stamp_compare(stamp_in(reply, definition->name), newest) == 0) {
			continue;
		}
		if (answers.count == 0) {
			int rc = vrms_sync_ask(peers,
					       json_pack("{s:[O]}", "records", definition->record),
					       NULL, &answers, error);

			if (rc < 0) {
				return rc;
			}
		}
		if (vrms_replies_find(&answers, reply->host)->answer != NULL) {
			return 1;
		}
	}
	return 0;
}

/* Without the CIB, only the hosts can tell which version is current, so all of them have to. */
static int check_all_answer(const struct vrms_shared_definition *definition,
			    const struct vrms_replies *hosts, struct vrms_error *error)
{
	VRMS_EACH_REPLY (reply, hosts) {
		if (definition->is_cib_unknown && !definition->gives_up_recorded &&
		    reply->answer == NULL) {
			return vrms_error_set(error, -ESTALE,
					      "%s may have a newer definition of \"%s\": %s",
					      reply->host, definition->name, reply->failure);
		}
	}
	return 0;
}

/* A refused edit is answered with a version that has the old XML, which sets the edit aside. */
static int take_up(const struct vrms_sync *peers, struct vrms_shared_definition *definition,
		   const char *edit, json_t *edited_on, struct vrms_error *error)
{
	const char *old = json_string_value(json_object_get(definition->record, "xml"));
	json_auto_t *remarks = json_pack("{ss}", "edit", vrms_record_stamp_of(0, edit).text);
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why;
	int rc = old == NULL || check_edit == NULL
		     ? 0
		     : check_edit(definition->name, old, edit, &xml, &why);

	if (rc == -EAGAIN) {
		return vrms_error_set(error, -EIO, "the edit of \"%s\" cannot be checked: %s",
				      definition->name, why.text);
	}
	if (rc < 0) {
		vrms_utf8_mend(why.text);
		vrms_field_set_text(remarks, "refused", why.text);
	}
	return send_change(peers, definition, rc < 0 ? old : xml ?: edit, edited_on, remarks, error);
}

/* Returns 1 if it has changed something, so that the hosts have to be asked again. */
static int settle_once(const struct vrms_sync *peers, struct vrms_shared_definition *definition,
		       struct vrms_error *error)
{
	json_auto_t *edited_on = json_object();
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = find_newest(peers, definition, &hosts, error);

	if (rc < 0) {
		return rc;
	}
	rc = spread(peers, definition, &hosts, error);
	if (rc != 0) {
		return rc;
	}
	const char *edit = choose_edit(definition, &hosts, edited_on);
	const char *xml = edit ?: json_string_value(json_object_get(definition->record, "xml"));
	const struct vrms_definition_copy best = {vrms_record_stamp(definition->record),
						  vrms_record_stamp_of(0, xml ?: "")};
	bool is_lost =
	    vrms_definition_state_of(best, definition->recorded) == VRMS_DEFINITION_OUTDATED;

	if (is_lost && (!definition->gives_up_recorded || xml == NULL)) {
		return vrms_error_set(error, -ESTALE,
				      "no host that answers has the version of \"%s\" that the CIB "
				      "records; \"vrms vm sync --force\" gives that version up",
				      definition->name);
	}
	/* Hosts that were installed anew count from 1, and the CIB may come from a backup.  Their
	 * version then needs a greater number, or an edit that is taken up before Pacemaker runs
	 * would count as outdated. */
	if (edit == NULL && vrms_stamp_compare(best.taken, definition->recorded) >= 0) {
		return 0;
	}
	rc = check_all_answer(definition, &hosts, error);
	if (rc < 0) {
		return rc;
	}
	rc = edit != NULL ? take_up(peers, definition, edit, edited_on, error)
			  : send_change(peers, definition, xml, edited_on, NULL, error);
	return rc < 0 ? rc : 1;
}

int vrms_shared_definition_settle(const struct vrms_sync *peers,
				  struct vrms_shared_definition *definition,
				  struct vrms_error *error)
{
	for (int round = 0; round < SETTLE_ROUNDS_MAX; round++) {
		int rc = settle_once(peers, definition, error);

		if (rc != 1 && rc != -EAGAIN) {
			return rc;
		}
	}
	return vrms_error_set(error, -EAGAIN, "the definition of \"%s\" keeps changing",
			      definition->name);
}
