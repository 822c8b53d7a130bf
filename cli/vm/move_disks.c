/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrmsd's job "vrms move-disks", which takes the steps of the announced moves on its host. */
#include <unistd.h>

#include "cli/vm/move_disk_job.h"
#include "cluster/gather.h"
#include "common/file.h"
#include "common/host.h"
#include "hypervisor/records/move_record.h"

enum { RUN_MS = 60000, LIMIT_S = 15 * 60 };

/* Takes a step, and stores the progress in the file unless nothing is left to do. */
static bool goes_on(struct vrms_task *task, struct vrms_managed_vm *vm, const char *path)
{
	json_auto_t *progress = json_load_file(path, 0, NULL) ?: json_object();

	if (vm == NULL || !vrms_move_disk_step(task, vm, progress)) {
		return false;
	}
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(progress, 0);

	(void)!vrms_file_write_text(path, text ?: "", 0644, NULL);
	return true;
}

static void step_announced(struct vrms_task *task, const char *path, bool has_new_cib)
{
	struct vrms_managed_vm *vm = task->vms;

	while (vm != NULL && strcmp(vrms_format(VRMS_MOVE_PROGRESS_PATH, vm->id).text, path) != 0) {
		vm = vm->next;
	}
	if (!goes_on(task, vm, path) && (vm != NULL || has_new_cib)) {
		unlink(path);
		/* Whoever has announced more work during that step has found the file there, and
		 * has left no other trace.  From now on an announcement creates the file again. */
		(void)goes_on(task, vm, path);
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
