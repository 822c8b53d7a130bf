/* Checks of each host's system.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "cli/doctor/check.h"
#include "cli/doctor/mentions.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_sick.h"

#define NEEDRESTART "/etc/needrestart/conf.d/vrms.conf"

enum { FULL_PCT = 90, UPGRADE_DAYS = 7 };

static void unseen(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	VRMS_EACH (gap, json_object_get(facts, "unseen")) {
		const char *what = vrms_field_text(gap, "what");

		if ((vrms_value_is(what, "libvirt") || vrms_value_is(what, "definitions")) &&
		    vrms_check_only_votes(ctx, name)) {
			continue;
		}
		vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", name, what),
				  "%s: no facts about %s: %s", name, what,
				  vrms_field_text(gap, "why"));
		vrms_check_advise(ctx, "fix that, or run vrms doctor as root");
	}
}

static void cluster_unseen(struct vrms_check_ctx *ctx)
{
	unseen(ctx, ctx->cluster, "cluster");
}

static void daemon_problems(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *daemon = json_object_get(facts, "vrmsd");

	VRMS_EACH (problem, json_object_get(daemon, "problems")) {
		const char *id = vrms_field_text(problem, "id");

		/* A problem that has a check of its own is reported there. */
		if (ctx->find_check(id) == NULL && !vrms_starts_with(id, "fence.pair.")) {
			vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", name, id), "%s: %s",
					  name, vrms_field_text(problem, "text"));
			vrms_field_set_text(ctx->last, "mend", vrms_field_text(problem, "mend"));
			vrms_check_set_level(ctx, vrms_level_of(problem));
		}
	}
	if (vrms_field_count(daemon, "troubles") > 0) {
		vrms_check_report(ctx, name, "%s: %s", name,
				  vrms_check_list(ctx, json_object_get(daemon, "troubles")));
		vrms_check_advise(ctx, "on %s: journalctl -u vrmsd", name);
	}
}

static void add_mention(struct vrms_check_ctx *ctx, json_t *left, const char *host,
			const char *place, bool is_list)
{
	if (vrms_cib_find_node(ctx->cib, host) < 0 && host[0] != '\0') {
		json_t *row = vrms_field_need(left, host, json_object);

		vrms_field_push(row, "places", json_string(place));
		vrms_field_add(row, "grave", !is_list);
	}
}

/* A fence device may also serve machines outside the cluster, so its lists alone make a note. */
static void leftover(struct vrms_check_ctx *ctx)
{
	const xmlNode *nodes = vrms_cib_section(ctx->cib, "nodes");
	const xmlNode *root = nodes != NULL ? nodes->parent : NULL;
	const json_t *beats = NULL;
	json_auto_t *left = json_object();

	VRMS_EACH (host, ctx->hosts) {
		if (vrms_field_count(beats, "slots") == 0) {
			beats = vrms_field_inner(host, "vrmsd", "beats");
		}
	}
	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		json_auto_t *mentions = vrms_mentions_in(at);

		VRMS_EACH_MEMBER (host, entry, mentions) {
			add_mention(ctx, left, host, vrms_xml_get(at, "id") ?: "",
				    vrms_xml_is_named(at, "nvpair"));
		}
	}
	VRMS_EACH (slot, json_object_get(beats, "slots")) {
		const char *id = vrms_check_text(ctx, "%d", (int)vrms_field_int(slot, "id"));

		if (!vrms_field_is(slot, "state", "fresh") &&
		    vrms_xml_find(nodes, "node", "id", id) == NULL) {
			add_mention(ctx, left, vrms_field_text(slot, "name"), "a heartbeat slot",
				    false);
		}
	}
	VRMS_EACH (slot, json_object_get(beats, "remotes")) {
		add_mention(ctx, left, vrms_field_text(slot, "name"), "a heartbeat slot", false);
	}
	VRMS_EACH_MEMBER (host, row, left) {
		vrms_check_report(ctx, host, "%s is no host of the cluster, but %s still name it",
				  host, vrms_check_list(ctx, json_object_get(row, "places")));
		vrms_check_advise(ctx, "vrms node remove %s", host);
		vrms_check_set_level(ctx,
				     vrms_field_int(row, "grave") > 0 ? VRMS_WARNING : VRMS_NOTE);
	}
}

