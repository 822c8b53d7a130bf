/* A guest's archive cannot write outside the output directory, nor gain rights on the host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <archive.h>
#include <archive_entry.h>

#include "backup/files/unpack.h"
#include "common/child.h"
#include "common/file.h"
#include "tests/unit/unit.h"

struct member {
	const char *name;
	mode_t mode;        /* 0: a hard link */
	const char *target; /* of a link */
};

/* The guest's archive, and what reading returns after it. */
struct input {
	char data[1 << 16];
	size_t size;
	ssize_t end;
};

static char work[64];
static struct vrms_error error;
static struct vrms_unpack_totals totals;
static char reported[1 << 14];

static void report(const char *text)
{
	size_t used = strlen(reported);

	snprintf(reported + used, sizeof(reported) - used, "%s\n", text);
}

static void enter(void)
{
	reported[0] = '\0';
	strcpy(work, "/tmp/test-unpack.XXXXXX");
	ck_assert(mkdtemp(work) != NULL && chdir(work) == 0 && mkdir("outside", 0755) == 0);
	ck_assert_int_eq(vrms_file_write("outside/file", "host", 4, 0600, NULL), 0);
}

/* Runs a shell command in the test's directory, and compares its output. */
static void check_prints(const char *command, const char *expected)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("sh", "-c", command),
					     .timeout_ms = 60000};

	ck_assert_int_eq(chdir(work), 0);
	ck_assert_int_eq(vrms_child_run(&spec, &result, NULL), 0);
	ck_assert_str_eq(result.output, expected);
}

static void leave(void)
{
	check_prints("stat -c '%n %a %h' outside outside/*; cat outside/file; rm -r \"$PWD\"",
		     "outside 755 2\noutside/file 600 1\nhost");
}

static void pack(const struct member *members, struct input *input)
{
	struct archive *writer = archive_write_new();

	archive_write_set_format_gnutar(writer);
	archive_write_open_memory(writer, input->data, sizeof(input->data), &input->size);
	for (const struct member *member = members; member->name != NULL; member++) {
		struct archive_entry *entry = archive_entry_new();

		archive_entry_set_pathname(entry, member->name);
		archive_entry_set_mode(entry, member->mode);
		archive_entry_set_size(entry, S_ISREG(member->mode) ? 5 : 0);
		if (member->mode == 0) {
			archive_entry_set_hardlink(entry, member->target);
		} else if (S_ISLNK(member->mode)) {
			archive_entry_set_symlink(entry, member->target);
		}
		ck_assert_int_eq(archive_write_header(writer, entry), ARCHIVE_OK);
		archive_write_data(writer, "guest", 5);
		archive_entry_free(entry);
	}
	archive_write_free(writer);
}

static ssize_t read_input(void *context, const void **ret_data, struct vrms_error *why)
{
	struct input *input = context;
	ssize_t size = (ssize_t)input->size;

	*ret_data = input->data;
	input->size = 0;
	if (size == 0 && input->end < 0) {
		return vrms_error_set(why, (int)input->end, "the disk is damaged");
	}
	return size;
}

/* Unpacks the members as the guest's directory `path`, into "got" or "got.tar". */
static int unpack_all(bool is_tar, const char *path, const struct member *members, ssize_t end)
{
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = NULL;
	struct input input = {.end = end};

	pack(members, &input);
	ck_assert_int_eq(is_tar ? vrms_unpack_to_tar("got.tar", report, &unpack, &error)
				: vrms_unpack_to_folder("got", report, &unpack, &error),
			 0);
	int rc = vrms_unpack_add_archive(unpack, path,
					 &(struct vrms_unpack_source){read_input, &input}, &error);

	return rc < 0 ? rc : vrms_unpack_finish(unpack, &totals, &error);
}

START_TEST(files_come_out_without_devices_and_set_id_bits)
{
	for (int i = 0; i < 2; i++) {
		static const struct member members[] = {
		    {"./", S_IFDIR | 0777},        {"./d/", S_IFDIR | 0750},
		    {"./d/\xe4", S_IFREG | 06755}, {"/absolute", S_IFREG | 0640},
		    {"./second", 0, "./absolute"}, {"./link", S_IFLNK | 0777, "../outside"},
		    {"./disk", S_IFBLK | 0666},    {"./pipe", S_IFIFO | 0666},
		    {"./same-pipe", 0, "./pipe"},  {NULL},
		};

		enter();
		ck_assert_msg(unpack_all(i, "/", members, 0) == 0, "%s", error.text);
		ck_assert(totals.files == 4 && totals.bytes == 10 && totals.left_out == 3);
		ck_assert_str_eq(reported, "");
		check_prints(
		    "[ -d got ] || { mkdir -m 700 got; tar -xpf got.tar -C got; }; cd got;"
		    "find . -printf '%p %m %l\\n' | LC_ALL=C sort; cat second d/*",
		    ". 700 \n./absolute 640 \n./d 750 \n./d/\xe4 755 \n./link 777 ../outside\n"
		    "./second 640 \nguestguest");
		leave();
	}
}
END_TEST

