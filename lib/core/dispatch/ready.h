/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_READY_H
#define DTSS_CORE_READY_H

#include <stddef.h>
#include <stdint.h>

/*
 * The waiting tasks of one lane, by (priority, higher first; then id, lower first). New tasks have the greatest
 * id and go to the tail; a retried, released or delayed one goes back to its place. Intrusive: no allocation.
 */
struct ready_item {
	uint64_t id;
	int32_t priority;
	uint8_t aged;              /* 1: it ranks as the highest priority; see starve.c */
	uint8_t starved;           /* 1: it may reserve a worker */
	uint16_t queued;           /* not 0 while in a queue; kept by ready.c, which knows the place by it */
	struct ready_item *lower;  /* in a list the one before, in the tree a subtree: those before */
	struct ready_item *higher; /* likewise after */
};

#define READY_LISTS 8 /* priorities with a list of their own; what is beyond stands in the tree */

struct ready_list {
	struct ready_item *head; /* NULL: of no priority now */
	struct ready_item *tail;
	int32_t priority;
};

struct ready {
	size_t count;
	struct ready_item *head; /* the best of all */
	struct ready_item *tree;
	struct ready_item *first; /* of the tree */
	struct ready_list lists[READY_LISTS];
};

static inline int32_t ready_rank(const struct ready_item *item)
{
	return item->aged ? INT32_MAX : item->priority;
}

static inline int ready_before(const struct ready_item *a, const struct ready_item *b)
{
	return ready_rank(a) != ready_rank(b) ? ready_rank(a) > ready_rank(b) : a->id < b->id;
}

void ready_init(struct ready *q);
void ready_push(struct ready *q, struct ready_item *item);   /* its id and rank stay as they are while it is queued */
void ready_remove(struct ready *q, struct ready_item *item); /* must be queued here */
struct ready_item *ready_head(const struct ready *q);        /* NULL: empty */

#endif
