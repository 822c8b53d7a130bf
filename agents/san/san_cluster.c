/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/child.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_change.h"
#include "san/members.h"

enum { TOOL_MS = 8000, POLL_MS = 100, UNIT_BYTES_MAX = 250 };

#define WAITING     "vrms-storage"
#define OUR_STANDBY "yes" /* differs from the "on" of crm_standby, crmsh and pcs */
#define ATTRIBUTE   "//node_state[@uname='%s']/transient_attributes//nvpair"
/* The parameter "luns" with a blank after each address, so that LUN 1 is not found in LUN 10. */
#define ADDRESSES "concat(normalize-space(translate(@value,',|#?','    ')),' ')"

int vrms_san_is_configured(const struct vrms_san *san)
{
	char tests[VRMS_SAN_LUNS_MAX * (UNIT_BYTES_MAX + sizeof("[contains(" ADDRESSES ",' ')]"))] =
	    "";
	size_t used = 0;

	if (san->cluster.own_id == 0) {
		return -ENOTCONN;
	}
	for (size_t i = 0; i < san->luns.count; i++) {
		const char *unit = vrms_san_lun_unit(&san->luns.luns[i]);
		size_t length = MIN(strcspn(unit, "?'"), UNIT_BYTES_MAX);
		bool is_whole = unit[length] == '\0' || unit[length] == '?';

		used += (size_t)snprintf(tests + used, sizeof(tests) - used,
					 "[contains(" ADDRESSES ",'%.*s%s')]", (int)length, unit,
					 is_whole ? " " : "");
	}
	return vrms_cibadmin_has(TOOL_MS,
				 "//resources[.//@type='fence_vrms_scsi']//nvpair[@name='luns']%s",
				 tests);
}

bool vrms_san_is_idle(const struct vrms_san *san)
{
	return vrms_cibadmin_has(
		   TOOL_MS,
		   "//node_state[@uname='%s']//lrm_resource[@class!='stonith']/lrm_rsc_op"
		   "[contains(@id,'_last_0')][@operation!='stop'][@rc-code!='7'][@rc-code!='5']",
		   vrms_san_node_uname(san->node)) == 0;
}

/* ---- standby ---- */

int vrms_san_set_attribute(const char *name, const char *value, int64_t timeout_ms,
			   struct vrms_error *error)
{
	return VRMS_CHILD_CHECK(timeout_ms, error, "attrd_updater", "-n", name,
				value != NULL ? "-U" : "-D", value);
}

static bool is_in_standby(const struct vrms_san *san)
{
	return vrms_cibadmin_has(TOOL_MS,
				 ATTRIBUTE
				 "[@name='standby'][@value='on' or @value='true' or @value='yes']",
				 vrms_san_node_uname(san->node)) > 0;
}

int vrms_san_standby_begin(const struct vrms_san *san, struct vrms_error *error)
{
	int rc = vrms_san_set_attribute(WAITING, "waiting", TOOL_MS, error);

	if (rc == 0 && !is_in_standby(san)) {
		rc = vrms_san_set_attribute("standby", OUR_STANDBY, TOOL_MS, error);
	}
	if (rc < 0) {
		return rc;
	}
	struct vrms_deadline deadline = vrms_deadline_in(san->access.clock, TOOL_MS);

	while (!is_in_standby(san)) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "the standby does not reach the CIB");
		}
	}
	return 0;
}

int vrms_san_standby_end(const struct vrms_san *san, struct vrms_error *error)
{
	int rc = vrms_cibadmin_has(TOOL_MS, ATTRIBUTE "[@name='" WAITING "'][@value='waiting']",
				   vrms_san_node_uname(san->node));

	if (rc == 0) {
		return 0;
	}
	if (rc > 0) {
		rc = vrms_cibadmin_has(TOOL_MS,
				       ATTRIBUTE "[@name='standby'][@value='" OUR_STANDBY "']",
				       vrms_san_node_uname(san->node));
	}
	if (rc < 0) {
		return vrms_error_set(error, rc, "Pacemaker gives no answer");
	}
	rc = rc > 0 ? vrms_san_set_attribute("standby", NULL, TOOL_MS, error) : 0;
	return rc < 0 ? rc : vrms_san_set_attribute(WAITING, NULL, TOOL_MS, error);
}

