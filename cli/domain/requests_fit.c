/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that report whether a domain fits this host (cluster/vm_fit.h), and which machine
 * type a new one gets. */
#include <libvirt/virterror.h>
#include <limits.h>
#include <sys/stat.h>

#include "cli/volume/peers.h"
#include "cli/domain/xml_edit.h"
#include "cli/domain/requests.h"
#include "cli/domain/writers.h"
#include "cluster/vm_fit.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/entropy.h"
#include "common/file.h"
#include "common/format.h"
#include "common/xml_read.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/local_path.h"
#include "common/host.h"
#include "common/word_list.h"
#include "quorum/api/ipc.h"

enum { BRIDGE_VLANS_SINCE = 11000000 }; /* libvirt 11.0 */

static void add_problem(struct vrms_request_call *call, const char *kind, const char *text)
{
	json_t *message = vrms_json_message("%s", text);

	json_object_set(vrms_field_need(call->answer, "lacks", json_object), kind, message);
	json_array_append_new(json_object_get(call->answer, "problems"), message);
}

static int list_volumes(const char *group, json_t **ret_volumes, struct vrms_error *error)
{
	json_auto_t *request = json_pack("{ss ss}", "verb", "volumes", "group", group);

	return vrms_peers_answer(request, ret_volumes, error);
}

/* Returns whether vrmsd makes the item the same on all hosts (cluster/firmware_state.h). */
static bool is_carried(const char *xml, const struct vrms_item *item)
{
	struct vrms_firmware_files files;
	json_auto_t *status = NULL;

	return vrms_firmware_files_read(xml, &files) &&
	       (item->is_default || strcmp(item->name, files.nvram.text) == 0) &&
	       vrms_ipc_ask(json_pack("{ss}", "command", "status"), &status,
			    &(struct vrms_error){""}) == 0;
}

json_t *vrms_request_local_identity(const char *path)
{
	char there[PATH_MAX], boot[VRMS_BOOT_ID_BYTES] = "";
	struct stat status = {0};

	if (!vrms_path_is_local(path)) {
		return NULL;
	}
	vrms_path_find_existing(path, there, &status);
	unsigned int salt = vrms_host_boot_id(boot, NULL) < 0 ? vrms_entropy() : 0;

	return vrms_json_message("%.36s %x %jx %jx", boot, salt, (uintmax_t)status.st_dev,
				 (uintmax_t)status.st_ino);
}

static void note_if_local(struct vrms_request_call *call, const struct vrms_item *item)
{
	json_auto_t *identity =
	    item->use == VRMS_USE_WRITE ? vrms_request_local_identity(item->name) : NULL;

	if (identity == NULL) {
		return;
	}
	if (item->kind == VRMS_ITEM_DISK || item->kind == VRMS_ITEM_DATA_FILE) {
		json_object_set(json_object_get(call->answer, "unshared"), item->name, identity);
	} else if (item->kind == VRMS_ITEM_NVRAM || item->kind == VRMS_ITEM_TPM_STATE) {
		if (is_carried(vrms_field_text(call->request, "xml"), item)) {
			json_string_set(identity, "vrmsd");
		}
		json_object_set_new(json_object_get(call->answer, "state"), item->name,
				    json_pack("{ss sO}", "what", item->what, "identity", identity));
	}
}

static const char *kind_of_problem(const struct vrms_item *item)
{
	if (item->kind == VRMS_ITEM_ENDPOINT || item->kind == VRMS_ITEM_DEVICE) {
		return "device";
	}
	return item->kind >= VRMS_ITEM_NETWORK ? "network" : "disk";
}

static int check_items(struct vrms_request_call *call, const char *xml)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	const struct vrms_fit_host host = {call->connection,
					   list_volumes,
					   json_object_get(call->request, "planned"),
					   vrms_field_true(call->request, "afar"),
					   vrms_field_true(call->request, "start_resources"),
					   xml};
	int rc = vrms_fit_read(&host, xml, &inventory, call->error);

	VRMS_EACH_ITEM (item, &inventory) {
		struct vrms_error why;
		int found = vrms_fit_check_item(&host, &inventory, item, &why);

		if (found < 0) {
			add_problem(call, kind_of_problem(item), why.text);
		} else if (found > 0) {
			note_if_local(call, item);
		} else if (item->kind == VRMS_ITEM_DISK && item->is_optional && item->error < 0) {
			vrms_field_push(call->answer, "left_out",
					vrms_json_message("%s", item->name));
		}
	}
	if (vrms_field_true(call->request, "writers")) {
		vrms_writers_report(&inventory, call->answer);
	}
	return rc;
}

/* Returns the definition of one of libvirt's networks, or NULL. */
static xmlDoc *read_network(virConnectPtr connection, const char *name)
{
	virNetworkPtr network = name == NULL ? NULL : virNetworkLookupByName(connection, name);

	if (network == NULL) {
		return NULL;
	}
	char *text VRMS_CLEANUP(vrms_freep) = virNetworkGetXMLDesc(network, 0);

	virNetworkFree(network);
	return vrms_xml_parse(text);
}

