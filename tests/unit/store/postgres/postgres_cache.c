/* SPDX-License-Identifier: MIT */
/* The leader's cache, and reads that share a statement. The memory store is the reference for every response. */
#include <check.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "store/postgres/postgres.h"
#include "support/rand.h"
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_cache(void);

#define SEEDS 2
#define TERMS 6      /* of leadership, for each seed */
#define ROUNDS 40    /* of a term */
#define ROUND_OPS 24 /* at most */
#define PENDING_MAX (ROUND_OPS + 1)
#define TASKS 10
#define RUNS 3
#define LONG_TTL_MS 600000
#define SHORT_TTL_MS 200
#define FETCH_BYTES_MAX 2097152

/* An operation whose completion has not been polled. */
struct pending {
	uint64_t token;
	struct dtss_store_op op;
	uint64_t
		allowed[PENDING_MAX]; /* A read has the digests of the memory store's responses since its submission. */
	size_t allowed_count;
};

struct peer {
	struct store_kit kit;
	const char *holder;
	struct pending pending[PENDING_MAX]; /* in the order of submission */
	size_t count;
};

enum phase { ABSENT, RUNNING, FINISHED };

struct task {
	uint64_t id, fence, earlier_fence, ends[3];
	uint32_t attempts;
	enum phase phase;
};

static const char *const ranges[RUNS + 1] = { "run/0", "run/1", "run/2", "run/3" };
static struct store_kit memory;
static struct peer peers[2], *leader;
static struct task tasks[TASKS];
static struct rand generator;
static uint64_t seed, last_id, last_fence, versions, overtakes;
static char schema[32], output[4096];
static struct postgres pg;

static uint32_t below(uint32_t limit)
{
	return (uint32_t)rand_below(&generator, limit);
}

static struct peer *other_than(const struct peer *p)
{
	return &peers[p == &peers[0]];
}

/* ---- comparing ---- */

static uint64_t digest(const struct dtss_store_done *done)
{
	uint64_t sum = (uint64_t)done->result;

	if (done->result != DTSS_OK)
		return sum;
	if (done->type == DTSS_STORE_LOG_READ) {
		sum = done->u.log.fence << 32 ^ done->u.log.offset << 8 ^ done->u.log.stream;
		return done->u.log.len > 0 ? hash_bytes(sum, 0, done->u.log.data, done->u.log.len) : sum;
	}
	for (size_t i = 0; i < done->u.rows.count; i++)
		sum = hash_bytes(sum, 0, done->u.rows.records[i].data, done->u.rows.records[i].len);
	return sum;
}

static void allow_current_response(struct pending *read)
{
	struct dtss_store_op op = read->op;
	struct dtss_store_done done;

	op.flags = 0;
	kit_do(&memory, &op, &done);
	ck_assert_uint_lt(read->allowed_count, PENDING_MAX);
	read->allowed[read->allowed_count++] = digest(&done);
}

/* Every pending read may see the write that the memory store has just done. */
static void allow_write(void)
{
	for (struct peer *p = peers; p < peers + 2; p++)
		for (size_t i = 0; i < p->count; i++)
			if (p->pending[i].allowed_count > 0)
				allow_current_response(&p->pending[i]);
}

static struct pending *add_pending(struct peer *p, const struct dtss_store_op *op)
{
	ck_assert_uint_lt(p->count, PENDING_MAX);
	p->pending[p->count] = (struct pending){ .token = p->kit.token, .op = *op };
	return &p->pending[p->count++];
}

static struct pending *submit(struct peer *p, const struct dtss_store_op *op)
{
	ck_assert_int_eq(p->kit.store->ops->submit(p->kit.store, op, ++p->kit.token), DTSS_OK);
	return add_pending(p, op);
}

static void check_completion(struct peer *p, const struct dtss_store_done *done)
{
	struct pending *o = p->pending;
	int is_allowed, is_in_order = 1;

	for (; o < p->pending + p->count && o->token != done->token; o++)
		is_in_order &= o->op.type == DTSS_STORE_GET && o->op.flags == DTSS_STORE_MAY_OVERTAKE;
	ck_assert_msg(o < p->pending + p->count && o->op.type == done->type, "seed %" PRIu64 ": unknown token", seed);
	ck_assert_msg(is_in_order || o->op.flags == DTSS_STORE_MAY_OVERTAKE,
		      "seed %" PRIu64 ": an operation of type %u completed out of order", seed, done->type);
	overtakes += o != p->pending;
	is_allowed = o->allowed_count == 0 && done->result == DTSS_OK;
	for (size_t i = 0; i < o->allowed_count; i++)
		is_allowed |= o->allowed[i] == digest(done);
	ck_assert_msg(is_allowed, "seed %" PRIu64 ": the %s has a wrong response of type %u, with the result %d", seed,
		      p == leader ? "leader" : "other store", done->type, done->result);
	p->count--;
	memmove(o, o + 1, (size_t)(p->pending + p->count - o) * sizeof *o);
}

