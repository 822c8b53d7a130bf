/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/admission.h"

enum vrms_san_admission vrms_san_admission_of(const struct vrms_san_node *node,
					      const struct vrms_pr_view *view,
					      enum vrms_san_mark mark,
					      enum vrms_san_fence_status fence_status)
{
	if (vrms_pr_view_has(view, node->key)) {
		return VRMS_SAN_ADMITTED;
	}
	if (mark == VRMS_SAN_MARK_NONE ||
	    (mark == VRMS_SAN_MARK_LEFT && !vrms_pr_view_has(view, node->marker_key))) {
		return VRMS_SAN_NEW;
	}
	if (mark == VRMS_SAN_MARK_OUT || fence_status == VRMS_SAN_STATUS_FENCED ||
	    vrms_pr_view_has(view, node->marker_key) ||
	    (mark == VRMS_SAN_MARK_IN && view->is_reserved)) {
		return VRMS_SAN_FENCED;
	}
	if (fence_status == VRMS_SAN_STATUS_NO_CLUSTER) {
		return view->is_reserved && view->is_persistent ? VRMS_SAN_FENCED
								: VRMS_SAN_FORGOTTEN;
	}
	return fence_status == VRMS_SAN_STATUS_NOT_FENCED ? VRMS_SAN_FORGOTTEN : VRMS_SAN_UNCERTAIN;
}
