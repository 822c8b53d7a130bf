/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/overview.h"

#include <errno.h>
#include <grp.h>
#include <unistd.h>

#include "cli/domain/lookup.h"
#include "cli/planning/votes.h"
#include "cli/status/answers.h"
#include "cli/status/rows.h"
#include "cluster/cib_query.h"
#include "cluster/definitions.h"
#include "cluster/definitions_store.h"
#include "cluster/gather.h"
#include "common/field.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_allowed.h"
#include "quorum/api/ipc.h"

enum { ANSWER_MS = 3000, CONFIGS_MS = 3000 };

/* Drops a domain that the CIB does not have, unless another host has the short name. */
static const char *name_host(const struct vrms_overview *overview,
			     const struct vrms_replies *replies, const char *name)
{
	const struct vrms_cib *cib = overview->cib;
	char *first VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(strndup(name, strcspn(name, ".")));

	if (cib == NULL || vrms_cib_find_node(cib, name) >= 0 ||
	    vrms_replies_find(replies, first)->host != NULL) {
		return name;
	}
	int node = vrms_cib_find_node(cib, first);
	const char *host = node >= 0 ? vrms_cib_node(cib, node)->name : name;

	if (vrms_field_has(overview->answers, host) || vrms_field_has(overview->silent, host)) {
		return name;
	}
	return host;
}

/* Returns why the host's libvirt has not answered, or NULL.  A host that only votes needs none. */
static json_t *libvirt_error_of(const struct vrms_cib *cib, const char *host, const json_t *answer)
{
	json_t *why = json_object_get(answer, "no_libvirt");
	int node = cib != NULL ? vrms_cib_find_node(cib, host) : VRMS_CIB_NONE;

	return why != NULL && node >= 0 && vrms_cib_only_votes(cib, node) ? NULL : why;
}

static void ask_hosts(struct vrms_overview *overview, const json_t *arguments)
{
	json_auto_t *given = json_object();
	json_auto_t *copies = vrms_store_copies(VRMS_DEFINITIONS_FOLDER);
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_question question = {"host", given, ANSWER_MS, .cib = overview->cib,
					 .answer_here = vrms_answer_host};

	json_object_update(given, (json_t *)arguments);
	json_object_set_new(given, "copies_digest", vrms_answer_copies_digest(copies));
	if (!vrms_field_is(given, "only", "") || vrms_field_true(given, "no_daemon")) {
		question.route = VRMS_VIA_CALL;
	}
	if (!vrms_field_is(given, "only", "")) {
		question.host = vrms_own_name_in(overview->cib, vrms_field_text(given, "only"));
	}
	vrms_gather(&question, &replies, NULL);
	VRMS_EACH_REPLY (reply, &replies) {
		const char *host = name_host(overview, &replies, reply->host);
		json_auto_t *failure = json_string(reply->failure);

		if (vrms_field_true(reply->answer, "same_copies")) {
			json_object_set(reply->answer, "copies", copies);
		}
		json_object_set(overview->answers, host, reply->answer);
		json_object_set(overview->silent, host,
				failure ?: libvirt_error_of(overview->cib, host, reply->answer));
	}
}

/* Takes an array of paths and returns {path: the domain's name in that file}. */
static json_t *read_configs(json_t *paths)
{
	json_t *found = json_object();

	VRMS_EACH (row, paths) {
		const char *path = json_string_value(row);
		struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
		    vrms_domain_xml_load(path, NULL);

		if (xml != NULL) {
			vrms_field_set_text(found, path, xml->name);
		}
	}
	return found;
}

/* Reads the domain names that no vrmsd has reported from the VMs' files.  These may be on a file
 * server that hangs, so the reading has a time limit. */
static void find_domains(struct vrms_overview *overview)
{
	json_auto_t *paths = json_array();

	VRMS_EACH_VM_ROW (vm, overview) {
		if (vm->domain == NULL && vm->config != NULL) {
			vrms_field_append(paths, vm->config);
		}
	}
	json_auto_t *found = vrms_run_within(read_configs, paths, CONFIGS_MS);

	overview->domains = json_object();
	VRMS_EACH_VM_ROW (vm, overview) {
		vrms_field_set_text(overview->domains, vm->id,
				    json_string_value(json_object_get(found, vm->config))
					?: vm->domain);
		vm->domain = json_string_value(json_object_get(overview->domains, vm->id));
		vm->name = vm->domain ?: vm->id;
	}
}

/* A host without a cluster has only libvirt's VMs.  On a host with one, the same list would be
 * incomplete. */
static void explain_no_cib(struct vrms_overview *overview)
{
	const struct group *group = getgrnam(VRMS_IPC_GROUP);

	overview->hides_cluster = access(VRMS_COROSYNC_PID_FILE, F_OK) == 0 ||
				  access(VRMS_SAVED_CIB, F_OK) == 0 || vrms_remote_is_this_host();
	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		overview->hides_cluster |=
		    vrms_field_true(json_object_get(answer, "daemon"), "attached");
	}
	if (geteuid() != 0 &&
	    (group == NULL || (getegid() != group->gr_gid && !group_member(group->gr_gid)))) {
		vrms_error_set(&overview->no_cib, -EACCES,
			       "Pacemaker answers only root and the group " VRMS_IPC_GROUP);
	}
}

static json_t *count_votes(json_t *nothing)
{
	(void)nothing;
	return vrms_votes_count(NULL);
}

int vrms_overview_read(struct vrms_overview *overview, const json_t *arguments,
		       struct vrms_error *error)
{
	*overview = (struct vrms_overview){.answers = json_object(), .silent = json_object()};

	int rc = vrms_cib_query_for_display(&overview->cib, &overview->no_cib);

	if (rc < 0 && rc != -ENOTCONN) {
		return vrms_error_set(error, rc, "%s", overview->no_cib.text);
	}
	struct vrms_background *votes =
	    vrms_field_has(arguments, "only") ? NULL : vrms_background_start(count_votes, NULL);

	ask_hosts(overview, arguments);
	if (votes != NULL) {
		overview->votes = vrms_background_wait(votes, VRMS_BACKGROUND_MS)
				      ?: vrms_votes_guess(overview->cib);
	}
	if (overview->cib == NULL) {
		explain_no_cib(overview);
		vrms_rows_add_answers(overview);
		return 0;
	}
	vrms_rows_of_cib(overview);
	find_domains(overview);
	vrms_rows_add_answers(overview);
	if (!vrms_field_has(arguments, "only")) {
		vrms_rows_add_plan(overview);
	}
	return 0;
}

void vrms_overview_done(struct vrms_overview *overview)
{
	VRMS_EACH_HOST_ROW (host, overview) {
		json_decref(host->cpu_history);
		json_decref(host->if_lost.down);
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		json_decref(vm->after);
		json_decref(vm->waits_for);
		json_decref(vm->also_on);
		json_decref(vm->why);
	}
	free(overview->hosts);
	free(overview->vms);
	json_decref(overview->domains);
	json_decref(overview->answers);
	json_decref(overview->silent);
	json_decref(overview->votes);
	vrms_model_free(overview->model);
	vrms_cib_free(overview->cib);
	*overview = (struct vrms_overview){0};
}
