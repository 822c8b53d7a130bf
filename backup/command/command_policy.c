/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_policy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/cib_query.h"
#include "cluster/node_name.h"
#include "pacemaker/cib_vm_settings.h"

void vrms_policy_world_done(struct vrms_policy_world *world)
{
	vrms_policies_free(world->policies);
	vrms_live_list_done(&world->vms);
	vrms_cluster_close(world->cluster);
	memset(world, 0, sizeof(*world));
}

static const char *or_own(const char *wanted, const char *own)
{
	return wanted != NULL || own[0] == '\0' ? wanted : own;
}

/* The command line and the environment win over the file. */
static void complete(struct vrms_cli *cli, const struct vrms_policies *policies)
{
	bool has_key = cli->key_file != NULL || cli->key_command != NULL;

	cli->repository = or_own(cli->repository, policies->repository);
	cli->key_file = has_key ? cli->key_file : or_own(cli->key_file, policies->key_file);
	cli->key_command =
	    has_key ? cli->key_command : or_own(cli->key_command, policies->key_command);
	cli->connect = or_own(cli->connect, policies->connect);
	cli->scratch = or_own(cli->scratch, policies->scratch);
}

int vrms_policy_world_read(const struct vrms_cli *cli, bool is_optional,
			   struct vrms_policy_world *ret_world, struct vrms_error *error)
{
	memset(ret_world, 0, sizeof(*ret_world));
	int rc = vrms_cli_read_policies(cli, is_optional, &ret_world->policies, error);

	if (rc < 0) {
		return rc;
	}
	ret_world->cli = *cli;
	complete(&ret_world->cli, ret_world->policies);
	return 0;
}

/* One VM's wrong word is no reason to back up none. */
static void hear_wishes(struct vrms_policy_world *world, const struct vrms_cluster *saved)
{
	if (world->cluster == NULL && saved == NULL) {
		return;
	}
	const struct vrms_cib *cib = vrms_cluster_cib(saved ?: world->cluster);

	world->has_cib_policies = true;
	world->are_policies_old = saved != NULL || !vrms_cluster_has_quorum(world->cluster);
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const char *wish =
		    vrms_cib_is_vm(cib, i) ? vrms_cib_vm_setting(cib, i, "vrms-backup") : NULL;
		char name[VRMS_DOMAIN_NAME_BYTES];
		struct vrms_error why;

		if (wish == NULL) {
			continue;
		}
		free(vrms_stopped_describe(cib, i, name));
		if (vrms_policies_wish(world->policies, name, wish, &why) < 0) {
			vrms_cli_note(why.text);
		}
	}
}

static int open_cluster(struct vrms_policy_world *world, struct vrms_error *error)
{
	struct vrms_cib *cib = NULL;

	if (!world->is_for_display) {
		return vrms_cluster_open(&world->cluster, error);
	}
	int rc = vrms_cib_query_for_display(&cib, error);

	if (rc == 0) {
		world->cluster = vrms_cluster_new(cib, vrms_own_name(cib));
	}
	return rc;
}

int vrms_policy_world_look(struct vrms_policy_world *world, struct vrms_error *error)
{
	struct vrms_cluster *saved VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc;

	vrms_live_list_done(&world->vms);
	vrms_cluster_close(VRMS_TAKE(world->cluster));
	rc = vrms_live_list_read(world->cli.connect, &world->vms, error);
	world->has_libvirt = rc == 0;
	if (rc == 0 || rc == -ENOTCONN) {
		rc = open_cluster(world, error);
	}
	world->is_standalone = rc == -ENOTCONN && vrms_cluster_read_saved(&saved) == NULL;
	if ((rc == 0 || rc == -ENOTCONN) && !world->has_cib_policies) {
		hear_wishes(world, saved);
	}
	if (rc == -ENOTCONN) {
		vrms_error_clear(error);
		rc = 0;
	}
	return rc;
}

enum vrms_place vrms_policy_place(const struct vrms_policy_world *world, const char *vm,
				  const char **ret_node)
{
	const struct vrms_live_vm *own = vrms_live_list_find(&world->vms, vm);
	const struct vrms_cluster *cluster = world->cluster;
	const char *resource = vrms_cluster_resource(cluster, vm);
	const char *node = resource != NULL ? vrms_cluster_active_on(cluster, resource) : NULL;

	*ret_node = node != NULL ? node : "";
	/* Without quorum this node may be fenced at any moment, and another one go on. */
	if (cluster != NULL && !vrms_cluster_has_quorum(cluster)) {
		return VRMS_PLACE_NO_QUORUM;
	}
	if (own == NULL || own->is_arriving) {
		return VRMS_PLACE_ELSEWHERE;
	}
	if (own->is_active) {
		return VRMS_PLACE_HERE;
	}
	if (node != NULL) {
		return VRMS_PLACE_ELSEWHERE;
	}
	return vrms_policy_is_keeper(world) ? VRMS_PLACE_OFF : VRMS_PLACE_OFF_OTHERS;
}

bool vrms_policy_is_keeper(const struct vrms_policy_world *world)
{
	if (world->cluster == NULL) {
		return world->is_standalone;
	}
	return !world->are_policies_old && vrms_cluster_has_quorum(world->cluster) &&
	       vrms_cluster_is_coordinator(world->cluster);
}
