/* vm_users_here.h - one host's side of cluster/vm_users.h: what a VM uses on this host, and which
 * other VMs use the same.  The connection is NULL where libvirt does not answer.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_VM_USERS_HERE_H
#define VRMS_CLUSTER_VM_USERS_HERE_H

#include <jansson.h>
#include <libvirt/libvirt.h>

#include "hypervisor/inventory.h"

/* Describes this host for vrms_inventory_read() and vrms_users_answer().  With reads_volumes they
 * also read the headers of shared volumes that are not mapped here, and so wait for the SAN. */
struct vrms_inventory_host vrms_users_host(virConnectPtr connection, bool reads_volumes);

/* Answers with the "items" of the domain in "xml".  Each has the "kind", "use", "name", "what",
 * "target", "depth" and "format" of struct vrms_item, and says whether it is "missing", "local" by
 * vrms_path_is_local(), or "misread" because it does not have its stated format.  A disk has the
 * format that its content suggests in "found". */
VRMS_MUST_CHECK int vrms_users_answer_inventory(virConnectPtr connection, const json_t *request,
						json_t *answer, struct vrms_error *error);

/* Compares the VMs in "subjects" with this host's domains and with the VMs in "others".  A VM has a
 * "name", and its "xml", the path of its "config", or its "disks" as {path: format}, which it
 * writes unless "read_only" is set.  One of the others may be "active".  A subject may have an
 * "old" form, whose items are not compared.
 *
 * Each of the answer's "conflicts" has the "subject" with its item in "ours", and the "user" with
 * its item in "theirs" and with "active".  "listed" says that libvirt has listed its domains, and
 * "unknown" names a VM that may use more than could be read. */
void vrms_users_answer(struct vrms_inventory_host host, const json_t *request, json_t *answer);

/* Returns a new array of libvirt's definitions, each with "name", "active" and "xml", or NULL if
 * libvirt does not list them.  A domain that runs may have other disks at its next start, so it can
 * have two.  "xml" is missing where libvirt has failed to give it. */
json_t *vrms_users_list_domains(virConnectPtr connection);

#endif
