/* vm_fit.h - checks whether a host has all that a domain needs: the items of its inventory, its
 * machine type, its CPU and its memory.  "vrms vm", "vrms doctor" and "vrms-backup recover" ask it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_VM_FIT_H
#define VRMS_CLUSTER_VM_FIT_H

#include <jansson.h>
#include <libvirt/libvirt.h>
#include <libxml/tree.h>

#include "hypervisor/inventory.h"

struct vrms_fit_host {
	virConnectPtr connection;
	/* This is vrms_lvm_volumes(), or a function that has another process call it. */
	int (*list_volumes)(const char *group, json_t **ret_volumes, struct vrms_error *error);
	const json_t *planned; /* {path: true} for the disks that are yet to be created, or NULL */
	bool is_afar; /* The libvirt is another host's, so files and interfaces are not checked. */
	bool starts_resources; /* The agent starts inactive networks and pools. */
	const char *xml;       /* the definition */
};

/* Does what vrms_inventory_read() does, and refreshes a pool that seems to lack a volume. */
VRMS_MUST_CHECK int vrms_fit_read(const struct vrms_fit_host *host, const char *xml,
				  struct vrms_inventory *inventory, struct vrms_error *error);

/* Checks one item of that inventory.  Returns -ENOENT if the host lacks the item itself, -ENODEV if
 * it cannot use it, 1 for a path that is or can be in a file system of the host, and otherwise 0.
 */
VRMS_MUST_CHECK int vrms_fit_check_item(const struct vrms_fit_host *host,
					const struct vrms_inventory *inventory,
					const struct vrms_item *item, struct vrms_error *error);

/* Returns -ENODEV if the host lacks the emulator or machine type of a <domain>, and -ENOTSUP if it
 * lacks the CPU.  In any case *ret_machine is the machine type with its version, or NULL, and the
 * caller frees it. */
VRMS_MUST_CHECK int vrms_fit_check_machine(virConnectPtr connection, const xmlNode *domain,
					   char **ret_machine, struct vrms_error *error);

/* Returns -ENODEV if the VM is larger than the host's whole memory. */
VRMS_MUST_CHECK int vrms_fit_check_memory(virConnectPtr connection, uint64_t memory_mib,
					  struct vrms_error *error);

/* Returns -ENODEV if this host has reserved too few huge pages for a <domain> or has no hugetlbfs
 * for them, and -ENOSPC if too few are free now.  `root` precedes /proc and /sys, and is "" outside
 * tests.  `taken` is NULL, or an object in which the calls for several domains add up their pages.
 */
VRMS_MUST_CHECK int vrms_fit_check_pages(const char *root, const xmlNode *domain, json_t *taken,
					 struct vrms_error *error);

#endif
