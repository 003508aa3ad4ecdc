/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_PLAN_H
#define DTSS_NODE_CELLS_PLAN_H

#include "node/cells/call.h"
#include "node/cells/map.h"
#include "node/cells/place/place.h"

#define PLACE_NOWHERE DTSS_CELLS_MAX
#define PLACE_SEVERAL (DTSS_CELLS_MAX + 1)
#define PLACE_REQUEST_KEY "dtss-request-" /* starts a task key that stands for the idempotency key of its request */
#define PLACE_OLD_MAP "has not received the current cell map from cell 0; see dtss cell ls"

/* The things that tie a task to one cell. */
enum place_tie_kind {
	PLACE_FREE = 0,
	PLACE_TASK, /* a dependency */
	PLACE_KEY,
	PLACE_GROUP,
	PLACE_SINGLETON,
	PLACE_DEBOUNCE,
	PLACE_QUEUE, /* only in messages */
	PLACE_WORKER,
	PLACE_SCHEDULE,
	PLACE_OUTBOX,
	PLACE_REQUEST
};

struct place_tie {
	uint32_t kind; /* enum place_tie_kind */
	uint32_t cell;
	const char *name; /* NULL: the kind has none */
	uint64_t task;
};

/* The names of a task that a cell may already have. */
enum place_name {
	PLACE_ITS_KEY,
	PLACE_ITS_GROUP,
	PLACE_AWAITED_GROUP,
	PLACE_KNOWN_WORKER,
	PLACE_ONLINE_WORKER,
	PLACE_AWAITED_SCHEDULE,
	PLACE_NAMES
};

/* The questions that precede the creation of a key. See lookup.c. */
enum place_step { PLACE_NO_STEP, PLACE_HOMES, PLACE_RIVALS };

/* Tasks that are connected by dependencies or groups form a unit, which lives in one cell. */
struct place_task {
	const struct cell_placement *placement;
	uint32_t found[PLACE_NAMES]; /* the cell that has each name, or PLACE_NOWHERE */
	uint32_t awaits_sibling;     /* 1: Its after_group is the group of a task in the same request. */
	uint32_t unit;               /* the index of the unit's first task */
	uint32_t cell;               /* the result */
	uint32_t step, asking;       /* enum place_step: the last one, and the one in the current lookup */
	uint32_t rival;              /* another cell that has claimed its key, PLACE_SEVERAL or PLACE_NOWHERE */
	/* Only the first task of a unit has these. */
	struct cell_set cells; /* where the unit can go */
	struct place_tie tie;
};

struct place_plan {
	struct dtss_task_spec *specs; /* valid, with their default queues */
	struct place_task *tasks;
	size_t count;
	const char *owner;      /* of the keys; NULL: each specification names its own */
	struct place_tie fixed; /* applies to every unit */
	uint32_t preferred;     /* the cell for units that have a choice */
	uint64_t spread;        /* a hash that chooses if they cannot go to that cell */
	uint32_t is_schedule;   /* 1: All tasks form one unit. */
	uint32_t is_workflow;   /* 1: They also get a new group for each run. */
	uint32_t is_repeated;   /* 1: Any cell of a queue may have the key that dtss(1) has generated. */
	uint32_t has_names;     /* 1: All cells have been asked for its groups and workers. */
	uint64_t seq;           /* the last event before the first lookup */
	uint64_t version;       /* of the map */
	struct cell_set used;   /* the result: the cells of all tasks */
	size_t refused;         /* after a conflict: the index of the task */
	struct place_tie conflict[2];
};

static inline void place_add_rival(uint32_t *rival, uint32_t cell)
{
	if (cell != PLACE_NOWHERE && cell != *rival)
		*rival = *rival == PLACE_NOWHERE && cell < DTSS_CELLS_MAX ? cell : PLACE_SEVERAL;
}

