/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/guest/vm.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/format.h"
#include "lab/cluster/cluster.h"
#include "lab/node/iscsi.h"

struct agent_row {
	const char *text, *provider, *type, *resource;
};

static const struct agent_row agents[VRMS_LAB_AGENT_COUNT] = {
    [VRMS_LAB_AGENT_VRMS] = {"vrms", "vrms", "VirtualMachine", "ocf:vrms:VirtualMachine"},
    [VRMS_LAB_AGENT_HEARTBEAT] = {"heartbeat", "heartbeat", "VirtualDomain",
				  "ocf:heartbeat:VirtualDomain"},
};

/* What both agents are told.  --unsafe: the disks lie on a folder that all nodes share, which
 * libvirt cannot know.  Utilization is fixed in the CIB, so that runs can be compared. */
static const char *const lab_params[] = {
    "hypervisor=qemu:///system",
    "migration_transport=tcp",
    "migrate_options=--unsafe",
    "autoset_utilization_cpu=false",
    "autoset_utilization_hv_memory=false",
    "autoset_utilization_host_memory=false",
};

int vrms_lab_vm_name_check(const char *name, struct vrms_error *error)
{
	size_t length = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				     "0123456789-_.");

	/* The CIB wants an XML id: a letter first. */
	if (length == 0 || name[length] != '\0' || length > VRMS_LAB_VM_NAME_MAX ||
	    !isalpha((unsigned char)name[0])) {
		return vrms_error_set(error, -EINVAL,
				      "\"%s\" is not a VM's name (a letter, then letters, digits, "
				      "'-', '_', '.'; at most %d)",
				      name, VRMS_LAB_VM_NAME_MAX);
	}
	return 0;
}

