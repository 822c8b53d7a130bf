/* placement_cluster.h - clusters for tests: written down, random, and checked independently.
 *
 * The checks add up demands and look at rules from the test's own notes, by the
 * public interface only, so that an error in placement/ cannot hide itself.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_PLACEMENT_PLACEMENT_CLUSTER_H
#define VRMS_TESTS_UNIT_PLACEMENT_PLACEMENT_CLUSTER_H

#include <stdio.h>
#include <string.h>

#include "common/random.h"
#include "placement/core/planner.h"
#include "tests/unit/unit.h"

enum { CLUSTER_NODES = 16, CLUSTER_VMS = 128, CLUSTER_RULES = 24, CLUSTER_DIMS = 3 };

struct cluster_rule {
	enum vrms_rule_kind kind;
	int vms[8], vm_count, nodes[CLUSTER_NODES], node_count, limit;
	bool soft;
	int64_t score;
};

/* Everything a test knows about a cluster; model is made from it. */
struct cluster {
	int node_count, vm_count, dim_count, rule_count;
	int64_t capacity[CLUSTER_NODES][VRMS_DIM_MAX];
	int64_t other[CLUSTER_NODES][VRMS_DIM_MAX];
	enum vrms_node_state state[CLUSTER_NODES];
	int rack[CLUSTER_NODES]; /* -1: none */
	int64_t demand[CLUSTER_VMS][VRMS_DIM_MAX];
	bool is_measured; /* The last dimension is VRMS_DIM_LOAD, in which load[] counts. */
	int64_t load[CLUSTER_VMS], dirty[CLUSTER_VMS];
	int64_t priority[CLUSTER_VMS];
	int host[CLUSTER_VMS];
	bool cold[CLUSTER_VMS], pinned[CLUSTER_VMS];
	struct cluster_rule rule[CLUSTER_RULES];
	struct vrms_model *model;
};

static inline void cluster_add_rule(struct cluster *cluster, const struct cluster_rule *rule, int r)
{
	struct vrms_error error = {""};
	char name[16];

	snprintf(name, sizeof(name), "rule%d", r);
	struct vrms_rule_spec spec = {
	    .kind = rule->kind,
	    .name = name,
	    .vms = rule->vms,
	    .vm_count = rule->vm_count,
	    .nodes = rule->nodes,
	    .node_count = rule->node_count,
	    .domain = "rack",
	    .limit = rule->limit,
	    .soft = rule->soft,
	    .score = rule->score,
	};
	ck_assert_msg(vrms_model_add_rule(cluster->model, &spec, &error) == 0, "%s", error.text);
}

static inline void cluster_add_things(struct cluster *cluster)
{
	const char *dims[VRMS_DIM_MAX] = {"memory", "cpu", "disk", "d3", "d4", "d5", "d6", "d7"};
	int last = cluster->dim_count - 1;
	struct vrms_error error = {""};
	char name[16], rack[16];

	dims[last] = cluster->is_measured ? VRMS_DIM_LOAD : dims[last];
	for (int d = 0; d < cluster->dim_count; d++) {
		ck_assert_int_eq(vrms_model_add_dim(cluster->model, dims[d], 1000, &error), d);
	}
	for (int n = 0; n < cluster->node_count; n++) {
		struct vrms_node_spec spec = {.name = name, .state = cluster->state[n]};

		snprintf(name, sizeof(name), "n%d", n);
		snprintf(rack, sizeof(rack), "r%d", cluster->rack[n]);
		memcpy(spec.capacity, cluster->capacity[n], sizeof(spec.capacity));
		memcpy(spec.other, cluster->other[n], sizeof(spec.other));
		ck_assert_int_eq(vrms_model_add_node(cluster->model, &spec, &error), n);
		ck_assert(cluster->rack[n] < 0 ||
			  vrms_model_set_domain(cluster->model, n, "rack", rack, &error) == 0);
	}
	for (int v = 0; v < cluster->vm_count; v++) {
		struct vrms_vm_spec spec = {.name = name,
					    .host = cluster->host[v],
					    .priority = cluster->priority[v],
					    .dirty = cluster->dirty[v],
					    .measured_bits = (uint32_t)cluster->is_measured << last,
					    .cold = cluster->cold[v],
					    .pinned = cluster->pinned[v] && cluster->host[v] >= 0};

		snprintf(name, sizeof(name), "vm%d", v);
		memcpy(spec.demand, cluster->demand[v], sizeof(spec.demand));
		spec.measured[last] = cluster->load[v];
		ck_assert_int_eq(vrms_model_add_vm(cluster->model, &spec, &error), v);
	}
}

