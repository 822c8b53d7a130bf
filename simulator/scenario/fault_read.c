/* fault_read.c - one fault in words: "10s cut node1 node2 / node3 network 0".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "common/alloc.h"
#include "simulator/scenario/reader.h"

#include <errno.h>
#include <string.h>

#include "common/ini.h"
#include "common/parse.h"

int vrms_sim_fault_ended_by(enum vrms_sim_fault_kind kind)
{
	switch (kind) {
	case VRMS_SIM_FAULT_CUT:
	case VRMS_SIM_FAULT_ONEWAY:
		return VRMS_SIM_FAULT_HEAL;
	case VRMS_SIM_FAULT_ISOLATE:
		return VRMS_SIM_FAULT_RECONNECT;
	case VRMS_SIM_FAULT_BMC_DOWN:
		return VRMS_SIM_FAULT_BMC_UP;
	case VRMS_SIM_FAULT_ARRAY_DOWN:
		return VRMS_SIM_FAULT_ARRAY_UP;
	case VRMS_SIM_FAULT_QDEVICE_DOWN:
		return VRMS_SIM_FAULT_QDEVICE_UP;
	case VRMS_SIM_FAULT_STANDBY:
		return VRMS_SIM_FAULT_ONLINE;
	case VRMS_SIM_FAULT_VM_STOP:
		return VRMS_SIM_FAULT_VM_START;
	case VRMS_SIM_FAULT_CRASH:
	case VRMS_SIM_FAULT_DOWN:
	case VRMS_SIM_FAULT_POWER:
	case VRMS_SIM_FAULT_SHUTDOWN:
	case VRMS_SIM_FAULT_FREEZE:
	case VRMS_SIM_FAULT_OVERLOAD:
	case VRMS_SIM_FAULT_ANNOUNCE:
	case VRMS_SIM_FAULT_SLOW_DEATH:
	case VRMS_SIM_FAULT_PATHS_LOST:
	case VRMS_SIM_FAULT_SLOW_IO:
		return VRMS_SIM_ENDS_ITSELF;
	default:
		return vrms_sim_fault_is_illness(kind) ? (int)kind + 1 : VRMS_SIM_DOES_NOT_LAST;
	}
}

bool vrms_sim_fault_is_of_network(enum vrms_sim_fault_kind kind)
{
	return kind == VRMS_SIM_FAULT_CUT || kind == VRMS_SIM_FAULT_ONEWAY ||
	       kind == VRMS_SIM_FAULT_ISOLATE || kind == VRMS_SIM_FAULT_HEAL ||
	       kind == VRMS_SIM_FAULT_RECONNECT;
}

/* `kind` is a letter of vrms_sim_fault_subject(): 'v' for a VM, or 'n' for a node. */
static int find(const struct vrms_sim_scenario *scenario, char kind, const char *name,
		int32_t *ret_index, struct vrms_error *error)
{
	const char *what = kind == 'v' ? "VM" : "node";

	if (name == NULL) {
		return vrms_error_set(error, -ENOENT, "a %s is missing", what);
	}
	*ret_index = kind == 'v' ? vrms_sim_scenario_typed_vm(scenario, name)
				 : vrms_sim_scenario_node(scenario, name);
	if (*ret_index < 0) {
		return vrms_error_set(error, -ENOENT, "there is no %s \"%s\"", what, name);
	}
	return 0;
}

/* "for TIME" and "network NUMBER" at the end. */
static int read_option(const struct vrms_sim_scenario *scenario, const char *word, char **rest,
		       struct vrms_sim_fault *fault, struct vrms_error *error)
{
	char *value = vrms_ini_word(rest, " \t");
	int64_t number;
	int rc;

	if (value == NULL) {
		return vrms_error_set(error, -EINVAL, "nothing follows \"%s\"", word);
	}
	if (strcasecmp(word, "for") == 0) {
		return vrms_duration_us_parse(value, &fault->for_us, error);
	}
	rc = vrms_int_parse(value, 0, scenario->settings.links - 1, &number, error);
	if (rc == 0) {
		fault->link = (int16_t)number;
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "network") : 0;
}

