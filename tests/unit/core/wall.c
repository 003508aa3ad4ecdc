/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_wall(void);

/* P11: people read durations off the instants of a task, whatever happened to the wall clock in between. */
#define MS INT64_C(1000000)
#define DAY_MS INT64_C(86400000)

static void setup(void)
{
	engine_open(&e, NULL);
	engine_join(&e, "w", 1, NULL);
}

static dtss_task_id run(void)
{
	dtss_task_id id = engine_task(&e, "job");

	engine_pump(&e);
	ck_assert_int_eq(engine_started(&e, id), 0);
	return id;
}

static void set_wall(int64_t ms)
{
	e.now.wall_ns += ms * MS;
}

/* So long it ran, and is said to have waited before: of the task, and of its last attempt. */
static void took(dtss_task_id id, int64_t ms)
{
	struct dtss_task_view v = engine_view(&e, id);
	const struct dtss_attempt_view *a = &v.attempts[v.attempt_count - 1];

	ck_assert_int_eq(v.finished_ns - v.started_ns, ms * MS);
	ck_assert_int_eq(a->ended_ns - a->started_ns, ms * MS);
	ck_assert_int_le(v.created_ns, v.started_ns);
	ck_assert_int_le(a->granted_ns, a->started_ns);
	ck_assert_int_eq(v.finished_ns, e.now.wall_ns);
}

/* Its end is not stored yet, so that the engine still knows it. */
static void ends(dtss_task_id id)
{
	struct dtss_report r = { .size = sizeof r, .task = id, .fence = engine_fence(&e, id), .attempt = 1 };

	r.kind = DTSS_REPORT_ENDED;
	r.outcome.cause = DTSS_CAUSE_EXIT;
	ck_assert_int_eq(dtss_sched_report(e.s, e.now, &r), 0);
}

START_TEST(the_clock_goes_back_while_it_runs)
{
	static const int64_t jumps[] = { -DAY_MS, DAY_MS, -6000, 3600000 };
	dtss_task_id id = run();

	engine_pass(&e, 2000);
	set_wall(jumps[_i]);
	engine_pass(&e, 4000);
	ends(id);
	took(id, 6000);
	engine_pump(&e);
	engine_forget(&e, id);
}
END_TEST

START_TEST(nobody_looked_between_the_jump_and_the_end)
{
	dtss_task_id id = run();

	engine_sleep(&e, 6000);
	set_wall(-DAY_MS);
	ends(id);
	took(id, 6000);
	engine_pump(&e);
	engine_forget(&e, id);
}
END_TEST

START_TEST(what_runs_is_shown_by_the_clock_of_today)
{
	dtss_task_id id = run();
	struct dtss_task_view v;

	set_wall(-DAY_MS);
	engine_pass(&e, 6000);
	v = engine_view(&e, id);
	ck_assert_int_eq(e.now.wall_ns - v.started_ns, 6000 * MS);
	ck_assert_int_eq(e.now.wall_ns - v.attempts[0].started_ns, 6000 * MS);
}
END_TEST

/* What the clock did while no scheduler ran is not known; but nothing began in the future. */
START_TEST(the_clock_goes_back_before_a_restart)
{
	dtss_task_id id = run();

	engine_pass(&e, 2000);
	set_wall(-DAY_MS);
	engine_restart(&e);
	engine_pass(&e, 4000);
	ends(id);
	took(id, 4000);
	engine_pump(&e);
	engine_forget(&e, id);
}
END_TEST

START_TEST(a_clock_that_nobody_sets_moves_nothing)
{
	dtss_task_id id = run();
	int64_t started = engine_view(&e, id).started_ns;

	engine_pass(&e, 2000);
	set_wall(300); /* as clocks are corrected */
	engine_pass(&e, 2000);
	ends(id);
	ck_assert_int_eq(engine_view(&e, id).started_ns, started);
	engine_pump(&e);
	engine_forget(&e, id);
}
END_TEST

Suite *suite_unit_wall(void)
{
	Suite *s = suite_create("unit/wall");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, engine_teardown);
	tcase_add_loop_test(tc, the_clock_goes_back_while_it_runs, 0, 4);
	tcase_add_test(tc, nobody_looked_between_the_jump_and_the_end);
	tcase_add_test(tc, what_runs_is_shown_by_the_clock_of_today);
	tcase_add_test(tc, the_clock_goes_back_before_a_restart);
	tcase_add_test(tc, a_clock_that_nobody_sets_moves_nothing);
	suite_add_tcase(s, tc);
	return s;
}
