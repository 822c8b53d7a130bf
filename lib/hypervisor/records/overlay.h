/* overlay.h - finds the overlay of an external snapshot when a definition names only its backing
 * image, and the target of a block copy when it names only the original.
 *
 * The agent must not start a VM from that image, and a backup of it would lack what the guest has
 * written since.  agents/vm/disks/overlay.h describes the links that the agent leaves for this
 * search.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_OVERLAY_H
#define VRMS_HYPERVISOR_RECORDS_OVERLAY_H

#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>

#include "hypervisor/inventory.h"
#include "hypervisor/records/overlay_record.h"

enum {
	VRMS_OVERLAY_LINK_BYTES = 2 * PATH_MAX,
	VRMS_OVERLAY_DEPTH_MAX = 200, /* libvirt refuses a longer backing chain */
};

/* Tells whether an overlay belongs to another VM, for which the image is a template. */
struct vrms_overlay_clones {
	bool (*has)(void *context, const char *overlay);
	void *context;
};

/* A disk of the VM, as the resource's file `config` names it. */
struct vrms_overlay_base {
	char path[PATH_MAX]; /* without symbolic links */
	struct stat status;
	char link[VRMS_OVERLAY_LINK_BYTES];       /* the path of the link to its overlay */
	const struct vrms_overlay_clones *clones; /* The search skips these; it may be NULL. */
};

/* Applies vrms_overlay_refuse() if the item is a writable disk.  `recorded` is the value of the
 * resource's VRMS_OVERLAY_ATTRIBUTE, or NULL. */
VRMS_MUST_CHECK int vrms_overlay_refuse_base(const struct vrms_item *disk, const char *config,
					     const char *recorded,
					     const struct vrms_overlay_clones *clones,
					     struct vrms_error *error);

/* Returns whether the base has been written after the overlay, as it is after a merge. */
bool vrms_overlay_is_outdated(const char *overlay, const char *base);

/* Removes the link from an image file to its overlay, when the file has the current data again. */
void vrms_overlay_forget(const char *path);

/* The agent uses the steps of the search, which follow. */

/* Names the link of a block device. */
void vrms_overlay_name_link(const char *config, const char *target,
			    char link[VRMS_OVERLAY_LINK_BYTES]);

/* Returns false when the path is not a file or a block device on this host.  A block device gets no
 * link here. */
bool vrms_overlay_read_base(const char *path, struct vrms_overlay_base *image);

/* A relative name of a backing file is resolved from the overlay's directory.  The overlay's own
 * path has to be absolute. */
bool vrms_overlay_is_based_on(const char *overlay, const struct vrms_overlay_base *image);

bool vrms_overlay_has_backing_file(const char *path);

/* Returns whether `base` is anywhere in the backing chain of the qcow2 image. */
bool vrms_overlay_lies_above(const char *overlay, const char *base);

/* A host that does not find an overlay cannot tell whether it was deleted or lies on storage that
 * this host does not see.  So a second link, the marker, lies beside the overlay and stays when
 * that is deleted. */
void vrms_overlay_name_marker(const char *overlay, char marker[VRMS_OVERLAY_LINK_BYTES]);

bool vrms_overlay_read_link(const char *link, char ret_overlay[PATH_MAX]);

/* Returns -EINVAL if the image's link, the record or the image's directory has an overlay that may
 * hold newer data. */
VRMS_MUST_CHECK int vrms_overlay_refuse(const struct vrms_overlay_base *image, const char *config,
					const json_t *record, const char *target,
					struct vrms_error *error);

#endif
