/* SPDX-License-Identifier: MIT */
/* Workflow runs with several cells, and through a link. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/cells/cell_net.h"
#include "support/fail_mem.h"

Suite *suite_unit_cell_runs(void);

#define DAY_NS (INT64_C(86400) * 1000000000)

static struct cell_net net;
static struct fail_mem memory;
static struct dtss_node *client; /* NULL: requests go straight to cell 0. */
static struct dtss_answer answer;
static const char *when;
static const struct dtss_parameter day = { "day", "monday", 0 }, other_day = { "day", "friday", 0 };
static const struct dtss_workflow overrides = { sizeof overrides, .parameters = &other_day, .parameter_count = 1 };
static const struct dtss_pair env = { "day", "monday" };

static void setup(void)
{
	fail_mem_init(&memory, 0);
	net.mem = &memory.mem;
	net_open(&net, 3);
	net_place(&net, "one", "1");
	net_place(&net, "two", "2");
	client = NULL;
	when = "0 0 * * *";
}

static void teardown(void)
{
	if (client != NULL)
		dtss_node_close(client);
	net_close(&net);
	ck_assert_uint_eq(memory.blocks, 0);
}

static int ask(struct dtss_request request)
{
	request.size = sizeof request;
	if (client == NULL)
		return net_ask(&net, 0, &request, &answer);
	ck_assert_int_eq(dtss_node_request(client, net_now(&net), &request), 0);
	for (int i = 0; i < DTSS_LINK_PATIENCE_MS; i++) {
		(void)dtss_node_step(client, net_now(&net));
		if (dtss_node_answer(client, &answer) == 1)
			return answer.result;
		net_pass(&net, 1);
	}
	ck_abort_msg("no response");
}

static int ask_runs(struct dtss_run_request query, const struct dtss_workflow *workflow)
{
	query.size = sizeof query;
	return ask((struct dtss_request){ .type = DTSS_REQUEST_RUNS, .u.runs = &query, .workflow = workflow });
}

static int ask_schedule(struct dtss_schedule_request query, const struct dtss_workflow *workflow)
{
	query.size = sizeof query;
	return ask((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &query, .workflow = workflow });
}

static const struct dtss_run *get(const char *name)
{
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = name }, NULL), 0);
	return answer.u.runs->runs[0];
}

static void cancel(uint64_t id)
{
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = { id } }), 0);
	net_pass(&net, 10);
}

static void add_schedule(const char *name, const char *queue)
{
	const struct dtss_task_spec task = {
		.size = sizeof task, .name = "a", .queue = queue, .env = &env, .env_count = 1
	};
	const struct dtss_schedule def = {
		.size = sizeof def, .name = name, .when = when, .task = &task, .task_count = 1
	};
	const struct dtss_workflow workflow = { sizeof workflow, NULL, "the source", &day, 1, NULL, NULL, NULL };

	ck_assert_int_eq(ask_schedule((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_ADD, .schedule = &def },
				      &workflow),
			 0);
}

static int64_t days_ago(int days)
{
	return (net_now(&net).wall_ns / DAY_NS - days) * DAY_NS;
}

static uint64_t backfill(const char *name, int days, const struct dtss_workflow *workflow)
{
	ck_assert_int_eq(ask_schedule((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE,
								      .name = name,
								      .slot_ns = days_ago(days) },
				      workflow),
			 0);
	return answer.u.schedules.views->last_task.v;
}

/* Pages through a list. Each run is written as the age in days and the cell. */
static const char *list(struct dtss_run_request query)
{
	static char text[256];
	size_t len = 0;

	text[0] = '\0';
	query.op = DTSS_RUNS_LIST;
	do {
		ck_assert_int_eq(ask_runs(query, NULL), 0);
		ck_assert_uint_le(answer.u.runs->count, query.limit);
		for (size_t i = 0; i < answer.u.runs->count; i++) {
			const struct dtss_run *run = answer.u.runs->runs[i];

			ck_assert_uint_lt(len, sizeof text - 32);
			len += (size_t)snprintf(text + len, sizeof text - len, "%d/%d ",
						(int)((days_ago(0) - run->scheduled_ns) / DAY_NS),
						(int)DTSS_TASK_CELL(run->id));
		}
		query.after_ns = answer.u.runs->next_ns;
		query.after = answer.u.runs->next;
	} while (query.after != 0);
	return text;
}

