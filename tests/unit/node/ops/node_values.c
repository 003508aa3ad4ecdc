/* SPDX-License-Identifier: MIT */
/* S83: emitted values, and their readers. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "node/ops/ops.h"
#include "support/bridge.h"
#include "support/rig.h"

Suite *suite_unit_node_values(void);

#define READER_TOKEN 1000000

static const struct dtss_typed_outcome success = { .cause = DTSS_CAUSE_EXIT };
static const struct dtss_typed_outcome failure = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
static const struct dtss_typed_outcome release = { .cause = DTSS_CAUSE_RELEASED };
static const struct dtss_typed_outcome snooze = {
	.cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_DELAY, .delay_ms = 1, .has_stored = 1
};
static const struct dtss_typed_outcome interruption = { .cause = DTSS_CAUSE_RELEASED,
							.circumstance = DTSS_CIRCUMSTANCE_DELAY,
							.has_stored = 1 };

static struct rig r;
static struct dtss_answer answer;
static dtss_task_id id;
static uint64_t emitted;                  /* by the current run */
static struct dtss_values_read cursor;    /* of the reader */
static int is_waiting;                    /* 1: the reader's request has no response yet. */
static int result;                        /* of the last one */
static char seen[4 * DTSS_LOG_CHUNK_MAX]; /* by the reader; "R" is a restart, and "E" the end */

static void take_page(const struct dtss_answer *response)
{
	const struct dtss_values_page *page = response->u.values;

	is_waiting = 0;
	result = response->result;
	if (result != 0)
		return;
	(void)snprintf(seen + strlen(seen), sizeof seen - strlen(seen), "%s%.*s%s", page->has_restarted ? "R" : "",
		       (int)page->len, page->data, page->has_ended ? "E" : "");
	cursor.attempt = page->attempt;
	cursor.offset = page->offset + page->len;
}

/* Hands the reader its response, and returns the result of any other one. */
static int settle(void)
{
	int other = 1;

	rig_step(&r);
	for (answer.size = sizeof answer; dtss_node_answer(r.node, &answer) == 1;) {
		if (answer.token == READER_TOKEN)
			take_page(&answer);
		else
			other = answer.result;
	}
	return other;
}

static void ask_page(uint32_t wait_ms)
{
	const struct dtss_request request = {
		.size = sizeof request, .type = DTSS_REQUEST_VALUES, .token = READER_TOKEN, .u.values = &cursor
	};

	cursor.wait_ms = wait_ms;
	is_waiting = 1;
	ck_assert_int_eq(dtss_node_request(r.node, rig_now(&r), &request), 0);
	(void)settle();
}

static void restart_reader(void)
{
	cursor = (struct dtss_values_read){ .size = sizeof cursor, .task = id };
	seen[0] = '\0';
}

/* Reads until the stream has ended or the reader waits. */
static void follow(void)
{
	(void)settle();
	while (!is_waiting && strchr(seen, 'E') == NULL) {
		ask_page(DTSS_VALUES_WAIT_MS_MAX);
		ck_assert_int_eq(result, 0);
	}
}

static int append_at(uint64_t offset, const char *lines)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_APPEND);

	request.u.log_append.task = id;
	request.u.log_append.chunk =
		(struct dtss_log_chunk){ r.assign.fence, DTSS_LOG_VALUES, 0, offset, lines, strlen(lines) };
	(void)rig_begin(&r, &request);
	return settle();
}

static void emit(const char *lines)
{
	ck_assert_int_eq(append_at(emitted, lines), 0);
	emitted += strlen(lines);
}

static void start_run(void)
{
	const uint64_t fence = r.assign.fence;

	r.slots = 1;
	for (int i = 0; i < 1000 && r.assign.fence == fence; i++) {
		rig_heartbeat(&r);
		if (r.assign.fence == fence)
			rig_pass(&r, 50);
	}
	ck_assert_uint_ne(r.assign.fence, fence);
	emitted = 0;
}

static void end_run(struct dtss_typed_outcome typed)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];

	typed.size = sizeof typed;
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_ENDED, 0);
	r.reports[0].attempt = r.assign.attempt;
	ck_assert_int_eq(dtss_outcome_pack(&typed, &r.reports[0].outcome, text), 0);
	r.slots = 0;
	rig_heartbeat(&r);
	ck_assert_int_eq(r.acks[0].result, 0);
}

static int control(uint32_t type)
{
	struct dtss_request request = rig_request(type);

	request.u.task = id;
	(void)rig_begin(&r, &request);
	return settle();
}

static void set_up(void)
{
	struct dtss_task_spec spec = rig_spec("job");

	rig_open(&r);
	r.knows = 2;
	spec.retry.attempts_max = 10;
	spec.retry.backoff_ms_max = spec.retry.backoff_ms_min = 10;
	id = rig_local_submit(&r, &spec);
	is_waiting = result = 0;
	restart_reader();
}

static void tear_down(void)
{
	rig_close(&r);
}

