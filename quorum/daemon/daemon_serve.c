/* What vrmsd answers: one table row a command.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "quorum/daemon/balance_job.h"
#include "quorum/daemon/self_stop.h"
#include "quorum/daemon/daemon.h"
#include "quorum/daemon/daemon_gather.h"
#include "quorum/daemon/daemon_jobs.h"
#include "quorum/daemon/daemon_lock.h"
#include "quorum/daemon/plan_job.h"
#include "quorum/daemon/remote_fencing.h"
#include "quorum/daemon/vms.h"

enum { LOAD_MS_MAX = 24 * 3600000, RECORD_BYTES_MAX = 4096 };

static json_t *refuse(const char *text)
{
	return json_pack("{s:b, s:s}", "ok", 0, "error", text);
}

static json_t *describe_members(const struct vrms_daemon *daemon)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < daemon->ring_count; i++) {
		char name[VRMS_COROSYNC_NAME_BYTES] = "";
		uint32_t node = daemon->ring_nodes[i];
		json_t *row = NULL;

		vrms_corosync_node_name(daemon->cluster, node, name);
		for (unsigned j = 0; j < daemon->report_count; j++) {
			const struct vrms_agree_report *report = &daemon->reports[j];

			if (report->node == node) {
				row = json_pack("{s:I, s:s, s:I, s:I, s:I, s:s}", "id",
						(json_int_t)node, "name", name, "need_ms",
						(json_int_t)report->need_ms, "token_ms",
						(json_int_t)report->applied_ms, "configured_ms",
						(json_int_t)report->configured_ms, "reason",
						vrms_reason_text(report->reason));
			}
		}
		json_array_append_new(list, row != NULL
						? row
						: json_pack("{s:I, s:s}", "id", (json_int_t)node,
							    "name", name));
	}
	return list;
}

static json_t *describe_remote_beats(const struct vrms_daemon *daemon)
{
	const struct vrms_beater_state *beats = &daemon->beats;
	json_t *list = json_array();

	for (unsigned i = 0; i < beats->remote_count; i++) {
		const struct vrms_beater_remote *row = &beats->remotes[i];
		bool is_silent = beats->remotes_read_ms - row->changed_ms >=
				 row->interval_ms * daemon->settings->silent_intervals;

		if (row->name[0] != '\0') {
			json_array_append_new(
			    list, json_pack("{s:i, s:s, s:s, s:I, s:I, s:I}", "slot",
					    VRMS_BEAT_SLOTS + (int)i, "name", row->name, "state",
					    row->state == VRMS_BEAT_ASSIGNED  ? "assigned"
					    : row->state == VRMS_BEAT_STOPPED ? "stopped"
					    : is_silent                       ? "silent"
									      : "fresh",
					    "age_ms", (json_int_t)(vrms_now_ms() - row->changed_ms),
					    "write_us", (json_int_t)row->last_us, "slowest_us",
					    (json_int_t)row->slowest_us));
		}
	}
	return list;
}

static json_t *describe_beats(const struct vrms_daemon *daemon)
{
	json_t *list = json_array();
	int64_t now_ms = vrms_now_ms();

	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		const struct vrms_beater_row *row = &daemon->beats.rows[slot];

		if (row->node_id != 0) {
			json_array_append_new(
			    list,
			    json_pack("{s:i, s:I, s:s, s:s, s:I, s:I, s:I}", "slot", (int)slot,
				      "id", (json_int_t)row->node_id, "name", row->name, "state",
				      row->is_stopped ? "stopped"
				      : row->silent   ? "silent"
						      : "fresh",
				      "age_ms", (json_int_t)(now_ms - row->changed_ms), "write_us",
				      (json_int_t)row->last_us, "slowest_us",
				      (json_int_t)row->slowest_us));
		}
	}
	return json_pack("{s:b, s:b, s:b, s:s, s:i, s:i, s:o, s:i, s:o, s:s, s:o*, s:o*}", "open",
			 daemon->beats.is_open, "contested", daemon->beats.is_contested, "late",
			 daemon->beats_are_late, "text", daemon->beats.error.text, "read_us",
			 (int)daemon->beats.read_us, "write_us", (int)daemon->beats.write_us,
			 "slots", list, "version", (int)daemon->beats.version, "remotes",
			 describe_remote_beats(daemon), "remotes_text",
			 daemon->beats.remotes_error.text, "device",
			 json_string(daemon->settings->beat_device), "second_device",
			 json_string(daemon->settings->second_beat_device));
}

static json_t *describe_fit(const struct vrms_tail_fit *fit)
{
	if (fit == NULL) {
		return NULL;
	}
	return json_pack("{s:f, s:f, s:f, s:f, s:I}", "threshold_us", fit->threshold_us, "scale_us",
			 fit->scale_us, "shape", fit->shape, "share", fit->exceed_share, "blocks",
			 (json_int_t)fit->block_count);
}

static json_t *describe_sources(const struct vrms_daemon *daemon)
{
	json_t *object = json_object();

	for (unsigned i = 0; daemon->tuner != NULL && i < VRMS_TUNER_SOURCE_COUNT; i++) {
		const struct vrms_history *history = vrms_tuner_history(daemon->tuner, i);

		json_object_set_new(
		    object, vrms_tuner_source_name(i),
		    json_pack("{s:i, s:i, s:i, s:o*}", "p50_us",
			      (int)vrms_history_minutes_quantile(history, 500000), "p99_us",
			      (int)vrms_history_minutes_quantile(history, 990000), "day_max_us",
			      (int)vrms_history_hours_quantile(history, 1000000), "tail",
			      describe_fit(vrms_tuner_fit(daemon->tuner, i))));
	}
	return object;
}

static bool is_on(const struct vrms_daemon *daemon)
{
	return daemon->mode == VRMS_SETTINGS_TUNING_YES ||
	       daemon->mode == VRMS_SETTINGS_TUNING_ALWAYS;
}

static json_t *describe_tuning(const struct vrms_daemon *daemon)
{
	struct vrms_tuner_observed observed = {0};

	if (daemon->tuner != NULL) {
		vrms_tuner_observed(daemon->tuner, &observed);
	}
	return json_pack(
	    "{s:b, s:s, s:I, s:o, s:b, s:I, s:s, s:I, s:s, s:I, s:f, s:f, s:f, s:I, s:I, s:I, s:f, "
	    "s:f, s:o}",
	    "on", is_on(daemon), "mode", vrms_settings_tuning_word(daemon->mode), "wish_ms",
	    (json_int_t)daemon->need.wish_ms, "patience",
	    vrms_daemon_describe_preconditions(daemon), "guarded", daemon->is_guarded, "token_ms",
	    (json_int_t)daemon->applied_ms, "reason",
	    daemon->token_reason == VRMS_REASON_NONE ? "as corosync is configured"
						     : vrms_reason_text(daemon->token_reason),
	    "need_ms", (json_int_t)daemon->need.token_ms, "need_reason",
	    vrms_reason_text(daemon->need.reason), "configured_ms",
	    (json_int_t)daemon->configured_ms, "allowed_losses_per_year",
	    daemon->need.allowed_loss_per_year, "predicted_losses_per_year",
	    daemon->need.predicted_loss_per_year, "predicted_disturbances_per_year",
	    daemon->need.predicted_disturbances_per_year, "watched_ms",
	    (json_int_t)observed.watched_ms, "false_losses", (json_int_t)observed.false_losses,
	    "disturbances", (json_int_t)observed.disturbances, "expected_losses",
	    observed.expected_losses, "expected_disturbances", observed.expected_disturbances,
	    "measured", describe_sources(daemon));
}

static bool keeps_lists(const struct vrms_daemon *daemon)
{
	return daemon->settings->plan == VRMS_SETTINGS_PLAN_KEEP && !daemon->settings->trial;
}

static json_t *answer_status(struct vrms_daemon *daemon, const json_t *request)
{
	json_t *problems = vrms_self_stop_problems(daemon);

	(void)request;
	vrms_remote_fencing_add_problems(daemon, problems);
	return json_pack(
	    "{s:b, s:s, s:b, s:b, s:b, s:I, s:I, s:o, s:o, s:o*, s:o*, s:o*, s:o*, s:o*, s:o, s:b}",
	    "ok", 1, "node", daemon->node_name, "remote", vrms_daemon_is_remote(daemon), "attached",
	    vrms_daemon_is_attached(daemon), "quorate", daemon->quorate, "ring",
	    (json_int_t)daemon->ring.sequence, "ring_age_ms",
	    (json_int_t)(vrms_now_ms() - daemon->ring_ms), "tuning", describe_tuning(daemon),
	    "members", daemon->cluster != NULL ? describe_members(daemon) : json_array(), "beats",
	    daemon->beater != NULL ? describe_beats(daemon) : NULL, "machines",
	    vrms_vms_status(daemon), "plan", vrms_plan_job_describe(daemon), "balancer",
	    vrms_balance_job_describe(daemon), "remotes", vrms_remote_fencing_describe(daemon),
	    "problems", vrms_daemon_add_problems(&daemon->troubles, problems), "keeps_lists",
	    keeps_lists(daemon));
}

/* Where this daemon looks, which "-c FILE" may have changed. */
static json_t *answer_settings(struct vrms_daemon *daemon, const json_t *request)
{
	(void)request;
	return json_pack("{s:b, s:i, s:s*, s:b, s:s, s:s, s:b}", "ok", 1, "pid", (int)getpid(),
			 "path", daemon->settings->path, "trial", daemon->settings->trial,
			 "journal", daemon->settings->journal, "hypervisor",
			 daemon->settings->hypervisor, "keeps_lists", keeps_lists(daemon));
}

