/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <ftw.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "base/hash.h"
#include "store/sqlite/sqlite.h"
#include "fault_store.h"
#include "store_kit.h"
#include "support/postgres_proxy.h"
#include "support/store/fake_log.h"
#include "support/store/redis_server.h"
#include "support/store/shared_store.h"

#define KIT_BYTES (8u << 20)
#define KIT_POLLS 1000000
#define KIT_WAIT_MS 50000
#define KIT_LOST_RESPONSES 3
#define KIT_CUTS 60 /* Each costs a new connection, so only make proof cuts every commit. */

/* ---- stores ---- */

void kit_use_golden(struct store_kit *k, const char *name)
{
	const char *source = getenv("DTSS_SOURCE");
	char command[512];

	if (k->store != NULL)
		k->store->ops->close(k->store);
	k->store = NULL;
	ck_assert_int_lt(snprintf(command, sizeof command, "cp '%s/tests/unit/golden/%s' '%s'",
				  source != NULL ? source : ".", name, k->path),
			 (int)sizeof command);
	ck_assert_int_eq(system(command), 0);
}

int kit_is_sqlite(const struct store_kit *k)
{
	return k->kind == STORE_SQLITE || k->kind == STORE_FAULT_SQLITE;
}

int kit_is_shared(const struct store_kit *k)
{
	return k->kind >= STORE_SHARED;
}

/* The value of DTSS_TEST_STORE that selects a shared kind. */
static const char *kit_name(enum store_kind kind)
{
	if (kind == STORE_REDIS || kind == STORE_FAULT_REDIS)
		return "redis";
	if (kind == STORE_RAFT || kind == STORE_FAULT_RAFT)
		return "raft";
	return kind > STORE_REPLICATED ? "postgres" : "";
}

int kit_has(enum store_kind kind)
{
	return kind <= STORE_REPLICATED || shared_store_is_tested(kit_name(kind));
}

void kit_add_test(TCase *tc, const TTest *test, enum store_kind first)
{
	for (int kind = (int)first; kind <= STORE_RAFT; kind++)
		if (kit_has((enum store_kind)kind))
			tcase_add_loop_test(tc, test, kind, kind + 1);
}

int kit_is_thorough(void)
{
	return getenv("DTSS_THOROUGH") != NULL;
}

void kit_make_path(struct store_kit *k)
{
	const char *tmp = getenv("TMPDIR");

	if (tmp == NULL || strlen(tmp) > 40)
		tmp = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp"; /* no test here pulls the plug */
	snprintf(k->dir, sizeof k->dir, "%s/dtss-store-XXXXXX", tmp);
	ck_assert_ptr_nonnull(mkdtemp(k->dir));
	snprintf(k->path, sizeof k->path, "%s/store", k->dir);
}

static int kit_remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)st;
	(void)flag;
	(void)ftw;
	return remove(path);
}

