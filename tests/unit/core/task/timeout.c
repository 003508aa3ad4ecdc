/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/driver.h"
#include "support/share/engine_job.h"
#include "support/fixture/engine.h"

Suite *suite_unit_timeout(void);

#define BACKSTOP_MS (DTSS_KILL_GRACE_MS_DEFAULT + DTSS_LEASE_MS_DEFAULT)

static void change(dtss_task_id id, uint64_t timeout_ms)
{
	ck_assert_int_eq(timeout_set(e.s, e.now, id, timeout_ms), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_view(&e, id).spec->timeout_ms, timeout_ms);
}

static void refused(dtss_task_id id, uint64_t timeout_ms, int error)
{
	const uint64_t digest = dtss_sched_digest_all(e.s);

	ck_assert_int_eq(timeout_set(e.s, e.now, id, timeout_ms), error);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
	if (error == DTSS_E_STATE)
		ck_assert_uint_eq(sched_problem_reason(e.s), DTSS_REASON_TIMEOUT_FIXED);
}

static dtss_task_id submit(uint64_t timeout_ms)
{
	struct dtss_task_spec spec = engine_spec("job");

	spec.timeout_ms = timeout_ms;
	spec.retry.attempts_max = 2;
	return engine_submit(&e, &spec);
}

static dtss_task_id start(uint64_t timeout_ms)
{
	const dtss_task_id id = submit(timeout_ms);

	engine_join(&e, "w", 1, DTSS_TAG_TIMEOUTS);
	ck_assert_int_eq(engine_started(&e, id), 0);
	return id;
}

static uint64_t assigned_ms(void)
{
	return engine_last(&e, DTSS_MESSAGE_ASSIGN)->timeout_ms;
}

static uint64_t terms_ms(void)
{
	const struct dtss_heartbeat hb = engine_heartbeat(&e, &e.agents[0]);
	struct lease_view view;

	ck_assert_int_eq(lease_get(e.s, e.now, &hb, &hb.held[0], &view), 1);
	return view.terms.timeout_ms;
}

static void first_attempt_ends_after(dtss_task_id id, uint64_t ms)
{
	engine_pass(&e, ms - 1000);
	ck_assert_uint_eq(engine_view(&e, id).attempts[0].state, DTSS_ATTEMPT_RUNNING);
	engine_pass(&e, 1000 + 2 * ENGINE_BEAT_MS);
	ck_assert_uint_eq(engine_view(&e, id).attempts[0].outcome.cause, DTSS_CAUSE_TIMEOUT);
}

START_TEST(any_worker_is_assigned_the_new_limit)
{
	const dtss_task_id id = submit(5000), twin = submit(5000);

	change(id, 60000);
	engine_change(&e, _i);
	ck_assert_uint_eq(engine_view(&e, twin).spec->timeout_ms, 5000);
	engine_join(&e, "w", 1, NULL);
	ck_assert_uint_eq(assigned_ms(), 60000);
	ck_assert_int_eq(engine_started(&e, id), 0);
	ck_assert_uint_eq(terms_ms(), 0);
	first_attempt_ends_after(id, 60000 + BACKSTOP_MS);
}
END_TEST

START_TEST(a_key_matches_the_original_submission)
{
	struct dtss_task_spec spec = engine_spec("job");
	dtss_task_id id, again;

	spec.key = "k";
	id = engine_submit(&e, &spec);
	change(id, 7000);
	engine_change(&e, _i);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &id), 0);
	engine_pump(&e);
	engine_change(&e, _i);
	ck_assert_uint_eq(engine_view(&e, id).spec->timeout_ms, 7000);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_uint_eq(again.v, id.v);
}
END_TEST

/* X6 */
START_TEST(the_backstop_waits_for_the_longest_limit_of_the_attempt)
{
	const dtss_task_id id = start(5000);

	change(id, 200000);
	change(id, 1000);
	engine_change(&e, _i);
	ck_assert_uint_eq(terms_ms(), 1000);
	first_attempt_ends_after(id, 200000 + BACKSTOP_MS);
	engine_wait(&e, id, DTSS_TASK_LEASED, 60000);
	ck_assert_uint_eq(assigned_ms(), 1000);
	ck_assert_int_eq(engine_started(&e, id), 0);
	engine_wait(&e, id, DTSS_TASK_FAILED, 2000 + BACKSTOP_MS);
}
END_TEST

