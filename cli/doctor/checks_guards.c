/* The table of guards.h, and the checks that report its rows.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/doctor/guards.h"

#include <errno.h>
#include <fnmatch.h>
#include <time.h>

#include "cli/doctor/check.h"
#include "cli/doctor/mute.h"
#include "cluster/devices.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_in_force.h"
#include "pacemaker/cib_ops.h"
#include "pacemaker/cib_versions.h"

struct guard {
	const char *check; /* the id of its findings */
	const char *name;
	const char *unsafe; /* a pattern of fnmatch(), or NULL for each spelling of false */
	const char *safe;   /* the advised value, or NULL if the setting is to be deleted */
	void (*find)(struct vrms_check_ctx *ctx, const struct guard *guard);
	const char *text;
	bool is_required; /* vrms_guards_require() refuses it */
};

static bool matches(const char *pattern, const char *text)
{
	return text != NULL && fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static bool is_unsafe(const struct guard *guard, const char *value)
{
	return guard->unsafe != NULL ? matches(guard->unsafe, value)
				     : !vrms_cib_is_true(value, true);
}

/* ---- the places in which a setting can stand */

/* Without quorum, another policy would stop all VMs at once.  Without a fence device, Pacemaker
 * would start none after fencing is enabled. */
static void in_property(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	const char *name = vrms_cib_property_name(ctx->cib, guard->name);

	if (!is_unsafe(guard, vrms_cib_property(ctx->cib, guard->name))) {
		return;
	}
	vrms_check_report(ctx, "", "%s", guard->text);
	if (!vrms_cib_has_quorum(ctx->cib, true)) {
		vrms_check_advise(ctx, "regain quorum, then: crm_attribute --name %s --update %s",
				  name, guard->safe);
	} else if (!vrms_devices_exist(ctx->cib) && !vrms_devices_has_watchdog(ctx->cib)) {
		vrms_check_advise(ctx,
				  "add a fence device, then: crm_attribute --name %s --update %s",
				  name, guard->safe);
	} else {
		vrms_check_advise(ctx, "crm_attribute --name %s --update %s", name, guard->safe);
	}
}

/* The pair may belong to a group, a template or rsc_defaults. */
static void in_meta(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	VRMS_EACH_VM (vm, ctx->cib) {
		const xmlNode *pair = vrms_cib_resource_pair(ctx->cib, vm, VRMS_CIB_NONE,
							     "meta_attributes", guard->name);
		const char *id = vrms_cib_resource(ctx->cib, vm)->id;

		if (is_unsafe(guard, vrms_xml_get(pair, "value"))) {
			vrms_check_report(ctx, id, "%s has %s=%s, so %s", id, guard->name,
					  vrms_xml_get(pair, "value"), guard->text);
			vrms_check_advise(ctx, "cibadmin -D -X %s", vrms_check_xml(ctx, pair));
		}
	}
}

static void in_stop(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	VRMS_EACH_VM (vm, ctx->cib) {
		const struct vrms_cib_op stop = vrms_cib_op(ctx->cib, vm, "stop");
		const char *value = vrms_cib_op_setting(ctx->cib, vm, &stop, guard->name);
		const char *id = vrms_cib_resource(ctx->cib, vm)->id;

		if (is_unsafe(guard, value)) {
			vrms_check_report(ctx, id, "the stop of %s has %s=%s, so %s", id,
					  guard->name, value, guard->text);
			vrms_check_advise(ctx, "give the operation stop of %s the attribute %s=%s",
					  id, guard->name, guard->safe);
		}
	}
}

/* Reports op_defaults and the operations of all resources, whichever of them takes precedence. */
static void in_operations(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	static const char *const sections[] = {"op_defaults", "resources"};

	for (size_t i = 0; i < VRMS_COUNT_OF(sections); i++) {
		const xmlNode *root = vrms_cib_section(ctx->cib, sections[i]);

		for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
			const char *key =
			    vrms_xml_has(at, "name", guard->name) ? "value" : guard->name;
			const char *value = vrms_xml_get(at, key), *id = vrms_xml_get(at, "id");

			if (id != NULL && is_unsafe(guard, value)) {
				vrms_check_report(ctx, id, "%s in %s sets %s=%s, so %s", id,
						  sections[i], guard->name, value, guard->text);
				vrms_check_fix_attribute(ctx, at, key, guard->safe);
			}
		}
	}
}

static bool is_remote_host(const struct vrms_cib *cib, int node)
{
	return vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_REMOTE &&
	       !vrms_cib_only_votes(cib, node);
}

static void in_remote_node(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	VRMS_EACH_NODE (node, ctx->cib) {
		const xmlNode *pair = vrms_cib_node_pair(ctx->cib, node, guard->name);

		if (is_unsafe(guard, vrms_xml_get(pair, "value")) &&
		    is_remote_host(ctx->cib, node_at)) {
			vrms_check_report(ctx, node->name, "%s has %s=false, so %s", node->name,
					  guard->name, guard->text);
			vrms_check_advise(ctx, "crm_attribute -N %s -l %s -n %s --delete",
					  node->name,
					  pair->parent->parent == node->element ? "forever"
										: "reboot",
					  guard->name);
		}
	}
}