static json_t *answer_tune(struct vrms_daemon *daemon, const json_t *request)
{
	const json_t *on = json_object_get(request, "on");

	if (!json_is_boolean(on)) {
		return refuse("tune: \"on\" must be true or false");
	}
	if (vrms_daemon_is_trial(daemon) && json_is_true(on)) {
		return refuse("this host only watches: \"vrms setup\" ends the trial");
	}
	enum vrms_settings_tuning set = vrms_settings_tuning(daemon->settings);

	enum vrms_settings_tuning off = json_is_true(json_object_get(request, "observe"))
					    ? VRMS_SETTINGS_TUNING_OBSERVE
					    : VRMS_SETTINGS_TUNING_NO;

	/* "on" is what the settings say, unless they say no or observe. */
	daemon->mode = !json_is_true(on)                    ? off
		       : set == VRMS_SETTINGS_TUNING_ALWAYS ? set
							    : VRMS_SETTINGS_TUNING_YES;
	vrms_log(LOG_NOTICE, "tuning is switched %s on this host", is_on(daemon) ? "on" : "off");
	vrms_daemon_record(daemon, "tune", json_pack("{s:b}", "on", is_on(daemon)));
	vrms_daemon_tune(daemon, VRMS_TUNER_ENABLE, daemon->mode != VRMS_SETTINGS_TUNING_NO);
	vrms_daemon_check_preconditions(daemon);
	vrms_daemon_tell_need(daemon);
	return json_pack("{s:b, s:b}", "ok", 1, "on", is_on(daemon));
}

