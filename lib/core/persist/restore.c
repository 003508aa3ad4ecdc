/* SPDX-License-Identifier: MIT */
#include "core/persist/snapshot.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/fair.h"
#include "core/owner/owner.h"
#include "core/worker/health.h"
#include "core/task/streams.h"

/*
 * An engine from the pieces of a snapshot. Until the last piece it does not lead, so no verb sees it half made. What
 * does not belong together is refused; that bytes are as they were written, their sums say.
 */
#define RESTORE_TICK_MAX (UINT64_C(1) << 42)  /* 146 years: times beyond it would wrap with what is added to them */
#define RESTORE_SLOTS_MAX (UINT32_C(1) << 24) /* more workers than anybody has; the pool has room for all below */

static uint64_t restore_time(uint64_t *latest_ns, uint64_t ns)
{
	if (*latest_ns < ns)
		*latest_ns = ns;
	return ns;
}

struct task *restore_find(const struct dtss_sched *s, uint64_t id)
{
	struct task *t = task_any(s, id);

	return t && t->flags & LOADED_JOINED ? t : NULL;
}

static int restore_join(struct dtss_sched *s, struct task *t)
{
	struct dtss_task_spec *spec = NULL;
	int error = lead_whole(s, t) ? owner_join(s, t) : DTSS_E_CORRUPT;

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(s->restoring);
	staged_key_join(t);
	if (!error)
		error = streams_join(s, t);
	if (!error && t->flags & LOADED_MORE)
		error = lead_key(s, t, &spec);
	if (!error && spec && !t->attempt_count && (t->state == DTSS_TASK_BLOCKED || t->state == DTSS_TASK_HELD))
		signal_await(s, t, spec);
	if (!error && spec)
		error = array_lead(s, spec, t);
	if (!error && spec)
		error = group_join(s, t, spec);
	if (!error && spec)
		stopping_join(s, t, spec);
	if (!error && spec)
		error = limit_join(s, spec, t);
	dtss_spec_free(spec, &s->mem);
	if (error || !lead_sound(s, t))
		return error ? error : DTSS_E_CORRUPT;
	t->flags |= LOADED_JOINED;
	return 0;
}

static int restore_engine(struct dtss_sched *s, struct wire_in *in)
{
	struct value *value = s->value_first;
	struct task *t;
	uint64_t at = 0;
	uint32_t news;
	int error = lead_counted(&s->meta) ? groups_lead(s) : DTSS_E_CORRUPT;

	DTSS_ASSERT(s->epoch == 0 && !s->restoring);
	DTSS_ASSERT(s->worker_count == s->workers.count);
	s->restoring = 1;
	for (int more = !error; more; more = error == 1) /* The buckets get their times later. */
		error = limits_load_next(s, (struct dtss_time){ 0, 0 }, &value);
	if (!error)
		error = staged_keys_merge(s);
	wheel_init(&s->wheel, 0);
	s->key_timer.owner = TIMER_KEY;
	s->stamp = wire_get32(in);
	s->wall_offset = wire_get64(in);
	s->stats.fenced = wire_get64(in);
	s->stats.placements = wire_get64(in);
	s->wheel.tick = wire_get64(in);
	s->wheel.held_ns = wire_get64(in);
	news = wire_get_news(in, SNAPSHOT_ENGINE_AWAY | SNAPSHOT_ENGINE_LEAVES);
	if (news & SNAPSHOT_ENGINE_AWAY)
		s->away_until_ns = wire_get64(in);
	if (news & SNAPSHOT_ENGINE_LEAVES)
		s->left_ns = wire_get64(in);
	s->leaving = (news & SNAPSHOT_ENGINE_LEAVES) != 0;
	if (s->wheel.tick >= RESTORE_TICK_MAX)
		return DTSS_E_CORRUPT;
	restore_time(&s->restored_ns, s->wheel.tick << WHEEL_TICK_BITS);
	while (!error && (t = ids_walk(&s->tasks, &at)) != NULL)
		error = restore_join(s, t);
	return error;
}

