/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/unfence.h"

#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/child.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_current.h"
#include "quorum/fencing/host_policy.h"
#include "san/pr.h"

/* stonith_admin gives each device of the host's levels two minutes. */
enum { STATUS_MS = 60000, UNFENCE_MS = 600000, STATUS_OFF = 2 };

static bool counts_as_unfenced(const struct vrms_cib *cib, int node)
{
	return node >= 0 && vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_MEMBER &&
	       vrms_cib_node(cib, node)->is_online && vrms_devices_are_on(cib) &&
	       vrms_value_number(vrms_cib_node_attribute(cib, node, "#node-unfenced"), 0) > 0;
}

/* This host need not reach the SAN itself, so a failure is only mentioned. */
static bool lacks_key(struct vrms_task *task, const char *host)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *input = vrms_task_adopt(task, vrms_host_policy_storage_input(task->cib, host));

	if (input == NULL) {
		return false;
	}
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("fence_vrms_scsi"),
					     .input =
						 vrms_task_text(task, "%saction=status\n", input),
					     .timeout_ms = STATUS_MS};

	if (vrms_child_run(&spec, &result, NULL) < 0 ||
	    (result.exit_code != 0 && result.exit_code != STATUS_OFF)) {
		VRMS_SAY(
		    task,
		    "This host cannot read the keys of %s, so check them with \"vrms doctor\".",
		    host);
		return false;
	}
	return strstr(result.errors, VRMS_PR_NO_KEY_TEXT) != NULL;
}

/* A fence removes the key before the CIB shows the host as offline. */
static bool may_have_pending_fence(const char *host)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (VRMS_CHILD_RUN(STATUS_MS, &result, NULL, "stonith_admin", "--history", host,
			   "--output-as=xml") < 0 ||
	    result.exit_code != 0) {
		return true;
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(result.output);
	const xmlNode *root = xmlDocGetRootElement(document);

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_has(at, "status", "pending") && !vrms_xml_has(at, "action", "on")) {
			return true;
		}
	}
	return root == NULL;
}

static int unfence_if_late(struct vrms_task *task, const char *host)
{
	if (!lacks_key(task, host)) {
		return 0;
	}
	vrms_task_progress(task, "unfencing %s again", host);
	int rc = vrms_cib_await_members(task->cib, task->error);

	if (rc < 0) {
		return rc;
	}
	if (may_have_pending_fence(host)) {
		return vrms_error_set(task->error, -EBUSY, "Pacemaker may be fencing it now");
	}
	rc = vrms_task_refresh(task);
	if (rc < 0 || !counts_as_unfenced(task->cib, vrms_cib_find_node(task->cib, host))) {
		return rc;
	}
	return VRMS_CHILD_CHECK(UNFENCE_MS, task->error, "stonith_admin", "--unfence", host);
}

int vrms_unfence_late_hosts(struct vrms_task *task)
{
	json_auto_t *hosts = json_array();

	VRMS_EACH_NODE (node, task->cib) {
		if (counts_as_unfenced(task->cib, node_at)) {
			vrms_field_append(hosts, node->name);
		}
	}
	VRMS_EACH (host, hosts) {
		int rc = vrms_task_sleep(task, 0);

		if (rc < 0) {
			return rc;
		}
		rc = unfence_if_late(task, json_string_value(host));
		if (rc < 0) {
			return vrms_error_wrap(task->error, rc,
					       "%s lacks a key and was not unfenced",
					       json_string_value(host));
		}
	}
	return 0;
}
