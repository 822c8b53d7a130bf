/* The targets for the readers of the CIB, of the planner's files and of Corosync's texts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "cli/domain/explain.h"
#include "cli/hosts/ring_conf.h"
#include "cli/planning/votes.h"
#include "cluster/balancer.h"
#include "cluster/roll_record.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_ops.h"
#include "pacemaker/cib_site.h"
#include "pacemaker/cib_start_order.h"
#include "pacemaker/cib_vm_settings.h"
#include "placement/io/cib_moves.h"
#include "placement/io/cib_settings.h"
#include "placement/io/cib_unfit.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"
#include "quorum/fencing/cib_fencing.h"
#include "quorum/fencing/host_policy.h"
#include "quorum/fencing/remote_facts.h"
#include "quorum/fencing/topology.h"
#include "quorum/watch/cib_vms.h"
#include "quorum/watch/vm_fail_count.h"

static void ask_about_resource(const struct vrms_cib *cib, int resource, int node)
{
	const char *id = vrms_cib_resource(cib, resource)->id;
	char stale[VRMS_CIB_HOLD_XPATH_BYTES];

	assert(vrms_cib_find_resource(cib, id) != VRMS_CIB_NONE);
	assert(vrms_cib_host(cib, resource) < vrms_cib_node_count(cib));
	assert(llabs(vrms_cib_location_score(cib, resource, node)) <= VRMS_CIB_INFINITY);
	assert(vrms_cib_op(cib, resource, "monitor").timeout_ms >= 0);
	vrms_cib_health_score(cib, node);
	vrms_cib_may_run(cib, resource, node);
	vrms_cib_is_discovered(cib, resource, node);
	vrms_cib_is_barred(cib, resource, node);
	vrms_cib_is_recovered(cib, resource);
	vrms_cib_definition_version(cib, resource);
	vrms_cib_fencing_on_fail(vrms_cib_root(cib), id);
	vrms_cib_hold_find(cib, resource, stale);
	vrms_cib_vms_read(cib, resource, node, &(struct vrms_cib_vm){0});
	vrms_fail_counts_read(vrms_cib_root(cib), vrms_cib_node(cib, node)->name, id);
}

static void ask_about_fencing(const struct vrms_cib *cib, const char *name)
{
	struct vrms_remote_facts *facts = vrms_xcalloc(1, sizeof(*facts));

	fuzz_ok(vrms_topology_check_cib(cib, name, "fence_vrms_verdict", &fuzz_error));
	assert(vrms_topology_times(cib).order_ms >= 0);
	vrms_cib_fencing_read(cib, name);
	vrms_host_policy_read(cib, name);
	free(vrms_host_policy_storage_input(cib, name));
	vrms_remote_facts_read(cib, name, facts);
	free(facts);
}

/* Most of a CIB is read only when somebody asks, so the target asks about one of its nodes. */
FUZZ(cib)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int *order VRMS_CLEANUP(vrms_freep) = NULL;

	if (!fuzz_ok(vrms_cib_read((const char *)in->data, in->size, "cib", &cib, &fuzz_error)) ||
	    vrms_cib_node_count(cib) == 0) {
		return;
	}
	int node = (int)in->size % vrms_cib_node_count(cib);

	for (int resource = 0; resource < vrms_cib_resource_count(cib); resource++) {
		ask_about_resource(cib, resource, node);
	}
	ask_about_fencing(cib, vrms_cib_node(cib, node)->name);
	assert(vrms_cib_start_order(cib, &order) <= vrms_cib_resource_count(cib));
	assert(vrms_cib_site_stop_ms(cib, 2) >= 0);
	json_decref(vrms_roll_status(cib));
}

static void read_vm_records(const struct vrms_cib *cib, int vm, int node)
{
	vrms_cib_vm_setting(cib, vm, "vrms-backup");
	vrms_cib_refresh_obstacle(cib, vm, node);
	VRMS_EACH_AWAITED (first, cib, vm) {
		assert(first < vrms_cib_resource_count(cib));
	}
	vrms_explain_no_failover(cib, vm);
	json_decref(vrms_explain_failing_migration(cib, vm));
	json_decref(vrms_explain_not_running(cib, vm));
	json_decref(vrms_explain_not_on(cib, vm, node));
	json_decref(vrms_explain_preference(cib, vm, node));
}

/* Our own records in a CIB, and the reasons that it gives for a VM's state. */
FUZZ(cib_records)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};

	if (!fuzz_ok(vrms_cib_read((const char *)in->data, in->size, "cib", &cib, &fuzz_error)) ||
	    vrms_cib_node_count(cib) == 0) {
		return;
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_resource(cib, i)->kind == VRMS_CIB_PRIMITIVE) {
			read_vm_records(cib, i, (int)in->size % vrms_cib_node_count(cib));
		}
	}
	assert(vrms_balancer_settings(cib, 1800000000).rest_s <= VRMS_BALANCE_REST_MAX_S);
	json_decref(vrms_cib_unfit_read(cib));
	if (fuzz_ok(vrms_cib_edit_open(&edit, in->text, &fuzz_error))) {
		vrms_cib_clear_strategy(&edit);
		vrms_cib_write_strategy(&edit);
		vrms_cib_write_stickiness(&edit);
	}
}

static void import(const char *text, const struct vrms_cib *cib)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_import_notes notes;

	if (fuzz_ok(vrms_import_text(text, "state", &notes, &model, &fuzz_error)) && cib != NULL) {
		vrms_cib_scores_fit(cib, model);
	}
}

FUZZ(planner_cib)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (fuzz_ok(vrms_cib_read_lean(in->text, "CIB", &cib, &fuzz_error))) {
		(void)vrms_cib_facts_read(cib);
	}
	import(in->text, cib);
}

FUZZ(planner_json)
{
	import(in->text, NULL);
}

FUZZ(planner_ganeti)
{
	import(in->text, NULL);
}

static size_t count_nodes(const char *text)
{
	json_auto_t *conf = NULL;

	assert(vrms_ring_conf_parse(text, &conf, NULL) == 0);
	return json_array_size(json_object_get(conf, "nodes"));
}

/* corosync.conf as "vrms node" edits it.  The result is readable and has the right nodes. */
FUZZ(ring_conf)
{
	json_auto_t *conf = NULL, *node = json_pack("{ss ss}", "name", "new", "nodeid", "99");

	fuzz_ok(vrms_ring_conf_check(in->text, &fuzz_error));
	if (!fuzz_ok(vrms_ring_conf_parse(in->text, &conf, &fuzz_error)) ||
	    count_nodes(in->text) == 0) {
		return;
	}
	const json_t *nodes = json_object_get(conf, "nodes"), *first = json_array_get(nodes, 0);
	char *more VRMS_CLEANUP(vrms_freep) = vrms_ring_conf_add(conf, node);
	char *fewer VRMS_CLEANUP(vrms_freep) = vrms_ring_conf_remove(conf, first, true);

	assert(count_nodes(more) == json_array_size(nodes) + 1);
	assert(count_nodes(fewer) == json_array_size(nodes) - 1);
	vrms_ring_conf_find_local(nodes, "a.example");
	vrms_ring_conf_starts_alone(conf, first);
}

/* The output of corosync-quorumtool. */
FUZZ(votes)
{
	fuzz_child_output = in->text;
	json_decref(vrms_votes_count(NULL));
}
