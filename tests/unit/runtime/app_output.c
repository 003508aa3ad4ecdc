/* SPDX-License-Identifier: MIT */
/* The logs and the emitted values of jobs. */
#include <inttypes.h>
#include <stdio.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_output(void);

#define CROWD 64
#define CROWD_LINES 20
#define BACKLOG 600
#define CRASHES 3
#define SNOOZES 5000
#define TOKEN "abab-0123456789-secret"

typedef int handler_fn(struct dtss_job *job, void *ctx);

static atomic_int runs, arrived, may_go_on;
static char large[DTSS_LOG_CHUNK_MAX + 1];

static void start(handler_fn *handler, int threads, const struct dtss_app_options *options)
{
	app_reopen(NULL, options);
	SUCCEEDS(dtss_app_handle(app, "job", handler, NULL));
	SUCCEEDS(dtss_app_handle_durable(app, "flow", handler, NULL));
	SUCCEEDS(dtss_app_start(app, threads));
}

static dtss_task_id run(handler_fn *handler, const char *name, const struct dtss_job_options *options)
{
	start(handler, 1, NULL);
	return app_add(name, "", options);
}

/* The text is valid until the next call. */
static const char *log_of(dtss_task_id id)
{
	static char *text;
	size_t len;

	free(text);
	SUCCEEDS(dtss_app_logs(app, id, &text, &len));
	ck_assert_uint_eq(strlen(text), len);
	return text;
}

static const char *final_log_of(dtss_task_id id)
{
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	return log_of(id);
}

static int emit(struct dtss_job *job, const char *json)
{
	return dtss_job_emit(job, json, strlen(json));
}

/* Returns the events after the cursor until the job has finished, with a space after each. It is valid until the next call. */
static const char *events_after(dtss_task_id id, const char *from)
{
	static char text[BACKLOG * 4];
	struct dtss_stream_event *list;
	char cursor[sizeof list->cursor];
	int count;

	text[0] = '\0';
	(void)snprintf(cursor, sizeof cursor, "%s", from);
	while ((count = dtss_app_stream(app, id, cursor, APP_WAIT_MS, &list)) > 0) {
		for (const struct dtss_stream_event *event = list; event != NULL; event = event->next, count--) {
			ck_assert_uint_eq(strlen(event->value), event->value_len);
			(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s ",
				       event->type == DTSS_STREAM_RESTART ? "restart" : event->value);
			memcpy(cursor, event->cursor, sizeof cursor);
		}
		ck_assert_int_eq(count, 0);
		free(list);
	}
	SUCCEEDS(count);
	ck_assert_ptr_null(list);
	return text;
}

/* ---- logs ---- */

static int log_in_a_crowd(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	app_increment(&arrived);
	app_await(&arrived, CROWD);
	for (int i = 0; i < CROWD_LINES; i++)
		SUCCEEDS(dtss_job_log(job, "job %" PRIu64 " line %d", dtss_job_id(job).v, i));
	return 0;
}

START_TEST(each_of_64_concurrent_jobs_has_only_its_own_lines)
{
	dtss_task_id ids[CROWD];

	start(log_in_a_crowd, CROWD, NULL);
	for (int i = 0; i < CROWD; i++)
		ids[i] = app_add("job", "", NULL);
	for (int i = 0; i < CROWD; i++) {
		char wanted[CROWD_LINES * 64] = "";

		for (int line = 0; line < CROWD_LINES; line++)
			(void)snprintf(wanted + strlen(wanted), 64, "job %" PRIu64 " line %d\n", ids[i].v, line);
		ck_assert_str_eq(final_log_of(ids[i]), wanted);
	}
}
END_TEST

static int log_and_hold(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	SUCCEEDS(dtss_job_log(job, "first\n"));
	app_await(&may_go_on, 1);
	SUCCEEDS(dtss_job_log(job, "%s", "100%d"));
	return dtss_job_set_result(job, "done", 4);
}

