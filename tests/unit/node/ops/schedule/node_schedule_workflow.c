/* SPDX-License-Identifier: MIT */
/* Schedules that run a workflow, through the C API. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "codec/spec.h"
#include "core/driver.h"
#include "node/ops/ops.h"
#include "support/fail_mem.h"
#include "support/schedule/slots.h"

Suite *suite_unit_node_schedule_workflow(void);

#define MINUTELY "* * * * *"

static const struct dtss_after after_first = { .task = { DTSS_TASK_SIBLING } };
static const struct dtss_after after_second = { .task = { DTSS_TASK_SIBLING + 1 } };
static const struct dtss_after after_third = { .task = { DTSS_TASK_SIBLING + 2 } };
static struct dtss_task_spec tasks[3];
static struct dtss_work work;

static void setup(void)
{
	slots_setup();
	tasks[0] = (struct dtss_task_spec){ .size = sizeof tasks[0], .name = "extract" };
	tasks[1] = (struct dtss_task_spec){
		.size = sizeof tasks[0], .name = "load", .after = &after_first, .after_count = 1
	};
	tasks[2] = (struct dtss_task_spec){ .size = sizeof tasks[0], .name = "finally", .after_group = "etl" };
}

static const struct dtss_schedule_view *put(struct dtss_schedule def, int result)
{
	def.size = sizeof def;
	def.name = "etl";
	def.when = def.signal ? NULL : MINUTELY;
	def.task = def.task ? def.task : tasks;
	def.task_count = def.task_count ? def.task_count : 3;
	return slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, result);
}

static const char *value_of(const struct dtss_pair *pairs, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(pairs[i].name, name) == 0)
			return pairs[i].value;
	return "";
}

/* Takes the next task, which must be "NAME GROUP", or "" if none may be ready. */
static void take(const char *expected)
{
	char found[300] = "";

	slots_pass(0.001);
	if (dtss_node_take(slots.node, slots.now, &work) == 1)
		(void)snprintf(found, sizeof found, "%s %s", work.spec->name,
			       value_of(work.spec->labels, work.spec->label_count, "group"));
	ck_assert_str_eq(found, expected);
}

/* Runs the next task, and checks that no other one is ready meanwhile. */
static void run_alone(const char *expected)
{
	uint64_t fence;

	take(expected);
	fence = work.fence;
	take("");
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, fence, NULL), 0);
}

START_TEST(a_run_is_one_group_and_survives_a_restart)
{
	put((struct dtss_schedule){ 0 }, 0);
	slots_restart();
	slots_pass(61);
	slots_restart();
	run_alone("extract etl@1");
	run_alone("load etl@1");
	run_alone("finally etl@1");
	take("");
	ck_assert_uint_eq(slots_get("etl")->runs, 1);
	ck_assert_uint_eq(slots_get("etl")->schedule->task_count, 3);
	ck_assert_str_eq(slots_get("etl")->schedule->task[2].after_group, "etl");
}
END_TEST

START_TEST(a_time_is_skipped_while_any_task_of_the_group_is_unfinished)
{
	put((struct dtss_schedule){ .task_count = 2 }, 0); /* No final task closes this group. */
	slots_pass(61);
	run_alone("extract etl@1");
	slots_restart();
	slots_pass(60);
	ck_assert_uint_eq(slots_get("etl")->skipped_for, DTSS_SLOT_RUNNING);
	run_alone("load etl@1");
	slots_pass(60);
	take("extract etl@3");
}
END_TEST

START_TEST(a_queued_run_starts_after_the_final_task)
{
	put((struct dtss_schedule){ .overlap = DTSS_OVERLAP_QUEUE }, 0);
	slots_pass(121);
	run_alone("extract etl@1");
	slots_pass(1);
	run_alone("load etl@1");
	slots_pass(1);
	run_alone("finally etl@1");
	slots_pass(1);
	take("extract etl@4");
}
END_TEST

START_TEST(a_new_run_cancels_the_old_group_but_not_its_final_task)
{
	put((struct dtss_schedule){ .overlap = DTSS_OVERLAP_CANCEL }, 0);
	slots_pass(121);
	slots_restart();
	run_alone("finally etl@1");
	take("extract etl@4");
	take("");
}
END_TEST

