/* Checks of the history of fences, of their timing, and of the second opinion.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "cli/doctor/check.h"
#include "cli/doctor/fenceable.h"
#include "cli/doctor/qdevice.h"
#include "cli/doctor/remote_settings.h"
#include "cluster/devices.h"
#include "quorum/fencing/fence_advice.h"
#include "quorum/fencing/topology.h"

enum { TEST_DAYS = 180, DEFAULT_ATTEMPTS = 10, WANTED_ATTEMPTS = 1000 };

static void failed(struct vrms_check_ctx *ctx, int node, const char *name)
{
	const json_t *history = vrms_field_inner(ctx->cluster, "fences", name);
	const struct vrms_cib_node *host = vrms_cib_node(ctx->cib, node);
	bool is_lost = host->is_unclean && !vrms_xml_has(host->state, "join", "pending");

	if (vrms_devices_are_on(ctx->cib) && is_lost) {
		vrms_check_report(ctx, name, "%s is lost and not fenced: its VMs wait", name);
		vrms_check_advise(ctx, "repair the device, then: stonith_admin --reboot %s", name);
	} else if (vrms_value_is(vrms_cib_node_attribute(ctx->cib, node, VRMS_DEVICES_TESTED),
				 VRMS_DEVICES_MISSED)) {
		vrms_check_report(ctx, name, "%s ran on when its fence device reported success",
				  name);
		vrms_check_advise(ctx, "fix the plug or address, then: vrms fence test %s", name);
	} else if (vrms_value_int(history, "failed_s") > vrms_value_int(history, "fenced_s")) {
		/* Pacemaker records a second opinion's refusal as a failure, too. */
		if (vrms_check_find_type(ctx->cib, VRMS_DEVICES_VERDICT) >= 0 && host->is_online &&
		    !vrms_field_true(history, "by_hand")) {
			vrms_check_report(ctx, name,
					  "%s came back unfenced: the second opinion spared it, "
					  "or its device failed",
					  name);
			vrms_check_set_level(ctx, VRMS_NOTE);
		} else {
			vrms_check_report(ctx, name, "the last attempt to fence %s failed", name);
		}
		vrms_check_advise(ctx, "vrms explain fence %s; vrms fence test %s", name, name);
	}
}

struct test {
	int64_t time_s, digest, took_ms;
	int64_t added_s; /* when the machine was added, if it has not been tested since */
};

static struct test test_of(const struct vrms_check_ctx *ctx, int node)
{
	const char *record = vrms_cib_node_attribute(ctx->cib, node, VRMS_DEVICES_TESTED);
	char copy[64], *rest = copy;
	struct test test;

	snprintf(copy, sizeof(copy), "%s", record ?: "");
	test.time_s = vrms_value_number(strsep(&rest, " "), 0);
	test.digest = vrms_value_number(strsep(&rest, " "), -1);
	test.took_ms = vrms_value_number(strsep(&rest, " "), 0);
	test.added_s = strcmp(copy, VRMS_DEVICES_ADDED) == 0 ? test.digest : 0;
	return test;
}

static void untested(struct vrms_check_ctx *ctx, int node, const char *name)
{
	struct test test = test_of(ctx, node);
	int64_t fenced_s =
	    vrms_value_int(vrms_field_inner(ctx->cluster, "fences", name), "fenced_s");
	int64_t last_s = fenced_s > test.time_s && fenced_s > test.added_s ? fenced_s : test.time_s;
	int64_t days = (ctx->now_s - last_s) / VRMS_DAY_S;

	if (vrms_devices_of(ctx->cib, node).count == 0) {
		return;
	}
	if (test.time_s == 0 && test.added_s == 0 &&
	    vrms_cib_node_attribute(ctx->cib, node, VRMS_DEVICES_TESTED) != NULL) {
		vrms_check_report(ctx, name, "the last fence test of %s has not succeeded", name);
	} else if (last_s == 0) {
		vrms_check_report(ctx, name, "nothing proves that %s can be fenced", name);
	} else if (test.time_s > 0 && test.digest != vrms_devices_digest(ctx->cib, node)) {
		vrms_check_report(ctx, name,
				  "the fence devices of %s have changed since their test", name);
	} else if (days > TEST_DAYS) {
		vrms_check_report(ctx, name, "%s was last fenced %" PRId64 " days ago", name, days);
	} else {
		return;
	}
	vrms_check_advise(ctx, "vrms fence test %s", name);
}

