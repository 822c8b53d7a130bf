/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/progress.h"
#include "tests/unit/unit.h"

START_TEST(bytes_give_share_speed_and_time_left)
{
	char text[80];

	vrms_progress_print(100 << 20, 400 << 20, 50000, text);
	ck_assert_str_eq(text, "25 %, 2 MiB/s, 2 min left");
	vrms_progress_print(100 << 20, 0, 50000, text);
	ck_assert_str_eq(text, "100 MiB, 2 MiB/s");
}
END_TEST

static void read_to_comma(int terminal, char *shown)
{
	while (strchr(shown, ',') == NULL) {
		ck_assert_int_gt(read(terminal, shown + strlen(shown), 1), 0);
	}
}

START_TEST(a_second_line_counts_from_zero)
{
	int terminal = posix_openpt(O_RDWR | O_NOCTTY), before = dup(STDERR_FILENO);
	char shown[200] = "";

	ck_assert_int_eq(unlockpt(terminal), 0);
	int screen = open(ptsname(terminal), O_WRONLY | O_NOCTTY);

	ck_assert_int_eq(dup2(screen, STDERR_FILENO), STDERR_FILENO);
	vrms_progress_begin("first");
	vrms_progress_expect(400);
	vrms_progress_end();
	vrms_progress_begin("second");
	vrms_progress_expect(400);
	vrms_progress_add(100);
	read_to_comma(terminal, shown);
	vrms_progress_end();
	dup2(before, STDERR_FILENO);
	ck_assert_str_eq(shown, "\r\033[Ksecond: 25 %,");
	close(screen);
	close(before);
	close(terminal);
}
END_TEST

START_TEST(work_without_bytes_is_named_on_a_terminal)
{
	int terminal = posix_openpt(O_RDWR | O_NOCTTY), before = dup(STDERR_FILENO);
	char shown[200] = "";

	ck_assert_int_eq(unlockpt(terminal), 0);
	int screen = open(ptsname(terminal), O_WRONLY | O_NOCTTY);

	ck_assert_int_eq(dup2(screen, STDERR_FILENO), STDERR_FILENO);
	vrms_progress_doing("thinking");
	vrms_progress_begin("repair");
	read_to_comma(terminal, shown);
	vrms_progress_end();
	dup2(before, STDERR_FILENO);
	ck_assert_str_eq(shown, "\r\033[Krepair: thinking,");
	close(screen);
	close(before);
	close(terminal);
}
END_TEST

UNIT_MAIN("progress", bytes_give_share_speed_and_time_left,
	  work_without_bytes_is_named_on_a_terminal, a_second_line_counts_from_zero)