START_TEST(missed_runs_are_caught_up_one_group_at_a_time)
{
	put((struct dtss_schedule){ .missed = DTSS_MISSED_ALL, .task_count = 2 }, 0);
	slots.now.wall_ns += 130 * S;
	slots_pass(6);
	run_alone("extract etl@1");
	slots_pass(1);
	run_alone("load etl@1");
	slots_pass(1);
	run_alone("extract etl@3");
	ck_assert_uint_eq(slots_get("etl")->skips, 0);
}
END_TEST

static void fire(const char *name, int64_t slot_ns, int result)
{
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE, .name = name, .slot_ns = slot_ns },
		  result);
}

START_TEST(past_runs_of_a_workflow_wait_for_each_other)
{
	put((struct dtss_schedule){ 0 }, 0);
	fire("etl", NOON - 120 * S, 0);
	fire("etl", NOON - 60 * S, 0);
	fire("etl", NOON - 60 * S, DTSS_E_CONFLICT);
	run_alone("extract etl@1");
	run_alone("load etl@1");
	run_alone("finally etl@1");
	run_alone("extract etl@4");
}
END_TEST

START_TEST(past_runs_of_a_task_overlap_only_if_that_is_allowed)
{
	slots_put("one", MINUTELY, (struct dtss_schedule){ .overlap = (uint32_t)_i });
	fire("one", NOON - 120 * S, 0);
	fire("one", NOON - 60 * S, 0);
	if (_i == DTSS_OVERLAP_ALLOW)
		take("one ");
	else
		run_alone("one ");
	take("one ");
}
END_TEST

START_TEST(every_task_gets_the_payload)
{
	put((struct dtss_schedule){ .signal = "go", .overlap = DTSS_OVERLAP_ALLOW, .task_count = 2 }, 0);
	ck_assert_int_eq(dtss_node_signal(slots.node, slots.now, "go", "v2", NULL), 0);
	run_alone("extract etl@1");
	take("load etl@1");
	ck_assert_str_eq(value_of(work.spec->env, work.spec->env_count, "DTSS_PAYLOAD"), "v2");
	ck_assert_str_ne(value_of(work.spec->labels, work.spec->label_count, "slot"), "");
}
END_TEST

START_TEST(a_run_that_does_not_fit_leaves_no_task)
{
	slots.sched.tasks_max = 4;
	slots_restart();
	put((struct dtss_schedule){ .overlap = DTSS_OVERLAP_ALLOW }, 0);
	slots_pass(121);
	ck_assert_uint_eq(slots_get("etl")->skipped_for, DTSS_SLOT_REFUSED);
	run_alone("extract etl@1");
}
END_TEST

static void open_with(struct fail_mem *memory)
{
	struct dtss_node_config config = { .size = sizeof config, .mem = &memory->mem };

	dtss_node_close(slots.node);
	fail_mem_init(memory, 0);
	ck_assert_int_eq(dtss_memory_open(&config.store, NULL), 0);
	ck_assert_int_eq(dtss_node_open(&slots.node, &config, slots.now), 0);
}

/* S17 */
START_TEST(a_lack_of_memory_neither_repeats_nor_splits_a_run)
{
	static struct fail_mem memory;
	static struct dtss_task_spec many[40];
	static char names[40][8];
	struct dtss_group group;
	int has_failed = 1;

	for (size_t i = 0; i < 40; i++) {
		(void)snprintf(names[i], sizeof names[i], "t%zu", i);
		many[i] = (struct dtss_task_spec){ .size = sizeof many[0], .name = names[i] };
	}
	for (size_t n = 1; has_failed; n++) {
		slots.now.wall_ns = NOON;
		open_with(&memory);
		put((struct dtss_schedule){ .task = many, .task_count = 40, .overlap = DTSS_OVERLAP_CANCEL }, 0);
		fire("etl", 0, 0);
		slots.now.wall_ns += 60 * S;
		memory.fail_at = memory.count + n;
		memory.fail_on = 1;
		(void)node_schedules_run(slots.node, slots.now);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		slots_pass(1);
		ck_assert_uint_eq(slots_get("etl")->runs, 2);
		ck_assert_uint_eq(snapshot_next_task(slots.node->sched), 81);
		ck_assert_int_eq(group_get(slots.node->sched, "etl@41", &group), 0);
		ck_assert_uint_eq(group.closed, 1);
	}
}
END_TEST

