/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/scheduler.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/xml_read.h"
#include "pacemaker/cib_data.h"
#include "pacemaker/cib_edit.h"

enum {
	OUTPUT_BYTES_MAX = 1 << 30,
	LOST_MAX = 8,
	OPTIONS = 6,
	BYTES_PER_LIMIT = 1 << 18,
	MANY_PAIRS = 10000, /* of a resource and a host */
};

/* ---- preparing a CIB */

/* Gives the resource a meta attribute that takes precedence.  A second call changes nothing. */
static void override_meta(const struct vrms_cib_resource *resource, const char *name,
			  const char *value)
{
	char id[512];

	snprintf(id, sizeof(id), "vrms-question-%s-%s", name, resource->id);
	xmlNode *set = vrms_xml_find(resource->element, "meta_attributes", "id", id)
			   ?: vrms_xml_add((xmlNode *)resource->element, "meta_attributes", "id",
					   id, "score", "INFINITY", NULL);

	vrms_cib_set_nvpair(set, NULL, name, value);
}

static void disable_probes(xmlNode *config)
{
	const char *name = "enable-startup-probes", *sets = "cluster_property_set";
	xmlNode *pair = vrms_cib_edit_find_pair(config, sets, name);
	xmlNode *set = pair != NULL ? pair->parent : vrms_xml_child(config, sets);

	vrms_cib_set_nvpair(set ?: vrms_xml_add(config, sets, "id", "vrms-question", NULL),
			    "vrms-question-probes", name, "false");
}

static bool has_failed_anywhere(const struct vrms_cib *cib, int resource)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_failures(cib, resource, node) > 0) {
			return true;
		}
	}
	return false;
}

/* The scheduler compiles two regular expressions for each resource on each host to find its fail
 * counts, unless migration-threshold is 0 (pcmk__threshold_reached()).  In a large cluster that is
 * most of its time.  Nothing fails in a simulation, so only resources that have failed need it. */
static void disable_thresholds(const xmlNode *root)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_cib_from_tree(root, "CIB", &cib, NULL) < 0 ||
	    (int64_t)vrms_cib_resource_count(cib) * vrms_cib_node_count(cib) < MANY_PAIRS) {
		return;
	}
	VRMS_EACH_RESOURCE (resource, cib) {
		if (resource->kind == VRMS_CIB_PRIMITIVE &&
		    !has_failed_anywhere(cib, resource_at)) {
			override_meta(resource, "migration-threshold", "0");
		}
	}
}

int vrms_scheduler_prepare(const char *cib, char **ret_prepared, struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_xml_read_without(cib, strlen(cib), "CIB", vrms_cib_is_empty_probe,
				       &edit.document, NULL);

	edit.root = xmlDocGetRootElement(edit.document);
	edit.configuration = vrms_xml_child(edit.root, "configuration");
	if (rc < 0 || edit.configuration == NULL || edit.configuration->children == NULL) {
		return vrms_error_set(error, -EINVAL, "not a CIB");
	}
	/* The CIB may come from a newer Pacemaker than this host has, so it gets an old feature
	 * set.  crm_simulate still validates it against its schema. */
	vrms_xml_set(edit.root, "crm_feature_set", "3.0.14");
	disable_thresholds(edit.root);
	disable_probes(vrms_cib_edit_section(&edit, "crm_config", "nodes"));
	*ret_prepared = VRMS_ALLOCATED(vrms_xml_print_document(edit.document, 0));
	return 0;
}

/* Returns true if the nvpair takes resources out of Pacemaker's management.  Source: Pacemaker
 * Explained, "Cluster Options", "Special Node Attributes" and "Resource Meta-Attributes". */
