/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "core/driver.h"
#include "core/engine.h"
#include "support/fixture/engine.h"

/* S53: how many tasks a worker gets, by its lag, the duration of its tasks and its pace. */
Suite *suite_unit_prefetch_window(void);

#define SLOTS 4
#define BACKLOG 128
#define ROUNDS 90 /* After this many equal samples, the average equals them. */
#define FAR_MS 150
#define TASK_MS 50
#define PACE 8  /* Alone, it justifies no more than the slots. */
#define WIDE 28 /* the slots, and their work in twice FAR_MS */

static struct engine_agent *agent;
static dtss_task_id backlog[BACKLOG];

static void set_up(void)
{
	engine_open(&e, NULL);
	agent = engine_join(&e, "w", SLOTS, DTSS_TAG_PREFETCH "32");
}

static dtss_task_id grant(void)
{
	const dtss_task_id id = engine_task(&e, "t");

	settles_in(id, DTSS_TASK_LEASED);
	return id;
}

static void confirm_after(uint64_t ms)
{
	engine_sleep(&e, ms);
	ck_assert_int_eq(engine_beat(&e, agent), 0);
}

static void succeed(dtss_task_id id, unsigned task_ms)
{
	char detail[32];

	snprintf(detail, sizeof detail, "usage=,,%ums", task_ms);
	ck_assert_int_eq(engine_ended(&e, id, &(struct dtss_outcome){ DTSS_CAUSE_EXIT, .detail = detail }), 0);
}

static void measure(unsigned rounds, unsigned lag_ms, unsigned task_ms)
{
	while (rounds-- > 0) {
		const dtss_task_id id = grant();

		confirm_after(lag_ms);
		succeed(id, task_ms);
	}
}

/* The old pace decays first. No heartbeat confirms these grants, so the lag stays as it is. */
static void set_pace(unsigned pace, unsigned task_ms)
{
	engine_sleep(&e, 2500);
	while (pace-- > 0)
		succeed(grant(), task_ms);
}

static void warm_up(unsigned lag_ms, unsigned task_ms, unsigned pace)
{
	measure(ROUNDS, lag_ms, task_ms);
	set_pace(pace, task_ms);
}

/* Submits a backlog, and returns how many of its tasks the worker gets. */
static size_t fill(void)
{
	for (size_t i = 0; i < BACKLOG; i++)
		backlog[i] = engine_task(&e, "t");
	engine_pump(&e);
	return agent->held_count;
}

static const struct {
	unsigned lag_ms, task_ms, pace, window;
} windows[] = {
	{ FAR_MS, TASK_MS, PACE, WIDE }, { 40, TASK_MS, PACE, SLOTS + 7 },
	{ 39, TASK_MS, PACE, SLOTS },    { FAR_MS, 250, PACE, SLOTS + 5 },
	{ FAR_MS, 251, PACE, SLOTS },    { FAR_MS, 1, 20, SLOTS + 32 }, /* The worker's maximum applies. */
	{ 2000, 250, PACE, SLOTS + 16 },                                /* The lag counts as 500 ms. */
	{ FAR_MS, TASK_MS, 2, 8 }, /* A worker with few successes gets four tasks for each. */
	{ 1, TASK_MS, 40, 20 },    /* A near worker gets half of its pace, */
	{ 40, TASK_MS, 40, 20 },   /* and a distant one never gets less. */
};

START_TEST(the_window_follows_the_lag_and_the_duration)
{
	warm_up(windows[_i].lag_ms, windows[_i].task_ms, windows[_i].pace);
	ck_assert_uint_eq(fill(), windows[_i].window);
}
END_TEST

START_TEST(the_lag_includes_the_commit)
{
	for (int i = 0; i < ROUNDS; i++) {
		const dtss_task_id id = engine_task(&e, "t");

		ck_assert_int_eq(dtss_sched_tick(e.s, e.now), 0);
		ck_assert_int_eq(engine_batch(&e), 1);
		engine_sleep(&e, FAR_MS);
		engine_stored(&e);
		confirm_after(0);
		succeed(id, TASK_MS);
	}
	set_pace(PACE, TASK_MS);
	ck_assert_uint_eq(fill(), WIDE);
}
END_TEST

START_TEST(a_heartbeat_that_was_sent_before_the_assignment_arrived_confirms_nothing)
{
	for (int i = 0; i < ROUNDS; i++) {
		agent->deaf = 1;
		const dtss_task_id id = grant();

		agent->deaf = 0;
		confirm_after(1); /* The scheduler sends the assignment again. */
		confirm_after(FAR_MS - 1);
		succeed(id, TASK_MS);
	}
	set_pace(PACE, TASK_MS);
	ck_assert_uint_eq(fill(), WIDE);
}
END_TEST

