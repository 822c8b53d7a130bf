/* Jobs over the kernel's paths, with a rival's fence before each of their commands in turn.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */

#include "san/paths.h"
#include "common/random.h"
#include "tests/unit/digest.h"
#include "tests/unit/unit.h"

enum { OWN = 0xa, RIVAL = 0xb, PATHS = 3, NEXUSES = PATHS + 1, CALLS_MAX = 40 };

struct lun {
	uint64_t keys[NEXUSES]; /* the last is the rival's path */
	uint32_t generation;
	bool is_reserved, is_plain, lists_once, ignores_preempt; /* plain: no APTPL, no abort */
	bool is_persistent;
	unsigned dead_bits;
	int dead_registration_count;
	int call_count, fence_at, settle_count;
	int return_count; /* The rival registers again during so many waits. */
	bool rival_has_won;
	int trouble_at; /* The call with this number gets the following answer. */
	enum vrms_pr_answer trouble;
	char calls[256];
};

static bool take_away(struct lun *lun, uint64_t key)
{
	bool was_there = false;

	for (int i = 0; i < NEXUSES; i++) {
		if (lun->keys[i] == key) {
			lun->keys[i] = 0;
			was_there = true;
		}
	}
	lun->generation += was_there;
	return was_there;
}

static void let_rival_act(struct lun *lun)
{
	if (++lun->call_count == lun->fence_at && lun->keys[PATHS] == RIVAL) {
		take_away(lun, OWN);
		lun->is_reserved = lun->rival_has_won = true;
	}
}

/* Notes a call, with "!" if it gets the trouble for an answer.  Returns whether it does. */
static bool is_troubled(struct lun *lun, const char *name, const char *path)
{
	size_t used = strlen(lun->calls);
	bool is_now = lun->call_count == lun->trouble_at;

	snprintf(lun->calls + used, sizeof(lun->calls) - used, " %s%s%s", name, path,
		 is_now ? "!" : "");
	return is_now;
}

static enum vrms_pr_answer read_keys(void *context, struct vrms_pr_view *view)
{
	struct lun *lun = context;

	let_rival_act(lun);
	if (is_troubled(lun, "read", "")) {
		return lun->trouble;
	}
	*view = (struct vrms_pr_view){.generation = lun->generation,
				      .can_persist = !lun->is_plain,
				      .is_persistent = lun->is_persistent,
				      .is_reserved = lun->is_reserved,
				      .type = lun->is_reserved ? VRMS_PR_WEAR : 0};
	for (int i = 0; i < NEXUSES; i++) {
		if (lun->keys[i] != 0 &&
		    !(lun->lists_once && vrms_pr_view_has(view, lun->keys[i]))) {
			view->keys[view->key_count++] = lun->keys[i];
		}
	}
	return VRMS_PR_GOOD;
}

static enum vrms_pr_answer obey(void *context, unsigned path,
				const struct vrms_paths_command *command)
{
	static const char *const names[] = {"keep", "reserve", [4] = "preempt", "abort",
					    "register"};
	bool removes = command->action == VRMS_PATHS_REGISTER && command->action_key == 0;
	struct lun *lun = context;

	ck_assert(command->action != VRMS_PATHS_REGISTER_IGNORE || command->key == 0);
	let_rival_act(lun);
	if (is_troubled(lun, removes ? "unregister" : names[command->action],
			(char[]){(char)('0' + path), 0})) {
		return lun->trouble;
	}
	if ((lun->dead_bits >> path & 1) != 0) {
		lun->dead_registration_count += command->action == VRMS_PATHS_REGISTER_IGNORE;
		return VRMS_PR_LOST;
	}
	if (lun->is_plain && (command->aptpl || command->action == VRMS_PATHS_PREEMPT_ABORT)) {
		return VRMS_PR_UNKNOWN;
	}
	if (command->action != VRMS_PATHS_REGISTER_IGNORE && lun->keys[path] != command->key) {
		bool is_like_lio = !lun->is_plain && command->action == VRMS_PATHS_RESERVE;

		return is_like_lio ? VRMS_PR_UNSAVED : VRMS_PR_CONFLICT;
	}
	switch (command->action) {
	case VRMS_PATHS_RESERVE:
		lun->is_reserved = true;
		return VRMS_PR_GOOD;
	case VRMS_PATHS_PREEMPT:
	case VRMS_PATHS_PREEMPT_ABORT:
		return lun->ignores_preempt || take_away(lun, command->action_key)
			   ? VRMS_PR_GOOD
			   : VRMS_PR_CONFLICT;
	default:
		lun->keys[path] = command->action_key;
		lun->is_persistent = command->aptpl;
		lun->generation++;
		return VRMS_PR_GOOD;
	}
}

static void settle(void *context)
{
	struct lun *lun = context;

	if (lun->settle_count++ < lun->return_count) {
		lun->keys[PATHS] = RIVAL;
		lun->generation++;
	}
	is_troubled(lun, "wait", "");
}

