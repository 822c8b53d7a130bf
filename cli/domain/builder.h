/* builder.h - builds the definition of a new VM, and single devices for any VM.
 *
 * "vrms vm add" and "import" open a definition here, add their disks and cards, and then fix the
 * addresses with pci.h.  The module does no I/O.  Source: libvirt's "formatdomain".
 *
 * A VM with 2 processors and 1 GiB gets this room to grow while it runs.  A very small or very
 * large one has no <maxMemory> and no <numa>.
 *
 *	<maxMemory slots='16' unit='MiB'>4096</maxMemory> <memory unit='MiB'>1024</memory>
 *	<vcpu current='2'>8</vcpu>
 *	<cpu> <topology sockets='1' cores='8' threads='1'/>
 *	      <numa> <cell id='0' cpus='0-7' memory='1024' unit='MiB'/> </numa> </cpu>
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_BUILDER_H
#define VRMS_CLI_DOMAIN_BUILDER_H

#include "cli/domain/xml_edit.h"

enum { VRMS_BUILDER_DISKS_MAX = 26 }; /* The builder names targets with one letter. */

struct vrms_builder_model {
	const char *name, *type, *arch, *machine_type; /* The type is "kvm" or "qemu". */
	const xmlNode *cpu; /* a <cpu> with the processor's model, or NULL for QEMU's default */
	uint64_t memory_mib;
	int64_t cpu_count;
	/* An imported guest keeps this topology, and gets no room for processors.  It may be 0. */
	int64_t cores_per_socket;
	bool is_windows, is_uefi, has_secure_boot, has_tpm;
	/* A crashed guest is kept for the resource agent to see.  Otherwise libvirt restarts it. */
	bool is_resource;
};

/* Opens a new domain with a serial line, a screen and a panic device, and without disks and cards.
 * It returns what vrms_xml_edit_open() returns. */
VRMS_MUST_CHECK int vrms_builder_open(struct vrms_xml_edit *definition,
				      const struct vrms_builder_model *model,
				      struct vrms_error *error);

/* Replaces the firmware, and drops the path of the UEFI variables. */
void vrms_builder_set_firmware(struct vrms_xml_edit *definition, bool is_uefi,
			       bool has_secure_boot);

/* Adds a disk or a CD with the free target disk->target on this bus, and returns its element. */
xmlNode *vrms_builder_add_disk_on(struct vrms_xml_edit *definition,
				  const struct vrms_xml_edit_disk *disk, const char *bus);

/* Does the same, but chooses the bus, and the next free target if disk->target is NULL.  A target
 * has one letter.  `is_windows` selects devices for which the installer of Windows has drivers.  A
 * CD goes on virtio-scsi, whose controller is added if need be, unless the VM boots without virtio.
 * So does a disk sdX of a VM that boots from virtio-scsi. */
xmlNode *vrms_builder_add_disk(struct vrms_xml_edit *definition,
			       const struct vrms_xml_edit_disk *disk, bool is_windows);

/* Adds a network card without a MAC address, and returns its element, which has to be connected. */
xmlNode *vrms_builder_add_card(struct vrms_xml_edit *definition, bool is_windows);

/* Connects a card as a text of --net says: "BRIDGE" or "network=NAME", and perhaps ",vlan=TAG".
 * Returns -EINVAL for any other text. */
VRMS_MUST_CHECK int vrms_builder_connect_card(xmlNode *card, const char *net,
					      struct vrms_error *error);

/* These add the device unless the domain has one already.  `action` is "pause" or "reset". */
void vrms_builder_add_watchdog(struct vrms_xml_edit *definition, const char *action);
void vrms_builder_add_agent(struct vrms_xml_edit *definition);
void vrms_builder_add_tpm(struct vrms_xml_edit *definition);

#endif
