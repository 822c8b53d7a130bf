/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * "vrms-lab demo-san": fencing by power gets no answer, the storage cuts the node off; then the
 * storage first, and the power behind it.
 */

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "lab/cluster/cluster.h"
#include "lab/demo/demo_run.h"
#include "lab/node/powerd.h"
#include "lab/node/requirements.h"
#include "lab/demo/timeline.h"
#include "lab/cluster/vm_files.h"

enum {
	VMS = 3,
	NODES = 3,
	TOKEN_MS = 1000,
	POWER_TIMEOUT_MS = 4000, /* how long the dead controller is waited for */
	SAN_MS = 2500,           /* what fencing on all LUNs may take here */
	START_MS = 15000,        /* and the start of the guests */
	UP_TIMEOUT_MS = 300000,
	SETTLE_TIMEOUT_MS = 120000,
	REST_TIMEOUT_MS = 60000,
	RECOVERY_TIMEOUT_MS = 120000,
	POLL_MS = 100,
};

/* What becomes of a host, and in which order it is fenced. */
struct scene {
	const char *levels[2]; /* names of the fencing devices */
	const char *order, *blow;
	bool hangs;         /* it is frozen and its controller lives; else both are dead */
	int64_t silence_ms; /* of the power controller, before the storage is asked */
	const char *steps[VRMS_TIMELINE_KIND_COUNT]; /* how the events of its log are told */
};

static const struct scene scenes[] = {
    {
	.levels = {"fence", "san"},
	.order = "power first, then the storage",
	.blow = "loses its power, and its power controller with it",
	.silence_ms = POWER_TIMEOUT_MS,
	.steps = {[VRMS_TIMELINE_MEMBERSHIP] = "a membership without it",
		  [VRMS_TIMELINE_FENCE_ASKED] = "its power controller is asked, and says nothing",
		  [VRMS_TIMELINE_FENCED] = "the storage has cut it off",
		  [VRMS_TIMELINE_VM_START] = "the start of its VMs is ordered"},
    },
    {
	.levels = {"san", "fence"},
	.order = "the storage first, the power behind it",
	.blow = "hangs",
	.hangs = true,
	.steps = {[VRMS_TIMELINE_MEMBERSHIP] = "a membership without it",
		  [VRMS_TIMELINE_FENCE_ASKED] = "the storage is asked to cut it off",
		  [VRMS_TIMELINE_FENCED] = "the storage has cut it off",
		  [VRMS_TIMELINE_VM_START] = "the start of its VMs is ordered"},
    },
};

struct act {
	struct vrms_demo_run run;
	const struct scene *scene;
	int64_t off_ms;       /* when a host that hung was seen to be off; 0: not yet */
	bool is_lost[VMS];    /* ran on the victim */
	int64_t back_ms[VMS]; /* after the cut; -1: not yet */
	int64_t took_ms;      /* until the last one was back */
	struct vrms_guest_record before[VMS];
};

static const char *const vm_names[VMS] = {"vm1", "vm2", "vm3"};

/* From the loss of the token to a guest's first sign of life: token and consensus (1.2 times the
 * token), the power controller's silence, the storage, the start. */
static int64_t bound_ms(const struct scene *scene)
{
	return TOKEN_MS * 22 / 10 + scene->silence_ms + SAN_MS + START_MS;
}

static int bring_up(struct act *act, struct vrms_error *error)
{
	static char name[VRMS_LAB_NAME_MAX + 1];
	struct vrms_lab_options options;

	vrms_lab_options_init(&options);
	options.place = act->run.context->place;
	snprintf(name, sizeof(name), "%.28s-san",
		 options.place.name != NULL ? options.place.name : "demo");
	options.place.name = name;
	options.setup.node_count = NODES;
	options.setup.token_ms = TOKEN_MS;
	options.timeout_ms = UP_TIMEOUT_MS;
	options.setup.has_iscsi = true;
	options.interrupted = act->run.context->interrupted;
	return vrms_lab_up(&options, &act->run.lab, error);
}

