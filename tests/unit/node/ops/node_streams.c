/* SPDX-License-Identifier: MIT */
/* S31: steps and output across snoozes, failures, retries and a change of leader. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <dtss/private/losses.h>
#include "core/driver.h"
#include "node/kernel/node.h"
#include "support/rig.h"

Suite *suite_unit_node_streams(void);

#define OLD_WORKER 1
#define NEW_WORKER 2
#define LEASE_WORKER 3
#define DAY_MS UINT64_C(86400000)

static struct rig r;
static struct dtss_answer answer;
static dtss_task_id id;
static char value[DTSS_JOB_STEP_LEN_MAX];
static char steps[DTSS_JOB_STEPS_BYTES_MAX + DTSS_STEPS_CHUNK_MAX]; /* the acknowledged records */
static size_t steps_len;
static char got[DTSS_LOG_STREAM_MAX + DTSS_LOG_CHUNK_MAX];

/* Returns 1 if the worker gets the task within a minute. */
static int is_assigned(void)
{
	const uint64_t fence = r.assign.fence;

	for (int i = 0; i < 60 && r.assign.fence == fence; i++) {
		rig_heartbeat(&r);
		if (r.assign.fence == fence)
			rig_pass(&r, i == 0 ? 2 : 1000);
	}
	return r.assign.fence != fence && r.assign.task.v == id.v;
}

static void set_up(void)
{
	struct dtss_task_spec spec = rig_spec("job");

	for (size_t i = 0; i < sizeof value; i++)
		value[i] = (char)(i * 7 + i / 251);
	rig_open(&r);
	spec.retry.attempts_max = 3;
	id = rig_local_submit(&r, &spec);
	steps_len = 0;
	r.slots = 1;
	r.knows = NEW_WORKER;
	ck_assert(is_assigned());
}

static void tear_down(void)
{
	rig_close(&r);
}

static int append(uint32_t stream, uint64_t offset, const void *data, size_t len)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_APPEND);

	request.u.log_append.task = id;
	request.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = r.assign.fence, .stream = stream, .offset = offset, .data = data, .len = len
	};
	return rig_ask(&r, &request, &answer);
}

static void print(uint64_t offset, const char *text)
{
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, offset, text, strlen(text)), 0);
	ck_assert_uint_ge(answer.u.log.offset, offset + strlen(text));
}

static int record(uint32_t kind, size_t value_len)
{
	char name[32];
	const struct dtss_step_record step = {
		.size = sizeof step, .name = name, .kind = kind, .value = value, .value_len = value_len
	};
	const size_t from = DTSS_ASSIGN_HISTORY(&r.assign) == DTSS_HISTORY_COPY ? 0 : steps_len;
	size_t end;
	int rc;

	(void)snprintf(name, sizeof name, "step at %zu", steps_len);
	end = steps_len + dtss_step_record_encode(&step, steps + steps_len, sizeof steps - steps_len);
	rc = append(DTSS_LOG_STEPS, from, steps + from, end - from);
	if (rc == 0)
		steps_len = end;
	return rc;
}

/* Reads a whole stream into got, and returns its length. */
static size_t read_all(uint32_t stream, uint32_t attempt)
{
	size_t len = 0;

	do {
		struct dtss_request request = rig_request(DTSS_REQUEST_LOG_READ);

		request.u.log_read.task = id;
		request.u.log_read.attempt = attempt;
		request.u.log_read.chunk =
			(struct dtss_log_chunk){ .stream = stream, .offset = len, .len = DTSS_LOG_CHUNK_MAX };
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
		if (answer.u.log.len > 0)
			memcpy(got + len, answer.u.log.data, answer.u.log.len);
		len += answer.u.log.len;
	} while (answer.u.log.len == DTSS_LOG_CHUNK_MAX);
	got[len] = '\0';
	return len;
}

static void expect_steps(void)
{
	ck_assert_uint_eq(read_all(DTSS_LOG_STEPS, 0), steps_len);
	ck_assert(memcmp(got, steps, steps_len) == 0);
}

static void expect_output(uint32_t attempt, const char *text)
{
	(void)read_all(DTSS_LOG_STDOUT, attempt);
	ck_assert_str_eq(got, text);
}

