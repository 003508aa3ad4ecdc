/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss/version.h>
#include "agent/tune.h"
#include "support/fixture/agent.h"

/* S72 on the worker. A lease of 20 s ends an attempt after 16 s, and an extended one of 100 s after 88 s. */
Suite *suite_unit_agent_terms(void);

/* The heartbeat at 0.1 s is answered with an extended lease. */
static void set_up(void)
{
	story_open(&s, 2);
	s.epoch = 1;
	s.release = 7;
	story_answer(&s, 1, DTSS_OK);
	story_until(&s, 100);
	ck_assert_int_eq(story_assign(&s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(&s, 1), 0);
	s.terms = (struct dtss_terms){ .fence = 1, .lease_ms = 100000 };
	story_ack(&s, 2, 7, 1, DTSS_REPORT_STARTED, 0);
	story_skip(&s);
}

static void happens_at(const char *what, uint64_t ms)
{
	story_until(&s, ms - 1);
	ck_assert_ptr_null(strstr(s.trace, what));
	story_until(&s, ms);
	ck_assert_ptr_nonnull(strstr(s.trace, what));
}

START_TEST(only_the_listed_attempt_outlives_the_lease)
{
	ck_assert_int_eq(story_assign(&s, 8, 2, 0), 0);
	ck_assert_int_eq(story_started(&s, 2), 0);
	happens_at("term 8@2 lost", 16100);
	happens_at("term 7@1 lost", 88100);
	happens_at("kill 7@1 lost", 90100);
}
END_TEST

START_TEST(the_terms_of_an_answer_from_release_0_6_are_not_read)
{
	s.release = 6;
	s.terms.lease_ms = 500000;
	story_answer(&s, s.sent, DTSS_OK);
	happens_at("term 7@1 lost", 88100);
}
END_TEST

START_TEST(each_response_renews_it_and_an_overtaken_one_changes_nothing)
{
	story_until(&s, 30100);
	story_answer(&s, s.sent, DTSS_OK);
	s.terms.lease_ms = 50000;
	story_answer(&s, s.sent - 1, DTSS_OK);
	happens_at("term 7@1 lost", 30100 + 88000);
}
END_TEST

START_TEST(a_new_leader_does_not_end_it)
{
	story_until(&s, 45000);
	s.epoch = 2;
	ck_assert_int_eq(story_stop(&s, 8, 9, DTSS_CAUSE_LOST), 0);
	happens_at("term 7@1 lost", 88100);
}
END_TEST

START_TEST(it_is_not_added_to_the_shutdown_grace)
{
	s.away_ms = 120000;
	story_answer(&s, s.sent, DTSS_OK);
	happens_at("term 7@1 lost", 100 + 120000 + 16000);
}
END_TEST

START_TEST(a_refusal_renews_only_the_ordinary_lease)
{
	s.orphan_ms = 3600000;
	story_until(&s, 10100);
	story_answer(&s, s.sent, DTSS_OK);
	story_until(&s, 90000);
	story_refuse(&s, 90000);
	happens_at("term 7@1 lost", 90000 + 16000);
}
END_TEST

/* A library worker has no drain that would stop the attempt at the deadline. */
START_TEST(a_stop_deadline_ends_every_grace)
{
	s.away_ms = 120000;
	s.orphan_ms = 3600000;
	story_until(&s, 10100);
	story_answer(&s, s.sent, DTSS_OK);
	agent_stop_by(s.agent, (struct dtss_time){ .mono_ns = s.ms * 1000000 }, 5000);
	story_until(&s, 30000);
	story_refuse(&s, 30000);
	happens_at("term 7@1 lost", 15100 + 16000);
}
END_TEST

START_TEST(a_drain_announces_its_deadline_to_a_scheduler_that_states_its_release)
{
	s.release = _i ? DTSS_RELEASE : 0;
	story_answer(&s, s.sent, DTSS_OK);
	ck_assert_int_eq(story_drain(&s, 5000), 0);
	ck_assert_ptr_nonnull(strstr(s.trace, " stopping"));
	ck_assert_uint_eq(s.stop_ms, _i ? 5001 : 0);
}
END_TEST

Suite *suite_unit_agent_terms(void)
{
	Suite *suite = suite_create("unit/agent_terms");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, story_teardown);
	tcase_add_test(tcase, only_the_listed_attempt_outlives_the_lease);
	tcase_add_test(tcase, the_terms_of_an_answer_from_release_0_6_are_not_read);
	tcase_add_test(tcase, each_response_renews_it_and_an_overtaken_one_changes_nothing);
	tcase_add_test(tcase, a_new_leader_does_not_end_it);
	tcase_add_test(tcase, it_is_not_added_to_the_shutdown_grace);
	tcase_add_test(tcase, a_refusal_renews_only_the_ordinary_lease);
	tcase_add_test(tcase, a_stop_deadline_ends_every_grace);
	tcase_add_loop_test(tcase, a_drain_announces_its_deadline_to_a_scheduler_that_states_its_release, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
