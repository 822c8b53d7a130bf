/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_vm_settings.h"

#include <string.h>

#include "pacemaker/cib_data.h"

bool vrms_cib_has_own_meta(const struct vrms_cib *cib, int resource, const char *attribute)
{
	return vrms_cib_value(cib, cib->resource[resource].element, "meta_attributes", attribute);
}

const char *vrms_cib_vm_setting(const struct vrms_cib *cib, int resource, const char *attribute)
{
	const char *meta = vrms_cib_meta(cib, resource, attribute);

	if (resource < 0 || vrms_cib_has_own_meta(cib, resource, attribute)) {
		return meta;
	}
	const char *param =
	    vrms_cib_param(cib, resource, VRMS_CIB_NONE, VRMS_CIB_SETTING_PARAM(attribute));

	return param != NULL && param[0] != '\0' ? param : meta;
}

const char *vrms_cib_migration_setting(const struct vrms_cib *cib, int resource, const char *name)
{
	bool is_ours = strcmp(cib->resource[resource].provider ?: "", "vrms") == 0;

	return is_ours ? vrms_cib_property(cib, name) : NULL;
}
