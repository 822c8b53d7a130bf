/* luns.h - compares this host's list of a group's LUNs with the labels on them, and writes and
 * removes those labels.
 *
 * A host's list can be out of date or absent, and a host can lose sight of a LUN.  The commands
 * that change a group's LUNs therefore read this view under the lock, and check it before they
 * write to a LUN or replace the lists of the other hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STORAGE_LUNS_H
#define VRMS_CLI_STORAGE_LUNS_H

#include "cli/volume/writer.h"

/* The arrays hold names from the host's list, and belong to the task. */
struct vrms_luns {
	const char *group;
	json_t *listed;    /* empty when this host does not know the group */
	json_t *members;   /* the LUNs that are in the group */
	json_t *marked;    /* the members that the metadata marks as missing */
	json_t *orphans;   /* the LUNs with a label and no group, left by an interrupted command */
	json_t *others;    /* the LUNs that are absent, unreadable, blank or in another group */
	size_t lost_count; /* how many LUNs of the metadata are not among the members */
};

VRMS_MUST_CHECK int vrms_luns_read(struct vrms_task *task, const char *group,
				   struct vrms_luns *ret_luns);

/* Checks a view without members.  Returns -ESTALE when the group may exist all the same: another
 * host sees it, or has a list while this host has none, or a listed LUN cannot be shown to have no
 * label. */
VRMS_MUST_CHECK int vrms_luns_check_no_group(struct vrms_task *task, const struct vrms_luns *luns);

/* Tells whether the array has this device, under any of its names. */
bool vrms_luns_has(const json_t *devices, const char *path);

/* Returns the devices that are not in `unwanted`, as an array of the task. */
json_t *vrms_luns_without(struct vrms_task *task, const json_t *devices, const json_t *unwanted);

/* Makes every host store the devices as its list, or forget the group when there are none. */
VRMS_MUST_CHECK int vrms_luns_store(struct vrms_task *task, const char *group, json_t *devices);

/* Runs an lvm command with the devices as its last arguments, so that LVM changes the group for all
 * of them or for none.  Nothing is run when there are no devices. */
VRMS_MUST_CHECK int vrms_luns_run(const struct vrms_writer *writer, const char *group,
				  const char *const *words, const json_t *devices);

enum { VRMS_LUNS_MIB_MIN = 128 };

/* The first function refuses a device that is not blank, and the second one that is in a group. */
VRMS_MUST_CHECK int vrms_luns_label(const struct vrms_writer *writer, const char *path,
				    struct vrms_error *error);
VRMS_MUST_CHECK int vrms_luns_unlabel(const struct vrms_writer *writer, const char *path,
				      struct vrms_error *error);

#endif
