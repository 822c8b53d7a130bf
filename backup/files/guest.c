/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/files/guest.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/child.h"
#include "common/columns.h"
#include "common/field.h"
#include "common/format.h"
#include "common/printable.h"
#include "common/word_list.h"
#include "common/alloc.h"

/* The appliance mounts the guest's root here, and ntfs-3g puts that before a junction's target. */
#define ROOT "/sysroot"

enum { ROWS_MAX = 256 };

/* guestfish prints a hash table as lines of the form "KEY: VALUE". */
struct table {
	char *text;
	struct row {
		const char *key, *value;
	} rows[ROWS_MAX];
	size_t count;
};

static void table_done(struct table *table)
{
	free(table->text);
}

static int ask_table(struct vrms_guestfish *fish, const char *const *words, struct table *table,
		     struct vrms_error *error)
{
	int rc = vrms_guestfish_ask(fish, words, &table->text, error);

	for (char *rest = table->text, *line; rc == 0 && (line = strsep(&rest, "\n")) != NULL;) {
		char *colon = strstr(line, ": ");

		if (colon != NULL && table->count == ROWS_MAX) {
			return vrms_error_set(error, -E2BIG,
					      "the guest has more than %d file systems", ROWS_MAX);
		}
		if (colon != NULL) {
			*colon = '\0';
			table->rows[table->count++] = (struct row){line, colon + 2};
		}
	}
	return rc;
}

int vrms_guest_add_disk(struct vrms_guestfish *fish, const char *name, struct vrms_error *error)
{
	char server[128];

	snprintf(server, sizeof(server), "server:unix:%s", vrms_guestfish_socket(fish));
	return vrms_guestfish_ask(fish,
				  VRMS_ARGV("add", name, "readonly:true", "format:raw",
					    "protocol:nbd", server),
				  NULL, error);
}

int vrms_guest_launch(struct vrms_guestfish *fish, struct vrms_error *error)
{
	int rc = vrms_guestfish_ask(fish, VRMS_ARGV("launch"), NULL, error);

	if (rc == -EIO) {
		return vrms_error_wrap(error, rc,
				       "libguestfs does not start (it needs a kernel in /boot "
				       "that every user can read; try libguestfs-test-tool)");
	}
	return rc;
}

/* A parent's path is shorter than those below it. */
static int compare_lengths(const void *a, const void *b)
{
	return (int)strlen(((const struct row *)a)->key) -
	       (int)strlen(((const struct row *)b)->key);
}

/* Fills the table with mount points and their devices, in the order of mounting.  It stays empty
 * unless the disks have exactly one operating system. */
static int inspect(struct vrms_guestfish *fish, struct table *mounts, struct vrms_error *error)
{
	char *roots VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_guestfish_ask(fish, VRMS_ARGV("-inspect-os"), &roots, error);

	if (rc < 0 || roots[0] == '\0' || strchr(roots, '\n') != NULL) {
		return rc;
	}
	rc = ask_table(fish, VRMS_ARGV("inspect-get-mountpoints", roots), mounts, error);
	qsort(mounts->rows, mounts->count, sizeof(mounts->rows[0]), compare_lengths);
	return rc;
}

