/* SPDX-License-Identifier: MIT */
/* The records of workflow runs, their order, and their retention. */
#include <check.h>
#include <string.h>
#include <dtss/retention.h>
#include "node/ops/ops.h"
#include "store/contract.h"
#include "support/fail_mem.h"
#include "support/schedule/etl.h"

Suite *suite_unit_node_runs(void);

#define GOOD " extract load report finally"
#define BAD " extract load rollback finally"

static const struct dtss_run_page *list(struct dtss_run_request query)
{
	query.op = DTSS_RUNS_LIST;
	query.limit = query.limit != 0 ? query.limit : 100;
	return etl_ask(query, NULL, 0);
}

/* The default rules of the daemon, with a limit on the number of succeeded tasks and of records. */
static void retain(uint64_t count_max, uint64_t run_count_max)
{
	const struct dtss_retention_rule rules[] = {
		{ .age_ms = 30 * DAY / 1000000 },
		{ .states = 1U << DTSS_TASK_SUCCEEDED, .age_ms = 7 * DAY / 1000000, .count_max = count_max }
	};
	const struct dtss_retention retention = {
		.size = sizeof retention, .rules = rules, .rule_count = 2, .run_count_max = run_count_max
	};

	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PAUSE, .name = "etl" }, 0);
	ck_assert_int_eq(dtss_node_retention(slots.node, &retention), 0);
}

static void pass_days(int days)
{
	slots.now.wall_ns += days * DAY;
	slots_pass(4000);
}

static int tasks_left(uint64_t first, uint64_t last)
{
	int count = 0;

	for (uint64_t id = first; id <= last; id++)
		count += etl_task(id) != NULL;
	return count;
}

START_TEST(a_record_follows_its_tasks_and_survives_restarts)
{
	const struct dtss_run *run;

	etl_backfill(1, "MODE=delta", 0);
	slots_restart();
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_RUNNING);
	ck_assert_str_eq(etl_work("load"), "etl@1: extract=delta load=delta rollback=delta finally=delta");
	slots_restart();
	run = etl_get("etl@1");
	ck_assert_str_eq(run->schedule, "etl");
	ck_assert_int_eq(run->scheduled_ns, MIDNIGHT - DAY);
	ck_assert_uint_eq(run->trigger, DTSS_TRIGGER_BACKFILL);
	ck_assert_uint_eq(run->state, DTSS_RUN_FAILED);
	ck_assert_uint_eq(run->tasks[0], 5);
	ck_assert_uint_eq(run->tasks[DTSS_TASK_SUCCEEDED], 3);
	ck_assert_uint_eq(run->tasks[DTSS_TASK_FAILED], 1);
	ck_assert_uint_eq(run->tasks[DTSS_TASK_SKIPPED], 1);
	ck_assert_int_gt(run->finished_ns, run->started_ns);
	ck_assert_str_eq(run->parameters[1].value, "delta");
}
END_TEST

START_TEST(only_a_variable_can_be_overridden)
{
	etl_backfill(1, _i ? "BUCKET=other" : "TYPO=1", DTSS_E_INVALID);
	ck_assert_ptr_nonnull(strstr(slots.answer.problem.expected, _i ? "BUCKET" : "TYPO"));
	ck_assert_uint_eq(list((struct dtss_run_request){ 0 })->count, 0);
}
END_TEST

