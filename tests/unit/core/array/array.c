/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "codec/indices.h"
#include "core/deps/retry.h"
#include "support/fixture/engine.h"

Suite *suite_unit_array(void);

static dtss_task_id array(const char *indices, uint64_t max_active, uint64_t max_failed)
{
	struct dtss_task_spec spec = engine_spec("each");

	spec.array = indices;
	spec.max_active = max_active;
	spec.max_failed = max_failed;
	return engine_submit(&e, &spec);
}

static dtss_task_id index_of(dtss_task_id id, uint64_t index)
{
	return (dtss_task_id){ DTSS_ARRAY_TASK(id.v, index) };
}

static struct record_array far(dtss_task_id id)
{
	struct record_links links;

	ck_assert(retry_links(e.s, id, &links));
	return links.array;
}

static void exits(dtss_task_id id, uint64_t index, int32_t code)
{
	ck_assert_int_eq(engine_exit(&e, index_of(id, index), code), 0);
}

START_TEST(indices_are_read_as_people_write_them)
{
	ck_assert_uint_eq(indices_count("0"), 1);
	ck_assert_uint_eq(indices_count("1-1000000"), 1000000);
	ck_assert_uint_eq(indices_count("0-99:10"), 10);
	ck_assert_uint_eq(indices_count("1,5,9-12,20-29:3"), 10);
	ck_assert_uint_eq(indices_from("0-99:10", 0), 0);
	ck_assert_uint_eq(indices_from("0-99:10", 1), 10);
	ck_assert_uint_eq(indices_from("0-99:10", 90), 90);
	ck_assert_uint_eq(indices_from("0-99:10", 91), INDICES_END);
	ck_assert_uint_eq(indices_from("1,5,9-12", 6), 9);
	ck_assert_uint_eq(indices_last("0-99:10"), 90);
	ck_assert_uint_eq(indices_last("1,5,9-12"), 12);
}
END_TEST

START_TEST(what_is_none_is_refused_and_leaves_no_trace)
{
	static const char *const bad[] = { "x",
					   "1-",
					   "-1",
					   "5-1",
					   "1,1",
					   "3,2",
					   "1-5,5",
					   "1-5:0",
					   "1,",
					   ",1",
					   "1 2",
					   "10000000",
					   "99999999999999999999",
					   "1-3%2" };
	struct dtss_task_spec spec = engine_spec("each");
	uint64_t digest = dtss_sched_digest_all(e.s);
	struct dtss_problem problem;
	dtss_task_id id;
	size_t i;

	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		spec.array = bad[i];
		ck_assert_msg(dtss_sched_submit(e.s, e.now, &spec, &id) == DTSS_E_INVALID, "%s", bad[i]);
		dtss_sched_problem(e.s, &problem);
		ck_assert_str_eq(problem.field, "array");
	}
	spec.array = NULL;
	spec.max_active = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_INVALID);
	spec.max_active = 0;
	spec.array = "7";
	spec.array_of = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_INVALID);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
}
END_TEST

