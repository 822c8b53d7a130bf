/* cib_edit.h - changing a CIB: the XML helpers of what writes into one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_EDIT_H
#define VRMS_PACEMAKER_CIB_EDIT_H

#include <libxml/tree.h>
#include <stdbool.h>

#include "common/cleanup.h"
#include "common/error.h"
#include "common/xml.h"

/* A CIB that is being changed. */
struct vrms_cib_edit {
	xmlDoc *document;
	xmlNode *root, *configuration;
	bool changed;
};

/* Returns 0 or -EINVAL (not a CIB); call _done in both cases. */
VRMS_MUST_CHECK int vrms_cib_edit_open(struct vrms_cib_edit *edit, const char *text,
				       struct vrms_error *error);
void vrms_cib_edit_done(struct vrms_cib_edit *edit);

/* *ret_text: the CIB with its epoch raised by one, as Pacemaker does for each change; NULL when
 * nothing has changed.  Returns 0 or -ENOMEM.
 */
VRMS_MUST_CHECK int vrms_cib_edit_text(struct vrms_cib_edit *edit, char **ret_text,
				       struct vrms_error *error);

/* Does the element's id begin so? */
bool vrms_cib_edit_begins(const xmlNode *element, const char *prefix);

/* The section of the configuration, made when it is missing; the schema wants them in order. */
xmlNode *vrms_cib_edit_section(struct vrms_cib_edit *edit, const char *name, const char *before);

/* The first nvpair of that name in one set, or NULL.  The set may be NULL. */
static inline xmlNode *vrms_cib_nvpair(const xmlNode *set, const char *name)
{
	return vrms_xml_find(set, "nvpair", "name", name);
}

/* Gives the set's nvpair of that name the value, and returns whether that has changed anything.  A
 * missing nvpair is added with the id, or with "SET-NAME" when id is NULL. */
bool vrms_cib_set_nvpair(xmlNode *set, const char *id, const char *name, const char *value);

/* The nvpair of that name in any set called `sets` below the parent, or NULL. */
xmlNode *vrms_cib_edit_find_pair(xmlNode *parent, const char *sets, const char *name);

/* The same for an nvpair that no other resource shares. */
xmlNode *vrms_cib_edit_own_pair(const struct vrms_cib_edit *edit, const xmlNode *resource,
				const char *sets, const char *name);

/* Gives that nvpair the value, or deletes it for "".  A new one goes into the first set that is
 * neither shared nor has a rule, because pcs looks there, or else into a set of its own. */
void vrms_cib_edit_pair(struct vrms_cib_edit *edit, xmlNode *resource, const char *sets,
			const char *name, const char *value);

/* Sets a cluster property in all sets that have it, because crm and pcs may add it again.  A new
 * one goes into the set `set_id`, with an id as in vrms_cib_set_nvpair().  A NULL value deletes the
 * property, and that set with its last one. */
void vrms_cib_edit_property(struct vrms_cib_edit *edit, const char *set_id, const char *id,
			    const char *name, const char *value);

/* The elements below parent whose ids begin so, as one text to compare; NULL: out of memory. */
char *vrms_cib_edit_text_of(xmlNode *parent, const char *prefix);

/* Takes them out; returns how many there were. */
int vrms_cib_edit_remove(xmlNode *parent, const char *prefix);

#endif
