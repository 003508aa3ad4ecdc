/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "core/driver.h"
#include "core/persist/snapshot.h"

/*
 * The wait for the grace periods that earlier leaders have granted; lease.c applies it to each attempt.
 *
 * Shutdown grace: a leader that shuts down stores how long the next one must wait for each busy worker, counted from its start:
 *
 *      leader 1   ... answers: away 600 s ── gone
 *      worker     ─────────── works on ─────────────────────────── beat, epoch 1 ─► beat, epoch 2 ─► leases as always
 *      leader 2                                 begins: waits up to 600 s ──────── answers ──┘
 *
 * A heartbeat with the new epoch shows that the worker has received a response, and so no longer relies on the grace. Workers
 * have one more lease after the grace to stop their attempts, and a tenth more is for clocks that differ.
 *
 * A worker that never received the grace period cannot rely on it. The leader lists those workers in its very last change:
 *
 *      u64 number of that event | u64 worker number, in the order of the roster ...
 *
 * Any later event voids the list, so a leader of an earlier release, which ignores it, cannot leave a wrong one behind.
 *
 * Crash grace: the port of a crashed leader refuses connections, and each refusal renews an agent's leases. That is safe if the
 * next leader has the same address (cfg.door), because it starts every lease in full. At another address it waits for orphan_ms.
 */
static void absence_event(struct dtss_sched *s, struct dtss_time now, uint32_t from, uint32_t to)
{
	struct dtss_event e = { 0 };

	e.type = DTSS_EVENT_LEAVE;
	e.from = from;
	e.to = to;
	batch_mark_absence(s);
	batch_event(s, now, &e);
}

int absence_told(const struct dtss_absence_record *r)
{
	return r->wait_ms || r->orphan_ms || r->door;
}

/* Returns the numbers of the workers that the previous leader did not reach. */
static struct wire_in absence_unreached(const struct dtss_sched *s)
{
	const struct value *v = sched_since(s, RULES_0_4) ? value_find(s, ABSENCE_UNREACHED) : NULL;

	return v && v->len >= 8 && wire_load64(v->data) == s->meta.seq ? wire_part(v->data + 8, v->len - 8) :
									 wire_part("", 0);
}

/* Every busy worker is waited for, except those listed. */
static uint32_t absence_spread(struct dtss_sched *s, struct wire_in except)
{
	uint64_t next = wire_get64(&except);
	struct worker *w;
	uint32_t count = 0;

	DTSS_ASSERT(s->away_count <= s->worker_count);
	DTSS_ASSERT(s->worker_count == s->workers.count);
	for (w = s->first_worker; w; w = w->next) {
		w->away = w->live != NULL && w->number != next;
		count += w->away;
		if (w->number == next)
			next = wire_get64(&except);
	}
	return count;
}

static void absence_wait(struct dtss_sched *s, struct dtss_time now, uint64_t wait_ms, struct wire_in except)
{
	s->away_count = wait_ms ? absence_spread(s, except) : 0;
	s->away_until_ns = s->away_count ? now.mono_ns + (wait_ms + wait_ms / 10 + s->cfg.lease_ms) * NS_PER_MS : 0;
	s->absence.wait_ms = s->away_count ? wait_ms : 0;
}

void absence_lead(struct dtss_sched *s, struct dtss_time now)
{
	const struct dtss_absence_record old = s->absence;
	const uint64_t orphan_ms = old.door != s->cfg.door ? old.orphan_ms : 0; /* Every response has granted it. */

	DTSS_ASSERT(s->epoch > 0 && !s->leaving);
	absence_wait(s, now, orphan_ms > old.wait_ms ? orphan_ms : old.wait_ms,
		     orphan_ms ? wire_part("", 0) : absence_unreached(s));
	s->absence.orphan_ms = s->cfg.orphan_ms;
	s->absence.door = s->cfg.door;
	if (memcmp(&old, &s->absence, sizeof old) != 0)
		batch_mark_absence(s);
	DTSS_ASSERT((s->away_count > 0) == (s->absence.wait_ms > 0));
}

