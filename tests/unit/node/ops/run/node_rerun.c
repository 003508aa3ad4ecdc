/* SPDX-License-Identifier: MIT */
/* Repairs of workflow runs: rerun, retry and mark. */
#include <check.h>
#include <string.h>
#include "support/fail_mem.h"
#include "support/schedule/etl.h"

Suite *suite_unit_node_rerun(void);

#define GOOD " extract load report finally"
#define REPAIR " load report finally"

/* The runs etl@1, etl@6 and so on, in which load has failed. */
static void fail_days(int days)
{
	for (int day = days; day > 0; day--)
		etl_backfill(day, NULL, 0);
	etl_work("load");
}

static struct dtss_run_request period(uint32_t flags)
{
	return (struct dtss_run_request){
		.op = DTSS_RUNS_RERUN, .schedule = "etl", .from_ns = NOON - 9 * DAY, .to_ns = NOON, .flags = flags
	};
}

START_TEST(a_whole_rerun_evaluates_every_condition_again)
{
	etl_backfill(1, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD);
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, DTSS_E_STATE);
	etl_rerun("etl@1", 0, NULL, 0);
	etl_rerun("etl@1", 0, NULL, DTSS_E_STATE);
	ck_assert_str_eq(etl_work("load"), "etl@1: extract load rollback finally");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_FAILED);
	ck_assert_uint_eq(etl_get("etl@1")->tries, 2);
	ck_assert_uint_eq(etl_get("etl@1")->tasks[0], 5);
	ck_assert_uint_eq(etl_task(2)->state, DTSS_TASK_SUCCEEDED);
}
END_TEST

/* Of the three tries of extract, the first is cancelled before it starts, the second fails and the third succeeds. */
START_TEST(a_failure_condition_outside_the_run_uses_the_retry_that_failed)
{
	const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "undo" };
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "undo" };
	const struct dtss_after outside = { .task = { 1 } };
	struct dtss_task_spec spec = etl_tasks[ETL_ROLLBACK];
	uint64_t failed;

	spec.after = &outside;
	spec.labels = &group;
	spec.label_count = 1;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { etl_tasks, 1 } }, NULL, 0);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = { 1 } }, NULL, 0);
	etl_request(
		(struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .workflow = &workflow },
		NULL, 0);
	ck_assert_str_eq(etl_work(""), "");
	failed = etl_retry(1, NULL, 0);
	ck_assert_str_eq(etl_work("extract"), "extract undo: rollback");
	etl_retry(failed, NULL, 0);
	ck_assert_str_eq(etl_work(""), "extract");
	etl_rerun("undo", 0, NULL, 0);
	ck_assert_str_eq(etl_work(""), "undo: rollback");
}
END_TEST

/* In the second case, load is marked as succeeded before it starts. */
START_TEST(a_removed_dependency_outside_the_run_is_met_only_for_a_task_that_has_started)
{
	const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "rest" };
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "rest" };
	const struct dtss_after outside = { .task = { 1 } };
	struct dtss_task_spec spec = etl_tasks[ETL_LOAD];

	spec.after = &outside;
	spec.labels = &group;
	spec.label_count = 1;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { etl_tasks, 1 } }, NULL, 0);
	etl_request(
		(struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .workflow = &workflow },
		NULL, 0);
	if (_i)
		etl_retry(2, "", 0);
	ck_assert_str_eq(etl_work(""), _i ? "extract" : "extract rest: load");
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = { 1 } }, NULL, 0);
	etl_rerun("rest", 0, NULL, _i ? DTSS_E_STATE : 0);
	ck_assert_str_eq(etl_work(""), _i ? "" : "rest: load");
}
END_TEST

