/* samples.h - converts what is known about a host and its cluster into samples on a
 * sheet (cli/metrics/sheet.h).  The functions do no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_METRICS_SAMPLES_H
#define VRMS_CLI_METRICS_SAMPLES_H

#include "cli/metrics/sheet.h"
#include "cli/status/snapshot.h"

/* Adds the samples from vrmsd's answer to "status". */
void vrms_samples_of_daemon(json_t *sheet, const json_t *daemon);

/* Adds the samples of one VM row of cli/status/overview.h. */
void vrms_samples_of_vm(json_t *sheet, const struct vrms_status_vm *vm);

/* Adds the samples of the whole cluster from a snapshot.  Only the DC exports them. */
void vrms_samples_of_cluster(json_t *sheet, const struct vrms_snapshot *snapshot);

/* Adds the samples from the result of vrms_repository_status(), which may be NULL. */
void vrms_samples_of_backups(json_t *sheet, const json_t *backups);

/* Adds each event of a journal to the counters, exactly once.  The sums have to be stored, because
 * old lines of the journal are rotated away.  Prometheus would take a counter that falls for a
 * restart, and count its whole value as new.
 *
 * counters:                {sheet, seen} from the last call; an empty object at first.
 * observations, incidents: the results of vrms_losses_read().
 */
void vrms_samples_count(json_t *counters, const json_t *observations, const json_t *incidents);

/* Adds the problems of a snapshot.  The status's exit status for Nagios follows from the same list,
 * so the two cannot disagree. */
void vrms_samples_of_problems(json_t *sheet, const json_t *status);

#endif
