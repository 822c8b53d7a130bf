/* qemu_watch.h - runs the thread of vm-watch that asks each QEMU for a sign of life.
 *
 * libvirt reports the state of a domain from its own memory, so a frozen QEMU counts as running.
 * But it also tells for how long a question has been unanswered.  This thread only provides that
 * question.  The agent's monitor judges the silence (agents/vm/guest/frozen.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_QEMU_WATCH_H
#define VRMS_QUORUM_WATCH_QEMU_WATCH_H

#include "common/error.h"

/* Starts the thread, which keeps VRMS_VM_SILENT_MARK up to date until the process ends.  `uri` must
 * stay valid as long.  Returns the result of vrms_thread_start(). */
VRMS_MUST_CHECK int vrms_qemu_watch_start(const char *uri, struct vrms_error *error);

#endif