static void slow(struct vrms_check_ctx *ctx, int node, const char *name)
{
	struct vrms_devices devices = vrms_devices_of(ctx->cib, node);
	int64_t took_ms = test_of(ctx, node).took_ms;

	if (devices.count == 0) {
		return;
	}
	int64_t limit_ms =
	    vrms_devices_timeout_ms(ctx->cib, devices.rows[0], "pcmk_reboot_timeout");

	if (3 * took_ms > 2 * limit_ms) {
		vrms_check_report(ctx, name,
				  "the fence of %s took %" PRId64 " s of the %" PRId64
				  " s that it has",
				  name, took_ms / 1000, limit_ms / 1000);
		vrms_check_advise(ctx, "crm_resource -r %s -p pcmk_reboot_timeout -v %s",
				  vrms_cib_resource(ctx->cib, devices.rows[0])->id,
				  vrms_check_text(ctx, "%" PRId64 "s", took_ms / 500 + 1));
		vrms_check_mind_unfencing(ctx, devices.rows[0]);
	}
}

static void monitor(struct vrms_check_ctx *ctx, int device, const char *id)
{
	if (vrms_cib_op(ctx->cib, device, "monitor").element == NULL) {
		vrms_check_report(ctx, id, "nothing monitors the fence device %s", id);
		vrms_check_fix_op(ctx, device, "monitor", "10min", VRMS_DEVICES_TIMEOUT_MS);
	}
}

static void same_power(struct vrms_check_ctx *ctx, int node, const char *name)
{
	if (vrms_fence_needs_power(ctx->cib, node)) {
		vrms_check_report(ctx, name, "%s cannot be fenced once it has lost its power",
				  name);
		vrms_check_advise(ctx,
				  "add a last level with \"vrms fence add san LUN...\" if the VMs "
				  "are on LUNs, and otherwise with \"vrms fence add sbd LUN\"");
	}
}

static void beside_luns(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	int node = vrms_cib_find_node(ctx->cib, name);
	json_auto_t *vms = json_array();

	VRMS_EACH_MEMBER (id, definition, json_object_get(facts, "definitions")) {
		if (vrms_field_true(definition, "on_file_server")) {
			vrms_field_append(vms, id);
		}
	}
	if (node >= 0 && json_array_size(vms) > 0 &&
	    vrms_fence_has_only(ctx->cib, node, vrms_devices_is_storage)) {
		vrms_check_report(
		    ctx, name,
		    "%s is fenced at the LUNs only, and would keep writing to the files of %s",
		    name, vrms_check_list(ctx, vms));
		vrms_check_advise(
		    ctx, "put a power device into the same level, or move those disks to the LUNs");
	}
}

static bool has_delay(const struct vrms_check_ctx *ctx)
{
	static const char *const delays[] = {"pcmk_delay_base", "pcmk_delay_max", "delay"};

	for (int i = 0; i < vrms_cib_resource_count(ctx->cib); i++) {
		for (size_t k = 0; vrms_devices_is_real(ctx->cib, i) && k < VRMS_COUNT_OF(delays);
		     k++) {
			const char *delay = vrms_check_param(ctx->cib, i, delays[k]);

			/* A map such as "node1:5s" counts too. */
			if (delay != NULL && vrms_value_ms(delay, 1) > 0) {
				return true;
			}
		}
		/* Without priorities the property delays nobody. */
		if (vrms_value_number(vrms_cib_meta(ctx->cib, i, "priority"), 0) > 0 &&
		    vrms_value_ms(vrms_cib_property(ctx->cib, "priority-fencing-delay"), 0) > 0) {
			return true;
		}
	}
	return false;
}

static void race(struct vrms_check_ctx *ctx)
{
	if (vrms_cib_count_nodes(ctx->cib, VRMS_CIB_NODE_MEMBER) != 2 ||
	    !vrms_devices_exist(ctx->cib) || has_delay(ctx) ||
	    vrms_check_find_type(ctx->cib, VRMS_DEVICES_VERDICT) >= 0 ||
	    vrms_qdevice_exists(ctx->ring) ||
	    vrms_field_is(ctx->ring, "quorum.auto_tie_breaker", "1")) {
		return;
	}
	vrms_check_report(ctx, "", "when the two hosts lose contact, each fences the other");
	vrms_check_advise(ctx, "crm_attribute -n priority-fencing-delay -v 15s && crm_attribute -t "
			       "rsc_defaults -n priority -v 1");
}

