/* The cluster's part of "vrms setup": the record, the doctor's fixes, sizes and lists.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/setup/editor.h"
#include "common/child.h"
#include "common/file.h"
#include "placement/io/cib_write.h"

enum {
	QUICK_RING_HOSTS = 4, /* a larger ring is still synchronising after 50 ms: vrmsd(8) */
	RESERVE_MIB = 1024,   /* of a host's memory, or a sixteenth, is not for VMs */
	PLAN_MS = 300000,
	CIB_BYTES_MAX = 1 << 30,
};

static bool has_lists(const struct vrms_pen *pen)
{
	return vrms_leave_find(&pen->edit, VRMS_CIB_PREFIX "tag") != NULL;
}

static void record_lacks(struct vrms_pen *pen)
{
	static const char *const sections[] = {"fencing-topology", "rsc_defaults", "tags"};
	const char *lacked = has_lists(pen) ? "record" : "record lists";

	for (size_t i = 0; i < VRMS_COUNT_OF(sections); i++) {
		if (vrms_cib_section(pen->cib, sections[i]) == NULL) {
			lacked = VRMS_PEN_TEXT(pen, "%s %s", lacked, sections[i]);
		}
	}
	vrms_pen_record(pen, VRMS_SETUP_LACKED, lacked);
}

