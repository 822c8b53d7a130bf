/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the problems of single hosts for "vrms status". */
#include "cli/domain/explain.h"
#include "cli/status/problem_list.h"
#include "cli/status/rows.h"
#include "cluster/definitions.h"
#include "cluster/definitions_store.h"
#include "common/field.h"
#include "common/units.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_sick.h"
#include "pacemaker/cib_site.h"

enum { DEFINITIONS_OLD_S = 300 };

static const struct vrms_problem_kind host_kinds[VRMS_HOST_STATE_COUNT] = {
    [VRMS_HOST_LOST] = {VRMS_BLOCKER_ABSENCE, "host.lost", "error", "lost, and not fenced yet",
			"vrms explain fence ", true},
    [VRMS_HOST_OFFLINE] = {VRMS_BLOCKER_ABSENCE, "host.offline", "warning", "offline",
			   "vrms node show "},
    [VRMS_HOST_DRAINED] = {VRMS_BLOCKER_NONE, "host.drained", "warning", "drained",
			   "vrms undrain "},
    [VRMS_HOST_WAITING] = {VRMS_BLOCKER_HOST, "host.waiting", "warning", "waits for its storage",
			   "crm_mon -1 -A"},
    [VRMS_HOST_JOINING] = {VRMS_BLOCKER_HOST, "host.joining", "warning", "has not finished joining",
			   "crm_mon -1 -A"},
    [VRMS_HOST_LEAVING] = {VRMS_BLOCKER_HOST, "host.leaving", "warning", "shutting down",
			   "crm_mon -1 -A"},
    [VRMS_HOST_ILL] = {VRMS_BLOCKER_HOST, "host.ill", "warning", "unhealthy, so it takes no VMs",
		       "crm_mon -1 -A"},
};

static void add_detection(json_t *found, const json_t *status, const json_t *daemon,
			  const char *host)
{
	const json_t *tuning = json_object_get(daemon, "tuning"),
		     *beats = json_object_get(daemon, "beats");
	const json_t *patience = json_object_get(tuning, "patience");
	json_int_t false_losses = vrms_field_int(tuning, "false_losses");

	VRMS_EACH (row, json_object_get(patience, "missing")) {
		vrms_problem_add(found, host, "detection.missing", "note",
				 vrms_field_text(row, "line"), "missing for a short token: %s",
				 vrms_field_text(row, "text"));
	}
	VRMS_EACH (row, json_object_get(patience, "remarks")) {
		vrms_problem_add(found, NULL, "detection.slower", "note", "", "slower: %s",
				 json_string_value(row) ?: "");
	}
	if (false_losses > 0) {
		vrms_problem_add(found, NULL, "detection.false-loss", "warning", "vrms failovers",
				 "%lld false losses: living hosts were declared lost",
				 false_losses);
	}
	if (beats != NULL && (!vrms_field_true(beats, "open") || vrms_field_true(beats, "late"))) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_BEATS, found, host, "beats.failed", "warning",
				   vrms_problem_on_host(status, host, "vrms tune status").text,
				   "the heartbeat area does not answer%s%s",
				   vrms_field_is(beats, "text", "") ? "" : ": ",
				   vrms_field_text(beats, "text"));
	}
	if (vrms_field_true(beats, "contested")) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_BEATS, found, host, "beats.contested", "error",
				   vrms_problem_on_host(status, host, "vrms tune status").text,
				   "another daemon writes heartbeats under this host's id");
	}
}

static void add_daemon(json_t *found, const json_t *status, const json_t *daemon, const char *host)
{
	add_detection(found, status, daemon, host);
	VRMS_EACH (problem, json_object_get(daemon, "problems")) {
		vrms_problem_add(
		    found, json_string_value(json_object_get(problem, "name")) ?: host,
		    json_string_value(json_object_get(problem, "id")) ?: "vrmsd.problem",
		    vrms_field_text(problem, "level"),
		    vrms_problem_on_host(status, host, vrms_field_text(problem, "mend")).text, "%s",
		    vrms_field_text(problem, "text"));
	}
	VRMS_EACH (row, json_object_get(daemon, "troubles")) {
		vrms_problem_add(found, host, "vrmsd.trouble", "warning", "", "%s",
				 json_string_value(row) ?: "");
	}
	VRMS_EACH (vm, vrms_field_inner(daemon, "machines", "vms")) {
		if (vrms_field_int(vm, "limited_ms") > 0) {
			vrms_problem_add(
			    found, vrms_field_text(vm, "vm"), "vm.flapping", "warning",
			    vrms_problem_on_host(status, host, "vrms explain vm ").text,
			    "has failed too often: left to its monitor for another %s",
			    vrms_units_span(vrms_field_int(vm, "limited_ms")).text);
		}
	}
}

