/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms san init, show, free, upgrade, assign: the area that the nodes beat in. */
#include <corosync/cmap.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/command.h"
#include "cli/base/task.h"
#include "cli/hosts/arguments.h"
#include "cli/volume/writer.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/divert.h"
#include "common/format.h"
#include "common/nodelist.h"
#include "common/printable.h"
#include "quorum/beat/beat_readers.h"
#include "quorum/beat/beat_remote.h"

enum { SILENT_INTERVALS = 10 }; /* before a slot is freed */
enum { ALL_SLOTS = VRMS_BEAT_SLOTS + VRMS_BEAT_REMOTE_SLOTS };

struct settings {
	struct vrms_task_options common;
	const char *cluster;
	bool force;
};

/* All slots of an area, by their numbers. */
struct slots {
	struct vrms_beat_area_view ring;
	struct vrms_beat_remotes remotes;
};

static int read_slots(struct vrms_beat_area *san, struct slots *slots, struct vrms_error *error)
{
	int rc = vrms_beat_area_read(san, &slots->ring, error);

	return rc < 0 ? rc : vrms_beat_area_read_remotes(san, &slots->remotes, error);
}

static enum vrms_slot_state state_of(const struct slots *slots, unsigned slot)
{
	return slot < VRMS_BEAT_SLOTS ? slots->ring.states[slot]
	       : slot - VRMS_BEAT_SLOTS < slots->remotes.count
		   ? slots->remotes.states[slot - VRMS_BEAT_SLOTS]
		   : VRMS_SLOT_FREE;
}

static const struct vrms_beat *beat_of(const struct slots *slots, unsigned slot)
{
	return slot < VRMS_BEAT_SLOTS ? &slots->ring.beats[slot]
				      : &slots->remotes.beats[slot - VRMS_BEAT_SLOTS];
}

static const char *word_of(const struct vrms_beat *beat)
{
	return beat->state == VRMS_BEAT_ASSIGNED  ? "assigned"
	       : beat->state == VRMS_BEAT_STOPPED ? "stopped"
						  : "beating";
}

/* totem.cluster_name; NULL: corosync does not run, or has none.  The caller frees it. */
static char *find_cluster_name(void)
{
	cmap_handle_t cmap;
	char *name = NULL;

	if (cmap_initialize(&cmap) != CS_OK) {
		return NULL;
	}
	if (cmap_get_string(cmap, "totem.cluster_name", &name) != CS_OK) {
		name = NULL;
	}
	cmap_finalize(cmap);
	return name;
}

static int init(const char *device, const char *cluster, bool force, struct vrms_error *error)
{
	char *found VRMS_CLEANUP(vrms_freep) = cluster == NULL ? find_cluster_name() : NULL;

	cluster = cluster != NULL ? cluster : found;
	if (cluster == NULL || cluster[0] == '\0') {
		return vrms_error_set(error, -ENOENT,
				      "Corosync reports no cluster name here: give --cluster");
	}
	int rc = vrms_beat_area_init(device, cluster, force, error);

	if (rc == 0) {
		printf("%s: an empty heartbeat area of the cluster \"%s\"\n", device, cluster);
	}
	return rc;
}

static void print_slot(const struct slots *slots, unsigned slot)
{
	const struct vrms_beat *beat = beat_of(slots, slot);

	switch (state_of(slots, slot)) {
	case VRMS_SLOT_FREE:
		break;
	case VRMS_SLOT_FOREIGN:
		printf("%4u  of another area\n", slot);
		break;
	case VRMS_SLOT_BROKEN:
		printf("%4u  broken\n", slot);
		break;
	case VRMS_SLOT_VALID:
		printf("%4u  %s \"%s\": %s", slot,
		       beat->is_remote ? "remote host"
				       : vrms_format("node %" PRIu32, beat->node_id).text,
		       vrms_printable(beat->name).text, word_of(beat));
		if (beat->state != VRMS_BEAT_ASSIGNED) {
			printf(", heartbeat %" PRIu64 ", every %" PRId64 " ms, last write %.1f ms",
			       beat->sequence, (int64_t)beat->interval_ms,
			       (double)beat->last_us / 1000);
		}
		putchar('\n');
		break;
	}
}

