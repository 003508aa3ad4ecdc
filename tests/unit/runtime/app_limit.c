/* SPDX-License-Identifier: MIT */
/* options.store_bytes_max, and a full disk. */
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include "support/app/app_kit.h"
#include "support/root.h"

Suite *suite_unit_app_limit(void);

#define LIMIT DTSS_STORE_BYTES_MIN
#define LIMITED APP_OPTIONS(.store_bytes_max = LIMIT)

static char bytes[LIMIT];
static const size_t sizes[] = { 10, 500, 30000 };

static int64_t file_bytes(void)
{
	static const char *const names[] = { "jobs.db", "jobs.db-wal", "jobs.db-shm" };
	struct stat status;
	int64_t total = 0;

	for (int i = 0; i < 3; i++)
		total += stat(names[i], &status) == 0 ? status.st_size : 0;
	return total;
}

/* The fixture starts the dtssd of a shared file, so the limit has to be in the file before that. */
static void open_limited(void)
{
	struct dtss_wire *wire;

	if (app_place == APP_SHARED) {
		SUCCEEDS(dtss_app_connect(&wire, "shared:jobs.db", LIMITED));
		wire->ops->close(wire);
	}
	app_reopen(NULL, LIMITED);
}

static int echo_within_limit(struct dtss_job *job, void *counter)
{
	ck_assert_int_le(file_bytes(), LIMIT);
	return app_echo(job, counter);
}

static void start(int (*handler)(struct dtss_job *job, void *ctx), void *ctx)
{
	SUCCEEDS(dtss_app_handle(app, "job", handler, ctx));
	SUCCEEDS(dtss_app_start(app, 2));
}

static void run_jobs(int count, size_t size)
{
	static int serial;
	dtss_task_id id;
	char key[16];

	for (int i = 0; i < count; i++) {
		(void)snprintf(key, sizeof key, "%d", serial++);
		SUCCEEDS(dtss_app_submit(app, "job", bytes, size, JOB_OPTIONS(.key = key), &id));
		SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	}
}

START_TEST(old_jobs_keys_and_events_make_room)
{
	struct dtss_job_info *info;

	app_capture_log();
	open_limited();
	start(echo_within_limit, NULL);
	run_jobs((int[]){ 4000, 1000, 25 }[_i], sizes[_i]);
	RETURNS(dtss_app_get(app, (dtss_task_id){ 1 }, &info), DTSS_E_NOT_FOUND, "");
	/* Pruning removes up to 40 small jobs at once, and the machine's speed decides when it last did. */
	for (int i = 0; i < 10 && _i < 2 && app_count(NULL) < 50; i++)
		run_jobs(1, sizes[_i]);
	ck_assert_int_ge(app_count(NULL), _i < 2 ? 50 : 2);
	(void)app_add("job", "", JOB_OPTIONS(.key = "new"));
	ck_assert_int_eq(dtss_app_warning(0) != NULL && dtss_app_warning(0)->reason == DTSS_WARNING_KEY_EXPIRED,
			 _i < 2);
	if (app_place != APP_SHARED)
		ck_assert_int_eq(strstr(app_logged(), "has removed unexpired keys") != NULL, _i < 2);
}
END_TEST

START_TEST(a_full_store_refuses_jobs_and_finishes_the_accepted_ones)
{
	static atomic_int runs;
	struct dtss_app_event event;
	dtss_task_id last;
	int accepted = 1;

	open_limited();
	last = app_add("job", "", JOB_OPTIONS(.key = "first"));
	for (int i = 0; i < 1000; i++) /* Many of these share a commit. */
		SUCCEEDS(dtss_app_submit_async(app, "job", bytes, sizes[_i], NULL, NULL));
	for (int i = 0; i < 1000; i++) {
		EVENTUALLY(dtss_app_next_event(app, &event) == 1);
		ck_assert(event.error == 0 || event.error == DTSS_E_FULL);
		accepted += event.error == 0;
		last = event.error == 0 ? event.id : last;
	}
	ck_assert_int_ge(accepted, _i < 2 ? 100 : 5);
	if (app_place != APP_MEMORY)
		app_reopen(NULL, NULL); /* The file keeps its limit. */
	RETURNS(dtss_app_submit(app, "job", bytes, sizes[_i], NULL, NULL), DTSS_E_FULL, "store_bytes_max");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_STORE_FULL);
	ck_assert_int_ge(dtss_app_submit(app, "job", "", 0, JOB_OPTIONS(.key = "first"), NULL), 0);
	start(echo_within_limit, &runs);
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	SUCCEEDS(dtss_app_wait(app, last, APP_WAIT_MS));
	ck_assert_int_eq(runs, accepted);
	run_jobs(1, sizes[_i]);
}
END_TEST

