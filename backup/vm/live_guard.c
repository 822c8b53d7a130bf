/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/live_guard.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/vm/live.h"
#include "backup/vm/cleanup_job.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/parse.h"

enum {
	TICK_MS = 100,
	END_MS = 10000,
	FROZEN_MS_MAX = 3000, /* Windows thaws by itself after 10 s */
	ASK_AGAIN_MS = 1000,
	SETTLE_MS = 1000,
	THAW_MS_MAX = 600000, /* for an agent that does not answer */
	LEFT_BYTES = 256 << 20,
	LEFT_SHARE = 20,
};

int vrms_live_guard_start(int note, struct vrms_live_guard *guard, struct vrms_error *error)
{
	const char *const argv[] = {"vrms-backup", "guard", "--", "3", NULL};
	int ends[2];

	_Static_assert(VRMS_CHILD_KEPT_FD == 3, "the argument is the note's descriptor");
	if (pipe2(ends, O_CLOEXEC) < 0) {
		return vrms_error_errno(error, -errno, "pipe");
	}
	/* Ctrl-C and Ctrl-Z are for the backup alone, and a reader of the backup's output need not
	 * wait for the guard. */
	const struct vrms_child_spec spec = {.argv = argv,
					     .program = "/proc/self/exe",
					     .group = VRMS_CHILD_OWN_SESSION,
					     .input_fd = ends[0],
					     .output_fd = STDERR_FILENO,
					     .kept_fd = note};
	int rc = vrms_child_start(&spec, &guard->pid);

	close(ends[0]);
	if (rc < 0) {
		close(ends[1]);
		guard->pid = 0;
		return vrms_error_errno(error, rc, "fork");
	}
	guard->pipe = ends[1];
	return 0;
}

void vrms_live_guard_tell(struct vrms_live_guard *guard, enum vrms_live_guard_word word)
{
	char byte = (char)word;

	if (guard->pid > 0 && write(guard->pipe, &byte, 1) < 0) {
		return; /* it is dead; the next run reads the note */
	}
}

bool vrms_live_guard_end(struct vrms_live_guard *guard, bool is_right)
{
	if (guard->pid == 0) {
		return false;
	}
	close(guard->pipe);
	/* A job that the guard is just ending cannot be ended once more; it is done in a moment. */
	int exit_code = vrms_fork_wait(guard->pid, is_right ? VRMS_FORK_NO_LIMIT : END_MS);

	guard->pid = 0;
	return exit_code == VRMS_LIVE_GUARD_GAVE_UP;
}

/* QEMU locks its files. */
static bool is_held(int folder, const char *name)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd VRMS_CLEANUP(vrms_closep) = openat(folder, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void vrms_live_guard_clear_old(const char *scratch)
{
	const char *name = strrchr(scratch, '/') + 1;
	const char *tail = strchr(name + 1, '.'); /* behind ".vrms-ID" */
	char *folder VRMS_CLEANUP(vrms_freep) = strndup(scratch, (size_t)(name - scratch));
	DIR *stream = folder != NULL ? opendir(folder) : NULL;

	if (stream == NULL) {
		return;
	}
	for (const struct dirent *row = readdir(stream); row != NULL; row = readdir(stream)) {
		if (strlen(row->d_name) == strlen(name) &&
		    strncmp(row->d_name, ".vrms-", strlen(".vrms-")) == 0 &&
		    strcmp(row->d_name + (tail - name), tail) == 0 &&
		    !is_held(dirfd(stream), row->d_name)) {
			unlinkat(dirfd(stream), row->d_name, 0);
		}
	}
	closedir(stream);
}

/* The guard's process. */

struct watch {
	struct vrms_job_note note;
	int64_t ask_ms;  /* when to ask the agent to thaw; 0: need not */
	int64_t seen_ms; /* when libvirt first showed the job; 0: not yet */
	bool has_begun, has_ended, has_given_up;
};

static void watch_done(struct watch *watch)
{
	vrms_job_note_done(&watch->note);
}

/* Whether nothing is frozen any more: the agent says so, or the VM is gone. */
static bool thaw(const struct watch *watch)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	bool is_active = true;
	int rc = vrms_live_open(watch->note.uri, watch->note.vm, &live, NULL);

	if (rc < 0) {
		return rc == -ENOENT;
	}
	return vrms_live_thaw(live, NULL) >= 0 ||
	       (vrms_live_is_active(live, &is_active, NULL) == 0 && !is_active);
}

/* A path that cannot be asked has no scratch file yet, or none any more. */
static bool is_short(const char *path)
{
	struct statvfs status;
	uint64_t free_bytes, wanted;

	if (statvfs(path, &status) < 0) {
		return false;
	}
	free_bytes = (uint64_t)status.f_bavail * status.f_frsize;
	wanted = (uint64_t)status.f_blocks * status.f_frsize / LEFT_SHARE;
	return free_bytes < (wanted < LEFT_BYTES ? wanted : LEFT_BYTES);
}

