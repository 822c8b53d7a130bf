/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/definition_record.h"

#include <limits.h>
#include <xxhash.h>

#include "common/field.h"
#include "common/file.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/records/vm_cache.h"

struct vrms_stamp vrms_record_stamp_of(int64_t number, const char *xml)
{
	return vrms_stamp_make(number, XXH64(xml, strlen(xml), 0));
}

struct vrms_stamp vrms_record_stamp(const json_t *record)
{
	return record == NULL ? vrms_stamp_parse(NULL)
			      : vrms_record_stamp_of(vrms_field_int(record, "version"),
						     vrms_field_text(record, "xml"));
}

struct vrms_version vrms_record_version(const json_t *record)
{
	struct vrms_version version = {.stamp = vrms_record_stamp(record),
				       .has_history = vrms_field_has(record, "replaces")};

	VRMS_EACH (stamp, json_object_get(record, "replaces")) {
		vrms_version_add_replaced(&version, vrms_stamp_parse(json_string_value(stamp)));
	}
	return version;
}

static json_t *read_record(const char *path, const char *suffix)
{
	const char *file = basename(path), *ending = strrchr(file, '.') ?: file;
	char record_path[PATH_MAX];

	snprintf(record_path, sizeof(record_path), "%.*s.state/%.*s%s", (int)(file - path), path,
		 (int)(ending - file), file, suffix);
	return json_load_file(record_path, 0, NULL);
}

static struct vrms_stamp read_stamp(const char *path, const char *suffix)
{
	json_auto_t *record = read_record(path, suffix);

	return vrms_record_stamp(record);
}

struct vrms_format vrms_record_read_refusal(const char *path)
{
	json_auto_t *record = read_record(path, ".json");

	return vrms_format("%s", vrms_field_text(record, "refused"));
}

struct vrms_definition_copy vrms_record_read_copy(const char *path)
{
	struct vrms_definition_copy copy = {.taken = read_stamp(path, ".json")};
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", path);

	copy.file = vrms_record_stamp_of(0, xml ?: "");
	/* A change may be arriving.  cluster/definitions_store.c writes its record as NAME.new,
	 * replaces the file, and only then renames the record. */
	for (int i = 0; i < 2 && !vrms_stamp_has_same_xml(copy.taken, copy.file); i++) {
		const struct vrms_stamp later = read_stamp(path, i == 0 ? ".new" : ".json");

		if (vrms_stamp_has_same_xml(later, copy.file)) {
			copy.taken = later;
		}
	}
	return copy;
}

int vrms_record_overrule(const char *key, struct vrms_stamp recorded, struct vrms_error *error)
{
	char path[PATH_MAX];
	int rc = vrms_vm_cache_path(key, "overruled", path, sizeof(path));

	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", key);
	}
	return vrms_vm_file_write(path, recorded.text, error);
}

bool vrms_record_is_overruled(const char *key, struct vrms_stamp recorded)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];

	return vrms_vm_cache_path(key, "overruled", path, sizeof(path)) == 0 &&
	       vrms_file_read(path, sizeof(recorded.text), &text, NULL, NULL) == 0 &&
	       strcmp(text, recorded.text) == 0;
}
