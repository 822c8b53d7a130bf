/* xml_edit.h - changes the XML definition of a libvirt domain.
 *
 * "vrms vm add", "clone" and "edit" have to keep everything in a definition that they do not
 * understand, so they change its tree in place.  hypervisor/domain_xml.h only reads definitions.
 * The module does no I/O.  The format is described in libvirt's "formatdomain".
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
	/* These members describe the tree as it was when it was last opened or serialized. */
	char *text;
	struct vrms_domain_xml *domain;
	uint64_t memory_mib;
	int64_t cpu_count;
};

/* Parses a definition.  Returns 0, -ENOMEM, or -EINVAL when the text is no domain or has no memory
 * size.  The message begins with `origin`.  Call vrms_xml_edit_done() in every case. */
VRMS_MUST_CHECK int vrms_xml_edit_open(struct vrms_xml_edit *definition, const char *text,
				       const char *origin, struct vrms_error *error);
void vrms_xml_edit_done(struct vrms_xml_edit *definition); /* accepts a zeroed one */

/* Brings the text, the parsed domain and the sizes up to date after changes of the tree.  It
 * returns what vrms_xml_edit_open() returns. */
VRMS_MUST_CHECK int vrms_xml_edit_serialize(struct vrms_xml_edit *definition,
					    struct vrms_error *error);

struct vrms_xml_edit_disk {
	const char *path, *format;
	bool is_device, is_cdrom;
	const char *target; /* of a new disk: "vdX", "sdX", or NULL for the next free one */
	bool takes_blank;   /* A new file may replace one that has only zeros. */
	const char *serial; /* of a new disk, or NULL */
};

/* Replaces the sizes, the topology and the NUMA cells by those of a new VM of this size
 * (builder.h). */
void vrms_xml_edit_set_sizes(struct vrms_xml_edit *definition, uint64_t memory_mib,
			     int64_t cpu_count, int64_t cores_per_socket);

/* Returns the number of processors to which the domain can grow while it runs. */
int64_t vrms_xml_edit_cpus_max(const struct vrms_xml_edit *definition);

/* Sets the memory and the number of CPUs; 0 leaves a value as it is.  A maximum is raised where
 * that is needed.  Returns -ENOTSUP when several NUMA cells, sockets or threads, pinning or a
 * special memory device depend on the value, and the tree may be partly changed then. */
VRMS_MUST_CHECK int vrms_xml_edit_resize(struct vrms_xml_edit *definition, uint64_t memory_mib,
					 int64_t cpu_count, struct vrms_error *error);

/* Points the disk with this target, such as "vda", to another image without a backing chain.  The
 * VM also starts when the image of a CD is missing. */
void vrms_xml_edit_move_disk(struct vrms_xml_edit *definition, const char *target,
			     const struct vrms_xml_edit_disk *disk);
void vrms_xml_edit_move_nvram(struct vrms_xml_edit *definition, const char *path);

/* Gives the disk of the recorded move (hypervisor/records/move_record.h) only its new image, or
 * with `is_back` only its old one.  The record stays, in the phase "end".  A block pull that is to
 * go on from the old image gets the phase "copy" instead. */
void vrms_xml_edit_end_move(struct vrms_xml_edit *definition, bool is_back);

/* Returns whether the drive is a disk that only this VM writes to. */
bool vrms_xml_edit_owns_disk(const struct vrms_domain_drive *drive);
/* Returns such a disk by its target, or NULL. */
const struct vrms_domain_drive *vrms_xml_edit_find_own(const struct vrms_xml_edit *definition,
						       const char *target);

#endif
