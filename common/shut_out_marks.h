/* shut_out_marks.h - the files by which vrmsd tells the agents that the storage has fenced this
 * host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_SHUT_OUT_MARKS_H
#define VRMS_COMMON_SHUT_OUT_MARKS_H

/* From the fence until the host has its key again: no VM is started. */
#define VRMS_SHUT_OUT_MARK "/run/vrms/shut-out"

/* Beside it while the host is apart from the others, or an old QEMU lives: it is not let in. */
#define VRMS_SHUT_OUT_HOLD "/run/vrms/shut-out.hold"

#endif
