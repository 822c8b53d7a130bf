/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/known_vms.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include "backup/disk/image.h"
#include "backup/vm/live_list.h"
#include "common/array.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/overlay.h"
#include "common/alloc.h"

static void disconnect(struct vrms_inventory_host *host)
{
	if (host->context != NULL) {
		virConnectClose(host->context);
	}
}

static struct vrms_inventory_host connect_host(const char *uri)
{
	vrms_live_silence();
	virConnectPtr connection = virConnectOpenReadOnly(uri);

	return (struct vrms_inventory_host){connection != NULL ? vrms_inventory_find_volume : NULL,
					    connection};
}

int vrms_known_vm_inventory(const char *uri, const char *xml, struct vrms_inventory *inventory,
			    struct vrms_error *error)
{
	struct vrms_inventory_host host VRMS_CLEANUP(disconnect) = connect_host(uri);

	return vrms_inventory_read(inventory, xml, "domain.xml", &host, error);
}

/* Returns 1 if libvirt's definition has all disks of the resource's file and knows more than it:
 * an overlay of an external snapshot, saved memory, or the UUID that locates a TPM's state. */
static int is_libvirt_ahead(const char *uri, struct vrms_live *live, const char *xml,
			    const char *file, struct vrms_error *error)
{
	struct vrms_inventory defined VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_inventory wanted VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_domain_xml *parsed VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;

	if (vrms_known_vm_inventory(uri, xml, &defined, error) < 0 ||
	    vrms_known_vm_inventory(uri, file, &wanted, error) < 0 ||
	    vrms_domain_xml_parse(file, strlen(file), "config", &parsed, error) < 0) {
		return -EINVAL;
	}
	bool knows_more = parsed->uuid[0] == '\0' || vrms_live_has_memory(live);

	VRMS_EACH_ITEM (disk, &wanted) {
		if (disk->kind != VRMS_ITEM_DISK || disk->use == VRMS_USE_READ) {
			continue;
		}
		const struct vrms_item *same = vrms_inventory_find_same(&defined, disk);

		if (same == NULL) {
			return 0;
		}
		const struct vrms_item *top =
		    vrms_inventory_find(&defined, VRMS_ITEM_DISK, same->target);

		if (same->kind == VRMS_ITEM_BACKING && top != NULL) {
			if (top->error < 0 || vrms_overlay_is_outdated(top->name, disk->name)) {
				return 0;
			}
			knows_more = true;
		}
	}
	return knows_more;
}

/* Sets *ret_file only if the resource's file counts instead of libvirt's definition. */
static int read_better_file(const char *uri, struct vrms_live *live, const char *xml,
			    char **ret_file, struct vrms_error *error)
{
	char *file VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_stopped_read(vrms_live_name(live), &file, error);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	rc = is_libvirt_ahead(uri, live, xml, file, error);
	if (rc == 0) {
		*ret_file = VRMS_TAKE(file);
	}
	return rc < 0 ? rc : 0;
}

/* The state is asked for before the XML.  A VM that starts in between then counts as off, which the
 * callers check again, and is not backed up live by the XML that it had before its start. */
