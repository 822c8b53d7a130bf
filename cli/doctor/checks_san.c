/* Checks of the LUNs that the hosts' kernels hold: those of fence devices and of volume groups.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/doctor/check.h"
#include "cluster/devices.h"

static void paths(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH_MEMBER (path, lun, json_object_get(facts, "luns")) {
		const char *object = vrms_check_text(ctx, "%s:%s", host, path);
		int64_t all = vrms_value_int(lun, "paths"),
			running = vrms_value_int(lun, "running");

		if (vrms_field_true(lun, "missing") || (all > 0 && running == 0)) {
			vrms_check_report(ctx, object, "%s does not reach %s", host, path);
			vrms_check_set_level(ctx, VRMS_ERROR);
		} else if (running < all || running == 1) {
			vrms_check_report(ctx, object,
					  "%s reaches %s over %" PRId64 " of %" PRId64 " paths",
					  host, path, running, all);
			if (running < all) {
				vrms_field_set_bool(ctx->last, "degraded", true);
			}
		} else {
			continue;
		}
		vrms_check_advise(ctx, "on %s: multipath -ll", host);
	}
}

static void unfenced(struct vrms_check_ctx *ctx)
{
	json_auto_t *all = json_object();

	VRMS_EACH (host, ctx->hosts) {
		json_object_update_missing(all, json_object_get(host, "luns"));
	}
	VRMS_EACH_MEMBER (path, lun, all) {
		if (!vrms_field_has(lun, "not_in")) {
			continue;
		}
		const char *id = vrms_field_text(lun, "not_in");
		int device = vrms_cib_find_resource(ctx->cib, id);

		vrms_check_report(ctx, path,
				  "a fenced host could keep writing to the volumes on %s", path);
		if (device >= 0 &&
		    vrms_value_is(vrms_cib_resource(ctx->cib, device)->type, "fence_vrms_scsi")) {
			vrms_check_advise(ctx, "vrms fence add-lun %s", path);
		} else {
			vrms_check_advise(ctx, "add %s to the LUNs of %s", path, id);
		}
	}
}

static void lun_change(struct vrms_check_ctx *ctx)
{
	if (vrms_devices_has_lun_change(ctx->cib)) {
		vrms_check_report(ctx, "", "a change of the fence device's LUNs is not finished");
		vrms_check_advise(ctx,
				  "repeat the vrms fence add-lun or remove-lun that was begun");
	}
}

static void check_multipathd_key(struct vrms_check_ctx *ctx, const char *host, const char *given,
				 const char *own)
{
	if (vrms_value_is(given, "file")) {
		return;
	}
	/* multipathd reads the key as strtoull() does with the base 0 (parse_prkey()). */
	if (strtoull(given, NULL, 0) != strtoull(own, NULL, 0)) {
		vrms_check_report(
		    ctx, host,
		    "multipathd on %s registers paths with the key %s, which a fence of "
		    "that host does not remove",
		    host, given);
	} else if (strstr(given, ":aptpl") == NULL) {
		vrms_check_report(
		    ctx, host,
		    "multipathd on %s ends the persistence of all keys when it registers "
		    "a path",
		    host);
		vrms_check_set_level(ctx, VRMS_WARNING);
	} else {
		return;
	}
	vrms_check_advise(ctx, "on %s, in /etc/multipath.conf: reservation_key %s:aptpl", host,
			  own);
}

static void reservations(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	const json_t *found = json_object_get(facts, "reservations");

	if (vrms_field_has(found, "error")) {
		vrms_check_report(ctx, host, "fence_vrms_scsi does not work on %s: %s", host,
				  vrms_field_text(found, "error"));
		vrms_check_advise(ctx, "man vrms_luns");
	}
	if (vrms_field_count(found, "missing") > 0) {
		vrms_check_report(ctx, host, "%s has no key on %s", host,
				  vrms_check_list(ctx, json_object_get(found, "missing")));
		vrms_check_advise(ctx, "stonith_admin --unfence %s", host);
	}
	VRMS_EACH (given, json_object_get(found, "multipathd")) {
		if (json_is_string(given) && json_is_string(json_object_get(found, "key"))) {
			check_multipathd_key(ctx, host, json_string_value(given),
					     vrms_field_text(found, "key"));
		}
	}
}