static bool suspends_management(const xmlNode *pair)
{
	const char *value = vrms_xml_get(pair, "value");
	const xmlNode *set = pair->parent;
	bool is_property = vrms_xml_is_named(set, "cluster_property_set");
	bool is_meta = vrms_xml_is_named(set, "meta_attributes");

	if (!is_property && !is_meta && !vrms_xml_is_named(set->parent, "node") &&
	    !vrms_xml_is_named(set->parent, "transient_attributes")) {
		return false;
	}
	if (vrms_xml_has(pair, "name", is_property ? "maintenance-mode" : "maintenance")) {
		return vrms_cib_is_true(value, false);
	}
	return (is_property || is_meta) && !vrms_cib_is_true(value, true) &&
	       vrms_xml_has(pair, "name", is_property ? "is-managed-default" : "is-managed");
}

char *vrms_scheduler_end_maintenance(const char *cib)
{
	if (strstr(cib, "maintenance") == NULL && strstr(cib, "is-managed") == NULL) {
		return NULL; /* Parsing a large CIB is slow. */
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(cib);
	xmlNode *root = xmlDocGetRootElement(document);
	bool has_changed = false;

	for (xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_is_named(at, "nvpair") && suspends_management(at)) {
			bool is_set = vrms_cib_is_true(vrms_xml_get(at, "value"), false);

			vrms_xml_set(at, "value", is_set ? "false" : "true");
			has_changed = true;
		}
	}
	return has_changed ? VRMS_ALLOCATED(vrms_xml_print_document(document, 0)) : NULL;
}

/* Leaves a remote host as its fence does (send_stonith_update() in controld_fencing.c), with a
 * connection that stays stopped.  A host in maintenance is not fenced, and keeps its history. */
static void lose_remote_host(const struct vrms_cib *cib, int number)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, number);
	const struct vrms_cib_resource *connection = vrms_cib_resource(cib, node->resource);

	if (node->is_maintenance) {
		return;
	}
	override_meta(connection, "target-role", "Stopped");
	VRMS_EACH_NODE (other, cib) {
		const xmlNode *lrm = vrms_xml_child(other->state, "lrm");

		VRMS_XML_FOR_EACH (at, vrms_xml_child(lrm, "lrm_resources"), "lrm_resource") {
			if (other_at == number || vrms_xml_has(at, "id", connection->id)) {
				vrms_xml_remove(at);
			}
		}
	}
	vrms_xml_set((xmlNode *)node->state, "in_ccm", "false");
}

/* crm_simulate's --node-fail has no effect on a remote host, whose state is that of its connection.
 * So this returns a copy of the CIB in which those of the lost hosts are gone, or NULL if none is
 * remote.  The other hosts remain in `lost`. */
static char *lose_remote_hosts(const char *text, const char **lost, int *count)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int kept = 0, all = *count;

	if (all == 0 || vrms_cib_read(text, strlen(text), "CIB", &cib, NULL) < 0) {
		return NULL;
	}
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		/* The reader is lazy, and the histories will change. */
		(void)vrms_cib_node(cib, node);
	}
	for (int i = 0; i < all; i++) {
		int node = vrms_cib_find_node(cib, lost[i]);

		if (node >= 0 && vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_REMOTE) {
			lose_remote_host(cib, node);
		} else {
			lost[kept++] = lost[i];
		}
	}
	*count = kept;
	return kept == all ? NULL : VRMS_ALLOCATED(vrms_xml_print(vrms_cib_root(cib), 0));
}

/* ---- running crm_simulate */

void vrms_simulation_done(struct vrms_simulation *simulation)
{
	free(simulation->cib);
	for (int i = 0; i < simulation->output_count; i++) {
		xmlFreeDoc(simulation->outputs[i]);
	}
	*simulation = (struct vrms_simulation){0};
}

/* Returns a top-level element of crm_simulate's output, or NULL. */
static xmlNode *part_of(const xmlDoc *output, const char *name)
{
	return vrms_xml_child(xmlDocGetRootElement(output), name);
}

static const xmlNode *resources_of(const xmlDoc *output, const char *status)
{
	return vrms_xml_child(part_of(output, status), "resources");
}

