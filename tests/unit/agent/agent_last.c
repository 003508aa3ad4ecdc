/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/agent_story.h"

Suite *suite_unit_agent_last(void);

/* An agent ends while nobody listens; the next one of its name is made with its last heartbeat. */
static struct fail_mem mem;

static void ends(struct agent_story *s)
{
	story_open(s, 2);
	story_answer(s, 1, DTSS_OK);
	story_until(s, 100);
	ck_assert_int_eq(story_assign(s, 7, 1, 0), 0);
	ck_assert_int_eq(story_assign(s, 8, 2, 0), 0);
	ck_assert_int_eq(story_started(s, 1), 0);
	ck_assert_int_eq(story_exit(s, 1, 3), 0);
}

static struct dtss_agent *next(const struct dtss_message *last, size_t fail_at, int *ret_result)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg, .name = "w1", .incarnation = 6, .last = last };
	struct dtss_agent *agent = NULL;

	fail_mem_init(&mem, fail_at);
	*ret_result = dtss_agent_create(&agent, &cfg, &mem.mem);
	return agent;
}

static void over(struct dtss_agent *agent)
{
	dtss_agent_destroy(agent);
	ck_assert_uint_eq(mem.blocks, 0);
}

START_TEST(the_next_one_reports_it_until_it_is_acknowledged)
{
	static const struct dtss_ack ack = { { 7 }, 1, DTSS_REPORT_ENDED, 0 };
	struct dtss_message answer = { .size = sizeof answer, .type = DTSS_MESSAGE_ANSWER };
	struct dtss_time now = { 1000000000, 1 };
	const struct dtss_message *last, *first;
	struct dtss_agent_action action;
	struct dtss_agent *agent;
	struct agent_story s;
	int result;

	ends(&s);
	last = dtss_agent_last(s.agent);
	ck_assert_uint_eq(last->u.heartbeat.report_count, 1); /* the other still runs, as far as anybody said */
	agent = next(last, 0, &result);
	ck_assert_int_eq(result, 0);
	ck_assert_int_eq(dtss_agent_tick(agent, now), 0);
	ck_assert_int_eq(dtss_agent_next_action(agent, &action), 1);
	first = action.u.message;
	ck_assert_mem_eq(first->u.heartbeat.identity, last->u.heartbeat.identity, DTSS_IDENTITY_LEN);
	ck_assert_uint_eq(first->u.heartbeat.report_count, 1);
	ck_assert_uint_eq(first->u.heartbeat.reports[0].task.v, 7);
	ck_assert_uint_eq(first->u.heartbeat.reports[0].fence, 1);
	ck_assert_int_eq(first->u.heartbeat.reports[0].outcome.exit_code, 3);
	ck_assert_uint_eq(first->u.heartbeat.heartbeat.used, 0);
	answer.u.answer.number = answer.u.answer.epoch = 1;
	answer.u.answer.incarnation = 6;
	memcpy(answer.u.answer.identity, last->u.heartbeat.identity, DTSS_IDENTITY_LEN);
	answer.u.answer.acks = &ack;
	answer.u.answer.ack_count = 1;
	ck_assert_int_eq(dtss_agent_message(agent, now, &answer), 0);
	ck_assert_int_eq(dtss_agent_next_action(agent, &action), 1);
	ck_assert_uint_eq(action.type, DTSS_AGENT_FORGET);
	ck_assert_uint_eq(action.u.forget.fence, 1);
	ck_assert_ptr_null(dtss_agent_last(agent));
	over(agent);
	story_close(&s);
}
END_TEST

static void reports_start_and_release(const struct dtss_message *message)
{
	const struct dtss_message_heartbeat *m = &message->u.heartbeat;

	ck_assert_uint_eq(m->report_count, 3);
	ck_assert_uint_eq(m->reports[1].kind, DTSS_REPORT_STARTED);
	ck_assert_uint_eq(m->reports[1].fence, 2);
	ck_assert_uint_eq(m->reports[2].outcome.cause, DTSS_CAUSE_RELEASED);
}

/* S71: a release alone would say that the command never ran. */
START_TEST(a_release_keeps_its_unacknowledged_start)
{
	const struct dtss_time now = { 1000000000, 1 }, soon = { 100000000, 1 };
	const struct dtss_message *last;
	struct dtss_agent_action action;
	struct dtss_agent *agent;
	struct agent_story s;
	int result;

	ends(&s);
	ck_assert_int_eq(story_started(&s, 2), 0);
	ck_assert_int_eq(dtss_agent_ended(s.agent, soon, 2, &(struct dtss_outcome){ .cause = DTSS_CAUSE_RELEASED }), 0);
	last = dtss_agent_last(s.agent);
	reports_start_and_release(last);
	agent = next(last, 0, &result);
	ck_assert_int_eq(result, 0);
	ck_assert_int_eq(dtss_agent_tick(agent, now), 0);
	ck_assert_int_eq(dtss_agent_next_action(agent, &action), 1);
	reports_start_and_release(action.u.message);
	over(agent);
	story_close(&s);
}
END_TEST

START_TEST(without_memory_there_is_no_agent)
{
	const struct dtss_message *last;
	struct agent_story s;
	int result = DTSS_E_NOMEM;
	size_t n;

	ends(&s);
	last = dtss_agent_last(s.agent);
	for (n = 1; result == DTSS_E_NOMEM; n++)
		over(next(last, n, &result));
	ck_assert_int_eq(result, 0);
	ck_assert_uint_gt(n, 3);
	story_close(&s);
}
END_TEST

START_TEST(what_cannot_be_true_is_passed_over)
{
	struct dtss_report reports[4] = { { .size = sizeof *reports, .task = { 1 }, .fence = 0, .kind = 2 },
					  { .size = sizeof *reports, .task = { 1 }, .fence = 5, .kind = 1 },
					  { .size = sizeof *reports, .task = { 1 }, .fence = 5, .kind = 2 },
					  { .size = sizeof *reports, .task = { 1 }, .fence = 5, .kind = 2 } };
	struct dtss_message last = { .size = sizeof last, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_agent_stats stats;
	struct dtss_agent *agent;
	int result;

	reports[0].outcome.cause = reports[3].outcome.cause = DTSS_CAUSE_EXIT;
	last.u.heartbeat.reports = reports;
	last.u.heartbeat.report_count = 4;
	agent = next(&last, 0, &result);
	ck_assert_int_eq(result, 0);
	dtss_agent_stats(agent, &stats);
	ck_assert_uint_eq(stats.held, 1);
	over(agent);
	last.type = DTSS_MESSAGE_ANSWER;
	ck_assert_ptr_null(next(&last, 0, &result));
	ck_assert_int_eq(result, DTSS_E_INVALID);
	ck_assert_uint_eq(mem.blocks, 0);
}
END_TEST

Suite *suite_unit_agent_last(void)
{
	Suite *s = suite_create("unit/agent_last");
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, the_next_one_reports_it_until_it_is_acknowledged);
	tcase_add_test(tc, a_release_keeps_its_unacknowledged_start);
	tcase_add_test(tc, without_memory_there_is_no_agent);
	tcase_add_test(tc, what_cannot_be_true_is_passed_over);
	suite_add_tcase(s, tc);
	return s;
}
