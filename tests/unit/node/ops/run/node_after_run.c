/* SPDX-License-Identifier: MIT */
/* Tasks that wait for the run of a schedule. The clock starts at noon on 2026-01-01. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"
#include "schedule/schedule.h"
#include "support/schedule/etl.h"

Suite *suite_unit_node_after_run(void);

#define HOUR (3600 * S)
#define DAY_MS INT64_C(86400000)
#define PUT(result, task, ...) put(result, task, (struct dtss_schedule){ .name = __VA_ARGS__ })
#define HAS(text, part)                                                                                                \
	do {                                                                                                           \
		const char *whole = (text);                                                                            \
		ck_assert_msg(strstr(whole, part) != NULL, "%s", whole);                                               \
	} while (0)
#define WAITS(id, part) HAS(why(id), part)
#define PASSED(id) HAS(why(id), "the run that it waited for has succeeded")
#define REJECTED(part) HAS(slots.answer.problem.expected, part)

static struct dtss_task_spec job, waiter;
static const struct dtss_principal *principal;

static void ask(struct dtss_schedule_request what, int result)
{
	what.size = sizeof what;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what, .principal = principal },
		    NULL, result);
}

static void put(int result, const struct dtss_task_spec *task, struct dtss_schedule def)
{
	def.size = sizeof def;
	def.when = def.when != NULL || def.signal != NULL ? def.when : "0 2 * * *";
	def.task = task;
	def.task_count = 1;
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, result);
}

static void setup(void)
{
	slots_setup();
	principal = NULL;
	job = (struct dtss_task_spec){ .size = sizeof job, .name = "job" };
	waiter = (struct dtss_task_spec){ .size = sizeof waiter, .name = "wait", .after_run = "fx" };
	PUT(0, &job, "fx");
}

/* slot_ns 0 starts a manual run. */
static uint64_t fire(const char *name, int64_t slot_ns)
{
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE, .name = name, .slot_ns = slot_ns }, 0);
	return slots.answer.u.schedules.views->last_task.v;
}

static uint64_t submit(const char *local, int result)
{
	const struct dtss_pair variable = { "DTSS_SLOT_LOCAL", local };
	struct dtss_task_spec spec = waiter;

	spec.env = &variable;
	spec.env_count = local != NULL;
	etl_request(
		(struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .principal = principal },
		NULL, result);
	return result == 0 ? slots.answer.u.submit.ids[0].v : 0;
}

static void cancel(uint64_t id)
{
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = { id } }, NULL, 0);
}

static const char *why(uint64_t id)
{
	slots_pass(0.002);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_EXPLAIN, .u.task = { id }, .principal = principal },
		    NULL, 0);
	return slots.answer.u.explanation->text;
}

static void jump(int64_t wall_ns)
{
	slots.now.wall_ns = wall_ns;
	slots_pass(0.002);
}

static int64_t utc(const char *text)
{
	int64_t ns = 0;

	ck_assert(slot_parse(text, &ns));
	return ns;
}

/* ---- a store that counts its scans, and can be slow ---- */

static const struct dtss_store_ops *real;
static int scans, completions_left;

static int counted_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	scans += op->type == DTSS_STORE_SCAN;
	return real->submit(store, op, token);
}

static int slow_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	const int rc = completions_left != 0 ? real->poll(store, ret_done) : 0;

	completions_left -= rc;
	return rc;
}

static void watch_store(void)
{
	static struct dtss_store_ops ops;

	real = slots.node->store->ops;
	ops = *real;
	ops.submit = counted_submit;
	ops.poll = slow_poll;
	slots.node->store->ops = &ops;
	scans = 0;
	completions_left = -1;
}

