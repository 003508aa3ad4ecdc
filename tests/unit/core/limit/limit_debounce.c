/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_limit_debounce(void);

static struct dtss_task_spec debounced_spec(uint64_t max_ms)
{
	struct dtss_task_spec spec = engine_spec("index");

	spec.debounce = "index";
	spec.debounce_ms = 2000;
	spec.debounce_max_ms = max_ms;
	spec.retry.attempts_max = 3;
	return spec;
}

static dtss_task_id submit(const struct dtss_task_spec *spec)
{
	dtss_task_id id = engine_submit(&e, spec);

	engine_pump(&e);
	return id;
}

static dtss_task_id debounced(uint64_t max_ms)
{
	const struct dtss_task_spec spec = debounced_spec(max_ms);

	return submit(&spec);
}

static void starts_after(dtss_task_id id, uint64_t ms)
{
	engine_pass(&e, ms - 1);
	ck_assert_state(&e, id, "delayed");
	engine_pass(&e, 1);
	ck_assert_state(&e, id, "leased");
}

static dtss_task_id running(void)
{
	dtss_task_id id;

	engine_join(&e, "w", 8, NULL);
	id = debounced(0);
	starts_after(id, 2000);
	engine_started(&e, id);
	return id;
}

START_TEST(a_new_task_replaces_the_waiting_one)
{
	const struct dtss_task_spec spec = debounced_spec(0);
	dtss_task_id first = debounced(0), second;

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 1500);
	limited_survive(&e, _i);
	second = engine_submit(&e, &spec);
	ck_assert_str_eq(engine_text(&e, first),
			 "the task has ended: cancelled, because task 2 with the same debounce key replaced it");
	limited_survive(&e, _i);
	starts_after(second, 2000);
}
END_TEST

/* inngest#3554: a late event extended the maximum wait. */
START_TEST(no_later_task_extends_the_maximum_wait)
{
	dtss_task_id last = debounced(5000);

	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 3; i++) {
		engine_pass(&e, 1500);
		limited_survive(&e, _i);
		last = debounced(60000);
	}
	limited_survive(&e, _i);
	starts_after(last, 500);
}
END_TEST

START_TEST(the_default_maximum_wait_is_ten_times_the_duration)
{
	dtss_task_id last = debounced(0);

	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 19; i++) {
		engine_pass(&e, 1000);
		last = debounced(0);
	}
	starts_after(last, 1000);
}
END_TEST

START_TEST(an_overdue_task_keeps_its_place_in_the_queue)
{
	dtss_task_id first = debounced(2000), other, late;

	engine_pass(&e, 2000);
	other = engine_task(&e, "other");
	limited_survive(&e, _i);
	late = debounced(2000);
	limited_survive(&e, _i);
	engine_join(&e, "w", 1, NULL);
	ck_assert_state(&e, first, "leased");
	ck_assert_state(&e, other, "ready");
	ck_assert_state(&e, late, "delayed");
}
END_TEST

START_TEST(a_running_task_gets_exactly_one_successor)
{
	dtss_task_id first = running(), second = debounced(0), third;

	engine_pass(&e, 3000);
	ck_assert_uint_eq(engine_why(&e, second), DTSS_WHY_DEBOUNCE);
	limited_survive(&e, _i);
	third = debounced(0);
	ck_assert_state(&e, second, "cancelled");
	engine_pass(&e, 3000);
	ck_assert_state(&e, first, "running");
	ck_assert_str_eq(engine_text(&e, third),
			 "waits for task 1 to end, because both have the debounce key \"index\"");
	engine_exit(&e, first, 0);
	ck_assert_state(&e, third, "leased");
}
END_TEST

START_TEST(a_successor_waits_until_a_cancelled_task_has_stopped)
{
	dtss_task_id first = running(), second;

	limited_cancel(&e, first);
	second = debounced(0);
	limited_survive(&e, _i);
	engine_pass(&e, 3000);
	ck_assert_state(&e, second, "ready");
	engine_cause_end(&e, first, DTSS_CAUSE_CANCEL);
	ck_assert_state(&e, second, "leased");
}
END_TEST

