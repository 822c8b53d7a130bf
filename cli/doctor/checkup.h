/* checkup.h - the doctor's last findings, for commands that cannot wait for new ones.
 *
 * Each whole run by root leaves them in /run.  Other hosts fetch them when they are asked for a
 * status; the youngest count, by monotonic clocks.  What vrms_doctor_quick_check() finds is not
 * kept but found anew, so that an error in the CIB goes as soon as it is mended.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_CHECKUP_H
#define VRMS_CLI_DOCTOR_CHECKUP_H

#include "cli/doctor/doctor.h"
#include "cli/base/gather.h"

/* Of the running cluster; report: of vrms_doctor_evaluate().  This process remembers it also where
 * it may not write. */
void vrms_checkup_store(const struct vrms_doctor_facts *facts, const json_t *report);

/* Gathers, judges and keeps.  -ENOTCONN: Pacemaker does not answer. */
VRMS_MUST_CHECK int vrms_checkup_run(struct vrms_error *error);

/* {id, age_ms} of what this host has, for its answer to "host"; NULL: nothing. */
json_t *vrms_checkup_offer(void);

/* The question "checkup": all of it. */
vrms_gather_answer_fn vrms_checkup_answer;

/* {findings: [{id, level, object, text, mend, host}], the worst first, without the muted}, and if
 * a whole run is known at_s, and current: configuration and online hosts are as they were then.
 *
 * answers: {host: its answer to "host"}.  glance: of vrms_doctor_quick_check().
 */
json_t *vrms_checkup_find(const struct vrms_cib *cib, json_t *answers, const json_t *quick);

#endif
