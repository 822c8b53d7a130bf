/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/take_live.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/disk/chain.h"
#include "backup/disk/image.h"
#include "backup/disk/nbd_server.h"
#include "backup/vm/drives.h"
#include "backup/vm/job_xml.h"
#include "backup/vm/live_base.h"
#include "backup/vm/job_note.h"
#include "backup/vm/live_guard.h"
#include "backup/vm/cleanup_job.h"
#include "common/clock.h"
#include "common/file.h"
#include "hypervisor/libvirt/backup_job.h"
#include "hypervisor/libvirt/block_copy.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "common/alloc.h"

enum {
	CONNECTIONS = 2,
	FORGOTTEN_MS = 5000,
	NAME_BYTES_MAX = 180, /* of a VM in the name of a scratch file */
	JOB_WAIT_MS = 60000,  /* for another tool's job, or another backup of ours */
	LOOK_MS = 500,
};

struct disk {
	struct vrms_image image; /* as far as its file can be looked at */
	char *chain;
	char bitmap[VRMS_TAKE_BITMAP_BYTES]; /* that begins now; "" none */
	struct vrms_plan_choice choice;
	struct vrms_source source;
	struct vrms_nbd_server *server; /* of a read-only disk */
};

struct run {
	const struct vrms_take_live *request;
	const struct vrms_domain_xml *vm;
	struct vrms_repository *repository;
	struct vrms_point_list points;
	struct vrms_live_bases *bases;
	struct disk *disks;
	struct vrms_job_xml_disk *rows;
	struct vrms_job_disk *job_disks;
	const char **scratches; /* paths, one per disk, ours to free */
	const char *consistency;
	char checkpoint[VRMS_TAKE_BITMAP_BYTES]; /* that begins with the job */
	char folder[64];                         /* made for the socket; "": libvirt's is used */
	int folder_lock;
	char socket[108];
	int note_fd;               /* holds the lock on the VM's note */
	struct vrms_job_note note; /* texts are borrowed */
	struct vrms_live_guard guard;
	int block_jobs_lock;
};

static void run_done(struct run *run)
{
	for (size_t i = 0; i < run->vm->drive_count; i++) {
		free((void *)(uintptr_t)run->scratches[i]);
		vrms_image_done(&run->disks[i].image);
		free(run->disks[i].chain);
	}
	free(run->scratches);
	free(run->bases);
	free(run->disks);
	free(run->rows);
	free(run->job_disks);
	vrms_closep(&run->folder_lock);
	vrms_closep(&run->note_fd);
	vrms_point_list_done(&run->points);
}

static int run_init(struct run *run, struct vrms_error *error)
{
	size_t count = run->vm->drive_count + 1;
	int rc = vrms_points_read(run->repository, run->request->take->vm, &run->points, error);

	run->bases = vrms_xcalloc(count, sizeof(*run->bases));
	run->disks = vrms_xcalloc(count, sizeof(*run->disks));
	run->rows = vrms_xcalloc(count, sizeof(*run->rows));
	run->job_disks = vrms_xcalloc(count, sizeof(*run->job_disks));
	run->scratches = vrms_xcalloc(count, sizeof(*run->scratches));
	return rc < 0 ? rc : vrms_take_name_bitmap(run->repository, run->checkpoint, error);
}

/* An image is asked itself whether it can keep a bitmap: those of QEMU before 1.1 cannot. */
static int look_at_image(const struct run *run, const struct vrms_domain_drive *drive,
			 struct disk *disk, struct vrms_error *error)
{
	bool is_local = drive->path[0] == '/';
	int rc = 0;

	disk->image.can_bitmap = strcmp(drive->format, "qcow2") == 0;
	if (is_local && (disk->image.can_bitmap || drive->is_readonly)) {
		rc = vrms_image_inspect(drive->path, drive->format, &disk->image, error);
	}
	if (rc == 0 && disk->image.below != NULL) {
		rc = vrms_drives_apply_chain(run->request->inventory, drive->target, &disk->image,
					     error);
	}
	disk->chain =
	    vrms_chain_describe(drive->path, disk->image.data_file,
				disk->image.below != NULL ? (const char *const *)disk->image.below
							  : (const char *const *)drive->below);
	disk->image.can_bitmap = disk->image.can_bitmap && !drive->is_readonly;
	return rc < 0 ? vrms_error_wrap(error, rc, "disk '%s'", drive->target) : 0;
}

