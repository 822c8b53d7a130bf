/* Checks of the plan, the beat area and the backups.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "backup/policy/status.h"
#include "cli/doctor/beat_place.h"
#include "cli/doctor/check.h"
#include "cluster/devices.h"
#include "common/word_list.h"
#include "placement/io/cib_write.h"

static void one_loss(struct vrms_check_ctx *ctx)
{
	VRMS_EACH (loss, json_object_get(ctx->cluster, "losses")) {
		const char *host = vrms_field_text(loss, "host");
		const json_t *vms = json_object_get(loss, "vms");

		if (vrms_field_true(loss, "no_quorum")) {
			vrms_check_report(ctx, host, "if %s dies, the other hosts have no quorum",
					  host);
			vrms_check_advise(ctx, "corosync-quorumtool -s");
			vrms_check_set_level(ctx, VRMS_WARNING);
			continue;
		}
		if (!vrms_field_has(loss, "down")) {
			vrms_check_report(
			    ctx, host, "if %s dies, the plan cannot tell whether all VMs come back",
			    host);
			vrms_check_advise(ctx, "vrms plan --fail %s", host);
			vrms_check_set_level(ctx, VRMS_WARNING);
			continue;
		}
		vrms_check_report(ctx, host, "if %s dies, no host is left for %s", host,
				  json_array_size(vms) > 0
				      ? vrms_check_list(ctx, vms)
				      : vrms_check_text(ctx, "%" PRId64 " of the VMs",
							vrms_value_int(loss, "down")));
		vrms_check_advise(ctx, "vrms plan --fail %s   # then vrms rebalance, or more room",
				  host);
	}
}

static void stale(struct vrms_check_ctx *ctx)
{
	const json_t *lists = json_object_get(ctx->cluster, "lists");

	if (!vrms_field_is(lists, "state", "stale")) {
		return;
	}
	if (vrms_field_true(lists, "written")) {
		vrms_check_report(ctx, "", "the fail-over lists are out of date: %s",
				  vrms_field_text(lists, "text"));
	} else {
		vrms_check_report(ctx, "", "no fail-over lists: Pacemaker places VMs one by one");
		vrms_check_set_level(ctx, VRMS_NOTE);
	}
	vrms_check_fix(ctx, NULL,
		       vrms_field_true(lists, "exclusive") ? "vrms plan --apply --exclusive"
							   : "vrms plan --apply",
		       "vrms plan --clear");
}

static void ignored(struct vrms_check_ctx *ctx)
{
	const char *strategy = vrms_cib_property(ctx->cib, "placement-strategy") ?: "default";

	if (vrms_value_is(strategy, "default") && vrms_check_count_vms(ctx->cib) > 0) {
		vrms_check_report(ctx, "",
				  "Pacemaker ignores the VMs' sizes and may overfill a host");
		if (vrms_cib_count_nodes(ctx->cib, VRMS_CIB_NODE_REMOTE) > 0 &&
		    vrms_cib_is_too_large_for_sizes(vrms_cib_node_count(ctx->cib),
						    vrms_check_count_vms(ctx->cib))) {
			vrms_check_advise(ctx, "man vrms-plan   # LARGE CLUSTERS says why");
			vrms_check_set_level(ctx, VRMS_NOTE);
		} else {
			vrms_check_advise(ctx, "give all hosts and VMs a utilization, as vrms "
					       "setup does, then: vrms plan --apply");
		}
	}
}

static void health(struct vrms_check_ctx *ctx)
{
	const char *strategy = vrms_cib_property(ctx->cib, "node-health-strategy") ?: "none";

	if (vrms_value_is(strategy, "none") && vrms_check_find_type(ctx->cib, "NodeHealth") >= 0) {
		vrms_check_report(ctx, "", "Pacemaker ignores what NodeHealth finds");
		vrms_check_advise(
		    ctx, "crm_attribute --name node-health-strategy --update migrate-on-red");
		if (vrms_cib_count_nodes(ctx->cib, VRMS_CIB_NODE_REMOTE) > 0) {
			vrms_check_append(ctx, ", then: vrms doctor --fix remote.health");
		}
	}
}

static void beats(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *daemon = json_object_get(facts, "vrmsd");
	const json_t *area = json_object_get(daemon, "beats");
	const char *why = area == NULL                         ? "no beat_device is set"
			  : vrms_field_true(area, "contested") ? "another host writes into its slot"
			  : vrms_field_true(area, "late")      ? "the storage answers too late"
			  : !vrms_field_true(area, "open")     ? vrms_field_text(area, "text")
							       : NULL;

	if (why != NULL && vrms_field_true(daemon, "attached")) {
		vrms_check_report(ctx, name, "%s has no working heartbeat on the SAN: %s", name,
				  why);
		vrms_check_advise(ctx, "vrms san %s DEVICE   # beat_device in vrmsd.conf",
				  area == NULL ? "init" : "show");
	}
}

static void beats_move(struct vrms_check_ctx *ctx, const json_t *facts, const char *name)
{
	const json_t *area = vrms_field_inner(facts, "vrmsd", "beats");

	if (vrms_field_has(area, "second_device")) {
		vrms_check_report(ctx, name, "%s writes its heartbeat to both %s and %s", name,
				  vrms_field_text(area, "device"),
				  vrms_field_text(area, "second_device"));
		vrms_check_advise(ctx, "vrms setup --beats DEVICE   # the area that is to stay");
	}
}

static void beats_place(struct vrms_check_ctx *ctx)
{
	int verdict = vrms_check_find_type(ctx->cib, VRMS_DEVICES_VERDICT);
	const char *path = verdict >= 0 ? vrms_check_param(ctx->cib, verdict, "device") : NULL;
	const char *id =
	    path != NULL ? vrms_beat_place_find_provider(ctx, ctx->cib, VRMS_CIB_NONE, path, NULL)
			 : NULL;

	if (id != NULL) {
		vrms_check_report(ctx, id,
				  "%s cannot stop while vrmsd has the heartbeat area %s open", id,
				  path);
		vrms_check_advise(ctx, "vrms setup --beats LUN");
	}
}

static const char *describe_alarm(const char *name)
{
	for (enum vrms_status_alarm i = 0; i < VRMS_STATUS_ALARM_COUNT; i++) {
		if (vrms_text_is(name, vrms_status_alarm_name(i))) {
			return vrms_status_alarm_text(i);
		}
	}
	return name;
}

static void backup_late(struct vrms_check_ctx *ctx)
{
	const json_t *backups = json_object_get(ctx->cluster, "backups");
	const json_t *rows = json_object_get(backups, "vms");

	VRMS_EACH (row, rows) {
		const char *vm = vrms_field_text(row, "vm");
		json_auto_t *alarms = json_array();

		VRMS_EACH (alarm, json_object_get(row, "alarms")) {
			vrms_field_append(alarms, describe_alarm(json_string_value(alarm) ?: "?"));
		}
		if (json_array_size(alarms) > 0) {
			vrms_check_report(ctx, vm, "%s: %s", vm, vrms_check_list(ctx, alarms));
			vrms_check_advise(ctx, "vrms backup status -- %s", vm);
		}
	}
	if (json_array_size(rows) > 0 || ctx->cib == NULL || vrms_check_count_vms(ctx->cib) == 0) {
		return;
	}
	if (rows != NULL) {
		vrms_check_report(ctx, "", "no VM has a backup");
		vrms_check_advise(ctx, "vrms vm backup VM");
	} else {
		vrms_check_report(ctx, "", "this host knows of no repository for backups");
		vrms_check_advise(ctx, "vrms backup init   # and " VRMS_CONFDIR "/backup.conf");
		vrms_check_set_level(ctx, VRMS_NOTE);
	}
}

static void same_place(struct vrms_check_ctx *ctx)
{
	const json_t *backups = json_object_get(ctx->cluster, "backups");
	const json_t *host =
	    vrms_field_find(ctx->hosts, "host", vrms_field_text(ctx->cluster, "asker"));

	VRMS_EACH (row, json_object_get(host, "space")) {
		if (vrms_field_true(row, "images") &&
		    json_equal(json_object_get(row, "device"),
			       json_object_get(backups, "device"))) {
			vrms_check_report(ctx, "", "the backups are on the same file system as %s",
					  vrms_field_text(row, "path"));
			vrms_check_advise(ctx, "vrms backup copy --help   # to other storage");
		}
	}
}

const struct vrms_check vrms_checks_plan[] = {
    {"plan.one-loss", VRMS_ERROR, "losses",
     "According to vrms plan, some VMs would stay down after the loss of this host, because the "
     "other hosts have no room for them or constraints forbid them there. The finding is a "
     "warning if the plan could not examine the loss, or if the loss would end the quorum.",
     .once = one_loss},
    {"plan.stale", VRMS_WARNING, "lists",
     "The fail-over lists in the CIB no longer fit the cluster. With the setting plan = keep in "
     "vrmsd.conf, vrmsd renews them by itself. If the cluster has never had fail-over lists, the "
     "finding is a note. Pacemaker then places one VM at a time, which can leave no room for a "
     "large VM.",
     .once = stale},
    {"plan.ignored", VRMS_WARNING, "cib",
     "placement-strategy has the value default, so Pacemaker only counts the VMs on each host and "
     "ignores their memory. Give the hosts utilization attributes before you change the strategy, "
     "or Pacemaker will stop VMs. vrms plan --apply checks this.",
     .once = ignored},
    {"plan.health", VRMS_WARNING, "cib",
     "A NodeHealth resource runs, but the cluster has no node-health-strategy. The VMs therefore "
     "stay on a host even when NodeHealth reports its health as red.",
     .once = health},
    {"san.beats", VRMS_WARNING, "vrmsd",
     "The host writes no disk heartbeat, or writes it late. The second opinion then cannot "
     "distinguish this host from a dead one, so vrmsd keeps the configured token.",
     .host = beats},
    {"san.beats-move", VRMS_WARNING, "vrmsd",
     "A move of the heartbeat area is not finished. The cluster is protected, but needs both "
     "areas.",
     .host = beats_move},
    {"san.beats-place", VRMS_ERROR, "cib",
     "The heartbeat area is on a file system or in a volume group that a resource of the cluster "
     "provides. vrmsd keeps the area open, so at the next standby or shutdown the resource either "
     "kills vrmsd or fails to stop, and a failed stop gets the host fenced.",
     .once = beats_place},
    {"backup.late", VRMS_WARNING, "backups",
     "The repository is empty, or vrms backup status has an alarm for a VM. An alarm means that "
     "the VM has no backup, or that its backup is late, has failed, is damaged, has not been "
     "verified or has had no test restore. For a host without a repository the finding is a note, "
     "since other software may make the backups.",
     .once = backup_late},
    {"backup.same-place", VRMS_WARNING, "backups space",
     "The backup repository is on the same file system as disk images of VMs, so one failure "
     "would destroy both. Mute this check if the repository is copied to another place.",
     .once = same_place},
    {0},
};