void kit_remove_path(struct store_kit *k)
{
	ck_assert_int_eq(nftw(k->dir, kit_remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static int kit_open_postgres(struct store_kit *k, char *message, size_t message_cap)
{
	struct dtss_postgres_config cfg = { .size = sizeof cfg, .schema = k->schema };
	struct postgres pg;

	postgres_shared(&pg);
	if (k->schema[0] == '\0')
		postgres_name(k->schema);
	if (k->kind == STORE_POSTGRES)
		postgres_pgbouncer(&pg, &pg);
	if (k->kind == STORE_POSTGRES_CUT && k->proxy == NULL) {
		k->proxy = malloc(sizeof *k->proxy);
		ck_assert_ptr_nonnull(k->proxy);
		postgres_proxy_open(k->proxy, &pg, POSTGRES_CUT);
		k->proxy->cuts_max = kit_is_thorough() ? 0 : KIT_CUTS;
	}
	if (k->proxy != NULL)
		pg = k->proxy->pg;
	cfg.conninfo = pg.conninfo;
	return dtss_postgres_open(&k->store, &cfg, message, message_cap);
}

static int kit_open_replicated(struct store_kit *k, char *message)
{
	if (k->log == NULL)
		k->log = fake_log_new();
	k->log->lost_responses = KIT_LOST_RESPONSES;
	return fake_log_open(&k->store, k->log, &(struct replicated_config){ .state_dir = k->dir }, message);
}

static int kit_open_redis(struct store_kit *k, char *message, size_t message_cap)
{
	if (k->redis == NULL) {
		k->redis = malloc(sizeof *k->redis);
		ck_assert_ptr_nonnull(k->redis);
		redis_open(k->redis, SHARED_STORE_REDIS_SETTINGS);
	}
	return shared_store_open(&k->store, k->redis->url, k->dir, message, message_cap);
}

void kit_open_store(struct store_kit *k)
{
	char message[512] = "", address[128];
	int error;

	snprintf(address, sizeof address, "raft:%s", k->path);
	if (kit_is_sqlite(k))
		error = dtss_sqlite_open(&k->store, k->path, message, sizeof message);
	else if (!kit_is_shared(k))
		error = dtss_memory_open(&k->store, NULL);
	else if (k->kind == STORE_REPLICATED)
		error = kit_open_replicated(k, message);
	else if (strcmp(kit_name(k->kind), "postgres") == 0)
		error = kit_open_postgres(k, message, sizeof message);
	else if (strcmp(kit_name(k->kind), "redis") == 0)
		error = kit_open_redis(k, message, sizeof message);
	else
		error = shared_store_open(&k->store, address, k->dir, message, sizeof message);
	ck_assert_msg(error == DTSS_OK, "%s: %s", dtss_errname(error), message);
	if (k->kind == STORE_FAULT_MEMORY || k->kind == STORE_FAULT_SQLITE || k->kind >= STORE_FAULT_POSTGRES)
		k->store = fault_store_wrap(k->store);
}

static int kit_has_files(const struct store_kit *k)
{
	return kit_is_sqlite(k) || (kit_is_shared(k) && strcmp(kit_name(k->kind), "postgres") != 0);
}

void kit_init(struct store_kit *k, enum store_kind kind)
{
	memset(k, 0, sizeof *k);
	k->kind = kind;
	k->cap = KIT_BYTES;
	/* Most tests use little of it, but with MALLOC_PERTURB_, malloc() and free() would each fill all of it. */
	k->bytes = mmap(NULL, KIT_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	ck_assert_ptr_ne(k->bytes, MAP_FAILED);
	if (kit_has_files(k))
		kit_make_path(k);
}

void kit_open(struct store_kit *k, enum store_kind kind)
{
	int result;

	kit_init(k, kind);
	kit_open_store(k);
	result = kit_lead(k);
	for (int i = 0; result < 0 && strcmp(kit_name(kind), "raft") == 0 && i < KIT_WAIT_MS / 10; i++) {
		poll(NULL, 0, 10); /* A new cluster has to elect itself first. */
		result = kit_lead(k);
	}
	ck_assert_int_eq(result, DTSS_OK);
}

void kit_reopen(struct store_kit *k)
{
	ck_assert(kit_is_sqlite(k));
	if (k->store != NULL)
		k->store->ops->close(k->store);
	kit_open_store(k);
}

void kit_close(struct store_kit *k)
{
	if (k->store != NULL)
		k->store->ops->close(k->store);
	if (k->log != NULL)
		fake_log_free(k->log);
	if (k->redis != NULL)
		redis_close(k->redis);
	free(k->redis);
	if (kit_has_files(k))
		kit_remove_path(k);
	if (k->proxy != NULL) {
		ck_assert(k->seq == 0 || k->proxy->cuts >= 2);
		postgres_proxy_close(k->proxy);
		free(k->proxy);
	}
	if (k->bytes != NULL)
		munmap(k->bytes, KIT_BYTES);
}

/* ---- operations ---- */

/* Tests of the contract expect a working server, so its error says more than the assertion that would fail. */
static void kit_check_server(struct store_kit *k)
{
	struct dtss_store_info info = { .size = sizeof info };

	ck_assert_int_eq(k->store->ops->info(k->store, &info), DTSS_OK);
	ck_assert_msg(info.problem[0] == '\0', "%s", info.problem);
}

void kit_wait(struct store_kit *k, struct dtss_store_done *ret_done)
{
	struct pollfd ready = { k->store->ops->fd(k->store), POLLIN, 0 };
	int polls;

	for (polls = 0; polls < KIT_POLLS; polls++) {
		if (k->store->ops->poll(k->store, ret_done) == 1) {
			if (k->schema[0] != '\0' && ret_done->result < 0)
				kit_check_server(k);
			return;
		}
		if (kit_is_shared(k) && poll(&ready, 1, KIT_WAIT_MS) == 0)
			break;
	}
	ck_abort_msg("the completion does not come");
}

void kit_do(struct store_kit *k, const struct dtss_store_op *op, struct dtss_store_done *ret_done)
{
	uint64_t token = ++k->token;

	ck_assert_int_eq(k->store->ops->submit(k->store, op, token), DTSS_OK);
	kit_wait(k, ret_done);
	ck_assert_uint_eq(ret_done->token, token);
	ck_assert_uint_eq(ret_done->type, op->type);
}

int kit_lead(struct store_kit *k)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LEAD };
	struct dtss_store_done done;

	op.u.lead.holder = "kit";
	op.u.lead.ttl_ms = 60000;
	op.u.lead.event_bytes = k->event_bytes;
	kit_do(k, &op, &done);
	if (done.result == DTSS_OK) {
		ck_assert_uint_gt(done.u.epoch, k->epoch);
		k->epoch = done.u.epoch;
	}
	if (done.result == DTSS_OK &&
	    k->kind == STORE_SQLITE) { /* The file may have been written by another process. */
		k->seq = ((const struct sqlite_store *)k->store)->head.seq;
		k->hash = ((const struct sqlite_store *)k->store)->head.hash;
	}
	return done.result;
}

static int kit_submit_epoch(struct store_kit *k, uint64_t epoch)
{
	struct dtss_event event = { .seq = k->seq + 1, .type = DTSS_EVENT_LEAD };
	struct dtss_batch batch = { .size = sizeof batch, .epoch = epoch };
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT };
	int error;

	batch.first_seq = batch.last_seq = ++k->seq;
	batch.prev_hash = batch.hash = k->hash;
	batch.records = k->records;
	batch.record_count = k->count;
	batch.events = &event;
	batch.event_count = 1;
	op.u.commit = &batch;
	error = k->store->ops->submit(k->store, &op, ++k->token);
	memset(k->bytes, 0xa5, k->used);
	memset(k->records, 0xa5, sizeof k->records[0] * k->count);
	k->used = 0;
	k->count = 0;
	return error;
}

int kit_submit_batch(struct store_kit *k)
{
	return kit_submit_epoch(k, k->epoch);
}

int kit_commit_epoch(struct store_kit *k, uint64_t epoch)
{
	struct dtss_store_done done;

	ck_assert_int_eq(kit_submit_epoch(k, epoch), DTSS_OK);
	kit_wait(k, &done);
	ck_assert_uint_eq(done.token, k->token);
	ck_assert_uint_eq(done.type, DTSS_STORE_COMMIT);
	if (done.result < 0)
		k->seq--; /* it does not count */
	return done.result;
}

int kit_commit(struct store_kit *k)
{
	return kit_commit_epoch(k, k->epoch);
}

int kit_append(struct store_kit *k, uint64_t fence, uint64_t offset, const void *data, size_t len, uint64_t *ret_end)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_APPEND };
	struct dtss_store_done done;

	op.u.log.fence = fence;
	op.u.log.stream = 1;
	op.u.log.offset = offset;
	op.u.log.data = data;
	op.u.log.len = len;
	kit_do(k, &op, &done);
	*ret_end = done.u.log.offset;
	return done.result;
}