static void await_one(struct peer *p)
{
	struct dtss_store_done done;

	kit_wait(&p->kit, &done);
	check_completion(p, &done);
}

static void drain(struct peer *p)
{
	while (p->count > 0)
		await_one(p);
}

/* ---- writing ---- */

static void commit_both(void)
{
	struct store_kit *k = &leader->kit;

	memcpy(k->records, memory.records, memory.count * sizeof *k->records);
	k->count = memory.count;
	k->seq = memory.seq;
	ck_assert_int_eq(kit_submit_batch(k), DTSS_OK);
	(void)add_pending(leader, &(struct dtss_store_op){ .type = DTSS_STORE_COMMIT });
	ck_assert_int_eq(kit_commit(&memory), DTSS_OK);
}

static void start_attempt(struct task *t)
{
	t->earlier_fence = t->fence;
	t->fence = ++last_fence;
	t->ends[DTSS_LOG_STDOUT] = t->ends[DTSS_LOG_STDERR] = 0;
	t->phase = RUNNING;
	kit_attempt(&memory, t->id, ++t->attempts, t->fence);
	kit_task(&memory, t->id, DTSS_TASK_RUNNING, 0);
}

/* IDs are never used again. Some share their slots in the cache with others, and some tasks are too large for it. */
static void create_task(struct task *t)
{
	t->id = ++last_id;
	if (below(6) == 0)
		t->id = tasks[below(TASKS)].id % PG_STAMP_SLOTS + last_id * PG_STAMP_SLOTS;
	t->attempts = 0;
	kit_spec_payload(&memory, t->id, below(12) == 0 ? 40000 : 1 + below(100));
	start_attempt(t);
}

static void change_task(struct task *t)
{
	if (t->phase == ABSENT) {
		create_task(t);
	} else if (t->phase == RUNNING && below(3) == 0) {
		start_attempt(t);
	} else if (t->phase == RUNNING || below(3) == 0) {
		t->phase = FINISHED;
		kit_task(&memory, t->id, below(2) ? DTSS_TASK_FAILED : DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	} else {
		t->phase = ABSENT;
		kit_task(&memory, t->id, DTSS_TASK_FAILED, DTSS_RECORD_DONE | DTSS_RECORD_DELETE);
	}
	commit_both();
}

static void change_run(uint32_t run)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_ARCHIVE };
	char name[16];

	(void)snprintf(name, sizeof name, "%s/%u", ranges[run], below(2));
	versions++;
	body.u.archive = (struct dtss_archive_record){ name, &versions, sizeof versions };
	body.flags = below(3) == 0 ? DTSS_RECORD_DELETE : 0;
	kit_add(&memory, &body);
	commit_both();
}

/* Some streams end just at the limit of those that are cached, and some grow beyond it. */
static void append_output(struct task *t)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_APPEND };
	const uint32_t stream = below(4) == 0 ? DTSS_LOG_STDERR : DTSS_LOG_STDOUT;
	const size_t len = below(12) == 0 ? sizeof output - t->ends[stream] % sizeof output : 1 + below(50);
	struct dtss_store_done done;

	op.u.log = (struct dtss_log_chunk){ t->fence, stream, 0, t->ends[stream], output + sizeof output - len, len };
	t->ends[stream] += len;
	(void)submit(leader, &op);
	kit_do(&memory, &op, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
}

static void write_one(uint32_t subject)
{
	const uint32_t choice = below(10);

	if (choice < 2)
		change_run(subject % RUNS);
	else if (choice < 6 && tasks[subject].phase != ABSENT)
		append_output(&tasks[subject]);
	else
		change_task(&tasks[subject]);
	allow_write();
}

/* ---- reading ---- */

static void read_one(struct peer *p, uint32_t subject)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_GET };
	const struct task *t = &tasks[subject];
	const uint32_t choice = below(10), run = subject % RUNS;

	op.flags = choice >= 2 && below(2) ? DTSS_STORE_MAY_OVERTAKE : 0;
	if (choice < 2) {
		op.type = DTSS_STORE_SCAN;
		op.u.scan = (struct dtss_scan){ ranges[run], ranges[run + 1], 1, DTSS_ORDER_NEWEST };
	} else if (choice < 6) {
		op.type = DTSS_STORE_LOG_READ;
		op.u.log.fence = below(8) == 0 ? t->earlier_fence : t->fence;
		op.u.log.stream = below(2) ? DTSS_LOG_STDOUT : 1 + below(3);
		op.u.log.offset = below(3) == 0 ? below(100) : 0;
		op.u.log.len = below(4) == 0 ? 1 + below(60) : DTSS_LOG_CHUNK_MAX;
	} else {
		op.u.get.id = below(10) == 0 ? last_id + 1 : t->id;
	}
	allow_current_response(submit(p, &op));
}

