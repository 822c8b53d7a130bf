/* xml.h - reads, changes and prints libxml2's trees with plain C strings.
 *
 * The CIB and libvirt's definitions are read and edited in many places.  These functions spare
 * those places the casts, the escaping and most checks: each of them accepts NULL for an element
 * and then finds or changes nothing, so calls can be nested.
 *
 *	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domain");
 *	xmlNode *root = xmlDocGetRootElement(document);
 *
 *	vrms_xml_add_text(root, "name", name);
 *	vrms_xml_add(vrms_xml_ensure(root, "devices"), "disk", "type", "file", NULL);
 *	VRMS_XML_FOR_EACH (disk, vrms_xml_child(root, "devices"), "disk") {
 *		vrms_xml_set(disk, "device", "disk");
 *	}
 *	text = vrms_xml_print_document(document, VRMS_XML_INDENT);
 *
 * A change that fails for lack of memory marks its document, and a marked document is not printed.
 * One check of the printed text therefore covers all changes.  The mark is the document's _private,
 * which libpacemaker uses too, so trees that belong to libpacemaker must not be changed here.
 *
 * Texts and values are plain text, which is escaped when it is printed.  Names are compared without
 * their namespace, and a new element is in the namespace of its parent.  Like strchr(), a search
 * takes a const tree and returns a pointer that is not const.  common/xml_read.h parses a text.
 *
 * Source: libxml2's tree.h.  An attribute's value is one text node, unless a DTD defines entities.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_XML_H
#define VRMS_COMMON_XML_H

#include <libxml/tree.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/cleanup.h"

VRMS_DEFINE_CLEANUP(xmlDoc *, xmlFreeDoc);

/* Whether the node is an element of that name.  Here and in all searches, the name NULL stands for
 * any element. */
static inline bool vrms_xml_is_named(const xmlNode *node, const char *name)
{
	return node != NULL && node->type == XML_ELEMENT_NODE &&
	       (name == NULL || strcmp((const char *)node->name, name) == 0);
}

/* Returns an attribute's value, borrowed from the tree, or NULL when there is no such attribute. */
static inline const char *vrms_xml_get(const xmlNode *element, const char *name)
{
	/* Not xmlHasProp(), which goes on to look for defaults in a DTD. */
	const xmlAttr *attribute = element == NULL ? NULL : element->properties;

	while (attribute != NULL && (attribute->name[0] != (xmlChar)name[0] ||
				     strcmp((const char *)attribute->name, name) != 0)) {
		attribute = attribute->next;
	}
	return attribute == NULL || attribute->children == NULL
		   ? NULL
		   : (const char *)attribute->children->content;
}

/* Whether the element has the attribute with that value.  No attribute has the value NULL. */
static inline bool vrms_xml_has(const xmlNode *element, const char *name, const char *value)
{
	const char *found = vrms_xml_get(element, name);

	return found != NULL && value != NULL && strcmp(found, value) == 0;
}

/* Returns the first child of that name, or NULL. */
static inline xmlNode *vrms_xml_child(const xmlNode *parent, const char *name)
{
	xmlNode *child = parent == NULL ? NULL : parent->children;

	while (child != NULL && !vrms_xml_is_named(child, name)) {
		child = child->next;
	}
	return child;
}

/* Returns the next sibling of that name, or NULL. */
static inline xmlNode *vrms_xml_next(const xmlNode *element, const char *name)
{
	xmlNode *next = element == NULL ? NULL : element->next;

	while (next != NULL && !vrms_xml_is_named(next, name)) {
		next = next->next;
	}
	return next;
}

/* Declares `child` and runs the body for each child of that name.  The next child is found before
 * the body runs, so the body may remove `child`, but none of its later siblings. */
