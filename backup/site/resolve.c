/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/resolve.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/site/resource.h"
#include "backup/vm/definition_xml.h"
#include "backup/vm/live.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/host.h"
#include "common/local_time.h"
#include "common/text.h"
#include "common/units.h"
#include "common/word_list.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "lvm/group.h"

#define LOCAL_DIRECTORY "/var/lib/libvirt/images"

static char *directory_of(const char *path)
{
	const char *slash = path[0] == '/' ? strrchr(path, '/') : NULL;

	return slash == NULL || slash == path ? vrms_xstrdup(path)
					      : vrms_xasprintf("%.*s", (int)(slash - path), path);
}

static bool is_device(const char *path)
{
	return vrms_starts_with(path, "/dev/");
}

/* A directory stays if it is there.  Devices go to the group of their name, or to the only one. */
static char *guess_storage(const char *old)
{
	json_auto_t *groups = vrms_vg_names();

	if (!is_device(old) && strcmp(old, "/dev") != 0) {
		return vrms_xstrdup(old[0] == '/' && access(old, F_OK) == 0 ? old : "");
	}
	VRMS_EACH (group, groups) {
		if (json_array_size(groups) == 1 ||
		    (is_device(old) && strcmp(json_string_value(group), old + 5) == 0)) {
			return vrms_xasprintf("/dev/%s", json_string_value(group));
		}
	}
	return vrms_xstrdup("");
}

/* Finds the new directory or group for an old path.  A section for the path itself counts before
 * that for its directory.  Returns -ENXIO when there is neither, and nothing to guess. */
static int map_storage(struct vrms_recovery *recovery, const char *path, const char **ret_place,
		       struct vrms_error *error)
{
	char *old VRMS_CLEANUP(vrms_freep) = directory_of(path[0] != '\0' ? path : "unknown");
	struct vrms_recovery_section *section =
	    vrms_recovery_plan_find(&recovery->plan, VRMS_RECOVERY_STORAGE, path)
		?: vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_STORAGE, old);
	const char *to = section->to = section->to ?: guess_storage(section->name);

	*ret_place = to;
	if (to[0] == '\0') {
		return vrms_error_set(error, section->line == 0 ? -ENXIO : -ENOENT,
				      "[storage %s] has no new place", section->name);
	}
	if (!is_device(to) && strcmp(to, VRMS_RECOVERY_DEFINITIONS) != 0 &&
	    (vrms_sanitize_is_system_path(to) || access(to, F_OK) < 0)) {
		return vrms_error_set(
		    error, -ENOENT,
		    "[storage %s]: '%s' is missing, or is a directory of the system", section->name,
		    to);
	}
	return 0;
}

static int map_directory(struct vrms_recovery *recovery, const char *path, const char **ret_place,
			 struct vrms_error *error)
{
	int rc = map_storage(recovery, path, ret_place, error);

	if (rc == 0 && is_device(*ret_place)) {
		return vrms_error_set(error, -EINVAL, "'%s' needs a directory: add [storage %s]",
				      path, path);
	}
	return rc;
}

/* The repository chooses the name and the content of the file.  Without the suffix of an image, it
 * could be one that the host reads, such as authorized_keys or another VM's definition. */
static bool is_image_name(const char *name)
{
	static const char *const suffixes[] = {".img", ".qcow", ".qcow2", ".raw"};

	return name[0] != '.' && VRMS_WORD_LIST_HAS(suffixes, strrchr(name, '.') ?: "");
}