static int plan_disk(struct run *run, size_t i, struct vrms_error *error)
{
	const struct vrms_domain_drive *wanted = &run->vm->drives[i];
	struct disk *disk = &run->disks[i];
	struct vrms_plan_choice *choice = &disk->choice;
	struct vrms_plan_disk plan = {
	    .name = wanted->target,
	    .bitmaps = run->bases[i].names,
	};
	int rc = vrms_live_disk_bytes(run->request->live, wanted->target, &plan.bytes, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "disk '%s'", wanted->target);
	}
	vrms_live_bases_clear(run->request->live, run->vm, &run->points, i, &disk->image,
			      run->repository);
	plan.no_bitmap = disk->image.can_bitmap ? NULL : "the image's format keeps no bitmap";
	plan.image = disk->chain;
	/* QEMU merges only bitmaps of one size (block/dirty-bitmap.c, bdrv_merge_dirty_bitmap()).
	 */
	plan.reads_whole_chain = !disk->image.has_mixed_sizes;
	vrms_plan_disk(run->points.points, run->points.count, vrms_take_mode(run->request->take),
		       &plan, choice);
	run->rows[i] = (struct vrms_job_xml_disk){
	    .target = wanted->target,
	    .scratch = run->scratches[i],
	    .is_taken = !wanted->is_readonly,
	    .base = choice->base != NULL ? choice->base->bitmap : NULL,
	};
	return 0;
}

/* Where QEMU can certainly write: beside the image, unless told otherwise.
 * The VM agent tells a scratch file from a snapshot by its name (agents/vm/disks/overlay.c). */
static void name_scratch(struct run *run, size_t i)
{
	const struct vrms_domain_drive *disk = &run->vm->drives[i];
	const char *slash = strrchr(disk->path, '/');
	int length = slash != NULL && slash > disk->path ? (int)(slash - disk->path) : 0;
	const char *folder = run->request->scratch_folder;

	if (folder == NULL && (length == 0 || strncmp(disk->path, "/dev/", 5) == 0 ||
			       vrms_image_is_uri(disk->path))) {
		folder = "/var/tmp";
	}
	char *scratch =
	    vrms_xasprintf("%.*s/.%s.%s.%s.scratch", folder != NULL ? (int)strlen(folder) : length,
			   folder != NULL ? folder : disk->path, run->checkpoint,
			   strlen(run->vm->name) <= NAME_BYTES_MAX ? run->vm->name : run->vm->uuid,
			   disk->target);

	run->scratches[i] = scratch;
	vrms_live_guard_clear_old(scratch);
}

static void say(const struct run *run, const char *text)
{
	if (run->request->note != NULL) {
		run->request->note(text);
	}
}

/* Of a VM whose libvirt has no folder for it on this host: one that QEMU's user may write to. */
static int make_folder(struct run *run, struct vrms_error *error)
{
	int rc = vrms_nbd_folder_make(run->folder, sizeof(run->folder), &run->folder_lock, error);

	if (rc < 0) {
		return rc;
	}
	snprintf(run->socket, sizeof(run->socket), "%s/" VRMS_BACKUP_JOB_SOCKET, run->folder);
	return 0;
}

/* libvirt names a VM's folder after 20 characters of its name, its AppArmor profile after 20 bytes
 * (virDomainDefGetShortName(), virt-aa-helper.c).  Where these differ the socket goes to the other
 * place that the profile allows, if it fits there.  Returns whether it did. */
static bool place_by_name(struct run *run, const char *own_folder)
{
	char folder[] = "/run/libvirt/XXXXXX";
	const char *short_name = strchr(strchr(strrchr(own_folder, '/'), '-') + 1, '-') + 1;
	struct stat status;

	if (strlen(short_name) <= 20 || stat(own_folder, &status) < 0 || mkdtemp(folder) == NULL) {
		return false;
	}
	strcpy(run->folder, folder);
	return chown(folder, status.st_uid, status.st_gid) == 0 &&
	       snprintf(run->socket, sizeof(run->socket), "%s/" VRMS_BACKUP_JOB_NAMED "%s", folder,
			run->vm->name) < (int)sizeof(run->socket);
}

/* QEMU makes the socket. */
static int place_socket(struct run *run, struct vrms_error *error)
{
	char folder[sizeof(run->socket) - sizeof("/" VRMS_BACKUP_JOB_SOCKET)];

	vrms_live_folder(run->request->live, folder, sizeof(folder));
	if (folder[0] == '\0') {
		return make_folder(run, error);
	}
	if (place_by_name(run, folder)) {
		return 0;
	}
	snprintf(run->socket, sizeof(run->socket), "%s/" VRMS_BACKUP_JOB_SOCKET, folder);
	unlink(run->socket);
	return 0;
}