START_TEST(a_task_continues_when_the_run_is_repaired)
{
	PUT(0, &job, "fx", "0 14 * * *");
	PUT(0, &waiter, "sales", "0 13 * * *");
	jump(NOON + HOUR);
	ck_assert_str_eq(why(1),
			 "waits for a run of schedule \"fx\" for 2026-01-01: the run does not exist yet, and is "
			 "due at 2026-01-01T14:00:00Z; the task gives up in 6 days");
	jump(NOON + 2 * HOUR);
	WAITS(1, "run fx@2 is running");
	if (_i == 0)
		cancel(2);
	etl_work("job");
	slots_restart();
	WAITS(1, _i == 0 ? "run fx@2 was cancelled" : "run fx@2 has failed");
	if (_i <= 1)
		fire("fx", _i == 0 ? NOON + 2 * HOUR : 0);
	else if (_i == 2)
		etl_rerun("fx@2", 0, NULL, 0);
	else
		etl_retry(2, _i == 3 ? "repaired" : NULL, 0);
	etl_work("");
	PASSED(1);
	ck_assert_uint_eq(etl_get("sales@1")->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

START_TEST(an_hourly_target_needs_every_run_of_the_local_day)
{
	static const struct {
		const char *zone, *first, *when;
		int hours;
	} days[] = { { "Europe/Berlin", "2025-03-29T23:00:00Z", "@hourly", 23 },
		     { "Europe/Berlin", "2025-10-25T22:00:00Z", "@every 1h", 25 },
		     { "America/Havana", "2025-03-09T05:00:00Z", "@hourly", 23 },   /* There is no midnight. */
		     { "America/Havana", "2025-11-02T04:00:00Z", "@hourly", 25 } }; /* There are two. */
	const int64_t first = utc(days[_i].first);
	char expected[40];

	PUT(0, &job, "fx", days[_i].when);
	waiter.after_run_offset_ms = -DAY_MS;
	PUT(0, &waiter, "sales", .zone = days[_i].zone);
	fire("sales", first + days[_i].hours * HOUR);
	fire("fx", first - HOUR);
	fire("fx", first + days[_i].hours * HOUR);
	etl_work("job");
	for (int i = 1; i < days[_i].hours; i++)
		fire("fx", first + i * HOUR);
	etl_work("");
	(void)snprintf(expected, sizeof expected, "%d of %d runs have succeeded", days[_i].hours - 1, days[_i].hours);
	WAITS(1, expected);
	fire("fx", first);
	etl_work("");
	PASSED(1);
}
END_TEST

START_TEST(a_complete_day_stays_complete_when_times_are_added)
{
	fire("fx", utc("2025-12-01T02:00:00Z"));
	fire("fx", MIDNIGHT + 2 * HOUR);
	slots_pass(1);
	PUT(0, &job, "fx", "0 2,14 * * *");
	fire("fx", utc("2025-12-02T02:00:00Z"));
	fire("fx", utc("2025-12-03T02:00:00Z"));
	fire("fx", utc("2025-12-03T14:00:00Z"));
	etl_work("");
	WAITS(submit("2025-12-02", 0), "1 of 2 runs");
	WAITS(submit("2026-01-01", 0), "1 of 2 runs");
	PUT(0, &job, "rates", "0 2,14,20 * * *", .renamed_from = "fx");
	waiter.after_run = "rates";
	slots_restart();
	PASSED(submit("2025-12-01", 0));
	WAITS(submit("2025-12-02", 0), "1 of 3 runs");
	PASSED(submit("2025-12-03", 0));
	WAITS(submit("2025-12-04", 0), "0 of 3 runs");
}
END_TEST

START_TEST(the_same_time_is_an_instant)
{
	PUT(0, &job, "fx", "@hourly", .zone = "Europe/Berlin");
	waiter.after_run_same_time = 1;
	waiter.after_run_offset_ms = -DAY_MS;
	WAITS(submit("2025-03-30T12:00:00+02:00", 0), "for 2025-03-29T11:00:00Z");
	WAITS(submit("2025-03-30T12:00:00.250-03:30", 0), "for 2025-03-29T15:30:00Z: the run does not exist, and none");
	waiter.after_run_offset_ms = -DAY_MS / 2;
	WAITS(submit("2025-03-30 12:00", 0), "for 2025-03-29T22:00:00Z");
	fire("fx", utc("2025-03-29T11:00:00Z"));
	etl_work("");
	PASSED(1);
	WAITS(3, "was due at 2025-03-29T22:00:00Z");
}
END_TEST

START_TEST(an_early_manual_run_serves_only_a_manual_run)
{
	PUT(0, &job, "fx", "0 14 * * *");
	PUT(0, &waiter, "sales");
	submit(NULL, 0);
	fire("fx", 0);
	etl_work("");
	WAITS(1, "is due at");
	PASSED(fire("sales", 0));
	jump(NOON + 2 * HOUR);
	etl_work("");
	PASSED(1);
	cancel(fire("fx", 0));
	PASSED(submit(NULL, 0));
	fire("fx", 0);
	etl_work("job");
	WAITS(submit(NULL, 0), "run fx@7 has failed");
	etl_rerun("fx@4", 0, NULL, 0);
	etl_work("");
	PASSED(8);
}
END_TEST

START_TEST(every_signalled_run_counts)
{
	PUT(0, &job, "fx", .signal = "go");
	for (int i = 0; i < 2; i++) {
		ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_SIGNAL, .name = "go" }, 0);
		etl_work(i == 0 ? "job" : "");
	}
	WAITS(submit(NULL, 0), "run fx@1 has failed");
	etl_retry(1, "not needed", 0);
	PASSED(3);
}
END_TEST

