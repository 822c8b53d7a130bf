/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The demo without options: one power cut under Corosync's defaults, and the same cut with VRMS.
 *
 * Each cut has a cluster of its own.  vrmsd measures a host for a minute before it shortens the
 * token, and begins anew on a host that has lost its power.  So the cluster for the second cut
 * starts first, and measures while the other one is cut.  Both cuts also meet the same placement.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "lab/demo/demo_run.h"

enum {
	NODES = 3,
	VMS = 6,
	TUNING_TIMEOUT_MS = 80000, /* from the moment at which the hosts are online */
	STEADY_MS = 3000,          /* vrmsd shortens the token in steps, about one a second */
};

struct cluster {
	struct vrms_lab_context context;
	struct vrms_demo_settings settings;
	struct vrms_demo_run run;
	struct vrms_figures_cut cut;
	char name[VRMS_LAB_NAME_MAX + 1], dir[VRMS_LAB_DIR_SIZE + 16];
};

/* The lab is called "demo", or as the user says, with the suffix behind it. */
static void init_cluster(struct cluster *cluster, const struct vrms_lab_context *context,
			 const char *suffix, bool is_shared)
{
	const struct vrms_lab_place *place = &context->place;

	snprintf(cluster->name, sizeof(cluster->name), "%.*s%s",
		 VRMS_LAB_NAME_MAX - (int)strlen(suffix),
		 place->name != NULL ? place->name : "demo", suffix);
	cluster->context = *context;
	cluster->context.place.name = cluster->name;
	if (place->dir != NULL) {
		snprintf(cluster->dir, sizeof(cluster->dir), "%s%s", place->dir, suffix);
		cluster->context.place.dir = cluster->dir;
	}
	cluster->settings.is_shared = is_shared;
	cluster->run.context = &cluster->context;
	cluster->run.settings = &cluster->settings;
	vrms_demo_style_init(&cluster->run.style, stdout);
}

static int start_cluster(struct cluster *cluster, const char *announcement,
			 struct vrms_error *error)
{
	puts(announcement);
	vrms_demo_wait_for(&cluster->run, "the hosts to boot");
	return vrms_demo_bring_up(&cluster->run, NODES, VMS, error);
}

static int wait_for_vms(struct cluster *defaults, struct cluster *tuned, struct vrms_error *error)
{
	puts("  Pacemaker starts the VMs.");
	vrms_demo_wait_for(&tuned->run, "the VMs to start");
	int rc = vrms_demo_settle(&tuned->run, error);

	if (rc < 0) {
		return rc;
	}
	defaults->run.waiting = tuned->run.waiting;
	return vrms_demo_settle(&defaults->run, error);
}

/* Returns -EIO when a VM has not come back. */
static int cut_power(struct cluster *cluster, int64_t token_ms, struct vrms_error *error)
{
	struct vrms_demo_run *run = &cluster->run;

	vrms_demo_wait_for(run, "the VMs to come back");
	int rc = vrms_demo_cut(run, 1, error);

	if (rc < 0) {
		return rc;
	}
	putchar('\n');
	vrms_demo_show_load(&run->style, &run->demo, true);
	if (!run->demo.recovered) {
		putchar('\n');
		vrms_demo_show_verdict(&run->style, &run->demo);
		return vrms_error_set(error, -EIO, "a VM was not recovered after the power cut");
	}
	puts("\n  All six VMs run.  The guests on the other two hosts were never interrupted.");
	vrms_figures_cut_read(&cluster->cut, &run->demo.timeline, token_ms);
	return 0;
}

static int cut_with_defaults(struct cluster *cluster, struct vrms_error *error)
{
	int64_t token_ms = 0;
	int rc = vrms_demo_tune(&cluster->run, VRMS_FIGURES_DEFAULTS, &token_ms, error);

	if (rc < 0) {
		return rc;
	}
	vrms_demo_show_heading(&cluster->run.style, "A power cut under Corosync's defaults");
	printf("  Corosync notices a dead host by its token time-out, which is %lld ms.\n\n",
	       (long long)token_ms);
	return cut_power(cluster, token_ms, error);
}

static int cut_with_vrms(struct cluster *cluster, int64_t default_token_ms,
			 struct vrms_error *error)
{
	struct vrms_demo_run *run = &cluster->run;
	int64_t token_ms = 0;

	vrms_demo_show_heading(&run->style, "The same power cut with VRMS");
	puts("  In the other cluster, vrmsd measures how punctual the hosts are.  After a minute\n"
	     "  it sets the shortest token time-out that keeps false alarms rare.");
	vrms_demo_wait_for(run, "vrmsd's measurements");
	int rc = vrms_demo_tune(run, VRMS_FIGURES_TUNED, &token_ms, error);