/* Takes the VM's note, and puts right what a dead backup has left. */
static int take_note(struct run *run, struct vrms_error *error)
{
	struct vrms_job_note old VRMS_CLEANUP(vrms_job_note_done) = {0};
	int rc = vrms_job_note_lock(run->vm->uuid, JOB_WAIT_MS, &run->note_fd, error);

	if (rc == 0) {
		rc = vrms_job_note_read(run->note_fd, &old, error);
	}
	if (rc <= 0) {
		return rc;
	}
	say(run, "an earlier backup of the VM died: what it left is put right first");
	if (!old.has_begun) { /* a guest that is not frozen, or has no agent, refuses: as good */
		(void)!vrms_live_thaw(run->request->live, NULL);
	}
	rc = vrms_cleanup_job(&old, error);
	if (rc == 0) {
		vrms_job_note_clear(run->note_fd);
	}
	return rc;
}

/* While another job is under way libvirt would have us wait with the guest frozen. */
static int wait_for_turn(struct run *run, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, JOB_WAIT_MS);

	while (vrms_live_has_job(run->request->live)) {
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(
			    error, -EBUSY, "the VM has another job under way (virsh domjobinfo)");
		}
		if (run->request->take->stop != NULL && atomic_load(run->request->take->stop)) {
			return vrms_error_set(error, -ECANCELED, "stopped");
		}
		vrms_sleep_ms(LOOK_MS);
	}
	return 0;
}

static int start_guard(struct run *run, struct vrms_error *error)
{
	int rc;

	run->note = (struct vrms_job_note){
	    .uri = run->request->uri,
	    .vm = run->vm->uuid,
	    .checkpoint = run->checkpoint,
	    .socket = run->socket,
	    .scratches = run->scratches,
	    .scratch_count = run->vm->drive_count,
	};
	for (size_t i = 0; i < run->vm->drive_count; i++) {
		run->note.has_checkpoint =
		    run->note.has_checkpoint || run->disks[i].image.can_bitmap;
	}
	rc = vrms_job_note_write(run->note_fd, &run->note, error);
	return rc < 0 ? rc : vrms_live_guard_start(run->note_fd, &run->guard, error);
}

/* Whoever freezes a guest for a snapshot thaws it within seconds.  A guest that stays frozen was
 * left so by a backup that died, on this host or on the one that the VM came from. */
static int wait_thawed(const struct run *run, struct vrms_error *why)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, FORGOTTEN_MS);
	int rc;

	while ((rc = vrms_live_is_frozen(run->request->live, VRMS_FREEZE_WAIT_S, why)) > 0) {
		if (!vrms_deadline_pause(&deadline, LOOK_MS)) {
			say(run, "the guest was left frozen: it is thawed");
			return vrms_live_thaw(run->request->live, why);
		}
	}
	return rc;
}

/* libvirt makes the scratch files while the guest is frozen, and lets nobody thaw it meanwhile.
 * Storage that sleeps or stands still is waited for here instead; what fails, libvirt tells. */
static void wake_scratch(const struct run *run)
{
	for (size_t i = 0; i < run->vm->drive_count; i++) {
		int fd VRMS_CLEANUP(vrms_closep) =
		    open(run->scratches[i], O_WRONLY | O_CREAT | O_EXCL | O_DSYNC | O_CLOEXEC,
			 0600);

		if (fd >= 0) {
			(void)!write(fd, "", 1);
			unlink(run->scratches[i]);
		}
	}
}

/* What is frozen, and what the guard is to know of it.  Returns how many file systems. */
static int freeze(struct run *run, struct vrms_error *why)
{
	int frozen, rc = run->request->no_freeze ? vrms_error_set(why, -ECANCELED, "not asked for")
						 : wait_thawed(run, why);

	if (rc < 0) {
		return rc;
	}
	wake_scratch(run);
	vrms_live_guard_tell(&run->guard, VRMS_GUARD_ASKING);
	frozen = vrms_live_freeze(run->request->live, VRMS_FREEZE_WAIT_S, why);
	/* The agent has just answered: when it fails now, it may have frozen and died, or be late.
	 */
	vrms_live_guard_tell(&run->guard, frozen > 0   ? VRMS_GUARD_FROZEN
					  : frozen < 0 ? VRMS_GUARD_UNHEARD
						       : VRMS_GUARD_THAWED);
	return frozen;
}

/* Gives each disk a checkpoint of its own, because libvirt demands that a bitmap has the name of
 * its checkpoint (qemu_checkpoint.c, qemuCheckpointPrepare).  A job can create only one checkpoint,
 * which is the first disk's and is returned as XML.  The others are created now.  Their bitmaps
 * begin a moment early, which only makes the next backup read a little more. */