/* Tried again at the next look should libvirt be away.  QEMU may have paused the guest already; it
 * repeats the write that failed. */
static void look_at_space(struct watch *watch)
{
	for (size_t i = 0; i < watch->note.scratch_count; i++) {
		struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;

		if (is_short(watch->note.scratches[i]) &&
		    vrms_live_open(watch->note.uri, watch->note.vm, &live, NULL) == 0 &&
		    vrms_live_end(live, watch->note.socket, NULL) == 0) {
			watch->has_given_up = true;
			vrms_live_resume(live);
			return;
		}
	}
}

/* The backup may be stopped after it has asked for the job and before it tells the guard, so the
 * guard asks libvirt too.  libvirt shows a job shortly before its start is complete
 * (qemu_backup.c, qemuBackupBegin), and must not be told to abort it until then. */
static void look_for_job(struct watch *watch)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;

	if (watch->seen_ms != 0) {
		watch->has_begun = vrms_now_ms() - watch->seen_ms >= SETTLE_MS;
	} else if (access(watch->note.socket, F_OK) == 0 &&
		   vrms_live_open(watch->note.uri, watch->note.vm, &live, NULL) == 0 &&
		   vrms_live_is_own_job(live, watch->note.socket)) {
		watch->seen_ms = vrms_now_ms();
	}
}

static void look(struct watch *watch)
{
	int64_t now_ms = vrms_now_ms();

	if (watch->ask_ms != 0 && now_ms >= watch->ask_ms) {
		watch->ask_ms = thaw(watch) ? 0 : vrms_now_ms() + ASK_AGAIN_MS;
	}
	if (!watch->has_begun && !watch->has_ended) {
		look_for_job(watch);
	}
	if (watch->has_begun && !watch->has_ended && !watch->has_given_up) {
		look_at_space(watch);
	}
}

static void hear(struct watch *watch, char word)
{
	int64_t now_ms = vrms_now_ms();

	switch ((enum vrms_live_guard_word)word) {
	case VRMS_GUARD_ASKING: /* the backup may be stopped before it tells the answer */
		watch->ask_ms = now_ms + VRMS_FREEZE_WAIT_S * 1000;
		break;
	case VRMS_GUARD_FROZEN:
		watch->ask_ms = now_ms + FROZEN_MS_MAX;
		break;
	case VRMS_GUARD_UNHEARD:
		watch->ask_ms = now_ms;
		break;
	case VRMS_GUARD_THAWED:
		watch->ask_ms = 0;
		break;
	case VRMS_GUARD_BEGUN:
		watch->has_begun = true;
		watch->note.has_begun = true;
		break;
	case VRMS_GUARD_ENDED:
		watch->has_ended = true;
		break;
	}
}

/* Until the backup closes the pipe, or dies. */
static void keep_watch(struct watch *watch)
{
	struct pollfd pipe = {.fd = STDIN_FILENO, .events = POLLIN};
	char word;

	for (;;) {
		int count = poll(&pipe, 1, TICK_MS);

		if (count > 0) {
			ssize_t size = read(STDIN_FILENO, &word, 1);

			if (size == 0 || (size < 0 && errno != EINTR)) {
				return;
			}
			hear(watch, size > 0 ? word : '\0');
		} else {
			look(watch);
		}
	}
}

/* An agent that hangs may obey an old order to freeze as soon as it goes on. */
static void thaw_late(const struct watch *watch)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, THAW_MS_MAX);

	while (!thaw(watch) && vrms_deadline_pause(&deadline, ASK_AGAIN_MS)) {
	}
}

int vrms_live_guard_run(const char *argument, struct vrms_error *error)
{
	struct watch watch VRMS_CLEANUP(watch_done) = {0};
	int64_t note = -1;
	int rc = vrms_int_parse(argument, 3, INT32_MAX, &note, error);

	if (rc == 0) {
		rc = vrms_job_note_read((int)note, &watch.note, error);
	}
	if (rc <= 0) {
		return rc;
	}
	fcntl((int)note, F_SETFD, FD_CLOEXEC);
	keep_watch(&watch);
	/* Who waits for us, or for the end of our output, need not wait for the agent. */
	if (watch.ask_ms != 0 && (watch.has_ended || !thaw(&watch)) &&
	    vrms_fork(VRMS_FORK_NULL_OUTPUT, NULL, NULL) == 0) {
		close((int)note);
		thaw_late(&watch);
		_exit(0);
	}
	rc = watch.has_ended ? 0 : vrms_cleanup_job(&watch.note, error);
	if (rc < 0) {
		return rc; /* the note stays, for the next run */
	}
	vrms_job_note_clear((int)note);
	return watch.has_given_up ? VRMS_LIVE_GUARD_GAVE_UP : 0;
}
