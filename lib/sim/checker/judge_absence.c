/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/*
 * S29: work outlives its scheduler. What a leader promised for when it is away is in its records, and the next one keeps it
 * towards each worker that has not heard from that one; an agent goes on as long as it was told, and no longer.
 */
void judge_absence_record(struct sim *s, const struct dtss_absence_record *r, uint32_t flags)
{
	(void)flags;
	if (r->wait_ms > s->judge.absence.wait_ms && r->wait_ms != SIM_AWAY_MS && r->wait_ms != s->judge.cfg.orphan_ms)
		sim_violate(s, "S3", "a downtime grace period is longer than requested", r->wait_ms, 0);
	if (r->wait_ms && s->shared.gentle)
		sim_violate(s, "L2", "a healthy cluster delays the tasks of dead workers by a grace period", r->wait_ms,
			    0);
	s->judge.absence = *r;
}

void judge_unreached_record(struct sim *s, const struct dtss_value_record *r)
{
	struct sim_judge *j = &s->judge;
	struct wire_in in = wire_part(r->data, r->len);
	struct judge_worker *w;

	j->unreached_seq = wire_get64(&in);
	for (uint32_t i = 0; i < j->worker_count; i++)
		j->workers[i].unreached = 0;
	while ((w = judge_worker_number(s, wire_get64(&in))) != NULL) {
		w->unreached = 1;
		if (w->granted_epoch == j->last_epoch)
			sim_violate(s, "S29", "a worker that was granted a grace period is listed as unreached",
				    w->now.number, 0);
	}
}

/* A leader that some agent may not know of waits out their grace period. Its first batch says so. */
void judge_absence_prepare(struct sim *s, const struct dtss_batch *b)
{
	struct sim_judge *j = &s->judge;

	for (size_t i = 0; s->shared.on && b->events[0].type == DTSS_EVENT_LEAD && i < b->record_count; i++) {
		struct dtss_record_body *body;

		if (b->records[i].kind != DTSS_RECORD_ABSENCE ||
		    dtss_record_decode(b->records[i].data, b->records[i].len, &s->arena.mem, &body) != 0)
			continue;
		if (body->u.absence.wait_ms == j->cfg.orphan_ms && j->absence.wait_ms < j->cfg.orphan_ms) {
			SOMETIMES(s, SIM_PROBE_UNKNOWN_LEADER);
			j->absence.wait_ms = j->cfg.orphan_ms;
		}
		dtss_record_free(body, &s->arena.mem);
	}
	/* With a full disk, the wait can be over before that batch is stored. Then only the event of its end shows it. */
	for (size_t i = 0; s->shared.on && b->events[0].type == DTSS_EVENT_LEAD && i < b->event_count; i++)
		if (b->events[i].type == DTSS_EVENT_LEAVE && !b->events[i].to && !j->absence.wait_ms)
			j->absence.wait_ms = j->cfg.orphan_ms;
}

/* Its leave ended before the lead was stored, at that time at the latest: from then on it has time to confirm starts. */
static void absence_heard_early(struct sim *s, uint32_t worker, uint64_t at_ns)
{
	struct sim_judge *j = &s->judge;
	uint32_t i;

	for (i = 0; i < j->list_count[JUDGE_LIVE]; i++) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(j->live[i])];
		struct judge_fence *f = judge_fence(s, t->fence);

		if (t->worker == worker + 1 && f) {
			f->told_ns = at_ns;
			f->heard_early = 1;
		}
	}
}

