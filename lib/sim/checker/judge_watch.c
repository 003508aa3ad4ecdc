/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S19: somebody who watches. He asks now and then, after a power cut and from a new leader too, goes on after the last event
 * that he saw, and must see each once, in order, and as it was committed. No run has so many that the oldest may be gone. */

static uint64_t watch_add(uint64_t sum, const struct dtss_event *e)
{
	const uint64_t words[] = { e->seq,
				   e->task,
				   e->fence,
				   e->worker,
				   (uint64_t)e->wall_ns,
				   (uint64_t)e->type << 48 | (uint64_t)e->from << 32 | (uint64_t)e->to << 16 |
					   e->cause };
	size_t i;

	for (i = 0; i < sizeof words / sizeof *words; i++)
		sum = (sum ^ words[i]) * UINT64_C(0x100000001b3) + (sum >> 29);
	return sum;
}

void judge_watch_committed(struct sim *s, const struct dtss_event *e)
{
	s->judge.committed_sum = watch_add(s->judge.committed_sum, e);
}

static void watch_batch(struct sim *s, const struct dtss_batch *b)
{
	struct sim_judge *j = &s->judge;
	size_t i;

	for (i = 0; i < b->event_count; i++) {
		if (b->events[i].seq <= j->watched_seq)
			continue;
		if (b->events[i].seq != j->watched_seq + 1)
			sim_violate(s, "S19", "an event watcher missed an event", b->events[i].seq, j->watched_seq);
		j->watched_seq = b->events[i].seq;
		j->watched_sum = watch_add(j->watched_sum, &b->events[i]);
	}
}

void judge_watch(struct sim *s)
{
	struct sim_judge *j = &s->judge;
	struct dtss_store_done done;
	struct dtss_store_op op;
	int error = 0;
	size_t i;

	memset(&op, 0, sizeof op);
	op.size = sizeof op;
	op.type = DTSS_STORE_EVENTS;
	while (!s->violation.id && error == 0) {
		op.u.follow.seq = j->watched_seq;
		error = disk_inner(s, &op, &done);
		for (i = 0; error == 0 && i < done.u.events.count; i++)
			watch_batch(s, done.u.events.batches[i]);
	}
	if (s->violation.id)
		return;
	if (error != DTSS_E_AGAIN || j->watched_seq != j->last_seq)
		sim_violate(s, "S19", "an event watcher did not reach the last event", j->watched_seq, j->last_seq);
	else if (j->watched_sum != j->committed_sum)
		sim_violate(s, "S19", "an event watcher saw events that were not committed", j->watched_seq, 0);
}