START_TEST(a_list_is_ordered_and_paged_by_scheduled_time)
{
	const struct dtss_run_page *page;

	etl_backfill(1, NULL, 0);
	etl_work("load");
	etl_backfill(3, NULL, 0);
	etl_backfill(2, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@6:" GOOD " etl@11:" GOOD);
	ck_assert_uint_eq(slots_get("etl")->last_task.v, 1);
	page = list((struct dtss_run_request){ .schedule = _i ? "etl" : NULL, .limit = 2 });
	ck_assert_str_eq(page->runs[0]->name, "etl@1");
	ck_assert_str_eq(page->runs[1]->name, "etl@11");
	page = list((struct dtss_run_request){
		.schedule = _i ? "etl" : NULL, .after = page->next, .after_ns = page->next_ns });
	ck_assert_uint_eq(page->count, 1);
	ck_assert_str_eq(page->runs[0]->name, "etl@6");
	page = list((struct dtss_run_request){ .from_ns = MIDNIGHT - 2 * DAY, .states = 1U << DTSS_RUN_SUCCEEDED });
	ck_assert_uint_eq(page->count, 1);
	ck_assert_str_eq(page->runs[0]->name, "etl@11");
}
END_TEST

START_TEST(the_times_of_a_stopped_backfill_can_be_backfilled_again)
{
	for (int day = 3; day > 0; day--)
		etl_backfill(day, NULL, 0);
	ck_assert_uint_eq(etl_get("etl@6")->state, DTSS_RUN_QUEUED);
	etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_STOP_BACKFILL, .schedule = "etl" }, NULL, 0);
	ck_assert_uint_eq(slots.answer.u.runs->cancelled, 3);
	ck_assert_str_eq(etl_work(""), "etl@1: finally");
	ck_assert_uint_eq(list((struct dtss_run_request){ .states = 1U << DTSS_RUN_CANCELLED })->count, 3);
	etl_backfill(2, NULL, 0);
	etl_backfill(2, NULL, DTSS_E_CONFLICT);
	ck_assert_str_eq(etl_work(""), "etl@16:" GOOD);
}
END_TEST

/* _i is 1 for a schedule of a single task. */
START_TEST(a_long_backfill_is_stopped_in_many_steps)
{
	const struct dtss_run_request stop = { .size = sizeof stop, .op = DTSS_RUNS_STOP_BACKFILL, .schedule = "etl" };
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_RUNS, .u.runs = &stop };
	struct dtss_stats stats = { .size = sizeof stats };
	const int runs = _i ? 600 : 150;
	uint64_t cancelled = 0;

	if (_i)
		slots_put("etl", "@daily", (struct dtss_schedule){ 0 });
	for (int day = runs; day > 0; day--)
		etl_backfill(day, NULL, 0);
	ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &request), 0);
	for (int i = 0; dtss_node_answer(slots.node, &slots.answer) == 0; i++) {
		dtss_sched_stats(dtss_node_sched(slots.node), &stats);
		ck_assert_uint_le(stats.totals[DTSS_TASK_CANCELLED] - cancelled, 256);
		cancelled = stats.totals[DTSS_TASK_CANCELLED];
		ck_assert_int_lt(i, 1000);
		ck_assert_int_eq(dtss_node_step(slots.node, slots.now), 0);
	}
	ck_assert_int_eq(slots.answer.result, 0);
	ck_assert_uint_eq(slots.answer.u.runs->cancelled, runs);
	ck_assert_uint_eq(slots.answer.u.runs->next, 0);
	ck_assert_str_eq(etl_work(""), _i ? "" : "etl@1: finally");
}
END_TEST

START_TEST(the_tasks_of_a_failed_run_are_removed_together)
{
	retain(0, 0);
	etl_backfill(1, NULL, 0);
	ck_assert_str_eq(etl_work("load"), "etl@1:" BAD);
	pass_days(29);
	ck_assert_int_eq(tasks_left(1, 5), 5);
	pass_days(2);
	ck_assert_int_eq(tasks_left(1, 5), 0);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_FAILED);
	ck_assert_uint_eq(etl_get("etl@1")->flags, DTSS_RUN_REMOVED);
	etl_backfill(1, NULL, DTSS_E_CONFLICT);
	pass_days(368);
	ck_assert_uint_eq(list((struct dtss_run_request){ 0 })->count, 1);
	pass_days(2);
	ck_assert_uint_eq(list((struct dtss_run_request){ 0 })->count, 0);
}
END_TEST

START_TEST(a_repaired_run_stays_succeeded_and_then_needs_the_latest_definition)
{
	retain(0, 0);
	etl_backfill(1, NULL, 0);
	etl_work("load");
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, 0);
	etl_work("");
	pass_days(8);
	ck_assert_int_eq(tasks_left(1, 9), 9); /* The failed try is not old enough. */
	pass_days(23);
	ck_assert_int_eq(tasks_left(1, 9), 0);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	etl_rerun("etl@1", 0, NULL, DTSS_E_STATE);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, "load", DTSS_E_STATE);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD);
	ck_assert_uint_eq(etl_get("etl@1")->tasks[0], 5);
	ck_assert_uint_eq(etl_get("etl@1")->flags, 0);
}
END_TEST

