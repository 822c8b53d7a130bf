/* san_watch.h - fence_vrms_scsi's action "watch": vrmsd's eye on this host's key.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_WATCH_H
#define VRMS_AGENTS_SAN_SAN_WATCH_H

#include "agents/san/san_settings.h"

/* Reads the keys of the LUN that decides, over a session that stays open, and changes nothing.
 *
 * Prints a line whenever the judgement about san->node changes (san/key_watch.h): "in", "unknown",
 * "maybe" or "out", and behind it "target/lun" and the known identifiers of all LUNs.
 * Returns -EPIPE when nobody reads that any more.
 */
VRMS_MUST_CHECK int vrms_san_watch(const struct vrms_san *san, struct vrms_error *error);

#endif
