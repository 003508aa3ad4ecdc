/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_many(void);

static struct dtss_many_done done;

static int ask(uint32_t verb, const struct dtss_task_query *query, uint32_t flags)
{
	struct dtss_many many = { .size = sizeof many, .verb = verb, .flags = flags, .query = query };
	struct dtss_request request = rig_request(DTSS_REQUEST_MANY);
	struct dtss_answer answer;
	int result;

	request.u.many = &many;
	result = rig_ask(&r, &request, &answer);
	if (result == 0)
		done = *answer.u.many;
	return result;
}

static int ask_states(uint32_t verb, uint32_t states, const char *name)
{
	struct dtss_task_query query = { .size = sizeof query, .states = states, .name = name };

	return ask(verb, &query, 0);
}

static void submit(const char *name, int count)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	static struct dtss_task_spec specs[DTSS_LIST_MAX];
	struct dtss_answer answer;
	int i;

	for (i = 0; i < count; i++)
		specs[i] = rig_spec(name);
	request.u.submit.specs = specs;
	request.u.submit.count = (size_t)count;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
}

START_TEST(a_verb_goes_through_all_that_fit)
{
	submit("a", 700);
	submit("b", 3);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_HOLD, 0, "a"), 0);
	ck_assert_uint_eq(done.found, 700);
	ck_assert_uint_eq(done.done, 700);
	ck_assert_uint_eq(done.left + done.more, 0);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 700 }), DTSS_TASK_HELD);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 701 }), DTSS_TASK_READY);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_RELEASE, 0, NULL), 0);
	ck_assert_uint_eq(done.done, 700);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_CANCEL, 1u << DTSS_TASK_READY, NULL), 0);
	ck_assert_uint_eq(done.done, 703);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_REMOVE, 0, "a"), 0);
	ck_assert_uint_eq(done.done, 700);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 703 }), DTSS_TASK_CANCELLED);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_CANCEL, 0, NULL), 0);
	ck_assert_uint_eq(done.found, 0);
}
END_TEST

START_TEST(counting_changes_nothing)
{
	struct dtss_task_query query = { .size = sizeof query };

	submit("a", 5);
	ck_assert_int_eq(ask(DTSS_REQUEST_CANCEL, &query, DTSS_MANY_COUNT), 0);
	ck_assert_uint_eq(done.found, 5);
	ck_assert_uint_eq(done.done, 0);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 5 }), DTSS_TASK_READY);
}
END_TEST

/* What was retried ends as before at once, and that is another task. */
START_TEST(what_comes_meanwhile_is_not_concerned)
{
	uint64_t i;

	for (i = 1; i <= 3; i++)
		(void)rig_history(&r, "bad", 1);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_RETRY, 0, NULL), 0);
	ck_assert_uint_eq(done.done, 3);
	ck_assert_uint_eq(done.below, 4);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 6 }), DTSS_TASK_READY);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_RETRY, 0, NULL), 0);
	ck_assert_uint_eq(done.found, 0); /* it was done */
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, (dtss_task_id){ 7 }, &(struct dtss_answer){ 0 }),
			 DTSS_E_NOT_FOUND);
}
END_TEST

/* Nobody waits for longer than a page: here time passes in each step. */
START_TEST(it_says_how_far_it_is_and_goes_on)
{
	struct dtss_task_query query = { .size = sizeof query };
	struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	struct dtss_request request = rig_request(DTSS_REQUEST_MANY);
	struct dtss_answer answer;
	uint64_t token, sum = 0;
	int asked = 0, steps;

	submit("a", 1000);
	submit("a", 1000);
	request.u.many = &many;
	do {
		token = rig_begin(&r, &request);
		for (steps = 0; !rig_answered(&r, token, &answer); steps++) {
			ck_assert_int_lt(steps, 100);
			r.ms += 300;
			ck_assert_int_eq(dtss_node_step(r.node, rig_now(&r)), 0);
		}
		ck_assert_int_eq(answer.result, 0);
		done = *answer.u.many;
		sum += done.done;
		query.after = done.after;
		query.after_ns = done.after_ns;
		many.below = done.below;
		asked++;
	} while (done.more);
	ck_assert_uint_eq(sum, 2000);
	ck_assert_int_gt(asked, 1);
}
END_TEST

START_TEST(what_cannot_be_asked_is_told)
{
	struct dtss_task_query query = { .size = sizeof query, .since_ns = 1 };
	struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	struct dtss_request request = rig_request(DTSS_REQUEST_MANY);
	struct dtss_answer answer;

	request.u.many = &many;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "since");
	query.since_ns = 0;
	query.states = 1u << DTSS_TASK_FAILED | 1u << DTSS_TASK_READY;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "state");
	many.verb = DTSS_REQUEST_GET;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "verb");
	request.u.many = NULL;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
}
END_TEST

START_TEST(a_full_queue_ends_it_after_what_was_done)
{
	uint64_t i;

	rig_close(&r);
	memset(&r, 0, sizeof r);
	r.sched.tasks_max = 2;
	rig_open(&r);
	for (i = 0; i < 3; i++)
		(void)rig_history(&r, "bad", 1);
	ck_assert_int_eq(ask_states(DTSS_REQUEST_RETRY, 0, NULL), 0);
	ck_assert_uint_eq(done.done, 2);
	ck_assert_uint_eq(done.more, 1);
	r.sched.tasks_max = 0;
}
END_TEST

Suite *suite_unit_node_many(void)
{
	Suite *s = suite_create("unit_node_many");
	TCase *c = tcase_create("many");

	tcase_add_checked_fixture(c, node_setup, node_teardown);
	tcase_add_test(c, a_verb_goes_through_all_that_fit);
	tcase_add_test(c, counting_changes_nothing);
	tcase_add_test(c, what_comes_meanwhile_is_not_concerned);
	tcase_add_test(c, it_says_how_far_it_is_and_goes_on);
	tcase_add_test(c, what_cannot_be_asked_is_told);
	tcase_add_test(c, a_full_queue_ends_it_after_what_was_done);
	suite_add_tcase(s, c);
	return s;
}