/* S35 */
START_TEST(each_index_is_a_task_of_its_own_and_the_array_ends_with_the_last)
{
	dtss_task_id id = array("2-6:2", 0, 0), other = engine_task(&e, "other");
	struct dtss_task_view v;

	ck_assert_uint_eq(other.v, id.v + 8);
	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	v = engine_view(&e, index_of(id, 4));
	ck_assert_str_eq(v.spec->name, "each");
	ck_assert_str_eq(v.spec->array, "4");
	ck_assert_uint_eq(v.spec->array_of, id.v);
	ck_assert_uint_eq(v.spec->env_count, 5);
	ck_assert_str_eq(v.spec->env[0].name, "DTSS_ARRAY_COUNT");
	ck_assert_str_eq(v.spec->env[0].value, "3");
	ck_assert_str_eq(v.spec->env[1].name, "DTSS_ARRAY_INDEX");
	ck_assert_str_eq(v.spec->env[1].value, "4");
	ck_assert_str_eq(v.spec->env[2].value, "6");
	ck_assert_str_eq(v.spec->env[3].value, "2");
	ck_assert_str_eq(v.spec->labels[0].name, DTSS_LABEL_ARRAY);
	exits(id, 2, 0);
	exits(id, 6, 0);
	ck_assert_uint_eq(far(id).succeeded, 2);
	exits(id, 4, 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(no_more_are_there_than_may_be_active)
{
	dtss_task_id id = array("1-100", 3, 0);
	uint64_t i;

	engine_join(&e, "w", 50, NULL);
	for (i = 1; i <= 100; i++) {
		struct dtss_stats stats = { .size = sizeof stats };

		engine_pass(&e, 10);
		dtss_sched_stats(e.s, &stats);
		ck_assert_uint_eq(stats.live[DTSS_TASK_LEASED], i < 98 ? 3 : 101 - i);
		exits(id, i, 0);
		if (i % 10 == 5)
			engine_restart(&e);
		if (i % 10 == 5)
			engine_beat(&e, &e.agents[0]);
	}
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(a_million_indices_cost_as_much_as_some_hundred)
{
	size_t before = e.mem.bytes;
	dtss_task_id id = array("1-1000000", 0, 0);

	engine_pass(&e, 1000);
	ck_assert_uint_lt(far(id).begun, 1000);
	ck_assert_uint_lt(e.mem.bytes - before, 2000000);
	ck_assert_uint_eq(engine_task(&e, "other").v, id.v + 1000002);
}
END_TEST

START_TEST(after_too_many_failures_the_rest_does_not_begin)
{
	dtss_task_id id = array("0-9", 2, 2), child = engine_after(&e, "child", id);

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	exits(id, 0, 1);
	exits(id, 1, 0);
	exits(id, 2, 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	ck_assert_str_eq(engine_text(&e, id),
			 "array of 10 indices: 1 succeeded, 2 failed, 1 waiting or running, 6 not started yet; "
			 "max_failed is reached, so no more will start");
	exits(id, 3, 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_state(&e, child), DTSS_TASK_SKIPPED);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 4)), 0);
}
END_TEST

START_TEST(who_cancels_it_cancels_what_has_begun_and_nothing_more_begins)
{
	dtss_task_id id = array("0-999", 0, 0);

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	ck_assert_uint_gt(far(id).begun, 8);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_batch(&e);
	engine_stored(&e);
	engine_restart(&e); /* in the middle of it */
	engine_beat(&e, &e.agents[0]);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 0)), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 100)), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 999)), 0);
	for (uint64_t i = 0; i < 8; i++)
		ck_assert_int_eq(engine_cause_end(&e, index_of(id, i), DTSS_CAUSE_CANCEL), 0);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(while_it_is_held_no_further_index_begins)
{
	dtss_task_id id = array("0-9", 1, 0);

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, id), 0);
	exits(id, 0, 0);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_HELD);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 1)), 0);
	engine_takeover(&e);
	engine_beat(&e, &e.agents[0]);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, id), 0);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 1)), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_retry_of_one_index_takes_its_place)
{
	dtss_task_id id = array("0-1", 0, 0), retry;

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	exits(id, 0, 1);
	ck_assert_uint_eq(far(id).failed, 1);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, index_of(id, 0), NULL, &retry),
			 0); /* who may follow must know of it */
	engine_pass(&e, 100);
	exits(id, 1, 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	ck_assert_int_eq(engine_exit(&e, retry, 0), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(it_waits_as_other_tasks_do)
{
	struct dtss_task_spec spec = engine_spec("each");
	dtss_task_id parent = engine_task(&e, "parent"), id;
	struct dtss_after after = { parent, 0, 0 };

	spec.array = "0-3";
	spec.after = &after;
	spec.after_count = 1;
	spec.not_before_ns = e.now.wall_ns + 60 * INT64_C(1000000000);
	id = engine_submit(&e, &spec);
	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_BLOCKED);
	ck_assert_int_eq(engine_exit(&e, parent, 0), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_DELAYED);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 0)), 0);
	engine_pass(&e, 61000);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_state(&e, index_of(id, 3)), DTSS_TASK_LEASED);
}
END_TEST

static dtss_task_id follower(const char *indices, dtss_task_id lead)
{
	static const uint8_t each = DTSS_AFTER_EACH;
	struct dtss_after after = { lead, 0, 0 };
	struct dtss_task_spec spec = engine_spec("behind");

	spec.array = indices;
	spec.after = &after;
	spec.after_count = 1;
	spec.after_when = &each;
	return engine_submit(&e, &spec);
}

START_TEST(each_index_follows_that_of_another_array)
{
	dtss_task_id id = array("0-4", 2, 0), b = follower("0-6", id);

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, b), DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_state(&e, index_of(b, 0)), DTSS_TASK_BLOCKED);
	ck_assert_uint_eq(engine_state(&e, index_of(b, 2)), 0);
	exits(id, 1, 0);
	ck_assert_uint_eq(engine_state(&e, index_of(b, 1)), DTSS_TASK_LEASED);
	exits(id, 0, 1);
	ck_assert_uint_eq(engine_state(&e, index_of(b, 0)), DTSS_TASK_SKIPPED);
	engine_restart(&e);
	engine_beat(&e, &e.agents[0]);
	exits(id, 2, 0);
	exits(id, 3, 0);
	exits(id, 4, 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_state(&e, index_of(b, 6)), DTSS_TASK_LEASED); /* whom nobody goes before */
	exits(b, 1, 0);
	exits(b, 2, 0);
	exits(b, 3, 0);
	exits(b, 4, 0);
	exits(b, 5, 0);
	ck_assert_uint_eq(far(b).skipped, 1);
	exits(b, 6, 0);
	ck_assert_uint_eq(engine_state(&e, b), DTSS_TASK_FAILED);
}
END_TEST

