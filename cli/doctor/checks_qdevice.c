/* Checks of the quorum device.  Source: corosync-qdevice(8) of 3.0.3.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <sys/param.h>

#include "cli/doctor/qdevice.h"
#include "cluster/devices.h"
#include "quorum/core/heuristic.h"
#include "quorum/fencing/sbd_conf.h"

#define HEURISTICS       "quorum.device.heuristics."
#define WATCHDOG_TIMEOUT "stonith-watchdog-timeout"

/* corosync-qdevice reloads only its heuristics (qdevice-cmap.c).  It has to stop on all hosts
 * first, because the server refuses a second algorithm, and two servers could each give a vote. */
#define RESTART \
	VRMS_CHECK_RELOAD "; while all hosts are up, stop corosync-qdevice on all, then start it"

enum { TIMEOUT_MS = 10000, SYNC_TIMEOUT_MS = 30000 }; /* the defaults */

bool vrms_qdevice_exists(const json_t *ring)
{
	return vrms_field_has(ring, "quorum.device.model");
}

static bool is_pair(const json_t *ring)
{
	return vrms_qdevice_exists(ring) && vrms_field_count(ring, "nodes") == 2;
}

/* ---- votes */

int64_t vrms_qdevice_host_votes(const json_t *ring)
{
	int64_t votes = 0;

	VRMS_EACH (node, json_object_get(ring, "nodes")) {
		votes += vrms_value_setting(node, "quorum_votes", 1);
	}
	return votes;
}

/* Source: votequorum_readconfig() in corosync's exec/votequorum.c. */
int64_t vrms_qdevice_votes(const json_t *ring)
{
	if (!vrms_qdevice_exists(ring)) {
		return 0;
	}
	return vrms_value_setting(ring, "quorum.device.votes", vrms_qdevice_host_votes(ring) - 1);
}

static void no_vote(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	int64_t votes = vrms_qdevice_host_votes(ctx->ring);
	int64_t all = votes + vrms_qdevice_votes(ctx->ring);

	if (vrms_value_int(facts, "qdevice_votes") == 0) {
		vrms_check_report(ctx, name, "the quorum device gives %s no vote", name);
		vrms_check_advise(ctx,
				  "on %s: systemctl enable --now corosync-qdevice; "
				  "corosync-qdevice-tool -s",
				  name);
		vrms_check_set_level(ctx, votes - 1 > all / 2 ? VRMS_WARNING : VRMS_ERROR);
	}
}

/* The unit requires Corosync, so it must stay disabled where the admin starts the cluster by hand.
 */
static void disabled(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *unit = vrms_field_inner(facts, "units", "corosync-qdevice.service");

	if (vrms_qdevice_exists(ctx->ring) && vrms_field_is(unit, "UnitFileState", "disabled") &&
	    (vrms_check_is_enabled(facts, "corosync.service") ||
	     vrms_check_is_enabled(facts, "pacemaker.service"))) {
		vrms_check_report(ctx, name, "%s will lack the quorum device's vote after a boot",
				  name);
		vrms_check_fix(ctx, name, "systemctl enable corosync-qdevice",
			       "systemctl disable corosync-qdevice");
	}
}

/* Once the device's votes are written out, wait_for_all counts them only as part of expected_votes.
 */
static void advise_votes(struct vrms_check_ctx *ctx, const char *more, int64_t votes)
{
	vrms_check_append(ctx,
			  vrms_check_text(ctx,
					  "set %squorum.device.votes: %" PRId64
					  " and quorum.expected_votes: %" PRId64 RESTART,
					  more, votes, vrms_qdevice_host_votes(ctx->ring) + votes));
}

