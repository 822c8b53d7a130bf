/* chaos_rules.h - what must never be seen of a VM.
 *
 * Pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_CHAOS_RULES_H
#define VRMS_LAB_CHAOS_CHAOS_RULES_H

#include "lab/guest/guest.h"

/* One QEMU process. */
struct vrms_lab_copy {
	int node;
	uint64_t start_ticks;
	bool is_incoming; /* it was started as the target of a migration */
	bool is_paused;   /* libvirt holds its processors for a start or a migration */
	bool is_frozen;   /* by SIGSTOP */
};

enum { VRMS_LAB_FOR_EVER = INT32_MAX };

/* For how many milliseconds two processes of one VM may exist side by side.
 *
 * is_san_fenced: the storage fences first, and the end of the old process follows. */
int64_t vrms_lab_copies_allowed_ms(const struct vrms_lab_copy *one,
				   const struct vrms_lab_copy *other, bool is_san_fenced);

/* A guest's record only goes forward; where it goes back, an older copy has written. */
bool vrms_lab_has_two_writers(const struct vrms_guest_record *earlier,
			      const struct vrms_guest_record *later);

#endif
