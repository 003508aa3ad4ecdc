/* SPDX-License-Identifier: MIT */
/* The submissions of handlers whose jobs are cancelled, and of unique jobs. */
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

static int submit_leaf(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return dtss_app_submit(app, "leaf", dtss_job_name(job), 1, JOB_OPTIONS(.delay_ms = APP_HOUR_MS), NULL);
}

static void *step_in_thread(void *job)
{
	SUCCEEDS(dtss_job_step(job, "in a thread", submit_leaf, NULL, NULL, NULL, NULL));
	return NULL;
}

/* Starts four attached leaves, each in another way, and a detached one. */
static int grow_tree(struct dtss_job *job, void *ctx)
{
	dtss_task_id branch;
	pthread_t thread;
	int rc;

	SUCCEEDS(submit_leaf(job, ctx));
	SUCCEEDS(dtss_job_step(job, "in a step", submit_leaf, NULL, NULL, NULL, NULL));
	ck_assert(pthread_create(&thread, NULL, step_in_thread, job) == 0 && pthread_join(thread, NULL) == 0);
	SUCCEEDS(dtss_app_submit(app, "audit", NULL, 0, JOB_OPTIONS(.delay_ms = APP_HOUR_MS, .detach = 1), NULL));
	SUCCEEDS(dtss_app_submit(app, "branch", NULL, 0, NULL, &branch));
	rc = dtss_app_wait(app, branch, -1);
	return rc < 0 ? rc : dtss_job_receive(job, "finish", -1, NULL, NULL);
}

START_TEST(cancelling_a_durable_job_cancels_its_tree)
{
	const uint32_t cancelled = 1U << DTSS_TASK_CANCELLED;
	struct dtss_job_info *leaves;
	dtss_task_id root, plain;

	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle_durable(app, "root", grow_tree, NULL));
	SUCCEEDS(dtss_app_handle(app, "branch", submit_leaf, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	plain = app_add("branch", "", NULL);
	root = app_add("root", "", NULL);
	EVENTUALLY(dtss_job_info_reason(app_info(root)) == DTSS_REASON_AWAITING_MESSAGE);
	RETURNS(dtss_app_cancel(app, plain), DTSS_E_STATE, "already finished");
	if (_i == 1) {
		SUCCEEDS(dtss_app_send(app, root, "finish", "", 0, NULL));
		SUCCEEDS(dtss_app_wait(app, root, APP_WAIT_MS));
	}
	SUCCEEDS(dtss_app_cancel(app, root));
	EVENTUALLY(app_count(JOB_FILTER(.name = "leaf", .states = cancelled)) == 4);
	ck_assert_int_eq(dtss_app_list(app, JOB_FILTER(.name = "leaf", .states = cancelled), &leaves), 4);
	for (const struct dtss_job_info *leaf = leaves; leaf != NULL; leaf = leaf->next)
		ck_assert_uint_eq(dtss_job_info_reason(leaf), DTSS_REASON_PARENT_CANCELLED);
	dtss_job_info_free(leaves);
	ck_assert_int_eq(app_count(JOB_FILTER(.states = 1U << DTSS_TASK_DELAYED)), 2);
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
	tcase_add_loop_test(tcase, cancelling_a_durable_job_cancels_its_tree, 0, 2);
	tcase_add_test(tcase, a_unique_job_cannot_submit_itself);
	tcase_add_test(tcase, a_unique_call_for_now_does_not_wait_for_a_later_job);
}

Suite *suite_unit_app_submitter(void)
{
	return app_suite("unit/app_submitter", add_tests);
}
