/* SPDX-License-Identifier: MIT */
#include "codec/scope.h"
#include "codec/wire.h"
#include "core/persist/snapshot.h"

/* Groups, and what is counted of them: group.h draws it. Who waits for one is in group_wait.c. */
const char *group_name(const struct group *g)
{
	DTSS_ASSERT(g->value != NULL);
	DTSS_ASSERT(g->value->name_len > GROUP_KIND_LEN);
	return g->value->name + GROUP_KIND_LEN;
}

static void group_key(char key[GROUP_KIND_LEN + DTSS_NAME_LEN_MAX + 1], const char *name)
{
	DTSS_ASSERT(strlen(name) <= DTSS_NAME_LEN_MAX);
	memcpy(key, GROUP_KIND, GROUP_KIND_LEN);
	memcpy(key + GROUP_KIND_LEN, name, strlen(name) + 1);
}

static struct group *group_look(const struct dtss_sched *s, const char *name)
{
	char key[GROUP_KIND_LEN + DTSS_NAME_LEN_MAX + 1];
	const struct value *v;

	group_key(key, name);
	v = value_find(s, key);
	return v ? v->group : NULL;
}

struct group *group_find(const struct dtss_sched *s, const char *name)
{
	return name && strlen(name) <= DTSS_NAME_LEN_MAX ? group_look(s, name) : NULL;
}

const char *group_of(const struct dtss_task_spec *spec)
{
	size_t i;

	DTSS_ASSERT(spec->label_count == 0 || spec->labels != NULL);
	DTSS_ASSERT(spec->label_count <= DTSS_LABELS_MAX);
	for (i = 0; i < spec->label_count && !spec->array_of; i++) /* the array itself stands for its indices */
		if (strcmp(spec->labels[i].name, DTSS_LABEL_GROUP) == 0)
			return spec->labels[i].value[0] ? spec->labels[i].value : NULL;
	return NULL;
}

int group_is_final(const struct dtss_task_spec *spec)
{
	const char *name = group_of(spec);

	return name && spec->after_group && strcmp(name, spec->after_group) == 0;
}

/* The first final task closes its group, so an open group has none. */
int group_retry_reopens(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	const struct group *g = group_find(s, group_of(spec));

	return g && g->closed && !group_is_final(spec);
}

/* ---- what is stored ---- */

size_t group_encode(const struct group *g, uint8_t *buf, size_t cap)
{
	struct wire_out out;
	uint32_t state;

	wire_begin(&out, buf, cap, WIRE_GROUP, 0);
	wire_put8(&out, g->closed);
	wire_put64(&out, g->seq);
	for (state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++)
		wire_put64(&out, g->counts[state]);
	wire_put_news(&out, WIRE_NEWS_KIND | (g->unmet ? GROUP_NEWS_UNMET : 0) | (g->owner ? GROUP_NEWS_ORIGIN : 0) |
				    (g->run ? GROUP_NEWS_RUN : 0) | (g->allowed ? GROUP_NEWS_ALLOWED : 0));
	if (g->unmet)
		wire_put64(&out, g->unmet);
	if (g->owner) {
		wire_put64(&out, g->owner);
		wire_put64(&out, g->queue);
	}
	if (g->run)
		wire_put8(&out, g->run);
	if (g->allowed)
		wire_put64(&out, g->allowed);
	return wire_end(&out);
}

void group_mark(struct dtss_sched *s, struct group *g)
{
	struct value *v = g->value;

	DTSS_ASSERT(v->cap >= GROUP_LEN_MAX);
	v->len = group_encode(g, v->data, v->cap);
	DTSS_ASSERT(v->len <= GROUP_LEN_MAX);
	batch_mark_value(s, v);
}

/* ---- those that nothing needs, by when that began: the oldest goes when there are too many ---- */

static void idle_remove(struct dtss_sched *s, struct group *g)
{
	DTSS_ASSERT(g->idle && s->group_idle > 0);
	*(g->older ? &g->older->newer : &s->group_oldest) = g->newer;
	*(g->newer ? &g->newer->older : &s->group_newest) = g->older;
	g->older = g->newer = NULL;
	g->idle = 0;
	s->group_idle--;
	DTSS_ASSERT((s->group_oldest == NULL) == (s->group_idle == 0));
}