static void one_by_one(struct vrms_check_ctx *ctx)
{
	if (vrms_cib_count_hosts(ctx->cib) >= 4 && !vrms_remote_fences_at_once(ctx->cib)) {
		vrms_check_report(ctx, "",
				  "hosts that are lost together are fenced one after the other");
		vrms_check_fix_property(ctx, "concurrent-fencing", "true");
	}
}

static void verdict(struct vrms_check_ctx *ctx, int node, const char *name)
{
	const json_t *daemon = json_object_get(vrms_field_find(ctx->hosts, "host", name), "vrmsd");
	bool is_counted_on = vrms_field_true(json_object_get(daemon, "tuning"), "guarded") ||
			     vrms_check_find_type(ctx->cib, VRMS_DEVICES_VERDICT) >= 0;
	struct vrms_devices devices = vrms_devices_of(ctx->cib, node);

	/* remote.without-quorum says when a remote host needs a second opinion. */
	if (!is_counted_on || (vrms_cib_node(ctx->cib, node)->kind != VRMS_CIB_NODE_MEMBER &&
			       !devices.has_empty_level)) {
		return;
	}
	if (devices.has_empty_level) {
		vrms_check_report(ctx, name,
				  "a fencing level of %s has nothing but the second opinion", name);
	} else if (!devices.asks_first) {
		vrms_check_report(ctx, name, "%s can be fenced without the second opinion", name);
	} else {
		return;
	}
	vrms_check_advise(ctx,
			  "give each level of %s the devices VERDICT,DEVICE: fence_vrms_verdict(8)",
			  name);
}

static void attempts(struct vrms_check_ctx *ctx)
{
	static const char name[] = "stonith-max-attempts";
	int64_t count = vrms_cib_score_or(vrms_cib_property(ctx->cib, name), 0);

	if (count < 1) {
		count = DEFAULT_ATTEMPTS;
	}
	if (count < WANTED_ATTEMPTS && vrms_check_find_type(ctx->cib, VRMS_DEVICES_VERDICT) >= 0) {
		vrms_check_report(ctx, "",
				  "Pacemaker stops retrying the fence of a host that the second "
				  "opinion has spared %" PRId64 " times",
				  count);
		vrms_check_fix_property(ctx, name, vrms_check_text(ctx, "%d", WANTED_ATTEMPTS));
	}
}

static bool is_pair(const struct vrms_check_ctx *ctx)
{
	return vrms_field_is(ctx->ring, "quorum.two_node", "1") &&
	       vrms_field_count(ctx->ring, "nodes") == 2;
}

/* Source: sbd_cpg_membership_health_update() in sbd-cluster.c. */
static void watchdog_pair(struct vrms_check_ctx *ctx)
{
	if (is_pair(ctx) && vrms_devices_has_watchdog(ctx->cib) &&
	    vrms_devices_has_diskless_sbd(ctx->cib)) {
		vrms_check_report(ctx, "", "when one host dies, sbd resets the other one too");
		vrms_field_set_text(
		    ctx->last, "mend",
		    vrms_check_text(ctx,
				    "give sbd a disk, or replace two_node with a quorum device as "
				    "in two-hosts.html, and set %s",
				    vrms_qdevice_watchdog_settings(ctx)));
	}
}

static void action_limit(struct vrms_check_ctx *ctx, int device, const char *id)
{
	const char *limit = vrms_check_param(ctx->cib, device, "pcmk_action_limit");
	int others = vrms_cib_count_nodes(ctx->cib, VRMS_CIB_NODE_MEMBER) +
		     vrms_cib_count_nodes(ctx->cib, VRMS_CIB_NODE_REMOTE) - 1;

	if (is_pair(ctx)) {
		if (limit != NULL && !vrms_value_is(limit, "1")) {
			vrms_check_report(ctx, id,
					  "two actions of %s can overwrite the host's one claim",
					  id);
			vrms_check_fix_param(ctx, device, "pcmk_action_limit", "1");
		}
	} else if (!vrms_value_is(limit, "-1") && vrms_value_number(limit, 1) < others) {
		vrms_check_report(ctx, id,
				  "%s can keep a dead host waiting for the grace of a living one",
				  id);
		vrms_check_fix_param(ctx, device, "pcmk_action_limit", "-1");
	}
}

