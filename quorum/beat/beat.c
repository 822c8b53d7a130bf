/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/beat/beat.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <zlib.h>

#include "common/bytes.h"

enum {
	AT_MAGIC = 0,
	AT_VERSION = 8,
	AT_CHECKSUM = 508,

	AT_BLOCK_BYTES = 12,
	AT_SLOT_COUNT = 16,
	AT_REMOTE_COUNT = 20,
	AT_HEADER_AREA_ID = 24,
	AT_CREATED = 40,
	AT_CLUSTER = 48,

	AT_NODE_ID = 12,
	AT_AREA_ID = 16,
	AT_BOOT_ID = 32,
	AT_SEQUENCE = 48,
	AT_AGE = 56,
	AT_CLAIM = 64,
	AT_STATE = 72,
	AT_INTERVAL = 76,
	AT_FRESH = 80,
	AT_LAST = 88,
	AT_SLOWEST = 92,
	AT_NAME = 96,
	AT_FENCE_STATE = 160,
	AT_FENCE_TICKET = 164,
	AT_FENCE_FAILURES = 168,
	AT_FENCE_ASKED = 172,
	AT_FENCE_BROKEN = 176,
	AT_FENCE_PRIORITY = 180,
	AT_FENCE_VMS = 184,
	AT_FENCE_RING = 192,
	AT_FENCE_BOOT = 200,
	AT_FENCE_TARGET_BOOT = 208,
	AT_READS_VERSION = 216,

	MAGIC_BYTES = 8,
	INTERVAL_MS_MAX = 60000,
};

_Static_assert(AT_CHECKSUM + 4 == VRMS_BEAT_RECORD_BYTES, "the checksum ends the record");
_Static_assert(AT_CLUSTER + VRMS_BEAT_NAME_BYTES <= AT_CHECKSUM, "the cluster name fits");
_Static_assert(AT_NAME + VRMS_BEAT_NAME_BYTES <= AT_CHECKSUM, "the node name fits");

static uint32_t checksum_of(const uint8_t *record)
{
	return (uint32_t)crc32(crc32(0, NULL, 0), record, AT_CHECKSUM);
}

static void begin(uint8_t *record, const char *magic, uint32_t version)
{
	memset(record, 0, VRMS_BEAT_RECORD_BYTES);
	memcpy(record + AT_MAGIC, magic, MAGIC_BYTES);
	vrms_le32_put(record + AT_VERSION, version);
}

static void finish(uint8_t *record)
{
	vrms_le32_put(record + AT_CHECKSUM, checksum_of(record));
}

static bool is_name(const char *name)
{
	return name[0] != '\0' && memchr(name, '\0', VRMS_BEAT_NAME_BYTES) != NULL;
}

/* What a header and a slot have in common. */
static int open_record(const uint8_t *record, const char *magic, const char *what,
		       struct vrms_error *error)
{
	if (vrms_bytes_are_zero(record, VRMS_BEAT_RECORD_BYTES)) {
		return vrms_error_set(error, -ENODATA, "%s: empty", what);
	}
	if (memcmp(record + AT_MAGIC, magic, MAGIC_BYTES) != 0) {
		return vrms_error_set(error, -EMEDIUMTYPE, "%s: not of a heartbeat area", what);
	}
	uint32_t version = vrms_le32_get(record + AT_VERSION);

	if (version < 1 || version > VRMS_BEAT_VERSION) {
		return vrms_error_set(error, -EPROTONOSUPPORT,
				      "%s: version %u, this program knows versions 1 to %d", what,
				      version, VRMS_BEAT_VERSION);
	}
	if (vrms_le32_get(record + AT_CHECKSUM) != checksum_of(record)) {
		return vrms_error_set(error, -EBADMSG, "%s: wrong checksum", what);
	}
	return 0;
}

static int check_header(const struct vrms_beat_header *header, int rc, struct vrms_error *error)
{
	if (header->block_bytes != 512 && header->block_bytes != 4096) {
		return vrms_error_set(error, rc, "header: blocks of %u bytes, not 512 or 4096",
				      header->block_bytes);
	}
	if (header->remote_count > (header->version > 1 ? VRMS_BEAT_REMOTE_SLOTS : 0)) {
		return vrms_error_set(error, rc, "header: %u remote slots in version %u",
				      header->remote_count, header->version);
	}
	if (!is_name(header->cluster)) {
		return vrms_error_set(error, rc, "header: a cluster name has 1 to %d characters",
				      VRMS_BEAT_NAME_BYTES - 1);
	}
	return 0;
}

