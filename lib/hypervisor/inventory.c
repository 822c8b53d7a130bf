/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of items, and the decision whether two names mean the same thing.
 *
 * An item has two marks.  Its key is its name in a normal form, which also works for a thing that
 * does not exist on this host.  Its identity is what the kernel or the resolver says about the
 * name. In both, "A|B" is a part of "A". */
#include "hypervisor/inventory.h"

#include <errno.h>
#include <glob.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/array.h"
#include "common/device.h"
#include "common/file.h"
#include "hypervisor/inventory_parts.h"

#define TEXT(...) vrms_inventory_text(inventory, __VA_ARGS__)

const struct vrms_inventory_host vrms_inventory_here = {0};

const char *vrms_inventory_text(struct vrms_inventory *inventory, const char *format, ...)
{
	char **text = VRMS_TRY_APPEND(inventory->texts, inventory->text_count);
	va_list arguments;

	va_start(arguments, format);
	int length = text == NULL ? -1 : vasprintf(text, format, arguments);
	va_end(arguments);
	if (length >= 0) {
		return *text;
	}
	inventory->text_count -= text != NULL;
	inventory->lacks_memory = true;
	return "";
}

void vrms_inventory_done(struct vrms_inventory *inventory)
{
	while (inventory->text_count > 0) {
		free(inventory->texts[--inventory->text_count]);
	}
	free(inventory->texts);
	free(inventory->items);
	*inventory = (struct vrms_inventory){0};
}

static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* ---- paths */

static const char *identify_inode(struct vrms_inventory *inventory, const struct stat *status)
{
	return S_ISBLK(status->st_mode) || S_ISCHR(status->st_mode)
		   ? TEXT("device %o %jx", status->st_mode & S_IFMT, (uintmax_t)status->st_rdev)
		   : TEXT("inode %jx %jx", (uintmax_t)status->st_dev, (uintmax_t)status->st_ino);
}

static const char *attribute_of(struct vrms_inventory *inventory, dev_t device, const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(device, name);

	return TEXT("%s", text ?: "");
}

/* Returns a device that a device-mapper device is made of, as "MAJOR:MINOR". */
static const char *first_slave(struct vrms_inventory *inventory, dev_t device)
{
	const char *folder = TEXT("/sys/dev/block/%u:%u/", major(device), minor(device));
	glob_t found VRMS_CLEANUP(globfree) = {0};

	return glob(TEXT("%sslaves/*/dev", folder), 0, NULL, &found) != 0
		   ? ""
		   : attribute_of(inventory, device, found.gl_pathv[0] + strlen(folder));
}

/* All paths to a LUN and its multipath device have the LUN's WWID.  Sources: Linux's
 * Documentation/ABI, sysfs-block, sysfs-block-dm and sysfs-block-loop; kpartx for "partN-". */
static const char *identify_device(struct vrms_inventory *inventory, dev_t device)
{
	const char *uuid = attribute_of(inventory, device, "dm/uuid");
	const char *part = after(uuid, "part") ?: attribute_of(inventory, device, "partition");
	const char *wwid = attribute_of(inventory, device, "device/wwid");
	const char *file = attribute_of(inventory, device, "loop/backing_file");
	const char *below = after(uuid, "mpath-") != NULL || after(uuid, "part") != NULL
				? first_slave(inventory, device)
			    : part[0] != '\0' ? attribute_of(inventory, device, "../dev")
					      : "";
	struct stat status;
	char *end;
	unsigned long high = strtoul(below, &end, 10);

	if (*end == ':') {
		return TEXT("%s%s%.*s",
			    identify_device(inventory, makedev(high, strtoul(end + 1, NULL, 10))),
			    part[0] != '\0' ? "|" : "", (int)strcspn(part, "-"), part);
	}
	if (wwid[0] != '\0') {
		return TEXT("wwid %s", wwid);
	}
	if (stat(file, &status) == 0 && S_ISREG(status.st_mode)) {
		return TEXT("%s|at %s", identify_inode(inventory, &status),
			    attribute_of(inventory, device, "loop/offset"));
	}
	return identify_inode(inventory, &(struct stat){.st_mode = S_IFBLK, .st_rdev = device});
}

