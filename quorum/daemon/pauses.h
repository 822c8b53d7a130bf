/* pauses.h - remembers how long this host has stalled in the past weeks.
 *
 * The tuner keeps the token long enough for such pauses, and it must know them after a restart too.
 * They are stored in a small journal beside the flight recorder.  A pause is stored if it lasts at
 * least 200 ms and is the longest of its day so far.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_PAUSES_H
#define VRMS_QUORUM_DAEMON_PAUSES_H

#include <stdbool.h>
#include <stdint.h>

struct vrms_pauses; /* opaque */

/* Reads the stored pauses and calls take() for each, the oldest first.  age_ms says how long ago
 * the pause was.  `journal` is the path of the flight recorder.
 *
 * Returns NULL only without memory.  A missing or damaged file counts as empty.
 */
struct vrms_pauses *vrms_pauses_open(const char *journal, const char *node,
				     void (*take)(void *context, int64_t age_ms, uint32_t us),
				     void *context);
void vrms_pauses_free(struct vrms_pauses *pauses); /* accepts NULL */

/* Stores a pause if it is long enough.  It does not wait for the disk. */
void vrms_pauses_note(struct vrms_pauses *pauses, uint32_t us);

/* Returns true if this host is itself a VM, as the flag "hypervisor" in /proc/cpuinfo shows. */
bool vrms_pauses_is_virtual(void);

#endif
