/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that check whether this host has all that a domain needs: the items of its
 * inventory, its machine type and its CPU. */
#include <libvirt/virterror.h>
#include <limits.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/stat.h>

#include "cli/volume/peers.h"
#include "cli/domain/xml_edit.h"
#include "cli/domain/requests.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/xml_read.h"
#include "hypervisor/local_path.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "common/host.h"

#define PROBLEM(call, kind, ...) add_problem(call, kind, vrms_json_message(__VA_ARGS__))

static void add_problem(struct vrms_request_call *call, const char *kind, json_t *message)
{
	json_object_set(vrms_field_need(call->answer, "lacks", json_object), kind, message);
	json_array_append_new(json_object_get(call->answer, "problems"), message);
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

static void note_if_local(struct vrms_request_call *call, const struct vrms_item *item)
{
	char there[PATH_MAX], boot[VRMS_BOOT_ID_BYTES] = "";
	struct stat status = {0};

	if (item->use != VRMS_USE_WRITE || !vrms_path_is_local(item->name)) {
		return;
	}
	vrms_path_find_existing(item->name, there, &status);
	unsigned int salt = vrms_host_boot_id(boot, NULL) < 0 ? arc4random() : 0;
	json_auto_t *identity =
	    vrms_json_message("%.36s %x %jx %jx", boot, salt, (uintmax_t)status.st_dev,
			      (uintmax_t)status.st_ino);

	if (item->kind == VRMS_ITEM_DISK || item->kind == VRMS_ITEM_DATA_FILE) {
		json_object_set(json_object_get(call->answer, "unshared"), item->name, identity);
	} else if (item->kind == VRMS_ITEM_NVRAM || item->kind == VRMS_ITEM_TPM_STATE) {
		json_object_set_new(json_object_get(call->answer, "state"), item->name,
				    json_pack("{ss sO}", "what", item->what, "identity", identity));
	}
}

/* A file that is yet to be created needs only its folder, and libvirt makes its own folders. */
static void check_path(struct vrms_request_call *call, const struct vrms_item *item)
{
	const char *kind =
	    vrms_item_is_storage(item) || item->kind == VRMS_ITEM_DIRECTORY ? "disk" : "device";
	bool is_planned = vrms_field_has(json_object_get(call->request, "planned"), item->name);
	const char *slash = strrchr(item->name, '/') ?: item->name;
	char folder[PATH_MAX];
	struct stat status;
	struct vrms_lv lv;

	snprintf(folder, sizeof(folder), "%.*s", (int)(slash - item->name) ?: 1, item->name);
	json_auto_t *volume = vrms_lv_of_item(item);

	if (volume != NULL && vrms_lv_read(json_string_value(volume), &lv, NULL) == 0) {
		check_volume(call, json_string_value(volume), &lv, is_planned);
	} else if (item->error < 0 && !is_planned && !item->is_created) {
		PROBLEM(call, kind, "%s %s: %s", item->what, item->name, strerror(-item->error));
	} else if (item->error < 0 && !item->is_default && stat(folder, &status) < 0) {
		PROBLEM(call, kind, "directory %s: %s", folder, strerror(errno));
	} else if (item->header_error == -EBADMSG || item->header_error == -ELOOP) {
		PROBLEM(call, kind, "the backing chain of %s is damaged", item->target);
	} else {
		note_if_local(call, item);
	}
}

/* Binding to port 0 takes no port away from anybody. */
static void check_address(struct vrms_request_call *call, const struct vrms_item *item)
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
		PROBLEM(call, "network", "no address %s to listen on", name);
	}
}

