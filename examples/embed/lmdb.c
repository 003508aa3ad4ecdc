/* SPDX-License-Identifier: MIT */
/*
 * A store on LMDB with only the required operations of dtss_store_writing(7), and a program that runs jobs on it.
 *
 *      cc lmdb.c -o lmdb $(pkg-config --cflags --libs libdtss-app lmdb) && ./lmdb jobs.lmdb Ada Grace
 *
 * submit() executes each operation in a transaction of its own, which LMDB syncs, and queues the completion for poll().
 * Without the optional operations, retention does not work: a finished job stays until dtss_app_remove().
 */
#include <dtss.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#define PAIR(high, low) ((uint64_t)(high) << 32 | (low))
#define STREAM_BYTES_MAX (DTSS_LOG_STREAM_MAX + DTSS_LOG_NOTICE_MAX + DTSS_LOG_TAIL_MAX)
#define PIECE_BYTES_MAX(stream) ((stream) == DTSS_LOG_RESULT ? (size_t)DTSS_RESULT_CHUNK_MAX : DTSS_LOG_CHUNK_MAX)
#define CHUNK_BYTES_MAX(stream)                                                                                        \
	((stream) == DTSS_LOG_STEPS ? (size_t)DTSS_JOB_STEPS_BYTES_MAX : PIECE_BYTES_MAX(stream))

/*
 *      table     major            minor                     value
 *      STATE     0                0                         struct state
 *      LIVE      task ID, or 0    PAIR(kind, attempt)       a record; see also named_key()
 *      HISTORY   task ID          PAIR(kind, attempt)       a record of a finished task
 *      BATCHES   last_seq         0                         an encoded batch
 *      STREAMS   fencing token    PAIR(stream, 0)           the length of the stream
 *      STREAMS   fencing token    PAIR(stream, end offset)  a chunk
 */
enum { STATE, LIVE, HISTORY, BATCHES, STREAMS };
struct key {
	uint64_t table, major, minor;
};

struct state {
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t epoch, seq, hash;
};

/* A completion owns all the memory that it points to. */
struct completion {
	struct completion *next;
	struct dtss_store_done done;
	struct dtss_record *rows;
	size_t row_count;
	struct dtss_batch *batch;
	char *bytes;
};

struct lmdb {
	struct dtss_store base;
	MDB_env *env;
	MDB_dbi db;
	MDB_txn *txn;
	MDB_cursor *cursor;
	int lock;
	int error;  /* the first error of the transaction, after which the access functions do nothing */
	int failed; /* 1 after an error that only a restart can clear */
	struct state state;
	uint64_t leader;      /* the epoch of the leader; 0: none */
	uint64_t events_max;  /* how many events to retain */
	uint64_t whole_after; /* Batches keep their records only after this one, the head at the first FOLLOW. */
	struct completion *polled, *head, *tail;
	size_t queued;
	struct key loading;
	void *loaded;
	struct dtss_record task[2 + DTSS_ATTEMPTS_MAX]; /* filled by read_task() */
};

/* ---- access to LMDB: each function that returns an int returns 1 for success ---- */

static int ok(struct lmdb *s, int rc)
{
	if (s->error == 0 && rc != MDB_NOTFOUND)
		s->error = rc == DTSS_E_NOMEM ? ENOMEM : rc;
	return rc == 0;
}

static void *allocate(struct lmdb *s, const void *from, size_t len)
{
	void *to = malloc(len + 1);

	if (to == NULL)
		ok(s, ENOMEM);
	else if (from != NULL)
		memcpy(to, from, len);
	return to;
}

/* Converts to or from big-endian, in which LMDB's order of bytes is the order of the numbers. */
static struct key swap(struct key key)
{
	return (struct key){ htobe64(key.table), htobe64(key.major), htobe64(key.minor) };
}