static void verdict_timeout(struct vrms_check_ctx *ctx, int device, const char *id)
{
	static const char *const names[] = {"pcmk_off_timeout", "pcmk_reboot_timeout"};
	int64_t wanted_ms = vrms_devices_verdict_timeout_ms(ctx->cib, device);
	const char *wanted = vrms_check_seconds(ctx, wanted_ms);
	bool is_reported = false;

	/* The time-outs of two hosts are those of the fence race, which fence.pair checks. */
	for (size_t i = 0; !is_pair(ctx) && i < VRMS_COUNT_OF(names); i++) {
		const char *timeout = vrms_check_param(ctx->cib, device, names[i]);

		if (vrms_topology_timeout_reader(ctx->cib)(timeout, 0) >= wanted_ms) {
			continue;
		}
		if (!is_reported) {
			vrms_check_report(ctx, id, "%s of %s is %s, and its grace calls for %s",
					  names[i], id, timeout ?: "not set", wanted);
			is_reported = true;
		}
		vrms_check_fix_param(ctx, device, names[i], wanted);
	}
}

static void take_advice(void *context, const struct vrms_fence_advice *advice)
{
	struct vrms_check_ctx *ctx = context;

	/* The ids are compared by prefix, because fence.pair covers several kinds of advice.  One
	 * of those is left to the check quorum.wait-for-all. */
	if (vrms_starts_with(advice->id, ctx->check->id)) {
		vrms_check_report(ctx, strrchr(advice->id, '.') + 1, "%s", advice->text);
		vrms_field_set_text(ctx->last, "mend", advice->fix);
		vrms_check_set_level(ctx, advice->is_error ? VRMS_ERROR : VRMS_WARNING);
	}
}

static void advised(struct vrms_check_ctx *ctx)
{
	const struct vrms_fence_ring ring = {.is_pair = is_pair(ctx), .waits_for_all = true};

	vrms_fence_advise(ctx->cib, &ring, take_advice, ctx);
}

