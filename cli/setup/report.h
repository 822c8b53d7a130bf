/* report.h - makes the page of "vrms report" from the journals that vrmsd wrote in observe mode.
 *
 * In observe mode ("vrms setup --observe", the setting "trial") vrmsd changes nothing.  The report
 * shows what a short token would have gained and risked during that time.
 *
 * Each host reduces its journal to a digest with these members.  Times are in ms since 1970.
 *
 *   host, from_ms, to_ms, configured_ms
 *   needs     [[at_ms, token_ms]]: the token that its tuner required from then on, or 0 for
 *             the configured token
 *   stalls    [{at_ms, for_ms, what: "host" or "ring"}]
 *   failures  [{at_ms, vm, text}]: failures of VMs
 *   losses    see cli/status/losses.h
 *   cut       true if older or shorter entries did not fit, or if lines were lost
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_REPORT_H
#define VRMS_CLI_SETUP_REPORT_H

#include <stdio.h>

#include "cluster/gather.h"
#include "common/field.h"

/* Makes the digest of the last period of observe mode in a journal and its rotated files.  `is_on`
 * says that the mode is on now, so a journal that has lost its first line belongs to it from its
 * beginning.  Returns -ENODATA if there is no such period, or an error of vrms_losses_read(). */
VRMS_MUST_CHECK int vrms_setup_report_digest(const char *path, bool is_on, json_t **ret_digest,
					     struct vrms_error *error);

/* Answers the request "trial" with this host's digest. */
vrms_gather_answer_fn vrms_setup_report_answer;

/* Replays the incidents with vrms-sim, and sets the members losses, stalls, harmless and
 * false_alarms of the report (vrms-setup(8)).  `host_count` is the number of hosts in the ring. */
VRMS_MUST_CHECK int vrms_setup_report_replay(const json_t *digests, int host_count, json_t *report,
					     struct vrms_error *error);

/* These print the report for a terminal, and as an HTML page that needs no network. */
void vrms_setup_report_print(const json_t *report);
void vrms_setup_report_html(const json_t *report, FILE *out);

#endif
