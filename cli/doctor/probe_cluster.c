/* Probes for the facts that all hosts share: the fence history, the fence devices, the plan and the
 * backups.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <sys/stat.h>
#include <time.h>

#include "backup/policy/policy.h"
#include "cli/base/command.h"
#include "cli/doctor/check.h"
#include "cli/doctor/probe.h"
#include "cluster/devices.h"
#include "common/host.h"
#include "common/text.h"
#include "common/xml_read.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_write.h"

#define SELF "/proc/self/exe"

enum { NAMED_LOSSES_MAX = 3, BACKUP_ALARMS = 3 /* an exit status */ };

/* Runs stonith_admin and returns its answer, which the caller frees. */
static int ask_fencer(const struct vrms_probe_call *call, const char *option, const char *node,
		      xmlDoc **ret_answer)
{
	const char *const argv[] = {"stonith_admin",   option, node, "--verbose", "--timeout=20",
				    "--output-as=xml", NULL};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_probe_output(call, argv, 0, &text);

	if (rc < 0) {
		return rc;
	}
	return vrms_xml_read(text, strlen(text), argv[0], ret_answer, call->error);
}

/* Parses "2026-12-03 02:16:56Z" or "2026-12-03 03:16:56.123456 +01:00".  Returns 0 for anything
 * else. */
static int64_t seconds_of(const char *text)
{
	struct tm time = {0}, zone = {0};
	const char *rest = text != NULL ? strptime(text, "%Y-%m-%d %H:%M:%S", &time) : NULL;

	if (rest == NULL) {
		return 0;
	}
	(void)strptime(rest + strspn(rest, ".0123456789 "), "%z", &zone);
	return timegm(&time) - zone.tm_gmtoff;
}

int vrms_probe_fences(const struct vrms_probe_call *call)
{
	json_t *fences = vrms_field_need(call->facts, "fences", json_object);
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = ask_fencer(call, "--history", "*", &answer);
	const xmlNode *list = vrms_xml_child(xmlDocGetRootElement(answer), "list");

	VRMS_XML_FOR_EACH (at, list, "fence_event") {
		bool by_hand = strstr(vrms_xml_get(at, "client") ?: "", "stonith_admin") != NULL;
		const char *key = vrms_xml_has(at, "status", "success") ? "fenced_s" : "failed_s";
		json_t *row = vrms_field_need(fences, vrms_xml_get(at, "target"), json_object);
		int64_t time_s = seconds_of(vrms_xml_get(at, "completed"));

		/* The delegate "a human" stands for stonith_admin --confirm, which does not prove
		 * that a device works. */
		if (!vrms_xml_has(at, "action", "on") && !vrms_xml_has(at, "delegate", "a human") &&
		    time_s > vrms_field_int(row, key)) {
			vrms_field_set_int(row, key, time_s);
			if (time_s == vrms_field_int(row, "failed_s")) {
				vrms_field_set_bool(row, "by_hand", by_hand);
			}
		}
	}
	return rc;
}

/* Pacemaker's fencer lists only the devices that may run on its own host.  For the others, the
 * lists of hosts in the CIB have to be believed. */
static json_t *find_remote(const struct vrms_probe_call *call, int node)
{
	json_t *devices = json_object();

	for (int i = 0; i < vrms_cib_resource_count(call->cib); i++) {
		if (vrms_devices_can_fence(call->cib, i, node, VRMS_CIB_NONE) &&
		    (call->node < 0 || vrms_cib_location_score(call->cib, i, call->node) < 0)) {
			vrms_field_set_bool(devices, vrms_cib_resource(call->cib, i)->id, true);
		}
	}
	return devices;
}

int vrms_probe_fencers(const struct vrms_probe_call *call)
{
	VRMS_EACH_NODE (node, call->cib) {
		xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = NULL;

		if (node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		int rc = ask_fencer(call, "--list", node->name, &answer);

		if (rc < 0) {
			return rc;
		}
		const xmlNode *list = vrms_xml_child(xmlDocGetRootElement(answer), "list");
		json_t *devices = find_remote(call, node_at);

		VRMS_XML_FOR_EACH (at, list, "item") {
			const char *id = vrms_xml_text(at);

			if (id != NULL) {
				json_object_setn_new(devices, id, strcspn(id, ":"), json_true());
			}
		}
		json_object_set_new(vrms_field_need(call->facts, "fencers", json_object),
				    node->name, devices);
	}
	return 0;
}

static int ask_json(const struct vrms_probe_call *call, const char *const *argv, int also,
		    json_t **ret_answer)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_probe_output(call, argv, also, &text);

	*ret_answer = rc < 0 ? NULL : json_loads(text, 0, NULL);
	if (rc == 0 && *ret_answer == NULL) {
		return vrms_error_set(call->error, -EPROTO, "\"%s\" printed no JSON", argv[1]);
	}
	return rc;
}