/* P12. The first run is still unfinished at the next scheduled time. */
START_TEST(a_lack_of_memory_does_not_override_the_overlap_policy)
{
	static struct fail_mem memory;
	const uint32_t overlap = _i % 2 ? DTSS_OVERLAP_CANCEL : DTSS_OVERLAP_SKIP;
	int has_failed = 1;

	for (size_t n = 1; has_failed; n++) {
		slots.now.wall_ns = NOON;
		open_with(&memory);
		(void)(_i / 2 ? put((struct dtss_schedule){ .overlap = overlap }, 0) :
				slots_put("etl", MINUTELY, (struct dtss_schedule){ .overlap = overlap }));
		fire("etl", 0, 0);
		slots.now.wall_ns += 60 * S;
		memory.fail_at = memory.count + n;
		(void)node_schedules_run(slots.node, slots.now);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		slots_pass(1);
		ck_assert_uint_eq(slots_get("etl")->runs, overlap == DTSS_OVERLAP_SKIP ? 1 : 2);
		ck_assert_int_eq(retry_unfinished(slots.node->sched, (dtss_task_id){ 1 }),
				 overlap == DTSS_OVERLAP_SKIP);
	}
}
END_TEST

/* P12. A queued run that is cancelled as a whole has nothing to clean up, so its final task is cancelled too. */
START_TEST(a_lack_of_memory_does_not_make_a_bulk_cancel_spare_a_final_task)
{
	static struct fail_mem memory;
	const struct dtss_task_query query = { .size = sizeof query, .after = 3 };
	const struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_MANY, .u.many = &many };
	int has_failed = 1;

	for (size_t n = 2; has_failed; n++) {
		open_with(&memory);
		put((struct dtss_schedule){ 0 }, 0);
		fire("etl", NOON - 120 * S, 0);
		fire("etl", NOON - 60 * S, 0);
		memory.fail_at = memory.count + n;
		ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &request), 0);
		while (dtss_node_answer(slots.node, &slots.answer) == 0)
			(void)dtss_node_step(slots.node, slots.now);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		if (slots.answer.result == 0 && !slots.answer.u.many->more)
			ck_assert_uint_eq(slots.answer.u.many->done, 3);
	}
}
END_TEST

START_TEST(a_lack_of_memory_does_not_store_half_a_rename)
{
	static struct fail_mem memory;
	const struct dtss_schedule def = { .size = sizeof def,
					   .name = "new",
					   .when = MINUTELY,
					   .task = tasks,
					   .task_count = 1,
					   .renamed_from = "etl" };
	const struct dtss_schedule_request what = { .size = sizeof what, .what = DTSS_SCHEDULE_PUT, .schedule = &def };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &what };
	int has_failed = 1;

	for (size_t n = 2; has_failed; n++) {
		const char *name;

		slots.now.wall_ns = NOON;
		open_with(&memory);
		put((struct dtss_schedule){ 0 }, 0);
		fire("etl", 0, 0);
		memory.fail_at = memory.count + n;
		ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &request), 0);
		while (dtss_node_answer(slots.node, &slots.answer) == 0)
			(void)dtss_node_step(slots.node, slots.now);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		slots_pass(5);
		ck_assert_uint_eq(slots.node->ops->schedules.count, 1);
		name = slots.answer.result == 0 ? "new" : slots.node->ops->schedules.names[0]->plan.def.name;
		ck_assert_ptr_nonnull(run_line(slots.node, name, NULL));
		ck_assert_uint_eq(slots_get(name)->runs, 1);
	}
}
END_TEST

/* S17: the definition and the progress of a schedule are added, and removed, in one batch. */
START_TEST(a_lack_of_memory_does_not_store_half_a_schedule)
{
	static struct fail_mem memory;
	const struct dtss_schedule def = { .size = sizeof def, .name = "etl", .when = MINUTELY, .task = tasks };
	const struct dtss_schedule_request what = { .size = sizeof what,
						    .what = _i ? DTSS_SCHEDULE_REMOVE : DTSS_SCHEDULE_PUT,
						    .name = "etl",
						    .schedule = &def };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &what };
	int has_failed = 1;

	for (size_t n = 1; has_failed; n++) {
		const void *data;
		size_t len;

		open_with(&memory);
		if (_i)
			put((struct dtss_schedule){ 0 }, 0);
		memory.fail_at = memory.count + n;
		(void)dtss_node_request(slots.node, slots.now, &request);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		slots_pass(1);
		ck_assert_int_eq(value_get(slots.node->sched, "slots/etl", &data, &len),
				 value_get(slots.node->sched, "schedule/etl", &data, &len));
	}
}
END_TEST

