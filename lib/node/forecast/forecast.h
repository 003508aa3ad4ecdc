/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_FORECAST_H
#define DTSS_NODE_FORECAST_H

#include "base/map.h"
#include "node/ops/ops.h"

/*
 * A forecast answers DTSS_REQUEST_ETA or DTSS_REQUEST_WHAT_IF. It works in slices, one in each step of the node:
 *
 *      request.c  reads tasks with FIND requests ──► model.c  makes a graph of them ──► run.c  plays it in virtual time
 *      eta.c, what_if.c  choose the tasks, the durations and the runs                      └──► engine.c  a private engine
 *
 * The private engine decides about order, limits and placement. The graph decides when a task becomes ready: it stands in for
 * dependencies, groups, arrays and start times. All times here are wall clock times in nanoseconds.
 */
#define FORECAST_NEVER INT64_MAX
#define FORECAST_SLICE 1000 /* tasks or events in one step of the node; a few milliseconds */
#define FORECAST_LIVE_STATES ((UINT32_C(1) << DTSS_TASK_SUCCEEDED) - (UINT32_C(1) << DTSS_TASK_BLOCKED))

struct forecast_history;
struct forecast_queue;

struct forecast_edge {
	struct forecast_edge *next;
	struct forecast_task *task;
	int on_start; /* 1: the dependent waits only for the start. */
};

struct node_forecasts {
	struct node_queue waiting;     /* requests that wait for a part */
	uint32_t count, what_if_count; /* under way; the first includes the second */
};

/* The indices wait for the gate, which has the array's dependencies. The array's own node waits for the indices. */
struct forecast_array {
	struct forecast_task *node, *gate;
	struct forecast_edge *each; /* the arrays that it depends on index by index */
	uint64_t max_active, active;
	struct forecast_task *waiting, *waiting_last; /* ready indices beyond max_active */
};

/* A task; or, without spec, a barrier that ends as soon as it is ready. An unknown dependency is a barrier too. */
struct forecast_task {
	struct forecast_task *next;
	uint64_t id;
	const struct dtss_task_spec *spec; /* the fields that affect scheduling; shared between tasks */
	struct forecast_edge *dependents;
	struct forecast_array *array; /* of an array's node, and of its indices */
	int64_t arrival_ns;
	int64_t earliest_ns;             /* FORECAST_NEVER: the task waits for a person or a signal. */
	int64_t granted_ns, finished_ns; /* as recorded; ETA: the start of the running attempt, or 0 */
	int64_t waiting_since_ns;        /* ETA: when it became ready, if ageing or reservations are on; otherwise 0 */
	const char *worker;              /* ETA: the worker that runs it or is reserved for it; NULL: none */
	union {
		struct forecast_history *history; /* ETA */
		struct forecast_queue *queue;     /* WHAT_IF; NULL: the task is not counted. */
	} u;
	int64_t *durations_ns; /* WHAT_IF: of each attempt */
	uint32_t attempt_count;
	uint32_t dependencies;
	uint8_t known;   /* 1: the task has been read. */
	uint8_t running; /* ETA: it occupies a slot now. */

	/* The rest belongs to the current run. */
	uint8_t event; /* enum forecast_event, while the task is in the agenda */
	uint32_t pending;
	uint32_t attempt;
	int64_t due_ns, ready_ns, start_ns, end_ns;
	dtss_task_id copy; /* its ID in the private engine */
	uint64_t fence;
	struct forecast_task *next_waiting;
};

/* What the tasks with one name, group or rate key have in common. */
struct forecast_name {
	struct forecast_task *task;
	struct forecast_history *history;
	int64_t allowed_ns; /* the next start that the rate allows */
};

struct forecast_worker {
	struct dtss_worker_view view;
	int open; /* 1: it accepts tasks. Otherwise it only finishes those that it runs. */
};

struct forecast;

/* The differences between the two requests. A function returns 0 or an error, unless its comment says otherwise. */
struct forecast_kind {
	/* Takes a task from the response to the current query. */
	int (*take)(struct forecast *f, const struct dtss_task_view *view, const struct record_links *links);
	/* After each page, and after the last one with more 0: returns 1 if f->query is to be sent, 0 to begin the runs. */
	int (*next_query)(struct forecast *f, int more);
	/* Before the first run and after each one: returns 1 to have run number f->run made, 0 if the response is complete. */
	int (*next_run)(struct forecast *f);
	/* An attempt starts at f->now_ns. Returns its duration, or FORECAST_NEVER. */
	int64_t (*start)(struct forecast *f, struct forecast_task *t);
	/* The forecast is too large or too slow. Returns the result of the request. */
	int (*too_big)(struct forecast *f);
	uint64_t tasks_max;
	uint64_t ms_max;
};

struct forecast {
	const struct forecast_kind *kind;
	struct dtss_node *node;
	struct node_request *request;
	struct keep *keep; /* that of the request */
	struct dtss_problem problem;
	struct dtss_task_query query;
	uint32_t phase;           /* enum forecast_phase */
	struct dtss_time read_at; /* of the current response */
	uint64_t deadline_ns;
	int64_t begin_ns; /* Runs begin here. Running tasks are placed a moment earlier. */