/* A host that is called "Network" stays a host. */
static bool is_option(const struct vrms_sim_scenario *scenario, const char *word)
{
	int (*compare)(const char *, const char *) =
	    vrms_sim_scenario_node(scenario, word) >= 0 ? strcmp : strcasecmp;

	return compare(word, "for") == 0 || compare(word, "network") == 0;
}

/* Groups of nodes, separated by "/"; ends before an option, which is returned in *ret_word. */
static int read_groups(struct vrms_sim_scenario *scenario, char **rest,
		       struct vrms_sim_fault *fault, char **ret_word, struct vrms_error *error)
{
	int row = vrms_sim_scenario_add_cut(scenario), group = 0, named = 0;
	char *word = NULL;

	fault->first = row;
	while ((word = vrms_ini_word(rest, " \t,")) != NULL && !is_option(scenario, word)) {
		int32_t node = 0;

		if (strcmp(word, "/") == 0) {
			group++;
			continue;
		}
		int rc = find(scenario, 'n', word, &node, error);

		if (rc < 0) {
			return rc;
		}
		scenario->group[(size_t)row * (size_t)scenario->node_count + (size_t)node] =
		    (int16_t)group;
		named += group > 0 ? 1 : 0;
	}
	*ret_word = word;
	return named > 0 ? 0 : vrms_error_set(error, -EINVAL, "cut needs two groups: A B / C");
}

static int read_subject(struct vrms_sim_scenario *scenario, char **rest,
			struct vrms_sim_fault *fault, struct vrms_error *error)
{
	const char *subject = vrms_sim_fault_subject((enum vrms_sim_fault_kind)fault->kind);
	int rc = 0;

	if (subject[0] == 'n' || subject[0] == 'v') {
		rc = find(scenario, subject[0], vrms_ini_word(rest, " \t"), &fault->first, error);
	}
	if (rc == 0 && subject[0] != '0' && subject[1] == 'n') {
		rc = find(scenario, 'n', vrms_ini_word(rest, " \t"), &fault->second, error);
	}
	return rc;
}

static void note_idle_options(struct vrms_sim_scenario *scenario,
			      const struct vrms_sim_fault *fault, const char *word)
{
	if (fault->for_us > 0 && vrms_sim_fault_ended_by(fault->kind) == VRMS_SIM_DOES_NOT_LAST) {
		vrms_sim_scenario_note(scenario, "faults: \"for\" means nothing after %s", word);
	}
	if (fault->link >= 0 && !vrms_sim_fault_is_of_network(fault->kind)) {
		vrms_sim_scenario_note(scenario, "faults: \"network\" means nothing after %s",
				       word);
	}
}

int vrms_sim_fault_parse(struct vrms_sim_scenario *scenario, const char *line,
			 struct vrms_error *error)
{
	struct vrms_sim_fault fault = {.link = -1};
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(line);
	char *rest = text, *word = NULL;
	int kind, rc;

	const char *when = vrms_ini_word(&rest, " \t"), *what = vrms_ini_word(&rest, " \t");

	if (when == NULL || what == NULL) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not TIME FAULT", line);
	}
	rc = vrms_duration_us_parse(when, &fault.at_us, error);
	if (rc < 0) {
		return rc;
	}
	kind = vrms_sim_fault_by_word(what);
	if (kind < 0) {
		return vrms_error_set(error, kind, "there is no fault \"%s\"", what);
	}
	fault.kind = (uint16_t)kind;
	if (kind == VRMS_SIM_FAULT_CUT) {
		rc = read_groups(scenario, &rest, &fault, &word, error);
	} else {
		rc = read_subject(scenario, &rest, &fault, error);
		word = vrms_ini_word(&rest, " \t");
	}
	for (; rc == 0 && word != NULL; word = vrms_ini_word(&rest, " \t")) {
		rc = is_option(scenario, word)
			 ? read_option(scenario, word, &rest, &fault, error)
			 : vrms_error_set(error, -EINVAL, "\"%s\" was not expected", word);
	}
	if (rc < 0) {
		return rc;
	}
	note_idle_options(scenario, &fault, what);
	vrms_sim_scenario_add_fault(scenario, &fault);
	return 0;
}
