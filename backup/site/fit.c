/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/fit.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/disk/space.h"
#include "backup/site/resource.h"
#include "backup/vm/cluster_config.h"
#include "cluster/vm_fit.h"
#include "common/array.h"
#include "common/field.h"
#include "common/units.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/local_path.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "pacemaker/effects.h"

/* ---- What a definition needs of the host */

static bool is_saved_disk(const struct vrms_recovery_vm *vm, const char *target)
{
	const struct vrms_point_part *part = vrms_point_find(&vm->point, target ?: "");

	return part != NULL && part->is_disk;
}

static bool has_name(const struct vrms_item *item, const char *pattern)
{
	return fnmatch(pattern, item->name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* Whether the guest would write to a disk or a device that this host has already.  On other
 * hardware, the same name may mean something else: /dev/sdb may be the host's own disk. */
static bool is_overwritten(const struct vrms_item *item, const struct stat *status)
{
	return item->use != VRMS_USE_READ &&
	       (item->kind == VRMS_ITEM_DISK || S_ISBLK(status->st_mode) ||
		(item->kind == VRMS_ITEM_DEVICE && item->use == VRMS_USE_WRITE));
}

/* Whether a forged definition could use the item to read or change the host.  `status` is NULL if
 * the item does not exist.  A guest chooses the content of its log, so the name must not be one
 * that a program reads, such as authorized_keys.  Once the recovery has begun, the log may exist.
 */
static bool needs_trust(const struct vrms_item *item, const struct stat *status, bool is_fresh)
{
	bool is_file = status != NULL && S_ISREG(status->st_mode);

	if (item->is_created) {
		return !has_name(item, "*.@(log|console|serial|out|txt|sock)") ||
		       (is_fresh && status != NULL && (!is_file || status->st_size > 0));
	}
	if (status == NULL || item->use != VRMS_USE_READ) {
		return status != NULL;
	}
	/* Of the paths in /usr, the sanitizer has left only packaged firmware and driver CDs. */
	return !has_name(item, "@(/usr/*|/dev/?(u)random)") &&
	       !has_name(item, "/sys/devices/system/@(cpu/cpu|node/node)+([0-9])") &&
	       !(is_file && item->kind == VRMS_ITEM_DISK && has_name(item, "*.iso"));
}

static void check_reach(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
			const struct vrms_item *item, bool is_fresh)
{
	struct stat status;

	if (item->name[0] != '/') {
		return;
	}
	bool is_there = stat(item->name, &status) == 0 || lstat(item->name, &status) == 0;
	bool is_taken = is_there && is_overwritten(item, &status);

	if (is_taken || (!recovery->sanitizer.is_trusted &&
			 needs_trust(item, is_there ? &status : NULL, is_fresh))) {
		vm->reaches_host = true;
		vrms_recovery_find(recovery, true,
				   "%s would %s the %s '%s' of this host, which is not from the "
				   "backup: %sgive the VM a \"definition\" in the plan",
				   vm->name, item->use == VRMS_USE_READ ? "open" : "write to",
				   item->what, item->name, is_taken ? "" : "add --trust, or ");
	}
}

/* Returns the sanitized definition.  The old disks are left out, because their server may
 * be gone, and would be waited for. */
static int sanitize(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
		    char **ret_xml, struct vrms_error *error)
{
	const struct vrms_sanitizer silent = {recovery->sanitizer.is_trusted};
	xmlDoc *copy VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(xmlCopyDoc(vm->domain, 1));
	xmlNode *root = xmlDocGetRootElement(copy);

	VRMS_XML_FOR_EACH (disk, vrms_xml_child(root, "devices"), "disk") {
		if (is_saved_disk(vm, vrms_xml_get(vrms_xml_child(disk, "target"), "dev"))) {
			vrms_xml_remove(disk);
		}
	}
	char *saved VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(root, 0));
	const struct vrms_sanitize_domain domain = {saved, NULL, (const char *const[]){NULL}};

	return vrms_sanitize_definition(&silent, &domain, ret_xml, error);
}

static int check_definition(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
			    bool is_fresh, struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	char *xml VRMS_CLEANUP(vrms_freep) = NULL, *machine VRMS_CLEANUP(vrms_freep) = NULL;
	const struct vrms_fit_host host = {recovery->libvirt, vrms_lvm_volumes, .xml = xml};

	if (sanitize(recovery, vm, &xml, error) < 0 ||
	    vrms_fit_read(&host, xml, &inventory, error) < 0) {
		return -EINVAL;
	}
	VRMS_EACH_ITEM (item, &inventory) {
		/* The restore chooses the places of the UEFI variables and the TPM state itself. */
		if (item->kind == VRMS_ITEM_NVRAM || item->kind == VRMS_ITEM_TPM_STATE) {
			continue;
		}
		int rc = vrms_fit_check_item(&host, &inventory, item, error);

		if (rc == -ENOENT) {
			vrms_recovery_find(recovery, true, "%s: this host lacks the %s '%s'",
					   vm->name, item->what, item->name);
		} else if (rc < 0) {
			vrms_recovery_find(recovery, true, "%s: %s", vm->name, error->text);
		}
		if (!recovery->is_rehearsal && vm->section->definition == NULL) {
			check_reach(recovery, vm, item, is_fresh);
		}
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	int rc = vrms_fit_check_machine(host.connection, xmlDocGetRootElement(document), &machine,
					error);

	if (rc < 0) {
		return rc;
	}
	if (!recovery->is_rehearsal &&
	    vrms_fit_check_pages("", xmlDocGetRootElement(document), NULL, error) == -ENODEV) {
		return -ENODEV;
	}
	return vrms_fit_check_memory(host.connection, vm->memory_bytes >> 20, error);
}

/* ---- What all VMs need together */

static void check_group(struct vrms_recovery *recovery, const char *group, int64_t bytes)
{
	json_auto_t *devices = json_array();
	json_auto_t *rows = NULL;
	struct vrms_error why;

	if (vrms_vg_devices(group, devices, &why) < 0 ||
	    vrms_lvm_report(devices, "vgs", "vg_free", group, &rows, &why) < 0) {
		vrms_recovery_find(recovery, true, "%s", why.text);
	} else if (vrms_lvm_number(json_array_get(rows, 0), "vg_free") < bytes) {
		vrms_recovery_find(recovery, true, "the volume group '%s' has less than %s free",
				   group, vrms_units_size((uint64_t)bytes).text);
	}
}

static void check_space(struct vrms_recovery *recovery, struct vrms_recovery_vm *const *vms,
			size_t vm_count)
{
	struct vrms_space_want wants[VRMS_SPACE_WANTS_MAX];
	json_auto_t *groups = json_object();
	size_t count = 0;
	struct vrms_error why;

	for (size_t i = 0; i < vm_count; i++) {
		for (size_t k = 0; k < vms[i]->disk_count; k++) {
			const char *path = vms[i]->disks[k].path;
			const struct vrms_point_part *part =
			    vrms_point_find(&vms[i]->point, vms[i]->disks[k].target);
			struct vrms_lv lv;

			if (vrms_lv_is(path) && vrms_lv_parse(path, &lv)) {
				vrms_field_add(groups, lv.group,
					       (json_int_t)vrms_lv_bytes_for(part->bytes));
			} else if (count < VRMS_SPACE_WANTS_MAX) {
				wants[count++] = (struct vrms_space_want){path, part};
			}
		}
	}
	if (vrms_space_check(recovery->repository, wants, count, &why) < 0) {
		vrms_recovery_find(recovery, true, "%s", why.text);
	}
	VRMS_EACH_MEMBER (group, bytes, groups) {
		check_group(recovery, group, json_integer_value(bytes));
	}
}

static void check_memory(struct vrms_recovery *recovery, struct vrms_recovery_vm *const *vms,
			 size_t count)
{
	uint64_t bytes = 0, free_bytes = vrms_recovery_free_memory();

	for (size_t i = 0; i < count; i++) {
		if (vms[i]->section->is_started && vrms_recovery_is_here(recovery, vms[i])) {
			bytes += vms[i]->memory_bytes;
		}
	}
	if (bytes > free_bytes) {
		vrms_recovery_find(recovery, true,
				   "the VMs of %s need %s of memory, and %s are free",
				   recovery->here, vrms_units_size(bytes).text,
				   vrms_units_size(free_bytes).text);
	}
}

/* ---- The cluster */

static void check_host_names(struct vrms_recovery *recovery, const struct vrms_cib *cib)
{
	for (size_t i = 0; i < recovery->plan.count; i++) {
		const struct vrms_recovery_section *section = recovery->plan.sections[i];
		const char *host =
		    section->kind == VRMS_RECOVERY_HOST ? section->to : section->host;

		if (host != NULL && host[0] != '\0' && vrms_cib_find_node(cib, host) < 0) {
			vrms_recovery_find(recovery, true, "%s: the cluster has no host '%s'",
					   section->name, host);
		}
	}
}

/* This is only a note, because a host may export its own directory to the others. */
static void note_local_places(struct vrms_recovery *recovery)
{
	for (size_t i = 0; i < recovery->plan.count; i++) {
		const struct vrms_recovery_section *section = recovery->plan.sections[i];
		const char *place =
		    section->kind == VRMS_RECOVERY_STORAGE ? section->to : section->directory;

		if (place != NULL && strcmp(place, VRMS_RECOVERY_DEFINITIONS) != 0 &&
		    vrms_path_is_local(place)) {
			vrms_recovery_find(recovery, false,
					   "'%s' is on a local file system: make sure that all "
					   "hosts see it",
					   place);
		}
	}
}

static void note_left_out(struct vrms_recovery *recovery, const char *text)
{
	const struct vrms_cib *old = vrms_cluster_cib(recovery->site.cluster);
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_cib_read(text, strlen(text), "CIB", &cib, NULL) < 0) {
		return;
	}
	VRMS_EACH_RESOURCE (resource, old) {
		if (resource->kind == VRMS_CIB_PRIMITIVE && !vrms_cib_is_vm(old, resource_at) &&
		    vrms_cib_find_resource(cib, resource->id) < 0) {
			vrms_recovery_find(recovery, false,
					   "the resource '%s' (%s) is no VM, and is not recovered",
					   resource->id, resource->type ?: "");
		}
	}
	VRMS_XML_FOR_EACH (at, vrms_cib_section(old, "constraints"), NULL) {
		const char *id = vrms_xml_get(at, "id");

		if (id != NULL && !vrms_cluster_config_has(cib, id)) {
			vrms_recovery_find(recovery, false, "the constraint '%s' is left out", id);
		}
	}
}

static bool would_run(const struct vrms_instance *instances, size_t count, const char *resource)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(instances[i].id, resource) == 0) {
			return instances[i].host != NULL;
		}
	}
	return false;
}

