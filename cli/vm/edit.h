/* edit.h - the steps of "vrms vm edit" that other ways to change a definition share.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_EDIT_H
#define VRMS_CLI_VM_EDIT_H

#include "cli/vm/edit_apply.h"

void vrms_revision_begin(struct vrms_task *task, struct vrms_revision *revision,
			 struct vrms_managed_vm *vm);
void vrms_revision_done(struct vrms_revision *revision); /* accepts a zeroed one */

/* Returns -EINVAL if the new definition has another name or UUID. */
VRMS_MUST_CHECK int vrms_edit_check_identity(struct vrms_task *task,
					     const struct vrms_revision *revision);

/* Makes all checks of a new definition, and fills in what libvirt would draw at each start. */
VRMS_MUST_CHECK int vrms_edit_check(struct vrms_task *task, struct vrms_revision *revision);

/* Checks and makes the change, together with that of the options.  Unless the caller has written
 * the new definition, it comes from the options or from an editor. */
VRMS_MUST_CHECK int vrms_edit_vm(struct vrms_task *task, struct vrms_revision *revision);

#endif
