/* Checks of whether each host can be fenced, and of the devices that do it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fnmatch.h>
#include <inttypes.h>
#include <sys/param.h>

#include "cli/doctor/check.h"
#include "cli/doctor/fenceable.h"
#include "cluster/devices.h"
#include "pacemaker/cib_allowed.h"

static const json_t *listed_for(const struct vrms_check_ctx *ctx, int node)
{
	return vrms_field_inner(ctx->cluster, "fencers", vrms_cib_node(ctx->cib, node)->name);
}

static void advise_on_dummy(struct vrms_check_ctx *ctx, const char *id)
{
	int device = vrms_cib_find_resource(ctx->cib, id);
	const char *action = vrms_fence_idle_action(ctx->cib, device);

	if (action != NULL) {
		vrms_check_advise(
		    ctx,
		    "remove the value %s from action, pcmk_off_action and pcmk_reboot_action of %s",
		    action, id);
	} else if (vrms_devices_is_sbd(ctx->cib, device)) {
		vrms_check_advise(ctx, "sbd does not run: enable it on each host, and restart the "
				       "cluster's services there");
	} else {
		vrms_check_advise(ctx, "replace %s with a power device or fence_vrms_scsi", id);
	}
}

static void advise_on_list(struct vrms_check_ctx *ctx, const char *id, const char *host)
{
	int device = vrms_cib_find_resource(ctx->cib, id);
	const char *how = device < 0 ? NULL : vrms_check_param(ctx->cib, device, "pcmk_host_check");

	vrms_check_advise(ctx, "add %s to pcmk_host_list or pcmk_host_map of %s", host, id);
	if (how != NULL && !vrms_value_is(how, "static-list")) {
		vrms_check_append(ctx,
				  vrms_check_shell(ctx,
						   ", then: crm_resource -r %s -d pcmk_host_check",
						   id));
	}
	vrms_check_mind_unfencing(ctx, device);
}

/* Advises a remedy for the obstacle, and returns what is wrong with its device, or NULL. */
static const char *advise_on(struct vrms_check_ctx *ctx, enum vrms_obstacle_kind kind,
			     const char *id, const char *host)
{
	switch (kind) {
	case VRMS_OBSTACLE_MISSING:
		vrms_check_advise(ctx, "correct the name %s in the fencing levels of %s", id, host);
		return "is no fence device of this cluster";
	case VRMS_OBSTACLE_STOPPED:
		vrms_check_advise(ctx, "crm_resource -r %s --meta -p target-role -v Started", id);
		return "is stopped";
	case VRMS_OBSTACLE_BANNED:
		vrms_check_advise(ctx,
				  "allow %s and the other devices of its level on the other hosts; "
				  "crm_resource -r %s --constraints",
				  id, id);
		return "may run on no other host that is online";
	case VRMS_OBSTACLE_FAILED:
		vrms_check_advise(ctx, "repair the device, then: crm_resource -r %s --cleanup", id);
		return "has failed on every other host";
	case VRMS_OBSTACLE_NEEDS_HOST:
		vrms_check_advise(ctx, "add a level with a power device or fence_vrms_scsi");
		vrms_check_mind_verdict(ctx);
		return "works only while the host's own kernel does";
	case VRMS_OBSTACLE_MANUAL:
		vrms_check_advise(ctx, "add a level with a power device or fence_vrms_scsi");
		vrms_check_mind_verdict(ctx);
		return "only waits for an administrator to switch the host off";
	case VRMS_OBSTACLE_ALONE:
		vrms_check_advise(ctx, "give each level of %s the devices VERDICT,DEVICE", host);
		return "refuses, because a level has no device behind a second opinion";
	case VRMS_OBSTACLE_OVERLAP:
		vrms_check_advise(ctx,
				  "repair or delete the level %s, and give all fencing levels of "
				  "%s the same target",
				  id, host);
		return "is a level that cannot work, and Pacemaker may ignore the levels that "
		       "match the host by another pattern or attribute";
	case VRMS_OBSTACLE_DUMMY:
		advise_on_dummy(ctx, id);
		return "reports success and switches nothing off";
	case VRMS_OBSTACLE_OTHER_HOSTS:
		advise_on_list(ctx, id, host);
		return "does not list that host";
	default:
		vrms_check_advise(ctx, "add %s to pcmk_host_list or pcmk_host_map of its device",
				  host);
		return NULL;
	}
}