/* (Re)makes the model.  Returns what vrms_model_seal() returned. */
static inline int cluster_build(struct cluster *cluster, struct vrms_error *error)
{
	struct vrms_model_limits limits = {
	    .nodes = cluster->node_count,
	    .vms = cluster->vm_count,
	    .rules = CLUSTER_RULES + CLUSTER_VMS,
	    .members = CLUSTER_RULES * 32 + 2 * CLUSTER_VMS,
	    .name_bytes = 16384,
	};

	vrms_model_free(cluster->model);
	cluster->model = vrms_model_new(&limits);
	ck_assert_ptr_nonnull(cluster->model);
	cluster_add_things(cluster);
	for (int r = 0; r < cluster->rule_count; r++) {
		cluster_add_rule(cluster, &cluster->rule[r], r);
	}
	return vrms_model_seal(cluster->model, error);
}

static inline void cluster_done(struct cluster *cluster)
{
	vrms_model_free(cluster->model);
	cluster->model = NULL;
}

/* Equal nodes in one dimension, VMs of the given sizes on the given hosts. */
static inline void cluster_plain(struct cluster *cluster, int nodes, int64_t capacity,
				 const int64_t *sizes, const int *hosts, int vms)
{
	struct vrms_error error = {""};

	*cluster = (struct cluster){.node_count = nodes, .vm_count = vms, .dim_count = 1};
	for (int n = 0; n < nodes; n++) {
		cluster->capacity[n][0] = capacity;
		cluster->rack[n] = n;
	}
	for (int v = 0; v < vms; v++) {
		cluster->demand[v][0] = sizes[v];
		cluster->host[v] = hosts[v];
	}
	ck_assert_msg(cluster_build(cluster, &error) == 0, "%s", error.text);
}

static inline int cluster_pick(struct vrms_random *random, int bound)
{
	return (int)vrms_random_below(random, (uint64_t)bound);
}

static inline void cluster_random_rule(struct cluster *cluster, struct vrms_random *random)
{
	struct cluster_rule *rule = &cluster->rule[cluster->rule_count];
	int vms = 2 + cluster_pick(random, 3);

	*rule = (struct cluster_rule){.limit = 1 + cluster_pick(random, 4) / 3};
	rule->kind = (enum vrms_rule_kind)cluster_pick(random, VRMS_RULE_SPREAD + 1);
	if (rule->kind == VRMS_RULE_PREFER) {
		rule->kind = VRMS_RULE_APART;
	}
	for (int i = 0; i < vms; i++) {
		rule->vms[rule->vm_count++] = cluster_pick(random, cluster->vm_count);
	}
	if (rule->kind == VRMS_RULE_ALLOW || rule->kind == VRMS_RULE_DENY) {
		int first = cluster_pick(random, cluster->node_count);
		int count = rule->kind == VRMS_RULE_ALLOW ? (cluster->node_count + 1) / 2 : 1;

		for (int i = 0; i < count; i++) {
			rule->nodes[rule->node_count++] = (first + i) % cluster->node_count;
		}
	}
	cluster->rule_count++;
}

/* Adds a random rule, unless it contradicts the others. */
static inline void cluster_try_rule(struct cluster *cluster, struct vrms_random *random, bool soft)
{
	struct cluster_rule *rule = &cluster->rule[cluster->rule_count];

	cluster_random_rule(cluster, random);
	if (soft && rule->node_count > 0) {
		rule->kind = VRMS_RULE_PREFER;
		rule->score = cluster_pick(random, 9) - 3;
	} else if (soft) {
		rule->soft = true;
		rule->score = cluster_pick(random, 6);
	}
	if (cluster_build(cluster, NULL) < 0) {
		cluster->rule_count--;
		ck_assert_int_eq(cluster_build(cluster, NULL), 0);
	}
}

/* Places everything that runs nowhere and makes that the cluster's state. */
static inline void cluster_settle(struct cluster *cluster)
{
	struct vrms_planner *planner = vrms_planner_new(cluster->model);
	struct vrms_outcome *outcome = vrms_outcome_new(cluster->model);
	struct vrms_error error = {""};

	vrms_planner_set_effort(planner, 200, 8);
	vrms_planner_fail(planner, NULL, 0, outcome);
	for (int v = 0; v < cluster->vm_count; v++) {
		cluster->host[v] = vrms_planner_where(planner, v);
	}
	vrms_outcome_free(outcome);
	vrms_planner_free(planner);
	ck_assert_msg(cluster_build(cluster, &error) == 0, "%s", error.text);
}

