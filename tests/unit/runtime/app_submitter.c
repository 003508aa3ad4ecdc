/* SPDX-License-Identifier: MIT */
/* The submissions of handlers whose jobs were cancelled, and of unique jobs. */
#include "support/app/app_kit.h"

Suite *suite_unit_app_submitter(void);

static atomic_int returned;

static int submit_after_cancel(struct dtss_job *job, void *ctx)
{
	const struct dtss_job_request mixed[] = { { "child", NULL, 0, JOB_OPTIONS(.detach = 1) },
						  { "child", NULL, 0, NULL } };

	(void)ctx;
	SUCCEEDS(dtss_app_cancel(app, dtss_job_id(job)));
	RETURNS(dtss_app_submit(app, "child", NULL, 0, NULL, NULL), DTSS_E_FENCED, "detach");
	INVALID(dtss_app_submit_many(app, mixed, 2, NULL), "options.detach");
	SUCCEEDS(dtss_app_submit_async(app, "child", NULL, 0, NULL, NULL));
	SUCCEEDS(dtss_app_submit(app, "cleanup", NULL, 0, JOB_OPTIONS(.detach = 1), NULL));
	app_increment(&returned);
	return 0;
}

static int submit_itself(struct dtss_job *job, void *ctx)
{
	(void)job;
	RETURNS(dtss_app_submit(app, "job", NULL, 0, ctx, NULL), DTSS_E_STATE, "dtss_job_snooze()");
	app_increment(&returned);
	return 0;
}

static void run(int (*handler)(struct dtss_job *, void *), struct dtss_job_options *options)
{
	returned = 0;
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "job", handler, options));
	SUCCEEDS(dtss_app_start(app, 1));
	app_add("job", "", options);
	app_await(&returned, 1);
}

START_TEST(a_cancelled_handler_submits_only_its_cleanup)
{
	struct dtss_app_event event;

	run(submit_after_cancel, NULL);
	EVENTUALLY(dtss_app_next_event(app, &event) == 1);
	ck_assert_int_eq(event.error, DTSS_E_FENCED);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "child")), 0);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "cleanup")), 1);
}
END_TEST

START_TEST(a_unique_job_cannot_submit_itself)
{
	run(submit_itself, JOB_OPTIONS(.key = "k", .unique = 1));
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "job")), 1);
}
END_TEST

START_TEST(a_unique_call_for_now_does_not_wait_for_a_later_job)
{
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "job", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_add("job", "later", JOB_OPTIONS(.key = "k", .unique = 1, .delay_ms = APP_HOUR_MS));
	app_result_is(app_add("job", "now", JOB_OPTIONS(.key = "k", .unique = 1)), "now");
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, a_cancelled_handler_submits_only_its_cleanup);
	tcase_add_test(tcase, a_unique_job_cannot_submit_itself);
	tcase_add_test(tcase, a_unique_call_for_now_does_not_wait_for_a_later_job);
}

Suite *suite_unit_app_submitter(void)
{
	return app_suite("unit/app_submitter", add_tests);
}
