/* SPDX-License-Identifier: MIT */
#include "base/sort.h"
#include "node/ops/ops.h"
#include "codec/spec_files.h"
#include "codec/trace.h"
#include "core/driver.h"

/* As engine.c: the calls that make tasks, and those that change finished ones. */

/* They may be of the program's version. */
static const struct dtss_task_spec *engine_spec(const struct dtss_task_spec *specs, size_t i)
{
	return (const struct dtss_task_spec *)(const void *)((const char *)specs + i * specs->size);
}

/* A task as it was accepted: the engine's own bytes, and what the caller knew about those that it waits for. */
static size_t engine_spec_bytes(const struct dtss_node *n, dtss_task_id id, const struct dtss_task_spec *spec)
{
	size_t len;

	(void)snapshot_spec(n->sched, id.v, &len);
	return 8 + spec->after_count + len;
}

static void engine_put_spec(const struct dtss_node *n, struct wire_out *out, dtss_task_id id,
			    const struct dtss_task_spec *spec)
{
	const int is_delayed = spec->size > offsetof(struct dtss_task_spec, delay_ms) && spec->delay_ms != 0;
	size_t len, i;
	const void *bytes = snapshot_spec(n->sched, id.v, &len);

	wire_put32(out, (uint32_t)spec->after_count | (is_delayed ? TRACE_SPEC_DELAYED : 0));
	for (i = 0; i < spec->after_count; i++)
		wire_put8(out,
			  spec->after[i].outcome & ~SPEC_OUTCOME_ARTIFACTS); /* The bytes have the resulting tag. */
	wire_put32(out, (uint32_t)len);
	wire_put_bytes(out, bytes, len);
}

/* A new one of a submit. They stand by their ids: those that wait for others of it come after them. */
struct engine_new {
	struct engine_new *next;
	dtss_task_id id;
	const struct dtss_task_spec *spec;
};

static int engine_before(const void *a, const void *b)
{
	return ((const struct engine_new *)a)->id.v < ((const struct engine_new *)b)->id.v;
}

/* The next ones, about TRACE_CHUNK_BYTES of them; the one after them, or NULL. */
static const struct engine_new *engine_chunk(const struct dtss_node *n, const struct engine_new *new,
					     uint32_t *ret_count, size_t *ret_bytes)
{
	*ret_count = 0;
	*ret_bytes = 4;
	for (; new != NULL &&*ret_bytes < TRACE_CHUNK_BYTES; new = new->next) {
		*ret_bytes += engine_spec_bytes(n, new->id, new->spec);
		++*ret_count;
	}
	return new;
}

static void engine_submitted(struct dtss_node *n, struct dtss_time now, const struct engine_new *new)
{
	const struct engine_new *end;
	struct wire_out out;
	uint32_t count;
	size_t bytes;

	while (new != NULL) {
		end = engine_chunk(n, new, &count, &bytes);
		if (!node_trace_call(n, &out, TRACE_SUBMIT, end != NULL ? TRACE_MORE : 0, now, 0, bytes))
			return;
		wire_put32(&out, count);
		for (; new != end; new = new->next)
			engine_put_spec(n, &out, new->id, new->spec);
		node_trace_done(n, &out);
	}
}

/* For what their keys stand, where that is not their own specification; they are submitted with the next call. */
static void engine_put_hashes(struct dtss_node *n, struct dtss_time now, const struct engine_new *new, size_t count)
{
	struct record_links links;
	struct wire_out out;

	if (new == NULL || !node_trace_call(n, &out, TRACE_HASHES, 0, now, 0, count * 8))
		return;
	for (; new != NULL; new = new->next) {
		(void)retry_links(n->sched, new->id, &links);
		wire_put64(&out, links.key_hash);
	}
	node_trace_done(n, &out);
}

/* hashed: some of their keys may stand for something else. */
static void engine_record(struct dtss_node *n, struct dtss_time now, const struct dtss_task_spec *specs, size_t count,
			  const dtss_task_id *ids, const uint8_t *known, int hashed)
{
	struct engine_new one, *all = &one, *first = NULL;
	struct record_links links;
	int is_sorted = 1;
	size_t i;

	if (count > 1)
		all = n->mem.alloc(n->mem.ctx, count * sizeof *all);
	if (all == NULL) {
		n->trace.hooks->fail(n, now, DTSS_E_NOMEM);
		return;
	}
	for (i = count; i-- > 0;) {
		all[i].next = first;
		all[i].id = ids[i];
		all[i].spec = engine_spec(specs, i);
		is_sorted &= first == NULL || ids[i].v < first->id.v;
		first = known[i] ? first : &all[i];
		/* A key does not cover the queue's defaults, which the recorded specification contains. */
		hashed = hashed || (retry_links(n->sched, ids[i], &links) && links.key_hash != 0);
	}
	if (!is_sorted)
		first = sort_list(first, offsetof(struct engine_new, next), engine_before);
	if (hashed)
		engine_put_hashes(n, now, first, count);
	engine_submitted(n, now, first);
	if (count > 1)
		n->mem.release(n->mem.ctx, all, count * sizeof *all);
}