static enum vrms_pr_reason run(struct lun *lun, enum vrms_pr_goal goal)
{
	static const uint64_t known[] = {OWN, RIVAL};
	struct vrms_pr_job job = {.goal = goal,
				  .subjects = {goal == VRMS_PR_OFF || goal == VRMS_PR_CUT ? RIVAL
											  : OWN},
				  .known = known,
				  .known_count = 2};

	return vrms_paths_run(&(struct vrms_paths_port){lun, PATHS, OWN, read_keys, obey, settle},
			      &job);
}

START_TEST(each_path_that_answers_gets_the_key)
{
	for (int kind = 0; kind < 4; kind++) {
		struct lun lun = {.dead_bits = 1, .is_plain = kind & 1, .lists_once = kind & 2};

		ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_NONE);
		ck_assert(lun.is_reserved && lun.keys[0] == 0 && lun.keys[1] == OWN &&
			  lun.keys[2] == OWN);
		ck_assert_int_eq(lun.dead_registration_count, 0); /* It could not be given up. */
		lun.dead_bits = 0;
		ck_assert_int_eq(run(&lun, VRMS_PR_RENEW), VRMS_PR_REASON_NONE);
		ck_assert_uint_eq(lun.keys[0], OWN);
	}
}
END_TEST

START_TEST(a_fence_at_any_moment_is_not_undone_and_one_host_wins)
{
	for (int kind = 0; kind < 128; kind++) {
		for (int at = 1; at < CALLS_MAX; at++) {
			struct lun lun = {{kind & 1 ? OWN : 0, 0, kind & 2 ? OWN : 0, RIVAL},
					  .is_reserved = kind & 4,
					  .is_plain = kind & 8,
					  .lists_once = kind & 16,
					  .dead_bits = kind >> 5 & 1,
					  .fence_at = at};
			enum vrms_pr_reason reason =
			    run(&lun, kind & 64 ? VRMS_PR_OFF : VRMS_PR_RENEW);
			bool has_fenced = kind & 64 && reason == VRMS_PR_REASON_NONE;

			if ((lun.rival_has_won && (has_fenced || take_away(&lun, OWN))) ||
			    (has_fenced && (!lun.is_reserved || lun.keys[PATHS] != 0))) {
				ck_abort_msg("kind %d, fence before call %d", kind, at);
			}
		}
	}
}
END_TEST

START_TEST(keys_persist_again_after_a_registration_without_aptpl)
{
	struct lun lun = {{OWN, OWN, OWN, RIVAL}, .is_reserved = true};

	ck_assert_int_eq(run(&lun, VRMS_PR_RENEW), VRMS_PR_REASON_NONE);
	ck_assert(lun.is_persistent);
	ck_assert_int_eq(run(&lun, VRMS_PR_RENEW), VRMS_PR_REASON_NONE);
	ck_assert_uint_eq(lun.generation, 1);
}
END_TEST

