/* claim.h - what one of two hosts says in its slot of the beat area about fencing the other.
 *
 * Pure.  vrmsd keeps the book and writes its claim with every beat; fence_vrms_verdict wishes for
 * changes and reads both slots (quorum/core/race.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_CLAIM_H
#define VRMS_QUORUM_CORE_CLAIM_H

#include <stdbool.h>
#include <stdint.h>

/* The numbers are on the disk. */
enum vrms_claim_state {
	VRMS_CLAIM_UNSUPPORTED, /* the writer knows nothing of claims */
	VRMS_CLAIM_NONE,
	VRMS_CLAIM_WANTS, /* to fence the other one; its order may be on its way */
	VRMS_CLAIM_FAILED,
	VRMS_CLAIM_DONE,
};

/* How much speaks for a host, the weightiest first. */
struct vrms_claim_rank {
	uint32_t broken_count; /* guests' networks that do not work */
	int32_t priority;      /* sum over the resources that run on it */
	uint32_t vm_count;
};

struct vrms_claim {
	enum vrms_claim_state state;
	uint32_t ticket;        /* of the last wish that was carried out */
	uint32_t failure_count; /* since both were in one ring */
	bool is_asked;          /* its second opinion is at work, and has not wished yet */
	struct vrms_claim_rank rank;
	uint64_t ring;              /* the last one that both were in */
	uint64_t boot, target_boot; /* digests: the writer's, and of whom it wants to fence */
};

struct vrms_claim_request {
	uint32_t ticket; /* another one for each change of mind */
	bool wants;
	bool is_fencing; /* the real device has its turn now */
	int64_t hold_ms; /* how long the claim stands if nothing more is heard */
	uint64_t target_boot;
};

struct vrms_claim_record {
	struct vrms_claim claim;
	bool is_fencing;
	int64_t until_ms; /* of WANTS */
};

void vrms_claim_take_request(struct vrms_claim_record *record,
			     const struct vrms_claim_request *request, int64_t now_ms);

/* Pacemaker says how a fence of the other host has ended. */
void vrms_claim_take_outcome(struct vrms_claim_record *record, bool is_fenced);

/* A few times a second.  ring: the one that both hosts are in; 0: they are apart. */
void vrms_claim_tick(struct vrms_claim_record *record, uint64_t ring, int64_t now_ms);

#endif
