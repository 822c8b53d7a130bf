/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/lock.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/repository/file_io.h"
#include "backup/repository/format.h"
#include "backup/repository/lock_file.h"
#include "backup/repository/lock_watch.h"
#include "backup/repository/reserve.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/thread.h"
#include "common/utf8.h"

enum { BEAT_MS = 5000, LOOK_MS = 200, HALF_WRITTEN_MS = 20, AGAIN_MAX = 50, RAISE_MS = 3600000 };
enum { NAME_BYTES = 16 + VRMS_ID_TEXT_BYTES };

struct vrms_lock {
	char *root;
	char *folder; /* ROOT/locks */
	char name[NAME_BYTES];
	char *path; /* FOLDER/NAME */
	struct vrms_lock_holder holder;
	int fd; /* of the file, for beats */
	pthread_t thread;
	bool has_thread;
	bool is_phantom;   /* of a reader who cannot write: nobody knows of it */
	bool owes_reserve; /* It has used the room of the reserve, or may have. */
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool is_ending;
	const atomic_bool *stop;
	/* With a subject, this is the purpose under which release 0.4 backs it up as the writer. */
	char rival[80];
	struct vrms_lock *raised; /* the writer's lock, or NULL */
	struct vrms_lock *next;
};

static struct vrms_lock *all; /* These are the locks that vrms_lock_abandon() removes. */
static pthread_mutex_t all_mutex = PTHREAD_MUTEX_INITIALIZER;

static bool has_subject(const struct vrms_lock *lock)
{
	return lock->rival[0] != '\0';
}

static int path_of(const struct vrms_lock *lock, const char *name, char **ret_path)
{
	return asprintf(ret_path, "%s/%s", lock->folder, name) < 0 ? -ENOMEM : 0;
}

static void *beat_thread(void *argument)
{
	struct vrms_lock *lock = argument;

	pthread_mutex_lock(&lock->lock);
	while (!lock->is_ending) {
		struct timespec until = vrms_thread_in_ms(BEAT_MS);

		pthread_cond_timedwait(&lock->wake, &lock->lock, &until);
		lock->holder.beat++;
		if (!lock->is_ending) {
			/* A beat that cannot be written is told by vrms_lock_check(). */
			(void)!vrms_lock_file_beat(lock->fd, &lock->holder);
		}
	}
	pthread_mutex_unlock(&lock->lock);
	return NULL;
}

