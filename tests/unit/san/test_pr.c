/* test_pr.c - the decisions about persistent reservations, against a made-up LUN.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <string.h>

#include "common/cleanup.h"
#include "tests/unit/san/pr_lun.h"

static enum vrms_pr_reason finish(struct vrms_pr_job *job, struct lun *lun)
{
	for (int i = 0; i < 200 && !job->is_finished; i++) {
		step_once(job, lun, VRMS_PR_GOOD);
	}
	ck_assert(job->is_finished);
	return job->reason;
}

static enum vrms_pr_reason run(struct lun *lun, enum vrms_pr_goal goal)
{
	struct vrms_pr_job job = job_of(goal);

	memset(lun->sessions, 0xff, sizeof(lun->sessions));
	lun->path = 0;
	return finish(&job, lun);
}

/* Two nodes are in, with a guest each. */
static struct lun cluster_lun(void)
{
	struct lun lun = good_lun();

	ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_NONE);
	register_nexus(&lun, GUESTS1);
	register_nexus(&lun, NODE2);
	register_nexus(&lun, GUESTS2);
	return lun;
}

START_TEST(off_removes_the_keys_of_node_and_guests_and_leaves_the_others)
{
	struct lun lun = cluster_lun();

	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert(!key_may_write(&lun, NODE1));
	ck_assert(!key_may_write(&lun, GUESTS1));
	ck_assert(key_may_write(&lun, NODE2));
	ck_assert(key_may_write(&lun, GUESTS2));
}
END_TEST

START_TEST(off_of_a_key_that_is_gone_succeeds)
{
	struct lun lun = cluster_lun();

	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert(key_may_write(&lun, NODE2));
}
END_TEST

START_TEST(off_of_a_lun_that_lost_its_reservation_reserves_it)
{
	struct lun lun = good_lun();

	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert(!key_may_write(&lun, NODE1));
}
END_TEST

START_TEST(a_target_without_abort_or_aptpl_is_fenced_on_by_plain_preempt_and_a_wait)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);
	struct vrms_pr_step step;
	bool has_settled = false;

	lun.has_abort = lun.has_aptpl = false;
	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	while (!job.is_finished) {
		vrms_pr_next(&job, &step);
		has_settled = has_settled || step.kind == VRMS_PR_SETTLE;
		ck_assert(step.kind != VRMS_PR_PROBE || has_settled);
		step_once(&job, &lun, VRMS_PR_GOOD);
	}
	ck_assert_int_eq(job.reason, VRMS_PR_REASON_NONE);
	ck_assert(has_settled);
	ck_assert(!key_may_write(&lun, GUESTS1));
}
END_TEST

/* Runs the job to its end; true when it waited before the last write that had to be refused. */
static bool waits_before_its_proof(struct vrms_pr_job *job, struct lun *lun)
{
	struct vrms_pr_step step;
	bool has_settled = false, had_settled_at_proof = false;

	for (int i = 0; i < 200 && !job->is_finished; i++) {
		vrms_pr_next(job, &step);
		has_settled = has_settled || step.kind == VRMS_PR_SETTLE;
		had_settled_at_proof =
		    step.kind == VRMS_PR_PROBE ? has_settled : had_settled_at_proof;
		step_once(job, lun, VRMS_PR_GOOD);
	}
	ck_assert_int_eq(job->reason, VRMS_PR_REASON_NONE);
	return had_settled_at_proof;
}

START_TEST(a_target_with_abort_is_asked_for_it_and_not_waited_for)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);
	struct vrms_pr_step step;
	unsigned abort_count = 0;

	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	while (!job.is_finished) {
		vrms_pr_next(&job, &step);
		ck_assert_int_ne(step.kind, VRMS_PR_SETTLE);
		if (step.kind == VRMS_PR_PREEMPT) {
			ck_assert(step.abort);
			ck_assert_str_eq(vrms_pr_step_name(&step), "PREEMPT AND ABORT");
			abort_count++;
		}
		step_once(&job, &lun, VRMS_PR_GOOD);
	}
	ck_assert_int_eq(job.reason, VRMS_PR_REASON_NONE);
	ck_assert_uint_eq(abort_count, 2); /* the node's, the guests' */
}
END_TEST

