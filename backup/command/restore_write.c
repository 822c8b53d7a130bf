/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_write.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/command/restore_amend.h"
#include "backup/command/restore_cluster.h"
#include "backup/command/restore_update.h"
#include "backup/disk/space.h"
#include "cluster/firmware_state.h"
#include "common/array.h"
#include "common/file.h"
#include "common/units.h"
#include "hypervisor/records/overlay.h"
#include "lvm/group.h"

enum { THREADS = 4 };

static void note_loss(void *context, uint64_t offset, uint64_t bytes)
{
	struct vrms_restore_job *job = context;

	VRMS_CLI_SAY("lost: %" PRIu64 " bytes at %" PRIu64 " of %s, which are replaced by zeros\n",
		     bytes, offset, job->disk);
	job->lost_bytes += bytes;
}

/* Whether the disk is kept, and gets only the blocks that differ. */
static bool is_updated(const struct vrms_restore_place *place)
{
	return place->differences.bits != NULL;
}

static bool is_distant(const struct vrms_restore_job *job)
{
	return vrms_repository_store(job->request.repository)->is_distant;
}

static struct vrms_restore restore_of(struct vrms_restore_job *job,
				      struct vrms_restore_place *place)
{
	return (struct vrms_restore){
	    .repository = job->request.repository,
	    .part = place->part,
	    .target = &place->target,
	    .thread_count =
		job->request.cli->threads > 0 ? (unsigned int)job->request.cli->threads : THREADS,
	    .stop = job->request.cli->stop,
	    .lost = job->request.cli->salvage ? note_loss : NULL,
	    .lost_context = job,
	    .differences = is_updated(place) ? &place->differences : NULL,
	    .records_zeros = place->records_zeros,
	    .spool = place->has_spool ? &place->spool : NULL,
	};
}

static int write_disk(struct vrms_restore_job *job, struct vrms_restore_place *place,
		      struct vrms_error *error)
{
	struct vrms_restore restore = restore_of(job, place);

	job->disk = place->part->name;
	int rc = vrms_restore_open(&job->request, place, error);

	return rc < 0 ? rc : vrms_restore_run(&restore, error);
}

/* A disk that cannot be compared is written whole, for which check_targets() has not looked for
 * room. */
static int compare(struct vrms_restore_job *job, struct vrms_restore_place *place,
		   struct vrms_error *error)
{
	struct vrms_restore restore = restore_of(job, place);
	struct vrms_error why = {0};
	int rc = vrms_lv_is(place->path)
		     ? vrms_restore_volume_prepare(&job->request, place, &job->volumes, error)
		     : 0;

	if (rc < 0) {
		return rc;
	}
	rc = vrms_restore_compare(&job->request, &restore, place, &why);
	if (rc == 0 || rc == -ECANCELED || rc == -EBUSY) {
		return rc == 0 ? 0 : vrms_error_set(error, rc, "%s", why.text);
	}
	printf("%s is written whole: %s\n", place->part->name, why.text);
	return job->request.cli->force || place->is_direct
		   ? 0
		   : vrms_space_check(job->request.repository,
				      &(struct vrms_space_want){place->file, place->part}, 1,
				      error);
}

/* Writes the partial file, and goes on with one that an earlier restore has left. */
static int write_beside(struct vrms_restore_job *job, struct vrms_restore_place *place,
			struct vrms_error *error)
{
	place->is_resumed = vrms_restore_may_resume(&job->request, place);
	int rc = place->is_resumed ? compare(job, place, error) : 0;
	struct vrms_restore restore = restore_of(job, place);

