/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/cluster.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>
#include <sys/param.h>

#include "agents/libexec.h"
#include "common/field.h"
#include "common/log.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_site.h"
#include "pacemaker/cibadmin.h"

enum {
	QUERY_MS = 3000,
	POLL_MS = 400,
	REMOTE_POLL_MS = 5000,
	UNCHANGED_POLL_MS = 2000,
	CIBADMIN_PERCENT = 50,
	CIBADMIN_MS_MAX = 20000,
	XPATH_BYTES = 4096
};

#define REMOTE_FAILURE "_last_failure_0"

/* The answer lists these elements without their children, in the order of the CIB, so a node's
 * attributes follow its <node_state> (cib_process_xpath() in Pacemaker's lib/cib/cib_ops.c). */
#define XPATH                                                                                    \
	"/cib | /cib/status/node_state | /cib/status/node_state/transient_attributes/*/nvpair"   \
	" | " VRMS_CIB_SITE_XPATH " | /cib/status/node_state/lrm/*/lrm_resource[@type='remote']" \
	"[@id=/cib/configuration/resources//primitive/@id]"                                      \
	"/lrm_rsc_op[@id=concat(../@id,'" REMOTE_FAILURE "')]"                                   \
	" | /cib/configuration/crm_config/*/nvpair[starts-with(@name,'vrms-migrate-')]"          \
	" | /cib/configuration/constraints/*[@id='" VRMS_CIB_MOVE_PREFIX "%1$s']"                \
	" | /cib/configuration/constraints/*/rule/*[@id='" VRMS_CIB_MOVE_PREFIX "%1$s-auto']"    \
	" | /cib/status/node_state/lrm/*/lrm_resource[@id='%2$s'][@type='remote']/lrm_rsc_op"    \
	"[@operation='migrate_to'][@op-status='-1' or not(../lrm_rsc_op/@call-id>@call-id)]"     \
	" | " VRMS_CIB_RECORD_XPATH(VRMS_CIB_FAILED_MIGRATION_PREFIX) "[@time>%3$lld]"

/* Returns how long a cibadmin may take whose result the action needs. */
static int64_t limit_ms(const struct vrms_vm *vm)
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

xmlDoc *vrms_vm_cluster_select(const struct vrms_vm *vm, const char *format, ...)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_error error = {.text = ""};
	/* cibadmin fails without a match, and prints a single one as the root. */
	char xpath[XPATH_BYTES] = "/cib | /cib/status | ";
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(xpath + strlen(xpath), sizeof(xpath) - strlen(xpath), format, arguments);
	va_end(arguments);
	if (vrms_vm_cluster_query(vm, xpath, limit_ms(vm), &result, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: the CIB cannot be searched: %s", vm->call->instance,
			 error.text);
		return NULL;
	}
	return vrms_xml_parse(result.output);
}

bool vrms_vm_cluster_change(const struct vrms_vm *vm, const char *option, const char *text,
			    const char *more)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_error error = {.text = ""};
	char program[PATH_MAX];

	vrms_libexec_path("vm-cib-status", program);
	int rc = vrms_vm_run_program(vm, VRMS_ARGV(program, option, text, more), limit_ms(vm),
				     &result, &error);

	if (rc < 0 || result.exit_code != 0) {
		vrms_log(LOG_NOTICE, "%s: the CIB cannot be changed: %s", vm->call->instance,
			 rc < 0 ? error.text : result.errors);
		return false;
	}
	return true;
}

bool vrms_vm_cluster_record(const struct vrms_vm *vm, const char *prefix,
			    const char *const *attributes)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new(VRMS_CIB_RECORD);
	xmlNode *record = xmlDocGetRootElement(document);
	char id[XPATH_BYTES];

	(void)snprintf(id, sizeof(id), "%s%s", prefix, vm->call->instance);
	bool is_whole = vrms_xml_set(record, "id", id);

	for (; is_whole && attributes[0] != NULL; attributes += 2) {
		is_whole = vrms_xml_set(record, attributes[0], attributes[1]);
	}
	char *text VRMS_CLEANUP(vrms_freep) = is_whole ? vrms_xml_print(record, 0) : NULL;

	return text != NULL && vrms_vm_cluster_change(vm, "--modify", text, NULL);
}

void vrms_vm_cluster_delete(const struct vrms_vm *vm, const char *format, ...)
{
	char xpath[XPATH_BYTES];
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(xpath, sizeof(xpath), format, arguments);
	va_end(arguments);
	(void)vrms_vm_cluster_change(vm, "--delete", xpath, NULL);
}

