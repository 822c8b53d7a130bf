/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the flags and the URIs of a live migration, and the help for a busy guest. */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <limits.h>
#include <string.h>

#include "agents/vm/migration/vm_migration_job.h"

/* QEMU's auto-converge takes 20 % of the guest's processor time at first, and 10 % more at every
 * second pass (migration_trigger_throttle()), so it needs 18 passes to reach its maximum. */
enum { FUTILE_PASSES = 5, FUTILE_PASSES_THROTTLED = 30 };

static const char *lookup(const struct vrms_journey *journey, const char *name)
{
	return journey->vm->call->lookup(journey->vm->call->lookup_context, name);
}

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
	if (config->migration_post_copy) {
		flags |= VIR_MIGRATE_POSTCOPY;
	}
	return flags;
}

/* Adds the cluster's options where the VM's parameters leave the choice open.  A tunnel has no
 * connection of its own, and QEMU cannot combine parallel connections with post-copy or with the
 * compression of a single stream.
 *
 * TLS brings parallel connections along.  GnuTLS renews its key after 32 GiB, which crashes a QEMU
 * that also reads from that connection (GnuTLS's issue 1717), and it reads only from the first. */
static int add_defaults(struct vrms_journey *journey, struct vrms_error *error)
{
	const unsigned int own_streams =
	    VIR_MIGRATE_PARALLEL | VIR_MIGRATE_POSTCOPY | VIR_MIGRATE_COMPRESSED;
	struct vrms_migrate_options *options = &journey->options, *defaults = &journey->defaults;
	const char *text = vrms_vm_cluster_property(&journey->cluster, VRMS_MIGRATE_DEFAULTS);
	int rc = vrms_migrate_defaults_parse(text, defaults, error);

	if (rc < 0 || (journey->flags & VIR_MIGRATE_TUNNELLED) != 0) {
		return rc;
	}
	if (!vrms_param_is_set(journey->vm->config->migration_network_suffix)) {
		options->migrateuri = options->migrateuri ?: defaults->migrateuri;
	}
	if (!vrms_param_is_set(lookup(journey, "migration_tls"))) {
		journey->flags |= defaults->flags & VIR_MIGRATE_TLS;
	}
	if ((journey->flags & own_streams) == 0) {
		journey->flags |= (journey->flags & VIR_MIGRATE_TLS) != 0
				      ? VIR_MIGRATE_PARALLEL
				      : defaults->flags & VIR_MIGRATE_PARALLEL;
		if (defaults->value_count > 0 && options->value_count < VRMS_MIGRATE_VALUE_MAX) {
			options->values[options->value_count++] = defaults->values[0];
		}
	}
	return 0;
}

/* A move of the balancer is optional, so it disturbs the guest only as far as the VM's own
 * parameters ask for that. */
static void plan_convergence(struct vrms_journey *journey)
{
	const struct vrms_vm_config *config = journey->vm->config;
	bool gets_help = journey->is_qemu && !journey->cluster.is_automatic;

	if (config->migration_auto_converge &&
	    (gets_help || vrms_param_is_set(lookup(journey, "migration_auto_converge")))) {
		journey->flags |= VIR_MIGRATE_AUTO_CONVERGE;
	}
	if (gets_help && config->migration_downtime_ms == 0) {
		journey->convergence.downtime_ms = VRMS_DOWNTIME_MS_FIRST;
	}
	int passes = (journey->flags & VIR_MIGRATE_AUTO_CONVERGE) != 0 ? FUTILE_PASSES_THROTTLED
								       : FUTILE_PASSES;

	/* With --timeout, the admin has chosen how a migration ends that does not converge. */
	journey->convergence.futile_count_max = journey->options.timeout_ms > 0 ? INT_MAX : passes;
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
				      "OCF_RESKEY_CRM_meta_migrate_target: not set");
	}
	if (journey->cluster.lacks_properties) {
		return vrms_error_set(error, -EAGAIN,
				      "the CIB cannot be read, and may ask for TLS");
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
	rc = add_defaults(journey, error);
	if (rc == 0) {
		rc = plan_uris(journey, error);
	}
	journey->is_qemu = strncmp(journey->local_uri, "qemu", 4) == 0;
	plan_convergence(journey);
	return rc;
}
