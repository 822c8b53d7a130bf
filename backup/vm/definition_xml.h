/* definition_xml.h - what editing a definition and making one share.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_DEFINITION_XML_H
#define VRMS_BACKUP_VM_DEFINITION_XML_H

#include "backup/vm/definition.h"
#include "common/xml.h"

VRMS_MUST_CHECK int vrms_definition_read(const char *text, xmlDoc **ret_document,
					 struct vrms_error *error);
/* The caller frees it; -ENOMEM. */
VRMS_MUST_CHECK int vrms_definition_print(xmlDoc *document, char **ret_text,
					  struct vrms_error *error);

/* Where the disk of that target is now; NULL: it is not among them. */
const struct vrms_definition_disk *vrms_definition_find(const struct vrms_definition *wanted,
							const xmlNode *disk);
/* Gives a <disk> without <source> its place: file or block device, as the path is. */
void vrms_definition_place(xmlNode *disk, const struct vrms_definition_disk *place);

#endif
