/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/schedule_record.h"
#include "node/ops/events/events.h"

/*
 * Caches the names of the tasks and workers that events refer to by number. All clients share the cache. It saves most lookups
 * in the store, because a watcher has usually seen a task before the task leaves the engine.
 */
#define NAMES_TASKS 16384
#define NAMES_TEXTS 5
#define NAMES_AHEAD_MAX (UINT64_C(2) * NAMES_TASKS) /* Names that are cached further ahead would be evicted unused. */

struct names_task {
	uint64_t id, array;
	char *texts; /* name, queue, group, schedule and owner, each with its NUL; all are empty for a removed task */
	size_t size;
};

struct names_worker {
	uint64_t number;
	const char *name;
};

struct node_event_names {
	uint64_t epoch;          /* A restored store can give an ID to another task. */
	uint64_t ahead_until;    /* The tasks of new events up to this one are cached at once. */
	uint64_t worker_highest; /* The list is complete up to this number. */
	struct keep keep;        /* holds the list */
	struct names_worker *workers;
	size_t worker_count;
	struct names_task tasks[NAMES_TASKS];
};

static void names_clear(struct dtss_node *n)
{
	struct node_event_names *c = n->ops->event_names;

	for (size_t i = 0; i < NAMES_TASKS; i++)
		if (c->tasks[i].texts != NULL)
			n->mem.release(n->mem.ctx, c->tasks[i].texts, c->tasks[i].size);
	keep_fini(&c->keep);
}

static void names_init(struct dtss_node *n)
{
	memset(n->ops->event_names, 0, sizeof *n->ops->event_names);
	n->ops->event_names->epoch = n->epoch;
	keep_init(&n->ops->event_names->keep, &n->mem);
}

static struct node_event_names *names_current(struct dtss_node *n)
{
	if (n->ops->event_names->epoch != n->epoch) {
		names_clear(n);
		names_init(n);
	}
	return n->ops->event_names;
}

static int names_compare(const void *left, const void *right)
{
	const struct names_worker *a = left, *b = right;

	return (a->number > b->number) - (a->number < b->number);
}

/* The engine finds a worker only by its name. Numbers only grow, so the list is read again only for a higher one. */
static int names_list_workers(struct dtss_node *n, struct node_event_names *c, uint64_t highest)
{
	struct dtss_worker_view worker;
	size_t count = 0;

	for (worker.name = NULL; dtss_sched_worker_next(n->sched, worker.name, &worker) == 0;)
		count++;
	keep_fini(&c->keep);
	keep_init(&c->keep, &n->mem);
	c->worker_count = 0;
	c->workers = keep_array(&c->keep, count, sizeof *c->workers);
	for (worker.name = NULL; !c->keep.failed && dtss_sched_worker_next(n->sched, worker.name, &worker) == 0;)
		c->workers[c->worker_count++] =
			(struct names_worker){ worker.number, keep_string(&c->keep, worker.name) };
	if (c->keep.failed) {
		c->worker_count = 0;
		c->worker_highest = 0;
		return DTSS_E_NOMEM;
	}
	if (count > 0)
		qsort(c->workers, count, sizeof *c->workers, names_compare);
	c->worker_highest = highest;
	return 0;
}

int names_prepare(struct dtss_node *n, const struct dtss_event *events, size_t count, int look_ahead)
{
	struct node_event_names *c;
	uint64_t highest = 0;

	if (n->ops->event_names == NULL) {
		n->ops->event_names = n->mem.alloc(n->mem.ctx, sizeof *n->ops->event_names);
		if (n->ops->event_names == NULL)
			return DTSS_E_NOMEM;
		names_init(n);
	}
	c = names_current(n);
	if (look_ahead && events[count - 1].seq + NAMES_AHEAD_MAX > c->ahead_until)
		c->ahead_until = events[count - 1].seq + NAMES_AHEAD_MAX;
	for (size_t i = 0; i < count; i++)
		highest = events[i].worker > highest ? events[i].worker : highest;
	return highest > c->worker_highest ? names_list_workers(n, c, highest) : 0;
}

const char *names_worker(struct dtss_node *n, uint64_t number, struct keep *copy)
{
	const struct node_event_names *c = names_current(n);
	const struct names_worker key = { number, NULL };
	const struct names_worker *found =
		c->worker_count > 0 ? bsearch(&key, c->workers, c->worker_count, sizeof key, names_compare) : NULL;
	const char *name;

	if (found == NULL)
		return "";
	name = copy != NULL ? keep_string(copy, found->name) : found->name;
	return name != NULL ? name : "";
}

int names_remember(struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec)
{
	struct names_task *entry = &names_current(n)->tasks[id % NAMES_TASKS];
	const char *texts[NAMES_TEXTS] = { NULL };
	size_t lens[NAMES_TEXTS], size = 0;
	char *at;

	if (spec != NULL) {
		texts[0] = spec->name;
		texts[1] = access_queue(spec);
		texts[2] = slot_label(spec, DTSS_LABEL_GROUP);
		texts[3] = slot_label(spec, SLOT_LABEL_SCHEDULE);
		texts[4] = spec->owner;
	}
	for (size_t i = 0; i < NAMES_TEXTS; i++) {
		texts[i] = texts[i] != NULL ? texts[i] : "";
		lens[i] = strlen(texts[i]) + 1;
		size += lens[i];
	}
	at = n->mem.alloc(n->mem.ctx, size);
	if (at == NULL)
		return DTSS_E_NOMEM;
	if (entry->texts != NULL)
		n->mem.release(n->mem.ctx, entry->texts, entry->size);
	*entry = (struct names_task){ id, spec != NULL ? spec->array_of : 0, at, size };
	for (size_t i = 0; i < NAMES_TEXTS; at += lens[i++])
		memcpy(at, texts[i], lens[i]);
	return 0;
}

static int names_fetch(struct dtss_node *n, uint64_t id)
{
	struct dtss_task_view task;
	int rc;

	if (names_current(n)->tasks[id % NAMES_TASKS].id == id)
		return 0;
	rc = dtss_sched_task_get(n->sched, (dtss_task_id){ id }, &task);
	return rc < 0 ? rc : names_remember(n, id, task.spec);
}

int names_task(struct dtss_node *n, uint64_t id, struct keep *copy, struct dtss_event_info *info)
{
	const char **const members[NAMES_TEXTS] = { &info->name, &info->queue, &info->group, &info->schedule,
						    &info->owner };
	const struct names_task *entry = &n->ops->event_names->tasks[id % NAMES_TASKS];
	const int rc = names_fetch(n, id);
	const char *at;

	if (rc < 0)
		return rc;
	at = copy != NULL ? keep_bytes(copy, entry->texts, entry->size) : entry->texts;
	if (at == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < NAMES_TEXTS; i++, at += strlen(at) + 1)
		*members[i] = at;
	info->array = entry->array;
	return 0;
}

void names_note(struct dtss_node *n, const struct dtss_event *event)
{
	if (n->ops->event_names != NULL && event->seq <= n->ops->event_names->ahead_until &&
	    event->type == DTSS_EVENT_TASK)
		(void)names_fetch(n, event->task); /* A task that is missing is read from the store later. */
}

void names_close(struct dtss_node *n)
{
	if (n->ops->event_names == NULL)
		return;
	names_clear(n);
	n->mem.release(n->mem.ctx, n->ops->event_names, sizeof *n->ops->event_names);
}
