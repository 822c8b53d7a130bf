/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms tune, announce: questions to vrmsd. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <jansson.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/format.h"
#include "common/parse.h"
#include "common/units.h"
#include "quorum/api/ipc.h"

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text != NULL ? text : "";
}

static json_int_t number_of(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

static double real_of(const json_t *object, const char *key)
{
	return json_number_value(json_object_get(object, key));
}

static void print_seconds(json_int_t ms)
{
	printf("%.1f s", (double)ms / 1000);
}

/* What keeps the token long, or detection slow, and the lines that change it. */
static void print_patience(const json_t *tuning)
{
	const json_t *patience = json_object_get(tuning, "patience");
	const char *mode = text_of(tuning, "mode");
	json_int_t pause_ms = number_of(patience, "longest_pause_ms");
	size_t i;
	json_t *row;

	if (patience == NULL) {
		return; /* an older vrmsd */
	}
	if (strcmp(mode, "observe") == 0) {
		printf("observing  it would need a token of %" JSON_INTEGER_FORMAT
		       " ms; tuning = yes in vrmsd.conf lets it act\n",
		       number_of(tuning, "wish_ms"));
	}
	json_array_foreach(json_object_get(patience, "missing"), i, row)
	{
		printf("missing    %s\n           %s\n", text_of(row, "text"),
		       text_of(row, "line"));
	}
	json_array_foreach(json_object_get(patience, "remarks"), i, row)
	{
		printf("slower     %s\n", json_string_value(row));
	}
	printf("pauses     a host that stands still for more than ");
	print_seconds(number_of(patience, "borne_pause_ms"));
	printf(" is lost; the longest in four weeks here: ");
	print_seconds(pause_ms);
	putchar('\n');
	if (json_is_true(json_object_get(patience, "is_virtual")) &&
	    number_of(patience, "expected_pause_ms") == 0) {
		printf("           this host is a virtual machine: when its platform pauses it for "
		       "longer, write longest_pause into vrmsd.conf\n");
	}
}

static void print_tuning(const json_t *tuning)
{
	const json_t *measured = json_object_get(tuning, "measured");
	const char *name;
	json_t *source;

	printf("token      %" JSON_INTEGER_FORMAT " ms in force: %s\n",
	       number_of(tuning, "token_ms"), text_of(tuning, "reason"));
	printf("           %" JSON_INTEGER_FORMAT " ms configured; tuning %s here\n",
	       number_of(tuning, "configured_ms"),
	       strcmp(text_of(tuning, "mode"), "observe") == 0 ? "observes"
	       : json_is_true(json_object_get(tuning, "on"))   ? "on"
							       : "off");
	printf("need       %" JSON_INTEGER_FORMAT " ms: %s\n", number_of(tuning, "need_ms"),
	       text_of(tuning, "need_reason"));
	print_patience(tuning);
	if (real_of(tuning, "predicted_losses_per_year") >= 0) {
		printf("predicted  %.2g false losses a year (%.2g allowed%s), %.2g disturbances a "
		       "year\n",
		       real_of(tuning, "predicted_losses_per_year"),
		       real_of(tuning, "allowed_losses_per_year"),
		       json_is_true(json_object_get(tuning, "guarded")) ? ", second opinion" : "",
		       real_of(tuning, "predicted_disturbances_per_year"));
	}
	printf("observed   %" JSON_INTEGER_FORMAT " false losses, %" JSON_INTEGER_FORMAT
	       " disturbances in %.1f h (expected %.2g and %.2g)\n",
	       number_of(tuning, "false_losses"), number_of(tuning, "disturbances"),
	       (double)number_of(tuning, "watched_ms") / 3600e3, real_of(tuning, "expected_losses"),
	       real_of(tuning, "expected_disturbances"));
	json_object_foreach((json_t *)measured, name, source)
	{
		printf("measured   %-10s median %.2f ms, 99 %% %.2f ms, day's longest %.1f ms\n",
		       name, (double)number_of(source, "p50_us") / 1000,
		       (double)number_of(source, "p99_us") / 1000,
		       (double)number_of(source, "day_max_us") / 1000);
	}
}

static void print_members(const json_t *members)
{
	size_t i;
	json_t *row;

	json_array_foreach((json_t *)members, i, row)
	{
		if (json_object_get(row, "need_ms") == NULL) {
			printf("member     %-12s runs no vrmsd\n", text_of(row, "name"));
			continue;
		}
		printf("member     %-12s token %" JSON_INTEGER_FORMAT
		       " ms, needs %" JSON_INTEGER_FORMAT " ms: %s\n",
		       text_of(row, "name"), number_of(row, "token_ms"), number_of(row, "need_ms"),
		       text_of(row, "reason"));
	}
}

static void print_beats(const json_t *beats)
{
	size_t i;
	json_t *row;

	if (beats == NULL) {
		printf("beats      none: no beat_device is set\n");
		return;
	}
	if (!json_is_true(json_object_get(beats, "open")) ||
	    json_is_true(json_object_get(beats, "late"))) {
		printf("beats      the area does not answer%s%s\n",
		       text_of(beats, "text")[0] == '\0' ? "" : ": ", text_of(beats, "text"));
	}
	if (json_is_true(json_object_get(beats, "contested"))) {
		printf("beats      another daemon beats under this node's id\n");
	}
	json_array_foreach(json_object_get(beats, "slots"), i, row)
	{
		printf("beat       %-12s %s, %" JSON_INTEGER_FORMAT
		       " ms old, last write %.1f ms, slowest %.1f ms\n",
		       text_of(row, "name"), text_of(row, "state"), number_of(row, "age_ms"),
		       (double)number_of(row, "write_us") / 1000,
		       (double)number_of(row, "slowest_us") / 1000);
	}
}

static void print_age(json_int_t ms)
{
	fputs(vrms_units_span(ms).text, stdout);
}

/* Not those that only once were here. */
static bool is_here(const json_t *row)
{
	return json_is_true(json_object_get(row, "managed")) ||
	       strcmp(text_of(row, "state"), "not running") != 0;
}

static void print_machine(const json_t *row)
{
	json_int_t limited_ms = number_of(row, "limited_ms");

	printf("vm         %-12s %s for ", text_of(row, "vm"), text_of(row, "state"));
	print_age(number_of(row, "age_ms"));
	if (strcmp(text_of(row, "state"), "running") != 0) {
		printf(": %s", text_of(row, "text"));
	}
	printf("; %s\n", json_is_true(json_object_get(row, "managed"))
			     ? text_of(row, "resource")
			     : "not managed by the cluster on this node");
	if (limited_ms > 0) {
		printf("           %-12s has failed too often: left to its monitor for another ",
		       "");
		print_age(limited_ms);
		putchar('\n');
	}
}

static void print_machines(const json_t *vms)
{
	size_t i;
	json_t *row;

	if (vms == NULL) {
		printf("machines   not watched\n");
		return;
	}
	printf("machines   libvirt %s, Pacemaker %s\n",
	       json_is_true(json_object_get(vms, "libvirt")) ? "connected" : "does not answer",
	       json_is_true(json_object_get(vms, "pacemaker")) ? "connected" : "does not answer");
	json_array_foreach(json_object_get(vms, "vms"), i, row)
	{
		if (is_here(row)) {
			print_machine(row);
		}
	}
}

static void print_status(const json_t *reply)
{
	printf("node       %s, %s, %s\n", text_of(reply, "node"),
	       json_is_true(json_object_get(reply, "attached")) ? "in the cluster"
								: "not connected to corosync",
	       json_is_true(json_object_get(reply, "quorate")) ? "with quorum" : "without quorum");
	if (!json_is_true(json_object_get(reply, "attached"))) {
		print_tuning(json_object_get(reply, "tuning"));
		print_machines(json_object_get(reply, "machines"));
		return;
	}
	printf("membership ring %" JSON_INTEGER_FORMAT ", %zu members, formed ",
	       number_of(reply, "ring"), json_array_size(json_object_get(reply, "members")));
	print_age(number_of(reply, "ring_age_ms"));
	printf(" ago\n");
	print_tuning(json_object_get(reply, "tuning"));
	print_members(json_object_get(reply, "members"));
	print_beats(json_object_get(reply, "beats"));
	print_machines(json_object_get(reply, "machines"));
}

static int run_tune(const struct vrms_call *call, struct vrms_error *error)
{
	const char *word = call->argv[0];
	bool is_on = strcmp(word, "on") == 0;
	json_t *request, *reply = NULL;

	if (is_on || strcmp(word, "off") == 0) {
		request = json_pack("{s:s, s:b}", "command", "tune", "on", is_on);
	} else if (strcmp(word, "status") == 0) {
		request = json_pack("{s:s}", "command", "status");
	} else {
		return vrms_error_set(error, -EINVAL, "'%s' is not on, off or status", word);
	}
	int rc = vrms_ipc_ask(request, &reply, error);

	if (rc < 0) {
		return rc;
	}
	const json_t *tuning = json_object_get(reply, "tuning");

	if (tuning != NULL) {
		print_status(reply);
	} else {
		printf("tuning is %s on this node\n", is_on ? "on" : "off");
	}
	json_decref(reply);
	return VRMS_EXIT_OK;
}

static int run_announce(const struct vrms_call *call, struct vrms_error *error)
{
	json_t *reply = NULL;
	int64_t for_ms;
	int rc = vrms_duration_parse(call->argv[0], &for_ms, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_ipc_ask(json_pack("{s:s, s:I, s:s}", "command", "announce", "for_ms",
				    (json_int_t)for_ms, "what", call->argv[1]),
			  &reply, error);
	if (rc < 0) {
		return rc;
	}
	printf("this node needs a token of %" JSON_INTEGER_FORMAT " ms now\n",
	       number_of(reply, "need_ms"));
	json_decref(reply);
	return VRMS_EXIT_OK;
}

const struct vrms_command *vrms_daemon_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"tune", "on|off|status",
	     "the tuning of corosync's token: switch it, or see all that this vrmsd knows",
	     .run = run_tune},
	    {"announce", "TIME WHAT", "lengthen the token ahead of load for a time; 0: it is over",
	     .run = run_announce, .ends_at_argument = true},
	    {NULL},
	};

	return rows;
}
