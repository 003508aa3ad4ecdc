/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "sim/checker/judge_impl.h"
#include "sim/checker/judge_recovery.h"

/* What the workers said and heard, and what they ran: S5, S11, S13, X2, X3, X6. */

/* Does the end that is reported belong to its process? */
static void heard_report(struct sim *s, const struct dtss_report *r, int is_lost)
{
	struct judge_fence *f = judge_fence(s, r->fence);

	if (!f)
		return;
	if (r->kind == DTSS_REPORT_STARTED) {
		f->started_reported = 1;
		return;
	}
	f->end_in_lost |= is_lost != 0;
	f->started_reported |= r->outcome.cause == DTSS_CAUSE_EXIT;
	if (f->ran && r->outcome.cause == DTSS_CAUSE_EXIT && (r->outcome.exit_code != f->exit_code || f->signal))
		sim_violate(s, "X3", "an exit code was reported that the process did not have", r->task.v,
			    (uint64_t)r->outcome.exit_code);
	if (!f->live)
		SOMETIMES(s, r->outcome.cause == DTSS_CAUSE_EXIT && r->outcome.exit_code == 0 &&
					     judge_task(s, f->task)->fence != f->fence ?
				     SIM_PROBE_STALE_SUCCESS :
				     SIM_PROBE_STALE_REPORT);
	if (f->reported_count)
		SOMETIMES(s, SIM_PROBE_REPORTED_TWICE);
	if (r->outcome.detail && strncmp(r->outcome.detail, "usage=,,", 8) == 0)
		judge_task(s, f->task)->measured_ms = f->measured_ms = strtoull(r->outcome.detail + 8, NULL, 10);
	if (f->reported_count < JUDGE_ENDS_MAX) {
		f->reported[f->reported_count] = r->outcome;
		judge_warning_reported(s, f, &f->reported[f->reported_count]);
		f->reported[f->reported_count++].detail = NULL;
	}
}

static void heard_leases(struct sim *s, uint32_t scheduler, const struct judge_worker *w, const struct dtss_message *m,
			 int taken)
{
	const struct dtss_heartbeat *hb = &m->u.heartbeat.heartbeat;
	uint64_t now = judge_now(s, scheduler).mono_ns;
	size_t i;

	for (i = 0; scheduler == s->judge.reign.scheduler && i < hb->held_count; i++) {
		struct judge_fence *f = judge_fence(s, hb->held[i].fence);

		if (!f || !f->live || &s->judge.workers[f->worker] != w)
			continue;
		/* The engine restarts the clock of a timeout after a silence that an extended lease has bridged. */
		if (draw_extends_leases(s) && now > f->renewed_ns + s->judge.cfg.lease_ms * NS_PER_MS)
			judge_task(s, f->task)->phase_max_ns = now;
		f->renewed_max_ns = now;
		f->listed_ended |= hb->held[i].state == DTSS_ATTEMPT_ENDED;
		if (!taken || f->incarnation != hb->incarnation)
			continue;
		f->renewed_ns = now;
		f->renewed_true_ns = s->true_ns;
		judge_terms_heard(s, f, m, &hb->held[i]);
		if (f->doubt_ns || s->judge.fork.on)
			continue;
		judge_note_doubt(s, judge_task(s, f->task));
		f->doubt_ns = now + s->judge.cfg.heartbeat_ms * NS_PER_MS / 2 * 3;
	}
}

/* What runs there by our books, and is not in its list though it had heard of it, may be taken back; by a leader that takes
 * the list it must be. */
static void heard_unlisted(struct sim *s, const struct judge_worker *w, const struct dtss_heartbeat *hb, int leads)
{
	uint32_t i;
	size_t n;

	for (i = 0; i < s->judge.list_count[JUDGE_LIVE]; i++) {
		const struct judge_task *t = &s->judge.tasks[JUDGE_AT(s->judge.live[i])];
		struct judge_fence *f = judge_fence(s, t->fence);

		if (!f || &s->judge.workers[f->worker] != w || f->fence > hb->fence_seen)
			continue;
		for (n = 0; n < hb->held_count && hb->held[n].fence != f->fence; n++)
			;
		if (n < hb->held_count)
			continue;
		f->unlisted = 1;
		f->forgotten |= leads && f->told_ns && f->incarnation == hb->incarnation;
	}
}