START_TEST(a_part_runs_with_everything_downstream)
{
	const struct dtss_run *run;

	fail_days(1);
	run = etl_rerun("etl@1", DTSS_RERUN_DRY | (_i ? DTSS_RERUN_FAILED : 0), _i ? NULL : "load", 0)->runs[0];
	ck_assert_uint_eq(run->selected_count, 4);
	ck_assert_str_eq(run->selected[0], "load");
	ck_assert_str_eq(etl_work(""), "");
	etl_rerun("etl@1", _i ? DTSS_RERUN_FAILED : 0, _i ? NULL : "load", 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" REPAIR);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

START_TEST(a_task_that_would_not_run_is_refused)
{
	fail_days(1);
	etl_rerun("etl@1", 0, "report", DTSS_E_STATE);
	ck_assert_ptr_nonnull(strstr(slots.answer.problem.expected, "dependency load"));
	etl_rerun("etl@1", 0, "typo", DTSS_E_NOT_FOUND);
	etl_rerun("etl@2", 0, NULL, DTSS_E_NOT_FOUND);
	ck_assert_uint_eq(etl_get("etl@1")->tries, 1);
}
END_TEST

START_TEST(a_name_that_two_tasks_share_selects_both)
{
	const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "twins" };
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "twins" };
	struct dtss_task_spec spec = etl_tasks[0];
	struct dtss_request submit = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .workflow = &workflow };

	spec.labels = &group;
	spec.label_count = 1;
	etl_request(submit, NULL, 0);
	submit.workflow = NULL;
	etl_request(submit, NULL, 0);
	ck_assert_str_eq(etl_work(""), "twins: extract extract");
	etl_rerun("twins", 0, "extract[1]", DTSS_E_STATE);
	ck_assert_ptr_nonnull(strstr(slots.answer.problem.expected, "several tasks named extract"));
	etl_retry(2, NULL, 0);
	ck_assert_str_eq(etl_work(""), "twins: extract");
	etl_rerun("twins", 0, "extract", 0);
	ck_assert_str_eq(etl_work(""), "twins: extract extract");
	etl_rerun("twins", 0, NULL, 0);
	ck_assert_str_eq(etl_work(""), "twins: extract extract");
}
END_TEST

START_TEST(the_latest_definition_adds_and_drops_tasks)
{
	uint64_t version;

	fail_days(1);
	version = etl_get("etl@1")->version;
	etl_tasks[ETL_REPORT] = etl_tasks[ETL_TASKS];
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, DTSS_E_INVALID);
	etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_RERUN,
					   .name = "etl@1",
					   .flags = DTSS_RERUN_FAILED,
					   .allow = DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION) },
		NULL, 0);
	ck_assert_str_eq(etl_work("report"), "etl@1:" REPAIR);
	ck_assert_uint_eq(etl_get("etl@1")->version, version);
	etl_rerun("etl@1", DTSS_RERUN_FAILED | DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work("report"), "etl@1: extra finally");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	ck_assert_uint_ne(etl_get("etl@1")->version, version);
	etl_rerun("etl@1", 0, NULL, 0);
	ck_assert_str_eq(etl_work("report"), "etl@1: extract load extra finally");
}
END_TEST

START_TEST(a_dropped_task_neither_fails_the_run_nor_comes_back)
{
	etl_backfill(1, NULL, 0);
	etl_work("extract");
	etl_tasks[ETL_EXTRACT].name = "fetch";
	etl_tasks[ETL_FINALLY].name = "cleanup";
	etl_tasks[ETL_EXTRACT].cwd = etl_tasks[ETL_FINALLY].cwd = "/new"; /* A new name alone drops nothing. */
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, _i ? "load" : NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: fetch load report cleanup");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	etl_retry(etl_retry(1, NULL, 0), NULL, DTSS_E_STATE);
	etl_retry(1, "", DTSS_E_STATE);
	etl_retry(etl_retry(3, NULL, 0), NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: report cleanup");
}
END_TEST

START_TEST(a_task_whose_dependency_was_dropped_is_not_retried)
{
	etl_backfill(1, NULL, 0);
	etl_work("report");
	etl_tasks[ETL_EXTRACT].name = "fetch";
	etl_tasks[ETL_EXTRACT].cwd = "/new";
	etl_tasks[ETL_LOAD].after_count = 0;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_FAILED | DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work("report"), "etl@1: report fetch finally");
	etl_retry(1 + ETL_LOAD, NULL, DTSS_E_STATE);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_FAILED);
	etl_rerun("etl@1", 0, "load", 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load report finally");
}
END_TEST

START_TEST(a_run_is_incomplete_from_a_removal_until_it_is_rerun)
{
	fail_days(1);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = { 1 + ETL_REPORT } }, NULL, 0);
	slots_restart();
	etl_retry(1 + ETL_LOAD, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load finally");
	ck_assert(etl_get("etl@1")->flags & DTSS_RUN_INCOMPLETE);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD);
	/* An earlier try is no loss. */
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = { 1 + ETL_FINALLY } }, NULL, 0);
	ck_assert(!(etl_get("etl@1")->flags & DTSS_RUN_INCOMPLETE));
}
END_TEST

