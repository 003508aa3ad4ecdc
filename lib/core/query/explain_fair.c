/* SPDX-License-Identifier: MIT */
#include "base/sentence.h"
#include "core/dispatch/fair.h"
#include "core/owner/owner.h"
#include "core/query/explain_owner.h"

/* Explains how fair share, ageing, reservations and tag preferences affect a task. */

static int is_rival(const struct order *o, const struct task *t)
{
	const struct task *own = o->context;

	return explain_share_a_worker(o->s, t->lane->requirement, own->lane->requirement);
}

static void write_share(struct sentence *out, const struct dtss_sched *s, const struct queue *q)
{
	if (q->fair.weight != 0)
		sentence_quoted(out, "queue ", q->name->text, " (");
	else
		sentence_add(out, "the queues without a weight (");
	sentence_number(out, fair_share(s, q)->running);
	sentence_add(out, " running, weight ");
	sentence_number(out, q->fair.weight != 0 ? q->fair.weight : 1);
	sentence_add(out, ")");
}

static void write_tenant(struct sentence *out, const struct tenant *tenant)
{
	if (tenant->key != NULL)
		sentence_quoted(out, "fair key ", tenant->key, " (");
	else
		sentence_add(out, "the tasks without a fair key (");
	sentence_number(out, tenant->party.running);
	sentence_add(out, " running)");
}

static void explain_owners(const struct dtss_sched *s, const struct task *t, const struct task *next,
			   struct sentence *out)
{
	sentence_add(out, "; fair share favors ");
	owner_explain(s, next, out);
	if (fair_same_party(s, next, t)) {
		sentence_add(out, next == t ? ", and this task is next" : ", whose earlier tasks go first");
		return;
	}
	sentence_add(out, " over ");
	owner_explain(s, t, out);
}

static void explain_next_slot(const struct dtss_sched *s, const struct task *t, const struct task *next,
			      struct sentence *out)
{
	int by_share = fair_share(s, next->queue) != fair_share(s, t->queue);
	int by_tenant = next->queue == t->queue && t->queue->fair.tenants.parties > 1;

	if (!by_share && !by_tenant && (next->queue != t->queue || s->fair.shares.parties == 1))
		return;
	if (by_tenant && t->queue->fair.by_owner) {
		explain_owners(s, t, next, out);
		return;
	}
	if (next != t && fair_same_party(s, next, t)) {
		sentence_add(out, by_tenant && t->lane->tenant->key != NULL ?
					  "; other tasks with the same fair key go first" :
					  "; other tasks in the same queue go first");
		return;
	}
	sentence_add(out, "; fair share favors ");
	if (!explain_same_owner(next, t))
		sentence_add(out, by_tenant ? "another tenant" : "another queue");
	else if (by_tenant)
		write_tenant(out, next->lane->tenant);
	else
		write_share(out, s, next->queue);
	if (next == t) {
		sentence_add(out, ", and this task is next");
		return;
	}
	sentence_add(out, " over ");
	if (by_tenant)
		write_tenant(out, t->lane->tenant);
	else
		write_share(out, s, t->queue);
}

static void write_time_left(struct sentence *out, struct dtss_time now, const struct task *t, uint64_t after_ms)
{
	uint64_t waited_ms = starve_waited_ms(now, t);

	sentence_span(out, after_ms > waited_ms ? after_ms - waited_ms : 0);
}

static void explain_order(struct dtss_sched *s, struct dtss_time now, const struct task *t, struct sentence *out)
{
	const struct order o = { s, now, is_rival, t, 1 };
	const struct task *next = order_choose(&o);

	if (t->ready.aged)
		sentence_add(out,
			     "; the task has aged (waited longer than ageing_ms), so it gets the highest priority");
	if (next == NULL || gate_closed(s, now, next))
		return;
	if (next->ready.aged && next->ready.priority < t->ready.priority && fair_same_party(s, next, t)) {
		sentence_add(out,
			     "; tasks of a lower priority go first, because they have waited longer than ageing_ms");
	} else if (t->ready.aged || next->ready.aged || next->ready.priority == t->ready.priority) {
		explain_next_slot(s, t, next, out);
	} else if (s->cfg.ageing_ms != 0 && next->ready.priority > t->ready.priority) {
		sentence_add(out, "; higher priorities go first until the task ages in ");
		write_time_left(out, now, t, s->cfg.ageing_ms);
	} else if (next->ready.priority > t->ready.priority) {
		sentence_add(out, "; tasks with a higher priority go first");
	}
}

