/* pacemaker_versions.h - what Pacemaker's public headers have had and have no more, in our words.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_PACEMAKER_VERSIONS_H
#define VRMS_QUORUM_WATCH_PACEMAKER_VERSIONS_H

#include "common/xml.h"

/* The fencer's notifications.  Until 2.1 crm/stonith-ng.h has them as T_STONITH_NOTIFY_*; since 3.0
 * they are in internal headers only, with the same values on the wire. */
#define VRMS_FENCER_NOTIFY_FENCE      "st_notify_fence"
#define VRMS_FENCER_NOTIFY_DISCONNECT "st_notify_disconnect"

/* The document that a message carries in a field; NULL: none.  Borrowed.
 * Until 2.1 this is get_message_xml() of crm/common/xml.h; 3.0 has nothing in its place. */
static inline xmlNode *vrms_pacemaker_message_xml(const xmlNode *message, const char *field)
{
	return vrms_xml_child(vrms_xml_child(message, field), NULL);
}

#endif
