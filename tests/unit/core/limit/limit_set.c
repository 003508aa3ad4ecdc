/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_limit_set(void);

#define QUEUE_SET(...) limited_queue_set(&e, (struct dtss_queue_settings){ .queue = "default", __VA_ARGS__ })

static dtss_task_id task_in(const char *queue)
{
	struct dtss_task_spec spec = engine_spec("task");
	dtss_task_id id;

	spec.queue = queue;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	return id;
}

START_TEST(a_paused_queue_starts_nothing)
{
	dtss_task_id waiting;

	QUEUE_SET(.fields = DTSS_SHARE_PAUSED, .paused = 1);
	engine_join(&e, "w", 8, NULL);
	limited_survive(&e, _i);
	waiting = task_in("default");
	ck_assert_state(&e, task_in("other"), "leased");
	ck_assert_uint_eq(engine_why(&e, waiting), DTSS_WHY_PAUSED);
	QUEUE_SET(.fields = DTSS_SHARE_PAUSED);
	ck_assert_state(&e, waiting, "leased");
}
END_TEST

START_TEST(a_queue_limit_counts_the_attempts_that_already_run)
{
	dtss_task_id first, second, third;

	engine_join(&e, "w", 8, NULL);
	first = task_in("default");
	second = task_in("default");
	QUEUE_SET(.fields = DTSS_SHARE_CONCURRENCY, .concurrency = 1);
	third = task_in("default");
	limited_cancel(&e, first);
	limited_survive(&e, _i);
	engine_exit(&e, second, 0);
	ck_assert_str_eq(engine_text(&e, third), "queue \"default\" has reached its concurrency limit of 1, "
						 "held by task 1 (stopping); this task is at position 1");
	QUEUE_SET(.fields = DTSS_SHARE_CONCURRENCY, .concurrency = 2);
	ck_assert_state(&e, third, "leased");
}
END_TEST

START_TEST(a_queue_has_a_rate)
{
	dtss_task_id second, third;

	QUEUE_SET(.fields = DTSS_SHARE_RATE, .rate_count = 1, .rate_period_ms = 2000);
	engine_join(&e, "w", 8, NULL);
	ck_assert_state(&e, task_in("default"), "leased");
	second = task_in("default");
	third = task_in("default");
	limited_survive(&e, _i);
	engine_pass(&e, 1999);
	ck_assert_uint_eq(engine_why(&e, second), DTSS_WHY_QUEUE_RATE);
	engine_pass(&e, 1);
	ck_assert_state(&e, second, "leased");
	ck_assert_state(&e, third, "ready");
	QUEUE_SET(.fields = DTSS_SHARE_RATE | DTSS_SHARE_REMOVE);
	ck_assert_state(&e, third, "leased");
}
END_TEST

START_TEST(max_waiting_refuses_and_drops_nothing)
{
	const struct dtss_task_spec specs[] = { engine_spec("a"), engine_spec("b") };
	dtss_task_id first = task_in("default"), second = task_in("default"), ids[2];

	QUEUE_SET(.fields = DTSS_SHARE_MAX_WAITING, .max_waiting = 1);
	limited_survive(&e, _i);
	limited_cancel(&e, first);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, specs, ids), DTSS_E_FULL);
	limited_cancel(&e, second);
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, specs, 2, ids, NULL), DTSS_E_TOO_BIG);
	task_in("default");
}
END_TEST

START_TEST(an_array_runs_in_a_queue_with_little_room)
{
	struct dtss_task_spec spec = engine_spec("array");

	spec.array = "0-9";
	engine_submit(&e, &spec);
	QUEUE_SET(.fields = DTSS_SHARE_MAX_WAITING, .max_waiting = 1);
	engine_join(&e, "w", 4, NULL);
	engine_pass(&e, 10000);
	ck_assert_uint_eq(e.agents[0].held_count, 4);
}
END_TEST

static int submit_array(const char *indices, uint32_t flags, dtss_task_id *ret_id)
{
	struct dtss_task_spec spec = engine_spec("array");
	int result;

	spec.array = indices;
	spec.max_active = indices != NULL;
	spec.flags = flags;
	result = dtss_sched_submit(e.s, e.now, &spec, ret_id);
	engine_pump(&e);
	return result;
}

