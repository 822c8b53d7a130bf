/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of the inventory that finds images with their backing chains and data files, UEFI
 * variables and the state of a TPM. */
#include <errno.h>
#include <jansson.h>

#include "common/file.h"
#include "common/word_list.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/image_header.h"
#include "hypervisor/inventory_parts.h"

#define TEXT(...) vrms_inventory_text(inventory, __VA_ARGS__)

/* libvirt refuses a longer chain (QEMU_DOMAIN_STORAGE_SOURCE_CHAIN_MAX_DEPTH). */
enum { DEPTH_MAX = 200 };

/* ---- what a <source> names */

const char *vrms_inventory_uri(struct vrms_inventory *inventory, const xmlNode *source)
{
	const xmlNode *host = vrms_xml_child(source, "host");
	const char *protocol = vrms_xml_get(source, "protocol") ?: "";
	const char *name = vrms_xml_get(source, "name") ?: "";
	const char *server = vrms_xml_get(host, "name") ?: "", *port = vrms_xml_get(host, "port");
	const char *snapshot = vrms_xml_get(vrms_xml_child(source, "snapshot"), "name");

	if (vrms_xml_get(host, "socket") != NULL) {
		return TEXT("%s+unix:///%s?socket=%s", protocol, name,
			    vrms_xml_get(host, "socket"));
	}
	return TEXT("%s://%s%s%s/%s%s%s", protocol,
		    strchr(server, ':') != NULL ? TEXT("[%s]", server) : server,
		    port != NULL ? ":" : "", port ?: "", name + (name[0] == '/'),
		    snapshot != NULL ? "@" : "", snapshot ?: "");
}

const char *vrms_inventory_pci_path(struct vrms_inventory *inventory, const xmlNode *address)
{
	return TEXT("/sys/bus/pci/devices/%04lx:%02lx:%02lx.%lx",
		    vrms_inventory_number(address, "domain"), vrms_inventory_number(address, "bus"),
		    vrms_inventory_number(address, "slot"),
		    vrms_inventory_number(address, "function"));
}

/* libvirt keeps the definition of an active pool below /run, inside a <poolstate>, and that of a
 * persistent pool below /etc (storageStateInitialize()). */
static xmlDoc *read_pool(const char *pool)
{
	static const char *const folders[] = {"/run/libvirt/storage", "/etc/libvirt/storage"};

	for (size_t i = 0; i < VRMS_COUNT_OF(folders) && strchr(pool, '/') == NULL; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s/%s.xml", folders[i], pool);

		if (text != NULL) {
			return vrms_xml_parse(text);
		}
	}
	return NULL;
}

/* Returns the path or URI of a volume, or NULL when it is not known. */
static const char *find_volume(struct vrms_inventory *inventory, const char *name,
			       const char *volume)
{
	const struct vrms_inventory_host *host = inventory->host;
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = read_pool(name);
	const xmlNode *root = document == NULL ? NULL : xmlDocGetRootElement(document);
	const xmlNode *pool = vrms_xml_child(root, "pool") ?: root;
	const char *type = TEXT(" %s ", vrms_xml_get(pool, "type") ?: "");
	const char *folder = vrms_xml_text(vrms_xml_child(vrms_xml_child(pool, "target"), "path"));
	const char *group = vrms_xml_text(vrms_xml_child(vrms_xml_child(pool, "source"), "name"));
	char path[PATH_MAX];

	if (group != NULL && strstr(" rbd gluster ", type) != NULL) {
		return TEXT("%s:///%s/%s", vrms_xml_get(pool, "type"), group, volume);
	}
	if (host != NULL && host->find_volume != NULL &&
	    host->find_volume(host->context, name, volume, path) == 0) {
		return TEXT("%s", path);
	}
	return folder != NULL && strstr(" dir fs netfs logical vstorage zfs ", type) != NULL
		   ? TEXT("%s/%s", folder, volume)
		   : NULL;
}