static json_t *encode_slot(const struct slots *slots, unsigned slot)
{
	const struct vrms_beat *beat = beat_of(slots, slot);

	if (state_of(slots, slot) != VRMS_SLOT_VALID) {
		return json_pack("{s:i, s:s}", "slot", slot, "state",
				 state_of(slots, slot) == VRMS_SLOT_FOREIGN ? "foreign" : "broken");
	}
	return json_pack("{s:i, s:s, s:I, s:o, s:I, s:I, s:I, s:b}", "slot", slot, "state",
			 word_of(beat), "id", (json_int_t)beat->node_id, "name",
			 vrms_json_message("%s", beat->name), "sequence",
			 (json_int_t)beat->sequence, "interval_ms", (json_int_t)beat->interval_ms,
			 "write_us", (json_int_t)beat->last_us, "remote", beat->is_remote);
}

static json_t *encode_area(const struct vrms_beat_header *header, const struct slots *slots)
{
	json_t *area =
	    json_pack("{s:o, s:i, s:I, s:[]}", "cluster", vrms_json_message("%s", header->cluster),
		      "version", (int)header->version, "read_us",
		      (json_int_t)slots->ring.latency_us, "slots");

	for (unsigned slot = 0; slot < ALL_SLOTS; slot++) {
		if (state_of(slots, slot) != VRMS_SLOT_FREE) {
			vrms_field_push(area, "slots", encode_slot(slots, slot));
		}
	}
	return area;
}

static int show(struct vrms_task *task)
{
	struct vrms_beat_area *san VRMS_CLEANUP(vrms_beat_area_freep) = NULL;
	struct slots *slots VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*slots));
	int rc = vrms_beat_area_open(task->args[1], NULL, false, &san, task->error);

	rc = rc < 0 ? rc : read_slots(san, slots, task->error);
	if (rc < 0) {
		return rc;
	}
	const struct vrms_beat_header *header = vrms_beat_area_header(san);

	if (task->options.json) {
		task->result = encode_area(header, slots);
		return 0;
	}
	printf("%s: heartbeat area of the cluster \"%s\", version %" PRIu32 ", read in %.1f ms\n",
	       task->args[1], header->cluster, header->version,
	       (double)slots->ring.latency_us / 1000);
	for (unsigned slot = 0; slot < ALL_SLOTS; slot++) {
		print_slot(slots, slot);
	}
	return 0;
}

/* Fills in the node ids of this host's corosync, with 0 for a gap.  Returns false if corosync does
 * not run.  Source: cmap_keys(7). */
static bool read_node_list(uint32_t ids[VRMS_BEAT_SLOTS])
{
	cmap_handle_t cmap;

	if (cmap_initialize(&cmap) != CS_OK) {
		return false;
	}
	for (unsigned i = 0; i < VRMS_BEAT_SLOTS; i++) {
		ids[i] = vrms_nodelist_id(cmap, i);
	}
	cmap_finalize(cmap);
	return true;
}

static bool is_configured(uint32_t node_id)
{
	uint32_t ids[VRMS_BEAT_SLOTS] = {0};
	bool is_there = false;

	read_node_list(ids);
	for (unsigned i = 0; i < VRMS_BEAT_SLOTS && !is_there; i++) {
		is_there = node_id != 0 && ids[i] == node_id;
	}
	return is_there;
}

/* The slot of a node, by its name or id; or a negative errno. */
static int find_node(const struct slots *slots, const char *node, struct vrms_error *error)
{
	int found = -ENOENT;

	for (unsigned slot = 0; slot < ALL_SLOTS; slot++) {
		const struct vrms_beat *beat = beat_of(slots, slot);

		if (state_of(slots, slot) != VRMS_SLOT_VALID ||
		    (strcasecmp(beat->name, node) != 0 &&
		     (beat->is_remote ||
		      strcmp(vrms_format("%" PRIu32, beat->node_id).text, node) != 0))) {
			continue;
		}
		if (found >= 0) {
			return vrms_error_set(error, -EINVAL,
					      "'%s' has more than one slot: give the node id",
					      node);
		}
		found = (int)slot;
	}
	return found >= 0 ? found : vrms_error_set(error, found, "'%s' has no slot", node);
}

