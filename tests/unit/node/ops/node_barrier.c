/* SPDX-License-Identifier: MIT */
/* S70: the tasks that a bulk cancel or hold selects do not start between its pages. The rig also replays the trace. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_barrier(void);

#define COUNT 1000

static struct dtss_task_query query;
static struct dtss_many many;
static struct dtss_many_done total;
static const struct dtss_principal *principal;

static void set_up(void)
{
	node_setup();
	query = (struct dtss_task_query){ .size = sizeof query, .name = "mail" };
	many = (struct dtss_many){ .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	total = (struct dtss_many_done){ 0 };
	principal = NULL;
}

static dtss_task_id submit(struct dtss_task_spec spec, size_t count)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	static struct dtss_task_spec specs[COUNT];
	struct dtss_answer answer;

	for (size_t i = 0; i < count; i++)
		specs[i] = spec;
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.submit.ids[0];
}

/* Sends one request as a client of 0.2 does. Each step takes so long that it ends after a page or two. Returns more. */
static int next_request(void)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_MANY);
	struct dtss_answer answer;
	uint64_t token;

	request.u.many = &many;
	request.principal = principal;
	token = rig_begin(&r, &request);
	for (int steps = 0; !rig_answered(&r, token, &answer); steps++) {
		ck_assert_int_lt(steps, 100);
		r.ms += 300;
		ck_assert_int_eq(dtss_node_step(r.node, rig_now(&r)), 0);
	}
	ck_assert_int_eq(answer.result, 0);
	total.done += answer.u.many->done;
	total.started += answer.u.many->started;
	query.after = answer.u.many->after;
	query.after_ns = answer.u.many->after_ns;
	many.below = answer.u.many->below;
	return (int)answer.u.many->more;
}

/* Gives the worker one free slot for a moment. Returns the task that it has run, or 0. */
static uint64_t run_next(int32_t exit_code)
{
	const int assigns = r.assigns;

	r.slots = 1;
	rig_heartbeat(&r);
	r.slots = 0;
	if (r.assigns != assigns)
		rig_reports(&r, r.assign.task, r.assign.fence, DTSS_REPORT_ENDED, exit_code);
	rig_heartbeat(&r);
	return r.assigns != assigns ? r.assign.task.v : 0;
}

static const char *why(dtss_task_id id)
{
	struct dtss_answer answer;

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_EXPLAIN, id, &answer), 0);
	return answer.u.explanation->text;
}

/* The last page has the tasks that dispatch would take first, and two of them become ready only between the requests. */
START_TEST(no_selected_task_starts_between_pages)
{
	struct dtss_task_spec spec = rig_spec("mail"), other = rig_spec("other");
	dtss_task_id urgent, failed, unselected;

	many.verb = _i ? DTSS_REQUEST_HOLD : DTSS_REQUEST_CANCEL;
	submit(spec, COUNT);
	submit(spec, COUNT);
	spec.priority = 5;
	spec.queue = "second";
	spec.retry = (struct dtss_retry){ .attempts_max = 2, .backoff_ms_min = 2000, .jitter = DTSS_JITTER_OFF };
	failed = submit(spec, 1);
	ck_assert_uint_eq(run_next(1), failed.v);
	urgent = submit(spec, 1);
	spec.delay_ms = 2000;
	submit(spec, 1);
	other.priority = -1;
	unselected = submit(other, 1);

	ck_assert(next_request());
	ck_assert_ptr_nonnull(strstr(why(urgent), "bulk cancel or hold"));
	ck_assert_ptr_null(strstr(why(unselected), "bulk"));
	ck_assert_uint_eq(run_next(0), unselected.v);
	rig_pass(&r, 2000);
	ck_assert_uint_eq(rig_task_state(&r, failed), DTSS_TASK_READY);
	do
		ck_assert_uint_eq(run_next(0), 0);
	while (next_request());
	ck_assert_uint_eq(total.done, 2 * COUNT + 3);
	ck_assert_uint_eq(total.started, 0);
}
END_TEST

START_TEST(the_barrier_ends_with_the_last_page)
{
	struct dtss_answer answer;
	const dtss_task_id first = submit(rig_spec("mail"), COUNT);

	many.verb = DTSS_REQUEST_HOLD;
	ck_assert(next_request());
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RELEASE, first, &answer), 0);
	while (next_request())
		continue;
	ck_assert_uint_eq(run_next(0), first.v);
}
END_TEST

START_TEST(an_abandoned_barrier_expires_and_the_order_is_kept)
{
	dtss_task_id later;

	submit(rig_spec("mail"), COUNT);
	submit(rig_spec("mail"), COUNT);
	ck_assert(next_request());
	later = submit(rig_spec("mail"), 2);
	ck_assert_uint_eq(run_next(0), later.v);
	rig_pass(&r, BARRIER_MS);
	ck_assert_uint_eq(run_next(0), total.done + 1);
	ck_assert_uint_eq(run_next(0), total.done + 2);
}
END_TEST

START_TEST(a_submitter_does_not_delay_other_owners)
{
	static const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	struct dtss_task_spec spec = rig_spec("mail");
	dtss_task_id bobs;

	spec.owner = "ann";
	submit(spec, COUNT);
	spec.owner = "bob";
	bobs = submit(spec, 1);
	principal = &ann;
	query.name = NULL;
	ck_assert(next_request());
	ck_assert_uint_eq(run_next(0), bobs.v);
}
END_TEST

