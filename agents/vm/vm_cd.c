/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_cd.h"

#include <errno.h>
#include <unistd.h>

#include "common/log.h"
#include "common/xml.h"
#include "common/xml_read.h"

static bool is_missing(struct vrms_vm *vm, const struct vrms_domain_drive *drive)
{
	char path[PATH_MAX];

	if (!vrms_vm_find_drive(vm, drive, path)) {
		return drive->pool[0] != '\0';
	}
	return strcmp(drive->type, "block") != 0 && access(path, F_OK) < 0 && errno == ENOENT;
}

char *vrms_vm_spare_missing_cds(struct vrms_vm *vm, const char *text)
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
		} else if (vrms_xml_get(source, "startupPolicy") == NULL &&
			   is_missing(vm, &drive)) {
			vrms_log(LOG_WARNING, "%s: the image %s%s of drive %s is missing",
				 vrms_vm_name(vm), drive.path, drive.volume, drive.target);
			is_changed = vrms_xml_set(source, "startupPolicy", "optional");
		}
	}
	return has_disk && is_changed ? vrms_xml_print_document(document, 0) : NULL;
}
