/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/volume/volumes.h"

#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/volume/peers.h"
#include "cli/volume/writer.h"
#include "cluster/verbs.h"
#include "common/child.h"
#include "common/device.h"
#include "common/file.h"
#include "common/parse.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"

enum { INFO_MS = 30000, MEASURE_MS = 600000, WIPE_BYTES = 256 << 20 };

uint64_t vrms_volumes_round_size(uint64_t bytes)
{
	enum { SECTOR_BYTES = 4096 };

	return (bytes + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES;
}

int vrms_volumes_parse_size(const char *text, uint64_t *ret_bytes, struct vrms_error *error)
{
	uint64_t bytes;

	if (vrms_size_parse(text, &bytes, NULL) < 0 || bytes < 1 << 20 ||
	    bytes > UINT64_C(1) << 50) {
		return vrms_error_set(error, -EINVAL,
				      "'%s' is not a size from 1M to 1P, such as 40G", text);
	}
	*ret_bytes = vrms_volumes_round_size(bytes);
	return 0;
}

/* Runs qemu-img, and gives the member `key` of what it says about the image at `path`. */
static int ask_bytes(struct vrms_task *task, const char *const *argv, const char *path,
		     const char *key, uint64_t *ret_bytes)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {.argv = argv,
					     .timeout_ms = strcmp(argv[1], "info") == 0
							       ? INFO_MS
							       : MEASURE_MS,
					     .dies_with_parent = true};
	int rc = vrms_child_run(&spec, &result, task->error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *info = json_loads(result.output, 0, NULL);

	if (vrms_field_int(info, key) <= 0) {
		return vrms_error_set(task->error, -EIO, "the size of '%s' is not known: %.*s",
				      path, (int)strcspn(result.errors, "\n"), result.errors);
	}
	*ret_bytes = (uint64_t)vrms_field_int(info, key);
	return 0;
}

int vrms_volumes_disk_bytes(struct vrms_task *task, const char *path, const char *format,
			    uint64_t *ret_bytes)
{
	bool is_blocked VRMS_CLEANUP(vrms_interrupt_unblock) = vrms_interrupt_block();
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *const *argv =
	    VRMS_ARGV("qemu-img", "info", "-U", "--output=json", "-f", format, "--", path);
	int rc = vrms_device_forget(path) ? 0 : vrms_lv_use_image(&use, path, "raw", task->error);

	if (use.paths == NULL) {
		vrms_interrupt_unblock(&is_blocked);
	}
	return rc < 0 ? rc : ask_bytes(task, argv, path, "virtual-size", ret_bytes);
}

int vrms_volumes_copy_bytes(struct vrms_task *task, const char *path, const char *format,
			    uint64_t *ret_bytes)
{
	bool is_blocked VRMS_CLEANUP(vrms_interrupt_unblock) = vrms_interrupt_block();
	struct vrms_lv_use use VRMS_CLEANUP(vrms_lv_use_done) = {0};
	const char *const *argv = VRMS_ARGV("qemu-img", "measure", "-U", "--output=json", "-O",
					    "qcow2", "-f", format, "--", path);
	int rc = vrms_lv_use_image(&use, path, format, task->error);

	if (use.paths == NULL) {
		vrms_interrupt_unblock(&is_blocked);
	}
	return rc < 0 ? rc : ask_bytes(task, argv, path, "required", ret_bytes);
}

static int create(struct vrms_task *task, const struct vrms_lv *lv, const char *path,
		  uint64_t bytes)
{
	if (vrms_remote_is_this_host()) {
		return vrms_writer_ask_ring(task, json_pack("{ss ss sI}", "verb", "create", "path",
							    path, "bytes", (json_int_t)bytes));
	}
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	const char *const *argv =
	    VRMS_ARGV("lvcreate", "--type=linear", "-an", "-Zn", "-Wn", "--setautoactivation=n",
		      "--addtag", VRMS_LV_NEW, "-L", vrms_task_text(task, "%" PRIu64 "b", bytes),
		      "-n", lv->name, lv->group);
	int rc = vrms_writer_begin(&writer, task);

	return rc < 0 ? rc : vrms_writer_run(&writer, lv->group, argv);
}

/* The image is not preallocated, so a guest reads zeros where it has not written, whatever old data
 * the extents hold. */
int vrms_volumes_create(struct vrms_task *task, const char *path, uint64_t disk_bytes,
			struct vrms_lv_use *use)
{
	const char *const *argv =
	    VRMS_ARGV("qemu-img", "create", "-q", "-f", "qcow2", "-o", "preallocation=off", path,
		      vrms_task_text(task, "%" PRIu64, disk_bytes));
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lv_use_add(use, path, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = create(task, &lv, path, vrms_lv_bytes_for(disk_bytes));
	if (rc < 0) {
		return rc;
	}
	rc = vrms_lv_use_map(use, VRMS_LV_NEW, task->error);
	return rc < 0 ? rc : vrms_task_call(task, argv);
}

/* Takes the lock, and then reads the volume's metadata. */
static int lock_volume(struct vrms_task *task, const char *path, struct vrms_writer *writer,
		       struct vrms_lv *ret_lv, json_t **ret_volume)
{
	int rc = vrms_lv_read(path, ret_lv, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_writer_begin(writer, task);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_writer_check_whole(writer, ret_lv->group);
	return rc < 0 ? rc : vrms_lvm_volume(path, ret_volume, task->error);
}

/* lvchange also succeeds when VRMS_WRITER_IF_WHOLE has made it skip the volume. */
static int check_tag(struct vrms_task *task, const char *path, const char *tag)
{
	json_auto_t *volume = NULL;
	int rc = vrms_lvm_volume(path, &volume, task->error);

	if (rc < 0 || vrms_field_is(volume, "tag", tag)) {
		return rc;
	}
	return vrms_error_set(task->error, -ENODEV,
			      "%s is unchanged, because this host has just lost a LUN of its group",
			      path);
}

/* Changes the volume's tag.  It must have the tag `from` or, if that is NULL, any tag of VRMS. */
static int retag(struct vrms_task *task, const char *path, const char *from, const char *to)
{
	if (vrms_remote_is_this_host()) {
		return vrms_writer_ask_ring(task, json_pack("{ss ss ss* ss}", "verb", "retag",
							    "path", path, "from", from, "to", to));
	}
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	json_auto_t *volume = NULL;
	struct vrms_lv lv;
	int rc = lock_volume(task, path, &writer, &lv, &volume);
	const char *tag = vrms_field_text(volume, "tag");

	if (rc < 0 || strcmp(tag, to) == 0 || (from == NULL && strcmp(tag, VRMS_LV_DIRTY) == 0)) {
		return rc;
	}
	if (tag[0] == '\0' || strcmp(tag, from ?: tag) != 0) {
		return vrms_error_set(task->error, -EPERM, "%s %s", path,
				      tag[0] == '\0' ? "was not made by VRMS"
						     : "was removed meanwhile");
	}
	rc = vrms_writer_run(&writer, lv.group,
			     VRMS_ARGV("lvchange", "--deltag", tag, "--addtag", to,
				       VRMS_WRITER_IF_WHOLE, path));
	return rc < 0 ? rc : check_tag(task, path, to);
}

static int flush(struct vrms_task *task, const char *path)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || fsync(fd) < 0) {
		return vrms_error_errno(task->error, -errno, "%s", path);
	}
	return 0;
}

int vrms_volumes_mark_ready(struct vrms_task *task, const char *path)
{
	int rc = flush(task, path);

	return rc < 0 ? rc : retag(task, path, VRMS_LV_NEW, VRMS_LV_READY);
}

static int extend(struct vrms_task *task, const char *path, uint64_t bytes)
{
	if (vrms_remote_is_this_host()) {
		return vrms_writer_ask_ring(task, json_pack("{ss ss sI}", "verb", "extend", "path",
							    path, "bytes", (json_int_t)bytes));
	}
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	json_auto_t *volume = NULL;
	const char *size = vrms_task_text(task, "%" PRIu64 "b", bytes);
	struct vrms_lv lv;
	int rc = lock_volume(task, path, &writer, &lv, &volume);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_field_is(volume, "tag", VRMS_LV_READY)) {
		return vrms_error_set(task->error, -EPERM,
				      "%s is removed, not finished, or not made by VRMS", path);
	}
	if ((uint64_t)vrms_field_int(volume, "bytes") >= bytes) {
		return 0;
	}
	return vrms_writer_run(&writer, lv.group, VRMS_ARGV("lvextend", "-L", size, path));
}