START_TEST(an_attempt_that_had_no_limit_has_no_backstop)
{
	const dtss_task_id id = start(0);

	change(id, 1000);
	engine_change(&e, _i);
	engine_pass(&e, UINT64_C(10) * BACKSTOP_MS);
	settles_in(id, DTSS_TASK_RUNNING);
}
END_TEST

/* A later leader would not wait for a limit that was sent before it was stored. */
START_TEST(an_assignment_keeps_the_limit_of_its_grant)
{
	const dtss_task_id id = submit(5000);
	struct engine_agent *w = engine_agent(&e, "w", 1, DTSS_TAG_TIMEOUTS);

	change(id, 8000);
	w->deaf = 1;
	ck_assert_int_eq(engine_beat(&e, w), 0);
	change(id, 60000);
	engine_change(&e, _i);
	w->deaf = 0;
	engine_pass(&e, UINT64_C(2) * ENGINE_BEAT_MS);
	ck_assert_uint_ge(engine_count(&e, DTSS_MESSAGE_ASSIGN, "w"), 2);
	ck_assert_uint_eq(assigned_ms(), 8000);
	ck_assert_int_eq(engine_started(&e, id), 0);
	ck_assert_uint_eq(terms_ms(), 60000);
}
END_TEST

START_TEST(an_array_changes_with_its_present_and_future_indices)
{
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id array;

	spec.array = "0-299";
	engine_join(&e, "w", 1, DTSS_TAG_TIMEOUTS);
	array = engine_submit(&e, &spec);
	settles_in(array, DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_state(&e, (dtss_task_id){ array.v + 300 }), DTSS_TASK_NEW);
	change(array, 9000);
	engine_change(&e, _i);
	ck_assert_uint_eq(terms_ms(), 9000);
	for (uint64_t i = 1; i < 300; i++) {
		ck_assert_int_eq(engine_exit(&e, (dtss_task_id){ array.v + i }, 0), 0);
		ck_assert_uint_eq(assigned_ms(), 9000);
	}
}
END_TEST

START_TEST(a_worker_that_cannot_follow_is_refused)
{
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id array, index;

	spec.array = "0-3";
	engine_join(&e, "w", 1, NULL);
	array = engine_submit(&e, &spec);
	index.v = array.v + 1;
	settles_in(index, DTSS_TASK_LEASED);
	refused(index, 1000, DTSS_E_STATE);
	ck_assert_int_eq(engine_started(&e, index), 0);
	refused(index, 1000, DTSS_E_STATE);
	refused(array, 1000, DTSS_E_STATE);
	change((dtss_task_id){ array.v + 2 }, 1000);
	ck_assert_int_eq(engine_exit(&e, index, 0), 0);
	refused(index, 1000, DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(invalid_limits_and_fixed_ones_are_refused)
{
	static const char *const argv[] = { "true" };
	struct dtss_task_spec fixed = engine_spec("fixed"), check = engine_spec("check");
	dtss_task_id id = submit(5000);

	refused(id, 0, DTSS_E_INVALID);
	refused(id, DTSS_DURATION_MS_MAX + 1, DTSS_E_INVALID);
	fixed.labels = &(struct dtss_pair){ DTSS_LABEL_FIXED_TIMEOUT, "signal" };
	fixed.label_count = 1;
	refused(engine_submit(&e, &fixed), 1000, DTSS_E_STATE);
	check.argv = argv;
	check.argc = 1;
	check.check_every_ms = 1000;
	check.give_up_ms = 60000;
	id = engine_submit(&e, &check);
	refused(id, 60001, DTSS_E_INVALID);
	change(id, 60000);
}
END_TEST

Suite *suite_unit_timeout(void)
{
	Suite *s = suite_create("unit/timeout");
	TCase *c = tcase_create("timeout");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, any_worker_is_assigned_the_new_limit, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_key_matches_the_original_submission, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, the_backstop_waits_for_the_longest_limit_of_the_attempt, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, an_attempt_that_had_no_limit_has_no_backstop, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, an_assignment_keeps_the_limit_of_its_grant, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, an_array_changes_with_its_present_and_future_indices, 0, ENGINE_CHANGES);
	tcase_add_test(c, a_worker_that_cannot_follow_is_refused);
	tcase_add_test(c, invalid_limits_and_fixed_ones_are_refused);
	suite_add_tcase(s, c);
	return s;
}
