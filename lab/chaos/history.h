/* history.h - judges the fences and the notifications of a lab by what has happened to its hosts.
 *
 * The rules are the promises of the manual:
 *
 *   - A host that writes its heartbeat and that no fault has harmed is fenced only after it has
 *     been apart from the others for 2.2 times the configured token (doc/detection.md), or for 13
 *     seconds if it is a remote host (doc/remote-hosts.md).  Hosts count as apart until one token
 *     after the repair of their network, so a cut of 1.2 tokens can be enough.  An outage, a silent
 *     heartbeat or a reboot stops being a reason for a fence at most 90 seconds after its end.
 *   - Each loss of a host is in one message, or in two if the fail-over takes more than a minute,
 *     and no message reports a loss that has not happened (vrms-notify(8)).
 *
 * The facts come from the power switch, from Corosync's logs, from the heartbeat area and from the
 * script that causes the faults.  All times are milliseconds since 1970.  The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_HISTORY_H
#define VRMS_LAB_CHAOS_HISTORY_H

#include "lab/node/lab.h"

enum { VRMS_LAB_HISTORY_EVENTS = 256 };

/* What has happened to a host in the current round. */
struct vrms_lab_history_host {
	/* There is a reason to fence it between these times. */
	int64_t harmed_ms, recovered_ms;
	int64_t beat_ms;     /* its last heartbeat before its last silence; 0: there was none */
	int64_t silent_ms;   /* the length of its longest silence */
	int64_t earliest_ms; /* A message about this round has no earlier date; 0: no loss. */
	int cut_count, report_count;
	int owed_count; /* the messages that were still due when the round began */
	bool is_off, is_fenced;
	bool is_blind;   /* A fault has hit its vrmsd, which may therefore miss a loss. */
	bool is_leaving; /* An admin shuts it down, which is no loss. */
};

/* Cuts of a network that follow each other closely are one outage. */
struct vrms_lab_history_outage {
	int64_t begin_ms, end_ms;
	int open_count;
};

/* The last signs of a host's losses and the last reports of them, each in a circular buffer. */
struct vrms_lab_history_losses {
	struct vrms_lab_history_sign {
		int source; /* the host whose Corosync has logged it, or a value from history.c */
		unsigned round;
		int64_t earliest_ms, latest_ms; /* the dates that a message may give to the loss */
		uint64_t ring; /* identifies the ring that was formed without the host; 0: none */
		bool is_delivered; /* Corosync has told its clients of that ring */
	} signs[VRMS_LAB_HISTORY_EVENTS];
	struct vrms_lab_history_report {
		int64_t lost_ms;
		bool is_late; /* It came a minute or more after the loss. */
	} reports[VRMS_LAB_HISTORY_EVENTS];
	unsigned sign_count, report_count;
};

struct vrms_lab_history_counts {
	unsigned fences, living_fences;  /* Only those of living hosts are judged. */
	unsigned outages, short_outages; /* A short one is within the patience of the ring. */
	unsigned losses, reports;
};

/* The caller sets the first three members, and the others start as zeros. */
struct vrms_lab_history {
	int host_count, ring_count;
	int64_t token_ms; /* as in corosync.conf */

	unsigned round;
	int64_t round_ms;
	struct vrms_lab_history_host hosts[VRMS_LAB_NODES_MAX];
	struct vrms_lab_history_outage ring_outage, remote_outage;
	struct vrms_lab_history_losses losses[VRMS_LAB_NODES_MAX];
	struct vrms_lab_history_counts counts;
	struct vrms_error violation; /* the first one, or "" */
};

/* Takes a line of the power switch's log, in which lab/chaos/chaos.sh also notes its faults. */
void vrms_lab_history_take_power(struct vrms_lab_history *history, const char *line,
				 int64_t now_ms);

/* Takes a line of the Corosync log of the host `witness`. */
void vrms_lab_history_take_corosync(struct vrms_lab_history *history, int witness, const char *line,
				    int64_t now_ms);

/* Notes that the host's heartbeat is not known to have changed since `beat_ms`. */
void vrms_lab_history_take_beat(struct vrms_lab_history *history, int index, int64_t beat_ms,
				int64_t now_ms);

/* Notes that a new message says that the host was lost at `lost_ms`. */
void vrms_lab_history_take_report(struct vrms_lab_history *history, int index, int64_t lost_ms,
				  int64_t now_ms);

/* Returns a host with a loss that has yet to be reported, or -1. */
int vrms_lab_history_find_unreported(const struct vrms_lab_history *history);

#endif