/* Advances key to the first entry of its table that is not below it. The value is valid until the next write. */
static int seek(struct lmdb *s, struct key *key, MDB_val *value)
{
	const uint64_t table = key->table;
	struct key raw = swap(*key);
	MDB_val found = { sizeof raw, &raw };

	if (s->error || !ok(s, mdb_cursor_get(s->cursor, &found, value, MDB_SET_RANGE)))
		return 0;
	memmove(&raw, found.mv_data, sizeof raw); /* LMDB does not align its data. */
	*key = swap(raw);
	return key->table == table;
}

/* Copies the start of the value, or leaves to unchanged if there is no such key. */
static int get(struct lmdb *s, struct key key, void *to, size_t len)
{
	struct key found = key;
	MDB_val value;

	return seek(s, &found, &value) && memcmp(&found, &key, sizeof key) == 0 &&
	       memcpy(to, value.mv_data, MIN(len, value.mv_size));
}

/* Deletes the key if data is NULL. */
static void put(struct lmdb *s, struct key key, const void *data, size_t len)
{
	struct key raw = swap(key);
	MDB_val name = { sizeof raw, &raw }, value = { len, (void *)data };

	if (s->error == 0)
		ok(s, data ? mdb_put(s->txn, s->db, &name, &value, 0) : mdb_del(s->txn, s->db, &name, NULL));
}

/* Reads use a write transaction too, which costs no I/O while it changes nothing. */
static int begin(struct lmdb *s)
{
	s->txn = NULL;
	s->error = s->failed ? EIO : mdb_txn_begin(s->env, NULL, 0, &s->txn);
	if (s->error == 0 && ok(s, mdb_dbi_open(s->txn, "dtss", MDB_CREATE, &s->db)))
		ok(s, mdb_cursor_open(s->txn, s->db, &s->cursor));
	return get(s, (struct key){ STATE, 0, 0 }, &s->state, sizeof s->state);
}

/* Commits the transaction and returns result, or else returns the error that prevented it. */
static int finish(struct lmdb *s, int result)
{
	if (s->error != 0)
		mdb_txn_abort(s->txn);
	else if (ok(s, mdb_txn_commit(s->txn)))
		return result;
	if (s->error == MDB_MAP_FULL || s->error == ENOSPC)
		return DTSS_E_NOSPC;
	s->failed = s->error != ENOMEM;
	return s->failed ? DTSS_E_IO : DTSS_E_NOMEM;
}

/* ---- writes ---- */

/* A name can be longer than LMDB's 511 bytes, so its hash is the key. Names with the same hash differ in minor. */
static struct key named_key(struct lmdb *s, const struct dtss_record *r)
{
	struct key unused = { LIVE, 0xcbf29ce484222325, 0 };
	struct dtss_record old;
	MDB_val value;

	for (size_t i = 0; i < r->key_len; i++) /* FNV-1a */
		unused.major = (unused.major ^ ((const uint8_t *)r->key)[i]) * 0x100000001b3;
	unused.major |= DTSS_TASK_ID_MAX + 1; /* It is never a task ID. */
	for (struct key key = unused; seek(s, &key, &value) && key.major == unused.major; unused.minor = ++key.minor)
		if (ok(s, dtss_record_peek(value.mv_data, value.mv_size, &old)) && old.kind == r->kind &&
		    old.key_len == r->key_len && memcmp(old.key, r->key, r->key_len) == 0)
			return key;
	return unused;
}

static void move_to_history(struct lmdb *s, uint64_t id)
{
	MDB_val value;

	for (struct key key = { LIVE, id, 0 }; seek(s, &key, &value) && key.major == id;) {
		void *data = allocate(s, value.mv_data, value.mv_size);

		put(s, (struct key){ HISTORY, id, key.minor }, data, value.mv_size);
		put(s, key, NULL, 0);
		free(data);
	}
}

/* The ATTEMPT records have the fencing tokens of the task's streams. */
static void remove_task(struct lmdb *s, uint64_t id)
{
	struct dtss_record_body *body;
	MDB_val value;

	for (struct key key = { HISTORY, id, 0 }; seek(s, &key, &value) && key.major == id;) {
		if (key.minor >> 32 == DTSS_RECORD_ATTEMPT &&
		    ok(s, dtss_record_decode(value.mv_data, value.mv_size, dtss_mem_libc(), &body))) {
			const uint64_t fence = body->u.attempt.view.fence;

			dtss_record_free(body, dtss_mem_libc());
			for (struct key chunk = { STREAMS, fence, 0 }; seek(s, &chunk, &value) && chunk.major == fence;)
				put(s, chunk, NULL, 0);
		}
		put(s, key, NULL, 0);
	}
}