START_TEST(a_preempt_whose_answer_is_lost_may_have_left_writes_under_way)
{
	for (int has_abort = 0; has_abort <= 1; has_abort++) {
		struct lun lun = cluster_lun();
		struct vrms_pr_job job = job_of(VRMS_PR_OFF);
		struct vrms_pr_step step;

		lun.has_abort = has_abort != 0;
		job.subjects[1] = 0;
		memset(lun.sessions, 0xff, sizeof(lun.sessions));
		for (;;) {
			vrms_pr_next(&job, &step);
			if (step.kind == VRMS_PR_PREEMPT && step.abort == lun.has_abort) {
				break;
			}
			step_once(&job, &lun, VRMS_PR_GOOD);
		}
		ck_assert_int_eq(perform(&lun, &step), VRMS_PR_GOOD);
		vrms_pr_answered(&job, VRMS_PR_LOST);
		ck_assert(!key_may_write(&lun, NODE1));
		ck_assert(waits_before_its_proof(&job, &lun));
	}
}
END_TEST

START_TEST(a_key_that_somebody_else_has_just_removed_may_have_left_writes_under_way)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	ck_assert(waits_before_its_proof(&job, &lun));
}
END_TEST

START_TEST(a_strangers_reservation_is_named_and_not_taken)
{
	static const unsigned types[] = {1, 3, 5, 6};

	for (int goal = VRMS_PR_OFF; goal <= VRMS_PR_RELEASE; goal++) {
		for (size_t i = 0; i < VRMS_COUNT_OF(types); i++) {
			struct lun lun = good_lun();

			register_nexus(&lun, NODE1);
			reserve(&lun, register_nexus(&lun, STRANGER), types[i]);
			ck_assert_int_eq(run(&lun, goal), VRMS_PR_REASON_STRANGER);
			ck_assert_uint_eq(lun.key_of[lun.holder], STRANGER);
			ck_assert_uint_eq(lun.removed, 0);
		}
	}
}
END_TEST

START_TEST(beside_a_key_of_nobody_nothing_is_proved_unless_the_admin_knows_it)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	register_nexus(&lun, STRANGER);
	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_FOREIGN);
	ck_assert(!key_may_write(&lun, NODE1)); /* its own key went all the same */
	ck_assert(key_may_write(&lun, STRANGER));
	ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_NONE);
	ck_assert_int_eq(run(&lun, VRMS_PR_RELEASE), VRMS_PR_REASON_NONE);

	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	job.lets_foreign_be = true;
	ck_assert_int_eq(finish(&job, &lun), VRMS_PR_REASON_NONE);
	ck_assert(key_may_write(&lun, STRANGER));

	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	job = job_of(VRMS_PR_OFF);
	job.families[0] = (struct vrms_pr_family){.mask = ~UINT64_C(0xf), .value = 0xe0};
	ck_assert_int_eq(finish(&job, &lun), VRMS_PR_REASON_NONE);
}
END_TEST

START_TEST(a_reservation_of_ours_that_shuts_out_too_much_or_too_little_is_refused)
{
	struct lun lun = good_lun();

	reserve(&lun, register_nexus(&lun, NODE2), 3);
	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_TYPE);
}
END_TEST

START_TEST(a_victim_that_holds_the_reservation_loses_it_to_the_cluster)
{
	struct lun lun = good_lun();

	reserve(&lun, register_nexus(&lun, NODE1), VRMS_PR_WERO); /* as fence_scsi does */
	register_nexus(&lun, NODE2);
	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NONE);
	ck_assert_int_ne(lun.holder, NOBODY);
	ck_assert_uint_eq(lun.key_of[lun.holder], CLUSTER);
	ck_assert(!key_may_write(&lun, NODE1));
	ck_assert(key_may_write(&lun, NODE2));
}
END_TEST

START_TEST(a_target_that_refuses_nothing_fences_nobody)
{
	struct lun lun = cluster_lun();

	lun.lets_all_write = true;
	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_NOT_REFUSED);
}
END_TEST

