/* SPDX-License-Identifier: MIT */
/* Submitting, inspecting and controlling jobs. */
#include <stdio.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_jobs(void);

static atomic_int runs, broken;

static int fail_while_broken(struct dtss_job *job, void *ctx)
{
	return broken ? dtss_job_fail(job, "the printer is on fire") : app_echo(job, ctx);
}

static void open_with_handlers(void)
{
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, &runs));
	SUCCEEDS(dtss_app_handle(app, "print", fail_while_broken, NULL));
	broken = 1;
}

static void check_why(dtss_task_id id, const char *part)
{
	char *text;

	SUCCEEDS(dtss_app_why(app, id, &text));
	CONTAINS(text, part);
	free(text);
}

START_TEST(a_job_has_the_documented_defaults)
{
	const int64_t before_ns = dtss_now().wall_ns;
	const struct dtss_job_info *info;
	dtss_task_id id;

	open_with_handlers();
	SUCCEEDS(dtss_app_submit(app, "echo", NULL, 0, NULL, &id));
	info = app_info(id);
	ck_assert(info->id.v == id.v && info->next == NULL && info->state == DTSS_TASK_READY);
	ck_assert_str_eq(info->name, "echo");
	ck_assert_str_eq(info->queue, "default");
	ck_assert_str_eq(info->payload, "");
	ck_assert_str_eq(info->error, "");
	ck_assert_str_eq(info->progress.message, "");
	ck_assert(info->payload_len == 0 && info->attempts == 0 && info->retried_by.v == 0);
	ck_assert(info->created_ns >= before_ns && info->started_ns == 0 && info->finished_ns == 0);
	ck_assert(info->progress.done == 0 && info->progress.total == 0 && info->spec->retry.attempts_max <= 1);
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(id, "");
	info = app_info(id);
	ck_assert(info->state == DTSS_TASK_SUCCEEDED && info->attempts == 1);
	ck_assert(info->created_ns <= info->started_ns && info->started_ns <= info->finished_ns);
	ck_assert_str_eq(info->error, "");
}
END_TEST

START_TEST(a_snapshot_has_every_option_and_outlives_the_app)
{
	const struct dtss_pair label = { "customer", "42" };
	struct dtss_job_info *info;
	dtss_task_id before, id;

	open_with_handlers();
	before = app_add("echo", "", NULL);
	SUCCEEDS(dtss_app_submit(app, "mail", "a\0b", 3,
				 JOB_OPTIONS(.queue = "out", .key = "once", .priority = -7, .retries = 999,
					     .backoff_ms = 11, .backoff_max_ms = 22, .timeout_ms = 33, .after = &before,
					     .after_count = 1,
					     .spec = JOB_SPEC(.labels = &label, .label_count = 1, .retry.lost_max = 9)),
				 &id));
	SUCCEEDS(dtss_app_get(app, id, &info));
	app_close_now();
	ck_assert(info->state == DTSS_TASK_BLOCKED && info->payload_len == 3);
	ck_assert_mem_eq(info->payload, "a\0b", 4);
	ck_assert_str_eq(info->queue, "out");
	ck_assert_str_eq(info->spec->key, "once");
	ck_assert(info->spec->priority == -7 && info->spec->timeout_ms == 33);
	ck_assert(info->spec->retry.attempts_max == 1000 && info->spec->retry.lost_max == 9);
	ck_assert(info->spec->retry.backoff_ms_min == 11 && info->spec->retry.backoff_ms_max == 22);
	ck_assert(info->spec->after_count == 1 && info->spec->after[0].task.v == before.v);
	ck_assert_uint_eq(info->spec->label_count, 1);
	ck_assert_str_eq(info->spec->labels[0].value, "42");
	dtss_job_info_free(info);
}
END_TEST

/* The other bound has a default, which must not make a valid value invalid. */
START_TEST(one_backoff_bound_is_enough)
{
	open_with_handlers();
	app_add("echo", "", JOB_OPTIONS(.retries = 1, .backoff_ms = APP_HOUR_MS));
	app_add("echo", "", JOB_OPTIONS(.retries = 1, .backoff_max_ms = 10));
}
END_TEST

START_TEST(a_key_makes_a_submission_idempotent)
{
	dtss_task_id id, again = { 0 };

	open_with_handlers();
	id = app_add("echo", "same", JOB_OPTIONS(.key = "order-1"));
	RETURNS(dtss_app_submit(app, "echo", "same", 4, JOB_OPTIONS(.key = "order-1"), &again), 1, "");
	ck_assert_uint_eq(again.v, id.v);
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(id, "same");
	RETURNS(dtss_app_submit(app, "echo", "same", 4, JOB_OPTIONS(.key = "order-1"), NULL), 1, "");
	RETURNS(dtss_app_submit(app, "echo", "other", 5, JOB_OPTIONS(.key = "order-1"), NULL), DTSS_E_CONFLICT, "key");
	CONTAINS(dtss_app_error(), "(the payload differs)");
	RETURNS(dtss_app_submit(app, "print", "same", 4, JOB_OPTIONS(.key = "order-1"), NULL), DTSS_E_CONFLICT,
		"(the name differs)");
	ck_assert_int_eq(app_count(NULL), 1);
	ck_assert_int_eq(runs, 1);
}
END_TEST

