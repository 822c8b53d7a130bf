/* cib_query.h - the CIB for commands that only look, by the quickest way that there is.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_CIB_QUERY_H
#define VRMS_CLI_BASE_CIB_QUERY_H

#include "pacemaker/cib.h"

/* vrmsd's copy, or Pacemaker's CIB without the probes that found nothing, or all of it.
 * Returns 0, -ENOTCONN (no cluster answers) or as vrms_cib_read(). */
VRMS_MUST_CHECK int vrms_cib_query_for_display(struct vrms_cib **ret_cib, struct vrms_error *error);

#endif
