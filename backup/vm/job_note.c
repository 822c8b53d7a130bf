/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/job_note.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "common/clock.h"

enum { POLL_MS = 200, NOTE_BYTES_MAX = 1 << 20 };

void vrms_job_note_done(struct vrms_job_note *note)
{
	for (size_t i = 0; i < note->scratch_count; i++) {
		free(note->scratches[i]);
	}
	free(note->scratches);
	free(note->uri);
	free(note->vm);
	free(note->checkpoint);
	free(note->socket);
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
	return lstat(ret_path, &status) == 0 && S_ISDIR(status.st_mode) &&
		       status.st_uid == geteuid() && (status.st_mode & 077) == 0
		   ? 0
		   : vrms_error_set(error, -EPERM, "%s is not a folder of our own", ret_path);
}

int vrms_job_note_lock(const char *vm, int wait_ms, int *ret_fd, char **ret_path,
		       struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, wait_ms);
	char folder[60];
	int fd, rc = vrms_private_folder(folder, sizeof(folder), error);

	if (rc < 0) {
		return rc;
	}
	if (asprintf(ret_path, "%s/%s.job", folder, vm) < 0) {
		*ret_path = NULL;
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	fd = open(*ret_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", *ret_path);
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

static int decode(const json_t *value, struct vrms_job_note *note)
{
	const char *uri, *vm, *checkpoint, *socket;
	int has_checkpoint, has_begun;
	json_t *scratches;

	if (json_unpack((json_t *)(uintptr_t)value, "{s:s,s:s,s:s,s:s,s:b,s:b,s:o}", "uri", &uri,
			"vm", &vm, "checkpoint", &checkpoint, "socket", &socket, "has_checkpoint",
			&has_checkpoint, "has_begun", &has_begun, "scratches", &scratches) != 0) {
		return -EBADMSG;
	}
	note->uri = strdup(uri);
	note->vm = strdup(vm);
	note->checkpoint = strdup(checkpoint);
	note->socket = strdup(socket);
	note->has_checkpoint = has_checkpoint != 0;
	note->has_begun = has_begun != 0;
	note->scratches = calloc(json_array_size(scratches) + 1, sizeof(char *));
	if (note->uri == NULL || note->vm == NULL || note->checkpoint == NULL ||
	    note->socket == NULL || note->scratches == NULL) {
		return -ENOMEM;
	}
	for (size_t i = 0; i < json_array_size(scratches); i++) {
		const char *path = json_string_value(json_array_get(scratches, i));

		note->scratches[note->scratch_count] = strdup(path != NULL ? path : "");
		if (note->scratches[note->scratch_count] == NULL) {
			return -ENOMEM;
		}
		note->scratch_count++;
	}
	return 0;
}

int vrms_job_note_read(int fd, struct vrms_job_note *ret_note, struct vrms_error *error)
{
	struct vrms_job_note note VRMS_CLEANUP(vrms_job_note_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = calloc(1, NOTE_BYTES_MAX);
	ssize_t size = text != NULL ? pread(fd, text, NOTE_BYTES_MAX - 1, 0) : -1;
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;

	if (size < 0) {
		return vrms_error_errno(error, text != NULL ? -errno : -ENOMEM, "a note");
	}
	/* Its writer may have died before it cut off the end of a longer one. */
	value = json_loadb(text, (size_t)size, JSON_DISABLE_EOF_CHECK, NULL);
	if (value == NULL) { /* empty, or cut short: then nothing had begun yet */
		return 0;
	}
	if (decode(value, &note) < 0) {
		return 0;
	}
	*ret_note = note;
	memset(&note, 0, sizeof(note));
	return 1;
}

int vrms_job_note_write(int fd, const struct vrms_job_note *note, struct vrms_error *error)
{
	json_t *scratches = json_array();
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	for (size_t i = 0; i < note->scratch_count; i++) {
		json_array_append_new(scratches, json_string(note->scratches[i]));
	}
	value = json_pack("{s:s,s:s,s:s,s:s,s:b,s:b,s:o}", "uri", note->uri, "vm", note->vm,
			  "checkpoint", note->checkpoint, "socket", note->socket, "has_checkpoint",
			  (int)note->has_checkpoint, "has_begun", (int)note->has_begun, "scratches",
			  scratches);
	text = value != NULL ? json_dumps(value, JSON_COMPACT) : NULL;
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	size = strlen(text);
	if (pwrite(fd, text, size, 0) != (ssize_t)size || ftruncate(fd, (off_t)size) < 0) {
		return vrms_error_errno(error, errno != 0 ? -errno : -EIO, "a note in /run");
	}
	return 0;
}

void vrms_job_note_clear(int fd)
{
	if (ftruncate(fd, 0) < 0) {
		return; /* the next run finds nothing of it, and goes on */
	}
}