/* Makes a change to the second task, checks that it is rejected, and takes it back. */
static void rejects(struct dtss_task_spec second, const char *field)
{
	const struct dtss_task_spec before = tasks[1];

	second.size = sizeof second;
	second.name = second.name ? second.name : "load";
	tasks[1] = second;
	put((struct dtss_schedule){ 0 }, DTSS_E_INVALID);
	ck_assert_str_eq(slots.answer.problem.field, field);
	ck_assert_uint_eq(slots.answer.problem.index, 1);
	tasks[1] = before;
}

START_TEST(what_no_run_could_submit_is_rejected_at_once)
{
	const struct dtss_after outside = { .task = { 7 } };
	const struct dtss_pair group = { "group", "mine" };

	rejects((struct dtss_task_spec){ .name = "extract" }, "task.name");
	rejects((struct dtss_task_spec){ .name = "" }, "task.name");
	rejects((struct dtss_task_spec){ .key = "k" }, "task.key");
	rejects((struct dtss_task_spec){ .queue = "" }, "queue");
	rejects((struct dtss_task_spec){ .not_before_ns = NOON }, "task.not_before");
	rejects((struct dtss_task_spec){ .after_group = "other" }, "task.after_group");
	rejects((struct dtss_task_spec){ .labels = &group, .label_count = 1 }, "task.labels");
	rejects((struct dtss_task_spec){ .after = &outside, .after_count = 1 }, "task.after");
	rejects((struct dtss_task_spec){ .after = &after_second, .after_count = 1 }, "task.after");
	rejects((struct dtss_task_spec){ .after = &after_third, .after_count = 1 }, "task.after");
	put((struct dtss_schedule){ .each = "web" }, DTSS_E_INVALID);
	tasks[0].after = &after_second;
	tasks[0].after_count = 1;
	put((struct dtss_schedule){ 0 }, DTSS_E_INVALID);
}
END_TEST

START_TEST(the_largest_workflow_runs_and_a_larger_one_is_rejected)
{
	static struct dtss_task_spec many[DTSS_SCHEDULE_TASKS_MAX + 1];
	static char names[DTSS_SCHEDULE_TASKS_MAX + 1][8];
	static char payload[DTSS_SPEC_SMALL_MAX];

	for (size_t i = 0; i <= DTSS_SCHEDULE_TASKS_MAX; i++) {
		(void)snprintf(names[i], sizeof names[i], "t%zu", i);
		many[i] = (struct dtss_task_spec){
			.size = sizeof many[0], .name = names[i], .payload = payload, .payload_len = 900
		};
	}
	put((struct dtss_schedule){ .task = many, .task_count = DTSS_SCHEDULE_TASKS_MAX + 1 }, DTSS_E_TOO_BIG);
	put((struct dtss_schedule){ .task = many, .task_count = DTSS_SCHEDULE_TASKS_MAX }, 0);
	many[0].payload_len = sizeof payload;
	put((struct dtss_schedule){ .task = many }, DTSS_E_TOO_BIG);
	put((struct dtss_schedule){ .task = many, .task_count = 2 }, DTSS_E_TOO_BIG);
	many[0].payload_len = sizeof payload / 2;
	put((struct dtss_schedule){ .task = many, .task_count = DTSS_SCHEDULE_TASKS_MAX }, DTSS_E_TOO_BIG);
	slots_restart();
	fire("etl", 0, 0);
	fire("etl", 0, 0);
	ck_assert_uint_eq(slots_get("etl")->last_task.v, DTSS_SCHEDULE_TASKS_MAX + 1);
}
END_TEST

static void cancel(uint64_t first, uint64_t last)
{
	for (uint64_t id = first; id <= last; id++)
		ck_assert_int_eq(node_engine_cancel(slots.node, slots.now, (dtss_task_id){ id }, NULL), 0);
	slots_pass(0.001);
}

