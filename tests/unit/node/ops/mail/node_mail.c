/* SPDX-License-Identifier: MIT */
/* WAIT, SEND and MAILBOX on a node, in process and over a link. The rig replays the trace of each test. */
#include <check.h>
#include <dtss/warning.h>
#include <stdio.h>
#include "codec/answer.h"
#include "core/engine.h"
#include "support/callers.h"

Suite *suite_unit_node_mail(void);

#define RIG (&callers.rig)

static dtss_task_id job;
static uint64_t fence, steps_len;

static int send_as(const struct dtss_principal *p, struct dtss_send message)
{
	message.size = sizeof message;
	message.name = "go";
	message.value = "yes";
	message.value_len = 3;
	return ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_SEND, .u.send = &message });
}

static int send_to(dtss_task_id id, const char *key)
{
	return send_as(&as_alice, (struct dtss_send){ .task = id, .key = key });
}

static uint32_t error_reason(void)
{
	return callers.way == CALLERS_OVER_LINK ? callers.held->reason :
						  dtss_node_answer_reason(RIG->node, &callers.answer);
}

static void take(void)
{
	struct dtss_work work;

	for (int i = 0; rig_take(RIG, &work) != 1; i++) {
		ck_assert_int_lt(i, 100);
		rig_pass(RIG, 1);
	}
	job = work.task;
	fence = work.fence;
	rig_step(RIG);
}

static void start(int way)
{
	struct dtss_task_spec spec = spec_in("a");

	callers_open(way);
	spec.key = "order";
	(void)submit_as(&as_alice, &spec);
	steps_len = 0;
	take();
}

static uint32_t wait_for(const char *step, const char *name, uint64_t timeout_ms)
{
	const struct dtss_wait wait = {
		sizeof wait, job, fence, step, name, .has_timeout = 1, .timeout_ms = timeout_ms
	};

	ck_assert_int_eq(ask_as(&as_admin, (struct dtss_request){ .type = DTSS_REQUEST_WAIT, .u.wait = &wait }), 0);
	return callers.answer.u.wait->verdict;
}

/* Stores the last verdict. */
static void record(const char *step, const char *name)
{
	const struct dtss_wait_result *result = callers.answer.u.wait;
	const struct dtss_step_record stored = { sizeof stored,  step,
						 DTSS_STEP_WAIT, result->verdict,
						 result->value,  result->value_len,
						 name,           .message_number = result->message_number };
	uint8_t bytes[256];
	const struct dtss_log_chunk chunk = { fence, DTSS_LOG_STEPS,
					      0,     steps_len,
					      bytes, dtss_step_record_encode(&stored, bytes, sizeof bytes) };

	ck_assert_int_eq(ask_as(&as_admin, (struct dtss_request){ .type = DTSS_REQUEST_LOG_APPEND,
								  .u.log_append = { job, chunk } }),
			 0);
	steps_len += chunk.len;
}

static void end_with(uint32_t control)
{
	struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT };

	if (control != DTSS_CONTROL_NONE)
		ck_assert_int_eq(dtss_outcome_set_control(&outcome, control, 0), 0);
	ck_assert_int_eq(rig_finish(RIG, fence, &outcome), 0);
	rig_step(RIG);
}

static const struct dtss_mailbox *mailbox_as(const struct dtss_principal *p, dtss_task_id id)
{
	ck_assert_int_eq(ask_task_as(p, DTSS_REQUEST_MAILBOX, id), 0);
	return callers.answer.u.mailbox;
}

static struct dtss_task_links links_of(dtss_task_id id)
{
	struct dtss_task_links links = { .size = sizeof links };

	ck_assert_int_eq(rig_ask_task(RIG, DTSS_REQUEST_GET, id, &callers.answer), 0);
	ck_assert_int_eq(dtss_node_answer_links(RIG->node, 0, &links), 0);
	return links;
}

static size_t mail_values(void)
{
	return dtss_node_sched(RIG->node)->mail.count;
}