START_TEST(a_list_interleaves_the_cells)
{
	add_schedule("x", "one");
	add_schedule("y", "two");
	for (int days = 1; days <= 4; days++)
		cancel(backfill("x", days, NULL));
	(void)backfill("y", 2, NULL);
	(void)backfill("y", 5, NULL);
	for (uint32_t limit = 1; limit <= 7; limit++) {
		ck_assert_str_eq(list((struct dtss_run_request){ .limit = limit }), "1/1 2/2 2/1 3/1 4/1 5/2 ");
		ck_assert_str_eq(list((struct dtss_run_request){ .limit = limit, .schedule = "y" }), "2/2 5/2 ");
	}
	net_kill(&net, 2);
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_LIST, .limit = 9 }, NULL),
			 DTSS_E_NOT_LEADER);
	ck_assert_int_eq(
		ask((struct dtss_request){ .type = DTSS_REQUEST_RUNS,
					   .cell_flags = DTSS_CELLS_PARTIAL,
					   .u.runs = &(struct dtss_run_request){ sizeof(struct dtss_run_request),
										 DTSS_RUNS_LIST, .limit = 9 } }),
		0);
	ck_assert_uint_eq(answer.u.runs->count, 4);
}
END_TEST

/* Cell 1 has so many runs in another state that its first page is empty. */
START_TEST(an_empty_page_of_one_cell_hides_no_run)
{
	const struct dtss_run_request query = { .op = DTSS_RUNS_LIST, .limit = 9, .states = 1 << DTSS_RUN_CANCELLED };

	add_schedule("x", "one");
	add_schedule("y", "two");
	cancel(backfill("y", 1, NULL));
	cancel(backfill("x", 11500, NULL));
	cancel(backfill("y", 11501, NULL));
	for (int days = 2; days < 11200; days++)
		(void)backfill("x", days, NULL);
	ck_assert_int_eq(ask_runs(query, NULL), 0);
	ck_assert_uint_eq(answer.u.runs->count, 1);
	ck_assert_str_eq(list(query), "1/2 11500/1 11501/2 ");
}
END_TEST

START_TEST(a_submitted_run_is_repaired_through_another_cell)
{
	const struct dtss_pair labels[] = { { DTSS_LABEL_GROUP, "etl-1" }, { DTSS_LABEL_GROUP, "etl-2" } };
	struct dtss_task_spec specs[] = {
		{ .size = sizeof *specs,
		  .name = "a",
		  .queue = "two",
		  .labels = labels,
		  .label_count = 1,
		  .env = &env,
		  .env_count = 1 },
		{ .size = sizeof *specs, .name = "b", .queue = "one", .labels = labels + 1, .label_count = 1 }
	};
	const struct dtss_workflow workflow = { sizeof workflow, "etl", NULL, &day, 1, NULL, NULL, NULL };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, 2 }, .workflow = &workflow };
	uint64_t id;

	client = _i ? net_client(&net, 0, NULL) : NULL;
	ck_assert_int_eq(ask(request), DTSS_E_INVALID); /* It is not split into two runs. */
	request.u.submit.count = 1;
	ck_assert_int_eq(ask(request), 0);
	id = answer.u.submit.ids[0].v;
	ck_assert_uint_eq(DTSS_TASK_CELL(id), 2);
	ck_assert_str_eq(get("etl-1")->parameters[0].value, "monday");
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = "etl-2" }, NULL),
			 DTSS_E_NOT_FOUND);
	cancel(id);
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_RERUN, .name = "etl-1" }, &overrides), 0);
	ck_assert_str_eq(answer.u.runs->runs[0]->selected[0], "a");
	ck_assert_str_eq(get("etl-1")->parameters[0].value, "friday");
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_RETRY, .u.task = { id }, .mark = "done" }), 0);
	net_pass(&net, 10);
	net_kill(&net, 1);
	ck_assert_uint_eq(get("etl-1")->state, DTSS_RUN_SUCCEEDED);
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = "etl-2" }, NULL),
			 DTSS_E_NOT_LEADER);
}
END_TEST