/* Only a node list in which every entry has a name shows that a node is missing from it. */
static void left_in_cib(struct vrms_check_ctx *ctx, int node, const char *name)
{
	const json_t *entries = json_object_get(ctx->ring, "nodes");
	const struct vrms_cib_node *host = vrms_cib_node(ctx->cib, node);

	VRMS_EACH (entry, entries) {
		if (!vrms_field_has(entry, "name") ||
		    vrms_value_is(vrms_field_text(entry, "name"), name)) {
			return;
		}
	}
	if (json_array_size(entries) > 0 && host->kind == VRMS_CIB_NODE_MEMBER &&
	    !host->is_online) {
		vrms_check_report(ctx, name, "%s is in the CIB, but not in corosync.conf", name);
		vrms_check_advise(ctx, "vrms node remove %s", name);
	}
}

static void offline(struct vrms_check_ctx *ctx, int node, const char *name)
{
	const struct vrms_cib_node *host = vrms_cib_node(ctx->cib, node);
	const char *unit = host->kind == VRMS_CIB_NODE_REMOTE ? "pacemaker_remote" : "pacemaker";

	if (!host->is_online) {
		vrms_check_report(ctx, name, "%s is offline", name);
		vrms_check_advise(ctx, "on %s: systemctl start %s", name, unit);
	}
}

static const json_t *unit_of(const json_t *facts, const char *unit)
{
	return vrms_field_inner(facts, "units", unit);
}

static bool is_used(const json_t *facts, const char *unit)
{
	return vrms_check_is_enabled(facts, unit) ||
	       vrms_field_is(unit_of(facts, unit), "ActiveState", "active");
}

/* Debian's packages of the two conflict, but other systems have both. */
const char *vrms_check_pacemaker_unit(const json_t *facts)
{
	return is_used(facts, "pacemaker_remote.service") && !is_used(facts, "pacemaker.service")
		   ? "pacemaker_remote.service"
		   : "pacemaker.service";
}

/* Returns true if systemd stops the unit after Pacemaker.  The After= that systemd shows for a unit
 * includes the units that name it in Before=. */
static bool outlasts_pacemaker(const json_t *facts, const char *unit)
{
	const char *after =
	    vrms_field_text(unit_of(facts, vrms_check_pacemaker_unit(facts)), "After");

	return strstr(after, unit) != NULL ||
	       (strstr(after, "resource-agents-deps.target") != NULL &&
		strstr(vrms_field_text(unit_of(facts, "resource-agents-deps.target"), "After"),
		       unit) != NULL);
}

void vrms_check_fix_unit(struct vrms_check_ctx *ctx, const json_t *facts, const char *unit,
			 const char *name, const char *lines)
{
	const char *directory = vrms_check_text(ctx, "/etc/systemd/system/%s.d", unit);
	const char *file = vrms_check_text(ctx, "%s/%s", directory, name);

	vrms_check_fix(ctx, vrms_field_text(facts, "host"),
		       vrms_check_shell(ctx,
					"mkdir -p %s && printf %s >%s && systemctl daemon-reload",
					directory, lines, file),
		       vrms_check_shell(ctx, "rm %s && systemctl daemon-reload", file));
}

/* libvirt orders each VM's scope before virt-guest-shutdown.target.  A target is implicitly ordered
 * after the targets that it wants (systemd.target(5)). */
static void shutdown_order(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const char *daemon =
	    is_used(facts, "virtqemud.service") ? "virtqemud.service" : "libvirtd.service";

	if (unit_of(facts, vrms_check_pacemaker_unit(facts)) == NULL ||
	    unit_of(facts, daemon) == NULL ||
	    (outlasts_pacemaker(facts, daemon) &&
	     outlasts_pacemaker(facts, "virt-guest-shutdown.target")) ||
	    vrms_check_only_votes(ctx, name)) {
		return;
	}
	vrms_check_report(ctx, name, "a reboot of %s kills its VMs before Pacemaker moves them",
			  name);
	vrms_check_fix_unit(ctx, facts, vrms_check_pacemaker_unit(facts), "vrms-order.conf",
			    "[Unit]\\nAfter=libvirtd.service virtqemud.service "
			    "virt-guest-shutdown.target\\nWants=virt-guest-shutdown.target\\n");
}

