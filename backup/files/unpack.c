/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/files/unpack.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <archive.h>
#include <archive_entry.h>
#include <jansson.h>

#include "common/file.h"
#include "common/printable.h"
#include "common/progress.h"
#include "common/word_list.h"
#include "common/alloc.h"

struct vrms_unpack {
	struct archive *writer;
	DIR *folder;            /* NULL for a tar file */
	int tar_fd;             /* -1 for a directory and for standard output */
	const char *unfinished; /* the tar file, until it is complete */
	json_t *links;          /* has the name of each symbolic link as a key */
	json_t *absent; /* by name: true for a missed entry, false for one that is left out */
	vrms_unpack_report *report;
	struct vrms_unpack_totals totals;
	bool is_ending;
};

VRMS_DEFINE_CLEANUP(struct archive *, archive_read_free);
VRMS_DEFINE_CLEANUP(struct archive_entry *, archive_entry_free);

void vrms_unpack_free(struct vrms_unpack *unpack)
{
	if (unpack == NULL) {
		return;
	}
	unpack->is_ending = true;
	archive_write_free(unpack->writer);
	if (unpack->folder != NULL) {
		closedir(unpack->folder);
	}
	if (unpack->unfinished != NULL) {
		unlink(unpack->unfinished);
	}
	vrms_closep(&unpack->tar_fd);
	json_decref(unpack->links);
	json_decref(unpack->absent);
	free(unpack);
}

static struct vrms_unpack *unpack_new(struct archive *writer, vrms_unpack_report *report)
{
	struct vrms_unpack *unpack = vrms_xcalloc(1, sizeof(*unpack));

	unpack->writer = VRMS_ALLOCATED(writer);
	unpack->tar_fd = -1;
	unpack->links = VRMS_ALLOCATED(json_object());
	unpack->absent = VRMS_ALLOCATED(json_object());
	unpack->report = report;
	return unpack;
}

/* libarchive's texts may quote the guest's names. */
static int fail(struct archive *archive, struct vrms_error *error)
{
	struct vrms_printable text = vrms_printable(archive_error_string(archive) ?: "failed");
	int number = archive_errno(archive);

	if (number > 0 && number != EILSEQ) {
		return vrms_error_errno(error, -number, "%s", text.text);
	}
	return vrms_error_set(error, -EIO, "%s", text.text);
}

static int claim_folder(DIR *folder, const char *path, struct vrms_error *error)
{
	struct stat status;

	if (fstat(dirfd(folder), &status) < 0 || status.st_uid != geteuid()) {
		return vrms_error_set(error, -EPERM, "the directory '%s' belongs to another user",
				      path);
	}
	for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
			return vrms_error_set(error, -ENOTEMPTY,
					      "the directory '%s' is not empty: name a new one",
					      path);
		}
	}
	if (fchmod(dirfd(folder), 0700) < 0) {
		return vrms_error_errno(error, -errno, "'%s'", path);
	}
	return 0;
}

int vrms_unpack_to_folder(const char *path, vrms_unpack_report *report,
			  struct vrms_unpack **ret_unpack, struct vrms_error *error)
{
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) =
	    unpack_new(archive_write_disk_new(), report);
	int rc = vrms_file_mkdir_all(path, 0700, error);

	if (rc < 0) {
		return rc;
	}
	unpack->folder = opendir(path);
	if (unpack->folder == NULL) {
		return vrms_error_errno(error, -errno, "'%s'", path);
	}
	rc = claim_folder(unpack->folder, path, error);
	if (rc < 0) {
		return rc;
	}
	archive_write_disk_set_options(unpack->writer,
				       ARCHIVE_EXTRACT_SECURE_SYMLINKS |
					   ARCHIVE_EXTRACT_SECURE_NODOTDOT |
					   ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS |
					   ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
					   ARCHIVE_EXTRACT_SPARSE |
					   (geteuid() == 0 ? ARCHIVE_EXTRACT_OWNER : 0));
	*ret_unpack = VRMS_TAKE(unpack);
	return 0;
}

/* An unfinished archive must get no end mark.  archive_write_fail() would see to that, but
 * libarchive then does not free its buffer. */
