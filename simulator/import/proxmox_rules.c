/* proxmox_rules.c - the rules_config of Proxmox: "node-affinity: NAME" and "resource-affinity:
 * NAME", their properties on the lines that follow, to the next blank one; and its older file
 * groups, "group: NAME", whose services name their group.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/field.h"
#include "common/ini.h"
#include "simulator/import/proxmox_folder.h"

struct rule {
	int line; /* of its first; 0: none is open */
	bool disabled;
	char group[VRMS_SIM_NAME_BYTES]; /* "": it is a rule */
	bool stays;
	struct vrms_sim_rule_spec spec;
};

static int apply(const struct vrms_sim_folder *folder, struct rule *rule, struct vrms_error *error)
{
	struct vrms_sim_scenario *scenario = folder->scenario;
	int rc = 0;

	if (rule->line == 0 || rule->disabled) {
		return 0;
	}
	if (rule->group[0] == '\0') {
		return vrms_sim_scenario_add_rule(scenario, &rule->spec, error);
	}
	for (int vm = 0; vm < scenario->vm_count && rc == 0; vm++) {
		const json_t *service = json_object_get(folder->services, scenario->vm[vm].name);

		if (strcmp(vrms_field_text(service, "group"), rule->group) != 0) {
			continue;
		}
		scenario->vm[vm].stays |= rule->stays;
		snprintf(rule->spec.vms, sizeof(rule->spec.vms), "%s", scenario->vm[vm].name);
		rc = vrms_sim_scenario_add_rule(scenario, &rule->spec, error);
		if (rc == -EEXIST) {
			vrms_sim_scenario_note(scenario,
					       "groups: %s keeps to its rule, not to the group %s",
					       scenario->vm[vm].name, rule->group);
			vrms_error_clear(error);
			rc = 0;
		}
	}
	return rc;
}

static int open_rule(char *text, int line, struct rule *rule, struct vrms_error *error)
{
	*rule =
	    (struct rule){.line = line, .spec.of_nodes = strncmp(text, "node-affinity:", 14) == 0};
	if (strncmp(text, "group:", 6) == 0) {
		rule->spec.of_nodes = true;
		snprintf(rule->group, sizeof(rule->group), "%s",
			 text + 6 + strspn(text + 6, " \t"));
	}
	if (!rule->spec.of_nodes && strncmp(text, "resource-affinity:", 18) != 0) {
		rule->line = 0;
		return vrms_error_set(error, -EINVAL, "\"%s\" is no rule", text);
	}
	return 0;
}

static int read_property(char *text, struct rule *rule, struct vrms_error *error)
{
	char *rest = text;
	const char *key = vrms_ini_word(&rest, " \t");
	const char *value = rest == NULL ? "" : rest + strspn(rest, " \t");
	bool yes = strcmp(value, "0") != 0;

	if (strcmp(key, "resources") == 0) {
		snprintf(rule->spec.vms, sizeof(rule->spec.vms), "%s", value);
	} else if (strcmp(key, "nodes") == 0 && rule->spec.of_nodes) {
		snprintf(rule->spec.nodes, sizeof(rule->spec.nodes), "%s", value);
	} else if (strcmp(key, "nofailback") == 0 && rule->group[0] != '\0') {
		rule->stays = yes;
	} else if ((strcmp(key, "strict") == 0 || strcmp(key, "restricted") == 0) &&
		   rule->spec.of_nodes) {
		rule->spec.strict = yes;
	} else if (strcmp(key, "affinity") == 0 &&
		   (strcmp(value, "negative") == 0 || strcmp(value, "positive") == 0)) {
		rule->spec.negative = value[0] == 'n';
	} else if (strcmp(key, "disable") == 0) {
		rule->disabled = yes;
	} else if (strcmp(key, "comment") != 0) {
		return vrms_error_set(error, -EINVAL, "\"%s %s\" is not understood", key, value);
	}
	return 0;
}

/* One line: it begins a rule and ends the one before, or is a property of it. */
static int read_line(const struct vrms_sim_folder *folder, char *text, int number,
		     struct rule *rule, struct vrms_error *error)
{
	const char *blank = strpbrk(text, " \t");
	bool begins = blank != NULL && blank > text && blank[-1] == ':';
	struct rule done = *rule;
	int rc, applied;

	if (rule->line != 0 && !begins) {
		return read_property(text, rule, error);
	}
	/* Also when what has ended is bad: its lines are not the next one's. */
	rc = open_rule(text, number, rule, error);
	applied = apply(folder, &done, error);
	return applied < 0 ? applied : rc;
}

int vrms_sim_proxmox_rules(const struct vrms_sim_folder *folder, const char *path, const char *text)
{
	struct vrms_error *error = folder->error;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done);
	struct rule rule = {0};
	int rc = vrms_ini_begin(&ini, path, text, error);
	bool more = rc == 0;

	while (more) {
		more = vrms_ini_next(&ini);
		rc = more ? read_line(folder, ini.text, ini.line, &rule, error)
			  : apply(folder, &rule, error);
		if (rc < 0 && !folder->skip_bad) {
			return vrms_ini_fail(&ini, rc, error);
		}
		if (rc < 0) {
			vrms_error_clear(error);
			folder->scenario->skipped_lines++;
			rc = 0;
		}
	}
	return rc;
}
