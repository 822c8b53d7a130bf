/* call.h - the one place that runs lvm(8): on the named devices and no others.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_CALL_H
#define VRMS_LVM_CALL_H

#include <jansson.h>
#include <stdint.h>

#include "common/child.h"
#include "common/error.h"

/* A volume of ours has one of these tags, and only a READY one is activated for a VM. */
#define VRMS_LV_NEW   "vrms_new" /* being filled; freed when its maker is gone */
#define VRMS_LV_READY "vrms_ready"
#define VRMS_LV_DIRTY "vrms_dirty" /* removed, and to be wiped */
#define VRMS_LV_GONE  "vrms_gone"  /* removed; freed when no host maps it */

#define VRMS_LVM_NOTES_PATH "/run/vrms/lvm-notes"

/* Runs a command, such as {"lvcreate", ...}, of 24 words at most.
 *
 * host_lock_fd: of lvm/host_lock.h; lvm keeps it open as long as it lives, also when this process
 * is killed. Errors: -EIO with LVM's words, -ETIMEDOUT, -ENOPKG. */
VRMS_MUST_CHECK int vrms_lvm_run(const json_t *devices, const char *const *arguments,
				 int host_lock_fd, struct vrms_error *error);

/* The rows of "lvs", "vgs" or "pvs" as a new array of {field: text}; sizes are bytes.
 * fields: with commas between them.  group: NULL for all on the devices. */
VRMS_MUST_CHECK int vrms_lvm_report(const json_t *devices, const char *command, const char *fields,
				    const char *group, json_t **ret_rows, struct vrms_error *error);
int64_t vrms_lvm_number(const json_t *row, const char *field);

/* A group's volumes as a new object {path: {"bytes", "tag", "partial"}}; the tag of a stranger's is
 * "". */
VRMS_MUST_CHECK int vrms_lvm_volumes(const char *group, json_t **ret_volumes,
				     struct vrms_error *error);

/* One of them.  -ENOENT: there is none. */
VRMS_MUST_CHECK int vrms_lvm_volume(const char *path, json_t **ret_volume,
				    struct vrms_error *error);

/* A line for vrmsd's journal, if vrmsd takes it at once. */
void vrms_lvm_note(const char *state, const char *text);

/* The texts of an array, each behind `prefix`, with `between` between them; to be freed. */
char *vrms_lvm_join(const json_t *texts, const char *prefix, const char *between);

#endif
