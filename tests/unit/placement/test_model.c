/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>

#include "placement/core/bound.h"
#include "tests/unit/placement/placement_cluster.h"
#include "tests/unit/unit.h"

static const struct vrms_model_limits limits = {
    .nodes = 4, .vms = 6, .rules = 41, .members = 64, .name_bytes = 1024};

/* Four nodes, six VMs on them in turn; rules come from the tests. */
static struct vrms_model *four_nodes(void)
{
	static const char *const nodes[] = {"n1", "n2", "n3", "n4"};
	static const char *const vms[] = {"a", "b", "c", "d", "e", "f"};
	struct vrms_model *model = vrms_model_new(&limits);
	struct vrms_error error = {""};

	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 1000, &error), 0);
	for (int n = 0; n < 4; n++) {
		struct vrms_node_spec spec = {.name = nodes[n], .capacity = {64}};

		ck_assert_int_eq(vrms_model_add_node(model, &spec, &error), n);
	}
	for (int v = 0; v < 6; v++) {
		struct vrms_vm_spec spec = {.name = vms[v], .demand = {8}, .host = v % 4};

		ck_assert_int_eq(vrms_model_add_vm(model, &spec, &error), v);
	}
	return model;
}

static void add_rule(struct vrms_model *model, enum vrms_rule_kind kind, const char *name,
		     const int *vms, int vm_count, const int *nodes, int node_count)
{
	struct vrms_error error = {""};
	struct vrms_rule_spec spec = {
	    .kind = kind,
	    .name = name,
	    .vms = vms,
	    .vm_count = vm_count,
	    .nodes = nodes,
	    .node_count = node_count,
	    .limit = 1,
	};

	ck_assert_msg(vrms_model_add_rule(model, &spec, &error) == 0, "%s", error.text);
}

START_TEST(duplicate_names_are_named)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = vrms_model_new(&limits);
	struct vrms_node_spec node = {.name = "n1", .capacity = {1}};
	struct vrms_vm_spec vm = {.name = "web", .host = 0};
	struct vrms_error error = {""};

	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 1000, &error), 0);
	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 1000, &error), -EEXIST);
	ck_assert_str_eq(error.text, "dimension 'memory': declared twice");
	ck_assert_int_eq(vrms_model_add_node(model, &node, &error), 0);
	ck_assert_int_eq(vrms_model_add_node(model, &node, &error), -EEXIST);
	ck_assert_str_eq(error.text, "node 'n1': declared twice");
	ck_assert_int_eq(vrms_model_add_vm(model, &vm, &error), 0);
	ck_assert_int_eq(vrms_model_add_vm(model, &vm, &error), -EEXIST);
	ck_assert_str_eq(error.text, "vm 'web': declared twice");
}
END_TEST

START_TEST(amounts_out_of_range_are_named)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = vrms_model_new(&limits);
	struct vrms_node_spec node = {.name = "n1", .capacity = {-1}};
	struct vrms_vm_spec vm = {.name = "web", .demand = {VRMS_AMOUNT_MAX + 1}, .host = -1};
	struct vrms_error error = {""};

	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 0, &error), -ERANGE);
	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 1000, &error), 0);
	ck_assert_int_eq(vrms_model_add_node(model, &node, &error), -ERANGE);
	ck_assert_ptr_nonnull(strstr(error.text, "node 'n1': capacity: memory of -1"));
	ck_assert_int_eq(vrms_model_add_vm(model, &vm, &error), -ERANGE);
	ck_assert_ptr_nonnull(strstr(error.text, "vm 'web': demand: memory of 9007199254740993"));
}
END_TEST

START_TEST(limits_given_at_creation_hold)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
	struct vrms_vm_spec vm = {.name = "one too many", .host = 0};
	struct vrms_error error = {""};

	ck_assert_int_eq(vrms_model_add_vm(model, &vm, &error), -ENOSPC);
	ck_assert_str_eq(error.text, "vm 'one too many': more than 6");
	ck_assert_ptr_null(vrms_model_new(&(struct vrms_model_limits){.nodes = -1}));
}
END_TEST