/*
 * 1: its slots hold something that is not in our books, or its load is not what they say.
 * P12: the reports of a lost heartbeat may have been applied, and an older heartbeat is still accepted after it. If that one
 * lists such an attempt as running, the engine counts a slot for it, whether or not the outcome is stored yet.
 */
static uint8_t heard_fuzzy(struct sim *s, const struct dtss_heartbeat *hb)
{
	uint8_t fuzzy = hb->used > hb->held_count;
	size_t i;

	for (i = 0; i < hb->held_count; i++) {
		const struct judge_fence *f = judge_fence(s, hb->held[i].fence);

		fuzzy |= hb->held[i].state != DTSS_ATTEMPT_ENDED && (!f || !f->live || f->end_in_lost);
	}
	return fuzzy;
}

/* No record says which heartbeat came last, so one that is older, and was under way for long, is news to it. */
void judge_loaded(struct sim *s, uint32_t scheduler)
{
	uint32_t i;

	s->judge.barriers[scheduler].epoch = 0; /* S70: a barrier is not stored. */
	for (i = 0; i < s->judge.worker_count; i++) {
		struct judge_worker *w = &s->judge.workers[i];
		struct judge_heard *h = &w->heard[scheduler];

		h->number = 0;
		if (h->incarnation > w->now.incarnation)
			h->incarnation = w->now.incarnation;
	}
}

static int heard_taken(struct sim *s, uint32_t scheduler, const struct judge_worker *w, const struct dtss_heartbeat *hb)
{
	const struct judge_heard *h = &w->heard[scheduler];
	struct dtss_node *node = s->schedulers[scheduler].node;
	struct dtss_node_info info;

	if (!node || !dtss_node_sched(node) || hb->incarnation < w->now.incarnation)
		return 0;
	memset(&info, 0, sizeof info);
	info.size = sizeof info;
	dtss_node_info(node, &info);
	if (hb->epoch > info.epoch)
		return 0;
	return hb->incarnation > h->incarnation || (hb->incarnation == h->incarnation && hb->number > h->number);
}

void judge_heard(struct sim *s, uint32_t scheduler, const struct dtss_message *m, int is_lost)
{
	const struct dtss_message_heartbeat *hm = &m->u.heartbeat;
	const struct dtss_heartbeat *hb = &hm->heartbeat;
	struct judge_worker *w;
	struct judge_heard *h;
	size_t i;
	int taken;

	if (m->type != DTSS_MESSAGE_HEARTBEAT || hb->kind != DTSS_WORKER_AGENT)
		return;
	w = judge_worker_named(s, hb->name);
	h = &w->heard[scheduler];
	taken = !is_lost && heard_taken(s, scheduler, w, hb);
	judge_proof_heard(w, hb);
	judge_loss_heard(s, w, hb, taken && scheduler == s->judge.reign.scheduler);
	for (i = 0; i < hm->report_count; i++)
		heard_report(s, &hm->reports[i], is_lost);
	h->any_ns = judge_now(s, scheduler).mono_ns;
	h->any_true_ns = s->true_ns;
	h->is_closed = 0;
	h->ring[h->ring_count++ % JUDGE_HEARD_MAX] = h->any_ns;
	if (hb->epoch > h->epoch) {
		h->epoch = hb->epoch;
		h->epoch_ns = 0;
		h->epoch_number = hb->number;
		h->epoch_incarnation = hb->incarnation;
	}
	heard_leases(s, scheduler, w, m, taken);
	heard_unlisted(s, w, hb, taken && scheduler == s->judge.reign.scheduler);
	h->fuzzy = 1;
	SOMETIMES(s, taken ? SIM_PROBE_HEARTBEAT_TAKEN : SIM_PROBE_HEARTBEAT_OLD);
	if (hb->incarnation < w->now.incarnation)
		SOMETIMES(s, SIM_PROBE_HEARTBEAT_STALE);
	if (!taken)
		return;
	/* A new leader can time out a start before its first heartbeat from the worker, which then is no new incarnation. */
	if (scheduler == s->judge.reign.scheduler &&
	    (hb->fence_seen >= w->unheard ||
	     (hb->incarnation > h->incarnation && hb->incarnation != w->now.incarnation)))
		w->unheard = 0;
	if (scheduler == s->judge.reign.scheduler) {
		judge_absence_heard(s, w, hb);
		judge_owes(s, w, hb);
	}
	h->fuzzy = heard_fuzzy(s, hb);
	if (hb->epoch == h->epoch)
		h->epoch_ns = h->any_ns;
	h->last_ns = h->any_ns;
	h->last_true_ns = h->any_true_ns;
	if (hb->incarnation != h->incarnation || hb->max_tasks > h->most_tasks)
		h->most_tasks = hb->max_tasks;
	h->incarnation = hb->incarnation;
	h->number = hb->number;
	h->fence_seen = hb->fence_seen;
	h->stopping = (hb->flags & DTSS_HEARTBEAT_STOPPING) != 0;
	s->judge.dirty = 1;
	if (h->fuzzy)
		SOMETIMES(s, SIM_PROBE_FOREIGN_WORK);
	if (h->stopping)
		SOMETIMES(s, SIM_PROBE_AGENT_STOPPING);
}

