/* turn.h - lets the commands that conflict wait for each other, on whichever hosts they run.
 *
 * A command claims keys in a file of its host, on which it holds a lock.  So a claim ends with its
 * process and with its host.  The command then asks all hosts for their claims, and has its turn
 * when none of them conflicts.  Of two commands that do this at once, at least one sees the other.
 * The later one then steps back, as in Lamport's one-bit algorithm (JACM 33(2), 1986).
 *
 * A command takes its turns in the order of enum vrms_turn, which rules out a deadlock.  Pacemaker
 * takes none, so no turn holds up a fail-over.  Without vrmsd the claims of other hosts are
 * unknown.  vrms(8) says how long a command waits for a vrmsd that does not answer.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_TURN_H
#define VRMS_CLI_DOMAIN_TURN_H

#include "cli/base/task.h"

enum vrms_turn {
	/* A command plans where all VMs are to run.  The names are those of the hosts whose standby
	 * it changes. */
	VRMS_TURN_PLAN,
	VRMS_TURN_VMS,   /* It changes the resources with these ids, or assigns these disks to a VM.
			  */
	VRMS_TURN_MOVES, /* It writes move constraints. */
	VRMS_TURN_COUNT
};

struct vrms_turn_wish {
	enum vrms_turn turn;
	const json_t *names; /* an array, or NULL */
	/* The claim conflicts only by its names.  For the moves, it also conflicts with a claim
	 * that is not narrow. */
	bool is_narrow;
	bool gives_way; /* The command does not wait, and gets -EBUSY. */
	bool is_urgent; /* It goes before all others that wait, and waits less for a vrmsd. */
	/* Is asked while the command waits, and may end the wait with an error.  It may be NULL. */
	int (*go_on)(void *context, struct vrms_error *error);
	void *context;
};

/* Ends this process's earlier turn of that kind, and waits for a new one.  It says on standard
 * error for whom.  A dry run takes no turn.
 *
 * Returns 1 if it has waited, 0 if not, or an error of vrms_task_sleep(). */
VRMS_MUST_CHECK int vrms_turn_take(struct vrms_task *task, const struct vrms_turn_wish *wish);

/* Does the same for one name, which may be NULL, and returns 0 also after a wait. */
VRMS_MUST_CHECK int vrms_turn_take_one(struct vrms_task *task, enum vrms_turn turn,
				       const char *name, bool is_narrow);

void vrms_turn_end(enum vrms_turn turn);

/* Returns whether this process has the turn, and with a name whether that is part of it. */
bool vrms_turn_is_held(enum vrms_turn turn, const char *name);

/* Returns the array with the names of this process's turn, or NULL. */
const json_t *vrms_turn_names(enum vrms_turn turn);

/* Returns the last name of this process's turn, or "". */
const char *vrms_turn_last_name(enum vrms_turn turn);

/* Returns whether it is known that no command of that host has one of this process's turns.  It
 * asks again if the host had not answered when this process took its last turn. */
bool vrms_turn_has_heard(const struct vrms_cib *cib, const char *host);

/* Answers "turns" with {claims: [{turn, names, narrow, since_ms, pid, command, raised}]}. */
vrms_gather_answer_fn vrms_turn_answer;

#endif
