/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "core/dispatch/comeback.h"
#include "core/dispatch/fair.h"
#include "core/engine.h"
#include "core/flow/flow.h"
#include "base/sort.h"
#include "core/owner/owner.h"
#include "core/dispatch/avoid.h"
#include "core/task/streams.h"
#include "core/mail/mailbox.h"

/*
 * From records to an engine that decides: joins what was loaded, starts every lease in full, and continues every wait
 * with what was left of it, never more than it was.
 */
#define LEAD_NUMBER_MAX ((uint64_t)1 << 62) /* no counter gets there; beyond it sums would wrap */
#define LEAD_SORT_STEPS 16                  /* take about as long as joining one task */

uint64_t lead_left(int64_t since_ns, uint64_t wait_ns, int64_t wall_ns)
{
	uint64_t gone = wall_ns > since_ns ? (uint64_t)wall_ns - (uint64_t)since_ns : 0;

	return gone < wait_ns ? wait_ns - gone : 0;
}

/* Could these numbers ever have been counted? A record may be whole, and still not be one of ours. */
int lead_counted(const struct dtss_meta_record *meta)
{
	return meta->next_task >= 1 && meta->next_task <= DTSS_TASK_ID_MAX + UINT64_C(1) &&
	       meta->fence < LEAD_NUMBER_MAX && meta->seq < LEAD_NUMBER_MAX && meta->next_worker >= 1 &&
	       meta->next_worker < LEAD_NUMBER_MAX;
}

int lead_key(struct dtss_sched *s, struct task *t, struct dtss_task_spec **ret_spec)
{
	const char *key;
	uint64_t hash;
	int error;

	*ret_spec = NULL;
	error = spec_decode(task_spec(t), t->spec_len, &s->mem, ret_spec);
	if (error)
		return error;
	key = (*ret_spec)->key;
	DTSS_ASSERT(t->queue != NULL && t->queue->refs > 0);
	if (!key || dtss_task_state_terminal(t->state) || t->key)
		return 0;
	if (key_of(s, *ret_spec))
		return DTSS_E_CORRUPT; /* two tasks with one key */
	error = submit_key_hash(s, *ret_spec, task_spec(t), t->spec_len, &hash);
	if (error)
		return error;
	t->key = key_new_of(s, t->queue, *ret_spec);
	if (!t->key)
		return DTSS_E_NOMEM;
	t->key->task = t;
	t->key->id = t->ready.id;
	t->key->spec_hash = task_kin(t)->links.key_hash ? task_kin(t)->links.key_hash : hash;
	map_insert(&s->keys, t->key->hash, t->key);
	DTSS_ASSERT(t->key->task == t);
	return 0;
}

/* A group may have ended, and who waits for it was not yet told. */
static int lead_blocked(const struct task *t)
{
	return t->flags & TASK_AFTER_GROUP || task_blocked(t) || flow_needs_driver(t);
}

/* A parent that is not loaded was all that this child wanted: it would not have left before that knew otherwise. One that is
 * loaded may have told it already, and then tells it the same once more. */
static int lead_deps(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec)
{
	struct task *predecessor;
	uint32_t linked = 0;
	size_t i, deps = 0;

	DTSS_ASSERT(s->epoch == 0 || t->deps == NULL);
	DTSS_ASSERT(t->waiting == 0 || t->deps != NULL);
	for (i = 0; i < spec->after_count; i++)
		if (spec->after[i].task.v >= t->ready.id)
			return DTSS_E_CORRUPT; /* S15: they were there before it */
	if (t->state == DTSS_TASK_BLOCKED && t->attempt_count)
		return DTSS_E_CORRUPT;
	if ((t->state != DTSS_TASK_BLOCKED && t->state != DTSS_TASK_HELD) || t->attempt_count || t->deps)
		return 0;
	for (i = 0; i < spec->after_count; i++)
		deps += spec_when(spec, i) != DTSS_AFTER_EACH && task_any(s, spec->after[i].task.v) != NULL;
	signal_await(s, t, spec);
	if (flow_needs_driver(t))
		pending_index(s, t);
	predecessor = stopping_predecessor(s, t, 1);
	deps += (size_t)(spec->singleton != 0) + (predecessor != NULL);
	if (!deps)
		return t->state == DTSS_TASK_BLOCKED && !lead_blocked(t) ? DTSS_E_CORRUPT : 0;
	t->deps = sched_alloc(s, deps * sizeof *t->deps);
	if (!t->deps)
		return DTSS_E_NOMEM;
	memset(t->deps, 0, deps * sizeof *t->deps);
	t->dep_count = (uint16_t)deps;
	for (i = 0; i < spec->after_count; i++) {
		struct task *parent = spec_when(spec, i) != DTSS_AFTER_EACH ? task_any(s, spec->after[i].task.v) : NULL;

		if (parent && depend_prepare(s, parent, spec_when(spec, i)) != 0)
			return DTSS_E_NOMEM;
		if (parent)
			depend_link(t, &t->deps[linked++], parent, spec_when(spec, i));
	}
	if (predecessor)
		depend_link(t, &t->deps[linked++], predecessor, AFTER_STOPPED);
	DTSS_ASSERT(linked + (spec->singleton != 0) == t->dep_count && t->waiting == linked);
	if (spec->singleton)
		depend_single(t, single_before(s, t, t->ready.id, 1));
	return t->state == DTSS_TASK_BLOCKED && !lead_blocked(t) ? DTSS_E_CORRUPT : 0;
}