/* Source: check_cmap_validity() in qdevice-net-algo-ffsplit.c, and votequorum_readconfig(). */
static void algorithm(struct vrms_check_ctx *ctx)
{
	const char *name =
	    json_string_value(json_object_get(ctx->ring, "quorum.device.net.algorithm"))
		?: "ffsplit";
	bool is_lms =
	    strcmp(name, "lms") == 0 || (strcmp(name, "2nodelms") == 0 && is_pair(ctx->ring));
	int64_t most = is_lms ? vrms_qdevice_host_votes(ctx->ring) - 1 : 1;
	bool has_default = is_lms && !vrms_field_has(ctx->ring, "quorum.expected_votes");
	int64_t votes =
	    vrms_value_setting(ctx->ring, "quorum.device.votes", has_default ? most : 0);

	if (!vrms_qdevice_exists(ctx->ring)) {
		return;
	}
	if (!is_lms && strcmp(name, "ffsplit") != 0) {
		vrms_check_report(ctx, "", "the quorum device's algorithm %s cannot decide a split",
				  name);
		advise_votes(ctx, "quorum.device.net.algorithm: ffsplit, ", 1);
	} else if (votes < 1 || votes > most) {
		vrms_check_report(ctx, "",
				  "quorum.device.votes is missing or does not fit the algorithm %s",
				  name);
		advise_votes(ctx, "", most);
	}
}

/* wait_for_all waits for the expected votes.  If the device's votes are set, a host that starts
 * alone expects only those of the node list, and has as many with the device
 * (votequorum_readconfig()). */
static void starts_alone(struct vrms_check_ctx *ctx)
{
	bool expects_all = vrms_field_has(ctx->ring, "quorum.expected_votes") ||
			   !vrms_field_has(ctx->ring, "quorum.device.votes");

	if (is_pair(ctx->ring) &&
	    (vrms_value_setting(ctx->ring, "quorum.wait_for_all", 0) == 0 || !expects_all)) {
		vrms_check_report(ctx, "",
				  "a host that boots alone fences the other and starts VMs from "
				  "its old settings");
		vrms_check_advise(ctx,
				  "set quorum.wait_for_all: 1, quorum.expected_votes: %s and "
				  "quorum.device.votes: 1" VRMS_CHECK_RELOAD,
				  vrms_check_text(ctx, "%" PRId64,
						  vrms_qdevice_host_votes(ctx->ring) + 1));
	}
}

/* ---- who wins a split */

/* Source: qdevice_instance_configure_from_cmap_heuristics() in qdevice-instance.c. */
static bool lacks_heuristic(const json_t *ring)
{
	const char *mode = vrms_field_text(ring, HEURISTICS "mode");
	bool is_on = vrms_value_is(mode, "sync") || vrms_cib_is_true(mode, false);

	return is_pair(ring) && !(is_on && vrms_field_is(ring, HEURISTICS VRMS_HEURISTIC_KEY,
							 VRMS_HEURISTIC_COMMAND));
}

const char *vrms_qdevice_fixed_winner(const json_t *ring)
{
	const char *choice =
	    json_string_value(json_object_get(ring, "quorum.device.net.tie_breaker")) ?: "lowest";
	const json_t *nodes = json_object_get(ring, "nodes");
	const char *ids[] = {vrms_field_text(json_array_get(nodes, 0), "nodeid"),
			     vrms_field_text(json_array_get(nodes, 1), "nodeid")};
	int lowest = strverscmp(ids[0], ids[1]) < 0 ? 0 : 1;

	if (!lacks_heuristic(ring)) {
		return NULL;
	}
	if (strcmp(choice, "lowest") == 0) {
		return ids[lowest];
	}
	return strcmp(choice, "highest") == 0 ? ids[1 - lowest] : choice;
}

static void heuristic(struct vrms_check_ctx *ctx)
{
	if (lacks_heuristic(ctx->ring)) {
		vrms_check_report(ctx, "",
				  "in a split, an empty host can fence the one that runs all VMs");
		vrms_check_advise(ctx, "give quorum.device.heuristics the lines \"mode: sync\" and "
				       "\"" VRMS_HEURISTIC_KEY ": " VRMS_HEURISTIC_COMMAND
				       "\"" VRMS_CHECK_RELOAD);
	}
}

/* Returns the host of the cluster that has the server's name or address, or NULL. */
static const char *find_server(const struct vrms_check_ctx *ctx, const char *server)
{
	VRMS_EACH (facts, ctx->hosts) {
		if (vrms_field_true(facts, "has_qnetd_address")) {
			return vrms_field_text(facts, "host");
		}
	}
	VRMS_EACH (node, json_object_get(ctx->ring, "nodes")) {
		VRMS_EACH_MEMBER (key, value, node) {
			if (vrms_value_is(json_string_value(value), server)) {
				return json_string_value(json_object_get(node, "name")) ?: server;
			}
		}
	}
	return NULL;
}

