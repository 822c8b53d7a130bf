/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/xml_edit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/parse.h"
#include "common/utf8.h"
#include "common/xml_read.h"

static xmlNode *child(const xmlNode *parent, const char *name)
{
	return (xmlNode *)vrms_xml_child(parent, name);
}

static void set(xmlNode *element, const char *name, const char *value)
{
	xmlSetProp(element, BAD_CAST name, BAD_CAST value);
}

/* Attributes follow as name and value, up to a NULL. */
__attribute__((sentinel)) static xmlNode *add(xmlNode *parent, const char *name, ...)
{
	xmlNode *element = xmlNewChild(parent, NULL, BAD_CAST name, NULL);
	va_list pairs;

	va_start(pairs, name);
	for (const char *key; (key = va_arg(pairs, const char *)) != NULL;) {
		set(element, key, va_arg(pairs, const char *));
	}
	va_end(pairs);
	return element;
}

static xmlNode *need(xmlNode *parent, const char *name)
{
	return child(parent, name) ?: add(parent, name, NULL);
}

static void drop(const xmlNode *parent, const char *name)
{
	for (xmlNode *at; (at = child(parent, name)) != NULL;) {
		xmlUnlinkNode(at);
		xmlFreeNode(at);
	}
}

/* xmlNodeSetContent() would read entities in the text; xmlNodeAddContent() does not. */
static xmlNode *put(xmlNode *parent, const char *name, const char *text)
{
	xmlNode *element = need(parent, name);

	xmlNodeSetContent(element, NULL);
	xmlNodeAddContent(element, BAD_CAST text);
	return element;
}

const char *vrms_xml_edit_content(const xmlNode *element)
{
	return element == NULL || element->children == NULL
		   ? NULL
		   : (const char *)element->children->content;
}

static int read_sizes(struct vrms_xml_edit *definition, const char *origin,
		      struct vrms_error *error)
{
	const xmlNode *memory = child(definition->root, "memory"),
		      *cpus = child(definition->root, "vcpu");
	const char *unit = vrms_xml_get(memory, "unit") ?: "KiB";
	char number[48], size[64];
	uint64_t bytes;

	snprintf(number, sizeof(number), "%s", vrms_xml_edit_content(memory) ?: "");
	snprintf(size, sizeof(size), "%s%.8s", vrms_utf8_trim(number), unit[0] == 'b' ? "" : unit);
	if (vrms_size_parse(size, &bytes, NULL) < 0 || bytes == 0) {
		return vrms_error_set(error, -EINVAL, "%s:%d: <memory> is missing, or no size",
				      origin, vrms_xml_line(memory ?: definition->root));
	}
	definition->memory_mib = ((bytes - 1) >> 20) + 1;
	snprintf(number, sizeof(number), "%s", vrms_xml_get(cpus, "current") ?: vrms_xml_edit_content(cpus) ?: "1");
	int rc =
	    vrms_int_parse(vrms_utf8_trim(number), 1, INT32_MAX, &definition->cpu_count, error);

	return rc < 0
		   ? vrms_error_wrap(error, -EINVAL, "%s:%d: <vcpu>", origin, vrms_xml_line(cpus))
		   : 0;
}