/* Advises a remedy for the obstacle in the newest finding, and appends the reason to its text. */
static void explain(struct vrms_check_ctx *ctx, const struct vrms_obstacle *obstacle,
		    const char *host)
{
	const char *why = advise_on(ctx, obstacle->kind, obstacle->device, host);
	const char *text = vrms_field_text(ctx->last, "text");

	if (why != NULL) {
		vrms_field_set_text(ctx->last, "text",
				    vrms_check_text(ctx, "%s: %s %s", text, obstacle->device, why));
	}
}

static void none(struct vrms_check_ctx *ctx)
{
	if (!vrms_devices_exist(ctx->cib) && !vrms_devices_has_watchdog(ctx->cib)) {
		vrms_check_report(ctx, "", "there is no fence device, or all are stopped");
		vrms_check_advise(ctx, "stonith_admin --list-installed   # and vrms_luns(7)");
	}
}

static void uncovered(struct vrms_check_ctx *ctx, int node, const char *name)
{
	struct vrms_obstacle obstacle = vrms_fence_obstacle(ctx->cib, node, listed_for(ctx, node));

	if (obstacle.kind == VRMS_OBSTACLE_NONE || obstacle.kind == VRMS_OBSTACLE_NO_DEVICE) {
		return;
	}
	if (obstacle.kind == VRMS_OBSTACLE_DUMMY) {
		vrms_check_report(ctx, name, "%s can count as fenced while its VMs run", name);
	} else {
		vrms_check_report(ctx, name, "no device can fence %s", name);
	}
	explain(ctx, &obstacle, name);
}

/* Levels for a pattern may name the devices of other hosts on purpose, and fence_kdump is meant to
 * fail for most losses.  Failed devices have a check of their own. */
static void dead_level(struct vrms_check_ctx *ctx, int node, const char *name)
{
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(ctx->cib, name, levels);
	const json_t *listed = listed_for(ctx, node);

	if (count < 2 || vrms_fence_obstacle(ctx->cib, node, listed).kind != VRMS_OBSTACLE_NONE) {
		return;
	}
	for (int i = 0; i < count; i++) {
		struct vrms_obstacle obstacle =
		    vrms_fence_level_obstacle(ctx->cib, node, listed, &levels[i]);

		if (obstacle.kind == VRMS_OBSTACLE_MISSING ||
		    obstacle.kind == VRMS_OBSTACLE_STOPPED ||
		    obstacle.kind == VRMS_OBSTACLE_BANNED ||
		    (obstacle.kind == VRMS_OBSTACLE_OTHER_HOSTS &&
		     vrms_xml_get(levels[i].element, "target") != NULL)) {
			vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", name, levels[i].index),
					  "fencing level %s of %s cannot work", levels[i].index,
					  name);
			explain(ctx, &obstacle, name);
		}
	}
}

static void failing(struct vrms_check_ctx *ctx, int device, const char *id)
{
	json_auto_t *hosts = json_array();

	for (int node = 0; node < vrms_cib_node_count(ctx->cib); node++) {
		if (vrms_cib_failures(ctx->cib, device, node) > 0) {
			vrms_field_append(hosts, vrms_cib_node(ctx->cib, node)->name);
		}
	}
	if (json_array_size(hosts) > 0) {
		vrms_check_report(ctx, id, "the fence device %s has failed on %s", id,
				  vrms_check_list(ctx, hosts));
		vrms_check_advise(ctx, "repair the device, then: crm_resource -r %s --cleanup", id);
	}
}