/* Pacemaker stops a running VM for which the constraints or the hosts' sizes leave no place.  A
 * stop of another resource is only noted, because the recovered VMs may be meant to displace it. */
static int simulate(struct vrms_recovery *recovery, struct vrms_recovery_vm *const *vms,
		    size_t count, const char *before, const char *after, struct vrms_error *error)
{
	const struct vrms_effect_policy policy = {vrms_effect_is_no_outage,
						  .depth = VRMS_SCHEDULER_STEP};
	struct vrms_effects effects VRMS_CLEANUP(vrms_effects_done) = {0};
	struct vrms_instance *instances VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_effects_find(before, after, &policy, &effects, error);

	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < effects.count; i++) {
		vrms_recovery_find(recovery, false, "Pacemaker would %s '%s'%s",
				   effects.rows[i].verb, effects.rows[i].id,
				   vrms_effect_when(&effects.rows[i]));
	}
	size_t known = vrms_simulation_instances(&effects.now, &instances);

	for (size_t i = 0; i < count; i++) {
		if (vms[i]->section->is_started && !would_run(instances, known, vms[i]->resource)) {
			vrms_recovery_find(
			    recovery, true,
			    "%s: Pacemaker would stop it: check its constraints, the "
			    "hosts' sizes and the fencing",
			    vms[i]->name);
		}
	}
	return 0;
}

