/* duelist.h - fence_vrms_verdict's part in quorum/duel.h: looks at both slots, wishes to vrmsd.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DUELIST_H
#define VRMS_QUORUM_DUELIST_H

#include "pacemaker/cib.h"
#include "quorum/witness.h"

struct vrms_duelist {
	struct vrms_witness_config sources;
	struct vrms_witness *witness; /* the judge's */
	const struct vrms_cib *cib;
	const char *line;     /* vrmsd's socket: quorum/verdict_line.h */
	int64_t silent_count; /* beat intervals */
};

/* After the judge's DONE: DONE at once unless both sides have quorum, else when this host may
 * shoot.
 *
 * reason: the judge's; replaced when the duel has another. */
enum vrms_verdict_answer vrms_duelist_run(const struct vrms_duelist *duelist,
					  enum vrms_reason *reason);

#endif
