/* The command "vrms-lab array" makes the storage of a lab with --san iscsi fail in the ways in
 * which real arrays do.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "common/parse.h"
#include "lab/node/array.h"
#include "lab/node/command_rows.h"

enum { DURATION_MS_MAX = 86400000 };

static const struct event {
	const char *name;
	enum vrms_lab_array_state state;
	bool goes_off, comes_on, forgets;
} events[] = {
    {.name = "well"},
    {.name = "busy", .state = VRMS_LAB_ARRAY_BUSY},
    {.name = "silent", .state = VRMS_LAB_ARRAY_SILENT},
    {.name = "changing", .state = VRMS_LAB_ARRAY_CHANGING},
    {.name = "standby", .state = VRMS_LAB_ARRAY_STANDBY},
    {.name = "full", .state = VRMS_LAB_ARRAY_FULL},
    {.name = "unsaved", .state = VRMS_LAB_ARRAY_UNSAVED},
    {.name = "off", .goes_off = true},
    {.name = "on", .comes_on = true},
    {.name = "restart", .goes_off = true, .comes_on = true},
    {.name = "forget", .goes_off = true, .comes_on = true, .forgets = true},
};

/* Applies the event.  With a duration, it waits that long and ends the event; -1 means that none
 * was given. */
static int apply_event(const struct vrms_lab *lab, const struct event *event, int64_t duration_ms,
		       struct vrms_error *error)
{
	struct vrms_lab_array *array = NULL;
	int rc = vrms_lab_array_map(lab, &array, error);

	if (rc < 0) {
		return rc;
	}
	rc = event->goes_off ? vrms_lab_iscsi_power_off(lab, error) : 0;
	if (rc < 0) {
		return rc;
	}
	array->state = event->state;
	for (int lun = 1; event->forgets && lun <= VRMS_LAB_LUNS; lun++) {
		array->luns[lun].is_persistent = false;
	}
	if (duration_ms >= 0) {
		poll(NULL, 0, (int)duration_ms); /* a signal ends it early */
		array->state = VRMS_LAB_ARRAY_NORMAL;
	}
	if (event->comes_on || (event->goes_off && duration_ms >= 0)) {
		return vrms_lab_iscsi_start(lab, error);
	}
	return 0;
}

static int run_array(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	const struct event *event = NULL;
	int64_t duration_ms = -1;

	for (size_t i = 0; i < VRMS_COUNT_OF(events); i++) {
		event = strcmp(events[i].name, call->argv[0]) == 0 ? &events[i] : event;
	}
	if (event == NULL) {
		vrms_error_set(error, -EINVAL, "\"%s\" is no event of an array; see --help",
			       call->argv[0]);
		return VRMS_LAB_EXIT_USAGE;
	}
	if (call->argc > 1 && vrms_duration_parse(call->argv[1], &duration_ms, error) < 0) {
		return VRMS_LAB_EXIT_USAGE;
	}
	if (duration_ms > DURATION_MS_MAX) {
		vrms_error_set(error, -ERANGE, "\"%s\" is longer than a day", call->argv[1]);
		return VRMS_LAB_EXIT_USAGE;
	}
	int rc = vrms_lab_open_as_root(call, &lab, error);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_lab_has_iscsi(lab)) {
		return vrms_error_set(error, -ENODEV,
				      "lab \"%s\" has no array: it is made by up --san iscsi",
				      vrms_lab_name(lab));
	}
	return apply_event(lab, event, duration_ms, error);
}

const struct vrms_command *vrms_lab_array_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "array",
		.arguments = "EVENT [DURATION]",
		.summary = "Make the storage busy, or make it pause, restart or lose its keys",
		.example = "vrms-lab array busy 10s",
		.details =
		    "The events busy, silent, changing, standby, full and unsaved last "
		    "until\n\"well\", and \"off\" lasts until \"on\".  The others are restart and "
		    "forget.\nWith a DURATION the command waits that long and then ends the event.",
		.run = run_array,
	    },
	    {NULL},
	};

	return rows;
}
