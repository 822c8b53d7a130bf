/* cut_power.c - cuts the power of a lab's node and times the fail-over by the other nodes' logs.
 *
 * usage: cut_power LAB NODE[,NODE...] RESOURCE...
 *
 * It ends when the first node is fenced and every named resource has started again.  Then it prints
 * one JSON object for each event of lab/demo/timeline.h, with the milliseconds since the cut.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/fork.h"
#include "lab/node/lab.h"
#include "lab/node/tail.h"
#include "lab/demo/timeline.h"

enum { TIMEOUT_MS = 90000, POLL_MS = 250 };

static const char *const log_names[] = {"corosync", "pacemaker"};

struct logs {
	struct vrms_lab_tail tails[VRMS_LAB_NODES_MAX * VRMS_COUNT_OF(log_names)];
	size_t count;
};

static int open_logs(const struct vrms_lab *lab, struct logs *logs, struct vrms_error *error)
{
	for (int node = 0; node < vrms_lab_ring_count(lab); node++) {
		for (size_t i = 0; i < VRMS_COUNT_OF(log_names); i++) {
			int rc = vrms_lab_tail_open(vrms_lab_node_log_path(lab, node, log_names[i]),
						    &logs->tails[logs->count++], error);

			if (rc < 0) {
				return rc;
			}
		}
	}
	return 0;
}

static bool is_over(const struct vrms_timeline *timeline, char **resources)
{
	for (; *resources != NULL; resources++) {
		if (vrms_timeline_find(timeline, VRMS_TIMELINE_VM_STARTED, *resources) == NULL) {
			return false;
		}
	}
	return vrms_timeline_find(timeline, VRMS_TIMELINE_FENCED, NULL) != NULL;
}

static int follow(struct logs *logs, struct vrms_timeline *timeline, char **resources,
		  struct vrms_error *error)
{
	for (int waited_ms = 0; waited_ms < TIMEOUT_MS; waited_ms += POLL_MS) {
		/* One more round, since a log that was read earlier may have got a line since. */
		bool is_last = is_over(timeline, resources);

		for (size_t i = 0; i < logs->count; i++) {
			const char *line;

			while ((line = vrms_lab_tail_next(&logs->tails[i])) != NULL) {
				vrms_timeline_read(timeline, line);
			}
		}
		if (is_last) {
			return 0;
		}
		vrms_clock_sleep_ms(vrms_clock_system(), POLL_MS);
	}
	return vrms_error_set(error, -ETIMEDOUT, "the fail-over has not ended after %d s",
			      TIMEOUT_MS / 1000);
}

/* Cuts the power of each of these nodes, side by side. */
static int power_off(struct vrms_lab *lab, const char *node, char *others, struct vrms_error *error)
{
	pid_t child = others != NULL ? vrms_fork(0, NULL, error) : 0;
	int index;

	if (others != NULL && child == 0) {
		node = strsep(&others, ",");
		_exit(power_off(lab, node, others, error) < 0);
	}
	int rc = child < 0 ? child : vrms_lab_node_index(lab, node, &index, error);

	rc = rc < 0 ? rc : vrms_lab_power(lab, index, VRMS_LAB_POWER_OFF, NULL, error);
	if (child > 0 && vrms_fork_wait(child, VRMS_FORK_NO_LIMIT) != 0 && rc == 0) {
		return vrms_error_set(error, -EIO, "one of %s is not off", others);
	}
	return rc;
}

static int cut(struct vrms_lab *lab, char *nodes, struct vrms_timeline *timeline,
	       struct vrms_error *error)
{
	struct timespec now;
	struct tm local;
	const char *node = strsep(&nodes, ",");

	clock_gettime(CLOCK_REALTIME, &now);
	localtime_r(&now.tv_sec, &local);
	vrms_timeline_init(timeline, &local, (int)(now.tv_nsec / 1000000), node);
	return power_off(lab, node, nodes, error);
}

int main(int argc, char **argv)
{
	static struct vrms_timeline timeline;
	static struct logs logs;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct vrms_error error;

	if (argc < 3) {
		fputs("usage: cut_power LAB NODE[,NODE...] RESOURCE...\n", stderr);
		return 2;
	}
	if (vrms_lab_open(&(struct vrms_lab_place){.name = argv[1]}, &lab, &error) < 0 ||
	    open_logs(lab, &logs, &error) < 0 || cut(lab, argv[2], &timeline, &error) < 0 ||
	    follow(&logs, &timeline, argv + 3, &error) < 0) {
		fprintf(stderr, "cut_power: %s\n", error.text);
		return 1;
	}
	for (size_t i = 0; i < timeline.count; i++) {
		const struct vrms_timeline_event *event = &timeline.events[i];

		printf("{\"event\": \"%s\", \"subject\": \"%s\", \"node\": \"%s\", \"ms\": %" PRId64
		       "}\n",
		       vrms_timeline_kind_word(event->kind), event->subject, event->node,
		       event->after_ms);
	}
	return 0;
}
