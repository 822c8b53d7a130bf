/* guest.h - boots one VM from its overlays, and moves its disks to their targets while it runs.
 *
 * The domain is transient, so libvirt keeps no definition from which it could be started a second
 * time.  Each function may be repeated after a crash at any point.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_GUEST_H
#define VRMS_BACKUP_SITE_GUEST_H

#include "backup/site/workspace.h"

/* Returns the definition with the final disks, which the caller frees.
 *
 * is_first: the VM has not been claimed yet.  Then -EEXIST says that libvirt knows its name, or
 * that its UEFI variables or TPM state exist.  Only then are the sanitizer's notes printed. */
VRMS_MUST_CHECK int vrms_guest_describe(const struct vrms_workspace *workspace, bool is_first,
					char **ret_xml, struct vrms_error *error);

/* Restores the UEFI variables and the TPM state, and starts the guest if the plan says so.  A guest
 * that an earlier run has started goes on.  Returns 1 when it has started the guest now. */
VRMS_MUST_CHECK int vrms_guest_boot(struct vrms_workspace *workspace, struct vrms_error *error);

/* Copies one disk to its target, and switches a running guest over to it. */
VRMS_MUST_CHECK int vrms_guest_move_disk(struct vrms_workspace *workspace, size_t disk,
					 struct vrms_error *error);

#endif
