/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss/limits.h>
#include "support/agent_story.h"

Suite *suite_unit_agent_members(void);

/* With leases of 20 s, an attempt is stopped 16 s after its last renewal. In run(), that renewal is at 0.1 s. */
#define GRACE_MS 60000
#define TERM_MS 16000

static void join(struct agent_story *s)
{
	story_open(s, 2);
	s->epoch = 1;
	s->members = "a,b";
	s->members_version = 2;
	s->grace_ms = GRACE_MS;
	story_answer(s, 1, DTSS_OK);
}

static void start(struct agent_story *s)
{
	ck_assert_int_eq(story_assign(s, 7, 1, 0), 0);
	ck_assert_int_eq(story_started(s, 1), 0);
}

static void run(struct agent_story *s)
{
	join(s);
	story_until(s, 100);
	start(s);
	story_ack(s, s->sent, 7, 1, DTSS_REPORT_STARTED, 0);
	story_skip(s);
}

static void all_deny_at(struct agent_story *s, uint64_t ms)
{
	story_until(s, ms);
	story_deny(s, "a", ms);
	story_deny(s, "b", ms);
}

static void stopped_at(struct agent_story *s, uint64_t ms)
{
	story_until(s, ms - 1);
	ck_assert_ptr_null(strstr(s->trace, " 7@1 lost"));
	story_until(s, ms);
	ck_assert_ptr_nonnull(strstr(s->trace, " 7@1 lost"));
	story_close(s);
}

START_TEST(a_new_list_is_acknowledged_at_once)
{
	struct agent_story s;

	join(&s);
	story_until(&s, 1);
	ck_assert_ptr_nonnull(strstr(s.trace, "send 2: seen 0, used 0/2 epoch 1 members 2\n"));
	ck_assert_str_eq(dtss_agent_member(s.agent, 0), "a");
	ck_assert_str_eq(dtss_agent_member(s.agent, 1), "b");
	ck_assert_ptr_null(dtss_agent_member(s.agent, 2));
	story_close(&s);
}
END_TEST

START_TEST(denials_renew_until_the_grace_period_ends)
{
	struct agent_story s;

	run(&s);
	ck_assert_uint_eq(story_alone(&s), 0);
	for (uint64_t ms = 5000; ms <= 75000; ms += 5000)
		all_deny_at(&s, ms);
	ck_assert_uint_eq(story_alone(&s), (100 + GRACE_MS) * UINT64_C(1000000));
	stopped_at(&s, 100 + GRACE_MS + TERM_MS);
}
END_TEST

START_TEST(the_oldest_request_counts)
{
	struct agent_story s;

	run(&s);
	story_until(&s, 9000);
	story_deny(&s, "a", 2000);
	story_deny(&s, "b", 8000);
	stopped_at(&s, 2000 + TERM_MS);
}
END_TEST

START_TEST(a_silent_member_leaves_the_lease_to_decide)
{
	struct agent_story s;

	run(&s);
	story_until(&s, 5000);
	story_deny(&s, "a", 5000);
	story_deny(&s, "not a member", 5000);
	story_refuse(&s, 5000);
	ck_assert_uint_eq(story_alone(&s), 0);
	stopped_at(&s, 100 + TERM_MS);
}
END_TEST

START_TEST(a_late_response_does_not_bring_back_a_shorter_list)
{
	struct agent_story s;

	run(&s);
	s.members = "a";
	s.members_version = 1;
	story_answer(&s, s.sent, DTSS_OK);
	story_until(&s, 5000);
	story_deny(&s, "a", 5000);
	stopped_at(&s, 100 + TERM_MS);
}
END_TEST

START_TEST(a_new_epoch_voids_the_list_but_keeps_its_addresses)
{
	struct agent_story s;

	run(&s);
	s.epoch = 2;
	ck_assert_int_eq(story_assign(&s, 8, 2, 0), 0);
	all_deny_at(&s, 5000);
	ck_assert_ptr_null(strstr(s.trace, "epoch 2 members"));
	ck_assert_str_eq(dtss_agent_member(s.agent, 1), "b");
	stopped_at(&s, 100 + TERM_MS);
}
END_TEST

START_TEST(a_new_leader_counts_versions_anew)
{
	struct agent_story s;

	run(&s);
	s.epoch = 2;
	s.members = "c";
	s.members_version = 1;
	story_answer(&s, s.sent, DTSS_OK);
	story_until(&s, 5000);
	story_deny(&s, "c", 5000);
	stopped_at(&s, 5000 + TERM_MS);
}
END_TEST

START_TEST(an_attempt_assigned_just_before_an_outage_continues)
{
	struct agent_story s;

	join(&s);
	story_until(&s, 100);
	start(&s);
	all_deny_at(&s, 5000);
	stopped_at(&s, 5000 + TERM_MS);
}
END_TEST

