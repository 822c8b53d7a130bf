/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/reach.h"

#include <errno.h>

#include "cli/planning/dry_run.h"
#include "cluster/cib_query.h"
#include "cluster/gather.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/format.h"
#include "common/port.h"
#include "common/printable.h"
#include "common/thread.h"
#include "pacemaker/cib_edit.h"

/* One lost packet must not count as a firewall, so a port gets a second try. */
enum { TRIES = 2, STACK_BYTES = 256 * 1024, ASK_MS = 30000 };

#define PREFERENCE "100000" /* outweighs any usual stickiness */

/* ---- one host's tries */

json_t *vrms_reach_describe(const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_connection connection = vrms_cib_connection(cib, node);

	return json_pack("{s:s, s:s, s:i}", "name", vrms_cib_node(cib, node)->name, "address",
			 connection.address, "port", connection.port);
}

json_t *vrms_reach_list(const struct vrms_cib *cib)
{
	json_t *hosts = json_array();

	for (int node = 0; cib != NULL && node < vrms_cib_node_count(cib); node++) {
		const struct vrms_cib_node *host = vrms_cib_node(cib, node);

		if (host->kind == VRMS_CIB_NODE_REMOTE && host->is_online) {
			json_array_append_new(hosts, vrms_reach_describe(cib, node));
		}
	}
	return hosts;
}

struct attempt {
	const json_t *host;
	pthread_t thread;
	bool has_thread, is_open;
};

static void *try_port(void *context)
{
	struct attempt *attempt = context;
	struct vrms_format port = vrms_format("%lld", vrms_field_int(attempt->host, "port"));

	for (int i = 0; i < TRIES && !attempt->is_open; i++) {
		attempt->is_open =
		    vrms_port_is_open(vrms_field_text(attempt->host, "address"), port.text);
	}
	return NULL;
}

/* Each host gets a thread, because the resolver can block too. */
json_t *vrms_reach_try(const json_t *hosts)
{
	struct attempt *all VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(json_array_size(hosts), sizeof(*all));
	json_t *reached = json_object();

	VRMS_EACH (host, hosts) {
		struct attempt *attempt = &all[host_at];
		const struct vrms_thread_job job = {try_port, attempt, STACK_BYTES};

		attempt->host = host;
		attempt->has_thread = vrms_thread_start(&job, NULL, &attempt->thread, NULL) == 0;
	}
	VRMS_EACH (host, hosts) {
		if (all[host_at].has_thread) {
			pthread_join(all[host_at].thread, NULL);
		} else {
			try_port(&all[host_at]);
		}
		vrms_field_set_bool(reached, vrms_field_text(host, "name"), all[host_at].is_open);
	}
	return reached;
}

/* Only the CIB names the addresses, and never the host that asks. */
int vrms_reach_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_query_for_display(&cib, error);

	(void)arguments;
	if (rc < 0) {
		return rc;
	}
	json_auto_t *hosts = vrms_reach_list(cib);

	*ret_answer = vrms_reach_try(hosts);
	return 0;
}

/* ---- the preferences */

struct survey {
	const struct vrms_cib *cib;
	const struct vrms_cib_moves *change;
	json_t *blocked; /* {remote host: [the ring hosts that do not reach it]} */
};

static const xmlNode *find_preference(const struct vrms_cib *cib, const char *remote)
{
	return vrms_xml_find(vrms_cib_section(cib, "constraints"), "rsc_location", "id",
			     vrms_format(VRMS_REACH_PREFIX "%s", remote).text);
}

/* A host that gives no result keeps the one that the preference records. */
static void add_blocked(struct survey *survey, const struct vrms_replies *replies,
			const char *remote)
{
	const xmlNode *rule = vrms_xml_child(find_preference(survey->cib, remote), "rule");

	VRMS_EACH_NODE (node, survey->cib) {
		const json_t *result =
		    json_object_get(vrms_replies_find(replies, node->name)->answer, remote);

		if (result != NULL
			? json_is_false(result)
			: vrms_xml_find(rule, "expression", "value", node->name) != NULL) {
			vrms_field_push(survey->blocked, remote, json_string(node->name));
		}
	}
}

static void ask_ring(struct survey *survey, bool names_silent_hosts)
{
	const struct vrms_question question = {"reach", NULL, ASK_MS, .cib = survey->cib,
					       .route = VRMS_VIA_RING};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	vrms_gather(&question, &replies, NULL);
	VRMS_EACH_NODE (node, survey->cib) {
		if (node->kind == VRMS_CIB_NODE_REMOTE) {
			add_blocked(survey, &replies, node->name);
		} else if (names_silent_hosts && node->kind == VRMS_CIB_NODE_MEMBER &&
			   node->is_online &&
			   vrms_replies_find(&replies, node->name)->answer == NULL) {
			fprintf(stderr,
				"%s does not tell whether it reaches the remote hosts, so that is "
				"not checked\n",
				vrms_printable(node->name).text);
		}
	}
}

