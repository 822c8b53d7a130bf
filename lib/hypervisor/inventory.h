/* inventory.h - lists what a domain reads, what it writes, and what a host must have to start it.
 *
 * A definition names things on a host in some eighty places, and the headers of its images name
 * more.  Every command that creates, overwrites, deletes or starts something of a VM asks this
 * module, so that none of them overlooks a kind of disk or a second name for the same file.
 * inventory_elements.c has the table of those places.
 *
 * Source: libvirt's formatdomain and its schema, domaincommon.rng.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_INVENTORY_H
#define VRMS_HYPERVISOR_INVENTORY_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/cleanup.h"
#include "common/error.h"
#include "hypervisor/image_header.h"

/* Hosts send these numbers to each other, so a new kind or use goes to the end. */
enum vrms_item_kind {
	VRMS_ITEM_NONE,      /* only in the table, for an element that yields no item */
	VRMS_ITEM_DISK,      /* the top image of a disk, CD-ROM or floppy disk */
	VRMS_ITEM_BACKING,   /* an image below that */
	VRMS_ITEM_DATA_FILE, /* the data file of a qcow2 image, or an extent of a VMDK image */
	VRMS_ITEM_NVRAM,     /* the UEFI variables */
	VRMS_ITEM_TPM_STATE, /* the directory or file of an emulated TPM */
	VRMS_ITEM_FILE,      /* a kernel, an initrd, firmware, a script, a memory image */
	VRMS_ITEM_DIRECTORY, /* a directory that the guest sees */
	VRMS_ITEM_ENDPOINT,  /* a socket, a pipe or a log file */
	VRMS_ITEM_DEVICE,    /* a device of the host, by its path in /dev or /sys if it has one */
	VRMS_ITEM_SECRET,    /* a secret of libvirt, by its UUID or its usage */
	VRMS_ITEM_POOL,      /* a storage pool of libvirt */
	VRMS_ITEM_NETWORK,   /* a virtual network of libvirt */
	VRMS_ITEM_FILTER,    /* a network filter of libvirt */
	VRMS_ITEM_INTERFACE, /* a bridge or another network interface of the host */
	VRMS_ITEM_MAC,
	VRMS_ITEM_LISTEN, /* "ADDRESS port PORT", or "ADDRESS" when libvirt chooses the port */
};

enum vrms_item_use {
	VRMS_USE_READ,  /* The VM reads it, or only needs it to be there. */
	VRMS_USE_SHARE, /* The VM writes to it, and expects others to do so too. */
	VRMS_USE_WRITE, /* The VM writes to it or occupies it, and must be the only one. */
};

/* No text of an item is NULL, and all of them belong to the inventory. */
struct vrms_item {
	enum vrms_item_kind kind;
	enum vrms_item_use use;
	const char *what; /* a noun for messages, such as "backing file" */
	/* Storage is named by its absolute path or by a URI.  A volume of a pool has its path here,
	 * or "volume:POOL/VOLUME" when the path is not known. */
	const char *name;
	const char *target; /* the disk to which the item belongs, such as "vda", or "" */
	/* The format of an image, as the definition or the image above states it.  It is "" when
	 * neither does, and the image's content is then not interpreted. */
	const char *format;
	unsigned depth;   /* 0 for the top image and its data file, 1 for the next image below */
	bool is_optional; /* The VM starts without it (startupPolicy). */
	bool is_created;  /* libvirt or QEMU creates it at the start. */
	bool is_default;  /* libvirt chooses the path, and the definition does not name it. */
	bool is_slice;    /* The image is only a part of the file or device (<slices>). */
	/* The negative errno with which this host failed to find the path, volume or device. */
	int error;
	/* The negative errno of vrms_image_header_read(), or -ELOOP.  What lies below the image is
	 * unknown then, as it is when the image is missing or on a network server. */
	int header_error;
	const char *key, *identity; /* for vrms_item_is_same() */
};

/* The items are in the order of the definition.  Each image is followed by its data files and then
 * by its backing file.  An inventory starts out zeroed. */
struct vrms_inventory {
	struct vrms_item *items;
	size_t count;
	/* The rest is private. */
	const struct vrms_inventory_host *host;
	char **texts;
	size_t text_count;
	bool lacks_memory;
};

#define VRMS_EACH_ITEM(item, inventory)                         \
	for (const struct vrms_item *item = (inventory)->items; \
	     item != NULL && item < (inventory)->items + (inventory)->count; item++)

