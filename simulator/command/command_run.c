/* command_run.c - vrms-sim run, vrms-sim settings.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/clock.h"
#include "simulator/command/command.h"
#include "simulator/command/crm.h"
#include "simulator/report/report.h"
#include "simulator/scenario/settings.h"
#include "simulator/world/daemon.h"

/* At least, for the text and the page; a span is 24 bytes. */
enum { STEPS_KEPT = 5000, SPANS_DRAWN = 2000000 };

/* Returns the exit status of all assertions together. */
static int check_assertions(const struct vrms_sim_arguments *arguments, const json_t *figures,
			    struct vrms_error *error)
{
	struct vrms_sim_assertion assertions[VRMS_TEXTS_MAX];
	int status = VRMS_SIM_EXIT_OK;

	for (int i = 0; i < (int)arguments->assertions.count; i++) {
		if (vrms_sim_assertion_parse(arguments->assertions.rows[i], &assertions[i], error) <
			0 ||
		    vrms_sim_assertion_check(&assertions[i], figures, error) < 0) {
			return VRMS_SIM_EXIT_USAGE;
		}
		if (!assertions[i].holds) {
			fprintf(stderr, "vrms-sim: broken: %s, it is %.10g%s\n",
				arguments->assertions.rows[i], assertions[i].value,
				assertions[i].is_open ? " or more: VMs are still down at the end"
						      : "");
			status = VRMS_SIM_EXIT_BROKEN;
		}
	}
	if (arguments->junit != NULL &&
	    vrms_sim_junit_write(arguments->junit, assertions, (int)arguments->assertions.count,
				 error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	return status;
}

/* All assertions must be readable before minutes are spent on a simulation. */
static int check_forms(const struct vrms_sim_arguments *arguments, struct vrms_error *error)
{
	struct vrms_sim_assertion assertion;
	int rc = 0;

	for (int i = 0; i < (int)arguments->assertions.count && rc == 0; i++) {
		rc = vrms_sim_assertion_parse(arguments->assertions.rows[i], &assertion, error);
	}
	return rc;
}

static int report(const struct vrms_sim_arguments *arguments,
		  const struct vrms_sim_scenario *scenario, struct vrms_sim_result *result,
		  json_t *figures, double wall_s, struct vrms_error *error)
{
	struct vrms_sim_inputs inputs = {arguments->paths, arguments->path_count};

	if (!vrms_sim_arguments_print_json(arguments) && !arguments->quiet) {
		vrms_sim_report_text(stdout, scenario, result, figures);
	}
	if (vrms_sim_arguments_write_json(arguments, figures, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	if (arguments->html != NULL &&
	    vrms_sim_report_html(arguments->html, &inputs, scenario, result, figures, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	/* What is asserted may differ from run to run; what is written may not. */
	json_object_set_new(figures, "wall_s", json_real(wall_s));
	return check_assertions(arguments, figures, error);
}

static struct vrms_sim_options options_of(const struct vrms_sim_arguments *arguments)
{
	size_t rows = arguments->json != NULL ? (size_t)arguments->rows : 0;

	return (struct vrms_sim_options){
	    .exact = arguments->exact,
	    .step_limit = rows > STEPS_KEPT ? rows : STEPS_KEPT,
	    .span_limit = arguments->html != NULL && rows < SPANS_DRAWN ? SPANS_DRAWN : rows,
	};
}

static int simulate(const struct vrms_sim_arguments *arguments,
		    const struct vrms_sim_scenario *scenario, struct vrms_error *error)
{
	struct vrms_sim_options options = options_of(arguments);
	int bug = vrms_sim_arguments_bug(arguments, error);
	struct vrms_sim_result result VRMS_CLEANUP(vrms_sim_result_done) = {0};
	int64_t begin_us = vrms_now_us();
	json_auto_t *answers = json_object();
	struct vrms_sim_scheduler scheduler = vrms_sim_crm_scheduler(answers);

	if (bug < 0) {
		return VRMS_SIM_EXIT_USAGE;
	}
	options.plant = bug;
	if (arguments->policy != NULL && strcasecmp(arguments->policy, "pacemaker") == 0) {
		options.scheduler = &scheduler;
	} else if (arguments->policy != NULL && strcasecmp(arguments->policy, "model") != 0) {
		vrms_error_set(error, -EINVAL, "policy \"%s\" is neither model nor pacemaker",
			       arguments->policy);
		return VRMS_SIM_EXIT_USAGE;
	}
	if (vrms_sim_run(scenario, &options, &result, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	double wall_s = (double)(vrms_now_us() - begin_us) / 1e6;
	json_auto_t *figures =
	    vrms_sim_report_json(scenario, &result, arguments->timing ? wall_s : -1);

	if (arguments->json != NULL || arguments->assertions.count > 0) {
		vrms_sim_report_history(figures, scenario, &result, (size_t)arguments->rows);
	}
	return report(arguments, scenario, &result, figures, wall_s, error);
}

int vrms_sim_command_run(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_sim_arguments *arguments = vrms_sim_arguments_of(call);
	struct vrms_sim_scenario scenario VRMS_CLEANUP(vrms_sim_scenario_done) = {0};

	if (check_forms(arguments, error) < 0) {
		return VRMS_SIM_EXIT_USAGE;
	}
	if (vrms_sim_arguments_read(arguments, &scenario, error) < 0) {
		return VRMS_SIM_EXIT_FAILED;
	}
	vrms_sim_daemon_note_holds(&scenario);
	vrms_sim_print_notes(&scenario);
	return simulate(arguments, &scenario, error);
}

static void print_table(const struct vrms_sim_table *settings, const char *section)
{
	const struct vrms_param *table = settings->rows;

	for (size_t i = 0; i < settings->count; i++) {
		const char *name = section != NULL ? section : table[i].section;

		if (i == 0 || (section == NULL && strcmp(name, table[i - 1].section) != 0)) {
			printf("%s[%s]\n", i == 0 && section == NULL ? "" : "\n", name);
		}
		printf("# %s", table[i].shortdesc);
		for (int word = 0; table[i].choices != NULL && table[i].choices[word] != NULL;
		     word++) {
			printf("%s%s", word == 0 ? " (one of: " : " ", table[i].choices[word]);
		}
		printf("%s\n%s = %s\n", table[i].choices != NULL ? ")" : "", table[i].name,
		       table[i].fallback);
	}
}

int vrms_sim_command_settings(const struct vrms_call *call, struct vrms_error *error)
{
	(void)call;
	(void)error;
	print_table(&vrms_sim_settings_table, NULL);
	print_table(&vrms_sim_device_table, "device NAME");
	print_table(&vrms_sim_node_table, "node NAME");
	print_table(&vrms_sim_vm_table, "vm NAME");
	printf(
	    "\n# [rule NAME]\n# kind: of nodes prefer, only, avoid, never; of VMs together, apart\n"
	    "# kind = apart\n# vms = VM VM\n# nodes = NODE:PRIORITY NODE\n");
	printf("\n[faults]\n# TIME FAULT SUBJECT [for TIME] [network NUMBER]\n");
	for (int i = 0; i < VRMS_SIM_FAULT_COUNT; i++) {
		const char *subject = vrms_sim_fault_subject((enum vrms_sim_fault_kind)i);

		printf("# 10s %-14s %-10s  %s\n", vrms_sim_fault_word((enum vrms_sim_fault_kind)i),
		       strcmp(subject, "n") == 0    ? "NODE"
		       : strcmp(subject, "nn") == 0 ? "NODE NODE"
		       : strcmp(subject, "v") == 0  ? "VM"
		       : strcmp(subject, "vn") == 0 ? "VM NODE"
		       : strcmp(subject, "g") == 0  ? "A B / C"
						    : "",
		       vrms_sim_fault_text((enum vrms_sim_fault_kind)i));
	}
	return VRMS_SIM_EXIT_OK;
}
