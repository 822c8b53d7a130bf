/* digest.h - one number that stands for all the answers which a test has seen.
 *
 * A test that compares it with a recorded number notices every change of an answer, also one that
 * breaks no rule.  After a deliberate change, record the number from the test's message.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_DIGEST_H
#define VRMS_TESTS_UNIT_DIGEST_H

#include <float.h>
#include <inttypes.h>

#include "tests/unit/unit.h"

static uint64_t digest;

/* Skips a test whose answers depend on the last digit of a double, unless this processor rounds as
 * the one that has recorded them.  Returns whether the test is skipped. */
static inline bool digest_skips_other_rounding(void)
{
#if defined(__FP_FAST_FMA) || defined(__ARM_FEATURE_FMA) || FLT_EVAL_METHOD != 0
	unit_skip("this processor rounds otherwise than the one that recorded the answers");
	return true;
#else
	return false;
#endif
}

static inline void digest_add(int64_t value)
{
	digest = (digest + (uint64_t)value + 1) * UINT64_C(0x9e3779b97f4a7c15);
	digest ^= digest >> 32;
}

static inline void digest_add_text(const char *text)
{
	for (; *text != '\0'; text++) {
		digest_add(*text);
	}
}

static inline void digest_expect(const char *recorded)
{
	char text[17];

	snprintf(text, sizeof(text), "%016" PRIx64, digest);
	ck_assert_str_eq(text, recorded);
}

#endif