/* The second run keeps its final task, which must not clean up during the first run either. */
START_TEST(cancelling_waiting_runs_does_not_release_the_later_ones)
{
	tasks[0].singleton = (uint64_t)_i / 2;
	put((struct dtss_schedule){ 0 }, 0);
	for (int64_t i = 12; i > 0; i--)
		fire("etl", NOON - i * 60 * S, 0);
	cancel(7, 33);
	cancel(4, 4);
	if (_i % 2)
		slots_restart();
	run_alone("extract etl@1");
	run_alone("load etl@1");
	run_alone("finally etl@1");
	run_alone("finally etl@4");
	run_alone("extract etl@34");
}
END_TEST

START_TEST(a_past_run_waits_for_all_unfinished_runs)
{
	put((struct dtss_schedule){ .task_count = 2 }, 0);
	fire("etl", 0, 0);
	fire("etl", 0, 0);
	fire("etl", NOON - 60 * S, 0);
	cancel(3, 3);
	run_alone("extract etl@1");
	run_alone("load etl@1");
	run_alone("extract etl@5");
}
END_TEST

START_TEST(a_scheduled_time_overlaps_no_past_run_after_the_newest_are_cancelled)
{
	if (_i)
		put((struct dtss_schedule){ .task_count = 1 }, 0);
	else
		slots_put("etl", MINUTELY, (struct dtss_schedule){ 0 });
	for (int64_t i = 12; i > 0; i--)
		fire("etl", NOON - i * 60 * S, 0);
	cancel(2, 12);
	slots_pass(61);
	ck_assert_uint_eq(slots_get("etl")->runs, 13);
	run_alone(_i ? "extract etl@1" : "etl ");
	take(_i ? "extract etl@13" : "etl ");
}
END_TEST

/* Runs the next task alone, and checks the time of day for which it was scheduled. */
static void run_slot(const char *expected, double seconds)
{
	uint64_t fence;

	slots_pass(0.001);
	ck_assert_msg(dtss_node_take(slots.node, slots.now, &work) == 1, "%s is not ready", expected);
	ck_assert_mem_eq(value_of(work.spec->labels, work.spec->label_count, "slot") + 11, expected, 5);
	fence = work.fence;
	slots_pass(seconds);
	take("");
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, fence, NULL), 0);
}

static void put_either(int is_workflow, struct dtss_schedule def)
{
	def.task_count = (size_t)is_workflow;
	if (is_workflow)
		put(def, 0);
	else
		slots_put("etl", def.signal ? NULL : MINUTELY, def);
}

START_TEST(a_backfill_delays_regular_runs_but_drops_none)
{
	char time[16];

	put_either(_i % 2, (struct dtss_schedule){ .overlap = _i / 2 ? DTSS_OVERLAP_QUEUE : DTSS_OVERLAP_SKIP });
	fire("etl", NOON - 60 * S, 0);
	slots_pass(10 * 60 + 1); /* These are more runs than the progress record lists. */
	slots_restart();
	run_slot("11:59", 0);
	run_slot("12:01", 60); /* 12:11 overlaps only with runs that the backfill has delayed. */
	for (int minute = 2; minute <= 10; minute++) {
		(void)snprintf(time, sizeof time, "12:%02d", minute);
		run_slot(time, 0);
	}
	ck_assert_uint_eq(slots_get("etl")->skips, 0);
	run_slot("12:11", 120); /* A schedule that cannot keep up returns to its policy. */
	ck_assert_uint_eq(slots_get("etl")->skipped_for, DTSS_SLOT_RUNNING);
}
END_TEST

START_TEST(a_queued_run_keeps_its_place_during_a_backfill)
{
	put_either(_i, (struct dtss_schedule){ .overlap = DTSS_OVERLAP_QUEUE });
	slots_pass(121);
	fire("etl", NOON - 60 * S, 0);
	slots_pass(60);
	run_slot("12:01", 0);
	run_slot("11:59", 0);
	run_slot("12:02", 0);
	run_slot("12:03", 0);
}
END_TEST

