/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/vm_reports.h"

#include <crm/common/ipc_controld.h>
#include <errno.h>
#include <string.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/parse.h"
#include "common/xml.h"
#include "quorum/fencing/cib_fencing.h"
#include "quorum/watch/vm_fail_count.h"

enum {
	FOLLOW_MS = 10 * 60000, /* a VM that has not started here again by then runs elsewhere */
	/* After a longer wait, this process's copy of the CIB may be as old as the message. */
	QUEUED_MS_MAX = 2000,
};

struct report {
	char node[VRMS_FAULT_NAME_MAX];
	bool is_remote;
	int64_t sent_ms;
	struct vrms_cib_vm vm;          /* as of the last change */
	char run[VRMS_VM_RUN_MAX];      /* that has failed */
	struct vrms_fail_counts counts; /* before the report */
	long corrected;                 /* the count that it was last lowered to; -1: none */
};

static struct report *find(const struct vrms_vm_reports *reports, const char *node, const char *id)
{
	for (guint i = 0; reports->rows != NULL && i < reports->rows->len; i++) {
		struct report *report = &g_array_index(reports->rows, struct report, i);

		if (strcmp(report->node, node) == 0 && strcmp(report->vm.resource.id, id) == 0) {
			return report;
		}
	}
	return NULL;
}

static void remember(struct vrms_vm_reports *reports, const xmlNode *tree, const char *node,
		     bool is_remote, const struct vrms_cib_vm *vm)
{
	struct report *old = find(reports, node, vm->resource.id);
	struct report report = {.is_remote = is_remote,
				.sent_ms = vrms_now_ms(),
				.vm = *vm,
				.counts = vrms_fail_counts_read(tree, node, vm->resource.id),
				.corrected = -1};

	g_strlcpy(report.node, node, sizeof(report.node));
	g_strlcpy(report.run, vm->resource.run, sizeof(report.run));
	reports->rows = reports->rows ?: g_array_new(FALSE, TRUE, sizeof(report));
	if (old != NULL) {
		*old = report;
	} else {
		g_array_append_val(reports->rows, report);
	}
}

int vrms_vm_reports_send(struct vrms_vm_reports *reports, pcmk_ipc_api_t *controller,
			 const xmlNode *tree, const char *node, const char *holder,
			 const struct vrms_cib_vm *vm, struct vrms_error *why)
{
	const struct vrms_vm_resource *resource = &vm->resource;
	/* What the controller is told of is a failure of no operation of the CIB's, for which
	 * on-fail does not count: it would restart (fail_lrm_resource() of Pacemaker 2.1 and 3.0).
	 */
	const char *on_fail =
	    tree == NULL ? "restart" : vrms_cib_fencing_on_fail(tree, resource->id);

	if (strcmp(on_fail, "restart") != 0) {
		vrms_error_set(why, -EPERM, "left to its monitor, which has on-fail=%s", on_fail);
		return 1;
	}
	if (controller == NULL || node[0] == '\0') {
		return vrms_error_set(why, -EIO, "%s", pcmk_rc_str(ENOTCONN));
	}
	int rc = pcmk_controld_api_fail(controller, node, holder, resource->id, NULL, "ocf",
					resource->provider, resource->type);

	if (rc != 0) {
		return vrms_error_set(why, -EIO, "%s", pcmk_rc_str(rc));
	}
	if (tree != NULL) {
		remember(reports, tree, node, holder != NULL, vm);
	}
	return 0;
}

/* Returns the reason why a report about this node cannot count now, or NULL. */
static const char *check_host(const struct vrms_cib *cib, int node)
{
	if (node < 0 || vrms_cib_node(cib, node)->kind != VRMS_CIB_NODE_REMOTE) {
		return "the CIB has no such remote host";
	}
	int holder = vrms_cib_connection(cib, node).holder;

	if (!vrms_cib_has_quorum(cib, false)) {
		return "this partition has no quorum";
	}
	return !vrms_cib_node(cib, node)->is_online || holder < 0 ||
		       !vrms_cib_node(cib, holder)->is_online
		   ? "Pacemaker is not connected to the host"
		   : NULL;
}

static const char *check_run(const struct vrms_vm_reports *reports, const char *node,
			     const struct vrms_vm_resource *now, const char *run)
{
	const struct report *earlier = find(reports, node, now->id);

	if (earlier != NULL && strcmp(earlier->run, run) == 0) {
		return "Pacemaker has been told already";
	}
	if (!now->is_meant) {
		return "Pacemaker does not expect it on that host";
	}
	return now->is_busy || run[0] == '\0' || strcmp(now->run, run) != 0
		   ? "the cluster has begun an operation on it since"
		   : NULL;
}

