/* The migrations of the fake hypervisor (hypervisor.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "tests/fakes/vm_world.h"

static struct fake_hypervisor *of(struct vrms_hypervisor *port)
{
	return port->context;
}

static int open_peer(struct vrms_hypervisor *port, const char *uri,
		     struct vrms_hypervisor **ret_peer, struct vrms_error *error)
{
	struct fake_world *world = of(port)->world;
	int rc = fake_enter(port, "open_peer", error);

	if (rc == 0) {
		fake_append(world->peer_uri, sizeof(world->peer_uri), uri, " ");
		*ret_peer = &world->target.port;
	}
	return rc;
}

static void close_peer(struct vrms_hypervisor *peer)
{
	fake_append(of(peer)->calls, sizeof(of(peer)->calls), "close_peer", " ");
}

static int begin(struct vrms_hypervisor *port, const struct vrms_migration *migration,
		 struct vrms_error *error)
{
	struct fake_world *world = of(port)->world;
	int rc = fake_enter(port, "begin", error);

	if (rc == 0) {
		world->is_migrating = true;
		world->migration_started_ms = world->now_ms;
		world->migration_flags = migration->flags;
		fake_append(world->migration_xml, sizeof(world->migration_xml),
			    migration->xml ?: "", "");
		world->migration_speed_mibs = migration->speed_mibs;
		world->migration_spares_backup = migration->spares_backup;
		fake_append(world->migration_uri, sizeof(world->migration_uri),
			    migration->migrate_uri == NULL ? "" : migration->migrate_uri, "");
	}
	return rc;
}

static void arrive(struct fake_world *world)
{
	fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_RUNNING,
		       VIR_DOMAIN_RUNNING_MIGRATED);
	world->is_migrating = false;
	if (!world->stays_after_migration) {
		world->has_migrated = true;
		fake_domain_end(&world->local.domains[0]);
		world->has_process = false;
	}
}

static int fail_migration(struct fake_world *world, struct vrms_migration_progress *progress,
			  struct vrms_error *error)
{
	progress->phase = VRMS_MIGRATION_FAILED;
	progress->failure = vrms_error_set(error, world->is_aborted ? -EIO : world->migration_rc,
					   world->is_aborted ? "canceled" : "the wire broke");
	if (world->arrives_though_failed) {
		arrive(world);
	}
	if (world->leaves_rest_on_target) {
		fake_world_add(&world->target, "web", FAKE_UUID, VIR_DOMAIN_PAUSED,
			       VIR_DOMAIN_PAUSED_MIGRATION);
	}
	world->is_migrating = false;
	return 0;
}

static int poll_migration(struct vrms_hypervisor *port, const char *uuid,
			  struct vrms_migration_progress *progress, struct vrms_error *error)
{
	struct fake_world *world = of(port)->world;
	int64_t spent_ms = world->now_ms - world->migration_started_ms;
	int rc = fake_enter(port, "poll", error);

	(void)uuid;
	if (rc < 0 || !world->is_migrating) {
		return rc;
	}
	if (world->is_aborted) {
		return fail_migration(world, progress, error);
	}
	/* The adapter waits a moment for the end. */
	int64_t left_ms =
	    world->migration_ms == FAKE_NEVER ? INT64_MAX : world->migration_ms - spent_ms;
	int64_t wait_ms = MAX(0, MIN(left_ms, 500));

	fake_world_pass(world, wait_ms);
	spent_ms += wait_ms;
	if (world->migration_ms != FAKE_NEVER && spent_ms >= world->migration_ms) {
		if (world->migration_rc < 0) {
			return fail_migration(world, progress, error);
		}
		arrive(world);
		progress->phase = VRMS_MIGRATION_SUCCEEDED;
		return 0;
	}
	progress->total_bytes = 1U << 30U;
	progress->remaining_bytes = 1U << 29U;
	progress->pass_count = (uint64_t)spent_ms / 1000 + 1;
	return 0;
}

static int abort_migration(struct vrms_hypervisor *port, const char *uuid, struct vrms_error *error)
{
	int rc = fake_enter(port, "abort", error);

	(void)uuid;
	if (rc == 0) {
		of(port)->world->is_aborted = !of(port)->world->abort_fails;
	}
	return rc;
}

static int switch_to_post_copy(struct vrms_hypervisor *port, const char *uuid,
			       struct vrms_error *error)
{
	struct fake_world *world = of(port)->world;
	int rc = fake_enter(port, "post_copy", error);

	(void)uuid;
	if (rc == 0) {
		world->is_post_copy = true;
		world->migration_ms = world->now_ms - world->migration_started_ms + 1000;
	}
	return rc;
}

static int set_downtime(struct vrms_hypervisor *port, const char *uuid, int64_t ms,
			struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "set_downtime", uuid, &domain, error);

	if (rc == 0) {
		of(port)->world->downtime_ms = ms;
	}
	return rc;
}

static int suspend(struct vrms_hypervisor *port, const char *uuid, struct vrms_error *error)
{
	struct fake_domain *domain;
	struct fake_world *world = of(port)->world;
	int rc = fake_enter_domain(port, "suspend", uuid, &domain, error);

	if (rc == 0) {
		world->migration_ms = world->now_ms - world->migration_started_ms + 500;
	}
	return rc;
}

const struct vrms_hypervisor_migration_ops fake_migration_ops = {
    .open_peer = open_peer,
    .close_peer = close_peer,
    .begin = begin,
    .poll = poll_migration,
    .abort = abort_migration,
    .switch_to_post_copy = switch_to_post_copy,
    .set_downtime = set_downtime,
    .suspend = suspend,
};
