/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/* An operator declares a worker dead, which ends its leases and any grace period. Heartbeats are evidence to the contrary. */
int worker_declare_dead(struct dtss_sched *s, struct dtss_time now, const char *name)
{
	const struct dtss_typed_outcome lost = { .cause = DTSS_CAUSE_LOST };
	struct task *t, *next;
	struct worker *w;
	size_t transitions;
	int alive;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	w = worker_find(s, name);
	if (!w)
		return sched_problem(s, DTSS_E_NOT_FOUND, "worker", "the name of a registered worker", 0);
	alive = w->status == DTSS_WORKER_ONLINE && (w->live || !w->stopping);
	if (alive && !worker_has_twin(s, w))
		return sched_problem(s, DTSS_E_STATE, "worker",
				     "one that is not online; stop it, and wait until it is suspicious or offline", 0);
	transitions = 2 * (size_t)w->leased + 1;
	if (batch_reserve(s, transitions, transitions * BATCH_BYTES + worker_record_bound(w)) != 0)
		return DTSS_E_NOMEM;
	for (t = w->live; t; t = next) {
		next = t->tries->next_live;
		if (!alive || task_live(t)->incarnation < w->incarnation)
			attempt_end(s, now, t, &lost, NULL);
	}
	if (!alive)
		worker_forget(s, now, w, DTSS_CAUSE_LOST);
	s->due_at_once = 1;
	return 0;
}
