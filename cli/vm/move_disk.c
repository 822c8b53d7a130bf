/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm move-disk".  It copies the disk of a stopped VM.  For a running one it
 * writes the record of a move, and then watches the steps of move_disk_job.h. */
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/domain/disk_guard.h"
#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/fit.h"
#include "cli/vm/move_disk_job.h"
#include "cli/vm/move_disk_plan.h"
#include "cli/vm/users.h"
#include "cli/volume/volumes.h"
#include "cluster/firmware_state.h"
#include "common/word_list.h"
#include "hypervisor/disk_identity.h"
#include "hypervisor/move_record.h"
#include "hypervisor/overlay.h"
#include "lvm/domain.h"
#include "lvm/group.h"
#include "pacemaker/cib_definition.h"

enum { POLLS_PER_REQUEST = 10, MIGRATION_POLL_MS = 1000 };

struct move {
	struct vrms_task *task;
	struct vrms_managed_vm *vm;
	struct vrms_xml_edit definition;
	const char *part, *from, *to;
	bool waits, deletes, is_back;
};

static void move_done(struct move *move)
{
	vrms_xml_edit_done(&move->definition);
}

/* Refreshes the VM's state.  A change of the CIB could make Pacemaker restart a VM that migrates.
 */
static int await_migrations(const struct move *move)
{
	struct vrms_task *task = move->task;
	int rc = vrms_managed_vm_refresh(task, move->vm);

	while (rc == 0 && move->vm->id != NULL) {
		if (vrms_cib_definition_disturbs_migration(task->cib)) {
			vrms_task_progress(task, "waiting for the end of a migration");
			rc = vrms_task_await_change(task, MIGRATION_POLL_MS);
		} else if (vrms_cib_follower_confirm(&task->follower)) {
			break;
		}
		if (rc == 0) {
			rc = vrms_managed_vm_follow(task, move->vm);
		}
	}
	return rc;
}

/* Pacemaker leaves a held VM alone, so one that is meant to be off stays off. */
static bool stays_off(const struct move *move)
{
	int resource = vrms_managed_vm_resource(move->task, move->vm);

	return vrms_managed_vm_is(move->vm, "stopped") &&
	       (resource < 0 || vrms_cib_is_stopped(move->task->cib, resource));
}

/* Does the work while Pacemaker cannot start the VM, if that has been off since `calls`. */
static int while_held(struct move *move, uint64_t calls, int (*work)(struct move *move))
{
	struct vrms_task *task = move->task;
	const char *id = move->vm->id;
	int rc = await_migrations(move);

	vrms_interrupt_defer();
	if (rc == 0 && id != NULL) {
		rc = vrms_commit_one(task, VRMS_DELTA_HOLD, id);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_stayed_off(task, move->vm, calls);
	if (rc == 0 && !stays_off(move)) {
		rc = vrms_error_set(task->error, -EBUSY, "%s is about to start", move->vm->name);
	}
	if (rc == 0) {
		rc = work(move);
	}
	return id == NULL ? rc : vrms_commit_release(task, id, rc);
}

/* ---- watching */

/* The process that ends a move deletes the image.  If that was vrmsd's job, the administrator has
 * not seen why the image stays. */
static int report_result(const struct move *move, bool is_by_vrmsd)
{
	struct vrms_task *task = move->task;
	const struct vrms_domain_drive *drive =
	    vrms_xml_edit_find_own(&move->definition, move->part);
	bool is_back = drive != NULL && strcmp(drive->path, move->to) != 0;

	if (drive == NULL && strcmp(move->part, "nvram") != 0) {
		return vrms_error_set(
		    task->error, VRMS_TASK_NOT_SO,
		    "%s was detached during its move; keep both %s and its backing file %s",
		    move->part, move->to, move->from);
	}
	vrms_managed_vm_report(task, move->vm,
			       vrms_task_text(task, "has %s %son %s", move->part,
					      is_back ? "back " : "",
					      is_back ? move->from : move->to));
	if (is_back != move->is_back) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "the move %s",
				      is_back ? "was turned back" : "had finished already");
	}
	const char *unused = is_back ? move->to : move->from;

	if (!is_back && !move->deletes) {
		VRMS_SAY(task, "%s stays, and is outdated from now on", unused);
	} else if (is_by_vrmsd && vrms_move_disk_may_delete(task, unused)) {
		VRMS_SAY(task, "%s stays: vrmsd could not delete it, but no VM uses it", unused);
	}
	return 0;
}

