/* SPDX-License-Identifier: MIT */
/* Conditions, fallbacks and sensors in the engine. */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_flow_check(void);

static struct dtss_task_spec spec;

static void setup(void)
{
	static const char *const argv[] = { "true" };

	spec = (struct dtss_task_spec){ .size = sizeof spec, .name = "job", .argv = argv, .argc = 1 };
	engine_open(&e, NULL);
	(void)engine_join(&e, "w", 2, "dtss:4");
}

static dtss_task_id start(void)
{
	const dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	ck_assert_int_eq(engine_started(&e, id), 0);
	return id;
}

/* The loop index is the condition's exit status. */
START_TEST(a_task_has_not_started_while_its_condition_runs)
{
	static const uint32_t causes[] = { DTSS_CAUSE_NONE, DTSS_CAUSE_LEFT_OUT, DTSS_CAUSE_DEPENDENCY };
	static const uint8_t when = DTSS_AFTER_STARTED;
	struct dtss_after after = { 0 };
	dtss_task_id dependent;

	spec.run_if = "condition";
	after.task = start();
	spec.after = &after;
	spec.after_when = &when;
	spec.after_count = 1;
	dependent = engine_submit(&e, &spec);
	engine_pump(&e);
	engine_restart(&e);
	engine_pass(&e, ENGINE_BEAT_MS + 1);
	ck_assert_uint_eq(engine_state(&e, dependent), DTSS_TASK_BLOCKED);
	ck_assert_int_eq(engine_exit(&e, after.task, _i), 0);
	ck_assert_uint_eq(engine_state(&e, dependent), _i ? DTSS_TASK_SKIPPED : DTSS_TASK_LEASED);
	ck_assert_uint_eq(engine_cause(&e, dependent), causes[_i]);
}
END_TEST

START_TEST(a_sensor_survives_a_step_of_the_wall_clock)
{
	dtss_task_id id;

	spec.check_every_ms = 1000;
	spec.give_up_ms = 60000;
	id = start();
	e.now.wall_ns += INT64_C(3600000000000);
	ck_assert_int_eq(engine_exit(&e, id, 1), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_DELAYED);
}
END_TEST

/* S25: the fixture checks that the refused report leaves no trace, and repeats it. */
START_TEST(a_verdict_that_lacks_memory_leaves_the_times_of_its_task)
{
	dtss_task_id id;

	spec.run_if = "condition";
	id = start();
	e.now.wall_ns += INT64_C(3600000000000);
	e.mem.fail_at = e.mem.count + 1;
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	ck_assert_uint_ge(e.mem.count, e.mem.fail_at);
}
END_TEST

START_TEST(a_check_that_cannot_be_killed_uses_no_retry)
{
	dtss_task_id id;

	spec.check_every_ms = 600000;
	spec.timeout_ms = 1000;
	id = start();
	engine_pass(&e, 120000);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_DELAYED);
}
END_TEST

START_TEST(two_dependencies_on_one_stopping_task_skip_their_dependent)
{
	static const uint8_t when[] = { DTSS_AFTER_OK, DTSS_AFTER_ELSE };
	const dtss_task_id id = start(), other = engine_after(&e, "other", id);
	const struct dtss_after after[] = { { .task = id }, { .task = id } };
	dtss_task_id dependent;
	int is_stopping;

	spec.after = after;
	spec.after_when = when;
	spec.after_count = 2;
	dependent = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, &is_stopping), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, dependent), DTSS_TASK_SKIPPED);
	ck_assert_uint_eq(engine_state(&e, other), DTSS_TASK_SKIPPED);
}
END_TEST

Suite *suite_unit_flow_check(void)
{
	Suite *s = suite_create("unit_flow_check");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, setup, engine_teardown);
	tcase_add_loop_test(t, a_task_has_not_started_while_its_condition_runs, 0, 3);
	tcase_add_test(t, a_sensor_survives_a_step_of_the_wall_clock);
	tcase_add_test(t, a_verdict_that_lacks_memory_leaves_the_times_of_its_task);
	tcase_add_test(t, a_check_that_cannot_be_killed_uses_no_retry);
	tcase_add_test(t, two_dependencies_on_one_stopping_task_skip_their_dependent);
	suite_add_tcase(s, t);
	return s;
}
