/* cib_events.h - sends vrmsd the events for its journal that vm-watch finds in the CIB.
 *
 * The functions write to vm-watch's socket `fd` (quorum/api/vm_socket.h).  Their JSON arguments
 * hold what was found in the last CIB; the named headers describe them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_EVENTS_H
#define VRMS_QUORUM_WATCH_CIB_EVENTS_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Sends the lost hosts with their VMs (cib_losses.h), and the end of each action that their fence
 * has waited for (cib_waits.h). */
void vrms_cib_events_send_losses(int fd, const xmlNode *tree, json_t *online, json_t *waits);

/* Sends the changes of the configuration, of hosts and of VMs (cib_news.h). */
void vrms_cib_events_send_changes(int fd, const struct vrms_cib *cib, json_t *known);

#endif
