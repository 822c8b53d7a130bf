/* Checks of the VMs' resources.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <sys/param.h>

#include "agents/vm/vm_params.h"
#include "agents/vm/ready.h"
#include "agents/vm/vm_table.h"
#include "cli/doctor/check.h"
#include "cli/domain/delta.h"
#include "cli/domain/readiness.h"
#include "common/parse.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_vm_settings.h"
#include "pacemaker/cib_start_order.h"

/* A busy guest needs some ten passes over its memory, and a slow link carries 100 MiB/s. */
enum { MIGRATE_MS_MIN = 120000, MIGRATE_MS_PER_MIB = 100 };

static int64_t advised_ms(const char *action)
{
	struct vrms_vm_agent table;

	vrms_vm_agent_init(&table, NULL);
	for (size_t i = 0; i < VRMS_VM_ACTION_COUNT; i++) {
		if (strcmp(table.actions[i].name, action) == 0) {
			return vrms_value_ms(table.actions[i].timeout, 0);
		}
	}
	return 0;
}

/* Returns the VM's domain if a host's facts show it as active there, or NULL. */
static const json_t *active_on(const json_t *host, const char *id)
{
	const json_t *definition = vrms_field_inner(host, "definitions", id);

	return vrms_check_active_domain(host, vrms_field_text(definition, "name"));
}

static bool has_hindrance(const struct vrms_check_ctx *ctx, const char *id)
{
	VRMS_EACH (host, ctx->hosts) {
		if (vrms_field_has(active_on(host, id), "hindrance") ||
		    vrms_field_has(vrms_field_inner(host, "definitions", id), "hindrance")) {
			return true;
		}
	}
	return false;
}

/* Returns the largest value of an attribute in the history of the resource's stop operations.  With
 * VRMS_CIB_NONE as the node, all nodes count. */
static int64_t max_of_stops(const struct vrms_check_ctx *ctx, int vm, int node,
			    const char *attribute)
{
	int64_t most = 0;

	for (int i = 0; i < vrms_cib_node_count(ctx->cib); i++) {
		const xmlNode *history =
		    node < 0 || node == i ? vrms_cib_history(ctx->cib, vm, i) : NULL;

		VRMS_XML_FOR_EACH (op, history, "lrm_rsc_op") {
			if (vrms_xml_has(op, "operation", "stop")) {
				most = MAX(most, vrms_value_number(vrms_xml_get(op, attribute), 0));
			}
		}
	}
	return most;
}

static void stop_timeout(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	size_t count;
	const struct vrms_param *params = vrms_vm_params(&count);
	const struct vrms_param *reserve = vrms_param_find(params, count, NULL, "destroy_reserve");
	int64_t reserve_ms = vrms_value_ms(vrms_check_param(ctx->cib, vm, reserve->name),
					   vrms_value_ms(reserve->fallback, 0));
	int64_t timeout_ms = vrms_cib_op(ctx->cib, vm, "stop").timeout_ms;
	int64_t seen_ms = max_of_stops(ctx, vm, VRMS_CIB_NONE, "exec-time");
	int64_t wanted_ms = 2 * seen_ms + reserve_ms;

	if (timeout_ms <= VRMS_CIB_TIMEOUT_MS) {
		vrms_check_report(ctx, id,
				  "%s has %" PRId64 " s to stop; a late stop fences its host", id,
				  timeout_ms / 1000);
	} else if (seen_ms > 0 && timeout_ms < seen_ms + reserve_ms) {
		vrms_check_report(ctx, id,
				  "%s has %" PRId64 " s to stop, and has taken %" PRId64 " s", id,
				  timeout_ms / 1000, seen_ms / 1000);
	} else {
		return;
	}
	vrms_check_fix_op(ctx, vm, "stop", "0", MAX(wanted_ms, advised_ms("stop")));
}

/* Only our agent aborts a migration that stalls, so only it can do with a very long time-out. */
static int64_t advised_for_vm_ms(const struct vrms_check_ctx *ctx, int vm, const char *action)
{
	bool is_ours = vrms_value_is(vrms_cib_resource(ctx->cib, vm)->provider, "vrms");

	return is_ours || strcmp(action, "migrate_to") != 0 ? advised_ms(action) : MIGRATE_MS_MIN;
}

