/* points.c - the folder points/: VM/SEQUENCE.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/repository/async_call.h"
#include "backup/repository/document.h"
#include "backup/repository/point.h"
#include "backup/repository/point_name.h"
#include "common/array.h"
#include "common/utf8.h"
#include "common/word_list.h"

static const char trial_suffix[] = ".trial";
static const char removed_suffix[] = ".removed";

void vrms_point_list_done(struct vrms_point_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		vrms_point_done(&list->points[i]);
	}
	for (size_t i = 0; i < list->damaged_count; i++) {
		free(list->damaged[i]);
	}
	free(list->points);
	free(list->damaged);
	memset(list, 0, sizeof(*list));
}

bool vrms_point_list_has_vm(const struct vrms_point_list *list, const char *vm)
{
	for (size_t i = 0; i < list->count; i++) {
		if (strcmp(list->points[i].vm, vm) == 0) {
			return true;
		}
	}
	return false;
}

size_t vrms_point_list_count_of_vm(const struct vrms_point_list *list, size_t first)
{
	size_t end = first;

	while (end < list->count && strcmp(list->points[end].vm, list->points[first].vm) == 0) {
		end++;
	}
	return end - first;
}

static bool is_backup_of(const struct vrms_point *point, const char *uuid)
{
	return vrms_point_is_backup(point->note, point->uuid, uuid);
}

size_t vrms_points_choose_backups(const struct vrms_point *points, size_t count, const char *uuid,
				  struct vrms_point *ret_backups)
{
	size_t chosen = 0;

	VRMS_EACH_IN (point, points, count) {
		if (is_backup_of(point, uuid)) {
			ret_backups[chosen++] = *point;
		}
	}
	return chosen;
}

const struct vrms_point *vrms_points_latest(const struct vrms_point *points, size_t count)
{
	for (size_t i = count; i-- > 0;) {
		if (is_backup_of(&points[i], "")) {
			return &points[i];
		}
	}
	return count > 0 ? &points[count - 1] : NULL;
}

/* Sizes that contradict each other: another program's fault, or a stranger's work.  Nothing is
 * allocated or written by them. */
static int check_sizes(const struct vrms_repository *repository, const struct vrms_point *point,
		       struct vrms_error *error)
{
	uint64_t block_bytes = vrms_repository_config(repository)->block_bytes;

	for (size_t i = 0; i < point->part_count; i++) {
		const struct vrms_point_part *part = &point->parts[i];
		uint64_t blocks = part->bytes / block_bytes + (part->bytes % block_bytes != 0);

		if (part->is_disk && vrms_point_find(point, part->name) != part) {
			return vrms_error_set(error, -EBADMSG, "disk '%.60s' is there twice",
					      part->name);
		}
		if (part->tree.block_count != blocks) {
			return vrms_error_set(error, -EBADMSG,
					      "'%.60s' has %" PRIu64 " bytes in %" PRIu64
					      " blocks: impossible",
					      part->name, part->bytes, part->tree.block_count);
		}
	}
	return 0;
}

static int read_point(struct vrms_repository *repository, const char *path,
		      struct vrms_point *ret_point, struct vrms_error *error)
{
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	char own_path[VRMS_POINT_PATH_BYTES];
	int rc = vrms_document_read(vrms_repository_store(repository), path,
				    vrms_repository_master(repository), &value, error);

	if (rc < 0) { /* too large, or sealed in a plain repository: none of ours */
		return rc == -EFBIG || rc == -ENOKEY ? -EBADMSG : rc;
	}
	rc = vrms_point_decode(value, &point, error);
	if (rc == 0) {
		rc = check_sizes(repository, &point, error);
	}
	if (rc == 0) {
		rc = vrms_point_path(point.vm, point.sequence, own_path, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc == -EINVAL ? -EBADMSG : rc, "%s", path);
	}
	if (strcmp(path, own_path) != 0) {
		return vrms_error_set(error, -EBADMSG, "%s: holds the point '%s@%" PRIu64 "'", path,
				      point.vm, point.sequence);
	}
	*ret_point = point;
	point = (struct vrms_point){0};
	return 0;
}

static int add_damaged(struct vrms_point_list *list, const char *text)
{
	char **row = VRMS_TRY_APPEND(list->damaged, list->damaged_count);

	return row != NULL && (*row = strdup(text)) != NULL ? 0 : -ENOMEM;
}