/* From the last to the first, because each goes in front. */
static int restore_live(struct dtss_sched *s, struct worker *w, const uint8_t *ids, size_t count)
{
	while (count-- > 0) {
		struct wire_in in = wire_part(ids + count * 8, 8);
		struct task *t = restore_find(s, wire_get64(&in));
		struct attempt *a = t ? task_live(t) : NULL;

		if (!a || a->worker || a->worker_name != w->name || lead_link(s, t, w) != 0)
			return DTSS_E_CORRUPT;
	}
	return 0;
}

static void restore_worker_fields(struct dtss_sched *s, struct worker *w, struct wire_in *in)
{
	uint64_t deaf_task;
	int i;

	DTSS_ASSERT(s->stats.workers[w->status] > 0);
	DTSS_ASSERT(s->epoch == 0);
	w->entry.stamp = wire_get32(in);
	s->stats.workers[w->status]--;
	w->status = (uint8_t)wire_in_range(in, wire_get8(in), DTSS_WORKER_ONLINE, DTSS_WORKER_STATUSES - 1);
	w->status = in->failed ? DTSS_WORKER_OFFLINE : w->status;
	s->stats.workers[w->status]++;
	w->stopping = (uint8_t)wire_in_range(in, wire_get8(in), 0, 1);
	w->heartbeat = wire_get64(in);
	w->fence_seen = wire_get64(in);
	deaf_task = wire_get64(in);
	worker_deafen(w, deaf_task, wire_get64(in));
	w->event_seq = wire_get64(in);
	w->last_seen_ns = restore_time(&s->restored_ns, wire_get64(in));
	w->last_seen_wall_ns = (int64_t)wire_get64(in);
	w->skew_ns = (int64_t)wire_get64(in);
	w->listing = wire_get32(in);
	w->foreign = wire_get32(in);
	w->old_total = wire_get32(in);
	w->most_tasks = wire_get32(in);
	w->young_from = wire_get64(in);
	restore_time(&s->restored_ns, young_from_ns(s, w));
	w->young_total = 0;
	for (i = 0; i < YOUNG_BUCKETS; i++) {
		w->young[i] = (uint16_t)wire_get16(in);
		w->young_total += w->young[i];
	}
	DTSS_ASSERT(w->young_total <= UINT16_MAX * YOUNG_BUCKETS);
}

/* Moves the named worker to its slot. */
static int restore_slot(struct dtss_sched *s, struct wire_in *in, struct worker **ret_worker)
{
	const char *name = wire_get_string(in, DTSS_NAME_LEN_MAX);
	uint32_t slots = s->cfg.workers_max < RESTORE_SLOTS_MAX ? s->cfg.workers_max : RESTORE_SLOTS_MAX;
	uint32_t slot = wire_in_range(in, wire_get32(in), 0, slots - 1);

	*ret_worker = name ? worker_find(s, name) : NULL;
	return *ret_worker && !in->failed ? pool_move(s->pool, &(*ret_worker)->entry, slot) : DTSS_E_CORRUPT;
}

