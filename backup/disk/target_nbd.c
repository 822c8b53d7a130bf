/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libnbd.h>

#include "backup/disk/nbd_server.h"
#include "backup/disk/restore.h"
#include "backup/disk/san_key.h"
#include "backup/disk/target_path.h"
#include "common/child.h"
#include "common/device.h"
#include "common/file.h"
#include "common/alloc.h"

enum { FLUSH_BYTES = 256 << 20, LANES = 4, ZERO_BYTES_MAX = 1 << 30, CREATE_MS = 60000 };

struct nbd_target {
	struct nbd_handle *handles[LANES];
	unsigned int lane_count;
	uint64_t bytes;
	struct vrms_nbd_server *server; /* NULL: somebody else's */
	struct vrms_target_path path;   /* of the qcow2 image behind our server; else zeroed */
	/* The agent tells by an image's date whether saved memory still fits it, and QEMU changes
	 * that date even when it only opens an image with bitmaps. */
	atomic_bool keeps_date;
	struct timespec date;
	_Atomic uint64_t written_bytes;
};

static int last_errno(void)
{
	int number = nbd_get_errno();

	return number > 0 ? -number : -EIO;
}

static int fail(struct vrms_error *error, const char *what)
{
	int rc = last_errno();

	return vrms_error_set(error, rc, "%s: %s", what, nbd_get_error());
}

/* Of `size` bytes, those that fill no whole block of the export: the end of a disk of 512-byte
 * sectors on a LUN of 4 KiB.  libnbd refuses to write them as they are. */
static size_t tail_of(struct nbd_handle *handle, uint64_t size)
{
	int64_t block_bytes = nbd_get_block_size(handle, LIBNBD_SIZE_MINIMUM);

	return block_bytes > 0 ? size % (uint64_t)block_bytes : 0;
}

/* The rest of that block stays as it is. */
static int write_tail(struct nbd_handle *handle, const void *data, size_t size, uint64_t offset)
{
	size_t block_bytes = (size_t)nbd_get_block_size(handle, LIBNBD_SIZE_MINIMUM);
	uint8_t *block VRMS_CLEANUP(vrms_freep) = malloc(block_bytes);

	if (block == NULL) {
		return -ENOMEM;
	}
	if (nbd_pread(handle, block, block_bytes, offset, 0) < 0) {
		return last_errno();
	}
	memcpy(block, data, size);
	return nbd_pwrite(handle, block, block_bytes, offset, 0) < 0 ? last_errno() : 0;
}

static int target_write(void *context, unsigned int lane, const void *data, size_t size,
			uint64_t offset)
{
	struct nbd_target *target = context;
	struct nbd_handle *handle = target->handles[lane];
	size_t tail = tail_of(handle, size), whole = size - tail;

	target->keeps_date = false;
	if (whole > 0 && nbd_pwrite(handle, data, whole, offset, 0) < 0) {
		return last_errno();
	}
	/* QEMU keeps the tables of a qcow2 image in memory until a flush (docs/qcow2-cache.txt), so
	 * a restore that is killed could not go on with what it has written since. */
	if ((target->written_bytes += size) % FLUSH_BYTES < size && target->path.final != NULL &&
	    nbd_flush(handle, 0) < 0) {
		return last_errno();
	}
	return tail > 0 ? write_tail(handle, (const uint8_t *)data + whole, tail, offset + whole)
			: 0;
}

static int target_zero(void *context, unsigned int lane, uint64_t size, uint64_t offset)
{
	static const uint8_t zeros[1 << 16];
	struct nbd_target *target = context;
	struct nbd_handle *handle = target->handles[lane];
	bool can_zero = nbd_can_zero(handle) == 1;
	size_t tail = tail_of(handle, size);

	target->keeps_date = false;
	size -= tail;
	while (size > 0) {
		uint64_t max = can_zero ? ZERO_BYTES_MAX : sizeof(zeros);
		uint64_t part = size < max ? size : max;
		int rc = can_zero ? nbd_zero(handle, part, offset, 0)
				  : nbd_pwrite(handle, zeros, part, offset, 0);

		if (rc < 0) {
			return last_errno();
		}
		offset += part;
		size -= part;
	}
	return tail > 0 ? write_tail(handle, zeros, tail, offset) : 0;
}

static int count_zeros(void *context, const char *name, uint64_t offset, uint32_t *entries,
		       size_t count, int *error)
{
	uint64_t *zero_bytes = context;

	(void)name;
	(void)offset;
	(void)error;
	for (size_t i = 0; i + 1 < count && (entries[i + 1] & LIBNBD_STATE_ZERO) != 0; i += 2) {
		*zero_bytes += entries[i];
	}
	return 0;
}

