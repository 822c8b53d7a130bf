/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/metrics/samples.h"

#include <math.h>

#include "cli/status/losses.h"
#include "cli/status/rows.h"
#include "common/field.h"
#include "common/format.h"

static double seconds(const json_t *object, const char *key_ms)
{
	return vrms_field_real(object, key_ms) / 1000;
}

static void add_beats(json_t *sheet, const json_t *daemon, const char *kind)
{
	VRMS_EACH (slot, vrms_field_inner(daemon, "beats", kind)) {
		const char *node = vrms_field_text(slot, "name");

		/* A node that has stopped beating in an orderly way has no age. */
		if (!vrms_field_is(slot, "state", "stopped") &&
		    !vrms_field_is(slot, "state", "assigned")) {
			VRMS_SHEET_SET(sheet, beat_age_seconds, seconds(slot, "age_ms"), node);
		}
		if (vrms_field_is(daemon, "node", node)) {
			VRMS_SHEET_SET(sheet, beat_write_seconds,
				       vrms_field_real(slot, "write_us") / 1e6, "last");
			VRMS_SHEET_SET(sheet, beat_write_seconds,
				       vrms_field_real(slot, "slowest_us") / 1e6, "slowest");
		}
	}
}

void vrms_samples_of_daemon(json_t *sheet, const json_t *daemon)
{
	const json_t *tuning = json_object_get(daemon, "tuning");
	bool is_attached = vrms_field_true(daemon, "attached");

	VRMS_SHEET_SET(sheet, quorate, is_attached && vrms_field_true(daemon, "quorate"));
	if (vrms_field_true(daemon, "remote")) { /* It has no ring, and reads no heartbeats. */
		return;
	}
	VRMS_SHEET_SET(sheet, members, vrms_field_count(daemon, "members"));
	VRMS_SHEET_SET(sheet, tuning_on, vrms_field_true(tuning, "on"));
	add_beats(sheet, daemon, "slots");
	add_beats(sheet, daemon, "remotes");
	if (!is_attached) {
		return;
	}
	VRMS_SHEET_SET(sheet, token_seconds, seconds(tuning, "token_ms"), "in_force");
	VRMS_SHEET_SET(sheet, token_seconds, seconds(tuning, "configured_ms"), "configured");
	VRMS_SHEET_SET(sheet, token_seconds, seconds(tuning, "need_ms"), "needed");
	VRMS_SHEET_SET(sheet, false_losses_total, vrms_field_real(tuning, "false_losses"));
	VRMS_SHEET_SET(sheet, disturbances_total, vrms_field_real(tuning, "disturbances"));
	VRMS_SHEET_SET(sheet, false_losses_expected, vrms_field_real(tuning, "expected_losses"));
	VRMS_SHEET_SET(sheet, disturbances_expected,
		       vrms_field_real(tuning, "expected_disturbances"));
}

void vrms_samples_of_vm(json_t *sheet, const struct vrms_status_vm *vm)
{
	const char *name = vm->name;

	VRMS_SHEET_SET(sheet, vm_info, 1, name, vm->id, vrms_vm_state_name(vm->state), vm->host);
	if (vm->since_s != 0) {
		VRMS_SHEET_SET(sheet, vm_state_since_seconds, vm->since_s, name);
	}
	if (vm->is_protected) {
		VRMS_SHEET_ADD(sheet, vm_downtime_seconds_total, 0, name, "host");
		VRMS_SHEET_ADD(sheet, vm_downtime_seconds_total, 0, name, "vm");
		VRMS_SHEET_ADD(sheet, vm_downtime_seconds_total, 0, name, "planned");
	}
}

static void add_failover(json_t *sheet, const char *node, const json_t *timeline)
{
	static const char *const names[][2] = {{"noticed", "noticed"},
					       {"asked", "asked"},
					       {"verdict", "verdict"},
					       {"fenced", "fenced"},
					       {"started", "last_vm"}};
	const json_t *first = json_array_get(json_object_get(timeline, "vms"), 0);

	VRMS_SHEET_SET(sheet, failover_last_timestamp_seconds, seconds(timeline, "at_ms"), node);
	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		const json_t *step =
		    vrms_field_find(json_object_get(timeline, "steps"), "step", names[i][0]);

		if (step != NULL) {
			VRMS_SHEET_SET(sheet, failover_last_step_seconds, seconds(step, "after_ms"),
				       node, names[i][1]);
		}
	}
	if (vrms_field_has(first, "down_ms")) {
		VRMS_SHEET_SET(sheet, failover_last_step_seconds, seconds(first, "down_ms"), node,
			       "first_vm");
	}
}

