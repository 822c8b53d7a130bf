/* samples.h - from what is known of a host and its cluster to samples on a sheet.  No I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_METRICS_SAMPLES_H
#define VRMS_CLI_METRICS_SAMPLES_H

#include "cli/metrics/sheet.h"

/* daemon: vrmsd's answer to "status". */
void vrms_samples_of_daemon(json_t *sheet, const json_t *daemon);

/* vm: a row of cli/status/overview.h. */
void vrms_samples_of_vm(json_t *sheet, const json_t *vm);

/* What only the coordinator exports.  status: of vrms_snapshot_take(). */
void vrms_samples_of_cluster(json_t *sheet, const json_t *status);

/* backups: of vrms_repository_status(); may be NULL. */
void vrms_samples_of_backups(json_t *sheet, const json_t *backups);

/* Counts what a journal tells, each thing once.  A journal forgets, and a counter that falls would
 * be read as a restart, with all of its value as new: so the sums are kept.
 *
 * tally: {sheet, seen}, as the last call left it; an empty object at first.
 * sightings, incidents: of vrms_losses_read().
 */
void vrms_samples_count(json_t *counters, const json_t *observations, const json_t *incidents);

#endif