static int restore_worker(struct dtss_sched *s, struct wire_in *in)
{
	struct worker *w;
	const uint8_t *ids;
	size_t count;
	uint32_t news;
	int error = restore_slot(s, in, &w);

	if (error)
		return error;
	restore_worker_fields(s, w, in);
	count = wire_get_count(in, UINT32_MAX, 8);
	ids = wire_get_bytes(in, count * 8);
	news = wire_get_news(in, SNAPSHOT_WORKER_AWAY | SNAPSHOT_WORKER_HEALTH | SNAPSHOT_WORKER_PACE |
					 SNAPSHOT_WORKER_ISOLATED | SNAPSHOT_WORKER_FAILURES | SNAPSHOT_WORKER_LAG);
	if (news & SNAPSHOT_WORKER_HEALTH)
		health_snapshot_get(in, s, w);
	if (news & SNAPSHOT_WORKER_PACE) {
		w->prefetch.pace = wire_get32(in);
		w->prefetch.period = wire_get64(in);
	}
	if (news & SNAPSHOT_WORKER_FAILURES)
		health_failures_get(in, w);
	error = in->failed ? DTSS_E_CORRUPT : absence_restore(s, w, count, (news & SNAPSHOT_WORKER_AWAY) != 0);
	if (!error)
		error = restore_live(s, w, ids, count);
	w->isolated = news & SNAPSHOT_WORKER_ISOLATED ? restore_find(s, wire_get64(in)) : NULL;
	if (w->isolated && w->isolated->tries && w->isolated != w->live)
		w->isolated->tries->empties = 1;
	if (news & SNAPSHOT_WORKER_LAG) {
		w->prefetch.lag_us = wire_get32(in);
		w->prefetch.task_us = wire_get32(in);
		w->prefetch.timed_fence = wire_get64(in);
		w->prefetch.timed_ns = restore_time(&s->restored_ns, wire_get64(in));
	}
	worker_refresh(s, w);
	return error;
}

static int restore_comeback(struct task *t, struct wire_in *in)
{
	if (t->state != DTSS_TASK_READY || !t->attempt_count)
		return DTSS_E_CORRUPT;
	t->ready.came_back = 1;
	t->tries->back_after = wire_get64(in);
	t->tries->back_turn = wire_get64(in);
	return 0;
}

static int restore_task(struct dtss_sched *s, struct wire_in *in)
{
	struct task *t = restore_find(s, wire_get64(in));
	struct tries none = { 0 }, *r = t && t->tries ? t->tries : &none;
	struct attempt *a;
	uint32_t flags, deps, news;

	if (!t || t->flags & LOADED_RESTORED)
		return DTSS_E_CORRUPT;
	t->flags |= LOADED_RESTORED;
	r->renewed_ns = restore_time(&s->restored_ns, wire_get64(in));
	r->phase_ns = restore_time(&s->restored_ns, wire_get64(in));
	r->due_ns = wire_get64(in);
	t->deadline_ns = wire_get64(in);
	t->timer.due_ns = wire_get64(in);
	r->listed = wire_get32(in);
	deps = wire_get32(in);
	flags = wire_get8(in);
	r->wall_offset = s->wall_offset;
	news = wire_get_news(in, SNAPSHOT_TASK_WALL | SNAPSHOT_TASK_FAIR | SNAPSHOT_TASK_AVOID | SNAPSHOT_TASK_BACK |
					 SNAPSHOT_TASK_UNKEPT | SNAPSHOT_TASK_STOP);
	if (news & SNAPSHOT_TASK_UNKEPT)
		array_unkeep(t);
	if (news & SNAPSHOT_TASK_WALL)
		r->wall_offset = wire_get64(in);
	if (news & SNAPSHOT_TASK_STOP)
		r->stop_ns = wire_get64(in);
	if (news & SNAPSHOT_TASK_BACK && restore_comeback(t, in) != 0)
		return DTSS_E_CORRUPT;
	if (none.renewed_ns | none.phase_ns | none.due_ns | none.listed)
		return DTSS_E_CORRUPT; /* it was never tried */
	a = task_live(t);
	if (a) {
		a->sent = (flags & SNAPSHOT_SENT) != 0;
		a->rejected = (flags & SNAPSHOT_REJECTED) != 0;
		a->notes = (uint8_t)(flags >> SNAPSHOT_NOTES_SHIFT);
	}
	if (task_kin(t)->links.follows && !(flags & SNAPSHOT_FOLLOWED))
		kin_follow(s, t->kin);
	task_enter(s, t, s->restored_ns);
	if (news & SNAPSHOT_TASK_FAIR && fair_snapshot_get(in, s, t) != 0)
		return DTSS_E_CORRUPT;
	if (news & SNAPSHOT_TASK_AVOID) {
		const uint64_t avoid_ns = wire_get64(in), wall_offset = r->wall_offset;

		if (!avoid_ns || (!t->attempt_count && avoid_ns != DTSS_NEVER) || t->state != DTSS_TASK_READY)
			return DTSS_E_CORRUPT;
		if (attempt_reserve(s, t, 1) != 0)
			return DTSS_E_NOMEM;
		t->tries->avoid_ns = avoid_ns;
		t->tries->wall_offset = wall_offset;
		s->avoiding++;
		if (wire_in_range(in, wire_get8(in), 0, 1) && avoid_divert(s, t) != 0)
			return DTSS_E_NOMEM;
	}
	return restore_deps(s, t, deps);
}

