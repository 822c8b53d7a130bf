/* known_vms.h - collects the definitions that libvirt of this host and the cluster have for one VM.
 *
 * A restore asks them which disks belong to its own VM, and asks cluster/vm_users.h whether another
 * VM depends on something that it would replace.  Other VMs' images are read only then, so
 * that a restore to a new place does not wait for storage that hangs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_KNOWN_VMS_H
#define VRMS_BACKUP_VM_KNOWN_VMS_H

#include "backup/vm/live.h"
#include "cluster/vm_users.h"
#include "hypervisor/domain_xml.h"

/* One definition.  A VM has up to three: its resource's file, and libvirt's for the next start and
 * for the present run. */
struct vrms_known_vm {
	char *xml;
	char *file;     /* the resource's parameter "config"; NULL for one of libvirt's */
	char *overlays; /* the resource's VRMS_OVERLAY_ATTRIBUTE, or NULL */
	struct vrms_domain_xml *parsed;
	struct vrms_inventory inventory;
};

struct vrms_known_vms {
	struct vrms_known_vm *rows; /* The cluster's files come first. */
	size_t count;
	/* This says why the hosts may have missed a conflict, and what to do.  It is empty
	 * otherwise. */
	struct vrms_error doubt;
	struct vrms_error note; /* This says why the other hosts were left out, or is empty. */
	bool is_forced; /* The caller sets this for --force, after the list has been read. */
	/* The rest is private. */
	const char *name, *unreadable;
	const struct vrms_cib *cib;
	struct vrms_inventory_host host;
	json_t *resources, *definitions; /* of all VMs */
};

/* Fills a zeroed list, which borrows `cib` and the name.  `uri` is that of libvirt, or NULL for its
 * default, and `cib` is NULL outside a cluster.  A host without libvirt has no VMs of its own, and
 * a resource whose file this host cannot read is left out. */
VRMS_MUST_CHECK int vrms_known_vms_read(const char *uri, const struct vrms_cib *cib,
					const char *own_name, struct vrms_known_vms *vms,
					struct vrms_error *error);
void vrms_known_vms_done(struct vrms_known_vms *vms);

/* Returns the first definition of the own VM that has the item, or NULL. */
const struct vrms_known_vm *vrms_known_vms_find_own(const struct vrms_known_vms *vms,
						    const struct vrms_item *item);

/* Returns -EBUSY when the item conflicts with one of another VM.  The item belongs to the
 * definition `xml`, or with NULL it is a path that will be written.  Without asks_hosts only this
 * host compares, and no doubt is recorded. */
VRMS_MUST_CHECK int vrms_known_vms_refuse_conflict(struct vrms_known_vms *vms,
						   const struct vrms_item *item, const char *xml,
						   bool asks_hosts, struct vrms_error *error);

/* Applies vrms_overlay_refuse_base() if the file of the own VM's resource has this disk. */
VRMS_MUST_CHECK int vrms_known_vms_refuse_base(struct vrms_known_vms *vms,
					       const struct vrms_item *disk,
					       struct vrms_error *error);

/* Whether the folder is that of an active storage pool, or libvirt's default folder for images. */
bool vrms_known_vms_is_pool_folder(const struct vrms_known_vms *vms, const char *folder);

/* Whether the folder holds a disk of any VM. */
bool vrms_known_vms_is_disk_folder(const struct vrms_known_vms *vms, const char *folder);

/* Reads the inventory of one definition, and asks libvirt at `uri` for the paths of its volumes. */
VRMS_MUST_CHECK int vrms_known_vm_inventory(const char *uri, const char *xml,
					    struct vrms_inventory *inventory,
					    struct vrms_error *error);

/* Reads the definition that names a VM's present disks.  For a VM of the cluster that is off, this
 * is normally the resource's file, because libvirt may have one left over from a boot or a restore.
 * *ret_live is NULL in that case.  The caller frees it and *ret_xml. */
VRMS_MUST_CHECK int vrms_known_vm_open(const char *uri, const char *vm, struct vrms_live **ret_live,
				       char **ret_xml, bool *ret_is_active,
				       struct vrms_error *error);

#endif
