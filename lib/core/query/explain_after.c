/* SPDX-License-Identifier: MIT */
#include "codec/turn.h"
#include "core/engine.h"
#include "base/sentence.h"

/* What a blocked task waits for in others, in words. */
#define EXPLAIN_TASKS_MAX 8 /* the others are counted */
#define EXPLAIN_MIXED UINT32_MAX

static const char *const explain_endings[] = {
	[DTSS_AFTER_OK] = " to succeed",    [DTSS_AFTER_ANY] = " to end",
	[DTSS_AFTER_NOTOK] = " to fail",    [DTSS_AFTER_EXCEPT] = " to fail because of its worker",
	[DTSS_AFTER_STARTED] = " to start", [AFTER_SINGLE] = " with the same name to end",
	[AFTER_STOPPED] = " to stop",       [DTSS_AFTER_JOIN] = " to succeed or be left out",
	[DTSS_AFTER_ELSE] = " to fail",     [DTSS_AFTER_ITEMS] = " to list the items",
};

/* A retry that has finished without running is not what its dependent waits for; see task/stopping.c. */
static uint64_t explain_parent(const struct dep *d)
{
	return task_kin(d->parent)->stopping_try ? d->parent->kin->stopping_try : d->parent->ready.id;
}

static uint32_t explain_when(const struct dep *d)
{
	return task_kin(d->parent)->stopping_try ? AFTER_STOPPED : d->when;
}

static const char *explain_awaited(const struct task *t, uint32_t when)
{
	struct turn turn;

	if (when == AFTER_SINGLE && turn_read(task_spec(t), t->spec_len, &turn))
		return " of an earlier run to end";
	return explain_endings[when];
}

/* The same of all of them, or EXPLAIN_MIXED. */
static uint32_t explain_common(const struct task *t)
{
	uint32_t when = EXPLAIN_MIXED, i;

	for (i = 0; i < t->dep_count; i++) {
		if (!t->deps[i].parent)
			continue;
		if (when != EXPLAIN_MIXED && when != explain_when(&t->deps[i]))
			return EXPLAIN_MIXED;
		when = explain_when(&t->deps[i]);
	}
	return when;
}

static void explain_tasks(const struct task *t, uint32_t common, struct sentence *out)
{
	uint32_t i, said = 0;

	DTSS_ASSERT(t->waiting > 1);
	for (i = 0; i < t->dep_count && said < EXPLAIN_TASKS_MAX; i++) {
		const struct dep *d = &t->deps[i];

		if (!d->parent)
			continue;
		sentence_add(out, said++ ? ", " : ": ");
		sentence_number(out, explain_parent(d));
		sentence_add(out, common == EXPLAIN_MIXED ? explain_awaited(t, explain_when(d)) : "");
	}
	if (said == t->waiting)
		return;
	sentence_add(out, " and ");
	sentence_number(out, t->waiting - said);
	sentence_add(out, " more");
}

void explain_dependency(const struct task *t, struct dtss_explanation *e, struct sentence *out)
{
	uint32_t common = explain_common(t), i;

	DTSS_ASSERT(t->waiting > 0 && t->waiting <= t->dep_count);
	e->why = DTSS_WHY_DEPENDENCY;
	e->count = t->waiting;
	for (i = 0; i < t->dep_count && !e->task.v; i++)
		if (t->deps[i].parent)
			e->task.v = explain_parent(&t->deps[i]);
	sentence_add(out, e->count == 1 ? "waits for task " : "waits for ");
	sentence_number(out, e->count == 1 ? e->task.v : e->count);
	sentence_add(out, e->count == 1 ? "" : " tasks");
	sentence_add(out, common == EXPLAIN_MIXED ? "" : explain_awaited(t, common));
	if (e->count > 1)
		explain_tasks(t, common, out);
	sentence_add(out, t->flags & TASK_AWAITS ? ", and for a signal" : "");
	sentence_add(out, t->flags & TASK_AFTER_GROUP ? ", and for a group" : "");
}

void explain_group(const struct task *t, struct dtss_explanation *e, struct sentence *out)
{
	const struct group *g = t->kin->group;

	DTSS_ASSERT(t->flags & TASK_AFTER_GROUP);
	e->why = DTSS_WHY_GROUP;
	e->subject = group_name(g);
	e->count = group_ahead(t);
	if (!e->count && !g->closed) {
		sentence_quoted(out, "waits until group ", e->subject, " is closed (see dtss group close)");
		return;
	}
	sentence_quoted(out, "waits for group ", e->subject, ", which has ");
	sentence_number(out, e->count);
	sentence_add(out, e->count == 1 ? " unfinished task" : " unfinished tasks");
	sentence_add(out, g->closed ? "" : " and is not closed");
}
