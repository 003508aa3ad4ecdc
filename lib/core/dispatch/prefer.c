/* SPDX-License-Identifier: MIT */
#include "core/dispatch/prefer.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/avoid.h"

/*
 * A task that waits for another task lends its slot. Without a preference, that slot would go to the oldest ready task,
 * which may start to wait as well.
 */

int prefer_any(const struct worker *w)
{
	uint32_t i;

	for (i = 0; w->kind == DTSS_WORKER_AGENT && i < w->shape.tag_count; i++)
		if (packed_preference(w->shape.tags[i]) != 0)
			return 1;
	return 0;
}

static int prefer_grant(struct dtss_sched *s, struct dtss_time now, struct worker *w, size_t *budget)
{
	uint32_t i;

	for (i = 0; i < w->shape.tag_count && *budget != 0; i++) {
		uint64_t id = packed_preference(w->shape.tags[i]);
		struct task *t = id != 0 ? task_find(s, id) : NULL;

		if (t == NULL || !t->ready.queued || !pool_fits(&w->entry, &t->lane->requirement->pool))
			continue;
		if (gate_closed(s, now, t)) /* S35: a preference overrides no hold and no limit. */
			continue;
		if (avoid_waits(t) && avoid_choose(s, t, w) != w)
			continue;
		if (dispatch_grant(s, now, t, w, budget) != 0)
			return DTSS_E_NOMEM;
	}
	return 0;
}

int prefer_run(struct dtss_sched *s, struct dtss_time now, size_t *budget)
{
	struct worker *w;

	for (w = s->improved; w != NULL; w = w->next_improved)
		if (prefer_grant(s, now, w, budget) != 0)
			return DTSS_E_NOMEM;
	return 0;
}
