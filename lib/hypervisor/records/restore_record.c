/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/restore_record.h"

#include <errno.h>
#include <libxml/uri.h>

#include "common/printable.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"

#define QEMU_SPACE "http://libvirt.org/schemas/domain/qemu/1.0"
#define ARGUMENT   "-VRMS has not finished the restore of this VM: "

struct vrms_format vrms_restore_record_get(const char *record, const char *key)
{
	const struct vrms_format padded = vrms_format(" %s", record ?: "");
	const char *pair = strstr(padded.text, vrms_format(" %s=", key).text);
	const char *at = pair != NULL ? pair + strlen(key) + 2 : "";
	struct vrms_format value = vrms_format("%.*s", (int)strcspn(at, " "), at);

	xmlURIUnescapeString(value.text, 0, value.text);
	return value;
}

void vrms_restore_record_add(struct vrms_format *record, const char *key, const char *value)
{
	if (value != NULL && value[0] != '\0') {
		xmlChar *escaped = xmlURIEscapeStr(BAD_CAST value, BAD_CAST ",");

		vrms_format_append(record, "%s%s=%s", record->text[0] != '\0' ? " " : "", key,
				   (const char *)escaped ?: "");
		xmlFree(escaped);
	}
}

static xmlNode *find_argument(const xmlDoc *document)
{
	VRMS_XML_FOR_EACH (line, xmlDocGetRootElement(document), "commandline") {
		VRMS_XML_FOR_EACH (argument, line, "arg") {
			if (vrms_starts_with(vrms_xml_get(argument, "value"), ARGUMENT)) {
				return argument;
			}
		}
	}
	return NULL;
}

struct vrms_format vrms_restore_record_find(const char *xml)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    xml != NULL && strstr(xml, ARGUMENT) != NULL ? vrms_xml_parse(xml) : NULL;
	const char *value = vrms_xml_get(find_argument(document), "value");

	return vrms_format("%s", value != NULL ? value + strlen(ARGUMENT) : "");
}

char *vrms_restore_record_put(const char *xml, const char *record)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);
	xmlNode *root = xmlDocGetRootElement(document);

	for (xmlNode *old; (old = find_argument(document)) != NULL;) {
		vrms_xml_remove(xmlChildElementCount(old->parent) == 1 ? old->parent : old);
	}
	if (root != NULL && record != NULL && record[0] != '\0') {
		xmlNs *space = xmlSearchNsByHref(document, root, BAD_CAST QEMU_SPACE)
				   ?: xmlNewNs(root, BAD_CAST QEMU_SPACE, BAD_CAST "qemu");
		xmlNode *line = vrms_xml_add(root, "commandline", NULL);

		xmlSetNs(line, space);
		vrms_xml_add(line, "arg", "value", vrms_format(ARGUMENT "%s", record).text, NULL);
	}
	return root != NULL ? vrms_xml_print_document(document, VRMS_XML_UTF8) : NULL;
}

struct vrms_format vrms_restore_record_explain(const char *record)
{
	bool may_run = vrms_restore_record_get(record, "pid").text[0] != '\0';

	if (record == NULL || record[0] == '\0') {
		return (struct vrms_format){0};
	}
	return vrms_format("its restore from %s %s; the same command finishes it",
			   vrms_printable(vrms_restore_record_get(record, "point").text).text,
			   may_run ? "is under way or has broken off" : "has broken off");
}

int vrms_restore_record_refuse(const char *vm, const char *record, struct vrms_error *error)
{
	const struct vrms_format why = vrms_restore_record_explain(record);

	if (why.text[0] != '\0') {
		return vrms_error_set(error, -EUCLEAN, "VM '%s' cannot be used: %s", vm, why.text);
	}
	return 0;
}
