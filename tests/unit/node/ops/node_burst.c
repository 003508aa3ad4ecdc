/* SPDX-License-Identifier: MIT */
/* The work of one step, and the memory that stays, when a node has many tasks. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fail_mem.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_burst(void);

#define TASKS 5000

static size_t pages, records, records_max;

static void count_records(struct dtss_store_done *done)
{
	if (done->type != DTSS_STORE_FIND)
		return;
	pages++;
	records += done->u.rows.count;
	records_max = done->u.rows.count > records_max ? done->u.rows.count : records_max;
}

/* One batch submits them all. With has_keys, each has a key. */
static void submit(int has_keys)
{
	static struct dtss_task_spec specs[TASKS];
	static char keys[TASKS][8];
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_answer answer;

	for (int i = 0; i < TASKS; i++) {
		specs[i] = rig_spec("job");
		specs[i].owner = "ann";
		snprintf(keys[i], sizeof keys[i], "%d", i);
		specs[i].key = has_keys ? keys[i] : NULL;
	}
	request.u.submit.specs = specs;
	request.u.submit.count = TASKS;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
}

static void cancel(void)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_CANCEL);
	struct dtss_answer answer = { .size = sizeof answer };

	for (request.u.task.v = 1; request.u.task.v <= TASKS; request.u.task.v++)
		ck_assert_int_eq(dtss_node_request(r.node, rig_now(&r), &request), 0);
	rig_step(&r);
	while (dtss_node_answer(r.node, &answer) == 1)
		ck_assert_int_eq(answer.result, 0);
}

static struct dtss_answer find(struct dtss_task_query query)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_FIND);
	struct dtss_answer answer;

	query.size = sizeof query;
	query.limit = DTSS_LIST_MAX;
	request.u.find = &query;
	r.gate->mix = count_records;
	pages = records = records_max = 0;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer;
}

/* _i is 1 for finished tasks. One slice is enough only if the engine and the store skip the tasks themselves. */
START_TEST(a_filter_that_matches_nothing_decodes_nothing)
{
	static const struct dtss_pair label = { "team", NULL };
	const struct dtss_task_query queries[] = { { .owner = "bob" },
						   { .labels = &label, .label_count = 1 },
						   { .flags = DTSS_FIND_WARNINGS },
						   { .flags = DTSS_FIND_UNMET },
						   { .flags = DTSS_FIND_RETRIED | DTSS_FIND_NO_INDICES } };

	rig_open(&r);
	submit(0);
	if (_i)
		cancel();
	for (size_t i = 0; i < sizeof queries / sizeof queries[0]; i++) {
		const struct dtss_answer answer = find(queries[i]);

		ck_assert_uint_eq(answer.u.list.count, 0);
		ck_assert_uint_eq(answer.u.list.next, 0);
		ck_assert_uint_le(pages, 2);
		ck_assert_uint_eq(records, 0);
	}
}
END_TEST

START_TEST(a_large_page_is_filled_in_small_slices)
{
	struct dtss_answer answer;

	rig_open(&r);
	submit(0);
	if (_i)
		cancel();
	answer = find((struct dtss_task_query){ .owner = "ann", .after = 7 });
	ck_assert_uint_eq(answer.u.list.count, DTSS_LIST_MAX);
	ck_assert_uint_eq(answer.u.list.next, 7 + DTSS_LIST_MAX);
	for (size_t i = 0; i < DTSS_LIST_MAX; i++)
		ck_assert_uint_eq(answer.u.list.tasks[i]->id.v, 8 + i);
	ck_assert_uint_eq(pages, 4);
	ck_assert_uint_le(records_max, UINT64_C(2) * 256);
}
END_TEST

/* The mirror of the rig never shrinks, and must keep the same digest. */
START_TEST(the_buffers_of_a_burst_are_given_back)
{
	static struct fail_mem mem;
	size_t before;

	fail_mem_init(&mem, 0);
	r.mem = &mem.mem;
	r.sched = (struct dtss_config){ .size = sizeof r.sched, .key_ttl_ms = 1000 };
	rig_open(&r);
	before = mem.bytes;
	submit(1);
	cancel();
	ck_assert_uint_gt(mem.bytes, before + 8000000);
	for (int second = 0; second < 12; second++)
		rig_pass(&r, 1000);
	ck_assert_uint_lt(mem.bytes, before + 2000000); /* a dozen buffers of at most SCHED_KEPT_BYTES */
	submit(1);
	rig_step(&r);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ UINT64_C(2) * TASKS }), DTSS_TASK_READY);
}
END_TEST

Suite *suite_unit_node_burst(void)
{
	Suite *s = suite_create("unit_node_burst");
	TCase *t = tcase_create("burst");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, NULL, node_teardown);
	tcase_add_loop_test(t, a_filter_that_matches_nothing_decodes_nothing, 0, 2);
	tcase_add_loop_test(t, a_large_page_is_filled_in_small_slices, 0, 2);
	tcase_add_test(t, the_buffers_of_a_burst_are_given_back);
	suite_add_tcase(s, t);
	return s;
}
