/* cib_query.h - reads the CIB in the quickest available way, for commands that only display it.
 *
 * On a large cluster most of the CIB consists of probes that found nothing, and Pacemaker takes
 * seconds to deliver them.  The result may lack these probes, so no change may be based on it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_CIB_QUERY_H
#define VRMS_CLUSTER_CIB_QUERY_H

#include "pacemaker/cib.h"

/* Takes vrmsd's copy of the CIB if there is one.  Otherwise it asks Pacemaker for the CIB without
 * the probes that found nothing, and if that fails, for the whole CIB.
 * Returns 0, -ENOTCONN when no cluster answers, or an error of vrms_cib_read(). */
VRMS_MUST_CHECK int vrms_cib_query_for_display(struct vrms_cib **ret_cib, struct vrms_error *error);

#endif
