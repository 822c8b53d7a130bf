/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm move-disk".  It copies the disk of a stopped VM.  For a running one it
 * writes the record of a move, and then watches it (move_disk_watch.h). */
#include <fcntl.h>
#include <unistd.h>

#include "cli/domain/disk_guard.h"
#include "cli/domain/hardware.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/vm/fit.h"
#include "cli/vm/move_disk_end.h"
#include "cli/vm/move_disk_plan.h"
#include "cli/vm/move_disk_watch.h"
#include "cli/vm/users.h"
#include "cli/volume/volumes.h"
#include "cluster/firmware_state.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/records/overlay.h"
#include "lvm/domain.h"
#include "lvm/group.h"

static void move_done(struct vrms_disk_move *move)
{
	vrms_xml_edit_done(&move->definition);
}

/* Does the work while Pacemaker cannot start the VM, if that has been off since `calls`. */
static int while_held(struct vrms_disk_move *move, uint64_t calls,
		      int (*work)(struct vrms_disk_move *move))
{
	struct vrms_task *task = move->task;
	const char *id = move->vm->id;
	int rc = vrms_disk_move_await_migrations(move);

	vrms_interrupt_defer();
	if (rc == 0 && id != NULL) {
		rc = vrms_commit_one(task, VRMS_DELTA_HOLD, id);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_stayed_off(task, move->vm, calls);
	if (rc == 0 && !vrms_disk_move_stays_off(move)) {
		rc = vrms_error_set(task->error, -EBUSY, "%s is about to start", move->vm->name);
	}
	if (rc == 0) {
		rc = work(move);
	}
	return id == NULL ? rc : vrms_commit_release(task, id, rc);
}

/* ---- the images of a stopped VM */

/* The overlay's header may have lost the old image in a crash at the end of the pull. */
static int name_backing_file(const struct vrms_disk_move *move, struct vrms_lv_use *use)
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
static int open_chain(const struct vrms_disk_move *move, const char *path, const char *format,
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

/* Ends a move of release 0.4.  Neither command changes what the chain reads like, so both can be
 * interrupted and repeated. */
static int merge_stopped(struct vrms_disk_move *move)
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

static void apply_options(struct vrms_disk_move *move, xmlNode *record)
{
	const struct vrms_vm_options *options = vrms_vm_options(move->task);
	bool is_pull = vrms_xml_has(record, "phase", "pull");

	if ((is_pull || vrms_xml_has(record, "phase", "copy")) && options->back) {
		vrms_xml_set(record, "phase", is_pull ? "back" : "cancel");
		vrms_xml_set(record, "delete", NULL);
	} else if ((is_pull || vrms_xml_has(record, "phase", "copy")) && options->delete_old) {
		vrms_xml_set(record, "delete", move->from);
	}
	if (options->rate != NULL) {
		vrms_xml_set(record, "rate", options->rate);
	}
	vrms_xml_set(record, "paused", options->pause ? "yes" : NULL);
	move->deletes = vrms_xml_has(record, "delete", move->from);
	move->rate = vrms_task_text(move->task, "%s", vrms_xml_get(record, "rate") ?: "");
	move->is_back = options->back || vrms_xml_has(record, "phase", "back") ||
			vrms_xml_has(record, "phase", "cancel") ||
			vrms_xml_has(record, "delete", move->to);
}

/* ---- a new move */

static void put_image(const struct vrms_disk_move *move, struct vrms_xml_edit *definition,
		      const char *format)
{
	const struct vrms_xml_edit_disk image = {move->to, format, vrms_lv_is(move->to)};

	if (vrms_disk_move_is_of_nvram(move)) {
		vrms_xml_edit_move_nvram(definition, move->to);
		return;
	}
	vrms_disk_identity_note_move(vrms_hardware_find_disk(definition->devices, move->part),
				     move->to);
	vrms_xml_edit_move_disk(definition, move->part, &image);
}

static int check_reach(struct vrms_disk_move *move, const char *format, json_t *planned)
{
	struct vrms_task *task = move->task;
	struct vrms_xml_edit new VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_xml_edit_open(&new, move->definition.text, move->vm->name, task->error);

	if (rc == 0) {
		put_image(move, &new, format);
		rc = vrms_xml_edit_serialize(&new, task->error);
	}
	if (rc == 0 && vrms_fit_check(task, move->vm, &new, planned, VRMS_FIT_MOVED) < 0) {
		return vrms_error_set(task->error, -ENODEV, "not every host could start %s on %s",
				      move->vm->name, move->to);
	}
	return rc;
}

/* libvirt does not give a file to QEMU's user if dynamic_ownership is off, as it often is with NFS.
 */
static void copy_owner(const struct vrms_disk_move *move)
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
static int create_image(struct vrms_disk_move *move, const json_t *disk, const char *format,
			json_t *copy)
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
		rc = check_reach(move, format, is_file ? NULL : plan);
	}
	if (rc < 0 || (is_file && copy == NULL)) {
		return rc;
	}
	json_object_update(entry, copy);
	return vrms_disks_make(move->task, plan,
			       vrms_managed_vm_is(move->vm, "stopped") ? move->vm : NULL);
}

/* The agent would take an earlier snapshot of the disk for one that lies above the new image. */
static int forget_overlays(const struct vrms_disk_move *move)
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

/* Nothing is undone once a host may have the new definition, because that host may use the new
 * image from then on. */
static int redefine(struct vrms_disk_move *move)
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

