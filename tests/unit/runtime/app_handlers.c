/* SPDX-License-Identifier: MIT */
/* The functions that a handler calls, and the outcomes of its attempts. */
#include <stdalign.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_handlers(void);

static struct app_gate gate;
static atomic_int runs;

/* Starts an app with the handlers "job", "echo" and "hold", and submits a job for the first. */
static dtss_task_id run(int (*handler)(struct dtss_job *, void *), int threads, const char *payload,
			const struct dtss_job_options *options)
{
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "job", handler, &runs));
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_handle(app, "hold", app_hold, &gate));
	SUCCEEDS(dtss_app_start(app, threads));
	return app_add("job", payload, options);
}

static void check_failed(dtss_task_id id, uint32_t attempts, const char *error)
{
	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, error);
	ck_assert_uint_eq(app_info(id)->state, DTSS_TASK_FAILED);
	ck_assert_uint_eq(app_info(id)->attempts, attempts);
	CONTAINS(app_info(id)->error, error);
}

/* ---- the job ---- */

static int inspect_job(struct dtss_job *job, void *ctx)
{
	static uint64_t last_fence;
	size_t len;
	const void *payload = dtss_job_payload(job, &len);

	ck_assert_ptr_eq(ctx, &runs);
	ck_assert_ptr_eq(dtss_job_app(job), app);
	ck_assert_uint_eq(dtss_job_id(job).v, 1);
	ck_assert_str_eq(dtss_job_name(job), "job");
	ck_assert_str_eq(dtss_job_scheduled(job), "");
	ck_assert_int_eq(dtss_job_failures(job), runs);
	ck_assert_uint_eq(dtss_job_attempt(job), ++runs);
	ck_assert_uint_gt(dtss_job_fence(job), last_fence);
	last_fence = dtss_job_fence(job);
	ck_assert_uint_eq((uintptr_t)payload % alignof(max_align_t), 0);
	ck_assert_uint_eq(len, 5);
	ck_assert_mem_eq(dtss_job_payload(job, NULL), "hello", 6);
	SUCCEEDS(dtss_job_stopping(job));
	SUCCEEDS(dtss_job_set_result(job, "discarded", 9));
	return runs == 1 ? -5 : runs == 2 ? 256 : dtss_job_set_result(job, "third", 5);
}

START_TEST(a_handler_sees_its_job_and_any_nonzero_value_is_a_failure)
{
	dtss_task_id id = run(inspect_job, 1, "hello", JOB_OPTIONS(.retries = 2, .backoff_ms = 1));

	app_result_is(id, "third");
	ck_assert_uint_eq(app_info(id)->attempts, 3);
}
END_TEST

START_TEST(as_many_jobs_run_at_once_as_there_are_threads)
{
	dtss_task_id id = run(app_echo, 3, "", NULL);

	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	for (int i = 0; i < 5; i++)
		id = app_add("hold", "", NULL);
	app_await(&gate.entered, 3);
	RETURNS(dtss_app_wait(app, id, 20), DTSS_E_AGAIN, "");
	ck_assert_int_eq(gate.entered, 3);
	app_increment(&gate.open);
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	ck_assert_int_eq(gate.entered, 5);
}
END_TEST

static int is_explained_by(dtss_task_id id, const char *part)
{
	char *text;
	int found;

	SUCCEEDS(dtss_app_why(app, id, &text));
	found = strstr(text, part) != NULL;
	free(text);
	return found;
}

START_TEST(a_job_without_a_handler_waits_for_one)
{
	dtss_task_id other;

	run(app_echo, 1, "", NULL);
	other = app_add("other", "late", NULL);
	app_result_is(app_add("echo", "next", NULL), "next");
	EVENTUALLY(is_explained_by(other, "no handler for task name \"other\""));
	RETURNS(dtss_app_wait(app, other, 0), DTSS_E_AGAIN, "has not finished");
	SUCCEEDS(dtss_app_handle(app, "other", app_echo, NULL));
	app_result_is(other, "late");
}
END_TEST

#define BACKLOG 2000

/* The only thread runs this handler, so nothing is declined meanwhile. */
static int check_backlog_is_unfinished(struct dtss_job *job, void *ctx)
{
	struct dtss_job_info *last;

	SUCCEEDS(dtss_app_get(app, (dtss_task_id){ BACKLOG }, &last));
	ck_assert_str_eq(last->error, "");
	dtss_job_info_free(last);
	return app_echo(job, ctx);
}