START_TEST(a_target_without_reservations_is_named)
{
	struct lun lun = good_lun();

	lun.has_pr = false;
	ck_assert_int_eq(run(&lun, VRMS_PR_OFF), VRMS_PR_REASON_UNSUPPORTED);
	ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_UNSUPPORTED);
}
END_TEST

START_TEST(a_victim_that_registers_again_and_again_is_not_fenced)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	for (int i = 0; i < 500 && !job.is_finished; i++) {
		lun.key_of[0] = lun.key_of[0] == 0 ? NODE1 : lun.key_of[0];
		lun.next_nexus = lun.next_nexus < 1 ? 1 : lun.next_nexus;
		for (int nexus = 0; nexus < lun.next_nexus; nexus++) {
			if (lun.key_of[nexus] == 0 && nexus != lun.sessions[0]) {
				lun.key_of[nexus] = NODE1;
			}
		}
		step_once(&job, &lun, VRMS_PR_GOOD);
	}
	ck_assert(job.is_finished);
	ck_assert_int_ne(job.reason, VRMS_PR_REASON_NONE);
}
END_TEST

START_TEST(on_removes_the_keys_that_dead_guests_left_but_not_those_of_living_ones)
{
	struct lun lun = good_lun();

	register_nexus(&lun, GUESTS1);
	ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_NONE);
	ck_assert(key_may_write(&lun, NODE1));
	ck_assert(!key_may_write(&lun, GUESTS1));

	lun = cluster_lun();
	ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_NONE);
	ck_assert(key_may_write(&lun, GUESTS1));
}
END_TEST

START_TEST(release_leaves_the_reservation_to_the_others)
{
	struct lun lun = cluster_lun();

	ck_assert_int_eq(run(&lun, VRMS_PR_RELEASE), VRMS_PR_REASON_NONE);
	ck_assert(!key_may_write(&lun, NODE1));
	ck_assert(key_may_write(&lun, NODE2));
	ck_assert_int_ne(lun.holder, NOBODY);
}
END_TEST

/* READ KEYS returns so many of them, and no more. */
START_TEST(coming_and_going_leaves_no_keys_behind)
{
	struct lun lun = good_lun();

	for (int i = 0; i < 8; i++) {
		ck_assert_int_eq(run(&lun, VRMS_PR_ON), VRMS_PR_REASON_NONE);
		ck_assert_int_eq(run(&lun, i % 2 == 0 ? VRMS_PR_RELEASE : VRMS_PR_OFF),
				 VRMS_PR_REASON_NONE);
		ck_assert_int_ne(lun.holder, NOBODY);
	}
	ck_assert_uint_le(view_of(&lun).key_count, 2);
}
END_TEST

START_TEST(unit_attentions_are_retried_and_not_for_ever)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	for (int i = 0; !job.is_finished; i++) {
		step_once(&job, &lun, i % 3 == 2 ? VRMS_PR_GOOD : VRMS_PR_AGAIN);
	}
	ck_assert_int_eq(job.reason, VRMS_PR_REASON_NONE);

	job = job_of(VRMS_PR_OFF);
	for (int i = 0; i < 100 && !job.is_finished; i++) {
		step_once(&job, &lun, VRMS_PR_AGAIN);
	}
	ck_assert_int_eq(job.reason, VRMS_PR_REASON_ATTENTION);
}
END_TEST

START_TEST(a_lost_path_is_followed_by_the_next_and_the_last_by_failure)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	memset(lun.sessions, 0xff, sizeof(lun.sessions));
	step_once(&job, &lun, VRMS_PR_GOOD);
	step_once(&job, &lun, VRMS_PR_GOOD);
	step_once(&job, &lun, VRMS_PR_LOST);
	ck_assert_uint_eq(job.path, 1);
	ck_assert_int_eq(finish(&job, &lun), VRMS_PR_REASON_NONE);
	ck_assert(!key_may_write(&lun, NODE1));

	job = job_of(VRMS_PR_OFF);
	step_once(&job, &lun, VRMS_PR_LOST);
	step_once(&job, &lun, VRMS_PR_LOST);
	ck_assert_int_eq(job.reason, VRMS_PR_REASON_UNREACHABLE);
}
END_TEST

