/* SPDX-License-Identifier: MIT */
#include "codec/record.h"
#include "core/engine.h"
#include "core/task/loss.h"

/* The engine's objects as records, without their sums: wire_seal(). */

void task_record(const struct task *t, struct dtss_task_record *ret_record)
{
	const struct tries *r = task_tries(t);

	memset(ret_record, 0, sizeof *ret_record);
	ret_record->id = t->ready.id;
	ret_record->retry_of = task_kin(t)->retry_of;
	ret_record->state = t->state;
	ret_record->cause = t->cause;
	ret_record->done = t->done;
	ret_record->failed_count = t->failed_count;
	ret_record->lost_count = t->lost_count;
	ret_record->free_count = t->free_count;
	ret_record->attempt_count = t->attempt_count;
	ret_record->created_ns = t->created_ns;
	ret_record->started_ns = t->started_ns;
	ret_record->finished_ns = t->finished_ns;
	ret_record->due_since_ns = r->due_since_ns;
	ret_record->due_wait_ns = r->due_wait_ns;
}

static size_t encode_linked(const struct task *t, const struct dtss_task_record *r, void *buf, size_t cap)
{
	struct record_links links = t->kin->links;

	if (t->done) /* for as long as it lives */
		links.follows = links.key_hash = links.bypassed = links.debounce_at = links.debounce_by = 0;
	if (links.hold == TASK_NEWS_RELEASED && (t->attempt_count || t->started_ns))
		links.hold = 0; /* That goes without saying, and release 0.2 can read the record without it. */
	return record_encode_task(r, r->done ? DTSS_RECORD_DONE : 0, &links, buf, cap);
}

size_t encode_task(const struct task *t, void *buf, size_t cap)
{
	struct dtss_task_record r;

	task_record(t, &r);
	return t->kin ? encode_linked(t, &r, buf, cap) :
			record_encode_task(&r, r.done ? DTSS_RECORD_DONE : 0, NULL, buf, cap);
}

/* Who looks at it finds a task; but its flags say that there is none any more. */
size_t encode_removal(const struct removal *m, void *buf, size_t cap)
{
	struct dtss_record_body b;

	DTSS_ASSERT(dtss_task_state_terminal(m->state));
	memset(&b, 0, sizeof b);
	b.kind = DTSS_RECORD_TASK;
	b.flags = DTSS_RECORD_DELETE | DTSS_RECORD_DONE;
	b.u.task.id = m->id;
	b.u.task.state = m->state;
	b.u.task.done = 1;
	return record_encode(&b, buf, cap);
}

void attempt_view(const struct task *t, uint32_t index, struct dtss_attempt_view *ret_view)
{
	const struct attempt *a = &t->tries->at[index];

	DTSS_ASSERT(index < t->attempt_count);
	memset(ret_view, 0, sizeof *ret_view);
	ret_view->attempt = index + 1;
	ret_view->state = a->state;
	ret_view->fence = a->fence;
	ret_view->worker = a->worker_name ? a->worker_name->text : ""; /* a gap, in the middle of a load */
	ret_view->incarnation = a->incarnation;
	ret_view->granted_ns = a->granted_ns;
	ret_view->started_ns = a->started_ns;
	ret_view->ended_ns = a->ended_ns;
	ret_view->outcome.cause = a->cause;
	ret_view->outcome.exit_code = a->exit_code;
	ret_view->outcome.signal = a->signal;
	ret_view->outcome.err = a->packed_err;
	ret_view->outcome.detail = loss_detail(a);
}

size_t encode_attempt(const struct task *t, uint32_t index, void *buf, size_t cap)
{
	struct dtss_attempt_record r = { .id = t->ready.id };

	DTSS_ASSERT(index < t->attempt_count);
	r.worker_number = t->tries->at[index].worker_number;
	attempt_view(t, index, &r.view);
	return record_encode_attempt(&r, t->tries->at[index].lease_ms, buf, cap);
}