int vrms_lab_agent_parse(const char *text, enum vrms_lab_agent *ret_agent, struct vrms_error *error)
{
	for (int agent = 0; agent < VRMS_LAB_AGENT_COUNT; agent++) {
		if (strcmp(text, agents[agent].text) == 0) {
			*ret_agent = (enum vrms_lab_agent)agent;
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL, "\"%s\" is not an agent (vrms, heartbeat)", text);
}

const char *vrms_lab_agent_resource(enum vrms_lab_agent agent)
{
	return agents[agent].resource;
}

static void add_memory(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	vrms_xml_set_text(vrms_xml_add(parent, "memory", "unit", "MiB", NULL),
			  vrms_format("%d", vm->memory_mib).text);
	vrms_xml_add_text(parent, "vcpu", "1");
}

static void add_os(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	xmlNode *os = vrms_xml_add(parent, "os", NULL);

	vrms_xml_set_text(vrms_xml_add(os, "type", "arch", "x86_64", "machine", "pc", NULL), "hvm");
	if (vm->guest == VRMS_GUEST_LINUX) {
		vrms_xml_add_text(os, "kernel", "/srv/guest/vmlinuz");
		vrms_xml_add_text(os, "initrd", "/srv/guest/initrd.gz");
		vrms_xml_add_text(os, "cmdline", "console=ttyS0 panic=1 quiet");
	}
	vrms_xml_add(vrms_xml_add(parent, "features", NULL), "acpi", NULL);
	xmlNode *cpu = vrms_xml_add(parent, "cpu", "mode", "custom", "match", "exact", NULL);

	vrms_xml_set_text(vrms_xml_add(cpu, "model", "fallback", "forbid", NULL), "qemu64");
}

/* A LUN, which QEMU connects to itself. */
static void add_network_disk(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	xmlNode *disk = vrms_xml_add(parent, "disk", "type", "network", "device", "disk", NULL);

	vrms_xml_add(disk, "driver", "name", "qemu", "type", "raw", "cache", "none", "error_policy",
		     "stop", "rerror_policy", "stop", NULL);
	xmlNode *source = vrms_xml_add(disk, "source", "protocol", "iscsi", "name",
				       vrms_format("%s/%d", vm->target, vm->lun).text, NULL);

	vrms_xml_add(source, "host", "name", VRMS_LAB_ISCSI_PORTAL, "port", "3260", NULL);
	vrms_xml_add(vrms_xml_add(source, "initiator", NULL), "iqn", "name",
		     vrms_format("iqn.2026-01.local.vrms-lab.vm:%s", vm->name).text, NULL);
	vrms_xml_add(disk, "target", "dev", "vda", "bus", "virtio", NULL);
}

/* Its session with the LUN gets the key of the node's guests. */
static void add_registration(xmlNode *parent)
{
	xmlNode *commandline = vrms_xml_add(parent, "qemu:commandline", "xmlns:qemu",
					    "http://libvirt.org/schemas/domain/qemu/1.0", NULL);

	vrms_xml_add(commandline, "qemu:env", "name", "LD_PRELOAD", "value",
		     VRMS_LIBEXECDIR "/iscsi-guest.so", NULL);
}

static void add_lease(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	xmlNode *lease = vrms_xml_add(parent, "lease", NULL);

	vrms_xml_add_text(lease, "lockspace", VRMS_LAB_LOCKSPACE);
	vrms_xml_add_text(lease, "key", vm->name);
	vrms_xml_add(lease, "target", "path", VRMS_LAB_LEASES, NULL);
}

static void add_disk(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	struct vrms_format path = vrms_format("/srv/disk/%s.raw", vm->name);
	xmlNode *disk = vrms_xml_add(parent, "disk", "type", "file", "device", "disk", NULL);

	vrms_xml_add(disk, "driver", "name", "qemu", "type", "raw", "cache", "none", "io",
		     "threads", "error_policy", "stop", "rerror_policy", "stop", NULL);
	vrms_xml_add(disk, "source", "file", vm->disk != NULL ? vm->disk : path.text, NULL);
	vrms_xml_add(disk, "target", "dev", "vda", "bus", "virtio", NULL);
}

/* The address comes from the UUID, so that it is the same at each start. */
static void add_card(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	xmlNode *card = vrms_xml_add(parent, "interface", "type", "bridge", NULL);
	struct vrms_format mac =
	    vrms_format("52:54:00:%.2s:%.2s:%.2s", vm->uuid, vm->uuid + 2, vm->uuid + 4);

	vrms_xml_add(card, "mac", "address", mac.text, NULL);
	vrms_xml_add(card, "source", "bridge", "guests", NULL);
	vrms_xml_add(card, "model", "type", "virtio", NULL);
	vrms_xml_add(card, "rom", "enabled", "no", NULL);
}

static void add_devices(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	xmlNode *devices = vrms_xml_add(parent, "devices", NULL);

	vrms_xml_add_text(devices, "emulator", "/usr/bin/qemu-system-x86_64");
	vrms_xml_add(devices, "controller", "type", "usb", "model", "none", NULL);
	vrms_xml_add(devices, "memballoon", "model", "none", NULL);
	if (vm->target != NULL) {
		add_network_disk(devices, vm);
	} else {
		add_disk(devices, vm);
	}
	if (vm->has_card) {
		add_card(devices, vm);
	}
	if (vm->has_lease) {
		add_lease(devices, vm);
	}
	xmlNode *serial = vrms_xml_add(devices, "serial", "type", "file", NULL);

	vrms_xml_add(serial, "source", "path", vrms_format("/srv/disk/%s.serial", vm->name).text,
		     "append", "on", NULL);
	vrms_xml_add(devices, "panic", "model", "isa", NULL);
	vrms_xml_add(devices, "watchdog", "model", "ib700", "action", "pause", NULL);
}

char *vrms_lab_vm_domain_xml(const struct vrms_lab_vm *vm)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_new("domain"));
	xmlNode *domain = xmlDocGetRootElement(document);

	vrms_xml_set(domain, "type", "qemu");
	vrms_xml_add_text(domain, "name", vm->name);
	vrms_xml_add_text(domain, "uuid", vm->uuid);
	add_memory(domain, vm);
	add_os(domain, vm);
	vrms_xml_add_text(domain, "on_poweroff", "destroy");
	vrms_xml_add_text(domain, "on_reboot", "restart");
	vrms_xml_add_text(domain, "on_crash", "preserve"); /* so that a panic can be seen */
	add_devices(domain, vm);
	if (vm->target != NULL) {
		add_registration(domain);
	}
	char *text = VRMS_ALLOCATED(vrms_xml_print(domain, VRMS_XML_INDENT));

	vrms_xappendf(&text, "\n");
	return text;
}

xmlNode *vrms_lab_add_set(xmlNode *parent, const char *kind, const char *owner, const char *suffix)
{
	struct vrms_format id = vrms_format("%s-%s", owner, suffix);

	return VRMS_ALLOCATED(vrms_xml_add(parent, kind, "id", id.text, NULL));
}

void vrms_lab_add_pair(xmlNode *set, const char *name, const char *value)
{
	struct vrms_format id = vrms_format("%s-%s", vrms_xml_get(set, "id") ?: "", name);

	vrms_xml_add(set, "nvpair", "id", id.text, "name", name, "value", value, NULL);
}

static bool is_overridden(const struct vrms_lab_vm *vm, const char *pair, size_t first)
{
	for (size_t i = first; i < vm->param_count; i++) {
		if (strncmp(pair, vm->params[i], strcspn(pair, "=") + 1) == 0) {
			return true;
		}
	}
	return false;
}

/* "name=value"; an empty value leaves the parameter out, and so does one of the same name in
 * vm->params from `first` on. */
