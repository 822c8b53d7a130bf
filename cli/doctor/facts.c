/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/facts.h"

#include <errno.h>
#include <time.h>

#include "cli/doctor/check.h"
#include "cli/doctor/probe.h"
#include "cluster/cib_query.h"
#include "common/clock.h"
#include "common/host.h"
#include "common/ini.h"
#include "common/remote_hosts.h"
#include "common/text.h"
#include "pacemaker/cib_change.h"
#include "quorum/api/settings.h"
#include "quorum/corosync/corosync_file.h"

enum { CIB_BYTES_MAX = 1 << 30, PULSE_MS = 5000, VMS_PER_LIMIT = 300 };

void vrms_facts_done(struct vrms_doctor_facts *facts)
{
	vrms_cib_free((struct vrms_cib *)facts->cib);
	json_decref(facts->cluster);
	json_decref(facts->hosts);
	*facts = (struct vrms_doctor_facts){0};
}

int64_t vrms_facts_limit_ms(const struct vrms_cib *cib, int64_t limit_ms)
{
	return limit_ms * (1 + (cib != NULL ? vrms_check_count_vms(cib) / VMS_PER_LIMIT : 0));
}

static int read_cib(const char *path, bool keeps_probes, struct vrms_cib **ret_cib,
		    struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = path != NULL ? vrms_text_read_some(path, CIB_BYTES_MAX, &text, error)
			      : vrms_cib_fetch(&text, error);

	if (rc < 0) {
		return rc;
	}
	return keeps_probes ? vrms_cib_read(text, strlen(text), path ?: "CIB", ret_cib, error)
			    : vrms_cib_read_lean(text, path ?: "CIB", ret_cib, error);
}

int vrms_facts_read_cib(const char *path, struct vrms_cib **ret_cib, struct vrms_error *error)
{
	return read_cib(path, true, ret_cib, error);
}

int vrms_facts_add_cib(struct vrms_doctor_facts *facts, const char *path, struct vrms_error *error)
{
	struct vrms_cib *cib = NULL;
	int rc = read_cib(path, facts->keeps_probes, &cib, error);

	facts->cib = cib;
	return rc;
}

/* Returns the lines of vrmsd.conf without the comments, or NULL if it cannot be read. */
static json_t *read_vrmsd_conf(void)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};

	if (vrms_text_read_some(VRMS_SETTINGS_PATH, 1 << 16, &text, NULL) < 0 ||
	    vrms_ini_begin(&ini, VRMS_SETTINGS_PATH, text, NULL) < 0) {
		return NULL;
	}
	json_t *lines = json_array();

	while (vrms_ini_next(&ini)) {
		vrms_field_append(lines, ini.text);
	}
	return lines;
}

/* The request takes no arguments, because the probes run as root.  Only the CIB names what they
 * read, and never the host that asks. */
int vrms_facts_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	static const struct vrms_probe probes[] = {
	    {"systemd", vrms_probe_units},
	    {"kernel", vrms_probe_kernel},
	    {"luns", vrms_probe_luns},
	    {"needrestart", vrms_probe_needrestart},
	    {"crmsh", vrms_probe_crmsh},
	    {"versions", vrms_probe_versions},
	    {"vrmsd", vrms_probe_vrmsd},
	    {"corosync", vrms_probe_corosync},
	    {"names", vrms_probe_names},
	    {"libvirt", vrms_probe_domains},
	    {"definitions", vrms_probe_definitions},
	    {"migrations", vrms_probe_paths},
	    {"quorum device", vrms_probe_qdevice},
	    {"routes", vrms_probe_routes},
	    {"reservations", vrms_probe_reservations},
	    {"mappings", vrms_probe_mappings},
	    {"lvm.conf", vrms_probe_lvm_settings},
	    {"authkey", vrms_probe_remote_key},
	    {"remote hosts", vrms_probe_reach},
	    {"readiness", vrms_probe_readiness},
	    {"fence agents", vrms_probe_fence_agents},
	    {"AppArmor", vrms_probe_apparmor},
	};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_probe_call call = {.node = VRMS_CIB_NONE};
	struct vrms_error why;
	json_t *ring = NULL;

	(void)arguments;
	json_t *facts = json_pack("{s:i, s:s, s:s}", "format", VRMS_FACTS_FORMAT, "host",
				  vrms_own_name(NULL), "uname", vrms_host_name());

	if (facts == NULL) {
		return vrms_error_set(error, -EILSEQ, "this host's name is not UTF-8");
	}
	if (vrms_cib_query_for_display(&cib, &why) < 0) {
		vrms_probe_unseen(facts, "Pacemaker", why.text);
	} else {
		call.node = vrms_cib_find_node(cib, vrms_field_text(facts, "host"));
	}
	if (!vrms_remote_is_this_host() &&
	    vrms_probe_read_ring(VRMS_COROSYNC_FILE, &ring, &why) < 0) {
		vrms_probe_unseen(facts, "corosync.conf", why.text);
	}
	json_object_set_new(facts, "corosync_conf", ring);
	json_object_set_new(facts, "vrmsd_conf", ring != NULL ? read_vrmsd_conf() : NULL);
	call.cib = cib;
	call.ring = ring;
	call.limit_ms = vrms_facts_limit_ms(cib, VRMS_PROBE_HOST_MS);
	vrms_probes_run(probes, VRMS_COUNT_OF(probes), call, facts);
	*ret_answer = facts;
	return 0;
}