/* Returns true if the time-out is enough to migrate a busy guest of this VM's size. */
static bool suits_size(const struct vrms_check_ctx *ctx, const char *id, int64_t timeout_ms)
{
	VRMS_EACH (host, ctx->hosts) {
		if (vrms_value_int(active_on(host, id), "memory_mib") >
		    timeout_ms / MIGRATE_MS_PER_MIB) {
			return false;
		}
	}
	return timeout_ms >= MIGRATE_MS_MIN;
}

static const char *const timed_actions[] = {"start", "migrate_to", "migrate_from"};

static bool is_tight(const struct vrms_check_ctx *ctx, int vm, const char *id, const char *action)
{
	int64_t ms = vrms_cib_op(ctx->cib, vm, action).timeout_ms;

	return ms < advised_for_vm_ms(ctx, vm, action) && !suits_size(ctx, id, ms);
}

static void timeouts(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	size_t count = vrms_check_may_migrate(ctx->cib, vm) ? VRMS_COUNT_OF(timed_actions) : 1;
	json_auto_t *tight = json_array();

	for (size_t i = 0; i < count; i++) {
		if (is_tight(ctx, vm, id, timed_actions[i])) {
			vrms_field_append(tight, timed_actions[i]);
		}
	}
	if (json_array_size(tight) > 0) {
		vrms_check_report(ctx, id, "%s has less time than advised for %s", id,
				  vrms_check_list(ctx, tight));
	}
	VRMS_EACH (action, tight) {
		vrms_check_fix_op(ctx, vm, json_string_value(action), "0",
				  advised_for_vm_ms(ctx, vm, json_string_value(action)));
	}
}

static void no_migrate(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (!vrms_check_may_migrate(ctx->cib, vm) && !has_hindrance(ctx, id) &&
	    vrms_cib_resource(ctx->cib, vrms_cib_resource(ctx->cib, vm)->top)->kind !=
		VRMS_CIB_CLONE) {
		vrms_check_report(ctx, id, "%s is stopped and started where it could migrate", id);
		for (size_t i = 1; i < VRMS_COUNT_OF(timed_actions); i++) {
			const char *name = timed_actions[i];

			if (is_tight(ctx, vm, id, name)) {
				vrms_check_fix_op(ctx, vm, name, "0",
						  advised_for_vm_ms(ctx, vm, name));
			}
		}
		/* Setup may leave allow-migrate alone, so it takes these from vm.timeouts. */
		json_object_del(ctx->last, "changes");
		vrms_check_fix_meta(ctx, vm, "allow-migrate", "true");
	}
}

/* Returns a host other than Pacemaker's on which libvirt runs the VM, or NULL. */
static const char *find_other_host(const struct vrms_check_ctx *ctx, int vm, const char *id)
{
	VRMS_EACH (host, ctx->hosts) {
		const char *name = vrms_field_text(host, "host");

		if (active_on(host, id) != NULL &&
		    vrms_cib_find_node(ctx->cib, name) != vrms_cib_host(ctx->cib, vm)) {
			return name;
		}
	}
	return NULL;
}

static void no_monitor(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (vrms_cib_op(ctx->cib, vm, "monitor").element != NULL) {
		return;
	}
	const char *other = find_other_host(ctx, vm, id);

	if (other == NULL) {
		vrms_check_report(ctx, id,
				  "%s has no monitor, so Pacemaker does not notice its failure",
				  id);
		vrms_check_fix_op(ctx, vm, "monitor", "10s", advised_ms("monitor"));
		return;
	}
	/* A monitor would find the VM missing, and Pacemaker would start a second copy. */
	vrms_check_report(ctx, id,
			  "%s has no monitor, and Pacemaker does not know that it runs on %s", id,
			  other);
	vrms_check_advise(ctx, "crm_resource -r %s --refresh   # before you add a monitor", id);
}

/* Only the host on which the VM runs can read its volumes, so its answer decides. */
static void refused(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	const json_t *definition = NULL;
	bool is_active = false;

	(void)vm;
	VRMS_EACH (host, ctx->hosts) {
		const json_t *own = vrms_field_inner(host, "definitions", id);

		if (!is_active && (active_on(host, id) != NULL || vrms_field_has(own, "refused"))) {
			definition = own;
			is_active = active_on(host, id) != NULL;
		}
	}
	if (vrms_field_has(definition, "refused")) {
		vrms_check_report(ctx, id, "%s %s not start again: %s", id,
				  is_active ? "will" : "may",
				  vrms_field_text(definition, "refused"));
		vrms_check_advise(ctx, "vrms vm edit %s   # see \"Volumes\" in vrms-storage(8)",
				  id);
		vrms_check_set_level(ctx, is_active ? VRMS_ERROR : VRMS_WARNING);
	}
}