	if (rc < 0) {
		return rc;
	}
	if (token_ms < default_token_ms) {
		printf("  vrmsd has shortened the token time-out from %lld ms to %lld ms.\n\n",
		       (long long)default_token_ms, (long long)token_ms);
	} else {
		printf(
		    "  vrmsd has not shortened the token time-out of %lld ms, which happens on a\n"
		    "  busy machine.  So the dead host will be noticed no sooner than before.\n\n",
		    (long long)token_ms);
	}
	return cut_power(cluster, token_ms, error);
}

static void print_times(const char *label, enum vrms_figures_step step,
			const struct cluster *defaults, const struct cluster *tuned)
{
	printf("  %-32s", label);
	vrms_demo_print_seconds(stdout, 20, defaults->cut.after_ms[step]);
	vrms_demo_print_seconds(stdout, 12, tuned->cut.after_ms[step]);
	putchar('\n');
}

static void print_comparison(const struct cluster *defaults, const struct cluster *tuned)
{
	vrms_demo_show_heading(&tuned->run.style, "Side by side");
	printf("  %-32s%20s%12s\n", "", "Corosync's defaults", "VRMS");
	print_times("The dead host was noticed after", VRMS_FIGURES_MEMBERSHIP, defaults, tuned);
	print_times("Its VMs ran again after", VRMS_FIGURES_RUNNING, defaults, tuned);
}

static void print_option(const char *option, const char *value)
{
	if (value != NULL && value[0] != '\0') {
		printf(" %s %s", option, value);
	}
}

/* The command is that of this run, so it works whether vrms-lab is installed or only built.  A
 * wrapper that adds --stage itself gives its own name in VRMS_LAB_COMMAND. */
static void print_command(const struct vrms_lab_place *place, const char *sentence,
			  const char *command)
{
	const char *wrapper = getenv("VRMS_LAB_COMMAND");

	printf("  %s\n    %s%s", sentence, getenv("SUDO_USER") != NULL ? "sudo " : "",
	       wrapper ?: program_invocation_name);
	print_option("--lab", place->name);
	print_option("--dir", place->dir);
	print_option("--stage", wrapper != NULL ? NULL : place->stage);
	printf(" %s\n", command);
}

static void print_next_commands(const struct vrms_demo_style *style,
				const struct vrms_lab_place *place)
{
	struct vrms_lab_place running = {.name = place->name, .dir = place->dir};

	vrms_demo_show_heading(style, "Three commands to try next");
	print_command(place, "Both clusters are gone.  Start one of your own:", "up --vrmsd");
	print_command(
	    &running,
	    "Log in to a host, and try \"vrms vm add web1 --memory 128M\" and \"vrms status\":",
	    "shell node1");
	print_command(&running, "Remove the cluster again:", "down");
}

static int run_both_cuts(struct cluster *defaults, struct cluster *tuned, struct vrms_error *error)
{
	vrms_demo_show_heading(&tuned->run.style, "Three hosts and six VMs");
	puts("  This takes about a minute and a half.  Each host is a set of namespaces on this\n"
	     "  machine, with a real Corosync, Pacemaker and libvirtd.  There are two such "
	     "clusters.");
	int rc = start_cluster(tuned, "  The cluster with VRMS's tuning boots.", error);

	if (rc < 0) {
		return rc;
	}
	tuned->settings.tuning_until_ms = vrms_now_ms() + TUNING_TIMEOUT_MS;
	tuned->settings.steady_ms = STEADY_MS;
	rc = start_cluster(defaults, "  The cluster with Corosync's defaults boots.", error);
	if (rc < 0) {
		return rc;
	}
	rc = wait_for_vms(defaults, tuned, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_demo_take_down(&defaults->run, cut_with_defaults(defaults, error), error);
	if (rc < 0) {
		return rc;
	}
	rc = cut_with_vrms(tuned, defaults->cut.token_ms, error);
	if (rc < 0) {
		return rc;
	}
	print_comparison(defaults, tuned);
	return 0;
}

int vrms_demo_short_play(const struct vrms_lab_context *context, bool is_shared,
			 struct vrms_error *error)
{
	struct cluster *defaults VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*defaults));
	struct cluster *tuned VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*tuned));

	setvbuf(stdout, NULL, _IOLBF, 0);
	init_cluster(defaults, context, "-defaults", is_shared);
	init_cluster(tuned, context, "", is_shared);
	int rc = run_both_cuts(defaults, tuned, error);

	rc = vrms_demo_take_down(&defaults->run, rc, error);
	rc = vrms_demo_take_down(&tuned->run, rc, error);
	if (rc < 0) {
		return rc;
	}
	print_next_commands(&tuned->run.style, &context->place);
	return 0;
}
