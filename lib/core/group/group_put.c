/* SPDX-License-Identifier: MIT */
#include "codec/query.h"
#include "codec/words.h"
#include "core/engine.h"

/*
 * The driver keeps the records of workflow runs, and controls a run's group by putting the group's value. That creates or
 * restores the group, keeps it in the engine while the run is active, and opens the gate of a run that was queued.
 */

int group_state_get(const struct dtss_sched *s, const char *name, struct group_state *ret)
{
	const struct group *g = group_find(s, name);

	DTSS_ASSERT(name != NULL);
	if (!g)
		return DTSS_E_NOT_FOUND;
	DTSS_ASSERT(g->run <= GROUP_RUN_QUEUED);
	*ret = (struct group_state){ .unmet = g->unmet,
				     .allowed = g->allowed,
				     .owner = g->owner,
				     .queue = g->queue,
				     .closed = g->closed,
				     .run = g->run,
				     .has_warnings = g->has_warnings,
				     .is_busy = g->live || g->stopping,
				     .is_awaited = g->refs > 0 };
	memcpy(ret->counts, g->counts, sizeof ret->counts);
	return 0;
}

/* The counts of unfinished tasks follow from the tasks that the engine holds. */
static void put_finished(uint64_t *to, const uint64_t *from)
{
	memcpy(to + DTSS_TASK_SUCCEEDED, from + DTSS_TASK_SUCCEEDED,
	       (DTSS_TASK_STATES - DTSS_TASK_SUCCEEDED) * sizeof *to);
}

size_t group_state_encode(const struct group_state *state, uint8_t buf[GROUP_STATE_BYTES])
{
	struct group g = { .unmet = state->unmet,
			   .allowed = state->allowed,
			   .owner = state->owner,
			   .queue = state->queue,
			   .closed = state->closed,
			   .run = state->run };

	DTSS_ASSERT(GROUP_LEN_MAX <= GROUP_STATE_BYTES);
	DTSS_ASSERT(state->run <= GROUP_RUN_QUEUED);
	put_finished(g.counts, state->counts);
	return group_encode(&g, buf, GROUP_STATE_BYTES);
}

const char *group_next_changed_run(const struct dtss_sched *s, size_t *at)
{
	while (*at < s->open.value_count) {
		const struct group *g = s->open.values[(*at)++]->group;

		if (g && g->run)
			return group_name(g);
	}
	return NULL;
}

int group_is_followed(const struct dtss_sched *s, const char *name)
{
	for (const struct kin *k = s->following; k; k = k->next)
		if (group_has_label(task_any(s, k->id), name))
			return 1;
	return 0;
}

size_t group_total(const struct dtss_sched *s)
{
	return s->group_count;
}

/* Unblocks the tasks that have waited only for their run's turn. */
static void put_open_gate(struct dtss_sched *s, struct dtss_time now, const struct group *g)
{
	const struct dtss_task_query query = { .size = sizeof query,
					       .states = 1U << DTSS_TASK_BLOCKED,
					       .group = group_name(g) };
	struct ids_wanted wanted = { .states = query.states };
	uint64_t below = s->meta.next_task, left = g->counts[DTSS_TASK_BLOCKED];
	struct task *t;

	DTSS_ASSERT(g->run != GROUP_RUN_QUEUED);
	query_marks(&query, wanted.marks);
	wanted.word_count = words_of_query(&query, wanted.words);
	while (left > 0 && (t = ids_seek_down(&s->tasks, &wanted, &below)) != NULL) {
		if (t->state != DTSS_TASK_BLOCKED || t->group != g)
			continue;
		left--;
		if (!task_blocked(t))
			task_ready_or_delayed(s, now, t, DTSS_CAUSE_NONE);
	}
	DTSS_ASSERT(left == 0);
}

static void put_apply(struct dtss_sched *s, struct dtss_time now, struct group *g, const struct group *from)
{
	const int opens = g->run == GROUP_RUN_QUEUED && from->run != GROUP_RUN_QUEUED;
	struct dtss_event e = { .type = DTSS_EVENT_VALUE, .to = 1 };

	DTSS_ASSERT(!g->prepared);
	put_finished(g->counts, from->counts);
	g->unmet = from->unmet;
	g->allowed = from->allowed;
	g->owner = from->owner;
	g->queue = from->queue;
	g->closed = from->closed;
	g->run = from->run;
	g->has_warnings &= g->run != GROUP_RUN_NONE;
	if (g->fresh) {
		g->seq = s->meta.seq + 1;
		group_establish(s, g);
	}
	group_mark(s, g);
	batch_event(s, now, &e);
	if (opens)
		put_open_gate(s, now, g);
	group_settle(s, g);
	group_rest(s, g);
	DTSS_ASSERT(g->value->dirty);
}

int group_put(struct dtss_sched *s, struct dtss_time now, const char *name, const void *data, size_t len)
{
	struct group *g = group_find(s, name), from = { 0 };
	size_t moves = 1;
	int error;

	DTSS_ASSERT(s->epoch > 0);
	if (!name[0] || strlen(name) > DTSS_NAME_LEN_MAX || group_decode(&from, data, len) != 0)
		return sched_problem(s, DTSS_E_INVALID, "group", "the name and the state of a group", 0);
	if (g && g->live && g->run != GROUP_RUN_QUEUED && from.run == GROUP_RUN_QUEUED)
		return sched_problem(s, DTSS_E_STATE, "group", "a group without unfinished tasks", 0);
	if (!g && s->values.count - s->claims - s->mail.count >= DTSS_VALUES_MAX)
		return sched_problem(s, DTSS_E_FULL, "group", "fewer groups and schedules (the limit has been reached)",
				     0);
	if (g && g->run == GROUP_RUN_QUEUED)
		moves += g->counts[DTSS_TASK_BLOCKED];
	if (!g && (g = group_make(s, name)) == NULL)
		return DTSS_E_NOMEM;
	/* An idle group has no room in the batch yet. */
	s->group_fresh++;
	error = batch_reserve(s, moves, moves * BATCH_BYTES);
	s->group_fresh--;
	if (error && g->fresh)
		group_discard(s, g);
	if (error)
		return error;
	put_apply(s, now, g, &from);
	DTSS_ASSERT(!g->fresh);
	return 0;
}