static void failed(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	json_auto_t *hosts = json_array();

	VRMS_EACH_NODE (host, ctx->cib) {
		if (vrms_cib_failures(ctx->cib, vm, host_at) > 0) {
			const char *note =
			    vrms_cib_is_barred(ctx->cib, vm, host_at) ? " (now barred)" : "";

			json_array_append_new(hosts, json_sprintf("%s%s", host->name, note));
		}
	}
	if (json_array_size(hosts) > 0) {
		vrms_check_report(ctx, id, "%s has failed on %s", id, vrms_check_list(ctx, hosts));
		vrms_check_advise(ctx, "crm_resource -r %s --cleanup", id);
	}
}

static bool holds_vm(const struct vrms_check_ctx *ctx, int resource)
{
	/* The members of a group or clone follow it at once. */
	int vm = resource >= 0 ? vrms_cib_next_vm(ctx->cib, resource) : VRMS_CIB_NONE;

	return vm >= 0 &&
	       vrms_cib_resource(ctx->cib, vm)->top == vrms_cib_resource(ctx->cib, resource)->top;
}

static void banned(struct vrms_check_ctx *ctx)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(ctx->cib, "constraints"), "rsc_location") {
		const xmlNode *rule = vrms_xml_child(at, "rule");
		const char *id = vrms_xml_get(at, "id"), *vm = vrms_xml_get(at, "rsc");
		const char *node = rule != NULL
				       ? vrms_xml_get(vrms_xml_child(rule, "expression"), "value")
				       : vrms_xml_get(at, "node");

		if (node == NULL || !vrms_starts_with(id, "cli-") ||
		    vrms_xml_child(rule, "date_expression") != NULL ||
		    !holds_vm(ctx, vrms_cib_find_resource(ctx->cib, vm))) {
			continue;
		}
		const char *effect =
		    vrms_starts_with(id, "cli-prefer-") ? "is pinned to" : "may not run on";
		const char *xml = vrms_check_xml(ctx, at);

		vrms_check_report(ctx, vm, "%s %s %s until %s is cleared", vm, effect, node, id);
		vrms_check_fix(ctx, NULL,
			       vrms_check_shell(ctx, "crm_resource -r %s --clear --node %s", vm,
						node),
			       vrms_check_shell(ctx, "cibadmin -C -o constraints -X %s", xml));
	}
}

/* Lowers the finding to a note during its first day.  The CIB does not record when a setting was
 * made, so the time of the stop that followed it is used. */
static void lower_if_recent(struct vrms_check_ctx *ctx, int64_t stopped_s)
{
	if (stopped_s > 0 && ctx->now_s - stopped_s <= VRMS_DAY_S) {
		vrms_check_set_level(ctx, VRMS_NOTE);
	}
}

static void cluster_left(struct vrms_check_ctx *ctx)
{
	if (vrms_cib_is_true(vrms_cib_property(ctx->cib, "maintenance-mode"), false)) {
		vrms_check_report(ctx, "", "the cluster is in maintenance: no VM is protected");
		vrms_check_fix_property(ctx, "maintenance-mode", "false");
	}
}

static void fix_attribute(struct vrms_check_ctx *ctx, int node, const char *name)
{
	const struct vrms_cib_node *of = vrms_cib_node(ctx->cib, node);
	const xmlNode *transient = vrms_xml_child(of->state, "transient_attributes");
	const char *lifetime =
	    vrms_xml_search(transient, NULL, "name", name) != NULL ? "reboot" : "forever";

	vrms_check_fix(ctx, NULL,
		       vrms_check_shell(ctx, "crm_attribute -N %s -l %s -n %s --delete", of->name,
					lifetime, name),
		       vrms_check_shell(ctx, "crm_attribute -N %s -l %s -n %s -v on", of->name,
					lifetime, name));
}

