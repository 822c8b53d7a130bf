/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/beat/beat_area.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/device.h"
#include "common/file.h"
#include "quorum/beat/beat_handle.h"
#include "common/bytes.h"

enum { BUFFER_ALIGN = 4096, BLOCK_BYTES_MAX = 4096, PROBE_BYTES = 1 << 20 };

uint64_t vrms_beat_area_bytes(uint32_t block_bytes)
{
	return (uint64_t)block_bytes * (1 + VRMS_BEAT_SLOTS);
}

static uint8_t *new_buffer(uint64_t bytes)
{
	uint8_t *buffer =
	    aligned_alloc(BUFFER_ALIGN, (bytes + BUFFER_ALIGN - 1) / BUFFER_ALIGN * BUFFER_ALIGN);

	if (buffer != NULL) {
		memset(buffer, 0, bytes);
	}
	return buffer;
}

struct piece {
	uint8_t *bytes;
	size_t count;
	off_t offset; /* in the area */
};

/* The whole of it or an error: a short transfer of a few kilobytes is one. */
static int read_all(int fd, const char *path, struct piece piece, struct vrms_error *error)
{
	ssize_t got = TEMP_FAILURE_RETRY(pread(fd, piece.bytes, piece.count, piece.offset));

	if (got < 0) {
		return vrms_error_errno(error, -errno, "%s: read", path);
	}
	if ((size_t)got != piece.count) {
		return vrms_error_set(error, -EIO, "%s: read %zd of %zu bytes", path, got,
				      piece.count);
	}
	return 0;
}

static int write_all(int fd, const char *path, struct piece piece, struct vrms_error *error)
{
	ssize_t put = TEMP_FAILURE_RETRY(pwrite(fd, piece.bytes, piece.count, piece.offset));

	if (put < 0) {
		return vrms_error_errno(error, -errno, "%s: write", path);
	}
	if ((size_t)put != piece.count) {
		return vrms_error_set(error, -EIO, "%s: wrote %zd of %zu bytes", path, put,
				      piece.count);
	}
	return 0;
}

/* Size of a device or file; block_bytes: the least that can be written to it at once. */
static int measure(int fd, const char *path, uint64_t *ret_bytes, uint32_t *ret_block_bytes,
		   struct vrms_error *error)
{
	struct stat status;
	int block_bytes = 512;