static int target_read(void *context, unsigned int lane, void *data, size_t size, uint64_t offset)
{
	struct nbd_target *target = context;
	struct nbd_handle *handle = target->handles[lane];
	size_t whole =
	    roundup(size, (size_t)MAX(nbd_get_block_size(handle, LIBNBD_SIZE_MINIMUM), 1));
	uint64_t zero_bytes = 0;
	nbd_extent_callback counter = {.callback = count_zeros, .user_data = &zero_bytes};

	/* A server without base:allocation fails here, and is read. */
	if (nbd_block_status(handle, whole, offset, counter, 0) == 0 && zero_bytes >= size) {
		return VRMS_TARGET_HOLE;
	}
	return nbd_pread(handle, data, whole, offset, 0) < 0 ? last_errno() : 0;
}

/* A file has its partial name while it is written, and a device has only one name. */
static const char *written_path(const struct nbd_target *target)
{
	return target->path.partial != NULL ? target->path.partial : target->path.final;
}

static int sync_image(const char *path)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDWR | O_CLOEXEC);

	return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

static int target_flush(void *context, struct vrms_error *error)
{
	struct nbd_target *target = context;
	int rc;

	target->keeps_date = false;
	for (unsigned int i = 0; i < target->lane_count; i++) {
		if (nbd_can_flush(target->handles[i]) == 1 &&
		    nbd_flush(target->handles[i], 0) < 0) {
			return fail(error, "flush");
		}
		if (nbd_shutdown(target->handles[i], 0) < 0) {
			return fail(error, "closing the NBD connection");
		}
	}
	if (target->path.final == NULL) {
		return 0;
	}
	/* Only an ended server has written all of its metadata. */
	vrms_nbd_server_stop(target->server);
	target->server = NULL;
	rc = sync_image(written_path(target));
	return rc < 0 ? vrms_error_errno(error, rc, "'%s'", target->path.final) : 0;
}

static void target_close(void *context)
{
	struct nbd_target *target = context;

	for (unsigned int i = 0; i < LANES; i++) {
		nbd_close(target->handles[i]);
	}
	vrms_nbd_server_stop(target->server);
	if (target->keeps_date) {
		const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, target->date};

		(void)utimensat(AT_FDCWD, target->path.final, times, 0);
	}
	vrms_target_path_done(&target->path);
	free(target);
}

static int connect_lane(struct nbd_target *target, unsigned int lane, const char *uri,
			struct vrms_error *error)
{
	target->handles[lane] = nbd_create();
	if (target->handles[lane] == NULL ||
	    nbd_add_meta_context(target->handles[lane], LIBNBD_CONTEXT_BASE_ALLOCATION) < 0 ||
	    nbd_connect_uri(target->handles[lane], uri) < 0) {
		return fail(error, uri);
	}
	return 0;
}

static int connect_lanes(struct nbd_target *target, const char *uri, uint64_t bytes,
			 struct vrms_error *error)
{
	int rc = connect_lane(target, 0, uri, error);
	int64_t size;

	if (rc < 0) {
		return rc;
	}
	target->lane_count = 1;
	size = nbd_get_size(target->handles[0]);
	if (size < 0) {
		return fail(error, uri);
	}
	if (nbd_is_read_only(target->handles[0]) != 0) {
		return vrms_error_set(error, -EROFS, "%s: the export is read-only", uri);
	}
	if ((uint64_t)size < bytes) {
		return vrms_error_set(error, -ENOSPC,
				      "%s: has %" PRId64 " bytes, %" PRIu64 " are needed", uri,
				      size, bytes);
	}
	target->bytes = (uint64_t)size;
	/* Lanes write apart from each other, and all are flushed: our own server needs no
	 * promise about several connections. */
	while (rc == 0 && target->lane_count < LANES &&
	       (target->path.final != NULL || nbd_can_multi_conn(target->handles[0]) == 1)) {
		rc = connect_lane(target, target->lane_count, uri, error);
		target->lane_count += rc == 0;
	}
	return rc;
}

/* Hands the target to the caller, or closes it when rc is the error of opening it. */
static int finish_open(struct nbd_target *target, int rc, bool is_zeroed,
		       struct vrms_target *ret_target)
{
	if (rc < 0) {
		target_close(target);
		return rc;
	}
	*ret_target = (struct vrms_target){
	    .context = target,
	    .bytes = target->bytes,
	    .is_zeroed = is_zeroed,
	    .lane_max = target->lane_count,
	    .write = target_write,
	    .zero = target_zero,
	    .read = target_read,
	    .flush = target_flush,
	    .close = target_close,
	    .path = target->path.final != NULL ? &target->path : NULL,
	};
	return 0;
}

int vrms_target_nbd_open(const char *uri, uint64_t bytes, struct vrms_target *ret_target,
			 struct vrms_error *error)
{
	struct nbd_target *target = vrms_xcalloc(1, sizeof(*target));

	return finish_open(target, connect_lanes(target, uri, bytes, error), false, ret_target);
}

