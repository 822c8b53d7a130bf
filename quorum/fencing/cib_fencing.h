/* cib_fencing.h - reads from the CIB how Pacemaker reacts to a lost host and to a failed monitor.
 *
 * vm-watch needs the first for the preconditions of a short token (quorum/core/preconditions.h),
 * and the second before it reports the failure of a VM.  The module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_CIB_FENCING_H
#define VRMS_QUORUM_FENCING_CIB_FENCING_H

#include "pacemaker/cib.h"
#include "quorum/core/preconditions.h"

/* Returns the settings that apply when the host named `node` is to be fenced. */
struct vrms_preconditions_cluster vrms_cib_fencing_read(const struct vrms_cib *cib,
							const char *node);

/* Returns on-fail of a primitive's monitor operation.  That is "restart", unless the operation or
 * op_defaults set it.  `root` is the <cib> element, from which the string is borrowed. */
const char *vrms_cib_fencing_on_fail(const xmlNode *root, const char *resource);

#endif