START_TEST(a_job_receives_a_message_and_leaves_nothing_behind)
{
	start(_i);
	ck_assert_uint_eq(wait_for("r", "go", 86400000), DTSS_VERDICT_SUSPEND);
	end_with(DTSS_CONTROL_SUSPEND);
	callers_restart();
	rig_pass(RIG, 10000); /* The worker sends its next heartbeat. */
	ck_assert_uint_eq(links_of(job).reason, DTSS_REASON_AWAITING_MESSAGE);
	ck_assert_uint_eq(dtss_attempt_reason(callers.answer.u.task, 0), DTSS_REASON_SUSPENDED);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_EXPLAIN, job), 0);
	ck_assert_ptr_nonnull(
		strstr(callers.answer.u.explanation->text, "waits for message \"go\"; the wait times out in "));
	ck_assert_ptr_nonnull(strstr(callers.answer.u.explanation->text, " hours, at 20"));
	ck_assert_str_eq(mailbox_as(&as_alice, job)->waits[0].step, "r");
	ck_assert_int_eq(send_to(job, "click"), 0);
	ck_assert(callers.answer.u.send.task.v == job.v && !callers.answer.u.send.is_repeat);
	take();
	ck_assert_uint_eq(wait_for("r", "go", 86400000), DTSS_VERDICT_MESSAGE);
	ck_assert_mem_eq(callers.answer.u.wait->value, "yes", 3);
	record("r", "go");
	ck_assert_uint_eq(mailbox_as(&as_alice, job)->message_count, 0);
	end_with(DTSS_CONTROL_NONE);
	callers_restart();
	ck_assert_uint_eq(mail_values(), 0);
	ck_assert(send_to(job, "click") == 0 && callers.answer.u.send.is_repeat);
	ck_assert_int_eq(send_to(job, "another"), DTSS_E_STATE);
	ck_assert_uint_eq(error_reason(), DTSS_REASON_TASK_FINISHED);
}
END_TEST

START_TEST(the_commit_of_a_message_holds_the_next_assignment)
{
	struct dtss_work work;
	uint64_t commits;

	start(CALLERS_IN_PROCESS);
	ck_assert_uint_eq(wait_for("r", "go", 86400000), DTSS_VERDICT_SUSPEND);
	end_with(DTSS_CONTROL_SUSPEND);
	ck_assert_int_eq(rig_take(RIG, &work), 0);
	rig_step(RIG);
	commits = RIG->gate->commits;
	ck_assert_int_eq(send_to(job, NULL), 0);
	ck_assert_uint_eq(RIG->gate->commits, commits + 1);
	ck_assert_int_eq(rig_take(RIG, &work), 1);
}
END_TEST

START_TEST(a_repeated_request_sends_once)
{
	const struct dtss_once once = { .size = sizeof once, .key = "request", .client = "c", .hash = 1 };
	struct dtss_send message = { .size = sizeof message, .name = "go" };

	start(_i);
	message.task = job;
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(
			ask_as(&as_alice,
			       (struct dtss_request){ .type = DTSS_REQUEST_SEND, .u.send = &message, .once = &once }),
			0);
		ck_assert(callers.answer.u.send.task.v == job.v && !callers.answer.u.send.is_repeat);
	}
	ck_assert_uint_eq(mailbox_as(&as_alice, job)->message_count, 1);
	ck_assert_ptr_nonnull(callers.answer.u.mailbox->messages[0].value); /* It is empty, not hidden. */
}
END_TEST

