/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/cache.h"

#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/format.h"

#define FOLDER "/run/vrms"

static bool uses_other_cib(void)
{
	return getenv("CIB_file") != NULL || getenv("CIB_shadow") != NULL ||
	       getenv("CIB_port") != NULL;
}

int vrms_cache_save(const char *path, const json_t *object, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(object, JSON_COMPACT));

	return vrms_file_write_text(path, text, 0600, error);
}

void vrms_cache_write(const char *name, const json_t *object)
{
	json_auto_t *copy = json_copy((json_t *)object);

	vrms_field_set_int(copy, "mono_ms", vrms_now_ms() - vrms_field_int(object, "age_ms"));
	if (!uses_other_cib() && vrms_file_mkdir_all(FOLDER, 0755, NULL) == 0) {
		(void)!vrms_cache_save(vrms_format(FOLDER "/%s.json", name).text, copy, NULL);
	}
}

json_t *vrms_cache_read(const char *name, int64_t age_ms_max)
{
	json_auto_t *cached =
	    uses_other_cib() ? NULL
			     : json_load_file(vrms_format(FOLDER "/%s.json", name).text, 0, NULL);
	int64_t age_ms = vrms_now_ms() - vrms_field_int(cached, "mono_ms");

	vrms_field_set_int(cached, "age_ms", age_ms);
	return json_object_del(cached, "mono_ms") == 0 && age_ms >= 0 && age_ms <= age_ms_max
		   ? VRMS_TAKE(cached)
		   : NULL;
}