START_TEST(count_limits_remove_the_oldest_runs_whole)
{
	retain(6, 2);
	for (int day = 3; day > 0; day--)
		etl_backfill(day, NULL, 0);
	etl_work("");
	pass_days(0);
	ck_assert_int_eq(tasks_left(1, 10), 0);
	ck_assert_int_eq(tasks_left(11, 15), 5);
	ck_assert_uint_eq(list((struct dtss_run_request){ 0 })->count, 2);
	etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = "etl@1" }, NULL, DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(an_index_that_outlives_the_record_of_its_run_is_not_retried)
{
	etl_tasks[ETL_EXTRACT].array = "0";
	etl_put(DTSS_OVERLAP_SKIP, 1);
	etl_backfill(1, NULL, 0);
	etl_work("extract");
	etl_rerun("etl@1", 0, NULL, 0);
	for (int day = 2; day < 5; day++)
		etl_backfill(day, NULL, 0);
	etl_work("");
	retain(2, 1);
	pass_days(0);
	etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = "etl@1" }, NULL, DTSS_E_NOT_FOUND);
	etl_retry(DTSS_ARRAY_TASK(1, 0), NULL, DTSS_E_STATE);
}
END_TEST

START_TEST(a_member_that_does_not_apply_is_rejected)
{
	static const struct {
		struct dtss_run_request query;
		const char *field;
	} cases[] = { { { .op = 0 }, "op" },
		      { { .op = DTSS_RUNS_GET }, "name" },
		      { { .op = DTSS_RUNS_LIST }, "limit" },
		      { { .op = DTSS_RUNS_LIST, .limit = 1, .from_ns = 2, .to_ns = 1 }, "to" },
		      { { .op = DTSS_RUNS_RERUN, .name = "a", .schedule = "b" }, "schedule" },
		      { { .op = DTSS_RUNS_RERUN, .name = "a", .task = "b", .flags = DTSS_RERUN_FAILED }, "task" },
		      { { .op = DTSS_RUNS_RERUN, .name = "a", .states = 1U << DTSS_RUN_FAILED }, "state" },
		      { { .op = DTSS_RUNS_DEFINITION, .schedule = "etl", .flags = DTSS_RERUN_DRY }, "flags" } };

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		etl_ask(cases[i].query, NULL, DTSS_E_INVALID);
		ck_assert_str_eq(slots.answer.problem.field, cases[i].field);
	}
}
END_TEST

static void pass_with_a_full_store(double seconds)
{
	contract_info_bound(&slots.node->store_info, 1000000, 2000000);
	slots_pass(seconds);
}

/* S45: the clock is ahead while the second task finishes. */
START_TEST(pruning_spares_a_task_that_is_younger_than_its_run)
{
	struct dtss_work work;

	etl_backfill(1, NULL, 0);
	for (int ahead = 0; ahead < 2; ahead++) {
		slots.now.wall_ns += 10 * S * ahead;
		slots_pass(0.001);
		ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
		ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work.fence, NULL), 0);
	}
	slots_pass(0.001);
	slots.now.wall_ns -= 10 * S;
	etl_work("");
	slots_pass(10);
	pass_with_a_full_store(0.2);
	ck_assert_int_eq(tasks_left(1, 5), 5);
	slots_pass(1);
	pass_with_a_full_store(0.2);
	ck_assert_int_eq(tasks_left(1, 5), 0);
}
END_TEST

#define LARGE_RUN 500

static void submit_copies(struct dtss_task_spec spec, const struct dtss_workflow *workflow)
{
	static struct dtss_task_spec specs[LARGE_RUN];

	spec.size = sizeof spec;
	for (size_t i = 0; i < LARGE_RUN; i++)
		specs[i] = spec;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT,
					   .u.submit = { specs, LARGE_RUN },
					   .workflow = workflow },
		    NULL, 0);
}