void judge_absence_lead(struct sim *s)
{
	struct sim_judge *j = &s->judge;
	uint32_t i;

	/* A tenth is for clocks, and one lease for stopping. A stall of the leader does not extend an agent's grace period. */
	j->reign.away_ns = j->absence.wait_ms && j->event_ns ?
				   judge_after_takeover(s, j->reign.scheduler, j->event_ns) +
					   (j->absence.wait_ms * 11 / 10 + j->cfg.lease_ms) * NS_PER_MS :
				   0;
	for (i = 0; i < j->worker_count; i++) {
		struct judge_worker *w = &j->workers[i];
		const struct judge_heard *h = &w->heard[j->reign.scheduler];
		/* The worker may have acknowledged this leader before the lead was stored. */
		int heard = h->epoch >= j->reign.epoch && h->epoch_ns >= j->reign.lead_ns;

		w->twinned = (uint8_t)judge_has_twin(
			s, w, w->now.incarnation > h->incarnation ? w->now.incarnation : h->incarnation, 0);
		w->away = j->reign.away_ns && w->leased && (!heard || w->twinned);
		w->excepted = w->away && w->unreached && j->unreached_seq + 1 == j->reign.seq;
		if (w->excepted)
			SOMETIMES(s, SIM_PROBE_WORKER_UNREACHED);
		if (w->excepted && !s->shared.on)
			w->away = 0;
		if (j->reign.away_ns && heard)
			absence_heard_early(s, i, h->last_ns);
	}
}

uint64_t judge_absence_ns(const struct sim *s, const struct judge_worker *w)
{
	return w->away ? s->judge.reign.away_ns : 0;
}

/* Of two processes with one name, the older one relies on the grace period until it has acknowledged this leader itself. */
static int absence_twin_relies(const struct sim *s, const struct judge_worker *w, uint64_t incarnation)
{
	const struct judge_heard *h = &w->heard[s->judge.reign.scheduler];
	const int has_acknowledged = h->epoch >= s->judge.reign.epoch && h->epoch_incarnation == incarnation;

	return incarnation < w->now.incarnation && !has_acknowledged;
}

uint64_t judge_absence_owed_ns(const struct sim *s, const struct judge_worker *w, uint64_t incarnation)
{
	return w->excepted || (w->twinned && !absence_twin_relies(s, w, incarnation)) ? 0 : judge_absence_ns(s, w);
}

/* The next leader will wait for nobody, so each worker must have heard from this one or have had its time. */
void judge_leave_event(struct sim *s, const struct dtss_event *e)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i;

	SOMETIMES(s, e->to ? SIM_PROBE_LEAVE_GRANTED : SIM_PROBE_LEAVE_OVER);
	for (i = 0; i < j->worker_count && !e->to && j->silence_ns; i++)
		if (j->silence_ns < judge_absence_owed_ns(s, &j->workers[i], UINT64_MAX))
			sim_violate(s, "S29", "a grace period ended while a worker still relied on it",
				    j->workers[i].now.number, 0);
}

/* From here on its leases decide, and they begin in full. */
void judge_absence_heard(struct sim *s, struct judge_worker *w, const struct dtss_heartbeat *hb)
{
	struct sim_judge *j = &s->judge;
	uint64_t now = judge_now(s, j->reign.scheduler).mono_ns;
	uint32_t i;

	if (!w->away || (hb->epoch < j->reign.epoch && hb->incarnation <= w->now.incarnation))
		return;
	w->away = (uint8_t)judge_has_twin(s, w, hb->incarnation, judge_replaces(hb->tags, hb->tag_count));
	w->twinned |= w->away;
	for (i = 0; i < j->list_count[JUDGE_LIVE]; i++) {
		struct judge_task *t = &j->tasks[JUDGE_AT(j->live[i])];
		struct judge_fence *f = judge_fence(s, t->fence);

		if (t->worker != (uint32_t)(w - j->workers) + 1 || !f)
			continue;
		if (t->live_seq > j->reign.seq && !f->told_ns)
			continue; /* Its lease begins when the leader learns that the grant is stored. */
		/* The engine restarts the start timeout only if it waited for this worker, which it need not have done. */
		if (!w->twinned && !w->excepted && now < j->reign.away_ns)
			t->phase_ns = now;
		t->phase_max_ns = now;
		f->renewed_max_ns = f->told_ns = now;
		/* An earlier heartbeat may have lacked the attempt when no lease time was left to assign. */
		if (f->fence <= hb->fence_seen)
			f->assign_owed = 0;
	}
}

