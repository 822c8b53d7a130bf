/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/options.h"

struct vrms_vm_options *vrms_vm_options(const struct vrms_task *task)
{
	static struct vrms_vm_options none;

	return task->vm_options ?: &none;
}
