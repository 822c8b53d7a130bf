/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/dc_watch.h"

#include <glib.h>

#include "common/clock.h"
#include "common/file.h"
#include "quorum/api/vm_message.h"

/* Pacemaker 2.1.5 logs each question, so they are rare. */
enum { ASK_MS = 4000, DELAY_MARGIN_MS = 1000 };

static void renew_mark(void)
{
	(void)!vrms_file_write(VRMS_UNSCHEDULED_MARK, "", 0, 0644, NULL);
}

static gboolean on_ask_time(void *context)
{
	struct vrms_dc_watch *watch = context;

	if (watch->is_waiting && *watch->controller != NULL) {
		(void)pcmk_controld_api_ping(*watch->controller, NULL);
	}
	watch->has_timer = watch->is_waiting;
	return watch->has_timer;
}

/* The mark comes at once, because a query of a CIB that is too large blocks vm-watch. */
void vrms_dc_watch_expect(struct vrms_dc_watch *watch)
{
	watch->changed_ms = vrms_now_ms();
	if (!watch->is_waiting) {
		watch->is_waiting = true;
		renew_mark();
	}
	if (!watch->has_timer) {
		watch->has_timer = true;
		g_timeout_add(ASK_MS, on_ask_time, watch);
	}
}

void vrms_dc_watch_take_cib(struct vrms_dc_watch *watch, const struct vrms_cib *cib)
{
	watch->delay_ms = vrms_cib_transition_delay_ms(cib);
	if (!watch->has_seen_dc && vrms_cib_controller(cib) >= 0) {
		watch->has_seen_dc = true;
		if (watch->is_waiting) {
			renew_mark();
		}
	}
}

/* The DC is still idle during transition-delay (abort_transition_graph() in controld_te_utils.c).
 */
void vrms_dc_watch_take_state(struct vrms_dc_watch *watch, const char *state)
{
	if (g_strcmp0(state, "S_IDLE") != 0 && g_strcmp0(state, "S_TRANSITION_ENGINE") != 0) {
		return;
	}
	if (watch->is_waiting &&
	    vrms_now_ms() - watch->changed_ms < watch->delay_ms + DELAY_MARGIN_MS) {
		renew_mark();
		return;
	}
	watch->is_waiting = false;
	(void)!vrms_file_remove(VRMS_UNSCHEDULED_MARK, NULL);
}
