/* cib_fencing.h - how patient Pacemaker is with a host, and what it does about failed monitors.
 *
 * No I/O, no Pacemaker: a CIB's tree in, answers out.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_CIB_FENCING_H
#define VRMS_QUORUM_FENCING_CIB_FENCING_H

#include <libxml/tree.h>
#include <stdbool.h>

#include "quorum/core/preconditions.h"

/* cib: the <cib> element; node: the host that may be fenced, by its name. */
void vrms_cib_fencing_read(const xmlNode *cib, const char *node,
			   struct vrms_preconditions_cluster *ret_cluster);

/* What the monitor operation of a primitive says of failures: "restart", unless it or the defaults
 * of operations say otherwise.  Borrowed. */
const char *vrms_cib_fencing_on_fail(const xmlNode *cib, const char *resource);

#endif