static const struct member escapes[][4] = {
    {{"../../outside/file", S_IFREG | 0644}},
    {{"a/../../../outside/new", S_IFDIR | 0755}},
    {{"hard", 0, "../../outside/file"}},
    {{"link", S_IFLNK | 0777, "../../outside"}, {"link/file", S_IFREG | 0644}},
    {{"link", S_IFLNK | 0777, "../../outside"}, {".//link/", S_IFDIR | 0777}},
    {{"link", S_IFLNK | 0777, "../../outside/file"}, {"link", S_IFREG | 0644}},
    {{"link", S_IFLNK | 0777, "../../outside"}, {"hard", 0, "link/file"}},
    {{"link", S_IFLNK | 0777, "../../outside"}, {"hard", 0, "link"}, {"hard/new", S_IFREG | 0644}},
};

START_TEST(every_way_out_is_refused_and_reported)
{
	for (size_t i = 0; i < 2 * VRMS_COUNT_OF(escapes); i++) {
		enter();
		ck_assert_int_eq(unpack_all(i % 2, "/etc", escapes[i / 2], 0), 0);
		ck_assert_uint_eq(totals.missed, 1);
		check_prints(
		    "if [ -d got ]; then find got ! -type l ! -path got ! -path got/etc; "
		    "else tar -tvf got.tar | grep -v -e ^l -e ' etc/hard link to etc/link$'; fi",
		    "");
		leave();
	}
}
END_TEST

static const char list_output[] =
    "{ tar -tf got.tar || find got ! -type d -printf '%P\\n'; } | sort";

START_TEST(what_only_windows_can_read_is_reported_and_is_no_link)
{
	static const struct member members[] = {
	    {"./dedup", S_IFLNK | 0777, "unsupported reparse tag 0x80000013"},
	    {"./old", S_IFLNK | 0777, "unsupported reparse point"},
	    {"./second", 0, "./dedup"},
	    {"./drive", S_IFLNK | 0777, "/.NTFS-3G/D:/Data"},
	    {"./junction", S_IFLNK | 0777, "/Users"},
	    {"./plain", S_IFREG | 0644},
	    {NULL},
	};

	for (int i = 0; i < 2; i++) {
		enter();
		ck_assert_int_eq(unpack_all(i, "/s", members, 0), 0);
		ck_assert(totals.files == 2 && totals.missed == 4);
		ck_assert_ptr_nonnull(strstr(reported, "/s/dedup: only Windows can read it"));
		ck_assert_ptr_nonnull(
		    strstr(reported, "/s/second: it is a hard link to the missing"));
		ck_assert_ptr_nonnull(strstr(reported, "/s/drive: it is a link to 'D:/Data'"));
		check_prints(list_output, "s/junction\ns/plain\n");
		leave();
	}
}
END_TEST

/* A tar file takes a name of any length, and neither takes a path of PATH_MAX bytes. */
START_TEST(a_long_name_does_not_end_the_rest)
{
	char name[NAME_MAX + 2] = "", below[NAME_MAX + 4], path[PATH_MAX + 1] = "";

	memset(name, 'n', NAME_MAX + 1);
	snprintf(below, sizeof(below), "%s/f", name);
	for (int i = 0; i < PATH_MAX; i++) {
		path[i] = i % 100 == 50 ? '/' : 'p';
	}
	const struct member members[] = {{name, S_IFDIR | 0755}, {below, S_IFREG | 0644},
					 {"hard", 0, below},     {path, S_IFREG | 0644},
					 {"z", S_IFREG | 0644},  {NULL}};

	for (int i = 0; i < 2; i++) {
		enter();
		ck_assert_int_eq(unpack_all(i, "/", members, 0), 0);
		ck_assert_uint_eq(totals.missed, i ? 1 : 4);
		ck_assert_uint_eq(totals.files, i ? 3 : 1);
		ck_assert(strstr(reported, path) != NULL && (i || strstr(reported, below) != NULL));
		check_prints("tar -xOf got.tar z || cat got/z", "guest");
		leave();
	}
}
END_TEST