START_TEST(max_waiting_counts_each_index_of_an_array)
{
	struct dtss_task_spec two[] = { engine_spec("a"), engine_spec("b") };
	dtss_task_id held, id, ids[2];

	QUEUE_SET(.fields = DTSS_SHARE_MAX_WAITING, .max_waiting = 10);
	ck_assert_int_eq(submit_array("0-10", 0, &id), DTSS_E_TOO_BIG);
	two[0].array = two[1].array = "0-5";
	ck_assert_int_eq(dtss_sched_submit_many(e.s, e.now, two, 2, ids, NULL), DTSS_E_TOO_BIG);
	ck_assert_int_eq(submit_array("0-3", DTSS_SPEC_HELD, &held), 0);
	ck_assert_int_eq(submit_array("0-6", 0, &id), DTSS_E_FULL);
	ck_assert_int_eq(submit_array("0-5", 0, &id), 0);
	limited_survive(&e, _i);
	ck_assert_int_eq(submit_array(NULL, 0, &id), DTSS_E_FULL);
	engine_join(&e, "w", 1, NULL); /* One index starts, which makes room for one task. */
	engine_pump(&e);
	ck_assert_int_eq(submit_array(NULL, 0, &id), 0);
	ck_assert_int_eq(submit_array(NULL, 0, &id), DTSS_E_FULL);
	limited_cancel(&e, held);
	ck_assert_int_eq(submit_array("0-4", 0, &id), DTSS_E_FULL);
	ck_assert_int_eq(submit_array("0-3", 0, &id), 0);
}
END_TEST

START_TEST(a_change_keeps_the_other_settings)
{
	struct dtss_queue_view view = { .size = sizeof view };

	QUEUE_SET(.fields = DTSS_SHARE_WEIGHT | DTSS_SHARE_RATE, .weight = 5, .rate_count = 3, .rate_period_ms = 10);
	QUEUE_SET(.fields = DTSS_SHARE_CONCURRENCY, .concurrency = 7);
	task_in("zoo");
	limited_survive(&e, _i);
	ck_assert_int_eq(dtss_sched_queue_next(e.s, NULL, &view), 0);
	ck_assert_str_eq(view.queue, "default");
	ck_assert(view.weight == 5 && view.concurrency == 7 && view.rate_count == 3 && view.rate_burst == 1);
	ck_assert_int_eq(dtss_sched_queue_next(e.s, "default", &view), 0);
	ck_assert(view.waiting == 1 && view.ready == 1 && view.running == 0 && view.weight == 0);
	ck_assert_int_eq(dtss_sched_queue_next(e.s, "zoo", &view), DTSS_E_NOT_FOUND);
	QUEUE_SET(.fields = DTSS_SHARE_WEIGHT | DTSS_SHARE_RATE | DTSS_SHARE_CONCURRENCY | DTSS_SHARE_REMOVE);
	ck_assert_int_eq(dtss_sched_queue_get(e.s, "default", &view), DTSS_E_NOT_FOUND);
}
END_TEST

static const char *queues_after(const char *after)
{
	struct dtss_queue_view view = { .size = sizeof view, .queue = after };
	static char names[8];
	size_t count = 0;

	while (dtss_sched_queue_next(e.s, view.queue, &view) == 0 && count < sizeof names - 1)
		names[count++] = view.queue[0];
	names[count] = '\0';
	return names;
}

START_TEST(the_list_of_queues_follows_changes)
{
	dtss_task_id first;

	ck_assert_str_eq(queues_after(NULL), "");
	task_in("e");
	first = task_in("a");
	ck_assert_str_eq(queues_after(NULL), "ae");
	task_in("c");
	ck_assert_str_eq(queues_after("a"), "ce");
	ck_assert_str_eq(queues_after("d"), "e");
	limited_cancel(&e, first);
	engine_pump(&e);
	ck_assert_str_eq(queues_after(NULL), "ce");
	ck_assert_str_eq(queues_after("a"), "ce");
}
END_TEST

START_TEST(a_limit_of_zero_is_rejected_unless_it_is_to_be_removed)
{
	static const uint64_t fields[] = { DTSS_SHARE_CONCURRENCY, DTSS_SHARE_RATE, DTSS_SHARE_MAX_WAITING,
					   DTSS_SHARE_WEIGHT };
	struct dtss_queue_settings queue = { sizeof queue, "default", .fields = fields[_i] };
	struct dtss_limit_settings key = { sizeof key, "db", .fields = fields[_i % 2] };

	ck_assert_int_eq(dtss_sched_queue_set(e.s, e.now, &queue), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_sched_limit_set(e.s, e.now, &key), DTSS_E_INVALID);
	queue.fields |= DTSS_SHARE_REMOVE;
	key.fields |= DTSS_SHARE_REMOVE;
	ck_assert_int_eq(dtss_sched_queue_set(e.s, e.now, &queue), 0);
	ck_assert_int_eq(dtss_sched_limit_set(e.s, e.now, &key), 0);
	queue.fields = DTSS_SHARE_REMOVE;
	ck_assert_int_eq(dtss_sched_queue_set(e.s, e.now, &queue), DTSS_E_INVALID);
}
END_TEST

