/* SPDX-License-Identifier: MIT */
/* S79: a parent in cell 0, with children in any cell. */
#include <check.h>
#include <string.h>
#include "node/ops/task/cascade.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_child(void);

#define CELLS 3
#define MINUTE_MS UINT64_C(60000)

static struct cell_net net;
static struct dtss_answer answer;
static struct dtss_submitter parent;
static struct dtss_task_spec specs[2];
static dtss_task_id children[2];

static void take(void)
{
	struct dtss_work work;

	for (int i = 0; dtss_node_take(net.cells[0].node, net_now(&net), &work) != 1; i++) {
		ck_assert_int_lt(i, 3000);
		net_pass(&net, 100);
	}
	parent = (struct dtss_submitter){ .task = work.task, .fence = work.fence };
}

static void setup(void)
{
	const struct dtss_task_spec spec = { sizeof spec, .name = "parent", .queue = "zero" };

	net.sched.key_ttl_ms = 60000;
	net_open(&net, CELLS);
	net_place(&net, "zero", "0");
	net_place(&net, "one", "1");
	net_place(&net, "all", "012");
	specs[0] = (struct dtss_task_spec){ sizeof specs[0], .name = "child", .queue = "one", .flags = DTSS_SPEC_HELD };
	specs[1] = specs[0];
	(void)net_submit(&net, 0, &spec);
	take();
}

static void teardown(void)
{
	net_close(&net);
}

static void finish(uint32_t control)
{
	struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT };

	if (control != DTSS_CONTROL_NONE)
		ck_assert_int_eq(dtss_outcome_set_control(&outcome, control, 0), 0);
	ck_assert_int_eq(dtss_node_finish(net.cells[0].node, net_now(&net), parent.fence, &outcome), 0);
	net_pass(&net, 10);
}

static void submit(uint32_t entry, size_t count)
{
	static const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT,
					.u.submit = { specs, count },
					.submitter = parent };

	request.submitter.step = "a";
	request.once = entry == 2 ? &once : NULL;
	ck_assert_msg(net_ask(&net, entry, &request, &answer) == 0, "%d: %s", answer.result, answer.problem.expected);
	memcpy(children, answer.u.submit.ids, count * sizeof *children);
}

static void act(uint32_t type, dtss_task_id id)
{
	ck_assert_int_eq(net_ask_task(&net, (uint32_t)DTSS_TASK_CELL(id.v), type, id, &answer), 0);
}

static int wait_for(size_t count)
{
	const struct dtss_wait wait = { sizeof wait, parent.task,      parent.fence,
					"jobs",      .jobs = children, .job_count = count };
	struct dtss_request request = { .type = DTSS_REQUEST_WAIT, .u.wait = &wait };

	return net_ask(&net, 0, &request, &answer) < 0 ? answer.result : (int)answer.u.wait->verdict;
}

/* Returns for how many milliseconds the parent was suspended. */
static uint64_t poll_once(size_t count)
{
	uint64_t since_ns;

	ck_assert_int_eq(wait_for(count), DTSS_VERDICT_SUSPEND);
	since_ns = net.ns;
	finish(DTSS_CONTROL_SUSPEND);
	take();
	return (net.ns - since_ns) / 1000000;
}

static void restart(uint32_t cell)
{
	net_kill(&net, cell);
	net_start(&net, cell);
	net_pass(&net, 1000);
}

START_TEST(a_child_prefers_the_cell_of_its_parent)
{
	specs[0].queue = "all";
	submit((uint32_t)_i, 1);
	ck_assert_uint_eq(DTSS_TASK_CELL(children[0].v), 0);
	act(DTSS_REQUEST_GET, children[0]);
	ck_assert_pstr_eq(answer.u.task->spec->key, NULL);
}
END_TEST

/* The loop chooses between a batch for one other cell and one for two cells. */
START_TEST(a_step_submits_once_across_cells_and_restarts)
{
	dtss_task_id first[2];

	specs[1].queue = _i ? "zero" : "one";
	submit(2, 2);
	memcpy(first, children, sizeof first);
	act(DTSS_REQUEST_GET, children[0]);
	ck_assert_str_eq(answer.u.task->spec->ancestors, "1");
	act(DTSS_REQUEST_CANCEL, children[0]);
	act(DTSS_REQUEST_CANCEL, children[1]);
	restart(0);
	net_pass(&net, 2 * net.sched.key_ttl_ms);
	take();
	for (uint32_t entry = 0; entry < CELLS; entry++) {
		submit(entry, 2);
		ck_assert_mem_eq(children, first, sizeof first);
	}
}
END_TEST

START_TEST(a_step_submits_once_if_its_cell_crashes_before_the_response)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, 1 }, .submitter = parent };

	request.submitter.step = "a";
	net.cells[1].cut_to[0] = 1;
	(void)net_begin(&net, 0, &request);
	net_pass(&net, 10);
	act(DTSS_REQUEST_GET, (dtss_task_id){ DTSS_CELL_FIRST_ID(1) });
	net.cells[1].frozen = 1;
	restart(0);
	net.cells[1].frozen = net.cells[1].cut_to[0] = 0;
	take();
	net_pass(&net, 3000);
	specs[0].timeout_ms = 5000;
	submit(0, 1);
	ck_assert_uint_eq(children[0].v, DTSS_CELL_FIRST_ID(1));
}
END_TEST

