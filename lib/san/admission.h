/* admission.h - decides whether a host whose key is missing from a LUN was fenced, or whether the
 * array has lost the key.  Only in the second case may the host register again by itself.
 *
 * The generation in the answer to READ KEYS cannot show the difference, because it begins at zero
 * after every power-on, even if the keys were kept (SPC-4, READ KEYS).  The marker key can, because
 * no fence removes it (keys.h).  But an array that loses its keys also loses the traces of a fence,
 * so the cluster's fencing history has to confirm the result.  The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_ADMISSION_H
#define VRMS_SAN_ADMISSION_H

#include "san/keys.h"

/* A mark is the host's record of its keys on one LUN since the last boot. */
enum vrms_san_mark {
	VRMS_SAN_MARK_NONE,
	VRMS_SAN_MARK_LEFT,           /* the host has removed its key itself */
	VRMS_SAN_MARK_IN,             /* the host had its key, but no marker key */
	VRMS_SAN_MARK_IN_WITH_MARKER, /* the host had both keys */
	VRMS_SAN_MARK_OUT,            /* the host has seen that it was fenced */
};

/* The cluster's answer to the question whether it has fenced the host. */
enum vrms_san_fence_status {
	/* The cluster was not asked or does not answer, has no quorum, or has a fence pending. */
	VRMS_SAN_STATUS_UNKNOWN,
	VRMS_SAN_STATUS_NOT_FENCED,
	VRMS_SAN_STATUS_FENCED,
	VRMS_SAN_STATUS_NO_CLUSTER, /* there is no cluster to ask */
};

/* The values rise in severity.  With several LUNs the highest one counts. */
enum vrms_san_admission {
	VRMS_SAN_ADMITTED,
	VRMS_SAN_NEW,       /* the host had no key to lose */
	VRMS_SAN_FORGOTTEN, /* the host may register again, and its guests go on */
	VRMS_SAN_UNCERTAIN, /* the host must not register for now */
	VRMS_SAN_FENCED,    /* the host must not register until it is unfenced or rebooted */
};

/* Decides for one LUN.  A fence status other than UNKNOWN changes only a result that would
 * otherwise be UNCERTAIN. */
enum vrms_san_admission vrms_san_admission_of(const struct vrms_san_node *node,
					      const struct vrms_pr_view *view,
					      enum vrms_san_mark mark,
					      enum vrms_san_fence_status fence_status);

#endif