/* The leader may have taken a new member as acknowledged while this agent was idle and silent. */
START_TEST(an_old_list_covers_no_new_attempt)
{
	struct agent_story s;

	join(&s);
	story_until(&s, 19000);
	start(&s);
	if (_i == 1)
		story_answer(&s, s.sent, DTSS_OK);
	all_deny_at(&s, 24000);
	stopped_at(&s, (_i == 1 ? 24000 : 19000) + TERM_MS);
}
END_TEST

START_TEST(the_leader_can_withdraw_the_grace_period)
{
	struct agent_story s;

	run(&s);
	s.members_version++;
	s.grace_ms = 0;
	story_answer(&s, s.sent, DTSS_OK);
	all_deny_at(&s, 5000);
	stopped_at(&s, 100 + TERM_MS);
}
END_TEST

START_TEST(another_store_has_other_members)
{
	struct agent_story s;

	run(&s);
	s.identity++;
	story_answer(&s, s.sent, DTSS_E_STATE);
	ck_assert_ptr_null(dtss_agent_member(s.agent, 0));
	story_close(&s);
}
END_TEST

static int offer(struct agent_story *s, const char *members, uint64_t version)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_ANSWER };

	m.u.answer = (struct dtss_message_answer){
		.number = 1, .incarnation = s->incarnation, .epoch = 1, .members = members, .members_version = version
	};
	return dtss_agent_message(s->agent, (struct dtss_time){ 0 }, &m);
}

START_TEST(a_malformed_list_is_rejected)
{
	char text[DTSS_MEMBER_URL_MAX + 2] = "";
	struct agent_story s;

	story_open(&s, 2);
	ck_assert_int_eq(offer(&s, "", 1), DTSS_E_INVALID);
	ck_assert_int_eq(offer(&s, "a,", 1), DTSS_E_INVALID);
	ck_assert_int_eq(offer(&s, "a", 0), DTSS_E_INVALID);
	ck_assert_int_eq(offer(&s, "a", DTSS_MEMBERS_VERSION_MAX + 1), DTSS_E_INVALID);
	memset(text, 'a', DTSS_MEMBER_URL_MAX + 1);
	ck_assert_int_eq(offer(&s, text, 1), DTSS_E_INVALID);
	for (size_t i = 0; i < DTSS_MEMBERS_MAX; i++)
		text[2 * i + 1] = ',';
	text[2 * DTSS_MEMBERS_MAX + 1] = '\0';
	ck_assert_int_eq(offer(&s, text, 1), DTSS_E_INVALID);
	ck_assert_ptr_null(dtss_agent_member(s.agent, 0));
	ck_assert_int_eq(offer(&s, text + 2, 1), 0);
	ck_assert_str_eq(dtss_agent_member(s.agent, DTSS_MEMBERS_MAX - 1), "a");
	story_close(&s);
}
END_TEST

static void responds(struct agent_story *s, const char *url, const char *leader_url, uint64_t ms)
{
	story_until(s, ms);
	dtss_agent_standby(s->agent, (struct dtss_time){ ms * 1000000, 0 }, url, leader_url, ms * 1000000);
}

START_TEST(a_refusal_renews_nothing_while_a_standby_names_a_leader)
{
	struct agent_story s;

	run(&s);
	for (uint64_t ms = 5000; ms <= 15000; ms += 5000) {
		responds(&s, "b", _i ? "a" : "unlisted", ms);
		story_deny(&s, "a", ms);
	}
	stopped_at(&s, 100 + TERM_MS);
}
END_TEST

START_TEST(a_named_leader_counts_up_to_its_own_last_response)
{
	struct agent_story s;

	run(&s);
	responds(&s, "a", NULL, 4000);
	responds(&s, "b", "a", 8000);
	story_deny(&s, "a", 8000);
	stopped_at(&s, 4000 + TERM_MS);
}
END_TEST

Suite *suite_unit_agent_members(void)
{
	Suite *s = suite_create("unit/agent_members");
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, a_new_list_is_acknowledged_at_once);
	tcase_add_test(tc, denials_renew_until_the_grace_period_ends);
	tcase_add_test(tc, the_oldest_request_counts);
	tcase_add_test(tc, a_named_leader_counts_up_to_its_own_last_response);
	tcase_add_loop_test(tc, a_refusal_renews_nothing_while_a_standby_names_a_leader, 0, 2);
	tcase_add_test(tc, a_silent_member_leaves_the_lease_to_decide);
	tcase_add_test(tc, a_late_response_does_not_bring_back_a_shorter_list);
	tcase_add_test(tc, a_new_epoch_voids_the_list_but_keeps_its_addresses);
	tcase_add_test(tc, a_new_leader_counts_versions_anew);
	tcase_add_test(tc, an_attempt_assigned_just_before_an_outage_continues);
	tcase_add_loop_test(tc, an_old_list_covers_no_new_attempt, 0, 2);
	tcase_add_test(tc, the_leader_can_withdraw_the_grace_period);
	tcase_add_test(tc, another_store_has_other_members);
	tcase_add_test(tc, a_malformed_list_is_rejected);
	suite_add_tcase(s, tc);
	return s;
}