/* The first removal after a restart waits while the unfinished tasks are searched for dependents. */
START_TEST(removing_a_run_needs_memory_for_only_one_copy_of_it)
{
	static const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "large" };
	static const struct dtss_pair label = { DTSS_LABEL_GROUP, "large" };
	static struct fail_mem mem;
	struct dtss_work work;

	submit_copies((struct dtss_task_spec){ .name = "step", .labels = &label, .label_count = 1 }, &workflow);
	for (int i = 0; i < LARGE_RUN; i++) {
		while (dtss_node_take(slots.node, slots.now, &work) == 0)
			slots_pass(0.001);
		ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work.fence, NULL), 0);
	}
	for (int i = 0; i < 100; i++)
		submit_copies((struct dtss_task_spec){ .name = "waiting", .flags = DTSS_SPEC_HELD }, NULL);
	fail_mem_init(&mem, 0);
	slots.mem = &mem.mem;
	slots.now.wall_ns += 8 * DAY;
	slots_restart();
	retain(0, 0);
	const size_t loaded = mem.bytes_max = mem.bytes;

	slots_pass(130);
	ck_assert_int_eq(tasks_left(1, LARGE_RUN), 0);
	ck_assert_uint_lt(mem.bytes_max - loaded, 8 << 20);
}
END_TEST

#define RECORD_BYTES UINT64_C(2048)
#define STORE_BYTES (200 * RECORD_BYTES)

static const struct dtss_store_ops *real_ops;
static uint64_t other_bytes;

static int sized_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	const int rc = real_ops->info(store, ret_info);

	ret_info->bytes = slots.node->ops->runs.count * RECORD_BYTES + other_bytes;
	ret_info->bytes_max = STORE_BYTES;
	return rc;
}

/* The store then has room for 200 records, and holds other data of this many records' size. */
static void pass_with_other_data(uint64_t records)
{
	static struct dtss_store_ops ops;

	if (slots.node->store->ops != &ops) {
		ops = *(real_ops = slots.node->store->ops);
		ops.info = sized_info;
		slots.node->store->ops = &ops;
	}
	other_bytes = records * RECORD_BYTES;
	node_store_refresh(slots.node);
	slots_pass(5);
}

/* Leaves the runs etl@1, etl@6 and so on, one for each of the last days. Only the newest keeps its tasks. */
static void leave_records(int count)
{
	for (int day = count; day > 0; day--) {
		etl_backfill(day, NULL, 0);
		etl_work("");
	}
	retain(5, 0);
	slots_pass(10);
	retain(0, 0);
}

static size_t records_left(void)
{
	return list((struct dtss_run_request){ 0 })->count;
}

START_TEST(records_that_exceed_their_share_are_pruned_before_tasks)
{
	const struct dtss_schedule_request forced = {
		.size = sizeof forced, .what = DTSS_SCHEDULE_FIRE_FORCED, .name = "etl", .slot_ns = MIDNIGHT - 56 * DAY
	};

	leave_records(80);
	pass_with_other_data(99);
	ck_assert_uint_eq(records_left(), 80);
	pass_with_other_data(105);
	ck_assert_uint_eq(records_left(), 55);
	ck_assert_uint_eq(dtss_private_losses(slots.node)->runs, 25);
	ck_assert_int_eq(tasks_left(396, 400), 5);
	etl_backfill(55, NULL, DTSS_E_CONFLICT);
	etl_backfill(56, NULL, DTSS_E_STATE);
	ck_assert_uint_eq(dtss_node_answer_reason(slots.node, &slots.answer), DTSS_REASON_HISTORY_UNKNOWN);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &forced }, NULL, 0);
}
END_TEST

START_TEST(a_full_store_keeps_the_records_that_a_setting_keeps)
{
	leave_records(80);
	retain(0, UINT64_C(2) * DTSS_RUN_COUNT_DEFAULT);
	pass_with_other_data(105);
	ck_assert_uint_eq(records_left(), 80);
	retain(0, 0);
	pass_with_other_data(105);
	ck_assert_uint_lt(records_left(), 80);
}
END_TEST

