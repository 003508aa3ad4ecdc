/* SPDX-License-Identifier: MIT */
#include "codec/parts.h"
#include "codec/record.h"
#include "base/check.h"

/* Each transition writes these anew, so the room for all that has a fixed length is asked for at once. */
#define RECORD_META_BYTES ((5 + DTSS_TASK_STATES + 3) * 8)
#define RECORD_TASK_BYTES (2 * 8 + 3 + 4 * 2 + 5 * 8)
#define RECORD_ATTEMPT_BYTES (8 + 4 + 1 + 6 * 8)

static void record_put_meta(struct wire_out *out, const struct dtss_meta_record *meta)
{
	uint8_t *p = wire_room(out, RECORD_META_BYTES), *begin = p;
	size_t i;

	if (p == NULL)
		return;
	p = wire_add64(p, meta->next_task);
	p = wire_add64(p, meta->fence);
	p = wire_add64(p, meta->seq);
	p = wire_add64(p, meta->hash);
	p = wire_add64(p, meta->next_worker);
	for (i = 0; i < DTSS_TASK_STATES; i++)
		p = wire_add64(p, meta->totals[i]);
	p = wire_add64(p, meta->grants);
	p = wire_add64(p, meta->retries);
	p = wire_add64(p, meta->losses);
	DTSS_ASSERT(p == begin + RECORD_META_BYTES);
	/* Earlier releases then report the store of a cell other than 0 as newer, not as corrupt. */
	wire_put_news(out, meta->next_task >= DTSS_CELL_FIRST_ID(1) ? META_NEWS_CELL : 0);
}

static void record_put_task(struct wire_out *out, const struct dtss_task_record *task)
{
	uint8_t *p = wire_room(out, RECORD_TASK_BYTES), *begin = p;

	DTSS_ASSERT(task->failed_count <= DTSS_ATTEMPTS_MAX && task->lost_count <= DTSS_ATTEMPTS_MAX);
	DTSS_ASSERT(task->free_count <= DTSS_ATTEMPTS_MAX && task->attempt_count <= DTSS_ATTEMPTS_MAX);
	if (p == NULL)
		return;
	p = wire_add64(p, task->id);
	p = wire_add64(p, task->retry_of);
	p = wire_add8(p, task->state);
	p = wire_add8(p, task->cause);
	p = wire_add8(p, task->done);
	p = wire_add16(p, task->failed_count);
	p = wire_add16(p, task->lost_count);
	p = wire_add16(p, task->free_count);
	p = wire_add16(p, task->attempt_count);
	p = wire_add64(p, (uint64_t)task->created_ns);
	p = wire_add64(p, (uint64_t)task->started_ns);
	p = wire_add64(p, (uint64_t)task->finished_ns);
	p = wire_add64(p, (uint64_t)task->due_since_ns);
	p = wire_add64(p, task->due_wait_ns);
	DTSS_ASSERT(p == begin + RECORD_TASK_BYTES);
}

static void record_put_attempt_numbers(struct wire_out *out, const struct dtss_attempt_record *record)
{
	const struct dtss_attempt_view *view = &record->view;
	uint8_t *p = wire_room(out, RECORD_ATTEMPT_BYTES), *begin = p;

	if (p == NULL)
		return;
	p = wire_add64(p, record->id);
	wire_store32(p, view->attempt);
	p = wire_add8(p + 4, view->state);
	p = wire_add64(p, view->fence);
	p = wire_add64(p, record->worker_number);
	p = wire_add64(p, view->incarnation);
	p = wire_add64(p, (uint64_t)view->granted_ns);
	p = wire_add64(p, (uint64_t)view->started_ns);
	p = wire_add64(p, (uint64_t)view->ended_ns);
	DTSS_ASSERT(p == begin + RECORD_ATTEMPT_BYTES);
}

static void record_put_attempt(struct wire_out *out, const struct dtss_attempt_record *record)
{
	record_put_attempt_numbers(out, record);
	wire_put_string(out, record->view.worker);
	parts_put_outcome(out, &record->view.outcome);
}

