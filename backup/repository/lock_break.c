/* lock_break.c - removes a repository's locks for "vrms-backup unlock": all of them, or those whose
 * holders are dead.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/repository/lock_file.h"
#include "backup/repository/lock_watch.h"
#include "common/clock.h"
#include "common/alloc.h"

enum { POLL_MS = 500 };

/* *ret_stream is NULL when the repository has no folder for locks. */
static int open_locks(const char *root, const char *folder, DIR **ret_stream,
		      struct vrms_error *error)
{
	int fd = vrms_lock_folder_open(folder, error);

	if (fd == -ENOENT && access(root, F_OK) == 0) { /* A copy may lack the empty folder. */
		vrms_error_clear(error);
		*ret_stream = NULL;
		return 0;
	}
	if (fd < 0) {
		return fd;
	}
	*ret_stream = VRMS_ALLOCATED(fdopendir(fd));
	return 0;
}

int vrms_lock_break_all(const char *root, struct vrms_error *error)
{
	char *folder VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s/locks", root);
	DIR *stream;
	int count = 0, rc = open_locks(root, folder, &stream, error);

	if (rc < 0 || stream == NULL) {
		return rc;
	}
	for (const struct dirent *row = readdir(stream); row != NULL; row = readdir(stream)) {
		if (strcmp(row->d_name, ".") != 0 && strcmp(row->d_name, "..") != 0 &&
		    (unlinkat(dirfd(stream), row->d_name, 0) == 0 || errno == ENOENT)) {
			count += row->d_name[0] != '.';
		}
	}
	closedir(stream);
	return count;
}

struct search {
	char *folder;
	struct vrms_lock_watch watch;
	/* The holder of a remaining lock is either known to be alive, or it has not been watched
	 * long enough. */
	int removed, alive, unsure;
};

static void check_lock(struct search *search, const char *name, struct vrms_error *error)
{
	char path[4096];
	struct vrms_lock_holder other;

	snprintf(path, sizeof(path), "%s/%s", search->folder, name);
	int rc = vrms_lock_holder_read(path, &other);

	if (name[0] == '.' || rc == -ENOENT) {
		return;
	}
	if (rc < 0 && rc != -EBADMSG) { /* A lock that cannot be read now may well be renewed. */
		vrms_error_errno(error, rc, "%s", path);
		search->alive++;
		return;
	}
	if (vrms_lock_holder_is_dead(&other) ||
	    vrms_lock_watch_stood_still(&search->watch, name, other.id, other.beat, vrms_now_ms(),
					VRMS_LOCK_LEASE_MS)) {
		vrms_lock_file_remove_stale(search->folder, name, &other);
		search->removed++;
		return;
	}
	uint64_t first = vrms_lock_watch_first(&search->watch, name, other.beat);

	if (vrms_lock_holder_is_near(&other) || first != other.beat) {
		search->alive++;
	} else {
		search->unsure++;
	}
	vrms_error_set(error, -EBUSY, "%s (process %lld on %s)",
		       rc == 0 ? other.purpose : "somebody unknown", (long long)other.pid,
		       other.host);
}

int vrms_lock_break_dead(const char *root, const atomic_bool *stop, int *ret_alive,
			 struct vrms_error *error)
{
	char *folder VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s/locks", root);
	struct search search = {.folder = folder};

	do {
		DIR *stream;

		if (search.unsure > 0) {
			vrms_sleep_ms(POLL_MS);
		}
		int rc = open_locks(root, folder, &stream, error);

		if (rc < 0 || stream == NULL) {
			return rc;
		}
		search.alive = search.unsure = 0;
		for (const struct dirent *row = readdir(stream); row != NULL;
		     row = readdir(stream)) {
			check_lock(&search, row->d_name, error);
		}
		closedir(stream);
	} while (search.unsure > 0 && !(stop != NULL && atomic_load(stop)));
	*ret_alive = search.alive + search.unsure;
	return search.removed;
}
