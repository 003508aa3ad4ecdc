/* SPDX-License-Identifier: MIT */
#include "node/ops/schedule/schedule_history.h"
#include "core/driver.h"
#include "cron/cron.h"

static int span_has(struct span span, int64_t slot_ns)
{
	return span.first_ns <= slot_ns && slot_ns <= span.last_ns;
}

enum history history_of(const struct dtss_node *n, const struct node_schedule *one, int64_t slot_ns)
{
	if (spans_find(&one->slots.ran, slot_ns) == NULL || span_has(one->history.unused, slot_ns) ||
	    schedule_has_skipped(n, one, slot_ns))
		return HISTORY_NO_RUN;
	if (one->history.is_incomplete || one->slots.runs > HISTORY_CENSUS_MAX)
		return HISTORY_UNKNOWN;
	return HISTORY_NEEDS_CENSUS;
}

/* A backfill proceeds in order, and each of its runs may merge two spans, so the rest of the gap between them is remembered. */
void history_note_run(struct node_schedule *one, int64_t slot_ns)
{
	const struct spans *ran = &one->slots.ran;

	if (span_has(one->history.unused, slot_ns)) {
		one->history.unused.first_ns = slot_ns + 1;
		return;
	}
	for (const struct span *next = ran->at; next < ran->at + ran->count; next++) {
		if (next->last_ns < slot_ns)
			continue;
		if (slot_ns < next->first_ns)
			one->history.unused = (struct span){ slot_ns + 1, next->first_ns - 1 };
		return;
	}
}

struct census census_begin(const struct dtss_node *n, const struct node_schedule *one, int64_t slot_ns)
{
	return (struct census){ .slot_ns = slot_ns,
				.created_ns = one->slots.created_ns,
				.expected = one->slots.runs,
				.below = snapshot_next_task(n->sched),
				.unused = { slot_ns, one->slots.decided_ns } };
}

void census_count(struct census *census, uint64_t id, int64_t created_ns, int64_t scheduled_ns)
{
	census->found += id < census->below && created_ns >= census->created_ns;
	if (scheduled_ns % CRON_SECOND_NS == 0 && span_has(census->unused, scheduled_ns))
		census->unused.last_ns = scheduled_ns - 1;
}

enum history census_end(const struct census *census, struct node_schedule *one)
{
	if (census->created_ns != one->slots.created_ns)
		return HISTORY_UNKNOWN;
	if (census->found < census->expected) {
		one->history.is_incomplete = 1;
		return HISTORY_UNKNOWN;
	}
	if (census->expected == one->slots.runs) /* Otherwise the census may have missed a newer run. */
		one->history.unused = census->unused;
	return HISTORY_NO_RUN;
}