/* The only set of attributes in the answer is the standby of "vrms site off". */
static bool is_leaving(const xmlNode *state)
{
	for (const xmlNode *at = state->next; at != NULL && !vrms_xml_is_named(at, "node_state");
	     at = at->next) {
		if (vrms_xml_is_named(at, "instance_attributes") ||
		    (vrms_xml_has(at, "name", "shutdown") && !vrms_xml_has(at, "value", "0"))) {
			return true;
		}
	}
	return false;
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
static bool is_fenced_since(const xmlNode *first, const xmlNode *now, const xmlNode *state)
{
	return vrms_cib_state_is_down(state) &&
	       (!vrms_cib_state_is_remote(state) || is_lost(first, now, state));
}

static void read_attributes(const struct vrms_vm *vm, const xmlNode *now,
			    struct vrms_vm_cluster *cluster)
{
	/* A resource that keeps failing must not keep a large VM from ever arriving. */
	const char *reason = vrms_xml_get(vrms_xml_child(now, VRMS_CIB_RECORD), "reason") ?: "";
	bool has_given_way = strstr(reason, VRMS_VM_RECOVERY_WAITS) != NULL, is_source = false;

	VRMS_XML_FOR_EACH (at, now, NULL) {
		const char *name = vrms_xml_get(at, "name") ?: "",
			   *value = vrms_xml_get(at, "value") ?: "";

		if (vrms_xml_is_named(at, "node_state")) {
			is_source = vrms_xml_has(at, "uname", vm->call->node);
		} else if (vrms_starts_with(name, "#health")) {
			cluster->is_source_red |= is_source && strcmp(value, "red") == 0;
		} else if (vrms_starts_with(name, "fail-count-") && !has_given_way) {
			const xmlNode *before =
			    find_same(xmlDocGetRootElement(cluster->first), at, "id");

			cluster->has_new_failure |= !vrms_xml_has(before, "value", value);
		}
	}
}

static void read_answer(const struct vrms_vm *vm, const xmlNode *now,
			struct vrms_vm_cluster *cluster)
{
	const xmlNode *first = xmlDocGetRootElement(cluster->first);
	bool has_quorum = vrms_xml_has(vrms_xml_child(now, "cib"), "have-quorum", "1");
	bool does_one_leave = false, does_one_stay = false;

	*cluster = (struct vrms_vm_cluster){
	    .first = cluster->first,
	    .due_ms = cluster->due_ms,
	    .follower = cluster->follower,
	    .online_count = cluster->online_count,
	    .is_connection_moving = vrms_xml_find(now, NULL, "operation", "migrate_to") != NULL,
	    .has_move_constraint = vrms_xml_child(now, "rsc_location") != NULL,
	    .is_automatic =
		vrms_xml_find(now, "expression", "value", vm->call->migrate_target ?: "") != NULL,
	};
	VRMS_XML_FOR_EACH (state, now, "node_state") {
		const char *name = vrms_xml_get(state, "uname") ?: "?";
		bool is_target = strcasecmp(name, vm->call->migrate_target ?: "") == 0;
		bool is_fenced = is_target && is_fenced_since(first, now, state);

		if (is_target) {
			cluster->is_target_fenced = is_fenced;
			cluster->is_target_leaving = is_leaving(state);
		}
		does_one_leave = does_one_leave || is_leaving(state);
		does_one_stay =
		    does_one_stay || (vrms_cib_state_is_online(state) && !is_leaving(state));
		if (strcasecmp(name, vm->call->migrate_source) != 0 && has_quorum &&
		    (is_fenced || is_lost(first, now, state))) {
			(void)snprintf(cluster->lost_node, sizeof(cluster->lost_node), "%s", name);
		}
	}
	cluster->is_everybody_leaving = does_one_leave && !does_one_stay;
	read_attributes(vm, now, cluster);
}

static int query_state(const struct vrms_vm *vm, int64_t timeout_ms, xmlDoc **ret_answer)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char xpath[XPATH_BYTES];
	int64_t spent_s = (vm->call->timeout_ms - vrms_ocf_call_left_ms(vm->call, 0)) / 1000;

	/* cppcheck-suppress invalidPrintfArgType_s ; it miscounts numbered arguments */
	(void)snprintf(xpath, sizeof(xpath), XPATH, vm->call->instance,
		       vm->call->migrate_target ?: "",
		       (long long)(vrms_clock_date_s() - spent_s - VRMS_VM_FAILURE_LIFE_S));
	int rc = vrms_vm_cluster_query(vm, xpath, timeout_ms, &result, NULL);

	*ret_answer = rc == 0 ? vrms_xml_parse(result.output) : NULL;
	return rc;
}

