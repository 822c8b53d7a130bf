/* convergence.h - decides when a live migration gets a longer downtime, and when it has stalled.
 *
 * A pass over the memory is futile if it leaves more than nine tenths of what the best pass before
 * it has left.  Each futile pass doubles the downtime, up to a limit.  This module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_MIGRATION_CONVERGENCE_H
#define VRMS_AGENTS_VM_MIGRATION_CONVERGENCE_H

#include "hypervisor/libvirt/hypervisor.h"

enum {
	VRMS_DOWNTIME_MS_FIRST = 300, /* QEMU's default, as "virsh migrate-getmaxdowntime" shows */
	VRMS_DOWNTIME_MS_MAX = 2000,
};

/* The caller sets the first two members and zeroes the others. */
struct vrms_convergence {
	int64_t downtime_ms;  /* the downtime that the guest should have now; 0 never grows */
	int futile_count_max; /* after so many futile passes in a row, no more help is to come */

	int futile_count;
	int64_t moved_ms;         /* when the remaining bytes last changed */
	int64_t gained_ms;        /* when the last pass ended that was not futile */
	uint64_t remaining_bytes; /* at the last step that had a number */
	uint64_t best_bytes;      /* what the best pass has left; 0 during the first pass */
	uint64_t pass;            /* libvirt's number of the present pass */
	uint64_t due_bytes;       /* the amount that has to be sent before another pass counts */
};

/* Takes in libvirt's numbers at `elapsed_ms` after the beginning of the migration.  `progress` is
 * NULL if libvirt has not answered.  Returns NULL, or a constant clause that says why the migration
 * has stalled.  A first pass that moves never stalls, however long it takes. */
const char *vrms_convergence_step(struct vrms_convergence *state,
				  const struct vrms_migration_progress *progress,
				  int64_t elapsed_ms);

#endif