/* Sets the error to the first line of crm_simulate's reason for failing. */
static int report_failure(const xmlDoc *output, const char *errors, struct vrms_error *error)
{
	const xmlNode *status = part_of(output, "status");
	const char *text = vrms_xml_text(vrms_xml_child(vrms_xml_child(status, "errors"), "error"));

	text = text ?: vrms_xml_get(status, "message") ?: errors ?: "-";
	/* Actions were left whose inputs never completed (pcmk__execute_graph()). */
	if (strstr(text, "Transition failed: terminated") != NULL) {
		return vrms_error_set(
		    error, -EIO,
		    "it has planned actions that cannot be carried out (\"Transition failed\"); "
		    "during a fail-over, repeat the command after \"crm_resource --wait\", and "
		    "otherwise look for a circle of order constraints");
	}
	return vrms_error_set(error, -EIO, "crm_simulate: %.*s", (int)MIN(strcspn(text, "\n"), 255),
			      text);
}

/* Plans one transition after the loss of the nodes, and carries it out unless `only_plans` is set.
 * Stores crm_simulate's output and the resulting CIB in `simulation`. */
static int simulate_transition(const char *cib, const char *const *lost, int count, bool only_plans,
			       int64_t limit_ms, struct vrms_simulation *simulation,
			       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int fd VRMS_CLEANUP(vrms_closep) = memfd_create("cib", 0), rc;
	char path[32];
	const char *argv[OPTIONS + 2 * LOST_MAX + 1] = {"crm_simulate",
							only_plans ? "--run" : "--simulate",
							"--xml-pipe",
							"--save-output",
							path,
							"--output-as=xml"};
	const struct vrms_child_spec spec = {.argv = argv,
					     .input = cib,
					     .timeout_ms = limit_ms,
					     .output_max = OUTPUT_BYTES_MAX,
					     .dies_with_parent = true};
	int used = OPTIONS;

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "copy of the CIB");
	}
	if (count > LOST_MAX) {
		return vrms_error_set(error, -E2BIG, "%d hosts lost at once", count);
	}
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	for (int i = 0; i < count; i++) {
		argv[used++] = "--node-fail";
		argv[used++] = lost[i];
	}
	rc = vrms_child_run(&spec, &result, error);
	if (rc < 0) {
		return rc;
	}
	xmlDoc *output = vrms_xml_parse(result.output);

	simulation->outputs[simulation->output_count++] = output;
	/* With --node-fail, crm_simulate 3.0.0 prints no revised status.  The next transition,
	 * which always follows a loss, provides it. */
	const char *status = count > 0 || only_plans ? "cluster_status" : "revised_cluster_status";

	if (result.exit_code != 0 || part_of(output, status) == NULL) {
		return report_failure(output, result.errors, error);
	}
	free(VRMS_TAKE(simulation->cib));
	return vrms_file_read(path, OUTPUT_BYTES_MAX, &simulation->cib, NULL, error);
}

/* Returns whether the transition has done nothing.  The statuses are compared as well, because
 * crm_simulate 3.0 leaves out <actions> after --node-fail. */
static bool has_no_effect(const xmlDoc *output)
{
	char *before VRMS_CLEANUP(vrms_freep) =
	    vrms_xml_print(resources_of(output, "cluster_status"), 0);
	char *after VRMS_CLEANUP(vrms_freep) =
	    vrms_xml_print(resources_of(output, "revised_cluster_status"), 0);

	return strcmp(before ?: "", after ?: "") == 0 &&
	       vrms_xml_child(part_of(output, "actions"), NULL) == NULL;
}

