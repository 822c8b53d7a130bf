/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/destination.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>
#include <sys/param.h>

#include "agents/vm/vm_peers.h"
#include "common/xml.h"

enum {
	TEXT_BYTES = 2048,
	ASK_PERCENT = 25,
	SEARCH_PERCENT = 40,
	ASK_DOWN_MS = 3000,
	RECENT_S = 300,
};

#define AFTER_FENCE "after-fence" /* in the place of a transition key */

/* In these XPaths the first argument is the resource, and the second one is a host. */
#define RECORD     VRMS_CIB_RECORD_XPATH(VRMS_CIB_MIGRATION_PREFIX)
#define FAILURE    VRMS_CIB_RECORD_XPATH(VRMS_CIB_FAILED_MIGRATION_PREFIX)
#define NODE_STATE "/cib/status/node_state[@uname='%2$s']"
#define HISTORY    "/lrm/*/lrm_resource[@id='%1$s']/lrm_rsc_op"
#define ACTIONS    "/cib/status/node_state" HISTORY
#define TARGET     NODE_STATE " | " NODE_STATE HISTORY "[@id='%1$s_last_0']"
/* The history keeps the migrate_from of an earlier migration, but with a later or a pending stop
 * beside it. */
#define ARRIVAL_HOST                                                    \
	ACTIONS "[@operation='migrate_from'][@rc-code='0']"             \
		"[not(../lrm_rsc_op[@interval='0']/@call-id>@call-id)]" \
		"[not(../lrm_rsc_op[@interval='0'][@op-status='-1'])]/ancestor::node_state/@uname"
#define DEPARTURES ACTIONS "[@operation='migrate_to'][@op-status!='-1']"
/* While the source's stop is pending, the scheduler disregards the migrate_to before it, and finds
 * the VM active on both hosts (unpack_migrate_to_success()).  This selects a recent migrate_from
 * that is the host's last operation, and whose source has been lost in that state. */
#define ARRIVAL_WITHOUT_STOP                                                         \
	NODE_STATE HISTORY                                                           \
	    "[@operation='migrate_from'][@rc-code='0'][not(../*/@call-id>@call-id)]" \
	    "[@last-rc-change>%3$lld][not(@migrate_source=" ACTIONS                  \
	    "[@id='%1$s_last_0'][@op-status!='-1']"                                  \
	    "/ancestor::node_state/@uname)]"

static const xmlNode *find(const xmlDoc *answer, const char *name)
{
	return vrms_xml_child(xmlDocGetRootElement(answer), name);
}

static const char *last_key(const xmlDoc *target)
{
	return vrms_xml_get(find(target, "lrm_rsc_op"), "transition-key");
}

/* A fence erases the host's history, so a remote host that has one is in use, whatever its mark
 * says.  A member keeps its history when it shuts down. */
static bool is_down(const xmlDoc *target)
{
	const xmlNode *state = find(target, "node_state");

	return state != NULL && vrms_cib_state_is_down(state) &&
	       (!vrms_cib_state_is_remote(state) || last_key(target) == NULL);
}

bool vrms_vm_destination_record(const struct vrms_vm *vm, const char *target, bool is_copying)
{
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, TARGET, vm->call->instance, target);
	const char *key = last_key(answer) ?: is_down(answer) ? AFTER_FENCE : "none";

	return answer != NULL &&
	       vrms_vm_cluster_record(vm, VRMS_CIB_MIGRATION_PREFIX,
				      VRMS_ARGV("source", vm->call->node, "target", target, "key",
						key, "spared", "false", "copying",
						is_copying ? "true" : "false"));
}

void vrms_vm_destination_clear(const struct vrms_vm *vm)
{
	vrms_vm_cluster_delete(vm, RECORD " | " FAILURE, vm->call->instance);
}

void vrms_vm_destination_close(const struct vrms_vm *vm)
{
	char xml[TEXT_BYTES], xpath[TEXT_BYTES];

	(void)snprintf(xml, sizeof(xml), "<lrm_rsc_op id='%s_migrate_to_0' operation='stop'/>",
		       vm->call->instance);
	(void)snprintf(xpath, sizeof(xpath),
		       NODE_STATE HISTORY
		       "[@operation='migrate_to'][@rc-code='0'][@migrate_target=" ARRIVAL_HOST "]",
		       vm->call->instance, vm->call->node);
	(void)vrms_vm_cluster_change(vm, "--modify", xml, xpath);
}

/* Other agents leave their migrate_to in the history, with the effect that the header describes.
 * One that a stop has superseded says nothing else.  Beside any other one the record stays, for the
 * stop. */
