/* command_policy.h - what schedule and status share: the policies, the VMs here, the cluster.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_COMMAND_POLICY_H
#define VRMS_BACKUP_COMMAND_COMMAND_POLICY_H

#include "backup/command/cli.h"
#include "backup/vm/cluster.h"
#include "backup/vm/live_list.h"
#include "backup/policy/policy.h"

/* Whose a VM's backup is now. */
enum vrms_place {
	VRMS_PLACE_HERE,
	VRMS_PLACE_ELSEWHERE,  /* runs on another node, or nowhere that is known */
	VRMS_PLACE_OFF,        /* and ours to take */
	VRMS_PLACE_OFF_OTHERS, /* another node takes it */
	VRMS_PLACE_NO_QUORUM,
};

struct vrms_policy_world {
	struct vrms_cli cli; /* completed from the file; borrows from policies */
	struct vrms_policies *policies;
	struct vrms_live_list vms;
	struct vrms_cluster *cluster; /* NULL if Pacemaker does not answer */
	bool is_standalone;           /* This host belongs to no cluster. */
	bool is_for_display; /* Nothing is decided, so vm-watch's copy of the CIB will do. */
	bool has_libvirt;
	bool has_cib_policies; /* The attributes vrms-backup have been read, which happens once. */
	bool are_policies_old; /* They were read without quorum, so they prune nothing. */
};

void vrms_policy_world_done(struct vrms_policy_world *world); /* accepts a zeroed one */

/* Reads the file.  is_optional: the default one may be missing. */
VRMS_MUST_CHECK int vrms_policy_world_read(const struct vrms_cli *cli, bool is_optional,
					   struct vrms_policy_world *ret_world,
					   struct vrms_error *error);
/* Asks libvirt and Pacemaker, anew each time.  Without either the world is empty. */
VRMS_MUST_CHECK int vrms_policy_world_look(struct vrms_policy_world *world,
					   struct vrms_error *error);

/* ret_node: where it runs, "" unknown; borrowed until the next call. */
enum vrms_place vrms_policy_place(const struct vrms_policy_world *world, const char *vm,
				  const char **ret_node);

/* True when this node does what is done once for the whole repository. */
bool vrms_policy_is_keeper(const struct vrms_policy_world *world);

/* Keeps the points that the policies' rules keep, removes the others, frees the space.
 * policies: NULL takes the rules of the command line. */
VRMS_MUST_CHECK int vrms_care_prune(const struct vrms_cli *cli,
				    const struct vrms_policies *policies, struct vrms_error *error);

/* As the command "verify"; with --new again_ppm millionths of what was read before are read again,
 * beginning with what waits longest.
 * With no_blocks it reads no block, as "check" does. */
VRMS_MUST_CHECK int vrms_care_verify(const struct vrms_cli *cli, bool no_blocks, uint32_t again_ppm,
				     struct vrms_error *error);

#endif
