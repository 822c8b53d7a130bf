/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/domain_xml.h"

#include <ctype.h>
#include <errno.h>
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/file.h"
#include "common/word_list.h"
#include "common/xml.h"

VRMS_DEFINE_CLEANUP(xmlParserCtxt *, xmlFreeParserCtxt);

int vrms_uuid_normalise(const char *text, char ret_uuid[VRMS_UUID_TEXT_BYTES])
{
	char digits[32];
	size_t count = 0;

	for (; *text != '\0'; text++) {
		if (*text == '-' || isspace((unsigned char)*text)) {
			continue;
		}
		if (!isxdigit((unsigned char)*text) || count == sizeof(digits)) {
			return -EINVAL;
		}
		digits[count++] = (char)tolower((unsigned char)*text);
	}
	if (count != sizeof(digits)) {
		return -EINVAL;
	}
	for (size_t from = 0, to = 0; from < sizeof(digits); from++) {
		if (from == 8 || from == 12 || from == 16 || from == 20) {
			ret_uuid[to++] = '-';
		}
		ret_uuid[to++] = digits[from];
	}
	ret_uuid[VRMS_UUID_TEXT_BYTES - 1] = '\0';
	return 0;
}

static bool loses_state(const xmlNode *backend)
{
	return vrms_xml_has(backend, "type", "emulator") &&
	       vrms_xml_get(backend, "persistent_state") == NULL;
}

void vrms_domain_xml_free(struct vrms_domain_xml *xml)
{
	if (xml == NULL) {
		return;
	}
	while (xml->drive_count > 0) {
		vrms_domain_drive_done(&xml->drives[--xml->drive_count]);
	}
	free(xml->drives);
	free(xml);
}

const struct vrms_domain_drive *vrms_domain_xml_find_drive(const struct vrms_domain_xml *xml,
							   const char *target)
{
	for (size_t i = 0; i < xml->drive_count; i++) {
		if (strcmp(xml->drives[i].target, target) == 0) {
			return &xml->drives[i];
		}
	}
	return NULL;
}

void vrms_domain_xml_drop_drive(struct vrms_domain_xml *xml, size_t index)
{
	vrms_domain_drive_done(&xml->drives[index]);
	xml->drive_count--;
	memmove(&xml->drives[index], &xml->drives[index + 1],
		(xml->drive_count - index) * sizeof(*xml->drives));
}

static int read_name(xmlNode *root, const char *origin, struct vrms_domain_xml *xml,
		     struct vrms_error *error)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xml_content(vrms_xml_child(root, "name"));

	if (name == NULL || name[strspn(name, " \t\r\n")] == '\0') {
		return vrms_error_set(error, -EINVAL, "%s: the domain has no <name>", origin);
	}
	if (strpbrk(name, "/\n") != NULL || strlen(name) >= sizeof(xml->name)) {
		return vrms_error_set(error, -EINVAL, "%s: \"%s\" cannot be a domain's name",
				      origin, name);
	}
	memcpy(xml->name, name, strlen(name) + 1);
	return 0;
}

static int read_uuid(xmlNode *root, const char *origin, struct vrms_domain_xml *xml,
		     struct vrms_error *error)
{
	const xmlNode *element = vrms_xml_child(root, "uuid");
	char *uuid VRMS_CLEANUP(vrms_freep) = vrms_xml_content(element);

	if (element == NULL || uuid == NULL) {
		return 0; /* libvirt makes one up at the start */
	}
	if (vrms_uuid_normalise(uuid, xml->uuid) < 0) {
		return vrms_error_set(error, -EINVAL, "%s: \"%s\" is not a UUID", origin, uuid);
	}
	return 0;
}

static void read_type(xmlNode *root, struct vrms_domain_xml *xml)
{
	char *type VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(root, "type");

	if (type != NULL && strlen(type) < sizeof(xml->type)) {
		strcpy(xml->type, type);
	}
}

static int read_devices(const xmlNode *root, struct vrms_domain_xml *xml, struct vrms_error *error)
{
	const xmlNode *devices = vrms_xml_child(root, "devices");

	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		struct vrms_domain_drive *drive = VRMS_TRY_APPEND(xml->drives, xml->drive_count);

		if (drive == NULL || vrms_domain_drive_read(disk, drive) < 0) {
			return vrms_error_errno(error, -ENOMEM, "domain XML");
		}
	}
	VRMS_XML_FOR_EACH (tpm, devices, "tpm") {
		xml->has_tpm = vrms_xml_has(vrms_xml_child(tpm, "backend"), "type", "emulator");
		xml->loses_tpm_state |= loses_state(vrms_xml_child(tpm, "backend"));
	}
	VRMS_XML_FOR_EACH (channel, devices, "channel") {
		const char *name = vrms_xml_get(vrms_xml_child(channel, "target"), "name");

		xml->has_guest_agent |= vrms_starts_with(name, "org.qemu.guest_agent.");
	}
	return 0;
}

/* Unlike vrms_xml_read(), this keeps the blanks, because the text may be printed again. */
static int read_text(const char *text, size_t bytes, const char *origin, xmlDoc **ret_document,
		     struct vrms_error *error)
{
	xmlParserCtxt *parser VRMS_CLEANUP(xmlFreeParserCtxtp) = xmlNewParserCtxt();