/* Enough tasks that poll at a higher priority can starve the very task that they wait for. */
static void explain_polling(const struct dtss_sched *s, const struct task *t, struct sentence *out)
{
	for (const struct worker *w = s->first_worker; w != NULL; w = w->next) {
		if (w->live == NULL || task_kin(w->live)->links.snoozes < 2 ||
		    w->live->ready.priority <= t->ready.priority ||
		    !pool_matches(&w->entry, &t->lane->requirement->pool) ||
		    !pool_serves(&w->entry, &t->lane->requirement->pool))
			continue;
		sentence_add(out, "; tasks that snooze or poll, such as ");
		sentence_number(out, w->live->ready.id);
		sentence_add(out, ", go first each time; lower their priority or set ageing_ms");
		return;
	}
}

/* S68: the user may wonder why a task with a higher ID and the same priority goes first. */
static void explain_comeback(struct dtss_sched *s, struct dtss_time now, const struct task *t, struct sentence *out)
{
	const struct order o = { s, now, is_rival, t, 1 };
	const struct task *next = order_choose(&o);

	if (next == NULL || next->ready.id <= t->ready.id || ready_rank(&next->ready) != ready_rank(&t->ready))
		return;
	if (ready_earlier(&next->ready, &t->ready))
		sentence_add(out, "; after its last attempt, the task went behind those that were already ready");
}

void explain_fair(struct dtss_sched *s, struct dtss_time now, const struct task *t, struct sentence *out)
{
	const struct worker *w = reserve_find(s, t);

	if (w != NULL) {
		sentence_quoted(out, "; worker ", w->name->text,
				" is reserved for this task, which starts when enough attempts there have ended");
		while ((w = w->next_reserved) != NULL && w->reserved_for == t)
			sentence_quoted(out, "; worker ", w->name->text, " is reserved too");
		return;
	}
	if (s->cfg.ageing_ms != 0 || s->fair.shares.parties > 1 || t->queue->fair.tenants.parties > 1)
		explain_order(s, now, t, out);
	if (t->ready.came_back)
		explain_comeback(s, now, t, out);
	if (s->cfg.ageing_ms == 0)
		explain_polling(s, t, out);
	if (s->cfg.reserve_ms == 0 && t->lane->requirement->pool.resource_count > 0 && reserve_would_help(s, t))
		sentence_add(out, "; smaller tasks are overtaking it; set reserve_ms in dtssd.conf to prevent that");
	if (s->cfg.reserve_ms != 0 && !t->ready.starved && t->lane->requirement->pool.resource_count > 0) {
		sentence_add(out, "; if smaller tasks overtake it, the task may reserve a worker in ");
		write_time_left(out, now, t, s->cfg.reserve_ms);
	}
}

/* Returns the first of the tags, by name, that the worker has (wanted is 1) or lacks (0). NULL: there is none. */
static const char *first_tag(const struct dtss_sched *s, const struct worker *w, const uint32_t *tags, uint16_t count,
			     int wanted)
{
	const char *first = NULL;

	for (uint16_t i = 0; i < count; i++) {
		const struct pool_requirement one = { .tags = &tags[i], .tag_count = 1 };
		const char *text = s->tags.at[tags[i]]->text;

		if (pool_matches(&w->entry, &one) == wanted && (first == NULL || strcmp(text, first) < 0))
			first = text;
	}
	return first;
}

void explain_preference(const struct dtss_sched *s, const struct task *t, struct sentence *out)
{
	const struct pool_preference *p = t->lane->requirement->pool.preference;
	const struct worker *w = task_live(t)->worker;
	const char *avoided = p != NULL ? first_tag(s, w, p->avoid, p->avoid_count, 1) : NULL;
	const char *preferred = p != NULL ? first_tag(s, w, p->prefer, p->prefer_count, 0) : NULL;

	if (avoided != NULL)
		sentence_quoted(out, "; the worker has the avoided tag ", avoided, "");
	else if (preferred != NULL)
		sentence_quoted(out, "; the worker lacks the preferred tag ", preferred, "");
	if (avoided != NULL || preferred != NULL)
		sentence_add(out, ", but no better worker had room");
}
