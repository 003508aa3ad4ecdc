/* SPDX-License-Identifier: MIT */
/* S53: operations on prefetched tasks. The test plays the worker, by reporting to the engine. */
#include <check.h>
#include <string.h>
#include "codec/prefetch.h"
#include "support/share/forecast_rig.h"

Suite *suite_unit_node_recall(void);

#define PENDING 1

static const uint32_t types[] = { DTSS_REQUEST_HOLD, DTSS_REQUEST_CANCEL, DTSS_REQUEST_PRIORITY };
static struct dtss_sched *sched;
static dtss_task_id array, prefetched;

static struct dtss_task_view view_of(dtss_task_id id)
{
	struct dtss_task_view view = { 0 };

	ck_assert_int_eq(dtss_sched_task_get(sched, id, &view), 0);
	return view;
}

/* Returns the result of the request, or PENDING. */
static int response(void)
{
	for (int i = 0; i < 10; i++)
		ck_assert_int_eq(dtss_node_step(farm.node, farm.now), 0);
	return dtss_node_answer(farm.node, &farm.answer) == 1 ? farm.answer.result : PENDING;
}

static int request(struct dtss_request r)
{
	r.size = sizeof r;
	ck_assert_int_eq(dtss_node_request(farm.node, farm.now, &r), 0);
	return response();
}

static int operate(uint32_t type, dtss_task_id id)
{
	return request((struct dtss_request){ .type = type, .u.priority = { id, 5 } });
}

static int report(dtss_task_id id, uint32_t kind, struct dtss_outcome outcome)
{
	const struct dtss_report r = { sizeof r, id, view_of(id).attempts[0].fence, 1, kind, outcome };

	ck_assert_int_eq(dtss_sched_report(sched, farm.now, &r), 0);
	return response();
}

static int give_back(void)
{
	return report(prefetched, DTSS_REPORT_ENDED, (struct dtss_outcome){ DTSS_CAUSE_RELEASED, .err = 65540 });
}

static int start(dtss_task_id id)
{
	return report(id, DTSS_REPORT_STARTED, (struct dtss_outcome){ 0 });
}

static dtss_task_id submit(const char *indices)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "t", .array = indices };
	dtss_task_id id;

	ck_assert_int_eq(dtss_sched_submit(sched, farm.now, &spec, &id), 0);
	return id;
}

static void set_up(void)
{
	dtss_task_id id;

	farm_open();
	sched = dtss_node_sched(farm.node);
	farm_worker("w", 1, DTSS_TAG_PREFETCH_AUTO);
	for (int i = 0; i < 8; i++) {
		id = submit(NULL);
		(void)response();
		(void)report(id, DTSS_REPORT_ENDED, (struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT });
	}
	array = submit("0-1");
	prefetched.v = DTSS_ARRAY_TASK(array.v, 1);
	(void)response();
	(void)start((dtss_task_id){ DTSS_ARRAY_TASK(array.v, 0) });
	ck_assert_uint_eq(view_of(prefetched).state, DTSS_TASK_LEASED);
}

START_TEST(an_operation_applies_once_the_task_is_back)
{
	static const uint32_t states[] = { DTSS_TASK_HELD, DTSS_TASK_CANCELLED, DTSS_TASK_READY };

	ck_assert_int_eq(operate(types[_i], prefetched), PENDING);
	ck_assert_int_eq(give_back(), 0);
	ck_assert(!farm.answer.u.cancel.stopping);
	ck_assert_int_eq(operate(DTSS_REQUEST_GET, prefetched), 0);
	ck_assert_uint_eq(farm.answer.u.task->state, states[_i]);
	ck_assert_uint_eq(farm.answer.u.task->attempt_count, 0);
	ck_assert_int_eq(farm.answer.u.task->spec->priority, _i == 2 ? 5 : 0);
}
END_TEST

START_TEST(an_operation_reports_that_the_task_has_started)
{
	ck_assert_int_eq(operate(types[_i], prefetched), PENDING);
	ck_assert_int_eq(start(prefetched), _i ? 0 : DTSS_E_STATE);
	ck_assert(_i ? farm.answer.u.cancel.stopping : strstr(farm.answer.problem.expected, "already started") != NULL);
}
END_TEST

START_TEST(the_wait_for_a_silent_worker_is_bounded)
{
	ck_assert_int_eq(operate(types[_i], prefetched), PENDING);
	farm.now.mono_ns += PREFETCH_RECALL_MS * UINT64_C(1000000);
	ck_assert_uint_le(dtss_node_next_ns(farm.node), farm.now.mono_ns);
	ck_assert_int_eq(response(), _i ? 0 : DTSS_E_STATE);
	ck_assert(_i ? farm.answer.u.cancel.stopping : strstr(farm.answer.problem.expected, "may have") != NULL);
}
END_TEST

START_TEST(stopping_an_array_a_queue_or_a_worker_waits_for_the_return)
{
	const struct dtss_queue_settings paused = { sizeof paused, "default", .fields = DTSS_SHARE_PAUSED,
						    .paused = 1 };
	const struct dtss_request requests[] = {
		{ .type = DTSS_REQUEST_HOLD, .u.task = array },
		{ .type = DTSS_REQUEST_CANCEL, .u.task = array },
		{ .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &paused },
		{ .type = DTSS_REQUEST_CORDON, .u.worker = "w" },
	};

	ck_assert_int_eq(request(requests[_i]), PENDING);
	ck_assert_int_eq(give_back(), 0);
}
END_TEST

