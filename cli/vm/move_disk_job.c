/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_disk_job.h"

#include <fcntl.h>
#include <libvirt/virterror.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/domain/hosts.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/users.h"
#include "cluster/gather.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/host.h"
#include "common/parse.h"
#include "common/progress.h"
#include "common/word_list.h"
#include "hypervisor/block_jobs.h"
#include "hypervisor/drift.h"
#include "hypervisor/drift_libvirt.h"
#include "hypervisor/image_header.h"
#include "hypervisor/libvirt_connect.h"
#include "hypervisor/move_record.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "pacemaker/cib_definition.h"

enum { RETRY_MS = 5000, WAIT_MS = 1000, SAMPLE_MS = 1000, RUN_MS = 60000, LIMIT_S = 15 * 60 };
enum { NO_MOVE = 1 }; /* a result of take_step() */

VRMS_DEFINE_CLEANUP(virConnectPtr, virConnectClose);
VRMS_DEFINE_CLEANUP(virDomainPtr, virDomainFree);

/* ---- the definition */

int vrms_move_disk_store(struct vrms_task *task, const struct vrms_managed_vm *vm,
			 struct vrms_xml_edit *definition)
{
	const char *old = vrms_task_text(task, "%s", definition->text);
	int rc = vrms_xml_edit_serialize(definition, task->error);

	return rc < 0 ? rc : vrms_config_commit(task, vm, definition->text, old);
}

int vrms_move_disk_conclude(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    struct vrms_xml_edit *definition, bool is_back)
{
	xmlNode *record = vrms_move_record_find(definition->root);

	vrms_xml_edit_end_move(definition, is_back);
	vrms_xml_set(record, "phase", "end");
	if (is_back) {
		vrms_xml_set(record, "delete", vrms_xml_get(record, "to"));
	} else if (vrms_xml_get(record, "delete") == NULL) {
		vrms_xml_remove(record);
	}
	return vrms_move_disk_store(task, vm, definition);
}

/* The header's nb_snapshots is at byte 60 (QEMU's docs/interop/qcow2.txt). */
static int check_no_snapshots(const char *path, struct vrms_error *error)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	uint8_t head[64] = {0};
	int rc = vrms_lv_use_image(&use, path, "raw", error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || read(fd, head, sizeof(head)) < 0) {
		return vrms_error_errno(error, -errno, "it cannot be read");
	}
	if (vrms_text_is(vrms_image_header_recognize(head, sizeof(head)), "qcow2") &&
	    vrms_be_get(head + 60, 4) > 0) {
		return vrms_error_set(error, -ENOTEMPTY, "its internal snapshots have not moved");
	}
	return 0;
}

bool vrms_move_disk_may_delete(struct vrms_task *task, const char *path)
{
	json_auto_t *paths = json_pack("[s]", path);
	struct stat status = {.st_mode = S_IFREG};

	if (!vrms_lv_is(path) && lstat(path, &status) < 0 && errno == ENOENT) {
		return false;
	}
	const struct vrms_users users = vrms_users_of_paths(task, paths, "");
	const char *unknown = users.unknown ?: users.silent;

	if (!S_ISREG(status.st_mode)) {
		VRMS_SAY(task, "%s stays: it is neither a plain file nor a volume", path);
	} else if (vrms_field_has(users.of_path, path)) {
		VRMS_SAY(task, "%s stays: %s uses it", path, vrms_field_text(users.of_path, path));
	} else if (unknown != NULL) {
		VRMS_SAY(task, "%s stays: it is not known which disks %s uses", path, unknown);
	} else {
		int rc = check_no_snapshots(path, task->error);

		if (rc < 0 && rc != -ENOENT) { /* vrmsd may have deleted the volume already. */
			VRMS_SAY(task, "%s stays: %s", path, task->error->text);
		}
		return rc == 0;
	}
	return false;
}

