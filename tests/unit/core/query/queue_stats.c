/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"

Suite *suite_unit_queue_stats(void);

static dtss_task_id submit(const char *queue)
{
	struct dtss_task_spec spec = engine_spec("job");

	spec.queue = queue;
	return engine_submit(&e, &spec);
}

static struct dtss_queue_stats stats(size_t i)
{
	struct dtss_queue_stats st = { .size = sizeof st };

	ck_assert_int_eq(dtss_sched_queue_stats(e.s, i, &st), 0);
	return st;
}

START_TEST(tasks_are_counted_by_queue)
{
	dtss_task_id a = submit("red");
	struct dtss_queue_stats st = { .size = sizeof st };

	submit("blue");
	submit("red");
	engine_join(&e, "w", 1, NULL);
	engine_exit(&e, a, 3);
	st = stats(0);
	ck_assert_str_eq(st.queue, "red");
	ck_assert_uint_eq(st.tasks[0], 2);
	ck_assert_uint_eq(st.tasks[DTSS_TASK_FAILED], 1);
	ck_assert_uint_eq(st.tasks[DTSS_TASK_READY] + st.tasks[DTSS_TASK_LEASED], 1);
	st = stats(1);
	ck_assert_str_eq(st.queue, "blue");
	ck_assert_uint_eq(st.tasks[0], 1);
	ck_assert_int_eq(dtss_sched_queue_stats(e.s, 2, &st), DTSS_E_NOT_FOUND);
}
END_TEST

/* A queue without tasks is forgotten by the engine, and not by who watches it. */
START_TEST(numbers_outlive_the_queue)
{
	dtss_task_id a = submit("red");

	engine_join(&e, "w", 1, NULL);
	engine_exit(&e, a, 0);
	submit("blue");
	a = submit("red");
	engine_pump(&e);
	ck_assert_uint_eq(stats(0).tasks[0], 2);
	ck_assert_uint_eq(stats(0).tasks[DTSS_TASK_SUCCEEDED], 1);
}
END_TEST

START_TEST(what_waits_is_there_at_once_after_a_restart)
{
	submit("red");
	submit("red");
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_uint_eq(stats(0).tasks[DTSS_TASK_READY], 2);
	ck_assert_uint_eq(stats(0).tasks[0], 0);
	engine_pass(&e, 2000);
	engine_join(&e, "w", 2, NULL);
	ck_assert_uint_eq(stats(0).waits.counts[6], 2); /* over 1.024 s, up to 4.096 s, since the restart */
}
END_TEST

START_TEST(waiting_and_starting_take_their_time)
{
	dtss_task_id a = submit("red"), b = submit("red");
	struct dtss_attempt_stats st = { .size = sizeof st };

	engine_pass(&e, 60000);
	engine_join(&e, "w", 1, NULL);
	ck_assert_uint_eq(stats(0).waits.counts[8], 1); /* over 16 s, up to 66 s */
	ck_assert_uint_ge(stats(0).waits.sum_us, 60000000);
	ck_assert_uint_lt(stats(0).waits.sum_us, 61000000);
	engine_pass(&e, 10);
	engine_started(&e, a);
	dtss_sched_attempt_stats(e.s, &st);
	ck_assert_uint_eq(st.starts.counts[2], 1); /* over 4 ms, up to 16 ms */
	ck_assert_uint_eq(st.starts.sum_us, 10000);
	engine_exit(&e, a, 0);
	engine_cause_end(&e, b, DTSS_CAUSE_TIMEOUT);
	dtss_sched_attempt_stats(e.s, &st);
	ck_assert_uint_eq(st.succeeded, 1);
	ck_assert_uint_eq(st.others[DTSS_CAUSE_TIMEOUT], 1);
	ck_assert_uint_eq(stats(0).waits.counts[8], 2);
}
END_TEST

START_TEST(whoever_names_queues_cannot_fill_a_monitor)
{
	struct dtss_queue_stats st = { .size = sizeof st };
	char name[16];

	for (size_t i = 0; i < DTSS_QUEUE_STATS_MAX + 3; i++) {
		snprintf(name, sizeof name, "q%zu", i);
		submit(name);
	}
	ck_assert_str_eq(stats(DTSS_QUEUE_STATS_MAX - 1).queue, "q63");
	ck_assert_ptr_null(stats(DTSS_QUEUE_STATS_MAX).queue);
	ck_assert_uint_eq(stats(DTSS_QUEUE_STATS_MAX).tasks[DTSS_TASK_READY], 3);
	ck_assert_int_eq(dtss_sched_queue_stats(e.s, DTSS_QUEUE_STATS_MAX + 1, &st), DTSS_E_NOT_FOUND);
}
END_TEST

Suite *suite_unit_queue_stats(void)
{
	Suite *s = suite_create("unit_queue_stats");
	TCase *c = tcase_create("queue_stats");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_test(c, tasks_are_counted_by_queue);
	tcase_add_test(c, numbers_outlive_the_queue);
	tcase_add_test(c, what_waits_is_there_at_once_after_a_restart);
	tcase_add_test(c, waiting_and_starting_take_their_time);
	tcase_add_test(c, whoever_names_queues_cannot_fill_a_monitor);
	suite_add_tcase(s, c);
	return s;
}
