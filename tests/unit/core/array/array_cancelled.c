/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/engine.h"
#include "support/fixture/engine.h"

Suite *suite_unit_array_cancelled(void);

/* It is kept for who follows it. */
START_TEST(an_index_of_what_was_cancelled_is_retried_by_itself)
{
	const uint8_t each = DTSS_AFTER_EACH;
	struct dtss_task_spec spec = engine_spec("each");
	struct dtss_after after = { { 0 }, 0, 0 };
	dtss_task_id id, index, retry;

	spec.array = "0-1";
	id = engine_submit(&e, &spec);
	index.v = DTSS_ARRAY_TASK(id.v, 1);
	after.task = id;
	spec.after = &after;
	spec.after_count = 1;
	spec.after_when = &each;
	engine_join(&e, "w", 8, NULL);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, engine_submit(&e, &spec)), 0);
	engine_pass(&e, 100);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, index), DTSS_TASK_CANCELLED);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, index, NULL, &retry), 0);
	ck_assert_int_eq(engine_cause_end(&e, index, DTSS_CAUSE_CANCEL), 0);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, retry), DTSS_TASK_LEASED);
	engine_takeover(&e);
	engine_beat(&e, &e.agents[0]);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, retry), DTSS_TASK_LEASED);
}
END_TEST

/* S62: keeping the index again would cost the array a step, and so change the order of later events. */
START_TEST(a_snapshot_does_not_give_a_stopping_index_back_to_its_array)
{
	struct dtss_task_spec spec = engine_spec("each");
	dtss_task_id id;

	spec.array = "0-1";
	id = engine_submit(&e, &spec);
	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_pass(&e, 100);
	ck_assert_uint_eq(array_find(e.s, id.v)->stopping, 2);
	ck_assert_uint_eq(array_find(e.s, id.v)->kept_count, 0);
	engine_restore(&e);
	ck_assert_uint_eq(array_find(e.s, id.v)->stopping, 2);
	ck_assert_uint_eq(array_find(e.s, id.v)->kept_count, 0);
}
END_TEST

Suite *suite_unit_array_cancelled(void)
{
	Suite *s = suite_create("unit/array_cancelled");
	TCase *t = tcase_create("array_cancelled");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_test(t, an_index_of_what_was_cancelled_is_retried_by_itself);
	tcase_add_test(t, a_snapshot_does_not_give_a_stopping_index_back_to_its_array);
	suite_add_tcase(s, t);
	return s;
}
