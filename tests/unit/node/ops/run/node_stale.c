/* SPDX-License-Identifier: MIT */
/* Stale tasks, where time, retention or the age of a record matters. story/repair_rule has the ordinary cases. */
#include <check.h>
#include "node/ops/run/stale.h"
#include "support/schedule/etl.h"

Suite *suite_unit_node_stale(void);

static void expect_stale(const char *name, const char *task, const char *subject)
{
	const struct dtss_run *run = etl_get(name);

	ck_assert_uint_eq(run->state, DTSS_RUN_SUCCEEDED);
	ck_assert_uint_eq(run->stale_count, task != NULL);
	if (task == NULL)
		return;
	ck_assert_str_eq(run->stale->task, task);
	ck_assert_str_eq(run->stale->subject, subject);
}

/* Completes etl@1, and sum@6, which waits for it. */
static void run_both(void)
{
	static const struct dtss_task_spec wait = { .size = sizeof wait, .name = "wait", .after_run = "etl" };
	const struct dtss_schedule sum = {
		.size = sizeof sum, .name = "sum", .when = "@yearly", .task = &wait, .task_count = 1
	};

	etl_backfill(1, NULL, 0);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &sum }, 0);
	slots_ask(
		&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE, .name = "sum", .slot_ns = MIDNIGHT - DAY },
		0);
	etl_work("");
	expect_stale("sum@6", NULL, NULL);
}

static void expire(uint64_t run_age_ms)
{
	const struct dtss_retention_rule rule = { .age_ms = 1000 };
	const struct dtss_retention retention = {
		.size = sizeof retention, .rules = &rule, .rule_count = 1, .run_age_ms = run_age_ms
	};

	ck_assert_int_eq(dtss_node_retention(slots.node, &retention), 0);
	slots_pass(4000);
	ck_assert_ptr_null(etl_task(1));
}

START_TEST(staleness_outlives_the_tasks)
{
	run_both();
	etl_retry(1, NULL, 0);
	etl_work("");
	expire(0);
	slots_restart();
	expect_stale("etl@1", "load", "extract");
	expect_stale("sum@6", "wait", "etl@1");
	etl_rerun("etl@1", DTSS_RERUN_STALE, NULL, DTSS_E_STATE);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	etl_rerun("sum@6", DTSS_RERUN_LATEST, NULL, 0);
	etl_work("");
	for (int i = 0; i < 2; i++) {
		expect_stale("etl@1", NULL, NULL);
		expect_stale("sum@6", NULL, NULL);
		expire(0);
	}
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	etl_work("");
	expect_stale("sum@6", "wait", "etl@1");
}
END_TEST

START_TEST(a_removed_run_does_not_block_the_repair_of_a_period)
{
	const struct dtss_run_request period = { .op = DTSS_RUNS_RERUN, .schedule = "etl", .flags = DTSS_RERUN_FAILED };
	const struct dtss_run_page *page;

	etl_backfill(2, NULL, 0);
	etl_work("");
	if (_i)
		etl_retry(1, NULL, 0);
	etl_work("");
	expire(0);
	etl_backfill(1, NULL, 0);
	etl_work("load");
	page = etl_ask(period, NULL, 0);
	ck_assert_uint_eq(page->count, 1);
	ck_assert_uint_eq(page->plan->reason, _i ? DTSS_REPAIR_REMOVED : DTSS_REPAIR_FAILED);
}
END_TEST

static size_t count_records(const char *from, const char *to)
{
	const struct dtss_store_op op = { .size = sizeof op,
					  .type = DTSS_STORE_SCAN,
					  .u.scan = { from, to, 10, DTSS_ORDER_OLDEST } };
	struct dtss_store *store = slots.node->store;
	struct dtss_store_done done = { 0 };

	ck_assert_int_eq(store->ops->submit(store, &op, 1), 0);
	ck_assert_int_eq(store->ops->poll(store, &done), 1);
	ck_assert_int_eq(done.result, 0);
	return done.u.rows.count;
}