static la_ssize_t write_tar(struct archive *writer, void *context, const void *data, size_t size)
{
	const struct vrms_unpack *unpack = context;
	int fd = unpack->tar_fd >= 0 ? unpack->tar_fd : STDOUT_FILENO;
	ssize_t written = unpack->is_ending ? -1 : TEMP_FAILURE_RETRY(write(fd, data, size));

	if (written < 0) {
		archive_set_error(writer, errno, "Write error");
	}
	return written;
}

int vrms_unpack_to_tar(const char *path, vrms_unpack_report *report,
		       struct vrms_unpack **ret_unpack, struct vrms_error *error)
{
	struct vrms_unpack *unpack VRMS_CLEANUP(vrms_unpack_freep) =
	    unpack_new(archive_write_new(), report);
	bool is_file = strcmp(path, "-") != 0;

	if (!is_file && isatty(STDOUT_FILENO)) {
		return vrms_error_set(error, -EINVAL, "a tar file is not written to a terminal");
	}
	if (is_file) {
		unpack->tar_fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (unpack->tar_fd < 0) {
			return vrms_error_errno(error, -errno, "'%s'", path);
		}
		unpack->unfinished = path;
	}
	/* GNU's format keeps names as bytes, whatever their encoding. */
	if (archive_write_set_format_gnutar(unpack->writer) != ARCHIVE_OK ||
	    archive_write_open(unpack->writer, unpack, NULL, write_tar, NULL) != ARCHIVE_OK) {
		return fail(unpack->writer, error);
	}
	*ret_unpack = VRMS_TAKE(unpack);
	return 0;
}

/* Joins the two into a relative name without "." and empty components.  ret_name has PATH_MAX
 * bytes. */
static int make_name(const struct vrms_unpack *unpack, const char *path, const char *below,
		     char *ret_name, struct vrms_error *error)
{
	char joined[PATH_MAX], *rest = joined, *end = ret_name;

	if (snprintf(joined, sizeof(joined), "%s/%s", path, below) >= PATH_MAX) {
		return vrms_error_set(error, -ENODATA, "the path is too long");
	}
	*end = '\0';
	for (const char *component; (component = strsep(&rest, "/")) != NULL;) {
		if (component[0] == '\0' || strcmp(component, ".") == 0) {
			continue;
		}
		if (strcmp(component, "..") == 0) {
			return vrms_error_set(error, -ENODATA, "a name with '..' is refused");
		}
		if (json_object_get(unpack->links, ret_name) != NULL) {
			return vrms_error_set(error, -ENODATA,
					      "it lies behind the symbolic link '/%s'",
					      vrms_printable(ret_name).text);
		}
		end = stpcpy(stpcpy(end, end > ret_name ? "/" : ""), component);
	}
	return 0;
}

/* Source: ntfs-3g, ntfs_bad_reparse in src/ntfs-3g.c and mappingdir in libntfs-3g/reparse.c. */
int vrms_unpack_check_link(const char *target, struct vrms_error *error)
{
	const char *drive = strstr(target, "/.NTFS-3G/");

	if (vrms_starts_with(target, "unsupported reparse ")) {
		return vrms_error_set(
		    error, -ENODATA,
		    "only Windows can read it, as with deduplication, OneDrive or "
		    "CompactOS (%s)",
		    vrms_printable(target).text);
	}
	if (drive != NULL) {
		return vrms_error_set(error, -ENODATA,
				      "it is a link to '%s', which is not on this file system",
				      vrms_printable(strchr(drive + 1, '/') + 1).text);
	}
	return 0;
}

/* Gives the entry its name, and takes from it what could give rights on the host.  Returns 1 if it
 * is to be written, and 0 if it is left out. */
static int make_safe(struct vrms_unpack *unpack, const char *path, const char *name,
		     struct archive_entry *entry, struct vrms_error *error)
{
	const char *hard_link = archive_entry_hardlink(entry);
	mode_t type = archive_entry_filetype(entry);
	char target[PATH_MAX] = "";
	int rc = hard_link != NULL
		     ? make_name(unpack, path, hard_link, target, error)
		     : vrms_unpack_check_link(archive_entry_symlink(entry) ?: "", error);