/* An image keeps its name and format where it can. */
static int place_disk(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
		      const struct vrms_point_part *part, struct vrms_error *error)
{
	const char *place, *name = part->source[0] == '/' ? strrchr(part->source, '/') + 1 : "";
	bool is_raw = strcmp(part->format, "raw") == 0;
	char stem[VRMS_LV_STEM_BYTES], *path;
	struct vrms_lv lv;
	int rc = map_storage(recovery, part->source, &place, error);

	if (rc < 0) {
		return rc;
	}
	if (vm->disk_count == VRMS_OVERLAY_MAX) {
		return vrms_error_set(error, -E2BIG, "more than %d disks", VRMS_OVERLAY_MAX);
	}
	if (is_device(place)) {
		vrms_lv_name_stem(vm->name, stem);
		path = !is_raw && vrms_lv_parse(part->source, &lv)
			   ? vrms_xasprintf("%s/%s", place, lv.name)
			   : vrms_xasprintf("%s/%s-%s", place, stem, part->name);
		is_raw = false;
	} else if (!is_device(part->source) && is_image_name(name) &&
		   (is_raw || strcmp(part->format, "qcow2") == 0)) {
		path = vrms_xasprintf("%s/%s", place, name);
	} else {
		is_raw = is_raw && !is_device(part->source);
		path = VRMS_ALLOCATED(
		    vrms_point_part_path(place, vm->name, part->name, is_raw ? ".raw" : ".qcow2"));
	}
	vm->disks[vm->disk_count++] =
	    (struct vrms_definition_disk){part->name, path, is_raw ? "raw" : "qcow2"};
	return is_device(place) ? vrms_lv_read(path, &lv, error) : 0;
}

static int place_nvram(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
		       struct vrms_error *error)
{
	const xmlNode *os = vrms_xml_child(xmlDocGetRootElement(vm->domain), "os");
	const char *path = vrms_xml_text(vrms_xml_child(os, "nvram")), *place;

	if (path == NULL || path[0] != '/' || vrms_starts_with(path, VRMS_NVRAM_FOLDER)) {
		return 0;
	}
	int rc = map_directory(recovery, path, &place, error);

	vm->nvram_directory = vrms_xstrdup(place);
	return rc;
}

static int place_definition(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
			    struct vrms_error *error)
{
	const struct vrms_cib *cib = vrms_cluster_cib(recovery->site.cluster);
	const char *old =
	    vrms_cib_param(cib, vrms_cib_find_resource(cib, vm->resource), VRMS_CIB_NONE, "config");
	const char *place = VRMS_RECOVERY_DEFINITIONS;
	char *directory VRMS_CLEANUP(vrms_freep) = directory_of(old ?: "");

	if (old == NULL) {
		return vrms_error_set(error, -EINVAL, "its resource has no parameter 'config'");
	}
	if (vrms_sanitize_is_system_path(directory)) { /* such as /etc/libvirt/qemu */
		struct vrms_recovery_section *section =
		    vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_STORAGE, directory);

		section->to = section->to ?: vrms_xstrdup(place);
	}
	int rc = map_directory(recovery, old, &place, error);

	vm->definition_path = vrms_xasprintf("%s/%s.xml", place, vm->name);
	return rc;
}

/* A network keeps its name unless the plan says otherwise, because a guess could put a guest on a
 * network that it must not reach. */
static void map_interface(struct vrms_recovery *recovery, xmlNode *interface)
{
	char *old VRMS_CLEANUP(vrms_freep) = vrms_recovery_network_of(interface);

	if (old == NULL) {
		return;
	}
	struct vrms_recovery_section *section =
	    vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_NETWORK, old);
	const char *to = section->to = section->to ?: vrms_xstrdup(old);
	bool is_network = vrms_starts_with(to, "network=");

	if (to[0] == '\0') {
		vrms_recovery_find(recovery, true, "[network %s] has no new network", old);
	} else if (strcmp(to, old) != 0) {
		vrms_xml_remove_all(interface, "source");
		vrms_xml_set(interface, "type", is_network ? "network" : "bridge");
		vrms_xml_add(interface, "source", is_network ? "network" : "bridge",
			     is_network ? to + 8 : to, NULL);
	}
}

