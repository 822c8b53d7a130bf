/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/shut_out.h"

enum vrms_shut_out_word vrms_shut_out_judge(struct vrms_shut_out *watch,
					    const struct vrms_pr_view *view)
{
	bool has_witness = vrms_pr_view_has(view, watch->witness_key);

	if (vrms_pr_view_has(view, watch->key)) {
		watch->had_key = true;
		watch->had_witness = watch->had_witness || has_witness;
		watch->has_gap = false;
		watch->generation = view->generation;
		return VRMS_SHUT_OUT_IN;
	}
	if (!watch->had_key || !vrms_pr_view_shuts_out(view)) {
		watch->has_gap = true;
		return VRMS_SHUT_OUT_UNKNOWN;
	}
	if (has_witness) {
		return VRMS_SHUT_OUT_OUT;
	}
	watch->has_gap = watch->has_gap || view->generation <= watch->generation;
	if (watch->has_gap) {
		return VRMS_SHUT_OUT_MAYBE;
	}
	/* No fence takes a witness key: this host has given its keys back. */
	watch->had_key = !watch->had_witness;
	return watch->had_key ? VRMS_SHUT_OUT_OUT : VRMS_SHUT_OUT_UNKNOWN;
}
