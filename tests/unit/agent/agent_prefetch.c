/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "agent/tune.h"
#include "support/agent_story.h"

/* S53, on the worker. */
Suite *suite_unit_agent_prefetch(void);

static const char *tags[] = { DTSS_TAG_PREFETCH "2" };
static struct agent_story s;

/* Task 7 runs in the only slot. Tasks 8 and 9 wait for it. */
static void set_up(void)
{
	story_open(&s, 1);
	agent_retag(s.agent, (struct dtss_time){ 0 }, tags, 1);
	s.release = DTSS_RELEASE;
	s.answers = 1;
	story_answer(&s, 1, DTSS_OK);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	story_skip(&s);
	ck_assert_int_eq(story_assign(&s, 8, 2, 300), 0);
	ck_assert_int_eq(story_assign(&s, 9, 3, 0), 0);
	story_says(&s, "");
}

static void tear_down(void)
{
	story_close(&s);
}

static int happened(const char *text)
{
	return strstr(s.trace, text) != NULL;
}

/* With plenty of work at hand, reports are gathered. That would let a crash repeat several attempts of this length. */
START_TEST(only_the_end_of_a_brief_attempt_waits_for_other_reports)
{
	static const char *many[] = { DTSS_TAG_PREFETCH "3" };

	agent_retag(s.agent, (struct dtss_time){ 0 }, many, 1);
	ck_assert_int_eq(story_assign(&s, 10, 4, 0), 0);
	story_until(&s, _i ? 5 : 3);
	story_skip(&s);
	ck_assert_int_eq(story_exit(&s, 1, 0), 0);
	ck_assert_int_eq(happened("send"), _i);
	story_until(&s, 7);
	ck_assert(happened("send"));
}
END_TEST

/* S13: to the scheduler, both notifications are prefetched, because the worker has more tasks than slots. */
START_TEST(a_prefetched_notification_starts_at_once_if_the_spare_slot_is_free)
{
	static const char *spare[] = { DTSS_TAG_PREFETCH "4", DTSS_TAG_SPARE_SLOT };

	agent_retag(s.agent, (struct dtss_time){ 0 }, spare, 2);
	s.label = &(struct dtss_pair){ "notice_of", "6" };
	ck_assert_int_eq(story_assign(&s, 10, 4, 0), 0);
	ck_assert_int_eq(story_assign(&s, 11, 5, 0), 0);
	ck_assert_msg(happened("[   0] start 10@4"), "%s", s.trace);
	ck_assert_int_eq(story_started(&s, 4), 0);
	story_until(&s, DTSS_PREFETCH_WAIT_MS + 100);
	ck_assert_msg(!happened("start 11@5") && happened("ended 11@5 released"), "%s", s.trace);
}
END_TEST

START_TEST(a_free_slot_starts_the_next_task_and_its_timeout)
{
	story_until(&s, 400);
	ck_assert(happened("[  20] send") && !happened("start "));
	s.answers = 0;
	ck_assert_int_eq(story_exit(&s, 1, 0), 0);
	ck_assert_int_eq(story_started(&s, 2), 0);
	story_until(&s, 800);
	ck_assert(happened("[ 400] start 8@2") && happened("[ 700] term 8@2 timeout"));
	ck_assert(!happened("start 9@3"));
}
END_TEST

START_TEST(waiting_tasks_are_returned_and_the_running_one_continues)
{
	if (_i == 0)
		ck_assert_int_eq(story_stop(&s, 7, 1, DTSS_CAUSE_RELEASED), 0);
	if (_i == 1)
		story_until(&s, DTSS_PREFETCH_WAIT_MS);
	if (_i == 2)
		ck_assert_int_eq(story_drain(&s, 5000), 0);
	if (_i == 3)
		ck_assert_int_eq(story_resize(&s, 0), 0);
	if (_i == 4)
		s.ms = DTSS_PREFETCH_WAIT_MS; /* The agent learns of the free slot before its next tick. */
	ck_assert_int_eq(story_exit(&s, 1, 0), 0);
	ck_assert_msg(happened("ended 8@2 released") && happened("ended 9@3 released"), "%s", s.trace);
	ck_assert_msg(happened("ended 7@1 exit 0") && !happened("start ") && !happened("term "), "%s", s.trace);
}
END_TEST

START_TEST(a_later_task_does_not_overtake_one_that_has_waited_too_long)
{
	ck_assert_int_eq(story_stop(&s, 9, 3, DTSS_CAUSE_CANCEL), 0);
	story_until(&s, 100);
	ck_assert_int_eq(story_assign(&s, 10, 4, 0), 0);
	story_until(&s, DTSS_PREFETCH_WAIT_MS);
	ck_assert_uint_eq(agent_prefetched(s.agent), 0);
}
END_TEST

START_TEST(a_cancelled_task_never_starts)
{
	ck_assert_int_eq(story_stop(&s, 8, 2, DTSS_CAUSE_CANCEL), 0);
	ck_assert_int_eq(story_exit(&s, 1, 0), 0);
	ck_assert(!happened("start 8@2") && happened("start 9@3"));
}
END_TEST

START_TEST(a_task_beyond_the_offer_is_returned)
{
	ck_assert_int_eq(story_assign(&s, 10, 4, 0), 0);
	ck_assert(happened("ended 10@4 released"));
	ck_assert_uint_eq(agent_prefetched(s.agent), 2);
}
END_TEST

START_TEST(a_newer_attempt_of_a_waiting_task_gets_no_slot)
{
	ck_assert_int_eq(story_assign(&s, 8, 4, 0), 0);
	ck_assert(happened("ended 8@2 released") && !happened("start "));
}
END_TEST

Suite *suite_unit_agent_prefetch(void)
{
	Suite *suite = suite_create("unit/agent_prefetch");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, tear_down);
	tcase_add_loop_test(tcase, only_the_end_of_a_brief_attempt_waits_for_other_reports, 0, 2);
	tcase_add_test(tcase, a_prefetched_notification_starts_at_once_if_the_spare_slot_is_free);
	tcase_add_test(tcase, a_free_slot_starts_the_next_task_and_its_timeout);
	tcase_add_loop_test(tcase, waiting_tasks_are_returned_and_the_running_one_continues, 0, 5);
	tcase_add_test(tcase, a_later_task_does_not_overtake_one_that_has_waited_too_long);
	tcase_add_test(tcase, a_cancelled_task_never_starts);
	tcase_add_test(tcase, a_task_beyond_the_offer_is_returned);
	tcase_add_test(tcase, a_newer_attempt_of_a_waiting_task_gets_no_slot);
	suite_add_tcase(suite, tcase);
	return suite;
}