/* Says how to find a volume of a pool.  When the function is NULL or fails, the path is derived
 * from the pool's definition in libvirt's directories, which also works for an inactive pool.  That
 * finds the volumes of directories, file systems and volume groups. */
struct vrms_inventory_host {
	int (*find_volume)(void *context, const char *pool, const char *volume,
			   char ret_path[PATH_MAX]);
	void *context;
	/* Reads the header of an image whose path does not exist on this host, as
	 * vrms_image_header_read() does, or returns -ENOENT.  It may be NULL. */
	int (*read_absent)(const struct vrms_item *image, struct vrms_image_header *header);
};

/* This host, without a connection to libvirt. */
extern const struct vrms_inventory_host vrms_inventory_here;

/* A find_volume() whose context is a virConnectPtr.  It is part of the adapter to libvirt. */
int vrms_inventory_find_volume(void *connection, const char *pool, const char *volume,
			       char ret_path[PATH_MAX]);

/* Adds the items of a definition to the inventory.
 *
 * With a host it looks at the files, reads the headers of the images and resolves host names, so it
 * blocks while the storage hangs.  With NULL it lists only what the text says, and touches nothing.
 * A thing that is missing or unreadable is no failure, but is recorded in its item.
 *
 * Errors: -EINVAL when the text is not a domain's XML, with `origin` in the message; -ENOMEM. */
VRMS_MUST_CHECK int vrms_inventory_read(struct vrms_inventory *inventory, const char *xml,
					const char *origin, const struct vrms_inventory_host *host,
					struct vrms_error *error);

/* Adds an image of this host as a disk that is written, with its data files and backing chain.
 * With the format "" or "raw" it adds the path alone.  Returns 0 or -ENOMEM. */
VRMS_MUST_CHECK int vrms_inventory_read_image(struct vrms_inventory *inventory, const char *path,
					      const char *format);

struct _xmlNode;

/* Adds only those disks of a <domain> that can have a backing file, with their chains on this host.
 * It does not touch the rest, such as an ISO image on a file server.  Returns 0 or -ENOMEM. */
VRMS_MUST_CHECK int vrms_inventory_read_chains(struct vrms_inventory *inventory,
					       const struct _xmlNode *domain);

/* Returns the item's name.  For "volume:POOL/VOLUME" it returns the path that follows from the
 * pool's definition on this host, if there is one.  With an inventory without a host it touches no
 * storage.  With `may_be_inactive` it does so only if the path exists without a start of the pool.
 */
const char *vrms_inventory_path_of(struct vrms_inventory *inventory, const struct vrms_item *item,
				   bool may_be_inactive);

void vrms_inventory_done(struct vrms_inventory *inventory);

/* Returns the first item of that kind that belongs to the disk `target`, or NULL.  The target NULL
 * stands for any. */
const struct vrms_item *vrms_inventory_find(const struct vrms_inventory *inventory,
					    enum vrms_item_kind kind, const char *target);

/* Returns the first item that is the same thing as `item`, or NULL. */
const struct vrms_item *vrms_inventory_find_same(const struct vrms_inventory *inventory,
						 const struct vrms_item *item);

/* Tells whether the item holds data of the VM: an image, a file, UEFI variables or TPM state. */
bool vrms_item_is_storage(const struct vrms_item *item);

/* Tells whether two items of this host are the same thing, or one is a part of the other.  It sees
 * through links, pools, the names of a logical volume, the paths to a LUN, partitions, loop
 * devices, default ports and the names of a server. */
bool vrms_item_is_same(const struct vrms_item *a, const struct vrms_item *b);

/* Tells whether two VMs harm each other when one has the item `a` and the other the item `b`. */
bool vrms_item_conflicts(const struct vrms_item *a, const struct vrms_item *b);

/* One row of the table that says what the inventory does about each part of a definition. */
struct vrms_inventory_rule {
	/* A pattern of fnmatch() for the element's path, such as "/domain/os/kernel". */
	const char *element;
	/* The names of attributes, separated by blanks.  "." is the element itself with its text,
	 * and "*" stands for all of these. */
	const char *values;
	const char *what; /* the noun for the item, or the reason why there is none */
	enum vrms_item_kind kind;
	enum vrms_item_use use;
	/* Adds the items.  Without this function the value is the name of one item. */
	void (*read)(struct vrms_inventory *inventory, struct vrms_item item,
		     const struct _xmlNode *element);
};

/* Returns the first row for an attribute or "." of the element with that path, or NULL. */
const struct vrms_inventory_rule *vrms_inventory_rule_for(const char *element, const char *value);

#endif
