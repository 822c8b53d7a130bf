/* daemon_preconditions.c - collects the facts for quorum/core/preconditions.h, and holds the token
 * at its configured value while a condition is missing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <string.h>

#include "common/log.h"
#include "quorum/daemon/daemon.h"
#include "quorum/fencing/sbd_conf.h"
#include "quorum/fencing/topology.h"
#include "quorum/core/watchdog.h"

enum {
	BEATS_MS = 3000, /* a shorter outage of the storage does not change the token */
	LOG_AFTER_MS = 5000,
	SBD_MS = 5000,     /* the default of SBD_WATCHDOG_TIMEOUT */
	RELOAD_MS = 10000, /* how long the token is held for a second reload */
	/* A second reload does not help everywhere, so it is repeated at most this often. */
	RELOAD_AGAIN_MS = 60000,
};

/* Returns the time from a host's last packet to its loss, under the configured token. */
static int64_t detection_ms(const struct vrms_daemon *daemon)
{
	int64_t token_ms = daemon->configured_ms;
	int64_t consensus_ms =
	    daemon->cluster == NULL ? 0 : vrms_corosync_conf(daemon->cluster)->lines.consensus_ms;

	return token_ms + (consensus_ms > 0 ? consensus_ms : token_ms * 12 / 10);
}

static struct vrms_watchdog watchdog_of(const struct vrms_daemon *daemon)
{
	if (daemon->host_policy.watchdog_ms == 0) {
		return (struct vrms_watchdog){0};
	}
	char *timeout VRMS_CLEANUP(vrms_freep) = vrms_sbd_conf_copy("SBD_WATCHDOG_TIMEOUT");

	return (struct vrms_watchdog){
	    .wait_ms = daemon->host_policy.watchdog_ms,
	    .sbd_ms = vrms_topology_ms(timeout, SBD_MS),
	    .resets_at_once = daemon->host_policy.resets_at_once,
	    .detection_ms = detection_ms(daemon),
	    .floor_ms = daemon->settings->token_floor_ms,
	};
}

static bool has_beats(struct vrms_daemon *daemon)
{
	int64_t now_ms = vrms_now_ms();

	if (daemon->beater != NULL && daemon->beats.is_open && !daemon->beats.is_contested &&
	    !daemon->beats_are_late) {
		daemon->beats_ms = now_ms;
	}
	return daemon->beats_ms != 0 && now_ms - daemon->beats_ms < BEATS_MS;
}

static bool is_repairing_links(const struct vrms_daemon *daemon)
{
	return daemon->cluster != NULL && !vrms_daemon_is_trial(daemon) &&
	       vrms_corosync_conf(daemon->cluster)->has_short_pings && daemon->reloaded_ms != 0 &&
	       vrms_now_ms() - daemon->reloaded_ms < RELOAD_MS;
}

static enum vrms_reason find_hold(const struct vrms_daemon *daemon)
{
	bool asks = daemon->mode == VRMS_SETTINGS_TUNING_YES ||
		    daemon->mode == VRMS_SETTINGS_TUNING_OBSERVE;
	const struct vrms_watchdog watchdog = watchdog_of(daemon);

	/* This check applies whatever the settings are, because it prevents two copies of a VM. */
	if (!vrms_watchdog_leaves_room(&watchdog)) {
		return VRMS_REASON_PATIENCE_WATCHDOG;
	}
	/* A new ring idles until it has the device's vote (votequorum_sync_process()), and cmap
	 * takes no token meanwhile.  A host that has just booted then holds the token for longer
	 * than a short one allows, and the ring forms again without end. */
	if (vrms_corosync_conf(daemon->cluster)->lines.has_quorum_device) {
		return VRMS_REASON_PATIENCE_DEVICE;
	}
	if (is_repairing_links(daemon)) {
		return VRMS_REASON_TUNER_RELOAD;
	}
	if (asks && daemon->settings->shared_switches == VRMS_SETTINGS_SWITCHES_SHARED) {
		return VRMS_REASON_PATIENCE_SWITCHES;
	}
	return asks ? vrms_preconditions_evaluate(&daemon->preconditions) : VRMS_REASON_NONE;
}

