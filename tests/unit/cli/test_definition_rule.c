/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * Goes through every order in which two commands change one definition on three hosts, while the
 * hosts apply the changes at their own pace and copy versions from each other.
 */
#include <string.h>

#include "hypervisor/records/definition_rule.h"
#include "tests/unit/unit.h"

enum { HOSTS = 3, COMMANDS = 2 };

struct world {
	struct vrms_version hosts[HOSTS];
	int applied[HOSTS]; /* how many of the delivered changes */
	struct vrms_version
	    changes[COMMANDS]; /* with the empty stamp until the command has asked */
	int delivered[COMMANDS], delivered_count;
	int refusals[COMMANDS];
	int copies_left;
};

static int64_t clocks[COMMANDS];
static long end_count, race_count;

static struct vrms_version after(const struct vrms_version *base, int64_t number, uint64_t hash)
{
	struct vrms_version next = vrms_version_after(base);
	int64_t least = vrms_stamp_number(base->stamp) + 1;

	next.stamp = vrms_stamp_make(number > least ? number : least, hash);
	return next;
}

/* The first change is never refused.  The second is taken by all hosts if it was based on the
 * first, and otherwise refused by all. */
static void check_end(const struct world *world)
{
	const struct vrms_version *first = &world->changes[world->delivered[0]];
	const struct vrms_version *second = &world->changes[world->delivered[1]];
	bool is_race = vrms_stamp_compare(second->replaced[0], first->stamp) != 0;
	bool holds = world->refusals[world->delivered[0]] == 0 &&
		     world->refusals[world->delivered[1]] == (is_race ? HOSTS : 0);

	for (int host = 0; host < HOSTS; host++) {
		holds = holds && vrms_stamp_compare(world->hosts[host].stamp,
						    is_race ? first->stamp : second->stamp) == 0;
	}
	if (!holds) {
		ck_abort_msg("the hosts end wrongly after %s and %s", first->stamp.text,
			     second->stamp.text);
	}
	end_count++;
	race_count += is_race;
}

static enum vrms_version_step offer(struct vrms_version *own, const struct vrms_version *other,
				    bool is_change)
{
	enum vrms_version_step step = vrms_version_decide(own, other, is_change);

	if (step == VRMS_VERSION_CONFLICT) {
		ck_abort_msg("%s conflicts with %s", other->stamp.text, own->stamp.text);
	}
	*own = step == VRMS_VERSION_TAKE ? *other : *own;
	return step;
}

/* A command asks for the newest version, or its change is delivered.  Returns false if it is done.
 */
static bool advance_command(struct world *world, int command)
{
	const struct vrms_version *newest = world->hosts;

	if (vrms_stamp_is_set(world->changes[command].stamp)) {
		if (world->delivered_count == COMMANDS ||
		    (world->delivered_count == 1 && world->delivered[0] == command)) {
			return false;
		}
		world->delivered[world->delivered_count++] = command;
		return true;
	}
	for (int host = 0; host < HOSTS; host++) {
		if (vrms_stamp_compare(world->hosts[host].stamp, newest->stamp) > 0) {
			newest = &world->hosts[host];
		}
	}
	world->changes[command] = after(newest, clocks[command], (uint64_t)command);
	return true;
}

static void explore(const struct world *world)
{
	bool is_end = true;

	for (int command = 0; command < COMMANDS; command++) {
		struct world next = *world;

		if (advance_command(&next, command)) {
			is_end = false;
			explore(&next);
		}
	}
	for (int host = 0; host < HOSTS; host++) {
		if (world->applied[host] < world->delivered_count) {
			struct world next = *world;
			int command = next.delivered[next.applied[host]++];

			next.refusals[command] += offer(&next.hosts[host], &next.changes[command],
							true) == VRMS_VERSION_REFUSE;
			is_end = false;
			explore(&next);
		}
	}
	for (int pair = 0; world->copies_left > 0 && pair < HOSTS * HOSTS; pair++) {
		struct world next = *world;

		next.copies_left--;
		if (offer(&next.hosts[pair / HOSTS], &next.hosts[pair % HOSTS], false) ==
		    VRMS_VERSION_TAKE) {
			explore(&next);
		}
	}
	if (is_end) {
		check_end(world);
	}
}