int lead_whole(const struct dtss_sched *s, const struct task *t)
{
	return t->ready.id < s->meta.next_task && (t->flags & LOADED_TASK) && (t->flags & LOADED_SPEC) &&
	       t->attempt_count == t->expected && t->state != DTSS_TASK_NEW;
}

/* Does its last attempt fit what it does? */
static int lead_fits(const struct task *t)
{
	const struct attempt *a = task_live(t);

	if (task_waits(t->state) || array_own(t))
		return !a;
	if (dtss_task_state_terminal(t->state))
		return !a || a->state == DTSS_ATTEMPT_STOPPING;
	return a && a->state == (t->state == DTSS_TASK_RUNNING ? DTSS_ATTEMPT_RUNNING : DTSS_ATTEMPT_LEASED);
}

/* Each attempt that has ended counts at most once; and what waits may still be tried. */
static int lead_tried(const struct task *t)
{
	return t->failed_count + t->lost_count + t->free_count + (uint32_t)(task_live(t) != NULL) <= t->attempt_count &&
	       (!task_waits(t->state) || t->attempt_count < DTSS_ATTEMPTS_MAX) &&
	       t->failed_count <= t->policy->retry.attempts_max && t->lost_count <= t->policy->retry.lost_max;
}

int lead_sound(const struct dtss_sched *s, const struct task *t)
{
	uint64_t fence = 0;
	uint32_t i;

	for (i = 0; i < t->attempt_count; i++) {
		if (!t->tries->at[i].worker_name || t->tries->at[i].fence <= fence ||
		    t->tries->at[i].fence > s->meta.fence ||
		    (i + 1 < t->attempt_count && t->tries->at[i].state != DTSS_ATTEMPT_ENDED))
			return 0;
		fence = t->tries->at[i].fence;
	}
	return lead_fits(t) && lead_tried(t);
}

int lead_link(struct dtss_sched *s, struct task *t, struct worker *w)
{
	const struct attempt *a = task_live(t);
	uint32_t i;

	DTSS_ASSERT(a != NULL && a->worker == NULL);
	DTSS_ASSERT(s->epoch == 0);
	if (w->number != a->worker_number || w->incarnation < a->incarnation)
		return DTSS_E_CORRUPT;
	for (i = 0; i < w->shape.resource_count; i++)
		if (w->shape.taken[i] > DTSS_RESOURCE_AMOUNT_MAX)
			return DTSS_E_CORRUPT; /* nobody ever had that much, and sums do not wrap */
	attempt_link(s, t, w);
	return 0;
}

/* Its live attempt comes to its worker. */
static int lead_attach(struct dtss_sched *s, struct task *t)
{
	const struct attempt *a = task_live(t);
	struct worker *w;

	if (!a)
		return 0;
	w = worker_find(s, a->worker_name->text);
	return w ? lead_link(s, t, w) : DTSS_E_CORRUPT;
}

/* What has a group, parents, a signal or a deadline; and what says that it waits for a parent. */
static int lead_more(struct dtss_sched *s, struct task *t, struct dtss_time now)
{
	struct dtss_task_spec *spec;
	int error = lead_key(s, t, &spec);

	if (!error)
		error = group_join(s, t, spec);
	if (!error)
		error = lead_deps(s, t, spec);
	if (!error)
		error = array_lead(s, spec, t);
	if (!error)
		stopping_join(s, t, spec);
	if (!error)
		error = limit_join(s, spec, t);
	if (spec && spec->start_deadline_ms)
		t->deadline_ns =
			now.mono_ns + lead_left(t->created_ns, spec->start_deadline_ms * NS_PER_MS, now.wall_ns);
	dtss_spec_free(spec, &s->mem);
	return error;
}

/* Is all there that it needs? Leases begin only when that is so of every task: a lead that is tried again must not begin
 * them earlier. */
