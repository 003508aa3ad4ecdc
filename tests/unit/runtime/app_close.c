/* SPDX-License-Identifier: MIT */
/* Closing an app that has work, running handlers or blocked callers. */
#include <sys/wait.h>
#include <unistd.h>
#include "support/app/app_kit.h"
#include "support/app/closing.h"

Suite *suite_unit_app_close(void);

static struct app_gate gate;
static atomic_int runs;

static void start(const char *name, int (*handler)(struct dtss_job *, void *), void *ctx)
{
	SUCCEEDS(dtss_app_handle(app, name, handler, ctx));
	SUCCEEDS(dtss_app_start(app, 1));
}

/* The handlers see the stop late in grace_ms, and may then take as long as they need. */
static void interrupt_and_reopen(int grace_ms)
{
	const int rc = dtss_app_close(app, grace_ms);

	if (rc != DTSS_E_BUSY) {
		SUCCEEDS(rc);
		app = NULL;
	}
	app_reopen("jobs.db", NULL);
}

static int finish_while_closing(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	EVENTUALLY(app_job_is_closing(job));
	ck_assert_int_eq(dtss_job_stopping(job), 0);
	SUCCEEDS(dtss_job_record(job, "cleanup", NULL, 0));
	SUCCEEDS(dtss_app_submit(dtss_job_app(job), "follow-up", NULL, 0, NULL, NULL));
	return app_echo(job, NULL);
}

/* The payload is the return value. */
static int work_until_closing(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	EVENTUALLY(dtss_job_stopping(job) != 0);
	ck_assert_int_eq(dtss_job_stopping(job), DTSS_JOB_CLOSING);
	SUCCEEDS(dtss_job_record(job, "cleanup", NULL, 0));
	SUCCEEDS(dtss_app_submit(dtss_job_app(job), "follow-up", NULL, 0, NULL, NULL));
	SUCCEEDS(app_echo(job, NULL));
	return *(const char *)dtss_job_payload(job, NULL) - '0';
}

START_TEST(a_running_handler_finishes_and_unstarted_jobs_stay)
{
	dtss_task_id running;

	app_reopen("jobs.db", NULL);
	running = app_add("job", "0", NULL);
	for (int i = 0; i < 20; i++)
		app_add("job", "0", NULL);
	start("job", finish_while_closing, &runs);
	app_await(&runs, 1);
	SUCCEEDS(dtss_app_close(app, _i == 0 ? APP_WAIT_MS : -1));
	app = NULL;
	ck_assert_int_eq(runs, 1);
	app_reopen("jobs.db", NULL);
	app_result_is(running, "0");
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "follow-up")), 1);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "job", .states = 1 << DTSS_TASK_READY | 1 << DTSS_TASK_DELAYED)),
			 20);
	start("job", app_echo, &runs);
	app_await(&runs, 21);
}
END_TEST

START_TEST(an_attempt_that_stops_for_the_close_does_not_count)
{
	const char *status = _i == 0 ? "0" : "1";
	dtss_task_id id;

	app_reopen("jobs.db", NULL);
	id = app_add("job", status, JOB_OPTIONS(.spec = JOB_SPEC(.retry.lost_max = 1)));
	start("job", work_until_closing, &runs);
	app_await(&runs, 1);
	interrupt_and_reopen(100);
	ck_assert(!dtss_task_state_terminal(app_info(id)->state));
	CONTAINS(app_info(id)->error, "interrupted by a shutdown");
	start("job", app_echo, NULL);
	app_result_is(id, status);
}
END_TEST

static int check_first_attempt(struct dtss_job *job, void *ctx)
{
	ck_assert_uint_eq(dtss_job_attempt(job), 1);
	RETURNS(dtss_job_recall(job, "begun", NULL, NULL), 1, "");
	return app_echo(job, ctx);
}

static int begin_and_stop(struct dtss_job *job, void *ctx)
{
	if (dtss_job_recall(job, "begun", NULL, NULL) == 0)
		SUCCEEDS(dtss_job_record(job, "begun", NULL, 0));
	app_increment(ctx);
	EVENTUALLY(dtss_job_stopping(job) != 0);
	return 1;
}

START_TEST(clean_stops_add_no_delay_and_keep_the_steps)
{
	dtss_task_id id, clock;

	app_reopen("jobs.db", NULL);
	id = app_add("job", "done", NULL);
	for (int stops = 1; stops <= 5; stops++) {
		start("job", begin_and_stop, &runs);
		app_await(&runs, stops);
		interrupt_and_reopen(0);
		clock = app_add("clock", "", JOB_OPTIONS(.delay_ms = 5));
		EVENTUALLY(app_info(clock)->state == DTSS_TASK_READY);
		ck_assert_uint_eq(app_info(id)->state, DTSS_TASK_READY);
		SUCCEEDS(dtss_app_cancel(app, clock));
	}
	start("job", check_first_attempt, NULL);
	app_result_is(id, "done");
}
END_TEST