void vrms_move_disk_delete(struct vrms_task *task, const char *path)
{
	json_auto_t *paths = json_pack("[s]", path);

	if (vrms_move_disk_may_delete(task, path) && vrms_disks_delete(task, paths) < 0) {
		VRMS_SAY(task, "%s", task->error->text);
	}
}

int vrms_move_disk_end(struct vrms_task *task, const struct vrms_managed_vm *vm,
		       struct vrms_xml_edit *definition)
{
	xmlNode *record = vrms_move_record_find(definition->root);

	if (record == NULL) {
		return 0;
	}
	if (vrms_xml_has(record, "phase", "end") && vrms_xml_get(record, "delete") != NULL) {
		vrms_move_disk_delete(task, vrms_xml_get(record, "delete"));
	}
	vrms_xml_remove(record);
	return vrms_move_disk_store(task, vm, definition);
}

/* ---- the running domain */

struct step {
	struct vrms_task *task;
	struct vrms_managed_vm *vm;
	json_t *progress;
	virDomainPtr domain;
	int lock; /* of hypervisor/block_jobs.h */
	struct vrms_xml_edit definition;
	xmlNode *record;
	const char *target;
	const xmlNode *live; /* the running domain's <disk> */
	unsigned long rate;
	bool is_back;
};

static void step_done(struct step *step)
{
	vrms_block_jobs_unlock(&step->lock);
	vrms_xml_edit_done(&step->definition);
	virDomainFreep(&step->domain);
}

static int check_libvirt(const struct step *step, bool is_done)
{
	if (!is_done) {
		return vrms_error_set(step->task->error, -EIO, "libvirt: %s",
				      virGetLastErrorMessage());
	}
	return 0;
}

static void report(const struct step *step, const char *state)
{
	json_object_set_new(step->progress, "text",
			    vrms_json_message("%s: %s", vrms_move_record_explain(step->record).text,
					      state));
}

/* An image is a <disk> or a <backingStore>. */
static const char *name_of(const xmlNode *image)
{
	return vrms_block_jobs_path(image)
		   ?: vrms_xml_get(vrms_xml_child(image, "source"), "volume");
}

/* Returns -EBUSY while a new version of the definition would disturb Pacemaker. */
static int check_calm(const struct step *step)
{
	struct vrms_task *task = step->task;
	int rc = step->vm->id == NULL ? 0 : vrms_managed_vm_refresh(task, step->vm);

	if (rc == 0 && step->vm->id != NULL &&
	    (!vrms_managed_vm_is(step->vm, "running") ||
	     strcasecmp(step->vm->host, vrms_hosts_here(task)) != 0 ||
	     vrms_cib_definition_disturbs_migration(task->cib))) {
		return vrms_error_set(task->error, -EBUSY, "waiting for an operation of Pacemaker");
	}
	return rc;
}

/* The process that has stored the definition may have died before the CIB got its version. */
static int confirm_definition(const struct step *step)
{
	return vrms_config_commit(step->task, step->vm, step->definition.text,
				  step->definition.text);
}

/* Resumes a guest that pivot() has paused. */
static int resume(const struct step *step)
{
	int state = 0;

	return check_libvirt(step, vrms_xml_get(step->record, "resume") == NULL ||
				       (virDomainGetState(step->domain, &state, NULL, 0) == 0 &&
					state != VIR_DOMAIN_PAUSED) ||
				       virDomainResume(step->domain) == 0);
}

static int conclude(struct step *step, const xmlNode *image, bool is_back)
{
	const char *from = vrms_xml_get(step->record, "from");
	int rc = vrms_block_jobs_flush(step->domain, image, step->task->error);

	if (rc < 0) {
		return rc;
	}
	if (!is_back && vrms_lv_is(from)) {
		(void)!vrms_lv_unmap(from, VRMS_LV_UNMAP_MS, NULL); /* A mapping does no harm. */
	}
	rc = vrms_move_disk_conclude(step->task, step->vm, &step->definition, is_back);
	step->record = vrms_move_record_find(step->definition.root);
	return rc < 0 ? rc : resume(step);
}

