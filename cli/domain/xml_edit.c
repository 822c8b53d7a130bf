/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/xml_edit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "cli/domain/hardware.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/utf8.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "common/alloc.h"

/* Sets the text of a child element, and adds that element if it is missing. */
static xmlNode *put(xmlNode *parent, const char *name, const char *text)
{
	return vrms_xml_set_text(vrms_xml_ensure(parent, name), text);
}

static int read_sizes(struct vrms_xml_edit *definition, const char *origin,
		      struct vrms_error *error)
{
	const xmlNode *memory = vrms_xml_child(definition->root, "memory"),
		      *cpus = vrms_xml_child(definition->root, "vcpu");
	const char *unit = vrms_xml_get(memory, "unit") ?: "KiB";
	char number[48], size[64];
	uint64_t bytes;

	snprintf(number, sizeof(number), "%s", vrms_xml_text(memory) ?: "");
	snprintf(size, sizeof(size), "%s%.8s", vrms_utf8_trim(number), unit[0] == 'b' ? "" : unit);
	if (vrms_size_parse(size, &bytes, NULL) < 0 || bytes == 0) {
		return vrms_error_set(error, -EINVAL, "%s:%d: <memory> is missing, or no size",
				      origin, vrms_xml_line(memory ?: definition->root));
	}
	definition->memory_mib = ((bytes - 1) >> 20) + 1;
	snprintf(number, sizeof(number), "%s", vrms_xml_get(cpus, "current") ?: vrms_xml_text(cpus) ?: "1");
	int rc =
	    vrms_int_parse(vrms_utf8_trim(number), 1, INT32_MAX, &definition->cpu_count, error);

	if (rc < 0) {
		return vrms_error_wrap(error, -EINVAL, "%s:%d: <vcpu>", origin,
				       vrms_xml_line(cpus));
	}
	return 0;
}

static int take_text(struct vrms_xml_edit *definition, char *text, const char *origin,
		     struct vrms_error *error)
{
	free(definition->text);
	vrms_domain_xml_free(VRMS_TAKE(definition->domain));
	definition->text = text;
	int rc = vrms_domain_xml_parse(text, strlen(text), origin, &definition->domain, error);

	return rc < 0 ? rc : read_sizes(definition, origin, error);
}

int vrms_xml_edit_open(struct vrms_xml_edit *definition, const char *text, const char *origin,
		       struct vrms_error *error)
{
	int rc = vrms_xml_read(text, strlen(text), origin, &definition->document, error);

	if (rc < 0) {
		return rc;
	}
	definition->root = xmlDocGetRootElement(definition->document);
	definition->devices = vrms_xml_ensure(definition->root, "devices");
	return take_text(definition, vrms_xstrdup(text), origin, error);
}

void vrms_xml_edit_done(struct vrms_xml_edit *definition)
{
	xmlFreeDoc(definition->document);
	free(definition->text);
	vrms_domain_xml_free(definition->domain);
	*definition = (struct vrms_xml_edit){0};
}

int vrms_xml_edit_serialize(struct vrms_xml_edit *definition, struct vrms_error *error)
{
	char *text = vrms_xml_print_document(definition->document, VRMS_XML_INDENT | VRMS_XML_UTF8);

	return take_text(definition, VRMS_ALLOCATED(text), "the new definition", error);
}

