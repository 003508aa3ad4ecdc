/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "core/persist/snapshot.h"
#include "support/fixture/engine.h"

Suite *suite_unit_group(void);

static const struct dtss_pair in_night = { "group", "night" };

static struct dtss_task_spec member(const char *name, const struct dtss_pair *group, const char *after_group)
{
	struct dtss_task_spec spec = engine_spec(name);

	spec.labels = group;
	spec.label_count = group != NULL;
	spec.after_group = after_group;
	spec.allow = after_group ? DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED) : 0; /* as for any:GROUP */
	return spec;
}

static dtss_task_id submit(const char *name, const struct dtss_pair *group, const char *after_group)
{
	struct dtss_task_spec spec = member(name, group, after_group);
	dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

static struct dtss_group get(const char *name)
{
	struct dtss_group g;

	ck_assert_int_eq(group_get(e.s, name, &g), 0);
	return g;
}

static void expect(const char *name, uint32_t state, uint64_t count, uint64_t all)
{
	struct dtss_group g = get(name);

	ck_assert_uint_eq(g.tasks[state], count);
	ck_assert_uint_eq(g.tasks[0], all);
}

static const char *refusal(void)
{
	struct dtss_problem problem;

	dtss_sched_problem(e.s, &problem);
	return problem.expected;
}

static void close_group(const char *name)
{
	ck_assert_int_eq(group_close(e.s, e.now, name), 0);
	engine_pump(&e);
}

START_TEST(nobody_waits_for_the_last_of_his_own_group)
{
	struct dtss_task_spec specs[2] = { member("last", &in_night, "night"), member("x", &in_night, NULL) };
	struct dtss_after after = { { DTSS_TASK_SIBLING }, 0, 0 };
	dtss_task_id ids[2];

	submit("a", &in_night, NULL);
	specs[1].after = &after;
	specs[1].after_count = 1;
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 2, ids, NULL), DTSS_E_INVALID);
	after.task = submit("last", &in_night, "night");
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[1], ids), DTSS_E_INVALID);
	specs[1].after_group = "night"; /* these do not wait for each other */
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[1], ids), 0);
}
END_TEST

START_TEST(tasks_are_counted_by_state)
{
	dtss_task_id a = submit("a", &in_night, NULL), b = submit("b", &in_night, NULL);

	submit("other", NULL, NULL);
	expect("night", DTSS_TASK_READY, 2, 2);
	engine_join(&e, "w", 3, NULL);
	engine_started(&e, a);
	expect("night", DTSS_TASK_RUNNING, 1, 2);
	engine_exit(&e, a, 0);
	engine_exit(&e, b, 1);
	expect("night", DTSS_TASK_SUCCEEDED, 1, 2);
	expect("night", DTSS_TASK_FAILED, 1, 2);
	ck_assert_uint_eq(get("night").ended, 0);
	close_group("night");
	ck_assert_uint_eq(get("night").ended, 1);
}
END_TEST

START_TEST(counts_survive_every_crash)
{
	dtss_task_id a = submit("a", &in_night, NULL);

	submit("b", &in_night, NULL);
	engine_restart(&e);
	expect("night", DTSS_TASK_READY, 2, 2);
	engine_join(&e, "w", 1, NULL);
	engine_exit(&e, a, 1);
	engine_restart(&e);
	expect("night", DTSS_TASK_FAILED, 1, 2);
	engine_takeover(&e);
	expect("night", DTSS_TASK_FAILED, 1, 2);
}
END_TEST

START_TEST(who_waits_for_a_group_runs_when_it_has_ended)
{
	dtss_task_id a = submit("a", &in_night, NULL), after = submit("after", NULL, "night");

	engine_join(&e, "w", 3, NULL);
	engine_exit(&e, a, 1);
	ck_assert_uint_eq(engine_state(&e, after), DTSS_TASK_BLOCKED);
	ck_assert_str_eq(engine_text(&e, after), "waits until group \"night\" is closed (see dtss group close)");
	engine_restart(&e);
	close_group("night");
	engine_beat(&e, &e.agents[0]);
	ck_assert_uint_eq(engine_state(&e, after), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(the_last_of_a_group_waits_for_all_others_and_closes_it)
{
	dtss_task_id a = submit("a", &in_night, NULL), b = submit("b", &in_night, NULL);
	dtss_task_id last = submit("last", &in_night, "night"), second = submit("second", &in_night, "night");
	dtss_task_id after = submit("after", NULL, "night"), more;

	ck_assert_uint_eq(get("night").closed, 1);
	more = submit("more", &in_night, NULL); /* something in it lives */
	engine_join(&e, "w", 9, NULL);
	engine_exit(&e, a, 1);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, more, NULL), 0);
	engine_ended(&e, more, &(struct dtss_outcome){ .cause = DTSS_CAUSE_CANCEL });
	ck_assert_str_eq(engine_text(&e, last), "waits for group \"night\", which has 1 unfinished task");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, b, NULL), 0);
	engine_ended(&e, b, &(struct dtss_outcome){ .cause = DTSS_CAUSE_CANCEL });
	ck_assert_uint_eq(engine_state(&e, last), DTSS_TASK_LEASED);
	ck_assert_uint_eq(engine_state(&e, second), DTSS_TASK_BLOCKED);
	engine_restart(&e);
	engine_beat(&e, &e.agents[0]);
	engine_exit(&e, last, 0);
	ck_assert_uint_eq(engine_state(&e, after), DTSS_TASK_BLOCKED);
	engine_exit(&e, second, 0);
	ck_assert_uint_eq(engine_state(&e, after), DTSS_TASK_LEASED);
	ck_assert_uint_eq(get("night").ended, 1);
}
END_TEST

