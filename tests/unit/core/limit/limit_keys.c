/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_limit_keys(void);

/* S16: concurrency keys. */

static dtss_task_id with_keys(const char *first, const char *second, const char *tag)
{
	const struct dtss_resource keys[] = { { first, 1 }, { second, 1 } };
	struct dtss_task_spec spec = engine_spec("keys");
	dtss_task_id id;

	spec.concurrency = keys;
	spec.concurrency_count = second ? 2 : 1;
	spec.tags = &tag;
	spec.tag_count = tag != NULL;
	spec.queue = first;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	return id;
}

/* Also temporal#10820: one full key blocked the other keys. */
START_TEST(a_full_key_blocks_only_its_own_tasks)
{
	dtss_task_id db[4], other, plain;

	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 4; i++)
		db[i] = limited_task(&e, "db", 2, NULL);
	limited_survive(&e, _i);
	other = limited_task(&e, "other", 1, NULL);
	plain = engine_task(&e, "plain");
	engine_pump(&e);
	ck_assert_state(&e, db[1], "leased");
	ck_assert_state(&e, db[2], "ready");
	ck_assert_state(&e, other, "leased");
	ck_assert_state(&e, plain, "leased");
	ck_assert_uint_eq(engine_why(&e, db[3]), DTSS_WHY_CONCURRENCY);
	ck_assert_str_eq(engine_text(&e, db[3]),
			 "key \"db\" has reached its concurrency limit of 2, held by tasks 2, 1; "
			 "this task is at position 2");
	engine_exit(&e, db[0], 0);
	ck_assert_state(&e, db[2], "leased");
	ck_assert_state(&e, db[3], "ready");
}
END_TEST

START_TEST(a_task_takes_all_its_keys_or_none)
{
	dtss_task_id a, both, b;

	engine_join(&e, "w", 8, NULL);
	a = with_keys("a", NULL, NULL);
	both = with_keys("b", "a", NULL);
	b = with_keys("b", NULL, NULL);
	ck_assert_state(&e, b, "leased");
	limited_survive(&e, _i);
	engine_exit(&e, a, 0);
	ck_assert_state(&e, both, "ready");
	engine_exit(&e, b, 0);
	ck_assert_state(&e, both, "leased");
	ck_assert_state(&e, with_keys("a", NULL, NULL), "ready");
	ck_assert_state(&e, with_keys("b", NULL, NULL), "ready");
}
END_TEST

START_TEST(tasks_with_the_same_keys_keep_their_order)
{
	dtss_task_id ids[6];

	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 6; i++)
		ids[i] = with_keys("a", "b", NULL);
	limited_cancel(&e, ids[1]);
	limited_cancel(&e, ids[4]);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, ids[2]), 0);
	limited_survive(&e, _i);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, ids[2]), 0);
	engine_exit(&e, ids[0], 0);
	ck_assert_state(&e, ids[2], "leased");
	engine_exit(&e, ids[2], 0);
	ck_assert_state(&e, ids[3], "leased");
	engine_exit(&e, ids[3], 0);
	ck_assert_state(&e, ids[5], "leased");
}
END_TEST

START_TEST(a_waiter_that_fits_no_worker_does_not_block_the_key)
{
	struct engine_agent *gpu = engine_join(&e, "gpu", 8, "gpu");
	dtss_task_id holder = with_keys("a", NULL, NULL), picky = with_keys("a", NULL, "gpu");
	dtss_task_id next = with_keys("a", NULL, NULL);

	engine_join(&e, "w", 8, NULL);
	ck_assert_int_eq(dtss_sched_cordon(e.s, e.now, gpu->name), 0);
	engine_exit(&e, holder, 0);
	ck_assert_state(&e, picky, "ready");
	ck_assert_state(&e, next, "leased");
}
END_TEST

START_TEST(a_stopping_attempt_holds_its_keys)
{
	dtss_task_id first, next;

	engine_join(&e, "w", 8, NULL);
	first = limited_task(&e, "db", 1, NULL);
	next = limited_task(&e, "db", 5, NULL);
	engine_started(&e, first);
	limited_cancel(&e, first);
	limited_survive(&e, _i);
	ck_assert_state(&e, next, "ready");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, next), "held by task 1 (stopping)"));
	engine_cause_end(&e, first, DTSS_CAUSE_CANCEL);
	ck_assert_state(&e, next, "leased");
}
END_TEST

