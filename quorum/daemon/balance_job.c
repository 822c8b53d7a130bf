/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/balance_job.h"

#include <signal.h>

#include "common/field.h"
#include "common/utf8.h"
#include "quorum/daemon/job.h"

enum { SETTLE_MS = 20000, STOP_MS = 3000, MOVES_KEPT = 10 };

static struct {
	struct vrms_child_job job;
	struct vrms_log_trouble trouble;
	int64_t due_ms;
	int64_t relaxed_ms; /* when no host was overloaded last, or a VM moved */
	json_t *decision, *moves;
} balancer;

/* The text of a decision has figures that change each minute, so it is not compared. */
static bool is_news(const json_t *decision, const json_t *before)
{
	static const char *const keys[] = {"state",  "host", "vm",     "to",
					   "reason", "kept", "refused"};

	if (before == NULL) {
		return vrms_field_has(decision, "host") || vrms_field_has(decision, "reason");
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		const json_t *is = json_object_get(decision, keys[i]);
		const json_t *was = json_object_get(before, keys[i]);

		if (is != was && !json_equal(is, was)) {
			return true;
		}
	}
	return false;
}

/* The command prints one line of JSON.  Without that line, its output is an error message. */
static json_t *parse_output(char *output)
{
	vrms_utf8_mend(output);
	json_t *decision = vrms_child_job_find_result(output);

	if (decision != NULL) {
		return decision;
	}
	output[strcspn(output, "\n")] = '\0';
	const char *why = output[0] != '\0' ? output : "the command ended without a result";

	return json_pack("{s:s, s:s+, s:s}", "state", "error", "text",
			 "no decision was made: ", why, "reason", why);
}

static void take(struct vrms_daemon *daemon, json_t *decision)
{
	bool has_moved = vrms_field_is(decision, "state", "moved");
	bool has_failed = vrms_field_is(decision, "state", "failed");

	if (has_moved || has_failed || is_news(decision, balancer.decision)) {
		vrms_daemon_record(daemon, "balance", json_deep_copy(decision));
	}
	if (has_moved || has_failed) {
		vrms_log(has_failed ? LOG_WARNING : LOG_NOTICE, "balancer: %s",
			 vrms_field_text(decision, "text"));
		balancer.moves = balancer.moves ?: json_array();
		json_array_append(balancer.moves, decision);
		if (json_array_size(balancer.moves) > MOVES_KEPT) {
			json_array_remove(balancer.moves, 0);
		}
	}
	if (has_moved || !vrms_field_has(decision, "host")) {
		balancer.relaxed_ms = vrms_now_ms();
	}
	vrms_field_set_int(decision, "at_s", vrms_wall_ms() / 1000);
	json_decref(balancer.decision);
	balancer.decision = json_incref(decision);
}

static void on_done(struct vrms_child_job *job, int status, char *output)
{
	json_auto_t *decision = parse_output(output);

	(void)status;
	VRMS_EACH (move, json_object_get(decision, "earlier")) {
		take(job->context, move);
	}
	json_object_del(decision, "earlier");
	take(job->context, decision);
	/* The next decision needs measurements from after this one's moves. */
	balancer.due_ms =
	    vrms_now_ms() + ((struct vrms_daemon *)job->context)->settings->plan_interval_ms;
}

/* The job does not run at the lowest priority, because its own host may be the overloaded one. */
static const struct vrms_child_job_spec spec = {
    "vrms rebalance --once",
    {VRMS_BINDIR "/vrms", "rebalance", "--once", "--json", "--timeout", "10min"},
    .limit_ms = 1800000,
    .grace_ms = 120000, /* it has to abort its migration */
    .resets_nice = true,
    .streams = VRMS_CHILD_JOB_STDOUT | VRMS_CHILD_JOB_STDERR,
    .output_max = 131071,
    .done = on_done,
};

void vrms_balance_job_tick(struct vrms_daemon *daemon, int64_t now_ms)
{
	struct vrms_error error;

	balancer.job.loop = daemon->loop;
	balancer.job.context = daemon;
	vrms_child_job_tick(&balancer.job, now_ms);
	if (!vrms_daemon_decides(daemon) || balancer.due_ms == 0) {
		json_decref(VRMS_TAKE(balancer.decision));
		balancer.relaxed_ms = now_ms;
		balancer.due_ms = now_ms + daemon->settings->plan_interval_ms;
	}
	if (balancer.job.pid != 0 || now_ms < balancer.due_ms ||
	    now_ms - daemon->ring_ms < SETTLE_MS) {
		return;
	}
	balancer.due_ms = now_ms + daemon->settings->plan_interval_ms;
	if (vrms_child_job_start(&balancer.job, &spec,
				 vrms_daemon_is_trial(daemon) ? "--dry-run" : NULL, now_ms,
				 &error) < 0) {
		vrms_log_trouble(&balancer.trouble, "the balancer does not run: %s", error.text);
	}
}

/* After SIGTERM the command would put its VM into maintenance to abort the migration, and systemd
 * would kill it before it has taken the VM out again (KillMode=mixed).  After SIGKILL the agent
 * completes the migration, and the move constraint expires. */
void vrms_balance_job_stop(void)
{
	if (balancer.job.pid > 0) {
		kill(-balancer.job.pid, SIGKILL);
	}
	vrms_child_job_stop(&balancer.job, STOP_MS);
	json_decref(VRMS_TAKE(balancer.decision));
	json_decref(VRMS_TAKE(balancer.moves));
}

json_t *vrms_balance_job_describe(const struct vrms_daemon *daemon)
{
	json_t *report = json_pack("{s:b, s:O*, s:O*}", "decides", vrms_daemon_decides(daemon),
				   "moves", balancer.moves, "decision", balancer.decision);

	if (vrms_field_has(balancer.decision, "host")) {
		vrms_field_set_int(report, "overloaded_s",
				   (vrms_now_ms() - balancer.relaxed_ms) / 1000);
	}
	return report;
}