static int return_much(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	ck_assert_int_le(file_bytes(), LIMIT);
	return dtss_job_set_result(job, bytes, 20000);
}

START_TEST(the_results_of_a_backlog_stay_within_the_limit)
{
	struct dtss_app_event event;

	open_limited();
	for (int i = 0; i < 80; i++)
		SUCCEEDS(dtss_app_watch(app, app_add("job", "", NULL), NULL));
	start(return_much, NULL);
	for (int i = 0; i < 80; i++) {
		EVENTUALLY(dtss_app_next_event(app, &event) == 1);
		ck_assert_msg(event.error == 0 && event.result != NULL, "job %d: %s", i, event.message);
		free(event.result);
	}
}
END_TEST

static int return_nothing(struct dtss_job *job, void *ctx)
{
	(void)job, (void)ctx;
	ck_assert_int_le(file_bytes(), LIMIT);
	return 0;
}

static int submit_child(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	ck_assert_int_le(file_bytes(), LIMIT);
	ck_assert_uint_eq(dtss_job_attempt(job), 1);
	return dtss_app_submit(dtss_job_app(job), "child", bytes, 2000, NULL, NULL);
}

static int count_run(struct dtss_job *job, void *counter)
{
	app_increment(counter);
	return return_nothing(job, NULL);
}

START_TEST(a_backlog_at_the_limit_submits_all_its_follow_ups)
{
	static atomic_int children;
	int parents = 0;

	app_capture_log();
	open_limited();
	while (dtss_app_submit(app, "job", bytes, 500, NULL, NULL) == 0)
		parents++;
	SUCCEEDS(dtss_app_handle(app, "child", count_run, &children));
	start(submit_child, NULL);
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	EVENTUALLY(children == parents);
	CONTAINS(app_logged(), "will run again because the store has no room");
}
END_TEST

static int always_fail(struct dtss_job *job, void *ctx)
{
	(void)return_nothing(job, ctx);
	return dtss_job_fail(job, "the server is down");
}

START_TEST(retries_slow_down_before_they_outgrow_the_limit)
{
	dtss_task_id id;

	open_limited();
	for (int i = 0; i < 400; i++)
		id = app_add("job", "", JOB_OPTIONS(.retries = 999, .backoff_max_ms = 20));
	start(always_fail, NULL);
	EVENTUALLY(strstr(app_info(id)->error, "is down (store_bytes_max delays retries)") != NULL);
	EVENTUALLY(app_count(JOB_FILTER(.states = 1U << DTSS_TASK_READY)) == 0);
	SUCCEEDS(dtss_app_cancel(app, id));
}
END_TEST

START_TEST(unsuccessful_jobs_go_last_and_with_a_log_line)
{
	struct dtss_job_info *info;
	dtss_task_id first, id;

	app_capture_log();
	open_limited();
	SUCCEEDS(dtss_app_handle(app, "bad", always_fail, NULL));
	start(return_nothing, NULL);
	first = app_add("bad", "", NULL);
	run_jobs(60, 20000);
	ck_assert_uint_eq(app_info(first)->state, DTSS_TASK_FAILED);
	ck_assert_ptr_null(strstr(app_logged(), "has removed"));
	for (int i = 0; i < 60; i++) {
		SUCCEEDS(dtss_app_submit(app, "bad", bytes, 20000, NULL, &id));
		RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "");
		run_jobs(1, 10);
	}
	RETURNS(dtss_app_get(app, first, &info), DTSS_E_NOT_FOUND, "");
	if (app_place != APP_SHARED)
		CONTAINS(app_logged(), "has removed unsuccessful jobs");
}
END_TEST