/* Resolves the links in as much of the path as exists. */
static const char *resolve_path(struct vrms_inventory *inventory, const char *path)
{
	char real[PATH_MAX];
	const char *slash = strrchr(path, '/');

	if (strlen(path) >= PATH_MAX || slash == NULL) {
		return path;
	}
	if (realpath(path, real) != NULL) {
		return TEXT("%s", real);
	}
	const char *folder = resolve_path(inventory, TEXT("%.*s", (int)(slash - path), path));

	return strcmp(slash, "/") == 0 || strcmp(slash, "/.") == 0 ? folder
								   : TEXT("%s%s", folder, slash);
}

/* A logical volume has a device only while it is active, so its two names are compared as texts.
 * device-mapper's name is GROUP-NAME, with each dash in both doubled (dm_build_dm_name()).  udev's
 * name for an iSCSI LUN ends in "-iscsi-TARGET-lun-NUMBER" (udev-builtin-path_id.c). */
static const char *key_of_device(struct vrms_inventory *inventory, const char *name)
{
	const char *target = strstr(name, "-iscsi-"), *slash = strchr(name, '/');
	const char *lun = target == NULL ? NULL : strstr(target + strlen("-iscsi-"), "-lun-");
	char mapping[2 * NAME_MAX];
	size_t used = 0;

	if (lun != NULL) {
		target += strlen("-iscsi-");
		return TEXT("iscsi:%.*s/%s", (int)(lun - target), target, lun + strlen("-lun-"));
	}
	if (after(name, "mapper/") != NULL || slash == NULL || strchr(slash + 1, '/') != NULL ||
	    strlen(name) >= NAME_MAX) {
		return TEXT("/dev/%s", name);
	}
	for (; *name != '\0'; name++) {
		if (*name == '-') {
			mapping[used++] = '-';
		}
		mapping[used++] = *name == '/' ? '-' : *name;
	}
	return TEXT("/dev/mapper/%.*s", (int)used, mapping);
}

/* A LUN is also reached through its generic device, such as /dev/sg3, and through the SCSI address
 * of a <hostdev>.  Returns NULL for any other file. */
static const char *identify_scsi_device(struct vrms_inventory *inventory, const char *name,
					const struct stat *status)
{
	const char *folder =
	    S_ISCHR(status->st_mode)
		? TEXT("/sys/dev/char/%u:%u/device", major(status->st_rdev), minor(status->st_rdev))
	    : after(name, "/sys/bus/scsi/devices/") != NULL ? name
							    : NULL;

	char *wwid VRMS_CLEANUP(vrms_freep) =
	    folder == NULL ? NULL : vrms_file_load(PATH_MAX, "%s/wwid", folder);

	if (wwid == NULL || strcspn(wwid, "\n") == 0) {
		return NULL;
	}
	return TEXT("wwid %.*s", (int)strcspn(wwid, "\n"), wwid);
}

static void identify_path(struct vrms_inventory *inventory, struct vrms_item *item)
{
	const char *device = after(item->name, "/dev/");
	struct stat status;

	if (device != NULL) {
		item->key = key_of_device(inventory, device);
	} else if (inventory->host != NULL) {
		item->key = resolve_path(inventory, item->name);
	}
	if (inventory->host == NULL) {
		return;
	}
	if (stat(item->name, &status) < 0) {
		item->error = -errno;
	} else {
		item->identity = S_ISBLK(status.st_mode)
				     ? identify_device(inventory, status.st_rdev)
				     : identify_scsi_device(inventory, item->name, &status)
					   ?: identify_inode(inventory, &status);
	}
}

/* ---- network addresses */