static int begin_and_hang(struct dtss_job *job, void *ctx)
{
	SUCCEEDS(dtss_job_record(job, "begun", NULL, 0));
	return app_hold(job, ctx);
}

START_TEST(an_exit_is_a_crash_unless_the_app_was_closing)
{
	const dtss_task_id id = { 1 };
	const struct dtss_config config = { .size = sizeof config, .lease_ms = 2000, .kill_grace_ms = 100 };
	pid_t child;
	int status;

	if (app_place == APP_CLUSTER) { /* Over a network, only the end of the lease reveals a crash. */
		app_reopen(NULL, APP_OPTIONS(.scheduler = &config));
		app_close_now();
	}
	app_serve();
	child = fork();
	if (child == 0) {
		app_reopen("jobs.db", NULL);
		app_add("job", "done", JOB_OPTIONS(.spec = JOB_SPEC(.retry.lost_max = 1)));
		start("job", begin_and_hang, &gate);
		app_await(&gate.entered, 1);
		_exit(_i == 1 && dtss_app_close(app, 0) != DTSS_E_BUSY);
	}
	ck_assert(waitpid(child, &status, 0) == child && status == 0);
	app_reopen("jobs.db", NULL);
	start("job", check_first_attempt, NULL);
	if (_i == 1)
		app_result_is(id, "done");
	else
		RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "quarantined");
}
END_TEST

static int fail_fatally_when_closing(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	EVENTUALLY(dtss_job_stopping(job) != 0);
	return dtss_job_fatal(job, "no such account");
}

START_TEST(a_fatal_failure_counts_during_the_close)
{
	dtss_task_id id;

	app_reopen("jobs.db", NULL);
	id = app_add("job", "", NULL);
	start("job", fail_fatally_when_closing, &runs);
	app_await(&runs, 1);
	interrupt_and_reopen(0);
	RETURNS(dtss_app_wait(app, id, 0), DTSS_E_FAILED, "no such account");
}
END_TEST

START_TEST(a_close_without_grace_stores_the_outcomes_of_finished_handlers)
{
	int rc;

	app_reopen("jobs.db", NULL);
	for (int i = 0; i < 10; i++)
		app_add("job", "", NULL);
	start("job", app_echo, &runs);
	app_await(&runs, 10);
	EVENTUALLY((rc = dtss_app_close(app, 0)) != DTSS_E_BUSY);
	SUCCEEDS(rc);
	app = NULL;
	app_reopen("jobs.db", NULL);
	ck_assert_int_eq(app_count(JOB_FILTER(.states = 1 << DTSS_TASK_SUCCEEDED)), 10);
}
END_TEST

/* A lost lease would quarantine the job. The second close waits for longer than a lease lasts. */
START_TEST(a_handler_that_outlives_the_grace_keeps_its_lease_and_its_outcome)
{
	const struct dtss_config config = { .size = sizeof config, .lease_ms = 2000, .kill_grace_ms = 100 };
	dtss_task_id id, unstarted;

	app_reopen("jobs.db", APP_OPTIONS(.scheduler = &config));
	id = app_add("hold", "late", JOB_OPTIONS(.spec = JOB_SPEC(.retry.lost_max = 1)));
	unstarted = app_add("hold", "", NULL);
	start("hold", app_hold, &gate);
	app_await(&gate.entered, 1);
	RETURNS(dtss_app_close(app, 0), DTSS_E_BUSY, "running");
	RETURNS(dtss_app_close(app, 2500), DTSS_E_BUSY, "running");
	app_increment(&gate.open);
	app_reopen("jobs.db", NULL);
	app_result_is(id, "late");
	ck_assert_uint_eq(app_info(id)->attempts, 1);
	ck_assert(!dtss_task_state_terminal(app_info(unstarted)->state));
	ck_assert_int_eq(gate.entered, 1);
}
END_TEST

static int block(struct app_call *call)
{
	void *result;

	if (call->id.v == 1)
		return dtss_app_wait(app, call->id, -1);
	return call->id.v == 2 ? dtss_app_result(app, call->id, -1, &result, NULL) : dtss_app_wait_all(app, -1);
}

START_TEST(blocked_threads_return_when_the_app_closes)
{
	static struct app_call calls[3];

	app_reopen(NULL, NULL);
	for (int i = 0; i < 3; i++) {
		calls[i] = (struct app_call){ .run = block, .id = app_add("job", "", NULL) };
		app_call_start(&calls[i]);
		/* Its first sleep may be on a lock at the start of the call. */
		EVENTUALLY(app_thread_sleeps(calls[i].tid));
		ck_assert_int_eq(app_count(NULL), i + 1);
		EVENTUALLY(app_thread_sleeps(calls[i].tid));
	}
	SUCCEEDS(dtss_app_close(app, 0));
	for (int i = 0; i < 3; i++) {
		ck_assert_int_eq(app_call_join(&calls[i]), DTSS_E_CLOSED);
		CONTAINS(calls[i].error, "clos");
	}
	app = NULL;
}
END_TEST