static bool is_directory_pool(const char *name)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = read_pool(name);
	const xmlNode *root = xmlDocGetRootElement(document);

	return vrms_xml_has(vrms_xml_child(root, "pool") ?: root, "type", "dir");
}

const char *vrms_inventory_path_of(struct vrms_inventory *inventory, const struct vrms_item *item,
				   bool may_be_inactive)
{
	const char *pool =
	    vrms_starts_with(item->name, "volume:") ? strchr(item->name, ':') + 1 : "";
	const char *slash = strchr(pool, '/');

	if (slash == NULL) {
		return item->name;
	}
	pool = TEXT("%.*s", (int)(slash - pool), pool);
	if (may_be_inactive && !is_directory_pool(pool)) {
		return item->name;
	}
	return find_volume(inventory, pool, slash + 1) ?: item->name;
}

static void name_volume(struct vrms_inventory *inventory, struct vrms_item *item,
			const xmlNode *source)
{
	const char *pool = vrms_xml_get(source, "pool") ?: "";
	const char *volume = vrms_xml_get(source, "volume") ?: "";

	item->name = inventory->host == NULL ? NULL : find_volume(inventory, pool, volume);
	if (item->name == NULL) {
		item->name = TEXT("volume:%s/%s", pool, volume);
		item->error = inventory->host == NULL ? 0 : -ENOENT;
	}
}

/* The name stays NULL for a drive without a medium. */
static void name_source(struct vrms_inventory *inventory, struct vrms_item *item,
			const xmlNode *source)
{
	static const char *const paths[] = {"file", "dev", "dir", "path"};

	item->name = NULL;
	if (vrms_xml_get(source, "volume") != NULL) {
		name_volume(inventory, item, source);
	} else if (vrms_xml_get(source, "protocol") != NULL) {
		item->name = vrms_inventory_uri(inventory, source);
	} else if (vrms_xml_has(source, "type", "pci")) {
		item->name = vrms_inventory_pci_path(inventory, vrms_xml_child(source, "address"));
	}
	for (size_t i = 0; item->name == NULL && i < VRMS_COUNT_OF(paths); i++) {
		item->name = vrms_xml_get(source, paths[i]);
	}
}

/* ---- what a header names */

/* Finds the file in QEMU's "json:{...}" form of a name.  Any other such name stays as it is. */
static const char *name_from_json(struct vrms_inventory *inventory, const char *text)
{
	json_auto_t *options = json_loads(text + strlen("json:"), 0, NULL);

	for (const json_t *at = options; at != NULL; at = json_object_get(at, "file")) {
		const json_t *name =
		    json_object_get(at, "filename") ?: json_object_get(at, "file.filename");

		if (json_is_string(name)) {
			return TEXT("%s", json_string_value(name));
		}
	}
	return text;
}

/* A relative name begins in the directory of the image that has it, and a name with a colon before
 * its first slash has a protocol (path_combine() and path_has_protocol() of QEMU). */
static const char *name_from_header(struct vrms_inventory *inventory, const char *image,
				    const char *name)
{
	if (vrms_starts_with(name, "json:")) {
		name = name_from_json(inventory, name);
	}
	if (vrms_starts_with(name, "rbd:")) {
		name += strlen("rbd:");
		return TEXT("rbd:///%.*s", (int)strcspn(name, ":"), name);
	}
	if (vrms_starts_with(name, "file:")) {
		name += strlen("file:");
	} else if (name[strcspn(name, ":/")] == ':') {
		return TEXT("%s", name);
	}
	return TEXT("%.*s%s", name[0] == '/' ? 0 : (int)(strrchr(image, '/') + 1 - image), image,
		    name);
}

/* ---- chains */

