/* gather.h - sends a named request, a "question", to one host or to all hosts and collects the
 * answers.  vrmsd carries the request, so the commands need no ssh between the hosts.  Where
 * Corosync does not reach, to and from remote hosts, it travels as in cluster/gather_relay.h.
 *
 * quorum/api/questions.h lists the questions, for which vrmsd runs "vrms answer QUESTION" as root.
 * The request "vm" can also use libvirt's own connections (cluster/gather_vm.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_GATHER_H
#define VRMS_CLUSTER_GATHER_H

#include "cluster/node_name.h"
#include "cluster/reply.h"
#include "common/format.h"

#define VRMS_GATHER_TOO_OLD "its VRMS is too old: upgrade it first"

/* The command that logs in to another host, unless the variable VRMS_SSH names another one. */
#define VRMS_GATHER_SSH \
	"ssh -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=10 -l root"

/* Returns the script for "sh -c SCRIPT sh HOST COMMAND", which runs the command on that host. */
struct vrms_format vrms_gather_ssh_line(void);

/* The beginning of a command line that runs vrms outside vrmsd's systemd unit. */
#define VRMS_UNCONFINED_VRMS                                                                     \
	"systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--setenv=VRMS_UNCONFINED=1", \
	    "--", "vrms"

enum vrms_gather_route {
	/* vrmsd asks the members of the ring, and the remote hosts that are online or answer. */
	VRMS_VIA_VRMSD,
	/* vrmsd asks only the members of the ring, which get all requests in the same order. */
	VRMS_VIA_RING,
	/* Only the function `answer_here` is called. */
	VRMS_VIA_CALL,
	/* A child runs "vrms answer" as this user, and goes on if this process ends. */
	VRMS_VIA_CHILD,
	/* systemd runs "vrms answer" on this host, outside vrmsd's unit. */
	VRMS_VIA_SYSTEMD,
	/* ssh runs "vrms answer" on `host`.  The reply has -EHOSTUNREACH if ssh itself fails. */
	VRMS_VIA_SSH,
};

struct vrms_question {
	const char *name;
	const json_t *arguments;    /* an object, or NULL */
	int64_t timeout_ms;         /* a day at most */
	const char *host;           /* NULL for all hosts that the route reaches */
	const struct vrms_cib *cib; /* spells the hosts' names in the replies; may be NULL */
	enum vrms_gather_route route;
	/* If vrmsd fails, or does not deliver this host's answer, this function answers for this
	 * host.  vrmsd may have run the request too, so a repetition must change nothing.  After a
	 * failure of vrmsd the function gets the further argument "no_daemon": true. */
	vrms_gather_answer_fn *answer_here;
	bool keeps_own_failure; /* `answer_here` is called only if there is no reply at all. */
};

/* Makes children run this very program, instead of the vrms in PATH.  Only vrms may call it. */
void vrms_gather_use_own_program(void);

/* Sends the question and waits until each host has answered or left, or until the time is over.
 * Where no vrmsd runs, a child answers for this host, and `alone` in the replies has the reason.
 *
 * replies: receives the replies.  After a success it has one for the question's `host`.
 * Errors: -EREMOTEIO when vrmsd refuses (only root may ask this, or too many are asking), -E2BIG,
 * and those of vrms_ipc_ask() except -ECONNREFUSED.  An error adds no reply.  A question that has
 * `answer_here`, or whose route needs no vrmsd, never returns one.
 */
int vrms_gather(const struct vrms_question *question, struct vrms_replies *replies,
		struct vrms_error *error);

/* Hands another host's command "gather" (quorum/api/relay.h) to this host's vrmsd, and collects the
 * answers.  After an error no host has been asked. */
VRMS_MUST_CHECK int vrms_gather_for_relay(const json_t *request, json_t **ret_hosts,
					  struct vrms_error *error);

/* Asks the question's `host`, and also returns its failure as vrms_reply_check() does.  ret_answer
 * may be NULL.  It receives a new reference to the reply's answer, or NULL, also after a failure.
 */
VRMS_MUST_CHECK int vrms_gather_one(const struct vrms_question *question, json_t **ret_answer,
				    struct vrms_error *error);

#endif
