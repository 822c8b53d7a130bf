/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>
#include <sys/param.h>

#include "agents/libexec.h"
#include "agents/vm/vm_hold.h"
#include "agents/vm/vm_obstacle.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_site.h"

enum { QUERY_MS = 3000, CIBADMIN_PERCENT = 50, CIBADMIN_MS_MAX = 20000, XPATH_BYTES = 2048 };

#define REMOTE_FAILURE "_last_failure_0"

/* The answer lists these elements without their children, in the order of the CIB, so a shutdown
 * attribute follows its <node_state> (cib_process_xpath() in Pacemaker's lib/cib/cib_ops.c).
 * The standby of "vrms site off" counts as such an attribute. */
#define XPATH                                                                                    \
	"/cib | /cib/status/node_state"                                                          \
	" | /cib/status/node_state/transient_attributes/*/nvpair[@name='shutdown'][@value!='0']" \
	" | " VRMS_CIB_SITE_XPATH "/nvpair"                                                      \
	" | /cib/status/node_state/lrm/*/lrm_resource[@type='remote']"                           \
	"[@id=/cib/configuration/resources//primitive/@id]"                                      \
	"/lrm_rsc_op[@id=concat(../@id,'" REMOTE_FAILURE "')]"                                   \
	" | /cib/configuration/constraints/*[@id='" VRMS_CIB_MOVE_PREFIX "%s']"                  \
	" | /cib/configuration/constraints/*/rule/*[@id='" VRMS_CIB_MOVE_PREFIX "%s-auto']"      \
	" | /cib/configuration/resources//*[@id='" VRMS_CIB_ABORT_PREFIX                         \
	"%s']/rule/date_expression"

int64_t vrms_vm_cluster_limit_ms(const struct vrms_vm *vm)
{
	int64_t end_ms = vrms_vm_share_up_to_ms(vm, CIBADMIN_PERCENT, CIBADMIN_MS_MAX);

	return MAX(1, end_ms - vrms_vm_now_ms(vm));
}

int vrms_vm_cluster_query(const struct vrms_vm *vm, const char *xpath, int64_t timeout_ms,
			  struct vrms_child_result *answer, struct vrms_error *error)
{
	const struct vrms_cibadmin_query request = {.xpath = xpath,
						    .no_children = xpath != NULL,
						    .timeout_ms = timeout_ms,
						    .run = vm->host->run_program,
						    .context = vm->host->context};

	return vrms_cibadmin_query(&request, answer, error);
}

static int change_status(const struct vrms_vm *vm, const char *option, const char *text,
			 struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char program[PATH_MAX];

	vrms_libexec_path("vm-cib-status", program);
	int rc = vrms_vm_run_program(vm, VRMS_ARGV(program, option, text),
				     vrms_vm_cluster_limit_ms(vm), &result, error);

	if (rc < 0 || result.exit_code == 0) {
		return rc;
	}
	return vrms_error_set(error, -EIO, "%s", result.errors);
}

int vrms_vm_cluster_modify(const struct vrms_vm *vm, const char *xml, struct vrms_error *error)
{
	return change_status(vm, "--modify", xml, error);
}

int vrms_vm_cluster_delete(const struct vrms_vm *vm, const char *xpath, struct vrms_error *error)
{
	return change_status(vm, "--delete", xpath, error);
}

static bool is_leaving(const xmlNode *state)
{
	return vrms_xml_is_named(state->next, "nvpair");
}

/* The first element of that name with the same value of the attribute as `like`, or NULL. */
static const xmlNode *find_same(const xmlNode *answer, const xmlNode *like, const char *attribute)
{
	return vrms_xml_find(answer, (const char *)like->name, attribute,
			     vrms_xml_get(like, attribute));
}

/* A remote node stays "in_ccm" until it is fenced; its loss shows as a new failure of its
 * connection resource, which has the node's name. */
static bool has_lost_connection(const xmlNode *first, const xmlNode *now, const xmlNode *state)
{
	char id[VRMS_VM_NODE_BYTES + sizeof(REMOTE_FAILURE)];

	(void)snprintf(id, sizeof(id), "%s" REMOTE_FAILURE, vrms_xml_get(state, "id") ?: "");
	VRMS_XML_FOR_EACH (op, now, "lrm_rsc_op") {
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

	if (before == NULL || !vrms_cib_state_is_online(before)) {
		return false;
	}
	if (vrms_cib_state_is_remote(state)) {
		return has_lost_connection(first, now, state);
	}
	return !vrms_cib_state_is_online(state) &&
	       (!is_leaving(before) || vrms_xml_has(state, "expected", "member"));
}

/* A member was online when the migration was planned.  A remote host can still be marked as fenced
 * then: Pacemaker may start its connection in the same transition, and the mark stays for good if
 * the connection outlasts a fence.  So only a loss since the first query counts for it. */
static bool is_fenced_target(const struct vrms_vm *vm, const xmlNode *first, const xmlNode *now,
			     const xmlNode *state)
{
	return strcasecmp(vrms_xml_get(state, "uname") ?: "?", vm->call->migrate_target ?: "") ==
		   0 &&
	       vrms_cib_state_is_down(state) &&
	       (!vrms_cib_state_is_remote(state) || is_lost(first, now, state));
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
	    .is_automatic =
		vrms_xml_find(now, "expression", "value", vm->call->migrate_target ?: "") != NULL,
	};
	(void)snprintf(cluster->hold_end, sizeof(cluster->hold_end), "%s",
		       vrms_xml_get(vrms_xml_child(now, "date_expression"), "end") ?: "");
	VRMS_XML_FOR_EACH (state, now, "node_state") {
		const char *name = vrms_xml_get(state, "uname") ?: "?";
		bool is_fenced = is_fenced_target(vm, first, now, state);

		cluster->is_target_fenced = cluster->is_target_fenced || is_fenced;
		does_one_leave = does_one_leave || is_leaving(state);
		does_one_stay =
		    does_one_stay || (vrms_cib_state_is_online(state) && !is_leaving(state));
		if (strcasecmp(name, vm->call->migrate_source) != 0 && has_quorum &&
		    (is_fenced || is_lost(first, now, state))) {
			(void)snprintf(cluster->lost_node, sizeof(cluster->lost_node), "%s", name);
		}
	}
	cluster->is_everybody_leaving = does_one_leave && !does_one_stay;
}

static void poll_once(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), XPATH, vm->call->instance, vm->call->instance,
		       vm->call->instance);
	int rc = vrms_vm_cluster_query(vm, xpath, QUERY_MS, &result, NULL);
	xmlDoc *answer = rc == 0 ? vrms_xml_parse(result.output) : NULL;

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
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_vm_cluster_query(vm, NULL, QUERY_MS, &result, NULL);

	return vrms_vm_hold_obstacle(rc == 0 ? result.output : NULL, vm->call->instance,
				     vm->call->migrate_source);
}

void vrms_vm_cluster_done(struct vrms_vm_cluster *cluster)
{
	xmlFreeDoc(VRMS_TAKE(cluster->first));
}
