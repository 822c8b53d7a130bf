/* edit_devices.h - applies --disk, --net, --iso and --remove of "vrms vm edit" to a definition.
 *
 * A command that is repeated after an interruption must not add its disks and cards again.  So the
 * definition's <metadata> lists the command's options until the running domain has followed:
 *
 *	<vrms:unfinished-edit xmlns:vrms='urn:vrms:unfinished-edit'>
 *	  <vrms:option text='--net br0' device='52:54:00:12:34:56'/>
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_EDIT_DEVICES_H
#define VRMS_CLI_VM_EDIT_DEVICES_H

#include "cli/vm/plug.h"

/* Changes the tree, and fills plug->devices.  The disks to be created go into `plan` (disks.h), and
 * those that grow into `growth`, which is {target: bytes}. */
VRMS_MUST_CHECK int vrms_edit_devices(struct vrms_task *task, struct vrms_plug *plug,
				      struct vrms_xml_edit *definition, json_t *plan,
				      json_t *growth);

/* Removes that list from the tree, and returns whether there was one. */
bool vrms_edit_devices_finish(struct vrms_xml_edit *definition);

#endif
