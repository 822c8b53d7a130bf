/* Keeps fencing as good as it was: a real device acts behind a second opinion as it did alone, and
 * a host without quorum keeps its VMs only where a fence is sure to end them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fnmatch.h>

#include "cli/setup/editor.h"
#include "cluster/devices.h"
#include "quorum/fencing/topology.h"

/* ---- reboots
 *
 * In a level of several devices Pacemaker turns a reboot into "off" and "on", and uses the
 * parameters of those actions.  Source: Pacemaker Explained, "Remapping Reboots". */

/* Returns why "off" and "on" would not do what the device's reboot does, or NULL. */
static const char *find_other_action(const struct vrms_cib *cib, int device)
{
	/* These agents can reset a host, and cannot switch one on. */
	static const char resetting[] =
	    "fence_sbd external/sbd ssh external/ssh fence_rcd_serial rcd_serial suicide";
	const struct vrms_cib_resource *of = vrms_cib_resource(cib, device);
	const char *reboot = vrms_devices_action(cib, device, "reboot"),
		   *off = vrms_devices_action(cib, device, "off");
	bool is_switch = strcmp(reboot, "reboot") == 0 && strcmp(off, "off") == 0 &&
			 !vrms_setup_has_word(resetting, of->type);

	if (is_switch || strcmp(reboot, off) == 0 || !vrms_topology_reboots(cib)) {
		return NULL;
	}
	return VRMS_SETUP_TEXT("behind a second opinion %s (%s) is asked for \"%s\" in place of "
			       "\"%s\"; to keep its action, give it pcmk_off_action=%s",
			       of->id, of->type, off, reboot, reboot);
}

static void raise_timeout(struct vrms_editor *editor, int device, const char *name, int64_t ms,
			  int64_t default_ms)
{
	const char *now = vrms_check_param(editor->cib, device, name);

	if (vrms_topology_timeout_reader(editor->cib)(now, default_ms) < ms) {
		vrms_editor_attribute(editor, VRMS_EDITOR_PARAM,
				      vrms_cib_resource(editor->cib, device)->id, name,
				      vrms_check_seconds(vrms_setup_pool(), ms));
	}
}

int vrms_setup_keep_reboot(struct vrms_editor *editor, int device, bool is_new)
{
	const struct vrms_cib *cib = editor->cib;

	/* fence_kdump and a device at the storage have no reboot, so they were always asked for
	 * "off".  A change of the latter's parameters would also unfence all hosts again, and
	 * restart their VMs. */
	if (!vrms_devices_is_enabled(cib, device) || vrms_devices_is_storage(cib, device) ||
	    vrms_value_is(vrms_cib_resource(cib, device)->type, "fence_kdump")) {
		return 0;
	}
	const char *why = find_other_action(cib, device);

	if (why != NULL && is_new) {
		return vrms_error_set(editor->setup->error, -ENOTSUP, "%s", why);
	}
	if (why != NULL) {
		VRMS_SETUP_NOTE(editor->setup, "Left to you: %s.", why);
	}
	int64_t default_ms =
	    vrms_topology_ms(vrms_cib_property(cib, "stonith-timeout"), VRMS_TOPOLOGY_TIMEOUT_MS);
	/* Later runs keep a short pcmk_off_timeout, which vrms_failures(7) recommends. */
	const char *timeout = vrms_check_param(cib, device, "pcmk_reboot_timeout");
	int64_t reboot_ms = vrms_topology_timeout_reader(cib)(timeout, is_new ? default_ms : 0);
	const char *retries = vrms_check_param(cib, device, "pcmk_reboot_retries");

	editor->why =
	    "Copy the limits of reboot to off and on, which replace it behind a second opinion.";
	raise_timeout(editor, device, "pcmk_off_timeout", reboot_ms, default_ms);
	raise_timeout(editor, device, "pcmk_on_timeout", reboot_ms, default_ms);
	if (retries != NULL && vrms_check_param(cib, device, "pcmk_off_retries") == NULL) {
		vrms_editor_attribute(editor, VRMS_EDITOR_PARAM, vrms_cib_resource(cib, device)->id,
				      "pcmk_off_retries", retries);
	}
	return 0;
}