static int append_payload(struct dtss_job *job, void *order)
{
	((char *)order)[runs++] = *(const char *)dtss_job_payload(job, NULL);
	return 0;
}

START_TEST(a_higher_priority_starts_first)
{
	static char order[5];

	app_reopen(NULL, NULL);
	app_add("append", "d", JOB_OPTIONS(.priority = -1));
	app_add("append", "b", NULL);
	app_add("append", "a", JOB_OPTIONS(.priority = 5));
	app_add("append", "c", NULL);
	SUCCEEDS(dtss_app_handle(app, "append", append_payload, order));
	SUCCEEDS(dtss_app_start(app, 1));
	SUCCEEDS(dtss_app_wait_all(app, -1));
	ck_assert_int_eq(runs, 4);
	ck_assert_str_eq(order, "abcd");
}
END_TEST

START_TEST(a_delay_holds_a_job_back_and_waits_time_out)
{
	dtss_task_id late, soon;
	void *result = NULL;
	uint64_t before_ns;

	open_with_handlers();
	SUCCEEDS(dtss_app_wait_all(app, 0));
	SUCCEEDS(dtss_app_start(app, 1));
	late = app_add("echo", "", JOB_OPTIONS(.delay_ms = APP_HOUR_MS));
	soon = app_add("echo", "", JOB_OPTIONS(.delay_ms = 50));
	SUCCEEDS(dtss_app_wait(app, soon, -1));
	SUCCEEDS(dtss_app_wait(app, soon, 0));
	ck_assert_int_ge(app_lifetime_ms(soon), 49);
	RETURNS(dtss_app_wait(app, late, 0), DTSS_E_AGAIN, "job 1");
	before_ns = dtss_now().mono_ns;
	RETURNS(dtss_app_wait(app, late, 20), DTSS_E_AGAIN, "job 1");
	RETURNS(dtss_app_result(app, late, 20, &result, NULL), DTSS_E_AGAIN, "job 1");
	RETURNS(dtss_app_wait_all(app, 20), DTSS_E_AGAIN, "job 1");
	ck_assert_uint_ge(dtss_now().mono_ns - before_ns, 57000000);
	ck_assert_ptr_null(result);
	ck_assert_uint_eq(app_info(late)->state, DTSS_TASK_DELAYED);
	SUCCEEDS(dtss_app_cancel(app, late));
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
}
END_TEST

START_TEST(a_batch_runs_in_the_order_of_its_dependencies)
{
	const dtss_task_id second = { DTSS_TASK_SIBLING + 1 }, third = { DTSS_TASK_SIBLING + 2 };
	const struct dtss_job_request jobs[] = { { "append", "c", 1, JOB_OPTIONS(.after = &second, .after_count = 1) },
						 { "append", "b", 1, JOB_OPTIONS(.after = &third, .after_count = 1) },
						 { "append", "a", 1, NULL } };
	static char order[4];
	dtss_task_id ids[3];

	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "append", append_payload, order));
	SUCCEEDS(dtss_app_start(app, 3));
	SUCCEEDS(dtss_app_submit_many(app, jobs, 3, ids));
	SUCCEEDS(dtss_app_wait(app, ids[0], APP_WAIT_MS));
	ck_assert_int_eq(runs, 3);
	ck_assert_str_eq(order, "abc");
	ck_assert_uint_eq(app_info(ids[1])->spec->after[0].task.v, ids[2].v);
}
END_TEST

START_TEST(the_largest_batch_fills_the_longest_list)
{
	static struct dtss_job_request jobs[DTSS_SUBMIT_MANY_MAX];
	struct dtss_job_info *list;
	uint64_t wanted = DTSS_SUBMIT_MANY_MAX + 1;

	app_reopen(NULL, NULL);
	app_add("oldest", "", NULL);
	for (size_t i = 0; i < DTSS_SUBMIT_MANY_MAX; i++)
		jobs[i].name = "echo";
	SUCCEEDS(dtss_app_submit_many(app, jobs, DTSS_SUBMIT_MANY_MAX, NULL));
	ck_assert_int_eq(app_count(NULL), 100);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "oldest")), 1); /* It lies beyond the scheduler's first page. */
	RETURNS(dtss_app_list(app, JOB_FILTER(.limit = DTSS_APP_LIST_MAX), &list), DTSS_APP_LIST_MAX, "");
	for (const struct dtss_job_info *info = list; info != NULL; info = info->next)
		ck_assert_uint_eq(info->id.v, wanted--);
	ck_assert_uint_eq(wanted, 1);
	dtss_job_info_free(list);
}
END_TEST