static int record(struct vrms_pen *pen)
{
	struct vrms_setup *setup = pen->setup;
	const char *hosts = vrms_cib_property(pen->cib, VRMS_SETUP_HOSTS);

	if (hosts == NULL) {
		record_lacks(pen);
	}
	if (setup->beats != NULL && vrms_cib_property(pen->cib, VRMS_SETUP_BEATS) == NULL) {
		hosts = NULL; /* those that were set up without a beat area have to come again */
	}
	if (!vrms_setup_has_word(hosts, setup->host)) {
		hosts =
		    hosts == NULL ? setup->host : VRMS_PEN_TEXT(pen, "%s %s", hosts, setup->host);
		vrms_pen_record(pen, VRMS_SETUP_HOSTS, hosts);
	}
	if (setup->beats != NULL) {
		vrms_pen_record(pen, VRMS_SETUP_BEATS, setup->beats);
	}
	if (pen->edit.changed) {
		vrms_setup_step(setup,
				"The property set " VRMS_SETUP_RECORD
				" notes this host, and old values for --undo.",
				"", NULL);
	}
	for (int i = 0; i < vrms_cib_node_count(pen->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(pen->cib, i);

		if (node->kind == VRMS_CIB_NODE_MEMBER && !vrms_setup_has_word(hosts, node->name)) {
			json_array_append_new(setup->left, json_string(node->name));
		}
	}
	return 0;
}

/* ---- what the doctor would mend */

/* NULL: the list is another resource's, or the admin has disabled such an operation. */
static xmlNode *add_op(struct vrms_pen *pen, const char *id, const char *name, const char *interval)
{
	xmlNode *resource = vrms_pen_resource(pen, id),
		*list = vrms_cib_child(resource, "operations");

	for (xmlNode *at = vrms_cib_child(list, "op"); at != NULL; at = vrms_cib_next(at, "op")) {
		if (vrms_xml_has(at, "name", name) &&
		    !vrms_cib_is_true(vrms_xml_get(at, "enabled"), true)) {
			return NULL;
		}
	}
	if (vrms_xml_get(list, "id-ref") != NULL) {
		return NULL;
	}
	list = list ?: vrms_pen_add(pen, resource, "operations", VRMS_PEN_TEXT(pen, "%s-ops", id));
	xmlNode *op = vrms_pen_add(pen, list, "op", VRMS_PEN_TEXT(pen, "%s-%s", id, name));

	vrms_cib_edit_set(op, "name", name);
	vrms_cib_edit_set(op, "interval", interval);
	return op;
}

/* crmsh adds no operation outside its editor, and pcs drops what else an old one has. */
static bool mend_op(struct vrms_pen *pen, int resource, const json_t *change)
{
	const char *id = vrms_field_text(change, "resource"), *name = vrms_field_text(change, "op");
	const char *interval = vrms_field_text(change, "interval");
	const char *old = vrms_xml_get(vrms_cib_op(pen->cib, resource, name).element, "id");
	xmlNode *op = old != NULL ? vrms_pen_resource(pen, old) : add_op(pen, id, name, interval);
	int64_t ms = vrms_field_int(change, "timeout_ms");
	const char *timeout = VRMS_PEN_TEXT(pen, "%" PRId64 "s", (ms + 999) / 1000);

	if (op == NULL || vrms_exam_ms(vrms_xml_get(op, "timeout"), 0) >= ms) {
		return op != NULL; /* of a template, raised for another VM */
	}
	vrms_pen_set(pen, op, "timeout", timeout);
	const char *xml = vrms_exam_xml(&pen->setup->pool, op), *pcs = NULL;

	if (old == NULL) {
		xml = VRMS_PEN_TEXT(pen,
				    "<primitive id=\"%s\"><operations>%s</operations></primitive>",
				    id, xml);
		pcs = VRMS_PEN_LINE(pen, "pcs %s update %s op %s interval=%s timeout=%s",
				    vrms_cib_is_vm(pen->cib, resource) ? "resource" : "stonith", id,
				    name, interval, timeout);
	}
	vrms_setup_step(pen->setup, pen->why,
			VRMS_PEN_LINE(pen, "cibadmin -M -o resources -X %s", xml),
			vrms_cib_resource(pen->cib, resource)->template == NULL ? pcs : NULL);
	return true;
}

static bool mend_one(struct vrms_pen *pen, const json_t *change)
{
	const char *id = vrms_field_text(change, "resource"),
		   *value = vrms_field_text(change, "value");
	int resource = vrms_cib_find_resource(pen->cib, id);

	if (vrms_field_has(change, "op")) {
		return mend_op(pen, resource, change);
	}
	if (vrms_field_has(change, "property")) {
		vrms_pen_property(pen, vrms_field_text(change, "property"), value);
		return true;
	}
	if (vrms_field_has(change, "param")) {
		vrms_pen_attribute(pen, VRMS_PEN_FENCE_PARAM, id, vrms_field_text(change, "param"),
				   value);
		return true;
	}
	if (vrms_cib_meta(pen->cib, resource, vrms_field_text(change, "meta")) != NULL) {
		return false; /* the admin has said otherwise */
	}
	vrms_pen_attribute(pen, VRMS_PEN_META, id, vrms_field_text(change, "meta"), value);
	return true;
}

static void mend_all(struct vrms_pen *pen, const json_t *findings)
{
	VRMS_EACH (finding, findings) {
		/* Maintenance and stopped VMs are somebody's decision. */
		const json_t *changes = vrms_field_is(finding, "id", "vm.left")
					    ? NULL
					    : json_object_get(finding, "changes");
		bool is_mended = changes != NULL;

		pen->why = VRMS_PEN_TEXT(pen, "%s: %s.", vrms_field_text(finding, "id"),
					 vrms_field_text(finding, "text"));
		VRMS_EACH (change, changes) {
			is_mended = mend_one(pen, change) && is_mended;
		}
		if (is_mended) {
			json_object_set_new(finding, "mended", json_true());
		}
	}
}

/* The earlier changes give the doctor more to fix: a VM that may now migrate needs time-outs for
 * that, and a new second opinion needs its settings in Pacemaker. */
static int mend_again(struct vrms_pen *pen)
{
	const struct vrms_doctor_facts facts = {pen->cib, pen->setup->facts.cluster,
						pen->setup->facts.hosts};
	json_auto_t *report = vrms_doctor_judge(&facts);

	mend_all(pen, json_object_get(report, "findings"));
	return 0;
}

static int mend(struct vrms_pen *pen)
{
	mend_all(pen, pen->setup->findings);
	if (vrms_exam_ms(vrms_cib_property(pen->cib, "transition-delay"), 0) == 0) {
		pen->why =
		    "Pacemaker may otherwise sleep for a second between a loss and the fence.";
		vrms_pen_property(pen, "transition-delay",
				  vrms_exam_count_nodes(&pen->setup->pool, VRMS_CIB_NODE_MEMBER) >
					  QUICK_RING_HOSTS
				      ? "300ms"
				      : "50ms");
	}
	return 0;
}

/* ---- sizes */

static int note_name(void *names, const char *name, const char *value, int line)
{
	(void)value;
	(void)line;
	return json_object_set_new(names, name, json_true());
}

/* {name: true}, kept by the pool, of a node's sizes, or else of a resource's. */
static json_t *sizes_of(struct vrms_pen *pen, int node, int resource)
{
	json_t *names = json_object();

	json_array_append_new(pen->setup->pool.texts, names);
	int rc = node >= 0 ? vrms_cib_node_sizes(pen->cib, node, note_name, names)
			   : vrms_cib_resource_sizes(pen->cib, resource, note_name, names);

	return rc == 0 ? names : NULL;
}

/* Pacemaker knows no overcommit, so the host declares that many more processors; where the
 * planner has a ratio of its own, the real ones. */
static int64_t host_size(const struct vrms_pen *pen, const json_t *facts, const char *name)
{
	int64_t mib = vrms_exam_int(json_object_get(facts, "memory"), "total_mib");

	if (strcmp(name, "cpu") != 0) {
		return mib - MAX(RESERVE_MIB, mib / 16);
	}
	return vrms_exam_int(facts, "processors") *
	       (vrms_cib_property(pen->cib, "vrms-overcommit-cpu") != NULL
		    ? 1
		    : pen->setup->overcommit);
}

/* Those that both VM agents write by default. */
static const char *const sizes[] = {"cpu", "hv_memory", "host_memory"};

static int size_hosts(struct vrms_pen *pen)
{
	const char *why =
	    VRMS_PEN_TEXT(pen,
			  "Room for VMs: %" PRId64
			  " virtual processors for each real one, memory less a reserve.",
			  pen->setup->overcommit);

	for (xmlNode *at = vrms_cib_child(vrms_cib_child(pen->edit.configuration, "nodes"), "node");
	     at != NULL; at = vrms_cib_next(at, "node")) {
		const char *host = vrms_xml_get(at, "uname") ?: "";
		const json_t *facts = vrms_field_find(pen->setup->facts.hosts, "host", host);
		int node = vrms_cib_find_node(pen->cib, host);

		/* An admin who has declared sizes has a scheme. */
		if (node < 0 || json_object_size(sizes_of(pen, node, VRMS_CIB_NONE)) > 0 ||
		    host_size(pen, facts, "cpu") <= 0 || host_size(pen, facts, "hv_memory") <= 0) {
			continue;
		}
		for (size_t i = 0; i < VRMS_COUNT_OF(sizes); i++) {
			const char *size =
			    VRMS_PEN_TEXT(pen, "%" PRId64, host_size(pen, facts, sizes[i]));

			vrms_pen_pair(pen, at, "utilization", sizes[i], size);
			vrms_setup_step(pen->setup, why,
					VRMS_PEN_LINE(pen, "crm node utilization %s set %s %s",
						      host, sizes[i], size),
					VRMS_PEN_LINE(pen, "pcs node utilization %s %s=%s", host,
						      sizes[i], size));
		}
	}
	return 0;
}

static void size_vm(struct vrms_pen *pen, const char *id, const json_t *declared)
{
	const json_t *host = vrms_field_find(pen->setup->facts.hosts, "host", pen->setup->host);
	const json_t *definition = json_object_get(json_object_get(host, "definitions"), id);

	for (size_t i = 0; i < VRMS_COUNT_OF(sizes); i++) {
		int64_t size = vrms_exam_int(definition, i == 0 ? "cpus" : "memory_mib");

		if (size > 0 && vrms_field_has(declared, sizes[i])) {
			vrms_pen_attribute(pen, VRMS_PEN_SIZE, id, sizes[i],
					   VRMS_PEN_TEXT(pen, "%" PRId64, size));
		}
	}
}

static int size_vms(struct vrms_pen *pen)
{
	const json_t *declared = NULL;

	for (int i = 0; i < vrms_cib_node_count(pen->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(pen->cib, i);

		if (node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		declared = sizes_of(pen, i, VRMS_CIB_NONE);
		if (json_object_size(declared) == 0) {
			return vrms_error_set(pen->setup->error, -ENOTSUP, "%s declares no size %s",
					      node->name,
					      node->kind == VRMS_CIB_NODE_MEMBER
						  ? "before its own run"
						  : "(crm node utilization)");
		}
	}
	pen->why = "The sizes of VMs, from their definitions.";
	for (int i = 0; !has_lists(pen) && i < vrms_cib_resource_count(pen->cib); i++) {
		if (vrms_cib_is_vm(pen->cib, i) &&
		    json_object_size(sizes_of(pen, VRMS_CIB_NONE, i)) == 0) {
			size_vm(pen, vrms_cib_resource(pen->cib, i)->id, declared);
		}
	}
	return 0;
}

/* ---- lists */

/* With the lists Pacemaker begins to count sizes.  Where a loss would then leave VMs down that
 * start today, that is for the admin to decide. */
static int plan_in(struct vrms_setup *setup, const char *path, char **ret_cib)
{
	const char *const argv[] = {"/proc/self/exe", "plan", "--state", path,
				    "--write",        path,   NULL};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_file_write(path, setup->after, strlen(setup->after), 0600, setup->error);

	rc = rc
		 ?: vrms_child_run(&(struct vrms_child_spec){.argv = argv, .timeout_ms = PLAN_MS},
				   &result, setup->error);
	if (rc == 0 && result.exit_code == VRMS_EXIT_NOT_SO) {
		return vrms_error_set(
		    setup->error, -ENOTSUP,
		    "by these sizes the loss of a host leaves VMs down; see \"vrms plan\"");
	}
	if (rc == 0 && result.exit_code != 0) {
		return vrms_error_set(setup->error, -ENOTSUP, "%.*s",
				      (int)strcspn(result.errors, "\n"), result.errors);
	}
	return rc ?: vrms_file_read(path, CIB_BYTES_MAX, ret_cib, NULL, setup->error);
}

static int add_lists(struct vrms_pen *pen)
{
	struct vrms_setup *setup = pen->setup;
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;
	char folder[] = "/tmp/vrms-setup.XXXXXX";

	if (has_lists(pen)) {
		return 0;
	}
	if (mkdtemp(folder) == NULL) {
		return vrms_error_errno(setup->error, -errno, "%s", folder);
	}
	const char *path = VRMS_PEN_TEXT(pen, "%s/cib.xml", folder);
	int rc = plan_in(setup, path, &cib);

	(void)unlink(path);
	(void)rmdir(folder);
	if (rc == 0 && cib != NULL && strcmp(cib, setup->after) != 0) {
		setup->after = VRMS_PEN_TEXT(pen, "%s", cib);
		vrms_setup_step(setup,
				"Each VM gets a list of next hosts; Pacemaker counts sizes and "
				"leaves running VMs in place.",
				"vrms plan --apply", NULL);
	}
	return rc;
}

int vrms_setup_draft(struct vrms_setup *setup)
{
	static vrms_pen_part *const lists[] = {size_vms, add_lists, NULL};
	int rc = vrms_pen_run(setup, record);

	rc = rc ?: vrms_pen_run(setup, mend);
	rc = rc ?: vrms_pen_fencing(setup);
	rc = rc ?: vrms_pen_run(setup, mend_again);
	rc = rc ?: vrms_pen_run(setup, size_hosts);
	if (rc == 0 && vrms_exam_count_vms(&setup->pool) > 0) {
		rc = vrms_pen_try(setup, lists, "No fail-over lists yet");
	}
	return rc < 0 || setup->after == setup->before
		   ? rc
		   : vrms_setup_foresee(setup, setup->before, setup->after);
}
