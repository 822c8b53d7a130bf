/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * What happens when hosts die, and when they only seem to: each trouble under Corosync's defaults
 * and under vrmsd, in one lab.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "lab/demo/demo_run.h"
#include "lab/cluster/vm_files.h"

enum {
	NODES = 3,
	VMS = 3,
	POLL_MS = 100,
	WATCH_MS = 15000, /* what an outage leads to has begun by then */
	BACK_MS = 120000,
	ASK_MS = 20000,
	BUSY_BEFORE_MS = 3000,
	COUNT_MS = 2500, /* a guest that runs has counted on by then */
	DEFAULT_DETECTION_MS = 8000,
};

enum trouble { DEATH, DEATH_BUSY, BOND, SWITCH, PAUSE };

struct scene {
	const char *text;
	enum trouble trouble;
	int64_t ms; /* how long it lasts */
};

/* The pause comes last: vrmsd remembers it. */
static const struct scene scenes[] = {
    {"a host loses its power", DEATH, 0},
    {"a host loses its power while the others' disks are busy", DEATH_BUSY, 0},
    {"a bond changes over: one host hears nobody for 2 s", BOND, 2000},
    {"nobody hears anybody for 2 s", SWITCH, 2000},
    {"a switch restarts: nobody hears anybody for 20 s", SWITCH, 20000},
    {"a host stands still for 2 s, as every night", PAUSE, 2000},
};

struct outcome {
	int64_t token_ms;
	int64_t back_ms; /* of a dead host's machines; 0: none was dead */
	int stopped;     /* machines that could have run on */
	int fenced;      /* hosts that lived */
};

struct act {
	struct vrms_demo_run run;
	struct vrms_guest_record before[VMS];
	int victim;
	bool is_held; /* vrmsd keeps the token long for an hour: hosts were lost that lived */
	struct outcome outcomes[VRMS_COUNT_OF(scenes)][VRMS_FIGURES_SETTING_COUNT];
};

static int read_vm(const struct act *act, int vm, struct vrms_guest_record *record)
{
	return vrms_lab_vm_record_read(act->run.lab, act->run.demo.vms[vm].name, record);
}

static int run_on(const struct act *act, int node, const char *script, struct vrms_error *error)
{
	const char *const argv[] = {"sh", "-c", script, NULL};
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = ASK_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return vrms_lab_node_run(act->run.lab, node, &spec, &result, error);
}

/* A vrmsd that has forgotten the last outage, as it would after an hour. */
static int forget_losses(struct act *act, struct vrms_error *error)
{
	static const char script[] =
	    "kill $(pidof vrmsd); while pidof vrmsd >/dev/null; do sleep 0.2; done; "
	    "setsid vrmsd -c " VRMS_LAB_VRMSD_SETTINGS " </dev/null >/dev/null 2>&1 &";
	int rc = 0;

	for (int node = 0; rc == 0 && act->is_held && node < NODES; node++) {
		rc = run_on(act, node, script, error);
	}
	act->is_held = false;
	return rc;
}

static bool runs_on_victim(const struct act *act, int vm)
{
	return act->run.demo.vms[vm].node_before == act->victim;
}

static bool is_deadly(const struct scene *scene)
{
	return scene->trouble == DEATH || scene->trouble == DEATH_BUSY;
}

static int keep_disks_busy(struct act *act, struct vrms_error *error)
{
	static const char busy[] = "setsid timeout 20 sh -c 'while :; do dd if=/dev/zero "
				   "of=/var/lib/corosync/busy bs=1M count=64 conv=fsync; done' "
				   "</dev/null >/dev/null 2>&1 &";
	int rc = 0;

	for (int node = 0; rc == 0 && node < NODES; node++) {
		rc = node == act->victim ? 0 : run_on(act, node, busy, error);
	}
	return rc < 0 ? rc : vrms_demo_pause(&act->run, BUSY_BEFORE_MS, error);
}

static int begin(struct act *act, const struct scene *scene, struct vrms_error *error)
{
	struct vrms_lab *lab = act->run.lab;

	switch (scene->trouble) {
	case DEATH_BUSY:
	case DEATH:
		return vrms_lab_power(lab, act->victim, VRMS_LAB_POWER_OFF, NULL, error);
	case BOND:
		return vrms_lab_partition(lab, vrms_lab_node_name(lab, act->victim), -1, error);
	case SWITCH:
		return vrms_lab_partition(lab, "node1 / node2 / node3", -1, error);
	case PAUSE:
		return vrms_lab_freeze(lab, act->victim, error);
	}
	return 0;
}