/* Each letter is a run: the capital ones emit its number. They fail, snooze, are released or are interrupted. */
static const struct {
	const char *runs, *expected;
} histories[] = {
	{ "", "9\nE" },
	{ "F", "0\nR9\nE" },
	{ "ff", "9\nE" },
	{ "FffF", "0\nR3\nR9\nE" },
	{ "SSsS", "0\n1\n3\n9\nE" },
	{ "sSf", "1\nR9\nE" },
	{ "SsrrS", "0\n4\n9\nE" },
	{ "SR", "0\n1\nR9\nE" },
	{ "Srf", "0\nR9\nE" },
	{ "FSS", "0\nR1\n2\n9\nE" },
	{ "I", "0\nR9\nE" },
	{ "SIS", "0\n1\nR2\n9\nE" },
	{ "SiI", "0\nR2\nR9\nE" },
};

START_TEST(an_early_reader_and_a_late_one_see_the_same)
{
	for (const char *run = histories[_i].runs; *run != '\0'; run++) {
		const char line[] = { (char)('0' + (run - histories[_i].runs)), '\n', '\0' };

		follow();
		start_run();
		follow();
		if (strchr("FSRI", *run) != NULL)
			emit(line);
		follow();
		if (strchr("Ff", *run) != NULL)
			end_run(failure);
		else if (strchr("Ii", *run) != NULL)
			end_run(interruption);
		else
			end_run(strchr("Ss", *run) != NULL ? snooze : release);
	}
	start_run();
	emit("9\n");
	follow();
	end_run(success);
	follow();
	ck_assert_str_eq(seen, histories[_i].expected);
	restart_reader();
	follow();
	ck_assert_str_eq(seen, histories[_i].expected);
}
END_TEST

START_TEST(a_wait_ends_with_a_value_or_at_its_deadline)
{
	ask_page(1000);
	rig_pass(&r, 999);
	ck_assert(settle() == 1 && is_waiting);
	rig_pass(&r, 1);
	ck_assert(settle() == 1 && !is_waiting && result == 0 && seen[0] == '\0');
	start_run();
	ask_page(1000);
	emit("\"a\"\n{\"b\":[1]}\n");
	ck_assert_str_eq(seen, "\"a\"\n{\"b\":[1]}\n");
	ask_page(0);
	ck_assert(!is_waiting);
	ask_page(1000); /* The node closes during this one. */
}
END_TEST

START_TEST(a_cancelled_job_ends_its_stream_when_it_has_stopped)
{
	start_run();
	ck_assert_int_eq(control(DTSS_REQUEST_CANCEL), 0);
	follow();
	emit("1\n");
	follow();
	ck_assert_str_eq(seen, "1\n");
	end_run((struct dtss_typed_outcome){ .cause = DTSS_CAUSE_CANCEL });
	follow();
	ck_assert_str_eq(seen, "1\nE");
	ck_assert_int_eq(append_at(2, "2\n"), DTSS_E_FENCED);
	ck_assert_int_eq(control(DTSS_REQUEST_REMOVE), 0);
	ask_page(0);
	ck_assert_int_eq(result, DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_job_that_never_runs_has_an_empty_stream)
{
	follow();
	ck_assert_int_eq(control(DTSS_REQUEST_CANCEL), 0);
	ck_assert_str_eq(seen, "E");
}
END_TEST

START_TEST(a_reader_and_a_writer_continue_with_the_next_leader)
{
	start_run();
	emit("1\n");
	end_run(snooze);
	start_run();
	emit("2\n");
	follow();
	r.gate->commit = DTSS_E_AGAIN;
	ck_assert_int_lt(control(DTSS_REQUEST_CANCEL), 0);
	ck_assert(!is_waiting && result == DTSS_E_NOT_LEADER);
	r.gate->commit = result = 0;
	rig_pass(&r, 2000);
	follow();
	ck_assert_int_eq(append_at(0, "2\n3\n"), 0);
	ck_assert_str_eq(seen, "1\n2\n3\n");
}
END_TEST

START_TEST(a_scheduler_that_leaves_holds_no_reader)
{
	follow();
	ck_assert_int_ge(dtss_node_leave(r.node, rig_now(&r), 0), 0);
	ck_assert(settle() == 1 && !is_waiting);
	ask_page(1000);
	ck_assert(!is_waiting && result == 0);
}
END_TEST

START_TEST(pages_hold_whole_values_up_to_the_limits)
{
	static char line[DTSS_EMIT_LEN_MAX + 3];
	int rc = 0;

	start_run();
	memset(line, '1', DTSS_EMIT_LEN_MAX + 1);
	line[DTSS_EMIT_LEN_MAX + 1] = '\n';
	ck_assert_int_eq(append_at(0, line), DTSS_E_TOO_BIG);
	for (; rc == 0; emitted += DTSS_EMIT_LEN_MAX + 1)
		rc = append_at(emitted, line + 1);
	ck_assert_int_eq(rc, DTSS_E_TOO_BIG);
	end_run(success);
	while (strchr(seen, 'E') == NULL) {
		seen[0] = '\0';
		ask_page(0);
		ck_assert(result == 0 && cursor.offset % (DTSS_EMIT_LEN_MAX + 1) == 0);
	}
	ck_assert_uint_eq(cursor.offset / (DTSS_EMIT_LEN_MAX + 1), DTSS_LOG_STREAM_MAX / (DTSS_EMIT_LEN_MAX + 1));
}
END_TEST

START_TEST(only_whole_lines_of_json_are_stored)
{
	static const char *const refused[] = { "1",     "\n",         "1\n2",           "1 2\n",
					       "NaN\n", "[1\n",       "[\r1]\n",        "\"\xff\"\n",
					       "1\n\n", "\"\xc3\"\n", "\"\xc0\xaf\"\n", "\"\xed\xa0\x80\"\n" };

	start_run();
	for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
		ck_assert_msg(append_at(0, refused[i]) == DTSS_E_INVALID, "chunk %zu", i);
	emit("[[[[[[]]]]]]\n\"\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\"\n");
}
END_TEST

START_TEST(a_wrong_cursor_or_wait_is_refused)
{
	static const struct dtss_values_read wrong[] = { { .attempt = 0, .offset = 3 },
							 { .attempt = 1, .offset = 1 },
							 { .attempt = 1, .offset = 4 },
							 { .attempt = 1, .offset = UINT64_MAX },
							 { .attempt = 2 },
							 { .wait_ms = DTSS_VALUES_WAIT_MS_MAX + 1 } };

	start_run();
	emit("12\n");
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		cursor.attempt = wrong[i].attempt;
		cursor.offset = wrong[i].offset;
		ask_page(wrong[i].wait_ms);
		ck_assert_msg(result == DTSS_E_INVALID, "request %zu", i);
	}
}
END_TEST

