/* restored_vm.h - a VM that comes back from a point: who has its name on this host now, and what of
 * the host it gets.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_RESTORED_VM_H
#define VRMS_BACKUP_VM_RESTORED_VM_H

#include "backup/repository/point.h"
#include "backup/vm/cluster.h"
#include "backup/vm/definition.h"
#include "backup/vm/live.h"
#include "backup/vm/sanitize.h"
#include "backup/vm/vm_state.h"
#include "hypervisor/domain_xml.h"

struct vrms_restored_vm {
	const char *connect; /* libvirt's URI; NULL: its default */
	const char *vm;      /* the name that it gets */
	bool is_renamed;     /* it is to be another machine than the saved one */
	const char *folder;  /* for its files, absolute; NULL: libvirt's own */
	bool is_replacing;   /* another VM that has the name may go */
	struct vrms_sanitizer sanitizer;

	/* Set by _look() and _plan(). */
	struct vrms_cluster *cluster; /* NULL: none answers */
	bool is_defined; /* libvirt knows the VM; else its resource's file may describe it */
	char *saved;     /* its definition */
	char *old_xml;   /* of the VM that has the name here now; NULL: none */
	struct vrms_domain_xml *old;     /* the same */
	bool is_active, has_memory;      /* that VM */
	char uuid[VRMS_UUID_TEXT_BYTES]; /* that it gets */
	char *nvram;                     /* where its UEFI variables go; NULL: it has none */
};

void vrms_restored_vm_done(struct vrms_restored_vm *restored_vm); /* accepts a zeroed one */

/* After _look(), before anything is changed.
 * Returns -EEXIST when another VM has its UUID or name, -ENOENT when the point has no definition.
 */
VRMS_MUST_CHECK int vrms_restored_vm_plan(struct vrms_restored_vm *restored_vm,
					  struct vrms_repository *repository,
					  const struct vrms_point *point, struct vrms_error *error);

/* Who has the name now, in libvirt or in the cluster. */
VRMS_MUST_CHECK int vrms_restored_vm_probe(struct vrms_restored_vm *restored_vm,
					   struct vrms_error *error);

/* The disk that this VM has here now at that path; NULL: none. */
const struct vrms_domain_drive *vrms_restored_vm_drive(const struct vrms_restored_vm *restored_vm,
						       const char *path);

/* Puts its variables and TPM state in place and defines it. */
VRMS_MUST_CHECK int vrms_restored_vm_define(const struct vrms_restored_vm *restored_vm,
					    struct vrms_repository *repository,
					    const struct vrms_point *point,
					    const struct vrms_definition *disks,
					    enum vrms_vm_state_old old, char **ret_xml,
					    struct vrms_error *error);

#endif
