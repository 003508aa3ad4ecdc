/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

/* Tasks with delay_ms, and their idempotency keys. */

Suite *suite_unit_delay(void);

#define HOUR_NS (3600 * INT64_C(1000000000))

static void is_ready_after(dtss_task_id id, uint64_t ms)
{
	engine_pass(&e, ms - 1);
	ck_assert_state(&e, id, "delayed");
	engine_pass(&e, 1);
	ck_assert_state(&e, id, "ready");
}

static dtss_task_id delayed(int is_debounced)
{
	struct dtss_task_spec spec = engine_spec("later");

	spec.delay_ms = is_debounced ? 0 : 10000;
	spec.debounce = is_debounced ? "d" : NULL;
	spec.debounce_ms = is_debounced ? 10000 : 0;
	spec.retry = (struct dtss_retry){ .attempts_max = 2, .backoff_ms_min = 1000, .jitter = DTSS_JITTER_OFF };
	return engine_submit(&e, &spec);
}

/* P11: the clock jumps in either direction, also under a scheduler that has only loaded the task. */
START_TEST(a_delay_is_a_duration)
{
	const dtss_task_id id = delayed(_i & 1);

	engine_pass(&e, 2000);
	limited_survive(&e, _i / 4);
	e.now.wall_ns += _i & 2 ? HOUR_NS : -HOUR_NS;
	engine_pass(&e, 2000);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "the earliest start time is in 6 s"));
	is_ready_after(id, 6000);
}
END_TEST

START_TEST(a_restart_after_the_clock_went_back_repeats_at_most_the_delay)
{
	const dtss_task_id id = delayed(0);

	engine_pass(&e, 2000);
	e.now.wall_ns -= HOUR_NS;
	engine_restart(&e);
	is_ready_after(id, 10000);
}
END_TEST

START_TEST(an_assignment_ends_the_delay_for_good)
{
	const dtss_task_id id = delayed(0);
	struct engine_agent *w;

	is_ready_after(id, 10000);
	e.now.wall_ns -= HOUR_NS;
	engine_restart(&e);
	w = engine_join(&e, "w", 1, NULL);
	ck_assert_state(&e, id, "leased");
	ck_assert_int_eq(dtss_sched_cordon(e.s, e.now, "w"), 0);
	engine_reborn(w);
	engine_beat(&e, w);
	ck_assert_state(&e, id, "ready");
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, id), 0);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, id), 0);
	engine_pump(&e);
	ck_assert_state(&e, id, "ready");
}
END_TEST

START_TEST(the_start_time_does_not_prolong_a_backoff)
{
	const dtss_task_id id = delayed(0);

	e.now.wall_ns -= HOUR_NS;
	engine_join(&e, "w", 1, NULL);
	engine_wait(&e, id, DTSS_TASK_LEASED, 10000);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	limited_survive(&e, _i);
	engine_wait(&e, id, DTSS_TASK_LEASED, 1000);
}
END_TEST

START_TEST(a_key_compares_the_delay_and_not_the_start_time)
{
	struct dtss_task_spec spec = engine_spec("later");
	dtss_task_id id, again;

	spec.key = "k";
	spec.delay_ms = 60000;
	id = engine_submit(&e, &spec);
	engine_pass(&e, 59000);
	engine_restart(&e);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_uint_eq(again.v, id.v);
	ck_assert_uint_eq(e.tasks[id.v].state, DTSS_TASK_DELAYED);
	engine_wait(&e, id, DTSS_TASK_READY, 2000);
	spec.delay_ms = 60001;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), DTSS_E_CONFLICT);
	spec.not_before_ns = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_delay(void)
{
	Suite *s = suite_create("unit/delay");
	TCase *tcase = tcase_create("delay");

	tcase_add_checked_fixture(tcase, engine_setup, engine_teardown);
	tcase_add_loop_test(tcase, a_delay_is_a_duration, 0, 4 * LIMITED_EVENTS);
	tcase_add_test(tcase, a_restart_after_the_clock_went_back_repeats_at_most_the_delay);
	tcase_add_loop_test(tcase, the_start_time_does_not_prolong_a_backoff, 0, LIMITED_EVENTS);
	tcase_add_test(tcase, an_assignment_ends_the_delay_for_good);
	tcase_add_test(tcase, a_key_compares_the_delay_and_not_the_start_time);
	suite_add_tcase(s, tcase);
	return s;
}
