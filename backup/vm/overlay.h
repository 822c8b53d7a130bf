/* overlay.h - a point's disks, ready for a VM at once: empty images over a served point.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_OVERLAY_H
#define VRMS_BACKUP_VM_OVERLAY_H

#include "backup/repository/point.h"
#include "backup/vm/serve.h"
#include "backup/vm/definition.h"

enum { VRMS_OVERLAY_MAX = 32 };

struct vrms_overlays {
	struct vrms_serve serve;
	char socket[VRMS_SERVE_SOCKET_BYTES];
	pid_t server;
	struct vrms_definition_disk moves[VRMS_OVERLAY_MAX]; /* paths are ours */
	size_t count;
	/* The caller sets it once a VM owns the images: they stay, and so does the server until
	 * QEMU lets go. */
	bool is_kept;
};

struct vrms_overlays_place {
	const char *folder;  /* absolute; must exist */
	const char *name;    /* images are FOLDER/NAME-DISK.qcow2 */
	const char *vm;      /* that will have them */
	const char *connect; /* its libvirt; NULL: the default */
};

/* Serves the point and makes an image for each of its disks.
 *
 * serve: whose socket may be NULL: made from the VM's name.
 * Returns -EEXIST when one of the images is there.
 */
VRMS_MUST_CHECK int vrms_overlays_make(const struct vrms_point *point,
				       const struct vrms_serve *serve,
				       const struct vrms_overlays_place *place,
				       struct vrms_overlays *ret_overlays,
				       struct vrms_error *error);

/* The same images with all of their content, and no server. */
VRMS_MUST_CHECK int vrms_overlays_restore(const struct vrms_point *point,
					  struct vrms_repository *repository, const char *folder,
					  const char *name, struct vrms_overlays *ret_overlays,
					  struct vrms_error *error);

/* Unless is_kept is set, ends the server and removes the images.  For VRMS_CLEANUP; accepts a
 * zeroed one. */
void vrms_overlays_done(struct vrms_overlays *overlays);

#endif
