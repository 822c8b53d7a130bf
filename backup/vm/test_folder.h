/* test_folder.h - creates and removes the private folder that holds the disks of a test restore.
 *
 * The disks can be large, and a test that is killed cannot remove them.  Each folder is therefore
 * locked while it is in use, and the next test removes the folders that are no longer locked.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_TEST_FOLDER_H
#define VRMS_BACKUP_VM_TEST_FOLDER_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

struct vrms_test_folder {
	char path[200]; /* absolute; "" when there is no folder */
	int lock;       /* held as long as the test runs */
};

/* Removes the folders of dead tests from `root`, and creates a new one there.  QEMU's user cannot
 * list it, but can reach the files in it by name. */
VRMS_MUST_CHECK int vrms_test_folder_make(const char *root, struct vrms_test_folder *ret_folder,
					  struct vrms_error *error);

/* Removes the folder and its files.  It accepts a folder that was never created. */
void vrms_test_folder_remove(struct vrms_test_folder *folder);

/* Tells whether the file to which a guest's serial console is written holds the text. */
bool vrms_test_console_says(const char *console, const char *wanted);

#endif
