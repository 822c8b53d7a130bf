/* alloc.h - allocation that ends the program when no memory is left.
 *
 * The command vrms, the lab, the simulator and the planner can do nothing useful without memory, so
 * they use these functions and do not check the result.  vrmsd and the agents must go on or clean
 * up; they call the C library and return -ENOMEM.
 *
 * vrms-backup uses these functions for small allocations, because it has to tolerate being killed
 * at any moment anyway: a point counts only when it is complete, and another process thaws the
 * guest (backup/vm/live_guard.h).  It returns -ENOMEM for large buffers, for sizes that a file or a
 * server states, in that guard, and in all files that nbdkit's plugin links, which serves the disks
 * of running VMs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_ALLOC_H
#define VRMS_COMMON_ALLOC_H

#include <stddef.h>

#include "common/cleanup.h"

/* Writes "PROGRAM: out of memory" to standard error and exits with status 1. */
_Noreturn void vrms_out_of_memory(void);

/* Evaluates to the pointer that a library has allocated, and ends the program if that is NULL. */
#define VRMS_ALLOCATED(pointer)                     \
	(__extension__({                            \
		__auto_type allocated_ = (pointer); \
		if (allocated_ == NULL) {           \
			vrms_out_of_memory();       \
		}                                   \
		allocated_;                         \
	}))

/* Returns zeroed memory for `count` elements.  The result is not NULL even when count is 0. */
void *vrms_xcalloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull));

/* Returns a copy of the string, which the caller frees.  The copy of NULL is NULL. */
char *vrms_xstrdup(const char *text);

/* Returns the formatted string, which the caller frees. */
char *vrms_xasprintf(const char *format, ...) VRMS_PRINTF(1, 2) __attribute__((returns_nonnull));

/* Appends formatted text to a string on the heap, which may begin as NULL. */
void vrms_xappendf(char **text, const char *format, ...) VRMS_PRINTF(2, 3);

#endif
