/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The places where a configuration refers to the id of a resource. */
#ifndef VRMS_PACEMAKER_CIB_REFERENCES_H
#define VRMS_PACEMAKER_CIB_REFERENCES_H

#include "common/xml.h"

/* Returns whether the element's "id" is that of another element. */
bool vrms_cib_is_reference(const xmlNode *element);

/* Returns the attribute by which the element itself refers to the id, or NULL. */
const char *vrms_cib_refers_to(const xmlNode *element, const char *id);

/* Gives the primitive below `top` its new id, and makes all references to it follow. */
void vrms_cib_rename(xmlNode *top, const char *old, const char *new);

#endif
