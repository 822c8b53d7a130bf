/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the parts of a domain's XML that can name something on a host, and the walk that
 * applies it.  tests/unit/hypervisor/test_inventory_schema.c compares it with libvirt's schema. */
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/file.h"
#include "common/xml_read.h"
#include "hypervisor/inventory_parts.h"
#include "common/word_list.h"

#define TEXT(...) vrms_inventory_text(inventory, __VA_ARGS__)

/* ---- Readers.  Each gets the item as the row describes it, with the value as its name. */

/* The start creates the thing. */
static void read_created(struct vrms_inventory *inventory, struct vrms_item item,
			 const xmlNode *element)
{
	(void)element;
	item.is_created = true;
	if (strcmp(item.name, "/dev/null") != 0) {
		vrms_inventory_put(inventory, item);
	}
}

/* Flash memory that is not read-only holds the variables as well as the code. */
static void read_loader(struct vrms_inventory *inventory, struct vrms_item item,
			const xmlNode *loader)
{
	if (vrms_xml_has(loader, "type", "pflash") && vrms_xml_has(loader, "readonly", "no")) {
		item.use = VRMS_USE_WRITE;
	}
	vrms_inventory_put(inventory, item);
}

/* The source of a <filesystem> is a directory, or for a container an image. */
static void read_filesystem(struct vrms_inventory *inventory, struct vrms_item item,
			    const xmlNode *source)
{
	if (vrms_xml_child(source->parent, "readonly") != NULL) {
		item.use = VRMS_USE_READ;
	}
	vrms_inventory_put(inventory, item);
}

/* The bridge of one of libvirt's networks may have another name on each host. */
static void read_bridge(struct vrms_inventory *inventory, struct vrms_item item,
			const xmlNode *source)
{
	if (vrms_xml_get(source, "network") == NULL) {
		vrms_inventory_put(inventory, item);
	}
}

static void read_interface(struct vrms_inventory *inventory, struct vrms_item item,
			   const xmlNode *source)
{
	if (item.name[0] == '/') {
		item =
		    (struct vrms_item){VRMS_ITEM_DEVICE, VRMS_USE_WRITE, "vDPA device", item.name};
	} else if (vrms_xml_has(source, "mode", "passthrough")) {
		item.use = VRMS_USE_WRITE;
	}
	read_bridge(inventory, item, source);
}

/* libvirt replaces the names that look like its own (virDomainNetDefParseXML()). */
static void read_tap(struct vrms_inventory *inventory, struct vrms_item item, const xmlNode *target)
{
	item.is_created = !vrms_xml_has(target, "managed", "no");
	if (!item.is_created ||
	    fnmatch("@(vnet|macvtap|macvlan)*", item.name, FNM_EXTMATCH) == FNM_NOMATCH) {
		vrms_inventory_put(inventory, item);
	}
}

static void put_listener(struct vrms_inventory *inventory, struct vrms_item item,
			 const char *address, const char *port)
{
	bool is_fixed = port != NULL && port[0] != '-' && strcmp(port, "0") != 0;

	item.kind = VRMS_ITEM_LISTEN;
	item.use = is_fixed ? VRMS_USE_WRITE : VRMS_USE_READ;
	item.name = is_fixed ? TEXT("%s port %s", address ?: "0.0.0.0", port) : address;
	vrms_inventory_put(inventory, item);
}

/* Without an address, a screen listens on vnc_listen or spice_listen of qemu.conf. */
static void read_graphics(struct vrms_inventory *inventory, struct vrms_item item,
			  const xmlNode *graphics)
{
	const xmlNode *listen = vrms_xml_child(graphics, "listen");
	const char *address = vrms_xml_get(listen, "address") ?: vrms_xml_get(graphics, "listen");
	bool is_automatic = vrms_xml_has(graphics, "autoport", "yes");
	const char *const ports[] = {is_automatic ? NULL : vrms_xml_get(graphics, "port"),
				     is_automatic ? NULL : vrms_xml_get(graphics, "tlsPort"),
				     vrms_xml_get(graphics, "websocket")};

	if (address == NULL || vrms_xml_has(listen, "type", "network")) {
		address = "127.0.0.1";
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(ports); i++) {
		if (i == 0 || ports[i] != NULL) {
			put_listener(inventory, item, address, ports[i]);
		}
	}
}

static void read_service(struct vrms_inventory *inventory, struct vrms_item item,
			 const xmlNode *source)
{
	if (vrms_xml_has(source, "mode", "bind")) {
		put_listener(inventory, item, vrms_xml_get(source, "host"), item.name);
	}
}

