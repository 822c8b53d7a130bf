/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <libvirt/libvirt.h>
#include <limits.h>
#include <string.h>

#include "agents/vm/migration/vm_migration_job.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "tests/unit/unit.h"

enum {
	TLS = VIR_MIGRATE_TLS,
	PARALLEL = VIR_MIGRATE_PARALLEL,
	THROTTLE = VIR_MIGRATE_AUTO_CONVERGE
};

/* A VM has one parameter, and the other members are what its plan should have. */
struct row {
	const char *name, *value;
	unsigned int flags;
	const char *uri;
	int64_t connections, downtime_ms;
	int passes;
};

static const char *lookup(void *context, const char *name)
{
	const struct row *row = context;

	if (strcmp(name, row->name) == 0) {
		return row->value;
	}
	return strcmp(name, "hypervisor") == 0 ? "qemu:///system" : NULL;
}

static void check_plan(struct row *row, bool is_automatic)
{
	const struct vrms_ocf_call call = {.migrate_target = "b",
					   .lookup = lookup,
					   .lookup_context = row};
	struct vrms_vm_config config;
	struct vrms_error error;

	vrms_vm_config_read_leniently(&call, &config, &error);
	struct vrms_vm vm = {.call = &call, .config = &config};
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse("<xpath-query><nvpair name='vrms-migrate-options' value='--migrateuri "
			   "tcp://%n-mig --tls --parallel-connections 4'/></xpath-query>");
	struct vrms_journey journey = {.vm = &vm,
				       .cluster = {.first = answer, .is_automatic = is_automatic}};
	struct vrms_journey unanswered = {.vm = &vm, .cluster.lacks_properties = true};

	ck_assert_int_lt(vrms_journey_plan(&unanswered, &error), 0);
	ck_assert_int_eq(vrms_journey_plan(&journey, &error), 0);
	ck_assert_uint_eq(journey.flags & (TLS | PARALLEL | THROTTLE), row->flags);
	ck_assert_str_eq(journey.migrate_uri, row->uri);
	ck_assert_uint_le(journey.options.value_count, 1);
	ck_assert_int_eq(journey.options.values[0].number, row->connections);
	ck_assert_int_eq(journey.convergence.downtime_ms, row->downtime_ms);
	ck_assert_int_eq(journey.convergence.futile_count_max, row->passes);
}

START_TEST(own_parameters_win_over_the_cluster_and_the_defaults)
{
	const unsigned int all = TLS | PARALLEL | THROTTLE;
	struct row rows[] = {
	    {"migrate_options", "--unsafe", all, "tcp://b-mig", 4, 300, 30},
	    {"migrate_options", "--migrateuri %n-x", all, "tcp://b-x", 4, 300, 30},
	    {"migrate_options", "--parallel-connections 8", all, "tcp://b-mig", 8, 300, 30},
	    {"migrate_options", "--timeout 900", all, "tcp://b-mig", 4, 300, INT_MAX},
	    {"migrateuri", "%n-x", all, "tcp://b-x", 4, 300, 30},
	    {"migration_network_suffix", "-x", all, "tcp://b-x", 4, 300, 30},
	    {"migration_tls", "false", PARALLEL | THROTTLE, "tcp://b-mig", 4, 300, 30},
	    {"migration_post_copy", "true", TLS | THROTTLE, "tcp://b-mig", 0, 300, 30},
	    {"migration_tunnelled", "true", THROTTLE, "", 0, 300, 30},
	    {"migration_auto_converge", "false", TLS | PARALLEL, "tcp://b-mig", 4, 300, 5},
	    {"migration_downtime", "50", all, "tcp://b-mig", 4, 0, 30},
	    {"hypervisor", "xen:///", TLS | PARALLEL, "tcp://b-mig", 4, 0, 5},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		check_plan(&rows[i], false);
	}
}
END_TEST

START_TEST(the_balancer_slows_a_guest_only_on_request)
{
	struct row plain = {"", NULL, TLS | PARALLEL, "tcp://b-mig", 4, 0, 5};
	struct row asked = {
	    "migration_auto_converge", "true", TLS | PARALLEL | THROTTLE, "tcp://b-mig", 4, 0, 30};

	check_plan(&plain, true);
	check_plan(&asked, true);
}
END_TEST

UNIT_MAIN("vm_migration_plan", own_parameters_win_over_the_cluster_and_the_defaults,
	  the_balancer_slows_a_guest_only_on_request)
