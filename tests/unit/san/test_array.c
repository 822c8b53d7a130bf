/* test_array.c - what arrays answer, what a lost key means, and two hosts that fence each other.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "san/admission.h"
#include "san/sense.h"
#include "san/lun.h"
#include "tests/unit/san/pr_lun.h"

enum { WITNESS1 = 0xd1, FENCER1 = 0xf1, FENCER2 = 0xf2, ORDER_BITS = 13 };

START_TEST(an_answer_is_told_from_its_sense_data)
{
	static const int rows[][4] = {
	    {0x08, 0, 0, VRMS_PR_AGAIN},     {0x28, 0, 0, VRMS_PR_AGAIN},
	    {0x18, 0, 0, VRMS_PR_CONFLICT},  {2, 6, 0x2a06, VRMS_PR_AGAIN},
	    {2, 2, 0x040a, VRMS_PR_AGAIN},   {2, 2, 0x0401, VRMS_PR_AGAIN},
	    {2, 2, 0x040b, VRMS_PR_STANDBY}, {2, 2, 0x040c, VRMS_PR_LOST},
	    {2, 2, 0x0800, VRMS_PR_UNSAVED}, {2, 5, 0x5504, VRMS_PR_FULL},
	    {2, 5, 0x2500, VRMS_PR_ABSENT},  {2, 5, 0x2400, VRMS_PR_UNKNOWN},
	    {2, 7, 0x2700, VRMS_PR_OTHER},   {0x0f000001, 0, 0, VRMS_PR_LOST},
	    {0, 0, 0, VRMS_PR_GOOD},         {0xff, 0, 0, VRMS_PR_OTHER},
	    {-1, 0, 0, VRMS_PR_LOST},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		ck_assert_int_eq(vrms_sense_of(rows[i][0], rows[i][1], rows[i][2]).answer,
				 rows[i][3]);
	}
}
END_TEST

static enum vrms_san_admission verdict(uint64_t key, enum vrms_san_mark mark,
				       enum vrms_san_fence_status fence_status)
{
	const struct vrms_san_node node = {.key = NODE1, .marker_key = WITNESS1};
	const struct vrms_pr_view view = {.key_count = 2,
					  .keys = {CLUSTER, key},
					  .is_reserved = true,
					  .is_persistent = true};

	return vrms_san_admission_of(&node, &view, mark, fence_status);
}

START_TEST(a_lost_key_is_forgotten_only_when_lun_and_cluster_know_of_no_fence)
{
	const enum vrms_san_fence_status good = VRMS_SAN_STATUS_NOT_FENCED;
	const enum vrms_san_mark both = VRMS_SAN_MARK_IN_WITH_MARKER;

	ck_assert_int_eq(verdict(NODE1, VRMS_SAN_MARK_OUT, good), VRMS_SAN_ADMITTED);
	ck_assert_int_eq(verdict(NODE2, both, good), VRMS_SAN_FORGOTTEN);
	ck_assert_int_eq(verdict(NODE2, both, VRMS_SAN_STATUS_UNKNOWN), VRMS_SAN_UNCERTAIN);
	ck_assert_int_eq(verdict(NODE2, both, VRMS_SAN_STATUS_FENCED), VRMS_SAN_FENCED);
	ck_assert_int_eq(verdict(NODE2, both, VRMS_SAN_STATUS_NO_CLUSTER), VRMS_SAN_FENCED);
	ck_assert_int_eq(verdict(WITNESS1, both, good), VRMS_SAN_FENCED);
	ck_assert_int_eq(verdict(NODE2, VRMS_SAN_MARK_IN, good), VRMS_SAN_FENCED);
	ck_assert_int_eq(verdict(NODE2, VRMS_SAN_MARK_OUT, good), VRMS_SAN_FENCED);
	ck_assert_int_eq(verdict(WITNESS1, VRMS_SAN_MARK_LEFT, good), VRMS_SAN_FENCED);
	ck_assert_int_eq(verdict(NODE2, VRMS_SAN_MARK_LEFT, good), VRMS_SAN_NEW);
	ck_assert_int_eq(verdict(WITNESS1, VRMS_SAN_MARK_NONE, good), VRMS_SAN_NEW);
}
END_TEST

/* Two jobs on one LUN.  Each bit of `order` says who takes a step; after them they take turns. */
static void race(struct vrms_pr_job jobs[2], struct lun *lun, unsigned order)
{
	int sessions[2][VRMS_PR_PARTY_COUNT];

	memset(sessions, 0xff, sizeof(sessions));
	for (unsigned i = 0; !jobs[0].is_finished || !jobs[1].is_finished; i++) {
		unsigned who = (i < ORDER_BITS ? order >> i : i) & 1;

		memcpy(lun->sessions, sessions[who], sizeof(lun->sessions));
		step_once(&jobs[who], lun, VRMS_PR_GOOD);
		memcpy(sessions[who], lun->sessions, sizeof(lun->sessions));
	}
}

static struct vrms_pr_job cut_by(bool is_first)
{
	struct vrms_pr_job job = job_of(VRMS_PR_CUT);

