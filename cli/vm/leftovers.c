/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/leftovers.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/domain/commit.h"
#include "cli/domain/turn.h"
#include "cli/planning/batch_turn.h"
#include "cli/vm/config_file.h"
#include "cli/vm/move_disk_end.h"
#include "cli/vm/sync.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/word_list.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_edit.h"
#include "quorum/api/vm_message.h"

/* After so long without its host, somebody may have put a disk to another use. */
enum { NOTE_LIFE_S = 3600, NOTE_BYTES_MAX = 1 << 20, LIMIT_S = 15 * 60 };

/* ---- notes */

static void clear_path(struct vrms_task *task, const char *path)
{
	if (!vrms_vm_sync_keeps(path)) {
		vrms_move_disk_delete(task, path);
	} else if (access(path, F_OK) == 0 && !vrms_config_is_used(task, path) &&
		   vrms_config_remove(task, path) < 0) {
		VRMS_SAY(task, "%s stays: %s", path, task->error->text);
	}
}

/* The VMs are read after the lock has shown that the command has ended. */
static int clear_note(struct vrms_task *task, const char *note)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(note, O_RDONLY | O_CLOEXEC);
	struct stat status;

	if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
		(void)futimens(fd, NULL); /* Its age counts from the command's end. */
		return 0;
	}
	if (fstat(fd, &status) < 0 || status.st_nlink == 0 ||
	    (status.st_size == 0 && time(NULL) - status.st_mtime < NOTE_LIFE_S)) {
		return 0;
	}
	if (vrms_host_has_systemd() && getenv("VRMS_UNCONFINED") == NULL) {
		/* In vrmsd's unit, /etc and /home are read-only. */
		(void)flock(fd, LOCK_UN);
		return vrms_task_spawn(task, VRMS_ARGV(VRMS_UNCONFINED_VRMS, "clear-leftovers"));
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(NOTE_BYTES_MAX, "%s", note);
	bool is_old = status.st_mtime < time(NULL) - NOTE_LIFE_S;

	char *rest = text;
	/* The first line has the VM, whose turn a repetition of the command would have. */
	json_auto_t *names = json_pack("[s*]", strsep(&rest, "\n"));

	if (vrms_turn_take(task,
			   &(struct vrms_turn_wish){VRMS_TURN_VMS, names, .gives_way = true}) < 0) {
		return 0;
	}
	if (vrms_managed_vms_open(task) < 0 || task->cib == NULL ||
	    !vrms_cib_has_quorum(task->cib, true)) {
		return -ENOTCONN;
	}
	for (char *line; line = strsep(&rest, "\n"), rest != NULL;) {
		const char *path = line + strspn(line, "0123456789 ");

		if (is_old || strtoull(line, NULL, 10) != vrms_leftovers_identify(path)) {
			VRMS_SAY(task, "a killed command may have left %s behind", path);
		} else {
			VRMS_SAY(task, "deleting %s after a killed command, unless a VM uses it",
				 path);
			clear_path(task, path);
		}
	}
	return vrms_file_remove(note, task->error);
}

/* ---- move constraints */

static const char *end_of(const xmlNode *constraint)
{
	return vrms_xml_get(vrms_xml_child(vrms_xml_child(constraint, "rule"), "date_expression"),
			    "end");
}

/* A restart writes a ban with the same end as its move. */
static bool is_in_restart(const struct vrms_cib *cib, const char *id)
{
	return vrms_text_is(end_of(vrms_delta_find(cib, VRMS_CIB_OFF_PREFIX, id)),
			    end_of(vrms_delta_find(cib, VRMS_CIB_MOVE_PREFIX, id)) ?: "");
}

bool vrms_leftovers_add_release(const struct vrms_task *task, const struct vrms_managed_vm *vm,
				struct vrms_deltas *deltas)
{
	int resource = vrms_managed_vm_resource(task, vm);
	char stale[VRMS_CIB_HOLD_XPATH_BYTES];

	if (resource < 0 || vm->shutdown.is_held || !vrms_turn_is_held(VRMS_TURN_VMS, vm->id) ||
	    !vrms_cib_hold_find(task->cib, resource, stale)) {
		return false;
	}
	VRMS_EACH_NODE (node, task->cib) {
		if (node->is_online && node->kind != VRMS_CIB_NODE_GUEST &&
		    !vrms_turn_has_heard(task->cib, node->name)) {
			return false;
		}
	}
	VRMS_DELTA(deltas, UNHOLD, vm->id);
	if (is_in_restart(task->cib, vm->id)) {
		VRMS_DELTA(deltas, UNMOVE, vm->id);
		VRMS_DELTA(deltas, UNOFF, vm->id);
	}
	return true;
}

