/* SPDX-License-Identifier: MIT */
/* The submitter runs in cell 0. The loop tests choose the cell that gets the request. */
#include <check.h>
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_submitter(void);

#define CELLS 3

static struct cell_net net;
static struct dtss_answer answer;
static struct dtss_request request;
static struct dtss_task_spec children[2];

static void setup(void)
{
	const struct dtss_task_spec parent = { sizeof parent, .name = "parent", .queue = "zero" };
	struct dtss_work work;

	net_open(&net, CELLS);
	net_place(&net, "zero", "0");
	net_place(&net, "one", "1");
	net_place(&net, "two", "2");
	children[0] = (struct dtss_task_spec){ sizeof children[0], .name = "child", .queue = "one" };
	request = (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { children, 1 } };
	request.submitter.task = net_submit(&net, 0, &parent);
	for (int i = 0; dtss_node_take(net.cells[0].node, net_now(&net), &work) != 1; i++) {
		ck_assert_int_lt(i, 100);
		net_pass(&net, 10);
	}
	request.submitter.fence = work.fence;
}

static void teardown(void)
{
	net_close(&net);
}

static void cancel_parent(void)
{
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, request.submitter.task, &answer), 0);
}

START_TEST(the_cell_that_creates_a_task_checks_its_submitter)
{
	const uint32_t entry = (uint32_t)_i;

	ck_assert_int_eq(net_ask(&net, entry, &request, &answer), 0);
	cancel_parent();
	ck_assert_int_eq(net_ask(&net, entry, &request, &answer), DTSS_E_FENCED);
	ck_assert_uint_eq(dtss_node_answer_reason(net.cells[entry].node, &answer), DTSS_REASON_SUBMITTER_CANCELLED);
	request.submitter.detach = 1;
	ck_assert_int_eq(net_ask(&net, entry, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, DTSS_CELL_FIRST_ID(1) + 1);
}
END_TEST

START_TEST(a_repeated_request_still_finds_its_task)
{
	const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };

	request.once = &once;
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	cancel_parent();
	ck_assert_int_eq(net_ask(&net, (uint32_t)_i, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, DTSS_CELL_FIRST_ID(1));
}
END_TEST

START_TEST(each_share_of_a_batch_is_refused)
{
	children[0].key = "a";
	children[1] = (struct dtss_task_spec){ sizeof children[1], .name = "child", .queue = "two", .key = "b" };
	request.u.submit.count = 2;
	cancel_parent();
	ck_assert_int_eq(net_ask(&net, (uint32_t)_i, &request, &answer), DTSS_E_FENCED);
}
END_TEST

START_TEST(an_outage_of_the_submitters_cell_stops_no_submission)
{
	net_kill(&net, 0);
	ck_assert_int_eq(net_ask(&net, 1, &request, &answer), 0);
}
END_TEST

Suite *suite_unit_cell_submitter(void)
{
	Suite *suite = suite_create("unit/cell_submitter");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, the_cell_that_creates_a_task_checks_its_submitter, 0, CELLS);
	tcase_add_loop_test(tcase, a_repeated_request_still_finds_its_task, 0, CELLS);
	tcase_add_loop_test(tcase, each_share_of_a_batch_is_refused, 0, CELLS);
	tcase_add_test(tcase, an_outage_of_the_submitters_cell_stops_no_submission);
	suite_add_tcase(suite, tcase);
	return suite;
}
