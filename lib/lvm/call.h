/* call.h - runs lvm(8) and parses its reports.
 *
 * Every call of lvm goes through this module, which restricts it to the devices that the caller
 * names.  So no command touches a host's other disks.  The host's own LVM settings do not apply;
 * lvm reads only an optional lvm.conf in the folder of the groups' files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_CALL_H
#define VRMS_LVM_CALL_H

#include <jansson.h>
#include <stdint.h>

#include "common/child.h"
#include "common/error.h"

/* Each volume that VRMS manages has one of these tags.  Only a READY one is activated for a VM. */
#define VRMS_LV_NEW   "vrms_new" /* being filled; freed if its creator has died */
#define VRMS_LV_READY "vrms_ready"
#define VRMS_LV_DIRTY "vrms_dirty" /* removed, and to be wiped */
#define VRMS_LV_GONE  "vrms_gone"  /* removed; freed when no host maps it */

#define VRMS_LVM_NOTES_PATH "/run/vrms/lvm-notes"

enum { VRMS_LVM_ARGUMENTS_MAX = 256 };

/* Runs a command of at most VRMS_LVM_ARGUMENTS_MAX words, such as {"lvcreate", ...}.
 *
 * host_lock_fd: a descriptor of lvm/host_lock.h.  lvm inherits it, so the locks last as long as lvm
 * runs, even if this process is killed.
 * Errors: -EIO with LVM's message, -ETIMEDOUT, or -ENOPKG when lvm is not installed. */
VRMS_MUST_CHECK int vrms_lvm_run(const json_t *devices, const char *const *arguments,
				 int host_lock_fd, struct vrms_error *error);

/* Returns the rows of "lvs", "vgs" or "pvs" as a new array of {field: text}, with sizes in bytes.
 * fields: separated by commas.
 * group: NULL for all groups on the devices. */
VRMS_MUST_CHECK int vrms_lvm_report(const json_t *devices, const char *command, const char *fields,
				    const char *group, json_t **ret_rows, struct vrms_error *error);
int64_t vrms_lvm_number(const json_t *row, const char *field);

/* Returns a group's volumes as a new object {path: {"bytes", "tag", "partial"}}.  The tag is "" for
 * a volume that VRMS does not manage. */
VRMS_MUST_CHECK int vrms_lvm_volumes(const char *group, json_t **ret_volumes,
				     struct vrms_error *error);

/* Returns one member of that object, or -ENOENT when there is no such volume. */
VRMS_MUST_CHECK int vrms_lvm_volume(const char *path, json_t **ret_volume,
				    struct vrms_error *error);

/* Sends a line to vrmsd's journal.  The line is dropped if vrmsd cannot take it at once. */
void vrms_lvm_note(const char *state, const char *text);

/* Joins the strings of an array, with `prefix` before each and `between` between them.  The caller
 * frees the result. */
char *vrms_lvm_join(const json_t *texts, const char *prefix, const char *between);

#endif
