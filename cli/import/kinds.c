/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/kinds.h"

#include <assert.h>
#include <fnmatch.h>

#include "cli/import/image.h"
#include "cli/import/manifest.h"
#include "cli/vm/machine.h"
#include "common/file.h"

static const struct kind {
	const char *pattern;
	vrms_import_reader *read;
	const char *advice; /* for what cannot be read */
} kinds[] = {
    {"*.ova", vrms_import_read_ovf},
    {"*.ovf", vrms_import_read_ovf},
    {"*.vmx", vrms_import_read_vmx},
    {"*.vmtx", vrms_import_read_vmx},
    {"*.conf", vrms_import_read_proxmox},
    {"*.vma?(.zst|.gz|.lzo)",
     .advice = "a backup of Proxmox; unpack it there with \"vma extract\", and import its "
	       "qemu-server.conf with --disk KEY=FILE for each disk"},
    {"*.xva", .advice = "an export of XenServer or XCP-ng; unpack it with tar, join each disk with "
			"\"xva-img -p disk-export\", and import the image"},
    {"*.vmcx", .advice = "Hyper-V's binary description; import the VM's .vhdx instead"},
};

static const struct kind *find_kind(const char *word)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(kinds); i++) {
		if (fnmatch(kinds[i].pattern, word, FNM_CASEFOLD | FNM_EXTMATCH) == 0) {
			return &kinds[i];
		}
	}
	return NULL;
}

bool vrms_import_is_description(const char *word)
{
	return find_kind(word) != NULL;
}

/* An image from another hypervisor is unlikely to have virtio's drivers. */
int vrms_import_describe_image(struct vrms_import_job *job)
{
	const struct vrms_vm_options *options = vrms_vm_options(job->task);
	struct vrms_import_description *vm = &job->vm;
	const char *format = vrms_import_image_suffix(job->source) ?: "raw";
	struct vrms_error *error = job->task->error;
	bool is_foreign = format[0] == 'v' || vrms_machine_os_is(job->task, "win");

	vm->cpu_count = vm->disk_count = 1;
	vm->disks[0] =
	    (struct vrms_import_disk){.key = "disk1",
				      .bus = is_foreign ? VRMS_IMPORT_SATA : VRMS_IMPORT_VIRTIO};
	if (VRMS_IMPORT_COPY(vm->disks[0].file, job->source, error) < 0) {
		return -EINVAL;
	}
	for (size_t i = 0; i < options->nets.count; i++) {
		if (!vrms_import_is_plain_net(options->nets.rows[i])) {
			continue;
		}
		struct vrms_import_card *card = vrms_import_add_card(vm, error);

		if (card == NULL) {
			return -EINVAL;
		}
		*card = (struct vrms_import_card){"new", .model = is_foreign ? "e1000e" : "virtio",
						  .is_added = true};
		job->nets[vm->card_count - 1] = options->nets.rows[i];
	}
	if (options->memory.bytes == 0 || options->memory.is_added) {
		vrms_import_note_problem(
		    job, vrms_error_set(error, -EINVAL,
					"a disk image needs --memory for its VM, such as 4G"));
	}
	return vrms_import_finish(vm, job->source, error);
}

int vrms_import_describe(struct vrms_import_job *job, struct vrms_import_source *source,
			 json_t **ret_sums)
{
	const struct kind *kind = find_kind(job->source);
	char *own VRMS_CLEANUP(vrms_freep) = NULL;
	const char *text = NULL;
	size_t size = 0;

	assert(kind != NULL);
	if (kind->advice != NULL) {
		return vrms_error_set(job->task->error, -ENOTSUP, "%s is %s", job->source,
				      kind->advice);
	}
	int rc = strcmp(kind->pattern, "*.ova") == 0
		     ? vrms_import_source_read_ova(source, &text, &size)
		     : vrms_file_read(job->source, VRMS_IMPORT_TEXT_BYTES_MAX, &own, &size,
				      job->task->error);

	if (rc == 0 && kind->read == vrms_import_read_ovf) {
		*ret_sums = vrms_task_own(job->task, json_object());
		rc = vrms_import_manifest_read(source, *ret_sums);
	}
	if (rc < 0) {
		return rc;
	}
	return kind->read(text ?: own, size, job->source, &job->vm, job->task->error);
}
