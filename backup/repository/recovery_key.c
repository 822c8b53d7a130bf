/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/recovery_key.h"

#include <errno.h>
#include <string.h>

enum {
	BINDING_BYTES = 3,
	PAYLOAD_BYTES = VRMS_KEY_BYTES + BINDING_BYTES,
	DIGIT_BITS = 5,
	LINES = 4,
	DATA_DIGITS = 14, /* of a line; two check digits follow */
	LINE_DIGITS = DATA_DIGITS + 2,
	GROUP_DIGITS = 4,
	CHECK_PRIME = 1021,
};

_Static_assert(8 * PAYLOAD_BYTES == DIGIT_BITS * DATA_DIGITS * LINES, "the lines are full");

static const char title[] = "VRMS-KEY";
static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"; /* Douglas Crockford's Base32 */

/* These bytes tell the key of another repository from a damaged repository. */
static int make_binding(const uint8_t *master, const struct vrms_id *repository,
			uint8_t *ret_binding, struct vrms_error *error)
{
	uint8_t both[VRMS_KEY_BYTES + VRMS_ID_BYTES], digest[VRMS_DIGEST_BYTES];

	memcpy(both, master, VRMS_KEY_BYTES);
	memcpy(both + VRMS_KEY_BYTES, repository->bytes, VRMS_ID_BYTES);
	int rc = vrms_digest(both, sizeof(both), digest, error);

	if (rc == 0) {
		memcpy(ret_binding, digest, BINDING_BYTES);
	}
	return rc;
}

/* The modulus is a prime above every product of a weight and a digit, so the sum changes with any
 * one wrong digit, with any two swapped data digits, and in another line. */
static int check_of(int line, const int *digits)
{
	int sum = line;

	for (int i = 0; i < DATA_DIGITS; i++) {
		sum += (i + 2) * digits[i];
	}
	return sum % CHECK_PRIME;
}

int vrms_recovery_key_print(const struct vrms_key *master, const struct vrms_id *repository,
			    char *ret_text, struct vrms_error *error)
{
	uint8_t payload[PAYLOAD_BYTES];
	int rc = make_binding(master->bytes, repository, payload + VRMS_KEY_BYTES, error);

	if (rc < 0) {
		return rc;
	}
	memcpy(payload, master->bytes, VRMS_KEY_BYTES);
	char *at = stpcpy(ret_text, title);

	for (int line = 0, bit = 0; line < LINES; line++) {
		int digits[LINE_DIGITS] = {0};

		for (int i = 0; i < DATA_DIGITS * DIGIT_BITS; i++, bit++) {
			digits[i / DIGIT_BITS] =
			    digits[i / DIGIT_BITS] << 1 | (payload[bit / 8] >> (7 - bit % 8) & 1);
		}
		digits[DATA_DIGITS] = check_of(line, digits) / 32;
		digits[DATA_DIGITS + 1] = check_of(line, digits) % 32;
		for (int i = 0; i < LINE_DIGITS; i++) {
			at = stpcpy(at, i == 0 ? "\n" : i % GROUP_DIGITS == 0 ? " " : "");
			*at++ = alphabet[digits[i]];
		}
	}
	strcpy(at, "\n");
	return 0;
}

struct cursor {
	const char *at, *end;
};

/* Returns the next character that counts, in upper case, or -1 at the end.  To skip zeros and bytes
 * outside ASCII also reads a file with a byte order mark, in UTF-16, or with no-break spaces. */
static int next_character(struct cursor *cursor)
{
	static const char ignored[] = " \t\r\n-";

	while (cursor->at < cursor->end) {
		unsigned char c = (unsigned char)*cursor->at++;

		if (c != 0 && c < 0x80 && memchr(ignored, c, strlen(ignored)) == NULL) {
			return c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c;
		}
	}
	return -1;
}

/* Returns the value of the next digit, or -1.  The letters that look like 0 and 1 stand for them.
 */
static int next_digit(struct cursor *cursor)
{
	int c = next_character(cursor);
	int meant = c == 'O' ? '0' : c == 'I' || c == 'L' ? '1' : c;
	const char *found = meant > 0 ? strchr(alphabet, meant) : NULL;

	return found != NULL ? (int)(found - alphabet) : -1;
}

static bool skip_title(const struct vrms_secret *secret, struct cursor *ret_cursor)
{
	struct cursor wanted = {title, title + strlen(title)};

	*ret_cursor = (struct cursor){secret->data, (const char *)secret->data + secret->size};
	for (int c; (c = next_character(&wanted)) >= 0;) {
		if (next_character(ret_cursor) != c) {
			return false;
		}
	}
	return true;
}

bool vrms_recovery_key_is(const struct vrms_secret *secret)
{
	struct cursor cursor;

	return skip_title(secret, &cursor);
}

/* Adds the bits of one line to the zeroed payload, and returns whether its check digits fit. */
static bool read_line(struct cursor *cursor, int line, uint8_t *payload)
{
	int digits[LINE_DIGITS];

	for (int i = 0; i < LINE_DIGITS; i++) {
		digits[i] = next_digit(cursor);
		if (digits[i] < 0) {
			return false;
		}
	}
	for (int i = 0, bit = line * DATA_DIGITS * DIGIT_BITS; i < DATA_DIGITS * DIGIT_BITS;
	     i++, bit++) {
		int value = digits[i / DIGIT_BITS] >> (DIGIT_BITS - 1 - i % DIGIT_BITS) & 1;

		payload[bit / 8] |= (uint8_t)(value << (7 - bit % 8));
	}
	return check_of(line, digits) == 32 * digits[DATA_DIGITS] + digits[DATA_DIGITS + 1] &&
	       (line < LINES - 1 || next_character(cursor) < 0);
}

int vrms_recovery_key_parse(const struct vrms_secret *secret, const struct vrms_id *repository,
			    struct vrms_key *ret_master, struct vrms_error *error)
{
	uint8_t payload[PAYLOAD_BYTES] = {0}, binding[BINDING_BYTES];
	struct cursor cursor;

	skip_title(secret, &cursor);
	for (int line = 0; line < LINES; line++) {
		if (!read_line(&cursor, line, payload)) {
			return vrms_error_set(
			    error, -EKEYREJECTED,
			    "the recovery key has a typing error in line %d of the %d below %s",
			    line + 1, LINES, title);
		}
	}
	int rc = make_binding(payload, repository, binding, error);

	if (rc < 0) {
		return rc;
	}
	if (memcmp(binding, payload + VRMS_KEY_BYTES, BINDING_BYTES) != 0) {
		char id[VRMS_ID_TEXT_BYTES];

		vrms_id_print(repository, id);
		return vrms_error_set(
		    error, -EKEYREJECTED,
		    "the recovery key belongs to another repository; this one has the id %s", id);
	}
	memcpy(ret_master->bytes, payload, VRMS_KEY_BYTES);
	return 0;
}