static void write_record(struct lmdb *s, const struct dtss_record *r)
{
	struct key key = { LIVE, r->id, PAIR(r->kind, r->sub) };
	char byte;

	if (r->flags & DTSS_RECORD_DONE)
		move_to_history(s, r->id);
	if (r->flags == (DTSS_RECORD_DELETE | DTSS_RECORD_DONE))
		remove_task(s, r->id);
	if (r->key_len > 0)
		key = named_key(s, r);
	else if (r->flags & DTSS_RECORD_DONE ||
		 get(s, (struct key){ HISTORY, r->id, PAIR(DTSS_RECORD_TASK, 0) }, &byte, 1))
		key.table = HISTORY;
	put(s, key, r->flags & DTSS_RECORD_DELETE ? NULL : r->data, r->len);
}

static int commit(struct lmdb *s, struct completion *c, struct dtss_batch batch)
{
	MDB_val value;
	size_t len;

	if (batch.first_seq != s->state.seq + 1 ||
	    batch.prev_hash != s->state.hash) /* It may be the last batch again. */
		return batch.last_seq == s->state.seq && batch.hash == s->state.hash ? DTSS_OK : DTSS_E_EPOCH;
	for (size_t i = 0; i < batch.record_count; i++)
		write_record(s, &batch.records[i]);
	if (batch.last_seq <= s->whole_after)
		batch.record_count = 0;
	len = dtss_batch_encode(&batch, NULL, 0);
	if ((c->bytes = allocate(s, NULL, len)) != NULL)
		put(s, (struct key){ BATCHES, batch.last_seq, 0 }, c->bytes, dtss_batch_encode(&batch, c->bytes, len));
	for (struct key old = { BATCHES, 0, 0 }; seek(s, &old, &value) && batch.last_seq - old.major > s->events_max;)
		put(s, old, NULL, 0);
	s->state.seq = batch.last_seq;
	s->state.hash = batch.hash;
	put(s, (struct key){ STATE, 0, 0 }, &s->state, sizeof s->state);
	return DTSS_OK;
}

static int append(struct lmdb *s, struct completion *c, const struct dtss_log_chunk *chunk)
{
	const struct key stream = { STREAMS, chunk->fence, PAIR(chunk->stream, 0) };
	uint64_t stored = 0, end = chunk->offset + chunk->len;

	get(s, stream, &stored, sizeof stored);
	c->done.u.log = (struct dtss_log_chunk){ .fence = chunk->fence, .stream = chunk->stream, .offset = stored };
	if (chunk->offset > stored)
		return DTSS_E_OFFSET;
	if (end > STREAM_BYTES_MAX)
		return DTSS_E_TOO_BIG;
	if (end > stored) {
		put(s, (struct key){ STREAMS, chunk->fence, stream.minor + end },
		    (const char *)chunk->data + (stored - chunk->offset), (size_t)(end - stored));
		put(s, stream, &end, sizeof end);
		c->done.u.log.offset = end;
	}
	return DTSS_OK;
}

/* ---- reads ---- */

/* Returns the number of records. The order of their keys is the order that GET requires. */
static size_t read_task(struct lmdb *s, uint64_t table, uint64_t id)
{
	size_t count = 0;
	MDB_val value;

	for (struct key key = { table, id, PAIR(DTSS_RECORD_TASK, 0) }; seek(s, &key, &value) && key.major == id;
	     key.minor++)
		ok(s, dtss_record_peek(value.mv_data, value.mv_size, &s->task[count++]));
	return s->error == 0 && count > 0 && s->task[0].kind == DTSS_RECORD_TASK ? count : 0;
}