START_TEST(jobs_overtake_a_backlog_that_has_no_handler)
{
	static struct dtss_job_request jobs[BACKLOG + 80];

	for (int i = 0; i < BACKLOG + 80; i++)
		jobs[i].name = i < BACKLOG ? "other" : "job";
	jobs[BACKLOG].options = JOB_OPTIONS(.spec = JOB_SPEC(.tags = (const char *[]){ "gpu" }, .tag_count = 1));
	for (int i = 1; i < 40; i++) /* This worker has their handler, but not their tag. */
		jobs[BACKLOG + i].options = jobs[BACKLOG].options;
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_submit_many(app, jobs, BACKLOG + 80, NULL));
	SUCCEEDS(dtss_app_handle(app, "job", check_backlog_is_unfinished, &runs));
	SUCCEEDS(dtss_app_start(app, 1));
	app_await(&runs, 40);
}
END_TEST

/* The step makes the scheduler keep the record of the snoozed attempt. */
static int snooze_then_fail(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	ck_assert_int_eq(dtss_job_failures(job), runs < 3 ? 0 : 1);
	ck_assert_uint_eq(dtss_job_attempt(job), runs < 3 ? 1 : 2);
	if (runs == 1 && dtss_job_record(job, "step", NULL, 0) == 0)
		return dtss_job_snooze(job, 0);
	return runs == 2;
}

START_TEST(declined_and_snoozed_attempts_are_not_numbered)
{
	dtss_task_id late;

	run(app_echo, 1, "", NULL);
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	runs = 0;
	late = app_add("late", "", JOB_OPTIONS(.retries = 1, .backoff_ms = 1));
	EVENTUALLY(strstr(app_info(late)->error, "no handler") != NULL);
	SUCCEEDS(dtss_app_handle(app, "late", snooze_then_fail, &runs));
	SUCCEEDS(dtss_app_wait(app, late, APP_WAIT_MS));
	ck_assert_int_eq(runs, 3);
	ck_assert_uint_eq(app_info(late)->attempts, 2);
}
END_TEST

static int snooze_then_fail_often(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	if (runs == 1 && dtss_job_record(job, "step", NULL, 0) == 0)
		return dtss_job_snooze(job, 0);
	if (runs == 40)
		ck_assert_uint_eq(dtss_job_attempt(job), 39);
	return runs < 40;
}

START_TEST(a_late_attempt_is_numbered_on_demand)
{
	const dtss_task_id id =
		run(snooze_then_fail_often, 1, "", JOB_OPTIONS(.retries = 50, .backoff_ms = 1, .backoff_max_ms = 1));

	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	ck_assert_int_eq(runs, 40);
}
END_TEST

/* ---- results ---- */

static int echo_twice(struct dtss_job *job, void *ctx)
{
	static char twice[DTSS_RESULT_LEN_MAX];
	size_t len;
	const void *payload = dtss_job_payload(job, &len);

	(void)ctx;
	memcpy(twice, payload, len);
	memcpy(twice + len, payload, len);
	return dtss_job_set_result(job, twice, 2 * len);
}

START_TEST(the_largest_result_arrives_whole)
{
	static unsigned char bytes[DTSS_RESULT_LEN_MAX + 1];
	dtss_task_id id;
	void *result;
	size_t len;

	for (size_t i = 0; i < DTSS_RESULT_LEN_MAX; i++)
		bytes[i] = (unsigned char)(i % DTSS_PAYLOAD_LEN_MAX % 251);
	run(echo_twice, 1, "", NULL);
	SUCCEEDS(dtss_app_submit(app, "job", bytes, DTSS_PAYLOAD_LEN_MAX, NULL, &id));
	SUCCEEDS(dtss_app_result(app, id, APP_WAIT_MS, &result, &len));
	ck_assert(len == DTSS_RESULT_LEN_MAX && memcmp(result, bytes, sizeof bytes) == 0);
	free(result);
}
END_TEST

static int set_invalid_result(struct dtss_job *job, void *ctx)
{
	static const char bytes[DTSS_RESULT_LEN_MAX + 1];

	(void)ctx;
	if (strcmp(dtss_job_payload(job, NULL), "null") == 0)
		INVALID(dtss_job_set_result(job, NULL, 1), "result");
	else
		TOO_BIG(dtss_job_set_result(job, bytes, sizeof bytes), "result");
	return 0;
}

START_TEST(an_invalid_result_fails_the_job_even_if_the_handler_ignores_the_error)
{
	check_failed(run(set_invalid_result, 1, _i == 0 ? "null" : "big", JOB_OPTIONS(.retries = 3)), 1, "result");
}
END_TEST