static int run_transitions(const char *cib, const char *const *lost, int count,
			   enum vrms_scheduler_depth depth, struct vrms_simulation *simulation,
			   struct vrms_error *error)
{
	/* crm_simulate copies the CIB for each action, and a drain may move hundreds of VMs or
	 * connections. */
	int64_t limit_ms = VRMS_SCHEDULER_MS * (1 + (int64_t)strlen(cib) / BYTES_PER_LIMIT);
	struct vrms_deadline deadline = vrms_deadline_in(NULL, limit_ms);
	int most = depth == VRMS_SCHEDULER_SETTLE ? VRMS_TRANSITIONS_MAX : 1;

	*simulation = (struct vrms_simulation){0};
	for (int i = 0; i < most && !simulation->is_stable; i++) {
		int64_t left_ms = vrms_deadline_left_ms(&deadline);

		if (left_ms == 0) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "Pacemaker's scheduler: no time is left");
		}
		int rc =
		    simulate_transition(simulation->cib ?: cib, lost, i == 0 ? count : 0,
					depth == VRMS_SCHEDULER_PLAN, left_ms, simulation, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "Pacemaker's scheduler");
		}
		simulation->is_stable =
		    (i > 0 || count == 0) && has_no_effect(simulation->outputs[i]);
	}
	return 0;
}

int vrms_scheduler_run(const char *cib, enum vrms_scheduler_depth depth,
		       struct vrms_simulation *simulation, struct vrms_error *error)
{
	return run_transitions(cib, NULL, 0, depth, simulation, error);
}

static xmlNode *histories_of(const xmlNode *cib, const char *node)
{
	const xmlNode *state =
	    vrms_xml_find(vrms_xml_child(cib, "status"), "node_state", "uname", node ?: "");

	return state == NULL
		   ? NULL
		   : vrms_xml_ensure(vrms_xml_ensure((xmlNode *)state, "lrm"), "lrm_resources");
}

/* Returns true for a clone, and for a primitive outside a group that the plan leaves alone. */
static bool stays(const xmlNode *resources, const xmlNode *actions, const char *id)
{
	return id != NULL && (vrms_xml_find(resources, "clone", "id", id) != NULL ||
			      (vrms_xml_find(resources, "primitive", "id", id) != NULL &&
			       vrms_xml_find(actions, "rsc_action", "resource", id) == NULL));
}

/* Only the execution of a plan shows that its actions wait for each other in a circle.  For that,
 * moves need an order constraint of which both ends move.  Pacemaker itself breaks the circles that
 * utilization makes (ordering_is_invalid() in pcmk_sched_ordering.c). */
static bool may_have_circle(const xmlNode *cib, const xmlNode *actions)
{
	const xmlNode *configuration = vrms_xml_child(cib, "configuration");
	const xmlNode *resources = vrms_xml_child(configuration, "resources");

	VRMS_XML_FOR_EACH (at, vrms_xml_child(configuration, "constraints"), "rsc_order") {
		if (!stays(resources, actions, vrms_xml_get(at, "first")) &&
		    !stays(resources, actions, vrms_xml_get(at, "then"))) {
			return true;
		}
	}
	return false;
}

/* Returns the CIB after a plan that only moves primitives, or NULL for any other plan. */
static char *carry_out_moves(const char *cib, const xmlDoc *plan)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(cib);
	const xmlNode *root = xmlDocGetRootElement(document), *actions = part_of(plan, "actions");

	if (may_have_circle(root, actions)) {
		return NULL;
	}
	VRMS_XML_FOR_EACH (at, actions, NULL) {
		const char *id = vrms_xml_get(at, "resource") ?: "";
		xmlNode *target = histories_of(root, vrms_xml_get(at, "dest"));
		xmlNode *history = vrms_xml_find(histories_of(root, vrms_xml_get(at, "source")),
						 "lrm_resource", "id", id);

		if (!(vrms_xml_has(at, "action", "migrate") ||
		      vrms_xml_has(at, "action", "move")) ||
		    vrms_xml_has(at, "blocked", "true") || history == NULL || target == NULL) {
			return NULL;
		}
		vrms_xml_remove(vrms_xml_find(target, "lrm_resource", "id", id));
		xmlUnlinkNode(history);
		xmlAddChild(target, history);
	}
	return root == NULL ? NULL : vrms_xml_print_document(document, 0);
}

