/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_once(void);

/* S30, of each verb; the rig's mirror is told the same, and must end the same. */
static struct dtss_once once;
static struct dtss_request request;
static struct dtss_answer answer;

static void setup(void)
{
	memset(&r, 0, sizeof r);
	rig_open(&r);
	once = (struct dtss_once){ .size = sizeof once, .key = "c/1", .client = "c", .hash = 1 };
}

/* As if it were the first time, or the second: that is the question. */
static int ask(uint32_t type, uint64_t task)
{
	request = rig_request(type);
	if (task)
		request.u.task.v = task;
	else
		request.u.worker = "w";
	request.once = &once;
	return rig_ask(&r, &request, &answer);
}

static int ask_submit(const struct dtss_task_spec *specs, size_t count)
{
	request = rig_request(DTSS_REQUEST_SUBMIT);
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	request.once = &once;
	return rig_ask(&r, &request, &answer);
}

static uint64_t stat_submitted(void)
{
	struct dtss_stats stats = { .size = sizeof stats };

	dtss_sched_stats(dtss_node_sched(r.node), &stats);
	return stats.totals[0];
}

START_TEST(a_submit)
{
	struct dtss_task_spec specs[] = { rig_spec("a"), rig_spec("b"), rig_spec("c") };
	uint64_t first;

	ck_assert_int_eq(ask_submit(specs, 3), 0);
	first = answer.u.submit.ids[0].v;
	ck_assert_int_eq(ask_submit(specs, 3), 0);
	ck_assert_uint_eq(answer.u.submit.count, 3);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, first);
	ck_assert_uint_eq(answer.u.submit.ids[2].v, first + 2);
	ck_assert_uint_eq(answer.u.submit.known[0], 0); /* as the first time */
	ck_assert_ptr_nonnull(dtss_node_answer_task(r.node, 2));
	ck_assert_uint_eq(stat_submitted(), 3);
	once.hash = 2;
	ck_assert_int_eq(ask_submit(specs, 3), DTSS_E_REUSED);
	ck_assert_str_eq(answer.problem.field, "key");
}
END_TEST

START_TEST(a_retry)
{
	uint64_t id = rig_submit(&r, "a").v, made;

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, (dtss_task_id){ id }, &answer), 0);
	ck_assert_int_eq(ask(DTSS_REQUEST_RETRY, id), 0);
	made = answer.u.retry.v;
	ck_assert_int_eq(ask(DTSS_REQUEST_RETRY, id), 0);
	ck_assert_uint_eq(answer.u.retry.v, made);
	ck_assert_uint_eq(stat_submitted(), 2);
}
END_TEST

/* Both ask the store for the task; when the second goes on, the first has done it. */
START_TEST(two_retries_at_once_of_what_is_history)
{
	uint64_t id = rig_history(&r, "a", 1).v, tokens[2], made[2];
	int i;

	for (i = 0; i < 2; i++) {
		request = rig_request(DTSS_REQUEST_RETRY);
		request.u.task.v = id;
		request.once = &once;
		tokens[i] = rig_begin(&r, &request);
	}
	rig_step(&r);
	for (i = 0; i < 2; i++) {
		ck_assert_int_eq(rig_answered(&r, tokens[i], &answer), 1);
		ck_assert_int_eq(answer.result, 0);
		made[i] = answer.u.retry.v;
	}
	ck_assert_uint_eq(made[0], made[1]);
	ck_assert_uint_eq(stat_submitted(), 2);
}
END_TEST

/* The second finds nothing in the store any more. */
START_TEST(two_removals_at_once)
{
	uint64_t id = rig_history(&r, "a", 1).v, tokens[2];
	int i;

	for (i = 0; i < 2; i++) {
		request = rig_request(DTSS_REQUEST_REMOVE);
		request.u.task.v = id;
		request.once = &once;
		tokens[i] = rig_begin(&r, &request);
	}
	rig_step(&r);
	for (i = 0; i < 2; i++) {
		ck_assert_int_eq(rig_answered(&r, tokens[i], &answer), 1);
		ck_assert_int_eq(answer.result, 0);
	}
	ck_assert_int_eq(ask(DTSS_REQUEST_REMOVE, id), 0);
	once.key = "c/2";
	ck_assert_int_eq(ask(DTSS_REQUEST_REMOVE, id), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_cancel_that_stops_something)
{
	uint64_t id = rig_submit(&r, "a").v;

	r.slots = 1;
	rig_heartbeat(&r);
	ck_assert_int_eq(ask(DTSS_REQUEST_CANCEL, id), 0);
	ck_assert_uint_eq(answer.u.cancel.stopping, 1);
	ck_assert_int_eq(ask(DTSS_REQUEST_CANCEL, id), 0); /* and not: it has ended */
	ck_assert_uint_eq(answer.u.cancel.stopping, 1);
}
END_TEST

/* What came late does not undo what came after it. */
START_TEST(a_hold_and_a_release)
{
	uint64_t id = rig_submit(&r, "a").v;

	ck_assert_int_eq(ask(DTSS_REQUEST_HOLD, id), 0);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RELEASE, (dtss_task_id){ id }, &answer), 0);
	ck_assert_int_eq(ask(DTSS_REQUEST_HOLD, id), 0);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ id }), DTSS_TASK_READY);
	once.key = "c/2";
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_HOLD, (dtss_task_id){ id }, &answer), 0);
	ck_assert_int_eq(ask(DTSS_REQUEST_RELEASE, id), 0);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_HOLD, (dtss_task_id){ id }, &answer), 0);
	ck_assert_int_eq(ask(DTSS_REQUEST_RELEASE, id), 0);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ id }), DTSS_TASK_HELD);
}
END_TEST

