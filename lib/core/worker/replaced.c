/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * X6: a new incarnation may be a second machine with the same name, so it does not show that the old one is dead. The old
 * attempts keep their leases, unless the new incarnation gives one of two proofs:
 *
 *      it has the very next number     Only a process that has seen the old one end uses that number.
 *      DTSS_TAG_REPLACES               It has cleaned up after the old one, in the same work directory.
 *
 * Both are in the worker's record, so the next leader comes to the same conclusion.
 */
static int replaced_proves(uint64_t old, uint64_t incarnation, const char *const *tags, size_t tag_count)
{
	DTSS_ASSERT(old < incarnation);
	return incarnation == old + 1 || packed_replaces(tags, tag_count, old);
}

int worker_outlived(const struct dtss_sched *s, const struct worker *w, uint64_t incarnation)
{
	return incarnation < w->incarnation &&
	       (!sched_since(s, RULES_0_4) ||
		replaced_proves(incarnation, w->incarnation, w->shape.tags, w->shape.tag_count));
}

int worker_has_twin(const struct dtss_sched *s, const struct worker *w)
{
	const struct task *t;

	for (t = w->live; t; t = t->tries->next_live)
		if (task_live(t)->incarnation < w->incarnation && !worker_outlived(s, w, task_live(t)->incarnation))
			return 1;
	return 0;
}

int worker_conflicts(const struct dtss_sched *s, const struct dtss_heartbeat *hb)
{
	const struct worker *w = worker_find(s, hb->name);
	const struct task *t;

	if (!w || w->kind != DTSS_WORKER_AGENT || hb->incarnation <= w->incarnation)
		return 0;
	for (t = w->live; t; t = t->tries->next_live)
		if (!replaced_proves(task_live(t)->incarnation, hb->incarnation, hb->tags, hb->tag_count))
			return 1;
	return w->status == DTSS_WORKER_ONLINE && !w->stopping &&
	       !replaced_proves(w->incarnation, hb->incarnation, hb->tags, hb->tag_count);
}