static void idle_insert(struct dtss_sched *s, struct group *g)
{
	struct group *before = s->group_newest;

	DTSS_ASSERT(!g->idle && !g->older && !g->newer);
	while (before && before->seq > g->seq)
		before = before->older;
	g->older = before;
	g->newer = before ? before->newer : s->group_oldest;
	*(before ? &before->newer : &s->group_oldest) = g;
	*(g->newer ? &g->newer->older : &s->group_newest) = g;
	g->idle = 1;
	s->group_idle++;
	DTSS_ASSERT(s->group_newest != NULL && s->group_oldest != NULL);
}

void group_rest(struct dtss_sched *s, struct group *g)
{
	int idle = !g->live && !g->refs && !g->prepared && !g->ending && !g->run;

	DTSS_ASSERT(g->lasts <= g->refs);
	DTSS_ASSERT(!g->fresh || g->prepared);
	if (idle && !g->idle)
		idle_insert(s, g);
	else if (!idle && g->idle)
		idle_remove(s, g);
}

/* ---- from the first task on ---- */

struct group *group_new(struct dtss_sched *s, struct value *v)
{
	struct group *g = sched_alloc(s, sizeof *g);

	DTSS_ASSERT(v->group == NULL);
	if (!g)
		return NULL;
	memset(g, 0, sizeof *g);
	g->value = v;
	v->group = g;
	s->group_count++;
	DTSS_ASSERT(s->group_count <= s->values.count + 1);
	return g;
}

void group_free(struct dtss_sched *s, struct group *g)
{
	DTSS_ASSERT(g->value->group == g);
	DTSS_ASSERT(s->group_count > 0);
	if (g->idle)
		idle_remove(s, g);
	s->group_fresh -= g->fresh;
	s->group_count--;
	g->value->group = NULL;
	sched_free(s, g, sizeof *g);
}

struct group *group_make(struct dtss_sched *s, const char *name)
{
	char key[GROUP_KIND_LEN + DTSS_NAME_LEN_MAX + 1];
	struct value *v;
	struct group *g;

	DTSS_ASSERT(name[0] != 0);
	group_key(key, name);
	v = value_new(s, key);
	if (!v)
		return NULL;
	g = value_room(s, v, GROUP_LEN_MAX) == 0 ? group_new(s, v) : NULL;
	if (!g) {
		value_free(s, v);
		return NULL;
	}
	g->fresh = 1;
	s->group_fresh++;
	value_link(s, v);
	DTSS_ASSERT(g->value == v);
	return g;
}

/* again: it is a retry of a task that was in it before. */
int group_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t, int again)
{
	const char *name = sched_since(s, RULES_0_2) ? group_of(spec) : NULL;
	struct group *g = group_find(s, name);

	DTSS_ASSERT(t->group == NULL && t->state == DTSS_TASK_NEW);
	DTSS_ASSERT(!g || g->lasts <= g->live);
	if (spec->on_failure && (!name || strcmp(name, spec->after_group) != 0))
		return sched_problem(s, DTSS_E_INVALID, "after_group",
				     "the task's own group, because on_failure is set", 0);
	if (g && g->closed && g->live == g->lasts && !again)
		return sched_problem(s, DTSS_E_STATE, "group",
				     "a new name; the group with this name has already finished", 0);
	if (!g && name && s->values.count - s->claims - s->mail.count >= DTSS_VALUES_MAX)
		return sched_problem(s, DTSS_E_FULL, "group", "fewer groups and schedules (the limit has been reached)",
				     0);
	if (!g && name) {
		g = group_make(s, name);
		if (!g)
			return DTSS_E_NOMEM;
		g->owner = scope_hash(spec->owner);
		g->queue = g->owner ? scope_hash(spec->queue ? spec->queue : "default") : 0;
	}
	t->group = g;
	if (g) {
		g->prepared++;
		group_rest(s, g);
	}
	if (!spec->after_group || !sched_since(s, RULES_0_2))
		return 0;
	if (!group_find(s, spec->after_group) && !again)
		return sched_problem(s, DTSS_E_NOT_FOUND, "after_group", "the name of an existing group", 0);
	return kin_get(s, t) ? 0 : DTSS_E_NOMEM;
}