/* hatchet#4494: slots leaked when a task was dropped while it was being assigned. */
START_TEST(a_task_dropped_during_assignment_frees_its_slot)
{
	struct engine_agent *w = engine_agent(&e, "w", 8, NULL);
	const struct dtss_heartbeat heartbeat = engine_heartbeat(&e, w);
	dtss_task_id ids[4];

	for (int i = 0; i < 4; i++)
		ids[i] = limited_task(&e, "db", 1, NULL);
	ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &heartbeat), 0);
	ck_assert_int_eq(dtss_sched_tick(e.s, e.now), 0);
	ck_assert_uint_eq(engine_view(&e, ids[0]).state, DTSS_TASK_LEASED);
	limited_cancel(&e, ids[0]); /* before the assignment is sent */
	ck_assert_state(&e, ids[1], "leased");
	engine_forget(&e, ids[1]); /* The worker drops it. */
	engine_beat(&e, w);
	ck_assert_state(&e, ids[2], "leased");
	limited_cancel(&e, ids[1]);
	engine_cause_end(&e, ids[2], DTSS_CAUSE_START_FAILED);
	ck_assert_state(&e, ids[3], "leased");
	limited_cancel(&e, ids[2]);
	engine_exit(&e, ids[3], 0);
	ck_assert_uint_eq(limited_keys(&e), 0);
}
END_TEST

/* solid_queue#735: after a forced kill, the interrupted task ran again beside the next one. */
START_TEST(a_killed_worker_does_not_exceed_the_limit)
{
	struct engine_agent *killed = engine_join(&e, "killed", 8, NULL);
	dtss_task_id first = limited_task(&e, "db", 1, NULL), next = limited_task(&e, "db", 1, NULL);

	engine_started(&e, first);
	engine_join(&e, "w", 8, NULL);
	killed->silent = killed->deaf = 1;
	limited_survive(&e, _i);
	engine_pass(&e, DTSS_LEASE_MS_DEFAULT - 1000);
	ck_assert_state(&e, first, "running");
	ck_assert_state(&e, next, "ready");
	killed->held_count = 0;
	engine_pass(&e, 2000);
	ck_assert_uint_eq(engine_attempt(&e, first), 2);
	ck_assert_state(&e, first, "leased");
	ck_assert_state(&e, next, "ready");
	engine_exit(&e, first, 0);
	ck_assert_state(&e, next, "leased");
}
END_TEST

START_TEST(a_task_in_backoff_holds_no_key)
{
	dtss_task_id first, next;

	engine_join(&e, "w", 8, NULL);
	first = limited_task(&e, "db", 1, NULL);
	next = limited_task(&e, "db", 1, NULL);
	engine_exit(&e, first, 1);
	ck_assert_state(&e, next, "leased");
	limited_survive(&e, _i);
	engine_pass(&e, 2000);
	ck_assert_state(&e, first, "ready");
	engine_exit(&e, next, 0);
	ck_assert_state(&e, first, "leased");
}
END_TEST

START_TEST(an_override_wins_and_then_the_smallest_value)
{
	struct dtss_limit_settings set = { .key = "db",
					   .fields = DTSS_SHARE_CONCURRENCY | DTSS_SHARE_REMOVE,
					   .concurrency = 2 };
	dtss_task_id ids[4];

	for (int i = 0; i < 4; i++)
		ids[i] = limited_task(&e, "db", i == 3 ? 1 : 3, NULL);
	engine_join(&e, "w", 8, NULL);
	ck_assert_state(&e, ids[1], "ready");
	limited_key_set(&e, set);
	ck_assert_state(&e, ids[1], "leased");
	limited_survive(&e, _i);
	limited_cancel(&e, ids[3]);
	ck_assert_state(&e, ids[2], "ready");
	set.concurrency = 0;
	limited_key_set(&e, set);
	ck_assert_state(&e, ids[2], "leased");
}
END_TEST

START_TEST(owners_have_their_own_keys_until_they_are_shared)
{
	struct dtss_limit_settings share = { .key = "db", .fields = DTSS_SHARE_SHARED, .shared = 1 };
	dtss_task_id ann, bob, later;

	engine_join(&e, "w", 8, NULL);
	ann = limited_task(&e, "db", 1, "ann");
	bob = limited_task(&e, "db", 5, "bob");
	ck_assert_state(&e, bob, "leased");
	ck_assert_uint_eq(limited_keys(&e), 2);
	limited_key_set(&e, share);
	later = limited_task(&e, "db", 5, "cid");
	limited_survive(&e, _i);
	ck_assert_uint_eq(limited_keys(&e), 1);
	engine_exit(&e, bob, 0);
	ck_assert_str_eq(engine_text(&e, later),
			 "shared key \"db\" has reached its concurrency limit of 1, held by task 1; "
			 "this task is at position 1");
	share.shared = 0;
	limited_key_set(&e, share);
	ck_assert_state(&e, later, "leased");
	ck_assert_state(&e, ann, "leased");
}
END_TEST

