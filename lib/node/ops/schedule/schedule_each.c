/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "base/text.h"
#include "codec/turn.h"
#include "cron/cron.h"
#include "node/ops/ops.h"

/*
 * A slot of a schedule that runs on each worker with a tag:
 *
 *	each_ns = slot ──► the next online worker by name ──► a task that only it can run ──► … ──► each_ns = 0
 *	                              └─► its last one still lives: as the overlap says
 *
 * How far that has come is stored with each task, so a restart goes on behind it. A worker that is not online then gets none.
 */

static uint64_t each_hash(const char *worker)
{
	return hash_bytes(0, 0, worker, strlen(worker));
}

/* Where the entry of that worker is, or belongs. */
static size_t each_at(const struct node_schedule *one, uint64_t worker)
{
	size_t low = 0, high = one->each_count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (one->each[middle].worker < worker)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static int each_room(struct dtss_node *n, struct node_schedule *one)
{
	size_t cap = one->each_cap != 0 ? one->each_cap * 2 : 16;
	struct each_live *each;

	if (one->each_count < one->each_cap)
		return 0;
	each = n->mem.alloc(n->mem.ctx, cap * sizeof *each);
	if (each == NULL)
		return DTSS_E_NOMEM;
	if (one->each_count > 0)
		memcpy(each, one->each, one->each_count * sizeof *each);
	schedule_each_free(n, one);
	one->each = each;
	one->each_cap = cap;
	return 0;
}

void schedule_each_free(struct dtss_node *n, struct node_schedule *one)
{
	if (one->each != NULL)
		n->mem.release(n->mem.ctx, one->each, one->each_cap * sizeof *one->each);
	one->each = NULL;
	one->each_cap = 0;
}

/* There is room. */
static void each_put(struct node_schedule *one, uint64_t worker, uint64_t task, enum backlog backlog)
{
	size_t at = each_at(one, worker);

	DTSS_ASSERT(one->each_count < one->each_cap);
	if (at == one->each_count || one->each[at].worker != worker) {
		memmove(one->each + at + 1, one->each + at, (one->each_count - at) * sizeof *one->each);
		one->each_count++;
		one->each[at].backlog = BACKLOG_NONE;
	}
	if (one->each[at].backlog < backlog)
		one->each[at].backlog = backlog;
	one->each[at].worker = worker;
	one->each[at].task = task;
}

/* 0 and the task that it has, or 0 for none; DTSS_E_NOMEM. */
static int each_live(const struct dtss_node *n, const struct node_schedule *one, uint64_t worker, uint64_t *ret_task)
{
	size_t at = each_at(one, worker);
	struct dtss_task_view view;
	int rc;

	*ret_task = 0;
	if (at == one->each_count || one->each[at].worker != worker)
		return 0;
	rc = dtss_sched_task_get(n->sched, (dtss_task_id){ one->each[at].task }, &view);
	if (rc == 0 && !dtss_task_state_terminal(view.state))
		*ret_task = one->each[at].task;
	return rc == DTSS_E_NOMEM ? rc : 0;
}

static enum backlog each_backlog_of(const struct dtss_task_spec *spec)
{
	if (slot_label(spec, backlog_label(BACKLOG_BACKFILL)) != NULL)
		return BACKLOG_BACKFILL;
	return slot_label(spec, backlog_label(BACKLOG_DELAYED)) != NULL ? BACKLOG_DELAYED : BACKLOG_NONE;
}

/* Of the engine's tasks those that it made; the newest of a worker comes last. */
int schedule_each_load(struct dtss_node *n, struct node_schedule *one)
{
	struct dtss_task_filter filter = schedule_unfinished(SLOT_LABEL_SCHEDULE, one->plan.def.name);
	struct dtss_task_view view;
	int rc = 0;
	size_t i;

	for (i = 0; i < one->each_count; i++)
		one->each[i].backlog = BACKLOG_NONE;
	while (one->plan.def.each != NULL && (rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0) {
		filter.after = view.id.v;
		if (!access_same_owner(view.spec, one->plan.def.task))
			continue; /* It is a run of an earlier schedule with the same name. */
		one->each_has_backlog |= slot_label(view.spec, TURN_LABEL) != NULL;
		for (i = 0; i < view.spec->tag_count; i++) {
			const char *tag = view.spec->tags[i];

			if (strncmp(tag, DTSS_TAG_ON, sizeof DTSS_TAG_ON - 1) != 0)
				continue;
			if (each_room(n, one) != 0)
				return DTSS_E_NOMEM;
			each_put(one, each_hash(tag + sizeof DTSS_TAG_ON - 1), view.id.v, each_backlog_of(view.spec));
		}
	}
	return rc == DTSS_E_NOMEM ? rc : 0;
}

/* 0: the next behind that name that is to have a task; DTSS_E_NOT_FOUND, DTSS_E_NOMEM. */
static int each_next(const struct dtss_node *n, const struct node_schedule *one, const char *name,
		     struct dtss_worker_view *ret)
{
	const char *after = name[0] != '\0' ? name : NULL;
	int rc;

	while ((rc = dtss_sched_worker_next(n->sched, after, ret)) == 0) {
		if (ret->kind == DTSS_WORKER_AGENT && ret->status != DTSS_WORKER_OFFLINE &&
		    text_listed(ret->tags, ret->tag_count, one->plan.def.each) &&
		    dtss_tags_serve(ret->tags, ret->tag_count, access_queue(one->plan.def.task)))
			return 0;
		after = ret->name;
	}
	return rc;
}

/* The task of a worker that is away or takes no work may wait for ever, so it must not hold up the others. */
int schedule_each_behind(const struct dtss_node *n, const struct node_schedule *one, int64_t came_ns)
{
	char name[DTSS_NAME_LEN_MAX + 1] = "";
	struct dtss_worker_view worker;
	uint64_t live;
	int rc;

	while ((rc = each_next(n, one, name, &worker)) == 0) {
		memcpy(name, worker.name, strlen(worker.name) + 1);
		if (worker.draining || worker.cordoned)
			continue;
		rc = each_live(n, one, each_hash(name), &live);
		if (rc == 0 && live != 0)
			rc = schedule_task_since(n, live, came_ns);
		if (rc != 0)
			return rc;
	}
	return rc == DTSS_E_NOMEM ? rc : 0;
}

/* Returns 1 if the time that is under way is that of a backfill whose tasks take turns. See slot_by_hand(). */
static int each_is_backfill(const struct node_schedule *one)
{
	return one->each_in_order_ns == one->slots.each_ns && one->slots.each_ns % CRON_SECOND_NS == 0;
}

/* After a backfill, a worker's newest task may have been cancelled while older ones are still unfinished. */
static int each_refresh(struct dtss_node *n, struct node_schedule *one)
{
	int rc;

	if (!one->each_has_backlog || one->slots.each_after[0] != '\0' || each_is_backfill(one))
		return 0;
	one->each_has_backlog = 0;
	rc = schedule_each_load(n, one);
	one->each_has_backlog |= rc != 0;
	return rc;
}

int schedule_each(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	struct slots *slots = &one->slots;
	struct schedule_run run = { .slot_ns = slots->each_ns, .worker = slots->each_after };
	struct dtss_worker_view worker;
	uint64_t number, live;
	int replaces, rc;

	if (slots->each_ns == 0)
		return 0;
	if (each_refresh(n, one) != 0)
		return DTSS_E_NOMEM;
	rc = one->plan.def.each != NULL ? each_next(n, one, slots->each_after, &worker) : DTSS_E_NOT_FOUND;
	if (rc == DTSS_E_NOMEM)
		return rc;
	if (rc != 0) {
		if (slots->each_after[0] == '\0')
			schedule_skip(n, now, one, slots->each_ns, DTSS_SLOT_AWAY);
		slots->each_ns = 0;
		return 1;
	}
	memcpy(slots->each_after, worker.name, strlen(worker.name) + 1);
	number = each_hash(slots->each_after);
	if (each_live(n, one, number, &live) != 0)
		return DTSS_E_NOMEM;
	if (each_is_backfill(one)) {
		run.in_order = 1;
		run.backlog = BACKLOG_BACKFILL;
	} else if (live != 0 && one->plan.def.overlap == DTSS_OVERLAP_SKIP &&
		   one->each[each_at(one, number)].backlog != BACKLOG_NONE) {
		schedule_run_delay(&run, one->each[each_at(one, number)].backlog);
	} else if (live != 0 && one->each_in_order_ns == slots->each_ns) {   /* It is a manual run. */
		run.in_order = one->plan.def.overlap != DTSS_OVERLAP_CANCEL; /* Otherwise it replaces the task. */
	}
	if (run.in_order) {
		one->each_has_backlog = 1;
		run.after = live;
		live = 0;
	}
	if (live != 0 && one->plan.def.overlap == DTSS_OVERLAP_SKIP) {
		schedule_skip(n, now, one, slots->each_ns, DTSS_SLOT_RUNNING);
		return 1;
	}
	if (each_room(n, one) != 0)
		return DTSS_E_NOMEM;
	replaces = live != 0 && one->plan.def.overlap == DTSS_OVERLAP_CANCEL;
	run.in_order |= replaces;
	rc = schedule_submit(n, now, one, &run);
	if (rc == 0 && replaces) /* A refused run cancels nothing. */
		schedule_cancel_task(n, now, one, live);
	if (rc == 0)
		each_put(one, number, slots->last_task, run.backlog);
	else if (rc != DTSS_E_NOMEM)
		schedule_skip(n, now, one, slots->each_ns, DTSS_SLOT_REFUSED);
	return rc == DTSS_E_NOMEM ? rc : 1;
}
