/* The command "vrms-lab observe", which runs the observer of "chaos" beside faults that somebody
 * else causes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "lab/chaos/observer.h"
#include "lab/node/command_rows.h"

enum { POLL_MS = 200 };

static int observe(const struct vrms_lab *lab, const struct vrms_lab_observed *vms,
		   const volatile sig_atomic_t *interrupted, struct vrms_error *error)
{
	struct vrms_lab_observer *observer = NULL;
	struct vrms_lab_observation seen = {0};
	int rc = vrms_lab_observer_start(lab, vms, &observer, error);

	if (rc < 0) {
		return rc;
	}
	printf("Observing %d VM%s.\n", vms->count, vms->count == 1 ? "" : "s");
	fflush(stdout);
	while (*interrupted == 0 && seen.violation.text[0] == '\0') {
		vrms_sleep_ms(POLL_MS);
		seen = vrms_lab_observer_latest(observer);
	}
	vrms_lab_observer_free(observer);
	printf("The observer looked %" PRIu64 " times and saw %" PRIu64 " restarts of VMs.\n",
	       seen.poll_count, seen.start_count);
	if (seen.violation.text[0] != '\0') {
		return vrms_error_set(error, -EEXIST, "%s", seen.violation.text);
	}
	puts("No VM ran twice.");
	return 0;
}

static int run_observe(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_lab_observed vms = {0};
	int rc = vrms_lab_open_as_root(call, &lab, error);

	if (rc == 0) {
		rc = vrms_lab_observed_read(lab, &vms, error);
	}
	if (rc == 0 && vms.count == 0) {
		return vrms_error_set(error, -EINVAL, "lab \"%s\" has no VM (vrms-lab vm add NAME)",
				      vrms_lab_name(lab));
	}
	return rc < 0 ? rc : observe(lab, &vms, vrms_lab_context_of(call)->interrupted, error);
}

const struct vrms_command *vrms_lab_observe_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "observe",
		.summary =
		    "Check from outside the hosts that no VM runs twice or is down unnoticed",
		.example = "vrms-lab observe",
		.details = "It runs until you interrupt it, or until a rule is broken.",
		.run = run_observe,
	    },
	    {NULL},
	};

	return rows;
}
