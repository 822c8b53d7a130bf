/* boot_log.h - a host's list of the boots and stops of VMs, from which "vrms notify" learns of
 * restarts (cli/notify/restarts.h).
 *
 * The VM agent writes it, because the agent takes part in every boot, also while vrmsd or the other
 * hosts are down.  A line has the milliseconds since 1970, an event and the resource's id:
 *
 *	1797678000000 boot web
 *
 * A full file is renamed to PATH.1.  Lines are not synced, because a fail-over would wait for that.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_BOOT_LOG_H
#define VRMS_HYPERVISOR_RECORDS_BOOT_LOG_H

#include <jansson.h>
#include <stdint.h>

#define VRMS_BOOT_LOG_PATH VRMS_STATEDIR "/boots"

/* All events but the first are stops.  A live migration is no event. */
#define VRMS_BOOT_LOG_BOOT      "boot"
#define VRMS_BOOT_LOG_ASKED     "asked"   /* An admin has asked for the stop. */
#define VRMS_BOOT_LOG_UNASKED   "unasked" /* Pacemaker has stopped a running guest by itself. */
#define VRMS_BOOT_LOG_NO_QUORUM "no-quorum"
#define VRMS_BOOT_LOG_FAILED    "failed" /* The guest did not run any more. */

/* Appends a line with the present time.  Returns 0 or -errno. */
int vrms_boot_log_append(const char *path, const char *event, const char *resource);

/* Returns the lines since that time as [{at_ms, event, resource}], in the order in which they were
 * written.  It skips damaged lines. */
json_t *vrms_boot_log_read(const char *path, int64_t since_ms);

#endif