START_TEST(a_schedule_is_repaired_through_another_cell)
{
	const struct dtss_run_request range = {
		.op = DTSS_RUNS_RERUN, .schedule = "x", .from_ns = days_ago(9), .to_ns = days_ago(0)
	};
	char name[DTSS_NAME_LEN_MAX + 1];

	client = _i ? net_client(&net, 0, NULL) : NULL;
	add_schedule("x", "one");
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_DEFINITION, .schedule = "x" }, NULL), 0);
	ck_assert_str_eq(answer.u.runs->workflow->source, "the source");
	(void)backfill("x", 2, &overrides);
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_STOP_BACKFILL, .schedule = "x" }, NULL),
			 0);
	ck_assert_uint_eq(answer.u.runs->cancelled, 1);
	net_pass(&net, 10);
	net_kill(&net, 2);
	ck_assert_int_eq(ask_runs(range, NULL), 0);
	ck_assert_uint_eq(answer.u.runs->count, 1);
	(void)snprintf(name, sizeof name, "%s", answer.u.runs->runs[0]->name);
	ck_assert_uint_eq(get(name)->tries, 2);
	ck_assert_str_eq(get(name)->parameters[0].value, "friday");
}
END_TEST

START_TEST(the_runs_of_a_moved_schedule_are_listed_but_not_rerun_together)
{
	struct dtss_run_request range = {
		.op = DTSS_RUNS_RERUN, .schedule = "x", .from_ns = days_ago(9), .to_ns = days_ago(0)
	};

	add_schedule("x", "one");
	cancel(backfill("x", 2, NULL));
	ck_assert_int_eq(
		ask_schedule((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "x" }, NULL), 0);
	add_schedule("x", "two");
	cancel(backfill("x", 1, NULL));
	ck_assert_int_eq(ask_runs(range, NULL), DTSS_E_STATE);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "cells 1,2"));
	ck_assert_str_eq(
		list((struct dtss_run_request){ .limit = 9, .schedule = "x", .states = 1 << DTSS_RUN_CANCELLED }),
		"1/2 2/1 ");
	net_kill(&net, 2);
	ck_assert_int_eq(ask_runs(range, NULL), DTSS_E_NOT_LEADER);
	net_start(&net, 2);
	net_pass(&net, 3000);
	range.from_ns = days_ago(1);
	ck_assert_int_eq(ask_runs(range, NULL), 0);
	ck_assert_uint_eq(DTSS_TASK_CELL(answer.u.runs->runs[0]->id), 2);
}
END_TEST

/* The new cell has the lower number, so newer runs have lower IDs. */
static void move_schedule(void)
{
	ck_assert_int_eq(
		ask_schedule((struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "x" }, NULL), 0);
	net_place(&net, "two", "1");
	add_schedule("x", "two");
}

static const char *run_name(uint64_t id)
{
	static char name[32];

	(void)snprintf(name, sizeof name, "x@%llu", (unsigned long long)id);
	return name;
}

static void mark(uint64_t id)
{
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_RETRY, .u.task = { id }, .mark = "done" }), 0);
	net_pass(&net, 10);
}