static int set_result_only_at_first(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return dtss_job_attempt(job) == 1 && dtss_job_set_result(job, "stale", 5) == 0;
}

START_TEST(a_job_without_a_result_returns_an_empty_one)
{
	app_result_is(run(set_result_only_at_first, 1, "", JOB_OPTIONS(.retries = 1, .backoff_ms = 1)), "");
}
END_TEST

/* ---- outcomes ---- */

static int decide(struct dtss_job *job, void *ctx)
{
	const char *choice = dtss_job_payload(job, NULL);
	char message[4 * DTSS_DETAIL_LEN_MAX] = "";
	int rc = 3;

	memset(message, 'x', sizeof message - 1);
	if (strcmp(choice, "fail") == 0)
		rc = dtss_job_fail(job, "out of paper");
	else if (strcmp(choice, "long") == 0)
		rc = dtss_job_fail(job, message);
	else if (strcmp(choice, "null") == 0)
		rc = dtss_job_fail(job, NULL);
	else if (strcmp(choice, "fatal") == 0)
		rc = dtss_job_fatal(job, "no such printer");
	else if (strcmp(choice, "soon") == 0)
		rc = dtss_job_retry_after(job, 20, "busy");
	else if (strcmp(choice, "later") == 0)
		rc = dtss_job_retry_after(job, APP_HOUR_MS, "closed");
	else if (strcmp(choice, "never") == 0)
		rc = dtss_job_retry_after(job, UINT64_MAX, "closed");
	else if (strcmp(choice, "coma") == 0)
		rc = dtss_job_snooze(job, UINT64_MAX);
	ck_assert_int_ne(rc, 0);
	app_increment(ctx);
	return rc;
}

START_TEST(a_job_fails_after_its_retries_with_the_last_message)
{
	const struct dtss_job_options *options = JOB_OPTIONS(.retries = 2, .backoff_ms = 20);
	dtss_task_id id = run(decide, 1, "fail", options);

	check_failed(id, 3, "out of paper");
	ck_assert_int_ge(app_lifetime_ms(id), 59); /* 20 ms, then 40 */
	check_failed(app_add("job", "plain", NULL), 1, "3");
	check_failed(app_add("job", "long", NULL), 1, "xxxxxxxx");
	check_failed(app_add("job", "null", NULL), 1, "");
	ck_assert_int_eq(runs, 6);
}
END_TEST

START_TEST(a_fatal_failure_is_not_retried)
{
	check_failed(run(decide, 1, "fatal", JOB_OPTIONS(.retries = 5, .backoff_ms = 1)), 1, "no such printer");
}
END_TEST

START_TEST(retry_after_replaces_the_backoff_and_counts_as_a_failure)
{
	dtss_task_id id = run(decide, 1, "soon",
			      JOB_OPTIONS(.retries = 1, .backoff_ms = APP_HOUR_MS, .backoff_max_ms = APP_HOUR_MS));

	check_failed(id, 2, "busy");
	id = app_add("job", "later", JOB_OPTIONS(.retries = 1, .backoff_ms = 1));
	EVENTUALLY(app_info(id)->state == DTSS_TASK_DELAYED);
	RETURNS(dtss_app_wait(app, id, 20), DTSS_E_AGAIN, "");
	ck_assert_str_eq(app_info(id)->error, "closed");
	ck_assert_int_eq(runs, 3);
}
END_TEST

START_TEST(an_invalid_delay_fails_the_attempt)
{
	check_failed(run(decide, 1, _i == 0 ? "never" : "coma", NULL), 1, "delay_ms");
}
END_TEST

static int snooze_twice(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	return runs <= 2 ? dtss_job_snooze(job, 20) : app_echo(job, NULL);
}

START_TEST(a_snooze_needs_no_retry)
{
	dtss_task_id id = run(snooze_twice, 1, "awake", NULL);

	app_result_is(id, "awake");
	ck_assert_int_eq(runs, 3);
	ck_assert_int_ge(app_lifetime_ms(id), 39);
	ck_assert_str_eq(app_info(id)->error, "");
}
END_TEST

/* ---- stop requests and progress ---- */

static atomic_int stop_reason;

static int work_until_stopped(struct dtss_job *job, void *ctx)
{
	int reason;

	app_increment(ctx);
	SUCCEEDS(dtss_job_progress(job, 1, 0, NULL));
	SUCCEEDS(dtss_job_progress(job, 3, 4, "almost"));
	EVENTUALLY((reason = dtss_job_stopping(job)) != 0);
	stop_reason = reason;
	return 1;
}

