/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/schedule/slots.h"

Suite *suite_unit_node_schedule_skips(void);

#define MINUTE (60 * S)
#define REASON(name, value, text) [value] = (text),

static void verb(uint32_t what, int64_t slot_ns)
{
	slots_ask(&(struct dtss_schedule_request){ .what = what, .name = "a", .slot_ns = slot_ns }, 0);
}

/* Describes the status of schedule "a", with times in minutes after noon. A star marks a record that a backfill can fill. */
static const char *status(void)
{
	static const char *const reasons[] = { DTSS_SLOT_MAP(REASON) };
	static char text[4096];
	const struct dtss_schedule_status *s = slots_get("a")->schedule->status;
	char *at = text;

	*at = '\0';
	for (size_t i = 0; s != NULL && i < s->skip_count; i++)
		at += sprintf(at, "%d..%d %dx %s%s%s; ", (int)((s->skips[i].first_ns - NOON) / MINUTE),
			      (int)((s->skips[i].last_ns - NOON) / MINUTE), (int)s->skips[i].count,
			      reasons[s->skips[i].reason], s->skips[i].flags & DTSS_SKIP_SIGNAL ? " signal" : "",
			      s->skips[i].flags & DTSS_SKIP_FILLABLE ? "*" : "");
	if (s != NULL && s->unlisted > 0)
		at += sprintf(at, "%d unlisted; ", (int)s->unlisted);
	for (size_t i = 0; s != NULL && i < s->warning_count; i++)
		at += sprintf(at, "%s", dtss_reason_code(s->warnings[i].reason));
	return text;
}

static int logged(void)
{
	struct dtss_warning warning;
	int count = 0;

	for (; dtss_node_skipping(slots.node, &warning); count++)
		ck_assert_ptr_nonnull(strstr(warning.message, "schedule a has skipped"));
	return count;
}

static void be_down(int64_t ns)
{
	dtss_node_close(slots.node);
	slots.now.wall_ns += ns;
	slots_open();
	slots_pass(0.1);
}

/* S64 */
START_TEST(a_hung_run_makes_one_record_and_one_log_line)
{
	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 });
	slots_pass(61);
	ck_assert_str_eq(status(), "");
	slots_pass(60);
	ck_assert_int_eq(logged(), 1);
	slots_pass(120);
	ck_assert_int_eq(logged(), 0);
	ck_assert_uint_eq(dtss_node_skipped(slots.node, DTSS_SLOT_RUNNING), 3);
	slots_restart();
	ck_assert_str_eq(status(), "2..4 3x running*; skipping");
	slots_pass(60);
	ck_assert_int_eq(logged(), 0);
	slots_works("2026-01-01T12:01:00Z");
	slots_pass(60);
	ck_assert_str_eq(status(), "2..5 4x running*; ");
	slots_pass(60);
	ck_assert_str_eq(status(), "2..5 4x running*; 7..7 1x running*; skipping");
	ck_assert_int_eq(logged(), 1);
}
END_TEST

START_TEST(a_pause_an_excluded_day_and_an_allowed_skip_are_recorded_without_a_warning)
{
	static const char *const expected[] = { "1..3 3x paused*; ", "1..3 3x excluded; ", "2..3 2x running*; " };

	slots.task.allow = _i == 2 ? DTSS_WARNING_BIT(DTSS_WARNING_SKIPPING) : 0;
	slots_put("a", "* * * * *", (struct dtss_schedule){ .except = _i == 1 ? "2026-01-01" : NULL });
	slots.task.allow = 0;
	if (_i == 0)
		verb(DTSS_SCHEDULE_PAUSE, 0);
	slots_pass(181);
	verb(DTSS_SCHEDULE_RESUME, 0);
	ck_assert_str_eq(status(), expected[_i]);
	ck_assert_int_eq(logged(), 0);
}
END_TEST

