/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/xml_edit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "cli/domain/hardware.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/utf8.h"
#include "common/xml_read.h"
#include "common/alloc.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/drift.h"
#include "hypervisor/records/move_record.h"

enum {
	GROWTH = 4, /* A running VM can grow to so many times its size, within the next limits. */
	GROWN_CPUS_MAX = 64,
	/* The room for memory and the PCI devices above it must fit into 39 address bits, which is
	 * all that small Intel processors have. */
	GROWN_MIB_MAX = 384 << 10,
	/* That room lies above 4 GiB, so Linux sets 64 MiB aside for bounce buffers.  A smaller
	 * guest cannot spare them. */
	GROWING_MIB_MIN = 256,
};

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
	char number[48];

	definition->memory_mib = vrms_drift_memory_mib(memory);
	if (definition->memory_mib == 0) {
		return vrms_error_set(error, -EINVAL, "%s:%d: <memory> is missing, or no size",
				      origin, vrms_xml_line(memory ?: definition->root));
	}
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

void vrms_xml_edit_move_disk(struct vrms_xml_edit *definition, const char *target,
			     const struct vrms_xml_edit_disk *disk)
{
	xmlNode *element = vrms_hardware_find_disk(definition->devices, target);

	/* Discards fragment a qcow2 image, which could then outgrow its volume. */
	if (disk->is_device && vrms_xml_has(element, "type", "file")) {
		vrms_xml_set(vrms_xml_child(element, "driver"), "discard", NULL);
	}
	vrms_hardware_eject(element);
	vrms_xml_set(element, "type", disk->is_device ? "block" : "file");
	vrms_xml_set(vrms_xml_ensure(element, "driver"), "type", disk->format);
	/* Other hosts write to the device too, so this host must not cache it. */
	if (disk->is_device && !disk->is_cdrom) {
		vrms_xml_set(vrms_xml_child(element, "driver"), "cache", "none");
	}
	vrms_xml_add(element, "source", disk->is_device ? "dev" : "file", disk->path,
		     "startupPolicy", disk->is_cdrom ? "optional" : NULL, NULL);
}

/* Each of the two is a <disk> or a <backingStore>. */
static void copy_chain(xmlNode *to, const xmlNode *from)
{
	vrms_xml_set(to, "type", vrms_xml_get(from, "type") ?: "file");
	VRMS_XML_FOR_EACH (child, from, NULL) {
		if (vrms_xml_is_named(child, "source") ||
		    vrms_xml_is_named(child, "backingStore")) {
			vrms_xml_add_copy(to, child);
		}
	}
}

/* libvirt's pivot has changed the source in a persistent definition already. */
static void remove_overlay(xmlNode *disk, const xmlNode *record)
{
	xmlNode *driver = vrms_xml_child(disk, "driver"),
		*old = vrms_xml_child(disk, "backingStore");

	vrms_xml_set(driver, "cache", vrms_xml_get(record, "cache"));
	vrms_xml_set(driver, "discard", vrms_xml_get(record, "discard"));
	if (vrms_xml_has(record, "to", vrms_move_record_name(disk))) {
		vrms_xml_set(driver, "type", vrms_xml_get(vrms_xml_child(old, "format"), "type"));
		vrms_xml_remove(vrms_xml_child(disk, "source"));
		copy_chain(disk, old);
		vrms_xml_remove(old);
	}
}

/* The old source is put back first, because libvirt's pivot changes a persistent definition. */
static void put_copy(struct vrms_xml_edit *definition, xmlNode *disk, const xmlNode *record)
{
	const char *to = vrms_xml_get(record, "to");
	xmlNode *source = vrms_xml_child(disk, "source");

	if (vrms_xml_has(record, "to", vrms_move_record_name(disk))) {
		const char *from = vrms_xml_get(record, "from");
		bool was_device = vrms_starts_with(from, "/dev/");

		vrms_xml_remove(source);
		vrms_xml_set(disk, "type", was_device ? "block" : "file");
		vrms_xml_add(disk, "source", was_device ? "dev" : "file", from, NULL);
	}
	vrms_disk_identity_note_move(disk, to);
	vrms_xml_edit_move_disk(definition, vrms_xml_get(record, "disk"),
				&(struct vrms_xml_edit_disk){to, "qcow2",
							     vrms_starts_with(to, "/dev/")});
}

