/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/slots.h"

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
	tcase_add_test(tcase, a_clock_that_was_ahead_holds_nothing_up);
	tcase_add_loop_test(tcase, an_interval_misses_slots_as_an_expression_does, 0, 4);
	tcase_add_test(tcase, an_interval_has_its_first_slot_at_its_beginning);
	tcase_add_loop_test(tcase, run_all_leaves_no_hole_after_a_short_absence, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
