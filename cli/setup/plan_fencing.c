/* Plans a second opinion (fence_vrms_verdict) before each fence device.  fence_vrms_verdict(8) and
 * vrms_failures(7) give the reasons for its parameters and constraints.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>

#include "cli/doctor/fenceable.h"
#include "cli/setup/editor.h"
#include "cluster/devices.h"
#include "quorum/fencing/topology.h"

#define LEVEL   "fencing-level"
#define VERDICT VRMS_SETUP_PREFIX "verdict"
#define PARAMS  "instance_attributes"
#define WHY                                                                                   \
	"Before a fence, a second opinion looks at the heartbeats and waits for a host that " \
	"lives."

enum { GRACE_MS_MAX = 600000 };

/* Returns the next id of a level's list of devices and advances *rest, or NULL at its end. */
static const char *next_device(const char **rest)
{
	const char *at = *rest, *end = strchrnul(at, ',');

	*rest = end + strspn(end, ",");
	return *at == '\0' ? NULL : VRMS_SETUP_TEXT("%.*s", (int)(end - at), at);
}

static xmlNode *topology_of(struct vrms_editor *editor)
{
	return vrms_cib_edit_section(&editor->edit, "fencing-topology", NULL);
}

/* Returns the time that corosync takes to notice a loss with the configured token.  Source:
 * corosync.conf(5). */
static int64_t grace_ms_of(const struct vrms_editor *editor)
{
	const json_t *ring = editor->setup->ring;
	int64_t hosts = (int64_t)json_array_size(json_object_get(ring, "nodes"));
	int64_t token_ms =
	    vrms_value_setting(ring, "totem.token", 3000) +
	    vrms_value_setting(ring, "totem.token_coefficient", 650) * MAX(hosts - 2, 0);

	return MIN(token_ms + vrms_value_setting(ring, "totem.consensus", token_ms * 12 / 10),
		   GRACE_MS_MAX);
}

static int check_preconditions(struct vrms_editor *editor)
{
	const char *why = !vrms_devices_are_on(editor->cib) ? "stonith-enabled is false"
			  : vrms_devices_has_watchdog(editor->cib)
			      ? "a watchdog fences; see vrms_failures(7)"
			  : editor->setup->ring == NULL  ? "corosync.conf cannot be read"
			  : editor->setup->beats == NULL ? "name a shared device with --beats"
							 : NULL;

	/* Such a cluster's fail-over may depend on ignoring the quorum, so "freeze" could break it.
	 */
	if (vrms_cib_no_quorum_policy(editor->cib) == VRMS_CIB_NO_QUORUM_IGNORE) {
		why = "no-quorum-policy is ignore; fix the quorum first";
	}
	/* The second opinion refuses when a host without peers would fence itself. */
	if (vrms_cib_no_quorum_policy(editor->cib) == VRMS_CIB_NO_QUORUM_FENCE) {
		why = "by no-quorum-policy a host without quorum fences itself, which a second "
		      "opinion would prevent";
	}
	if (why != NULL) {
		return vrms_error_set(editor->setup->error, -ENOTSUP, "%s", why);
	}
	return 0;
}

static int check_devices(struct vrms_editor *editor)
{
	VRMS_EACH_NODE (host, editor->cib) {
		struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
		struct vrms_devices devices = vrms_devices_of(editor->cib, host_at);
		const char *why = NULL;

		if (host->kind == VRMS_CIB_NODE_MEMBER &&
		    (devices.count == 0 ||
		     vrms_topology_levels(editor->cib, host->name, levels) == 0)) {
			why = VRMS_SETUP_TEXT(
			    "no device can fence %s; add a power device, or fence_vrms_scsi for "
			    "iSCSI and multipath LUNs: vrms_luns(7)",
			    host->name);
		}
		for (int i = 0; i < devices.count; i++) {
			const struct vrms_cib_resource *device =
			    vrms_cib_resource(editor->cib, devices.rows[i]);

			if (vrms_cib_resource(editor->cib, device->top)->kind == VRMS_CIB_CLONE) {
				why = VRMS_SETUP_TEXT("%s is cloned; see vrms_failures(7)",
						      device->id);
			}
		}
		if (why != NULL) {
			return vrms_error_set(editor->setup->error, -ENOTSUP, "%s", why);
		}
	}
	return 0;
}