START_TEST(invalid_settings_are_refused)
{
	const struct dtss_queue_settings queues[] = {
		{ .queue = "q" },
		{ .fields = DTSS_SHARE_PAUSED },
		{ .queue = "q", .fields = DTSS_SHARE_SHARED },
		{ .queue = "q", .fields = DTSS_SHARE_PAUSED, .weight = 1 },
		{ .queue = "q", .fields = DTSS_SHARE_PAUSED, .paused = 2 },
		{ .queue = "q", .fields = DTSS_SHARE_WEIGHT, .weight = DTSS_WEIGHT_MAX + 1 },
		{ .queue = "q", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = DTSS_LIMIT_MAX + 1 },
		{ .queue = "q", .fields = DTSS_SHARE_RATE, .rate_count = 1 },
		{ .queue = "q", .fields = DTSS_SHARE_RATE, .rate_burst = 1 },
	};
	const struct dtss_limit_settings keys[] = {
		{ .key = "a\tb", .fields = DTSS_SHARE_SHARED },
		{ .key = "k", .fields = DTSS_SHARE_PAUSED },
		{ .key = "k", .owner = "", .fields = DTSS_SHARE_RATE },
		{ .key = "k", .owner = "ann", .fields = DTSS_SHARE_SHARED, .shared = 1 },
	};
	struct dtss_limit_settings key;

	for (size_t i = 0; i < sizeof queues / sizeof *queues; i++) {
		struct dtss_queue_settings queue = queues[i];

		queue.size = sizeof queue;
		ck_assert_int_eq(dtss_sched_queue_set(e.s, e.now, &queue), DTSS_E_INVALID);
	}
	for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
		key = keys[i];
		key.size = sizeof key;
		ck_assert_int_eq(dtss_sched_limit_set(e.s, e.now, &key), DTSS_E_INVALID);
	}
	ck_assert_int_eq(dtss_sched_limit_set(e.standby, e.now, &key), DTSS_E_NOT_LEADER);
	limited_key_set(&e, (struct dtss_limit_settings){ .key = "k", .fields = DTSS_SHARE_SHARED, .shared = 1 });
	key = (struct dtss_limit_settings){
		.size = sizeof key, .key = "k", .owner = "ann", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 1
	};
	ck_assert_int_eq(dtss_sched_limit_set(e.s, e.now, &key), DTSS_E_STATE);
}
END_TEST

START_TEST(the_longest_names_are_stored)
{
	char name[DTSS_NAME_LEN_MAX + 1] = { 0 };

	memset(name, 'x', DTSS_NAME_LEN_MAX);
	limited_key_set(&e, (struct dtss_limit_settings){
				    .key = name, .owner = name, .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 1 });
	limited_queue_set(&e, (struct dtss_queue_settings){ .queue = name, .fields = DTSS_SHARE_PAUSED, .paused = 1 });
	engine_join(&e, "w", 8, NULL);
	limited_survive(&e, _i);
	limited_task(&e, name, 5, name);
	ck_assert_state(&e, limited_task(&e, name, 5, name), "ready");
	ck_assert_state(&e, task_in(name), "ready");
}
END_TEST

START_TEST(keys_are_listed_in_pages)
{
	struct dtss_limit_query query = { .size = sizeof query, .limit = 3 };
	const struct dtss_limit_view *views;
	char key[16], after[16];
	size_t count, seen = 0;
	int more;

	for (int i = 0; i < 40; i++) {
		snprintf(key, sizeof key, "k%02d", i / 2 * 7 % 20);
		limited_task(&e, key, 1, i % 2 ? "ann" : "bob");
	}
	do {
		more = dtss_sched_limit_list(e.s, e.now, &query, &views, &count);
		for (size_t i = 0; i < count; i++, seen++) {
			snprintf(after, sizeof after, "k%02d", (int)seen / 2);
			query.after_key = after;
			query.after_owner = seen % 2 ? "bob" : "ann";
			ck_assert_str_eq(views[i].key, after);
			ck_assert_str_eq(views[i].owner, query.after_owner);
		}
	} while (more == 1);
	ck_assert_uint_eq(seen, 40);
	query = (struct dtss_limit_query){ .size = sizeof query, .owner = "ann" };
	ck_assert_int_eq(dtss_sched_limit_list(e.s, e.now, &query, &views, &count), 0);
	ck_assert_uint_eq(count, 20);
}
END_TEST

