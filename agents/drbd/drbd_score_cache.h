/* drbd_score_cache.h - what one action leaves for the next: the promotion score that Pacemaker was
 * told last, so that it is not told the same at every monitor, and the peers that were left behind.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_DRBD_DRBD_SCORE_CACHE_H
#define VRMS_AGENTS_DRBD_DRBD_SCORE_CACHE_H

#include <stdbool.h>

#include "agents/drbd/drbd_state.h"
#include "common/error.h"

/* True when it was told this score within the last minute: it may forget, too. */
bool vrms_drbd_was_told(const char *instance, int score);

/* Remembers it; a negative score forgets.  The file is in HA_RSCTMP.  -errno of writing. */
int vrms_drbd_remember_told(const char *instance, int score, struct vrms_error *error);

/* Sets state->left_behind from the look before and from this one, and keeps it for the next.  What
 * cannot be kept is forgotten: the safe side. */
void vrms_drbd_recall_left_behind(const char *instance, struct vrms_drbd_resource *state);

/* For when another node may have been Primary since the last look. */
void vrms_drbd_forget_left_behind(const char *instance);

#endif
