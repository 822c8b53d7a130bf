/* vm_migration_job.h - one live migration on its way: begun, followed, helped along, ended in time.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_MIGRATION_VM_MIGRATION_JOB_H
#define VRMS_AGENTS_VM_MIGRATION_VM_MIGRATION_JOB_H

#include "agents/vm/vm.h"
#include "agents/vm/cluster.h"
#include "agents/vm/migration/convergence.h"
#include "agents/vm/vm_peers.h"

/* A live migration: the plan is the caller's, the rest is filled on the way. */
struct vrms_journey {
	/* The plan. */
	struct vrms_vm *vm;
	const struct vrms_domain_id *id;
	struct vrms_migrate_options options;
	struct vrms_migrate_options defaults; /* the cluster's; options may point into them */
	struct vrms_convergence convergence;
	bool is_qemu; /* libvirt's driver for Xen has neither auto-converge nor numbers of a job */
	char local_uri[VRMS_URI_BYTES];
	char target_uri[VRMS_URI_BYTES];
	char migrate_uri[VRMS_URI_BYTES]; /* "": the target says */
	unsigned int flags;               /* virDomainMigrateFlags */
	bool wants_post_copy;             /* after the first pass */
	struct vrms_hypervisor *target;   /* NULL when it could not be set up */
	struct vrms_vm_cluster cluster;   /* polled once before the migration begins */

	int64_t started_ms;
	int64_t logged_ms;
	int64_t alive_ms;         /* the target's last sign of life */
	int64_t calm_ms;          /* when no recovery was last seen to wait for this migration */
	uint64_t remaining_bytes; /* at the last look */
	bool was_target_away;     /* and has not shown the VM since */
	bool is_ending;           /* only its outcome is waited for */
	const char *hopeless;     /* why it is given up before its time; NULL: it is not */
	bool is_underway;         /* begun, and its outcome is not known */
	bool is_aborted;          /* libvirt has accepted the request to abort it */
	char lost_node[VRMS_VM_NODE_BYTES]; /* whose loss it was aborted for; "": none */
	const char *obstacle; /* why it was last not aborted for a lost node, or NULL */
	bool is_post_copy;
	bool is_suspended;
};

/* Fills in the options, the flags, the URIs and the help for a busy guest.
 * Errors: -EINVAL, -E2BIG, -ENAMETOOLONG. */
VRMS_MUST_CHECK int vrms_journey_plan(struct vrms_journey *journey, struct vrms_error *error);

/* Limits the next calls to a moment, and never longer than the action has. */
void vrms_journey_limit_call(const struct vrms_vm *vm, struct vrms_hypervisor *hypervisor);

/* Begins the migration and follows it to its end.
 *
 * Aborts a pre-copy that has stalled (migration/convergence.h), or shortly before the action's
 * time-out. A post-copy cannot turn back and is only waited for.  Gives up when the target has
 * shown no life for 15 s, or when all hosts shut down, and aborts a pre-copy when a node is lost:
 * Pacemaker begins nothing, not even a fence, meanwhile. Returns 0 when the machine has left, or
 * what it failed of: -ETIMEDOUT also when it may still be under way (see is_underway).
 */
VRMS_MUST_CHECK int vrms_journey_travel(struct vrms_journey *journey, struct vrms_error *error);

#endif
