/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_LANE_H
#define DTSS_CORE_LANE_H

#include <dtss/task.h>
#include "base/map.h"
#include "core/dispatch/heap.h"
#include "core/dispatch/ready.h"

/*
 * Ready tasks are sorted in three levels:
 *
 *      requirement     tasks that fit on the same workers; parked as a whole if none has room   dispatch.c
 *        └ line        those of one queue, ordered by the queue's share                         line.c
 *           └ lane     those of one tenant (fair key), ordered by the tenant's share            line.c
 *              └ task  by priority, then place                                                  ready.c
 *
 * With ageing, every line and lane has a twin for its aged tasks. Only parties (fair.c) hold state that affects a decision.
 * Everything else here can be rebuilt from the tasks.
 */
struct dtss_sched;
struct queue;
struct requirement;
struct task;
struct worker;

/* A competitor for slots: a weighted queue, all unweighted queues together, or a tenant. */
struct party {
	int64_t turn;     /* of parties with equal usage, the lowest goes first */
	uint32_t running; /* attempts that have not ended, including those that are stopping */
	uint32_t active;  /* those attempts plus ready tasks */
};

/* The parties that compete with each other. */
struct rotation {
	int64_t start;    /* the turn of the party that was served last, before ... */
	int64_t finish;   /* ... and after it was served */
	uint32_t parties; /* that are active */
};

enum owner_resource { OWNER_SLOTS, OWNER_CPU, OWNER_MEMORY, OWNER_GPU, OWNER_RESOURCES };

/* Part of a tenant in a queue that is shared by owner; see owner/share.c. */
struct owner_share {
	struct tenant *next, **link;    /* among the queue's active tenants */
	uint64_t held[OWNER_RESOURCES]; /* by its attempts */
	uint64_t last[OWNER_RESOURCES]; /* by the attempt that it started last */
	uint64_t share;                 /* its dominant share at the queue's latest update */
	uint64_t recent;                /* the moving average of that share */
	uint64_t rank;                  /* The lowest goes first. */
};

/* Part of such a queue. It is all zero while no tenant is active. */
struct owner_queue {
	struct tenant *active;
	uint64_t capacity[OWNER_RESOURCES]; /* of the workers that serve the queue */
	uint64_t measure_ms;                /* mono: when the capacity becomes stale */
	uint64_t updated_ms;                /* mono; 0: never */
	uint64_t mean;                      /* of the tenants' recent shares */
};

struct tenant {
	struct party party;
	struct lane *lanes;        /* without their twins */
	struct lane *unmapped;     /* one of them that is not in fair_state.lanes; most tenants have no other */
	const char *key;           /* NULL: the tasks without a fair key */
	struct owner_share *owner; /* NULL unless the queue is shared by owner */
};

struct lane {
	struct heap_node by_age, by_turn; /* in its line, unless it is the keyless lane */
	struct ready ready;
	struct requirement *requirement;
	struct line *line;
	struct tenant *tenant;
	struct lane *aged;         /* its twin; NULL in a twin, and without ageing */
	struct lane *next, **link; /* in its tenant's list */
	uint32_t refs;             /* tasks; for a keyless lane, also the other lanes of its line */
};

struct line {
	struct lane keyless; /* must be first */
	struct heap_node node;
	struct heap_node **listed;          /* the heap of its requirement that it is in; NULL: none */
	struct heap_node *by_age, *by_turn; /* its other lanes that have tasks */
	struct queue *queue;
	struct task *first;             /* by priority and place */
	struct ready_place first_place; /* These two save a cache miss in each comparison. */
	int32_t first_rank;
	uint8_t aged;
	uint8_t unordered; /* 1: it counts in fair_state.unordered */
};

static inline struct task *line_head(const struct heap_node *node)
{
	return node != NULL ? HEAP_OWNER(struct line, node, node)->first : NULL;
}

/* Part of a queue. */
struct fair_queue {
	struct party party; /* the counts are always kept; the turn matters only with a weight */
	struct rotation tenants;
	struct tenant keyless;
	uint32_t weight;  /* 0: none */
	uint32_t keyed;   /* tenants with a fair key */
	uint8_t closed;   /* enum queue_gate */
	uint8_t by_owner; /* 1: its tenants are owners, and the keyless tenant has no tasks */
	struct owner_queue owners;
};

/* Part of the engine. */
struct fair_state {
	struct party unweighted;
	struct rotation shares;
	struct map lanes, tenants;
	size_t unordered; /* listed lines that are weighted or aged; with none, the heap of requirements decides */
	size_t starved;   /* ready tasks that may reserve a worker */
	struct worker *reserved; /* ordered by the IDs of their tasks */
};

/* Returns a new reference to the lane for a task of that queue, or NULL if there is no memory. release is the tag of
 * the oldest release that can run the task, or NULL. */
struct lane *lane_get(struct dtss_sched *s, struct queue *q, const struct dtss_task_spec *spec, const char *release,
		      uint64_t id);
/* Like lane_get(), for a task that has a queue. */
struct lane *lane_get_for(struct dtss_sched *s, const struct task *t);
void lane_put(struct dtss_sched *s, struct lane *lane); /* The queue must still exist. */

#endif