/* Copies the records that read_task() has found into the completion, and returns their size. */
static size_t add_rows(struct lmdb *s, struct completion *c, size_t count)
{
	struct dtss_record *rows = realloc(c->rows, (c->row_count + count) * sizeof *rows);
	size_t bytes = 0;

	if (!ok(s, rows ? 0 : ENOMEM))
		return 0;
	for (size_t i = 0; i < count; i++) {
		rows[c->row_count] = s->task[i];
		rows[c->row_count++].data = allocate(s, s->task[i].data, s->task[i].len);
		bytes += s->task[i].len;
	}
	c->done.u.rows.records = c->rows = rows;
	c->done.u.rows.count = c->row_count;
	return bytes;
}

static int list(struct lmdb *s, struct completion *c, const struct dtss_task_filter *filter)
{
	struct key key = { HISTORY, MIN(filter->after, DTSS_TASK_ID_MAX) + 1, 0 };
	size_t examined = 0, found = 0, bytes = 0, used;
	struct dtss_task_view *view;
	MDB_val value;

	for (; c->done.u.rows.next == 0 && seek(s, &key, &value); key = (struct key){ HISTORY, key.major + 1, 0 }) {
		const size_t count = read_task(s, HISTORY, key.major);

		if (count > 0 && ok(s, dtss_task_view_decode(s->task, count, dtss_mem_libc(), &view, &used))) {
			if (dtss_task_filter_match(filter, view)) {
				bytes += add_rows(s, c, count);
				found++;
			}
			dtss_task_view_free(view, dtss_mem_libc());
		}
		if (found == filter->limit || ++examined == DTSS_SCAN_MAX || bytes >= DTSS_LIST_BYTES_MAX)
			c->done.u.rows.next = key.major;
	}
	return DTSS_OK;
}

/* Reads the batch that has the event after seq. */
static int read_batch(struct lmdb *s, struct completion *c, uint64_t seq)
{
	struct key key = { BATCHES, seq + 1, 0 };
	MDB_val value;

	if (seq >= s->state.seq || !seek(s, &key, &value))
		return seq == s->state.seq ? DTSS_E_AGAIN : DTSS_E_COMPACTED;
	c->bytes = allocate(s, value.mv_data, value.mv_size);
	if (c->bytes == NULL || !ok(s, dtss_batch_decode(c->bytes, value.mv_size, dtss_mem_libc(), &c->batch)))
		return DTSS_E_IO;
	if (c->done.type == DTSS_STORE_FOLLOW) {
		c->done.u.batch = c->batch;
	} else {
		c->batch->record_count = 0;
		c->done.u.events.batches = (const struct dtss_batch *const *)&c->batch;
		c->done.u.events.count = 1;
	}
	return c->batch->first_seq <= seq + 1 ? DTSS_OK : DTSS_E_COMPACTED;
}

static int read_stream(struct lmdb *s, struct completion *c, struct dtss_log_chunk range)
{
	struct key key = { STREAMS, range.fence, PAIR(range.stream, 0) };
	uint64_t stored = 0, at = range.offset;
	MDB_val value;

	get(s, key, &stored, sizeof stored);
	range.len = at < stored ? (size_t)MIN(stored - at, MIN(range.len, CHUNK_BYTES_MAX(range.stream))) : 0;
	range.data = c->bytes = allocate(s, NULL, range.len);
	for (key.minor += at + 1; at < range.offset + range.len && seek(s, &key, &value); key.minor++) {
		const size_t rest = (uint32_t)key.minor - (size_t)at; /* from at to the end of this chunk */

		memcpy(c->bytes + (at - range.offset), (char *)value.mv_data + value.mv_size - rest,
		       (size_t)MIN(rest, range.offset + range.len - at));
		at += rest;
	}
	c->done.u.log = range;
	return DTSS_OK;
}

/* ---- the function table ---- */

static int leads(const struct lmdb *s, uint64_t epoch)
{
	return epoch != 0 && epoch == s->leader;
}