	job.subjects[0] = is_first ? NODE2 : NODE1;
	job.own_key = is_first ? NODE1 : NODE2;
	job.own_fencer_key = is_first ? FENCER1 : FENCER2;
	job.rival_fencer_key = is_first ? FENCER2 : FENCER1;
	job.families[0] = (struct vrms_pr_family){.mask = ~UINT64_C(0xf), .value = 0xf0};
	return job;
}

START_TEST(of_two_hosts_that_cut_each_other_exactly_one_wins)
{
	for (unsigned order = 0; order < 2U << ORDER_BITS; order++) {
		struct vrms_pr_job jobs[2] = {cut_by(true), cut_by(false)};
		struct lun lun = good_lun();
		bool has_forgotten = order >> ORDER_BITS != 0;

		if (!has_forgotten) {
			reserve(&lun, register_nexus(&lun, CLUSTER), VRMS_PR_WERO);
			register_nexus(&lun, NODE1);
			register_nexus(&lun, NODE2);
		}
		race(jobs, &lun, order);
		int winner = jobs[0].reason == VRMS_PR_REASON_NONE ? 0 : 1;
		ck_assert_msg(jobs[winner].reason == VRMS_PR_REASON_NONE &&
				  jobs[1 - winner].reason == VRMS_PR_REASON_SELF_OUT &&
				  (has_forgotten || key_may_write(&lun, jobs[winner].own_key)) &&
				  !key_may_write(&lun, jobs[1 - winner].own_key) &&
				  view_of(&lun).holder == CLUSTER,
			      "order %x: %d, %d", order, jobs[0].reason, jobs[1].reason);
	}
}
END_TEST

START_TEST(a_renewal_spares_the_guests_and_undoes_no_fence)
{
	for (int is_fenced = 0; is_fenced <= 1; is_fenced++) {
		struct vrms_pr_job job = job_of(VRMS_PR_RENEW);
		struct lun lun = good_lun();

		job.marker_key = WITNESS1;
		reserve(&lun, register_nexus(&lun, CLUSTER), VRMS_PR_WERO);
		register_nexus(&lun, is_fenced ? WITNESS1 : GUESTS1);
		while (!job.is_finished) {
			step_once(&job, &lun, VRMS_PR_GOOD);
		}
		ck_assert_int_eq(key_may_write(&lun, NODE1), !is_fenced);
		ck_assert_int_eq(key_may_write(&lun, GUESTS1), !is_fenced);
	}
}
END_TEST

START_TEST(the_reservation_of_a_removed_node_stops_no_fence)
{
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);
	struct lun lun = good_lun();

	job.families[0] = (struct vrms_pr_family){.mask = ~UINT64_C(0xf), .value = 0xa0};
	reserve(&lun, register_nexus(&lun, 0xa9), VRMS_PR_WERO);
	register_nexus(&lun, NODE1);
	while (!job.is_finished) {
		step_once(&job, &lun, VRMS_PR_GOOD);
	}
	ck_assert(job.reason == VRMS_PR_REASON_NONE && !key_may_write(&lun, NODE1));
}
END_TEST

START_TEST(a_portal_that_stays_busy_is_followed_by_the_next)
{
	struct vrms_pr_job job = job_of(VRMS_PR_OFF);

	for (unsigned round = 1; round <= 2; round++) {
		while (!job.is_finished) {
			vrms_pr_answered(&job, VRMS_PR_AGAIN);
		}
		vrms_pr_resume(&job);
		ck_assert_uint_eq(job.path, round % 2);
	}
}
END_TEST

START_TEST(the_same_lun_decides_however_they_are_listed)
{
	struct vrms_san_luns luns VRMS_CLEANUP(vrms_san_luns_done) = {NULL};

	ck_assert_int_eq(vrms_san_luns_parse("iscsi://a/t/10 iscsi://b/t/2 iscsi://a/u/1", &luns,
					     NULL),
			 0);
	ck_assert_uint_eq(vrms_san_luns_decider(&luns), 1);
}
END_TEST

START_TEST(a_lun_that_has_lost_its_reservation_or_cannot_keep_it_tells_of_no_fence)
{
	const struct vrms_san_node node = {.key = NODE1, .marker_key = WITNESS1};
	struct vrms_pr_view view = {.is_persistent = true};

	ck_assert_int_eq(vrms_san_admission_of(&node, &view, VRMS_SAN_MARK_IN,
					       VRMS_SAN_STATUS_NO_CLUSTER),
			 VRMS_SAN_FORGOTTEN);
	view = (struct vrms_pr_view){.is_reserved = true};
	ck_assert_int_eq(vrms_san_admission_of(&node, &view, VRMS_SAN_MARK_IN_WITH_MARKER,
					       VRMS_SAN_STATUS_NO_CLUSTER),
			 VRMS_SAN_FORGOTTEN);
}
END_TEST

UNIT_MAIN("array", an_answer_is_told_from_its_sense_data,
	  a_lost_key_is_forgotten_only_when_lun_and_cluster_know_of_no_fence,
	  of_two_hosts_that_cut_each_other_exactly_one_wins,
	  a_renewal_spares_the_guests_and_undoes_no_fence,
	  the_reservation_of_a_removed_node_stops_no_fence,
	  a_portal_that_stays_busy_is_followed_by_the_next,
	  the_same_lun_decides_however_they_are_listed,
	  a_lun_that_has_lost_its_reservation_or_cannot_keep_it_tells_of_no_fence)