START_TEST(a_retry_keeps_the_day)
{
	uint64_t id;

	PUT(0, &job, "fx", .zone = "Pacific/Auckland");
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "fx" }, 0);
	waiter.give_up_ms = 3000;
	waiter.key = "once";
	waiter.array = _i ? "1-2" : NULL;
	id = submit(NULL, 0);
	for (int day = 1; day <= 3; day++) {
		slots_pass(2.9);
		WAITS(id, "for 2026-01-02: ");
		WAITS(id, "the schedule is paused");
		slots_pass(0.2);
		ck_assert_uint_eq(etl_task(id)->cause, DTSS_CAUSE_TIMEOUT);
		jump(NOON + day * DAY);
		id = etl_retry(id, NULL, 0);
	}
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "fx" }, 0);
	WAITS(id, "the schedule was removed");
	submit(NULL, 0);
	ck_assert(slots.answer.u.submit.known[0]);
}
END_TEST

START_TEST(a_rerun_keeps_the_day_in_a_new_zone)
{
	waiter.allow = DTSS_WARNING_BIT(DTSS_WARNING_DOUBTFUL_DEPENDENCY) |
		       DTSS_WARNING_BIT(DTSS_WARNING_REPEATED_BACKFILL);
	PUT(0, &waiter, "sales", .zone = "Asia/Tokyo");
	cancel(fire("sales", utc("2025-12-30T17:00:00Z")));
	PUT(0, &waiter, "sales", .zone = "America/New_York");
	etl_rerun("sales@1", _i ? DTSS_RERUN_LATEST : 0, NULL, 0);
	WAITS(2, "for 2025-12-31: the run does not exist yet, and was due at 2025-12-31T02:00:00Z");
}
END_TEST

START_TEST(the_record_is_enough_and_is_read_before_giving_up)
{
	const struct dtss_retention_rule rule = { .age_ms = 60000 };
	const struct dtss_retention retention = { .size = sizeof retention, .rules = &rule, .rule_count = 1 };

	fire("fx", MIDNIGHT + 2 * HOUR);
	etl_work("");
	jump(NOON + HOUR);
	ck_assert_int_eq(dtss_node_retention(slots.node, &retention), 0);
	slots_pass(120);
	ck_assert_ptr_null(etl_task(1));
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "fx" }, 0);
	PUT(0, &job, "fx", "0 14 * * *");
	waiter.give_up_ms = DAY_MS / 12;
	WAITS(submit(NULL, 0), "is due at");
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "fx" }, 0);
	slots.now.wall_ns += DAY;
	slots_restart();
	PASSED(2);
}
END_TEST