START_TEST(a_signal_waits_for_a_backfill)
{
	put_either(_i, (struct dtss_schedule){ .signal = "go" });
	fire("etl", NOON - 60 * S, 0);
	slots_pass(1);
	ck_assert_int_eq(dtss_node_signal(slots.node, slots.now, "go", "v2", NULL), 0);
	run_slot("11:59", 0);
	run_slot("12:00", 0);
}
END_TEST

START_TEST(a_past_run_does_not_expire_while_it_waits_its_turn)
{
	slots.task.start_deadline_ms = tasks[0].start_deadline_ms = 2000;
	put_either(_i, (struct dtss_schedule){ 0 });
	fire("etl", NOON - 120 * S, 0);
	fire("etl", NOON - 60 * S, 0);
	slots_pass(5);
	run_slot("11:58", 0);
	run_slot("11:59", 0);
}
END_TEST

START_TEST(the_local_time_has_the_offset_of_its_day)
{
	static const char *const argv[] = { "true" };
	static const char *const cases[][2] = { { NULL, "2025-07-05T12:00:00+00:00" },
						{ "America/St_Johns", "2025-07-05T09:30:00-02:30" },
						{ "Pacific/Kiritimati", "2025-07-06T02:00:00+14:00" } };
	struct dtss_task_view view;

	slots.task.argv = argv;
	slots.task.argc = 1;
	slots_put("one", MINUTELY, (struct dtss_schedule){ .zone = cases[_i][0] });
	fire("one", NOON - S * 180 * 86400, 0);
	ck_assert_int_eq(dtss_sched_task_get(slots.node->sched, (dtss_task_id){ 1 }, &view), 0);
	ck_assert_str_eq(value_of(view.spec->env, view.spec->env_count, "DTSS_SLOT_LOCAL"), cases[_i][1]);
}
END_TEST

/* Release 0.2 ran this schedule, whose two variables and those of the array fill the environment. */
START_TEST(the_local_time_gives_way_in_a_full_environment)
{
	static const char *const argv[] = { "true" };
	static struct dtss_pair env[DTSS_ENV_MAX];
	static char names[DTSS_ENV_MAX][8];
	struct dtss_task_view view;

	for (size_t i = 0; i < DTSS_ENV_MAX; i++) {
		(void)snprintf(names[i], sizeof names[i], "V%zu", i);
		env[i] = (struct dtss_pair){ names[i], "" };
	}
	slots.task.argv = argv;
	slots.task.argc = 1;
	slots.task.array = _i ? "1-2" : NULL;
	slots.task.env = env;
	slots.task.env_count = DTSS_ENV_MAX - 2 - (_i ? SPEC_ARRAY_ENVS : 0);
	slots_put("one", NULL, (struct dtss_schedule){ .signal = "go" });
	ck_assert_int_eq(dtss_node_signal(slots.node, slots.now, "go", "v2", NULL), 0);
	slots_pass(0.001);
	ck_assert_int_eq(dtss_sched_task_get(slots.node->sched, (dtss_task_id){ 1 }, &view), 0);
	ck_assert_str_eq(value_of(view.spec->env, view.spec->env_count, "DTSS_PAYLOAD"), "v2");
}
END_TEST

/* S17. The payload and the cancellations take room in the batch before the progress is saved. */
START_TEST(a_lack_of_memory_does_not_repeat_a_single_task)
{
	static struct fail_mem memory;
	static char payload[20000];
	const struct signal signal = { .at_ns = NOON, .payload = payload };

	for (size_t len = 1; len < sizeof payload; len += 97) { /* Only some lengths fill the batch. */
		int has_failed = 1;

		memset(payload, 0, sizeof payload);
		memset(payload, 'x', len);
		for (size_t n = 1; has_failed; n++) {
			size_t at;
			int rc;

			open_with(&memory);
			slots.task.array = _i ? "1-3" : NULL;
			slots_put("one", NULL,
				  (struct dtss_schedule){ .signal = "go", .overlap = DTSS_OVERLAP_CANCEL });
			for (size_t i = 0; i < len % 9; i++)
				fire("one", 0, 0);
			const uint64_t next = snapshot_next_task(slots.node->sched);

			memory.fail_at = memory.count + n;
			memory.fail_on = 1;
			rc = schedule_signal(slots.node, slots.now, schedule_find(slots.node, "one", &at), 99, &signal);
			has_failed = memory.count >= memory.fail_at;
			memory.fail_at = 0;
			ck_assert_int_eq(rc == 0, snapshot_next_task(slots.node->sched) > next);
		}
	}
}
END_TEST