static void node_left(struct vrms_check_ctx *ctx, int node, const char *name)
{
	int64_t last_s = 0;

	if (vrms_cib_is_true(vrms_cib_node_attribute(ctx->cib, node, "maintenance"), false)) {
		vrms_check_report(ctx, name, "%s is in maintenance: its VMs are not protected",
				  name);
		fix_attribute(ctx, node, "maintenance");
	} else if (vrms_cib_is_true(vrms_cib_node_attribute(ctx->cib, node, "standby"), false)) {
		for (int i = 0; i < vrms_cib_resource_count(ctx->cib); i++) {
			int64_t stopped_s = max_of_stops(ctx, i, node, "last-rc-change");

			last_s = stopped_s > last_s ? stopped_s : last_s;
		}
		vrms_check_report(ctx, name, "%s is in standby and takes no VM", name);
		fix_attribute(ctx, node, "standby");
		lower_if_recent(ctx, last_s);
	}
}

static void vm_left(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (vrms_cib_is_true(vrms_cib_meta(ctx->cib, vm, "maintenance"), false)) {
		vrms_check_report(ctx, id, "%s is in maintenance, and not protected", id);
		/* "vrms vm pause" and similar commands put a VM into maintenance by an attribute
		 * set of their own, which they remove again. */
		if (vrms_delta_find(ctx->cib, VRMS_CIB_HOLD_PREFIX, id) != NULL) {
			vrms_check_advise(ctx, "vrms vm resume %s", id);
			vrms_check_set_level(ctx, VRMS_NOTE);
		} else {
			vrms_check_fix_meta(ctx, vm, "maintenance", "false");
		}
	} else if (!vrms_cib_is_managed(ctx->cib, vm, VRMS_CIB_NONE)) {
		vrms_check_report(ctx, id, "%s is not managed, and not protected", id);
		vrms_check_fix_meta(ctx, vm, "is-managed", "true");
	} else if (vrms_cib_is_stopped(ctx->cib, vm)) {
		vrms_check_report(ctx, id, "%s is stopped by its target-role", id);
		vrms_check_fix_meta(ctx, vm, "target-role", "Started");
		lower_if_recent(ctx, max_of_stops(ctx, vm, VRMS_CIB_NONE, "last-rc-change"));
	}
}

static void stickiness(struct vrms_check_ctx *ctx)
{
	json_auto_t *vms = json_array();
	bool is_set = false;

	VRMS_EACH_VM (vm, ctx->cib) {
		if (vrms_cib_score_or(vrms_cib_meta(ctx->cib, vm, "resource-stickiness"), 0) <= 0) {
			vrms_field_append(vms, vrms_cib_resource(ctx->cib, vm)->id);
			is_set |= vrms_cib_meta(ctx->cib, vm, "resource-stickiness") != NULL;
		}
	}
	if (json_array_size(vms) > 0) {
		vrms_check_report(ctx, "", "Pacemaker may move %s when a host comes back",
				  vrms_check_list(ctx, vms));
		vrms_check_advise(ctx,
				  "crm_attribute -t rsc_defaults -n resource-stickiness -v 1000");
		vrms_check_append(ctx, is_set ? "; delete any value that these VMs have" : "");
	}
}

static void start_circle(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	if (vrms_cib_awaits_any(ctx->cib, vm) && vrms_cib_starts_after(ctx->cib, vm, vm) > 0) {
		vrms_check_report(ctx, id, "the start order of %s forms a circle", id);
		/* vrms asks the scheduler before a change, which can fail on such a circle. */
		vrms_check_advise(ctx,
				  "delete one order constraint of the circle with crm or pcs; if "
				  "it has none: vrms vm edit --after= -- %s",
				  id);
	}
}

static void start_list(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	const char *rest = vrms_cib_after_list(ctx->cib, vm);
	json_auto_t *unknown = json_array();

	if (rest[0] == '\0') {
		return;
	}
	for (char word[VRMS_DELTA_LONG_ID_BYTES]; vrms_next_word(&rest, word, sizeof(word));) {
		int named = vrms_cib_find_resource(ctx->cib, word);

		if (named < 0 || !vrms_cib_is_vm(ctx->cib, named)) {
			vrms_field_append(unknown, word);
		}
	}
	if (json_array_size(unknown) > 0) {
		vrms_check_report(ctx, id,
				  "the parameter after of %s names %s, and there is no such VM", id,
				  vrms_check_list(ctx, unknown));
	} else {
		vrms_check_report(
		    ctx, id, "%s has the parameter after, which only hosts of release 0.3 need",
		    id);
		vrms_check_set_level(ctx, VRMS_NOTE);
	}
	int first = vrms_cib_next_awaited(ctx->cib, vm, VRMS_CIB_NONE);

	vrms_check_advise(ctx, "vrms vm edit --after=%s -- %s",
			  first < 0 ? "" : vrms_cib_resource(ctx->cib, first)->id, id);
}

