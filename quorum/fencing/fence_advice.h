/* fence_advice.h - finds cluster settings that can prevent a fence, or let the wrong one of two
 * hosts win.
 *
 * "vrms doctor" and "vrms status" both show these findings.  vrms_failures(7) explains the reasons.
 * The module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_FENCE_ADVICE_H
#define VRMS_QUORUM_FENCING_FENCE_ADVICE_H

#include "pacemaker/cib.h"
#include "quorum/fencing/fence_ring.h"

/* One finding.  Its strings are valid only during the call of the callback. */
struct vrms_fence_advice {
	const char *id; /* its kind, such as "fence.cloned" */
	bool is_error;  /* otherwise it is a warning */
	const char *text, *fix;
};

typedef void vrms_fence_take_advice(void *context, const struct vrms_fence_advice *advice);

/* Calls take() for each finding.  `ring` comes from vrms_fence_ring_ask(). */
void vrms_fence_advise(const struct vrms_cib *cib, const struct vrms_fence_ring *ring,
		       vrms_fence_take_advice *take, void *context);

#endif
