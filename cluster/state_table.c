/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state_table.h"

#include <fnmatch.h>
#include <stddef.h>

/* The parts follow the order of the places. */
const struct vrms_state_row *vrms_state_row_next(const struct vrms_state_row *row)
{
	if (row == NULL) {
		return vrms_state_cib_rows;
	}
	if (row[1].name != NULL) {
		return row + 1;
	}
	return row->place < VRMS_STATE_METADATA ? vrms_state_vm_rows
	       : row->place < VRMS_STATE_FILE   ? vrms_state_file_rows
						: NULL;
}

const struct vrms_state_row *vrms_state_row_find(enum vrms_state_place place, const char *name)
{
	VRMS_EACH_STATE_ROW (row) {
		if (row->place == place && name != NULL && fnmatch(row->name, name, 0) == 0) {
			return row;
		}
	}
	return NULL;
}
