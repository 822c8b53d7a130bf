/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/builder.h"

#include <errno.h>

#include "cli/domain/hardware.h"
#include "common/alloc.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/word_list.h"

enum { VLAN_MAX = 4094 };

/* ---- the machine */

void vrms_builder_set_firmware(struct vrms_xml_edit *definition, bool is_uefi, bool has_secure_boot)
{
	const char *secure = has_secure_boot ? "yes" : "no";
	xmlNode *os = vrms_xml_ensure(definition->root, "os");

	vrms_xml_remove_all(os, "firmware");
	vrms_xml_remove_all(os, "loader");
	vrms_xml_remove_all(os, "nvram");
	vrms_xml_set(os, "firmware", is_uefi ? "efi" : NULL);
	if (!is_uefi) {
		return;
	}
	xmlNode *firmware = vrms_xml_add(os, "firmware", NULL);

	vrms_xml_add(firmware, "feature", "enabled", secure, "name", "enrolled-keys", NULL);
	vrms_xml_add(firmware, "feature", "enabled", secure, "name", "secure-boot", NULL);
}

/* Only KVM has Hyper-V's enlightenments.  stimer needs synic and hypervclock, and synic needs
 * vpindex (QEMU's manual, "Hyper-V Enlightenments"). */
static void suit_windows(xmlNode *root)
{
	static const char *const names[] = {"relaxed", "vapic", "vpindex", "synic", "stimer", NULL};
	xmlNode *clock = vrms_xml_child(root, "clock");

	vrms_xml_set(clock, "offset", "localtime");
	if (!vrms_xml_has(root, "type", "kvm")) {
		return;
	}
	xmlNode *hyperv = vrms_xml_add(vrms_xml_child(root, "features"), "hyperv", NULL);

	for (const char *const *name = names; *name != NULL; name++) {
		vrms_xml_add(hyperv, *name, "state", "on", NULL);
	}
	vrms_xml_add(hyperv, "spinlocks", "state", "on", "retries", "8191", NULL);
	vrms_xml_add(clock, "timer", "name", "hypervclock", "present", "yes", NULL);
}