/* The guest's first write to the old image outdates the overlay.  So the guest is paused until the
 * definition has changed, and both images are right if the host dies meanwhile. */
static int pivot(struct step *step)
{
	int state = 0, rc = check_calm(step);

	if (rc == 0) {
		rc = check_libvirt(step, virDomainGetState(step->domain, &state, NULL, 0) == 0);
	}
	if (rc == 0 && state == VIR_DOMAIN_RUNNING) {
		vrms_xml_set(step->record, "resume", "yes");
		rc = vrms_move_disk_store(step->task, step->vm, &step->definition);
	}
	if (rc < 0) {
		return rc;
	}
	if (virDomainSuspend(step->domain) < 0 ||
	    virDomainBlockJobAbort(step->domain, step->target, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT) <
		0) {
		return check_libvirt(step, false);
	}
	return conclude(step, vrms_xml_child(step->live, "backingStore"), true);
}

static bool is_paused(const struct step *step)
{
	return vrms_xml_get(step->record, "paused") != NULL ||
	       vrms_field_true(step->progress, "paused");
}

/* libvirt tells why a job has failed only in its log. */
static int start_job(const struct step *step)
{
	if (is_paused(step)) {
		report(step, "paused");
		return 0;
	}
	if (vrms_now_ms() < vrms_field_int(step->progress, "start_ms")) {
		return 0;
	}
	report(step, vrms_field_int(step->progress, "tries") == 0
			 ? "the copy begins"
			 : "the copy has broken off; the storage may be full or failing");
	vrms_field_add(step->progress, "tries", 1);
	vrms_field_set_int(step->progress, "first_bytes", 0);
	vrms_field_set_int(step->progress, "start_ms", vrms_now_ms() + RETRY_MS);
	if (step->is_back) {
		const unsigned int flags = VIR_DOMAIN_BLOCK_COMMIT_ACTIVE |
					   VIR_DOMAIN_BLOCK_COMMIT_SHALLOW |
					   VIR_DOMAIN_BLOCK_COMMIT_BANDWIDTH_BYTES;

		return check_libvirt(step, virDomainBlockCommit(step->domain, step->target, NULL,
								NULL, step->rate, flags) == 0);
	}
	return check_libvirt(step, virDomainBlockPull(step->domain, step->target, step->rate,
						      VIR_DOMAIN_BLOCK_PULL_BANDWIDTH_BYTES) == 0);
}

/* The speed is a moving average, because a job skips holes and what has been copied before. */
static void measure(const struct step *step, const virDomainBlockJobInfo *job)
{
	json_t *progress = step->progress;
	json_int_t now_ms = vrms_now_ms(), last_ms = vrms_field_int(progress, "sample_ms"),
		   bytes = (json_int_t)job->cur - vrms_field_int(progress, "done_bytes");
	char text[80];

	if (now_ms - last_ms < SAMPLE_MS || bytes == 0) {
		return;
	}
	if (last_ms > 0 && bytes > 0) {
		double speed = (double)bytes / (double)(now_ms - last_ms);

		speed = (speed + 3 * (vrms_field_real(progress, "bytes_per_ms") ?: speed)) / 4;
		json_object_set_new(progress, "bytes_per_ms", json_real(speed));
		vrms_field_set_int(progress, "tries", 0);
		vrms_progress_print(job->cur, job->end, (int64_t)((double)job->cur / speed), text);
		report(step, text);
	}
	vrms_field_set_int(progress, "sample_ms", now_ms);
	vrms_field_set_int(progress, "done_bytes", (json_int_t)job->cur);
}

/* An active commit also copies what the guest writes meanwhile, and becomes ready only when nothing
 * is left (mirror_run() in QEMU's block/mirror.c).  It would never end if the guest wrote faster
 * than the rate allows, so the rate doubles each time that the job has copied its first size. */