/* Cell 1 has a cancellation of the parent that is newer than the running try, or older. */
START_TEST(another_cell_refuses_only_the_children_of_a_cancelled_try)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, 1 }, .submitter = parent };
	const int64_t cancelled_ns = net_now(&net).wall_ns - (_i ? INT64_C(3600000000000) : 0);

	request.submitter.durable = 1;
	ck_assert_int_eq(net_ask(&net, 2, &request, &answer), 0);
	act(DTSS_REQUEST_GET, answer.u.submit.ids[0]);
	ck_assert_pstr_eq(answer.u.task->spec->ancestors, "1");
	ck_assert_int_eq(node_engine_cascade_begin(net.cells[1].node, net_now(&net), 1, cancelled_ns), 1);
	ck_assert_int_eq(net_ask(&net, 2, &request, &answer), _i ? 0 : DTSS_E_FENCED);
}
END_TEST

START_TEST(a_step_sends_once_through_any_cell)
{
	struct dtss_send send = { sizeof send, .name = "note" };
	struct dtss_request request = { .type = DTSS_REQUEST_SEND, .u.send = &send, .submitter = parent };

	submit(0, 1);
	send.task = children[0];
	request.submitter.step = "s";
	for (uint32_t entry = 0; entry < CELLS; entry++) {
		ck_assert_int_eq(net_ask(&net, entry, &request, &answer), 0);
		ck_assert_uint_eq(answer.u.send.is_repeat, entry > 0);
	}
}
END_TEST

START_TEST(a_parent_polls_the_jobs_of_other_cells)
{
	dtss_task_id retry;
	uint64_t ms;

	submit(0, 2);
	ms = poll_once(2);
	ck_assert(ms >= 1000 && ms < 2000);
	act(DTSS_REQUEST_CANCEL, children[0]);
	for (int i = 0; i < 25; i++)
		ms = poll_once(2);
	ck_assert(ms >= 30000 && ms < 31000);
	act(DTSS_REQUEST_RETRY, children[0]);
	retry = answer.u.retry;
	act(DTSS_REQUEST_CANCEL, children[1]);
	(void)poll_once(2);
	act(DTSS_REQUEST_CANCEL, retry);
	net_kill(&net, 1);
	(void)poll_once(2);
	net_start(&net, 1);
	net_pass(&net, 3000);
	ck_assert_int_eq(wait_for(2), DTSS_VERDICT_JOBS_ENDED);
	children[0].v += 99;
	ck_assert_int_eq(wait_for(2), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_wait_survives_a_restart)
{
	specs[0].queue = specs[1].queue = "zero";
	submit(0, 2);
	ck_assert_int_eq(wait_for(2), DTSS_VERDICT_SUSPEND);
	finish(DTSS_CONTROL_SUSPEND);
	act(DTSS_REQUEST_CANCEL, children[0]);
	act(DTSS_REQUEST_RETRY, children[0]);
	children[0] = answer.u.retry;
	restart(0);
	act(DTSS_REQUEST_CANCEL, children[1]);
	act(DTSS_REQUEST_GET, parent.task);
	ck_assert_uint_eq(answer.u.task->state, DTSS_TASK_DELAYED);
	act(DTSS_REQUEST_CANCEL, children[0]);
	act(DTSS_REQUEST_GET, parent.task);
	ck_assert_uint_ne(answer.u.task->state, DTSS_TASK_DELAYED);
}
END_TEST

START_TEST(retention_asks_the_cell_of_the_parent)
{
	const struct dtss_retention_rule rule = { .age_ms = 60000 };
	const struct dtss_retention retention = { .size = sizeof retention, .rules = &rule, .rule_count = 1 };

	ck_assert_int_eq(dtss_node_retention(net.cells[1].node, &retention), 0);
	submit(0, 1);
	act(DTSS_REQUEST_CANCEL, children[0]);
	net_pass(&net, 5 * MINUTE_MS);
	act(DTSS_REQUEST_GET, children[0]);
	finish(DTSS_CONTROL_NONE);
	net_kill(&net, 0);
	net_pass(&net, 65 * MINUTE_MS);
	act(DTSS_REQUEST_GET, children[0]);
	net_start(&net, 0);
	net_pass(&net, 65 * MINUTE_MS);
	ck_assert_int_eq(net_ask_task(&net, 1, DTSS_REQUEST_GET, children[0], &answer), DTSS_E_NOT_FOUND);
}
END_TEST

Suite *suite_unit_cell_child(void)
{
	Suite *suite = suite_create("unit/cell_child");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, a_child_prefers_the_cell_of_its_parent, 0, CELLS);
	tcase_add_loop_test(tcase, a_step_submits_once_across_cells_and_restarts, 0, 2);
	tcase_add_test(tcase, a_step_submits_once_if_its_cell_crashes_before_the_response);
	tcase_add_loop_test(tcase, another_cell_refuses_only_the_children_of_a_cancelled_try, 0, 2);
	tcase_add_test(tcase, a_step_sends_once_through_any_cell);
	tcase_add_test(tcase, a_parent_polls_the_jobs_of_other_cells);
	tcase_add_test(tcase, a_wait_survives_a_restart);
	tcase_add_test(tcase, retention_asks_the_cell_of_the_parent);
	suite_add_tcase(suite, tcase);
	return suite;
}