/* An older libvirt refuses a tag on a Linux bridge, but only at the start
 * (virDomainActualNetDefValidate()).  A bridge that does not filter ignores the tags of its ports.
 * Open vSwitch, which has a <virtualport>, needs neither. */
static void check_vlan(struct vrms_request_call *call, const xmlNode *card)
{
	const xmlNode *source = vrms_xml_child(card, "source");
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    read_network(call->connection, vrms_xml_get(source, "network"));
	const xmlNode *network = xmlDocGetRootElement(document);
	const char *bridge = vrms_xml_get(vrms_xml_child(network, "bridge"), "name")
				 ?: vrms_xml_get(source, "bridge");
	unsigned long version = 0;

	if (bridge == NULL || vrms_xml_child(card, "virtualport") != NULL ||
	    vrms_xml_search(network, "virtualport", "type", "openvswitch") != NULL) {
		return;
	}
	char *filters VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(PATH_MAX, "/sys/class/net/%s/bridge/vlan_filtering", bridge);

	if (virConnectGetLibVersion(call->connection, &version) == 0 &&
	    version < BRIDGE_VLANS_SINCE) {
		add_problem(call, "network",
			    vrms_format("a VLAN on the bridge %s needs libvirt 11.0", bridge).text);
	} else if (!vrms_field_true(call->request, "afar") && !vrms_starts_with(filters, "1")) {
		add_problem(
		    call, "network",
		    vrms_format("a VLAN on the bridge %s needs vlan_filtering", bridge).text);
	}
}

/* A domain that runs on this host has its pages already, so it needs no free ones. */
static void check_pages(struct vrms_request_call *call, const struct vrms_xml_edit *definition)
{
	struct vrms_error why;
	json_auto_t *taken = json_object();

	json_object_update(taken, json_object_get(call->request, "taken_pages"));
	int rc = vrms_fit_check_pages("", definition->root, taken, &why);

	if (json_object_size(taken) > 0) {
		json_object_set(call->answer, "taken_pages", taken);
	}
	if (rc == -ENODEV) {
		add_problem(call, "pages", why.text);
	}
	if (rc != -ENOSPC) {
		return;
	}
	virDomainPtr domain = virDomainLookupByName(call->connection, definition->domain->name);

	if (domain == NULL || virDomainIsActive(domain) != 1) {
		vrms_field_set_text(vrms_field_need(call->answer, "lacks", json_object),
				    "free_pages", why.text);
	}
	if (domain != NULL) {
		virDomainFree(domain);
	}
}

/* Only the QEMU driver has UEFI variables and a TPM's state, and knows these flags. */
int vrms_request_undefine(virDomainPtr domain)
{
	bool is_qemu = strcmp(virConnectGetType(virDomainGetConnect(domain)) ?: "", "QEMU") == 0;

	return virDomainUndefineFlags(domain, is_qemu ? VIR_DOMAIN_UNDEFINE_KEEP_NVRAM |
							    VIR_DOMAIN_UNDEFINE_KEEP_TPM
						      : 0);
}

/* libvirt passes any model of a card on to QEMU (qemuBuildNicDevProps()), which fails at the start.
 * Returns such a model, or NULL. */
static const char *find_unknown_card(const struct vrms_xml_edit *definition)
{
	const struct vrms_child_spec spec = {.argv =
						 VRMS_ARGV("qemu-system-x86_64", "-device", "help"),
					     .timeout_ms = 5000};
	struct vrms_child_result devices VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *emulator = vrms_xml_text(vrms_xml_child(definition->devices, "emulator")),
		   *arch =
		       vrms_xml_get(vrms_xml_child(vrms_xml_child(definition->root, "os"), "type"),
				    "arch");

	if (!vrms_text_has_word("kvm qemu", " ", vrms_xml_get(definition->root, "type") ?: "") ||
	    !vrms_text_has_word("x86_64 i686", " ", arch ?: "x86_64") ||
	    !vrms_starts_with(emulator ?: "/usr/bin/", "/usr/bin/")) {
		return NULL;
	}
	VRMS_XML_FOR_EACH (card, definition->devices, "interface") {
		const char *model = vrms_xml_get(vrms_xml_child(card, "model"), "type");

		if (strcasecmp(model ?: "virtio", "virtio") == 0 ||
		    strcasecmp(model, "virtio-transitional") == 0 ||
		    strcasecmp(model, "virtio-non-transitional") == 0 ||
		    vrms_xml_has(card, "type", "hostdev")) {
			continue;
		}
		if ((devices.output != NULL || vrms_child_run(&spec, &devices, NULL) == 0) &&
		    strstr(devices.output, "\"virtio-net-pci\"") != NULL &&
		    strcasestr(devices.output, vrms_format("\"%s\"", model).text) == NULL) {
			return model;
		}
	}
	return NULL;
}

