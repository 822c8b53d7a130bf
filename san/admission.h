/* admission.h - a host's key is not on a LUN: was the host fenced, or has the array forgotten?
 *
 * Pure.  The generation of READ KEYS cannot tell: it begins at zero after every power-on, also when
 * the keys were kept (SPC-4, READ KEYS).  The witness key can (keys.h).  An array that forgets also
 * forgets its fences, so the cluster has the last word.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_ADMISSION_H
#define VRMS_SAN_ADMISSION_H

#include "san/keys.h"

/* What the host remembers of one LUN since it was booted. */
enum vrms_san_mark {
	VRMS_SAN_MARK_NONE,
	VRMS_SAN_MARK_LEFT,           /* it has removed its key itself */
	VRMS_SAN_MARK_IN,             /* it had its key, and no witness key */
	VRMS_SAN_MARK_IN_WITH_MARKER, /* it had both */
	VRMS_SAN_MARK_OUT,            /* it has seen that it was fenced */
};

/* What the cluster says of the host. */
enum vrms_san_fence_status {
	VRMS_SAN_STATUS_UNKNOWN, /* not asked, no quorum, a fence is pending, or no answer */
	VRMS_SAN_STATUS_NOT_FENCED,
	VRMS_SAN_STATUS_FENCED,
	VRMS_SAN_STATUS_NO_CLUSTER, /* there is no cluster to ask */
};

/* In rising order: of several LUNs the highest counts. */
enum vrms_san_admission {
	VRMS_SAN_ADMITTED,
	VRMS_SAN_NEW,       /* it has lost no key */
	VRMS_SAN_FORGOTTEN, /* it may register again, and its guests go on */
	VRMS_SAN_UNCERTAIN, /* it stays out for now */
	VRMS_SAN_FENCED,    /* it stays out until it is unfenced or rebooted */
};

/* The verdict on one LUN.  A better standing than DOUBT changes no verdict but UNCERTAIN. */
enum vrms_san_admission vrms_san_admission_of(const struct vrms_san_node *node,
					      const struct vrms_pr_view *view,
					      enum vrms_san_mark mark,
					      enum vrms_san_fence_status fence_status);

#endif
