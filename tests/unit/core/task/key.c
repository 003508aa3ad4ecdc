/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "core/deps/retry.h"
#include "core/driver.h"
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_key(void);

#define DAY_MS UINT64_C(86400000)

static struct dtss_task_spec spec;

static void setup(void)
{
	engine_open(&e, NULL);
	spec = engine_spec("job");
	spec.key = "k";
}

static void open_with(uint32_t keys_max, uint64_t key_ttl_ms)
{
	struct dtss_config cfg = { .size = sizeof cfg };

	engine_close(&e);
	cfg.keys_max = keys_max;
	cfg.key_ttl_ms = key_ttl_ms;
	engine_open(&e, &cfg);
}

/* A task with that key, which has ended. */
static dtss_task_id finished(const char *key)
{
	dtss_task_id id;

	spec.key = key;
	id = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_pump(&e);
	return id;
}

static int again(const char *key, dtss_task_id *ret_id)
{
	spec.key = key;
	return dtss_sched_submit(e.s, e.now, &spec, ret_id);
}

/* S2: the window in which a repeated submit is safe */
START_TEST(a_key_is_remembered_a_day_after_the_end_and_then_free)
{
	dtss_task_id id = finished("k"), other;

	engine_pass(&e, DAY_MS - 1000);
	ck_assert_int_eq(again("k", &other), 1);
	ck_assert_uint_eq(other.v, id.v);
	engine_pass(&e, 1001);
	ck_assert_int_eq(again("k", &other), 0);
	ck_assert_uint_eq(other.v, id.v + 1);
	engine_pump(&e);
}
END_TEST

START_TEST(a_key_of_a_task_that_has_not_ended_is_never_forgotten)
{
	dtss_task_id id, other;

	open_with(1, 1000);
	id = engine_submit(&e, &spec);
	engine_pass(&e, 10 * DAY_MS);
	finished("a");
	finished("b");
	ck_assert_int_eq(again("k", &other), 1);
	ck_assert_uint_eq(other.v, id.v);
}
END_TEST

START_TEST(the_oldest_keys_leave_first_when_there_are_too_many)
{
	dtss_task_id a, b, c, other;

	open_with(2, 0);
	a = finished("a");
	b = finished("b");
	c = finished("c");
	ck_assert_int_eq(again("b", &other), 1);
	ck_assert_uint_eq(other.v, b.v);
	ck_assert_int_eq(again("c", &other), 1);
	ck_assert_uint_eq(other.v, c.v);
	ck_assert_int_eq(again("a", &other), 0);
	ck_assert_uint_gt(other.v, a.v);
	engine_pump(&e);
}
END_TEST

START_TEST(keys_survive_a_restart_and_keep_their_time)
{
	dtss_task_id id = finished("k"), live, other;

	live = engine_submit(&e, (spec.key = "live", &spec));
	engine_pass(&e, DAY_MS / 2);
	engine_restart(&e);
	engine_takeover(&e);
	ck_assert_int_eq(again("k", &other), 1);
	ck_assert_uint_eq(other.v, id.v);
	ck_assert_int_eq(again("live", &other), 1);
	ck_assert_uint_eq(other.v, live.v);
	engine_pass(&e, DAY_MS / 2 - 1000);
	ck_assert_int_eq(again("k", &other), 1);
	engine_pass(&e, 1001);
	ck_assert_int_eq(again("k", &other), 0);
	engine_pump(&e);
}
END_TEST

START_TEST(keys_leave_in_the_order_of_their_ends_after_a_restart_too)
{
	const char *names[] = { "d", "a", "c", "b", "e", "g", "f" };
	dtss_task_id other;
	size_t i;

	open_with(7, 0);
	for (i = 0; i < 7; i++) {
		finished(names[i]);
		engine_pass(&e, 10);
	}
	engine_restart(&e);
	finished("new");
	for (i = 1; i < 7; i++)
		ck_assert_int_eq(again(names[i], &other), 1);
	ck_assert_int_eq(again("d", &other), 0);
	engine_pump(&e);
}
END_TEST

START_TEST(a_key_may_be_forgotten_used_and_ended_again_in_one_batch)
{
	dtss_task_id first, second, third;

	open_with(1, 0);
	first = finished("k");
	spec.key = "other";
	second = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, second, NULL), 0);
	ck_assert_int_eq(dtss_sched_tick(e.s, e.now), 0); /* "k" is forgotten */
	spec.key = "k";
	third = engine_submit(&e, &spec);
	ck_assert_uint_gt(third.v, first.v);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, third, NULL), 0);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_int_eq(again("k", &second), 1);
	ck_assert_uint_eq(second.v, third.v);
}
END_TEST

