/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/roll_record.h"

#include <errno.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/parse.h"
#include "common/printable.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"

static const struct {
	const char *key;
	json_type type;
} members[] = {
    {"id", JSON_STRING},    {"state", JSON_STRING},    {"hosts", JSON_ARRAY},
    {"done", JSON_INTEGER}, {"phase", JSON_STRING},    {"since", JSON_INTEGER},
    {"boot", JSON_INTEGER}, {"timeout", JSON_INTEGER}, {"attempt", JSON_INTEGER},
    {"risk", JSON_INTEGER}, {"drained", JSON_ARRAY},   {"reason", JSON_STRING},
};

/* Returns what the host does in the record's phase, or NULL for an unknown phase. */
static const char *activity_of(const json_t *record)
{
	static const char *const phases[][2] = {{"wait", "is next"},
						{"drain", "is being drained"},
						{"command", "is empty and prepares its reboot"},
						{"reboot", "is rebooting"}};

	for (size_t i = 0; i < VRMS_COUNT_OF(phases); i++) {
		if (vrms_field_is(record, "phase", phases[i][0])) {
			return phases[i][1];
		}
	}
	return NULL;
}

static json_t *parse_member(json_type type, const char *text)
{
	if (type == JSON_STRING) {
		return json_string(text);
	}
	if (type == JSON_INTEGER) {
		return json_integer(vrms_int_or(text, 0, INT64_MAX, -1));
	}
	json_t *names = json_array();

	while (*(text += strspn(text, " ")) != '\0') {
		json_array_append_new(names, json_stringn(text, strcspn(text, " ")));
		text += strcspn(text, " ");
	}
	return names;
}

json_t *vrms_roll_read(const struct vrms_cib *cib)
{
	if (cib == NULL || vrms_cib_property(cib, VRMS_ROLL "-id") == NULL) {
		return NULL;
	}
	json_t *record = json_object();
	bool is_whole = true;

	for (size_t i = 0; i < VRMS_COUNT_OF(members); i++) {
		const char *text =
		    vrms_cib_property(cib, vrms_format(VRMS_ROLL "-%s", members[i].key).text);

		json_object_set_new(record, members[i].key,
				    parse_member(members[i].type, text ?: ""));
		is_whole = is_whole && vrms_field_int(record, members[i].key) >= 0;
	}
	if (vrms_roll_is_open(record) &&
	    !(is_whole && activity_of(record) != NULL && vrms_roll_host(record)[0] != '\0')) {
		vrms_field_set_text(record, "state", "failed");
		vrms_field_set_text(record, "reason", "its record in the CIB is damaged");
	}
	return record;
}

static char *print_member(const json_t *value)
{
	char *text = vrms_xstrdup(json_string_value(value) ?: "");

	if (json_is_integer(value)) {
		vrms_xappendf(&text, "%lld", json_integer_value(value));
	}
	VRMS_EACH (name, value) {
		vrms_xappendf(&text, "%s%s", name_at > 0 ? " " : "", json_string_value(name));
	}
	return text;
}

struct change {
	const json_t *expected, *members;
};

static int edit_record(void *context, const char *before, char **ret_after,
		       struct vrms_error *error)
{
	const struct change *change = context;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read(before, strlen(before), "live CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_edit_open(&edit, before, error);
	if (rc < 0) {
		return rc;
	}
	json_auto_t *found = vrms_roll_read(cib);

	if (found != change->expected && !json_equal(found, change->expected)) {
		return vrms_error_set(error, -EAGAIN, "somebody else has just changed the roll");
	}
	VRMS_EACH_MEMBER (key, value, change->members) {
		struct vrms_format name = vrms_format(VRMS_ROLL "-%s", key);
		char *text VRMS_CLEANUP(vrms_freep) = print_member(value);

		vrms_cib_edit_property(&edit, VRMS_ROLL, name.text, name.text,
				       text[0] != '\0' ? text : NULL);
	}
	return vrms_cib_edit_text(&edit, ret_after, error);
}

int vrms_roll_change(json_t **record, json_t *changes, struct vrms_error *error)
{
	json_auto_t *owned = VRMS_ALLOCATED(changes);

	if (vrms_field_has(owned, "reason")) { /* XML cannot hold control characters. */
		vrms_field_set_text(owned, "reason",
				    vrms_printable(vrms_field_text(owned, "reason")).text);
	}
	const struct vrms_cib_commit commit = {edit_record, &(struct change){*record, owned},
					       .pause_ms = 200};
	int rc = vrms_cib_commit(&commit, error);

	if (rc == 0) {
		*record = *record ?: json_object();
		json_object_update(*record, owned);
	}
	return rc;
}

bool vrms_roll_is_open(const json_t *record)
{
	return record != NULL && !vrms_field_is(record, "state", "finished") &&
	       !vrms_field_is(record, "state", "cancelled");
}

const char *vrms_roll_host(const json_t *record)
{
	return json_string_value(json_array_get(json_object_get(record, "hosts"),
						(size_t)vrms_field_int(record, "done")))
		   ?: "";
}

int vrms_roll_find(const json_t *record, const char *key, const char *host)
{
	VRMS_EACH (name, json_object_get(record, key)) {
		if (strcasecmp(json_string_value(name) ?: "", host) == 0) {
			return (int)name_at;
		}
	}
	return -1;
}

struct vrms_format vrms_roll_describe(const json_t *record)
{
	size_t count = vrms_field_count(record, "hosts");
	struct vrms_format text =
	    vrms_format("%lld of %zu host%s done", vrms_field_int(record, "done"), count,
			count == 1 ? "" : "s");

	if (!vrms_roll_is_open(record)) {
		return text;
	}
	if (!vrms_field_is(record, "state", "running")) {
		vrms_format_append(&text, "; stopped at %s", vrms_roll_host(record));
	} else if (vrms_field_is(record, "reason", "")) {
		vrms_format_append(&text, "; %s %s", vrms_roll_host(record), activity_of(record));
	} else {
		vrms_format_append(&text, "; %s waits, because %s", vrms_roll_host(record),
				   vrms_field_text(record, "reason"));
	}
	return text;
}

json_t *vrms_roll_status(const struct vrms_cib *cib)
{
	json_auto_t *record = vrms_roll_read(cib);

	if (!vrms_roll_is_open(record)) {
		return json_null();
	}
	json_t *status =
	    json_pack("{s:s, s:O, s:s}", "host", vrms_roll_host(record), "since_s",
		      json_object_get(record, "since"), "text", vrms_roll_describe(record).text);

	VRMS_FIELD_COPY(status, record, "state", "hosts", "done", "phase", "reason");
	return status;
}