START_TEST(in_every_order_the_first_change_holds_and_one_that_ignores_it_is_refused)
{
	const struct vrms_version none = {0}, released = {vrms_stamp_make(10, 7)};
	const struct vrms_version old = after(&none, 5, 8), current = after(&old, 10, 9);
	const struct world beginnings[] = {
	    {{none, none, none}, .copies_left = 1},
	    {{current, current, current}, .copies_left = 1},
	    {{current, old, none}, .copies_left = 1},
	    {{released, released, {vrms_stamp_make(3, 6)}}, .copies_left = 1},
	};

	for (size_t i = 0; i < sizeof(beginnings) / sizeof(*beginnings); i++) {
		for (clocks[0] = 0; clocks[0] <= 100; clocks[0] += 100) {
			explore(&beginnings[i]);
		}
	}
	ck_assert(race_count > 1000 && end_count - race_count > 1000);
}
END_TEST

START_TEST(versions_that_were_made_apart_conflict_and_the_greater_one_stays)
{
	const struct vrms_version base = after(&(struct vrms_version){0}, 5, 1);
	const struct vrms_version left = after(&base, 6, 2), right = after(&base, 7, 3);

	ck_assert_int_eq(vrms_version_decide(&left, &right, false), VRMS_VERSION_CONFLICT);
	ck_assert_int_eq(vrms_version_decide(&right, &left, false), VRMS_VERSION_KEEP);
}
END_TEST

START_TEST(a_host_that_has_missed_more_changes_than_the_history_holds_catches_up)
{
	const struct vrms_version first = after(&(struct vrms_version){0}, 1, 1);
	struct vrms_version last = first;

	for (int i = 0; i < 3 * VRMS_VERSION_HISTORY_MAX; i++) {
		last = after(&last, 0, 2);
		ck_assert_int_eq(vrms_version_decide(&first, &last, true), VRMS_VERSION_TAKE);
	}
}
END_TEST

START_TEST(a_copy_is_outdated_only_if_the_cib_records_a_newer_version_with_other_xml)
{
	static const struct {
		int taken, file, recorded; /* Version N has the hash N, and 0 is no version. */
		enum vrms_definition_state state;
	} rows[] = {
	    {0, 1, 0, VRMS_DEFINITION_CURRENT},  {2, 2, 0, VRMS_DEFINITION_CURRENT},
	    {2, 2, 2, VRMS_DEFINITION_CURRENT},  {3, 3, 2, VRMS_DEFINITION_CURRENT},
	    {0, 2, 2, VRMS_DEFINITION_CURRENT},  {1, 2, 2, VRMS_DEFINITION_CURRENT},
	    {2, 9, 2, VRMS_DEFINITION_EDITED},   {2, 9, 0, VRMS_DEFINITION_EDITED},
	    {1, 1, 2, VRMS_DEFINITION_OUTDATED}, {1, 9, 2, VRMS_DEFINITION_OUTDATED},
	    {0, 9, 2, VRMS_DEFINITION_OUTDATED},
	};
	struct vrms_stamp stamps[4] = {vrms_stamp_parse("0000000000000002-not a hash")};

	for (int i = 1; i < 4; i++) {
		stamps[i] = vrms_stamp_parse(vrms_stamp_make(i, (uint64_t)i).text);
	}
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const struct vrms_definition_copy copy = {stamps[rows[i].taken],
							  vrms_stamp_make(0,
									  (uint64_t)rows[i].file)};

		ck_assert_msg(vrms_definition_state_of(copy, stamps[rows[i].recorded]) ==
				  rows[i].state,
			      "row %zu", i);
	}
}
END_TEST

UNIT_MAIN("cli_definition_rule",
	  in_every_order_the_first_change_holds_and_one_that_ignores_it_is_refused,
	  versions_that_were_made_apart_conflict_and_the_greater_one_stays,
	  a_host_that_has_missed_more_changes_than_the_history_holds_catches_up,
	  a_copy_is_outdated_only_if_the_cib_records_a_newer_version_with_other_xml)
