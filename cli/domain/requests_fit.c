/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that check whether this host has a domain's disks, networks, machine type and CPU.
 */
#include <libgen.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <linux/magic.h>
#include <net/if.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "cli/volume/peers.h"
#include "cli/domain/xml_edit.h"
#include "cli/domain/requests.h"
#include "common/xml_read.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "common/host.h"

#define PROBLEM(call, kind, ...) add_problem(call, kind, vrms_json_message(__VA_ARGS__))

enum { ZFS_MAGIC = 0x2fc12fc1 };

static void add_problem(struct vrms_request_call *call, const char *kind, json_t *message)
{
	json_object_set(vrms_field_need(call->answer, "lacks", json_object), kind, message);
	json_array_append_new(json_object_get(call->answer, "problems"), message);
}

static bool is_on_local_file_system(const char *path)
{
	static const uint32_t kinds[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC,       BTRFS_SUPER_MAGIC,
					 TMPFS_MAGIC,      OVERLAYFS_SUPER_MAGIC, ZFS_MAGIC};
	struct statfs system;
	bool is_known = statfs(path, &system) == 0;

	for (size_t i = 0; is_known && i < VRMS_COUNT_OF(kinds); i++) {
		if ((uint32_t)system.f_type == kinds[i]) {
			return true;
		}
	}
	return false;
}

/* A volume has a device node only where its VM runs, so LVM's metadata is checked instead.  Each
 * group is read once, because vrms doctor checks all VMs in one process. */
static void check_volume(struct vrms_request_call *call, const char *path, const struct vrms_lv *lv,
			 bool is_planned)
{
	static json_t *groups;
	struct vrms_error error;

	groups = groups ?: json_object();
	json_t *volumes = json_object_get(groups, lv->group);

	if (volumes == NULL) {
		json_auto_t *request = json_pack("{ss ss}", "verb", "volumes", "group", lv->group);

		if (vrms_peers_answer(request, &volumes, &error) < 0) {
			volumes = vrms_json_message("%s", error.text);
		}
		json_object_set_new(groups, lv->group, volumes);
	}
	const json_t *volume = json_object_get(volumes, path);

	if (json_is_string(volumes)) {
		PROBLEM(call, "disk", "volume %s: %s", path, json_string_value(volumes));
	} else if (!is_planned && !vrms_field_is(volume, "tag", VRMS_LV_READY)) {
		PROBLEM(call, "disk", "volume %s is missing, removed, or not made by VRMS", path);
	} else if (vrms_field_true(volume, "partial")) {
		PROBLEM(call, "disk", "a LUN of the volume %s is missing", path);
	}
}

static void check_path(struct vrms_request_call *call, const char *what, const char *path,
		       bool is_own)
{
	char copy[PATH_MAX], boot[VRMS_BOOT_ID_BYTES] = "";
	struct stat status;

	if (path == NULL || path[0] != '/') {
		return;
	}
	snprintf(copy, sizeof(copy), "%s", path);
	bool is_planned = json_object_get(json_object_get(call->request, "planned"), path) != NULL;
	const char *there = is_planned ? dirname(copy) : path;
	struct vrms_lv lv;

	if (vrms_lv_read(path, &lv, NULL) == 0) {
		check_volume(call, path, &lv, is_planned);
	} else if (stat(there, &status) < 0) {
		PROBLEM(call, "disk", "%s %s: %s", is_planned ? "folder" : what, there,
			strerror(errno));
	} else if (is_own && (is_planned || S_ISREG(status.st_mode)) &&
		   is_on_local_file_system(there)) {
		unsigned int salt = vrms_host_boot_id(boot, NULL) < 0 ? arc4random() : 0;

		json_object_set_new(json_object_get(call->answer, "unshared"), path,
				    vrms_json_message("%.36s %x %jx %jx", boot, salt,
						      (uintmax_t)status.st_dev,
						      (uintmax_t)status.st_ino));
	}
}

static void check_host(struct vrms_request_call *call, const struct vrms_xml_edit *definition)
{
	static const char *const files[] = {"kernel", "initrd", "loader"};
	const xmlNode *os = vrms_xml_child(definition->root, "os");

	for (size_t i = 0; i < definition->domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &definition->domain->drives[i];

		check_path(call, "disk", drive->path, vrms_xml_edit_owns_disk(definition, drive));
		for (char **below = drive->below; below != NULL && *below != NULL; below++) {
			check_path(call, "backing file", *below, false);
		}
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(files); i++) {
		check_path(call, files[i], vrms_xml_text(vrms_xml_child(os, files[i])), false);
	}
	VRMS_XML_FOR_EACH (at, definition->devices, "interface") {
		bool is_direct = vrms_xml_has(at, "type", "direct");
		const xmlNode *source = vrms_xml_child(at, "source");
		const char *name = vrms_xml_get(source, is_direct ? "dev" : "bridge");

		/* The bridge of one of libvirt's networks may have another name on each host. */
		if (name != NULL && vrms_xml_get(source, "network") == NULL &&
		    if_nametoindex(name) == 0) {
			PROBLEM(call, "network", "no %s %s",
				is_direct ? "network interface" : "bridge", name);
		}
	}
}