/* A host that does not answer may have died, and the move then goes on elsewhere. */
static int ask_host(const struct move *move, json_t *progress)
{
	struct vrms_managed_vm *vm = move->vm;
	json_t *answer = NULL;

	json_object_clear(progress);
	if (!vrms_managed_vm_is(vm, "running")) {
		vrms_field_set_text(progress, "text", vm->state);
	} else if (vrms_hosts_ask(move->task, vm, vm->host,
				  json_pack("{ss ss}", "verb", "move-disk", "resource", vm->id),
				  &answer) == 0) {
		json_object_update(progress, answer);
	} else {
		vrms_field_set_text(progress, "text", move->task->error->text);
	}
	return vrms_managed_vm_refresh(move->task, vm);
}

/* Returns 1 when the definition no longer has the record. */
static int poll_move(struct move *move, json_t *progress, bool asks)
{
	struct vrms_task *task = move->task;
	int rc = 0;

	if (move->vm->id == NULL) {
		if (vrms_move_disk_step(task, move->vm, progress)) {
			return 0;
		}
		rc = vrms_managed_vm_refresh(task, move->vm);
	} else if (asks) {
		rc = ask_host(move, progress);
	}
	vrms_xml_edit_done(&move->definition);
	if (rc < 0 || vrms_managed_vm_read(task, move->vm, &move->definition) < 0) {
		return -EIO;
	}
	if (!vrms_xml_has(vrms_move_record_find(move->definition.root), "to", move->to)) {
		return 1;
	}
	if (stays_off(move)) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "%s has been stopped",
				      move->vm->name);
	}
	return 0;
}

/* libvirt takes the old image out of its own definition at the end of a pull, and nobody would
 * flush the new one (vrms_block_jobs_flush()).  The second step is for a pull that ends during the
 * first. */
static void pause_unwatched(const struct move *move)
{
	const struct vrms_error cause = *move->task->error;

	for (int i = 0; i < 2; i++) {
		json_auto_t *progress = json_pack("{sb}", "paused", true);

		vrms_move_disk_step(move->task, move->vm, progress);
	}
	*move->task->error = cause;
}

static int watch(struct move *move)
{
	struct vrms_task *task = move->task;
	json_auto_t *progress = json_object();
	json_int_t fewest_tries = INT32_MAX;
	bool has_cause = false;

	vrms_interrupt_defer();
	int rc = poll_move(move, progress, true);

	for (int polls = 1; rc == 0 && move->waits; polls++) {
		json_int_t tries = vrms_field_int(progress, "tries");
		const char *text =
		    json_string_value(json_object_get(progress, "text")) ?: "waiting";

		if (!has_cause && vrms_field_has(progress, "cause")) {
			has_cause = true;
			VRMS_SAY(task, "%s", vrms_field_text(progress, "cause"));
		}
		fewest_tries = MIN(fewest_tries, tries);
		vrms_task_progress(task, "%s: %s", move->vm->name, text);
		rc = vrms_task_sleep(task, VRMS_MOVE_DISK_POLL_MS);
		if (tries - fewest_tries >= VRMS_MOVE_DISK_STUCK_TRIES) {
			rc = vrms_error_set(task->error, VRMS_TASK_NOT_SO, "%s", text);
		} else if (rc == 0) {
			rc = poll_move(move, progress, polls % POLLS_PER_REQUEST == 0);
		}
	}
	if (rc > 0) {
		return report_result(move, move->vm->id != NULL);
	}
	if (move->vm->id == NULL) {
		pause_unwatched(move);
	}
	bool is_paused = vrms_vm_options(task)->pause || move->vm->id == NULL;

	vrms_task_print(task, "results", "%s: the move of %s %s; \"vrms vm move-disk %s\" %s it",
			move->vm->name, move->part,
			is_paused ? "is paused" : "goes on while the VM runs",
			vrms_task_argument(task, move->vm->name),
			is_paused || stays_off(move) ? "finishes" : "watches");
	return rc;
}

/* ---- a move that has begun */

/* The overlay's header may have lost the old image in a crash at the end of the pull. */
static int name_backing_file(const struct move *move, struct vrms_lv_use *use)
{
	const xmlNode *old =
	    vrms_xml_child(vrms_hardware_find_disk(move->definition.devices, move->part),
			   "backingStore");
	const char *format = vrms_xml_get(vrms_xml_child(old, "format"), "type");
	int rc = vrms_lv_use_image(use, move->to, "raw", move->task->error);

	if (rc < 0 || format == NULL) {
		return rc;
	}
	return vrms_task_call(move->task, VRMS_ARGV("qemu-img", "rebase", "-u", "-f", "qcow2", "-b",
						    move->from, "-F", format, move->to));
}