static void queue(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	const json_t *names = vrms_field_inner(facts, "mappings", "queueing");

	if (json_array_size(names) > 0) {
		vrms_check_report(ctx, host, "%s queues for ever on %s when no path is left", host,
				  vrms_check_list(ctx, names));
		vrms_check_advise(
		    ctx, "on %s, for the LUNs of VMs in /etc/multipath.conf: no_path_retry 12",
		    host);
	}
}

/* A volume that is open on all of its hosts is left out.  It has a cluster file system, or is the
 * root of hosts that were installed from one image. */
static void lvm(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	json_auto_t *paths = json_array();

	VRMS_EACH_MEMBER (uuid, volume, vrms_field_inner(facts, "mappings", "volumes")) {
		int host_count = 0;

		VRMS_EACH (other, ctx->hosts) {
			host_count +=
			    vrms_field_has(vrms_field_inner(other, "mappings", "volumes"), uuid);
		}
		if (host_count > 1 && !vrms_field_true(volume, "open")) {
			json_array_append(paths, json_object_get(volume, "path"));
		}
	}
	if (json_array_size(paths) > 0) {
		const char *first = json_string_value(json_array_get(paths, 0)) ?: "VOLUME";

		vrms_check_report(ctx, host,
				  "unused on %s, and active there and on another host: %s", host,
				  vrms_check_list(ctx, paths));
		vrms_check_advise(ctx,
				  "on %s, unless the VMs rely on it: lvchange --setautoactivation "
				  "n %s && lvchange -an %s",
				  host, first, first);
	}
}

static void lvm_settings(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	const json_t *settings = json_object_get(facts, "lvm_settings");

	if (json_array_size(settings) > 0) {
		vrms_check_report(ctx, host, "VRMS does not use these LVM settings of %s: %s", host,
				  vrms_check_list(ctx, settings));
		vrms_check_advise(ctx, "on %s, copy them to /etc/vrms/storage/lvm.conf", host);
	}
}

const struct vrms_check vrms_checks_san[] = {
    {"san.paths", VRMS_WARNING, "luns",
     "A LUN of a fence device or of a volume group has only one path on this host, or one of its "
     "paths is down. The finding is an error if the LUN has no path or is missing, because the "
     "host can then neither fence on that LUN nor start the VMs that use it.",
     .host = paths},
    {"san.unfenced", VRMS_ERROR, "cib luns",
     "A fence device cuts hosts off from the storage, but its list lacks this LUN of a volume "
     "group. A fence therefore succeeds while the host can still write to the LUN. Two copies of "
     "a VM, or two hosts that change the group's metadata, can then write at the same time.",
     .once = unfenced},
    {"san.lun-change", VRMS_WARNING, "cib",
     "While the LUNs of a fence device change, the resource default requires=fencing keeps the VMs "
     "running. As long as it stays, Pacemaker may start a VM on a host that has joined and is not "
     "unfenced yet, and that start fails.",
     .once = lun_change},
    {"fence.reservations", VRMS_ERROR, "reservations",
     "A host lacks its key on a LUN of fence_vrms_scsi, so it cannot write there. Or the hosts do "
     "not each have exactly one key of their own, so a fence would leave a path of its target open "
     "or would cut off another host too. A reservation_key of multipathd without :aptpl is a "
     "warning, because each registration by multipathd switches off the persistence of the keys "
     "until VRMS restores it.",
     .host = reservations},
    {"san.queue", VRMS_WARNING, "mappings",
     "A multipath device has no_path_retry queue. When its last path fails, its VMs hang and do "
     "not fail over, and a stop of such a VM fails, so that the host is fenced. Mute this check "
     "for a host that has only its own system on such a device.",
     .host = queue},
    {"san.lvm", VRMS_WARNING, "mappings",
     "A logical volume of a group that VRMS does not manage is active on several hosts, as it is "
     "after autoactivation at boot. A host keeps its mapping when another one extends or removes "
     "the volume, and a VM that starts there then writes to the wrong extents. VRMS activates "
     "only the volumes of its own groups: vrms-storage(8).",
     .host = lvm},
    {"san.lvm-conf", VRMS_WARNING, "lvm_settings",
     "The host's lvm.conf has settings for devices, udev or locking that "
     "/etc/vrms/storage/lvm.conf lacks. VRMS reads only the second file, so a VM with volumes may "
     "not start on this host.",
     .host = lvm_settings},
    {0},
};
