/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_absence(void);

/* S29, P15: running work outlives its scheduler. */
#define AWAY_MS 600000
#define WHOLE_MS (AWAY_MS / 10 * 11 + DTSS_LEASE_MS_DEFAULT) /* a tenth for clocks, and the last lease of the worker */

static dtss_task_id id;

static void setup(void)
{
	engine_open(&e, NULL);
	engine_join(&e, "w", 1, NULL);
	id = engine_task(&e, "job");
	engine_pump(&e);
	ck_assert_int_eq(engine_started(&e, id), 0);
}

static void leave(uint64_t away_ms)
{
	ck_assert_int_eq(dtss_sched_leave(e.s, e.now, away_ms), 0);
	engine_store(&e);
}

/* Its worker stays silent: so long the task is left to it. */
static void left_for(uint64_t ms)
{
	e.agents[0].silent = 1;
	engine_pass(&e, ms - 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	engine_pass(&e, 2);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
	ck_assert_uint_eq(engine_cause(&e, id), DTSS_CAUSE_LOST);
}

/* The worker has ended it meanwhile, and is given it once more. */
static void again(void)
{
	engine_forget(&e, id);
	e.agents[0].silent = 0;
	ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
	ck_assert_int_eq(engine_started(&e, id), 0);
}

START_TEST(who_goes_gives_nothing_away_and_nothing_out)
{
	dtss_task_id other;

	leave(AWAY_MS);
	other = engine_task(&e, "other");
	engine_join(&e, "x", 1, NULL);
	e.agents[0].silent = 1;
	engine_pass(&e, 2 * DTSS_LEASE_MS_DEFAULT);
	ck_assert_int_eq(dtss_sched_tick(e.s, e.now), 0);
	engine_store(&e);
	ck_assert_uint_eq(dtss_sched_next_ns(e.s), DTSS_NEVER);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_state(&e, other), DTSS_TASK_READY);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0); /* but it listens */
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(the_next_one_waits_for_who_has_work)
{
	leave(AWAY_MS);
	engine_restart(&e);
	left_for(WHOLE_MS);
}
END_TEST

START_TEST(it_says_so)
{
	leave(AWAY_MS);
	engine_restart(&e);
	e.agents[0].silent = 1;
	engine_pass(&e, 30000);
	ck_assert_str_eq(engine_text(&e, id),
			 "running on worker \"w\", which is not responding; the scheduler gives up on "
			 "it in 11 minutes; if the worker is dead, run: dtss workers forget w");
}
END_TEST

START_TEST(so_does_the_one_after_that)
{
	leave(AWAY_MS);
	engine_restart(&e);
	engine_pass(&e, AWAY_MS / 2);
	engine_restart(&e);
	left_for(WHOLE_MS);
}
END_TEST

/* It may not have got the answer yet, and counts on the leave until then. */
START_TEST(leases_decide_once_the_worker_has_heard_of_it)
{
	leave(AWAY_MS);
	engine_restart(&e);
	ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
	left_for(WHOLE_MS);
	again();
	leave(AWAY_MS);
	engine_restart(&e);
	e.agents[0].epoch = e.epoch;
	ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
	left_for(DTSS_LEASE_MS_DEFAULT);
	engine_restart(&e); /* and that is stored: nobody is waited for any more */
	ck_assert_uint_eq(dtss_sched_digest(e.s), dtss_sched_digest(e.standby));
}
END_TEST

START_TEST(a_new_incarnation_is_not_waited_for)
{
	leave(AWAY_MS);
	engine_restart(&e);
	engine_reborn(&e.agents[0]);
	ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
	ck_assert_uint_ne(engine_state(&e, id), DTSS_TASK_RUNNING);
}
END_TEST

START_TEST(without_leave_a_lease_decides)
{
	leave(0);
	engine_restart(&e);
	left_for(DTSS_LEASE_MS_DEFAULT);
}
END_TEST

/* Agents go on while the port of one that was killed refuses them. Who leads at another port is not heard there. */
START_TEST(at_another_door_the_next_one_waits_for_orphans)
{
	e.cfg.orphan_ms = AWAY_MS;
	e.cfg.door = 1;
	engine_restart(&e);
	engine_restart(&e);
	left_for(DTSS_LEASE_MS_DEFAULT);
	again();
	e.cfg.door = 2;
	engine_restart(&e);
	left_for(WHOLE_MS);
}
END_TEST

START_TEST(a_year_is_the_most)
{
	uint64_t trace = engine_trace(&e);
	struct dtss_problem problem;

	ck_assert_int_eq(dtss_sched_leave(e.s, e.now, DTSS_DURATION_MS_MAX + 1), DTSS_E_TOO_BIG);
	dtss_sched_problem(e.s, &problem);
	ck_assert_str_eq(problem.field, "away_ms");
	engine_no_trace(&e, trace);
	ck_assert_int_eq(dtss_sched_leave(e.standby, e.now, 1), DTSS_E_NOT_LEADER);
}
END_TEST

/* The same engine, made from a snapshot. */
static void twin(void)
{
	struct dtss_sched *s = engine_copy(&e, e.s);

	ck_assert_uint_eq(dtss_sched_check(s, NULL, 0), 0);
	ck_assert_uint_eq(dtss_sched_digest_all(s), dtss_sched_digest_all(e.s));
	ck_assert_uint_eq(dtss_sched_next_ns(s), dtss_sched_next_ns(e.s));
	dtss_sched_destroy(s);
}

START_TEST(a_snapshot_has_it_all)
{
	leave(AWAY_MS);
	twin();
	engine_restart(&e);
	twin();
	e.agents[0].epoch = e.epoch;
	ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
	twin();
}
END_TEST

Suite *suite_unit_absence(void)
{
	Suite *s = suite_create("unit/absence");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, engine_teardown);
	tcase_add_test(tc, who_goes_gives_nothing_away_and_nothing_out);
	tcase_add_test(tc, the_next_one_waits_for_who_has_work);
	tcase_add_test(tc, it_says_so);
	tcase_add_test(tc, so_does_the_one_after_that);
	tcase_add_test(tc, leases_decide_once_the_worker_has_heard_of_it);
	tcase_add_test(tc, a_new_incarnation_is_not_waited_for);
	tcase_add_test(tc, without_leave_a_lease_decides);
	tcase_add_test(tc, at_another_door_the_next_one_waits_for_orphans);
	tcase_add_test(tc, a_year_is_the_most);
	tcase_add_test(tc, a_snapshot_has_it_all);
	suite_add_tcase(s, tc);
	return s;
}
