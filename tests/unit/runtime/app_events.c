/* SPDX-License-Identifier: MIT */
/* The non-blocking calls for event loops. */
#include <poll.h>
#include <stdio.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_events(void);

#define JOBS 3000

static struct app_store store;

static int is_readable(int timeout_ms)
{
	struct pollfd descriptor = { .fd = dtss_app_fd(app), .events = POLLIN };

	ck_assert_int_ge(descriptor.fd, 0);
	return poll(&descriptor, 1, timeout_ms) == 1;
}

/* The descriptor is readable exactly while there is an event. */
static struct dtss_app_event next_event(void)
{
	struct dtss_app_event event;

	memset(&event, 'x', sizeof event);
	ck_assert(is_readable(APP_WAIT_MS));
	RETURNS(dtss_app_next_event(app, &event), 1, "");
	ck_assert_int_eq(event.error == 0, event.message[0] == '\0');
	ck_assert_int_eq(event.result != NULL, event.type == DTSS_APP_FINISHED && event.error == 0);
	return event;
}

static void check_no_event(void)
{
	struct dtss_app_event event;

	ck_assert_int_ge(app_count(NULL), 0); /* Earlier requests have been answered after this. */
	ck_assert(!is_readable(0));
	SUCCEEDS(dtss_app_next_event(app, &event));
}

static void start_echo(int threads)
{
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, threads));
}

START_TEST(a_submission_and_a_watch_each_bring_one_event)
{
	char name[] = "echo", payload[] = "a\0b", queue[] = "out";
	struct dtss_app_event event;
	dtss_task_id id;

	app_reopen(NULL, NULL);
	check_no_event();
	SUCCEEDS(dtss_app_submit_async(app, name, payload, 3, JOB_OPTIONS(.queue = queue), name));
	name[0] = payload[0] = queue[0] = 'x'; /* The arguments were copied. */
	event = next_event();
	ck_assert(event.type == DTSS_APP_SUBMITTED && event.error == 0 && event.user == name);
	id = event.id;
	ck_assert_str_eq(app_info(id)->queue, "out");
	SUCCEEDS(dtss_app_watch(app, id, payload));
	SUCCEEDS(dtss_app_watch(app, id, payload));
	check_no_event();
	start_echo(1);
	for (int i = 0; i < 3; i++) {
		event = next_event();
		ck_assert(event.type == DTSS_APP_FINISHED && event.error == 0 && event.user == payload);
		ck_assert(event.id.v == id.v && event.result_len == 3 && memcmp(event.result, "a\0b", 4) == 0);
		free(event.result);
		if (i == 1)
			SUCCEEDS(dtss_app_watch(app, id, payload)); /* It has finished already. */
	}
	check_no_event();
}
END_TEST

static int return_text(struct dtss_job *job, void *text)
{
	return dtss_job_set_result(job, text, strlen(text));
}

START_TEST(an_event_carries_the_largest_result)
{
	static char text[DTSS_RESULT_LEN_MAX + 1];
	struct dtss_app_event event;

	memset(text, 'r', DTSS_RESULT_LEN_MAX);
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "text", return_text, text));
	start_echo(1);
	SUCCEEDS(dtss_app_watch(app, app_add("text", "", NULL), NULL));
	event = next_event();
	ck_assert(event.result_len == DTSS_RESULT_LEN_MAX && memcmp(event.result, text, sizeof text) == 0);
	free(event.result);
}
END_TEST

static int fail_with_message(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	SUCCEEDS(dtss_job_set_result(job, "unused", 6));
	return dtss_job_fail(job, "out of paper");
}

static void check_error(uint32_t type, int error, const char *text)
{
	struct dtss_app_event event = next_event();

	ck_assert_uint_eq(event.type, type);
	ck_assert_int_eq(event.error, error);
	CONTAINS(event.message, text);
}