/* So many steps of a kind get this answer.  In the commands, "!" marks them and "|" a new path. */
struct story {
	enum vrms_pr_goal goal;
	enum vrms_pr_step_kind kind;
	enum vrms_pr_answer answer;
	int times;
	enum vrms_pr_reason reason;
	const char *commands;
};

static void print_step(FILE *out, const struct vrms_pr_step *step)
{
	static const char *const names[] = {"read", "register", "reserve",   "preempt",
					    "wait", "probe",    "unregister"};

	fputs(step->kind == VRMS_PR_PREEMPT && step->abort ? "abort" : names[step->kind], out);
	if (step->kind == VRMS_PR_REGISTER) {
		fprintf(out, ":%x%s", (unsigned)step->key, step->aptpl ? "" : "-aptpl");
	} else if (step->kind == VRMS_PR_PREEMPT) {
		fprintf(out, ":%x", (unsigned)step->subject);
	}
}

/* ON begins on an empty LUN, and the other goals on one where the node has its key. */
static void check_story(const struct story *story)
{
	struct lun lun = good_lun();
	struct vrms_pr_job job = job_of(story->goal);
	struct vrms_pr_step step;
	char text[512] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	if (story->goal != VRMS_PR_ON) {
		reserve(&lun, register_nexus(&lun, CLUSTER), VRMS_PR_WERO);
		register_nexus(&lun, NODE1);
	}
	job.marker_key = story->goal == VRMS_PR_ON ? 0xd1 : 0;
	for (int left = story->times; vrms_pr_next(&job, &step), !job.is_finished;) {
		bool is_troubled = step.kind == story->kind && left-- > 0;

		fputs(job.path != lun.path ? " | " : " ", out);
		print_step(out, &step);
		fputs(is_troubled ? "!" : "", out);
		step_once(&job, &lun, is_troubled ? story->answer : VRMS_PR_GOOD);
	}
	ck_assert_int_eq(fclose(out), 0);
	ck_assert_str_eq(text + 1, story->commands);
	ck_assert_int_eq(step.kind,
			 story->reason == VRMS_PR_REASON_NONE ? VRMS_PR_DONE : VRMS_PR_FAILED);
	ck_assert_int_eq(step.reason, story->reason);
}

#define STORY(goal, kind, answer, times, reason) \
	VRMS_PR_##goal, VRMS_PR_##kind, VRMS_PR_##answer, times, VRMS_PR_REASON_##reason

