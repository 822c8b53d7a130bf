/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms tune, announce: questions to vrmsd. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/task.h"
#include "cli/setup/setup.h"
#include "common/field.h"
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
		printf(
		    "observing  it would need a token of %lld ms; \"vrms tune yes\" lets it act\n",
		    vrms_field_int(tuning, "wish_ms"));
	}
	VRMS_EACH (row, json_object_get(patience, "missing")) {
		printf("missing    %s\n           %s\n", vrms_field_text(row, "text"),
		       vrms_field_text(row, "line"));
	}
	VRMS_EACH (row, json_object_get(patience, "remarks")) {
		printf("slower     %s\n", json_string_value(row));
	}
	printf("pauses     a host that freezes for more than %.1f s is lost; the longest in "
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

	printf("token      times out after %lld ms: %s\n", vrms_field_int(tuning, "token_ms"),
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
		printf("heartbeat  none: no beat_device is set\n");
		return;
	}
	if (!vrms_field_true(beats, "open") || vrms_field_true(beats, "late")) {
		printf("heartbeat  the area does not answer%s%s\n",
		       vrms_field_text(beats, "text")[0] == '\0' ? "" : ": ",
		       vrms_field_text(beats, "text"));
	}
	if (vrms_field_true(beats, "contested")) {
		printf("heartbeat  another daemon writes heartbeats under this host's id\n");
	}
	VRMS_EACH (row, json_object_get(beats, "slots")) {
		printf("heartbeat  %-12s %s, %lld ms old, last write %.1f ms, slowest %.1f ms\n",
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
			     : "not managed by the cluster on this host");
	if (limited_ms > 0) {
		printf(
		    "           %-12s has failed too often: left to its monitor for another %s\n",
		    "", vrms_units_span(limited_ms).text);
	}
}

static void print_machines(const json_t *vms)
{

	if (vms == NULL) {
		printf("VMs        not watched\n");
		return;
	}
	printf("VMs        libvirt %s, Pacemaker %s\n",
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

	printf("host       %s, %s, %s\n", vrms_field_text(reply, "node"),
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

static int show_status(struct vrms_task *task)
{
	json_auto_t *reply = NULL;
	int rc = vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &reply, task->error);

	if (rc < 0) {
		return rc;
	}
	task->result = json_incref(reply);
	if (!task->options.json) {
		print_status(reply);
	}
	return VRMS_EXIT_OK;
}

/* The words of "vrms tune".  The last two are those of the first release. */
static const struct position {
	const char *word;
	bool is_on, lasts;
	const char *meaning;
} positions[] = {
    {"yes", true, true, "The token is shortened unless another host has \"tuning = no\"."},
    {"always", true, true, "The token is shortened even without a second opinion."},
    {"observe", false, true, "This host follows the others, and asks for no shorter token."},
    {"no", false, true, "The whole cluster keeps the token of corosync.conf."},
    {"on", true, false, "This holds until vrmsd restarts; \"vrms tune yes\" lasts."},
    {"off", false, false, "This holds until vrmsd restarts; \"vrms tune no\" lasts."},
};

static int switch_tuning(struct vrms_task *task, const struct position *to)
{
	json_auto_t *reply = NULL;
	int rc = to->lasts ? vrms_setup_save_tuning(task, to->word) : 1;

	/* A reload alone would not end "on" or "off" if the file has had this word before. */
	if (rc > 0) {
		rc = vrms_ipc_ask(json_pack("{s:s, s:b, s:b}", "command", "tune", "on", to->is_on,
					    "observe", strcmp(to->word, "observe") == 0),
				  &reply, task->error);
	}
	if (rc < 0) {
		return rc;
	}
	task->result = json_pack("{s:s, s:b, s:b}", "tuning", to->word, "lasts", to->lasts,
				 "in_force", reply != NULL);

	if (to->lasts) {
		VRMS_SAY(task, "This host's vrmsd.conf now has \"tuning = %s\"%s.", to->word,
			 reply != NULL ? "" : ", but vrmsd does not run");
	} else {
		VRMS_SAY(task, "tuning is %s on this host", to->word);
	}
	VRMS_SAY(task, "%s", to->meaning);
	return VRMS_EXIT_OK;
}

static int run_tune(struct vrms_task *task)
{
	const char *word = task->args[0];

	for (size_t i = 0; i < VRMS_COUNT_OF(positions); i++) {
		if (strcasecmp(word, positions[i].word) == 0) {
			return switch_tuning(task, &positions[i]);
		}
	}
	return strcmp(word, "status") == 0
		   ? show_status(task)
		   : vrms_error_set(task->error, -EINVAL, "'%s' is not yes, observe, no or status",
				    word);
}

static int run_announce(struct vrms_task *task)
{
	static const struct vrms_param duration = {.type = VRMS_PARAM_DURATION_MS};
	json_auto_t *reply = NULL;
	int64_t for_ms;
	int rc = vrms_param_read(&duration, task->args[0], &for_ms, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_ipc_ask(json_pack("{s:s, s:I, s:s}", "command", "announce", "for_ms",
				    (json_int_t)for_ms, "what", task->args[1]),
			  &reply, task->error);
	if (rc < 0) {
		return rc;
	}
	task->result = json_incref(reply);
	VRMS_SAY(task, "this host needs a token of %lld ms now", vrms_field_int(reply, "need_ms"));
	return VRMS_EXIT_OK;
}

const struct vrms_command *vrms_daemon_rows(void)
{
	static const struct vrms_param options[] = {
	    VRMS_OPTION_JSON,
	};
	static const struct vrms_command rows[] = {
	    {"tune", "yes|observe|no|status",
	     "switch the tuning of Corosync's token time-out, or show its state",
	     "The answer is saved in this host's vrmsd.conf and takes effect at once.\n"
	     "  yes      vrmsd shortens the token as far as all hosts tolerate it\n"
	     "  observe  vrmsd measures and follows the other hosts, but asks for nothing\n"
	     "  no       the whole cluster keeps the token of corosync.conf",
	     VRMS_COMMON_OPTIONS(options), VRMS_PLAIN_TASK(run_tune),
	     .example = "vrms tune status\nvrms tune yes"},
	    {"announce", "TIME WHAT", "lengthen the token for a time, ahead of a heavy load",
	     "WHAT describes the load for the journal. A TIME of 0 ends the announcement.",
	     VRMS_COMMON_OPTIONS(options), VRMS_PLAIN_TASK(run_announce), .ends_at_argument = true,
	     .example = "vrms announce 30min 'firmware update'"},
	    {NULL},
	};

	return rows;
}
