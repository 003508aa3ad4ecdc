/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_promote(void);

#define HOUR_MS 3600000
#define HOUR_NS (HOUR_MS * INT64_C(1000000))

enum wait { DELAY, START_TIME, LAST_START_TIME, DEBOUNCE, WAITS };

static struct dtss_task_spec waiting(int wait)
{
	struct dtss_task_spec spec = engine_spec("later");

	spec.delay_ms = wait == DELAY ? HOUR_MS : 0;
	spec.not_before_ns = wait == START_TIME ? e.now.wall_ns + HOUR_NS : wait == LAST_START_TIME ? INT64_MAX : 0;
	spec.debounce = wait == DEBOUNCE ? "d" : NULL;
	spec.debounce_ms = wait == DEBOUNCE ? HOUR_MS : 0;
	spec.retry = (struct dtss_retry){ .attempts_max = 3, .backoff_ms_min = 60000, .jitter = DTSS_JITTER_OFF };
	return spec;
}

static void promote(dtss_task_id id, uint32_t state)
{
	settles_in(id, DTSS_TASK_DELAYED);
	ck_assert_int_eq(dtss_sched_promote(e.s, e.now, id), 0);
	settles_in(id, state);
}

static void hold_and_release(dtss_task_id id, uint32_t state)
{
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, id), 0);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, id), 0);
	settles_in(id, state);
}

START_TEST(a_first_wait_ends_for_good)
{
	const struct dtss_task_spec spec = waiting(_i % WAITS);
	const dtss_task_id id = engine_submit(&e, &spec);

	engine_pass(&e, 2000);
	promote(id, DTSS_TASK_READY);
	limited_survive(&e, _i / WAITS);
	hold_and_release(id, DTSS_TASK_READY);
	engine_join(&e, "w", 1, NULL);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	ck_assert_int_eq(engine_view(&e, id).due_ns, e.now.wall_ns + 60 * INT64_C(1000000000));
}
END_TEST

START_TEST(a_backoff_ends_and_the_remaining_retries_stay)
{
	const struct dtss_task_spec spec = waiting(WAITS);
	const dtss_task_id id = engine_submit(&e, &spec);

	engine_join(&e, "w", 1, NULL);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	ck_assert_int_eq(dtss_sched_cordon(e.s, e.now, "w"), 0);
	engine_pass(&e, _i % 2 ? 2000 : 0);
	promote(id, DTSS_TASK_READY);
	limited_survive(&e, _i / 2);
	engine_pass(&e, 1);
	hold_and_release(id, DTSS_TASK_READY);
	ck_assert_uint_eq(engine_view(&e, id).failed_count, 1);
	ck_assert_int_eq(dtss_sched_uncordon(e.s, e.now, "w"), 0);
	settles_in(id, DTSS_TASK_LEASED);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "retry backoff ends in 2 min"));
	promote(id, DTSS_TASK_LEASED);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	ck_assert_state(&e, id, "failed");
}
END_TEST

START_TEST(an_array_starts)
{
	struct dtss_task_spec spec = waiting(_i);
	dtss_task_id id;

	spec.array = "0-1";
	id = engine_submit(&e, &spec);
	promote(id, DTSS_TASK_RUNNING);
	ck_assert_state(&e, (dtss_task_id){ DTSS_ARRAY_TASK(id.v, 1) }, "ready");
	engine_restart(&e);
	hold_and_release(id, DTSS_TASK_RUNNING);
}
END_TEST

START_TEST(only_a_delayed_task_can_be_promoted)
{
	struct dtss_task_spec spec = waiting(DELAY);
	const dtss_task_id ready = engine_task(&e, "ready"), held = engine_submit(&e, &spec);
	const dtss_task_id refused[] = { ready, engine_after(&e, "blocked", ready), held };
	struct dtss_problem problem;

	ck_assert_int_eq(dtss_sched_release(e.s, e.now, held), DTSS_E_STATE);
	dtss_sched_problem(e.s, &problem);
	ck_assert_ptr_nonnull(strstr(problem.expected, "promote"));
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, held), 0);
	for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
		ck_assert_int_eq(dtss_sched_promote(e.s, e.now, refused[i]), DTSS_E_STATE);
	ck_assert_int_eq(dtss_sched_promote(e.s, e.now, (dtss_task_id){ 99 }), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, held), 0);
	settles_in(held, DTSS_TASK_DELAYED);
}
END_TEST

START_TEST(a_unique_task_is_not_promoted_past_the_one_that_starts_earlier)
{
	struct dtss_task_spec spec = waiting(START_TIME);
	dtss_task_id later, earlier;

	spec.key = "k";
	spec.flags = DTSS_SPEC_UNIQUE;
	later = engine_submit(&e, &spec);
	spec.not_before_ns = 0;
	earlier = engine_submit(&e, &spec);
	settles_in(earlier, DTSS_TASK_READY);
	ck_assert_int_eq(dtss_sched_promote(e.s, e.now, later), DTSS_E_STATE);
	engine_join(&e, "w", 1, NULL);
	ck_assert_int_eq(engine_exit(&e, earlier, 0), 0);
	promote(later, DTSS_TASK_LEASED);
}
END_TEST

Suite *suite_unit_promote(void)
{
	Suite *s = suite_create("unit/promote");
	TCase *c = tcase_create("promote");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, a_first_wait_ends_for_good, 0, WAITS * LIMITED_EVENTS);
	tcase_add_loop_test(c, a_backoff_ends_and_the_remaining_retries_stay, 0, 2 * LIMITED_EVENTS);
	tcase_add_loop_test(c, an_array_starts, DELAY, DEBOUNCE);
	tcase_add_test(c, only_a_delayed_task_can_be_promoted);
	tcase_add_test(c, a_unique_task_is_not_promoted_past_the_one_that_starts_earlier);
	suite_add_tcase(s, c);
	return s;
}