static void add_preference(xmlNode *constraints, const char *remote, const json_t *blocked)
{
	struct vrms_format id = vrms_format(VRMS_REACH_PREFIX "%s", remote);
	xmlNode *location =
	    vrms_xml_add(constraints, "rsc_location", "id", id.text, "rsc", remote, NULL);
	xmlNode *rule = vrms_xml_add(location, "rule", "id", vrms_format("%s-rule", id.text).text,
				     "score", PREFERENCE, NULL);

	VRMS_EACH (host, blocked) {
		vrms_xml_add(rule, "expression", "id",
			     vrms_format("%s-rule-%zu", id.text, host_at).text, "attribute",
			     "#uname", "operation", "ne", "value", json_string_value(host), NULL);
	}
}

static int check_move(const struct survey *survey, const struct vrms_cib *after, int remote,
		      struct vrms_error *error)
{
	const char *name = vrms_cib_node(survey->cib, remote)->name;
	const struct vrms_cib_connection now = vrms_cib_connection(survey->cib, remote);
	int resource = vrms_cib_find_resource(after, name);
	int holder = resource < 0 ? VRMS_CIB_NONE : vrms_cib_host(after, resource);
	const char *target = holder < 0 ? "" : vrms_cib_node(after, holder)->name;

	if (now.holder < 0 || now.holder == vrms_cib_find_node(survey->cib, target) ||
	    !vrms_field_lists(json_object_get(survey->blocked, name), target)) {
		return 0;
	}
	return vrms_error_set(error, -ECANCELED,
			      "%s would be fenced, because its connection would move to %s, which "
			      "does not reach TCP port %d of %s",
			      name, target, now.port, now.address);
}

/* Asks the scheduler where the connections end up, because the admin's constraints count too. */
static int check_moves(const struct survey *survey, const char *text, struct vrms_error *error)
{
	struct vrms_dry_run cluster VRMS_CLEANUP(vrms_dry_run_done) = {0};
	struct vrms_cib *after VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *changed VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_write_moves(text, survey->change, &changed, error);

	if (rc == 0) {
		rc = vrms_dry_run_begin(&cluster, changed ?: text, error);
	}
	if (rc == 0) {
		rc = vrms_dry_run_settle(&cluster, error);
	}
	if (rc == 0) {
		rc = vrms_cib_read_lean(cluster.cib, "rehearsed CIB", &after, error);
	}
	VRMS_EACH_MEMBER (remote, hosts, survey->blocked) {
		if (rc == 0) {
			rc = check_move(survey, after, vrms_cib_find_node(survey->cib, remote),
					error);
		}
	}
	return rc;
}

static int edit_preferences(void *context, const char *before, char **ret_after,
			    struct vrms_error *error)
{
	const struct survey *survey = context;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_edit_open(&edit, before, error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *constraints = vrms_cib_edit_section(&edit, "constraints", "fencing-topology");
	char *old VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_REACH_PREFIX));

	vrms_cib_edit_remove(constraints, VRMS_REACH_PREFIX);
	VRMS_EACH_MEMBER (remote, hosts, survey->blocked) {
		add_preference(constraints, remote, hosts);
	}
	char *new VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_REACH_PREFIX));

	edit.changed = strcmp(old, new) != 0;
	rc = vrms_cib_edit_text(&edit, &after, error);
	if (rc == 0) {
		rc = check_moves(survey, after ?: before, error);
	}
	if (rc == 0) {
		*ret_after = VRMS_TAKE(after);
	}
	return rc;
}

bool vrms_reach_may_move(const struct vrms_cib *cib, const struct vrms_cib_moves *change)
{
	int host = vrms_cib_find_node(cib, change->close ?: change->reopen);

	return host >= 0 && vrms_cib_node(cib, host)->kind == VRMS_CIB_NODE_MEMBER &&
	       vrms_cib_count_nodes(cib, VRMS_CIB_NODE_REMOTE) > 0;
}

int vrms_reach_steer(const struct vrms_cib *cib, const struct vrms_cib_moves *change,
		     bool is_dry_run, struct vrms_error *error)
{
	static const struct vrms_effect_policy policy = {vrms_effect_is_no_outage,
							 .depth = VRMS_SCHEDULER_SETTLE};
	json_auto_t *blocked = json_object();
	struct survey survey = {cib, change, blocked};

	if (!vrms_reach_may_move(cib, change)) {
		return 0;
	}
	ask_ring(&survey, is_dry_run);
	bool has_work = json_object_size(blocked) > 0;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		has_work = has_work || vrms_cib_edit_begins(at, VRMS_REACH_PREFIX);
	}
	const struct vrms_cib_commit commit = {edit_preferences, &survey, &policy, is_dry_run};

	return has_work ? vrms_cib_commit(&commit, error) : 0;
}
