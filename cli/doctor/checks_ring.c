/* Checks of quorum, ring and clocks.  Source: corosync.conf(5) and votequorum(5) of 3.1.7.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <sys/param.h>

#include "cli/doctor/check.h"
#include "cli/doctor/probe.h"
#include "cli/doctor/qdevice.h"
#include "cluster/devices.h"
#include "hypervisor/migrate_options.h"
#include "pacemaker/cib_vm_settings.h"
#include "quorum/core/totem_lines.h"

enum { FLOOR_MS = 200 /* token_floor's default */, CLOCK_MS = 1000 };

static const json_t *nodes_of(const struct vrms_check_ctx *ctx)
{
	return json_object_get(ctx->ring, "nodes");
}

static void no_quorum(struct vrms_check_ctx *ctx)
{
	if (!vrms_cib_has_quorum(ctx->cib, true)) {
		vrms_check_report(ctx, "", "no quorum: no VM is started or moved");
		vrms_check_advise(ctx, "corosync-quorumtool -s   # bring the missing hosts back");
	}
}

static void votes(struct vrms_check_ctx *ctx)
{
	int64_t listed = vrms_qdevice_host_votes(ctx->ring),
		all = listed + vrms_qdevice_votes(ctx->ring);
	int64_t expected = vrms_value_setting(ctx->ring, "quorum.expected_votes", all);

	if (listed == 0 || expected == all) {
		return;
	}
	if (vrms_qdevice_exists(ctx->ring)) {
		vrms_check_report(ctx, "",
				  "expected_votes is %" PRId64
				  ", and the hosts and the quorum device have %" PRId64,
				  expected, all);
		vrms_check_advise(ctx, "set quorum.expected_votes: %s" VRMS_CHECK_RELOAD,
				  vrms_check_text(ctx, "%" PRId64, all));
	} else {
		vrms_check_report(ctx, "",
				  "expected_votes is %" PRId64 ", the node list has %" PRId64,
				  expected, listed);
		vrms_check_advise(ctx, "remove quorum.expected_votes" VRMS_CHECK_RELOAD);
	}
}

/* With two_node, both hosts keep their quorum in a split, so only a fence device decides it.  sbd
 * without a disk would reset both. */
static void advise_on_pair(struct vrms_check_ctx *ctx)
{
	const struct vrms_cib *cib = ctx->cib;

	if (cib != NULL && vrms_devices_has_diskless_sbd(cib)) {
		vrms_check_advise(ctx, "add a quorum device as in two-hosts.html, and set ");
		vrms_check_append(ctx, vrms_qdevice_watchdog_settings(ctx));
		return;
	}
	bool fences = cib != NULL && vrms_devices_are_on(cib) && vrms_devices_exist(cib);

	vrms_check_append(ctx, fences ? "" : "make sure that fencing works, then: ");
	vrms_check_append(ctx, "set quorum.two_node: 1" VRMS_CHECK_RELOAD);
	/* Corosync ignores two_node beside a tie breaker, which it reads only at its start
	 * (votequorum_readconfig()). */
	if (vrms_value_setting(ctx->ring, "quorum.auto_tie_breaker", 0) != 0) {
		vrms_check_append(ctx,
				  "; with the cluster stopped: remove quorum.auto_tie_breaker");
	}
	if (cib != NULL) {
		vrms_check_mind_verdict(ctx);
	}
}

static void two_node(struct vrms_check_ctx *ctx)
{
	size_t count = json_array_size(nodes_of(ctx));
	bool is_set = vrms_value_setting(ctx->ring, "quorum.two_node", 0) != 0;

	if (count == 2 && !is_set && !vrms_qdevice_exists(ctx->ring)) {
		vrms_check_report(
		    ctx, "", "the loss of one of the two hosts can leave the other without quorum");
		advise_on_pair(ctx);
	} else if (is_set && (count > 2 || vrms_qdevice_exists(ctx->ring))) {
		vrms_check_report(ctx, "", "two_node is set, and more than two vote");
		vrms_check_advise(ctx, "remove quorum.two_node" VRMS_CHECK_RELOAD);
	}
}

static void wait_for_all(struct vrms_check_ctx *ctx)
{
	if (vrms_value_setting(ctx->ring, "quorum.two_node", 0) != 0 &&
	    vrms_value_setting(ctx->ring, "quorum.wait_for_all", 1) == 0) {
		vrms_check_report(ctx, "", "a host that boots without contact fences the other");
		vrms_check_advise(ctx, "remove quorum.wait_for_all" VRMS_CHECK_RELOAD);
	}
}

