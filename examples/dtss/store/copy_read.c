/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#include <stdio.h>
#include <string.h>
#include "common/text.h"
#include "dtss/output/live.h"

#define BAR_PERIOD_NS 100000000

const char *const copy_part_names[COPY_PARTS] = { "unfinished tasks", "output", "finished tasks", "events" };

struct reader {
	struct copy_store *from;
	struct copy_writer *writer;
	struct copy_summary *summary;
	enum copy_part part;
	uint64_t total; /* the count that this part is expected to reach */
	int has_bar;
	uint64_t shown_ns;
};

static void show_progress(struct reader *r)
{
	uint64_t now_ns = dtss_now().mono_ns, count = r->summary->counts[r->part];
	char line[128];

	if (r->shown_ns > 0 && now_ns - r->shown_ns < BAR_PERIOD_NS)
		return;
	r->shown_ns = now_ns;
	(void)snprintf(line, sizeof line, "step %d of %d: %s %s", (int)r->part + (r->writer ? 1 : 1 + COPY_PARTS),
		       2 * COPY_PARTS, r->writer ? "copying" : "verifying", copy_part_names[r->part]);
	live_show_bar(count, r->total, line);
}

static int advance(struct reader *r, uint64_t count)
{
	r->summary->counts[r->part] += count;
	if (r->has_bar)
		show_progress(r);
	return copy_check_signal();
}

static int read_failed(const struct reader *r, int error)
{
	char action[64];

	(void)snprintf(action, sizeof action, "read the %s", copy_part_names[r->part]);
	return copy_fail(r->from, action, error);
}

/* ---- records ---- */

static int take_meta(struct reader *r, const void *data, size_t len)
{
	struct dtss_record_body *body;
	int rc = dtss_record_decode(data, len, dtss_mem_libc(), &body);

	if (rc < 0)
		return rc;
	r->summary->meta = body->u.meta;
	r->total = body->u.meta.totals[0];
	for (size_t state = 1; state < DTSS_TASK_STATES; state++)
		r->total -= body->u.meta.totals[state];
	dtss_record_free(body, dtss_mem_libc());
	return 0;
}

static int take_record(struct reader *r, const void *data, size_t len)
{
	struct dtss_record record;
	int rc = dtss_record_peek(data, len, &record); /* This verifies the record's own checksum. */

	if (rc == 0 && record.kind == DTSS_RECORD_META)
		rc = take_meta(r, data, len);
	if (rc < 0)
		return read_failed(r, rc);
	record.flags = r->part == COPY_HISTORY && record.kind == DTSS_RECORD_TASK ? DTSS_RECORD_DONE : 0;
	r->summary->checksums[r->part] += text_hash(TEXT_HASH, data, len);
	if (r->writer && copy_write_record(r->writer, &record) != 0)
		return -1;
	return advance(r, record.kind == DTSS_RECORD_TASK);
}

/* A load omits the ARCHIVE records. Their names are text, so none starts with the byte 0xff. */
static int read_archive(struct reader *r)
{
	struct dtss_store_op op = { .type = DTSS_STORE_SCAN,
				    .u.scan = { "", "\xff", DTSS_LIST_MAX, DTSS_ORDER_OLDEST } };
	char from[DTSS_VALUE_NAME_LEN_MAX + 2];

	for (;;) {
		struct dtss_store_done done;
		struct dtss_record last;
		int rc = copy_call(r->from, &op, &done);

		if (rc < 0)
			return read_failed(r, rc);
		for (size_t i = 0; i < done.u.rows.count; i++)
			if (take_record(r, done.u.rows.records[i].data, done.u.rows.records[i].len) != 0)
				return -1;
		if (done.u.rows.count < DTSS_LIST_MAX)
			return 0;
		last = done.u.rows.records[DTSS_LIST_MAX - 1];
		rc = dtss_record_peek(last.data, last.len, &last);
		if (rc < 0 || last.key_len + 2 > sizeof from)
			return read_failed(r, DTSS_E_CORRUPT);
		(void)snprintf(from, sizeof from, "%.*s\x01", (int)last.key_len, (const char *)last.key);
		op.u.scan.from = from;
	}
}

