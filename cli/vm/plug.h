/* plug.h - carries a change of "vrms vm edit" into the running domain.
 *
 * A device is plugged after the definition has got it, and unplugged before the definition loses
 * it.  So whenever the host dies, the VM starts with every disk to which the guest has written.
 * Each step reads the running domain first, and can therefore be repeated.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_PLUG_H
#define VRMS_CLI_VM_PLUG_H

#include "cli/domain/lookup.h"

struct vrms_plug {
	struct vrms_managed_vm *vm;
	/* The targets and MAC addresses that the command adds, and its CD drives. */
	json_t *devices;
	/* The running domain, which the caller frees.  It is empty if the VM is off or silent. */
	struct vrms_xml_edit live;
	const char *why_silent; /* why the domain of a VM that is not off cannot be read, or NULL */
	bool host_can_plug;
	bool has_changed;     /* The running domain has taken a request. */
	bool may_have_change; /* It may have a new device or size without such a request. */
	bool waits;           /* A part of the change applies only from the next start. */
};

/* Waits until the VM neither starts, stops or migrates nor is backed up, and then reads its running
 * domain.  A host that does not answer is no error. */
VRMS_MUST_CHECK int vrms_plug_read(struct vrms_task *task, struct vrms_plug *plug);

/* Unplugs the devices of --remove.  Returns VRMS_TASK_NOT_SO when the guest keeps one, and -ENOTSUP
 * when libvirt cannot unplug it.  The `old` definition names the volume of a disk that has left the
 * domain since an earlier attempt. */
VRMS_MUST_CHECK int vrms_plug_remove(struct vrms_task *task, struct vrms_plug *plug,
				     const struct vrms_xml_edit *old);

/* Gives the running domain plug->devices as the definition has them, and the sizes of --cpus and
 * --memory.  It prints what waits for the next start.  Returns VRMS_TASK_NOT_SO after a failure
 * that a repetition may cure.  If the domain has certainly got nothing, that failure gives the task
 * its `undo_count` back, so that the old definition is restored.  Otherwise nothing is undone,
 * because the guest may write to a new disk. */
VRMS_MUST_CHECK int vrms_plug_add(struct vrms_task *task, struct vrms_plug *plug,
				  const struct vrms_xml_edit *definition);

#endif