static void add_param(xmlNode *parent, const struct vrms_lab_vm *vm, const char *pair, size_t first)
{
	char name[128];
	const char *value = strchr(pair, '=') + 1;

	snprintf(name, sizeof(name), "%.*s", (int)(value - pair - 1), pair);
	if (value[0] != '\0' && !is_overridden(vm, pair, first)) {
		vrms_lab_add_pair(parent, name, value);
	}
}

static void add_params(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	xmlNode *attributes = vrms_lab_add_set(parent, "instance_attributes", vm->name, "params");

	add_param(attributes, vm, vrms_format("config=/srv/vm/%s.xml", vm->name).text, 0);
	for (size_t i = 0; i < VRMS_COUNT_OF(lab_params); i++) {
		add_param(attributes, vm, lab_params[i], 0);
	}
	for (size_t i = 0; i < vm->param_count; i++) {
		add_param(attributes, vm, vm->params[i], i + 1);
	}
}

static void add_operation(xmlNode *parent, const struct vrms_lab_vm *vm, const char *name,
			  const char *interval, const char *timeout)
{
	vrms_xml_add(parent, "op", "id", vrms_format("%s-%s", vm->name, name).text, "name", name,
		     "interval", interval, "timeout", timeout, NULL);
}

static void add_operations(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	const char *deadline = vm->deadline != NULL ? vm->deadline : "90s";

	xmlNode *operations = vrms_xml_add(parent, "operations", NULL);

	add_operation(operations, vm, "start", "0", deadline);
	add_operation(operations, vm, "stop", "0", deadline);
	add_operation(operations, vm, "monitor", vm->monitor != NULL ? vm->monitor : "10s", "30s");
	add_operation(operations, vm, "migrate_to", "0", "120s");
	add_operation(operations, vm, "migrate_from", "0", "60s");
}

/* Gives a primitive or a template its agent, parameters and operations. */
static void describe_resource(xmlNode *parent, const struct vrms_lab_vm *vm)
{
	const struct agent_row *agent = &agents[vm->agent];

	vrms_xml_set(parent, "class", "ocf");
	vrms_xml_set(parent, "provider", agent->provider);
	vrms_xml_set(parent, "type", agent->type);
	add_params(parent, vm);
	add_operations(parent, vm);
}

char *vrms_lab_vm_template_xml(const struct vrms_lab_vm *vm)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_new("template"));
	xmlNode *template = xmlDocGetRootElement(document);

	vrms_xml_set(template, "id", vrms_format("%s-template", vm->name).text);
	describe_resource(template, vm);
	return VRMS_ALLOCATED(vrms_xml_print(template, VRMS_XML_INDENT));
}

static void fill_primitive(xmlNode *primitive, const struct vrms_lab_vm *vm)
{
	vrms_xml_set(primitive, "id", vm->name);
	if (vm->has_template) {
		vrms_xml_set(primitive, "template", vrms_format("%s-template", vm->name).text);
	} else {
		describe_resource(primitive, vm);
	}
	xmlNode *meta = vrms_lab_add_set(primitive, "meta_attributes", vm->name, "meta");
	xmlNode *sizes = vrms_lab_add_set(primitive, "utilization", vm->name, "utilization");

	vrms_lab_add_pair(meta, "allow-migrate", "true");
	vrms_lab_add_pair(sizes, "cpu", "1");
	vrms_lab_add_pair(sizes, "hv_memory", vrms_format("%d", vm->memory_mib).text);
}

char *vrms_lab_vm_primitive_xml(const struct vrms_lab_vm *vm)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_new("primitive"));
	xmlNode *primitive = xmlDocGetRootElement(document);

	fill_primitive(primitive, vm);
	return VRMS_ALLOCATED(vrms_xml_print(primitive, VRMS_XML_INDENT));
}

char *vrms_lab_vm_located_xml(const struct vrms_lab_vm *vm)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_new("configuration"));
	xmlNode *configuration = xmlDocGetRootElement(document);

	fill_primitive(vrms_xml_add(vrms_xml_add(configuration, "resources", NULL), "primitive",
				    NULL),
		       vm);
	xmlNode *constraints = vrms_xml_add(configuration, "constraints", NULL);

	/* The scores stay below the lab's resource-stickiness, so a VM does not move back. */
	for (size_t i = 0; i < vm->host_count; i++) {
		vrms_xml_add(constraints, "rsc_location", "id",
			     vrms_format("%s-on-%s", vm->name, vm->hosts[i]).text, "rsc", vm->name,
			     "node", vm->hosts[i], "score",
			     vrms_format("%zu", vm->host_count - i).text, "resource-discovery",
			     "exclusive", NULL);
	}
	return VRMS_ALLOCATED(vrms_xml_print(configuration, VRMS_XML_INDENT));
}