START_TEST(a_running_job_shows_its_lines)
{
	const dtss_task_id id = run(log_and_hold, "job", NULL);

	EVENTUALLY(strcmp(log_of(id), "first\n") == 0);
	app_increment(&may_go_on);
	app_result_is(id, "done");
	ck_assert_str_eq(log_of(id), "first\n100%d\n");
}
END_TEST

static int log_and_snooze(struct dtss_job *job, void *ctx)
{
	const int number = ++runs;

	(void)ctx;
	SUCCEEDS(dtss_job_log(job, "%04d", number));
	return number <= SNOOZES ? dtss_job_snooze(job, 0) : 0;
}

START_TEST(a_job_logs_and_snoozes_5000_times)
{
	const dtss_task_id id = run(log_and_snooze, "job", NULL);
	const char *text;

	/* On a busy machine, the runs take longer than one wait. */
	for (int seen = -1; seen < runs && runs <= SNOOZES;) {
		seen = runs;
		(void)dtss_app_wait(app, id, APP_WAIT_MS);
	}
	text = final_log_of(id);
	ck_assert_uint_eq(strlen(text), (SNOOZES + 1) * strlen("0001\n"));
	for (long number = 1; number <= SNOOZES + 1; number++, text += strlen("0001\n"))
		if (strtol(text, NULL, 10) != number)
			ck_abort_msg("line %ld is %.4s", number, text);
	ck_assert_uint_eq(app_info(id)->attempts, 1);
}
END_TEST

static int log_in_step(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return dtss_job_log(job, "step");
}

static int log_around_waits(struct dtss_job *job, void *ctx)
{
	int rc;

	(void)ctx;
	runs++;
	SUCCEEDS(dtss_job_log(job, "start"));
	SUCCEEDS(emit(job, "1"));
	SUCCEEDS(dtss_job_step(job, "work", log_in_step, NULL, NULL, NULL, NULL));
	SUCCEEDS(dtss_job_log(job, "before"));
	if ((rc = dtss_job_receive(job, "go", -1, NULL, NULL)) < 0)
		return rc;
	SUCCEEDS(dtss_job_log(job, "between"));
	SUCCEEDS(emit(job, "2"));
	if ((rc = dtss_job_receive(job, "go", -1, NULL, NULL)) < 0)
		return rc;
	SUCCEEDS(dtss_job_log(job, "end"));
	return emit(job, "3");
}

START_TEST(a_replay_stores_each_line_and_value_once)
{
	const dtss_task_id id = run(log_around_waits, "flow", NULL);

	for (int i = 1; i <= 2; i++) {
		EVENTUALLY(runs == i && dtss_job_info_reason(app_info(id)) == DTSS_REASON_AWAITING_MESSAGE);
		SUCCEEDS(dtss_app_send(app, id, "go", "", 0, NULL));
	}
	ck_assert_str_eq(final_log_of(id), "start\nstep\nbefore\nbetween\nend\n");
	ck_assert_str_eq(events_after(id, ""), "1 2 3 ");
}
END_TEST

static int log_the_token(struct dtss_job *job, void *ctx)
{
	char message[600];

	(void)ctx;
	SUCCEEDS(dtss_job_log(job, "Bearer " TOKEN ", ab" TOKEN TOKEN ", abab-01"));
	(void)snprintf(message, sizeof message, "%0400d " TOKEN, 0);
	return dtss_job_fail(job, message);
}

START_TEST(the_token_is_masked_in_lines_and_in_a_failure)
{
	char wanted[600];
	dtss_task_id id;

	ck_assert_int_eq(setenv("DTSS_TOKEN", TOKEN "\n", 1), 0);
	id = run(log_the_token, "job", NULL);
	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "");
	(void)snprintf(wanted, sizeof wanted, "Bearer ***, ab******, abab-01\n%0400d ***", 0);
	ck_assert_str_eq(log_of(id), wanted);
}
END_TEST

