/* array.h - runs a proxy in front of the lab's tgtd, which makes that target behave like the
 * controller of a real disk array.
 *
 * tgt alone always answers at once, refuses APTPL (reservations that survive a power loss), and
 * keeps the keys only in memory.  The controller forwards the iSCSI traffic and changes single
 * responses.  When the array loses its power, the controller ends but tgtd keeps running, and so
 * plays the array's flash memory.  The keys and the reservation conflicts always come from tgt
 * itself.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_ARRAY_H
#define VRMS_LAB_NODE_ARRAY_H

#include <stdatomic.h>

#include "lab/node/iscsi.h"

enum {
	VRMS_LAB_ARRAY_PORTALS = 2,
	VRMS_LAB_ARRAY_PORT = 3260, /* of the first portal; the second has the next port */
	VRMS_LAB_TGT_PORT = 3269
};

enum vrms_lab_array_state {
	VRMS_LAB_ARRAY_NORMAL,
	VRMS_LAB_ARRAY_BUSY,
	VRMS_LAB_ARRAY_SILENT,
	VRMS_LAB_ARRAY_CHANGING,
	VRMS_LAB_ARRAY_STANDBY, /* only the first portal is in standby */
	VRMS_LAB_ARRAY_FULL,
	VRMS_LAB_ARRAY_UNSAVED,
};

/* The state of the array.  The controller and the commands share it by mapping one file. */
struct vrms_lab_array {
	atomic_int state;
	struct vrms_lab_array_lun {
		atomic_bool is_persistent; /* APTPL of the last REGISTER */
		atomic_bool has_base;
		atomic_uint base; /* tgt's generation at power-on */
	} luns[VRMS_LAB_LUNS + 1];
};

/* Maps the state until the process ends.  Errors: -errno of open(2) and mmap(2). */
VRMS_MUST_CHECK int vrms_lab_array_map(const struct vrms_lab *lab,
				       struct vrms_lab_array **ret_array, struct vrms_error *error);

/* Serves both portals, and writes a byte to `ready` once it listens.  Returns only after an error,
 * with -errno. */
int vrms_lab_array_serve(struct vrms_lab_array *array, int ready);

#endif
