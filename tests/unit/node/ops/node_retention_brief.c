/* SPDX-License-Identifier: MIT */
/* Retention in a program that exits long before it would trust its clock. */
#include <check.h>
#include "support/schedule/etl.h"

Suite *suite_unit_node_retention_brief(void);

#define MINUTE (60 * S)
#define HOUR (60 * MINUTE)

/* Opens the node this long after noon, and gives it a millisecond. */
static void run_briefly(int64_t later_ns)
{
	const struct dtss_retention_rule rules[] = {
		{ .age_ms = 30 * DAY / 1000000 }, { .states = 1U << DTSS_TASK_SUCCEEDED, .age_ms = 7 * DAY / 1000000 }
	};
	const struct dtss_retention retention = { .size = sizeof retention, .rules = rules, .rule_count = 2 };

	slots.now.wall_ns = NOON + later_ns;
	slots_restart();
	ck_assert_int_eq(dtss_node_retention(slots.node, &retention), 0);
	slots_pass(0.001);
}

static uint64_t run_jobs(int count)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job" };
	dtss_task_id id = { 0 };

	for (int i = 0; i < count; i++) {
		ck_assert_int_eq(dtss_node_submit(slots.node, slots.now, &spec, &id), 0);
		(void)etl_work("");
	}
	return id.v;
}

START_TEST(a_program_that_runs_for_a_moment_removes_old_tasks)
{
	const uint64_t old = run_jobs(150);
	uint64_t young;

	run_briefly(2 * DAY);
	young = run_jobs(1);
	run_briefly(8 * DAY);
	(void)run_jobs(1);
	ck_assert_ptr_nonnull(etl_task(old));
	run_briefly(8 * DAY + HOUR + MINUTE);
	ck_assert_ptr_null(etl_task(1));
	ck_assert_ptr_null(etl_task(old));
	ck_assert_ptr_nonnull(etl_task(young));
}
END_TEST

START_TEST(such_a_program_removes_nothing_while_its_clock_is_wrong_for_under_an_hour)
{
	const uint64_t id = run_jobs(1);

	for (int minutes = 0; minutes < 60; minutes += 5) {
		run_briefly(100 * DAY + minutes * MINUTE);
		(void)run_jobs(1);
	}
	run_briefly(2 * HOUR);
	ck_assert_ptr_nonnull(etl_task(id));
}
END_TEST

Suite *suite_unit_node_retention_brief(void)
{
	Suite *suite = suite_create("unit/node_retention_brief");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_test(tcase, a_program_that_runs_for_a_moment_removes_old_tasks);
	tcase_add_test(tcase, such_a_program_removes_nothing_while_its_clock_is_wrong_for_under_an_hour);
	suite_add_tcase(suite, tcase);
	return suite;
}
