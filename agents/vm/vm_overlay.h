/* vm_overlay.h - is an image below another one?
 *
 * After an external snapshot the guest writes to an overlay, which is valid only as long as the
 * image below it never changes.  Who starts the guest from the image below ruins both.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_OVERLAY_H
#define VRMS_AGENTS_VM_VM_OVERLAY_H

#include "agents/vm/vm.h"

/* Refuses a config that names an image on which a qcow2 is based that was written after it.  One
 * that was written before is a snapshot that was merged and not removed: the guest has gone on
 * below it.
 *
 * Overlays are looked for in the image's folder, and where vrms_vm_note_overlays() has pointed.
 * A raw disk is all the guest's, who can write such a header into it: what the *.xml files beside
 * config call a raw disk is none.
 *
 * Returns 0, also when a folder cannot be read, or -EINVAL.
 * Source: QEMU's docs/interop/qcow2.txt, header.
 */
VRMS_MUST_CHECK int vrms_vm_refuse_image_below(struct vrms_vm *vm, struct vrms_error *error);

/* Warns where libvirt has a disk of the domain on another image than config.  To an overlay in
 * another folder it leaves a symbolic link for all hosts: IMAGE.vrms-overlay, or for a block device
 * CONFIG.TARGET.vrms-overlay.  Without a snapshot no disk's storage is touched, for it may hang.
 * Failures are logged. */
void vrms_vm_note_overlays(struct vrms_vm *vm, const struct vrms_domain_view *domain);

#endif
