/* pauses.h - how long this host stood still in the past weeks, kept over restarts.
 *
 * A small journal beside the flight recorder, of pauses of 200 ms and more, each longer than the
 * day's before it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_PAUSES_H
#define VRMS_QUORUM_DAEMON_PAUSES_H

#include <stdbool.h>
#include <stdint.h>

struct vrms_pauses; /* opaque */

/* Reads what is remembered and calls take() for each, oldest first.
 *
 * journal: the flight recorder's path; age_ms: how long ago the pause was.
 * NULL only when out of memory: a file that is not there or damaged holds no pauses.
 */
struct vrms_pauses *vrms_pauses_open(const char *journal, const char *node,
				     void (*take)(void *context, int64_t age_ms, uint32_t us),
				     void *context);
void vrms_pauses_free(struct vrms_pauses *pauses); /* accepts NULL */

/* Writes a pause down when it is worth it; waits for no disk. */
void vrms_pauses_note(struct vrms_pauses *pauses, uint32_t us);

/* Is this host a virtual machine?  Source: the kernel's flag "hypervisor" in /proc/cpuinfo. */
bool vrms_pauses_is_virtual(void);

#endif
