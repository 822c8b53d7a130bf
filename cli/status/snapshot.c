/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/snapshot.h"

#include <errno.h>
#include <time.h>

#include "cli/doctor/checkup.h"
#include "cli/status/answers.h"
#include "cli/status/health.h"
#include "cli/status/losses.h"
#include "cli/status/repository.h"
#include "cli/base/format.h"
#include "cli/domain/explain.h"
#include "common/child.h"
#include "common/field.h"
#include "common/host.h"
#include "common/xml.h"
#include "quorum/api/ipc.h"

enum { VOTES_MS = 1000, REASONS_MAX = 10, BACKUPS_CACHE_S = 60 };

/* Returns a substitute for vrmsd's status, with the keys that a vrmsd outside any ring reports. */
static json_t *without_daemon(const struct vrms_cib *cib, const char *why)
{

	return json_pack("{s:b, s:s, s:b, s:b, s:i, s:i, s:{}, s:[], s:s}", "ok", true, "node",
			 vrms_format("%s", vrms_host_name()).text, "attached", false, "quorate",
			 vrms_cib_is_true(vrms_xml_get(vrms_cib_root(cib), "have-quorum"), true),
			 "ring", 0, "ring_age_ms", 0, "tuning", "members", "no_vrmsd", why);
}

/* Returns {expected, total, needed, of: {node id: votes}}, or NULL if corosync does not answer. */
static json_t *count_votes(void)
{
	static const char *const argv[] = {"corosync-quorumtool", "-s", "-i", NULL};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = VOTES_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	json_auto_t *votes = json_pack("{s:{}}", "of");

	if (vrms_child_run(&spec, &result, NULL) < 0) {
		return NULL;
	}
	for (char *rest = result.output, *line; (line = strsep(&rest, "\n")) != NULL;) {
		json_int_t count;
		char id[16];

		if (sscanf(line, "Expected votes: %lld", &count) == 1) {
			vrms_field_set_int(votes, "expected", count);
		} else if (sscanf(line, "Total votes: %lld", &count) == 1) {
			vrms_field_set_int(votes, "total", count);
		} else if (sscanf(line, "Quorum: %lld", &count) == 1) {
			vrms_field_set_int(votes, "needed", count);
		} else if (sscanf(line, " %15[0-9] %lld", id, &count) == 2) {
			vrms_field_set_int(json_object_get(votes, "of"), id, count);
		}
	}
	return vrms_field_has(votes, "needed") ? VRMS_TAKE(votes) : NULL;
}

/* Assumes one vote for each member and two_node for two members, as crmsh and pcs configure a
 * cluster. */
static json_t *guess_votes(const json_t *hosts)
{
	int expected = 0, total = 0;

	VRMS_EACH (host, hosts) {
		expected += !vrms_field_true(host, "remote");
		total += !vrms_field_true(host, "remote") && vrms_field_true(host, "online");
	}
	return json_pack("{s:i, s:i, s:i}", "expected", expected, "total", total, "needed",
			 expected == 2 ? 1 : expected / 2 + 1);
}

static json_t *ask_backups(const json_t *before)
{
	json_t *known = json_object_get(before, "backups");

	return llabs(time(NULL) - vrms_field_int(known, "at_s")) < BACKUPS_CACHE_S
		   ? json_incref(known)
		   : vrms_repository_status(VRMS_REPOSITORY_SHORT_WAIT);
}

static void add_answers(json_t *status, const struct vrms_overview *overview)
{
	json_t *jobs = vrms_field_need(status, "jobs", json_array);
	json_auto_t *observations = json_array();

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		json_array_extend(observations, json_object_get(answer, "losses"));
		json_array_extend(vrms_field_need(status, "vm_failures", json_array),
				  json_object_get(answer, "vm_failures"));
		VRMS_EACH (job, json_object_get(answer, "jobs")) {
			vrms_field_set_text(job, "host", host);
			json_array_append(jobs, job);
		}
	}
	json_auto_t *timelines = vrms_losses_merge(observations);

	json_object_set(status, "failovers", vrms_answer_keep_last(timelines));
	json_object_set(status, "last_failover",
			json_array_get(timelines, json_array_size(timelines) - 1));
	VRMS_EACH (member, json_object_get(status, "members")) {
		json_t *row =
		    vrms_field_find(overview->hosts, "name", vrms_field_text(member, "name"));

		vrms_field_copy(row, member, "need_ms");
		json_object_set(row, "need_reason", json_object_get(member, "reason"));
	}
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

static void add_reasons(const struct vrms_overview *overview)
{
	int count = 0;

	VRMS_EACH (vm, overview->vms) {
		if (vrms_field_is(vm, "state", "down") && count++ < REASONS_MAX) {
			int resource =
			    vrms_cib_find_resource(overview->cib, vrms_field_text(vm, "resource"));

			json_object_set_new(vm, "why",
					    vrms_explain_not_running(overview->cib, resource));
		}
	}
}

int vrms_snapshot_take(const json_t *before, json_t **ret_status, struct vrms_error *error)
{
	struct vrms_overview overview VRMS_CLEANUP(vrms_overview_done) = {0};
	json_auto_t *status = NULL;
	struct vrms_error why = {""};
	bool has_daemon = vrms_ipc_ask(json_pack("{s:s}", "command", "status"), &status, &why) == 0;
	json_auto_t *wanted =
	    json_pack("{s:b, s:b, s:b}", "jobs", true, "losses", true, "no_daemon", !has_daemon);
	int rc = vrms_overview_ask(&overview, wanted, error);

	if (rc < 0) {
		return rc;
	}
	if (!has_daemon && overview.cib == NULL) {
		return vrms_error_set(error, -ENOTCONN,
				      "%s, and Pacemaker does not answer (%s); \"vrms vm list\" "
				      "shows this host's VMs",
				      why.text, overview.no_cib.text);
	}
	status = has_daemon ? status : without_daemon(overview.cib, why.text);
	json_t *votes = count_votes();

	vrms_field_set_text(status, "cluster",
			    overview.cib == NULL ? NULL
						 : vrms_cib_property(overview.cib, "cluster-name"));
	vrms_field_set_int(status, "at_s", time(NULL));
	json_object_set_new(status, "votes", votes != NULL ? votes : guess_votes(overview.hosts));
	json_object_set(status, "hosts", overview.hosts);
	json_object_set(status, "vms", overview.vms);
	json_object_set_new(status, "backups", ask_backups(before));
	add_doctor(status, &overview);
	add_reasons(&overview);
	add_answers(status, &overview);
	vrms_health_evaluate(status, &overview);
	*ret_status = VRMS_TAKE(status);
	return 0;
}
