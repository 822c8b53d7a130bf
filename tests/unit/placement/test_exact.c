/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tight clusters beside an exact solver: nobody stays down where there is a way, and no more
 * live migrations make room than the fewest.
 *
 * Solver: cbc (Debian package coinor-cbc) or glpsol (glpk-utils).  More clusters by hand:
 * CK_TIMEOUT_MULTIPLIER=60 VRMS_EXACT_CLUSTERS=200 tests/unit/placement/test_exact
 */
#include <errno.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"
#include "tests/unit/placement/placement_cluster.h"
#include "tests/unit/unit.h"

enum { NODES = 6, CAPACITY = 128, FILL_PCT = 95, CLUSTERS = 3 };

static char folder[] = "/tmp/vrms-test-exact-XXXXXX";
static bool has_cbc;

/* 95 % of the survivors' memory once a node is lost; VMs of 2 to 48 GiB; started level.
 * Returns false for the few series of VMs of which one does not fit where it should start.
 */
static bool make_tight(struct cluster *cluster, uint64_t seed)
{
	struct vrms_random random;
	struct vrms_error error = {""};
	int64_t left = (int64_t)(NODES - 1) * CAPACITY * FILL_PCT / 100, load[NODES] = {0};

	vrms_random_init(&random, seed);
	*cluster = (struct cluster){.node_count = NODES, .dim_count = 1};
	while (left >= 2 && cluster->vm_count < CLUSTER_VMS) {
		int64_t size = 2 + cluster_pick(&random, 47);
		int node = 0;

		size = size < left ? size : left;
		for (int n = 1; n < NODES; n++) {
			node = load[n] < load[node] ? n : node;
		}
		load[node] += size;
		if (load[node] > CAPACITY) {
			return false;
		}
		left -= size;
		cluster->demand[cluster->vm_count][0] = size;
		cluster->host[cluster->vm_count++] = node;
	}
	for (int n = 0; n < NODES; n++) {
		cluster->rack[n] = n;
		cluster->capacity[n][0] = CAPACITY;
	}
	ck_assert_int_eq(cluster_build(cluster, &error), 0);
	return true;
}

/* "Every VM on one survivor, no node over capacity, as few survivors moved as possible". */
static char *problem_of(const struct cluster *cluster, int lost)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	ck_assert_ptr_nonnull(out);
	fputs("Minimize\n obj: 0 nothing\n", out);
	for (int v = 0; v < cluster->vm_count; v++) {
		for (int n = 0; n < NODES; n++) {
			if (n != lost && cluster->host[v] != lost && cluster->host[v] != n) {
				fprintf(out, " + x_%d_%d\n", v, n);
			}
		}
	}
	fputs("Subject To\n", out);
	for (int v = 0; v < cluster->vm_count; v++) {
		fprintf(out, " one_%d:", v);
		for (int n = 0; n < NODES; n++) {
			if (n != lost) {
				fprintf(out, " + x_%d_%d", v, n);
			}
		}
		fputs(" = 1\n", out);
	}
	for (int n = 0; n < NODES; n++) {
		if (n == lost) {
			continue;
		}
		fprintf(out, " room_%d:", n);
		for (int v = 0; v < cluster->vm_count; v++) {
			fprintf(out, " + %lld x_%d_%d\n", (long long)cluster->demand[v][0], v, n);
		}
		fprintf(out, " <= %d\n", CAPACITY);
	}
	fputs("Binary\n", out);
	for (int v = 0; v < cluster->vm_count; v++) {
		for (int n = 0; n < NODES; n++) {
			if (n != lost) {
				fprintf(out, " x_%d_%d\n", v, n);
			}
		}
	}
	fputs("End\n", out);
	ck_assert_int_eq(fclose(out), 0);
	return text;
}

/* The number after `key`, or -1. */
static int number_after(const char *text, const char *key)
{
	const char *at = text == NULL ? NULL : strstr(text, key);
	double value;

	return at != NULL && sscanf(at + strlen(key), " %lf", &value) == 1 ? (int)(value + 0.5)
									   : -1;
}