int vrms_leftovers_take_over(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};

	if (vrms_leftovers_add_release(task, vm, &deltas) &&
	    (vrms_commit(task, &deltas) < 0 || vrms_managed_vm_refresh(task, vm) < 0)) {
		return -EIO;
	}
	return vrms_managed_vm_check_managed(task, vm);
}

/* Pacemaker would restart a VM whose migration has begun, if it then had no reason to finish it. */
static int check_unwanted(struct vrms_task *task, struct vrms_deltas *deltas, void *id)
{
	const xmlNode *move = vrms_delta_find(task->cib, VRMS_CIB_MOVE_PREFIX, id);
	bool is_restart = is_in_restart(task->cib, id);

	return move == NULL || vrms_moves_is_unknown(task->cib, move) ||
		       is_restart != (deltas->count > 1) ||
		       (!is_restart && !vrms_commit_is_idle(task))
		   ? -EBUSY
		   : 0;
}

/* A drain keeps the constraints of its last batch while others have their turn. */
static bool take_turns(struct vrms_task *task, const char *id, bool is_restart)
{
	json_auto_t *names = json_pack("[s]", id);
	const struct vrms_turn_wish plan = {VRMS_TURN_PLAN, .gives_way = true},
				    vm = {VRMS_TURN_VMS, names, .gives_way = true},
				    moves = {VRMS_TURN_MOVES, names, .is_narrow = true};

	return (is_restart || vrms_turn_take(task, &plan) >= 0) && vrms_turn_take(task, &vm) >= 0 &&
	       vrms_turn_take(task, &moves) >= 0;
}

static void clear_move(struct vrms_task *task, const char *id)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	bool is_restart = is_in_restart(task->cib, id);

	VRMS_DELTA(&deltas, UNMOVE, id);
	if (is_restart) {
		VRMS_DELTA(&deltas, UNOFF, id);
		VRMS_DELTA(&deltas, UNHOLD, id);
	}
	if (take_turns(task, id, is_restart) &&
	    vrms_commit_checked(task, &deltas, true, check_unwanted, (void *)id) == 0) {
		VRMS_SAY(task, "%s: deleted the constraints of a command that has ended", id);
	}
	vrms_batch_turn_end();
	vrms_turn_end(VRMS_TURN_PLAN);
}

/* Returns whether there was any. */
static bool clear_moves(struct vrms_task *task)
{
	json_auto_t *ids = json_array();

	VRMS_XML_FOR_EACH (at, vrms_cib_section(task->cib, "constraints"), "rsc_location") {
		if (vrms_cib_edit_begins(at, VRMS_CIB_MOVE_PREFIX)) {
			vrms_field_append(ids, vrms_xml_get(at, "rsc"));
		}
	}
	VRMS_EACH (id, ids) {
		if (is_in_restart(task->cib, json_string_value(id)) ||
		    !vrms_cib_definition_disturbs_migration(task->cib)) {
			clear_move(task, json_string_value(id));
		}
	}
	return json_array_size(ids) > 0;
}

/* The mark goes before the CIB is read, so that a change in between leads to another run. */
int vrms_command_clear_leftovers(struct vrms_task *task)
{
	glob_t notes VRMS_CLEANUP(globfree) = vrms_glob(0, VRMS_LEFTOVER_NOTES "/*");

	alarm(LIMIT_S);
	for (size_t i = 0; i < notes.gl_pathc; i++) {
		if (clear_note(task, notes.gl_pathv[i]) < 0) {
			break; /* vrmsd runs this again for as long as there is a note. */
		}
	}
	vrms_turn_end(VRMS_TURN_VMS);
	vrms_error_clear(task->error);
	if (getenv("VRMS_UNCONFINED") != NULL || unlink(VRMS_LEFTOVER_MARK) < 0) {
		return VRMS_EXIT_OK;
	}
	if (vrms_task_refresh(task) == 0 && clear_moves(task)) {
		(void)!vrms_file_write(VRMS_LEFTOVER_MARK, "", 0, 0644, NULL);
	}
	vrms_error_clear(task->error);
	return VRMS_EXIT_OK;
}
