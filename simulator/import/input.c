/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/import/input.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/field.h"
#include "common/text.h"
#include "common/word_list.h"
#include "simulator/import/cluster_import.h"
#include "simulator/import/journal_read.h"
#include "simulator/import/trace.h"
#include "simulator/scenario/reader.h"

enum { FILE_BYTES_MAX = 1 << 28 };

struct file {
	char *path, *text;
	vrms_sim_trace_reader *read;
};

/* Traces are read when the cluster is known, and a scenario's rules and faults after the traces. */
struct reading {
	const struct vrms_sim_input *input;
	struct vrms_sim_scenario *scenario;
	const char *scenario_path;
	char *scenario_text;
	struct file *trace;
	int trace_count, journal_count;
	struct vrms_sim_journal *journal; /* Journals are read as one. */
};

static void reading_done(struct reading *reading)
{
	VRMS_EACH_IN (file, reading->trace, reading->trace_count) {
		free(file->path);
		free(file->text);
	}
	free(reading->trace);
	free(reading->scenario_text);
	vrms_sim_journal_free(reading->journal);
}

static char *locate(const char *path, const char *facts, const char *name)
{
	return path != NULL || facts == NULL ? vrms_xstrdup(path)
					     : vrms_xasprintf("%s/%s", facts, name);
}

static int read_cluster(const struct vrms_sim_cluster_files *files,
			struct vrms_sim_scenario *scenario, struct vrms_error *error)
{
	char *cib VRMS_CLEANUP(vrms_freep) = locate(files->state, files->facts, "cib.xml");
	char *ring VRMS_CLEANUP(vrms_freep) =
	    locate(files->corosync_conf, files->facts, "corosync.conf");
	char *vrmsd VRMS_CLEANUP(vrms_freep) =
	    locate(files->vrmsd_conf, files->facts, "vrmsd.conf");
	bool has_vrmsd = vrmsd != NULL && (files->vrmsd_conf != NULL || access(vrmsd, F_OK) == 0);
	int rc = 0;

	if (cib == NULL) {
		vrms_sim_scenario_note(scenario,
				       "without --state the VMs and the fence device are made up");
	} else {
		rc = vrms_sim_cib_import(scenario, cib, error);
	}
	if (ring == NULL) {
		vrms_sim_scenario_note(
		    scenario,
		    "without --corosync-conf the token and the quorum are corosync's defaults");
	} else if (rc == 0) {
		rc = vrms_sim_corosync_import(scenario, ring, error);
	}
	return rc < 0 ? rc : vrms_sim_vrmsd_import(scenario, has_vrmsd ? vrmsd : NULL, error);
}

static int read_text(const struct vrms_sim_input *input, const char *path, char **ret_text,
		     struct vrms_error *error)
{
	json_t *pipes = input->pipes;
	struct stat file;

	if (vrms_field_has(pipes, path)) {
		*ret_text = vrms_xstrdup(vrms_field_text(pipes, path));
		return 0;
	}
	int rc = input->skip_bad ? vrms_text_read_log(path, FILE_BYTES_MAX, ret_text, error)
				 : vrms_text_read_some(path, FILE_BYTES_MAX, ret_text, error);

	if (rc == 0 && pipes != NULL && stat(path, &file) == 0 && !S_ISREG(file.st_mode)) {
		json_object_set_new_nocheck(pipes, path, json_string_nocheck(*ret_text));
	}
	return rc;
}

/* Takes in a file unless it is a scenario.  Returns 1 for a scenario, 0, or a negative errno. */
static int take_data(struct reading *reading, const char *path, const char *text,
		     struct vrms_error *error)
{
	const struct vrms_sim_trace_options options = {path, reading->input->skip_bad};
	vrms_sim_trace_reader *reader;

	if (vrms_sim_journal_is(text)) {
		reading->journal_count++;
		return vrms_sim_journal_add(reading->journal, path, text, options.skip_bad,
					    reading->scenario, error);
	}
	if (vrms_sim_trace_nagios_is(text)) {
		reader = vrms_sim_trace_nagios_read;
	} else if (vrms_sim_trace_json_is(text)) {
		reader = vrms_sim_trace_json_read;
	} else if (vrms_sim_load_is(text)) {
		return vrms_sim_load_read(reading->scenario, text, &options, error);
	} else if (vrms_sim_trace_csv_is(text)) {
		reader = vrms_sim_trace_csv_read;
	} else {
		return 1;
	}
	*VRMS_APPEND(reading->trace, reading->trace_count) =
	    (struct file){vrms_xstrdup(path), vrms_xstrdup(text), reader};
	return 0;
}

