/* refusal.h - a refusal of the second opinion holds for the later levels of the same fence.
 *
 * Pacemaker takes it for a failure and goes on with the next level, whose second opinion would find
 * the target a member from the start and let it be fenced.  The note is a file of this host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_REFUSAL_H
#define VRMS_QUORUM_REFUSAL_H

#include <stdbool.h>

/* beside: a path, to which the note's own name is added.  level_count: so many levels may follow.
 */
void vrms_refusal_note(const char *beside, const char *target, int level_count);

/* Was this target's fence refused a moment ago?  Uses one level up. */
bool vrms_refusal_take(const char *beside, const char *target);

#endif