START_TEST(runs_from_before_a_move_are_replaced_once_with_their_parameters)
{
	const struct dtss_once once = { sizeof once, "key", "client", 1, 0 };
	struct dtss_run_request query = { sizeof query, DTSS_RUNS_RERUN, DTSS_RERUN_LATEST, .schedule = "x" };
	uint64_t id;

	add_schedule("x", "two");
	cancel(id = backfill("x", 3, &overrides));
	cancel(backfill("x", 2, NULL));
	move_schedule();
	if (_i) {
		query.name = run_name(id);
		query.schedule = NULL;
	}
	for (int repeated = 0; repeated < 2; repeated++) {
		ck_assert_int_eq(
			ask((struct dtss_request){ .type = DTSS_REQUEST_RUNS, .u.runs = &query, .once = &once }), 0);
		id = answer.u.runs->runs[0]->id;
		ck_assert_uint_eq(DTSS_TASK_CELL(id), 1);
		ck_assert_str_eq(list((struct dtss_run_request){ .limit = 9 }),
				 _i ? "2/2 3/2 3/1 " : "2/2 2/1 3/2 3/1 ");
	}
	ck_assert_int_eq(ask_runs(query, NULL), DTSS_E_STATE);
	ck_assert_str_eq(get(run_name(id))->parameters[0].value, "friday");
}
END_TEST

START_TEST(a_task_from_before_a_move_is_marked)
{
	uint64_t id;

	add_schedule("x", "two");
	cancel(id = backfill("x", 2, NULL));
	move_schedule();
	mark(id);
	ck_assert_uint_eq(get(run_name(id))->state, DTSS_RUN_SUCCEEDED);
}
END_TEST

static uint32_t state_after(dtss_task_id id, uint64_t ms)
{
	net_pass(&net, ms);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, id, &answer), 0);
	return answer.u.task->state;
}

START_TEST(a_wait_for_a_run_in_the_old_cell_survives_outages)
{
	const struct dtss_task_spec waiter = {
		.size = sizeof waiter, .queue = "two", .after_run = "x", .after_run_offset_ms = -2 * DAY_NS / 1000000
	};
	dtss_task_id id;
	uint64_t run;

	add_schedule("x", "two");
	cancel(run = backfill("x", 2, NULL));
	move_schedule();
	net_cut(&net, 1, 2, 1);
	id = net_submit(&net, 0, &waiter);
	ck_assert_uint_eq(state_after(id, 100), DTSS_TASK_BLOCKED);
	if (_i) { /* Its question to the old cell is under way. */
		net_kill(&net, 1);
		net_start(&net, 1);
	}
	ck_assert_uint_eq(state_after(id, 10000), DTSS_TASK_BLOCKED);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_EXPLAIN, id, &answer), 0);
	ck_assert_ptr_nonnull(strstr(answer.u.explanation->text, "is unreachable"));
	net_cut(&net, 1, 2, 0);
	ck_assert_uint_eq(state_after(id, 10000), DTSS_TASK_BLOCKED);
	mark(run);
	ck_assert_uint_eq(state_after(id, 6000), DTSS_TASK_SUCCEEDED); /* It has no command. */
}
END_TEST

START_TEST(requests_after_a_move_survive_any_failed_allocation)
{
	const struct dtss_task_spec waiter = {
		.size = sizeof waiter, .queue = "two", .after_run = "x", .after_run_offset_ms = -2 * DAY_NS / 1000000
	};
	const struct dtss_run_request query = { sizeof query, DTSS_RUNS_RERUN, DTSS_RERUN_LATEST, .schedule = "x" };
	struct dtss_request request = { .size = sizeof request, .type = _i ? DTSS_REQUEST_RUNS : DTSS_REQUEST_EXPLAIN };

	add_schedule("x", "two");
	cancel(backfill("x", 2, &overrides));
	move_schedule();
	request.u.task = net_submit(&net, 0, &waiter);
	if (_i)
		request.u.runs = &query;
	for (size_t skip = 1; memory.count >= memory.fail_at; skip++) {
		net_pass(&net, 1500);
		memory.fail_at = memory.count + skip;
		if (dtss_node_request(net.cells[1].node, net_now(&net), &request) == 0)
			(void)net_await(&net, 1, &answer);
	}
	memory.fail_at = 0;
	ck_assert_str_eq(list((struct dtss_run_request){ .limit = 9 }), _i ? "2/2 2/1 " : "2/2 ");
}
END_TEST

