/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/scope.h"
#include "node/access/access.h"

/*
 * Filters events. An event has only the ID of its task, so the owner and the queue come from the engine or the store. A
 * cache, which all clients share, saves most lookups: a watcher has usually seen a task before the task leaves the engine.
 *
 * Clients continue after the last event that they got. If the last event examined is hidden, the page therefore ends with an
 * anonymous value event that has its number.
 */
#define ACCESS_CACHE_TASKS 16384
#define ACCESS_LOOKUPS_MAX 256 /* in the store, for one page */

struct access_task {
	uint64_t id;
	uint64_t owner, queue; /* hashes; both are 0 if the task was removed */
};

struct node_access_cache {
	uint64_t epoch; /* A restored store can give an ID to another task. */
	struct access_task tasks[ACCESS_CACHE_TASKS];
};

struct node_event_filter {
	size_t at;   /* the next event to examine */
	size_t kept; /* the visible ones so far, which have moved to the front */
	size_t lookups;
	struct dtss_event last;
};

static struct access_task *events_entry(struct dtss_node *n, uint64_t id)
{
	if (n->access_cache->epoch != n->epoch) {
		memset(n->access_cache, 0, sizeof *n->access_cache);
		n->access_cache->epoch = n->epoch;
	}
	return &n->access_cache->tasks[id % ACCESS_CACHE_TASKS];
}

static void events_remember(struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec)
{
	*events_entry(n, id) = (struct access_task){ id, spec != NULL ? scope_hash(spec->owner) : 0,
						     spec != NULL ? scope_hash(access_queue(spec)) : 0 };
}

static int events_is_own_worker(struct dtss_node *n, const struct dtss_principal *p, uint64_t number)
{
	char prefix[DTSS_OWNER_LEN_MAX + 2];
	struct dtss_worker_view worker;

	if (dtss_sched_worker_get(n->sched, p->name, &worker) == 0 && worker.number == number)
		return 1;
	(void)snprintf(prefix, sizeof prefix, "%s%c", p->name, DTSS_WORKER_SUFFIX_MARK);
	for (worker.name = prefix; dtss_sched_worker_next(n->sched, worker.name, &worker) == 0 &&
				   access_has_name(p, worker.name, strlen(worker.name));)
		if (worker.number == number)
			return 1;
	return 0;
}

/* Returns 1 or 0; DTSS_E_NOT_FOUND if only the store can tell, or DTSS_E_NOMEM. */
static int events_is_visible(struct dtss_node *n, const struct node_request *r, const struct dtss_event *event)
{
	const struct dtss_principal *p = r->principal;
	const struct access_task *entry;
	struct dtss_task_view task;

	if (p->role == DTSS_ROLE_WORKER)
		return event->worker != 0 && events_is_own_worker(n, p, event->worker);
	if (event->task == 0)
		return 0;
	entry = events_entry(n, event->task);
	if (entry->id != event->task) {
		const int rc = dtss_sched_task_get(n->sched, (dtss_task_id){ event->task }, &task);

		if (rc < 0)
			return rc;
		events_remember(n, event->task, task.spec);
	}
	return p->role == DTSS_ROLE_READER ? access_has_queue_hash(p, entry->queue) :
					     entry->owner == scope_hash(p->name);
}

static void events_filter(struct dtss_node *n, struct node_request *r)
{
	struct dtss_event *events = (struct dtss_event *)r->answer.u.events.events;
	const char **actors = (const char **)r->answer.u.events.actors;
	struct node_event_filter *f = r->filter;

	for (; f->at < r->answer.u.events.count; f->at++) {
		const int visible = events_is_visible(n, r, &events[f->at]);

		if (visible == DTSS_E_NOT_FOUND && f->lookups++ == ACCESS_LOOKUPS_MAX)
			break;
		if (visible == DTSS_E_NOT_FOUND) {
			node_access_ask(n, r, events[f->at].task);
			return;
		}
		if (visible < 0) {
			node_answer(n, r, visible, 0);
			return;
		}
		f->last = events[f->at];
		events[f->kept] = f->last;
		actors[f->kept] = actors[f->at];
		f->kept += (size_t)visible;
	}
	if (f->kept == 0 || events[f->kept - 1].seq != f->last.seq) {
		events[f->kept] =
			(struct dtss_event){ .seq = f->last.seq, .wall_ns = f->last.wall_ns, .type = DTSS_EVENT_VALUE };
		actors[f->kept++] = NULL;
	}
	r->answer.u.events.count = f->kept;
	node_answer(n, r, 0, 0);
}

void node_access_events(struct dtss_node *n, struct node_request *r)
{
	if (access_reads_all(r->principal) || r->answer.u.events.count == 0 || r->keep.failed) {
		node_answer(n, r, 0, 0);
		return;
	}
	if (n->sched == NULL) {
		node_answer(n, r, DTSS_E_NOT_LEADER, 0);
		return;
	}
	if (n->access_cache == NULL && (n->access_cache = n->mem.alloc(n->mem.ctx, sizeof *n->access_cache)) != NULL)
		memset(n->access_cache, 0, sizeof *n->access_cache);
	r->filter = keep_take(&r->keep, sizeof *r->filter);
	if (n->access_cache == NULL || r->filter == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	events_filter(n, r);
}

void node_access_events_found(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	const uint64_t id = r->answer.u.events.events[r->filter->at].task;
	struct node_found found;
	const int rc = node_access_found(n, id, done, &found);

	if (rc < 0 && rc != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
		return;
	}
	events_remember(n, id, rc == 0 ? found.view->spec : NULL);
	if (rc == 0)
		node_found_free(n, &found);
	events_filter(n, r);
}

void node_access_close(struct dtss_node *n)
{
	if (n->access_cache != NULL)
		n->mem.release(n->mem.ctx, n->access_cache, sizeof *n->access_cache);
}
