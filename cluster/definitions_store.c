/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/definitions_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "cluster/cache.h"
#include "common/field.h"
#include "common/file.h"
#include "common/word_list.h"
#include "hypervisor/domain_xml.h"

enum { NAME_BYTES = 200, ALL_PARTS = -1, CONFLICTS_MAX = 100 };
static const json_int_t VERSION_MAX = 9999999999999999; /* a stamp has 16 digits */

struct path {
	char text[PATH_MAX];
};

static struct path file_of(const char *folder, const char *name)
{
	struct path path;

	snprintf(path.text, sizeof(path.text), "%s/%s.xml", folder, name);
	return path;
}

static struct path state_of(const char *folder, const char *name, const char *ending)
{
	struct path path;

	snprintf(path.text, sizeof(path.text), "%s/.state/%s%s", folder, name, ending);
	return path;
}

#define CONFLICT ".conflict-"

static struct path conflict_of(const char *folder, const char *name, const char *xml)
{
	struct path path;

	snprintf(path.text, sizeof(path.text), "%s/%s" CONFLICT "%016llx", folder, name,
		 (unsigned long long)XXH64(xml, strlen(xml), 0));
	return path;
}

static struct path refused_of(const char *folder, const char *name)
{
	struct path path;

	snprintf(path.text, sizeof(path.text), "%s/%s" VRMS_STORE_REFUSED, folder, name);
	return path;
}

bool vrms_store_is_refused(const char *folder, const char *path)
{
	return vrms_starts_with(path, folder) &&
	       vrms_text_is(strrchr(path, '.'), VRMS_STORE_REFUSED);
}

int vrms_store_part_of(const char *name)
{
	return (int)(XXH64(name, strlen(name), 0) % VRMS_STORE_PARTS);
}

static bool is_name(const char *name)
{
	for (const char *at = name; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || *at == 0x7f || *at == '/') {
			return false;
		}
	}
	return name[0] != '\0' && name[0] != '.' && strlen(name) <= NAME_BYTES;
}

int vrms_store_check(const json_t *record, struct vrms_error *error)
{
	struct vrms_domain_xml *domain VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	const char *name = vrms_field_text(record, "name"), *xml = vrms_field_text(record, "xml");
	json_int_t version = vrms_field_int(record, "version");

	if (!is_name(name)) {
		return vrms_error_set(error, -EINVAL,
				      "the name of a definition has 1 to %d bytes, no '/', no "
				      "control character and no dot in front",
				      NAME_BYTES);
	}
	if (version < 1 || version > VERSION_MAX) {
		return vrms_error_set(error, -EINVAL, "%s: %lld is not a valid version", name,
				      version);
	}
	if (strlen(xml) > VRMS_STORE_XML_BYTES ||
	    json_dumpb(record, NULL, 0, JSON_COMPACT) > VRMS_STORE_RECORD_BYTES) {
		return vrms_error_set(error, -EFBIG, "%s: a definition has %d KiB at most", name,
				      VRMS_STORE_XML_BYTES / 1024);
	}
	if (vrms_field_has(record, "xml")) {
		return vrms_domain_xml_parse(xml, strlen(xml), name, &domain, error);
	}
	return 0;
}

