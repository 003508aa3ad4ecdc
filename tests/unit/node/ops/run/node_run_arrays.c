/* SPDX-License-Identifier: MIT */
/* Arrays in workflow runs. */
#include <check.h>
#include "support/schedule/etl.h"

Suite *suite_unit_node_run_arrays(void);

#define FINAL_ID 5 /* The ID of "finally" if no other task is an array. */

static void start_with_array(size_t task)
{
	etl_tasks[task].array = "0-1";
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_backfill(2, NULL, 0);
}

START_TEST(a_retried_index_of_a_succeeded_array_counts_in_its_run)
{
	start_with_array(ETL_EXTRACT);
	etl_work("");
	etl_backfill(1, NULL, 0);
	etl_retry(DTSS_ARRAY_TASK(1, 1), NULL, 0);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_QUEUED);
	ck_assert_str_eq(etl_work("extract"), "etl@8: extract extract finally etl@1: extract finally");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_FAILED);
}
END_TEST

/* S35: the continuation waits behind another run, so it is cancelled before it starts. */
START_TEST(the_retry_of_an_unstarted_continuation_keeps_succeeded_indices)
{
	dtss_task_id continuation;

	start_with_array(ETL_EXTRACT);
	etl_work("1");
	etl_backfill(1, NULL, 0);
	continuation.v = etl_task(etl_retry(DTSS_ARRAY_TASK(1, 1), NULL, 0))->spec->array_of;
	ck_assert_int_eq(dtss_sched_cancel(dtss_node_sched(slots.node), slots.now, continuation, NULL), 0);
	etl_work("");
	ck_assert_int_eq(etl_task(continuation.v)->started_ns, 0);
	ck_assert_str_eq(etl_task(etl_retry(continuation.v, NULL, 0))->spec->array, "1");
}
END_TEST

START_TEST(an_index_of_a_replaced_or_dropped_array_does_not_run)
{
	start_with_array(ETL_EXTRACT);
	etl_work("");
	etl_tasks[ETL_EXTRACT].name = _i ? "fetch" : "extract";
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	etl_retry(DTSS_ARRAY_TASK(1, 0), NULL, DTSS_E_STATE);
	etl_work("");
	etl_retry(DTSS_ARRAY_TASK(1, 0), NULL, DTSS_E_STATE);
	ck_assert_str_eq(etl_work(""), "");
}
END_TEST

/* extract (1), then the array load (2), which the array report (5) follows index by index. */
static void start_with_each(const uint8_t *load_when)
{
	static const uint8_t each = DTSS_AFTER_EACH;

	etl_tasks[ETL_LOAD].after_when = load_when;
	etl_tasks[ETL_REPORT].after_when = &each;
	etl_tasks[ETL_REPORT].array = "0-1";
	start_with_array(ETL_LOAD);
}

/* S67 */
START_TEST(the_mark_of_a_waiting_index_makes_nothing_stale)
{
	static const uint8_t each = DTSS_AFTER_EACH;

	etl_tasks[ETL_LOAD].after_when = &each;
	etl_tasks[ETL_LOAD].array = "0-1";
	start_with_array(ETL_EXTRACT);
	slots_pass(1);
	etl_retry(DTSS_ARRAY_TASK(1, 0), "checked", 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load extract load report finally");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
}
END_TEST

/* S67: the array's count of successes drops to zero when the mark is retried. */
START_TEST(a_marked_index_still_counts_after_its_retry)
{
	static const uint8_t each = DTSS_AFTER_EACH;
	uint64_t array, mark;

	etl_tasks[ETL_LOAD].after_when = &each;
	etl_tasks[ETL_LOAD].array = "0-1";
	start_with_array(ETL_EXTRACT);
	etl_work("");
	ck_assert_int_eq(dtss_node_slots(slots.node, slots.now, 0), 0);
	array = etl_retry(1, NULL, 0);
	slots_pass(1);
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
	mark = etl_retry(DTSS_ARRAY_TASK(array, 0), "checked", 0);
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 1);
	etl_retry(mark, NULL, 0);
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 1);
}
END_TEST