int kit_get(struct store_kit *k, uint64_t id, struct dtss_store_done *ret_done)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_GET };

	op.u.get.id = id;
	kit_do(k, &op, ret_done);
	return ret_done->result;
}

int kit_list(struct store_kit *k, const struct dtss_task_filter *filter, struct dtss_store_done *ret_done)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LIST };

	op.u.list = *filter;
	kit_do(k, &op, ret_done);
	return ret_done->result;
}

static size_t kit_row_ids(const struct dtss_store_done *done, uint64_t *ids, size_t cap)
{
	size_t i, count = 0;

	for (i = 0; i < done->u.rows.count; i++) {
		if (done->u.rows.records[i].kind != DTSS_RECORD_TASK)
			continue;
		ck_assert_uint_lt(count, cap);
		ids[count++] = done->u.rows.records[i].id;
	}
	return count;
}

size_t kit_ids(struct store_kit *k, const struct dtss_task_filter *filter, uint64_t *ids, size_t cap,
	       uint64_t *ret_next)
{
	struct dtss_store_done done;

	ck_assert_int_eq(kit_list(k, filter, &done), DTSS_OK);
	*ret_next = done.u.rows.next;
	return kit_row_ids(&done, ids, cap);
}

size_t kit_walk(struct store_kit *k, struct dtss_task_query query, uint64_t *ids, size_t cap)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_FIND };
	struct dtss_store_done done;
	size_t found, count = 0;

	query.size = sizeof query;
	do {
		op.u.find = &query;
		kit_do(k, &op, &done);
		ck_assert_int_eq(done.result, DTSS_OK);
		found = kit_row_ids(&done, ids + count, cap - count);
		ck_assert_uint_le(found, query.limit);
		ck_assert(done.u.rows.next == 0 || done.u.rows.next != query.after ||
			  done.u.rows.next_ns != query.after_ns);
		query.after = done.u.rows.next;
		query.after_ns = done.u.rows.next_ns;
		count += found;
	} while (query.after != 0);
	return count;
}