static int execute(struct lmdb *s, struct completion *c, const struct dtss_store_op *op)
{
	size_t count;

	switch (op->type) {
	case DTSS_STORE_LEAD: /* The file lock excludes other nodes, so the leadership need not expire. */
		s->events_max = MAX(op->u.lead.event_bytes ? op->u.lead.event_bytes : 16 << 20, DTSS_EVENT_BYTES_MIN) /
				sizeof(struct dtss_event);
		c->done.u.epoch = s->leader = ++s->state.epoch;
		put(s, (struct key){ STATE, 0, 0 }, &s->state, sizeof s->state);
		return DTSS_OK;
	case DTSS_STORE_RENEW:
	case DTSS_STORE_RESIGN:
		if (!leads(s, op->u.renew.epoch))
			return DTSS_E_EPOCH;
		s->leader = op->type == DTSS_STORE_RESIGN ? 0 : s->leader;
		return DTSS_OK;
	case DTSS_STORE_COMMIT:
		return leads(s, op->u.commit->epoch) ? commit(s, c, *op->u.commit) : DTSS_E_EPOCH;
	case DTSS_STORE_FOLLOW:
		s->whole_after = MIN(s->whole_after, s->state.seq);
		return op->u.follow.seq >= s->whole_after ? read_batch(s, c, op->u.follow.seq) : DTSS_E_COMPACTED;
	case DTSS_STORE_EVENTS:
		return read_batch(s, c, op->u.follow.seq);
	case DTSS_STORE_GET:
		if ((count = read_task(s, LIVE, op->u.get.id)) == 0 &&
		    (count = read_task(s, HISTORY, op->u.get.id)) == 0)
			return DTSS_E_NOT_FOUND;
		add_rows(s, c, count);
		return DTSS_OK;
	case DTSS_STORE_LIST:
		return list(s, c, &op->u.list);
	case DTSS_STORE_LOG_APPEND:
		return op->epoch == 0 || leads(s, op->epoch) ? append(s, c, &op->u.log) : DTSS_E_EPOCH;
	default:
		return read_stream(s, c, op->u.log);
	}
}

static int lmdb_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct lmdb *s = (struct lmdb *)store;
	struct completion *c;

	if (op->size < sizeof *op || op->type < DTSS_STORE_LEAD || op->type > DTSS_STORE_EVENTS)
		return DTSS_E_INVALID;
	if (op->type == DTSS_STORE_LIST && (op->u.list.limit < 1 || op->u.list.limit > DTSS_LIST_MAX))
		return DTSS_E_INVALID;
	if (op->type == DTSS_STORE_LOG_APPEND && op->u.log.len > CHUNK_BYTES_MAX(op->u.log.stream))
		return DTSS_E_TOO_BIG;
	if (s->queued == DTSS_STORE_OPS_MAX)
		return DTSS_E_FULL;
	if ((c = calloc(1, sizeof *c)) == NULL)
		return DTSS_E_NOMEM;
	c->done.size = sizeof c->done;
	c->done.token = token;
	c->done.type = op->type;
	c->done.result = finish(s, begin(s) ? execute(s, c, op) : DTSS_E_IO);
	*(s->queued++ > 0 ? &s->tail->next : &s->head) = c;
	s->tail = c;
	return DTSS_OK;
}

/* Each call frees the completion of the call before. */
static int lmdb_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct lmdb *s = (struct lmdb *)store;
	struct completion *c = s->polled;

	if (c != NULL) {
		for (size_t i = 0; i < c->row_count; i++)
			free((void *)c->rows[i].data);
		free(c->rows);
		dtss_batch_free(c->batch, dtss_mem_libc());
		free(c->bytes);
		free(c);
	}
	if ((s->polled = s->head) == NULL)
		return 0;
	s->head = s->head->next;
	s->queued--;
	*ret_done = s->polled->done;
	return 1;
}

static int lmdb_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct lmdb *s = (struct lmdb *)store;
	MDB_val value;
	int found = begin(s) && seek(s, &s->loading, &value);

	if (found) {
		free(s->loaded);
		*ret_data = s->loaded = allocate(s, value.mv_data, value.mv_size);
		*ret_len = value.mv_size;
		s->loading.minor++;
	}
	if ((found = finish(s, found)) != 1)
		s->loading = (struct key){ LIVE, 0, 0 };
	return found;
}

