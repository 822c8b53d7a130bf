/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The JSON state format, version 1; doc/examples/state.json shows all of it. */
#include <errno.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/field.h"
#include "common/utf8.h"
#include "placement/io/draft.h"

struct reader {
	struct vrms_draft *draft;
	const char *text;
	const char *cursor; /* in the text: the last name found */
	int cursor_line;
	const char *what; /* "node", "vm", "rule": the object at hand */
	const char *name;
	int line;
	struct vrms_error *error;
};

VRMS_PRINTF(3, 4) static int fail(const struct reader *reader, int rc, const char *format, ...)
{
	char text[sizeof(reader->error->text)];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	vrms_error_set(reader->error, rc, "%s", text);
	if (reader->name != NULL) {
		vrms_error_wrap(reader->error, rc, "%s '%s'", reader->what, reader->name);
	} else if (reader->what != NULL) {
		vrms_error_wrap(reader->error, rc, "%s", reader->what);
	}
	return vrms_draft_fail(reader->draft, reader->line, rc, reader->error);
}

/* Where the next object with "name": "..." stands, after the last one found; 0: not found.
 * Jansson keeps no positions of values.
 */
static int line_of_name(struct reader *reader, const char *name)
{
	static const char key[] = "\"name\"";
	size_t size = strlen(name);

	for (const char *at = strstr(reader->cursor, key); at != NULL; at = strstr(at, key)) {
		at += strlen(key);
		at += strspn(at, " \t\r\n:");
		if (*at != '"' || strncmp(at + 1, name, size) != 0 || at[1 + size] != '"') {
			continue;
		}
		for (; reader->cursor < at; reader->cursor++) {
			reader->cursor_line += *reader->cursor == '\n';
		}
		return reader->cursor_line;
	}
	return 0;
}

/* Every key must be known: a misspelt one would silently change the plan. */
static int check_keys(const struct reader *reader, json_t *object, const char *const *known)
{
	if (!json_is_object(object)) {
		return fail(reader, -EINVAL, "must be an object");
	}
	VRMS_EACH_MEMBER (key, value, object) {
		size_t i = 0;

		while (known[i] != NULL && strcmp(known[i], key) != 0) {
			i++;
		}
		if (known[i] == NULL) {
			return fail(reader, -EINVAL, "unknown key '%s'", key);
		}
	}
	return 0;
}

/* Keeps a text without the blanks around it: no name of a node or VM has any. */
static const char *keep(const struct reader *reader, json_t *value)
{
	const char *text = json_string_value(value);
	size_t blanks = strspn(text, " \t"), length = strlen(text);

	while (length > blanks && strchr(" \t", text[length - 1]) != NULL) {
		length--;
	}
	return vrms_draft_keep(reader->draft, text + blanks, length - blanks);
}

/* 12, and 12.0 as some programs write it. */
static bool is_whole(const json_t *value, int64_t *ret)
{
	double number = json_number_value(value);

	if (json_is_integer(value)) {
		*ret = json_integer_value(value);
		return true;
	}
	if (!json_is_real(value) || !(number >= -9e15 && number <= 9e15) ||
	    number != (double)(int64_t)number) {
		return false;
	}
	*ret = (int64_t)number;
	return true;
}

/* Optional values: what is absent or null leaves *ret as it is. */
static int get_text(const struct reader *reader, json_t *object, const char *key, const char **ret)
{
	json_t *value = json_object_get(object, key);

	if (value == NULL || json_is_null(value)) {
		return 0;
	}
	if (!json_is_string(value)) {
		return fail(reader, -EINVAL, "%s: must be a text", key);
	}
	*ret = keep(reader, value);
	return 0;
}

static int get_whole(const struct reader *reader, json_t *object, const char *key, int64_t *ret)
{
	if (vrms_field_has(object, key) && !is_whole(json_object_get(object, key), ret)) {
		return fail(reader, -EINVAL, "%s: must be a whole number", key);
	}
	return 0;
}

static int get_truth(const struct reader *reader, json_t *object, const char *key, bool *ret)
{
	json_t *value = json_object_get(object, key);

	if (value == NULL || json_is_null(value)) {
		return 0;
	}
	if (!json_is_boolean(value)) {
		return fail(reader, -EINVAL, "%s: must be true or false", key);
	}
	*ret = json_is_true(value);
	return 0;
}

