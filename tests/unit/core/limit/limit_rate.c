/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_limit_rate(void);

static dtss_task_id rated(const char *key, uint64_t count, uint64_t period_ms, uint64_t burst)
{
	const struct dtss_rate rate = { key, count, period_ms, burst };
	struct dtss_task_spec spec = engine_spec("rated");
	dtss_task_id id;

	spec.rates = &rate;
	spec.rate_count = 1;
	spec.retry.attempts_max = 2;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	return id;
}

static void starts_after(dtss_task_id id, uint64_t ms)
{
	engine_pass(&e, ms - 1);
	ck_assert_state(&e, id, "ready");
	engine_pass(&e, 1);
	ck_assert_state(&e, id, "leased");
}

/* hatchet#4746: rate-limited tasks stalled after a restart. */
START_TEST(starts_are_spaced_evenly)
{
	dtss_task_id ids[4];

	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 4; i++)
		ids[i] = rated("api", 2, 4000, 0);
	ck_assert_state(&e, ids[0], "leased");
	ck_assert_uint_eq(engine_why(&e, ids[3]), DTSS_WHY_RATE);
	ck_assert_str_eq(engine_text(&e, ids[3]), "key \"api\" has reached its rate limit of 2 per 4 s; "
						  "the next start is in 2 s; this task is at position 3");
	for (int i = 1; i < 4; i++) {
		engine_pass(&e, 500);
		limited_survive(&e, _i);
		starts_after(ids[i], 1500);
	}
}
END_TEST

/* S26: a request can arrive after the limit's time has passed, but before the tick that opens the limit. */
START_TEST(a_rate_limit_whose_time_has_passed_is_not_the_reason)
{
	dtss_task_id id;

	engine_join(&e, "w", 1, NULL);
	rated("api", 1, 1000, 0);
	id = rated("api", 1, 1000, 0);
	engine_sleep(&e, 999);
	ck_assert_uint_eq(engine_why(&e, id), DTSS_WHY_RATE);
	engine_sleep(&e, 1);
	ck_assert_uint_eq(engine_why(&e, id), DTSS_WHY_BUSY);
}
END_TEST

/* temporal#10820 */
START_TEST(a_throttled_key_does_not_block_other_keys)
{
	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 20; i++)
		rated("slow", 1, 3600000, 0);
	ck_assert_state(&e, rated("fast", 1, 1000, 0), "leased");
	starts_after(rated("fast", 1, 1000, 0), 1000);
}
END_TEST

START_TEST(a_burst_starts_at_once_and_refills)
{
	engine_join(&e, "w", 16, NULL);
	for (int i = 0; i < 3; i++) {
		ck_assert_state(&e, rated("api", 1, 1000, 3), "leased");
		limited_survive(&e, _i);
	}
	starts_after(rated("api", 1, 1000, 3), 1000);
	engine_pass(&e, 20000);
	for (int i = 0; i < 4; i++)
		ck_assert_state(&e, rated("api", 1, 1000, 3), i < 3 ? "leased" : "ready");
}
END_TEST

START_TEST(a_key_is_remembered_until_its_debt_is_paid)
{
	size_t records;

	engine_join(&e, "w", 8, NULL);
	records = e.records.count;
	engine_exit(&e, rated("api", 1, 10000, 0), 0);
	ck_assert_uint_eq(e.records.count, records + 1);
	limited_survive(&e, _i);
	starts_after(rated("api", 1, 10000, 0), 10000);
	engine_exit(&e, (dtss_task_id){ 2 }, 0);
	limited_survive(&e, _i);
	engine_pass(&e, 10000);
	ck_assert_uint_eq(e.records.count, records);
}
END_TEST

START_TEST(a_retry_is_charged)
{
	dtss_task_id id;

	engine_join(&e, "w", 8, NULL);
	id = rated("api", 1, 5000, 0);
	engine_exit(&e, id, 1);
	starts_after(id, 5000);
}
END_TEST

START_TEST(a_task_that_waits_for_another_key_is_not_charged)
{
	const struct dtss_resource key = { "api", 1 };
	const struct dtss_rate rate = { "api", 1, 1000, 0 };
	struct dtss_task_spec spec = engine_spec("both");
	const struct dtss_limit_view *view;
	size_t count;

	engine_join(&e, "w", 8, NULL);
	limited_task(&e, "api", 1, NULL);
	spec.concurrency = &key;
	spec.rates = &rate;
	spec.concurrency_count = spec.rate_count = 1;
	engine_submit(&e, &spec);
	ck_assert_state(&e, rated("api", 1, 1000, 0), "leased");
	ck_assert_int_eq(dtss_sched_limit_list(e.s, e.now, NULL, &view, &count), 0);
	ck_assert_uint_eq(count, 1);
	ck_assert_uint_eq(view->waiting, 1);
	ck_assert_uint_eq(view->running, 2);
	ck_assert_uint_eq(view->next_ms, 1000);
}
END_TEST