static unsigned long next_rate(const struct step *step, const virDomainBlockJobInfo *job)
{
	unsigned long rate = step->rate;

	/* libvirt gives the size 1 while QEMU still scans the image (qemuBlockJobInfoTranslate()).
	 */
	if (!step->is_back || job->cur == 0 || job->end == 0) {
		return rate;
	}
	const unsigned long long first =
	    (unsigned long long)vrms_field_int(step->progress, "first_bytes") ?: job->end;

	vrms_field_set_int(step->progress, "first_bytes", (json_int_t)first);
	for (unsigned long long passes = job->cur / first; passes > 0 && rate > 0; passes--) {
		rate = rate > LONG_MAX / 2 ? 0 : 2 * rate;
	}
	return rate;
}

static int steer_job(struct step *step, const virDomainBlockJobInfo *job)
{
	int wanted = step->is_back ? VIR_DOMAIN_BLOCK_JOB_TYPE_ACTIVE_COMMIT
				   : VIR_DOMAIN_BLOCK_JOB_TYPE_PULL;
	const xmlNode *mirror = vrms_xml_child(step->live, "mirror");

	/* An administrator's commit may lead to a lower image than the old one. */
	if (job->type != wanted || is_paused(step) ||
	    (mirror != NULL &&
	     !vrms_text_is(name_of(mirror), name_of(vrms_xml_child(step->live, "backingStore"))))) {
		json_object_clear(step->progress);
		return check_libvirt(step,
				     virDomainBlockJobAbort(step->domain, step->target, 0) == 0);
	}
	if (vrms_xml_has(mirror, "ready", "yes")) {
		return pivot(step);
	}
	measure(step, job);
	const unsigned long rate = next_rate(step, job);

	return check_libvirt(
	    step, job->bandwidth == rate ||
		      virDomainBlockJobSetSpeed(step->domain, step->target, rate,
						VIR_DOMAIN_BLOCK_JOB_SPEED_BANDWIDTH_BYTES) == 0);
}

static int copy(struct step *step)
{
	virDomainBlockJobInfo job;

	/* A killed process may have left a pivot under way, or the guest paused before one. */
	if (vrms_xml_has(vrms_xml_child(step->live, "mirror"), "ready", "pivot")) {
		return 0;
	}
	if (resume(step) < 0) {
		return -EIO;
	}
	int rc = virDomainGetBlockJobInfo(step->domain, step->target, &job,
					  VIR_DOMAIN_BLOCK_JOB_INFO_BANDWIDTH_BYTES);

	if (rc != 0) {
		return rc < 0 ? check_libvirt(step, false) : steer_job(step, &job);
	}
	return start_job(step);
}

/* A VM could not start from an overlay that QEMU cannot open, so the second failure turns the move
 * back.  That is safe even if the domain has switched after all. */
static int fail_switch(struct step *step)
{
	int rc = check_libvirt(step, false);

	vrms_field_add(step->progress, "switches", 1);
	vrms_field_set_text(step->progress, "cause", step->task->error->text);
	if (vrms_field_int(step->progress, "switches") < 2 || check_calm(step) < 0) {
		return rc;
	}
	vrms_xml_set(step->record, "phase", "back");
	return vrms_move_disk_store(step->task, step->vm, &step->definition);
}

static int switch_to_overlay(struct step *step, const xmlNode *defined)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_leave) = {0};
	xmlDoc *snapshot VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domainsnapshot");
	xmlNode *disks = vrms_xml_add(xmlDocGetRootElement(snapshot), "disks", NULL);

	VRMS_XML_FOR_EACH (disk, step->live->parent, "disk") {
		xmlNode *row =
		    vrms_xml_add(disks, "disk", "name",
				 vrms_xml_get(vrms_xml_child(disk, "target"), "dev"), "snapshot",
				 disk == step->live ? "external" : "no", NULL);

		if (disk == step->live) {
			vrms_xml_set(row, "type", vrms_xml_get(defined, "type"));
			vrms_xml_add(row, "driver", "type", "qcow2", NULL);
			vrms_xml_add_copy(row, vrms_xml_child(defined, "source"));
		}
	}
	if (confirm_definition(step) < 0 ||
	    vrms_lv_use_image(&use, name_of(defined), "raw", step->task->error) < 0) {
		return -EIO;
	}
	virDomainSnapshotPtr made = virDomainSnapshotCreateXML(
	    step->domain, vrms_task_adopt(step->task, vrms_xml_print_document(snapshot, 0)),
	    VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY | VIR_DOMAIN_SNAPSHOT_CREATE_REUSE_EXT |
		VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA);

	if (made == NULL) {
		return fail_switch(step);
	}
	virDomainSnapshotFree(made);
	/* The new mark shows that the overlay is no longer empty. */
	json_decref(vrms_drift_query(virDomainGetConnect(step->domain), step->vm->name, "",
				     step->definition.text, true));
	return start_job(step);
}