/* A store that does not lead has to see only the writes that have completed. */
static void run_round(int only_leader_reads)
{
	const uint32_t favorite = below(TASKS);

	for (uint32_t left = 1 + below(ROUND_OPS); left > 0; left--) {
		const uint32_t subject = below(3) == 0 ? below(TASKS) : favorite;

		if (below(5) == 0) {
			write_one(subject);
		} else if (only_leader_reads || below(4) == 0) {
			read_one(leader, subject);
		} else {
			drain(leader);
			read_one(other_than(leader), subject);
		}
		if (leader->count > 0 && below(6) == 0)
			await_one(leader);
	}
	drain(&peers[0]);
	drain(&peers[1]);
}

static void fill_cache(struct peer *p)
{
	for (size_t i = 0; i < TASKS; i++) {
		const struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_GET, .u.get.id = tasks[i].id };

		allow_current_response(submit(p, &op));
	}
	drain(p);
}

/* ---- changing the leader ---- */

enum handover {
	RESIGNS,
	EXPIRES,          /* The old leader submits only reads until it leads again. */
	EXPIRES_AND_FAILS /* It learns from a renewal that it has been deposed. */
};

static void hand_over(enum handover how)
{
	struct peer *old = leader;

	if (how != RESIGNS)
		ck_assert_int_eq(pgkit_lead(&old->kit, old->holder, SHORT_TTL_MS, 0), DTSS_OK);
	fill_cache(old);
	if (how == RESIGNS)
		ck_assert_int_eq(pgkit_renew(&old->kit, DTSS_STORE_RESIGN), DTSS_OK);
	leader = other_than(old);
	pgkit_await_lead(&leader->kit, leader->holder, LONG_TTL_MS, 0);
	if (how == EXPIRES_AND_FAILS)
		ck_assert_int_eq(pgkit_renew(&old->kit, DTSS_STORE_RENEW), DTSS_E_EPOCH);
}

static void begin(void)
{
	struct postgres pooled;

	postgres_shared(&pg);
	postgres_pgbouncer(&pg, &pooled);
	postgres_name(schema);
	kit_open(&memory, STORE_MEMORY);
	for (int i = 0; i < 2; i++) {
		peers[i].holder = i == 0 ? "a" : "b";
		pgkit_open(&peers[i].kit, &pooled, schema);
	}
	leader = &peers[0];
	ck_assert_int_eq(pgkit_lead(&leader->kit, leader->holder, LONG_TTL_MS, 0), DTSS_OK);
}

static void end(void)
{
	kit_close(&peers[0].kit);
	kit_close(&peers[1].kit);
	kit_close(&memory);
}

/* The seed fixes the operations, but not the timing of the store's threads. */
START_TEST(a_raced_read_equals_a_response_of_the_memory_store)
{
	generator.state = seed = (uint64_t)_i;
	for (size_t i = 0; i < sizeof output; i++)
		output[i] = (char)below(256);
	for (size_t i = 0; i < TASKS; i++)
		change_task(&tasks[i]);
	drain(leader);
	for (int term = 0; term < TERMS; term++) {
		/* RESIGNS follows EXPIRES, so that a store leads again without a failed attempt that empties its cache. */
		if (term > 0)
			hand_over((enum handover)((TERMS - term + _i) % 3));
		fill_cache(leader);
		for (int round = 0; round < ROUNDS; round++)
			run_round(below(4) != 0);
	}
	ck_assert_uint_gt(overtakes, 0);
}
END_TEST

/* ---- emptying, and limits ---- */

/* Returns the size of the cache, after it has checked the cache's own count. */
static size_t cached_bytes(struct store_kit *k)
{
	struct pg_store *s = (struct pg_store *)k->store;
	size_t bytes = 0, counted;

	(void)pthread_mutex_lock(&s->base.lock);
	for (size_t slot = 0; slot < PG_CACHE_SLOTS; slot++) {
		const struct pg_entry *e = s->cache.entries[slot];

		bytes += e != NULL ? sizeof *e + e->records_len + e->output_len : 0;
	}
	counted = s->cache.bytes;
	(void)pthread_mutex_unlock(&s->base.lock);
	ck_assert_uint_eq(bytes, counted);
	return bytes;
}