START_TEST(the_slowest_rate_wins_and_an_override_applies_at_once)
{
	struct dtss_limit_settings set = {
		.key = "api", .fields = DTSS_SHARE_RATE, .rate_count = 1, .rate_period_ms = 3000
	};
	dtss_task_id next;

	engine_join(&e, "w", 8, NULL);
	rated("api", 1, 3600000, 0);
	next = rated("api", 100, 1000, 0);
	engine_pass(&e, 2000);
	limited_key_set(&e, set);
	limited_survive(&e, _i);
	starts_after(next, 1000);
}
END_TEST

START_TEST(a_clock_that_went_back_does_not_stall_the_key)
{
	dtss_task_id next;

	engine_join(&e, "w", 8, NULL);
	rated("api", 1, 1000, 0);
	next = rated("api", 1, 1000, 0);
	e.now.wall_ns -= INT64_C(86400) * 1000000000;
	limited_survive(&e, _i);
	starts_after(next, 1000);
}
END_TEST

START_TEST(a_declined_assignment_is_refunded)
{
	const struct dtss_outcome declined = { .cause = DTSS_CAUSE_RELEASED, .err = 65537 };
	dtss_task_id id;

	engine_join(&e, "w", 8, NULL);
	id = rated("api", 1, 5000, 0);
	ck_assert_int_eq(engine_ended(&e, id, &declined), 0);
	engine_pump(&e);
	limited_survive(&e, _i);
	engine_wait(&e, id, DTSS_TASK_LEASED, 200);
	ck_assert_state(&e, rated("api", 1, 5000, 0), "ready");
}
END_TEST

START_TEST(a_late_decline_does_not_refund_another_start)
{
	const struct dtss_outcome declined = { .cause = DTSS_CAUSE_RELEASED, .err = 65537 };
	dtss_task_id id;

	engine_join(&e, "w", 8, NULL);
	id = rated("api", 1, 1000, 0);
	starts_after(rated("api", 1, 1000, 0), 1000);
	ck_assert_int_eq(engine_ended(&e, id, &declined), 0);
	starts_after(id, 1000);
}
END_TEST

START_TEST(sharing_a_key_keeps_its_latest_start)
{
	const struct dtss_rate rate = { "api", 1, 2000, 0 };
	struct dtss_task_spec spec = engine_spec("rated");
	dtss_task_id ids[3];

	spec.owner = "alice";
	spec.rates = &rate;
	spec.rate_count = 1;
	engine_join(&e, "w", 8, NULL);
	for (int i = 0; i < 3; i++)
		ids[i] = engine_submit(&e, &spec);
	engine_pump(&e);
	for (int i = 1; i < 3; i++) {
		engine_pass(&e, 500);
		limited_key_set(&e, (struct dtss_limit_settings){
					    .key = "api", .fields = DTSS_SHARE_SHARED, .shared = i == 1 });
		limited_survive(&e, _i);
		starts_after(ids[i], 1500);
	}
}
END_TEST

START_TEST(an_override_of_the_other_kind_is_not_listed_as_in_force)
{
	const struct dtss_limit_view *views;
	size_t count;

	limited_key_set(
		&e, (struct dtss_limit_settings){ .key = "api", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 1 });
	rated("api", 1, 1000, 0);
	ck_assert_int_eq(dtss_sched_limit_list(e.s, e.now, NULL, &views, &count), 0);
	ck_assert(count == 1 && views[0].overridden == DTSS_SHARE_CONCURRENCY && views[0].concurrency == 0);
}
END_TEST

Suite *suite_unit_limit_rate(void)
{
	Suite *s = suite_create("unit/limit_rate");
	TCase *c = tcase_create("limit_rate");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, starts_are_spaced_evenly, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_throttled_key_does_not_block_other_keys);
	tcase_add_loop_test(c, a_burst_starts_at_once_and_refills, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_key_is_remembered_until_its_debt_is_paid, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_rate_limit_whose_time_has_passed_is_not_the_reason);
	tcase_add_test(c, a_retry_is_charged);
	tcase_add_test(c, a_task_that_waits_for_another_key_is_not_charged);
	tcase_add_loop_test(c, the_slowest_rate_wins_and_an_override_applies_at_once, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_clock_that_went_back_does_not_stall_the_key, 0, LIMITED_EVENTS);
	tcase_add_loop_test(c, a_declined_assignment_is_refunded, 0, LIMITED_EVENTS);
	tcase_add_test(c, a_late_decline_does_not_refund_another_start);
	tcase_add_loop_test(c, sharing_a_key_keeps_its_latest_start, 0, LIMITED_EVENTS);
	tcase_add_test(c, an_override_of_the_other_kind_is_not_listed_as_in_force);
	suite_add_tcase(s, c);
	return s;
}