/* Maps the disk's images, and checks that qemu-img finds all that the definition names. */
static int open_chain(const struct move *move, const char *path, const char *format,
		      struct vrms_lv_use *use)
{
	const struct vrms_domain_drive *drive =
	    vrms_xml_edit_find_own(&move->definition, move->part);
	json_t *items = NULL;

	vrms_interrupt_defer();
	if (drive == NULL) {
		return vrms_firmware_fetch_to_read(move->definition.text, move->task->error);
	}
	if (vrms_lv_use_image(use, path, format, move->task->error) < 0 ||
	    vrms_users_list_items(move->task, move->definition.text, &items) < 0) {
		return -EIO;
	}
	return vrms_disks_check_chain(move->task, items, drive);
}

/* Neither command changes what the chain reads like, so both can be interrupted and repeated. */
static int merge_stopped(struct move *move)
{
	struct vrms_task *task = move->task;
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *shows = isatty(STDOUT_FILENO) ? "-p" : "-q";

	if ((vrms_lv_is(move->to) && vrms_volumes_check_idle(task, move->to) < 0) ||
	    name_backing_file(move, &use) < 0 || open_chain(move, move->to, "qcow2", &use) < 0) {
		return -EIO;
	}
	bool is_back = move->is_back && vrms_overlay_has_backing_file(move->to);
	int rc = vrms_task_spawn(task, VRMS_ARGV("qemu-img", is_back ? "commit" : "rebase", shows,
						 "-f", "qcow2", "-t", "writethrough", "-b",
						 is_back ? move->from : "", move->to));

	return rc < 0 ? rc : vrms_move_disk_conclude(task, move->vm, &move->definition, is_back);
}

static int finish_stopped(struct move *move, const xmlNode *record)
{
	struct vrms_task *task = move->task;
	const struct vrms_domain_drive *drive =
	    vrms_xml_edit_find_own(&move->definition, move->part);
	int rc = vrms_move_plan_check_vm(task, move->vm);

	if (rc == 0 && !vrms_xml_has(record, "phase", "end") && drive != NULL &&
	    strcmp(drive->path, move->to) == 0) {
		rc = while_held(move, vrms_managed_vm_sum_calls(task, move->vm), merge_stopped);
	}
	if (rc == 0) {
		rc = vrms_move_disk_end(task, move->vm, &move->definition);
	}
	return rc < 0 ? rc : report_result(move, false);
}

static void apply_options(struct move *move, xmlNode *record)
{
	const struct vrms_vm_options *options = vrms_vm_options(move->task);

	if (vrms_xml_has(record, "phase", "pull") && (options->back || options->delete_old)) {
		vrms_xml_set(record, "phase", options->back ? "back" : "pull");
		vrms_xml_set(record, "delete", options->back ? NULL : move->from);
	}
	if (options->rate != NULL) {
		vrms_xml_set(record, "rate", options->rate);
	}
	vrms_xml_set(record, "paused", options->pause ? "yes" : NULL);
	move->deletes = vrms_xml_has(record, "delete", move->from);
	move->is_back = options->back || vrms_xml_has(record, "phase", "back") ||
			vrms_xml_has(record, "delete", move->to);
}

static int go_on(struct move *move)
{
	struct vrms_task *task = move->task;
	xmlNode *record = vrms_move_record_find(move->definition.root);

	if (record == NULL && vrms_vm_options(task)->to == NULL) {
		return vrms_error_set(task->error, -ENOENT,
				      "no disk of %s is being moved; --to begins a move",
				      move->vm->name);
	}
	if (record == NULL || task->options.dry_run) {
		return 0;
	}
	move->part = vrms_task_text(task, "%s", vrms_xml_get(record, "disk"));
	move->from = vrms_task_text(task, "%s", vrms_xml_get(record, "from"));
	move->to = vrms_task_text(task, "%s", vrms_xml_get(record, "to"));
	char *before VRMS_CLEANUP(vrms_freep) = vrms_xml_print(record, 0);

	apply_options(move, record);
	char *after VRMS_CLEANUP(vrms_freep) = vrms_xml_print(record, 0);

	if (!vrms_text_is(before, after ?: "") &&
	    vrms_move_disk_store(task, move->vm, &move->definition) < 0) {
		return -EIO;
	}
	return stays_off(move) && move->waits ? finish_stopped(move, record) : watch(move);
}

/* ---- a new move */

