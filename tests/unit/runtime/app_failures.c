/* SPDX-License-Identifier: MIT */
/* An app whose store is full or has failed, and the stack of its handlers. */
#include <dlfcn.h>
#include <poll.h>
#include <signal.h>
#include <sqlite3.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_failures(void);

static struct app_store store;
static struct dtss_store_ops faulty_ops;
static int (*healthy_poll)(struct dtss_store *store, struct dtss_store_done *ret_done);
static atomic_int faulty_type, faults, runs;
static void *failure_user;

/* The next operations of one type fail as on a full disk. */
static int faulty_poll(struct dtss_store *base, struct dtss_store_done *ret_done)
{
	const int rc = healthy_poll(base, ret_done);

	if (rc == 1 && (int)ret_done->type == faulty_type && faults > 0) {
		faults--;
		ret_done->result = DTSS_E_NOSPC;
	}
	return rc;
}

static void open_store(void)
{
	app_capture_log();
	faulty_ops = *app_store_init(&store)->ops;
	healthy_poll = faulty_ops.poll;
	faulty_ops.poll = faulty_poll;
	store.base.ops = &faulty_ops;
	app_reopen(NULL, APP_OPTIONS(.store = &store.base, .failure_user = failure_user));
}

static int do_step(struct dtss_job *job, void *ctx)
{
	const int rc = dtss_job_recall(job, "step", NULL, NULL);

	if (rc == 0)
		app_increment(&runs);
	if (rc < 0 || (rc == 0 && dtss_job_record(job, "step", NULL, 0) < 0))
		return dtss_job_fail(job, dtss_app_error());
	return app_echo(job, ctx);
}

