/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

/* S21: fair share between the tenants of a queue. */
Suite *suite_unit_fair_key(void);

/* Ends the task that was assigned last, and returns the one that gets its slot. */
static uint64_t next(void)
{
	ck_assert_int_eq(engine_exit(&e, engine_newest(&e), 0), 0);
	return engine_newest(&e).v;
}

static void backlog(struct engine_job job, int count)
{
	while (count-- > 0)
		engine_job(&e, job);
}

START_TEST(the_tenant_with_the_fewest_running_tasks_is_next)
{
	dtss_task_id first, b1, b2, b3;

	engine_join(&e, "w", 4, NULL);
	first = JOB(&e, .fair_key = "a");
	backlog((struct engine_job){ .fair_key = "a" }, 9);
	b1 = JOB(&e, .fair_key = "b");
	b2 = JOB(&e, .fair_key = "b");
	b3 = JOB(&e, .fair_key = "b");
	engine_change(&e, _i);
	engine_exit(&e, first, 0);
	ck_assert_uint_eq(engine_newest(&e).v, b1.v);
	engine_exit(&e, (dtss_task_id){ first.v + 1 }, 0);
	ck_assert_uint_eq(engine_newest(&e).v, b2.v);
	engine_exit(&e, (dtss_task_id){ first.v + 2 }, 0);
	ck_assert_uint_eq(engine_newest(&e).v, first.v + 4);
	ck_assert_uint_eq(engine_state(&e, b3), DTSS_TASK_READY);
}
END_TEST

START_TEST(ties_rotate_and_tasks_without_a_key_are_one_tenant)
{
	static const uint64_t order[] = { 4, 7, 2, 5, 8, 3, 6, 9 };

	engine_join(&e, "w", 1, NULL);
	backlog((struct engine_job){ .fair_key = "a" }, 3);
	backlog((struct engine_job){ .fair_key = NULL }, 3);
	backlog((struct engine_job){ .fair_key = "c" }, 3);
	for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
		engine_change(&e, _i);
		ck_assert_uint_eq(next(), order[i]);
	}
}
END_TEST

START_TEST(a_stream_of_new_tenants_does_not_starve_a_backlog)
{
	int served = 0;

	engine_join(&e, "w", 1, NULL);
	backlog((struct engine_job){ .fair_key = "old" }, 20);
	for (int i = 0; i < 12; i++) {
		char key[16];

		(void)snprintf(key, sizeof key, "new%d", i);
		JOB(&e, .fair_key = key);
		served += next() <= 20;
	}
	ck_assert_int_ge(served, 3);
}
END_TEST

START_TEST(priority_comes_before_fairness)
{
	dtss_task_id urgent, other;

	engine_join(&e, "w", 2, NULL);
	backlog((struct engine_job){ .fair_key = "a" }, 2);
	other = JOB(&e, .fair_key = "b");
	urgent = JOB(&e, .fair_key = "a", .priority = 1);
	ck_assert_uint_eq(next(), urgent.v);
	ck_assert_uint_eq(next(), other.v);
}
END_TEST

START_TEST(tenants_compete_across_requirements_and_one_that_fits_nowhere_blocks_nobody)
{
	dtss_task_id nowhere, tagged;

	engine_join(&e, "w", 2, "x");
	backlog((struct engine_job){ .fair_key = "a" }, 4);
	nowhere = JOB(&e, .fair_key = "b", .tag = "missing");
	tagged = JOB(&e, .fair_key = "c", .tag = "x");
	ck_assert_uint_eq(next(), tagged.v);
	ck_assert_uint_eq(next(), 3);
	ck_assert_uint_eq(engine_state(&e, nowhere), DTSS_TASK_READY);
}
END_TEST

START_TEST(fair_keys_do_not_change_the_order_of_unweighted_queues)
{
	dtss_task_id older, a, later, b;

	engine_join(&e, "w", 2, NULL);
	backlog((struct engine_job){ .queue = "keyed", .fair_key = "a" }, 2);
	older = JOB(&e, .queue = "plain");
	a = JOB(&e, .queue = "keyed", .fair_key = "a");
	later = JOB(&e, .queue = "plain");
	b = JOB(&e, .queue = "keyed", .fair_key = "b");
	ck_assert_uint_eq(next(), older.v);
	ck_assert_uint_eq(next(), b.v); /* It takes the turn that the oldest task of its queue has earned. */
	ck_assert_uint_eq(next(), a.v);
	ck_assert_uint_eq(next(), later.v);
}
END_TEST

START_TEST(an_array_does_not_hold_up_another_tenant)
{
	struct dtss_task_spec spec = engine_spec("sweep");
	dtss_task_id other;

	engine_join(&e, "w", 2, NULL);
	spec.array = "1-1000";
	spec.fair_key = "a";
	engine_submit(&e, &spec);
	engine_pump(&e);
	other = JOB(&e, .fair_key = "b");
	ck_assert_ptr_null(strstr(engine_text(&e, other), "--priority"));
	ck_assert_uint_eq(next(), other.v);
}
END_TEST

enum ending { SUCCEEDS, FAILS, RELEASED, CANCELLED, UNLISTED, REBORN, CANCELLED_AND_REBORN, ENDINGS };