START_TEST(off_is_what_is_read_back)
{
	struct lun deaf = {{OWN, OWN, OWN, RIVAL}, .ignores_preempt = true};
	struct lun foreign = {{OWN, OWN, OWN, 0xf}};
	struct lun quick = {{OWN, 0, 0, RIVAL}},
		   plain = {{OWN, 0, 0, RIVAL}, .is_plain = true, .dead_bits = 1};

	ck_assert_int_eq(run(&deaf, VRMS_PR_OFF), VRMS_PR_REASON_STUBBORN);
	ck_assert_int_eq(run(&foreign, VRMS_PR_OFF), VRMS_PR_REASON_FOREIGN);
	ck_assert_int_eq(run(&quick, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert_int_eq(run(&plain, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert(quick.settle_count == 0 && plain.settle_count == 1);
}
END_TEST

START_TEST(a_host_without_a_key_gets_none_by_fencing_or_renewing)
{
	for (int kind = 0; kind < 3; kind++) {
		struct lun lun = {{0, 0, 0, RIVAL}, .is_reserved = kind > 0};

		ck_assert_int_eq(run(&lun, kind < 2 ? VRMS_PR_OFF : VRMS_PR_RENEW),
				 VRMS_PR_REASON_SELF_OUT);
		ck_assert_ptr_null(strstr(lun.calls, "register"));
		ck_assert_uint_eq(lun.keys[PATHS], RIVAL);
	}
}
END_TEST

#define STORY(goal, at, answer, reason) \
	VRMS_PR_##goal, at, VRMS_PR_##answer, VRMS_PR_REASON_##reason

/* The third path is dead.  ON begins on an empty LUN; otherwise the second path has the key. */
START_TEST(each_answer_of_the_target_leads_to_these_calls)
{
	static const struct {
		enum vrms_pr_goal goal;
		int trouble_at;
		enum vrms_pr_answer trouble;
		enum vrms_pr_reason reason;
		const char *calls;
	} rows[] = {
	    {STORY(ON, 0, GOOD, NONE),
	     "read keep0 read register0 read keep1 read register1 read keep2 reserve0 read"},
	    {STORY(ON, 1, UNKNOWN, UNSUPPORTED), "read!"},
	    {STORY(ON, 3, OTHER, REFUSED), "read keep0 read!"},
	    {STORY(ON, 4, FULL, FULL), "read keep0 read register0! unregister0"},
	    {STORY(ON, 4, UNSAVED, SELF_OUT), "read keep0 read register0! read keep1 read"},
	    {STORY(ON, 5, LOST, NONE), "read keep0 read register0 read! unregister0 keep1 read "
				       "register1 read keep2 reserve0 reserve1 read"},
	    {STORY(ON, 11, OTHER, NONE), "read keep0 read register0 read keep1 read register1 read "
					 "keep2 reserve0! reserve1 read"},
	    {STORY(RENEW, 0, GOOD, NONE), "read reserve0 read register0 read reserve1 reserve2"},
	    {STORY(RENEW, 4, UNKNOWN, UNSUPPORTED), "read reserve0 read register0! unregister0"},
	    {STORY(OFF, 0, GOOD, NONE), "read abort0 abort1 read"},
	    {STORY(OFF, 1, LOST, UNREACHABLE), "read!"},
	    {STORY(OFF, 3, UNKNOWN, NONE), "read abort0 abort1! preempt0 preempt1 read wait read"},
	    {STORY(OFF, 3, LOST, NONE), "read abort0 abort1! abort2 reserve0 read register0 read "
					"reserve1 reserve2 read abort0 read wait read"},
	    {STORY(OFF, 3, OTHER, REFUSED), "read abort0 abort1! abort2"},
	    {STORY(CUT, 3, UNKNOWN, NONE), "read abort0 abort1! preempt0 preempt1 read"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct lun lun = {{0, OWN, 0, RIVAL}, .is_reserved = true, .is_persistent = true};

		lun = rows[i].goal == VRMS_PR_ON ? (struct lun){0} : lun;
		lun.dead_bits = 4;
		lun.trouble_at = rows[i].trouble_at;
		lun.trouble = rows[i].trouble;
		ck_assert_int_eq(run(&lun, rows[i].goal), rows[i].reason);
		ck_assert_str_eq(lun.calls + 1, rows[i].calls);
	}
}
END_TEST

START_TEST(each_removal_without_an_abort_is_followed_by_a_wait)
{
	struct lun lun = {.keys = {OWN, OWN, OWN, RIVAL},
			  .is_reserved = true,
			  .is_plain = true,
			  .return_count = 1};

	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert_uint_eq(lun.keys[PATHS], 0);
	ck_assert_int_eq(lun.settle_count, 2);
}
END_TEST

/* A rival's fence and a troubled answer come at any call, on each kind of LUN. */
START_TEST(jobs_with_all_options_make_the_recorded_calls)
{
	static const uint64_t known[] = {OWN, RIVAL};
	static const enum vrms_pr_goal goals[] = {VRMS_PR_ON, VRMS_PR_RENEW, VRMS_PR_OFF,
						  VRMS_PR_CUT};
	struct vrms_random random;

	vrms_random_init(&random, 1);
	for (int i = 0; i < 20000; i++) {
		uint64_t bits = vrms_random_below(&random, 1 << 17);
		struct lun lun = {{bits & 1 ? OWN : 0, bits & 2 ? OWN : 0, 0,
				   bits & 12 ? RIVAL : 0xf},
				  .is_reserved = bits & 16,
				  .is_plain = bits & 32,
				  .lists_once = bits & 64,
				  .is_persistent = bits & 128,
				  .dead_bits = bits >> 8 & bits >> 11 & 7,
				  .return_count = i % 7};
		struct vrms_pr_job job = {.goal = goals[i % 4],
					  .known = known,
					  .known_count = 2,
					  .lets_foreign_be = bits >> 14 & 1,
					  .without_reserve = bits >> 15 & 1,
					  .without_persisting = bits >> 16 & 1};

		job.subjects[i % 4 == 2 && i % 3 == 0] = i % 4 < 2 ? OWN : RIVAL;
		lun.fence_at = (int)vrms_random_below(&random, CALLS_MAX);
		lun.trouble_at = (int)vrms_random_below(&random, 12);
		lun.trouble = 1 + vrms_random_below(&random, VRMS_PR_ABSENT);
		digest_add(vrms_paths_run(&(struct vrms_paths_port){&lun, PATHS, OWN, read_keys,
								    obey, settle},
					  &job));
		digest_add_text(lun.calls);
		digest_add(4 * job.has_let_in + 2 * lun.is_persistent + lun.is_reserved);
	}
	digest_expect("3a0cd12fb791b88d");
}
END_TEST

UNIT_MAIN("paths", each_path_that_answers_gets_the_key,
	  a_fence_at_any_moment_is_not_undone_and_one_host_wins,
	  keys_persist_again_after_a_registration_without_aptpl, off_is_what_is_read_back,
	  a_host_without_a_key_gets_none_by_fencing_or_renewing,
	  each_answer_of_the_target_leads_to_these_calls,
	  each_removal_without_an_abort_is_followed_by_a_wait,
	  jobs_with_all_options_make_the_recorded_calls)
