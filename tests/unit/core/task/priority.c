/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/driver.h"
#include "support/share/engine_job.h"
#include "support/fixture/engine.h"

Suite *suite_unit_priority(void);

static void change(dtss_task_id id, int32_t priority)
{
	ck_assert_int_eq(priority_set(e.s, e.now, id, priority), 0);
	engine_pump(&e);
	ck_assert_int_eq(engine_view(&e, id).spec->priority, priority);
}

static void runs_next(dtss_task_id id)
{
	settles_in(id, DTSS_TASK_LEASED);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
}

START_TEST(the_new_order_is_durable)
{
	dtss_task_id ids[4];

	for (int i = 0; i < 4; i++)
		ids[i] = JOB(&e, .priority = 3);
	change(ids[0], INT32_MIN);
	change(ids[1], 0);
	change(ids[3], INT32_MAX);
	engine_change(&e, _i);
	engine_join(&e, "w", 1, NULL);
	for (int i = 3; i >= 0; i--)
		runs_next(ids[i]);
}
END_TEST

START_TEST(a_key_matches_the_original_submission)
{
	struct dtss_task_spec spec = engine_spec("job");
	dtss_task_id id, again;

	spec.key = "k";
	id = engine_submit(&e, &spec);
	change(id, 7);
	engine_change(&e, _i);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &id), 0);
	engine_pump(&e);
	engine_change(&e, _i);
	ck_assert_int_eq(engine_view(&e, id).spec->priority, 7);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_uint_eq(again.v, id.v);
}
END_TEST

START_TEST(a_running_array_changes_with_its_present_and_future_indices)
{
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id array;

	spec.array = "0-299";
	engine_join(&e, "w", 1, NULL);
	array = engine_submit(&e, &spec);
	settles_in(array, DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_state(&e, (dtss_task_id){ array.v + 300 }), DTSS_TASK_NEW);
	JOB(&e, .priority = 1);
	change(array, 2);
	engine_change(&e, _i);
	for (uint64_t i = 1; i <= 300; i++)
		runs_next((dtss_task_id){ array.v + i });
}
END_TEST

START_TEST(tasks_behind_a_full_concurrency_key_are_reordered)
{
	struct dtss_task_spec spec = engine_spec("job");
	dtss_task_id ids[4];

	spec.concurrency = &(struct dtss_resource){ "db", 1 };
	spec.concurrency_count = 1;
	engine_join(&e, "w", 4, NULL);
	for (int i = 0; i < 4; i++)
		ids[i] = engine_submit(&e, &spec);
	engine_pump(&e);
	change(ids[1], -1);
	change(ids[3], 1);
	runs_next(ids[0]);
	for (int i = 3; i > 0; i--)
		runs_next(ids[i]);
}
END_TEST

START_TEST(assigned_and_finished_tasks_are_refused)
{
	const dtss_task_id id = engine_task(&e, "job");
	uint64_t digest;

	engine_join(&e, "w", 1, NULL);
	digest = dtss_sched_digest_all(e.s);
	ck_assert_int_eq(priority_set(e.s, e.now, id, 1), DTSS_E_STATE);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
	runs_next(id);
	ck_assert_int_eq(priority_set(e.s, e.now, id, 1), DTSS_E_NOT_FOUND);
}
END_TEST

Suite *suite_unit_priority(void)
{
	Suite *s = suite_create("unit_priority");
	TCase *c = tcase_create("priority");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, the_new_order_is_durable, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_key_matches_the_original_submission, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_running_array_changes_with_its_present_and_future_indices, 0, ENGINE_CHANGES);
	tcase_add_test(c, tasks_behind_a_full_concurrency_key_are_reordered);
	tcase_add_test(c, assigned_and_finished_tasks_are_refused);
	suite_add_tcase(s, c);
	return s;
}
