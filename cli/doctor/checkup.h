/* checkup.h - caches the doctor's last findings for commands such as "vrms status", which cannot
 * wait for a new run.
 *
 * Each complete run by root stores its findings in /run.  A host that is asked for its status
 * fetches the newest findings in the cluster; their ages are measured by monotonic clocks.  The
 * findings of the quick checks are not stored but computed again, so that an error in the CIB
 * disappears as soon as it has been fixed.  The same goes for the facts that a host can probe
 * within milliseconds.  Any other stored error makes vrmsd repeat the complete run.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_CHECKUP_H
#define VRMS_CLI_DOCTOR_CHECKUP_H

#include "cli/doctor/doctor.h"
#include "cluster/gather.h"

/* Stores a report of vrms_doctor_evaluate() about the running cluster.  This process remembers the
 * findings even if it may not write the cache.  If the record of unfit hosts is outdated, it asks
 * vrmsd for a run that renews it. */
void vrms_checkup_store(const struct vrms_doctor_facts *facts, const json_t *report);

/* Collects the facts, runs all checks and stores the findings.  Returns -ENOTCONN if Pacemaker does
 * not answer.  With `records` it also rewrites the record of unfit hosts in the CIB. */
VRMS_MUST_CHECK int vrms_checkup_run(bool records, struct vrms_error *error);

/* Returns the {id, age_ms} of this host's stored findings, or NULL if it has none.  They are part
 * of the answer to the request "host". */
json_t *vrms_checkup_offer(void);

/* Answers the request "checkup" with the stored findings. */
vrms_gather_answer_fn vrms_checkup_answer;

/* Runs the doctor's probes that are cheap enough for each status, and returns their facts or NULL.
 * It ignores its argument, and can take seconds while corosync forms a ring. */
json_t *vrms_checkup_probe(json_t *nothing);

/* Returns whether the status lists the finding.  It lists errors, and the warnings that are marked
 * "degraded" because a redundant part has failed. */
bool vrms_checkup_is_urgent(const json_t *finding);

/* Merges the newest stored findings with those of the quick checks and of the hosts' probes.
 *
 * `answers` maps each host to its answer to the request "host".  `quick` is the result of
 * vrms_doctor_quick_check().
 *
 * Returns {findings: [{id, level, object, text, mend, host, found_s}]}, the worst first and without
 * muted ones.  Only a stored finding has found_s, the time of its run.
 *  If a complete run is known, the object also has its time, at_s, and "current", which is
 * true if the configuration and the online hosts have not changed since.
 */
json_t *vrms_checkup_find(const struct vrms_cib *cib, json_t *answers, const json_t *quick);

#endif
