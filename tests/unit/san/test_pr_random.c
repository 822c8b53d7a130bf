/* test_pr_random.c - the decisions about persistent reservations keep their rules, whatever
 * happens.
 *
 * Any beginning, any trouble, others at work on the LUN meanwhile.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <string.h>

#include "common/cleanup.h"
#include "common/random.h"
#include "tests/unit/digest.h"
#include "tests/unit/san/pr_lun.h"

static uint64_t any_key(struct vrms_random *random)
{
	static const uint64_t keys[] = {CLUSTER, NODE1, GUESTS1, NODE2, GUESTS2, STRANGER};

	return keys[vrms_random_below(random, VRMS_COUNT_OF(keys))];
}

static struct lun any_lun(struct vrms_random *random)
{
	static const unsigned types[] = {1, 3, 5, 5, 5, 5, 6};
	struct lun lun = good_lun();
	int count = (int)vrms_random_below(random, 8);

	lun.has_abort = vrms_random_below(random, 2) == 0;
	lun.has_aptpl = vrms_random_below(random, 2) == 0;
	lun.lets_all_write = vrms_random_below(random, 20) == 0;
	for (int i = 0; i < count; i++) {
		register_nexus(&lun, any_key(random));
	}
	if (count > 0 && vrms_random_below(random, 4) != 0) {
		unsigned type = types[vrms_random_below(random, VRMS_COUNT_OF(types))];

		reserve(&lun, (int)vrms_random_below(random, (uint64_t)count), type);
	}
	return lun;
}

/* Anything may be said of a command that was not carried out, but no refusal of a write that would
 * have been done: that is the one word the proof is made of. */
static enum vrms_pr_answer any_trouble(struct vrms_random *random, struct vrms_pr_job *job)
{
	struct vrms_pr_step step;

	static const enum vrms_pr_answer troubles[] = {VRMS_PR_AGAIN, VRMS_PR_LOST, VRMS_PR_OTHER,
						       VRMS_PR_CONFLICT};
	uint64_t draw = vrms_random_below(random, 40);

	vrms_pr_next(job, &step);
	if (step.kind == VRMS_PR_PROBE && draw < VRMS_COUNT_OF(troubles) &&
	    troubles[draw] == VRMS_PR_CONFLICT) {
		return VRMS_PR_GOOD;
	}
	return draw < VRMS_COUNT_OF(troubles) ? troubles[draw] : VRMS_PR_GOOD;
}

/* The victim or its guests register again, but not after the job's last look. */
static void others_act(struct vrms_random *random, struct lun *lun, const struct vrms_pr_job *job)
{
	struct vrms_pr_step step;

	vrms_pr_next((struct vrms_pr_job *)job, &step);
	if (step.kind == VRMS_PR_READ && vrms_random_below(random, 10) == 0 &&
	    lun->next_nexus < NEXUS_MAX / 2) {
		register_nexus(lun, vrms_random_below(random, 2) == 0 ? NODE1 : GUESTS1);
	}
}

static void check_rules(uint64_t seed, const struct vrms_pr_job *job, const struct lun *lun,
			const struct lun *before)
{
	bool is_done = job->reason == VRMS_PR_REASON_NONE;
	bool was_reserved = before->holder != NOBODY;

	ck_assert_msg(!lun->taken_by_force, "seed %lu: a stranger's key was preempted", seed);
	ck_assert_msg((lun->removed & (UINT64_C(1) << (NODE2 & 0x3f))) == 0 &&
			  (lun->removed & (UINT64_C(1) << (GUESTS2 & 0x3f))) == 0,
		      "seed %lu: keys of another node were preempted", seed);
	ck_assert_msg(!was_reserved || lun->holder != NOBODY || job->goal == VRMS_PR_ON,
		      "seed %lu: the reservation is gone", seed);
	if (is_done && job->goal == VRMS_PR_OFF) {
		ck_assert_msg(job->lets_foreign_be || !key_may_write(lun, STRANGER),
			      "seed %lu: done beside a key of nobody", seed);
		ck_assert_msg(!lun->lets_all_write && !key_may_write(lun, NODE1) &&
				  !key_may_write(lun, GUESTS1),
			      "seed %lu: done, and the victim can write", seed);
	}
	if (is_done && job->goal == VRMS_PR_ON) {
		ck_assert_msg(key_may_write(lun, NODE1) && lun->holder != NOBODY,
			      "seed %lu: on, and the node cannot write", seed);
	}
}

START_TEST(random_histories_keep_the_rules)
{
	unsigned done_count = 0;

	for (uint64_t seed = 1; seed <= 20000; seed++) {
		struct vrms_random random;

		vrms_random_init(&random, seed);
		struct lun lun = any_lun(&random);
		const struct lun before = lun;
		struct vrms_pr_job job = job_of((enum vrms_pr_goal)vrms_random_below(&random, 3));
		int steps = 0;

		job.lets_foreign_be = vrms_random_below(&random, 2) == 0;

		while (!job.is_finished && steps++ < 1000) {
			others_act(&random, &lun, &job);
			step_once(&job, &lun, any_trouble(&random, &job));
		}
		ck_assert_msg(job.is_finished, "seed %lu: never ends", seed);
		check_rules(seed, &job, &lun, &before);
		done_count += job.reason == VRMS_PR_REASON_NONE;
	}
	ck_assert_uint_gt(done_count, 5000); /* it is not all failure */
}
END_TEST

