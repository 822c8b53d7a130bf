/* san_watch.h - carries out fence_vrms_scsi's action "watch".  vrmsd runs it to learn from the
 * storage itself that this host has been fenced.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_WATCH_H
#define VRMS_AGENTS_SAN_SAN_WATCH_H

#include "agents/san/san_settings.h"

/* Polls the keys of the deciding LUN over a session that stays open, and changes nothing.
 *
 * It prints a line whenever the state of san->node's key changes (san/key_watch.h).  The line has
 * "in", "unknown", "maybe" or "out", followed by "target/lun" and the identifier, if known, of each
 * LUN.
 * Returns -EPIPE when nobody reads the lines any more. */
VRMS_MUST_CHECK int vrms_san_watch(const struct vrms_san *san, struct vrms_error *error);

#endif
