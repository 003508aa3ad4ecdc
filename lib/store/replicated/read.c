/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "store/replicated/replicated.h"

/* Queries and LOAD. The replica's results last only until its next call, so each is copied into its operation. */

#define READ_WAIT_MS 3000 /* for a replica that is being rebuilt */
#define SLICE_BYTES 1048576

/* ---- queries ---- */

static void copy_rows(struct keep *keep, struct dtss_store_done *done)
{
	struct dtss_record *records = keep_bytes(keep, done->u.rows.records, done->u.rows.count * sizeof *records);

	for (size_t i = 0; records != NULL && i < done->u.rows.count; i++) {
		records[i].data = keep_bytes(keep, records[i].data, records[i].len);
		records[i].key = keep_bytes(keep, records[i].key, records[i].key_len);
	}
	done->u.rows.records = records;
}

static void copy_ended(struct keep *keep, struct dtss_store_done *done)
{
	struct dtss_ended *tasks = keep_bytes(keep, done->u.ended.tasks, done->u.ended.count * sizeof *tasks);

	for (size_t i = 0; tasks != NULL && i < done->u.ended.count; i++)
		tasks[i].queue = keep_string(keep, tasks[i].queue);
	done->u.ended.tasks = tasks;
}

static void copy_sums(struct keep *keep, struct dtss_store_done *done)
{
	struct dtss_sum *sums = keep_bytes(keep, done->u.sums.sums, done->u.sums.count * sizeof *sums);

	for (size_t i = 0; sums != NULL && i < done->u.sums.count; i++)
		sums[i].queue = keep_string(keep, sums[i].queue);
	done->u.sums.sums = sums;
}

/* These batches have no records. */
static void copy_events(struct keep *keep, struct dtss_store_done *done)
{
	const struct dtss_batch **list = keep_take(keep, done->u.events.count * sizeof(void *));

	for (size_t i = 0; list != NULL && i < done->u.events.count; i++) {
		struct dtss_batch batch = *done->u.events.batches[i];
		const char **actors = keep_take(keep, batch.actor_count * sizeof *actors);

		for (size_t j = 0; actors != NULL && j < batch.actor_count; j++)
			actors[j] = keep_string(keep, batch.actors[j]);
		batch.actors = actors;
		batch.records = NULL;
		batch.events = keep_bytes(keep, batch.events, batch.event_count * sizeof *batch.events);
		list[i] = keep_bytes(keep, &batch, sizeof batch);
	}
	done->u.events.batches = list;
}

static void copy_result(struct keep *keep, struct dtss_store_done *done)
{
	if (done->type == DTSS_STORE_GET || done->type == DTSS_STORE_FIND || done->type == DTSS_STORE_SCAN)
		copy_rows(keep, done);
	else if (done->type == DTSS_STORE_ENDED)
		copy_ended(keep, done);
	else if (done->type == DTSS_STORE_SUMS)
		copy_sums(keep, done);
	else if (done->type == DTSS_STORE_EVENTS)
		copy_events(keep, done);
	else if (done->type == DTSS_STORE_LOG_READ)
		done->u.log.data = keep_bytes(keep, done->u.log.data, done->u.log.len);
	else
		done->u.streams.streams = keep_bytes(keep, done->u.streams.streams,
						     done->u.streams.count * sizeof *done->u.streams.streams);
}

/* Returns an error of the replica. */
static int query(struct dtss_store *db, struct lane_op *o)
{
	struct dtss_store_done done;
	int error = db->ops->submit(db, &o->op, 0);

	if (error < 0)
		return error;
	(void)db->ops->poll(db, &done); /* A local store completes at the first poll. */
	if (done.result == DTSS_E_CORRUPT || done.result == DTSS_E_IO || done.result == DTSS_E_REPLACED ||
	    done.result == DTSS_E_UNKNOWN)
		return done.result;
	if (done.result == DTSS_OK)
		copy_result(&o->keep, &done);
	if (done.result == DTSS_OK || done.type == DTSS_STORE_LOG_READ)
		o->done.u = done.u;
	o->done.result = o->keep.failed ? DTSS_E_NOMEM : done.result;
	return DTSS_OK;
}

/* ---- LOAD ---- */

static struct lane_op *add_slice(struct repl_store *s)
{
	struct lane_op *slice = calloc(1, sizeof *slice);

	if (slice != NULL)
		lane_queue_push(&s->slices, slice);
	return slice;
}

/*
 * Copies all live records at once, so that the replica can go on while the caller takes the slices. Their checksums are verified
 * here, because the caller would take a damaged record for a damaged store and stop.
 */
static int take_slices(struct repl_store *s, struct dtss_store *db)
{
	struct lane_op *slice = add_slice(s);
	struct dtss_record record;
	const void *data;
	size_t len;
	int found, error = slice != NULL ? DTSS_OK : DTSS_E_NOMEM;

	while ((found = db->ops->load(db, &data, &len)) == 1) { /* to the end, so that the next load begins anew */
		if (error == DTSS_OK && slice->bytes.len >= SLICE_BYTES)
			slice = add_slice(s);
		if (error == DTSS_OK)
			error = slice != NULL ? dtss_record_peek(data, len, &record) : DTSS_E_NOMEM;
		if (error < 0)
			continue;
		buffer_add(&slice->bytes, data, len);
		error = slice->bytes.failed ? DTSS_E_NOMEM : DTSS_OK;
	}
	return found < 0 ? found : error;
}

static int next_slice(struct repl_store *s, struct lane_op *o)
{
	struct lane_op *slice = s->slices.first;

	if (slice == NULL) {
		o->done.result = DTSS_E_AGAIN; /* It was abandoned. */
		return DTSS_OK;
	}
	s->slices.first = slice->next;
	o->bytes = slice->bytes;
	free(slice);
	o->done.result = lane_op_add_records(o, o->bytes.data, o->bytes.len);
	o->done.u.rows.records = (const void *)o->items.data;
	o->done.u.rows.count = o->items.len / sizeof(struct dtss_record);
	o->done.u.rows.next = s->slices.first != NULL;
	return DTSS_OK;
}

static int is_current(struct repl_store *s)
{
	int current;

	(void)pthread_mutex_lock(&s->base.lock);
	current = repl_is_current(s);
	(void)pthread_mutex_unlock(&s->base.lock);
	return current;
}

int repl_read(struct repl_lane *lane, struct lane_op *o)
{
	struct repl_store *s = lane->store;
	struct replica *r = &s->replica;
	int loads = o->op.type == DTSS_STORE_LOAD, error;

	if (loads && !o->op.u.load.first)
		return next_slice(s, o);
	if (loads)
		lane_queue_free(&s->base, &s->slices);
	error = repl_await(lane, 0, READ_WAIT_MS);
	if (error < 0)
		return error;
	(void)pthread_mutex_lock(&s->replica_lock);
	if (r->damaged || !is_current(s))
		error = DTSS_E_AGAIN;
	else if ((error = loads ? take_slices(s, &r->db->base) : query(&r->db->base, o)) < 0)
		error = repl_replica_failed(lane, replica_fail(r, error));
	(void)pthread_mutex_unlock(&s->replica_lock);
	if (loads && error < 0)
		lane_queue_free(&s->base, &s->slices);
	return loads && error == DTSS_OK ? next_slice(s, o) : error;
}
