/* SPDX-License-Identifier: MIT */
#include "core/persist/snapshot.h"
#include "core/dispatch/fair.h"
#include "core/worker/health.h"

/* The pieces of a snapshot, one a call; snapshot.h says what they are. */
int snapshot_room(struct dtss_sched *s, size_t size)
{
	return sched_grow(s, (void **)&s->scratch, &s->scratch_cap, size, 1);
}

int snapshot_give(struct dtss_sched *s, size_t len, const void **ret_piece, size_t *ret_len)
{
	DTSS_ASSERT(len <= s->scratch_cap);
	wire_seal(s->scratch, len);
	*ret_piece = s->scratch;
	*ret_len = len;
	return 1;
}

int snapshot_begin(struct dtss_sched *s, struct wire_out *out, uint32_t section, size_t size)
{
	if (snapshot_room(s, WIRE_HEADER + 1 + size) != 0)
		return DTSS_E_NOMEM;
	wire_begin(out, s->scratch, s->scratch_cap, WIRE_STATE, 0);
	wire_put8(out, section);
	return 0;
}

int snapshot_end(struct dtss_sched *s, struct wire_out *out, const void **ret_piece, size_t *ret_len)
{
	return snapshot_give(s, wire_finish(out), ret_piece, ret_len);
}

static int snapshot_meta(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	if (snapshot_room(s, RECORD_SMALL_MAX) != 0)
		return DTSS_E_NOMEM;
	c->phase = PHASE_ABSENCE;
	return snapshot_give(s, encode_meta(s, s->scratch, s->scratch_cap), ret_piece, ret_len);
}

static int snapshot_absence(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	int told = absence_told(&s->absence);

	if (told && snapshot_room(s, RECORD_SMALL_MAX) != 0)
		return DTSS_E_NOMEM;
	c->phase = PHASE_WORKERS;
	if (!told)
		return 0;
	return snapshot_give(s, encode_absence(s, s->scratch, s->scratch_cap), ret_piece, ret_len);
}

