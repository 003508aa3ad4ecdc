/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "conform/conform.h"

/* Cases for finished tasks. A set of tasks is a bit mask of their IDs. */

#define TASK(id) (UINT32_C(1) << (id))
#define TASKS(first, last) (TASK((last) + 1) - TASK(first))
#define TASK_ID_MAX 12
#define FINISHED TASKS(1, 10)
#define ODD (TASK(1) | TASK(3) | TASK(5) | TASK(7) | TASK(9))
#define FAILED (TASK(3) | TASK(6) | TASK(9))

/* Tasks 1 to 10 have finished, and task 11 is live. */
static void commit_history(struct conform *c)
{
	static const struct dtss_pair labels[] = { { "team", "red" }, { "team", "blue" }, { DTSS_LABEL_GROUP, "red" } };

	for (uint64_t id = 10; id > 0; id--) {
		struct dtss_task_spec spec = { .size = sizeof spec, .name = id % 2 ? "odd" : "even" };
		const uint32_t state = id % 3 == 0 ? DTSS_TASK_FAILED : DTSS_TASK_SUCCEEDED;

		spec.queue = id == 4 ? "other" : "default";
		spec.labels = &labels[(id - 1) % 3];
		spec.label_count = id <= 3;
		for (uint32_t attempt = 1; attempt <= id / 4; attempt++)
			conform_put_attempt(c, id, attempt);
		conform_put_spec(c, id, &spec);
		conform_put_task(c, id, id == 10 ? DTSS_TASK_CANCELLED : state, DTSS_RECORD_DONE);
	}
	conform_put_whole(c, 11, DTSS_TASK_READY);
	conform_commit(c);
}

/* Checks that the task is the next of those expected, and removes it from them. */
static void expect_next(struct conform *c, uint64_t id, int descends, uint32_t *expected)
{
	uint32_t next = descends ? TASK_ID_MAX : 1;

	conform_check(c, *expected != 0, "the store returned a task that does not match the query");
	while (!(*expected & TASK(next)))
		next = descends ? next - 1 : next + 1;
	conform_equal(c, id, next, "the ID of the next task");
	*expected &= ~TASK(next);
}

/* Checks the page in c->done, and advances the query's cursor. Returns the number of tasks. */
static size_t expect_page(struct conform *c, struct dtss_task_query *query, uint32_t *expected)
{
	const int descends = (query->order == DTSS_ORDER_NEWEST) != (query->since_ns != 0 || query->until_ns != 0);
	const int is_brief = c->done.type == DTSS_STORE_ENDED;
	size_t count = 0;

	for (; is_brief && count < c->done.u.ended.count; count++) {
		const struct dtss_ended *task = &c->done.u.ended.tasks[count];

		expect_next(c, task->id, descends, expected);
		conform_check(c,
			      task->finished_ns == CONFORM_TIME_NS - (int64_t)task->id && task->bytes > 0 &&
				      (task->state == DTSS_TASK_FAILED) == (task->id % 3 == 0) &&
				      strcmp(task->queue, task->id == 4 ? "other" : "default") == 0,
			      "the finish time, size, state or queue of a task is wrong");
	}
	for (size_t at = 0; !is_brief && at < c->done.u.rows.count; at = conform_expect_rows(c, at), count++)
		expect_next(c, c->done.u.rows.records[at].id, descends, expected);
	query->after = is_brief ? c->done.u.ended.next : c->done.u.rows.next;
	query->after_ns = is_brief ? c->done.u.ended.next_ns : c->done.u.rows.next_ns;
	return count;
}

static struct dtss_store_op query_op(uint32_t type, const struct dtss_task_query *q)
{
	struct dtss_store_op op = conform_op(type);

	if (type == DTSS_STORE_LIST)
		op.u.list = (struct dtss_task_filter){ q->states, q->limit,      q->after,      q->queue,
						       q->name,   q->label_name, q->label_value };
	else
		op.u.find = q;
	return op;
}

