/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/spec.h"
#include "core/owner/owner.h"

/* All new lanes are allocated before any task moves, so that a lack of memory changes nothing. */
struct owner_move {
	struct task *task;
	struct lane *lane;
};

static int owner_switch_add(struct dtss_sched *s, struct owner_switch *change, struct task *t)
{
	struct lane *lane;

	if (sched_grow(s, (void **)&change->moves, &change->cap, change->count + 1, sizeof *change->moves) != 0)
		return DTSS_E_NOMEM;
	lane = lane_get_for(s, t);
	if (lane == NULL)
		return DTSS_E_NOMEM;
	change->moves[change->count++] = (struct owner_move){ t, lane };
	return 0;
}

int owner_switch_prepare(struct dtss_sched *s, struct queue *q, const struct dtss_queue_policy *to,
			 struct owner_switch *change)
{
	struct task *t;
	uint64_t at = 0;

	if (q->fair.by_owner == queue_policy_has(to, DTSS_QUEUE_FAIR_BY_OWNER))
		return 0;
	change->queue = q;
	q->fair.by_owner ^= 1;
	while ((t = ids_walk(&s->tasks, &at)) != NULL)
		if (t->queue == q && owner_switch_add(s, change, t) != 0)
			return DTSS_E_NOMEM;
	return 0;
}

/* Takes the task out of its tenant and lane (-1), or puts it in (1). A gated index waits outside its lane. */
static void owner_switch_count(struct dtss_sched *s, struct task *t, int change)
{
	if (task_live(t) != NULL)
		fair_count_running(s, t, change);
	if (t->state != DTSS_TASK_READY)
		return;
	fair_count_ready(s, t, change);
	if (!task_kin(t)->gated)
		(change > 0 ? dispatch_queue : dispatch_unqueue)(s, t);
}

void owner_switch_end(struct dtss_sched *s, struct dtss_time now, struct owner_switch *change, int commit)
{
	const int is_counted = commit && s->epoch != 0;

	if (change->queue == NULL)
		return;
	for (size_t i = 0; is_counted && i < change->count; i++)
		owner_switch_count(s, change->moves[i].task, -1);
	for (size_t i = 0; i < change->count; i++) {
		const struct owner_move *move = &change->moves[i];

		lane_put(s, commit ? move->task->lane : move->lane);
		if (commit)
			move->task->lane = move->lane;
		if (is_counted)
			owner_switch_count(s, move->task, 1);
	}
	sched_free(s, change->moves, change->cap * sizeof *change->moves);
	if (commit)
		owner_update(s, now, change->queue);
	else
		change->queue->fair.by_owner ^= 1;
}

void owner_switch_loaded(struct dtss_sched *s)
{
	void *item;

	for (size_t cursor = 0; map_next(&s->queues, &cursor, &item);) {
		struct queue *q = item;

		q->fair.by_owner = (uint8_t)queue_policy_has(&q->policy, DTSS_QUEUE_FAIR_BY_OWNER);
	}
}

int owner_join(struct dtss_sched *s, struct task *t)
{
	struct owner_move move;
	struct owner_switch change = { .moves = &move, .cap = 1 };

	if ((t->lane->tenant->owner != NULL) == t->queue->fair.by_owner)
		return 0;
	if (owner_switch_add(s, &change, t) != 0)
		return DTSS_E_NOMEM;
	lane_put(s, t->lane);
	t->lane = move.lane;
	return 0;
}
