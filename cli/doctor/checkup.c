/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/checkup.h"

#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "cli/doctor/check.h"
#include "cli/doctor/facts.h"
#include "cli/doctor/mute.h"
#include "cli/doctor/probe.h"
#include "cli/doctor/unfit.h"
#include "cluster/cache.h"
#include "quorum/api/gather.h"
#include "pacemaker/cib_in_force.h"
#include "quorum/api/ipc.h"
#include "quorum/corosync/corosync_file.h"

#define NAME "doctor"

enum {
	VALID_MS = 2 * 3600000,
	FETCH_MS = 1000,
	FINDINGS_BYTES = VRMS_GATHER_BYTES_MAX / 2,
	FRESH_MS = 5000, /* a younger result is not worth another run */
};

static json_t *own_result; /* the result of this process's own run, or NULL */

/* Returns the CIB's epoch, which nodes are online, and which date expressions hold.  Findings are
 * current while all of these are unchanged. */
static json_t *cluster_state(const struct vrms_cib *cib)
{
	const xmlNode *top = vrms_xml_child(vrms_cib_root(cib), "configuration");
	json_t *state = json_pack("[s?]", vrms_xml_get(vrms_cib_root(cib), "epoch"));

	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		json_array_append_new(state, json_boolean(vrms_cib_node(cib, i)->is_online));
	}
	for (const xmlNode *at = top; at != NULL; at = vrms_xml_walk(top, at)) {
		if (vrms_xml_is_named(at, "date_expression") &&
		    vrms_cib_date_holds(at, time(NULL))) {
			vrms_field_append(state, vrms_xml_get(at, "id"));
		}
	}
	return state;
}

/* Returns a copy with only the members that are stored.  A fix that contains XML is too long to
 * read, so the copy names "vrms doctor --fix" instead. */
static json_t *shorten(const json_t *finding)
{
	const char *id = vrms_field_text(finding, "id");
	json_t *brief = json_object();

	VRMS_FIELD_COPY(brief, finding, "id", "level", "object", "text", "mend", "host", "found_s",
			"degraded", "everywhere");
	if (vrms_field_true(finding, "fix") &&
	    strchr(vrms_field_text(finding, "mend"), '<') != NULL) {
		json_object_set_new(brief, "mend", json_sprintf("vrms doctor --fix %s", id));
	}
	return brief;
}

/* Adds the finding to `seen`, which is {id: {text: true}}.  Returns false if it was there already.
 */
static bool is_new(json_t *seen, const json_t *finding)
{
	json_t *texts = vrms_field_need(seen, vrms_field_text(finding, "id"), json_object);
	bool was_seen = vrms_field_has(texts, vrms_field_text(finding, "text"));

	vrms_field_set_bool(texts, vrms_field_text(finding, "text"), true);
	return !was_seen;
}

static void store(const struct vrms_doctor_facts *facts, const json_t *report)
{
	json_auto_t *quick = vrms_doctor_quick_check(facts->cib), *seen = json_object();
	json_auto_t *all = json_copy(json_object_get(report, "findings"));
	json_t *findings = json_array();
	size_t bytes = 0;

	VRMS_EACH (finding, quick) {
		(void)is_new(seen, finding);
	}
	json_array_extend(all, json_object_get(report, "muted")); /* their mutes may expire */
	VRMS_EACH (finding, all) {
		if (is_new(seen, finding) && bytes < FINDINGS_BYTES) {
			json_t *brief = shorten(finding);

			bytes += json_dumpb(brief, NULL, 0, JSON_COMPACT);
			json_array_append_new(findings, brief);
		}
	}
	json_decref(own_result);
	own_result = json_pack("{s:o, s:o, s:o}", "id",
			       json_sprintf("%s %lld %d", vrms_field_text(facts->cluster, "asker"),
					    (long long)time(NULL), (int)getpid()),
			       "mark", cluster_state(facts->cib), "findings", findings);
	vrms_cache_write(NAME, own_result);
}