/* Both are levels of each node, and each has the other one's place by turns. */
static int put_levels(const struct act *act, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_xstrdup("<fencing-topology>");

	for (int i = 0; i < NODES; i++) {
		for (int level = 1; level <= 2; level++) {
			const char *node = vrms_lab_node_name(act->run.lab, i);

			vrms_xappendf(&xml,
				      "<fencing-level id=\"level-%s-%d\" target=\"%s\" "
				      "index=\"%d\" devices=\"%s\"/>",
				      node, level, node, level, act->scene->levels[level - 1]);
		}
	}
	vrms_xappendf(&xml, "</fencing-topology>");
	return vrms_lab_cluster_modify(act->run.lab, "fencing-topology", xml, error);
}

/* What the storage waits for when it is not the first. */
static int shorten_silence(const struct act *act, struct vrms_error *error)
{
	char xml[512];

	snprintf(xml, sizeof(xml),
		 "<primitive id=\"fence\"><instance_attributes id=\"fence-params\">"
		 "<nvpair id=\"fence-power_timeout\" name=\"power_timeout\" value=\"%dms\"/>"
		 "<nvpair id=\"fence-retries\" name=\"pcmk_off_retries\" value=\"1\"/>"
		 "</instance_attributes></primitive>",
		 POWER_TIMEOUT_MS);
	return vrms_lab_cluster_modify(act->run.lab, "resources", xml, error);
}

static int add_vms(struct act *act, struct vrms_error *error)
{
	int rc = vrms_lab_cluster_configure(act->run.lab, error);

	rc = rc < 0 ? rc : shorten_silence(act, error);
	for (int i = 0; rc == 0 && i < VMS; i++) {
		struct vrms_lab_vm vm = {.memory_mib = 16};

		strcpy(act->run.demo.vms[act->run.demo.vm_count++].name, vm_names[i]);
		rc = vrms_lab_vm_complete(act->run.lab, vm_names[i], &vm, error);
		rc = rc < 0 ? rc : vrms_lab_vm_add(act->run.lab, &vm, error);
	}
	return rc;
}

static int wait_until_all_run(struct act *act, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, SETTLE_TIMEOUT_MS);
	const struct vrms_demo_vm *vms = act->run.demo.vms;
	int running;

	do {
		int rc = vrms_demo_pause(&act->run, POLL_MS, error);

		rc = rc < 0 ? rc : vrms_demo_locate(&act->run, false, error);
		if (rc < 0) {
			return rc;
		}
		running = 0;
		for (int i = 0; i < VMS; i++) {
			running += vms[i].node_before >= 0 &&
				   vrms_lab_vm_record_read(act->run.lab, vm_names[i],
							   &act->before[i]) == 0 &&
				   act->before[i].tick_count >= 2;
		}
	} while (running < VMS && !vrms_deadline_has_passed(&deadline));
	if (running < VMS) {
		return vrms_error_set(error, -ETIMEDOUT, "only %d of %d VMs run", running, VMS);
	}
	act->run.demo.victim = vms[0].node_before;
	for (int i = 0; i < VMS; i++) {
		act->is_lost[i] = vms[i].node_before == act->run.demo.victim;
		act->back_ms[i] = -1;
	}
	/* A fence that is asked for before its devices have started fails. */
	return vrms_lab_cluster_wait_idle(act->run.lab, REST_TIMEOUT_MS, error);
}

static int cut(struct act *act, struct vrms_error *error)
{
	struct vrms_demo_run *run = &act->run;
	bool hangs = act->scene->hangs;
	int rc = vrms_lab_powerd_set_dead(run->lab, run->demo.victim, !hangs, error);

	act->off_ms = 0;
	rc = rc < 0 ? rc : vrms_demo_begin_timeline(run, error);
	if (rc < 0) {
		return rc;
	}
	return hangs ? vrms_lab_freeze(run->lab, run->demo.victim, error)
		     : vrms_lab_power(run->lab, run->demo.victim, VRMS_LAB_POWER_OFF, NULL, error);
}

