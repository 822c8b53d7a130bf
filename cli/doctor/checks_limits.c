/* Checks of the limits that Pacemaker, systemd and libvirt have made for a small cluster.
 *
 * Setup carries out the fixes, so a default that is too small for a large site is a note on any
 * site.  It becomes a warning when the site needs half of it.  doc/large-sites.md has the table.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <math.h>
#include <sys/param.h>

#include "cli/doctor/check.h"
#include "cli/doctor/remote_settings.h"
#include "common/units.h"
#include "pacemaker/ipc_buffer.h"

enum {
	DEFAULT_ESCALATION_MS = 20 * 60 * 1000,
	ESCALATION_MS = VRMS_DAY_S * 1000,
	SYSTEMD_MARGIN_MS = 10 * 60 * 1000,
	MIGRATION_MIB_PER_S = 110,  /* on a link of 1 Gbit/s */
	DEFAULT_QUEUE_LENGTH = 500, /* PCMK_IPC_DEFAULT_QUEUE_MAX in lib/common/ipc_server.c */
	QUEUE_LENGTH = 100000,
	VMS_PER_HOST_MAX =
	    1023, /* BR_MAX_PORTS in the kernel's net/bridge/br_private.h, less one */
	AIO_REQUESTS = 1048576,
};

/* With remote hosts, remote.throttle also replaces a value that the administrator has chosen. */
static void throttle(struct vrms_check_ctx *ctx)
{
	if (vrms_value_is(vrms_cib_property(ctx->cib, "load-threshold") ?: "80%", "80%") &&
	    vrms_cib_count_nodes(ctx->cib, VRMS_CIB_NODE_REMOTE) == 0) {
		vrms_check_report(ctx, "", "one busy host slows the fail-over of all VMs down");
		vrms_check_fix_property(ctx, "load-threshold", VRMS_REMOTE_LOAD_THRESHOLD);
	}
}

/* ---- the time for a shutdown */

static int64_t evacuation_ms(const json_t *facts)
{
	return (int64_t)fmin(fmax(vrms_check_promised_mib(facts), 0), 1e9) / MIGRATION_MIB_PER_S *
	       1000;
}

static void escalation(struct vrms_check_ctx *ctx)
{
	const char *value = vrms_cib_property(ctx->cib, "shutdown-escalation");
	int64_t limit_ms = vrms_value_ms(value, DEFAULT_ESCALATION_MS), needed_ms = 0;

	VRMS_EACH (facts, ctx->hosts) {
		needed_ms = MAX(needed_ms, evacuation_ms(facts));
	}
	bool is_near = 2 * needed_ms >= limit_ms;

	if (limit_ms > 0 && limit_ms < ESCALATION_MS && (value == NULL || is_near)) {
		vrms_check_report(
		    ctx, "",
		    "a host that shuts down is fenced if its VMs need more than %s to "
		    "migrate",
		    vrms_units_age(limit_ms / 1000).text);
		vrms_check_fix_property(ctx, "shutdown-escalation", "24h");
		vrms_check_set_level(ctx, is_near ? VRMS_WARNING : VRMS_NOTE);
	}
}

/* systemd prints a time span as "1d 10min" (format_timespan()).  "infinity", a unit of a week or
 * more and a missing fact all give a time that is long enough. */
static int64_t read_timespan_ms(const char *text)
{
	int64_t total_ms = 0;
	int days, length;

	for (char word[32]; vrms_next_word(&text, word, sizeof(word));) {
		length = 0;
		bool is_days = sscanf(word, "%1dd%n", &days, &length) == 1 && length > 0;

		total_ms += is_days ? days * 1000LL * VRMS_DAY_S : vrms_value_ms(word, INT32_MAX);
	}
	return total_ms > 0 ? total_ms : INT32_MAX;
}