/* A cluster of up to 10 nodes and 60 VMs whose rules do not contradict each other. */
static inline void cluster_random(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;
	struct vrms_error error = {""};
	int64_t total[VRMS_DIM_MAX] = {0};
	int fill_pct;

	vrms_random_init(&random, seed);
	*cluster = (struct cluster){.node_count = 2 + cluster_pick(&random, 9),
				    .vm_count = 3 + cluster_pick(&random, 58),
				    .dim_count = 1 + cluster_pick(&random, CLUSTER_DIMS)};
	fill_pct = 30 + cluster_pick(&random, 66);
	for (int v = 0; v < cluster->vm_count; v++) {
		cluster->host[v] = VRMS_NODE_NONE;
		cluster->priority[v] = cluster_pick(&random, 3) * 10;
		cluster->cold[v] = cluster_pick(&random, 10) == 0;
		cluster->pinned[v] = cluster_pick(&random, 40) == 0;
		for (int d = 0; d < cluster->dim_count; d++) {
			cluster->demand[v][d] = cluster_pick(&random, 48);
			total[d] += cluster->demand[v][d];
		}
	}
	for (int n = 0; n < cluster->node_count; n++) {
		cluster->rack[n] = n / 2;
		for (int d = 0; d < cluster->dim_count; d++) {
			int64_t mean = total[d] * 100 / fill_pct / cluster->node_count;

			cluster->capacity[n][d] =
			    mean * 3 / 4 + cluster_pick(&random, (int)(mean / 2) + 1) + 1;
		}
	}
	ck_assert_int_eq(cluster_build(cluster, &error), 0);
	for (int rules = cluster_pick(&random, 6); rules > 0; rules--) {
		cluster_try_rule(cluster, &random, false);
	}
	cluster_settle(cluster);
}

/* A cluster of up to 8 nodes and 28 VMs with all that a model can have: soft rules, preferences,
 * measured loads, other load, and nodes that are not online.  It keeps its hard rules. */
static inline void cluster_varied(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;

	vrms_random_init(&random, seed);
	*cluster = (struct cluster){.node_count = 3 + cluster_pick(&random, 6),
				    .dim_count = 1 + cluster_pick(&random, CLUSTER_DIMS)};
	cluster->vm_count = 4 + cluster_pick(&random, 3 * cluster->node_count + 1);
	cluster->is_measured = cluster->dim_count > 1 && cluster_pick(&random, 2) == 0;
	int mean =
	    1200 * cluster->vm_count / cluster->node_count / (35 + cluster_pick(&random, 50));

	for (int v = 0; v < cluster->vm_count; v++) {
		cluster->host[v] = VRMS_NODE_NONE;
		cluster->priority[v] = cluster_pick(&random, 3) * 10;
		cluster->cold[v] = cluster_pick(&random, 10) == 0;
		cluster->pinned[v] = cluster_pick(&random, 50) == 0;
		cluster->load[v] = cluster_pick(&random, 24);
		cluster->dirty[v] = cluster_pick(&random, 3);
		for (int d = 0; d < cluster->dim_count - cluster->is_measured; d++) {
			cluster->demand[v][d] = cluster_pick(&random, 24);
		}
	}
	for (int n = 0; n < cluster->node_count; n++) {
		cluster->rack[n] = n / 2;
		for (int d = 0; d < cluster->dim_count; d++) {
			cluster->other[n][d] = cluster_pick(&random, 4);
			cluster->capacity[n][d] =
			    4 + mean * 3 / 4 + cluster_pick(&random, mean / 2);
		}
	}
	/* This node stays empty, so that the load is uneven. */
	int late = cluster_pick(&random, 2 * cluster->node_count);

	cluster->state[late] = VRMS_NODE_STANDBY;
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
	for (int rules = cluster_pick(&random, 8); rules > 0; rules--) {
		cluster_try_rule(cluster, &random, cluster_pick(&random, 2) == 0);
	}
	cluster_settle(cluster);
	cluster->state[late] = cluster_pick(&random, 6) == 0 ? VRMS_NODE_OFFLINE : VRMS_NODE_ONLINE;
	cluster->state[cluster_pick(&random, CLUSTER_NODES)] =
	    cluster_pick(&random, 2) == 0 ? VRMS_NODE_STANDBY : VRMS_NODE_MAINTENANCE;
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
}