static void check_list(const struct dtss_job_filter *filter, const char *wanted)
{
	struct dtss_job_info unset, *list = &unset;
	char payloads[8] = "";
	size_t len = 0;

	RETURNS(dtss_app_list(app, filter, &list), (int)strlen(wanted), "");
	for (const struct dtss_job_info *info = list; info != NULL; info = info->next)
		payloads[len++] = *(const char *)info->payload;
	ck_assert_str_eq(payloads, wanted);
	dtss_job_info_free(list);
}

START_TEST(a_list_is_filtered_and_paged_newest_first)
{
	const struct dtss_pair red = { "color", "red" }, blue = { "color", "blue" };
	dtss_task_id c;

	app_reopen(_i == 0 ? NULL : "jobs.db", NULL);
	check_list(NULL, "");
	app_add("mail", "a", JOB_OPTIONS(.queue = "out"));
	SUCCEEDS(dtss_app_cancel(app, app_add("mail", "b",
					      JOB_OPTIONS(.spec = JOB_SPEC(.labels = &red, .label_count = 1)))));
	c = app_add("print", "c", JOB_OPTIONS(.spec = JOB_SPEC(.labels = &blue, .label_count = 1)));
	app_add("print", "d", JOB_OPTIONS(.queue = "out", .delay_ms = APP_HOUR_MS));
	check_list(NULL, "dcba");
	check_list(JOB_FILTER(.name = "mail"), "ba");
	check_list(JOB_FILTER(.name = "nothing"), "");
	check_list(JOB_FILTER(.queue = "out"), "da");
	check_list(JOB_FILTER(.queue = "out", .name = "print"), "d");
	check_list(JOB_FILTER(.states = 1 << DTSS_TASK_CANCELLED | 1 << DTSS_TASK_DELAYED), "db");
	check_list(JOB_FILTER(.label_name = "color"), "cb");
	check_list(JOB_FILTER(.label_name = "color", .label_value = "red"), "b");
	check_list(JOB_FILTER(.limit = 2), "dc");
	check_list(JOB_FILTER(.limit = 2, .before = c), "ba");
}
END_TEST

START_TEST(a_failure_skips_dependents_and_a_retry_runs_them_again)
{
	dtss_task_id print, next, again;
	void *result = NULL;

	open_with_handlers();
	print = app_add("print", "page", NULL);
	next = app_add("echo", "next", JOB_OPTIONS(.after = &print, .after_count = 1));
	check_why(next, " 1");
	RETURNS(dtss_app_retry(app, print, NULL), DTSS_E_STATE, "job 1 has not finished");
	SUCCEEDS(dtss_app_start(app, 1));
	RETURNS(dtss_app_wait(app, next, APP_WAIT_MS), DTSS_E_FAILED, "skipped");
	RETURNS(dtss_app_result(app, print, APP_WAIT_MS, &result, NULL), DTSS_E_FAILED, "the printer is on fire");
	ck_assert_ptr_null(result);
	ck_assert_str_eq(app_info(print)->error, "the printer is on fire");
	check_why(print, "failed");
	ck_assert_int_eq(runs, 0);
	broken = 0;
	SUCCEEDS(dtss_app_retry(app, print, &again));
	app_result_is(again, "page");
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	ck_assert_int_eq(runs, 1);
	ck_assert_uint_eq(app_info(print)->state, DTSS_TASK_FAILED);
	ck_assert_uint_eq(app_info(print)->retried_by.v, again.v);
	ck_assert_uint_ne(app_info(next)->retried_by.v, 0);
	app_result_is(next, "next"); /* A wait follows the retry. */
}
END_TEST

START_TEST(each_retry_of_the_original_runs_the_job_again)
{
	dtss_task_id print, again;

	open_with_handlers();
	SUCCEEDS(dtss_app_start(app, 1));
	print = app_add("print", "page", NULL);
	for (uint64_t next = 2; next <= 4; next++) {
		RETURNS(dtss_app_wait(app, print, APP_WAIT_MS), DTSS_E_FAILED, "on fire");
		broken = next < 4;
		SUCCEEDS(dtss_app_retry(app, print, &again));
		ck_assert_uint_eq(again.v, next);
	}
	app_result_is(print, "page");
}
END_TEST

