/* csv_number.h - parses numbers as spreadsheets of different regions write them: 1234.5, "1,234.5",
 * 1.234,5 and 1 234,5.  It refuses a number that could be read in two ways.
 *
 * The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_SCENARIO_CSV_NUMBER_H
#define VRMS_SIMULATOR_SCENARIO_CSV_NUMBER_H

#include "common/cleanup.h"

/* Reads a number.
 *
 * decimal: the decimal separator, ',' or '.', if it is known, and otherwise 0.
 *
 * Returns 0, -EINVAL if the text is not a number, or -EDOM if it is ambiguous, as "1,234" is.
 */
VRMS_MUST_CHECK int vrms_csv_number_parse(const char *text, char decimal, double *ret_number);

/* Returns the decimal separator of the number, ',' or '.', or 0 if the text does not show it. */
char vrms_csv_number_decimal(const char *text);

#endif