static bool covers_vm(const struct vrms_cib *cib, const char *name)
{
	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_name_covers(cib, name, vm)) {
			return true;
		}
	}
	return false;
}

static void start_lost(struct vrms_check_ctx *ctx)
{
	VRMS_XML_FOR_EACH (order, vrms_cib_section(ctx->cib, "constraints"), "rsc_order") {
		const char *id = vrms_xml_get(order, "id");

		if (vrms_cib_edit_begins(order, VRMS_CIB_AFTER_PREFIX) &&
		    !(covers_vm(ctx->cib, vrms_xml_get(order, "first")) &&
		      covers_vm(ctx->cib, vrms_xml_get(order, "then")))) {
			vrms_check_report(
			    ctx, id,
			    "the start order %s no longer names two VMs, so no guest waits", id);
			vrms_check_advise(ctx, "crm configure edit %s", id);
		}
	}
}

/* Returns why the test fails now, or NULL, and appends the hosts on which it fails for that reason.
 * `booted` is the VM's domain if its guest can be expected to answer. */
static const char *find_failure(const struct vrms_check_ctx *ctx, int vm, const json_t *booted,
				json_t *hosts)
{
	const char *first = NULL;

	VRMS_EACH (host, ctx->hosts) {
		const json_t *trial =
		    vrms_field_inner(host, "readiness", vrms_cib_resource(ctx->cib, vm)->id);
		const char *name = vrms_field_text(host, "host");
		const char *failure = vrms_readiness_failure(ctx->cib, vm, name, trial);

		if (failure != NULL && (first == NULL || first == failure) &&
		    (booted != NULL || !vrms_field_true(trial, "closed"))) {
			first = failure;
			vrms_field_append(hosts, name);
		}
	}
	return first;
}

static void not_ready(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	const char *test = vrms_cib_vm_setting(ctx->cib, vm, VRMS_CIB_READY);
	const char *timeout = vrms_cib_vm_setting(ctx->cib, vm, VRMS_CIB_READY_TIMEOUT);
	json_auto_t *hosts = json_array();
	const json_t *booted = NULL;
	bool lacks_channel = false;

	if (!vrms_param_is_set(test)) {
		return;
	}
	VRMS_EACH (host, ctx->hosts) {
		const json_t *domain = active_on(host, id);

		booted = domain == NULL || vrms_field_true(domain, "paused_or_booting") ? booted
											: domain;
		lacks_channel |=
		    vrms_field_true(vrms_field_inner(host, "readiness", id), "no_channel");
	}
	const char *flaw = vrms_readiness_flaw(test, vrms_ready_timeout_ms(timeout), lacks_channel);
	const char *failure = find_failure(ctx, vm, booted, hosts);

	if (flaw != NULL) {
		vrms_check_report(ctx, id,
				  "%s: its test of readiness %s can never pass, because %s", id,
				  test, flaw);
	} else if (failure != NULL) {
		vrms_check_report(ctx, id, "%s: its test of readiness %s fails on %s, because %s",
				  id, test, vrms_check_list(ctx, hosts), failure);
	} else if (strcmp(test, "agent") == 0 && json_is_false(json_object_get(booted, "agent"))) {
		vrms_check_report(
		    ctx, id,
		    "%s: its test of readiness fails, because its guest agent does not run", id);
	} else {
		return;
	}
	vrms_check_advise(ctx, "vrms vm edit --ready TEST -- %s   # unless you remove that cause",
			  id);
}

