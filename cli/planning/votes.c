/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/votes.h"

#include "common/child.h"
#include "common/field.h"

enum { ASK_MS = 3000 };

/* Returns the id of the member whose half of the cluster keeps quorum, or NULL.  The setting is
 * "lowest", "highest" or a list of ids, of which the first present one counts.
 * Source: check_auto_tie_breaker() in corosync's exec/votequorum.c. */
static json_t *find_tie_breaker(const json_t *members)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *best = NULL;

	if (VRMS_CHILD_RUN(ASK_MS, &result, NULL, "corosync-cmapctl", "-g",
			   "quorum.auto_tie_breaker_node") < 0) {
		return NULL;
	}
	char *setting = strstr(result.output, " = ");
	int sign = setting == NULL || strstr(setting, "lowest") != NULL ? -1
		   : strstr(setting, "highest") != NULL                 ? 1
									: 0;

	for (char *id; sign == 0 && (id = strsep(&setting, " \n")) != NULL;) {
		if (vrms_field_has(members, id)) {
			return json_string(id);
		}
	}
	VRMS_EACH_MEMBER (id, count, sign == 0 ? NULL : members) {
		best = best == NULL || sign * strverscmp(id, best) > 0 ? id : best;
	}
	return json_string(best);
}

static json_t *ask_corosync(void)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	json_auto_t *votes = json_pack("{s:{}}", "of");

	if (VRMS_CHILD_RUN(ASK_MS, &result, NULL, "corosync-quorumtool", "-s", "-i") < 0) {
		return NULL;
	}
	bool breaks_ties = strstr(result.output, " AutoTieBreaker") != NULL;

	for (char *rest = result.output, *line; (line = strsep(&rest, "\n")) != NULL;) {
		json_int_t count;
		char id[16];

		if (sscanf(line, "Expected votes: %lld", &count) == 1) {
			vrms_field_set_int(votes, "expected", count);
		} else if (sscanf(line, "Total votes: %lld", &count) == 1) {
			vrms_field_set_int(votes, "total", count);
		} else if (sscanf(line, "Quorum: %lld", &count) == 1) {
			vrms_field_set_int(votes, "needed", count);
		} else if (sscanf(line, " %15[0-9] %lld", id, &count) == 2) {
			vrms_field_set_int(json_object_get(votes, "of"), id, count);
		}
	}
	if (breaks_ties) {
		json_object_set_new(votes, "tie_breaker",
				    find_tie_breaker(json_object_get(votes, "of")));
	}
	return vrms_field_has(votes, "needed") ? VRMS_TAKE(votes) : NULL;
}

static json_t *guess(const struct vrms_cib *cib)
{
	int expected = vrms_cib_count_nodes(cib, VRMS_CIB_NODE_MEMBER), total = 0;

	VRMS_EACH_NODE (node, cib) {
		total += node->kind == VRMS_CIB_NODE_MEMBER && node->is_online;
	}
	return json_pack("{s:i, s:i, s:i}", "expected", expected, "total", total, "needed",
			 expected == 2 ? 1 : expected / 2 + 1);
}

json_t *vrms_votes_count(const struct vrms_cib *cib)
{
	json_t *votes = ask_corosync();

	return votes != NULL || cib == NULL ? votes : guess(cib);
}

static int64_t votes_of(const json_t *votes, const struct vrms_cib_node *node)
{
	const json_t *own = vrms_field_inner(votes, "of", node->id);

	if (node->kind != VRMS_CIB_NODE_MEMBER) {
		return 0;
	}
	return own != NULL ? json_integer_value(own) : node->is_online;
}

static bool is_tie_breaker(const json_t *votes, const struct vrms_cib_node *node)
{
	return node->id != NULL && vrms_field_is(votes, "tie_breaker", node->id);
}

int64_t vrms_votes_rank(const json_t *votes, const struct vrms_cib *cib, int node)
{
	return 2 * votes_of(votes, vrms_cib_node(cib, node)) +
	       is_tie_breaker(votes, vrms_cib_node(cib, node));
}

/* Source: are_we_quorate() in corosync's exec/votequorum.c. */
bool vrms_votes_outlast(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			int count)
{
	int64_t left = vrms_field_int(votes, "total");
	bool wins_tie = vrms_field_has(votes, "tie_breaker");

	for (int i = 0; i < count; i++) {
		left -= votes_of(votes, vrms_cib_node(cib, nodes[i]));
		wins_tie = wins_tie && !is_tie_breaker(votes, vrms_cib_node(cib, nodes[i]));
	}
	return left >= vrms_field_int(votes, "needed") ||
	       (wins_tie && left == vrms_field_int(votes, "expected") / 2) ||
	       vrms_cib_no_quorum_policy(cib) == VRMS_CIB_NO_QUORUM_IGNORE;
}
