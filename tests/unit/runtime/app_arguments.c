/* SPDX-License-Identifier: MIT */
/* Invalid arguments return an error that names them, and change nothing. app_open.c covers the options of an app. */
#include <stdio.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_arguments(void);

static const dtss_task_id first = { 1 }, unknown = { 4711 };
static char big[DTSS_SPEC_BYTES_MAX + 1];

static const char *text_of_length(size_t len)
{
	memset(big, 'x', len);
	big[len] = '\0';
	return big;
}

START_TEST(every_function_rejects_a_null_app)
{
	const struct dtss_job_request request = { .name = "echo" };
	struct dtss_app_event event;
	struct dtss_job_info *info;
	void *result;
	char *text;

	INVALID(dtss_app_handle(NULL, "echo", app_echo, NULL), "app");
	INVALID(dtss_app_start(NULL, 1), "app");
	INVALID(dtss_app_submit(NULL, "echo", NULL, 0, NULL, NULL), "app");
	INVALID(dtss_app_submit_many(NULL, &request, 1, NULL), "app");
	INVALID(dtss_app_schedule(NULL, "@daily", "echo", NULL, 0, NULL), "app");
	INVALID(dtss_app_unschedule(NULL, "echo"), "app");
	INVALID(dtss_app_wait(NULL, first, 0), "app");
	INVALID(dtss_app_wait_all(NULL, 0), "app");
	INVALID(dtss_app_result(NULL, first, 0, &result, NULL), "app");
	INVALID(dtss_app_get(NULL, first, &info), "app");
	INVALID(dtss_app_list(NULL, NULL, &info), "app");
	INVALID(dtss_app_why(NULL, first, &text), "app");
	INVALID(dtss_app_cancel(NULL, first), "app");
	INVALID(dtss_app_retry(NULL, first, NULL), "app");
	INVALID(dtss_app_fd(NULL), "app");
	INVALID(dtss_app_submit_async(NULL, "echo", NULL, 0, NULL, NULL), "app");
	INVALID(dtss_app_watch(NULL, first, NULL), "app");
	INVALID(dtss_app_next_event(NULL, &event), "app");
	SUCCEEDS(dtss_app_close(NULL, 0)); /* These two accept NULL, as free() does. */
	dtss_job_info_free(NULL);
}
END_TEST

START_TEST(every_function_survives_a_null_job)
{
	size_t len = 1;

	ck_assert_pstr_eq(dtss_job_payload(NULL, &len), "");
	ck_assert_uint_eq(len, 0);
	ck_assert_uint_eq(dtss_job_id(NULL).v, 0);
	ck_assert_str_eq(dtss_job_name(NULL), "");
	ck_assert_uint_eq(dtss_job_attempt(NULL), 0);
	ck_assert_int_eq(dtss_job_failures(NULL), DTSS_E_INVALID);
	ck_assert_uint_eq(dtss_job_fence(NULL), 0);
	ck_assert_str_eq(dtss_job_scheduled(NULL), "");
	ck_assert_ptr_null(dtss_job_app(NULL));
	INVALID(dtss_job_stopping(NULL), "job");
	INVALID(dtss_job_set_result(NULL, "", 0), "job");
	INVALID(dtss_job_progress(NULL, 0, 0, NULL), "job");
	INVALID(dtss_job_recall(NULL, "step", NULL, NULL), "job");
	INVALID(dtss_job_record(NULL, "step", NULL, 0), "job");
	INVALID(dtss_job_fail(NULL, "message"), "job");
	INVALID(dtss_job_fatal(NULL, "message"), "job");
	INVALID(dtss_job_retry_after(NULL, 1, "message"), "job");
	INVALID(dtss_job_snooze(NULL, 1), "job");
}
END_TEST