static int check_reach(struct move *move, json_t *planned)
{
	struct vrms_task *task = move->task;
	struct vrms_xml_edit new VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(move->definition.root, 0);
	int rc = vrms_xml_edit_open(&new, text ?: "", move->vm->name, task->error);

	if (rc == 0 && vrms_fit_check(task, move->vm, &new, planned, VRMS_FIT_MOVED) < 0) {
		return vrms_error_set(task->error, -ENODEV, "not every host could start %s on %s",
				      move->vm->name, move->to);
	}
	return rc;
}

/* libvirt does not give a file to QEMU's user if dynamic_ownership is off, as it often is with NFS.
 */
static void copy_owner(const struct move *move)
{
	struct stat old;

	if (stat(move->from, &old) == 0 && S_ISREG(old.st_mode) &&
	    lchown(move->to, old.st_uid, old.st_gid) == 0) {
		(void)!fchmodat(AT_FDCWD, move->to, (old.st_mode & 0660) | 0600,
				AT_SYMLINK_NOFOLLOW);
	}
}

/* Creates the new image, which is empty if `copy` is NULL.  A file is created before the hosts are
 * asked, because a directory that all of them have may not be the same one. */
static int create_image(struct move *move, const json_t *disk, const char *format, json_t *copy)
{
	json_t *plan = vrms_task_own(move->task, json_object()); /* The undo borrows its key. */
	json_t *entry =
	    json_pack("{ss sO}", "format", format, "bytes", json_object_get(disk, "bytes"));
	bool is_file = !vrms_lv_is(move->to);
	int rc = vrms_disks_plan_path(move->task, plan, move->to, entry);

	if (rc == 0 && is_file) {
		rc = vrms_disks_make(move->task, plan, NULL);
		vrms_overlay_forget(move->to);
	}
	if (rc == 0 && is_file) {
		copy_owner(move);
	}
	if (rc == 0) {
		rc = check_reach(move, is_file ? NULL : plan);
	}
	if (rc < 0 || (is_file && copy == NULL)) {
		return rc;
	}
	json_object_update(entry, copy);
	return vrms_disks_make(move->task, plan, NULL);
}

/* The agent would take an earlier snapshot of the disk for one that lies above the new image. */
static int forget_overlays(const struct move *move)
{
	struct vrms_task *task = move->task;
	const char *all = vrms_cib_meta(task->cib, vrms_managed_vm_resource(task, move->vm),
					VRMS_OVERLAY_ATTRIBUTE),
		   *kept = "";
	json_auto_t *record = json_object();
	struct vrms_deltas deltas = {0};

	vrms_overlay_record_parse(record, all);
	if (!vrms_field_has(record, move->part)) {
		return 0;
	}
	VRMS_EACH_MEMBER (key, path, record) {
		if (strcmp(vrms_task_slice(task, key, strchrnul(key, '.')), move->part) != 0) {
			kept = vrms_task_text(task, "%s %s=%s", kept, key, json_string_value(path));
		}
	}
	if (kept[0] == '\0') {
		VRMS_DELTA(&deltas, UNMETA, move->vm->id, VRMS_OVERLAY_ATTRIBUTE);
	} else {
		VRMS_DELTA(&deltas, META, move->vm->id, VRMS_OVERLAY_ATTRIBUTE, kept + 1);
	}
	return vrms_commit(task, &deltas);
}

/* Nothing is undone once a host may have the new definition, because the guest may write to the new
 * image from then on. */
static int redefine(struct move *move)
{
	int rc = vrms_config_check_shared(move->task, move->vm, move->definition.text);

	if (rc == 0 && move->vm->id != NULL) {
		rc = forget_overlays(move);
	}
	if (rc < 0) {
		return rc;
	}
	move->task->undo_count = 0;
	rc = vrms_move_disk_store(move->task, move->vm, &move->definition);
	if (rc < 0) {
		VRMS_SAY(move->task, "%s stays, because the definition may name it", move->to);
	}
	return rc;
}

static int copy_stopped(struct move *move, const json_t *disk, const char *format)
{
	struct vrms_task *task = move->task;
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const struct vrms_xml_edit_disk image = {move->to, format, vrms_lv_is(move->to)};
	uint64_t calls = vrms_managed_vm_sum_calls(task, move->vm);
	json_auto_t *copy = json_pack("{ss sb ss*}", "new_format", format, "blank", true, "rate",
				      vrms_vm_options(task)->rate);
	int rc = open_chain(move, move->from, vrms_field_text(disk, "format"), &use);

	if (rc < 0) {
		return rc;
	}
	VRMS_FIELD_COPY(copy, disk, "from", "format");
	if (strcmp(move->part, "nvram") == 0) {
		vrms_xml_edit_move_nvram(&move->definition, move->to);
	} else {
		vrms_disk_identity_note_move(vrms_hardware_find_disk(move->definition.devices,
								     move->part),
					     move->to);
		vrms_xml_edit_move_disk(&move->definition, move->part, &image);
	}
	move->deletes = vrms_vm_options(task)->delete_old;
	rc = create_image(move, disk, format, copy);
	return rc < 0 ? rc : while_held(move, calls, redefine);
}