const struct vrms_check vrms_checks_fence[] = {
    {"fence.failed", VRMS_ERROR, "cib",
     "A lost host has not been fenced yet, the last attempt to fence it has failed, or the host "
     "kept running through a fence test. Pacemaker starts its VMs nowhere until a fence succeeds. "
     "Use stonith_admin --confirm only for a host that you have seen to be off. Pacemaker also "
     "records a failure when fence_vrms_verdict spares a living host. If that may be the cause, "
     "the finding is only a note. stonith_admin --cleanup --history HOST removes the record of "
     "the attempt.",
     .node = failed},
    {"fence.untested", VRMS_WARNING, "cib fences",
     "The host was not fenced in the last 180 days, or its devices have changed since the last "
     "vrms fence test. A monitor operation only shows that a device answers. A wrong plug, or a "
     "user who may not switch the power, is noticed only at the first fence. A real fence counts "
     "as a test for as long as Pacemaker remembers it, unless vrms node add has brought in "
     "the machine since.",
     .node = untested},
    {"fence.slow", VRMS_WARNING, "cib",
     "During vrms fence test, the fence took more than two thirds of the first device's time-out. "
     "Any retries have to fit into the same time-out, and Pacemaker counts a fence that takes "
     "longer as failed.",
     .node = slow},
    {"fence.monitor", VRMS_WARNING, "cib",
     "A fence device has no recurring monitor, so a dead controller or a changed password is found "
     "only when a host must be fenced.",
     .device = monitor},
    {"fence.same-power", VRMS_WARNING, "cib",
     "Every device of this host is a controller inside it (IPMI, iDRAC, iLO, Redfish and the "
     "like). When the host loses its power the controller is silent too, the fence fails, and the "
     "VMs stay down.",
     .node = same_power},
    {"fence.beside-luns", VRMS_ERROR, "cib definitions",
     "The host is fenced only by taking its LUNs away, but VMs have disks on NFS, SMB, CephFS or "
     "FUSE. A fenced host can still write to those files, so after a fail-over the old and the "
     "new copy of a VM write to the same disk.",
     .host = beside_luns},
    {"fence.race", VRMS_WARNING, "cib",
     "When the two hosts lose contact, each tries to fence the other, and both may be switched "
     "off. The cluster has nothing that decides between them, such as fence_vrms_verdict, a "
     "quorum device, a tie breaker or a fencing delay. priority-fencing-delay works only when "
     "resources have a priority. Do not use a delay together with fence_vrms_verdict.",
     .once = race},
    {"fence.watchdog-pair", VRMS_ERROR, "cib ring",
     "The cluster has two_node and is fenced by sbd without disks. Both halves of such a cluster "
     "keep their quorum, so sbd resets a host as soon as it is alone, and no VM is taken over. "
     "Fencing by the watchdog needs three votes. A quorum device must have short time-outs from "
     "the beginning, or sbd resets both hosts; see fence.watchdog-device.",
     .once = watchdog_pair},
    {"fence.one-by-one", VRMS_WARNING, "cib",
     "A cluster of four or more hosts can lose two of them together. Pacemaker then fences one "
     "after the other, so the VMs of the second host also wait for the fence of the first. It "
     "fences both at once if concurrent-fencing is true, which is the default from Pacemaker 3 "
     "on.",
     .once = one_by_one},
    {"fence.verdict", VRMS_ERROR, "cib",
     "The cluster has a device of type fence_vrms_verdict, or vrmsd.conf sets second_opinion. "
     "However, a fencing level of this host does not begin with that device, or has no real fence "
     "device after it. In the first case, a living host is fenced when it drops out of the ring "
     "for a moment. In the second case, a dead host is not really fenced.",
     .node = verdict},
    {"fence.attempts", VRMS_WARNING, "cib",
     "Pacemaker counts each refusal of fence_vrms_verdict as a failed fence, and only a successful "
     "fence resets the count. Once the count has reached stonith-max-attempts, 10 by default, "
     "Pacemaker does not retry a fence of that host until something else starts a transition. "
     "From Pacemaker 3.0.2 on the property is also called fencing-max-attempts.",
     .once = attempts},
    {"fence.action-limit", VRMS_WARNING, "cib ring",
     "A fence device runs one action at a time unless pcmk_action_limit allows more. When hosts "
     "are lost together, the second opinion about a dead host then waits for the whole grace of a "
     "living one. A cluster with two_node needs the default of 1, because each host has only "
     "one claim in the fence race.",
     .verdict = action_limit},
    {"fence.verdict-timeout", VRMS_WARNING, "cib ring",
     "The second opinion needs a pcmk_off_timeout and a pcmk_reboot_timeout of its grace plus 20 "
     "s. With less, Pacemaker can cut it short, and the fencing level fails. Without them "
     "stonith-timeout applies, and all fences wait that long when the host that runs the second "
     "opinion dies. A longer value that is set on the device is accepted.",
     .verdict = verdict_timeout},
    {"fence.cloned", VRMS_ERROR, "cib",
     "A device of a fencing level is a clone. Until the clone has started, Pacemaker's fencer "
     "knows it only as DEVICE:0 and cannot use the level. If a host is missing after a power "
     "failure, it is therefore not fenced, and no VM starts.",
     .once = advised},
    {"fence.untied", VRMS_WARNING, "cib",
     "The second opinion is not colocated with the fence device that follows it in the level. Two "
     "different hosts may then run the two steps of one fence, and the fence can hang when either "
     "of them is lost too.",
     .once = advised},
    {"fence.shared", VRMS_WARNING, "cib",
     "Two levels of a host begin with the same second opinion. A host runs each device only once "
     "in a fence, so the last surviving host cannot use the later level. In a cluster of two hosts "
     "this is an error.",
     .once = advised},
    {"fence.pair", VRMS_WARNING, "cib ring",
     "In a cluster of two hosts, a claim in the heartbeat area decides which host fences the "
     "other. A fencing delay postpones that claim, so the wrong host may win. Both hosts may be "
     "switched off if a level lacks the second opinion, or if its time-out is too short. "
     "vrms_failures(7) has the rules.",
     .once = advised},
    {0},
};