void vrms_checkup_store(const struct vrms_doctor_facts *facts, const json_t *report)
{
	if (facts->cib != NULL) {
		store(facts, report);
		(void)!vrms_unfit_renew(facts, false, NULL);
	}
}

int vrms_checkup_run(bool records, struct vrms_error *error)
{
	struct vrms_doctor_facts facts VRMS_CLEANUP(vrms_facts_done) = {0};
	int rc = vrms_facts_gather(&facts, error);

	if (rc < 0) {
		return rc;
	}
	if (facts.cib == NULL) {
		return vrms_error_set(error, -ENOTCONN, "Pacemaker does not answer");
	}
	json_auto_t *report = vrms_doctor_evaluate(&facts);

	store(&facts, report);
	return vrms_unfit_renew(&facts, records, error);
}

json_t *vrms_checkup_offer(void)
{
	json_t *cached = vrms_cache_read(NAME, VALID_MS);

	json_object_del(cached, "findings");
	json_object_del(cached, "mark");
	return cached;
}

int vrms_checkup_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	(void)arguments;
	*ret_answer = vrms_cache_read(NAME, VALID_MS);
	if (*ret_answer == NULL) {
		return vrms_error_set(error, -ENOENT, "the doctor has not run");
	}
	return 0;
}

static json_t *find_newest(json_t *answers)
{
	json_auto_t *cached = vrms_cache_read(NAME, VALID_MS);
	json_t *best = cached, *fetched = NULL;
	const char *owner = NULL;

	VRMS_EACH_MEMBER (host, answer, answers) {
		json_t *offer = json_object_get(answer, "checkup");

		if (offer != NULL && (best == NULL || vrms_field_int(offer, "age_ms") <
							  vrms_field_int(best, "age_ms"))) {
			best = offer;
			owner = vrms_field_text(json_object_get(answer, "daemon"), "node");
		}
	}
	if (owner == NULL || vrms_field_is(best, "id", vrms_field_text(cached, "id")) ||
	    vrms_gather_one(&(struct vrms_question){"checkup", NULL, FETCH_MS, owner}, &fetched,
			    NULL) < 0) {
		return VRMS_TAKE(cached);
	}
	vrms_cache_write(NAME, fetched);
	return fetched;
}

json_t *vrms_checkup_probe(json_t *nothing)
{
	json_auto_t *ring = NULL, *facts = json_object();
	struct vrms_error error;

	(void)nothing;
	/* Without the file, the other end of a link is known by its id. */
	(void)!vrms_probe_read_ring(VRMS_COROSYNC_FILE, &ring, &error);
	const struct vrms_probe_call call = {.node = VRMS_CIB_NONE,
					     .ring = ring,
					     .limit_ms = VRMS_PROBE_MS,
					     .facts = facts,
					     .error = &error};

	return vrms_probe_corosync(&call) < 0 ? NULL : VRMS_TAKE(facts);
}

/* Returns whether the finding's host has just probed the one fact that its check needs. */
static bool is_probed(const json_t *finding, const json_t *answers)
{
	const struct vrms_check *check = vrms_check_find(vrms_field_text(finding, "id"));
	const json_t *answer = json_object_get(answers, vrms_field_text(finding, "object"));

	return check != NULL && vrms_field_has(json_object_get(answer, "probed"), check->needs);
}

static void add_probed(json_t *findings, const json_t *answers)
{
	json_auto_t *hosts = json_array();

	VRMS_EACH_MEMBER (name, answer, answers) {
		json_t *facts = json_pack("{s:s}", "host", name);

		json_object_update_missing(facts, json_object_get(answer, "probed"));
		json_array_append_new(hosts, facts);
	}
	json_auto_t *report = vrms_doctor_evaluate(&(struct vrms_doctor_facts){.hosts = hosts});

	VRMS_EACH (finding, json_object_get(report, "findings")) {
		if (is_probed(finding, answers)) {
			json_array_append(findings, finding);
		}
	}
}