static void not_installed(struct vrms_check_ctx *ctx, int device, const char *id)
{
	const char *agent = vrms_cib_resource(ctx->cib, device)->type;
	json_auto_t *hosts = json_array();

	VRMS_EACH (host, ctx->hosts) {
		int node = vrms_cib_find_node(ctx->cib, vrms_field_text(host, "host"));

		if (json_is_false(vrms_field_inner(host, "fence_agents", agent)) && node >= 0 &&
		    vrms_cib_node(ctx->cib, node)->kind == VRMS_CIB_NODE_MEMBER &&
		    vrms_cib_location_score(ctx->cib, device, node) >= 0) {
			vrms_field_append(hosts, vrms_field_text(host, "host"));
		}
	}
	if (json_array_size(hosts) > 0) {
		vrms_check_report(ctx, id, "%s, the agent of %s, is not installed on %s", agent, id,
				  vrms_check_list(ctx, hosts));
		vrms_check_advise(ctx, "install the package that has %s there", agent);
	}
}

/* Returns true if the host has levels and none of them names the device. */
static bool is_left_out(const struct vrms_cib *cib, int device, int node)
{
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(cib, vrms_cib_node(cib, node)->name, levels);

	return count > 0 && !vrms_fence_is_in_levels(levels, count, device);
}

static void unused(struct vrms_check_ctx *ctx, int device, const char *id)
{
	json_auto_t *hosts = json_array();
	bool is_used = false;

	VRMS_EACH_NODE (host, ctx->cib) {
		if (host->kind == VRMS_CIB_NODE_GUEST ||
		    !vrms_devices_can_fence(ctx->cib, device, host_at, VRMS_CIB_NONE)) {
			continue;
		}
		if (is_left_out(ctx->cib, device, host_at)) {
			vrms_field_append(hosts, host->name);
		} else {
			is_used = true;
		}
	}
	bool unfences = vrms_devices_unfences(ctx->cib, device);

	/* A device without a list of hosts is taken to be meant for those that use it. */
	if (json_array_size(hosts) > 0 && !vrms_devices_is_dummy(ctx->cib, device) &&
	    (unfences || !is_used || vrms_devices_has_host_list(ctx->cib, device))) {
		vrms_check_report(ctx, id, "%s is in no fencing level of %s, so %s", id,
				  vrms_check_list(ctx, hosts),
				  unfences ? "an unfencing can hang Pacemaker's fencer"
					   : "it is not used");
		vrms_check_advise(ctx, "add a fencing level with %s", id);
		vrms_check_mind_verdict(ctx);
	}
}

/* These agents ignore the name of the host to be fenced, and switch the board at their address. */
static void wrong_host(struct vrms_check_ctx *ctx, int device, const char *id)
{
	json_auto_t *hosts = json_array();

	if (fnmatch("fence_@(ipmilan|ipmilanplus|idrac|imm|ilo|ilo[2-5]|redfish|amt)",
		    vrms_cib_resource(ctx->cib, device)->type, FNM_EXTMATCH) != 0 ||
	    vrms_devices_address(ctx->cib, device, VRMS_CIB_NONE) == NULL ||
	    vrms_check_param(ctx->cib, device, "pcmk_host_argument") != NULL) {
		return;
	}
	VRMS_EACH_NODE (host, ctx->cib) {
		if (host->kind != VRMS_CIB_NODE_GUEST &&
		    vrms_fence_device_obstacle(ctx->cib, host_at, listed_for(ctx, host_at),
					       device) == VRMS_OBSTACLE_NONE &&
		    !is_left_out(ctx->cib, device, host_at)) {
			vrms_field_append(hosts, host->name);
		}
	}
	if (json_array_size(hosts) > 1) {
		vrms_check_report(ctx, id, "%s controls one host, and Pacemaker may use it for %s",
				  id, vrms_check_list(ctx, hosts));
		vrms_check_advise(ctx, "crm_resource -r %s -p pcmk_host_list -v HOST", id);
	}
}