static void even(struct vrms_check_ctx *ctx)
{
	if (json_array_size(nodes_of(ctx)) >= 4 && vrms_qdevice_host_votes(ctx->ring) % 2 == 0 &&
	    !vrms_qdevice_exists(ctx->ring) &&
	    vrms_value_setting(ctx->ring, "quorum.auto_tie_breaker", 0) == 0) {
		vrms_check_report(ctx, "", "%" PRId64 " votes: a split in halves leaves no quorum",
				  vrms_qdevice_host_votes(ctx->ring));
		vrms_check_advise(
		    ctx, "add a quorum device or a host, or set quorum.auto_tie_breaker: 1");
	}
}

/* Returns true if the two names are equal, or one is the other with a domain. */
static bool is_same_host(const char *one, const char *other)
{
	size_t length = MIN(strlen(one), strlen(other));

	return length > 0 && strncmp(one, other, length) == 0 && strchr(".", one[length]) != NULL &&
	       strchr(".", other[length]) != NULL;
}

/* Corosync looks for uname in the node list first, and then for the host's addresses
 * (find_local_node() in totemconfig.c). */
static void node_name(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const char *uname = vrms_field_text(facts, "uname"), *taken = NULL;

	VRMS_EACH (node, vrms_field_inner(facts, "corosync_conf", "nodes")) {
		const char *entry = vrms_probe_node_name(node);

		if (is_same_host(entry, uname) && (taken == NULL || strcmp(entry, name) == 0)) {
			taken = entry;
		}
	}
	if (taken != NULL && !is_same_host(taken, name)) {
		vrms_check_report(
		    ctx, name, "%s has the host name %s, so its corosync will start as the node %s",
		    name, uname, taken);
		vrms_check_advise(ctx, "give %s a host name of its own", name);
	} else if (taken == NULL && !vrms_field_true(facts, "has_ring_address")) {
		vrms_check_report(
		    ctx, name, "corosync.conf of %s lists neither its host name %s nor its address",
		    name, uname);
		vrms_check_advise(ctx, "correct name and ring0_addr of %s in corosync.conf", name);
	}
}

static void consensus(struct vrms_check_ctx *ctx)
{
	if (vrms_value_setting(ctx->ring, "totem.consensus", 0) > 0) {
		vrms_check_report(ctx, "",
				  "consensus is fixed at %s ms instead of following the token",
				  vrms_field_text(ctx->ring, "totem.consensus"));
		vrms_check_advise(ctx, "remove totem.consensus" VRMS_CHECK_RELOAD);
	}
}

static void retransmits(struct vrms_check_ctx *ctx)
{
	const struct vrms_totem_lines lines = {
	    .join_ms = vrms_value_setting(ctx->ring, "totem.join", 0),
	    .retransmit_ms = vrms_value_setting(ctx->ring, "totem.token_retransmit", 0),
	    .hold_ms = vrms_value_setting(ctx->ring, "totem.hold", 0),
	    .retransmits =
		(uint16_t)vrms_value_setting(ctx->ring, "totem.token_retransmits_before_loss_const",
					     4),
	};
	const char *line;
	int64_t floor_ms = vrms_totem_lines_floor_ms(&lines, &line), wanted_ms = 0;

	VRMS_EACH (host, ctx->hosts) {
		int64_t own_ms = vrms_value_int(json_object_get(host, "vrmsd"), "token_floor_ms");

		wanted_ms = own_ms > wanted_ms ? own_ms : wanted_ms;
	}
	if (floor_ms > (wanted_ms > 0 ? wanted_ms : FLOOR_MS) &&
	    vrms_field_has(ctx->ring, vrms_check_text(ctx, "totem.%s", line))) {
		vrms_check_report(ctx, "", "%s allows no token below %" PRId64 " ms", line,
				  floor_ms);
		vrms_check_advise(ctx, "remove totem.%s" VRMS_CHECK_RELOAD, line);
	}
}

static void one_link(struct vrms_check_ctx *ctx)
{
	if (vrms_check_has_one_link(ctx)) {
		vrms_check_report(
		    ctx, "", "the ring has one link: a broken cable or switch gets a host fenced");
		vrms_check_advise(ctx, "give each node a ring1_addr" VRMS_CHECK_RELOAD);
	}
}

/* Migrations connect to the nodes' names.  Returns true if a host resolves the first node's name to
 * another address than that of its ring link. */
