/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "agent/tune.h"
#include "support/agent_story.h"

/* A worker takes tasks only from a scheduler of its own release or later. */
Suite *suite_unit_agent_release(void);

enum { LAST_RELEASE = DTSS_RELEASE - 1 };

static struct agent_story s;

static void open_worker(uint32_t release)
{
	story_open_release(&s, 1, release);
	s.epoch = 1;
	story_says(&s, "[   0] send 1: seen 0, used 0/1\n");
}

static void tear_down(void)
{
	story_close(&s);
}

static void respond_as(uint32_t release)
{
	s.release = release;
	story_answer(&s, s.sent, DTSS_OK);
}

static int happened(const char *text)
{
	return strstr(s.trace, text) != NULL;
}

/* The agent replaces its program by one of this release. */
static void reexecute(uint32_t release)
{
	const struct dtss_agent_config cfg = { .size = sizeof cfg, .name = "w1", .incarnation = 5, .release = release };
	char saved[8192];
	const size_t len = dtss_agent_save(s.agent, saved, sizeof saved);

	ck_assert_uint_le(len, sizeof saved);
	dtss_agent_destroy(s.agent);
	ck_assert_int_eq(dtss_agent_restore(&s.agent, &cfg, &s.mem.mem, saved, len), 0);
}

/* Task 7 runs in the only slot, and task 8 is prefetched. */
static void fill_worker(uint32_t release)
{
	static const char *tags[] = { DTSS_TAG_PREFETCH "2", DTSS_TAG_SPARE_SLOT };

	open_worker(release);
	agent_retag(s.agent, (struct dtss_time){ 0 }, tags, 2);
	respond_as(release);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	story_ack(&s, s.sent, 7, 1, DTSS_REPORT_STARTED, DTSS_OK);
	ck_assert_int_eq(story_assign(&s, 8, 2, 0), 0);
	ck_assert_uint_eq(agent_prefetched(s.agent), 1);
	story_skip(&s);
}

START_TEST(the_slots_are_withdrawn_until_the_upgrade)
{
	open_worker(DTSS_RELEASE);
	respond_as(LAST_RELEASE);
	story_says(&s, "[   0] send 2: seen 0, used 0/0 epoch 1\n");
	respond_as(LAST_RELEASE);
	story_says(&s, "");
	s.epoch = 2;
	respond_as(DTSS_RELEASE);
	story_says(&s, "[   0] send 3: seen 0, used 0/1 epoch 2\n");
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	story_says(&s, "[   0] start 7@1\n");
}
END_TEST

/* A release without a reported start proves that the task has not run, so no_requeue does not fail it. */
START_TEST(an_assignment_after_the_response_is_returned)
{
	open_worker(DTSS_RELEASE);
	respond_as(LAST_RELEASE);
	story_skip(&s);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	story_says(&s, "[   0] send 3: seen 1, used 0/0 epoch 1, ended 7@1; report ended 7@1 released\n");
}
END_TEST

START_TEST(an_assignment_before_the_first_response_waits_for_it)
{
	static const uint32_t releases[] = { LAST_RELEASE, DTSS_RELEASE, DTSS_RELEASE + 1, 0 };

	open_worker(DTSS_RELEASE);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	story_says(&s, "[   0] send 2: seen 1, used 1/1 epoch 1, leased 7@1\n");
	respond_as(releases[_i]);
	story_says(&s, _i == 0 ? "[   0] send 3: seen 1, used 0/0 epoch 1, ended 7@1; report ended 7@1 released\n" :
				 "[   0] start 7@1\n");
}
END_TEST

START_TEST(each_new_leader_must_state_its_release)
{
	const int was_too_old = _i & 1, is_too_old = _i >> 1 & 1, is_saved = _i >> 2;

	open_worker(DTSS_RELEASE);
	respond_as(was_too_old ? LAST_RELEASE : DTSS_RELEASE);
	s.epoch = 2;
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	if (is_saved)
		reexecute(DTSS_RELEASE);
	story_until(&s, 100);
	ck_assert(!happened("start") && !happened("released"));
	respond_as(is_too_old ? LAST_RELEASE : DTSS_RELEASE);
	ck_assert_int_eq(happened("start 7@1"), !is_too_old);
	ck_assert_int_eq(happened("ended 7@1 released"), is_too_old);
}
END_TEST

START_TEST(a_running_task_continues_and_a_prefetched_one_is_returned)
{
	fill_worker(DTSS_RELEASE);
	s.epoch = 2;
	s.answers = 1;
	respond_as(LAST_RELEASE);
	ck_assert(happened("used 1/0 epoch 2, running 7@1, ended 8@2; report ended 8@2 released"));
	story_until(&s, 3 * s.lease_ms);
	ck_assert_int_eq(story_exit(&s, 1, 0), 0);
	ck_assert(happened("report ended 7@1 exit 0") && happened("forget 7@1"));
	ck_assert(!happened("term") && !happened("start "));
}
END_TEST

START_TEST(a_notification_does_not_get_the_spare_slot)
{
	static const struct dtss_pair notice = { "notice_of", "7" };

	fill_worker(DTSS_RELEASE);
	respond_as(_i ? LAST_RELEASE : DTSS_RELEASE);
	s.label = &notice;
	ck_assert_int_eq(story_assign(&s, 9, 3, 0), 0);
	ck_assert_int_eq(happened("start 9@3"), !_i);
	ck_assert_int_eq(happened("ended 9@3 released"), _i);
}
END_TEST

START_TEST(an_upgraded_worker_stops_taking_tasks_at_once)
{
	fill_worker(LAST_RELEASE);
	reexecute(DTSS_RELEASE);
	ck_assert_int_eq(story_exit(&s, 1, 0), 0);
	ck_assert(happened("used 0/0") && happened("ended 7@1 exit 0") && happened("ended 8@2 released"));
	ck_assert(!happened("start "));
}
END_TEST

START_TEST(a_worker_of_an_earlier_release_or_none_does_not_wait)
{
	open_worker(_i ? LAST_RELEASE : 0);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	story_says(&s, "[   0] start 7@1\n");
	respond_as(LAST_RELEASE);
	story_until(&s, s.heartbeat_ms);
	ck_assert(happened("used 1/1"));
}
END_TEST

Suite *suite_unit_agent_release(void)
{
	Suite *suite = suite_create("unit/agent_release");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, tear_down);
	tcase_add_test(tcase, the_slots_are_withdrawn_until_the_upgrade);
	tcase_add_test(tcase, an_assignment_after_the_response_is_returned);
	tcase_add_loop_test(tcase, an_assignment_before_the_first_response_waits_for_it, 0, 4);
	tcase_add_loop_test(tcase, each_new_leader_must_state_its_release, 0, 8);
	tcase_add_test(tcase, a_running_task_continues_and_a_prefetched_one_is_returned);
	tcase_add_loop_test(tcase, a_notification_does_not_get_the_spare_slot, 0, 2);
	tcase_add_test(tcase, an_upgraded_worker_stops_taking_tasks_at_once);
	tcase_add_loop_test(tcase, a_worker_of_an_earlier_release_or_none_does_not_wait, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
