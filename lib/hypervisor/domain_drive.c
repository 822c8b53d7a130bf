/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/domain_drive.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/xml.h"
#include "common/xml_read.h"

bool vrms_domain_drive_is_raw_lun(const struct vrms_domain_drive *drive)
{
	return drive->device == VRMS_DRIVE_DISK && !drive->is_readonly &&
	       (drive->format[0] == '\0' || strcmp(drive->format, "raw") == 0) &&
	       (strcmp(drive->type, "block") == 0 ||
		strncmp(drive->path, "iscsi:", strlen("iscsi:")) == 0);
}

void vrms_domain_drive_done(struct vrms_domain_drive *drive)
{
	for (size_t i = 0; drive->below != NULL && drive->below[i] != NULL; i++) {
		free(drive->below[i]);
	}
	free(drive->below);
	free(drive->target);
	free(drive->type);
	free(drive->path);
	free(drive->format);
	free(drive->pool);
	free(drive->volume);
	memset(drive, 0, sizeof(*drive));
}

/* The network protocols, by libvirt's names, for which QEMU's tools accept a URI. */
static const struct {
	const char *protocol, *port;
	const char *suffix; /* appended to a name that has no '/' */
} networks[] = {
    {"nbd", "10809", ""},
    {"iscsi", "3260", "/0"},
};

static char *print_uri(const xmlNode *source, size_t row)
{
	const xmlNode *host = vrms_xml_child(source, "host");
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(source, "name");
	char *address VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(host, "name");
	char *port VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(host, "port");
	char *socket VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(host, "socket");
	const char *suffix;
	char *uri = NULL;
	int length;

	if (name == NULL || address == NULL || port == NULL || socket == NULL) {
		return NULL;
	}
	suffix = strchr(name, '/') == NULL ? networks[row].suffix : "";
	if (socket[0] != '\0') {
		length =
		    asprintf(&uri, "%s+unix:///%s?socket=%s", networks[row].protocol, name, socket);
	} else {
		bool is_ipv6 = strchr(address, ':') != NULL;

		length = asprintf(&uri, "%s://%s%s%s:%s/%s%s", networks[row].protocol,
				  is_ipv6 ? "[" : "", address, is_ipv6 ? "]" : "",
				  port[0] != '\0' ? port : networks[row].port, name, suffix);
	}
	return length < 0 ? NULL : uri;
}

/* Returns "" when a URI alone is not enough to open the disk: with other protocols, a password or
 * TLS. */
static char *network_uri(const xmlNode *source)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(networks); i++) {
		if (vrms_xml_has(source, "protocol", networks[i].protocol) &&
		    !vrms_xml_has(source, "tls", "yes") && vrms_xml_child(source, "auth") == NULL &&
		    vrms_xml_child(source, "encryption") == NULL) {
			return print_uri(source, i);
		}
	}
	return strdup("");
}

/* The node is a <disk> or a <backingStore>; both have a type and a <source> of the same form. */
static char *read_path(const xmlNode *node)
{
	const xmlNode *source = vrms_xml_child(node, "source");

	if (vrms_xml_has(node, "type", "network")) {
		return network_uri(source);
	}
	return vrms_xml_attribute(source, vrms_xml_has(node, "type", "block") ? "dev" : "file");
}

static int read_below(const xmlNode *node, char ***ret_paths)
{
	size_t count = 0;

	for (node = vrms_xml_child(node, "backingStore"); vrms_xml_child(node, "source") != NULL;
	     node = vrms_xml_child(node, "backingStore")) {
		if (VRMS_TRY_RESERVE(*ret_paths, count + 2) < 0) {
			return -ENOMEM;
		}
		char **paths = *ret_paths;

		paths[count] = read_path(node);
		paths[count + 1] = NULL;
		if (paths[count++] == NULL) {
			return -ENOMEM;
		}
	}
	return 0;
}

static enum vrms_drive_device read_device(const xmlNode *node)
{
	if (vrms_xml_has(node, "device", "lun")) {
		return VRMS_DRIVE_LUN;
	}
	return vrms_xml_has(node, "device", "cdrom") || vrms_xml_has(node, "device", "floppy")
		   ? VRMS_DRIVE_REMOVABLE
		   : VRMS_DRIVE_DISK;
}

int vrms_domain_drive_read(const xmlNode *node, struct vrms_domain_drive *drive)
{
	const xmlNode *source = vrms_xml_child(node, "source");

	*drive = (struct vrms_domain_drive){
	    .device = read_device(node),
	    .target = vrms_xml_attribute(vrms_xml_child(node, "target"), "dev"),
	    .type = vrms_xml_attribute(node, "type"),
	    .path = read_path(node),
	    .format = vrms_xml_attribute(vrms_xml_child(node, "driver"), "type"),
	    .pool = vrms_xml_attribute(source, "pool"),
	    .volume = vrms_xml_attribute(source, "volume"),
	    .has_source = source != NULL,
	    .is_readonly = vrms_xml_child(node, "readonly") != NULL,
	    .is_shareable = vrms_xml_child(node, "shareable") != NULL,
	    .is_transient = vrms_xml_child(node, "transient") != NULL,
	    .is_encrypted = vrms_xml_child(node, "encryption") != NULL ||
			    vrms_xml_child(source, "encryption") != NULL,
	};
	if (drive->target == NULL || drive->type == NULL || drive->path == NULL ||
	    drive->format == NULL || drive->pool == NULL || drive->volume == NULL) {
		return -ENOMEM;
	}
	return read_below(node, &drive->below);
}

char *vrms_domain_eject_cds(const char *text,
			    bool (*selects)(void *context, const struct vrms_domain_drive *drive),
			    void *context)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);
	bool has_disk = false, is_changed = false;

	VRMS_XML_FOR_EACH (disk, vrms_xml_child(xmlDocGetRootElement(document), "devices"),
			   "disk") {
		struct vrms_domain_drive drive VRMS_CLEANUP(vrms_domain_drive_done) = {0};
		xmlNode *source = vrms_xml_child(disk, "source");

		if (vrms_domain_drive_read(disk, &drive) < 0 ||
		    drive.device != VRMS_DRIVE_REMOVABLE) {
			has_disk = true;
		} else if (source != NULL &&
			   strcmp(vrms_xml_get(source, "startupPolicy") ?: "optional",
				  "optional") == 0 &&
			   strcmp(drive.type, "block") != 0 &&
			   (selects == NULL || selects(context, &drive))) {
			vrms_xml_remove(source);
			vrms_xml_remove(vrms_xml_child(disk, "backingStore"));
			is_changed = vrms_xml_set(disk, "type", "file");
		}
	}
	return has_disk && is_changed ? vrms_xml_print_document(document, 0) : NULL;
}
