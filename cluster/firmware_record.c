/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/firmware_record.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <openssl/evp.h>
#include <sys/param.h>
#include <unistd.h>
#include <zlib.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/file.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/local_path.h"

#define REPLACED_PATH VRMS_FIRMWARE_FOLDER "/%s.replaced-%s"

enum { FILE_BYTES_MAX = 64 << 20 }; /* the size of the variables of ARM guests */

bool vrms_firmware_record_is_valid(const json_t *record)
{
	char uuid[VRMS_UUID_TEXT_BYTES];

	return vrms_field_int(record, "format") == 1 &&
	       vrms_uuid_normalise(vrms_field_text(record, "uuid"), uuid) == 0 &&
	       vrms_field_is(record, "uuid", uuid) &&
	       json_is_object(json_object_get(record, "parts"));
}

struct vrms_format vrms_firmware_record_stamp(const json_t *record)
{
	return vrms_format("%010lld.%016lld", vrms_field_int(record, "epoch"),
			   vrms_field_int(record, "time_us"));
}

bool vrms_firmware_record_is_newer(const json_t *record, const json_t *other)
{
	return vrms_firmware_record_is_valid(record) &&
	       (other == NULL || strcmp(vrms_firmware_record_stamp(record).text,
					vrms_firmware_record_stamp(other).text) > 0);
}

json_t *vrms_firmware_record_load(const char *uuid)
{
	json_auto_t *record =
	    json_load_file(vrms_format(VRMS_FIRMWARE_FOLDER "/%s", uuid).text, 0, NULL);

	return vrms_firmware_record_is_valid(record) && vrms_field_is(record, "uuid", uuid)
		   ? json_incref(record)
		   : NULL;
}

static struct vrms_format path_of(const json_t *record, const char *part)
{
	return vrms_firmware_path(vrms_field_text(record, "uuid"), vrms_field_text(record, "nvram"),
				  part);
}

static int64_t modified_us(const struct stat *status)
{
	return status->st_mtim.tv_sec * 1000000LL + status->st_mtim.tv_nsec / 1000;
}

/* The braces put the files before their directories.  The variables are named after the VM, so
 * those that were written after the removal belong to another VM of that name. */
static int delete_files(const json_t *record, struct vrms_error *error)
{
	const char *uuid = vrms_field_text(record, "uuid");
	const struct vrms_format nvram = path_of(record, "nvram");
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_BRACE, "{" VRMS_SWTPM_FOLDER "/%s{/*/.lock,/*/*,/*,}," REPLACED_PATH "}",
		      uuid, uuid, "*");
	struct stat status;

	for (size_t i = 0; i < found.gl_pathc; i++) {
		if (remove(found.gl_pathv[i]) < 0 && errno != ENOENT && errno != ENOTEMPTY) {
			return vrms_error_errno(error, -errno, "%s", found.gl_pathv[i]);
		}
	}
	if (lstat(nvram.text, &status) < 0 ||
	    modified_us(&status) > vrms_field_int(record, "time_us")) {
		return 0;
	}
	return vrms_file_remove(nvram.text, error);
}

int vrms_firmware_record_store(const json_t *record, struct vrms_error *error)
{
	const char *uuid = vrms_field_text(record, "uuid");
	int rc = vrms_file_mkdir_all(VRMS_FIRMWARE_FOLDER, 0755, error);
	int lock VRMS_CLEANUP(vrms_closep) =
	    rc < 0 ? rc : vrms_file_lock(VRMS_FIRMWARE_FOLDER "/.lock", true, error);
	json_auto_t *old = vrms_firmware_record_load(uuid);

	if (lock < 0 || !vrms_firmware_record_is_newer(record, old)) {
		return MIN(lock, 0);
	}
	/* A host that joins later may bring files of the same names. */
	rc = old != NULL && vrms_field_true(record, "removed") ? delete_files(record, error) : 0;
	if (rc < 0) {
		return rc;
	}
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(record, JSON_COMPACT));

	return vrms_file_write_text(vrms_format(VRMS_FIRMWARE_FOLDER "/%s", uuid).text, text, 0600,
				    error);
}

/* ---- libvirt's files */

static json_t *pack(const char *data, size_t bytes)
{
	uLongf packed_bytes = compressBound(bytes);
	Bytef *packed VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(packed_bytes, 1);
	Bytef *text VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(packed_bytes, 2);

	if (compress(packed, &packed_bytes, (const Bytef *)data, bytes) != Z_OK) {
		vrms_out_of_memory();
	}
	EVP_EncodeBlock(text, packed, (int)packed_bytes);
	return VRMS_ALLOCATED(json_pack("{sI ss}", "bytes", (json_int_t)bytes, "data", text));
}

/* Returns 1, or 0 if the file is missing or empty or older than since_us.  The users of QEMU and
 * swtpm own the directories, so no link is followed. */
