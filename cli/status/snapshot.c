/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/snapshot.h"

#include <errno.h>
#include <time.h>

#include "cli/doctor/checkup.h"
#include "cli/domain/explain.h"
#include "cli/status/answers.h"
#include "cli/status/balancer_status.h"
#include "cli/status/equipment.h"
#include "cli/status/health.h"
#include "cli/status/losses.h"
#include "cli/status/repository.h"
#include "cli/status/rows.h"
#include "cluster/roll_record.h"
#include "common/field.h"
#include "common/format.h"
#include "quorum/api/ipc.h"

enum { REASONS_MAX = 10, BACKUPS_CACHE_S = 60, SAME_ABSENCE_S = 10 };

/* Returns a substitute for vrmsd's status, with the keys that a vrmsd outside any ring reports. */
static json_t *without_daemon(const struct vrms_cib *cib, const char *why)
{
	return json_pack("{s:b, s:s, s:b, s:b, s:i, s:i, s:{}, s:[], s:s}", "ok", true, "node",
			 vrms_format("%s", vrms_own_name(NULL)).text, "attached", false, "quorate",
			 vrms_cib_has_quorum(cib, true), "ring", 0, "ring_age_ms", 0, "tuning",
			 "members", "no_vrmsd", why);
}

static json_t *ask_backups(json_t *known)
{
	return llabs(time(NULL) - vrms_field_int(known, "at_s")) < BACKUPS_CACHE_S
		   ? json_incref(known)
		   : vrms_repository_status(VRMS_REPOSITORY_SHORT_WAIT);
}

/* Tells an offline host's row when it left.  The latest report counts, because a host that was
 * itself away has missed what happened since.  Reports of the same moment add up. */
static void add_absence(const struct vrms_overview *overview, const json_t *absence)
{
	struct vrms_status_host *host =
	    vrms_rows_find_host(overview, vrms_field_text(absence, "host"));

	if (host == NULL || host->is_online) {
		return;
	}
	json_int_t later_s =
	    vrms_field_int(absence, "at_ms") / 1000 - vrms_field_int(host->absence, "at_ms") / 1000;

	if (later_s > SAME_ABSENCE_S ||
	    (later_s >= -SAME_ABSENCE_S && vrms_field_true(absence, "fenced"))) {
		host->absence = absence;
	}
}

static void add_answers(json_t *status, const struct vrms_overview *overview)
{
	json_t *jobs = vrms_field_need(status, "jobs", json_array);
	json_auto_t *observations = json_array();

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		json_array_extend(observations, json_object_get(answer, "losses"));
		json_array_extend(vrms_field_need(status, "vm_failures", json_array),
				  json_object_get(answer, "vm_failures"));
		if (vrms_field_has(answer, "boots")) {
			json_object_set(vrms_field_need(status, "boots", json_object), host,
					json_object_get(answer, "boots"));
		}
		VRMS_EACH (absence, json_object_get(answer, "absences")) {
			add_absence(overview, absence);
		}
		VRMS_EACH (job, json_object_get(answer, "jobs")) {
			vrms_field_set_text(job, "host", host);
			json_array_append(jobs, job);
		}
	}
	json_auto_t *timelines = vrms_losses_merge(observations);

	json_object_set(status, "failovers",
			vrms_answer_keep_last(timelines, VRMS_LOSSES_BURST_MS));
	json_object_set(status, "last_failover",
			json_array_get(timelines, json_array_size(timelines) - 1));
}

static void add_doctor(json_t *status, const struct vrms_overview *overview)
{
	json_t *errors = vrms_field_need(status, "doctor", json_array);

	if (overview->cib == NULL) {
		return;
	}
	json_auto_t *findings = vrms_doctor_quick_check(overview->cib);

	VRMS_EACH (finding, findings) {
		if (vrms_field_is(finding, "level", "error")) {
			json_array_append(errors, finding);
		}
	}
	json_object_set_new(status, "checkup",
			    vrms_checkup_find(overview->cib, overview->answers, findings));
}

/* Adds what is only shown to the rows, and writes them into the status. */
static void add_rows(json_t *status, struct vrms_overview *overview)
{
	int count = 0;

	VRMS_EACH_HOST_ROW (host, overview) {
		host->member =
		    vrms_field_find(json_object_get(status, "members"), "name", host->name);
		vrms_field_push(status, "hosts", vrms_rows_host_json(host));
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		if (vm->state == VRMS_VM_DOWN && vm->why == NULL && count++ < REASONS_MAX) {
			vm->why = vrms_explain_not_running(overview->cib, vm->resource);
		}
		vrms_field_push(status, "vms", vrms_rows_vm_json(overview, vm));
	}
}

int vrms_snapshot_read(struct vrms_snapshot *snapshot, const json_t *before,
		       struct vrms_error *error)
{
	struct vrms_overview *overview = &snapshot->overview;
	json_auto_t *status = NULL;
	struct vrms_error why = {""};
	bool has_daemon = vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &status, &why) == 0;
	json_auto_t *wanted =
	    json_pack("{s:b, s:b, s:b, s:b, s:i}", "jobs", true, "probes", true, "losses", true,
		      "no_daemon", !has_daemon, "boots_s", snapshot->boots_s);
	struct vrms_background *query =
	    vrms_background_start(ask_backups, json_object_get(before, "backups"));
	int rc = vrms_overview_read(overview, wanted, error);
	json_auto_t *backups = vrms_background_wait(query, VRMS_BACKGROUND_MS);

	if (rc < 0) {
		return rc;
	}
	if (!has_daemon && overview->cib == NULL) {
		return vrms_error_set(error, -ENOTCONN,
				      "%s, and Pacemaker does not answer (%s); \"vrms vm list\" "
				      "shows this host's VMs",
				      why.text, overview->no_cib.text);
	}
	status = has_daemon ? status : without_daemon(overview->cib, why.text);
	const char *cluster =
	    overview->cib != NULL ? vrms_cib_property(overview->cib, "cluster-name") : NULL;

	vrms_field_set_text(status, "cluster", cluster);
	vrms_field_set_int(status, "at_s", time(NULL));
	json_object_set(status, "votes", overview->votes);
	if (overview->cib != NULL) {
		json_object_set_new(status, "fence_devices",
				    vrms_equipment_fence_devices(overview->cib));
	}
	json_object_update_new(status, json_pack("{s:[], s:[]}", "hosts", "vms"));
	json_object_set(status, "backups", backups);
	if (vrms_field_true(backups, "slow")) {
		vrms_ipc_ask_for_checkup(); /* that run waits longer, and caches the answer */
	}
	json_object_set_new(status, "balancer",
			    vrms_balancer_status(overview, time(NULL)) ?: json_null());
	json_object_set_new(status, "roll", vrms_roll_status(overview->cib));
	add_doctor(status, overview);
	add_answers(status, overview);
	vrms_health_evaluate(status, overview, &snapshot->blocker);
	add_rows(status, overview);
	snapshot->status = VRMS_TAKE(status);
	return 0;
}

void vrms_snapshot_done(struct vrms_snapshot *snapshot)
{
	vrms_overview_done(&snapshot->overview);
	json_decref(snapshot->status);
	*snapshot = (struct vrms_snapshot){0};
}

int vrms_snapshot_take(const json_t *before, json_t **ret_status, struct vrms_error *error)
{
	struct vrms_snapshot snapshot VRMS_CLEANUP(vrms_snapshot_done) = {0};
	int rc = vrms_snapshot_read(&snapshot, before, error);

	if (rc == 0) {
		*ret_status = VRMS_TAKE(snapshot.status);
	}
	return rc;
}
