/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

Suite *suite_unit_array_gate(void);

#define AGEING_MS 10000

/* Runs of a test with restart set show that the rule also follows from the stored records. */
static void maybe_restart(int restart)
{
	engine_pump(&e);
	if (restart)
		engine_restart(&e);
	engine_beat(&e, &e.agents[0]);
	engine_pass(&e, 100);
}

static dtss_task_id retry(dtss_task_id id)
{
	dtss_task_id again;

	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &again), 0);
	return again;
}

static void cancel(dtss_task_id id)
{
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
}

static dtss_task_id start_array(const char *indices, uint64_t max_active, uint64_t max_failed, uint32_t slots)
{
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id id;

	spec.array = indices;
	spec.max_active = max_active;
	spec.max_failed = max_failed;
	id = engine_submit(&e, &spec);
	engine_join(&e, "w", slots, NULL);
	engine_pass(&e, 100);
	return id;
}

static dtss_task_id at(dtss_task_id array, uint64_t index)
{
	return (dtss_task_id){ DTSS_ARRAY_TASK(array.v, index) };
}

/* S35. The fencing token counts the attempts that were started. */
START_TEST(max_failed_stops_indices_that_are_already_queued)
{
	dtss_task_id id = start_array("0-999", 0, 1, 2);

	engine_exit(&e, at(id, 0), 1);
	maybe_restart(_i);
	engine_exit(&e, at(id, 1), 1);
	ck_assert_uint_eq(e.fence, 2);
	ck_assert_uint_eq(engine_state(&e, at(id, 2)), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
}
END_TEST

START_TEST(a_retry_of_the_failed_index_lets_the_array_continue)
{
	dtss_task_id id = start_array("0-9", 0, 1, 2), again;

	engine_exit(&e, at(id, 0), 1);
	again = retry(at(id, 0));
	maybe_restart(_i);
	for (uint64_t i = 1; i < 10; i++)
		engine_exit(&e, at(id, i), 0);
	engine_exit(&e, again, 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(only_later_failures_stop_a_retried_index)
{
	dtss_task_id id = start_array("0-9", 0, 1, 3), again;

	engine_exit(&e, at(id, 0), 1);
	engine_exit(&e, at(id, 1), 1);
	again = retry(at(id, 0));
	maybe_restart(_i);
	ck_assert_uint_eq(engine_state(&e, again), DTSS_TASK_LEASED);
	ck_assert_uint_eq(e.fence, 4);
}
END_TEST

START_TEST(a_preference_of_a_worker_does_not_override_a_hold)
{
	dtss_task_id id = start_array("0-19", 0, 0, 2);
	struct engine_agent *a = &e.agents[0];
	char tag[40];

	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, id), 0);
	snprintf(tag, sizeof tag, "dtss:prefers:%llu", (unsigned long long)at(id, 5).v);
	a->tags[a->tag_count++] = tag;
	engine_beat(&e, a);
	engine_exit(&e, at(id, 0), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, at(id, 5)), DTSS_TASK_READY);
	ck_assert_uint_eq(e.fence, 2);
}
END_TEST

START_TEST(a_hold_stops_queued_indices_and_leaves_their_slots_to_others)
{
	const struct dtss_task_spec spec = engine_spec("other");
	dtss_task_id id = start_array("0-19", 0, 0, 2), other = engine_submit(&e, &spec);

	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, id), 0);
	engine_exit(&e, at(id, 0), 0);
	maybe_restart(_i);
	engine_exit(&e, at(id, 1), 0);
	ck_assert_uint_eq(engine_state(&e, other), DTSS_TASK_LEASED);
	ck_assert_uint_eq(e.fence, 3);
	ck_assert_str_eq(engine_text(&e, at(id, 2)), "array 1 is held, so this index cannot start");
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, id), 0);
	engine_pass(&e, 100);
	for (uint64_t i = 2; i < 20; i++)
		engine_exit(&e, at(id, i), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(retried_and_stopping_indices_count_toward_max_active)
{
	dtss_task_id id = start_array("0-2", 1, 0, 8), first, second;

	engine_exit(&e, at(id, 0), 1);
	engine_exit(&e, at(id, 1), 1);
	first = retry(at(id, 0));
	second = retry(at(id, 1));
	cancel(at(id, 2));
	maybe_restart(_i);
	ck_assert_uint_eq(e.fence, 3);
	ck_assert_int_eq(engine_cause_end(&e, at(id, 2), DTSS_CAUSE_CANCEL), 0);
	ck_assert_uint_eq(engine_state(&e, first), DTSS_TASK_LEASED);
	ck_assert_uint_eq(engine_state(&e, second), DTSS_TASK_READY);
	engine_exit(&e, first, 0);
	ck_assert_uint_eq(engine_state(&e, second), DTSS_TASK_LEASED);
}
END_TEST

/*
 * S21. Fair share prefers the low task to the aged index, but the index that has not aged outranks the low task. The older
 * index ages while the gate is closed, or after it has opened without a free slot.
 */
START_TEST(an_aged_index_does_not_hide_the_priority_of_the_next)
{
	const struct dtss_config cfg = { .size = sizeof cfg,
					 .ageing_ms = AGEING_MS,
					 .start_confirm_ms = UINT64_C(100) * AGEING_MS };
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id id, older, running, low;

	engine_close(&e);
	engine_open(&e, &cfg);
	engine_join(&e, "w", 2, NULL);
	JOB(&e, .fair_key = "busy");
	spec.array = "0-2";
	spec.max_active = 1;
	spec.fair_key = "busy";
	id = engine_submit(&e, &spec);
	engine_pass(&e, 100);
	engine_exit(&e, at(id, 0), 1);
	engine_exit(&e, at(id, 1), 1);
	running = at(id, 2);
	older = retry(at(id, 0));
	engine_pass(&e, AGEING_MS / 2);
	retry(at(id, 1));
	engine_pump(&e);
	if (_i) {
		running = JOB(&e, .fair_key = "busy", .priority = 5);
		engine_exit(&e, at(id, 2), 0);
	}
	engine_pass(&e, AGEING_MS / 2 + 100);
	low = JOB(&e, .fair_key = "idle", .priority = -5);
	engine_exit(&e, running, 0);
	ck_assert_uint_eq(engine_state(&e, low), DTSS_TASK_READY);
	ck_assert_uint_eq(engine_state(&e, older), DTSS_TASK_LEASED);
}
END_TEST

Suite *suite_unit_array_gate(void)
{
	Suite *s = suite_create("unit/array_gate");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_loop_test(t, max_failed_stops_indices_that_are_already_queued, 0, 2);
	tcase_add_loop_test(t, a_retry_of_the_failed_index_lets_the_array_continue, 0, 2);
	tcase_add_loop_test(t, only_later_failures_stop_a_retried_index, 0, 2);
	tcase_add_test(t, a_preference_of_a_worker_does_not_override_a_hold);
	tcase_add_loop_test(t, a_hold_stops_queued_indices_and_leaves_their_slots_to_others, 0, 2);
	tcase_add_loop_test(t, retried_and_stopping_indices_count_toward_max_active, 0, 2);
	tcase_add_loop_test(t, an_aged_index_does_not_hide_the_priority_of_the_next, 0, 2);
	suite_add_tcase(s, t);
	return s;
}