START_TEST(a_handler_reports_progress_and_learns_of_a_cancellation)
{
	dtss_task_id id = run(work_until_stopped, 1, "", JOB_OPTIONS(.retries = 3, .backoff_ms = 1));

	EVENTUALLY(app_info(id)->progress.done == 3);
	ck_assert_uint_eq(app_info(id)->progress.total, 4);
	ck_assert_str_eq(app_info(id)->progress.message, "almost");
	EVENTUALLY(app_info(id)->state == DTSS_TASK_RUNNING);
	SUCCEEDS(dtss_app_cancel(app, id));
	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "cancelled");
	app_result_is(app_add("echo", "next", NULL), "next");
	ck_assert_int_eq(stop_reason, DTSS_JOB_CANCELLED);
	ck_assert_int_eq(runs, 1);
	ck_assert_uint_eq(app_info(id)->progress.done, 0);
}
END_TEST

static int start_step_when_stopped(struct dtss_job *job, void *ctx)
{
	if (dtss_job_attempt(job) == 1) {
		SUCCEEDS(dtss_job_record(job, "reserve", NULL, 0));
		return 1;
	}
	SUCCEEDS(dtss_app_cancel(app, dtss_job_id(job)));
	EVENTUALLY(dtss_job_stopping(job) != 0);
	RETURNS(dtss_job_recall(job, "reserve", NULL, NULL), 1, "");
	RETURNS(dtss_job_recall(job, "charge", NULL, NULL), DTSS_E_FENCED, "must not start");
	app_increment(ctx);
	return 1;
}

START_TEST(no_step_starts_after_a_cancellation)
{
	dtss_task_id id = run(start_step_when_stopped, 1, "", JOB_OPTIONS(.retries = 1, .backoff_ms = 1));

	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "cancelled");
	app_await(&runs, 1);
}
END_TEST

/* The payload selects the outcome. */
static int warn_about_values(struct dtss_job *job, void *ctx)
{
	const char *outcome = dtss_job_payload(job, NULL);

	(void)ctx;
	RETURNS(dtss_job_warn(job, DTSS_REASON_EXIT, NULL), DTSS_E_INVALID, "expected a warning");
	SUCCEEDS(dtss_job_warn(job, DTSS_WARNING_IGNORED_FIELD, "dry_run"));
	SUCCEEDS(dtss_job_warn(job, DTSS_WARNING_IGNORED_FIELD, "ignored"));
	SUCCEEDS(dtss_job_warn(job, DTSS_WARNING_VALUE_CHANGED, NULL));
	if (strcmp(outcome, "result") == 0)
		return dtss_job_set_result(job, "done", 4);
	return strcmp(outcome, "failure") == 0 ? dtss_job_fail(job, "out of stock") : 0;
}

static void check_warnings(dtss_task_id id)
{
	const struct dtss_job_info *info = app_info(id);

	ck_assert_ptr_nonnull(dtss_job_info_warning(info, 1));
	ck_assert_ptr_nonnull(strstr(dtss_job_info_warning(info, 0)->message, "ran without dry_run,"));
	ck_assert_uint_eq(dtss_job_info_warning(info, 1)->reason, DTSS_WARNING_VALUE_CHANGED);
	ck_assert_ptr_null(dtss_job_info_warning(info, 2));
}

START_TEST(a_handler_stores_warnings_with_any_outcome)
{
	const uint64_t both = DTSS_WARNING_BIT(DTSS_WARNING_IGNORED_FIELD) |
			      DTSS_WARNING_BIT(DTSS_WARNING_VALUE_CHANGED);
	dtss_task_id id = run(warn_about_values, 1, "result", NULL);

	app_result_is(id, "done");
	check_warnings(id);
	SUCCEEDS(dtss_app_wait(app, id = app_add("job", "", NULL), APP_WAIT_MS));
	check_warnings(id);
	check_failed(id = app_add("job", "failure", NULL), 1, "out of stock");
	check_warnings(id);
	check_failed(app_add("job", "result", JOB_OPTIONS(.strict = 1)), 1, "strict");
	app_result_is(id = app_add("job", "result", JOB_OPTIONS(.strict = 1, .allow = both)), "done");
	ck_assert_ptr_null(dtss_job_info_warning(app_info(id), 0));
	app_result_is(id = app_add("echo", "next", NULL), "next");
	ck_assert_ptr_null(dtss_job_info_warning(app_info(id), 0));
}
END_TEST

