/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/schedule/slots.h"

Suite *suite_unit_node_schedule(void);

/* S17 */
START_TEST(each_slot_has_its_task)
{
	const struct dtss_schedule_view *v = slots_put("a", "*/5 * * * *", (struct dtss_schedule){ 0 });

	ck_assert_int_eq(v->next_ns, NOON + 300 * S);
	slots_works("");
	slots_pass(301);
	slots_works("2026-01-01T12:05:00Z");
	slots_works("");
	slots_pass(300);
	slots_works("2026-01-01T12:10:00Z");
	v = slots_get("a");
	ck_assert_uint_eq(v->runs, 2);
	ck_assert_uint_eq(v->skips, 0);
	ck_assert_uint_eq(v->last_task.v, 2);
	ck_assert_int_eq(v->last_ns, NOON + 600 * S);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "a" }, 0);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_GET, .name = "a" }, DTSS_E_NOT_FOUND);
	slots_pass(900);
	slots_works("");
}
END_TEST

/* Killed between two slots, at one, or behind it: each is there once. */
START_TEST(a_restart_neither_loses_nor_doubles_a_slot)
{
	slots_put("a", "* * * * * *", (struct dtss_schedule){ .overlap = DTSS_OVERLAP_ALLOW });
	for (int i = 0; i < 20; i++) {
		slots_pass(1 + i % 3 * 0.37);
		dtss_node_close(slots.node);
		slots.now.mono_ns += (uint64_t)(i % 4) * (uint64_t)S;
		slots.now.wall_ns += i % 4 * S;
		slots_open();
	}
	slots_pass(0.5);
	for (int64_t second = 1; second <= (slots.now.wall_ns - NOON) / S; second++) {
		char slot[40];

		snprintf(slot, sizeof slot, "2026-01-01T12:%02d:%02dZ", (int)(second / 60), (int)(second % 60));
		slots_works(slot);
	}
	slots_works("");
}
END_TEST

/* Three hours away, with a schedule each hour; the last slot came ten minutes ago. */
static void away(uint32_t missed, uint32_t max)
{
	slots_put("a", "0 * * * *",
		  (struct dtss_schedule){ .missed = missed, .missed_max = max, .overlap = DTSS_OVERLAP_ALLOW });
	slots_pass(1);
	slots.now.wall_ns += 3 * 3600 * S + 600 * S;
	slots.now.mono_ns += (uint64_t)(3 * 3600 * S + 600 * S);
	slots_pass(1);
}

START_TEST(of_missed_slots_the_last_runs)
{
	away(DTSS_MISSED_ONCE, 0);
	slots_works("2026-01-01T15:00:00Z");
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->skips, 2);
	ck_assert_int_eq(slots.answer.u.schedules.views->skipped_for, DTSS_SLOT_MISSED);
}
END_TEST

START_TEST(missed_slots_can_be_left_out)
{
	away(DTSS_MISSED_SKIP, 0);
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->skips, 3);
}
END_TEST

START_TEST(or_run_up_to_a_number)
{
	away(DTSS_MISSED_ALL, 2);
	slots_works("2026-01-01T14:00:00Z");
	slots_works("2026-01-01T15:00:00Z");
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->skips, 1);
}
END_TEST

START_TEST(one_that_has_just_come_runs_for_those_that_were_missed)
{
	slots_put("a", "0 * * * *", (struct dtss_schedule){ 0 });
	slots.now.wall_ns += 3 * 3600 * S + 5 * S;
	slots.now.mono_ns += (uint64_t)(3 * 3600 * S + 5 * S);
	slots_pass(1);
	slots_works("2026-01-01T15:00:00Z");
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->skips, 2);
}
END_TEST

/* A task that takes ten minutes, each five. */
static struct dtss_work long_one(uint32_t overlap)
{
	struct dtss_work w;

	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ .overlap = overlap });
	slots_pass(301);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	slots_pass(600);
	return w;
}

START_TEST(a_slot_is_skipped_while_an_earlier_one_runs)
{
	struct dtss_work w = long_one(DTSS_OVERLAP_SKIP);

	slots_works("");
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, NULL), 0);
	ck_assert_uint_eq(slots_get("a")->skips, 2);
	ck_assert_int_eq(slots.answer.u.schedules.views->skipped_for, DTSS_SLOT_RUNNING);
	slots_pass(300);
	slots_works("2026-01-01T12:20:00Z");
}
END_TEST