	/* the model */
	struct map tasks, specs, names;
	struct forecast_task *first, *last, *cursor;
	size_t count;
	uint8_t *scratch;
	size_t scratch_cap;

	/* the cluster */
	struct dtss_config config;
	struct forecast_worker *workers;
	size_t worker_count;
	struct forecast_share *share;
	struct dtss_limit_query keys;      /* the next page to copy */
	const struct dtss_what_if *change; /* for the current run; NULL: none */
	const struct forecast_worker *like;

	/* the current run */
	uint32_t run;
	int recorded; /* 1: it uses the recorded times in place of an engine. */
	int opened;   /* 1: the running tasks have been placed. */
	int stop;
	struct dtss_sched *engine;
	struct forecast_task **agenda; /* a heap by due_ns and ID */
	size_t agenda_count;
	struct forecast_task **by_copy;
	size_t copies;
	int64_t now_ns;
	uint64_t idle_ticks;
	uint64_t open_workers, open_slots;

	struct forecast_task *target; /* ETA: the task that the request is about */
	struct forecast_eta *eta;
	struct forecast_what_if *what_if;
};

static inline int64_t forecast_max(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* --- request.c --- */
/* Returns a forecast for the request, or NULL after answering it. */
struct forecast *forecast_create(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct forecast_kind *kind);
void forecast_ask(struct forecast *f, struct dtss_time now, struct dtss_request *part);
void forecast_end(struct forecast *f, int result);
int forecast_refuse(struct forecast *f, int error, const char *field, const char *expected); /* Returns error. */

/* --- eta.c --- */
/* Takes the response to the first request, a GET. Returns 1 if f->query is to be sent, 0 if the response is complete. */
int forecast_eta_target(struct forecast *f, const struct dtss_task_view *view);

/* --- model.c; a lack of memory is noted in f->keep --- */
enum forecast_name_kind {
	FORECAST_HISTORY = 1,
	FORECAST_SINGLETON,
	FORECAST_GROUP,
	FORECAST_RUN, /* unlike its group, with the final tasks */
	FORECAST_RATE,
	FORECAST_SHARED_RATE
};
/* Returns the entry for the task's name; NULL if there is none and create is 0. */
struct forecast_name *forecast_name(struct forecast *f, uint64_t kind, const struct dtss_task_spec *spec, int create);
struct forecast_name *forecast_rate(struct forecast *f, uint64_t kind, const char *owner, const char *key, int create);
/* Returns the node with this ID; a new one is a barrier. */
struct forecast_task *forecast_node(struct forecast *f, uint64_t id);
struct forecast_task *forecast_find(const struct forecast *f, uint64_t id);
/* Adds a task with its dependencies, but without spec. Returns the node that its conditions apply to, which is the gate for an
 * array; or NULL if the task is already known. */
struct forecast_task *forecast_add(struct forecast *f, const struct dtss_task_view *view);
void forecast_index(struct forecast *f, struct forecast_task *t, struct forecast_task *array);
void forecast_link(struct forecast *f, struct forecast_task *t); /* for each task, when all have been added */
/* Returns the shared copy of the fields that affect scheduling. worker is the number of the only worker that matches, or 0. */
const struct dtss_task_spec *forecast_spec(struct forecast *f, const struct dtss_task_spec *spec, uint64_t worker);
void forecast_pin_tag(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint64_t worker);
int forecast_is_array(const struct dtss_task_spec *spec);
int forecast_is_running(const struct dtss_task_view *view); /* A sensor counts as waiting, even during a check. */

/* --- run.c --- */
int forecast_run_begin(struct forecast *f);
void forecast_run_prepare(struct forecast *f, struct forecast_task *t); /* for each task, before the first slice */
int forecast_run_slice(struct forecast *f);                             /* 1: the run goes on; 0: it has ended. */
void forecast_run_assigned(struct forecast *f, struct forecast_task *t);

/* --- engine.c --- */
void forecast_copy_cluster(struct forecast *f, struct dtss_time now);
int forecast_copy_keys(struct forecast *f, struct dtss_time now); /* one page; 1: there are more. */
int forecast_engine_create(struct forecast *f);
int forecast_engine_open(struct forecast *f); /* Applies all that must not affect the placement of running tasks. */
void forecast_engine_destroy(struct forecast *f);
int forecast_engine_submit(struct forecast *f, struct forecast_task *t); /* The task is held. */
int forecast_engine_release(struct forecast *f, const struct forecast_task *t);
int forecast_engine_report(struct forecast *f, const struct forecast_task *t, int failed);
int64_t forecast_engine_due_ns(const struct forecast *f);
int forecast_engine_tick(struct forecast *f);
int forecast_engine_flush(
	struct forecast *f); /* Calls forecast_run_assigned() for each assignment, and returns their number. */

#endif