	if (fstat(fd, &status) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	if (S_ISREG(status.st_mode)) {
		*ret_bytes = (uint64_t)status.st_size;
		/* O_DIRECT on a file wants the blocks of the device below, which may be of 4 KiB.
		 */
		*ret_block_bytes = BLOCK_BYTES_MAX;
		return 0;
	}
	if (!S_ISBLK(status.st_mode)) {
		return vrms_error_set(error, -EINVAL, "%s: neither a file nor a block device",
				      path);
	}
	if (ioctl(fd, BLKGETSIZE64, ret_bytes) < 0 || ioctl(fd, BLKSSZGET, &block_bytes) < 0) {
		return vrms_error_errno(error, -errno, "%s: size", path);
	}
	*ret_block_bytes = block_bytes <= 512 ? 512 : BLOCK_BYTES_MAX;
	return 0;
}

/* File systems, partition tables and LVM announce themselves at the start, md and DRBD also at
 * the end. */
static int refuse_used(int fd, const char *path, uint64_t bytes, struct vrms_error *error)
{
	uint8_t *probe VRMS_CLEANUP(vrms_freep) = new_buffer(PROBE_BYTES);
	size_t length = bytes < PROBE_BYTES ? (size_t)(bytes / 512 * 512) : PROBE_BYTES;
	struct vrms_beat_header header;

	if (probe == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", path);
	}
	int rc = read_all(fd, path, (struct piece){probe, length, 0}, error);

	if (rc < 0) {
		return rc;
	}
	if (length >= VRMS_BEAT_RECORD_BYTES &&
	    vrms_beat_header_decode(probe, &header, NULL) == 0) {
		return vrms_error_set(error, -EEXIST, "%s: is the heartbeat area of cluster \"%s\"",
				      path, header.cluster);
	}
	if (!vrms_bytes_are_zero(probe, length)) {
		return vrms_error_set(error, -EEXIST, "%s: looks used: its start is not all zeros",
				      path);
	}
	rc = read_all(fd, path, (struct piece){probe, length, (off_t)(bytes / 512 * 512 - length)},
		      error);
	if (rc < 0) {
		return rc;
	}
	if (!vrms_bytes_are_zero(probe, length)) {
		return vrms_error_set(error, -EEXIST, "%s: looks used: its end is not all zeros",
				      path);
	}
	return 0;
}

static int open_for_init(const char *path, int *ret_fd, struct vrms_error *error)
{
	struct stat status = {0};
	bool is_new = stat(path, &status) < 0 && errno == ENOENT;
	/* A mistyped device must not become a file in this host's memory. */
	is_new = is_new && (strncmp(path, "/dev/", 5) != 0 || strncmp(path, "/dev/shm/", 9) == 0);
	/* O_EXCL on a block device: refused while it is mounted or held. */
	int flags = O_RDWR | O_CLOEXEC | (is_new || S_ISBLK(status.st_mode) ? O_EXCL : 0);
	int fd VRMS_CLEANUP(vrms_closep) = open(path, flags | (is_new ? O_CREAT : 0), 0600);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	if (is_new && ftruncate(fd, (off_t)vrms_beat_area_bytes(BLOCK_BYTES_MAX)) < 0) {
		int rc = vrms_error_errno(error, -errno, "%s", path);

		unlink(path);
		return rc;
	}
	*ret_fd = fd;
	fd = -1;
	return 0;
}

static int fill_header(struct vrms_beat_header *header, const char *cluster,
		       struct vrms_error *error)
{
	if (strlen(cluster) >= VRMS_BEAT_NAME_BYTES) {
		return vrms_error_set(error, -EINVAL, "cluster name \"%s\": longer than %d bytes",
				      cluster, VRMS_BEAT_NAME_BYTES - 1);
	}
	memcpy(header->cluster, cluster, strlen(cluster) + 1);
	header->created_ms = vrms_wall_ms();
	if (getrandom(header->area_id, sizeof(header->area_id), 0) !=
	    (ssize_t)sizeof(header->area_id)) {
		return vrms_error_errno(error, -errno, "random numbers");
	}
	return 0;
}

int vrms_beat_area_init(const char *path, const char *cluster, bool force, struct vrms_error *error)
{
	struct vrms_beat_header header = {.version = 1};
	int fd VRMS_CLEANUP(vrms_closep) = -1;
	uint64_t bytes;
	int rc = fill_header(&header, cluster, error);

	if (rc < 0) {
		return rc;
	}
	vrms_device_forget(path);
	rc = open_for_init(path, &fd, error);
	if (rc < 0) {
		return rc;
	}
	rc = measure(fd, path, &bytes, &header.block_bytes, error);
	if (rc < 0) {
		return rc;
	}
	uint64_t area_bytes = vrms_beat_area_bytes(header.block_bytes);

	if (bytes < area_bytes) {
		return vrms_error_set(error, -ENOSPC,
				      "%s: has %llu bytes, a heartbeat area needs %llu", path,
				      (unsigned long long)bytes, (unsigned long long)area_bytes);
	}
	if (!force) {
		rc = refuse_used(fd, path, bytes, error);
		if (rc < 0) {
			return rc;
		}
	}
	uint8_t *area VRMS_CLEANUP(vrms_freep) = new_buffer(area_bytes);

	if (area == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", path);
	}
	rc = vrms_beat_header_encode(&header, area, error);
	if (rc < 0) {
		return rc;
	}
	rc = write_all(fd, path, (struct piece){area, area_bytes, 0}, error);
	if (rc < 0) {
		return rc;
	}
	return fsync(fd) < 0 ? vrms_error_errno(error, -errno, "%s: fsync", path) : 0;
}

void vrms_beat_area_free(struct vrms_beat_area *san)
{
	if (san == NULL) {
		return;
	}
	vrms_closep(&san->fd);
	free(san->path);
	free(san->buffer);
	free(san->block);
	free(san);
}

/* Reads from the start of the area, and decodes the header.  A read may overlap the write with
 * which another host changes the header, so a wrong checksum is believed only if it stays. */
static int read_start(struct vrms_beat_area *san, size_t bytes, struct vrms_beat_header *header,
		      struct vrms_error *error)
{
	for (int tries = 1;; tries++) {
		int rc = read_all(san->fd, san->path, (struct piece){san->buffer, bytes, 0}, error);

		if (rc < 0) {
			return rc;
		}
		rc = vrms_beat_header_decode(san->buffer, header,
					     tries == VRMS_BEAT_TORN_TRIES ? error : NULL);
		if (rc == 0 || tries == VRMS_BEAT_TORN_TRIES) {
			return rc < 0 ? vrms_error_wrap(error, rc, "%s", san->path) : 0;
		}
		vrms_sleep_ms(VRMS_BEAT_TORN_PAUSE_MS);
	}
}

int vrms_beat_handle_read_start(struct vrms_beat_area *san, size_t bytes, struct vrms_error *error)
{
	struct vrms_beat_header header;
	int rc = read_start(san, bytes, &header, error);

	if (rc < 0) {
		return rc;
	}
	if (memcmp(header.area_id, san->header.area_id, VRMS_BEAT_ID_BYTES) != 0) {
		return vrms_error_set(error, -ESTALE, "%s: the heartbeat area was made anew",
				      san->path);
	}
	san->header = header;
	return 0;
}

/* The header decides how long a block is, so it is read before the rest, in the largest unit. */
static int read_header(struct vrms_beat_area *san, const char *cluster, struct vrms_error *error)
{
	uint64_t bytes;
	uint32_t block_bytes;
	int rc = measure(san->fd, san->path, &bytes, &block_bytes, error);

	if (rc < 0) {
		return rc;
	}
	if (bytes < vrms_beat_area_bytes(VRMS_BEAT_RECORD_BYTES)) {
		return vrms_error_set(error, -ENOSPC, "%s: too small for a heartbeat area",
				      san->path);
	}
	rc = read_start(san, BLOCK_BYTES_MAX, &san->header, error);
	if (rc < 0) {
		return rc;
	}
	if (cluster != NULL && strcmp(cluster, san->header.cluster) != 0) {
		return vrms_error_set(error, -ENXIO,
				      "%s: is the heartbeat area of cluster \"%s\", not of \"%s\"",
				      san->path, san->header.cluster, cluster);
	}
	if (bytes < vrms_beat_area_bytes(san->header.block_bytes)) {
		return vrms_error_set(error, -ENOSPC, "%s: shorter than its header says",
				      san->path);
	}
	return 0;
}

int vrms_beat_area_open(const char *path, const char *cluster, bool for_writing,
			struct vrms_beat_area **ret_san, struct vrms_error *error)
{
	struct vrms_beat_area *san VRMS_CLEANUP(vrms_beat_area_freep) = calloc(1, sizeof(*san));

