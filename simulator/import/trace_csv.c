/* trace_csv.c - reads the failure traces that are tables.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/import/trace.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/format.h"
#include "simulator/scenario/rows.h"

enum form { FORM_ZONED_OUTAGES, FORM_ZONED_EVENTS, FORM_OUTAGES, FORM_EVENTS, FORM_LANL, FORM_FTA };

/* Columns, in the order of the headings below. */
enum { EVENT_TIME, EVENT_NODE, EVENT_WORD };
enum { OUTAGE_NODE, OUTAGE_DOWN, OUTAGE_UP };
enum { ZONE = 3 };
enum { LANL_SYSTEM, LANL_NODE, LANL_STARTED, LANL_FIXED };
enum { FTA_NODE_ID = 2, FTA_NODE_NAME = 4, FTA_TYPE, FTA_START, FTA_STOP, FTA_COLUMNS };

#define NODE   "node|host|hostname|server"
#define EVENTS "time_s|time_ms|timestamp|datetime|time|clock|date", NODE, "event|state|status"
#define OUTAGES                                                          \
	NODE, "down_s|down_ms|down|start|start_time|started|begin|from", \
	    "up_s|up_ms|up|end|end_time|ended|until|to"

/* A table that has the end of each outage is no list of events, even if it has a date and a status.
 */
static const struct vrms_csv_table_form forms[] = {
    [FORM_ZONED_OUTAGES] = {.column = {OUTAGES, "time_zone|tz"}, .is_open = true},
    [FORM_ZONED_EVENTS] = {.column = {EVENTS, "time_zone|tz"}},
    [FORM_OUTAGES] = {.column = {OUTAGES}, .is_open = true},
    [FORM_EVENTS] = {.column = {EVENTS}},
    [FORM_LANL] = {.column = {"System", "nodenumz", "Prob Started", "Prob Fixed"}, .is_open = true},
};

struct reader {
	struct vrms_sim_scenario *scenario;
	struct vrms_sim_traces *traces;
	int form;
	char system[24];     /* LANL: of the records that are taken */
	double system_nodes; /* and how many nodes they say that it has */
	struct vrms_sim_scenario
	    *machines;                     /* FTA: all that are named, also those that never fail */
	char machine[VRMS_SIM_NAME_BYTES]; /* the last of them */
};

/* The archive's files have tabs and no headings, but for a comment. */
static bool is_fta(const char *text)
{
	int tabs = 0;

	while (*text == '#' || *text == '\n') {
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	for (; *text != '\0' && *text != '\n'; text++) {
		tabs += *text == '\t' ? 1 : 0;
	}
	return tabs >= FTA_COLUMNS - 1;
}

/* Returns the form, or -ENOENT: it is no trace. */
static int open_table(const char *text, struct vrms_csv_table **ret_table, struct vrms_error *error)
{
	int form = vrms_csv_table_open(text, forms, VRMS_COUNT_OF(forms), ret_table, error);

	if (form == -ENOENT && is_fta(text)) {
		*ret_table = vrms_csv_table_open_bare(text, '\t', FTA_COLUMNS);
		return FORM_FTA;
	}
	return form;
}

bool vrms_sim_trace_csv_is(const char *text)
{
	struct vrms_csv_table *table VRMS_CLEANUP(vrms_csv_table_closep) = NULL;

	return open_table(text, &table, NULL) != -ENOENT;
}

static bool has_unit(const char *heading, const char *unit)
{
	size_t length = strlen(heading);

	while (length > 0 && strchr(")]", heading[length - 1]) != NULL) {
		length--;
	}
	return length > strlen(unit) &&
	       strncasecmp(heading + length - strlen(unit), unit, strlen(unit)) == 0;
}

/* A small number needs a unit in its heading, because spreadsheets export dates as numbers of days.
 */
static int read_number(struct vrms_csv_table *table, int column, const char *text,
		       double *ret_seconds, struct vrms_error *error)
{
	const char *heading = vrms_csv_table_column_heading(table, column);
	double number = 0;
	int rc =
	    vrms_csv_table_number(table, column, 0, VRMS_SIM_DATE_MAX_S * 1000, &number, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s", heading);
	}
	if (number < VRMS_SIM_DATE_MIN_S && !has_unit(heading, "s")) {
		return vrms_error_set(
		    error, -EINVAL,
		    "\"%s\" is neither a date nor a time since 1970; seconds from the "
		    "beginning need the headings time_s, or down_s and up_s",
		    text);
	}
	if (number >= VRMS_SIM_DATE_MIN_S && strpbrk(text, "Ee") != NULL &&
	    strcspn(text, "Ee") < 9) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is rounded: export all of its digits",
				      text);
	}
	bool is_ms = has_unit(heading, "ms") || number >= VRMS_SIM_DATE_MIN_S * 1000;

	*ret_seconds = is_ms ? number / 1000 : number;
	return 0;
}

