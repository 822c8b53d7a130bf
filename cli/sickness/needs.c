/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/sickness/needs.h"

#include <sys/stat.h>

#include "cli/doctor/check.h"
#include "cli/sickness/probes.h"
#include "common/device.h"
#include "common/file.h"
#include "common/format.h"
#include "common/text.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/inventory.h"
#include "lvm/group.h"

static json_t *add(json_t *needs, const char *prefix, const char *name, bool is_vital)
{
	json_t *need = vrms_field_need(needs, vrms_format("%s%s", prefix, name).text, json_object);

	vrms_field_set_bool(need, "vital", is_vital || vrms_field_true(need, "vital"));
	return need;
}

static void add_file(json_t *needs, const char *path, bool is_vital)
{
	int length = (int)(strrchr(path, '/') - path) ?: 1;
	struct vrms_format directory = vrms_format("%.*s", length, path);
	json_t *need = add(needs, VRMS_PROBE_DIRECTORY, directory.text, is_vital);

	if (!vrms_field_has(need, "file")) { /* The disks come before the definition. */
		vrms_field_set_text(need, "file", path);
	}
}

/* Returns whether a mapped volume has extents on the LUN (bd_link_disk_holder() in Linux). */
static bool lies_on(const char *volume, const char *lun)
{
	char *node VRMS_CLEANUP(vrms_freep) = realpath(lun, NULL);
	struct stat status;

	if (node == NULL || stat(volume, &status) < 0) {
		return false;
	}
	struct vrms_format name = vrms_format("slaves%s/dev", strrchr(node, '/'));
	char *number VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(status.st_rdev, name.text);

	return number != NULL;
}

/* Only the VM's host maps a volume, so the LUNs of its group stand for it.  A DRBD device cannot be
 * read while it is secondary. */
static void add_device(json_t *needs, const char *path)
{
	json_auto_t *luns = json_array();
	struct vrms_lv volume;

	if (vrms_lv_parse(path, &volume) && vrms_vg_devices(volume.group, luns, NULL) == 0) {
		VRMS_EACH (lun, luns) {
			const char *name = json_string_value(lun);

			add(needs, VRMS_PROBE_DEVICE, name,
			    json_array_size(luns) == 1 || lies_on(path, name));
		}
	} else if (!vrms_starts_with(path, "/dev/drbd")) {
		add(needs, VRMS_PROBE_DEVICE, path, true);
	}
}

/* A guest works without its CDs, and the agent starts it without them. */
static void add_item(json_t *needs, const struct vrms_item *item, const char *path,
		     bool starts_resources)
{
	bool is_disk = item->kind == VRMS_ITEM_DISK && item->use != VRMS_USE_READ;

	if (item->is_optional || item->is_created) {
		return;
	}
	if (is_disk && vrms_starts_with(path, "/dev/")) {
		add_device(needs, path);
	} else if (is_disk && path[0] == '/') {
		add_file(needs, path, true);
	} else if (item->kind == VRMS_ITEM_INTERFACE && item->use == VRMS_USE_READ) {
		add(needs, VRMS_PROBE_INTERFACE, item->name, true);
	} else if (item->kind == VRMS_ITEM_NETWORK) {
		add(needs, starts_resources ? VRMS_PROBE_DEFINED_NETWORK : VRMS_PROBE_NETWORK,
		    item->name, true);
	}
}

/* Reads a definition or a status file of libvirt.  Returns NULL after a failure. */
static json_t *read_domain(const char *path, bool starts_resources)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, NULL, NULL) < 0) {
		return NULL;
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	const xmlNode *root = xmlDocGetRootElement(document);
	const xmlNode *domain = vrms_xml_child(root, "domain") ?: root;
	char *xml VRMS_CLEANUP(vrms_freep) = domain != NULL ? vrms_xml_print(domain, 0) : NULL;

	if (xml == NULL || vrms_inventory_read(&inventory, xml, path, NULL, NULL) < 0) {
		return NULL;
	}
	json_t *needs = json_object();
	/* In post-copy the guest works on the target, and would die with a fence of either host
	 * (virDomainPausedReason and virDomainRunningReason in libvirt's domain_conf.c). */
	bool is_post_copy = vrms_xml_has(root, "reason", "post-copy");

	VRMS_EACH_ITEM (item, &inventory) {
		const char *place = vrms_inventory_path_of(&inventory, item, starts_resources);

		if (!is_post_copy) {
			add_item(needs, item, place, starts_resources);
		}
	}
	return json_pack("{s:s, s:o}", "domain", vrms_xml_text(vrms_xml_child(domain, "name")),
			 "needs", needs);
}

json_t *vrms_needs_of_vms(const struct vrms_cib *cib, int node, const json_t *before)
{
	json_t *vms = json_object();

	VRMS_EACH_VM (vm, cib) {
		const char *id = vrms_cib_resource(cib, vm)->id;
		const char *config = vrms_cib_param(cib, vm, node, "config") ?: "";
		const char *starts = vrms_cib_param(cib, vm, node, "start_resources");
		const char *uri = vrms_cib_param(cib, vm, node, "hypervisor");

		if (config[0] != '/' || (uri != NULL && !vrms_text_is(uri, "qemu:///system")) ||
		    !vrms_check_must_be_ready(cib, vm, node)) {
			continue;
		}
		json_t *row = read_domain(config, vrms_cib_is_true(starts, false))
				  ?: json_deep_copy(json_object_get(before, id)) ?: json_object();
		json_t *needs = vrms_field_need(row, "needs", json_object);

		if (!vrms_starts_with(config, "/etc/")) {
			add_file(needs, config, false);
		}
		add(needs, VRMS_PROBE_LIBVIRT, "", false);
		vrms_field_set_bool(row, "starts_resources", vrms_cib_is_true(starts, false));
		vrms_field_set_bool(row, "is_stopped",
				    vrms_cib_is_stopped(cib, vm) && vrms_cib_host(cib, vm) < 0);
		json_object_set_new(vms, id, row);
	}
	return vms;
}

static bool belongs_to_starter(const json_t *vms, const char *status_file)
{
	VRMS_EACH_MEMBER (id, vm, (json_t *)vms) {
		if (vrms_field_true(vm, "starts_resources") &&
		    vrms_text_is(strrchr(status_file, '/') + 1,
				 vrms_format("%s.xml", vrms_field_text(vm, "domain")).text)) {
			return true;
		}
	}
	return false;
}

/* libvirt keeps a status file for each running domain (virDomainObjSave()).  One that cannot be
 * read still stands for a guest. */
json_t *vrms_needs_of_guests(const json_t *vms)
{
	glob_t files VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_PERIOD | GLOB_BRACE, "/run/libvirt/{qemu,lxc}/*.xml");
	json_t *guests = json_object();

	for (size_t i = 0; i < files.gl_pathc; i++) {
		json_auto_t *row =
		    read_domain(files.gl_pathv[i], belongs_to_starter(vms, files.gl_pathv[i]));

		json_object_set(guests, vrms_field_text(row, "domain"),
				json_object_get(row, "needs") ?: json_null());
	}
	return guests;
}