int vrms_builder_open(struct vrms_xml_edit *definition, const struct vrms_builder_model *model,
		      struct vrms_error *error)
{
	static const char skeleton[] =
	    "<domain type='kvm'><name>new</name><memory unit='MiB'>1024</memory><vcpu>1</vcpu>"
	    "<os><type>hvm</type><boot dev='hd'/><boot dev='cdrom'/></os>"
	    "<features><acpi/><apic/></features><clock offset='utc'/>"
	    "<pm><suspend-to-mem enabled='no'/></pm>"
	    "<devices><serial type='pty'/><input type='tablet' bus='usb'/>"
	    "<graphics type='vnc' autoport='yes' listen='127.0.0.1'/>"
	    "<video><model type='vga'/></video><panic model='isa'/></devices></domain>";
	int rc = vrms_xml_edit_open(definition, skeleton, "the new definition", error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *root = definition->root, *os = vrms_xml_child(root, "os");

	vrms_xml_set_text(vrms_xml_child(root, "name"), model->name);
	vrms_xml_set(root, "type", model->type);
	vrms_xml_set(vrms_xml_child(os, "type"), "arch", model->arch);
	vrms_xml_set(vrms_xml_child(os, "type"), "machine", model->machine_type);
	vrms_xml_add_text(root, "on_crash", model->is_resource ? "preserve" : "restart");
	/* An update of the microcode or of the kernel can take a feature away, and the VM still has
	 * to start.  libvirt records what the guest has got, and demands that of a migration's
	 * target (qemuProcessUpdateLiveGuestCPU()). */
	vrms_xml_set(vrms_xml_add_copy(root, model->cpu), "check", "none");
	vrms_xml_edit_set_sizes(definition, model->memory_mib, model->cpu_count,
				model->cores_per_socket);
	vrms_builder_set_firmware(definition, model->is_uefi, model->has_secure_boot);
	if (model->has_tpm) {
		vrms_builder_add_tpm(definition);
	}
	if (model->is_windows) {
		suit_windows(root);
	}
	return 0;
}

/* ---- disks */

/* The host's cache is off, because libvirt refuses to migrate otherwise.  An I/O error pauses the
 * VM, which the agent notices.  Only a file gets smaller when the guest discards. */
xmlNode *vrms_builder_add_disk_on(struct vrms_xml_edit *definition,
				  const struct vrms_xml_edit_disk *disk, const char *bus)
{
	xmlNode *element = vrms_xml_add(definition->devices, "disk", "device",
					disk->is_cdrom ? "cdrom" : "disk", NULL);

	if (disk->is_cdrom) {
		vrms_xml_add(element, "readonly", NULL);
	} else {
		vrms_xml_add(element, "driver", "name", "qemu", "cache", "none", "error_policy",
			     "stop", "rerror_policy", "stop", "discard",
			     disk->is_device ? NULL : "unmap", NULL);
	}
	vrms_xml_add(element, "target", "dev", disk->target, "bus", bus, NULL);
	if (disk->serial != NULL) {
		vrms_xml_set_text(vrms_xml_add(element, "serial", NULL), disk->serial);
	}
	vrms_xml_edit_move_disk(definition, disk->target, disk);
	return element;
}

/* The drive gets its own SCSI target, because libvirt and the import put disks on target 0. */
static void place_on_virtio_scsi(xmlNode *drive, int target)
{
	const xmlNode *controller =
	    vrms_xml_find(drive->parent, "controller", "model", "virtio-scsi");

	for (int index = 0; controller == NULL; index++) {
		if (vrms_hardware_find_scsi(drive->parent, index) == NULL) {
			controller =
			    VRMS_ALLOCATED(vrms_xml_add(drive->parent, "controller", "type", "scsi",
							"index", vrms_format("%d", index).text,
							"model", "virtio-scsi", NULL));
		}
	}
	vrms_xml_add(drive, "address", "type", "drive", "controller",
		     vrms_xml_get(controller, "index"), "target", vrms_format("%d", target).text,
		     NULL);
}

/* Debian's cloud kernel has no driver for SATA. */
xmlNode *vrms_builder_add_disk(struct vrms_xml_edit *definition,
			       const struct vrms_xml_edit_disk *disk, bool is_windows)
{
	const xmlNode *first = vrms_hardware_next_disk(definition->devices, NULL);
	bool is_sd = disk->target != NULL ? disk->target[0] == 's' : is_windows || disk->is_cdrom;
	char target[] = {is_sd ? 's' : 'v', 'd', disk->target != NULL ? disk->target[2] : 'a',
			 '\0'};
	struct vrms_xml_edit_disk named = *disk;

	while (vrms_hardware_find_disk(definition->devices, target) != NULL) {
		target[2]++;
	}
	named.target = target;
	const char *boots_by = first == NULL ? "virtio" : vrms_hardware_controller(first);

	if (!is_sd || is_windows ||
	    !vrms_starts_with(boots_by, disk->is_cdrom ? "virtio" : "virtio-scsi")) {
		return vrms_builder_add_disk_on(definition, &named, is_sd ? "sata" : "virtio");
	}
	xmlNode *drive = VRMS_ALLOCATED(vrms_builder_add_disk_on(definition, &named, "scsi"));

	place_on_virtio_scsi(drive, target[2] - 'a' + 1);
	return drive;
}

/* ---- other devices */

xmlNode *vrms_builder_add_card(struct vrms_xml_edit *definition, bool is_windows)
{
	xmlNode *card = vrms_xml_add(definition->devices, "interface", NULL);

	vrms_xml_add(card, "model", "type", is_windows ? "e1000e" : "virtio", NULL);
	return card;
}

int vrms_builder_connect_card(xmlNode *card, const char *net, struct vrms_error *error)
{
	const char *type = vrms_starts_with(net, "network=") ? "network" : "bridge";
	bool has_type = vrms_starts_with(net, type) && net[strlen(type)] == '=';
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(has_type ? net + strlen(type) + 1 : net);
	char *vlan = strstr(name, ",vlan=");
	int tag = 0;

	if (vlan != NULL) {
		tag = (int)vrms_int_or(vlan + strlen(",vlan="), 1, VLAN_MAX, -1);
		*vlan = '\0';
	}
	if (name[0] == '\0' || tag < 0 || strchr(strchrnul(name, ','), '=') != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "--net: '%s' is not BRIDGE[,vlan=TAG] or "
				      "network=NAME[,vlan=TAG] with a tag from 1 to %d",
				      net, VLAN_MAX);
	}
	vrms_xml_set(card, "type", type);
	vrms_xml_remove_all(card, "source");
	vrms_xml_add(card, "source", type, name, NULL);
	if (tag > 0) {
		vrms_xml_remove_all(card, "vlan");
		vrms_xml_add(vrms_xml_add(card, "vlan", NULL), "tag", "id",
			     vrms_format("%d", tag).text, NULL);
	}
	return 0;
}

void vrms_builder_add_tpm(struct vrms_xml_edit *definition)
{
	if (vrms_xml_child(definition->devices, "tpm") == NULL) {
		vrms_xml_add(vrms_xml_add(definition->devices, "tpm", "model", "tpm-crb", NULL),
			     "backend", "type", "emulator", "version", "2.0", "persistent_state",
			     "yes", NULL);
	}
}

void vrms_builder_add_watchdog(struct vrms_xml_edit *definition, const char *action)
{
	if (vrms_xml_child(definition->devices, "watchdog") == NULL) {
		vrms_xml_add(definition->devices, "watchdog", "model", "i6300esb", "action", action,
			     NULL);
	}
}

void vrms_builder_add_agent(struct vrms_xml_edit *definition)
{
	if (!definition->domain->has_guest_agent) {
		vrms_xml_add(vrms_xml_add(definition->devices, "channel", "type", "unix", NULL),
			     "target", "type", "virtio", "name", "org.qemu.guest_agent.0", NULL);
	}
}
