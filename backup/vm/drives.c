/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/drives.h"

#include <errno.h>
#include <string.h>

#include "common/word_list.h"

/* Returns the reason why a disk cannot be backed up now, or NULL.
 *
 * The backup of a running VM relies on QEMU's block layer, and a guest's commands to a
 * passed-through SCSI device bypass that layer (QEMU, scsi-block).  libvirt makes no backup of a
 * read-only disk, so its image has to be read directly.
 */
static const char *find_obstacle(const struct vrms_domain_drive *drive, bool is_active)
{
	if (is_active && drive->device == VRMS_DRIVE_LUN) {
		return "a LUN that is passed through (device='lun') can be saved only while the VM "
		       "is off";
	}
	return is_active && drive->is_readonly && drive->path[0] != '/'
		   ? "a read-only disk that is no file of this host can be saved only while the VM "
		     "is off"
		   : NULL;
}

static int check_excluded(const struct vrms_domain_xml *vm, const struct vrms_drives_choice *choice,
			  struct vrms_error *error)
{
	for (size_t i = 0; i < choice->excluded_count; i++) {
		size_t k = 0;

		while (k < vm->drive_count &&
		       strcmp(vm->drives[k].target, choice->excluded[i]) != 0) {
			k++;
		}
		if (k == vm->drive_count) {
			return vrms_error_set(error, -ENOENT, "--exclude: the VM has no disk '%s'",
					      choice->excluded[i]);
		}
	}
	return 0;
}

int vrms_drives_choose(struct vrms_domain_xml *vm, const struct vrms_drives_choice *choice,
		       struct vrms_point_gaps *ret_gaps, struct vrms_error *error)
{
	int rc = check_excluded(vm, choice, error);
	size_t i = 0;

	while (rc == 0 && i < vm->drive_count) {
		const struct vrms_domain_drive *drive = &vm->drives[i];
		const char *obstacle =
		    vrms_word_list_has(choice->excluded, choice->excluded_count, drive->target)
			? VRMS_GAP_EXCLUDED
			: find_obstacle(drive, choice->is_active);
		bool is_data = drive->device != VRMS_DRIVE_REMOVABLE && drive->has_source;

		if (is_data && obstacle == NULL) {
			i++;
			continue;
		}
		if (is_data && vrms_point_gaps_add(ret_gaps, drive->target, obstacle) < 0) {
			rc = vrms_error_set(error, -ENOMEM, "out of memory");
		}
		vrms_domain_xml_drop_drive(vm, i);
	}
	return rc == 0 && vm->drive_count == 0
		   ? vrms_error_set(error, -EINVAL, "no disk is left to take")
		   : rc;
}