/* Reports a host's conflicts, and its copies of definitions that differ from the CIB's version. */
static void add_definitions(json_t *found, const struct vrms_cib *cib, const char *host,
			    const json_t *answer)
{
	const json_t *copies = json_object_get(answer, "copies");

	VRMS_EACH (path, json_object_get(answer, "conflicts")) {
		const char *file = json_string_value(path) ?: "?";

		vrms_problem_add(found, host, "definitions.conflict", "warning", "",
				 vrms_store_is_refused("", file)
				     ? "the edit in %s has failed its checks: correct it and use "
				       "\"vrms vm apply\", or delete it"
				     : "the edit in %s conflicts with the current definition: "
				       "merge it, and delete it",
				 file);
	}
	for (int i = 0; cib != NULL && copies != NULL && i < vrms_cib_resource_count(cib); i++) {
		const char *path = vrms_cib_definition_path(cib, i);
		const json_t *stamps = json_object_get(copies, vrms_definitions_name(path).text);
		const struct vrms_definition_copy copy = {
		    vrms_stamp_parse(json_string_value(json_array_get(stamps, 0))),
		    vrms_stamp_parse(json_string_value(json_array_get(stamps, 1)))};
		enum vrms_definition_state state =
		    vrms_definition_state_of(copy,
					     vrms_stamp_parse(vrms_cib_definition_version(cib, i)));

		if (state == VRMS_DEFINITION_CURRENT) {
			continue;
		}
		const char *id = vrms_cib_resource(cib, i)->id;
		struct vrms_format fix =
		    vrms_format("vrms vm sync %s", vrms_format_argument(id).text);

		if (state == VRMS_DEFINITION_OUTDATED) {
			VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_DEFINITION, found, host,
					   "definitions.outdated", "warning", fix.text,
					   "%s is outdated, so the VM does not start there", path);
		} else {
			vrms_problem_add(found, host, "definitions.edited", "warning", fix.text,
					 "%s has an edit that the other hosts lack", path);
		}
	}
}

static void add_host_state(json_t *found, const json_t *status,
			   const struct vrms_overview *overview,
			   const struct vrms_status_host *host)
{
	const json_t *roll = json_object_get(status, "roll");
	bool is_drained = host->state == VRMS_HOST_DRAINED;

	if (host->node >= 0 && host->is_online &&
	    vrms_cib_site_has_standby(overview->cib, host->node)) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_SITE, found, host->name, "site.standby", "warning",
				   "vrms site on", "still in the standby of \"vrms site off\"");
	} else if (host->state == VRMS_HOST_MAINTENANCE) {
		const struct vrms_cause cause = vrms_explain_host(overview->cib, host->node);

		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_HOST, found, host->name, "host.maintenance",
				   "warning", cause.fix.text, "%s", cause.what.text);
	} else if (is_drained && vrms_field_is(roll, "state", "running") &&
		   vrms_field_is(roll, "host", host->name)) {
		vrms_problem_add(found, host->name, "host.drained", "warning", "vrms roll --wait",
				 "%s for the roll", host->vm_count > 0 ? "draining" : "drained");
	} else if (is_drained && host->vm_count > 0) {
		vrms_problem_add(found, host->name, "host.drained", "warning", "vrms drain ",
				 "draining, and still runs %s",
				 vrms_format_vm_count(host->vm_count).text);
	} else {
		vrms_problem_add_state(found, status, host->name, &host_kinds[host->state]);
	}
}

static void add_sickness(json_t *found, const struct vrms_cib *cib,
			 const struct vrms_status_host *host)
{
	if (host->node < 0 || !host->is_online) {
		return;
	}
	const char *fault = vrms_cib_node_attribute(cib, host->node, VRMS_CIB_SICK);
	const char *cure = vrms_cib_node_attribute(cib, host->node, VRMS_CIB_SICK_CURE);

	if (fault != NULL && strcmp(fault, VRMS_CIB_RECOVERING) == 0) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_HOST, found, host->name, "host.recovering",
				   "warning", "",
				   "has been sick, and takes VMs again if it stays well");
	} else if (fault != NULL) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_HOST, found, host->name, "host.sick", "error", "",
				   "%s%s%s", fault, cure != NULL ? "; " : "", cure ?: "");
	}
}