/* Of two hosts that fence each other, the one with the higher key waits once when it is stopped. */
START_TEST(only_the_fencer_with_the_higher_key_yields_after_a_conflict)
{
	for (uint64_t rival = 0xf1; rival <= 0xf3; rival += 2) {
		struct vrms_pr_job job = job_of(VRMS_PR_CUT);
		struct lun lun = good_lun();
		struct vrms_pr_step step;

		job.own_fencer_key = 0xf2;
		job.rival_fencer_key = rival;
		reserve(&lun, register_nexus(&lun, NODE2), VRMS_PR_WERO);
		register_nexus(&lun, NODE1);
		for (vrms_pr_next(&job, &step); step.kind != VRMS_PR_PREEMPT;
		     vrms_pr_next(&job, &step)) {
			step_once(&job, &lun, VRMS_PR_GOOD);
		}
		step_once(&job, &lun, VRMS_PR_CONFLICT);
		for (int look = 0; look < 1 + (rival < 0xf2); look++) {
			step_once(&job, &lun, VRMS_PR_GOOD);
			vrms_pr_next(&job, &step);
			ck_assert_int_eq(step.kind, look == 0 && rival < 0xf2 ? VRMS_PR_SETTLE
									      : VRMS_PR_REGISTER);
			step_once(&job, &lun, VRMS_PR_GOOD);
		}
	}
}
END_TEST

static struct vrms_pr_job any_job(struct vrms_random *random)
{
	struct vrms_pr_job job =
	    job_of((enum vrms_pr_goal)vrms_random_below(random, VRMS_PR_CUT + 1));
	uint64_t bits = vrms_random_below(random, 512);

	job.lets_foreign_be = bits & 1;
	job.without_reserve = job.goal == VRMS_PR_RENEW && bits & 2;
	job.marker_key = bits & 4 ? 0xd1 : 0;
	job.own_key = bits & 8 ? NODE2 : 0;
	job.own_fencer_key = bits & 16 ? 0xf2 : 0;
	job.rival_fencer_key = bits & 16 ? (bits & 32 ? 0xf1 : 0xf3) : 0;
	job.families[bits >> 6 & 1] = (struct vrms_pr_family){0xf0, 0xf0};
	job.subjects[1] = bits & 128 ? GUESTS1 : 0;
	job.path_count = bits & 256 ? 1 : 3;
	return job;
}

/* Another host registers a key or removes one. */
static void meddle(struct vrms_random *random, struct lun *lun, const struct vrms_pr_job *job)
{
	const uint64_t keys[] = {NODE1, NODE2, job->marker_key, job->rival_fencer_key};
	int dice = (int)vrms_random_below(random, 48);

	if (dice < 4 && lun->next_nexus < NEXUS_MAX / 2) {
		register_nexus(lun, keys[dice]);
	} else if (dice < 7 && lun->next_nexus > 0) {
		unregister(lun, (int)vrms_random_below(random, (uint64_t)lun->next_nexus));
	}
}

/* Each job meets one kind of trouble, which may be rare or nearly constant. */
START_TEST(jobs_with_all_options_send_the_recorded_commands)
{
	for (uint64_t seed = 1; seed <= 20000; seed++) {
		struct vrms_random random;

		vrms_random_init(&random, seed);
		struct lun lun = any_lun(&random);
		struct vrms_pr_job job = any_job(&random);
		struct vrms_pr_step step = {.kind = VRMS_PR_READ};

		for (int i = 0; i < 150 && !job.is_finished && lun.next_nexus < NEXUS_MAX - 2;
		     i++) {
			bool is_troubled = vrms_random_below(&random, 16) <
					   (step.kind == VRMS_PR_READ ? 1 : 1 + seed / 10 % 3 * 7);

			meddle(&random, &lun, &job);
			step_once(&job, &lun,
				  is_troubled ? seed % (VRMS_PR_ABSENT + 1) : VRMS_PR_GOOD);
			if (job.reason == VRMS_PR_REASON_ATTENTION ||
			    (job.is_finished && i % 8 == 0)) {
				vrms_pr_resume(&job);
			}
			vrms_pr_next(&job, &step);
			digest_add_text(vrms_pr_step_name(&step));
			digest_add((int64_t)(step.key << 8 | step.subject));
			digest_add(((step.reason * 4 + job.path) * 4 + step.party) * 2 +
				   step.aptpl);
		}
	}
	digest_expect("2d68e103328af87e");
}
END_TEST

START_TEST(an_answer_after_the_end_changes_nothing)
{
	struct vrms_pr_job job = job_of(VRMS_PR_ON);
	struct lun lun = good_lun();

	while (!job.is_finished) {
		step_once(&job, &lun, VRMS_PR_GOOD);
	}
	job.path_count = 1;
	vrms_pr_answered(&job, VRMS_PR_LOST);
	ck_assert(job.reason == VRMS_PR_REASON_NONE && job.path == 0);
}
END_TEST

UNIT_MAIN("pr_random", random_histories_keep_the_rules,
	  only_the_fencer_with_the_higher_key_yields_after_a_conflict,
	  jobs_with_all_options_send_the_recorded_commands, an_answer_after_the_end_changes_nothing)