/* On a busy machine, an attempt can time out before its handler starts. */
START_TEST(a_handler_learns_of_its_timeout)
{
	const struct dtss_job_options *options = JOB_OPTIONS(.timeout_ms = 50, .retries = 1, .backoff_ms = 1);

	check_failed(run(work_until_stopped, 1, "", options), 2, "time");
	while (runs == 0)
		check_failed(app_add("job", "", options), 2, "time");
	EVENTUALLY(stop_reason != 0);
	ck_assert_int_eq(stop_reason, DTSS_JOB_TIMED_OUT);
}
END_TEST

static int snooze_when_stopped(struct dtss_job *job, void *ctx)
{
	(void)work_until_stopped(job, ctx);
	return dtss_job_snooze(job, 100);
}

START_TEST(a_snooze_does_not_hide_a_timeout)
{
	dtss_task_id id = run(snooze_when_stopped, 1, "", JOB_OPTIONS(.timeout_ms = 50));

	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "timed out");
	ck_assert_ptr_null(strstr(app_info(id)->error, "snooze"));
}
END_TEST

static struct app_gate hung;

static int hang_at_first(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return runs++ == 0 ? app_hold(job, &hung) : app_echo(job, NULL);
}

START_TEST(a_hung_handler_takes_only_its_own_thread)
{
	const struct dtss_config config = { .size = sizeof config, .lease_ms = 2000, .kill_grace_ms = 100 };
	dtss_task_id id;

	app_capture_log();
	app_reopen(NULL, APP_OPTIONS(.scheduler = &config));
	SUCCEEDS(dtss_app_handle(app, "job", hang_at_first, NULL));
	SUCCEEDS(dtss_app_handle(app, "hold", app_hold, &gate));
	SUCCEEDS(dtss_app_start(app, 2));
	id = app_add("job", "retried", JOB_OPTIONS(.timeout_ms = 200, .retries = 99, .backoff_max_ms = 1));
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS / 2));
	app_add("hold", "", NULL);
	id = app_add("hold", "", NULL);
	app_await(&gate.entered, 1);
	ck_assert_uint_eq(app_info(id)->state, DTSS_TASK_READY);
	ck_assert_str_eq(app_info(id)->error, "");
	app_increment(&hung.open);
	app_await(&gate.entered, 2);
	app_increment(&gate.open);
	CONTAINS(app_logged(), "threads cannot run jobs");
}
END_TEST

static int why_contains(dtss_task_id id, const char *part)
{
	char *text;
	int found;

	SUCCEEDS(dtss_app_why(app, id, &text));
	found = strstr(text, part) != NULL;
	free(text);
	return found;
}

static atomic_int has_begun;

static int hang_after_a_stop_request(struct dtss_job *job, void *ctx)
{
	has_begun = 1;
	EVENTUALLY(runs > 0 || dtss_job_stopping(job) != 0);
	return hang_at_first(job, ctx);
}

/* In the second round, the job has timed out before it is cancelled. */
START_TEST(a_hung_handler_does_not_block_the_retry_of_its_cancelled_job)
{
	const struct dtss_config config = { .size = sizeof config, .kill_grace_ms = 100 };
	dtss_task_id id;

	app_reopen(NULL, APP_OPTIONS(.scheduler = &config));
	SUCCEEDS(dtss_app_handle(app, "job", _i == 0 ? hang_at_first : hang_after_a_stop_request, NULL));
	SUCCEEDS(dtss_app_handle(app, "hold", app_hold, &gate));
	SUCCEEDS(dtss_app_start(app, 2));
	do { /* On a busy machine, an attempt can time out before its handler starts. */
		id = app_add("job", "", JOB_OPTIONS(.timeout_ms = _i == 0 ? 0 : 200));
		EVENTUALLY(_i == 0 || has_begun || app_info(id)->state == DTSS_TASK_FAILED);
	} while (_i == 1 && !has_begun);
	app_await(&hung.entered, 1);
	SUCCEEDS(dtss_app_cancel(app, id));
	SUCCEEDS(dtss_app_retry(app, id, NULL));
	EVENTUALLY(runs == 2);
	app_add("hold", "", NULL);
	id = app_add("hold", "", NULL);
	app_await(&gate.entered, 1);
	EVENTUALLY(why_contains(id, "hung handlers occupy 1 of 2 threads"));
	app_increment(&hung.open);
	app_await(&gate.entered, 2);
	app_increment(&gate.open);
}
END_TEST