static void inside(struct vrms_check_ctx *ctx)
{
	const char *server = vrms_field_text(ctx->ring, "quorum.device.net.host");
	const char *host = server[0] != '\0' ? find_server(ctx, server) : NULL;

	if (host != NULL) {
		vrms_check_report(ctx, "",
				  "the quorum device runs on %s, and is lost with that host", host);
		vrms_check_advise(
		    ctx,
		    "run corosync-qnetd outside the cluster, with a copy of /etc/corosync/qnetd; "
		    "set quorum.device.net.host" RESTART);
	}
}

/* ---- time-outs */

static int64_t sync_timeout_ms(const struct vrms_check_ctx *ctx)
{
	return vrms_value_setting(ctx->ring, "quorum.device.sync_timeout", SYNC_TIMEOUT_MS);
}

/* The server drops a dead host after 1.5 heartbeats (dpd_interval_coefficient in
 * corosync-qnetd(8)), each of which is 0.8 times the time-out (qdevice-net-instance.c). */
static void late_vote(struct vrms_check_ctx *ctx)
{
	int64_t drop_ms =
	    vrms_value_setting(ctx->ring, "quorum.device.timeout", TIMEOUT_MS) * 12 / 10;

	if (vrms_qdevice_exists(ctx->ring) && drop_ms >= sync_timeout_ms(ctx)) {
		vrms_check_report(ctx, "",
				  "after a loss the quorum device can take %" PRId64 " ms to vote, "
				  "and Corosync waits only %" PRId64 " ms",
				  drop_ms, sync_timeout_ms(ctx));
		vrms_check_advise(ctx, "set quorum.device.timeout: %s" RESTART,
				  vrms_check_text(ctx, "%" PRId64, sync_timeout_ms(ctx) / 2));
	}
}

/* A member is 0 if it is not known. */
struct watchdogs {
	int64_t shortest_ms, longest_ms;
	int64_t awaited_ms; /* a negative property means twice the watchdog, and gives 0 here */
};

/* If no host reports its watchdog, it is taken to be the longest that the property allows. */
static struct watchdogs find_watchdogs(const struct vrms_check_ctx *ctx)
{
	struct watchdogs found = {
	    .awaited_ms = vrms_value_ms(vrms_cib_property(ctx->cib, WATCHDOG_TIMEOUT), 0)};

	VRMS_EACH (facts, ctx->hosts) {
		int64_t ms = vrms_value_int(facts, "sbd_watchdog_ms");

		if (ms > 0) {
			found.shortest_ms = MIN(ms, found.shortest_ms ?: ms);
			found.longest_ms = MAX(ms, found.longest_ms);
		}
	}
	found.shortest_ms = found.shortest_ms ?: found.awaited_ms / 2;
	return found;
}

/* sbd follows a new sync_timeout at once (sbd_cmap_notify_fn() in sbd-cluster.c), while a longer
 * watchdog would need a restart of each host. */
const char *vrms_qdevice_watchdog_settings(struct vrms_check_ctx *ctx)
{
	int64_t sync_ms = (find_watchdogs(ctx).shortest_ms ?: VRMS_SBD_WATCHDOG_MS) * 4 / 5;

	return vrms_check_text(ctx,
			       "quorum.device.sync_timeout: %" PRId64
			       " and quorum.device.timeout: %" PRId64,
			       sync_ms, sync_ms / 2);
}

