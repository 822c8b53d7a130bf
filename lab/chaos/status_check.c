/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/status_check.h"

#include <errno.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/field.h"

enum {
	QUERY_TIMEOUT_MS = 20000,
	UNDISTURBED_MS = 15000, /* An ordinary fail-over ends before the first query. */
};

/* Returns what the program has printed, or NULL if it has failed. */
static char *query(const struct vrms_lab_status_check *check, int node, const char *const *argv)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {.argv = argv,
					     .timeout_ms = QUERY_TIMEOUT_MS,
					     .stop = check->stop};
	int rc = vrms_lab_node_run(check->lab, node, &spec, &result, NULL);

	return rc < 0 || result.exit_code != 0 ? NULL : VRMS_TAKE(result.output);
}

static void note_unwanted(struct vrms_lab_status_check *check, int node)
{
	struct vrms_lab_view view VRMS_CLEANUP(vrms_lab_view_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) =
	    query(check, node, VRMS_ARGV("crm_mon", "--one-shot", "--inactive", "--output-as=xml"));

	if (text == NULL ||
	    vrms_lab_view_parse(text, vrms_lab_prefix(check->lab), &view, NULL) < 0 ||
	    !view.has_members) {
		return;
	}
	for (int i = 0; i < check->vms->count; i++) {
		if (!vrms_lab_view_should_run(&view, check->vms->names[i])) {
			check->unwanted_ms[i] = vrms_now_ms();
		}
	}
}

static void ask_host(struct vrms_lab_status_check *check, int node)
{
	int64_t began_ms = vrms_now_ms();
	char *text VRMS_CLEANUP(vrms_freep) =
	    query(check, node, VRMS_ARGV("vrms", "status", "--json"));
	json_auto_t *status = text != NULL ? json_loads(text, 0, NULL) : NULL;

	if (text == NULL ||
	    vrms_field_find(json_object_get(status, "problems"), "level", "error") != NULL) {
		check->alarm_ms[node] = vrms_now_ms();
		return;
	}
	check->calm_ms[node] = began_ms;
	note_unwanted(check, node);
}

int vrms_lab_status_check_step(struct vrms_lab_status_check *check, struct vrms_error *violation)
{
	int node_count = vrms_lab_node_count(check->lab);
	bool is_any_down = false;

	for (int i = 0; i < check->vms->count; i++) {
		const struct vrms_lab_outage *outage = &check->observation.outages[i];
		int64_t since_ms = MAX(outage->since_ms, check->unwanted_ms[i]);

		for (int node = 0; outage->why != NULL && node < node_count; node++) {
			if (vrms_lab_is_outage_hidden(since_ms, check->alarm_ms[node],
						      check->calm_ms[node])) {
				return vrms_error_set(
				    violation, -EEXIST,
				    "%s %s, and after a minute the status on %s has no error",
				    check->vms->names[i], outage->why,
				    vrms_lab_node_name(check->lab, node));
			}
		}
		is_any_down |= outage->why != NULL && vrms_now_ms() - since_ms > UNDISTURBED_MS;
	}
	if (is_any_down) {
		ask_host(check, check->next_node);
		check->next_node = (check->next_node + 1) % node_count;
	}
	return 0;
}
