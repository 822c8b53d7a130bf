/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * vrmsd's tuning in the demo: switched on or off, and waited for.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/format.h"
#include "lab/cluster/cluster.h"
#include "lab/demo/demo_run.h"

enum {
	ASK_TIMEOUT_MS = 10000,
	SWITCH_TIMEOUT_MS = 60000,
	TOKEN_TIMEOUT_MS = 150000,
	STEADY_MS = 8000,
	POLL_MS = 500,
};

/* What the nodes have: the largest and the smallest token in force. */
struct tokens {
	int64_t low_ms, high_ms;
};

static int ask_token(const struct vrms_demo_run *run, int node, int64_t *ret_token_ms)
{
	const char *const argv[] = {"corosync-cmapctl", "-g", "runtime.config.totem.token", NULL};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = ASK_TIMEOUT_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_lab_node_run(run->lab, node, &spec, &result, NULL);
	const char *equals = rc == 0 && result.exit_code == 0 ? strrchr(result.output, '=') : NULL;

	if (equals == NULL || sscanf(equals, "= %" SCNd64, ret_token_ms) != 1) {
		return -EAGAIN;
	}
	return 0;
}

static int read_tokens(const struct vrms_demo_run *run, struct tokens *ret_tokens)
{
	*ret_tokens = (struct tokens){.low_ms = INT64_MAX};
	for (int node = 0; node < run->demo.node_count; node++) {
		int64_t token_ms;
		int rc = ask_token(run, node, &token_ms);

		if (rc < 0) {
			return rc;
		}
		ret_tokens->low_ms = token_ms < ret_tokens->low_ms ? token_ms : ret_tokens->low_ms;
		ret_tokens->high_ms =
		    token_ms > ret_tokens->high_ms ? token_ms : ret_tokens->high_ms;
	}
	return 0;
}

/* A node that has just booted: its vrmsd may not answer yet. */
static int switch_node(struct vrms_demo_run *run, int node, const char *word,
		       struct vrms_error *error)
{
	const struct vrms_child_spec *spec = VRMS_CHILD_SPEC(ASK_TIMEOUT_MS, "vrms", "tune", word);
	struct vrms_deadline deadline = vrms_deadline_in(NULL, SWITCH_TIMEOUT_MS);

	for (;;) {
		struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
		int rc = vrms_lab_node_run(run->lab, node, spec, &result, error);

		if (rc == 0 && result.exit_code == 0) {
			return 0;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(error, -ETIMEDOUT, "%s: vrmsd does not answer",
					      run->demo.nodes[node]);
		}
		rc = vrms_demo_pause(run, POLL_MS, error);
		if (rc < 0) {
			return rc;
		}
	}
}

static bool is_wanted(const struct vrms_demo_run *run, enum vrms_figures_setting setting,
		      const struct tokens *tokens)
{
	int64_t configured_ms = vrms_lab_cluster_token_ms(run->lab);

	if (tokens->low_ms != tokens->high_ms) {
		return false;
	}
	return setting == VRMS_FIGURES_DEFAULTS ? tokens->low_ms == configured_ms
						: tokens->low_ms < configured_ms;
}

static int wait_token(struct vrms_demo_run *run, enum vrms_figures_setting setting,
		      int64_t *ret_token_ms, struct vrms_error *error)
{
	const struct vrms_demo_settings *settings = run->settings;
	int64_t began_ms = vrms_now_ms(), since_ms = began_ms;
	int64_t steady_ms = settings->steady_ms > 0 ? settings->steady_ms : STEADY_MS;
	struct tokens last = {0};

	for (;;) {
		struct tokens now = last;
		bool is_read = read_tokens(run, &now) == 0;
		int64_t now_ms = vrms_now_ms();

		if (!is_read || now.high_ms != last.high_ms || now.low_ms != last.low_ms) {
			since_ms = now_ms;
			last = now;
			vrms_demo_progress(run,
					   vrms_format("token %" PRId64 " ms", now.high_ms).text);
		}
		bool is_steady = setting == VRMS_FIGURES_DEFAULTS || now_ms - since_ms >= steady_ms;
		bool is_late = settings->tuning_until_ms > 0 && now_ms > settings->tuning_until_ms;
		bool is_done = is_read && (is_late || (is_steady && is_wanted(run, setting, &now)));

		if (is_done || now_ms - began_ms > TOKEN_TIMEOUT_MS) {
			*ret_token_ms = now.high_ms;
			return 0;
		}
		int rc = vrms_demo_pause(run, POLL_MS, error);
		if (rc < 0) {
			return rc;
		}
	}
}

/* Does this host's vrmsd see the heartbeat of every remote host? */
static bool watches_all(const struct vrms_demo_run *run, int node)
{
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("vrms", "tune", "status", "--json"),
					     .timeout_ms = ASK_TIMEOUT_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int count = 0;

	if (vrms_lab_node_run(run->lab, node, &spec, &result, NULL) < 0) {
		return false;
	}
	for (const char *at = result.output; (at = strstr(at, "\"REMOTE_WATCHED\"")) != NULL;
	     at++) {
		count++;
	}
	return count >= run->demo.remote_count;
}

static int wait_watched(struct vrms_demo_run *run, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, SWITCH_TIMEOUT_MS);
	int rc = 0;

	for (int node = 0; rc == 0 && node < vrms_lab_ring_count(run->lab);) {
		if (watches_all(run, node)) {
			node++;
		} else if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "%s: vrmsd does not watch all remote hosts",
					      run->demo.nodes[node]);
		} else {
			rc = vrms_demo_pause(run, POLL_MS, error);
		}
	}
	return rc;
}

int vrms_demo_tune(struct vrms_demo_run *run, enum vrms_figures_setting setting,
		   int64_t *ret_token_ms, struct vrms_error *error)
{
	bool is_on = setting == VRMS_FIGURES_TUNED;
	int rc = 0;

	if (run->demo.remote_count > 0) {
		rc = is_on ? wait_watched(run, error) : 0;
		if (rc == 0 && ask_token(run, 0, ret_token_ms) < 0) {
			return vrms_error_set(error, -EIO, "%s: Corosync does not answer",
					      run->demo.nodes[0]);
		}
		return rc;
	}
	vrms_demo_progress(run, is_on ? "vrmsd measures, and shortens the token"
				      : "vrmsd's tuning is off");
	for (int node = 0; rc == 0 && node < run->demo.node_count; node++) {
		rc = switch_node(run, node, is_on ? "on" : "off", error);
	}
	vrms_error_clear(error);
	return rc < 0 ? rc : wait_token(run, setting, ret_token_ms, error);
}
