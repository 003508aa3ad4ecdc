/* SPDX-License-Identifier: MIT */
/* A root in cell 0, whose cancellation reaches its descendants in every cell, and the rows that they have written. */
#include <check.h>
#include <stdio.h>
#include "core/driver.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_cancel(void);

#define CELLS 3
#define KEY_TTL_MS UINT64_C(60000)

static const char *const queues[CELLS] = { "zero", "one", "two" };
static struct cell_net net;
static struct dtss_answer answer;
static struct dtss_submitter root;

static uint32_t cell_of(dtss_task_id id)
{
	return (uint32_t)DTSS_TASK_CELL(id.v);
}

static struct dtss_submitter take(uint32_t cell)
{
	struct dtss_work work;

	for (int i = 0; dtss_node_take(net.cells[cell].node, net_now(&net), &work) != 1; i++) {
		ck_assert_int_lt(i, 3000);
		net_pass(&net, 100);
	}
	return (struct dtss_submitter){ .task = work.task, .fence = work.fence };
}

static void finish(struct dtss_submitter job)
{
	const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT };

	ck_assert_int_eq(dtss_node_finish(net.cells[cell_of(job.task)].node, net_now(&net), job.fence, &outcome), 0);
	net_pass(&net, 10);
}

static struct dtss_submitter start_root(void)
{
	struct dtss_submitter job;

	(void)net_submit(&net, 0,
			 &(struct dtss_task_spec){ sizeof(struct dtss_task_spec), .name = "root", .queue = "zero" });
	job = take(0);
	job.durable = 1;
	return job;
}

static void setup(void)
{
	net.sched.key_ttl_ms = KEY_TTL_MS;
	net_open(&net, CELLS);
	net_place(&net, "zero", "0");
	net_place(&net, "one", "1");
	net_place(&net, "two", "2");
	root = start_root();
}

static void teardown(void)
{
	net_close(&net);
}

static int try_submit(struct dtss_submitter parent, uint32_t cell, uint32_t flags)
{
	const struct dtss_task_spec spec = { sizeof spec, .name = "child", .queue = queues[cell], .flags = flags };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .submitter = parent };

	return net_ask(&net, cell_of(parent.task), &request, &answer);
}

static dtss_task_id submit_held(struct dtss_submitter parent, uint32_t cell)
{
	ck_assert_int_eq(try_submit(parent, cell, DTSS_SPEC_HELD), 0);
	return answer.u.submit.ids[0];
}

static struct dtss_submitter start_child(struct dtss_submitter parent, uint32_t cell)
{
	ck_assert_int_eq(try_submit(parent, cell, 0), 0);
	return take(cell);
}

/* Returns a child that has finished. The root snoozes meanwhile, because a cell has one slot. */
static dtss_task_id run_child(uint32_t cell)
{
	struct dtss_outcome snooze = { .cause = DTSS_CAUSE_EXIT };
	struct dtss_submitter child;

	ck_assert_int_eq(try_submit(root, cell, 0), 0);
	ck_assert_int_eq(dtss_outcome_set_control(&snooze, DTSS_CONTROL_SNOOZE, 100 * KEY_TTL_MS), 0);
	ck_assert_int_eq(dtss_node_finish(net.cells[0].node, net_now(&net), root.fence, &snooze), 0);
	child = take(cell);
	finish(child);
	return child.task;
}

/* Submits as the outbox of the parent's cell does. */
static dtss_task_id submit_row(dtss_task_id parent)
{
	char key[24], ancestors[24];
	const struct dtss_once receipt = { sizeof receipt, .key = key, .client = "outbox", .part = UINT64_MAX };
	const struct dtss_task_spec spec = { sizeof spec, .name = "row", .queue = queues[cell_of(parent)],
					     .flags = DTSS_SPEC_HELD, .ancestors = ancestors };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .once = &receipt };

	(void)snprintf(key, sizeof key, "%llu", (unsigned long long)net.token);
	(void)snprintf(ancestors, sizeof ancestors, "%llu", (unsigned long long)parent.v);
	ck_assert_int_eq(net_ask(&net, cell_of(parent), &request, &answer), 0);
	return answer.u.submit.ids[0];
}

static void act(uint32_t type, dtss_task_id id)
{
	ck_assert_int_eq(net_ask_task(&net, cell_of(id), type, id, &answer), 0);
}

static uint32_t state_of(dtss_task_id id)
{
	act(DTSS_REQUEST_GET, id);
	return answer.u.task->state;
}

static const struct dtss_sched *engine(uint32_t cell)
{
	return dtss_node_sched(net.cells[cell].node);
}

static int is_unannounced(void)
{
	struct cascade cascade;

	return cascade_next(engine(0), CASCADE_UNANNOUNCED, 0, &cascade);
}

