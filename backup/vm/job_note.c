/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/job_note.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"

enum { POLL_MS = 200, NOTE_BYTES_MAX = 1 << 20 };

void vrms_job_note_done(struct vrms_job_note *note)
{
	free(note->scratches);
	json_decref(note->document);
	memset(note, 0, sizeof(*note));
}

int vrms_private_folder(char *ret_path, size_t size, struct vrms_error *error)
{
	struct stat status;

	if (geteuid() == 0) {
		snprintf(ret_path, size, "/run/vrms-backup");
	} else {
		snprintf(ret_path, size, "/tmp/vrms-backup-%u", geteuid());
	}
	if (mkdir(ret_path, 0700) < 0 && errno != EEXIST) {
		return vrms_error_errno(error, -errno, "%s", ret_path);
	}
	if (lstat(ret_path, &status) != 0 || !S_ISDIR(status.st_mode) ||
	    status.st_uid != geteuid() || (status.st_mode & 077) != 0) {
		return vrms_error_set(error, -EPERM, "%s is not a directory of our own", ret_path);
	}
	return 0;
}

int vrms_job_note_lock(const char *vm, int wait_ms, int *ret_fd, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, wait_ms);
	char folder[60], path[PATH_MAX];
	int fd, rc = vrms_private_folder(folder, sizeof(folder), error);

	if (rc < 0) {
		return rc;
	}
	snprintf(path, sizeof(path), "%s/%s.job", folder, vm);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	while (flock(fd, LOCK_EX | LOCK_NB) < 0) {
		if (errno != EWOULDBLOCK || !vrms_deadline_pause(&deadline, POLL_MS)) {
			close(fd);
			return vrms_error_set(error, -EBUSY, "another backup of the VM runs");
		}
	}
	*ret_fd = fd;
	return 0;
}

static bool decode(struct vrms_job_note *note)
{
	int has_checkpoint, has_begun;
	json_t *scratches;

	if (json_unpack(note->document, "{s:s,s:s,s:s,s:s,s:b,s:b,s:o}", "uri", &note->uri, "vm",
			&note->vm, "checkpoint", &note->checkpoint, "socket", &note->socket,
			"has_checkpoint", &has_checkpoint, "has_begun", &has_begun, "scratches",
			&scratches) != 0) {
		return false;
	}
	note->uri = note->uri[0] != '\0' ? note->uri : NULL;
	note->has_checkpoint = has_checkpoint != 0;
	note->has_begun = has_begun != 0;
	note->scratches = vrms_xcalloc(json_array_size(scratches) + 1, sizeof(char *));
	VRMS_EACH (path, scratches) {
		note->scratches[note->scratch_count++] = json_string_value(path) ?: "";
	}
	return true;
}

int vrms_job_note_read(int fd, struct vrms_job_note *ret_note, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, NOTE_BYTES_MAX);
	ssize_t size = pread(fd, text, NOTE_BYTES_MAX - 1, 0);

	if (size < 0) {
		return vrms_error_errno(error, -errno, "a note");
	}
	/* Text after the JSON is ignored, because the writer may have died before it truncated the
	 * rest of a longer note. */
	ret_note->document = json_loadb(text, (size_t)size, JSON_DISABLE_EOF_CHECK, NULL);
	if (ret_note->document == NULL || !decode(ret_note)) {
		return 0; /* The file is empty or was cut short, so no job had begun yet. */
	}
	return 1;
}

int vrms_job_note_write(int fd, const struct vrms_job_note *note, struct vrms_error *error)
{
	json_t *scratches = json_array();

	for (size_t i = 0; i < note->scratch_count; i++) {
		vrms_field_append(scratches, note->scratches[i]);
	}
	json_auto_t *value = json_pack("{s:s,s:s,s:s,s:s,s:b,s:b,s:o}", "uri", note->uri ?: "",
				       "vm", note->vm, "checkpoint", note->checkpoint, "socket",
				       note->socket, "has_checkpoint", (int)note->has_checkpoint,
				       "has_begun", (int)note->has_begun, "scratches", scratches);
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(value, JSON_COMPACT);

	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	size_t size = strlen(text);

	if (pwrite(fd, text, size, 0) != (ssize_t)size || ftruncate(fd, (off_t)size) < 0) {
		return vrms_error_errno(error, errno != 0 ? -errno : -EIO, "a note in /run");
	}
	return 0;
}

void vrms_job_note_clear(int fd)
{
	/* If this fails, the next backup finds nothing of what the note names, and goes on. */
	(void)!ftruncate(fd, 0);
}
