/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/site_state.h"

#include <unistd.h>

/* The first mark is renamed to the second, so they are looked for in that order. */
enum vrms_site_state vrms_site_state(void)
{
	if (access(VRMS_SITE_STOPPING_MARK, F_OK) == 0) {
		return VRMS_SITE_STOPPING;
	}
	if (access(VRMS_SITE_POWERING_OFF_MARK, F_OK) == 0) {
		return VRMS_SITE_POWERING_OFF;
	}
	if (access(VRMS_SITE_RECORD, F_OK) < 0) {
		return VRMS_SITE_ON;
	}
	return access(VRMS_SITE_WAITING_MARK, F_OK) == 0 ? VRMS_SITE_WAITING : VRMS_SITE_BOOTING;
}

json_t *vrms_site_record(void)
{
	json_auto_t *record = json_load_file(VRMS_SITE_RECORD, 0, NULL);

	return json_is_array(json_object_get(record, "hosts")) ? json_incref(record) : NULL;
}
