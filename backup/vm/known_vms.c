/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/known_vms.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/image.h"
#include "backup/vm/live_list.h"
#include "common/array.h"
#include "common/field.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/local_path.h"
#include "hypervisor/records/overlay.h"
#include "lvm/group.h"
#include "common/alloc.h"

enum { ASK_MS = 30000, FORCED_ASK_MS = 10000 };

static void disconnect(struct vrms_inventory_host *host)
{
	if (host->context != NULL) {
		virConnectClose(host->context);
	}
}

static struct vrms_inventory_host connect_host(const char *uri)
{
	vrms_libvirt_silence();
	return vrms_users_host(virConnectOpenReadOnly(uri), false);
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
	json_decref(vms->resources);
	json_decref(vms->definitions);
	disconnect(&vms->host);
	memset(vms, 0, sizeof(*vms));
}

/* `resource` is VRMS_CIB_NONE for a definition of libvirt. */
static int add(struct vrms_known_vms *vms, const char *name, const char *xml, int resource,
	       struct vrms_error *error)
{
	json_array_append_new(vms->definitions, json_string_nocheck(xml));
	if (strcmp(name, vms->name) != 0) {
		return 0;
	}
	struct vrms_known_vm *vm = VRMS_APPEND(vms->rows, vms->count);

	vm->xml = vrms_xstrdup(xml);
	if (resource >= 0) {
		vm->file =
		    vrms_xstrdup(vrms_cib_param(vms->cib, resource, VRMS_CIB_NONE, "config"));
		vm->overlays =
		    vrms_xstrdup(vrms_cib_meta(vms->cib, resource, VRMS_OVERLAY_ATTRIBUTE));
	}
	int rc = vrms_domain_xml_parse(xml, strlen(xml), vm->file ?: "libvirt", &vm->parsed, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_inventory_read(&vm->inventory, xml, "definition", &vms->host, error);
}

static int add_resource(struct vrms_known_vms *vms, int resource, struct vrms_error *error)
{
	char name[VRMS_DOMAIN_NAME_BYTES];
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_stopped_describe(vms->cib, resource, name);
	const char *config = vrms_cib_param(vms->cib, resource, VRMS_CIB_NONE, "config");

	json_array_append_new(vms->resources,
			      json_pack("{ss ss*}", "name", name, "config", config));
	if (xml == NULL && strcmp(name, vms->name) != 0) {
		vms->unreadable = vrms_cib_resource(vms->cib, resource)->id;
	}
	return xml == NULL ? 0 : add(vms, name, xml, resource, error);
}

int vrms_known_vms_read(const char *uri, const struct vrms_cib *cib, const char *own_name,
			struct vrms_known_vms *vms, struct vrms_error *error)
{
	*vms = (struct vrms_known_vms){.name = own_name,
				       .cib = cib,
				       .host = connect_host(uri),
				       .resources = json_array(),
				       .definitions = json_array()};
	json_auto_t *domains = vrms_users_list_domains(vms->host.context);

	if (domains == NULL && vms->host.context != NULL) {
		return vrms_live_error(-EIO, error);
	}
	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_is_vm(cib, i) && add_resource(vms, i, error) < 0) {
			return -EINVAL;
		}
	}
	VRMS_EACH (row, domains) {
		const char *name = vrms_field_text(row, "name");

		if (!vrms_field_has(row, "xml")) {
			return vrms_error_set(error, -EIO, "libvirt does not describe VM '%s'",
					      name);
		}
		if (add(vms, name, vrms_field_text(row, "xml"), VRMS_CIB_NONE, error) < 0) {
			return -EINVAL;
		}
	}
	return 0;
}

const struct vrms_known_vm *vrms_known_vms_find_own(const struct vrms_known_vms *vms,
						    const struct vrms_item *item)
{
	for (size_t i = 0; i < vms->count; i++) {
		if (vrms_inventory_find_same(&vms->rows[i].inventory, item) != NULL) {
			return &vms->rows[i];
		}
	}
	return NULL;
}

