/* array.h - the controller in front of the lab's tgtd, which makes it behave as arrays do.
 *
 * tgt answers at once, refuses APTPL, and keeps keys in its memory only.  The controller passes
 * iSCSI through and changes single answers.  When the array loses its power the controller ends and
 * tgtd lives on, as the array's flash memory.  Keys and refusals are always tgt's own.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_ARRAY_H
#define VRMS_LAB_NODE_ARRAY_H

#include <stdatomic.h>

#include "lab/node/iscsi.h"

enum {
	VRMS_LAB_ARRAY_PORTALS = 2,
	VRMS_LAB_ARRAY_PORT = 3260 /* and the next */,
	VRMS_LAB_TGT_PORT = 3269
};

enum vrms_lab_array_state {
	VRMS_LAB_ARRAY_NORMAL,
	VRMS_LAB_ARRAY_BUSY,
	VRMS_LAB_ARRAY_SILENT,
	VRMS_LAB_ARRAY_CHANGING,
	VRMS_LAB_ARRAY_STANDBY, /* the first portal */
	VRMS_LAB_ARRAY_FULL,
	VRMS_LAB_ARRAY_UNSAVED,
};

/* A file that the controller and the commands have mapped. */
struct vrms_lab_array {
	atomic_int state;
	struct vrms_lab_array_lun {
		atomic_bool is_persistent; /* APTPL of the last REGISTER */
		atomic_bool has_base;
		atomic_uint base; /* tgt's generation at power-on */
	} luns[VRMS_LAB_LUNS + 1];
};

/* Maps it until the process ends.  Errors: -errno of open(2) and mmap(2). */
VRMS_MUST_CHECK int vrms_lab_array_map(const struct vrms_lab *lab,
				       struct vrms_lab_array **ret_array, struct vrms_error *error);

/* Serves both portals, and writes a byte to `ready` once it listens.  Returns -errno, or never. */
int vrms_lab_array_serve(struct vrms_lab_array *array, int ready);

#endif