static int free_slot(struct vrms_task *task, struct vrms_beat_area *san, struct slots *slots)
{
	const struct settings *settings = task->settings;
	const char *node = task->args[2];
	int found = find_node(slots, node, task->error);

	if (found < 0) {
		return found;
	}
	unsigned slot = (unsigned)found;
	const struct vrms_beat before = *beat_of(slots, slot);

	if (!settings->force && is_configured(before.node_id)) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "'%s' is still in corosync's nodelist; --force frees its slot "
		    "all the same",
		    node);
	}
	vrms_sleep_ms(SILENT_INTERVALS * before.interval_ms);
	int rc = read_slots(san, slots, task->error);

	if (rc == 0 && (state_of(slots, slot) != VRMS_SLOT_VALID ||
			beat_of(slots, slot)->sequence != before.sequence)) {
		return vrms_error_set(task->error, -EBUSY,
				      "'%s' still writes heartbeats: stop its vrmsd first", node);
	}
	rc = rc < 0 ? rc : vrms_beat_area_clear(san, slot, task->error);
	if (rc == 0) {
		printf("%s: slot %u of %s is free\n", task->args[1], slot,
		       before.is_remote ? node : vrms_format("node %" PRIu32, before.node_id).text);
	}
	return rc;
}

static bool is_unused(const struct vrms_beat_area_view *ring)
{
	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		if (ring->states[slot] != VRMS_SLOT_FREE) {
			return false;
		}
	}
	return true;
}

/* The lock keeps two hosts from changing the header at once.  An area in which no host of the ring
 * has written yet is being prepared, and needs no running cluster. */
static int lock_area(const struct slots *slots, struct vrms_task *task, struct vrms_writer *writer)
{
	int rc = is_unused(&slots->ring) ? 0 : vrms_writer_begin(writer, task);

	return rc != -ECONNREFUSED
		   ? rc
		   : vrms_error_set(
			 task->error, rc,
			 "vrmsd does not run here: run this on a running host of the ring");
}

/* Watches the ring's slots until every host has shown that it reads version 2. */
static int await_readers(struct vrms_beat_area *san, const struct slots *first, bool force,
			 struct vrms_error *error)
{
	struct vrms_beat_area_view now;
	struct vrms_beat_readers readers = {.first = &first->ring,
					    .now = &now,
					    .tolerates_absent = force};
	int64_t interval_ms = 1;
	int rc = -EAGAIN;

	if (!read_node_list(readers.ids) && !is_unused(&first->ring)) {
		return vrms_error_set(
		    error, -ENOTCONN,
		    "corosync does not run here: run this on a running host of the ring");
	}
	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		interval_ms = MAX(interval_ms, first->ring.beats[slot].interval_ms);
	}
	for (int tries = 0; rc == -EAGAIN && tries < SILENT_INTERVALS; tries++) {
		vrms_sleep_ms(3 * interval_ms);
		rc = vrms_beat_area_read(san, &now, error);
		rc = rc < 0 ? rc : vrms_beat_check_readers(&readers, error);
	}
	return rc;
}

static int upgrade(struct vrms_task *task, struct vrms_beat_area *san, struct slots *slots)
{
	const struct settings *settings = task->settings;
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	int rc = 0;

	if (vrms_beat_area_header(san)->version < VRMS_BEAT_VERSION) {
		rc = await_readers(san, slots, settings->force, task->error);
		rc = rc < 0 ? rc : lock_area(slots, task, &writer);
		rc = rc < 0 ? rc : vrms_beat_area_upgrade(san, task->error);
	}
	if (rc == 0) {
		printf("%s: the heartbeat area has version %d\n", task->args[1], VRMS_BEAT_VERSION);
	}
	return rc;
}