/* The submission meets each stage of the rerun, with and without a cached success. */
START_TEST(a_run_that_is_being_rerun_has_not_succeeded)
{
	const struct dtss_run_request query = { .size = sizeof query, .op = DTSS_RUNS_RERUN, .name = "fx@1" };
	const struct dtss_request rerun = { .size = sizeof rerun, .type = DTSS_REQUEST_RUNS, .u.runs = &query };
	const struct dtss_request wait = { .size = sizeof wait,
					   .type = DTSS_REQUEST_SUBMIT,
					   .u.submit = { &waiter, 1 } };
	int64_t rerun_ns;
	uint64_t id = 0;

	fire("fx", MIDNIGHT + 2 * HOUR);
	etl_work("");
	if (_i % 2)
		PASSED(submit(NULL, 0));
	watch_store();
	for (int step = 0; step < 30; step++) {
		completions_left = 0;
		if (step == _i / 2)
			ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &wait), 0);
		if (step == 2)
			ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &rerun), 0);
		completions_left = 1;
		slots.now.wall_ns += S;
		ck_assert_int_eq(dtss_node_step(slots.node, slots.now), 0);
	}
	completions_left = -1;
	while (dtss_node_answer(slots.node, &slots.answer) == 1) {
		ck_assert_int_eq(slots.answer.result, 0);
		id = slots.answer.type == DTSS_REQUEST_SUBMIT ? slots.answer.u.submit.ids[0].v : id;
	}
	rerun_ns = etl_get("fx@1")->started_ns;
	ck_assert_int_lt(etl_task(id)->finished_ns, rerun_ns);
	etl_work("");
	PASSED(id);
}
END_TEST

START_TEST(waiting_tasks_share_their_reads)
{
	enum { TASKS = 1000, DAYS = 40 };
	struct dtss_task_spec *specs = calloc(TASKS, sizeof *specs);

	for (int i = 0; i < TASKS; i++) {
		specs[i] = waiter;
		specs[i].after_run_offset_ms = -DAY_MS * (1 + i % DAYS);
	}
	watch_store();
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, TASKS } }, NULL, 0);
	free(specs);
	slots_pass(600);
	ck_assert_int_eq(scans, DAYS);
	fire("fx", 0);
	etl_work("");
	submit("2025-12-31", 0);
	slots_pass(600);
	ck_assert_int_eq(scans, DAYS);
	fire("fx", MIDNIGHT - DAYS * DAY + 2 * HOUR);
	etl_work("");
	PASSED(TASKS);
	ck_assert_int_le(scans, DAYS + 4);
}
END_TEST

START_TEST(a_schedule_can_wait_for_its_previous_run)
{
	waiter.payload = "x";
	waiter.payload_len = 1;
	PUT(DTSS_E_INVALID, &waiter, "fx");
	REJECTED("waits for itself");
	waiter.after_run_offset_ms = -DAY_MS;
	PUT(DTSS_E_INVALID, &waiter, "fx");
	REJECTED("overlap allow");
	PUT(0, &waiter, "fx", .overlap = DTSS_OVERLAP_ALLOW);
	jump(MIDNIGHT + DAY + 2 * HOUR);
	ck_assert_str_eq(etl_work("wait"), "fx@1: wait=");
	jump(MIDNIGHT + 2 * DAY + 2 * HOUR);
	WAITS(2, "run fx@1 has failed");
	etl_retry(1, NULL, 0);
	ck_assert_str_eq(etl_work(""), "fx@1: wait= fx@2: wait=");
}
END_TEST