/* S62: slots break ties between workers, and a standby keeps the gap that a dropped worker has left. */
static int snapshot_slot(struct dtss_sched *s, struct dtss_snapshot *c, const struct worker *w, const void **ret_piece,
			 size_t *ret_len)
{
	struct wire_out out;

	if (snapshot_begin(s, &out, SNAPSHOT_SLOT, w->name->len + 16) != 0)
		return DTSS_E_NOMEM;
	wire_put_string(&out, w->name->text);
	wire_put32(&out, w->entry.slot);
	wire_put_news(&out, WIRE_NEWS_KIND);
	c->sub = 0;
	c->at++;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

static int snapshot_worker(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct worker *w = NULL;

	DTSS_ASSERT(c->phase == PHASE_WORKERS);
	while (c->at < pool_slots(s->pool) && !(w = (struct worker *)pool_at(s->pool, (uint32_t)c->at)))
		c->at++;
	if (!w) {
		c->phase = PHASE_TASKS;
		c->at = 0;
		return 0;
	}
	if (c->sub)
		return snapshot_slot(s, c, w, ret_piece, ret_len);
	if (snapshot_room(s, worker_record_bound(w)) != 0)
		return DTSS_E_NOMEM;
	c->sub = !s->epoch && pool_slots(s->pool) != s->worker_count;
	c->at += !c->sub;
	return snapshot_give(s, encode_worker(w, s->scratch, s->scratch_cap), ret_piece, ret_len);
}

/* What was loaded may be incomplete; then there is less of it here too. */
static int snapshot_task_record(struct dtss_sched *s, struct dtss_snapshot *c, const struct task *t,
				const void **ret_piece, size_t *ret_len)
{
	uint32_t sub = c->sub;

	DTSS_ASSERT(sub <= t->attempt_count + 1u);
	if (snapshot_room(s, RECORD_SMALL_MAX) != 0)
		return DTSS_E_NOMEM;
	c->sub++;
	if (sub == 0 && t->record) {
		*ret_piece = t->record;
		*ret_len = t->record_len;
		return 1;
	}
	if (sub == 0 || (sub <= t->attempt_count && !t->tries->at[sub - 1].worker_name))
		return 0;
	if (sub <= t->attempt_count)
		return snapshot_give(s, encode_attempt(t, sub - 1, s->scratch, s->scratch_cap), ret_piece, ret_len);
	c->at = t->ready.id;
	c->sub = 0;
	return t->state == DTSS_TASK_NEW ?
		       0 :
		       snapshot_give(s, encode_task(t, s->scratch, s->scratch_cap), ret_piece, ret_len);
}

static int snapshot_task(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct task *t = ids_next(&s->tasks, c->at);

	if (t)
		return snapshot_task_record(s, c, t, ret_piece, ret_len);
	c->phase = PHASE_KEYS;
	c->next = s->key_head;
	return 0;
}

static int snapshot_engine(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	struct wire_out out;

	DTSS_ASSERT(s->epoch > 0);
	if (snapshot_begin(s, &out, SNAPSHOT_ENGINE, 96) != 0)
		return DTSS_E_NOMEM;
	wire_put32(&out, s->stamp);
	wire_put64(&out, s->wall_offset);
	wire_put64(&out, s->stats.fenced);
	wire_put64(&out, s->stats.placements);
	wire_put64(&out, s->wheel.tick);
	wire_put64(&out, s->wheel.held_ns);
	wire_put_news(&out, (s->away_until_ns ? SNAPSHOT_ENGINE_AWAY : 0) | (s->leaving ? SNAPSHOT_ENGINE_LEAVES : 0));
	if (s->away_until_ns)
		wire_put64(&out, s->away_until_ns);
	if (s->leaving)
		wire_put64(&out, s->left_ns);
	c->phase = PHASE_BUCKETS;
	c->sub = 0;
	c->at = pool_slots(s->pool);
	return snapshot_end(s, &out, ret_piece, ret_len);
}

static void snapshot_put_worker(struct wire_out *out, const struct worker *w)
{
	const uint32_t health = w->health.since || w->health.strikes || w->health.pauses ? SNAPSHOT_WORKER_HEALTH : 0;
	const struct prefetch *p = &w->prefetch;
	const uint32_t lag = p->lag_us || p->task_us || p->timed_fence ? SNAPSHOT_WORKER_LAG : 0;
	const struct task *t;
	int i;

	wire_put_string(out, w->name->text);
	wire_put32(out, w->entry.slot);
	wire_put32(out, w->entry.stamp);
	wire_put8(out, w->status);
	wire_put8(out, w->stopping);
	wire_put64(out, w->heartbeat);
	wire_put64(out, w->fence_seen);
	wire_put64(out, w->deaf_task);
	wire_put64(out, w->deaf_fence);
	wire_put64(out, w->event_seq);
	wire_put64(out, w->last_seen_ns);
	wire_put64(out, (uint64_t)w->last_seen_wall_ns);
	wire_put64(out, (uint64_t)w->skew_ns);
	wire_put32(out, w->listing);
	wire_put32(out, w->foreign);
	wire_put32(out, w->old_total);
	wire_put32(out, w->most_tasks);
	wire_put64(out, w->young_from);
	for (i = 0; i < YOUNG_BUCKETS; i++)
		wire_put16(out, w->young[i]);
	wire_put32(out, w->leased);
	for (t = w->live; t; t = t->tries->next_live)
		wire_put64(out, t->ready.id);
	wire_put_news(out, (w->away ? SNAPSHOT_WORKER_AWAY : 0) | health | lag |
				   (w->health.failures ? SNAPSHOT_WORKER_FAILURES : 0) |
				   (w->prefetch.pace ? SNAPSHOT_WORKER_PACE : 0) |
				   (w->isolated ? SNAPSHOT_WORKER_ISOLATED : 0));
	if (health)
		health_snapshot_put(out, w);
	if (w->prefetch.pace) {
		wire_put32(out, w->prefetch.pace);
		wire_put64(out, w->prefetch.period);
	}
	if (w->health.failures)
		health_failures_put(out, w);
	if (w->isolated)
		wire_put64(out, w->isolated->ready.id);
	if (lag) {
		wire_put32(out, p->lag_us);
		wire_put32(out, p->task_us);
		wire_put64(out, p->timed_fence);
		wire_put64(out, p->timed_ns);
	}
}

static int snapshot_worker_state(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct worker *w = NULL;
	struct wire_out out;

	DTSS_ASSERT(s->epoch > 0);
	while (c->at > 0 && !(w = (struct worker *)pool_at(s->pool, (uint32_t)c->at - 1)))
		c->at--;
	if (!w) {
		c->phase = PHASE_TASK_STATES;
		return 0;
	}
	if (snapshot_begin(s, &out, SNAPSHOT_WORKER,
			   w->name->len + 236 + HEALTH_SNAPSHOT_BYTES + (size_t)w->leased * 8) != 0)
		return DTSS_E_NOMEM;
	snapshot_put_worker(&out, w);
	c->at--;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

/* Loading gives an unsuccessful index to its array, which may have released it already, for example while it stops. */
static int snapshot_is_unkept(const struct task *t)
{
	return dtss_task_state_terminal(t->state) && t->kin && !t->kin->keeper && !array_own(t);
}

static int snapshot_task_state(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct task *t = ids_next(&s->tasks, c->at);
	const struct attempt *a;
	const struct tries *r;
	uint32_t news;
	struct wire_out out;

	if (!t) {
		c->phase = PHASE_CHILDREN;
		c->at = 0;
		return 0;
	}
	DTSS_ASSERT(!t->done && !t->marks);
	if (snapshot_begin(s, &out, SNAPSHOT_TASK, 113 + FAIR_SNAPSHOT_BYTES) != 0)
		return DTSS_E_NOMEM;
	a = task_live(t);
	r = task_tries(t);
	wire_put64(&out, t->ready.id);
	wire_put64(&out, r->renewed_ns);
	wire_put64(&out, r->phase_ns);
	wire_put64(&out, r->due_ns);
	wire_put64(&out, t->deadline_ns);
	wire_put64(&out, t->timer.due_ns);
	wire_put32(&out, r->listed);
	wire_put32(&out, t->dep_count);
	wire_put8(&out, (a && a->sent ? SNAPSHOT_SENT : 0) | (a && a->rejected ? SNAPSHOT_REJECTED : 0) |
				(a ? a->notes << SNAPSHOT_NOTES_SHIFT : 0) |
				(task_kin(t)->links.follows && !task_kin(t)->waits ? SNAPSHOT_FOLLOWED : 0));
	news = (t->tries && r->wall_offset != s->wall_offset ? SNAPSHOT_TASK_WALL : 0) |
	       (fair_snapshot_needed(s, t) ? SNAPSHOT_TASK_FAIR : 0) | (r->avoid_ns ? SNAPSHOT_TASK_AVOID : 0) |
	       (t->ready.came_back ? SNAPSHOT_TASK_BACK : 0) | (snapshot_is_unkept(t) ? SNAPSHOT_TASK_UNKEPT : 0) |
	       (r->stop_ns ? SNAPSHOT_TASK_STOP : 0);
	wire_put_news(&out, news);
	if (news & SNAPSHOT_TASK_WALL)
		wire_put64(&out, r->wall_offset);
	if (news & SNAPSHOT_TASK_STOP)
		wire_put64(&out, r->stop_ns);
	if (news & SNAPSHOT_TASK_BACK) {
		wire_put64(&out, r->back_after);
		wire_put64(&out, r->back_turn);
	}
	if (news & SNAPSHOT_TASK_FAIR)
		fair_snapshot_put(&out, s, t);
	if (news & SNAPSHOT_TASK_AVOID) {
		wire_put64(&out, r->avoid_ns);
		wire_put8(&out, r->avoiders != NULL);
	}
	c->at = t->ready.id;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

static int snapshot_lists(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	uint32_t resolving = 0, parked = 0, improved = 0, starting = 0;
	const struct kin *k;
	const struct task *t;
	const struct requirement *n;
	const struct worker *w;
	struct wire_out out;

	DTSS_ASSERT(s->epoch > 0);
	for (t = s->resolving_head; t; t = task_next(t))
		resolving++;
	for (n = s->parked; n; n = n->next_parked)
		parked++;
	for (w = s->improved; w; w = w->next_improved)
		improved++;
	for (k = s->starting; k; k = k->next_starting)
		starting++;
	if (snapshot_begin(s, &out, SNAPSHOT_LISTS, 20 + ((size_t)resolving + parked + improved + starting) * 8) != 0)
		return DTSS_E_NOMEM;
	wire_put32(&out, resolving);
	wire_put32(&out, parked);
	wire_put32(&out, improved);
	for (t = s->resolving_head; t; t = task_next(t))
		wire_put64(&out, t->ready.id);
	for (n = s->parked; n; n = n->next_parked)
		wire_put64(&out, dispatch_head(s, n)->ready.id);
	for (w = s->improved; w; w = w->next_improved)
		wire_put64(&out, w->entry.slot);
	snapshot_put_starting(&out, s, starting);
	c->phase = PHASE_TIMERS;
	c->at = 0;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

/* What a timer is found by: the task's id, the worker's slot. */
static uint64_t snapshot_timer_id(const struct dtss_sched *s, const struct timer *t)
{
	const char *at = (const char *)t;

	switch (t->owner) {
	case TIMER_TASK:
		return ((const struct task *)(const void *)(at - offsetof(struct task, timer)))->ready.id;
	case TIMER_WORKER:
		return ((const struct worker *)(const void *)(at - offsetof(struct worker, timer)))->entry.slot;
	case TIMER_YOUNG:
		return ((const struct worker *)(const void *)(at - offsetof(struct worker, young_timer)))->entry.slot;
	default:
		DTSS_ASSERT(t == &s->key_timer);
		return 0;
	}
}

static int snapshot_timers(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct timer *t = NULL, *each;
	struct wire_out out;
	uint32_t count = 0;

	DTSS_ASSERT(s->epoch > 0);
	while (c->at < WHEEL_LISTS && !(t = wheel_list(&s->wheel, (unsigned)c->at)))
		c->at++;
	if (!t) {
		c->phase = PHASE_END;
		return 0;
	}
	for (each = t; each; each = each->next)
		count++;
	if (snapshot_begin(s, &out, SNAPSHOT_TIMERS, 6 + (size_t)count * SNAPSHOT_TIMER_BYTES) != 0)
		return DTSS_E_NOMEM;
	wire_put16(&out, (uint32_t)c->at);
	wire_put32(&out, count);
	for (each = t; each; each = each->next) {
		wire_put8(&out, each->owner);
		wire_put64(&out, snapshot_timer_id(s, each));
		wire_put64(&out, each->due_ns);
	}
	c->at++;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

static int snapshot_last(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	struct wire_out out;

	DTSS_ASSERT(s->epoch > 0);
	if (snapshot_begin(s, &out, SNAPSHOT_END, 16) != 0)
		return DTSS_E_NOMEM;
	wire_put64(&out, s->epoch);
	wire_put8(&out, s->due_at_once != 0);
	c->phase = PHASE_OVER;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

int dtss_sched_snapshot(struct dtss_sched *s, struct dtss_snapshot *snapshot, const void **ret_piece, size_t *ret_len)
{
	static int (*const phases[PHASE_OVER])(struct dtss_sched *, struct dtss_snapshot *, const void **, size_t *) = {
		[PHASE_META] = snapshot_meta,
		[PHASE_ABSENCE] = snapshot_absence,
		[PHASE_WORKERS] = snapshot_worker,
		[PHASE_TASKS] = snapshot_task,
		[PHASE_KEYS] = snapshot_key,
		[PHASE_ONCES] = snapshot_once,
		[PHASE_VALUES] = snapshot_value,
		[PHASE_ENGINE] = snapshot_engine,
		[PHASE_BUCKETS] = limits_snapshot,
		[PHASE_WORKER_STATES] = snapshot_worker_state,
		[PHASE_TASK_STATES] = snapshot_task_state,
		[PHASE_CHILDREN] = snapshot_children,
		[PHASE_LISTS] = snapshot_lists,
		[PHASE_TIMERS] = snapshot_timers,
		[PHASE_END] = snapshot_last,
	};
	int rc = 0;

	DTSS_ASSERT(snapshot->size >= sizeof *snapshot);
	DTSS_ASSERT(snapshot->phase <= PHASE_OVER);
	if (!snapshot_quiet(s))
		return DTSS_E_STATE;
	while (rc == 0 && snapshot->phase < PHASE_OVER)
		rc = phases[snapshot->phase](s, snapshot, ret_piece, ret_len);
	return rc;
}
