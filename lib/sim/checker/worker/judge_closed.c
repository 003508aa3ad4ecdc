/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S13: a worker whose connection has closed gets no task until the scheduler hears from it again. */

void judge_closed(struct sim *s, uint32_t scheduler, uint32_t worker)
{
	const struct sim_worker *real = &s->workers[worker];
	struct judge_worker *w = judge_worker_named(s, real->name);
	struct judge_heard *h = &w->heard[scheduler];
	const int has_sent_since = real->connection.incarnation != real->closed.incarnation ||
				   real->connection.heartbeat != real->closed.heartbeat;

	h->closed_true_ns = s->true_ns;
	h->is_closed = !has_sent_since && h->incarnation == real->closed.incarnation;
	if (h->is_closed && w->leased)
		SOMETIMES(s, SIM_PROBE_CLOSED_BUSY);
}

int judge_is_closed(const struct sim *s, const struct judge_worker *w, uint64_t at_true_ns)
{
	const struct judge_heard *h = &w->heard[s->judge.reign.scheduler];

	return h->is_closed && h->closed_true_ns <= at_true_ns && h->incarnation == w->now.incarnation;
}
