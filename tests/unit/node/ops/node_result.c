/* SPDX-License-Identifier: MIT */
/* What an attempt leaves for others. */
#include <check.h>
#include <string.h>
#include "support/fail_mem.h"
#include "support/rig.h"

Suite *suite_unit_node_result(void);

static char bytes[DTSS_RESULT_LEN_MAX + 1];

static int leave(struct rig *r, dtss_task_id id, uint64_t fence, const void *data, size_t len,
		 struct dtss_answer *ret_answer)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_APPEND);

	request.u.log_append.task = id;
	request.u.log_append.chunk.fence = fence;
	request.u.log_append.chunk.stream = DTSS_LOG_RESULT;
	request.u.log_append.chunk.data = data;
	request.u.log_append.chunk.len = len;
	return rig_ask(r, &request, ret_answer);
}

static int read_into(struct rig *r, dtss_task_id id, size_t room, struct dtss_answer *ret_answer)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_READ);

	request.u.log_read.task = id;
	request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	request.u.log_read.chunk.len = room;
	return rig_ask(r, &request, ret_answer);
}

static int result_of(struct rig *r, dtss_task_id id, struct dtss_answer *ret_answer)
{
	return read_into(r, id, DTSS_RESULT_LEN_MAX, ret_answer);
}

static dtss_task_id running(struct rig *r)
{
	dtss_task_id id;

	rig_open(r);
	id = rig_submit(r, "a");
	r->slots = 1;
	rig_heartbeat(r);
	ck_assert_uint_eq(r->assign.task.v, id.v);
	return id;
}

START_TEST(it_is_there_as_it_was_left)
{
	static const size_t lengths[] = {
		0, 1, 255, 256, DTSS_RESULT_SMALL_MAX, DTSS_RESULT_SMALL_MAX + 1, DTSS_RESULT_LEN_MAX
	};
	struct dtss_answer answer;
	size_t i;

	for (i = 0; i < sizeof bytes; i++)
		bytes[i] = (char)(i * 7 + i / 251);
	for (i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
		struct rig r = { 0 };
		dtss_task_id id = running(&r);

		ck_assert_int_eq(result_of(&r, id, &answer), DTSS_E_NOT_FOUND);
		ck_assert_str_eq(answer.problem.field, "result");
		ck_assert_int_eq(leave(&r, id, r.assign.fence, bytes, lengths[i], &answer), 0);
		ck_assert_uint_eq(answer.u.log.offset, lengths[i]);
		rig_reports(&r, id, r.assign.fence, DTSS_REPORT_ENDED, 0);
		rig_heartbeat(&r);
		ck_assert_int_eq(result_of(&r, id, &answer), 0);
		ck_assert_uint_eq(answer.u.log.len, lengths[i]);
		if (lengths[i])
			ck_assert_mem_eq(answer.u.log.data, bytes, lengths[i]);
		ck_assert_uint_eq(answer.u.log.ended, 1);
		rig_close(&r);
	}
}
END_TEST

/* Clients of 0.2 and 0.3 ask for 0 or for 65,536 bytes. */
START_TEST(an_older_client_gets_a_small_result_or_an_error)
{
	const size_t len = DTSS_RESULT_SMALL_MAX + (size_t)_i % 2;
	struct dtss_answer answer;
	struct rig r = { 0 };
	dtss_task_id id = running(&r);

	ck_assert_int_eq(leave(&r, id, r.assign.fence, bytes, len, &answer), 0);
	ck_assert_int_eq(read_into(&r, id, _i < 2 ? 0 : DTSS_RESULT_SMALL_MAX, &answer), _i % 2 ? DTSS_E_VERSION : 0);
	ck_assert_uint_eq(answer.u.log.len, _i % 2 ? 0 : len);
	if (_i % 2)
		ck_assert_ptr_nonnull(strstr(answer.problem.expected, "release 0.4"));
	rig_close(&r);
}
END_TEST

START_TEST(the_first_one_counts)
{
	struct dtss_answer answer;
	struct rig r = { 0 };
	dtss_task_id id = running(&r);

	ck_assert_int_eq(leave(&r, id, r.assign.fence, "first", 5, &answer), 0);
	ck_assert_int_eq(leave(&r, id, r.assign.fence, "first", 5, &answer), 0); /* its answer was lost */
	ck_assert_int_eq(leave(&r, id, r.assign.fence, "another, longer", 15, &answer), 0);
	ck_assert_int_eq(result_of(&r, id, &answer), 0);
	ck_assert_uint_eq(answer.u.log.len, 5);
	ck_assert_mem_eq(answer.u.log.data, "first", 5);
	rig_close(&r);
}
END_TEST

START_TEST(a_write_that_breaks_the_store_fails_the_node)
{
	const int32_t error = _i == 0 ? DTSS_E_IO : DTSS_E_CORRUPT;
	struct dtss_answer answer;
	struct rig r = { 0 };
	dtss_task_id id = running(&r);

	r.gate->append = error;
	ck_assert_int_eq(leave(&r, id, r.assign.fence, "x", 1, &answer), error);
	ck_assert_uint_eq(rig_state(&r), DTSS_NODE_FAILED);
	rig_close(&r);
}
END_TEST

