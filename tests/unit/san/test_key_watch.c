/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/key_watch.h"

#include <string.h>

#include "tests/unit/unit.h"

/* looks: blanks between them; k: the key, w: the marker key, r: reserved, a digit: the generation,
 * '!': a new session.  Returns what the last one says. */
static enum vrms_key_state after(const char *looks)
{
	struct vrms_key_watch watch = {.key = 'k', .marker_key = 'w'};
	struct vrms_pr_view view = {0};

	for (const char *c = looks; *c != '\0'; c++) {
		if (*c == ' ') {
			(void)vrms_key_watch_update(&watch, &view);
			view = (struct vrms_pr_view){0};
		} else if (*c == '!') {
			watch.has_gap = true;
		} else if (*c == 'r') {
			view.is_reserved = true;
			view.type = VRMS_PR_WERO;
		} else if (strchr("kw", *c) != NULL) {
			view.keys[view.key_count++] = (uint64_t)*c;
		} else {
			view.generation = (uint32_t)(*c - '0');
		}
	}
	return vrms_key_watch_update(&watch, &view);
}

START_TEST(a_key_that_was_taken_is_a_fence)
{
	ck_assert_int_eq(after("kr5 r6"), VRMS_KEY_FENCED);
	ck_assert_int_eq(after("kwr5 !wr0"), VRMS_KEY_FENCED);
	ck_assert_int_eq(after("kwr5 wr6 kwr7"), VRMS_KEY_REGISTERED);
}
END_TEST

START_TEST(a_boot_a_release_and_a_restart_are_none)
{
	ck_assert_int_eq(after("wr5 wr6"), VRMS_KEY_UNKNOWN);
	ck_assert_int_eq(after("kwr5 kr6 r7 !r8"), VRMS_KEY_UNKNOWN);
	ck_assert_int_eq(after("kwr5 !0"), VRMS_KEY_UNKNOWN);
	ck_assert_int_eq(after("kr5 !r9"), VRMS_KEY_MAYBE_FENCED);
	ck_assert_int_eq(after("kr5 r2 r9"), VRMS_KEY_MAYBE_FENCED);
}
END_TEST

UNIT_MAIN("san_shut_out", a_key_that_was_taken_is_a_fence, a_boot_a_release_and_a_restart_are_none)
