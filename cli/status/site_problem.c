/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/site_problem.h"

#include "cluster/site_state.h"
#include "common/field.h"
#include "common/word_list.h"
#include "pacemaker/cib_site.h"

enum { HOSTS_SHOWN = 3 };

static struct vrms_format describe_wait(const struct vrms_overview *overview)
{
	json_auto_t *record = vrms_site_record(), *missing = json_array();

	VRMS_EACH (name, json_object_get(record, "hosts")) {
		if (!vrms_field_has(overview->answers, json_string_value(name) ?: "")) {
			json_array_append(missing, name);
		}
	}
	return vrms_format("the site is coming back, and Pacemaker waits for %s",
			   json_array_size(missing) > 0
			       ? vrms_format_list(missing, HOSTS_SHOWN).text
			       : "all hosts to finish booting");
}

const char *vrms_site_problem(const struct vrms_overview *overview, struct vrms_format *ret_text)
{
	enum vrms_site_state state = vrms_site_state();

	if (state == VRMS_SITE_STOPPING || state == VRMS_SITE_POWERING_OFF ||
	    (overview->cib != NULL && vrms_cib_site_is_going_off(overview->cib))) {
		*ret_text = vrms_format("the site is going off");
		return "site.off";
	}
	if (state != VRMS_SITE_ON && overview->cib == NULL) {
		*ret_text = describe_wait(overview);
		return "site.waiting";
	}
	return NULL;
}

void vrms_site_drop_explained(json_t *problems)
{
	/* These are faults at any time. */
	static const char *const kept[] = {"host.lost", "vm.lost",         "vm.failed",
					   "vm.stray",  "resource.failed", "notify.failed"};
	json_auto_t *all = json_copy(problems);

	VRMS_EACH_MEMBER (text, problem, all) {
		if (!VRMS_WORD_LIST_HAS(kept, vrms_field_text(problem, "id"))) {
			json_object_del(problems, text);
		}
	}
}