static int copy_stopped(struct vrms_disk_move *move, const json_t *disk, const char *format)
{
	struct vrms_task *task = move->task;
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	uint64_t calls = vrms_managed_vm_sum_calls(task, move->vm);
	json_auto_t *copy =
	    json_pack("{ss sb ss*}", "new_format", format, "blank", true, "rate", move->rate);
	int rc = open_chain(move, move->from, vrms_field_text(disk, "format"), &use);

	if (rc < 0) {
		return rc;
	}
	VRMS_FIELD_COPY(copy, disk, "from", "format");
	put_image(move, &move->definition, format);
	rc = create_image(move, disk, format, copy);
	if (rc == 0) {
		rc = while_held(move, calls, redefine);
	}
	vrms_lv_use_done(&use);
	if (rc == 0 && move->deletes) {
		vrms_move_disk_delete(task, move->from);
	}
	return rc < 0 ? rc : vrms_disk_move_report(move, false);
}

/* QEMU on the target of a migration writes all variables into its file (postload_update_cb() in
 * hw/block/pflash_cfi01.c), which needs the right size for that. */
static int add_record(struct vrms_disk_move *move, const json_t *disk, const char *format)
{
	json_auto_t *copy = vrms_disk_move_is_of_nvram(move)
				? json_pack("{sb sb}", "blank", true, "in_use", true)
				: NULL;
	int rc = copy != NULL ? 0
			      : vrms_move_plan_check_running(move->task, move->vm,
							     move->definition.text, disk);

	if (rc < 0) {
		return rc;
	}
	if (copy != NULL) {
		VRMS_FIELD_COPY(copy, disk, "from", "format");
	}
	apply_options(move, vrms_move_record_add(move->definition.root, move->part, move->from,
						 move->to));
	rc = create_image(move, disk, format, copy);
	return rc < 0 ? rc : redefine(move);
}

static int begin(struct vrms_disk_move *move, const struct vrms_move_plan *plan, const json_t *disk)
{
	bool is_stopped = vrms_managed_vm_is(move->vm, "stopped");

	move->part = vrms_field_text(disk, "part");
	move->from = vrms_field_text(disk, "from");
	const char *format = (is_stopped || vrms_disk_move_is_of_nvram(move)) &&
				     plan->to[0] == '/' && vrms_field_is(disk, "format", "raw")
				 ? "raw"
				 : "qcow2";
	int rc = vrms_move_plan_name(move->task, plan, disk, format, &move->to);

	if (rc < 0) {
		return rc;
	}
	if (is_stopped) {
		return copy_stopped(move, disk, format);
	}
	rc = add_record(move, disk, format);
	return rc < 0 ? rc : vrms_disk_move_follow(move);
}

/* ---- a move that has begun */

/* The copy of a stopped VM gets a new image, which a start of the VM knows nothing about. */
static int begin_again(struct vrms_disk_move *move)
{
	struct vrms_task *task = move->task;
	const char *place = vrms_task_slice(task, move->to, strrchr(move->to, '/'));
	const struct vrms_move_plan plan = {.to = vrms_lv_is(move->to) ? basename(place) : place};
	json_t *disk = NULL;

	vrms_xml_edit_done(&move->definition); /* libvirt formats what it has been given anew. */
	int rc = vrms_managed_vm_read(task, move->vm, &move->definition);

	if (rc == 0) {
		rc = vrms_move_plan_measure(task, move->vm, move->definition.text, move->part,
					    &disk);
	}
	return rc < 0 ? rc : begin(move, &plan, disk);
}

/* If the definition has the new image already, libvirt or an administrator has put it there. */
static int drop_copy(struct vrms_disk_move *move)
{
	move->deletes &= !vrms_text_is(vrms_disk_move_defined_image(move), move->to);
	vrms_xml_set(vrms_move_record_find(move->definition.root), "delete", NULL);
	return vrms_move_disk_conclude(move->task, move->vm, &move->definition,
				       !vrms_text_is(vrms_disk_move_defined_image(move), move->to));
}

static int finish_stopped(struct vrms_disk_move *move, const xmlNode *record)
{
	struct vrms_task *task = move->task;
	bool is_on_new = vrms_text_is(vrms_disk_move_defined_image(move), move->to);
	bool has_copy = vrms_move_record_copy(record) != NULL;
	bool copies =
	    has_copy && !is_on_new && !move->is_back && vrms_disk_move_defined_image(move) != NULL;
	int rc = vrms_move_plan_check_vm(task, move->vm);

	if (rc == 0 && (has_copy || (is_on_new && vrms_move_record_has_overlay(record)))) {
		rc = while_held(move, vrms_managed_vm_sum_calls(task, move->vm),
				has_copy ? drop_copy : merge_stopped);
	}
	if (rc == 0) {
		rc = vrms_move_disk_end(task, move->vm, &move->definition);
	}
	if (rc < 0) {
		return rc;
	}
	return copies ? begin_again(move) : vrms_disk_move_report(move, false);
}

static int go_on(struct vrms_disk_move *move)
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
	return vrms_disk_move_stays_off(move) && move->waits ? finish_stopped(move, record)
							     : vrms_disk_move_follow(move);
}

/* ---- the command */

/* Begins to move the planned disk, or goes on with the VM's move if `disk` names none. */
static int move_one(struct vrms_task *task, struct vrms_managed_vm *vm,
		    const struct vrms_move_plan *plan, json_t *disk, bool waits)
{
	struct vrms_disk_move move VRMS_CLEANUP(
	    move_done) = {task, vm, .rate = vrms_vm_options(task)->rate, .waits = waits,
			  .deletes = vrms_vm_options(task)->delete_old};
	int rc = vrms_disk_move_await_migrations(&move);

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
