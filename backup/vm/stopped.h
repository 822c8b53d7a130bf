/* stopped.h - VMs of the cluster that are off, and that libvirt therefore does not know.
 *
 * Agents start VMs as transient domains; the file that the resource's "config" names describes
 * them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_STOPPED_H
#define VRMS_BACKUP_VM_STOPPED_H

#include "backup/vm/live_list.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib.h"

/* The definition of a resource's VM, to be freed; NULL when this host cannot read it.
 * ret_name: VRMS_DOMAIN_NAME_BYTES; the VM's, or without a definition the resource's. */
char *vrms_stopped_describe(const struct vrms_cib *cib, int resource, char *ret_name);

/* Adds those that are not in the list.  Without a cluster there are none. */
VRMS_MUST_CHECK int vrms_stopped_add(struct vrms_live_list *list, struct vrms_error *error);

/* The definition of one.  The caller frees *ret_xml.  Returns -ENOENT when there is none. */
VRMS_MUST_CHECK int vrms_stopped_read(const char *vm, char **ret_xml, struct vrms_error *error);

#endif
