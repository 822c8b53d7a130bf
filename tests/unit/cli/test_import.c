/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libxml/xpath.h>

#include "cli/import/domain.h"
#include "common/alloc.h"
#include "tests/unit/unit.h"

#define VMX                                                                             \
	"memsize = \"64\"\nscsi0.virtualDev = \"pvscsi\"\nscsi0:0.present = \"TRUE\"\n" \
	"scsi0:0.fileName = \"a.vmdk\"\n"
#define CONF "scsi0: local:1/vm-1-disk-0.raw\n"
#define OVF(inner, items)                                                                       \
	"<Envelope><References><File id='f' href='a%20b.vmdk'/></References><DiskSection>"      \
	"<Disk diskId='d' fileRef='f' capacity='${size}'/></DiskSection>" inner                 \
	"<VirtualSystem id='a/b'><VirtualHardwareSection><System><VirtualSystemType>vmx-19"     \
	"</VirtualSystemType></System><Item><ResourceType>3</ResourceType><VirtualQuantity> 2 " \
	"</VirtualQuantity></Item><Item><ResourceType>17</ResourceType><HostResource>"          \
	"ovf:/disk/d</HostResource></Item>" items                                               \
	"</VirtualHardwareSection></VirtualSystem></Envelope>"
#define MEMORY(attribute, unit, amount)                                            \
	"<Item " attribute "><ResourceType>4</ResourceType><AllocationUnits>" unit \
	"</AllocationUnits><VirtualQuantity>" amount "</VirtualQuantity></Item>"

static struct vrms_import_description vm;
static struct vrms_error error;

static int read_text(vrms_import_reader *reader, const char *text)
{
	memset(&vm, 0, sizeof(vm));
	return reader(text, strlen(text), "/x/101.conf", &vm, &error);
}

static void must_read(vrms_import_reader *reader, const char *text)
{
	ck_assert_msg(read_text(reader, text) == 0, "%s", error.text);
}

/* Builds the definition of `vm`, and checks that each XPath finds something in it. */
static void must_have(const char *const *paths)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_builder_model model = vrms_import_model(&vm);
	struct vrms_xml_edit_disk disks[VRMS_IMPORT_DISKS_MAX];
	const char *nets[] = {"br0", "network=lan", "none"};

	for (size_t i = 0; i < vm.disk_count; i++) {
		disks[i] = (struct vrms_xml_edit_disk){vm.disks[i].file, "qcow2"};
	}
	model.type = "kvm";
	model.machine_type = "q35";
	ck_assert_int_eq(vrms_builder_open(&definition, &model, NULL), 0);
	ck_assert_int_eq(vrms_import_build_domain(&definition, &vm, disks, nets, NULL), 0);
	ck_assert_int_eq(vrms_xml_edit_serialize(&definition, NULL), 0);
	xmlXPathContext *context = xmlXPathNewContext(definition.document);

	for (; *paths != NULL; paths++) {
		xmlXPathObject *found = xmlXPathEval(BAD_CAST * paths, context);

		ck_assert_msg(xmlXPathCastToBoolean(found), "no %s in %.1800s", *paths,
			      strstr(definition.text, "<disk"));
		xmlXPathFreeObject(found);
	}
	xmlXPathFreeContext(context);
}
#define MUST_HAVE(...) must_have((const char *const[]){__VA_ARGS__, NULL})

