/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_versions.h"

#include <string.h>

#include "common/xml.h"
#include "pacemaker/cib_data.h"

/* Source: cluster_options[] in lib/common/options.c of Pacemaker 3.0.2. */
#define RENAMED_IN "3.0.2"
static const struct {
	const char *old, *new;
} renamed[] = {
    {"stonith-enabled", "fencing-enabled"},
    {"stonith-action", "fencing-action"},
    {"stonith-timeout", "fencing-timeout"},
    {"stonith-watchdog-timeout", "fencing-watchdog-timeout"},
    {"stonith-max-attempts", "fencing-max-attempts"},
    {"fence-reaction", "fencing-reaction"},
};

static const char *value_of(const struct vrms_cib *cib, const char *name)
{
	return vrms_cib_value(cib, vrms_xml_child(cib->configuration, "crm_config"),
			      "cluster_property_set", name);
}

bool vrms_cib_is_older_than(const struct vrms_cib *cib, const char *version)
{
	const char *own = value_of(cib, "dc-version");

	return own != NULL && strverscmp(own, version) < 0;
}

const char *vrms_cib_property_new_name(const struct vrms_cib *cib, const char *name)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(renamed); i++) {
		if (strcmp(name, renamed[i].old) == 0) {
			return vrms_cib_is_older_than(cib, RENAMED_IN) ? NULL : renamed[i].new;
		}
	}
	return NULL;
}

const char *vrms_cib_property_name(const struct vrms_cib *cib, const char *name)
{
	const char *new = vrms_cib_property_new_name(cib, name);

	return new != NULL &&value_of(cib, new) != NULL ? new : name;
}

const char *vrms_cib_property(const struct vrms_cib *cib, const char *name)
{
	return value_of(cib, vrms_cib_property_name(cib, name));
}
