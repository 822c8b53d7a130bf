/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rows of state_table.h for domains, images and Corosync. */
#include <stddef.h>

#include "cluster/state_table.h"
#include "common/xml_read.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/records/overlay.h"

static bool has_move(const struct vrms_state_vm *vm)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(vm->xml);

	return vrms_move_record_find(xmlDocGetRootElement(document)) != NULL;
}

static bool names_base(const struct vrms_state_vm *vm)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	int rc = vrms_inventory_read(&inventory, vm->xml, vm->config, &vrms_inventory_here, NULL);

	VRMS_EACH_ITEM (item, &inventory) {
		if (rc == 0 && vrms_overlay_refuse_base(item, vm->config, NULL, NULL, NULL) < 0) {
			return true;
		}
	}
	return false;
}

const struct vrms_state_row vrms_state_vm_rows[] = {
    {"urn:vrms:move-disk", VRMS_STATE_METADATA,
     "vrms vm move-disk records its move in the definition, and marks its block copy in the "
     "running domain.",
     "The end or the reversal of the move deletes it.", .at_leave = VRMS_STATE_REFUSE,
     .at_vm_remove = VRMS_STATE_WITH_OWNER,
     .leave_text = "has a disk that is being moved; \"vrms vm move-disk\" finishes that",
     .is_in_definition = has_move},
    {"urn:vrms:disks", VRMS_STATE_METADATA,
     "The commands note in the definition the serial numbers of new disks and the first paths of "
     "moved ones.",
     .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"urn:vrms:unfinished-edit", VRMS_STATE_METADATA,
     "vrms vm edit lists in the definition the devices that it adds.",
     "The command deletes the list when the running domain has them.", .may_delete = true,
     .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"urn:vrms:before-virtio", VRMS_STATE_METADATA,
     "vrms vm edit --virtio keeps the former devices in the definition.",
     "vrms vm edit --no-virtio deletes it.", .may_delete = true,
     .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"urn:vrms:resource", VRMS_STATE_METADATA,
     "The agent writes the id of the resource into a domain that migrates.",
     "The agent on the target deletes it.", .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"urn:vrms:start", VRMS_STATE_METADATA,
     "The agent marks a running domain that waits or boots in the start order.",
     "It ends when the guest is ready.", .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"urn:vrms:drift", VRMS_STATE_METADATA,
     "The agent notes in a running domain how that was started, so that changes by virsh show.",
     "It ends with the running domain.", .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"urn:vrms:block-jobs", VRMS_STATE_METADATA,
     "The agent lists in a running domain the block jobs that it has interrupted.",
     "The agent deletes the list when it has started them again.",
     .at_vm_remove = VRMS_STATE_WITH_OWNER},
    {"qemu:commandline", VRMS_STATE_METADATA,
     "For a VM outside the cluster, vrms backup restore writes its record as an argument for QEMU, "
     "which then refuses to start.",
     "The same command deletes it when the restore is complete.",
     .at_vm_remove = VRMS_STATE_WITH_OWNER},

    {"*.recovering", VRMS_STATE_STORAGE,
     "A VM that boots from the repository during a recovery writes into overlays in this "
     "directory.",
     "The recovery deletes it when the disks are complete."},
    {"*.vrms-overlay", VRMS_STATE_STORAGE,
     "The agent puts this link to the overlay beside an image that has an external snapshot, or "
     "for a block device beside the definition.",
     "It stops counting when the overlay is gone.", .at_leave = VRMS_STATE_NAME,
     .leave_text = "has an external snapshot, but its definition names the image below, on which "
		   "VirtualDomain would start it",
     .is_in_definition = names_base},
    {"*.vrms-base", VRMS_STATE_STORAGE,
     "The agent puts this link to the old image beside the overlay.",
     "It stops counting when the overlay is gone."},
    {"*.vrms-partial", VRMS_STATE_STORAGE, "vrms backup restore writes an image under this name.",
     "The restore renames it when it is complete.", .may_delete = true},
    {".vrms-*.scratch", VRMS_STATE_STORAGE,
     "A backup of a running VM keeps the blocks that the guest overwrites in this file.",
     "The backup deletes it, or the next one does."},
    {"vrms-*", VRMS_STATE_STORAGE,
     "vrms backup keeps a VM's changed blocks in these bitmaps of its qcow2 images. vrms leave "
     "host removes them.",
     "The next backup replaces them, and vrms backup release removes them.", .may_delete = true},
    {"vrms_*", VRMS_STATE_STORAGE,
     "vrms storage tags each logical volume as new, ready, dirty or gone.",
     "The tag ends with its volume.", .at_vm_remove = VRMS_STATE_OWN_STEP},

    {"vrms.totem.*", VRMS_STATE_CMAP,
     "vrmsd keeps the configured token and the one that it has set in these keys.",
     "They end with Corosync."},
    {"vrms.life", VRMS_STATE_CMAP, "vrmsd recognizes a restart of Corosync by this key.",
     "It ends with Corosync."},
    {NULL},
};
