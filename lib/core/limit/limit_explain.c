/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/limit/limit.h"
#include "core/query/explain_owner.h"

/* Explains which limit a task waits for, which tasks hold it, and how many are ahead. */
#define HOLDERS_NAMED_MAX 8

/* Counts the ready tasks that rank ahead of one task. */
struct position {
	const struct task *task;
	uint64_t ahead, seen;
};

/* Takes tasks oldest first. Returns 0 when the count should stop, so that a large backlog does not slow down the engine. */
static int position_count(struct position *p, const struct task *other)
{
	const struct ready_item *mine = &p->task->ready;

	p->ahead += other->state == DTSS_TASK_READY &&
		    (other->ready.priority != mine->priority ? other->ready.priority > mine->priority :
							       ready_earlier(&other->ready, mine));
	return p->ahead < DTSS_POSITION_MAX &&
	       (++p->seen < DTSS_POSITION_MAX || other->ready.id < ready_place(mine).after);
}

static void position_in_key(struct position *p, const struct limiter *g)
{
	for (const struct claim *c = g->claims; c && p->ahead < DTSS_POSITION_MAX; c = c->next)
		for (const struct limit_slot *slot = c->first; slot && position_count(p, slot->task);)
			slot = slot->next;
}

static void position_in_queue(const struct dtss_sched *s, struct position *p)
{
	struct dtss_task_query query = { .size = sizeof query, .states = 1u << DTSS_TASK_READY };
	struct ids_wanted wanted = { .states = query.states };
	const struct task *other;
	uint64_t at = 0;

	query.queue = p->task->queue->name->text;
	query_marks(&query, wanted.marks);
	wanted.word_count = words_of_query(&query, wanted.words);
	while ((other = ids_seek_up(&s->tasks, &wanted, &at)) != NULL)
		if (other->queue == p->task->queue && !position_count(p, other))
			break;
}

static void explain_position(const struct dtss_sched *s, const struct task *t, const struct limiter *g,
			     struct dtss_explanation *e, struct sentence *out)
{
	struct position p = { t, 0, 0 };

	if (g->limit->type == LIMIT_QUEUE)
		position_in_queue(s, &p);
	else
		position_in_key(&p, g);
	for (const struct limit *m = g->limit->shared ? g->limit->members : NULL; m; m = m->next_member)
		position_in_key(&p, &m->limiters[g->kind]);
	e->count = p.ahead + 1;
	sentence_add(out, "; this task is at position ");
	sentence_number(out, e->count);
	if (p.ahead == DTSS_POSITION_MAX)
		sentence_add(out, " or later");
}

static int limiter_held_by(const struct limiter *g, const struct task *t)
{
	for (size_t i = 0; t->limits && i < t->limits->count; i++)
		if (t->limits->slots[i].limiter->counted == g)
			return 1;
	return t->queue->limit == g->limit;
}

static void explain_holders(const struct dtss_sched *s, const struct limiter *g, struct dtss_explanation *e,
			    struct sentence *out)
{
	const uint32_t most = g->running < HOLDERS_NAMED_MAX ? g->running : HOLDERS_NAMED_MAX;
	uint32_t named = 0;

	sentence_add(out, " has reached its concurrency limit of ");
	sentence_number(out, g->quota.count);
	sentence_add(out, ", held by ");
	for (const struct worker *w = s->first_worker; w && named < most; w = w->next) {
		for (const struct task *t = w->live; t && named < most; t = t->tries->next_live) {
			if (!limiter_held_by(g, t) || !explain_may_name(s, t))
				continue;
			if (named == 0) {
				sentence_add(out, g->running == 1 ? "task " : "tasks ");
				e->task.v = t->ready.id;
			} else {
				sentence_add(out, ", ");
			}
			named++;
			sentence_number(out, t->ready.id);
			sentence_add(out, dtss_task_state_terminal(t->state) ? " (stopping)" : "");
		}
	}
	if (named == g->running)
		return;
	sentence_add(out, named ? " and " : "");
	sentence_number(out, g->running - named);
	if (named)
		sentence_add(out, " more");
	else
		sentence_add(out, g->running == 1 ? " task that you may not read" : " tasks that you may not read");
}

static void explain_rate(const struct limiter *g, struct dtss_time now, struct sentence *out)
{
	sentence_add(out, " has reached its rate limit of ");
	sentence_number(out, g->quota.count);
	sentence_add(out, " per ");
	sentence_span(out, g->quota.period_ms);
	sentence_add(out, "; the next start is in ");
	sentence_span(out, bucket_wait_ms(g->limit, now));
}

static void explain_successor(const struct limit *l, struct dtss_explanation *e, struct sentence *out)
{
	e->why = DTSS_WHY_DEBOUNCE;
	e->task.v = l->front->ready.id;
	e->count = 1;
	sentence_add(out, "waits for task ");
	sentence_number(out, e->task.v);
	sentence_quoted(out, " to end, because both have the debounce key ", l->name, "");
}

static void explain_kept(const struct dtss_sched *s, const struct task *holder, struct dtss_explanation *e,
			 struct sentence *out)
{
	e->why = DTSS_WHY_CONCURRENCY;
	sentence_add(out, " has one free place, which is reserved for ");
	e->task.v = explain_name(s, holder, out);
}

/* The position in one key does not tell when a task with several keys starts. */
static void explain_several(const struct dtss_sched *s, struct dtss_time now, const struct task *t,
			    struct sentence *out)
{
	uint64_t waited_ms = starve_waited_ms(now, t);