static int add_overlay(struct move *move, const json_t *disk)
{
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const struct vrms_xml_edit_disk overlay = {move->to, "qcow2", vrms_lv_is(move->to)};
	int rc = vrms_move_plan_check_running(move->task, move->vm, move->definition.text, disk);

	if (rc < 0) {
		return rc;
	}
	apply_options(move, vrms_xml_edit_begin_move(&move->definition, move->part, move->from,
						     &overlay));
	rc = create_image(move, disk, "qcow2", NULL);
	if (rc == 0) {
		rc = name_backing_file(move, &use);
	}
	vrms_lv_use_done(&use);
	return rc < 0 ? rc : redefine(move);
}

static int begin(struct move *move, const struct vrms_move_plan *plan, const json_t *disk)
{
	bool is_stopped = vrms_managed_vm_is(move->vm, "stopped");
	const char *format =
	    is_stopped && plan->to[0] == '/' && vrms_field_is(disk, "format", "raw") ? "raw"
										     : "qcow2";
	int rc = vrms_move_plan_name(move->task, plan, disk, format, &move->to);

	if (rc < 0) {
		return rc;
	}
	move->part = vrms_field_text(disk, "part");
	move->from = vrms_field_text(disk, "from");
	if (is_stopped) {
		rc = copy_stopped(move, disk, format);
		if (rc == 0 && move->deletes) {
			vrms_move_disk_delete(move->task, move->from);
		}
		return rc < 0 ? rc : report_result(move, false);
	}
	rc = add_overlay(move, disk);
	return rc < 0 ? rc : watch(move);
}

/* ---- the command */

/* Begins to move the planned disk, or goes on with the VM's move if `disk` names none. */
static int move_one(struct vrms_task *task, struct vrms_managed_vm *vm,
		    const struct vrms_move_plan *plan, json_t *disk, bool waits)
{
	struct move move VRMS_CLEANUP(move_done) = {task, vm, .waits = waits};
	int rc = await_migrations(&move);

	if (rc < 0) {
		return rc;
	}
	if (vrms_managed_vm_check_host(task, vm) < 0 ||
	    vrms_managed_vm_read(task, vm, &move.definition) < 0) {
		return -EIO;
	}
	if (!vrms_field_has(disk, "part")) {
		return go_on(&move);
	}
	rc = vrms_move_plan_renew(task, vm, &move.definition, plan, disk);
	return rc < 0 ? rc : begin(&move, plan, disk);
}

static int move_planned(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_move_plan plan = {0};
	int rc = vrms_move_plan_make(task, vm, &plan);

	if (rc == 0) {
		rc = vrms_move_plan_show(task, &plan);
	}
	VRMS_EACH (disk, task->options.dry_run ? NULL : plan.disks) {
		bool waits = !task->options.no_wait || disk_at + 1 < json_array_size(plan.disks);

		if (rc == 0 && vrms_vm_options(task)->all) {
			rc = vrms_managed_vm_find(task, vrms_field_text(disk, "vm"), &vm);
		}
		if (rc == 0) {
			rc = move_one(task, vm, &plan, disk, waits);
		}
	}
	if (rc == 0 && plan.from != NULL && json_array_size(plan.left) > 0) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "%s is still needed: %s",
				      plan.from, vrms_format_list(plan.left, 1).text);
	}
	return rc;
}

int vrms_work_move_disk(struct vrms_task *task)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_managed_vm *vm = NULL;
	int rc = vrms_move_plan_check_options(task);

	if (rc == 0) {
		rc = options->all ? vrms_managed_vms_open(task) : vrms_managed_vm_open(task, &vm);
	}
	if (rc < 0) {
		return rc;
	}
	if (options->to != NULL) {
		rc = move_planned(task, vm);
	} else {
		rc = move_one(task, vm, &(struct vrms_move_plan){0}, NULL,
			      !task->options.no_wait && !options->pause);
	}
	if (rc == 0 && task->options.dry_run) {
		vrms_move_plan_print_script(task);
	}
	return rc;
}
