/* print.h - the report of vrms_doctor_evaluate() for people, shells and monitors, and the checks'
 * manual.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_PRINT_H
#define VRMS_CLI_DOCTOR_PRINT_H

#include "cli/doctor/check.h"

/* Prints a text of any length with its control characters replaced, between two trusted texts. */
void vrms_doctor_print_text(const char *before, const char *text, const char *after);

/* Prints one finding.  Unless `is_whole` is set, "vrms doctor --fix" stands for a long fix. */
void vrms_doctor_print_finding(const json_t *finding, bool is_whole);

/* Without `all`, three findings of a check, and the others counted. */
void vrms_doctor_print(const json_t *report, bool all);

/* Fixes as commands, advice as comments. */
void vrms_doctor_print_script(const json_t *report);

/* One line, as the Monitoring Plugins' guidelines have it. */
void vrms_doctor_print_plugin(const json_t *report);

void vrms_doctor_print_check(const struct vrms_check *check);
void vrms_doctor_print_manual(void);

/* Is it a fix, of which the admin sees every character? */
bool vrms_doctor_can_fix(const json_t *finding);

const char *vrms_doctor_date(int64_t time_s, char text[32]); /* local time */

/* Asks on the terminal, unless `yes`.  Returns 0, or -ECANCELED. */
VRMS_MUST_CHECK int vrms_doctor_confirm(const char *question, bool yes, struct vrms_error *error);

#endif