static int lead_join(struct dtss_sched *s, struct task *t, struct dtss_time now)
{
	int error = 0;

	if (!(t->flags & LOADED_TASK))
		return sched_problem(s, DTSS_E_CORRUPT, "records",
				     "a live TASK record for each SPEC and ATTEMPT; drop those of a task that is done",
				     0);
	if (!lead_whole(s, t))
		return DTSS_E_CORRUPT;
	if (owner_join(s, t) != 0 || streams_join(s, t) != 0)
		return DTSS_E_NOMEM;
	staged_key_join(t);
	if ((t->flags & LOADED_MORE) || t->state == DTSS_TASK_BLOCKED ||
	    (t->state == DTSS_TASK_HELD && task_kin(t)->retry_of))
		error = lead_more(s, t, now);
	if (!error && !lead_sound(s, t))
		error = DTSS_E_CORRUPT;
	return error ? error : lead_attach(s, t);
}

/* A lead that failed leaves nothing that points from one object to another: the standby goes on, and they may go. */
static void lead_part(struct dtss_sched *s, struct task *t)
{
	struct attempt *a = task_live(t);

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(t->key == NULL || t->key->task == t);
	if (a && a->worker) {
		attempt_unlink(s, t, a->worker);
		a->worker = NULL;
	}
	if (t->limits)
		limit_release(s, t);
	if (t->key && !t->key->staged) {
		map_remove(&s->keys, t->key->hash, t->key);
		key_free(s, t->key);
		t->key = NULL;
	}
	sched_free(s, t->deps, t->dep_count * sizeof *t->deps);
	array_free(s, t);
	t->deps = NULL;
	depend_forget(t);
	t->dep_count = t->waiting = 0;
	signal_forget(s, t);
	group_forget(s, t);
	t->group = NULL;
	if (t->kin)
		t->kin->stops_in = 0;
}

static void lead_attempt(struct task *t, struct dtss_time now)
{
	struct attempt *a = task_live(t);
	struct worker *w;

	DTSS_ASSERT(t->lane != NULL && t->policy != NULL);
	DTSS_ASSERT(a == NULL || a->fence > 0);
	if (!a)
		return;
	w = a->worker;
	a->sent = 1;
	t->tries->renewed_ns = now.mono_ns;
	t->tries->phase_ns = now.mono_ns;
	t->tries->report_ns = DTSS_NEVER;
	if (w->most_tasks < w->leased)
		w->most_tasks = w->leased; /* it shrank before */
	DTSS_ASSERT(t->tries->link_live != NULL && *t->tries->link_live == t);
}

static void lead_start_task(struct dtss_sched *s, struct task *t, struct dtss_time now)
{
	struct tries *r = t->tries;

	DTSS_ASSERT(t->queue != NULL && t->lane != NULL);
	DTSS_ASSERT(t->state != DTSS_TASK_NEW);
	if (r) {
		wall_lead(s, now, t);
		r->due_ns = r->due_wait_ns ? now.mono_ns + lead_left(r->due_since_ns, r->due_wait_ns, now.wall_ns) : 0;
		comeback_lead(s, now, t);
	}
	task_enter(s, t, now.mono_ns);
	if (t->state == DTSS_TASK_READY && starve_watched(s))
		starve_lead(s, now, t);
	if (r && t->state == DTSS_TASK_READY)
		avoid_begin(s, now, t);
	if (task_kin(t)->links.follows)
		kin_follow(s, t->kin);
	task_arm(s, now, t);
	DTSS_ASSERT((t->ready.queued != 0) == (t->state == DTSS_TASK_READY));
}

static void lead_start_workers(struct dtss_sched *s, struct dtss_time now)
{
	struct worker *w;

	DTSS_ASSERT(s->epoch > 0);
	DTSS_ASSERT(s->worker_count == s->workers.count);
	for (w = s->first_worker; w; w = w->next) {
		w->last_seen_ns = now.mono_ns;
		worker_refresh(s, w);
		worker_arm(s, w);
	}
}

/* By (finish time, id): the order in which they will be forgotten. */
static int key_before(const void *a, const void *b)
{
	const struct key *one = a, *other = b;

	return one->finished_ns != other->finished_ns ? one->finished_ns < other->finished_ns : one->id < other->id;
}

/* The phases follow in order. Each call does one unit of work, and returns 1 to be called again, 0 or an error. */
static int lead_prepare(struct dtss_sched *s, struct dtss_time now)
{
	DTSS_ASSERT(s->meta.seq == s->closed_seq && s->limits.table.count == 0);
	DTSS_ASSERT(s->worker_count == s->workers.count);
	if (!lead_counted(&s->meta))
		return DTSS_E_CORRUPT;
	s->lead.value = values_after_mail(s);
	s->limits.now_ns = now.mono_ns;
	return batch_reserve(s, 1, BATCH_BYTES) != 0 ? DTSS_E_NOMEM : groups_lead(s);
}

