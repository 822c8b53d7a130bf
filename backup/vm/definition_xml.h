/* definition_xml.h - parses and prints a domain's XML, and gives its disks their restored paths.
 *
 * The files that edit, rebuild and sanitize a saved definition share these functions.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_DEFINITION_XML_H
#define VRMS_BACKUP_VM_DEFINITION_XML_H

#include "backup/vm/definition.h"
#include "common/xml.h"

VRMS_MUST_CHECK int vrms_definition_read(const char *text, xmlDoc **ret_document,
					 struct vrms_error *error);

/* Prints the document with indentation.  The caller frees the text. */
char *vrms_definition_print(const xmlDoc *document);

/* Returns the entry of wanted->disks that has this target, or NULL.  The target may be NULL. */
const struct vrms_definition_disk *vrms_definition_find(const struct vrms_definition *wanted,
							const char *target);

/* Returns the target of a <disk>, such as "vda", or NULL. */
const char *vrms_definition_target(const xmlNode *disk);

/* Adds the <source> to a <disk> that has none, as a file or as a block device, whichever the path
 * is. */
void vrms_definition_place(xmlNode *disk, const struct vrms_definition_disk *place);

#endif
