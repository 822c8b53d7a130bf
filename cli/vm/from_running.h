/* from_running.h - takes what was changed in a running domain into the VM's definition, for
 * "vrms vm edit --from-running".  hypervisor/drift.h finds those changes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_FROM_RUNNING_H
#define VRMS_CLI_VM_FROM_RUNNING_H

#include "cli/domain/lookup.h"

/* Opens `new` as the old definition with the running domain's changes, and prints each difference.
 * `new` stays empty if there is nothing to take.  Changes that wait for the next start are kept.
 * The administrator is asked about a part that both sides may have changed.
 *
 * Returns 0, -EINVAL if the VM does not run in the cluster, -ECANCELED or -EIO. */
VRMS_MUST_CHECK int vrms_from_running_take(struct vrms_task *task, const struct vrms_managed_vm *vm,
					   const struct vrms_xml_edit *old,
					   struct vrms_xml_edit *new);

/* Sends the request "drift" with the definition's text to the VM's host.  Returns the answer, which
 * belongs to the task, or NULL if the VM does not run in the cluster or the request fails.
 *
 * A command sets `marks` before it replaces this text, so that its change counts as one that waits
 * even if no monitor has seen the preceding change. */
json_t *vrms_from_running_ask(struct vrms_task *task, const struct vrms_managed_vm *vm,
			      const char *defined, bool marks);

#endif
