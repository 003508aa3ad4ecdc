/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/agent.h"

Suite *suite_unit_agent_standstill(void);

/* S29: leases of 20 s, and a machine that is suspended for a minute while an attempt runs. */
static void suspend(void)
{
	story_open(&s, 2);
	story_answer(&s, 1, DTSS_OK);
	story_until(&s, 100);
	ck_assert_int_eq(story_assign(&s, 7, 1, 30000), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	story_answer(&s, 2, DTSS_OK);
	story_skip(&s);
	story_sleep_until(&s, 60000);
	story_says(&s, "[60000] send 3: seen 1, used 1/2, running 7@1; report started 7@1\n");
}

START_TEST(it_asks_and_goes_on_when_it_may)
{
	suspend();
	story_answer(&s, 3, DTSS_OK);
	story_until(&s, 69000);
	story_says(&s, "");
	ck_assert_uint_gt(dtss_agent_stood_ns(s.agent), UINT64_C(40000000000));
}
END_TEST

START_TEST(it_ends_what_another_was_given)
{
	suspend();
	ck_assert_int_eq(story_stop(&s, 7, 1, DTSS_CAUSE_LOST), 0);
	story_says(&s, "[60000] term 7@1 lost\n");
}
END_TEST

START_TEST(nobody_answers_within_the_grace)
{
	suspend();
	story_until(&s, 64999);
	story_says(&s, "");
	story_until(&s, 65000);
	story_says(&s, "[65000] kill 7@1 lost\n");
}
END_TEST

START_TEST(who_stands_still_again_and_again_is_not_patient_for_ever)
{
	suspend();
	story_sleep_until(&s, 64000);
	story_sleep_until(&s, 68000);
	ck_assert_ptr_nonnull(strstr(s.trace, "kill 7@1 lost\n"));
}
END_TEST

START_TEST(a_run_timeout_does_not_count_it)
{
	suspend();
	story_answer(&s, 3, DTSS_OK);
	story_until(&s, 65000); /* 30 s after its start by the clock, and not yet 20 awake */
	story_says(&s, "");
}
END_TEST

Suite *suite_unit_agent_standstill(void)
{
	Suite *suite = suite_create("unit/agent_standstill");
	TCase *tc = tcase_create("agent_standstill");

	tcase_add_checked_fixture(tc, NULL, story_teardown);
	tcase_add_test(tc, it_asks_and_goes_on_when_it_may);
	tcase_add_test(tc, it_ends_what_another_was_given);
	tcase_add_test(tc, nobody_answers_within_the_grace);
	tcase_add_test(tc, who_stands_still_again_and_again_is_not_patient_for_ever);
	tcase_add_test(tc, a_run_timeout_does_not_count_it);
	suite_add_tcase(suite, tc);
	return suite;
}