int vrms_beat_header_encode(const struct vrms_beat_header *header,
			    uint8_t record[VRMS_BEAT_RECORD_BYTES], struct vrms_error *error)
{
	int rc = check_header(header, -EINVAL, error);

	if (rc < 0) {
		return rc;
	}
	begin(record, "VRMSAREA", header->version);
	vrms_le32_put(record + AT_REMOTE_COUNT, header->remote_count);
	vrms_le32_put(record + AT_BLOCK_BYTES, header->block_bytes);
	vrms_le32_put(record + AT_SLOT_COUNT, VRMS_BEAT_SLOTS);
	memcpy(record + AT_HEADER_AREA_ID, header->area_id, VRMS_BEAT_ID_BYTES);
	vrms_le64_put(record + AT_CREATED, (uint64_t)header->created_ms);
	memcpy(record + AT_CLUSTER, header->cluster, strlen(header->cluster));
	finish(record);
	return 0;
}

int vrms_beat_header_decode(const uint8_t record[VRMS_BEAT_RECORD_BYTES],
			    struct vrms_beat_header *ret_header, struct vrms_error *error)
{
	struct vrms_beat_header header = {0};
	int rc = open_record(record, "VRMSAREA", "header", error);

	if (rc < 0) {
		return rc;
	}
	header.version = vrms_le32_get(record + AT_VERSION);
	header.remote_count = vrms_le32_get(record + AT_REMOTE_COUNT);
	header.block_bytes = vrms_le32_get(record + AT_BLOCK_BYTES);
	memcpy(header.area_id, record + AT_HEADER_AREA_ID, VRMS_BEAT_ID_BYTES);
	header.created_ms = (int64_t)vrms_le64_get(record + AT_CREATED);
	memcpy(header.cluster, record + AT_CLUSTER, VRMS_BEAT_NAME_BYTES);
	rc = check_header(&header, -EBADMSG, error);
	if (rc < 0) {
		return rc;
	}
	if (vrms_le32_get(record + AT_SLOT_COUNT) != VRMS_BEAT_SLOTS) {
		return vrms_error_set(error, -EBADMSG, "header: %u slots, not %d",
				      vrms_le32_get(record + AT_SLOT_COUNT), VRMS_BEAT_SLOTS);
	}
	*ret_header = header;
	return 0;
}

static int check_beat(const struct vrms_beat *beat, int rc, struct vrms_error *error)
{
	if ((beat->node_id == 0) != beat->is_remote) {
		return vrms_error_set(error, rc, "slot: node id %u", beat->node_id);
	}
	if (beat->state != VRMS_BEAT_BEATING && beat->state != VRMS_BEAT_STOPPED &&
	    (beat->state != VRMS_BEAT_ASSIGNED || !beat->is_remote)) {
		return vrms_error_set(error, rc, "slot of node %u: unknown state %d", beat->node_id,
				      (int)beat->state);
	}
	if (beat->interval_ms < 1 || beat->interval_ms > INTERVAL_MS_MAX) {
		return vrms_error_set(error, rc, "slot of node %u: interval of %lld ms",
				      beat->node_id, (long long)beat->interval_ms);
	}
	if (!is_name(beat->name)) {
		return vrms_error_set(error, rc, "slot of node %u: no node name", beat->node_id);
	}
	return 0;
}

static void put_fence(uint8_t *record, const struct vrms_claim *fence)
{
	vrms_le32_put(record + AT_FENCE_STATE, (uint32_t)fence->state);
	vrms_le32_put(record + AT_FENCE_TICKET, fence->ticket);
	vrms_le32_put(record + AT_FENCE_FAILURES, fence->failure_count);
	vrms_le32_put(record + AT_FENCE_ASKED, (uint32_t)fence->is_asked);
	vrms_le32_put(record + AT_FENCE_BROKEN, fence->rank.broken_count);
	vrms_le32_put(record + AT_FENCE_PRIORITY, (uint32_t)fence->rank.priority);
	vrms_le32_put(record + AT_FENCE_VMS, fence->rank.vm_count);
	vrms_le64_put(record + AT_FENCE_RING, fence->ring);
	vrms_le64_put(record + AT_FENCE_BOOT, fence->boot);
	vrms_le64_put(record + AT_FENCE_TARGET_BOOT, fence->target_boot);
}