START_TEST(the_id_of_a_succeeded_job_stands_for_its_retry)
{
	dtss_task_id id, again;
	void *result;

	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	id = app_add("echo", "old", NULL);
	app_result_is(id, "old");
	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_retry(app, id, &again));
	RETURNS(dtss_app_wait(app, id, 0), DTSS_E_AGAIN, "job 2");
	RETURNS(dtss_app_result(app, id, 0, &result, NULL), DTSS_E_AGAIN, "job 2");
	RETURNS(dtss_app_retry(app, id, NULL), DTSS_E_STATE, "job 2 has not finished");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_TASK_UNFINISHED);
	SUCCEEDS(dtss_app_cancel(app, id));
	ck_assert_uint_eq(app_info(again)->state, DTSS_TASK_CANCELLED);
	check_why(id, "job 2 (echo) was cancelled");
	RETURNS(dtss_app_cancel(app, id), DTSS_E_STATE, "job 2 has already finished");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_TASK_FINISHED);
}
END_TEST

START_TEST(a_cancelled_job_never_starts)
{
	dtss_task_id cancelled, finished;

	open_with_handlers();
	cancelled = app_add("echo", "", NULL);
	SUCCEEDS(dtss_app_cancel(app, cancelled));
	SUCCEEDS(dtss_app_start(app, 1));
	finished = app_add("echo", "", NULL);
	SUCCEEDS(dtss_app_wait(app, finished, APP_WAIT_MS));
	RETURNS(dtss_app_wait(app, cancelled, 0), DTSS_E_FAILED, "cancelled");
	ck_assert_int_eq(runs, 1);
	RETURNS(dtss_app_cancel(app, finished), DTSS_E_STATE, "job 2");
	SUCCEEDS(dtss_app_retry(app, cancelled, NULL));
	app_await(&runs, 2);
}
END_TEST

static int submit_and_check(struct app_call *call)
{
	for (int i = 0; i < 50; i++) {
		char payload[32];

		(void)snprintf(payload, sizeof payload, "%d of thread %d", i, call->tid);
		app_result_is(app_add("echo", payload, NULL), payload);
		ck_assert_int_eq(app_count(JOB_FILTER(.limit = 1)), 1);
	}
	return 0;
}

START_TEST(many_threads_get_their_own_results)
{
	static struct app_call calls[8];

	open_with_handlers();
	SUCCEEDS(dtss_app_start(app, 4));
	for (int i = 0; i < 8; i++) {
		calls[i].run = submit_and_check;
		app_call_start(&calls[i]);
	}
	for (int i = 0; i < 8; i++)
		SUCCEEDS(app_call_join(&calls[i]));
	ck_assert_int_eq(runs, 400);
}
END_TEST

static int wait_for_job(struct app_call *call)
{
	return dtss_app_wait(app, call->id, APP_WAIT_MS);
}

START_TEST(a_wait_that_times_out_does_not_disturb_others_for_the_same_job)
{
	static struct app_call calls[3];
	dtss_task_id id;

	open_with_handlers();
	id = app_add("echo", "", NULL);
	for (int i = 0; i < 3; i++) {
		calls[i] = (struct app_call){ .run = wait_for_job, .id = id };
		app_call_start(&calls[i]);
		EVENTUALLY(app_thread_sleeps(calls[i].tid));
	}
	RETURNS(dtss_app_wait(app, id, 10), DTSS_E_AGAIN, "");
	SUCCEEDS(dtss_app_start(app, 1));
	for (int i = 0; i < 3; i++)
		SUCCEEDS(app_call_join(&calls[i]));
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, a_job_has_the_documented_defaults);
	tcase_add_test(tcase, a_snapshot_has_every_option_and_outlives_the_app);
	tcase_add_test(tcase, one_backoff_bound_is_enough);
	tcase_add_test(tcase, a_key_makes_a_submission_idempotent);
	tcase_add_test(tcase, a_higher_priority_starts_first);
	tcase_add_test(tcase, a_delay_holds_a_job_back_and_waits_time_out);
	tcase_add_test(tcase, a_batch_runs_in_the_order_of_its_dependencies);
	tcase_add_test(tcase, the_largest_batch_fills_the_longest_list);
	tcase_add_loop_test(tcase, a_list_is_filtered_and_paged_newest_first, 0, 2);
	tcase_add_test(tcase, a_failure_skips_dependents_and_a_retry_runs_them_again);
	tcase_add_test(tcase, a_cancelled_job_never_starts);
	tcase_add_test(tcase, each_retry_of_the_original_runs_the_job_again);
	tcase_add_test(tcase, the_id_of_a_succeeded_job_stands_for_its_retry);
	tcase_add_test(tcase, many_threads_get_their_own_results);
	tcase_add_test(tcase, a_wait_that_times_out_does_not_disturb_others_for_the_same_job);
}

Suite *suite_unit_app_jobs(void)
{
	return app_suite("unit/app_jobs", add_tests);
}
