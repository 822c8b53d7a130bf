/* resume.h - lets a paused or sleeping guest run, and reads the result back.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_RESUME_H
#define VRMS_CLI_VM_RESUME_H

#include "cli/domain/hosts.h"

/* Resumes the domain on vm->host, unless it runs or is off, and updates vm->state.  Returns 0, an
 * error of the request, or VRMS_TASK_NOT_SO if the guest does not run three seconds later. */
VRMS_MUST_CHECK int vrms_resume_domain(struct vrms_task *task, struct vrms_managed_vm *vm);

#endif