static int end(struct act *act, const struct scene *scene, struct vrms_error *error)
{
	if (is_deadly(scene)) {
		return 0;
	}
	if (scene->trouble != PAUSE) {
		return vrms_lab_heal(act->run.lab, error);
	}
	/* A host that was fenced meanwhile cannot be thawed, which is told below. */
	(void)!vrms_lab_thaw(act->run.lab, act->victim, NULL);
	return 0;
}

/* Until the dead host's machines count again, or for as long as an outage may have consequences. */
static int watch(struct act *act, const struct scene *scene, int64_t began_ms,
		 struct outcome *outcome, struct vrms_error *error)
{
	struct vrms_deadline deadline =
	    vrms_deadline_in(NULL, is_deadly(scene) ? BACK_MS : WATCH_MS);
	int missing;

	do {
		int rc = vrms_demo_pause(&act->run, POLL_MS, error);

		if (rc < 0) {
			return rc;
		}
		missing = 0;
		for (int vm = 0; is_deadly(scene) && vm < VMS; vm++) {
			struct vrms_guest_record now;

			missing += runs_on_victim(act, vm) &&
				   (read_vm(act, vm, &now) < 0 ||
				    now.boot_count <= act->before[vm].boot_count);
		}
	} while (!vrms_deadline_has_passed(&deadline) && (missing > 0 || !is_deadly(scene)));
	outcome->back_ms = is_deadly(scene) ? vrms_now_ms() - began_ms : 0;
	return missing == 0
		   ? 0
		   : vrms_error_set(error, -ETIMEDOUT, "%d machines did not come back", missing);
}

/* A machine has run on when it still counts, in the boot of before. */
static int count_stopped(struct act *act, const struct scene *scene, struct outcome *outcome,
			 struct vrms_error *error)
{
	struct vrms_guest_record earlier[VMS] = {{0}};

	for (int vm = 0; vm < VMS; vm++) {
		(void)!read_vm(act, vm, &earlier[vm]);
	}
	int rc = vrms_demo_pause(&act->run, COUNT_MS, error);

	for (int vm = 0; vm < VMS; vm++) {
		struct vrms_guest_record now;
		bool was_dead = is_deadly(scene) && runs_on_victim(act, vm);
		bool runs_on = read_vm(act, vm, &now) == 0 &&
			       now.tick_count > earlier[vm].tick_count &&
			       !vrms_guest_record_is_restart(&act->before[vm], &now);

		outcome->stopped += !was_dead && !runs_on;
	}
	return rc;
}

static void revive_hosts(struct act *act, const struct scene *scene, struct outcome *outcome)
{
	for (int node = 0; node < NODES; node++) {
		enum vrms_lab_node_state state = VRMS_LAB_NODE_ON;
		bool was_dead = is_deadly(scene) && node == act->victim;

		(void)!vrms_lab_power(act->run.lab, node, VRMS_LAB_POWER_STATUS, &state, NULL);
		outcome->fenced += !was_dead && state == VRMS_LAB_NODE_OFF;
		if (state == VRMS_LAB_NODE_OFF) {
			(void)!vrms_lab_power(act->run.lab, node, VRMS_LAB_POWER_ON, NULL, NULL);
		}
	}
}

