/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/* S72: extended leases, and the stop deadlines that cut them short. */

void judge_terms_record(struct sim *s, const struct dtss_attempt_record *r, uint64_t lease_ms)
{
	struct judge_fence *f = judge_fence(s, r->view.fence);
	const int is_live = r->view.state != DTSS_ATTEMPT_ENDED;
	const int suits_any_worker = draw_long_job_ms(s) || judge_task(s, r->id)->no_requeue;
	const int is_own_agent = !s->shared.on && strcmp(r->view.worker, SIM_OWN_AGENT) == 0;
	const int is_deserved = draw_extends_leases(s) && (suits_any_worker || is_own_agent);

	if (!f)
		return;
	if (is_live && lease_ms < f->extended_ms)
		sim_violate(s, "S72", "an extended lease was shortened", r->id, f->fence);
	if (lease_ms && (!is_live || !is_deserved || r->view.state == DTSS_ATTEMPT_LEASED))
		sim_violate(s, "S72", "an attempt has an extended lease without a reason", r->id, f->fence);
	if (lease_ms <= f->extended_ms)
		return;
	SOMETIMES(s, SIM_PROBE_LEASE_EXTENDED);
	if (!suits_any_worker)
		SOMETIMES(s, SIM_PROBE_OWN_AGENT_EXTENDED);
	f->extended_ms = lease_ms;
}

void judge_terms_stops_record(struct sim *s, const struct dtss_value_record *r)
{
	struct wire_in in = wire_part(r->data, r->len);

	(void)wire_get64(&in); /* lease_ms */
	while (in.left > 0 && !in.failed) {
		(void)wire_get64(&in); /* the task */
		struct judge_fence *f = judge_fence(s, wire_get64(&in));

		(void)wire_get64(&in); /* the wait */
		if (f)
			f->is_stop_stored = 1;
	}
}

void judge_terms_sent(struct sim *s, const struct dtss_message *m)
{
	const uint64_t stop_ms = DTSS_MESSAGE_STOP_MS(m);

	for (size_t i = 0; stop_ms && i < m->u.heartbeat.heartbeat.held_count; i++) {
		struct judge_fence *f = judge_fence(s, m->u.heartbeat.heartbeat.held[i].fence);

		if (f && !f->stop_true_ns)
			f->stop_true_ns = s->true_ns + stop_ms * NS_PER_MS;
	}
}

void judge_terms_heard(struct sim *s, struct judge_fence *f, const struct dtss_message *m, const struct dtss_held *held)
{
	const struct judge_reign *r = &s->judge.reign;
	const uint64_t stop_ms = DTSS_MESSAGE_STOP_MS(m);
	const uint64_t wait_ms = stop_ms + stop_ms / 10 + s->judge.cfg.lease_ms;
	/* L2: a leader keeps a deadline that it has loaded, unless this one is at least a second earlier. */
	const uint64_t step_ms = f->is_stop_stored ? 1000 : 0;

	if (!stop_ms || m->u.heartbeat.heartbeat.epoch != r->epoch || held->state != DTSS_ATTEMPT_RUNNING ||
	    f->stop_reign == r->count)
		return;
	f->stop_wait_ns = judge_now(s, r->scheduler).mono_ns + (wait_ms + step_ms) * NS_PER_MS;
	f->stop_reign = r->count;
}

void judge_terms_told(struct sim *s, const struct dtss_message_answer *a)
{
	for (size_t i = 0; i < a->term_count; i++) {
		const struct judge_fence *f = judge_fence(s, a->terms[i].fence);

		if (f && f->live && a->terms[i].lease_ms > f->extended_ms)
			sim_violate(s, "S72", "an extended lease was promised before it was stored", f->task, f->fence);
	}
}

void judge_terms_answered(struct sim *s, const struct dtss_message_answer *a, uint64_t sent_ns)
{
	for (size_t i = 0; i < a->term_count; i++) {
		struct judge_fence *f = judge_fence(s, a->terms[i].fence);

		if (f && a->terms[i].lease_ms && sent_ns >= f->extended_true_ns) {
			f->extended_true_ns = sent_ns;
			f->extended_told_ms = a->terms[i].lease_ms;
		}
	}
}

int judge_terms_may_have_stopped(const struct sim *s, const struct judge_fence *f)
{
	const uint64_t lease_ns = s->judge.cfg.lease_ms * NS_PER_MS;

	return f->stop_true_ns && (s->wild || s->true_ns >= f->stop_true_ns + lease_ns - lease_ns / 16);
}

void judge_terms_lost(struct sim *s, const struct judge_fence *f)
{
	const uint64_t now = s->judge.silence_ns, lease_ns = f->extended_ms * NS_PER_MS;
	const uint64_t told_ns = f->extended_told_ms * NS_PER_MS;
	const int was_renewed = f->renewed_ns && f->renewed_ns <= now && f->renewed_true_ns <= s->judge.event_true;
	const int is_early = was_renewed && now < f->renewed_ns + lease_ns;

	if (!lease_ns)
		return;
	if (judge_terms_may_have_stopped(s, f)) {
		if (is_early)
			SOMETIMES(s, SIM_PROBE_STOP_DEADLINE_USED);
		return;
	}
	SOMETIMES(s, SIM_PROBE_EXTENDED_LEASE_EXPIRED);
	if (is_early || (told_ns && !s->wild && s->judge.event_true &&
			 s->judge.event_true < f->extended_true_ns + told_ns - told_ns / 32))
		sim_violate(s, "S72", "an extended lease expired too early", f->task, f->fence);
}

uint64_t judge_terms_term_ns(const struct judge_fence *f)
{
	return f->extended_told_ms ? f->extended_true_ns + judge_term_ns(f->extended_told_ms) : 0;
}

uint64_t judge_terms_end_ns(const struct sim *s, const struct judge_fence *f)
{
	const uint64_t lease_ns = f->renewed_max_ns + s->judge.cfg.lease_ms * NS_PER_MS;
	uint64_t extended_ns = f->renewed_max_ns + f->extended_ms * NS_PER_MS;

	if (f->stop_reign == s->judge.reign.count && f->stop_wait_ns < extended_ns)
		extended_ns = f->stop_wait_ns;
	return extended_ns > lease_ns ? extended_ns : lease_ns;
}
