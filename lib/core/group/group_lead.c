/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "core/engine.h"
#include "base/sort.h"

/* Groups as they were stored, and the tasks that were loaded beside them. */
int group_decode(struct group *g, const uint8_t *data, size_t len)
{
	uint32_t kind, flags, state, news;
	struct wire_in in;
	int error = wire_open(&in, data, len, &kind, &flags);

	DTSS_ASSERT(data != NULL);
	DTSS_ASSERT(g->live == 0);
	if (error || kind != WIRE_GROUP)
		return error ? error : DTSS_E_CORRUPT;
	g->closed = (uint8_t)wire_in_range(&in, wire_get8(&in), 0, 1);
	g->seq = wire_get64(&in);
	for (state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++)
		g->counts[state] = wire_get64(&in);
	news = wire_get_news(&in, WIRE_NEWS_KIND | GROUP_NEWS_UNMET | GROUP_NEWS_ORIGIN | GROUP_NEWS_RUN |
					  GROUP_NEWS_ALLOWED);
	if (news & GROUP_NEWS_UNMET)
		g->unmet = wire_get64(&in);
	if (news & GROUP_NEWS_ORIGIN) {
		g->owner = wire_get64(&in);
		g->queue = wire_get64(&in);
	}
	if (news & GROUP_NEWS_RUN)
		g->run = (uint8_t)wire_in_range(&in, wire_get8(&in), GROUP_RUN_STARTED, GROUP_RUN_QUEUED);
	if (news & GROUP_NEWS_ALLOWED)
		g->allowed = wire_get64(&in);
	return wire_close(&in);
}

static int group_before(const void *a, const void *b)
{
	return ((const struct group *)a)->seq < ((const struct group *)b)->seq;
}

int groups_lead(struct dtss_sched *s)
{
	struct group *g, *next, *all = NULL;
	struct value *v;
	int error;

	DTSS_ASSERT(s->epoch == 0 && s->group_count == 0);
	for (v = values_after_mail(s); v; v = v->next) {
		if (strncmp(v->name, GROUP_KIND, GROUP_KIND_LEN) != 0)
			continue;
		g = value_room(s, v, GROUP_LEN_MAX) == 0 ? group_new(s, v) : NULL;
		error = g ? group_decode(g, v->data, v->len) : DTSS_E_NOMEM;
		if (error)
			return error;
		g->next = all;
		all = g;
	}
	for (g = sort_list(all, offsetof(struct group, next), group_before); g; g = next) {
		next = g->next;
		g->next = NULL;
		group_rest(s, g);
	}
	return 0;
}

int group_join(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec)
{
	struct group *awaited = group_find(s, spec->after_group);

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(t->group == NULL);
	if (dtss_task_state_terminal(t->state))
		return 0;
	t->group = group_find(s, group_of(spec)); /* NULL: it is older than groups are */
	if (t->group) {
		t->group->live++;
		t->group->counts[t->state]++;
		group_rest(s, t->group);
	}
	if (!awaited || t->attempt_count)
		return 0;
	if (!kin_get(s, t))
		return DTSS_E_NOMEM;
	if (!t->kin->id)
		kin_enter(s, t);
	group_await(s, t, spec);
	group_wait_moved(s, t, t->state);
	return 0;
}

void groups_drop(struct dtss_sched *s)
{
	struct value *v;

	for (v = values_after_mail(s); v && s->group_count; v = v->next)
		if (v->group)
			group_free(s, v->group);
	s->ending = NULL;
	DTSS_ASSERT(s->group_count == 0);
	DTSS_ASSERT(s->group_idle == 0 && s->group_oldest == NULL);
}