START_TEST(submissions_wait_for_pruning)
{
	open_limited();
	start(return_nothing, NULL);
	run_jobs(40, 30000);
}
END_TEST

START_TEST(a_fan_in_that_cannot_fit_waits_within_the_limit)
{
	dtss_task_id inputs[60], last;

	app_capture_log();
	open_limited();
	for (int i = 0; i < 60; i++)
		inputs[i] = app_add("job", "", NULL);
	last = app_add("job", "", JOB_OPTIONS(.after = inputs, .after_count = 60));
	start(return_much, NULL);
	/* The last input gets a thread only if the earlier ones give theirs up. */
	EVENTUALLY(strstr(app_info(inputs[59])->error, "raise store_bytes_max") != NULL);
	ck_assert_uint_eq(app_info(last)->state, DTSS_TASK_BLOCKED);
	CONTAINS(app_logged(), "will run again because its result cannot be stored");
	SUCCEEDS(dtss_app_cancel(app, last));
	SUCCEEDS(dtss_app_remove(app, last));
	SUCCEEDS(dtss_app_wait(app, inputs[59], APP_WAIT_MS));
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	run_jobs(1, 10);
}
END_TEST

/* Mounts a tmpfs at "disk". Returns 0 if the test lacks the privilege, and must be skipped. */
static int mount_disk(const char *options, const char *test)
{
	ck_assert_int_eq(mkdir("disk", 0700), 0);
	return privilege_available(mounts_made_private() && mount("tmpfs", "disk", "tmpfs", 0, options) == 0, test,
				   "a mount namespace");
}

START_TEST(a_store_that_filled_its_disk_opens_and_removes_jobs)
{
	dtss_task_id ids[100], first;
	int count = 0, rc;

	if (!mount_disk("size=2m", __func__))
		return;
	app_reopen("disk/jobs.db", APP_OPTIONS(.store_bytes_max = _i == 0 ? 0 : 64 * LIMIT));
	first = app_add("job", "", NULL);
	SUCCEEDS(dtss_app_cancel(app, first));
	while ((rc = dtss_app_submit(app, "job", bytes, 30000, NULL, &ids[count])) == 0)
		count++;
	RETURNS(rc, DTSS_E_NOSPC, "");
	ck_assert_int_ge(count, 35);
	SUCCEEDS(dtss_app_remove(app, first));
	app_reopen("disk/jobs.db", NULL);
	while (count-- > 0) {
		SUCCEEDS(dtss_app_cancel(app, ids[count]));
		SUCCEEDS(dtss_app_remove(app, ids[count]));
	}
	start(app_echo, NULL);
	run_jobs(10, 30000);
	app_close_now();
	ck_assert_int_eq(umount("disk"), 0);
}
END_TEST

static int return_little(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return dtss_job_set_result(job, bytes, 100);
}

START_TEST(a_backlog_that_filled_its_disk_stores_small_results)
{
	dtss_task_id ids[1000];
	int count = 0, rc;

	if (!mount_disk("size=32m", __func__))
		return;
	app_reopen("disk/jobs.db", NULL);
	while ((rc = dtss_app_submit(app, "job", bytes, 60000, NULL, &ids[count])) == 0)
		count++;
	RETURNS(rc, DTSS_E_NOSPC, "");
	ck_assert_int_ge(count, 400);
	start(return_little, NULL);
	for (int i = 0; i < count; i++)
		SUCCEEDS(dtss_app_wait(app, ids[i], APP_WAIT_MS));
	app_close_now();
	ck_assert_int_eq(umount("disk"), 0);
}
END_TEST

