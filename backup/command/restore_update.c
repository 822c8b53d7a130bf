/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_update.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/command/restore_target.h"
#include "backup/disk/space.h"
#include "backup/disk/target_path.h"
#include "common/array.h"
#include "common/child.h"
#include "common/device.h"
#include "common/field.h"
#include "common/file.h"
#include "common/units.h"
#include "hypervisor/image_header.h"
#include "lvm/group.h"

enum { SECTOR_BYTES = 512, CLUSTER_BYTES_DEFAULT = 64 << 10, QEMU_IMG_MS = 600000 };

/* QEMU rounds the size of an image up to whole sectors. */
static bool may_compare(const struct vrms_restore_request *request,
			const struct vrms_restore_place *place)
{
	return place->part->is_disk && !request->cli->whole && !request->cli->salvage &&
	       place->part->bytes % SECTOR_BYTES == 0;
}

static bool is_of_vm(const struct vrms_restore_place *place)
{
	return place->own_item != NULL || vrms_image_is_same(place->file, place->part->source);
}

/* Another hard link may be somebody's copy of the present state. */
static bool is_plain_file(const char *path, const struct vrms_restore_place *place,
			  struct stat *ret_status)
{
	return lstat(path, ret_status) == 0 && S_ISREG(ret_status->st_mode) &&
	       ret_status->st_nlink == 1 &&
	       (strcmp(place->format, "raw") != 0 ||
		(uint64_t)ret_status->st_size == place->part->bytes);
}

bool vrms_restore_may_update(const struct vrms_restore_request *request,
			     const struct vrms_restore_place *place)
{
	const struct vrms_item *own = place->own_item;
	bool is_raw = strcmp(place->format, "raw") == 0;
	struct stat status;

	if (!may_compare(request, place) || place->records_zeros) {
		return false;
	}
	/* A qcow2 header is read only where it is believed, as for place->layout. */
	if (vrms_lv_is(place->path)) {
		return own != NULL && strcmp(own->format, "qcow2") == 0;
	}
	if (!is_raw && place->layout.options == NULL) {
		return false;
	}
	return place->is_direct || (is_of_vm(place) && is_plain_file(place->file, place, &status));
}

/* Another user may have put the file there, in order to read the disk.  A guest may have written
 * its header, if it was a raw disk before. */
bool vrms_restore_may_resume(const struct vrms_restore_request *request,
			     const struct vrms_restore_place *place)
{
	char *partial VRMS_CLEANUP(vrms_freep) = vrms_target_partial(place->file);
	struct vrms_image_header header VRMS_CLEANUP(vrms_image_header_done) = {0};
	struct stat status;

	return may_compare(request, place) && !place->is_direct &&
	       is_plain_file(partial, place, &status) &&
	       (is_of_vm(place) || (status.st_uid == geteuid() && (status.st_mode & 077) == 0)) &&
	       vrms_image_header_read(partial, place->format, &header) == 0 &&
	       header.backing == NULL && header.data_file_count == 0;
}

/* Returns what a new image would not have, or NULL.  Source: ImageInfo of QEMU's QAPI. */
static const char *find_obstacle(const json_t *info, uint64_t bytes)
{
	const json_t *data = vrms_field_inner(info, "format-specific", "data");

	if ((uint64_t)vrms_field_int(info, "virtual-size") != bytes) {
		return "the image has another size";
	}
	if (json_object_get(info, "backing-filename") != NULL ||
	    json_object_get(data, "data-file") != NULL) {
		return "the image has a backing file or a data file";
	}
	if (vrms_field_true(info, "encrypted")) {
		return "the image is encrypted";
	}
	if (vrms_field_count(info, "snapshots") > 0) {
		return "the image has internal snapshots";
	}
	return NULL;
}

/* A device cannot grow, so it needs room for the image with all of its clusters. */
static bool may_overflow(const struct vrms_restore_place *place, uint64_t cluster_bytes)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(place->file, O_RDONLY | O_CLOEXEC);

	return cluster_bytes < CLUSTER_BYTES_DEFAULT ||
	       lseek(fd, 0, SEEK_END) < (off_t)vrms_lv_bytes_for(place->part->bytes);
}

static int check_qcow2(const struct vrms_restore_place *place, uint64_t *ret_cluster_bytes,
		       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char *partial VRMS_CLEANUP(vrms_freep) = vrms_target_partial(place->file);
	const char *path = place->is_resumed ? partial : place->file;

	vrms_device_forget(path);
	int rc = VRMS_CHILD_RUN(QEMU_IMG_MS, &result, error, "qemu-img", "info", "--output=json",
				"-f", "qcow2", "--", path);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *info = json_loads(result.output, 0, NULL);
	const char *obstacle = info != NULL ? find_obstacle(info, place->part->bytes)
					    : vrms_child_last_line(result.errors);

	if (obstacle != NULL) {
		return vrms_error_set(error, -EINVAL, "%s", obstacle);
	}
	*ret_cluster_bytes = (uint64_t)vrms_field_int(info, "cluster-size");
	if (place->is_direct && may_overflow(place, *ret_cluster_bytes)) {
		return vrms_error_set(error, -ENOSPC, "the image could outgrow its device");
	}
	/* Damaged metadata may be the very reason for the restore.  A restore that was killed
	 * leaves leaked clusters, which are harmless (qemu-img(1), check). */
	if (VRMS_CHILD_CHECK(QEMU_IMG_MS, NULL, "qemu-img", "check", "-f", "qcow2",
			     place->is_resumed ? "-qrleaks" : "-q", "--", path) < 0) {
		return vrms_error_set(error, -EBADMSG,
				      "the image does not pass \"qemu-img check\"");
	}
	return 0;
}