static void tell(const struct act *act, const struct scene *scene, const struct outcome *outcome)
{
	const struct vrms_demo_style *style = &act->run.style;

	vrms_demo_show_note(style, "The token time-out was %lld ms.", (long long)outcome->token_ms);
	if (is_deadly(scene)) {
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

static int cause_and_watch(struct act *act, const struct scene *scene, struct outcome *outcome,
			   struct vrms_error *error)
{
	int rc = scene->trouble == DEATH_BUSY ? keep_disks_busy(act, error) : 0;
	int64_t began_ms = vrms_now_ms();

	if (rc < 0) {
		return rc;
	}
	rc = begin(act, scene, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_demo_pause(&act->run, scene->ms, error);
	if (rc < 0) {
		return rc;
	}
	rc = end(act, scene, error);
	if (rc < 0) {
		return rc;
	}
	rc = watch(act, scene, began_ms, outcome, error);
	return rc < 0 ? rc : count_stopped(act, scene, outcome, error);
}

static int play(struct act *act, const struct scene *scene, enum vrms_figures_setting setting,
		struct outcome *outcome, struct vrms_error *error)
{
	bool is_tuned = setting == VRMS_FIGURES_TUNED;
	int rc = vrms_demo_settle(&act->run, error);

	if (rc < 0) {
		return rc;
	}
	rc = forget_losses(act, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_demo_tune(&act->run, setting, &outcome->token_ms, error);
	if (rc < 0) {
		return rc;
	}
	vrms_demo_show_heading(&act->run.style, "%s: %s", vrms_figures_setting_text(setting),
			       scene->text);
	act->victim = act->run.demo.vms[0].node_before;
	for (int vm = 0; vm < VMS; vm++) {
		(void)!read_vm(act, vm, &act->before[vm]);
	}
	rc = cause_and_watch(act, scene, outcome, error);
	if (rc < 0) {
		return rc;
	}
	revive_hosts(act, scene, outcome);
	tell(act, scene, outcome);
	act->is_held = !is_deadly(scene) && (is_tuned || scene->ms > DEFAULT_DETECTION_MS);
	return 0;
}

static void print_cell(const struct scene *scene, const struct outcome *outcome, char cell[96])
{
	char harm[64] = "";

	if (outcome->stopped + outcome->fenced > 0) {
		snprintf(harm, sizeof(harm), "%s%d of %d VMs stopped, %d hosts fenced",
			 is_deadly(scene) ? "; " : "", outcome->stopped, VMS, outcome->fenced);
	}
	if (is_deadly(scene)) {
		snprintf(cell, 96, "VMs back after %.1f s%s", (double)outcome->back_ms / 1000,
			 harm);
	} else {
		snprintf(cell, 96, "%s", harm[0] == '\0' ? "all VMs run on" : harm);
	}
}

/* As Markdown has it, for doc/detection.md. */
static void print_table(const struct act *act)
{
	FILE *out = act->run.style.out;

	fprintf(out, "\n| what happens | Corosync's defaults | vrmsd | its token |\n"
		     "|---|---|---|---|\n");
	for (size_t i = 0; i < VRMS_COUNT_OF(scenes); i++) {
		const struct outcome *outcome = act->outcomes[i];
		char cells[VRMS_FIGURES_SETTING_COUNT][96];

		print_cell(&scenes[i], &outcome[VRMS_FIGURES_DEFAULTS],
			   cells[VRMS_FIGURES_DEFAULTS]);
		print_cell(&scenes[i], &outcome[VRMS_FIGURES_TUNED], cells[VRMS_FIGURES_TUNED]);
		fprintf(out, "| %s | %s | %s | %lld ms |\n", scenes[i].text,
			cells[VRMS_FIGURES_DEFAULTS], cells[VRMS_FIGURES_TUNED],
			(long long)outcome[VRMS_FIGURES_TUNED].token_ms);
	}
}

static int play_all(struct act *act, struct vrms_error *error)
{
	int harm = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(scenes); i++) {
		for (int setting = 0; setting < VRMS_FIGURES_SETTING_COUNT; setting++) {
			struct outcome *outcome = &act->outcomes[i][setting];
			int rc = play(act, &scenes[i], (enum vrms_figures_setting)setting, outcome,
				      error);

			if (rc < 0) {
				return rc;
			}
			harm += setting == VRMS_FIGURES_TUNED ? outcome->stopped : 0;
		}
	}
	print_table(act);
	return harm == 0
		   ? 0
		   : vrms_error_set(
			 error, -EIO,
			 "with vrmsd's tuning the cluster stopped %d VMs of living hosts", harm);
}

/* Plays in a lab of its own.  Returns -EIO when vrmsd's tuning has cost a living host a VM. */
static int run_outages(const struct vrms_call *call, struct vrms_error *error)
{
	struct act *act VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*act));
	struct vrms_lab_context own = *vrms_lab_context_of(call);
	char name[VRMS_LAB_NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.28s-net", own.place.name != NULL ? own.place.name : "demo");
	own.place.name = name;
	act->run.context = &own;
	act->run.settings = call->settings;
	vrms_demo_style_init(&act->run.style, stdout);
	int rc = vrms_demo_bring_up(&act->run, NODES, VMS, error);

	return vrms_demo_take_down(&act->run, rc < 0 ? rc : play_all(act, error), error);
}

const struct vrms_command *vrms_lab_demo_outages_rows(void)
{
	static const struct vrms_param options[] = {
	    {.name = "shared",
	     VRMS_FLAG_IN(struct vrms_demo_settings, is_shared),
	     .shortdesc = "other labs run beside this one: no real-time priority"},
	};
	static const struct vrms_command rows[] = {
	    {
		.name = "demo-outages",
		.summary = "Dead hosts, and those that only seem so, without and with vrmsd",
		.details =
		    "A lab of its own.  A host dies, a bond changes over, a switch restarts, a\n"
		    "host stands still, disks are busy: what becomes of the VMs under Corosync's\n"
		    "defaults and under vrmsd, as a table.  About 15 minutes.",
		.options = options,
		.option_count = VRMS_COUNT_OF(options),
		.settings_bytes = sizeof(struct vrms_demo_settings),
		.run = run_outages,
	    },
	    {NULL},
	};

	return rows;
}