const struct vrms_check vrms_checks_vm[] = {
    {"vm.no-migrate", VRMS_WARNING, "cib",
     "The meta attribute allow-migrate is not true, so every drain of the host stops the VM and "
     "starts it again. The doctor does not report a VM that cannot migrate anyway, such as one "
     "that uses a device of its host.",
     .vm = no_migrate},
    {"vm.stop-timeout", VRMS_ERROR, "cib",
     "The time-out of the VM's stop is at most Pacemaker's default of 20 s, or is shorter than "
     "the longest stop that the CIB remembers plus destroy_reserve. The guest is then switched "
     "off in the middle of its shutdown, and a stop that overruns its time-out gets the host "
     "fenced with all its VMs. No time-out is long enough for a guest that ignores the power "
     "button, so install acpid or the guest agent in it.",
     .vm = stop_timeout},
    {"vm.timeouts", VRMS_WARNING, "cib",
     "The operation start, migrate_to or migrate_from has a shorter time-out than the agent's "
     "meta-data advise. Pacemaker does not use that advice by itself. A start that takes too long "
     "counts as failed and bans the VM from the host. A migration that takes too long is aborted, "
     "and with VirtualDomain the VM is then restarted. For migrate_to, 120 s count as enough; our "
     "agent also needs one second for each 10 MiB of the running VM. The fix restarts nothing.",
     .vm = timeouts},
    {"vm.no-monitor", VRMS_WARNING, "cib",
     "The resource has no enabled, recurring monitor. When the VM dies and vrmsd does not report "
     "it, nothing starts it again.",
     .vm = no_monitor},
    {"vm.start-circle", VRMS_ERROR, "cib",
     "The VM starts after a resource that itself starts after the VM. vrms vm edit refuses such an "
     "order, so it comes from a change by hand. When order constraints form the circle and all of "
     "its resources have to start, Pacemaker starts none of them.",
     .vm = start_circle},
    {"vm.start-list", VRMS_WARNING, "cib",
     "Release 0.3 kept the start order in the parameter after too. The guest still waits for the "
     "VMs in that list, but the list does not follow when crm or pcs renames or deletes a VM. The "
     "finding is a note while all of these VMs exist. The advised command keeps the order and "
     "restarts nothing. It corrects the list, and removes it once the vrmsd of every host answers "
     "with a newer release.",
     .vm = start_list},
    {"vm.start-lost", VRMS_WARNING, "cib",
     "A constraint of the start order names a resource that is no VM, or has sets of resources. "
     "When crmsh deletes a group, it passes the group's constraints to the first member, which may "
     "be the VM's file system. Name the two VMs in the constraint again.",
     .once = start_lost},
    {"vm.not-ready", VRMS_WARNING, "cib domains definitions",
     "The VM's test of readiness does not pass, so after a fail-over the VMs that start after it "
     "stay paused until its time-out. Each host on which the VM may run tries the port. For a VM "
     "that is stopped, paused or still booting, only a missing route counts. If each host reaches "
     "only its own guests, as on a network with NAT, mute the finding.",
     .vm = not_ready},
    {"vm.refused", VRMS_ERROR, "cib domains definitions",
     "The definition gives the guest a LUN of a volume group, or declares a volume that holds a "
     "qcow2 image as raw. The agent refuses to start such a VM, even at a fail-over. For a stopped "
     "VM this is a warning, because no host can read its volumes.",
     .vm = refused},
    {"vm.failed", VRMS_WARNING, "cib",
     "The VM has a fail count. Without a failure-timeout the count never expires. One failed "
     "start bans the VM from that host until vrmsd has cleared it. vrms explain vm shows what "
     "happened.",
     .vm = failed},
    {"vm.banned", VRMS_WARNING, "cib",
     "crm resource move or ban has left a constraint that never expires. A ban applies even when "
     "that host is the last one left. A preference overrides the fail-over plan, and moves the VM "
     "back whenever the host rejoins.",
     .once = banned},
    {"vm.left", VRMS_WARNING, "cib",
     "A VM, a host or the whole cluster is stopped, drained, unmanaged or in maintenance, and "
     "somebody may have forgotten to undo that. A stop or a drain is only a note during its first "
     "day, provided that the CIB still has the time of the stop. Make sure that nobody is still "
     "working on it before you apply the fix.",
     .once = cluster_left, .node = node_left, .vm = vm_left},
    {"vm.stickiness", VRMS_WARNING, "cib",
     "With a resource-stickiness of 0, Pacemaker moves running VMs whenever a host joins or a "
     "resource is added. A value that is set on the VM itself takes precedence over the cluster's "
     "default.",
     .once = stickiness},
    {0},
};