static int restore_resolving(struct dtss_sched *s, struct wire_in *in, size_t count)
{
	for (; count > 0; count--) {
		struct task *t = restore_find(s, wire_get64(in));

		if (!t || !dtss_task_state_terminal(t->state))
			return DTSS_E_CORRUPT;
		depend_enqueue(s, t);
	}
	return 0;
}

static int restore_parked(struct dtss_sched *s, const uint8_t *ids, size_t count)
{
	while (count-- > 0) {
		struct wire_in in = wire_part(ids + count * 8, 8);
		struct task *t = restore_find(s, wire_get64(&in));

		if (t && t->lane->requirement->parked)
			continue; /* Requirements that were split for a worker that is gone are one again. */
		if (!t || !t->lane->requirement->heap_at)
			return DTSS_E_CORRUPT;
		if (!s->fair.reserved) /* A task that was diverted is back, and its priority may let it use a reserved worker. */
			dispatch_park(s, t->lane->requirement);
	}
	return 0;
}

static int restore_improved(struct dtss_sched *s, const uint8_t *slots, size_t count)
{
	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(count == 0 || slots != NULL);
	for (; s->improved; s->improved = s->improved->next_improved)
		s->improved->improved = 0; /* Restoring a worker may have listed it. */
	while (count-- > 0) {
		struct wire_in in = wire_part(slots + count * 8, 8);
		uint64_t slot = wire_get64(&in);
		struct worker *w = slot < UINT32_MAX ? (struct worker *)pool_at(s->pool, (uint32_t)slot) : NULL;

		if (!w || w->improved)
			return DTSS_E_CORRUPT;
		w->improved = 1;
		w->next_improved = s->improved;
		s->improved = w;
	}
	return 0;
}

static int restore_lists(struct dtss_sched *s, struct wire_in *in)
{
	size_t resolving = wire_get_count(in, UINT32_MAX, 8);
	size_t parked = wire_get_count(in, UINT32_MAX, 8);
	size_t improved = wire_get_count(in, UINT32_MAX, 8);
	const uint8_t *ids;
	int error = in->failed ? DTSS_E_CORRUPT : restore_resolving(s, in, resolving);

	ids = wire_get_bytes(in, parked * 8);
	if (!error && ids)
		error = restore_parked(s, ids, parked);
	ids = wire_get_bytes(in, improved * 8);
	if (!error && ids)
		error = restore_improved(s, ids, improved);
	return error ? error : restore_starting(s, in);
}

static struct timer *restore_timer(struct dtss_sched *s, uint32_t owner, uint64_t id)
{
	struct worker *w = NULL;
	struct task *t;

	switch (owner) {
	case TIMER_TASK:
		t = restore_find(s, id);
		return t ? &t->timer : NULL;
	case TIMER_WORKER:
	case TIMER_YOUNG:
		w = id < UINT32_MAX ? (struct worker *)pool_at(s->pool, (uint32_t)id) : NULL;
		if (!w)
			return NULL;
		return owner == TIMER_WORKER ? &w->timer : &w->young_timer;
	default:
		return owner == TIMER_KEY ? &s->key_timer : NULL;
	}
}