static void add_plan(json_t *sheet, const struct vrms_snapshot *snapshot)
{
	const json_t *status = snapshot->status;
	const json_t *findings = vrms_field_inner(status, "checkup", "findings");

	VRMS_SHEET_SET(sheet, plan_survives_hosts, vrms_field_real(status, "survives"));
	VRMS_SHEET_SET(sheet, plan_current,
		       vrms_field_find(findings, "id", "plan.stale") == NULL &&
			   vrms_field_find(json_object_get(status, "problems"), "id",
					   "plan.unwritten") == NULL);
	VRMS_EACH_HOST_ROW (host, &snapshot->overview) {
		const struct vrms_host_loss *loss = &host->if_lost;
		int down = (int)json_array_size(loss->down);

		if (host->is_planned) {
			down += loss->barred != NULL ? loss->restart_count : 0;
			VRMS_SHEET_SET(sheet, plan_vms_down, down, host->name);
		}
	}
}

static void add_doctor(json_t *sheet, const json_t *checkup)
{
	VRMS_SHEET_SET(sheet, doctor_last_timestamp_seconds, vrms_field_real(checkup, "at_s"));
	VRMS_SHEET_SET(sheet, doctor_findings, 0, "error");
	VRMS_SHEET_SET(sheet, doctor_findings, 0, "warning");
	VRMS_SHEET_SET(sheet, doctor_findings, 0, "note");
	VRMS_EACH (finding, json_object_get(checkup, "findings")) {
		const char *level = vrms_field_text(finding, "level");

		VRMS_SHEET_ADD(sheet, doctor_findings, 1, level);
		VRMS_SHEET_SET(sheet, doctor_finding, 1, vrms_field_text(finding, "id"),
			       vrms_field_text(finding, "object"), level);
	}
}

void vrms_samples_of_problems(json_t *sheet, const json_t *status)
{
	VRMS_SHEET_SET(sheet, problems, 0, "error");
	VRMS_SHEET_SET(sheet, problems, 0, "warning");
	VRMS_SHEET_SET(sheet, problems, 0, "note");
	VRMS_EACH (problem, json_object_get(status, "problems")) {
		const char *id = vrms_field_text(problem, "id"),
			   *level = vrms_field_text(problem, "level");
		const json_t *names = json_object_get(problem, "names");

		VRMS_SHEET_ADD(sheet, problems, 1, level);
		if (vrms_field_is(problem, "level", "note")) {
			continue;
		}
		if (json_array_size(names) == 0) {
			VRMS_SHEET_SET(sheet, problem, 1, id, level, "");
		}
		VRMS_EACH (name, names) {
			VRMS_SHEET_SET(sheet, problem, 1, id, level, json_string_value(name));
		}
	}
}

void vrms_samples_of_cluster(json_t *sheet, const struct vrms_snapshot *snapshot)
{
	const json_t *status = snapshot->status;
	json_auto_t *last = json_object();

	/* Each host exports its own VMs.  Those on no online host are added here, and those of a
	 * remote host without vrmsd, whose load is not known. */
	VRMS_EACH_VM_ROW (vm, &snapshot->overview) {
		const struct vrms_status_host *host = vm->host_row;

		if (host == NULL || !host->is_online || (host->is_remote && isnan(host->cpu))) {
			vrms_samples_of_vm(sheet, vm);
		}
	}
	VRMS_EACH (row, json_object_get(status, "failovers")) {
		json_object_set(last, vrms_field_text(row, "host"), row);
	}
	VRMS_EACH_MEMBER (node, timeline, last) {
		add_failover(sheet, node, timeline);
	}
	if (vrms_field_has(status, "survives")) {
		add_plan(sheet, snapshot);
	}
	add_doctor(sheet, json_object_get(status, "checkup"));
}

