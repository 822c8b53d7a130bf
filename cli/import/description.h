/* description.h - what "vrms vm import" knows about a VM of another system.
 *
 * Each reader turns one kind of text into this structure, and does no I/O.  The texts come from
 * strangers.  A reader therefore checks all numbers against the limits below and makes sure that
 * all strings are UTF-8.  The names of files stay as they were written; source.h decides whether
 * they may be opened.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_DESCRIPTION_H
#define VRMS_CLI_IMPORT_DESCRIPTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum {
	VRMS_IMPORT_TEXT_BYTES_MAX = 4 << 20,
	VRMS_IMPORT_DISKS_MAX = 60,
	VRMS_IMPORT_CARDS_MAX = 32,
	VRMS_IMPORT_CPUS_MAX = 4096,
	VRMS_IMPORT_MEMORY_MIB_MAX = 1 << 26,
	VRMS_IMPORT_KEY_BYTES = 100,
	VRMS_IMPORT_LIST_BYTES = 16384,
	VRMS_IMPORT_NAME_BYTES = 256,
	VRMS_IMPORT_PATH_BYTES = 1024,
};
#define VRMS_IMPORT_DISK_BYTES_MAX (INT64_C(1) << 46)

/* The controller that the guest knows.  Disks are sorted in this order. */
enum vrms_import_bus {
	VRMS_IMPORT_LSILOGIC, /* VMware's LSI 53C1030 */
	VRMS_IMPORT_BUSLOGIC,
	VRMS_IMPORT_LSISAS,
	VRMS_IMPORT_PVSCSI,
	VRMS_IMPORT_LSI53C895A,
	VRMS_IMPORT_MEGASAS,
	VRMS_IMPORT_VIRTIO_SCSI,
	VRMS_IMPORT_VIRTIO,
	VRMS_IMPORT_SATA,
	VRMS_IMPORT_NVME,
	VRMS_IMPORT_IDE,
	VRMS_IMPORT_OTHER_BUS, /* Such a disk can only be left out. */
};

/* The things that an import does not bring along. */
enum vrms_import_left {
	VRMS_IMPORT_LEFT_CDROM,
	VRMS_IMPORT_LEFT_FLOPPY,
	VRMS_IMPORT_LEFT_SERIAL,
	VRMS_IMPORT_LEFT_PARALLEL,
	VRMS_IMPORT_LEFT_SOUND,
	VRMS_IMPORT_LEFT_USB,
	VRMS_IMPORT_LEFT_PCI,
	VRMS_IMPORT_LEFT_SHARED_DIRECTORY,
	VRMS_IMPORT_LEFT_UNUSED_DISK,
	VRMS_IMPORT_LEFT_SNAPSHOTS,
	VRMS_IMPORT_LEFT_PENDING,
	VRMS_IMPORT_LEFT_ARGUMENTS,
	VRMS_IMPORT_LEFT_CLOUD_INIT,
	VRMS_IMPORT_LEFT_PROPERTIES,
	VRMS_IMPORT_LEFT_COUNT,
};

/* The layout of the PCI buses, from which a Linux guest derives the names of its network cards. */
enum vrms_import_board {
	VRMS_IMPORT_BOARD_ANY,
	VRMS_IMPORT_BOARD_VMWARE,
	VRMS_IMPORT_BOARD_I440FX,
	VRMS_IMPORT_BOARD_VIRTUALBOX,
	VRMS_IMPORT_BOARD_PROXMOX_Q35,
};

struct vrms_import_disk {
	char key[32]; /* names the disk in messages and in --disk, such as "scsi0:1" */
	/* The Proxmox storage or VMware datastore to which `file` is relative, or "". */
	char storage[VRMS_IMPORT_NAME_BYTES];
	char file[VRMS_IMPORT_PATH_BYTES]; /* "" for a disk that is to be created empty */
	const char *format;                /* QEMU's name, or NULL if the description has none */
	char serial[37], wwn[17], vendor[9], product[17]; /* Each may be "". */
	enum vrms_import_bus bus;
	int controller, unit;
	int boot_order;           /* from 1, or 0 */
	int pci_bridge, pci_slot; /* of a virtio disk as of a card, or 0 */
	int64_t bytes;            /* 0 if the description does not tell */
	size_t image_count;       /* of its chain, or 0 if the description does not tell */
	bool is_shared;           /* Other VMs write to it too. */
	bool is_lun;              /* It is a device of the old host. */
	bool is_ssd;
	const char
	    *obstacle; /* why the disk cannot come along, such as "it is encrypted", or NULL */
};

struct vrms_import_card {
	char network[VRMS_IMPORT_NAME_BYTES];
	char mac[18];      /* in lower case, or "" */
	const char *model; /* libvirt's name */
	int vlan;          /* or 0 */
	int pci_slot;      /* as in the guest's name ens192, or 0 */
	int pci_bridge;    /* Proxmox's bridge or oVirt's root port that has the slot, or 0 */
	int boot_order;    /* from 1, or 0 if the VM does not boot from the card */
	bool boots_before_disks, is_slot_assumed, is_trunk, is_down;
	bool is_added; /* by --net, to a source that describes no cards */
};