/* hatchet#4900: a superseded task in backoff ran after its replacement. */
START_TEST(a_task_in_backoff_is_replaced)
{
	dtss_task_id first = running(), second;

	engine_exit(&e, first, 1);
	limited_survive(&e, _i);
	second = debounced(0);
	ck_assert_state(&e, first, "cancelled");
	starts_after(second, 2000);
}
END_TEST

START_TEST(a_task_with_a_successor_is_not_tried_again)
{
	dtss_task_id first = running(), second = debounced(0);

	limited_survive(&e, _i);
	engine_exit(&e, first, 1);
	ck_assert_state(&e, first, "cancelled");
	starts_after(second, 2000);
}
END_TEST

/* Otherwise a task that has reached its maximum wait could be dropped without ever having run. */
START_TEST(a_task_that_never_started_is_assigned_again_before_its_successor)
{
	struct engine_agent *lost = engine_join(&e, "lost", 8, NULL);
	dtss_task_id first = debounced(2000), second;

	starts_after(first, 2000);
	second = debounced(2000);
	lost->silent = 1;
	engine_wait(&e, first, DTSS_TASK_READY, 60000);
	engine_join(&e, "w", 8, NULL);
	ck_assert_state(&e, first, "leased");
	ck_assert_uint_eq(engine_why(&e, second), DTSS_WHY_DEBOUNCE);
}
END_TEST

START_TEST(a_key_belongs_to_one_queue_and_owner)
{
	struct dtss_task_spec spec = debounced_spec(0);
	dtss_task_id first = submit(&spec), second;

	spec.owner = "ann";
	second = submit(&spec);
	spec.queue = "other";
	submit(&spec);
	ck_assert_state(&e, first, "delayed");
	ck_assert_state(&e, second, "delayed");
}
END_TEST

START_TEST(the_last_task_of_one_submission_remains)
{
	const struct dtss_task_spec specs[] = { debounced_spec(0), debounced_spec(0), debounced_spec(0) };
	dtss_task_id first = debounced(0), ids[3];

	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 3, ids, NULL), 0);
	engine_pump(&e);
	ck_assert_state(&e, first, "cancelled");
	for (int i = 0; i < 3; i++)
		ck_assert_state(&e, ids[i], i < 2 ? "cancelled" : "delayed");
}
END_TEST

START_TEST(a_repeated_submission_and_a_retry_replace_nothing)
{
	struct dtss_task_spec spec = debounced_spec(0);
	dtss_task_id first = debounced(0), second, again;

	spec.key = "once";
	second = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, first, NULL, &again), 0);
	limited_survive(&e, _i);
	ck_assert_state(&e, second, "delayed");
	ck_assert_state(&e, again, "ready");
}
END_TEST

START_TEST(a_full_queue_accepts_a_replacement)
{
	struct dtss_task_spec spec = debounced_spec(0);
	dtss_task_id id;

	limited_queue_set(&e, (struct dtss_queue_settings){
				      .queue = "default", .fields = DTSS_SHARE_MAX_WAITING, .max_waiting = 1 });
	debounced(0);
	debounced(0);
	spec.debounce = "other";
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_FULL);
}
END_TEST

Suite *suite_unit_limit_debounce(void)
{
	Suite *s = suite_create("unit/limit_debounce");
	TCase *c = tcase_create("limit_debounce");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, a_new_task_replaces_the_waiting_one, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, no_later_task_extends_the_maximum_wait, 0, LIMITED_EVENTS);
	tcase_add_test(c, the_default_maximum_wait_is_ten_times_the_duration);
	tcase_add_loop_test(c, an_overdue_task_keeps_its_place_in_the_queue, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_running_task_gets_exactly_one_successor, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_successor_waits_until_a_cancelled_task_has_stopped, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_task_in_backoff_is_replaced, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_task_with_a_successor_is_not_tried_again, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_task_that_never_started_is_assigned_again_before_its_successor);
	tcase_add_test(c, a_key_belongs_to_one_queue_and_owner);
	tcase_add_test(c, the_last_task_of_one_submission_remains);
	tcase_add_loop_test(c, a_repeated_submission_and_a_retry_replace_nothing, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_full_queue_accepts_a_replacement);
	suite_add_tcase(s, c);
	return s;
}