void vrms_xml_edit_end_move(struct vrms_xml_edit *definition, bool is_back)
{
	xmlNode *record = vrms_move_record_find(definition->root);
	xmlNode *disk = vrms_hardware_find_disk(definition->devices, vrms_xml_get(record, "disk"));
	bool copies_again = is_back && vrms_xml_has(record, "phase", "pull");

	if (vrms_move_record_has_overlay(record) && is_back) {
		remove_overlay(disk, record);
	} else if (vrms_move_record_has_overlay(record)) {
		vrms_xml_remove(vrms_xml_child(disk, "backingStore"));
	} else if (!is_back && vrms_xml_has(record, "disk", "nvram")) {
		vrms_xml_edit_move_nvram(definition, vrms_xml_get(record, "to"));
	} else if (!is_back && disk != NULL) {
		put_copy(definition, disk, record);
	}
	vrms_xml_set(record, "phase", copies_again ? "copy" : "end");
	if (copies_again) {
		vrms_xml_set(record, "source", vrms_move_record_name(disk));
	} else if (is_back) {
		vrms_xml_set(record, "delete", vrms_xml_get(record, "to"));
	}
}

static xmlNode *set_memory(xmlNode *root, const char *name, uint64_t mib)
{
	xmlNode *element = vrms_xml_ensure(root, name);

	vrms_xml_set(element, "unit", "MiB");
	return vrms_xml_set_text(element, vrms_format("%" PRIu64, mib).text);
}

/* A guest that is too small for more memory gets no room for processors either. */
static int64_t grown_cpu_count(int64_t cpu_count, uint64_t memory_mib)
{
	return memory_mib < GROWING_MIB_MIN
		   ? cpu_count
		   : MAX(cpu_count, MIN(GROWTH * cpu_count, GROWN_CPUS_MAX));
}

/* The processors are cores, because the editions of Windows for desktops use at most two sockets.
 * libvirt plugs memory only into a NUMA cell (qemuDomainDefValidateMemoryHotplug()). */
void vrms_xml_edit_set_sizes(struct vrms_xml_edit *definition, uint64_t memory_mib,
			     int64_t cpu_count, int64_t cores_per_socket)
{
	xmlNode *root = definition->root, *cpu = vrms_xml_ensure(root, "cpu");
	int64_t most = grown_cpu_count(cpu_count, memory_mib), cores = most;

	if (cores_per_socket > 1 && cpu_count % cores_per_socket == 0) {
		most = cpu_count;
		cores = cores_per_socket;
	}
	vrms_xml_remove_all(root, "maxMemory");
	vrms_xml_remove_all(root, "currentMemory");
	vrms_xml_remove_all(cpu, "topology");
	vrms_xml_remove_all(cpu, "numa");
	set_memory(root, "memory", memory_mib);
	vrms_xml_set(put(root, "vcpu", vrms_format("%" PRId64, most).text), "current",
		     vrms_format("%" PRId64, cpu_count).text);
	vrms_xml_add(cpu, "topology", "sockets", vrms_format("%" PRId64, most / cores).text,
		     "cores", vrms_format("%" PRId64, cores).text, "threads", "1", NULL);
	if (cores == most && memory_mib >= GROWING_MIB_MIN && memory_mib < GROWN_MIB_MAX) {
		vrms_xml_set(set_memory(root, "maxMemory", MIN(GROWTH * memory_mib, GROWN_MIB_MAX)),
			     "slots", "16");
		vrms_xml_add(vrms_xml_add(cpu, "numa", NULL), "cell", "id", "0", "cpus",
			     vrms_format("0-%" PRId64, most - 1).text, "memory",
			     vrms_format("%" PRIu64, memory_mib).text, "unit", "MiB", NULL);
	}
}

int64_t vrms_xml_edit_cpus_max(const struct vrms_xml_edit *definition)
{
	return strtoll(vrms_xml_text(vrms_xml_child(definition->root, "vcpu")) ?: "1", NULL, 10);
}