static void timeout_unit(struct vrms_check_ctx *ctx, int device, const char *id)
{
	static const char *const actions[] = {"off", "reboot", "on", "list", "status"};

	for (size_t i = 0; i < VRMS_COUNT_OF(actions); i++) {
		const char *name = vrms_check_text(ctx, "pcmk_%s_timeout", actions[i]);
		const char *text = vrms_check_param(ctx->cib, device, name);
		int64_t read_ms = vrms_topology_timeout_reader(ctx->cib)(text, 0);
		int64_t meant_ms = vrms_topology_ms(text, read_ms);

		if (meant_ms / 1000 != read_ms / 1000) {
			vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", id, name),
					  "this Pacemaker reads %s=%s of %s as %" PRId64 " s", name,
					  text, id, read_ms / 1000);
			vrms_check_fix_param(ctx, device, name, vrms_check_seconds(ctx, meant_ms));
			vrms_check_mind_unfencing(ctx, device);
		}
	}
}

static void sbd_wait(struct vrms_check_ctx *ctx, int device, const char *id)
{
	int64_t off_ms = vrms_devices_timeout_ms(ctx->cib, device, "pcmk_off_timeout");
	int64_t reboot_ms = vrms_devices_timeout_ms(ctx->cib, device, "pcmk_reboot_timeout");
	int64_t limit_ms = MAX(off_ms, reboot_ms);

	VRMS_EACH_MEMBER (disk, header, vrms_field_inner(ctx->cluster, "sbd", id)) {
		int64_t wait_s = vrms_value_int(header, "msgwait_s");
		int64_t watchdog_s = vrms_value_int(header, "watchdog_s");

		if (wait_s < 2 * watchdog_s) {
			vrms_check_report(ctx, disk,
					  "msgwait of %s is %" PRId64 " s, less than twice its "
					  "watchdog time-out of %" PRId64 " s",
					  disk, wait_s, watchdog_s);
			vrms_check_advise(ctx,
					  "with the cluster stopped: sbd -d %s -1 %s -4 %s create",
					  disk, vrms_check_text(ctx, "%" PRId64, watchdog_s),
					  vrms_check_text(ctx, "%" PRId64, 2 * watchdog_s));
			if (limit_ms <= 2 * watchdog_s * 1000) {
				vrms_check_append(ctx, ", then: vrms doctor --fix fence.sbd-wait");
			}
		} else if (limit_ms <= wait_s * 1000) {
			vrms_check_report(ctx, disk,
					  "a fence by %s takes the %" PRId64 " s of msgwait, and "
					  "Pacemaker gives up after %" PRId64 " s",
					  id, wait_s, limit_ms / 1000);
			vrms_check_fix_param(ctx, device, "pcmk_off_timeout",
					     vrms_check_seconds(ctx, wait_s * 2000));
			vrms_check_fix_param(ctx, device, "pcmk_reboot_timeout",
					     vrms_check_seconds(ctx, wait_s * 2000));
		}
	}
}

/* Returns true if another host has told its way to the device, and all such ways take the ring's
 * network. */
static bool is_on_ring(const struct vrms_check_ctx *ctx, int device, const char *victim)
{
	bool is_known = false;

	VRMS_EACH (host, ctx->hosts) {
		const json_t *way =
		    vrms_field_inner(host, "fence_ways", vrms_cib_resource(ctx->cib, device)->id);

		if (way != NULL && !vrms_field_is(host, "host", victim)) {
			if (!vrms_field_true(way, "on_ring")) {
				return false;
			}
			is_known = true;
		}
	}
	return is_known;
}

static void same_network(struct vrms_check_ctx *ctx, int node, const char *name)
{
	struct vrms_devices devices = vrms_devices_of(ctx->cib, node);

	for (int i = 0; i < devices.count; i++) {
		if (!is_on_ring(ctx, devices.rows[i], name)) {
			return;
		}
	}
	if (devices.count > 0 && !devices.by_watchdog && vrms_check_has_one_link(ctx)) {
		vrms_check_report(
		    ctx, name, "the fence devices of %s are reached only over the ring's network",
		    name);
		vrms_check_advise(ctx,
				  "connect the devices to another network, or add a ring1_addr");
	}
}

