/* SPDX-License-Identifier: MIT */
#include "core/worker/lease.h"
#include "core/driver.h"
#include "core/task/loss.h"
#include "core/task/timeout.h"

/*
 * Until when may an attempt run? This file is the scheduler's side of that rule, and lib/agent/lease.c is the worker's.
 * "Leases" in dtss_failure_model(7) compares the two, and shows why the worker's deadline always comes first (X6).
 */

#define LEASE_STOP_STEP_MS 1000 /* Each heartbeat repeats a stop deadline, and its transit time is no change. */

static uint64_t lease_later(uint64_t a_ns, uint64_t b_ns)
{
	return a_ns > b_ns ? a_ns : b_ns;
}

/* A new leader starts every lease in full, which covers a worker's renewals while no scheduler was leading. */
static uint64_t grant_lease_ns(const struct dtss_sched *s, const struct task *t)
{
	return t->tries->renewed_ns + s->cfg.lease_ms * NS_PER_MS;
}

/* A worker that has announced a stop deadline relies on no grace period after it. */
static uint64_t limit_by_stop(const struct task *t, uint64_t grace_ns)
{
	return t->tries->stop_ns && t->tries->stop_ns < grace_ns ? t->tries->stop_ns : grace_ns;
}

/* It is stored with the attempt, so a new leader starts it in full too. */
static uint64_t grant_extended_ns(const struct task *t)
{
	return limit_by_stop(t, t->tries->renewed_ns + task_live(t)->lease_ms * NS_PER_MS);
}

/* absence.c keeps one wait for the grace periods of all earlier leaders, until the worker acknowledges this leader. */
uint64_t lease_downtime_ns(const struct dtss_sched *s, const struct task *t)
{
	return task_live(t)->worker->away ? limit_by_stop(t, s->away_until_ns) : 0;
}

uint64_t lease_end_ns(const struct dtss_sched *s, const struct task *t)
{
	return lease_later(grant_lease_ns(s, t), lease_later(grant_extended_ns(t), lease_downtime_ns(s, t)));
}

/* A silence that only an extended lease has bridged does not count for the timeout, so the worker has time to report. */
void lease_renew(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct tries *r = t->tries;
	const int is_extended = task_live(t)->lease_ms != 0;

	if (is_extended && now.mono_ns > grant_lease_ns(s, t) && r->phase_ns <= r->renewed_ns)
		r->phase_ns += now.mono_ns - r->renewed_ns;
	r->renewed_ns = now.mono_ns;
	if (is_extended)
		task_arm(s, now, t);
}

/* ---- for the driver ---- */

int lease_get(const struct dtss_sched *s, struct dtss_time now, const struct dtss_heartbeat *hb,
	      const struct dtss_held *held, struct lease_view *ret_view)
{
	const struct task *t = task_find(s, held->task.v);
	const struct attempt *a = t ? task_live(t) : NULL;

	if (!a || a->fence != held->fence || a->incarnation != hb->incarnation ||
	    strcmp(a->worker_name->text, hb->name) != 0)
		return 0;
	*ret_view = (struct lease_view){ .terms = { .fence = a->fence, .lease_ms = a->lease_ms },
					 .terms_seq = s->terms_seq };
	ret_view->terms.timeout_ms = timeout_terms_ms(t);
	ret_view->is_running = a->state == DTSS_ATTEMPT_RUNNING;
	ret_view->has_no_requeue = loss_is_fatal(t);
	if (ret_view->is_running && now.wall_ns > a->started_ns)
		ret_view->age_ms = ((uint64_t)now.wall_ns - (uint64_t)a->started_ns) / NS_PER_MS;
	return 1;
}

int lease_extend(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t lease_ms)
{
	struct task *t = s->epoch ? task_find(s, id.v) : NULL;
	struct attempt *a = t ? task_live(t) : NULL;

	if (!a || a->state != DTSS_ATTEMPT_RUNNING || a->lease_ms >= lease_ms || s->leaving)
		return DTSS_E_STATE;
	if (lease_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	if (batch_reserve(s, 1, BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	a->lease_ms = lease_ms;
	batch_mark_task(s, t, MARK_TASK | MARK_ATTEMPT);
	batch_event(s, now, &(struct dtss_event){ .type = DTSS_EVENT_VALUE, .to = 1 });
	s->terms_seq = s->meta.seq;
	task_arm(s, now, t);
	return 0;
}

int lease_stop_by(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t wait_ms)
{
	struct task *t = s->epoch ? task_find(s, id.v) : NULL;
	const uint64_t stop_ns = now.mono_ns + wait_ms * NS_PER_MS;

	if (!t || !task_live(t) || wait_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_STATE;
	if (t->tries->stop_ns && t->tries->stop_ns < stop_ns + LEASE_STOP_STEP_MS * NS_PER_MS)
		return DTSS_E_STATE;
	t->tries->stop_ns = stop_ns;
	task_arm(s, now, t);
	return 0;
}

void lease_put_stops(const struct dtss_sched *s, struct dtss_time now, struct wire_out *out)
{
	for (const struct worker *w = s->first_worker; w; w = w->next) {
		for (const struct task *t = w->live; t; t = t->tries->next_live) {
			const uint64_t stop_ns = t->tries->stop_ns;

			if (stop_ns == 0 || out->len + 3 * sizeof(uint64_t) > DTSS_VALUE_BYTES_MAX)
				continue;
			wire_put64(out, t->ready.id);
			wire_put64(out, task_live(t)->fence);
			wire_put64(out, stop_ns > now.mono_ns ? (stop_ns - now.mono_ns) / NS_PER_MS + 1 : 1);
		}
	}
}