START_TEST(a_step_of_the_wall_clock_is_not_lag)
{
	const dtss_task_id id = grant();

	e.now.wall_ns += INT64_C(500000000);
	confirm_after(1);
	succeed(id, TASK_MS);
	set_pace(PACE, TASK_MS);
	ck_assert_uint_eq(fill(), SLOTS);
}
END_TEST

START_TEST(one_late_confirmation_does_not_make_a_worker_distant)
{
	measure(_i ? ROUNDS : 0, 1, TASK_MS);
	measure(1, 300, TASK_MS);
	set_pace(PACE, TASK_MS);
	ck_assert_uint_eq(fill(), SLOTS);
}
END_TEST

START_TEST(the_scheduler_times_a_task_whose_worker_reports_no_duration)
{
	for (int i = 0; i < ROUNDS; i++) {
		const dtss_task_id id = grant();

		confirm_after(FAR_MS);
		ck_assert_int_eq(engine_started(&e, id), 0);
		engine_sleep(&e, _i ? 260 : 249);
		ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	}
	set_pace(PACE, 250);
	ck_assert_uint_eq(fill(), _i ? SLOTS : SLOTS + 5);
}
END_TEST

START_TEST(a_recall_closes_the_window_and_later_confirmations_reopen_it)
{
	size_t done = 0;

	warm_up(FAR_MS, TASK_MS, PACE);
	ck_assert_uint_eq(fill(), WIDE);
	ck_assert_int_eq(prefetch_recall(e.s, e.now, backlog[WIDE - 1]), 0);
	while (done < 16) /* These tasks started before the recall arrived. */
		succeed(backlog[done++], TASK_MS);
	confirm_after(0);
	ck_assert_uint_eq(engine_state(&e, backlog[WIDE]), DTSS_TASK_READY);
	for (int round = 0; round < 12; round++) {
		for (int i = 0; i < SLOTS; i++)
			succeed(backlog[done++], TASK_MS);
		confirm_after(FAR_MS);
	}
	ck_assert_uint_ge(agent->held_count, SLOTS + SLOTS * FAR_MS / TASK_MS);
}
END_TEST

START_TEST(a_restarted_worker_is_measured_anew)
{
	warm_up(FAR_MS, 1000, PACE);
	engine_reborn(agent);
	confirm_after(0);
	measure(_i ? 3 : 1, FAR_MS, TASK_MS); /* Three samples bring the average to 49.5 ms. */
	set_pace(PACE, TASK_MS);
	ck_assert_uint_eq(fill(), _i ? SLOTS + 8 : SLOTS);
}
END_TEST

START_TEST(the_rules_of_0_7_ignore_the_lag)
{
	e.s->rules = RULES_0_7;
	warm_up(FAR_MS, TASK_MS, 20);
	ck_assert_uint_eq(fill(), 10);
}
END_TEST

START_TEST(a_snapshot_keeps_the_measurements)
{
	measure(2, FAR_MS, TASK_MS);
	const dtss_task_id id = grant();

	engine_restore(&e); /* The third sample is being timed. */
	confirm_after(FAR_MS);
	succeed(id, TASK_MS);
	set_pace(PACE, TASK_MS);
	engine_restore(&e);
	ck_assert_uint_eq(fill(), SLOTS + 8);
}
END_TEST

Suite *suite_unit_prefetch_window(void)
{
	Suite *suite = suite_create("unit/prefetch_window");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, engine_teardown);
	tcase_add_loop_test(tcase, the_window_follows_the_lag_and_the_duration, 0, sizeof windows / sizeof *windows);
	tcase_add_test(tcase, the_lag_includes_the_commit);
	tcase_add_test(tcase, a_heartbeat_that_was_sent_before_the_assignment_arrived_confirms_nothing);
	tcase_add_test(tcase, a_step_of_the_wall_clock_is_not_lag);
	tcase_add_loop_test(tcase, one_late_confirmation_does_not_make_a_worker_distant, 0, 2);
	tcase_add_loop_test(tcase, the_scheduler_times_a_task_whose_worker_reports_no_duration, 0, 2);
	tcase_add_test(tcase, a_recall_closes_the_window_and_later_confirmations_reopen_it);
	tcase_add_loop_test(tcase, a_restarted_worker_is_measured_anew, 0, 2);
	tcase_add_test(tcase, the_rules_of_0_7_ignore_the_lag);
	tcase_add_test(tcase, a_snapshot_keeps_the_measurements);
	suite_add_tcase(suite, tcase);
	return suite;
}
