/* restarts.h - reports each restart of a VM that nobody has asked for and no other message tells.
 *
 * The journals explain most restarts (cli/notify/outages.h), but only if a vrmsd has witnessed the
 * cause.  This module needs no cause.  A boot is a restart if the VM has run before, and no admin
 * has asked for a stop since.  The status has the hosts' logs (hypervisor/records/boot_log.h) in
 * its member "boots", as {host: [line]}.  The module keeps three members of the ledger:
 *
 *   read       {HOST: the last line of its log that has been dealt with}
 *   runs       {RESOURCE: the time since which it has run without an admin's stop, or the negated
 *              time of such a stop}.  This stands in for the logs of absent hosts and for old
 * lines. expected   [{resource, to, from_ms, until_ms}], the boots that a loss or failure has told
 * and that no log has shown yet
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_NOTIFY_RESTARTS_H
#define VRMS_CLI_NOTIFY_RESTARTS_H

#include "cli/notify/draft.h"

/* Notes that a message tells of the VM {resource, to, down_ms} of an outage that began at at_ms. */
void vrms_notify_restarts_expect(json_t *ledger, const json_t *vm, json_int_t at_ms);

/* Call it after vrms_notify_outages_update(), with the same `details`. */
void vrms_notify_restarts_update(json_t *ledger, struct vrms_notify_draft *draft, json_t *details);

#endif