/* Somebody does the last one again, by hand, and that takes its time. */
START_TEST(or_while_it_is_retried)
{
	struct dtss_outcome failed = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	struct dtss_task_spec once = slots.task;
	struct dtss_work w;
	dtss_task_id id;

	slots.task.retry.attempts_max = 1;
	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ .overlap = DTSS_OVERLAP_SKIP });
	slots.task = once;
	slots_pass(301);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	id = w.task;
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, &failed), 0);
	slots_pass(1);
	ck_assert_int_eq(dtss_node_request(slots.node, slots.now,
					   &(struct dtss_request){ .size = sizeof(struct dtss_request),
								   .type = DTSS_REQUEST_RETRY,
								   .u.task = id }),
			 0);
	slots_pass(1);
	ck_assert_int_eq(dtss_node_answer(slots.node, &slots.answer), 1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	ck_assert_uint_ne(w.task.v, id.v);
	slots_pass(300);
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->skips, 1);
}
END_TEST

START_TEST(or_waits_for_its_end)
{
	struct dtss_work w = long_one(DTSS_OVERLAP_QUEUE);

	slots_works("");
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, NULL), 0);
	slots_pass(1);
	slots_works("2026-01-01T12:15:00Z");
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->skips, 1);
}
END_TEST

START_TEST(or_ends_it)
{
	struct dtss_work w = long_one(DTSS_OVERLAP_CANCEL);

	struct dtss_outcome cancelled = { .cause = DTSS_CAUSE_CANCEL };

	ck_assert_int_eq(dtss_node_stopping(slots.node, w.fence), 1);
	(void)dtss_node_finish(slots.node, slots.now, w.fence, &cancelled);
	slots_works("2026-01-01T12:15:00Z");
	slots_works("");
}
END_TEST

START_TEST(while_it_is_paused_nothing_runs_and_nothing_is_made_up_for)
{
	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ 0 });
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "a" }, 0);
	ck_assert_uint_eq(slots.answer.u.schedules.views->paused, 1);
	ck_assert_int_eq(slots.answer.u.schedules.views->next_ns, 0);
	slots_pass(1000);
	slots_works("");
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE, .name = "a" }, 0);
	slots_works("2026-01-01T12:16:39.999Z"); /* a moment that is no slot */
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_RESUME, .name = "a" }, 0);
	ck_assert_uint_eq(slots.answer.u.schedules.views->skips, 3);
	slots_pass(250);
	slots_works("2026-01-01T12:20:00Z");
	slots_works("");
}
END_TEST

START_TEST(an_interval_goes_on_whatever_else_is_changed)
{
	slots_put("a", "@every 60s", (struct dtss_schedule){ 0 });
	for (int i = 0; i < 4; i++) {
		slots_pass(25);
		slots_put("a", "@every 60s", (struct dtss_schedule){ .missed_max = 1 + (uint32_t)i });
		ck_assert_int_eq(slots_get("a")->next_ns, NOON + (i < 2 ? 60 : 120) * S);
	}
	ck_assert_uint_eq(slots_get("a")->runs, 1);
	slots_put("a", "@every 50s", (struct dtss_schedule){ 0 });
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + 150 * S);
}
END_TEST

START_TEST(the_next_time_is_no_day_that_is_left_out)
{
	const struct dtss_schedule def = { .except = "2026-01-01..2026-01-03 2026-01-05" };

	ck_assert_int_eq(slots_put("a", "30 9 * * *", def)->next_ns, NOON + (3 * 24 - 12 + 9) * 3600 * S + 1800 * S);
	ck_assert_int_eq(slots_put("b", "@every 7h", def)->next_ns, NOON + 63 * 3600 * S);
}
END_TEST

START_TEST(missed_ones_run_one_after_the_other)
{
	struct dtss_work w;

	slots_put("a", "*/5 * * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_ALL });
	dtss_node_close(slots.node);
	slots.now.mono_ns += 1500 * (uint64_t)S;
	slots.now.wall_ns += 1500 * S;
	slots_open();
	slots_pass(1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	slots_pass(1);
	ck_assert_uint_eq(slots_get("a")->runs, 1);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, NULL), 0);
	for (int i = 2; i <= 5; i++) {
		char slot[40];

		slots_pass(1);
		snprintf(slot, sizeof slot, "2026-01-01T12:%02d:00Z", 5 * i);
		slots_works(slot);
	}
	ck_assert_uint_eq(slots_get("a")->skips, 0);
}
END_TEST

/* Changed a moment before, at, and a moment behind a slot. */
START_TEST(an_edit_at_a_slot_neither_loses_nor_doubles_it)
{
	for (int i = -1; i <= 1; i++) {
		slots_put("a", "*/5 * * * *", (struct dtss_schedule){ 0 });
		slots_pass((double)((300 * S - slots.now.wall_ns % (300 * S)) / S) + i * 0.001);
		slots_put("a", "*/5 * * * *", (struct dtss_schedule){ .missed_max = (uint32_t)(i + 2) });
		slots_pass(1);
		ck_assert_str_ne(slots_work(), "");
		slots_works("");
	}
}
END_TEST

