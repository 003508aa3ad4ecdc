/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/schedule/slots.h"

Suite *suite_unit_node_schedule_notify(void);

#define ON(state) (UINT64_C(1) << DTSS_TASK_##state)
#define YEARLY "0 0 1 1 *"
#define EXPECT(seconds) ((struct dtss_schedule){ .signal = "go", .expect_ms = (seconds)*UINT64_C(1000) })

static void verb(uint32_t what)
{
	slots_ask(&(struct dtss_schedule_request){ .what = what, .name = "a" }, 0);
}

static const char *variable(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, name) == 0)
			return spec->env[i].value;
	return "-";
}

/* Takes and describes all notifications. Other tasks exit with that code, or hang if it is negative. */
static const char *notices(int exit_code)
{
	static char text[1024];
	struct dtss_work w;
	char *at = text;

	*at = '\0';
	for (slots_pass(0.01); dtss_node_take(slots.node, slots.now, &w) == 1; slots_pass(0.01)) {
		const int is_notice = strcmp(w.spec->name, "notice") == 0;
		const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT,
						      .exit_code = is_notice ? 0 : exit_code };

		if (is_notice)
			at += sprintf(at, "%s@%s %s %s %s %s;", w.spec->argv[2], w.spec->queue,
				      variable(w.spec, "DTSS_ENDED_SCHEDULE"), variable(w.spec, "DTSS_ENDED_STATE"),
				      variable(w.spec, "DTSS_ENDED_CAUSE"), variable(w.spec, "DTSS_SLOT"));
		if (outcome.exit_code >= 0)
			ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, &outcome), 0);
	}
	return text;
}

static int is_overdue(void)
{
	const struct dtss_schedule_status *status = slots_get("a")->schedule->status;
	const int has_warning = status && status->warning_count > 0 &&
				status->warnings[0].reason == DTSS_WARNING_OVERDUE;

	ck_assert_uint_eq(dtss_node_overdue(slots.node), has_warning);
	return has_warning;
}

static void setup(void)
{
	slots_setup();
	slots.task = (struct dtss_task_spec){ .size = sizeof slots.task, .queue = "q", .notify_run = "own" };
}

/* S65 */
START_TEST(skipping_notifies_once_if_that_was_requested)
{
	static const struct {
		const char *command;
		uint64_t states;
		const char *expected;
	} cases[] = { { "own", ON(SKIPPED), "own@q a skipped running 2026-01-01T12:02:00Z;" },
		      { NULL, 0, "default@default a skipped running 2026-01-01T12:02:00Z;" },
		      { "own", 0, "default@default a skipped running 2026-01-01T12:02:00Z;" },
		      { "own", ON(FAILED), "default@default a skipped running 2026-01-01T12:02:00Z;" },
		      { "own", ON(SUCCEEDED), "" } };

	ck_assert_int_eq(dtss_node_notify_default(slots.node, "default"), 0);
	slots.task.notify_run = cases[_i].command;
	slots.task.notify_on = cases[_i].states;
	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 });
	slots_pass(181);
	slots_restart();
	ck_assert_int_eq(dtss_node_notify_default(slots.node, "default"), 0);
	slots_pass(60);
	ck_assert_str_eq(notices(-1), cases[_i].expected);
}
END_TEST

/* The cases are a failure and an overdue schedule, each with the task's command and with the default. */
START_TEST(only_the_own_command_gets_the_variables)
{
	const int is_default = _i % 2, is_failure = _i < 2;
	struct dtss_work w;

	ck_assert_int_eq(dtss_node_notify_default(slots.node, "default"), 0);
	slots.task.notify_run = is_default ? NULL : "own";
	slots.task.env = &(struct dtss_pair){ "HOOK", "url" };
	slots.task.env_count = 1;
	slots_put("a", is_failure ? "* * * * *" : YEARLY, is_failure ? (struct dtss_schedule){ 0 } : EXPECT(10));
	slots_pass(61);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	if (is_failure) {
		const struct dtss_outcome failure = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };

		ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, &failure), 0);
		slots_pass(1);
		ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	}
	ck_assert_str_eq(w.spec->argv[2], is_default ? "default" : "own");
	ck_assert_str_eq(variable(w.spec, "HOOK"), is_default ? "-" : "url");
	ck_assert_uint_eq(w.spec->timeout_ms, 3600000);
}
END_TEST