/* Runs the next ready task, which must be this index. */
static void finish_index(const char *index, int32_t exit_code)
{
	const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = exit_code };
	struct dtss_work work;

	slots_pass(0.01);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
	ck_assert_str_eq(work.spec->array, index);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work.fence, &outcome), 0);
	slots_pass(0.01);
}

/* S67: an array is run again, and its first index is retried before the second has finished. Both then fail. */
START_TEST(a_succeeded_index_still_counts_after_its_retry)
{
	const int succeeds = _i;
	uint64_t array;

	etl_tasks[ETL_EXTRACT].array = "0-1";
	etl_tasks[ETL_EXTRACT].allow_failure = 1;
	etl_put(DTSS_OVERLAP_SKIP, ETL_LOAD + 1);
	etl_backfill(1, NULL, 0);
	etl_work("");
	array = etl_retry(1, NULL, 0);
	finish_index("0", !succeeds);
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, succeeds);
	etl_retry(DTSS_ARRAY_TASK(array, 0), NULL, 0);
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, succeeds);
	etl_work("extract");
	slots_restart();
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, succeeds);
}
END_TEST

START_TEST(an_array_is_skipped_with_the_array_that_it_follows)
{
	static const uint8_t notok = DTSS_AFTER_NOTOK;

	start_with_each(&notok);
	slots_pass(1);
	if (_i)
		slots_restart();
	ck_assert_str_eq(etl_work(""), "etl@1: extract finally");
	ck_assert_uint_eq(etl_task(5)->state, DTSS_TASK_SKIPPED);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

START_TEST(a_skipped_following_array_runs_after_a_repair)
{
	start_with_each(NULL);
	etl_work("extract");
	ck_assert_uint_eq(etl_task(5)->state, DTSS_TASK_SKIPPED);
	if (_i)
		etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, 0);
	else
		etl_retry(1, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract load load report report finally");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

START_TEST(arrays_that_are_cancelled_together_leave_the_engine)
{
	struct dtss_sched *sched = dtss_node_sched(slots.node);
	struct dtss_task_view view = { 0 };

	start_with_each(NULL);
	etl_retry(1, "", 0);
	slots_pass(1);
	ck_assert_int_eq(dtss_sched_cancel(sched, slots.now, (dtss_task_id){ _i ? 2 : 5 }, NULL), 0);
	ck_assert_int_eq(dtss_sched_cancel(sched, slots.now, (dtss_task_id){ _i ? 5 : 2 }, NULL), 0);
	etl_work("");
	ck_assert_int_eq(dtss_sched_task_get(sched, (dtss_task_id){ 5 }, &view), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_final_array_runs_all_indices_again)
{
	start_with_array(ETL_FINALLY);
	etl_work("finally");
	etl_retry(DTSS_ARRAY_TASK(FINAL_ID, 0), NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: finally");
	if (_i)
		etl_rerun("etl@1", 0, "report", 0);
	else
		etl_retry(3, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: report finally finally");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

/* S67: both indices failed before their input was retried. One of them is then retried or marked. */
START_TEST(an_array_is_stale_while_a_failed_index_has_an_old_input)
{
	etl_tasks[ETL_LOAD].array = "0-1";
	etl_put(DTSS_OVERLAP_SKIP, ETL_LOAD + 1);
	etl_backfill(1, NULL, 0);
	etl_work("load");
	etl_retry(1, NULL, 0);
	etl_work("");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 1);
	etl_retry(DTSS_ARRAY_TASK(2, 0), _i ? "checked" : NULL, 0);
	etl_work("");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 1);
	ck_assert_str_eq(etl_get("etl@1")->stale->task, "load");
	etl_retry(DTSS_ARRAY_TASK(2, 1), NULL, 0);
	etl_work("");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
}
END_TEST

/* S67: both indices fail again with the new input. One of them is then retried. */
START_TEST(an_array_is_not_stale_if_its_failed_index_has_the_new_input)
{
	uint64_t array;

	etl_tasks[ETL_LOAD].array = "0-1";
	etl_put(DTSS_OVERLAP_SKIP, ETL_LOAD + 1);
	etl_backfill(1, NULL, 0);
	etl_work("load");
	etl_retry(1, NULL, 0);
	etl_work("");
	array = etl_retry(2, NULL, 0);
	ck_assert_str_eq(etl_work("load"), "etl@1: load load");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
	etl_retry(DTSS_ARRAY_TASK(array, 0), NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
}
END_TEST

/* S67: the only successful index fails when it is retried. The next retry of the array therefore has all indices. */
START_TEST(an_array_is_not_stale_after_a_retry_of_all_its_indices)
{
	const int fails_again = _i;
	uint64_t continuation, input;

	etl_tasks[ETL_LOAD].array = "0-1";
	etl_put(DTSS_OVERLAP_SKIP, ETL_LOAD + 1);
	etl_backfill(1, NULL, 0);
	etl_work("1");
	continuation = etl_task(etl_retry(DTSS_ARRAY_TASK(2, 0), NULL, 0))->spec->array_of;
	ck_assert_str_eq(etl_work("load"), "etl@1: load");
	input = etl_retry(1, NULL, 0);
	etl_work("");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 1);
	ck_assert_str_eq(etl_task(etl_retry(continuation, NULL, 0))->spec->array, "0-1");
	ck_assert_str_eq(etl_work(fails_again ? "load" : ""), "etl@1: load load");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
	etl_retry(input, NULL, 0);
	etl_work("");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 1);
}
END_TEST

/* S67: both indices of load are retried as one array. The one that report follows fails again, and the other may succeed. */
START_TEST(indices_that_are_retried_together_count_as_new_together)
{
	static const uint8_t each = DTSS_AFTER_EACH;

	etl_tasks[ETL_LOAD].array = "1-2";
	etl_tasks[ETL_LOAD].allow_failure = 1;
	etl_tasks[ETL_REPORT].array = "0-1";
	etl_tasks[ETL_REPORT].after_when = &each;
	etl_put(DTSS_OVERLAP_SKIP, ETL_REPORT + 1);
	etl_backfill(1, NULL, 0);
	etl_work("load");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	etl_retry(2, NULL, 0);
	ck_assert_str_eq(etl_work(_i ? "1" : "load"), "etl@1: load load");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, _i ? 1 : 0);
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, 0);
	ck_assert_str_eq(etl_work(""), _i ? "etl@1: load report" : "etl@1: report load load report");
	ck_assert_uint_eq(etl_get("etl@1")->stale_count, 0);
}
END_TEST

Suite *suite_unit_node_run_arrays(void)
{
	Suite *suite = suite_create("unit/node_run_arrays");
	TCase *tcase = tcase_create("arrays");

	tcase_add_checked_fixture(tcase, etl_setup, slots_teardown);
	tcase_add_test(tcase, a_retried_index_of_a_succeeded_array_counts_in_its_run);
	tcase_add_test(tcase, the_retry_of_an_unstarted_continuation_keeps_succeeded_indices);
	tcase_add_loop_test(tcase, an_index_of_a_replaced_or_dropped_array_does_not_run, 0, 2);
	tcase_add_test(tcase, the_mark_of_a_waiting_index_makes_nothing_stale);
	tcase_add_test(tcase, a_marked_index_still_counts_after_its_retry);
	tcase_add_loop_test(tcase, a_succeeded_index_still_counts_after_its_retry, 0, 2);
	tcase_add_loop_test(tcase, an_array_is_skipped_with_the_array_that_it_follows, 0, 2);
	tcase_add_loop_test(tcase, a_skipped_following_array_runs_after_a_repair, 0, 2);
	tcase_add_loop_test(tcase, a_final_array_runs_all_indices_again, 0, 2);
	tcase_add_loop_test(tcase, arrays_that_are_cancelled_together_leave_the_engine, 0, 2);
	tcase_add_loop_test(tcase, an_array_is_stale_while_a_failed_index_has_an_old_input, 0, 2);
	tcase_add_test(tcase, an_array_is_not_stale_if_its_failed_index_has_the_new_input);
	tcase_add_loop_test(tcase, an_array_is_not_stale_after_a_retry_of_all_its_indices, 0, 2);
	tcase_add_loop_test(tcase, indices_that_are_retried_together_count_as_new_together, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