static int start_beat(struct vrms_lock *lock, struct vrms_error *error)
{
	int rc;

	lock->fd = open(lock->path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (lock->fd < 0) {
		return vrms_error_errno(error, -errno, "lock");
	}
	pthread_mutex_init(&lock->lock, NULL);
	vrms_thread_condition_init(&lock->wake);
	rc = pthread_create(&lock->thread, NULL, beat_thread, lock);
	lock->has_thread = rc == 0;
	return rc != 0 ? vrms_error_errno(error, -rc, "lock") : 0;
}

static int check_file(const struct vrms_lock *lock, struct vrms_error *error)
{
	struct vrms_lock_holder now;
	int rc;

	if (lock->is_phantom) {
		return 0;
	}
	rc = vrms_lock_holder_read(lock->path, &now);
	if (rc == -ENOENT || (rc == 0 && strcmp(now.id, lock->holder.id) != 0)) {
		return vrms_error_set(error, -ESTALE,
				      "another program took over the repository's lock, because "
				      "this one had not renewed it in time");
	}
	return rc < 0 ? vrms_error_errno(error, rc, "%s", lock->path) : 0;
}

int vrms_lock_check(const struct vrms_lock *lock, struct vrms_error *error)
{
	int rc = check_file(lock, error);

	return rc < 0 || lock->raised == NULL ? rc : check_file(lock->raised, error);
}

static void remove_own(const struct vrms_lock *lock)
{
	if (!lock->is_phantom && check_file(lock, NULL) == 0) {
		unlink(lock->path);
	}
}

/* The mutex stays locked, so that no other thread takes or releases a lock any more. */
void vrms_lock_abandon(void)
{
	pthread_mutex_lock(&all_mutex);
	for (const struct vrms_lock *lock = all; lock != NULL; lock = lock->next) {
		remove_own(lock);
	}
}

void vrms_lock_release(struct vrms_lock *lock)
{
	if (lock == NULL) {
		return;
	}
	vrms_lock_release(lock->raised);
	if (lock->owes_reserve) {
		vrms_reserve_make(lock->root, true);
	}
	pthread_mutex_lock(&all_mutex);
	for (struct vrms_lock **link = &all; *link != NULL; link = &(*link)->next) {
		if (*link == lock) {
			*link = lock->next;
			break;
		}
	}
	if (lock->has_thread) {
		pthread_mutex_lock(&lock->lock);
		lock->is_ending = true;
		pthread_cond_broadcast(&lock->wake);
		pthread_mutex_unlock(&lock->lock);
		pthread_join(lock->thread, NULL);
		remove_own(lock);
	}
	pthread_mutex_unlock(&all_mutex);
	vrms_closep(&lock->fd);
	free(lock->root);
	free(lock->folder);
	free(lock->path);
	free(lock);
}

static void name_subject(const char *subject, char ret_name[NAME_BYTES])
{
	snprintf(ret_name, NAME_BYTES, "subject-%016" PRIx64,
		 vrms_checksum(subject, strlen(subject)));
}

/* Whether these two cannot go together. */
static bool is_barred(const struct vrms_lock *lock, const char *name,
		      const struct vrms_lock_holder *other)
{
	if (has_subject(lock) &&
	    (strcmp(name, lock->name) == 0 ||
	     (other->kind == VRMS_LOCK_WRITER && strcmp(other->purpose, lock->rival) == 0))) {
		return true;
	}
	if (lock->holder.kind == VRMS_LOCK_READER) {
		return other->kind == VRMS_LOCK_EXCLUSIVE;
	}
	char waiting[NAME_BYTES];

	name_subject(VRMS_LOCK_PRUNE_WAITS, waiting);
	return (lock->holder.kind == VRMS_LOCK_EXCLUSIVE && strcmp(name, waiting) != 0) ||
	       other->kind != VRMS_LOCK_READER;
}

/* A lock of which only the name is there yet has its content in an instant. */
static int read_other(const char *path, struct vrms_lock_holder *ret_other)
{
	int rc = vrms_lock_holder_read(path, ret_other);

	for (int i = 0; i < 5 && rc == -EBADMSG; i++) {
		vrms_sleep_ms(HALF_WRITTEN_MS);
		rc = vrms_lock_holder_read(path, ret_other);
	}
	return rc;
}

static void tell_holder(const struct vrms_lock_holder *other, struct vrms_error *error)
{
	vrms_error_set(error, -EBUSY, "the repository is in use by %s (process %lld on %s)%s",
		       other->purpose, (long long)other->pid, other->host,
		       vrms_lock_holder_is_near(other)
			   ? ""
			   : "; should that host be dead: --lock-wait 1min, or \"unlock\"");
}

/* 1 when that lock is in our way and alive, 0 when not. */
static int is_in_the_way(struct vrms_lock *lock, const char *name, struct vrms_lock_watch *watch,
			 struct vrms_error *error)
{
	char *path VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_lock_holder other;
	int rc;

	if (name[0] == '.' || path_of(lock, name, &path) < 0) {
		return 0;
	}
	rc = read_other(path, &other);
	if (rc == -ENOENT || strcmp(other.id, lock->holder.id) == 0 ||
	    (rc == -EACCES && lock->is_phantom) || (rc == 0 && !is_barred(lock, name, &other))) {
		return 0;
	}
	if (rc < 0 && rc != -EBADMSG) { /* a file server that is away says nothing of its locks */
		vrms_error_errno(error, rc, "%s", path);
		return 1;
	}
	if (rc < 0) { /* written by nobody we know: its age decides */
		snprintf(other.purpose, sizeof(other.purpose), "somebody unknown");
		snprintf(other.host, sizeof(other.host), "some host");
	}
	if (vrms_lock_holder_is_dead(&other) ||
	    vrms_lock_watch_stood_still(watch, name, other.id, other.beat, vrms_now_ms(),
					VRMS_LOCK_LEASE_MS)) {
		vrms_lock_file_remove_stale(lock->folder, name, &other);
		return 0;
	}
	tell_holder(&other, error);
	return 1;
}

static int look(struct vrms_lock *lock, struct vrms_lock_watch *watch, struct vrms_error *error)
{
	DIR *stream = opendir(lock->folder);
	const char *name;
	int found = 0, rc;

	if (stream == NULL) {
		return vrms_error_errno(error, -errno, "%s", lock->folder);
	}
	while ((rc = vrms_io_next_name(stream, &name)) > 0) {
		found |= is_in_the_way(lock, name, watch, error);
	}
	closedir(stream);
	return rc < 0 ? vrms_error_errno(error, rc, "%s", lock->folder) : found;
}

/* First our file, then the look at the others: of two that start together at
 * least one sees the other.  An exclusive file would turn all commands away while its owner only
 * waits, so its owner also looks before it. */
static int try_once(struct vrms_lock *lock, struct vrms_lock_watch *watch, struct vrms_error *error)
{
	int rc = lock->holder.kind == VRMS_LOCK_EXCLUSIVE ? look(lock, watch, error) : 0;

	if (rc != 0) {
		return rc > 0 ? -EBUSY : rc;
	}
	if (!lock->is_phantom) {
		rc = vrms_lock_file_make(lock->folder, lock->name, &lock->holder, error);
	}
	if (rc == -EEXIST) { /* another writer, dead or alive */
		rc = look(lock, watch, error);
		return rc > 0 ? -EBUSY : rc < 0 ? rc : -EAGAIN;
	}
	if (rc < 0) {
		return rc;
	}
	rc = look(lock, watch, error);
	if (rc != 0 && !lock->is_phantom) {
		unlink(lock->path);
	}
	return rc > 0 ? -EBUSY : rc;
}

static int wait_for(struct vrms_lock *lock, const struct vrms_lock_request *request,
		    struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, request->wait_ms);
	struct vrms_lock_watch *watch VRMS_CLEANUP(vrms_freep) = calloc(1, sizeof(*watch));
	int rc = watch == NULL ? -ENOMEM : -EAGAIN;

	for (int again = 0; rc == -EAGAIN || rc == -EBUSY;) {
		if (request->stop != NULL && atomic_load(request->stop)) {
			return vrms_error_set(error, -ECANCELED, "stopped");
		}
		rc = try_once(lock, watch, error);
		if (rc == -EAGAIN && ++again > AGAIN_MAX) { /* a name that nobody can remove */
			rc = vrms_error_set(error, -EBUSY, "%s/%s cannot be removed", lock->folder,
					    lock->name);
		}
		if (rc == -EBUSY && !vrms_deadline_pause(&deadline, LOOK_MS)) {
			return rc;
		}
	}
	return rc;
}

