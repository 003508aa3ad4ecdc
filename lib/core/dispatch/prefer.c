/* SPDX-License-Identifier: MIT */
#include "core/dispatch/prefer.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/avoid.h"

/*
 * A task that waits for another task lends its slot. Without a preference, that slot would go to the oldest ready task,
 * which may start to wait as well. The preference is a tag, so it needs no new message and older schedulers ignore it.
 */
#define PREFER_TAG "dtss:prefers:"

/* Returns the ID in the tag, or 0 if the tag is not a preference. */
static uint64_t prefer_id(const char *tag)
{
	uint64_t id = 0;

	if (strncmp(tag, PREFER_TAG, sizeof PREFER_TAG - 1) != 0)
		return 0;
	for (tag += sizeof PREFER_TAG - 1; *tag >= '0' && *tag <= '9' && id <= DTSS_TASK_ID_MAX; tag++)
		id = id * 10 + (uint64_t)(*tag - '0');
	return *tag == '\0' && id <= DTSS_TASK_ID_MAX ? id : 0;
}

int prefer_any(const struct worker *w)
{
	uint32_t i;

	for (i = 0; w->kind == DTSS_WORKER_AGENT && i < w->shape.tag_count; i++)
		if (prefer_id(w->shape.tags[i]) != 0)
			return 1;
	return 0;
}

static int prefer_grant(struct dtss_sched *s, struct dtss_time now, struct worker *w, size_t *budget)
{
	uint32_t i;

	for (i = 0; i < w->shape.tag_count && *budget != 0; i++) {
		uint64_t id = prefer_id(w->shape.tags[i]);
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