static int assign(struct vrms_task *task, struct vrms_beat_area *san, struct slots *slots)
{
	struct vrms_writer writer VRMS_CLEANUP(vrms_writer_done) = {0};
	int rc = 0;

	for (int i = 2; rc == 0 && i < task->arg_count; i++) {
		int slot = find_node(slots, task->args[i], NULL);

		rc = slot >= 0 && slot < VRMS_BEAT_SLOTS
			 ? vrms_error_set(task->error, -EEXIST,
					  "'%s' has slot %d as a host of the ring", task->args[i],
					  slot)
			 : vrms_arguments_check_host(task, task->args[i]);
	}
	rc = rc < 0 ? rc : lock_area(slots, task, &writer);
	for (int i = 2; rc == 0 && i < task->arg_count; i++) {
		unsigned slot;

		rc = vrms_beat_area_assign(san, task->args[i], &slot, task->error);
		if (rc == 0) {
			printf("%s: %s has slot %u\n", task->args[1], task->args[i], slot);
		}
	}
	return rc;
}

/* Runs any verb but "show". */
static int change(struct vrms_task *task)
{
	const struct settings *settings = task->settings;
	const char *verb = task->args[0];

	if (strcmp(verb, "init") == 0) {
		return init(task->args[1], settings->cluster, settings->force, task->error);
	}
	struct vrms_beat_area *san VRMS_CLEANUP(vrms_beat_area_freep) = NULL;
	struct slots *slots VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*slots));
	bool frees = strcmp(verb, "free") == 0;
	/* The lock and the node list are those of this host's cluster. */
	char *cluster VRMS_CLEANUP(vrms_freep) = frees ? NULL : find_cluster_name();
	int rc = vrms_beat_area_open(task->args[1], cluster, true, &san, task->error);

	rc = rc < 0 ? rc : read_slots(san, slots, task->error);
	if (rc < 0) {
		return rc;
	}
	return (frees                         ? free_slot
		: strcmp(verb, "assign") == 0 ? assign
					      : upgrade)(task, san, slots);
}

static int run_san(struct vrms_task *task)
{
	const char *verb = task->args[0];

	if (fnmatch("@(init|show|free|upgrade|assign)", verb, FNM_EXTMATCH) != 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "'%s' is not init, show, free, upgrade or assign", verb);
	}
	if (strcmp(verb, "assign") == 0 ? task->arg_count < 3
					: task->arg_count != (strcmp(verb, "free") == 0 ? 3 : 2)) {
		return vrms_error_set(task->error, -EINVAL,
				      "free takes DEVICE HOST; assign takes DEVICE HOST...; init, "
				      "show and upgrade take DEVICE");
	}
	if (strcmp(verb, "show") == 0) {
		return show(task);
	}
	int saved = vrms_divert_begin(task->options.json);
	int rc = change(task);

	vrms_divert_end(saved);
	return rc == 0 && task->options.json ? show(task) : rc;
}

const struct vrms_command *vrms_san_rows(void)
{
	static const struct vrms_param options[] = {
	    {.name = "cluster",
	     VRMS_STRING_IN(struct settings, cluster),
	     .value = "NAME",
	     .shortdesc = "with init, the name of the cluster, by default that of corosync.conf"},
	    {.name = "force",
	     VRMS_FLAG_IN(struct settings, force),
	     .shortdesc = "with init, overwrite the present content; with free, free the slot of a "
			  "host that is still in corosync.conf; with upgrade, go on although a "
			  "host writes no heartbeat"},
	    VRMS_OPTION_JSON_AS("print the area as JSON"),
	};
	static const struct vrms_command rows[] = {
	    {"san", "init|show|free|upgrade|assign DEVICE [HOST...]",
	     "manage the heartbeat area and its slots", VRMS_PLAIN_TASK(run_san),
	     .example = "vrms san show /dev/mapper/heartbeats",
	     VRMS_OPTIONS(options, struct settings)},
	    {NULL},
	};

	return rows;
}
