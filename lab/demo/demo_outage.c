/* The command "vrms-lab demo-outages" shows what becomes of the VMs when a host dies, and when a
 * host only seems to be dead.  It causes each fault twice in one lab, under Corosync's defaults and
 * with vrmsd's tuning.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>

#include "common/alloc.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "lab/demo/demo_run.h"
#include "lab/cluster/vm_files.h"

enum {
	NODES = 3,
	VMS = 3,
	POLL_MS = 100,
	WATCH_MS = 15000, /* any fence or stop that follows an outage has begun by then */
	BACK_MS = 120000,
	ASK_MS = 20000,
	BUSY_BEFORE_MS = 3000,
	COUNT_MS = 2500, /* a running guest has increased its counter by then */
	DEFAULT_DETECTION_MS = 8000,
};

enum fault { DEATH, DEATH_BUSY, BOND, SWITCH, PAUSE };

struct scenario {
	const char *text;
	enum fault fault;
	int64_t ms; /* how long it lasts */
};

/* The pause comes last, because vrmsd remembers it when it chooses the token. */
static const struct scenario scenarios[] = {
    {"a host loses its power", DEATH, 0},
    {"a host loses its power while the others' disks are busy", DEATH_BUSY, 0},
    {"a bond changes over: one host hears nobody for 2 s", BOND, 2000},
    {"nobody hears anybody for 2 s", SWITCH, 2000},
    {"a switch restarts: nobody hears anybody for 20 s", SWITCH, 20000},
    {"a host stands still for 2 s, as every night", PAUSE, 2000},
};

struct outcome {
	int64_t token_ms;
	int64_t back_ms; /* until the dead host's VMs ran again; 0 if no host died */
	int stopped;     /* VMs that were stopped although their host was alive */
	int fenced;      /* hosts that were fenced although they were alive */
};

struct experiment {
	struct vrms_demo_run run;
	struct vrms_guest_record before[VMS];
	int victim;
	/* Live hosts were lost, so vrmsd keeps the long token for an hour. */
	bool is_held;
	struct outcome outcomes[VRMS_COUNT_OF(scenarios)][VRMS_FIGURES_SETTING_COUNT];
};

static int read_vm(const struct experiment *experiment, int vm, struct vrms_guest_record *record)
{
	return vrms_lab_vm_record_read(experiment->run.lab, experiment->run.demo.vms[vm].name,
				       record);
}

static int run_on(const struct experiment *experiment, int node, const char *script,
		  struct vrms_error *error)
{
	const struct vrms_child_spec *spec = VRMS_CHILD_SPEC(ASK_MS, "sh", "-c", script);
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return vrms_lab_node_run(experiment->run.lab, node, spec, &result, error);
}

/* Restarts vrmsd on all nodes, so that it forgets the last outage as it would after an hour. */
static int forget_losses(struct experiment *experiment, struct vrms_error *error)
{
	static const char script[] =
	    "kill $(pidof vrmsd); while pidof vrmsd >/dev/null; do sleep 0.2; done; "
	    "setsid vrmsd -c " VRMS_LAB_VRMSD_SETTINGS " </dev/null >/dev/null 2>&1 &";
	int rc = 0;

	for (int node = 0; rc == 0 && experiment->is_held && node < NODES; node++) {
		rc = run_on(experiment, node, script, error);
	}
	experiment->is_held = false;
	return rc;
}

static bool runs_on_victim(const struct experiment *experiment, int vm)
{
	return experiment->run.demo.vms[vm].node_before == experiment->victim;
}

static bool is_deadly(const struct scenario *scenario)
{
	return scenario->fault == DEATH || scenario->fault == DEATH_BUSY;
}

static int keep_disks_busy(struct experiment *experiment, struct vrms_error *error)
{
	static const char busy[] = "setsid timeout 20 sh -c 'while :; do dd if=/dev/zero "
				   "of=/var/lib/corosync/busy bs=1M count=64 conv=fsync; done' "
				   "</dev/null >/dev/null 2>&1 &";
	int rc = 0;

	for (int node = 0; rc == 0 && node < NODES; node++) {
		rc = node == experiment->victim ? 0 : run_on(experiment, node, busy, error);
	}
	return rc < 0 ? rc : vrms_demo_pause(&experiment->run, BUSY_BEFORE_MS, error);
}

static int begin_fault(struct experiment *experiment, const struct scenario *scenario,
		       struct vrms_error *error)
{
	struct vrms_lab *lab = experiment->run.lab;

	switch (scenario->fault) {
	case DEATH_BUSY:
	case DEATH:
		return vrms_lab_power(lab, experiment->victim, VRMS_LAB_POWER_OFF, NULL, error);
	case BOND:
		return vrms_lab_partition(lab, vrms_lab_node_name(lab, experiment->victim), -1,
					  error);
	case SWITCH:
		return vrms_lab_partition(lab, "node1 / node2 / node3", -1, error);
	case PAUSE:
		return vrms_lab_freeze(lab, experiment->victim, error);
	}
	return 0;
}

