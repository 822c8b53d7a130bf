/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms tune, announce: questions to vrmsd. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "common/field.h"
#include "common/parse.h"
#include "common/units.h"
#include "quorum/api/ipc.h"

/* What keeps the token long, or detection slow, and the lines that change it. */
static void print_patience(const json_t *tuning)
{
	const json_t *patience = json_object_get(tuning, "patience");

	if (patience == NULL) {
		return; /* an older vrmsd */
	}
	if (vrms_field_is(tuning, "mode", "observe")) {
		printf("observing  it would need a token of %lld ms; tuning = yes in vrmsd.conf "
		       "lets it act\n",
		       vrms_field_int(tuning, "wish_ms"));
	}
	VRMS_EACH (row, json_object_get(patience, "missing")) {
		printf("missing    %s\n           %s\n", vrms_field_text(row, "text"),
		       vrms_field_text(row, "line"));
	}
	VRMS_EACH (row, json_object_get(patience, "remarks")) {
		printf("slower     %s\n", json_string_value(row));
	}
	printf("pauses     a host that stands still for more than %.1f s is lost; the longest in "
	       "four weeks here: %.1f s\n",
	       vrms_field_real(patience, "borne_pause_ms") / 1000,
	       vrms_field_real(patience, "longest_pause_ms") / 1000);
	if (vrms_field_true(patience, "is_virtual") &&
	    vrms_field_int(patience, "expected_pause_ms") == 0) {
		printf("           this host is a virtual machine: when its platform pauses it for "
		       "longer, write longest_pause into vrmsd.conf\n");
	}
}

static void print_tuning(const json_t *tuning)
{
	const json_t *measured = json_object_get(tuning, "measured");

	printf("token      %lld ms in force: %s\n", vrms_field_int(tuning, "token_ms"),
	       vrms_field_text(tuning, "reason"));
	printf("           %lld ms configured; tuning %s here\n",
	       vrms_field_int(tuning, "configured_ms"),
	       vrms_field_is(tuning, "mode", "observe") ? "observes"
	       : vrms_field_true(tuning, "on")          ? "on"
							: "off");
	printf("need       %lld ms: %s\n", vrms_field_int(tuning, "need_ms"),
	       vrms_field_text(tuning, "need_reason"));
	print_patience(tuning);
	if (vrms_field_real(tuning, "predicted_losses_per_year") >= 0) {
		printf("predicted  %.2g false losses a year (%.2g allowed%s), %.2g disturbances a "
		       "year\n",
		       vrms_field_real(tuning, "predicted_losses_per_year"),
		       vrms_field_real(tuning, "allowed_losses_per_year"),
		       vrms_field_true(tuning, "guarded") ? ", second opinion" : "",
		       vrms_field_real(tuning, "predicted_disturbances_per_year"));
	}
	printf(
	    "observed   %lld false losses, %lld disturbances in %.1f h (expected %.2g and %.2g)\n",
	    vrms_field_int(tuning, "false_losses"), vrms_field_int(tuning, "disturbances"),
	    vrms_field_real(tuning, "watched_ms") / 3600e3,
	    vrms_field_real(tuning, "expected_losses"),
	    vrms_field_real(tuning, "expected_disturbances"));
	VRMS_EACH_MEMBER (name, source, measured) {
		printf("measured   %-10s median %.2f ms, 99 %% %.2f ms, day's longest %.1f ms\n",
		       name, vrms_field_real(source, "p50_us") / 1000,
		       vrms_field_real(source, "p99_us") / 1000,
		       vrms_field_real(source, "day_max_us") / 1000);
	}
}

static void print_members(const json_t *members)
{

	VRMS_EACH (row, members) {
		if (json_object_get(row, "need_ms") == NULL) {
			printf("member     %-12s runs no vrmsd\n", vrms_field_text(row, "name"));
			continue;
		}
		printf("member     %-12s token %lld ms, needs %lld ms: %s\n",
		       vrms_field_text(row, "name"), vrms_field_int(row, "token_ms"),
		       vrms_field_int(row, "need_ms"), vrms_field_text(row, "reason"));
	}
}