int vrms_xml_edit_new_domain(struct vrms_xml_edit *definition,
			     const struct vrms_xml_edit_model *model, struct vrms_error *error)
{
	static const char skeleton[] =
	    "<domain type='kvm'><name>new</name><memory unit='MiB'>1024</memory><vcpu>1</vcpu>"
	    "<os><type>hvm</type><boot dev='hd'/><boot dev='cdrom'/></os>"
	    "<features><acpi/><apic/></features><cpu mode='host-model'/><clock offset='utc'/>"
	    "<devices><serial type='pty'/><input type='tablet' bus='usb'/>"
	    "<graphics type='vnc' autoport='yes' listen='127.0.0.1'/>"
	    "<video><model type='vga'/></video></devices></domain>";
	int rc = vrms_xml_edit_open(definition, skeleton, "the new definition", error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *type = vrms_xml_child(vrms_xml_child(definition->root, "os"), "type");

	put(definition->root, "name", model->name);
	vrms_xml_set(definition->root, "type", model->type);
	vrms_xml_set(type, "arch", model->arch);
	vrms_xml_set(type, "machine", model->machine_type);
	if (strcmp(model->type, "kvm") != 0) {
		vrms_xml_remove_all(definition->root, "cpu");
	}
	if (model->is_windows) {
		vrms_xml_set(vrms_xml_child(definition->root, "clock"), "offset", "localtime");
	}
	return 0;
}

void vrms_xml_edit_move_disk(struct vrms_xml_edit *definition, const char *target,
			     const struct vrms_xml_edit_disk *disk)
{
	xmlNode *element = vrms_hardware_find_disk(definition->devices, target);

	vrms_xml_remove_all(element, "source");
	vrms_xml_remove_all(element, "auth");
	vrms_xml_remove_all(element, "backingStore");
	vrms_xml_set(element, "type", disk->is_device ? "block" : "file");
	vrms_xml_set(vrms_xml_ensure(element, "driver"), "type", disk->format);
	/* Other hosts write to the device too, so this host must not cache it. */
	if (disk->is_device && !disk->is_cdrom) {
		vrms_xml_set(vrms_xml_child(element, "driver"), "cache", "none");
	}
	vrms_xml_add(element, "source", disk->is_device ? "dev" : "file", disk->path, NULL);
}

/* The host's cache is off, because libvirt refuses to migrate otherwise.  An I/O error pauses the
 * VM, which the agent notices. */
void vrms_xml_edit_add_disk(struct vrms_xml_edit *definition, const struct vrms_xml_edit_disk *disk,
			    bool is_windows)
{
	bool is_sata = disk->target != NULL ? disk->target[0] == 's' : is_windows || disk->is_cdrom;
	char target[] = {is_sata ? 's' : 'v', 'd', disk->target != NULL ? disk->target[2] : 'a',
			 '\0'};
	xmlNode *element = vrms_xml_add(definition->devices, "disk", "device",
					disk->is_cdrom ? "cdrom" : "disk", NULL);

	while (vrms_hardware_find_disk(definition->devices, target) != NULL) {
		target[2]++;
	}
	if (disk->is_cdrom) {
		vrms_xml_add(element, "readonly", NULL);
	} else {
		vrms_xml_add(element, "driver", "name", "qemu", "cache", "none", "error_policy",
			     "stop", "rerror_policy", "stop", NULL);
	}
	vrms_xml_add(element, "target", "dev", target, "bus", is_sata ? "sata" : "virtio", NULL);
	vrms_xml_edit_move_disk(definition, target, disk);
}

void vrms_xml_edit_add_net(struct vrms_xml_edit *definition, const char *net, bool is_windows)
{
	const char *type = vrms_starts_with(net, "network=") ? "network" : "bridge";
	bool has_type = vrms_starts_with(net, type) && net[strlen(type)] == '=';
	xmlNode *element = vrms_xml_add(definition->devices, "interface", "type", type, NULL);

	vrms_xml_add(element, "source", type, has_type ? net + strlen(type) + 1 : net, NULL);
	vrms_xml_add(element, "model", "type", is_windows ? "e1000e" : "virtio", NULL);
}

void vrms_xml_edit_add_watchdog(struct vrms_xml_edit *definition, const char *action)
{
	if (vrms_xml_child(definition->devices, "watchdog") == NULL) {
		vrms_xml_add(definition->devices, "watchdog", "model", "i6300esb", "action", action,
			     NULL);
	}
}

void vrms_xml_edit_add_agent(struct vrms_xml_edit *definition)
{
	if (!definition->domain->has_guest_agent) {
		vrms_xml_add(vrms_xml_add(definition->devices, "channel", "type", "unix", NULL),
			     "target", "type", "virtio", "name", "org.qemu.guest_agent.0", NULL);
	}
}

int vrms_xml_edit_resize(struct vrms_xml_edit *definition, uint64_t memory_mib, int64_t cpu_count,
			 struct vrms_error *error)
{
	xmlNode *root = definition->root;
	const xmlNode *cpu = vrms_xml_child(root, "cpu"), *bound = vrms_xml_child(cpu, "numa");

	if (bound == NULL && cpu_count > 0) {
		bound = vrms_xml_child(cpu, "topology") ?: vrms_xml_child(root, "vcpus") ?: vrms_xml_child(vrms_xml_child(root, "cputune"), "vcpupin");
	}
	if (bound != NULL && (memory_mib > 0 || cpu_count > 0)) {
		return vrms_error_set(error, -ENOTSUP,
				      "<%s> in line %d depends on the size: change both in the XML",
				      bound->name, vrms_xml_line(bound));
	}
	if (memory_mib > 0) {
		vrms_xml_set(put(root, "memory", vrms_format("%" PRIu64, memory_mib).text), "unit",
			     "MiB");
		vrms_xml_remove_all(root, "currentMemory");
	}
	if (cpu_count > 0) {
		vrms_xml_set(put(root, "vcpu", vrms_format("%" PRId64, cpu_count).text), "current",
			     NULL);
	}
	return 0;
}

void vrms_xml_edit_move_nvram(struct vrms_xml_edit *definition, const char *path)
{
	vrms_xml_set(put(vrms_xml_ensure(definition->root, "os"), "nvram", path), "type", NULL);
}

bool vrms_xml_edit_owns_disk(const struct vrms_domain_drive *drive)
{
	return drive->has_source && !drive->is_readonly && drive->device != VRMS_DRIVE_REMOVABLE &&
	       !drive->is_shareable;
}
