/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"

Suite *suite_unit_queue_health(void);

static struct dtss_queue_health health_of(const char *queue)
{
	struct dtss_queue_health h;

	engine_pump(&e);
	dtss_sched_queue_health(e.s, e.now, queue, &h);
	return h;
}

static struct dtss_queue_health health(void)
{
	return health_of("mail");
}

static struct dtss_task_spec mail(void)
{
	struct dtss_task_spec spec = engine_spec("job");

	spec.queue = "mail";
	return spec;
}

static dtss_task_id submit(struct dtss_task_spec spec)
{
	const dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

/* This task keeps the queue in use, and never runs. */
static void submit_unplaceable(void)
{
	struct dtss_task_spec spec = mail();

	spec.tags = (const char *[]){ "none" };
	spec.tag_count = 1;
	submit(spec);
}

static void run(int count, int32_t exit_code)
{
	while (count-- > 0)
		ck_assert_int_eq(engine_exit(&e, submit(mail()), exit_code), 0);
}

START_TEST(the_oldest_task_need_not_be_the_next)
{
	struct dtss_task_spec urgent = mail();
	dtss_task_id old = submit(mail()), middle, young;

	urgent.priority = 9;
	engine_pass(&e, 1000);
	middle = submit(urgent);
	engine_pass(&e, 200);
	young = submit(mail());
	engine_pass(&e, 30);
	ck_assert_uint_eq(health().oldest_ready_ms, 1230);
	engine_join(&e, "w", 1, NULL);
	settles_in(middle, DTSS_TASK_LEASED);
	ck_assert_uint_eq(health().oldest_ready_ms, 1230);
	engine_exit(&e, middle, 0);
	settles_in(old, DTSS_TASK_LEASED);
	ck_assert_uint_eq(health().oldest_ready_ms, 30);
	engine_exit(&e, old, 0);
	settles_in(young, DTSS_TASK_LEASED);
	ck_assert_uint_eq(health().oldest_ready_ms, 0);
	ck_assert_uint_eq(health_of("other").oldest_ready_ms, 0);
}
END_TEST

START_TEST(a_task_that_returns_from_a_backoff_is_young)
{
	struct dtss_task_spec spec = mail();
	dtss_task_id id;

	spec.retry = (struct dtss_retry){ .attempts_max = 2, .backoff_ms_min = 1000, .jitter = DTSS_JITTER_OFF };
	id = submit(spec);
	engine_pass(&e, 60000);
	engine_join(&e, "w", 1, NULL);
	engine_exit(&e, id, 1);
	settles_in(engine_task(&e, "takes the slot"), DTSS_TASK_LEASED);
	engine_pass(&e, 900);
	ck_assert_uint_eq(health().oldest_ready_ms, 0);
	engine_pass(&e, 150);
	ck_assert_uint_eq(health().oldest_ready_ms, 50);
}
END_TEST

/* With ageing, the engine also estimates the wait under the previous leader. */
START_TEST(a_new_leader_counts_anew)
{
	engine_close(&e);
	engine_open(&e, &(struct dtss_config){ .size = sizeof(struct dtss_config), .ageing_ms = _i ? 1000 : 0 });
	engine_join(&e, "w", 1, NULL);
	submit_unplaceable();
	run(20, 1);
	engine_pass(&e, 5000);
	ck_assert_uint_eq(health().oldest_ready_ms, 5000);
	engine_takeover(&e);
	engine_pass(&e, 70);
	ck_assert_uint_eq(health().oldest_ready_ms, 70);
	ck_assert_uint_eq(health().recent_attempts, 0);
}
END_TEST

/* 32 bits of milliseconds end after 49.7 days. The new leader's estimate of the wait reaches back across such a boundary. */
START_TEST(the_age_does_not_wrap_after_49_days)
{
	const uint64_t day_ms = 86400000;

	engine_close(&e);
	engine_open(&e, &(struct dtss_config){ .size = sizeof(struct dtss_config), .ageing_ms = _i ? 1000 : 0 });
	engine_pass(&e, 40 * day_ms);
	submit_unplaceable();
	engine_pass(&e, 20 * day_ms);
	if (_i)
		engine_takeover(&e);
	for (uint64_t days = 10; days <= 400; days += 10) {
		engine_pass(&e, 10 * day_ms);
		ck_assert_uint_eq(health().oldest_ready_ms, (days + (_i ? 0 : 20)) * day_ms);
	}
}
END_TEST

START_TEST(it_takes_twenty_failures_and_a_majority)
{
	engine_join(&e, "w", 1, NULL);
	run(19, 1);
	ck_assert(!health().failing);
	run(1, 1);
	ck_assert(health().failing);
	run(100, 0);
	run(25, 1);
	ck_assert_uint_eq(health().recent_attempts, 50);
	ck_assert_uint_eq(health().recent_failures, 25);
	ck_assert(!health().failing);
	run(1, 1);
	ck_assert(health().failing);
}
END_TEST

START_TEST(five_successes_are_a_recovery)
{
	engine_join(&e, "w", 1, NULL);
	submit_unplaceable();
	run(200, 1);
	run(4, 0);
	ck_assert(health().failing);
	run(1, 0);
	ck_assert(!health().failing);
}
END_TEST

START_TEST(one_success_is_enough_if_no_task_is_left)
{
	engine_join(&e, "w", 1, NULL);
	run(30, 1);
	ck_assert(health().failing);
	run(1, 0);
	ck_assert(!health().failing);
}
END_TEST

START_TEST(old_failures_are_forgotten)
{
	engine_join(&e, "w", 1, NULL);
	run(30, 1);
	engine_pass(&e, 15 * 60 * 1000 - 1);
	ck_assert(health().failing);
	engine_pass(&e, 1);
	ck_assert(!health().failing);
	run(1, 1);
	ck_assert_uint_eq(health().recent_failures, 1);
}
END_TEST

START_TEST(only_successes_and_own_failures_count)
{
	struct dtss_queue_stats stats = { .size = sizeof stats };
	struct dtss_task_spec spec = mail();
	struct dtss_outcome snooze = { 0 };
	dtss_task_id id;

	spec.retry.attempts_max = 3;
	id = submit(spec);
	engine_join(&e, "w", 1, NULL);
	ck_assert_int_eq(dtss_outcome_set_control(&snooze, DTSS_CONTROL_SNOOZE, 1), 0);
	for (int i = 0; i < 30; i++) {
		ck_assert_int_eq(engine_ended(&e, id, &snooze), 0);
		engine_wait(&e, id, DTSS_TASK_LEASED, 60000);
	}
	ck_assert_int_eq(engine_cause_end(&e, id, DTSS_CAUSE_RELEASED), 0);
	engine_wait(&e, id, DTSS_TASK_LEASED, 60000);
	ck_assert_uint_eq(health().recent_attempts, 0);
	ck_assert_int_eq(engine_cause_end(&e, id, DTSS_CAUSE_TIMEOUT), 0);
	engine_wait(&e, id, DTSS_TASK_LEASED, 60000);
	engine_exit(&e, id, 0);
	ck_assert_int_eq(dtss_sched_queue_stats(e.s, 0, &stats), 0);
	ck_assert_uint_eq(stats.attempts_failed, 1);
	ck_assert_uint_eq(stats.attempts_succeeded, 1);
	ck_assert_uint_eq(health().recent_attempts, 2);
}
END_TEST

START_TEST(a_queue_beyond_the_statistics_has_its_own_verdict)
{
	struct dtss_task_spec spec = mail();
	char name[16];

	spec.queue = name;
	spec.tags = (const char *[]){ "none" };
	spec.tag_count = 1;
	for (int i = 0; i <= DTSS_QUEUE_STATS_MAX; i++) {
		snprintf(name, sizeof name, "q%d", i);
		submit(spec);
	}
	engine_pass(&e, 40);
	submit_unplaceable();
	engine_join(&e, "w", 1, NULL);
	run(20, 1);
	ck_assert(health().failing && health_of(NULL).failing && !health_of(name).failing);
	ck_assert_uint_eq(health_of(NULL).oldest_ready_ms, 40);
}
END_TEST

Suite *suite_unit_queue_health(void)
{
	Suite *s = suite_create("unit/queue_health");
	TCase *c = tcase_create("all");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_test(c, the_oldest_task_need_not_be_the_next);
	tcase_add_test(c, a_task_that_returns_from_a_backoff_is_young);
	tcase_add_loop_test(c, a_new_leader_counts_anew, 0, 2);
	tcase_add_loop_test(c, the_age_does_not_wrap_after_49_days, 0, 2);
	tcase_add_test(c, it_takes_twenty_failures_and_a_majority);
	tcase_add_test(c, five_successes_are_a_recovery);
	tcase_add_test(c, one_success_is_enough_if_no_task_is_left);
	tcase_add_test(c, old_failures_are_forgotten);
	tcase_add_test(c, only_successes_and_own_failures_count);
	tcase_add_test(c, a_queue_beyond_the_statistics_has_its_own_verdict);
	suite_add_tcase(s, c);
	return s;
}