START_TEST(a_retry_waits_for_a_cancelled_handler_during_the_grace_period)
{
	const struct dtss_config config = { .size = sizeof config, .kill_grace_ms = APP_HOUR_MS };
	dtss_task_id id;

	app_reopen(NULL, APP_OPTIONS(.scheduler = &config));
	SUCCEEDS(dtss_app_handle(app, "job", hang_at_first, NULL));
	SUCCEEDS(dtss_app_start(app, 2));
	id = app_add("job", "retried", NULL);
	app_await(&hung.entered, 1);
	SUCCEEDS(dtss_app_cancel(app, id));
	SUCCEEDS(dtss_app_retry(app, id, NULL));
	ck_assert(why_contains(id, "job 1 was cancelled, but its handler is still running; job 2 waits"));
	app_increment(&hung.open);
	app_result_is(id, "retried");
}
END_TEST

START_TEST(an_app_explains_that_it_is_closing_or_has_not_started)
{
	dtss_task_id id;
	struct dtss_app *second;

	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_handle(app, "hold", app_hold, &gate));
	SUCCEEDS(dtss_app_start(app, 1));
	app_add("hold", "", NULL);
	app_await(&gate.entered, 1);
	RETURNS(dtss_app_close(app, 0), DTSS_E_BUSY, "running");
	RETURNS(dtss_app_open(&second, "jobs.db", NULL), DTSS_E_BUSY, "call dtss_app_close() again");
	id = app_add("hold", "", NULL);
	ck_assert(why_contains(id, "the app is closing"));
	app_increment(&gate.open);
	app_reopen("jobs.db", NULL);
	ck_assert(why_contains(id, "call dtss_app_start()"));
}
END_TEST

/* ---- steps ---- */

static int record_one_step_per_attempt(struct dtss_job *job, void *ctx)
{
	static const char largest[DTSS_STEP_VALUE_LEN_MAX] = "a\0b";
	const uint32_t attempt = dtss_job_attempt(job);
	void *value;
	size_t len;

	(void)ctx;
	RETURNS(dtss_job_recall(job, "charge", &value, &len), attempt > 1, "");
	if (attempt == 1)
		return dtss_job_record(job, "charge", largest, sizeof largest) == 0;
	ck_assert(len == sizeof largest && memcmp(value, largest, len) == 0 && ((char *)value)[len] == '\0');
	free(value);
	RETURNS(dtss_job_recall(job, "ship", &value, NULL), attempt > 2, "");
	if (attempt == 2)
		return dtss_job_record(job, "ship", NULL, 0) == 0;
	ck_assert_str_eq(value, "");
	free(value);
	return app_echo(job, NULL);
}

START_TEST(steps_last_for_all_attempts_of_one_job)
{
	const struct dtss_job_options *options = JOB_OPTIONS(.retries = 2, .backoff_ms = 1);

	app_result_is(run(record_one_step_per_attempt, 1, "first", options), "first");
	app_result_is(app_add("job", "second", options), "second");
}
END_TEST

/* The first charge fails, so its name is used again. The handler then ignores the error, or asks for a retry. */
static int charge_in_a_loop(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	ck_assert_uint_eq(dtss_job_attempt(job), 1);
	RETURNS(dtss_job_recall(job, "charge", NULL, NULL), 0, "");
	RETURNS(dtss_job_recall(job, "charge", NULL, NULL), 0, "");
	SUCCEEDS(dtss_job_record(job, "charge", NULL, 0));
	RETURNS(dtss_job_recall(job, "charge", NULL, NULL), DTSS_E_STATE, "its own name");
	if (strcmp(dtss_job_payload(job, NULL), "retry") == 0)
		return dtss_job_retry_after(job, 1, "again");
	return 0;
}

START_TEST(a_repeated_step_name_is_fatal)
{
	const dtss_task_id id = run(charge_in_a_loop, 1, _i ? "retry" : "", JOB_OPTIONS(.retries = 2, .backoff_ms = 1));

	check_failed(id, 1, "was already recalled or recorded");
}
END_TEST

static int record_without_recalling(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	if (dtss_job_attempt(job) < 3)
		return dtss_job_record(job, dtss_job_attempt(job) == 1 ? "one" : "two", NULL, 0) == 0;
	return dtss_job_recall(job, "one", NULL, NULL) != 1 || dtss_job_recall(job, "two", NULL, NULL) != 1;
}