static int read_file(const char *path, int64_t since_us, char **ret_data, size_t *ret_bytes,
		     struct stat *status, struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 || fstat(fd, status) < 0) {
		return errno == ENOENT ? 0 : vrms_error_errno(error, -errno, "%s", path);
	}
	if (!S_ISREG(status->st_mode) || status->st_size == 0 || modified_us(status) < since_us) {
		return 0;
	}
	int rc = vrms_file_read(vrms_format("/proc/self/fd/%d", fd).text, FILE_BYTES_MAX, ret_data,
				ret_bytes, NULL);

	return rc < 0 ? vrms_error_errno(error, rc, "%s", path) : 1;
}

int vrms_firmware_record_capture(json_t *record, const char *part, int64_t since_us,
				 struct vrms_error *error)
{
	char *data VRMS_CLEANUP(vrms_freep) = NULL;
	struct stat status = {0};
	size_t bytes = 0;
	int rc = read_file(path_of(record, part).text, since_us, &data, &bytes, &status, error);

	if (rc <= 0) {
		return rc;
	}
	json_auto_t *packed = pack(data, bytes);

	if (!json_equal(packed, vrms_field_inner(record, "parts", part))) {
		json_object_set(json_object_get(record, "parts"), part, packed);
		vrms_field_set_int(record, "time_us",
				   MAX(vrms_field_int(record, "time_us") + 1,
				       modified_us(&status)));
	}
	return 0;
}

/* The file gets the owner of its directory, because libvirt leaves that of the variables alone if
 * qemu.conf turns dynamic_ownership off. */
int vrms_firmware_write(const char *path, const void *data, size_t bytes, struct vrms_error *error)
{
	struct vrms_format copy = vrms_format("%s", path);
	const char *folder = dirname(copy.text);
	struct stat status;
	int rc = vrms_file_mkdir_all(folder, 0711, error);

	if (rc == 0) {
		rc = vrms_file_write(path, data, bytes, 0600, error);
	}
	if (rc == 0 && stat(folder, &status) == 0) {
		(void)!lchown(path, status.st_uid, status.st_gid);
	}
	return rc;
}

/* A file that the hosts share, by a link or by a mount, may have the last change of a dead host. */
static bool is_shared_and_current(const char *path, int64_t time_us)
{
	struct stat status;

	return lstat(path, &status) == 0 &&
	       (S_ISLNK(status.st_mode) ||
		(!vrms_path_is_local(path) && modified_us(&status) >= time_us));
}

/* A file that differs from `data` may have the only copy of a change that was never sent. */
static int save_replaced(const json_t *record, const char *part, const void *data, size_t bytes,
			 struct vrms_error *error)
{
	char *old VRMS_CLEANUP(vrms_freep) = NULL;
	struct stat status;
	size_t old_bytes = 0;
	int rc = read_file(path_of(record, part).text, 0, &old, &old_bytes, &status, error);

	if (old == NULL || (old_bytes == bytes && memcmp(old, data, bytes) == 0)) {
		return MIN(rc, 0);
	}
	return vrms_file_write(
	    vrms_format(REPLACED_PATH, vrms_field_text(record, "uuid"), part).text, old, old_bytes,
	    0600, error);
}

int vrms_firmware_record_install(const json_t *record, const char *part, struct vrms_error *error)
{
	const struct vrms_format path = path_of(record, part);
	const json_t *stored = vrms_field_inner(record, "parts", part);
	const char *text = vrms_field_text(stored, "data");
	int64_t time_us = vrms_field_int(record, "time_us");

	if (stored == NULL || is_shared_and_current(path.text, time_us)) {
		return 0;
	}
	uLongf bytes = MIN((uLongf)vrms_field_int(stored, "bytes"), FILE_BYTES_MAX);
	Bytef *packed VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(strlen(text) + 1, 1);
	Bytef *data VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(bytes + 1, 1);
	int packed_bytes = EVP_DecodeBlock(packed, (const Bytef *)text, (int)strlen(text));

	if (packed_bytes < 0 || uncompress(data, &bytes, packed, (uLong)packed_bytes) != Z_OK) {
		return vrms_error_set(error, -EBADMSG, VRMS_FIRMWARE_FOLDER "/%s is damaged",
				      vrms_field_text(record, "uuid"));
	}
	int rc = save_replaced(record, part, data, bytes, error);

	if (rc == 0) {
		rc = vrms_firmware_write(path.text, data, bytes, error);
	}
	/* The copy must not look newer than its original. */
	const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
					 {.tv_sec = time_us / 1000000 - 1}};

	if (rc == 0 && utimensat(AT_FDCWD, path.text, times, AT_SYMLINK_NOFOLLOW) < 0) {
		return vrms_error_errno(error, -errno, "%s", path.text);
	}
	return rc;
}