START_TEST(a_day_is_repaired_after_its_schedule_has_returned)
{
	const char *home = _i % 2 ? "two" : "default";
	const struct dtss_task_spec waiter = {
		.size = sizeof waiter, .queue = home, .after_run = "x", .after_run_offset_ms = -2 * DAY_NS / 1000000
	};
	const struct dtss_run_request query = { sizeof query, DTSS_RUNS_RERUN, DTSS_RERUN_LATEST, .schedule = "x" };
	const struct dtss_schedule_request remove = { .what = DTSS_SCHEDULE_REMOVE, .name = "x" };
	dtss_task_id id;
	uint64_t run;

	add_schedule("x", home);
	cancel(run = backfill("x", 2, NULL));
	mark(run);
	ck_assert_int_eq(ask_schedule(remove, NULL), 0);
	add_schedule("x", "one");
	ck_assert_int_eq(ask_runs(query, NULL), 0);
	cancel(answer.u.runs->runs[0]->id);
	ck_assert_int_eq(ask_schedule(remove, NULL), 0);
	add_schedule("x", home);
	id = net_submit(&net, 0, &waiter);
	ck_assert_uint_eq(state_after(id, 100), DTSS_TASK_BLOCKED);
	ck_assert_int_eq(ask_runs(_i < 2 ? query :
					   (struct dtss_run_request){ .op = DTSS_RUNS_RERUN, .name = run_name(run) },
				  NULL),
			 0);
	cancel(id.v + 1);
	mark(id.v + 1);
	ck_assert_uint_eq(state_after(id, 6000), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(a_day_stays_complete_or_incomplete_when_a_move_adds_times)
{
	const struct dtss_task_spec waiter = {
		.size = sizeof waiter, .queue = "two", .after_run = "x", .after_run_offset_ms = -2 * DAY_NS / 1000000
	};
	uint64_t run;

	when = _i ? "0 0,8 * * *" : when;
	add_schedule("x", "two");
	cancel(run = backfill("x", 2, NULL));
	ck_assert_int_eq(ask_runs((struct dtss_run_request){ .op = DTSS_RUNS_RERUN, .name = run_name(run) }, NULL), 0);
	cancel(run + 1);
	mark(run + 1);
	when = "0 0,8,16 * * *";
	move_schedule();
	ck_assert_uint_eq(state_after(net_submit(&net, 0, &waiter), 100), _i ? DTSS_TASK_BLOCKED : DTSS_TASK_SUCCEEDED);
}
END_TEST

Suite *suite_unit_cell_runs(void)
{
	Suite *suite = suite_create("unit/cell_runs");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_list_interleaves_the_cells);
	tcase_add_test(tcase, an_empty_page_of_one_cell_hides_no_run);
	tcase_add_loop_test(tcase, a_submitted_run_is_repaired_through_another_cell, 0, 2);
	tcase_add_loop_test(tcase, a_schedule_is_repaired_through_another_cell, 0, 2);
	tcase_add_test(tcase, the_runs_of_a_moved_schedule_are_listed_but_not_rerun_together);
	tcase_add_loop_test(tcase, runs_from_before_a_move_are_replaced_once_with_their_parameters, 0, 2);
	tcase_add_test(tcase, a_task_from_before_a_move_is_marked);
	tcase_add_loop_test(tcase, a_wait_for_a_run_in_the_old_cell_survives_outages, 0, 2);
	tcase_add_loop_test(tcase, requests_after_a_move_survive_any_failed_allocation, 0, 2);
	tcase_add_loop_test(tcase, a_day_is_repaired_after_its_schedule_has_returned, 0, 4);
	tcase_add_loop_test(tcase, a_day_stays_complete_or_incomplete_when_a_move_adds_times, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
