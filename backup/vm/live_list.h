/* live_list.h - lists the VMs that this host can back up: those that libvirt knows, and those of
 * the cluster that are off.
 *
 * The resource agents start VMs as transient domains, so libvirt does not know them while they are
 * off.  The file that the resource's parameter "config" names describes them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_LIVE_LIST_H
#define VRMS_BACKUP_VM_LIVE_LIST_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib.h"

struct vrms_live_vm {
	char *name;
	char uuid[VRMS_UUID_TEXT_BYTES]; /* "" if it is not known */
	bool is_active;                  /* runs or is paused here */
	bool is_arriving;                /* is being migrated to here: it runs elsewhere */
};

struct vrms_live_list {
	struct vrms_live_vm *rows;
	size_t count;
};

void vrms_live_list_done(struct vrms_live_list *list); /* accepts a zeroed one */

/* uri: NULL for libvirt's default.  Returns -ENOTCONN without a libvirt. */
VRMS_MUST_CHECK int vrms_live_list_read(const char *uri, struct vrms_live_list *ret_list,
					struct vrms_error *error);

/* NULL when it is not there. */
const struct vrms_live_vm *vrms_live_list_find(const struct vrms_live_list *list, const char *vm);

/* Returns the VM's UUID, or "" if that is not known. */
const char *vrms_live_list_uuid(const struct vrms_live_list *list, const char *vm);

/* Returns whether the resource has a definition without a UUID, so that each start draws one. */
bool vrms_stopped_lacks_uuid(const struct vrms_cib *cib, int resource);

/* Returns the definition of a resource's VM, which the caller frees, or NULL when this host cannot
 * read it.  ret_name has VRMS_DOMAIN_NAME_BYTES and receives the VM's name, or without a definition
 * the resource's id. */
char *vrms_stopped_describe(const struct vrms_cib *cib, int resource, char *ret_name);

/* Reads the definition of a VM of the cluster from its resource's file.  The caller frees *ret_xml.
 * Returns -ENOENT when there is none, and -ESTALE when the CIB records a newer version. */
VRMS_MUST_CHECK int vrms_stopped_read(const char *vm, char **ret_xml, struct vrms_error *error);

#endif