	if (parser == NULL) {
		return vrms_error_errno(error, -ENOMEM, "%s", origin);
	}
	*ret_document =
	    xmlCtxtReadMemory(parser, text, (int)bytes, NULL, NULL,
			      XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	if (*ret_document != NULL) {
		return 0;
	}
	const xmlError *cause = xmlCtxtGetLastError(parser);

	if (cause == NULL || cause->message == NULL) {
		return vrms_error_set(error, -EINVAL, "%s: not well-formed XML", origin);
	}
	/* libxml2's message ends with a line break; ours are one line. */
	return vrms_error_set(error, -EINVAL, "%s: line %d: not well-formed XML: %.*s", origin,
			      cause->line, (int)strcspn(cause->message, "\n"), cause->message);
}

static int read_document(xmlDoc *document, const char *origin, struct vrms_domain_xml *xml,
			 struct vrms_error *error)
{
	xmlNode *root = xmlDocGetRootElement(document);

	if (root == NULL || strcmp((const char *)root->name, "domain") != 0) {
		return vrms_error_set(error, -EINVAL, "%s: the root is <%s>, not <domain>", origin,
				      root == NULL ? "" : (const char *)root->name);
	}
	read_type(root, xml);

	int rc = read_name(root, origin, xml, error);
	if (rc == 0) {
		rc = read_uuid(root, origin, xml, error);
	}
	if (rc == 0) {
		rc = read_devices(root, xml, error);
	}
	return rc;
}

int vrms_domain_xml_parse(const char *text, size_t bytes, const char *origin,
			  struct vrms_domain_xml **ret_xml, struct vrms_error *error)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = calloc(1, sizeof(*xml));
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;

	if (xml == NULL) {
		return vrms_error_errno(error, -ENOMEM, "%s", origin);
	}
	if (bytes > VRMS_DOMAIN_XML_BYTES_MAX) {
		return vrms_error_set(error, -EINVAL, "%s: larger than any domain XML", origin);
	}
	int rc = read_text(text, bytes, origin, &document, error);
	if (rc < 0) {
		return rc;
	}
	rc = read_document(document, origin, xml, error);
	if (rc == 0) {
		*ret_xml = VRMS_TAKE(xml);
	}
	return rc;
}

struct vrms_domain_xml *vrms_domain_xml_load(const char *path, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml = NULL;
	size_t bytes = 0;

	if (path == NULL ||
	    vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, &bytes, error) < 0 ||
	    vrms_domain_xml_parse(text, bytes, path, &xml, error) < 0) {
		return NULL;
	}
	return xml;
}

int vrms_domain_xml_keep_tpm_state(const char *text, size_t bytes, char **ret_text,
				   struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = read_text(text, bytes, "domain XML", &document, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_XML_FOR_EACH (tpm, vrms_xml_child(xmlDocGetRootElement(document), "devices"), "tpm") {
		if (loses_state(vrms_xml_child(tpm, "backend"))) {
			vrms_xml_set(vrms_xml_child(tpm, "backend"), "persistent_state", "yes");
		}
	}
	*ret_text = vrms_xml_print_document(document, 0);
	return *ret_text == NULL ? vrms_error_errno(error, -ENOMEM, "domain XML") : 0;
}

/* Puts a copy of the config's <cpu> in the place of the other one. */
static int replace_processor(xmlNode *root, xmlNode *config_root)
{
	xmlNode *old = vrms_xml_child(root, "cpu");
	xmlNode *wanted = vrms_xml_child(config_root, "cpu");
	xmlNode *copy = wanted == NULL ? NULL : xmlDocCopyNode(wanted, root->doc, 1);

	if (wanted != NULL && copy == NULL) {
		return -ENOMEM;
	}
	if (old != NULL && copy != NULL) {
		(void)xmlReplaceNode(old, copy);
	} else if (copy != NULL) {
		(void)xmlAddChild(root, copy);
	} else if (old != NULL && xmlIsBlankNode(old->prev)) {
		vrms_xml_remove(old->prev);
	}
	vrms_xml_remove(old);
	return 0;
}

/* libxml2 writes name="value", libvirt name='value', and people's scripts look for that. */
static void use_libvirts_quotes(char *text)
{
	bool is_in_tag = false;

	for (char *c = text; *c != '\0'; c++) {
		char *end = is_in_tag && *c == '"' ? strchr(c + 1, '"') : NULL;

		if (strncmp(c, "<!--", 4) == 0 && strstr(c, "-->") != NULL) {
			c = strstr(c, "-->") + 2;
		} else if (end != NULL) {
			if (memchr(c, '\'', (size_t)(end - c)) == NULL) {
				*c = *end = '\'';
			}
			c = end;
		} else if (*c == '<' || *c == '>') {
			is_in_tag = *c == '<';
		}
	}
}

int vrms_domain_xml_keep_processor(const char *text, const char *config, char **ret_text,
				   struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlDoc *wanted VRMS_CLEANUP(xmlFreeDocp) = NULL;

	*ret_text = NULL;
	int rc = read_text(text, strlen(text), "the running definition", &document, error);
	if (rc < 0) {
		return rc;
	}
	rc = read_text(config, strlen(config), "config", &wanted, error);
	if (rc < 0) {
		return rc;
	}
	xmlNode *root = xmlDocGetRootElement(document);

	if (replace_processor(root, xmlDocGetRootElement(wanted)) < 0 ||
	    (*ret_text = vrms_xml_print(root, 0)) == NULL) {
		return vrms_error_errno(error, -ENOMEM, "domain XML");
	}
	use_libvirts_quotes(*ret_text);
	return 0;
}
