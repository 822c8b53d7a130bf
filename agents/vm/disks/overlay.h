/* overlay.h - keeps a VM from being started on the backing image of its own snapshot.
 *
 * After an external snapshot the guest writes to an overlay, which is valid only as long as its
 * backing image never changes.  A start from the backing image would ruin both.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_OVERLAY_H
#define VRMS_AGENTS_VM_DISKS_OVERLAY_H

#include "agents/vm/vm.h"

/* Refuses a `config` that names the backing image of a qcow2 overlay, if the overlay was written
 * more recently than the image.  An older overlay is a snapshot that was merged and not deleted;
 * the guest has written to the image since.  It still counts if the VM was last seen running
 * on it.
 *
 * Overlays are searched for in the image's directory and wherever vrms_vm_note_overlays() has noted
 * one.  A noted one also counts when this host cannot read it.  A guest can write a qcow2 header
 * into a raw disk, so a file does not count as an overlay when a *.xml file beside `config` names
 * it as a raw disk.  Nor does the scratch file of a backup.
 *
 * Returns 0, also when a directory cannot be read, -EINVAL, or -EIO when the CIB does not answer.
 * Source: QEMU's docs/interop/qcow2.txt, "Header". */
VRMS_MUST_CHECK int vrms_vm_refuse_image_below(struct vrms_vm *vm, struct vrms_error *error);

/* Logs a warning when libvirt has a disk of the domain on another image than `config` names.
 *
 * If that image is an overlay, a symbolic link to it is made, so that all hosts find it.  The link
 * is IMAGE.vrms-overlay, or CONFIG.TARGET.vrms-overlay for a block device.  The overlay of a block
 * device is recorded in the CIB (disks/overlay_record.h).  Both go when the VM runs on the image
 * again.  A source that the VM has left by a block copy or a block commit (vrms_drift_has_left())
 * is noted in the same places, and is refused too.
 *
 * Storage that hangs delays the call by one second, or longer if the images differ or libvirt has
 * to look one up in a pool.  Failures are logged. Returns false when the CIB may be out of date, so
 * that the call should be repeated. */
bool vrms_vm_note_overlays(struct vrms_vm *vm, const struct vrms_domain_view *domain);

#endif
