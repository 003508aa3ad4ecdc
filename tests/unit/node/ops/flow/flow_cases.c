/* SPDX-License-Identifier: MIT */
/* Sensors, conditions and items together with time, limits and retries. flow_model.c covers the graphs. */
#include <check.h>
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"
#include "store/contract.h"
#include "support/schedule/etl.h"

Suite *suite_unit_flow_cases(void);

static const char *const command[] = { "work" };

static uint64_t submit(struct dtss_task_spec spec)
{
	dtss_task_id id;

	spec.size = sizeof spec;
	spec.argv = command;
	spec.argc = 1;
	ck_assert_int_eq(dtss_node_submit(slots.node, slots.now, &spec, &id), 0);
	return id.v;
}

/* The next attempt must have this last argument, or this item. */
static void finish(const char *expected, int32_t status, const char *result)
{
	struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = status };
	struct dtss_work work;
	const char *found;

	slots_pass(0.01);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
	found = work.spec->argv[work.spec->argc - 1];
	for (size_t i = 0; i < work.spec->env_count; i++)
		if (strcmp(work.spec->env[i].name, "DTSS_ITEM") == 0)
			found = work.spec->env[i].value;
	ck_assert_str_eq(found, expected);
	if (work.spec->check_every_ms != 0 || work.spec->run_unless != NULL)
		outcome.err = DTSS_ERR_SILENT_CHECK;
	if (result != NULL)
		ck_assert_int_eq(dtss_node_result(slots.node, slots.now, work.fence, result, strlen(result)), 0);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work.fence, &outcome), 0);
	slots_pass(0.01);
}

static void explanation_has(uint64_t id, const char *text)
{
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_EXPLAIN, .u.task = { id } }, NULL, 0);
	ck_assert_msg(strstr(slots.answer.u.explanation->text, text) != NULL, "%s", slots.answer.u.explanation->text);
}

START_TEST(a_sensor_checks_until_it_gives_up_without_using_retries)
{
	submit((struct dtss_task_spec){ .check_every_ms = 4000, .give_up_ms = 10000, .retry.attempts_max = 2 });
	for (int i = 0; i < 3; i++) {
		finish("work", 1, NULL);
		slots_restart();
		slots_pass(i < 2 ? 3.5 : 1.5);
		ck_assert_uint_eq(etl_task(1)->state, DTSS_TASK_DELAYED);
		explanation_has(1, "gives up in");
		slots_pass(0.5);
	}
	finish("work", 1, NULL);
	ck_assert_uint_eq(etl_task(1)->state, DTSS_TASK_FAILED);
	ck_assert_uint_eq(etl_task(1)->attempt_count, 1);
	ck_assert_uint_eq(etl_task(1)->failed_count, 0);
	explanation_has(1, "gave up");
}
END_TEST

START_TEST(an_automatic_retry_does_not_repeat_a_condition_that_has_passed)
{
	submit((struct dtss_task_spec){ .run_unless = "done", .retry = { .attempts_max = 3, .backoff_ms_min = 1 } });
	finish("done", 2, NULL);
	finish("done", 1, NULL);
	finish("work", 1, NULL);
	finish("work", 0, NULL);
	ck_assert_uint_eq(etl_task(1)->state, DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(etl_task(1)->attempt_count, 3);
}
END_TEST

/* The check writes output, so that the next attempt does not overwrite it. */
static void fail_check(int32_t status, int store_is_full)
{
	const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = status };
	struct dtss_work work;

	slots_pass(2);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
	ck_assert_int_eq(dtss_node_result(slots.node, slots.now, work.fence, "no", 2), 0);
	slots_pass(0.01);
	if (store_is_full) {
		slots.node->store_info.reserved |= STORE_IS_BOUNDED;
		slots.node->store_info.bytes_max = 1 << 20;
		slots.node->store_info.bytes = 2 << 20;
	}
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work.fence, &outcome), 0);
	slots_pass(0.01);
}

START_TEST(a_full_store_turns_no_check_into_a_failure)
{
	submit((struct dtss_task_spec){ .run_if = _i ? "due" : NULL,
					.check_every_ms = _i ? 0 : 1000,
					.retry = { .attempts_max = 9, .backoff_ms_min = 1 } });
	for (int i = 0; i < 4; i++)
		fail_check(2, 0);
	fail_check(1, 1);
	ck_assert_uint_eq(etl_task(1)->state, _i ? DTSS_TASK_SKIPPED : DTSS_TASK_DELAYED);
	ck_assert_uint_eq(etl_task(1)->failed_count, _i ? 4 : 0);
}
END_TEST