/* {"memory": 1, "cpu": 2}: a dimension that is not named is 0. */
static int get_amounts(const struct reader *reader, json_t *object, const char *key,
		       int64_t amounts[VRMS_DIM_MAX], uint32_t *ret_given)
{
	json_t *list = json_object_get(object, key);

	if (vrms_field_has(object, key) && !json_is_object(list)) {
		return fail(reader, -EINVAL, "%s: must be an object", key);
	}
	VRMS_EACH_MEMBER (name, value, list) {
		int dim = vrms_draft_find_dim(reader->draft, name);

		if (dim < 0 || !is_whole(value, &amounts[dim])) {
			return fail(reader, -EINVAL, "%s: '%s': %s", key, name,
				    dim < 0 ? "unknown dimension" : "must be a whole number");
		}
		if (ret_given != NULL) {
			*ret_given |= 1u << dim;
		}
	}
	return 0;
}

/* Every object of a list has a name; sets what errors say from here on. */
static int get_name(struct reader *reader, json_t *object, const char *what, size_t index)
{
	int rc;

	reader->what = what;
	reader->name = NULL;
	reader->line = 0;
	rc = json_is_object(object) ? get_text(reader, object, "name", &reader->name) : 0;
	if (rc == 0 && reader->name == NULL) {
		return fail(reader, -EINVAL, "number %zu has no name", index + 1);
	}
	reader->line = rc == 0 ? line_of_name(reader, reader->name) : 0;
	return rc;
}

static int read_ratio(const struct reader *reader, const json_t *ratio, int64_t *ret_permille)
{
	if (!json_is_number(ratio) || !(json_number_value(ratio) >= 0.001) ||
	    !(json_number_value(ratio) <= 100)) {
		return fail(reader, -ERANGE, "overcommit: must be 0.001 to 100");
	}
	*ret_permille = (int64_t)(json_number_value(ratio) * 1000 + 0.5);
	return 0;
}

static int read_dimension(const struct reader *reader, json_t *object)
{
	json_t *ratio = json_object_get(object, "overcommit");
	int index = reader->draft->dim_count;
	int dim = vrms_draft_dim(reader->draft, reader->name, reader->line, reader->error);

	if (dim < 0) {
		return dim;
	}
	if (dim != index) {
		return fail(reader, -EINVAL, "declared twice");
	}
	return ratio == NULL ? 0 : read_ratio(reader, ratio, &reader->draft->permille[dim]);
}