/* Reads all pages of a LIST, FIND or ENDED. */
static void expect_query(struct conform *c, uint32_t type, struct dtss_task_query query, uint32_t expected)
{
	query.size = sizeof query;
	query.limit = query.limit != 0 ? query.limit : 4;
	do {
		const struct dtss_store_op op = query_op(type, &query);
		size_t count;

		conform_result(c, conform_do(c, &op), DTSS_OK);
		count = expect_page(c, &query, &expected);
		conform_check(c, count <= query.limit, "a page has more tasks than its limit");
		conform_check(c, count == query.limit || query.after == 0, "a small page ended early");
	} while (query.after != 0);
	conform_check(c, expected == 0, "a task that matches the query is missing");
}

#define QUERY(expected, ...)                                                                                           \
	{                                                                                                              \
		" { " #__VA_ARGS__ " }", { __VA_ARGS__ }, expected                                                     \
	}
#define FILTERS 12 /* The first queries are those that struct dtss_task_filter can express. */

static const struct {
	const char *text;
	struct dtss_task_query query;
	uint32_t expected;
} queries[] = {
	QUERY(FINISHED, .limit = 1),
	QUERY(FINISHED, .limit = 10),
	QUERY(FINISHED, .limit = DTSS_LIST_MAX),
	QUERY(TASKS(8, 10), .after = 7),
	QUERY(0, .after = 10),
	QUERY(FAILED | TASK(10), .states = 1u << DTSS_TASK_FAILED | 1u << DTSS_TASK_CANCELLED),
	QUERY(0, .states = 1u << DTSS_TASK_SKIPPED | 1u << DTSS_TASK_READY),
	QUERY(ODD, .name = "odd"),
	QUERY(TASK(3) | TASK(9), .name = "odd", .states = 1u << DTSS_TASK_FAILED),
	QUERY(TASK(4), .queue = "other"),
	QUERY(TASKS(1, 2), .label_name = "team"),
	QUERY(TASK(1), .label_name = "team", .label_value = "red"),
	QUERY(TASKS(4, 10), .worker = "w1", .order = DTSS_ORDER_NEWEST),
	QUERY(TASKS(8, 10), .worker = "w2"),
	QUERY(TASK(3), .group = "red"),
	QUERY(TASK(10), .causes = 1u << DTSS_CAUSE_CANCEL),
	QUERY(TASKS(1, 6), .since_ns = CONFORM_TIME_NS - 6),
	QUERY(TASKS(4, 10), .until_ns = CONFORM_TIME_NS - 3, .order = DTSS_ORDER_NEWEST),
};

static void expect_queries(struct conform *c, uint32_t type)
{
	const struct dtss_task_query all = { .size = sizeof all, .limit = 1 };
	const struct dtss_store_op op = query_op(type, &all);

	if (type != DTSS_STORE_LIST)
		conform_result(c, conform_try(c, &op), DTSS_OK);
	expect_query(c, type, all, 0);
	commit_history(c);
	for (size_t i = 0; i < (type == DTSS_STORE_LIST ? FILTERS : CONFORM_COUNT(queries)); i++) {
		c->query = queries[i].text;
		expect_query(c, type, queries[i].query, queries[i].expected);
	}
	c->query = "";
}

static void case_list(struct conform *c)
{
	char *name = memcpy(conform_alloc(c, sizeof "odd"), "odd", sizeof "odd");
	struct dtss_task_query query = { .limit = 10, .name = name };
	const struct dtss_store_op op = query_op(DTSS_STORE_LIST, &query);
	uint32_t expected = ODD;

	expect_queries(c, DTSS_STORE_LIST);
	conform_result(c, conform_submit(c, &op), DTSS_OK);
	name[0] = 'x';
	conform_result(c, conform_await(c, c->token, DTSS_STORE_LIST), DTSS_OK);
	conform_check(c, expect_page(c, &query, &expected) == 5, "the store did not copy the strings of the filter");
}