/* Locks the store, and returns the descriptor that holds the lock or a negative errno. */
static int lock(const char *folder, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(state_of(folder, "", "").text, 0755, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_file_lock(state_of(folder, "", "lock").text, true, error);
}

static json_t *read_record(const char *folder, const char *name, const char *ending)
{
	json_auto_t *record = json_load_file(state_of(folder, name, ending).text, 0, NULL);

	return vrms_field_is(record, "name", name) ? VRMS_TAKE(record) : NULL;
}

/* Writes or removes the XML file.  Only root may read it, because it may hold the password of a
 * console. */
static int write_file(const char *folder, const json_t *record, struct vrms_error *error)
{
	const char *name = vrms_field_text(record, "name"), *xml = vrms_field_text(record, "xml");
	struct path file = file_of(folder, name), old = state_of(folder, name, ".old");
	bool is_there = access(file.text, F_OK) == 0;

	if (is_there) {
		(void)unlink(old.text);
	}
	if (xml[0] == '\0') {
		return is_there ? vrms_file_rename(file.text, old.text, error) : 0;
	}
	if (is_there && link(file.text, old.text) < 0) {
		return vrms_error_errno(error, -errno, "%s", old.text);
	}
	return vrms_file_write_text(file.text, xml, 0600, error);
}

/* Returns the file's text if it differs from the record, and otherwise NULL.  The caller frees it.
 */
static char *read_edit(const char *folder, const char *name, const json_t *record)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct path file = file_of(folder, name);
	struct stat status;

	if (stat(file.text, &status) < 0 || !S_ISREG(status.st_mode) ||
	    vrms_file_read(file.text, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, NULL) < 0 ||
	    vrms_field_is(record, "xml", xml)) {
		return NULL;
	}
	return VRMS_TAKE(xml);
}

/* Keeps XML that the record is about to replace, although it is not based on that XML. */
static int set_aside(const char *folder, const json_t *record, const char *xml,
		     struct vrms_error *error)
{
	if (xml == NULL || xml[0] == '\0' || vrms_field_is(record, "xml", xml)) {
		return 0;
	}
	return vrms_file_write_text(conflict_of(folder, vrms_field_text(record, "name"), xml).text,
				    xml, 0600, error);
}

/* Returns whether the record is the answer to this very edit, which may be NULL. */
static bool answers(const json_t *record, const char *edit)
{
	return edit != NULL && vrms_field_is(record, "edit", vrms_record_stamp_of(0, edit).text);
}

