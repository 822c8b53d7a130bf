/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>

#include "cli/domain/builder.h"
#include "cli/domain/pci.h"
#include "hypervisor/domain_identity.h"
#include "tests/unit/unit.h"

static const char first[] =
    "<domain type='kvm'><name>first</name><uuid>11111111-2222-3333-4444-555555555555</uuid>"
    "<memory unit='G'>2</memory><currentMemory>1024</currentMemory><vcpu current='2'>4</vcpu>"
    "<cpu><topology sockets='4'/></cpu><os><nvram>/first.fd</nvram></os><devices>"
    "<disk type='block'><source dev='/dev/first'/><target dev='vda'/></disk>"
    "<disk type='file'><source file='/both'/><target dev='vdb'/><shareable/></disk>"
    "<interface type='bridge'><mac address='02:00:00:00:00:01'/><target dev='first0'/></interface>"
    "<serial type='file'><source path='/first.log'/></serial><lease><key>first</key></lease>"
    "<channel type='unix'><source path='/first.sock'/></channel></devices></domain>";

START_TEST(a_clone_has_nothing_of_the_first_but_what_is_shared)
{
	struct vrms_xml_edit clone VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	ck_assert_int_eq(vrms_xml_edit_open(&clone, first, "file", NULL), 0);
	ck_assert(vrms_xml_edit_owns_disk(&clone.domain->drives[0]));
	ck_assert(!vrms_xml_edit_owns_disk(&clone.domain->drives[1]));
	vrms_domain_identity_renew(clone.root, "<b>&amp;\"二\"", NULL);
	vrms_xml_edit_move_disk(&clone, "vda", &(struct vrms_xml_edit_disk){"/a&b", "raw"});
	vrms_xml_edit_move_nvram(&clone, "/second.fd");
	ck_assert_int_eq(vrms_xml_edit_serialize(&clone, NULL), 0);
	ck_assert_str_eq(clone.domain->name, "<b>&amp;\"二\"");
	ck_assert_str_eq(clone.domain->drives[0].path, "/a&b");
	ck_assert_uint_eq(strlen(clone.domain->uuid), 36);
	ck_assert_ptr_null(strstr(clone.text, "first"));
	ck_assert_ptr_null(strstr(clone.text, "555555555555"));
	ck_assert_ptr_nonnull(strstr(clone.text, "52:54:00:"));
}
END_TEST

START_TEST(sizes_change_only_where_nothing_else_depends_on_them)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	ck_assert_int_eq(vrms_xml_edit_open(&vm, first, "file", NULL), 0);
	ck_assert_uint_eq(vm.memory_mib, 2048);
	ck_assert_int_eq(vm.cpu_count, 2);
	ck_assert_int_eq(vrms_xml_edit_resize(&vm, 0, 8, NULL), -ENOTSUP);
	ck_assert_int_eq(vrms_xml_edit_resize(&vm, 512, 0, NULL), 0);
	ck_assert_int_eq(vrms_xml_edit_serialize(&vm, NULL), 0);
	ck_assert_uint_eq(vm.memory_mib, 512);
	ck_assert_ptr_null(strstr(vm.text, "currentMemory"));
}
END_TEST

START_TEST(disks_and_cds_get_targets_of_their_own)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};

	ck_assert_int_eq(vrms_builder_open(&vm,
					   &(struct vrms_builder_model){"w", "kvm", "x86_64", "q35",
									.memory_mib = 64,
									.cpu_count = 1},
					   NULL),
			 0);
	vrms_builder_add_disk(&vm, &(struct vrms_xml_edit_disk){"/dev/x", "raw", .is_device = true},
			      true);
	vrms_builder_add_disk(&vm, &(struct vrms_xml_edit_disk){"/cd", "raw", .is_cdrom = true},
			      true);
	ck_assert_int_eq(vrms_xml_edit_serialize(&vm, NULL), 0);
	ck_assert_str_eq(vm.domain->drives[0].type, "block");
	ck_assert_str_eq(vm.domain->drives[1].target, "sdb");
	ck_assert(!vrms_xml_edit_owns_disk(&vm.domain->drives[1]));
}
END_TEST

START_TEST(windows_on_kvm_is_enlightened_and_its_card_keeps_its_vlan_and_port)
{
	struct vrms_xml_edit vm VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	const struct vrms_builder_model model = {
	    "w", "kvm", "x86_64", "q35", .memory_mib = 4096, .cpu_count = 2, .is_windows = true};

	ck_assert_int_eq(vrms_builder_open(&vm, &model, NULL), 0);
	vrms_builder_add_disk(&vm, &(struct vrms_xml_edit_disk){"/x", "raw"}, false);
	xmlNode *card = vrms_builder_add_card(&vm, true);

	ck_assert_int_eq(vrms_builder_connect_card(card, "br0,vlan=20", NULL), 0);
	vrms_pci_place_all(&vm);
	ck_assert_ptr_nonnull(vrms_xml_search(card, "source", "bridge", "br0"));
	ck_assert_ptr_nonnull(vrms_xml_search(card, "tag", "id", "20"));
	ck_assert_ptr_nonnull(vrms_xml_search(card, "address", "bus", "1"));
	ck_assert_ptr_nonnull(vrms_xml_search(vm.root, "stimer", "state", "on"));
	ck_assert_ptr_nonnull(vrms_xml_search(vm.root, "timer", "name", "hypervclock"));
}
END_TEST

UNIT_MAIN("cli_xml_edit", windows_on_kvm_is_enlightened_and_its_card_keeps_its_vlan_and_port,
	  a_clone_has_nothing_of_the_first_but_what_is_shared,
	  sizes_change_only_where_nothing_else_depends_on_them,
	  disks_and_cds_get_targets_of_their_own)