/* All hosts refresh their mappings, because the target of a migration has the volume mapped too.
 * With the old size it would damage the image. */
int vrms_volumes_extend(struct vrms_task *task, const char *path, uint64_t bytes)
{
	int rc = extend(task, path, bytes);

	if (rc < 0) {
		return rc;
	}
	return vrms_peers_ask(task, json_pack("{ss ss}", "verb", "refresh", "path", path), false,
			      NULL);
}

/* Returns -EBUSY unless every host has confirmed in its answer to "unmap" that it has unmapped the
 * volume. */
static int check_unmapped(struct vrms_task *task, json_t *answers, const char *path)
{
	VRMS_EACH_MEMBER (host, answer, answers) {
		if (!vrms_field_true(answer, path)) {
			return vrms_error_set(task->error, -EBUSY, "%s: %s", host,
					      vrms_field_text(answer, path));
		}
	}
	return 0;
}

int vrms_volumes_check_idle(struct vrms_task *task, const char *path)
{
	json_t *request = json_pack("{ss s[s]}", "verb", "unmap", "paths", path), *answers = NULL;
	int rc = vrms_peers_ask(task, request, false, &answers);

	return rc < 0 ? rc : check_unmapped(task, answers, path);
}

/* With BLKZEROOUT the array writes the zeros itself, if it can. */
static int wipe(struct vrms_task *task, const char *path)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_WRONLY | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);

	if (size < 0) {
		return vrms_error_errno(task->error, -errno, "%s", path);
	}
	for (off_t at = 0; at < size; at += WIPE_BYTES) {
		uint64_t range[] = {(uint64_t)at, (uint64_t)MIN(WIPE_BYTES, size - at)};

		vrms_task_progress(task, "wiping %s: %d %%", path, (int)(100 * at / size));
		if (ioctl(fd, BLKZEROOUT, range) < 0) {
			return vrms_error_errno(task->error, -errno, "wiping %s", path);
		}
		if (vrms_task_sleep(task, 0) < 0) {
			return -EINTR;
		}
	}
	int rc = flush(task, path);

	return rc < 0 ? rc : retag(task, path, VRMS_LV_DIRTY, VRMS_LV_GONE);
}

