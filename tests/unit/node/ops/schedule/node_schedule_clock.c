/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "node/ops/ops.h"
#include "support/schedule/slots.h"

Suite *suite_unit_node_schedule_clock(void);

/* What becomes of schedules when the wall clock is set. */
START_TEST(a_wall_clock_that_is_set_back_fires_nothing_twice)
{
	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ 0 });
	slots_pass(301);
	slots_works("2026-01-01T12:05:00Z");
	slots.now.wall_ns -= 3600 * S; /* waits until it is later than it was */
	slots_pass(3600);
	slots_works("");
	slots_pass(301);
	slots_works("2026-01-01T12:10:00Z");
}
END_TEST

START_TEST(one_that_is_set_back_by_many_hours_is_believed)
{
	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ 0 });
	slots_pass(301);
	slots_works("2026-01-01T12:05:00Z");
	slots.now.wall_ns -= 4 * 3600 * S;
	slots_pass(301);
	slots_works("2026-01-01T08:10:00Z");
	slots_works("");
}
END_TEST

static const char *const five_minutes[] = { "*/5 * * * *", "@every 5m" };

static void clock_shows(int64_t seconds_after_noon)
{
	slots.now.wall_ns = NOON + seconds_after_noon * S;
	slots_pass(1);
}

/* S17 */
START_TEST(slots_that_ran_are_passed_over_when_the_clock_comes_again)
{
	slots_put("a", five_minutes[_i], (struct dtss_schedule){ .overlap = DTSS_OVERLAP_ALLOW });
	slots_pass(601);
	slots_works("2026-01-01T12:05:00Z");
	slots_works("2026-01-01T12:10:00Z");
	slots.now.wall_ns = NOON - (4 * 3600 + 17) * S;
	ck_assert_int_eq(slots_get("a")->next_ns, NOON - 4 * 3600 * S);
	slots_pass(18);
	slots_works("2026-01-01T08:00:00Z");
	slots_restart();
	clock_shows(0);
	slots_works("2026-01-01T12:00:00Z");
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + 900 * S);
	slots_pass(900);
	slots_works("2026-01-01T12:15:00Z");
	slots_works("");
}
END_TEST

/* Twelve absences of two days have filled the list of spans before the clock goes wrong. */
START_TEST(slots_missed_by_a_clock_that_was_ahead_run_at_their_time)
{
	const int64_t ahead = _i / 2 ? 365 * 86400 : 4 * 3600;

	clock_shows(-24 * 86400 - 1);
	slots_put("a", five_minutes[_i % 2], (struct dtss_schedule){ 0 });
	for (int day = -22; day <= 0; day += 2) {
		clock_shows(day * 86400);
		ck_assert_str_ne(slots_work(), "");
	}
	clock_shows(ahead);
	ck_assert_str_ne(slots_work(), "");
	clock_shows(7);
	for (int i = 1; i < 47; i++) {
		clock_shows(i * 300);
		ck_assert_int_eq(slots_get("a")->last_ns, NOON + i * 300 * S);
		ck_assert_str_ne(slots_work(), "");
	}
	clock_shows(ahead - 300);
	ck_assert_str_ne(slots_work(), "");
	clock_shows(ahead);
	slots_works("");
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + (ahead + 300) * S);
}
END_TEST

START_TEST(a_clock_that_was_behind_makes_up_for_nothing_if_the_last_slots_ran)
{
	slots_put("a", five_minutes[_i % 2],
		  (struct dtss_schedule){ .missed = _i / 2 ? DTSS_MISSED_ALL : DTSS_MISSED_ONCE,
					  .missed_max = 2,
					  .overlap = DTSS_OVERLAP_ALLOW });
	slots_pass(700);
	clock_shows(-365 * 86400);
	clock_shows(710);
	ck_assert_uint_eq(slots_get("a")->runs, 2);
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + 900 * S);
}
END_TEST

START_TEST(a_jump_is_measured_from_the_clock_and_not_from_the_slot)
{
	slots_put("a", "0 13 * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_SKIP });
	clock_shows(4 * 3600);
	ck_assert_uint_eq(slots_get("a")->skips, 1);
	clock_shows(60);
	clock_shows(3600);
	slots_works("2026-01-01T13:00:00Z");
}
END_TEST

START_TEST(catching_up_leaves_out_a_slot_that_was_fired_by_hand)
{
	struct dtss_schedule_request fire = { .what = DTSS_SCHEDULE_FIRE, .name = "a", .slot_ns = NOON - 7200 * S };

	slots_put("a", "@hourly", (struct dtss_schedule){ .missed = DTSS_MISSED_ALL, .overlap = DTSS_OVERLAP_ALLOW });
	slots_ask(&fire, 0);
	slots_works("2026-01-01T10:00:00Z");
	clock_shows(-4 * 3600);
	clock_shows(-1800);
	slots_works("2026-01-01T09:00:00Z");
	slots_works("2026-01-01T11:00:00Z");
	slots_works("");
	slots_ask(&fire, DTSS_E_CONFLICT);
}
END_TEST

START_TEST(no_slot_runs_twice_after_more_jumps_than_there_are_spans)
{
	char ran[101] = { 0 };

	slots_put("a", "@hourly", (struct dtss_schedule){ 0 });
	for (int i = 1; i <= 202; i++) {
		clock_shows(i * 37 % 101 * 3600);
		while (slots_work()[0])
			ck_assert_int_eq(ran[(slots_get("a")->last_ns - NOON) / (3600 * S)]++, 0);
	}
	ck_assert_uint_gt(slots_get("a")->runs, 16);
}
END_TEST

START_TEST(progress_that_was_stored_without_spans_doubles_no_slot)
{
	const struct slots old = {
		.created_ns = NOON, .decided_ns = NOON + 600 * S, .last_ns = NOON + 600 * S, .runs = 2
	};
	uint8_t bytes[SLOTS_BYTES_MAX];
	size_t len = slots_encode(&old, bytes, sizeof bytes);

	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_SKIP });
	ck_assert_int_eq(node_engine_put(slots.node, slots.now, "slots/a", bytes, len), 0);
	slots_pass(1);
	slots_restart();
	clock_shows(-4 * 3600 - 1);
	slots_works("2026-01-01T08:00:00Z");
	clock_shows(300);
	slots_works("");
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + 900 * S);
}
END_TEST