int vrms_guest_print_filesystems(struct vrms_guestfish *fish, FILE *out, struct vrms_error *error)
{
	struct table all VRMS_CLEANUP(table_done) = {0}, mounts VRMS_CLEANUP(table_done) = {0};
	struct vrms_columns columns VRMS_CLEANUP(vrms_columns_done) = {0};
	int rc = inspect(fish, &mounts, error);

	if (rc == 0) {
		rc = ask_table(fish, VRMS_ARGV("list-filesystems"), &all, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_columns_add(&columns, "file system", "type", "mounted at");
	for (size_t i = 0; i < all.count; i++) {
		const char *place = "-";

		for (size_t k = mounts.count; k-- > 0;) {
			if (strcmp(mounts.rows[k].value, all.rows[i].key) == 0) {
				place = mounts.rows[k].key;
			}
		}
		vrms_columns_add(&columns, all.rows[i].key, all.rows[i].value, place);
	}
	vrms_columns_print(&columns, out);
	return 0;
}

static int mount_root(struct vrms_guestfish *fish, const char *device, struct vrms_error *error)
{
	int rc = vrms_guestfish_ask(fish, VRMS_ARGV("mount-ro", device, "/"), NULL, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "file system '%.100s'",
				       vrms_printable(device).text);
	}
	return 0;
}

static int mount_only_one(struct vrms_guestfish *fish, struct vrms_error *error)
{
	struct table all VRMS_CLEANUP(table_done) = {0};
	const char *device = NULL;
	size_t count = 0;
	int rc = ask_table(fish, VRMS_ARGV("list-filesystems"), &all, error);

	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < all.count; i++) {
		if (strcmp(all.rows[i].value, "swap") != 0 &&
		    strcmp(all.rows[i].value, "unknown") != 0) {
			device = all.rows[i].key;
			count++;
		}
	}
	if (count == 0) {
		return vrms_error_set(error, -ENOENT,
				      "libguestfs finds no file system on the disks");
	}
	if (count != 1) {
		return vrms_error_set(error, -EINVAL,
				      "the disks have %zu file systems and not exactly one "
				      "operating system: choose with --filesystem among those "
				      "that \"files\" lists without a path",
				      count);
	}
	return mount_root(fish, device, error);
}

int vrms_guest_mount(struct vrms_guestfish *fish, const char *device, json_t *unmounted,
		     struct vrms_error *error)
{
	struct table mounts VRMS_CLEANUP(table_done) = {0};

	if (device != NULL) {
		return mount_root(fish, device, error);
	}
	int rc = inspect(fish, &mounts, error);

	if (rc < 0 || mounts.count == 0) {
		return rc < 0 ? rc : mount_only_one(fish, error);
	}
	rc = mount_root(fish, mounts.rows[0].value, error);
	for (size_t i = 1; i < mounts.count && rc == 0; i++) {
		const struct row *row = &mounts.rows[i];
		struct vrms_error why = {0};

		rc = vrms_guestfish_ask(fish, VRMS_ARGV("-mount-ro", row->value, row->key), NULL,
					error);
		if (rc == 0 && vrms_guestfish_check(fish, &why) < 0) {
			json_object_set_new_nocheck(unmounted, row->key,
						    json_string_nocheck(why.text));
		}
	}
	return rc;
}

/* Says why the last command has failed on this path, if it has.  Returns -ENOENT if the guest has
 * no such path, and -ENODATA if it cannot be read. */
static int check_answer(struct vrms_guestfish *fish, const char *path, struct vrms_error *error)
{
	if (vrms_guestfish_check(fish, error) == 0) {
		return 0;
	}
	char *start VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(path);
	bool is_missing = strstr(error->text, ": No such file or directory") != NULL ||
			  strstr(error->text, ": Not a directory") != NULL;

	for (char *end; is_missing && (end = strrchr(start, '/')) != NULL; *end = '\0') {
		char *target VRMS_CLEANUP(vrms_freep) = NULL;
		int rc = vrms_guestfish_ask(fish, VRMS_ARGV("-readlink", start), &target, error);

		if (rc == 0) {
			rc = vrms_unpack_check_link(target, error);
		}
		if (rc == 0 && vrms_starts_with(target, ROOT "/")) {
			rc = vrms_error_set(error, -ENODATA,
					    "it is a link of Windows: name its target '%s' instead",
					    vrms_printable(target + strlen(ROOT)).text);
		}
		if (rc < 0) {
			return strcmp(start, path) == 0
				   ? rc
				   : vrms_error_wrap(error, rc, "'%.200s'",
						     vrms_printable(start).text);
		}
	}
	return is_missing ? -ENOENT : -ENODATA;
}

int vrms_guest_print_path(struct vrms_guestfish *fish, const char *path, FILE *out,
			  struct vrms_error *error)
{
	static const char appliance_root[] = " " ROOT "/";
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_guestfish_ask(fish, VRMS_ARGV("-ll", path), &text, error);