/* Appends the paths of the volumes that VRMS has made and that are removed or unfinished. */
static int list_reclaimable(struct vrms_task *task, const char *group, json_t **ret_volumes,
			    json_t *paths)
{
	int rc = vrms_lvm_volumes(group, ret_volumes, task->error);

	VRMS_EACH_MEMBER (path, volume, *ret_volumes) {
		if (!vrms_field_is(volume, "tag", "") &&
		    !vrms_field_is(volume, "tag", VRMS_LV_READY)) {
			vrms_field_append(paths, path);
		}
	}
	return rc;
}

/* Frees the volumes that no host uses.  Those that have to be wiped first are added to `dirty`
 * instead; that use keeps other processes from reclaiming them meanwhile. */
static int free_reclaimable(struct vrms_task *task, const char *group, struct vrms_lv_use *dirty)
{
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	json_auto_t *volumes = NULL;
	json_auto_t *paths = json_array();
	json_t *answers = NULL;
	int rc = vrms_writer_begin(&writer, task);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_writer_check_whole(&writer, group);
	if (rc < 0) {
		return rc;
	}
	rc = list_reclaimable(task, group, &volumes, paths);
	if (rc < 0 || json_array_size(paths) == 0) {
		return rc;
	}
	rc = vrms_peers_ask(task, json_pack("{ss sO}", "verb", "unmap", "paths", paths), true,
			    &answers);
	for (size_t i = 0; rc == 0 && i < json_array_size(paths); i++) {
		const char *path = json_string_value(json_array_get(paths, i));
		const char *tag = vrms_field_text(json_object_get(volumes, path), "tag");

		if (check_unmapped(task, answers, path) == 0) {
			rc = strcmp(tag, VRMS_LV_DIRTY) == 0
				 ? vrms_lv_use_add(dirty, path, task->error)
				 : vrms_writer_run(&writer, group,
						   VRMS_ARGV("lvremove", "--yes",
							     VRMS_WRITER_IF_WHOLE, path));
		} else if (strcmp(tag, VRMS_LV_NEW) != 0) {
			vrms_task_print(task, "notes", "freed later: %s", task->error->text);
		}
	}
	return rc;
}