/* ---- levels */

/* Returns the level's target in the syntax of pcs. */
static const char *target_of(const xmlNode *level)
{
	const char *pattern = vrms_xml_get(level, "target-pattern");

	return vrms_xml_get(level, "target")
		   ?: pattern != NULL
		      ? VRMS_SETUP_TEXT("regexp%%%s", pattern)
		      : VRMS_SETUP_TEXT("attrib%%%s=%s",
					vrms_xml_get(level, "target-attribute") ?: "",
					vrms_xml_get(level, "target-value") ?: "");
}

static int64_t last_index(struct vrms_editor *editor, const char *target)
{
	int64_t last = 0;

	VRMS_XML_FOR_EACH (at, topology_of(editor), LEVEL) {
		if (strcmp(target_of(at), target) == 0) {
			last = MAX(last, vrms_value_number(vrms_xml_get(at, "index"), 0));
		}
	}
	return last;
}

/* Returns true if the device may be able to fence the host.  Where only the agent knows its hosts,
 * the running fencer's answer counts, unless that fencer does not know the device at all. */
static bool is_for_host(const struct vrms_editor *editor, int device, int node)
{
	const json_t *fencers = json_object_get(editor->setup->facts.cluster, "fencers");
	const json_t *listed = json_object_get(fencers, vrms_cib_node(editor->cib, node)->name);
	const char *id = vrms_cib_resource(editor->cib, device)->id;
	bool is_known = false;

	if (!vrms_devices_can_fence(editor->cib, device, node, VRMS_CIB_NONE) ||
	    vrms_devices_is_verdict(editor->cib, device) ||
	    vrms_devices_is_watchdog(editor->cib, device)) {
		return false;
	}
	VRMS_EACH_MEMBER (host, devices, fencers) {
		is_known = is_known || vrms_field_has(devices, id);
	}
	return vrms_devices_has_host_list(editor->cib, device) || !is_known || listed == NULL ||
	       vrms_field_has(listed, id);
}

static void add_level(struct vrms_editor *editor, const char *host, const char *device)
{
	const char *index = VRMS_SETUP_TEXT("%" PRId64, last_index(editor, host) + 1);
	const char *id =
	    vrms_editor_id(editor, VRMS_SETUP_TEXT(VRMS_SETUP_LEVEL "%s-%s", host, index));

	vrms_xml_add(topology_of(editor), LEVEL, "id", id, "target", host, "index", index,
		     "devices", device, NULL);
}

/* Gives each device of the host its own level, because without levels Pacemaker also tries one
 * device after the other.  fence_kdump comes first, because it only listens and is useless after
 * the others.  Pacemaker ignores a device outside the levels, so one that was added later gets the
 * next level, unless the administrator has chosen the host's levels. */
static void add_levels_of(struct vrms_editor *editor, int node)
{
	const char *host = vrms_cib_node(editor->cib, node)->name;
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(editor->cib, host, levels);
	int resources = vrms_cib_resource_count(editor->cib);
	bool are_ours = true;

	for (int i = 0; i < count; i++) {
		are_ours = are_ours && vrms_cib_edit_begins(levels[i].element, VRMS_SETUP_PREFIX);
	}
	for (int i = 0; i < 2 * resources; i++) {
		const struct vrms_cib_resource *device =
		    vrms_cib_resource(editor->cib, i % resources);
		bool listens = vrms_value_is(device->type, "fence_kdump");

		if (listens != (i < resources) || !is_for_host(editor, i % resources, node) ||
		    vrms_fence_is_in_levels(levels, count, i % resources)) {
			continue;
		}
		if (count == 0 || (are_ours && !listens)) {
			add_level(editor, host, device->id);
		} else {
			VRMS_SETUP_NOTE(editor->setup, "%s is in no fencing level of %s, so %s.",
					device->id, host,
					vrms_devices_unfences(editor->cib, i % resources)
					    ? "an unfencing can hang Pacemaker's fencer"
					    : "Pacemaker does not use it for that host");
		}
	}
}

