/* SPDX-License-Identifier: MIT */
/* Durable handlers: sleeps, messages, children and steps. One worker thread runs all jobs, so a blocking wait would hang. */
#include <stdio.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_durable(void);

#define STEP_OPTIONS(...) (&(struct dtss_step_options){ .size = sizeof(struct dtss_step_options), __VA_ARGS__ })
#define SEND_OPTIONS(...) (&(struct dtss_send_options){ .size = sizeof(struct dtss_send_options), __VA_ARGS__ })
#define TRY(call)                                                                                                      \
	do {                                                                                                           \
		const int rc_ = (call);                                                                                \
		if (rc_ < 0)                                                                                           \
			return rc_;                                                                                    \
	} while (0)
#define CHILDREN 70 /* more than are read at once */

typedef int handler_fn(struct dtss_job *job, void *ctx);

static atomic_int runs, works, failures, refunds;
static char large[DTSS_JOB_STEP_LEN_MAX + 1];

static int child(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return strcmp(dtss_job_payload(job, NULL), "bad") == 0 ? dtss_job_fail(job, "out of stock") :
								 app_echo(job, NULL);
}

static int mailbox(struct dtss_job *job, void *ctx)
{
	char text[64] = "";

	(void)ctx;
	for (;;) {
		const size_t len = strlen(text);
		void *value;

		TRY(dtss_job_receive(job, "note", -1, &value, NULL));
		(void)snprintf(text + len, sizeof text - len, "%s", (char *)value);
		free(value);
		if (strchr(text, '.') != NULL)
			return dtss_job_set_result(job, text, strlen(text));
	}
}

/* Opens the app again, as after a deploy, with this handler for "flow". "plain" has the same one, but is not durable. */
static void deploy(const char *location, handler_fn *handler)
{
	app_reopen(location, NULL);
	SUCCEEDS(dtss_app_handle_durable(app, "flow", handler, NULL));
	SUCCEEDS(dtss_app_handle(app, "plain", handler, NULL));
	SUCCEEDS(dtss_app_handle(app, "child", child, NULL));
	SUCCEEDS(dtss_app_handle_durable(app, "mailbox", mailbox, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
}

static dtss_task_id run(handler_fn *handler, const char *payload, const struct dtss_job_options *options)
{
	deploy(NULL, handler);
	return app_add("flow", payload, options);
}

static void await_reason(dtss_task_id id, uint32_t reason)
{
	const struct dtss_job_info *info;

	EVENTUALLY(dtss_job_info_reason(info = app_info(id)) == reason || dtss_task_state_terminal(info->state));
	ck_assert_msg(dtss_job_info_reason(info) == reason, "the job has finished: %s", info->error);
}

static void send_text(dtss_task_id id, const char *name, const char *text)
{
	SUCCEEDS(dtss_app_send(app, id, name, text, strlen(text), NULL));
}

static int has_payload(struct dtss_job *job, const char *text)
{
	return strcmp(dtss_job_payload(job, NULL), text) == 0;
}

static int work(struct dtss_job *job, void *counter)
{
	app_increment(counter);
	return dtss_job_set_result(job, "done", 4);
}

static int decline(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	app_increment(&failures);
	return has_payload(job, "fatal") ? dtss_job_fatal(job, "card declined") : dtss_job_fail(job, "card declined");
}

/* ---- sleeps and messages ---- */

static int work_and_sleep(struct dtss_job *job, void *ctx)
{
	void *value;

	(void)ctx;
	app_increment(&runs);
	TRY(dtss_job_step(job, "work", work, &works, NULL, &value, NULL));
	ck_assert_str_eq(value, "done");
	free(value);
	for (int i = 0; i < 3; i++)
		TRY(dtss_job_sleep(job, 20, i == 1 ? "named" : NULL));
	ck_assert_uint_eq(dtss_job_attempt(job), 1);
	return app_echo(job, NULL);
}

START_TEST(a_sleep_ends_the_run_and_uses_no_retry)
{
	const dtss_task_id id = run(work_and_sleep, "slept", NULL);

	app_result_is(id, "slept");
	ck_assert_int_eq(runs, 4);
	ck_assert_int_eq(works, 1);
	ck_assert_ptr_null(dtss_job_info_warning(app_info(id), 0));
}
END_TEST

static int ignore_suspension(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	RETURNS(dtss_job_sleep(job, 2 * (uint64_t)DTSS_DURATION_MS_MAX, NULL), DTSS_E_SUSPENDED, "must return");
	RETURNS(dtss_job_step(job, "work", work, &works, NULL, NULL, NULL), DTSS_E_SUSPENDED, "");
	RETURNS(dtss_job_recall(job, "work", NULL, NULL), DTSS_E_SUSPENDED, "");
	RETURNS(dtss_job_receive(job, "note", 0, NULL, NULL), DTSS_E_SUSPENDED, "");
	RETURNS(dtss_app_submit(app, "child", NULL, 0, NULL, NULL), DTSS_E_SUSPENDED, "");
	RETURNS(dtss_app_send(app, dtss_job_id(job), "note", NULL, 0, NULL), DTSS_E_SUSPENDED, "");
	return has_payload(job, "fatal") ? dtss_job_fatal(job, "ignored") : 0;
}

START_TEST(a_suspension_holds_whatever_the_handler_does)
{
	await_reason(run(ignore_suspension, "", NULL), DTSS_REASON_SLEEPING);
	await_reason(app_add("flow", "fatal", NULL), DTSS_REASON_SLEEPING);
	ck_assert_int_eq(works, 0);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "child")), 0);
}
END_TEST