int absence_await(struct dtss_sched *s, struct dtss_time now, uint64_t wait_ms)
{
	if (!s->epoch || s->leaving || !s->open.event_count)
		return DTSS_E_STATE;
	if (wait_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	if (wait_ms == 0 || (wait_ms <= s->absence.wait_ms && !sched_since(s, RULES_0_4)))
		return 0;
	if (batch_reserve(s, 1, BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	absence_wait(s, now, wait_ms > s->absence.wait_ms ? wait_ms : s->absence.wait_ms, wire_part("", 0));
	if (s->away_count)
		batch_mark_absence(s);
	return 0;
}

uint64_t absence_wait_ms(const struct dtss_sched *s)
{
	return s->absence.wait_ms;
}

static int absence_gets_members(const struct worker *w)
{
	return text_listed(w->shape.tags, w->shape.tag_count, DTSS_TAG_RELEASE_3) && w->kind == DTSS_WORKER_AGENT;
}

/* An idle agent applies its list to new attempts for one lease period after its last heartbeat: lib/agent/members.c. */
int absence_acknowledged(const struct dtss_sched *s, struct dtss_time now, uint32_t version, int is_first)
{
	const struct worker *w;

	DTSS_ASSERT(s->epoch > 0 && version > 0);
	for (w = s->first_worker; w; w = w->next)
		if ((w->members_version != version || worker_has_twin(s, w)) &&
		    (!is_first || w->heartbeat || w->listing) &&
		    (w->live || now.mono_ns < w->last_seen_ns + s->cfg.lease_ms * NS_PER_MS) && absence_gets_members(w))
			return 0;
	return 1;
}

void absence_over(struct dtss_sched *s, struct worker *w)
{
	if (!w->away)
		return;
	DTSS_ASSERT(s->away_count > 0);
	DTSS_ASSERT(s->absence.wait_ms > 0);
	w->away = 0;
	if (--s->away_count == 0)
		s->due_at_once = 1;
}

void absence_heard(struct dtss_sched *s, struct dtss_time now, struct worker *w, uint64_t epoch)
{
	struct task *t;

	DTSS_ASSERT(w->kind == DTSS_WORKER_AGENT || !w->away);
	if (!w->away || epoch < s->epoch || worker_has_twin(s, w))
		return;
	absence_over(s, w);
	for (t = w->live; t; t = t->tries->next_live) {
		t->tries->renewed_ns = now.mono_ns;
		t->tries->phase_ns = now.mono_ns;
		task_arm(s, now, t);
	}
}

int absence_tick(struct dtss_sched *s, struct dtss_time now)
{
	struct worker *w;

	DTSS_ASSERT(s->away_count == 0 || s->absence.wait_ms > 0);
	DTSS_ASSERT(s->epoch > 0 && !s->leaving);
	if (!s->absence.wait_ms || (s->away_count && now.mono_ns < s->away_until_ns))
		return 0;
	if (batch_reserve(s, 1, BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	for (w = s->away_count ? s->first_worker : NULL; w; w = w->next)
		w->away = 0;
	s->away_count = 0;
	s->absence.wait_ms = 0;
	absence_event(s, now, 1, 0);
	return 0;
}

int absence_restore(struct dtss_sched *s, struct worker *w, size_t count, int away)
{
	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(s->away_count <= s->worker_count);
	s->away_count -= w->away;
	w->away = away != 0;
	s->away_count += w->away;
	return w->away && !(count && s->absence.wait_ms) ? DTSS_E_CORRUPT : 0;
}

int dtss_sched_leave(struct dtss_sched *s, struct dtss_time now, uint64_t away_ms)
{
	DTSS_ASSERT(s->away_count == 0 || s->absence.wait_ms > 0);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	if (away_ms > DTSS_DURATION_MS_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "away_ms", "at most a year", 0);
	if (batch_reserve(s, 1, BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	s->answer_seq = DTSS_NEVER;
	s->leaving = 1;
	s->left_ns = now.mono_ns;
	if (s->absence.wait_ms < away_ms) /* who was not heard yet counts on the one before */
		s->absence.wait_ms = away_ms;
	absence_event(s, now, 0, 1);
	DTSS_ASSERT(dtss_sched_next_ns(s) == DTSS_NEVER);
	return 0;
}

/* A worker that is suspicious despite a recent heartbeat has lost its connection, and may be about to reconnect. */
static int absence_may_hear(const struct dtss_sched *s, const struct worker *w)
{
	const int is_recent = w->heartbeat != 0 && w->last_seen_ns + s->cfg.suspicious_ms * NS_PER_MS > s->left_ns;

	return w->status == DTSS_WORKER_ONLINE || (w->status == DTSS_WORKER_SUSPICIOUS && is_recent);
}

size_t absence_untold(const struct dtss_sched *s)
{
	const struct worker *w;
	size_t count = 0;

	DTSS_ASSERT(s->leaving);
	for (w = s->first_worker; w; w = w->next)
		count += w->live && absence_may_hear(s, w) && w->last_seen_ns <= s->left_ns;
	return count;
}

int absence_is_unreached(const struct dtss_sched *s, const char *name)
{
	const struct worker *w = worker_find(s, name);

	return w && s->leaving && w->last_seen_ns < s->left_ns;
}

size_t absence_encode_unreached(const struct dtss_sched *s, void *buf, size_t cap)
{
	struct wire_out out = { buf, cap, 0 };
	const struct worker *w;

	wire_put64(&out, s->meta.seq + 1);
	for (w = s->first_worker; w && out.len < DTSS_VALUE_BYTES_MAX; w = w->next)
		if (w->live && !w->away && absence_is_unreached(s, w->name->text))
			wire_put64(&out, w->number);
	return out.len > 8 ? out.len : 0;
}
