/* SPDX-License-Identifier: MIT */
/* Whatever is asked for, over every store: what a look at each finished task would find, in its order. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/rand.h"
#include "support/store/store_kit.h"

Suite *suite_conform_store_find(void);

#define TASKS 3000
#define TASKS_MANY 30000 /* so many that a store must not look at each for a page */
#define QUERIES 150
#define QUERIES_MANY 60
#define DAY_NS INT64_C(86400000000000)

/* What is known of a task without asking the store. */
struct fact {
	uint64_t id;
	uint32_t state;
	uint32_t cause;
	int64_t finished_ns;
	const char *queue;
	const char *name;
	const char *label; /* the value of "team", or NULL */
	const char *workers[2];
	const char *key;     /* or NULL */
	uint64_t depends_on; /* 0: none */
	int gone;
};

static struct store_kit k;
static struct fact facts[TASKS_MANY];
static size_t fact_count;
static uint64_t found[TASKS_MANY];
static struct rand dice;

/* The rarer, the further behind. */
static const char *pick(const char *const *words, size_t count)
{
	size_t i = 0;

	while (i + 1 < count && rand_below(&dice, 5) == 0)
		i++;
	return words[i];
}

static const char *const queues[] = { "default", "nightly", "q3", "" };
static const char *const names[] = { "resize", "import", "a name that is longer than forty-eight bytes are", "x" };
static const char *const teams[] = { "red", "blue", "green" };
static const char *const keys[] = { "k", "k2", "true" };
static const char *const searches[] = { "SIZ", "r", "X", "%", "resizes", "UE 'A b", "true b" };
static const char *const workers[] = { "w1", "w2", "w3", "w4" };

static void put_attempts(const struct fact *f, uint32_t flags)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_ATTEMPT, .flags = flags };
	uint32_t i;

	for (i = 0; i < 2 && f->workers[i] != NULL; i++) {
		body.u.attempt.id = f->id;
		body.u.attempt.view.attempt = i + 1;
		body.u.attempt.view.fence = 2 * f->id + i;
		body.u.attempt.view.state = DTSS_ATTEMPT_ENDED;
		body.u.attempt.view.worker = f->workers[i];
		body.u.attempt.view.outcome.cause = DTSS_CAUSE_EXIT;
		kit_add(&k, &body);
	}
}

static void put_task(const struct fact *f, uint32_t flags)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_TASK, .flags = flags };

	body.u.task.id = f->id;
	body.u.task.state = f->state;
	body.u.task.cause = f->cause;
	body.u.task.done = 1;
	body.u.task.attempt_count = (f->workers[0] != NULL) + (f->workers[1] != NULL);
	body.u.task.finished_ns = f->finished_ns;
	kit_add(&k, &body);
}

static void drop(const struct fact *f)
{
	struct dtss_record_body spec = { .kind = DTSS_RECORD_SPEC, .flags = DTSS_RECORD_DELETE };

	spec.u.spec.id = f->id;
	kit_add(&k, &spec);
	put_attempts(f, DTSS_RECORD_DELETE);
	put_task(f, DTSS_RECORD_DELETE);
}

/* The label of half of them is that by which they are a group. */
static int in_group(const struct fact *f)
{
	return f->id % 2 == 0;
}

static void put(const struct fact *f)
{
	static const char *const argv[] = { "true", "a B" };
	static const struct dtss_pair env = { "A", "b" };
	const struct dtss_pair label = { in_group(f) ? "group" : "team", f->label };
	const struct dtss_after after[] = { { .task = { 900 } }, { .task = { f->depends_on } } };
	struct dtss_task_spec spec = { .size = sizeof spec, .name = f->name, .queue = f->queue, .key = f->key };

	spec.argv = argv;
	spec.argc = 2;
	spec.env = &env;
	spec.env_count = f->id % 3 == 0;
	spec.labels = &label;
	spec.label_count = f->label != NULL;
	spec.after = after;
	spec.after_count = f->depends_on != 0 ? 2 : 0;
	kit_add_spec(&k, f->id, &spec);
	put_attempts(f, 0);
	put_task(f, DTSS_RECORD_DONE);
}