/* The first of its kind; of starts only those of VMs, for fencing devices are started too. */
static const struct vrms_timeline_event *find_event(const struct act *act,
						    enum vrms_timeline_kind kind)
{
	const struct vrms_timeline_event *first = NULL;

	if (kind != VRMS_TIMELINE_VM_START) {
		return vrms_timeline_find(&act->run.demo.timeline, kind, NULL);
	}
	for (int i = 0; i < VMS; i++) {
		const struct vrms_timeline_event *event =
		    vrms_timeline_find(&act->run.demo.timeline, kind, vm_names[i]);

		if (event != NULL && (first == NULL || event->after_ms < first->after_ms)) {
			first = event;
		}
	}
	return first;
}

/* How the time went, from the survivors' logs. */
static void tell_steps(struct act *act)
{
	vrms_demo_read_logs(&act->run);
	for (int kind = 0; kind < VRMS_TIMELINE_KIND_COUNT; kind++) {
		const char *text = act->scene->steps[kind];
		const struct vrms_timeline_event *event =
		    text != NULL ? find_event(act, kind) : NULL;

		if (event != NULL) {
			vrms_demo_show_note(&act->run.style, "%5.1f s  %s",
					    (double)event->after_ms / 1000, text);
		}
	}
}

static int count_back(struct act *act)
{
	int missing = 0;

	for (int i = 0; i < VMS; i++) {
		struct vrms_guest_record now;

		if (act->is_lost[i] && act->back_ms[i] < 0 &&
		    vrms_lab_vm_record_read(act->run.lab, vm_names[i], &now) == 0 &&
		    now.boot_count > act->before[i].boot_count) {
			act->back_ms[i] = vrms_now_ms() - act->run.cut_ms;
			act->took_ms = act->back_ms[i];
		}
		missing += act->is_lost[i] && act->back_ms[i] < 0;
	}
	return missing;
}

/* Is a host that hung still on? */
static bool is_left_on(struct act *act)
{
	enum vrms_lab_node_state state = VRMS_LAB_NODE_ON;

	if (!act->scene->hangs || act->off_ms > 0) {
		return false;
	}
	if (vrms_lab_power(act->run.lab, act->run.demo.victim, VRMS_LAB_POWER_STATUS, &state,
			   NULL) == 0 &&
	    state == VRMS_LAB_NODE_OFF) {
		act->off_ms = vrms_now_ms() - act->run.cut_ms;
	}
	return act->off_ms == 0;
}

static int watch(struct act *act, struct vrms_error *error)
{
	for (;;) {
		bool is_on = is_left_on(act);
		int missing = count_back(act);

		if (missing == 0 && !is_on) {
			return 0;
		}
		if (vrms_now_ms() - act->run.cut_ms > RECOVERY_TIMEOUT_MS) {
			tell_steps(act);
			return vrms_error_set(error, -ETIMEDOUT, "%s",
					      missing > 0 ? "not all VMs came back"
							  : "its power was not switched off");
		}
		int rc = vrms_demo_pause(&act->run, POLL_MS, error);
		if (rc < 0) {
			return rc;
		}
	}
}

static void tell_end(struct act *act)
{
	const struct scene *scene = act->scene;
	char silence[64] = "";

	tell_steps(act);
	if (act->off_ms > 0) {
		vrms_demo_show_note(
		    &act->run.style,
		    "%5.1f s  its power has been switched off, nobody waited for that",
		    (double)act->off_ms / 1000);
	}
	for (int i = 0; i < VMS; i++) {
		if (act->back_ms[i] >= 0) {
			vrms_demo_show_note(&act->run.style, "%5.1f s  %s counts again",
					    (double)act->back_ms[i] / 1000, vm_names[i]);
		}
	}
	if (scene->silence_ms > 0) {
		snprintf(silence, sizeof(silence), "%.1f s silence of the controller + ",
			 (double)scene->silence_ms / 1000);
	}
	vrms_demo_show_note(
	    &act->run.style,
	    "Bound: %.1f s membership + %s%.1f s storage + %.1f s start = %.1f s; it took %.1f "
	    "s%s.",
	    TOKEN_MS * 2.2 / 1000, silence, SAN_MS / 1000.0, START_MS / 1000.0,
	    (double)bound_ms(scene) / 1000, (double)act->took_ms / 1000,
	    act->took_ms > bound_ms(scene) ? ", which is more" : "");
}