START_TEST(a_run_with_an_allowed_failure_and_a_left_out_task_has_succeeded)
{
	static const uint8_t otherwise = DTSS_AFTER_ELSE;
	const struct dtss_after first = { .task = { DTSS_TASK_SIBLING } };
	struct dtss_task_spec tasks[] = { waiter, job, job };
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "sales", .when = "@daily", .task = tasks, .task_count = 3
	};

	tasks[1].allow_failure = 1;
	tasks[2].name = "fallback";
	tasks[2].after = &first;
	tasks[2].after_when = &otherwise;
	tasks[2].after_count = 1;
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, 0);
	fire("fx", 0);
	etl_work("");
	fire("sales", MIDNIGHT);
	ck_assert_str_eq(etl_work("job"), "sales@2: job=");
	waiter.after_run = "sales";
	PASSED(submit(NULL, 0));
}
END_TEST

START_TEST(a_wait_that_cannot_end_is_rejected)
{
	static const char *const times[] = { "today", "2026-02-30", "9999-01-01", "2026-01-01T00:00+1", "2026-01-01x" };

	for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
		submit(times[i], DTSS_E_INVALID);
		REJECTED("DTSS_SLOT_LOCAL such as");
	}
	waiter.after_run_same_time = 1;
	submit(NULL, DTSS_E_INVALID);
	REJECTED("a scheduled time to match");
	PUT(DTSS_E_INVALID, &waiter, "a", .signal = "go");
	PUT(0, &waiter, "a");
	ask((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE, .name = "a" }, DTSS_E_INVALID);
	waiter.after_run = "b";
	submit(NULL, DTSS_E_INVALID);
	REJECTED("there is no schedule \"b\"");
	slots_put("b", "@daily", (struct dtss_schedule){ 0 });
	PUT(DTSS_E_INVALID, &waiter, "c");
	REJECTED("put its command in a workflow file");
	waiter.after_run = "a";
	PUT(0, &waiter, "b");
	waiter.after_run = "b";
	PUT(DTSS_E_INVALID, &waiter, "fx");
	REJECTED("fx -> b -> a -> fx");
}
END_TEST

START_TEST(the_schedules_and_runs_of_another_owner_are_unknown)
{
	static const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };

	fire("fx", 0);
	etl_work("");
	principal = &ann;
	submit(NULL, DTSS_E_INVALID);
	REJECTED("there is no schedule \"fx\"");
	PUT(DTSS_E_INVALID, &waiter, "sales");
	REJECTED("there is no schedule \"fx\"");
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "fx" }, 0);
	PUT(0, &job, "fx");
	WAITS(submit(NULL, 0), "does not exist yet");
}
END_TEST

static void create_token(const struct dtss_principal *p)
{
	const struct dtss_token token = { .size = sizeof token, .principal = p, .hash = { 1 } };
	const struct dtss_token_request create = {
		.size = sizeof create, .op = DTSS_TOKEN_CREATE, .token = &token, .key = token.hash
	};
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_TOKEN, .u.tokens = &create };

	ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &request), 0);
	slots_pass(0.002);
	ck_assert_int_eq(dtss_node_answer(slots.node, &slots.answer), 1);
	ck_assert_int_eq(slots.answer.result, 0);
}

/* The schedule fx of that owner replaces the previous one, and its run of today succeeds. */
static void take_over_fx(const struct dtss_principal *p)
{
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "fx" }, 0);
	slots_pass(1);
	principal = p;
	PUT(0, &job, "fx");
	fire("fx", 0);
	etl_work("");
	principal = NULL;
}