START_TEST(what_is_wrong_is_refused_and_leaves_nothing)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_APPEND);
	struct dtss_answer answer;
	struct rig r = { 0 };
	dtss_task_id id = running(&r);

	ck_assert_int_eq(leave(&r, id, r.assign.fence, bytes, sizeof bytes, &answer), DTSS_E_TOO_BIG);
	ck_assert_str_eq(answer.problem.expected, "a result of at most 2097152 bytes");
	ck_assert_int_eq(leave(&r, id, r.assign.fence + 1, "x", 1, &answer), DTSS_E_FENCED);
	request.u.log_append.task = id;
	request.u.log_append.chunk.fence = r.assign.fence;
	request.u.log_append.chunk.stream = DTSS_LOG_RESULT;
	request.u.log_append.chunk.offset = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "offset");
	ck_assert_int_eq(result_of(&r, id, &answer), DTSS_E_NOT_FOUND);
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	ck_assert_int_eq(leave(&r, id, r.assign.fence, "x", 1, &answer), DTSS_E_FENCED);
	rig_close(&r);
}
END_TEST

/* Finished work of a lost attempt is not thrown away; it would be worth less without its result. */
START_TEST(a_late_success_has_its_result_too)
{
	struct dtss_answer answer;
	struct rig r = { 0 };
	dtss_task_id id = running(&r);
	uint64_t fence = r.assign.fence;

	rig_holds(&r, id, fence, DTSS_ATTEMPT_RUNNING);
	rig_reports(&r, id, fence, DTSS_REPORT_STARTED, 0);
	rig_heartbeat(&r);
	rig_pass(&r, 60000);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_READY);
	ck_assert_int_eq(leave(&r, id, fence, "late", 4, &answer), 0);
	r.slots = 0;
	rig_reports(&r, id, fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_SUCCEEDED);
	ck_assert_int_eq(result_of(&r, id, &answer), 0);
	ck_assert_uint_eq(answer.u.log.len, 4);
	rig_close(&r);
}
END_TEST

/* P12: after DTSS_E_FENCED, the writer would give up a late result or a task's input. */
START_TEST(a_lack_of_memory_does_not_fence_a_writer)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_LOG_APPEND);
	struct dtss_task_spec spec = rig_spec("b");
	struct dtss_answer answer;
	struct fail_mem memory;
	struct rig r = { .mem = &memory.mem };
	int rc = DTSS_E_NOMEM;

	fail_mem_init(&memory, 0);
	request.u.log_append.task = running(&r);
	request.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = r.assign.fence, .stream = _i ? DTSS_LOG_INPUT : DTSS_LOG_RESULT, .data = "x", .len = 1
	};
	rig_pass(&r, 60000);
	spec.input = 1;
	if (_i)
		request.u.log_append.task = rig_local_submit(&r, &spec);
	for (size_t n = 2; rc == DTSS_E_NOMEM; n++) { /* The first allocation is the request itself. */
		memory.fail_at = memory.count + n;
		rc = rig_ask(&r, &request, &answer);
	}
	ck_assert_int_eq(rc, 0);
	rig_close(&r);
}
END_TEST

START_TEST(a_program_leaves_one_itself)
{
	struct dtss_task_spec spec = rig_spec("a");
	struct dtss_answer answer;
	struct dtss_work work;
	struct rig r = { 0 };
	dtss_task_id id;

	rig_open(&r);
	id = rig_local_submit(&r, &spec);
	ck_assert_int_eq(dtss_node_result(r.node, rig_now(&r), 1, "x", 1), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	ck_assert_int_eq(dtss_node_result(r.node, rig_now(&r), work.fence, bytes, sizeof bytes), DTSS_E_TOO_BIG);
	ck_assert_int_eq(dtss_node_result(r.node, rig_now(&r), work.fence, "42", 2), 0);
	ck_assert_int_eq(dtss_node_result(r.node, rig_now(&r), work.fence, "43", 2), DTSS_E_STATE);
	ck_assert_int_eq(rig_finish(&r, work.fence, NULL), 0);
	ck_assert_int_eq(dtss_node_result(r.node, rig_now(&r), work.fence, "44", 2), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(result_of(&r, id, &answer), 0);
	ck_assert_mem_eq(answer.u.log.data, "42", 2);
	rig_close(&r);
}
END_TEST

Suite *suite_unit_node_result(void)
{
	Suite *suite = suite_create("unit/node_result");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, it_is_there_as_it_was_left);
	tcase_add_loop_test(tcase, an_older_client_gets_a_small_result_or_an_error, 0, 4);
	tcase_add_test(tcase, the_first_one_counts);
	tcase_add_loop_test(tcase, a_write_that_breaks_the_store_fails_the_node, 0, 2);
	tcase_add_test(tcase, what_is_wrong_is_refused_and_leaves_nothing);
	tcase_add_test(tcase, a_late_success_has_its_result_too);
	tcase_add_loop_test(tcase, a_lack_of_memory_does_not_fence_a_writer, 0, 2);
	tcase_add_test(tcase, a_program_leaves_one_itself);
	suite_add_tcase(suite, tcase);
	return suite;
}
