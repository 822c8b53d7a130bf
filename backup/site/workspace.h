/* workspace.h - keeps the state of a VM's recovery on disk, and creates the VM's final disks.
 *
 * The directory DIRECTORY/VM.recovering has an overlay for each disk, which holds the guest's
 * writes above the served point.  A disk is in its final place exactly when its overlay is gone.
 * The file state.json is written when all overlays are there, and before the guest runs for the
 * first time.
 *
 * A target is overwritten only if this recovery has created it.  A file proves that by a second
 * hard link, and a volume by the UUID in state.json.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_WORKSPACE_H
#define VRMS_BACKUP_SITE_WORKSPACE_H

#include "backup/site/recovery.h"
#include "lvm/mapping.h"

struct vrms_workspace {
	const struct vrms_recovery *recovery;
	const struct vrms_recovery_vm *vm;
	char *path;
	char *overlays[VRMS_OVERLAY_MAX]; /* their paths, by the index of vm->disks */
	json_t *state;                    /* NULL until the overlays have been made */
	struct vrms_lv_use volumes;
	struct vrms_source client; /* The server ends with its last client. */
};

/* Fills a zeroed workspace, and changes nothing on disk.  Returns -ESTALE when the recovery was
 * begun with another point or other targets. */
VRMS_MUST_CHECK int vrms_workspace_open(const struct vrms_recovery *recovery,
					const struct vrms_recovery_vm *vm,
					struct vrms_workspace *workspace, struct vrms_error *error);
void vrms_workspace_done(struct vrms_workspace *workspace);

/* Lets go of the server and the volumes.  What a guest has open stays. */
void vrms_workspace_release(struct vrms_workspace *workspace);

/* Returns -EEXIST when a target exists that this recovery has not created. */
VRMS_MUST_CHECK int vrms_workspace_check_targets(const struct vrms_workspace *workspace,
						 struct vrms_error *error);

/* Makes the overlays unless that was done before, and sees to it that their server runs until the
 * workspace is closed and QEMU has let go. */
VRMS_MUST_CHECK int vrms_workspace_serve(struct vrms_workspace *workspace,
					 struct vrms_error *error);

bool vrms_workspace_is_moved(const struct vrms_workspace *workspace, size_t disk);

/* Creates an empty image at the disk's target, in place of one from an earlier attempt. */
VRMS_MUST_CHECK int vrms_workspace_make_target(struct vrms_workspace *workspace, size_t disk,
					       struct vrms_error *error);

/* Maps the target on this host if it is a volume. */
VRMS_MUST_CHECK int vrms_workspace_map(struct vrms_workspace *workspace, size_t disk,
				       struct vrms_error *error);

/* Records durably that the target has taken the overlay's place. */
VRMS_MUST_CHECK int vrms_workspace_note_moved(const struct vrms_workspace *workspace, size_t disk,
					      struct vrms_error *error);

/* These tell other hosts, if they see the directory, that the guest has booted. */
VRMS_MUST_CHECK int vrms_workspace_note_ready(const struct vrms_workspace *workspace,
					      struct vrms_error *error);
bool vrms_workspace_is_ready(const struct vrms_workspace *workspace);

/* Removes the directory and the second links.  Returns -EBUSY while an overlay is left. */
VRMS_MUST_CHECK int vrms_workspace_remove(const struct vrms_workspace *workspace,
					  struct vrms_error *error);

#endif