START_TEST(a_retry_that_is_skipped_at_once_is_counted_once)
{
	dtss_task_id id = array("0-1", 0, 0), b = follower("0-1", id), retry;

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	exits(id, 0, 1);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, index_of(b, 0), NULL, &retry), 0);
	ck_assert_uint_eq(far(b).skipped, 1);
}
END_TEST

/* It is slow, so what became of the other one's indices must be known for long. */
START_TEST(a_task_that_waits_for_its_start_does_not_wait_for_its_end)
{
	static const uint8_t started = DTSS_AFTER_STARTED;
	const struct dtss_after after = { array("1-2", 0, 0), 0, 0 };
	struct dtss_task_spec spec = engine_spec("monitor");
	dtss_task_id id;

	spec.after = &after;
	spec.after_when = &started;
	spec.after_count = 1;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, after.task), DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
}
END_TEST

START_TEST(a_slow_follower_still_knows_what_failed)
{
	dtss_task_id id = array("0-9", 0, 0), b;
	struct dtss_task_view v;
	uint64_t i;

	engine_join(&e, "w", 20, NULL);
	b = follower("0-9", id);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, b), 0);
	engine_pass(&e, 100);
	for (i = 0; i < 10; i++)
		exits(id, i, i % 3 == 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
	engine_takeover(&e);
	engine_beat(&e, &e.agents[0]);
	ck_assert_int_eq(dtss_sched_task_get(e.s, index_of(id, 4), &v), 0);
	ck_assert_int_eq(dtss_sched_task_get(e.s, index_of(id, 5), &v), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, b), 0);
	engine_pass(&e, 100);
	for (i = 0; i < 10; i++)
		ck_assert_uint_eq(engine_state(&e, index_of(b, i)), i % 3 == 1 ? DTSS_TASK_SKIPPED : DTSS_TASK_LEASED);
	ck_assert_int_eq(dtss_sched_task_get(e.s, index_of(id, 4), &v),
			 DTSS_E_NOT_FOUND); /* nobody needs it any more */
	ck_assert_int_eq(dtss_sched_task_get(e.s, id, &v), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(an_array_that_never_began_an_index_skips_that_of_its_follower)
{
	dtss_task_id id = array("0-5", 1, 1), b = follower("0-5", id);
	uint8_t each = DTSS_AFTER_EACH;
	struct dtss_after after = { engine_task(&e, "plain"), 0, 0 };
	struct dtss_task_spec spec = engine_spec("x");

	engine_join(&e, "w", 8, NULL);
	engine_pass(&e, 100);
	exits(id, 0, 1);
	engine_pass(&e, 100);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_state(&e, b), DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_state(&e, index_of(b, 5)), DTSS_TASK_SKIPPED);
	spec.after = &after;
	spec.after_count = 1;
	spec.after_when = &each;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_INVALID);
	spec.array = "0";
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_array(void)
{
	Suite *s = suite_create("unit/array");
	TCase *t = tcase_create("array");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_test(t, indices_are_read_as_people_write_them);
	tcase_add_test(t, what_is_none_is_refused_and_leaves_no_trace);
	tcase_add_test(t, each_index_is_a_task_of_its_own_and_the_array_ends_with_the_last);
	tcase_add_test(t, no_more_are_there_than_may_be_active);
	tcase_add_test(t, a_million_indices_cost_as_much_as_some_hundred);
	tcase_add_test(t, after_too_many_failures_the_rest_does_not_begin);
	tcase_add_test(t, who_cancels_it_cancels_what_has_begun_and_nothing_more_begins);
	tcase_add_test(t, while_it_is_held_no_further_index_begins);
	tcase_add_test(t, a_retry_of_one_index_takes_its_place);
	tcase_add_test(t, it_waits_as_other_tasks_do);
	tcase_add_test(t, each_index_follows_that_of_another_array);
	tcase_add_test(t, a_retry_that_is_skipped_at_once_is_counted_once);
	tcase_add_test(t, a_task_that_waits_for_its_start_does_not_wait_for_its_end);
	tcase_add_test(t, a_slow_follower_still_knows_what_failed);
	tcase_add_test(t, an_array_that_never_began_an_index_skips_that_of_its_follower);
	suite_add_tcase(s, t);
	return s;
}
