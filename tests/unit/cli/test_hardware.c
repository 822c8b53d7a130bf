/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>

#include "cli/domain/hardware.h"
#include "cli/domain/pci.h"
#include "cli/domain/ovf_write.h"
#include "common/alloc.h"
#include "tests/unit/unit.h"

#define DISK(target, bus, more) "<disk><target dev='" target "' bus='" bus "'/>" more "</disk>"
#define CARD(model, more)                                                                   \
	"<interface type='bridge'><mac address='00:50:56:00:00:01'/><source bridge='br0'/>" \
	"<model type='" model "'/>" more "</interface>"
#define AT_BUS_1 "<address type='pci' bus='0x01' slot='0x00'/>"

static void open_vm(struct vrms_xml_edit *vm, const char *devices, const char *more)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("<domain type='kvm' xmlns:qemu='urn:qemu'><name>a &amp; b</name>"
			   "<memory unit='MiB'>33</memory><os><type machine='q35'>hvm</type></os>"
			   "<devices>%s</devices>%s</domain>",
			   devices, more);

	ck_assert_int_eq(vrms_xml_edit_open(vm, text, "test", NULL), 0);
	ck_assert_int_eq(vrms_xml_edit_serialize(vm, NULL), 0);
}

/* Returns "TARGET:CONTROLLER " for each disk, in the order of booting. */
static const char *list_disks(const struct vrms_xml_edit *vm)
{
	static char text[200];

	text[0] = '\0';
	VRMS_EACH_HARD_DISK (disk, vm->devices) {
		sprintf(text + strlen(text), "%s:%s ", vrms_hardware_target(disk),
			vrms_hardware_controller(disk));
	}
	return text;
}

START_TEST(disks_come_in_the_order_in_which_libvirt_boots)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	open_vm(&vm,
		DISK("vdaa", "virtio", "") DISK("hda", "ide", "") DISK("vdb", "virtio", "")
		    DISK("sdh", "scsi", "<boot order='2'/>")
			DISK("sda", "scsi",
			     "") "<disk device='cdrom'><target dev='hdc'/><boot order='1'/></disk>"
				 "<controller type='scsi' index='1' model='vmpvscsi'/>",
		"");
	ck_assert_str_eq(list_disks(&vm),
			 "sdh:vmpvscsi vdb:virtio vdaa:virtio hda:ide sda:lsilogic ");
}
END_TEST

START_TEST(virtio_keeps_targets_and_slots_and_can_be_taken_back)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	open_vm(&vm,
		DISK("sda", "scsi", "") DISK("sdb", "sata", "<address type='drive' unit='3'/>")
		    CARD("vmxnet3",
			 AT_BUS_1) "<controller type='scsi' index='0' model='vmpvscsi'/>",
		"");
	char *before VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(vm.text);
	const xmlNode *card = vrms_xml_child(vm.devices, "interface");

	ck_assert_int_eq(vrms_hardware_undo_virtio(&vm, NULL), -ENOENT);
	ck_assert_int_eq(vrms_hardware_use_virtio(&vm, NULL), 3);
	ck_assert_str_eq(list_disks(&vm), "sda:virtio-scsi sdb:virtio-scsi ");
	ck_assert_str_eq(vrms_hardware_card_model(card), "virtio");
	ck_assert(vrms_xml_has(vrms_xml_child(card, "address"), "bus", "0x01"));
	ck_assert_int_eq(vrms_hardware_use_virtio(&vm, NULL), 0);
	ck_assert_int_eq(vrms_xml_edit_serialize(&vm, NULL), 0);

	struct vrms_xml_edit later VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	ck_assert_int_eq(vrms_xml_edit_open(&later, vm.text, "test", NULL), 0);
	ck_assert_int_eq(vrms_hardware_undo_virtio(&later, NULL), 3);
	ck_assert_int_eq(vrms_xml_edit_serialize(&later, NULL), 0);
	ck_assert_str_eq(later.text, before);
}
END_TEST

START_TEST(virtio_changes_neither_the_boot_disk_nor_the_place_of_a_card)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	open_vm(&vm, DISK("hdb", "ide", "") DISK("sda", "sata", "") CARD("e1000", ""), "");
	open_vm(&live, CARD("e1000", AT_BUS_1) "<controller type='pci' index='1'/>", "");
	ck_assert(vrms_hardware_lacks_addresses(&vm));
	vrms_pci_copy_addresses(&vm, &live);
	ck_assert(!vrms_hardware_lacks_addresses(&vm));
	ck_assert_ptr_nonnull(vrms_xml_find(vm.devices, "controller", "index", "1"));
	ck_assert_int_eq(vrms_hardware_use_virtio(&vm, NULL), -ENOTSUP);
}
END_TEST