/* What was to be looked at soon, by a clock that was ahead, does not wait until that time comes again. */
START_TEST(a_clock_that_was_ahead_holds_nothing_up)
{
	struct dtss_work w;

	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ .overlap = DTSS_OVERLAP_QUEUE });
	dtss_node_close(slots.node);
	slots.now.wall_ns += 7200 * S;
	slots_open();
	slots.now.wall_ns -= 7200 * S;
	slots_pass(301);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	slots_pass(300);
	slots.now.wall_ns -= 3600 * S;
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, NULL), 0);
	slots_pass(6);
	slots_works("2026-01-01T12:10:00Z");
	slots_works("");
}
END_TEST

START_TEST(run_all_leaves_no_hole_after_a_short_absence)
{
	static const uint32_t overlaps[] = { DTSS_OVERLAP_SKIP, DTSS_OVERLAP_QUEUE };

	slots_put("a", "*/10 * * * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_ALL, .overlap = overlaps[_i] });
	slots.now.wall_ns += 31 * S;
	slots_pass(1);
	slots_works("2026-01-01T12:00:10Z");
	slots_pass(1);
	slots_works("2026-01-01T12:00:20Z");
	slots_pass(1);
	slots_works("2026-01-01T12:00:30Z");
	ck_assert_uint_eq(slots_get("a")->skips, 0);
	slots_pass(30); /* It has caught up, and the task of 12:00:40 lives through two slots. */
	ck_assert_uint_eq(slots_get("a")->skips, overlaps[_i] == DTSS_OVERLAP_SKIP ? 2 : 1);
}
END_TEST

START_TEST(an_interval_misses_slots_as_an_expression_does)
{
	const struct dtss_schedule def = { .missed = (uint32_t)_i % 3, .missed_max = 2, .overlap = DTSS_OVERLAP_ALLOW };
	struct dtss_schedule_view fields, interval;

	slots_put("fields", "0 * * * *", def);
	slots_put("interval", "@every 1h", def);
	if (_i == 3) {
		slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "fields" }, 0);
		slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "interval" }, 0);
	}
	for (int hours = 1; hours <= 6; hours++) { /* The last jump ends just behind a slot. */
		slots.now.wall_ns += (hours * 3600 + 600) * S;
		slots_pass(1);
		fields = *slots_get("fields");
		interval = *slots_get("interval");
		ck_assert_uint_eq(interval.runs, fields.runs);
		ck_assert_uint_eq(interval.skips, fields.skips);
		ck_assert_int_eq(interval.last_ns, fields.last_ns);
		ck_assert_int_eq(interval.next_ns, fields.next_ns);
	}
}
END_TEST

START_TEST(an_interval_has_its_first_slot_at_its_beginning)
{
	slots_put("a", "@every 90s", (struct dtss_schedule){ .begin_ns = NOON + 60 * S });
	slots_pass(61);
	slots_works("2026-01-01T12:01:00Z");
	slots_pass(90);
	slots_works("2026-01-01T12:02:30Z");
}
END_TEST

Suite *suite_unit_node_schedule_clock(void)
{
	Suite *suite = suite_create("unit/node_schedule_clock");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_test(tcase, a_wall_clock_that_is_set_back_fires_nothing_twice);
	tcase_add_test(tcase, one_that_is_set_back_by_many_hours_is_believed);
	tcase_add_loop_test(tcase, slots_that_ran_are_passed_over_when_the_clock_comes_again, 0, 2);
	tcase_add_loop_test(tcase, slots_missed_by_a_clock_that_was_ahead_run_at_their_time, 0, 4);
	tcase_add_loop_test(tcase, a_clock_that_was_behind_makes_up_for_nothing_if_the_last_slots_ran, 0, 4);
	tcase_add_test(tcase, a_jump_is_measured_from_the_clock_and_not_from_the_slot);
	tcase_add_test(tcase, catching_up_leaves_out_a_slot_that_was_fired_by_hand);
	tcase_add_test(tcase, no_slot_runs_twice_after_more_jumps_than_there_are_spans);
	tcase_add_test(tcase, progress_that_was_stored_without_spans_doubles_no_slot);
	tcase_add_test(tcase, a_clock_that_was_ahead_holds_nothing_up);
	tcase_add_loop_test(tcase, an_interval_misses_slots_as_an_expression_does, 0, 4);
	tcase_add_test(tcase, an_interval_has_its_first_slot_at_its_beginning);
	tcase_add_loop_test(tcase, run_all_leaves_no_hole_after_a_short_absence, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