static void end_attempt(dtss_task_id id, struct engine_agent *a, int how)
{
	int stopping;

	if (how == CANCELLED || how == CANCELLED_AND_REBORN)
		ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, &stopping), 0);
	engine_pump(&e);
	if (how == SUCCEEDS || how == FAILS)
		engine_exit(&e, id, how == FAILS);
	else if (how == RELEASED || how == CANCELLED)
		engine_cause_end(&e, id, how == RELEASED ? DTSS_CAUSE_RELEASED : DTSS_CAUSE_CANCEL);
	else if (how == UNLISTED)
		engine_forget(&e, id);
	else
		engine_reborn(a);
	ck_assert_int_eq(engine_beat(&e, a), 0);
}

/* kueue#12539: a charge that outlives its attempt would put the tenant behind its rivals for ever. */
START_TEST(no_way_of_ending_an_attempt_leaks_a_charge)
{
	struct engine_agent *a = engine_join(&e, "first", 1, "first");
	dtss_task_id charged = JOB(&e, .fair_key = "a", .tag = "first", .attempts = 2), waiting;

	waiting = JOB(&e, .fair_key = "a", .tag = "second");
	engine_join(&e, "second", 0, "second");
	JOB(&e, .fair_key = "b", .tag = "second");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, waiting), "fair key \"a\" (1 running)"));
	a->flags = DTSS_HEARTBEAT_STOPPING; /* The task must not start again. */
	ck_assert_int_eq(engine_beat(&e, a), 0);
	engine_change(&e, _i / ENDINGS);
	end_attempt(charged, a, _i % ENDINGS);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, waiting), "fair key \"a\" (0 running)"));
}
END_TEST

START_TEST(a_stopping_attempt_is_still_charged)
{
	dtss_task_id cancelled, other;
	int stopping;

	engine_join(&e, "w", 2, NULL);
	cancelled = JOB(&e, .fair_key = "a");
	JOB(&e, .fair_key = "b");
	JOB(&e, .fair_key = "a");
	other = JOB(&e, .fair_key = "b");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, cancelled, &stopping), 0);
	ck_assert_uint_eq(next(), other.v);
}
END_TEST

START_TEST(why_names_the_tenant_that_is_next)
{
	dtss_task_id a, b, behind;

	engine_join(&e, "w", 1, NULL);
	JOB(&e, .fair_key = "a");
	a = JOB(&e, .fair_key = "a");
	ck_assert_ptr_null(strstr(engine_text(&e, a), "fair"));
	b = JOB(&e, .fair_key = "b");
	behind = JOB(&e, .fair_key = "b");
	ck_assert_str_eq(engine_text(&e, a),
			 "all matching workers are busy: \"w\" has no free slot (it has 1); wait, or add a worker; "
			 "fair share favors fair key \"b\" (0 running) over fair key \"a\" (1 running)");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, b), "favors fair key \"b\" (0 running), and this task is next"));
	ck_assert_ptr_nonnull(strstr(engine_text(&e, behind), "; other tasks with the same fair key go first"));
}
END_TEST

START_TEST(why_does_not_name_the_tenant_of_another_owner)
{
	dtss_task_id mine;

	engine_join(&e, "w", 1, NULL);
	JOB(&e, .fair_key = "a", .owner = "alice");
	mine = JOB(&e, .fair_key = "a", .owner = "alice");
	JOB(&e, .fair_key = "b", .owner = "bob");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, mine), "favors another tenant over fair key \"a\""));
	JOB(&e, .fair_key = "b", .owner = "bob", .priority = 1);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, mine), "; tasks with a higher priority go first"));
}
END_TEST

/* S25: engine_close() finds leaks. */
START_TEST(a_failed_allocation_leaves_nothing_behind)
{
	static const char *const prefer = "ssd", *const avoid = "spot";
	struct dtss_task_spec spec = engine_spec("job");
	dtss_task_id id;
	int error;

	engine_join(&e, "w", 1, NULL);
	spec.fair_key = "a";
	spec.prefer_tags = &prefer;
	spec.avoid_tags = &avoid;
	spec.prefer_tag_count = spec.avoid_tag_count = 1;
	e.mem.fail_at = e.mem.count + (size_t)_i;
	error = dtss_sched_submit(e.s, e.now, &spec, &id);
	if (error == DTSS_E_NOMEM)
		error = dtss_sched_submit(e.s, e.now, &spec, &id);
	ck_assert_int_eq(error, 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
}
END_TEST

Suite *suite_unit_fair_key(void)
{
	Suite *s = suite_create("unit_fair_key");
	TCase *c = tcase_create("fair_key");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, the_tenant_with_the_fewest_running_tasks_is_next, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, ties_rotate_and_tasks_without_a_key_are_one_tenant, ENGINE_SAME, ENGINE_RESTORED + 1);
	tcase_add_test(c, a_stream_of_new_tenants_does_not_starve_a_backlog);
	tcase_add_test(c, priority_comes_before_fairness);
	tcase_add_test(c, tenants_compete_across_requirements_and_one_that_fits_nowhere_blocks_nobody);
	tcase_add_test(c, fair_keys_do_not_change_the_order_of_unweighted_queues);
	tcase_add_test(c, an_array_does_not_hold_up_another_tenant);
	tcase_add_loop_test(c, no_way_of_ending_an_attempt_leaks_a_charge, 0, ENDINGS * ENGINE_CHANGES);
	tcase_add_test(c, a_stopping_attempt_is_still_charged);
	tcase_add_test(c, why_names_the_tenant_that_is_next);
	tcase_add_test(c, why_does_not_name_the_tenant_of_another_owner);
	tcase_add_loop_test(c, a_failed_allocation_leaves_nothing_behind, 1, 32);
	suite_add_tcase(s, c);
	return s;
}