/* The task is still loaded, because its attempt is stopping, when its key is forgotten. */
START_TEST(a_key_may_leave_before_its_task)
{
	dtss_task_id id, other;
	int stopping;

	open_with(1, 0);
	engine_join(&e, "w", 1, NULL);
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	engine_started(&e, id);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, &stopping), 0);
	ck_assert_int_eq(stopping, 1);
	finished("other");
	ck_assert_int_eq(again("k", &other), 0);
	engine_pump(&e);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	ck_assert_int_eq(again("k", &other), 1);
	ck_assert_uint_gt(other.v, id.v);
}
END_TEST

START_TEST(a_queue_and_a_key_do_not_run_together)
{
	dtss_task_id a, b;

	spec.queue = "ab";
	spec.key = "c";
	a = engine_submit(&e, &spec);
	spec.queue = "a";
	spec.key = "bc";
	b = engine_submit(&e, &spec);
	ck_assert_uint_ne(a.v, b.v);
}
END_TEST

START_TEST(a_unique_key_matches_other_options_until_its_task_has_finished)
{
	dtss_task_id id, other;

	spec.flags = DTSS_SPEC_UNIQUE;
	spec.delay_ms = 1000;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	if (_i)
		engine_restart(&e);
	spec.delay_ms = 0;
	ck_assert_int_eq(again("k", &other), 1);
	ck_assert_uint_eq(other.v, id.v);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	engine_pump(&e);
	if (_i)
		engine_restart(&e);
	ck_assert_int_eq(again("k", &other), 0);
	ck_assert_uint_eq(other.v, id.v + 1);
	ck_assert_int_eq(again(NULL, &other), DTSS_E_INVALID);
	engine_pump(&e);
}
END_TEST

START_TEST(a_unique_key_is_separate_from_ordinary_keys_and_for_each_name)
{
	const dtss_task_id ordinary = finished("k");
	dtss_task_id id;

	for (int known = 0; known <= 1; known++) {
		spec.flags = DTSS_SPEC_UNIQUE;
		spec.name = "another";
		ck_assert_int_eq(again("k", &id), known);
		ck_assert_uint_eq(id.v, ordinary.v + 1);
		spec.name = "job";
		ck_assert_int_eq(again("k", &id), known);
		ck_assert_uint_eq(id.v, ordinary.v + 2);
		spec.flags = 0;
		ck_assert_int_eq(again("k", &id), 1);
		ck_assert_uint_eq(id.v, ordinary.v);
		engine_pump(&e);
		engine_restart(&e);
	}
}
END_TEST

START_TEST(the_retry_of_a_unique_task_takes_the_key_again)
{
	dtss_task_id id, retry, other;

	spec.flags = DTSS_SPEC_UNIQUE;
	id = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &retry), 0);
	engine_pump(&e);
	if (_i)
		engine_restart(&e);
	ck_assert_int_eq(again("k", &other), 1);
	ck_assert_uint_eq(other.v, retry.v);
}
END_TEST

START_TEST(a_bypassing_task_keeps_the_key_after_the_stranded_one_has_finished)
{
	const struct retry_from requested = { .follows = RETRY_FOLLOW_SKIPPED };
	const char *tag = "old";
	dtss_task_id old, fresh, id;

	engine_join(&e, "w", 1, "new");
	spec.flags = DTSS_SPEC_UNIQUE;
	spec.tags = &tag;
	spec.tag_count = 1;
	old = engine_submit(&e, &spec);
	tag = "new";
	id = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &fresh), 0);
	engine_pump(&e);
	if (_i)
		engine_takeover(&e);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, old, NULL), 0);
	ck_assert_int_eq(again("k", &id), 1);
	ck_assert_uint_eq(id.v, fresh.v);
	ck_assert(submit_has_key(e.s, &(struct dtss_task_spec){ .key = "k" })); /* Other cells ask like this. */
	ck_assert_int_eq(retry_task(e.s, e.now, old, &requested, &id), DTSS_E_STATE);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, fresh, NULL), 0);
	ck_assert_int_eq(again("k", &id), 0);
	ck_assert_int_eq(retry_task(e.s, e.now, fresh, &requested, &id), DTSS_E_STATE);
}
END_TEST

START_TEST(a_unique_task_is_bypassed_once_all_workers_have_declined_it)
{
	const struct dtss_outcome declined = { .cause = DTSS_CAUSE_RELEASED, .err = 65537 /* declined */ };
	dtss_task_id old, id;

	engine_join(&e, "a", 1, NULL);
	engine_join(&e, "b", 1, NULL);
	engine_join(&e, "python", 1, DTSS_TAG_TAKES_TAGGED); /* It never gets the task. */
	spec.flags = DTSS_SPEC_UNIQUE;
	old = engine_submit(&e, &spec);
	spec.payload = "other";
	spec.payload_len = 5;
	for (int left = 1; left >= 0; left--) {
		engine_wait(&e, old, DTSS_TASK_LEASED, 10000);
		ck_assert_int_eq(engine_ended(&e, old, &declined), 0);
		if (_i && !left)
			engine_restart(&e);
		ck_assert_int_eq(again("k", &id), left);
	}
}
END_TEST