START_TEST(messages_keep_their_order_across_restarts)
{
	const struct dtss_send_options *once = SEND_OPTIONS(.key = "k");
	dtss_task_id id;

	app_reopen("jobs.db", NULL);
	id = app_add("mailbox", "", JOB_OPTIONS(.key = "box", .queue = "mail"));
	send_text(id, "note", "a");
	send_text(id, "other", "x");
	deploy("jobs.db", child);
	await_reason(id, DTSS_REASON_AWAITING_MESSAGE);
	SUCCEEDS(dtss_app_send(app, id, "note", "b", 1, once));
	deploy("jobs.db", child);
	RETURNS(dtss_app_send(app, id, "note", "b", 1, once), 1, "");
	SUCCEEDS(dtss_app_send(app, (dtss_task_id){ 0 }, "note", "c.", 2,
			       SEND_OPTIONS(.job_key = "box", .queue = "mail")));
	app_result_is(id, "abc.");
	RETURNS(dtss_app_send(app, id, "note", "d", 1, NULL), DTSS_E_STATE, "");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_TASK_FINISHED);
}
END_TEST

static int time_out_first(struct dtss_job *job, void *ctx)
{
	const int rc = dtss_job_receive(job, "note", 10, NULL, NULL);

	if (rc == DTSS_E_SUSPENDED)
		return rc;
	RETURNS(rc, DTSS_E_AGAIN, "timed out");
	app_increment(&runs);
	return mailbox(job, ctx);
}

START_TEST(a_timeout_is_replayed_although_the_message_has_arrived)
{
	const dtss_task_id id = run(time_out_first, "", NULL);

	app_await(&runs, 1);
	await_reason(id, DTSS_REASON_AWAITING_MESSAGE);
	send_text(id, "note", "late.");
	app_result_is(id, "late.");
}
END_TEST

/* It sends in each of its runs, and one of the recipients has finished. */
static int send_and_repeat(struct dtss_job *job, void *ctx)
{
	const dtss_task_id finished = { 1 }, box = { 2 };

	(void)ctx;
	TRY(dtss_app_send(app, box, "note", "a", 1, NULL));
	TRY(dtss_app_send(app, box, "note", "a", 1, NULL));
	RETURNS(dtss_app_send(app, finished, "note", "a", 1, NULL), DTSS_E_STATE, "");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_TASK_FINISHED);
	if (runs++ == 0)
		return dtss_job_snooze(job, 1);
	return dtss_app_send(app, box, "note", ".", 1, NULL);
}

START_TEST(a_handler_sends_each_message_once)
{
	dtss_task_id box;

	deploy(NULL, send_and_repeat);
	app_result_is(app_add("child", "", NULL), "");
	box = app_add("mailbox", "", NULL);
	SUCCEEDS(dtss_app_wait(app, app_add(_i ? "plain" : "flow", "", NULL), APP_WAIT_MS));
	app_result_is(box, "aa.");
}
END_TEST

/* ---- children ---- */

