/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/manifest.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <openssl/evp.h>
#include <unistd.h>

#include "cli/import/pairs.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/hex.h"

enum { PIECE_BYTES = 1 << 17, POLL_MS = 20, END_MS = 2000 };
enum { SAME, DIFFERENT, UNREADABLE }; /* the exit statuses of the child */

VRMS_DEFINE_CLEANUP(EVP_MD_CTX *, EVP_MD_CTX_free);

/* ---- the check of one file */

static int compare(const json_t *entry, const json_t *place)
{
	EVP_MD_CTX *digest VRMS_CLEANUP(EVP_MD_CTX_freep) = VRMS_ALLOCATED(EVP_MD_CTX_new());
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(vrms_field_text(place, "path"), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	off_t at = vrms_field_int(place, "offset");
	off_t end = vrms_field_has(place, "size") ? at + vrms_field_int(place, "size")
						  : lseek(fd, 0, SEEK_END);
	uint8_t piece[PIECE_BYTES], sum[EVP_MAX_MD_SIZE];
	char text[2 * EVP_MAX_MD_SIZE + 1] = "";
	unsigned sum_bytes = 0;

	if (end < 0 || EVP_DigestInit(digest, EVP_get_digestbyname(
						  vrms_field_text(entry, "algorithm"))) != 1) {
		return UNREADABLE;
	}
	while (at < end) {
		ssize_t size =
		    pread(fd, piece, end - at < PIECE_BYTES ? (size_t)(end - at) : PIECE_BYTES, at);

		if (size <= 0 || EVP_DigestUpdate(digest, piece, (size_t)size) != 1) {
			return UNREADABLE;
		}
		at += size;
	}
	EVP_DigestFinal(digest, sum, &sum_bytes);
	vrms_hex_print(sum, sum_bytes, text);
	return strcasecmp(text, vrms_field_text(entry, "sum")) == 0 ? SAME : DIFFERENT;
}

int vrms_import_check_begin(struct vrms_import_check *check, const json_t *sums, const char *name,
			    const json_t *place, struct vrms_error *error)
{
	const json_t *entry = json_object_get(sums, name);

	if (entry == NULL) {
		return 0;
	}
	pid_t pid = vrms_fork(VRMS_FORK_CLOSE_FDS | VRMS_FORK_NEW_GROUP | VRMS_FORK_DIE_WITH_PARENT,
			      NULL, error);

	if (pid < 0) {
		return pid;
	}
	if (pid == 0) {
		_exit(compare(entry, place));
	}
	*check = (struct vrms_import_check){name, pid};
	return 0;
}

int vrms_import_check_finish(struct vrms_import_check *check, struct vrms_task *task)
{
	int status = SAME;

	while (check->pid != 0 && (status = vrms_fork_wait(check->pid, POLL_MS)) == -ETIMEDOUT) {
		int rc = vrms_task_sleep(task, 0);

		if (rc < 0) {
			return rc;
		}
	}
	check->pid = 0;
	if (status == DIFFERENT) {
		return vrms_error_set(
		    task->error, -EBADMSG,
		    "%s does not have the checksum that the manifest states; fetch it again, or, "
		    "if the file is right, import the unpacked .ovf without the .mf beside it",
		    check->name);
	}
	if (status != SAME) {
		return vrms_error_set(task->error, -EIO, "%s cannot be read for its checksum",
				      check->name);
	}
	return 0;
}

void vrms_import_check_done(struct vrms_import_check *check)
{
	if (check->pid != 0) {
		vrms_fork_end(check->pid, 0, END_MS);
	}
}

/* ---- the manifest */

static int read_lines(const json_t *place, const char *name, json_t *sums, struct vrms_error *error)
{
	size_t size = (size_t)vrms_field_int(place, "size");

	if (size > VRMS_IMPORT_TEXT_BYTES_MAX) {
		return vrms_error_set(error, -EFBIG, "%.200s is larger than %d MiB", name,
				      VRMS_IMPORT_TEXT_BYTES_MAX >> 20);
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(size + 1, 1);
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(vrms_field_text(place, "path"), O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0 || pread(fd, text, size, vrms_field_int(place, "offset")) != (ssize_t)size) {
		return vrms_error_set(error, -EIO, "%.200s cannot be read", name);
	}
	return vrms_import_pairs_read_sums(&(struct vrms_import_pairs){sums, name, error}, text,
					   size);
}

static const char *find_member(const struct vrms_import_source *source, const char *pattern)
{
	VRMS_EACH_MEMBER (name, place, source->members) {
		if (fnmatch(pattern, name, FNM_CASEFOLD) == 0) {
			return name;
		}
	}
	return NULL;
}

/* Returns the name of the manifest beside an OVF, or NULL if there is none. */
static const char *find_beside(const struct vrms_import_source *source)
{
	const char *suffix = strrchr(source->path, '.') ?: source->path;
	const char *path =
	    vrms_task_text(source->task, "%.*s.mf", (int)(suffix - source->path), source->path);

	return strcasecmp(suffix, ".ovf") == 0 && access(path, F_OK) == 0 ? strrchr(path, '/') + 1
									  : NULL;
}

int vrms_import_manifest_read(const struct vrms_import_source *source, json_t *sums)
{
	struct vrms_import_check check VRMS_CLEANUP(vrms_import_check_done) = {0};
	struct vrms_task *task = source->task;
	const char *name =
	    source->members != NULL ? find_member(source, "*.mf") : find_beside(source);
	const char *ovf = find_member(source, "*.ovf") ?: strrchr(source->path, '/') + 1;
	json_t *place = NULL;

	if (name == NULL) {
		return 0;
	}
	if (vrms_import_source_place(source, name, &place) < 0 ||
	    read_lines(place, name, sums, task->error) < 0 ||
	    vrms_import_source_place(source, ovf, &place) < 0) {
		return -EINVAL;
	}
	int rc = vrms_import_check_begin(&check, sums, ovf, place, task->error);

	return rc < 0 ? rc : vrms_import_check_finish(&check, task);
}