/* A varied cluster in which somebody has moved VMs and added rules without asking the planner. */
static inline void cluster_troubled(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;

	cluster_varied(cluster, seed);
	vrms_random_init(&random, ~seed);
	for (int i = 0; i < 3; i++) {
		int vm = cluster_pick(&random, cluster->vm_count);
		int node = cluster_pick(&random, cluster->node_count);

		if (!cluster->pinned[vm] && cluster->state[node] != VRMS_NODE_OFFLINE) {
			cluster->host[vm] = node;
		}
	}
	cluster_try_rule(cluster, &random, false);
}

/* A small cluster with uneven measured loads, whose memory is just about enough for one loss. */
static inline void cluster_brittle(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;

	vrms_random_init(&random, seed);
	*cluster =
	    (struct cluster){.node_count = 3, .vm_count = 8, .dim_count = 2, .is_measured = true};
	for (int v = 0; v < cluster->vm_count; v++) {
		cluster->host[v] = v % 3;
		cluster->demand[v][0] = 5 + cluster_pick(&random, 28);
		cluster->load[v] = cluster_pick(&random, v % 3 == 0 ? 40 : 15);
		cluster->cold[v] = cluster_pick(&random, 6) == 0;
	}
	for (int n = 0; n < cluster->node_count; n++) {
		cluster->capacity[n][0] = 65 + cluster_pick(&random, 30);
		cluster->capacity[n][1] = 100;
	}
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
}

/* A troubled cluster with as many dimensions as a model can have, so that no row has room to spare
 * and the sanitizers see an index that is one too high. */
static inline void cluster_wide(struct cluster *cluster, uint64_t seed)
{
	cluster_troubled(cluster, seed);
	int count = cluster->dim_count;

	cluster->dim_count = VRMS_DIM_MAX;
	for (int d = count; d < VRMS_DIM_MAX; d++) {
		for (int n = 0; n < cluster->node_count; n++) {
			cluster->capacity[n][d] = cluster->capacity[n][0] + 4 * d;
		}
		for (int v = 0; v < cluster->vm_count - d % 2; v++) {
			cluster->demand[v][d] = cluster->demand[(v + d) % cluster->vm_count][0] / 2;
		}
	}
	for (int v = 0; cluster->is_measured && v < cluster->vm_count; v++) {
		cluster->demand[v][VRMS_DIM_MAX - 1] = 0;
	}
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
}

/* A nearly full cluster of equal nodes with many rules.  Its amounts are so small that ties, exact
 * fits and demands of 0 and 1 are common. */
static inline void cluster_tight(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;

	vrms_random_init(&random, seed);
	*cluster = (struct cluster){.node_count = 3 + cluster_pick(&random, 4)};
	cluster->dim_count = 1 + cluster_pick(&random, 2);
	cluster->vm_count = 2 * cluster->node_count + cluster_pick(&random, 8);
	for (int v = 0; v < cluster->vm_count; v++) {
		cluster->host[v] = VRMS_NODE_NONE;
		cluster->priority[v] = cluster_pick(&random, 2);
		cluster->cold[v] = cluster_pick(&random, 12) == 0;
		for (int d = 0; d < cluster->dim_count; d++) {
			cluster->demand[v][d] = cluster_pick(&random, 7);
		}
	}
	int64_t capacity = 3 * cluster->vm_count / (cluster->node_count - 1);

	capacity += cluster_pick(&random, 3);
	for (int n = 0; n < cluster->node_count; n++) {
		cluster->rack[n] = n % 3;
		cluster->capacity[n][0] = cluster->capacity[n][1] = capacity;
	}
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
	for (int rules = cluster_pick(&random, 7); rules > 0; rules--) {
		cluster_try_rule(cluster, &random, cluster_pick(&random, 3) == 0);
	}
	cluster_settle(cluster);
	cluster_try_rule(cluster, &random, true);
}

/* A tight cluster with measured loads and with what is rare: nodes in no rack, without capacity,
 * overfull with other load or offline under their VMs, and VMs that run nowhere. */
static inline void cluster_odd(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;

	cluster_tight(cluster, ~seed);
	vrms_random_init(&random, seed);
	cluster->is_measured = cluster->dim_count == 2 && cluster_pick(&random, 2) == 0;
	for (int n = 1; n < cluster->node_count; n++) {
		int what = cluster_pick(&random, 12), d = cluster_pick(&random, cluster->dim_count);

		cluster->rack[n] = what < 4 ? -1 : cluster->rack[n];
		cluster->capacity[n][d] = what == 4 ? 0 : cluster->capacity[n][d] + what % 3;
		cluster->other[n][d] = what == 5 ? cluster->capacity[n][d] + n % 2 : 0;
		cluster->state[n] = what == 6 ? VRMS_NODE_OFFLINE : VRMS_NODE_ONLINE;
	}
	for (int v = 0; v < cluster->vm_count; v++) {
		int what = cluster_pick(&random, 12);

		cluster->load[v] = cluster_pick(&random, 5);
		cluster->priority[v] = cluster_pick(&random, 4);
		cluster->host[v] = what < 2 ? what - 1 : cluster->host[v];
		cluster->demand[v][0] =
		    seed % 8 == 0 ? (int64_t)seed % 16 * v % 3 / 2 : cluster->demand[v][0];
	}
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
}

