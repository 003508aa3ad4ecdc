/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_stopping(void);

/* Runs of a test with restart set show that the rule also follows from the stored records. */
static void maybe_restart(int restart)
{
	engine_pump(&e);
	if (restart)
		engine_restart(&e);
	engine_beat(&e, &e.agents[0]);
	engine_pass(&e, 100);
}

static dtss_task_id retry(dtss_task_id id)
{
	dtss_task_id again;

	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &again), 0);
	return again;
}

static void cancel(dtss_task_id id)
{
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
}

static dtss_task_id submit_after(dtss_task_id parent, uint8_t when)
{
	struct dtss_task_spec spec = engine_spec("dependent");
	const struct dtss_after after = { parent, 0, 0 };

	spec.after = &after;
	spec.after_when = &when;
	spec.after_count = 1;
	return engine_submit(&e, &spec);
}

static void check_states(const dtss_task_id *ids, size_t count, uint32_t state)
{
	for (size_t i = 0; i < count; i++)
		ck_assert_msg(engine_state(&e, ids[i]) == state, "task %zu is %s", i,
			      dtss_task_state_name(engine_state(&e, ids[i])));
}

/* S22 */
START_TEST(nothing_that_follows_a_cancelled_task_starts_before_its_attempt_ends)
{
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "g" };
	struct dtss_task_spec spec = engine_spec("slow to exit");
	dtss_task_id id, skipped, waiting[4];

	spec.labels = &group;
	spec.label_count = 1;
	id = engine_submit(&e, &spec);
	spec.after_group = "g";
	waiting[0] = engine_submit(&e, &spec);
	waiting[1] = submit_after(id, DTSS_AFTER_ANY);
	waiting[2] = submit_after(id, DTSS_AFTER_NOTOK);
	skipped = submit_after(id, DTSS_AFTER_OK);
	engine_join(&e, "w", 8, NULL);
	engine_started(&e, id);
	cancel(id);
	waiting[3] = submit_after(id, DTSS_AFTER_ANY);
	maybe_restart(_i);
	ck_assert_uint_eq(engine_state(&e, skipped), DTSS_TASK_SKIPPED);
	check_states(waiting, 4, DTSS_TASK_BLOCKED);
	ck_assert_int_eq(engine_cause_end(&e, id, DTSS_CAUSE_CANCEL), 0);
	check_states(waiting, 4, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_retry_waits_for_the_lease_even_through_a_cancelled_retry)
{
	const struct dtss_task_spec spec = engine_spec("silent");
	dtss_task_id id = engine_submit(&e, &spec), again;

	engine_join(&e, "w", 8, NULL);
	engine_started(&e, id);
	cancel(id);
	again = retry(id);
	cancel(again);
	again = retry(again);
	maybe_restart(_i);
	ck_assert_str_eq(engine_text(&e, again), "waits for task 1 to stop");
	e.agents[0].silent = 1;
	engine_pass(&e, 29000);
	ck_assert_uint_eq(engine_state(&e, again), DTSS_TASK_BLOCKED);
	engine_pass(&e, 2000);
	ck_assert_uint_eq(engine_state(&e, again), DTSS_TASK_READY);
}
END_TEST

START_TEST(a_cancelled_array_has_stopped_when_all_its_indices_have)
{
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id id, dependent;

	spec.array = "0-9";
	id = engine_submit(&e, &spec);
	dependent = submit_after(id, DTSS_AFTER_ANY);
	engine_join(&e, "w", 2, NULL);
	engine_pass(&e, 100);
	cancel(id);
	for (uint64_t i = 0; i < 2; i++) {
		maybe_restart(_i);
		ck_assert_uint_eq(engine_state(&e, dependent), DTSS_TASK_BLOCKED);
		ck_assert_int_eq(engine_cause_end(&e, (dtss_task_id){ DTSS_ARRAY_TASK(id.v, i) }, DTSS_CAUSE_CANCEL),
				 0);
	}
	ck_assert_uint_eq(engine_state(&e, dependent), DTSS_TASK_LEASED);
}
END_TEST

/* S9 */
START_TEST(a_retry_keeps_the_latest_hold_state)
{
	struct dtss_task_spec spec = engine_spec("held");
	dtss_task_id held = engine_submit(&e, &spec), released;

	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, held), 0);
	spec.flags = DTSS_SPEC_HELD;
	spec.not_before_ns = e.now.wall_ns + INT64_C(3600000000000);
	released = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, released), 0);
	engine_join(&e, "w", 8, NULL);
	maybe_restart(_i);
	cancel(held);
	cancel(released);
	held = retry(held);
	released = retry(released);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, held), DTSS_TASK_HELD);
	ck_assert_uint_eq(engine_state(&e, released), DTSS_TASK_DELAYED);
}
END_TEST

Suite *suite_unit_stopping(void)
{
	Suite *s = suite_create("unit/stopping");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_loop_test(t, nothing_that_follows_a_cancelled_task_starts_before_its_attempt_ends, 0, 2);
	tcase_add_loop_test(t, a_retry_waits_for_the_lease_even_through_a_cancelled_retry, 0, 2);
	tcase_add_loop_test(t, a_cancelled_array_has_stopped_when_all_its_indices_have, 0, 2);
	tcase_add_loop_test(t, a_retry_keeps_the_latest_hold_state, 0, 2);
	suite_add_tcase(s, t);
	return s;
}
