/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "core/driver.h"
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

/* L4: ageing and reservations. */
Suite *suite_unit_starve(void);

#define WAIT_MS 60000

static void setup(void)
{
	const struct dtss_config cfg = { .size = sizeof cfg, .start_confirm_ms = UINT64_C(100) * WAIT_MS };

	engine_open(&e, &cfg);
}

static void configure(uint64_t ageing_ms, uint64_t reserve_ms)
{
	struct dtss_config cfg = e.cfg;

	cfg.ageing_ms = ageing_ms;
	cfg.reserve_ms = reserve_ms;
	engine_close(&e);
	engine_open(&e, &cfg);
}

static void assert_why(dtss_task_id id, const char *part)
{
	const char *text = engine_text(&e, id);

	ck_assert_msg(strstr(text, part) != NULL, "%s", text);
}

static int reads_nothing(const void *ctx, const char *owner, const char *queue)
{
	(void)ctx;
	(void)owner;
	(void)queue;
	return 0;
}

static void assert_reserved_for_a_hidden_task(dtss_task_id id)
{
	const struct explain_reader reader = { .may_read = reads_nothing };
	struct dtss_explanation why = { .size = sizeof why };

	ck_assert_int_eq(explain_for(e.s, e.now, id, &reader, &why), 0);
	ck_assert_msg(strstr(why.text, "is reserved for another task") != NULL, "%s", why.text);
	ck_assert_uint_eq(why.task.v, 0);
}

/* Replaces the running task with one of a high priority, if that gets the slot. */
static dtss_task_id overtake(void)
{
	dtss_task_id running = engine_newest(&e);

	JOB(&e, .priority = 1000);
	engine_exit(&e, running, 0);
	return engine_newest(&e);
}

START_TEST(without_ageing_priorities_are_strict)
{
	dtss_task_id low;

	engine_join(&e, "w", 1, NULL);
	JOB(&e, .priority = 1000);
	low = JOB(&e, .priority = -5);
	engine_pass(&e, UINT64_C(10) * WAIT_MS);
	ck_assert_uint_ne(overtake().v, low.v);
}
END_TEST

START_TEST(ageing_bounds_the_wait_of_a_low_priority)
{
	dtss_task_id low;

	configure(WAIT_MS, 0);
	engine_join(&e, "w", 1, NULL);
	JOB(&e, .priority = 1000);
	low = JOB(&e, .priority = -5);
	engine_pass(&e, WAIT_MS / 2);
	engine_change(&e, _i);
	engine_pass(&e, WAIT_MS / 2 - 1000);
	ck_assert_uint_ne(overtake().v, low.v);
	JOB(&e, .priority = 1000);
	assert_why(low, "; higher priorities go first until the task ages in 1");
	engine_pass(&e, 1000);
	engine_change(&e, _i);
	assert_why(low, "; the task has aged");
	ck_assert_int_eq(engine_view(&e, low).spec->priority, -5);
	ck_assert_uint_eq(overtake().v, low.v);
}
END_TEST