void vrms_vm_destination_clear_if_here(const struct vrms_vm *vm)
{
	vrms_vm_cluster_delete(vm,
			       RECORD "[@target='%2$s' or @source='%2$s'][not(" DEPARTURES
				      "[not(" VRMS_CIB_IS_SUPERSEDED ")])]"
				      " | " DEPARTURES "[" VRMS_CIB_IS_SUPERSEDED "]"
				      " | " FAILURE "[@source!='%2$s']",
			       vm->call->instance, vm->call->node);
}

bool vrms_vm_destination_is_unsettled(const struct vrms_vm *vm, char ret_target[VRMS_VM_NODE_BYTES])
{
	const char *id = vm->call->instance;
	xmlDoc *before VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, RECORD " | " FAILURE " | " ARRIVAL_WITHOUT_STOP, id,
				   vm->call->node, (long long)vrms_clock_date_s() - RECENT_S);

	if (vm->has_run_here && find(before, "lrm_rsc_op") != NULL) {
		(void)snprintf(ret_target, VRMS_VM_NODE_BYTES, "%s", vm->call->node);
		return vrms_vm_destination_record(vm, vm->call->node, false);
	}
	if (find(before, VRMS_CIB_RECORD) == NULL) {
		return false;
	}
	/* The agent of release 0.2.0 does not delete the record in migrate_from. */
	vrms_vm_cluster_delete(vm,
			       FAILURE "[not(" RECORD ")] | " RECORD "[@target=" ARRIVAL_HOST "]",
			       id);
	xmlDoc *after VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, RECORD "[not(@spared='true')]", id);
	const char *target = vrms_xml_get(find(after, VRMS_CIB_RECORD), "target");

	(void)snprintf(ret_target, VRMS_VM_NODE_BYTES, "%s", target ?: "");
	return target != NULL;
}

/* A remote host whose connection is stopped has kept its VMs.  A host that is down is usually off,
 * but a member on which Pacemaker was stopped looks the same. */
static bool may_run_on(struct vrms_vm *vm, const char *name, const xmlNode *record)
{
	xmlDoc *target VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, TARGET, vm->call->instance, name);
	bool is_removed = target != NULL && find(target, "node_state") == NULL;
	bool is_probed = last_key(target) != NULL && !vrms_xml_has(record, "key", last_key(target));

	if (is_removed || is_probed ||
	    (is_down(target) && !vrms_xml_has(record, "key", AFTER_FENCE))) {
		int64_t until_ms = vrms_vm_share_up_to_ms(vm, ASK_PERCENT, ASK_DOWN_MS);

		return vrms_vm_is_active_on(vm, name, until_ms) > 0;
	}
	return vrms_vm_is_active_on(vm, name, vrms_vm_share_ms(vm, ASK_PERCENT)) != 0;
}

bool vrms_vm_destination_search(struct vrms_vm *vm, bool skips_down,
				char ret_host[VRMS_VM_NODE_BYTES])
{
	xmlDoc *hosts VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, "/cib/status/node_state");
	int64_t last_ms = vrms_vm_share_ms(vm, SEARCH_PERCENT);

	VRMS_XML_FOR_EACH (state, xmlDocGetRootElement(hosts), "node_state") {
		const char *name = vrms_xml_get(state, "uname") ?: vm->call->node;

		if (strcasecmp(name, vm->call->node) != 0 &&
		    !(skips_down && vrms_cib_state_is_down(state)) &&
		    vrms_vm_is_active_on(vm, name, MIN(last_ms, vrms_vm_now_ms(vm) + ASK_DOWN_MS)) >
			0) {
			(void)snprintf(ret_host, VRMS_VM_NODE_BYTES, "%s", name);
			return true;
		}
	}
	return false;
}

int vrms_vm_destination_check(struct vrms_vm *vm, xmlDoc *answer,
			      char ret_target[VRMS_VM_NODE_BYTES], struct vrms_error *error)
{
	const xmlNode *record = find(answer, VRMS_CIB_RECORD);
	const char *name = vrms_xml_get(record, "target");

	if (name == NULL) {
		return 0;
	}
	if (strcasecmp(name, vm->call->node) != 0 && may_run_on(vm, name, record)) {
		(void)snprintf(ret_target, VRMS_VM_NODE_BYTES, "%s", name);
	} else if (vrms_vm_destination_search(vm, true, ret_target)) {
		(void)vrms_vm_destination_record(vm, ret_target, false);
	} else {
		vrms_vm_cluster_delete(vm, RECORD, vm->call->instance);
		return 0;
	}
	return vrms_error_set(
	    error, -EBUSY,
	    "\"%s\" may run on host \"%s\" after an unfinished migration, and is "
	    "not started until Pacemaker has probed%s that host; see vrms_failures(7)",
	    vrms_vm_name(vm), ret_target,
	    vrms_xml_has(record, "key", AFTER_FENCE) ? "" : " or fenced");
}