static void cache_first_task(struct store_kit *k)
{
	struct dtss_store_done done;

	ck_assert_int_eq(pgkit_submit(k, 1), DTSS_OK);
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_OK);
	ck_assert_uint_gt(cached_bytes(k), 0);
}

enum { BY_RESIGNING, BY_RENEWAL, BY_COMMIT, WAYS_TO_LOSE };

START_TEST(the_cache_is_emptied_when_leadership_is_lost)
{
	struct store_kit *k = &leader->kit;
	struct dtss_store_done done;

	cache_first_task(k);
	if (_i == BY_RESIGNING) {
		ck_assert_int_eq(pgkit_renew(k, DTSS_STORE_RESIGN), DTSS_OK);
	} else { /* With the same name, the other store need not wait for the lease. */
		ck_assert_int_eq(pgkit_lead(&peers[1].kit, leader->holder, LONG_TTL_MS, 0), DTSS_OK);
		ck_assert_int_eq(_i == BY_RENEWAL ? pgkit_renew(k, DTSS_STORE_RENEW) : pgkit_submit(k, 2),
				 DTSS_E_EPOCH);
	}
	ck_assert_uint_eq(cached_bytes(k), 0);
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_OK);
	ck_assert_uint_eq(cached_bytes(k), 0);
}
END_TEST

/* Opens a store without PgBouncer, whose connections cut_connections() can find. */
static struct store_kit *open_directly(void)
{
	char conninfo[POSTGRES_CONNINFO_MAX + 64], message[DTSS_STORE_PROBLEM_MAX];
	struct store_kit *k = &leader->kit;

	kit_close(k);
	(void)snprintf(conninfo, sizeof conninfo, "%s application_name=%s", pg.conninfo, schema);
	ck_assert_int_eq(pgkit_try_open(k, conninfo, schema, message), DTSS_OK);
	ck_assert_int_eq(pgkit_lead(k, leader->holder, LONG_TTL_MS, 0), DTSS_OK);
	return k;
}

static void cut_connections(PGconn *db)
{
	postgres_until(
		db, "SELECT count(pg_terminate_backend(pid)) = 0 FROM pg_stat_activity WHERE application_name = '%s'",
		schema);
}

START_TEST(the_cache_is_emptied_when_the_connection_is_lost)
{
	struct store_kit *k = open_directly();
	PGconn *db = postgres_connect(&pg);
	struct dtss_store_done done;

	cache_first_task(k);
	postgres_sql(db, "DELETE FROM %s.task", schema); /* The next server lacks the task. */
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_OK);
	cut_connections(db);
	ck_assert_int_eq(pgkit_renew(k, DTSS_STORE_RENEW), DTSS_OK);
	ck_assert_uint_eq(cached_bytes(k), 0);
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_E_NOT_FOUND);
	PQfinish(db);
}
END_TEST

/* A crash of the server can undo apply(), but not a commit. The read itself, or a renewal, notices the lost connection. */
START_TEST(the_log_is_applied_again_after_a_lost_connection)
{
	struct store_kit *k = open_directly();
	PGconn *db = postgres_connect(&pg);
	struct dtss_store_done done;

	ck_assert_int_eq(pgkit_submit(k, 1), DTSS_OK);
	ck_assert_int_eq(kit_get(k, 1000, &done), DTSS_E_NOT_FOUND);
	postgres_until(db, "SELECT seq = 1 FROM %s.checkpoint", schema);
	postgres_sql(db, "SET search_path = %s; UPDATE checkpoint SET seq = 0; DELETE FROM task; DELETE FROM event",
		     schema);
	cut_connections(db);
	if (_i == 1)
		ck_assert_int_eq(pgkit_renew(k, DTSS_STORE_RENEW), DTSS_OK);
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_OK);
	PQfinish(db);
}
END_TEST

START_TEST(a_fetch_keeps_its_limit_in_bytes)
{
	struct store_kit *k = &leader->kit;
	struct dtss_store_done done;
	size_t before;

	for (uint64_t id = 1; id <= 100; id++) {
		kit_task(k, id, DTSS_TASK_READY, 0);
		kit_spec_payload(k, id, 30000);
	}
	ck_assert_int_eq(kit_commit(k), DTSS_OK);
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_OK);
	before = cached_bytes(k);
	ck_assert_int_eq(kit_get(k, 2, &done), DTSS_OK); /* It reads ahead. */
	ck_assert_uint_gt(cached_bytes(k) - before, FETCH_BYTES_MAX - 32768);
	ck_assert_uint_le(cached_bytes(k) - before, FETCH_BYTES_MAX + 100 * sizeof(struct pg_entry));
	for (uint64_t id = 3; id <= 100; id++) {
		ck_assert_int_eq(kit_get(k, id, &done), DTSS_OK);
		ck_assert_uint_eq(done.u.rows.records[0].id, id);
	}
}
END_TEST

