/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_EVENTS_H
#define DTSS_NODE_EVENTS_H

#include "node/ops/ops.h"

/* watch.c: answers with the stored events after that one. limit 0: DTSS_EVENTS_MAX. */
void node_events_read(struct dtss_node *n, struct node_request *r, uint64_t after, uint32_t limit);

/* filter.c: answers with those of the response's events that the principal may read. They must be in the request's arena. */
void node_events_answer(struct dtss_node *n, struct node_request *r);

/* --- names.c --- */
/* Must come before the next three. With look_ahead, the tasks of the following events are cached too. DTSS_E_NOMEM. */
int names_prepare(struct dtss_node *n, const struct dtss_event *events, size_t count, int look_ahead);
/* These two copy the names into an arena. If copy is NULL, the names are valid until the next call. */
const char *names_worker(struct dtss_node *n, uint64_t number, struct keep *copy); /* "": it was forgotten */
/* Fills in the task's members of info. DTSS_E_NOT_FOUND: only the store can have the task. DTSS_E_NOMEM. */
int names_task(struct dtss_node *n, uint64_t id, struct keep *copy, struct dtss_event_info *info);
int names_remember(struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec); /* NULL: it was removed */
void names_note(struct dtss_node *n, const struct dtss_event *event); /* for each new, durable event */
void names_close(struct dtss_node *n);

#endif