/* As one string of bytes with a NUL between the two: so a store can compare keys without a look inside. */
static void record_put_key(struct wire_out *out, const struct dtss_key_record *key)
{
	size_t queue_len = strlen(key->queue), key_len = strlen(key->key);

	DTSS_ASSERT(queue_len <= DTSS_NAME_LEN_MAX);
	DTSS_ASSERT(key_len <= RECORD_OWNED_KEY_LEN_MAX);
	wire_put32(out, (uint32_t)(queue_len + 1 + key_len));
	wire_put_bytes(out, key->queue, queue_len + 1);
	wire_put_bytes(out, key->key, key_len + 1);
	wire_put64(out, key->id);
	wire_put64(out, key->spec_hash);
	wire_put64(out, (uint64_t)key->finished_ns);
	wire_put_news(out, key_len > DTSS_NAME_LEN_MAX ? WIRE_NEWS_VALUE : 0);
}

static void record_put_once(struct wire_out *out, const struct dtss_once_record *once)
{
	size_t i;

	DTSS_ASSERT(strlen(once->key) <= DTSS_NAME_LEN_MAX);
	wire_put_string(out, once->key);
	wire_put_string(out, once->client);
	wire_put64(out, once->hash);
	wire_put64(out, once->seq);
	wire_put64(out, (uint64_t)once->done_ns);
	wire_put32(out, (uint32_t)once->run_count);
	for (i = 0; i < once->run_count; i++) {
		wire_put64(out, once->runs[i].id);
		wire_put32(out, once->runs[i].part);
		wire_put32(out, once->runs[i].count);
		wire_put8(out, once->runs[i].flag);
	}
	wire_put_news(out, WIRE_NEWS_KIND);
}

static void record_put_value(struct wire_out *out, const struct dtss_value_record *value)
{
	DTSS_ASSERT(strlen(value->name) <= DTSS_VALUE_NAME_LEN_MAX);
	wire_put_string(out, value->name);
	wire_put32(out, (uint32_t)value->len);
	wire_put_bytes(out, value->data, value->len);
	wire_put_news(out, WIRE_NEWS_KIND | record_value_news(value->name));
}

static void record_put_archive(struct wire_out *out, const struct dtss_archive_record *archive)
{
	record_put_value(out, &(struct dtss_value_record){ archive->name, archive->data, archive->len });
}

static void record_put_spec(struct wire_out *out, const struct dtss_spec_record *spec)
{
	wire_put64(out, spec->id);
	wire_put_bytes(out, spec->data, spec->len);
}

static void record_put_worker(struct wire_out *out, const struct dtss_worker_record *worker)
{
	const struct dtss_worker_view *view = &worker->view;

	DTSS_ASSERT(view->tag_count <= DTSS_WORKER_TAGS_MAX);
	DTSS_ASSERT(view->resource_count <= DTSS_RESOURCES_MAX);
	DTSS_ASSERT(view->max_tasks <= DTSS_WORKER_TASKS_MAX);
	wire_put_string(out, view->name);
	wire_put64(out, view->number);
	wire_put64(out, view->incarnation);
	wire_put8(out, view->kind);
	wire_put8(out, view->status);
	wire_put8(out, view->draining);
	wire_put8(out, view->cordoned);
	wire_put16(out, view->max_tasks);
	wire_put16(out, (uint32_t)view->tag_count);
	wire_put16(out, (uint32_t)view->resource_count);
	wire_put_string(out, view->address);
	parts_put_strings(out, view->tags, view->tag_count);
	parts_put_resources(out, view->resources, view->resource_count);
}

static void record_put_absence(struct wire_out *out, const struct dtss_absence_record *absence)
{
	wire_put_string(out, RECORD_ABSENCE_KEY);
	wire_put64(out, absence->wait_ms);
	wire_put64(out, absence->orphan_ms);
	wire_put64(out, absence->door);
	wire_put_news(out, WIRE_NEWS_KIND);
}

size_t record_encode(const struct dtss_record_body *body, void *buf, size_t cap)
{
	struct wire_out out;

	DTSS_ASSERT(record_shape(body->kind) != 0);
	DTSS_ASSERT((body->flags & ~(uint32_t)(DTSS_RECORD_DELETE | DTSS_RECORD_DONE)) == 0);
	wire_begin(&out, buf, cap, body->kind, body->flags);
	switch (body->kind) {
#define RECORD_PUT(kind, value, name, shape)                                                                           \
	case kind:                                                                                                     \
		record_put_##name(&out, &body->u.name);                                                                \
		break;
		DTSS_RECORD_MAP(RECORD_PUT)
#undef RECORD_PUT
	}
	/* a kind that the first release did not know sets WIRE_NEWS_KIND */
	DTSS_ASSERT(body->kind <= DTSS_RECORD_WORKER || out.len > cap || out.buf[4] == WIRE_FORMAT_NEWS);
	return wire_finish(&out);
}

