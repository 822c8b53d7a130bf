/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firmware_files.h"

#include <fnmatch.h>
#include <unistd.h>

#include "common/file.h"
#include "common/text.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/inventory.h"
#include "hypervisor/qemu_process.h"

const char *const vrms_firmware_parts[] = {"nvram", "tpm", "tpm1.2"};

struct vrms_format vrms_firmware_path(const char *uuid, const char *nvram, const char *part)
{
	if (strcmp(part, "nvram") == 0) {
		return vrms_format("%s", fnmatch(VRMS_NVRAM_FOLDER "/*", nvram, FNM_PATHNAME) == 0
					     ? nvram
					     : "");
	}
	return vrms_format(VRMS_SWTPM_FOLDER "/%s/%s-00.permall", uuid,
			   strcmp(part, "tpm") == 0 ? "tpm2/tpm2" : "tpm1.2/tpm");
}

bool vrms_firmware_files_read(const char *xml, struct vrms_firmware_files *ret_files)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	struct vrms_domain_xml *domain VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;

	if (xml == NULL || vrms_domain_xml_parse(xml, strlen(xml), "", &domain, NULL) < 0 ||
	    domain->uuid[0] == '\0' || vrms_inventory_read(&inventory, xml, "", NULL, NULL) < 0) {
		return false;
	}
	const struct vrms_item *nvram = vrms_inventory_find(&inventory, VRMS_ITEM_NVRAM, NULL);
	const struct vrms_item *tpm = vrms_inventory_find(&inventory, VRMS_ITEM_TPM_STATE, NULL);

	memcpy(ret_files->id.name, domain->name, sizeof(ret_files->id.name));
	memcpy(ret_files->id.uuid, domain->uuid, sizeof(ret_files->id.uuid));
	ret_files->nvram = vrms_firmware_path("", nvram != NULL ? nvram->name : "", "nvram");
	ret_files->has_tpm = tpm != NULL && tpm->is_default;
	return ret_files->has_tpm || ret_files->nvram.text[0] != '\0';
}

bool vrms_firmware_files_load(const char *path, struct vrms_firmware_files *ret_files)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	return path != NULL &&
	       vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, NULL) == 0 &&
	       vrms_firmware_files_read(xml, ret_files);
}

/* libvirt replaces this file at each change of the domain's state (virDomainObjSave()).  It still
 * says "running" if QEMU has ended while libvirt is down. */
bool vrms_firmware_files_running(const char *name, struct vrms_firmware_files *ret_files)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s/%s.xml",
							     vrms_qemu_roots_system()->run, name);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text ?: "");
	const xmlNode *status = xmlDocGetRootElement(document);

	if (!vrms_xml_has(status, "state", "running") && !vrms_xml_has(status, "reason", "user")) {
		return false;
	}
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_xml_print(vrms_xml_child(status, "domain"), 0);

	return access(vrms_format("/proc/%s/stat", vrms_xml_get(status, "pid") ?: "0").text,
		      F_OK) == 0 &&
	       vrms_firmware_files_read(xml, ret_files);
}