static int end_fault(struct experiment *experiment, const struct scenario *scenario,
		     struct vrms_error *error)
{
	if (is_deadly(scenario)) {
		return 0;
	}
	if (scenario->fault != PAUSE) {
		return vrms_lab_heal(experiment->run.lab, error);
	}
	/* A host that was fenced meanwhile cannot be thawed.  revive_hosts() counts it. */
	(void)!vrms_lab_thaw(experiment->run.lab, experiment->victim, NULL);
	return 0;
}

/* Waits until the guests of a dead host run again.  After any other fault it waits for as long as
 * the fault can have consequences. */
static int watch(struct experiment *experiment, const struct scenario *scenario, int64_t began_ms,
		 struct outcome *outcome, struct vrms_error *error)
{
	struct vrms_deadline deadline =
	    vrms_deadline_in(NULL, is_deadly(scenario) ? BACK_MS : WATCH_MS);
	int missing;

	do {
		int rc = vrms_demo_pause(&experiment->run, POLL_MS, error);

		if (rc < 0) {
			return rc;
		}
		missing = 0;
		for (int vm = 0; is_deadly(scenario) && vm < VMS; vm++) {
			struct vrms_guest_record now;

			missing += runs_on_victim(experiment, vm) &&
				   (read_vm(experiment, vm, &now) < 0 ||
				    now.boot_count <= experiment->before[vm].boot_count);
		}
	} while (!vrms_deadline_has_passed(&deadline) && (missing > 0 || !is_deadly(scenario)));
	outcome->back_ms = is_deadly(scenario) ? vrms_now_ms() - began_ms : 0;
	if (missing != 0) {
		return vrms_error_set(error, -ETIMEDOUT, "%d machines did not come back", missing);
	}
	return 0;
}

/* A VM was not interrupted if its guest still counts and has not booted again. */
static int count_stopped(struct experiment *experiment, const struct scenario *scenario,
			 struct outcome *outcome, struct vrms_error *error)
{
	struct vrms_guest_record earlier[VMS] = {{0}};

	for (int vm = 0; vm < VMS; vm++) {
		(void)!read_vm(experiment, vm, &earlier[vm]);
	}
	int rc = vrms_demo_pause(&experiment->run, COUNT_MS, error);

	for (int vm = 0; vm < VMS; vm++) {
		struct vrms_guest_record now;
		bool was_dead = is_deadly(scenario) && runs_on_victim(experiment, vm);
		bool runs_on = read_vm(experiment, vm, &now) == 0 &&
			       now.tick_count > earlier[vm].tick_count &&
			       !vrms_guest_record_is_restart(&experiment->before[vm], &now);

		outcome->stopped += !was_dead && !runs_on;
	}
	return rc;
}

static void revive_hosts(struct experiment *experiment, const struct scenario *scenario,
			 struct outcome *outcome)
{
	for (int node = 0; node < NODES; node++) {
		enum vrms_lab_node_state state = VRMS_LAB_NODE_ON;
		bool was_dead = is_deadly(scenario) && node == experiment->victim;

		(void)!vrms_lab_power(experiment->run.lab, node, VRMS_LAB_POWER_STATUS, &state,
				      NULL);
		outcome->fenced += !was_dead && state == VRMS_LAB_NODE_OFF;
		if (state == VRMS_LAB_NODE_OFF) {
			(void)!vrms_lab_power(experiment->run.lab, node, VRMS_LAB_POWER_ON, NULL,
					      NULL);
		}
	}
}

static void print_outcome(const struct experiment *experiment, const struct scenario *scenario,
			  const struct outcome *outcome)
{
	const struct vrms_demo_style *style = &experiment->run.style;

	vrms_demo_show_note(style, "The token time-out was %lld ms.", (long long)outcome->token_ms);
	if (is_deadly(scenario)) {
		vrms_demo_show_note(style, "The dead host's VMs were back after %.1f s.",
				    (double)outcome->back_ms / 1000);
	}
	if (outcome->stopped + outcome->fenced == 0) {
		vrms_demo_show_note(style, "No living host was fenced, and their VMs ran on.");
		return;
	}
	vrms_demo_show_note(
	    style, "The cluster fenced %d of the living hosts and stopped %d of their VMs.",
	    outcome->fenced, outcome->stopped);
}

static int cause_and_watch(struct experiment *experiment, const struct scenario *scenario,
			   struct outcome *outcome, struct vrms_error *error)
{
	int rc = scenario->fault == DEATH_BUSY ? keep_disks_busy(experiment, error) : 0;
	int64_t began_ms = vrms_now_ms();

	if (rc < 0) {
		return rc;
	}
	rc = begin_fault(experiment, scenario, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_demo_pause(&experiment->run, scenario->ms, error);
	if (rc < 0) {
		return rc;
	}
	rc = end_fault(experiment, scenario, error);
	if (rc < 0) {
		return rc;
	}
	rc = watch(experiment, scenario, began_ms, outcome, error);
	return rc < 0 ? rc : count_stopped(experiment, scenario, outcome, error);
}

static int run_scenario(struct experiment *experiment, const struct scenario *scenario,
			enum vrms_figures_setting setting, struct outcome *outcome,
			struct vrms_error *error)
{
	bool is_tuned = setting == VRMS_FIGURES_TUNED;
	int rc = vrms_demo_settle(&experiment->run, error);