START_TEST(a_task_that_was_skipped_because_of_a_dropped_one_runs)
{
	fail_days(1);
	etl_tasks[ETL_REPORT].after = etl_tasks[ETL_LOAD].after;
	etl_tasks[ETL_LOAD] = etl_tasks[ETL_REPORT];
	etl_put(DTSS_OVERLAP_SKIP, 2);
	etl_rerun("etl@1", DTSS_RERUN_FAILED | DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: report");
	etl_retry(etl_retry(1 + ETL_ROLLBACK, NULL, 0), NULL, DTSS_E_STATE);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_EXPLAIN,
					   .u.task = { etl_retry(1 + ETL_LOAD, NULL, 0) } },
		    NULL, 0);
	ck_assert_ptr_nonnull(strstr(slots.answer.u.explanation->text, "because it was dropped"));
}
END_TEST

START_TEST(a_skipped_task_with_a_new_condition_is_evaluated_again)
{
	etl_backfill(1, NULL, 0);
	etl_work("report");
	etl_tasks[ETL_ROLLBACK].after_when = NULL;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_FAILED | DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: report rollback finally");
}
END_TEST

/* Otherwise its retry would wait for the former dependency, and its skip would make the run succeed. */
START_TEST(a_failed_task_with_other_dependencies_runs_again)
{
	etl_backfill(1, NULL, 0);
	etl_work("report");
	etl_tasks[ETL_REPORT].after_count = 0;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, "finally", 0);
	ck_assert_str_eq(etl_work(""), "etl@1: report finally");
}
END_TEST

START_TEST(an_override_of_a_parameter_that_is_now_fixed_can_be_withdrawn)
{
	const struct dtss_run_request latest = { .op = DTSS_RUNS_RERUN, .name = "etl@1", .flags = DTSS_RERUN_LATEST };

	etl_backfill(1, "MODE=delta", 0);
	etl_work("");
	etl_parameters[1].flags = DTSS_PARAMETER_FIXED;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_ask(latest, NULL, DTSS_E_STATE);
	etl_ask(latest, "MODE=full", 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD);
	etl_ask(latest, NULL, 0);
}
END_TEST

START_TEST(a_later_rerun_does_not_bring_back_replaced_commands)
{
	static const struct dtss_pair fixed[] = { { "MODE", "full" }, { "FIXED", "yes" } };
	struct dtss_work work;

	fail_days(1);
	etl_tasks[ETL_EXTRACT].env = fixed;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_FAILED | DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" REPAIR);
	if (_i) {
		etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS - 1);
		etl_rerun("etl@1", 0, NULL, DTSS_E_STATE);
	}
	ck_assert_uint_eq(etl_rerun("etl@1", _i ? DTSS_RERUN_LATEST : 0, NULL, 0)->runs[0]->flags, 0);
	slots_pass(1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
	ck_assert_str_eq(work.spec->env[0].name, "FIXED");
}
END_TEST

START_TEST(a_rerun_repeats_the_steps_that_a_retry_skips)
{
	static const struct dtss_outcome failure = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	struct dtss_work work;
	const void *value;
	size_t len;

	etl_backfill(1, NULL, 0);
	for (int try = 0; try < 4; try++) {
		const int is_retry = try % 2;

		slots_pass(1);
		ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
		ck_assert_int_eq(dtss_node_recall(slots.node, slots.now, work.fence, "fetch", &value, &len), is_retry);
		if (!is_retry)
			ck_assert_int_eq(dtss_node_record(slots.node, slots.now, work.fence, "fetch", "", 0), 0);
		ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work.fence, &failure), 0);
		etl_work("");
		if (is_retry)
			etl_rerun("etl@1", 0, NULL, 0);
		else
			etl_retry(work.task.v, NULL, 0);
	}
}
END_TEST

START_TEST(a_new_time_zone_does_not_change_the_day_of_a_run)
{
	static const char *const argv[] = { "true" };
	struct dtss_work work;

	fail_days(1);
	etl_tasks[ETL_EXTRACT].argv = argv;
	etl_tasks[ETL_EXTRACT].argc = 1;
	etl_zone = "America/Los_Angeles";
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	slots_pass(1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &work), 1);
	ck_assert_str_eq(work.spec->env[2].name, "DTSS_SLOT_LOCAL");
	ck_assert_str_eq(work.spec->env[2].value + strlen("2027-01-05"), "T00:00:00+00:00");
}
END_TEST

