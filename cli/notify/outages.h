/* outages.h - reports the losses of hosts and the failures of VMs, each with its outcome.
 *
 * It keeps two members of the ledger:
 *
 *   losses     {"HOST RING-NUMBER": {seen_s, told}}.  "told" is missing, "begun" or "ended".  The
 *              time of a loss is no key, because it differs between the hosts' journals.
 *
 *   failures   {VM: {count, told_s, seen_s, at_ms, text, why, down}}.  "count" is the number of
 *              failures since the last report, and the last five members describe the last one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_NOTIFY_OUTAGES_H
#define VRMS_CLI_NOTIFY_OUTAGES_H

#include "cli/notify/draft.h"

void vrms_notify_outages_update(json_t *ledger, struct vrms_notify_draft *draft);

#endif