static int fan_out(struct dtss_job *job, void *ctx)
{
	struct dtss_job_request requests[CHILDREN];
	dtss_task_id ids[CHILDREN + 1];
	char payloads[CHILDREN][12], text[32];
	long sum = 0;

	(void)ctx;
	app_increment(&runs);
	for (int i = 0; i < CHILDREN; i++) {
		const size_t len = (size_t)snprintf(payloads[i], sizeof payloads[i], "%d", i);

		requests[i] = (struct dtss_job_request){ "child", payloads[i], len, NULL };
	}
	TRY(dtss_app_submit_many(app, requests, CHILDREN, ids));
	ids[CHILDREN] = ids[0];
	TRY(dtss_app_wait_many(app, ids, CHILDREN + 1, -1));
	TRY(dtss_job_receive(job, "go", -1, NULL, NULL));
	for (int i = 0; i < CHILDREN; i++) {
		void *result;

		TRY(dtss_app_result(app, ids[i], -1, &result, NULL));
		sum += strtol(result, NULL, 10);
		free(result);
	}
	return dtss_job_set_result(job, text, (size_t)snprintf(text, sizeof text, "%ld", sum));
}

START_TEST(children_are_submitted_once_and_wake_their_parent_once)
{
	dtss_task_id id;

	deploy("jobs.db", fan_out);
	id = app_add("flow", "", NULL);
	await_reason(id, DTSS_REASON_AWAITING_MESSAGE);
	ck_assert_int_eq(runs, 2);
	deploy("jobs.db", fan_out);
	send_text(id, "go", "");
	app_result_is(id, "2415");
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "child")), CHILDREN);
	ck_assert_ptr_null(dtss_job_info_warning(app_info(id), 0));
}
END_TEST

static int fail_until_repaired(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return failures++ == 0 ? dtss_job_fail(job, "out of stock") : 0;
}

static int await_repairable(struct dtss_job *job, void *ctx)
{
	dtss_task_id id;
	int rc;

	(void)ctx;
	TRY(dtss_app_submit(app, "repairable", NULL, 0, NULL, &id));
	rc = dtss_app_wait(app, id, -1);
	if (rc != DTSS_E_FAILED || has_payload(job, "escape"))
		return rc;
	CONTAINS(dtss_app_error(), "out of stock");
	TRY(dtss_job_receive(job, "go", -1, NULL, NULL));
	return dtss_job_set_result(job, "handled", 7);
}

START_TEST(the_failure_of_a_child_is_recorded_only_if_the_parent_goes_on)
{
	const dtss_task_id repairable = { 2 };
	dtss_task_id id;

	deploy(NULL, await_repairable);
	SUCCEEDS(dtss_app_handle(app, "repairable", fail_until_repaired, NULL));
	id = app_add("flow", _i ? "escape" : "", NULL);
	if (_i)
		RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED,
			"out of stock; retry job 2 before this one");
	else
		await_reason(id, DTSS_REASON_AWAITING_MESSAGE);
	SUCCEEDS(dtss_app_retry(app, repairable, NULL));
	SUCCEEDS(dtss_app_wait(app, repairable, APP_WAIT_MS));
	if (_i)
		SUCCEEDS(dtss_app_retry(app, id, NULL));
	else
		send_text(id, "go", "");
	app_result_is(id, _i ? "" : "handled");
	ck_assert_int_eq(failures, 2);
}
END_TEST

static int wait_twice(struct dtss_job *job, void *ctx)
{
	dtss_task_id id;
	int rc;

	(void)ctx;
	TRY(dtss_app_submit(app, "mailbox", NULL, 0, NULL, &id));
	rc = dtss_app_wait(app, id, 10);
	if (rc == DTSS_E_SUSPENDED)
		return rc;
	RETURNS(rc, DTSS_E_AGAIN, "timed out");
	TRY(dtss_app_send(app, id, "note", ".", 1, NULL));
	TRY(dtss_app_wait(app, id, -1));
	return dtss_job_sleep(job, 1, NULL);
}

START_TEST(a_wait_for_a_job_replays_its_timeout)
{
	SUCCEEDS(dtss_app_wait(app, run(wait_twice, "", NULL), APP_WAIT_MS));
}
END_TEST

static int submit_what_changes(struct dtss_job *job, void *ctx)
{
	const int payload = runs++;

	(void)ctx;
	(void)dtss_app_submit(app, "child", &payload, sizeof payload,
			      JOB_OPTIONS(.key = has_payload(job, "key") ? "k" : NULL), NULL);
	return dtss_job_sleep(job, 20, NULL);
}