int vrms_known_vm_open(const char *uri, const char *vm, struct vrms_live **ret_live, char **ret_xml,
		       bool *ret_is_active, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL, *file = NULL;
	int rc = vrms_live_open(uri, vm, &live, error);

	*ret_live = NULL;
	*ret_is_active = false;
	if (rc < 0) {
		return rc == -ENOENT ? vrms_stopped_read(vm, ret_xml, error) : rc;
	}
	rc = vrms_live_is_active(live, ret_is_active, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_live_xml(live, false, &xml, error);
	if (rc == 0 && !*ret_is_active) {
		rc = read_better_file(uri, live, xml, &file, error);
	}
	if (rc < 0) {
		return rc;
	}
	*ret_live = file != NULL ? NULL : VRMS_TAKE(live);
	*ret_xml = file != NULL ? file : VRMS_TAKE(xml);
	return 0;
}

void vrms_known_vms_done(struct vrms_known_vms *vms)
{
	for (size_t i = 0; i < vms->count; i++) {
		free(vms->rows[i].xml);
		free(vms->rows[i].file);
		free(vms->rows[i].overlays);
		vrms_domain_xml_free(vms->rows[i].parsed);
		vrms_inventory_done(&vms->rows[i].inventory);
	}
	free(vms->rows);
	disconnect(&vms->host);
	memset(vms, 0, sizeof(*vms));
}

static int add(struct vrms_known_vms *vms, const char *xml, const char *file, const char *overlays,
	       struct vrms_error *error)
{
	struct vrms_known_vm *vm = VRMS_APPEND(vms->rows, vms->count);

	vm->xml = vrms_xstrdup(xml);
	vm->file = vrms_xstrdup(file);
	vm->overlays = vrms_xstrdup(overlays);
	return vrms_domain_xml_parse(xml, strlen(xml), file ?: "libvirt", &vm->parsed, error);
}

static int add_resources(struct vrms_known_vms *vms, const struct vrms_cib *cib,
			 struct vrms_error *error)
{
	int rc = 0;

	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib) && rc == 0; i++) {
		char name[VRMS_DOMAIN_NAME_BYTES];
		char *xml VRMS_CLEANUP(vrms_freep) =
		    vrms_cib_is_vm(cib, i) ? vrms_stopped_describe(cib, i, name) : NULL;

		rc = xml != NULL ? add(vms, xml, vrms_cib_param(cib, i, VRMS_CIB_NONE, "config"),
				       vrms_cib_meta(cib, i, VRMS_OVERLAY_ATTRIBUTE), error)
				 : 0;
	}
	return rc;
}

static int add_domain(struct vrms_known_vms *vms, virDomainPtr domain, unsigned int flags,
		      struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, flags);

	if (xml == NULL) { /* A transient domain may have ended since it was listed. */
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? 0
								  : vrms_live_error(-EIO, error);
	}
	return add(vms, xml, NULL, NULL, error);
}

static int add_domains(struct vrms_known_vms *vms, struct vrms_error *error)
{
	virDomainPtr *domains VRMS_CLEANUP(vrms_freep) = NULL;
	int count = vms->host.context != NULL
			? virConnectListAllDomains(vms->host.context, &domains, 0)
			: 0;
	int rc = count < 0 ? vrms_live_error(-EIO, error) : 0;

	for (int i = 0; i < count; i++) {
		if (rc == 0) {
			rc = add_domain(vms, domains[i], VIR_DOMAIN_XML_INACTIVE, error);
		}
		if (rc == 0 && virDomainIsActive(domains[i]) == 1) {
			rc = add_domain(vms, domains[i], 0, error);
		}
		virDomainFree(domains[i]);
	}
	return rc;
}

static int read_inventories(struct vrms_known_vms *vms, bool is_own, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; i < vms->count && rc == 0; i++) {
		struct vrms_known_vm *vm = &vms->rows[i];

		if (vm->is_own == is_own) {
			rc = vrms_inventory_read(&vm->inventory, vm->xml, vm->parsed->name,
						 &vms->host, error);
		}
	}
	return rc;
}

static int read_other_inventories(struct vrms_known_vms *vms, struct vrms_error *error)
{
	int rc = vms->has_all_inventories ? 0 : read_inventories(vms, false, error);

	vms->has_all_inventories = rc == 0;
	return rc;
}

int vrms_known_vms_read(const char *uri, const struct vrms_cib *cib, const char *own_name,
			struct vrms_known_vms *vms, struct vrms_error *error)
{
	int rc = add_resources(vms, cib, error);

	if (rc < 0) {
		return rc;
	}
	vms->host = connect_host(uri);
	rc = add_domains(vms, error);
	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < vms->count; i++) {
		vms->rows[i].is_own = strcmp(vms->rows[i].parsed->name, own_name) == 0;
	}
	return read_inventories(vms, true, error);
}