START_TEST(deny_everywhere_names_the_rules)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
	struct vrms_error error = {""};

	add_rule(model, VRMS_RULE_APART, "bystander", (int[]){2, 3}, 2, NULL, 0);
	add_rule(model, VRMS_RULE_ALLOW, "only n1", (int[]){0}, 1, (int[]){0}, 1);
	add_rule(model, VRMS_RULE_DENY, "not n2", (int[]){0}, 1, (int[]){1}, 1);
	add_rule(model, VRMS_RULE_DENY, "not n1", (int[]){0, 4}, 2, (int[]){0}, 1);
	ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
	ck_assert_str_eq(error.text, "rules contradict each other: 'only n1', 'not n1' leave no "
				     "node for vm 'a'");
}
END_TEST

START_TEST(together_and_apart_names_the_chain)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
	struct vrms_error error = {""};

	add_rule(model, VRMS_RULE_TOGETHER, "ab", (int[]){0, 1}, 2, NULL, 0);
	add_rule(model, VRMS_RULE_TOGETHER, "de", (int[]){3, 4}, 2, NULL, 0);
	add_rule(model, VRMS_RULE_TOGETHER, "bc", (int[]){1, 2}, 2, NULL, 0);
	add_rule(model, VRMS_RULE_APART, "ac", (int[]){0, 2}, 2, NULL, 0);
	ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
	ck_assert_str_eq(error.text, "rules contradict each other: 'ab', 'bc', 'ac' keep together "
				     "and apart vm 'c'");
}
END_TEST

START_TEST(too_few_places_for_an_apart_rule_is_a_contradiction)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
	struct vrms_error error = {""};

	add_rule(model, VRMS_RULE_ALLOW, "two nodes", (int[]){0, 1, 2}, 3, (int[]){0, 1}, 2);
	add_rule(model, VRMS_RULE_APART, "three apart", (int[]){0, 1, 2}, 3, NULL, 0);
	ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
	ck_assert_ptr_nonnull(strstr(error.text, "'two nodes', 'three apart'"));
}
END_TEST

START_TEST(the_smallest_contradiction_is_named)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
	struct vrms_error error = {""};

	/* Four rules contradict as a chain; two of them alone do so too. */
	add_rule(model, VRMS_RULE_ALLOW, "a on n1", (int[]){0}, 1, (int[]){0}, 1);
	add_rule(model, VRMS_RULE_ALLOW, "c on n2", (int[]){2}, 1, (int[]){1}, 1);
	add_rule(model, VRMS_RULE_TOGETHER, "abc", (int[]){0, 1, 2}, 3, NULL, 0);
	add_rule(model, VRMS_RULE_APART, "bc", (int[]){1, 2}, 2, NULL, 0);
	ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
	ck_assert_ptr_nonnull(strstr(error.text, ": 'abc', 'bc' "));
}
END_TEST

START_TEST(a_pin_against_a_deny_is_named)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = vrms_model_new(&limits);
	struct vrms_node_spec node = {.name = "n1"};
	struct vrms_vm_spec vm = {.name = "web", .host = 0, .pinned = true};
	struct vrms_error error = {""};

	ck_assert_int_eq(vrms_model_add_node(model, &node, &error), 0);
	node.name = "n2";
	ck_assert_int_eq(vrms_model_add_node(model, &node, &error), 1);
	ck_assert_int_eq(vrms_model_add_vm(model, &vm, &error), 0);
	add_rule(model, VRMS_RULE_DENY, "not n1", (int[]){0}, 1, (int[]){0}, 1);
	ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
	ck_assert_ptr_nonnull(strstr(error.text, "'pinned', 'not n1'"));
}
END_TEST