START_TEST(handlers_and_threads_are_checked)
{
	app_reopen(NULL, NULL);
	RETURNS(dtss_app_start(app, 1), DTSS_E_STATE, "handler");
	INVALID(dtss_app_handle(app, NULL, app_echo, NULL), "name");
	INVALID(dtss_app_handle(app, "", app_echo, NULL), "name");
	INVALID(dtss_app_handle(app, text_of_length(DTSS_NAME_LEN_MAX + 1), app_echo, NULL), "name");
	INVALID(dtss_app_handle(app, "echo", NULL, NULL), "handler");
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	RETURNS(dtss_app_handle(app, "echo", app_hold, NULL), DTSS_E_CONFLICT, "echo");
	INVALID(dtss_app_start(app, 0), "threads");
	INVALID(dtss_app_start(app, -1), "threads");
	INVALID(dtss_app_start(app, DTSS_APP_THREADS_MAX + 1), "threads");
	INVALID(dtss_app_close(app, -2), "grace_ms");
	SUCCEEDS(dtss_app_start(app, 1));
	RETURNS(dtss_app_start(app, 1), DTSS_E_STATE, "started");
	app_result_is(app_add("echo", "intact", NULL), "intact");
}
END_TEST

/* All four ways to submit a job reject the same mistakes at once. */
static void check_rejected(int line, struct dtss_job_request job, int error, const char *field)
{
	const struct dtss_job_request batch[] = { { .name = "valid" }, job };
	const struct dtss_schedule_options *options = SCHEDULE_OPTIONS(.name = "daily", .job = job.options);

	app_returned("submit", line, dtss_app_submit(app, job.name, job.payload, job.payload_len, job.options, NULL),
		     error, field);
	app_returned("submit_async", line,
		     dtss_app_submit_async(app, job.name, job.payload, job.payload_len, job.options, NULL), error,
		     field);
	app_returned("schedule", line,
		     dtss_app_schedule(app, "@daily", job.name, job.payload, job.payload_len, options), error, field);
	app_returned("submit_many", line, dtss_app_submit_many(app, batch, 2, NULL), error, field);
	CONTAINS(dtss_app_error(), "jobs[1]");
}

#define BAD_JOB(error, field, ...) check_rejected(__LINE__, (struct dtss_job_request){ __VA_ARGS__ }, error, field)
#define BAD_OPTIONS(error, field, ...) BAD_JOB(error, field, .name = "echo", .options = JOB_OPTIONS(__VA_ARGS__))

static void check_nothing_happened(void)
{
	struct dtss_app_event event;

	ck_assert_int_eq(app_count(NULL), 0);
	SUCCEEDS(dtss_app_next_event(app, &event));
	RETURNS(dtss_app_unschedule(app, "daily"), DTSS_E_NOT_FOUND, "daily");
}

