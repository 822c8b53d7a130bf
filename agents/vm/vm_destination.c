/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_destination.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "agents/vm/vm_cluster.h"
#include "agents/vm/vm_peers.h"
#include "common/log.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_reprobe.h"
#include "pacemaker/cib.h"

enum { XPATH_BYTES = 2048, ASK_PERCENT = 25, ASK_DOWN_MS = 3000 };

/* The controller starts no new transition for a change of an empty element of this name, and the
 * scheduler does not read it here.  For a name of our own, the controller would log a warning about
 * a malformed update (te_update_diff_v2() in daemons/controld/controld_te_callbacks.c). */
#define ELEMENT     "lrm_resources"
#define ID          "vrms-migration-%s"
#define RECORD      "/cib/status/" ELEMENT "[@id='" ID "']"
#define AFTER_FENCE "after-fence" /* in the place of a transition key */
#define NODE_STATE  "/cib/status/node_state[@uname='%s']"
#define ACTIONS     NODE_STATE "/lrm/*/lrm_resource[@id='%s']/lrm_rsc_op"
#define LAST_ACTION ACTIONS "[@id='%s_last_0']"
/* The history keeps the migrate_from of an earlier migration, but with a later or a pending stop
 * beside it. */
#define ARRIVAL                                                         \
	ACTIONS "[@operation='migrate_from'][@rc-code='0']"             \
		"[not(../lrm_rsc_op[@interval='0']/@call-id>@call-id)]" \
		"[not(../lrm_rsc_op[@interval='0'][@op-status='-1'])]"

/* Leaves *ret_answer NULL if the XPath selects nothing. */
static int query(const struct vrms_vm *vm, const char *xpath, xmlDoc **ret_answer,
		 struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_vm_cluster_query(vm, xpath, vrms_vm_cluster_limit_ms(vm), &result, error);

	if (rc == -ENXIO) {
		vrms_error_clear(error);
		return 0;
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_xml_read(result.output, strlen(result.output), "cibadmin", ret_answer, error);
}

static int query_target(const struct vrms_vm *vm, const char *target, xmlDoc **ret_answer,
			struct vrms_error *error)
{
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), NODE_STATE " | " LAST_ACTION, target, target,
		       vm->call->instance, vm->call->instance);
	return query(vm, xpath, ret_answer, error);
}

/* cibadmin prints a single match as the root, and several as its children. */
static const xmlNode *find(const xmlDoc *answer, const char *name)
{
	const xmlNode *root = xmlDocGetRootElement(answer);

	return vrms_xml_is_named(root, name) ? root : vrms_xml_child(root, name);
}

static const char *last_key(const xmlDoc *target)
{
	return vrms_xml_get(find(target, "lrm_rsc_op"), "transition-key");
}

static int write_record(const struct vrms_vm *vm, const char *key, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("status");
	char id[XPATH_BYTES];

	(void)snprintf(id, sizeof(id), ID, vm->call->instance);
	const xmlNode *record = vrms_xml_add(xmlDocGetRootElement(document), ELEMENT, "id", id,
					     "target", vm->call->migrate_target, "key", key, NULL);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(record, 0);

	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return vrms_vm_cluster_modify(vm, text, error);
}

void vrms_vm_destination_record(const struct vrms_vm *vm)
{
	xmlDoc *target VRMS_CLEANUP(xmlFreeDocp) = NULL;
	struct vrms_error error = {.text = ""};

	if (query_target(vm, vm->call->migrate_target, &target, &error) < 0 ||
	    write_record(vm, last_key(target) ?: "none", &error) < 0) {
		vrms_log(LOG_WARNING, "%s: the migration cannot be recorded in the CIB: %s",
			 vm->call->instance, error.text);
	}
}

/* A fence erases the host's history, so a remote host that has one is in use, whatever its mark
 * says.  A member keeps its history when it shuts down. */
static bool is_down(const xmlDoc *target)
{
	const xmlNode *state = find(target, "node_state");

	return state != NULL && vrms_cib_state_is_down(state) &&
	       (!vrms_cib_state_is_remote(state) || last_key(target) == NULL);
}

