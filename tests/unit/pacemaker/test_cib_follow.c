/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The follower of the CIB, with a Pacemaker and a vm-watch of this file.
 */
#include "pacemaker/cib_follow.h"

#include <string.h>
#include <unistd.h>

#include "pacemaker/cib_copy.h"
#include "tests/unit/unit.h"

#define CIB(updates, source) \
	"<cib admin_epoch=\"0\" epoch=\"7\" num_updates=\"" #updates "\" dc-uuid=\"1\">" source

static const char *of_pacemaker, *of_watch;
static int queries, wake_fd = -1;
static struct vrms_cib_follower follower;

int __wrap_vrms_cib_copy_subscribe(void);
char *__wrap_vrms_cib_copy_text(enum vrms_cib_socket which);
int __wrap_vrms_cib_fetch_joined(int (*on_wait)(void *context), void *context, char **ret_text,
				 struct vrms_error *error);

int __wrap_vrms_cib_copy_subscribe(void)
{
	int fds[2];

	ck_assert_int_eq(pipe(fds), 0);
	wake_fd = fds[1];
	return fds[0];
}

char *__wrap_vrms_cib_copy_text(enum vrms_cib_socket which)
{
	ck_assert_int_eq(which, VRMS_CIB_SOCKET_WHOLE);
	return of_watch == NULL ? NULL : strdup(of_watch);
}

int __wrap_vrms_cib_fetch_joined(int (*on_wait)(void *context), void *context, char **ret_text,
				 struct vrms_error *error)
{
	(void)on_wait;
	(void)context;
	(void)error;
	queries++;
	*ret_text = strdup(of_pacemaker);
	return 0;
}

static void expect_read(const char *text, int queries_so_far)
{
	ck_assert_int_eq(vrms_cib_follower_read(&follower, NULL, NULL, NULL), 1);
	ck_assert_str_eq(follower.text, text);
	ck_assert_int_eq(queries, queries_so_far);
}

/* The follower reads version 10 from Pacemaker, and then vm-watch wakes it with this copy. */
static void begin_and_wake(const char *copy)
{
	queries = 0;
	of_pacemaker = CIB(10, "Pacemaker");
	of_watch = CIB(10, "vm-watch");
	expect_read(of_pacemaker, 1);
	of_pacemaker = CIB(12, "Pacemaker");
	of_watch = copy;
	ck_assert_int_eq(close(wake_fd), 0);
}

START_TEST(a_copy_is_confirmed_only_by_pacemaker)
{
	begin_and_wake(CIB(11, "vm-watch"));
	expect_read(of_watch, 1);
	ck_assert(!vrms_cib_follower_confirm(&follower));
	expect_read(of_pacemaker, 2);
	ck_assert(vrms_cib_follower_confirm(&follower));
	vrms_cib_follower_done(&follower);
}
END_TEST

START_TEST(pacemaker_is_asked_if_the_copy_is_older_unjoined_or_missing)
{
	const char *const copies[] = {CIB(9, "vm-watch"),
				      "<cib admin_epoch=\"0\" epoch=\"8\" num_updates=\"0\">",
				      NULL};

	for (size_t i = 0; i < sizeof(copies) / sizeof(*copies); i++) {
		begin_and_wake(copies[i]);
		expect_read(of_pacemaker, 2);
		ck_assert(vrms_cib_follower_confirm(&follower));
		vrms_cib_follower_done(&follower);
	}
}
END_TEST

UNIT_MAIN("pacemaker_cib_follow", a_copy_is_confirmed_only_by_pacemaker,
	  pacemaker_is_asked_if_the_copy_is_older_unjoined_or_missing)
