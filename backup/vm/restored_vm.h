/* restored_vm.h - defines a VM in libvirt from a restore point, for "restore --define" and "boot".
 *
 * The host may already have a VM with the same name or UUID.  The caller therefore probes for that
 * VM first, then plans the UUID and the file for the UEFI variables, defines the VM, and at last
 * puts its state in place.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_RESTORED_VM_H
#define VRMS_BACKUP_VM_RESTORED_VM_H

#include "backup/repository/point.h"
#include "backup/vm/cluster.h"
#include "backup/vm/definition.h"
#include "backup/vm/known_vms.h"
#include "backup/vm/live.h"
#include "backup/vm/sanitize.h"
#include "backup/vm/vm_state.h"
#include "common/format.h"
#include "hypervisor/domain_xml.h"

struct vrms_restored_vm {
	const char *connect; /* libvirt's URI; NULL: its default */
	const char *vm;      /* the name of the restored VM */
	bool is_renamed;     /* it becomes another VM than the saved one */
	const char *folder;  /* absolute, for its files; NULL means libvirt's own */
	bool is_replacing;   /* an existing VM of that name may be replaced */
	bool is_forced;      /* See struct vrms_known_vms. */
	enum vrms_vm_state_old
	    old_state; /* what to do about UEFI variables and TPM state that exist */
	struct vrms_sanitizer sanitizer;

	/* _probe() and _plan() set the members below.  "The old VM" is the one that has the name
	 * now. */
	struct vrms_cluster *cluster; /* NULL when no cluster answers */
	struct vrms_known_vms known;
	struct vrms_repository *repository;
	const struct vrms_point *point;
	/* libvirt knows the old VM.  Otherwise old_xml may come from the file that its resource
	 * names. */
	bool is_defined;
	bool lacks_libvirt; /* which does not answer */
	char *saved;        /* the definition in the point, unless the caller has set another */
	struct vrms_domain_xml *saved_parsed;
	char *old_xml;                   /* the old VM's definition, or NULL */
	struct vrms_format record;       /* of its unfinished restore, which old_xml lacks */
	struct vrms_domain_xml *old;     /* old_xml, parsed */
	bool is_active, has_memory;      /* the old VM runs, or has a managed save image */
	char uuid[VRMS_UUID_TEXT_BYTES]; /* of the restored VM */
	char *nvram;      /* the path for its UEFI variables; NULL when it has none */
	char *tpm_folder; /* that the old VM names for its TPM's state; NULL: libvirt's own */
};

void vrms_restored_vm_done(struct vrms_restored_vm *restored_vm); /* accepts a zeroed one */

/* Reads the saved definition, and chooses the UUID and the path for the UEFI variables.  Call it
 * after _probe(); it changes nothing on the host.  Returns -EEXIST when another VM has the UUID or
 * the name, or -ENOENT when the point has no definition.  The repository and the point stay in use
 * by _define(), _describe() and _put_state(). */
VRMS_MUST_CHECK int vrms_restored_vm_plan(struct vrms_restored_vm *restored_vm,
					  struct vrms_repository *repository,
					  const struct vrms_point *point, struct vrms_error *error);

/* Looks in libvirt and in the cluster for a VM that has the name now, and for all others.  Returns
 * -ENOTCONN without libvirt, after it has read what the cluster knows. */
VRMS_MUST_CHECK int vrms_restored_vm_probe(struct vrms_restored_vm *restored_vm,
					   struct vrms_error *error);

/* Does the same for a command that defines no VM, and therefore works without libvirt. */
VRMS_MUST_CHECK int vrms_restored_vm_try_probe(struct vrms_restored_vm *restored_vm,
					       struct vrms_error *error);

/* The probe takes a host whose Pacemaker does not answer for one without a cluster.  This returns
 * -EAGAIN if only one of the probe and another query, whose result is `cluster`, has found one. */
VRMS_MUST_CHECK int vrms_restored_vm_check_probe(const struct vrms_restored_vm *restored_vm,
						 const struct vrms_cluster *cluster,
						 struct vrms_error *error);

/* Defines the VM, after it has checked that its state can be put in place.  The caller frees
 * *ret_xml, which is the new definition.  Returns -EBUSY when the definition would give the VM
 * storage of another VM. */
VRMS_MUST_CHECK int vrms_restored_vm_define(struct vrms_restored_vm *restored_vm,
					    const struct vrms_definition *disks, char **ret_xml,
					    struct vrms_error *error);

/* Does the same, but does not give the definition to libvirt. */
VRMS_MUST_CHECK int vrms_restored_vm_describe(struct vrms_restored_vm *restored_vm,
					      const struct vrms_definition *disks, char **ret_xml,
					      struct vrms_error *error);

/* Restores the UEFI variables and the TPM state. */
VRMS_MUST_CHECK int vrms_restored_vm_put_state(const struct vrms_restored_vm *restored_vm,
					       struct vrms_error *error);

#endif
