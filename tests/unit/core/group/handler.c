/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/persist/snapshot.h"
#include "support/fixture/engine.h"

/* Failure handlers: tasks with on_failure. */

Suite *suite_unit_handler(void);

static dtss_task_id work, cleanup, handler;

static struct dtss_task_spec member(const char *name, int is_final, int on_failure)
{
	static const struct dtss_pair label = { "group", "g" };
	struct dtss_task_spec spec = engine_spec(name);

	spec.labels = &label;
	spec.label_count = 1;
	spec.after_group = is_final ? "g" : NULL;
	spec.on_failure = (uint64_t)on_failure;
	spec.allow = is_final && !on_failure ? DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED) : 0; /* as for any:g */
	return spec;
}

/* The handler has the highest ID, so the order of IDs cannot explain why it goes first. */
static void setup(void)
{
	const struct dtss_task_spec specs[] = { member("work", 0, 0), member("cleanup", 1, 0),
						member("handler", 1, 1) };
	dtss_task_id ids[3];

	engine_open(&e, NULL);
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 3, ids, NULL), 0);
	work = ids[0];
	cleanup = ids[1];
	handler = ids[2];
	engine_pump(&e);
}

static void expect(dtss_task_id id, uint32_t state)
{
	engine_pump(&e);
	ck_assert_str_eq(dtss_task_state_name(e.tasks[id.v].state), dtss_task_state_name(state));
}

static struct dtss_group group(void)
{
	struct dtss_group g;

	ck_assert_int_eq(group_get(e.s, "g", &g), 0);
	return g;
}

START_TEST(a_failure_runs_the_handler_before_other_final_tasks)
{
	engine_join(&e, "new", 4, DTSS_TAG_RELEASE_3);
	engine_exit(&e, work, 1);
	expect(handler, DTSS_TASK_LEASED);
	expect(cleanup, DTSS_TASK_BLOCKED);
	engine_exit(&e, handler, 0);
	expect(cleanup, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(success_skips_the_handler_and_does_not_count_it)
{
	engine_join(&e, "new", 4, DTSS_TAG_RELEASE_3);
	engine_exit(&e, work, 0);
	expect(handler, DTSS_TASK_SKIPPED);
	engine_exit(&e, cleanup, 0);
	engine_restart(&e);
	ck_assert(group().ended);
	ck_assert_uint_eq(group().tasks[DTSS_TASK_SUCCEEDED], 2);
	ck_assert_uint_eq(group().tasks[0], 2);
}
END_TEST

START_TEST(a_cancellation_is_not_a_failure)
{
	ck_assert_int_ge(dtss_sched_cancel(e.s, e.now, work, NULL), 0);
	expect(handler, DTSS_TASK_SKIPPED);
	expect(cleanup, DTSS_TASK_READY);
}
END_TEST

START_TEST(a_restart_before_the_decision_changes_nothing)
{
	engine_restart(&e);
	expect(handler, DTSS_TASK_BLOCKED);
	ck_assert_int_ge(dtss_sched_cancel(e.s, e.now, work, NULL), 0);
	engine_store(&e);
	engine_restart(&e);
	expect(handler, DTSS_TASK_SKIPPED);
	expect(cleanup, DTSS_TASK_READY);
}
END_TEST

START_TEST(a_held_handler_is_decided_when_it_is_released)
{
	engine_join(&e, "new", 4, DTSS_TAG_RELEASE_3);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, handler), 0);
	engine_exit(&e, work, 0);
	expect(cleanup, DTSS_TASK_BLOCKED);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, handler), 0);
	expect(handler, DTSS_TASK_SKIPPED);
	expect(cleanup, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(an_older_agent_is_not_given_a_handler)
{
	engine_join(&e, "old", 4, DTSS_TAG_RELEASE_2);
	engine_exit(&e, work, 1);
	expect(handler, DTSS_TASK_READY);
	engine_join(&e, "new", 4, DTSS_TAG_RELEASE_3);
	ck_assert_str_eq(engine_holder(&e, handler)->name, "new");
}
END_TEST

START_TEST(a_handler_waits_for_its_own_group_and_nothing_else)
{
	struct dtss_task_spec specs[] = { member("a", 0, 1), member("b", 1, 1), member("c", 1, 1), member("d", 1, 1) };
	dtss_task_id id;

	specs[1].label_count = 0;
	specs[2].awaits = "signal";
	specs[3].start_deadline_ms = 1;
	for (size_t i = 0; i < sizeof specs / sizeof specs[0]; i++)
		ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[i], &id), DTSS_E_INVALID);
}
END_TEST

START_TEST(a_snapshot_with_only_final_tasks_is_restored)
{
	struct dtss_sched *copy;

	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, handler), 0);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, work, &(int){ 0 }), 0);
	engine_pump(&e);
	copy = engine_copy(&e, e.s);
	ck_assert_uint_eq(dtss_sched_digest_all(copy), dtss_sched_digest_all(e.s));
	dtss_sched_destroy(copy);
}
END_TEST

Suite *suite_unit_handler(void)
{
	Suite *s = suite_create("unit/handler");
	TCase *tcase = tcase_create("handler");

	tcase_add_checked_fixture(tcase, setup, engine_teardown);
	tcase_add_test(tcase, a_failure_runs_the_handler_before_other_final_tasks);
	tcase_add_test(tcase, success_skips_the_handler_and_does_not_count_it);
	tcase_add_test(tcase, a_cancellation_is_not_a_failure);
	tcase_add_test(tcase, a_restart_before_the_decision_changes_nothing);
	tcase_add_test(tcase, a_held_handler_is_decided_when_it_is_released);
	tcase_add_test(tcase, an_older_agent_is_not_given_a_handler);
	tcase_add_test(tcase, a_handler_waits_for_its_own_group_and_nothing_else);
	tcase_add_test(tcase, a_snapshot_with_only_final_tasks_is_restored);
	suite_add_tcase(s, tcase);
	return s;
}