static void told_first(struct sim *s, uint32_t scheduler, struct judge_fence *f)
{
	if (f->told_ns || scheduler != s->judge.reign.scheduler)
		return;
	f->told_ns = judge_now(s, scheduler).mono_ns;
	if (f->renewed_max_ns < f->told_ns)
		f->renewed_max_ns = f->told_ns;
}

/* P12: an assignment that was due in this turn may count as sent and lost. The next heartbeat makes it due again (L4). */
int judge_starved(struct sim *s, uint32_t scheduler)
{
	const struct dtss_node *node = s->schedulers[scheduler].node;
	struct dtss_node_info info = { .size = sizeof info };

	for (uint32_t i = 0; scheduler == s->judge.reign.scheduler && i < s->judge.list_count[JUDGE_LIVE]; i++) {
		const struct judge_task *t = judge_task(s, s->judge.live[i]);
		struct judge_fence *f = judge_fence(s, t->fence);

		if (!f || t->live_seq > dtss_node_stored(node))
			continue;
		f->told_assumed |= !f->told_ns;
		told_first(s, scheduler, f);
		f->assign_owed = 0;
	}
	dtss_node_info(node, &info);
	return info.error == DTSS_E_NOMEM;
}

static void told_assign(struct sim *s, uint32_t scheduler, const struct dtss_message_assign *a)
{
	struct judge_fence *f = judge_fence(s, a->fence);

	if (a->fence > s->judge.last_fence || (f && f->task != a->task.v)) {
		sim_violate(s, "S11", "an assignment was sent before it was stored", a->task.v, a->fence);
		return;
	}
	if (!f)
		return;
	SOMETIMES(s, f->told_ns ? SIM_PROBE_ASSIGNED_AGAIN : SIM_PROBE_ASSIGNED);
	judge_timeout_assigned(s, f, a);
	f->told_assumed = 0;
	told_first(s, scheduler, f);
}

/* S1, S5: what a worker is told of its reports is stored, or it would forget what the next leader has to know. */
static void told_acks(struct sim *s, uint32_t scheduler, const struct dtss_message_answer *a)
{
	const struct judge_reign *r = &s->judge.reign;
	size_t i;

	for (i = 0; i < a->ack_count; i++) {
		const struct dtss_ack *ack = &a->acks[i];
		const struct judge_fence *f = judge_fence(s, ack->fence);

		if (f && f->charged && ack->kind == DTSS_REPORT_ENDED && f->reported[0].cause == DTSS_CAUSE_LOST &&
		    judge_task(s, f->task)->state < DTSS_TASK_SUCCEEDED && scheduler == r->scheduler &&
		    a->epoch == r->epoch)
			sim_violate(s, "S11", "an attempt that its worker stopped still counts as lost", ack->task.v,
				    ack->fence);
		if (!f || !f->live)
			continue;
		if (ack->result == 0 && ack->kind == DTSS_REPORT_ENDED)
			sim_violate(s, "S1", "an outcome was acknowledged before it was stored", ack->task.v,
				    ack->fence);
		if (ack->result == 0 && judge_task(s, f->task)->live == DTSS_ATTEMPT_LEASED)
			sim_violate(s, "S1", "a start was acknowledged before it was stored", ack->task.v, ack->fence);
		if (ack->result == DTSS_E_FENCED && scheduler == r->scheduler && a->epoch == r->epoch)
			sim_violate(s, "S5", "a report of a live attempt was refused", ack->task.v, ack->fence);
	}
}