START_TEST(an_aged_backlog_does_not_override_fair_share)
{
	dtss_task_id other;

	configure(WAIT_MS, 0);
	engine_join(&e, "w", 2, NULL);
	for (int i = 0; i < 6; i++)
		JOB(&e, .fair_key = "a");
	engine_pass(&e, WAIT_MS);
	other = JOB(&e, .fair_key = "b");
	engine_exit(&e, engine_newest(&e), 0);
	settles_in(other, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(aged_tasks_start_in_id_order_and_a_retry_ages_again)
{
	dtss_task_id low, higher;

	configure(WAIT_MS, 0);
	engine_join(&e, "w", 1, NULL);
	JOB(&e, .priority = 1000);
	low = JOB(&e, .priority = -5, .attempts = 2);
	higher = JOB(&e, .priority = 5);
	engine_pass(&e, WAIT_MS);
	ck_assert_uint_eq(overtake().v, low.v);
	engine_exit(&e, low, 1);
	settles_in(higher, DTSS_TASK_LEASED);
	engine_wait(&e, low, DTSS_TASK_READY, WAIT_MS);
	ck_assert_uint_ne(overtake().v, low.v);
}
END_TEST

/* Two small tasks run on a worker with two GPUs, and a task that needs both has waited for WAIT_MS. */
static dtss_task_id starve(dtss_task_id small[2])
{
	dtss_task_id large;

	engine_join_gpus(&e, "w", 4, 2);
	small[0] = JOB(&e, .gpus = 1);
	small[1] = JOB(&e, .gpus = 1);
	large = JOB(&e, .gpus = 2);
	engine_pass(&e, WAIT_MS);
	return large;
}

START_TEST(without_reservations_small_tasks_overtake)
{
	dtss_task_id small[2];

	starve(small);
	engine_exit(&e, small[0], 0);
	settles_in(JOB(&e, .gpus = 1), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(small_tasks_overtake_until_the_set_time)
{
	dtss_task_id small[2], large;

	configure(0, WAIT_MS + 1000);
	large = starve(small);
	assert_why(large, "the task may reserve a worker in 1");
	engine_exit(&e, small[0], 0);
	settles_in(JOB(&e, .gpus = 1), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_starved_task_reserves_a_worker)
{
	dtss_task_id small[2], large, later;

	configure(0, WAIT_MS);
	large = starve(small);
	later = JOB(&e, .gpus = 1);
	engine_exit(&e, small[0], 0);
	engine_change(&e, _i);
	settles_in(later, DTSS_TASK_READY);
	assert_why(later, "\"w\" is reserved for task 3");
	assert_reserved_for_a_hidden_task(later);
	assert_why(large, "; worker \"w\" is reserved for this task");
	engine_exit(&e, small[1], 0);
	settles_in(large, DTSS_TASK_LEASED);
	engine_exit(&e, large, 0);
	settles_in(later, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(tasks_of_one_size_reserve_only_one_worker)
{
	dtss_task_id small[4], later[3];

	configure(0, WAIT_MS);
	engine_join_gpus(&e, "a", 4, 2);
	engine_join_gpus(&e, "b", 4, 2);
	for (int i = 0; i < 4; i++)
		small[i] = JOB(&e, .gpus = 1);
	JOB(&e, .gpus = 2);
	JOB(&e, .gpus = 2, .queue = "other");
	engine_pass(&e, WAIT_MS);
	for (int i = 0; i < 3; i++)
		later[i] = JOB(&e, .gpus = 1);
	ck_assert_ptr_ne(engine_holder(&e, small[0]), engine_holder(&e, small[1]));
	engine_exit(&e, small[0], 0);
	engine_exit(&e, small[1], 0);
	ck_assert_str_eq(engine_holder(&e, later[0])->name, "b");
	settles_in(later[1], DTSS_TASK_READY);
}
END_TEST

START_TEST(a_reserved_worker_takes_higher_priorities_and_tasks_without_the_resource)
{
	dtss_task_id small[2], later;

	configure(0, WAIT_MS);
	starve(small);
	later = JOB(&e, .gpus = 1);
	engine_exit(&e, small[0], 0);
	settles_in(JOB(&e, .gpus = 0), DTSS_TASK_LEASED);
	settles_in(JOB(&e, .gpus = 1, .priority = 1), DTSS_TASK_LEASED);
	settles_in(later, DTSS_TASK_READY);
}
END_TEST

START_TEST(an_aged_task_reserves_against_higher_priorities)
{
	dtss_task_id small[2], large, urgent;

	configure(WAIT_MS, WAIT_MS);
	large = starve(small);
	urgent = JOB(&e, .gpus = 1, .priority = 9);
	engine_exit(&e, small[0], 0);
	settles_in(urgent, DTSS_TASK_READY);
	engine_exit(&e, small[1], 0);
	settles_in(large, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_task_that_no_worker_can_hold_reserves_nothing)
{
	configure(0, WAIT_MS);
	engine_join_gpus(&e, "w", 4, 2);
	JOB(&e, .gpus = 3);
	JOB(&e, .gpus = 2, .tag = "missing");
	engine_pass(&e, WAIT_MS);
	settles_in(JOB(&e, .gpus = 1), DTSS_TASK_LEASED);
}
END_TEST

enum release { CANCELLED, HELD, STARTED_ELSEWHERE, WORKER_SHRINKS, RELEASES };

START_TEST(a_reservation_ends_when_it_is_useless)
{
	dtss_task_id small[2], large, later;
	int stopping;

	configure(0, WAIT_MS);
	large = starve(small);
	later = JOB(&e, .gpus = 1);
	engine_exit(&e, small[0], 0);
	settles_in(later, DTSS_TASK_READY);
	if (_i == CANCELLED) {
		ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, large, &stopping), 0);
	} else if (_i == HELD) {
		ck_assert_int_eq(dtss_sched_hold(e.s, e.now, large), 0);
	} else if (_i == STARTED_ELSEWHERE) {
		engine_join_gpus(&e, "new", 1, 2);
	} else {
		e.agents[0].resources[0].amount = 1;
		ck_assert_int_eq(engine_beat(&e, &e.agents[0]), 0);
		engine_exit(&e, small[1], 0);
	}
	settles_in(later, DTSS_TASK_LEASED);
	ck_assert_str_eq(engine_holder(&e, later)->name, "w");
}
END_TEST

START_TEST(the_reservation_moves_when_its_worker_is_drained)
{
	dtss_task_id small[2], large, later;

	configure(0, WAIT_MS);
	large = starve(small);
	engine_join_gpus(&e, "other", 4, 1);
	JOB(&e, .gpus = 1);
	later = JOB(&e, .gpus = 1);
	engine_exit(&e, small[0], 0);
	assert_why(large, "worker \"w\" is reserved");
	ck_assert_int_eq(dtss_sched_drain(e.s, e.now, "w"), 0);
	e.agents[1].resources[0].amount = 2;
	ck_assert_int_eq(engine_beat(&e, &e.agents[1]), 0);
	assert_why(large, "worker \"other\" is reserved");
	settles_in(later, DTSS_TASK_READY);
}
END_TEST

START_TEST(a_blocked_reservation_gets_a_second_worker)
{
	dtss_task_id small[4], large, later[2];

	configure(0, WAIT_MS);
	engine_join_gpus(&e, "a", 4, 2);
	engine_join_gpus(&e, "b", 4, 2);
	for (int i = 0; i < 4; i++)
		small[i] = JOB(&e, .gpus = 1);
	large = JOB(&e, .gpus = 2);
	engine_pass(&e, WAIT_MS);
	for (int i = 0; i < 2; i++)
		later[i] = JOB(&e, .gpus = 1);
	engine_exit(&e, small[0], 0);
	engine_pass(&e, WAIT_MS);
	engine_exit(&e, small[1], 0);
	engine_change(&e, _i);
	settles_in(later[0], DTSS_TASK_READY);
	assert_why(large, " is reserved too");
	engine_exit(&e, small[3], 0);
	settles_in(large, DTSS_TASK_LEASED);
	settles_in(later[0], DTSS_TASK_LEASED);
}
END_TEST

/* Each letter is a concurrency key with that many places. */
static dtss_task_id keyed(const char *letters, uint64_t places, int32_t priority, const char *queue)
{
	const char names[2][2] = { { letters[0] }, { letters[1] } };
	const struct dtss_resource keys[] = { { names[0], places }, { names[1], 1 } };
	struct dtss_task_spec spec = engine_spec("keyed");
	dtss_task_id id;

	spec.concurrency = keys;
	spec.concurrency_count = strlen(letters);
	spec.priority = priority;
	spec.queue = queue;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	return id;
}

/* A task needs the keys a and b. It has starved, and a has just become free. */
static dtss_task_id starve_of_keys(dtss_task_id *ret_b, dtss_task_id *ret_later)
{
	dtss_task_id a, both;

	configure(0, WAIT_MS);
	engine_join(&e, "w", 8, NULL);
	a = keyed("a", 1, 0, NULL);
	*ret_b = keyed("b", 1, 0, NULL);
	both = keyed("ab", 1, 0, "both");
	*ret_later = keyed("a", 1, 0, NULL);
	assert_why(both, "later tasks can overtake it for another ");
	engine_pass(&e, WAIT_MS);
	engine_exit(&e, a, 0);
	settles_in(*ret_later, DTSS_TASK_READY);
	return both;
}

START_TEST(a_starved_task_reserves_a_place_in_its_keys)
{
	dtss_task_id b, later, both = starve_of_keys(&b, &later), urgent;

	engine_change(&e, _i);
	assert_why(later, "key \"a\" has one free place, which is reserved for task 3");
	assert_reserved_for_a_hidden_task(later);
	assert_why(both, "; a place in key \"a\" is reserved for this task");
	settles_in(keyed("c", 1, 0, NULL), DTSS_TASK_LEASED);
	urgent = keyed("a", 1, 1, NULL);
	settles_in(urgent, DTSS_TASK_LEASED);
	engine_exit(&e, urgent, 0);
	engine_exit(&e, b, 0);
	settles_in(both, DTSS_TASK_LEASED);
	engine_exit(&e, both, 0);
	settles_in(later, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_task_that_cannot_start_reserves_no_place)
{
	const struct dtss_queue_settings pause = {
		.size = sizeof pause, .queue = "both", .fields = DTSS_SHARE_PAUSED, .paused = 1
	};
	dtss_task_id b, later, both = starve_of_keys(&b, &later);

	ck_assert_int_eq(_i ? dtss_sched_hold(e.s, e.now, both) : dtss_sched_queue_set(e.s, e.now, &pause), 0);
	settles_in(later, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_reserved_place_is_released_when_the_limit_rises)
{
	dtss_task_id strict, later;

	configure(0, WAIT_MS);
	engine_join(&e, "w", 8, NULL);
	keyed("b", 1, 0, NULL);
	keyed("ab", 2, 0, NULL);
	engine_pass(&e, WAIT_MS);
	strict = keyed("a", 1, 0, NULL);
	later = keyed("a", 2, 0, NULL);
	settles_in(later, DTSS_TASK_READY);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, strict), 0);
	settles_in(later, DTSS_TASK_READY);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, strict, NULL), 0);
	ck_assert_uint_le(dtss_sched_next_ns(e.s), e.now.mono_ns);
	settles_in(later, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_backlog_behind_its_own_kind_reserves_no_place)
{
	configure(0, WAIT_MS);
	engine_join(&e, "w", 8, NULL);
	keyed("da", 2, 0, NULL);
	keyed("da", 2, 0, NULL);
	engine_pass(&e, WAIT_MS);
	engine_change(&e, _i);
	settles_in(keyed("db", 2, 0, NULL), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(both_times_have_a_limit)
{
	struct dtss_config cfg = { .size = sizeof cfg, .ageing_ms = DTSS_AGEING_MS_MAX + 1 };
	struct dtss_sched *s;

	ck_assert_int_eq(dtss_sched_create(&s, &cfg, dtss_mem_libc()), DTSS_E_INVALID);
	cfg.reserve_ms = cfg.ageing_ms--;
	ck_assert_int_eq(dtss_sched_create(&s, &cfg, dtss_mem_libc()), DTSS_E_INVALID);
	configure(DTSS_AGEING_MS_MAX, DTSS_AGEING_MS_MAX);
}
END_TEST

Suite *suite_unit_starve(void)
{
	Suite *s = suite_create("unit_starve");
	TCase *c = tcase_create("starve");

	tcase_add_checked_fixture(c, setup, engine_teardown);
	tcase_add_test(c, without_ageing_priorities_are_strict);
	tcase_add_loop_test(c, ageing_bounds_the_wait_of_a_low_priority, 0, ENGINE_CHANGES);
	tcase_add_test(c, an_aged_backlog_does_not_override_fair_share);
	tcase_add_test(c, aged_tasks_start_in_id_order_and_a_retry_ages_again);
	tcase_add_test(c, without_reservations_small_tasks_overtake);
	tcase_add_test(c, small_tasks_overtake_until_the_set_time);
	tcase_add_loop_test(c, a_starved_task_reserves_a_worker, 0, ENGINE_CHANGES);
	tcase_add_test(c, tasks_of_one_size_reserve_only_one_worker);
	tcase_add_test(c, a_reserved_worker_takes_higher_priorities_and_tasks_without_the_resource);
	tcase_add_test(c, an_aged_task_reserves_against_higher_priorities);
	tcase_add_test(c, a_task_that_no_worker_can_hold_reserves_nothing);
	tcase_add_loop_test(c, a_reservation_ends_when_it_is_useless, 0, RELEASES);
	tcase_add_test(c, the_reservation_moves_when_its_worker_is_drained);
	tcase_add_test(c, both_times_have_a_limit);
	tcase_add_loop_test(c, a_blocked_reservation_gets_a_second_worker, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_starved_task_reserves_a_place_in_its_keys, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_task_that_cannot_start_reserves_no_place, 0, 2);
	tcase_add_test(c, a_reserved_place_is_released_when_the_limit_rises);
	tcase_add_loop_test(c, a_backlog_behind_its_own_kind_reserves_no_place, 0, ENGINE_CHANGES);
	suite_add_tcase(s, c);
	return s;
}
