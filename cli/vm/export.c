/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm export".  An OVA is a tar archive of the description, the manifest and the
 * disks, in this order (DSP0243 1.1.0, 5.3).  The description states the size of each disk's file,
 * so the disks are first converted into a directory beside the archive. */
#include <archive.h>
#include <archive_entry.h>
#include <ctype.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/domain/disk_guard.h"
#include "cli/domain/hardware.h"
#include "cli/domain/ovf_write.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/commands.h"
#include "cli/vm/disks.h"
#include "cli/vm/sync.h"
#include "cli/vm/users.h"
#include "cli/volume/volumes.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/hex.h"
#include "lvm/domain.h"

enum { STEM_BYTES = 64, CHUNK_BYTES = 1 << 20 };
#define USTAR_BYTES_MAX ((UINT64_C(1) << 33) - 1)

typedef struct archive archive;
typedef struct archive_entry archive_entry;
VRMS_DEFINE_CLEANUP(archive *, archive_write_free);
VRMS_DEFINE_CLEANUP(archive_entry *, archive_entry_free);
VRMS_DEFINE_CLEANUP(EVP_MD_CTX *, EVP_MD_CTX_free);

struct export_job {
	struct vrms_task *task;
	struct vrms_managed_vm *vm;
	struct vrms_xml_edit definition;
	const char *ova, *directory;
	char stem[STEM_BYTES]; /* begins the names in the archive */
	struct vrms_ovf_disk disks[VRMS_OVF_DISKS_MAX];
	const char *sources[VRMS_OVF_DISKS_MAX], *formats[VRMS_OVF_DISKS_MAX];
	size_t disk_count;
	uint64_t calls; /* vrms_managed_vm_sum_calls() before the copy */
};

static void export_done(struct export_job *job)
{
	vrms_xml_edit_done(&job->definition);
}

static const char *in_directory(const struct export_job *job, const char *name)
{
	return vrms_task_text(job->task, "%s/%s", job->directory, name);
}

/* ---- checks */

/* A name in the archive is also a URL in the description, so it has only characters that need no
 * escaping. */
static void choose_stem(struct export_job *job)
{
	snprintf(job->stem, sizeof(job->stem), "%.*s", STEM_BYTES - 1,
		 job->definition.domain->name);
	for (char *at = job->stem; *at != '\0'; at++) {
		if (!isascii(*at) || (!isalnum(*at) && (*at != '-' || at == job->stem))) {
			*at = '_';
		}
	}
}

static int plan_disk(struct export_job *job, const xmlNode *element, const json_t *items)
{
	struct vrms_task *task = job->task;
	const struct vrms_domain_drive *drive = job->definition.domain->drives;
	size_t i = job->disk_count;

	for (const xmlNode *at = vrms_xml_child(element->parent, "disk"); at != element;
	     at = vrms_xml_next(at, "disk")) {
		drive++;
	}
	const char *path = vrms_disks_path(items, drive);

	if (drive->is_shareable || !drive->has_source) {
		VRMS_SAY(task, "the disk %s is shared or empty, and is left out", drive->target);
		return 0;
	}
	if (drive->is_encrypted || path[0] == '\0' || i == VRMS_OVF_DISKS_MAX) {
		return vrms_error_set(task->error, -ENOTSUP, "the disk %s cannot be exported: %s",
				      drive->target,
				      drive->is_encrypted ? "it is encrypted"
				      : path[0] == '\0'   ? "qemu-img cannot open its source"
							  : "one controller has no more ports");
	}
	job->sources[i] = path;
	job->formats[i] = vrms_disks_format(drive);
	job->disks[i].element = element;
	job->disks[i].file = vrms_task_text(task, "%s-disk%zu.vmdk", job->stem, i + 1);
	job->disk_count++;
	return vrms_disks_check_chain(task, items, drive);
}

