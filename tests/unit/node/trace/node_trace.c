/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fail_mem.h"
#include "support/rig.h"

Suite *suite_unit_node_trace(void);

/* The mirror's replay is compared with the node at every step of the rig. */
START_TEST(a_failed_trace_begins_again_with_a_snapshot)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct rig r = { 0 };
	size_t segments;

	rig_open(&r);
	rig_submit(&r, "a");
	dtss_node_info(r.node, &info);
	ck_assert_uint_eq(info.tracing, 1);
	r.mirror->write = DTSS_E_NOSPC;
	rig_submit(&r, "b");
	dtss_node_info(r.node, &info);
	ck_assert_uint_eq(info.tracing, 0);
	ck_assert_int_eq(info.trace_error, DTSS_E_NOSPC);
	segments = r.mirror->segments;
	r.mirror->write = 0;
	rig_submit(&r, "c");
	ck_assert_uint_eq(r.mirror->segments, segments); /* not at once */
	rig_pass(&r, 60000);
	rig_submit(&r, "d");
	rig_step(&r);
	dtss_node_info(r.node, &info);
	ck_assert_uint_eq(info.tracing, 1);
	ck_assert_int_eq(info.trace_error, 0);
	ck_assert_uint_eq(r.mirror->segments, segments + 1);
	rig_close(&r);
}
END_TEST

/* A commit that failed leaves an engine that nobody wants: the trace goes on with the next. */
START_TEST(after_a_commit_of_unknown_outcome_it_is_recorded_again)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_task_spec spec = rig_spec("a");
	struct dtss_answer answer;
	struct rig r = { 0 };
	size_t segments;

	rig_open(&r);
	segments = r.mirror->segments;
	r.gate->commit = DTSS_E_UNKNOWN;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_UNKNOWN);
	dtss_node_info(r.node, &info);
	ck_assert_uint_eq(info.tracing, 0);
	ck_assert_uint_eq(r.mirror->segments, segments); /* no snapshot for each try */
	r.gate->commit = 0;
	rig_pass(&r, 10000);
	rig_submit(&r, "b");
	rig_step(&r);
	dtss_node_info(r.node, &info);
	ck_assert_uint_eq(info.tracing, 1);
	ck_assert_uint_eq(r.mirror->segments, segments + 1);
	rig_close(&r);
}
END_TEST

START_TEST(a_segment_that_cannot_begin_is_told)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct rig r = { 0 };

	rig_open(&r);
	r.mirror->begin = DTSS_E_IO;
	r.mirror->segment_frames = 1;
	rig_submit(&r, "a");
	for (int i = 0; i < 40; i++)
		rig_submit(&r, "b");
	dtss_node_info(r.node, &info);
	ck_assert_int_eq(info.trace_error, DTSS_E_IO);
	ck_assert_uint_eq(info.tracing, 0);
	rig_close(&r);
}
END_TEST

/* S62. The engine notices the step before it looks at the heartbeat. */
START_TEST(a_rejected_heartbeat_after_a_step_of_the_wall_clock_replays)
{
	const struct dtss_heartbeat hb = {
		.size = sizeof hb, .name = "x", .kind = DTSS_WORKER_AGENT, .incarnation = 1, .epoch = 99
	};
	struct dtss_request request = rig_request(DTSS_REQUEST_HEARTBEAT);
	struct dtss_task_spec spec = rig_spec("a");
	struct dtss_answer answer;
	struct rig r = { 0 };

	rig_open(&r);
	spec.delay_ms = 60000;
	rig_local_submit(&r, &spec);
	rig_step(&r);
	r.wall_ns -= INT64_C(5000000000);
	request.u.heartbeat = &hb;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_EPOCH);
	mirror_same(r.mirror, r.node);
	rig_close(&r);
}
END_TEST

/* The engine finishes the waiting task before it creates the replacement. */
static void mark_waiting_task(struct rig *r, struct fail_mem *memory, size_t n)
{
	struct dtss_request mark = rig_request(DTSS_REQUEST_RETRY);

	mark.u.task = rig_submit(r, "a");
	mark.mark = "done by hand";
	memory->fail_at = memory->count + n;
	(void)dtss_node_request(r->node, rig_now(r), &mark);
	rig_step(r);
}

/* The engine drops the assignment of a condition if it has no memory to rewrite it, and hands out the next action. */
static void assign_conditions(struct rig *r, struct fail_mem *memory, size_t n)
{
	static const char *const argv[] = { "true" }, *const tags[] = { DTSS_TAG_RELEASE_2, DTSS_TAG_RELEASE_3,
									DTSS_TAG_RELEASE_4 };
	const struct dtss_task_spec spec = { .size = sizeof spec, .argv = argv, .argc = 1, .run_if = "true" };
	const struct dtss_heartbeat hb = { .size = sizeof hb,
					   .name = "w",
					   .kind = DTSS_WORKER_AGENT,
					   .incarnation = 1,
					   .max_tasks = 2,
					   .tags = tags,
					   .tag_count = 3 };
	struct dtss_request request = rig_request(DTSS_REQUEST_HEARTBEAT);

	rig_local_submit(r, &spec);
	rig_local_submit(r, &spec);
	request.u.heartbeat = &hb;
	rig_begin(r, &request);
	memory->fail_at = memory->count + n;
	rig_step(r);
	rig_listen(r);
	ck_assert(r->assigns == 2 || memory->count >= memory->fail_at);
}

/* S62, P12: a segment ends before a call that a replay with enough memory would not repeat exactly. */
START_TEST(a_trace_replays_whichever_allocation_fails)
{
	int has_failed = 1;

	for (size_t n = 1; has_failed; n++) {
		struct fail_mem memory;
		struct rig r = { .mem = &memory.mem };

		fail_mem_init(&memory, 0);
		rig_open(&r);
		(_i ? assign_conditions : mark_waiting_task)(&r, &memory, n);
		has_failed = memory.count >= memory.fail_at;
		rig_close(&r);
	}
}
END_TEST

Suite *suite_unit_node_trace(void)
{
	Suite *s = suite_create("unit_node_trace");
	TCase *t = tcase_create("node_trace");

	tcase_add_test(t, a_failed_trace_begins_again_with_a_snapshot);
	tcase_add_test(t, after_a_commit_of_unknown_outcome_it_is_recorded_again);
	tcase_add_test(t, a_segment_that_cannot_begin_is_told);
	tcase_add_test(t, a_rejected_heartbeat_after_a_step_of_the_wall_clock_replays);
	tcase_add_loop_test(t, a_trace_replays_whichever_allocation_fails, 0, 2);
	suite_add_tcase(s, t);
	return s;
}