/* The element is the <source> of a tunnel, or its <local> end. */
static void read_tunnel(struct vrms_inventory *inventory, struct vrms_item item,
			const xmlNode *element)
{
	if (vrms_xml_is_named(element, "local") ||
	    vrms_xml_has(element->parent, "type", "server")) {
		put_listener(inventory, item, vrms_xml_get(element, "address"), item.name);
	}
}

static void read_forward(struct vrms_inventory *inventory, struct vrms_item item,
			 const xmlNode *range)
{
	if (!vrms_xml_has(range, "exclude", "yes")) {
		put_listener(inventory, item, vrms_xml_get(range->parent, "address"), item.name);
	}
}

static void read_vsock(struct vrms_inventory *inventory, struct vrms_item item, const xmlNode *cid)
{
	if (!vrms_xml_has(cid, "auto", "yes")) {
		item.name = TEXT("CID %s", item.name);
		vrms_inventory_put(inventory, item);
	}
}

/* libvirt chooses a pseudo-terminal anew at each start, and also a socket in the directory that it
 * makes for the running domain (qemuDomainChrDefDropDefaultPath()). */
static void read_endpoint(struct vrms_inventory *inventory, struct vrms_item item,
			  const xmlNode *element)
{
	const xmlNode *device = element->parent;

	if (vrms_xml_has(device, "type", "pty") || strcmp(item.name, "/dev/null") == 0 ||
	    fnmatch("*/libvirt/qemu/@(channel/|domain-)*", item.name, FNM_EXTMATCH) == 0) {
		return;
	}
	if (vrms_xml_has(device, "type", "dev")) {
		item = (struct vrms_item){VRMS_ITEM_DEVICE, VRMS_USE_WRITE, "device", item.name};
	} else if (vrms_xml_has(device, "type", "file") || vrms_xml_has(element, "mode", "bind") ||
		   vrms_xml_has(element, "mode", "server") || item.use == VRMS_USE_WRITE) {
		item.what = vrms_xml_has(device, "type", "file") ? "output file" : item.what;
		item.use = VRMS_USE_WRITE;
		item.is_created = true;
	}
	/* QEMU also accepts the two pipes NAME.in and NAME.out, and can wait for a server. */
	item.is_optional = vrms_xml_has(device, "type", "pipe") ||
			   vrms_xml_has(vrms_xml_child(element, "reconnect"), "enabled", "yes");
	vrms_inventory_put(inventory, item);
}

/* Returns the node of the first USB device whose uevent has this text, or NULL. */
static const char *find_usb(struct vrms_inventory *inventory, const char *product)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "/sys/bus/usb/devices/*/uevent");

	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(PATH_MAX, "%s", found.gl_pathv[i]);
		const char *name = strstr(text ?: "", "DEVNAME=");

		if (name != NULL && strstr(text, product) != NULL) {
			name += strlen("DEVNAME=");
			return TEXT("/dev/%.*s", (int)strcspn(name, "\n"), name);
		}
	}
	return NULL;
}

/* Source: usb_uevent() of Linux. */
static void name_usb(struct vrms_inventory *inventory, struct vrms_item *item,
		     const xmlNode *source)
{
	const xmlNode *address = vrms_xml_child(source, "address");
	unsigned long vendor = vrms_inventory_number(vrms_xml_child(source, "vendor"), "id");
	unsigned long product = vrms_inventory_number(vrms_xml_child(source, "product"), "id");

	if (address != NULL) {
		item->name = TEXT("/dev/bus/usb/%03lu/%03lu", vrms_inventory_number(address, "bus"),
				  vrms_inventory_number(address, "device"));
		return;
	}
	item->name = inventory->host == NULL
			 ? NULL
			 : find_usb(inventory, TEXT("PRODUCT=%lx/%lx/", vendor, product));
	if (item->name == NULL) {
		item->name = TEXT("USB %04lx:%04lx", vendor, product);
		item->error = inventory->host == NULL ? 0 : -ENODEV;
	}
}