START_TEST(a_drain_and_a_cordon)
{
	static const uint32_t types[] = { DTSS_REQUEST_DRAIN, DTSS_REQUEST_CORDON };
	struct dtss_request uncordon = rig_request(DTSS_REQUEST_UNCORDON), workers = rig_request(DTSS_REQUEST_WORKERS);

	rig_heartbeat(&r);
	ck_assert_int_eq(ask(types[_i], 0), 0);
	uncordon.u.worker = "w";
	ck_assert_int_eq(rig_ask(&r, &uncordon, &answer), 0);
	ck_assert_int_eq(ask(types[_i], 0), 0);
	ck_assert_int_eq(rig_ask(&r, &workers, &answer), 0);
	ck_assert_uint_eq(answer.u.workers.workers[0].draining, 0);
	ck_assert_uint_eq(answer.u.workers.workers[0].cordoned, 0);
}
END_TEST

/* The second arrives while the first waits for its commit, and waits with it. */
START_TEST(a_repetition_waits_for_the_commit_of_the_first)
{
	struct dtss_task_spec spec = rig_spec("a");
	uint64_t tokens[2];
	int i;

	r.gate->shut = 1;
	request = rig_request(DTSS_REQUEST_SUBMIT);
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	request.once = &once;
	for (i = 0; i < 2; i++) {
		tokens[i] = rig_begin(&r, &request);
		rig_step(&r);
	}
	ck_assert_int_eq(rig_answered(&r, tokens[1], &answer), 0);
	r.gate->shut = 0;
	rig_step(&r);
	for (i = 0; i < 2; i++) {
		ck_assert_int_eq(rig_answered(&r, tokens[i], &answer), 1);
		ck_assert_uint_eq(answer.u.submit.ids[0].v, 1);
	}
}
END_TEST

START_TEST(a_question_is_asked_anew)
{
	uint64_t id = rig_submit(&r, "a").v;

	ck_assert_int_eq(ask(DTSS_REQUEST_GET, id), 0);
	ck_assert_uint_eq(answer.u.task->state, DTSS_TASK_READY);
	ck_assert_int_eq(ask(DTSS_REQUEST_CANCEL, id), 0);
	ck_assert_int_eq(ask(DTSS_REQUEST_GET, id), 0);
	ck_assert_uint_eq(answer.u.task->state, DTSS_TASK_CANCELLED);
}
END_TEST

/* The client has reconnected, and sees only the response to the second copy. */
START_TEST(a_refusal_also_applies_to_a_duplicate_in_progress)
{
	const dtss_task_id failed = rig_history(&r, "a", 1);
	uint64_t first;

	request = rig_request(DTSS_REQUEST_RETRY);
	request.u.task = failed;
	request.once = &once;
	r.gate->shut = 1;
	first = rig_begin(&r, &request);
	r.gate->refuse = DTSS_E_NOMEM;
	ck_assert_int_eq(ask(DTSS_REQUEST_RETRY, failed.v), DTSS_E_NOMEM);
	r.gate->refuse = r.gate->shut = 0;
	rig_pass(&r, 10);
	ck_assert(rig_answered(&r, first, &answer));
	ck_assert_int_eq(answer.result, DTSS_E_NOMEM);
	ck_assert_uint_eq(stat_submitted(), 1);
	ck_assert_int_eq(ask(DTSS_REQUEST_RETRY, failed.v), 0);
	ck_assert_uint_eq(stat_submitted(), 2);
}
END_TEST

Suite *suite_unit_node_once(void)
{
	Suite *s = suite_create("unit_node_once");
	TCase *c = tcase_create("node_once");

	tcase_add_checked_fixture(c, setup, node_teardown);
	tcase_add_test(c, a_submit);
	tcase_add_test(c, a_retry);
	tcase_add_test(c, two_retries_at_once_of_what_is_history);
	tcase_add_test(c, two_removals_at_once);
	tcase_add_test(c, a_cancel_that_stops_something);
	tcase_add_test(c, a_hold_and_a_release);
	tcase_add_loop_test(c, a_drain_and_a_cordon, 0, 2);
	tcase_add_test(c, a_repetition_waits_for_the_commit_of_the_first);
	tcase_add_test(c, a_question_is_asked_anew);
	tcase_add_test(c, a_refusal_also_applies_to_a_duplicate_in_progress);
	suite_add_tcase(s, c);
	return s;
}
