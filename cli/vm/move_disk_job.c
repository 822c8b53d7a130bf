/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_disk_job.h"

#include <libvirt/virterror.h>
#include <sys/param.h>

#include "cli/domain/hosts.h"
#include "cli/vm/config_file.h"
#include "cli/vm/from_running.h"
#include "cli/vm/move_disk_end.h"
#include "cli/vm/move_disk_progress.h"
#include "cluster/gather.h"
#include "common/clock.h"
#include "common/parse.h"
#include "common/word_list.h"
#include "hypervisor/libvirt/block_copy.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/drift.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/records/move_record.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "pacemaker/cib_definition.h"

enum { RETRY_MS = 5000, WAIT_MS = 1000, ABORT_MS = 3000, FOLLOW_MS = 60000 };
enum {
	SILENT_MS = 10000, /* cluster/definitions.c gives up on a silent host after 20 s. */
	REST_MS_MAX = 15 * 60 * 1000, /* The backup timer elapses every ten minutes. */
};

VRMS_DEFINE_CLEANUP(virConnectPtr, virConnectClose);
VRMS_DEFINE_CLEANUP(virDomainPtr, virDomainFree);

struct step {
	struct vrms_task *task;
	struct vrms_managed_vm *vm;
	json_t *progress;
	virDomainPtr domain;
	int lock; /* of hypervisor/libvirt/block_jobs.h */
	struct vrms_xml_edit definition;
	xmlNode *record;
	const char *target;
	const xmlNode *live; /* the running domain's <disk> */
	unsigned long rate;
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

static bool is_in_phase(const struct step *step, const char *phase)
{
	return vrms_xml_has(step->record, "phase", phase);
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

/* Release 0.4 has noted in the record that it has paused the guest. */
static int resume(const struct step *step)
{
	if (vrms_xml_get(step->record, "resume") != NULL) {
		(void)virDomainResume(step->domain);
	}
	return vrms_block_copy_resume(step->domain, step->task->error);
}

/* A backup saves the running domain's XML, by which a restore recognizes a disk that has moved. */
static void copy_identities(const struct step *step, const struct vrms_xml_edit *definition)
{
	char *record VRMS_CLEANUP(vrms_freep) = vrms_disk_identity_print(definition->root);

	(void)virDomainSetMetadata(step->domain, VIR_DOMAIN_METADATA_ELEMENT, record, "vrms-disks",
				   VRMS_DISKS_SPACE, VIR_DOMAIN_AFFECT_LIVE);
}

static int end(struct step *step)
{
	const char *to = vrms_xml_get(step->record, "to");
	bool is_on_new = step->live != NULL && !vrms_xml_has(step->record, "delete", to);

	if (resume(step) < 0 ||
	    vrms_block_copy_allow(step->domain, is_on_new ? to : NULL, step->task->error) < 0 ||
	    vrms_block_copy_end(step->domain, step->task->error) < 0) {
		return -EIO;
	}
	copy_identities(step, &step->definition);
	int rc = check_calm(step);

	if (rc < 0) {
		return rc;
	}
	/* A volume that is open stays mapped, and a mapping does no harm. */
	if (vrms_lv_is(vrms_xml_get(step->record, "from"))) {
		(void)!vrms_lv_unmap(vrms_xml_get(step->record, "from"), VRMS_LV_UNMAP_MS, NULL);
	}
	vrms_block_jobs_unlock(&step->lock);
	step->record = NULL;
	return vrms_move_disk_end(step->task, step->vm, &step->definition);
}

static int conclude(struct step *step, bool is_back)
{
	int rc = vrms_move_disk_conclude(step->task, step->vm, &step->definition, is_back);

	return rc < 0 || !is_in_phase(step, "end") ? rc : end(step);
}

/* Storing the definition asks all hosts twice, so a silent host would keep the guest paused for
 * 40 s. */
static int check_prompt_change(const struct step *step)
{
	int64_t began_ms = vrms_now_ms();

	if (confirm_definition(step) < 0) {
		return -EIO;
	}
	if (vrms_now_ms() - began_ms >= SILENT_MS) {
		vrms_field_set_int(step->progress, "pivot_ms", vrms_now_ms() + SILENT_MS);
		return vrms_error_set(
		    step->task->error, -ETIMEDOUT,
		    "the copy is ready, but waits until vrmsd answers on all hosts");
	}
	return 0;
}

/* The guest's first write after the pivot outdates the other image.  So the guest is paused until
 * the definition has changed, and the pause begins only if a change can be stored now. */
static int pivot(struct step *step, const xmlNode *mirror)
{
	if (vrms_now_ms() < vrms_field_int(step->progress, "pivot_ms")) {
		return 0;
	}
	int rc = check_calm(step);

	if (rc == 0) {
		rc = check_prompt_change(step);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_block_copy_pivot(step->domain, step->target, mirror, step->task->error);
	if (rc < 0 && rc != -EAGAIN) { /* Each pause in vain doubles the time until the next. */
		int64_t rest_ms = MAX(2 * vrms_field_int(step->progress, "rest_ms"),
				      rc == -ETIMEDOUT ? VRMS_BLOCK_COPY_REST_MS : RETRY_MS);

		vrms_field_set_int(step->progress, "rest_ms", MIN(rest_ms, REST_MS_MAX));
		vrms_field_set_int(step->progress, "pivot_ms",
				   vrms_now_ms() + MIN(rest_ms, REST_MS_MAX));
	}
	return rc < 0 ? rc : conclude(step, is_in_phase(step, "back"));
}

static bool is_paused(const struct step *step)
{
	return step->rate == VRMS_BLOCK_COPY_PAUSED;
}

/* AppArmor forbids the commit once libvirt has written the VM's profile anew, as it does for a
 * backup or a migration.  The move can then only go on to its new place. */
static int start_job_of_overlay(struct step *step)
{
	const unsigned int flags = VIR_DOMAIN_BLOCK_COMMIT_ACTIVE |
				   VIR_DOMAIN_BLOCK_COMMIT_SHALLOW |
				   VIR_DOMAIN_BLOCK_COMMIT_BANDWIDTH_BYTES;

	if (is_in_phase(step, "pull")) {
		return check_libvirt(step,
				     virDomainBlockPull(step->domain, step->target, step->rate,
							VIR_DOMAIN_BLOCK_PULL_BANDWIDTH_BYTES) ==
					 0);
	}
	if (virDomainBlockCommit(step->domain, step->target, NULL, NULL, step->rate, flags) == 0) {
		return 0;
	}
	if (strstr(virGetLastErrorMessage(), "Permission denied") == NULL) {
		return check_libvirt(step, false);
	}
	vrms_xml_set(step->record, "phase", "pull");
	return check_calm(step) < 0 ? -EBUSY
				    : vrms_move_disk_store(step->task, step->vm, &step->definition);
}

/* libvirt tells why a job has failed only in its log. */
static int start_job(struct step *step)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_leave) = {0};
	const char *to = vrms_xml_get(step->record, "to");
	json_t *progress = step->progress;

	if (!vrms_move_record_has_overlay(step->record) && !vrms_lv_is(to) &&
	    vrms_move_disk_make_room(to, progress, step->task->error) < 0) {
		return -EIO;
	}
	report(step, is_paused(step) ? "paused"
		     : vrms_field_int(progress, "tries") == 0
			 ? "the copy begins"
			 : "the copy has broken off; the storage may be full or failing");
	if (is_paused(step) || vrms_now_ms() < vrms_field_int(progress, "start_ms")) {
		return 0;
	}
	vrms_field_add(progress, "tries", 1);
	vrms_field_set_int(progress, "first_bytes", 0);
	vrms_field_set_int(progress, "began_ms", vrms_now_ms());
	vrms_field_set_int(progress, "start_ms", vrms_now_ms() + RETRY_MS);
	if (vrms_move_record_has_overlay(step->record)) {
		return start_job_of_overlay(step);
	}
	if (confirm_definition(step) < 0 ||
	    vrms_lv_use_image(&use, to, "raw", step->task->error) < 0) {
		return -EIO;
	}
	return vrms_block_copy_start(step->domain, step->target, to, step->rate, step->task->error);
}

/* If this job fails, the next one waits for as long as this one has run, so that scheduled backups
 * get their turn. */
static void measure(const struct step *step, const virDomainBlockJobInfo *job)
{
	json_int_t now_ms = vrms_now_ms(),
		   ran_ms = now_ms - (vrms_field_int(step->progress, "began_ms") ?: now_ms);
	const struct vrms_format state = vrms_move_disk_measure(step->progress, job, now_ms);

	vrms_field_set_int(step->progress, "start_ms",
			   now_ms + MAX(RETRY_MS, MIN(ran_ms, REST_MS_MAX)));
	if (state.text[0] != '\0') {
		report(step, state.text);
	}
}

/* Another job of the disk is cancelled.  So is a paused pull, which keeps what it has copied. */
static bool is_wanted(const struct step *step, const virDomainBlockJobInfo *job,
		      const xmlNode *mirror)
{
	const char *goal = vrms_move_record_name(mirror);

	if (is_in_phase(step, "pull")) {
		return job->type == VIR_DOMAIN_BLOCK_JOB_TYPE_PULL && !is_paused(step);
	}
	return vrms_text_is(goal,
			    is_in_phase(step, "back")
				? vrms_move_record_name(vrms_xml_child(step->live, "backingStore"))
				: vrms_xml_get(step->record, "to"));
}

static int steer_job(struct step *step, const virDomainBlockJobInfo *job)
{
	const xmlNode *mirror = vrms_xml_child(step->live, "mirror");
	int64_t first_bytes = vrms_field_int(step->progress, "first_bytes");

	if (!is_wanted(step, job, mirror)) {
		json_object_clear(step->progress);
		return check_libvirt(step,
				     virDomainBlockJobAbort(step->domain, step->target, 0) == 0);
	}
	if (is_paused(step)) {
		report(step, "paused");
		vrms_move_disk_note_rest(step->progress, vrms_now_ms());
	} else if (vrms_xml_has(mirror, "ready", "yes")) {
		vrms_move_disk_note_rest(step->progress, vrms_now_ms());
		return pivot(step, mirror);
	} else {
		measure(step, job);
	}
	int rc = vrms_block_copy_steer(step->domain, step->target, job, step->rate, &first_bytes,
				       step->task->error);

	vrms_field_set_int(step->progress, "first_bytes", first_bytes);
	return rc;
}

static int copy(struct step *step)
{
	virDomainBlockJobInfo job;

	/* A killed process may have left the guest paused before a pivot. */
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

/* The domain is on the image that the move leads to.  Its guest is paused, or a stop has resumed it
 * and it outdates the other image, so this does not wait for Pacemaker. */
static int follow_domain(struct step *step, bool is_back)
{
	int rc = check_calm(step);

	if (rc < 0 &&
	    (rc != -EBUSY || strcasecmp(step->vm->host ?: "", vrms_hosts_here(step->task)) != 0)) {
		return rc;
	}
	if (step->live != NULL &&
	    vrms_block_jobs_flush(step->domain, step->live, step->task->error) < 0) {
		return -EIO;
	}
	/* An administrator may have put an unfinished copy into the definition. */
	if (step->live != NULL && !vrms_move_record_has_overlay(step->record) &&
	    !vrms_block_copy_is_pivoting(step->domain)) {
		vrms_xml_set(step->record, "delete", NULL);
	}
	return conclude(step, is_back);
}

/* If the new storage hangs, the copy cannot end.  To wait for its end without a limit would hold up
 * the moves of other VMs, and libvirt's other jobs for this VM.  Returns 1 if it has not ended. */
static int abort_copy(const struct step *step, const xmlNode *mirror)
{
	bool is_asked = vrms_xml_has(mirror, "ready", "abort");
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, is_asked ? 0 : ABORT_MS);
	virDomainBlockJobInfo job;

	if (!is_asked && virDomainBlockJobAbort(step->domain, step->target,
						VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC) < 0) {
		return check_libvirt(step, false);
	}
	while (virDomainGetBlockJobInfo(step->domain, step->target, &job, 0) != 0) {
		if (!vrms_deadline_pause(&deadline, VRMS_MOVE_DISK_POLL_MS / 10)) {
			report(step, "waiting until the new storage has answered the last writes");
			return 1;
		}
	}
	return 0;
}

static int cancel(struct step *step)
{
	const xmlNode *mirror = vrms_xml_child(step->live, "mirror");
	int rc = resume(step);

	if (rc == 0 && vrms_xml_has(step->record, "to", vrms_move_record_name(mirror) ?: "")) {
		rc = abort_copy(step, mirror);
	}
	if (rc == 0) {
		rc = check_calm(step);
	}
	return rc != 0 ? MIN(rc, 0) : conclude(step, true);
}

static int refuse_change(const struct step *step)
{
	return vrms_error_set(step->task->error, -ESTALE,
			      "the disk was changed outside VRMS; \"vrms vm edit --from-running\" "
			      "accepts that");
}

/* A move of release 0.4 whose domain is still or again on the old image becomes a block copy. */
static int decide_for_overlay(struct step *step, const xmlNode *defined)
{
	const char *live = vrms_move_record_name(step->live),
		   *old = vrms_move_record_name(vrms_xml_child(defined, "backingStore"));

	if (vrms_xml_has(step->record, "to", live)) {
		return vrms_move_record_name(vrms_xml_child(step->live, "backingStore")) != NULL
			   ? copy(step)
			   : follow_domain(step, false);
	}
	if (vrms_text_is(live, old ?: vrms_xml_get(step->record, "from"))) {
		return follow_domain(step, true);
	}
	if (!vrms_text_is(live, vrms_move_record_name(defined))) {
		return refuse_change(step);
	}
	return end(step);
}

/* The variables move in a live migration, which the agent redirects. */
static int decide_for_nvram(struct step *step, const xmlNode *live_root)
{
	if (vrms_xml_has(step->record, "to", vrms_move_record_nvram(live_root) ?: "")) {
		return follow_domain(step, false);
	}
	if (is_in_phase(step, "cancel")) {
		return cancel(step);
	}
	report(step, "waiting for a live migration");
	return 0;
}

static int decide(struct step *step, const struct vrms_drift *drift)
{
	const struct vrms_drift_part *disk = vrms_drift_find_disk(drift, step->target);
	const xmlNode *defined = disk == NULL ? NULL : disk->elements[VRMS_DRIFT_DEFINED];

	step->live = disk == NULL ? NULL : disk->elements[VRMS_DRIFT_LIVE];
	/* A killed process may have left a pivot under way. */
	if (vrms_xml_has(vrms_xml_child(step->live, "mirror"), "ready", "pivot")) {
		return 0;
	}
	if (is_in_phase(step, "end")) {
		return confirm_definition(step) < 0 ? -EIO : end(step);
	}
	if (strcmp(step->target, "nvram") == 0) {
		return decide_for_nvram(step,
					xmlDocGetRootElement(drift->documents[VRMS_DRIFT_LIVE]));
	}
	if (vrms_move_record_has_overlay(step->record)) {
		return disk == NULL ? end(step) : decide_for_overlay(step, defined);
	}
	if (defined != NULL &&
	    vrms_xml_has(step->record, "to", vrms_move_record_name(step->live) ?: "")) {
		return follow_domain(step, false);
	}
	if (is_in_phase(step, "cancel") || step->live == NULL ||
	    !vrms_xml_has(step->record, "source", vrms_move_record_name(defined) ?: "")) {
		return cancel(step);
	}
	return disk->state == VRMS_DRIFT_SAME ? copy(step) : refuse_change(step);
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

/* Takes a disk that has pivoted outside a move into the definition, if all hosts reach it. */
static int follow_pivot(struct step *step, const struct vrms_drift_part *disk)
{
	struct vrms_xml_edit taken VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	const xmlNode *live = disk->elements[VRMS_DRIFT_LIVE];
	struct vrms_error *error = step->task->error;
	int rc = check_calm(step);

	if (rc < 0) {
		return rc;
	}
	vrms_field_set_int(step->progress, "follow_ms", vrms_now_ms() + FOLLOW_MS);
	if (vrms_block_copy_allow(step->domain, vrms_block_jobs_path(live), error) < 0 ||
	    vrms_block_jobs_flush(step->domain, live, error) < 0) {
		return -EIO;
	}
	rc = vrms_from_running_take_pivot(step->task, step->vm, disk, &taken);
	if (rc == 0) {
		json_object_del(step->progress, "follow_ms");
		copy_identities(step, &taken);
	}
	/* After a refusal the status reports the drift, and a later monitor asks again. */
	return rc == -EPERM ? 0 : rc;
}

/* Returns how many disks it has tried, after which the step's definition may be outdated. */
static int follow_pivots(struct step *step, const struct vrms_drift *drift)
{
	const struct vrms_drift_part *moved =
	    step->record == NULL ? NULL : vrms_drift_find_disk(drift, step->target);
	int count = 0;

	if (step->record != NULL &&
	    (step->vm->id == NULL || vrms_now_ms() < vrms_field_int(step->progress, "follow_ms") ||
	     vrms_block_copy_is_pivoting(step->domain))) {
		return 0;
	}
	VRMS_EACH_PART (disk, drift) {
		if (disk != moved && vrms_from_running_has_pivoted(step->vm, drift, disk)) {
			int rc = follow_pivot(step, disk);

			if (rc < 0) {
				return rc;
			}
			count++;
		}
	}
	return count;
}

static int take_step(struct step *step, virConnectPtr connection)
{
	struct vrms_error *error = step->task->error;

	step->domain = virDomainLookupByName(connection, step->vm->name);
	if (step->domain == NULL && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		return check_libvirt(step, false);
	}
	if ((int)virDomainGetID(step->domain) < 0) {
		return 0;
	}
	int rc = read_definition(step);

	step->record = vrms_move_record_find(step->definition.root);
	if (rc < 0 || (step->record == NULL && step->vm->id == NULL)) {
		return rc;
	}
	if (step->record != NULL &&
	    vrms_block_jobs_resume(step->domain, &step->lock, error) == -EBUSY) {
		return -EBUSY;
	}
	char *live VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(step->domain, 0);
	struct vrms_drift drift VRMS_CLEANUP(vrms_drift_done) = {
	    .texts = {live, step->definition.text}};

	if (check_libvirt(step, live != NULL) < 0 || vrms_drift_compare(&drift, error) < 0) {
		return -EIO;
	}
	step->target = vrms_task_text(step->task, "%s", vrms_xml_get(step->record, "disk") ?: "");
	rc = follow_pivots(step, &drift);
	if (rc != 0 || step->record == NULL) {
		return MIN(rc, 0);
	}
	step->rate = vrms_xml_get(step->record, "paused") != NULL ||
			     vrms_field_true(step->progress, "paused")
			 ? VRMS_BLOCK_COPY_PAUSED
			 : (unsigned long)vrms_int_or(vrms_xml_get(step->record, "rate") ?: "", 0,
						      LONG_MAX, 0);
	return decide(step, &drift);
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
		bool is_urgent = step.domain != NULL && vrms_block_copy_is_pivoting(step.domain);

		if (step.record != NULL || rc != -EBUSY) {
			report(&step, task->error->text);
		}
		vrms_field_add(progress, "tries", rc != -EBUSY && rc != -EAGAIN);
		int64_t wait_ms = rc == -EBUSY || rc == -EAGAIN ? WAIT_MS : RETRY_MS;

		vrms_field_set_int(progress, "step_ms", vrms_now_ms() + (is_urgent ? 0 : wait_ms));
	}
	bool is_stuck = vrms_field_int(progress, "tries") >= VRMS_MOVE_DISK_STUCK_TRIES ||
			vrms_move_disk_is_hopeless(progress);

	vrms_field_set_text(progress, "level", is_stuck ? "warning" : "note");
	return rc < 0 || step.record != NULL;
}
