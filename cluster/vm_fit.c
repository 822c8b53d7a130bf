/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/vm_fit.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/stat.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/file.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/qemu_user.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"

/* A volume has a device node only where its VM runs, so LVM's metadata is checked instead.  Each
 * group is read once, because vrms doctor checks all VMs in one process. */
static int check_volume(const struct vrms_fit_host *host, const char *path,
			const struct vrms_lv *lv, bool is_planned, struct vrms_error *error)
{
	static json_t *groups;
	struct vrms_error why;

	groups = groups ?: json_object();
	json_t *volumes = json_object_get(groups, lv->group);

	if (volumes == NULL) {
		if (host->list_volumes(lv->group, &volumes, &why) < 0) {
			volumes = json_string_nocheck(why.text);
		}
		json_object_set_new(groups, lv->group, volumes);
	}
	const json_t *volume = json_object_get(volumes, path);

	if (json_is_string(volumes)) {
		return vrms_error_set(error, -ENODEV, "volume %s: %s", path,
				      json_string_value(volumes));
	}
	if (!is_planned && !vrms_field_is(volume, "tag", VRMS_LV_READY)) {
		return vrms_error_set(error, -ENODEV,
				      "volume %s is missing, removed, or not made by VRMS", path);
	}
	if (vrms_field_true(volume, "partial")) {
		return vrms_error_set(error, -ENODEV, "a LUN of the volume %s is missing", path);
	}
	return 0;
}

/* libvirt itself opens some files, and the sockets and logs of a domain. */
static int check_access(const struct vrms_fit_host *host, const struct vrms_item *item,
			struct vrms_error *error)
{
	static const char *const of_libvirt[] = {"script", "program", "lease file",
						 "template of the UEFI variables"};
	bool is_opened_by_qemu =
	    item->kind <= VRMS_ITEM_NVRAM ||
	    (item->kind == VRMS_ITEM_FILE && !VRMS_WORD_LIST_HAS(of_libvirt, item->what));

	if (is_opened_by_qemu && !item->is_default &&
	    vrms_qemu_user_check(host->xml, item->name, item->use != VRMS_USE_READ, error) < 0) {
		return -ENODEV;
	}
	return 0;
}

/* A file that is yet to be created needs only its folder, and libvirt makes its own folders. */
static int check_path(const struct vrms_fit_host *host, const struct vrms_item *item,
		      struct vrms_error *error)
{
	bool is_planned = vrms_field_has(host->planned, item->name);
	const char *slash = strrchr(item->name, '/') ?: item->name;
	char folder[PATH_MAX];
	struct stat status;
	struct vrms_lv lv;

	snprintf(folder, sizeof(folder), "%.*s", (int)(slash - item->name) ?: 1, item->name);
	json_auto_t *volume = vrms_lv_of_item(item);

	if (volume != NULL && vrms_lv_read(json_string_value(volume), &lv, NULL) == 0) {
		return check_volume(host, json_string_value(volume), &lv, is_planned, error);
	}
	if (item->error < 0 && !is_planned && !item->is_created) {
		return vrms_error_set(error, -ENOENT, "%s %s: %s", item->what, item->name,
				      strerror(-item->error));
	}
	if (item->error < 0 && !item->is_default && stat(folder, &status) < 0) {
		return vrms_error_set(error, -ENODEV, "directory %s: %s", folder, strerror(errno));
	}
	if (item->header_error == -EBADMSG || item->header_error == -ELOOP) {
		return vrms_error_set(error, -ENODEV, "the backing chain of %s is damaged",
				      item->target);
	}
	return check_access(host, item, error) < 0 ? -ENODEV : 1;
}

/* Binding to port 0 takes no port away from anybody. */
static int check_address(const struct vrms_item *item, struct vrms_error *error)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found = NULL;
	char name[NI_MAXHOST];
	bool is_here = false;

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(item->name, " "), item->name);
	if (getaddrinfo(name, NULL, &hints, &found) == 0) {
		for (const struct addrinfo *at = found; at != NULL; at = at->ai_next) {
			int fd VRMS_CLEANUP(vrms_closep) =
			    socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

			is_here |= fd >= 0 && bind(fd, at->ai_addr, at->ai_addrlen) == 0;
		}
		freeaddrinfo(found);
	}
	if (!is_here) {
		return vrms_error_set(error, -ENODEV, "no address %s to listen on", name);
	}
	return 0;
}

/* ---- what libvirt has */

