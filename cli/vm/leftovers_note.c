/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A note has a resource's id, and then a file's identity and path in each line.  Its command locks
 * it. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/domain/turn.h"
#include "cli/vm/leftovers.h"
#include "cli/vm/sync.h"
#include "common/entropy.h"
#include "common/file.h"
#include "common/format.h"
#include "lvm/group.h"
#include "quorum/api/vm_message.h"

static struct vrms_format note_path;
static int note_fd = -1;

unsigned long long vrms_leftovers_identify(const char *path)
{
	struct statx status = {0};

	if (!vrms_lv_is(path) && !vrms_vm_sync_keeps(path)) {
		(void)statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_INO | STATX_BTIME, &status);
	}
	return status.stx_ino ^ (unsigned long long)status.stx_btime.tv_nsec << 32;
}

void vrms_leftovers_note(const struct vrms_task *task, const char *path)
{
	if (task->cib == NULL || !vrms_turn_is_held(VRMS_TURN_VMS, NULL) ||
	    strchr(path, '\n') != NULL) {
		return;
	}
	if (note_fd < 0) {
		note_path = vrms_format(VRMS_LEFTOVER_NOTES "/%08x", vrms_entropy());
		(void)!vrms_file_mkdir_all(VRMS_LEFTOVER_NOTES, 0700, NULL);
		note_fd = vrms_file_lock(note_path.text, true, NULL);
		dprintf(note_fd, "%s\n", vrms_turn_last_name(VRMS_TURN_VMS));
		(void)!vrms_file_sync_parent(note_path.text);
	}
	dprintf(note_fd, "%llu %s\n", vrms_leftovers_identify(path), path);
	(void)fdatasync(note_fd);
}

void vrms_leftovers_forget(void)
{
	if (note_fd >= 0) {
		unlink(note_path.text);
		(void)!vrms_file_sync_parent(note_path.text);
		close(note_fd);
		note_fd = -1;
	}
}