START_TEST(a_bulk_operation_on_ready_tasks_includes_it_unless_it_has_started)
{
	const struct dtss_task_query query = { .size = sizeof query, .states = 1U << DTSS_TASK_READY };
	const struct dtss_many many = { .size = sizeof many, .verb = types[_i % 2], .query = &query };

	ck_assert_int_eq(request((struct dtss_request){ .type = DTSS_REQUEST_MANY, .u.many = &many }), PENDING);
	ck_assert_int_eq(_i < 2 ? give_back() : start(prefetched), 0);
	ck_assert_uint_eq(farm.answer.u.many->found, 1);
	ck_assert_uint_eq(farm.answer.u.many->done, _i < 2);
	ck_assert_uint_eq(farm.answer.u.many->started, _i >= 2);
}
END_TEST

START_TEST(a_bulk_cancellation_of_ready_tasks_spares_one_that_starts_after_the_search)
{
	const struct dtss_task_query query = { .size = sizeof query, .states = 1U << DTSS_TASK_READY };
	const struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	const struct dtss_request r = { .size = sizeof r, .type = DTSS_REQUEST_MANY, .u.many = &many };

	ck_assert_int_eq(dtss_node_request(farm.node, farm.now, &r), 0);
	ck_assert_int_eq(start(prefetched), 0);
	ck_assert_uint_eq(farm.answer.u.many->left, 1);
	ck_assert_uint_eq(view_of(prefetched).state, DTSS_TASK_RUNNING);
}
END_TEST

START_TEST(a_list_of_ready_tasks_includes_it_but_no_other_leased_task)
{
	const struct dtss_task_query query = { .size = sizeof query, .states = 1U << DTSS_TASK_READY, .limit = 9 };
	const struct dtss_request find = { .type = DTSS_REQUEST_FIND, .u.find = &query };
	dtss_task_id other;

	ck_assert_int_eq(request(find), 0);
	ck_assert_uint_eq(farm.answer.u.list.count, 1);
	ck_assert_uint_eq(farm.answer.u.list.tasks[0]->id.v, prefetched.v);
	(void)start(prefetched);
	farm_worker("idle", 1, "x");
	other = submit(NULL);
	(void)response();
	ck_assert_uint_eq(view_of(other).state, DTSS_TASK_LEASED);
	ck_assert_int_eq(request(find), 0);
	ck_assert_uint_eq(farm.answer.u.list.count, 0);
}
END_TEST

START_TEST(the_tasks_of_a_worker_exclude_it)
{
	struct dtss_task_query query = { .size = sizeof query, .worker = "w" };
	const struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };

	ck_assert_int_eq(request((struct dtss_request){ .type = DTSS_REQUEST_MANY, .u.many = &many }), 0);
	ck_assert_uint_eq(farm.answer.u.many->found, 1);
	query.states = 1U << DTSS_TASK_LEASED;
	ck_assert_int_eq(request((struct dtss_request){ .type = DTSS_REQUEST_MANY, .u.many = &many }), PENDING);
}
END_TEST

START_TEST(it_can_be_marked_as_succeeded)
{
	ck_assert_int_eq(
		request((struct dtss_request){ .type = DTSS_REQUEST_RETRY, .u.task = prefetched, .mark = "done" }),
		PENDING);
	ck_assert_int_eq(give_back(), 0);
}
END_TEST

START_TEST(stored_output_counts_as_a_start)
{
	struct dtss_request append = { .type = DTSS_REQUEST_LOG_APPEND, .u.log_append.task = prefetched };

	append.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = view_of(prefetched).attempts[0].fence, .stream = DTSS_LOG_STEPS, .data = "x", .len = 1
	};
	ck_assert_int_eq(request(append), 0);
	ck_assert_uint_eq(view_of(prefetched).state, DTSS_TASK_RUNNING);
}
END_TEST

Suite *suite_unit_node_recall(void)
{
	Suite *suite = suite_create("unit/node_recall");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, farm_close);
	tcase_add_loop_test(tcase, an_operation_applies_once_the_task_is_back, 0, 3);
	tcase_add_loop_test(tcase, an_operation_reports_that_the_task_has_started, 0, 2);
	tcase_add_loop_test(tcase, the_wait_for_a_silent_worker_is_bounded, 0, 2);
	tcase_add_loop_test(tcase, stopping_an_array_a_queue_or_a_worker_waits_for_the_return, 0, 4);
	tcase_add_loop_test(tcase, a_bulk_operation_on_ready_tasks_includes_it_unless_it_has_started, 0, 4);
	tcase_add_test(tcase, a_bulk_cancellation_of_ready_tasks_spares_one_that_starts_after_the_search);
	tcase_add_test(tcase, a_list_of_ready_tasks_includes_it_but_no_other_leased_task);
	tcase_add_test(tcase, the_tasks_of_a_worker_exclude_it);
	tcase_add_test(tcase, it_can_be_marked_as_succeeded);
	tcase_add_test(tcase, stored_output_counts_as_a_start);
	suite_add_tcase(suite, tcase);
	return suite;
}