/* crm_simulate plans fifty migrations forty times faster than it carries them out.  So this moves
 * the resources' histories itself, and returns true if the scheduler is content with the result. */
static bool settles_by_moves(const char *cib, struct vrms_simulation *simulation)
{
	char *moved VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_scheduler_run(cib, VRMS_SCHEDULER_PLAN, simulation, NULL) == 0) {
		moved = carry_out_moves(cib, simulation->outputs[0]);
	}
	simulation->is_stable =
	    moved != NULL &&
	    simulate_transition(moved, NULL, 0, false, VRMS_SCHEDULER_MS, simulation, NULL) == 0 &&
	    has_no_effect(simulation->outputs[1]);
	return simulation->is_stable;
}

int vrms_scheduler_run_moves(const char *prepared, enum vrms_scheduler_depth depth,
			     struct vrms_simulation *simulation, struct vrms_error *error)
{
	if (settles_by_moves(prepared, simulation)) {
		return 0;
	}
	vrms_simulation_done(simulation);
	return vrms_scheduler_run(prepared, depth, simulation, error);
}

int vrms_scheduler_settle(const char *prepared, const char *const *lost, int count,
			  struct vrms_simulation *simulation, struct vrms_error *error)
{
	const char **members VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)count + 1, sizeof(*members));

	for (int i = 0; i < count; i++) {
		members[i] = lost[i];
	}
	char *reduced VRMS_CLEANUP(vrms_freep) = lose_remote_hosts(prepared, members, &count);

	return run_transitions(reduced ?: prepared, members, count, VRMS_SCHEDULER_SETTLE,
			       simulation, error);
}

/* ---- reading the result */

static const xmlNode *final_resources(const struct vrms_simulation *simulation)
{
	return resources_of(simulation->outputs[simulation->output_count - 1],
			    "revised_cluster_status");
}

/* The instance has no id if the element is not a <resource>. */
static struct vrms_instance read_instance(const xmlNode *at)
{
	if (!vrms_xml_is_named(at, "resource")) {
		return (struct vrms_instance){0};
	}
	return (struct vrms_instance){.id = vrms_xml_get(at, "id"),
				      .group = vrms_xml_is_named(at->parent, "group")
						   ? vrms_xml_get(at->parent, "id")
						   : NULL,
				      .host = vrms_xml_get(vrms_xml_child(at, "node"), "name")};
}

size_t vrms_simulation_instances(const struct vrms_simulation *simulation,
				 struct vrms_instance **ret_instances)
{
	const xmlNode *resources = final_resources(simulation);
	size_t count = 0;

	*ret_instances = NULL;
	for (const xmlNode *at = resources; at != NULL; at = vrms_xml_walk(resources, at)) {
		struct vrms_instance instance = read_instance(at);

		if (instance.id != NULL) {
			*VRMS_APPEND(*ret_instances, count) = instance;
		}
	}
	return count;
}

/* The sum of a primitive's instances in one status. */
struct tally {
	int instances, orphans;
	int active; /* A promoted instance counts twice, so that a demotion is seen. */
	bool is_device, is_vm, is_promoted;
	const char *group;
};

static struct tally count_instances(const xmlNode *resources, const char *id)
{
	struct tally tally = {0};
	size_t length = strlen(id);

