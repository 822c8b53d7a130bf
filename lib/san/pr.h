/* pr.h - persistent reservations as decisions: what is on the LUN in, the next command out.
 *
 * Pure.  One job works on one LUN.  It decides from what it has last seen there, not from what it
 * meant to do: after every command that changes keys or reservation it looks again.
 * Source: SPC-4, 5.13 "Persistent reservations".
 *
 * The reservation is Write Exclusive, Registrants Only, and its holder is a key of the cluster
 * that is no node's (vrms_pr_job.cluster_key): so neither the fence nor the stop of a node can
 * take the reservation away from the others.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_PR_H
#define VRMS_SAN_PR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	VRMS_PR_KEYS_MAX = 511, /* what READ KEYS returns in 4096 bytes */
	VRMS_PR_SUBJECTS_MAX = 2,
	VRMS_PR_FAMILIES_MAX = 2,
	VRMS_PR_WERO = 5, /* Write Exclusive, Registrants Only */
	VRMS_PR_WEAR = 7, /* Write Exclusive, All Registrants */
};

/* fence_vrms_scsi's action "status" prints this behind a LUN's name, and vrms doctor reads it. */
#define VRMS_PR_NO_KEY_TEXT "the node has no key on this LUN"

/* Its action "monitor" warns with these words, and "vrms fence add" then refuses the device. */
#define VRMS_PR_KEYLESS_VM_TEXT \
	"a running VM has no key, and may lose its writes once the LUNs are reserved"

/* What READ KEYS and READ RESERVATION say. */
struct vrms_pr_view {
	size_t key_count;
	uint64_t keys[VRMS_PR_KEYS_MAX]; /* one for each registered path: duplicates happen */
	uint32_t generation; /* grows with each change; zero after a power-on, keys kept or not */
	bool is_persistent;  /* over a power loss: PTPL_A of REPORT CAPABILITIES */
	bool can_persist;    /* PTPL_C; read only over the kernel's paths */
	bool is_reserved;
	uint64_t holder; /* 0 when all registrants hold it */
	unsigned type;
};

/* Keys that tell by their form whose they are: (key & mask) == value. */
struct vrms_pr_family {
	uint64_t mask, value;
};

enum vrms_pr_goal {
	VRMS_PR_OFF,     /* subjects have no key, and an unregistered write was seen refused */
	VRMS_PR_ON,      /* the first subject has a key, and the LUN is reserved */
	VRMS_PR_RELEASE, /* subjects have no key; a clean farewell, nothing is proved */
	VRMS_PR_RENEW,   /* as ON after the target forgot: guests live, and a fence is not undone */
	VRMS_PR_CUT,     /* subjects have no key, and had not taken own_key first; OFF follows */
};

/* X(name, text): why a job failed. */
#define VRMS_PR_REASONS(X)                                                                       \
	X(NONE, "no failure")                                                                    \
	X(STRANGER, "the reservation is held by a key that belongs to no node of this cluster")  \
	X(TYPE, "the reservation is of a type that does not shut out unregistered writers only") \
	X(FOREIGN, "a key that belongs to no node of this cluster is registered")                \
	X(UNSUPPORTED, "the target has no persistent reservations")                              \
	X(UNREACHABLE, "no portal can be used")                                                  \
	X(STUBBORN, "the key or the reservation changes again after each command")               \
	X(NOT_REFUSED, "a write of an initiator without a key was not refused")                  \
	X(UNPROVED, "a write of an initiator without a key was neither done nor refused")        \
	X(REFUSED, "the target refuses the command")                                             \
	X(FULL, "the target has no room for more keys: remove those of former nodes with "       \
		"\"release\", or raise the array's limit of registrations")                      \
	X(SELF_OUT, "this host's own key is gone: it is fenced itself, or not let in yet")       \
	X(ATTENTION, "the target asks to come again")

enum vrms_pr_reason {
#define VRMS_PR_ENUM(name, text) VRMS_PR_REASON_##name,
	VRMS_PR_REASONS(VRMS_PR_ENUM)
#undef VRMS_PR_ENUM
};

const char *vrms_pr_reason_text(enum vrms_pr_reason reason);

enum vrms_pr_step_kind {
	VRMS_PR_READ,     /* READ KEYS and READ RESERVATION, then vrms_pr_seen() */
	VRMS_PR_REGISTER, /* REGISTER AND IGNORE EXISTING KEY */
	VRMS_PR_RESERVE,
	VRMS_PR_PREEMPT, /* AND ABORT if .abort */
	VRMS_PR_SETTLE,  /* wait until writes that were under way are through */
	VRMS_PR_PROBE,   /* a write of no blocks from a session that never registered */
	VRMS_PR_UNREGISTER,
	VRMS_PR_DONE,
	VRMS_PR_FAILED,
};

enum vrms_pr_party {
	VRMS_PR_CLUSTER, /* the session that holds the reservation and preempts */
	VRMS_PR_NODE,    /* a session in the name of the node: registers its key */
	VRMS_PR_VICTIM,  /* a session in the name of the victim, never registered */
	VRMS_PR_MARKER,  /* a session of a name of its own: registers the marker key */
	VRMS_PR_PARTY_COUNT,
};

