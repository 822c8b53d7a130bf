/* "vrms retry", the job with which the DC's vrmsd takes up what Pacemaker has given up.
 *
 * One failed start bars a resource from its host for good (Pacemaker Explained,
 * start-failure-is-fatal), so a site whose storage boots last would stay down.  A failure-timeout
 * would retry a broken VM for ever, and would also forget its other failures.  This job therefore
 * clears failed starts itself.  "Storage that boots last" in vrms-site(8) has the rules.
 *
 * The job also connects a drained remote host whose standby crm or pcs has ended.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fnmatch.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/task.h"
#include "cli/maintenance/remote_host.h"
#include "cli/maintenance/site_host.h"
#include "cluster/cache.h"
#include "cluster/cib_query.h"
#include "cluster/gather_vm.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/text.h"
#include "hypervisor/domain_drive.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/inventory.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_hold.h"
#include "quorum/api/vm_message.h"

enum {
	/* A later failure is left to the admin, who may be copying a lost disk back. */
	RETURN_S = 7200,
	FIRST_PAUSE_S = 30,
	DOUBLINGS_MAX = 3,
	TRIES = 3,
	BLIND_TRIES = 30, /* where only a start shows whether the storage is back */
	CALL_MS = 60000,
};

#define TRIES_PATH "/run/vrms/retries.json"
#define STORAGE_AGENTS \
	"@(SanLun|Filesystem|LVM|LVM-activate|iscsi|*.mount|fence_@(vrms_scsi|scsi|mpath|sbd))"

struct round {
	struct vrms_task *task;
	const struct vrms_cib *cib;
	int64_t began_s; /* when the cluster started */
	json_t *tries;   /* {resource: the number of clean-ups since this host booted} */
	json_t *silent;  /* {host: true} for those that are not asked again in this round */
};

/* ---- what the CIB says */

/* The status section does not outlast a power failure, so its oldest operation dates the start. */
static int64_t find_cluster_start_s(const struct vrms_cib *cib)
{
	const xmlNode *status = vrms_xml_child(vrms_cib_root(cib), "status");
	int64_t first_s = vrms_clock_date_s();

	for (const xmlNode *at = status; at != NULL; at = vrms_xml_walk(status, at)) {
		first_s = vrms_int_or(vrms_xml_get(at, "last-rc-change"), 1, first_s, first_s);
	}
	return first_s;
}

/* Returns the date of the resource's last failure in that operation on the node, or 0. */
static int64_t failed_at_s(const struct vrms_cib *cib, int resource, int node,
			   const char *operation)
{
	struct vrms_format name =
	    vrms_format("last-failure-%s#%s_0", vrms_cib_resource(cib, resource)->id, operation);

	return vrms_int_or(vrms_cib_node_attribute(cib, node, name.text), 0, INT64_MAX / 2, 0);
}

/* Returns the date of the failed start that bars the resource from an online node, or 0. */
static int64_t barred_at_s(const struct vrms_cib *cib, int resource, int node)
{
	bool is_barred =
	    vrms_cib_node(cib, node)->is_online && vrms_cib_is_barred(cib, resource, node);

	return is_barred ? failed_at_s(cib, resource, node, "start") : 0;
}

/* Returns the date of the last start that has barred the resource, or 0.  A failed start counts
 * INFINITY.  A VM with any other count has run, so its storage did not boot late. */
static int64_t last_barred_s(const struct vrms_cib *cib, int resource)
{
	int64_t last_s = 0;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_failures(cib, resource, node) % VRMS_CIB_INFINITY != 0 &&
		    vrms_cib_is_vm(cib, resource)) {
			return 0;
		}
		last_s = MAX(last_s, barred_at_s(cib, resource, node));
	}
	return last_s;
}

