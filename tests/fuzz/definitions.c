/* The targets for what VRMS reads out of a VM's own definition and out of libvirt's status file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "cli/domain/builder.h"
#include "cli/domain/hardware.h"
#include "cli/domain/pci.h"
#include "cluster/vm_fit.h"
#include "hypervisor/drift.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/records/restore_record.h"

/* The public functions would take a lock in libvirt's directory. */
#include "hypervisor/libvirt/block_jobs.c"

/* The parts are the definition, the running domain with its mark, and libvirt's definition. */
FUZZ(drift)
{
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {.host = "a",
								 .is_persistent = in->size % 2};

	drift.texts[VRMS_DRIFT_DEFINED] = fuzz_part(in);
	drift.texts[VRMS_DRIFT_LIVE] = in->text != NULL ? fuzz_part(in) : NULL;
	drift.texts[VRMS_DRIFT_LIBVIRT] = in->text != NULL ? fuzz_part(in) : NULL;
	if (!fuzz_ok(vrms_drift_compare(&drift, &fuzz_error))) {
		return;
	}
	char *mark VRMS_CLEANUP(vrms_freep) = vrms_drift_next_mark(&drift, in->size % 3 == 0);
	xmlDoc *parsed VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(mark);

	assert(mark == NULL || parsed != NULL);
	json_decref(vrms_drift_report(&drift));
	VRMS_EACH_PART (part, &drift) {
		vrms_drift_has_left(&drift, part);
	}
}

static void edit_definition(struct vrms_xml_edit *definition, bool is_back)
{
	const xmlNode *record = vrms_move_record_find(definition->root);

	assert(vrms_move_record_explain(record).text[0] != '\0');
	if (record != NULL) {
		vrms_xml_edit_end_move(definition, is_back);
	}
	fuzz_ok(vrms_hardware_undo_virtio(definition, &fuzz_error));
	fuzz_ok(vrms_xml_edit_resize(definition, 4096, 3, &fuzz_error));
	vrms_pci_place(definition, vrms_builder_add_card(definition, false));
	vrms_pci_place_all(definition);
	fuzz_ok(vrms_xml_edit_serialize(definition, &fuzz_error));
}

/* A definition with our records, and the content of the kernel's files about huge pages. */
FUZZ(definition)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_auto_t *taken = json_object();
	const char *xml = fuzz_part(in);
	char *restored VRMS_CLEANUP(vrms_freep) = vrms_restore_record_put(xml, NULL);

	fuzz_ok(vrms_restore_record_refuse("a", vrms_restore_record_find(xml).text, &fuzz_error));
	assert(vrms_restore_record_find(restored).text[0] == '\0');
	if (fuzz_ok(vrms_xml_edit_open(&definition, xml, "xml", &fuzz_error))) {
		fuzz_file_content = fuzz_part(in);
		fuzz_ok(vrms_fit_check_pages(getenv("FUZZ_SCRATCH"), definition.root, taken,
					     &fuzz_error));
		fuzz_file_content = NULL;
		edit_definition(&definition, in->size % 2);
	}
}

const char *__wrap_virDomainGetName(virDomainPtr domain)
{
	return "a";
}

int __wrap_virDomainGetBlockJobInfo(virDomainPtr domain, const char *disk,
				    virDomainBlockJobInfo *ret_info, unsigned flags)
{
	*ret_info = (virDomainBlockJobInfo){0};
	return 1;
}

static void ignore_error(void *context, virErrorPtr error)
{
}

/* libvirt's status file, or our note of the interrupted jobs.  Without a domain no job starts. */
FUZZ(domain_status)
{
	fuzz_file_content = in->text;
	xmlDoc *jobs[] = {list_jobs(NULL), read_note(NULL)};

	assert(virInitialize() == 0);
	virSetErrorFunc(NULL, ignore_error);
	for (size_t i = 0; i < VRMS_COUNT_OF(jobs); i++) {
		VRMS_XML_FOR_EACH (job, xmlDocGetRootElement(jobs[i]), "job") {
			assert(start_job(NULL, job) != NULL);
		}
		xmlFreeDoc(jobs[i]);
	}
	vrms_firmware_files_running("a", &(struct vrms_firmware_files){0});
}