/* S7: who has been deposed, and hears so from a worker, must not renew its leases. */
static void told_answer(struct sim *s, uint32_t scheduler, const char *worker, const struct dtss_message_answer *a)
{
	struct judge_worker *w = judge_worker_named(s, worker);
	const struct judge_heard *h = &w->heard[scheduler];

	if (a->result == 0 && a->away_ms)
		w->granted_epoch = a->epoch;
	if (a->result == DTSS_E_STALE)
		SOMETIMES(s, SIM_PROBE_ANSWERED_STALE);
	if (a->result == DTSS_E_EPOCH)
		SOMETIMES(s, SIM_PROBE_ANSWERED_EPOCH);
	if (a->result == 0 && a->epoch < h->epoch && a->incarnation == h->epoch_incarnation &&
	    a->number >= h->epoch_number)
		sim_violate(s, "S7", "a deposed leader accepted a heartbeat with a newer epoch", a->epoch, h->epoch);
	told_acks(s, scheduler, a);
	judge_terms_told(s, a);
	judge_timeout_told(s, a);
}

void judge_told(struct sim *s, uint32_t scheduler, const char *worker, const struct dtss_message *m)
{
	judge_owes_no_more(s, m);
	if (m->type == DTSS_MESSAGE_ASSIGN)
		told_assign(s, scheduler, &m->u.assign);
	if (m->type == DTSS_MESSAGE_STOP)
		SOMETIMES(s, m->u.stop.cause == DTSS_CAUSE_CANCEL  ? SIM_PROBE_STOP_CANCEL :
			     m->u.stop.cause == DTSS_CAUSE_TIMEOUT ? SIM_PROBE_STOP_TIMEOUT :
								     SIM_PROBE_STOP_SUPERSEDED);
	if (m->type == DTSS_MESSAGE_ANSWER)
		told_answer(s, scheduler, worker, &m->u.answer);
}

static void sent_lists(struct judge_sent *sent, struct judge_fence *f)
{
	if (!f)
		return;
	if (!f->listed_first)
		f->listed_first = sent->number;
	f->listed_last = sent->number;
	if (f->fence < sent->fence_min)
		sent->fence_min = f->fence;
	if (f->fence > sent->fence_max)
		sent->fence_max = f->fence;
}

void judge_sent(struct sim *s, uint32_t worker, const struct dtss_message *m)
{
	const struct dtss_heartbeat *hb = &m->u.heartbeat.heartbeat;
	struct judge_worker *w = judge_worker_named(s, s->workers[worker].name);
	struct judge_sent *sent = &w->sent[hb->number % JUDGE_SENT_MAX];
	size_t i;

	sent->number = hb->number;
	sent->incarnation = hb->incarnation;
	sent->true_ns = s->true_ns;
	sent->fence_min = UINT64_MAX;
	sent->fence_max = 0;
	for (i = 0; i < hb->held_count; i++)
		sent_lists(sent, judge_fence(s, hb->held[i].fence));
	for (i = 0; i < m->u.heartbeat.report_count; i++)
		judge_reported(s, &m->u.heartbeat.reports[i]);
	judge_terms_sent(s, m);
}

void judge_answered(struct sim *s, uint32_t worker, const struct dtss_message *m)
{
	const struct dtss_message_answer *a = &m->u.answer;
	struct judge_worker *w = judge_worker_named(s, s->workers[worker].name);
	const struct judge_sent *sent;
	uint32_t i;

	if (m->type != DTSS_MESSAGE_ANSWER || a->incarnation != s->workers[worker].incarnation)
		return;
	judge_follow(s, worker, a->epoch);
	for (i = 0; i < a->ack_count; i++)
		if (a->acks[i].result == DTSS_E_FENCED) {
			SOMETIMES(s, SIM_PROBE_REPORT_FENCED);
			judge_superseded(s, a->acks[i].fence);
		}
	if (a->result != 0 || a->epoch < s->workers[worker].absent.epoch) /* An agent ignores older epochs. */
		return;
	if (a->epoch > s->workers[worker].absent.known_epoch) {
		s->workers[worker].absent.known_epoch = a->epoch;
		s->workers[worker].absent.known_ns = s->true_ns;
	}
	sent = &w->sent[a->number % JUDGE_SENT_MAX];
	if (sent->number != a->number || sent->incarnation != a->incarnation)
		return;
	/* At most once around the ring, because a promotion skips fences. */
	for (i = 0; i < JUDGE_FENCES_MAX && sent->fence_min + i <= sent->fence_max; i++) {
		struct judge_fence *f = &s->judge.fences[(sent->fence_min + i) & (JUDGE_FENCES_MAX - 1)];

		if (&s->judge.workers[f->worker] != w || f->incarnation != a->incarnation)
			continue;
		if (f->listed_first <= a->number && a->number <= f->listed_last && f->acked_true_ns < sent->true_ns)
			f->acked_true_ns = sent->true_ns;
	}
	judge_answered_leave(s, worker, a, sent->true_ns);
	judge_terms_answered(s, a, sent->true_ns);
}