START_TEST(random_rules_never_pass_when_a_vm_has_no_node)
{
	struct vrms_error error = {""};
	int refused = 0;

	for (uint64_t seed = 1; seed <= 300; seed++) {
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
		struct vrms_random random;
		unsigned int allowed[6] = {15, 15, 15, 15, 15, 15};
		bool empty = false;

		vrms_random_init(&random, seed);
		for (int r = 0; r < 8; r++) {
			int vm = cluster_pick(&random, 6), node = cluster_pick(&random, 4);
			bool deny = cluster_pick(&random, 4) > 0;

			add_rule(model, deny ? VRMS_RULE_DENY : VRMS_RULE_ALLOW, "r", &vm, 1, &node,
				 1);
			allowed[vm] &= deny ? ~(1u << node) : 1u << node;
		}
		for (int v = 0; v < 6; v++) {
			empty = empty || allowed[v] == 0;
		}
		ck_assert_int_eq(vrms_model_seal(model, &error), empty ? -EDEADLK : 0);
		refused += empty;
	}
	ck_assert_int_gt(refused, 20);
	ck_assert_int_lt(refused, 280);
}
END_TEST

START_TEST(the_bound_is_the_water_level_or_the_largest_vm)
{
	struct cluster cluster;
	struct vrms_outcome *outcome VRMS_CLEANUP(vrms_outcome_freep) = NULL;
	struct vrms_planner *planner VRMS_CLEANUP(vrms_planner_freep) = NULL;

	/* n0 fails: 10 and 30 go to two nodes that carry 20 each of 100. */
	cluster_plain(&cluster, 3, 100, (int64_t[]){10, 30, 20, 20}, (int[]){0, 0, 1, 2}, 4);
	outcome = vrms_outcome_new(cluster.model);
	planner = vrms_planner_new(cluster.model);
	vrms_planner_fail(planner, (int[]){0}, 1, outcome);
	ck_assert_double_eq_tol(outcome->bound[0], 0.50, 1e-6);
	ck_assert_double_eq_tol(outcome->highest_after[0], 0.50, 1e-6);
	cluster_done(&cluster);
}
END_TEST

/* Tries all places for the VMs from `vm` on.  Returns whether one placement keeps the rules. */
static bool can_keep_rules(const struct cluster *cluster, int *where, int vm)
{
	bool can = cluster_keeps_rules(cluster, where);

	if (!can || vm == cluster->vm_count) {
		return can;
	}
	can = false;
	for (where[vm] = 0; !can && where[vm] < cluster->node_count; where[vm]++) {
		can = can_keep_rules(cluster, where, vm + 1);
	}
	where[vm] = VRMS_NODE_NONE;
	return can;
}

static bool can_keep_named_rules(struct cluster cluster, const char *text, int left_out)
{
	int where[CLUSTER_VMS];
	char name[24];

	for (int r = 0; r < cluster.rule_count; r++) {
		snprintf(name, sizeof(name), "'rule%d'", r);
		cluster.rule[r].soft |=
		    r == left_out || (text != NULL && strstr(text, name) == NULL);
	}
	memset(where, 0xff, sizeof(where));
	return can_keep_rules(&cluster, where, 0);
}

/* The check is exact for one rule that parts VMs beside rules that name nodes. */
START_TEST(rules_are_refused_just_when_no_placement_keeps_them)
{
	int refused = 0;

	for (int seed = 1; seed <= 400; seed++) {
		struct cluster cluster = {.node_count = 5,
					  .vm_count = 4,
					  .dim_count = 1,
					  .rack = {0, 0, 1, 1, 2}};
		struct vrms_error error = {""};
		struct vrms_random random;

		vrms_random_init(&random, seed);
		cluster.rule[cluster.rule_count++] =
		    (struct cluster_rule){seed % 2 == 0 ? VRMS_RULE_APART : VRMS_RULE_SPREAD,
					  {0, 1, 2, 3},
					  3 + seed % 3 / 2,
					  .limit = 1 + seed % 5 / 4,
					  .soft = seed % 7 == 0};
		while (cluster.rule_count < 6) {
			cluster_random_rule(&cluster, &random);
			cluster.rule_count -= cluster.rule[cluster.rule_count - 1].node_count == 0;
		}
		bool is_refused = cluster_build(&cluster, &error) < 0;

		ck_assert_msg(is_refused != can_keep_named_rules(cluster, NULL, -1), "seed %d",
			      seed);
		for (int r = -1; is_refused && r < cluster.rule_count; r++) {
			char name[24];

			snprintf(name, sizeof(name), "'rule%d'", r);
			ck_assert_msg(can_keep_named_rules(cluster, error.text, r) ==
					  (strstr(error.text, name) != NULL),
				      "seed %d: %s", seed, error.text);
		}
		refused += is_refused;
		cluster_done(&cluster);
	}
	ck_assert(refused > 40 && refused < 360);
}
END_TEST