static void end_with(struct dtss_typed_outcome typed)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];

	typed.size = sizeof typed;
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_ENDED, 0);
	r.reports[0].attempt = r.assign.attempt;
	ck_assert_int_eq(dtss_outcome_pack(&typed, &r.reports[0].outcome, text), 0);
	r.slots = 0;
	rig_heartbeat(&r);
	ck_assert_int_eq(r.acks[0].result, 0);
	r.slots = 1;
}

static void snooze(void)
{
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED,
					      .circumstance = DTSS_CIRCUMSTANCE_DELAY,
					      .delay_ms = 1,
					      .has_stored = 1 });
}

static void resume(void)
{
	snooze();
	ck_assert(is_assigned());
}

static void fail_once(void)
{
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT, .exit_code = 1 });
}

static void fail_and_retry(void)
{
	end_with((struct dtss_typed_outcome){
		.cause = DTSS_CAUSE_EXIT, .exit_code = 1, .circumstance = DTSS_CIRCUMSTANCE_PERMANENT });
	rig_pass(&r, 10);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, id, &answer), 0);
	id = answer.u.retry;
}

static size_t attempt_count(void)
{
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	return answer.u.task->attempt_count;
}

/* A failed commit makes the node load the store again, as a new leader would. */
static void reload(void)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_CORDON);
	const size_t loads = r.gate->loads;

	request.u.worker = "w";
	r.gate->commit = DTSS_E_AGAIN;
	ck_assert_int_lt(rig_ask(&r, &request, &answer), 0);
	r.gate->commit = 0;
	rig_pass(&r, 2000);
	ck_assert_uint_gt(r.gate->loads, loads);
	ck_assert_uint_eq(rig_state(&r), DTSS_NODE_LEADING);
}

START_TEST(a_job_with_a_step_in_every_run_keeps_two_attempts)
{
	ck_assert_uint_eq(DTSS_ASSIGN_HISTORY(&r.assign), DTSS_HISTORY_NONE);
	for (int i = 0; i < DTSS_ATTEMPTS_MAX + 10; i++) {
		ck_assert_int_eq(record(DTSS_STEP_ERROR, 10), 0);
		print(0, "x");
		resume();
		ck_assert_uint_eq(DTSS_ASSIGN_HISTORY(&r.assign), DTSS_HISTORY_CONTINUED);
	}
	ck_assert_uint_eq(attempt_count(), 2);
	expect_steps();
	ck_assert_uint_eq(read_all(DTSS_LOG_STDOUT, 0), DTSS_ATTEMPTS_MAX + 10);
}
END_TEST

START_TEST(an_ordinary_job_that_snoozes_keeps_two)
{
	for (int i = 0; i < 10; i++) {
		ck_assert_int_eq(record(DTSS_STEP_VALUE, 10), 0);
		resume();
	}
	ck_assert_uint_eq(attempt_count(), 2);
	expect_steps();
}
END_TEST

START_TEST(output_goes_after_that_of_earlier_runs_and_only_once)
{
	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), 0);
	print(0, "one ");
	resume();
	print(0, "two ");
	reload();
	print(0, "two ");
	print(4, "three ");
	ck_assert_uint_eq(answer.u.log.offset, 10);
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 11, "gap", 3), DTSS_E_OFFSET);
	ck_assert_uint_eq(answer.u.log.offset, 10);
	resume();
	resume();
	print(0, "four");
	ck_assert_int_eq(append(DTSS_LOG_STDERR, 0, "trace", 5), 0);
	ck_assert_int_eq(append(DTSS_LOG_RESULT, 0, "result", 6), 0);
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	rig_pass(&r, 10);
	for (uint32_t attempt = 0; attempt <= 2; attempt++)
		expect_output(attempt, "one two three four");
	ck_assert_uint_eq(read_all(DTSS_LOG_STDERR, 0), 5);
	ck_assert_int_eq(
		rig_ask(&r,
			&(struct dtss_request){
				.size = sizeof(struct dtss_request),
				.type = DTSS_REQUEST_LOG_READ,
				.u.log_read = { .task = id, .chunk = { .stream = DTSS_LOG_RESULT, .len = 100 } } },
			&answer),
		0);
	ck_assert_uint_eq(answer.u.log.len, 6);
}
END_TEST