START_TEST(each_answer_of_the_target_leads_to_these_commands)
{
	static const struct story stories[] = {
	    {STORY(ON, READ, GOOD, 0, NONE),
	     "read register:c0 reserve read register:a1 read register:d1 read"},
	    {STORY(ON, READ, OTHER, 1, REFUSED), "read!"},
	    {STORY(ON, REGISTER, UNKNOWN, 1, NONE),
	     "read register:c0! register:c0-aptpl reserve read register:a1-aptpl read "
	     "register:d1-aptpl read"},
	    {STORY(ON, REGISTER, UNKNOWN, 2, UNSUPPORTED), "read register:c0! register:c0-aptpl!"},
	    {STORY(ON, REGISTER, FULL, 1, FULL), "read register:c0!"},
	    {STORY(ON, REGISTER, OTHER, 1, REFUSED), "read register:c0!"},
	    {STORY(ON, REGISTER, UNSAVED, 5, NONE),
	     "read register:c0! reserve read register:c0! reserve read register:c0! reserve read "
	     "register:c0! reserve read register:c0! reserve read register:c0-aptpl reserve read "
	     "register:a1-aptpl read register:d1-aptpl read"},
	    {STORY(ON, RESERVE, CONFLICT, 1, NONE),
	     "read register:c0 reserve! read register:c0 reserve read register:a1 read register:d1 "
	     "read"},
	    {STORY(ON, RESERVE, UNSAVED, 1, NONE),
	     "read register:c0 reserve! reserve read register:a1 read register:d1 read"},
	    {STORY(ON, RESERVE, OTHER, 1, REFUSED), "read register:c0 reserve!"},
	    {STORY(OFF, READ, GOOD, 0, NONE),
	     "read register:c0 abort:a1 read probe read unregister"},
	    {STORY(OFF, READ, AGAIN, 11, ATTENTION),
	     "read! read! read! read! read! read! read! read! read! read! read!"},
	    {STORY(OFF, REGISTER, AGAIN, 10, NONE),
	     "read register:c0! register:c0! register:c0! register:c0! register:c0! register:c0! "
	     "register:c0! register:c0! register:c0! register:c0! register:c0 abort:a1 read probe "
	     "read unregister"},
	    {STORY(OFF, PREEMPT, UNKNOWN, 1, NONE),
	     "read register:c0 abort:a1! preempt:a1 read wait read probe read unregister"},
	    {STORY(OFF, PREEMPT, UNKNOWN, 2, REFUSED), "read register:c0 abort:a1! preempt:a1!"},
	    {STORY(OFF, PREEMPT, CONFLICT, 1, NONE),
	     "read register:c0 abort:a1! read register:c0 abort:a1 read probe read unregister"},
	    {STORY(OFF, PREEMPT, STANDBY, 1, NONE),
	     "read register:c0 abort:a1! | read register:c0 abort:a1 read wait read probe read "
	     "unregister"},
	    {STORY(OFF, PREEMPT, ABSENT, 2, UNREACHABLE),
	     "read register:c0 abort:a1! | read register:c0 abort:a1!"},
	    {STORY(OFF, PROBE, OTHER, 1, UNPROVED), "read register:c0 abort:a1 read probe!"},
	    {STORY(OFF, UNREGISTER, UNSAVED, 1, NONE),
	     "read register:c0 abort:a1 read probe read unregister!"},
	    {STORY(RELEASE, READ, GOOD, 0, NONE), "read register:c0 preempt:a1 read unregister"},
	    {STORY(CUT, READ, GOOD, 0, NONE), "read register:c0 abort:a1 read unregister"},
	    {STORY(RENEW, READ, GOOD, 0, NONE), "read"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(stories); i++) {
		check_story(&stories[i]);
	}
}
END_TEST

START_TEST(the_session_on_a_new_path_does_not_hold_the_reservation)
{
	struct lun lun = good_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);
	struct vrms_pr_view view;

	register_nexus(&lun, NODE1);
	while (!job.is_holder) {
		step_once(&job, &lun, VRMS_PR_GOOD);
	}
	step_once(&job, &lun, VRMS_PR_LOST);
	ck_assert_int_eq(finish(&job, &lun), VRMS_PR_REASON_NONE);
	view = view_of(&lun);
	ck_assert(view.is_reserved && view.key_count == 1);
}
END_TEST

START_TEST(a_node_is_let_in_although_its_marker_key_is_refused)
{
	struct lun lun = cluster_lun();
	struct vrms_pr_job job = job_of(VRMS_PR_ON);

	job.marker_key = 0xd1;
	step_once(&job, &lun, VRMS_PR_GOOD);
	step_once(&job, &lun, VRMS_PR_FULL);
	ck_assert_int_eq(finish(&job, &lun), VRMS_PR_REASON_NONE);
	ck_assert(!key_may_write(&lun, 0xd1));
}
END_TEST

START_TEST(steps_and_types_have_the_names_of_the_standard)
{
	struct vrms_pr_step step = {.kind = VRMS_PR_PREEMPT};

	ck_assert_str_eq(vrms_pr_step_name(&step), "PREEMPT");
	step.abort = true;
	ck_assert_str_eq(vrms_pr_step_name(&step), "PREEMPT AND ABORT");
	step.kind = VRMS_PR_RESERVE;
	ck_assert_str_eq(vrms_pr_step_name(&step), "RESERVE");
	ck_assert_str_eq(vrms_pr_type_name(1), "write exclusive");
	ck_assert_str_eq(vrms_pr_type_name(8), "exclusive access, all registrants");
	ck_assert_str_eq(vrms_pr_type_name(2), "unknown type");
	ck_assert_str_eq(vrms_pr_type_name(9), "unknown type");
}
END_TEST