	for (const xmlNode *at = resources; at != NULL; at = vrms_xml_walk(resources, at)) {
		struct vrms_instance instance = read_instance(at);

		if (instance.id == NULL || strncmp(instance.id, id, length) != 0 ||
		    strcspn(instance.id, ":") != length) {
			continue;
		}
		bool is_promoted =
		    vrms_xml_has(at, "role", "Promoted") || vrms_xml_has(at, "role", "Master");
		const char *agent = vrms_xml_get(at, "resource_agent") ?: "";
		const char *type = strrchr(agent, ':');

		tally.instances++;
		tally.orphans += vrms_xml_has(at, "orphaned", "true");
		tally.active += instance.host != NULL ? 1 + is_promoted : 0;
		tally.is_promoted |= instance.host != NULL && is_promoted;
		tally.is_device = strncmp(agent, "stonith:", 8) == 0;
		tally.is_vm = type != NULL && vrms_cib_is_vm_agent(type + 1);
		tally.group = instance.group;
	}
	return tally;
}

static enum vrms_action_kind kind_of(const char *verb)
{
	static const char *const verbs[] = {"start", "promote", "reload", "migrate", "demote"};

	for (enum vrms_action_kind kind = 0; kind <= VRMS_ACTION_DEMOTE; kind++) {
		if (strcmp(verb, verbs[kind]) == 0) {
			return kind;
		}
	}
	return strcmp(verb, "re-promote") == 0 ? VRMS_ACTION_DEMOTE : VRMS_ACTION_STOP;
}

/* Source: rsc_action_default() and rsc_action_item_xml() in Pacemaker's pcmk_output.c. */
static struct vrms_action read_action(const struct vrms_simulation *simulation, xmlNode *at)
{
	const char *instance = vrms_xml_get(at, "resource") ?: "?";
	const char *verb = vrms_xml_get(at, "action") ?: "?";
	char *id VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(strndup(instance, strcspn(instance, ":")));
	const xmlNode *end = final_resources(simulation);
	struct tally first =
	    count_instances(resources_of(simulation->outputs[0], "cluster_status"), id);
	const xmlNode *nodes =
	    vrms_xml_child(part_of(simulation->outputs[0], "cluster_status"), "nodes");
	const xmlNode *node = vrms_xml_find(nodes, "node", "name", id);
	struct tally last = count_instances(end, id);
	bool has_fewer = end != NULL && last.active < first.active;

	vrms_xml_set(at, "id", id); /* The document owns all texts of an action. */
	return (struct vrms_action){
	    .kind = kind_of(verb),
	    .verb = verb,
	    .id = vrms_xml_get(at, "id") ?: instance,
	    .instance = instance,
	    .group = first.group ?: "",
	    .host = vrms_xml_get(at, "source") ?: vrms_xml_get(at, "node") ?: "",
	    .target = vrms_xml_get(at, "dest") ?: "",
	    .is_blocked = vrms_xml_has(at, "blocked", "true"),
	    .is_device = first.is_device,
	    .is_guest = vrms_xml_get(node, "id_as_resource") != NULL,
	    .is_orphan = first.orphans > 0 && first.orphans == first.instances,
	    .is_outage = has_fewer && !first.is_device,
	    .is_vm = first.is_vm,
	    .keeps_role = last.active > 0 && (last.is_promoted || !first.is_promoted),
	};
}

size_t vrms_simulation_actions(struct vrms_simulation *simulation, struct vrms_action **ret_actions)
{
	struct vrms_action fence = {VRMS_ACTION_FENCE, "fence",     .id = "",
				    .instance = "",    .group = "", .target = ""};
	size_t count = 0;

	*ret_actions = NULL;
	for (int i = 0; i < simulation->output_count; i++) {
		const xmlDoc *output = simulation->outputs[i];

		VRMS_XML_FOR_EACH (at, part_of(output, "transition"), "fencing_action") {
			fence.host = vrms_xml_get(at, "target") ?: "";
			*VRMS_APPEND(*ret_actions, count) = fence;
		}
		VRMS_XML_FOR_EACH (at, part_of(output, "actions"), "rsc_action") {
			*VRMS_APPEND(*ret_actions, count) = read_action(simulation, at);
		}
	}
	return count;
}