START_TEST(changed_arguments_of_a_child_need_a_key)
{
	const dtss_task_id id = run(submit_what_changes, "", JOB_OPTIONS(.retries = 3));

	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "compute them in a step");
	SUCCEEDS(dtss_app_wait(app, app_add("flow", "key", NULL), APP_WAIT_MS));
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "child")), 2);
}
END_TEST

START_TEST(a_program_waits_for_many_jobs)
{
	dtss_task_id ids[3];

	deploy(NULL, child);
	ids[0] = app_add("child", "bad", NULL);
	ids[1] = app_add("child", "", JOB_OPTIONS(.delay_ms = 50));
	ids[2] = app_add("child", "", JOB_OPTIONS(.delay_ms = APP_HOUR_MS));
	RETURNS(dtss_app_wait_many(app, ids, 2, APP_WAIT_MS), DTSS_E_FAILED, "out of stock");
	ck_assert_uint_eq(app_info(ids[1])->state, DTSS_TASK_SUCCEEDED);
	SUCCEEDS(dtss_app_wait_many(app, ids + 1, 1, -1));
	RETURNS(dtss_app_wait_many(app, ids, 3, 10), DTSS_E_AGAIN, "timed out");
	SUCCEEDS(dtss_app_wait_many(app, NULL, 0, 0));
	INVALID(dtss_app_wait_many(app, NULL, 1, 0), "ids");
}
END_TEST

/* ---- steps ---- */

static int saga(struct dtss_job *job, void *ctx)
{
	const int rc =
		dtss_job_step(job, "charge", decline, NULL, STEP_OPTIONS(.retries = 2, .backoff_ms = 10), NULL, NULL);

	(void)ctx;
	if (rc != DTSS_E_FAILED || !has_payload(job, "refund"))
		return rc;
	ck_assert_str_eq(dtss_app_error(), "step \"charge\" failed: card declined");
	TRY(dtss_job_step(job, "refund", work, &refunds, NULL, NULL, NULL));
	return runs++ == 0 ? dtss_job_fail(job, "crashed") : 0;
}

START_TEST(a_handled_error_is_replayed)
{
	dtss_task_id id;

	deploy(NULL, saga);
	id = app_add(_i ? "plain" : "flow", "refund", JOB_OPTIONS(.retries = 1, .backoff_ms = 1));
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	ck_assert_int_eq(failures, 3);
	ck_assert_int_eq(refunds, 1);
	ck_assert_ptr_null(dtss_job_info_warning(app_info(id), 0));
}
END_TEST

START_TEST(an_error_that_escapes_is_not_recorded)
{
	const struct dtss_job_options *options = JOB_OPTIONS(.retries = 1, .backoff_ms = 1);

	RETURNS(dtss_app_wait(app, run(saga, "", options), APP_WAIT_MS), DTSS_E_FAILED, "card declined");
	ck_assert_int_eq(failures, 4);
	RETURNS(dtss_app_wait(app, app_add("flow", "fatal", options), APP_WAIT_MS), DTSS_E_FAILED, "card declined");
	ck_assert_int_eq(failures, 5);
}
END_TEST

static int back_off_for_an_hour(struct dtss_job *job, void *ctx)
{
	const struct dtss_step_options *options = STEP_OPTIONS(.retries = 1, .backoff_ms = APP_HOUR_MS);

	return dtss_job_step(job, "charge", decline, ctx, options, NULL, NULL);
}

START_TEST(a_backoff_delays_neither_other_jobs_nor_closing)
{
	await_reason(run(back_off_for_an_hour, "", NULL), DTSS_REASON_SLEEPING);
	app_add("plain", "", NULL);
	app_await(&failures, 2);
	app_close_now();
	ck_assert_int_eq(failures, 2);
}
END_TEST

static int work_until_closing(struct dtss_job *job, void *ctx)
{
	if (runs++ > 0)
		return work(job, ctx);
	EVENTUALLY(dtss_job_stopping(job) == DTSS_JOB_CLOSING);
	return has_payload(job, "fail");
}

static int refund_unless_done(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	if (dtss_job_step(job, "work", work_until_closing, &works, NULL, NULL, NULL) == 0)
		return 0;
	return dtss_job_step(job, "refund", work, &refunds, NULL, NULL, NULL);
}

