/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/turn.h"
#include "sim/checker/judge_impl.h"

/*
 * S17, for a schedule that runs on each worker with a tag: every such worker that is not offline gets one task for a slot, or
 * a skip is counted for it, and nobody else gets one. A slot takes several batches if memory runs out meanwhile.
 */

/* Returns the index of the worker that the task is bound to, or the number of workers. */
static uint32_t each_worker(const struct sim *s, const struct dtss_task_spec *spec)
{
	uint32_t i;

	for (i = 0; i < s->worker_count; i++)
		if (spec->tag_count == 1 && strcmp(spec->tags[0], s->workers[i].on) == 0)
			break;
	return i;
}

/* Returns 1 for a past run, or a run that a backfill delays. S14 checks that it waits for its turn. */
static int each_waits(const struct dtss_task_spec *spec)
{
	if (strcmp(judge_label(spec, SIM_LABEL_ALONE), "cancel") == 0)
		return judge_label(spec, "dtss:backfill") != NULL;
	return judge_label(spec, TURN_LABEL) != NULL;
}

const char *judge_each_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_each *each = &s->judge.each;
	const char *slot = judge_label(spec, "slot");
	uint32_t worker = each_worker(s, spec);

	if (worker == s->worker_count) {
		sim_violate(s, "S17", "a per-worker scheduled task is not bound to a worker", id, spec->tag_count);
		return "";
	}
	if (judge_task(s, id)->retry_of) {
		each->last[worker] = 0;
		return "";
	}
	if (judge_label(spec, SIM_LABEL_ALONE) != NULL && !each_waits(spec))
		each->batch.must_end[worker] = each->last[worker];
	each->last[worker] = id;
	each->batch.given |= 1u << worker;
	if (!judge_slot_by_hand(slot) && strcmp(slot, each->round.slot) != 0) {
		each->round.slots++;
		snprintf(each->round.slot, sizeof each->round.slot, "%s", slot);
	}
	return s->workers[worker].name;
}

/* A worker that changes within the batch may or may not have been there when the slot came. */
void judge_each_prepare(struct sim *s, int is_under_way)
{
	struct judge_each *each = &s->judge.each;
	uint32_t i;

	each->is_under_way = is_under_way;
	for (i = 0; (each->batch.given || each->is_under_way || each->round.is_split) && i < s->worker_count; i++) {
		const struct judge_worker *w = judge_worker_named(s, s->workers[i].name);

		if (!w->changes && w->now.number && w->now.status != DTSS_WORKER_OFFLINE &&
		    w->now.tags & judge_tag_bit(s, SIM_EACH_TAG))
			continue;
		each->round.absent |= 1u << i;
		if (!w->changes && each->batch.given >> i & 1)
			sim_violate(s, "S17", "a schedule chose a worker that is unavailable or lacks the tag",
				    each->last[i], i);
	}
}

int judge_each_accounts(struct sim *s, uint64_t slots, uint64_t told)
{
	struct judge_each *each = &s->judge.each;
	const uint64_t ran = each->round.slots;
	uint32_t present = 0;

	slots = each->round.due += slots;
	told = each->round.told += told;
	for (uint32_t i = 0; i < s->worker_count; i++)
		present += !(each->round.absent >> i & 1);
	if (each->batch.given && present > 1)
		SOMETIMES(s, SIM_PROBE_SLOT_ON_EACH);
	return ran <= slots && (each->is_under_way || told >= ran * present + (slots - ran));
}

void judge_each_settle(struct sim *s, int same_schedule)
{
	struct judge_each *each = &s->judge.each;
	uint32_t i;

	for (i = 0; same_schedule && i < s->worker_count; i++)
		if (each->batch.must_end[i] && judge_task(s, each->batch.must_end[i])->state < DTSS_TASK_SUCCEEDED)
			sim_violate(s, "S17", "two tasks of a schedule overlap on a worker", each->batch.must_end[i],
				    each->last[i]);
	if (!same_schedule)
		memset(each->last, 0, sizeof each->last);
	memset(&each->batch, 0, sizeof each->batch);
	each->round.is_split = each->is_under_way;
	if (!each->is_under_way)
		memset(&each->round, 0, sizeof each->round);
}