/* S17: a scheduled time or a signal is decided in the first round that has memory again. */
START_TEST(a_lack_of_memory_is_not_taken_for_a_missing_report)
{
	static struct fail_mem memory;
	int has_failed = 1;

	for (size_t n = 1; has_failed; n++) {
		slots.now.wall_ns = NOON;
		open_with(&memory);
		put((struct dtss_schedule){ .signal = _i ? "go" : NULL, .overlap = DTSS_OVERLAP_SKIP }, 0);
		fire("etl", 0, 0);
		take("extract etl@1");
		slots.now.wall_ns += 60 * S;
		ck_assert_int_eq(schedule_signal_put(slots.node, slots.now, "go", NULL, &(size_t){ 0 }, &(size_t){ 0 }),
				 0);
		memory.fail_at = memory.count + n;
		memory.fail_on = 1;
		(void)node_schedules_run(slots.node, slots.now);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		ck_assert_int_ge(node_schedules_run(slots.node, slots.now), 0);
		ck_assert_uint_eq(slots.node->ops->schedules.names[0]->slots.skips, 1);
	}
}
END_TEST

Suite *suite_unit_node_schedule_workflow(void)
{
	Suite *suite = suite_create("unit/node_schedule_workflow");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, slots_teardown);
	tcase_add_test(tcase, a_run_is_one_group_and_survives_a_restart);
	tcase_add_test(tcase, a_time_is_skipped_while_any_task_of_the_group_is_unfinished);
	tcase_add_test(tcase, a_queued_run_starts_after_the_final_task);
	tcase_add_test(tcase, a_new_run_cancels_the_old_group_but_not_its_final_task);
	tcase_add_test(tcase, missed_runs_are_caught_up_one_group_at_a_time);
	tcase_add_test(tcase, past_runs_of_a_workflow_wait_for_each_other);
	tcase_add_loop_test(tcase, past_runs_of_a_task_overlap_only_if_that_is_allowed, 0, DTSS_OVERLAP_CANCEL + 1);
	tcase_add_test(tcase, every_task_gets_the_payload);
	tcase_add_test(tcase, a_run_that_does_not_fit_leaves_no_task);
	tcase_add_test(tcase, a_lack_of_memory_neither_repeats_nor_splits_a_run);
	tcase_add_loop_test(tcase, a_lack_of_memory_does_not_override_the_overlap_policy, 0, 4);
	tcase_add_test(tcase, a_lack_of_memory_does_not_make_a_bulk_cancel_spare_a_final_task);
	tcase_add_loop_test(tcase, a_lack_of_memory_does_not_store_half_a_schedule, 0, 2);
	tcase_add_test(tcase, what_no_run_could_submit_is_rejected_at_once);
	tcase_add_test(tcase, the_largest_workflow_runs_and_a_larger_one_is_rejected);
	tcase_add_loop_test(tcase, cancelling_waiting_runs_does_not_release_the_later_ones, 0, 4);
	tcase_add_test(tcase, a_past_run_waits_for_all_unfinished_runs);
	tcase_add_loop_test(tcase, a_scheduled_time_overlaps_no_past_run_after_the_newest_are_cancelled, 0, 2);
	tcase_add_loop_test(tcase, a_lack_of_memory_does_not_repeat_a_single_task, 0, 2);
	tcase_add_loop_test(tcase, a_backfill_delays_regular_runs_but_drops_none, 0, 4);
	tcase_add_loop_test(tcase, a_queued_run_keeps_its_place_during_a_backfill, 0, 2);
	tcase_add_loop_test(tcase, a_signal_waits_for_a_backfill, 0, 2);
	tcase_add_loop_test(tcase, a_past_run_does_not_expire_while_it_waits_its_turn, 0, 2);
	tcase_add_loop_test(tcase, the_local_time_has_the_offset_of_its_day, 0, 3);
	tcase_add_loop_test(tcase, the_local_time_gives_way_in_a_full_environment, 0, 2);
	tcase_add_test(tcase, a_lack_of_memory_does_not_store_half_a_rename);
	tcase_add_loop_test(tcase, a_lack_of_memory_is_not_taken_for_a_missing_report, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