/* A host that loses the ring and sbd's disk together is reset only after it has noticed that,
 * perhaps by the long configured token.  msgwait cannot change while the cluster runs, but the
 * agent also sleeps for power_wait seconds (multi_reboot_cycle_fn() in fencing.py). */
void vrms_setup_raise_sbd_wait(struct vrms_editor *editor, int resource, int64_t detection_ms)
{
	const struct vrms_cib_resource *device = vrms_cib_resource(editor->cib, resource);
	int wait_s = (int)((detection_ms + 999) / 1000);

	if (vrms_value_is(device->type, "fence_sbd") &&
	    vrms_value_number(vrms_check_param(editor->cib, resource, "power_wait"), 0) < wait_s) {
		int64_t limit_ms =
		    vrms_devices_timeout_ms(editor->cib, resource, "pcmk_off_timeout");

		vrms_editor_attribute(editor, VRMS_EDITOR_PARAM, device->id, "power_wait",
				      VRMS_SETUP_TEXT("%d", wait_s));
		raise_timeout(editor, resource, "pcmk_off_timeout", limit_ms + 1000LL * wait_s, 0);
	}
}

/* A host that is switched off stalls the ring, and the fencer's result with it.  If that comes
 * after the time-out, the fencer never switches the host on. */
void vrms_setup_raise_controller_limit(struct vrms_editor *editor, int resource,
				       int64_t detection_ms)
{
	enum { SWITCH_MS = 10000 };

	if (fnmatch(VRMS_DEVICES_CONTROLLER_IDS, vrms_cib_resource(editor->cib, resource)->id,
		    FNM_EXTMATCH) == 0 &&
	    vrms_check_param(editor->cib, resource, "pcmk_reboot_timeout") != NULL) {
		raise_timeout(editor, resource, "pcmk_off_timeout",
			      (detection_ms + SWITCH_MS) / 1000 * 1000, INT64_MAX);
	}
}

/* ---- no-quorum-policy */

/* Returns the device by which the level leaves a fenced host running, or VRMS_CIB_NONE if one of
 * its devices ends the host.  Of several such devices it prefers fence_vrms_scsi. */
static int find_sparing(const struct vrms_cib *cib, const int *devices, int count)
{
	int found = VRMS_CIB_NONE;

	for (int i = 0; i < count; i++) {
		const char *type = vrms_cib_resource(cib, devices[i])->type;

		if (!vrms_devices_is_enabled(cib, devices[i])) {
			return VRMS_CIB_NONE; /* the level fences nobody */
		}
		if (vrms_devices_is_verdict(cib, devices[i]) ||
		    strstr(type, "heuristics") != NULL) {
			continue;
		}
		if (!vrms_devices_is_storage(cib, devices[i]) &&
		    !vrms_devices_is_dummy(cib, devices[i])) {
			return VRMS_CIB_NONE;
		}
		found = found < 0 || strcmp(type, "fence_vrms_scsi") == 0 ? devices[i] : found;
	}
	return found;
}

/* Returns a resource that is no VM and that another host would take over, such as an address. */
static const char *find_other_resource(const struct vrms_cib *cib)
{
	VRMS_EACH_RESOURCE (of, cib) {
		if (of->kind == VRMS_CIB_PRIMITIVE && !vrms_cib_is_vm(cib, of_at) &&
		    !vrms_value_is(of->class, "stonith") && !vrms_value_is(of->provider, "vrms") &&
		    vrms_cib_resource(cib, of->top)->kind != VRMS_CIB_CLONE) {
			return of->id;
		}
	}
	return NULL;
}

/* Returns what would go on running on the host after a fence by these devices, or NULL.  After a
 * fence by fence_vrms_scsi, vrmsd ends the VMs and nothing else (vrms_failures(7)). */
