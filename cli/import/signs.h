/* signs.h - looks for signs that the files of a source are not the VM's last state.
 *
 * An image names its parent, but nothing in it tells that it has become a parent itself.  So the
 * files beside it have to be searched for a newer snapshot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_SIGNS_H
#define VRMS_CLI_IMPORT_SIGNS_H

#include "cli/import/job.h"

/* Returns -EBUSY if a file beside this description or disk shows that VMware runs the VM.  The path
 * has to be absolute. */
VRMS_MUST_CHECK int vrms_import_check_off(struct vrms_task *task, const char *path);

/* Returns -EBUSY if a QEMU writes to a file of the chain, or if one has changed since the check. */
VRMS_MUST_CHECK int vrms_import_check_still(struct vrms_task *task, const json_t *chain);

/* Fails if the chain lacks an image, or if the disk is in use or is not the newest snapshot.  Where
 * that is only likely, it sets copy->newer.  `is_named` says that the administrator has chosen the
 * file, and not the description. */
VRMS_MUST_CHECK int vrms_import_check_chain(const struct vrms_import_job *job,
					    const struct vrms_import_disk *disk,
					    struct vrms_import_copy *copy, bool is_named);

/* Asks before the copy of disks that may have newer data, or that others may write to. */
VRMS_MUST_CHECK int vrms_import_confirm_disks(const struct vrms_import_job *job);

/* Returns -EBUSY if the VM was started or has got a snapshot since vrms_import_check_chain(). */
VRMS_MUST_CHECK int vrms_import_check_after_copy(struct vrms_task *task,
						 const struct vrms_import_copy *copy);

#endif
