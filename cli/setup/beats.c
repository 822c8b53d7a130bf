/* Chooses the beat area of "vrms setup", and refuses a place where it would do harm.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fnmatch.h>
#include <libgen.h>

#include "cli/doctor/beat_place.h"
#include "cli/setup/setup.h"
#include "cluster/devices.h"
#include "common/alloc.h"
#include "common/device.h"
#include "common/printable.h"
#include "common/remote_hosts.h"
#include "quorum/beat/beat_area.h"

/* Returns true if fence_vrms_scsi ("luns"), fence_mpath or fence_scsi ("devices") uses the LUN. */
static bool is_fenced_lun(const struct vrms_cib *cib, const char *path)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		char *luns VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(
		    vrms_check_param(cib, i, "luns") ?: vrms_check_param(cib, i, "devices"));

		for (char *rest = luns; rest != NULL;) {
			if (vrms_device_is_same(path, strsep(&rest, VRMS_DEVICES_BETWEEN_LUNS))) {
				return true;
			}
		}
	}
	return false;
}

/* Returns the path without symbolic links and surplus slashes, as far as it exists on this host. */
static const char *resolve(const char *path)
{
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	char *folder VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(path);

	if (real != NULL || path[0] != '/') {
		return VRMS_SETUP_TEXT("%s", real ?: path);
	}
	for (size_t end = strlen(folder); end > 1 && folder[end - 1] == '/'; end--) {
		folder[end - 1] = '\0';
	}
	const char *name = VRMS_SETUP_TEXT("%s", strrchr(folder, '/'));
	const char *parent = resolve(dirname(folder));

	return VRMS_SETUP_TEXT("%s%s", strcmp(parent, "/") == 0 ? "" : parent, name);
}

static int check_provider(const struct vrms_setup *setup)
{
	const struct vrms_cib *cib = setup->facts.cib;
	const char *id = vrms_beat_place_find_provider(vrms_setup_pool(), cib,
						       vrms_cib_find_node(cib, setup->host),
						       setup->beats, resolve);

	if (id == NULL) {
		return 0;
	}
	return vrms_error_set(
	    setup->error, -EBUSY,
	    "'%s' is on a file system or volume group of the resource %s, which could not "
	    "stop while vrmsd has the heartbeat area open; give --beats a LUN, or a file on a "
	    "mount of /etc/fstab",
	    vrms_printable(setup->beats).text, id);
}

static int check_device(const struct vrms_setup *setup, const char *path)
{
	const char *why = NULL;

	if (!vrms_setup_is_plain_path(path)) {
		why = VRMS_SETUP_NO_PLAIN_PATH;
	} else if (fnmatch("/dev/@(sd|vd|dm-|nvme)*", path, FNM_EXTMATCH | FNM_PATHNAME) == 0) {
		why = "may be another disk on another host: use /dev/mapper or /dev/disk/by-id";
	} else if (setup->beats == NULL && is_fenced_lun(setup->facts.cib, path)) {
		why = "serves a fence device: the heartbeats need a LUN of their own";
	} else if (setup->beats != NULL && strcmp(setup->beats, path) != 0) {
		return vrms_error_set(setup->error, -EEXIST,
				      "the heartbeat area is %s already; to move it, give only "
				      "--beats, on a running host of the ring",
				      vrms_printable(setup->beats).text);
	}
	if (why != NULL) {
		return vrms_error_set(setup->error, -EINVAL, "'%s' %s", vrms_printable(path).text,
				      why);
	}
	return 0;
}

const char *vrms_setup_beats_in(const struct vrms_cib *cib)
{
	int verdict = vrms_check_find_type(cib, VRMS_DEVICES_VERDICT);

	return verdict >= 0 ? vrms_check_param(cib, verdict, "device")
			    : vrms_cib_property(cib, VRMS_SETUP_BEATS);
}

int vrms_setup_choose_beats(struct vrms_setup *setup, const char *typed)
{
	int rc = typed != NULL ? check_device(setup, typed) : 0;

	setup->beats = typed ?: setup->beats;
	return rc < 0 || setup->beats == NULL ? rc : check_provider(setup);
}

static const char *cluster_name(const struct vrms_setup *setup)
{
	return vrms_remote_cluster_name() ?: vrms_field_text(setup->ring, "totem.cluster_name");
}

int vrms_setup_plan_beats(struct vrms_setup *setup, bool is_typed)
{
	struct vrms_beat_area *area VRMS_CLEANUP(vrms_beat_area_freep) = NULL;

	if (setup->beats == NULL) {
		return 0;
	}
	int rc = vrms_beat_area_open(setup->beats, cluster_name(setup), false, &area, setup->error);

	if (rc < 0 &&
	    (!is_typed || strcmp(vrms_setup_beats_in(setup->facts.cib) ?: "", setup->beats) == 0)) {
		return vrms_error_wrap(setup->error, rc,
				       "this host does not see the cluster's heartbeat area");
	}
	setup->makes_beat_area = rc < 0;
	if (setup->makes_beat_area) {
		vrms_setup_step(setup,
				"Create the heartbeat area. A device that is not empty is refused.",
				VRMS_SETUP_SHELL("vrms san init %s", setup->beats), NULL);
	}
	return 0;
}

int vrms_setup_apply_beats(struct vrms_setup *setup)
{
	if (setup->makes_beat_area) {
		return vrms_beat_area_init(setup->beats, cluster_name(setup), false, setup->error);
	}
	return 0;
}