static const char *find_survivor(const struct vrms_cib *cib, const struct vrms_cib_node *host,
				 const int *devices, int count, bool *needs_vrmsd)
{
	int device = find_sparing(cib, devices, count);

	if (device < 0) {
		return NULL;
	}
	const struct vrms_cib_resource *of = vrms_cib_resource(cib, device);
	bool is_watched =
	    strcmp(of->type, "fence_vrms_scsi") == 0 && host->kind == VRMS_CIB_NODE_MEMBER;
	const char *what = is_watched ? find_other_resource(cib) : "VMs";

	*needs_vrmsd |= is_watched;
	return what == NULL
		   ? NULL
		   : VRMS_SETUP_TEXT("%s (%s) leaves a fenced host on, where freeze keeps %s "
				     "running beside the new copy",
				     of->id, of->type, what);
}

static const char *find_danger_on(const struct vrms_cib *cib, int node, bool *needs_vrmsd)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(cib, host->name, levels);
	struct vrms_devices devices = vrms_devices_of(cib, node);
	const char *why = NULL;

	for (int i = 0; why == NULL && i < count; i++) {
		why = find_survivor(cib, host, levels[i].devices, levels[i].device_count,
				    needs_vrmsd);
	}
	for (int i = 0; why == NULL && count == 0 && i < devices.count; i++) {
		why = find_survivor(cib, host, &devices.rows[i], 1, needs_vrmsd);
	}
	return why;
}

/* Returns why a host that has lost its quorum must stop its resources itself, or NULL. */
static const char *find_danger(const struct vrms_cib *cib, bool *needs_vrmsd)
{
	VRMS_EACH_RESOURCE (of, cib) {
		if (of->kind == VRMS_CIB_PRIMITIVE && !vrms_value_is(of->class, "stonith") &&
		    vrms_cib_resource(cib, of->top)->kind != VRMS_CIB_CLONE &&
		    vrms_value_is(vrms_cib_meta(cib, of_at, "requires"), "quorum")) {
			return VRMS_SETUP_TEXT(
			    "%s has requires=quorum, so with freeze it runs on two "
			    "hosts until the fence",
			    of->id);
		}
	}
	const char *why = NULL;

	VRMS_EACH_NODE (node, cib) {
		if (why == NULL && node->kind != VRMS_CIB_NODE_GUEST) {
			why = find_danger_on(cib, node_at, needs_vrmsd);
		}
	}
	return why;
}

static bool has_spare_level(const struct vrms_cib *cib)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "fencing-topology"), "fencing-level") {
		if (vrms_cib_edit_begins(at, VRMS_SETUP_SPARE)) {
			return true;
		}
	}
	return false;
}

int vrms_setup_plan_policy(struct vrms_editor *editor)
{
	enum vrms_cib_no_quorum policy = vrms_cib_no_quorum_policy(editor->cib);
	bool needs_vrmsd = false;
	const char *why = policy == VRMS_CIB_NO_QUORUM_DEMOTE
			      ? "with freeze a promoted resource is not demoted"
			      : find_danger(editor->cib, &needs_vrmsd);

	if (why != NULL) {
		VRMS_SETUP_NOTE(editor->setup, "%s: %s.",
				policy == VRMS_CIB_NO_QUORUM_FREEZE
				    ? "Left to you, set no-quorum-policy to stop"
				    : "no-quorum-policy stays, and so does the token",
				why);
		return 0;
	}
	/* A host that is not set up may lack the vrmsd that ends its VMs.  Or it may run one that
	 * has the default of tuning, and that only a spare level or this policy holds back. */
	if (json_array_size(editor->setup->left) == 0 ||
	    (!needs_vrmsd && has_spare_level(editor->cib))) {
		editor->why = "Change no-quorum-policy, so that a host without quorum keeps its "
			      "VMs running until it is fenced.";
		vrms_editor_property(editor, "no-quorum-policy", "freeze");
	}
	return 0;
}
