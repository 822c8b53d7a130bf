/* Keeps QEMU 7.2 from losing the writes of an emulated guest during a live migration.
 *
 * QEMU clears the dirty bits of the memory before each pass, but leaves the pages writable in the
 * emulated TLB, so it misses later writes.  QEMU 9.0 resets the TLB at that point ("physmem: Fix
 * migration dirty bitmap coherency with TCG memory access"), and so does this library.  KVM does
 * not have the fault.  The declarations follow qemu/notify.h, migration/misc.h and exec/exec-all.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stddef.h>
#include <stdint.h>

enum { PRECOPY_NOTIFY_AFTER_BITMAP_SYNC = 2 };

struct notifier {
	int (*notify)(struct notifier *notifier, const int *reason);
	void *list_entry[2];
};

void precopy_add_notifier(struct notifier *notifier);
void *qemu_get_cpu(int index);
void tlb_reset_dirty(void *cpu, uintptr_t start, uintptr_t length);

static int reset_tlbs(struct notifier *notifier, const int *reason)
{
	(void)notifier;
	for (int i = 0; *reason == PRECOPY_NOTIFY_AFTER_BITMAP_SYNC && qemu_get_cpu(i) != NULL;
	     i++) {
		tlb_reset_dirty(qemu_get_cpu(i), 0, UINTPTR_MAX);
	}
	return 0;
}

__attribute__((constructor)) static void add_notifier(void)
{
	static struct notifier notifier = {.notify = reset_tlbs};

	precopy_add_notifier(&notifier);
}
