/* SPDX-License-Identifier: MIT */
#include "core/dispatch/queues.h"
#include "codec/spec.h"

/*
 * Workers that serve only some queues. Tasks of all queues normally share their requirements, so that dispatching does not
 * slow down with the number of queues. Once a worker names a queue, the tasks of that queue get requirements of their own.
 *
 * Workers and those requirements hold the queue's entry in s->served. The split changes no decision by itself, so it needs
 * no record, and it may outlast the worker or stop halfway.
 */
uint32_t queues_number(const struct dtss_sched *s, const char *queue)
{
	const struct intern *name = s->served.map.count ? intern_find(&s->served, queue) : NULL;

	return name ? name->number + 1 : 0;
}

void queues_hold(struct dtss_sched *s, uint32_t number)
{
	if (number)
		s->served.at[number - 1]->refs++;
}

void queues_put(struct dtss_sched *s, uint32_t number)
{
	if (number)
		intern_put(&s->served, &s->mem, s->served.at[number - 1]);
}

static int queues_move(struct dtss_sched *s, struct task *t)
{
	int is_ready = t->ready.queued && !task_kin(t)->gated;
	struct lane *lane;

	DTSS_ASSERT(t->lane->requirement->pool.queue == 0);
	lane = lane_get_for(s, t);
	if (!lane)
		return DTSS_E_NOMEM;
	DTSS_ASSERT(lane->requirement->pool.queue != 0);
	if (is_ready)
		dispatch_unqueue(s, t);
	lane_put(s, t->lane);
	t->lane = lane;
	if (is_ready)
		dispatch_queue(s, t);
	return 0;
}

static int queues_split(struct dtss_sched *s)
{
	struct task *t;
	uint64_t at = 0;

	while ((t = ids_walk(&s->tasks, &at)) != NULL) {
		if (t->done || !t->lane || t->lane->requirement->pool.queue || !queues_number(s, t->queue->name->text))
			continue;
		if (queues_move(s, t) != 0)
			return DTSS_E_NOMEM;
	}
	s->unsplit = 0;
	return 0;
}

static size_t queues_size(const struct worker_shape *shape)
{
	return (shape->tag_cap + 1) * sizeof *shape->queues;
}

static int queues_has(const uint32_t *numbers, uint32_t number)
{
	return pool_serves(&(struct pool_entry){ .queues = numbers }, &(struct pool_requirement){ .queue = number });
}

int queues_read(struct dtss_sched *s, struct worker_shape *shape)
{
	char queue[DTSS_NAME_LEN_MAX + 1];
	size_t cursor = 0, count = 0;

	DTSS_ASSERT(shape->queues == NULL);
	while (cursor < shape->tag_count && !dtss_tag_is_queue(shape->tags[cursor]))
		cursor++;
	if (cursor == shape->tag_count || !sched_since(s, RULES_0_3))
		return 0;
	shape->queues = sched_alloc(s, queues_size(shape));
	if (!shape->queues)
		return DTSS_E_NOMEM;
	memset(shape->queues, 0, queues_size(shape));
	while (dtss_tags_next_queue(shape->tags, shape->tag_count, &cursor, queue)) {
		const struct intern *name = intern_get(&s->served, &s->mem, queue);

		if (!name)
			return DTSS_E_NOMEM;
		if (queues_has(shape->queues, name->number + 1)) { /* Different tags can spell the same name. */
			queues_put(s, name->number + 1);
			continue;
		}
		shape->queues[count++] = name->number + 1;
		s->unsplit |= name->refs == 1 && queue_find(s, queue) != NULL;
	}
	DTSS_ASSERT(count <= shape->tag_cap);
	return s->unsplit ? queues_split(s) : 0;
}

void queues_release(struct dtss_sched *s, struct worker_shape *shape)
{
	const uint32_t *number;

	if (!shape->queues)
		return;
	for (number = shape->queues; *number; number++)
		queues_put(s, *number);
	sched_free(s, shape->queues, queues_size(shape));
	shape->queues = NULL;
}
