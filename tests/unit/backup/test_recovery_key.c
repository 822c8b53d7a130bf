/* A recovery key survives the ways in which people type, and each typing error names its line.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>

#include "backup/repository/recovery_key.h"
#include "tests/unit/unit.h"

enum { TITLE_BYTES = 9, LINE_BYTES = 20 };

static const struct vrms_id repository = {"0123456789abcdef"};
static const struct vrms_key master = {"\0\1 a master key of 32 bytes....\xff"};

/* Sheets lie in safes for years, so this text must never change. */
static const char printed[] = "VRMS-KEY\n"
			      "000J 0R90 DNGQ 6XN8\n"
			      "35E8 G6PS BS41 QPPY\n"
			      "C81K 68G6 4YBM CNM7\n"
			      "SJWB HE5V ZZX4 9N6F\n";

static struct vrms_error error;

static int parse(const char *text, const struct vrms_id *id)
{
	struct vrms_secret secret = {text, strlen(text)};
	struct vrms_key read;

	ck_assert(vrms_recovery_key_is(&secret));
	int rc = vrms_recovery_key_parse(&secret, id, &read, &error);

	ck_assert(rc < 0 || memcmp(&read, &master, sizeof(master)) == 0);
	return rc;
}

static void check_refused(const char *text, size_t at)
{
	char line[32];

	snprintf(line, sizeof(line), "in line %zu ", (at - TITLE_BYTES) / LINE_BYTES + 1);
	ck_assert_msg(parse(text, &repository) == -EKEYREJECTED && strstr(error.text, line) != NULL,
		      "%s: %s", text, error.text);
}

START_TEST(the_text_is_that_of_the_format)
{
	char text[VRMS_RECOVERY_KEY_TEXT_BYTES];

	ck_assert_int_eq(vrms_recovery_key_print(&master, &repository, text, NULL), 0);
	ck_assert_str_eq(text, printed);
	ck_assert_int_eq(parse(printed, &repository), 0);
}
END_TEST

START_TEST(case_blanks_and_letters_like_digits_do_not_matter)
{
	char text[3 * sizeof(printed)] = "\xef\xbb\xbf", *end = text + strlen(text);

	for (const char *at = printed; *at != '\0'; at++) {
		char c = *at == '0' ? 'O' : *at == '1' ? 'L' : *at;

		end += c == '\n' ? sprintf(end, "\r\n\t")
				 : sprintf(end, "%c",
					   c >= 'A'   ? c + 'a' - 'A'
					   : c == ' ' ? '-'
						      : c);
	}
	ck_assert_int_eq(parse(text, &repository), 0);
}
END_TEST

START_TEST(every_wrong_or_swapped_digit_names_its_line)
{
	for (size_t at = TITLE_BYTES; printed[at] != '\0'; at++) {
		char text[sizeof(printed)];

		for (const char *c = "0123456789ABCDEFGHJKMNPQRSTUVWXYZ?"; *c != '\0'; c++) {
			strcpy(text, printed);
			text[at] = *c;
			if (printed[at] > ' ' && printed[at] != *c) {
				check_refused(text, at);
			}
		}
		strcpy(text, printed);
		text[at] = printed[at + 1];
		text[at + 1] = printed[at];
		if (text[at] > ' ' && text[at + 1] > ' ' && text[at] != text[at + 1]) {
			check_refused(text, at);
		}
	}
}
END_TEST

START_TEST(a_key_that_is_cut_or_too_long_is_refused)
{
	char text[sizeof(printed) + 1];

	for (size_t at = TITLE_BYTES; at < sizeof(printed) - 2; at++) {
		strcpy(text, printed);
		text[at] = '\0';
		check_refused(text, at + (printed[at] == '\n'));
	}
	snprintf(text, sizeof(text), "%s0", printed);
	ck_assert_int_eq(parse(text, &repository), -EKEYREJECTED);
}
END_TEST

START_TEST(the_key_of_another_repository_is_called_so)
{
	ck_assert_int_eq(parse(printed, &(struct vrms_id){"another"}), -EKEYREJECTED);
	ck_assert_ptr_nonnull(strstr(error.text, "another repository"));
	ck_assert(!vrms_recovery_key_is(&(struct vrms_secret){"VRMS", 4}));
}
END_TEST

UNIT_MAIN("backup_recovery_key", the_text_is_that_of_the_format,
	  case_blanks_and_letters_like_digits_do_not_matter,
	  every_wrong_or_swapped_digit_names_its_line, a_key_that_is_cut_or_too_long_is_refused,
	  the_key_of_another_repository_is_called_so)