static int check_cluster(struct vrms_recovery *recovery, struct vrms_recovery_vm *const *vms,
			 size_t count, struct vrms_error *error)
{
	const struct vrms_cib *now = vrms_cluster_cib(recovery->cluster);
	char *cib VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(vrms_cib_root(now), 0));
	char *before VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(cib);
	int rc = vrms_resource_edit(recovery, VRMS_RESOURCE_ADD, vms, count, &cib, error);

	check_host_names(recovery, now);
	if (rc == 0) {
		rc = vrms_resource_edit(recovery, VRMS_RESOURCE_FINISH, vms, count, &cib, error);
	}
	if (rc < 0 || count == 0) {
		return rc;
	}
	note_left_out(recovery, cib);
	if (vrms_cib_node_count(now) > 1) {
		note_local_places(recovery);
	}
	return simulate(recovery, vms, count, before, cib, error);
}

void vrms_fit_check(struct vrms_recovery *recovery)
{
	const struct vrms_cib *cib = vrms_cluster_cib(recovery->cluster);
	struct vrms_recovery_vm **missing VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_recovery_vm **fresh VRMS_CLEANUP(vrms_freep) = NULL;
	size_t missing_count = 0, fresh_count = 0;
	struct vrms_error why;

	for (size_t i = 0; i < recovery->vm_count; i++) {
		struct vrms_recovery_vm *vm = &recovery->vms[i];

		if (vm->domain == NULL) {
			continue;
		}
		bool is_missing =
		    cib == NULL || (!vrms_resource_exists(cib, vm) &&
				    !vrms_cluster_resource(recovery->cluster, vm->name));
		bool is_fresh =
		    is_missing && (cib == NULL || vrms_resource_claimant(cib, vm) == NULL);

		if ((recovery->is_rehearsal ||
		     (is_missing && vrms_recovery_is_here(recovery, vm))) &&
		    check_definition(recovery, vm, is_fresh, &why) < 0) {
			vrms_recovery_find(recovery, true, "%s: %s", vm->name, why.text);
		}
		if (is_missing && vm->is_usable) {
			*VRMS_APPEND(missing, missing_count) = vm;
		}
		/* A VM whose recovery has begun has taken its memory and its space already. */
		if (is_fresh) {
			*VRMS_APPEND(fresh, fresh_count) = vm;
		}
	}
	check_memory(recovery, fresh, fresh_count);
	check_space(recovery, fresh, fresh_count);
	if (cib == NULL) {
		vrms_recovery_find(recovery, !recovery->is_rehearsal,
				   "Pacemaker does not answer on this host");
	} else if (check_cluster(recovery, missing, missing_count, &why) < 0) {
		vrms_recovery_find(recovery, true, "the cluster's configuration: %s", why.text);
	}
}
