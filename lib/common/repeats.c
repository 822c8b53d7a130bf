/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/repeats.h"

#include <ctype.h>
#include <string.h>

#include "common/cleanup.h"

/* Returns the length of the number at the beginning of the text if a unit follows it, and otherwise
 * 0. */
static size_t measurement_bytes(const char *text)
{
	static const char *const units[] = {"us", "ms", "s", "min", "%", "KiB", "MiB", "GiB"};
	size_t length = strspn(text, "0123456789.");
	const char *unit = text + length + (text[length] == ' ');

	for (size_t i = 0; length > 0 && i < VRMS_COUNT_OF(units); i++) {
		size_t bytes = strlen(units[i]);

		if (strncmp(unit, units[i], bytes) == 0 && !isalnum((unsigned char)unit[bytes])) {
			return length;
		}
	}
	return 0;
}

/* Returns the FNV-1a hash of the message without its measurements.  The result is never 0. */
static uint64_t digest_of(const char *line)
{
	uint64_t digest = 14695981039346656037ULL;

	for (const char *at = line; *at != '\0'; at++) {
		digest = (digest ^ (uint8_t)*at) * 1099511628211ULL;
		if (*at == ' ' || *at == '(') {
			at += measurement_bytes(at + 1);
		}
	}
	return digest != 0 ? digest : 1;
}

/* Returns the row of this message, or else the least recently used row. */
static struct vrms_repeats_line *find(struct vrms_repeats *repeats, uint64_t digest)
{
	struct vrms_repeats_line *oldest = repeats->lines;

	for (size_t i = 0; i < VRMS_REPEATS_LINES; i++) {
		struct vrms_repeats_line *row = &repeats->lines[i];

		if (row->digest == digest) {
			return row;
		}
		oldest = row->digest == 0 || row->seen_ms < oldest->seen_ms ? row : oldest;
	}
	return oldest;
}

uint64_t vrms_repeats_take(struct vrms_repeats *repeats, const char *line, int64_t now_ms)
{
	uint64_t digest = digest_of(line);
	struct vrms_repeats_line *row = find(repeats, digest);
	bool is_known = row->digest == digest && row->written_ms <= now_ms;
	uint64_t count = is_known ? row->count + 1 : 1;

	if (is_known && row->written_ms > now_ms - VRMS_REPEATS_AGAIN_MS) {
		row->count = count;
		row->seen_ms = now_ms;
		return 0;
	}
	*row =
	    (struct vrms_repeats_line){.digest = digest, .written_ms = now_ms, .seen_ms = now_ms};
	return count;
}

bool vrms_repeats_keep_since(struct vrms_repeats *repeats, int64_t since_ms)
{
	bool is_any = false;

	for (size_t i = 0; i < VRMS_REPEATS_LINES; i++) {
		if (repeats->lines[i].seen_ms < since_ms) {
			repeats->lines[i] = (struct vrms_repeats_line){0};
		}
		is_any = is_any || repeats->lines[i].digest != 0;
	}
	return is_any;
}
