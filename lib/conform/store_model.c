/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/time.h>
#include "base/check.h"
#include "conform/conform.h"

/* Writes batches, and remembers their records so that every read can be compared with them byte for byte. */

char *conform_name(struct conform *c, size_t len, char last)
{
	char *name = memset(conform_alloc(c, len + 1), 'k', len);

	name[len - 1] = last;
	return name;
}

void conform_put(struct conform *c, const struct dtss_record_body *body)
{
	size_t len = dtss_record_encode(body, NULL, 0);
	void *data = conform_alloc(c, len);

	DTSS_ASSERT(c->record_count < CONFORM_RECORDS_MAX);
	(void)dtss_record_encode(body, data, len);
	conform_result(c, dtss_record_peek(data, len, &c->records[c->record_count++]), DTSS_OK);
}

/* Tasks finish in the reverse order of their IDs, so that an order by time differs from an order by ID. */
void conform_put_task(struct conform *c, uint64_t id, uint32_t state, uint32_t flags)
{
	struct dtss_task_record task = { .id = id, .state = state, .done = (flags & DTSS_RECORD_DONE) != 0 };

	for (size_t i = 0; i < c->record_count; i++)
		if (c->records[i].id == id && c->records[i].sub > task.attempt_count)
			task.attempt_count = c->records[i].sub;
	task.cause = state == DTSS_TASK_CANCELLED ? DTSS_CAUSE_CANCEL : DTSS_CAUSE_NONE;
	task.finished_ns = task.done ? CONFORM_TIME_NS - (int64_t)id : 0;
	conform_put(c, &(struct dtss_record_body){ .kind = DTSS_RECORD_TASK, .flags = flags, .u.task = task });
}

void conform_put_spec(struct conform *c, uint64_t id, const struct dtss_task_spec *spec)
{
	size_t len = dtss_spec_encode(spec, NULL, 0);
	void *data = conform_alloc(c, len);

	(void)dtss_spec_encode(spec, data, len);
	conform_put(c, &(struct dtss_record_body){ .kind = DTSS_RECORD_SPEC, .u.spec = { id, data, len } });
}

void conform_put_attempt(struct conform *c, uint64_t id, uint32_t attempt)
{
	struct dtss_attempt_view view = { .attempt = attempt,
					  .state = DTSS_ATTEMPT_RUNNING,
					  .fence = 10 * id + attempt };

	view.worker = attempt == 1 ? "w1" : "w2";
	view.granted_ns = (int64_t)c->seq; /* A record that is written again differs from the one before. */
	conform_put(c,
		    &(struct dtss_record_body){ .kind = DTSS_RECORD_ATTEMPT, .u.attempt = { .id = id, .view = view } });
}

void conform_put_whole(struct conform *c, uint64_t id, uint32_t state)
{
	conform_put_attempt(c, id, 2); /* A store must not rely on the order of attempts. */
	conform_put_attempt(c, id, 1);
	conform_put_spec(c, id, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .name = "job" });
	conform_put_task(c, id, state, state >= DTSS_TASK_SUCCEEDED ? DTSS_RECORD_DONE : 0);
}

/* ---- batches ---- */

/* Returns a number that compresses badly, and 0 for 0, as the hash of an empty log. */
static uint64_t conform_noise(uint64_t n)
{
	n *= UINT64_C(0x9e3779b97f4a7c15);
	return (n ^ n >> 29) * UINT64_C(0xbf58476d1ce4e5b9);
}

struct dtss_event conform_event(const struct conform *c, uint64_t seq)
{
	const uint64_t noise = conform_noise(seq);
	struct dtss_event event = { .seq = seq, .type = DTSS_EVENT_LEAD, .wall_ns = (int64_t)(noise >> 2) };

	event.incarnation = conform_noise(noise);
	event.worker = conform_noise(noise + 1);
	event.reserved = (uint32_t)(seq % (c->actor_count + 1));
	return event;
}

struct dtss_batch conform_batch(const struct conform *c, size_t event_count)
{
	struct dtss_batch batch = { .size = sizeof batch, .epoch = c->epoch, .event_count = event_count };

	batch.first_seq = c->seq + 1;
	batch.last_seq = c->seq + event_count;
	batch.prev_hash = conform_noise(c->seq);
	batch.hash = conform_noise(batch.last_seq);
	batch.records = c->records + c->committed;
	batch.record_count = c->record_count - c->committed;
	batch.actors = c->actors;
	batch.actor_count = c->actor_count;
	return batch;
}

/* The store gets a copy that is overwritten after the call, which exposes a store that keeps the pointers. */
void conform_submit_batch(struct conform *c, struct dtss_batch batch)
{
	const size_t used = c->arena_used;
	struct dtss_record *records = conform_alloc(c, batch.record_count * sizeof *records);
	struct dtss_event *events = conform_alloc(c, batch.event_count * sizeof *events);
	struct dtss_store_op op = conform_op(DTSS_STORE_COMMIT);
	int rc;

	for (size_t i = 0; i < batch.record_count; i++) {
		const struct dtss_record *from = &batch.records[i];

		(void)dtss_record_peek(memcpy(conform_alloc(c, from->len), from->data, from->len), from->len,
				       &records[i]);
	}
	for (size_t i = 0; i < batch.event_count; i++)
		events[i] = conform_event(c, batch.first_seq + i);
	batch.records = records;
	batch.events = events;
	op.u.commit = &batch;
	rc = conform_submit(c, &op);
	memset(c->arena + used, 0, (c->arena_used - used) * sizeof *c->arena);
	c->arena_used = used;
	conform_result(c, rc, DTSS_OK);
}