const struct vrms_check vrms_checks_devices[] = {
    {"fence.none", VRMS_ERROR, "cib",
     "No fence device is configured, or all of them are stopped, and the cluster does not fence "
     "by a watchdog either. While fencing is enabled, Pacemaker starts no resource in such a "
     "cluster. fence_vrms_verdict does not count as a fence device, because it switches nothing "
     "off.",
     .once = none},
    {"fence.uncovered", VRMS_ERROR, "cib",
     "This host cannot be fenced now, so its VMs would not be restarted after its death. A fence "
     "needs a device that exists, is not stopped and lists the host. The device must be allowed "
     "to run on another host that is online, and must not have failed there. It must need neither "
     "the host's own kernel, as fence_kdump does, nor an administrator, as meatware does. A "
     "fencing level works only if all its devices work, and a host with levels is fenced by the "
     "watchdog only if a level names the watchdog. If levels match a host by several patterns or "
     "attributes, Pacemaker uses the levels of only one of them, so each needs a level that "
     "works. It is also an error if an agent for tests, such as fence_dummy, can complete a fence "
     "alone, because the VMs then run twice. The same holds for a device that is given an action "
     "such as status, and for a device of sbd while the property have-watchdog says that sbd does "
     "not run. A device with a misspelled pcmk_host_check lists no host. fence.off and fence.none "
     "report the two causes that concern all hosts.",
     .node = uncovered},
    {"fence.level", VRMS_WARNING, "cib",
     "One fencing level of the host cannot work, for a reason that fence.uncovered lists. Another "
     "level still fences the host, but the fallback is gone.",
     .node = dead_level},
    {"fence.failing", VRMS_WARNING, "cib",
     "The start or the monitor of a fence device has failed, as it does after a change of the "
     "device's password. A fence from that host will probably fail too.",
     .device = failing},
    {"fence.not-installed", VRMS_ERROR, "cib fence_agents",
     "A host that may use a fence device lacks its agent. Pacemaker shows no failure as long as "
     "the device runs on another host. Debian 13 has fence_sbd in the package "
     "fence-agents-sbd.",
     .device = not_installed, .verdict = not_installed},
    {"fence.unused", VRMS_WARNING, "cib",
     "The device could fence a host, but the host has fencing levels and none of them names it. "
     "Pacemaker then ignores the device. This happens when a device is added after vrms setup has "
     "made the levels. If the device provides unfencing, Pacemaker still calls it for that. "
     "The fencer of versions 2.1.5 to 3.0.0 can then hang or crash, which gets its host fenced.",
     .device = unused},
    {"fence.wrong-host", VRMS_WARNING, "cib",
     "The device has the address of one host's controller, but no list of hosts or fencing level "
     "limits it to that host. Pacemaker may use it for another host. It then switches off the "
     "wrong one, and the fence counts as done.",
     .device = wrong_host},
    {"fence.timeout-unit", VRMS_WARNING, "cib",
     "Before version 2.1.8, Pacemaker's fencer ignores the unit of pcmk_off_timeout and similar "
     "parameters. It reads 2min as 2 s, and cuts the fence short. Give the time in seconds.",
     .device = timeout_unit, .verdict = timeout_unit},
    {"fence.sbd-wait", VRMS_ERROR, "cib sbd",
     "sbd reports a fence as done when the msgwait in the header of its disk is over. If that is "
     "less than twice the watchdog time-out, the host may still write when others take its disks. "
     "If it is not shorter than the device's time-out in Pacemaker, every fence fails. See sbd(8).",
     .device = sbd_wait},
    {"fence.same-network", VRMS_WARNING, "cib ring fence_ways",
     "The ring has one link, and the other hosts reach all fence devices of this host from their "
     "address on that link. The failure of one switch then takes the ring and the fencing away "
     "together, and no VM is taken over.",
     .node = same_network},
    {0},
};