/* Returns 1 for an active pool, 0 for an inactive one, and -1 when there is none. */
static int pool_state(virConnectPtr connection, const char *name)
{
	virStoragePoolPtr pool = virStoragePoolLookupByName(connection, name);
	int state = pool == NULL ? -1 : virStoragePoolIsActive(pool);

	if (pool != NULL) {
		virStoragePoolFree(pool);
	}
	return state;
}

static int network_state(virConnectPtr connection, const char *name)
{
	virNetworkPtr network = virNetworkLookupByName(connection, name);
	int state = network == NULL ? -1 : virNetworkIsActive(network);

	if (network != NULL) {
		virNetworkFree(network);
	}
	return state;
}

static bool lacks_filter(virConnectPtr connection, const char *name)
{
	virNWFilterPtr filter = virNWFilterLookupByName(connection, name);

	return filter == NULL ? virGetLastErrorCode() == VIR_ERR_NO_NWFILTER
			      : virNWFilterFree(filter) < 0;
}

/* libvirt does not give the value of a private secret, nor say whether it has one. */
static bool lacks_secret(virConnectPtr connection, const char *name)
{
	char uuid[VRMS_UUID_TEXT_BYTES];
	virSecretPtr secret = vrms_uuid_normalise(name, uuid) == 0
				  ? virSecretLookupByUUIDString(connection, uuid)
				  : NULL;
	size_t bytes = 0;

	for (int type = VIR_SECRET_USAGE_TYPE_VOLUME;
	     secret == NULL && type <= VIR_SECRET_USAGE_TYPE_VTPM; type++) {
		secret = virSecretLookupByUsage(connection, type, name);
	}
	unsigned char *value = secret == NULL ? NULL : virSecretGetValue(secret, &bytes, 0);
	bool lacks = value == NULL && virGetLastErrorCode() == VIR_ERR_NO_SECRET;

	if (value != NULL) {
		explicit_bzero(value, bytes);
		free(value);
	}
	if (secret != NULL) {
		virSecretFree(secret);
	}
	return lacks;
}

static int check_in_libvirt(const struct vrms_fit_host *host, const struct vrms_item *item,
			    struct vrms_error *error)
{
	virConnectPtr connection = host->connection;
	int needed = host->starts_resources ? 0 : 1;

	if (item->kind == VRMS_ITEM_NETWORK && network_state(connection, item->name) < needed) {
		return vrms_error_set(error, -ENOENT, "libvirt has no active network %s",
				      item->name);
	}
	if (item->kind == VRMS_ITEM_POOL && pool_state(connection, item->name) < needed) {
		return vrms_error_set(error, -ENODEV, "libvirt has no active storage pool %s",
				      item->name);
	}
	if (item->kind == VRMS_ITEM_FILTER && lacks_filter(connection, item->name)) {
		return vrms_error_set(error, -ENODEV, "libvirt has no network filter %s",
				      item->name);
	}
	if (item->kind == VRMS_ITEM_SECRET && lacks_secret(connection, item->name)) {
		return vrms_error_set(error, -ENODEV, "libvirt lacks the secret %s or its value",
				      item->name);
	}
	return 0;
}

/* libvirt knows a volume that another host has created only after a refresh of the pool, and does
 * not refresh it for a start (virDomainDiskTranslateSourcePool()). */
static int find_volume(void *connection, const char *name, const char *volume,
		       char ret_path[PATH_MAX])
{
	if (vrms_inventory_find_volume(connection, name, volume, ret_path) == 0) {
		return 0;
	}
	virStoragePoolPtr pool = virStoragePoolLookupByName(connection, name);

	if (pool != NULL) {
		(void)virStoragePoolRefresh(pool, 0);
		virStoragePoolFree(pool);
	}
	return vrms_inventory_find_volume(connection, name, volume, ret_path);
}

int vrms_fit_read(const struct vrms_fit_host *host, const char *xml,
		  struct vrms_inventory *inventory, struct vrms_error *error)
{
	const struct vrms_inventory_host here = {find_volume, host->connection,
						 vrms_lv_read_header};

	return vrms_inventory_read(inventory, xml, "definition", host->is_afar ? NULL : &here,
				   error);
}