static void print_beats(const json_t *beats)
{

	if (beats == NULL) {
		printf("beats      none: no beat_device is set\n");
		return;
	}
	if (!vrms_field_true(beats, "open") || vrms_field_true(beats, "late")) {
		printf("beats      the area does not answer%s%s\n",
		       vrms_field_text(beats, "text")[0] == '\0' ? "" : ": ",
		       vrms_field_text(beats, "text"));
	}
	if (vrms_field_true(beats, "contested")) {
		printf("beats      another daemon beats under this node's id\n");
	}
	VRMS_EACH (row, json_object_get(beats, "slots")) {
		printf("beat       %-12s %s, %lld ms old, last write %.1f ms, slowest %.1f ms\n",
		       vrms_field_text(row, "name"), vrms_field_text(row, "state"),
		       vrms_field_int(row, "age_ms"), vrms_field_real(row, "write_us") / 1000,
		       vrms_field_real(row, "slowest_us") / 1000);
	}
}

/* Not those that only once were here. */
static bool is_here(const json_t *row)
{
	return vrms_field_true(row, "managed") || !vrms_field_is(row, "state", "not running");
}

static void print_machine(const json_t *row)
{
	json_int_t limited_ms = vrms_field_int(row, "limited_ms");

	printf("vm         %-12s %s for %s", vrms_field_text(row, "vm"),
	       vrms_field_text(row, "state"), vrms_units_span(vrms_field_int(row, "age_ms")).text);
	if (!vrms_field_is(row, "state", "running")) {
		printf(": %s", vrms_field_text(row, "text"));
	}
	printf("; %s\n", vrms_field_true(row, "managed")
			     ? vrms_field_text(row, "resource")
			     : "not managed by the cluster on this node");
	if (limited_ms > 0) {
		printf(
		    "           %-12s has failed too often: left to its monitor for another %s\n",
		    "", vrms_units_span(limited_ms).text);
	}
}

static void print_machines(const json_t *vms)
{

	if (vms == NULL) {
		printf("machines   not watched\n");
		return;
	}
	printf("machines   libvirt %s, Pacemaker %s\n",
	       vrms_field_true(vms, "libvirt") ? "connected" : "does not answer",
	       vrms_field_true(vms, "pacemaker") ? "connected" : "does not answer");
	VRMS_EACH (row, json_object_get(vms, "vms")) {
		if (is_here(row)) {
			print_machine(row);
		}
	}
}

static void print_status(const json_t *reply)
{
	bool is_attached = vrms_field_true(reply, "attached");

	printf("node       %s, %s, %s\n", vrms_field_text(reply, "node"),
	       is_attached ? "in the cluster" : "not connected to corosync",
	       vrms_field_true(reply, "quorate") ? "with quorum" : "without quorum");

	if (is_attached) {
		printf("membership ring %lld, %zu members, formed %s ago\n",
		       vrms_field_int(reply, "ring"),
		       json_array_size(json_object_get(reply, "members")),
		       vrms_units_span(vrms_field_int(reply, "ring_age_ms")).text);
	}
	print_tuning(json_object_get(reply, "tuning"));
	if (is_attached) {
		print_members(json_object_get(reply, "members"));
		print_beats(json_object_get(reply, "beats"));
	}
	print_machines(json_object_get(reply, "machines"));
}

static int run_tune(const struct vrms_call *call, struct vrms_error *error)
{
	const char *word = call->argv[0];
	bool is_on = strcmp(word, "on") == 0;
	json_auto_t *reply = NULL;
	json_t *request;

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
	if (json_object_get(reply, "tuning") != NULL) {
		print_status(reply);
	} else {
		printf("tuning is %s on this node\n", is_on ? "on" : "off");
	}
	return VRMS_EXIT_OK;
}

static int run_announce(const struct vrms_call *call, struct vrms_error *error)
{
	json_auto_t *reply = NULL;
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
	printf("this node needs a token of %lld ms now\n", vrms_field_int(reply, "need_ms"));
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
