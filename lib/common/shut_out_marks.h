/* shut_out_marks.h - the marker files that record that this host has been fenced at the storage.
 *
 * vrmsd creates them, and the agents read them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_SHUT_OUT_MARKS_H
#define VRMS_COMMON_SHUT_OUT_MARKS_H

/* This file exists from the fence until the host has registered its key again.  The agent starts no
 * VM while it exists. */
#define VRMS_SHUT_OUT_MARK "/run/vrms/shut-out"

/* This file also exists while the host is separated from the others or one of its old QEMU
 * processes still runs.  The host is not unfenced while it exists. */
#define VRMS_SHUT_OUT_HOLD "/run/vrms/shut-out.hold"

#endif
