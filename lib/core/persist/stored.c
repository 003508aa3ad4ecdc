/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/* What a batch caused leaves when the batch is durable. */
static void stored_release(struct dtss_sched *s, struct dtss_time now, uint64_t seq)
{
	DTSS_ASSERT(seq <= s->closed_seq);
	DTSS_ASSERT(s->ring.count <= s->ring.cap);
	while (s->ring.released < s->ring.count) {
		struct pending *p = &s->ring.at[(s->ring.head + s->ring.released) & (s->ring.cap - 1)];
		struct task *t;
		struct attempt *a;

		if (p->seq > seq)
			return;
		s->ring.released++;
		if (p->type != DTSS_MESSAGE_ASSIGN)
			continue;
		t = task_find(s, p->u.message.task);
		a = t ? task_live(t) : NULL;
		if (!a || a->fence != p->u.message.fence)
			continue;
		if (a->worker && a->worker->incarnation == a->incarnation)
			p->u.message.heartbeat = a->worker->heartbeat;
		if (a->sent) { /* again; it waited for what stood before it, while its lease ran */
			p->u.message.lease_ms = attempt_lease_left_ms(s, now, t);
			continue;
		}
		a->sent = 1; /* the lease runs from here */
		t->tries->renewed_ns = now.mono_ns;
		t->tries->phase_ns = now.mono_ns;
		task_arm(s, now, t);
	}
}

void dtss_sched_stored(struct dtss_sched *s, struct dtss_time now, uint64_t seq)
{
	DTSS_ASSERT(seq <= s->closed_seq);
	DTSS_ASSERT(seq >= s->stored_seq);
	s->stored_seq = seq;
	if (seq == s->closed_seq)
		s->closed.in_flight = 0;
	stored_release(s, now, seq);
	while (s->retiring_head && s->retiring_head->u.retired_seq <= seq) {
		struct task *t = s->retiring_head;

		s->retiring_head = task_next(t);
		if (!s->retiring_head)
			s->retiring_tail = NULL;
		ids_clear(&s->tasks, &s->mem, t->ready.id);
		task_free(s, t);
	}
	removals_stored(s, seq);
}

uint64_t dtss_sched_seq(const struct dtss_sched *s)
{
	return s->answer_seq == DTSS_NEVER ? s->meta.seq : s->answer_seq;
}