/* systemd gives up on Pacemaker's stop, and later forces the reboot (systemd.special(7)). */
static void systemd_timeouts(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const struct {
		const char *unit, *property, *line;
	} timeouts[] = {
	    {vrms_check_pacemaker_unit(facts), "TimeoutStopUSec", "[Service]\\nTimeoutStopSec"},
	    {"reboot.target", "JobTimeoutUSec", "[Unit]\\nJobTimeoutSec"},
	    {"poweroff.target", "JobTimeoutUSec", "[Unit]\\nJobTimeoutSec"},
	};
	int64_t wanted_ms =
	    MIN(ESCALATION_MS, vrms_value_ms(vrms_cib_property(ctx->cib, "shutdown-escalation"), 0)
				   ?: ESCALATION_MS);

	for (size_t i = 0; i < VRMS_COUNT_OF(timeouts) && !vrms_check_only_votes(ctx, name); i++) {
		int64_t limit_ms = read_timespan_ms(
		    vrms_field_text(vrms_field_inner(facts, "units", timeouts[i].unit),
				    timeouts[i].property));
		bool is_near = 2 * evacuation_ms(facts) >= limit_ms;

		if (limit_ms >= ESCALATION_MS || (limit_ms >= wanted_ms && !is_near)) {
			continue;
		}
		vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", name, timeouts[i].unit),
				  "at a shutdown of %s, %s ends the VMs that have not migrated "
				  "after %s",
				  name, timeouts[i].unit, vrms_units_age(limit_ms / 1000).text);
		vrms_check_fix_unit(ctx, facts, timeouts[i].unit, "vrms-timeout.conf",
				    vrms_check_text(ctx, "%s=%d\\n", timeouts[i].line,
						    (ESCALATION_MS + SYSTEMD_MARGIN_MS) / 1000));
		vrms_check_set_level(ctx, is_near ? VRMS_WARNING : VRMS_NOTE);
	}
}

/* ---- Pacemaker's messages */

/* The probes of a cold start make a change of the CIB for each resource on each host. */
static void ipc_queue(struct vrms_check_ctx *ctx)
{
	const char *value = vrms_cib_property(ctx->cib, "cluster-ipc-limit");
	int64_t limit = MAX(vrms_value_number(value, 0), DEFAULT_QUEUE_LENGTH);
	bool is_near =
	    2LL * vrms_cib_resource_count(ctx->cib) * vrms_cib_count_hosts(ctx->cib) >= limit;

	if (limit < QUEUE_LENGTH && (value == NULL || is_near)) {
		vrms_check_report(ctx, "",
				  "Pacemaker ends a daemon that falls more than %" PRId64
				  " changes of the CIB behind",
				  limit);
		vrms_check_fix_property(ctx, "cluster-ipc-limit",
					vrms_check_text(ctx, "%d", QUEUE_LENGTH));
		vrms_check_set_level(ctx, is_near ? VRMS_WARNING : VRMS_NOTE);
	}
}

static void ipc_buffer(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	int64_t limit = vrms_value_int(facts, "ipc_buffer_bytes");
	int64_t needed = vrms_ipc_buffer_needed(ctx->cib);

	if (limit <= 0 || 2 * needed < limit) {
		return;
	}
	int node = vrms_cib_find_node(ctx->cib, name);
	bool is_remote = node >= 0 && vrms_cib_node(ctx->cib, node)->kind == VRMS_CIB_NODE_REMOTE;

	vrms_check_report(ctx, name,
			  "the CIB needs about %" PRId64
			  " %% of PCMK_ipc_buffer on %s, and %s when it "
			  "needs more than all of it",
			  100 * needed / limit, name,
			  is_remote ? "that host cannot read it" : "nothing fails over");
	vrms_check_set_level(ctx, needed >= limit && !is_remote ? VRMS_ERROR : VRMS_WARNING);
	if (limit < VRMS_IPC_BUFFER_BYTES && 2 * needed < VRMS_IPC_BUFFER_BYTES) {
		vrms_check_advise(ctx,
				  "vrms roll %s   # first remove any PCMK_ipc_buffer from its "
				  "/etc/default/pacemaker",
				  name);
	} else {
		vrms_check_advise(ctx,
				  "vrms roll %s   # first set PCMK_ipc_buffer=%s in its "
				  "/etc/default/pacemaker",
				  name, vrms_check_text(ctx, "%" PRId64, 4 * needed));
	}
}

/* ---- one host */