static void change_worker(int knows)
{
	r.knows = knows;
	rig_holds(&r, id, r.assign.fence, DTSS_ATTEMPT_RUNNING);
	rig_heartbeat(&r);
}

static int has_dropped_logs(void)
{
	struct dtss_task_links links = { .size = sizeof links };

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	ck_assert_int_eq(dtss_node_answer_links(r.node, 0, &links), 0);
	return links.warnings == DTSS_WARNING_BIT(DTSS_WARNING_DROPPED_LOGS);
}

/* The worker is linked, or takes leases. */
START_TEST(a_job_that_logs_and_snoozes_5000_times_keeps_every_line)
{
	change_worker(_i);
	for (size_t i = 0; i < 5000; i++) {
		ck_assert_int_eq(append(DTSS_LOG_STDERR, 0, value + 2 * i, 2), 0);
		resume();
	}
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(attempt_count(), 2);
	ck_assert_uint_eq(read_all(DTSS_LOG_STDERR, 0), 10000);
	ck_assert(memcmp(got, value, 10000) == 0 && !has_dropped_logs());
}
END_TEST

START_TEST(a_lease_counts_its_snoozes_until_it_logs)
{
	r.knows = LEASE_WORKER;
	resume();
	ck_assert_int_eq(append(DTSS_LOG_FAILURE, 0, "trace", 5), 0);
	fail_once();
	ck_assert(is_assigned());
	resume();
	resume();
	ck_assert_uint_eq(r.assign.attempt, 5);
	print(0, "once");
	for (int i = 0; i < 3; i++)
		resume();
	ck_assert_uint_eq(r.assign.attempt, 6);
	expect_output(0, "once");
}
END_TEST

START_TEST(a_full_log_drops_text_but_not_a_failure)
{
	for (size_t i = 0; i < 20; i++) {
		const int fits = i < DTSS_LOG_STREAM_MAX / DTSS_LOG_CHUNK_MAX;

		ck_assert_int_eq(append(DTSS_LOG_STDERR, 0, value, DTSS_LOG_CHUNK_MAX), fits ? 0 : DTSS_E_TOO_BIG);
		ck_assert_int_eq(has_dropped_logs(), !fits);
		resume();
	}
	ck_assert_uint_eq(attempt_count(), 2);
	ck_assert_int_eq(append(DTSS_LOG_FAILURE, 100, "trace", 5), 0);
	ck_assert_uint_eq(read_all(DTSS_LOG_STDERR, 0), DTSS_LOG_STREAM_MAX + 5);
	ck_assert_str_eq(got + DTSS_LOG_STREAM_MAX, "trace");
}
END_TEST

static void fill_store(uint64_t bytes)
{
	r.gate->bytes = bytes;
	r.gate->bytes_max = 1000000;
	r.node->store_info.bytes = r.gate->bytes;
	r.node->store_info.bytes_max = r.gate->bytes_max;
}

/* The size limit may then remove finished tasks. */
static void keep_briefly(void)
{
	const struct dtss_retention_rule rule = { .age_ms = DAY_MS };
	const struct dtss_retention policy = { .size = sizeof policy, .rules = &rule, .rule_count = 1 };

	ck_assert_int_eq(dtss_node_retention(r.node, &policy), 0);
}

START_TEST(a_store_full_of_history_takes_the_start_of_a_log)
{
	keep_briefly();
	fill_store(890000);
	ck_assert_int_eq(append(DTSS_LOG_STDERR, 0, value, 4000), 0);
	resume();
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 0, value, 96), 0);
	ck_assert(!has_dropped_logs());
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 96, "x", 1), DTSS_E_TOO_BIG);
	ck_assert(has_dropped_logs());
	ck_assert_uint_eq(streams_log_bytes(r.node->sched), 4096);
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	rig_pass(&r, 10);
	ck_assert_uint_eq(streams_log_bytes(r.node->sched), 0);
	ck_assert_uint_eq(read_all(DTSS_LOG_STDERR, 0), 4000);
}
END_TEST