/* Repeats the call until it no longer runs out of memory. A refusal must change nothing. */
#define UNTIL_DONE(call)                                                                                               \
	for (uint64_t digest = dtss_sched_digest_all(e.s); (call) == DTSS_E_NOMEM;)                                    \
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest)

static void busy_day(void)
{
	const struct dtss_queue_settings queue = { .size = sizeof queue,
						   .queue = "default",
						   .fields = DTSS_SHARE_RATE,
						   .rate_count = 9,
						   .rate_period_ms = 9 };
	const struct dtss_limit_settings key = {
		.size = sizeof key, .key = "a", .fields = DTSS_SHARE_SHARED, .shared = 1
	};
	const struct dtss_resource keys[] = { { "b", 1 }, { "a", 1 } };
	const struct dtss_rate rate = { "c", 1, 10, 0 };
	struct dtss_task_spec spec = { .size = sizeof spec,
				       .owner = "ann",
				       .concurrency = keys,
				       .concurrency_count = 2,
				       .rates = &rate,
				       .rate_count = 1 };
	dtss_task_id id;

	UNTIL_DONE(dtss_sched_queue_set(e.s, e.now, &queue));
	UNTIL_DONE(dtss_sched_limit_set(e.s, e.now, &key));
	for (int i = 0; i < 5; i++) {
		spec.debounce = i > 2 ? "d" : NULL;
		spec.debounce_ms = i > 2;
		UNTIL_DONE(dtss_sched_submit(e.s, e.now, &spec, &id));
	}
	for (int i = 0; i < 4; i++) {
		engine_sleep(&e, 10);
		(void)dtss_sched_tick(e.s, e.now);
	}
}

START_TEST(every_allocation_may_fail)
{
	int failed = 1;

	for (size_t n = 1; failed; n++) {
		engine_join(&e, "w", 8, NULL);
		e.mem.fail_at = e.mem.count + n;
		busy_day();
		failed = e.mem.count >= e.mem.fail_at;
		e.mem.fail_at = 0;
		engine_pump(&e);
		ck_assert_uint_eq(e.agents[0].held_count, 1);
		engine_close(&e);
		engine_open(&e, NULL);
	}
}
END_TEST

START_TEST(a_takeover_may_run_out_of_memory)
{
	int rc = DTSS_E_NOMEM;

	engine_join(&e, "w", 8, NULL);
	busy_day();
	engine_pump(&e);
	for (size_t n = 1; rc == DTSS_E_NOMEM; n++) {
		e.standby_mem.fail_at = e.standby_mem.count + n;
		rc = dtss_sched_lead(e.standby, e.now, 2);
	}
	ck_assert_int_eq(rc, 0);
	ck_assert_uint_eq(dtss_sched_check(e.standby, NULL, 0), 0);
}
END_TEST

Suite *suite_unit_limit_set(void)
{
	Suite *s = suite_create("unit/limit_set");
	TCase *c = tcase_create("limit_set");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, a_paused_queue_starts_nothing, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_queue_limit_counts_the_attempts_that_already_run, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_queue_has_a_rate, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, max_waiting_counts_each_index_of_an_array, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_limit_of_zero_is_rejected_unless_it_is_to_be_removed, 0, 4);
	tcase_add_loop_test(c, max_waiting_refuses_and_drops_nothing, 0, LIMITED_EVENTS);
	tcase_add_test(c, an_array_runs_in_a_queue_with_little_room);
	tcase_add_loop_test(c, a_change_keeps_the_other_settings, 0, LIMITED_EVENTS);
	tcase_add_test(c, the_list_of_queues_follows_changes);
	tcase_add_test(c, invalid_settings_are_refused);
	tcase_add_loop_test(c, the_longest_names_are_stored, 0, LIMITED_EVENTS);
	tcase_add_test(c, keys_are_listed_in_pages);
	tcase_add_test(c, every_allocation_may_fail);
	tcase_add_test(c, a_takeover_may_run_out_of_memory);
	suite_add_tcase(s, c);
	return s;
}