static int prepare_checkpoints(struct run *run, char **ret_xml, struct vrms_error *error)
{
	size_t number = 0;

	for (size_t i = 0; i < run->vm->drive_count; i++) {
		struct disk *disk = &run->disks[i];

		if (!disk->image.can_bitmap) {
			continue;
		}
		vrms_take_name_disk_bitmap(run->checkpoint, number, disk->bitmap);
		run->rows[i].has_bitmap = true;
		char *xml VRMS_CLEANUP(vrms_freep) =
		    vrms_job_xml_checkpoint(disk->bitmap, 0, run->rows, run->vm->drive_count);

		run->rows[i].has_bitmap = false;
		if (number++ == 0) {
			*ret_xml = VRMS_TAKE(xml);
			continue;
		}
		int rc = vrms_live_create_checkpoint(run->request->live, xml, 0, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "disk '%s'", run->rows[i].target);
		}
	}
	return 0;
}

/* Freezes around the job's start only.  What cannot be frozen is backed up all the same, and
 * marked for what it is. */
static int begin(struct run *run, struct vrms_error *error)
{
	struct vrms_live *live = run->request->live;
	char *backup VRMS_CLEANUP(vrms_freep) =
	    vrms_job_xml_backup(run->rows, run->vm->drive_count, run->socket);
	char *checkpoint VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why = {0};
	int frozen, thawed = 0;
	int rc = prepare_checkpoints(run, &checkpoint, error);

	if (rc < 0) {
		return rc;
	}
	frozen = freeze(run, &why);
	rc = vrms_live_begin(live, backup, checkpoint, error);
	if (frozen > 0) {
		/* 0: the guard was faster, and the job did not begin in time. */
		thawed = vrms_live_thaw(live, &why);
		vrms_live_guard_tell(&run->guard,
				     thawed >= 0 ? VRMS_GUARD_THAWED : VRMS_GUARD_UNHEARD);
	}
	if (rc == 0) {
		run->note.has_begun = true;
		vrms_live_guard_tell(&run->guard, VRMS_GUARD_BEGUN);
		rc = vrms_job_note_write(run->note_fd, &run->note, error);
	}
	run->consistency = frozen > 0 && thawed > 0 ? vrms_live_freeze_kind(live) : "crash";
	if (frozen <= 0 || thawed <= 0) {
		char text[sizeof(why.text) + 32];

		snprintf(text, sizeof(text), "only crash-consistent: %s",
			 why.text[0] != '\0' ? why.text
			 : frozen > 0        ? "the backup began too slowly for the guest to wait"
					     : "no file system was frozen");
		say(run, text);
	}
	return rc;
}

static int open_disk(struct run *run, size_t i, struct vrms_error *error)
{
	const struct vrms_domain_drive *wanted = &run->vm->drives[i];
	struct disk *disk = &run->disks[i];
	struct vrms_job_disk *job = &run->job_disks[i];
	struct vrms_nbd_options options = {
	    .socket = run->socket,
	    .export = wanted->target,
	    .connections = CONNECTIONS,
	    .dirty_bitmap =
		run->rows[i].base != NULL ? "qemu:dirty-bitmap:" VRMS_JOB_XML_EXPORT_BITMAP : NULL,
	};
	int rc;

	rc = wanted->is_readonly
		 ? vrms_image_open(&disk->image, NULL, &disk->source, &disk->server, error)
		 : vrms_source_nbd_open(&options, &disk->source, error);
	job->name = wanted->target;
	job->format = wanted->format;
	job->path = wanted->path;
	job->bitmap = disk->bitmap;
	job->image = disk->chain;
	job->reason = disk->choice.reason;
	job->mode = disk->choice.mode;
	job->base = disk->choice.base;
	job->base_point = disk->choice.base_point;
	job->source = &disk->source;
	return rc < 0 ? vrms_error_wrap(error, rc, "disk '%s'", wanted->target) : 0;
}

static int copy(struct run *run, struct vrms_point *ret_point, struct vrms_error *error)
{
	struct vrms_job job = {
	    .take = run->request->take,
	    .disks = run->job_disks,
	    .disk_count = run->vm->drive_count,
	    .consistency = run->consistency,
	    .checkpoint = run->checkpoint,
	};
	int rc = 0;

	for (size_t i = 0; i < run->vm->drive_count && rc == 0; i++) {
		rc = open_disk(run, i, error);
	}
	if (rc == 0) {
		rc = vrms_take_run(run->repository, job, &run->points, ret_point, error);
	}
	for (size_t i = 0; i < run->vm->drive_count; i++) {
		vrms_source_close(&run->disks[i].source);
		vrms_nbd_server_stop(run->disks[i].server);
	}
	return rc;
}