static void log_hold(const struct vrms_daemon *daemon, enum vrms_reason reason)
{
	char advice[VRMS_TOTEM_REMARK_BYTES] = "";

	if (reason == VRMS_REASON_NONE) {
		vrms_log(LOG_NOTICE, "all conditions for a short token are met");
		return;
	}
	for (unsigned condition = 0; condition < VRMS_PRECONDITION_COUNT; condition++) {
		if (vrms_precondition_reason(condition) == reason) {
			vrms_precondition_advise(condition, &daemon->preconditions, advice,
						 sizeof(advice));
		}
	}
	vrms_log(LOG_NOTICE, "the token stays as configured: %s%s%s", vrms_reason_text(reason),
		 advice[0] == '\0' ? "" : "; ", advice);
}

static void check_guard(struct vrms_daemon *daemon)
{
	bool is_guarded = daemon->preconditions.beats && (daemon->settings->second_opinion ||
							  daemon->preconditions.cluster.asks_first);

	if (is_guarded == daemon->is_guarded) {
		return;
	}
	daemon->is_guarded = is_guarded;
	vrms_daemon_record(daemon, "guard", json_pack("{s:b}", "on", is_guarded));
	vrms_daemon_tune(daemon, VRMS_TUNER_GUARD, is_guarded);
}

/* Reloads corosync.conf a second time to repair knet's time-outs (see has_short_pings).  Only the
 * first vrmsd of the group does so, and only when the configured token is in force on all hosts. */