START_TEST(recording_a_step_keeps_those_of_earlier_attempts)
{
	dtss_task_id id = run(record_without_recalling, 1, "", JOB_OPTIONS(.retries = 2, .backoff_ms = 1));

	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	ck_assert_uint_eq(app_info(id)->attempts, 3);
}
END_TEST

/* ---- waiting in a handler ---- */

static atomic_int waiting, parents = 1;

static int wait_for_child(struct dtss_job *job, void *ctx)
{
	dtss_task_id child;

	app_increment(ctx);
	app_await(ctx, parents);
	child = app_add("echo", "child", NULL);
	app_increment(&waiting);
	return dtss_app_wait(dtss_job_app(job), child, -1) < 0 ? dtss_job_fatal(job, dtss_app_error()) : 0;
}

START_TEST(a_wait_fails_if_all_threads_wait_for_children)
{
	parents = _i;
	run(wait_for_child, _i, "", NULL);
	for (int i = 1; i < _i; i++)
		app_add("job", "", NULL);
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "echo", .states = 1 << DTSS_TASK_SUCCEEDED)), _i);
	ck_assert_int_ge(app_count(JOB_FILTER(.states = 1 << DTSS_TASK_FAILED)), 1);
	if (_i == 1)
		check_failed((dtss_task_id){ 1 }, 1, "deadlock");
}
END_TEST

#define LONG_CHAIN 150 /* The search of the dependencies reads only 100 jobs. */

static int wait_for_long_chain(struct dtss_job *job, void *ctx)
{
	dtss_task_id last = app_add("echo", "", NULL);

	for (int i = 1; i < LONG_CHAIN; i++)
		last = app_add("echo", "", JOB_OPTIONS(.after = &last, .after_count = 1));
	RETURNS(dtss_app_wait(app, last, APP_WAIT_MS), DTSS_E_STATE, "every worker thread");
	return app_echo(job, ctx);
}

START_TEST(a_wait_fails_if_a_long_chain_needs_its_thread)
{
	app_result_is(run(wait_for_long_chain, 1, "done", NULL), "done");
}
END_TEST

static int wait_for_expiring_child(struct dtss_job *job, void *ctx)
{
	const dtss_task_id child = app_add("echo", "", JOB_OPTIONS(.spec = JOB_SPEC(.start_deadline_ms = 2000)));

	RETURNS(dtss_app_wait(app, child, APP_WAIT_MS), DTSS_E_FAILED, "");
	return app_echo(job, ctx);
}

START_TEST(a_wait_for_a_job_that_expires_is_no_deadlock)
{
	app_result_is(run(wait_for_expiring_child, 1, "done", NULL), "done");
}
END_TEST

static int wait_for_itself(struct dtss_job *job, void *ctx)
{
	dtss_task_id self = dtss_job_id(job), dependent;
	void *result;

	(void)ctx;
	RETURNS(dtss_app_wait(app, self, -1), DTSS_E_STATE, "itself");
	RETURNS(dtss_app_result(app, self, -1, &result, NULL), DTSS_E_STATE, "itself");
	RETURNS(dtss_app_wait_all(app, -1), DTSS_E_STATE, "its own");
	dependent = app_add("echo", "", JOB_OPTIONS(.after = &self, .after_count = 1));
	RETURNS(dtss_app_wait(app, dependent, -1), DTSS_E_STATE, "deadlock");
	return app_echo(job, NULL);
}

START_TEST(a_job_cannot_wait_for_itself_or_its_dependent)
{
	app_result_is(run(wait_for_itself, _i + 1, "done", NULL), "done");
}
END_TEST

static int wait_for_first_job(struct dtss_job *job, void *ctx)
{
	if (dtss_job_id(job).v > 1)
		RETURNS(dtss_app_wait(app, (dtss_task_id){ 1 }, -1), DTSS_E_STATE, "deadlock");
	return app_echo(job, ctx);
}

START_TEST(a_retry_cannot_wait_for_its_original)
{
	dtss_task_id id = run(wait_for_first_job, 2, "", NULL);

	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	SUCCEEDS(dtss_app_retry(app, id, &id));
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
}
END_TEST

START_TEST(a_wait_goes_on_while_another_thread_can_become_free)
{
	dtss_task_id parent;

	SUCCEEDS(dtss_app_wait(app, run(app_echo, 2, "", NULL), APP_WAIT_MS));
	SUCCEEDS(dtss_app_handle(app, "parent", wait_for_child, &runs));
	app_add("hold", "", NULL);
	app_await(&gate.entered, 1);
	parent = app_add("parent", "", NULL);
	app_await(&waiting, 1);
	RETURNS(dtss_app_wait(app, parent, 1500), DTSS_E_AGAIN, "");
	app_increment(&gate.open);
	SUCCEEDS(dtss_app_wait(app, parent, APP_WAIT_MS));
}
END_TEST

