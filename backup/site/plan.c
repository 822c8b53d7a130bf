/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/plan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/ini.h"
#include "common/parse.h"
#include "common/utf8.h"

static const struct {
	const char *word, *help;
} kinds[VRMS_RECOVERY_KIND_COUNT] = {
    {"recovery", "The directory holds what the guests write until their disks are copied."},
    {"host", "Each old host becomes a new one. Without one, its constraints are left out."},
    {"network", "Each old bridge becomes a bridge, or libvirt's network=NAME."},
    {"storage", "Each old place of disks becomes a directory, or a volume group as /dev/GROUP."},
    {"constraint", "These constraints can be left out with recover = no."},
    {"vm", "The VMs boot in this order."},
};

#define KIND(name) (1U << VRMS_RECOVERY_##name)
#define AT(field)  offsetof(struct vrms_recovery_section, field)

static const struct key {
	const char *name;
	unsigned kinds;
	size_t offset;
	bool is_flag;
} keys[] = {
    {"to", KIND(HOST) | KIND(NETWORK) | KIND(STORAGE), AT(to)},
    {"recover", KIND(VM) | KIND(CONSTRAINT), AT(is_recovered), true},
    {"point", KIND(VM) | KIND(SITE), AT(point)},
    {"directory", KIND(SITE), AT(directory)},
    {"as_of", KIND(SITE), AT(as_of)},
    {"start", KIND(VM), AT(is_started), true},
    {"host", KIND(VM), AT(host)},
    {"definition", KIND(VM), AT(definition)},
    {"wait_for", KIND(VM), AT(wait_for)},
};

static void *field_of(struct vrms_recovery_section *section, const struct key *key)
{
	return (char *)section + key->offset;
}

void vrms_recovery_plan_done(struct vrms_recovery_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		for (size_t k = 0; k < VRMS_COUNT_OF(keys); k++) {
			if (!keys[k].is_flag) {
				free(*(char **)field_of(plan->sections[i], &keys[k]));
			}
		}
		free(plan->sections[i]->name);
		free(plan->sections[i]->comment);
		free(plan->sections[i]);
	}
	free(plan->sections);
}

struct vrms_recovery_section *vrms_recovery_plan_find(const struct vrms_recovery_plan *plan,
						      enum vrms_recovery_kind kind,
						      const char *name)
{
	for (size_t i = 0; i < plan->count; i++) {
		if (plan->sections[i]->kind == kind &&
		    (name == NULL || strcmp(plan->sections[i]->name, name) == 0)) {
			return plan->sections[i];
		}
	}
	return NULL;
}

struct vrms_recovery_section *vrms_recovery_plan_need(struct vrms_recovery_plan *plan,
						      enum vrms_recovery_kind kind,
						      const char *name)
{
	struct vrms_recovery_section *section = vrms_recovery_plan_find(plan, kind, name);

	if (section == NULL) {
		section = vrms_xcalloc(1, sizeof(*section));
		section->kind = kind;
		section->name = vrms_xstrdup(name);
		section->is_recovered = section->is_started = true;
		*VRMS_APPEND(plan->sections, plan->count) = section;
	}
	return section;
}

/* ---- Reading */

struct reader {
	struct vrms_ini ini;
	struct vrms_recovery_plan *plan;
	struct vrms_recovery_section *section;
	unsigned set_keys;
};

static void trim_slashes(char *path)
{
	for (size_t length = strlen(path); length > 1 && path[length - 1] == '/'; length--) {
		path[length - 1] = '\0';
	}
}

static int read_header(struct reader *reader, char *words, struct vrms_error *error)
{
	const char *word = vrms_ini_word(&words, " \t") ?: "";
	char *name = vrms_ini_word(&words, " \t");
	enum vrms_recovery_kind kind = 0;

	while (kind < VRMS_RECOVERY_KIND_COUNT && strcasecmp(kinds[kind].word, word) != 0) {
		kind++;
	}
	if (kind == VRMS_RECOVERY_KIND_COUNT) {
		return vrms_error_set(
		    error, -EINVAL,
		    "'%s' is none of recovery, host, network, storage, constraint, vm", word);
	}
	if ((name == NULL || name[0] == '\0') != (kind == VRMS_RECOVERY_SITE) ||
	    vrms_ini_word(&words, " \t") != NULL) {
		return vrms_error_set(error, -EINVAL, "[%s] takes %s", word,
				      kind == VRMS_RECOVERY_SITE
					  ? "no name"
					  : "one name, in quotation marks if it has a blank");
	}
	if (kind == VRMS_RECOVERY_STORAGE) {
		trim_slashes(name);
	}
	reader->section = vrms_recovery_plan_need(reader->plan, kind, name ?: "");
	if (reader->section->line != 0) {
		return vrms_error_set(error, -EINVAL, "this section is in line %d already",
				      reader->section->line);
	}
	reader->section->line = reader->ini.line;
	reader->set_keys = 0;
	return 0;
}

