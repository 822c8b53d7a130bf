/* xml_read.h - parses untrusted XML within limits.
 *
 * A document type declaration is refused.  Neither Pacemaker's nor libvirt's files have one, and
 * its entities can expand exponentially (CWE-776).  A document that is nested deeper than any of
 * those files is refused too.  A byte-order mark and UTF-16 are accepted.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_XML_READ_H
#define VRMS_COMMON_XML_READ_H

#include <libxml/tree.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/cleanup.h"
#include "common/error.h"

enum { VRMS_XML_DEPTH_MAX = 200 };

/* Parses a document and drops the blanks between its elements.  The caller frees the document with
 * xmlFreeDoc().
 *
 * Returns 0, -EINVAL for text that is not XML or is refused, -EFBIG for 2 GiB or more, or -ENOMEM.
 * The error text begins with "source:line: ".
 */
VRMS_MUST_CHECK int vrms_xml_read(const char *text, size_t bytes, const char *source,
				  xmlDoc **ret_document, struct vrms_error *error);

/* Is called with each complete element below the root, and returns true to have it left out. */
typedef bool vrms_xml_filter(const xmlNode *element);

/* Reads in the same way, but frees each unwanted element as soon as it is complete, so that such
 * elements never add up in memory.  One that directly follows text stays. */
VRMS_MUST_CHECK int vrms_xml_read_without(const char *text, size_t bytes, const char *source,
					  vrms_xml_filter *is_unwanted, xmlDoc **ret_document,
					  struct vrms_error *error);

/* Reads a string in the same way, for a caller that needs no reason.  Returns NULL on any failure,
 * and when the text is NULL. */
xmlDoc *vrms_xml_parse(const char *text);

#endif