/* ---- the agent: times are true ones ---- */

void judge_follow(struct sim *s, uint32_t worker, uint64_t epoch)
{
	struct judge_absent *a = &s->workers[worker].absent;

	if (epoch <= a->epoch)
		return;
	a->epoch = epoch;
	if (a->leave_ns > s->true_ns)
		a->leave_ns = s->true_ns;
}

void judge_answered_leave(struct sim *s, uint32_t worker, const struct dtss_message_answer *m, uint64_t sent_ns)
{
	struct judge_absent *a = &s->workers[worker].absent;
	uint64_t leave_ns = sent_ns + m->away_ms * NS_PER_MS;

	if (m->epoch < a->epoch)
		return;
	if (m->away_ms && (m->epoch > a->leave_epoch || leave_ns > a->leave_ns)) {
		a->leave_epoch = m->epoch;
		a->leave_ns = leave_ns;
	}
	if (m->members && a->grace_ns < sent_ns + m->grace_ms * NS_PER_MS)
		a->grace_ns = sent_ns + m->grace_ms * NS_PER_MS;
	if (sent_ns <= a->answered_ns)
		return;
	a->answered_ns = sent_ns;
	a->orphan_ns = m->orphan_ms ? sent_ns + m->orphan_ms * NS_PER_MS : 0;
}

uint64_t judge_lease_from(const struct sim *s, uint32_t worker, const struct judge_fence *f)
{
	const struct judge_absent *a = &s->workers[worker].absent;

	return f->epoch <= a->leave_epoch && f->acked_true_ns < a->leave_ns ? a->leave_ns : f->acked_true_ns;
}

/* When its lease is nearly over, as far as is known here. */
static uint64_t absence_over_ns(const struct sim *s, uint32_t worker, const struct judge_fence *f)
{
	uint64_t over_ns = judge_lease_from(s, worker, f) + s->sched_cfg.lease_ms * NS_PER_MS / 10 * 9;
	const uint64_t extended_ns = f->extended_true_ns + f->extended_told_ms * NS_PER_MS / 10 * 9;

	over_ns = over_ns > extended_ns ? over_ns : extended_ns;
	return over_ns > f->term_ns ? over_ns : f->term_ns;
}

static void absence_renews(struct sim *s, uint32_t worker, struct judge_fence *f, uint64_t until_ns)
{
	uint64_t off = judge_term_ns(s->sched_cfg.lease_ms) / 50 + JUDGE_SLACK_NS;

	if (!f || judge_lease_from(s, worker, f) >= until_ns)
		return;
	/* at that very time its agent alone knows which came first */
	f->doubtful |= s->true_ns + off > absence_over_ns(s, worker, f) &&
		       s->true_ns < absence_over_ns(s, worker, f) + off;
	if (s->true_ns < absence_over_ns(s, worker, f)) /* what was over before may be another's */
		f->acked_true_ns = until_ns;
}

void judge_refused(struct sim *s, uint32_t worker, uint64_t sent_ns)
{
	const struct sim_worker *w = &s->workers[worker];
	const struct judge_worker *known = judge_worker_named(s, w->name);
	const struct sim_judge *j = &s->judge;
	uint64_t until_ns = sent_ns < w->absent.orphan_ns ? sent_ns : w->absent.orphan_ns;
	size_t i;

	if (until_ns)
		SOMETIMES(s, SIM_PROBE_REFUSED);
	for (i = 0; i < SIM_PROCS_MAX; i++)
		if (w->procs[i].end_ns)
			absence_renews(s, worker, judge_fence(s, w->procs[i].fence), until_ns);
	for (i = 0; i < j->list_count[JUDGE_LIVE]; i++) {
		struct judge_fence *f = judge_fence(s, j->tasks[JUDGE_AT(j->live[i])].fence);

		/* it has that too, and begins it when what is left of an older attempt has ended */
		if (f && f->term_ns && !f->ran && &j->workers[f->worker] == known && f->incarnation == w->incarnation)
			absence_renews(s, worker, f, until_ns);
	}
}
