/* from_running.h - takes what was changed in a running domain into the VM's definition, for
 * "vrms vm edit --from-running".  hypervisor/drift.h finds those changes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_FROM_RUNNING_H
#define VRMS_CLI_VM_FROM_RUNNING_H

#include "cli/domain/lookup.h"
#include "hypervisor/drift.h"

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

/* Returns whether the part is a disk that has left its image for good, as by a pivot, and the
 * definition is kept by vrmsd or lies on a shared file system.  An external snapshot does not
 * count, because a backup tool soon ends it. */
bool vrms_from_running_has_pivoted(const struct vrms_managed_vm *vm, const struct vrms_drift *drift,
				   const struct vrms_drift_part *part);

/* Stores that disk's new image in the definition.  Returns -EPERM if a host lacks it, another VM
 * uses it, or the change would not reach all hosts. */
VRMS_MUST_CHECK int vrms_from_running_take_pivot(struct vrms_task *task, struct vrms_managed_vm *vm,
						 const struct vrms_drift_part *part,
						 struct vrms_xml_edit *definition);

#endif