	if (rc == 0) {
		rc = check_answer(fish, path, error);
	}
	for (char *rest = text, *line; rc == 0 && (line = strsep(&rest, "\n")) != NULL;) {
		char *root = strstr(line, appliance_root); /* in the line of a single file */

		if (root != NULL) {
			const char *name = root + strlen(appliance_root) - 1;

			memmove(root + 1, name, strlen(name) + 1);
		}
		if (line[0] != '\0') {
			vrms_printable_line(line, out);
		}
	}
	return rc;
}

static long long number_of(const struct table *table, const char *key)
{
	for (size_t i = 0; i < table->count; i++) {
		if (strcmp(table->rows[i].key, key) == 0) {
			return strtoll(table->rows[i].value, NULL, 10);
		}
	}
	return 0;
}

static int read_status(struct vrms_guestfish *fish, const char *path, struct stat *ret_status,
		       struct vrms_error *error)
{
	struct table table VRMS_CLEANUP(table_done) = {0};
	int rc = ask_table(fish, VRMS_ARGV("-statns", path), &table, error);

	if (rc == 0) {
		rc = check_answer(fish, path, error);
	}
	if (rc < 0) {
		return rc;
	}
	*ret_status = (struct stat){
	    .st_mode = (mode_t)number_of(&table, "st_mode"),
	    .st_uid = (uid_t)number_of(&table, "st_uid"),
	    .st_gid = (gid_t)number_of(&table, "st_gid"),
	    .st_size = number_of(&table, "st_size"),
	    .st_mtime = number_of(&table, "st_mtime_sec"),
	};
	if (!S_ISREG(ret_status->st_mode) && !S_ISDIR(ret_status->st_mode)) {
		return vrms_error_set(error, -EINVAL, "'%.200s' is neither a file nor a directory",
				      vrms_printable(path).text);
	}
	return 0;
}

int vrms_guest_check_path(struct vrms_guestfish *fish, const char *path, struct vrms_error *error)
{
	struct stat status;
	int rc = read_status(fish, path, &status, error);

	return rc == -ENODATA ? 0 : rc;
}

static ssize_t read_answer(void *fish, const void **ret_data, struct vrms_error *error)
{
	return vrms_guestfish_read(fish, ret_data, error);
}

static ssize_t read_download(void *fish, const void **ret_data, struct vrms_error *error)
{
	ssize_t size = vrms_guestfish_read(fish, ret_data, error);

	if (size == 0 && vrms_guestfish_check(fish, error) < 0) {
		return vrms_error_wrap(error, -ENODATA,
				       "it is encrypted with EFS or cannot be read");
	}
	return size;
}

/* tar goes on after a file that it cannot read, and names it on its standard error, which
 * libguestfs discards (do_tar_out() in daemon/tar.c).  So a script takes the place of tar in the
 * appliance and saves those messages.  On NTFS it also removes ROOT from the targets of links, and
 * leaves out the files whose first byte cannot be read, because tar would store zeros for each file
 * of EFS.  tar's list cannot hold every name.  guestfish takes the single quotes away. */
static const char wrap_tar[] =
    "'[ ! -e /tmp/tar ] && tar=$(command -v tar) && cp $tar /tmp/tar && cat >$tar <<\\END\n"
    "#!/bin/bash\n"
    "exec 2>/tmp/unread 3>/tmp/excluded\n"
    "if grep -q fuseblk /proc/mounts && cd \"$2\"; then\n"
    "  links=--transform=s,^" ROOT "/,/,\n"
    "  find . -type f -size +0 ! -path \"*[[:cntrl:]]*\" ! -name \"* \" |\n"
    "    while IFS= read -r name; do read -rn1 -d \"\" <\"$name\" || echo \"$name\"; done >&3\n"
    "fi 2>/dev/null\n"
    "sed \"s,.*,/tmp/tar: &: it is encrypted with EFS or cannot be read,\" /tmp/excluded >&2\n"
    "/tmp/tar $links --quoting-style=literal --warning=no-file-ignored --anchored --no-wildcards "
    "-X /tmp/excluded \"$@\" && [ ! -s /tmp/excluded ]\n"
    "END\n'";

