/* Checks of the LUNs that the hosts' kernels hold: those of fence devices and of volume groups.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "cli/doctor/check.h"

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
		if (vrms_field_has(lun, "not_in")) {
			vrms_check_report(ctx, path,
					  "a fenced host could write on to the volumes on %s",
					  path);
			vrms_check_advise(ctx, "add %s to the LUNs of %s", path,
					  vrms_field_text(lun, "not_in"));
		}
	}
}

const struct vrms_check vrms_checks_san[] = {
    {"san.paths", VRMS_WARNING, "luns",
     "A LUN of a fence device or of a volume group has a path that is down on this host, or only "
     "one path. With no path, or no such device, this is an error: the host can neither fence "
     "there nor start those VMs.",
     .host = paths},
    {"san.unfenced", VRMS_ERROR, "cib luns",
     "A device fences at the storage, and does not name this LUN of a volume group. Its fence "
     "succeeds while the host still writes there, so two copies of a VM or two writers of the "
     "metadata can meet.",
     .once = unfenced},
    {0},
};