static void libvirt_guests(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	if (unit_of(facts, vrms_check_pacemaker_unit(facts)) != NULL &&
	    is_used(facts, "libvirt-guests.service") &&
	    !outlasts_pacemaker(facts, "libvirt-guests.service") &&
	    !vrms_check_only_votes(ctx, name)) {
		vrms_check_report(ctx, name,
				  "libvirt-guests of %s shuts VMs down while Pacemaker moves them",
				  name);
		vrms_check_fix_unit(ctx, facts, vrms_check_pacemaker_unit(facts),
				    "vrms-guests.conf", "[Unit]\\nAfter=libvirt-guests.service\\n");
	}
}

static void boot(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	if (is_used(facts, "pacemaker_remote.service") &&
	    !vrms_check_is_enabled(facts, "pacemaker_remote.service")) {
		vrms_check_report(ctx, name, "%s does not start pacemaker_remote at boot", name);
		vrms_check_advise(ctx, "on %s: systemctl enable pacemaker_remote", name);
	} else if (vrms_check_is_enabled(facts, "corosync.service") &&
		   !vrms_check_is_enabled(facts, vrms_check_pacemaker_unit(facts))) {
		vrms_check_report(ctx, name, "%s starts corosync at boot, and not Pacemaker", name);
		vrms_check_advise(ctx, "on %s: systemctl enable pacemaker   # or disable corosync",
				  name);
	} else if (is_used(facts, "vrmsd.service") &&
		   !vrms_check_is_enabled(facts, "vrmsd.service")) {
		vrms_check_report(ctx, name, "vrmsd of %s runs, and will not after a reboot", name);
		vrms_check_fix(ctx, name, "systemctl enable vrmsd", "systemctl disable vrmsd");
	}
}

static void crmsh(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	if (vrms_field_true(facts, "crmsh_races")) {
		vrms_check_report(
		    ctx, name,
		    "\"crm node standby\" and \"crm node online\" on %s can restart a VM", name);
		vrms_check_advise(ctx, "use vrms drain or pcs, or upgrade crmsh on %s", name);
	}
}

static void needrestart(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *conf = json_object_get(facts, "needrestart");

	if (vrms_field_true(conf, "automatic") &&
	    !(vrms_field_true(conf, "corosync") && vrms_field_true(conf, "pacemaker"))) {
		vrms_check_report(ctx, name,
				  "an update of a library restarts the cluster's daemons on %s",
				  name);
		vrms_check_fix(
		    ctx, name,
		    "echo '$nrconf{override_rc}{qr(^(corosync|pacemaker))} = 0;' >" NEEDRESTART,
		    "rm " NEEDRESTART);
	}
}

static void versions(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	VRMS_EACH (own, json_object_get(facts, "versions")) {
		const char *program = vrms_field_text(own, "name");
		const json_t *newest = own;

		VRMS_EACH (other, ctx->hosts) {
			const json_t *row =
			    vrms_field_find(json_object_get(other, "versions"), "name", program);

			if (strverscmp(vrms_field_text(row, "version"),
				       vrms_field_text(newest, "version")) > 0) {
				newest = row;
			}
		}
		if (newest != own) {
			bool is_fresh = ctx->now_s - vrms_value_int(newest, "since_s") <
					UPGRADE_DAYS * VRMS_DAY_S;

			vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", name, program),
					  "%s has %s %s, another host %s", name, program,
					  vrms_field_text(own, "version"),
					  vrms_field_text(newest, "version"));
			vrms_check_advise(ctx, "vrms drain %s   # and upgrade it", name);
			vrms_check_set_level(ctx, is_fresh ? VRMS_NOTE : VRMS_WARNING);
		}
	}
}

static void uuid(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *first = vrms_field_find(ctx->hosts, "uuid", vrms_field_text(facts, "uuid"));

	if (first != facts && !vrms_check_only_votes(ctx, name) &&
	    !vrms_check_only_votes(ctx, vrms_field_text(first, "host"))) {
		vrms_check_report(ctx, name, "libvirt takes %s and %s for one host",
				  vrms_field_text(first, "host"), name);
		vrms_check_advise(ctx, "on %s: set host_uuid in /etc/libvirt/%s.conf (uuidgen)",
				  name,
				  is_used(facts, "virtqemud.service") ? "virtqemud" : "libvirtd");
	}
}

