/* SPDX-License-Identifier: MIT */
/* Which losses count against lost_max, and how a suspect gets a worker to itself. */
#include <check.h>
#include <string.h>
#include "core/driver.h"
#include "support/fixture/engine.h"

Suite *suite_unit_loss(void);

#define MINUTE_MS 60000

static struct engine_agent *w;

static void setup(void)
{
	engine_open(&e, NULL);
	w = engine_join(&e, "w", 4, NULL);
}

static dtss_task_id add_job(const char *name)
{
	const dtss_task_id id =
		engine_submit(&e, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .name = name });

	engine_pump(&e);
	return id;
}

static void crash(void)
{
	engine_reborn(w);
	w->flags = 0;
	w->max_tasks = 4;
	ck_assert_int_eq(engine_beat(&e, w), 0);
}

static dtss_task_id add_suspect(void)
{
	const dtss_task_id id = add_job("suspect");

	crash();
	crash();
	return id;
}

#define STATE_IS(id, wanted) ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_##wanted)
#define HAS(text, part) ck_assert_msg(strstr((text), (part)) != NULL, "no \"%s\" in \"%s\"", (part), (text))

START_TEST(an_announced_stop_charges_nothing)
{
	const dtss_task_id id = add_job("long");

	for (int deploy = 0; deploy < 5; deploy++) {
		w->flags = _i == 0 ? DTSS_HEARTBEAT_STOPPING : 0;
		w->max_tasks = _i == 0 ? 4 : 0;
		ck_assert_int_eq(engine_beat(&e, w), 0);
		if (_i == 2)
			engine_restart(&e);
		crash();
		STATE_IS(id, LEASED);
	}
	ck_assert_uint_eq(engine_view(&e, id).lost_count, 0);
	HAS(engine_view(&e, id).attempts[0].outcome.detail, "shutting down");
	crash();
	ck_assert_uint_eq(engine_view(&e, id).lost_count, 1);
}
END_TEST

START_TEST(a_late_report_of_an_excused_loss_refunds_nothing)
{
	const dtss_task_id id = add_job("long");
	uint64_t fence;

	crash();
	fence = engine_fence(&e, id);
	w->flags = DTSS_HEARTBEAT_STOPPING;
	ck_assert_int_eq(engine_beat(&e, w), 0);
	crash();
	ck_assert_int_eq(engine_report(&e, id, fence, DTSS_REPORT_ENDED, DTSS_CAUSE_LOST, 0), DTSS_E_FENCED);
	ck_assert_uint_eq(engine_view(&e, id).lost_count, 1);
}
END_TEST

START_TEST(a_task_that_is_lost_in_every_stop_still_ends)
{
	const dtss_task_id id = add_job("long");

	for (int deploy = 0; deploy < DTSS_ATTEMPTS_MAX; deploy++) {
		w->flags = DTSS_HEARTBEAT_STOPPING;
		ck_assert_int_eq(engine_beat(&e, w), 0);
		crash();
	}
	STATE_IS(id, FAILED);
}
END_TEST

START_TEST(suspects_run_one_at_a_time)
{
	const dtss_task_id healthy = add_job("healthy"), guilty = add_suspect(), later = add_job("later");

	if (_i == 1)
		engine_restart(&e);
	ck_assert_int_eq(engine_beat(&e, w), 0);
	STATE_IS(healthy, LEASED);
	STATE_IS(guilty, READY);
	STATE_IS(later, READY);
	HAS(engine_text(&e, later), "task 1 can run alone");
	ck_assert_int_eq(engine_exit(&e, healthy, 0), 0);
	STATE_IS(guilty, LEASED);
	STATE_IS(later, READY);
	crash();
	STATE_IS(guilty, QUARANTINED);
	STATE_IS(later, LEASED);
}
END_TEST

/* Returns a suspect that waits while the worker runs *ret_other. */
static dtss_task_id add_waiting_suspect(dtss_task_id *ret_other)
{
	const dtss_task_id id = add_job("suspect");

	crash();
	w->silent = 1;
	engine_wait(&e, id, DTSS_TASK_READY, MINUTE_MS);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, id), 0);
	w->silent = 0;
	crash();
	*ret_other = add_job("other");
	ck_assert_int_eq(engine_started(&e, *ret_other), 0);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, id), 0);
	engine_pump(&e);
	return id;
}