/* The clock is set back behind the last run. */
START_TEST(skipping_notifies_once_while_the_clock_is_behind)
{
	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 });
	slots_pass(61);
	slots.now.wall_ns -= 86400 * S;
	slots_pass(60);
	ck_assert_str_eq(notices(-1), "own@q a skipped missed 2025-12-31T12:02:00Z;");
	slots_restart();
	slots.now.wall_ns += 3600 * S;
	slots_pass(60);
	ck_assert_str_eq(notices(-1), "");
	ck_assert_uint_eq(slots_get("a")->schedule->status->warning_count, 1);
}
END_TEST

START_TEST(a_skip_in_the_future_neither_prolongs_nor_hides_skipping)
{
	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", "* * * * *", (struct dtss_schedule){ .missed = DTSS_MISSED_SKIP });
	slots.now.wall_ns += (86400 + 30) * S;
	slots_pass(1);
	ck_assert_str_eq(notices(0), "own@q a skipped missed 2026-01-01T12:01:00Z;");
	slots.now.wall_ns = NOON - 86400 * S;
	slots_pass(61);
	ck_assert_uint_eq(slots_get("a")->schedule->status->warning_count, 0);
	slots_pass(60);
	ck_assert_str_eq(notices(-1), "own@q a skipped running 2025-12-31T12:02:00Z;");
}
END_TEST

START_TEST(a_skipped_signal_does_not_end_skipping)
{
	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", "* * * * *", (struct dtss_schedule){ .signal = "go", .overlap = DTSS_OVERLAP_SKIP });
	slots_pass(121);
	ck_assert_str_eq(notices(-1), "own@q a skipped running 2026-01-01T12:02:00Z;");
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_SIGNAL, .name = "go" }, 0);
	slots_pass(1);
	ck_assert_uint_eq(slots_get("a")->skips, 2);
	ck_assert_uint_eq(slots_get("a")->schedule->status->warning_count, 1);
	slots.now.wall_ns += 3600 * S;
	slots_pass(1);
	ck_assert_str_eq(notices(-1), "");
}
END_TEST

START_TEST(a_pause_and_an_excluded_day_do_not_notify)
{
	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", "* * * * *", (struct dtss_schedule){ .except = _i ? "2026-01-01" : NULL });
	if (_i == 0)
		verb(DTSS_SCHEDULE_PAUSE);
	slots_pass(181);
	verb(DTSS_SCHEDULE_RESUME);
	ck_assert_uint_eq(slots_get("a")->skips, 3);
	ck_assert_str_eq(notices(0), "");
}
END_TEST

START_TEST(a_notification_about_a_full_queue_waits_for_room)
{
	slots.sched.queue_tasks_max = 1;
	slots_restart();
	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", "* * * * *", (struct dtss_schedule){ .overlap = DTSS_OVERLAP_ALLOW });
	slots_pass(181);
	slots_restart();
	ck_assert_str_eq(notices(0), "");
	slots_pass(1);
	ck_assert_str_eq(notices(0), "own@q a skipped refused 2026-01-01T12:02:00Z;");
}
END_TEST

START_TEST(an_overdue_schedule_notifies_once_until_it_succeeds)
{
	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", YEARLY, EXPECT(100));
	slots_pass(60);
	slots_restart();
	verb(DTSS_SCHEDULE_FIRE);
	ck_assert_str_eq(notices(1), "");
	slots_pass(39);
	ck_assert(!is_overdue());
	slots_pass(2);
	ck_assert(is_overdue());
	slots_restart();
	slots_put("a", YEARLY, EXPECT(90));
	slots_pass(300);
	ck_assert(is_overdue());
	ck_assert_str_eq(notices(0), "own@q a overdue  -;");
	verb(DTSS_SCHEDULE_FIRE);
	ck_assert_str_eq(notices(0), "");
	ck_assert(!is_overdue());
	slots_pass(88);
	ck_assert(!is_overdue());
	slots_pass(3);
	ck_assert_str_eq(notices(0), "own@q a overdue  -;");
	verb(DTSS_SCHEDULE_REMOVE);
	ck_assert_uint_eq(dtss_node_overdue(slots.node), 0);
}
END_TEST

START_TEST(a_command_for_successes_is_not_run_for_an_overdue_schedule)
{
	ck_assert_int_eq(dtss_node_notify_default(slots.node, _i ? "default" : NULL), 0);
	slots.task.notify_on = ON(SUCCEEDED);
	slots_put("a", YEARLY, EXPECT(10));
	slots_pass(11);
	ck_assert(is_overdue());
	ck_assert_str_eq(notices(0), _i ? "default@default a overdue  -;" : "");
}
END_TEST