START_TEST(an_ovf_has_the_controller_and_the_slot_that_the_guest_knows)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_ovf_disk disks[8];

	open_vm(&vm,
		DISK("sda", "scsi", "")
		    CARD("vmxnet3", AT_BUS_1) "<controller type='scsi' index='0' model='vmpvscsi'/>"
					      "<controller type='pci' index='1' "
					      "model='pcie-root-port'><alias name='ua-1'/>"
					      "</controller>",
		"<qemu:override><qemu:device alias='ua-1'><qemu:frontend>"
		"<qemu:property name='slot' value='224'/></qemu:frontend></qemu:device>"
		"</qemu:override>");
	for (size_t i = 0; i < VRMS_COUNT_OF(disks); i++) {
		disks[i] =
		    (struct vrms_ovf_disk){vrms_xml_child(vm.devices, "disk"), "d.vmdk", 5, 512};
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_ovf_write(&vm, disks, VRMS_COUNT_OF(disks));

	ck_assert_ptr_nonnull(strstr(text, "<Name>a &amp; b</Name>"));
	ck_assert_ptr_nonnull(strstr(text, ">VirtualSCSI<"));
	ck_assert_ptr_nonnull(strstr(text, "pciSlotNumber\" vmw:value=\"224\""));
	ck_assert_ptr_nonnull(strstr(text, "<rasd:VirtualQuantity>36<"));
	ck_assert_ptr_null(strstr(text, "<rasd:AddressOnParent>7<"));
	ck_assert_ptr_nonnull(strstr(text, "<rasd:AddressOnParent>8<"));
}
END_TEST

START_TEST(a_card_gets_its_running_mac_but_no_address_that_is_taken)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	open_vm(&vm,
		DISK("vda", "virtio", AT_BUS_1) "<interface type='network'/><controller "
						"type='pci'/><controller type='pci' index='1'/>",
		"");
	open_vm(
	    &live,
	    CARD("virtio",
		 AT_BUS_1) "<controller type='pci' index='1'/><controller type='pci' index='2'/>",
	    "");
	vrms_pci_copy_addresses(&vm, &live);
	ck_assert(
	    vrms_pci_lacks_address(vrms_hardware_find_device(vm.devices, "00:50:56:00:00:01")));
	ck_assert(vrms_xml_has(vrms_xml_child(vm.devices, "controller"), "index", "2"));
	ck_assert_uint_eq(xmlChildElementCount(vm.devices), 4);
}
END_TEST

START_TEST(a_definition_that_was_taken_from_a_grown_domain_can_be_resized)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	open_vm(&vm, "<memory model='dimm'/>",
		"<vcpu current='2'>4</vcpu><vcpus/><cpu><topology sockets='2' "
		"cores='2'/><numa><cell memory='1'/></numa></cpu>");
	ck_assert_int_eq(vrms_xml_edit_resize(&vm, 0, 5, NULL), -ENOTSUP);
	ck_assert_int_eq(vrms_xml_edit_resize(&vm, 512, 3, NULL), 0);
	ck_assert_int_eq(vrms_xml_edit_cpus_max(&vm), 4);
	ck_assert_ptr_nonnull(vrms_xml_search(vm.root, "cell", "memory", "512"));
	ck_assert_ptr_null(vrms_xml_child(vm.root, "vcpus"));
	ck_assert_ptr_null(vrms_xml_child(vm.devices, "memory"));
}
END_TEST

START_TEST(fewer_processors_keep_the_topology)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	open_vm(&vm, "", "<vcpu>4</vcpu><cpu><topology sockets='1' cores='4'/></cpu>");
	ck_assert_int_eq(vrms_xml_edit_resize(&vm, 0, 3, NULL), 0);
	ck_assert_int_eq(vrms_xml_edit_cpus_max(&vm), 4);
}
END_TEST

UNIT_MAIN("cli_hardware", fewer_processors_keep_the_topology,
	  a_card_gets_its_running_mac_but_no_address_that_is_taken,
	  a_definition_that_was_taken_from_a_grown_domain_can_be_resized,
	  disks_come_in_the_order_in_which_libvirt_boots,
	  virtio_keeps_targets_and_slots_and_can_be_taken_back,
	  virtio_changes_neither_the_boot_disk_nor_the_place_of_a_card,
	  an_ovf_has_the_controller_and_the_slot_that_the_guest_knows)