START_TEST(a_backfill_takes_its_time_out_of_the_record)
{
	slots_put("a", _i ? "@every 1m" : "* * * * *", (struct dtss_schedule){ 0 });
	be_down(6 * MINUTE + S);
	ck_assert_str_eq(status(), "1..5 5x missed*; ");
	ck_assert_int_eq(logged(), 1);
	verb(DTSS_SCHEDULE_FIRE, NOON + 3 * MINUTE);
	verb(DTSS_SCHEDULE_FIRE, NOON + MINUTE + S); /* It is none of the schedule's times. */
	ck_assert_str_eq(status(), "1..2 2x missed*; 4..5 2x missed*; ");
	verb(DTSS_SCHEDULE_FIRE, NOON + MINUTE);
	verb(DTSS_SCHEDULE_FIRE, NOON + 5 * MINUTE);
	slots_restart();
	ck_assert_str_eq(status(), "2..2 1x missed*; 4..4 1x missed*; ");
	verb(DTSS_SCHEDULE_FIRE, NOON + 2 * MINUTE);
	verb(DTSS_SCHEDULE_FIRE, NOON + 4 * MINUTE);
	ck_assert_str_eq(status(), "");
}
END_TEST

START_TEST(an_edit_keeps_the_records_and_a_removal_deletes_them)
{
	slots_put("a", "*/2 * * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_SKIP });
	be_down(7 * MINUTE + S);
	slots_put("a", "*/2 * * * *", (struct dtss_schedule){ .overlap = DTSS_OVERLAP_ALLOW });
	ck_assert_str_eq(status(), "2..6 3x missed*; skipping");
	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 }); /* A backfill would now run five times. */
	ck_assert_str_eq(status(), "2..6 3x missed; skipping");
	verb(DTSS_SCHEDULE_REMOVE, 0);
	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 });
	ck_assert_str_eq(status(), "");
}
END_TEST

START_TEST(the_oldest_records_are_dropped_and_counted)
{
	const struct dtss_schedule_status *s;

	slots_put("a", "@every 1s", (struct dtss_schedule){ 0 });
	for (int i = 0; i < DTSS_SKIPS_MAX + 2; i++) {
		slots_pass(3);
		ck_assert_str_ne(slots_work(), "");
	}
	s = slots_get("a")->schedule->status;
	ck_assert_uint_eq(s->skip_count, DTSS_SKIPS_MAX);
	ck_assert_int_eq(s->skips[0].first_ns, NOON + 8 * S);
	ck_assert_uint_eq(s->unlisted, 4);
}
END_TEST

START_TEST(times_that_come_again_after_a_jump_of_the_clock_leave_the_record)
{
	slots_put("a", "0 * * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_SKIP });
	be_down(330 * MINUTE);
	ck_assert_str_eq(status(), "60..300 5x missed*; skipping");
	be_down(-271 * MINUTE);
	slots_pass(61);
	ck_assert_str_eq(status(), "120..300 4x missed*; "); /* The run at 60 has ended the skipping. */
}
END_TEST

START_TEST(a_pause_skips_only_the_signal_of_a_boot)
{
	struct dtss_schedule_request signal = { .what = DTSS_SCHEDULE_SIGNAL, .name = _i ? "go" : "boot:w" };

	slots_put("a", NULL, (struct dtss_schedule){ .signal = signal.name });
	slots_ask(&signal, 0);
	slots_pass(1);
	verb(DTSS_SCHEDULE_PAUSE, 0);
	for (int i = 0; i < 2; i++) {
		slots_pass(60);
		slots_ask(&signal, 0);
		ck_assert_ptr_null(dtss_node_answer_warning(slots.node, 0));
	}
	slots_pass(1);
	ck_assert_str_eq(status(), _i ? "" : "1..2 2x paused signal; ");
}
END_TEST

Suite *suite_unit_node_schedule_skips(void)
{
	Suite *suite = suite_create("unit/node_schedule_skips");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_test(tcase, a_hung_run_makes_one_record_and_one_log_line);
	tcase_add_loop_test(tcase, a_pause_an_excluded_day_and_an_allowed_skip_are_recorded_without_a_warning, 0, 3);
	tcase_add_loop_test(tcase, a_backfill_takes_its_time_out_of_the_record, 0, 2);
	tcase_add_test(tcase, an_edit_keeps_the_records_and_a_removal_deletes_them);
	tcase_add_test(tcase, the_oldest_records_are_dropped_and_counted);
	tcase_add_test(tcase, times_that_come_again_after_a_jump_of_the_clock_leave_the_record);
	tcase_add_loop_test(tcase, a_pause_skips_only_the_signal_of_a_boot, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