START_TEST(the_largest_amounts_are_taken_and_the_next_are_refused)
{
	static const struct {
		struct vrms_vm_spec vm;
		int rc;
	} rows[] = {
	    {{"a", .demand = {VRMS_AMOUNT_MAX}, .measured = {VRMS_AMOUNT_MAX},
	      .dirty = VRMS_AMOUNT_MAX},
	     0},
	    {{"b", .measured = {-1}}, -ERANGE},
	    {{"b", .dirty = -1}, -ERANGE},
	    {{"b", .dirty = VRMS_AMOUNT_MAX + 1}, -ERANGE},
	    {{"b", .host = VRMS_NODE_NONE, .pinned = true}, -EINVAL},
	    {{""}, -EINVAL},
	};
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = vrms_model_new(&limits);
	struct vrms_node_spec node = {.name = "n1",
				      .capacity = {1999, 1999, 1999},
				      .other = {-1},
				      .permille = {0, 0, 1}};

	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 100001, NULL), -ERANGE);
	ck_assert_int_eq(vrms_model_add_dim(model, "memory", 100000, NULL), 0);
	ck_assert_int_eq(vrms_model_add_dim(model, "cpu", 1, NULL), 1);
	ck_assert_int_eq(vrms_model_add_dim(model, "disk", 1000, NULL), 2);
	ck_assert_int_eq(vrms_model_add_node(model, &node, NULL), -ERANGE);
	node.other[0] = 0;
	ck_assert_int_eq(vrms_model_add_node(model, &node, NULL), 0);
	for (int d = 0; d < 3; d++) {
		ck_assert_int_eq(vrms_model_capacity(model, 0, d), 1999);
		ck_assert_int_eq(vrms_model_limit(model, 0, d), d == 0 ? 199900 : 1);
	}
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		ck_assert_int_eq(vrms_model_add_vm(model, &rows[i].vm, NULL), rows[i].rc);
	}
	ck_assert_int_eq(vrms_model_add_vm(model, &(struct vrms_vm_spec){"c", .demand = {5, 6, 7}},
					   NULL),
			 1);
	ck_assert_int_eq(vrms_model_vm_demand(model, 1, 2), 7);
}
END_TEST

START_TEST(a_rule_needs_a_limit_a_known_domain_and_room)
{
	static const int all[64] = {0};
	static const struct {
		struct vrms_rule_spec rule;
		int rc;
	} rows[] = {
	    {{VRMS_RULE_APART, "r", .limit = 0}, -ERANGE},
	    {{VRMS_RULE_SPREAD, "r", .domain = "rack", .limit = 0}, -ERANGE},
	    {{VRMS_RULE_SPREAD, "r", .domain = "room", .limit = 1}, -ENOENT},
	    {{VRMS_RULE_PREFER, "r", .score = 1000001}, -ERANGE},
	    {{VRMS_RULE_PREFER, "r", .score = -1000001}, -ERANGE},
	    {{VRMS_RULE_PREFER, "r", false, all, 60, all, 5}, -ENOSPC},
	    {{VRMS_RULE_PREFER, "r", false, all, 60, all, 4, .score = 1000000}, 0},
	    {{VRMS_RULE_PREFER, "r", false, all, 60, all, 3}, -ENOSPC},
	    {{VRMS_RULE_PREFER, "r", false, all, 1, all, 1, .score = -1000000}, 0},
	    {{VRMS_RULE_PREFER, "r", false, all, 1, all, 1, .score = 7}, 0},
	};
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();

	ck_assert_int_eq(vrms_model_set_domain(model, 0, "rack", "a", NULL), 0);
	ck_assert_int_eq(vrms_model_set_domain(model, 0, "rack", "a", NULL), 0);
	ck_assert_int_eq(vrms_model_set_domain(model, 0, "rack", "b", NULL), -EEXIST);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		ck_assert_int_eq(vrms_model_add_rule(model, &rows[i].rule, NULL), rows[i].rc);
	}
	ck_assert_int_eq(vrms_model_seal(model, NULL), 0);
	ck_assert_int_eq(vrms_model_vm_like(model, 0, 0), 7);
	ck_assert_int_eq(vrms_model_vm_like(model, 0, 1), 0);
}
END_TEST

