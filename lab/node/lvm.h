/* lvm.h - "--san lvm": LUNs that are images in the shared folder, under the real LVM.
 *
 * Nodes share one kernel, and so would share device-mapper's names, if the machine has it at all.
 * So each node has a /dev of its own, and lab/node/mapper.sh stands in front of lvm and dmsetup: a
 * mapping is a loop device over the volume's extents, which ends with its node.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_LVM_H
#define VRMS_LAB_NODE_LVM_H

#include "lab/node/lab.h"

/* The images; those of a kept lab stay. */
VRMS_MUST_CHECK int vrms_lab_lvm_create_images(const struct vrms_lab *lab,
					       struct vrms_error *error);

/* In a node that has its /run: the mounts and programs; and at its boot, the LUNs' devices. */
VRMS_MUST_CHECK int vrms_lab_lvm_set_up_mounts(struct vrms_error *error);
VRMS_MUST_CHECK int vrms_lab_lvm_attach(struct vrms_error *error);

/* Makes the group "san" on the first two LUNs; the third stays blank. */
VRMS_MUST_CHECK int vrms_lab_lvm_make_group(const struct vrms_lab *lab, struct vrms_error *error);

#endif
