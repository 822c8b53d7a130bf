/* fence_advice.h - settings of a cluster that keep a fence from happening, or let the wrong host
 * win.
 *
 * No I/O.  vrms_failures(7) has the reasons.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_FENCE_ADVICE_H
#define VRMS_QUORUM_FENCING_FENCE_ADVICE_H

#include "pacemaker/cib.h"
#include "quorum/fencing/fence_ring.h"

/* Borrowed for the call. */
struct vrms_fence_advice {
	const char *id; /* its kind, such as "fence.cloned" */
	bool is_error;  /* else a warning */
	const char *text, *mend;
};

typedef void vrms_fence_take_advice(void *context, const struct vrms_fence_advice *advice);

/* Calls take() for each finding.  ring: from vrms_fence_ring_ask(). */
void vrms_fence_advise(const struct vrms_cib *cib, const struct vrms_fence_ring *ring,
		       vrms_fence_take_advice *take, void *context);

#endif