static int take_named_trace(struct reading *reading, const char *path, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_text(reading->input, path, &text, error);

	if (rc == 0) {
		rc = take_data(reading, path, text, error);
	}
	if (rc > 0) {
		return vrms_error_set(error, -EINVAL,
				      "%s: no headings of a trace: " VRMS_SIM_TRACE_HEADINGS, path);
	}
	return rc;
}

/* A path that a scenario names is relative to the scenario's folder. */
static void resolve(const char *scenario_path, const char *path, char *text, size_t size)
{
	const char *slash = strrchr(scenario_path, '/');

	if (path[0] == '/' || slash == NULL) {
		snprintf(text, size, "%s", path);
	} else {
		snprintf(text, size, "%.*s/%s", (int)(slash - scenario_path), scenario_path, path);
	}
}

/* Sections of a scenario file that "vrms-sim calibrate" has written. */
static int read_calibration(struct vrms_sim_scenario *scenario, const char *path,
			    struct vrms_error *error)
{
	struct vrms_sim_sources none = {"", ""};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, FILE_BYTES_MAX, &text, error);

	return rc < 0 ? rc : vrms_sim_scenario_read(scenario, path, text, &none, error);
}

/* "vrms-sim scenario" writes its notes as comments. */
static void read_notes(struct vrms_sim_scenario *scenario, const char *text)
{
	static const char mark[] = "# note: ";

	for (; *text != '\0'; text += strspn(text, " \t\n")) {
		size_t length = strcspn(text, "\n");

		if (vrms_starts_with(text, mark)) {
			vrms_sim_scenario_note(scenario, "%.*s", (int)(length - strlen(mark)),
					       text + strlen(mark));
		}
		text += length;
	}
}

static int read_scenario(struct reading *reading, struct vrms_error *error)
{
	const char *path = reading->scenario_path;
	struct vrms_sim_sources sources = {"", ""};
	char named[2 * VRMS_SIM_PATH_BYTES];
	int rc = vrms_sim_scenario_read(reading->scenario, path, reading->scenario_text, &sources,
					error);

	read_notes(reading->scenario, reading->scenario_text);
	if (rc == 0 && sources.trace[0] != '\0') {
		resolve(path, sources.trace, named, sizeof(named));
		rc = take_named_trace(reading, named, error);
	}
	if (rc == 0 && sources.calibration[0] != '\0') {
		resolve(path, sources.calibration, named, sizeof(named));
		rc = read_calibration(reading->scenario, named, error);
	}
	return rc;
}

static int take_file(struct reading *reading, const char *path, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_sim_proxmox_is(path)) {
		return vrms_sim_proxmox_read(reading->scenario, path, reading->input->skip_bad,
					     error);
	}
	int rc = read_text(reading->input, path, &text, error);

	if (rc == -EISDIR) {
		return vrms_error_wrap(error, rc, "the facts of a cluster need --facts-from");
	}
	if (rc == 0) {
		rc = take_data(reading, path, text, error);
	}
	if (rc <= 0) {
		return rc;
	}
	if (reading->scenario_text != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "%s and %s: only one may be a scenario, and neither has the "
				      "headings of a trace: " VRMS_SIM_TRACE_HEADINGS,
				      reading->scenario_path, path);
	}
	reading->scenario_path = path;
	reading->scenario_text = VRMS_TAKE(text);
	return read_scenario(reading, error);
}

static int assign_settings(const struct reading *reading, struct vrms_error *error)
{
	int rc = 0;

	/* Without a scenario, the other files say how many hosts there are. */
	if (reading->scenario_text == NULL && reading->scenario->node_count > 0) {
		reading->scenario->settings.nodes = reading->scenario->node_count;
	}
	for (int i = 0; i < reading->input->setting_count && rc == 0; i++) {
		rc =
		    vrms_sim_scenario_assign(reading->scenario, reading->input->settings[i], error);
	}
	return rc;
}

/* Counts the faults from `first` on that will be simulated, and notes a duration that differs from
 * theirs. */