START_TEST(a_key_names_only_the_tasks_of_its_owner)
{
	const struct dtss_send by_key = { .task_key = "order", .queue = "a" };
	struct dtss_task_spec spec = spec_in("b");
	dtss_task_id ownerless;

	start(_i);
	ck_assert(send_as(&as_alice, by_key) == 0 && callers.answer.u.send.task.v == job.v);
	assert_problem(send_as(&as_bob, by_key), DTSS_E_NOT_FOUND, "task_key", "one of your tasks");
	ck_assert_int_eq(send_as(&as_admin, by_key), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(send_as(&as_alice, (struct dtss_send){ .task_key = "order" }), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(send_as(&as_alice, (struct dtss_send){ .task = job, .task_key = "order" }), DTSS_E_INVALID);
	ck_assert_int_eq(send_as(&as_alice, (struct dtss_send){ .task = job, .queue = "a" }), DTSS_E_INVALID);
	spec.key = "order";
	ownerless = submit_as(NULL, &spec);
	ck_assert_int_eq(send_as(&as_operator, (struct dtss_send){ .task_key = "order", .queue = "b" }), 0);
	ck_assert_uint_eq(callers.answer.u.send.task.v, ownerless.v);
	ck_assert_int_eq(send_as(&as_bob, (struct dtss_send){ .task_key = "order", .queue = "b" }), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_reader_sees_no_values)
{
	start(_i);
	ck_assert_int_eq(send_to(job, NULL), 0);
	for (int is_finished = 0; is_finished < 2; is_finished++) {
		ck_assert_ptr_null(mailbox_as(&as_reader, job)->messages[0].value);
		ck_assert_uint_eq(callers.answer.u.mailbox->messages[0].value_len, 0);
		ck_assert_mem_eq(mailbox_as(&as_alice, job)->messages[0].value, "yes", 3);
		ck_assert_mem_eq(mailbox_as(&as_operator, job)->messages[0].value, "yes", 3);
		if (!is_finished)
			end_with(DTSS_CONTROL_NONE);
	}
}
END_TEST

START_TEST(an_id_stands_for_its_newest_retry_until_that_is_removed)
{
	dtss_task_id tries[3];

	start(_i);
	for (size_t i = 0; i < 3; i++) {
		tries[i] = job;
		ck_assert(send_to(tries[0], NULL) == 0 && callers.answer.u.send.task.v == job.v);
		end_with(DTSS_CONTROL_FATAL);
		if (i == 2)
			break;
		ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_RETRY, job), 0);
		take();
	}
	ck_assert_uint_eq(mailbox_as(&as_alice, tries[0])->message_count, 3);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_REMOVE, tries[0]), 0);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_REMOVE, tries[1]), 0);
	ck_assert_uint_eq(mailbox_as(&as_alice, tries[2])->message_count, 3);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_REMOVE, tries[2]), 0);
	callers_restart();
	ck_assert_uint_eq(mail_values(), 0);
	ck_assert_int_eq(send_to(tries[2], NULL), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(an_index_receives_before_it_exists)
{
	struct dtss_task_spec spec = spec_in("a");
	dtss_task_id array;

	start(CALLERS_IN_PROCESS);
	spec.array = "0-999";
	array = submit_as(&as_alice, &spec);
	rig_step(RIG);
	ck_assert_int_eq(send_to(array, NULL), DTSS_E_STATE);
	ck_assert_uint_eq(error_reason(), DTSS_REASON_CANNOT_WAIT);
	array.v = DTSS_ARRAY_TASK(array.v, 999);
	ck_assert_int_eq(send_as(&as_bob, (struct dtss_send){ .task = array }), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(send_to(array, NULL), 0);
	ck_assert_uint_eq(mailbox_as(&as_alice, array)->message_count, 1);
}
END_TEST

START_TEST(a_full_backlog_takes_messages_up_to_the_allowance)
{
	uint64_t limit;
	int count = 0;

	start(CALLERS_IN_PROCESS);
	for (int i = 0; i < 20; i++)
		ck_assert_int_eq(send_to(job, i == 0 ? "first" : NULL), 0);
	limit = dtss_node_tasks_bytes(RIG->node);
	ck_assert_int_eq(dtss_node_limit_tasks_bytes(RIG->node, limit), 0);
	while (count < 20 && send_to(job, NULL) == 0)
		count++;
	ck_assert(count > 0 && count < 20);
	ck_assert_uint_eq(error_reason(), DTSS_REASON_STORE_FULL);
	ck_assert(send_to(job, "first") == 0 && callers.answer.u.send.is_repeat);
}
END_TEST

START_TEST(a_client_of_the_last_release_sees_a_snooze)
{
	start(CALLERS_OVER_LINK);
	ck_assert_uint_eq(wait_for("nap", NULL, 5000), DTSS_VERDICT_SUSPEND);
	end_with(DTSS_CONTROL_SUSPEND);
	callers.release = DTSS_RELEASE - 1;
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_GET, job), 0);
	ck_assert_uint_eq(dtss_task_reason(callers.answer.u.task, NULL), DTSS_REASON_SNOOZED);
}
END_TEST

START_TEST(many_suspensions_give_a_warning_and_no_attempts)
{
	char step[32];

	start(CALLERS_IN_PROCESS);
	for (int i = 0; i < DTSS_SUSPENSIONS_WARN; i++) {
		ck_assert_uint_eq(links_of(job).warnings, 0);
		(void)snprintf(step, sizeof step, "nap %d", i);
		ck_assert_uint_eq(wait_for(step, NULL, 2), DTSS_VERDICT_SUSPEND);
		end_with(DTSS_CONTROL_SUSPEND);
		take();
		ck_assert_uint_eq(wait_for(step, NULL, 2), DTSS_VERDICT_TIMED_OUT);
		record(step, NULL);
	}
	end_with(DTSS_CONTROL_NONE);
	ck_assert_uint_eq(links_of(job).warnings, DTSS_WARNING_BIT(DTSS_WARNING_MANY_SUSPENSIONS));
	ck_assert_uint_eq(callers.answer.u.task->state, DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(callers.answer.u.task->attempt_count, 2);
}
END_TEST

Suite *suite_unit_node_mail(void)
{
	Suite *suite = suite_create("unit/node_mail");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, callers_close);
	tcase_add_loop_test(tcase, a_job_receives_a_message_and_leaves_nothing_behind, 0, CALLERS_WAYS);
	tcase_add_test(tcase, the_commit_of_a_message_holds_the_next_assignment);
	tcase_add_loop_test(tcase, a_repeated_request_sends_once, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_key_names_only_the_tasks_of_its_owner, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_reader_sees_no_values, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, an_id_stands_for_its_newest_retry_until_that_is_removed, 0, CALLERS_WAYS);
	tcase_add_test(tcase, an_index_receives_before_it_exists);
	tcase_add_test(tcase, a_full_backlog_takes_messages_up_to_the_allowance);
	tcase_add_test(tcase, a_client_of_the_last_release_sees_a_snooze);
	tcase_add_test(tcase, many_suspensions_give_a_warning_and_no_attempts);
	suite_add_tcase(suite, tcase);
	return suite;
}
