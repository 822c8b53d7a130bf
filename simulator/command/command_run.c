/* command_run.c - vrms-sim run, vrms-sim settings.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/utf8.h"
#include "simulator/command/command.h"
#include "simulator/command/crm.h"
#include "simulator/report/report.h"
#include "simulator/scenario/settings.h"
#include "simulator/world/daemon.h"

/* At least, for the text and the page; a span is 24 bytes. */
enum { STEPS_KEPT = 5000, SPANS_DRAWN = 2000000 };

/* One simulation of one set of the cluster's files. */
struct run {
	struct vrms_sim_scenario scenario;
	int64_t traced; /* the faults from traces; -1: there is no trace */
	int new_notes;
	struct vrms_sim_result result;
	json_t *figures;
	double wall_s;
};

static void run_done(struct run *run)
{
	vrms_sim_scenario_done(&run->scenario);
	vrms_sim_result_done(&run->result);
	json_decref(run->figures);
}

/* All assertions must be readable before minutes are spent on a simulation. */
static int check_forms(const struct vrms_sim_arguments *arguments, struct vrms_error *error)
{
	struct vrms_sim_assertion assertion;
	int rc = 0;

	for (int i = 0; i < (int)arguments->assertions.count && rc == 0; i++) {
		rc = vrms_sim_assertion_parse(arguments->assertions.rows[i], &assertion, error);
	}
	return rc;
}

static int write_files(const struct vrms_sim_arguments *arguments, const struct run *run,
		       struct vrms_error *error)
{
	const struct vrms_sim_cluster_files *files = &arguments->input.cluster;
	const char *cluster[] = {files->facts, files->state, files->corosync_conf,
				 files->vrmsd_conf};
	const char **paths VRMS_CLEANUP(vrms_freep) = NULL;
	int count = 0, rc = vrms_sim_arguments_write_json(arguments, run->figures, error);

	for (size_t i = 0; i < VRMS_COUNT_OF(cluster); i++) {
		if (cluster[i] != NULL) {
			*VRMS_APPEND(paths, count) = cluster[i];
		}
	}
	for (int i = 0; i < arguments->path_count; i++) {
		*VRMS_APPEND(paths, count) = arguments->paths[i];
	}
	if (rc == 0 && arguments->html != NULL) {
		rc = vrms_sim_report_html(arguments->html, &(struct vrms_sim_inputs){paths, count},
					  &run->scenario, &run->result, run->figures, error);
	}
	if (rc == 0 && arguments->junit != NULL) {
		rc = vrms_sim_report_junit(arguments->junit, run->figures, error);
	}
	return rc;
}

static int report(const struct vrms_sim_arguments *arguments, const struct run *run,
		  struct vrms_error *error)
{
	bool has_text = !vrms_sim_arguments_print_json(arguments) && !arguments->quiet;
	bool is_real = vrms_sim_cluster_is_given(&arguments->input.cluster);
	bool tests_input = run->traced >= 0 && (is_real || arguments->input.skip_unknown);