static json_t *answer_announce(struct vrms_daemon *daemon, const json_t *request)
{
	const json_t *wanted = json_object_get(request, "for_ms");
	json_int_t for_ms = json_integer_value(wanted);
	const char *what = json_string_value(json_object_get(request, "what"));

	/* 0 ends what others have announced: not what is missing. */
	if (!json_is_integer(wanted) || for_ms < 0 || for_ms > LOAD_MS_MAX || what == NULL) {
		return refuse("announce: \"for_ms\" must be 0 to 24 h, and \"what\" a text");
	}
	vrms_log(LOG_NOTICE, "load is announced for %" PRId64 " ms: %s", (int64_t)for_ms, what);
	vrms_daemon_record(daemon, "load", json_pack("{s:I, s:s}", "for_ms", for_ms, "what", what));
	vrms_daemon_feed_tuner(daemon,
			       (struct vrms_tuner_event){.kind = VRMS_TUNER_LOAD,
							 .value_ms = for_ms,
							 .holder = json_integer_value(
							     json_object_get(request, "holder"))});
	return json_pack("{s:b, s:I}", "ok", 1, "need_ms", (json_int_t)daemon->need.token_ms);
}

/* Only "uid" comes from the kernel.  The rest is what the client says (cluster/audit.h). */
static json_t *answer_record(struct vrms_daemon *daemon, const json_t *request)
{
	static const char *const keys[] = {"user", "uid", "origin", "pid", "line", "status"};

	if (json_dumpb(request, NULL, 0, JSON_COMPACT) > RECORD_BYTES_MAX) {
		return refuse("record: the request is too long");
	}
	json_t *fields = json_object();

	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		json_object_set(fields, keys[i], json_object_get(request, keys[i]));
	}
	vrms_daemon_record(daemon, "command", fields);
	return json_pack("{s:b}", "ok", 1);
}

static const struct {
	const char *name;
	json_t *(*answer)(struct vrms_daemon *daemon, const json_t *request);
} commands[] = {
    {"status", answer_status},
    {"gather", vrms_daemon_gather_begin},
    {"gathered", vrms_daemon_gather_collect},
    {"lock", vrms_daemon_lock_answer},
    {"settings", answer_settings},
    {"tune", answer_tune},
    {"announce", answer_announce},
    {"record", answer_record},
    {"vm-failed", vrms_vms_take_remote_failure},
    {"checkup", vrms_daemon_jobs_request_checkup},
};

json_t *vrms_daemon_answer(void *context, const json_t *request)
{
	const char *name = json_string_value(json_object_get(request, "command"));

	for (size_t i = 0; name != NULL && i < VRMS_COUNT_OF(commands); i++) {
		if (strcmp(commands[i].name, name) == 0) {
			return commands[i].answer(context, request);
		}
	}
	return refuse("no such command");
}
