/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/engine.h"

Suite *suite_unit_outage(void);

#define MS INT64_C(1000000)

static const struct dtss_outcome transient = { .cause = DTSS_CAUSE_RELEASED,
					       .err = 65541,
					       .detail = "the file storage is full" };
static dtss_task_id id;

static void set_up(void)
{
	const struct dtss_config cfg = { .size = sizeof cfg, .lease_ms = 600000 };

	engine_open(&e, &cfg);
	(void)engine_join(&e, "w", 1, NULL);
	id = engine_task(&e, "job");
	engine_pump(&e);
}

/* Waits for the next attempt, and returns the delay in milliseconds. */
static int64_t next_attempt(void)
{
	const int64_t delay_ms = (engine_view(&e, id).due_ns - e.now.wall_ns) / MS;

	engine_sleep(&e, (uint64_t)delay_ms + 1);
	ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
	engine_wait(&e, id, DTSS_TASK_LEASED, 1000);
	return delay_ms;
}

START_TEST(an_outage_uses_no_retry_and_why_names_it)
{
	for (int64_t n = 1; n <= 5; n++) {
		int64_t delay_ms;

		ck_assert_int_eq(engine_ended(&e, id, &transient), 0);
		ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "the file storage is full"));
		delay_ms = next_attempt();
		ck_assert_int_ge(delay_ms, n * n * 100);
		ck_assert_int_le(delay_ms, n * n * 125);
	}
	ck_assert_uint_eq(engine_view(&e, id).failed_count, 0);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(after_a_day_the_task_fails_with_the_true_cause)
{
	const int64_t began_ns = e.now.wall_ns;
	struct dtss_task_view view;

	for (int n = 1; n < 326; n++) {
		ck_assert_int_eq(engine_ended(&e, id, &transient), 0);
		if (n == 100)
			engine_restart(&e);
		(void)next_attempt();
	}
	ck_assert_int_eq(dtss_sched_report(e.s, e.now,
					   &(struct dtss_report){ .size = sizeof(struct dtss_report),
								  .task = id,
								  .fence = engine_fence(&e, id),
								  .kind = DTSS_REPORT_ENDED,
								  .outcome = transient }),
			 0);
	view = engine_view(&e, id);
	ck_assert_uint_eq(view.state, DTSS_TASK_FAILED);
	ck_assert_str_eq(view.attempts[view.attempt_count - 1].outcome.detail, transient.detail);
	ck_assert_int_ge((e.now.wall_ns - began_ns) / MS, DTSS_OUTAGE_MS_MAX);
	ck_assert_int_le((e.now.wall_ns - began_ns) / MS, DTSS_OUTAGE_MS_MAX * INT64_C(5) / 4);
}
END_TEST

/*
 * The report of a 3 s attempt arrives after 40 s. In the odd rounds, so does the news of its start. In the last two rounds, the
 * report comes after the attempt was lost.
 */
START_TEST(a_late_report_keeps_the_workers_duration)
{
	struct dtss_report report = { .size = sizeof report, .task = id, .kind = DTSS_REPORT_ENDED };
	const int64_t began_ns = e.now.wall_ns;
	struct dtss_task_view view;

	if (_i % 2 == 0)
		ck_assert_int_eq(engine_started(&e, id), 0);
	report.fence = engine_fence(&e, id);
	engine_sleep(&e, _i < 2 ? 40000 : 700000);
	if (_i >= 2) {
		engine_pump(&e);
		ck_assert_uint_eq(engine_view(&e, id).attempts->outcome.cause, DTSS_CAUSE_LOST);
	}
	report.outcome = (struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT, .detail = "usage=,,3000ms" };
	ck_assert_int_eq(dtss_sched_report(e.s, e.now, &report), 0);
	view = engine_view(&e, id);
	ck_assert_int_eq(view.attempts->ended_ns - view.attempts->started_ns, 3000 * MS);
	ck_assert_int_eq(view.attempts->started_ns, _i % 2 == 0 ? began_ns : e.now.wall_ns - 3000 * MS);
	ck_assert_int_eq(view.started_ns, view.attempts->started_ns);
	ck_assert_int_eq(view.finished_ns, e.now.wall_ns); /* Lists by end time use it as a cursor. */
}
END_TEST

START_TEST(a_late_report_does_not_start_a_task_before_its_submission)
{
	struct dtss_report report = { .size = sizeof report, .task = id, .kind = DTSS_REPORT_ENDED };
	struct dtss_task_view view;

	report.fence = engine_fence(&e, id);
	report.outcome = (struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT, .detail = "usage=,,3000ms" };
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_pump(&e);
	engine_sleep(&e, 40000);
	e.now.wall_ns -= 3600000 * MS;
	ck_assert_int_eq(dtss_sched_report(e.s, e.now, &report), 0);
	view = engine_view(&e, id);
	ck_assert_int_ge(view.started_ns, view.created_ns);
	ck_assert_int_le(view.started_ns, view.finished_ns);
}
END_TEST

Suite *suite_unit_outage(void)
{
	Suite *s = suite_create("unit_outage");
	TCase *t = tcase_create("outage");

	tcase_add_checked_fixture(t, set_up, engine_teardown);
	tcase_set_timeout(t, 60);
	tcase_add_test(t, an_outage_uses_no_retry_and_why_names_it);
	tcase_add_test(t, after_a_day_the_task_fails_with_the_true_cause);
	tcase_add_loop_test(t, a_late_report_keeps_the_workers_duration, 0, 4);
	tcase_add_test(t, a_late_report_does_not_start_a_task_before_its_submission);
	suite_add_tcase(s, t);
	return s;
}