START_TEST(only_a_schedule_that_the_owner_may_read_ends_a_wait)
{
	static const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	static const struct dtss_principal bob = { .size = sizeof bob, .name = "bob", .role = DTSS_ROLE_SUBMITTER };
	static const struct dtss_principal ops = { .size = sizeof ops, .name = "ops", .role = DTSS_ROLE_OPERATOR };
	uint64_t anns, operators;

	create_token(&ann);
	create_token(&ops);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "fx" }, 0);
	principal = &ann;
	PUT(0, &job, "fx");
	anns = submit(NULL, 0);
	principal = &ops;
	operators = submit(NULL, 0);
	take_over_fx(&bob);
	slots_pass(1);
	ck_assert_uint_ne(etl_task(operators)->state, DTSS_TASK_BLOCKED);
	ck_assert_uint_eq(etl_task(anns)->state, DTSS_TASK_BLOCKED);
	WAITS(anns, "the task's owner may not read that schedule");
	principal = &ann;
	WAITS(anns, "the schedule was removed, or you may not read it");
	take_over_fx(&ann);
	slots_pass(1);
	ck_assert_uint_ne(etl_task(anns)->state, DTSS_TASK_BLOCKED);
}
END_TEST

/* S46. The dependency succeeds while the store reads the task. */
START_TEST(a_task_that_is_left_out_during_its_mark_stays_left_out)
{
	static const uint8_t when = DTSS_AFTER_ELSE;
	const struct dtss_after after = { .task = { fire("fx", 0) } };
	struct dtss_request mark = { .size = sizeof mark, .type = DTSS_REQUEST_RETRY, .mark = "" };
	const struct dtss_task_spec done = job;
	const struct retry_from succeeds = { .spec = &done, .follows = RETRY_SUCCEEDS };
	dtss_task_id unused;

	waiter = (struct dtss_task_spec){
		.size = sizeof waiter, .after = &after, .after_when = &when, .after_count = 1
	};
	mark.u.task.v = submit(NULL, 0);
	slots_pass(1);
	watch_store();
	completions_left = 0;
	ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &mark), 0);
	ck_assert_int_eq(retry_task(slots.node->sched, slots.now, after.task, &succeeds, &unused), 0);
	ck_assert_int_ge(dtss_sched_tick(slots.node->sched, slots.now), 0);
	completions_left = -1;
	while (dtss_node_answer(slots.node, &slots.answer) == 0)
		ck_assert_int_eq(dtss_node_step(slots.node, slots.now), 0);
	ck_assert_int_eq(slots.answer.result, DTSS_E_STATE);
	REJECTED("left out");
}
END_TEST

START_TEST(runs_keep_their_day_when_both_schedules_change_their_zone)
{
	const int is_west = _i % 2;
	const char *when = is_west ? "0 2 * * *" : "0 23 * * *", *zone = is_west ? "America/New_York" : "Europe/Berlin";
	const int64_t before = utc("2025-12-02T00:00:00Z") + (is_west ? 2 : 23) * HOUR;
	const int64_t after = before + (is_west ? 5 : -1) * HOUR;

	waiter.after_run_same_time = _i >= 2;
	PUT(0, &job, "fx", when);
	PUT(0, &waiter, "sales", when, .overlap = DTSS_OVERLAP_ALLOW);
	fire("fx", before);
	fire("sales", before + 2 * DAY);
	etl_work("");
	PUT(0, &job, "fx", when, .zone = zone);
	PUT(0, &waiter, "sales", when, .zone = zone, .overlap = DTSS_OVERLAP_ALLOW);
	PASSED(fire("sales", after));
	WAITS(fire("sales", after - DAY), "does not exist yet");
	WAITS(fire("sales", after + DAY), "does not exist yet");
	fire("fx", after + DAY);
	etl_work("");
	PASSED(5);
	WAITS(2, "does not exist");
	fire("fx", after + 2 * DAY);
	etl_work("");
	PASSED(2);
	ck_assert_uint_eq(etl_get("sales@3")->stale_count, 0);
	etl_rerun("fx@1", 0, NULL, 0);
	etl_work("");
	ck_assert_uint_eq(etl_get("sales@3")->stale_count, 1);
	ck_assert_uint_eq(etl_get("sales@5")->stale_count, 0);
}
END_TEST