static int read_live(struct reader *r)
{
	const void *data;
	size_t len;
	int rc;

	while ((rc = r->from->store->ops->load(r->from->store, &data, &len)) > 0)
		if (take_record(r, data, len) != 0)
			return -1;
	return rc < 0 ? read_failed(r, rc) : read_archive(r);
}

/* A list has each TASK record before its SPEC and ATTEMPT records, but a batch has it after them. */
static int take_tasks(struct reader *r, const struct dtss_record *records, size_t count)
{
	size_t task = 0;

	for (size_t i = 1; i <= count; i++) {
		size_t next = i;

		if (i == task + 1 && (i == count || records[i].kind != DTSS_RECORD_SPEC))
			return read_failed(r, DTSS_E_CORRUPT);
		if (i == count || records[i].kind == DTSS_RECORD_TASK) {
			next = task;
			task = i;
		}
		if (take_record(r, records[next].data, records[next].len) != 0)
			return -1;
	}
	return 0;
}

static int read_history(struct reader *r)
{
	struct dtss_store_op op = { .type = DTSS_STORE_SUMS };
	struct dtss_store_done done;
	int rc = copy_call(r->from, &op, &done);

	if (rc < 0)
		return read_failed(r, rc);
	r->summary->flags = done.u.sums.flags;
	for (size_t i = 0; i < done.u.sums.count; i++)
		r->total += done.u.sums.sums[i].count;
	op = (struct dtss_store_op){ .type = DTSS_STORE_LIST, .u.list.limit = DTSS_LIST_MAX };
	do {
		rc = copy_call(r->from, &op, &done);
		if (rc < 0)
			return read_failed(r, rc);
		op.u.list.after = done.u.rows.next;
		if (take_tasks(r, done.u.rows.records, done.u.rows.count) != 0)
			return -1;
	} while (op.u.list.after != 0);
	/* The store counts its history separately, so this detects a list that has skipped tasks. */
	return r->summary->counts[COPY_HISTORY] == r->total ? 0 : read_failed(r, DTSS_E_CORRUPT);
}

/* ---- output, input, results and steps ---- */

static int take_stream(struct reader *r, const struct dtss_log_chunk *stream)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LOG_READ };
	uint64_t hash = text_hash(TEXT_HASH, &stream->fence, sizeof stream->fence);

	hash = text_hash(hash, &stream->stream, sizeof stream->stream);
	op.u.log =
		(struct dtss_log_chunk){ .fence = stream->fence, .stream = stream->stream, .len = DTSS_LOG_CHUNK_MAX };
	while (op.u.log.offset < stream->len) {
		struct dtss_log_chunk chunk = op.u.log;
		struct dtss_store_done done;
		int rc = copy_call(r->from, &op, &done);

		if (rc < 0 || done.u.log.len == 0)
			return read_failed(r, rc < 0 ? rc : DTSS_E_CORRUPT);
		chunk.data = done.u.log.data;
		chunk.len = done.u.log.len;
		hash = text_hash(hash, chunk.data, chunk.len);
		if ((r->writer && copy_write_output(r->writer, &chunk) != 0) || advance(r, chunk.len) != 0)
			return -1;
		op.u.log.offset += chunk.len;
	}
	r->summary->checksums[COPY_OUTPUT] += hash;
	return 0;
}

static int count_stream(struct reader *r, const struct dtss_log_chunk *stream)
{
	r->total += stream->len;
	return 0;
}

