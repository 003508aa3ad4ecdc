/* SPDX-License-Identifier: MIT */
/* Waits, messages and values that enter through another cell. */
#include <check.h>
#include <string.h>
#include "node/kernel/node.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_mail(void);

static struct cell_net net;
static struct dtss_answer answer;
static dtss_task_id job;

static void setup(void)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .queue = "two", .key = "order" };

	net_open(&net, 3);
	net_place(&net, "two", "2");
	job = net_submit(&net, 0, &spec);
}

static void teardown(void)
{
	net_close(&net);
}

static int send_through(uint32_t cell, struct dtss_send message)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SEND, .u.send = &message };

	message.size = sizeof message;
	message.name = "go";
	return net_ask(&net, cell, &request, &answer);
}

START_TEST(a_message_finds_its_job_by_id_and_by_key)
{
	const struct dtss_send by_key = { .task_key = "order", .queue = "two", .key = "click" };

	ck_assert(send_through((uint32_t)_i, (struct dtss_send){ .task = job }) == 0 && answer.u.send.task.v == job.v);
	ck_assert(send_through((uint32_t)_i, by_key) == 0 && answer.u.send.task.v == job.v && !answer.u.send.is_repeat);
	ck_assert(send_through(1, by_key) == 0 && answer.u.send.is_repeat);
	ck_assert_int_eq(net_ask_task(&net, (uint32_t)_i, DTSS_REQUEST_MAILBOX, job, &answer), 0);
	ck_assert_uint_eq(answer.u.mailbox->message_count, 2);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, job, &answer), 0);
	ck_assert_int_eq(send_through((uint32_t)_i, (struct dtss_send){ .task_key = "order", .queue = "two" }),
			 DTSS_E_STATE);
	ck_assert_uint_eq(dtss_node_answer_reason(net.cells[_i].node, &answer), DTSS_REASON_TASK_FINISHED);
}
END_TEST

START_TEST(a_key_is_missing_only_if_every_cell_says_so)
{
	const struct dtss_send unknown = { .task_key = "other", .queue = "two" };

	ck_assert_int_eq(send_through(0, unknown), DTSS_E_NOT_FOUND);
	net_kill(&net, 1);
	ck_assert_int_eq(send_through(0, (struct dtss_send){ .task_key = "order", .queue = "two" }), 0);
	net_kill(&net, 2);
	ck_assert(dtss_error_is_outage(send_through(0, unknown)));
}
END_TEST

START_TEST(the_error_of_another_cell_does_not_hide_a_delivery)
{
	net.cells[1].node->quiet = 1; /* as with a full disk */
	ck_assert_int_eq(send_through(0, (struct dtss_send){ .task_key = "order", .queue = "two" }), 0);
	ck_assert_int_eq(send_through(0, (struct dtss_send){ .task_key = "other", .queue = "two" }), DTSS_E_NOSPC);
	net.cells[1].node->quiet = 0;
}
END_TEST

START_TEST(a_wait_goes_to_the_cell_of_its_job)
{
	struct dtss_wait wait = { .size = sizeof wait, .step = "r", .message_name = "go" };
	struct dtss_request request = { .type = DTSS_REQUEST_WAIT, .u.wait = &wait };
	struct dtss_work work;

	for (int i = 0; dtss_node_take(net.cells[2].node, net_now(&net), &work) != 1; i++) {
		ck_assert_int_lt(i, 100);
		net_pass(&net, 10);
	}
	wait.task = job;
	wait.fence = work.fence;
	ck_assert(net_ask(&net, 0, &request, &answer) == 0 && answer.u.wait->verdict == DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(send_through(1, (struct dtss_send){ .task = job }), 0);
	ck_assert(net_ask(&net, 0, &request, &answer) == 0 && answer.u.wait->verdict == DTSS_VERDICT_MESSAGE);
}
END_TEST

START_TEST(a_reader_waits_for_values_in_the_cell_of_its_job)
{
	const struct dtss_values_read read = { .size = sizeof read, .task = job, .wait_ms = DTSS_VALUES_WAIT_MS_MAX };
	struct dtss_request append = { .type = DTSS_REQUEST_LOG_APPEND };
	struct dtss_work work;

	for (int i = 0; dtss_node_take(net.cells[2].node, net_now(&net), &work) != 1; i++) {
		ck_assert_int_lt(i, 100);
		net_pass(&net, 10);
	}
	(void)net_begin(&net, 0, &(struct dtss_request){ .type = DTSS_REQUEST_VALUES, .u.values = &read });
	net_pass(&net, 1000);
	net_break(&net, 0, 2);
	net_pass(&net, 1000);
	append.u.log_append.task = job;
	append.u.log_append.chunk = (struct dtss_log_chunk){ work.fence, DTSS_LOG_VALUES, 0, 0, "42\n", 3 };
	ck_assert_int_eq(net_ask(&net, 1, &append, &answer), 0);
	ck_assert_int_eq(net_await(&net, 0, &answer), 0);
	ck_assert(answer.u.values->len == 3 && memcmp(answer.u.values->data, "42\n", 3) == 0);
}
END_TEST

Suite *suite_unit_cell_mail(void)
{
	Suite *suite = suite_create("unit/cell_mail");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, a_message_finds_its_job_by_id_and_by_key, 0, 3);
	tcase_add_test(tcase, a_key_is_missing_only_if_every_cell_says_so);
	tcase_add_test(tcase, the_error_of_another_cell_does_not_hide_a_delivery);
	tcase_add_test(tcase, a_wait_goes_to_the_cell_of_its_job);
	tcase_add_test(tcase, a_reader_waits_for_values_in_the_cell_of_its_job);
	suite_add_tcase(suite, tcase);
	return suite;
}