static void aio(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	int64_t used = vrms_field_int(json_object_get(facts, "aio"), "used");
	int64_t limit = vrms_field_int(json_object_get(facts, "aio"), "max");

	if (limit > 0 && used >= limit / 2) {
		vrms_check_report(
		    ctx, name,
		    "%s uses half of fs.aio-max-nr, so it may not be able to start the "
		    "VMs of a lost host",
		    name);
		vrms_check_advise(ctx,
				  "on %s: echo fs.aio-max-nr=%s >/etc/sysctl.d/90-vrms-aio.conf && "
				  "sysctl --system",
				  name,
				  vrms_check_text(ctx, "%" PRId64,
						  MAX(AIO_REQUESTS, 4 * MIN(used, INT32_MAX))));
	}
}

/* The parser of AppArmor 4 gains nothing by the setting (doc/figures.md). */
static void apparmor(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *parser = json_object_get(facts, "apparmor");

	if (parser != NULL && vrms_field_int(parser, "parser_major") < 4 &&
	    !vrms_field_true(parser, "has_expr_setting")) {
		vrms_check_report(ctx, name,
				  "AppArmor's parser slows each start of a VM on %s down", name);
		vrms_check_fix(ctx, name,
			       "sed -i '$a Optimize=no-expr-simplify' /etc/apparmor/parser.conf",
			       "sed -i '/^Optimize=no-expr-simplify$/d' /etc/apparmor/parser.conf");
	}
}

static void vms_per_host(struct vrms_check_ctx *ctx)
{
	int count = vrms_check_count_vms(ctx->cib) / MAX(vrms_cib_count_hosts(ctx->cib) - 1, 1);

	if (2 * count >= VMS_PER_HOST_MAX) {
		vrms_check_report(ctx, "",
				  "after the loss of a host, each other one has about %d VMs of "
				  "the %d that it can run",
				  count, VMS_PER_HOST_MAX);
		vrms_check_advise(ctx, "vrms node add HOST");
	}
}

const struct vrms_check vrms_checks_limits[] = {
    {"host.throttle", VRMS_NOTE, "cib",
     "With the default load-threshold, Pacemaker starts fewer VMs at once on a busy host, and "
     "booting VMs make it busy. When the load of one host exceeds 1.6 times its processors, a "
     "cluster of three runs only one action at a time. With the fix, node-action-limit still "
     "limits the actions on each host.",
     .once = throttle},
    {"limit.shutdown", VRMS_NOTE, "cib",
     "A host that shuts down without a drain has 20 minutes for its migrations by Pacemaker's "
     "shutdown-escalation, and 30 minutes by systemd. Its remaining VMs then boot anew elsewhere. "
     "The fixes allow a day. The finding is a warning if the VMs of a host need half of the time "
     "at 1 Gbit/s.",
     .once = escalation, .host = systemd_timeouts},
    {"limit.ipc-queue", VRMS_NOTE, "cib",
     "pacemaker-based disconnects a daemon whose backlog grows beyond cluster-ipc-limit, and that "
     "daemon then exits. Pacemaker recommends the number of resources times the number of hosts. "
     "The finding is a warning from half of the limit on.",
     .once = ipc_queue},
    {"limit.ipc-buffer", VRMS_WARNING, "cib ipc_buffer_bytes",
     "The compressed CIB needs half of the buffer with which Pacemaker runs on this host, by an "
     "estimate from the numbers of resources and hosts. A DC whose buffer is too small schedules "
     "nothing. The agents' package has a drop-in file with 1 MiB, which counts from Pacemaker's "
     "next start. A value in /etc/default/pacemaker or /etc/sysconfig/pacemaker overrides it.",
     .host = ipc_buffer},
    {"limit.aio", VRMS_WARNING, "aio",
     "A VM whose disks have io='native' takes 1024 of the kernel's requests, and may not start "
     "without them. The agents' package raises the limit at the host's next boot.",
     .host = aio},
    {"host.apparmor", VRMS_NOTE, "apparmor",
     "libvirt compiles the AppArmor profile of a VM several times for each start. AppArmor 3 does "
     "that much faster if it does not simplify expressions, and the VM gets the same policy. The "
     "setting holds for all profiles of the host. It changes a file of Debian's package, so an "
     "upgrade of that package may ask which version to keep.",
     .host = apparmor},
    {"limit.vms", VRMS_WARNING, "cib",
     "A Linux bridge has at most 1023 ports, and virtlockd serves 1024 VMs by default. After the "
     "loss of one host, the others would on average be at half of these limits.",
     .once = vms_per_host},
    {0},
};