static bool are_names_apart(const struct vrms_check_ctx *ctx)
{
	const json_t *node = json_array_get(nodes_of(ctx), 0);
	const char *link = vrms_field_text(node, "ring0_addr");

	VRMS_EACH (host, ctx->hosts) {
		const json_t *names = json_object_get(host, "names");
		const char *address =
		    vrms_field_text(vrms_field_find(names, "name", vrms_probe_node_name(node)),
				    "address");

		if (address[0] != '\0' && !vrms_starts_with(address, "127.")) {
			return strcmp(address, link) != 0 &&
			       !vrms_field_is(vrms_field_find(names, "name", link), "address",
					      address);
		}
	}
	return false;
}

static void shared(struct vrms_check_ctx *ctx)
{
	json_auto_t *vms = json_array();

	if (!vrms_check_has_one_link(ctx) || are_names_apart(ctx)) {
		return;
	}
	VRMS_EACH_VM (vm, ctx->cib) {
		const char *options = vrms_check_param(ctx->cib, vm, "migrate_options") ?: "";
		const char *defaults =
		    vrms_cib_migration_setting(ctx->cib, vm, VRMS_MIGRATE_DEFAULTS) ?: "";

		if (vrms_check_may_migrate(ctx->cib, vm) &&
		    vrms_check_param(ctx->cib, vm, "migration_network_suffix") == NULL &&
		    vrms_check_param(ctx->cib, vm, "migrateuri") == NULL &&
		    strstr(options, "--migrateuri") == NULL &&
		    strstr(defaults, "--migrateuri") == NULL) {
			vrms_field_append(vms, vrms_cib_resource(ctx->cib, vm)->id);
		}
	}
	if (json_array_size(vms) > 0) {
		vrms_check_report(ctx, "",
				  "nothing keeps migrations of %s off the ring's only network",
				  vrms_check_list(ctx, vms));
		vrms_check_advise(ctx, "crm_resource -r VM -p migration_network_suffix -v SUFFIX   "
				       "# restarts a VM of VirtualDomain");
	}
}

static void unsigned_ring(struct vrms_check_ctx *ctx)
{
	bool is_signed = vrms_field_has(ctx->ring, "totem.crypto_hash")
			     ? !vrms_field_is(ctx->ring, "totem.crypto_hash", "none")
			     : vrms_field_is(ctx->ring, "totem.secauth", "on");

	if (!is_signed) {
		vrms_check_report(ctx, "", "anybody on the ring's network can join and fence");
		vrms_check_advise(
		    ctx, "with the cluster stopped: corosync-keygen, and copy the key to all "
			 "hosts; set totem.crypto_cipher: aes256 and totem.crypto_hash: sha256");
	}
}

static void link_down(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *down = vrms_field_inner(facts, "corosync", "links_down");

	if (json_array_size(down) > 0) {
		vrms_check_report(ctx, name, "%s has lost %s", name, vrms_check_list(ctx, down));
		vrms_check_advise(ctx,
				  "on %s: corosync-cfgtool -n   # cable, switch, UDP 5405 and up",
				  name);
	}
}

static void conf_differs(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *unloaded = vrms_field_inner(facts, "corosync", "not_loaded");

	if (!json_equal(json_object_get(facts, "corosync_conf"), ctx->ring)) {
		vrms_check_report(ctx, name, "corosync.conf of %s differs from that of the others",
				  name);
		vrms_check_advise(ctx, "copy the right file to all hosts; corosync-cfgtool -R");
	} else if (json_array_size(unloaded) > 0) {
		vrms_check_report(ctx, name, "corosync of %s has not loaded %s", name,
				  vrms_check_list(ctx, unloaded));
		vrms_check_advise(ctx, "corosync-cfgtool -R");
	}
}

static void names(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	json_auto_t *bad = json_array();

	VRMS_EACH (row, json_object_get(facts, "names")) {
		bool is_bad = !vrms_field_true(row, "in_hosts") || vrms_field_true(row, "loopback");

		VRMS_EACH (other, ctx->hosts) {
			const json_t *theirs =
			    vrms_field_find(json_object_get(other, "names"), "name",
					    vrms_field_text(row, "name"));

			is_bad = is_bad || (vrms_field_true(theirs, "in_hosts") &&
					    !vrms_field_true(theirs, "loopback") &&
					    !vrms_field_is(theirs, "address",
							   vrms_field_text(row, "address")));
		}
		if (is_bad && vrms_field_true(row, "link")) {
			json_array_append(bad, json_object_get(row, "name"));
		}
	}
	if (json_array_size(bad) > 0) {
		vrms_check_report(ctx, name,
				  "/etc/hosts of %s has no address, or another one, for %s", name,
				  vrms_check_list(ctx, bad));
		vrms_check_advise(ctx, "write the addresses into /etc/hosts of %s", name);
	}
}