/* Pruning is behind, or has nothing to remove, or another unfinished job has logged a quarter of the limit. */
START_TEST(a_log_is_dropped_if_pruning_cannot_make_room)
{
	const struct dtss_task_spec spec = rig_spec("job");

	keep_briefly();
	if (_i == 2) {
		fill_store(0);
		ck_assert_int_eq(append(DTSS_LOG_STDERR, 0, value, 250000), 0);
		end_with((struct dtss_typed_outcome){
			.cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_DELAY, .delay_ms = DAY_MS });
		id = rig_local_submit(&r, &spec);
		ck_assert(is_assigned());
	}
	fill_store((const uint64_t[]){ 950000, 910000, 600000 }[_i]);
	if (_i == 1)
		rig_pass(&r, 10);
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 0, "x", 1), DTSS_E_TOO_BIG);
	ck_assert_int_eq(record(DTSS_STEP_VALUE, 1000), 0);
	ck_assert_int_eq(append(DTSS_LOG_RESULT, 0, value, 1000), 0);
	ck_assert_uint_ne(rig_local_submit(&r, &spec).v, 0);
}
END_TEST

START_TEST(the_reader_of_a_dropped_log_gets_a_notice)
{
	fill_store(600000);
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 0, "x", 1), DTSS_E_TOO_BIG);
	ck_assert_int_eq(append(DTSS_LOG_FAILURE, 0, "trace", 5), 0);
	expect_output(0, "");
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	rig_pass(&r, 10);
	expect_output(0, "[dtss: log text of this job was dropped; see dropped_logs in dtss_warnings(7)]\n");
	ck_assert_uint_eq(read_all(DTSS_LOG_STDERR, 0), 5);
}
END_TEST

/* Without a retention policy, the size limit removes no task. */
START_TEST(a_store_that_is_half_full_drops_logs_and_nothing_else)
{
	fill_store(499990);
	ck_assert_int_eq(append(DTSS_LOG_STDERR, 0, "kept\n", 5), 0);
	ck_assert_int_eq(append(DTSS_LOG_STDERR, 5, "far too long\n", 13), DTSS_E_TOO_BIG);
	ck_assert_uint_eq(dtss_node_answer_reason(r.node, &answer), DTSS_REASON_STORE_FULL);
	ck_assert_uint_eq(dtss_private_losses(r.node)->logs, 1);
	fill_store(850000);
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 0, "x", 1), DTSS_E_TOO_BIG);
	ck_assert_int_eq(record(DTSS_STEP_VALUE, 1000), 0);
	ck_assert_int_eq(append(DTSS_LOG_VALUES, 0, "1\n", 2), 0);
	ck_assert_int_eq(append(DTSS_LOG_FAILURE, 18, "trace", 5), 0);
	ck_assert_uint_eq(read_all(DTSS_LOG_STDERR, 0), 10);
	ck_assert_str_eq(got, "kept\ntrace");
	reload();
	ck_assert(has_dropped_logs());
}
END_TEST

/* Such a worker cannot mark the text of a failure. */
START_TEST(a_store_that_is_half_full_takes_the_output_of_an_older_worker)
{
	change_worker(OLD_WORKER);
	fill_store(850000);
	print(0, "kept");
}
END_TEST

START_TEST(a_log_line_shares_the_commit_of_its_outcome)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_APPEND);
	const size_t commits = r.gate->commits;
	uint64_t token;

	request.u.log_append.task = id;
	request.u.log_append.chunk = (struct dtss_log_chunk){ r.assign.fence, DTSS_LOG_STDOUT, 0, 0, "line", 4 };
	token = rig_begin(&r, &request);
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	ck_assert(rig_answered(&r, token, &answer) && answer.result == 0);
	ck_assert_uint_eq(r.gate->commits, commits + 1);
	expect_output(0, "line");
}
END_TEST

