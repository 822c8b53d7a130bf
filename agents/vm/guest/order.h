/* order.h - lets a guest boot only when the VMs before it in the start order are ready.
 *
 * Pacemaker begins no new transition, and so no fence, while an action is under way.  A start
 * therefore never waits.  It creates the domain paused and returns, and a detached process, the
 * waiter (guest/wait.h), resumes the guest later.  The state is in three places:
 *
 * - The domain's mark (hypervisor/records/start_mark.h) says that the guest waits or boots, and
 * since when.
 * - The private node attribute vrms-booting-RESOURCE tells the other hosts that the domain has a
 *   mark.  A private attribute is not written to the CIB and starts no transition
 *   (attrd_updater(8)).  Only the value on the host where the VM runs counts, and each start and
 *   arrival sets it, so a value that is left on another host does no harm.
 * - The waiter locks a file in HA_RSCTMP, and ends when that file is deleted.  While the file
 *   exists, the agent's fast path leaves the monitor to the main agent, which replaces a waiter
 *   that has died.  The file holds the time of the waiter's last step, by which the monitor
 *   recognizes a waiter that hangs.
 *
 * vrmsd has no part in this.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_GUEST_ORDER_H
#define VRMS_AGENTS_VM_GUEST_ORDER_H

#include "agents/vm/vm.h"
#include "pacemaker/cib_start_order.h"

/* This format of an XPath takes the resource's id.  It selects the primitive if a constraint holds
 * it back, and the meta attributes that override its parameters.  Pacemaker hands neither to an
 * agent. */
#define VRMS_VM_ORDER_XPATH                                                             \
	"/cib/configuration/resources//primitive[@id='%1$s'][ancestor-or-self::*/@id="  \
	"/cib/configuration/constraints/rsc_order"                                      \
	"[starts-with(@id,'" VRMS_CIB_AFTER_PREFIX "')]/@then]"                         \
	" | /cib/configuration/resources//primitive[@id='%1$s']/meta_attributes/nvpair" \
	"[@name='" VRMS_CIB_AFTER "' or starts-with(@name,'" VRMS_CIB_READY "')]"

/* Fills vm->order unless it is known.  If the CIB does not answer, only the parameters count. */
void vrms_vm_order_learn(struct vrms_vm *vm);

/* Finds out which of the earlier VMs are not ready, and returns false if Pacemaker does not answer.
 *
 * copy:         vm-watch's copy of the CIB, or NULL.  It may lag, so it can only keep the guest
 *               waiting.  Pacemaker is asked before the guest may boot.
 * ret_awaited:  their ids, separated by blanks, or VRMS_AWAITED_CRASH_PAUSE.
 * ret_limit_ms: NULL, or receives the longest time for which this VM waits. */
bool vrms_vm_order_ask(const struct vrms_vm *vm, const struct vrms_cib *copy,
		       char ret_awaited[VRMS_AWAITED_BYTES], int64_t *ret_limit_ms);

/* Sets vm->awaited before a start.  The domain has to be created paused unless that is "".
 * answer: the result of a query that includes VRMS_VM_ORDER_XPATH, or NULL. */
void vrms_vm_order_plan(struct vrms_vm *vm, const xmlDoc *answer);

/* Marks a domain that has just been created.  If that fails, the guest runs at once; an error means
 * that it could not be resumed either. */
VRMS_MUST_CHECK int vrms_vm_order_begin(struct vrms_vm *vm, const struct vrms_domain_view *domain,
					struct vrms_error *error);

/* Sees to it that a marked domain has a waiter and that the attribute is right.  Returns true while
 * the guest waits or boots, so that its services cannot be expected to answer. */
bool vrms_vm_order_follow(struct vrms_vm *vm, const struct vrms_domain_view *domain);

/* Replaces the waiter by one that has the new parameters. */
void vrms_vm_order_reload(struct vrms_vm *vm);

/* Tells the waiter to end.  Returns whether there was one. */
bool vrms_vm_order_dismiss(struct vrms_vm *vm);

/* Whether the guest is paused and has never run. */
bool vrms_vm_order_is_waiting(struct vrms_vm *vm, const struct vrms_domain_view *domain);

/* Resumes a domain that was created paused.  Any other pause, such as that of a migration, is left
 * alone and gives -EAGAIN. */
VRMS_MUST_CHECK int vrms_vm_order_resume(struct vrms_vm *vm, const struct vrms_domain_view *domain,
					 struct vrms_error *error);

/* Sets the attribute, and returns whether that has worked.  A failure is logged at failure_level.
 */
bool vrms_vm_order_publish(const struct vrms_vm *vm, bool is_booting, int failure_level);

#endif