static void no_vrmsd(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *daemon = json_object_get(facts, "vrmsd");

	if (vrms_field_has(facts, "error") || vrms_field_has(daemon, "error")) {
		vrms_check_report(ctx, name, "%s: %s%s", name, vrms_field_text(facts, "error"),
				  vrms_field_text(daemon, "error"));
		vrms_check_advise(ctx, "on %s: systemctl enable vrmsd; systemctl restart vrmsd",
				  name);
	}
}

static void preconditions(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *tuning = vrms_field_inner(facts, "vrmsd", "tuning");
	const json_t *missing = json_array_get(vrms_field_inner(tuning, "patience", "missing"), 0);
	bool is_forced = vrms_field_is(tuning, "mode", "always");

	if (missing != NULL && !vrms_field_is(tuning, "mode", "no") &&
	    json_array_size(nodes_of(ctx)) != 1) {
		vrms_check_report(ctx, name, "%s %s: %s", name,
				  is_forced ? "risks living hosts" : "keeps the long token",
				  vrms_field_text(missing, "text"));
		vrms_field_set_text(ctx->last, "mend", vrms_field_text(missing, "line"));
		vrms_check_set_level(ctx, vrms_field_is(tuning, "mode", "observe") ? VRMS_NOTE
										   : VRMS_WARNING);
	}
}

static void false_losses(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *tuning = vrms_field_inner(facts, "vrmsd", "tuning");
	double losses = vrms_field_real(tuning, "false_losses"),
	       breaks = vrms_field_real(tuning, "disturbances");

	if (losses >= 2 + 3 * vrms_field_real(tuning, "expected_losses") ||
	    breaks >= 5 + 3 * vrms_field_real(tuning, "expected_disturbances")) {
		vrms_check_report(ctx, name,
				  "%s saw %.0f living hosts dropped and %.0f broken rings", name,
				  losses, breaks);
		vrms_check_advise(ctx, "raise token_floor in vrmsd.conf");
	}
}

static void slow_node(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	int64_t required_ms = vrms_value_int(vrms_field_inner(facts, "vrmsd", "tuning"), "need_ms");
	int64_t others_ms = 0;

	VRMS_EACH (other, ctx->hosts) {
		int64_t ms = vrms_value_int(vrms_field_inner(other, "vrmsd", "tuning"), "need_ms");

		others_ms = other != facts && ms > others_ms ? ms : others_ms;
	}
	if (others_ms > 0 && required_ms >= 2 * others_ms) {
		vrms_check_report(ctx, name,
				  "%s needs a token of %" PRId64 " ms, the others %" PRId64, name,
				  required_ms, others_ms);
		vrms_check_advise(ctx, "on %s: vrms tune status", name);
	}
}

static void clock_offset(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *clock = json_object_get(facts, "clock");
	int64_t offset_ms = vrms_value_int(clock, "offset_ms");

	if (llabs(offset_ms) > CLOCK_MS) {
		vrms_check_report(ctx, name, "the clock of %s is %.1f s %s", name,
				  (double)llabs(offset_ms) / 1000,
				  offset_ms > 0 ? "ahead" : "behind");
	} else if (json_is_false(json_object_get(clock, "synchronised"))) {
		vrms_check_report(ctx, name, "nothing keeps the clock of %s right", name);
	} else {
		return;
	}
	vrms_check_advise(ctx, "on %s: timedatectl set-ntp true   # or chrony", name);
}