START_TEST(an_hourly_target_completes_the_day_of_its_move)
{
	for (int hour = 0; hour < 24; hour++) {
		PUT(0, &job, "fx", "@hourly", .zone = hour < 12 ? NULL : "Europe/Berlin");
		fire("fx", utc("2025-12-01T23:00:00Z") + hour * HOUR);
	}
	etl_work("");
	PASSED(submit("2025-12-02", 0));
}
END_TEST

START_TEST(a_rerun_applies_a_new_offset_to_the_new_time)
{
	static const struct {
		const char *target, *edited, *own;
		int offset_min;
	} edits[] = { { "0 2 * * *", "0 2 * * *", "0 5 * * *", -180 },
		      { "0 2 * * *", "0 2 * * *", "0 9 * * *", -420 },
		      { "0 2 * * *", "0 4 * * *", "0 7 * * *", -180 },
		      { "@hourly", "@hourly", "15 * * * *", -75 },
		      { "@hourly", "15 * * * *", "15 * * * *", -60 } };

	waiter.after_run_same_time = 1;
	waiter.after_run_offset_ms = -DAY_MS / 24;
	PUT(0, &job, "fx", edits[_i].target);
	PUT(0, &waiter, "sales", "0 3 * * *");
	fire("fx", MIDNIGHT + 2 * HOUR);
	cancel(fire("sales", MIDNIGHT + 3 * HOUR));
	slots_pass(1);
	waiter.after_run_offset_ms = edits[_i].offset_min * INT64_C(60000);
	PUT(0, &job, "fx", edits[_i].edited);
	PUT(0, &waiter, "sales", edits[_i].own);
	etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_RERUN,
					   .name = "sales@2",
					   .flags = DTSS_RERUN_LATEST,
					   .allow = DTSS_WARNING_BIT(DTSS_WARNING_REPEATED_BACKFILL) },
		NULL, 0);
	WAITS(3, "run fx@1 is running");
	etl_work("");
	PASSED(3);
}
END_TEST

Suite *suite_unit_node_after_run(void)
{
	Suite *suite = suite_create("unit/node_after_run");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, slots_teardown);
	tcase_add_loop_test(tcase, a_task_continues_when_the_run_is_repaired, 0, 5);
	tcase_add_loop_test(tcase, an_hourly_target_needs_every_run_of_the_local_day, 0, 4);
	tcase_add_test(tcase, a_complete_day_stays_complete_when_times_are_added);
	tcase_add_test(tcase, the_same_time_is_an_instant);
	tcase_add_test(tcase, an_early_manual_run_serves_only_a_manual_run);
	tcase_add_test(tcase, every_signalled_run_counts);
	tcase_add_loop_test(tcase, a_retry_keeps_the_day, 0, 2);
	tcase_add_loop_test(tcase, a_rerun_keeps_the_day_in_a_new_zone, 0, 2);
	tcase_add_test(tcase, the_record_is_enough_and_is_read_before_giving_up);
	tcase_add_loop_test(tcase, a_run_that_is_being_rerun_has_not_succeeded, 0, 12);
	tcase_add_test(tcase, waiting_tasks_share_their_reads);
	tcase_add_test(tcase, a_schedule_can_wait_for_its_previous_run);
	tcase_add_test(tcase, a_run_with_an_allowed_failure_and_a_left_out_task_has_succeeded);
	tcase_add_test(tcase, a_wait_that_cannot_end_is_rejected);
	tcase_add_test(tcase, the_schedules_and_runs_of_another_owner_are_unknown);
	tcase_add_test(tcase, only_a_schedule_that_the_owner_may_read_ends_a_wait);
	tcase_add_test(tcase, a_task_that_is_left_out_during_its_mark_stays_left_out);
	tcase_add_loop_test(tcase, runs_keep_their_day_when_both_schedules_change_their_zone, 0, 4);
	tcase_add_test(tcase, an_hourly_target_completes_the_day_of_its_move);
	tcase_add_loop_test(tcase, a_rerun_applies_a_new_offset_to_the_new_time, 0, 5);
	suite_add_tcase(suite, tcase);
	return suite;
}
