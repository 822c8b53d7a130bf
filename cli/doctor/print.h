/* print.h - prints the report of vrms_doctor_evaluate() as text, as a shell script or for a
 * monitoring system, and prints the manual of the checks.
 *
 * The texts of findings come from other hosts, so they are escaped for the terminal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_PRINT_H
#define VRMS_CLI_DOCTOR_PRINT_H

#include "cli/doctor/check.h"

/* Prints one finding.  Unless `is_whole` is set, "vrms doctor --fix" stands for a long fix. */
void vrms_doctor_print_finding(const json_t *finding, bool is_whole);

/* Prints the report.  Without `all`, it prints three findings of each check and counts the others.
 */
void vrms_doctor_print(const json_t *report, bool all);

/* Prints a shell script in which fixes are commands and advice is a comment. */
void vrms_doctor_print_script(const json_t *report);

/* Prints one line in the format of the Monitoring Plugins' guidelines. */
void vrms_doctor_print_plugin(const json_t *report);

void vrms_doctor_print_check(const struct vrms_check *check);
void vrms_doctor_print_manual(void);

/* Returns true if the finding has a fix that prints unchanged, so that the administrator sees every
 * character of what would run. */
bool vrms_doctor_can_fix(const json_t *finding);

#endif