/* In a migration the target sends its host name to the source, which resolves it. */
static void loopback_name(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	VRMS_EACH (row, json_object_get(facts, "names")) {
		if (vrms_field_true(row, "loopback") &&
		    vrms_field_is(row, "name", vrms_field_text(facts, "uname")) &&
		    !vrms_check_only_votes(ctx, name)) {
			vrms_check_report(ctx, name, "%s resolves its own name to %s", name,
					  vrms_field_text(row, "address"));
			vrms_check_advise(ctx, "write the real address of %s into its /etc/hosts",
					  name);
		}
	}
}

static bool have_common_vm(const struct vrms_cib *cib, int one, int other)
{
	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_may_run(cib, vm, other) && vrms_cib_may_run(cib, vm, one)) {
			return true;
		}
	}
	return false;
}

static void migration_path(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	VRMS_EACH (path, json_object_get(facts, "dead_paths")) {
		const char *to = vrms_field_text(path, "to");
		int source = vrms_cib_find_node(ctx->cib, name);
		int target = vrms_cib_find_node(ctx->cib, to);

		if (source < 0 || target < 0 || !have_common_vm(ctx->cib, source, target)) {
			continue;
		}
		vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", name, to),
				  "no VM can migrate from %s to %s: %s", name, to,
				  vrms_field_text(path, "why"));
		vrms_check_advise(ctx, "on %s: virsh -c %s version", name,
				  vrms_field_text(path, "uri"));
		if (vrms_cib_node(ctx->cib, source)->is_standby ||
		    vrms_cib_node(ctx->cib, target)->is_standby) {
			vrms_check_set_level(ctx, VRMS_WARNING);
		}
	}
}

static void space(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	VRMS_EACH (row, json_object_get(facts, "space")) {
		const char *path = vrms_field_text(row, "path");

		if (vrms_value_int(row, "used_pct") > FULL_PCT) {
			vrms_check_report(ctx, vrms_check_text(ctx, "%s:%s", name, path),
					  "the file system of %s on %s is %" PRId64 " %% full",
					  path, name, vrms_value_int(row, "used_pct"));
			vrms_check_advise(ctx, "on %s: df -h %s", name, path);
		}
	}
}

double vrms_check_promised_mib(const json_t *facts)
{
	double promised_mib = 0;

	VRMS_EACH (domain, json_object_get(facts, "domains")) {
		promised_mib +=
		    vrms_field_true(domain, "active") ? vrms_field_real(domain, "memory_mib") : 0;
	}
	return promised_mib;
}

static void memory(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *has = json_object_get(facts, "memory");
	double promised_mib = vrms_check_promised_mib(facts);
	double total_mib = vrms_field_real(has, "total_mib");

	if (total_mib > 0 && promised_mib > total_mib) {
		bool swaps = vrms_field_int(has, "swapped_mib") > 0;

		vrms_check_report(ctx, name, "%s has promised %.0f MiB of its %.0f%s", name,
				  promised_mib, total_mib, swaps ? ", and swaps" : "");
		vrms_check_advise(ctx, "vrms rebalance");
		vrms_check_set_level(ctx, swaps ? VRMS_ERROR : VRMS_WARNING);
	}
}

static void unprobed(struct vrms_check_ctx *ctx)
{
	if (vrms_cib_property(ctx->cib, "vrms-hosts") != NULL &&
	    vrms_cib_property(ctx->cib, VRMS_CIB_SICK_PROPERTY) == NULL) {
		vrms_check_report(
		    ctx, "", "VMs stay on a host that loses its storage or the guests' network");
		vrms_check_fix(ctx, NULL, VRMS_CIB_SICK_SWITCH_ON,
			       "crm_attribute --name " VRMS_CIB_SICK_PROPERTY " --delete");
	}
}