size_t encode_key(const struct key *k, void *buf, size_t cap)
{
	struct dtss_record_body b;

	DTSS_ASSERT(k->text[k->len] == 0);
	memset(&b, 0, sizeof b);
	b.kind = DTSS_RECORD_KEY;
	b.flags = k->gone || k->task ? DTSS_RECORD_DELETE : 0;
	b.u.key.queue = k->queue->name->text;
	b.u.key.key = k->text;
	b.u.key.id = k->id;
	b.u.key.spec_hash = k->spec_hash;
	b.u.key.finished_ns = k->finished_ns;
	return record_encode(&b, buf, cap);
}

size_t encode_once(const struct once *o, void *buf, size_t cap)
{
	struct dtss_record_body b;

	DTSS_ASSERT(o->key[o->len] == 0);
	memset(&b, 0, sizeof b);
	b.kind = DTSS_RECORD_ONCE;
	b.flags = o->gone ? DTSS_RECORD_DELETE : 0;
	b.u.once.key = o->key;
	b.u.once.client = o->client->name;
	b.u.once.hash = o->request;
	b.u.once.seq = o->seq;
	b.u.once.done_ns = o->done_ns;
	b.u.once.runs = o->runs;
	b.u.once.run_count = o->gone ? 0 : o->run_count; /* who drops it needs the key alone */
	return record_encode(&b, buf, cap);
}

size_t encode_value(const struct value *v, void *buf, size_t cap)
{
	struct dtss_record_body b;

	DTSS_ASSERT(v->name[v->name_len] == 0);
	memset(&b, 0, sizeof b);
	b.kind = value_is_archive(v->name) ? DTSS_RECORD_ARCHIVE : DTSS_RECORD_VALUE; /* Their bodies are alike. */
	b.flags = v->gone ? DTSS_RECORD_DELETE : 0;
	b.u.value.name = v->name;
	b.u.value.data = v->data;
	b.u.value.len = v->gone ? 0 : v->len; /* who drops it needs the name alone */
	return record_encode(&b, buf, cap);
}

size_t worker_record_bound(const struct worker *w)
{
	size_t bytes = RECORD_SMALL_MAX + 2 * DTSS_ADDRESS_LEN_MAX, i;

	for (i = 0; i < w->shape.tag_count; i++)
		bytes += strlen(w->shape.tags[i]) + 8;
	for (i = 0; i < w->shape.resource_count; i++)
		bytes += strlen(w->shape.resources[i].name) + 16;
	return bytes;
}

size_t encode_worker(const struct worker *w, void *buf, size_t cap)
{
	struct dtss_record_body b;
	struct dtss_worker_view *v = &b.u.worker.view;

	DTSS_ASSERT(w->name->len > 0);
	memset(&b, 0, sizeof b);
	b.kind = DTSS_RECORD_WORKER;
	b.flags = w->gone ? DTSS_RECORD_DELETE : 0;
	v->name = w->name->text;
	v->number = w->number;
	v->incarnation = w->incarnation;
	v->kind = w->kind;
	v->status = w->status == DTSS_WORKER_OFFLINE ? DTSS_WORKER_OFFLINE : DTSS_WORKER_ONLINE;
	v->draining = w->draining;
	v->cordoned = w->cordoned;
	v->max_tasks = w->max_tasks;
	v->address = w->shape.address;
	v->tags = w->shape.tags;
	v->tag_count = w->shape.tag_count;
	v->resources = w->shape.resources;
	v->resource_count = w->shape.resource_count;
	return record_encode(&b, buf, cap);
}

size_t encode_meta(const struct dtss_sched *s, void *buf, size_t cap)
{
	struct dtss_record_body b;

	memset(&b, 0, sizeof b);
	b.kind = DTSS_RECORD_META;
	b.u.meta = s->meta;
	return record_encode(&b, buf, cap);
}

size_t encode_absence(const struct dtss_sched *s, void *buf, size_t cap)
{
	struct dtss_record_body b;

	memset(&b, 0, sizeof b);
	b.kind = DTSS_RECORD_ABSENCE;
	b.u.absence = s->absence;
	return record_encode(&b, buf, cap);
}