static void put_data_files(struct vrms_inventory *inventory, const struct vrms_item *image,
			   const xmlNode *source, const struct vrms_image_header *header)
{
	const xmlNode *store = vrms_xml_child(source, "dataStore"); /* since libvirt 10.10 */
	struct vrms_item item = {VRMS_ITEM_DATA_FILE,   image->use,
				 "data file",           .target = image->target,
				 .depth = image->depth, .is_optional = image->is_optional};

	if (store != NULL) {
		name_source(inventory, &item, vrms_xml_child(store, "source"));
		vrms_inventory_put(inventory, item);
	}
	for (size_t i = 0; store == NULL && i < header->data_file_count; i++) {
		item.name = name_from_header(inventory, image->name, header->data_files[i]);
		vrms_inventory_put(inventory, item);
	}
}

/* A missing image is no error here, but one that this host fails to reach is. */
static int read_header(const struct vrms_inventory_host *host, const struct vrms_item *image,
		       struct vrms_image_header *header)
{
	if (image->depth >= DEPTH_MAX) {
		return -ELOOP;
	}
	if (image->error != -ENOENT && image->error != -ENOTDIR) {
		return vrms_image_header_read(image->name, image->format, header);
	}
	int rc = host->read_absent == NULL ? 0 : host->read_absent(image, header);

	return rc == -ENOENT ? 0 : rc;
}

/* Adds an image and what lies below it.  `source` is the image's <source>, or NULL when only a
 * header names the image.
 *
 * A <backingStore> overrules the header, and an empty one ends the chain (libvirt's knowledge base,
 * "Disk image chains").  libvirt never follows an image whose format nobody states
 * (virStorageSourceGetMetadataRecurse()). */
static void put_chain(struct vrms_inventory *inventory, struct vrms_item item,
		      const xmlNode *source)
{
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};
	const xmlNode *store =
	    source == NULL ? NULL : vrms_xml_child(source->parent, "backingStore");

	item.is_slice = vrms_xml_child(source, "slices") != NULL;
	struct vrms_item *added = vrms_inventory_put(inventory, item);

	if (added == NULL) {
		return;
	}
	if (inventory->host != NULL && added->name[0] == '/') {
		added->header_error = read_header(inventory->host, added, &header);
	}
	if (added->header_error < 0) {
		vrms_image_header_done(&header);
	}
	struct vrms_item below = {VRMS_ITEM_BACKING,       VRMS_USE_READ,
				  "backing file",          .target = item.target,
				  .depth = item.depth + 1, .is_optional = item.is_optional};

	put_data_files(inventory, &item, source, &header);
	if (store != NULL) {
		name_source(inventory, &below, vrms_xml_child(store, "source"));
		below.format = vrms_xml_get(vrms_xml_child(store, "format"), "type");
	} else if (header.backing != NULL) {
		below.name = name_from_header(inventory, item.name, header.backing);
		below.format = header.backing_format;
	}
	put_chain(inventory, below, vrms_xml_child(store, "source"));
}

int vrms_inventory_read_image(struct vrms_inventory *inventory, const char *path,
			      const char *format)
{
	inventory->host = &vrms_inventory_here;
	put_chain(inventory,
		  (struct vrms_item){VRMS_ITEM_DISK, VRMS_USE_WRITE, "disk", path,
				     .format = format},
		  NULL);
	return inventory->lacks_memory ? -ENOMEM : 0;
}

/* The parent of the source is a <disk>, or the <mirror> of a block copy.  With <transient/> the
 * guest writes to an overlay that libvirt creates and deletes. */
void vrms_inventory_read_disk(struct vrms_inventory *inventory, struct vrms_item item,
			      const xmlNode *source)
{
	const xmlNode *disk = source->parent;

	if (vrms_xml_child(disk, "readonly") != NULL || vrms_xml_child(disk, "transient") != NULL ||
	    vrms_xml_has(disk, "device", "cdrom")) {
		item.use = VRMS_USE_READ;
	} else if (vrms_xml_child(disk, "shareable") != NULL) {
		item.use = VRMS_USE_SHARE;
	}
	item.format =
	    vrms_xml_get(vrms_xml_child(disk, "driver") ?: vrms_xml_child(disk, "format"), "type");
	name_source(inventory, &item, source);
	put_chain(inventory, item, source);
}