	place->is_resumed = is_updated(place);
	if (rc == 0 && !job->request.cli->salvage) {
		rc = vrms_restore_spare_partial(&restore, place, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = place->is_resumed ? vrms_restore_update(&restore, place, error)
			       : write_disk(job, place, error);
	/* From now on it is a new file like any other. */
	vrms_differences_done(&place->differences);
	return rc;
}

/* Does all that is possible for a part without touching the old content. */
static int stage(struct vrms_restore_job *job, struct vrms_restore_place *place,
		 struct vrms_error *error)
{
	bool is_compared = vrms_restore_may_update(&job->request, place);
	int rc = is_compared ? compare(job, place, error) : 0;

	if (rc < 0) {
		return rc;
	}
	if (place->part->is_disk && !place->is_direct && !is_updated(place)) {
		return write_beside(job, place, error);
	}
	/* With --salvage, damage is no reason to stop.  Where no old content is left to be spared,
	 * a download goes straight to the disk, so that it can be resumed. */
	bool has_nothing_to_lose =
	    place->is_new_volume || vrms_restore_hold_has_changed(&job->hold, place);

	if (!job->request.cli->salvage && !(is_distant(job) && has_nothing_to_lose)) {
		rc = vrms_restore_read_ahead(restore_of(job, place), place, error);
	}
	if (rc < 0 || is_compared || !place->part->is_disk || !vrms_lv_is(place->path)) {
		return rc;
	}
	return vrms_restore_volume_prepare(&job->request, place, &job->volumes, error);
}

static int write_in_place(struct vrms_restore_job *job, struct vrms_restore_place *place,
			  struct vrms_error *error)
{
	struct vrms_restore restore = restore_of(job, place);

	if (is_updated(place)) {
		return vrms_restore_update(&restore, place, error);
	}
	return place->is_direct ? write_disk(job, place, error) : 0;
}

static int replace_disk(struct vrms_restore_job *job, struct vrms_restore_place *place,
			struct vrms_error *error)
{
	int rc = vrms_target_publish(&place->target, error);

	if (rc < 0) {
		return rc;
	}
	vrms_target_close(&place->target);
	vrms_cli_report_image(job->request.cli, place->part, place->path);
	if (!is_updated(place)) {
		printf("%s: %s to %s\n", place->part->name,
		       vrms_units_size(place->part->bytes).text, place->path);
	}
	return 0;
}

static int replace_file(const struct vrms_restore_job *job, const struct vrms_restore_place *place,
			struct vrms_error *error)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_restore_read(job->request.repository, place->part, &data, error);
	const struct vrms_known_vms *known = &job->request.restored_vm->known;
	struct vrms_firmware_files files;

	if (rc == 0 && known->count > 0 && vrms_firmware_files_read(known->rows[0].xml, &files)) {
		return vrms_firmware_restore(&files, place->file, data, place->part->bytes, error);
	}
	return rc < 0 ? rc : vrms_file_write(place->file, data, place->part->bytes, 0600, error);
}

/* What a VM had in its memory fits only the disks as they were: a guest that goes on with it would
 * destroy what is restored now. */
static int forget_memory(struct vrms_restore_job *job, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc = vrms_restore_forget_agents_memory(job->request.restored_vm, error);

	if (rc < 0 || !job->request.restored_vm->has_memory) {
		return rc;
	}
	rc = vrms_live_open(job->request.cli->connect, job->request.restored_vm->vm, &live, error);
	if (rc == 0) {
		rc = vrms_live_forget_memory(live, error);
	}
	if (rc == 0) {
		printf("the saved memory of '%s' is removed: it belongs to its old disks\n",
		       job->request.restored_vm->vm);
	}
	return rc;
}

/* A device shows no trace of a restore that begins and ends while a backup reads it.  Such a backup
 * fails at its end if it finds the record, so the restore waits for that end. */
static int outwait_backup(const struct vrms_restore_job *job, struct vrms_error *error)
{
	const struct vrms_cli *cli = job->request.cli;
	const struct vrms_lock_request request = {cli->repository, VRMS_LOCK_READER,
						  "a restore",     cli->lock_wait_ms,
						  cli->stop,       job->request.restored_vm->vm};
	struct vrms_lock *lock VRMS_CLEANUP(vrms_lock_releasep) = NULL;

	return is_distant(job) ? 0 : vrms_lock_take(&request, &lock, error);
}

/* Only the record protects a disk that keeps its name. */
static int refuse_unrecorded(const struct vrms_restore_job *job, struct vrms_error *error)
{
	const struct vrms_restored_vm *vm = job->request.restored_vm;

	if (!vm->lacks_libvirt || job->request.cli->force || job->hold.in_cib.text[0] != '\0' ||
	    access(vrms_format("/etc/libvirt/qemu/%s.xml", vm->vm).text, F_OK) < 0) {
		return 0;
	}
	return vrms_error_set(
	    error, -ENOTCONN,
	    "libvirt has VM '%s' and does not answer, so nothing would keep it from "
	    "starting half restored: start libvirt, or use --force",
	    vm->vm);
}

static int stage_all(struct vrms_restore_job *job, struct vrms_error *error)
{
	const struct vrms_restored_vm *vm = job->request.restored_vm;
	bool has_direct = false; /* that is the VM's */
	int rc = 0;

	VRMS_EACH_IN (place, job->places, job->place_count) {
		has_direct |= place->is_direct && job->changes_disks;
	}
	if (has_direct) {
		rc = refuse_unrecorded(job, error);
	}
	if (rc == 0 && has_direct) {
		rc = outwait_backup(job, error);
	}
	for (size_t i = 0; i < job->place_count && rc == 0; i++) {
		rc = stage(job, &job->places[i], error);
	}
	/* That may have taken hours, in which somebody may have started a VM.  QEMU's lock on a
	 * device does not reach other hosts. */
	if (rc == 0 && has_direct && job->hold.in_cib.text[0] != '\0') {
		rc = vrms_cluster_refuse_domain(vm->cluster, vm->vm, NULL, NULL, error);
	}
	VRMS_EACH_IN (place, job->places, job->place_count) {
		if (rc == 0 && place->part->is_disk && !is_updated(place)) {
			rc = vrms_restore_refuse_open(place, error);
		}
	}
	if (rc == 0) {
		rc = vrms_restore_check_growth(&job->request, job->places, job->place_count, error);
	}
	if (rc < 0 || !job->request.cli->define) {
		return rc;
	}
	return vrms_restored_vm_describe(job->request.restored_vm, &job->definition, &job->xml,
					 error);
}

static int replace_all(struct vrms_restore_job *job, struct vrms_error *error)
{
	int rc = job->changes_disks ? forget_memory(job, error) : 0;

	VRMS_EACH_IN (place, job->places, job->place_count) {
		if (rc == 0 && place->target.path != NULL) {
			rc = vrms_target_path_set_aside(place->target.path, !is_updated(place),
							error);
		}
	}
	for (size_t i = 0; i < job->place_count && rc == 0; i++) {
		rc = write_in_place(job, &job->places[i], error);
	}
	for (size_t i = 0; i < job->place_count && rc == 0; i++) {
		struct vrms_restore_place *place = &job->places[i];

		rc = place->part->is_disk ? replace_disk(job, place, error)
					  : replace_file(job, place, error);
		if (rc == 0) {
			vrms_overlay_forget(place->path);
		}
	}
	if (rc < 0 || !job->request.cli->define) {
		return rc;
	}
	rc = vrms_restored_vm_put_state(job->request.restored_vm, error);
	if (rc == 0) {
		printf("VM '%s' defined\n", job->request.restored_vm->vm);
	}
	return rc;
}

static int write_all(struct vrms_restore_job *job, struct vrms_error *error)
{
	bool is_held = job->hold.request != NULL;
	int rc = is_held ? vrms_restore_hold_begin(&job->hold, error) : 0;

	if (rc == 0) {
		rc = stage_all(job, error);
	}
	if (rc == 0 && is_held) {
		rc = vrms_restore_hold_change(&job->hold, job->xml, error);
	}
	if (rc == 0) {
		rc = replace_all(job, error);
	}
	if (rc == 0) {
		rc = vrms_restore_amend(&job->request, job->places, job->place_count, error);
	}
	if (rc == 0 && job->config != NULL && job->xml != NULL) {
		rc = vrms_restore_cluster_file(&job->request, job->xml, &job->definition,
					       &job->config, error);
	}
	return rc == 0 && is_held ? vrms_restore_hold_end(&job->hold, job->config, error) : rc;
}

int vrms_restore_write(struct vrms_restore_job *job, struct vrms_error *error)
{
	int rc = write_all(job, error);

	if (rc == 0) {
		return 0;
	}
	/* A download is worth keeping, unless it has filled the file system. */
	vrms_restore_leave_partial(job->places, job->place_count,
				   is_distant(job) && rc != -ENOSPC && rc != -EDQUOT);
	if (job->hold.request != NULL) {
		vrms_restore_hold_fail(&job->hold);
	}
	return rc;
}