int vrms_target_uri_open(const char *uri, uint64_t bytes, struct vrms_target *ret_target,
			 struct vrms_error *error)
{
	const char *const argv[] = {
	    "qemu-nbd", "--persistent", "--shared=8", "--format=raw", "--cache=none", uri, NULL};
	struct nbd_target *target = vrms_xcalloc(1, sizeof(*target));
	struct vrms_san_key_buffer buffer = {0};
	int rc =
	    vrms_nbd_server_start(vrms_san_key_command(uri, argv, &buffer), &target->server, error);

	if (rc == 0) {
		rc = connect_lanes(target, vrms_nbd_server_uri(target->server), bytes, error);
		if (rc < 0 && rc != -ENOSPC && rc != -EROFS) {
			vrms_nbd_server_explain(target->server, error);
		}
	}
	rc = finish_open(target, rc, false, ret_target);
	return rc < 0 ? vrms_error_wrap(error, rc, "'%s'", uri) : 0;
}

static int create_image(const struct vrms_qcow2 *image, const char *path, struct vrms_error *error)
{
	char size[24];
	const char *options = image->options != NULL ? image->options : "compat=1.1";
	const char *const plain[] = {"qemu-img", "create", "-q", "-f", "qcow2",
				     "-o",       options,  path, size, NULL};
	const char *const above[] = {"qemu-img", "create", "-q",         "-f", "qcow2", "-F",
				     "qcow2",    "-b",     image->below, path, size,    NULL};
	struct vrms_child_spec spec = {.argv = image->below != NULL ? above : plain,
				       .timeout_ms = CREATE_MS};

	snprintf(size, sizeof(size), "%" PRIu64, image->bytes);
	return vrms_child_check(&spec, error);
}

static int serve_image(struct nbd_target *target, const char *const *argv, uint64_t bytes,
		       struct vrms_error *error)
{
	int rc = vrms_nbd_server_start(argv, &target->server, error);

	return rc < 0 ? rc
		      : connect_lanes(target, vrms_nbd_server_uri(target->server), bytes, error);
}

static int connect_image(struct nbd_target *target, const char *path, const char *format,
			 uint64_t bytes, struct vrms_error *error)
{
	const char *argv[] = {"qemu-nbd",        "--cache=none", "--persistent",
			      "--shared=8",      "--format",     format,
			      "--discard=unmap", path,           NULL};
	int rc = serve_image(target, argv, bytes, error);

	/* The file system may be unable to write around the page cache.  qemu-nbd listens before it
	 * opens the image, so that shows when it starts or at the first connection. */
	if (rc < 0 && target->lane_count == 0) {
		nbd_close(VRMS_TAKE(target->handles[0]));
		vrms_nbd_server_stop(VRMS_TAKE(target->server));
		argv[1] = "--cache=writeback";
		rc = serve_image(target, argv, bytes, error);
	}
	return rc;
}

/* Source: open(2), O_EXCL on a block device. */
static int refuse_mounted(const char *path, struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDWR | O_EXCL | O_CLOEXEC);

	return fd < 0 ? vrms_error_errno(error, -errno, "'%s'", path) : 0;
}

int vrms_target_qcow2_open(const struct vrms_qcow2 *image, struct vrms_target *ret_target,
			   struct vrms_error *error)
{
	struct nbd_target *target = vrms_xcalloc(1, sizeof(*target));
	int rc = vrms_target_path_init(&target->path, image->path, image->is_overwriting, error);

	if (rc == 0 && target->path.is_device) {
		vrms_device_forget(image->path);
		rc = refuse_mounted(image->path, error);
	} else if (rc == 0) {
		rc = vrms_target_path_create(&target->path, error);
	}
	if (rc == 0) {
		rc = create_image(image, written_path(target), error);
	}
	if (rc == 0) {
		rc = connect_image(target, written_path(target), "qcow2", image->bytes, error);
	}
	return finish_open(target, rc, image->below == NULL && !image->records_zeros, ret_target);
}

int vrms_target_existing_open(const char *path, const char *format, uint64_t bytes, bool is_partial,
			      struct vrms_target *ret_target, struct vrms_error *error)
{
	struct nbd_target *target = vrms_xcalloc(1, sizeof(*target));
	struct stat status;
	int rc = vrms_target_path_init(&target->path, path, true, error);

	if (rc == 0 && target->path.is_device) {
		vrms_device_forget(path);
		rc = refuse_mounted(path, error);
	} else if (rc == 0) {
		rc = vrms_target_path_reuse(&target->path, is_partial, error);
		path = is_partial ? target->path.partial : path;
	}
	if (rc == 0 && !target->path.is_device && !is_partial && stat(path, &status) == 0) {
		target->keeps_date = true;
		target->date = status.st_mtim;
	}
	if (rc == 0) {
		rc = connect_image(target, path, format, bytes, error);
	}
	return finish_open(target, rc, false, ret_target);
}