static int take_text(struct vrms_xml_edit *definition, const char *text, const char *origin,
		     struct vrms_error *error)
{
	free(definition->text);
	vrms_domain_xml_free(VRMS_TAKE(definition->domain));
	definition->text = text == NULL ? NULL : strdup(text);
	if (definition->text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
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
	definition->devices = need(definition->root, "devices");
	return take_text(definition, text, origin, error);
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
	xmlChar *text = NULL;
	int size;

	xmlDocDumpFormatMemoryEnc(definition->document, &text, &size, "UTF-8", 1);
	int rc = take_text(definition, (const char *)text, "the new definition", error);

	xmlFree(text);
	return rc;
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
	xmlNode *type = child(child(definition->root, "os"), "type");

	put(definition->root, "name", model->name);
	set(definition->root, "type", model->type);
	set(type, "arch", model->arch);
	set(type, "machine", model->machine_type);
	if (strcmp(model->type, "kvm") != 0) {
		drop(definition->root, "cpu");
	}
	if (model->is_windows) {
		set(child(definition->root, "clock"), "offset", "localtime");
	}
	return 0;
}

static xmlNode *find_disk(const struct vrms_xml_edit *definition, const char *target)
{
	const xmlNode *at = child(definition->devices, "disk");

	while (at != NULL && !vrms_xml_has(child(at, "target"), "dev", target)) {
		at = vrms_xml_next(at, "disk");
	}
	return (xmlNode *)at;
}

bool vrms_xml_edit_has_disk(const struct vrms_xml_edit *definition, const char *target)
{
	return find_disk(definition, target) != NULL;
}

void vrms_xml_edit_move_disk(struct vrms_xml_edit *definition, const char *target,
			     const struct vrms_xml_edit_disk *disk)
{
	xmlNode *element = find_disk(definition, target);

	drop(element, "source");
	drop(element, "auth");
	drop(element, "backingStore");
	set(element, "type", disk->is_device ? "block" : "file");
	set(need(element, "driver"), "type", disk->format);
	if (disk->is_device && !disk->is_cdrom) { /* other hosts write to it */
		set(child(element, "driver"), "cache", "none");
	}
	add(element, "source", disk->is_device ? "dev" : "file", disk->path, NULL);
}

/* No cache of the host, or libvirt refuses to migrate; an I/O error pauses, which the agent sees.
 */
void vrms_xml_edit_add_disk(struct vrms_xml_edit *definition, const struct vrms_xml_edit_disk *disk,
			    bool is_windows)
{
	bool is_sata = disk->target != NULL ? disk->target[0] == 's' : is_windows || disk->is_cdrom;
	char target[] = {is_sata ? 's' : 'v', 'd', disk->target != NULL ? disk->target[2] : 'a',
			 '\0'};
	xmlNode *element =
	    add(definition->devices, "disk", "device", disk->is_cdrom ? "cdrom" : "disk", NULL);

	while (find_disk(definition, target) != NULL) {
		target[2]++;
	}
	if (disk->is_cdrom) {
		add(element, "readonly", NULL);
	} else {
		add(element, "driver", "name", "qemu", "cache", "none", "error_policy", "stop",
		    "rerror_policy", "stop", NULL);
	}
	add(element, "target", "dev", target, "bus", is_sata ? "sata" : "virtio", NULL);
	vrms_xml_edit_move_disk(definition, target, disk);
}

void vrms_xml_edit_add_net(struct vrms_xml_edit *definition, const char *net, bool is_windows)
{
	const char *type = strncmp(net, "network=", strlen("network=")) == 0 ? "network" : "bridge";
	bool has_type = strncmp(net, type, strlen(type)) == 0 && net[strlen(type)] == '=';
	xmlNode *element = add(definition->devices, "interface", "type", type, NULL);

	add(element, "source", type, has_type ? net + strlen(type) + 1 : net, NULL);
	add(element, "model", "type", is_windows ? "e1000e" : "virtio", NULL);
}

void vrms_xml_edit_add_watchdog(struct vrms_xml_edit *definition, const char *action)
{
	if (child(definition->devices, "watchdog") == NULL) {
		add(definition->devices, "watchdog", "model", "i6300esb", "action", action, NULL);
	}
}

void vrms_xml_edit_add_agent(struct vrms_xml_edit *definition)
{
	if (!definition->domain->has_guest_agent) {
		add(add(definition->devices, "channel", "type", "unix", NULL), "target", "type",
		    "virtio", "name", "org.qemu.guest_agent.0", NULL);
	}
}

int vrms_xml_edit_resize(struct vrms_xml_edit *definition, uint64_t memory_mib, int64_t cpu_count,
			 struct vrms_error *error)
{
	xmlNode *root = definition->root;
	const xmlNode *cpu = child(root, "cpu"), *bound = child(cpu, "numa");
	char number[24];