	if (vrms_sim_tests_add(run->figures, &arguments->assertions, tests_input, run->wall_s,
			       error) < 0) {
		return VRMS_SIM_EXIT_USAGE;
	}
	/* The text has the notes too, and a terminal shall not show them twice. */
	if (!has_text || !isatty(STDOUT_FILENO)) {
		vrms_sim_print_notes(&run->scenario);
	}
	if (has_text) {
		vrms_sim_report_text(stdout, &run->scenario, &run->result, run->figures);
		fflush(stdout);
	}
	VRMS_EACH (test, json_object_get(run->figures, "tests")) {
		if (!vrms_field_true(test, "holds")) {
			fprintf(stderr, "vrms-sim: broken: %s\n", vrms_field_text(test, "message"));
		}
	}
	if (write_files(arguments, run, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	return vrms_sim_tests_failed(run->figures) > 0 ? VRMS_SIM_EXIT_BROKEN : VRMS_SIM_EXIT_OK;
}

static struct vrms_sim_options options_of(const struct vrms_sim_arguments *arguments)
{
	size_t rows = arguments->json != NULL ? (size_t)arguments->rows : 0;

	return (struct vrms_sim_options){
	    .exact = arguments->exact,
	    .step_limit = rows > STEPS_KEPT ? rows : STEPS_KEPT,
	    .span_limit = arguments->html != NULL && rows < SPANS_DRAWN ? SPANS_DRAWN : rows,
	};
}

static void make_figures(const struct vrms_sim_arguments *arguments, struct run *run)
{
	int running = 0;

	VRMS_EACH_IN (vm, run->scenario.vm, run->scenario.vm_count) {
		running += !vm->stopped;
	}
	run->figures = vrms_sim_report_json(&run->scenario, &run->result,
					    arguments->timing ? run->wall_s : -1);
	json_object_set_new(run->figures, "input",
			    json_pack("{s:I, s:i, s:i}", "traced_faults",
				      (json_int_t)(run->traced < 0 ? 0 : run->traced),
				      "running_vms", running, "new_notes", run->new_notes));
	if (arguments->json != NULL || arguments->junit != NULL ||
	    arguments->assertions.count > 0 || vrms_sim_cluster_is_given(&arguments->changed)) {
		vrms_sim_report_history(run->figures, &run->scenario, &run->result,
					(size_t)arguments->rows);
	}
}

static void note_emptied_hosts(struct run *run)
{
	bool had_vms[VRMS_SIM_NODES_MAX] = {false};

	VRMS_EACH_IN (failure, run->result.record.failure, run->result.record.failure_count) {
		if (failure->node < 0 || failure->vm >= 0 || failure->fenced_us < 0) {
			continue;
		}
		if (had_vms[failure->node] && failure->vms == 0) {
			vrms_sim_scenario_note(
			    &run->scenario,
			    "some failures cost nothing, because an earlier one had emptied the "
			    "host; "
			    "--set placement.rebalance=yes moves VMs to a host that is back");
		}
		had_vms[failure->node] |= failure->vms > 0;
	}
}

static int simulate(const struct vrms_sim_arguments *arguments, struct run *run,
		    struct vrms_error *error)
{
	struct vrms_sim_options options = options_of(arguments);
	int bug = vrms_sim_arguments_bug(arguments, error);
	int64_t begin_us = vrms_now_us();
	json_auto_t *answers = json_object();
	struct vrms_sim_scheduler scheduler = vrms_sim_crm_scheduler(answers);

	if (bug < 0) {
		return VRMS_SIM_EXIT_USAGE;
	}
	options.plant = bug;
	if (arguments->policy != NULL && strcasecmp(arguments->policy, "pacemaker") == 0) {
		options.scheduler = &scheduler;
	} else if (arguments->policy != NULL && strcasecmp(arguments->policy, "model") != 0) {
		vrms_error_set(error, -EINVAL, "policy \"%s\" is neither model nor pacemaker",
			       arguments->policy);
		return VRMS_SIM_EXIT_USAGE;
	}
	if (vrms_sim_run(&run->scenario, &options, &run->result, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	run->wall_s = (double)(vrms_now_us() - begin_us) / 1e6;
	if (vrms_sim_cluster_is_given(&arguments->input.cluster) &&
	    !run->scenario.settings.rebalance) {
		note_emptied_hosts(run);
	}
	if (run->result.record.overcommits > 0) {
		vrms_sim_scenario_note(
		    &run->scenario,
		    "a host is given more memory than it has, as placement-strategy=default "
		    "allows, and its VMs are assumed to run; --assert 'overcommits == 0' forbids "
		    "that");
	}
	return VRMS_SIM_EXIT_OK;
}

static int read_input(const struct vrms_sim_arguments *arguments, struct run *run,
		      struct vrms_error *error)
{
	struct vrms_sim_arguments own = *arguments;

	run->traced = -1;
	own.input.ret_traced = &run->traced;
	int rc = vrms_sim_arguments_read(&own, &run->scenario, error);

	if (rc == 0) {
		vrms_sim_daemon_note_holds(&run->scenario);
	}
	return rc;
}

/* A file that the change does not name stays as it is. */
static struct vrms_sim_cluster_files changed_files(const struct vrms_sim_cluster_files *old,
						   const struct vrms_sim_cluster_files *changed)
{
	if (changed->facts != NULL) {
		return *changed;
	}
	return (struct vrms_sim_cluster_files){changed->state ?: old->state,
					       changed->corosync_conf ?: old->corosync_conf,
					       changed->vrmsd_conf ?: old->vrmsd_conf, old->facts};
}

/* A pipe would be empty for the second run, and an empty vrmsd.conf is valid. */
static bool is_kept_pipe(const char *old, const char *changed)
{
	struct stat file;

	return old != NULL && old == changed && stat(old, &file) == 0 && S_ISFIFO(file.st_mode);
}

static bool has_note(const struct vrms_sim_scenario *scenario, const char *text)
{
	for (int i = 0; i < scenario->note_count; i++) {
		if (strcmp(scenario->note[i], text) == 0) {
			return true;
		}
	}
	return false;
}

/* Marks the notes that only one of the runs has.  Returns the number that the change adds. */
static int merge_notes(struct vrms_sim_scenario *after, const struct vrms_sim_scenario *before)
{
	int count = after->note_count, added = 0;

	for (int i = 0; i < before->note_count; i++) {
		if (!has_note(after, before->note[i])) {
			vrms_sim_scenario_note(after, "before the change: %s", before->note[i]);
		}
	}
	for (int i = 0; i < count; i++) {
		if (!has_note(before, after->note[i])) {
			struct vrms_format marked =
			    vrms_format("after the change: %s", after->note[i]);

			snprintf(after->note[i], sizeof(after->note[i]), "%.*s",
				 VRMS_SIM_NOTE_BYTES - 1, marked.text);
			vrms_utf8_mend(after->note[i]);
			added++;
		}
	}
	return added;
}

static int compare(struct vrms_sim_arguments *arguments, struct run *before,
		   struct vrms_error *error)
{
	struct run after VRMS_CLEANUP(run_done) = {0};
	const struct vrms_sim_cluster_files old = arguments->input.cluster;
	const struct vrms_sim_cluster_files changed = changed_files(&old, &arguments->changed);

	if (is_kept_pipe(old.state, changed.state) ||
	    is_kept_pipe(old.corosync_conf, changed.corosync_conf) ||
	    is_kept_pipe(old.vrmsd_conf, changed.vrmsd_conf)) {
		vrms_error_set(error, -ESPIPE,
			       "a comparison reads the cluster's unchanged files twice, so they "
			       "cannot be pipes");
		return VRMS_SIM_EXIT_USAGE;
	}
	arguments->input.cluster = changed;
	/* The gaps have been checked, and a host that the change adds has no history. */
	arguments->input.allow_gaps = true;
	if (read_input(arguments, &after, error) < 0) {
		vrms_error_wrap(error, -EINVAL, "after the change");
		return VRMS_SIM_EXIT_FAILED;
	}
	int status = simulate(arguments, before, error);

	if (status == VRMS_SIM_EXIT_OK) {
		after.scenario.settings.duration_us = before->result.simulated_us;
		status = simulate(arguments, &after, error);
	}
	if (status != VRMS_SIM_EXIT_OK) {
		return status;
	}
	after.new_notes = merge_notes(&after.scenario, &before->scenario);
	make_figures(arguments, before);
	make_figures(arguments, &after);
	vrms_sim_change_add(after.figures, before->figures);
	return report(arguments, &after, error);
}

int vrms_sim_command_run(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_sim_arguments arguments = *vrms_sim_arguments_of(call);
	struct run run VRMS_CLEANUP(run_done) = {0};
	json_auto_t *pipes = json_object();
	bool compares = vrms_sim_cluster_is_given(&arguments.changed);

	if (compares && !vrms_sim_cluster_is_given(&arguments.input.cluster)) {
		vrms_error_set(
		    error, -EINVAL,
		    "a comparison needs the present files too: give --state or --facts-from");
		return VRMS_SIM_EXIT_USAGE;
	}
	if (check_forms(&arguments, error) < 0) {
		return VRMS_SIM_EXIT_USAGE;
	}
	arguments.input.pipes = pipes;
	if (read_input(&arguments, &run, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	if (compares) {
		return compare(&arguments, &run, error);
	}
	int status = simulate(&arguments, &run, error);

	if (status != VRMS_SIM_EXIT_OK) {
		return status;
	}
	make_figures(&arguments, &run);
	return report(&arguments, &run, error);
}

static void print_table(const struct vrms_sim_table *settings, const char *section)
{
	const struct vrms_param *table = settings->rows;

	for (size_t i = 0; i < settings->count; i++) {
		const char *name = section != NULL ? section : table[i].section;

		if (i == 0 || (section == NULL && strcmp(name, table[i - 1].section) != 0)) {
			printf("%s[%s]\n", i == 0 && section == NULL ? "" : "\n", name);
		}
		printf("# %s", table[i].shortdesc);
		for (int word = 0; table[i].choices != NULL && table[i].choices[word] != NULL;
		     word++) {
			printf("%s%s", word == 0 ? " (one of: " : " ", table[i].choices[word]);
		}
		printf("%s\n%s = %s\n", table[i].choices != NULL ? ")" : "", table[i].name,
		       table[i].fallback);
	}
}

int vrms_sim_command_settings(const struct vrms_call *call, struct vrms_error *error)
{
	(void)call;
	(void)error;
	print_table(&vrms_sim_settings_table, NULL);
	print_table(&vrms_sim_device_table, "device NAME");
	print_table(&vrms_sim_node_table, "node NAME");
	print_table(&vrms_sim_vm_table, "vm NAME");
	printf(
	    "\n# [rule NAME]\n# kind: of nodes prefer, only, avoid, never; of VMs together, apart\n"
	    "# kind = apart\n# vms = VM VM\n# nodes = NODE:PRIORITY NODE\n");
	printf("\n[faults]\n# TIME FAULT SUBJECT [for TIME] [network NUMBER]\n");
	for (int i = 0; i < VRMS_SIM_FAULT_COUNT; i++) {
		const char *subject = vrms_sim_fault_subject((enum vrms_sim_fault_kind)i);

		printf("# 10s %-14s %-10s  %s\n", vrms_sim_fault_word((enum vrms_sim_fault_kind)i),
		       strcmp(subject, "n") == 0    ? "NODE"
		       : strcmp(subject, "nn") == 0 ? "NODE NODE"
		       : strcmp(subject, "v") == 0  ? "VM"
		       : strcmp(subject, "vn") == 0 ? "VM NODE"
		       : strcmp(subject, "g") == 0  ? "A B / C"
						    : "",
		       vrms_sim_fault_text((enum vrms_sim_fault_kind)i));
	}
	return VRMS_SIM_EXIT_OK;
}