static uint32_t record_streams_news(const struct record_streams *streams)
{
	const uint32_t *at = streams->output_at;

	return (streams->has_new_steps ? TASK_NEWS_NEW_STEPS : 0) |
	       (streams->keeps_attempt ? TASK_NEWS_KEEPS_ATTEMPT : 0) |
	       (at[RECORD_STDOUT] || at[RECORD_STDERR] || at[RECORD_VALUES] ? TASK_NEWS_OUTPUT : 0);
}

static void record_put_links(struct wire_out *out, const struct record_links *links)
{
	const uint64_t values[RECORD_LINKS] = { links->successor, links->culprit, links->first, links->key_hash };
	const struct record_array *a = &links->array;
	const uint64_t array[RECORD_ARRAY] = { a->count,  a->begun,     a->next,   a->succeeded,
					       a->failed, a->cancelled, a->skipped };
	const uint64_t after_flow = a->count ? a->warnings : links->last_fence;
	uint32_t news = (links->follows ? TASK_NEWS_FOLLOWS : 0) | (links->heard ? TASK_NEWS_HEARD : 0) |
			(uint32_t)links->hold | (a->count ? TASK_NEWS_ARRAY : 0) |
			(links->tolerated ? TASK_NEWS_TOLERATED : 0) | (links->unmet ? TASK_NEWS_UNMET : 0) |
			(links->bypassed ? TASK_NEWS_BYPASSED : 0) | (links->debounce_by ? TASK_NEWS_DEBOUNCE : 0) |
			(links->replaced_by ? TASK_NEWS_REPLACED : 0) | (links->snoozes ? TASK_NEWS_SNOOZES : 0) |
			(links->flow || after_flow ? TASK_NEWS_FLOW : 0) | (links->priority ? TASK_NEWS_PRIORITY : 0) |
			(links->timeout.ms ? TASK_NEWS_TIMEOUT : 0) | record_streams_news(&links->streams) |
			(links->has_children ? TASK_NEWS_CHILDREN : 0) |
			(links->cancelled_with ? TASK_NEWS_CANCELLED_WITH : 0);
	uint32_t i;

	for (i = 0; i < RECORD_LINKS; i++)
		news |= values[i] ? UINT32_C(1) << i : 0;
	wire_put_news(out, news);
	for (i = 0; i < RECORD_LINKS; i++)
		if (values[i])
			wire_put64(out, values[i]);
	for (i = 0; a->count && i < RECORD_ARRAY; i++)
		wire_put64(out, array[i]);
	if (links->tolerated)
		wire_put64(out, links->tolerated);
	if (links->bypassed)
		wire_put64(out, links->bypassed);
	if (links->debounce_by) {
		wire_put64(out, links->debounce_at);
		wire_put64(out, links->debounce_by);
	}
	if (links->replaced_by)
		wire_put64(out, links->replaced_by);
	if (links->snoozes)
		wire_put64(out, links->snoozes);
	if (news & TASK_NEWS_FLOW) {
		wire_put64(out, links->flow);
		wire_put64(out, record_is_pending(links->flow) ? links->pending_ns : after_flow);
	}
	if (links->priority)
		wire_put64(out, links->priority);
	if (links->timeout.ms) {
		wire_put64(out, links->timeout.ms);
		wire_put64(out, links->timeout.granted_ms);
		wire_put64(out, links->timeout.longest_ms);
	}
	for (i = 0; news & TASK_NEWS_OUTPUT && i < RECORD_OUTPUTS; i++)
		wire_put64(out, links->streams.output_at[i]);
	if (links->cancelled_with)
		wire_put64(out, links->cancelled_with);
}

size_t record_encode_task(const struct dtss_task_record *task, uint32_t flags, const struct record_links *links,
			  void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, DTSS_RECORD_TASK, flags);
	record_put_task(&out, task);
	if (links)
		record_put_links(&out, links);
	return wire_finish(&out);
}

size_t record_encode_attempt(const struct dtss_attempt_record *attempt, uint64_t lease_ms, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, DTSS_RECORD_ATTEMPT, 0);
	record_put_attempt(&out, attempt);
	if (lease_ms != 0) {
		wire_put_news(&out, ATTEMPT_NEWS_LEASE);
		wire_put64(&out, lease_ms);
	}
	return wire_finish(&out);
}

size_t dtss_record_encode(const struct dtss_record_body *body, void *buf, size_t cap)
{
	size_t len = record_encode(body, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}
