/* vm_files.h - making a VM in a lab: its files on the shared folder, its resource in the cluster.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CLUSTER_VM_FILES_H
#define VRMS_LAB_CLUSTER_VM_FILES_H

#include "lab/node/internal.h"
#include "lab/guest/vm.h"

/* Host paths.  vm: its name. */
struct vrms_lab_path vrms_lab_vm_xml_path(const struct vrms_lab *lab, const char *vm);
struct vrms_lab_path vrms_lab_vm_disk_path(const struct vrms_lab *lab, const char *vm);

/* Reads what the guest has last written to its disk; see vrms_guest_record_read(). */
VRMS_MUST_CHECK int vrms_lab_vm_record_read(const struct vrms_lab *lab, const char *vm,
					    struct vrms_guest_record *ret_record);

/* Fills in what the user has not said: name, UUID, memory.
 *
 * Errors: -EINVAL (not a name), -ERANGE (too little memory for its guest),
 * -EEXIST (there is such a VM).
 */
VRMS_MUST_CHECK int vrms_lab_vm_complete(const struct vrms_lab *lab, const char *name,
					 struct vrms_lab_vm *vm, struct vrms_error *error);

/* Makes the files and gives the VM to the cluster, which starts it. */
VRMS_MUST_CHECK int vrms_lab_vm_add(const struct vrms_lab *lab, const struct vrms_lab_vm *vm,
				    struct vrms_error *error);

/* Writes the domain XML and, unless vm->disk says where else it is, the disk.
 *
 * A disk that is there is kept with what is on it.  For a Linux guest the kernel
 * is put on the shared folder, from /var/cache/vrms-lab or, the first time, from
 * Debian's packages.
 */
VRMS_MUST_CHECK int vrms_lab_vm_files_create(const struct vrms_lab *lab,
					     const struct vrms_lab_vm *vm,
					     struct vrms_error *error);

/* Removes all of them; those that are not there are no error. */
VRMS_MUST_CHECK int vrms_lab_vm_files_remove(const struct vrms_lab *lab, const char *vm,
					     struct vrms_error *error);

/* Returns the memory in MiB that the VM's domain XML names, or 0 if that cannot be read. */
int vrms_lab_vm_memory_mib(const struct vrms_lab *lab, const char *vm);

#endif