	if (rc < 0 || name[0] == '\0') { /* The output directory keeps its owner and mode. */
		return rc;
	}
	const json_t *absent = hard_link != NULL ? json_object_get(unpack->absent, target) : NULL;
	bool is_link = type == AE_IFLNK || json_object_get(unpack->links, target) != NULL;

	if (json_is_true(absent)) {
		return vrms_error_set(error, -ENODATA, "it is a hard link to the missing '/%s'",
				      vrms_printable(target).text);
	}
	if (!is_link && json_object_get(unpack->links, name) != NULL) {
		return vrms_error_set(error, -ENODATA,
				      "it is a symbolic link in the output already");
	}
	if (absent != NULL ||
	    (hard_link == NULL && type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK)) {
		json_object_set_new_nocheck(unpack->absent, name, json_false());
		unpack->totals.left_out++;
		return 0;
	}
	if (is_link && json_object_set_new_nocheck(unpack->links, name, json_true()) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	archive_entry_copy_pathname(entry, name);
	if (hard_link != NULL) {
		archive_entry_copy_hardlink(entry, target);
	}
	if (hard_link != NULL || type != AE_IFREG) {
		archive_entry_set_size(entry, 0);
	}
	if (type != AE_IFDIR) {
		archive_entry_set_perm(entry, archive_entry_perm(entry) & ACCESSPERMS);
	}
	return 1;
}

/* A directory may still take the next entry, even on a full disk, and a tar file cannot. */
static int fail_output(const struct vrms_unpack *unpack, struct vrms_error *error)
{
	int rc = fail(unpack->writer, error);

	return unpack->folder != NULL ? -ENODATA : rc;
}

/* The first piece is read before the header is written, so that an unreadable file gets none. */
static int write_entry(struct vrms_unpack *unpack, struct archive_entry *entry,
		       const struct vrms_unpack_source *source, struct vrms_error *error)
{
	int64_t bytes = archive_entry_size(entry);
	const void *data;
	ssize_t size = source->read(source->context, &data, error);

	if (size < 0) {
		return (int)size;
	}
	if (archive_write_header(unpack->writer, entry) != ARCHIVE_OK) {
		return fail_output(unpack, error);
	}
	while (size > 0 && size <= bytes) {
		if (archive_write_data(unpack->writer, data, (size_t)size) != size) {
			size = fail_output(unpack, error);
			break;
		}
		bytes -= size;
		vrms_progress_add((uint64_t)size);
		size = source->read(source->context, &data, error);
	}
	if (size > 0 || (size == 0 && bytes > 0)) {
		size = vrms_error_set(error, -EIO, "the content does not have the file's size");
	}
	/* libarchive fills a file up with zeros, so that it looks whole.  If that fails, as on a
	 * full FAT, it takes no further entry. */
	int state = size == 0 || unpack->folder != NULL ? archive_write_finish_entry(unpack->writer)
							: ARCHIVE_OK;

	if (state == ARCHIVE_FATAL) {
		size = fail(unpack->writer, error);
	}
	if (size < 0 && unpack->folder != NULL) {
		unlink(archive_entry_pathname(entry));
	}
	if (size < 0) {
		return (int)size;
	}
	unpack->totals.files += archive_entry_filetype(entry) != AE_IFDIR;
	unpack->totals.bytes += (uint64_t)archive_entry_size(entry);
	return state != ARCHIVE_OK ? fail_output(unpack, error) : 0;
}

void vrms_unpack_miss(struct vrms_unpack *unpack, const char *path, const char *below,
		      const char *reason)
{
	const char *name = vrms_starts_with(below, "./") ? below + 2 : below;
	bool has_slash = name[0] == '\0' || path[strlen(path) - 1] == '/';
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf("%s%s%s: %s", path, has_slash ? "" : "/", name, reason);

	unpack->totals.missed++;
	unpack->report(text);
}

static int add_entry(struct vrms_unpack *unpack, const char *path, struct archive_entry *entry,
		     const struct vrms_unpack_source *source, struct vrms_error *error)
{
	char *below VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(archive_entry_pathname(entry) ?: "");
	char name[PATH_MAX] = "";

	/* libarchive reads such a size from a sparse header, and would then write zeros without
	 * end. */
	if (archive_entry_size(entry) < 0) {
		return vrms_error_set(error, -EIO, "the file has a negative size");
	}
	/* libarchive writes below the working directory. */
	if (unpack->folder != NULL && fchdir(dirfd(unpack->folder)) < 0) {
		return vrms_error_errno(error, -errno, "the output directory");
	}
	int rc = make_name(unpack, path, below, name, error);

	if (rc == 0) {
		rc = make_safe(unpack, path, name, entry, error);
	}
	if (rc > 0) {
		rc = write_entry(unpack, entry, source, error);
	}
	if (rc != -ENODATA) {
		return rc;
	}
	json_object_set_new_nocheck(unpack->absent, name, json_true());
	vrms_unpack_miss(unpack, path, below, error->text);
	return 0;
}

int vrms_unpack_add_file(struct vrms_unpack *unpack, const char *path, const struct stat *status,
			 const struct vrms_unpack_source *source, struct vrms_error *error)
{
	struct archive_entry *entry VRMS_CLEANUP(archive_entry_freep) =
	    VRMS_ALLOCATED(archive_entry_new());

	archive_entry_set_mode(entry, status->st_mode);
	archive_entry_set_uid(entry, status->st_uid);
	archive_entry_set_gid(entry, status->st_gid);
	archive_entry_set_size(entry, status->st_size);
	archive_entry_set_mtime(entry, status->st_mtime, 0);
	return add_entry(unpack, path, entry, source, error);
}

/* An archive that is being read.  The source's own error says more than libarchive's. */
struct input {
	const struct vrms_unpack_source *source;
	struct archive *reader;
	int rc;
	struct vrms_error error;
	char data[1 << 16];
};

static la_ssize_t read_source(struct archive *reader, void *context, const void **ret_data)
{
	struct input *input = context;
	ssize_t size = input->source->read(input->source->context, ret_data, &input->error);

	(void)reader;
	input->rc = size < 0 ? (int)size : input->rc;
	return size < 0 ? ARCHIVE_FATAL : size;
}

static int fail_input(const struct input *input, struct vrms_error *error)
{
	if (input->rc < 0) {
		return vrms_error_set(error, input->rc, "%s", input->error.text);
	}
	return fail(input->reader, error);
}

static ssize_t read_content(void *context, const void **ret_data, struct vrms_error *error)
{
	struct input *input = context;
	ssize_t size = archive_read_data(input->reader, input->data, sizeof(input->data));

	*ret_data = input->data;
	return size < 0 ? fail_input(input, error) : size;
}

int vrms_unpack_add_archive(struct vrms_unpack *unpack, const char *path,
			    const struct vrms_unpack_source *source, struct vrms_error *error)
{
	struct archive *reader VRMS_CLEANUP(archive_read_freep) =
	    VRMS_ALLOCATED(archive_read_new());
	struct input input = {.source = source, .reader = reader};
	struct archive_entry *entry;

	archive_read_support_format_tar(reader);
	archive_read_support_format_empty(reader); /* tar could not open the directory. */
	int state = archive_read_open(reader, &input, NULL, read_source, NULL);

	while (state == ARCHIVE_OK &&
	       (state = archive_read_next_header(reader, &entry)) == ARCHIVE_OK) {
		struct vrms_printable name = vrms_printable(archive_entry_pathname(entry) ?: "");
		int rc = add_entry(unpack, path, entry,
				   &(struct vrms_unpack_source){read_content, &input}, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "'%.200s'", name.text);
		}
	}
	/* The source may still fail after the archive's end mark. */
	for (const void *rest; state == ARCHIVE_EOF && read_source(reader, &input, &rest) > 0;) {
	}
	return state == ARCHIVE_EOF && input.rc == 0 ? 0 : fail_input(&input, error);
}

int vrms_unpack_finish(struct vrms_unpack *unpack, struct vrms_unpack_totals *ret_totals,
		       struct vrms_error *error)
{
	if (archive_write_close(unpack->writer) != ARCHIVE_OK) {
		return fail(unpack->writer, error);
	}
	if (unpack->tar_fd >= 0 && fsync(unpack->tar_fd) < 0) {
		return vrms_error_errno(error, -errno, "'%s'", unpack->unfinished);
	}
	unpack->unfinished = NULL;
	*ret_totals = unpack->totals;
	return 0;
}
