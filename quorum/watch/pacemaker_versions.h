/* pacemaker_versions.h - replaces the definitions that Pacemaker 3.0 has removed from its public
 * headers, so that vm-watch builds with both 2.1 and 3.0.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_PACEMAKER_VERSIONS_H
#define VRMS_QUORUM_WATCH_PACEMAKER_VERSIONS_H

#include "common/xml.h"

/* These are the names of the fencer's notifications.  Up to 2.1, crm/stonith-ng.h defines them as
 * T_STONITH_NOTIFY_*. Since 3.0 only internal headers do, with the same values on the wire. */
#define VRMS_FENCER_NOTIFY_FENCE      "st_notify_fence"
#define VRMS_FENCER_NOTIFY_HISTORY    "st_notify_history"
#define VRMS_FENCER_NOTIFY_DISCONNECT "st_notify_disconnect"

/* Returns the document that a message carries in a field, or NULL.  It is borrowed from the
 * message.  Up to 2.1 this was get_message_xml() of crm/common/xml.h, and 3.0 has no replacement.
 */
static inline xmlNode *vrms_pacemaker_message_xml(const xmlNode *message, const char *field)
{
	return vrms_xml_child(vrms_xml_child(message, field), NULL);
}

#endif