/* The log of a serial port follows its directory, if the plan maps that. */
static void map_log(const struct vrms_recovery *recovery, xmlNode *source)
{
	const char *path = vrms_xml_get(source, "path") ?: "";
	char *old VRMS_CLEANUP(vrms_freep) = directory_of(path);
	const struct vrms_recovery_section *section =
	    vrms_recovery_plan_find(&recovery->plan, VRMS_RECOVERY_STORAGE, old);

	if (section != NULL && section->to != NULL && section->to[0] != '\0' &&
	    !is_device(section->to)) {
		char *moved VRMS_CLEANUP(vrms_freep) =
		    vrms_xasprintf("%s%s", section->to, path + strlen(old));

		vrms_xml_set(source, "path", moved);
	}
}

/* A disk that was not backed up and is not here either would keep the VM from starting. */
static void drop_missing_disk(struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
			      xmlNode *disk)
{
	xmlNode *source = vrms_xml_child(disk, "source");
	const char *path = vrms_xml_get(source, "file") ?: vrms_xml_get(source, "dev");
	const char *target = vrms_definition_target(disk) ?: "";

	if (path == NULL || vrms_point_find(&vm->point, target) != NULL ||
	    access(path, F_OK) == 0) {
		return;
	}
	vrms_recovery_find(recovery, false, "%s comes back without '%s', which was not backed up",
			   vm->name, path);
	vrms_xml_remove(vrms_xml_has(disk, "device", "cdrom") ? source : disk);
}

static void map_devices(struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm)
{
	VRMS_XML_FOR_EACH (device, vrms_xml_child(xmlDocGetRootElement(vm->domain), "devices"),
			   NULL) {
		if (vrms_xml_is_named(device, "interface")) {
			map_interface(recovery, device);
		} else if (vrms_xml_is_named(device, "disk")) {
			drop_missing_disk(recovery, vm, device);
		} else if (vrms_xml_has(device, "type", "file")) {
			map_log(recovery, vrms_xml_child(device, "source"));
		}
	}
}

/* The point of a running VM names the old host's processor where the definition said host-model. */
static int read_saved_domain(const struct vrms_recovery *recovery,
			     const struct vrms_recovery_vm *vm, char **ret_xml,
			     struct vrms_error *error)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("vm/%s.xml", vm->resource);
	char *saved VRMS_CLEANUP(vrms_freep) = NULL;
	char *configured VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_saved_site_read_file(recovery->repository, &vm->point, "domain.xml", &saved,
					   error);

	if (rc < 0) {
		return rc;
	}
	vrms_definition_follow_rename(&saved, vm->point.taken_as, vm->point.vm);
	if (recovery->site.point != NULL &&
	    vrms_saved_site_read_file(recovery->repository, recovery->site.point, name, &configured,
				      NULL) == 0) {
		return vrms_domain_xml_keep_processor(saved, configured, ret_xml, error);
	}
	*ret_xml = VRMS_TAKE(saved);
	return 0;
}

/* Source: libvirt's formatdomain, "Memory Allocation".  KB and the like count as KiB here. */
static uint64_t memory_of(const xmlNode *root)
{
	static const char units[] = "bkmgt";
	const xmlNode *memory = vrms_xml_child(root, "memory");
	const char *unit = strchr(units, (vrms_xml_get(memory, "unit") ?: "k")[0] | 0x20);

	return (uint64_t)strtoull(vrms_xml_text(memory) ?: "0", NULL, 10)
	       << (unit != NULL ? 10 * (unit - units) : 10);
}

