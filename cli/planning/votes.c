/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/votes.h"

#include <errno.h>

#include "common/child.h"
#include "common/field.h"
#include "common/word_list.h"

#define DEVICE_ID "0" /* the node id under which Corosync lists a quorum device */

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

/* A member's line is "ID VOTES NAME".  While any member runs corosync-qdevice, the column Qdevice
 * stands before the name, and a last line with the id 0 has the votes that the device gives this
 * host.  If it gives none, that line ends in "(votes N)".
 * Source: display_nodes_data() in corosync's tools/corosync-quorumtool.c. */
static void read_member(json_t *votes, const char *line)
{
	char id[16], state[8] = "";
	json_int_t count;

	if (sscanf(line, " %15[0-9] %10lld %7s", id, &count, state) < 2) {
		return;
	}
	vrms_field_set_int(json_object_get(votes, "of"), id, count);
	if (strcmp(id, DEVICE_ID) == 0) {
		(void)sscanf(line, "%*[^(](votes %10lld", &count);
		vrms_field_set_int(votes, "device", count);
	} else if (vrms_starts_with(state, "A,V,")) {
		vrms_field_push(votes, "with_device", json_string(id));
	}
}

static json_t *parse_status(char *text)
{
	json_auto_t *votes =
	    json_pack("{s:{}, s:b, s:b}", "of", "wait_for_all", strstr(text, " WaitForAll") != NULL,
		      "blocked", strstr(text, " Activity blocked") != NULL);
	bool breaks_ties = strstr(text, " AutoTieBreaker") != NULL;

	for (char *line; (line = strsep(&text, "\n")) != NULL;) {
		json_int_t count;

		if (sscanf(line, "Expected votes: %10lld", &count) == 1) {
			vrms_field_set_int(votes, "expected", count);
		} else if (sscanf(line, "Total votes: %10lld", &count) == 1) {
			vrms_field_set_int(votes, "total", count);
		} else if (sscanf(line, "Quorum: %10lld", &count) == 1) {
			vrms_field_set_int(votes, "needed", count);
		} else {
			read_member(votes, line);
		}
	}
	if (breaks_ties) {
		json_object_set_new(votes, "tie_breaker",
				    find_tie_breaker(json_object_get(votes, "of")));
	}
	return vrms_field_has(votes, "needed") ? VRMS_TAKE(votes) : NULL;
}

int vrms_votes_ask(int64_t limit_ms, json_t **ret_votes, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = VRMS_CHILD_RUN(limit_ms, &result, error, "corosync-quorumtool", "-s", "-i");

	if (rc < 0) {
		return rc;
	}
	json_t *votes = parse_status(result.output);

	if (votes == NULL) {
		return vrms_error_set(error, -ENOTCONN, "corosync-quorumtool -s shows no votes");
	}
	*ret_votes = votes;
	return 0;
}

json_t *vrms_votes_guess(const struct vrms_cib *cib)
{
	if (cib == NULL) {
		return NULL;
	}
	int expected = vrms_cib_count_nodes(cib, VRMS_CIB_NODE_MEMBER), total = 0;

	VRMS_EACH_NODE (node, cib) {
		total += node->kind == VRMS_CIB_NODE_MEMBER && node->is_online;
	}
	return json_pack("{s:i, s:i, s:i}", "expected", expected, "total", total, "needed",
			 expected == 2 ? 1 : expected / 2 + 1);
}

json_t *vrms_votes_count(const struct vrms_cib *cib)
{
	json_t *votes = NULL;

	return vrms_votes_ask(ASK_MS, &votes, NULL) == 0 ? votes : vrms_votes_guess(cib);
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

static bool has_device(const json_t *votes, const char *id)
{
	return id != NULL && vrms_field_lists(json_object_get(votes, "with_device"), id);
}

bool vrms_votes_lacks_device(const json_t *votes, const struct vrms_cib_node *node)
{
	return vrms_field_has(votes, "device") && node->kind == VRMS_CIB_NODE_MEMBER &&
	       vrms_field_inner(votes, "of", node->id) != NULL && !has_device(votes, node->id);
}

int64_t vrms_votes_from_device(const json_t *votes)
{
	return json_integer_value(vrms_field_inner(votes, "of", DEVICE_ID));
}

int vrms_votes_member_count(const json_t *votes)
{
	return (int)json_object_size(json_object_get(votes, "of")) -
	       vrms_field_has(votes, "device");
}

bool vrms_votes_is_waiting(const json_t *votes)
{
	return vrms_field_true(votes, "wait_for_all") && vrms_field_true(votes, "blocked") &&
	       vrms_field_int(votes, "total") >= vrms_field_int(votes, "needed");
}

int64_t vrms_votes_rank(const json_t *votes, const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_node *of = vrms_cib_node(cib, node);

	return 2 * votes_of(votes, of) + (is_tie_breaker(votes, of) || has_device(votes, of->id));
}

/* Source: calculate_quorum() in corosync's exec/votequorum.c. */
int64_t vrms_votes_left(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			int count)
{
	int64_t left = vrms_field_int(votes, "total") - vrms_votes_from_device(votes);
	int lacking = vrms_votes_member_count(votes) - (int)vrms_field_count(votes, "with_device");

	for (int i = 0; i < count; i++) {
		left -= votes_of(votes, vrms_cib_node(cib, nodes[i]));
		lacking -= vrms_votes_lacks_device(votes, vrms_cib_node(cib, nodes[i]));
	}
	return lacking == 0 && left > 0 ? left + vrms_field_int(votes, "device") : left;
}

/* Source: are_we_quorate() in corosync's exec/votequorum.c. */
bool vrms_votes_have_quorum(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			    int count)
{
	int64_t left = vrms_votes_left(votes, cib, nodes, count);
	bool wins_tie = vrms_field_has(votes, "tie_breaker");

	for (int i = 0; i < count; i++) {
		wins_tie = wins_tie && !is_tie_breaker(votes, vrms_cib_node(cib, nodes[i]));
	}
	return !vrms_field_true(votes, "blocked") &&
	       (left >= vrms_field_int(votes, "needed") ||
		(wins_tie && left == vrms_field_int(votes, "expected") / 2));
}

bool vrms_votes_outlast(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			int count)
{
	return vrms_votes_have_quorum(votes, cib, nodes, count) ||
	       vrms_cib_no_quorum_policy(cib) == VRMS_CIB_NO_QUORUM_IGNORE;
}