static int64_t date_s(const xmlNode *operation)
{
	return vrms_int_or(vrms_xml_get(operation, "last-rc-change"), 0, INT64_MAX, 0);
}

/* A controller to which the connection has migrated knows no earlier operation of the VM, and gives
 * a report the call number 999999999 (get_fake_call_id()).  That failure would stay newer than
 * every start, so each transition would restart the VM. */
static bool is_known_to_holder(const struct vrms_cib *cib, int resource, int node, int holder)
{
	int connection = vrms_cib_node(cib, node)->resource;
	const xmlNode *history = vrms_cib_history(cib, connection, holder);
	const xmlNode *arrival = vrms_xml_find(history, "lrm_rsc_op", "operation", "migrate_from");

	VRMS_XML_FOR_EACH (operation, vrms_cib_history(cib, resource, node), "lrm_rsc_op") {
		if (vrms_xml_has(operation, "on_node", vrms_cib_node(cib, holder)->name) &&
		    date_s(operation) > date_s(arrival)) {
			return !vrms_cib_run(cib, connection, holder).is_moving;
		}
	}
	return false;
}

int vrms_vm_reports_send_remote(struct vrms_vm_reports *reports, pcmk_ipc_api_t *controller,
				const xmlNode *tree, const struct vrms_vm_message *message,
				struct vrms_error *why)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_cib_vm vm;

	if (tree == NULL || vrms_now_ms() - message->sent_ms > QUEUED_MS_MAX ||
	    vrms_cib_from_tree(tree, "CIB", &cib, NULL) < 0) {
		return vrms_error_set(why, -ESTALE, "this host has no current CIB");
	}
	int node = vrms_cib_find_node(cib, message->domain);
	const char *objection = check_host(cib, node);

	if (objection != NULL) {
		return vrms_error_set(why, -ESTALE, "%s", objection);
	}
	if (!vrms_cib_vms_read(cib, vrms_cib_find_resource(cib, message->resource.id), node, &vm)) {
		return vrms_error_set(why, -ESTALE, "the CIB has no such VM");
	}
	const char *name = vrms_cib_node(cib, node)->name;

	objection = check_run(reports, name, &vm.resource, message->resource.run);
	if (objection != NULL) {
		return vrms_error_set(why, -ESTALE, "%s", objection);
	}
	int holder = vrms_cib_connection(cib, node).holder;

	if (!is_known_to_holder(cib, vrms_cib_find_resource(cib, vm.resource.id), node, holder)) {
		vrms_error_set(why, -EPERM,
			       "left to its monitor, because the host's connection has moved");
		return 1;
	}
	return vrms_vm_reports_send(reports, controller, tree, name,
				    vrms_cib_node(cib, holder)->name, &vm, why);
}

/* Pacemaker has no public interface to its attribute manager. */
static void correct_fail_count(struct report *report, const xmlNode *tree)
{
	const char *id = report->vm.resource.id;
	struct vrms_fail_counts now = vrms_fail_counts_read(tree, report->node, id);
	long due = now.reports - vrms_fail_counts_excess(report->counts, now);

	if (due == now.reports || due == report->corrected) {
		return;
	}
	g_autofree char *name = g_strdup_printf("--name=" VRMS_FAIL_COUNT_FORMAT, id);
	g_autofree char *value = g_strdup_printf("--update=%ld", due);
	g_autofree char *node = g_strdup_printf("--node=%s", report->node);
	const char *const *argv =
	    VRMS_ARGV("attrd_updater", name, value, report->is_remote ? node : NULL);

	if (VRMS_CHILD_DETACH(argv) == 0) {
		report->corrected = due;
	}
}

/* Returns false when the count needs no more attention, because the VM has started there again. */
static bool follow(struct report *report, const struct vrms_cib *cib)
{
	const struct vrms_cib_vm old = report->vm;
	int node = vrms_cib_find_node(cib, report->node);

	if (node < 0 || vrms_now_ms() - report->sent_ms > FOLLOW_MS ||
	    !vrms_cib_vms_read(cib, vrms_cib_find_resource(cib, old.resource.id), node,
			       &report->vm)) {
		return false;
	}
	correct_fail_count(report, vrms_cib_root(cib));
	return old.resource.is_meant || !report->vm.resource.is_meant ||
	       old.call == report->vm.call;
}

void vrms_vm_reports_follow(struct vrms_vm_reports *reports, const struct vrms_cib *cib)
{
	for (guint i = reports->rows == NULL ? 0 : reports->rows->len; i-- > 0;) {
		if (!follow(&g_array_index(reports->rows, struct report, i), cib)) {
			g_array_remove_index(reports->rows, i);
		}
	}
}
