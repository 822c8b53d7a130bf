/* screen.h - a status (cli/status/snapshot.h) as lines of a page.  No I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_SCREEN_H
#define VRMS_CLI_STATUS_SCREEN_H

#include "cli/base/text_page.h"

/* Verdict, problems, hosts, jobs, detection and the last failure. */
void vrms_screen_status(struct vrms_page *page, const json_t *status);

void vrms_screen_verdict(struct vrms_page *page, const json_t *status);

/* The table of hosts.  When it would have more than rows_max below its head, those that are well
 * become one line. */
void vrms_screen_hosts(struct vrms_page *page, const json_t *hosts, int rows_max);

/* The table of VMs from `first` on, to the end of the page.  chosen: one of them, or NULL. */
void vrms_screen_vms(struct vrms_page *page, const json_t *vms, size_t first, const json_t *chosen);

/* A new array of the VMs in the order of that member: texts rise, numbers fall.
 * is_by_host: by their hosts before that. */
json_t *vrms_screen_sort(const json_t *vms, const char *key, bool is_by_host);

/* A host's load over the last hours, a character for five minutes. */
struct vrms_format vrms_screen_history(const json_t *host);

#endif