/* ---- load ---- */

int kit_load(struct store_kit *k, uint64_t *ret_sum)
{
	struct dtss_record record;
	const void *data;
	size_t len;
	int result, count = 0, error = 0;

	*ret_sum = 0;
	while ((result = k->store->ops->load(k->store, &data, &len)) == 1) {
		*ret_sum += hash_bytes(0, 0, data, len);
		count++;
		if (!error)
			error = dtss_record_peek(data, len, &record); /* its sum is for who loads it */
	}
	if (error)
		return error;
	return result < 0 ? result : count;
}

static int kit_same(const struct dtss_record *a, const struct dtss_record *b)
{
	return a->kind == b->kind && a->id == b->id && a->sub == b->sub && a->key_len == b->key_len &&
	       (a->key_len == 0 || memcmp(a->key, b->key, a->key_len) == 0);
}

static uint64_t kit_value(const void *data, size_t len)
{
	struct dtss_record_body *body;
	uint64_t value = 0;

	ck_assert_int_eq(dtss_record_decode(data, len, dtss_mem_libc(), &body), DTSS_OK);
	switch (body->kind) {
	case DTSS_RECORD_META:
		value = body->u.meta.next_task;
		break;
	case DTSS_RECORD_TASK:
		value = body->u.task.state;
		break;
	case DTSS_RECORD_SPEC:
		value = body->u.spec.len;
		break;
	case DTSS_RECORD_ATTEMPT:
		value = body->u.attempt.view.fence;
		break;
	case DTSS_RECORD_KEY:
		value = body->u.key.id;
		break;
	case DTSS_RECORD_WORKER:
		value = body->u.worker.view.incarnation;
		break;
	}
	dtss_record_free(body, dtss_mem_libc());
	return value;
}

uint64_t kit_find(struct store_kit *k, uint32_t kind, uint64_t id, uint32_t sub, const void *key, size_t key_len)
{
	struct dtss_record want = { .kind = kind, .id = id, .sub = sub, .key = key, .key_len = key_len }, have;
	const void *data;
	uint64_t value = 0;
	size_t len;
	int found = 0, result;

	while ((result = k->store->ops->load(k->store, &data, &len)) == 1) {
		ck_assert_int_eq(dtss_record_peek(data, len, &have), DTSS_OK);
		if (!kit_same(&have, &want))
			continue;
		ck_assert_int_eq(found, 0); /* the newest alone */
		found = 1;
		value = kit_value(data, len);
	}
	ck_assert_int_eq(result, 0);
	return found ? value : KIT_ABSENT;
}