START_TEST(a_filter_selects_the_same_tasks_for_the_barrier)
{
	static const struct dtss_pair label = { "team", "a" };
	struct dtss_task_spec spec = rig_spec("newsletter");
	const dtss_task_id first = { 1 };
	const struct dtss_task_query filters[] = {
		{ .queue = "mail" },
		{ .search = "NEWS" },
		{ .key = "k" },
		{ .label_name = "team" },
		{ .labels = &label, .label_count = 1 },
		{ .ids = &first, .id_count = 1 },
		{ .owner = "ann" },
	};
	dtss_task_id other;

	spec.queue = "mail";
	spec.key = "k";
	spec.owner = "ann";
	spec.labels = &label;
	spec.label_count = 1;
	submit(spec, 1);
	other = submit(rig_spec("other"), 1);
	query = filters[_i];
	query.size = sizeof query;
	query.after = other.v;
	many.flags = DTSS_MANY_KEEP_BARRIER;
	ck_assert(!next_request());
	ck_assert_uint_eq(run_next(0), other.v);
	ck_assert_uint_eq(run_next(0), 0);
}
END_TEST

START_TEST(a_request_works_when_all_barriers_are_in_use)
{
	char name[8];

	submit(rig_spec("mail"), 3);
	many.flags = DTSS_MANY_KEEP_BARRIER;
	for (int i = 0; i < BARRIERS_MAX; i++) {
		struct dtss_request request = rig_request(DTSS_REQUEST_MANY);

		(void)snprintf(name, sizeof name, "n%d", i);
		query.name = name;
		request.u.many = &many;
		ck_assert_int_eq(rig_ask(&r, &request, &(struct dtss_answer){ 0 }), 0);
	}
	query.name = "mail";
	ck_assert(!next_request());
	ck_assert_uint_eq(total.done, 3);
}
END_TEST

static size_t allocations_left, refused_size;

/* Refuses the allocation that brings allocations_left to 0, and every later one of the same size. */
static void *refuse_one_size(void *ctx, size_t size)
{
	if (allocations_left > 0 && --allocations_left == 0)
		refused_size = size;
	return size == refused_size ? NULL : dtss_mem_libc()->alloc(ctx, size);
}

/* P12: the request selects nothing itself, and keeps its barrier for a later one. It must fail, or have that barrier. */
START_TEST(a_request_fails_without_memory_for_its_barrier)
{
	static struct dtss_mem mem;
	size_t at = 0;

	mem = *dtss_mem_libc();
	mem.alloc = refuse_one_size;
	many.flags = DTSS_MANY_KEEP_BARRIER;
	for (int has_failed = 1; has_failed;) {
		struct dtss_request request = rig_request(DTSS_REQUEST_MANY);
		struct dtss_answer answer;
		int result;

		node_teardown();
		r = (struct rig){ .mem = &mem };
		rig_open(&r);
		query.after = submit(rig_spec("mail"), 1).v;
		request.u.many = &many;
		request.token = ++r.token;
		allocations_left = ++at;
		result = dtss_node_request(r.node, rig_now(&r), &request);
		if (result == 0) {
			rig_step(&r);
			ck_assert(rig_answered(&r, request.token, &answer));
			result = answer.result;
		}
		has_failed = refused_size != 0;
		allocations_left = refused_size = 0;
		if (result == 0)
			ck_assert_uint_eq(run_next(0), 0);
		else
			ck_assert(has_failed && result == DTSS_E_NOMEM);
	}
}
END_TEST

START_TEST(a_task_that_has_started_is_counted)
{
	static const uint32_t verbs[] = { DTSS_REQUEST_CANCEL, DTSS_REQUEST_HOLD, DTSS_REQUEST_PRIORITY };
	const dtss_task_id first = submit(rig_spec("mail"), 3);

	r.slots = 1;
	rig_heartbeat(&r);
	rig_holds(&r, first, r.assign.fence, DTSS_ATTEMPT_RUNNING);
	rig_reports(&r, first, r.assign.fence, DTSS_REPORT_STARTED, 0);
	rig_heartbeat(&r);
	many.verb = verbs[_i];
	ck_assert(!next_request());
	ck_assert_uint_eq(total.done, _i ? 2 : 3);
	ck_assert_uint_eq(total.started, 1);
}
END_TEST

Suite *suite_unit_node_barrier(void)
{
	Suite *s = suite_create("unit/node_barrier");
	TCase *c = tcase_create("barrier");

	tcase_add_checked_fixture(c, set_up, node_teardown);
	tcase_add_loop_test(c, no_selected_task_starts_between_pages, 0, 2);
	tcase_add_test(c, the_barrier_ends_with_the_last_page);
	tcase_add_test(c, an_abandoned_barrier_expires_and_the_order_is_kept);
	tcase_add_test(c, a_submitter_does_not_delay_other_owners);
	tcase_add_loop_test(c, a_filter_selects_the_same_tasks_for_the_barrier, 0, 7);
	tcase_add_test(c, a_request_works_when_all_barriers_are_in_use);
	tcase_add_test(c, a_request_fails_without_memory_for_its_barrier);
	tcase_add_loop_test(c, a_task_that_has_started_is_counted, 0, 3);
	suite_add_tcase(s, c);
	return s;
}