static int read_time(const struct reader *reader, struct vrms_csv_table *table, int column,
		     int64_t *ret_us, struct vrms_error *error)
{
	const char *text, *zone = "";
	double seconds = 0;
	int rc = vrms_csv_table_text(table, column, &text, error);

	if (rc == 0 && reader->form <= FORM_ZONED_EVENTS) {
		rc = vrms_csv_table_text(table, ZONE, &zone, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (reader->form == FORM_FTA) {
		rc = vrms_csv_table_number(table, column, 0, VRMS_SIM_DATE_MAX_S, &seconds, error);
		*ret_us = llround(seconds * 1e6);
		return rc;
	}
	if (reader->traces->input->date_format != NULL || strpbrk(text, ":/") != NULL ||
	    strchr(text, '-') != strrchr(text, '-')) {
		rc = vrms_sim_date_parse(
		    reader->traces,
		    vrms_format("%s%s%s", text, zone[0] == '\0' ? "" : " ", zone).text, &seconds,
		    error);
	} else {
		rc = read_number(table, column, text, &seconds, error);
	}
	return rc < 0 ? rc : vrms_sim_traces_time(reader->traces, seconds, ret_us, error);
}

static int read_event(const struct reader *reader, struct vrms_csv_table *table,
		      struct vrms_error *error)
{
	struct vrms_sim_scenario *scenario = reader->scenario;
	const char *name, *word;
	int64_t at_us;
	int rc = read_time(reader, table, EVENT_TIME, &at_us, error);

	rc = rc < 0 ? rc : vrms_csv_table_text(table, EVENT_NODE, &name, error);
	rc = rc < 0 ? rc : vrms_csv_table_text(table, EVENT_WORD, &word, error);
	if (rc < 0) {
		return rc;
	}
	bool joins = strcasecmp(word, "join") == 0;
	int kind = joins ? VRMS_SIM_FAULT_UP : vrms_sim_fault_by_word(word);

	if (kind < 0 || strcmp(vrms_sim_fault_subject((enum vrms_sim_fault_kind)kind), "n") != 0) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is no event of a node", word);
	}
	int known = scenario->node_count;
	int node = vrms_sim_traces_host(reader->traces, name, error);

	if (node < 0 || node == VRMS_SIM_SKIPPED) {
		return node < 0 ? node : 0;
	}
	/* A node whose first word is that it comes was not there before. */
	if (node == known) {
		scenario->node[node].off = scenario->node[node].joins = joins && at_us > 0;
	}
	vrms_sim_traces_add(reader->traces, node, kind, at_us);
	/* A state may be repeated, so states are not paired as the events of overlapping outages
	 * are. */
	if (strcasestr(vrms_csv_table_column_heading(table, EVENT_WORD), "event") == NULL) {
		scenario->fault[scenario->fault_count - 1].origin = VRMS_SIM_WRITTEN;
	}
	return 0;
}

/* up_us -1: it had not ended when the record ended. */
static int add_outage(const struct reader *reader, const char *name, int64_t down_us, int64_t up_us,
		      struct vrms_error *error)
{
	if (up_us >= 0 && up_us < down_us) {
		return vrms_error_set(error, -EINVAL, "the outage ends before it begins");
	}
	/* Of no length: a second, so that it is one. */
	up_us = up_us == down_us ? down_us + 1000000 : up_us;

	int node = vrms_sim_traces_host(reader->traces, name, error);

	if (node < 0 || node == VRMS_SIM_SKIPPED) {
		return node < 0 ? node : 0;
	}
	vrms_sim_traces_add(reader->traces, node, VRMS_SIM_FAULT_DOWN, down_us);
	if (up_us < 0) {
		reader->scenario->fault[reader->scenario->fault_count - 1].origin =
		    VRMS_SIM_ENDLESS;
	} else {
		vrms_sim_traces_add(reader->traces, node, VRMS_SIM_FAULT_UP, up_us);
	}
	return 0;
}

/* Reads where an outage begins and ends; an empty end is -1. */
static int read_outage(const struct reader *reader, struct vrms_csv_table *table, int name,
		       int down, int up, struct vrms_error *error)
{
	const char *node, *end;
	int64_t down_us, up_us = -1;
	int rc = vrms_csv_table_text(table, name, &node, error);

	rc = rc < 0 ? rc : vrms_csv_table_text(table, up, &end, error);
	rc = rc < 0 ? rc : read_time(reader, table, down, &down_us, error);
	if (rc == 0 && end[0] != '\0' && strcasecmp(end, "NULL") != 0) {
		rc = read_time(reader, table, up, &up_us, error);
	}
	return rc < 0 ? rc : add_outage(reader, node, down_us, up_us, error);
}

static int name_machine(struct reader *reader, const struct vrms_csv_table *table, int column,
			struct vrms_error *error)
{
	const char *name;
	int rc = vrms_csv_table_text(table, column, &name, error);

	if (rc < 0 || strcmp(name, reader->machine) == 0) {
		return rc;
	}
	rc = vrms_sim_scenario_add_node(reader->machines, name, error);
	if (rc < 0) {
		return rc;
	}
	snprintf(reader->machine, sizeof(reader->machine), "%s", name);
	return 0;
}

/* event_id component_id node_id platform_id node_name event_type start stop ...; type 0:
 * unavailable. */
static int read_fta(struct reader *reader, struct vrms_csv_table *table, struct vrms_error *error)
{
	const char *type, *name, *first;
	int rc = vrms_csv_table_text(table, FTA_TYPE, &type, error);

	rc = rc < 0 ? rc : vrms_csv_table_text(table, FTA_NODE_NAME, &name, error);
	rc = rc < 0 ? rc : vrms_csv_table_text(table, 0, &first, error);
	if (rc < 0 || strcasecmp(first, "event_id") == 0) {
		return rc;
	}
	if (strcmp(type, "0") != 0 && strcmp(type, "1") != 0) {
		return vrms_error_set(error, -EINVAL, "event type \"%s\" is neither 0 nor 1", type);
	}
	bool has_name = name[0] != '\0' && strcasecmp(name, "NULL") != 0;

	int column = has_name ? FTA_NODE_NAME : FTA_NODE_ID;

	rc = name_machine(reader, table, column, error);
	if (rc < 0 || type[0] == '1') {
		return rc;
	}
	return read_outage(reader, table, column, FTA_START, FTA_STOP, error);
}

/* Reads "6/21/2005 10:54", of a clock without time zone, as the time since 1900.  An archive counts
 * from its own beginning, so the range of vrms_sim_date_parse() does not apply to it. */
static int read_lanl_time(const char *text, int64_t *ret_us, struct vrms_error *error)
{
	struct tm parts = {0};
	const char *rest = strptime(text, "%m/%d/%Y %H:%M", &parts);
	int day = parts.tm_mday;
	int64_t seconds = timegm(&parts) - timegm(&(struct tm){.tm_mday = 1});

	if (rest == NULL || rest[0] != '\0' || parts.tm_mday != day || seconds < 0) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not MONTH/DAY/YEAR HOUR:MINUTE",
				      text);
	}
	*ret_us = seconds * VRMS_SIM_SECOND_US;
	return 0;
}