static int log_too_much(struct dtss_job *job, void *ctx)
{
	char message[600];

	(void)ctx;
	memset(large, 'x', DTSS_LOG_CHUNK_MAX - 3);
	SUCCEEDS(dtss_job_log(job, "%s", large));
	SUCCEEDS(dtss_job_log(job, "y\xc3\xa9"));
	SUCCEEDS(dtss_job_log(job, "dropped"));
	(void)snprintf(message, sizeof message, "%0400d", 0);
	return dtss_job_fail(job, message);
}

START_TEST(a_full_log_ends_with_a_notice_and_the_failure)
{
	const dtss_task_id id = run(log_too_much, "job", NULL);
	char wanted[600];

	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "");
	(void)snprintf(wanted, sizeof wanted, "x\ny\n[dtss: the log exceeds 1 MiB; the rest is not stored]\n%0400d", 0);
	ck_assert_uint_gt(strlen(log_of(id)), DTSS_LOG_CHUNK_MAX);
	ck_assert_str_eq(log_of(id) + DTSS_LOG_CHUNK_MAX - 4, wanted);
}
END_TEST

START_TEST(a_small_store_drops_the_log_but_keeps_the_failure)
{
	char wanted[600];
	dtss_task_id id;

	app_capture_log();
	start(log_too_much, 1, APP_OPTIONS(.store_bytes_max = 1 << 20));
	id = app_add("job", "", NULL);
	RETURNS(dtss_app_wait(app, id, APP_WAIT_MS), DTSS_E_FAILED, "");
	(void)snprintf(wanted, sizeof wanted,
		       "[dtss: log text of this job was dropped; see dropped_logs in dtss_warnings(7)]\n%0400d", 0);
	ck_assert_str_eq(log_of(id), wanted);
	CONTAINS(app_logged(), "could not be stored (store_full)");
}
END_TEST

static int log_and_emit(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	SUCCEEDS(dtss_job_log(job, "line"));
	return emit(job, " { \"a b\" :\r\n[1, 2.50] } ");
}

START_TEST(the_option_turns_off_logs_but_not_values)
{
	dtss_task_id id;

	start(log_and_emit, 1, APP_OPTIONS(.no_logs = 1));
	id = app_add("job", "", NULL);
	ck_assert_str_eq(final_log_of(id), "");
	ck_assert_str_eq(events_after(id, ""), "{\"a b\":[1,2.50]} ");
}
END_TEST

/* ---- values ---- */

static int emit_and_fail_once(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	if (++runs > 1) {
		SUCCEEDS(emit(job, "3"));
		return emit(job, "4");
	}
	SUCCEEDS(emit(job, "1"));
	app_await(&may_go_on, 1);
	SUCCEEDS(emit(job, "2"));
	return dtss_job_fail(job, "once");
}

START_TEST(a_reader_resumes_from_a_cursor_and_sees_a_restart)
{
	const dtss_task_id id = run(emit_and_fail_once, "job", JOB_OPTIONS(.retries = 1, .backoff_ms = 1));
	struct dtss_stream_event *first, *next;

	ck_assert_int_eq(dtss_app_stream(app, id, NULL, APP_WAIT_MS, &first), 1);
	ck_assert_str_eq(first->value, "1");
	RETURNS(dtss_app_stream(app, id, first->cursor, 0, &next), DTSS_E_AGAIN, "timed out");
	RETURNS(dtss_app_stream(app, id, first->cursor, 20, &next), DTSS_E_AGAIN, "no further value");
	app_increment(&may_go_on);
	ck_assert_str_eq(events_after(id, first->cursor), "2 restart 3 4 ");
	ck_assert_str_eq(events_after(id, ""), "1 2 restart 3 4 ");
	ck_assert_int_eq(dtss_app_stream(app, id, first->cursor, 0, &next), 1);
	free(first);
	ck_assert_int_eq(dtss_app_stream(app, id, next->cursor, 0, &first), 3);
	ck_assert_uint_eq(first->type, DTSS_STREAM_RESTART);
	ck_assert_str_eq(events_after(id, first->cursor), "3 4 ");
	free(first);
	free(next);
}
END_TEST

/* Returns a JSON string of this length. */
static const char *string_of(size_t len)
{
	memset(large, 'x', len);
	large[0] = large[len - 1] = '"';
	large[len] = '\0';
	return large;
}