	if (san == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", path);
	}
	/* O_DSYNC: a beat that the array's cache has not got is no beat. */
	san->fd = open(path, (for_writing ? O_RDWR | O_DSYNC : O_RDONLY) | O_DIRECT | O_CLOEXEC);
	if (san->fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	san->path = strdup(path);
	san->buffer = aligned_alloc(BUFFER_ALIGN, (size_t)BLOCK_BYTES_MAX * VRMS_BEAT_REMOTE_SLOTS);
	san->block = new_buffer(BLOCK_BYTES_MAX);
	if (san->path == NULL || san->buffer == NULL || san->block == NULL) {
		return vrms_error_set(error, -ENOMEM, "%s: out of memory", path);
	}
	int rc = read_header(san, cluster, error);

	if (rc < 0) {
		return rc;
	}
	*ret_san = VRMS_TAKE(san);
	return 0;
}

const struct vrms_beat_header *vrms_beat_area_header(const struct vrms_beat_area *san)
{
	return &san->header;
}

enum vrms_slot_state vrms_beat_handle_decode(const struct vrms_beat_area *san,
					     const uint8_t *record, bool is_remote,
					     struct vrms_beat *beat)
{
	int rc = vrms_beat_decode(record, beat, NULL);

	if (rc == -ENODATA) {
		return VRMS_SLOT_FREE;
	}
	if (rc < 0 || beat->is_remote != is_remote) {
		return VRMS_SLOT_BROKEN;
	}
	return memcmp(beat->area_id, san->header.area_id, VRMS_BEAT_ID_BYTES) == 0
		   ? VRMS_SLOT_VALID
		   : VRMS_SLOT_FOREIGN;
}

int vrms_beat_area_read(struct vrms_beat_area *san, struct vrms_beat_area_view *view,
			struct vrms_error *error)
{
	uint32_t block_bytes = san->header.block_bytes;
	int64_t begin_us = vrms_now_us();
	int rc = vrms_beat_handle_read_start(san, vrms_beat_area_bytes(block_bytes), error);