const struct vrms_check vrms_checks_host[] = {
    {"host.unseen", VRMS_WARNING, "host",
     "The doctor could not query libvirt, a file system or Pacemaker on this host, or got no "
     "answer in time. It has skipped the checks that need those facts. A service that hangs for "
     "the doctor also hangs for the cluster.",
     .once = cluster_unseen, .host = unseen},
    {"host.vrmsd", VRMS_WARNING, "vrmsd",
     "The host's vrmsd reports a problem that no other check covers, such as a journal that it "
     "cannot write. The level and the fix come from vrmsd.",
     .host = daemon_problems},
    {"host.offline", VRMS_WARNING, "cib",
     "Pacemaker does not run on a host of the cluster. That host cannot take over any VM when "
     "another host dies.",
     .node = offline},
    {"host.leftover", VRMS_WARNING, "cib",
     "A host has been removed from the cluster only in part. It still appears in fencing levels, "
     "host lists, constraints or fail-over lists, or it still has a node entry or a heartbeat "
     "slot. A later host of the same name would inherit these. If only the host list of a fence "
     "device names it, the finding is a note.",
     .once = leftover, .node = left_in_cib},
    {"host.shutdown-order", VRMS_ERROR, "units",
     "systemd does not stop Pacemaker before libvirt and virt-guest-shutdown.target. At a reboot, "
     "systemd therefore ends all VMs of the host at once, while Pacemaker is beginning to migrate "
     "them. The VRMS agents install a drop-in file that sets the right order, and the fix writes "
     "such a file under /etc.",
     .host = shutdown_order},
    {"host.libvirt-guests", VRMS_ERROR, "units",
     "libvirt-guests.service, which Debian enables, is not ordered before Pacemaker, so at a "
     "reboot it shuts the VMs down during their migration. Do not stop the service while VMs run: "
     "that shuts them down too.",
     .host = libvirt_guests},
    {"host.boot", VRMS_WARNING, "units",
     "The host starts Corosync at boot but not Pacemaker, or it runs a vrmsd that is not enabled "
     "at boot. A host that runs Corosync without Pacemaker has a vote, but runs no VM. While one "
     "member lacks vrmsd, the whole cluster keeps the configured token.",
     .host = boot},
    {"host.needrestart", VRMS_WARNING, "needrestart",
     "needrestart is set to restart services without asking, and its configuration makes no "
     "exception for corosync and pacemaker. An unattended update then restarts them, which takes "
     "all VMs off the host. That may happen on all hosts in the same minute.",
     .host = needrestart},
    {"host.crmsh", VRMS_NOTE, "crmsh_races",
     "This crmsh reads the CIB twice when it begins or ends a standby, and undoes every change in "
     "between. If a VM starts or migrates just then, Pacemaker can restart it. The fix is crmsh's "
     "pull request 1203, which Debian 13 has and Debian 12 lacks.",
     .host = crmsh},
    {"host.versions", VRMS_WARNING, "versions",
     "Another host has a newer corosync, Pacemaker, libvirt, QEMU or VRMS. Migrations to the older "
     "host may fail. During the first week of an upgrade this is a note.",
     .host = versions},
    {"host.uuid", VRMS_ERROR, "uuid",
     "Two hosts have the same UUID, because one is a clone of the other or because their "
     "mainboards have no UUID of their own. libvirt refuses migrations between them with the "
     "message \"Attempt to migrate guest to the same host\".",
     .host = uuid},
    {"host.loopback-name", VRMS_ERROR, "names",
     "The host's own name resolves to a loopback address, such as the 127.0.1.1 that Debian's "
     "installer writes. Other hosts cannot reach a service that listens on that name or announces "
     "its address, as a migration does.",
     .host = loopback_name},
    {"host.migration-path", VRMS_ERROR, "cib dead_paths",
     "The other host's libvirt does not answer within 20 s at the URI that the VMs' resources "
     "use, so a drain stops and starts VMs instead of migrating them. Check the keys, the "
     "certificates and the TCP port 22, 16509 or 16514. The doctor does not try the ports 49152 "
     "to 49215, which carry the VM's memory. Two hosts need no such connection if no VM may run "
     "on both. While one of them is in standby, the finding is a warning.",
     .host = migration_path},
    {"host.space", VRMS_WARNING, "space",
     "A file system with disk images, Pacemaker's state or the logs is more than 90 % full. QEMU "
     "pauses a VM that cannot write.",
     .host = space},
    {"host.memory", VRMS_ERROR, "memory domains",
     "The running VMs together have more memory than the host. When the host swaps, the cluster's "
     "daemons are delayed and the host may be fenced. The finding is a warning as long as the "
     "host does not swap.",
     .host = memory},
    {"host.unprobed", VRMS_WARNING, "cib",
     "The property vrms-sick-hosts is not set, so nothing notices a host whose storage hangs or "
     "whose bridge has no uplink. With the value true, vrmsd moves the VMs from such a host, and "
     "fences it if its storage stays away. Upgrade all hosts first. The value false ends this "
     "finding.",
     .once = unprobed},
    {0},
};
