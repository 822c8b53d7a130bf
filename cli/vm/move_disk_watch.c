/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_disk_watch.h"

#include <sys/param.h>

#include "cli/domain/hardware.h"
#include "cli/domain/hosts.h"
#include "cli/vm/move_disk_end.h"
#include "cli/vm/move_disk_job.h"
#include "common/word_list.h"
#include "hypervisor/records/move_record.h"
#include "pacemaker/cib_definition.h"

enum { POLLS_PER_REQUEST = 10, MIGRATION_POLL_MS = 1000 };

int vrms_disk_move_await_migrations(const struct vrms_disk_move *move)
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

bool vrms_disk_move_stays_off(const struct vrms_disk_move *move)
{
	int resource = vrms_managed_vm_resource(move->task, move->vm);

	return vrms_managed_vm_is(move->vm, "stopped") &&
	       (resource < 0 || vrms_cib_is_stopped(move->task->cib, resource));
}

bool vrms_disk_move_is_of_nvram(const struct vrms_disk_move *move)
{
	return strcmp(move->part, "nvram") == 0;
}

const char *vrms_disk_move_defined_image(const struct vrms_disk_move *move)
{
	return vrms_disk_move_is_of_nvram(move)
		   ? vrms_move_record_nvram(move->definition.root)
		   : vrms_move_record_name(
			 vrms_hardware_find_disk(move->definition.devices, move->part));
}

/* The process that ends a move deletes the image.  If that was vrmsd's job, the administrator has
 * not seen why the image stays. */
int vrms_disk_move_report(const struct vrms_disk_move *move, bool is_by_vrmsd)
{
	struct vrms_task *task = move->task;
	const char *image = vrms_disk_move_defined_image(move);
	bool is_back = !vrms_text_is(image, move->to);

	if (image == NULL) {
		return vrms_error_set(
		    task->error, VRMS_TASK_NOT_SO,
		    "%s was detached during its move; keep %s, and %s if that exists", move->part,
		    move->from, move->to);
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
static int ask_host(const struct vrms_disk_move *move, json_t *progress)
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
static int poll_move(struct vrms_disk_move *move, json_t *progress, bool asks)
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
	if (vrms_disk_move_stays_off(move)) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO, "%s has been stopped",
				      move->vm->name);
	}
	return 0;
}

/* libvirt takes the old image out of its own definition at the end of a pull, and nobody would
 * flush the new one (vrms_block_jobs_flush()).  The second step is for a pull that ends during the
 * first. */
static void pause_unwatched(const struct vrms_disk_move *move)
{
	const struct vrms_error cause = *move->task->error;

	for (int i = 0; i < 2; i++) {
		json_auto_t *progress = json_pack("{sb}", "paused", true);

		vrms_move_disk_step(move->task, move->vm, progress);
	}
	*move->task->error = cause;
}

static int watch(struct vrms_disk_move *move)
{
	struct vrms_task *task = move->task;
	json_auto_t *progress = json_object();
	json_int_t fewest_tries = INT32_MAX;

	vrms_interrupt_defer();
	int rc = poll_move(move, progress, true);

	for (int polls = 1; rc == 0 && move->waits; polls++) {
		json_int_t tries = vrms_field_int(progress, "tries");
		const char *text =
		    json_string_value(json_object_get(progress, "text")) ?: "waiting";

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
		return vrms_disk_move_report(move, move->vm->id != NULL);
	}
	bool is_alone = move->vm->id == NULL;
	bool is_pull =
	    is_alone && vrms_xml_has(vrms_move_record_find(move->definition.root), "phase", "pull");
	bool is_paused = vrms_vm_options(task)->pause || is_pull;

	if (is_pull) {
		pause_unwatched(move);
	}
	vrms_task_print(task, "results", "%s: the move of %s %s; \"vrms vm move-disk %s\" %s it",
			move->vm->name, move->part,
			is_paused ? "is paused" : "goes on while the VM runs",
			vrms_task_argument(task, move->vm->name),
			is_paused || is_alone || vrms_disk_move_stays_off(move) ? "finishes"
										: "watches");
	return rc;
}

int vrms_disk_move_follow(struct vrms_disk_move *move)
{
	struct vrms_task *task = move->task;
	xmlNode *record = vrms_move_record_find(move->definition.root);
	const char *const *argv = VRMS_ARGV("vrms", "vm", "migrate", "--yes", "--", move->vm->name);

	if (!vrms_disk_move_is_of_nvram(move) || !vrms_xml_has(record, "phase", "copy") ||
	    vrms_disk_move_stays_off(move) || vrms_vm_options(task)->pause) {
		return watch(move);
	}
	VRMS_SAY(task, "%s migrates, so that its UEFI variables move", move->vm->name);
	if (vrms_task_spawn(task, argv) < 0) {
		vrms_xml_set(record, "phase", "cancel");
		vrms_xml_set(record, "delete", NULL);
		if (vrms_disk_move_await_migrations(move) < 0 ||
		    vrms_move_disk_store(task, move->vm, &move->definition) < 0) {
			return -EIO;
		}
	}
	return watch(move);
}
