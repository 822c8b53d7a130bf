/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/xml_read.h"

#include <errno.h>
#include <libxml/SAX2.h>
#include <libxml/parser.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>

/* Stops the parser, and keeps the first reason in its _private member. */
static void refuse(xmlParserCtxt *context, const char *why)
{
	if (context->_private == NULL) {
		context->_private = (void *)(uintptr_t)why;
	}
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

/* Sets the error text to the reason for a refusal, or else to libxml2's message without its line
 * feed. */
static int report(xmlParserCtxt *context, int line, const char *source, struct vrms_error *error)
{
	const xmlError *last = xmlCtxtGetLastError(context);
	const char *text = context->_private;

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

int vrms_xml_read(const char *text, size_t bytes, const char *source, xmlDoc **ret_document,
		  struct vrms_error *error)
{
	xmlParserCtxt *context;
	xmlDoc *document;
	int rc = 0;

	if (bytes > INT_MAX) {
		return vrms_error_set(error, -EFBIG, "%s: larger than 2 GiB", source);
	}
	context = xmlNewParserCtxt();
	if (context == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	context->sax->internalSubset = on_document_type;
	context->sax->startElementNs = on_element;
	document = xmlCtxtReadMemory(context, text, (int)bytes, source, NULL,
				     XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NONET |
					 XML_PARSE_HUGE | XML_PARSE_BIG_LINES | XML_PARSE_NOBLANKS);
	if (document == NULL || context->_private != NULL) {
		rc = report(context, context->input == NULL ? 0 : context->input->line, source,
			    error);
		xmlFreeDoc(document);
	} else {
		*ret_document = document;
	}
	xmlFreeParserCtxt(context);
	return rc;
}

xmlDoc *vrms_xml_parse(const char *text)
{
	xmlDoc *document = NULL;

	if (text == NULL || vrms_xml_read(text, strlen(text), "text", &document, NULL) < 0) {
		return NULL;
	}
	return document;
}