void vrms_vm_destination_note_arrival(const struct vrms_vm *vm)
{
	xmlDoc *target VRMS_CLEANUP(xmlFreeDocp) = NULL;
	struct vrms_error error = {.text = ""};
	int rc = query_target(vm, vm->call->migrate_target, &target, &error);

	if (is_down(target) && last_key(target) == NULL) {
		vrms_log(LOG_WARNING,
			 "%s: has arrived on host %s, which Pacemaker takes for fenced",
			 vm->call->instance, vm->call->migrate_target);
		rc = write_record(vm, AFTER_FENCE, &error);
	}
	if (rc < 0) {
		vrms_log(LOG_WARNING, "%s: the arrival cannot be recorded in the CIB: %s",
			 vm->call->instance, error.text);
	}
}

static void delete_record(const struct vrms_vm *vm, const char *xpath)
{
	struct vrms_error error = {.text = ""};

	if (vrms_vm_cluster_delete(vm, xpath, &error) < 0) {
		vrms_log(LOG_INFO, "%s: no record of a migration can be deleted from the CIB: %s",
			 vm->call->instance, error.text);
	}
}

void vrms_vm_destination_clear(const struct vrms_vm *vm)
{
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), RECORD, vm->call->instance);
	delete_record(vm, xpath);
}

void vrms_vm_destination_clear_if_here(const struct vrms_vm *vm)
{
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), RECORD "[@target='%s']", vm->call->instance,
		       vm->call->node);
	delete_record(vm, xpath);
}

void vrms_vm_destination_select_arrived(const struct vrms_vm *vm, const char *target, char *xpath,
					size_t size)
{
	(void)snprintf(xpath, size, RECORD "[@target='%s'][" ARRIVAL "]", vm->call->instance,
		       target, target, vm->call->instance);
}

/* A remote host whose connection is stopped has kept its VMs.  A host that is down is usually off,
 * so there only an answer of its libvirt counts, unless the VM may have arrived after the fence. */
static bool may_run_on(struct vrms_vm *vm, const char *name, const xmlNode *record)
{
	xmlDoc *target VRMS_CLEANUP(xmlFreeDocp) = NULL;
	bool is_known = query_target(vm, name, &target, NULL) == 0;
	const xmlNode *state = find(target, "node_state");

	if (last_key(target) != NULL && !vrms_xml_has(record, "key", last_key(target))) {
		return false;
	}
	if (is_known &&
	    (state == NULL || (is_down(target) && !vrms_xml_has(record, "key", AFTER_FENCE)))) {
		int64_t until_ms = vrms_vm_share_up_to_ms(vm, ASK_PERCENT, ASK_DOWN_MS);

		return vrms_vm_is_active_on(vm, name, until_ms) > 0;
	}
	return vrms_vm_is_active_on(vm, name, vrms_vm_share_ms(vm, ASK_PERCENT)) != 0;
}

/* Refuses the start, and has Pacemaker probe the target if it takes the VM for stopped there. */
static int refuse(const struct vrms_vm *vm, const char *target, const xmlNode *record,
		  struct vrms_error *error)
{
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), VRMS_CIB_STOPPED_HISTORY, target, vm->call->instance);
	if (vrms_vm_cluster_delete(vm, xpath, error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", vm->call->instance, error->text);
	}
	return vrms_error_set(
	    error, -EBUSY,
	    "\"%s\" may run on host \"%s\" after an unfinished migration, and is "
	    "not started until Pacemaker has probed%s that host; see vrms_failures(7)",
	    vrms_vm_name(vm), target, vrms_xml_has(record, "key", AFTER_FENCE) ? "" : " or fenced");
}

int vrms_vm_destination_check(struct vrms_vm *vm, struct vrms_error *error)
{
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = NULL;
	struct vrms_error why = {.text = ""};
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath), RECORD, vm->call->instance);
	if (query(vm, xpath, &answer, &why) < 0) {
		vrms_log(LOG_WARNING,
			 "%s: the CIB cannot be searched for an unfinished migration: %s",
			 vm->call->instance, why.text);
	}
	const xmlNode *record = find(answer, ELEMENT);
	const char *name = vrms_xml_get(record, "target");

	if (name == NULL) {
		return 0;
	}
	if (strcasecmp(name, vm->call->node) != 0 && may_run_on(vm, name, record)) {
		return refuse(vm, name, record, error);
	}
	vrms_vm_destination_clear(vm);
	return 0;
}