START_TEST(an_invalid_job_is_not_submitted)
{
	app_reopen(NULL, NULL);
	BAD_JOB(DTSS_E_INVALID, "name", .name = NULL);
	BAD_JOB(DTSS_E_INVALID, "name", .name = "");
	BAD_JOB(DTSS_E_INVALID, "name", .name = text_of_length(DTSS_NAME_LEN_MAX + 1));
	BAD_JOB(DTSS_E_INVALID, "payload", .name = "echo", .payload_len = 1);
	BAD_JOB(DTSS_E_TOO_BIG, "payload", .name = "echo", .payload = big, .payload_len = sizeof big);
	BAD_JOB(DTSS_E_TOO_BIG, "payload", .name = "echo", .payload = big, .payload_len = SIZE_MAX);
	BAD_JOB(DTSS_E_TOO_BIG, "at most 1048576 bytes; the payload has 1048577 bytes", .name = "echo", .payload = big,
		.payload_len = DTSS_PAYLOAD_LEN_MAX + 1);
	BAD_JOB(DTSS_E_INVALID, "size", .name = "echo", .options = &(struct dtss_job_options){ .retries = 1 });
	BAD_OPTIONS(DTSS_E_INVALID, "queue", .queue = "");
	BAD_OPTIONS(DTSS_E_TOO_BIG, "queue", .queue = text_of_length(DTSS_NAME_LEN_MAX + 1));
	BAD_OPTIONS(DTSS_E_TOO_BIG, "key", .key = text_of_length(DTSS_NAME_LEN_MAX + 1));
	BAD_OPTIONS(DTSS_E_TOO_BIG, "retries", .retries = 1000);
	BAD_OPTIONS(DTSS_E_TOO_BIG, "retries", .retries = UINT32_MAX);
	BAD_OPTIONS(DTSS_E_TOO_BIG, "backoff_ms", .backoff_ms = UINT64_MAX);
	BAD_OPTIONS(DTSS_E_TOO_BIG, "backoff_max_ms", .backoff_max_ms = UINT64_MAX);
	BAD_OPTIONS(DTSS_E_INVALID, "backoff_max_ms", .backoff_ms = 2000, .backoff_max_ms = 1000);
	BAD_OPTIONS(DTSS_E_TOO_BIG, "timeout_ms", .timeout_ms = UINT64_MAX);
	BAD_OPTIONS(DTSS_E_TOO_BIG, "delay_ms", .delay_ms = UINT64_MAX);
	BAD_OPTIONS(DTSS_E_INVALID, "after", .after_count = 1);
	BAD_OPTIONS(DTSS_E_INVALID, "pass NULL", .after = &first, .after_count = 0);
	BAD_OPTIONS(DTSS_E_INVALID, "after", .after = &(dtss_task_id){ 0 }, .after_count = 1);
	BAD_OPTIONS(DTSS_E_INVALID, "after", .after = &first, .after_count = SIZE_MAX);
	BAD_OPTIONS(DTSS_E_INVALID, "size", .spec = &(struct dtss_task_spec){ .priority = 1 });
	BAD_OPTIONS(DTSS_E_INVALID, "tags", .spec = JOB_SPEC(.tag_count = 1));
	BAD_OPTIONS(DTSS_E_INVALID, "labels", .spec = JOB_SPEC(.label_count = 1));
	check_nothing_happened();
}
END_TEST

START_TEST(a_field_cannot_be_set_twice)
{
	const struct dtss_after after = { .task = first };

	app_reopen(NULL, NULL);
	BAD_OPTIONS(DTSS_E_INVALID, "name", .spec = JOB_SPEC(.name = "other"));
	BAD_JOB(DTSS_E_INVALID, "payload", "echo", "a", 1,
		JOB_OPTIONS(.spec = JOB_SPEC(.payload = "b", .payload_len = 1)));
	BAD_OPTIONS(DTSS_E_INVALID, "queue", .queue = "a", .spec = JOB_SPEC(.queue = "b"));
	BAD_OPTIONS(DTSS_E_INVALID, "key", .key = "a", .spec = JOB_SPEC(.key = "b"));
	BAD_OPTIONS(DTSS_E_INVALID, "priority", .priority = 1, .spec = JOB_SPEC(.priority = 2));
	BAD_OPTIONS(DTSS_E_INVALID, "retries", .retries = 1, .spec = JOB_SPEC(.retry.attempts_max = 5));
	BAD_OPTIONS(DTSS_E_INVALID, "backoff_ms", .backoff_ms = 1, .spec = JOB_SPEC(.retry.backoff_ms_min = 2));
	BAD_OPTIONS(DTSS_E_INVALID, "backoff_max_ms", .backoff_max_ms = 5000,
		    .spec = JOB_SPEC(.retry.backoff_ms_max = 6000));
	BAD_OPTIONS(DTSS_E_INVALID, "timeout_ms", .timeout_ms = 1, .spec = JOB_SPEC(.timeout_ms = 2));
	BAD_OPTIONS(DTSS_E_INVALID, "delay_ms", .delay_ms = 1, .spec = JOB_SPEC(.delay_ms = 2));
	BAD_OPTIONS(DTSS_E_INVALID, "after", .after = &first, .after_count = 1,
		    .spec = JOB_SPEC(.after = &after, .after_count = 1));
	check_nothing_happened();
}
END_TEST