static int read_value(struct vrms_recovery_section *section, const struct key *key, char *value,
		      struct vrms_error *error)
{
	bool is_path = section->kind == VRMS_RECOVERY_STORAGE || key->offset == AT(directory) ||
		       key->offset == AT(definition);

	if (key->is_flag) {
		return vrms_bool_parse(value, field_of(section, key), error);
	}
	if (is_path && value[0] != '\0' && value[0] != '/') {
		return vrms_error_set(error, -EINVAL, "'%s' is not an absolute path", value);
	}
	if (is_path) {
		trim_slashes(value);
	}
	if (value[0] != '\0' || key->offset == AT(to)) {
		*(char **)field_of(section, key) = vrms_xstrdup(value);
	}
	return 0;
}

static int read_setting(struct reader *reader, struct vrms_error *error)
{
	const char *name;
	char *value;
	int rc = vrms_ini_setting(&reader->ini, &name, &value, error);

	if (rc < 0) {
		return rc;
	}
	if (reader->section == NULL) {
		return vrms_error_set(error, -EINVAL, "'%s' stands before the first section", name);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		if (strcasecmp(keys[i].name, name) != 0 ||
		    (keys[i].kinds & 1U << reader->section->kind) == 0) {
			continue;
		}
		if ((reader->set_keys & 1U << i) != 0) {
			return vrms_error_set(error, -EINVAL, "'%s' is set twice", name);
		}
		reader->set_keys |= 1U << i;
		rc = read_value(reader->section, &keys[i], vrms_ini_unquote(value), error);
		if (rc < 0) {
			return vrms_error_wrap(error, -EINVAL, "%s", name);
		}
		return 0;
	}
	return vrms_error_set(error, -EINVAL, "[%s] has no setting '%s'",
			      kinds[reader->section->kind].word, name);
}

int vrms_recovery_plan_parse(const char *text, const char *path, struct vrms_recovery_plan *plan,
			     struct vrms_error *error)
{
	struct reader reader = {.plan = plan};
	int rc = vrms_ini_begin(&reader.ini, path, text, error);

	while (rc == 0 && vrms_ini_next(&reader.ini)) {
		char *words;

		rc = vrms_ini_section(&reader.ini, &words, error);
		if (rc == 0) {
			rc = words != NULL ? read_header(&reader, words, error)
					   : read_setting(&reader, error);
		}
		rc = rc < 0 ? vrms_ini_fail(&reader.ini, rc, error) : 0;
	}
	vrms_ini_done(&reader.ini);
	return rc;
}

/* ---- Printing */

/* A line feed in a name from the repository must not begin a setting of its own. */
static void print_word(char **text, const char *before, const char *word, const char *after)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789_-./@=:+";
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(word);
	const char *quote = word[strspn(word, plain)] != '\0' ? "\"" : "";
	char *escaped VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(strlen(word) + 1, 2);
	size_t used = 0;

	vrms_utf8_mask_controls(copy);
	for (const char *at = copy; *at != '\0'; at++) {
		if (*at == '"' || *at == '\\') {
			escaped[used++] = '\\';
		}
		escaped[used++] = *at;
	}
	vrms_xappendf(text, "%s%s%s%s%s", before, quote, escaped, quote, after);
}

static void print_section(char **text, struct vrms_recovery_section *section)
{
	vrms_xappendf(text, "[%s", kinds[section->kind].word);
	print_word(text, section->name[0] != '\0' ? " " : "", section->name, "]\n");
	if (section->comment != NULL) {
		char *line VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(section->comment);

		vrms_utf8_mask_controls(line); /* The text may come from the repository. */
		vrms_xappendf(text, "# %s\n", line);
	}
	for (const struct key *key = keys; key < keys + VRMS_COUNT_OF(keys); key++) {
		void *field = field_of(section, key);

		if ((key->kinds & 1U << section->kind) == 0) {
			continue;
		}
		const char *value = !key->is_flag ? *(char **)field : *(bool *)field ? "yes" : "no";

		if (value != NULL) {
			vrms_xappendf(text, "%s =", key->name);
			print_word(text, value[0] != '\0' ? " " : "", value, "\n");
		}
	}
}

char *vrms_recovery_plan_print(const struct vrms_recovery_plan *plan)
{
	char *text = vrms_xstrdup("");

	for (enum vrms_recovery_kind kind = 0; kind < VRMS_RECOVERY_KIND_COUNT; kind++) {
		if (vrms_recovery_plan_find(plan, kind, NULL) != NULL) {
			vrms_xappendf(&text, "\n# %s\n", kinds[kind].help);
		}
		for (size_t i = 0; i < plan->count; i++) {
			if (plan->sections[i]->kind == kind) {
				print_section(&text, plan->sections[i]);
			}
		}
	}
	return text;
}