static void case_find(struct conform *c)
{
	struct {
		struct dtss_task_query query;
		uint64_t unknown_field;
	} bad[] = { { { .limit = 0 }, 0 },
		    { { .limit = 1, .order = DTSS_ORDER_NEWEST + 1 }, 0 },
		    { { .limit = 1, .flags = 1 }, 0 },
		    { { .limit = 1 }, 1 } };
	struct dtss_store_op op = conform_op(DTSS_STORE_FIND);

	expect_queries(c, DTSS_STORE_FIND);
	for (size_t i = 0; i < CONFORM_COUNT(bad); i++) {
		bad[i].query.size = sizeof bad[i];
		op.u.find = &bad[i].query;
		conform_result(c, conform_submit(c, &op), DTSS_E_INVALID);
	}
	bad[3].unknown_field = 0; /* A larger structure is valid if its tail is zero. */
	conform_result(c, conform_do(c, &op), DTSS_OK);
}

static void case_ended(struct conform *c)
{
	expect_queries(c, DTSS_STORE_ENDED);
}

static void case_sums(struct conform *c)
{
	static const struct dtss_sum expected[] = { { "default", 5, 0, DTSS_TASK_SUCCEEDED, 0 },
						    { "default", 2, 0, DTSS_TASK_FAILED, 0 },
						    { "default", 1, 0, DTSS_TASK_CANCELLED, 0 },
						    { "other", 1, 0, DTSS_TASK_SUCCEEDED, 0 } };
	const struct dtss_store_op op = conform_op(DTSS_STORE_SUMS);

	commit_history(c);
	conform_put_task(c, 6, DTSS_TASK_FAILED, DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
	conform_commit(c);
	conform_result(c, conform_try(c, &op), DTSS_OK);
	conform_equal(c, c->done.u.sums.count, CONFORM_COUNT(expected), "the number of totals");
	for (size_t i = 0; i < CONFORM_COUNT(expected); i++) {
		uint64_t count = 0;

		for (const struct dtss_sum *sum = c->done.u.sums.sums; sum < c->done.u.sums.sums + c->done.u.sums.count;
		     sum++)
			if (sum->state == expected[i].state && strcmp(sum->queue, expected[i].queue) == 0 &&
			    sum->bytes > 0)
				count = sum->count;
		conform_equal(c, count, expected[i].count, "the number of tasks in a total");
	}
}

static void case_update(struct conform *c)
{
	commit_history(c);
	conform_put_task(c, 9, DTSS_TASK_SKIPPED, DTSS_RECORD_DONE);
	conform_put_task(c, 11, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	conform_put_whole(c, 12, DTSS_TASK_FAILED);
	conform_commit(c);
	conform_expect_task(c, 9);
	conform_expect_live(c);
	expect_query(c, DTSS_STORE_LIST, (struct dtss_task_query){ .states = 1u << DTSS_TASK_SKIPPED, .name = "odd" },
		     TASK(9));
	expect_query(c, DTSS_STORE_LIST, (struct dtss_task_query){ .states = 1u << DTSS_TASK_FAILED },
		     TASK(3) | TASK(6) | TASKS(11, 12));
}

static void case_remove(struct conform *c)
{
	commit_history(c);
	for (int i = 0; i < 2; i++) { /* The second round removes a task that does not exist. */
		conform_put_task(c, 9, DTSS_TASK_FAILED, DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
		conform_commit(c);
		conform_expect_task(c, 9);
		conform_expect_live(c);
		expect_query(c, DTSS_STORE_LIST, (struct dtss_task_query){ .limit = 10 }, FINISHED & ~TASK(9));
	}
}

const struct conform_case conform_history_cases[] = {
	{ "history/list", case_list,
	  "LIST returns each finished task that matches the filter once, whole and in ID order." },
	{ "history/find", case_find,
	  "FIND returns the matching finished tasks in order, and rejects an unknown query." },
	{ "history/ended", case_ended, "ENDED selects the same tasks as FIND." },
	{ "history/sums", case_sums,
	  "SUMS returns the number and size of the finished tasks for each queue and state." },
	{ "history/update", case_update, "A TASK record alone finishes or updates a task, whose other records stay." },
	{ "history/remove", case_remove,
	  "DTSS_RECORD_DELETE with DTSS_RECORD_DONE removes one task from the history." },
	{ NULL, NULL, NULL }
};