	if (rc < 0) {
		return rc;
	}
	view->latency_us = vrms_now_us() - begin_us;
	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		const uint8_t *record = san->buffer + (size_t)block_bytes * (1 + slot);

		view->states[slot] =
		    vrms_beat_handle_decode(san, record, false, &view->beats[slot]);
	}
	return 0;
}

int vrms_beat_area_find_slot(const struct vrms_beat_area_view *view, uint32_t node_id,
			     unsigned *ret_slot, struct vrms_error *error)
{
	unsigned free_slot = VRMS_BEAT_SLOTS;

	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		bool is_valid = view->states[slot] == VRMS_SLOT_VALID;

		if (is_valid && view->beats[slot].node_id == node_id) {
			*ret_slot = slot;
			return 0;
		}
		if (!is_valid && free_slot == VRMS_BEAT_SLOTS) {
			free_slot = slot;
		}
	}
	if (free_slot == VRMS_BEAT_SLOTS) {
		return vrms_error_set(error, -ENOSPC, "node %u: all %d slots are taken", node_id,
				      VRMS_BEAT_SLOTS);
	}
	*ret_slot = free_slot;
	return 0;
}

/* Writes the handle's block into a slot. */
static int write_slot(struct vrms_beat_area *san, unsigned slot, struct vrms_error *error)
{
	uint32_t bytes = san->header.block_bytes;
	const struct piece piece = {san->block, bytes, (off_t)bytes * (1 + (off_t)slot)};

	return write_all(san->fd, san->path, piece, error);
}

int vrms_beat_area_write(struct vrms_beat_area *san, unsigned slot, struct vrms_beat *beat,
			 int64_t *ret_latency_us, struct vrms_error *error)
{
	memcpy(beat->area_id, san->header.area_id, VRMS_BEAT_ID_BYTES);
	int rc = vrms_beat_encode(beat, san->block, error);

	if (rc < 0) {
		return rc;
	}
	int64_t begin_us = vrms_now_us();

	rc = write_slot(san, slot, error);
	if (rc < 0) {
		return rc;
	}
	*ret_latency_us = vrms_now_us() - begin_us;
	return 0;
}

int vrms_beat_area_clear(struct vrms_beat_area *san, unsigned slot, struct vrms_error *error)
{
	memset(san->block, 0, san->header.block_bytes);
	return write_slot(san, slot, error);
}

int vrms_beat_handle_read_slots(struct vrms_beat_area *san, unsigned first, unsigned count,
				struct vrms_error *error)
{
	size_t bytes = san->header.block_bytes;

	return read_all(san->fd, san->path,
			(struct piece){san->buffer, bytes * count, (off_t)(bytes * (1 + first))},
			error);
}

/* All fields are in the first sector, which a device writes either whole or not at all. */
int vrms_beat_handle_write_header(struct vrms_beat_area *san, struct vrms_beat_header header,
				  struct vrms_error *error)
{
	int rc = vrms_beat_header_encode(&header, san->block, error);

	rc = rc < 0 ? rc
		    : write_all(san->fd, san->path,
				(struct piece){san->block, header.block_bytes, 0}, error);
	if (rc == 0) {
		san->header = header;
	}
	return rc;
}