START_TEST(a_resumed_job_leaves_a_path_with_its_key_at_the_eighth_stall)
{
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	job.is_registered = true;
	for (int stall = 1; stall <= 8; stall++) {
		job.reason = VRMS_PR_REASON_ATTENTION;
		job.is_finished = true;
		vrms_pr_resume(&job);
		ck_assert_uint_eq(job.path, stall == 8);
		ck_assert(job.reason == VRMS_PR_REASON_NONE && !job.is_finished);
	}
}
END_TEST

START_TEST(a_fencer_that_is_fenced_meanwhile_takes_its_session_away)
{
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);
	struct vrms_pr_view view = {.keys = {NODE1, CLUSTER, 0x777},
				    .key_count = 2,
				    .is_reserved = true,
				    .type = VRMS_PR_WERO,
				    .holder = CLUSTER};
	struct vrms_pr_step step;

	/* What lies beyond the count is no key. */
	ck_assert_uint_eq(vrms_pr_foreign_key(&job, &view), 0);
	job.own_key = 0xb1;
	job.is_registered = true;
	vrms_pr_seen(&job, &view);
	vrms_pr_next(&job, &step);
	ck_assert_int_eq(step.kind, VRMS_PR_UNREGISTER);
}
END_TEST

START_TEST(a_renewal_goes_on_while_the_key_of_the_node_is_there)
{
	struct vrms_pr_job job = job_of(VRMS_PR_RENEW);
	struct vrms_pr_view view = {.keys = {NODE1, CLUSTER},
				    .key_count = 2,
				    .is_reserved = true,
				    .type = VRMS_PR_WERO,
				    .holder = CLUSTER};
	struct vrms_pr_step step;

	job.has_let_in = true;
	vrms_pr_seen(&job, &view);
	vrms_pr_next(&job, &step);
	ck_assert_int_ne(step.kind, VRMS_PR_FAILED);
}
END_TEST

UNIT_MAIN("pr", off_removes_the_keys_of_node_and_guests_and_leaves_the_others,
	  off_of_a_key_that_is_gone_succeeds, off_of_a_lun_that_lost_its_reservation_reserves_it,
	  a_target_without_abort_or_aptpl_is_fenced_on_by_plain_preempt_and_a_wait,
	  a_target_with_abort_is_asked_for_it_and_not_waited_for,
	  a_preempt_whose_answer_is_lost_may_have_left_writes_under_way,
	  a_key_that_somebody_else_has_just_removed_may_have_left_writes_under_way,
	  a_strangers_reservation_is_named_and_not_taken,
	  beside_a_key_of_nobody_nothing_is_proved_unless_the_admin_knows_it,
	  a_reservation_of_ours_that_shuts_out_too_much_or_too_little_is_refused,
	  a_victim_that_holds_the_reservation_loses_it_to_the_cluster,
	  a_target_that_refuses_nothing_fences_nobody, a_target_without_reservations_is_named,
	  a_victim_that_registers_again_and_again_is_not_fenced,
	  on_removes_the_keys_that_dead_guests_left_but_not_those_of_living_ones,
	  release_leaves_the_reservation_to_the_others, coming_and_going_leaves_no_keys_behind,
	  unit_attentions_are_retried_and_not_for_ever,
	  a_lost_path_is_followed_by_the_next_and_the_last_by_failure,
	  each_answer_of_the_target_leads_to_these_commands,
	  the_session_on_a_new_path_does_not_hold_the_reservation,
	  a_node_is_let_in_although_its_marker_key_is_refused,
	  steps_and_types_have_the_names_of_the_standard,
	  a_resumed_job_leaves_a_path_with_its_key_at_the_eighth_stall,
	  a_fencer_that_is_fenced_meanwhile_takes_its_session_away,
	  a_renewal_goes_on_while_the_key_of_the_node_is_there)
