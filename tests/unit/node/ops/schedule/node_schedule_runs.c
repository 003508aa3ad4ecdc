/* SPDX-License-Identifier: MIT */
/* What happens to the runs of a schedule that is limited, paused or renamed. Each run has one task. */
#include <check.h>
#include <string.h>
#include "support/schedule/etl.h"

Suite *suite_unit_node_schedule_runs(void);

#define PUT(result, ...) put(result, (struct dtss_schedule){ .name = __VA_ARGS__ })
#define STATES(name, expected) ck_assert_str_eq(states(name), expected)

static const struct dtss_task_spec job = { .size = sizeof job, .name = "job" };
static const struct dtss_principal *principal;

static void ask(struct dtss_schedule_request what, int result)
{
	what.size = sizeof what;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what, .principal = principal },
		    NULL, result);
}

static void put(int result, struct dtss_schedule def)
{
	def.size = sizeof def;
	def.when = "@daily";
	def.task = def.task != NULL ? def.task : &job;
	def.task_count = 1;
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, result);
}

static void order(uint32_t what, const char *name)
{
	ask((struct dtss_schedule_request){ .what = what, .name = name }, 0);
}

static void backfill(const char *name, int days_ago, int count, int result)
{
	while (count-- > 0)
		ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE,
						    .name = name,
						    .slot_ns = MIDNIGHT - days_ago-- * DAY },
		    result);
}

static void cancel(uint64_t id)
{
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = { id } }, NULL, 0);
}

static void pass_days(int count)
{
	while (count-- > 0) {
		slots.now.wall_ns += DAY - slots.now.wall_ns % DAY;
		slots_pass(1);
	}
}

/* Returns the first letter of each run's state, the earliest run first. */
static const char *states(const char *schedule)
{
	static char text[32];
	const struct dtss_run_page *page;

	slots_pass(0.5);
	page = etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_LIST, .schedule = schedule, .limit = 31 }, NULL, 0);
	for (size_t i = 0; i < page->count; i++)
		text[page->count - 1 - i] = " qrsfc"[page->runs[i]->state];
	text[page->count] = '\0';
	return text;
}

static void setup(void)
{
	slots_setup();
	principal = NULL;
}

START_TEST(the_limit_applies_to_backfills_and_repairs_and_follows_edits)
{
	PUT(0, "a", .overlap = (uint32_t)_i, .max_active_runs = 2);
	backfill("a", 9, 5, 0);
	STATES("a", "rrqqq");
	slots_restart();
	cancel(2);
	STATES("a", "rcrqq");
	(void)etl_rerun("a@2", 0, NULL, 0);
	STATES("a", "rqrqq");
	PUT(0, "a", .overlap = (uint32_t)_i, .max_active_runs = 4);
	STATES("a", "rqrrr");
	PUT(0, "a", .overlap = (uint32_t)_i, .max_active_runs = 3);
	cancel(1);
	STATES("a", "cqrrr");
	cancel(3);
	STATES("a", "crcrr");
}
END_TEST

START_TEST(the_overlap_policy_applies_at_the_limit)
{
	PUT(0, "a", .overlap = (uint32_t)_i, .max_active_runs = 2);
	pass_days(4);
	STATES("a", _i == DTSS_OVERLAP_ALLOW ? "rrqq" : "rr");
	cancel(2);
	STATES("a", _i == DTSS_OVERLAP_ALLOW ? "rcrq" : _i == DTSS_OVERLAP_QUEUE ? "rcr" : "rc");
}
END_TEST

START_TEST(a_limit_that_cannot_work_is_refused)
{
	const struct dtss_task_spec waiter = {
		.size = sizeof waiter, .name = "w", .after_run = "a", .after_run_offset_ms = -86400000
	};
	const struct dtss_schedule single = {
		.size = sizeof single, .name = "a", .when = "@daily", .task = &job, .max_active_runs = 2
	};

	PUT(DTSS_E_INVALID, "a", .max_active_runs = 1001);
	PUT(DTSS_E_INVALID, "a", .overlap = DTSS_OVERLAP_CANCEL, .max_active_runs = 2);
	PUT(DTSS_E_INVALID, "a", .overlap = DTSS_OVERLAP_ALLOW, .task = &waiter, .max_active_runs = 2);
	PUT(0, "a", .overlap = DTSS_OVERLAP_ALLOW, .task = &waiter);
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &single }, DTSS_E_INVALID);
}
END_TEST

START_TEST(a_pause_holds_the_queued_runs_but_not_later_requests)
{
	PUT(0, "a");
	backfill("a", 9, 2, 0);
	order(DTSS_SCHEDULE_PAUSE, "a");
	slots_restart();
	cancel(1);
	PUT(0, "a");
	STATES("a", "cq");
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_EXPLAIN, .u.task = { 2 } }, NULL, 0);
	ck_assert_ptr_nonnull(strstr(slots.answer.u.explanation->text, "schedule is paused"));
	backfill("a", 7, 3, 0);
	cancel(3);
	STATES("a", "cqcrq");
	order(DTSS_SCHEDULE_PAUSE, "a");
	cancel(4);
	STATES("a", "cqccq");
	order(_i ? DTSS_SCHEDULE_REMOVE : DTSS_SCHEDULE_RESUME, "a");
	ck_assert_str_eq(etl_work(""), "a@2: job= a@5: job=");
}
END_TEST

START_TEST(a_pause_holds_the_time_of_queue_one)
{
	PUT(0, "a", .overlap = DTSS_OVERLAP_QUEUE);
	pass_days(2);
	order(DTSS_SCHEDULE_PAUSE, "a");
	cancel(1);
	pass_days(1);
	STATES("a", "c");
	order(DTSS_SCHEDULE_RESUME, "a");
	STATES("a", "cr");
}
END_TEST