/* X6 is about attempts that were lost; one that is not told to have started, or hangs, is only told to stop. Until its worker
 * hears that, it may run beside a newer one; it may even begin after that one, when its assignment was under way so long. */
static int started_given_up(struct sim *s, uint64_t fence, uint64_t other)
{
	const struct judge_fence *older = judge_fence(s, fence < other ? fence : other);

	return older && older->given_up;
}

/* After a loss of batches, the model no longer reads specifications, so this reads the one in the assignment. */
static uint32_t started_is_notice(struct sim *s, const struct dtss_agent_start *start)
{
	struct dtss_task_spec *spec;
	uint32_t is_notice;

	if (!s->judge.fork.on)
		return judge_task(s, start->task.v)->is_notice;
	DTSS_ASSERT(dtss_spec_decode(start->spec, start->spec_len, &s->arena.mem, &spec) == 0);
	is_notice = spec->name && spec->name[0] == 'n';
	dtss_spec_free(spec, &s->arena.mem);
	return is_notice;
}

/* X6: a lost attempt is dead before the next one starts, wherever that is; S13: what runs fits the machine. */
void judge_started(struct sim *s, uint32_t worker, const struct dtss_agent_start *start)
{
	const struct sim_worker *at = &s->workers[worker];
	const struct judge_fence *f = judge_fence(s, start->fence);
	uint32_t i, slots = 1, notices = started_is_notice(s, start);
	size_t n;

	if (start->fence > s->judge.last_fence)
		sim_violate(s, "S11", "a process started although its lease is not stored", start->task.v,
			    start->fence);
	if (f && !f->live)
		SOMETIMES(s, SIM_PROBE_STARTED_TOO_LATE);
	judge_beside(s, worker, start);
	judge_prefetch_launched(s, worker, start->fence);
	judge_release_launched(s, worker, start->fence);
	for (i = 0; i < s->worker_count; i++)
		for (n = 0; n < SIM_PROCS_MAX; n++) {
			const struct sim_proc *p = &s->workers[i].procs[n];

			if (!p->end_ns)
				continue;
			slots += i == worker && !p->signal;
			notices += i == worker && !p->signal && p->is_notice;
			if (p->task == start->task.v && !p->excused && !s->wild &&
			    !started_given_up(s, p->fence, start->fence) && !judge_fork_may_overlap(s, p->task))
				sim_violate(s, "X6", "two attempts of a task run at once", p->task, p->fence);
		}
	if (slots > at->slots + (notices > 0 && worker_has_spare_slot(s, worker)) && !s->wild)
		sim_violate(s, "S13", "a machine runs more processes than it has slots", slots, at->slots);
}

/* Its agent had the time to stop it: it may not run on when its grace is over. */
void judge_ended(struct sim *s, const struct sim_proc *p, const struct dtss_outcome *o)
{
	const struct judge_fence *f = judge_fence(s, p->fence);
	const int is_long = p->has_long_grace &&
			    (!f || f->stop_cause == DTSS_CAUSE_CANCEL || f->stop_cause == DTSS_CAUSE_TIMEOUT);
	const uint64_t long_ms = s->sched_cfg.lease_ms < 30000 ? s->sched_cfg.lease_ms : 30000;
	const uint64_t grace = (is_long ? long_ms : WORKER_KILL_GRACE_MS) * SIM_MS;

	if (is_long && p->term_ns && s->true_ns > p->term_ns + WORKER_KILL_GRACE_MS * SIM_MS * 2)
		SOMETIMES(s, SIM_PROBE_LONG_GRACE_USED);
	if (!p->excused && !s->wild && p->term_ns && s->true_ns > p->term_ns + grace + grace / 50 + JUDGE_SLACK_NS)
		sim_violate(s, "X2", "a process was not killed after its grace period", p->task, p->fence);
	judge_exited(s, p, o);
}
