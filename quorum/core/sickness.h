/* sickness.h - decides what happens to hosts that live but lack something which their VMs need.
 *
 * The rule has three means.  A ban keeps a VM from a host.  No VM is banned from its own host,
 * because Pacemaker would stop it if its target were lost.  A move migrates a guest that works.  A
 * fence frees the guests whose storage has failed, which can neither migrate nor stop.
 * The rule keeps no state, so any host can take the next decision.  doc/sick-hosts.md describes
 * it for admins.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_SICKNESS_H
#define VRMS_QUORUM_CORE_SICKNESS_H

#include "quorum/core/need.h"

enum {
	VRMS_SICK_NO_HOST = -1,
	/* These count from the failure of a host's storage.  An array may take 90 s to take over.
	 */
	VRMS_SICK_EVACUATE_MS = 60000,
	VRMS_SICK_FENCE_MS = 100000,
	/* When two hosts have had the same fault, one may recover this long after the other. */
	VRMS_SICK_LAG_MS = 300000,
	/* A held VM has this score on its host, which outweighs a preference but not a move. Unlike
	   a ban of the only other host, it lets the VM migrate at a standby. */
	VRMS_SICK_HOLD_SCORE = 500000,
};

/* What is done for the guests of a host, or why nothing is. */
enum vrms_cure {
	VRMS_CURE_NONE, /* None of them suffers. */
	VRMS_CURE_WAIT,
	VRMS_CURE_MIGRATE,
	VRMS_CURE_FENCE,
	VRMS_CURE_MAINTENANCE,
	VRMS_CURE_NO_TARGET,
	VRMS_CURE_NO_ROOM,
	VRMS_CURE_GUESTS_STAY,
	VRMS_CURE_NO_FENCE,
	VRMS_CURE_COUNT,
};

struct vrms_sick_host {
	struct vrms_need_view *views; /* [need] */
	bool takes_vms;
	bool has_other_guests; /* It runs domains that are not among the VMs below. */
	bool can_be_fenced;    /* It has a fence device, and the others would keep their quorum. */
	enum vrms_cure cure;   /* a result */
	bool has_stuck_guest;  /* private */
};

struct vrms_sick_use {
	int need;
	enum vrms_need_kind kind;
	bool is_vital;      /* The running guest does not work without it. */
	bool is_for_target; /* The host that the guest leaves can do without it. */
};

struct vrms_sick_vm {
	struct vrms_sick_use *uses; /* A VM without any is neither banned nor moved. */
	int use_count;
	int host; /* or VRMS_SICK_NO_HOST */
	bool should_run, can_migrate;
	bool is_managed; /* Neither the VM nor its host nor the cluster is in maintenance. */
	bool *bans;      /* [host], a result */
	int target;      /* a result: the host to which it has to migrate, or VRMS_SICK_NO_HOST */
	/* The forecast sets these two. */
	int next_host;
	bool would_stop; /* also for a restart */
	bool leaves;     /* private */
	bool is_held;    /* a result: no preference may draw it to a sick host that is not banned */
	bool may_restart; /* the result of vrms_sickness_allow_restarts() */
};

struct vrms_sick_cluster {
	struct vrms_sick_host *hosts;
	struct vrms_sick_vm *vms;
	int host_count, vm_count;
	/* Finds out what Pacemaker would do with the VMs' bans and targets, after the fence of a
	 * host unless that is VRMS_SICK_NO_HOST.  Returns false if it cannot, or if another
	 * resource would end. */
	bool (*forecast)(struct vrms_sick_cluster *cluster, int fenced);
	void *context;
};

/* Sets all bans, targets and cures.  Returns the host to fence once the bans are in force, or
 * VRMS_SICK_NO_HOST. */
int vrms_sickness_decide(struct vrms_sick_cluster *cluster);

/* Finds the guests whose storage is missing on their host, and which would start on another host
 * without displacing any VM.  The agent may restart such a guest if I/O errors keep it paused.  The
 * bans that this function sets are only for its forecasts. */
void vrms_sickness_allow_restarts(struct vrms_sick_cluster *cluster);

/* Returns whether the guest has been without its storage for so long that its host may soon be
 * fenced. */
bool vrms_sickness_is_stranded(const struct vrms_sick_cluster *cluster,
			       const struct vrms_sick_vm *vm);

/* Returns whether the host is known to lack something without which the VM cannot leave or arrive.
 */
bool vrms_sickness_prevents_migration(const struct vrms_sick_cluster *cluster,
				      const struct vrms_sick_vm *vm, int host);

#endif