static int play_scene(struct act *act, const struct scene *scene, struct vrms_error *error)
{
	act->scene = scene;
	int rc = put_levels(act, error);

	rc = rc < 0 ? rc : wait_until_all_run(act, error);
	if (rc < 0) {
		return rc;
	}
	vrms_demo_show_note(&act->run.style, "%d VMs on iSCSI LUNs; fencing: %s", VMS,
			    scene->order);
	vrms_demo_show_note(&act->run.style, "%s %s",
			    vrms_lab_node_name(act->run.lab, act->run.demo.victim), scene->blow);
	rc = cut(act, error);
	rc = rc < 0 ? rc : watch(act, error);
	if (rc == 0) {
		tell_end(act);
	}
	return rc;
}

static int repair(const struct act *act, struct vrms_error *error)
{
	int rc = vrms_lab_powerd_set_dead(act->run.lab, act->run.demo.victim, false, error);

	rc = rc < 0 ? rc
		    : vrms_lab_power(act->run.lab, act->run.demo.victim, VRMS_LAB_POWER_ON, NULL,
				     error);
	return rc < 0 ? rc : vrms_lab_wait_online(act->run.lab, UP_TIMEOUT_MS, error);
}

static int tell(struct act *act, struct vrms_error *error)
{
	vrms_demo_show_heading(&act->run.style, "Disks on a SAN, and no power controller");
	int rc = bring_up(act, error);

	rc = rc < 0 ? rc : add_vms(act, error);
	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(scenes); i++) {
		rc = i > 0 ? repair(act, error) : 0;
		rc = rc < 0 ? rc : play_scene(act, &scenes[i], error);
	}
	return rc;
}

static int check_requirements(struct vrms_error *error)
{
	static const char pattern[] = "/usr/lib/*/qemu/block-iscsi.so";
	const struct vrms_lab_setup setup = {.has_libvirt = true, .has_iscsi = true};
	glob_t found VRMS_CLEANUP(globfree) = {0};
	int rc = vrms_lab_requirements_check(&setup, error);

	if (rc == 0 && glob(pattern, 0, NULL, &found) != 0) {
		rc =
		    vrms_error_set(error, -ENOENT,
				   "QEMU has no iscsi:// disks (Debian package: qemu-block-extra)");
	}
	return rc;
}

static int run_demo_san(const struct vrms_call *call, struct vrms_error *error)
{
	static const struct vrms_demo_settings settings;
	struct act act = {.run = {.context = vrms_lab_context_of(call),
				  .settings = &settings,
				  .demo.node_count = NODES}};
	int rc = check_requirements(error);

	vrms_demo_style_init(&act.run.style, stdout);
	return rc < 0 ? rc : vrms_demo_take_down(&act.run, tell(&act, error), error);
}

const struct vrms_command *vrms_lab_demo_san_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "demo-san",
		.summary = "Show fencing at the storage when a power controller dies with its host",
		.example = "vrms-lab demo-san",
		.details =
		    "Fencing by power gets no answer, so the storage cuts the host off, and its "
		    "VMs\ncome back on other hosts.  Then the storage is the first fencing level, "
		    "and\nthe power is cut afterwards.  The demo needs tgt and qemu-block-extra.",
		.run = run_demo_san,
	    },
	    {NULL},
	};

	return rows;
}