/* The ordinary job in the middle has finished, so only the root's cell can tell the third one. */
START_TEST(a_cancellation_reaches_every_cell_at_any_depth)
{
	struct dtss_submitter middle = start_child(root, 1);
	const dtss_task_id far = submit_held(middle, 2), back = submit_held(middle, 0);
	dtss_task_id detached;

	middle.detach = 1;
	detached = submit_held(middle, 2);
	finish(middle);
	act(DTSS_REQUEST_CANCEL, root.task);
	net_pass(&net, 10);
	ck_assert_uint_eq(state_of(far), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(state_of(back), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(state_of(detached), DTSS_TASK_HELD);
	ck_assert(!is_unannounced());
}
END_TEST

START_TEST(a_cancellation_outlasts_an_outage_and_a_restart)
{
	const dtss_task_id child = submit_held(root, 1);

	net_kill(&net, 1);
	act(DTSS_REQUEST_CANCEL, root.task);
	net_pass(&net, 3 * KEY_TTL_MS);
	net_kill(&net, 0);
	net_start(&net, 1);
	net_pass(&net, 5000);
	ck_assert_uint_eq(state_of(child), DTSS_TASK_HELD);
	net_start(&net, 0);
	net_pass(&net, 5000);
	ck_assert_uint_eq(state_of(child), DTSS_TASK_CANCELLED);
	ck_assert(!is_unannounced());
}
END_TEST

/* There are more cancellations than one request carries. */
START_TEST(the_outage_of_one_cell_does_not_hold_up_another)
{
	dtss_task_id children[300];

	net_kill(&net, 1);
	for (size_t i = 0; i < sizeof children / sizeof *children; i++) {
		children[i] = submit_held(root, 2);
		act(DTSS_REQUEST_CANCEL, root.task);
		finish(root);
		ck_assert_uint_eq(state_of(children[i]), DTSS_TASK_CANCELLED);
		root = start_root();
	}
	ck_assert(is_unannounced());
	net_start(&net, 1);
	net_pass(&net, 5000);
	ck_assert_uint_eq(cascade_count(engine(1)), sizeof children / sizeof *children);
	ck_assert(!is_unannounced());
}
END_TEST

/* Cell 1 has not heard of the cancellation, so its job still runs. */
START_TEST(a_cell_keeps_a_cancellation_for_late_submits)
{
	const struct dtss_submitter middle = start_child(root, 1);

	net_cut(&net, 0, 1, 1);
	act(DTSS_REQUEST_CANCEL, root.task);
	net_pass(&net, 10);
	net_kill(&net, 2);
	net_start(&net, 2);
	net_pass(&net, 3000);
	ck_assert_uint_eq(state_of(middle.task), DTSS_TASK_RUNNING);
	ck_assert_int_eq(try_submit(middle, 2, 0), DTSS_E_FENCED);
}
END_TEST

START_TEST(a_retry_has_children_again_until_it_is_cancelled)
{
	const dtss_task_id local = submit_held(root, 0);
	dtss_task_id child = submit_held(root, 1);

	act(DTSS_REQUEST_CANCEL, root.task);
	finish(root);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_RETRY, root.task, &answer), DTSS_E_STATE);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "dtss retry --ancestor 1 --state cancelled"));
	act(DTSS_REQUEST_RETRY, child);
	act(DTSS_REQUEST_RETRY, root.task);
	ck_assert_uint_eq(answer.u.retry.v, local.v + 2); /* The local child has been retried first. */
	root = take(0);
	root.durable = 1;
	child = submit_held(root, 1);
	net_pass(&net, 5000);
	ck_assert_uint_eq(state_of(child), DTSS_TASK_HELD);
	ck_assert_uint_eq(state_of(submit_row(root.task)), DTSS_TASK_HELD);
	ck_assert_str_eq(answer.u.task->spec->ancestors, "1");
	act(DTSS_REQUEST_CANCEL, root.task);
	net_pass(&net, 10);
	ck_assert_uint_eq(state_of(child), DTSS_TASK_CANCELLED);
}
END_TEST

/* The loop chooses whether the row is read before or after the cancellation. The job has no other trace of being durable. */
START_TEST(a_row_is_cancelled_with_its_parent)
{
	dtss_task_id row = _i ? submit_row(root.task) : (dtss_task_id){ 0 };

	act(DTSS_REQUEST_CANCEL, root.task);
	finish(root);
	row = _i ? row : submit_row(root.task);
	ck_assert_uint_eq(state_of(row), DTSS_TASK_CANCELLED);
}
END_TEST

/* The loop chooses the cell of the row and its parent. */
START_TEST(a_late_row_of_a_finished_job_is_cancelled)
{
	const dtss_task_id middle = run_child((uint32_t)_i);

	ck_assert_uint_eq(state_of(submit_row(middle)), DTSS_TASK_HELD);
	act(DTSS_REQUEST_CANCEL, root.task);
	ck_assert_uint_eq(state_of(submit_row(middle)), DTSS_TASK_CANCELLED);
	net_pass(&net, 5 * KEY_TTL_MS);
	ck_assert_uint_eq(cascade_count(engine((uint32_t)_i)), 0);
	ck_assert_uint_eq(state_of(submit_row(middle)), DTSS_TASK_CANCELLED);
}
END_TEST

START_TEST(an_old_row_runs_if_no_ancestor_was_cancelled)
{
	const dtss_task_id middle = run_child((uint32_t)_i);

	net_pass(&net, 5 * KEY_TTL_MS);
	ck_assert_uint_eq(state_of(submit_row(middle)), DTSS_TASK_HELD);
	ck_assert_uint_eq(state_of(submit_row((dtss_task_id){ 999 })), DTSS_TASK_HELD);
}
END_TEST

Suite *suite_unit_cell_cancel(void)
{
	Suite *suite = suite_create("unit/cell_cancel");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_cancellation_reaches_every_cell_at_any_depth);
	tcase_add_test(tcase, a_cancellation_outlasts_an_outage_and_a_restart);
	tcase_add_test(tcase, the_outage_of_one_cell_does_not_hold_up_another);
	tcase_add_test(tcase, a_cell_keeps_a_cancellation_for_late_submits);
	tcase_add_test(tcase, a_retry_has_children_again_until_it_is_cancelled);
	tcase_add_loop_test(tcase, a_row_is_cancelled_with_its_parent, 0, 2);
	tcase_add_loop_test(tcase, a_late_row_of_a_finished_job_is_cancelled, 0, 2);
	tcase_add_loop_test(tcase, an_old_row_runs_if_no_ancestor_was_cancelled, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