/* Returns the numeric address of a host, by preference that of IPv4, or else the name itself. */
static const char *resolve_host(struct vrms_inventory *inventory, const char *name)
{
	struct addrinfo *found = NULL;
	char number[NI_MAXHOST];

	if (inventory->host == NULL || getaddrinfo(name, NULL, NULL, &found) != 0) {
		return name;
	}
	const struct addrinfo *best = found;

	while (best->ai_family != AF_INET && best->ai_next != NULL) {
		best = best->ai_next;
	}
	int rc = getnameinfo(best->ai_addr, best->ai_addrlen, number, sizeof(number), NULL, 0,
			     NI_NUMERICHOST);

	freeaddrinfo(found);
	return rc != 0 ? name : TEXT("%s", number);
}

/* Source: virStorageSourceNetworkDefaultPort() of libvirt. */
static const char *default_port(const char *protocol)
{
	static const char *const ports[][2] = {
	    {"nbd", "10809"}, {"gluster", "24007"}, {"sheepdog", "7000"}, {"http", "80"},
	    {"https", "443"}, {"ftp", "21"},        {"ftps", "990"},      {"tftp", "69"},
	    {"ssh", "22"},    {"vxhs", "9999"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(ports); i++) {
		if (strcmp(ports[i][0], protocol) == 0) {
			return ports[i][1];
		}
	}
	return "";
}

/* Finds the device that this host's kernel has for the LUN of an iSCSI address, by udev's name. */
static const char *identify_iscsi_lun(struct vrms_inventory *inventory, const char *key)
{
	glob_t found VRMS_CLEANUP(globfree) = {0};
	struct stat status;

	if (inventory->host != NULL) {
		(void)glob("/dev/disk/by-path/*-iscsi-*", GLOB_NOSORT, NULL, &found);
	}
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *path = found.gl_pathv[i];

		if (strcmp(key_of_device(inventory, after(path, "/dev/")), key) == 0 &&
		    stat(path, &status) == 0 && S_ISBLK(status.st_mode)) {
			return identify_device(inventory, status.st_rdev);
		}
	}
	return "";
}

/* An iSCSI target has one name behind all its portals, and a volume of Ceph or Gluster has one name
 * on all servers.  So the server counts only for the other protocols. */
static void identify_uri(struct vrms_inventory *inventory, struct vrms_item *item)
{
	const char *protocol = TEXT("%.*s", (int)strcspn(item->name, "+:"), item->name);
	const char *server = strstr(item->name, "://") + strlen("://");
	const char *end = server + strcspn(server, "/"), *path = end + strspn(end, "/");
	const char *user_end = memrchr(server, '@', (size_t)(end - server));

	server = user_end == NULL ? server : user_end + 1;
	bool is_ipv6 = server[0] == '[';
	size_t length = strcspn(server + is_ipv6, is_ipv6 ? "]/" : ":/");
	const char *host = TEXT("%.*s", (int)length, server + is_ipv6);
	const char *rest = server + is_ipv6 + length;
	const char *colon = memchr(rest, ':', (size_t)(end - rest));
	const char *port = colon == NULL ? default_port(protocol)
					 : TEXT("%.*s", (int)(end - colon - 1), colon + 1);

	if (strcmp(protocol, "iscsi") == 0) {
		item->key = TEXT("iscsi:%s%s", path, strchr(path, '/') == NULL ? "/0" : "");
		item->identity = identify_iscsi_lun(inventory, item->key);
	} else if (strcmp(protocol, "rbd") == 0 || strcmp(protocol, "gluster") == 0) {
		item->key = TEXT("%s:%s", protocol, path);
	} else {
		item->key = TEXT("%s:%s %s/%s", protocol, host, port, path);
		item->identity =
		    TEXT("%s:%s %s/%s", protocol, resolve_host(inventory, host), port, path);
	}
}

