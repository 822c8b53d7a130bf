/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/context.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/printable.h"
#include "common/text.h"
#include "common/xml.h"
#include "pacemaker/cib.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"

enum { CIB_BYTES_MAX = 1 << 30, RING_HOSTS_MAX = 32 };

/* Beyond the size of a ring, Pacemaker cannot probe every VM on every host in good time. */
static bool has_many_hosts(const struct vrms_planning *planning)
{
	return planning->notes.has_remote_hosts &&
	       vrms_model_node_count(planning->model) > RING_HOSTS_MAX;
}

struct vrms_planning_options *vrms_planning_options_of(struct vrms_task *task)
{
	struct vrms_planning_options *options = task->settings;

	options->fail = options->failing.rows;
	options->fail_count = (int)options->failing.count;
	options->names = task->args;
	options->name_count = task->arg_count;
	options->cluster = &options->live;
	options->fixed = vrms_task_own(task, json_object());
	options->denied = vrms_task_own(task, json_object());
	return options;
}

void vrms_planning_close(struct vrms_planning *planning)
{
	vrms_failover_free(planning->lists);
	vrms_outcome_free(planning->outcome);
	vrms_outcome_free(planning->trim);
	vrms_planner_free(planning->planner);
	vrms_model_free(planning->model);
	free(planning->indices);
	free(planning->text);
	free(planning->file);
	free(planning->after);
	free(planning->top_scores);
	free(planning->barred);
	json_decref(planning->votes);
	vrms_cib_free(planning->live);
	*planning = (struct vrms_planning){0};
}

static void keep_lean(struct vrms_planning *planning, const struct vrms_cib *lean)
{
	free(planning->file);
	planning->cib = planning->file = VRMS_ALLOCATED(vrms_xml_print(vrms_cib_root(lean), 0));
}

static int load_file(struct vrms_planning *planning, const char *path, bool only_reads,
		     struct vrms_error *error)
{
	struct vrms_cib *lean VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_import_file(path, &planning->notes, &planning->model, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_text_read(path, CIB_BYTES_MAX, &planning->file, NULL, error);
	/* The text is a CIB if it begins with '<' behind blanks. */
	if (rc == 0 && planning->file[strspn(planning->file, " \t\r\n")] == '<') {
		planning->cib = planning->file;
	}
	if (rc < 0 || !only_reads || planning->cib == NULL) {
		return rc;
	}
	rc = vrms_cib_read_lean(planning->cib, path, &lean, error);
	if (rc == 0) {
		keep_lean(planning, lean);
	}
	return rc;
}

static int load_live(struct vrms_planning *planning, const struct vrms_planning_options *options,
		     struct vrms_error *error)
{
	int rc = vrms_dry_run_query(options->cluster, &planning->text, error);

	if (rc < 0) {
		return rc;
	}
	planning->cib = planning->text;
	rc = vrms_cib_read_lean(planning->text, "live CIB", &planning->live, error);
	if (rc < 0) {
		return rc;
	}
	if (options->only_reads) {
		keep_lean(planning, planning->live);
	}
	planning->facts = vrms_cib_facts_read(planning->live);
	return vrms_import_look(planning->live, options->load, options->denied, &planning->notes,
				&planning->model, error);
}

int vrms_planning_open(struct vrms_planning *planning, const struct vrms_planning_options *options,
		       struct vrms_error *error)
{
	int rc = options->state != NULL
		     ? load_file(planning, options->state, options->only_reads, error)
		     : load_live(planning, options, error);
	size_t count;

	if (rc < 0) {
		return rc;
	}
	count = (size_t)options->fail_count + (size_t)options->name_count +
		(size_t)vrms_model_vm_count(planning->model) + 1;
	planning->is_exclusive =
	    options->exclusive || has_many_hosts(planning) ||
	    (planning->facts.has_exclusive && (options->keep || planning->notes.has_remote_hosts));
	planning->ignores_sizes =
	    has_many_hosts(planning) &&
	    vrms_cib_is_too_large_for_sizes(vrms_model_node_count(planning->model),
					    vrms_model_vm_count(planning->model));
	planning->planner = vrms_planner_new(planning->model);
	planning->outcome = vrms_outcome_new(planning->model);
	planning->trim = vrms_outcome_new(planning->model);
	planning->indices = vrms_xcalloc(count, sizeof(*planning->indices));
	return 0;
}

int vrms_planning_reopen(void *reader, const char **ret_cib, struct vrms_error *error)
{
	const struct vrms_planning_reader *from = reader;

	vrms_planning_close(from->planning);
	int rc = vrms_planning_open(from->planning, from->options, error);

	*ret_cib = from->planning->text;
	return rc;
}

int vrms_planning_find(struct vrms_planning *planning, const char *what, const char *const *names,
		       int count, int (*find)(const struct vrms_model *, const char *),
		       struct vrms_error *error)
{
	for (int i = 0; i < count; i++) {
		planning->indices[i] = find(planning->model, names[i]);
		if (planning->indices[i] < 0) {
			return vrms_error_set(error, -ENOENT, "unknown %s '%s'", what, names[i]);
		}
		const char *spelled =
		    find == vrms_model_find_node
			? vrms_model_node_name(planning->model, planning->indices[i])
			: names[i];

		if (strcmp(spelled, names[i]) != 0) {
			memcpy((char *)names[i], spelled, strlen(spelled));
		}
	}
	return 0;
}

/* Pacemaker probes a VM on each host that is new in its list, and thousands of probes would keep it
 * busy for minutes.  So a large cluster keeps its lists as far as it can.  Returns NULL for others.
 */
static int *read_earlier_lists(const struct vrms_planning *planning)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (!has_many_hosts(planning) || vrms_cib_read_lean(planning->cib, "CIB", &cib, NULL) < 0) {
		return NULL;
	}
	int *lists = vrms_xcalloc((size_t)vrms_model_vm_count(planning->model) + 1,
				  VRMS_LIST_MAX * sizeof(int));

