/* The XML of a domain from another libvirt host.  No disk of the new definition has a source.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>

#include "cli/import/libvirt_xml.h"
#include "common/alloc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(strndup((const char *)data, size));
	struct vrms_import_description *vm = vrms_xcalloc(1, sizeof(*vm));
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	struct vrms_import_domain domain = {0};
	struct vrms_error error = {0};

	if (vrms_import_read_domain(text, "fuzz.xml", &domain, vm, &definition, &error) == 0) {
		for (size_t i = 0; i < definition.domain->drive_count; i++) {
			assert(!definition.domain->drives[i].has_source);
		}
		for (size_t i = 0; i < vm->disk_count; i++) {
			assert(strchr(vm->disks[i].key, '/') == NULL);
			assert(strchr(vm->disks[i].file, '/') == NULL);
		}
	}
	vrms_xml_edit_done(&domain.foreign);
	free(vm);
	return 0;
}