static int64_t count_traced(struct vrms_sim_scenario *scenario, size_t first)
{
	int64_t end_us = scenario->settings.duration_us ?: INT64_MAX, count = 0, late = 0;

	for (size_t i = first; i < scenario->fault_count; i++) {
		const struct vrms_sim_fault *fault = &scenario->fault[i];
		bool is_repair =
		    fault->kind == VRMS_SIM_FAULT_UP && !scenario->node[fault->first].joins;

		if (!is_repair && fault->kind != VRMS_SIM_FAULT_ANNOUNCE) {
			if (scenario->settings.tuner &&
			    fault->at_us < scenario->settings.warmup_us) {
				vrms_sim_scenario_note(scenario,
						       "vrmsd starts with the trace, so the first "
						       "fault meets the untuned token");
			}
			count += fault->at_us < end_us;
			late += fault->at_us >= end_us;
		}
	}
	if (late > 0) {
		vrms_sim_scenario_note(scenario,
				       "run.duration leaves out %" PRId64 " of the trace's faults",
				       late);
	} else if (count == 0) {
		vrms_sim_scenario_note(scenario, "nothing in this cluster fails in the trace");
	} else if (end_us != INT64_MAX) {
		vrms_sim_scenario_note(scenario, "run.duration, and not the trace, sets the time "
						 "that the availability refers to");
	}
	return count;
}

static int read_traces(const struct reading *reading, struct vrms_error *error)
{
	struct vrms_sim_scenario *scenario = reading->scenario;
	struct vrms_sim_traces traces VRMS_CLEANUP(vrms_sim_traces_done) =
	    vrms_sim_traces_begin(scenario, reading->input);
	bool is_alone =
	    reading->scenario_text == NULL && !vrms_sim_cluster_is_given(&reading->input->cluster);
	int rc = vrms_sim_journal_finish(reading->journal, scenario, is_alone, error);

	if (rc == 0) {
		rc = vrms_sim_traces_match_hosts(&traces, error);
	}
	for (int i = 0; i < reading->trace_count && rc == 0; i++) {
		traces.path = reading->trace[i].path;
		rc = reading->trace[i].read(&traces, reading->trace[i].text, error);
	}
	if (rc == 0) {
		rc = vrms_sim_monitor_finish(&traces, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_sim_traces_finish(&traces);
	if (reading->journal_count > 0 && reading->trace_count > 0) {
		vrms_sim_scenario_note(
		    scenario,
		    "the journals and the other traces are taken to begin at the same moment");
	}
	if (reading->input->ret_traced != NULL) {
		*reading->input->ret_traced = count_traced(scenario, traces.first_fault);
	}
	/* The command line also wins over the settings that the traces have made. */
	return assign_settings(reading, error);
}

static int read_all(struct reading *reading, struct vrms_error *error)
{
	const struct vrms_sim_input *input = reading->input;
	struct vrms_sim_scenario *scenario = reading->scenario;
	int rc = 0;

	if (vrms_sim_cluster_is_given(&input->cluster)) {
		rc = read_cluster(&input->cluster, scenario, error);
	}
	for (int i = 0; i < input->path_count && rc == 0; i++) {
		rc = take_file(reading,
			       strcmp(input->paths[i], "-") == 0 ? "/dev/stdin" : input->paths[i],
			       error);
	}
	if (rc == 0) {
		rc = assign_settings(reading, error);
	}
	if (rc == 0 && reading->trace_count + reading->journal_count > 0) {
		rc = read_traces(reading, error);
	}
	if (rc == 0) {
		rc = vrms_sim_scenario_populate(scenario, error);
	}
	if (rc == 0 && reading->scenario_text != NULL) {
		rc = vrms_sim_scenario_read_rules(scenario, reading->scenario_path,
						  reading->scenario_text, error);
	}
	if (rc == 0 && reading->scenario_text != NULL) {
		rc = vrms_sim_scenario_read_faults(scenario, reading->scenario_path,
						   reading->scenario_text, error);
	}
	return rc < 0 ? rc : vrms_sim_scenario_complete(scenario, error);
}

int vrms_sim_input_read(const struct vrms_sim_input *input, struct vrms_sim_scenario *scenario,
			struct vrms_error *error)
{
	struct reading reading VRMS_CLEANUP(reading_done) = {.input = input,
							     .scenario = scenario,
							     .journal = vrms_sim_journal_new()};

	vrms_sim_scenario_init(scenario);
	int rc = read_all(&reading, error);

	if (rc < 0) {
		vrms_sim_scenario_done(scenario);
	} else if (scenario->skipped_lines > 0) {
		vrms_sim_scenario_note(scenario, "%" PRId64 " broken lines were skipped",
				       scenario->skipped_lines);
	}
	return rc;
}