/* Comparing each VM with each host is slow, and needless while the setting stands only in bans. */
static void in_locations(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	bool is_suspect = false;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(ctx->cib, "constraints"), "rsc_location") {
		is_suspect |= is_unsafe(guard, vrms_xml_get(at, guard->name)) &&
			      !vrms_xml_has(vrms_xml_child(at, "rule") ?: at, "score", "-INFINITY");
	}
	if (!is_suspect) {
		return;
	}
	VRMS_EACH_VM (vm, ctx->cib) {
		const char *id = vrms_cib_resource(ctx->cib, vm)->id;

		VRMS_EACH_NODE (node, ctx->cib) {
			if (node->kind != VRMS_CIB_NODE_GUEST &&
			    !vrms_cib_is_confined(ctx->cib, vm) &&
			    !vrms_cib_is_discovered(ctx->cib, vm, node_at) &&
			    vrms_cib_may_run(ctx->cib, vm, node_at)) {
				vrms_check_report(ctx, id, "%s may run on %s, but %s", id,
						  node->name, guard->text);
				vrms_check_advise(ctx,
						  "remove %s=%s from the constraints that allow %s",
						  guard->name, guard->unsafe, id);
				break;
			}
		}
	}
}

/* ---- ACLs.  Source: Pacemaker Explained, "ACLs and Pacemaker Remote", and remote_proxy_cb() in
 * lib/lrmd/proxy_common.c. */

#define WHOLE_CIB "/|*(/)@(cib|[*])"

/* Returns the target's first role with a permission of that kind whose XPath or object-type matches
 * the pattern, or NULL. */
static const char *find_role(const xmlNode *target, const char *kind, const char *pattern)
{
	VRMS_XML_FOR_EACH (role, target, "role") {
		const char *id = vrms_xml_get(role, "id") ?: "";

		VRMS_XML_FOR_EACH (at, vrms_xml_find(target->parent, "acl_role", "id", id),
				   "acl_permission") {
			if (vrms_xml_has(at, "kind", kind) &&
			    matches(pattern,
				    vrms_xml_get(at, "xpath") ?: vrms_xml_get(at, "object-type"))) {
				return id;
			}
		}
	}
	return NULL;
}

static void in_acls(struct vrms_check_ctx *ctx, const struct guard *guard)
{
	const xmlNode *acls = vrms_cib_section(ctx->cib, "acls");

	if (!is_unsafe(guard, vrms_cib_property(ctx->cib, guard->name))) {
		return;
	}
	VRMS_EACH_NODE (node, ctx->cib) {
		const xmlNode *target = vrms_xml_find(acls, "acl_target", "name", node->name)
					    ?: vrms_xml_find(acls, "acl_target", "id", node->name);
		const char *denial =
		    find_role(target, "deny", "@(" WHOLE_CIB "|*status*|*node_state*|*lrm*)");

		if ((denial == NULL && find_role(target, "write", "@(" WHOLE_CIB ")") != NULL) ||
		    !is_remote_host(ctx->cib, node_at)) {
			continue;
		}
		vrms_check_report(ctx, node->name, "no acl_target lets %s write the CIB, so %s",
				  node->name, guard->text);
		if (denial != NULL) {
			vrms_check_advise(ctx, "take the role %s from the acl_target %s", denial,
					  node->name);
			continue;
		}
		vrms_check_advise(
		    ctx, "cibadmin -M -o configuration -X %s",
		    vrms_check_text(
			ctx,
			"<configuration><acls><acl_role id=\"vm-host\"><acl_permission "
			"id=\"vm-host-write\" kind=\"write\" xpath=\"/cib\"/></acl_role>"
			"<acl_target id=\"%s\"><role id=\"vm-host\"/></acl_target></acls>"
			"</configuration>",
			vrms_check_escaped(ctx, vrms_xml_get(target, "id") ?: node->name)));
	}
}

/* ---- the table */

