/* demo_run.h - what the files of the demo share about a run: one lab after the other, cut after
 * cut.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_DEMO_DEMO_RUN_H
#define VRMS_LAB_DEMO_DEMO_RUN_H

#include <jansson.h>

#include "lab/node/command_rows.h"
#include "lab/demo/demo.h"
#include "lab/demo/figures.h"
#include "lab/node/tail.h"

enum { VRMS_DEMO_SIZES_MAX = 4 };

struct vrms_demo_settings {
	/* Clusters, one after the other.  The first has the VMs; without any there is no libvirtd.
	 */
	int64_t node_counts[VRMS_DEMO_SIZES_MAX];
	int64_t cut_counts[VRMS_DEMO_SIZES_MAX]; /* in each setting */
	size_t size_count, cut_count_count;
	int64_t remote_count; /* beside the ring of each cluster */
	int64_t vm_count, token_ms;
	enum vrms_lab_agent agent;
	bool json, keep;
	bool is_shared; /* other labs run beside these */
	/* A short token counts when it has stayed for steady_ms, and is waited for until the
	 * monotonic time tuning_until_ms.  0 stands for the generous limits of a measurement. */
	int64_t steady_ms, tuning_until_ms;
};

/* A wait of which the user is reminded every few seconds. */
struct vrms_demo_waiting {
	const char *subject; /* NULL: there are no reminders, and all steps of progress are shown */
	int64_t began_ms, printed_ms;
};

struct vrms_demo_run {
	const struct vrms_lab_context *context;
	const struct vrms_demo_settings *settings;
	struct vrms_demo_style style;
	struct vrms_lab *lab;
	bool without_vrmsd;    /* for the next lab that is brought up */
	struct vrms_demo demo; /* the present cut */
	const char *node_names[VRMS_LAB_NODES_MAX];
	struct vrms_lab_tail tails[2 * VRMS_LAB_NODES_MAX];
	int tail_count;
	int64_t cut_ms;    /* monotonic */
	char progress[80]; /* shown last */
	struct vrms_demo_waiting waiting;
	json_t *stories; /* of all cuts; NULL: not wanted */
};

/* From now on a silence of a few seconds is broken by the line "Still waiting for SUBJECT". */
void vrms_demo_wait_for(struct vrms_demo_run *run, const char *subject);

/* Sleeps a little; -EINTR when the user wants to end it. */
VRMS_MUST_CHECK int vrms_demo_pause(struct vrms_demo_run *run, int64_t ms,
				    struct vrms_error *error);

/* Shows a line of progress unless it is the last one again. */
void vrms_demo_progress(void *run, const char *text);

/* A lab with its VMs, all of them running. */
VRMS_MUST_CHECK int vrms_demo_bring_up(struct vrms_demo_run *run, int node_count, int vm_count,
				       struct vrms_error *error);

/* Everything is on, and every VM runs: whatever was before. */
VRMS_MUST_CHECK int vrms_demo_settle(struct vrms_demo_run *run, struct vrms_error *error);

/* Sets node_before or node_after of each VM.  Returns how many run, or a negative errno. */
VRMS_MUST_CHECK int vrms_demo_locate(struct vrms_demo_run *run, bool after,
				     struct vrms_error *error);

/* The index of the DC; -1: there is none, or nobody says. */
int vrms_demo_find_dc(const struct vrms_demo_run *run);

/* Chooses a victim, cuts its power and watches until all is well again, or time is up.
 *
 * number: of the cut in its setting, from 1.
 */
VRMS_MUST_CHECK int vrms_demo_cut(struct vrms_demo_run *run, int number, struct vrms_error *error);

/* Begins the timeline of a cut of demo.victim, and follows the logs of the other nodes. */
VRMS_MUST_CHECK int vrms_demo_begin_timeline(struct vrms_demo_run *run, struct vrms_error *error);

/* Adds the new lines of those logs to the timeline. */
void vrms_demo_read_logs(struct vrms_demo_run *run);

/* The victim has power again and is back. */
VRMS_MUST_CHECK int vrms_demo_rejoin(struct vrms_demo_run *run, struct vrms_error *error);

/* Nothing of the lab stays, unless the settings keep it and it has vrmsd. */
VRMS_MUST_CHECK int vrms_demo_take_down(struct vrms_demo_run *run, int rc,
					struct vrms_error *error);

/* Switches vrmsd's tuning on every node, and waits for the token that it leads to.
 *
 * Off: until the configured token is in force everywhere.  On: until one shorter is, and has stayed
 * for some seconds; after a time limit it goes on with what there is.
 * With remote hosts it switches nothing, and waits only until vrmsd watches all of them.
 */
VRMS_MUST_CHECK int vrms_demo_tune(struct vrms_demo_run *run, enum vrms_figures_setting setting,
				   int64_t *ret_token_ms, struct vrms_error *error);

/* Plays the demo without options and prints it on stdout.  Returns -EIO when a VM has not come
 * back.  Its two labs are taken down in every case. */
VRMS_MUST_CHECK int vrms_demo_short_play(const struct vrms_lab_context *context, bool is_shared,
					 struct vrms_error *error);

/* Prints a time in seconds, or "never" for a negative one, at the right of `width` columns. */
void vrms_demo_print_seconds(FILE *out, int width, int64_t ms);

/* The figures of one cluster; side by side where there are both settings. */
void vrms_demo_show_figures(const struct vrms_demo_style *style,
			    const struct vrms_figures *figures);
void vrms_demo_show_cut(const struct vrms_demo_style *style, const struct vrms_figures *figures,
			const struct vrms_figures_cut *cut);
json_t *vrms_demo_json_figures(const struct vrms_figures *figures);

#endif