static int wait_for_delayed_child(struct dtss_job *job, void *ctx)
{
	dtss_task_id child = app_add("child", "", JOB_OPTIONS(.delay_ms = APP_HOUR_MS));

	app_increment(ctx);
	RETURNS(dtss_app_wait(dtss_job_app(job), child, -1), DTSS_E_CLOSED, "clos");
	return 0;
}

START_TEST(a_handler_that_waits_does_not_block_the_close)
{
	dtss_task_id id;

	app_reopen("jobs.db", NULL);
	id = app_add("job", "", NULL);
	SUCCEEDS(dtss_app_handle(app, "child", app_echo, NULL));
	SUCCEEDS(dtss_app_handle(app, "job", wait_for_delayed_child, &runs));
	SUCCEEDS(dtss_app_start(app, 2));
	app_await(&runs, 1);
	app_reopen("jobs.db", NULL);
	ck_assert(!dtss_task_state_terminal(app_info(id)->state));
}
END_TEST

static int close_own_app(struct dtss_job *job, void *ctx)
{
	RETURNS(dtss_app_close(dtss_job_app(job), -1), DTSS_E_STATE, "handler");
	return app_echo(job, ctx);
}

START_TEST(a_handler_cannot_close_its_app)
{
	app_reopen(NULL, NULL);
	start("job", close_own_app, NULL);
	app_result_is(app_add("job", "first", NULL), "first");
	app_result_is(app_add("job", "second", NULL), "second");
}
END_TEST

static int use_another_app(struct dtss_job *job, void *ctx)
{
	struct dtss_app *other;
	dtss_task_id id;

	SUCCEEDS(dtss_app_open(&other, ":memory:", NULL));
	SUCCEEDS(dtss_app_handle(other, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(other, 1));
	SUCCEEDS(dtss_app_submit(other, "echo", NULL, 0, JOB_OPTIONS(.delay_ms = 20), &id));
	SUCCEEDS(dtss_app_wait(other, id, -1)); /* It has the ID of this job. */
	SUCCEEDS(dtss_app_wait_all(other, -1));
	SUCCEEDS(dtss_app_close(other, -1));
	return app_echo(job, ctx);
}

START_TEST(a_handler_can_wait_for_and_close_another_app)
{
	app_reopen(NULL, NULL);
	start("job", use_another_app, NULL);
	app_result_is(app_add("job", "done", NULL), "done");
}
END_TEST

START_TEST(accepted_submissions_are_stored_although_their_events_are_never_read)
{
	dtss_task_id finished;

	app_reopen("jobs.db", NULL);
	start("echo", app_echo, NULL);
	finished = app_add("echo", "a result that must be freed", NULL);
	app_result_is(finished, "a result that must be freed");
	SUCCEEDS(dtss_app_watch(app, finished, NULL));
	SUCCEEDS(dtss_app_watch(app, app_add("never", "", NULL), NULL));
	for (int i = 0; i < 2000; i++)
		SUCCEEDS(dtss_app_submit_async(app, "later", NULL, 0, NULL, NULL));
	app_reopen("jobs.db", NULL);
	ck_assert_int_eq(app_count(JOB_FILTER(.name = "later", .limit = DTSS_APP_LIST_MAX)), 2000);
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_loop_test(tcase, a_running_handler_finishes_and_unstarted_jobs_stay, 0, 2);
	tcase_add_loop_test(tcase, an_attempt_that_stops_for_the_close_does_not_count, 0, 2);
	tcase_add_test(tcase, clean_stops_add_no_delay_and_keep_the_steps);
	tcase_add_loop_test(tcase, an_exit_is_a_crash_unless_the_app_was_closing, 0, 2);
	tcase_add_test(tcase, a_fatal_failure_counts_during_the_close);
	tcase_add_test(tcase, a_close_without_grace_stores_the_outcomes_of_finished_handlers);
	tcase_add_test(tcase, a_handler_that_outlives_the_grace_keeps_its_lease_and_its_outcome);
	tcase_add_test(tcase, blocked_threads_return_when_the_app_closes);
	tcase_add_test(tcase, a_handler_that_waits_does_not_block_the_close);
	tcase_add_test(tcase, a_handler_cannot_close_its_app);
	tcase_add_test(tcase, a_handler_can_wait_for_and_close_another_app);
	tcase_add_test(tcase, accepted_submissions_are_stored_although_their_events_are_never_read);
}

Suite *suite_unit_app_close(void)
{
	return app_suite("unit/app_close", add_tests);
}