START_TEST(events_report_the_errors_of_the_blocking_calls)
{
	const dtss_task_id unknown = { 4711 };
	struct dtss_app_event event;
	dtss_task_id id;

	app_reopen(NULL, NULL);
	id = app_add("echo", "same", JOB_OPTIONS(.key = "once"));
	SUCCEEDS(dtss_app_submit_async(app, "echo", "same", 4, JOB_OPTIONS(.key = "once"), NULL));
	SUCCEEDS(dtss_app_submit_async(app, "echo", "other", 5, JOB_OPTIONS(.key = "once"), NULL));
	event = next_event();
	ck_assert(event.error == 0 && event.id.v == id.v);
	check_error(DTSS_APP_SUBMITTED, DTSS_E_CONFLICT, "key");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_OF_ERROR(DTSS_E_CONFLICT));
	SUCCEEDS(dtss_app_submit_async(app, "echo", NULL, 0, JOB_OPTIONS(.after = &unknown, .after_count = 1), NULL));
	check_error(DTSS_APP_SUBMITTED, DTSS_E_NOT_FOUND, "4711");
	SUCCEEDS(dtss_app_watch(app, unknown, NULL));
	check_error(DTSS_APP_FINISHED, DTSS_E_NOT_FOUND, "4711");
	SUCCEEDS(dtss_app_watch(app, id, NULL));
	SUCCEEDS(dtss_app_cancel(app, id));
	check_error(DTSS_APP_FINISHED, DTSS_E_FAILED, "cancelled");
	SUCCEEDS(dtss_app_handle(app, "print", fail_with_message, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	SUCCEEDS(dtss_app_watch(app, app_add("print", "", NULL), NULL));
	check_error(DTSS_APP_FINISHED, DTSS_E_FAILED, "out of paper");
	check_no_event();
}
END_TEST

/* Returns with the scheduler blocked in the commit of a first submission. */
static void open_and_block_a_commit(void)
{
	int commits;

	app_reopen(NULL, APP_OPTIONS(.store = app_store_init(&store)));
	SUCCEEDS(dtss_app_cancel(app, app_add("echo", "", NULL)));
	ck_assert_int_eq(app_count(NULL), 1);
	commits = store.commits;
	store.holds++;
	SUCCEEDS(dtss_app_submit_async(app, "echo", NULL, 0, NULL, NULL));
	app_await(&store.commits, commits + 1);
}

static int submit_blocking(struct app_call *call)
{
	return dtss_app_submit(app, "echo", NULL, 0, NULL, &call->id);
}

/* The submissions are larger than a socket's buffer, and another thread is blocked in the app meanwhile. */
START_TEST(no_call_waits_for_a_commit_and_no_event_comes_before_it)
{
	struct app_call blocked = { .run = submit_blocking };
	static char payload[4096], users[1000];
	struct dtss_app_event event;

	open_and_block_a_commit();
	app_call_start(&blocked);
	EVENTUALLY(app_thread_sleeps(blocked.tid));
	for (int i = 0; i < 1000; i++) {
		SUCCEEDS(dtss_app_submit_async(app, "echo", payload, sizeof payload, NULL, &users[i]));
		SUCCEEDS(dtss_app_next_event(app, &event));
	}
	SUCCEEDS(dtss_app_watch(app, (dtss_task_id){ 2 }, NULL));
	ck_assert(!is_readable(0));
	app_increment(&store.releases);
	ck_assert_ptr_null(next_event().user);
	for (int i = 0; i < 1000; i++) {
		event = next_event();
		ck_assert(event.type == DTSS_APP_SUBMITTED && event.error == 0 && event.user == &users[i]);
	}
	SUCCEEDS(app_call_join(&blocked));
	check_no_event();
}
END_TEST

START_TEST(unstored_bytes_are_limited)
{
	static char payload[250000];
	int accepted = 0, rc;

	open_and_block_a_commit();
	while ((rc = dtss_app_submit_async(app, "echo", payload, sizeof payload, NULL, NULL)) == 0)
		ck_assert_int_le(++accepted, DTSS_APP_PENDING_BYTES / sizeof payload);
	RETURNS(rc, DTSS_E_FULL, "");
	ck_assert_int_ge(accepted, DTSS_APP_PENDING_BYTES / sizeof payload - 2);
	app_increment(&store.releases);
	for (int i = 0; i <= accepted; i++)
		ck_assert_int_eq(next_event().error, 0);
	SUCCEEDS(dtss_app_submit_async(app, "echo", payload, sizeof payload, NULL, NULL));
	ck_assert_int_eq(next_event().error, 0);
}
END_TEST

START_TEST(unread_events_are_limited)
{
	dtss_task_id id;

	app_reopen(NULL, NULL);
	id = app_add("echo", "", NULL);
	SUCCEEDS(dtss_app_submit_async(app, "echo", NULL, 0, NULL, NULL));
	for (int i = 1; i < DTSS_APP_PENDING_MAX; i++)
		SUCCEEDS(dtss_app_watch(app, id, NULL));
	ck_assert(is_readable(APP_WAIT_MS));
	RETURNS(dtss_app_watch(app, id, NULL), DTSS_E_FULL, "event");
	RETURNS(dtss_app_submit_async(app, "echo", NULL, 0, NULL, NULL), DTSS_E_FULL, "event");
	ck_assert_uint_eq(next_event().type, DTSS_APP_SUBMITTED);
	SUCCEEDS(dtss_app_watch(app, id, NULL));
}
END_TEST

static atomic_int finished;

static int make_blocking_calls(struct app_call *call)
{
	for (call->result = 0; call->result < 100 && finished < JOBS; call->result++)
		app_result_is(app_add("echo", "blocking", NULL), "blocking");
	return 0;
}

struct tracked {
	char payload[8];
	uint32_t last_type;
	dtss_task_id id;
};

static void track(struct dtss_app_event event)
{
	struct tracked *job = event.user;

	ck_assert_int_eq(event.error, 0);
	ck_assert_uint_eq(event.type, ++job->last_type);
	if (event.type == DTSS_APP_SUBMITTED) {
		job->id = event.id;
		SUCCEEDS(dtss_app_watch(app, event.id, job));
		return;
	}
	ck_assert_uint_eq(event.id.v, job->id.v);
	ck_assert_str_eq(event.result, job->payload);
	free(event.result);
	finished++;
}

START_TEST(no_event_is_lost_among_blocking_calls_and_handlers)
{
	struct app_call calls[2] = { { .run = make_blocking_calls }, { .run = make_blocking_calls } };
	static struct tracked jobs[JOBS];

	app_reopen(NULL, NULL);
	start_echo(4);
	app_call_start(&calls[0]);
	app_call_start(&calls[1]);
	for (int i = 0; i < JOBS; i++) {
		int len = snprintf(jobs[i].payload, sizeof jobs[i].payload, "%d", i);

		SUCCEEDS(dtss_app_submit_async(app, "echo", jobs[i].payload, (size_t)len, NULL, &jobs[i]));
		if (i >= JOBS / 2) /* From now on, watches race with the ends of their jobs. */
			track(next_event());
	}
	while (finished < JOBS)
		track(next_event());
	SUCCEEDS(app_call_join(&calls[0]));
	SUCCEEDS(app_call_join(&calls[1]));
	check_no_event();
}
END_TEST

/* The scheduler has to read the finished dependency from its store. */
START_TEST(a_dependency_does_not_change_the_order_of_submissions)
{
	static char users[30];
	dtss_task_id done;

	app_reopen("jobs.db", NULL);
	start_echo(1);
	app_result_is(done = app_add("echo", "a", NULL), "a");
	for (size_t i = 0; i < sizeof users; i++)
		SUCCEEDS(dtss_app_submit_async(app, "echo", "", 0,
					       i % 3 == 0 ? JOB_OPTIONS(.after = &done, .after_count = 1) : NULL,
					       &users[i]));
	for (size_t i = 0; i < sizeof users; i++) {
		const struct dtss_app_event event = next_event();

		ck_assert_int_eq(event.id.v, 2 + ((char *)event.user - users));
	}
}
END_TEST

START_TEST(a_removal_waits_for_the_watches_of_its_job)
{
	app_reopen(NULL, NULL);
	start_echo(1);
	for (int i = 0; i < 20; i++) {
		const dtss_task_id id = app_add("echo", "a", NULL);
		struct dtss_app_event event;

		SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
		SUCCEEDS(dtss_app_watch(app, id, NULL));
		SUCCEEDS(dtss_app_remove(app, id));
		event = next_event();
		ck_assert_pstr_eq(event.result, "a");
		free(event.result);
	}
}
END_TEST

static void check_cancel(dtss_task_id id, int error, const char *text)
{
	struct dtss_app_event event;

	SUCCEEDS(dtss_app_cancel_async(app, id, &store));
	event = next_event();
	ck_assert(event.type == DTSS_APP_CANCELLED && event.id.v == id.v && event.user == &store);
	ck_assert_int_eq(event.error, error);
	CONTAINS(event.message, text);
}

START_TEST(a_cancellation_brings_one_event_and_survives_closing)
{
	dtss_task_id id, retry;

	app_reopen("jobs.db", NULL);
	check_cancel(id = app_add("echo", "", NULL), 0, "");
	check_cancel(id, DTSS_E_STATE, "already finished in the state cancelled");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_TASK_FINISHED);
	check_cancel((dtss_task_id){ 99 }, DTSS_E_NOT_FOUND, "does not exist");
	check_no_event();
	SUCCEEDS(dtss_app_retry(app, id, &retry));
	SUCCEEDS(dtss_app_cancel_async(app, id, NULL));
	app_reopen("jobs.db", NULL);
	ck_assert_uint_eq(app_info(retry)->state, DTSS_TASK_CANCELLED);
}
END_TEST

