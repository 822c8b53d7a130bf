/* beat_handle.h - the inside of an open heartbeat area, for beat_area.c and beat_remote.c only.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_BEAT_BEAT_HANDLE_H
#define VRMS_QUORUM_BEAT_BEAT_HANDLE_H

#include "quorum/beat/beat_area.h"

/* A read that overlaps another host's write may show a mix of both, and is repeated. */
enum { VRMS_BEAT_TORN_TRIES = 4, VRMS_BEAT_TORN_PAUSE_MS = 5 };

struct vrms_beat_area {
	int fd;
	char *path;
	struct vrms_beat_header header;
	uint8_t *buffer; /* for the longest read, that of all remote slots */
	uint8_t *block;  /* one slot, to write */
};

/* Reads so many bytes from the start of the area into the buffer, and updates the header.  Returns
 * -ESTALE if the area was made anew. */
VRMS_MUST_CHECK int vrms_beat_handle_read_start(struct vrms_beat_area *san, size_t bytes,
						struct vrms_error *error);

/* Reads consecutive slots into the buffer. */
VRMS_MUST_CHECK int vrms_beat_handle_read_slots(struct vrms_beat_area *san, unsigned first,
						unsigned count, struct vrms_error *error);

VRMS_MUST_CHECK int vrms_beat_handle_write_header(struct vrms_beat_area *san,
						  struct vrms_beat_header header,
						  struct vrms_error *error);

/* A remote host's record in a slot of the ring is broken, and so is the reverse. */
enum vrms_slot_state vrms_beat_handle_decode(const struct vrms_beat_area *san,
					     const uint8_t *record, bool is_remote,
					     struct vrms_beat *beat);

#endif