START_TEST(a_vmx_keeps_its_controllers_order_and_slots)
{
	must_read(vrms_import_read_vmx,
		  ".encoding = \"windows-1252\"\r\ndisplayName = \"Gr\xfc\xdf |22x|22\"\r\n" VMX
		  "SCSI0:10.present = TRUE\nscsi0:10.fileName = \"c.vmdk\"\n"
		  "scsi0:2.present = \"true\"\nscsi0:2.fileName = \"b.vmdk\"\n"
		  "scsi0:3.present = \"FALSE\"\nscsi0:3.fileName = \"dead.vmdk\"\n"
		  "scsi1.virtualDev = \"lsilogic\"\nbios.hddOrder = \"scsi1:0,scsi0:0\"\n"
		  "scsi1:0.present = \"TRUE\"\nscsi1:0.fileName = \"boot.vmdk\"\n"
		  "ethernet1.present = \"TRUE\"\nethernet1.virtualDev = \"vmxnet3\"\n"
		  "ethernet1.pciSlotNumber = \"1184\"\nethernet0.present = \"TRUE\"\n"
		  "ethernet0.virtualDev = \"e1000\"\nethernet0.pciSlotNumber = \"33\"\n"
		  "ethernet0.addressType = \"static\"\nethernet0.address = \"00:50:56:0A:00:01\"\n"
		  "ethernet1.networkName = \"\"\nethernet1.dvs.portgroupId = \"dvportgroup-7\"\n"
		  "ethernet0.generatedAddress = \"00:0c:29:00:00:02\"\n");
	ck_assert_str_eq(vm.name, "Grüß \"x\"");
	ck_assert_str_eq(vm.cards[1].network, "dvportgroup-7");
	MUST_HAVE(
	    "count(//disk) = 4", "//controller[@index=0][@model='vmpvscsi']",
	    "//disk[source/@file='boot.vmdk'][boot/@order=1]/target[@bus='sata']",
	    "//disk[source/@file='b.vmdk'][target/@dev='sdb']/address[@target=2][@unit=0]",
	    "//disk[source/@file='c.vmdk'][target/@dev='sdc']/address[@target=10]",
	    "//interface[mac/@address='00:50:56:0a:00:01'][model/@type='e1000']/address[@bus=1]",
	    "//interface[source/@network='lan']/address[@bus=2]",
	    "//controller[@index=2]/alias[@name='ua-nic2']", "//*[@alias='ua-nic1']//*[@value=33]",
	    "//*[@alias='ua-nic2']//*[@value=161]");
}
END_TEST

START_TEST(uefi_boots_from_sata_if_it_has_no_driver_for_the_controller)
{
	must_read(vrms_import_read_vmx,
		  VMX "firmware = \"efi\"\nuefi.secureBoot.enabled = \"TRUE\"");
	MUST_HAVE("//os[@firmware='efi']//feature[@name='secure-boot'][@enabled='yes']",
		  "//disk/target[@bus='sata']", "not(//controller)");
	must_read(vrms_import_read_proxmox, CONF "bios: ovmf\nscsihw: virtio-scsi-pci");
	MUST_HAVE("//feature[@name='secure-boot'][@enabled='no']", "//disk/target[@bus='scsi']");
}
END_TEST

START_TEST(a_controller_with_few_ports_overflows_into_another)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	for (int i = 0; i < 28; i++) {
		vrms_xappendf(&text, "scsi%d: s:vm-1-disk-%d\n", i, i);
	}
	must_read(vrms_import_read_proxmox, text);
	MUST_HAVE(
	    "count(//controller[@model='lsilogic']) = 4",
	    "//disk[serial='drive-scsi7']/address[@controller=1][@unit=0]",
	    "//disk[serial='drive-scsi27'][target/@dev='sdab']/address[@controller=3][@unit=6]");
}
END_TEST

START_TEST(only_the_present_state_of_a_proxmox_vm_counts)
{
	must_read(
	    vrms_import_read_proxmox,
	    "boot: order=ide2;virtio1\nmemory: current=96\nsockets: 2\ncores: 3\n" CONF
	    "virtio1: nas:7/base-7-disk-0.qcow2/1/vm-1-disk-1.qcow2,size=2G\n"
	    "ide2: none,media=cdrom\nnet1: e1000=BC:24:11:00:00:01,bridge=vmbr0,tag=5,link_down=1\n"
	    "[old]\nmemory: 32\nnet0: virtio=BC:24:11:00:00:02\n");
	ck_assert_str_eq(vm.name, "vm101");
	ck_assert_str_eq(vm.disks[0].storage, "nas");
	ck_assert_str_eq(vm.disks[0].file, "1/vm-1-disk-1.qcow2");
	ck_assert_str_eq(vm.disks[0].format, "qcow2");
	ck_assert_str_eq(vm.disks[1].format, "raw");
	ck_assert_int_eq(vm.cards[0].vlan, 5);
	ck_assert(vm.left[VRMS_IMPORT_LEFT_SNAPSHOTS] && vm.left[VRMS_IMPORT_LEFT_CDROM]);
	MUST_HAVE("/domain[memory=96][vcpu/@current=6]", "//type[@machine='pc']",
		  "count(//interface) = 1",
		  "//interface[link/@state='down']/address[@bus=0][@slot=19]",
		  "//disk[boot/@order=1]/address[@slot=11]");
}
END_TEST

