/* cluster.h - reaches the CIB, and polls the state of the nodes there while migrate_to runs.
 *
 * Pacemaker begins no new transition while an action is under way, so a migration has to find out
 * by itself that a fence or a shutdown is waiting for it.  cibadmin is the source because it also
 * works without vrmsd and under pacemaker_remote.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_CLUSTER_H
#define VRMS_AGENTS_VM_CLUSTER_H

#include <libxml/tree.h>

#include "agents/vm/vm.h"
#include "pacemaker/cib_follow.h"
#include "pacemaker/cib_migration.h"

enum { VRMS_VM_NODE_BYTES = 256 };

/* The record of a failed migration counts for an action that begins within this time. */
enum { VRMS_VM_FAILURE_LIFE_S = 20 * 60 };

#define VRMS_VM_RECOVERY_WAITS "Pacemaker has to recover a resource that has failed"

/* Runs vrms_cibadmin_query() for the selected elements without their children, or for the whole
 * CIB if xpath is NULL. */
VRMS_MUST_CHECK int vrms_vm_cluster_query(const struct vrms_vm *vm, const char *xpath,
					  int64_t timeout_ms, struct vrms_child_result *answer,
					  struct vrms_error *error);

/* Returns a document whose root has the elements that the XPath selects, without their children.
 * If the CIB does not answer, it logs that and returns NULL. */
xmlDoc *vrms_vm_cluster_select(const struct vrms_vm *vm, const char *format, ...) VRMS_PRINTF(2, 3);

/* Runs vm-cib-status (vm_cib_status.c), and logs a failure.  `more` may be NULL. */
bool vrms_vm_cluster_change(const struct vrms_vm *vm, const char *option, const char *text,
			    const char *more);

/* Creates or updates one of the VM's records.  `attributes` has names and values in turn. */
bool vrms_vm_cluster_record(const struct vrms_vm *vm, const char *prefix,
			    const char *const *attributes);

/* Deletes all that the XPath selects. */
void vrms_vm_cluster_delete(const struct vrms_vm *vm, const char *format, ...) VRMS_PRINTF(2, 3);

struct vrms_vm_cluster {
	xmlDoc *first;    /* the first answer, with which later ones are compared; NULL: none yet */
	int64_t due_ms;   /* when the next poll is due */
	int online_count; /* of the hosts in a remote host's list at that poll */
	struct vrms_cib_follower follower;
	/* A cluster runs but has not answered yet.  An agent that is run by hand may have none. */
	bool lacks_properties;

	/* The results of the last query that was answered. */
	char lost_node[VRMS_VM_NODE_BYTES]; /* online at first and lost since; "": none */
	bool is_target_fenced;              /* since Pacemaker has planned the migration */
	bool is_target_leaving, is_everybody_leaving;
	bool is_connection_moving; /* the target's, until its stop on the old holder */
	bool is_source_red;        /* by one of its health attributes */
	bool has_new_failure;      /* of any resource, since the first query */
	bool has_move_constraint;  /* a command of vrms has asked for this migration */
	bool is_automatic;         /* that command is the balancer */
};

/* Returns whether a loop should query the CIB again.  It seldom should while vm-watch has seen no
 * change.
 *
 * pacemaker-remoted hangs if its holder dies in the middle of a message
 * (pcmk__read_remote_message()), and the host is then fenced.  So a remote host asks seldom, unless
 * vrmsd's list of hosts changes. */
bool vrms_vm_cluster_is_due(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster);

/* Queries the CIB.  When Pacemaker does not answer, the results stay as they were.
 *
 * A node that shuts down cleanly is not lost, and neither is any node while this partition has no
 * quorum: no fence is waiting then. */
void vrms_vm_cluster_poll(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster);

/* Polls, and repeats that for a while if the properties are still unknown.  A remote host cannot
 * reach the CIB while its connection moves. */
void vrms_vm_cluster_await_properties(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster);

/* Returns true unless it is certain that the configuration, the DC, the nodes' states and their
 * attributes are as at the first poll.  Any such change aborts Pacemaker's transition. */
bool vrms_vm_cluster_has_changed(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster);

/* Returns a cluster property "vrms-migrate-*" as it was at the first poll, or NULL. */
const char *vrms_vm_cluster_property(const struct vrms_vm_cluster *cluster, const char *name);

/* Returns the whole CIB, which the caller frees, or NULL if it cannot be read. */
struct vrms_cib *vrms_vm_cluster_read(const struct vrms_vm *vm);

/* Reads the whole CIB, and returns the result of vrms_cib_refresh_obstacle() for that host. */
const char *vrms_vm_cluster_obstacle(const struct vrms_vm *vm, const char *host);

void vrms_vm_cluster_done(struct vrms_vm_cluster *cluster); /* accepts a zeroed one */

#endif