/* Returns whether the hosts' answers show that the cause of a stored finding has gone. */
static bool is_refuted(const json_t *finding, const json_t *answers)
{
	const char *object = vrms_field_text(finding, "object");
	const json_t *daemon = vrms_field_inner(answers, object, "daemon");
	int running = 0, troubled = 0;

	if (vrms_field_is(finding, "id", "host.vrmsd")) {
		return vrms_level_of(finding) == VRMS_ERROR &&
		       vrms_field_true(daemon, "attached") &&
		       vrms_field_count(daemon, "problems") == 0;
	}
	VRMS_EACH_MEMBER (host, answer, answers) {
		const json_t *domain = vrms_field_inner(answer, "domains", object);

		running += vrms_field_is(domain, "state", "running");
		troubled += vrms_field_is(domain, "state", "paused") ||
			    vrms_field_is(domain, "state", "failed");
	}
	return vrms_field_is(finding, "id", "vm.paused") && running > 0 && troubled == 0;
}

/* Returns whether the finding follows from the CIB alone, so that it ends with the CIB that it was
 * made for. */
static bool is_about_cib(const json_t *finding)
{
	const struct vrms_check *check = vrms_check_find(vrms_field_text(finding, "id"));

	return check != NULL && vrms_text_has_word("cib losses lists", " ", check->needs);
}

bool vrms_checkup_is_urgent(const json_t *finding)
{
	return vrms_level_of(finding) == VRMS_ERROR || vrms_field_true(finding, "degraded");
}

/* Adds the stored findings that may still hold, with their time.  Returns whether a new run should
 * follow soon, because an error may have been fixed or a finding's CIB has changed. */
static bool add_stored(json_t *findings, const json_t *stored, const json_t *checkup,
		       const json_t *answers)
{
	bool is_in_doubt = false;

	VRMS_EACH (finding, stored) {
		if (vrms_field_has(finding, "muted") || is_probed(finding, answers) ||
		    is_refuted(finding, answers)) {
			continue;
		}
		if (!vrms_field_true(checkup, "current") && is_about_cib(finding)) {
			is_in_doubt = is_in_doubt || vrms_level_of(finding) != VRMS_NOTE;
			continue;
		}
		is_in_doubt = is_in_doubt || vrms_checkup_is_urgent(finding);
		json_object_set(finding, "found_s", json_object_get(checkup, "at_s"));
		json_array_append(findings, finding);
	}
	return is_in_doubt;
}

json_t *vrms_checkup_find(const struct vrms_cib *cib, json_t *answers, const json_t *quick)
{
	json_auto_t *cached =
	    own_result != NULL ? json_deep_copy(own_result) : find_newest(answers);
	json_auto_t *mutes = vrms_mutes_read(cib), *state = cluster_state(cib);
	json_auto_t *all = json_copy((json_t *)quick), *seen = json_object();
	json_t *checkup = json_pack("{s:[]}", "findings"),
	       *stored = json_object_get(cached, "findings");

	if (cached != NULL) {
		vrms_field_set_int(checkup, "at_s",
				   time(NULL) - vrms_field_int(cached, "age_ms") / 1000);
		vrms_field_set_bool(checkup, "current",
				    json_equal(state, json_object_get(cached, "mark")));
	}
	add_probed(all, answers);
	vrms_mutes_apply(mutes, all, time(NULL));
	vrms_mutes_apply(mutes, stored, time(NULL));
	if (add_stored(all, stored, checkup, answers) &&
	    vrms_field_int(cached, "age_ms") > FRESH_MS) {
		vrms_ipc_ask_for_checkup();
	}
	for (int level = VRMS_ERROR; level >= VRMS_NOTE; level--) {
		VRMS_EACH (finding, all) {
			if ((int)vrms_level_of(finding) == level &&
			    !vrms_field_has(finding, "muted") && is_new(seen, finding)) {
				vrms_field_push(checkup, "findings", shorten(finding));
			}
		}
	}
	return checkup;
}
