/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/admission.h"

enum vrms_san_admission vrms_san_admission_of(const struct vrms_san_node *node,
					      const struct vrms_pr_view *view,
					      enum vrms_san_mark mark,
					      enum vrms_san_standing standing)
{
	if (vrms_pr_view_has(view, node->key)) {
		return VRMS_SAN_ADMITTED;
	}
	if (mark == VRMS_SAN_MARK_NONE ||
	    (mark == VRMS_SAN_MARK_LEFT && !vrms_pr_view_has(view, node->witness_key))) {
		return VRMS_SAN_NEW;
	}
	if (mark == VRMS_SAN_MARK_OUT || standing == VRMS_SAN_STANDING_FENCED ||
	    vrms_pr_view_has(view, node->witness_key) ||
	    (mark == VRMS_SAN_MARK_IN && view->is_reserved)) {
		return VRMS_SAN_FENCED;
	}
	if (standing == VRMS_SAN_STANDING_ALONE) {
		return view->is_reserved && view->is_persistent ? VRMS_SAN_FENCED
								: VRMS_SAN_FORGOTTEN;
	}
	return standing == VRMS_SAN_STANDING_GOOD ? VRMS_SAN_FORGOTTEN : VRMS_SAN_UNCERTAIN;
}
