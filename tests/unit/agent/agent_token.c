/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "agent/tune.h"
#include "support/fail_mem.h"

Suite *suite_unit_agent_token(void);

static const struct dtss_time now = { 1000, 1000 };
static struct dtss_agent *agent;
static struct fail_mem mem;

static void set_up(void)
{
	static const char *const tag = DTSS_TAG_QUEUE "blue";
	struct dtss_agent_config cfg = {
		.size = sizeof cfg, .name = "a", .incarnation = 1, .tags = &tag, .tag_count = 1, .max_tasks = 4
	};

	fail_mem_init(&mem, 0);
	ck_assert_int_eq(dtss_agent_create(&agent, &cfg, &mem.mem), 0);
}

static void tear_down(void)
{
	dtss_agent_destroy(agent);
	ck_assert_uint_eq(mem.blocks, 0);
}

/* Returns the first action after the assignment. */
static struct dtss_agent_action assign(uint64_t fence, const char *queue, const char *token)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .queue = queue };
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_ASSIGN };
	struct dtss_agent_action action;
	uint8_t bytes[256];

	m.u.assign = (struct dtss_message_assign){
		.task = { fence }, .fence = fence, .incarnation = 1, .attempt = 1, .spec = bytes, .token = token
	};
	m.u.assign.spec_len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	ck_assert_int_eq(dtss_agent_message(agent, now, &m), 0);
	ck_assert_int_eq(dtss_agent_tick(agent, now), 0);
	ck_assert_int_eq(dtss_agent_next_action(agent, &action), 1);
	return action;
}

START_TEST(the_token_is_copied_and_kept_until_the_start)
{
	char token[] = "canary";
	struct dtss_agent_action action = assign(1, "blue", token);
	struct dtss_task_spec *spec;

	token[0] = '\0';
	ck_assert_uint_eq(action.type, DTSS_AGENT_START);
	ck_assert_str_eq(dtss_agent_token(agent, 1), "canary");
	/* Decoding rejects trailing bytes, so a journal of the specification cannot contain the token. */
	ck_assert_int_eq(dtss_spec_decode(action.u.start.spec, action.u.start.spec_len, &mem.mem, &spec), 0);
	dtss_spec_free(spec, &mem.mem);
	ck_assert_uint_eq(assign(2, "blue", NULL).type, DTSS_AGENT_START);
	ck_assert_ptr_null(dtss_agent_token(agent, 2));
	ck_assert_ptr_null(dtss_agent_token(agent, 3));
	ck_assert_int_eq(dtss_agent_started(agent, now, 1), 0);
	ck_assert_ptr_null(dtss_agent_token(agent, 1));
}
END_TEST

START_TEST(a_task_of_another_queue_is_rejected)
{
	struct dtss_agent_action action = assign(1, "red", "canary");
	const struct dtss_message_heartbeat *sent = &action.u.message->u.heartbeat;

	ck_assert_uint_eq(action.type, DTSS_AGENT_SEND);
	ck_assert_uint_eq(sent->report_count, 1);
	ck_assert_uint_eq(sent->reports[0].outcome.cause, DTSS_CAUSE_REJECTED);
	ck_assert_str_eq(sent->reports[0].outcome.detail, "the worker does not serve the task's queue");
	ck_assert_ptr_null(dtss_agent_token(agent, 1));
}
END_TEST

START_TEST(a_repeated_task_is_checked_against_new_tags)
{
	static const char *tags[] = { DTSS_TAG_QUEUE "red" };

	ck_assert_uint_eq(assign(1, "blue", NULL).type, DTSS_AGENT_START);
	agent_retag(agent, now, tags, 1);
	ck_assert_uint_eq(assign(2, "blue", NULL).type, DTSS_AGENT_SEND);
}
END_TEST

Suite *suite_unit_agent_token(void)
{
	Suite *s = suite_create("unit/agent_token");
	TCase *tc = tcase_create("agent_token");

	tcase_add_checked_fixture(tc, set_up, tear_down);
	tcase_add_test(tc, the_token_is_copied_and_kept_until_the_start);
	tcase_add_test(tc, a_task_of_another_queue_is_rejected);
	tcase_add_test(tc, a_repeated_task_is_checked_against_new_tags);
	suite_add_tcase(s, tc);
	return s;
}
