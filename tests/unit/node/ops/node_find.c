/* SPDX-License-Identifier: MIT */
/* Queries over what the engine holds and what is history. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "support/rand.h"
#include "support/rig.h"

Suite *suite_unit_node_find(void);

#define TASKS 300
#define QUERIES 150

static struct rand dice;
static struct rig r;

/* ---- tasks of all kinds ---- */

static dtss_task_id submit(const char *name, const char *queue, const char *team, uint32_t flags)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_pair label = { "team", team };
	struct dtss_task_spec spec = rig_spec(name);
	struct dtss_answer answer;

	spec.queue = queue;
	spec.labels = &label;
	spec.label_count = team != NULL;
	spec.flags = flags;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.submit.ids[0];
}

static const char *const names[] = { "resize", "import", "report" };
static const char *const queues[] = { "default", "nightly" };
static const char *const teams[] = { "red", "blue" };

/* Task i + 1: it waits, was cancelled, or ran. */
static void add(void)
{
	const char *name = names[rand_below(&dice, 3)];
	struct dtss_answer answer;
	dtss_task_id id;

	rig_pass(&r, rand_below(&dice, 3));
	if (rand_below(&dice, 3) == 0) {
		(void)rig_history(&r, name, (int32_t)rand_below(&dice, 2));
		return;
	}
	id = submit(name, queues[rand_below(&dice, 2)], rand_below(&dice, 2) ? teams[rand_below(&dice, 2)] : NULL,
		    DTSS_SPEC_HELD);
	if (rand_below(&dice, 2))
		ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, id, &answer), 0);
}

static void begin(uint64_t seed)
{
	int i;

	dice.state = seed;
	rig_open(&r);
	for (i = 0; i < TASKS; i++)
		add();
}

/* ---- queries ---- */

struct place {
	int64_t ns; /* 0: by id */
	uint64_t id;
};

static int place_order(const void *a, const void *b)
{
	const struct place *x = a, *y = b;

	if (x->ns != y->ns)
		return x->ns < y->ns ? -1 : 1;
	return x->id < y->id ? -1 : x->id > y->id;
}

static struct dtss_task_query draw_query(void)
{
	struct dtss_task_query q = { .size = sizeof q, .limit = 1 + (uint32_t)rand_below(&dice, 60) };
	int64_t from = rig_now(&r).wall_ns - 500000000;

	q.order = (uint32_t)rand_below(&dice, 2);
	if (rand_below(&dice, 3) == 0)
		q.states = 1u << rand_below(&dice, DTSS_TASK_STATES) | 1u << DTSS_TASK_HELD;
	if (rand_below(&dice, 4) == 0)
		q.causes = UINT64_C(1) << DTSS_CAUSE_EXIT;
	if (rand_below(&dice, 3) == 0)
		q.name = names[rand_below(&dice, 3)];
	if (rand_below(&dice, 4) == 0)
		q.queue = queues[rand_below(&dice, 2)];
	if (rand_below(&dice, 4) == 0)
		q.label_name = "team";
	if (q.label_name != NULL && rand_below(&dice, 2))
		q.label_value = teams[rand_below(&dice, 2)];
	if (rand_below(&dice, 4) == 0)
		q.worker = rand_below(&dice, 3) ? "w" : "nobody";
	if (rand_below(&dice, 3) == 0)
		q.since_ns = from + (int64_t)rand_below(&dice, 600000000);
	if (rand_below(&dice, 3) == 0)
		q.until_ns = from + (int64_t)rand_below(&dice, 600000000);
	return q;
}

/* A look at each task, one by one. */
static size_t look(const struct dtss_task_query *q, struct place *right)
{
	int by_time = q->since_ns != 0 || q->until_ns != 0;
	struct dtss_answer answer;
	size_t count = 0;
	uint64_t id;

	for (id = 1; id <= TASKS; id++) {
		ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, (dtss_task_id){ id }, &answer), 0);
		if (dtss_task_query_match(q, answer.u.task))
			right[count++] = (struct place){ by_time ? answer.u.task->finished_ns : 0, id };
	}
	qsort(right, count, sizeof right[0], place_order);
	return count;
}

static size_t walk(struct dtss_task_query q, uint64_t *ids)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_FIND);
	struct dtss_answer answer;
	size_t i, count = 0;

	request.u.find = &q;
	do {
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
		ck_assert_uint_le(answer.u.list.count, q.limit);
		ck_assert_uint_le(count + answer.u.list.count, TASKS);
		for (i = 0; i < answer.u.list.count; i++)
			ids[count++] = answer.u.list.tasks[i]->id.v;
		q.after = answer.u.list.next;
		q.after_ns = answer.u.list.next_ns;
	} while (q.after != 0);
	return count;
}

START_TEST(any_query_finds_what_a_look_at_each_would)
{
	struct place right[TASKS];
	uint64_t ids[TASKS];
	size_t i, count;
	int n;

	begin((uint64_t)_i + 1);
	for (n = 0; n < QUERIES; n++) {
		struct dtss_task_query q = draw_query();

		count = look(&q, right);
		ck_assert_uint_eq(walk(q, ids), count);
		for (i = 0; i < count; i++)
			ck_assert_uint_eq(ids[i], right[q.order == DTSS_ORDER_NEWEST ? count - 1 - i : i].id);
	}
	rig_close(&r);
}
END_TEST

START_TEST(a_bad_query_is_answered_with_its_field)
{
	struct dtss_task_query q = { .size = sizeof q, .limit = 10, .order = 2 };
	struct dtss_request request = rig_request(DTSS_REQUEST_FIND);
	struct dtss_answer answer;

	rig_open(&r);
	request.u.find = &q;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "order");
	q.order = 0;
	q.limit = 0;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "limit");
	q.size = 0;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	request.u.find = NULL;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	rig_close(&r);
}
END_TEST

/* Stores that other people wrote for the first release. */
START_TEST(a_store_that_knows_lists_alone_lists)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_FIND);
	struct dtss_task_query q = { .size = sizeof q, .limit = 7, .name = "import" };
	struct place right[TASKS];
	struct dtss_answer answer;
	uint64_t ids[TASKS];
	size_t i, count;

	begin(7);
	r.gate->old = _i;
	count = look(&q, right);
	ck_assert_uint_gt(count, 7);
	ck_assert_uint_eq(walk(q, ids), count);
	for (i = 0; i < count; i++)
		ck_assert_uint_eq(ids[i], right[i].id);
	q.name = NULL;
	q.search = "MPOR"; /* The node applies this filter for the store. */
	ck_assert_uint_eq(walk(q, ids), count);
	for (i = 0; i < count; i++)
		ck_assert_uint_eq(ids[i], right[i].id);
	q.order = DTSS_ORDER_NEWEST;
	request.u.find = &q;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "all that this store supports"));
	rig_close(&r);
}
END_TEST

Suite *suite_unit_node_find(void)
{
	Suite *s = suite_create("unit_node_find");
	TCase *t = tcase_create("find");

	tcase_set_timeout(t, 60);
	tcase_add_loop_test(t, any_query_finds_what_a_look_at_each_would, 0, 4);
	tcase_add_test(t, a_bad_query_is_answered_with_its_field);
	tcase_add_loop_test(t, a_store_that_knows_lists_alone_lists, 1, 3);
	suite_add_tcase(s, t);
	return s;
}