/* points/VM/SEQUENCE.trial; one that cannot be read is none: the next trial replaces it. */
static void read_trial(struct vrms_repository *repository, const char *path,
		       struct vrms_trial *trial)
{
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	char trial_path[VRMS_POINT_PATH_BYTES];
	const char *text, *host;
	json_int_t time_s, took_ms;
	int is_passed;

	snprintf(trial_path, sizeof(trial_path), "%s%s", path, trial_suffix);
	if (vrms_document_read(vrms_repository_store(repository), trial_path,
			       vrms_repository_master(repository), &value, NULL) < 0 ||
	    json_unpack(value, "{s:I,s:b,s:I,s:s,s:s}", "time", &time_s, "passed", &is_passed,
			"took_ms", &took_ms, "text", &text, "host", &host) != 0) {
		return;
	}
	*trial =
	    (struct vrms_trial){.time_s = time_s, .is_passed = is_passed != 0, .took_ms = took_ms};
	snprintf(trial->text, sizeof(trial->text), "%s", text);
	snprintf(trial->host, sizeof(trial->host), "%s", host);
	vrms_utf8_mask_controls(trial->text);
	vrms_utf8_mask_controls(trial->host);
}

static bool is_sequence(const char *name)
{
	return name[0] != '\0' && strspn(name, "0123456789") == strlen(name);
}

static int read_folder(struct vrms_repository *repository, const char *folder,
		       struct vrms_point_list *list, struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(repository);
	struct vrms_store_list rows VRMS_CLEANUP(vrms_store_list_done) = {0};
	int rc = store->list(store->context, folder, &rows, error);

	if (rc < 0) {
		return rc;
	}
	if (VRMS_TRY_RESERVE(list->points, list->count + rows.count) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < rows.count && rc == 0; i++) {
		char path[VRMS_POINT_PATH_BYTES];

		if (!is_sequence(rows.rows[i].name)) {
			continue;
		}
		snprintf(path, sizeof(path), "%s/%.20s", folder, rows.rows[i].name);
		rc = read_point(repository, path, &list->points[list->count], error);
		if (rc == 0) {
			/* Sorted, a point's trial comes right behind it. */
			if (i + 1 < rows.count && strstr(rows.rows[i + 1].name, trial_suffix)) {
				read_trial(repository, path, &list->points[list->count].trial);
			}
			list->count++;
		} else if (vrms_store_is_damage(rc) && error != NULL) {
			rc = add_damaged(list, error->text);
		} else if (rc == -ENOENT) { /* pruned since */
			rc = 0;
		}
	}
	return rc;
}

struct folders {
	struct vrms_repository *repository;
	struct vrms_store_list names;
	struct vrms_point_list *lists; /* There is one for each name. */
};

static int read_one_folder(void *context, size_t number, struct vrms_error *error)
{
	struct folders *folders = context;
	char path[VRMS_POINT_PATH_BYTES];

	snprintf(path, sizeof(path), "points/%.255s", folders->names.rows[number].name);
	return read_folder(folders->repository, path, &folders->lists[number], error);
}

static int move_points(struct vrms_point_list *from, struct vrms_point_list *to,
		       struct vrms_error *error)
{
	if (VRMS_TRY_RESERVE(to->points, to->count + from->count) < 0 ||
	    VRMS_TRY_RESERVE(to->damaged, to->damaged_count + from->damaged_count) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < from->count; i++) {
		to->points[to->count++] = from->points[i];
	}
	for (size_t i = 0; i < from->damaged_count; i++) {
		to->damaged[to->damaged_count++] = from->damaged[i];
	}
	from->count = from->damaged_count = 0;
	return 0;
}

