/* start_order.h - turns --after, --ready and --ready-timeout into changes of the CIB.
 *
 * --after writes an optional ordering constraint (pacemaker/cib_start_order.h).  By it the agent
 * holds the guest back, and Pacemaker starts and stops the VMs in order when it starts or stops
 * both anyway.  A mandatory one would restart the later VM whenever the earlier one fails.  A
 * parameter is changed only if Pacemaker would not restart the VM for it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_START_ORDER_H
#define VRMS_CLI_VM_START_ORDER_H

#include "cli/domain/commit.h"

/* Checks the options for a VM, which may be a resource that is yet to be created, and replaces the
 * names in --after by resource ids.  It says which VMs will get a higher priority, and warns of
 * a test of readiness that does not pass.  vrms_deltas_apply() refuses a circle. */
VRMS_MUST_CHECK int vrms_start_order_check(struct vrms_task *task,
					   const struct vrms_managed_vm *vm);

/* Whether one of the options is given. */
bool vrms_start_order_is_asked(const struct vrms_vm_options *options);

/* Appends the changes that the options ask for.  Since an order passes no priority on, they also
 * raise the priority of the awaited VMs to that of this VM. */
void vrms_start_order_change(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     struct vrms_deltas *deltas);

/* Returns the priority that --priority gives to the VM.  With apply it is at least that of each VM
 * that starts after this one, because the apply of that VM would raise it again. */
int64_t vrms_start_order_priority(struct vrms_task *task, const struct vrms_managed_vm *vm);

/* Appends the changes that take a resource out of the lists of the VMs that start after it. */
void vrms_start_order_forget(struct vrms_task *task, const char *id, struct vrms_deltas *deltas);

/* Returns `first` and the selected VMs after it as an array in start order, which belongs to the
 * task.  The VMs outside the cluster come last. */
struct vrms_managed_vm **vrms_start_order_sort(struct vrms_task *task,
					       struct vrms_managed_vm *first, size_t *ret_count);

/* Moves the running VMs that an order ties to vms[0], directly or through other members, to the
 * front of such an array.  Both parts stay in start order.  Returns the length of the first part.
 */
size_t vrms_start_order_take_tied(const struct vrms_task *task, struct vrms_managed_vm **vms,
				  size_t count);

/* Adds the lines about a resource's place in the order to the report's array "start_order". */
void vrms_start_order_show(struct vrms_task *task, int resource);

#endif
