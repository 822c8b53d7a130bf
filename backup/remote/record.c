/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/record.h"

#include <errno.h>
#include <stdio.h>

#include "backup/repository/document.h"
#include "common/field.h"
#include "common/utf8.h"

int vrms_offsite_record_read(struct vrms_repository *repository,
			     const struct vrms_policy_remote *remote,
			     struct vrms_offsite_record *ret_record, struct vrms_error *error)
{
	json_auto_t *value = NULL;
	struct vrms_error why;
	char path[sizeof(remote->name) + 32];

	snprintf(path, sizeof(path), VRMS_REMOTES_PATH "/%s/record", remote->name);
	int rc = vrms_document_read(vrms_repository_store(repository), path, NULL, &value, &why);

	if (rc < 0 && rc != -ENOENT && !vrms_store_is_damage(rc)) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	const json_t *own = vrms_field_is(value, "url", remote->url) ? value : NULL;

	*ret_record = (struct vrms_offsite_record){
	    .copied_s = vrms_field_int(own, "copied_s"),
	    .until_s = vrms_field_int(own, "until_s"),
	    .failed_s = vrms_field_int(own, "failed_s"),
	    .has_weak_locks = vrms_field_true(own, "weak_locks"),
	    .state_bytes = vrms_field_int(own, "state_bytes"),
	};
	snprintf(ret_record->state, sizeof(ret_record->state), "%s", vrms_field_text(own, "state"));
	snprintf(ret_record->state_id, sizeof(ret_record->state_id), "%s",
		 vrms_field_text(own, "state_id"));
	snprintf(ret_record->failure, sizeof(ret_record->failure), "%s",
		 vrms_field_text(own, "failure"));
	vrms_utf8_mend(ret_record->state);
	vrms_utf8_mend(ret_record->state_id);
	vrms_utf8_mend(ret_record->failure);
	vrms_utf8_mask_controls(ret_record->failure);
	return 0;
}

int vrms_offsite_record_write(const struct vrms_store *notes,
			      const struct vrms_policy_remote *remote,
			      const struct vrms_offsite_record *record, struct vrms_error *error)
{
	struct vrms_offsite_record mended = *record;

	vrms_utf8_mend(mended.failure);
	json_auto_t *value =
	    json_pack("{s:s,s:I,s:I,s:I,s:s,s:b,s:s,s:s,s:I}", "url", remote->url, "copied_s",
		      (json_int_t)record->copied_s, "until_s", (json_int_t)record->until_s,
		      "failed_s", (json_int_t)record->failed_s, "failure", mended.failure,
		      "weak_locks", record->has_weak_locks, "state", record->state, "state_id",
		      record->state_id, "state_bytes", (json_int_t)record->state_bytes);

	return vrms_document_write(notes, "record", NULL, value, error);
}
