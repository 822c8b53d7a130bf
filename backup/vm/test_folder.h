/* test_folder.h - a private folder for a trial's disks, which no dead trial leaves behind for
 * long.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_TEST_FOLDER_H
#define VRMS_BACKUP_VM_TEST_FOLDER_H

#include <stddef.h>

#include "common/error.h"

struct vrms_test_folder {
	char path[200]; /* absolute; "": none */
	int lock;       /* held as long as the trial lives */
};

/* Removes what dead trials have left in `root`, and makes a new one there.  QEMU's user can reach
 * files in it whose names it knows. */
VRMS_MUST_CHECK int vrms_test_folder_make(const char *root, struct vrms_test_folder *ret_folder,
					  struct vrms_error *error);

/* Removes it with all in it.  Accepts one that was not made. */
void vrms_test_folder_remove(struct vrms_test_folder *folder);

#endif