START_TEST(an_override_lasts_for_later_reruns)
{
	fail_days(1);
	etl_ask(period(0), "BUCKET=other", DTSS_E_INVALID);
	etl_ask(period(DTSS_RERUN_FAILED), "MODE=delta", 0);
	ck_assert_str_eq(etl_work(""), "etl@1: load=delta report=delta finally=delta");
	etl_rerun("etl@1", _i ? DTSS_RERUN_LATEST : 0, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract=delta load=delta report=delta finally=delta");
}
END_TEST

START_TEST(a_period_is_rerun_whole_or_not_at_all)
{
	fail_days(3);
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = { 15 } }, NULL, 0);
	etl_ask(period(0), NULL, DTSS_E_STATE);
	ck_assert_ptr_nonnull(strstr(slots.answer.problem.expected, "etl@11"));
	ck_assert_str_eq(etl_work(""), "");
	ck_assert_uint_eq(etl_ask(period(DTSS_RERUN_LATEST), NULL, 0)->count, 3);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD " etl@6:" GOOD " etl@11:" GOOD);
}
END_TEST

START_TEST(a_run_that_has_lost_its_unused_failure_handler_is_not_whole)
{
	etl_tasks[ETL_FINALLY].on_failure = 1;
	etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
	etl_backfill(1, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract load report");
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = { 1 + ETL_FINALLY } }, NULL, 0);
	etl_rerun("etl@1", 0, NULL, DTSS_E_STATE);
	etl_rerun("etl@1", DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work("report"), "etl@1:" GOOD);
	etl_rerun("etl@1", 0, NULL, 0);
}
END_TEST

START_TEST(repairs_take_turns_and_a_regular_run_waits_for_them)
{
	static const uint32_t overlaps[] = { DTSS_OVERLAP_SKIP, DTSS_OVERLAP_QUEUE, DTSS_OVERLAP_CANCEL };

	etl_put(overlaps[_i], ETL_TASKS);
	fail_days(3);
	slots.now.wall_ns = MIDNIGHT + DAY - 20 * S;
	slots_pass(10);
	etl_retry(12, NULL, 0);
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, 0);
	etl_retry(7, "loaded by hand", 0);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_QUEUED);
	slots_pass(30);
	slots_restart();
	slots_pass(10); /* The restart has lost an attempt, whose task backs off. */
	ck_assert_str_eq(etl_work(""), "etl@11:" REPAIR " etl@1:" REPAIR " etl@6: report finally etl@26:" GOOD);
	ck_assert_int_eq(slots_get("etl")->skipped_ns, 0);
	ck_assert_uint_eq(etl_ask((struct dtss_run_request){ .op = DTSS_RUNS_LIST,
							     .limit = 10,
							     .states = 1U << DTSS_RUN_SUCCEEDED },
				  NULL, 0)
				  ->count,
			  4);
}
END_TEST

