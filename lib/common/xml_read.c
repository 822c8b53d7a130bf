/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/xml_read.h"

#include <errno.h>
#include <libxml/SAX2.h>
#include <libxml/parser.h>
#include <limits.h>
#include <string.h>

/* The parser's _private member points to this. */
struct reading {
	const char *refusal; /* the first reason for which the parser was stopped, or NULL */
	vrms_xml_filter *is_unwanted;
};

static void refuse(xmlParserCtxt *context, const char *why)
{
	struct reading *reading = context->_private;

	reading->refusal = reading->refusal ?: why;
	xmlStopParser(context);
}

static void on_document_type(void *data, const xmlChar *name, const xmlChar *external_id,
			     const xmlChar *system_id)
{
	(void)name;
	(void)external_id;
	(void)system_id;
	refuse(data, "a document type (<!DOCTYPE ...>) is not accepted");
}

static void on_element(void *data, const xmlChar *name, const xmlChar *prefix, const xmlChar *uri,
		       int namespace_count, const xmlChar **namespaces, int attribute_count,
		       int default_count, const xmlChar **attributes)
{
	xmlParserCtxt *context = data;

	if (context->nodeNr >= VRMS_XML_DEPTH_MAX) {
		refuse(context, "elements are nested too deep");
		return;
	}
	xmlSAX2StartElementNs(data, name, prefix, uri, namespace_count, namespaces, attribute_count,
			      default_count, attributes);
}

/* The parser appends to a text by the length of the last one that it has made (xmlSAX2Text()), so
 * an older text must not become the last child again. */
static void on_element_end(void *data, const xmlChar *name, const xmlChar *prefix,
			   const xmlChar *uri)
{
	xmlParserCtxt *context = data;
	const struct reading *reading = context->_private;
	xmlNode *element = context->node;

	xmlSAX2EndElementNs(data, name, prefix, uri);
	if (context->node != NULL && (element->prev == NULL || element->prev->content == NULL) &&
	    reading->is_unwanted(element)) {
		xmlUnlinkNode(element);
		xmlFreeNode(element);
	}
}

/* Sets the error text to the reason for a refusal, or else to libxml2's message without its line
 * feed. */
static int report(xmlParserCtxt *context, int line, const char *source, struct vrms_error *error)
{
	const xmlError *last = xmlCtxtGetLastError(context);
	const char *text = ((const struct reading *)context->_private)->refusal;

	if (text == NULL) {
		text = last == NULL || last->message == NULL ? "not XML" : last->message;
		line = last == NULL ? line : last->line;
	}
	if (line <= 0) {
		return vrms_error_set(error, -EINVAL, "%s: %.*s", source, (int)strcspn(text, "\n"),
				      text);
	}
	return vrms_error_set(error, -EINVAL, "%s:%d: %.*s", source, line, (int)strcspn(text, "\n"),
			      text);
}

int vrms_xml_read_without(const char *text, size_t bytes, const char *source,
			  vrms_xml_filter *is_unwanted, xmlDoc **ret_document,
			  struct vrms_error *error)
{
	struct reading reading = {.is_unwanted = is_unwanted};
	int rc = 0;

	if (bytes > INT_MAX) {
		return vrms_error_set(error, -EFBIG, "%s: larger than 2 GiB", source);
	}
	xmlParserCtxt *context = xmlNewParserCtxt();

	if (context == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	context->_private = &reading;
	context->sax->internalSubset = on_document_type;
	context->sax->startElementNs = on_element;
	if (is_unwanted != NULL) {
		context->sax->endElementNs = on_element_end;
	}
	xmlDoc *document =
	    xmlCtxtReadMemory(context, text, (int)bytes, source, NULL,
			      XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NONET |
				  XML_PARSE_HUGE | XML_PARSE_BIG_LINES | XML_PARSE_NOBLANKS);
	if (document == NULL || reading.refusal != NULL) {
		rc = report(context, context->input == NULL ? 0 : context->input->line, source,
			    error);
		xmlFreeDoc(document);
	} else {
		*ret_document = document;
	}
	xmlFreeParserCtxt(context);
	return rc;
}

int vrms_xml_read(const char *text, size_t bytes, const char *source, xmlDoc **ret_document,
		  struct vrms_error *error)
{
	return vrms_xml_read_without(text, bytes, source, NULL, ret_document, error);
}

xmlDoc *vrms_xml_parse(const char *text)
{
	xmlDoc *document = NULL;

	if (text == NULL || vrms_xml_read(text, strlen(text), "text", &document, NULL) < 0) {
		return NULL;
	}
	return document;
}