static void poll_once(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	xmlDoc *answer = NULL;
	/* The first answer has the properties, so a second attempt waits longer. */
	int rc = query_state(vm, cluster->lacks_properties ? limit_ms(vm) : QUERY_MS, &answer);

	if (answer == NULL) {
		vrms_cib_follower_done(&cluster->follower); /* The next poll needs no change. */
		cluster->lacks_properties =
		    cluster->first == NULL && (rc == -ETIMEDOUT || vrms_remote_is_this_host());
		return;
	}
	cluster->first = cluster->first ?: answer;
	read_answer(vm, xmlDocGetRootElement(answer), cluster);
	if (answer != cluster->first) {
		xmlFreeDoc(answer);
	}
}

bool vrms_vm_cluster_is_due(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	json_auto_t *hosts = vrms_remote_is_this_host() ? vrms_remote_hosts() : NULL;
	int online_count = 0;

	VRMS_EACH (host, hosts) {
		online_count += vrms_field_true(host, "online");
	}
	if (online_count == cluster->online_count &&
	    (vrms_vm_now_ms(vm) < cluster->due_ms ||
	     !vrms_cib_follower_has_news(&cluster->follower, UNCHANGED_POLL_MS))) {
		return false;
	}
	cluster->due_ms = vrms_vm_now_ms(vm) + (hosts == NULL ? POLL_MS : REMOTE_POLL_MS);
	cluster->online_count = online_count;
	return true;
}

void vrms_vm_cluster_poll(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	bool was_lost = cluster->lost_node[0] != '\0';

	(void)vrms_vm_cluster_is_due(vm, cluster); /* A poll outside a loop counts too. */
	poll_once(vm, cluster);
	/* The controller writes a node's state and the loss of quorum in separate updates. */
	if (!was_lost && cluster->lost_node[0] != '\0') {
		poll_once(vm, cluster);
	}
	cluster->due_ms = MAX(cluster->due_ms, vrms_vm_now_ms(vm) + POLL_MS);
}

void vrms_vm_cluster_await_properties(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	struct vrms_deadline deadline =
	    vrms_deadline_at(vm->call->clock, vrms_vm_now_ms(vm) + limit_ms(vm));

	do {
		vrms_vm_cluster_poll(vm, cluster);
	} while (cluster->lacks_properties && vrms_deadline_pause(&deadline, POLL_MS));
}

bool vrms_vm_cluster_has_changed(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster)
{
	static const char *const names[] = {"epoch", "dc-uuid", "id",    "in_ccm",
					    "crmd",  "join",    "value", "transition-magic"};
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = NULL;
	const xmlNode *old = vrms_xml_child(xmlDocGetRootElement(cluster->first), NULL);

	(void)query_state(vm, QUERY_MS, &answer);
	VRMS_XML_FOR_EACH (new, xmlDocGetRootElement(answer), NULL) {
		if (old == NULL) {
			return true;
		}
		for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
			if (strcmp(vrms_xml_get(old, names[i]) ?: "",
				   vrms_xml_get(new, names[i]) ?: "") != 0) {
				return true;
			}
		}
		old = vrms_xml_next(old, NULL);
	}
	return answer == NULL || old != NULL;
}

const char *vrms_vm_cluster_property(const struct vrms_vm_cluster *cluster, const char *name)
{
	return vrms_xml_get(vrms_xml_find(xmlDocGetRootElement(cluster->first), "nvpair", "name",
					  name),
			    "value");
}

struct vrms_cib *vrms_vm_cluster_read(const struct vrms_vm *vm)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_cib *cib = NULL;

	if (vrms_vm_cluster_query(vm, NULL, limit_ms(vm), &result, NULL) < 0 ||
	    vrms_cib_read(result.output, strlen(result.output), "cibadmin", &cib, NULL) < 0) {
		return NULL;
	}
	return cib;
}

const char *vrms_vm_cluster_obstacle(const struct vrms_vm *vm, const char *host)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = vrms_vm_cluster_read(vm);

	if (cib == NULL) {
		return "the CIB cannot be read";
	}
	return vrms_cib_refresh_obstacle(cib, vrms_cib_find_resource(cib, vm->call->instance),
					 vrms_cib_find_node(cib, host));
}

void vrms_vm_cluster_done(struct vrms_vm_cluster *cluster)
{
	xmlFreeDoc(VRMS_TAKE(cluster->first));
	vrms_cib_follower_done(&cluster->follower);
}