static int reclaim(struct vrms_task *task, const char *group)
{
	if (vrms_remote_is_this_host()) {
		return vrms_writer_ask_ring(task, json_pack("{ss ss}", "verb", "reclaim", "group",
							    group));
	}
	for (;;) {
		struct vrms_lv_use dirty VRMS_CLEANUP(vrms_lv_use_done) = {0};
		int rc = free_reclaimable(task, group, &dirty);

		if (rc < 0 || dirty.paths == NULL) {
			return rc;
		}
		rc = vrms_lv_use_map(&dirty, VRMS_LV_DIRTY, task->error);
		for (size_t i = 0; rc == 0 && i < json_array_size(dirty.paths); i++) {
			rc = wipe(task, json_string_value(json_array_get(dirty.paths, i)));
		}
		if (rc < 0) {
			return rc;
		}
	}
}

int vrms_volumes_reclaim(struct vrms_task *task, const char *group)
{
	json_auto_t *volumes = NULL;
	json_auto_t *paths = json_array();
	int rc = list_reclaimable(task, group, &volumes, paths);

	return json_array_size(paths) == 0 ? rc : reclaim(task, group);
}

int vrms_volumes_delete(struct vrms_task *task, const char *path, bool wipes)
{
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lv_check_no_overlay(path, task->error);
	if (rc < 0) {
		return rc;
	}
	rc = retag(task, path, NULL, wipes ? VRMS_LV_DIRTY : VRMS_LV_GONE);

	if (rc == 0 && reclaim(task, lv.group) < 0) {
		vrms_task_print(task, "notes", "%s is marked as removed, and vrmsd %s it later: %s",
				path, wipes ? "wipes and frees" : "frees", task->error->text);
	}
	return rc;
}

/* ---- the steps that a ring host takes for a remote host */

static int take_reclaim(struct vrms_task *task, const json_t *request)
{
	return vrms_volumes_reclaim(task, vrms_field_text(request, "group"));
}

/* Creates or extends a volume. */
static int take_allocation(struct vrms_task *task, const json_t *request)
{
	const char *path = vrms_field_text(request, "path");
	json_int_t bytes = vrms_field_int(request, "bytes");
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, task->error);

	if (rc < 0) {
		return rc;
	}
	if (bytes <= 0) {
		return vrms_error_set(task->error, -EINVAL, "the request cannot be read");
	}
	if (vrms_field_is(request, "verb", "create")) {
		return create(task, &lv, path, (uint64_t)bytes);
	}
	return extend(task, path, (uint64_t)bytes);
}

static int take_retag(struct vrms_task *task, const json_t *request)
{
	static const char *const tags[] = {VRMS_LV_NEW, VRMS_LV_READY, VRMS_LV_DIRTY, VRMS_LV_GONE};
	const char *path = vrms_field_text(request, "path"), *to = vrms_field_text(request, "to");

	if (!VRMS_WORD_LIST_HAS(tags, to)) {
		return vrms_error_set(task->error, -EINVAL, "the request cannot be read");
	}
	return retag(task, path, json_string_value(json_object_get(request, "from")), to);
}

static const struct step {
	const char *verb;
	int (*take)(struct vrms_task *task, const json_t *request);
} steps[] = {{"reclaim", take_reclaim},
	     {"create", take_allocation},
	     {"extend", take_allocation},
	     {"retag", take_retag}};

int vrms_volumes_answer(const json_t *request, json_t **ret_answer, struct vrms_error *error)
{
	const struct vrms_task_options options = {.timeout_ms = vrms_field_int(request, "lock_ms")};
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	if (vrms_remote_is_this_host()) {
		return vrms_error_set(error, -EPERM,
				      "only a host that runs Corosync writes LVM's metadata");
	}
	vrms_task_init(&task, &options, stderr, error);
	const struct step *step = VRMS_VERB_FIND(steps, vrms_field_text(request, "verb"), error);
	int rc = -EINVAL;

	if (step != NULL) {
		rc = step->take(&task, request);
	}
	*ret_answer = json_pack("{sO*}", "notes", json_object_get(task.report, "notes"));
	return rc;
}