	for (size_t i = 0; i < t->limits->count; i++) {
		const struct limiter *g = t->limits->slots[i].limiter->counted;

		if (keep_holder(s, g) == t) {
			sentence_quoted(out, "; a place in key ", g->limit->name, " is reserved for this task");
			return;
		}
	}
	sentence_add(out, "; it needs all its keys at once, so later tasks can overtake it");
	if (!s->cfg.reserve_ms) {
		sentence_add(out, " (the setting reserve_ms limits that)");
	} else if (waited_ms < s->cfg.reserve_ms) {
		sentence_add(out, " for another ");
		sentence_span(out, s->cfg.reserve_ms - waited_ms);
	}
}

int explain_limit(const struct dtss_sched *s, struct dtss_time now, const struct task *t, struct dtss_explanation *e,
		  struct sentence *out)
{
	const struct limiter *g = limit_blocker(t, &now);
	int is_queue;

	if (!g)
		g = limit_kept(s, t);
	if (!g)
		return 0;
	is_queue = g->limit->type == LIMIT_QUEUE;
	e->subject = is_queue ? t->queue->name->text : g->limit->name;
	if (g->limit->type == LIMIT_DEBOUNCE) {
		explain_successor(g->limit, e, out);
		return 1;
	}
	sentence_add(out, g->limit->shared ? "shared " : "");
	sentence_quoted(out, is_queue ? "queue " : "key ", e->subject, "");
	if (g->limit->paused) {
		e->why = DTSS_WHY_PAUSED;
		sentence_add(out, " is paused (dtss queue resume continues it)");
	} else if (g->kind == LIMITER_RATE) {
		e->why = is_queue ? DTSS_WHY_QUEUE_RATE : DTSS_WHY_RATE;
		explain_rate(g, now, out);
	} else if (!g->closed) {
		explain_kept(s, keep_holder(s, g), e, out);
	} else {
		e->why = is_queue ? DTSS_WHY_QUEUE_CONCURRENCY : DTSS_WHY_CONCURRENCY;
		explain_holders(s, g, e, out);
	}
	explain_position(s, t, g, e, out);
	if (e->why == DTSS_WHY_CONCURRENCY && limit_needs_several(t))
		explain_several(s, now, t, out);
	return 1;
}

void explain_array_limit(const struct dtss_sched *s, struct dtss_time now, const struct task *t, struct sentence *out)
{
	const struct task *index = s->limits.table.count ? array_own(t)->first : NULL;
	struct dtss_explanation ignored = { .size = sizeof ignored };

	while (index && index->state != DTSS_TASK_READY)
		index = index->kin->behind;
	if (!index || (!limit_blocker(index, &now) && !limit_kept(s, index)))
		return;
	sentence_add(out, "; task ");
	sentence_number(out, index->ready.id);
	sentence_add(out, ": ");
	(void)explain_limit(s, now, index, &ignored, out);
}

void explain_debounce(const struct task *t, struct sentence *out)
{
	if (t->limits && t->limits->debounce)
		sentence_quoted(out, "; until then, a newer task with the debounce key ", t->limits->debounce->name,
				" replaces this one");
}

void explain_replaced(struct sentence *out, const struct record_links *links)
{
	if (!links->replaced_by)
		return;
	sentence_add(out, ", because task ");
	sentence_number(out, links->replaced_by);
	sentence_add(out, " with the same debounce key replaced it");
}

static int explain_lower_claim(const struct dtss_sched *s, const struct dtss_task_spec *spec, const char *key,
			       struct quota wanted, struct sentence *out)
{
	const struct limit_name name = { LIMIT_KEY, key, spec->owner ? spec->owner : "", NULL };
	const struct limit *l = limit_find(s, &name);
	const enum limiter_kind kind = wanted.period_ms ? LIMITER_RATE : LIMITER_CONCURRENCY;
	const struct limiter *g = l ? &l->limiters[kind] : NULL;
	const struct claim *c = g && !limiter_overridden(g) ? g->claims : NULL;

	/* Another burst, or another spelling of the same rate, does not count. */
	if (!c || !c->first ||
	    (wanted.period_ms ? c->quota.count * wanted.period_ms >= wanted.count * c->quota.period_ms :
				c->quota.count >= wanted.count))
		return 0;
	sentence_add(out, "the unfinished task ");
	sentence_number(out, c->first->task->ready.id);
	sentence_quoted(out, " limits key ", key, wanted.period_ms ? " to a rate of " : " to a concurrency of ");
	sentence_number(out, c->quota.count);
	if (wanted.period_ms) {
		sentence_add(out, " per ");
		sentence_span(out, c->quota.period_ms);
	}
	sentence_add(out, ", which applies to the new task too; cancel it, or use 'dtss limit set'");
	return 1;
}

int explain_lower_limit(const struct dtss_sched *s, const struct dtss_task_spec *spec, struct sentence *out)
{
	int found = 0;

	for (size_t i = 0; !found && i < spec->concurrency_count; i++)
		found = explain_lower_claim(s, spec, spec->concurrency[i].name,
					    (struct quota){ (uint32_t)spec->concurrency[i].amount, 0, 0 }, out);
	for (size_t i = 0; !found && i < spec->rate_count; i++)
		found = explain_lower_claim(
			s, spec, spec->rates[i].key,
			(struct quota){ (uint32_t)spec->rates[i].count, 0, spec->rates[i].period_ms }, out);
	return found;
}