/* --- plan.c --- */
uint64_t place_hash(const char *name);
struct cell_set place_cells(struct cell_list list);
/* Returns the cell for a hash. The choice changes only if that cell leaves the set, or if a new cell takes its place. */
uint32_t place_choose(const struct cell_set *cells, uint64_t hash);
/* Returns the task's key, or NULL if it has none or if dtss(1) has generated it. */
const char *place_key(const struct dtss_task_spec *spec);
const char *place_task_key(const struct place_plan *plan, size_t i); /* also NULL if an outbox has generated it */
uint64_t place_key_hash(const char *key);
int place_is_generated_once(const struct node_request *r); /* 1: A client of this project has made up r->once. */
/* Returns the task's group, or NULL if it has none or if the Python package has generated it. */
const char *place_group(const struct dtss_task_spec *spec);
/* Returns the task's DTSS_TAG_ON tag, or NULL. The specification need not be valid. */
const char *const *place_worker_tag(const struct dtss_task_spec *spec);
/* Returns the name of the worker that decides the cell of a solved or refused task, or NULL. */
const char *place_worker(const struct place_plan *plan, size_t i);
/* Returns the schedule that a solved or refused task waits for, if its queue has a choice of cells. Otherwise NULL. */
const char *place_awaited(const struct place_plan *plan, size_t i);
/* Fills in specs, tasks and count. first has the size of the caller's version. Returns 1 if it has failed the request. */
int place_begin(struct dtss_node *n, struct node_request *r, struct place_plan *plan,
		const struct dtss_task_spec *first, size_t count);
/* Returns 1 and the cell of each task, or 0 after a conflict. */
int place_solve(struct place_plan *plan, const struct cell_map *map);
/* Fails the request with the conflict that place_solve() has just found. */
void place_refuse(struct dtss_node *n, struct node_request *r, const struct place_plan *plan);
/* Writes "cell 1" or "cells 1,2". A long list ends with an ellipsis. */
void place_cells_text(char *ret, size_t cap, const struct cell_set *cells);

/* --- claim.c --- */
/* Returns the event that last changed this cell's claim for a key, or 0 if there is none. Adds the claim's cells other than
 * the asker to *rival, unless that is NULL. */
uint64_t place_claim_get(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner,
			 uint32_t asker, uint32_t *rival);
/* Notes in the open batch that the cell may create the key of spec->owner. */
int place_claim_put(struct dtss_node *n, struct dtss_time now, const struct dtss_task_spec *spec, uint32_t cell);

/* --- lookup.c --- */
void place_look_anew(struct dtss_node *n, struct place_plan *plan);       /* Forgets all earlier lookups. */
void place_look_here(const struct dtss_node *n, struct place_plan *plan); /* Notes the names that this cell has. */
/* Returns 1 if another cell has claimed one of the keys here since place_look_anew(). */
int place_is_contested(const struct dtss_node *n, const struct place_plan *plan);
/* Finds the cells to ask next before the plan is carried out, or refused if solved is 0. Returns 0 if there are none. A submit
 * fails if one of the required cells does not respond. */
int place_lookup_cells(const struct dtss_node *n, struct dtss_time now, struct place_plan *plan, int solved,
		       struct cell_set *ret_cells, struct cell_set *ret_required);
void place_lookup_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct place_plan *plan,
		      const struct cell_set *cells, cell_all_done *done);
/* Notes the responses. Returns NULL, or the failed part without which the submit cannot be decided. */
struct node_request *place_lookup_read(struct node_request *r, struct place_plan *plan,
				       const struct cell_set *required);
/* Returns the placement of a task whose key needs that cell only because its queue has moved, or NULL. */
const struct cell_placement *place_lookup_moved(const struct place_plan *plan, struct dtss_time now, uint32_t cell);
int place_lookup_denies(const struct dtss_answer *answer); /* 1: The cell lacks the only key that it was asked for. */
/* The other end. Returns 0 if this cell's map is still too old; otherwise the request has been answered. */
int place_lookup_respond(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_task_spec *specs, size_t count);

/* --- split.c --- */
void place_split(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_plan *plan);

/* --- named.c --- */
/* Sends the request to every cell. The first response other than DTSS_E_NOT_FOUND counts, or for a SEND that of
 * the recipient's cell. */
void place_find(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);

/* --- share.c --- */
/* After cell_fan_out() of a change. Returns 0 if every part has succeeded. Otherwise it fails the request, and says in which
 * cells the change was made. what names the change; repeat tells how to repeat it. */
int place_fail_unless_all(struct dtss_node *n, struct node_request *r, const char *what, const char *repeat);

/* --- rerun.c --- */
/* Routes and answers the rerun that r->cell.route holds. Its runs belong to that schedule, in that range of times. */
void place_rerun(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *schedule,
		 int64_t from_ns, int64_t to_ns);

#endif
