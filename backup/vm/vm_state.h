/* vm_state.h - what a VM has beside its disks: firmware variables, the TPM's state.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_VM_STATE_H
#define VRMS_BACKUP_VM_VM_STATE_H

#include "backup/repository/point.h"
#include "hypervisor/inventory.h"

/* Finds the file with the state of a TPM in the item's folder.  Returns the name that it has in a
 * point, or NULL when there is no such file. */
const char *vrms_vm_state_find_tpm(const struct vrms_item *item, char ret_path[PATH_MAX]);

enum vrms_vm_state_old {
	VRMS_VM_STATE_KEEP,
	VRMS_VM_STATE_REFUSE,      /* Neither this host nor the cluster may have a state. */
	VRMS_VM_STATE_REFUSE_FILE, /* The cluster's copy may be replaced, because its disks are
				      lost. */
	VRMS_VM_STATE_REPLACE,
};

struct vrms_vm_state {
	const char *nvram;          /* where its UEFI variables go; NULL: it has none */
	const char *uuid;           /* of the VM that gets the TPM's state; normalised; "": none */
	const char *tpm_folder;     /* NULL: the one that libvirt derives from the UUID */
	enum vrms_vm_state_old old; /* what to do about files that are there */
};

/* Checks that the point's state can be read and may be put there.  Returns -EEXIST. */
VRMS_MUST_CHECK int vrms_vm_state_check(struct vrms_repository *repository,
					const struct vrms_point *point,
					const struct vrms_vm_state *state,
					struct vrms_error *error);

/* Puts the point's state there. */
VRMS_MUST_CHECK int vrms_vm_state_put(struct vrms_repository *repository,
				      const struct vrms_point *point,
				      const struct vrms_vm_state *state, struct vrms_error *error);

#endif