/* The fewest moves; -1: there is no way; -2: the solver did not finish in its time. */
static int solve_exactly(const struct cluster *cluster, int lost)
{
	char problem[64], solution[64];
	char *text VRMS_CLEANUP(vrms_freep) = problem_of(cluster, lost);
	char *answer VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_child_result result = {0};
	struct vrms_error error = {""};
	int moves;

	snprintf(problem, sizeof(problem), "%s/problem.lp", folder);
	snprintf(solution, sizeof(solution), "%s/solution", folder);
	ck_assert_int_eq(vrms_file_write(problem, text, strlen(text), 0600, &error), 0);
	const struct vrms_child_spec cbc = {.argv =
						(const char *const[]){"cbc", problem, "sec", "20",
								      "solve", "quit", NULL},
					    .timeout_ms = 60000};
	const struct vrms_child_spec glpsol = {.argv =
						   (const char *const[]){"glpsol", "--lp", problem,
									 "--tmlim", "20", "-o",
									 solution, NULL},
					       .timeout_ms = 60000};

	ck_assert_msg(vrms_child_run(has_cbc ? &cbc : &glpsol, &result, &error) == 0, "%s",
		      error.text);
	if (!has_cbc) {
		ck_assert_int_eq(vrms_file_read(solution, 1 << 22, &answer, NULL, &error), 0);
		ck_assert_int_eq(unlink(solution), 0);
		moves = strstr(answer, "INTEGER OPTIMAL") != NULL
			    ? number_after(answer, "Objective:  obj =")
			: strstr(answer, "INTEGER EMPTY") != NULL ? -1
								  : -2;
	} else {
		moves = strstr(result.output, "Optimal solution found") != NULL
			    ? number_after(result.output, "Objective value:")
			: strstr(result.output, "infeasible") != NULL &&
				strstr(result.output, "Stopped on time") == NULL
			    ? -1
			    : -2;
	}
	vrms_child_result_done(&result);
	ck_assert_int_eq(unlink(problem), 0);
	return moves;
}

START_TEST(nobody_is_down_where_there_is_a_way_and_moves_are_fewest)
{
	const char *wanted = getenv("VRMS_EXACT_CLUSTERS");
	uint64_t clusters = wanted != NULL ? strtoull(wanted, NULL, 10) : CLUSTERS;
	int compared = 0, moved = 0, undecided = 0;
	struct cluster cluster;

	for (uint64_t seed = 1; seed <= clusters; seed++) {
		if (!make_tight(&cluster, seed)) {
			continue;
		}
		struct vrms_planner *planner = vrms_planner_new(cluster.model);
		struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);

		for (int lost = 0; lost < NODES; lost++) {
			int exact = solve_exactly(&cluster, lost), shifts = 0;

			vrms_planner_reset(planner);
			vrms_planner_fail(planner, &lost, 1, outcome);
			for (int i = 0; i < outcome->move_count; i++) {
				shifts += outcome->moves[i].kind == VRMS_MOVE_ROOM;
			}
			if (exact == -2) {
				undecided++;
				continue;
			}
			ck_assert_msg((outcome->stopped_count > 0) == (exact < 0),
				      "seed %d, loss of n%d: %d down, exact answer %d", (int)seed,
				      lost, outcome->stopped_count, exact);
			ck_assert_msg(exact < 0 || shifts == exact,
				      "seed %d, loss of n%d: %d moves, the fewest are %d",
				      (int)seed, lost, shifts, exact);
			compared++;
			moved += shifts;
		}
		vrms_outcome_free(outcome);
		vrms_planner_free(planner);
		cluster_done(&cluster);
	}
	printf("%d losses compared, %d live migrations, %d not decided by the solver in 20 s\n",
	       compared, moved, undecided);
	ck_assert_int_gt(compared, 0);
}
END_TEST

int main(void)
{
	const TTest *const tests[] = {nobody_is_down_where_there_is_a_way_and_moves_are_fewest};
	int status;

	has_cbc = access("/usr/bin/cbc", X_OK) == 0;
	if (!has_cbc && access("/usr/bin/glpsol", X_OK) != 0) {
		puts("SKIP: no exact solver (Debian packages: coinor-cbc or glpk-utils)");
		return 77;
	}
	if (mkdtemp(folder) == NULL || setenv("CK_DEFAULT_TIMEOUT", "0", 0) != 0) {
		return EXIT_FAILURE;
	}
	status = unit_run("placement_exact", tests, VRMS_COUNT_OF(tests));
	return rmdir(folder) == 0 ? status : EXIT_FAILURE;
}
