/* domain.h - finds the volumes that a VM needs, and checks that it uses the groups rightly.
 *
 * A volume can be a disk, or lie anywhere in a disk's backing chain, and often only the header of
 * the image above names it.  The header of a volume can be read only once that is mapped, so a
 * chain is mapped from the top down.  On a host without groups these functions read nothing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_DOMAIN_H
#define VRMS_LVM_DOMAIN_H

#include "hypervisor/inventory.h"
#include "lvm/mapping.h"

/* Returns the path /dev/GROUP/NAME of the item as a new string, or NULL when it is no volume. */
json_t *vrms_lv_of_item(const struct vrms_item *item);

/* Adds the volumes in an image's backing chain, including the image itself, to `use` and maps them.
 * The errors are those of vrms_lv_use_map(). */
VRMS_MUST_CHECK int vrms_lv_use_image(struct vrms_lv_use *use, const char *path, const char *format,
				      struct vrms_error *error);

/* A read_absent() for the inventory, which reads the header of an unmapped volume from its LUN.  It
 * lists each group only once, and so is meant for a process that answers one request. */
int vrms_lv_read_header(const struct vrms_item *image, struct vrms_image_header *header);

/* Returns -EBUSY when the volume is the backing file of another volume.  The headers are read from
 * the LUNs, because the volumes of a VM that is off are mapped nowhere.  Errors in reading are
 * returned only for the volume's own group. */
VRMS_MUST_CHECK int vrms_lv_check_no_overlay(const char *path, struct vrms_error *error);

/* Returns -EPERM when the path is a LUN of a group, a path to that LUN, or a part of it. */
VRMS_MUST_CHECK int vrms_vg_check_path(const char *path, struct vrms_error *error);

/* Returns -EPERM when a definition gives such a LUN to the guest, lets it write to the backing file
 * of a volume, or has a volume that the guest would read as a raw disk, which shows what its
 * extents held before.
 * old_xml: the definition that is replaced, or NULL.  The VM may keep the volumes that it has. */
VRMS_MUST_CHECK int vrms_vg_check_domain(const char *xml, const char *old_xml,
					 struct vrms_error *error);

/* Returns -EPERM when a VM with these items must not start, because it has such a LUN or a raw
 * volume.  A raw volume passes if it is mapped and the guest has written to its beginning, so a VM
 * that has used one under an earlier release still starts. */
VRMS_MUST_CHECK int vrms_vg_check_start(const struct vrms_inventory *inventory,
					struct vrms_error *error);

/* Maps all volumes of a definition into `use`, and makes that check. */
VRMS_MUST_CHECK int vrms_lv_use_for_start(struct vrms_lv_use *use, const char *xml,
					  struct vrms_error *error);

#endif