const struct vrms_known_vm *vrms_known_vms_find_own(const struct vrms_known_vms *vms,
						    const struct vrms_item *item)
{
	for (size_t i = 0; i < vms->count; i++) {
		if (vms->rows[i].is_own &&
		    vrms_inventory_find_same(&vms->rows[i].inventory, item) != NULL) {
			return &vms->rows[i];
		}
	}
	return NULL;
}

int vrms_known_vms_refuse_conflict(struct vrms_known_vms *vms, const struct vrms_item *item,
				   struct vrms_error *error)
{
	int rc = read_other_inventories(vms, error);

	for (size_t i = 0; i < vms->count && rc == 0; i++) {
		VRMS_EACH_ITEM (other, &vms->rows[i].inventory) {
			if (!vms->rows[i].is_own && vrms_item_conflicts(item, other)) {
				return vrms_error_set(error, -EBUSY, "VM '%s' uses '%s' as its %s",
						      vms->rows[i].parsed->name, item->name,
						      other->what);
			}
		}
	}
	return rc;
}

static bool is_of_another_vm(void *vms, const char *path)
{
	struct vrms_inventory image VRMS_CLEANUP(vrms_inventory_done) = {0};

	return vrms_inventory_read_image(&image, path, "") == 0 &&
	       vrms_known_vms_refuse_conflict(vms, image.items, NULL) == -EBUSY;
}

int vrms_known_vms_refuse_base(struct vrms_known_vms *vms, const struct vrms_item *disk,
			       struct vrms_error *error)
{
	const struct vrms_known_vm *own = vrms_known_vms_find_own(vms, disk);
	const struct vrms_overlay_clones clones = {is_of_another_vm, vms};

	return own == NULL || own->file == NULL
		   ? 0
		   : vrms_overlay_refuse_base(disk, own->file, own->overlays, &clones, error);
}

static bool has_disk_in(const struct vrms_known_vm *vm, const char *folder)
{
	VRMS_EACH_ITEM (item, &vm->inventory) {
		if (item->kind != VRMS_ITEM_DISK || item->use == VRMS_USE_READ ||
		    item->name[0] != '/') {
			continue;
		}
		char *parent VRMS_CLEANUP(vrms_freep) =
		    strndup(item->name, (size_t)(strrchr(item->name, '/') - item->name));

		if (parent != NULL && vrms_image_is_same(parent, folder)) {
			return true;
		}
	}
	return false;
}

static bool has_folder(virStoragePoolPtr pool, const char *folder)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virStoragePoolGetXMLDesc(pool, 0);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = xml != NULL ? vrms_xml_parse(xml) : NULL;
	const xmlNode *target = vrms_xml_child(xmlDocGetRootElement(document), "target");
	const char *path = vrms_xml_text(vrms_xml_child(target, "path"));

	return path != NULL && vrms_image_is_same(path, folder);
}

bool vrms_known_vms_is_pool_folder(const struct vrms_known_vms *vms, const char *folder)
{
	virStoragePoolPtr *pools VRMS_CLEANUP(vrms_freep) = NULL;
	int count = vms->host.context != NULL
			? virConnectListAllStoragePools(vms->host.context, &pools,
							VIR_CONNECT_LIST_STORAGE_POOLS_ACTIVE)
			: 0;
	bool is_found = vrms_image_is_same(folder, "/var/lib/libvirt/images");

	for (int i = 0; i < count; i++) {
		is_found = is_found || has_folder(pools[i], folder);
		virStoragePoolFree(pools[i]);
	}
	return is_found;
}

int vrms_known_vms_is_disk_folder(struct vrms_known_vms *vms, const char *folder,
				  struct vrms_error *error)
{
	int rc = read_other_inventories(vms, error);

	for (size_t i = 0; i < vms->count && rc == 0; i++) {
		rc = has_disk_in(&vms->rows[i], folder);
	}
	return rc;
}