static int read_domain(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
		       struct vrms_error *error)
{
	struct vrms_domain_xml *parsed VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	const char *own = vm->section->definition;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = own != NULL ? vrms_text_read_some(own, VRMS_DOMAIN_XML_BYTES_MAX, &xml, error)
			     : read_saved_domain(recovery, vm, &xml, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_domain_xml_parse(xml, strlen(xml), own ?: "domain.xml", &parsed, error);
	if (rc < 0) {
		return rc;
	}
	if (strcmp(parsed->name, vm->name) != 0) {
		return vrms_error_set(error, -EINVAL, "its definition is that of '%s'",
				      parsed->name);
	}
	rc = vrms_definition_read(xml, &vm->domain, error);
	vm->memory_bytes = memory_of(xmlDocGetRootElement(vm->domain));
	return rc;
}

static void set_point(struct vrms_recovery_section *section, const struct vrms_point *point)
{
	section->point =
	    section->point ?: vrms_xasprintf("%s@%" PRIu64, point->vm, point->sequence);
	free(section->comment);
	section->comment =
	    vrms_xasprintf("Saved at %s on %s", vrms_local_time(point->time_s).text, point->host);
}

static int read_vm(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
		   struct vrms_error *error)
{
	const struct vrms_saved_site_vm *old = vrms_saved_site_find(&recovery->site, vm->name);
	int rc = vrms_point_read(recovery->repository, vm->section->point ?: vm->name, &vm->point,
				 error);

	if (rc < 0) {
		return rc;
	}
	if (strcmp(vm->point.vm, vm->name) != 0) {
		return vrms_error_set(error, -EINVAL, "'%s' is a point of another VM",
				      vm->section->point);
	}
	if (old == NULL || old->resource == NULL) {
		return vrms_error_set(error, -ENOENT,
				      "it was in no cluster: use \"vrms backup boot\", and then "
				      "\"vrms vm import\"");
	}
	if (vrms_point_disk_bytes(&vm->point) == 0) {
		return vrms_error_set(error, -ENOENT, "its point holds no disk");
	}
	vm->resource = old->resource;
	set_point(vm->section, &vm->point);
	rc = read_domain(recovery, vm, error);
	vrms_xappendf(&vm->section->comment, ", with %s of memory and %s of disks",
		      vrms_units_size(vm->memory_bytes).text,
		      vrms_units_size(vrms_point_disk_bytes(&vm->point)).text);
	return rc;
}

/* A rehearsal needs no place for a disk, unless its plan speaks of one. */
static bool holds(struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm, int rc,
		  const struct vrms_error *error)
{
	if (rc < 0) {
		vrms_recovery_find(recovery, rc != -ENXIO || !recovery->is_rehearsal, "%s: %s",
				   vm->name, error->text);
	}
	return rc >= 0;
}

/* Every step is tried, so that a new plan has all sections and names all problems at once. */
static void resolve_vm(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm)
{
	struct vrms_error why;

	if (!holds(recovery, vm, read_vm(recovery, vm, &why), &why)) {
		return;
	}
	vm->is_usable = true;
	for (size_t i = 0; i < vm->point.part_count; i++) {
		if (vm->point.parts[i].is_disk) {
			int rc = place_disk(recovery, vm, &vm->point.parts[i], &why);

			vm->is_usable &= holds(recovery, vm, rc, &why);
		}
	}
	vm->is_usable &= holds(recovery, vm, place_nvram(recovery, vm, &why), &why);
	vm->is_usable &= holds(recovery, vm, place_definition(recovery, vm, &why), &why);
	map_devices(recovery, vm);
	if (vm->definition_path != NULL) {
		vm->is_usable &= holds(recovery, vm, vrms_resource_adapt(recovery, vm, &why), &why);
	}
}

static void add_site_vms(struct vrms_recovery *recovery)
{
	bool is_new = vrms_recovery_plan_find(&recovery->plan, VRMS_RECOVERY_VM, NULL) == NULL;

	for (size_t i = 0; i < recovery->site.vm_count; i++) {
		const struct vrms_saved_site_vm *old = &recovery->site.vms[i];

		if (old->point == NULL) {
			vrms_recovery_find(
			    recovery, false,
			    "%s cannot be recovered, because it has no restore point", old->name);
		} else if (is_new) {
			struct vrms_recovery_section *section =
			    vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_VM, old->name);

			set_point(section, old->point);
			section->is_started = !old->is_stopped;
			section->is_recovered = old->is_in_cluster;
			vrms_xappendf(&section->comment, "%s",
				      old->is_in_cluster ? "" : ", but not part of this site");
		} else if (old->is_in_cluster &&
			   vrms_recovery_plan_find(&recovery->plan, VRMS_RECOVERY_VM, old->name) ==
			       NULL) {
			vrms_recovery_find(recovery, false, "%s is not in the plan", old->name);
		}
	}
}

