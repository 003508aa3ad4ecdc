/* SPDX-License-Identifier: MIT */
#include "node/ops/events/events.h"

/*
 * Filters and describes events. An event has only the ID of its task, so the owner and the names come from names.c or, if the
 * task has left the engine, from the store.
 *
 * Clients continue after the last event that they got. If the last event examined is hidden, the page therefore ends with an
 * anonymous value event that has its number.
 */
#define ACCESS_LOOKUPS_MAX 256 /* in the store, for one page */

struct node_event_filter {
	size_t at;   /* the next event to examine */
	size_t kept; /* the visible ones so far, which have moved to the front */
	size_t lookups;
	struct dtss_event last;
};

static node_resume events_found;
static const struct dtss_event_info events_anonymous = { "", "", "", "", "", "", 0 };

/* Returns 0; DTSS_E_NOT_FOUND if only the store can tell, or DTSS_E_NOMEM. */
static int events_describe(struct dtss_node *n, struct node_request *r, const struct dtss_event *event,
			   struct dtss_event_info *ret_info)
{
	const int is_worker = r->principal != NULL && r->principal->role == DTSS_ROLE_WORKER;
	struct keep *copy = OP_EVENTS(r).describe ? &r->keep : NULL;

	*ret_info = events_anonymous;
	if (event->worker != 0 && (OP_EVENTS(r).describe || is_worker))
		ret_info->worker = names_worker(n, event->worker, copy);
	/* The name of the worker decides what a worker may read. */
	if (event->task == 0 ||
	    (is_worker && (!OP_EVENTS(r).describe || !dtss_principal_may_event(r->principal, ret_info))))
		return 0;
	return names_task(n, event->task, copy, ret_info);
}

static void events_filter(struct dtss_node *n, struct node_request *r)
{
	struct dtss_event *events = (struct dtss_event *)r->answer.u.events.events;
	const char **actors = (const char **)r->answer.u.events.actors;
	struct node_event_filter *f = OP_EVENTS(r).filter;
	struct dtss_event_info info;

	for (; f->at < r->answer.u.events.count; f->at++) {
		const int rc = events_describe(n, r, &events[f->at], &info);

		if (rc == DTSS_E_NOT_FOUND && f->lookups++ == ACCESS_LOOKUPS_MAX)
			break;
		if (rc == DTSS_E_NOT_FOUND) {
			node_ask_task(n, r, events[f->at].task, events_found);
			return;
		}
		if (rc < 0) {
			node_answer(n, r, rc, 0);
			return;
		}
		f->last = events[f->at];
		if (!dtss_principal_may_event(r->principal, &info))
			continue;
		if (OP_EVENTS(r).infos != NULL)
			OP_EVENTS(r).infos[f->kept] = info;
		events[f->kept] = f->last;
		actors[f->kept++] = actors[f->at];
	}
	if (f->kept == 0 || events[f->kept - 1].seq != f->last.seq) {
		if (OP_EVENTS(r).infos != NULL)
			OP_EVENTS(r).infos[f->kept] = events_anonymous;
		events[f->kept] =
			(struct dtss_event){ .seq = f->last.seq, .wall_ns = f->last.wall_ns, .type = DTSS_EVENT_VALUE };
		actors[f->kept++] = NULL;
	}
	r->answer.u.events.count = f->kept;
	node_answer(n, r, 0, 0);
}

void node_events_answer(struct dtss_node *n, struct node_request *r)
{
	const size_t count = r->answer.u.events.count;

	if ((access_reads_all(r->principal) && !OP_EVENTS(r).describe) || count == 0 || r->keep.failed) {
		node_answer(n, r, 0, 0);
		return;
	}
	if (n->sched == NULL) {
		node_answer(n, r, DTSS_E_NOT_LEADER, 0);
		return;
	}
	OP_EVENTS(r).filter = keep_take(&r->keep, sizeof *OP_EVENTS(r).filter);
	if (OP_EVENTS(r).describe)
		OP_EVENTS(r).infos = keep_array(&r->keep, count, sizeof *OP_EVENTS(r).infos);
	if (r->keep.failed || names_prepare(n, r->answer.u.events.events, count, OP_EVENTS(r).describe) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	events_filter(n, r);
}

static void events_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	const uint64_t id = r->answer.u.events.events[OP_EVENTS(r).filter->at].task;
	struct node_found found;
	int rc = node_found_task(n, id, done, &found);

	(void)now;
	if (rc == 0) {
		rc = names_remember(n, id, found.view->spec);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND) {
		rc = names_remember(n, id, NULL);
	}
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else
		events_filter(n, r);
}
