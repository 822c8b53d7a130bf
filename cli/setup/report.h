/* report.h - from the journals of a trial to the page of "vrms report".
 *
 * Each host makes a digest of its journal; times are in ms since 1970:
 *
 *   host, from_ms, to_ms, configured_ms
 *   needs     [[at_ms, token_ms]]: what its tuner asked for from then on; 0: the configured token
 *   stalls    [{at_ms, for_ms, what: "host" or "ring"}]
 *   failures  [{at_ms, vm, text}] of VMs
 *   losses    cli/status/losses.h
 *   cut       true: older or shorter entries did not fit, or lines were lost
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_REPORT_H
#define VRMS_CLI_SETUP_REPORT_H

#include <stdio.h>

#include "cli/base/gather.h"
#include "common/field.h"

/* The digest of the last trial in a journal and its older files.
 * is_on: a trial is running, so a journal that has lost its first line is all trial.
 * Errors: -ENODATA: no trial; those of vrms_losses_read(). */
VRMS_MUST_CHECK int vrms_setup_report_digest(const char *path, bool is_on, json_t **ret_digest,
					     struct vrms_error *error);

/* This host's digest: the question "trial". */
vrms_gather_answer_fn vrms_setup_report_answer;

/* Sets losses, stalls, harmless and false_alarms of the report (vrms-setup(8)), by runs of
 * vrms-sim. host_count: of the ring. */
VRMS_MUST_CHECK int vrms_setup_report_replay(const json_t *digests, int host_count, json_t *report,
					     struct vrms_error *error);

/* The report for a terminal, and as a page that needs no network. */
void vrms_setup_report_print(const json_t *report);
void vrms_setup_report_html(const json_t *report, FILE *out);

#endif