START_TEST(the_period_counts_only_while_the_schedule_may_run)
{
	slots_put("a", YEARLY, EXPECT(10));
	slots_pass(11);
	slots_put("a", YEARLY, EXPECT(20));
	ck_assert(!is_overdue());
	slots_pass(11);
	ck_assert(is_overdue());
	verb(DTSS_SCHEDULE_PAUSE);
	slots_pass(100);
	ck_assert(!is_overdue());
	verb(DTSS_SCHEDULE_RESUME);
	slots_pass(19);
	ck_assert(!is_overdue());
	slots_put("a", YEARLY,
		  (struct dtss_schedule){ .signal = "go", .expect_ms = 20000, .begin_ns = slots.now.wall_ns + 50 * S });
	slots_pass(69);
	ck_assert(!is_overdue());
	slots_pass(2);
	ck_assert(is_overdue());
	slots_put("a", YEARLY, EXPECT(0));
	ck_assert(!is_overdue());
	slots_put("a", "* * * * * *",
		  (struct dtss_schedule){ .expect_ms = 20000, .end_ns = slots.now.wall_ns + 5 * S });
	slots_pass(30);
	ck_assert(!is_overdue());
}
END_TEST

START_TEST(a_workflow_succeeds_or_fails_as_a_whole)
{
	const struct dtss_task_spec tasks[] = { { .size = sizeof *tasks, .name = "x" },
						{ .size = sizeof *tasks, .name = "y" } };
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "a", .when = "* * * * *", .task = tasks, .task_count = 2, .expect_ms = 90000
	};

	ck_assert_int_eq(dtss_node_notify_default(slots.node, "default"), 0);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, 0);
	slots_pass(61);
	slots_works("2026-01-01T12:01:00Z");
	ck_assert_str_eq(notices(1), "default@default a failed  2026-01-01T12:01:00Z;");
	slots_pass(31);
	ck_assert_str_eq(notices(1), "default@default a overdue  -;");
	slots_pass(30);
	ck_assert_str_eq(notices(1), "default@default a failed  2026-01-01T12:02:00Z;");
	slots_pass(60);
	ck_assert_str_eq(notices(0), "");
	ck_assert(!is_overdue());
}
END_TEST

START_TEST(the_default_reports_a_failure_unless_every_task_does)
{
	static const struct {
		size_t count;
		const char *first;
		uint64_t states;
		int is_default;
	} cases[] = { { 2, NULL, ON(FAILED), 1 }, { 2, "own", ON(SUCCEEDED), 1 }, { 2, "own", ON(FAILED), 0 },
		      { 2, "own", 0, 0 },         { 1, "own", ON(SUCCEEDED), 1 }, { 1, "own", ON(FAILED), 0 } };
	const struct dtss_task_spec tasks[] = {
		{ .size = sizeof *tasks,
		  .name = "x",
		  .notify_run = cases[_i].first,
		  .notify_on = cases[_i].first ? cases[_i].states : 0 },
		{ .size = sizeof *tasks, .name = "y", .notify_run = "own", .notify_on = cases[_i].states }
	};
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "a", .when = "* * * * *", .task = tasks, .task_count = cases[_i].count
	};

	ck_assert_int_eq(dtss_node_notify_default(slots.node, "default"), 0);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, 0);
	slots_pass(61);
	ck_assert_int_eq(strstr(notices(1), "default@default a failed") != NULL, cases[_i].is_default);
}
END_TEST

START_TEST(allowing_overdue_silences_only_the_default_command)
{
	ck_assert_int_eq(dtss_node_notify_default(slots.node, "default"), 0);
	slots.task.notify_run = _i ? "own" : NULL;
	slots.task.allow = DTSS_WARNING_BIT(DTSS_WARNING_OVERDUE);
	slots_put("a", YEARLY, EXPECT(10));
	slots_pass(11);
	ck_assert_str_eq(notices(0), _i ? "own@q a overdue  -;" : "");
}
END_TEST

START_TEST(an_expectation_must_exceed_the_longest_gap)
{
	static const struct {
		const char *when;
		uint64_t seconds;
		int result;
	} cases[] = { { "0 2 * * *", 26, DTSS_E_INVALID },
		      { "@every 1h", 3600, DTSS_E_INVALID },
		      { "@every 1h", 3601, 0 },
		      { "* 9-17 * * 1-5", UINT64_C(26) * 3600, DTSS_E_INVALID },
		      { YEARLY, 86400, DTSS_E_INVALID } };
	const struct dtss_schedule def = { .size = sizeof def,
					   .name = "a",
					   .when = cases[_i].when,
					   .task = &slots.task,
					   .expect_ms = cases[_i].seconds * 1000 };

	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, cases[_i].result);
}
END_TEST