static int plan(struct export_job *job)
{
	struct vrms_task *task = job->task;
	json_t *items = NULL;
	int rc = vrms_vm_sync_read(task, job->vm, &job->definition);

	if (rc == 0) {
		rc = vrms_unfinished_refuse(task, job->vm, &job->definition);
	}
	if (rc < 0) {
		return rc;
	}
	choose_stem(job);
	rc = vrms_users_list_items(task, job->definition.text, &items);
	VRMS_EACH_HARD_DISK (disk, job->definition.devices) {
		if (rc == 0) {
			rc = plan_disk(job, disk, items);
		}
	}
	if (vrms_hardware_is_uefi(job->definition.root)) {
		VRMS_SAY(task, "the UEFI variables are not exported");
	}
	if (job->definition.domain->has_tpm) {
		VRMS_SAY(task, "the TPM is not exported: a guest that keeps a disk key in it will "
			       "ask for its recovery key");
	}
	return rc;
}

static int check_off(struct export_job *job)
{
	int rc = vrms_managed_vm_refresh(job->task, job->vm);
	int resource = vrms_managed_vm_resource(job->task, job->vm);

	if (rc < 0 || (vrms_managed_vm_is(job->vm, "stopped") &&
		       (resource < 0 || vrms_cib_is_stopped(job->task->cib, resource)))) {
		return rc;
	}
	return vrms_error_set(job->task->error, -EBUSY,
			      "%s is not stopped: stop it, or export a copy that \"vrms vm clone "
			      "--running --no-start\" has made",
			      job->vm->name);
}

/* ---- the members */

