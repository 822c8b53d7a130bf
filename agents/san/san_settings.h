/* san_settings.h - what fence_vrms_scsi and ocf:vrms:SanLun are told about the SAN, made ready.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_SETTINGS_H
#define VRMS_AGENTS_SAN_SAN_SETTINGS_H

#include "common/fork.h"
#include "san/keys.h"
#include "san/session.h"

/* What a key means that belongs to no node: fence_vrms_scsi's foreign_keys. */
enum vrms_san_foreign {
	VRMS_SAN_FOREIGN_REFUSE, /* it may be the victim's: not fenced */
	VRMS_SAN_FOREIGN_ALLOW,  /* the admin says that it is not */
};

/* As in the parameter tables. */
struct vrms_san_settings {
	const char *luns;
	const char *initiator;          /* with %n and %c */
	const char *chap_user;          /* NULL: none */
	const char *chap_password;      /* NULL: in the file */
	const char *chap_password_file; /* NULL: none */
	const char *cluster;            /* NULL: as corosync says */
	const char *nodes;              /* NULL: as corosync says */
	const char *keys;               /* NULL: all derived */
	int key_format;                 /* enum vrms_san_key_format */
	int64_t portal_timeout_ms;
	int64_t settle_ms;
	int foreign_keys; /* enum vrms_san_foreign */
	const char *key_file;
	const char *behind; /* NULL: nothing */
};

struct vrms_san {
	struct vrms_san_luns luns;
	struct vrms_san_cluster cluster;
	const struct vrms_san_node *node; /* the one that this is about; NULL: none */
	const struct vrms_san_node *self; /* this host; NULL: it is none of the nodes */
	struct vrms_san_initiators {
		char node[VRMS_ISCSI_ID_BYTES * 2], marker[VRMS_ISCSI_ID_BYTES * 3];
	} of_self, of_node;
	const char *key_file;
	bool shares_keys; /* with fence_mpath or fence_scsi */
	char *password;
	bool lets_foreign_be;
	bool has_reregistration; /* which reserves the kernel's LUNs when the other hosts have had
			    their time */
	struct vrms_san_access access;
};

/* Reads everything; node_name may be NULL.
 * -EINVAL, -EEXIST (key collision), -ENOENT (no such node, no password file), -ENOTCONN. */
VRMS_MUST_CHECK int vrms_san_make(const struct vrms_san_settings *settings, const char *node_name,
				  struct vrms_san *ret_san, struct vrms_error *error);
void vrms_san_done(struct vrms_san *san);

/* The same about this host, by the name that corosync has for it. */
VRMS_MUST_CHECK int vrms_san_make_own(const struct vrms_san_settings *settings,
				      struct vrms_san *ret_san, struct vrms_error *error);

/* From now on it is about san->self. */
void vrms_san_turn_to_self(struct vrms_san *san);

/* A copy that tries each portal once; it borrows from san, and needs no vrms_san_done(). */
struct vrms_san vrms_san_impatient(const struct vrms_san *san);

/* vrms_log() for the threads of vrms_san_each(). */
void vrms_san_log(int priority, const char *line);

/* Work on the LUN san->luns.luns[index], in a thread of its own. */
typedef int vrms_san_work(const struct vrms_san *san, size_t index, void *context,
			  struct vrms_error *error);

/* Does the work for every LUN, also after one has failed, side by side: the slowest LUN is how long
 * it takes, not their sum.  The error of the first that failed; its text names the LUN and counts
 * the others. */
VRMS_MUST_CHECK int vrms_san_each(const struct vrms_san *san, vrms_san_work *work, void *context,
				  struct vrms_error *error);

/* A job about the keys of san->node (none without a node); not begun. */
struct vrms_pr_job vrms_san_job(const struct vrms_san *san, enum vrms_pr_goal goal);

/* Keys and reservation of one LUN, over the first path that works before the deadline.
 * -EHOSTUNREACH, or as vrms_san_open() and vrms_san_session_read_keys() say of the last path. */
VRMS_MUST_CHECK int vrms_san_look_at(const struct vrms_san *san, const struct vrms_san_lun *lun,
				     struct vrms_pr_view *ret_view, struct vrms_error *error);

/* A job of this goal about the keys of san->node, on every LUN, as vrms_san_each() does it. */
VRMS_MUST_CHECK int vrms_san_run_all(const struct vrms_san *san, enum vrms_pr_goal goal,
				     struct vrms_error *error);

/* Starts a shell command with VRMS_FENCE_NODE in its environment, and does not wait for it. */
VRMS_MUST_CHECK int vrms_san_start_behind(const char *command, const char *node,
					  struct vrms_error *error);

/* Flags of vrms_fork() for a process that nobody waits for, nor for the end of what it prints. */
enum { VRMS_SAN_DETACHED = VRMS_FORK_DETACH | VRMS_FORK_NEW_SESSION | VRMS_FORK_NULL_STDIO };

#endif