/* The source belongs to a <hostdev>, or to an <interface type='hostdev'>. */
static void read_hostdev(struct vrms_inventory *inventory, struct vrms_item item,
			 const xmlNode *source)
{
	const xmlNode *device = source->parent, *address = vrms_xml_child(source, "address");
	const char *adapter = vrms_xml_get(vrms_xml_child(source, "adapter"), "name");

	item.use = vrms_xml_child(device, "readonly") != NULL    ? VRMS_USE_READ
		   : vrms_xml_child(device, "shareable") != NULL ? VRMS_USE_SHARE
								 : VRMS_USE_WRITE;
	item.name = vrms_xml_get(source, "wwpn");
	if (vrms_xml_has(source, "protocol", "iscsi")) {
		item.kind = VRMS_ITEM_DISK;
		item.what = "LUN";
		item.name = vrms_inventory_uri(inventory, source);
	} else if (adapter != NULL) {
		item.name = TEXT("/sys/bus/scsi/devices/%s:%lu:%lu:%lu",
				 adapter + strcspn(adapter, "0123456789"),
				 vrms_inventory_number(address, "bus"),
				 vrms_inventory_number(address, "target"),
				 vrms_inventory_number(address, "unit"));
	} else if (vrms_xml_get(address, "uuid") != NULL) {
		item.name = TEXT("/sys/bus/mdev/devices/%s", vrms_xml_get(address, "uuid"));
	} else if (vrms_xml_get(address, "device") != NULL ||
		   vrms_xml_child(source, "vendor") != NULL) {
		name_usb(inventory, &item, source);
	} else if (address != NULL) {
		item.name = vrms_inventory_pci_path(inventory, address);
	}
	vrms_inventory_put(inventory, item);
}

/* A host has a set such as "0-3,8,^2" when it has the highest member. */
static unsigned long highest_of(const char *set)
{
	unsigned long highest = 0;

	for (const char *at = set; *at != '\0'; at += strcspn(at, ",-"), at += *at != '\0') {
		unsigned long member = strtoul(at, NULL, 10);

		highest = MAX(highest, member);
	}
	return highest;
}

static void read_cpus(struct vrms_inventory *inventory, struct vrms_item item,
		      const xmlNode *element)
{
	(void)element;
	item.name = TEXT("/sys/devices/system/cpu/cpu%lu", highest_of(item.name));
	vrms_inventory_put(inventory, item);
}

/* A kernel without NUMA has no directory for its only node. */
static void read_nodes(struct vrms_inventory *inventory, struct vrms_item item,
		       const xmlNode *element)
{
	(void)element;
	item.is_optional = highest_of(item.name) == 0;
	item.name = TEXT("/sys/devices/system/node/node%lu", highest_of(item.name));
	vrms_inventory_put(inventory, item);
}

/* ---- The table */

#define READS(kind)  VRMS_ITEM_##kind, VRMS_USE_READ
#define SHARES(kind) VRMS_ITEM_##kind, VRMS_USE_SHARE
#define WRITES(kind) VRMS_ITEM_##kind, VRMS_USE_WRITE

/* These are the reasons for which a value yields no item of its own. */
static const char part[] = "The reader of an element around it makes it a part of its item.";
static const char guest[] = "It describes what the guest sees, or is only a label.";
static const char setting[] = "It is a setting, and not a thing that a host has or lacks.";
static const char remote[] = "It is a server or an account elsewhere, and holds no disk of the VM.";
static const char chosen[] = "libvirt chooses it at each start.";
static const char foreign[] = "Only another hypervisor than QEMU uses it.";
static const char opaque[] = "libvirt hands it on without knowing what it names.";
static const char session[] = "It belongs to a desktop session, and is not checked.";