static int each_stream(struct reader *r, int (*visit)(struct reader *, const struct dtss_log_chunk *))
{
	struct dtss_store_op op = { .type = DTSS_STORE_STREAMS };
	struct dtss_log_chunk streams[DTSS_LIST_MAX];

	for (;;) {
		struct dtss_store_done done;
		int rc = copy_call(r->from, &op, &done);

		if (rc < 0)
			return read_failed(r, rc);
		if (done.u.streams.count == 0)
			return 0;
		memcpy(streams, done.u.streams.streams, done.u.streams.count * sizeof streams[0]);
		for (size_t i = 0; i < done.u.streams.count; i++)
			if (visit(r, &streams[i]) != 0)
				return -1;
		op.u.log = streams[done.u.streams.count - 1];
	}
}

static int read_output(struct reader *r)
{
	return r->has_bar && each_stream(r, count_stream) != 0 ? -1 : each_stream(r, take_stream);
}

/* ---- events ---- */

static int ask_events(struct reader *r, uint64_t after, struct dtss_store_done *ret_done)
{
	struct dtss_store_op op = { .type = DTSS_STORE_EVENTS, .u.follow.seq = after };

	return copy_call(r->from, &op, ret_done);
}

/* Finds the position before the oldest event that the store still has, by bisection. */
static int find_log_start(struct reader *r, uint64_t *ret_seq, uint64_t *ret_hash)
{
	uint64_t low = 0;

	*ret_seq = r->summary->meta.seq;
	*ret_hash = r->summary->meta.hash;
	while (low < *ret_seq) {
		uint64_t middle = low + (*ret_seq - low) / 2;
		struct dtss_store_done done;
		int rc = ask_events(r, middle, &done);

		if (rc == DTSS_E_COMPACTED) {
			low = middle + 1;
		} else if (rc < 0) {
			return read_failed(r, rc);
		} else {
			*ret_seq = done.u.events.batches[0]->first_seq - 1;
			*ret_hash = done.u.events.batches[0]->prev_hash;
		}
	}
	return 0;
}

static int take_events(struct reader *r, const struct dtss_batch *batch)
{
	for (size_t i = 0; i < batch->event_count; i++) {
		struct dtss_event event = batch->events[i];
		const char *actor = event.reserved > 0 ? batch->actors[event.reserved - 1] : "";

		event.reserved = 0; /* The actor's number depends on the batch. */
		r->summary->checksums[COPY_EVENTS] +=
			text_hash(text_hash(TEXT_HASH, &event, sizeof event), actor, strlen(actor));
	}
	return r->writer && copy_write_events(r->writer, batch) != 0 ? -1 : advance(r, batch->event_count);
}

static int read_events(struct reader *r)
{
	uint64_t seq, hash;

	if (find_log_start(r, &seq, &hash) != 0 || (r->writer && copy_write_head(r->writer, seq, hash) != 0))
		return -1;
	r->total = r->summary->meta.seq - seq;
	while (seq < r->summary->meta.seq) {
		struct dtss_store_done done;
		int rc = ask_events(r, seq, &done);

		if (rc < 0)
			return read_failed(r, rc);
		for (size_t i = 0; i < done.u.events.count; i++) {
			const struct dtss_batch *batch = done.u.events.batches[i];

			if (batch->first_seq != seq + 1 || batch->event_count != batch->last_seq - seq)
				return read_failed(r, DTSS_E_CORRUPT);
			if (take_events(r, batch) != 0)
				return -1;
			seq = batch->last_seq;
		}
	}
	return 0;
}

/* Output comes before the history, because a store adds up a task's size when it receives the finished task. */
int copy_read(struct copy_store *from, struct copy_writer *writer, struct copy_summary *ret_summary)
{
	static int (*const parts[COPY_PARTS])(struct reader *) = { read_live, read_output, read_history, read_events };
	int rc = 0;

	*ret_summary = (struct copy_summary){ 0 };
	for (enum copy_part part = 0; rc == 0 && part < COPY_PARTS; part++) {
		struct reader r = { from, writer, ret_summary, part, .has_bar = live_is_on() };

		rc = parts[part](&r);
		if (rc == 0 && writer)
			rc = copy_write_flush(writer);
	}
	live_show("");
	return rc;
}
