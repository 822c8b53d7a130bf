/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/corosync/message.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include "common/bytes.h"

static const char magic[4] = {'V', 'R', 'M', '1'};

/* The kind and the reason behind it have 16 bits each. */
enum { AT_KIND = 4, AT_VALUES = 8 };

_Static_assert(AT_VALUES + 8 * VRMS_MESSAGE_VALUES == VRMS_MESSAGE_BYTES, "the values end it");

void vrms_message_encode(const struct vrms_message *message, uint8_t bytes[VRMS_MESSAGE_BYTES])
{
	memcpy(bytes, magic, sizeof(magic));
	vrms_le32_put(bytes + AT_KIND, (uint32_t)message->reason << 16 | (uint16_t)message->kind);
	for (unsigned i = 0; i < VRMS_MESSAGE_VALUES; i++) {
		vrms_le64_put(bytes + AT_VALUES + 8 * i, (uint64_t)message->values[i]);
	}
}

int vrms_message_decode(const void *bytes_, size_t size, struct vrms_message *ret_message)
{
	const uint8_t *bytes = bytes_;

	if (size != VRMS_MESSAGE_BYTES || memcmp(bytes, magic, sizeof(magic)) != 0) {
		return -EBADMSG;
	}
	uint32_t kind = vrms_le32_get(bytes + AT_KIND) & 0xffff;
	uint32_t reason = vrms_le32_get(bytes + AT_KIND) >> 16;

	if (kind < VRMS_MESSAGE_REPORT || kind > VRMS_MESSAGE_BYE) {
		return -EBADMSG;
	}
	ret_message->kind = (enum vrms_message_kind)kind;
	ret_message->reason =
	    reason < VRMS_REASON_COUNT ? (enum vrms_reason)reason : VRMS_REASON_NONE;
	for (unsigned i = 0; i < VRMS_MESSAGE_VALUES; i++) {
		ret_message->values[i] = (int64_t)vrms_le64_get(bytes + AT_VALUES + 8 * i);
	}
	return 0;
}
