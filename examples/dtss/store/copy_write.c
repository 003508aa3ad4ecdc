/* SPDX-License-Identifier: MIT */
#include "common/memory.h"
#include "dtss/store/copy.h"

#include <stdlib.h>
#include <string.h>

/* A batch is written when it has reached one of these sizes. It may exceed them by one task, or by one batch of events. */
#define BATCH_BYTES ((size_t)4 << 20)
#define BATCH_RECORDS 10000
#define BATCH_EVENTS 2000
#define BATCH_APPENDS 256

struct array {
	void *items;
	size_t count;
	size_t cap;
};

struct copy_writer {
	struct copy_store *target;
	uint64_t epoch;
	uint64_t seq, hash; /* the target's head */
	/* The open batch has either records or events. The data of the records and the actors are allocated. */
	struct array records, events, actors;
	uint64_t events_hash;
	size_t bytes; /* of records or output since the last flush */
};

static int append(struct array *a, const void *item, size_t size)
{
	if (grow_array(&a->items, &a->cap, a->count + 1, size) != 0) {
		(void)out_of_memory();
		return -1;
	}
	memcpy((char *)a->items + a->count++ * size, item, size);
	return 0;
}

static void clear(struct copy_writer *w)
{
	const struct dtss_record *records = w->records.items;
	char **actors = w->actors.items;

	for (size_t i = 0; i < w->records.count; i++)
		free((void *)records[i].data);
	for (size_t i = 0; i < w->actors.count; i++)
		free(actors[i]);
	w->records.count = w->events.count = w->actors.count = w->bytes = 0;
}

static int import(struct copy_writer *w, struct dtss_import step, struct dtss_store_done *ret_done)
{
	struct dtss_store_op op = { .type = DTSS_STORE_IMPORT, .u.import = &step, .epoch = w->epoch };

	step.size = sizeof step;
	return copy_call(w->target, &op, ret_done);
}

struct copy_writer *copy_writer_open(struct copy_store *target)
{
	struct copy_writer *w = calloc(1, sizeof *w);
	struct dtss_store_done done;
	int rc = DTSS_E_NOMEM;

	if (w) {
		w->target = target;
		rc = import(w, (struct dtss_import){ .step = DTSS_IMPORT_BEGIN }, &done);
	}
	if (rc == 0) {
		w->epoch = done.u.epoch;
		return w;
	}
	if (rc == DTSS_E_CONFLICT)
		say("%s: the target is not empty; %s", target->name, target->backend->not_empty_hint);
	else
		(void)copy_fail(target, "prepare the target", rc);
	free(w);
	return NULL;
}

void copy_writer_close(struct copy_writer *w)
{
	if (!w)
		return;
	clear(w);
	free(w->records.items);
	free(w->events.items);
	free(w->actors.items);
	free(w);
}

/* Every batch needs an event, so a batch of records gets a placeholder. copy_write_head() removes those. */
static int commit(struct copy_writer *w)
{
	const struct dtss_event placeholder = { .seq = w->seq + 1, .type = DTSS_EVENT_LEAD };
	struct dtss_batch batch = { .size = sizeof batch,
				    .epoch = w->epoch,
				    .first_seq = w->seq + 1,
				    .prev_hash = w->hash,
				    .hash = w->events.count ? w->events_hash : (w->epoch << 32) + w->seq,
				    .records = w->records.items,
				    .record_count = w->records.count,
				    .events = w->events.count ? w->events.items : &placeholder,
				    .event_count = w->events.count ? w->events.count : 1,
				    .actors = w->actors.items,
				    .actor_count = w->actors.count };
	struct dtss_store_op op = { .type = DTSS_STORE_COMMIT, .u.commit = &batch };

	w->seq = batch.last_seq = w->seq + batch.event_count;
	w->hash = batch.hash;
	return copy_submit(w->target, &op);
}

int copy_write_flush(struct copy_writer *w)
{
	struct dtss_store_done done;
	int rc = w->records.count || w->events.count ? commit(w) : 0;

	clear(w);
	while (rc == 0 && w->target->outstanding > 0)
		rc = copy_wait(w->target, &done);
	return rc < 0 ? copy_fail(w->target, "write", rc) : 0;
}

int copy_write_record(struct copy_writer *w, const struct dtss_record *record)
{
	const struct dtss_record *records = w->records.items;
	struct dtss_record kept = *record;
	char *data;

	if ((w->bytes >= BATCH_BYTES || w->records.count >= BATCH_RECORDS) &&
	    (record->id == 0 || record->id != records[w->records.count - 1].id) && copy_write_flush(w) != 0)
		return -1;
	data = malloc(record->len + record->key_len);
	if (!data)
		return out_of_memory();
	kept.data = memcpy(data, record->data, record->len);
	if (record->key)
		kept.key = memcpy(data + record->len, record->key, record->key_len);
	w->bytes += record->len;
	if (append(&w->records, &kept, sizeof kept) == 0)
		return 0;
	free(data);
	return -1;
}

int copy_write_output(struct copy_writer *w, const struct dtss_log_chunk *chunk)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LOG_APPEND, .u.log = *chunk, .epoch = w->epoch };
	int rc = copy_submit(w->target, &op);

	if (rc < 0)
		return copy_fail(w->target, "write", rc);
	w->bytes += chunk->len;
	return w->bytes >= BATCH_BYTES || w->target->outstanding >= BATCH_APPENDS ? copy_write_flush(w) : 0;
}

int copy_write_head(struct copy_writer *w, uint64_t seq, uint64_t hash)
{
	struct dtss_store_done done;
	int rc = import(w, (struct dtss_import){ .step = DTSS_IMPORT_HEAD, .seq = seq, .hash = hash }, &done);

	w->seq = seq;
	w->hash = hash;
	return rc < 0 ? copy_fail(w->target, "write", rc) : 0;
}

/* One commit for each of the source's batches would be slow, so they are merged. */
int copy_write_events(struct copy_writer *w, const struct dtss_batch *batch)
{
	size_t actors_before = w->actors.count;

	for (size_t i = 0; i < batch->actor_count; i++) {
		char *actor = strdup(batch->actors[i]);

		if (!actor)
			return out_of_memory();
		if (append(&w->actors, &actor, sizeof actor) != 0) {
			free(actor);
			return -1;
		}
	}
	for (size_t i = 0; i < batch->event_count; i++) {
		struct dtss_event event = batch->events[i];

		if (event.reserved > 0)
			event.reserved += (uint32_t)actors_before;
		if (append(&w->events, &event, sizeof event) != 0)
			return -1;
	}
	w->events_hash = batch->hash;
	return w->events.count >= BATCH_EVENTS ? copy_write_flush(w) : 0;
}

int copy_write_end(struct copy_writer *w, const struct dtss_import *end)
{
	struct dtss_store_done done;
	int rc = import(w, *end, &done);

	return rc < 0 ? copy_fail(w->target, "complete the copy", rc) : 0;
}
