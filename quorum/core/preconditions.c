/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/preconditions.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* The time-out needs this reserve for the agent's start and for Pacemaker's own steps. */
enum { TIMEOUT_SPARE_MS = 10000 };

#define LINE(name, line)   line,
#define REASON(name, line) VRMS_REASON_PATIENCE_##name,
static const char *const lines[] = {VRMS_PRECONDITIONS(LINE)};
static const enum vrms_reason reasons[] = {VRMS_PRECONDITIONS(REASON)};

static unsigned unless(bool holds, enum vrms_precondition condition)
{
	return holds ? 0 : 1U << condition;
}

unsigned vrms_preconditions_missing(const struct vrms_preconditions_facts *facts)
{
	const struct vrms_preconditions_cluster *cluster = &facts->cluster;
	unsigned missing = unless(facts->beats, VRMS_PRECONDITION_BEATS);

	if (!cluster->is_known) {
		return missing | 1U << VRMS_PRECONDITION_CIB;
	}
	missing |= unless(cluster->freezes, VRMS_PRECONDITION_POLICY);
	missing |= unless(!cluster->moves_connections, VRMS_PRECONDITION_CONNECTIONS);
	if (!cluster->asks_first) {
		return missing | 1U << VRMS_PRECONDITION_VERDICT;
	}
	/* If the grace is still too short, the time-out must fit the grace that will be advised. */
	int64_t grace_ms = MAX(cluster->grace_ms, facts->detection_ms);

	missing |= unless(cluster->grace_ms >= facts->detection_ms, VRMS_PRECONDITION_GRACE);
	return missing | unless(cluster->timeout_ms >= grace_ms + TIMEOUT_SPARE_MS,
				VRMS_PRECONDITION_TIMEOUT);
}

enum vrms_reason vrms_preconditions_evaluate(const struct vrms_preconditions_facts *facts)
{
	unsigned missing = facts->host_count == 1 ? 0 : vrms_preconditions_missing(facts);

	return missing == 0 ? VRMS_REASON_NONE : reasons[__builtin_ctz(missing)];
}

enum vrms_reason vrms_precondition_reason(enum vrms_precondition condition)
{
	return (unsigned)condition < VRMS_PRECONDITION_COUNT ? reasons[condition]
							     : VRMS_REASON_NONE;
}

void vrms_precondition_advise(enum vrms_precondition condition,
			      const struct vrms_preconditions_facts *facts, char *text,
			      size_t bytes)
{
	assert((unsigned)condition < VRMS_PRECONDITION_COUNT);
	int64_t grace_ms = MAX(facts->cluster.grace_ms, facts->detection_ms);
	int64_t wanted_ms = condition == VRMS_PRECONDITION_TIMEOUT ? grace_ms + TIMEOUT_SPARE_MS
								   : facts->detection_ms;
	const char *gap = strstr(lines[condition], "@s");

	if (gap == NULL) {
		snprintf(text, bytes, "%s", lines[condition]);
		return;
	}
	snprintf(text, bytes, "%.*s%lld%s", (int)(gap - lines[condition]), lines[condition],
		 (long long)((wanted_ms + 999) / 1000), gap + strlen("@"));
}