/* The first record that is taken says which system it is, and how large. */
static void open_system(struct reader *reader, struct vrms_csv_table *table, const char *system)
{
	snprintf(reader->system, sizeof(reader->system), "%s", system);
	for (int i = 0; i < vrms_csv_table_heading_count(table); i++) {
		if (strcasecmp(vrms_csv_table_heading(table, i), "nodes") == 0 &&
		    vrms_csv_table_cell_number(table, i, 0, 1e9, &reader->system_nodes, NULL) < 0) {
			reader->system_nodes = 0;
		}
	}
}

/* One record of the failure data that Los Alamos National Laboratory has published.  */
static int read_lanl(struct reader *reader, struct vrms_csv_table *table, struct vrms_error *error)
{
	const char *wanted = reader->traces->input->system;
	const char *cell[] = {NULL, NULL, NULL, NULL};
	int64_t started_us = 0, fixed_us = -1;
	char name[VRMS_SIM_NAME_BYTES];
	int rc = 0;

	for (int i = LANL_SYSTEM; i <= LANL_FIXED && rc == 0; i++) {
		rc = vrms_csv_table_text(table, i, &cell[i], error);
	}
	if (rc < 0 || (wanted != NULL && strcmp(wanted, cell[LANL_SYSTEM]) != 0)) {
		return rc;
	}
	if (cell[LANL_SYSTEM][0] == '\0') {
		return vrms_error_set(error, -EINVAL, "the column System is empty");
	}
	if (reader->system[0] == '\0') {
		open_system(reader, table, cell[LANL_SYSTEM]);
	}
	if (strcmp(reader->system, cell[LANL_SYSTEM]) != 0) {
		return vrms_error_set(error, -EINVAL,
				      "system %.20s, but the records before are of system %s: each "
				      "is a cluster of its own, choose one with --system",
				      cell[LANL_SYSTEM], reader->system);
	}
	if (cell[LANL_NODE][0] == '\0') {
		if (reader->system_nodes > 1) {
			return vrms_error_set(error, -EINVAL, "the column nodenumz is empty");
		}
		vrms_sim_scenario_note(reader->scenario,
				       "records without nodenumz count for node 0");
		cell[LANL_NODE] = "0";
	}
	snprintf(name, sizeof(name), "s%.20sn%.20s", cell[LANL_SYSTEM], cell[LANL_NODE]);
	rc = read_lanl_time(cell[LANL_STARTED], &started_us, error);
	if (rc == 0 && cell[LANL_FIXED][0] != '\0') {
		rc = read_lanl_time(cell[LANL_FIXED], &fixed_us, error);
	}
	return rc < 0 ? rc : add_outage(reader, name, started_us, fixed_us, error);
}

