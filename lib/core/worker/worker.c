/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "base/text.h"
#include "core/dispatch/pause.h"
#include "core/dispatch/spare.h"
#include "core/engine.h"
#include "core/worker/capable.h"
#include "core/worker/description.h"
#include "core/worker/health.h"

static int worker_equal(const void *item, const void *name)
{
	return strcmp(worker_said(item) + 1, name) == 0;
}

struct worker *worker_find(const struct dtss_sched *s, const char *name)
{
	return map_find(&s->workers, hash_bytes(s->key0, s->key1, name, strlen(name)), worker_equal, name);
}

/* A prefetched attempt uses a slot only if one is left for it. */
uint32_t worker_used(const struct worker *w)
{
	const uint32_t all = w->leased + w->foreign + w->young_total + w->old_total;

	if (all <= w->max_tasks)
		return all;
	return all - w->prefetch.count > w->max_tasks ? all - w->prefetch.count : w->max_tasks;
}

int worker_unstarted(const struct dtss_sched *s, const char *name, uint64_t incarnation, struct dtss_held *ret_held)
{
	const struct worker *w = worker_find(s, name);
	const struct task *t = w ? w->live : NULL;

	DTSS_ASSERT(!w || (w->live != NULL) == (w->leased > 0));
	while (t && (t->state != DTSS_TASK_LEASED || task_live(t)->incarnation != incarnation))
		t = t->tries->next_live;
	if (!t)
		return 0;
	DTSS_ASSERT(task_live(t)->worker == w);
	ret_held->task.v = t->ready.id;
	ret_held->fence = task_live(t)->fence;
	ret_held->attempt = t->attempt_count;
	ret_held->state = DTSS_ATTEMPT_LEASED;
	return 1;
}

void worker_deafen(struct worker *w, uint64_t task, uint64_t fence)
{
	DTSS_ASSERT(!w->gone);
	DTSS_ASSERT(w->name != NULL);
	w->deaf_task = task;
	w->deaf_fence = fence;
	w->deaf = fence != 0;
}

static void worker_adopt(const struct dtss_sched *s, struct worker *w, const struct worker_shape *shape)
{
	uint8_t takes = packed_takes(shape->tags, shape->tag_count);

	DTSS_ASSERT(shape->made);
	DTSS_ASSERT(shape->tag_count <= shape->tag_cap && shape->resource_count <= shape->resource_cap);
	w->shape = *shape;
	worker_say(w);
	w->entry.refuses = takes ? TAKES_ALL ^ takes : 0;
	w->prefetch.max =
		packed_prefetch(shape->tags, shape->tag_count, sched_since(s, RULES_0_5) ? DTSS_PREFETCH_AUTO : 0);
	w->spare.is_offered = (uint8_t)packed_has_spare_slot(shape->tags, shape->tag_count);
	w->has_release_7 = 0;
	for (uint32_t i = 0; i < shape->tag_count; i++)
		w->has_release_7 |= strcmp(shape->tags[i], DTSS_TAG_RELEASE "7") == 0;
	w->has_release_10 = (uint8_t)text_listed(shape->tags, shape->tag_count, DTSS_TAG_RELEASE "10");
	w->takes_leases = (uint8_t)text_listed(shape->tags, shape->tag_count, "dtss:leases");
	w->entry.queues = shape->queues;
	w->entry.tags = shape->tag_numbers;
	w->entry.tag_count = (uint16_t)shape->tag_count;
	w->entry.free_resources = shape->free;
	w->entry.resource_count = (uint16_t)shape->resource_count;
	attempt_capacity(w);
}

void worker_shape_swap(struct dtss_sched *s, struct worker *w, struct worker_shape *shape)
{
	struct worker_shape old = w->shape;

	worker_adopt(s, w, shape);
	pool_retag(s->pool, &w->entry);
	capable_reshaped(s, w);
	spare_refresh(s, w);
	dispatch_improved(s, w);
	*shape = old;
}

/* Takes the shape over on success. */
struct worker *worker_new(struct dtss_sched *s, const char *name, struct worker_shape *shape)
{
	struct worker *w;

	if (map_reserve(&s->workers, &s->mem, 1) != 0)
		return NULL;
	w = sched_alloc(s, sizeof *w);
	if (!w)
		return NULL;
	memset(w, 0, sizeof *w);
	w->name = intern_get(&s->names, &s->mem, name);
	if (!w->name) {
		sched_free(s, w, sizeof *w);
		return NULL;
	}
	w->hash = w->name->hash;
	worker_adopt(s, w, shape);
	if (pool_add(s->pool, &w->entry) != 0) {
		intern_put(&s->names, &s->mem, w->name);
		sched_free(s, w, sizeof *w);
		return NULL;
	}
	memset(shape, 0, sizeof *shape);
	return w;
}

