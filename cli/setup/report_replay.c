/* Simulates how each observed loss and stall would have ended with the token that the tuner had
 * chosen at that moment.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>

#include "cli/doctor/check.h"
#include "cli/setup/report.h"
#include "cli/status/losses.h"
#include "common/child.h"
#include "common/format.h"

enum {
	SIM_MS = 60000,
	FAULT_MS = 10000, /* in simulated time */
	FAULT_MS_MAX = 3600000,
	LISTED_MS = 1000, /* a stall of this length is listed even if it is harmless */
	NEAR_MS = 2000,   /* corosync reports an overdue token up to 1.5 s late */
};

struct replay {
	const json_t *digests;
	json_t *losses, *stalls;
	int host_count;
	int64_t configured_ms;
	struct vrms_error *error;
};

static int64_t begin_of(const json_t *incident)
{
	return vrms_value_int(incident, "at_ms");
}

/* Returns the token that the host required at that time, or 0 if the host was lost then and did not
 * count. */
static int64_t required_token_at(const struct replay *replay, const json_t *digest, int64_t at_ms)
{
	int64_t since_ms = 0, required_ms = 0;

	VRMS_EACH (entry, json_object_get(digest, "needs")) {
		if (json_integer_value(json_array_get(entry, 0)) <= at_ms) {
			since_ms = json_integer_value(json_array_get(entry, 0));
			required_ms = json_integer_value(json_array_get(entry, 1));
		}
	}
	VRMS_EACH (loss, replay->losses) {
		int64_t lost_ms = begin_of(loss) + vrms_value_int(loss, "noticed_ms");

		if (vrms_field_is(loss, "host", vrms_field_text(digest, "host")) &&
		    since_ms < lost_ms && lost_ms < at_ms) {
			return 0;
		}
	}
	return required_ms > 0 ? MIN(required_ms, replay->configured_ms) : replay->configured_ms;
}

/* The cluster uses the longest token that any host requires (quorum/core/agree.h). */
static int64_t token_at(const struct replay *replay, int64_t at_ms)
{
	int64_t token_ms = 0;

	VRMS_EACH (digest, replay->digests) {
		int64_t required_ms = required_token_at(replay, digest, at_ms);

		token_ms = MAX(token_ms, required_ms);
	}
	return token_ms ?: replay->configured_ms;
}

static struct vrms_format fault_of(const json_t *incident, int64_t for_ms)
{
	if (vrms_field_is(incident, "what", "host")) {
		return vrms_format("freeze node2 for %" PRId64 "ms", for_ms);
	}
	return vrms_field_is(incident, "what", "ring")
		   ? vrms_format("isolate node2\n%" PRId64 "ms reconnect node2", FAULT_MS + for_ms)
		   : vrms_format("down node2");
}

/* The scenario is the cluster as "vrms setup" leaves it, with vrmsd's default beats.
 * vrms-sim-scenario(5) describes its format. */
static int simulate(const struct replay *replay, const json_t *incident, json_t **ret_figures)
{
	static const char *const argv[] = {"vrms-sim", "run", "/dev/stdin", "--json", NULL};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int64_t for_ms = MIN(vrms_value_int(incident, "for_ms"), FAULT_MS_MAX);
	struct vrms_format scenario = vrms_format(
	    "[cluster]\nnodes = %d\ntwo_node = %s\ntoken = %" PRId64 "ms\ntoken_coefficient = 0\n"
	    "[pacemaker]\nno_quorum_policy = freeze\ntransition_delay = 50ms\n"
	    "[vrmsd]\nenabled = yes\nbeat_interval = 150ms\nsilent_count = 4\ngrace = %" PRId64
	    "ms\n"
	    "[faults]\n%dms %s\n",
	    replay->host_count, replay->host_count == 2 ? "yes" : "no",
	    vrms_value_int(incident, "token_ms"), replay->configured_ms * 22 / 10, FAULT_MS,
	    fault_of(incident, for_ms).text);
	const struct vrms_child_spec spec = {argv, .input = scenario.text, .timeout_ms = SIM_MS};
	int rc = vrms_child_run(&spec, &result, replay->error);

	if (rc < 0) {
		return vrms_error_wrap(replay->error, rc, "the replay needs the package vrms-sim");
	}
	/* Status 3 says that a safety rule was broken, and the figures are complete then too. */
	*ret_figures = result.exit_code == 0 || result.exit_code == 3
			   ? json_loads(result.output, 0, NULL)
			   : NULL;
	if (*ret_figures == NULL) {
		return vrms_error_set(replay->error, -EIO, "the replay failed: %.*s",
				      (int)strcspn(result.errors, "\n"), result.errors);
	}
	return 0;
}

