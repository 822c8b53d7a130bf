/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/plan_job.h"

#include <errno.h>
#include <sys/wait.h>

#include "common/field.h"
#include "common/utf8.h"
#include "quorum/core/plan_timer.h"
#include "quorum/daemon/job.h"

enum { SETTLE_MS = 20000, STOP_MS = 3000 };

struct vrms_plan_job {
	struct vrms_keeper keeper;
	struct vrms_child_job job;
	json_t *found; /* by the last run */
	int64_t found_ms;
};

int vrms_plan_job_start(struct vrms_daemon *daemon, struct vrms_error *error)
{
	const struct vrms_keeper_config config = {
	    .interval_ms = daemon->settings->plan_interval_ms,
	    .settle_ms = SETTLE_MS,
	};

	if (daemon->settings->plan == VRMS_SETTINGS_PLAN_OFF) {
		return 0;
	}
	daemon->plan = calloc(1, sizeof(*daemon->plan));
	if (daemon->plan == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	daemon->plan->job = (struct vrms_child_job){.loop = daemon->loop, .context = daemon};
	vrms_keeper_init(&daemon->plan->keeper, &config);
	return 0;
}

/* The planner prints one line of JSON.  Without that line, its output is an error message. */
static json_t *parse_output(int status, char *output)
{
	vrms_utf8_mend(output);
	json_t *found = vrms_child_job_find_result(output);

	if (found != NULL) {
		return found;
	}
	if (WIFSIGNALED(status)) {
		return json_pack("{s:s, s:s+, s:i}", "state", "failed", "text", "ended by signal ",
				 strsignal(WTERMSIG(status)), "signal", WTERMSIG(status));
	}
	return json_pack("{s:s, s:s, s:i}", "state", "failed", "text",
			 output[0] != '\0' ? output : "the planner ended without a result",
			 "status", WEXITSTATUS(status));
}

/* The journal gets what is new, and each writing. */
static void take(struct vrms_daemon *daemon, json_t *found)
{
	struct vrms_plan_job *plan = daemon->plan;
	const char *state = vrms_field_text(found, "state");
	bool is_act = strcmp(state, "written") == 0 || strcmp(state, "room") == 0;
	json_int_t survives = json_integer_value(json_object_get(found, "survives"));

	/* "Frozen" is nothing found: what was known stays. */
	if (strcmp(state, "frozen") == 0) {
		json_decref(found);
		return;
	}
	if (is_act || !json_equal(found, plan->found)) {
		bool is_bad = strcmp(state, "failed") == 0 || survives < 1;

		vrms_log(is_bad ? LOG_WARNING : LOG_NOTICE, "plan: %s: %s%s", state,
			 vrms_field_text(found, "text"),
			 survives == 0 ? "; the loss of one host would leave VMs down" : "");
		vrms_daemon_record(daemon, "plan", json_deep_copy(found));
	}
	json_decref(plan->found);
	plan->found = found;
	plan->found_ms = vrms_now_ms();
}

static void on_done(struct vrms_child_job *job, int status, char *output)
{
	struct vrms_daemon *daemon = job->context;

	vrms_keeper_ended(&daemon->plan->keeper);
	/* A signal that vrmsd has not sent means a crash or a lack of memory, which is recorded. */
	if (!WIFSIGNALED(status) || !job->is_cancelled) {
		take(daemon, parse_output(status, output));
	}
}

static const struct vrms_child_job_spec spec = {
    "vrms plan --keep",
    /* 39 reaches the lowest priority even from the -20 of a vrmsd without real-time priority. */
    {"nice", "-n", "39", VRMS_BINDIR "/vrms", "plan", "--keep", "--timeout", "5min"},
    .limit_ms = 1800000, /* migrations that make room take a long time */
    .grace_ms = 45000,   /* it has to take its moves out of the CIB again */
    .streams = VRMS_CHILD_JOB_STDOUT | VRMS_CHILD_JOB_STDERR,
    .output_max = 4095,
    .done = on_done,
};

void vrms_plan_job_tick(struct vrms_daemon *daemon, int64_t now_ms)
{
	struct vrms_plan_job *plan = daemon->plan;
	bool writes =
	    daemon->settings->plan == VRMS_SETTINGS_PLAN_KEEP && !vrms_daemon_is_trial(daemon);
	const struct vrms_keeper_event event = {now_ms, daemon->ring_ms,
						vrms_daemon_decides(daemon)};

	if (plan == NULL) {
		return;
	}
	vrms_child_job_tick(&plan->job, now_ms);
	enum vrms_keeper_step step = vrms_keeper_step(&plan->keeper, &event);
	int rc =
	    step == VRMS_KEEPER_BEGIN
		? vrms_child_job_start(&plan->job, &spec, writes ? NULL : "--dry-run", now_ms, NULL)
		: 0;

	if (rc < 0) {
		vrms_log_trouble(&daemon->troubles.plan, "plan: %s/vrms: %s", VRMS_BINDIR,
				 strerrordesc_np(-rc));
		vrms_keeper_ended(&plan->keeper);
	} else if (step == VRMS_KEEPER_END) {
		vrms_child_job_cancel(&plan->job, now_ms);
	}
}

void vrms_plan_job_stop(struct vrms_daemon *daemon)
{
	if (daemon->plan == NULL) {
		return;
	}
	/* A planner that is still busy after that removes its moves itself, or they expire. */
	vrms_child_job_stop(&daemon->plan->job, STOP_MS);
	json_decref(daemon->plan->found);
	free(VRMS_TAKE(daemon->plan));
}

json_t *vrms_plan_job_describe(const struct vrms_daemon *daemon)
{
	json_t *found = daemon->plan == NULL ? NULL : json_deep_copy(daemon->plan->found);

	/* What was found with other members, or is another daemon's to find now, is history. */
	if (found != NULL && vrms_daemon_decides(daemon) &&
	    daemon->plan->found_ms > daemon->ring_ms) {
		json_object_set_new(found, "current", json_true());
	}
	return found;
}