START_TEST(a_unique_task_with_other_dependencies_runs_afterwards)
{
	struct dtss_after after[6] = { 0 };
	dtss_task_id ids[6], id;

	engine_join(&e, "w", 16, NULL);
	spec.flags = DTSS_SPEC_UNIQUE;
	for (int i = 0; i < 6; i++) {
		after[i].task = engine_task(&e, "parent");
		spec.after = &after[i];
		spec.after_count = i != 1;
		ck_assert_int_eq(again("k", &ids[i]), 0);
		engine_pump(&e);
		if (_i)
			engine_restart(&e);
		if (i < 4) /* The later tasks have no key. */
			ck_assert(again("k", &id) == 1 && id.v == ids[i].v);
	}
	ck_assert_state(&e, ids[1], "blocked");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, after[0].task, NULL), 0);
	engine_wait(&e, ids[1], DTSS_TASK_LEASED, 10000);
	ck_assert_state(&e, ids[0], "skipped");
	ck_assert_state(&e, ids[2], "blocked");
}
END_TEST

START_TEST(a_following_task_waits_only_for_its_key)
{
	dtss_task_id other, first, second, third;

	spec.flags = DTSS_SPEC_UNIQUE;
	spec.awaits = "signal";
	ck_assert_int_eq(again("other", &other), 0);
	ck_assert_int_eq(again("k", &first), 0);
	spec.awaits = "another";
	ck_assert_int_eq(again("k", &second), 0);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, first, NULL), 0);
	spec.awaits = NULL;
	spec.singleton = _i == 2;
	ck_assert_int_eq(again("k", &third), 0);
	engine_pump(&e);
	if (_i)
		engine_restart(&e);
	ck_assert_state(&e, third, "blocked");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, second, NULL), 0);
	engine_pump(&e);
	ck_assert_state(&e, third, spec.singleton ? "blocked" : "ready");
}
END_TEST

START_TEST(unique_tasks_of_one_submission_compare_their_dependencies)
{
	const struct dtss_after sibling = { .task = { DTSS_TASK_SIBLING } };
	struct dtss_task_spec specs[4] = { engine_spec("parent") };
	dtss_task_id ids[4];

	spec.flags = DTSS_SPEC_UNIQUE;
	spec.after = &sibling;
	for (int i = 1; i < 4; i++) {
		specs[i] = spec;
		specs[i].after_count = i < 3;
	}
	ck_assert_int_ge(dtss_sched_submit_many(e.s, e.now, specs, 4, ids, NULL), 0);
	ck_assert(ids[1].v == ids[2].v && ids[2].v != ids[3].v);
	spec.name = "";
	engine_submit(&e, &spec);
	ck_assert(!unique_ignores_dependencies(e.s, &spec));
	spec.awaits = "signal";
	ck_assert(unique_ignores_dependencies(e.s, &spec));
	engine_pump(&e);
}
END_TEST

Suite *suite_unit_key(void)
{
	Suite *s = suite_create("unit_key");
	TCase *c = tcase_create("key");

	tcase_add_checked_fixture(c, setup, engine_teardown);
	tcase_add_test(c, a_key_is_remembered_a_day_after_the_end_and_then_free);
	tcase_add_test(c, a_key_of_a_task_that_has_not_ended_is_never_forgotten);
	tcase_add_test(c, the_oldest_keys_leave_first_when_there_are_too_many);
	tcase_add_test(c, keys_survive_a_restart_and_keep_their_time);
	tcase_add_test(c, keys_leave_in_the_order_of_their_ends_after_a_restart_too);
	tcase_add_test(c, a_key_may_be_forgotten_used_and_ended_again_in_one_batch);
	tcase_add_test(c, a_key_may_leave_before_its_task);
	tcase_add_test(c, a_queue_and_a_key_do_not_run_together);
	tcase_add_loop_test(c, a_unique_key_matches_other_options_until_its_task_has_finished, 0, 2);
	tcase_add_test(c, a_unique_key_is_separate_from_ordinary_keys_and_for_each_name);
	tcase_add_loop_test(c, the_retry_of_a_unique_task_takes_the_key_again, 0, 2);
	tcase_add_loop_test(c, a_bypassing_task_keeps_the_key_after_the_stranded_one_has_finished, 0, 2);
	tcase_add_loop_test(c, a_unique_task_is_bypassed_once_all_workers_have_declined_it, 0, 2);
	tcase_add_loop_test(c, a_unique_task_with_other_dependencies_runs_afterwards, 0, 2);
	tcase_add_test(c, unique_tasks_of_one_submission_compare_their_dependencies);
	tcase_add_loop_test(c, a_following_task_waits_only_for_its_key, 0, 3);
	suite_add_tcase(s, c);
	return s;
}