START_TEST(a_step_that_closing_interrupts_neither_succeeds_nor_fails)
{
	dtss_task_id id;
	int rc;

	deploy("jobs.db", refund_unless_done);
	id = app_add("flow", _i ? "fail" : "", NULL);
	EVENTUALLY(runs == 1);
	EVENTUALLY((rc = dtss_app_close(app, 100)) != DTSS_E_BUSY);
	SUCCEEDS(rc);
	app = NULL;
	deploy("jobs.db", refund_unless_done);
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	ck_assert_int_eq(works, 1);
	ck_assert_int_eq(refunds, 0);
}
END_TEST

static int snooze_once(struct dtss_job *job, void *ctx)
{
	return runs++ == 0 ? dtss_job_snooze(job, 1) : work(job, ctx);
}

/* The first try fails through its inner step, and the second repeats only that one. */
static int call_inner_steps(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	TRY(dtss_job_step(job, "work", snooze_once, &works, NULL, NULL, NULL));
	TRY(dtss_job_step(job, "flaky", fail_until_repaired, NULL, NULL, NULL, NULL));
	return dtss_app_submit(app, "child", NULL, 0, NULL, NULL);
}

static int call_outer_step(struct dtss_job *job, void *ctx)
{
	const struct dtss_step_options *options = STEP_OPTIONS(.retries = 1, .backoff_ms = 1);

	TRY(dtss_job_step(job, "outer", call_inner_steps, ctx, options, NULL, NULL));
	return dtss_job_sleep(job, 20, NULL);
}

START_TEST(steps_nest_and_a_snooze_is_no_try)
{
	const dtss_task_id id = run(call_outer_step, "", NULL);

	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	ck_assert_int_eq(works, 1);
	ck_assert_int_eq(failures, 2);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "child")), 1);
	ck_assert_ptr_null(dtss_job_info_warning(app_info(id), 0));
}
END_TEST

static int return_large(struct dtss_job *job, void *len)
{
	app_increment(&works);
	return dtss_job_set_result(job, large, *(size_t *)len);
}

/* Its second attempt reads the steps of the first, and adds more until they exceed their limit. */
static int fill_steps(struct dtss_job *job, void *ctx)
{
	size_t len = DTSS_JOB_STEP_LEN_MAX + (size_t)has_payload(job, "too large"), got;
	void *value;

	(void)ctx;
	for (char name[] = "a";; name[0]++) {
		TRY(dtss_job_step(job, name, return_large, &len, NULL, &value, &got));
		ck_assert(got == len && memcmp(value, large, len) == 0);
		free(value);
		if (name[0] == 'b' && dtss_job_attempt(job) == 1)
			return dtss_job_retry_after(job, 1, "again");
	}
}

START_TEST(step_values_have_two_limits)
{
	for (size_t i = 0; i < sizeof large; i++)
		large[i] = (char)(i % 251);
	RETURNS(dtss_app_wait(app, run(fill_steps, "", JOB_OPTIONS(.retries = 5)), APP_WAIT_MS), DTSS_E_FAILED,
		"total limit in step \"h\"");
	ck_assert_int_eq(works, 8);
	RETURNS(dtss_app_wait(app, app_add("plain", "too large", JOB_OPTIONS(.retries = 5)), APP_WAIT_MS),
		DTSS_E_FAILED, "the limit is 2097152 bytes");
	ck_assert_int_eq(works, 9);
}
END_TEST

static int work_and_receive(struct dtss_job *job, void *ctx)
{
	TRY(dtss_job_step(job, "work", work, &works, NULL, NULL, NULL));
	return mailbox(job, ctx);
}

START_TEST(a_removed_step_causes_a_warning)
{
	dtss_task_id id;

	deploy("jobs.db", work_and_receive);
	id = app_add("flow", "", NULL);
	await_reason(id, DTSS_REASON_AWAITING_MESSAGE);
	deploy("jobs.db", mailbox);
	send_text(id, "note", ".");
	app_result_is(id, ".");
	ck_assert_uint_eq(dtss_job_info_warning(app_info(id), 0)->reason, DTSS_WARNING_UNREPLAYED_STEPS);
}
END_TEST

/* ---- mistakes ---- */

static int sleep_briefly(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return dtss_job_sleep(job, 1, NULL);
}

static void *sleep_in_thread(void *job)
{
	RETURNS(sleep_briefly(job, NULL), DTSS_E_STATE, "thread");
	return NULL;
}

