/* lvm.h - implements "--san lvm", where the real LVM works on LUNs that are image files in the
 * shared folder.
 *
 * The nodes share one kernel, so they would also share device-mapper's names, if the machine has
 * device-mapper at all.  Therefore each node has a /dev of its own, and lab/node/mapper.sh wraps
 * lvm and dmsetup.  It activates a volume as a loop device over the volume's extents, and that
 * device ends with its node.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_LVM_H
#define VRMS_LAB_NODE_LVM_H

#include "lab/node/lab.h"

/* Creates the image files.  The images of a lab that was kept retain their content. */
VRMS_MUST_CHECK int vrms_lab_lvm_create_images(const struct vrms_lab *lab,
					       struct vrms_error *error);

/* These two run inside a node.  The first needs the node's /run, and mounts its own /dev, /etc/lvm
 * and the wrapper.  The second runs during the boot, and creates the devices of the LUNs. */
VRMS_MUST_CHECK int vrms_lab_lvm_set_up_mounts(struct vrms_error *error);
VRMS_MUST_CHECK int vrms_lab_lvm_attach(struct vrms_error *error);

/* Makes the group "san" on the first two LUNs; the third stays blank. */
VRMS_MUST_CHECK int vrms_lab_lvm_make_group(const struct vrms_lab *lab, struct vrms_error *error);

#endif
