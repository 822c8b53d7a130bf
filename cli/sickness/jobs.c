/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/sickness/jobs.h"

#include "cli/sickness/needs.h"
#include "cluster/cache.h"
#include "quorum/core/need.h"

enum { ATTRIBUTE_MS = 3000 };

int vrms_sick_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *vms = vrms_cache_read(VRMS_SICK_CACHE_VMS, INT64_MAX);
	json_t *answer = vrms_cache_read(VRMS_SICK_CACHE_VIEWS, VRMS_NEED_NOTICE_MS);

	(void)arguments;
	if (answer == NULL) {
		return vrms_error_set(error, -ESRCH, "nothing probes the needs of the VMs");
	}
	vrms_field_copy(answer, vms, "vms");
	json_object_set_new(answer, "guests", vrms_needs_of_guests(json_object_get(vms, "vms")));
	*ret_answer = answer;
	return 0;
}

int vrms_sick_set_attribute(const char *host, const char *name, const char *value,
			    struct vrms_error *error)
{
	bool deletes = value[0] == '\0';

	return VRMS_CHILD_CHECK(ATTRIBUTE_MS, error, "attrd_updater", "--node", host, "--name",
				name, deletes ? "--delete" : "--update", deletes ? NULL : value);
}