START_TEST(a_mark_replaces_a_failed_task_and_its_dependents_run)
{
	const struct dtss_task_view *view;

	fail_days(1);
	etl_retry(1, "", DTSS_E_STATE);
	view = etl_task(etl_retry(2, "loaded by hand", 0));
	ck_assert_uint_eq(view->state, DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(view->retry_of.v, 2);
	ck_assert_int_eq(view->started_ns, 0);
	ck_assert_uint_eq(etl_task(2)->state, DTSS_TASK_FAILED);
	ck_assert_str_eq(etl_work(""), "etl@1: report finally");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	etl_rerun("etl@1", 0, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD);
}
END_TEST

START_TEST(a_marked_waiting_task_never_runs)
{
	etl_backfill(2, NULL, 0);
	etl_backfill(1, NULL, 0);
	etl_retry(6, "", 0);
	ck_assert_str_eq(etl_work(""), "etl@1:" GOOD " etl@6:" REPAIR);
	ck_assert_uint_eq(etl_get("etl@6")->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

/* Each index of load follows that of extract, and index 1 of extract has failed. */
static void fail_one_index(void)
{
	static const uint8_t each = DTSS_AFTER_EACH;

	etl_tasks[ETL_EXTRACT].array = etl_tasks[ETL_LOAD].array = "0-2";
	etl_tasks[ETL_LOAD].after_when = &each;
	etl_put(DTSS_OVERLAP_SKIP, 3);
	etl_backfill(1, NULL, 0);
	ck_assert_str_eq(etl_work("1"), "etl@1: extract extract extract load load");
}

START_TEST(a_rerun_of_the_failed_tasks_omits_succeeded_indices)
{
	fail_one_index();
	if (_i < 2)
		etl_rerun("etl@1", DTSS_RERUN_FAILED | (_i ? DTSS_RERUN_LATEST : 0), NULL, 0);
	else
		etl_retry(_i == 2 ? 1 : DTSS_ARRAY_TASK(1, 1), NULL, 0);
	ck_assert_str_eq(etl_work("1"), "etl@1: extract");
	etl_rerun("etl@1", DTSS_RERUN_FAILED, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract load report");
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_SUCCEEDED);
	etl_rerun("etl@1", 0, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract extract extract load load load report");
}
END_TEST

START_TEST(all_indices_run_with_a_new_definition_or_after_a_removal)
{
	const struct dtss_request remove = { .type = DTSS_REQUEST_REMOVE, .u.task = { DTSS_ARRAY_TASK(1, 1) } };

	etl_tasks[ETL_EXTRACT].array = "0-2";
	etl_put(DTSS_OVERLAP_SKIP, 1);
	etl_backfill(1, NULL, 0);
	etl_work("1");
	etl_tasks[ETL_EXTRACT].cwd = _i ? "/new" : NULL;
	etl_put(DTSS_OVERLAP_SKIP, 1);
	if (_i == 0)
		etl_request(remove, NULL, 0);
	etl_rerun("etl@1", DTSS_RERUN_FAILED | DTSS_RERUN_LATEST, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract extract extract");
}
END_TEST

START_TEST(all_indices_run_with_a_new_parameter)
{
	fail_one_index();
	etl_ask(period(DTSS_RERUN_FAILED), "MODE=x", 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract=x extract=x extract=x load=x load=x load=x report=x");
}
END_TEST

static void cancel_matching(struct dtss_task_query query)
{
	const struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };

	query.size = sizeof query;
	etl_request((struct dtss_request){ .type = DTSS_REQUEST_MANY, .u.many = &many }, NULL, 0);
}

START_TEST(only_a_run_that_has_started_runs_its_final_task_when_cancelled)
{
	fail_days(1);
	for (int day = 2; day <= 4; day++)
		etl_backfill(day, NULL, 0);
	etl_rerun("etl@1", 0, NULL, 0);
	cancel_matching((struct dtss_task_query){ .group = "etl@1" });
	cancel_matching((struct dtss_task_query){ .group = "etl@11" });
	cancel_matching((struct dtss_task_query){ .group = "etl@16", .name = "finally" });
	cancel_matching((struct dtss_task_query){ .group = "etl@6" });
	ck_assert_str_eq(etl_work(""), "etl@6: finally etl@16:" GOOD);
	ck_assert_uint_eq(etl_get("etl@11")->state, DTSS_RUN_CANCELLED);
}
END_TEST

START_TEST(a_mark_of_an_old_index_does_not_mark_the_new_array)
{
	etl_tasks[ETL_EXTRACT].array = "0-1";
	etl_put(DTSS_OVERLAP_SKIP, 1);
	etl_backfill(1, NULL, 0);
	etl_work("extract");
	etl_rerun("etl@1", 0, NULL, 0);
	ck_assert_str_eq(etl_work("extract"), "etl@1: extract extract");
	etl_retry(DTSS_ARRAY_TASK(1, 0), "", DTSS_E_STATE);
	ck_assert_uint_eq(etl_get("etl@1")->state, DTSS_RUN_FAILED);
}
END_TEST

static void limit_waiting(uint64_t count)
{
	const struct dtss_queue_settings settings = {
		.size = sizeof settings, .queue = "default", .fields = DTSS_SHARE_MAX_WAITING, .max_waiting = count
	};

	ck_assert_int_eq(dtss_sched_queue_set(dtss_node_sched(slots.node), slots.now, &settings), 0);
}

START_TEST(queued_runs_that_fill_the_queue_do_not_block_a_repair)
{
	etl_backfill(2, NULL, 0);
	etl_work("extract");
	limit_waiting(1);
	etl_retry(1, NULL, 0);
	ck_assert_str_eq(etl_work(""), "etl@1: extract load"); /* Its other dependents did not fit. */
	limit_waiting(ETL_TASKS);
	etl_backfill(1, NULL, 0);
	slots_pass(2);
	ck_assert_str_eq(etl_work(""), "etl@1: report finally etl@8:" GOOD);
}
END_TEST

START_TEST(a_lack_of_memory_never_splits_a_rerun)
{
	static struct fail_mem memory;
	struct dtss_node_config config = { .size = sizeof config, .slots = 100, .mem = &memory.mem };
	struct dtss_run_request query = period(DTSS_RERUN_FAILED);
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_RUNS, .u.runs = &query };

	query.size = sizeof query;
	for (size_t n = 1, has_failed = 1; has_failed; n++) {
		int rc;

		dtss_node_close(slots.node);
		ck_assert_uint_eq(memory.blocks, 0);
		fail_mem_init(&memory, 0);
		ck_assert_int_eq(dtss_memory_open(&config.store, NULL), 0);
		ck_assert_int_eq(dtss_node_open(&slots.node, &config, slots.now), 0);
		etl_put(DTSS_OVERLAP_SKIP, ETL_TASKS);
		fail_days(2);
		memory.fail_at = memory.count + n;
		rc = dtss_node_request(slots.node, slots.now, &request);
		for (int i = 0; rc == 0 && dtss_node_answer(slots.node, &slots.answer) == 0; i++) {
			ck_assert_int_lt(i, 1000);
			slots.now.mono_ns += S / 10;
			(void)dtss_node_step(slots.node, slots.now);
		}
		rc = rc < 0 ? rc : slots.answer.result;
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		slots_pass(10);
		ck_assert_str_eq(etl_work(""), rc == 0 ? "etl@1:" REPAIR " etl@6:" REPAIR : "");
	}
}
END_TEST

Suite *suite_unit_node_rerun(void)
{
	Suite *suite = suite_create("unit/node_rerun");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, etl_setup, slots_teardown);
	tcase_add_test(tcase, a_whole_rerun_evaluates_every_condition_again);
	tcase_add_test(tcase, a_failure_condition_outside_the_run_uses_the_retry_that_failed);
	tcase_add_loop_test(tcase, a_removed_dependency_outside_the_run_is_met_only_for_a_task_that_has_started, 0, 2);
	tcase_add_loop_test(tcase, a_part_runs_with_everything_downstream, 0, 2);
	tcase_add_test(tcase, a_task_that_would_not_run_is_refused);
	tcase_add_test(tcase, a_name_that_two_tasks_share_selects_both);
	tcase_add_test(tcase, the_latest_definition_adds_and_drops_tasks);
	tcase_add_loop_test(tcase, a_dropped_task_neither_fails_the_run_nor_comes_back, 0, 2);
	tcase_add_loop_test(tcase, a_later_rerun_does_not_bring_back_replaced_commands, 0, 2);
	tcase_add_test(tcase, a_task_that_was_skipped_because_of_a_dropped_one_runs);
	tcase_add_test(tcase, a_task_whose_dependency_was_dropped_is_not_retried);
	tcase_add_test(tcase, a_run_is_incomplete_from_a_removal_until_it_is_rerun);
	tcase_add_test(tcase, a_skipped_task_with_a_new_condition_is_evaluated_again);
	tcase_add_test(tcase, a_failed_task_with_other_dependencies_runs_again);
	tcase_add_test(tcase, an_override_of_a_parameter_that_is_now_fixed_can_be_withdrawn);
	tcase_add_test(tcase, a_rerun_repeats_the_steps_that_a_retry_skips);
	tcase_add_test(tcase, a_new_time_zone_does_not_change_the_day_of_a_run);
	tcase_add_loop_test(tcase, an_override_lasts_for_later_reruns, 0, 2);
	tcase_add_test(tcase, a_period_is_rerun_whole_or_not_at_all);
	tcase_add_test(tcase, a_run_that_has_lost_its_unused_failure_handler_is_not_whole);
	tcase_add_loop_test(tcase, repairs_take_turns_and_a_regular_run_waits_for_them, 0, 3);
	tcase_add_test(tcase, a_mark_replaces_a_failed_task_and_its_dependents_run);
	tcase_add_test(tcase, a_marked_waiting_task_never_runs);
	tcase_add_loop_test(tcase, a_rerun_of_the_failed_tasks_omits_succeeded_indices, 0, 4);
	tcase_add_loop_test(tcase, all_indices_run_with_a_new_definition_or_after_a_removal, 0, 2);
	tcase_add_test(tcase, all_indices_run_with_a_new_parameter);
	tcase_add_test(tcase, only_a_run_that_has_started_runs_its_final_task_when_cancelled);
	tcase_add_test(tcase, a_mark_of_an_old_index_does_not_mark_the_new_array);
	tcase_add_test(tcase, queued_runs_that_fill_the_queue_do_not_block_a_repair);
	tcase_add_test(tcase, a_lack_of_memory_never_splits_a_rerun);
	suite_add_tcase(suite, tcase);
	return suite;
}