static void commit_some(void)
{
	if (k.count + 16 > STORE_KIT_RECORDS)
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

static struct fact fact_of(uint64_t id)
{
	struct fact f = { .id = id };

	f.state = DTSS_TASK_SUCCEEDED + (rand_below(&dice, 8) == 0 ? (uint32_t)rand_below(&dice, 6) : 0);
	f.cause = DTSS_CAUSE_EXIT + (uint32_t)rand_below(&dice, 4);
	f.finished_ns = DAY_NS + (int64_t)(id / 7 * 10 + rand_below(&dice, 100)); /* some at the same time */
	f.queue = pick(queues, 3);
	f.name = pick(names, 4);
	f.name = id % 11 == 0 ? "" : f.name;
	f.label = rand_below(&dice, 10) == 0 ? pick(teams, 3) : NULL;
	if (rand_below(&dice, 10) != 0)
		f.workers[0] = pick(workers, 4);
	if (f.workers[0] != NULL && rand_below(&dice, 10) == 0)
		f.workers[1] = pick(workers, 4);
	f.key = id % 13 == 0 ? keys[id / 13 % 3] : NULL;
	f.depends_on = id % 97 == 0 ? 1 + id / 700 % 3 : 0;
	return f;
}

/* Some are written anew, and some go; sometimes nearly all of a stretch. */
static void change(void)
{
	size_t i, bare = rand_below(&dice, fact_count - 700);

	for (i = 0; i < fact_count; i++) {
		struct fact *f = &facts[i];

		if (rand_below(&dice, 10) == 0) {
			drop(f);
			*f = fact_of(f->id);
			put(f);
		} else if (rand_below(&dice, 20) == 0 || (i >= bare && i < bare + 700)) {
			f->gone = 1;
			drop(f);
		}
		commit_some();
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

static void begin(int kind, size_t count)
{
	uint64_t id = 1;
	size_t i;

	kit_open(&k, (enum store_kind)kind);
	fact_count = count;
	for (i = 0; i < fact_count; i++) {
		id += rand_below(&dice, 500) == 0 ? rand_below(&dice, 5000) : 1 + rand_below(&dice, 2);
		facts[i] = fact_of(id);
		put(&facts[i]);
		commit_some();
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

/* ---- what is asked, and what is right ---- */

static struct dtss_task_query draw_query(void)
{
	struct dtss_task_query q = { .size = sizeof q, .limit = 1 + (uint32_t)rand_below(&dice, DTSS_LIST_MAX) };

	q.order = (uint32_t)rand_below(&dice, 2);
	if (rand_below(&dice, 2))
		q.states = 1u << (DTSS_TASK_SUCCEEDED + rand_below(&dice, 6)) | 1u << rand_below(&dice, 13);
	if (rand_below(&dice, 4) == 0)
		q.causes = UINT64_C(1) << (DTSS_CAUSE_EXIT + rand_below(&dice, 5));
	if (rand_below(&dice, 4) == 0)
		q.queue = queues[rand_below(&dice, 4)];
	if (rand_below(&dice, 4) == 0)
		q.name = names[rand_below(&dice, 4)];
	if (rand_below(&dice, 4) == 0)
		q.worker = workers[rand_below(&dice, 4)];
	if (rand_below(&dice, 4) == 0)
		q.label_name = rand_below(&dice, 8) ? "team" : "tea";
	if (q.label_name != NULL && rand_below(&dice, 2))
		q.label_value = teams[rand_below(&dice, 3)];
	if (rand_below(&dice, 4) == 0)
		q.group = teams[rand_below(&dice, 3)];
	if (rand_below(&dice, 3) == 0)
		q.since_ns = DAY_NS + (int64_t)rand_below(&dice, fact_count * 10);
	if (rand_below(&dice, 3) == 0)
		q.until_ns = DAY_NS + (int64_t)rand_below(&dice, fact_count * 15);
	return q;
}

static int is(const char *wanted, const char *text)
{
	return wanted == NULL || (text != NULL && strcmp(wanted, text) == 0);
}

static int passes(const struct dtss_task_query *q, const struct fact *f)
{
	if (f->gone || (q->states != 0 && !(q->states >> f->state & 1)) ||
	    (q->causes != 0 && !(q->causes >> f->cause & 1)))
		return 0;
	if ((q->since_ns != 0 && f->finished_ns < q->since_ns) || (q->until_ns != 0 && f->finished_ns >= q->until_ns))
		return 0;
	if (q->label_name != NULL && (strcmp(q->label_name, "team") != 0 || f->label == NULL || in_group(f)))
		return 0;
	if (q->group != NULL && (!in_group(f) || !is(q->group, f->label)))
		return 0;
	if ((q->search != NULL && strcasestr(f->name[0] ? f->name : "true 'a B'", q->search) == NULL) ||
	    !is(q->key, f->key) || (q->depends_on.v != 0 && q->depends_on.v != f->depends_on))
		return 0;
	return is(q->queue, f->queue) && is(q->name, f->name) && is(q->label_value, f->label) &&
	       (is(q->worker, f->workers[0]) || is(q->worker, f->workers[1]));
}

static int by_time(const void *a, const void *b)
{
	const struct fact *x = a, *y = b;

	if (x->finished_ns != y->finished_ns)
		return x->finished_ns < y->finished_ns ? -1 : 1;
	return x->id < y->id ? -1 : x->id > y->id;
}

static void check_query(const struct dtss_task_query *q)
{
	static struct fact right[TASKS_MANY];
	size_t i, count = 0, have;

	for (i = 0; i < fact_count; i++)
		if (passes(q, &facts[i]))
			right[count++] = facts[i];
	if (q->since_ns != 0 || q->until_ns != 0)
		qsort(right, count, sizeof right[0], by_time);
	have = kit_walk(&k, *q, found, TASKS_MANY);
	ck_assert_uint_eq(have, count);
	for (i = 0; i < count; i++)
		ck_assert_uint_eq(found[i], right[q->order == DTSS_ORDER_NEWEST ? count - 1 - i : i].id);
}

/* The same query, answered in few words. */
static void check_ended(struct dtss_task_query q)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_ENDED };
	size_t i, n = 0, count = kit_walk(&k, q, found, TASKS_MANY);
	struct dtss_store_done done;

	op.u.find = &q;
	do {
		kit_do(&k, &op, &done);
		ck_assert_int_eq(done.result, DTSS_OK);
		ck_assert_uint_le(done.u.ended.count, q.limit);
		for (i = 0; i < done.u.ended.count; i++, n++) {
			const struct dtss_ended *ended = &done.u.ended.tasks[i];
			const struct fact *f = facts;

			ck_assert_uint_lt(n, count);
			ck_assert_uint_eq(ended->id, found[n]);
			while (f->id != ended->id)
				f++;
			ck_assert_uint_eq(ended->state, f->state);
			ck_assert_int_eq(ended->finished_ns, f->finished_ns);
			ck_assert_str_eq(ended->queue, f->queue);
			ck_assert_uint_gt(ended->bytes, 100);
		}
		q.after = done.u.ended.next;
		q.after_ns = done.u.ended.next_ns;
	} while (q.after != 0);
	ck_assert_uint_eq(n, count);
}

static void check_sums(void)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_SUMS };
	struct dtss_store_done done;
	size_t i, n, count, left = 0;

	for (i = 0; i < fact_count; i++)
		left += !facts[i].gone;
	kit_do(&k, &op, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	ck_assert_uint_eq(done.u.sums.flags, 0);
	for (n = 0; n < done.u.sums.count; n++) {
		const struct dtss_sum *sum = &done.u.sums.sums[n];

		for (i = count = 0; i < fact_count; i++)
			count += !facts[i].gone && facts[i].state == sum->state &&
				 strcmp(facts[i].queue, sum->queue) == 0;
		ck_assert_uint_eq(sum->count, count);
		ck_assert_uint_gt(sum->bytes, 100 * count);
		left -= count;
	}
	ck_assert_uint_eq(left, 0);
}

/* A database server takes much longer for each, so the suite asks it a part of them. */
static int queries(int count)
{
	return kit_is_shared(&k) && !kit_is_thorough() ? count / 6 : count;
}

START_TEST(any_query_finds_what_a_look_at_each_would)
{
	uint64_t seed;
	int i, round;

	for (seed = 1; seed <= 2; seed++) {
		dice.state = seed;
		begin(_i, TASKS);
		for (round = 0; round < 2; round++) {
			for (i = 0; i < queries(QUERIES); i++) {
				struct dtss_task_query q = draw_query();

				check_query(&q);
				if (i % 5 == 0)
					check_ended(q);
			}
			check_sums();
			change();
		}
		kit_close(&k);
	}
}
END_TEST

/* By time, and with so many between two that pass that the next is not found by looking at one after the other. */
START_TEST(what_is_rare_is_found_by_time)
{
	int i;

	dice.state = 5;
	begin(_i, TASKS_MANY);
	for (i = 0; i < queries(QUERIES_MANY); i++) {
		struct dtss_task_query q = draw_query();

		if (i % 2)
			q.queue = queues[2];
		else
			q.name = names[3];
		if (q.since_ns == 0 && q.until_ns == 0)
			q.since_ns = 1;
		check_query(&q);
	}
	kit_close(&k);
}
END_TEST

START_TEST(names_keys_and_dependents_are_searched)
{
	dice.state = 7;
	begin(_i, TASKS);
	change();
	for (int i = 0; i < 30; i++) {
		struct dtss_task_query q = { .size = sizeof q, .limit = 50, .order = (uint32_t)i % 2 };

		if (i >= 15)
			q = draw_query();
		if (i % 3 == 0)
			q.search = searches[(i / 3 + 5) % 7];
		else if (i % 3 == 1)
			q.key = keys[i / 3 % 3];
		else
			q.depends_on.v = 1 + (uint64_t)i / 3 % 4;
		check_query(&q);
	}
	kit_close(&k);
}
END_TEST

/* Each slice of the index by time has some of these tasks, but fewer than a page. */
START_TEST(sparse_failures_are_found_by_time)
{
	dice.state = 9;
	begin(_i, TASKS_MANY);
	for (uint32_t i = 0; i < 4; i++)
		check_query(&(struct dtss_task_query){ .size = sizeof(struct dtss_task_query),
						       .states = 1u << DTSS_TASK_FAILED,
						       .limit = i < 2 ? DTSS_LIST_MAX : 300,
						       .order = i % 2,
						       .since_ns = 1 });
	kit_close(&k);
}
END_TEST

Suite *suite_conform_store_find(void)
{
	Suite *s = suite_create("conform/store_find");
	TCase *tc = tcase_create("every store");

	tcase_set_timeout(tc, kit_is_thorough() ? 600 : 60);
	tcase_add_loop_test(tc, any_query_finds_what_a_look_at_each_would, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, any_query_finds_what_a_look_at_each_would, STORE_SHARED);
	tcase_add_loop_test(tc, what_is_rare_is_found_by_time, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, what_is_rare_is_found_by_time, STORE_SHARED);
	tcase_add_loop_test(tc, names_keys_and_dependents_are_searched, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, names_keys_and_dependents_are_searched, STORE_SHARED);
	tcase_add_loop_test(tc, sparse_failures_are_found_by_time, STORE_SQLITE, STORE_SQLITE + 1);
	suite_add_tcase(s, tc);
	return s;
}
