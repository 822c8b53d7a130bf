/* The targets for simulator/.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <ctype.h>

#include "simulator/calibrate/calibrate.h"
#include "simulator/import/cluster_import.h"
#include "simulator/import/trace.h"
#include "simulator/report/report.h"
#include "simulator/scenario/scenario_write.h"

static void read_input(const char *path, bool skips_bad)
{
	const struct vrms_sim_input input = {&path, 1, .skip_bad = skips_bad};
	struct vrms_sim_scenario scenario VRMS_CLEANUP(vrms_sim_scenario_done) = {0};

	if (fuzz_ok(vrms_sim_input_read(&input, &scenario, &fuzz_error))) {
		vrms_sim_scenario_print(fuzz_nowhere, &scenario);
	}
}

/* The simulator tells the kinds of files by their content.  A scenario can name other files, and
 * without a slash it cannot name one outside the target's directory.  The slashes of a date stay.
 */
static void read_file(struct fuzz_input *in)
{
	for (char *slash = in->text; (slash = memchr(slash, '/', in->text + in->size - slash));
	     slash++) {
		*slash = slash > in->text && isdigit((uint8_t)slash[-1]) ? '/' : '-';
	}
	read_input(fuzz_file("input", in->text, in->size), in->size % 2);
}

FUZZ(sim_scenario)
{
	read_file(in);
}

FUZZ(sim_trace)
{
	read_file(in);
}

/* The logs of monitoring systems, whose names are matched to the hosts of a cluster. */
FUZZ(sim_monitor)
{
	const struct vrms_sim_input input = {.skip_bad = in->size % 2,
					     .skip_unknown = in->size % 3};
	struct vrms_sim_scenario scenario VRMS_CLEANUP(vrms_sim_scenario_done);

	vrms_sim_scenario_init(&scenario);
	fuzz_ok(vrms_sim_scenario_populate(&scenario, &fuzz_error));
	struct vrms_sim_traces traces VRMS_CLEANUP(vrms_sim_traces_done) =
	    vrms_sim_traces_begin(&scenario, &input);
	vrms_sim_trace_reader *reader = vrms_sim_trace_json_is(in->text)
					    ? vrms_sim_trace_json_read
					    : vrms_sim_trace_nagios_read;

	traces.path = "input";
	if (fuzz_ok(reader(&traces, in->text, &fuzz_error)) &&
	    fuzz_ok(vrms_sim_monitor_finish(&traces, &fuzz_error))) {
		vrms_sim_traces_finish(&traces);
		vrms_sim_scenario_print(fuzz_nowhere, &scenario);
	}
}

FUZZ(sim_journal)
{
	read_file(in);
}

FUZZ(sim_proxmox)
{
	static const char *const names[] = {"hardware_status",
					    "service_config",
					    "cmdlist",
					    "rules_config",
					    "groups",
					    "manager_status",
					    "datacenter.cfg",
					    "static_service_stats",
					    "dynamic_service_stats"};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		fuzz_text_file(names[i], fuzz_part(in));
	}
	read_input(getenv("FUZZ_SCRATCH"), in->size % 2);
}

static void import(int (*reader)(struct vrms_sim_scenario *, const char *, struct vrms_error *),
		   const struct fuzz_input *in)
{
	struct vrms_sim_scenario scenario VRMS_CLEANUP(vrms_sim_scenario_done);

	vrms_sim_scenario_init(&scenario);
	if (fuzz_ok(reader(&scenario, fuzz_file("input", in->data, in->size), &fuzz_error)) &&
	    fuzz_ok(vrms_sim_scenario_complete(&scenario, &fuzz_error))) {
		vrms_sim_scenario_print(fuzz_nowhere, &scenario);
	}
}

FUZZ(sim_cib)
{
	import(vrms_sim_cib_import, in);
}

/* The doctor and the setup read corosync.conf with the same parser. */
FUZZ(corosync_conf)
{
	import(vrms_sim_corosync_import, in);
}

FUZZ(sim_vrmsd)
{
	import(vrms_sim_vrmsd_import, in);
}

/* The samples of a calibration, the lab's log, and the argument of --assert. */
FUZZ(sim_samples)
{
	struct vrms_sim_samples samples VRMS_CLEANUP(vrms_sim_samples_done) = {0};
	const struct vrms_sim_lab_fault fault = {1, in->size % VRMS_SIM_TRIAL_COUNT,
						 .victim = "node3"};
	struct vrms_sim_assertion assertion;

	fuzz_ok(vrms_sim_samples_parse("samples", in->text, &samples, &fuzz_error));
	vrms_sim_lab_log_parse(in->text, &fault, &samples);
	vrms_sim_samples_print(fuzz_nowhere, &samples);
	fuzz_ok(vrms_sim_assertion_parse(in->text, &assertion, &fuzz_error));
}