START_TEST(a_renamed_schedule_keeps_its_runs_and_its_pause)
{
	PUT(0, "a");
	PUT(0, "m", .begin_ns = NOON + 9 * DAY); /* The rename moves the schedule past this one. */
	backfill("a", 9, 1, 0);
	(void)etl_work("");
	backfill("a", 8, 3, 0);
	order(DTSS_SCHEDULE_PAUSE, "a");
	PUT(0, "z", .renamed_from = "a");
	ck_assert_str_eq(slots.answer.u.schedules.views->schedule->name, "z");
	if (_i)
		slots_restart();
	PUT(0, "z", .renamed_from = "a");
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_GET, .name = "a" }, DTSS_E_NOT_FOUND);
	backfill("z", 9, 4, DTSS_E_CONFLICT);
	slots_pass(120); /* A restart loses the attempt, which is then retried. */
	ck_assert_str_eq(etl_work(""), "a@2: job=");
	STATES("z", "ssqq");
	order(DTSS_SCHEDULE_RESUME, "z");
	pass_days(1);
	(void)etl_rerun("a@1", DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "a@3: job= a@4: job= z@5: job= a@1: job=");
	STATES("z", "sssss");
	STATES("a", "");
}
END_TEST

START_TEST(names_can_be_chained_reused_and_restored)
{
	PUT(0, "a");
	backfill("a", 9, 1, 0);
	PUT(0, "b", .renamed_from = "a");
	backfill("b", 8, 1, 0);
	PUT(0, "c", .renamed_from = "b");
	PUT(0, "b");
	PUT(0, "c", .renamed_from = "b");
	backfill("b", 9, 1, 0);
	STATES("b", "r");
	STATES("c", "rq");
	PUT(0, "a", .renamed_from = "c");
	PUT(0, "c", .renamed_from = "b");
	for (uint64_t id = 1; id <= 3; id++)
		cancel(id);
	slots_restart();
	(void)etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_RERUN, .schedule = "a", .from_ns = 1 }, NULL, 0);
	STATES("a", "rq");
	STATES("b", "");
	STATES("c", "c");
}
END_TEST

START_TEST(waits_follow_a_rename)
{
	struct dtss_task_spec waiter = { .size = sizeof waiter, .name = "wait", .after_run = "a" };

	PUT(0, "a");
	PUT(0, "w", .task = &waiter);
	backfill("a", 9, 1, 0);
	backfill("w", 9, 2, 0);
	(void)etl_work("");
	STATES("w", "sr");
	PUT(DTSS_E_INVALID, "b", .renamed_from = "a", .task = &waiter);
	PUT(0, "b", .renamed_from = "a");
	PUT(0, "c", .renamed_from = "b");
	PUT(0, "w", .task = &waiter);
	waiter.after_run = "w";
	PUT(DTSS_E_INVALID, "c", .task = &waiter);
	backfill("w", 7, 1, 0);
	backfill("c", 8, 2, 0);
	(void)etl_work("");
	STATES("w", "sss");
	PUT(0, "a");
	for (size_t is_repaired = 0; is_repaired < 2; is_repaired++) {
		ck_assert_uint_eq(etl_get("w@2")->stale_count, is_repaired);
		ck_assert_uint_eq(etl_get("w@3")->stale_count, is_repaired);
		ck_assert_uint_eq(etl_get("w@4")->stale_count, is_repaired);
		(void)etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_RERUN, .schedule = "c", .from_ns = 1 }, NULL,
			      0);
		(void)etl_work("");
	}
}
END_TEST

START_TEST(a_rename_needs_the_rights_and_a_free_name)
{
	static const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	static const struct dtss_principal ops = { .size = sizeof ops, .name = "ops", .role = DTSS_ROLE_OPERATOR };

	PUT(0, "a");
	PUT(0, "b");
	PUT(0, "files", .signal = "file:w:/in/", .overlap = DTSS_OVERLAP_ALLOW);
	PUT(DTSS_E_INVALID, "c", .renamed_from = "files");
	PUT(DTSS_E_INVALID, "b", .renamed_from = "a");
	PUT(DTSS_E_INVALID, "b", .renamed_from = "b");
	principal = &ann;
	PUT(DTSS_E_CONFLICT, "c", .renamed_from = "a");
	PUT(0, "c", .renamed_from = "unknown");
	principal = &ops;
	PUT(0, "d", .renamed_from = "c");
	ck_assert_str_eq(slots_get("d")->schedule->task->owner, "ann");
}
END_TEST

Suite *suite_unit_node_schedule_runs(void)
{
	Suite *suite = suite_create("unit/node_schedule_runs");
	TCase *tcase = tcase_create("runs");

	tcase_add_checked_fixture(tcase, setup, slots_teardown);
	tcase_add_loop_test(tcase, the_limit_applies_to_backfills_and_repairs_and_follows_edits, 0,
			    DTSS_OVERLAP_CANCEL);
	tcase_add_loop_test(tcase, the_overlap_policy_applies_at_the_limit, 0, DTSS_OVERLAP_CANCEL);
	tcase_add_test(tcase, a_limit_that_cannot_work_is_refused);
	tcase_add_loop_test(tcase, a_pause_holds_the_queued_runs_but_not_later_requests, 0, 2);
	tcase_add_test(tcase, a_pause_holds_the_time_of_queue_one);
	tcase_add_loop_test(tcase, a_renamed_schedule_keeps_its_runs_and_its_pause, 0, 2);
	tcase_add_test(tcase, names_can_be_chained_reused_and_restored);
	tcase_add_test(tcase, waits_follow_a_rename);
	tcase_add_test(tcase, a_rename_needs_the_rights_and_a_free_name);
	suite_add_tcase(suite, tcase);
	return suite;
}