/* Its source is task 1. lead is 0, or the array that it follows index by index. */
static uint64_t submit_for_each(uint64_t lead)
{
	static const uint8_t when[] = { DTSS_AFTER_ITEMS, DTSS_AFTER_EACH };
	const struct dtss_after after[] = { { .task = { 1 } }, { .task = { lead } } };

	return submit((struct dtss_task_spec){
		.array = DTSS_ITEMS_ARRAY, .after = after, .after_when = when, .after_count = lead != 0 ? 2 : 1 });
}

START_TEST(too_many_items_fail_with_the_limit)
{
	static char list[2 * DTSS_ITEMS_MAX + 2];

	for (size_t i = 0; i < sizeof list - 1; i++)
		list[i] = i % 2 ? '\n' : 'x';
	submit((struct dtss_task_spec){ 0 });
	submit_for_each(0);
	finish("work", 0, list);
	ck_assert_uint_eq(etl_task(2)->state, DTSS_TASK_FAILED);
	explanation_has(2, "more than 10000 items");
}
END_TEST

START_TEST(cancelling_stops_the_indices_and_removes_the_items)
{
	const void *data;
	size_t len;

	submit((struct dtss_task_spec){ 0 });
	submit_for_each(0);
	finish("work", 0, "a\nb\n");
	ck_assert_int_eq(value_get(dtss_node_sched(slots.node), PENDING_KIND "2", &data, &len), 0);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = { 2 } }, NULL, 0);
	slots_pass(1);
	ck_assert_uint_eq(etl_task(DTSS_ARRAY_TASK(2, 1))->state, DTSS_TASK_CANCELLED);
	ck_assert_int_eq(value_get(dtss_node_sched(slots.node), PENDING_KIND "2", &data, &len), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(one_array_of_items_follows_another_index_by_index)
{
	uint64_t second;

	submit((struct dtss_task_spec){ 0 });
	second = submit_for_each(submit_for_each(0));
	finish("work", 0, "a\nb\n");
	finish("a", 1, NULL);
	finish("b", 0, NULL);
	finish("b", 0, NULL);
	ck_assert_uint_eq(etl_task(DTSS_ARRAY_TASK(second, 0))->state, DTSS_TASK_SKIPPED);
	etl_retry(_i ? 2 : DTSS_ARRAY_TASK(2, 0), NULL, 0);
	finish("a", 0, NULL);
	finish("a", 0, NULL);
	ck_assert_uint_eq(etl_task(etl_retry(second, NULL, 0))->state, DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(the_retry_of_a_join_is_left_out_if_its_only_branch_now_is)
{
	static const uint8_t when[] = { DTSS_AFTER_JOIN, DTSS_AFTER_JOIN };
	struct dtss_after branches[2] = { 0 };
	uint64_t join, retry;

	branches[0].task.v = submit((struct dtss_task_spec){ .run_if = "first" });
	finish("first", 1, NULL);
	branches[1].task.v = submit((struct dtss_task_spec){ .run_if = "second" });
	finish("second", 2, NULL);
	branches[1].task.v = etl_retry(branches[1].task.v, "by hand", 0);
	join = submit((struct dtss_task_spec){ .after = branches, .after_when = when, .after_count = 2 });
	finish("work", 1, NULL);
	etl_retry(branches[1].task.v, NULL, 0);
	finish("second", 1, NULL);
	slots_restart();
	retry = etl_retry(join, NULL, 0);
	ck_assert_uint_eq(etl_task(retry)->state, DTSS_TASK_SKIPPED);
	ck_assert_uint_eq(etl_task(retry)->cause, DTSS_CAUSE_LEFT_OUT);
}
END_TEST

Suite *suite_unit_flow_cases(void)
{
	Suite *suite = suite_create("unit/flow_cases");
	TCase *tcase = tcase_create("cases");

	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_test(tcase, a_sensor_checks_until_it_gives_up_without_using_retries);
	tcase_add_test(tcase, an_automatic_retry_does_not_repeat_a_condition_that_has_passed);
	tcase_add_loop_test(tcase, a_full_store_turns_no_check_into_a_failure, 0, 2);
	tcase_add_test(tcase, too_many_items_fail_with_the_limit);
	tcase_add_test(tcase, cancelling_stops_the_indices_and_removes_the_items);
	tcase_add_loop_test(tcase, one_array_of_items_follows_another_index_by_index, 0, 2);
	tcase_add_test(tcase, the_retry_of_a_join_is_left_out_if_its_only_branch_now_is);
	suite_add_tcase(suite, tcase);
	return suite;
}
