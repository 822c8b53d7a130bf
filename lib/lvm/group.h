/* group.h - records which shared volume groups this host knows, and parses the names of their
 * volumes.
 *
 * Each group has a file VRMS_CONFDIR/storage/GROUP.json with {"devices": [PATH, ...]}.  A volume is
 * identified by its path, /dev/GROUP/NAME.  VRMS leaves all other volume groups alone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_GROUP_H
#define VRMS_LVM_GROUP_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define VRMS_VG_FOLDER VRMS_CONFDIR "/storage"

/* The error for a group without a file begins with these words.  Hosts of all releases recognize
 * them in each other's answers, so they must not change. */
#define VRMS_VG_UNKNOWN "this host knows no volume group"

/* A device-mapper name holds both names, with each dash doubled, in at most 127 bytes. */
enum { VRMS_VG_NAME_MAX = 20, VRMS_LV_NAME_MAX = 42 };

struct vrms_lv {
	char group[VRMS_VG_NAME_MAX + 1], name[VRMS_LV_NAME_MAX + 1];
	char mapping[128]; /* device-mapper's name */
};

/* A name consists of letters and digits, and after its first character also of "_", "-" and ".".
 * Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_vg_check_name(const char *name, size_t length_max,
				       struct vrms_error *error);

/* Splits /dev/GROUP/NAME, whether or not the group exists.  Returns false for any other form. */
bool vrms_lv_parse(const char *path, struct vrms_lv *ret_lv);

/* Returns the path that belongs to a device-mapper name as a new string, or NULL when the name is
 * not that of a volume. */
json_t *vrms_lv_path_of(const char *mapping);

/* Is the path in one of this host's groups?  The LUNs are not read for this. */
bool vrms_lv_is(const char *path);

/* Splits a path for which vrms_lv_is() holds.  Returns -EINVAL for any other. */
VRMS_MUST_CHECK int vrms_lv_read(const char *path, struct vrms_lv *ret_lv,
				 struct vrms_error *error);

/* Prints the words, such as "vm-web1", with which "vrms vm" begins the names of a VM's volumes. */
enum { VRMS_LV_STEM_BYTES = 32 };
void vrms_lv_name_stem(const char *vm, char ret_stem[VRMS_LV_STEM_BYTES]);

/* Returns the size of a volume that can hold a full qcow2 image of this virtual size, including its
 * bitmaps. */
uint64_t vrms_lv_bytes_for(uint64_t disk_bytes);

/* Returns the sorted names of the groups as a new array. */
json_t *vrms_vg_names(void);
bool vrms_vg_is_any(void);

/* Appends the group's devices to the array.
 * Errors: -ENOENT when there is no such group, -EINVAL when its name or its file is not valid. */
VRMS_MUST_CHECK int vrms_vg_devices(const char *group, json_t *devices, struct vrms_error *error);

/* Checks that LVM accepts the paths and that they stay the same over a reboot.
 * Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_vg_check_devices(const json_t *devices, struct vrms_error *error);

/* Writes the group's file, or removes it when there are no devices. */
VRMS_MUST_CHECK int vrms_vg_store(const char *group, json_t *devices, struct vrms_error *error);

#endif