struct vrms_import_description {
	char name[VRMS_IMPORT_NAME_BYTES];
	char uuid[37], generation_id[37]; /* or "" */
	char machine[64];                 /* the machine type that the source pins, or "" */
	int64_t memory_mib, cpu_count, cores_per_socket;
	enum vrms_import_board board;
	bool is_uefi, has_secure_boot, has_tpm, is_windows;
	bool shows_disk_uuids;   /* The guest knows each VMDK by the UUID in its descriptor. */
	bool has_scsi_bridge;    /* A bridge for SCSI controllers takes the first bus number. */
	bool has_native_hotplug; /* ACPI does not manage the slots of the q35. */
	bool left[VRMS_IMPORT_LEFT_COUNT];
	char named[VRMS_IMPORT_LIST_BYTES]; /* a line for each setting that stays behind */
	/* The caller chooses one VM of an OVF by its id.  If it does not, and there are several,
	 * the reader lists their ids in lines and returns -ENOTUNIQ. */
	const char *member;
	char members[VRMS_IMPORT_LIST_BYTES];
	struct vrms_import_disk disks[VRMS_IMPORT_DISKS_MAX]; /* The boot disk is the first. */
	struct vrms_import_disk nvram; /* OVMF's variables, if `file` is not "" */
	struct vrms_import_card cards[VRMS_IMPORT_CARDS_MAX];
	size_t disk_count, card_count;
};

/* A reader fills a zeroed description.  `origin` is the file's path, with which messages begin and
 * from which a VM without a name gets one.  It returns -EINVAL for a text that is damaged or
 * exceeds a limit, and -ENOTSUP or -EBUSY for a VM that cannot be imported. */
typedef int vrms_import_reader(const char *text, size_t size, const char *origin,
			       struct vrms_import_description *vm, struct vrms_error *error);
vrms_import_reader vrms_import_read_vmx, vrms_import_read_ovf, vrms_import_read_proxmox;

/* These are the words of the report. */
extern const char *const vrms_import_bus_names[];
extern const char *const vrms_import_left_names[VRMS_IMPORT_LEFT_COUNT];

/* Compares two disks by their controller and their place on it, with a result as of strcmp(). */
int vrms_import_compare_addresses(const struct vrms_import_disk *a,
				  const struct vrms_import_disk *b);

/* Takes a VMDK's ddb.uuid as the serial number, and ignores a text that is none. */
void vrms_import_set_vmware_serial(struct vrms_import_disk *disk, const char *uuid);

/* ---- for the readers.  The functions that return an int return 0 or -EINVAL. */

/* These append a zeroed element, or return NULL with a message when the limit is reached. */
struct vrms_import_disk *vrms_import_add_disk(struct vrms_import_description *vm,
					      struct vrms_error *error);
struct vrms_import_card *vrms_import_add_card(struct vrms_import_description *vm,
					      struct vrms_error *error);

/* Copies a text that must fit and be UTF-8 without control characters. */
VRMS_MUST_CHECK int vrms_import_copy(char *to, size_t size, const char *text,
				     struct vrms_error *error);
#define VRMS_IMPORT_COPY(array, text, error) vrms_import_copy(array, sizeof(array), text, error)

/* Takes twelve hexadecimal digits, with or without separators.  NULL and "" set nothing. */
VRMS_MUST_CHECK int vrms_import_set_mac(struct vrms_import_card *card, const char *text,
					struct vrms_error *error);
/* Takes 32 hexadecimal digits in the same way, and ignores anything else. */
void vrms_import_set_uuid(char to[37], const char *text);

/* These return false and set nothing if libvirt or QEMU would refuse the text. */
bool vrms_import_set_wwn(struct vrms_import_disk *disk, const char *text);
bool vrms_import_set_label(char *to, size_t size, const char *text);
#define VRMS_IMPORT_SET_LABEL(array, text) vrms_import_set_label(array, sizeof(array), text)

/* Returns whether the card precedes the disks in an order that numbers both. */
bool vrms_import_boots_first(const struct vrms_import_description *vm,
			     const struct vrms_import_card *card);

/* Returns the place from 1 of a word in a list with commas or semicolons, or 0. */
int vrms_import_place_in(const char *list, const char *word);

/* Returns whether a value, which may be NULL, is one of the spellings of "true". */
bool vrms_import_is_on(const char *value);

/* These take the name that VMware or libvirt has for a controller, and for a card or NULL. */
VRMS_MUST_CHECK int vrms_import_set_vmware_bus(struct vrms_import_disk *disk, const char *name,
					       struct vrms_error *error);
const char *vrms_import_vmware_model(const char *name);

/* Converts VMware's pciSlotNumber into the number of the slot that the guest sees. */
int vrms_import_vmware_slot(int64_t number);

/* Sorts the disks, names a VM without a name after its file, assumes the slots of VMware's cards
 * that have none, and checks what must hold for every description. */
VRMS_MUST_CHECK int vrms_import_finish(struct vrms_import_description *vm, const char *origin,
				       struct vrms_error *error);

#endif