static void repair_links(struct vrms_daemon *daemon)
{
	int64_t now_ms = vrms_now_ms();
	struct vrms_error error;

	if (!is_repairing_links(daemon) || !vrms_daemon_is_first_of_group(daemon) ||
	    daemon->applied_ms != daemon->configured_ms ||
	    (daemon->asked_reload_ms != 0 && now_ms - daemon->asked_reload_ms < RELOAD_AGAIN_MS)) {
		return;
	}
	for (unsigned i = 0; i < daemon->report_count; i++) {
		if (daemon->reports[i].applied_ms != daemon->reports[i].configured_ms) {
			return;
		}
	}
	daemon->asked_reload_ms = now_ms;
	vrms_log(LOG_NOTICE, "corosync.conf is loaded once more: the first time left knet's "
			     "time-outs as short as the token was");
	if (vrms_corosync_reload(&error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

void vrms_daemon_check_preconditions(struct vrms_daemon *daemon)
{
	if (daemon->cluster == NULL) {
		return;
	}
	daemon->preconditions = (struct vrms_preconditions_facts){
	    .host_count = vrms_corosync_conf(daemon->cluster)->host_count,
	    .beats = has_beats(daemon),
	    .detection_ms = detection_ms(daemon),
	    .cluster = daemon->fencing,
	};
	check_guard(daemon);
	enum vrms_reason held = find_hold(daemon);

	if (held != daemon->held) {
		daemon->held_since_ms = vrms_now_ms();
		daemon->held = held;
		daemon->is_hold_logged = false;
	}
	/* A booting host lacks all conditions for a moment, so the log waits until the reason has
	 * lasted. */
	if (!daemon->is_hold_logged && vrms_now_ms() - daemon->held_since_ms >= LOG_AFTER_MS) {
		daemon->is_hold_logged = true;
		log_hold(daemon, held);
		vrms_daemon_record(daemon, "patience",
				   json_pack("{s:s, s:s}", "reason", vrms_reason_name(held), "text",
					     vrms_reason_text(held)));
	}
	/* In observe mode the tuner assumes the cluster that "vrms setup" would create. */
	if (vrms_daemon_is_trial(daemon) && held != VRMS_REASON_PATIENCE_WATCHDOG &&
	    held != VRMS_REASON_PATIENCE_DEVICE && held != VRMS_REASON_PATIENCE_SWITCHES) {
		held = VRMS_REASON_NONE;
		vrms_daemon_tune(daemon, VRMS_TUNER_GUARD, 1);
	}
	vrms_daemon_feed_tuner(daemon,
			       (struct vrms_tuner_event){.kind = VRMS_TUNER_HOLD, .reason = held});
	repair_links(daemon);
}

void vrms_daemon_take_conf(struct vrms_daemon *daemon)
{
	const struct vrms_corosync_conf *conf = vrms_corosync_conf(daemon->cluster);
	const char *line;

	vrms_daemon_tune(daemon, VRMS_TUNER_LINES, vrms_totem_lines_floor_ms(&conf->lines, &line));
	/* Time-outs that knet has derived from a short token are about to be repaired, and are
	 * ignored. */
	if (!is_repairing_links(daemon)) {
		vrms_daemon_tune(daemon, VRMS_TUNER_LINKS, conf->link_floor_ms);
	}
}

const struct vrms_beater_row *vrms_daemon_find_beat(const struct vrms_daemon *daemon, uint32_t node)
{
	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		if (daemon->beats.rows[slot].node_id == node) {
			return &daemon->beats.rows[slot];
		}
	}
	return NULL;
}

/* A fenced host whose beats went on after its loss was alive.  If the fence came before the
 * configured token would have noticed the loss, the short token has caused it. */
void vrms_daemon_take_fence(struct vrms_daemon *daemon, const char *name)
{
	const struct vrms_corosync_conf *conf =
	    daemon->cluster == NULL ? NULL : vrms_corosync_conf(daemon->cluster);

	for (unsigned i = 0; conf != NULL && i < conf->host_count; i++) {
		uint32_t node = conf->hosts[i].node;
		const struct vrms_beater_row *beat = vrms_daemon_find_beat(daemon, node);
		char own[VRMS_COROSYNC_NAME_BYTES];

		vrms_corosync_node_name(daemon->cluster, node, own);
		if (strcmp(own, name) != 0 || beat == NULL ||
		    vrms_members_state(daemon->members, node) != VRMS_MEMBER_LOST) {
			continue;
		}
		int64_t lived_ms = beat->changed_ms - vrms_members_since_ms(daemon->members, node);
		int64_t silence_ms = beat->interval_ms * daemon->settings->silent_intervals;

		if (lived_ms > silence_ms && lived_ms < detection_ms(daemon) &&
		    daemon->lost_token_ms < daemon->configured_ms) {
			vrms_log(LOG_WARNING,
				 "%s was fenced, and had lived for %" PRId64
				 " ms after its loss: a false loss, the token is lengthened",
				 name, lived_ms);
			vrms_daemon_record(daemon, "false-loss",
					   json_pack("{s:I, s:s, s:I}", "id", (json_int_t)node,
						     "name", name, "lived_ms",
						     (json_int_t)lived_ms));
			vrms_daemon_tune(daemon, VRMS_TUNER_FALSE_LOSS, 0);
		}
	}
}

static json_t *describe_watchdog(const struct vrms_daemon *daemon)
{
	const struct vrms_watchdog watchdog = watchdog_of(daemon);
	char line[512];

	vrms_watchdog_advise(&watchdog, daemon->need.wish_ms, line, sizeof(line));
	return json_pack("{s:s, s:s}", "text", vrms_reason_text(daemon->held), "line", line);
}

json_t *vrms_daemon_describe_preconditions(const struct vrms_daemon *daemon)
{
	json_t *missing = json_array(), *remarks = json_array();
	unsigned bits = vrms_preconditions_missing(&daemon->preconditions);
	char text[VRMS_TOTEM_REMARKS_MAX][VRMS_TOTEM_REMARK_BYTES];
	unsigned count =
	    daemon->cluster == NULL
		? 0
		: vrms_totem_lines_remark(&vrms_corosync_conf(daemon->cluster)->lines, text);

	for (unsigned i = 0; i < count; i++) {
		json_array_append_new(remarks, json_string(text[i]));
	}
	if (daemon->held == VRMS_REASON_PATIENCE_WATCHDOG) {
		json_array_append_new(missing, describe_watchdog(daemon));
		/* The other advice would gain nothing here, and it asks for a different
		 * no-quorum-policy. */
		bits = 0;
	}
	for (unsigned condition = 0; condition < VRMS_PRECONDITION_COUNT; condition++) {
		if ((bits >> condition & 1) != 0 && daemon->cluster != NULL) {
			vrms_precondition_advise(condition, &daemon->preconditions, text[0],
						 sizeof(text[0]));
			json_array_append_new(missing,
					      json_pack("{s:s, s:s}", "text",
							vrms_reason_text(
							    vrms_precondition_reason(condition)),
							"line", text[0]));
		}
	}
	int64_t pause_ms =
	    daemon->tuner == NULL ? 0 : vrms_tuner_pause_ms(daemon->tuner, vrms_now_ms());

	return json_pack("{s:o, s:o, s:I, s:I, s:I, s:b}", "missing", missing, "remarks", remarks,
			 "borne_pause_ms", (json_int_t)(2 * daemon->applied_ms), "longest_pause_ms",
			 (json_int_t)pause_ms, "expected_pause_ms",
			 (json_int_t)(daemon->settings == NULL
					  ? 0
					  : daemon->settings->longest_pause_ms),
			 "is_virtual", daemon->is_virtual);
}