START_TEST(an_outage_neither_fails_a_job_nor_repeats_its_step)
{
	open_store();
	faulty_type = _i == 0 ? DTSS_STORE_LOG_READ : DTSS_STORE_LOG_APPEND;
	faults = 2;
	SUCCEEDS(dtss_app_handle(app, "job", do_step, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(app_add("job", "done", NULL), "done");
	ck_assert_int_eq(faults, 0);
	ck_assert_int_eq(runs, 1);
}
END_TEST

START_TEST(a_wait_outlasts_a_full_disk)
{
	dtss_task_id id;

	open_store();
	SUCCEEDS(dtss_app_handle(app, "job", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	id = app_add("job", "done", NULL);
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	faulty_type = DTSS_STORE_LOG_READ;
	faults = 1;
	app_result_is(id, "done");
	ck_assert_int_eq(faults, 0);
}
END_TEST

/* The store recovers only once the timeout has passed. In the second case, the job then times out by its own fault. */
static int step_until_timeout(struct dtss_job *job, void *hangs)
{
	const int is_first = dtss_job_recall(job, "step", NULL, NULL) == 0;

	app_increment(&runs);
	faults = is_first ? 5 : 0; /* The write is repeated four times a second. */
	if (is_first)
		(void)dtss_job_record(job, "step", NULL, 0);
	if (is_first || *(int *)hangs)
		EVENTUALLY(dtss_job_stopping(job) == DTSS_JOB_TIMED_OUT);
	return app_echo(job, NULL);
}

START_TEST(a_timeout_after_a_stalled_step_uses_no_retry)
{
	dtss_task_id id;

	open_store();
	faulty_type = DTSS_STORE_LOG_APPEND;
	SUCCEEDS(dtss_app_handle(app, "job", step_until_timeout, &_i));
	SUCCEEDS(dtss_app_start(app, 1));
	id = app_add("job", "done", JOB_OPTIONS(.timeout_ms = 2000));
	if (_i == 0)
		app_result_is(id, "done");
	else
		RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "timed out");
	ck_assert_int_ge(runs, 2);
}
END_TEST

START_TEST(a_failed_disk_is_reported_at_once_and_by_the_close)
{
	struct dtss_app_event event;

	failure_user = _i == 0 ? &store : NULL;
	open_store();
	SUCCEEDS(dtss_app_handle(app, "job", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(app_add("job", "x", NULL), "x"); /* The commit that fails must not be the worker's first one. */
	store.error = DTSS_E_IO;
	RETURNS(dtss_app_submit(app, "job", NULL, 0, NULL, NULL), DTSS_E_UNKNOWN, "");
	store.error = 0;
	if (failure_user != NULL) {
		ck_assert_int_eq(poll(&(struct pollfd){ dtss_app_fd(app), POLLIN, 0 }, 1, APP_WAIT_MS), 1);
		RETURNS(dtss_app_next_event(app, &event), 1, "");
		ck_assert(event.type == DTSS_APP_FAILED && event.error == DTSS_E_IO && event.user == &store);
		CONTAINS(event.message, "store failed");
	}
	EVENTUALLY(strstr(app_logged(), "this app cannot run jobs") != NULL);
	RETURNS(dtss_app_submit(app, "job", NULL, 0, NULL, NULL), DTSS_E_IO, ""); /* It waits for the reporting turn. */
	RETURNS(dtss_app_next_event(app, &event), 0, "");
	RETURNS(dtss_app_close(app, APP_WAIT_MS), DTSS_E_IO, "store failed");
	app = NULL;
}
END_TEST

START_TEST(the_close_reports_rejected_submissions_that_nobody_has_seen)
{
	open_store();
	store.error = DTSS_E_NOSPC;
	SUCCEEDS(dtss_app_submit_async(app, "job", NULL, 0, NULL, NULL));
	RETURNS(dtss_app_close(app, 0), DTSS_E_NOSPC, "1 non-blocking call failed");
	app = NULL;
	CONTAINS(app_logged(), "no space");
}
END_TEST

static int run_until_close(struct dtss_job *job, void *ctx)
{
	app_increment(ctx);
	while (!dtss_job_stopping(job))
		(void)poll(NULL, 0, 1);
	return 1;
}

START_TEST(a_close_that_cannot_be_recorded_warns_of_lost_attempts)
{
	open_store();
	SUCCEEDS(dtss_app_handle(app, "job", run_until_close, &runs));
	SUCCEEDS(dtss_app_start(app, 1));
	(void)app_add("job", "", NULL);
	app_await(&runs, 1);
	store.error = DTSS_E_NOSPC;
	RETURNS(dtss_app_close(app, 5000), DTSS_E_UNKNOWN, "can count as lost");
	app = NULL;
	CONTAINS(app_logged(), "can count as lost");
}
END_TEST

/* The second process crashes, and that must count. */
START_TEST(a_close_on_a_full_disk_counts_against_no_job)
{
	const dtss_task_id id = { 1 };

	app_reopen("jobs.db", NULL);
	(void)app_add("job", "", JOB_OPTIONS(.lost_max = 1));
	for (int crashes = 0; crashes < 2; crashes++) {
		app_close_now();
		if (fork() == 0) {
			app_reopen("jobs.db", NULL);
			SUCCEEDS(dtss_app_handle(app, "job", run_until_close, &runs));
			SUCCEEDS(dtss_app_start(app, 1));
			EVENTUALLY(runs > 0 && app_info(id)->state == DTSS_TASK_RUNNING);
			(void)signal(SIGXFSZ, SIG_IGN);
			if (!crashes && setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 1, 1 }) == 0)
				(void)dtss_app_close(app, 1000);
			_exit(0);
		}
		ck_assert_int_gt(wait(NULL), 0);
		app_reopen("jobs.db", NULL);
		EVENTUALLY(app_info(id)->state != DTSS_TASK_RUNNING);
		ck_assert_uint_eq(app_info(id)->state, crashes ? DTSS_TASK_QUARANTINED : DTSS_TASK_READY);
	}
}
END_TEST

static atomic_int is_stalled;

static ssize_t stalling_write(int fd, const void *data, size_t len, int64_t offset)
{
	EVENTUALLY(!is_stalled);
	return pwrite(fd, data, len, offset);
}

START_TEST(a_stalled_disk_does_not_block_the_close)
{
	static struct app_gate gate;
	void *symbol = dlsym(RTLD_DEFAULT, "sqlite3_vfs_find"); /* Not every runner links SQLite itself. */
	sqlite3_vfs *(*find)(const char *);

	ck_assert_ptr_nonnull(symbol);
	memcpy(&find, &symbol, sizeof symbol);
	(void)find(NULL)->xSetSystemCall(find(NULL), "pwrite", (sqlite3_syscall_ptr)stalling_write);
	(void)find(NULL)->xSetSystemCall(find(NULL), "pwrite64", (sqlite3_syscall_ptr)stalling_write);
	app_capture_log();
	app_reopen("jobs.db", NULL);
	(void)app_add("job", "", NULL);
	SUCCEEDS(dtss_app_handle(app, "job", app_hold, &gate));
	SUCCEEDS(dtss_app_start(app, 1));
	app_await(&gate.entered, 1);
	is_stalled = 1;
	RETURNS(dtss_app_close(app, 0), DTSS_E_BUSY, "running");
	app_increment(&gate.open);
	RETURNS(dtss_app_close(app, 5000), DTSS_E_UNKNOWN, "may run again");
	app = NULL;
	CONTAINS(app_logged(), "the disk is not responding");
	is_stalled = 0;
	EVENTUALLY(dtss_app_open(&app, "jobs.db", NULL) == 0);
	ck_assert_int_eq(app_count(NULL), 1);
}
END_TEST

static int measure_stack(struct dtss_job *job, void *ret_bytes)
{
	pthread_attr_t attributes;

	ck_assert_int_eq(pthread_getattr_np(pthread_self(), &attributes), 0);
	ck_assert_int_eq(pthread_attr_getstacksize(&attributes, ret_bytes), 0);
	pthread_attr_destroy(&attributes);
	return app_echo(job, NULL);
}

/* The default is first set to that of musl. */
START_TEST(handlers_have_a_large_stack)
{
	const size_t wanted = _i == 0 ? 1 << 20 : _i == 1 ? 16 << 20 : 8 << 20;
	pthread_attr_t small;
	size_t bytes = 0;

	if (_i == 2 && setrlimit(RLIMIT_STACK, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY }) < 0)
		return; /* The hard limit is finite. */
	ck_assert(pthread_attr_init(&small) == 0 && pthread_attr_setstacksize(&small, 128 << 10) == 0);
	ck_assert(pthread_setattr_default_np(&small) == 0 && pthread_attr_destroy(&small) == 0);
	INVALID(dtss_app_open(&app, ":memory:", APP_OPTIONS(.stack_bytes = 4096)), "options.stack_bytes is 4096");
	app_reopen(NULL, APP_OPTIONS(.stack_bytes = _i == 1 ? wanted : 0));
	SUCCEEDS(dtss_app_handle(app, "job", measure_stack, &bytes));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(app_add("job", "", NULL), "");
	ck_assert_uint_ge(bytes, wanted);
}
END_TEST

static int count_leased(struct dtss_job *job, void *seen)
{
	/* The handler's own job may still be leased too. */
	if (app_count(JOB_FILTER(.states = 1U << DTSS_TASK_LEASED)) > 1)
		app_increment(seen);
	return app_echo(job, NULL);
}

START_TEST(a_worker_prefetches_unless_that_is_turned_off)
{
	atomic_int seen = 0;

	INVALID(dtss_app_open(&app, ":memory:", APP_OPTIONS(.prefetch = -2)), "options.prefetch is -2");
	app_reopen(NULL, APP_OPTIONS(.prefetch = -_i));
	SUCCEEDS(dtss_app_handle(app, "job", count_leased, &seen));
	for (int i = 0; i < 200; i++)
		(void)app_add("job", "", NULL);
	SUCCEEDS(dtss_app_start(app, 1));
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	ck_assert_int_eq(seen > 0, _i == 0);
}
END_TEST

Suite *suite_unit_app_failures(void)
{
	Suite *suite = suite_create("unit/app_failures");
	TCase *tcase = app_case(suite);

	tcase_add_loop_test(tcase, an_outage_neither_fails_a_job_nor_repeats_its_step, 0, 2);
	tcase_add_test(tcase, a_wait_outlasts_a_full_disk);
	tcase_add_loop_test(tcase, a_timeout_after_a_stalled_step_uses_no_retry, 0, 2);
	tcase_add_loop_test(tcase, a_failed_disk_is_reported_at_once_and_by_the_close, 0, 2);
	tcase_add_test(tcase, the_close_reports_rejected_submissions_that_nobody_has_seen);
	tcase_add_loop_test(tcase, handlers_have_a_large_stack, 0, 3);
	tcase_add_loop_test(tcase, a_worker_prefetches_unless_that_is_turned_off, 0, 2);
	tcase_add_test(tcase, a_close_on_a_full_disk_counts_against_no_job);
	tcase_add_test(tcase, a_close_that_cannot_be_recorded_warns_of_lost_attempts);
	tcase_add_test(tcase, a_stalled_disk_does_not_block_the_close);
	return suite;
}
