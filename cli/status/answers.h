/* answers.h - answers, for this host, the questions that the status commands send to all hosts.
 *
 * Only a host itself can ask its libvirt and read its journal.  cluster/gather.h carries the
 * questions, and cli/answer.c calls these functions.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_ANSWERS_H
#define VRMS_CLI_STATUS_ANSWERS_H

#include "cli/status/overview.h"
#include "cluster/gather.h"

/* corosync holds this file while it runs.  Source: corosync_flock() in its exec/main.c. */
#define VRMS_COROSYNC_PID_FILE "/run/corosync.pid"

/* cli/notify/records.h describes this file. */
#define VRMS_NOTIFY_PATH VRMS_STATEDIR "/notify.json"

/* Answers "host" with an object of these members:
 *   processors, memory_bytes, domains   from libvirt (hypervisor/libvirt/domain_stats.h)
 *   hypervisor      the URI of that libvirt
 *   no_libvirt      instead of these, the reason why libvirt could not be asked
 *   load, history   the measured load of the VMs (quorum/watch/load.h)
 *   slots           see vrms_load_slots(), if the argument "slots" is true
 *   resources       {resource id: domain name}
 *   drift           {domain name: its gravest error or warning of vrms_drift_report(), or a note
 *                   that it was not compared}, each with the "id" of its problem
 *   daemon          a part of vrmsd's status
 *   definitions_s   see vrms_store_confirmed_s()
 *   copies          see vrms_store_copies(); only if root answers
 *   same_copies     true instead of that, if they fit the argument "copies_digest"
 *   conflicts       see vrms_store_conflicts()
 *   undelivered     {target of "vrms notify": why its messages wait}; only if root answers
 *   ipc_buffer_bytes   see vrms_ipc_buffer_in_force()
 *   unscheduled_s   the age of VRMS_UNSCHEDULED_MARK, or 0; only if vrmsd answers
 *   checkup         see vrms_checkup_offer()
 *   probed          see vrms_checkup_probe(), if the argument "probes" is true and corosync runs
 *   jobs            libvirt's jobs, if the argument "jobs" is true
 *   losses, vm_failures   the last few, if the argument "losses" is true
 *   boots           see vrms_boot_log_read(), for as many seconds as the argument "boots_s" says
 * It waits at most two seconds for libvirt. */
vrms_gather_answer_fn vrms_answer_host;

/* Returns a hash of the result of vrms_store_copies(), as a new string.  The hosts nearly always
 * have the same copies, and would otherwise each send a row for every VM of the cluster. */
json_t *vrms_answer_copies_digest(const json_t *copies);

/* Answers "losses" with {losses}: the newest observations of cli/status/losses.h that fit into a
 * message. */
vrms_gather_answer_fn vrms_answer_losses;

/* Answers "links" with corosync's links to the other nodes, as {links: [{node, link, connected,
 * latency_us}]}. */
vrms_gather_answer_fn vrms_answer_links;

/* Returns the reply of this host's vrmsd to a command without arguments, or NULL. */
json_t *vrms_answer_ask_daemon(const char *command);

/* Returns {journal, hypervisor} from the running vrmsd, or else from its settings file.  If the
 * file cannot be read, it returns {error}. */
json_t *vrms_answer_settings(bool asks_daemon);

/* Removes all but the last few rows of an array of failures, as the answer to "host" does, and
 * returns the array.  Up to 32 rows stay if their "at_ms" is within burst_ms of the last row's. */
json_t *vrms_answer_keep_last(json_t *rows, json_int_t burst_ms);

/* The status has all losses of this time before the last one, so that "vrms notify" sees them. */
enum { VRMS_LOSSES_BURST_MS = 600000 };

/* Runs work() in a thread on a copy of the argument, and returns its result.  After the time limit
 * it abandons the thread and returns NULL.  This is for calls without a time-out of their own, in a
 * process that ends soon. */
json_t *vrms_run_within(json_t *(*work)(json_t *argument), const json_t *argument,
			int64_t timeout_ms);

/* These are the two halves of vrms_run_within(), between which the caller can do something else. */
struct vrms_background *vrms_background_start(json_t *(*work)(json_t *argument),
					      const json_t *argument);
json_t *vrms_background_wait(struct vrms_background *call, int64_t timeout_ms);

/* This limit is for work that keeps a shorter one itself. */
enum { VRMS_BACKGROUND_MS = 60000 };

#endif