static int store_too_much(struct dtss_job *job, void *ctx)
{
	int rc = 0;

	(void)ctx;
	for (char name[] = "A"; rc == 0 && name[0] < 'z'; name[0]++)
		rc = dtss_job_record(job, name, bytes, DTSS_STEP_VALUE_LEN_MAX);
	TOO_BIG(rc, "store_bytes_max");
	return dtss_job_set_result(job, bytes, LIMIT);
}

START_TEST(data_that_can_never_fit_is_refused)
{
	open_limited();
	TOO_BIG(dtss_app_submit(app, "job", bytes, LIMIT / 4, NULL, NULL), "store_bytes_max");
	start(store_too_much, NULL);
	RETURNS(dtss_app_wait(app, app_add("job", "", JOB_OPTIONS(.retries = 1)), APP_WAIT_MS), DTSS_E_FAILED,
		"store_bytes_max");
	ck_assert_uint_eq(app_info((dtss_task_id){ 1 })->attempts, 1);
	ck_assert_int_le(file_bytes(), LIMIT);
}
END_TEST

START_TEST(a_larger_file_shrinks_and_the_limit_can_be_removed)
{
	struct dtss_sqlite_summary summary;

	app_reopen(NULL, NULL);
	start(app_echo, NULL);
	run_jobs(100, 30000);
	app_reopen(NULL, LIMITED);
	EVENTUALLY(file_bytes() <= LIMIT);
	start(echo_within_limit, NULL);
	run_jobs(100, 500);
	SUCCEEDS(dtss_sqlite_check("jobs.db", &summary, NULL, 0));
	app_reopen(NULL, APP_OPTIONS(.store_bytes_max = UINT64_MAX));
	SUCCEEDS(dtss_app_submit(app, "job", bytes, LIMIT, NULL, NULL));
}
END_TEST

START_TEST(a_backup_has_the_limit)
{
	struct dtss_sqlite_summary summary;

	open_limited();
	SUCCEEDS(dtss_sqlite_backup("jobs.db", "backup.db", &summary, NULL, 0));
	SUCCEEDS(dtss_sqlite_restore("restored.db", "backup.db", &summary, NULL, 0));
	app_reopen("restored.db", NULL);
	TOO_BIG(dtss_app_submit(app, "job", bytes, LIMIT, NULL, NULL), "store_bytes_max");
}
END_TEST

START_TEST(the_limit_of_a_served_file_cannot_change)
{
	RETURNS(dtss_app_open(&app, app_location(), LIMITED), DTSS_E_BUSY, "size limit cannot change");
}
END_TEST

static void add_tests(TCase *tcase)
{
	if (app_place == APP_CLUSTER)
		return;
	tcase_add_loop_test(tcase, old_jobs_keys_and_events_make_room, 0, 3);
	tcase_add_loop_test(tcase, a_full_store_refuses_jobs_and_finishes_the_accepted_ones, 0, 3);
	tcase_add_test(tcase, the_results_of_a_backlog_stay_within_the_limit);
	tcase_add_test(tcase, data_that_can_never_fit_is_refused);
	tcase_add_test(tcase, unsuccessful_jobs_go_last_and_with_a_log_line);
	tcase_add_test(tcase, submissions_wait_for_pruning);
	tcase_add_test(tcase, a_backlog_at_the_limit_submits_all_its_follow_ups);
	if (app_place == APP_FILE) {
		tcase_add_test(tcase, a_fan_in_that_cannot_fit_waits_within_the_limit);
		tcase_add_loop_test(tcase, a_store_that_filled_its_disk_opens_and_removes_jobs, 0, 2);
		tcase_add_test(tcase, a_backlog_that_filled_its_disk_stores_small_results);
		tcase_add_test(tcase, a_larger_file_shrinks_and_the_limit_can_be_removed);
		tcase_add_test(tcase, retries_slow_down_before_they_outgrow_the_limit);
		tcase_add_test(tcase, a_backup_has_the_limit);
	}
	if (app_place == APP_SHARED)
		tcase_add_test(tcase, the_limit_of_a_served_file_cannot_change);
}

Suite *suite_unit_app_limit(void)
{
	return app_suite("unit/app_limit", add_tests);
}
