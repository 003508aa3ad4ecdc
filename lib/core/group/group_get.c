/* SPDX-License-Identifier: MIT */
#include "core/persist/snapshot.h"

/* What the driver asks of groups. */
int group_close(struct dtss_sched *s, struct dtss_time now, const char *name)
{
	struct group *g = group_find(s, name);
	struct open_batch *o = &s->open;
	struct dtss_event e = { 0 };

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!g)
		return sched_problem(s, DTSS_E_NOT_FOUND, "group", "the name of a group", 0);
	if (g->closed)
		return 0;
	if (batch_reserve(s, 1, GROUP_RECORD_BYTES) != 0 ||
	    sched_grow(s, (void **)&o->values, &o->value_cap, o->value_count + 1, sizeof *o->values) != 0)
		return DTSS_E_NOMEM;
	DTSS_ASSERT(g->lasts <= g->live);
	g->closed = 1;
	group_mark(s, g);
	e.type = DTSS_EVENT_VALUE;
	e.to = 1;
	batch_event(s, now, &e);
	group_settle(s, g);
	return 0;
}

static void group_view(const struct group *g, struct dtss_group *ret_group)
{
	uint32_t state;

	DTSS_ASSERT(g->lasts <= g->live);
	memset(ret_group, 0, sizeof *ret_group);
	ret_group->size = sizeof *ret_group;
	ret_group->name = group_name(g);
	ret_group->closed = g->closed;
	ret_group->ended = g->closed && !g->live;
	memcpy(ret_group->tasks, g->counts, sizeof ret_group->tasks);
	for (state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++)
		ret_group->tasks[DTSS_TASK_NEW] += g->counts[state];
}

int group_get(const struct dtss_sched *s, const char *name, struct dtss_group *ret)
{
	const struct group *g = group_find(s, name);

	if (!g)
		return DTSS_E_NOT_FOUND;
	DTSS_ASSERT(strcmp(group_name(g), name) == 0);
	group_view(g, ret);
	return 0;
}

int group_origin(const struct dtss_sched *s, const char *name, struct group_origin *ret)
{
	const struct group *g = group_find(s, name);

	if (!g)
		return DTSS_E_NOT_FOUND;
	ret->owner = g->owner;
	ret->queue = g->queue;
	return 0;
}

int group_next(const struct dtss_sched *s, const void **at, struct dtss_group *ret)
{
	const struct value *v = *at ? ((const struct value *)*at)->next : values_after_mail(s);

	while (v && !v->group)
		v = v->next;
	*at = v;
	if (!v)
		return DTSS_E_NOT_FOUND;
	DTSS_ASSERT(v->group != NULL);
	group_view(v->group, ret);
	return 0;
}

int group_next_recent(const struct dtss_sched *s, const void **at, struct dtss_group *ret)
{
	const struct group *g = *at;
	const struct value *v = g ? g->value->prev : s->value_last;

	if (g && g->idle) {
		g = g->older;
	} else {
		while (v && (!v->group || v->group->idle))
			v = v->prev;
		g = v ? v->group : s->group_newest;
	}
	*at = g;
	if (!g)
		return DTSS_E_NOT_FOUND;
	DTSS_ASSERT(g->value->group == g);
	group_view(g, ret);
	return 0;
}