static int convert(struct export_job *job, size_t i)
{
	struct vrms_task *task = job->task;
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *to = in_directory(job, job->disks[i].file);
	struct statvfs room;
	struct stat status;
	int rc = vrms_lv_use_image(&use, job->sources[i], job->formats[i], task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_task_spawn(task,
			     VRMS_ARGV("qemu-img", "convert", isatty(STDOUT_FILENO) ? "-p" : "-q",
				       "-T", vrms_disks_cache_mode(job->sources[i]), "-f",
				       job->formats[i], "-O", "vmdk", "-o",
				       "subformat=streamOptimized,adapter_type=lsilogic",
				       job->sources[i], to));
	/* qemu-img reports each failed write of a compressed VMDK as "Invalid argument". */
	if (rc < 0) {
		if (statvfs(job->directory, &room) == 0 &&
		    room.f_bavail * room.f_frsize < CHUNK_BYTES) {
			return vrms_error_errno(task->error, -ENOSPC, "%s", job->ova);
		}
		return rc;
	}
	if (stat(to, &status) < 0) {
		return vrms_error_errno(task->error, -errno, "%s", to);
	}
	job->disks[i].file_bytes = (uint64_t)status.st_size;
	return vrms_volumes_disk_bytes(task, to, "vmdk", &job->disks[i].capacity_bytes);
}

/* Reads a member, and passes it to the digest or to the archive. */
static int pour(struct export_job *job, const char *name, EVP_MD_CTX *digest, archive *tar)
{
	struct vrms_task *task = job->task;
	char *chunk VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(CHUNK_BYTES, 1);
	int fd VRMS_CLEANUP(vrms_closep) = open(in_directory(job, name), O_RDONLY | O_CLOEXEC);
	ssize_t got = -1;

	vrms_task_progress(task, "%s %s", tar != NULL ? "packing" : "summing", name);
	while (fd >= 0 && (got = read(fd, chunk, CHUNK_BYTES)) > 0) {
		if (vrms_task_sleep(task, 0) < 0) {
			return -EINTR;
		}
		if (tar != NULL ? archive_write_data(tar, chunk, (size_t)got) != got
				: EVP_DigestUpdate(digest, chunk, (size_t)got) != 1) {
			return vrms_error_errno(task->error,
						tar != NULL ? -archive_errno(tar) : -EIO, "%s",
						job->ova);
		}
	}
	if (got < 0) {
		return vrms_error_errno(task->error, -errno, "%s", in_directory(job, name));
	}
	return 0;
}

static int add_sum(struct export_job *job, const char *name, char **manifest)
{
	EVP_MD_CTX *digest VRMS_CLEANUP(EVP_MD_CTX_freep) = VRMS_ALLOCATED(EVP_MD_CTX_new());
	unsigned char sum[EVP_MAX_MD_SIZE];
	char digits[2 * EVP_MAX_MD_SIZE + 1] = "";
	unsigned int size = 0;

	if (EVP_DigestInit_ex(digest, EVP_sha256(), NULL) != 1) {
		return vrms_error_set(job->task->error, -ENOSYS, "OpenSSL has no SHA256");
	}
	int rc = pour(job, name, digest, NULL);

	EVP_DigestFinal_ex(digest, sum, &size);
	vrms_hex_print(sum, size, digits);
	vrms_xappendf(manifest, "SHA256(%s)= %s\n", name, digits);
	return rc;
}

static int write_texts(struct export_job *job, const char *ovf_name, const char *manifest_name)
{
	char *ovf VRMS_CLEANUP(vrms_freep) =
	    vrms_ovf_write(&job->definition, job->disks, job->disk_count);
	char *manifest VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_file_write_text(in_directory(job, ovf_name), ovf, 0600, job->task->error);

	for (size_t i = 0; rc == 0 && i <= job->disk_count; i++) {
		rc = add_sum(job, i == 0 ? ovf_name : job->disks[i - 1].file, &manifest);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_file_write_text(in_directory(job, manifest_name), manifest, 0600,
				    job->task->error);
}

/* ---- the archive */

/* Each member is deleted once it is packed, so that only one disk at a time takes room twice. */
static int pack_member(struct export_job *job, archive *tar, const char *name)
{
	archive_entry *entry VRMS_CLEANUP(archive_entry_freep) =
	    VRMS_ALLOCATED(archive_entry_new());
	const char *path = in_directory(job, name);
	struct stat status;

	if (stat(path, &status) < 0) {
		return vrms_error_errno(job->task->error, -errno, "%s", path);
	}
	archive_entry_set_pathname(entry, name);
	archive_entry_set_mode(entry, AE_IFREG | 0644);
	archive_entry_set_size(entry, status.st_size);
	archive_entry_set_mtime(entry, status.st_mtime, 0);
	if (archive_write_header(tar, entry) != ARCHIVE_OK) {
		return vrms_error_set(job->task->error, -EIO, "%s: %s", job->ova,
				      archive_error_string(tar));
	}
	int rc = pour(job, name, NULL, tar);

	unlink(path);
	return rc;
}

/* The specification demands ustar, whose files end below 8 GiB.  VirtualBox does not join the
 * chunks that the specification offers for larger ones, so they get GNU tar's longer size field. */
static int pack(struct export_job *job, const char *const *texts, int fd)
{
	archive *tar VRMS_CLEANUP(archive_write_freep) = VRMS_ALLOCATED(archive_write_new());
	int format = ARCHIVE_FORMAT_TAR_USTAR, rc = 0;

	for (size_t i = 0; i < job->disk_count; i++) {
		if (job->disks[i].file_bytes > USTAR_BYTES_MAX) {
			format = ARCHIVE_FORMAT_TAR_GNUTAR;
		}
	}
	if (archive_write_set_format(tar, format) != ARCHIVE_OK ||
	    archive_write_open_fd(tar, fd) != ARCHIVE_OK) {
		return vrms_error_set(job->task->error, -EIO, "%s: %s", job->ova,
				      archive_error_string(tar));
	}
	for (size_t i = 0; rc == 0 && i < 2 + job->disk_count; i++) {
		rc = pack_member(job, tar, i < 2 ? texts[i] : job->disks[i - 2].file);
	}
	if (rc < 0) {
		archive_write_fail(tar); /* Closing would fill the rest of the member with zeros. */
		return rc;
	}
	if (archive_write_close(tar) != ARCHIVE_OK || fsync(fd) < 0) {
		return vrms_error_errno(job->task->error, -errno, "%s", job->ova);
	}
	return 0;
}

static int remove_tree(struct vrms_task *task, const char *path, const char *unused)
{
	(void)unused;
	return vrms_task_call(task, VRMS_ARGV("rm", "-r", "--", path));
}

static int write_archive(struct export_job *job)
{
	struct vrms_task *task = job->task;
	const char *const texts[] = {vrms_task_text(task, "%s.ovf", job->stem),
				     vrms_task_text(task, "%s.mf", job->stem)};
	const char *whole = in_directory(job, "archive");
	int rc = write_texts(job, texts[0], texts[1]);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(whole, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0) {
		return vrms_error_errno(task->error, -errno, "%s", whole);
	}
	rc = pack(job, texts, fd);
	if (rc < 0) {
		return rc;
	}
	/* The name is taken first, so that a file that has appeared meanwhile is not replaced. */
	int taken VRMS_CLEANUP(vrms_closep) =
	    open(job->ova, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (taken < 0) {
		return vrms_error_errno(task->error, -errno, "%s", job->ova);
	}
	return vrms_file_rename(whole, job->ova, task->error);
}

static int write_ova(struct export_job *job)
{
	struct vrms_task *task = job->task;
	char *directory = vrms_task_adopt(task, vrms_xasprintf("%s.part-XXXXXX", job->ova));
	int rc = check_off(job);

	if (rc < 0) {
		return rc;
	}
	vrms_interrupt_defer();
	if (mkdtemp(directory) == NULL) {
		return vrms_error_errno(task->error, -errno, "%s", job->ova);
	}
	job->directory = directory;
	vrms_task_push_undo(task, remove_tree, directory, NULL, "rm -r %s",
			    vrms_task_quote(task, directory));
	for (size_t i = 0; rc == 0 && i < job->disk_count; i++) {
		rc = convert(job, i);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_stayed_off(task, job->vm, job->calls);
	if (rc < 0) {
		return rc;
	}
	rc = write_archive(job);
	return rc < 0 ? rc : remove_tree(task, directory, NULL);
}

/* QEMU's locks do not reach other hosts.  So the resource is held, which keeps Pacemaker from
 * starting the VM while its disks are read. */
static int write_held(struct export_job *job)
{
	int rc = vrms_managed_vm_check_managed(job->task, job->vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_commit_one(job->task, VRMS_DELTA_HOLD, job->vm->id);
	return rc < 0 ? rc : vrms_commit_release(job->task, job->vm->id, write_ova(job));
}

int vrms_work_export(struct vrms_task *task)
{
	struct export_job job VRMS_CLEANUP(
	    export_done) = {.task = task, .ova = vrms_task_path(task, vrms_vm_options(task)->ova)};
	struct stat status;

	if (job.ova == NULL) {
		return vrms_error_set(task->error, -EINVAL, "--ova FILE is missing");
	}
	if (lstat(job.ova, &status) == 0) {
		return vrms_error_set(task->error, -EEXIST, "%s exists already", job.ova);
	}
	int rc = vrms_managed_vm_open(task, &job.vm);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_check_disks(task, job.vm);
	if (rc < 0) {
		return rc;
	}
	job.calls = vrms_managed_vm_sum_calls(task, job.vm);
	rc = check_off(&job);
	if (rc < 0) {
		return rc;
	}
	rc = plan(&job);
	if (rc < 0) {
		return rc;
	}
	rc = job.vm->id != NULL ? write_held(&job) : write_ova(&job);
	if (rc == 0) {
		vrms_managed_vm_report(task, job.vm,
				       vrms_task_text(task, "is exported to %s", job.ova));
	}
	return rc;
}