START_TEST(a_busy_worker_is_emptied_first)
{
	dtss_task_id other;
	const dtss_task_id id = add_waiting_suspect(&other), later = add_job("later");

	STATE_IS(id, READY);
	STATE_IS(later, READY);
	HAS(engine_text(&e, id), "must run alone");
	if (_i == 0)
		ck_assert_int_eq(engine_exit(&e, other, 0), 0);
	else
		ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, id), _i == 0 ? DTSS_TASK_LEASED : DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(engine_state(&e, later), _i == 0 ? DTSS_TASK_READY : DTSS_TASK_LEASED);
}
END_TEST

START_TEST(the_wait_for_an_idle_worker_is_bounded)
{
	dtss_task_id other;
	const dtss_task_id id = add_waiting_suspect(&other);

	engine_pass(&e, MINUTE_MS - 1);
	STATE_IS(id, READY);
	engine_pass(&e, 2);
	STATE_IS(id, LEASED);
	crash();
	ck_assert_uint_eq(engine_view(&e, id).lost_count, 2);
	HAS(engine_view(&e, id).attempts[2].outcome.detail, "does not count");
}
END_TEST

START_TEST(a_long_suspect_is_alone_for_longer_after_each_excuse)
{
	const dtss_task_id id = add_suspect();

	for (uint64_t alone_ms = MINUTE_MS; alone_ms <= UINT64_C(10) * MINUTE_MS; alone_ms *= 10) {
		const dtss_task_id other = add_job("other");

		ck_assert_int_eq(engine_started(&e, id), 0);
		engine_pass(&e, alone_ms - 1);
		STATE_IS(other, READY);
		engine_pass(&e, 2);
		ck_assert_int_eq(engine_exit(&e, other, 0), 0);
		crash();
		STATE_IS(id, LEASED);
	}
}
END_TEST

START_TEST(a_suspect_that_never_runs_alone_is_still_quarantined)
{
	const dtss_task_id id = add_suspect();

	for (int losses = 0; losses < 4; losses++) {
		const dtss_task_id child = add_job("child");

		STATE_IS(id, LEASED);
		ck_assert_int_eq(isolate_yield(e.s, e.now, id), 0);
		engine_pump(&e);
		ck_assert_int_eq(engine_exit(&e, child, 0), 0);
		crash();
	}
	STATE_IS(id, QUARANTINED);
}
END_TEST

START_TEST(only_the_awaited_suspect_joins_a_waiting_one)
{
	const dtss_task_id parent = add_job("parent"), stranger = add_job("stranger"), child = add_suspect();

	ck_assert_int_eq(isolate_yield(e.s, e.now, parent), 0);
	ck_assert_int_eq(isolate_waive(e.s, e.now, child), 0);
	engine_pump(&e);
	STATE_IS(child, LEASED);
	STATE_IS(stranger, READY);
}
END_TEST

START_TEST(commands_have_their_own_processes)
{
	const char *const argv[] = { "true" };
	const struct dtss_task_spec spec = { .size = sizeof spec, .argv = argv, .argc = 1 };
	const dtss_task_id first = engine_submit(&e, &spec), second = engine_submit(&e, &spec);

	engine_pump(&e);
	for (int losses = 0; losses < DTSS_LOST_MAX_DEFAULT; losses++) {
		STATE_IS(second, LEASED);
		crash();
	}
	STATE_IS(first, QUARANTINED);
}
END_TEST

Suite *suite_unit_loss(void)
{
	Suite *suite = suite_create("unit/loss");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, engine_teardown);
	tcase_set_timeout(tcase, 120);
	tcase_add_loop_test(tcase, an_announced_stop_charges_nothing, 0, 3);
	tcase_add_test(tcase, a_late_report_of_an_excused_loss_refunds_nothing);
	tcase_add_test(tcase, a_task_that_is_lost_in_every_stop_still_ends);
	tcase_add_loop_test(tcase, suspects_run_one_at_a_time, 0, 2);
	tcase_add_loop_test(tcase, a_busy_worker_is_emptied_first, 0, 2);
	tcase_add_test(tcase, the_wait_for_an_idle_worker_is_bounded);
	tcase_add_test(tcase, a_long_suspect_is_alone_for_longer_after_each_excuse);
	tcase_add_test(tcase, a_suspect_that_never_runs_alone_is_still_quarantined);
	tcase_add_test(tcase, only_the_awaited_suspect_joins_a_waiting_one);
	tcase_add_test(tcase, commands_have_their_own_processes);
	suite_add_tcase(suite, tcase);
	return suite;
}
