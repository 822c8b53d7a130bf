/* daemon_settings.c - turns a scenario into the tuner's settings and preconditions.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdio.h>

#include "common/array.h"
#include "simulator/world/daemon.h"

struct vrms_tuner_config vrms_sim_daemon_tuner_config(const struct vrms_sim_world *world)
{
	const struct vrms_sim_settings *settings = world->settings;
	const double year_us = 365.25 * 86400e6;

	return (struct vrms_tuner_config){
	    .configured_ms = world->token_us / 1000,
	    .floor_ms = settings->token_floor_us / 1000,
	    .load_floor_ms = settings->token_load_floor_us / 1000,
	    .warmup_ms = settings->warmup_us / 1000,
	    .settle_ms = VRMS_TUNER_SETTLE_MS,
	    .stale_ms = INT64_MAX, /* see measure_stall() in daemon.c */
	    .sampling_us = VRMS_TUNER_SAMPLING_US,
	    .pause_ms = settings->longest_pause_us / 1000,
	    .loss_guarded_per_year = settings->false_loss_guarded_us > 0
					 ? year_us / (double)settings->false_loss_guarded_us
					 : 0,
	    .shorten_after_ms = settings->shorten_after_us / 1000,
	    .hysteresis_pct = settings->hysteresis_pct,
	    .penalty_ms = VRMS_TUNER_PENALTY_MS,
	    .loss_per_year = year_us / (double)settings->false_loss_every_us,
	    .loss_start_per_year = year_us / (double)settings->false_loss_start_us,
	    .disturbances_per_year = year_us / (double)settings->disturbance_every_us,
	    .source_bits = 1 << VRMS_TUNER_SCHEDULING | 1 << VRMS_TUNER_RING,
	};
}

static bool is_verdict_first_in_each_level(const struct vrms_sim_scenario *scenario)
{
	unsigned real_bits = 0, verdict_bits = scenario->settings.verdict ? 1U << 1 : 0;

	VRMS_EACH_IN (device, scenario->device, scenario->device_count) {
		if (device->kind == VRMS_SIM_DEVICE_VERDICT) {
			verdict_bits |= 1U << device->level;
		} else {
			real_bits |= 1U << device->level;
		}
	}
	return scenario->settings.stonith && (real_bits & ~verdict_bits) == 0;
}

struct vrms_preconditions_facts vrms_sim_daemon_preconditions(
    const struct vrms_sim_scenario *scenario)
{
	const struct vrms_sim_settings *settings = &scenario->settings;
	int64_t token_us = vrms_sim_token_us(settings, vrms_sim_scenario_ring_count(scenario));

	return (struct vrms_preconditions_facts){
	    .host_count = (unsigned)vrms_sim_scenario_ring_count(scenario),
	    .detection_ms = (token_us + vrms_sim_consensus_us(settings, token_us)) / 1000,
	    .cluster = {.is_known = true,
			.freezes = settings->no_quorum == VRMS_SIM_FREEZE,
			.asks_first = is_verdict_first_in_each_level(scenario),
			.grace_ms = settings->grace_us / 1000,
			.timeout_ms = INT64_MAX /* the model never cuts a verdict short */},
	};
}

static void note_hold(struct vrms_sim_scenario *scenario, enum vrms_precondition sign,
		      const char *change)
{
	vrms_sim_scenario_note(scenario, "vrmsd keeps the token long: %s; set %s",
			       vrms_reason_text(vrms_precondition_reason(sign)), change);
}

void vrms_sim_daemon_note_holds(struct vrms_sim_scenario *scenario)
{
	const struct vrms_sim_settings *settings = &scenario->settings;
	struct vrms_preconditions_facts facts = vrms_sim_daemon_preconditions(scenario);
	char grace[64];

	if (settings->vrmsd && settings->tuner && settings->qdevice != VRMS_SIM_QDEVICE_NONE) {
		vrms_sim_scenario_note(scenario, "vrmsd keeps the token long: %s",
				       vrms_reason_text(VRMS_REASON_PATIENCE_DEVICE));
		return;
	}
	facts.beats = true; /* only a fault stops the beats */
	if (!settings->vrmsd || !settings->tuner || settings->tuner_always ||
	    vrms_preconditions_evaluate(&facts) == VRMS_REASON_NONE) {
		return;
	}
	unsigned missing = vrms_preconditions_missing(&facts);

	if ((missing & 1U << VRMS_PRECONDITION_VERDICT) != 0) {
		note_hold(scenario, VRMS_PRECONDITION_VERDICT,
			  "pacemaker.stonith = yes, and vrmsd.verdict = yes or a verdict device "
			  "per level");
	}
	if ((missing & 1U << VRMS_PRECONDITION_GRACE) != 0) {
		snprintf(grace, sizeof(grace), "vrmsd.grace = %lldms",
			 (long long)facts.detection_ms);
		note_hold(scenario, VRMS_PRECONDITION_GRACE, grace);
	}
	if ((missing & 1U << VRMS_PRECONDITION_POLICY) != 0) {
		note_hold(scenario, VRMS_PRECONDITION_POLICY,
			  "pacemaker.no_quorum_policy = freeze");
	}
}