/* The next two functions return NULL, or the element that prevents the change. */

/* The one NUMA cell gets all memory, also that of modules which were plugged. */
static const xmlNode *resize_memory(struct vrms_xml_edit *definition, uint64_t mib)
{
	xmlNode *root = definition->root,
		*numa = vrms_xml_child(vrms_xml_child(root, "cpu"), "numa");
	xmlNode *cell = vrms_xml_child(numa, "cell");
	uint64_t most_mib = vrms_drift_memory_mib(vrms_xml_child(root, "maxMemory"));

	if (vrms_xml_next(cell, "cell") != NULL) {
		return numa;
	}
	VRMS_XML_FOR_EACH (module, definition->devices, "memory") {
		if (!vrms_xml_has(module, "model", "dimm")) {
			return module;
		}
		vrms_xml_remove(module);
	}
	/* QEMU refuses slots for which the maximum leaves no room. */
	if (most_mib > 0 && mib >= most_mib) {
		set_memory(root, "maxMemory", MIN(GROWTH * mib, GROWN_MIB_MAX));
		if (mib >= GROWN_MIB_MAX) {
			vrms_xml_remove_all(root, "maxMemory");
		}
	}
	set_memory(root, "memory", mib);
	vrms_xml_remove_all(root, "currentMemory");
	vrms_xml_set(cell, "memory", vrms_format("%" PRIu64, mib).text);
	vrms_xml_set(cell, "unit", "MiB");
	return NULL;
}

/* The maximum stays while it has room, so that the guest finds the same topology after a fail-over.
 * libvirt lists <vcpus> in a domain that has such room. */
static const xmlNode *resize_cpus(struct vrms_xml_edit *definition, int64_t count)
{
	xmlNode *root = definition->root, *cpu = vrms_xml_child(root, "cpu");
	xmlNode *topology = vrms_xml_child(cpu, "topology"),
		*cell = vrms_xml_child(vrms_xml_child(cpu, "numa"), "cell");
	const xmlNode *pin = vrms_xml_child(vrms_xml_child(root, "cputune"), "vcpupin");
	int64_t most = vrms_xml_edit_cpus_max(definition);

	if (count > most || (count < most && definition->cpu_count == most && topology == NULL)) {
		if (pin != NULL || vrms_xml_next(cell, "cell") != NULL) {
			return pin ?: cell->parent;
		}
		if (topology != NULL &&
		    vrms_int_or(vrms_xml_get(topology, "cores"), 1, most, 0) != most) {
			return topology;
		}
		most = topology == NULL ? count : grown_cpu_count(count, definition->memory_mib);
		vrms_xml_set(topology, "cores", vrms_format("%" PRId64, most).text);
		vrms_xml_set(cell, "cpus", vrms_format("0-%" PRId64, most - 1).text);
	}
	vrms_xml_remove_all(root, "vcpus");
	vrms_xml_set(put(root, "vcpu", vrms_format("%" PRId64, most).text), "current",
		     count < most ? vrms_format("%" PRId64, count).text : NULL);
	return NULL;
}

int vrms_xml_edit_resize(struct vrms_xml_edit *definition, uint64_t memory_mib, int64_t cpu_count,
			 struct vrms_error *error)
{
	const xmlNode *bound = memory_mib > 0 ? resize_memory(definition, memory_mib) : NULL;

	if (bound == NULL && cpu_count > 0) {
		bound = resize_cpus(definition, cpu_count);
	}
	if (bound != NULL) {
		return vrms_error_set(error, -ENOTSUP,
				      "<%s> in line %d depends on the size: change both in the XML",
				      bound->name, vrms_xml_line(bound));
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

const struct vrms_domain_drive *vrms_xml_edit_find_own(const struct vrms_xml_edit *definition,
						       const char *target)
{
	VRMS_EACH_IN (drive, definition->domain->drives, definition->domain->drive_count) {
		if (strcmp(drive->target, target) == 0 && vrms_xml_edit_owns_disk(drive)) {
			return drive;
		}
	}
	return NULL;
}