/* A host's own, by dimension. */
static int read_overcommit(const struct reader *reader, json_t *ratios,
			   struct vrms_draft_node *node)
{
	if (ratios != NULL && !json_is_object(ratios)) {
		return fail(reader, -EINVAL, "overcommit: must be an object");
	}
	VRMS_EACH_MEMBER (name, ratio, ratios) {
		int dim = vrms_draft_find_dim(reader->draft, name), rc;

		if (dim < 0) {
			return fail(reader, -EINVAL, "overcommit: unknown dimension '%s'", name);
		}
		rc = read_ratio(reader, ratio, &node->permille[dim]);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int read_state(const struct reader *reader, json_t *object, enum vrms_node_state *ret)
{
	static const char *const names[] = {
	    [VRMS_NODE_ONLINE] = "online",
	    [VRMS_NODE_STANDBY] = "standby",
	    [VRMS_NODE_MAINTENANCE] = "maintenance",
	    [VRMS_NODE_OFFLINE] = "offline",
	};
	const char *text = "online";
	int rc = get_text(reader, object, "state", &text);

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(names); i++) {
		if (strcasecmp(names[i], text) == 0) {
			*ret = (enum vrms_node_state)i;
			return 0;
		}
	}
	return rc < 0 ? rc
		      : fail(reader, -EINVAL,
			     "state '%s': must be online, standby, maintenance or offline", text);
}

static int read_domains(const struct reader *reader, json_t *list, struct vrms_draft_node *node)
{
	if (list != NULL && !json_is_object(list)) {
		return fail(reader, -EINVAL, "domains: must be an object");
	}
	VRMS_EACH_MEMBER (kind, value, list) {
		if (!json_is_string(value) || node->domain_count == VRMS_DOMAIN_MAX) {
			return fail(reader, -EINVAL,
				    "domains: '%s': must be a text, and one of at most %d", kind,
				    VRMS_DOMAIN_MAX);
		}
		vrms_draft_add_domain(node, vrms_draft_keep(reader->draft, kind, strlen(kind)),
				      keep(reader, value));
	}
	return 0;
}

static int read_node(const struct reader *reader, json_t *object)
{
	struct vrms_draft_node *node = VRMS_APPEND(reader->draft->node, reader->draft->node_count);
	int rc;

	node->name = reader->name;
	node->line = reader->line;
	if ((rc = get_amounts(reader, object, "capacity", node->capacity, NULL)) < 0 ||
	    (rc = get_amounts(reader, object, "other", node->other, NULL)) < 0 ||
	    (rc = read_overcommit(reader, json_object_get(object, "overcommit"), node)) < 0 ||
	    (rc = read_state(reader, object, &node->state)) < 0) {
		return rc;
	}
	return read_domains(reader, json_object_get(object, "domains"), node);
}

static int read_vm(const struct reader *reader, json_t *object)
{
	struct vrms_draft_vm *vm = VRMS_APPEND(reader->draft->vm, reader->draft->vm_count);
	struct vrms_vm_spec *spec = &vm->spec;
	bool live = true;
	int rc;

	vm->name = reader->name;
	vm->line = reader->line;
	if ((rc = get_text(reader, object, "host", &vm->host)) < 0 ||
	    (rc = get_amounts(reader, object, "demand", spec->demand, NULL)) < 0 ||
	    (rc = get_amounts(reader, object, "measured", spec->measured, &spec->measured_bits)) <
		0 ||
	    (rc = get_whole(reader, object, "priority", &spec->priority)) < 0 ||
	    (rc = get_whole(reader, object, "dirty", &spec->dirty)) < 0 ||
	    (rc = get_truth(reader, object, "pinned", &spec->pinned)) < 0 ||
	    (rc = get_truth(reader, object, "live_migration", &live)) < 0) {
		return rc;
	}
	spec->cold = !live;
	return 0;
}

static int read_names(const struct reader *reader, json_t *object, const char *key,
		      struct vrms_draft_list *list)
{
	json_t *names = json_object_get(object, key);

	if (names != NULL && !json_is_array(names)) {
		return fail(reader, -EINVAL, "%s: must be a list of names", key);
	}
	VRMS_EACH (value, names) {
		if (!json_is_string(value)) {
			return fail(reader, -EINVAL, "%s: must be a list of names", key);
		}
		vrms_draft_list_add(list, keep(reader, value));
	}
	return 0;
}

static int read_kind(const struct reader *reader, json_t *object, enum vrms_rule_kind *ret)
{
	static const char *const names[] = {
	    [VRMS_RULE_ALLOW] = "allow",   [VRMS_RULE_DENY] = "deny",
	    [VRMS_RULE_PREFER] = "prefer", [VRMS_RULE_TOGETHER] = "together",
	    [VRMS_RULE_APART] = "apart",   [VRMS_RULE_SPREAD] = "spread",
	};
	const char *text = "";
	int rc = get_text(reader, object, "type", &text);

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(names); i++) {
		if (strcasecmp(names[i], text) == 0) {
			*ret = (enum vrms_rule_kind)i;
			return 0;
		}
	}
	return rc < 0 ? rc
		      : fail(reader, -EINVAL,
			     "type '%s': must be allow, deny, prefer, together, apart or spread",
			     text);
}