static int emit_until_full(struct dtss_job *job, void *ctx)
{
	static const char *const invalid[] = { "", "text", "1 2", "NaN", "[1,", "\"a\nb\"", "\"\xff\"" };
	int rc;

	(void)ctx;
	for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
		INVALID(emit(job, invalid[i]), "one JSON value");
	INVALID(dtss_job_emit(job, NULL, 0), "json");
	TOO_BIG(emit(job, string_of(DTSS_EMIT_LEN_MAX + 1)), "at most 65536");
	while ((rc = emit(job, string_of(DTSS_EMIT_LEN_MAX))) == 0)
		runs++;
	RETURNS(rc, DTSS_E_FULL, "16 MiB");
	return 0;
}

START_TEST(values_are_checked_and_limited)
{
	const dtss_task_id id = run(emit_until_full, "job", NULL);
	struct dtss_stream_event *list;
	char cursor[sizeof list->cursor] = "";
	int count, total = 0;

	while ((count = dtss_app_stream(app, id, cursor, APP_WAIT_MS, &list)) > 0) {
		total += count;
		ck_assert_uint_eq(list[count - 1].value_len, DTSS_EMIT_LEN_MAX);
		memcpy(cursor, list[count - 1].cursor, sizeof cursor);
		free(list);
	}
	SUCCEEDS(count);
	ck_assert_int_eq(total, DTSS_LOG_STREAM_MAX / (DTSS_EMIT_LEN_MAX + 1));
	ck_assert_int_eq(total, runs);
	SUCCEEDS(dtss_app_wait(app, id, 0));
}
END_TEST

static int emit_until_refused(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	for (int i = 0; i < 4; i++)
		(void)emit(job, string_of(DTSS_EMIT_LEN_MAX));
	EVENTUALLY(emit(job, "1") < 0);
	TOO_BIG(emit(job, "1"), "could not be stored");
	return 0;
}

START_TEST(refused_values_cause_an_error_and_a_warning)
{
	dtss_task_id id;

	app_capture_log();
	start(emit_until_refused, 1, APP_OPTIONS(.store_bytes_max = 1 << 20));
	id = app_add("job", "", NULL);
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	ck_assert_ptr_nonnull(dtss_job_info_warning(app_info(id), 0));
	ck_assert_uint_eq(dtss_job_info_warning(app_info(id), 0)->reason, DTSS_WARNING_LOST_VALUES);
	CONTAINS(dtss_job_info_warning(app_info(id), 0)->message, "store_full");
}
END_TEST

/* The job "flow" writes a number to its log and its values for each job of the backlog. */
static int write_through_crashes(struct dtss_job *job, void *ctx)
{
	char number[16];

	(void)ctx;
	if (strcmp(dtss_job_name(job), "job") == 0) {
		app_increment(&runs);
		return dtss_job_log(job, "%" PRIu64, dtss_job_id(job).v);
	}
	for (int i = 1; i <= BACKLOG; i++) {
		app_await(&runs, i);
		(void)snprintf(number, sizeof number, "%d", i);
		SUCCEEDS(dtss_job_log(job, "%s", number));
		SUCCEEDS(emit(job, number));
	}
	return 0;
}

START_TEST(crashes_of_the_scheduler_cause_no_gap_and_no_repeat)
{
	static struct dtss_job_request requests[BACKLOG / CRASHES];
	dtss_task_id ids[BACKLOG], flow;
	char wanted[BACKLOG * 4] = "";

	start(write_through_crashes, 4, NULL);
	flow = app_add("flow", "", NULL);
	for (int i = 0; i < BACKLOG / CRASHES; i++)
		requests[i].name = "job";
	for (int first = 0; first < BACKLOG; first += BACKLOG / CRASHES) {
		SUCCEEDS(dtss_app_submit_many(app, requests, BACKLOG / CRASHES, ids + first));
		app_await(&runs, first + BACKLOG / CRASHES / 2);
		app_crash_server();
	}
	SUCCEEDS(dtss_app_wait_all(app, APP_WAIT_MS));
	for (int i = 0; i < BACKLOG; i++) {
		char line[32];

		(void)snprintf(line, sizeof line, "%" PRIu64 "\n", ids[i].v);
		ck_assert_str_eq(log_of(ids[i]), line);
		(void)snprintf(wanted + strlen(wanted), sizeof wanted - strlen(wanted), "%d\n", i + 1);
	}
	ck_assert_str_eq(log_of(flow), wanted);
	for (char *at = strchr(wanted, '\n'); at != NULL; at = strchr(at, '\n'))
		*at = ' ';
	ck_assert_str_eq(events_after(flow, ""), wanted);
}
END_TEST