static void check_libvirt(struct vrms_request_call *call, const struct vrms_domain_xml *domain)
{
	bool is_started = vrms_field_true(call->request, "start_resources");

	for (size_t i = 0; i < domain->networks.count; i++) {
		virNetworkPtr network =
		    virNetworkLookupByName(call->connection, domain->networks.items[i]);

		if (network == NULL || (!is_started && virNetworkIsActive(network) != 1)) {
			PROBLEM(call, "network", "libvirt has no active network %s",
				domain->networks.items[i]);
		}
		if (network != NULL) {
			virNetworkFree(network);
		}
	}
	for (size_t i = 0; i < domain->pools.count; i++) {
		virStoragePoolPtr pool =
		    virStoragePoolLookupByName(call->connection, domain->pools.items[i]);

		if (pool == NULL || (!is_started && virStoragePoolIsActive(pool) != 1)) {
			PROBLEM(call, "disk", "libvirt has no active storage pool %s",
				domain->pools.items[i]);
		}
		if (pool != NULL) {
			virStoragePoolFree(pool);
		}
	}
}

/* libvirt compares a named CPU model with the host's only under KVM, and not with check='none'
 * (qemuProcessUpdateGuestCPU).  qemu64 starts everywhere, although it lists AMD's feature "svm". */
static bool is_cpu_checked(const struct vrms_xml_edit *definition, const xmlNode *cpu)
{
	return strcmp(definition->domain->type, "kvm") == 0 &&
	       !vrms_xml_has(cpu, "check", "none") &&
	       strcmp(vrms_xml_text(vrms_xml_child(cpu, "model")), "qemu64") != 0;
}

static void check_machine_type(struct vrms_request_call *call,
			       const struct vrms_xml_edit *definition)
{
	const xmlNode *os = vrms_xml_child(vrms_xml_child(definition->root, "os"), "type");
	const xmlNode *cpu = vrms_xml_child(definition->root, "cpu");
	const char *emulator = vrms_xml_text(vrms_xml_child(definition->devices, "emulator"));
	const char *model = vrms_xml_text(vrms_xml_child(cpu, "model"));
	const char *arch = vrms_xml_get(os, "arch"), *machine_type = vrms_xml_get(os, "machine");
	const char *type = definition->domain->type;
	char *capabilities VRMS_CLEANUP(vrms_freep) =
	    virConnectGetDomainCapabilities(call->connection, emulator, arch, machine_type, type,
					    0);
	char listed[128];

	if (capabilities == NULL && virGetLastErrorCode() != VIR_ERR_NO_SUPPORT) {
		PROBLEM(call, "machine", "%s", virGetLastErrorMessage());
	}
	if (capabilities == NULL || model == NULL ||
	    strcmp(vrms_xml_get(cpu, "mode") ?: "custom", "custom") != 0) {
		return;
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(cpu, 0);

	snprintf(listed, sizeof(listed), ">%s</model>", model);
	if (strstr(capabilities, listed) == NULL) {
		PROBLEM(call, "cpu", "QEMU does not know the processor %s", model);
	} else if (is_cpu_checked(definition, cpu) && text != NULL &&
		   virConnectCompareHypervisorCPU(call->connection, emulator, arch, machine_type,
						  type, text,
						  VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE) < 0) {
		PROBLEM(call, "cpu", "processor %s: %s", model, virGetLastErrorMessage());
	}
}

int vrms_request_fit(struct vrms_request_call *call)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_xml_edit_open(&definition, vrms_field_text(call->request, "xml"),
				    "definition", call->error);
	virNodeInfo node;

	if (rc < 0) {
		return rc;
	}
	json_object_update_new(call->answer, json_pack("{s[] s{}}", "problems", "unshared"));
	if (!vrms_field_true(call->request, "afar")) {
		check_host(call, &definition);
	}
	check_libvirt(call, definition.domain);
	check_machine_type(call, &definition);
	if (virNodeGetInfo(call->connection, &node) == 0 &&
	    node.memory / 1024 < definition.memory_mib) {
		PROBLEM(call, "machine", "the host has only %lu MiB of memory", node.memory / 1024);
	}
	return 0;
}

/* The answer has the machine type with its version, because the meaning of "q35" alone changes with
 * QEMU's version and so from host to host. */
int vrms_request_model(struct vrms_request_call *call)
{
	const char *type = json_string_value(json_object_get(call->request, "type"));
	char *capabilities VRMS_CLEANUP(vrms_freep) =
	    virConnectGetDomainCapabilities(call->connection, NULL, NULL, "q35", type, 0);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;

	if (capabilities == NULL) {
		return vrms_error_set(
		    call->error, -ENOTSUP,
		    "libvirt offers no q35 machine (%s); describe the VM in a file",
		    virGetLastErrorMessage());
	}
	int rc = vrms_xml_read(capabilities, strlen(capabilities), "domain capabilities", &document,
			       call->error);
	const xmlNode *root = xmlDocGetRootElement(document);

	vrms_field_set_text(call->answer, "type", vrms_xml_text(vrms_xml_child(root, "domain")));
	vrms_field_set_text(call->answer, "arch", vrms_xml_text(vrms_xml_child(root, "arch")));
	vrms_field_set_text(call->answer, "machine",
			    vrms_xml_text(vrms_xml_child(root, "machine")));
	return rc;
}