json_t *vrms_facts_most_common(const struct vrms_doctor_facts *facts, const char *key)
{
	json_t *chosen = NULL;
	size_t most = 0;

	VRMS_EACH (host, facts->hosts) {
		json_t *value = json_object_get(host, key);
		size_t count = 0;

		VRMS_EACH (other, facts->hosts) {
			count += json_equal(value, json_object_get(other, key)) ? 1 : 0;
		}
		if (count > most) {
			most = count;
			chosen = value;
		}
	}
	return chosen;
}

void vrms_facts_choose_ring(struct vrms_doctor_facts *facts)
{
	if (!vrms_field_has(facts->cluster, "ring")) {
		json_object_set(facts->cluster, "ring",
				vrms_facts_most_common(facts, "corosync_conf"));
	}
}

/* Adds each host's clock offset and token floor, from its answer to the request "pulse".  A clock
 * is wrong by at least the amount by which its reading lies outside the duration of the request. */
static void add_pulses(const struct vrms_cib *cib, const struct vrms_replies *facts)
{
	struct vrms_replies pulses VRMS_CLEANUP(vrms_replies_done) = {0};
	int64_t from_ms = vrms_wall_ms();

	if (vrms_gather(&(struct vrms_question){"pulse", NULL, PULSE_MS, .cib = cib}, &pulses,
			NULL) < 0) {
		return;
	}
	int64_t to_ms = vrms_wall_ms();

	VRMS_EACH_REPLY (reply, &pulses) {
		const json_t *host = vrms_replies_find(facts, reply->host)->answer;
		const json_t *pulse = reply->answer;
		int64_t ms = vrms_value_int(pulse, "wall_ms");

		if (pulse != NULL) {
			vrms_field_set_int(json_object_get(host, "clock"), "offset_ms",
					   ms < from_ms ? ms - from_ms
					   : ms > to_ms ? ms - to_ms
							: 0);
			vrms_field_copy(json_object_get(host, "vrmsd"), pulse, "token_floor_ms");
		}
	}
}

static void insert_sorted(json_t *hosts, json_t *host)
{
	size_t at = 0;

	while (at < json_array_size(hosts) &&
	       strverscmp(vrms_field_text(json_array_get(hosts, at), "host"),
			  vrms_field_text(host, "host")) < 0) {
		at++;
	}
	json_array_insert(hosts, at, host);
}

static int ask_hosts(struct vrms_doctor_facts *facts, struct vrms_error *error)
{
	/* A vrmsd that hangs or fails is a finding, so the doctor goes on with this host alone. */
	const struct vrms_question question = {"facts",
					       NULL,
					       vrms_facts_limit_ms(facts->cib, VRMS_FACTS_MS),
					       .cib = facts->cib,
					       .answer_here = vrms_facts_answer,
					       .keeps_own_failure = true};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(&question, &replies, error);

	if (replies.alone == NULL) {
		add_pulses(facts->cib, &replies);
	}
	json_array_clear(facts->hosts);
	VRMS_EACH_REPLY (reply, &replies) {
		json_auto_t *host =
		    json_incref(reply->answer)
			?: json_pack("{s:s, s:o*, s:s*}", "error", reply->failure, "self",
				     reply->is_self ? json_true() : NULL, "alone", replies.alone);

		/* The name in another host's answer is not believed. */
		if (replies.alone == NULL || reply->answer == NULL) {
			vrms_field_set_text(host, "host", reply->host);
		}
		if (reply->is_self) {
			json_object_set(facts->cluster, "asker", json_object_get(host, "host"));
			json_object_set_new(facts->cluster, "alone", json_string(replies.alone));
		}
		insert_sorted(facts->hosts, host);
	}
	return rc;
}