/* The VMs boot on this host as long as its memory lasts, so that one command is enough.  The other
 * hosts are assumed to have as much. */
static void choose_hosts(struct vrms_recovery *recovery)
{
	const struct vrms_cib *cib = vrms_cluster_cib(recovery->cluster);
	const uint64_t free_bytes = vrms_recovery_free_memory();
	const char *host = recovery->here;
	uint64_t used_bytes = 0;
	int next = 0;

	for (struct vrms_recovery_vm *vm = recovery->vms; vm < recovery->vms + recovery->vm_count;
	     vm++) {
		uint64_t bytes = vm->section->is_started ? vm->memory_bytes : 0;

		while (cib != NULL && used_bytes > 0 && used_bytes + bytes > free_bytes &&
		       next < vrms_cib_node_count(cib)) {
			const struct vrms_cib_node *node = vrms_cib_node(cib, next++);

			if (node->is_online && !node->is_standby &&
			    strcasecmp(node->name, recovery->here) != 0) {
				host = node->name;
				used_bytes = 0;
			}
		}
		used_bytes += bytes;
		vm->section->host = vm->section->host ?: vrms_xstrdup(host);
	}
}

/* The directory of an image is most likely shared, so that another host can take over. */
static char *guess_directory(const struct vrms_recovery *recovery)
{
	for (size_t i = 0; i < recovery->vm_count; i++) {
		for (size_t k = 0; k < recovery->vms[i].disk_count; k++) {
			if (!is_device(recovery->vms[i].disks[k].path)) {
				return directory_of(recovery->vms[i].disks[k].path);
			}
		}
	}
	return vrms_xstrdup(LOCAL_DIRECTORY);
}

static int open_host(struct vrms_recovery *recovery, struct vrms_error *error)
{
	vrms_libvirt_silence();
	recovery->libvirt = virConnectOpen(recovery->connect);
	if (recovery->libvirt == NULL) {
		return vrms_live_error(-ENOTCONN, error);
	}
	int rc = vrms_cluster_open(&recovery->cluster, error);

	recovery->here = rc == 0 ? vrms_cluster_node(recovery->cluster) : vrms_host_name();
	return rc == -ENOTCONN ? 0 : rc;
}

int vrms_recovery_resolve(struct vrms_recovery *recovery, struct vrms_error *error)
{
	struct vrms_recovery_plan *plan = &recovery->plan;
	struct vrms_recovery_section *site = vrms_recovery_plan_need(plan, VRMS_RECOVERY_SITE, "");

	recovery->start_ms = vrms_now_ms();
	int rc = vrms_saved_site_read(recovery->repository, site->point, &recovery->site, error);

	if (rc < 0) {
		return rc;
	}
	rc = open_host(recovery, error);
	if (rc < 0) {
		return rc;
	}
	if (recovery->site.point != NULL) {
		set_point(site, recovery->site.point);
	}
	for (size_t i = 0; i < recovery->site.points.damaged_count; i++) {
		vrms_recovery_find(recovery, false, "a point is damaged: %s",
				   recovery->site.points.damaged[i]);
	}
	vrms_resource_guess_hosts(recovery);
	add_site_vms(recovery);
	for (size_t i = 0; i < plan->count; i++) {
		struct vrms_recovery_section *section = plan->sections[i];

		if (section->kind == VRMS_RECOVERY_VM && section->is_recovered) {
			struct vrms_recovery_vm *vm =
			    VRMS_APPEND(recovery->vms, recovery->vm_count);

			vm->name = section->name;
			vm->section = section;
			resolve_vm(recovery, vm);
		}
	}
	choose_hosts(recovery);
	recovery->directory = site->directory = site->directory ?: guess_directory(recovery);
	return 0;
}