int vrms_inventory_read_chains(struct vrms_inventory *inventory, const xmlNode *domain)
{
	inventory->host = &vrms_inventory_here;
	VRMS_XML_FOR_EACH (disk, vrms_xml_child(domain, "devices"), "disk") {
		const xmlNode *source = vrms_xml_child(disk, "source");
		const char *format = vrms_xml_get(vrms_xml_child(disk, "driver"), "type") ?: "raw";

		if (source != NULL && strcmp(format, "raw") != 0) {
			vrms_inventory_read_disk(inventory,
						 (struct vrms_item){VRMS_ITEM_DISK, VRMS_USE_WRITE,
								    "disk"},
						 source);
		}
	}
	return inventory->lacks_memory ? -ENOMEM : 0;
}

/* ---- state whose path libvirt may choose */

static const char *content_of(struct vrms_inventory *inventory, const xmlNode *element)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_content(element);

	inventory->lacks_memory |= text == NULL;
	return TEXT("%s", text ?: "");
}

/* Source: qemuDomainNVRAMPathFormat() and qemuFirmwareFillDomain() of libvirt. */
void vrms_inventory_read_nvram(struct vrms_inventory *inventory, struct vrms_item item,
			       const xmlNode *os)
{
	const xmlNode *nvram = vrms_xml_child(os, "nvram"), *loader = vrms_xml_child(os, "loader");
	const xmlNode *source = vrms_xml_child(nvram, "source");
	bool is_uefi =
	    nvram != NULL || vrms_xml_has(os, "firmware", "efi") ||
	    (vrms_xml_has(loader, "type", "pflash") && vrms_xml_has(loader, "readonly", "yes"));

	if (!is_uefi || vrms_xml_has(loader, "stateless", "yes")) {
		return;
	}
	item.format = vrms_xml_get(nvram, "format") ?: vrms_xml_get(loader, "format") ?: "raw";
	item.is_created = source == NULL || vrms_xml_get(source, "file") != NULL;
	item.name = content_of(inventory, nvram);
	if (source != NULL) {
		name_source(inventory, &item, source);
	} else if (item.name[0] == '\0') {
		item.is_default = true;
		item.name = TEXT(VRMS_NVRAM_FOLDER "/%s_VARS.%s",
				 content_of(inventory, vrms_xml_child(os->parent, "name")),
				 strcmp(item.format, "qcow2") == 0 ? "qcow2" : "fd");
	}
	vrms_inventory_put(inventory, item);
}

/* A domain without a UUID gets a new one, and so a new state, at each start.  Source:
 * qemuTPMEmulatorStorageBuildPath() of libvirt; since 10.10 a <source> may name the path. */
void vrms_inventory_read_tpm(struct vrms_inventory *inventory, struct vrms_item item,
			     const xmlNode *backend)
{
	const xmlNode *domain = xmlDocGetRootElement(backend->doc);
	char uuid[VRMS_UUID_TEXT_BYTES];

	item.name = vrms_xml_get(vrms_xml_child(backend, "source"), "path");
	item.is_created = vrms_xml_has(backend, "type", "emulator");
	if (!item.is_created) {
		item.kind = VRMS_ITEM_ENDPOINT;
		item.what = "socket of the TPM";
	} else if (item.name == NULL &&
		   vrms_uuid_normalise(content_of(inventory, vrms_xml_child(domain, "uuid")),
				       uuid) == 0) {
		item.is_default = true;
		item.name = TEXT(VRMS_SWTPM_FOLDER "/%s", uuid);
	}
	vrms_inventory_put(inventory, item);
}