START_TEST(only_a_run_after_a_suspension_is_resumed)
{
	const struct dtss_typed_outcome suspension = { .cause = DTSS_CAUSE_RELEASED,
						       .circumstance = DTSS_CIRCUMSTANCE_SUSPENDED };
	const struct dtss_typed_outcome unstarted = { .cause = DTSS_CAUSE_RELEASED };

	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), 0);
	for (int i = 0; i < 4; i++) {
		end_with(i < 2 ? suspension : unstarted);
		if (i % 2 == 1)
			reload();
		ck_assert(is_assigned());
		ck_assert_uint_eq(DTSS_ASSIGN_HISTORY(&r.assign), DTSS_HISTORY_RESUMED);
	}
	(_i ? snooze : fail_once)();
	ck_assert(is_assigned());
	ck_assert_uint_eq(DTSS_ASSIGN_HISTORY(&r.assign), DTSS_HISTORY_CONTINUED);
}
END_TEST

START_TEST(a_run_that_has_stored_a_result_keeps_its_record)
{
	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), 0);
	resume();
	ck_assert_int_eq(append(DTSS_LOG_RESULT, 0, "early", 5), 0);
	resume();
	ck_assert_uint_eq(attempt_count(), 3);
}
END_TEST

START_TEST(an_older_worker_starts_its_own_streams)
{
	for (int i = 0; i < 3; i++) {
		ck_assert_int_eq(record(DTSS_STEP_VALUE, 10), 0);
		print(0, "new ");
		resume();
	}
	snooze();
	r.knows = OLD_WORKER;
	ck_assert(is_assigned());
	ck_assert_uint_eq(DTSS_ASSIGN_HISTORY(&r.assign), DTSS_HISTORY_COPY);
	expect_steps();
	ck_assert_int_eq(record(DTSS_STEP_VALUE, 10), 0);
	print(0, "old ");
	snooze();
	r.knows = NEW_WORKER;
	ck_assert(is_assigned());
	print(0, "new");
	expect_steps();
	expect_output(1, "new new new ");
	expect_output(0, "old new");
}
END_TEST

/* The cases: a new kind of record, a large value, and many small ones. */
START_TEST(an_older_worker_gets_neither_new_steps_nor_their_retry)
{
	ck_assert_int_eq(record(_i == 0 ? DTSS_STEP_WAIT : DTSS_STEP_VALUE, _i == 1 ? DTSS_STEP_VALUE_LEN_MAX + 1 : 0),
			 0);
	while (_i == 2 && steps_len <= DTSS_STEPS_BYTES_MAX)
		ck_assert_int_eq(record(DTSS_STEP_VALUE, DTSS_STEP_VALUE_LEN_MAX), 0);
	for (int is_retry = 0; is_retry <= 1; is_retry++) {
		(is_retry ? fail_and_retry : fail_once)();
		r.knows = OLD_WORKER;
		r.slots = 0;
		rig_heartbeat(&r);
		r.slots = 1;
		ck_assert(!is_assigned());
		reload();
		ck_assert(!is_assigned());
		ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_EXPLAIN, id, &answer), 0);
		ck_assert_str_eq(answer.u.explanation->text, "the job has steps or waits that need a worker of release "
							     "0.10 or later, but worker \"w\" is older; upgrade it");
		r.knows = NEW_WORKER;
		ck_assert(is_assigned());
		expect_steps();
	}
}
END_TEST

START_TEST(a_copy_is_stored_whole_or_not_at_all)
{
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(record(DTSS_STEP_VALUE, DTSS_JOB_STEP_LEN_MAX), 0);
	(_i ? fail_and_retry : fail_once)();
	ck_assert(is_assigned());
	expect_steps();
	r.gate->append = DTSS_E_NOMEM;
	ck_assert_int_eq(record(DTSS_STEP_VALUE, 1), DTSS_E_NOMEM);
	r.gate->append = 0;
	resume(); /* The anchor has no steps of its own. */
	expect_steps();
	ck_assert_int_eq(record(DTSS_STEP_VALUE, 2), 0);
	ck_assert_uint_eq(answer.u.log.offset, steps_len);
	ck_assert_uint_eq(read_all(DTSS_LOG_STEPS, r.assign.attempt), steps_len);
	expect_steps();
}
END_TEST

