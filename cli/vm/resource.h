/* resource.h - a VM's resource from the options of add, import, clone and edit.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_RESOURCE_H
#define VRMS_CLI_VM_RESOURCE_H

#include "cli/domain/commit.h"

/* Checks the options, and spells the nodes and VMs in them as the CIB does.  is_resource false:
 * those that only a resource has are refused. */
VRMS_MUST_CHECK int vrms_resource_check_options(struct vrms_task *task, bool is_resource);

/* machine->params for a new resource: those that the cluster's VMs agree on, and those of --param.
 * Where nothing says how hosts reach each other's libvirt, tls, tcp and ssh are tried. */
void vrms_resource_choose_params(struct vrms_task *task, struct vrms_managed_vm *vm);

/* A new resource with all that the options say. */
void vrms_resource_create(struct vrms_task *task, const struct vrms_managed_vm *vm,
			  const struct vrms_xml_edit *definition, bool starts,
			  struct vrms_deltas *deltas);

/* What the options say about one that is there; resized: NULL, or its new definition. */
void vrms_resource_change(struct vrms_task *task, const struct vrms_managed_vm *vm,
			  const struct vrms_xml_edit *resized, struct vrms_deltas *deltas);

#endif