static void name_lock(struct vrms_lock *lock, const struct vrms_lock_request *request)
{
	const char *subject = request->subject;

	lock->holder.kind = subject != NULL ? VRMS_LOCK_READER : request->kind;
	if (subject != NULL) {
		name_subject(subject, lock->name);
		snprintf(lock->rival, sizeof(lock->rival), VRMS_BACKUP_PURPOSE, subject);
		vrms_utf8_mend(lock->rival);
	} else if (request->kind == VRMS_LOCK_READER) {
		snprintf(lock->name, sizeof(lock->name), "reader-%s", lock->holder.id);
	} else {
		strcpy(lock->name, "writer");
	}
}

static int prepare(struct vrms_lock *lock, const struct vrms_lock_request *request,
		   struct vrms_error *error)
{
	int rc;

	lock->fd = -1;
	lock->stop = request->stop;
	lock->root = strdup(request->root);
	snprintf(lock->holder.purpose, sizeof(lock->holder.purpose), "%s", request->purpose);
	vrms_utf8_mend(lock->holder.purpose);
	if (lock->root == NULL || asprintf(&lock->folder, "%s/locks", request->root) < 0) {
		lock->folder = NULL;
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_lock_holder_fill(&lock->holder, error);
	name_lock(lock, request);
	if (path_of(lock, lock->name, &lock->path) < 0) {
		lock->path = NULL;
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return rc;
}

static bool is_full(int rc)
{
	return rc == -ENOSPC || rc == -EDQUOT;
}

/* A reader who cannot write goes without: then a prune may end a restore, with an error. */
static bool is_without(int rc)
{
	return rc == -EROFS || rc == -EACCES || rc == -EPERM || rc == -ENOENT || is_full(rc);
}

static int acquire(struct vrms_lock *lock, const struct vrms_lock_request *request,
		   struct vrms_error *error)
{
	int rc = wait_for(lock, request, error);

	if (rc == -ENOENT && (mkdir(lock->folder, 0700) == 0 || errno == EEXIST)) {
		vrms_error_clear(error);
		rc = wait_for(lock, request, error);
	}
	if (is_full(rc) && request->kind == VRMS_LOCK_EXCLUSIVE &&
	    vrms_reserve_give(request->root)) {
		lock->owes_reserve = true;
		vrms_error_clear(error);
		rc = wait_for(lock, request, error);
	}
	if (is_without(rc) && request->kind == VRMS_LOCK_READER) {
		vrms_error_clear(error);
		lock->is_phantom = true;
		rc = wait_for(lock, request, error);
		if (is_without(rc)) {
			vrms_error_clear(error);
			rc = 0;
		}
	}
	lock->owes_reserve |= rc == 0 && request->kind == VRMS_LOCK_EXCLUSIVE;
	return rc < 0 || lock->is_phantom ? rc : start_beat(lock, error);
}

int vrms_lock_take(const struct vrms_lock_request *request, struct vrms_lock **ret_lock,
		   struct vrms_error *error)
{
	struct vrms_lock *lock VRMS_CLEANUP(vrms_lock_releasep) = calloc(1, sizeof(*lock));
	int rc;

	if (lock == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = prepare(lock, request, error);
	if (rc == 0) {
		pthread_mutex_lock(&all_mutex);
		lock->next = all;
		all = lock;
		pthread_mutex_unlock(&all_mutex);
		rc = acquire(lock, request, error);
	}
	if (rc == 0) {
		*ret_lock = VRMS_TAKE(lock);
	}
	return rc;
}

void vrms_lock_give_way(const struct vrms_lock_request *request)
{
	struct vrms_lock *lock VRMS_CLEANUP(vrms_lock_releasep) = NULL;
	struct vrms_lock_request own = *request;
	char name[NAME_BYTES], path[PATH_MAX];

	own.subject = VRMS_LOCK_PRUNE_WAITS;
	name_subject(own.subject, name);
	snprintf(path, sizeof(path), "%s/locks/%s", own.root, name);
	if (access(path, F_OK) == 0) {
		(void)!vrms_lock_take(&own, &lock, NULL);
	}
}

int vrms_lock_raise(struct vrms_lock *lock, struct vrms_error *error)
{
	if (lock == NULL || !has_subject(lock) || lock->raised != NULL) {
		return 0;
	}
	const struct vrms_lock_request request = {lock->root, VRMS_LOCK_WRITER,
						  lock->holder.purpose, RAISE_MS, lock->stop};

	return vrms_lock_take(&request, &lock->raised, error);
}

void vrms_lock_lower(struct vrms_lock *lock)
{
	if (lock != NULL) {
		vrms_lock_release(VRMS_TAKE(lock->raised));
	}
}

bool vrms_lock_is_writer(const struct vrms_lock *lock)
{
	return lock->holder.kind != VRMS_LOCK_READER || lock->raised != NULL;
}

const char *vrms_lock_subject_name(const struct vrms_lock *lock)
{
	return has_subject(lock) ? lock->name : NULL;
}