static int ask_plan(const struct vrms_probe_call *call, const char *option, const char *value,
		    json_t **ret_plan)
{
	const char *const argv[] = {SELF,        "plan", "--json",
				    option,      value,  call->state != NULL ? "--state" : NULL,
				    call->state, NULL};

	return ask_json(call, argv, VRMS_EXIT_NOT_SO, ret_plan);
}

/* Adds a row without "down" for each host whose loss the plan has not examined, because the plan's
 * answer omits those. */
static void add_unexamined(json_t *losses, const json_t *plan)
{
	VRMS_EACH (host, json_object_get(plan, "hosts")) {
		const char *name = vrms_field_text(host, "name");
		json_auto_t *alone = json_pack("[s]", name);
		bool is_open =
		    vrms_field_true(host, "alive") && vrms_field_int(plan, "not_examined") > 0;

		VRMS_EACH (loss, json_object_get(plan, "failures")) {
			is_open = is_open && !json_equal(alone, json_object_get(loss, "nodes"));
		}
		if (is_open) {
			json_array_append_new(losses, json_pack("{s:s}", "host", name));
		}
	}
}

int vrms_probe_losses(const struct vrms_probe_call *call)
{
	json_t *losses = vrms_field_need(call->facts, "losses", json_array);
	json_auto_t *plan = NULL;
	int rc = vrms_check_count_vms(call->cib) > 0 ? ask_plan(call, "--survive", "1", &plan) : 0;

	VRMS_EACH (loss, json_object_get(plan, "failures")) {
		const json_t *nodes = json_object_get(loss, "nodes");
		const char *host = json_string_value(json_array_get(nodes, 0));
		json_auto_t *after = NULL;

		if (json_array_size(nodes) != 1) {
			continue;
		}
		if (vrms_field_int(loss, "down") == 0) {
			if (vrms_field_is(loss, "barred", "no quorum")) {
				json_array_append_new(losses, json_pack("{s:s, s:b}", "host", host,
									"no_quorum", true));
			}
			continue;
		}
		if (json_array_size(losses) < NAMED_LOSSES_MAX) {
			/* After a failure only the count is shown. */
			(void)ask_plan(call, "--fail", host, &after);
		}
		json_array_append_new(losses, json_pack("{s:s, s:I, s:O*}", "host", host, "down",
							vrms_field_int(loss, "down"), "vms",
							json_object_get(after, "stopped")));
	}
	add_unexamined(losses, plan);
	return rc;
}

int vrms_probe_lists(const struct vrms_probe_call *call)
{
	static const char *const argv[] = {SELF, "plan", "--keep", "--dry-run", NULL};
	json_auto_t *lists = NULL;

	if (vrms_check_count_vms(call->cib) == 0) {
		return 0;
	}
	int rc = ask_json(call, argv, VRMS_EXIT_NOT_SO, &lists);

	VRMS_XML_FOR_EACH (at, vrms_cib_section(call->cib, "constraints"), "rsc_location") {
		bool is_exclusive = vrms_xml_has(at, "resource-discovery", "exclusive");

		if (vrms_cib_edit_begins(at, VRMS_CIB_PREFIX)) {
			json_object_update_new(lists, json_pack("{s:b, s:b}", "written", 1,
								"exclusive", is_exclusive));
		}
	}
	if (!vrms_field_is(lists, "state", "frozen")) {
		json_object_set(call->facts, "lists", lists);
	}
	return rc;
}

int vrms_probe_backups(const struct vrms_probe_call *call)
{
	static const char *const argv[] = {"vrms-backup", "status", "--json", NULL};
	static const char conf[] = VRMS_CONFDIR "/backup.conf";
	json_t *backups = vrms_field_need(call->facts, "backups", json_object), *rows;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_policies *policies = NULL;
	struct stat status;
	int rc = vrms_text_read(conf, 1 << 20, &text, NULL, call->error);

	if (rc < 0 && rc != -ENOENT) {
		return rc;
	}
	rc = text != NULL ? vrms_policies_parse(text, conf, &policies, call->error) : 0;
	if (rc < 0) {
		return rc;
	}
	const char *repository =
	    vrms_getenv("VRMS_BACKUP_REPOSITORY", policies != NULL ? policies->repository : "");

	if (repository == NULL || repository[0] == '\0') {
		return 0;
	}
	if (stat(repository, &status) == 0) {
		json_object_set_new(backups, "device",
				    json_sprintf("%jx", (uintmax_t)status.st_dev));
	}
	rc = ask_json(call, argv, BACKUP_ALARMS, &rows);
	json_object_set_new(backups, "vms", rows);
	return rc;
}
