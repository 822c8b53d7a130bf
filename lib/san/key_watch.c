/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/key_watch.h"

enum vrms_key_state vrms_key_watch_update(struct vrms_key_watch *watch,
					  const struct vrms_pr_view *view)
{
	bool has_marker = vrms_pr_view_has(view, watch->marker_key);

	if (vrms_pr_view_has(view, watch->key)) {
		watch->had_key = true;
		watch->had_marker = watch->had_marker || has_marker;
		watch->has_gap = false;
		watch->generation = view->generation;
		return VRMS_KEY_REGISTERED;
	}
	if (!watch->had_key || !vrms_pr_view_shuts_out(view)) {
		watch->has_gap = true;
		return VRMS_KEY_UNKNOWN;
	}
	if (has_marker) {
		return VRMS_KEY_FENCED;
	}
	watch->has_gap = watch->has_gap || view->generation <= watch->generation;
	if (watch->has_gap) {
		return VRMS_KEY_MAYBE_FENCED;
	}
	/* No fence removes a marker key.  If that is gone too, this host has removed its keys
	 * itself. */
	watch->had_key = !watch->had_marker;
	return watch->had_key ? VRMS_KEY_FENCED : VRMS_KEY_UNKNOWN;
}