static int end(struct step *step)
{
	if (confirm_definition(step) < 0 || resume(step) < 0) {
		return -EIO;
	}
	vrms_block_jobs_unlock(&step->lock);
	step->record = NULL;
	return vrms_move_disk_end(step->task, step->vm, &step->definition);
}

static int decide(struct step *step, const struct vrms_drift_part *disk)
{
	const xmlNode *defined = disk->elements[VRMS_DRIFT_DEFINED];
	const char *old = name_of(vrms_xml_child(defined, "backingStore"));
	bool is_same = disk->state == VRMS_DRIFT_SAME,
	     is_on_old =
		 vrms_text_is(name_of(step->live), old ?: vrms_xml_get(step->record, "from")),
	     is_on_new = is_same && vrms_xml_has(step->record, "to", name_of(step->live));

	if (is_on_new && name_of(vrms_xml_child(step->live, "backingStore")) != NULL) {
		return copy(step);
	}
	if (is_on_old && !step->is_back && disk->state == VRMS_DRIFT_WAITING) {
		return switch_to_overlay(step, defined);
	}
	if (!is_same && !(is_on_old && step->is_back)) {
		return vrms_error_set(step->task->error, -ESTALE,
				      "the disk was changed outside VRMS%s",
				      is_on_old ? "; \"vrms vm move-disk --back\" accepts that"
						: "");
	}
	int rc = check_calm(step);
	/* After a pivot the guest is paused, or a stop has resumed it and it outdates the overlay.
	 */
	bool has_pivoted = is_on_old && (vrms_xml_get(step->record, "resume") != NULL ||
					 (step->is_back && disk->state != VRMS_DRIFT_WAITING));
	bool is_urgent =
	    has_pivoted && strcasecmp(step->vm->host ?: "", vrms_hosts_here(step->task)) == 0;

	if (rc < 0 && !(rc == -EBUSY && is_urgent)) {
		return rc;
	}
	if (vrms_xml_has(step->record, "phase", "end") || !(is_on_old || is_on_new)) {
		return end(step);
	}
	return conclude(step, step->live, is_on_old);
}