/* Source: sbd_cpg_membership_health_update() in sbd-cluster.c. */
static void watchdog(struct vrms_check_ctx *ctx)
{
	struct watchdogs found = find_watchdogs(ctx);

	if (!vrms_qdevice_exists(ctx->ring) || !vrms_devices_has_sbd(ctx->cib)) {
		return;
	}
	if (found.shortest_ms > 0 && sync_timeout_ms(ctx) >= found.shortest_ms) {
		vrms_check_report(
		    ctx, "sync_timeout",
		    "the quorum device's sync_timeout of %s is not below sbd's watchdog of %s",
		    vrms_check_seconds(ctx, sync_timeout_ms(ctx)),
		    vrms_check_seconds(ctx, found.shortest_ms));
		vrms_field_set_text(ctx->last, "mend",
				    vrms_check_text(ctx, "set %s" RESTART,
						    vrms_qdevice_watchdog_settings(ctx)));
	}
	if (found.awaited_ms > 0 && found.awaited_ms < 2 * found.longest_ms) {
		vrms_check_report(ctx, WATCHDOG_TIMEOUT,
				  WATCHDOG_TIMEOUT " is less than twice sbd's watchdog of %s",
				  vrms_check_seconds(ctx, found.longest_ms));
		vrms_check_fix_property(ctx, WATCHDOG_TIMEOUT,
					vrms_check_seconds(ctx, 2 * found.longest_ms));
	}
}

const struct vrms_check vrms_checks_qdevice[] = {
    {"quorum.device", VRMS_ERROR, "ring qdevice_votes",
     "corosync.conf has a quorum device, but this host gets no vote from it. Either "
     "corosync-qdevice does not run here, it does not reach its server, or the device has no "
     "votes. The loss of one host then leaves the others without quorum. Where they have enough "
     "votes of their own, this is a warning.",
     .host = no_vote},
    {"quorum.device-unit", VRMS_WARNING, "ring units",
     "This host starts the cluster when it boots, but not corosync-qdevice, which Corosync does "
     "not start either. After its next boot the host lacks the quorum device's vote.",
     .host = disabled},
    {"quorum.device-votes", VRMS_ERROR, "ring",
     "With the algorithm ffsplit, which is the default, corosync-qdevice starts only if "
     "quorum.device.votes is set to 1. With lms the device needs at least one vote and fewer than "
     "all hosts together, and beside expected_votes the number has to be written out. The "
     "algorithm test gives its vote to both parts of a split.",
     .once = algorithm},
    {"quorum.device-wait", VRMS_WARNING, "ring",
     "A quorum device gives its vote to one of two hosts that boots alone, even if that host has "
     "missed changes, such as a VM's new disk. wait_for_all prevents that only if expected_votes "
     "includes the device. A host follows wait_for_all from its next start, so nothing has to be "
     "restarted. The price is that a cluster without quorum needs both hosts and the device to get "
     "it again, unless you end the wait with the command that vrms status shows.",
     .once = starts_alone},
    {"quorum.heuristic", VRMS_WARNING, "ring",
     "When two hosts lose contact and both reach the quorum device, its tie_breaker chooses the "
     "survivor, by default the lower node id. That host may be drained, or its guests may have no "
     "network. With the heuristic of VRMS, the device chooses the host to which vrmsd gives the "
     "higher rank.",
     .once = heuristic},
    {"quorum.device-inside", VRMS_ERROR, "ring",
     "The address of corosync-qnetd belongs to a host of the ring, whose loss therefore takes the "
     "device's vote too. The server must not be a VM of this cluster either, which the doctor "
     "cannot see.",
     .once = inside},
    {"quorum.device-late", VRMS_WARNING, "ring",
     "corosync-qnetd votes only when it has noticed that the lost host is silent, which takes up "
     "to 1.2 times quorum.device.timeout. If quorum.device.sync_timeout ends earlier, the "
     "surviving hosts can lose their quorum. With wait_for_all they do not get it back by "
     "themselves.",
     .once = late_vote},
    {"fence.watchdog-device", VRMS_ERROR, "cib ring",
     "With a quorum device, a host may learn only after quorum.device.sync_timeout, 30 s by "
     "default, that it has lost quorum. With sbd, that time has to be below "
     "SBD_WATCHDOG_TIMEOUT, 5 s by default, and stonith-watchdog-timeout has to be at least twice "
     "the latter. Otherwise sbd distrusts the quorum and resets healthy hosts, or VMs start "
     "elsewhere while their host still runs. If the way to the device is too slow for short "
     "time-outs, first raise stonith-watchdog-timeout, then SBD_WATCHDOG_TIMEOUT with a reboot of "
     "each host, and last the device's time-outs. If no host reports its watchdog, the doctor "
     "assumes half of the property.",
     .once = watchdog},
    {0},
};