static int add_levels(struct vrms_editor *editor)
{
	VRMS_EACH_NODE (node, editor->cib) {
		if (node->kind != VRMS_CIB_NODE_GUEST) {
			add_levels_of(editor, node_at);
		}
	}
	return 0;
}

static bool needs_verdict(struct vrms_editor *editor, const xmlNode *level)
{
	const char *devices = vrms_xml_get(level, "devices") ?: "",
		   *target = vrms_xml_get(level, "target");
	int first = vrms_cib_find_resource(editor->cib, next_device(&devices));
	int node = vrms_cib_find_node(editor->cib, target);

	return first >= 0 && !vrms_devices_is_verdict(editor->cib, first) &&
	       !vrms_cib_edit_begins(level, VRMS_SETUP_SPARE) &&
	       (target == NULL ||
		(node >= 0 && vrms_cib_node(editor->cib, node)->kind != VRMS_CIB_NODE_GUEST));
}

/* A level that has several real devices was remapped to "off" and "on" before, too. */
static int keep_reboots(struct vrms_editor *editor)
{
	VRMS_XML_FOR_EACH (at, topology_of(editor), LEVEL) {
		const char *devices = vrms_xml_get(at, "devices") ?: "";
		const char *device = next_device(&devices) ?: "";
		bool is_new = needs_verdict(editor, at);

		if (!is_new) {
			device = vrms_starts_with(device, VERDICT) ? next_device(&devices) : NULL;
		}
		int found = devices[0] == '\0' ? vrms_cib_find_resource(editor->cib, device)
					       : VRMS_CIB_NONE;
		int rc = found >= 0 ? vrms_setup_keep_reboot(editor, found, is_new) : 0;

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static void add_spare(struct vrms_editor *editor, const xmlNode *level)
{
	static const char *const names[] = {"target", "target-pattern", "target-attribute",
					    "target-value", "devices"};
	const char *target = target_of(level);
	const char *index = VRMS_SETUP_TEXT("%" PRId64, last_index(editor, target) + 1);
	const char *id =
	    vrms_editor_id(editor, VRMS_SETUP_TEXT(VRMS_SETUP_SPARE "%s-%s", target, index));
	xmlNode *spare = vrms_xml_add(topology_of(editor), LEVEL, "id", id, "index", index, NULL);

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		vrms_xml_set(spare, names[i], vrms_xml_get(level, names[i]));
	}
}

/* Keeps spare levels without a second opinion until all hosts are set up.  A host that is not set
 * up may lack the agent, and could then execute no level that names it. */
static int update_spares(struct vrms_editor *editor)
{
	bool is_last = json_array_size(editor->setup->left) == 0;

	if (is_last && vrms_cib_edit_remove(topology_of(editor), VRMS_SETUP_SPARE) > 0) {
		editor->edit.changed = true;
	}
	/* This loop must also reach the spare levels that it appends, to check their index. */
	for (xmlNode *at = vrms_xml_child(topology_of(editor), LEVEL); at != NULL;
	     at = vrms_xml_next(at, LEVEL)) {
		if (vrms_value_number(vrms_xml_get(at, "index"), 0) > VRMS_TOPOLOGY_LEVELS_MAX) {
			return vrms_error_set(editor->setup->error, -ENOTSUP,
					      "%s would need more than nine fencing levels%s",
					      target_of(at),
					      is_last ? "" : " until all hosts are set up");
		}
		if (!is_last && needs_verdict(editor, at)) {
			add_spare(editor, at);
		}
	}
	return 0;
}

/* ---- second opinions */

static xmlNode *constraints_of(struct vrms_editor *editor)
{
	return vrms_cib_edit_section(&editor->edit, "constraints", "fencing-topology");
}

static void colocate(struct vrms_editor *editor, const char *id, const char *device)
{
	const char *with = vrms_editor_id(editor, VRMS_SETUP_TEXT("%s-with", id));

	vrms_xml_add(constraints_of(editor), "rsc_colocation", "id", with, "rsc", id, "with-rsc",
		     device, "score", "INFINITY", NULL);
	vrms_setup_step(editor->setup, WHY,
			VRMS_SETUP_SHELL("crm configure colocation %s inf: %s %s", with, id,
					 device),
			VRMS_SETUP_SHELL("pcs constraint colocation add %s with %s", id, device));
	const char *order = vrms_editor_id(editor, VRMS_SETUP_TEXT("%s-after", id));

	vrms_xml_add(constraints_of(editor), "rsc_order", "id", order, "first", device, "then", id,
		     NULL);
	vrms_setup_step(editor->setup, WHY,
			VRMS_SETUP_SHELL("crm configure order %s Mandatory: %s %s", order, device,
					 id),
			VRMS_SETUP_SHELL("pcs constraint order %s then %s", device, id));
}

/* In an opt-in cluster the new device needs a location constraint, because a fencer knows only the
 * devices that may run on its host (Pacemaker Explained, "Fence Devices"). */
static void allow_everywhere(struct vrms_editor *editor, const char *id)
{
	const char *word = VRMS_SETUP_TEXT("%s-anywhere", id);
	xmlNode *location = vrms_xml_add(constraints_of(editor), "rsc_location", "id",
					 vrms_editor_id(editor, word), "rsc", id, NULL);
	xmlNode *rule =
	    vrms_xml_add(location, "rule", "id", vrms_editor_id(editor, word), "score", "0", NULL);

	vrms_xml_add(rule, "expression", "id", vrms_editor_id(editor, word), "attribute", "#uname",
		     "operation", "defined", NULL);
	vrms_setup_step(editor->setup, WHY,
			VRMS_SETUP_SHELL("crm configure location %s %s rule 0: defined '#uname'",
					 word, id),
			VRMS_SETUP_SHELL("pcs constraint location %s rule score=0 defined '#uname'",
					 id));
}

/* `hosts` is NULL for a level by pattern or attribute, which must also fence hosts that join later.
 * The second opinion is tied to the first of the `devices` alone, because they may run apart. */
static void add_verdict(struct vrms_editor *editor, const char *id, const char *hosts,
			const char *devices)
{
	const char *const params[][2] = {
	    {"device", editor->setup->beats},
	    {"grace", vrms_check_seconds(vrms_setup_pool(), grace_ms_of(editor))},
	    {"pcmk_off_retries", "1"},
	    {"pcmk_reboot_retries", "1"},
	    {"pcmk_host_list", hosts},
	};
	xmlNode *verdict =
	    vrms_xml_add(vrms_xml_child(editor->edit.configuration, "resources"), "primitive", "id",
			 id, "class", "stonith", "type", VRMS_DEVICES_VERDICT, NULL);
	const char *words = "", *name = VRMS_SETUP_SHELL("%s", id);

	vrms_field_set_bool(editor->ids, id, true);
	for (size_t i = 0; i < VRMS_COUNT_OF(params) && params[i][1] != NULL; i++) {
		vrms_editor_pair(editor, verdict, PARAMS, params[i][0], params[i][1]);
		words = VRMS_SETUP_TEXT("%s %s=%s", words, params[i][0],
					VRMS_SETUP_SHELL("%s", params[i][1]));
	}
	vrms_setup_step(editor->setup, WHY,
			VRMS_SETUP_TEXT("crm configure primitive %s stonith:" VRMS_DEVICES_VERDICT
					" params%s",
					name, words),
			VRMS_SETUP_TEXT("pcs stonith create --force %s " VRMS_DEVICES_VERDICT "%s",
					name, words));
	colocate(editor, id, next_device(&devices));
	if (!vrms_cib_is_true(vrms_cib_property(editor->cib, "symmetric-cluster"), true)) {
		allow_everywhere(editor, id);
	}
}

/* Levels share a second opinion when they have the same index and the same first device. */
static void put_first(struct vrms_editor *editor, xmlNode *level, json_t *verdicts)
{
	const char *devices = vrms_xml_get(level, "devices"),
		   *target = vrms_xml_get(level, "target");
	const char *id =
	    VRMS_SETUP_TEXT(VERDICT "%s%s-%.*s", vrms_xml_get(level, "index") ?: "",
			    target == NULL ? "any" : "", (int)strcspn(devices, ","), devices);
	json_t *row = vrms_field_need(verdicts, id, json_object);
	int known = vrms_cib_find_resource(editor->cib, id);
	const char *hosts = json_string_value(json_object_get(row, "hosts"));

	if (hosts == NULL && known >= 0) {
		hosts = vrms_check_param(editor->cib, known, "pcmk_host_list");
	}
	if (target != NULL && !vrms_setup_has_word(hosts, target)) {
		vrms_field_set_text(row, "hosts",
				    hosts == NULL ? target
						  : VRMS_SETUP_TEXT("%s %s", hosts, target));
	}
	vrms_field_set_text(row, "devices", devices);
	vrms_xml_set(level, "devices", VRMS_SETUP_TEXT("%s,%s", id, devices));
	editor->edit.changed = true;
}

static int add_verdicts(struct vrms_editor *editor)
{
	json_auto_t *verdicts = json_object();

	editor->why = WHY;
	VRMS_XML_FOR_EACH (at, topology_of(editor), LEVEL) {
		if (needs_verdict(editor, at)) {
			put_first(editor, at, verdicts);
		}
	}
	VRMS_EACH_MEMBER (id, row, verdicts) {
		const char *hosts = json_string_value(json_object_get(row, "hosts"));

		if (vrms_cib_find_resource(editor->cib, id) < 0) {
			add_verdict(editor, id, hosts, vrms_field_text(row, "devices"));
		} else if (hosts != NULL) {
			vrms_editor_attribute(editor, VRMS_EDITOR_PARAM, id, "pcmk_host_list",
					      hosts);
		}
	}
	return 0;
}

/* Version 0.2 tied a second opinion to each device of its level, so that it could run nowhere. */
static int untie_verdicts(struct vrms_editor *editor)
{
	VRMS_XML_FOR_EACH (at, constraints_of(editor), "rsc_colocation") {
		if (vrms_cib_edit_begins(at, VERDICT) &&
		    vrms_xml_find(at->parent, "rsc_colocation", "rsc", vrms_xml_get(at, "rsc")) !=
			at) {
			vrms_setup_step(
			    editor->setup,
			    "A second opinion runs beside the first device of its level.",
			    VRMS_SETUP_SHELL("crm configure delete %s", vrms_xml_get(at, "id")),
			    VRMS_SETUP_SHELL("pcs constraint delete %s", vrms_xml_get(at, "id")));
			vrms_xml_remove(at);
			editor->edit.changed = true;
		}
	}
	return 0;
}

static bool is_usable(const struct vrms_cib *cib, int node, int device)
{
	return vrms_fence_device_obstacle(cib, node, NULL, device) == VRMS_OBSTACLE_NONE;
}

/* A default such as target-role, or a constraint with a pattern, could disable a second opinion and
 * with it a level that has worked. */
static int check_result(struct vrms_editor *editor)
{
	const struct vrms_cib *cib = editor->cib;

	VRMS_EACH_NODE (node, cib) {
		struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
		int count = vrms_topology_levels(cib, node->name, levels);

		for (const struct vrms_topology_level *at = levels; at < levels + count; at++) {
			if (at->asks_first && at->device_count > 1 &&
			    is_usable(cib, node_at, at->devices[1]) &&
			    !is_usable(cib, node_at, at->devices[0])) {
				return vrms_error_set(
				    editor->setup->error, -ENOTSUP,
				    "a target-role or a constraint would keep %s from fencing %s",
				    vrms_cib_resource(cib, at->devices[0])->id, node->name);
			}
		}
	}
	return 0;
}

/* ---- the commands that are shown for the levels */

static const char *pcs_delete(const xmlNode *level)
{
	return VRMS_SETUP_SHELL("pcs stonith level delete %s target %s",
				vrms_xml_get(level, "index") ?: "", target_of(level));
}

static const char *pcs_add(const xmlNode *level)
{
	const char *rest = vrms_xml_get(level, "devices") ?: "";
	const char *line = VRMS_SETUP_SHELL("pcs stonith level add %s %s",
					    vrms_xml_get(level, "index") ?: "", target_of(level));

	for (const char *device; (device = next_device(&rest)) != NULL;) {
		line = VRMS_SETUP_TEXT("%s %s", line, VRMS_SETUP_SHELL("%s", device));
	}
	return line;
}

/* The steps use cibadmin in place of crm, because crmsh writes a topology only as a whole and with
 * ids of its own. */
static int add_level_steps(struct vrms_editor *editor)
{
	struct vrms_setup *setup = editor->setup;
	const xmlNode *before = vrms_cib_section(setup->facts.cib, "fencing-topology");
	const xmlNode *after = vrms_cib_section(editor->cib, "fencing-topology");

	VRMS_XML_FOR_EACH (at, after, LEVEL) {
		const xmlNode *old = vrms_xml_find(before, LEVEL, "id", vrms_xml_get(at, "id"));

		if (vrms_xml_has(old, "devices", vrms_xml_get(at, "devices"))) {
			continue;
		}
		vrms_setup_step(
		    setup,
		    vrms_cib_edit_begins(at, VRMS_SETUP_SPARE)
			? "Until all hosts are set up, spare levels fence without a second opinion."
			: WHY,
		    VRMS_SETUP_SHELL("cibadmin -M -c -o fencing-topology -X %s",
				     VRMS_SETUP_XML(at)),
		    old == NULL ? pcs_add(at)
				: VRMS_SETUP_TEXT("%s && %s", pcs_delete(old), pcs_add(at)));
	}
	VRMS_XML_FOR_EACH (at, before, LEVEL) {
		if (vrms_xml_find(after, LEVEL, "id", vrms_xml_get(at, "id")) == NULL) {
			vrms_setup_step(
			    setup, "Remove the spare fencing levels, because all hosts are set up.",
			    VRMS_SETUP_SHELL("cibadmin -D -o fencing-topology -X %s",
					     VRMS_SETUP_XML(at)),
			    pcs_delete(at));
		}
	}
	return 0;
}

/* ---- the preconditions for a short token (quorum/core/preconditions.h) */

/* Raises a duration parameter of a second opinion to at least that value. */
static void raise_param(struct vrms_editor *editor, int resource, const char *name, int64_t ms)
{
	const char *now = vrms_check_param(editor->cib, resource, name);

	if (vrms_value_ms(now, 0) < ms) {
		vrms_editor_attribute(editor, VRMS_EDITOR_PARAM,
				      vrms_cib_resource(editor->cib, resource)->id, name,
				      vrms_check_seconds(vrms_setup_pool(), ms));
	}
}

static int raise_graces(struct vrms_editor *editor)
{
	editor->why = "A host that lives gets as much time as the configured token gives it.";
	for (int i = 0; i < vrms_cib_resource_count(editor->cib); i++) {
		if (vrms_devices_is_verdict(editor->cib, i)) {
			raise_param(editor, i, "grace", grace_ms_of(editor));
		}
		vrms_setup_raise_sbd_wait(editor, i, grace_ms_of(editor));
		vrms_setup_raise_controller_limit(editor, i, grace_ms_of(editor));
	}
	return 0;
}

static int set_timeouts(struct vrms_editor *editor)
{
	bool is_pair = vrms_value_setting(editor->setup->ring, "quorum.two_node", 0) == 1;
	int64_t pair_ms = is_pair ? vrms_topology_times(editor->cib).timeout_ms : 0;

	editor->why = "Pacemaker waits as long as the second opinion can take, and no longer.";
	for (int i = 0; i < vrms_cib_resource_count(editor->cib); i++) {
		if (vrms_devices_is_verdict(editor->cib, i)) {
			int64_t ms = MAX(pair_ms, vrms_devices_verdict_timeout_ms(editor->cib, i));

			raise_param(editor, i, "pcmk_off_timeout", ms);
			raise_param(editor, i, "pcmk_reboot_timeout", ms);
		}
	}
	return 0;
}

int vrms_setup_plan_fencing(struct vrms_editor *editor)
{
	static vrms_editor_pass *const passes[] = {check_preconditions,
						   add_levels,
						   check_devices,
						   keep_reboots,
						   update_spares,
						   add_verdicts,
						   untie_verdicts,
						   check_result,
						   add_level_steps,
						   raise_graces,
						   vrms_setup_plan_policy,
						   set_timeouts,
						   vrms_setup_plan_further_fixes,
						   NULL};

	return vrms_editor_try(editor->setup, passes, "No second opinion, and so no short token");
}