/* crm_resource cleans up a whole group or clone, so Pacemaker must be done with all members. */
static bool is_settled(const struct vrms_cib *cib, int top)
{
	VRMS_EACH_RESOURCE (member, cib) {
		for (int node = 0; member->top == top && node < vrms_cib_node_count(cib); node++) {
			const struct vrms_cib_run run = vrms_cib_run(cib, member_at, node);

			if (run.is_busy || run.is_stuck || run.is_leaving || run.needs_stop ||
			    failed_at_s(cib, member_at, node, "stop") > 0 ||
			    (barred_at_s(cib, member_at, node) > 0 &&
			     !vrms_cib_is_managed(cib, member_at, node))) {
				return false;
			}
		}
	}
	return true;
}

/* ---- the storage of a VM */

/* Returns the definition, which the caller frees, or NULL.  It may lie on the storage too. */
static char *read_definition(const struct vrms_cib *cib, int vm)
{
	const char *path = vrms_cib_param(cib, vm, VRMS_CIB_NONE, "config");
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (path == NULL ||
	    vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, NULL, NULL) < 0) {
		return NULL;
	}
	return vrms_domain_eject_cds(text, NULL, NULL) ?: VRMS_TAKE(text);
}

/* A host sees neither a disk to which QEMU connects itself, nor a pool that the agent starts. */
static bool has_unseen_storage(const char *xml, bool starts_pools)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

	if (vrms_inventory_read(&inventory, xml, "definition", NULL, NULL) < 0) {
		return false;
	}
	VRMS_EACH_ITEM (item, &inventory) {
		if (strstr(item->name, "://") != NULL ||
		    (item->kind == VRMS_ITEM_POOL && starts_pools)) {
			return true;
		}
	}
	return false;
}

/* Returns whether one of the hosts from which the VM is barred has all its disks now. */
static bool has_disks(struct round *round, int vm, const char *xml, bool starts_pools)
{
	json_auto_t *params = vrms_gather_vm_params(round->cib, vm);
	json_auto_t *request = json_pack("{s:s, s:s, s:b}", "verb", "fit", "xml", xml,
					 "start_resources", starts_pools);
	const struct vrms_vm_hosts hosts = {round->cib, vrms_own_name(round->cib), params};

	VRMS_EACH_NODE (node, round->cib) {
		struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

		if (request == NULL || barred_at_s(round->cib, vm, node_at) == 0 ||
		    vrms_field_true(round->silent, node->name)) {
			continue;
		}
		vrms_gather_vm(&hosts, node->name, request, &replies);
		const struct vrms_reply *reply = vrms_replies_find(&replies, node->name);

		if (reply->answer == NULL || (reply->is_direct && !reply->is_self)) {
			vrms_field_set_bool(round->silent, node->name, true);
		} else if (reply->failure == NULL &&
			   vrms_field_inner(reply->answer, "lacks", "disk") == NULL) {
			return true;
		}
	}
	return false;
}

/* ---- the clean-up */