static void add_backup(json_t *sheet, const json_t *row)
{
	const json_t *alarms = json_object_get(row, "alarms");
	const char *vm = vrms_field_text(row, "vm");

	if (vrms_field_has(row, "last_s")) {
		VRMS_SHEET_SET(sheet, backup_last_success_timestamp_seconds,
			       vrms_field_real(row, "last_s"), vm);
	}
	if (vrms_field_has(row, "verify_s")) {
		VRMS_SHEET_SET(sheet, backup_last_verify_timestamp_seconds,
			       vrms_field_real(row, "verify_s"), vm);
	}
	if (vrms_field_has(row, "test_s")) {
		VRMS_SHEET_SET(sheet, backup_last_restore_test_timestamp_seconds,
			       vrms_field_real(row, "test_s"), vm);
	}
	if (json_array_size(alarms) == 0) {
		VRMS_SHEET_SET(sheet, backup_alarm, 0, vm, "none");
	}
	VRMS_EACH (alarm, alarms) {
		VRMS_SHEET_SET(sheet, backup_alarm, 1, vm, json_string_value(alarm) ?: "");
	}
}

void vrms_samples_of_backups(json_t *sheet, const json_t *backups)
{
	if (backups != NULL) {
		VRMS_SHEET_SET(sheet, backup_repository_up, vrms_field_has(backups, "vms"));
	}
	if (vrms_field_has(backups, "free_bytes")) {
		VRMS_SHEET_SET(sheet, backup_repository_bytes,
			       vrms_field_real(backups, "used_bytes"), "used");
		VRMS_SHEET_SET(sheet, backup_repository_bytes,
			       vrms_field_real(backups, "free_bytes"), "free");
	}
	VRMS_EACH (row, json_object_get(backups, "vms")) {
		add_backup(sheet, row);
	}
}

/* ---- counters */

enum { FORGOTTEN_MAX = 10000 };

struct counter {
	json_t *sheet, *before, *seen;
};

static bool is_new(const struct counter *counter, const json_t *thing, const char *what,
		   const char *name)
{
	struct vrms_format key =
	    vrms_format("%lld %s %s", vrms_field_int(thing, "at_ms"), what, name);

	vrms_field_set_bool(counter->seen, key.text, true);
	return !vrms_field_has(counter->before, key.text);
}

static void count_incident(const struct counter *counter, const json_t *incident)
{
	const char *vm = vrms_field_text(incident, "vm"),
		   *target = vrms_field_text(incident, "target");

	if (vrms_field_is(incident, "kind", "fence") &&
	    is_new(counter, incident, "fence", target)) {
		VRMS_SHEET_ADD(counter->sheet, fences_total, 1, target,
			       vrms_field_text(incident, "result"));
	}
	if (vrms_field_is(incident, "kind", "vm") && is_new(counter, incident, "failure", vm)) {
		VRMS_SHEET_ADD(counter->sheet, vm_failures_total, 1, vm,
			       vrms_field_text(incident, "reason"));
	}
	if (vrms_field_int(incident, "down_ms") > 0 && is_new(counter, incident, "down", vm)) {
		VRMS_SHEET_ADD(counter->sheet, vm_downtime_seconds_total,
			       seconds(incident, "down_ms"), vm, vrms_field_text(incident, "kind"));
	}
}

static void count_loss(const struct counter *counter, json_t *observation)
{
	json_auto_t *alone = json_pack("[O]", observation);
	json_auto_t *timelines = vrms_losses_merge(alone);

	VRMS_EACH (vm, json_object_get(json_array_get(timelines, 0), "vms")) {
		const char *name = vrms_field_text(vm, "name");

		/* All hosts of the ring see the start in the CIB, and only one may count it. */
		if (vrms_field_int(vm, "down_ms") > 0 &&
		    (vrms_field_true(observation, "remote") ||
		     vrms_field_is(vm, "to", vrms_field_text(observation, "witness"))) &&
		    is_new(counter, observation, "lost", name)) {
			VRMS_SHEET_ADD(counter->sheet, vm_downtime_seconds_total,
				       seconds(vm, "down_ms"), name, "host");
		}
	}
}

void vrms_samples_count(json_t *counters, const json_t *observations, const json_t *incidents)
{
	const struct counter counter = {.sheet = vrms_field_need(counters, "sheet", json_object),
					.before = json_object_get(counters, "seen"),
					.seen = json_object()};

	VRMS_EACH (incident, incidents) {
		count_incident(&counter, incident);
	}
	VRMS_EACH (observation, observations) {
		count_loss(&counter, observation);
	}
	/* A reader can miss a file while the journal is being rotated.  So an event that is no
	 * longer in the journal stays marked as counted for a long time. */
	if (json_object_size(counter.before) < json_object_size(counter.seen) + FORGOTTEN_MAX) {
		json_object_update(counter.seen, counter.before);
	}
	json_object_set_new(counters, "seen", counter.seen);
}