static int lmdb_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	*ret_info = (struct dtss_store_info){ .size = sizeof *ret_info, .durability = DTSS_DURABILITY_D2 };
	memcpy(ret_info->identity, ((struct lmdb *)store)->state.identity, DTSS_IDENTITY_LEN);
	return DTSS_OK;
}

static int lmdb_fd(struct dtss_store *store)
{
	(void)store;
	return -1;
}

static void lmdb_close(struct dtss_store *store)
{
	struct lmdb *s = (struct lmdb *)store;
	struct dtss_store_done done;

	while (lmdb_poll(store, &done) == 1)
		;
	mdb_env_close(s->env);
	if (s->lock >= 0)
		close(s->lock);
	free(s->loaded);
	free(s);
}

/* LMDB itself lets several processes take turns at writing, which would give the store two leaders. */
static int lock_file(struct lmdb *s, const char *path)
{
	s->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return ok(s, s->lock < 0 || flock(s->lock, LOCK_EX | LOCK_NB) < 0 ? errno : 0);
}

static int open_environment(struct lmdb *s, const char *path, size_t bytes_max)
{
	return ok(s, mdb_env_create(&s->env)) && ok(s, mdb_env_set_mapsize(s->env, bytes_max)) &&
	       ok(s, mdb_env_set_maxdbs(s->env, 1)) && ok(s, mdb_env_open(s->env, path, MDB_NOSUBDIR, 0600));
}

/*
 * Opens or creates a store in the file at path. When it reaches bytes_max, writes fail with DTSS_E_NOSPC until it is opened
 * with a higher limit. Returns 0, or an error for mdb_strerror(): EWOULDBLOCK if the store is in use.
 */
static int lmdb_open(struct dtss_store **ret_store, const char *path, size_t bytes_max)
{
	static const struct dtss_store_ops ops = { sizeof ops,  "lmdb",    lmdb_info, lmdb_load,
						   lmdb_submit, lmdb_poll, lmdb_fd,   lmdb_close };
	struct lmdb *s = malloc(sizeof *s);
	int error;

	if (s == NULL)
		return ENOMEM;
	*s = (struct lmdb){ .base = { &ops }, .whole_after = UINT64_MAX, .loading = { LIVE, 0, 0 } };
	if (lock_file(s, path) && open_environment(s, path, bytes_max)) {
		if (!begin(s) && ok(s, getentropy(s->state.identity, DTSS_IDENTITY_LEN) < 0 ? errno : 0))
			put(s, (struct key){ STATE, 0, 0 }, &s->state, sizeof s->state);
		finish(s, 0);
	}
	if ((error = s->error) != 0)
		lmdb_close(&s->base);
	else
		*ret_store = &s->base;
	return error;
}

/* ---- the program: it submits a job for each name, and runs all unfinished jobs ---- */

static int greet(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return printf("hello, %s\n", (const char *)dtss_job_payload(job, NULL)) < 0;
}

int main(int argc, char **argv)
{
	struct dtss_app_options options = { .size = sizeof options };
	struct dtss_app *app;
	int rc;

	if (argc < 2 || (rc = lmdb_open(&options.store, argv[1], 1 << 30)) != 0) {
		fprintf(stderr, "lmdb: %s\n", argc < 2 ? "usage: lmdb FILE [NAME]..." : mdb_strerror(rc));
		return 1;
	}
	rc = dtss_app_open(&app, NULL, &options);
	for (int i = 2; rc == 0 && i < argc; i++)
		rc = dtss_app_submit(app, "greet", argv[i], strlen(argv[i]) + 1, NULL, NULL);
	if (rc < 0 || dtss_app_handle(app, "greet", greet, NULL) < 0 || dtss_app_start(app, 1) < 0 ||
	    dtss_app_wait_all(app, 60000) < 0 || dtss_app_close(app, 10000) < 0) {
		fprintf(stderr, "lmdb: %s\n", dtss_app_error());
		return 1;
	}
	return 0;
}