static int restore_timers(struct dtss_sched *s, struct wire_in *in)
{
	uint32_t list = wire_in_range(in, wire_get16(in), 0, WHEEL_LISTS - 1);
	size_t count = wire_get_count(in, UINT32_MAX, SNAPSHOT_TIMER_BYTES);
	const uint8_t *at = wire_get_bytes(in, count * SNAPSHOT_TIMER_BYTES);

	if (in->failed)
		return DTSS_E_CORRUPT;
	while (count-- > 0) {
		struct wire_in one = wire_part(at + count * SNAPSHOT_TIMER_BYTES, SNAPSHOT_TIMER_BYTES);
		uint32_t owner = wire_get8(&one);
		struct timer *t = restore_timer(s, owner, wire_get64(&one));
		uint64_t due = wire_get64(&one);

		if (!t || t->link || due == DTSS_NEVER || !wheel_put_back(&s->wheel, list, t, due))
			return DTSS_E_CORRUPT;
		if (list == WHEEL_LISTS - 1)
			restore_time(&s->restored_ns, due);
	}
	return 0;
}

/* No group was ending when the snapshot was taken, but one seems to while only its final tasks have joined it. */
static void restore_no_ending(struct dtss_sched *s)
{
	while (s->ending) {
		struct group *g = s->ending;

		s->ending = g->next;
		g->next = NULL;
		g->ending = 0;
	}
}

/* Is it whole? */
static int restore_last(struct dtss_sched *s, struct wire_in *in)
{
	uint64_t epoch = wire_get64(in);
	uint32_t due_at_once = wire_get8(in);

	DTSS_ASSERT(s->epoch == 0);
	if (!epoch || wire_close(in) != 0)
		return DTSS_E_CORRUPT;
	restore_no_ending(s);
	s->due_at_once = due_at_once != 0 || s->fair.reserved != NULL; /* See restore_parked(). */
	s->answer_seq = DTSS_NEVER;
	s->epoch = epoch;
	if (!restored_sound(s)) {
		s->epoch = 0;
		return DTSS_E_CORRUPT;
	}
	DTSS_ASSERT(snapshot_quiet(s));
	return 0;
}

static int restore_section(struct dtss_sched *s, struct wire_in *in)
{
	uint32_t section = wire_get8(in);
	struct worker *w;

	if ((section == SNAPSHOT_KEY || section == SNAPSHOT_ONCE || section == SNAPSHOT_SLOT ||
	     section == SNAPSHOT_ENGINE) == s->restoring)
		return DTSS_E_CORRUPT; /* those come before, all others behind */
	switch (section) {
	case SNAPSHOT_KEY:
		return restore_key(s, in);
	case SNAPSHOT_ONCE:
		return restore_once(s, in);
	case SNAPSHOT_SLOT:
		return restore_slot(s, in, &w);
	case SNAPSHOT_ENGINE:
		return restore_engine(s, in);
	case SNAPSHOT_WORKER:
		return restore_worker(s, in);
	case SNAPSHOT_TASK:
		return restore_task(s, in);
	case SNAPSHOT_CHILDREN:
		return restore_children(s, in);
	case SNAPSHOT_LISTS:
		return restore_lists(s, in);
	case SNAPSHOT_TIMERS:
		return restore_timers(s, in);
	case SNAPSHOT_BUCKET:
		return limits_restore(s, in);
	case SNAPSHOT_END:
		return restore_last(s, in);
	default:
		return DTSS_E_CORRUPT;
	}
}

int dtss_sched_restore(struct dtss_sched *s, const void *piece, size_t len)
{
	uint32_t kind, flags;
	struct wire_in in;
	int error;

	if (s->epoch)
		return DTSS_E_STATE;
	error = wire_open(&in, piece, len, &kind, &flags);
	if (error)
		return error;
	if (kind != WIRE_STATE)
		return s->restoring ? DTSS_E_CORRUPT : dtss_sched_load(s, piece, len);
	error = restore_section(s, &in);
	return error ? error : wire_close(&in);
}