/* A port on one address is a part of that port on all addresses. */
static void identify_listener(struct vrms_inventory *inventory, struct vrms_item *item)
{
	const char *port = strchrnul(item->name, ' ');
	const char *host =
	    resolve_host(inventory, TEXT("%.*s", (int)(port - item->name), item->name));

	item->key = strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0
			? TEXT("listen%s", port)
			: TEXT("listen%s|%s", port, host);
}

/* libvirt accepts both cases, and bytes without their leading zero (virMacAddrParse()). */
static const char *key_of_mac(struct vrms_inventory *inventory, const char *name)
{
	const char *key = "mac";

	for (const char *at = name; at != NULL; at = after(strchrnul(at, ':'), ":")) {
		key = TEXT("%s %lx", key, strtoul(at, NULL, 16));
	}
	return key;
}

static void identify(struct vrms_inventory *inventory, struct vrms_item *item)
{
	bool may_be_path = item->kind <= VRMS_ITEM_DEVICE;

	item->key = item->name;
	item->identity = "";
	if (may_be_path && item->name[0] == '/') {
		identify_path(inventory, item);
	} else if (may_be_path && strstr(item->name, "://") != NULL) {
		identify_uri(inventory, item);
	} else if (item->kind == VRMS_ITEM_LISTEN) {
		identify_listener(inventory, item);
	} else if (item->kind == VRMS_ITEM_MAC && strlen(item->name) < NAME_MAX) {
		item->key = key_of_mac(inventory, item->name);
	} else if (!may_be_path) {
		item->key = TEXT("%d %s", item->kind, item->name);
	}
}

/* ---- the list */

struct vrms_item *vrms_inventory_put(struct vrms_inventory *inventory, struct vrms_item item)
{
	if (item.name == NULL || item.name[0] == '\0') {
		return NULL;
	}
	item.name = TEXT("%s", item.name);
	item.what = TEXT("%s", item.what ?: "");
	item.target = TEXT("%s", item.target ?: "");
	item.format = TEXT("%s", item.format ?: "");
	identify(inventory, &item);

	struct vrms_item *copy = VRMS_TRY_APPEND(inventory->items, inventory->count);

	if (copy == NULL) {
		inventory->lacks_memory = true;
		return NULL;
	}
	*copy = item;
	return copy;
}

const struct vrms_item *vrms_inventory_find(const struct vrms_inventory *inventory,
					    enum vrms_item_kind kind, const char *target)
{
	VRMS_EACH_ITEM (item, inventory) {
		if (item->kind == kind && (target == NULL || strcmp(item->target, target) == 0)) {
			return item;
		}
	}
	return NULL;
}

const struct vrms_item *vrms_inventory_find_same(const struct vrms_inventory *inventory,
						 const struct vrms_item *item)
{
	VRMS_EACH_ITEM (known, inventory) {
		if (vrms_item_is_same(known, item)) {
			return known;
		}
	}
	return NULL;
}

bool vrms_item_is_storage(const struct vrms_item *item)
{
	return item->kind >= VRMS_ITEM_DISK && item->kind <= VRMS_ITEM_FILE;
}

static bool covers(const char *whole, const char *part)
{
	const char *rest = whole[0] == '\0' ? NULL : after(part, whole);

	return rest != NULL && (rest[0] == '\0' || (rest[0] == '|' && whole[0] != '/'));
}

bool vrms_item_is_same(const struct vrms_item *a, const struct vrms_item *b)
{
	return covers(a->key, b->key) || covers(b->key, a->key) ||
	       covers(a->identity, b->identity) || covers(b->identity, a->identity);
}

/* Nobody may write to a backing file, not even with <shareable/>. */
bool vrms_item_conflicts(const struct vrms_item *a, const struct vrms_item *b)
{
	bool is_exclusive = a->use == VRMS_USE_WRITE || b->use == VRMS_USE_WRITE;
	bool changes_base =
	    (a->depth > 0 && b->use != VRMS_USE_READ) || (b->depth > 0 && a->use != VRMS_USE_READ);

	return (is_exclusive || changes_base) && vrms_item_is_same(a, b);
}