START_TEST(the_cache_keeps_its_bound)
{
	static struct pg_cache cache;
	const size_t len = 32000;

	for (uint64_t id = 1; id <= UINT64_C(3) * PG_CACHE_BYTES / len; id++) {
		struct pg_entry *e = malloc(sizeof *e + len);

		ck_assert_ptr_nonnull(e);
		*e = (struct pg_entry){ .id = id * 7, .records_len = len / 2, .output_len = len / 2 };
		pg_cache_put(&cache, e);
		ck_assert_ptr_eq(pg_cache_find(&cache, id * 7), e);
		ck_assert_uint_le(cache.bytes, PG_CACHE_BYTES);
	}
	ck_assert_uint_gt(cache.bytes, PG_CACHE_BYTES - 2 * len);
	pg_cache_clear(&cache);
	for (size_t slot = 0; slot < PG_CACHE_SLOTS; slot++)
		ck_assert_ptr_null(cache.entries[slot]);
}
END_TEST

START_TEST(a_damaged_record_fails_the_store)
{
	const struct dtss_store_op reads[] = {
		{ .size = sizeof reads[0], .type = DTSS_STORE_GET, .u.get.id = 1 },
		{ .size = sizeof reads[0], .type = DTSS_STORE_SCAN, .u.scan = { "a", "z", 1, DTSS_ORDER_NEWEST } },
	};
	struct store_kit *k = &leader->kit;
	PGconn *db = postgres_connect(&pg);
	struct dtss_store_done done;

	postgres_sql(db, "INSERT INTO %s.task (id, queue, name, record) VALUES (1, '', '', 'short')", schema);
	postgres_sql(db, "INSERT INTO %s.named VALUES (10, 'run', 'short')", schema);
	kit_do(k, &reads[_i], &done);
	ck_assert_int_eq(done.result, DTSS_E_CORRUPT);
	ck_assert_int_eq(kit_get(k, 2, &done), DTSS_E_CORRUPT);
	PQfinish(db);
}
END_TEST

/* The bytes after such an operation are not its own, so they must not let it overtake. */
START_TEST(a_cached_read_with_the_size_of_release_0_7_keeps_its_order)
{
	const struct dtss_store_op get = { .size = offsetof(struct dtss_store_op, flags),
					   .type = DTSS_STORE_GET,
					   .u.get.id = 1,
					   .flags = UINT64_MAX };
	struct store_kit *k = &leader->kit;
	struct dtss_store_done done;

	cache_first_task(k);
	kit_meta(k, 2);
	ck_assert_int_eq(kit_submit_batch(k), DTSS_OK);
	ck_assert_int_eq(k->store->ops->submit(k->store, &get, ++k->token), DTSS_OK);
	kit_wait(k, &done);
	ck_assert_uint_eq(done.type, DTSS_STORE_COMMIT);
	kit_wait(k, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	ck_assert_uint_eq(done.u.rows.records[0].id, 1);
}
END_TEST

Suite *suite_unit_postgres_cache(void)
{
	Suite *s = suite_create("unit/postgres_cache");
	TCase *alone = tcase_create("without a server"), *tc = tcase_create("cache");

	suite_add_tcase(s, alone);
	suite_add_tcase(s, tc);
	tcase_add_test(alone, the_cache_keeps_its_bound);
	if (!postgres_available())
		return s;
	tcase_add_checked_fixture(tc, begin, end);
	tcase_add_loop_test(tc, a_raced_read_equals_a_response_of_the_memory_store, 0, kit_is_thorough() ? 40 : SEEDS);
	tcase_add_loop_test(tc, the_cache_is_emptied_when_leadership_is_lost, 0, WAYS_TO_LOSE);
	tcase_add_test(tc, the_cache_is_emptied_when_the_connection_is_lost);
	tcase_add_loop_test(tc, the_log_is_applied_again_after_a_lost_connection, 0, 2);
	tcase_add_test(tc, a_fetch_keeps_its_limit_in_bytes);
	tcase_add_loop_test(tc, a_damaged_record_fails_the_store, 0, 2);
	tcase_add_test(tc, a_cached_read_with_the_size_of_release_0_7_keeps_its_order);
	return s;
}