static int lead_load_limits(struct dtss_sched *s, struct dtss_time now)
{
	return limits_load_next(s, now, &s->lead.value);
}

static int lead_join_tasks(struct dtss_sched *s, struct dtss_time now)
{
	struct task *t = ids_walk(&s->tasks, &s->lead.task);
	const int error = t ? lead_join(s, t, now) : staged_keys_merge(s);

	return error ? error : t != NULL;
}

/* Nothing can fail from here on. */
static int lead_begin_epoch(struct dtss_sched *s, struct dtss_time now)
{
	wheel_init(&s->wheel, now.mono_ns);
	s->key_timer.owner = TIMER_KEY;
	s->wall_offset = (uint64_t)now.wall_ns - now.mono_ns;
	s->epoch = s->lead.epoch;
	s->led_ns = now.mono_ns;
	absence_lead(s, now);
	s->lead.keys.input = s->key_head;
	s->key_head = s->key_tail = NULL;
	s->key_count = s->key_bytes = 0;
	return 0;
}

static int lead_start_keys(struct dtss_sched *s, struct dtss_time now)
{
	struct key *k;

	if (sort_continue(&s->lead.keys, offsetof(struct key, next), key_before, LEAD_SORT_STEPS))
		return 1;
	k = s->lead.keys.sorted;
	if (!k)
		return 0;
	s->lead.keys.sorted = k->next;
	k->expires_ns = now.mono_ns + lead_left(k->finished_ns, s->cfg.key_ttl_ms * NS_PER_MS, now.wall_ns);
	key_append(s, k);
	return 1;
}

static int lead_start_tasks(struct dtss_sched *s, struct dtss_time now)
{
	struct task *t = ids_walk(&s->tasks, &s->lead.task);

	if (!t)
		return 0;
	lead_attempt(t, now);
	lead_start_task(s, t, now);
	if (t->started_ns)
		depend_started(s, t);
	s->lead.has_finished_tasks |= dtss_task_state_terminal(t->state);
	return 1;
}

static int lead_resolve_tasks(struct dtss_sched *s, struct dtss_time now)
{
	struct task *t = s->lead.has_finished_tasks ? ids_walk(&s->tasks, &s->lead.task) : NULL;

	(void)now;
	if (t && dtss_task_state_terminal(t->state) && (depend_awaited(t) || mail_awaits_job(s, t) || !task_live(t)))
		depend_enqueue(s, t);
	return t != NULL;
}

static int lead_finish(struct dtss_sched *s, struct dtss_time now)
{
	struct dtss_event e = { .type = DTSS_EVENT_LEAD };

	lead_start_workers(s, now);
	owner_lead(s, now);
	key_arm(s);
	once_lead(s, now);
	groups_settle(s);
	s->answer_seq = DTSS_NEVER;
	batch_event(s, now, &e);
	s->due_at_once = 1;
	DTSS_ASSERT(s->epoch == s->lead.epoch && s->open.event_count == 1);
	return 0;
}

int sched_lead_slice(struct dtss_sched *s, struct dtss_time now, uint64_t epoch, size_t budget)
{
	static int (*const phases[])(struct dtss_sched *,
				     struct dtss_time) = { lead_prepare,       lead_load_limits, lead_join_tasks,
							   lead_begin_epoch,   lead_start_keys,  lead_start_tasks,
							   lead_resolve_tasks, lead_finish,      NULL };
	int rc = 0;

	DTSS_ASSERT(epoch > 0 && (s->lead.phase == 0 || s->lead.epoch == epoch));
	s->lead.epoch = epoch;
	for (; rc >= 0 && budget > 0 && phases[s->lead.phase]; budget--) {
		rc = phases[s->lead.phase](s, now);
		if (rc == 0) {
			s->lead.phase++;
			s->lead.task = 0;
		}
	}
	return rc < 0 ? rc : phases[s->lead.phase] != NULL;
}

/* X6: the node has denied being the leader until now, and an agent may have renewed its leases with each denial. */
int sched_lead_took(struct dtss_sched *s, struct dtss_time now, uint64_t ns)
{
	s->away_until_ns += s->away_count ? ns : 0;
	return dtss_sched_standstill(s, now, ns);
}

int dtss_sched_lead(struct dtss_sched *s, struct dtss_time now, uint64_t epoch)
{
	struct task *t;
	int error;

	if (s->epoch || s->restoring)
		return DTSS_E_STATE;
	if (!epoch)
		return DTSS_E_EPOCH;
	error = sched_lead_slice(s, now, epoch, SIZE_MAX);
	if (!error)
		return 0;
	for (uint64_t at = 0; (t = ids_walk(&s->tasks, &at)) != NULL;)
		lead_part(s, t);
	groups_drop(s);
	limits_drop(s);
	s->lead.phase = 0;
	return error;
}