/* ---- the fence status ---- */

/* Pacemaker prints local time.  A time that cannot be parsed counts as recent. */
static bool is_since(const char *completed, time_t since)
{
	struct tm when = {.tm_isdst = -1};

	return completed == NULL || strptime(completed, "%Y-%m-%d %H:%M:%S", &when) == NULL ||
	       mktime(&when) >= since;
}

static enum vrms_san_fence_status evaluate_history(const xmlNode *root, time_t since)
{
	enum vrms_san_fence_status fence_status = VRMS_SAN_STATUS_NOT_FENCED;

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (!vrms_xml_is_named(at, "fence_event") || vrms_xml_has(at, "action", "on") ||
		    vrms_xml_has(at, "status", "failed")) {
			continue;
		}
		if (!vrms_xml_has(at, "status", "success")) {
			fence_status = VRMS_SAN_STATUS_UNKNOWN;
		} else if (is_since(vrms_xml_get(at, "completed"), since)) {
			return VRMS_SAN_STATUS_FENCED;
		}
	}
	return fence_status;
}

/* With --broadcast the other members send their history, which the next query then includes. */
static enum vrms_san_fence_status query_fencer(const char *node, time_t since, bool broadcasts)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (VRMS_CHILD_RUN(TOOL_MS, &result, NULL, "stonith_admin", "--history", node, "--verbose",
			   "--output-as=xml", broadcasts ? "--broadcast" : NULL) < 0 ||
	    result.exit_code != 0) {
		return VRMS_SAN_STATUS_UNKNOWN;
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(result.output);

	return document == NULL ? VRMS_SAN_STATUS_UNKNOWN
				: evaluate_history(xmlDocGetRootElement(document), since);
}

/* When a cluster of two splits, both hosts keep quorum.  So a host that is alone trusts its own
 * fencing history only if the CIB expects the other one to be "down", as it does after a fence or a
 * shutdown. */
static bool is_authoritative(const struct vrms_san *san, const struct vrms_san_ring *ring)
{
	return ring->is_quorate &&
	       (!ring->is_pair || ring->member_count > 1 ||
		vrms_cibadmin_has(TOOL_MS, "//node_state[@uname!='%s'][@expected='member']",
				  vrms_san_node_uname(san->node)) == 0);
}

enum vrms_san_fence_status vrms_san_fence_status_query(const struct vrms_san *san, time_t since,
						       struct vrms_error *why)
{
	struct vrms_san_ring before, after;

	if (san->cluster.own_id == 0) {
		return VRMS_SAN_STATUS_NO_CLUSTER;
	}
	vrms_error_set(why, 0, "this host has no quorum, or its peer may be alive");
	if (vrms_san_ring_read(&before) < 0 || !is_authoritative(san, &before)) {
		return VRMS_SAN_STATUS_UNKNOWN;
	}
	vrms_error_set(why, 0, "a fence of this host is pending, or the fencer gives no answer");
	enum vrms_san_fence_status fence_status =
	    query_fencer(vrms_san_node_uname(san->node), since, true);
	if (fence_status == VRMS_SAN_STATUS_NOT_FENCED) {
		vrms_clock_sleep_ms(san->access.clock, VRMS_SAN_FENCE_STATUS_MS);
		fence_status = query_fencer(vrms_san_node_uname(san->node), since, false);
	}
	if (fence_status == VRMS_SAN_STATUS_NOT_FENCED &&
	    (vrms_san_ring_read(&after) < 0 || after.id != before.id || !after.is_quorate)) {
		vrms_error_set(why, 0, "the cluster's members are changing");
		return VRMS_SAN_STATUS_UNKNOWN;
	}
	return fence_status;
}