#define VRMS_XML_FOR_EACH(child, parent, name)                              \
	for (xmlNode *child = vrms_xml_child(parent, name), *child##_next_; \
	     child##_next_ = vrms_xml_next(child, name), child != NULL; child = child##_next_)

/* Returns the first child of that name whose attribute has that value, or NULL. */
static inline xmlNode *vrms_xml_find(const xmlNode *parent, const char *name, const char *attribute,
				     const char *value)
{
	xmlNode *child = vrms_xml_child(parent, name);

	while (child != NULL && !vrms_xml_has(child, attribute, value)) {
		child = vrms_xml_next(child, name);
	}
	return child;
}

/* Returns the element that follows `at` in document order, or NULL at the end of `root`.  `at` must
 * not be NULL. */
static inline xmlNode *vrms_xml_walk(const xmlNode *root, const xmlNode *at)
{
	do {
		if (at->children != NULL && at->type == XML_ELEMENT_NODE) {
			at = at->children;
		} else {
			while (at != root && at->next == NULL) {
				at = at->parent;
			}
			at = at == root ? NULL : at->next;
		}
	} while (at != NULL && at->type != XML_ELEMENT_NODE);
	return (xmlNode *)at;
}

/* Works like vrms_xml_find(), but searches `top` itself and all elements below it. */
static inline xmlNode *vrms_xml_search(const xmlNode *top, const char *name, const char *attribute,
				       const char *value)
{
	const xmlNode *at = value == NULL ? NULL : top;

	while (at != NULL && !(vrms_xml_is_named(at, name) && vrms_xml_has(at, attribute, value))) {
		at = vrms_xml_walk(top, at);
	}
	return (xmlNode *)at;
}

/* Returns the element's line in the parsed text, or 0 when that is not known. */
static inline int vrms_xml_line(const xmlNode *element)
{
	long line = element == NULL ? 0 : xmlGetLineNo((xmlNode *)element);

	return line > 0 && line <= INT32_MAX ? (int)line : 0;
}

/* Returns the text with which an element begins, borrowed from the tree, or NULL when it begins
 * with none.  A comment or a CDATA section ends that text; vrms_xml_content() reads past them. */
static inline const char *vrms_xml_text(const xmlNode *element)
{
	const xmlNode *first = element == NULL ? NULL : element->children;

	return first != NULL &&
		       (first->type == XML_TEXT_NODE || first->type == XML_CDATA_SECTION_NODE)
		   ? (const char *)first->content
		   : NULL;
}

/* These return a copy of an attribute's value and of all text inside an element, or a copy of ""
 * when there is none.  The caller frees it.  NULL means a lack of memory. */
char *vrms_xml_attribute(const xmlNode *element, const char *name);
char *vrms_xml_content(const xmlNode *element);

/* Returns a new document with an empty root element, or NULL for lack of memory. */
xmlDoc *vrms_xml_new(const char *root_name);

/* Appends an element.  Names and values of its attributes follow in pairs, up to a NULL name; a
 * pair whose value is NULL is left out.  This function and the next four return the element, or
 * NULL for lack of memory. */
xmlNode *vrms_xml_add(xmlNode *parent, const char *name, ...) __attribute__((sentinel));

/* Appends <name>text</name>, or <name/> when the text is NULL. */
xmlNode *vrms_xml_add_text(xmlNode *parent, const char *name, const char *text);

/* Appends a deep copy of an element, which may belong to another document. */
xmlNode *vrms_xml_add_copy(xmlNode *parent, const xmlNode *original);

/* Finds the first child of that name, and appends an empty one when there is none. */
xmlNode *vrms_xml_ensure(xmlNode *parent, const char *name);

/* Replaces all that is inside the element by the text, which may be NULL but must not be borrowed
 * from that element. */
xmlNode *vrms_xml_set_text(xmlNode *element, const char *text);

/* Sets an attribute, or removes it when the value is NULL.  The value must not be borrowed from
 * that attribute.  Returns false for lack of memory, or when there is no element. */
bool vrms_xml_set(xmlNode *element, const char *name, const char *value);

/* Takes a node out of its tree and frees it. */
void vrms_xml_remove(xmlNode *node);

/* Removes all children of that name. */
void vrms_xml_remove_all(xmlNode *parent, const char *name);

enum {
	VRMS_XML_INDENT = 1 << 0, /* Each element gets a line of its own. */
	VRMS_XML_UTF8 = 1 << 1,   /* A document is printed in UTF-8, whatever it was read in. */
};

/* These print one element, and a whole document with its XML declaration and a last line feed.  The
 * caller frees the text.  They return NULL when memory lacks now or lacked for an earlier change.
 */
char *vrms_xml_print(const xmlNode *element, unsigned flags);
char *vrms_xml_print_document(const xmlDoc *document, unsigned flags);

#endif