static int replay_one(const struct replay *replay, json_t *incident)
{
	json_auto_t *figures = NULL;
	int64_t token_ms = token_at(replay, begin_of(incident));
	bool is_stall = vrms_field_has(incident, "what");

	vrms_field_set_int(incident, "token_ms", token_ms);
	int rc = 0;

	/* A stall of less than 0.8 tokens does not break the ring (quorum/core/tuner.h). */
	if (!is_stall || 10 * vrms_value_int(incident, "for_ms") >= 8 * token_ms) {
		rc = simulate(replay, incident, &figures);
	}
	const json_t *detect = json_object_get(figures, "detect");

	if (!is_stall) {
		/* If the token is unchanged, the observed time is used.  A difference from it would
		 * only be random variation in the simulator. */
		vrms_field_set_int(incident, "tuned_ms",
				   token_ms < replay->configured_ms
				       ? vrms_value_int(detect, "max_ms")
				       : vrms_value_int(incident, "noticed_ms"));
		return rc;
	}
	const json_t *mistakes = json_object_get(figures, "mistakes");
	json_int_t fences = vrms_field_int(json_object_get(figures, "fence"), "count");
	json_int_t losses = vrms_field_int(detect, "count") + vrms_field_int(mistakes, "count");

	vrms_field_set_text(incident, "outcome",
			    fences > 0                                 ? "fenced"
			    : losses > 0                               ? "spared"
			    : vrms_field_int(mistakes, "reformed") > 0 ? "disturbed"
								       : "borne");
	return rc;
}

static json_t *find_near(const json_t *incidents, const json_t *stall, const char *length)
{
	VRMS_EACH (other, incidents) {
		if (begin_of(other) < begin_of(stall) + vrms_value_int(stall, "for_ms") + NEAR_MS &&
		    begin_of(stall) < begin_of(other) + vrms_value_int(other, length) + NEAR_MS &&
		    2 * vrms_value_int(other, length) >= vrms_value_int(stall, "for_ms")) {
			return other;
		}
	}
	return NULL;
}

/* Inserts a stall in the order of time, and takes over the reference.  All hosts miss the token
 * when one host stalls or dies, or when the network fails.  Their overlapping reports are merged
 * into one incident. */
static void add_stall(struct replay *replay, json_t *stall)
{
	json_auto_t *owned = stall;

	if (vrms_field_is(stall, "what", "ring")) {
		json_t *same = find_near(replay->stalls, stall, "for_ms");

		if (vrms_field_is(same, "what", "ring") &&
		    vrms_value_int(same, "for_ms") < vrms_value_int(stall, "for_ms")) {
			vrms_field_copy(same, stall, "for_ms");
		}
		if (same != NULL || find_near(replay->losses, stall, "noticed_ms") != NULL) {
			return;
		}
	}
	vrms_field_insert_by(replay->stalls, VRMS_TAKE(owned), "at_ms");
}

static void add_stalls(struct replay *replay, const char *what)
{
	VRMS_EACH (digest, replay->digests) {
		VRMS_EACH (stall, json_object_get(digest, "stalls")) {
			if (vrms_field_is(stall, "what", what)) {
				vrms_field_copy(stall, digest, "host");
				add_stall(replay, json_copy(stall));
			}
		}
	}
}

static void add_losses(struct replay *replay)
{
	json_auto_t *sightings = json_array();

	VRMS_EACH (digest, replay->digests) {
		json_array_extend(sightings, json_object_get(digest, "losses"));
	}
	json_auto_t *timelines = vrms_losses_merge(sightings);

	VRMS_EACH (timeline, timelines) {
		const json_t *steps = json_object_get(timeline, "steps");
		const json_t *back = vrms_field_find(steps, "step", "back");
		const json_t *noticed = vrms_field_find(steps, "step", "noticed");
		json_t *row = json_pack("{s:I, s:s}", "at_ms", vrms_field_int(timeline, "at_ms"),
					"host", vrms_field_text(timeline, "host"));

		if (strstr(vrms_field_text(timeline, "why"), "came back alive") != NULL) {
			vrms_field_set_text(row, "what", "ring");
			vrms_field_set_int(row, "for_ms", vrms_field_int(back, "after_ms"));
			add_stall(replay, row);
			continue;
		}
		VRMS_FIELD_COPY(row, timeline, "why", "on_request");
		vrms_field_set_int(row, "noticed_ms", vrms_field_int(noticed, "after_ms"));
		json_array_append_new(replay->losses, row);
	}
}

int vrms_setup_report_replay(const json_t *digests, int host_count, json_t *report,
			     struct vrms_error *error)
{
	json_auto_t *stalls = json_array();
	json_t *listed = vrms_field_need(report, "stalls", json_array);
	struct replay replay = {digests,
				vrms_field_need(report, "losses", json_array),
				stalls,
				MAX(host_count, 2),
				vrms_value_int(report, "configured_ms"),
				error};

	add_stalls(&replay, "host");
	add_losses(&replay);
	add_stalls(&replay, "ring");
	json_object_update_new(
	    report, json_pack("{s:i, s:i, s:I}", "false_alarms", 0, "harmless", 0, "token_ms",
			      (json_int_t)token_at(&replay, vrms_value_int(report, "to_ms"))));
	VRMS_EACH (loss, replay.losses) {
		int rc = replay_one(&replay, loss);

		if (rc < 0) {
			return rc;
		}
	}
	VRMS_EACH (stall, stalls) {
		int rc = replay_one(&replay, stall);

		if (rc < 0) {
			return rc;
		}
		bool is_alarm = vrms_field_is(stall, "outcome", "fenced") ||
				vrms_field_is(stall, "outcome", "spared");

		vrms_field_add(report, "false_alarms", is_alarm);
		if (is_alarm || vrms_value_int(stall, "for_ms") >= LISTED_MS) {
			json_array_append(listed, stall);
		} else {
			vrms_field_add(report, "harmless", 1);
		}
	}
	return 0;
}
