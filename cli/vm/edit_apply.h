/* edit_apply.h - carries out a change that "vrms vm edit" has prepared.
 *
 * The steps have an order in which the VM can fail over after each: the utilization grows, disks
 * are created, devices are unplugged, the definition and the resource change, devices are plugged.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_EDIT_APPLY_H
#define VRMS_CLI_VM_EDIT_APPLY_H

#include "cli/domain/delta.h"
#include "cli/vm/plug.h"

struct vrms_revision {
	struct vrms_managed_vm *vm;
	struct vrms_xml_edit old, new; /* `new` stays empty if the definition does not change. */
	struct vrms_xml_edit counted;  /* has only the sizes that the utilization gets */
	struct vrms_deltas deltas;
	json_t *plan;   /* the disks to be created (disks.h) */
	json_t *growth; /* {target: bytes} */
	struct vrms_plug plug;
	const char *editor_file;
	bool has_grown;
	bool has_finished; /* The record of unfinished steps has left the definition. */
	bool is_written;   /* Somebody has written the whole text of `new`. */
	bool is_by_hand;   /* That was in vrmsd's file, so nothing else can be created for it. */
};

/* Checks the capacity, takes those steps, and prints the result. */
VRMS_MUST_CHECK int vrms_edit_apply(struct vrms_task *task, struct vrms_revision *revision);

#endif