/* Its part of the sums over online workers. */
static inline void worker_count_slots(struct dtss_sched *s, struct worker *w, uint32_t slots, uint32_t used)
{
	DTSS_ASSERT(s->stats.slots >= w->counted_slots);
	DTSS_ASSERT(s->stats.used >= w->counted_used);
	s->stats.slots += slots;
	s->stats.slots -= w->counted_slots;
	s->stats.used += used;
	s->stats.used -= w->counted_used;
	w->counted_slots = slots;
	w->counted_used = used;
}

void worker_insert(struct dtss_sched *s, struct worker *w)
{
	DTSS_ASSERT(w->shape.made && !w->gone);
	DTSS_ASSERT(s->workers.count == s->worker_count);
	roster_insert(s, w);
	s->stats.workers[w->status]++;
	map_insert(&s->workers, w->hash, w);
}

void worker_extract(struct dtss_sched *s, struct worker *w)
{
	DTSS_ASSERT(s->workers.count == s->worker_count);
	DTSS_ASSERT(!w->live);
	health_forget(s, w);
	roster_remove(s, w);
	if (w->link_available)
		capable_remove(s, w);
	s->stats.workers[w->status]--;
	worker_count_slots(s, w, 0, 0);
	map_remove(&s->workers, w->hash, w);
	wheel_cancel(&s->wheel, &w->timer);
	wheel_cancel(&s->wheel, &w->young_timer);
	pool_remove(s->pool, &w->entry);
	dispatch_forget(s, w);
	health_worker_left(s);
}

/* It is in no table any more. */
void worker_free(struct dtss_sched *s, struct worker *w)
{
	description_clear(s, w);
	worker_shape_free(s, &w->shape);
	intern_put(&s->names, &s->mem, w->name);
	sched_free(s, w, sizeof *w);
}

void worker_refresh(struct dtss_sched *s, struct worker *w)
{
	int open = w->status == DTSS_WORKER_ONLINE && !w->draining && !w->cordoned && !w->stopping;
	int had_room = w->entry.for_task && w->entry.used < w->entry.max;
	uint32_t used = worker_used(w);
	const uint8_t was_for_task = w->entry.for_task;
	const int is_available = worker_is_available(w);

	DTSS_ASSERT(!w->gone);
	DTSS_ASSERT(w->leased == 0 || w->live != NULL);
	w->entry.used = used < w->max_tasks && !w->isolated ? used : w->max_tasks;
	w->entry.max = w->max_tasks;
	if (w->most_tasks < w->max_tasks)
		w->most_tasks = w->max_tasks;
	w->entry.for_task = open && w->kind == DTSS_WORKER_AGENT && !w->deaf && !w->health.due_ns;
	w->entry.for_place = open && (w->kind == DTSS_WORKER_PLACEMENT || w->reachable);
	pool_update(s->pool, &w->entry);
	if (is_available && !w->link_available)
		capable_add(s, w);
	else if (!is_available && w->link_available)
		capable_remove(s, w);
	if (w->status == DTSS_WORKER_ONLINE)
		worker_count_slots(s, w, w->max_tasks, used);
	else
		worker_count_slots(s, w, 0, 0);
	if (!had_room && w->entry.for_task && w->entry.used < w->entry.max)
		dispatch_improved(s, w);
	spare_refresh(s, w);
	if (w->entry.for_task < was_for_task || w->health.pauses)
		health_worker_left(s);
	DTSS_ASSERT(w->entry.used <= w->entry.max);
}

void worker_event(struct dtss_sched *s, struct dtss_time now, struct worker *w, uint32_t from)
{
	struct dtss_event e = { 0 };

	DTSS_ASSERT(w->number > 0);
	DTSS_ASSERT(from < DTSS_WORKER_STATUSES);
	e.type = DTSS_EVENT_WORKER;
	e.worker = w->number;
	e.incarnation = w->incarnation;
	e.from = from;
	e.to = w->status;
	batch_mark_worker(s, w);
	batch_event(s, now, &e);
	w->event_seq = s->meta.seq;
	health_worker_left(s);
}

void worker_status(struct dtss_sched *s, struct worker *w, uint32_t status)
{
	DTSS_ASSERT(s->stats.workers[w->status] > 0);
	DTSS_ASSERT(status < DTSS_WORKER_STATUSES);
	s->stats.workers[w->status]--;
	w->status = (uint8_t)status;
	s->stats.workers[w->status]++;
	worker_refresh(s, w);
	health_worker_left(s);
	DTSS_ASSERT(w->status == status);
}

void worker_seen(struct dtss_sched *s, struct dtss_time now, struct worker *w)
{
	uint32_t from = w->status;

	DTSS_ASSERT(s->epoch > 0);
	DTSS_ASSERT(!w->gone);
	w->last_seen_ns = now.mono_ns;
	w->last_seen_wall_ns = now.wall_ns;
	if (from == DTSS_WORKER_ONLINE)
		return;
	worker_status(s, w, DTSS_WORKER_ONLINE);
	worker_arm(s, w);
}

