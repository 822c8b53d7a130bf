/* answers.h - what a host answers for status, failovers and the definitions (cli/base/gather.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_ANSWERS_H
#define VRMS_CLI_STATUS_ANSWERS_H

#include "cli/base/gather.h"
#include "cli/status/overview.h"

/* "host": {processors, memory_bytes, domains (hypervisor/domain_stats.h) or no_libvirt, load and
 * history (quorum/watch/load.h), resources: {id: domain}, daemon: of vrmsd's status, definitions_s,
 * checkup}, and when an argument of that name is true: jobs, losses (the last few, with
 * vm_failures).  Waits two seconds at most for libvirt.
 */
vrms_gather_answer_fn vrms_answer_host;

/* "losses": {losses: cli/status/losses.h, the newest that fit}. */
vrms_gather_answer_fn vrms_answer_losses;

/* "links": {links: [{node, link, connected, latency_us}]}, corosync's to the other nodes. */
vrms_gather_answer_fn vrms_answer_links;

/* "definitions": cli/status/definitions_sync.h. */
vrms_gather_answer_fn vrms_answer_definitions;

/* {journal, hypervisor}: as the running vrmsd has them, or else as its file says. */
json_t *vrms_answer_settings(bool asks_daemon);

/* Cuts an array of failures down to the last few, as many as "host" tells, and returns it. */
json_t *vrms_answer_keep_last(json_t *rows);

/* Runs work(argument) in a thread and gives it up after that time: then NULL.  For what has no
 * time-out of its own, in a process that ends soon.  argument: borrowed. */
json_t *vrms_run_within(json_t *(*work)(json_t *argument), const json_t *argument,
			int64_t timeout_ms);

#endif