void group_discard(struct dtss_sched *s, struct group *g)
{
	struct value *v = g->value;

	DTSS_ASSERT(g->fresh);
	DTSS_ASSERT(!v->dirty);
	group_free(s, g);
	value_unlink(s, v);
	value_free(s, v);
}

void group_unprepare(struct dtss_sched *s, struct task *t)
{
	struct group *g = t->group;

	if (!g)
		return;
	DTSS_ASSERT(g->prepared > 0);
	t->group = NULL;
	g->prepared--;
	if (!g->fresh || g->prepared)
		group_rest(s, g);
	else
		group_discard(s, g);
}

/* Safe to delete: an idle group has no unfinished, stopping or waiting task, and no active run. Its tasks stay. */
static void group_evict(struct dtss_sched *s)
{
	struct group *g = s->group_oldest;
	struct value *v;

	if (s->group_count <= DTSS_GROUPS_MAX || !g)
		return;
	v = g->value;
	DTSS_ASSERT(!g->live && !g->refs);
	group_free(s, g);
	value_unlink(s, v);
	v->gone = 1;
	batch_mark_value(s, v);
	DTSS_ASSERT(v->dirty);
}

void group_establish(struct dtss_sched *s, struct group *g)
{
	DTSS_ASSERT(g->fresh && s->group_fresh > 0);
	g->fresh = 0;
	s->group_fresh--;
	group_mark(s, g);
	group_evict(s);
}

void group_admit(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	struct group *g = t->group;

	DTSS_ASSERT(t->state == DTSS_TASK_NEW);
	if (g) {
		DTSS_ASSERT(g->prepared > 0);
		g->prepared--;
		g->live++;
		if (g->fresh)
			group_establish(s, g);
	}
	if (spec->after_group && sched_since(s, RULES_0_2))
		group_await(s, t, spec);
	if (g && t->kin && t->kin->group == g && !g->closed) {
		g->closed = 1; /* what waits for all others of a group is its last */
		group_mark(s, g);
	}
}

void group_moved(struct dtss_sched *s, struct task *t, uint32_t from, uint32_t to)
{
	const int is_allowed = flow_is_allowed(to, &task_kin(t)->links);
	struct group *g = t->group;

	DTSS_ASSERT(from == DTSS_TASK_NEW || g->counts[from] > 0);
	DTSS_ASSERT(g->live > 0);
	if (from != DTSS_TASK_NEW)
		g->counts[from]--;
	if (to != DTSS_TASK_SKIPPED || !task_kin(t)->handler)
		g->counts[is_allowed ? DTSS_TASK_SUCCEEDED : to]++;
	if (!dtss_task_state_terminal(to))
		return;
	g->unmet += task_kin(t)->links.unmet;
	g->allowed += (uint64_t)is_allowed;
	g->live--;
	g->seq = s->meta.seq + 1;
	group_mark(s, g);
	group_settle(s, g);
	group_rest(s, g);
}

/* Another task took its place, and counts instead. */
void group_replaced(struct dtss_sched *s, const struct task *successor, const struct amended *old)
{
	struct group *g = successor->group;
	const int is_allowed = flow_is_allowed(old->task.state, &old->links);
	const uint32_t state = is_allowed ? DTSS_TASK_SUCCEEDED : old->task.state;

	DTSS_ASSERT(dtss_task_state_terminal(state));
	if (state == DTSS_TASK_SKIPPED && task_kin(successor)->handler)
		return; /* It was not counted. */
	if (g && g->unmet)
		g->unmet -= old->links.unmet;
	if (!g || !g->counts[state])
		return; /* it was forgotten meanwhile */
	g->counts[state]--;
	g->allowed -= is_allowed && g->allowed;
	group_mark(s, g);
	DTSS_ASSERT(g->value->dirty);
}
