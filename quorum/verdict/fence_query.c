/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/verdict/fence_query.h"

#include <errno.h>
#include <strings.h>

#include "common/child.h"
#include "common/file.h"
#include "common/parse.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "quorum/fencing/topology.h"

#define CONTROLLER "pacemaker-controld."

enum { QUERY_MS = 5000, SCHEDULER_MS = 15000, OUTPUT_BYTES_MAX = 1 << 28 };

/* Runs a program that must succeed.  input: a CIB for the scheduler, or NULL.
 * subject: names the thing that the program reads, for the error. */
static int run(const char *const *argv, const char *input, const char *subject,
	       struct vrms_child_result *result, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = argv,
					     .input = input,
					     .timeout_ms = input == NULL ? QUERY_MS : SCHEDULER_MS,
					     .output_max = OUTPUT_BYTES_MAX};
	int rc = vrms_child_run(&spec, result, error);

	if (rc < 0 || result->exit_code == 0) {
		return rc;
	}
	return vrms_error_set(error, -EIO, "%s cannot be read: %s ended with %d", subject, argv[0],
			      result->exit_code);
}

/* The same for a program that answers in XML.  Returns NULL when it fails. */
static xmlDoc *run_xml(const char *const *argv, const char *input, const char *subject,
		       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	xmlDoc *document = NULL;

	if (run(argv, input, subject, &result, error) < 0 ||
	    vrms_xml_read(result.output, result.output_size, argv[0], &document, error) < 0) {
		return NULL;
	}
	return document;
}

int vrms_fence_query_configuration(const char *file, struct vrms_cib **ret_cib,
				   struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *const argv[] = {"cibadmin", "--query",           "--local",
				    "--scope",  VRMS_TOPOLOGY_SCOPE, NULL};
	int rc = run(argv, NULL, "the CIB", &result, error);

	if (rc < 0) {
		vrms_child_result_done(&result);
		if (vrms_file_read(file, OUTPUT_BYTES_MAX, &result.output, &result.output_size,
				   NULL) < 0) {
			return rc;
		}
	}
	return vrms_cib_read(result.output, result.output_size, "CIB", ret_cib, error);
}

uint32_t vrms_fence_query_node_id(const struct vrms_cib *cib, const char *node)
{
	int index = vrms_cib_find_node(cib, node);
	const struct vrms_cib_node *found = index < 0 ? NULL : vrms_cib_node(cib, index);
	int64_t id;

	if (found == NULL || found->kind != VRMS_CIB_NODE_MEMBER || found->id == NULL ||
	    vrms_int_parse(found->id, 1, UINT32_MAX, &id, NULL) < 0) {
		return 0;
	}
	return (uint32_t)id;
}

static bool is_word(const char *text, const char *word)
{
	return text != NULL && strcasecmp(text, word) == 0;
}

static bool begins_with(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

enum vrms_verdict_policy vrms_fence_query_policy(const struct vrms_cib *cib)
{
	const char *policy = vrms_cib_property(cib, "no-quorum-policy");

	if (is_word(policy, "suicide") || is_word(policy, "fence")) {
		return VRMS_VERDICT_POLICY_FENCE;
	}
	return is_word(policy, "ignore") ? VRMS_VERDICT_POLICY_IGNORE : VRMS_VERDICT_POLICY_WAIT;
}

/* A request that joins a pending one shares its result, so one request of another client is enough.
 * Only the host that got such a request lists it (merge_duplicates() in fenced_remote.c).
 * A node's request for its own fence is relayed, and then has the client pacemaker-fenced. */
static enum vrms_verdict_client find_client(const xmlNode *root, struct vrms_fence_query *query)
{
	const char *client = NULL;
	bool is_own = false;

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (!vrms_xml_is_named(at, "fence_event") ||
		    !vrms_xml_has(at, "status", "pending") || vrms_xml_has(at, "action", "on")) {
			continue;
		}
		is_own = is_own || is_word(vrms_xml_get(at, "origin"), query->target);
		if (client == NULL || begins_with(client, CONTROLLER)) {
			client = vrms_xml_get(at, "client");
		}
	}
	query->is_from_peer = client != NULL && !is_own;
	vrms_error_set(&query->detail, 0, "%s has asked for it",
		       client ?: "no client of the fencer");
	return begins_with(client, CONTROLLER) ? VRMS_VERDICT_CLIENT_CONTROLLER
					       : VRMS_VERDICT_CLIENT_OTHER;
}

static enum vrms_verdict_client query_client(void *context)
{
	struct vrms_fence_query *query = context;
	/* Without --verbose the history has no pending requests (pcmk__fence_history()). */
	const char *const argv[] = {"stonith_admin", "--history",       query->target,
				    "--verbose",     "--output-as=xml", NULL};
	xmlDoc *history = run_xml(argv, NULL, "the fence history", &query->detail);
	enum vrms_verdict_client client = history == NULL
					      ? VRMS_VERDICT_CLIENT_UNKNOWN
					      : find_client(xmlDocGetRootElement(history), query);

	xmlFreeDoc(history);
	return client;
}

/* Looks for the fence among crm_simulate's actions (source: pcmk__output_actions()). */
static bool has_fence(const xmlNode *root, const char *target, struct vrms_error *detail)
{
	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		const char *task = vrms_xml_get(at, "task");

		if (vrms_xml_is_named(at, "node_action") &&
		    is_word(vrms_xml_get(at, "node"), target) && begins_with(task, "Fence (") &&
		    !is_word(task, "Fence (on)")) {
			vrms_error_set(detail, 0, "%s", vrms_xml_get(at, "reason") ?: task);
			return true;
		}
	}
	return false;
}

/* The scheduler gets the very text from which the target's state is read, because the CIB changes
 * quickly while a node rejoins. */
static enum vrms_verdict_schedule query_scheduler(void *context)
{
	struct vrms_fence_query *query = context;
	struct vrms_child_result text VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	const char *const read_argv[] = {"cibadmin", "--query", "--local", NULL};
	/* Without --save-output, crm_simulate needs room for its working copy on the disk
	 * (setup_input()).  Its standard input is a file in memory, which it has read by then. */
	const char *const argv[] = {
	    "crm_simulate",    "--run",           "--xml-pipe", "--save-output",
	    "/proc/self/fd/0", "--output-as=xml", NULL};

	if (query->has_failed || run(read_argv, NULL, "the CIB", &text, &query->detail) < 0 ||
	    vrms_cib_read(text.output, text.output_size, "CIB", &cib, &query->detail) < 0) {
		return VRMS_VERDICT_SCHEDULE_UNKNOWN;
	}
	xmlDoc *answer = run_xml(argv, text.output, "the scheduler's decision", &query->detail);

	if (answer == NULL) {
		query->has_failed = true;
		return VRMS_VERDICT_SCHEDULE_UNKNOWN;
	}
	bool is_fenced = has_fence(xmlDocGetRootElement(answer), query->target, &query->detail);
	int node = vrms_cib_find_node(cib, query->target);

	xmlFreeDoc(answer);
	if (!is_fenced) {
		return VRMS_VERDICT_SCHEDULE_NO_FENCE;
	}
	return node >= 0 && vrms_cib_node(cib, node)->is_online
		   ? VRMS_VERDICT_SCHEDULE_FENCE_ONLINE
		   : VRMS_VERDICT_SCHEDULE_FENCE_OFFLINE;
}

struct vrms_verdict_pacemaker vrms_fence_query_port(struct vrms_fence_query *query)
{
	return (struct vrms_verdict_pacemaker){query, query_client, query_scheduler};
}
