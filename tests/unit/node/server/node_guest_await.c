/* SPDX-License-Identifier: MIT */
/* One request fetches the result of a task that succeeds within a few milliseconds. */
#include <check.h>
#include "node/ops/log/result.h"
#include "support/bridge.h"

Suite *suite_unit_node_guest_await(void);

static struct bridge bridge;
static struct program client, worker;
static struct dtss_work work;
static int64_t created_ns;

static void ask(void)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LOG_READ };

	request.u.log_read.task = work.task;
	request.u.log_read.attempt = RESULT_OF_SUCCESS;
	request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	ck_assert_int_eq(dtss_node_request(client.node, bridge_now(&bridge), &request), 0);
	dtss_node_step(client.node, bridge_now(&bridge));
}

static int responds(uint64_t ms, struct dtss_answer *ret_answer)
{
	bridge_pass(&bridge, ms);
	dtss_node_step(client.node, bridge_now(&bridge));
	return dtss_node_answer(client.node, ret_answer);
}

static void setup(void)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "a" };
	dtss_task_id id;

	bridge = (struct bridge){ 0 };
	client = worker = (struct program){ 0 };
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &client), 0);
	ck_assert_int_eq(bridge_join(&bridge, &worker), 0);
	created_ns = bridge_now(&bridge).wall_ns;
	ck_assert_int_eq(dtss_node_submit(client.node, bridge_now(&bridge), &spec, &id), 0);
	while (dtss_node_take(worker.node, bridge_now(&bridge), &work) != 1)
		bridge_pass(&bridge, 1);
	ask();
}

static void teardown(void)
{
	bridge_leave(&client);
	bridge_leave(&worker);
	bridge_close(&bridge);
}

/* The attempt succeeds with a result, succeeds without one, or fails with one. */
START_TEST(a_held_read_gets_the_same_response_as_a_later_one)
{
	const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = _i == 2 };
	struct dtss_answer answer = { .size = sizeof answer };

	if (_i != 1)
		ck_assert_int_eq(dtss_node_result(worker.node, bridge_now(&bridge), work.fence, "42", 2), 0);
	ck_assert(!responds(1, &answer));
	ck_assert_int_eq(dtss_node_finish(worker.node, bridge_now(&bridge), work.fence, &outcome), 0);
	for (int i = 0; i < 2; i++, ask()) {
		ck_assert(responds(0, &answer));
		ck_assert_int_eq(answer.result, 0);
		ck_assert_uint_eq(answer.u.log.ended, _i != 2);
		ck_assert_uint_eq(answer.u.log.attempt, _i == 0);
		ck_assert_int_eq((int64_t)answer.u.log.offset, created_ns);
		ck_assert_uint_eq(answer.u.log.len, _i == 0 ? 2 : 0);
		if (_i == 0)
			ck_assert_mem_eq(answer.u.log.data, "42", 2);
	}
}
END_TEST

START_TEST(a_task_with_a_warning_must_be_read_with_get)
{
	const struct dtss_typed_outcome typed = { .size = sizeof typed,
						  .cause = DTSS_CAUSE_EXIT,
						  .warning_count = 1,
						  .warnings = { { DTSS_WARNING_UNREPLAYED_STEPS, "charge" } } };
	struct dtss_answer answer = { .size = sizeof answer };
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_outcome outcome;

	ck_assert_int_eq(dtss_outcome_pack(&typed, &outcome, text), 0);
	ck_assert(!responds(1, &answer));
	ck_assert_int_eq(dtss_node_finish(worker.node, bridge_now(&bridge), work.fence, &outcome), 0);
	for (int i = 0; i < 2; i++, ask()) {
		ck_assert(responds(0, &answer));
		ck_assert_int_eq(answer.result, 0);
		ck_assert_uint_eq(answer.u.log.ended, 0);
	}
}
END_TEST

START_TEST(a_read_is_held_for_15_ms)
{
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert(!responds(14, &answer));
	ck_assert(responds(1, &answer));
	ck_assert_int_eq(answer.result, 0);
	ck_assert_uint_eq(answer.u.log.ended, 0);
	ask(); /* The client and the scheduler close while this one is held. */
}
END_TEST

Suite *suite_unit_node_guest_await(void)
{
	Suite *suite = suite_create("unit/node_guest_await");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, a_held_read_gets_the_same_response_as_a_later_one, 0, 3);
	tcase_add_test(tcase, a_task_with_a_warning_must_be_read_with_get);
	tcase_add_test(tcase, a_read_is_held_for_15_ms);
	suite_add_tcase(suite, tcase);
	return suite;
}