START_TEST(input_records_are_removed_with_their_run)
{
	run_both();
	etl_rerun("etl@1", 0, NULL, 0);
	etl_work("");
	ck_assert_uint_eq(count_records("archive/p", "archive/q") + count_records("archive/w", "archive/x"), 2);
	expire(1000);
	ck_assert_uint_eq(count_records("archive/p", "archive/q") + count_records("archive/w", "archive/x"), 0);
}
END_TEST

START_TEST(a_failed_try_of_the_awaited_run_changes_nothing)
{
	run_both();
	for (int i = 0; i < 3; i++) {
		etl_rerun("etl@1", 0, NULL, 0);
		etl_work(i == 1 ? "" : "load");
		expect_stale("sum@6", i > 0 ? "wait" : NULL, "etl@1");
	}
}
END_TEST

START_TEST(a_clock_that_is_set_back_hides_nothing)
{
	run_both();
	slots.now.wall_ns -= 3600 * S;
	etl_retry(1, NULL, 0);
	etl_work("");
	expect_stale("etl@1", "load", "extract");
	expect_stale("sum@6", "wait", "etl@1");
}
END_TEST

START_TEST(a_task_that_starts_after_the_retry_is_not_stale)
{
	etl_tasks[ETL_LOAD].flags = DTSS_SPEC_HELD;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_backfill(1, NULL, 0);
	etl_work("");
	etl_retry(1, NULL, 0);
	etl_work("");
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_RELEASE, .u.task = { 2 } }, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load report finally");
	expect_stale("etl@1", NULL, NULL);
}
END_TEST

/* The task starts while the retry of its input runs. The clock jumps while only one of the two is still running. */
START_TEST(a_clock_jump_between_overlapping_tries_hides_nothing)
{
	struct dtss_work work[2];

	etl_tasks[ETL_LOAD].flags = DTSS_SPEC_HELD;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_backfill(1, NULL, 0);
	etl_work("");
	etl_retry(1, NULL, 0);
	slots_pass(0.1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work[0]), 1);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_RELEASE, .u.task = { 2 } }, NULL, 0);
	slots_pass(0.1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work[1]), 1);
	slots_pass(0.1);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work[_i].fence, NULL), 0);
	slots_pass(0.1);
	slots.now.wall_ns += _i ? -60 * S : 60 * S;
	slots_pass(0.1);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work[!_i].fence, NULL), 0);
	etl_work("");
	slots_restart();
	expect_stale("etl@1", "load", "extract");
}
END_TEST

START_TEST(a_run_of_release_0_4_is_not_shown_as_stale_but_can_be_repaired)
{
	etl_backfill(1, NULL, 0);
	etl_work("");
	etl_retry(1, NULL, 0);
	slots_pass(1);
	run_find(slots.node, "etl@1")->record.run.flags &= ~(uint32_t)RUN_MAY_BE_STALE;
	etl_work("");
	expect_stale("etl@1", NULL, NULL);
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load report finally");
}
END_TEST

Suite *suite_unit_node_stale(void)
{
	Suite *suite = suite_create("unit/node_stale");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, etl_setup, slots_teardown);
	tcase_add_test(tcase, staleness_outlives_the_tasks);
	tcase_add_loop_test(tcase, a_removed_run_does_not_block_the_repair_of_a_period, 0, 2);
	tcase_add_test(tcase, input_records_are_removed_with_their_run);
	tcase_add_test(tcase, a_failed_try_of_the_awaited_run_changes_nothing);
	tcase_add_test(tcase, a_clock_that_is_set_back_hides_nothing);
	tcase_add_loop_test(tcase, a_clock_jump_between_overlapping_tries_hides_nothing, 0, 2);
	tcase_add_test(tcase, a_task_that_starts_after_the_retry_is_not_stale);
	tcase_add_test(tcase, a_run_of_release_0_4_is_not_shown_as_stale_but_can_be_repaired);
	suite_add_tcase(suite, tcase);
	return suite;
}
