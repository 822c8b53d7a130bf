/* csv_number.h - numbers as people of all regions write them: 1234.5, "1,234.5", 1.234,5, 1 234,5.
 *
 * Pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_SCENARIO_CSV_NUMBER_H
#define VRMS_SIMULATOR_SCENARIO_CSV_NUMBER_H

#include "common/cleanup.h"

/* Reads a number.
 *
 * decimal: ',' or '.' when it is known which of them separates the fraction, else 0.
 * Returns 0; -EINVAL: it is no number; -EDOM: "1,234" may be two numbers.
 */
VRMS_MUST_CHECK int vrms_csv_number_parse(const char *text, char decimal, double *ret_number);

/* Which sign separates the fraction, ',' or '.'; 0: this text does not show it. */
char vrms_csv_number_decimal(const char *text);

#endif
