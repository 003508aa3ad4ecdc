/* SPDX-License-Identifier: MIT */
#include "core/engine.h"
#include "core/dispatch/prefetch.h"

/*
 * S35: an array creates indices ahead of time, and a retry adds one at any time. Its hold and its limits are therefore
 * checked again when an index is about to get its first attempt. An index that may not start stays ready, but waits in a
 * queue of its array, so that it blocks no other task:
 *
 *      queue of its requirement ── next in line, gate closed ──► array.gated[]
 *                 ▲                                                    │
 *                 └──── the best one, at each change while it is open ─┘
 *
 * The best index that may start is thus always in dispatch: when it leaves, that change brings the next one. Which queue an
 * index is in does not affect any decision, and is neither stored nor part of a snapshot.
 *
 * S21: order.c needs both the best aged task and the best task that has not aged, so these wait in separate queues.
 */
static int gate_failed(const struct array *a, int retried)
{
	const struct record_links *links = &a->task->kin->links;

	return a->max_failed && links->array.failed >= a->max_failed + (retried ? links->tolerated : 0);
}

static enum array_gate gate_of(const struct array *a, int retried)
{
	if (a->task->state != DTSS_TASK_RUNNING)
		return GATE_NOT_RUNNING;
	if (gate_failed(a, retried))
		return GATE_MAX_FAILED;
	return a->max_active && a->started + a->stopping >= a->max_active ? GATE_MAX_ACTIVE : GATE_OPEN;
}

enum array_gate array_gate(const struct dtss_sched *s, const struct task *t)
{
	const struct kin *k = task_kin(t);

	DTSS_ASSERT(t->state == DTSS_TASK_READY);
	if (!k->array || (t->attempt_count && !prefetch_void(s, t)) || !sched_since(s, RULES_0_3))
		return GATE_OPEN;
	return gate_of(k->array, k->retry_of != 0);
}

void array_gate_divert(struct dtss_sched *s, struct task *t)
{
	struct kin *k = t->kin;

	DTSS_ASSERT(k->array && !k->gated);
	dispatch_unqueue(s, t);
	k->gated = &k->array->gated[k->retry_of != 0][t->ready.aged && sched_since(s, RULES_0_4)];
	ready_push(k->gated, &t->ready);
}

void array_gate_update(struct dtss_sched *s, struct array *a)
{
	for (int retried = 0; retried < 2; retried++) {
		for (int aged = 0; aged < 2; aged++) {
			struct task *t = (struct task *)ready_head(&a->gated[retried][aged]);

			if (!t || gate_of(a, retried) != GATE_OPEN)
				continue;
			dispatch_unqueue(s, t);
			dispatch_queue(s, t);
		}
	}
}

/* While an index is running, the retry of a failed one can still bring the array back under its limit. */
int array_gives_up(const struct dtss_sched *s, const struct array *a)
{
	return sched_since(s, RULES_0_3) && a->live > 0 && a->started == 0 && gate_failed(a, a->retried > 0);
}
