/* incidents.h - fences, and stops of single VMs, from the lines of one journal.  No I/O.
 *
 *   {kind: "fence", at_ms, target, result: fenced or failed}
 *   {kind: "vm" (it has failed) or "planned" (it was stopped), at_ms, vm, resource, host, reason,
 * text}, and once it runs again, here or elsewhere: to, down_ms
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_INCIDENTS_H
#define VRMS_CLI_STATUS_INCIDENTS_H

#include <jansson.h>

/* all: the array that gets them.  open: the reader's memory, an empty object at first.
 * at_ms: the time of the line, since 1970. */
void vrms_incidents_take(json_t *all, json_t *open, const json_t *line, json_int_t at_ms);

#endif