	vrms_cib_look_at_lists(vrms_cib_section(cib, "constraints"), planning->model, lists);
	return lists;
}

int vrms_planning_list(struct vrms_planning *planning, int k, bool next_only)
{
	int *earlier VRMS_CLEANUP(vrms_freep) = read_earlier_lists(planning);
	struct vrms_failover_config config;

	vrms_failover_config_default(&config, planning->model);
	config.losses = k >= 2 ? 2 : next_only ? 1 : config.losses;
	/* A confined VM still has a host when as many are lost as vrmsd always has fenced at once.
	 */
	config.list_length = has_many_hosts(planning) ? VRMS_SPREAD_LOSSES : config.list_length;
	config.earlier = earlier;
	config.spreads = planning->ignores_sizes;
	if (planning->is_exclusive) { /* A VM that is down needs a host with room among its own. */
		struct vrms_outcome *scratch VRMS_CLEANUP(vrms_outcome_freep) =
		    vrms_outcome_new(planning->model);

		vrms_planner_fail(planning->planner, NULL, 0, scratch);
	}
	vrms_failover_free(planning->lists);
	planning->lists = vrms_planner_lists(planning->planner, &config);
	return config.losses;
}

void vrms_planning_note(struct vrms_planning *planning, const char *text)
{
	struct vrms_import_notes *notes = &planning->notes;

	if (notes->count < VRMS_IMPORT_NOTES_MAX) {
		snprintf(notes->text[notes->count], sizeof(notes->text[0]), "%.150s", text);
	}
	notes->count++;
}

int vrms_planning_show(const struct vrms_planning_options *options,
		       const struct vrms_report *report, struct vrms_error *error)
{
	if (!options->common.json) {
		/* A plan for a state file is a dry run too. */
		vrms_report_print(report, options->common.verbose || options->common.dry_run ||
					      options->state != NULL);
		return 0;
	}
	return vrms_report_json(report, error);
}

int vrms_planning_conclude(int rc, bool holds, struct vrms_error *error)
{
	if (rc < 0) { /* names of others are in it */
		snprintf(error->text, sizeof(error->text), "%.511s",
			 vrms_printable(error->text).text);
		return rc;
	}
	vrms_error_clear(error); /* of a try before the one that was good */
	return holds ? VRMS_EXIT_OK : VRMS_EXIT_NOT_SO;
}

int vrms_planning_clear(struct vrms_planning *planning, struct vrms_error *error)
{
	const struct vrms_cib_moves none = {0};
	int rc = 0;

	/* Without the default of resource-stickiness VMs might set off at once. */
	for (int keep_sticky = 0; keep_sticky < 2; keep_sticky++) {
		const struct vrms_cib_write_config config = {.clear = true,
							     .keep_sticky = keep_sticky == 1};
		char *lists VRMS_CLEANUP(vrms_freep) = NULL;
		char *moves = NULL;

		free(VRMS_TAKE(planning->after));
		rc = vrms_cib_write(planning->cib, planning->model, NULL, &config, &lists, error);
		rc = rc < 0 ? rc
			    : vrms_cib_write_moves(lists != NULL ? lists : planning->cib, &none,
						   &moves, error);
		if (rc < 0) {
			return rc;
		}
		planning->after = moves != NULL ? moves : VRMS_TAKE(lists);
		rc = planning->after == NULL ? 0
					     : vrms_dry_run_check(planning->cib, planning->after,
								  planning->model, error);
		if (rc != -ECANCELED) {
			return rc;
		}
	}
	return rc;
}