	if (rc < 0) {
		return rc;
	}
	rc = forget_losses(experiment, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_demo_tune(&experiment->run, setting, &outcome->token_ms, error);
	if (rc < 0) {
		return rc;
	}
	vrms_demo_show_heading(&experiment->run.style, "%s: %s", vrms_figures_setting_text(setting),
			       scenario->text);
	experiment->victim = experiment->run.demo.vms[0].node_before;
	for (int vm = 0; vm < VMS; vm++) {
		(void)!read_vm(experiment, vm, &experiment->before[vm]);
	}
	rc = cause_and_watch(experiment, scenario, outcome, error);
	if (rc < 0) {
		return rc;
	}
	revive_hosts(experiment, scenario, outcome);
	print_outcome(experiment, scenario, outcome);
	experiment->is_held =
	    !is_deadly(scenario) && (is_tuned || scenario->ms > DEFAULT_DETECTION_MS);
	return 0;
}

static void print_cell(const struct scenario *scenario, const struct outcome *outcome, FILE *out)
{
	if (is_deadly(scenario)) {
		fprintf(out, "VMs back after %.1f s", (double)outcome->back_ms / 1000);
	}
	if (outcome->stopped + outcome->fenced > 0) {
		fprintf(out, "%s%d of %d VMs stopped, %d hosts fenced",
			is_deadly(scenario) ? "; " : "", outcome->stopped, VMS, outcome->fenced);
	} else if (!is_deadly(scenario)) {
		fputs("all VMs run on", out);
	}
	fputs(" | ", out);
}

/* Prints the results as a Markdown table, for doc/internals/figures.md. */
static void print_table(const struct experiment *experiment)
{
	FILE *out = experiment->run.style.out;

	fprintf(out, "\n| what happens | Corosync's defaults | vrmsd | its token |\n"
		     "|---|---|---|---|\n");
	for (size_t i = 0; i < VRMS_COUNT_OF(scenarios); i++) {
		const struct outcome *outcome = experiment->outcomes[i];

		fprintf(out, "| %s | ", scenarios[i].text);
		print_cell(&scenarios[i], &outcome[VRMS_FIGURES_DEFAULTS], out);
		print_cell(&scenarios[i], &outcome[VRMS_FIGURES_TUNED], out);
		fprintf(out, "%lld ms |\n", (long long)outcome[VRMS_FIGURES_TUNED].token_ms);
	}
}

static int run_scenarios(struct experiment *experiment, struct vrms_error *error)
{
	int harm = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(scenarios); i++) {
		for (int setting = 0; setting < VRMS_FIGURES_SETTING_COUNT; setting++) {
			struct outcome *outcome = &experiment->outcomes[i][setting];
			int rc = run_scenario(experiment, &scenarios[i],
					      (enum vrms_figures_setting)setting, outcome, error);

			if (rc < 0) {
				return rc;
			}
			harm += setting == VRMS_FIGURES_TUNED ? outcome->stopped : 0;
		}
	}
	print_table(experiment);
	if (harm != 0) {
		return vrms_error_set(
		    error, -EIO, "with vrmsd's tuning the cluster stopped %d VMs of living hosts",
		    harm);
	}
	return 0;
}

/* Runs all scenarios in a new lab.  Returns -EIO if a VM of a live host was stopped under vrmsd's
 * tuning. */
static int run_outages(const struct vrms_call *call, struct vrms_error *error)
{
	struct experiment *experiment VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(1, sizeof(*experiment));
	struct vrms_lab_context own = *vrms_lab_context_of(call);
	char name[VRMS_LAB_NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.28s-net", own.place.name != NULL ? own.place.name : "demo");
	own.place.name = name;
	experiment->run.context = &own;
	experiment->run.settings = call->settings;
	vrms_demo_style_init(&experiment->run.style, stdout);
	int rc = vrms_demo_bring_up(&experiment->run, NODES, VMS, error);

	return vrms_demo_take_down(&experiment->run, rc < 0 ? rc : run_scenarios(experiment, error),
				   error);
}

const struct vrms_command *vrms_lab_demo_outages_rows(void)
{
	static const struct vrms_param options[] = {
	    {.name = "shared",
	     VRMS_FLAG_IN(struct vrms_demo_settings, is_shared),
	     .shortdesc = "use no real-time priority, because other labs run too"},
	};
	static const struct vrms_command rows[] = {
	    {
		.name = "demo-outages",
		.summary =
		    "Compare dead hosts with hosts that only seem dead, without and with vrmsd",
		.example = "vrms-lab demo-outages",
		.details = "The demo starts its own lab.  A host dies, a bond changes over, a "
			   "switch\nrestarts, a host freezes, and disks are busy.  A table shows "
			   "what happens to\nthe VMs with Corosync's defaults and with vrmsd.  It "
			   "takes about 15 minutes.",
		VRMS_LAB_OPTIONS(options, struct vrms_demo_settings),
		.run = run_outages,
	    },
	    {NULL},
	};

	return rows;
}