/* The child returns from the handler too. It must exit there, without reporting its failure. */
static int fork_and_return(struct dtss_job *job, void *ctx)
{
	const pid_t child = fork();
	int status = 0;

	(void)ctx;
	if (child == 0)
		return dtss_job_attempt(job) == 1 && dtss_job_set_result(job, "child", 5) == DTSS_E_FORKED;
	app_increment(&runs);
	if (waitpid(child, &status, 0) != child || !WIFEXITED(status) || WEXITSTATUS(status) != 1)
		return 1;
	return dtss_job_set_result(job, "parent", 6);
}

START_TEST(a_handler_that_forks_is_reported_only_by_the_parent)
{
	app_result_is(run(fork_and_return, 1, "", NULL), "parent");
	app_result_is(app_add("job", "", NULL), "parent");
	ck_assert_int_eq(runs, 2);
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, a_handler_sees_its_job_and_any_nonzero_value_is_a_failure);
	tcase_add_test(tcase, as_many_jobs_run_at_once_as_there_are_threads);
	tcase_add_test(tcase, a_job_without_a_handler_waits_for_one);
	tcase_add_test(tcase, jobs_overtake_a_backlog_that_has_no_handler);
	tcase_add_test(tcase, declined_and_snoozed_attempts_are_not_numbered);
	tcase_add_test(tcase, a_late_attempt_is_numbered_on_demand);
	tcase_add_test(tcase, the_largest_result_arrives_whole);
	tcase_add_loop_test(tcase, an_invalid_result_fails_the_job_even_if_the_handler_ignores_the_error, 0, 2);
	tcase_add_test(tcase, a_job_without_a_result_returns_an_empty_one);
	tcase_add_test(tcase, a_job_fails_after_its_retries_with_the_last_message);
	tcase_add_test(tcase, a_fatal_failure_is_not_retried);
	tcase_add_test(tcase, retry_after_replaces_the_backoff_and_counts_as_a_failure);
	tcase_add_loop_test(tcase, an_invalid_delay_fails_the_attempt, 0, 2);
	tcase_add_test(tcase, a_snooze_needs_no_retry);
	tcase_add_test(tcase, a_handler_reports_progress_and_learns_of_a_cancellation);
	tcase_add_test(tcase, no_step_starts_after_a_cancellation);
	tcase_add_test(tcase, a_handler_stores_warnings_with_any_outcome);
	tcase_add_test(tcase, a_handler_learns_of_its_timeout);
	tcase_add_test(tcase, a_snooze_does_not_hide_a_timeout);
	tcase_add_test(tcase, a_hung_handler_takes_only_its_own_thread);
	tcase_add_loop_test(tcase, a_hung_handler_does_not_block_the_retry_of_its_cancelled_job, 0, 2);
	tcase_add_test(tcase, a_retry_waits_for_a_cancelled_handler_during_the_grace_period);
	if (app_place <= APP_FILE) /* Elsewhere, another process could run the job. */
		tcase_add_test(tcase, an_app_explains_that_it_is_closing_or_has_not_started);
	tcase_add_test(tcase, steps_last_for_all_attempts_of_one_job);
	tcase_add_loop_test(tcase, a_repeated_step_name_is_fatal, 0, 2);
	tcase_add_test(tcase, recording_a_step_keeps_those_of_earlier_attempts);
	tcase_add_loop_test(tcase, a_wait_fails_if_all_threads_wait_for_children, 1, 4);
	tcase_add_test(tcase, a_wait_fails_if_a_long_chain_needs_its_thread);
	tcase_add_test(tcase, a_wait_for_a_job_that_expires_is_no_deadlock);
	tcase_add_loop_test(tcase, a_job_cannot_wait_for_itself_or_its_dependent, 0, 2);
	tcase_add_test(tcase, a_wait_goes_on_while_another_thread_can_become_free);
	tcase_add_test(tcase, a_retry_cannot_wait_for_its_original);
	tcase_add_test(tcase, a_handler_that_forks_is_reported_only_by_the_parent);
}

Suite *suite_unit_app_handlers(void)
{
	return app_suite("unit/app_handlers", add_tests);
}