/* Of the VM nothing of the job stays.  Another connection: libvirt may have been restarted. */
static int undo(struct run *run, int rc, const struct vrms_point *point, struct vrms_error *error)
{
	struct vrms_live *live = run->request->live;
	int end_rc = vrms_live_reconnect(live, run->request->uri, run->vm->uuid, error);

	if (end_rc == -ENOENT) { /* the VM has ended or moved, and its job with it */
		return 0;
	}
	if (end_rc == 0) {
		end_rc = vrms_live_end(live, run->socket, error);
	}
	if (end_rc == 0) {
		end_rc = rc < 0 ? vrms_live_bases_withdraw(live, run->checkpoint, error)
				: vrms_live_bases_retire(live, run->vm, &run->points, run->bases,
							 point, error);
	}
	return end_rc;
}

/* The reads of a backup fail when somebody ends its job; who does so says it to libvirt alone. */
static int explain(const struct run *run, int rc, struct vrms_error *error)
{
	return run->note.has_begun && rc != -ECANCELED &&
		       !vrms_live_is_own_job(run->request->live, run->socket)
		   ? vrms_error_set(
			 error, rc,
			 "%.150s (the job is gone: the VM ended, or moved to another host, "
			 "which goes before a backup)",
			 error->text)
		   : rc;
}

/* The point is there or it is not. */
static int end(struct run *run, int rc, const struct vrms_point *point, struct vrms_error *error)
{
	struct vrms_error later = {0};
	int end_rc;

	if (rc < 0) {
		rc = explain(run, rc, error);
	}
	end_rc = run->note.has_begun
		     ? undo(run, rc, point, &later)
		     : vrms_live_bases_withdraw(run->request->live, run->checkpoint, &later);
	if (end_rc < 0 && rc == 0) {
		say(run, later.text); /* the point is good; the guard or the next run clears up */
		say(run, "the point is good; its bitmaps may be removed in the clean-up, and then "
			 "the next backup reads the disks in full and stores only changes");
	}
	if (vrms_block_jobs_release(vrms_live_domain(run->request->live), &run->block_jobs_lock,
				    &later) < 0) {
		say(run, later.text);
	}
	if (end_rc == 0 && run->socket[0] != '\0') {
		vrms_cleanup_job_files(&run->note);
		vrms_live_guard_tell(&run->guard, VRMS_GUARD_ENDED);
	}
	if (run->folder[0] != '\0') {
		rmdir(run->folder);
	}
	if (vrms_live_guard_end(&run->guard, end_rc == 0) && rc < 0) {
		return vrms_error_set(error, -ENOSPC,
				      "the space for scratch files runs out: the backup was given "
				      "up to spare the VM (--scratch DIR)");
	}
	return rc;
}

int vrms_take_live(struct vrms_repository *repository, const struct vrms_take_live *request,
		   struct vrms_point *ret_point, struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {
	    .request = request,
	    .vm = request->vm,
	    .repository = repository,
	    .consistency = "crash",
	    .folder_lock = -1,
	    .note_fd = -1,
	    .block_jobs_lock = -1,
	};
	int rc = run_init(&run, error);

	if (rc == 0) {
		rc = take_note(&run, error);
	}
	if (rc == 0) {
		rc = wait_for_turn(&run, error);
	}
	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < run.vm->drive_count && rc == 0; i++) {
		rc = look_at_image(&run, &run.vm->drives[i], &run.disks[i], error);
		if (rc == 0) {
			name_scratch(&run, i);
		}
	}
	if (rc == 0) {
		rc = place_socket(&run, error);
	}
	if (rc == 0) {
		rc = start_guard(&run, error);
	}
	if (rc == 0) { /* The guard starts the block jobs again if this process dies. */
		vrms_block_jobs_interrupt(vrms_live_domain(request->live), &run.block_jobs_lock);
		rc = vrms_block_copy_refuse_pivoting(vrms_live_domain(request->live), error);
	}
	if (rc == 0) {
		rc = vrms_live_bases_find(request->live, run.vm, &run.points, run.bases, error);
	}
	for (size_t i = 0; i < run.vm->drive_count && rc == 0; i++) {
		rc = plan_disk(&run, i, error);
	}
	if (rc == 0) {
		rc = begin(&run, error);
	}
	if (rc == 0) {
		rc = copy(&run, ret_point, error);
	}
	return end(&run, rc, ret_point, error);
}
