/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/scenario/rows.h"

#include <errno.h>

int vrms_sim_rows_read(struct vrms_sim_scenario *scenario, struct vrms_csv_table *table,
		       const struct vrms_sim_trace_options *options, vrms_sim_row_reader *read,
		       void *context, struct vrms_error *error)
{
	int found;

	while ((found = vrms_csv_table_next(table, error)) != 0) {
		int rc = found < 0 ? found : read(context, table, error);

		if (rc < 0 && (rc == -ENOSPC || !options->skip_bad)) {
			return vrms_csv_table_fail(table, options->path, rc, error);
		}
		scenario->skipped_lines += rc < 0 ? 1 : 0;
	}
	return 0;
}