/* _i is 1 if the waiting task is held. */
START_TEST(a_full_store_keeps_the_records_of_active_and_awaited_runs)
{
	const struct dtss_task_spec waiter = { .size = sizeof waiter,
					       .name = "waiter",
					       .flags = _i ? DTSS_SPEC_HELD : 0,
					       .after = &(struct dtss_after){ .task = { 21 } },
					       .after_count = !_i,
					       .after_run = "etl",
					       .after_run_offset_ms = -3 * DAY / 1000000 };
	dtss_task_id id;

	leave_records(4);
	etl_backfill(9, NULL, 0);
	ck_assert_int_eq(dtss_node_submit(slots.node, slots.now, &waiter, &id), 0);
	pass_with_other_data(198);
	ck_assert_uint_eq(records_left(), 2);
	ck_assert_uint_eq(etl_get("etl@6")->state, DTSS_RUN_SUCCEEDED);
	ck_assert_uint_eq(etl_get("etl@21")->state, DTSS_RUN_RUNNING);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = id }, NULL, 0);
	slots_pass(5);
	ck_assert_uint_eq(records_left(), 1);
}
END_TEST

/* S30: while the removal reads the record of its run from the store, the retry begins to read its dependency. */
START_TEST(a_removal_is_not_remembered_under_the_key_of_another_request)
{
	const struct dtss_once keys[] = { { .size = sizeof keys[0], .key = "remove" },
					  { .size = sizeof keys[0], .key = "retry" } };
	const struct dtss_request requests[] = {
		{ .size = sizeof requests[0], .type = DTSS_REQUEST_REMOVE, .u.task = { 3 }, .once = &keys[0] },
		{ .size = sizeof requests[0], .type = DTSS_REQUEST_RETRY, .u.task = { 7 }, .once = &keys[1] },
	};

	etl_backfill(2, NULL, 0);
	etl_work("");
	etl_backfill(1, NULL, 0);
	etl_work("");
	/* The first removal reads all dependencies, which would delay the next one. */
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = { 9 } }, NULL, 0);
	slots_pass(0.1);
	for (size_t i = 0; i < 2; i++)
		ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &requests[i]), 0);
	slots_pass(0.1);
	for (size_t i = 0; i < 2; i++) {
		ck_assert_int_eq(dtss_node_answer(slots.node, &slots.answer), 1);
		ck_assert_int_eq(slots.answer.result, 0);
		ck_assert(slots.answer.type == DTSS_REQUEST_REMOVE || slots.answer.u.retry.v > 7);
	}
	etl_request(requests[0], NULL, 0);
}
END_TEST

Suite *suite_unit_node_runs(void)
{
	Suite *suite = suite_create("unit/node_runs");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, etl_setup, slots_teardown);
	tcase_add_test(tcase, a_record_follows_its_tasks_and_survives_restarts);
	tcase_add_loop_test(tcase, only_a_variable_can_be_overridden, 0, 2);
	tcase_add_loop_test(tcase, a_list_is_ordered_and_paged_by_scheduled_time, 0, 2);
	tcase_add_test(tcase, the_times_of_a_stopped_backfill_can_be_backfilled_again);
	tcase_add_loop_test(tcase, a_long_backfill_is_stopped_in_many_steps, 0, 2);
	tcase_add_test(tcase, the_tasks_of_a_failed_run_are_removed_together);
	tcase_add_test(tcase, a_repaired_run_stays_succeeded_and_then_needs_the_latest_definition);
	tcase_add_test(tcase, count_limits_remove_the_oldest_runs_whole);
	tcase_add_test(tcase, an_index_that_outlives_the_record_of_its_run_is_not_retried);
	tcase_add_test(tcase, a_member_that_does_not_apply_is_rejected);
	tcase_add_test(tcase, pruning_spares_a_task_that_is_younger_than_its_run);
	tcase_add_test(tcase, removing_a_run_needs_memory_for_only_one_copy_of_it);
	tcase_add_test(tcase, records_that_exceed_their_share_are_pruned_before_tasks);
	tcase_add_test(tcase, a_full_store_keeps_the_records_that_a_setting_keeps);
	tcase_add_loop_test(tcase, a_full_store_keeps_the_records_of_active_and_awaited_runs, 0, 2);
	tcase_add_test(tcase, a_removal_is_not_remembered_under_the_key_of_another_request);
	suite_add_tcase(suite, tcase);
	return suite;
}
