/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/beat/beat_remote.h"

#include <errno.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>

#include "common/clock.h"
#include "quorum/beat/beat_handle.h"

int vrms_beat_area_read_remotes(struct vrms_beat_area *san, struct vrms_beat_remotes *remotes,
				struct vrms_error *error)
{
	unsigned count = san->header.remote_count;
	int rc = count == 0 ? 0 : vrms_beat_handle_read_slots(san, VRMS_BEAT_SLOTS, count, error);

	if (rc < 0) {
		return rc;
	}
	remotes->count = count;
	for (size_t i = 0; i < count; i++) {
		remotes->states[i] =
		    vrms_beat_handle_decode(san, san->buffer + i * san->header.block_bytes, true,
					    &remotes->beats[i]);
	}
	return 0;
}

int vrms_beat_remotes_find(const struct vrms_beat_remotes *remotes, const char *name)
{
	for (unsigned i = 0; i < remotes->count; i++) {
		if (remotes->states[i] == VRMS_SLOT_VALID &&
		    strcasecmp(remotes->beats[i].name, name) == 0) {
			return (int)i;
		}
	}
	return -ENOENT;
}

int vrms_beat_area_read_own(struct vrms_beat_area *san, unsigned slot, const char *name,
			    struct vrms_beat *ret_beat, struct vrms_error *error)
{
	int rc = vrms_beat_handle_read_start(san, san->header.block_bytes, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_beat_handle_read_slots(san, slot, 1, error);
	if (rc < 0) {
		return rc;
	}
	if (vrms_beat_handle_decode(san, san->buffer, true, ret_beat) != VRMS_SLOT_VALID ||
	    strcasecmp(ret_beat->name, name) != 0) {
		return vrms_error_set(error, -ESTALE, "%s: slot %u is no longer that of %s",
				      san->path, slot, name);
	}
	return 0;
}

/* Returns -ENOSPC unless the area can get one more remote slot.  A file grows by itself. */
static int check_room(const struct vrms_beat_area *san, struct vrms_error *error)
{
	uint32_t block_bytes = san->header.block_bytes;
	uint64_t ring_bytes = vrms_beat_area_bytes(block_bytes), bytes = 0;

	if (san->header.remote_count == VRMS_BEAT_REMOTE_SLOTS) {
		return vrms_error_set(error, -ENOSPC, "%s: all %d slots for remote hosts are taken",
				      san->path, VRMS_BEAT_REMOTE_SLOTS);
	}
	if (ioctl(san->fd, BLKGETSIZE64, &bytes) == 0 &&
	    bytes < ring_bytes + (uint64_t)block_bytes * (san->header.remote_count + 1)) {
		return vrms_error_set(error, -ENOSPC,
				      "%s has %llu bytes, which is too few for another remote "
				      "host: enlarge it to %llu bytes",
				      san->path, (unsigned long long)bytes,
				      (unsigned long long)ring_bytes +
					  block_bytes * VRMS_BEAT_REMOTE_SLOTS);
	}
	return 0;
}

int vrms_beat_area_upgrade(struct vrms_beat_area *san, struct vrms_error *error)
{
	int rc = vrms_beat_handle_read_start(san, san->header.block_bytes, error);
	struct vrms_beat_header header = san->header;

	if (rc < 0 || header.version == VRMS_BEAT_VERSION) {
		return rc;
	}
	header.version = VRMS_BEAT_VERSION;
	rc = check_room(san, error);
	return rc < 0 ? rc : vrms_beat_handle_write_header(san, header, error);
}

/* A slot that is read during its host's write looks broken, and that host must not get a second. */
static int find_assigned(struct vrms_beat_area *san, struct vrms_beat_remotes *remotes,
			 const char *name, int *ret_index, struct vrms_error *error)
{
	int rc = vrms_beat_handle_read_start(san, san->header.block_bytes, error);
	bool is_whole = false;

	for (int tries = 0; rc == 0 && *ret_index < 0 && !is_whole && tries < VRMS_BEAT_TORN_TRIES;
	     tries++) {
		vrms_sleep_ms(tries * VRMS_BEAT_TORN_PAUSE_MS);
		rc = vrms_beat_area_read_remotes(san, remotes, error);
		*ret_index = vrms_beat_remotes_find(remotes, name);
		is_whole = true;
		for (unsigned i = 0; i < remotes->count; i++) {
			is_whole = is_whole && remotes->states[i] != VRMS_SLOT_BROKEN;
		}
	}
	return rc;
}

/* A freed slot is used again only when no new one is left, because its last host may have frozen
 * in the middle of a write.  A new slot is written before the header counts it. */
static int assign(struct vrms_beat_area *san, struct vrms_beat_remotes *remotes,
		  struct vrms_beat *beat, struct vrms_error *error)
{
	int index = -ENOENT, rc = find_assigned(san, remotes, beat->name, &index, error);
	struct vrms_beat_header header = san->header;
	int64_t latency_us;

	if (rc < 0 || index >= 0) {
		return rc < 0 ? rc : index;
	}
	if (header.version < 2) {
		return vrms_error_set(error, -EPROTONOSUPPORT,
				      "%s has version 1, which has no slots for remote hosts: run "
				      "\"vrms san upgrade %s\" first",
				      san->path, san->path);
	}
	index = check_room(san, error) < 0 ? -ENOSPC : (int)header.remote_count++;
	for (unsigned i = 0; index < 0 && i < remotes->count; i++) {
		index = remotes->states[i] == VRMS_SLOT_FREE ? (int)i : index;
	}
	if (index < 0) {
		return index;
	}
	rc = vrms_beat_area_write(san, VRMS_BEAT_SLOTS + (unsigned)index, beat, &latency_us, error);
	if (rc == 0 && header.remote_count != san->header.remote_count) {
		rc = vrms_beat_handle_write_header(san, header, error);
	}
	return rc < 0 ? rc : index;
}

int vrms_beat_area_assign(struct vrms_beat_area *san, const char *name, unsigned *ret_slot,
			  struct vrms_error *error)
{
	struct vrms_beat_remotes *remotes VRMS_CLEANUP(vrms_freep) = calloc(1, sizeof(*remotes));
	struct vrms_beat beat = {.is_remote = true, .state = VRMS_BEAT_ASSIGNED, .interval_ms = 1};

	if (name[0] == '\0' || strlen(name) >= sizeof(beat.name)) {
		return vrms_error_set(error, -EINVAL, "a host's name has 1 to %zu characters",
				      sizeof(beat.name) - 1);
	}
	memcpy(beat.name, name, strlen(name));
	if (remotes == NULL || flock(san->fd, LOCK_EX) < 0) {
		return vrms_error_errno(error, -errno, "%s", san->path);
	}
	int index = assign(san, remotes, &beat, error);

	flock(san->fd, LOCK_UN);
	if (index >= 0) {
		*ret_slot = VRMS_BEAT_SLOTS + (unsigned)index;
	}
	return index < 0 ? index : 0;
}