	if (bound == NULL && cpu_count > 0) {
		bound = child(cpu, "topology") ?: child(root, "vcpus") ?: child(child(root, "cputune"), "vcpupin");
	}
	if (bound != NULL && (memory_mib > 0 || cpu_count > 0)) {
		return vrms_error_set(error, -ENOTSUP,
				      "<%s> in line %d depends on the size: change both in the XML",
				      bound->name, vrms_xml_line(bound));
	}
	if (memory_mib > 0) {
		snprintf(number, sizeof(number), "%" PRIu64, memory_mib);
		set(put(root, "memory", number), "unit", "MiB");
		drop(root, "currentMemory");
	}
	if (cpu_count > 0) {
		snprintf(number, sizeof(number), "%" PRId64, cpu_count);
		xmlUnsetProp(put(root, "vcpu", number), BAD_CAST "current");
	}
	return 0;
}

void vrms_xml_edit_assign_ids(struct vrms_xml_edit *definition)
{
	char text[64];

	if (child(definition->root, "uuid") == NULL) { /* RFC 4122, version 4 */
		snprintf(text, sizeof(text), "%08x-%04x-4%03x-%04x-%04x%08x", arc4random(),
			 arc4random() & 0xffff, arc4random() & 0xfff,
			 0x8000 | (arc4random() & 0x3fff), arc4random() & 0xffff, arc4random());
		xmlAddNextSibling(child(definition->root, "name"),
				  put(definition->root, "uuid", text));
	}
	for (xmlNode *at = definition->devices->children; at != NULL; at = at->next) {
		if (vrms_xml_is_named(at, "interface") && child(at, "mac") == NULL) {
			snprintf(text, sizeof(text), "52:54:00:%02x:%02x:%02x", arc4random() & 0xff,
				 arc4random() & 0xff, arc4random() & 0xff);
			add(at, "mac", "address", text, NULL);
		}
	}
}

static void reset_device(xmlNode *device)
{
	if (vrms_xml_is_named(device, "interface")) {
		drop(device, "mac");
		drop(device, "target");
		xmlUnsetProp(child(child(device, "virtualport"), "parameters"),
			     BAD_CAST "interfaceid");
	} else if (vrms_xml_is_named(device, "graphics") && vrms_xml_get(device, "port") != NULL) {
		xmlUnsetProp(device, BAD_CAST "port");
		xmlUnsetProp(device, BAD_CAST "tlsPort");
		set(device, "autoport", "yes");
	} else if (vrms_xml_is_named(device, "channel") && vrms_xml_has(device, "type", "unix")) {
		drop(device, "source"); /* libvirt picks a socket */
	} else if (vrms_xml_is_named(device, "serial") || vrms_xml_is_named(device, "console")) {
		set(device, "type", "pty");
		drop(device, "source");
		drop(device, "protocol");
		drop(device, "log");
	}
}

void vrms_xml_edit_rename(struct vrms_xml_edit *definition, const char *name)
{
	put(definition->root, "name", name);
	drop(definition->root, "uuid");
	drop(child(definition->root, "sysinfo"), "system"); /* UUID and serial number once more */
	drop(definition->devices, "lease");
	xmlNodeSetContent(child(definition->root, "genid"), NULL);
	for (xmlNode *at = definition->devices->children; at != NULL; at = at->next) {
		reset_device(at);
	}
}

void vrms_xml_edit_move_nvram(struct vrms_xml_edit *definition, const char *path)
{
	xmlUnsetProp(put(need(definition->root, "os"), "nvram", path), BAD_CAST "type");
}

bool vrms_xml_edit_owns_disk(const struct vrms_xml_edit *definition,
			     const struct vrms_domain_drive *drive)
{
	return drive->has_source && !drive->is_readonly && drive->device != VRMS_DRIVE_REMOVABLE &&
	       child(find_disk(definition, drive->target), "shareable") == NULL;
}