START_TEST(a_group_that_has_ended_takes_retries_alone)
{
	dtss_task_id a = submit("a", &in_night, NULL), after, again;
	struct dtss_task_spec spec = member("late", &in_night, NULL);
	struct dtss_problem problem;

	close_group("night");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, a, NULL), 0);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &after), DTSS_E_STATE);
	dtss_sched_problem(e.s, &problem);
	ck_assert_str_eq(problem.field, "group");
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, a, NULL, &again), 0);
	engine_join(&e, "w", 1, NULL);
	expect("night", DTSS_TASK_CANCELLED, 0, 1);
	after = submit("after", NULL, "night");
	ck_assert_uint_eq(engine_state(&e, after), DTSS_TASK_BLOCKED);
	engine_exit(&e, again, 0);
	expect("night", DTSS_TASK_SUCCEEDED, 1, 1);
	ck_assert_uint_eq(engine_state(&e, after), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(what_waits_for_a_group_can_be_held)
{
	dtss_task_id a = submit("a", &in_night, NULL), last = submit("last", &in_night, "night");

	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, last), 0);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, last), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, last), DTSS_TASK_BLOCKED);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, last), 0);
	engine_join(&e, "w", 1, NULL);
	engine_exit(&e, a, 0);
	ck_assert_uint_eq(engine_state(&e, last), DTSS_TASK_HELD);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, last), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, last), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_group_that_nobody_knows_is_not_waited_for)
{
	struct dtss_task_spec spec = member("after", NULL, "nihgt");
	uint64_t trace = engine_trace(&e);
	dtss_task_id id;

	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_NOT_FOUND);
	engine_no_trace(&e, trace);
	ck_assert_int_eq(group_close(e.s, e.now, "nihgt"), DTSS_E_NOT_FOUND);
}
END_TEST

/* All or nothing: the group that was made for the first goes again. */
START_TEST(a_refused_submit_makes_no_group)
{
	struct dtss_task_spec specs[2] = { member("a", &in_night, NULL), member("b", &in_night, "other") };
	uint64_t trace = engine_trace(&e);
	struct dtss_group g;
	dtss_task_id ids[2];
	uint8_t known[2];

	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 2, ids, known), DTSS_E_NOT_FOUND);
	engine_no_trace(&e, trace);
	ck_assert_int_eq(group_get(e.s, "night", &g), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(the_group_that_ended_first_is_forgotten_first)
{
	char name[16];
	struct dtss_pair group = { "group", name };
	struct dtss_group g;
	int i;

	engine_join(&e, "w", 1, NULL);
	submit("lives", &in_night, NULL);
	for (i = 0; i < DTSS_GROUPS_MAX + 1; i++) {
		struct dtss_task_spec spec;
		dtss_task_id id;

		snprintf(name, sizeof name, "g%d", i);
		spec = member("", &group, NULL);
		ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), 0);
		ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
		if (i % 2000 == 0)
			engine_store(&e);
	}
	engine_store(&e);
	ck_assert_int_eq(group_get(e.s, "g0", &g), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(group_get(e.s, "g1", &g), DTSS_E_NOT_FOUND);
	expect("g2", DTSS_TASK_CANCELLED, 1, 1);
	expect("night", DTSS_TASK_LEASED, 1, 1);
}
END_TEST

START_TEST(a_cycle_through_tasks_outside_of_the_group_is_spelt_out)
{
	struct dtss_task_spec outside = member("outside", NULL, NULL), inside = member("x", &in_night, NULL);
	struct dtss_after after = { { 0 }, 0, 0 };
	dtss_task_id first = submit("a", &in_night, NULL), id;

	outside.after = inside.after = &after;
	outside.after_count = inside.after_count = 1;
	after.task = submit("last", &in_night, "night");
	after.task = engine_submit(&e, &outside);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &inside, &id), DTSS_E_INVALID);
	ck_assert_str_eq(refusal(), "no cycle, found x -> group \"night\" -> task 2 -> task 3 -> x");
	expect("night", DTSS_TASK_BLOCKED, 1, 2);
	after.task = first;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &inside, &id), 0);
}
END_TEST