int vrms_fit_check_item(const struct vrms_fit_host *host, const struct vrms_inventory *inventory,
			const struct vrms_item *item, struct vrms_error *error)
{
	int rc = check_in_libvirt(host, item, error);

	if (rc < 0 || host->is_afar) {
		return rc;
	}
	if (item->is_optional) { /* libvirt leaves it out only if it is missing. */
		return item->error < 0 ? 0 : check_access(host, item, error);
	}
	const struct vrms_item *pool = vrms_inventory_find(inventory, VRMS_ITEM_POOL, item->target);

	/* The volumes of an inactive pool cannot be seen. */
	if (item->error < 0 && item->target[0] != '\0' && pool != NULL &&
	    pool_state(host->connection, pool->name) != 1) {
		return 0;
	}
	if (item->kind == VRMS_ITEM_INTERFACE && !item->is_created &&
	    if_nametoindex(item->name) == 0) {
		return vrms_error_set(error, -ENOENT, "no %s %s", item->what, item->name);
	}
	if (item->kind <= VRMS_ITEM_DEVICE && (item->name[0] == '/' || item->error < 0)) {
		return check_path(host, item, error);
	}
	return item->kind == VRMS_ITEM_LISTEN ? check_address(item, error) : 0;
}

/* ---- the machine type and the CPU */

/* libvirt compares a named CPU model with the host's only under KVM, and not with check='none'
 * (qemuProcessUpdateGuestCPU).  qemu64 starts everywhere, although it lists AMD's feature "svm". */
static bool is_cpu_checked(const xmlNode *domain, const xmlNode *cpu)
{
	return vrms_xml_has(domain, "type", "kvm") && !vrms_xml_has(cpu, "check", "none") &&
	       strcmp(vrms_xml_text(vrms_xml_child(cpu, "model")), "qemu64") != 0;
}

/* The XML of a running EPYC guest requires "topoext".  QEMU always allows that feature, but leaves
 * it out of the host's model with which libvirt compares (no_autoenable_flags in
 * target/i386/cpu.c). */
static char *print_for_comparison(const xmlNode *cpu)
{
	xmlNode *copy = VRMS_ALLOCATED(xmlDocCopyNode((xmlNode *)cpu, cpu->doc, 1));

	vrms_xml_remove(vrms_xml_find(copy, "feature", "name", "topoext"));
	char *text = vrms_xml_print(copy, 0);

	xmlFreeNode(copy);
	return text;
}

int vrms_fit_check_machine(virConnectPtr connection, const xmlNode *domain, char **ret_machine,
			   struct vrms_error *error)
{
	const xmlNode *os = vrms_xml_child(vrms_xml_child(domain, "os"), "type");
	const xmlNode *cpu = vrms_xml_child(domain, "cpu");
	const char *emulator =
	    vrms_xml_text(vrms_xml_child(vrms_xml_child(domain, "devices"), "emulator"));
	const char *model = vrms_xml_text(vrms_xml_child(cpu, "model"));
	const char *arch = vrms_xml_get(os, "arch"), *machine_type = vrms_xml_get(os, "machine");
	const char *type = vrms_xml_get(domain, "type");
	char *capabilities VRMS_CLEANUP(vrms_freep) =
	    virConnectGetDomainCapabilities(connection, emulator, arch, machine_type, type, 0);
	char listed[128];
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(capabilities);

	*ret_machine =
	    vrms_xstrdup(vrms_xml_text(vrms_xml_child(xmlDocGetRootElement(document), "machine")));
	if (capabilities == NULL && virGetLastErrorCode() != VIR_ERR_NO_SUPPORT) {
		return vrms_error_set(error, -ENODEV, "%s", virGetLastErrorMessage());
	}
	if (capabilities == NULL || model == NULL ||
	    strcmp(vrms_xml_get(cpu, "mode") ?: "custom", "custom") != 0) {
		return 0;
	}
	char *text VRMS_CLEANUP(vrms_freep) = print_for_comparison(cpu);

	snprintf(listed, sizeof(listed), ">%s</model>", model);
	if (strstr(capabilities, listed) == NULL) {
		return vrms_error_set(error, -ENOTSUP, "QEMU does not know the processor %s",
				      model);
	}
	if (is_cpu_checked(domain, cpu) && text != NULL &&
	    virConnectCompareHypervisorCPU(connection, emulator, arch, machine_type, type, text,
					   VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE) < 0) {
		return vrms_error_set(error, -ENOTSUP, "processor %s: %s", model,
				      virGetLastErrorMessage());
	}
	return 0;
}

int vrms_fit_check_memory(virConnectPtr connection, uint64_t memory_mib, struct vrms_error *error)
{
	virNodeInfo node;

	if (virNodeGetInfo(connection, &node) == 0 && node.memory / 1024 < memory_mib) {
		return vrms_error_set(error, -ENODEV, "the host has only %lu MiB of memory",
				      node.memory / 1024);
	}
	return 0;
}