/* Such a host can wait for hours, and an admin who confirmed its fence would start its VMs twice.
 */
static void add_living_hosts(json_t *found, const json_t *status,
			     const struct vrms_overview *overview)
{
	VRMS_EACH (beat, vrms_field_inner(status, "beats", "remotes")) {
		const struct vrms_status_host *host =
		    vrms_rows_find_host(overview, vrms_field_text(beat, "name"));

		if (host != NULL && host->state == VRMS_HOST_LOST &&
		    vrms_field_is(beat, "state", "fresh")) {
			vrms_problem_add(
			    found, host->name, "remote.cut-off", "error",
			    "repair the network, and confirm no fence by hand",
			    "alive on the storage, but not connected; no VM can start meanwhile");
		}
	}
}

static bool has_fence_failed(const json_t *status, const char *host)
{
	const json_t *last = NULL;

	VRMS_EACH (loss, json_object_get(status, "failovers")) {
		last = vrms_field_is(loss, "host", host) ? json_object_get(loss, "steps") : last;
	}
	return vrms_field_find(last, "step", "fence-failed") != NULL &&
	       vrms_field_find(last, "step", "back") == NULL;
}

/* Nobody is advised to confirm the fence of a host that still writes its heartbeat. */
static void add_failed_fence(json_t *found, const json_t *status,
			     const struct vrms_status_host *host)
{
	const json_t *beat =
	    vrms_field_find(vrms_field_inner(status, "beats", "slots"), "name", host->name)
		?: vrms_field_find(vrms_field_inner(status, "beats", "remotes"), "name",
				   host->name);

	if (host->state == VRMS_HOST_LOST && vrms_field_true(status, "quorate") &&
	    !vrms_field_is(beat, "state", "fresh") && has_fence_failed(status, host->name)) {
		vrms_problem_add(
		    found, host->name, "host.lost-unfenced", "error", "stonith_admin --confirm ",
		    "its fence has failed; confirm it only when you have seen that the host "
		    "is off, or two copies of its VMs destroy their disks");
	}
}

void vrms_problem_add_hosts(json_t *found, const json_t *status,
			    const struct vrms_overview *overview)
{
	const char *self = vrms_field_text(status, "node");
	bool is_alone =
	    json_object_size(overview->answers) < 2 || !vrms_field_true(status, "quorate");

	VRMS_EACH_HOST_ROW (host, overview) {
		add_host_state(found, status, overview, host);
		add_failed_fence(found, status, host);
		add_sickness(found, overview->cib, host);
	}
	add_living_hosts(found, status, overview);
	add_daemon(found, status, status, self);
	VRMS_EACH_MEMBER (name, row, overview->answers) {
		json_int_t confirmed_s = vrms_field_int(row, "definitions_s");
		json_int_t age_s = vrms_field_int(status, "at_s") - confirmed_s;

		if (!vrms_field_is(json_object_get(row, "daemon"), "node", self)) {
			add_daemon(found, status, json_object_get(row, "daemon"), name);
		}
		if (json_is_object(json_object_get(row, "probed")) &&
		    json_object_size(json_object_get(row, "probed")) == 0) {
			vrms_problem_add(
			    found, name, "ring.unknown", "note",
			    vrms_problem_on_host(status, name, "corosync-cfgtool -s").text,
			    "the state of corosync's links is not known");
		}
		add_definitions(found, overview->cib, name, row);
		if (confirmed_s != 0 &&
		    vrms_field_int(json_object_get(status, "votes"), "expected") > 1 &&
		    (is_alone || age_s > DEFINITIONS_OLD_S)) {
			vrms_problem_add(found, name, "definitions.old", "note", "",
					 "definitions of VMs as of %s, %s old",
					 vrms_format_date(confirmed_s).text,
					 vrms_units_span(1000 * age_s).text);
		}
	}
	VRMS_EACH_MEMBER (name, row, overview->silent) {
		if (json_is_string(row) && vrms_rows_find_host(overview, name) != NULL) {
			vrms_problem_add(
			    found, name, "host.silent", "warning",
			    vrms_problem_on_host(status, name,
						 "systemctl status vrmsd libvirtd virtqemud")
				.text,
			    "%s", json_string_value(row));
		}
	}
}