START_TEST(days_can_be_left_out_and_clocks_are_those_of_a_zone)
{
	struct dtss_schedule nowhere = { .size = sizeof nowhere, .name = "a", .when = "@daily", .zone = "No/Where" };

	nowhere.task = &slots.task;
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &nowhere }, DTSS_E_INVALID);
	slots_put("a", "@daily",
		  (struct dtss_schedule){ .zone = "Asia/Tokyo", .except = "2026-01-02 2026-01-04..2026-01-05" });
	slots_restart();
	slots_pass(2 * 86400);
	slots_works("2026-01-02T15:00:00Z"); /* January 3 */
	slots_pass(2 * 86400 + 3 * 3600 + 1);
	slots_works("2026-01-05T15:00:00Z");
	slots_works("");
	ck_assert_int_eq(slots_get("a")->skipped_for, DTSS_SLOT_EXCLUDED);
}
END_TEST

/* It may come twice, and the scheduler may die before it has been carried out. */
START_TEST(a_signal_runs_each_schedule_that_has_it_once)
{
	struct dtss_schedule_request signal = { .what = DTSS_SCHEDULE_SIGNAL, .name = "go", .payload = "there" };
	const struct dtss_once once = { .size = sizeof once, .key = "k" };

	slots_put("a", NULL, (struct dtss_schedule){ .signal = "go" });
	slots_put("b", "@daily", (struct dtss_schedule){ .signal = "go" });
	slots_put("c", NULL, (struct dtss_schedule){ .signal = "stop" });
	for (int i = 0; i < 2; i++) {
		slots_ask_once(&signal, 0, &once);
		slots_restart();
	}
	slots_pass(1);
	for (int i = 0; i < 2; i++)
		slots_works("2026-01-01T11:59:59.999Z");
	slots_works("");
	ck_assert_uint_eq(slots_get("a")->runs, 1);
	ck_assert_uint_eq(slots_get("b")->runs, 1);
	ck_assert_uint_eq(slots_get("c")->runs, 0);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "a" }, 0);
	slots_ask(&signal, 0);
	ck_assert_uint_eq(slots.answer.u.schedules.count, 2);
	slots_put("d", NULL, (struct dtss_schedule){ .signal = "go" }); /* too late */
	slots_pass(1);
	ck_assert_uint_eq(slots_get("a")->runs, 1);
	ck_assert_uint_eq(slots_get("b")->runs, 2);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_RESUME, .name = "a" }, 0);
	slots_pass(1);
	ck_assert_uint_eq(slots_get("a")->runs, 2);
	ck_assert_uint_eq(slots_get("a")->skips, 0);
	ck_assert_uint_eq(slots_get("d")->runs, 0);
}
END_TEST

START_TEST(a_law_changes_the_clocks_of_a_zone_without_a_restart)
{
	slots_put("a", "@daily", (struct dtss_schedule){ .zone = "Asia/Tokyo" });
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + 3 * 3600 * S);
	slots.law = "Asia/Dubai";
	slots_pass(3601);
	ck_assert_int_eq(slots_get("a")->next_ns, NOON + 8 * 3600 * S);
	slots_pass(8 * 3600);
	slots_works("2026-01-01T20:00:00Z");
	slots_works("");
	slots.law = NULL;
}
END_TEST

Suite *suite_unit_node_schedule(void)
{
	Suite *suite = suite_create("unit/node_schedule");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_test(tcase, each_slot_has_its_task);
	tcase_add_test(tcase, a_restart_neither_loses_nor_doubles_a_slot);
	tcase_add_test(tcase, of_missed_slots_the_last_runs);
	tcase_add_test(tcase, missed_slots_can_be_left_out);
	tcase_add_test(tcase, or_run_up_to_a_number);
	tcase_add_test(tcase, one_that_has_just_come_runs_for_those_that_were_missed);
	tcase_add_test(tcase, a_slot_is_skipped_while_an_earlier_one_runs);
	tcase_add_test(tcase, or_while_it_is_retried);
	tcase_add_test(tcase, or_waits_for_its_end);
	tcase_add_test(tcase, or_ends_it);
	tcase_add_test(tcase, while_it_is_paused_nothing_runs_and_nothing_is_made_up_for);
	tcase_add_test(tcase, an_edit_at_a_slot_neither_loses_nor_doubles_it);
	tcase_add_test(tcase, days_can_be_left_out_and_clocks_are_those_of_a_zone);
	tcase_add_test(tcase, a_signal_runs_each_schedule_that_has_it_once);
	tcase_add_test(tcase, an_interval_goes_on_whatever_else_is_changed);
	tcase_add_test(tcase, the_next_time_is_no_day_that_is_left_out);
	tcase_add_test(tcase, missed_ones_run_one_after_the_other);
	tcase_add_test(tcase, a_law_changes_the_clocks_of_a_zone_without_a_restart);
	suite_add_tcase(suite, tcase);
	return suite;
}