/* The first attempt's last append was stored, but the second attempt had read the steps before that. */
START_TEST(no_page_comes_from_a_longer_earlier_stream)
{
	size_t known;

	ck_assert_int_eq(record(DTSS_STEP_VALUE, 100), 0);
	known = steps_len;
	ck_assert_int_eq(record(DTSS_STEP_VALUE, DTSS_JOB_STEP_LEN_MAX), 0);
	fail_once();
	ck_assert(is_assigned());
	steps_len = known;
	ck_assert_int_eq(record(DTSS_STEP_VALUE, DTSS_LOG_CHUNK_MAX - known - 19 - sizeof "step at 113" - 2), 0);
	ck_assert_uint_eq(steps_len, DTSS_LOG_CHUNK_MAX);
	expect_steps();
}
END_TEST

START_TEST(an_ended_run_cannot_append_to_the_stream_that_it_continued)
{
	uint64_t stale, live;

	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), 0);
	resume();
	stale = r.assign.fence;
	resume();
	live = r.assign.fence;
	r.assign.fence = stale;
	ck_assert_int_eq(record(DTSS_STEP_ERROR, 2), DTSS_E_FENCED);
	ck_assert_int_eq(append(DTSS_LOG_STDOUT, 0, "late", 4), DTSS_E_FENCED);
	r.assign.fence = live;
	expect_steps();
}
END_TEST

START_TEST(the_limits_refuse_an_append_and_lose_nothing)
{
	ck_assert_int_eq(append(DTSS_LOG_STEPS, 0, steps, DTSS_STEPS_CHUNK_MAX + 1), DTSS_E_TOO_BIG);
	for (int i = 0; i < 7; i++)
		ck_assert_int_eq(record(DTSS_STEP_VALUE, DTSS_JOB_STEP_LEN_MAX), 0);
	ck_assert_int_eq(record(DTSS_STEP_VALUE, DTSS_JOB_STEP_LEN_MAX), DTSS_E_TOO_BIG);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "16777216"));
	ck_assert_int_eq(append(DTSS_LOG_STEPS, steps_len, steps + steps_len, 100), DTSS_E_INVALID);
	ck_assert_int_eq(append(DTSS_LOG_STEPS, UINT64_MAX, steps, 100), DTSS_E_TOO_BIG);
	expect_steps();
}
END_TEST

START_TEST(a_reader_sees_no_message_in_any_page)
{
	static const struct dtss_principal reader = { .size = sizeof reader, .name = "r", .role = DTSS_ROLE_READER };
	struct dtss_step_record wait = { .size = sizeof wait,
					 .name = "#receive/pin#1",
					 .kind = DTSS_STEP_WAIT,
					 .verdict = DTSS_VERDICT_MESSAGE,
					 .message_name = "pin",
					 .value = "secret",
					 .value_len = 6 };
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_READ);

	steps_len = dtss_step_record_encode(&wait, steps, sizeof steps);
	ck_assert_int_eq(append(DTSS_LOG_STEPS, 0, steps, steps_len), 0);
	ck_assert_int_eq(record(DTSS_STEP_VALUE, 10), 0);
	expect_steps();
	wait.value = "\0\0\0\0\0\0";
	(void)dtss_step_record_encode(&wait, steps, sizeof steps);
	request.principal = &reader;
	request.u.log_read.task = id;
	request.u.log_read.attempt = (uint32_t)_i;
	for (size_t at = 0; at <= steps_len; at++) {
		request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .offset = at, .len = 1 };
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
		ck_assert_uint_eq(answer.u.log.offset, at);
		ck_assert_uint_eq(answer.u.log.len, at < steps_len);
		ck_assert(at == steps_len || *(const char *)answer.u.log.data == steps[at]);
	}
}
END_TEST

START_TEST(a_reader_sees_the_output_of_commands_only)
{
	static const struct dtss_principal reader = { .size = sizeof reader, .name = "r", .role = DTSS_ROLE_READER };
	static const char *const argv[] = { "true" };
	const struct dtss_task_spec command = { .size = sizeof command, .argv = argv, .argc = 1 };
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_READ);

	request.principal = &reader;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STDERR, .len = 1 };
	request.u.log_read.task = rig_local_submit(&r, &command);
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	rig_pass(&r, 10);
	request.u.log_read.task = id;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_DENIED);
	ck_assert_str_eq(answer.problem.expected, "you need the role admin, operator or submitter to read a job's log, "
						  "which may show its payload, but \"r\" has the role reader");
	request.u.log_read.chunk.stream = DTSS_LOG_VALUES;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
}
END_TEST

