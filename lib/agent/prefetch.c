/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "agent/tune.h"
#include "base/check.h"
#include "codec/packed/packed.h"

/*
 * S53: an assignment that finds no free slot stays QUEUED, off the agenda, and the driver does not hear of it. These attempts get
 * the free slots in the order of their fencing tokens. The scheduler decides how many there are; see core/dispatch/prefetch.c.
 */
#define PREFETCH_POLL_MS 20  /* between heartbeats, because the scheduler recalls attempts only in response to one */
#define PREFETCH_GATHER_MS 4 /* While plenty of work is at hand, reports wait this long to share a commit. */

void agent_prefetch_configure(struct dtss_agent *a)
{
	a->prefetch_max = packed_prefetch(a->tags, a->tag_count, DTSS_PREFETCH_AUTO);
	a->has_offered |= a->prefetch_max > 0;
	a->has_spare_slot = packed_has_spare_slot(a->tags, a->tag_count);
	if (a->prefetched > a->prefetch_max)
		agent_prefetch_return(a, 0);
}

void agent_prefetch_poll(struct dtss_agent *a)
{
	if (a->prefetched > 0)
		agent_changed_by(a, agent_ns_after(a->now.mono_ns, PREFETCH_POLL_MS));
}

uint64_t agent_report_ns(const struct dtss_agent *a, uint32_t delay_ms)
{
	const int gathers = a->prefetched > a->prefetch_max / 2 && delay_ms < PREFETCH_GATHER_MS;

	return agent_ns_after(a->now.mono_ns, gathers ? PREFETCH_GATHER_MS : delay_ms);
}

int agent_attempt_brief(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return (t->done_ns ? t->done_ns : a->now.mono_ns) < agent_ns_after(t->assigned_ns, PREFETCH_GATHER_MS);
}

void agent_prefetch_hold(struct dtss_agent *a, struct agent_attempt *t)
{
	DTSS_ASSERT(t->state == AGENT_QUEUED && !t->on_agenda && !t->waits);
	t->prefetched = 1;
	if (a->prefetched++ == 0)
		a->prefetch_from = t->fence;
	agent_prefetch_poll(a);
}

void agent_prefetch_outcome(struct agent_attempt *t)
{
	static const struct dtss_typed_outcome returned = {
		.cause = DTSS_CAUSE_RELEASED,
		.circumstance = DTSS_CIRCUMSTANCE_PREFETCHED,
		.message = "the worker returned the task without starting it"
	};

	DTSS_ASSERT(!t->given);
	t->outcome = outcome_pack(&returned, t->detail);
}

void agent_prefetch_return(struct dtss_agent *a, uint64_t task)
{
	for (size_t i = 0; a->prefetched > 0 && i < a->count; i++)
		if (a->attempts[i]->prefetched && (task == 0 || a->attempts[i]->task.v == task))
			agent_stop(a, a->attempts[i], DTSS_CAUSE_RELEASED, 0);
}

uint32_t agent_prefetched(const struct dtss_agent *a)
{
	return a->prefetched;
}

/* X6: an attempt that is overdue, as after a suspend, is left for the next tick to return. */
static int agent_prefetch_start(struct dtss_agent *a)
{
	size_t i = agent_attempt_lower(a, a->prefetch_from);
	struct agent_attempt *t;

	DTSS_ASSERT(a->prefetched > 0);
	while (!a->attempts[i]->prefetched)
		i++;
	t = a->attempts[i];
	if (agent_attempt_deadline(a, t) <= a->now.mono_ns)
		return 0;
	t->prefetched = 0;
	t->assigned_ns = a->now.mono_ns;
	a->prefetched--;
	a->prefetch_from = t->fence;
	agent_agenda_add(a, t);
	return 1;
}

void agent_prefetch_fill(struct dtss_agent *a)
{
	while (a->prefetched > 0 && a->alive - a->prefetched < a->max_tasks && agent_prefetch_start(a))
		;
}

int agent_prefetch_pull(struct dtss_agent *a, struct dtss_time now)
{
	agent_enter_keeping_floor(a, now);
	return a->prefetched > 0 && agent_prefetch_start(a);
}
