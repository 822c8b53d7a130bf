/* resource.h - turns the options of "vrms vm add", "import", "clone" and "edit" into changes of the
 * VM's Pacemaker resource.
 *
 * The defaults of a new resource, such as its time-outs, are chosen here, so that all of these
 * commands configure a VM in the same way.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_RESOURCE_H
#define VRMS_CLI_VM_RESOURCE_H

#include "cli/domain/commit.h"

/* Checks the options, and replaces the names of nodes and VMs in them by the CIB's spelling.
 * For a VM outside the cluster, the options that only apply to a resource are refused. */
VRMS_MUST_CHECK int vrms_resource_check_options(struct vrms_task *task,
						const struct vrms_managed_vm *vm);

/* Sets vm->params for a new resource to the parameters that all VMs of the cluster share and those
 * of --param.  If none of them says how the hosts reach each other's libvirt, it tries tls, tcp and
 * ssh. */
void vrms_resource_choose_params(struct vrms_task *task, struct vrms_managed_vm *vm);

/* Appends the changes that create the resource with everything that the options ask for. */
void vrms_resource_create(struct vrms_task *task, const struct vrms_managed_vm *vm,
			  const struct vrms_xml_edit *definition, bool starts,
			  struct vrms_deltas *deltas);

/* Appends the changes that the options ask for in an existing resource.  `resized` is the new
 * definition if its memory or CPUs have changed, and otherwise NULL. */
void vrms_resource_change(struct vrms_task *task, const struct vrms_managed_vm *vm,
			  const struct vrms_xml_edit *resized, struct vrms_deltas *deltas);

/* Appends only the changes of the utilization, for which it reads nothing but the two sizes. */
void vrms_resource_set_sizes(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const struct vrms_xml_edit *definition, struct vrms_deltas *deltas);

#endif
