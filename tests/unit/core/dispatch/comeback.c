/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "core/engine.h"
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

/* S68: a task that comes back goes behind those that are already ready. One worker with one slot shows the order. */
Suite *suite_unit_comeback(void);

#define WAIT_MS UINT64_C(100)

enum way_back { BY_FAILURE, BY_SNOOZE, BY_CHECK, WAYS_BACK };

static void open_with_ageing(uint64_t ageing_ms)
{
	const struct dtss_config cfg = { .size = sizeof cfg, .ageing_ms = ageing_ms };
	struct engine_agent *agent;

	engine_open(&e, &cfg);
	agent = engine_agent(&e, "w", 1, "t");
	agent->tags[agent->tag_count++] = "dtss:4"; /* It can run conditions and sensors. */
	ck_assert_int_eq(engine_beat(&e, agent), 0);
}

static void setup(void)
{
	open_with_ageing(0);
}

static dtss_task_id submit(struct dtss_task_spec spec)
{
	dtss_task_id id;

	spec.retry = (struct dtss_retry){
		.attempts_max = 100, .backoff_ms_min = WAIT_MS, .backoff_ms_max = WAIT_MS, .jitter = DTSS_JITTER_OFF
	};
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	return id;
}

static struct dtss_task_spec command(void)
{
	static const char *const argv[] = { "true" };

	return (struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .argv = argv, .argc = 1 };
}

static dtss_task_id submit_job(void)
{
	return submit(engine_spec("job"));
}

static void snooze(dtss_task_id id, uint64_t ms)
{
	struct dtss_outcome outcome = { 0 };

	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_SNOOZE, ms), 0);
	ck_assert_int_eq(engine_ended(&e, id, &outcome), 0);
}

/* Lets the tasks succeed, and checks that each was the one on the worker. */
static void assert_order(const dtss_task_id *ids, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		ck_assert_uint_eq(engine_newest(&e).v, ids[i].v);
		ck_assert_int_eq(engine_exit(&e, ids[i], 0), 0);
	}
}

#define ASSERT_ORDER(...)                                                                                              \
	assert_order((dtss_task_id[]){ __VA_ARGS__ }, sizeof((dtss_task_id[]){ __VA_ARGS__ }) / sizeof(dtss_task_id))

START_TEST(a_task_comes_back_between_earlier_and_later_submissions)
{
	const int way = _i % WAYS_BACK, change = _i / WAYS_BACK;
	const char *const tag = "t";
	struct dtss_task_spec spec = way == BY_CHECK ? command() : engine_spec("job"), other = engine_spec("other");
	dtss_task_id old, busy, same_queue, other_queue, other_needs, later;

	spec.check_every_ms = way == BY_CHECK ? WAIT_MS : 0;
	old = submit(spec);
	busy = submit_job();
	if (way == BY_SNOOZE)
		snooze(old, WAIT_MS);
	else
		ck_assert_int_eq(engine_exit(&e, old, 1), 0);
	same_queue = submit_job();
	other.queue = "other";
	other_queue = submit(other);
	other.tags = &tag;
	other.tag_count = 1;
	other_needs = submit(other);
	engine_pass(&e, 2 * WAIT_MS);
	ck_assert_uint_eq(engine_state(&e, old), DTSS_TASK_READY);
	later = submit_job();
	engine_change(&e, change);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, old), "went behind those that were already ready"));
	ASSERT_ORDER(busy, same_queue, other_queue, other_needs, old, later);
}
END_TEST

START_TEST(tasks_start_in_the_order_in_which_they_came_back)
{
	const dtss_task_id first = submit_job(), second = submit_job(), third = submit_job(), busy = submit_job();

	snooze(first, 3 * WAIT_MS);
	snooze(second, WAIT_MS);
	snooze(third, 2 * WAIT_MS);
	engine_pass(&e, 4 * WAIT_MS);
	engine_change(&e, _i);
	ASSERT_ORDER(busy, second, third, first);
}
END_TEST