START_TEST(an_override_for_one_owner_wins_over_one_for_all)
{
	struct dtss_limit_settings set = { .key = "db", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 1 };

	engine_join(&e, "w", 8, NULL);
	limited_key_set(&e, set);
	set.owner = "ann";
	set.concurrency = 2;
	limited_key_set(&e, set);
	limited_survive(&e, _i);
	for (int i = 0; i < 3; i++) {
		ck_assert_state(&e, limited_task(&e, "db", 9, "ann"), i < 2 ? "leased" : "ready");
		ck_assert_state(&e, limited_task(&e, "db", 9, "bob"), i < 1 ? "leased" : "ready");
	}
}
END_TEST

START_TEST(each_index_of_an_array_takes_the_key)
{
	const struct dtss_resource key = { "db", 2 };
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id array;

	spec.array = "0-5";
	spec.concurrency = &key;
	spec.concurrency_count = 1;
	engine_join(&e, "w", 8, NULL);
	array = engine_submit(&e, &spec);
	engine_pass(&e, 10);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, array), "; task 4: key \"db\" has reached its concurrency limit"));
	for (uint64_t i = 0; i < 6; i++) {
		limited_survive(&e, _i);
		ck_assert_uint_eq(e.agents[0].held_count, i < 5 ? 2 : 1);
		engine_exit(&e, (dtss_task_id){ DTSS_ARRAY_TASK(array.v, i) }, 0);
	}
	ck_assert_state(&e, array, "succeeded");
	ck_assert_uint_eq(limited_keys(&e), 0);
}
END_TEST

START_TEST(a_preferred_task_does_not_exceed_the_limit)
{
	dtss_task_id next;

	engine_join(&e, "w", 1, NULL);
	limited_task(&e, "db", 1, NULL);
	next = limited_task(&e, "db", 1, NULL);
	engine_join(&e, "lender", 1, "dtss:prefers:2");
	ck_assert_state(&e, next, "ready");
}
END_TEST

START_TEST(unused_keys_take_no_memory)
{
	size_t bytes = 0;
	char key[16];

	for (int round = 0; round < 2; round++) {
		dtss_task_id ids[100];

		for (int i = 0; i < 100; i++) {
			snprintf(key, sizeof key, "k%d", i);
			ids[i] = round ? limited_task(&e, key, 1, "ann") : engine_task(&e, key);
			engine_pump(&e);
		}
		for (int i = 0; i < 100; i++)
			limited_cancel(&e, ids[i]);
		bytes = round ? bytes : e.mem.bytes;
	}
	ck_assert_uint_le(e.mem.bytes, bytes + 4096); /* The buffers of a batch may have grown. */
	ck_assert_uint_eq(limited_keys(&e), 0);
}
END_TEST

START_TEST(the_values_for_one_key_are_limited)
{
	const struct dtss_resource key = { "db", DTSS_LIMIT_VALUES_MAX + 1 };
	struct dtss_task_spec spec = engine_spec("more");
	dtss_task_id id;

	for (uint64_t i = 1; i <= DTSS_LIMIT_VALUES_MAX; i++)
		limited_task(&e, "db", i, NULL);
	spec.concurrency = &key;
	spec.concurrency_count = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_FULL);
	limited_task(&e, "db", 7, NULL);
}
END_TEST

Suite *suite_unit_limit_keys(void)
{
	Suite *s = suite_create("unit/limit_keys");
	TCase *c = tcase_create("limit_keys");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, a_full_key_blocks_only_its_own_tasks, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_task_takes_all_its_keys_or_none, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, tasks_with_the_same_keys_keep_their_order, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_waiter_that_fits_no_worker_does_not_block_the_key);
	tcase_add_loop_test(c, a_stopping_attempt_holds_its_keys, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_task_dropped_during_assignment_frees_its_slot);
	tcase_add_loop_test(c, a_killed_worker_does_not_exceed_the_limit, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_task_in_backoff_holds_no_key, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, an_override_wins_and_then_the_smallest_value, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, owners_have_their_own_keys_until_they_are_shared, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, an_override_for_one_owner_wins_over_one_for_all, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, each_index_of_an_array_takes_the_key, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_preferred_task_does_not_exceed_the_limit);
	tcase_add_test(c, unused_keys_take_no_memory);
	tcase_add_test(c, the_values_for_one_key_are_limited);
	suite_add_tcase(s, c);
	return s;
}
