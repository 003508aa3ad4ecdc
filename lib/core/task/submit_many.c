/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "core/engine.h"
#include "core/deps/retry.h"

int submit_import(struct dtss_sched *s, const struct dtss_task_spec *specs, size_t index, struct dtss_task_spec *ret)
{
	if (spec_resolve(ret, (const void *)((const char *)specs + index * specs->size)) != 0)
		return sched_problem(s, DTSS_E_INVALID, "size", "a struct size that this library version supports",
				     index);
	return 0;
}

int dtss_sched_submit_many(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *specs, size_t count,
			   dtss_task_id *ret_ids, uint8_t *ret_known)
{
	return retry_submit(s, now, specs, NULL, count, ret_ids, ret_known);
}

/* How many edges those have that wait for others of the same submit. */
static size_t many_edges(const struct dtss_task_spec *specs, size_t count)
{
	size_t i, edges = 0;

	for (i = 0; i < count; i++)
		if (specs[i].after_count > 0 && specs[i].after_count <= DTSS_AFTER_MAX && sibling_used(&specs[i]))
			edges += specs[i].after_count;
	return edges;
}

/* Some wait for each other: they get their ids in another order, and what they wait for is written anew. */
static int many_submit_siblings(struct dtss_sched *s, struct dtss_time now, struct submit *in, size_t edges,
				struct task **tasks, dtss_task_id *ids, uint8_t *known)
{
	size_t size = edges * sizeof(struct dtss_after) + in->count * (sizeof(uint64_t) + sizeof(uint32_t));
	struct dtss_after *room = sched_alloc(s, size);
	uint64_t *hashes = (uint64_t *)(void *)(room + edges);
	uint32_t *order = (uint32_t *)(void *)(hashes + in->count);
	int error;

	DTSS_ASSERT(in->order == NULL && edges > 0);
	DTSS_ASSERT(in->count > 0);
	if (!room)
		return DTSS_E_NOMEM;
	error = sibling_order(s, in->specs, in->count, order);
	in->order = order;
	in->room = room;
	if (!error && !in->hashes && retry_covers_siblings(s, in->specs, in->count)) {
		error = retry_sibling_hashes(s, in->specs, in->count, hashes);
		in->hashes = hashes;
	}
	if (!error)
		error = submit_all(s, now, in, tasks, ids, known);
	sched_free(s, room, size);
	return error;
}

static int many_submit(struct dtss_sched *s, struct dtss_time now, struct submit *in, struct task **tasks,
		       dtss_task_id *ids, uint8_t *known)
{
	size_t edges = many_edges(in->specs, in->count);

	return edges ? many_submit_siblings(s, now, in, edges, tasks, ids, known) :
		       submit_all(s, now, in, tasks, ids, known);
}

int retry_submit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *specs, const uint64_t *hashes,
		 size_t count, dtss_task_id *ret_ids, uint8_t *ret_known)
{
	size_t each = sizeof(struct dtss_task_spec) + sizeof(struct task *) + sizeof(dtss_task_id) + 1;
	struct submit in = { .hashes = hashes, .count = count, .is_check = ret_ids == NULL };
	struct task **tasks;
	dtss_task_id *ids;
	uint8_t *known;
	size_t i;
	int error = 0;

	DTSS_ASSERT(s->open.event_count <= s->open.event_cap);
	DTSS_ASSERT(s->task_count <= s->meta.next_task);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!count || count > DTSS_SUBMIT_MANY_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "", "1 to 10000 tasks", count);
	in.specs = sched_alloc(s, count * each);
	if (!in.specs)
		return DTSS_E_NOMEM;
	tasks = (struct task **)(void *)(in.specs + count);
	ids = (dtss_task_id *)(void *)(tasks + count);
	known = (uint8_t *)(ids + count);
	for (i = 0; i < count && !error; i++)
		error = submit_import(s, specs, i, &in.specs[i]);
	if (!error)
		error = many_submit(s, now, &in, tasks, ids, known);
	if (!error && ret_ids) {
		memcpy(ret_ids, ids, count * sizeof *ids);
		if (ret_known)
			memcpy(ret_known, known, count);
	} else if (error == DTSS_E_CONFLICT && ret_ids) {
		ret_ids[s->problem.index] = ids[s->problem.index];
	}
	sched_free(s, in.specs, count * each);
	return error;
}

int retry_check(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *specs, size_t count)
{
	return retry_submit(s, now, specs, NULL, count, NULL, NULL);
}
