/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/xml.h"

#include <stdarg.h>

/* Moves a string from libxml2's allocator to ours. */
static char *take(xmlChar *value, const char *otherwise)
{
	const char *text = value != NULL ? (const char *)value : otherwise;
	char *copy = text != NULL ? strdup(text) : NULL;

	xmlFree(value);
	return copy;
}

char *vrms_xml_attribute(const xmlNode *element, const char *name)
{
	return take(element != NULL ? xmlGetProp(element, BAD_CAST name) : NULL, "");
}

char *vrms_xml_content(const xmlNode *element)
{
	return take(element != NULL ? xmlNodeGetContent(element) : NULL, "");
}

/* Marks the node's document as one from which a change is missing.  Returns NULL. */
static xmlNode *fail(xmlNode *node)
{
	if (node != NULL && node->doc != NULL) {
		node->doc->_private = node->doc;
	}
	return NULL;
}

static bool has_failed(const xmlDoc *document)
{
	return document != NULL && document->_private == document;
}

/* libxml2 2.9 returns a new node even when it could not copy the node's name or text, so the
 * functions below check those too. */
static xmlNode *append(xmlNode *parent, xmlNode *child)
{
	if (child == NULL || child->name == NULL) {
		xmlFreeNode(child);
		return fail(parent);
	}
	return xmlAddChild(parent, child);
}

static xmlNode *append_text(xmlNode *element, const char *text)
{
	if (element == NULL || text == NULL) {
		return element;
	}
	append(element, xmlNewDocText(element->doc, BAD_CAST text));
	return vrms_xml_text(element) != NULL ? element : fail(element);
}

xmlDoc *vrms_xml_new(const char *root_name)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = xmlNewDoc(BAD_CAST "1.0");

	if (document == NULL) {
		return NULL;
	}
	xmlNode *root = xmlNewDocNode(document, NULL, BAD_CAST root_name, NULL);

	xmlDocSetRootElement(document, root);
	return root != NULL && root->name != NULL ? VRMS_TAKE(document) : NULL;
}

xmlNode *vrms_xml_add(xmlNode *parent, const char *name, ...)
{
	if (parent == NULL) {
		return NULL;
	}
	xmlNode *element =
	    append(parent, xmlNewDocNode(parent->doc, parent->ns, BAD_CAST name, NULL));
	va_list pairs;

	va_start(pairs, name);
	for (const char *key; element != NULL && (key = va_arg(pairs, const char *)) != NULL;) {
		if (!vrms_xml_set(element, key, va_arg(pairs, const char *))) {
			element = NULL;
		}
	}
	va_end(pairs);
	return element;
}

xmlNode *vrms_xml_add_text(xmlNode *parent, const char *name, const char *text)
{
	return append_text(vrms_xml_add(parent, name, NULL), text);
}

xmlNode *vrms_xml_add_copy(xmlNode *parent, const xmlNode *original)
{
	if (parent == NULL || original == NULL) {
		return NULL;
	}
	return append(parent, xmlDocCopyNode((xmlNode *)original, parent->doc, 1));
}

xmlNode *vrms_xml_ensure(xmlNode *parent, const char *name)
{
	return vrms_xml_child(parent, name) ?: vrms_xml_add(parent, name, NULL);
}

xmlNode *vrms_xml_set_text(xmlNode *element, const char *text)
{
	/* xmlNodeSetContent() only empties the element, because it would expand entities in a text.
	 */
	xmlNodeSetContent(element, NULL);
	return text == NULL || text[0] == '\0' ? element : append_text(element, text);
}

bool vrms_xml_set(xmlNode *element, const char *name, const char *value)
{
	if (element == NULL) {
		return false;
	}
	if (value == NULL) {
		xmlUnsetProp(element, BAD_CAST name);
		return true;
	}
	xmlAttr *attribute = xmlSetProp(element, BAD_CAST name, BAD_CAST value);

	if (attribute == NULL || attribute->name == NULL || attribute->children == NULL ||
	    attribute->children->content == NULL) {
		xmlRemoveProp(attribute);
		fail(element);
		return false;
	}
	return true;
}

void vrms_xml_remove(xmlNode *node)
{
	xmlUnlinkNode(node);
	xmlFreeNode(node);
}

void vrms_xml_remove_all(xmlNode *parent, const char *name)
{
	VRMS_XML_FOR_EACH (child, parent, name) {
		vrms_xml_remove(child);
	}
}

char *vrms_xml_print(const xmlNode *element, unsigned flags)
{
	if (element == NULL || has_failed(element->doc)) {
		return NULL;
	}
	xmlBuffer *buffer = xmlBufferCreate();
	char *text = NULL;

	if (buffer != NULL && xmlNodeDump(buffer, element->doc, (xmlNode *)element, 0,
					  (flags & VRMS_XML_INDENT) != 0) >= 0) {
		text = strdup((const char *)xmlBufferContent(buffer));
	}
	xmlBufferFree(buffer);
	return text;
}

char *vrms_xml_print_document(const xmlDoc *document, unsigned flags)
{
	xmlChar *text = NULL;
	int size;

	if (document == NULL || has_failed(document)) {
		return NULL;
	}
	xmlDocDumpFormatMemoryEnc((xmlDoc *)document, &text, &size,
				  (flags & VRMS_XML_UTF8) != 0 ? "UTF-8" : NULL,
				  (flags & VRMS_XML_INDENT) != 0);
	return take(text, NULL);
}
