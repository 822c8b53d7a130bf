/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/status_record.h"

#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "backup/repository/document.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/host.h"
#include "common/utf8.h"

static const char path[] = "status";

static const char *const cares[VRMS_STATUS_CARE_COUNT] = {"verify", "sample", "prune"};

int vrms_status_read(struct vrms_repository *repository, json_t **ret_record,
		     struct vrms_error *error)
{
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_error why = {0};
	int rc = vrms_document_read(vrms_repository_store(repository), path,
				    vrms_repository_master(repository), &record, &why);

	if (rc < 0 && rc != -ENOENT && !vrms_store_is_damage(rc)) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	if (rc < 0 || !json_is_object(record)) {
		json_decref(record);
		record = VRMS_ALLOCATED(json_object());
	}
	*ret_record = VRMS_TAKE(record);
	return 0;
}

int64_t vrms_status_care(const json_t *record, enum vrms_status_care care, int64_t *ret_findings)
{
	const json_t *row = json_object_get(record, cares[care]);

	if (ret_findings != NULL) {
		*ret_findings = vrms_field_int(row, "findings");
	}
	return vrms_field_int(row, "time_s");
}

int64_t vrms_status_read_s(const json_t *record)
{
	const json_t *read = json_object_get(record, "read_s");

	/* Earlier programs noted only when they verified. */
	return read != NULL ? json_integer_value(read)
			    : vrms_status_care(record, VRMS_STATUS_VERIFY, NULL);
}

struct vrms_status_attempt vrms_status_attempt(const json_t *record, const char *vm)
{
	const json_t *row = json_object_get(vrms_field_inner(record, "vms", vm), "failure");

	return (struct vrms_status_attempt){
	    .failed_s = vrms_field_int(row, "time_s"),
	    .failed_count = (uint32_t)vrms_field_int(row, "count"),
	    .host = vrms_field_text(row, "host"),
	    .text = vrms_field_text(row, "text"),
	};
}

int64_t vrms_status_sheet_s(const json_t *record)
{
	return vrms_field_int(record, "sheet_s");
}

json_t *vrms_status_copies(const json_t *record)
{
	return json_object_get(record, "copies");
}

static int write_record(struct vrms_repository *repository, json_t *record,
			struct vrms_error *error)
{
	int rc = vrms_repository_guard(repository, error);

	return rc < 0 ? rc
		      : vrms_document_write(vrms_repository_store(repository), path,
					    vrms_repository_master(repository), record, error);
}

/* Sets one member of the record, and takes `value` over in every case. */
static int note(struct vrms_repository *repository, const char *key, json_t *value,
		struct vrms_error *error)
{
	json_t *owned VRMS_CLEANUP(json_decrefp) = value;
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	int rc = vrms_status_read(repository, &record, error);

	if (rc == 0 && json_object_set(record, key, owned) != 0) {
		rc = vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return rc < 0 ? rc : write_record(repository, record, error);
}

int vrms_status_note_care(struct vrms_repository *repository, enum vrms_status_care care,
			  int64_t findings, struct vrms_error *error)
{
	return note(repository, cares[care],
		    json_pack("{s:I,s:I}", "time_s", (json_int_t)time(NULL), "findings",
			      (json_int_t)findings),
		    error);
}

int vrms_status_note_read(struct vrms_repository *repository, int64_t read_s,
			  struct vrms_error *error)
{
	return note(repository, "read_s", json_integer(read_s), error);
}

/* Returns the member, after replacing whatever is not an object by an empty one. */
static json_t *need_object(json_t *parent, const char *key)
{
	if (!json_is_object(json_object_get(parent, key))) {
		json_object_set_new(parent, key, json_object());
	}
	return json_object_get(parent, key);
}

int vrms_status_note_sheet(struct vrms_repository *repository, struct vrms_error *error)
{
	return note(repository, "sheet_s", json_integer(time(NULL)), error);
}

int vrms_status_note_copy(struct vrms_repository *repository, const char *place, int64_t time_s,
			  struct vrms_error *error)
{
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	int rc = vrms_status_read(repository, &record, error);

	if (rc < 0) {
		return rc;
	}
	if (json_object_set_new(need_object(record, "copies"), place, json_integer(time_s)) != 0) {
		return vrms_error_set(error, -EILSEQ, "the place's name is not in UTF-8");
	}
	return write_record(repository, record, error);
}

int vrms_status_note_attempt(struct vrms_repository *repository, const char *vm,
			     const char *failure, struct vrms_error *error)
{
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_status_attempt last;
	char line[500];
	int rc = vrms_status_read(repository, &record, error);

	if (rc < 0) {
		return rc;
	}
	last = vrms_status_attempt(record, vm);
	if (failure == NULL && last.failed_s == 0) {
		return 0;
	}
	json_t *row = need_object(need_object(record, "vms"), vm);

	if (failure == NULL) {
		json_object_del(row, "failure");
		return write_record(repository, record, error);
	}
	snprintf(line, sizeof(line), "%s", failure);
	vrms_utf8_mend(line);
	if (json_object_set_new(row, "failure",
				json_pack("{s:I,s:I,s:s,s:s}", "time_s", (json_int_t)time(NULL),
					  "count", (json_int_t)last.failed_count + 1, "host",
					  vrms_host_name(), "text", line)) != 0) {
		return vrms_error_set(error, -ENOMEM, "the failure cannot be noted");
	}
	return write_record(repository, record, error);
}