static bool has_duplicate_vm(const struct vrms_doctor_facts *facts)
{
	json_auto_t *report =
	    vrms_doctor_evaluate(&(struct vrms_doctor_facts){.hosts = facts->hosts});

	return vrms_field_find(json_object_get(report, "findings"), "id", "vm.twice") != NULL;
}

static void init_facts(struct vrms_doctor_facts *facts)
{
	facts->cluster =
	    json_pack("{s:i, s:I}", "format", VRMS_FACTS_FORMAT, "now_s", (json_int_t)time(NULL));
	facts->hosts = json_array();
}

int vrms_facts_gather(struct vrms_doctor_facts *facts, struct vrms_error *error)
{
	static const struct vrms_probe probes[] = {
	    {"backups", vrms_probe_backups}, /* must be first: only this probe needs no CIB */
	    {"fences", vrms_probe_fences},   {"fence devices", vrms_probe_fencers},
	    {"plan", vrms_probe_losses},     {"fail-over lists", vrms_probe_lists},
	    {"sbd", vrms_probe_sbd},
	};
	struct vrms_error why;

	init_facts(facts);
	if (vrms_facts_add_cib(facts, NULL, &why) < 0) {
		vrms_field_set_bool(facts->cluster, "no_cib", true);
	}
	const struct vrms_cib *cib = facts->cib;
	const struct vrms_probe_call call = {
	    .cib = cib,
	    .node = cib != NULL ? vrms_cib_find_node(cib, vrms_own_name(cib)) : VRMS_CIB_NONE,
	    .limit_ms = vrms_facts_limit_ms(cib, VRMS_PROBE_LONG_MS),
	};
	struct vrms_probes *running =
	    vrms_probes_start(probes, cib != NULL ? VRMS_COUNT_OF(probes) : 1, call);
	int rc = ask_hosts(facts, error);

	/* The hosts are probed at different moments, so a VM that has just migrated can appear on
	 * two of them.  Ask again before that is reported. */
	if (rc == 0 && has_duplicate_vm(facts)) {
		rc = ask_hosts(facts, error);
	}
	vrms_facts_choose_ring(facts);
	vrms_probes_collect(running, facts->cluster);
	return rc;
}

int vrms_facts_of_files(struct vrms_doctor_facts *facts, const char *state,
			const char *corosync_conf, struct vrms_error *error)
{
	json_t *ring = NULL;
	int rc = state != NULL ? vrms_facts_add_cib(facts, state, error) : 0;

	if (rc < 0) {
		return rc;
	}
	init_facts(facts);
	rc = corosync_conf != NULL ? vrms_probe_read_ring(corosync_conf, &ring, error) : 0;
	if (rc < 0) {
		return rc;
	}
	json_object_set_new(facts->cluster, "ring", ring);
	if (facts->cib != NULL) {
		struct vrms_probe_call call = {
		    .cib = facts->cib,
		    .state = state,
		    .limit_ms = vrms_facts_limit_ms(facts->cib, VRMS_PROBE_LONG_MS),
		};

		vrms_probes_run(&(struct vrms_probe){"plan", vrms_probe_losses}, 1, call,
				facts->cluster);
	}
	return 0;
}

static bool has_node(const struct vrms_cib *cib, const json_t *entry)
{
	const char *name = vrms_probe_node_name(entry);

	if (name[0] == '\0') {
		name = vrms_node_name(cib, vrms_field_text(entry, "nodeid"));
	}
	return vrms_cib_find_node(cib, name) >= 0;
}

json_t *vrms_doctor_quick_check(const struct vrms_cib *cib)
{
	json_auto_t *ring = NULL;
	int rc = vrms_probe_read_ring(VRMS_COROSYNC_FILE, &ring, NULL);

	/* A CIB from a file may belong to another cluster than this host's corosync.conf. */
	bool is_ours =
	    rc == 0 && getenv("CIB_file") == NULL &&
	    (cib == NULL || has_node(cib, json_array_get(json_object_get(ring, "nodes"), 0)));
	json_auto_t *cluster = json_pack("{s:I, s:O*}", "now_s", (json_int_t)time(NULL), "ring",
					 is_ours ? ring : NULL);
	json_auto_t *report = vrms_doctor_evaluate(&(struct vrms_doctor_facts){cib, cluster, NULL});

	return json_incref(json_object_get(report, "findings"));
}
