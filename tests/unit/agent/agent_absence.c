/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/agent_story.h"

Suite *suite_unit_agent_absence(void);

/* Leases of 20 s, and a grace of 2: without a word an attempt is told to end 16 s after the heartbeat that was answered last.
 * That is the second one, at 0.1 s. */
#define MINUTE 60000

static void run(struct agent_story *s, uint64_t away_ms, uint64_t orphan_ms)
{
	story_open(s, 2);
	s->epoch = 1;
	story_answer(s, 1, DTSS_OK);
	story_until(s, 100);
	ck_assert_int_eq(story_assign(s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(s, 1), 0);
	s->away_ms = away_ms;
	s->orphan_ms = orphan_ms;
	story_ack(s, 2, 7, 1, DTSS_REPORT_STARTED, 0);
	s->away_ms = 0;
	story_skip(s);
}

/* Heartbeats go on all the time, and are not what is looked at. */
static int told_to_end(const struct agent_story *s)
{
	return strstr(s->trace, " 7@1 lost") != NULL;
}

static void ends_at(struct agent_story *s, uint64_t ms)
{
	story_until(s, ms - 1);
	ck_assert(!told_to_end(s));
	story_until(s, ms);
	ck_assert(told_to_end(s));
	story_close(s);
}

START_TEST(without_leave_the_lease_decides)
{
	struct agent_story s;

	run(&s, 0, 0);
	ck_assert_uint_eq(story_alone(&s), 0);
	story_refuse(&s, 10000); /* another machine may lead */
	ends_at(&s, 16100);
}
END_TEST

START_TEST(on_leave_work_goes_on_for_as_long_as_was_said)
{
	struct agent_story s;

	run(&s, MINUTE, 0);
	ck_assert_uint_eq(story_alone(&s), UINT64_C(60100) * 1000000);
	ends_at(&s, 100 + MINUTE + 16000);
}
END_TEST

START_TEST(the_next_scheduler_ends_the_leave)
{
	struct agent_story s;

	run(&s, MINUTE, 0);
	story_until(&s, 40000);
	s.epoch = 2;
	story_answer(&s, s.sent, DTSS_OK);
	ck_assert_uint_eq(story_alone(&s), 0);
	ends_at(&s, 40000 + 16000);
}
END_TEST

/* It counts leases from the next heartbeat that tells of its epoch, whatever brought that here. */
START_TEST(any_word_of_the_next_one_does)
{
	struct agent_story s;

	run(&s, MINUTE, 0);
	story_until(&s, 45000);
	s.epoch = 2;
	ck_assert_int_eq(story_stop(&s, 8, 9, DTSS_CAUSE_LOST), 0);
	ends_at(&s, 45000 + 16000);
}
END_TEST

/* The agent drops the duplicate and does not report the new epoch, so the new leader keeps waiting. */
START_TEST(a_duplicate_assignment_does_not_end_the_grace_period)
{
	struct agent_story s;
	struct dtss_agent_stats stats;

	run(&s, MINUTE, 0);
	story_until(&s, 45000);
	s.epoch = 2;
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	dtss_agent_stats(s.agent, &stats);
	ck_assert_uint_eq(stats.epoch, 1);
	ends_at(&s, 100 + MINUTE + 16000);
}
END_TEST

START_TEST(the_one_that_went_cannot_end_it)
{
	struct agent_story s;

	run(&s, MINUTE, 0);
	story_answer(&s, 1, DTSS_OK); /* under way for longer than the one that granted it */
	ends_at(&s, 100 + MINUTE + 16000);
}
END_TEST

START_TEST(each_refusal_renews_until_the_bound)
{
	struct agent_story s;
	uint64_t ms;

	run(&s, 0, MINUTE);
	for (ms = 5000; ms < 75000; ms += 5000) {
		story_until(&s, ms);
		story_refuse(&s, ms - 1);
		ck_assert_uint_eq(story_alone(&s), UINT64_C(60100) * 1000000);
	}
	ends_at(&s, 100 + MINUTE + 16000);
}
END_TEST

START_TEST(a_refusal_gives_a_resent_assignment_a_whole_lease)
{
	struct agent_story s;

	story_open(&s, 2);
	s.epoch = 1;
	s.orphan_ms = MINUTE;
	story_answer(&s, 1, DTSS_OK);
	story_until(&s, 100);
	s.lease_ms = 6000;
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	story_refuse(&s, 100);
	ends_at(&s, 16100);
}
END_TEST

START_TEST(a_resent_assignment_gets_a_whole_lease_after_a_grace_period)
{
	struct agent_story s;

	story_open(&s, 2);
	s.epoch = 1;
	s.away_ms = MINUTE;
	story_answer(&s, 1, DTSS_OK);
	story_until(&s, 100);
	s.lease_ms = 6000;
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	ends_at(&s, MINUTE + 16000);
}
END_TEST

START_TEST(a_refusal_after_silence_comes_too_late)
{
	struct agent_story s;

	run(&s, 0, MINUTE);
	ends_at(&s, 16100); /* it might have been given to another */
	run(&s, 0, MINUTE);
	story_sleep_until(&s, 50000);
	story_refuse(&s, 49999);
	ends_at(&s, 50000 + DTSS_AGENT_ASK_MS);
}
END_TEST

START_TEST(another_store_knows_of_no_leave)
{
	struct agent_story s;

	run(&s, MINUTE, MINUTE);
	s.identity++;
	story_answer(&s, s.sent, DTSS_E_STATE);
	ck_assert_uint_eq(story_alone(&s), 0);
	ck_assert_ptr_nonnull(strstr(s.trace, "term 7@1 lost\n"));
	story_close(&s);
}
END_TEST

Suite *suite_unit_agent_absence(void)
{
	Suite *s = suite_create("unit/agent_absence");
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, without_leave_the_lease_decides);
	tcase_add_test(tc, on_leave_work_goes_on_for_as_long_as_was_said);
	tcase_add_test(tc, the_next_scheduler_ends_the_leave);
	tcase_add_test(tc, any_word_of_the_next_one_does);
	tcase_add_test(tc, a_duplicate_assignment_does_not_end_the_grace_period);
	tcase_add_test(tc, the_one_that_went_cannot_end_it);
	tcase_add_test(tc, each_refusal_renews_until_the_bound);
	tcase_add_test(tc, a_refusal_gives_a_resent_assignment_a_whole_lease);
	tcase_add_test(tc, a_resent_assignment_gets_a_whole_lease_after_a_grace_period);
	tcase_add_test(tc, a_refusal_after_silence_comes_too_late);
	tcase_add_test(tc, another_store_knows_of_no_leave);
	suite_add_tcase(s, tc);
	return s;
}