static int read_form(struct reader *reader, struct vrms_csv_table *table, struct vrms_error *error)
{
	switch (reader->form) {
	case FORM_ZONED_EVENTS:
	case FORM_EVENTS:
		return read_event(reader, table, error);
	case FORM_ZONED_OUTAGES:
	case FORM_OUTAGES:
		return read_outage(reader, table, OUTAGE_NODE, OUTAGE_DOWN, OUTAGE_UP, error);
	case FORM_LANL:
		return read_lanl(reader, table, error);
	default:
		return read_fta(reader, table, error);
	}
}

/* A row that --skip-bad skips must not lengthen the history, as its date may be what is wrong. */
static int read_row(void *context, struct vrms_csv_table *table, struct vrms_error *error)
{
	struct reader *reader = context;
	int64_t from_us = reader->traces->from_us, to_us = reader->traces->to_us;
	int rc = read_form(reader, table, error);

	if (rc < 0) {
		reader->traces->from_us = from_us;
		reader->traces->to_us = to_us;
	}
	return rc;
}

/* Archives count from 1970; a simulation begins with its first fault. */
static void shift_to_start(struct vrms_sim_scenario *scenario, size_t first)
{
	int64_t least_us = INT64_MAX;

	for (size_t i = first; i < scenario->fault_count; i++) {
		int64_t at_us = scenario->fault[i].at_us;

		least_us = at_us < least_us ? at_us : least_us;
	}
	for (size_t i = first; i < scenario->fault_count; i++) {
		scenario->fault[i].at_us -= least_us;
	}
}

/* Machines that never fail have votes and room, too. */
static int close_archive(const struct reader *reader, struct vrms_error *error)
{
	struct vrms_sim_scenario *scenario = reader->scenario;
	const char *path = reader->traces->path, *system = reader->traces->input->system;

	if (reader->form == FORM_LANL && system != NULL && reader->system[0] == '\0') {
		return vrms_error_set(error, -ENOENT, "%s: no record is of system %s", path,
				      system);
	}
	for (int i = 0; i < reader->machines->node_count; i++) {
		int rc =
		    vrms_sim_traces_host(reader->traces, reader->machines->node[i].name, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s", path);
		}
	}
	if (reader->system_nodes > scenario->node_count) {
		vrms_sim_scenario_note(scenario,
				       "system %s has %.0f nodes and its records name %d: the "
				       "others are simulated only with --nodes %.0f",
				       reader->system, reader->system_nodes, scenario->node_count,
				       reader->system_nodes);
	}
	return 0;
}

int vrms_sim_trace_csv_read(struct vrms_sim_traces *traces, const char *text,
			    struct vrms_error *error)
{
	const struct vrms_sim_trace_options options = {traces->path, traces->input->skip_bad};
	struct vrms_sim_scenario *scenario = traces->scenario;
	struct vrms_csv_table *table VRMS_CLEANUP(vrms_csv_table_closep) = NULL;
	struct vrms_sim_scenario machines VRMS_CLEANUP(vrms_sim_scenario_done) = {0};
	struct reader reader = {.scenario = scenario,
				.traces = traces,
				.machines = &machines,
				.form = open_table(text, &table, error)};
	size_t first = scenario->fault_count;

	if (reader.form < 0) {
		return vrms_error_wrap(error, reader.form, "%s", traces->path);
	}
	int rc = vrms_sim_rows_read(scenario, table, &options, read_row, &reader, error);

	if (scenario->fault_count == first) {
		vrms_sim_scenario_note(scenario, "%s has no outage and no event", traces->path);
	}
	if (rc == 0 && (reader.form == FORM_FTA || reader.form == FORM_LANL)) {
		shift_to_start(scenario, first);
		rc = close_archive(&reader, error);
	}
	return rc;
}