START_TEST(the_number_of_waiting_readers_is_limited)
{
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_VALUES,
					      .u.values = &cursor };

	cursor.wait_ms = 1000;
	for (int i = 0; i < DTSS_VALUES_READERS_MAX; i++)
		ck_assert_int_eq(dtss_node_request(r.node, rig_now(&r), &request), 0);
	ask_page(1000);
	ck_assert_int_eq(result, DTSS_E_FULL);
	rig_pass(&r, 1000);
	ck_assert_int_eq(settle(), 0);
	ask_page(1000);
	ck_assert(is_waiting);
}
END_TEST

/* ---- over a link ---- */

static struct bridge bridge;
static struct program client;

static void link_pass(uint64_t ms)
{
	(void)dtss_node_step(client.node, bridge_now(&bridge));
	bridge_pass(&bridge, ms);
	(void)dtss_node_step(client.node, bridge_now(&bridge));
}

START_TEST(readers_neither_block_their_link_nor_outlast_it)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job" };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_VALUES,
					      .u.values = &cursor };

	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &client), 0);
	cursor = (struct dtss_values_read){ .size = sizeof cursor, .wait_ms = DTSS_VALUES_WAIT_MS_MAX };
	ck_assert_int_eq(dtss_node_submit(client.node, bridge_now(&bridge), &spec, &cursor.task), 0);
	for (int i = 0; i < DTSS_LINK_ASKED_MAX; i++)
		ck_assert_int_eq(dtss_node_request(client.node, bridge_now(&bridge), &request), 0);
	link_pass(1);
	link_pass(200);
	ck_assert_uint_gt(bridge.lead->ops->values.count, 0);
	ck_assert_uint_le(bridge.lead->ops->values.count, DTSS_LINK_ASKED_MAX / 2);
	bridge_leave(&client);
	bridge_pass(&bridge, 1);
	ck_assert_uint_eq(bridge.lead->ops->values.count, 0);
	bridge_close(&bridge);
}
END_TEST

Suite *suite_unit_node_values(void)
{
	Suite *suite = suite_create("unit/node_values");
	TCase *tcase = tcase_create("all"), *linked = tcase_create("linked");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, set_up, tear_down);
	tcase_add_loop_test(tcase, an_early_reader_and_a_late_one_see_the_same, 0,
			    sizeof histories / sizeof histories[0]);
	tcase_add_test(tcase, a_wait_ends_with_a_value_or_at_its_deadline);
	tcase_add_test(tcase, a_cancelled_job_ends_its_stream_when_it_has_stopped);
	tcase_add_test(tcase, a_job_that_never_runs_has_an_empty_stream);
	tcase_add_test(tcase, a_reader_and_a_writer_continue_with_the_next_leader);
	tcase_add_test(tcase, a_scheduler_that_leaves_holds_no_reader);
	tcase_add_test(tcase, pages_hold_whole_values_up_to_the_limits);
	tcase_add_test(tcase, only_whole_lines_of_json_are_stored);
	tcase_add_test(tcase, a_wrong_cursor_or_wait_is_refused);
	tcase_add_test(tcase, the_number_of_waiting_readers_is_limited);
	suite_add_tcase(suite, tcase);
	tcase_add_test(linked, readers_neither_block_their_link_nor_outlast_it);
	suite_add_tcase(suite, linked);
	return suite;
}