START_TEST(the_room_for_names_is_used_to_the_last_byte)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) =
	    vrms_model_new(&(struct vrms_model_limits){
		.nodes = VRMS_NODE_LIMIT, .vms = 1, .rules = 1, .name_bytes = 9});

	ck_assert_int_eq(vrms_model_add_dim(model, "ninebytes", 1000, NULL), -ENOSPC);
	for (int n = 0; n < 4; n++) {
		struct vrms_node_spec node = {.name = (const char *[]){"ab", "AB", "Cd", "e"}[n]};

		ck_assert_int_eq(vrms_model_add_node(model, &node, NULL), n < 3 ? n : -ENOSPC);
	}
	ck_assert_int_eq(vrms_model_set_domain(model, 0, "rack", "a", NULL), -ENOSPC);
	ck_assert_int_eq(vrms_model_add_vm(model, &(struct vrms_vm_spec){"v"}, NULL), -ENOSPC);
	ck_assert_int_eq(vrms_model_add_rule(model, &(struct vrms_rule_spec){.name = "r"}, NULL),
			 -ENOSPC);
	ck_assert_ptr_null(
	    vrms_model_new(&(struct vrms_model_limits){.nodes = VRMS_NODE_LIMIT + 1}));
	ck_assert_ptr_null(vrms_model_new(&(struct vrms_model_limits){.members = -1}));

	/* The letter case counts only where it tells two nodes apart. */
	ck_assert_int_eq(vrms_model_find_node(model, "ab"), 0);
	ck_assert_int_eq(vrms_model_find_node(model, "AB"), 1);
	ck_assert_int_eq(vrms_model_find_node(model, "aB"), -ENOENT);
	ck_assert_int_eq(vrms_model_find_node(model, "cD"), 2);
}
END_TEST

START_TEST(a_small_contradiction_is_named_although_a_larger_one_follows)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
	struct vrms_error error = {""};

	add_rule(model, VRMS_RULE_ALLOW, "two", (int[]){3, 4, 5}, 3, (int[]){0, 1}, 2);
	add_rule(model, VRMS_RULE_APART, "apart", (int[]){3, 4, 5}, 3, NULL, 0);
	/* These fill the first half of the rules, which the check leaves out first. */
	add_rule(model, VRMS_RULE_DENY, "b", (int[]){1}, 1, (int[]){0}, 1);
	add_rule(model, VRMS_RULE_DENY, "c", (int[]){2}, 1, (int[]){0}, 1);
	for (int n = 0; n < 4; n++) {
		add_rule(model, VRMS_RULE_DENY, (const char *[]){"d1", "d2", "d3", "d4"}[n],
			 (int[]){0}, 1, &n, 1);
	}
	ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
	ck_assert_str_eq(
	    error.text,
	    "rules contradict each other: 'two', 'apart' leave too few places for vm 'f'");
}
END_TEST