static void get_fence(const uint8_t *record, struct vrms_claim *fence)
{
	fence->state = (enum vrms_claim_state)vrms_le32_get(record + AT_FENCE_STATE);
	fence->ticket = vrms_le32_get(record + AT_FENCE_TICKET);
	fence->failure_count = vrms_le32_get(record + AT_FENCE_FAILURES);
	fence->is_asked = (bool)vrms_le32_get(record + AT_FENCE_ASKED);
	fence->rank.broken_count = vrms_le32_get(record + AT_FENCE_BROKEN);
	fence->rank.priority = (int32_t)vrms_le32_get(record + AT_FENCE_PRIORITY);
	fence->rank.vm_count = vrms_le32_get(record + AT_FENCE_VMS);
	fence->ring = vrms_le64_get(record + AT_FENCE_RING);
	fence->boot = vrms_le64_get(record + AT_FENCE_BOOT);
	fence->target_boot = vrms_le64_get(record + AT_FENCE_TARGET_BOOT);
}

int vrms_beat_encode(const struct vrms_beat *beat, uint8_t record[VRMS_BEAT_RECORD_BYTES],
		     struct vrms_error *error)
{
	int rc = check_beat(beat, -EINVAL, error);

	if (rc < 0) {
		return rc;
	}
	begin(record, "VRMSBEAT", beat->is_remote ? 2 : 1);
	vrms_le32_put(record + AT_READS_VERSION, beat->reads_version);
	vrms_le32_put(record + AT_NODE_ID, beat->node_id);
	memcpy(record + AT_AREA_ID, beat->area_id, VRMS_BEAT_ID_BYTES);
	memcpy(record + AT_BOOT_ID, beat->boot_id, VRMS_BEAT_ID_BYTES);
	vrms_le64_put(record + AT_SEQUENCE, beat->sequence);
	vrms_le64_put(record + AT_AGE, (uint64_t)beat->age_ms);
	vrms_le64_put(record + AT_CLAIM, beat->claim);
	vrms_le32_put(record + AT_STATE, (uint32_t)beat->state);
	vrms_le32_put(record + AT_INTERVAL, (uint32_t)beat->interval_ms);
	vrms_le64_put(record + AT_FRESH, beat->fresh_bits);
	vrms_le32_put(record + AT_LAST, beat->last_us);
	vrms_le32_put(record + AT_SLOWEST, beat->slowest_us);
	memcpy(record + AT_NAME, beat->name, strlen(beat->name));
	put_fence(record, &beat->fence);
	finish(record);
	return 0;
}

int vrms_beat_decode(const uint8_t record[VRMS_BEAT_RECORD_BYTES], struct vrms_beat *ret_beat,
		     struct vrms_error *error)
{
	struct vrms_beat beat = {0};
	int rc = open_record(record, "VRMSBEAT", "slot", error);

	if (rc < 0) {
		return rc;
	}
	beat.is_remote = vrms_le32_get(record + AT_VERSION) == 2;
	beat.reads_version = vrms_le32_get(record + AT_READS_VERSION);
	beat.node_id = vrms_le32_get(record + AT_NODE_ID);
	memcpy(beat.area_id, record + AT_AREA_ID, VRMS_BEAT_ID_BYTES);
	memcpy(beat.boot_id, record + AT_BOOT_ID, VRMS_BEAT_ID_BYTES);
	beat.sequence = vrms_le64_get(record + AT_SEQUENCE);
	beat.age_ms = (int64_t)vrms_le64_get(record + AT_AGE);
	beat.claim = vrms_le64_get(record + AT_CLAIM);
	beat.state = (enum vrms_beat_state)vrms_le32_get(record + AT_STATE);
	beat.interval_ms = vrms_le32_get(record + AT_INTERVAL);
	beat.fresh_bits = vrms_le64_get(record + AT_FRESH);
	beat.last_us = vrms_le32_get(record + AT_LAST);
	beat.slowest_us = vrms_le32_get(record + AT_SLOWEST);
	memcpy(beat.name, record + AT_NAME, VRMS_BEAT_NAME_BYTES);
	get_fence(record, &beat.fence);
	rc = check_beat(&beat, -EBADMSG, error);
	if (rc < 0) {
		return rc;
	}
	*ret_beat = beat;
	return 0;
}

uint64_t vrms_beat_boot_digest(const uint8_t boot_id[VRMS_BEAT_ID_BYTES])
{
	uint64_t digest = vrms_le64_get(boot_id) ^ vrms_le64_get(boot_id + 8);

	return digest == 0 ? 1 : digest;
}
