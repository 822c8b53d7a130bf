/* overlay_record.h - lists the overlays that lie on a VM's block devices.
 *
 * A block device has no directory in which other hosts would find a link to its overlay, and
 * `config` is often on each host's own disk.  The record is the resource's meta attribute
 * "vrms-overlays", so a change of it restarts nothing.  Its value is "TARGET=PATH ...", escaped as
 * in a URI.  Further overlays of one disk have the keys TARGET.1, TARGET.2 and so on, from the
 * lowest upwards.  In memory it is an object {key: escaped path}, and NULL is an empty record.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_OVERLAY_RECORD_H
#define VRMS_HYPERVISOR_OVERLAY_RECORD_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>

#define VRMS_OVERLAY_ATTRIBUTE "vrms-overlays"

/* Adds the entries of the attribute's value, which may be NULL. */
void vrms_overlay_record_parse(json_t *record, const char *value);

/* Returns false when the disk has no overlay with this index. */
bool vrms_overlay_record_get(const json_t *record, const char *target, unsigned index,
			     char ret_overlay[PATH_MAX]);

/* Gives the overlay the first free index, unless it has a lower one already. */
void vrms_overlay_record_add(json_t *record, const char *target, const char *overlay);
void vrms_overlay_record_remove(json_t *record, const char *target, unsigned index);

#endif
