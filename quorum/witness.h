/* witness.h - two child processes that look at the beat area and at corosync's membership.
 *
 * Storage that hangs puts its reader into a sleep that nothing ends, and an exit waits for
 * all threads of a process.  So the looking is done by children, which hold none of
 * the parent's standard files, die with it as soon as the kernel lets
 * them, and are never waited for.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WITNESS_H
#define VRMS_QUORUM_WITNESS_H

#include "common/cleanup.h"
#include "common/error.h"
#include "quorum/beat.h"
#include "quorum/fence_ring.h"
#include "quorum/judge.h"

struct vrms_witness_config {
	const char *device;    /* the beat area */
	const char *cluster;   /* NULL: any */
	const char *seen_path; /* of this node's daemon */
	const char *node;      /* the target's name */
	int64_t interval_ms;   /* between two looks */
	uint32_t self, other;  /* node ids whose slots are wanted, in spite of errors; 0: none */
};

struct vrms_witness; /* opaque */

/* Starts both children.  -errno when they cannot be started. */
VRMS_MUST_CHECK int vrms_witness_start(const struct vrms_witness_config *config,
				       struct vrms_witness **ret_witness, struct vrms_error *error);

/* Sends them away without waiting. */
void vrms_witness_free(struct vrms_witness *witness); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_witness *, vrms_witness_free);

/* The port for vrms_judge_run(); times are CLOCK_MONOTONIC. */
struct vrms_witnesses vrms_witness_port(struct vrms_witness *witness);

struct vrms_witness_slot {
	struct vrms_beat beat; /* all zero: it has none */
	int64_t unchanged_ms;  /* as this node's vrmsd has seen it; -1: not known */
};

/* What matters between two hosts, as far as it has been listened to. */
struct vrms_witness_pair {
	bool is_known; /* ring and other; or they never will be */
	struct vrms_fence_ring ring;
	uint32_t other; /* the target's node id */
	bool was_out;
	uint64_t read_count;
	int64_t read_ms;                   /* when the last read began */
	struct vrms_witness_slot slots[2]; /* of config.self and config.other */
};
const struct vrms_witness_pair *vrms_witness_pair(const struct vrms_witness *witness);

/* Asks a question in such a child.  False also when there is no answer in time. */
bool vrms_witness_ask(bool (*question)(const void *context), const void *context, int timeout_ms);

/* Why the area could not be read, after an UNREADABLE; "" when it is not known. */
const char *vrms_witness_trouble(const struct vrms_witness *witness);

#endif