/* In a distant store each point costs a round trip, so many VMs are read at once. */
static int read_all(struct vrms_repository *repository, struct vrms_point_list *list,
		    struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(repository);
	struct folders folders = {repository};
	int rc = store->list(store->context, "points", &folders.names, error);
	size_t count = folders.names.count;

	folders.lists = calloc(count + 1, sizeof(*folders.lists));
	if (rc == 0 && folders.lists == NULL) {
		rc = vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (rc == 0) {
		rc = vrms_async_each(store->is_distant ? (unsigned int)count : 0, count,
				     read_one_folder, &folders, error);
	}
	for (size_t i = 0; i < count && folders.lists != NULL; i++) {
		rc = rc < 0 ? rc : move_points(&folders.lists[i], list, error);
		vrms_point_list_done(&folders.lists[i]);
	}
	free(folders.lists);
	vrms_store_list_done(&folders.names);
	return rc;
}

int vrms_points_read(struct vrms_repository *repository, const char *vm,
		     struct vrms_point_list *ret_list, struct vrms_error *error)
{
	struct vrms_point_list list = {0};
	struct vrms_error text = {0};
	char folder[VRMS_POINT_FOLDER_BYTES];
	int rc = vm != NULL ? vrms_point_folder(vm, folder, &text) : 0;

	if (rc == 0) {
		rc = vm != NULL ? read_folder(repository, folder, &list, &text)
				: read_all(repository, &list, &text);
	}
	if (rc < 0) {
		vrms_point_list_done(&list);
		return vrms_error_set(error, rc, "%s", text.text);
	}
	*ret_list = list;
	return 0;
}

/* The highest sequence in a folder, 0 when it is empty.
 * ever: also of points that are gone. */
static int last_sequence(struct vrms_repository *repository, const char *vm, bool ever,
			 uint64_t *ret_sequence, struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(repository);
	struct vrms_store_list rows VRMS_CLEANUP(vrms_store_list_done) = {0};
	char folder[VRMS_POINT_FOLDER_BYTES];
	uint64_t last = 0;
	int rc = vrms_point_folder(vm, folder, error);

	if (rc == 0) {
		rc = store->list(store->context, folder, &rows, error);
	}
	for (size_t i = 0; i < rows.count && rc == 0; i++) {
		uint64_t sequence = ever || is_sequence(rows.rows[i].name)
					? strtoull(rows.rows[i].name, NULL, 10)
					: 0;

		last = sequence > last ? sequence : last;
	}
	*ret_sequence = last;
	return rc;
}

int vrms_point_locate(struct vrms_repository *repository, const char *name, char *ret_vm,
		      uint64_t *ret_sequence, struct vrms_error *error)
{
	int rc = vrms_point_name_parse(name, ret_vm, ret_sequence, error);

	if (rc == 0 && *ret_sequence == 0) {
		rc = last_sequence(repository, ret_vm, false, ret_sequence, error);
		if (rc == 0 && *ret_sequence == 0) {
			rc = vrms_error_set(error, -ENOENT, "no backup of VM '%s'", ret_vm);
		}
	}
	return rc;
}

/* If a point is damaged, it may be the latest backup, and no older one takes its place in silence.
 */
static int find_latest(struct vrms_repository *repository, const char *vm, uint64_t *sequence,
		       struct vrms_error *error)
{
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	int rc = vrms_points_read(repository, vm, &list, error);

	if (rc == 0 && list.damaged_count > 0) {
		return vrms_error_set(error, -EBADMSG, "%s; name the point by its number",
				      list.damaged[0]);
	}
	if (rc == 0 && list.count > 0) {
		*sequence = vrms_points_latest(list.points, list.count)->sequence;
	}
	return rc;
}

static int read_numbered(struct vrms_repository *repository, const char *vm, uint64_t sequence,
			 struct vrms_point *ret_point, struct vrms_error *error)
{
	char path[VRMS_POINT_PATH_BYTES];
	int rc = vrms_point_path(vm, sequence, path, error);

	if (rc == 0) {
		rc = read_point(repository, path, ret_point, error);
	}
	if (rc == 0) {
		read_trial(repository, path, &ret_point->trial);
	}
	return rc;
}

/* The newest point is usually the latest backup, which saves reading the others. */
int vrms_point_read(struct vrms_repository *repository, const char *name,
		    struct vrms_point *ret_point, struct vrms_error *error)
{
	char vm[VRMS_VM_BYTES_MAX + 1];
	uint64_t named = 0, sequence = 0;
	int rc = vrms_point_name_parse(name, vm, &named, error);

	if (rc == 0) {
		rc = vrms_point_locate(repository, name, vm, &sequence, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = read_numbered(repository, vm, sequence, ret_point, error);
	if (rc == 0 && named == 0 && !is_backup_of(ret_point, "")) {
		vrms_point_done(ret_point);
		rc = find_latest(repository, vm, &sequence, error);
		if (rc == 0) {
			rc = read_numbered(repository, vm, sequence, ret_point, error);
		}
	}
	return rc == -ENOENT ? vrms_error_set(error, rc, "no point '%s'", name) : rc;
}

int vrms_point_commit(struct vrms_repository *repository, struct vrms_point *point,
		      struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(repository);
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	char path[VRMS_POINT_PATH_BYTES];
	uint64_t sequence = point->sequence;
	int rc = vrms_repository_guard(repository, error);

	if (rc == 0 && sequence == 0) {
		rc = last_sequence(repository, point->vm, true, &sequence, error);
		sequence++;
	}
	if (rc == 0) {
		rc = vrms_point_folder(point->vm, path, error);
	}
	if (rc == 0) {
		rc = store->folder(store->context, path, error);
	}
	if (rc == 0) {
		rc = vrms_point_path(point->vm, sequence, path, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (sequence == 0 || sequence > VRMS_SEQUENCE_MAX) {
		return vrms_error_set(error, -EOVERFLOW, "%s: a file beside it has the last number",
				      path);
	}
	point->sequence = sequence;
	if (point->full_sequence == 0) {
		point->full_sequence = sequence;
	}
	value = vrms_point_encode(point);
	if (value == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: cannot be encoded", path);
	}
	return vrms_document_write(store, path, vrms_repository_master(repository), value, error);
}

json_t *vrms_trial_encode(const struct vrms_trial *trial)
{
	return json_pack("{s:I,s:b,s:I,s:s,s:s}", "time", (json_int_t)trial->time_s, "passed",
			 (int)trial->is_passed, "took_ms", (json_int_t)trial->took_ms, "text",
			 trial->text, "host", trial->host);
}

int vrms_trial_write(struct vrms_repository *repository, const struct vrms_point *point,
		     const struct vrms_trial *trial, struct vrms_error *error)
{
	json_t *value VRMS_CLEANUP(json_decrefp) = vrms_trial_encode(trial);
	char path[VRMS_POINT_PATH_BYTES];
	int rc = vrms_repository_guard(repository, error);

	if (rc == 0) {
		rc = vrms_point_path(point->vm, point->sequence, path, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (value == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	strcat(path, trial_suffix);
	return vrms_document_write(vrms_repository_store(repository), path,
				   vrms_repository_master(repository), value, error);
}

static bool is_mark_before(const char *name, uint64_t sequence)
{
	size_t digits = strspn(name, "0123456789");

	return digits > 0 && strcmp(name + digits, removed_suffix) == 0 &&
	       strtoull(name, NULL, 10) < sequence;
}

/* A file whose name says that this number was given out: else the next point would have it when
 * the newest one goes.  Nothing in it can be damaged.  Older marks go. */
static int mark_removed(struct vrms_repository *repository, const struct vrms_point *point,
			struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(repository);
	struct vrms_store_list rows VRMS_CLEANUP(vrms_store_list_done) = {0};
	char folder[VRMS_POINT_FOLDER_BYTES], path[VRMS_POINT_PATH_BYTES];
	uint64_t last;
	int rc = last_sequence(repository, point->vm, true, &last, error);

	if (rc < 0 || last > point->sequence) {
		return rc;
	}
	rc = vrms_point_path(point->vm, point->sequence, path, error);
	if (rc == 0) {
		rc = vrms_point_folder(point->vm, folder, error);
	}
	if (rc == 0) {
		rc = store->list(store->context, folder, &rows, error);
	}
	if (rc == 0) {
		strcat(path, removed_suffix);
		rc = vrms_store_put(store, path, "", 0, error);
	}
	for (size_t i = 0; i < rows.count && rc == 0; i++) {
		if (is_mark_before(rows.rows[i].name, point->sequence)) {
			snprintf(path, sizeof(path), "%s/%.30s", folder, rows.rows[i].name);
			rc = store->remove(store->context, path, error);
		}
	}
	return rc;
}

int vrms_point_remove_older(struct vrms_repository *repository, const struct vrms_point *point,
			    struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(repository);
	char path[VRMS_POINT_PATH_BYTES];
	int rc = vrms_repository_guard(repository, error);

	if (rc == 0) {
		rc = vrms_point_path(point->vm, point->sequence, path, error);
	}
	if (rc == 0) {
		rc = store->remove(store->context, path, error);
	}
	if (rc < 0) {
		return rc;
	}
	strcat(path, trial_suffix);
	return store->remove(store->context, path, error);
}

int vrms_point_remove(struct vrms_repository *repository, const struct vrms_point *point,
		      struct vrms_error *error)
{
	int rc = vrms_repository_guard(repository, error);

	if (rc < 0) {
		return rc;
	}
	rc = mark_removed(repository, point, error);
	return rc < 0 ? rc : vrms_point_remove_older(repository, point, error);
}
