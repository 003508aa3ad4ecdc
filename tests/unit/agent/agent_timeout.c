/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "agent/agent.h"
#include "support/fixture/agent.h"

Suite *suite_unit_agent_timeout(void);

/* The attempt starts at 100 ms. Its lease outlasts every test. */
static void start(uint64_t timeout_ms)
{
	story_open(&s, 2);
	s.lease_ms = 1000000;
	s.release = 7;
	story_answer(&s, 1, DTSS_OK);
	story_until(&s, 100);
	ck_assert_int_eq(story_assign(&s, 7, 1, timeout_ms), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	story_answer(&s, s.sent, DTSS_OK);
}

static void change(uint64_t number, uint64_t timeout_ms)
{
	s.terms = (struct dtss_terms){ .fence = 1, .timeout_ms = timeout_ms };
	story_answer(&s, number, DTSS_OK);
}

static void times_out_at(uint64_t ms)
{
	story_until(&s, ms - 1);
	ck_assert_ptr_null(strstr(s.trace, "term"));
	story_until(&s, ms);
	ck_assert_ptr_nonnull(strstr(s.trace, "term 7@1 timeout\n"));
}

START_TEST(a_new_limit_counts_from_the_start)
{
	static const uint64_t before_ms[] = { 30000, 90000, 0 };

	start(before_ms[_i]);
	story_until(&s, 25000);
	change(s.sent, 60000);
	change(s.sent, 60000);
	times_out_at(60100);
}
END_TEST

START_TEST(a_limit_that_has_passed_stops_the_attempt)
{
	start(90000);
	story_until(&s, 25000);
	change(s.sent, 1000);
	story_until(&s, 25001);
	ck_assert_ptr_nonnull(strstr(s.trace, "term 7@1 timeout\n"));
}
END_TEST

START_TEST(an_overtaken_response_changes_nothing)
{
	start(30000);
	story_until(&s, 25000);
	change(s.sent, 60000);
	change(s.sent - 1, 26000);
	times_out_at(60100);
}
END_TEST

START_TEST(a_stall_still_does_not_count)
{
	start(_i ? 30000 : 0);
	story_sleep_until(&s, 60000);
	ck_assert_uint_gt(dtss_agent_stood_ns(s.agent), 0);
	change(s.sent, 40000);
	times_out_at(40100 + dtss_agent_stood_ns(s.agent) / 1000000);
}
END_TEST

START_TEST(an_attempt_from_the_saved_state_of_release_0_6_counts_from_its_report)
{
	start(0);
	agent_attempt_find(s.agent, 1)->timeout_ns = DTSS_NEVER;
	story_ack(&s, s.sent, 7, 1, DTSS_REPORT_STARTED, DTSS_OK);
	story_until(&s, 25000);
	change(s.sent, 60000);
	times_out_at(60100);
}
END_TEST

Suite *suite_unit_agent_timeout(void)
{
	Suite *suite = suite_create("unit/agent_timeout");
	TCase *c = tcase_create("timeout");

	tcase_add_checked_fixture(c, NULL, story_teardown);
	tcase_add_loop_test(c, a_new_limit_counts_from_the_start, 0, 3);
	tcase_add_test(c, a_limit_that_has_passed_stops_the_attempt);
	tcase_add_test(c, an_overtaken_response_changes_nothing);
	tcase_add_loop_test(c, a_stall_still_does_not_count, 0, 2);
	tcase_add_test(c, an_attempt_from_the_saved_state_of_release_0_6_counts_from_its_report);
	suite_add_tcase(suite, c);
	return suite;
}