/* A cluster of up to 128 VMs whose nodes are full of small ones, but for a little room.  The few
 * large VMs of the first node fit elsewhere only if several others make room. */
static inline void cluster_packed(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;

	vrms_random_init(&random, seed);
	*cluster = (struct cluster){.node_count = 4 + cluster_pick(&random, 12)};
	cluster->dim_count = 1 + cluster_pick(&random, 2);
	cluster->vm_count = 24 + cluster_pick(&random, seed % 4 == 0 ? CLUSTER_VMS - 23 : 16);
	int large_count = 1 + cluster_pick(&random, 3);

	for (int v = 0; v < cluster->vm_count; v++) {
		int host = v < large_count ? 0 : 1 + v % (cluster->node_count - 1);

		cluster->host[v] = host;
		for (int d = 0; d < cluster->dim_count; d++) {
			cluster->demand[v][d] = (host == 0 ? 12 : 1) + cluster_pick(&random, 10);
			cluster->capacity[host][d] += cluster->demand[v][d];
			cluster->capacity[v % cluster->node_count][d] +=
			    v < cluster->node_count ? 4 + cluster_pick(&random, 10) : 0;
		}
	}
	ck_assert_int_eq(cluster_build(cluster, NULL), 0);
	cluster_try_rule(cluster, &random, false);
}

/* Demand on a node when VMs are at `where`. */
static inline int64_t cluster_load(const struct cluster *cluster, const int *where, int node, int d)
{
	int64_t load = cluster->other[node][d];

	for (int v = 0; v < cluster->vm_count; v++) {
		load += where[v] == node ? cluster->demand[v][d] : 0;
	}
	return load;
}

static inline bool cluster_keeps_capacity(const struct cluster *cluster, const int *where)
{
	for (int n = 0; n < cluster->node_count; n++) {
		for (int d = 0; d < cluster->dim_count; d++) {
			if (cluster_load(cluster, where, n, d) > cluster->capacity[n][d]) {
				return false;
			}
		}
	}
	return true;
}

/* Are there more than `limit` members of an apart or spread rule in one domain? */
static inline bool cluster_crowded(const struct cluster *cluster, const struct cluster_rule *rule,
				   const int *where)
{
	int count[CLUSTER_NODES] = {0};
	bool seen[CLUSTER_VMS] = {false};

	for (int i = 0; i < rule->vm_count; i++) {
		int at = where[rule->vms[i]];
		int domain = at < 0 || rule->kind == VRMS_RULE_APART ? at : cluster->rack[at];

		if (domain >= 0 && !seen[rule->vms[i]] && ++count[domain] > rule->limit) {
			return true;
		}
		seen[rule->vms[i]] = true;
	}
	return false;
}

static inline bool cluster_keeps_rule(const struct cluster *cluster,
				      const struct cluster_rule *rule, const int *where)
{
	int first = VRMS_NODE_NONE;

	if (rule->soft) {
		return true;
	}
	if (rule->kind == VRMS_RULE_APART || rule->kind == VRMS_RULE_SPREAD) {
		return !cluster_crowded(cluster, rule, where);
	}
	for (int i = 0; i < rule->vm_count; i++) {
		int at = where[rule->vms[i]];
		bool named = false;

		if (at < 0) {
			continue;
		}
		first = first < 0 ? at : first;
		for (int k = 0; k < rule->node_count; k++) {
			named = named || rule->nodes[k] == at;
		}
		if ((rule->kind == VRMS_RULE_ALLOW && !named) ||
		    (rule->kind == VRMS_RULE_DENY && named) ||
		    (rule->kind == VRMS_RULE_TOGETHER && at != first)) {
			return false;
		}
	}
	return true;
}

static inline bool cluster_keeps_rules(const struct cluster *cluster, const int *where)
{
	for (int r = 0; r < cluster->rule_count; r++) {
		if (!cluster_keeps_rule(cluster, &cluster->rule[r], where)) {
			return false;
		}
	}
	return true;
}

#endif
