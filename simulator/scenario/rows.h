/* rows.h - passes each row of a CSV table to a reader.  The readers of failure traces and of load
 * traces share it, so that both report a broken row with its line or, with --skip-bad, count it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_SCENARIO_ROWS_H
#define VRMS_SIMULATOR_SCENARIO_ROWS_H

#include "simulator/scenario/csv_table.h"
#include "simulator/scenario/reader.h"

/* Reads the current row.  Returns 0, or an error whose text does not yet name the file and the
 * line. */
typedef int vrms_sim_row_reader(void *context, struct vrms_csv_table *table,
				struct vrms_error *error);

/* Reads all rows.  With options->skip_bad, broken ones are counted in scenario->skipped_lines. */
VRMS_MUST_CHECK int vrms_sim_rows_read(struct vrms_sim_scenario *scenario,
				       struct vrms_csv_table *table,
				       const struct vrms_sim_trace_options *options,
				       vrms_sim_row_reader *read, void *context,
				       struct vrms_error *error);

#endif