START_TEST(a_sum_of_demands_or_of_measured_loads_that_could_overflow_is_refused)
{
	for (int i = 0; i < 4; i++) {
		int count = 255 + i % 2;
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) =
		    vrms_model_new(&(struct vrms_model_limits){.vms = count, .name_bytes = 4096});
		char name[16];
		struct vrms_vm_spec vm = {name, .host = VRMS_NODE_NONE, .measured_bits = 2};

		(i < 2 ? vm.measured : vm.demand)[1] = VRMS_AMOUNT_MAX;
		ck_assert_int_eq(vrms_model_add_dim(model, "memory", 1000, NULL), 0);
		ck_assert_int_eq(vrms_model_add_dim(model, VRMS_DIM_LOAD, 1000, NULL), 1);
		for (int v = 0; v < count; v++) {
			snprintf(name, sizeof(name), "v%d", v);
			ck_assert_int_eq(vrms_model_add_vm(model, &vm, NULL), v);
		}
		ck_assert_int_eq(vrms_model_seal(model, NULL), count == 255 ? 0 : -EOVERFLOW);
	}
}
END_TEST

START_TEST(a_rule_spreads_over_the_kind_of_domain_that_it_names)
{
	for (int i = 0; i < 2; i++) {
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
		struct vrms_rule_spec rule = {
		    VRMS_RULE_SPREAD, "r", false,
		    (int[]){0, 1, 2}, 3,   .domain = i == 0 ? "rack" : "room",
		    .limit = 1};

		for (int n = 0; n < 4; n++) {
			ck_assert_int_eq(vrms_model_set_domain(model, n, "rack", &"abcd"[n], NULL),
					 0);
			ck_assert_int_eq(vrms_model_set_domain(model, n, "room", n < 2 ? "x" : "y",
							       NULL),
					 0);
		}
		ck_assert_int_eq(vrms_model_add_rule(model, &rule, NULL), 0);
		ck_assert_int_eq(vrms_model_seal(model, NULL), i == 0 ? 0 : -EDEADLK);
	}
}
END_TEST

START_TEST(a_domain_whose_value_finds_no_room_is_refused)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) =
	    vrms_model_new(&(struct vrms_model_limits){.nodes = 1, .name_bytes = 9});

	ck_assert_int_eq(vrms_model_add_node(model, &(struct vrms_node_spec){.name = "n"}, NULL),
			 0);
	ck_assert_int_eq(vrms_model_set_domain(model, 0, "rack", "long", NULL), -ENOSPC);
}
END_TEST

START_TEST(a_ninth_dimension_or_kind_of_domain_is_refused)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = vrms_model_new(&limits);
	static const char letters[] = "abcdefghi";

	for (int i = 0; i <= VRMS_DIM_MAX; i++) {
		ck_assert_int_eq(vrms_model_add_dim(model, &letters[i], 1000, NULL),
				 i < VRMS_DIM_MAX ? i : -ENOSPC);
	}
	ck_assert_int_eq(vrms_model_dim_count(model), VRMS_DIM_MAX);
	ck_assert_int_eq(vrms_model_add_node(model, &(struct vrms_node_spec){.name = "n"}, NULL),
			 0);
	for (int i = 0; i <= VRMS_DOMAIN_MAX; i++) {
		ck_assert_int_eq(vrms_model_set_domain(model, 0, &letters[i], "x", NULL),
				 i < VRMS_DOMAIN_MAX ? 0 : -ENOSPC);
	}
}
END_TEST

START_TEST(vms_that_stay_together_are_refused_when_their_sum_could_overflow)
{
	enum { COUNT = 256 };
	int all[COUNT];

	for (int is_measured = 0; is_measured < 2; is_measured++) {
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) =
		    vrms_model_new(&(struct vrms_model_limits){1, COUNT, 1, COUNT, 4096});
		const struct vrms_rule_spec rule = {VRMS_RULE_TOGETHER, "r", false, all, COUNT};
		struct vrms_error error = {""};
		char name[16];
		struct vrms_vm_spec vm = {name, .host = VRMS_NODE_NONE, .measured_bits = 1};

		*(is_measured ? vm.measured : vm.demand) = VRMS_AMOUNT_MAX;
		ck_assert_int_eq(vrms_model_add_dim(model, "memory", 1000, NULL), 0);
		for (int v = 0; v < COUNT; v++) {
			snprintf(name, sizeof(name), "v%d", v);
			all[v] = vrms_model_add_vm(model, &vm, NULL);
		}
		ck_assert_int_eq(vrms_model_add_rule(model, &rule, NULL), 0);
		ck_assert_int_eq(vrms_model_seal(model, &error), -EOVERFLOW);
		ck_assert_str_eq(error.text, "vm 'v255': sum of memory too large");
	}
}
END_TEST