START_TEST(an_append_after_removed_steps_is_refused)
{
	const dtss_task_id first = id;

	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), 0);
	fail_and_retry();
	ck_assert(is_assigned());
	expect_steps();
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_REMOVE, first, &answer), 0);
	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), DTSS_E_OFFSET);
	ck_assert_uint_eq(rig_state(&r), DTSS_NODE_LEADING);
}
END_TEST

START_TEST(retention_keeps_the_steps_that_a_waiting_retry_inherits)
{
	const struct dtss_retention_rule rule = { .age_ms = 60000 };
	const struct dtss_retention retention = { .size = sizeof retention, .rules = &rule, .rule_count = 1 };
	const dtss_task_id first = id;

	ck_assert_int_eq(dtss_node_retention(r.node, &retention), 0);
	ck_assert_int_eq(record(DTSS_STEP_ERROR, 1), 0);
	fail_and_retry();
	r.slots = 0;
	rig_heartbeat(&r);
	rig_pass(&r, DAY_MS / 6);
	r.slots = 1;
	ck_assert(is_assigned());
	expect_steps();
	end_with((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT });
	rig_pass(&r, DAY_MS / 6);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, first, &answer), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), DTSS_E_NOT_FOUND);
}
END_TEST

Suite *suite_unit_node_streams(void)
{
	Suite *suite = suite_create("unit/node_streams");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, set_up, tear_down);
	tcase_add_test(tcase, a_job_with_a_step_in_every_run_keeps_two_attempts);
	tcase_add_test(tcase, an_ordinary_job_that_snoozes_keeps_two);
	tcase_add_test(tcase, output_goes_after_that_of_earlier_runs_and_only_once);
	tcase_add_loop_test(tcase, a_job_that_logs_and_snoozes_5000_times_keeps_every_line, NEW_WORKER,
			    LEASE_WORKER + 1);
	tcase_add_test(tcase, a_lease_counts_its_snoozes_until_it_logs);
	tcase_add_test(tcase, a_full_log_drops_text_but_not_a_failure);
	tcase_add_test(tcase, a_store_full_of_history_takes_the_start_of_a_log);
	tcase_add_loop_test(tcase, a_log_is_dropped_if_pruning_cannot_make_room, 0, 3);
	tcase_add_test(tcase, the_reader_of_a_dropped_log_gets_a_notice);
	tcase_add_test(tcase, a_store_that_is_half_full_drops_logs_and_nothing_else);
	tcase_add_test(tcase, a_store_that_is_half_full_takes_the_output_of_an_older_worker);
	tcase_add_test(tcase, a_log_line_shares_the_commit_of_its_outcome);
	tcase_add_loop_test(tcase, only_a_run_after_a_suspension_is_resumed, 0, 2);
	tcase_add_test(tcase, a_run_that_has_stored_a_result_keeps_its_record);
	tcase_add_test(tcase, an_older_worker_starts_its_own_streams);
	tcase_add_loop_test(tcase, an_older_worker_gets_neither_new_steps_nor_their_retry, 0, 3);
	tcase_add_loop_test(tcase, a_copy_is_stored_whole_or_not_at_all, 0, 2);
	tcase_add_test(tcase, no_page_comes_from_a_longer_earlier_stream);
	tcase_add_test(tcase, an_ended_run_cannot_append_to_the_stream_that_it_continued);
	tcase_add_test(tcase, the_limits_refuse_an_append_and_lose_nothing);
	tcase_add_loop_test(tcase, a_reader_sees_no_message_in_any_page, 0, 2);
	tcase_add_test(tcase, a_reader_sees_the_output_of_commands_only);
	tcase_add_test(tcase, an_append_after_removed_steps_is_refused);
	tcase_add_test(tcase, retention_keeps_the_steps_that_a_waiting_retry_inherits);
	suite_add_tcase(suite, tcase);
	return suite;
}
