/* group.h - the shared volume groups that this host knows, and the names of their volumes.
 *
 * A group is a file, VRMS_CONFDIR/storage/GROUP.json: {"devices": [PATH, ...]}.  A volume is known
 * by its path, /dev/GROUP/NAME; LVM's other groups are none of ours.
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

/* device-mapper's name has both with doubled dashes, in 127 bytes. */
enum { VRMS_VG_NAME_MAX = 20, VRMS_LV_NAME_MAX = 42 };

struct vrms_lv {
	char group[VRMS_VG_NAME_MAX + 1], name[VRMS_LV_NAME_MAX + 1];
	char mapping[128]; /* device-mapper's name */
};

/* Letters, digits, and behind the first also "_", "-" and ".".  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_vg_check_name(const char *name, size_t length_max,
				       struct vrms_error *error);

/* Takes a path apart, whether or not there is such a group; false: it has another form. */
bool vrms_lv_parse(const char *path, struct vrms_lv *ret_lv);

/* The path of the volume that has this mapping, as a new string; NULL: it is no volume's name. */
json_t *vrms_lv_path_of(const char *mapping);

/* Is the path in one of this host's groups?  Does not look at the LUNs. */
bool vrms_lv_is(const char *path);

/* Takes such a path apart.  -EINVAL: it is none. */
VRMS_MUST_CHECK int vrms_lv_read(const char *path, struct vrms_lv *ret_lv,
				 struct vrms_error *error);

/* Bytes of a volume in which a qcow2 image of so many fits when it is full, bitmaps included. */
uint64_t vrms_lv_bytes_for(uint64_t disk_bytes);

/* A new array of the groups' names, sorted. */
json_t *vrms_vg_names(void);
bool vrms_vg_is_any(void);

/* Appends the group's devices to the array.  -ENOENT: no such group; -EINVAL: its name or file. */
VRMS_MUST_CHECK int vrms_vg_devices(const char *group, json_t *devices, struct vrms_error *error);

/* Paths that LVM can be given, and that outlast a reboot.  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_vg_check_devices(const json_t *devices, struct vrms_error *error);

/* Writes the group's file; without devices it is removed. */
VRMS_MUST_CHECK int vrms_vg_store(const char *group, json_t *devices, struct vrms_error *error);

#endif