START_TEST(an_ovf_is_read_in_its_default_configuration)
{
	must_read(vrms_import_read_ovf,
		  OVF("<DeploymentOptionSection><Configuration id='s'/>"
		      "<Configuration id='m' default='true'/></DeploymentOptionSection>",
		      MEMORY("configuration='x m'", "byte*2^30", "3") MEMORY("configuration='s'",
									     "MegaBytes", "1")
			  MEMORY("bound='max'", "GB", "9") "<Item><ResourceType>10</ResourceType>"
							   "<ResourceSubType>VmxNet3"
							   "</ResourceSubType></Item>"));
	ck_assert_str_eq(vm.name, "a-b");
	ck_assert_str_eq(vm.disks[0].file, "a b.vmdk");
	ck_assert(vm.cards[0].is_slot_assumed);
	MUST_HAVE("/domain[memory=3072][vcpu/@current=2]", "//*[@alias='ua-nic1']//*[@value=160]");
}
END_TEST

START_TEST(virtualbox_tells_firmware_and_addresses_in_its_own_section)
{
	must_read(vrms_import_read_ovf,
		  OVF("", MEMORY("", "MB",
				 "8") "<Item><ResourceType>10</ResourceType></Item>"
				      "</VirtualHardwareSection><Machine><Hardware>"
				      "<Firmware type='EFI'/><Network><Adapter slot='0'/>"
				      "<Adapter slot='1' enabled='true' MACAddress='0800270000AB'/>"
				      "</Network></Hardware></Machine><VirtualHardwareSection>"));
	MUST_HAVE("//os[@firmware='efi']", "//controller[@model='pci-root']/target[@hotplug='off']",
		  "//interface[mac/@address='08:00:27:00:00:ab']/address[@slot=8]");
}
END_TEST

START_TEST(a_refusal_names_the_place_and_the_reason)
{
	static const struct {
		vrms_import_reader *reader;
		const char *text, *message;
	} cases[] = {
	    {vrms_import_read_vmx, VMX "numvcpus = \"4", "101.conf:5: the line is not"},
	    {vrms_import_read_vmx, VMX "numvcpus = \"99999\"", ":5: numvcpus"},
	    {vrms_import_read_vmx, VMX "memSize = \"65\"", "line 5 gives it another value"},
	    {vrms_import_read_vmx, VMX "sata0:0.present = \"ja\"", ":5: sata0:0.present"},
	    {vrms_import_read_vmx, VMX "displayName = \"a|1Bb\"", "control character"},
	    {vrms_import_read_vmx, VMX "checkpoint.vmState = \"a.vmss\"", "suspended"},
	    {vrms_import_read_vmx, "encryption.keySafe = \"x\"", "encrypted"},
	    {vrms_import_read_proxmox, "rootfs: local:1", "container"},
	    {vrms_import_read_proxmox, CONF "vmstate: local:1/state", "hibernated"},
	    {vrms_import_read_proxmox, CONF "net0: virtio=BC:24", ":2: net0: 'BC:24' is not a MAC"},
	    {vrms_import_read_proxmox, CONF "cores: 4096\nsockets: 2", "1 to 4096 processors"},
	    {vrms_import_read_proxmox, "", "no disk"},
	    {vrms_import_read_ovf, OVF("", ""), "no memory"},
	    {vrms_import_read_ovf, OVF("", MEMORY("", "hertz", "1")), "the unit 'hertz'"},
	    {vrms_import_read_ovf, OVF("", MEMORY("", "TB", "99999999999")), "99999999999"},
	    {vrms_import_read_ovf, OVF("<VirtualSystem/>", ""), "describes 2 VMs"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(cases); i++) {
		ck_assert_int_lt(read_text(cases[i].reader, cases[i].text), 0);
		ck_assert_msg(strstr(error.text, cases[i].message) != NULL, "%zu: %s", i,
			      error.text);
	}
}
END_TEST

UNIT_MAIN("cli_import", a_vmx_keeps_its_controllers_order_and_slots,
	  uefi_boots_from_sata_if_it_has_no_driver_for_the_controller,
	  a_controller_with_few_ports_overflows_into_another,
	  only_the_present_state_of_a_proxmox_vm_counts,
	  an_ovf_is_read_in_its_default_configuration,
	  virtualbox_tells_firmware_and_addresses_in_its_own_section,
	  a_refusal_names_the_place_and_the_reason)