START_TEST(two_groups_cannot_wait_for_each_other)
{
	static const struct dtss_pair in_day = { "group", "day" };
	struct dtss_task_spec specs[2] = { member("b", &in_day, "night"), member("c", &in_night, "day") };
	dtss_task_id ids[2];

	submit("a", &in_night, NULL);
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 2, ids, NULL), DTSS_E_INVALID);
	ck_assert_str_eq(refusal(), "no cycle, found b -> group \"day\" -> c -> group \"night\" -> b");
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[0], ids), 0);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[1], ids), DTSS_E_INVALID);
	specs[1] = member("b", &in_night, NULL);
	specs[1].singleton = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[1], ids), DTSS_E_INVALID);
}
END_TEST

START_TEST(a_singleton_waits_for_every_older_task_of_its_name_in_a_cycle_too)
{
	struct dtss_task_spec specs[3] = { member("b", NULL, "night"), member("b", NULL, NULL),
					   member("b", &in_night, NULL) };
	dtss_task_id ids[3];

	submit("a", &in_night, NULL);
	specs[2].singleton = 1;
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 3, ids, NULL), DTSS_E_INVALID);
	specs[0].singleton = specs[1].singleton = 1;
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 3, ids, NULL), DTSS_E_INVALID);
	ck_assert_str_eq(refusal(), "no cycle, found b -> b -> b -> group \"night\" -> b");
	specs[0].queue = "other";
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 3, ids, NULL), 0);
	submit("b", NULL, "night");
	submit("b", NULL, NULL);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &specs[2], ids), DTSS_E_INVALID);
	ck_assert_str_eq(refusal(), "no cycle, found b -> group \"night\" -> task 5 -> b");
}
END_TEST

START_TEST(a_retry_that_would_close_a_cycle_is_refused)
{
	struct dtss_task_spec spec = member("b", &in_night, NULL);
	dtss_task_id first, waiter, again;

	spec.singleton = 1;
	first = engine_submit(&e, &spec);
	waiter = submit("b", NULL, "night");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, first, NULL), 0);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, first, &spec, &again), DTSS_E_INVALID);
	ck_assert_str_eq(refusal(), "no cycle, found b -> group \"night\" -> task 2 -> b");
	expect("night", DTSS_TASK_CANCELLED, 1, 1);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, waiter, NULL), 0);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, first, &spec, &again), 0);
	ck_assert_uint_eq(again.v, 3);
}
END_TEST

/* Both groups end at once. The first one skips the outside dependency, whose dependents are not resolved until the next tick. */
START_TEST(a_failure_outside_counts_although_the_group_skips_the_task_first)
{
	static const struct dtss_pair in_day = { "group", "day" };
	struct dtss_task_spec outside = member("outside", NULL, "day"), last = member("last", &in_night, "night");
	dtss_task_id day = submit("a", &in_day, NULL), night = submit("b", &in_night, NULL);
	struct dtss_after after = { { 0 }, 0, 0 };
	struct group_state state;

	outside.allow = last.allow = 0;
	after.task = engine_submit(&e, &outside);
	last.after = &after;
	last.after_count = 1;
	engine_submit(&e, &last);
	close_group("day");

	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, day, NULL), 0);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, night, NULL), 0);
	ck_assert_int_eq(dtss_sched_tick(e.s, e.now), 0);
	engine_pump(&e);
	expect("night", DTSS_TASK_SKIPPED, 1, 2);
	ck_assert_int_eq(group_state_get(e.s, "night", &state), 0);
	ck_assert_uint_eq(state.unmet, 1);
}
END_TEST

Suite *suite_unit_group(void)
{
	Suite *s = suite_create("unit/group");
	TCase *tcase = tcase_create("group");

	tcase_add_checked_fixture(tcase, engine_setup, engine_teardown);
	tcase_add_test(tcase, nobody_waits_for_the_last_of_his_own_group);
	tcase_add_test(tcase, tasks_are_counted_by_state);
	tcase_add_test(tcase, counts_survive_every_crash);
	tcase_add_test(tcase, who_waits_for_a_group_runs_when_it_has_ended);
	tcase_add_test(tcase, the_last_of_a_group_waits_for_all_others_and_closes_it);
	tcase_add_test(tcase, a_group_that_has_ended_takes_retries_alone);
	tcase_add_test(tcase, what_waits_for_a_group_can_be_held);
	tcase_add_test(tcase, a_group_that_nobody_knows_is_not_waited_for);
	tcase_add_test(tcase, a_refused_submit_makes_no_group);
	tcase_add_test(tcase, the_group_that_ended_first_is_forgotten_first);
	tcase_add_test(tcase, a_cycle_through_tasks_outside_of_the_group_is_spelt_out);
	tcase_add_test(tcase, two_groups_cannot_wait_for_each_other);
	tcase_add_test(tcase, a_singleton_waits_for_every_older_task_of_its_name_in_a_cycle_too);
	tcase_add_test(tcase, a_retry_that_would_close_a_cycle_is_refused);
	tcase_add_test(tcase, a_failure_outside_counts_although_the_group_skips_the_task_first);
	suite_add_tcase(s, tcase);
	return s;
}