START_TEST(every_snoozing_task_gets_its_turn)
{
	dtss_task_id ids[40];

	for (size_t i = 0; i < 40; i++)
		ids[i] = submit_job();
	for (size_t turn = 0; turn < 130; turn++) {
		ck_assert_uint_eq(engine_newest(&e).v, ids[turn % 40].v);
		snooze(ids[turn % 40], 1);
		engine_pass(&e, 10);
		if (turn == 60)
			engine_change(&e, _i);
	}
}
END_TEST

START_TEST(a_higher_priority_still_goes_first)
{
	struct dtss_task_spec spec = engine_spec("urgent");
	dtss_task_id urgent, busy, fresh;

	spec.priority = 1;
	urgent = submit(spec);
	busy = submit_job();
	fresh = submit_job();
	snooze(urgent, WAIT_MS);
	engine_pass(&e, 2 * WAIT_MS);
	ASSERT_ORDER(busy, urgent, fresh);
}
END_TEST

START_TEST(an_aged_task_that_came_back_stays_behind_aged_ones)
{
	dtss_task_id old, busy, fresh;

	engine_close(&e);
	open_with_ageing(WAIT_MS);
	old = submit_job();
	busy = submit_job();
	fresh = submit_job();
	snooze(old, WAIT_MS);
	engine_pass(&e, 4 * WAIT_MS);
	engine_change(&e, _i);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, old), "the task has aged"));
	ASSERT_ORDER(busy, fresh, old);
}
END_TEST

START_TEST(a_released_task_keeps_the_place_of_its_id)
{
	const dtss_task_id old = submit_job(), busy = submit_job(), fresh = submit_job();

	ck_assert_int_eq(engine_cause_end(&e, old, DTSS_CAUSE_RELEASED), 0);
	engine_pass(&e, UINT64_C(2) * DTSS_BACKOFF_FREE_MS);
	engine_change(&e, _i);
	ASSERT_ORDER(busy, old, fresh);
}
END_TEST

START_TEST(a_task_whose_condition_passed_does_not_queue_twice)
{
	struct dtss_task_spec spec = command();
	dtss_task_id old, busy, fresh;

	spec.run_if = "true";
	old = submit(spec);
	busy = submit_job();
	fresh = submit_job();
	ck_assert_int_eq(engine_exit(&e, old, 0), 0);
	engine_pass(&e, WAIT_MS);
	engine_change(&e, _i);
	ASSERT_ORDER(busy, old, fresh);
}
END_TEST

START_TEST(a_trace_of_release_0_5_keeps_its_order)
{
	dtss_task_id old, busy, fresh;

	e.s->rules = RULES_0_5;
	old = submit_job();
	busy = submit_job();
	fresh = submit_job();
	snooze(old, WAIT_MS);
	engine_pass(&e, 2 * WAIT_MS);
	ASSERT_ORDER(busy, old, fresh);
}
END_TEST

Suite *suite_unit_comeback(void)
{
	Suite *s = suite_create("comeback");
	TCase *c = tcase_create("comeback");

	tcase_add_checked_fixture(c, setup, engine_teardown);
	tcase_add_loop_test(c, a_task_comes_back_between_earlier_and_later_submissions, 0, WAYS_BACK * ENGINE_CHANGES);
	tcase_add_loop_test(c, tasks_start_in_the_order_in_which_they_came_back, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, every_snoozing_task_gets_its_turn, 0, ENGINE_CHANGES);
	tcase_add_test(c, a_higher_priority_still_goes_first);
	tcase_add_loop_test(c, an_aged_task_that_came_back_stays_behind_aged_ones, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_released_task_keeps_the_place_of_its_id, 0, ENGINE_CHANGES);
	tcase_add_loop_test(c, a_task_whose_condition_passed_does_not_queue_twice, 0, ENGINE_CHANGES);
	tcase_add_test(c, a_trace_of_release_0_5_keeps_its_order);
	suite_add_tcase(s, c);
	return s;
}