/* A program's specification may be too short to have dependencies. */
static void engine_note_needs(struct dtss_node *n, dtss_task_id id, const struct dtss_task_spec *spec,
			      const dtss_task_id *siblings)
{
	if (spec != NULL && spec->size >= offsetof(struct dtss_task_spec, labels))
		node_needed_add(n, id, spec, siblings);
}

int node_engine_submit(struct dtss_node *n, struct dtss_time now, const struct dtss_task_spec *specs,
		       const uint64_t *hashes, size_t count, dtss_task_id *ret_ids, uint8_t *ret_known)
{
	int rc;

	if (count == 1 && hashes == NULL) {
		rc = dtss_sched_submit(n->sched, now, specs, ret_ids);
		ret_known[0] = rc == 1;
	} else {
		rc = retry_submit(n->sched, now, specs, hashes, count, ret_ids, ret_known);
	}
	for (size_t i = 0; rc >= 0 && n->ops->needed.state != NEEDED_UNKNOWN && i < count; i++)
		if (!ret_known[i])
			engine_note_needs(n, ret_ids[i], engine_spec(specs, i), ret_ids);
	if (rc >= 0 && n->trace.on)
		engine_record(n, now, specs, count, ret_ids, ret_known, hashes != NULL || retry_siblings(specs, count));
	return rc;
}

static void engine_put_record(struct wire_out *out, const void *data, size_t len)
{
	wire_put32(out, (uint32_t)len);
	wire_put_bytes(out, data, len);
}

/* Whoever reads it from the store just now must know. */
static void engine_changed(struct dtss_node *n, dtss_task_id id)
{
	n->ops->retried[n->ops->retried_count++ % NODE_RETRIED_MAX] = id.v;
}

/* One that was a retry already changes nothing. */
int node_engine_retry(struct dtss_node *n, struct dtss_time now, dtss_task_id id, const struct retry_from *from,
		      dtss_task_id *ret_id)
{
	const uint64_t before = snapshot_seq(n->sched);
	int rc = retry_task(n->sched, now, id, from, ret_id);
	size_t bytes = 8 + 2 + 4 + from->record_len;
	struct wire_out out;

	if (rc == 0) {
		engine_changed(n, id);
		engine_note_needs(n, *ret_id, from->spec, NULL);
	}
	if (rc < 0 && n->trace.on && snapshot_seq(n->sched) != before)
		n->trace.hooks->fail(n, now, rc); /* S62: a mark has finished the task, but has not replaced it. */
	if (rc != 0 || !n->trace.on)
		return rc;
	bytes += from->spec != NULL ? 8 + engine_spec_bytes(n, *ret_id, from->spec) : 0;
	if (!node_trace_call(n, &out, TRACE_AGAIN, 0, now, rc, bytes))
		return rc;
	wire_put64(&out, id.v);
	wire_put8(&out, (uint32_t)from->follows);
	engine_put_record(&out, from->record, from->record_len);
	wire_put8(&out, from->spec != NULL);
	if (from->spec != NULL)
		engine_put_spec(n, &out, *ret_id, from->spec);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_blame(struct dtss_node *n, struct dtss_time now, dtss_task_id id, const struct node_bytes *record,
		      dtss_task_id culprit)
{
	int rc = retry_blame(n->sched, now, id, record->data, record->len, culprit);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_BLAME, 0, now, rc, 8 + 8 + 4 + record->len))
		return rc;
	wire_put64(&out, id.v);
	wire_put64(&out, culprit.v);
	engine_put_record(&out, record->data, record->len);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_followed(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	int rc = retry_followed(n->sched, now, id);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_FOLLOWED, 0, now, rc, 8))
		return rc;
	wire_put64(&out, id.v);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_remove(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t state)
{
	int rc = dtss_sched_remove(n->sched, now, id, state);
	struct wire_out out;

	if (rc == 0)
		engine_changed(n, id);
	if (rc < 0 || !node_trace_call(n, &out, TRACE_REMOVE, 0, now, rc, 9))
		return rc;
	wire_put64(&out, id.v);
	wire_put8(&out, state);
	node_trace_done(n, &out);
	return rc;
}