/* It ignores the error. */
static int make_mistake(struct dtss_job *job, void *ctx)
{
	pthread_t thread;

	app_increment(&runs);
	if (has_payload(job, "inside a step")) {
		(void)dtss_job_step(job, "step", sleep_briefly, ctx, STEP_OPTIONS(.retries = 3), NULL, NULL);
	} else if (has_payload(job, "thread of its handler")) {
		ck_assert_int_eq(pthread_create(&thread, NULL, sleep_in_thread, job), 0);
		ck_assert_int_eq(pthread_join(thread, NULL), 0);
	} else if (has_payload(job, "dtss_app_submit_async()")) {
		(void)dtss_app_submit_async(app, "child", NULL, 0, NULL, NULL);
	} else if (has_payload(job, "already called")) {
		(void)dtss_job_step(job, "step", decline, ctx, NULL, NULL, NULL);
		(void)dtss_job_step(job, "step", decline, ctx, NULL, NULL, NULL);
	} else {
		(void)dtss_job_recall(job, "step", NULL, NULL);
		(void)sleep_briefly(job, ctx);
	}
	return 0;
}

START_TEST(a_misplaced_call_fails_the_job_for_good)
{
	static const char *const texts[] = { "dtss_app_handle_durable()", "inside a step",  "thread of its handler",
					     "dtss_app_submit_async()",   "already called", "dtss_job_record()" };

	deploy(NULL, make_mistake);
	for (int i = 0; i < (int)(sizeof texts / sizeof texts[0]); i++) {
		const dtss_task_id id = app_add(i == 0 ? "plain" : "flow", texts[i], JOB_OPTIONS(.retries = 3));

		RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, texts[i]);
		ck_assert_int_eq(runs, i + 1);
	}
}
END_TEST

static int pass_bad_arguments(struct dtss_job *job, void *ctx)
{
	const dtss_task_id self = dtss_job_id(job);

	TOO_BIG(dtss_job_sleep(job, UINT64_MAX, NULL), "100 years");
	INVALID(dtss_job_sleep(job, 1, ""), "name");
	INVALID(dtss_job_receive(job, NULL, -1, NULL, NULL), "name");
	INVALID(dtss_job_receive(job, "note", -2, NULL, NULL), "timeout");
	INVALID(dtss_job_step(job, "step", NULL, ctx, NULL, NULL, NULL), "function");
	INVALID(dtss_job_step(job, "#sleep#1", work, &works, NULL, NULL, NULL), "#");
	TOO_BIG(dtss_job_step(job, "step", work, &works, STEP_OPTIONS(.retries = 1000), NULL, NULL), "retries");
	RETURNS(dtss_app_wait(app, self, -1), DTSS_E_STATE, "itself");
	return 0;
}

START_TEST(bad_arguments_are_refused)
{
	const dtss_task_id id = run(pass_bad_arguments, "", NULL), none = { 0 };

	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	INVALID(dtss_app_send(app, id, "", NULL, 0, NULL), "name");
	INVALID(dtss_app_send(app, none, "note", NULL, 0, NULL), "id");
	INVALID(dtss_app_send(app, id, "note", NULL, 1, NULL), "value");
	INVALID(dtss_app_send(app, id, "note", NULL, 0, SEND_OPTIONS(.job_key = "k")), "job_key");
	INVALID(dtss_app_send(app, id, "note", NULL, 0, SEND_OPTIONS(.queue = "q")), "job_key");
	TOO_BIG(dtss_app_send(app, id, "note", large, DTSS_MESSAGE_VALUE_LEN_MAX + 1, NULL), "65536");
	RETURNS(dtss_app_send(app, none, "note", NULL, 0, SEND_OPTIONS(.job_key = "k")), DTSS_E_NOT_FOUND, "\"k\"");
	INVALID(dtss_app_submit(app, "flow", NULL, 0, JOB_OPTIONS(.spec = JOB_SPEC(.debounce = "d", .debounce_ms = 1)),
				NULL),
		"durable");
}
END_TEST