static int forget_failed_starts(void *id, const char *before, char **ret_after,
				struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	struct vrms_format name = vrms_format("fail-count-%s#start_0", (const char *)id);
	int rc = vrms_cib_edit_open(&edit, before, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_XML_FOR_EACH (state, vrms_xml_child(edit.root, "status"), "node_state") {
		xmlNode *count = vrms_xml_search(state, "nvpair", "name", name.text);
		xmlNode *history = vrms_xml_search(state, "lrm_resource", "id", id);

		if (count != NULL && history != NULL) {
			vrms_xml_remove(count);
			vrms_xml_remove(history);
			edit.changed = true;
		}
	}
	return vrms_cib_edit_text(&edit, ret_after, error);
}

static bool stops_nothing(void *context, const struct vrms_action *action)
{
	(void)context;
	return action->kind != VRMS_ACTION_STOP || action->is_device;
}

/* A resource that runs elsewhere may prefer the host from which it is barred.  With --operation,
 * crm_resource leaves a stop alone that has failed since the CIB was read (clear_rsc_failures() in
 * tools/crm_resource_runtime.c). */
static int clean_up(const struct round *round, int resource, struct vrms_error *error)
{
	static const struct vrms_effect_policy policy = {stops_nothing,
							 .depth = VRMS_SCHEDULER_PLAN};
	const char *id = vrms_cib_resource(round->cib, resource)->id;
	const struct vrms_cib_commit trial = {forget_failed_starts, (void *)id, &policy,
					      .is_dry_run = true};

	vrms_field_add(round->tries, id, 1);
	int rc = vrms_cache_save(TRIES_PATH, round->tries, error);

	if (rc == 0 && vrms_cib_host(round->cib, resource) >= 0) {
		rc = vrms_cib_commit(&trial, error);
	}
	if (rc < 0) {
		return rc;
	}
	return VRMS_CHILD_CHECK(CALL_MS, error, "crm_resource", "--cleanup", "--resource", id,
				"--operation", "start", "--interval", "0");
}

/* Returns whether the resource needs another round. */
static bool retry(struct round *round, int resource)
{
	const struct vrms_cib *cib = round->cib;
	const struct vrms_cib_resource *row = vrms_cib_resource(cib, resource);
	int64_t tries = MAX(vrms_field_int(round->tries, row->id), 0);
	int64_t failed_s = last_barred_s(cib, resource);
	bool is_vm = vrms_cib_is_vm(cib, resource);
	struct vrms_error why;

	if (failed_s == 0 || failed_s > round->began_s + RETURN_S ||
	    vrms_cib_is_stopped(cib, resource) || !is_settled(cib, row->top) ||
	    (!is_vm && fnmatch(STORAGE_AGENTS, row->type ?: "", FNM_EXTMATCH) != 0)) {
		return false;
	}
	char *xml VRMS_CLEANUP(vrms_freep) = is_vm ? read_definition(cib, resource) : NULL;
	bool starts_pools =
	    vrms_cib_is_true(vrms_cib_param(cib, resource, VRMS_CIB_NONE, "start_resources"),
			     false);

	if (tries >= (xml == NULL || has_unseen_storage(xml, starts_pools) ? BLIND_TRIES : TRIES)) {
		return false;
	}
	/* The clock may have been set back since the boot. */
	if (llabs(vrms_clock_date_s() - failed_s) < FIRST_PAUSE_S << MIN(tries, DOUBLINGS_MAX) ||
	    (xml != NULL && !has_disks(round, resource, xml, starts_pools))) {
		return true;
	}
	if (clean_up(round, resource, &why) < 0) {
		VRMS_SAY(round->task, "The failed starts of %s stay: %s", row->id, why.text);
	} else {
		VRMS_SAY(round->task,
			 "The failed starts of %s are cleared, because its storage may be back.",
			 row->id);
	}
	return true;
}

/* Returns whether another round is needed. */
static bool run_round(struct vrms_task *task, const struct vrms_cib *cib)
{
	json_auto_t *tries = json_load_file(TRIES_PATH, 0, NULL) ?: json_object();
	json_auto_t *silent = json_object();
	struct round round = {task, cib, find_cluster_start_s(cib), tries, silent};
	bool goes_on = false;

	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_is_parked(cib, node) && !vrms_cib_node(cib, node)->is_standby) {
			(void)!vrms_remote_host_reconnect(cib, node, NULL);
			goes_on = true;
		}
	}
	for (int resource = 0; resource < vrms_cib_resource_count(cib); resource++) {
		goes_on = retry(&round, resource) || goes_on;
	}
	return goes_on;
}

/* The mark goes before the CIB is read, so that a failure in between leads to another run. */
int vrms_command_retry(struct vrms_task *task)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	unlink(VRMS_RETRY_MARK);
	int rc = vrms_cib_query_for_display(&cib, task->error);

	if (rc < 0) {
		return rc == -ENOTCONN ? VRMS_EXIT_OK : rc;
	}
	bool is_in_charge = vrms_cib_has_quorum(cib, false) &&
			    vrms_cib_controller(cib) == vrms_cib_find_node(cib, vrms_own_name(cib));

	return is_in_charge && run_round(task, cib) ? VRMS_EXIT_NOT_SO : VRMS_EXIT_OK;
}