/* Two members that must stay together count twice against the limit of a host. */
START_TEST(a_host_takes_two_joined_vms_only_if_the_limit_has_room_for_both)
{
	struct cluster cluster;

	cluster_plain(&cluster, 2, 100, (const int64_t[]){1, 1, 1}, (const int[]){0, 0, 1}, 3);
	cluster.rule[0] = (struct cluster_rule){VRMS_RULE_TOGETHER, {0, 1}, 2, .limit = 1};
	cluster.rule_count = 2;
	for (int limit = 2; limit <= 3; limit++) {
		cluster.rule[1] =
		    (struct cluster_rule){VRMS_RULE_APART, {0, 1, 2}, 3, .limit = limit};
		ck_assert_int_eq(cluster_build(&cluster, NULL), 0);
		struct vrms_planner *planner = vrms_planner_new(cluster.model);

		ck_assert_int_eq(vrms_planner_lose(planner, (int[]){0}, 1), 1);
		ck_assert_int_eq(vrms_planner_lack_of(planner, 0),
				 limit == 2 ? VRMS_PLANNER_LACKS_NODE : VRMS_PLANNER_LACKS_NOTHING);
		vrms_planner_free(planner);
	}
	cluster_done(&cluster);
}
END_TEST

/* The search through all small sets is too slow for more rules. */
START_TEST(the_smallest_contradiction_is_sought_among_up_to_40_rules)
{
	for (int count = 40; count <= 41; count++) {
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = four_nodes();
		struct vrms_error error = {""};

		add_rule(model, VRMS_RULE_DENY, "small", (int[]){1}, 1, (int[]){0, 1, 2, 3}, 4);
		for (int r = 1; r < count - 2; r++) {
			add_rule(model, VRMS_RULE_PREFER, "filler", NULL, 0, NULL, 0);
		}
		add_rule(model, VRMS_RULE_ALLOW, "here", (int[]){0}, 1, (int[]){0}, 1);
		add_rule(model, VRMS_RULE_ALLOW, "there", (int[]){0}, 1, (int[]){1}, 1);
		ck_assert_int_eq(vrms_model_seal(model, &error), -EDEADLK);
		ck_assert_ptr_nonnull(
		    strstr(error.text, count == 40 ? ": 'small' " : ": 'here', 'there' "));
	}
}
END_TEST

UNIT_MAIN("placement_model", rules_are_refused_just_when_no_placement_keeps_them,
	  the_largest_amounts_are_taken_and_the_next_are_refused,
	  a_rule_needs_a_limit_a_known_domain_and_room, the_room_for_names_is_used_to_the_last_byte,
	  duplicate_names_are_named, amounts_out_of_range_are_named, limits_given_at_creation_hold,
	  deny_everywhere_names_the_rules, together_and_apart_names_the_chain,
	  too_few_places_for_an_apart_rule_is_a_contradiction, the_smallest_contradiction_is_named,
	  a_pin_against_a_deny_is_named, random_rules_never_pass_when_a_vm_has_no_node,
	  the_bound_is_the_water_level_or_the_largest_vm,
	  a_small_contradiction_is_named_although_a_larger_one_follows,
	  a_sum_of_demands_or_of_measured_loads_that_could_overflow_is_refused,
	  a_rule_spreads_over_the_kind_of_domain_that_it_names,
	  a_domain_whose_value_finds_no_room_is_refused,
	  a_ninth_dimension_or_kind_of_domain_is_refused,
	  vms_that_stay_together_are_refused_when_their_sum_could_overflow,
	  a_host_takes_two_joined_vms_only_if_the_limit_has_room_for_both,
	  the_smallest_contradiction_is_sought_among_up_to_40_rules)
