/* doctor.h - what is wrong with a cluster: facts in, findings out.
 *
 * A finding is a JSON object: id, level ("error", "warning", "note"), object, text, mend.  Where
 * mend is a shell command that may run as it stands, it also has "fix": true, "undo" (the command
 * that takes it back), and "host" when it must run on that one.  Fixes of the CIB use Pacemaker's
 * own programs, so that CIB_file=COPY rehearses them.  A muted one has "muted": {until_s, why}.
 * Fixes of a property, a meta attribute or an operation are also data, for "vrms setup": "changes",
 * each {property, value}, {resource, meta, value} or {resource, op, interval, timeout_ms}.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_DOCTOR_H
#define VRMS_CLI_DOCTOR_DOCTOR_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* All that is known; each part may be NULL.  vrms-doctor(8) lists the members of the objects. */
struct vrms_doctor_facts {
	const struct vrms_cib *cib;
	json_t *cluster; /* what is the same from every host; its now_s is the checks' clock */
	json_t *hosts;   /* an array; of a host that has not answered {host, error} */
};

/* Runs every check.  No I/O.
 * Returns {findings: worst first, muted: findings, fine: ids, unjudged: ids that lack facts}. */
json_t *vrms_doctor_evaluate(const struct vrms_doctor_facts *facts);

/* The findings, without the muted, that need only the CIB and this host's corosync.conf.  Starts no
 * program and waits for nobody. */
json_t *vrms_doctor_quick_check(const struct vrms_cib *cib);

#endif