static int read_definition(struct step *step)
{
	if (step->vm->id != NULL) {
		return vrms_managed_vm_read(step->task, step->vm, &step->definition);
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    virDomainGetXMLDesc(step->domain, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_INACTIVE);

	return vrms_xml_edit_open(&step->definition, text ?: "", "libvirt", step->task->error);
}

static int take_step(struct step *step, virConnectPtr connection)
{
	struct vrms_error *error = step->task->error;

	step->domain = virDomainLookupByName(connection, step->vm->name);
	if (step->domain == NULL && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		return check_libvirt(step, false);
	}
	int rc = (int)virDomainGetID(step->domain) < 0 ? NO_MOVE : read_definition(step);

	step->record = vrms_move_record_find(step->definition.root);
	if (rc != 0 || step->record == NULL) {
		return rc < 0 ? rc : NO_MOVE;
	}
	if (vrms_block_jobs_resume(step->domain, &step->lock, error) == -EBUSY) {
		return -EBUSY;
	}
	char *live VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(step->domain, 0);
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {
	    .texts = {live, step->definition.text}};

	if (check_libvirt(step, live != NULL) < 0 || vrms_drift_compare(&drift, error) < 0) {
		return -EIO;
	}
	step->target = vrms_xml_get(step->record, "disk");
	step->is_back = vrms_xml_has(step->record, "phase", "back");
	step->rate =
	    (unsigned long)vrms_int_or(vrms_xml_get(step->record, "rate") ?: "", 0, LONG_MAX, 0);
	const struct vrms_drift_part *disk = vrms_drift_find_disk(&drift, step->target);

	if (disk == NULL) {
		return end(step);
	}
	step->live = disk->elements[VRMS_DRIFT_LIVE];
	return decide(step, disk);
}

bool vrms_move_disk_step(struct vrms_task *task, struct vrms_managed_vm *vm, json_t *progress)
{
	if (vrms_now_ms() < vrms_field_int(progress, "step_ms")) {
		return true;
	}
	vrms_libvirt_silence();
	virConnectPtr connection VRMS_CLEANUP(virConnectClosep) =
	    vrms_libvirt_connect_to(vrms_hosts_param(task, vm, "hypervisor"), 0);
	struct step step VRMS_CLEANUP(step_done) = {task, vm, progress, .lock = -1};
	int rc = connection == NULL ? check_libvirt(&step, false) : take_step(&step, connection);

	if (rc < 0) {
		report(&step, task->error->text);
		vrms_field_add(progress, "tries", rc != -EBUSY);
		vrms_field_set_int(progress, "step_ms",
				   vrms_now_ms() + (rc == -EBUSY ? WAIT_MS : RETRY_MS));
	}
	bool is_stuck = vrms_field_int(progress, "tries") >= VRMS_MOVE_DISK_STUCK_TRIES;

	vrms_field_set_text(progress, "level", is_stuck ? "warning" : "note");
	return rc < 0 || step.record != NULL;
}

/* ---- vrmsd's job */

static void step_announced(struct vrms_task *task, const char *path, bool has_new_cib)
{
	json_auto_t *progress = json_load_file(path, 0, NULL) ?: json_object();
	struct vrms_managed_vm *vm = task->vms;

	while (vm != NULL && strcmp(vrms_format(VRMS_MOVE_PROGRESS_PATH, vm->id).text, path) != 0) {
		vm = vm->next;
	}
	if (vm != NULL && vrms_move_disk_step(task, vm, progress)) {
		char *text VRMS_CLEANUP(vrms_freep) = json_dumps(progress, 0);

		(void)!vrms_file_write_text(path, text ?: "", 0644, NULL);
	} else if (vm != NULL || has_new_cib) {
		unlink(path);
	}
}

int vrms_command_move_disks(struct vrms_task *task)
{
	/* In vrmsd's unit, /etc and /home are read-only, and a stop would kill this process while
	 * it has a guest paused.  vrmsd's time limit does not reach the other unit. */
	if (vrms_host_has_systemd() && getenv("VRMS_UNCONFINED") == NULL) {
		return vrms_task_spawn(task, VRMS_ARGV(VRMS_UNCONFINED_VRMS, "move-disks"));
	}
	alarm(LIMIT_S);
	int lock VRMS_CLEANUP(vrms_closep) =
	    vrms_file_lock("/run/vrms/move-disks.lock", true, task->error);
	int rc = lock < 0 ? lock : vrms_managed_vms_open(task);

	for (bool is_first = true; rc == 0 && vrms_task_elapsed_ms(task) < RUN_MS;
	     is_first = false) {
		glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, VRMS_MOVE_PROGRESS_PATH, "*");

		if (found.gl_pathc == 0 || task->cib == NULL) {
			break;
		}
		for (size_t i = 0; i < found.gl_pathc; i++) {
			step_announced(task, found.gl_pathv[i], is_first);
		}
		rc = vrms_task_sleep(task, VRMS_MOVE_DISK_POLL_MS);
	}
	return rc;
}