START_TEST(a_notification_that_waits_or_fails_is_logged)
{
	const struct dtss_outcome not_found = { .cause = DTSS_CAUSE_EXIT, .exit_code = 127 };
	struct dtss_warning warning;
	struct dtss_work w;

	slots.task.allow = DTSS_WARNING_BIT(DTSS_WARNING_OVERDUE); /* That warning is logged too. */
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 0);
	slots_put("a", YEARLY, EXPECT(10));
	slots_pass(11);
	ck_assert_int_eq(dtss_node_skipping(slots.node, &warning), 0);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), 1);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, &not_found), 0);
	slots_pass(0.01);
	ck_assert_int_eq(dtss_node_skipping(slots.node, &warning), 1);
	ck_assert_str_eq(warning.message, "notification 1 (notice_of=schedule:a) has failed; see dtss why 1");
	slots.task.user = "unknown";
	slots_put("b", YEARLY, EXPECT(10));
	slots_pass(11);
	ck_assert_int_eq(dtss_node_skipping(slots.node, &warning), 1);
	ck_assert_str_eq(warning.message,
			 "notification 2 (notice_of=schedule:b) waits for a worker that can run it; see dtss why 2");
	ck_assert_int_eq(dtss_node_skipping(slots.node, &warning), 0);
}
END_TEST

/* The times of the last minute come at once, so the first one's run displaces the others. */
START_TEST(downtime_notifies_once_and_blames_no_run)
{
	static const char *const expected[] = { "own@q a skipped missed 2026-01-01T12:00:40Z;",
						"own@q a skipped missed 2026-01-01T12:00:20Z;" };
	const int64_t down_ns = (_i ? 150 : 50) * S;

	slots.task.notify_on = ON(SKIPPED);
	slots_put("a", "*/20 * * * * *", (struct dtss_schedule){ 0 });
	dtss_node_close(slots.node);
	slots.now.wall_ns += down_ns;
	slots.now.mono_ns += (uint64_t)down_ns;
	slots_open();
	ck_assert_str_eq(notices(-1), expected[_i]);
	ck_assert_uint_eq(slots_get("a")->skipped_for, DTSS_SLOT_MISSED);
	slots_pass(20);
	ck_assert_uint_eq(slots_get("a")->skipped_for, DTSS_SLOT_RUNNING);
}
END_TEST

Suite *suite_unit_node_schedule_notify(void)
{
	Suite *suite = suite_create("unit/node_schedule_notify");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, slots_teardown);
	tcase_add_loop_test(tcase, skipping_notifies_once_if_that_was_requested, 0, 5);
	tcase_add_loop_test(tcase, only_the_own_command_gets_the_variables, 0, 4);
	tcase_add_test(tcase, skipping_notifies_once_while_the_clock_is_behind);
	tcase_add_test(tcase, a_skip_in_the_future_neither_prolongs_nor_hides_skipping);
	tcase_add_test(tcase, a_skipped_signal_does_not_end_skipping);
	tcase_add_loop_test(tcase, a_pause_and_an_excluded_day_do_not_notify, 0, 2);
	tcase_add_test(tcase, a_notification_about_a_full_queue_waits_for_room);
	tcase_add_test(tcase, an_overdue_schedule_notifies_once_until_it_succeeds);
	tcase_add_loop_test(tcase, a_command_for_successes_is_not_run_for_an_overdue_schedule, 0, 2);
	tcase_add_test(tcase, the_period_counts_only_while_the_schedule_may_run);
	tcase_add_test(tcase, a_workflow_succeeds_or_fails_as_a_whole);
	tcase_add_loop_test(tcase, the_default_reports_a_failure_unless_every_task_does, 0, 6);
	tcase_add_loop_test(tcase, allowing_overdue_silences_only_the_default_command, 0, 2);
	tcase_add_loop_test(tcase, an_expectation_must_exceed_the_longest_gap, 0, 5);
	tcase_add_loop_test(tcase, downtime_notifies_once_and_blames_no_run, 0, 2);
	tcase_add_test(tcase, a_notification_that_waits_or_fails_is_logged);
	suite_add_tcase(suite, tcase);
	return suite;
}
