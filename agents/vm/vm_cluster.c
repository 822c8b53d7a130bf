/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_cluster.h"

#include <libxml/parser.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "agents/vm/vm_hold.h"
#include "agents/vm/vm_obstacle.h"
#include "common/xml.h"

enum { QUERY_MS = 3000, XPATH_BYTES = 2048 };

#define REMOTE_FAILURE "_last_failure_0"

/* The answer lists these elements without their children, in the order of the CIB, so a shutdown
 * attribute follows its <node_state> (cib_process_xpath() in Pacemaker's lib/cib/cib_ops.c). */
#define XPATH                                                                                    \
	"/cib | /cib/status/node_state"                                                          \
	" | /cib/status/node_state/transient_attributes/*/nvpair[@name='shutdown'][@value!='0']" \
	" | /cib/status/node_state/lrm/*/lrm_resource[@type='remote']"                           \
	"[@id=/cib/configuration/resources//primitive/@id]"                                      \
	"/lrm_rsc_op[@id=concat(../@id,'" REMOTE_FAILURE "')]"                                   \
	" | /cib/configuration/constraints/*[@id='" VRMS_VM_MOVE_PREFIX "%s']"                   \
	" | /cib/configuration/resources//*[@id='" VRMS_VM_HOLD_PREFIX "%s']/rule/date_expression"

static xmlDoc *query(const struct vrms_vm *vm)
{
	char xpath[XPATH_BYTES];
	const char *const argv[] = {"cibadmin", "--query", "--no-children", "--xpath", xpath, NULL};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = QUERY_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_error ignored;

	(void)snprintf(xpath, sizeof(xpath), XPATH, vm->call->instance, vm->call->instance);
	if (vm->host->run_program(vm->host->context, &spec, &result, &ignored) < 0 ||
	    result.exit_code != 0) {
		return NULL;
	}
	return xmlReadMemory(result.output, (int)strlen(result.output), "cibadmin", NULL,
			     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING |
				 XML_PARSE_NOBLANKS);
}

/* Since Pacemaker 2.1.7 "in_ccm" and "crmd" hold a time, or 0, in place of a word. */
static bool is_up(const xmlNode *state, const char *name, const char *word)
{
	const char *value = vrms_xml_get(state, name) ?: "";

	return strcmp(value, word) == 0 || strtoll(value, NULL, 10) > 0;
}

static bool is_remote(const xmlNode *state)
{
	return vrms_xml_has(state, "remote_node", "true");
}

static bool is_online(const xmlNode *state)
{
	return is_up(state, "in_ccm", "true") &&
	       (is_remote(state) || is_up(state, "crmd", "online"));
}

static bool is_leaving(const xmlNode *state)
{
	return state->next != NULL && vrms_xml_is_named(state->next, "nvpair");
}

/* The first element of that name with the same value of the attribute as `like`, or NULL. */
static const xmlNode *find_same(const xmlNode *answer, const xmlNode *like, const char *attribute)
{
	const char *name = (const char *)like->name;
	const xmlNode *at = vrms_xml_child(answer, name);

	while (at != NULL && !vrms_xml_has(at, attribute, vrms_xml_get(like, attribute))) {
		at = vrms_xml_next(at, name);
	}
	return at;
}

/* A remote node stays "in_ccm" until it is fenced; its loss shows as a new failure of its
 * connection resource, which has the node's name. */
static bool has_lost_connection(const xmlNode *first, const xmlNode *now, const xmlNode *state)
{
	char id[VRMS_VM_NODE_BYTES + sizeof(REMOTE_FAILURE)];

	(void)snprintf(id, sizeof(id), "%s" REMOTE_FAILURE, vrms_xml_get(state, "id") ?: "");
	for (const xmlNode *op = vrms_xml_child(now, "lrm_rsc_op"); op != NULL;
	     op = vrms_xml_next(op, "lrm_rsc_op")) {
		if (vrms_xml_has(op, "id", id) &&
		    find_same(first, op, "transition-magic") == NULL) {
			return true;
		}
	}
	return false;
}

/* A node that has been fenced looks like one that has left cleanly.  But a node can leave cleanly
 * only if it had asked to before this transition was planned. */
static bool is_lost(const xmlNode *first, const xmlNode *now, const xmlNode *state)
{
	const xmlNode *before = find_same(first, state, "id");

	if (before == NULL || !is_online(before)) {
		return false;
	}
	if (is_remote(state)) {
		return has_lost_connection(first, now, state);
	}
	return !is_online(state) &&
	       (!is_leaving(before) || vrms_xml_has(state, "expected", "member"));
}

static void read_answer(const struct vrms_vm *vm, const xmlNode *now,
			struct vrms_vm_cluster *cluster)
{
	const xmlNode *first = xmlDocGetRootElement(cluster->first);
	bool has_quorum = vrms_xml_has(vrms_xml_child(now, "cib"), "have-quorum", "1");
	bool does_one_leave = false, does_one_stay = false;

	*cluster = (struct vrms_vm_cluster){
	    .first = cluster->first,
	    .has_move_constraint = vrms_xml_child(now, "rsc_location") != NULL,
	};
	(void)snprintf(cluster->hold_end, sizeof(cluster->hold_end), "%s",
		       vrms_xml_get(vrms_xml_child(now, "date_expression"), "end") ?: "");
	for (const xmlNode *state = vrms_xml_child(now, "node_state"); state != NULL;
	     state = vrms_xml_next(state, "node_state")) {
		const char *name = vrms_xml_get(state, "uname") ?: "?";

		does_one_leave = does_one_leave || is_leaving(state);
		does_one_stay = does_one_stay || (is_online(state) && !is_leaving(state));
		if (strcasecmp(name, vm->call->migrate_source) != 0 && has_quorum &&
		    is_lost(first, now, state)) {
			(void)snprintf(cluster->lost_node, sizeof(cluster->lost_node), "%s", name);
		}
	}
	cluster->is_everybody_leaving = does_one_leave && !does_one_stay;
}

static void poll_once(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	xmlDoc *answer = query(vm);

	if (answer == NULL) {
		return;
	}
	cluster->first = cluster->first ?: answer;
	read_answer(vm, xmlDocGetRootElement(answer), cluster);
	if (answer != cluster->first) {
		xmlFreeDoc(answer);
	}
}

void vrms_vm_cluster_poll(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	bool was_lost = cluster->lost_node[0] != '\0';

	poll_once(vm, cluster);
	/* The controller writes a node's state and the loss of quorum in separate updates. */
	if (!was_lost && cluster->lost_node[0] != '\0') {
		poll_once(vm, cluster);
	}
}

const char *vrms_vm_cluster_obstacle(const struct vrms_vm *vm)
{
	const char *const argv[] = {"cibadmin", "--query", NULL};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = QUERY_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_error ignored;
	bool is_read = vm->host->run_program(vm->host->context, &spec, &result, &ignored) == 0 &&
		       result.exit_code == 0;

	return vrms_vm_hold_obstacle(is_read ? result.output : NULL, vm->call->instance,
				     vm->call->migrate_source);
}

void vrms_vm_cluster_done(struct vrms_vm_cluster *cluster)
{
	xmlFreeDoc(cluster->first);
	cluster->first = NULL;
}