static const struct vrms_inventory_rule rules[] = {
    {"/domain/metadata*", "*", guest},

    /* Disks */
    {"*/disk/source", ".", "disk", WRITES(DISK), vrms_inventory_read_disk},
    {"*/disk/mirror/source", ".", "block copy", WRITES(DISK), vrms_inventory_read_disk},
    {"*/source", "pool", "storage pool", READS(POOL)},
    {"*/secret", "uuid usage", "secret", READS(SECRET)},
    {"*/source/config", "file", "configuration file", READS(FILE)},
    {"*/source/identity", "keyfile", "key file", READS(FILE)},
    {"*/source/knownHosts", "path", "file of known hosts", READS(FILE)},
    {"*/source/identity", "agentsock", "socket", READS(ENDPOINT)},
    {"*/source/host", "socket", "socket", READS(ENDPOINT)},
    {"*/reservations/source", "path", "socket", READS(ENDPOINT), read_endpoint},
    {"*/disk/*source", "file dev dir volume name path namespace", part},
    {"*/nvram/*source", "file dev dir volume name path namespace", part},
    {"*/disk/mirror", "file", part},
    {"*/source/host", "name port", part},
    {"*/source/snapshot", "name", part},
    {"*/source", "tlsHostname query", remote},
    {"*/source/identity", "user group username", remote},
    {"*/source/initiator/iqn", "name", remote},
    {"*/source/cookies/cookie", "name .", remote},
    {"*/auth", "username", remote},
    {"*/source", "fdgroup index", chosen},
    {"*/lease/target", "path", "lease file", READS(FILE)},
    {"*/lease/lockspace", ".", "libvirt's lock manager keeps the lease exclusive."},
    {"*/lease/key", ".", "libvirt's lock manager keeps the lease exclusive."},
    {"/domain/blkiotune/device/path", ".", "device", READS(ENDPOINT)},

    /* Firmware, boot files and state */
    {"/domain/os", ".", "UEFI variable store", WRITES(NVRAM), vrms_inventory_read_nvram},
    {"/domain/os/nvram", ".", part},
    {"/domain/os/nvram", "template", "template of the UEFI variables", READS(FILE)},
    {"/domain/os/loader", ".", "loader", READS(FILE), read_loader},
    {"/domain/os/kernel", ".", "kernel", READS(FILE)},
    {"/domain/os/initrd", ".", "initrd", READS(FILE)},
    {"/domain/os/shim", ".", "shim", READS(FILE)},
    {"/domain/os/dtb", ".", "device tree", READS(FILE)},
    {"/domain/os/acpi/table", ".", "ACPI table", READS(FILE)},
    {"/domain/sysinfo/entry", "file", "firmware configuration file", READS(FILE)},
    {"*/rom", "file", "ROM", READS(FILE)},
    {"*/tpm/backend", ".", "TPM state", WRITES(TPM_STATE), vrms_inventory_read_tpm},
    {"*/tpm/backend/source", "path", part},
    {"*/tpm/backend/device", "path", "TPM", WRITES(DEVICE)},
    {"*/tpm/backend/encryption", "secret", "secret", READS(SECRET)},
    {"*/tpm/backend/profile", "name source", setting},
    {"*/pstore/path", ".", "pstore file", WRITES(FILE), read_created},
    {"*/memory/source/path", ".", "memory file", WRITES(FILE), read_created},
    {"*/smartcard/database", ".", "certificate database", READS(DIRECTORY)},

    /* Shared directories */
    {"*/filesystem/source", "dir", "directory", SHARES(DIRECTORY), read_filesystem},
    {"*/filesystem/source", "file dev", "file system", WRITES(FILE), read_filesystem},
    {"*/filesystem/source", "socket", "socket", READS(ENDPOINT)},
    {"*/filesystem/binary", "path", "program", READS(FILE)},
    {"*/filesystem/source", "name usage units volume", foreign},

    /* Devices of the host */
    {"*/hostdev/source", ".", "host device", WRITES(DEVICE), read_hostdev},
    {"*/interface/source", ".", "host device", WRITES(DEVICE), read_hostdev},
    {"*/hostdev/source", "name wwpn", part},
    {"*/source/address", "domain bus slot function device target unit uuid", part},
    {"*/source/vendor", "id", part},
    {"*/source/product", "id", part},
    {"*/source/adapter*", "*", part},
    {"*/hostdev/source/block", ".", "host device", WRITES(DEVICE)},
    {"*/hostdev/source/char", ".", "host device", SHARES(DEVICE)},
    {"*/hostdev/source/interface", ".", "network interface", WRITES(INTERFACE)},
    {"*/input/source", "evdev dev", "input device", SHARES(DEVICE)},
    {"*/rng/backend", ".", "source of entropy", READS(DEVICE)},
    {"*", "rendernode", "render node", SHARES(DEVICE)},
    {"*/vsock/cid", "address", "vsock address", WRITES(DEVICE), read_vsock},
    {"*", "cpuset", "processor", READS(DEVICE), read_cpus},
    {"/domain/numatune/*", "nodeset", "NUMA node", READS(DEVICE), read_nodes},
    {"*/memory/source/nodemask", ".", "NUMA node", READS(DEVICE), read_nodes},
    {"*/shmem/server", "path", "socket", READS(ENDPOINT)},
    {"*/shmem", "name", "QEMU creates the memory, and domains are meant to share it."},
    {"*/devices/emulator", ".", "libvirt is asked for it, with the machine type and the CPU."},
    {"/domain/os/type", "machine", "libvirt is asked for it, with the emulator and the CPU."},
    {"/domain/cpu/*", "*", "libvirt is asked for it, with the emulator and the machine type."},

    /* Networks */
    {"*/interface/mac", "address", "MAC address", WRITES(MAC)},
    {"*/interface/source", "network", "network", READS(NETWORK)},
    {"*/graphics/listen", "network", "network", READS(NETWORK)},
    {"*/interface/source", "bridge", "bridge", READS(INTERFACE), read_bridge},
    {"*/interface/source", "dev", "network interface", READS(INTERFACE), read_interface},
    {"*/interface/portForward", "dev", "network interface", READS(INTERFACE)},
    {"*/interface/target", "dev", "tap device", WRITES(INTERFACE), read_tap},
    {"*/interface/filterref", "filter", "network filter", READS(FILTER)},
    {"*/interface/*script", "path", "script", READS(FILE)},
    {"*/interface/backend", "tap vhost", "device", SHARES(DEVICE)},
    {"*/interface/backend", "logFile", "log file", WRITES(ENDPOINT), read_created},
    {"*/interface/source*", "port", "listening address", READS(LISTEN), read_tunnel},
    {"*/portForward/range", "start", "listening address", READS(LISTEN), read_forward},
    {"*/interface/source", "address", part},
    {"*/interface/source/local", "address", part},
    {"*/interface/portForward", "address", part},
    {"*/interface/source", "portid", chosen},
    {"*/interface/mac", "currentAddress", chosen},
    {"*/interface/source", "portgroup", setting},
    {"*/interface/source", "name switchid portgroupid connectionid", foreign},
    {"*/virtualport/parameters", "*", remote},
    {"*/filterref/parameter", "name value", setting},
    {"*/ip", "address family peer prefix", setting},
    {"*/route", "address family netmask gateway prefix metric", setting},

    /* Screens, character devices and sound */
    {"*/graphics", ".", "listening address", READS(LISTEN), read_graphics},
    {"*/graphics", "listen port tlsPort websocket", part},
    {"*/graphics/listen", "address", part},
    {"*/graphics*", "socket", "socket", WRITES(ENDPOINT), read_endpoint},
    {"*/graphics", "display xauth address", session},
    {"*/graphics", "passwd passwdValidTo keymap username", setting},
    {"*/source", "path", "socket", READS(ENDPOINT), read_endpoint},
    {"*/source", "service", "listening address", READS(LISTEN), read_service},
    {"*/source", "host mode", part},
    {"*/log", "file", "log file", WRITES(ENDPOINT), read_created},
    {"*/source", "channel", guest},
    {"*/source", "master slave", foreign},
    {"/domain/devices/*", "tty", chosen},
    {"*/devices/audio", "path", "output file", WRITES(ENDPOINT), read_created},
    {"*/devices/audio", "serverName runtimeDir", session},
    {"*/devices/audio/*put", "dev name serverName clientName connectPorts streamName", session},

    /* Everything else that has a free text, or a number within a <source> */
    {"/domain/commandline/*", "*", opaque},
    {"/domain/capabilities/*", "*", opaque},
    {"/domain/override/*", "*", opaque},
    {"/domain/bootloader*", ".", foreign},
    {"/domain/os/init*", "name .", foreign},
    {"/domain/os/root", ".", foreign},
    {"/domain/namespace/*", "value", foreign},
    {"/domain/datacenterpath", ".", foreign},
    {"/domain/features/xen/*", "*", foreign},
    {"*/backenddomain", "name", foreign},
    {"*/seclabel*", "model .", setting},
    {"*/encryption/cipher", "*", setting},
    {"*/encryption/ivgen", "*", setting},
    {"*/source/slices/slice", "offset size", setting},
    {"*/source/reconnect", "timeout delay", setting},
    {"*/source/timeout", "seconds", setting},
    {"*/source/readahead", "size", setting},
    {"*/metadata_cache/max_size", "unit .", setting},
    {"*/memory/source/pagesize", "unit .", setting},
    {"*/memory/source/alignsize", "unit .", setting},
    {"*/driver", "name model", setting},
    {"*/group_name", ".", setting},
    {"*/throttlefilter", "group", setting},
    {"/domain/cputune/*", "vcpus iothreads id", setting},
    {"/domain/resource/*", "appid .", setting},
    {"/domain/clock", "adjustment timezone", setting},
    {"/domain/launchSecurity*", "*", setting},
    {"*/redirfilter/usbdev", "class vendor product version", setting},
    {"*/smartcard/certificate", ".", setting},
    {"*", "unit", setting},
    {"/domain/name", ".", guest},
    {"*/uuid", ".", guest},
    {"/domain/genid", ".", guest},
    {"/domain/title", ".", guest},
    {"/domain/description", ".", guest},
    {"/domain/sysinfo/*", "name .", guest},
    {"/domain/os/cmdline", ".", guest},
    {"/domain/features/hyperv/vendor_id", "value", guest},
    {"*/hugepages/page", "nodeset", guest},
    {"*/address", "*", guest},
    {"*/address/zpci", "*", guest},
    {"*/alias", "name", guest},
    {"*/boot", "loadparm", guest},
    {"*/target", "dev dir name address port", guest},
    {"*/disk/serial", ".", guest},
    {"*/disk/wwn", ".", guest},
    {"*/disk/vendor", ".", guest},
    {"*/disk/product", ".", guest},
    {"*/interface/guest", "dev actual", guest},
    {"*/interface/model", "type", guest},
    {"*/teaming", "persistent", guest},
    {"*/controller/master", "startport", guest},
};