START_TEST(a_file_that_does_not_fit_is_removed)
{
	static const struct member members[] = {{"large", S_IFREG | 0644},
						{"z", S_IFLNK | 0777, "a"},
						{NULL}};
	struct rlimit before;

	signal(SIGXFSZ, SIG_IGN);
	ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
	for (int i = 0; i < 2; i++) {
		struct vrms_unpack *unpack = NULL;
		struct input input = {0};

		enter();
		pack(members, &input);
		ck_assert_int_eq((i ? vrms_unpack_to_tar
				    : vrms_unpack_to_folder)(i ? "got.tar" : "got", report, &unpack,
							     &error),
				 0);
		/* Check writes to a file for each assertion, so none stands under the limit. */
		setrlimit(RLIMIT_FSIZE, &(struct rlimit){3, before.rlim_max});
		int rc = vrms_unpack_add_archive(unpack, "/",
						 &(struct vrms_unpack_source){read_input, &input},
						 &error);

		rc = rc < 0 ? rc : vrms_unpack_finish(unpack, &totals, &error);
		vrms_unpack_free(unpack);
		setrlimit(RLIMIT_FSIZE, &before);
		ck_assert_int_eq(rc, -EFBIG);
		ck_assert(i || strstr(error.text, "large") != NULL);
		check_prints("find got* ! -type d", "");
		leave();
	}
}
END_TEST

START_TEST(an_unreadable_file_is_reported_and_gets_no_entry)
{
	const struct stat status = {.st_mode = S_IFREG | 0644, .st_size = 5};

	for (int i = 0; i < 2; i++) {
		struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = NULL;
		struct input bad = {.end = -ENODATA}, good = {.data = "guest", .size = 5};

		enter();
		ck_assert_int_eq((i ? vrms_unpack_to_tar
				    : vrms_unpack_to_folder)(i ? "got.tar" : "got", report, &unpack,
							     &error),
				 0);
		ck_assert_int_eq(
		    vrms_unpack_add_file(unpack, "/bad", &status,
					 &(struct vrms_unpack_source){read_input, &bad}, &error),
		    0);
		ck_assert_int_eq(
		    vrms_unpack_add_file(unpack, "/good", &status,
					 &(struct vrms_unpack_source){read_input, &good}, &error),
		    0);
		ck_assert_int_eq(vrms_unpack_finish(unpack, &totals, &error), 0);
		ck_assert_str_eq(reported, "/bad: the disk is damaged\n");
		check_prints(list_output, "good\n");
		leave();
	}
}
END_TEST

START_TEST(an_error_after_a_complete_archive_is_reported)
{
	enter();
	ck_assert_int_eq(unpack_all(true, "/etc", (struct member[]){{"a", S_IFREG | 0644}, {NULL}},
				    -EIO),
			 -EIO);
	ck_assert_str_eq(error.text, "the disk is damaged");
	check_prints("ls -d got*", "");
	leave();
}
END_TEST

START_TEST(a_file_has_exactly_its_size)
{
	for (int i = 4; i <= 6; i++) {
		struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = NULL;
		struct input input = {.data = "guest", .size = 5};
		const struct stat status = {.st_mode = S_IFREG | 0644, .st_size = i};

		enter();
		ck_assert_int_eq(vrms_unpack_to_folder("got", report, &unpack, &error), 0);
		ck_assert_int_eq(
		    vrms_unpack_add_file(unpack, "/etc/a", &status,
					 &(struct vrms_unpack_source){read_input, &input}, &error),
		    i == 5 ? 0 : -EIO);
		leave();
	}
}
END_TEST

START_TEST(a_negative_size_does_not_fill_the_disk)
{
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) = NULL;
	struct input input = {0};
	const struct stat status = {.st_mode = S_IFREG | 0644, .st_size = -4096};

	enter();
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1 << 24, 1 << 24}), 0);
	ck_assert_int_eq(vrms_unpack_to_tar("got.tar", report, &unpack, &error), 0);
	int rc = vrms_unpack_add_file(unpack, "/etc/a", &status,
				      &(struct vrms_unpack_source){read_input, &input}, &error);

	/* A newer libarchive takes the size for 0. */
	ck_assert_msg(rc == 0 || strstr(error.text, "negative size") != NULL, "%s", error.text);
	check_prints("find got.tar -size +100k", "");
	leave();
}
END_TEST

UNIT_MAIN("backup_unpack", files_come_out_without_devices_and_set_id_bits,
	  every_way_out_is_refused_and_reported,
	  what_only_windows_can_read_is_reported_and_is_no_link, a_long_name_does_not_end_the_rest,
	  a_file_that_does_not_fit_is_removed, an_unreadable_file_is_reported_and_gets_no_entry,
	  an_error_after_a_complete_archive_is_reported, a_file_has_exactly_its_size,
	  a_negative_size_does_not_fill_the_disk)
