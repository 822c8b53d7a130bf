/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/options.h"

struct vrms_vm_options *vrms_vm_options(const struct vrms_task *task)
{
	static struct vrms_vm_options none;

	return task->vm_options ?: &none;
}

uint64_t vrms_vm_options_resolve_memory(struct vrms_task *task, uint64_t present_mib)
{
	struct vrms_vm_size *memory = &vrms_vm_options(task)->memory;
	unsigned long long mib = (memory->bytes >> 20) + (memory->is_added ? present_mib : 0);
	bool is_decimal = memory->bytes % (1 << 20) != 0 && memory->bytes % 1000000 == 0;

	if (memory->is_added || is_decimal) {
		VRMS_SAY(task, "--memory is taken as %lluM%s", mib,
			 is_decimal ? ", because MB and GB are powers of 1000, unlike M and G"
				    : "");
		*memory = (struct vrms_vm_size){mib << 20};
	}
	return mib;
}