static void check_on_host(struct vrms_request_call *call, const struct vrms_item *item)
{
	if (item->kind == VRMS_ITEM_INTERFACE) {
		if (!item->is_created && if_nametoindex(item->name) == 0) {
			PROBLEM(call, "network", "no %s %s", item->what, item->name);
		}
	} else if (item->kind == VRMS_ITEM_LISTEN) {
		check_address(call, item);
	} else if (item->kind <= VRMS_ITEM_DEVICE && (item->name[0] == '/' || item->error < 0)) {
		check_path(call, item);
	}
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

static void check_in_libvirt(struct vrms_request_call *call, const struct vrms_item *item)
{
	virConnectPtr connection = call->connection;
	int needed = vrms_field_true(call->request, "start_resources") ? 0 : 1;

	if (item->kind == VRMS_ITEM_NETWORK && network_state(connection, item->name) < needed) {
		PROBLEM(call, "network", "libvirt has no active network %s", item->name);
	} else if (item->kind == VRMS_ITEM_POOL && pool_state(connection, item->name) < needed) {
		PROBLEM(call, "disk", "libvirt has no active storage pool %s", item->name);
	} else if (item->kind == VRMS_ITEM_FILTER && lacks_filter(connection, item->name)) {
		PROBLEM(call, "network", "libvirt has no network filter %s", item->name);
	} else if (item->kind == VRMS_ITEM_SECRET && lacks_secret(connection, item->name)) {
		PROBLEM(call, "disk", "libvirt lacks the secret %s or its value", item->name);
	}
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

static int check_items(struct vrms_request_call *call, const char *xml)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	const struct vrms_inventory_host host = {find_volume, call->connection,
						 vrms_lv_read_header};
	bool is_here = !vrms_field_true(call->request, "afar");
	int rc =
	    vrms_inventory_read(&inventory, xml, "definition", is_here ? &host : NULL, call->error);

	VRMS_EACH_ITEM (item, &inventory) {
		const struct vrms_item *pool =
		    item->error < 0 && item->target[0] != '\0'
			? vrms_inventory_find(&inventory, VRMS_ITEM_POOL, item->target)
			: NULL;

		check_in_libvirt(call, item);
		/* The volumes of an inactive pool cannot be seen. */
		if (is_here && !item->is_optional &&
		    (pool == NULL || pool_state(call->connection, pool->name) == 1)) {
			check_on_host(call, item);
		}
	}
	return rc;
}

/* Only the QEMU driver has UEFI variables and a TPM's state, and knows these flags. */
int vrms_request_undefine(virDomainPtr domain)
{
	bool is_qemu = strcmp(virConnectGetType(virDomainGetConnect(domain)) ?: "", "QEMU") == 0;

	return virDomainUndefineFlags(domain, is_qemu ? VIR_DOMAIN_UNDEFINE_KEEP_NVRAM |
							    VIR_DOMAIN_UNDEFINE_KEEP_TPM
						      : 0);
}

/* libvirt has no call that only validates.  But it refuses a line feed in a domain's name only
 * after it has parsed and validated all the rest (qemuDomainDefineXMLFlags() of 9.0 and 11.3), so
 * such a name gets the checks of "virsh define" without defining anything. */
static void validate(struct vrms_request_call *call, struct vrms_xml_edit *definition)
{
	vrms_xml_set_text(vrms_xml_child(definition->root, "name"), "vrms\nvalidation");
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print_document(definition->document, VRMS_XML_UTF8));
	virDomainPtr domain = virDomainDefineXML(call->connection, text);
	const char *message = virGetLastErrorMessage();

	if (domain != NULL || (virGetLastErrorCode() == VIR_ERR_XML_DETAIL &&
			       strchrnul(message, '\n') == message + strlen(message) - 1 &&
			       strstr(message, "name") != NULL)) {
		json_object_set_new(call->answer, "valid", json_true());
	} else {
		json_object_set_new(call->answer, "invalid", vrms_json_message("%s", message));
	}
	if (domain != NULL) {
		(void)vrms_request_undefine(domain);
		virDomainFree(domain);
	}
}

/* ---- the machine type and the CPU */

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
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(capabilities);

	vrms_field_set_text(call->answer, "machine",
			    vrms_xml_text(
				vrms_xml_child(xmlDocGetRootElement(document), "machine")));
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
	json_object_update_new(call->answer,
			       json_pack("{s[] s{} s{}}", "problems", "unshared", "state"));
	rc = check_items(call, definition.text);
	if (rc < 0) {
		return rc;
	}
	check_machine_type(call, &definition);
	if (virNodeGetInfo(call->connection, &node) == 0 &&
	    node.memory / 1024 < definition.memory_mib) {
		PROBLEM(call, "machine", "the host has only %lu MiB of memory", node.memory / 1024);
	}
	if (vrms_field_true(call->request, "validate")) {
		validate(call, &definition);
	}
	if (vrms_field_has(call->answer, "invalid") &&
	    !vrms_field_has(json_object_get(call->answer, "lacks"), "machine")) {
		PROBLEM(call, "machine", "%s", vrms_field_text(call->answer, "invalid"));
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