START_TEST(a_batch_is_checked_as_a_whole)
{
	const dtss_task_id sibling = { DTSS_TASK_SIBLING + 2 };
	struct dtss_job_request jobs[] = { { .name = "echo" }, { .name = "echo" } };

	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_submit_many(app, NULL, 0, NULL));
	INVALID(dtss_app_submit_many(app, NULL, 1, NULL), "jobs");
	TOO_BIG(dtss_app_submit_many(app, jobs, DTSS_SUBMIT_MANY_MAX + 1, NULL), "count");
	jobs[1].options = JOB_OPTIONS(.after = &sibling, .after_count = 1);
	INVALID(dtss_app_submit_many(app, jobs, 2, NULL), "after");
	jobs[1].options = JOB_OPTIONS(.after = &unknown, .after_count = 1);
	RETURNS(dtss_app_submit_many(app, jobs, 2, NULL), DTSS_E_NOT_FOUND, "4711");
	check_nothing_happened();
}
END_TEST

START_TEST(an_invalid_schedule_is_not_stored)
{
	app_reopen(NULL, NULL);
	INVALID(dtss_app_schedule(app, NULL, "daily", NULL, 0, NULL), "cron");
	INVALID(dtss_app_schedule(app, "61 * * * *", "daily", NULL, 0, NULL), "cron");
	INVALID(dtss_app_schedule(app, "@daily", "daily", NULL, 0, &(struct dtss_schedule_options){ 0 }), "size");
	INVALID(dtss_app_schedule(app, "@daily", "daily", NULL, 0, SCHEDULE_OPTIONS(.name = "")), "name");
	INVALID(dtss_app_schedule(app, "@daily", "daily", NULL, 0, SCHEDULE_OPTIONS(.missed = 9)), "missed");
	INVALID(dtss_app_schedule(app, "@daily", "daily", NULL, 0, SCHEDULE_OPTIONS(.overlap = 9)), "overlap");
	ck_assert_int_lt(dtss_app_schedule(app, "@daily", "daily", NULL, 0, SCHEDULE_OPTIONS(.zone = "Mars/Base")), 0);
	CONTAINS(dtss_app_error(), "zone");
	INVALID(dtss_app_unschedule(app, NULL), "name");
	check_nothing_happened();
}
END_TEST

START_TEST(queries_check_their_arguments)
{
	struct dtss_job_info *info;
	void *result;

	app_reopen(NULL, NULL);
	app_add("echo", "", NULL);
	INVALID(dtss_app_wait(app, first, -2), "timeout_ms");
	INVALID(dtss_app_wait_all(app, -2), "timeout_ms");
	INVALID(dtss_app_result(app, first, -2, &result, NULL), "timeout_ms");
	INVALID(dtss_app_result(app, first, 0, NULL, NULL), "ret_result");
	INVALID(dtss_app_get(app, first, NULL), "ret_info");
	INVALID(dtss_app_why(app, first, NULL), "ret_text");
	INVALID(dtss_app_next_event(app, NULL), "ret_event");
	INVALID(dtss_app_list(app, NULL, NULL), "ret_list");
	INVALID(dtss_app_list(app, &(struct dtss_job_filter){ 0 }, &info), "size");
	INVALID(dtss_app_list(app, JOB_FILTER(.states = 1U << DTSS_TASK_STATES), &info), "states");
	INVALID(dtss_app_list(app, JOB_FILTER(.label_value = "a"), &info), "label_name");
	TOO_BIG(dtss_app_list(app, JOB_FILTER(.limit = DTSS_APP_LIST_MAX + 1), &info), "limit");
}
END_TEST