static int conform_same_key(const struct dtss_record *a, const struct dtss_record *b)
{
	if (a->kind != b->kind || a->id != b->id || a->sub != b->sub || a->key_len != b->key_len)
		return 0;
	return a->key_len == 0 || memcmp(a->key, b->key, a->key_len) == 0;
}

void conform_accept(struct conform *c, struct dtss_batch batch)
{
	for (; c->committed < c->record_count; c->committed++) {
		const struct dtss_record *record = &c->records[c->committed];
		const int removes_task = record->flags == (DTSS_RECORD_DELETE | DTSS_RECORD_DONE);

		for (size_t i = 0; i < c->committed; i++)
			if (conform_same_key(&c->records[i], record) ||
			    (removes_task && c->records[i].id == record->id))
				c->is_gone[i] = 1;
		c->is_gone[c->committed] = (record->flags & DTSS_RECORD_DELETE) != 0;
	}
	c->seq = batch.last_seq;
}

void conform_commit_as(struct conform *c, struct dtss_batch batch, int result)
{
	conform_submit_batch(c, batch);
	conform_result(c, conform_await(c, c->token, DTSS_STORE_COMMIT), result);
	if (result == DTSS_OK)
		conform_accept(c, batch);
}

void conform_commit(struct conform *c)
{
	conform_commit_as(c, conform_batch(c, 1), DTSS_OK);
}

/* ---- reads ---- */

/* Returns the record that the store must have under that key, or NULL. */
static const struct dtss_record *conform_stored(const struct conform *c, struct dtss_record key)
{
	for (size_t i = 0; i < c->committed; i++)
		if (!c->is_gone[i] && conform_same_key(&c->records[i], &key))
			return &c->records[i];
	return NULL;
}

static int conform_is_live(const struct conform *c, const struct dtss_record *record)
{
	const struct dtss_record *task =
		conform_stored(c, (struct dtss_record){ .kind = DTSS_RECORD_TASK, .id = record->id });

	return !c->is_gone[record - c->records] && record->kind != DTSS_RECORD_ARCHIVE &&
	       (task == NULL || !(task->flags & DTSS_RECORD_DONE));
}

void conform_expect_record(struct conform *c, const struct dtss_record *actual, const struct dtss_record *expected)
{
	conform_check(c, expected != NULL, "the store returned a record that was deleted or never committed");
	conform_check(c, conform_same_key(actual, expected), "a record is missing or out of order");
	conform_check(c, actual->len == expected->len && memcmp(actual->data, expected->data, actual->len) == 0,
		      "a record differs from its last committed value");
}

size_t conform_expect_rows(struct conform *c, size_t at)
{
	struct dtss_record key = { .kind = DTSS_RECORD_TASK, .id = c->done.u.rows.records[at].id };
	const struct dtss_record *expected = conform_stored(c, key);

	do {
		conform_check(c, at < c->done.u.rows.count, "a task lacks some of its records");
		conform_expect_record(c, &c->done.u.rows.records[at++], expected);
		key.kind = key.kind == DTSS_RECORD_TASK ? DTSS_RECORD_SPEC : DTSS_RECORD_ATTEMPT;
		key.sub += key.kind == DTSS_RECORD_ATTEMPT;
		expected = conform_stored(c, key);
	} while (expected != NULL);
	return at;
}

void conform_expect_task(struct conform *c, uint64_t id)
{
	const int exists = conform_stored(c, (struct dtss_record){ .kind = DTSS_RECORD_TASK, .id = id }) != NULL;

	conform_result(c, conform_ask(c, DTSS_STORE_GET, id), exists ? DTSS_OK : DTSS_E_NOT_FOUND);
	if (!exists)
		return;
	conform_check(c, c->done.u.rows.count > 0 && c->done.u.rows.records[0].id == id, "the task was not returned");
	conform_equal(c, c->done.u.rows.count, conform_expect_rows(c, 0), "the number of records");
}

static void conform_expect_loaded(struct conform *c, const void *data, size_t len, unsigned char *is_seen)
{
	const struct dtss_record *expected;
	struct dtss_record record;

	conform_check(c, dtss_record_peek(data, len, &record) == DTSS_OK, "a record is corrupt");
	expected = conform_stored(c, record);
	conform_expect_record(c, &record, expected);
	conform_check(c, conform_is_live(c, expected), "the store returned a record that is not live");
	conform_check(c, !is_seen[expected - c->records], "the store returned a record twice");
	is_seen[expected - c->records] = 1;
}

/* A node reads a shared store with the LOAD operation, and any other store with the load function. */
void conform_expect_live(struct conform *c)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LOAD);
	unsigned char is_seen[CONFORM_RECORDS_MAX] = { 0 };
	const uint64_t deadline_ns = conform_deadline(c);
	const void *data;
	size_t len;
	int more = 1;

	for (op.u.load.first = 1; more && c->info.shared; op.u.load.first = 0) {
		conform_result(c, conform_do(c, &op), DTSS_OK);
		for (size_t i = 0; i < c->done.u.rows.count; i++)
			conform_expect_loaded(c, c->done.u.rows.records[i].data, c->done.u.rows.records[i].len,
					      is_seen);
		more = c->done.u.rows.next != 0;
		conform_check(c, !more || dtss_now().mono_ns < deadline_ns,
			      "the snapshot did not end before the timeout");
	}
	c->step = c->info.shared ? "LOAD" : "load";
	while (more && (more = c->store->ops->load(c->store, &data, &len)) == 1)
		conform_expect_loaded(c, data, len, is_seen);
	conform_result(c, more, DTSS_OK);
	for (size_t i = 0; i < c->committed; i++)
		conform_check(c, is_seen[i] || !conform_is_live(c, &c->records[i]), "a committed record is missing");
}