/* libvirt has no call that only validates.  But it refuses a line feed in a domain's name only
 * after it has parsed and validated all the rest (qemuDomainDefineXMLFlags() of 9.0 and 11.3), so
 * such a name gets the checks of "virsh define" without defining anything. */
static void validate(struct vrms_request_call *call, struct vrms_xml_edit *definition)
{
	const char *model = find_unknown_card(definition);

	if (model != NULL) {
		json_object_set_new(call->answer, "invalid",
				    vrms_json_message("QEMU has no network card of the model '%s'",
						      model));
		return;
	}
	vrms_xml_set_text(vrms_xml_child(definition->root, "name"), "vrms\nvalidation");
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print_document(definition->document, VRMS_XML_UTF8));
	virDomainPtr domain = virDomainDefineXML(call->connection, text);
	const char *message = virGetLastErrorMessage();

	if (domain != NULL || (virGetLastErrorCode() == VIR_ERR_XML_DETAIL &&
			       strchrnul(message, '\n') == message + strlen(message) - 1 &&
			       strstr(message, "name") != NULL)) {
		vrms_field_set_bool(call->answer, "valid", true);
	} else {
		json_object_set_new(call->answer, "invalid", vrms_json_message("%s", message));
	}
	if (domain != NULL) {
		(void)vrms_request_undefine(domain);
		virDomainFree(domain);
	}
}

int vrms_request_fit(struct vrms_request_call *call)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_xml_edit_open(&definition, vrms_field_text(call->request, "xml"),
				    "definition", call->error);
	char *machine VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why;

	if (rc < 0) {
		return rc;
	}
	json_object_update_new(call->answer,
			       json_pack("{s[] s{} s{}}", "problems", "unshared", "state"));
	rc = check_items(call, definition.text);
	if (rc < 0) {
		return rc;
	}
	VRMS_XML_FOR_EACH (card, definition.devices, "interface") {
		if (vrms_xml_child(card, "vlan") != NULL) {
			check_vlan(call, card);
		}
	}
	rc = vrms_fit_check_machine(call->connection, definition.root, &machine, &why);
	if (rc < 0) {
		add_problem(call, rc == -ENOTSUP ? "cpu" : "machine", why.text);
	}
	vrms_field_set_text(call->answer, "machine", machine);
	if (vrms_fit_check_memory(call->connection, definition.memory_mib, &why) < 0) {
		add_problem(call, "machine", why.text);
	}
	if (!vrms_field_true(call->request, "afar")) {
		check_pages(call, &definition);
	}
	if (vrms_field_true(call->request, "validate")) {
		validate(call, &definition);
	}
	if (vrms_field_has(call->answer, "invalid") &&
	    !vrms_field_has(json_object_get(call->answer, "lacks"), "machine")) {
		add_problem(call, "machine", vrms_field_text(call->answer, "invalid"));
	}
	return 0;
}

/* Turns the host-model of the domain capabilities into a <cpu>, as "virsh hypervisor-cpu-baseline"
 * does. */
static void report_host_cpu(struct vrms_request_call *call, const xmlNode *capabilities)
{
	xmlNode *mode =
	    vrms_xml_find(vrms_xml_child(capabilities, "cpu"), "mode", "name", "host-model");

	if (vrms_xml_child(mode, "model") != NULL) {
		xmlNodeSetName(mode, BAD_CAST "cpu");
		char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(mode, 0);

		vrms_field_set_text(call->answer, "cpu", text);
	}
}

static int report_common_cpu(struct vrms_request_call *call, const char *type, const json_t *cpus)
{
	const char **texts = vrms_xcalloc(json_array_size(cpus) + 1, sizeof(*texts));
	unsigned int count = 0;

	VRMS_EACH (cpu, cpus) {
		texts[count++] = json_string_value(cpu) ?: "";
	}
	char *common VRMS_CLEANUP(vrms_freep) =
	    virConnectBaselineHypervisorCPU(call->connection, NULL, NULL, "q35", type, texts, count,
					    VIR_CONNECT_BASELINE_CPU_MIGRATABLE);

	free(texts);
	if (common == NULL) {
		return vrms_error_set(call->error, -ENOTSUP, "%s", virGetLastErrorMessage());
	}
	vrms_field_set_text(call->answer, "cpu", common);
	return 0;
}

static void report_machines(struct vrms_request_call *call)
{
	char *text VRMS_CLEANUP(vrms_freep) = virConnectGetCapabilities(call->connection);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	const xmlNode *arch = vrms_xml_search(xmlDocGetRootElement(document), "arch", "name",
					      vrms_field_text(call->answer, "arch"));

	VRMS_XML_FOR_EACH (machine, arch, "machine") {
		vrms_field_push(call->answer, "machines", json_string(vrms_xml_text(machine)));
	}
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
	if (rc == 0 && vrms_field_has(call->request, "cpus")) {
		return report_common_cpu(call, type, json_object_get(call->request, "cpus"));
	}
	report_host_cpu(call, root);
	report_machines(call);
	return rc;
}
