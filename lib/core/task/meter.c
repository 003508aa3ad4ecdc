/* SPDX-License-Identifier: MIT */
#include "core/engine.h"
#include "core/dispatch/prefetch.h"

static struct meter meter_read(const struct dtss_sched *s, const struct task *t)
{
	const struct pool_requirement *needs = &t->lane->requirement->pool;
	const struct attempt *a = &t->tries->at[t->attempt_count - 1];
	struct meter m = { .spec = task_spec(t), .spec_len = t->spec_len, .queue = t->queue->name->text };
	/* S53: a prefetched attempt that was lost before its start was reported stays in the history, but was not metered. */
	const int follows_unmetered = t->attempt_count == 2 && prefetch_unstarted(t->tries->at) &&
				      t->tries->at->cause == DTSS_CAUSE_LOST && sched_since(s, RULES_0_6);

	m.granted_ns = a->granted_ns;
	m.ended_ns = a->ended_ns;
	m.is_first = (t->attempt_count == 1 || follows_unmetered) && task_kin(t)->links.snoozes == 0;
	for (uint32_t i = 0; i < needs->resource_count; i++) {
		const char *name = s->resources.at[needs->resources[i].resource]->text;

		if (strcmp(name, "cpu") == 0)
			m.cpu_milli = needs->resources[i].amount;
		else if (strcmp(name, "memory") == 0)
			m.memory_bytes = needs->resources[i].amount;
		else if (strcmp(name, "gpu") == 0)
			m.gpus = needs->resources[i].amount;
	}
	return m;
}

void meter_start(struct dtss_sched *s)
{
	s->open.is_metered = 1;
}

void meter_note(struct dtss_sched *s, const struct task *t, const struct dtss_typed_outcome *o)
{
	struct meter m = meter_read(s, t);

	DTSS_ASSERT(s->open.meter_count < s->open.meter_cap);
	m.cpu_ms = o->cpu_ms;
	s->open.meters[s->open.meter_count++] = m;
}

const struct meter *meter_peek(const struct dtss_sched *s)
{
	return s->open.meter_count ? &s->open.meters[s->open.meter_count - 1] : NULL;
}

void meter_pop(struct dtss_sched *s)
{
	DTSS_ASSERT(s->open.meter_count > 0);
	s->open.meter_count--;
}

int meter_each_live(const struct dtss_sched *s, struct dtss_time now, int (*visit)(void *ctx, const struct meter *m),
		    void *ctx)
{
	const uint64_t offset = wall_offset_at(s, now);
	int rc = 0;

	for (const struct worker *w = s->first_worker; w && !rc; w = w->next) {
		for (const struct task *t = w->live; t && !rc; t = t->tries->next_live) {
			struct meter m = meter_read(s, t);

			if (prefetch_unstarted(task_live(t)))
				continue;
			/* A step of the wall clock is not time that the attempt has run; see wall.c. */
			m.granted_ns = (int64_t)((uint64_t)m.granted_ns + offset - t->tries->wall_offset);
			m.ended_ns = now.wall_ns;
			rc = visit(ctx, &m);
		}
	}
	return rc;
}
