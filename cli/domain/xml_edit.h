/* xml_edit.h - a domain's XML while it is made or changed; hypervisor/domain_xml.h reads one.
 *
 * No I/O.  Source: libvirt's formatdomain.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_XML_EDIT_H
#define VRMS_CLI_DOMAIN_XML_EDIT_H

#include "common/xml.h"
#include "hypervisor/domain_xml.h"

struct vrms_xml_edit {
	xmlDoc *document;
	xmlNode *root, *devices;
	/* As of the last _open() or _seal(). */
	char *text;
	struct vrms_domain_xml *domain;
	uint64_t memory_mib;
	int64_t cpu_count;
};

/* Returns 0, -EINVAL (no domain, or none with a memory size; the text begins with the origin) or
 * -ENOMEM; call _done in every case. */
VRMS_MUST_CHECK int vrms_xml_edit_open(struct vrms_xml_edit *definition, const char *text,
				       const char *origin, struct vrms_error *error);
void vrms_xml_edit_done(struct vrms_xml_edit *definition); /* accepts a zeroed one */

/* After changes: brings text, domain and sizes up to date.  Returns as _open() does. */
VRMS_MUST_CHECK int vrms_xml_edit_serialize(struct vrms_xml_edit *definition,
					    struct vrms_error *error);

struct vrms_xml_edit_model {
	const char *name, *type, *arch, *machine_type; /* type: "kvm" or "qemu" */
	bool is_windows; /* devices for which its installer has drivers */
};

/* A machine with a serial line and a screen, without disks and networks.  Returns as _open(). */
VRMS_MUST_CHECK int vrms_xml_edit_new_domain(struct vrms_xml_edit *definition,
					     const struct vrms_xml_edit_model *model,
					     struct vrms_error *error);

struct vrms_xml_edit_disk {
	const char *path, *format;
	bool is_device, is_cdrom;
	const char *target; /* of a new one, "vdX" or "sdX"; NULL: the next */
};

enum { VRMS_XML_EDIT_DISKS_MAX = 26 }; /* of _add_disk(): a letter each */
void vrms_xml_edit_add_disk(struct vrms_xml_edit *definition, const struct vrms_xml_edit_disk *disk,
			    bool is_windows);
bool vrms_xml_edit_has_disk(const struct vrms_xml_edit *definition, const char *target);
/* net: a bridge, or "network=NAME" for one of libvirt's. */
void vrms_xml_edit_add_net(struct vrms_xml_edit *definition, const char *net, bool is_windows);

/* Each only where there is none.  action: "pause", "reset". */
void vrms_xml_edit_add_watchdog(struct vrms_xml_edit *definition, const char *action);
void vrms_xml_edit_add_agent(struct vrms_xml_edit *definition);

/* 0: as it is.  Returns 0, or -ENOTSUP where NUMA cells, a topology or pinning depend on it. */
VRMS_MUST_CHECK int vrms_xml_edit_resize(struct vrms_xml_edit *definition, uint64_t memory_mib,
					 int64_t cpu_count, struct vrms_error *error);

/* Gives it a UUID and MAC addresses where it has none: libvirt would draw new ones at each start of
 * a transient domain. */
void vrms_xml_edit_assign_ids(struct vrms_xml_edit *definition);

/* Makes it another machine: this name, and no UUID, address, port or file of the first but disks.
 */
void vrms_xml_edit_rename(struct vrms_xml_edit *definition, const char *name);

/* The disk with this target ("vda") is another one now, with nothing below it. */
void vrms_xml_edit_move_disk(struct vrms_xml_edit *definition, const char *target,
			     const struct vrms_xml_edit_disk *disk);
void vrms_xml_edit_move_nvram(struct vrms_xml_edit *definition, const char *path);

/* Is that a disk which this machine alone writes to? */
bool vrms_xml_edit_owns_disk(const struct vrms_xml_edit *definition,
			     const struct vrms_domain_drive *drive);

#endif
