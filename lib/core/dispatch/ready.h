/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_READY_H
#define DTSS_CORE_READY_H

#include <stddef.h>
#include <stdint.h>

/*
 * The waiting tasks of one lane, by priority and then by place. A task's place is its ID, so new tasks go to the tail, and a
 * released or delayed one goes in between. A task that has come back (comeback.h) goes to the tail too. Nothing is allocated.
 */
struct ready_item {
	uint64_t id;
	int32_t priority;
	uint8_t aged;              /* 1: it ranks as the highest priority; see starve.c */
	uint8_t starved;           /* 1: it may reserve a worker */
	uint8_t came_back;         /* 1: it is a task whose place is not its ID */
	uint8_t queued;            /* not 0 while in a queue; kept by ready.c, which knows the place by it */
	struct ready_item *lower;  /* in a list the one before, in the tree a subtree: those before */
	struct ready_item *higher; /* likewise after */
};

/* Orders the tasks of one rank. Places are compared member by member, and the lowest goes first. */
struct ready_place {
	uint64_t after; /* the task's ID, or the last ID that had been issued when it came back */
	uint64_t turn;  /* 0, or a number that grows with the time at which it came back */
	uint64_t id;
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

/* Returns the place of an item with came_back, which is kept outside the item because few tasks need one. */
struct ready_place comeback_place(const struct ready_item *item);

static inline struct ready_place ready_place(const struct ready_item *item)
{
	return item->came_back ? comeback_place(item) : (struct ready_place){ item->id, 0, item->id };
}

static inline int ready_place_before(struct ready_place a, struct ready_place b)
{
	if (a.after != b.after)
		return a.after < b.after;
	return a.turn != b.turn ? a.turn < b.turn : a.id < b.id;
}

/* Returns 1 if a has the earlier place, whatever the ranks. */
static inline int ready_earlier(const struct ready_item *a, const struct ready_item *b)
{
	return a->came_back || b->came_back ? ready_place_before(ready_place(a), ready_place(b)) : a->id < b->id;
}

static inline int ready_before(const struct ready_item *a, const struct ready_item *b)
{
	return ready_rank(a) != ready_rank(b) ? ready_rank(a) > ready_rank(b) : ready_earlier(a, b);
}

void ready_init(struct ready *q);
void ready_push(struct ready *q, struct ready_item *item);   /* its place and rank stay as they are while queued */
void ready_remove(struct ready *q, struct ready_item *item); /* must be queued here */
struct ready_item *ready_head(const struct ready *q);        /* NULL: empty */

#endif