const struct vrms_check vrms_checks_ring[] = {
    {"quorum.none", VRMS_ERROR, "cib",
     "This part of the cluster has no majority. Pacemaker fences nobody here, and takes over no VM "
     "of the missing hosts.",
     .once = no_quorum},
    {"quorum.votes", VRMS_ERROR, "ring",
     "expected_votes in corosync.conf differs from the sum of the votes in the node list, as can "
     "happen when a host is added or removed. If that line is left out, corosync adds up the "
     "votes itself. With a quorum device, the number has to include the device's votes.",
     .once = votes},
    {"quorum.two-node", VRMS_ERROR, "ring",
     "A cluster of two hosts needs the setting two_node or a quorum device. Otherwise the host "
     "that survives a loss has no majority and takes over no VM. Once the cluster has a third "
     "vote, two_node must be removed.",
     .once = two_node},
    {"quorum.wait-for-all", VRMS_WARNING, "ring",
     "With the settings two_node and wait_for_all: 0, a host has quorum as soon as it boots. "
     "While the network between the two hosts is broken, each host that comes back from a fence "
     "therefore fences the other.",
     .once = wait_for_all},
    {"quorum.even", VRMS_WARNING, "ring",
     "The cluster has an even number of votes and nothing that breaks a tie. When it splits into "
     "equal halves, or loses one of two server rooms, neither half has quorum.",
     .once = even},
    {"ring.node-name", VRMS_ERROR, "corosync_conf uname has_ring_address",
     "At its start, corosync finds its own entry in the node list by the host name, or else by an "
     "address. This host has no entry, so corosync will not start, or its host name is that of "
     "another node, whose identity it will take. An entry needs no line \"name\".",
     .host = node_name},
    {"ring.consensus", VRMS_WARNING, "ring",
     "Corosync notices a dead host after the sum of token and consensus. By default consensus is "
     "1.2 times the token, but corosync.conf sets a fixed value. vrmsd overrides that value while "
     "its token is short, but it delays the detection whenever the configured token applies.",
     .once = consensus},
    {"ring.retransmits", VRMS_WARNING, "ring",
     "A line in corosync.conf (token_retransmits_before_loss_const, token_retransmit, join or "
     "hold) leaves no room for the token_floor of vrmsd.conf, so dead hosts are noticed later than "
     "they could be. crm cluster init writes 10 retransmits, which need 306 ms. Remove the line, "
     "or raise token_floor.",
     .once = retransmits},
    {"ring.one-link", VRMS_WARNING, "ring",
     "A host has only one address in the ring. The failure of one cable, port or switch then gets "
     "a healthy host fenced, and its VMs are restarted. Mute this check if the address is on a "
     "bond over two switches.",
     .once = one_link},
    {"ring.shared", VRMS_WARNING, "cib ring",
     "The ring has only one link, and nothing shows that migrations use another network. A "
     "migration fills the link and delays Corosync's token. vrmsd then lengthens the token's "
     "time-out, so a dead host is noticed later during that time. With our agent, --migrateuri in "
     "the cluster property vrms-migrate-options chooses the network for all VMs.",
     .once = shared},
    {"ring.plain", VRMS_NOTE, "ring",
     "Corosync's packets are not signed. Anybody who can reach that network can join the cluster "
     "and so control every host. To sign them, all hosts need the same /etc/corosync/authkey.",
     .once = unsigned_ring},
    {"ring.link-down", VRMS_ERROR, "corosync",
     "One of Corosync's links to a member is down while another works. The cluster runs normally, "
     "but has lost its redundancy.",
     .host = link_down},
    {"ring.conf-differs", VRMS_ERROR, "ring corosync_conf",
     "The totem, quorum or nodelist section of this host differs from what most hosts have, or its "
     "running corosync has another node list or quorum section than the file. Hosts may then count "
     "votes differently, or fail to join after a restart.",
     .host = conf_differs},
    {"ring.names", VRMS_WARNING, "names",
     "A ring address is given as a name, and /etc/hosts lacks that name, maps it to a loopback "
     "address, or maps it differently on two hosts. The ring should not depend on a name server, "
     "which may be a VM of this cluster and is then down after a power failure.",
     .host = names},
    {"ring.no-vrmsd", VRMS_WARNING, "host",
     "A member's vrmsd does not run, is too old to be asked, or does not answer. Without it the "
     "whole cluster keeps the configured token, and other hosts get no facts about that host.",
     .host = no_vrmsd},
    {"ring.patience", VRMS_WARNING, "vrmsd",
     "A short token needs a heartbeat on shared storage, fence_vrms_verdict first in each level "
     "with enough grace and long enough time-outs, and no-quorum-policy=freeze. One of these is "
     "missing, so the token stays as configured. With tuning = always the token is shortened "
     "anyway, and a brief network outage gets healthy hosts fenced. With tuning = observe this is "
     "a note. Do not set freeze if a fence leaves the host running, as fence_scsi and fence_mpath "
     "do; see vrms-setup(8).",
     .host = preconditions},
    {"ring.false-losses", VRMS_WARNING, "vrmsd",
     "Healthy hosts were declared lost, or the ring broke, far more often than vrmsd predicted. "
     "Its measurements do not capture the cause of the delays in this cluster.",
     .host = false_losses},
    {"ring.slow-node", VRMS_NOTE, "vrmsd",
     "One host needs a token time-out that is twice as long as that of any other host, and all "
     "hosts have to use the longest one. This is normal for some minutes after the host has "
     "booted.",
     .host = slow_node},
    {"clock.offset", VRMS_WARNING, "clock",
     "The kernel reports that the host's clock is not synchronised, or the clock differs by more "
     "than a second from that of the host on which the doctor runs. The hosts' journals then "
     "cannot be compared, and constraints and mutes expire at the wrong time.",
     .host = clock_offset},
    {0},
};