/* Reports what tar could not read.  Returns -ENODATA if that list is empty, or so long that it was
 * cut to fit into the 4 MiB of an answer. */
static int miss_unread(struct vrms_guestfish *fish, const char *path, struct vrms_unpack *unpack,
		       struct vrms_error *error)
{
	static const char prefix[] = "\n/tmp/tar: ",
			  take[] = "echo; head -c 4000000 /tmp/unread; rm /tmp/unread";
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	bool has_named = false;
	int rc = vrms_guestfish_ask(fish, VRMS_ARGV("-debug", "sh", take), &text, error);

	if (rc < 0) {
		return rc;
	}
	bool is_cut = strlen(text) >= 4000000;

	for (char *next = strstr(text, prefix); next != NULL;) {
		char *name = next + strlen(prefix), *reason = strstr(name, ": ");

		next = strstr(name, prefix);
		if (name[0] == '.' && reason != NULL && (next == NULL || reason < next)) {
			*reason = *(next ?: strchrnul(reason + 1, '\n')) = '\0';
			vrms_unpack_miss(unpack, path, name, reason + 2);
			has_named = true;
		}
	}
	return has_named && !is_cut ? 0
				    : vrms_error_set(error, -ENODATA, "not all of it can be read");
}

static bool lies_in(const char *path, const char *folder)
{
	size_t length = strlen(folder);

	return vrms_starts_with(path, folder) &&
	       (length == 1 || path[length] == '/' || path[length] == '\0');
}

static int copy_folder(struct vrms_guestfish *fish, const char *path, json_t *unmounted,
		       struct vrms_unpack *unpack, struct vrms_error *error)
{
	char *real VRMS_CLEANUP(vrms_freep) = NULL;
	/* tar runs outside the guest's root, where an absolute link would lead into the appliance.
	 */
	int rc = vrms_guestfish_ask(fish, VRMS_ARGV("realpath", path), &real, error);

	VRMS_EACH_MEMBER (place, reason, unmounted) {
		if (rc == 0 && (lies_in(place, real) || lies_in(real, place))) {
			vrms_unpack_miss(unpack, place, "",
					 vrms_format("its file system cannot be mounted: %s",
						     json_string_value(reason))
					     .text);
		}
	}
	if (rc == 0) {
		rc = vrms_guestfish_ask(fish, VRMS_ARGV("-debug", "sh", wrap_tar), NULL, error);
	}
	if (rc == 0) {
		rc =
		    vrms_guestfish_send(fish, VRMS_ARGV("-tar-out", real, "-", "numericowner:true"),
					error);
	}
	if (rc == 0) {
		rc =
		    vrms_unpack_add_archive(unpack, path,
					    &(struct vrms_unpack_source){read_answer, fish}, error);
	}
	/* The message of libguestfs also says more about an archive that breaks off. */
	bool has_failed = (rc == 0 || rc == -EIO) && vrms_guestfish_check(fish, error) < 0;

	return rc == 0 && has_failed ? miss_unread(fish, path, unpack, error) : rc;
}

int vrms_guest_copy(struct vrms_guestfish *fish, const char *path, json_t *unmounted,
		    struct vrms_unpack *unpack, struct vrms_error *error)
{
	const struct vrms_unpack_source source = {read_download, fish};
	struct stat status;
	int rc = read_status(fish, path, &status, error);

	if (rc == 0 && S_ISREG(status.st_mode)) {
		rc = vrms_guestfish_send(fish, VRMS_ARGV("-download", path, "-"), error);
		return rc < 0 ? rc : vrms_unpack_add_file(unpack, path, &status, &source, error);
	}
	if (rc == 0) {
		rc = copy_folder(fish, path, unmounted, unpack, error);
	}
	if (rc != -ENODATA) {
		return rc;
	}
	vrms_unpack_miss(unpack, path, "", error->text);
	return 0;
}