static int open_existing(const struct vrms_restore_request *request,
			 struct vrms_restore_place *place, uint64_t *ret_cluster_bytes,
			 struct vrms_error *error)
{
	if (vrms_image_is_uri(place->path)) {
		return vrms_restore_open(request, place, error);
	}
	int rc =
	    strcmp(place->format, "qcow2") == 0 ? check_qcow2(place, ret_cluster_bytes, error) : 0;

	if (rc < 0) {
		return rc;
	}
	return vrms_target_existing_open(place->file, place->format, place->part->bytes,
					 place->is_resumed, &place->target, error);
}

int vrms_restore_compare(const struct vrms_restore_request *request,
			 const struct vrms_restore *restore, struct vrms_restore_place *place,
			 struct vrms_error *error)
{
	uint64_t block_bytes = vrms_repository_config(request->repository)->block_bytes;
	uint64_t cluster_bytes = 0;
	int rc = open_existing(request, place, &cluster_bytes, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_differences_find(restore, &place->differences, error);
	if (rc < 0) {
		vrms_target_close(&place->target);
		vrms_differences_done(&place->differences);
		return rc;
	}
	place->growth_bytes = MIN(place->differences.data_blocks * MAX(block_bytes, cluster_bytes),
				  place->part->bytes);
	return 0;
}

int vrms_restore_check_growth(const struct vrms_restore_request *request,
			      const struct vrms_restore_place *places, size_t place_count,
			      struct vrms_error *error)
{
	struct vrms_space_want wants[VRMS_SPACE_WANTS_MAX];
	size_t count = 0;

	for (size_t i = 0; i < place_count && count < VRMS_SPACE_WANTS_MAX; i++) {
		const struct vrms_restore_place *place = &places[i];

		if (place->differences.bits != NULL && !place->is_direct) {
			wants[count++] = (struct vrms_space_want){place->file, place->part,
								  &place->growth_bytes};
		}
	}
	return request->cli->force ? 0 : vrms_space_check(request->repository, wants, count, error);
}

int vrms_restore_read_ahead(struct vrms_restore restore, struct vrms_restore_place *place,
			    struct vrms_error *error)
{
	const char *folder = getenv("TMPDIR") ?: "/var/tmp";
	uint64_t bytes = restore.differences != NULL ? place->growth_bytes : place->part->bytes;
	struct statvfs space;

	if (vrms_repository_store(restore.repository)->is_distant && place->part->is_disk) {
		place->spool = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
		place->has_spool = fstatvfs(place->spool, &space) == 0 &&
				   bytes <= space.f_bavail / 2 * space.f_frsize &&
				   ftruncate(place->spool, (off_t)place->part->bytes) == 0;
		if (place->has_spool) {
			restore.spool = &place->spool;
		} else {
			vrms_closep(&place->spool);
			printf("%s: up to %s are downloaded twice, because TMPDIR (%s) cannot keep "
			       "them\n",
			       place->part->name, vrms_units_size(bytes).text, folder);
		}
	}
	return vrms_restore_rehearse(&restore, error);
}

int vrms_restore_update(const struct vrms_restore *restore, struct vrms_restore_place *place,
			struct vrms_error *error)
{
	int rc = vrms_restore_run(restore, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc,
				       "'%s' is only partly restored, so restore it again",
				       place->path);
	}
	if (place->differences.bytes == 0 && !place->is_resumed) {
		printf("%s is unchanged.\n", place->part->name);
	} else {
		printf("%s: %s rewritten in %s\n", place->part->name,
		       vrms_units_size(place->differences.bytes).text, place->path);
	}
	return 0;
}

int vrms_restore_spare_partial(const struct vrms_restore *restore,
			       const struct vrms_restore_place *place, struct vrms_error *error)
{
	char *partial VRMS_CLEANUP(vrms_freep) = vrms_target_partial(place->file);

	/* A file that is resumed has been given up, and is not worth a second download. */
	if (access(place->file, F_OK) == 0 || access(partial, F_OK) < 0 ||
	    (place->is_resumed && vrms_repository_store(restore->repository)->is_distant)) {
		return 0;
	}
	int rc = vrms_restore_rehearse(restore, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "'%s' is kept", partial);
	}
	return 0;
}

void vrms_restore_leave_partial(struct vrms_restore_place *places, size_t count, bool keeps_all)
{
	VRMS_EACH_IN (place, places, count) {
		struct vrms_target_path *path =
		    place->target.close != NULL ? place->target.path : NULL;

		if (path == NULL || path->is_published || path->is_device) {
			continue;
		}
		path->is_set_aside |= keeps_all && place->differences.bits == NULL;
		if (path->is_set_aside) {
			VRMS_CLI_SAY("note: the image is left as '%s' for the same command\n",
				     path->partial);
		}
	}
}