/* This excludes nearly all rules much faster than fnmatch(3) does.  Their only wildcard is '*'. */
static bool has_same_end(const char *pattern, const char *element, size_t length)
{
	const char *star = strrchr(pattern, '*'), *end = star != NULL ? star + 1 : pattern;

	return strlen(end) <= length && strcmp(element + length - strlen(end), end) == 0;
}

const struct vrms_inventory_rule *vrms_inventory_rule_for(const char *element, const char *value)
{
	size_t length = strlen(element);

	for (size_t i = 0; i < VRMS_COUNT_OF(rules); i++) {
		if (has_same_end(rules[i].element, element, length) &&
		    (rules[i].values[0] == '*' ||
		     vrms_text_has_word(rules[i].values, " ", value)) &&
		    fnmatch(rules[i].element, element, 0) == 0) {
			return &rules[i];
		}
	}
	return NULL;
}

/* ---- The walk */

/* `item` has what the elements around this one say about all items within them. */
static void apply(struct vrms_inventory *inventory, struct vrms_item item, const char *path,
		  const xmlNode *element, const char *attribute)
{
	const struct vrms_inventory_rule *rule = vrms_inventory_rule_for(path, attribute ?: ".");

	if (rule == NULL || rule->kind == VRMS_ITEM_NONE) {
		return;
	}
	bool is_leaf = vrms_xml_child(element, NULL) == NULL;
	char *value VRMS_CLEANUP(vrms_freep) = attribute != NULL
						   ? vrms_xml_attribute(element, attribute)
						   : vrms_xml_content(is_leaf ? element : NULL);

	item.kind = rule->kind;
	item.use = rule->use;
	item.what = rule->what;
	item.name = value;
	if (value == NULL) {
		inventory->lacks_memory = true;
	} else if (rule->read != NULL) {
		rule->read(inventory, item, element);
	} else {
		vrms_inventory_put(inventory, item);
	}
}