static void note_doubt(struct vrms_known_vms *vms, const struct vrms_conflicts *found)
{
	if (found->alone != NULL) {
		vrms_error_set(&vms->note, -ENOTCONN,
			       "the other hosts are not asked who uses the disks: %s",
			       found->alone);
	}
	if (found->silent != NULL) {
		vrms_error_set(&vms->doubt, -EAGAIN,
			       "it is not known which disks the VMs on %s use: make its libvirt "
			       "and vrmsd answer, or fence it",
			       found->silent);
	} else if (found->unknown != NULL || vms->unreadable != NULL) {
		vrms_error_set(&vms->doubt, -EAGAIN,
			       "it is not known which disks %s uses: make its definition and its "
			       "images readable",
			       found->unknown ?: vms->unreadable);
	}
}

/* A path that is not UTF-8 cannot be sent to the other hosts, but this host still compares it. */
static json_t *new_subjects(const char *name, const char *path, const char *xml)
{
	json_t *disks = json_object();

	if (xml == NULL) {
		json_object_set_new_nocheck(disks, path, json_string("raw"));
	}
	return json_pack("[{so* so* so}]", "name", json_string(name), "xml",
			 json_string_nocheck(xml), "disks", disks);
}

/* The same path can be another disk on another host.  That is not risked while a VM runs on it. */
static bool can_force(const struct vrms_conflict *conflict)
{
	const char *path = conflict->ours.name;

	return !conflict->is_active &&
	       (vrms_path_is_local(path) || (strncmp(path, "/dev/", 5) == 0 && !vrms_lv_is(path)));
}

int vrms_known_vms_refuse_conflict(struct vrms_known_vms *vms, const struct vrms_item *item,
				   const char *xml, bool asks_hosts, struct vrms_error *error)
{
	json_auto_t *params = vrms_gather_vm_params(vms->cib, VRMS_CIB_NONE);
	json_auto_t *subjects = new_subjects(vms->name, item->name, xml);
	const struct vrms_users_question question = {
	    vrms_other_hosts(asks_hosts ? vms->cib : NULL, params),
	    subjects,
	    vms->resources,
	    vms->is_forced ? FORCED_ASK_MS : ASK_MS,
	    vrms_users_host(vms->host.context, asks_hosts && !vms->is_forced),
	};
	struct vrms_conflicts found VRMS_CLEANUP(vrms_conflicts_done) = vrms_users_find(&question);
	int rc = 0;

	for (size_t i = 0; i < found.count; i++) {
		const struct vrms_conflict *at = &found.rows[i];

		if (xml != NULL && (at->ours.kind != item->kind || at->ours.use != item->use ||
				    strcmp(at->ours.target, item->target) != 0)) {
			continue;
		}
		if (strcmp(at->host, question.hosts.here) == 0) {
			return vrms_error_set(error, -EBUSY, "VM '%s' uses '%s' as its %s",
					      at->user, at->ours.name, at->theirs.what);
		}
		bool is_final = !can_force(at);

		if (is_final || !vms->is_forced) {
			rc = vrms_error_set(error, -EBUSY,
					    "VM '%s' uses '%s' as its %s on host '%s'%s", at->user,
					    at->ours.name, at->theirs.what, at->host,
					    is_final
						? ""
						: " (if that is another disk there, use --force)");
		}
		if (is_final) {
			return rc;
		}
	}
	if (asks_hosts) {
		note_doubt(vms, &found);
	}
	return rc;
}

static bool is_of_another_vm(void *vms, const char *path)
{
	return vrms_known_vms_refuse_conflict(vms, &(struct vrms_item){.name = path}, NULL, false,
					      NULL) < 0;
}

int vrms_known_vms_refuse_base(struct vrms_known_vms *vms, const struct vrms_item *disk,
			       struct vrms_error *error)
{
	const struct vrms_known_vm *own = vrms_known_vms_find_own(vms, disk);
	const struct vrms_overlay_clones clones = {is_of_another_vm, vms};

	if (own != NULL && own->file != NULL) {
		return vrms_overlay_refuse_base(disk, own->file, own->overlays, &clones, error);
	}
	return 0;
}

static bool has_disk_in(const struct vrms_inventory *inventory, const char *folder)
{
	VRMS_EACH_ITEM (item, inventory) {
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
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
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

bool vrms_known_vms_is_disk_folder(const struct vrms_known_vms *vms, const char *folder)
{
	VRMS_EACH (xml, vms->definitions) {
		struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

		if (vrms_inventory_read(&inventory, json_string_value(xml), "definition",
					&vms->host, NULL) == 0 &&
		    has_disk_in(&inventory, folder)) {
			return true;
		}
	}
	return false;
}