START_TEST(unread_messages_leave_room_for_steps_in_a_small_store)
{
	const struct dtss_app_options options = { .size = sizeof options, .store_bytes_max = 1 << 20 };
	dtss_task_id id, deaf;
	int count = 0;

	app_reopen(NULL, &options);
	SUCCEEDS(dtss_app_handle_durable(app, "mailbox", mailbox, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	id = app_add("mailbox", "", NULL);
	deaf = app_add("mailbox", "", NULL);
	for (int i = 0; i < 10; i++)
		send_text(id, "note", "a");
	while (dtss_app_send(app, deaf, "other", large, DTSS_MESSAGE_VALUE_LEN_MAX, NULL) == 0)
		count++;
	ck_assert(count > 0 && count * DTSS_MESSAGE_VALUE_LEN_MAX <= (int)options.store_bytes_max / 4);
	EVENTUALLY(dtss_app_send(app, id, "note", ".", 1, NULL) == 0);
	EVENTUALLY(dtss_task_state_terminal(app_info(id)->state));
	ck_assert_uint_eq(app_info(id)->state, DTSS_TASK_SUCCEEDED);
}
END_TEST

#define HOARDERS 6 /* The steps of all but one fit into the store. */

static int hoard(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	return dtss_job_set_result(job, large, 100000);
}

static int hoard_and_receive(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	TRY(dtss_job_step(job, "hoard", hoard, &works, NULL, NULL, NULL));
	TRY(dtss_job_receive(job, "go", -1, NULL, NULL));
	app_increment(&runs);
	return 0;
}

START_TEST(a_store_without_room_for_a_step_delays_the_job)
{
	const struct dtss_app_options options = { .size = sizeof options, .store_bytes_max = 1 << 20 };
	dtss_task_id ids[HOARDERS];

	app_reopen(NULL, &options);
	SUCCEEDS(dtss_app_handle_durable(app, "flow", hoard_and_receive, NULL));
	for (int i = 0; i < HOARDERS; i++)
		ids[i] = app_add("flow", "", NULL);
	SUCCEEDS(dtss_app_start(app, 1));
	EVENTUALLY(works > HOARDERS || dtss_task_state_terminal(app_info(ids[HOARDERS - 1])->state));
	ck_assert_int_gt(works, HOARDERS);
	SUCCEEDS(dtss_app_cancel(app, ids[0]));
	SUCCEEDS(dtss_app_cancel(app, ids[1]));
	EVENTUALLY(dtss_app_send(app, ids[HOARDERS - 1], "go", "", 0, NULL) == 0);
	EVENTUALLY(runs == 1);
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, a_sleep_ends_the_run_and_uses_no_retry);
	tcase_add_test(tcase, messages_keep_their_order_across_restarts);
	tcase_add_test(tcase, children_are_submitted_once_and_wake_their_parent_once);
	tcase_add_loop_test(tcase, a_handled_error_is_replayed, 0, 2);
	tcase_add_test(tcase, step_values_have_two_limits);
	if (app_place > APP_FILE) /* The store makes no difference to the rest. */
		return;
	tcase_add_test(tcase, a_suspension_holds_whatever_the_handler_does);
	tcase_add_test(tcase, a_timeout_is_replayed_although_the_message_has_arrived);
	tcase_add_loop_test(tcase, a_handler_sends_each_message_once, 0, 2);
	tcase_add_loop_test(tcase, the_failure_of_a_child_is_recorded_only_if_the_parent_goes_on, 0, 2);
	tcase_add_test(tcase, a_wait_for_a_job_replays_its_timeout);
	tcase_add_test(tcase, changed_arguments_of_a_child_need_a_key);
	tcase_add_test(tcase, a_program_waits_for_many_jobs);
	tcase_add_test(tcase, an_error_that_escapes_is_not_recorded);
	tcase_add_test(tcase, a_backoff_delays_neither_other_jobs_nor_closing);
	tcase_add_loop_test(tcase, a_step_that_closing_interrupts_neither_succeeds_nor_fails, 0, 2);
	tcase_add_test(tcase, steps_nest_and_a_snooze_is_no_try);
	tcase_add_test(tcase, a_removed_step_causes_a_warning);
	tcase_add_test(tcase, a_misplaced_call_fails_the_job_for_good);
	tcase_add_test(tcase, unread_messages_leave_room_for_steps_in_a_small_store);
	tcase_add_test(tcase, bad_arguments_are_refused);
	if (app_place != APP_FILE) /* This takes ten seconds. */
		tcase_add_test(tcase, a_store_without_room_for_a_step_delays_the_job);
}

Suite *suite_unit_app_durable(void)
{
	return app_suite("unit/app_durable", add_tests);
}