static const struct guard guards[] = {
    /* A VM starts elsewhere only after its stop or its host's fence.  pacemaker/cib_off.h relies on
       that too. */
    {"fence.off", "stonith-enabled", NULL, "true", in_property,
     .text = "fencing is off: the VMs of a silent host run twice"},
    {"fence.not-awaited", "startup-fencing", NULL, "true", in_property,
     .text = "startup-fencing is false, so the VMs of a host that is not seen at the cluster's "
	     "start can run twice"},
    {"fence.not-awaited", "requires", "@(quorum|nothing)", NULL, in_meta,
     .text = "it starts again before its host is fenced"},
    {"quorum.policy", "no-quorum-policy", "ignore", "stop", in_property,
     .text = "no-quorum-policy is ignore: each part of a split runs all VMs"},
    {"vm.not-stopped", "on-fail", "@(ignore|nothing)", "fence", in_stop,
     .text = "the VM starts elsewhere although it has not stopped"},
    {"vm.not-stopped", "multiple-active", "block", NULL, in_meta,
     .text = "Pacemaker leaves two copies of it running"},
    /* A probe finds the VM after an irregular migration (agents/vm/migration/refresh.h) and after a
     * new connection (quorum/verdict/reconnect.h). */
    {"vm.not-probed", "enable-startup-probes", NULL, "true", in_property,
     .text = "enable-startup-probes is false, so Pacemaker starts VMs that may run already"},
    {"vm.not-probed", "resource-discovery", "never", NULL, in_locations,
     .text = "Pacemaker never looks for it there"},
    {"vm.not-probed", "resource-discovery-enabled", NULL, NULL, in_remote_node,
     .text = "Pacemaker never looks for VMs there"},
    /* quorum/fencing/remote_facts.c and pacemaker/cib_runs.c look for running actions. */
    {"vm.not-recorded", "record-pending", NULL, "true", in_operations,
     .text = "VRMS cannot see a start or a stop that is under way", .is_required = true},
    /* agents/vm/migration/destination.h keeps the record of a migration in the CIB. */
    {"remote.acl", "enable-acl", "@(true|on|yes|y|1)", NULL, in_acls,
     .text = "a VM can start twice after an unfinished migration", .is_required = true},
};

static void report_rows(struct vrms_check_ctx *ctx)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(guards); i++) {
		if (strcmp(guards[i].check, ctx->check->id) == 0) {
			guards[i].find(ctx, &guards[i]);
		}
	}
}

int vrms_guards_require(const char *cib_text, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read_lean(cib_text, "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *findings = json_array(), *texts = json_array(), *mutes = vrms_mutes_read(cib);

	for (size_t i = 0; i < VRMS_COUNT_OF(guards); i++) {
		const struct vrms_check check = {.id = guards[i].check, .level = VRMS_ERROR};
		struct vrms_check_ctx ctx = {.cib = cib,
					     .check = &check,
					     .findings = findings,
					     .texts = texts};

		if (guards[i].is_required) {
			guards[i].find(&ctx, &guards[i]);
		}
	}
	vrms_mutes_apply(mutes, findings, time(NULL));
	VRMS_EACH (finding, findings) {
		if (!vrms_field_has(finding, "muted")) {
			return vrms_error_set(error, -ENOTSUP, "%s; fix that first: %s",
					      vrms_field_text(finding, "text"),
					      vrms_field_text(finding, "mend"));
		}
	}
	return 0;
}

const struct vrms_check vrms_checks_guards[] = {
    {"fence.off", VRMS_ERROR, "cib",
     "The property stonith-enabled, which is also called fencing-enabled from Pacemaker 3.0.2 on, "
     "is false. Pacemaker then assumes that a silent host is off, and starts its VMs elsewhere "
     "while they may still run. Two copies of a VM destroy its disk. Configure a fence device "
     "before you enable fencing, because Pacemaker starts nothing without one.",
     .once = report_rows},
    {"fence.not-awaited", VRMS_ERROR, "cib",
     "Pacemaker starts a VM without waiting for the fence of its host, so two copies can write to "
     "one disk. The cause is the meta attribute requires with the value quorum or nothing, which "
     "may come from a group, a template or rsc_defaults, or the property startup-fencing.",
     .once = report_rows},
    {"quorum.policy", VRMS_ERROR, "cib",
     "With no-quorum-policy=ignore, each part of a split cluster fences the others and runs all "
     "VMs. The value stop is safe, and vrms setup changes it to freeze where that is safe too. A "
     "cluster of two hosts needs two_node in corosync.conf before the policy is changed.",
     .once = report_rows},
    {"vm.not-stopped", VRMS_ERROR, "cib",
     "With on-fail=ignore, which may come from op_defaults, Pacemaker takes a failed stop for a "
     "successful one, and starts a second copy of the VM. With multiple-active=block it stops "
     "neither of two copies that it has found.",
     .once = report_rows},
    {"vm.not-probed", VRMS_ERROR, "cib",
     "Pacemaker does not probe a VM on a host where it may run, because of enable-startup-probes, "
     "resource-discovery=never or the node attribute resource-discovery-enabled. After a refresh "
     "or a new connection to a remote host, it takes the running VM for stopped and starts it "
     "elsewhere. resource-discovery=never is safe in a constraint that bans the VM.",
     .once = report_rows},
    {"vm.not-recorded", VRMS_ERROR, "cib",
     "With record-pending=false, the CIB shows an action only when it has ended. vrmsd then takes "
     "a planned stop for a failure, and may fence or spare a remote host in the middle of an "
     "action, after which a VM can run twice. The fix restarts nothing, and vrms setup makes it.",
     .once = report_rows},
    {"remote.acl", VRMS_ERROR, "cib",
     "With enable-acl, root on a remote host counts as a user with the host's name. Unless an "
     "acl_target of that name may write /cib, the agent there can neither record a migration nor "
     "find such a record before a start. Mute the finding if you have granted the right to read "
     "the CIB and to write its status in another way.",
     .once = report_rows},
    {0},
};
