/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "sim/checker/judge_impl.h"

/* S47: an array of items has one index for each item of its source's result. judge_array.c checks that each runs once. */

void judge_items_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_task *t = judge_task(s, id);
	char *end;

	for (uint32_t i = 0; t->array && i < t->after_count; i++)
		if (t->when[i] == DTSS_AFTER_ITEMS)
			t->flow.source = t->after[i];
	t->flow.needs_items = t->flow.source != 0;
	for (size_t i = 0; i < spec->env_count; i++) {
		if (strcmp(spec->env[i].name, "DTSS_ITEM") != 0)
			continue;
		t->flow.items_fence = strtoull(spec->env[i].value, &end, 10);
		if (*end != '.' || strtoul(end + 1, &end, 10) != t->array_index || *end)
			sim_violate(s, "S47", "an index has the item of another index", id, t->array_index);
	}
}

void judge_item_begins(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);

	if (t->flow.items_fence != judge_task(s, t->retry_of ? t->retry_of : t->array_of)->flow.items_fence)
		sim_violate(s, "S47", "an index has no item, or one of another result", id, t->flow.items_fence);
}

/* Returns the number of items in an attempt's result, or -1 if they cannot be read. The fence 0 has none. */
static int items_in_result(struct sim *s, uint64_t fence)
{
	if (!fence)
		return 0;
	return hand_is_large(s, fence) ? -1 : client_item_count(fence);
}

static uint32_t items_expected_state(int count, int is_refused)
{
	if (count < 0 || is_refused)
		return DTSS_TASK_FAILED;
	return count > 0 ? DTSS_TASK_DELAYED : DTSS_TASK_SUCCEEDED;
}

static enum sim_probe items_probe(const struct judge_array *a, uint32_t state)
{
	if (state == DTSS_TASK_SUCCEEDED)
		return SIM_PROBE_ITEMS_NONE;
	if (state == DTSS_TASK_FAILED)
		return SIM_PROBE_ITEMS_BAD;
	return a->all ? SIM_PROBE_ITEMS_RETRIED : SIM_PROBE_ITEMS;
}

/* The array leaves the state blocked, to run, to succeed without items, or to fail. */
void judge_items_read(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	const struct judge_task *source = judge_task(s, t->flow.source);
	const uint64_t fence = source->state == DTSS_TASK_SUCCEEDED && !source->marked ? source->fence : 0;
	const struct judge_fence *f = judge_fence(s, fence);
	const int count = items_in_result(s, fence);
	const int may_lack_result = (t->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_NO_RESULT)) != 0;
	const int is_refused = !may_lack_result && source->state == DTSS_TASK_SUCCEEDED && source->marked;
	const uint32_t to = items_expected_state(count, is_refused);
	struct judge_array *a = &s->judge.arrays[t->array - 1];
	/* Older agents store no result, and a power failure loses it. A retry of some indices cannot do without it. */
	const int needs_result = a->all || (!may_lack_result && fence);
	const int is_missing = (!f || !f->left_ns) && e->to == (needs_result ? DTSS_TASK_FAILED : DTSS_TASK_SUCCEEDED);

	if (is_refused && e->to != DTSS_TASK_FAILED)
		sim_violate(s, "S66", "an array did not fail although its source has no result", e->task, e->to);
	if (e->to != to && !is_missing && !(source->removed && e->to == DTSS_TASK_FAILED))
		sim_violate(s, "S47", "an array does not match the result of its source", e->task, e->to);
	SOMETIMES(s, items_probe(a, e->to));
	t->flow.needs_items = 0;
	if (e->to != DTSS_TASK_DELAYED || count <= 0)
		return;
	if (a->all && t->flow.items_fence != fence)
		sim_violate(s, "S47", "a retry of some indices does not use the original items", e->task, fence);
	t->flow.items_fence = fence;
	a->all = a->all ? a->all : (1U << count) - 1;
}

void judge_items_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	judge_task(s, strtoull(strchr(r->name, '/') + 1, NULL, 10))->flow.has_items = !(flags & DTSS_RECORD_DELETE);
}
