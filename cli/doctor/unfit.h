/* unfit.h - keeps the planner's record of unfit hosts (placement/io/cib_unfit.h) current.
 *
 * The doctor's facts say what each host lacks for each VM, so the record needs no further request.
 * A host that has not answered counts as lacking nothing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_UNFIT_H
#define VRMS_CLI_DOCTOR_UNFIT_H

#include "cli/doctor/doctor.h"

/* Asks vrmsd for a checkup if the record in the facts' CIB differs from the hosts' answers.  With
 * `writes` it rewrites the record instead, unless VMs are being moved.  It writes nothing during a
 * trial or without vrmsd.  Errors: those of vrms_cib_commit(). */
VRMS_MUST_CHECK int vrms_unfit_renew(const struct vrms_doctor_facts *facts, bool writes,
				     struct vrms_error *error);

#endif