/* With lease_ms below suspicious_ms, a dead worker would get the task again and again, until that is quarantined. */
void worker_lease_lost(struct dtss_sched *s, struct dtss_time now, struct worker *w)
{
	if (w->status == DTSS_WORKER_ONLINE && now.mono_ns - w->last_seen_ns >= s->cfg.lease_ms * NS_PER_MS &&
	    sched_since(s, RULES_0_4))
		worker_status(s, w, DTSS_WORKER_SUSPICIOUS);
}

/* A heartbeat writes last_seen only; the timer looks when it fires. */
void worker_arm(struct dtss_sched *s, struct worker *w)
{
	uint64_t ms = s->cfg.suspicious_ms, due_ns;

	DTSS_ASSERT(w->timer.owner == TIMER_WORKER);
	if (w->status == DTSS_WORKER_SUSPICIOUS)
		ms = s->cfg.offline_ms;
	else if (w->status == DTSS_WORKER_OFFLINE)
		ms = s->cfg.worker_forget_ms;
	due_ns = w->last_seen_ns + ms * NS_PER_MS;
	wheel_set(&s->wheel, &w->timer, w->health.due_ns && w->health.due_ns < due_ns ? w->health.due_ns : due_ns);
}

/* Safe to delete: the worker has no attempt, and is either offline or removed on request. */
void worker_forget(struct dtss_sched *s, struct dtss_time now, struct worker *w, uint32_t cause)
{
	struct dtss_event e = { 0 };

	DTSS_ASSERT(w->leased == 0 && w->live == NULL);
	DTSS_ASSERT(w->status == DTSS_WORKER_OFFLINE || cause != DTSS_CAUSE_NONE);
	worker_extract(s, w);
	w->gone = 1;
	e.type = DTSS_EVENT_WORKER;
	e.worker = w->number;
	e.incarnation = w->incarnation;
	e.from = w->status;
	e.cause = cause;
	batch_mark_worker(s, w);
	batch_event(s, now, &e);
}

/* S60: the wait after a restore covers only the workers in the store, so none is forgotten during it. */
static int worker_may_have_attempts(const struct dtss_sched *s, const struct worker *w)
{
	return w->live || (sched_since(s, RULES_0_8) && pause_reasons(s) & PAUSE_RESTORE);
}

void worker_due(struct dtss_sched *s, struct dtss_time now, struct worker *w)
{
	uint64_t silent = now.mono_ns - w->last_seen_ns;

	DTSS_ASSERT(w->timer.link == NULL);
	if (w->health.due_ns && now.mono_ns >= w->health.due_ns)
		health_due(s, w);
	if (w->status == DTSS_WORKER_ONLINE && silent >= s->cfg.suspicious_ms * NS_PER_MS) {
		worker_status(s, w, DTSS_WORKER_SUSPICIOUS);
	}
	if (w->status == DTSS_WORKER_SUSPICIOUS && silent >= s->cfg.offline_ms * NS_PER_MS) {
		worker_status(s, w, DTSS_WORKER_OFFLINE);
		worker_event(s, now, w, DTSS_WORKER_SUSPICIOUS);
	}
	/* an operator's word about a machine outlives the machine's silence */
	if (w->status == DTSS_WORKER_OFFLINE && silent >= s->cfg.worker_forget_ms * NS_PER_MS &&
	    !worker_may_have_attempts(s, w)) {
		if (!w->draining && !w->cordoned) {
			worker_forget(s, now, w, DTSS_CAUSE_NONE);
			return;
		}
		wheel_cancel(&s->wheel, &w->timer);
		return;
	}
	if (w->status == DTSS_WORKER_OFFLINE && silent >= s->cfg.worker_forget_ms * NS_PER_MS)
		wheel_set(&s->wheel, &w->timer, now.mono_ns + s->cfg.lease_ms * NS_PER_MS); /* what it has ends first */
	else
		worker_arm(s, w);
}

int worker_has_tag(const struct worker *w, uint32_t number)
{
	uint32_t i;

	for (i = 0; i < w->shape.tag_count; i++)
		if (w->shape.tag_numbers[i] == number)
			return 1;
	return 0;
}

uint32_t worker_status_on(const struct dtss_sched *s, const char *name)
{
	const struct worker *w = worker_find(s, name);
	const size_t prefix = sizeof DTSS_TAG_ON - 1, len = strlen(name);
	char text[DTSS_TAG_LEN_MAX + 1] = DTSS_TAG_ON;
	uint32_t best = w ? w->status : 0;
	const struct intern *tag;

	if (prefix + len > DTSS_TAG_LEN_MAX)
		return best;
	memcpy(text + prefix, name, len + 1);
	tag = intern_find(&s->tags, text);
	for (w = s->first_worker; tag && w && best != DTSS_WORKER_ONLINE; w = w->next)
		if ((!best || w->status < best) && worker_has_tag(w, tag->number))
			best = w->status;
	return best;
}

int worker_tagged(const struct dtss_sched *s, const char *name, const char *tag)
{
	const struct worker *w = worker_find(s, name);

	return w && text_listed(w->shape.tags, w->shape.tag_count, tag);
}