START_TEST(an_unknown_or_impossible_id_is_named)
{
	const dtss_task_id ids[] = { unknown, { 0 }, { UINT64_MAX } }, id = ids[_i];
	const int error = _i == 0 ? DTSS_E_NOT_FOUND : DTSS_E_INVALID;
	struct dtss_job_info *info;
	char number[32], *text;
	void *result;

	(void)snprintf(number, sizeof number, " %llu", (unsigned long long)id.v);
	app_reopen(NULL, NULL);
	RETURNS(dtss_app_wait(app, id, -1), error, number);
	RETURNS(dtss_app_result(app, id, -1, &result, NULL), error, number);
	RETURNS(dtss_app_get(app, id, &info), error, number);
	RETURNS(dtss_app_why(app, id, &text), error, number);
	RETURNS(dtss_app_cancel(app, id), error, number);
	RETURNS(dtss_app_retry(app, id, NULL), error, number);
}
END_TEST

static int make_mistakes(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	INVALID(dtss_job_progress(job, 3, 2, NULL), "total");

	INVALID(dtss_job_recall(job, NULL, NULL, NULL), "step");
	INVALID(dtss_job_record(job, NULL, NULL, 0), "step");
	INVALID(dtss_job_record(job, "", NULL, 0), "step");
	INVALID(dtss_job_record(job, text_of_length(DTSS_NAME_LEN_MAX + 1), NULL, 0), "step");
	INVALID(dtss_job_record(job, "step", NULL, 1), "value");
	TOO_BIG(dtss_job_record(job, "step", big, DTSS_JOB_STEP_LEN_MAX + 1), "value");
	SUCCEEDS(dtss_job_recall(job, "step", NULL, NULL));
	SUCCEEDS(dtss_job_record(job, "step", NULL, 0));
	RETURNS(dtss_job_record(job, "step", NULL, 0), DTSS_E_STATE, "step");
	return app_echo(job, NULL);
}

START_TEST(a_handler_can_go_on_after_invalid_calls)
{
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "mistakes", make_mistakes, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(app_add("mistakes", "done", NULL), "done");
}
END_TEST

static int fail_elsewhere(struct app_call *call)
{
	(void)call;
	ck_assert_str_eq(dtss_app_error(), "");
	return dtss_app_start(app, -1);
}

START_TEST(an_error_belongs_to_its_thread_until_another_call_fails)
{
	struct app_call call = { .run = fail_elsewhere };
	const char *error;

	app_reopen(NULL, NULL);
	INVALID(dtss_app_get(app, first, NULL), "ret_info");
	error = dtss_app_error();
	app_call_start(&call);
	ck_assert_int_eq(app_call_join(&call), DTSS_E_INVALID);
	CONTAINS(call.error, "threads");
	ck_assert_uint_eq(app_info(app_add("echo", "", NULL))->attempts, 0);
	app_close_now();
	CONTAINS(error, "ret_info");
	CONTAINS(dtss_app_error(), "ret_info");
}
END_TEST

START_TEST(a_long_error_is_cut_to_its_limit)
{
	ck_assert_int_lt(dtss_app_open(&app, text_of_length(10000), NULL), 0);
	ck_assert_uint_lt(strlen(dtss_app_error()), DTSS_APP_ERROR_MAX);
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, every_function_rejects_a_null_app);
	tcase_add_test(tcase, every_function_survives_a_null_job);
	tcase_add_test(tcase, handlers_and_threads_are_checked);
	tcase_add_test(tcase, an_invalid_job_is_not_submitted);
	tcase_add_test(tcase, a_field_cannot_be_set_twice);
	tcase_add_test(tcase, a_batch_is_checked_as_a_whole);
	tcase_add_test(tcase, an_invalid_schedule_is_not_stored);
	tcase_add_test(tcase, queries_check_their_arguments);
	tcase_add_loop_test(tcase, an_unknown_or_impossible_id_is_named, 0, 3);
	tcase_add_test(tcase, a_handler_can_go_on_after_invalid_calls);
	tcase_add_test(tcase, an_error_belongs_to_its_thread_until_another_call_fails);
	tcase_add_test(tcase, a_long_error_is_cut_to_its_limit);
}

Suite *suite_unit_app_arguments(void)
{
	return app_suite("unit/app_arguments", add_tests);
}
