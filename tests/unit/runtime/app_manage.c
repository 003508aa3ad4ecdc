/* SPDX-License-Identifier: MIT */
/* Removing jobs, queues, the list of schedules, and the results of dependencies. */
#include <stdio.h>
#include "support/app/app_kit.h"
#include "support/app/closing.h"

Suite *suite_unit_app_manage(void);

static atomic_int entered;

/* Joins the results of its dependencies. With a payload, it first waits until the app is closing. */
static int join(struct dtss_job *job, void *ctx)
{
	char text[256] = "";
	size_t len, used = 0;
	void *result;
	int rc;

	(void)ctx;
	app_increment(&entered);
	if (*(const char *)dtss_job_payload(job, NULL) != '\0')
		EVENTUALLY(app_job_is_closing(job));
	INVALID(dtss_job_input(job, 0, NULL, NULL), "ret_result");
	for (size_t i = 0; (rc = dtss_job_input(job, i, &result, &len)) == 1; i++) {
		used += (size_t)snprintf(text + used, sizeof text - used, "%s:%zu,", (char *)result, len);
		free(result);
	}
	return rc < 0 ? rc : dtss_job_set_result(job, text, used);
}

static int report_id(struct dtss_job *job, void *ctx)
{
	const char digit = (char)('0' + dtss_job_id(job).v);

	return ctx != NULL ? 0 : dtss_job_set_result(job, &digit, 1);
}

static void start(void)
{
	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_handle(app, "join", join, NULL));
	SUCCEEDS(dtss_app_handle(app, "id", report_id, NULL));
	SUCCEEDS(dtss_app_handle(app, "silent", report_id, &entered));
	SUCCEEDS(dtss_app_start(app, 2));
}

static struct dtss_job_counts counts_of(const char *queue)
{
	struct dtss_job_counts counts;

	SUCCEEDS(dtss_app_counts(app, queue, &counts));
	return counts;
}

START_TEST(only_a_finished_job_that_nobody_needs_is_removed)
{
	dtss_task_id first, second;

	start();
	app_result_is(first = app_add("echo", "a", NULL), "a");
	second = app_add("join", "", JOB_OPTIONS(.after = &first, .after_count = 1, .delay_ms = APP_HOUR_MS));
	RETURNS(dtss_app_remove(app, second), DTSS_E_STATE, "job 2 has not finished");
	RETURNS(dtss_app_remove(app, first), DTSS_E_CONFLICT, "job 1: task 2 (delayed) needs task 1");
	SUCCEEDS(dtss_app_cancel(app, second));
	SUCCEEDS(dtss_app_remove(app, second));
	SUCCEEDS(dtss_app_remove(app, first));
	RETURNS(dtss_app_remove(app, first), DTSS_E_NOT_FOUND, "does not exist");
	INVALID(dtss_app_remove(app, (dtss_task_id){ 0 }), "id is 0");
	ck_assert_int_eq(app_count(NULL), 0);
}
END_TEST

START_TEST(a_paused_queue_keeps_its_jobs_across_a_restart)
{
	struct dtss_job_counts counts;
	dtss_task_id id;

	start();
	SUCCEEDS(dtss_app_pause(app, "mail"));
	id = app_add("echo", "a", JOB_OPTIONS(.queue = "mail"));
	start();
	app_result_is(app_add("echo", "b", NULL), "b");
	counts = counts_of("mail");
	ck_assert(counts.paused && counts.waiting == 1 && counts.running == 0 && counts.by_state[DTSS_TASK_READY] == 1);
	SUCCEEDS(dtss_app_resume(app, "mail"));
	app_result_is(id, "a");
	counts = counts_of("mail");
	ck_assert(!counts.paused && counts.waiting == 0 && counts.by_state[0] == 1 &&
		  counts.by_state[DTSS_TASK_SUCCEEDED] == 1);
	ck_assert_uint_eq(counts_of("unused").by_state[0], 0);
	INVALID(dtss_app_pause(app, NULL), "queue");
	INVALID(dtss_app_counts(app, "mail", NULL), "ret_counts");
}
END_TEST

START_TEST(schedules_are_listed_by_name)
{
	const int count = app_place == APP_MEMORY ? DTSS_LIST_MAX + 1 : 2;
	struct dtss_schedule_info *list;
	char name[16];
	int i;

	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_schedules(app, &list));
	ck_assert_ptr_null(list);
	for (i = count; i-- > 0;) {
		(void)snprintf(name, sizeof name, "s%05d", i);
		SUCCEEDS(dtss_app_schedule(app, "0 0 29 2 *", "echo", NULL, 0, SCHEDULE_OPTIONS(.name = name)));
	}
	RETURNS(dtss_app_schedules(app, &list), count, "");
	for (const struct dtss_schedule_info *at = list; at != NULL; at = at->next)
		ck_assert_int_eq(strtol(at->name + 1, NULL, 10), ++i);
	ck_assert_int_eq(i, count - 1);
	ck_assert_str_eq(list->cron, "0 0 29 2 *");
	ck_assert_str_eq(list->zone, "UTC");
	ck_assert_str_eq(list->job, "echo");
	ck_assert(list->next_ns > dtss_now().wall_ns && list->runs == 0 && !list->paused);
	dtss_app_schedules_free(list);
}
END_TEST

START_TEST(a_handler_reads_its_inputs_in_order_even_while_closing)
{
	dtss_task_id after[3], id;

	start();
	after[2] = app_add("echo", "abc", NULL);
	after[0] = app_add("id", "", NULL);
	after[1] = app_add("silent", "", NULL);
	app_result_is(app_add("join", "", JOB_OPTIONS(.after = after, .after_count = 3)), "2:1,:0,abc:3,");
	SUCCEEDS(dtss_app_retry(app, after[0], NULL));
	app_result_is(after[0], "5");
	id = app_add("join", "late", JOB_OPTIONS(.after = after, .after_count = 3));
	app_await(&entered, 2);
	app_reopen("jobs.db", NULL);
	app_result_is(id, "5:1,:0,abc:3,");
}
END_TEST

START_TEST(an_unsuccessful_dependency_has_no_result)
{
	static const uint8_t when = DTSS_AFTER_ANY;
	dtss_task_id id;

	start();
	SUCCEEDS(dtss_app_cancel(app, id = app_add("echo", "", JOB_OPTIONS(.delay_ms = APP_HOUR_MS))));
	id = app_add("join", "", JOB_OPTIONS(.after = &id, .after_count = 1, .spec = JOB_SPEC(.after_when = &when)));
	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED,
		"job 1 has no result, because its state is cancelled");
}
END_TEST

START_TEST(the_limit_on_lost_attempts_is_an_option)
{
	app_reopen(NULL, NULL);
	ck_assert_uint_eq(app_info(app_add("echo", "", JOB_OPTIONS(.lost_max = 1000)))->spec->retry.lost_max, 1000);
	TOO_BIG(dtss_app_submit(app, "echo", "", 0, JOB_OPTIONS(.lost_max = 1001), NULL), "options.lost_max is 1001");
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, only_a_finished_job_that_nobody_needs_is_removed);
	tcase_add_test(tcase, a_paused_queue_keeps_its_jobs_across_a_restart);
	tcase_add_test(tcase, schedules_are_listed_by_name);
	tcase_add_test(tcase, a_handler_reads_its_inputs_in_order_even_while_closing);
	tcase_add_test(tcase, an_unsuccessful_dependency_has_no_result);
	tcase_add_test(tcase, the_limit_on_lost_attempts_is_an_option);
}

Suite *suite_unit_app_manage(void)
{
	return app_suite("unit/app_manage", add_tests);
}