static int read_own_values(struct dtss_job *job, void *ctx)
{
	struct dtss_stream_event *list;

	(void)ctx;
	app_increment(&arrived);
	RETURNS(dtss_app_stream(dtss_job_app(job), dtss_job_id(job), NULL, -1, &list), DTSS_E_CLOSED, "closed");
	return 0;
}

START_TEST(closing_ends_the_wait_of_a_handler)
{
	(void)run(read_own_values, "job", NULL);
	app_await(&arrived, 1);
	SUCCEEDS(dtss_app_close(app, APP_WAIT_MS));
	app = NULL;
}
END_TEST

START_TEST(bad_arguments_of_readers_are_refused)
{
	static const char *const cursors[] = { "1", "1:", ":1", "1:2:3", "-1:0", "1: 2", "99999999999999999999999:0" };
	const dtss_task_id unknown = { 999 };
	struct dtss_stream_event *list;
	char *text;

	app_reopen(NULL, NULL);
	for (size_t i = 0; i < sizeof cursors / sizeof cursors[0]; i++)
		INVALID(dtss_app_stream(app, unknown, cursors[i], 0, &list), "cursor");
	INVALID(dtss_app_stream(app, unknown, NULL, -2, &list), "timeout_ms");
	INVALID(dtss_app_stream(app, unknown, NULL, 0, NULL), "ret_list");
	INVALID(dtss_app_logs(app, unknown, NULL, NULL), "ret_text");
	INVALID(dtss_job_log(NULL, "line"), "job");
	RETURNS(dtss_app_stream(app, unknown, NULL, 0, &list), DTSS_E_NOT_FOUND, "does not exist");
	RETURNS(dtss_app_logs(app, unknown, &text, NULL), DTSS_E_NOT_FOUND, "does not exist");
}
END_TEST

static void add_tests(TCase *tcase)
{
	if (app_place == APP_SHARED) { /* For the other tests, it differs from a cluster only in its address. */
		tcase_add_test(tcase, crashes_of_the_scheduler_cause_no_gap_and_no_repeat);
		return;
	}
	tcase_add_test(tcase, each_of_64_concurrent_jobs_has_only_its_own_lines);
	tcase_add_test(tcase, a_running_job_shows_its_lines);
	tcase_add_test(tcase, a_replay_stores_each_line_and_value_once);
	tcase_add_test(tcase, a_reader_resumes_from_a_cursor_and_sees_a_restart);
	if (app_place != APP_MEMORY)
		return;
	tcase_add_test(tcase, a_job_logs_and_snoozes_5000_times);
	tcase_add_test(tcase, the_token_is_masked_in_lines_and_in_a_failure);
	tcase_add_test(tcase, a_full_log_ends_with_a_notice_and_the_failure);
	tcase_add_test(tcase, a_small_store_drops_the_log_but_keeps_the_failure);
	tcase_add_test(tcase, the_option_turns_off_logs_but_not_values);
	tcase_add_test(tcase, values_are_checked_and_limited);
	tcase_add_test(tcase, refused_values_cause_an_error_and_a_warning);
	tcase_add_test(tcase, closing_ends_the_wait_of_a_handler);
	tcase_add_test(tcase, bad_arguments_of_readers_are_refused);
}

Suite *suite_unit_app_output(void)
{
	return app_suite("unit/app_output", add_tests);
}