static int read_rule(const struct reader *reader, json_t *object)
{
	struct vrms_draft_rule *rule =
	    vrms_draft_add_rule(reader->draft, reader->name, reader->line, VRMS_RULE_ALLOW);
	int64_t limit = 1;
	int rc;

	if ((rc = read_kind(reader, object, &rule->spec.kind)) < 0 ||
	    (rc = read_names(reader, object, "vms", &rule->vms)) < 0 ||
	    (rc = read_names(reader, object, "nodes", &rule->nodes)) < 0 ||
	    (rc = get_text(reader, object, "domain", &rule->spec.domain)) < 0 ||
	    (rc = get_whole(reader, object, "limit", &limit)) < 0 ||
	    (rc = get_whole(reader, object, "score", &rule->spec.score)) < 0 ||
	    (rc = get_truth(reader, object, "soft", &rule->spec.soft)) < 0) {
		return rc;
	}
	if (rule->spec.kind == VRMS_RULE_SPREAD && rule->spec.domain == NULL) {
		return fail(reader, -EINVAL, "spread needs a domain");
	}
	rule->spec.limit = limit < 0 || limit > INT32_MAX ? 0 : (int)limit;
	return 0;
}

static const struct list {
	const char *key, *what; /* what: one of its objects, in error texts */
	int (*read)(const struct reader *reader, json_t *object);
	const char *known[9];
} lists[] = {
    {"dimensions", "dimension", read_dimension, {"name", "overcommit"}},
    {"nodes", "node", read_node, {"name", "capacity", "other", "overcommit", "state", "domains"}},
    {"vms",
     "vm",
     read_vm,
     {"name", "host", "demand", "measured", "priority", "pinned", "live_migration", "dirty"}},
    {"rules",
     "rule",
     read_rule,
     {"name", "type", "vms", "nodes", "domain", "limit", "score", "soft"}},
};

static int read_list(struct reader *reader, json_t *root, const struct list *list)
{
	json_t *objects = json_object_get(root, list->key);
	int rc;

	if (objects != NULL && !json_is_array(objects)) {
		return vrms_draft_invalid(reader->draft, 0, reader->error, "%s: must be a list",
					  list->key);
	}
	reader->cursor = reader->text;
	reader->cursor_line = 1;
	VRMS_EACH (object, objects) {
		if ((rc = get_name(reader, object, list->what, object_at)) < 0 ||
		    (rc = check_keys(reader, object, list->known)) < 0 ||
		    (rc = list->read(reader, object)) < 0) {
			return rc;
		}
	}
	return 0;
}

/* The last key before the place where the text broke off: what was being read. */
static void name_last_key(const struct reader *reader, const json_error_t *broken, int rc)
{
	size_t end = strlen(reader->text), size = 0;
	const char *key = NULL;

	end =
	    broken->position > 0 && (size_t)broken->position < end ? (size_t)broken->position : end;
	for (size_t at = 0; at < end; at++) {
		size_t close;

		if (reader->text[at] != '"') {
			continue;
		}
		close = at + 1;
		while (close < end && reader->text[close] != '"') {
			close += reader->text[close] == '\\' ? 2 : 1;
		}
		if (close < end &&
		    reader->text[close + 1 + strspn(&reader->text[close + 1], " \t\r\n")] == ':') {
			key = &reader->text[at + 1];
			size = close - at - 1;
		}
		at = close;
	}
	vrms_error_set(reader->error, rc, "%s", broken->text);
	if (key != NULL) {
		vrms_error_wrap(reader->error, rc, "after key '%.*s'", (int)size, key);
	}
	vrms_utf8_explain(reader->error, rc, vrms_utf8_line(reader->text, broken->line), true);
	vrms_draft_fail(reader->draft, broken->line, rc, reader->error);
}

static int read_root(struct reader *reader, json_t *root)
{
	static const char *const known[] = {"version", "dimensions", "nodes", "vms",
					    "rules",   "comment",    NULL};
	int64_t version = 0;
	int rc = check_keys(reader, root, known);

	if (rc == 0) {
		rc = get_whole(reader, root, "version", &version);
	}
	if (rc == 0 && version != 1) {
		rc = fail(reader, -EINVAL, "version: must be 1");
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(lists) && rc == 0; i++) {
		rc = read_list(reader, root, &lists[i]);
	}
	return rc;
}

int vrms_import_json(struct vrms_draft *draft, const char *text, struct vrms_error *error)
{
	struct reader reader = {.draft = draft, .text = text, .error = error};
	json_error_t broken;
	json_auto_t *root = json_loads(text, JSON_REJECT_DUPLICATES, &broken);

	if (root == NULL) {
		name_last_key(&reader, &broken, -EINVAL);
		return -EINVAL;
	}
	return read_root(&reader, root);
}
