/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * A finished task leaves the store. The engine does not hold it any more; but whatever is stored goes through its batches,
 * so that stores, standbys and all who watch agree. Whoever read the task in the store before that was told must not make
 * anything of it: so the engine remembers which tasks are going, until they are gone.
 */
static int removal_equal(const void *item, const void *id)
{
	return ((const struct removal *)item)->id == *(const uint64_t *)id;
}

int removal_is_pending(const struct dtss_sched *s, uint64_t id)
{
	return map_find(&s->removals, hash_word(id), removal_equal, &id) != NULL;
}

static void removal_forget(struct dtss_sched *s)
{
	struct removal *m = s->removal_head;

	DTSS_ASSERT(m != NULL);
	DTSS_ASSERT(m != s->open.removals || !s->epoch || s->stored_seq < m->seq);
	s->removal_head = m->next;
	if (!s->removal_head)
		s->removal_tail = NULL;
	map_remove(&s->removals, hash_word(m->id), m);
	sched_free(s, m, sizeof *m);
}

void removals_stored(struct dtss_sched *s, uint64_t seq)
{
	while (s->removal_head && s->removal_head->seq <= seq)
		removal_forget(s);
}

void removals_drop(struct dtss_sched *s)
{
	while (s->removal_head)
		removal_forget(s);
}

static void removal_add(struct dtss_sched *s, struct dtss_time now, struct removal *m)
{
	struct dtss_event e = { 0 };

	DTSS_ASSERT((s->removal_head == NULL) == (s->removal_tail == NULL));
	DTSS_ASSERT(!removal_is_pending(s, m->id));
	e.type = DTSS_EVENT_REMOVED;
	e.task = m->id;
	e.from = m->state;
	if (s->removal_tail)
		s->removal_tail->next = m;
	else
		s->removal_head = m;
	s->removal_tail = m;
	map_insert(&s->removals, hash_word(m->id), m);
	batch_mark_removal(s, m);
	batch_event(s, now, &e);
	m->seq = e.seq;
}

int dtss_sched_remove(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint32_t state)
{
	struct removal *m;

	DTSS_ASSERT(s->open.event_count <= s->open.event_cap);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!id.v || id.v >= s->meta.next_task || removal_is_pending(s, id.v))
		return sched_problem(s, DTSS_E_NOT_FOUND, "id", "the ID of a task", 0);
	if (task_any(s, id.v))
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_TASK_UNFINISHED, "state", "a task that has ended");
	if (!dtss_task_state_terminal(state))
		return sched_problem(s, DTSS_E_INVALID, "state", "the task's terminal state", 0);
	if (batch_reserve(s, 1, BATCH_TASK_BYTES) != 0 || map_reserve(&s->removals, &s->mem, 1) != 0)
		return DTSS_E_NOMEM;
	m = sched_alloc(s, sizeof *m);
	if (!m)
		return DTSS_E_NOMEM;
	memset(m, 0, sizeof *m);
	m->id = id.v;
	m->state = state;
	removal_add(s, now, m);
	DTSS_ASSERT(s->removal_tail == m);
	return 0;
}