static int report_twice(struct dtss_job *job, void *seen)
{
	for (int i = 1; i <= 2; i++) {
		SUCCEEDS(dtss_job_progress(job, (uint64_t)i, 2, "copying"));
		app_await(seen, i);
	}
	return 0;
}

START_TEST(progress_events_precede_the_end_of_a_watch)
{
	static atomic_int seen;
	struct dtss_app_event event;
	dtss_task_id id;

	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_handle(app, "report", report_twice, &seen));
	SUCCEEDS(dtss_app_watch_progress(app, id = app_add("report", "", NULL), &seen));
	SUCCEEDS(dtss_app_watch(app, id, NULL));
	start_echo(1);
	for (uint64_t i = 1; i <= 2; i++) {
		event = next_event();
		ck_assert(event.type == DTSS_APP_PROGRESS && event.id.v == id.v && event.user == &seen);
		ck_assert(dtss_app_event_progress(&event).done == i && dtss_app_event_progress(&event).total == 2);
		ck_assert_str_eq(dtss_app_event_progress(&event).message, "copying");
		app_increment(&seen);
	}
	for (int i = 0; i < 2; i++) {
		event = next_event();
		ck_assert(event.type == DTSS_APP_FINISHED && dtss_app_event_progress(&event).total == 0);
		free(event.result);
	}
	check_no_event();
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, a_dependency_does_not_change_the_order_of_submissions);
	tcase_add_test(tcase, a_cancellation_brings_one_event_and_survives_closing);
	tcase_add_test(tcase, a_removal_waits_for_the_watches_of_its_job);
	tcase_add_test(tcase, progress_events_precede_the_end_of_a_watch);
	tcase_add_test(tcase, a_submission_and_a_watch_each_bring_one_event);
	tcase_add_test(tcase, an_event_carries_the_largest_result);
	tcase_add_test(tcase, events_report_the_errors_of_the_blocking_calls);
	if (app_place == APP_MEMORY) { /* These need a custom store. */
		tcase_add_test(tcase, no_call_waits_for_a_commit_and_no_event_comes_before_it);
		tcase_add_test(tcase, unstored_bytes_are_limited);
	}
	tcase_add_test(tcase, unread_events_are_limited);
	tcase_add_test(tcase, no_event_is_lost_among_blocking_calls_and_handlers);
}

Suite *suite_unit_app_events(void)
{
	return app_suite("unit/app_events", add_tests);
}
