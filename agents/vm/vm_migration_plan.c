/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the flags and the URIs of a live migration. */
#include <errno.h>
#include <libvirt/libvirt.h>

#include "agents/vm/vm_migration_job.h"

static unsigned int choose_flags(const struct vrms_vm_config *config, unsigned int flags)
{
	flags |= VIR_MIGRATE_LIVE;
	flags &= ~(unsigned int)VIR_MIGRATE_UNDEFINE_SOURCE; /* the agent does that itself */
	if (config->migration_p2p) {
		flags |= VIR_MIGRATE_PEER2PEER;
	}
	if (config->migration_tunnelled) {
		flags |= VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_TUNNELLED;
	}
	if (config->migration_tls) {
		flags |= VIR_MIGRATE_TLS;
	}
	if (config->migration_auto_converge) {
		flags |= VIR_MIGRATE_AUTO_CONVERGE;
	}
	if (config->migration_post_copy) {
		flags |= VIR_MIGRATE_POSTCOPY;
	}
	return flags;
}

static int plan_uris(struct vrms_journey *journey, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	const char *node = vm->call->migrate_target;
	int rc = vrms_vm_local_uri(vm, journey->local_uri, error);

	if (rc == 0) {
		rc = vrms_vm_peer_uri(vm->config, journey->local_uri, node, journey->target_uri,
				      error);
	}
	if (rc == 0) {
		rc = vrms_vm_migrate_uri(vm->config, journey->local_uri, node,
					 journey->options.migrateuri, journey->migrate_uri, error);
	}
	if ((journey->flags & VIR_MIGRATE_TUNNELLED) != 0) {
		journey->migrate_uri[0] = '\0';
	}
	return rc;
}

int vrms_journey_plan(struct vrms_journey *journey, struct vrms_error *error)
{
	const struct vrms_vm_config *config = journey->vm->config;

	if (!vrms_param_is_set(journey->vm->call->migrate_target)) {
		return vrms_error_set(error, -EINVAL,
				      "OCF_RESKEY_CRM_meta_migrate_target: not set: where to?");
	}
	int rc = vrms_migrate_options_parse(config->migrate_options, &journey->options, error);
	if (rc < 0) {
		return rc;
	}
	journey->flags = choose_flags(config, journey->options.flags);
	journey->wants_post_copy =
	    config->migration_post_copy || journey->options.postcopy_after_precopy;
	/* A move of the balancer is optional, so it must stay abortable and must not suspend the
	 * guest.  A post-copy delays every fail-over, and the VM dies with either host. */
	if (journey->cluster.is_automatic) {
		journey->flags &= ~(unsigned int)VIR_MIGRATE_POSTCOPY;
		journey->wants_post_copy = false;
		journey->options.timeout_ms = 0;
	}
	return plan_uris(journey, error);
}