/* Applies the pending record, if there is one. */
static int finish_pending(const char *folder, const char *name, struct vrms_error *error)
{
	json_auto_t *record = read_record(folder, name, ".new");

	if (record == NULL) {
		return 0;
	}
	json_auto_t *own = read_record(folder, name, ".json");
	char *edit VRMS_CLEANUP(vrms_freep) = read_edit(folder, name, own);
	int rc = 0;

	if (!answers(record, edit)) {
		rc = set_aside(folder, record, edit, error);
	} else if (vrms_field_has(record, "refused")) {
		rc = vrms_file_write_text(refused_of(folder, name).text, edit, 0600, error);
	}
	if (!vrms_field_has(record, "xml") ||
	    (vrms_field_has(record, "edit") && !vrms_field_has(record, "refused"))) {
		(void)unlink(refused_of(folder, name).text);
	}

	if (rc < 0) {
		return rc;
	}
	rc = write_file(folder, record, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_file_rename(state_of(folder, name, ".new").text,
				state_of(folder, name, ".json").text, error);
}

/* Adds the file to `edits` if somebody has edited it and it is a valid definition. */
static void add_edit(const char *folder, const char *name, const json_t *record, json_t *edits)
{
	char *xml VRMS_CLEANUP(vrms_freep) = read_edit(folder, name, record);
	json_auto_t *edit = json_pack("{s:s, s:i, s:s}", "name", name, "version", 1, "xml", xml);
	struct stat status;

	if (edit != NULL && vrms_store_check(edit, NULL) == 0 &&
	    stat(file_of(folder, name).text, &status) == 0) {
		json_object_set_new(edits, name,
				    json_pack("{s:s, s:I}", "xml", xml, "modified_ms",
					      (json_int_t)status.st_mtim.tv_sec * 1000 +
						  status.st_mtim.tv_nsec / 1000000));
	}
}

/* An editor or install(1) removes the file just before it writes the new one, which has to stay. */
static int restore_file(const char *folder, const json_t *record, struct vrms_error *error)
{
	const char *name = vrms_field_text(record, "name"), *xml = vrms_field_text(record, "xml");
	struct path file = file_of(folder, name), copy = state_of(folder, name, ".back");
	struct stat status;

	if (xml[0] == '\0' || access(file.text, F_OK) == 0) {
		return 0;
	}
	if (lstat(file.text, &status) == 0 && S_ISLNK(status.st_mode)) {
		return write_file(folder, record, error);
	}
	int rc = vrms_file_write_text(copy.text, xml, 0600, error);

	if (rc == 0 && link(copy.text, file.text) < 0 && errno != EEXIST) {
		rc = vrms_error_errno(error, -errno, "%s", file.text);
	}
	(void)unlink(copy.text);
	return rc;
}

/* Returns a name's record, or NULL if it has none, after it has applied a pending record and
 * restored a missing file.  The caller holds the lock. */
static int reconcile(const char *folder, const char *name, json_t **ret_record,
		     struct vrms_error *error)
{
	int rc = finish_pending(folder, name, error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *record = read_record(folder, name, ".json");

	if (record != NULL) {
		rc = restore_file(folder, record, error);
	}
	if (rc == 0) {
		*ret_record = VRMS_TAKE(record);
	}
	return rc;
}

static int add_names(const char *path, const char *ending, int part, json_t *names,
		     struct vrms_error *error)
{
	DIR *folder = opendir(path);

	if (folder == NULL && errno == ENOENT) {
		return 0;
	}
	if (folder == NULL) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
		const char *dot = strrchr(entry->d_name, '.');
		char name[NAME_MAX + 1];

		if (dot == NULL || strcmp(dot, ending) != 0) {
			continue;
		}
		snprintf(name, sizeof(name), "%.*s", (int)(dot - entry->d_name), entry->d_name);
		if (is_name(name) && (part == ALL_PARTS || vrms_store_part_of(name) == part)) {
			vrms_field_set_bool(names, name, true);
		}
	}
	closedir(folder);
	return 0;
}

/* Collects the names in one part that have a file, a record or a pending record. */
static int list_names(const char *folder, int part, json_t *names, struct vrms_error *error)
{
	struct path state = state_of(folder, "", "");
	int rc = add_names(folder, ".xml", part, names, error);

	if (rc < 0) {
		return rc;
	}
	rc = add_names(state.text, ".json", part, names, error);
	return rc < 0 ? rc : add_names(state.text, ".new", part, names, error);
}

int vrms_store_read(const char *folder, int part, json_t **ret_records, json_t *edits,
		    struct vrms_error *error)
{
	json_auto_t *names = json_object(), *records = json_object();
	int lock_fd VRMS_CLEANUP(vrms_closep) = -1;
	int rc = list_names(folder, part, names, error);

	if (rc < 0) {
		return rc;
	}
	if (json_object_size(names) > 0) {
		lock_fd = lock(folder, error);
		if (lock_fd < 0) {
			return lock_fd;
		}
	}
	VRMS_EACH_MEMBER (name, unused, names) {
		json_t *record = NULL;

		rc = reconcile(folder, name, &record, error);
		if (rc < 0) {
			return rc;
		}
		if (edits != NULL) {
			add_edit(folder, name, record, edits);
		}
		json_object_set_new(records, name, record);
	}
	*ret_records = VRMS_TAKE(records);
	return 0;
}

/* Puts the record in the place of `own`.  The caller holds the lock. */
static int replace(const char *folder, const json_t *own, const json_t *record, bool is_own_edit,
		   struct vrms_error *error)
{
	const char *name = vrms_field_text(record, "name");
	char *edit VRMS_CLEANUP(vrms_freep) = is_own_edit ? read_edit(folder, name, own) : NULL;
	bool is_edited_again = edit != NULL && !answers(record, edit);
	struct path path = state_of(folder, name, is_edited_again ? ".json" : ".new");
	int rc = vrms_cache_save(path.text, record, error);

	if (rc < 0) {
		return rc;
	}
	/* XML that was set aside is no longer in conflict when it has become the current version.
	 */
	(void)unlink(conflict_of(folder, name, vrms_field_text(record, "xml")).text);
	return finish_pending(folder, name, error);
}

int vrms_store_take(const char *folder, const json_t *record, enum vrms_store_origin origin,
		    struct vrms_stamp *ret_stamp, struct vrms_error *error)
{
	json_auto_t *own = NULL;
	int rc = vrms_store_check(record, error);

	if (rc < 0) {
		return rc;
	}
	int lock_fd VRMS_CLEANUP(vrms_closep) = lock(folder, error);

	if (lock_fd < 0) {
		return lock_fd;
	}
	rc = reconcile(folder, vrms_field_text(record, "name"), &own, error);
	if (rc < 0) {
		return rc;
	}
	const struct vrms_version has = vrms_record_version(own),
				  gets = vrms_record_version(record);
	enum vrms_version_step step = vrms_version_decide(&has, &gets, origin != VRMS_STORE_COPY);

	if (step == VRMS_VERSION_CONFLICT) {
		rc = set_aside(folder, record, vrms_field_text(own, "xml"), error);
	}
	if (rc == 0 && (step == VRMS_VERSION_TAKE || step == VRMS_VERSION_CONFLICT)) {
		rc = replace(folder, own, record, origin == VRMS_STORE_OWN_EDIT, error);
	}
	if (rc == 0) {
		*ret_stamp = step == VRMS_VERSION_REFUSE ? has.stamp : gets.stamp;
	}
	return rc;
}

int vrms_store_refuse_unreadable(const char *folder, const char *name, struct vrms_error *error)
{
	int lock_fd VRMS_CLEANUP(vrms_closep) = lock(folder, NULL);
	json_auto_t *record = lock_fd < 0 ? NULL : read_record(folder, name, ".json");
	json_auto_t *edits = json_object();
	char *edit VRMS_CLEANUP(vrms_freep) = read_edit(folder, name, record);

	add_edit(folder, name, record, edits);
	if (edit == NULL || json_object_size(edits) > 0 || !vrms_field_has(record, "xml")) {
		return 0;
	}
	int rc = vrms_file_rename(file_of(folder, name).text, refused_of(folder, name).text, error);

	return rc < 0 ? rc : write_file(folder, record, error) ?: 1;
}

json_t *vrms_store_conflicts(const char *folder, const char *name)
{
	json_t *paths = json_array();
	DIR *files = opendir(folder);

	if (files == NULL) {
		return paths;
	}
	for (const struct dirent *entry;
	     json_array_size(paths) < CONFLICTS_MAX && (entry = readdir(files)) != NULL;) {
		const char *file = entry->d_name, *dot = strrchr(file, '.');

		if (file[0] != '.' && dot != NULL &&
		    strncmp(dot, CONFLICT, strlen(CONFLICT)) == 0 &&
		    (name == NULL ||
		     (dot == file + strlen(name) && strncmp(file, name, strlen(name)) == 0))) {
			json_array_append_new(paths, json_sprintf("%s/%s", folder, file));
		}
	}
	closedir(files);
	return paths;
}

json_t *vrms_store_copies(const char *folder)
{
	json_t *copies = json_object();
	json_auto_t *names = json_object();

	(void)add_names(folder, ".xml", ALL_PARTS, names, NULL);
	VRMS_EACH_MEMBER (name, unused, names) {
		struct vrms_definition_copy copy =
		    vrms_record_read_copy(file_of(folder, name).text);

		json_object_set_new(copies, name,
				    json_pack("[s, s]", copy.taken.text, copy.file.text));
	}
	return copies;
}

void vrms_store_confirm(const char *folder)
{
	/* The lock file's time is the mark.  Without a store there is nothing to confirm. */
	(void)utimensat(AT_FDCWD, state_of(folder, "", "lock").text, NULL, 0);
}

int64_t vrms_store_confirmed_s(const char *folder)
{
	struct stat status;

	return stat(state_of(folder, "", "lock").text, &status) < 0 ? 0 : status.st_mtime;
}