static void walk(struct vrms_inventory *inventory, struct vrms_item item, const char *parent,
		 const xmlNode *element)
{
	const char *path = TEXT("%s/%s", parent, (const char *)element->name);

	if (vrms_xml_is_named(element, "disk")) {
		item.target = vrms_xml_get(vrms_xml_child(element, "target"), "dev");
	}
	item.is_optional |= vrms_xml_has(element, "startupPolicy", "optional");
	apply(inventory, item, path, element, NULL);
	for (const xmlAttr *at = element->properties; at != NULL; at = at->next) {
		apply(inventory, item, path, element, (const char *)at->name);
	}
	VRMS_XML_FOR_EACH (child, element, NULL) {
		walk(inventory, item, path, child);
	}
}

int vrms_inventory_read(struct vrms_inventory *inventory, const char *xml, const char *origin,
			const struct vrms_inventory_host *host, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_xml_read(xml, strlen(xml), origin, &document, error);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_xml_is_named(xmlDocGetRootElement(document), "domain")) {
		return vrms_error_set(error, -EINVAL, "%s: the root is not <domain>", origin);
	}
	inventory->host = host;
	walk(inventory, (struct vrms_item){0}, "", xmlDocGetRootElement(document));
	if (inventory->lacks_memory) {
		return vrms_error_errno(error, -ENOMEM, "%s", origin);
	}
	return 0;
}
