/* SPDX-License-Identifier: MIT */
/* S11, S12: a handler chooses what follows its attempt. */
#include <check.h>
#include "core/engine.h"
#include "support/fixture/engine.h"

Suite *suite_unit_snooze(void);

static dtss_task_id id;

static void setup(void)
{
	struct dtss_task_spec spec = engine_spec("job");

	spec.retry = (struct dtss_retry){ .attempts_max = 3, .backoff_ms_min = 1000, .jitter = DTSS_JITTER_OFF };
	engine_open(&e, NULL);
	(void)engine_join(&e, "w", 1, NULL);
	id = engine_submit(&e, &spec);
	engine_pump(&e);
}

static void end_with(uint32_t control, uint64_t delay_ms)
{
	struct dtss_outcome outcome = { .detail = "reason" };

	ck_assert_int_eq(dtss_outcome_set_control(&outcome, control, delay_ms), 0);
	ck_assert_int_eq(engine_ended(&e, id, &outcome), 0);
}

static void runs_again_after(uint64_t ms)
{
	ck_assert_int_eq(engine_view(&e, id).due_ns - e.now.wall_ns, (int64_t)ms * 1000000);
	engine_pass(&e, ms - 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_DELAYED);
	engine_wait(&e, id, DTSS_TASK_LEASED, ENGINE_BEAT_MS + 1);
}

START_TEST(a_fatal_failure_is_not_retried)
{
	end_with(DTSS_CONTROL_FATAL, 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
}
END_TEST

START_TEST(a_retry_delay_replaces_the_backoff_and_counts)
{
	end_with(DTSS_CONTROL_RETRY, 7000);
	runs_again_after(7000);
	end_with(DTSS_CONTROL_RETRY, 20);
	runs_again_after(20);
	ck_assert_uint_eq(engine_view(&e, id).failed_count, 2);
	end_with(DTSS_CONTROL_RETRY, 20);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
}
END_TEST

START_TEST(a_snooze_leaves_the_backoff_alone_and_survives_failover)
{
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	runs_again_after(1000);
	end_with(DTSS_CONTROL_SNOOZE, 5000);
	ck_assert_str_eq(engine_text(&e, id), "its handler snoozed it; it runs again in 5 s");
	engine_restart(&e);
	runs_again_after(5000);
	end_with(DTSS_CONTROL_SNOOZE, 5000);
	engine_takeover(&e);
	runs_again_after(5000);
	ck_assert_uint_eq(engine_view(&e, id).attempt_count, 2);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	runs_again_after(2000);
}
END_TEST

START_TEST(the_report_of_a_replaced_snooze_is_stale)
{
	const uint64_t fence = engine_fence(&e, id);

	end_with(DTSS_CONTROL_SNOOZE, 0);
	runs_again_after(1);
	ck_assert_int_eq(engine_report(&e, id, fence, DTSS_REPORT_ENDED, DTSS_CAUSE_EXIT, 0), DTSS_E_FENCED);
}
END_TEST

START_TEST(why_names_a_snoozing_task_that_goes_first)
{
	struct dtss_task_spec spec = engine_spec("newer");
	dtss_task_id newer, lower;

	for (int i = 0; i < 2; i++) {
		end_with(DTSS_CONTROL_SNOOZE, 1);
		runs_again_after(1);
	}
	newer = engine_submit(&e, &spec);
	spec.priority = -1;
	lower = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_ptr_null(strstr(engine_text(&e, newer), "ageing_ms"));
	ck_assert_ptr_nonnull(strstr(engine_text(&e, lower), "tasks that snooze or poll, such as 1, go first"));
}
END_TEST

START_TEST(snoozing_has_a_limit)
{
	end_with(DTSS_CONTROL_SNOOZE, 1);
	runs_again_after(1);
	task_find(e.s, id.v)->kin->links.snoozes = DTSS_SNOOZES_MAX - 1;
	end_with(DTSS_CONTROL_SNOOZE, 1);
	runs_again_after(1);
	end_with(DTSS_CONTROL_SNOOZE, 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_cause(&e, id), DTSS_CAUSE_ATTEMPTS);
}
END_TEST

START_TEST(delays_are_checked_and_never_shortened)
{
	struct dtss_outcome outcome = { 0 };
	uint64_t ms;

	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_NONE, 0), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_FATAL, 1), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_RETRY, DTSS_DURATION_MS_MAX + 1),
			 DTSS_E_TOO_BIG);
	ck_assert_uint_eq(dtss_outcome_control(&outcome, &ms), DTSS_CONTROL_NONE);
	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_SNOOZE, DTSS_DURATION_MS_MAX - 999), 0);
	ck_assert_uint_eq(dtss_outcome_control(&outcome, &ms), DTSS_CONTROL_SNOOZE);
	ck_assert_uint_eq(ms, DTSS_DURATION_MS_MAX);
}
END_TEST

Suite *suite_unit_snooze(void)
{
	Suite *s = suite_create("unit_snooze");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, setup, engine_teardown);
	tcase_add_test(t, a_fatal_failure_is_not_retried);
	tcase_add_test(t, a_retry_delay_replaces_the_backoff_and_counts);
	tcase_add_test(t, a_snooze_leaves_the_backoff_alone_and_survives_failover);
	tcase_add_test(t, the_report_of_a_replaced_snooze_is_stale);
	tcase_add_test(t, why_names_a_snoozing_task_that_goes_first);
	tcase_add_test(t, snoozing_has_a_limit);
	tcase_add_test(t, delays_are_checked_and_never_shortened);
	suite_add_tcase(s, t);
	return s;
}
