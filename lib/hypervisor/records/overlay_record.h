/* overlay_record.h - lists the overlays that lie on a VM's block devices.
 *
 * A block device has no directory in which other hosts would find a link to its overlay, and
 * `config` is often on each host's own disk.  The record is the resource's meta attribute
 * "vrms-overlays", so a change of it restarts nothing.  Its value is "TARGET=PATH ...", escaped as
 * in a URI.  Further overlays of one disk have the keys TARGET.1, TARGET.2 and so on, from the
 * lowest upwards.  In memory it is an object {key: escaped path}, and NULL is an empty record.
 *
 * When a disk has left a device or a network source in another way, as by a block copy, the key
 * TARGET.moved has that source and TARGET.moved.1 its successor.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_OVERLAY_RECORD_H
#define VRMS_HYPERVISOR_RECORDS_OVERLAY_RECORD_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>

#include "common/error.h"

#define VRMS_OVERLAY_ATTRIBUTE   "vrms-overlays"
#define VRMS_OVERLAY_RECORD_NAME "the resource's meta attribute " VRMS_OVERLAY_ATTRIBUTE

/* Adds the entries of the attribute's value, which may be NULL. */
void vrms_overlay_record_parse(json_t *record, const char *value);

/* Returns false when the disk has no overlay with this index. */
bool vrms_overlay_record_get(const json_t *record, const char *target, unsigned index,
			     char ret_overlay[PATH_MAX]);

/* Gives the overlay the first free index, unless it has a lower one already. */
void vrms_overlay_record_add(json_t *record, const char *target, const char *overlay);
void vrms_overlay_record_remove(json_t *record, const char *target, unsigned index);

/* Records that the disk has left one source for another, in place of an earlier move. */
void vrms_overlay_record_move(json_t *record, const char *target, const char *from, const char *to);
void vrms_overlay_record_forget_move(json_t *record, const char *target);

/* Returns -EINVAL with a text about the move and the ways out.  `note` names its record. */
int vrms_overlay_refuse_moved(const char *from, const char *to, const char *note,
			      struct vrms_error *error);

/* Returns -EINVAL if the record says that the disk has left this source.  `error` may be NULL. */
VRMS_MUST_CHECK int vrms_overlay_record_refuse_left(const json_t *record, const char *target,
						    const char *source, struct vrms_error *error);

#endif