struct vrms_pr_step {
	enum vrms_pr_step_kind kind;
	enum vrms_pr_party party;
	uint64_t key;     /* the party's own; REGISTER: the one to register */
	uint64_t subject; /* PREEMPT: whose registrations go */
	bool abort;       /* PREEMPT: with its commands under way */
	bool aptpl; /* (UN)REGISTER: the last one says whether all keys outlive a power loss */
	enum vrms_pr_reason reason; /* FAILED */
};

/* sense.h tells them from status and sense data. */
enum vrms_pr_answer {
	VRMS_PR_GOOD,
	VRMS_PR_CONFLICT, /* RESERVATION CONFLICT */
	VRMS_PR_UNKNOWN,  /* ILLEGAL REQUEST: the target does not know this command */
	VRMS_PR_AGAIN,    /* not done, and worth asking again */
	VRMS_PR_LOST,     /* the path is gone, or gave no answer in time */
	VRMS_PR_OTHER,    /* any other status */
	VRMS_PR_STANDBY,  /* the path is well, and another one does the work */
	VRMS_PR_FULL,     /* no room for another key */
	VRMS_PR_UNSAVED,  /* a REGISTER may be done, though not for a power loss; else as AGAIN */
	VRMS_PR_ABSENT,   /* no such LUN */
};

struct vrms_pr_job {
	/* Set by the caller before the first step; the rest zeroed. */
	enum vrms_pr_goal goal;
	uint64_t cluster_key;
	uint64_t
	    subjects[VRMS_PR_SUBJECTS_MAX]; /* the node's key first, then its guests'; 0: none */
	const uint64_t *known;              /* every key of this cluster; borrowed */
	size_t known_count;
	/* Forms of this cluster's keys, of former nodes too; those without a mask are none. */
	struct vrms_pr_family families[VRMS_PR_FAMILIES_MAX];
	/* OFF: a key of neither kind is not the victim's, the admin says. */
	bool lets_foreign_be;
	uint64_t marker_key;     /* ON, RENEW and OFF register it, RELEASE removes it; 0: none */
	bool without_reserve;    /* RENEW: a LUN that is not reserved stays so */
	bool without_persisting; /* RENEW over paths: keys that do not persist stay so */
	/* CUT, of two hosts that cut each other, succeeds for one.  Each registers its session with
	 * a fencer key, looks then, and removes the other's fencer key before anything else.  The
	 * host that looks later either stops the other's session, or finds its own key gone. */
	uint64_t own_key, own_fencer_key, rival_fencer_key;
	unsigned path_count; /* portals of this LUN */

	/* The state. */
	unsigned path; /* which portal is in use */
	struct vrms_pr_view view;
	bool has_view;
	bool is_registered; /* the cluster's session, on this path */
	bool is_holder;     /* and it has the reservation itself: it must stay registered */
	bool without_abort, without_aptpl;
	bool has_aborted; /* a preempt took the victim's commands under way with it */
	bool is_dirty;    /* another did not, or nobody knows */
	bool is_settled;
	bool is_proved;
	bool is_finished;
	bool has_let_in; /* the node's key was registered */
	bool must_yield; /* CUT: the rival has stopped this session, and gets time to win */
	unsigned again_count, round_count, unsaved_count, stall_count;
	enum vrms_pr_reason reason;
};

/* The next command.  Asking twice without an answer gives the same step. */
void vrms_pr_next(struct vrms_pr_job *job, struct vrms_pr_step *ret_step);

/* What became of the last step; a READ that worked goes to vrms_pr_seen() instead. */
void vrms_pr_answered(struct vrms_pr_job *job, enum vrms_pr_answer answer);
void vrms_pr_seen(struct vrms_pr_job *job, const struct vrms_pr_view *view);

/* Lets a job go on that has failed as UNREACHABLE or ATTENTION, maybe over another path. */
void vrms_pr_resume(struct vrms_pr_job *job);

bool vrms_pr_view_has(const struct vrms_pr_view *view, uint64_t key);
/* The first key of the view that is neither known nor of a family of the job; 0: there is none.
 * It may be anybody's, a node's own kernel included. */
uint64_t vrms_pr_foreign_key(const struct vrms_pr_job *job, const struct vrms_pr_view *view);
/* STRANGER or TYPE when the reservation in the job's view is none to work with, else NONE. */
enum vrms_pr_reason vrms_pr_what_forbids(const struct vrms_pr_job *job);

/* True when the reservation refuses the writes of everybody without a key. */
bool vrms_pr_view_shuts_out(const struct vrms_pr_view *view);

/* "READ", "REGISTER AND IGNORE EXISTING KEY", ...: for logs. */
const char *vrms_pr_step_name(const struct vrms_pr_step *step);
/* "GOOD", "RESERVATION CONFLICT", ... */
const char *vrms_pr_answer_name(enum vrms_pr_answer answer);
/* "write exclusive, registrants only", ... */
const char *vrms_pr_type_name(unsigned type);

#endif
