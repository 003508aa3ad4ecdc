/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RUN_H
#define DTSS_NODE_RUN_H

#include "base/map.h"
#include "codec/run_record.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Workflow runs. A run is a group of the engine, which counts the tasks, and a record:
 *
 *      group/NAME      the counts, and the gate behind which a queued run waits    (core/group/group_put.c)
 *      run/NAME        the record, while the run is active
 *      archive/...     the record of every run, under four keys; only the store has them          (archive.c)
 *
 * Operations change a run only in the table (table.c). The table writes its changes just before a batch is closed, so a record is
 * always in the same commit as the tasks that changed it, and then it forgets the runs that are not active.
 */
#define RUN_KEY_MAX 80
#define RUN_CHANGES_MAX 1024

struct node_schedule;
struct schedule_run;

struct node_run {
	struct run_record record;
	struct keep keep;
	struct node_run *next,
		*prev; /* a ring of the active runs of its schedule, in their order; NULL: it is in none */
	struct node_run *next_dirty;
	uint8_t is_dirty;      /* 1: the table looks at it before the next batch. */
	uint8_t is_changed;    /* 1: its record has to be written. */
	uint8_t is_deleted;    /* 1: its record has to be removed. */
	uint8_t is_unreported; /* 1: its schedule has yet to learn that it has finished. */
};

enum runs_state { RUNS_OFF, RUNS_UPGRADING, RUNS_READY };

struct node_runs {
	enum runs_state state;
	uint64_t count;   /* of the records */
	int must_save;    /* 1: state or count has changed. */
	int was_saved;    /* 1: the store has them. */
	struct map names; /* the table */
	struct map lines; /* the first run in the ring of each schedule */
	struct node_run *dirty;
	uint64_t changes[RUN_CHANGES_MAX]; /* a ring of the name hashes of the finished runs that have changed last */
	uint64_t change_count;
	/* One background request at a time upgrades a run, decides on its removal, or removes records. */
	struct node_request *worker;
	struct node_queue removals; /* REMOVE requests of retention that wait for their turn */
	uint64_t due_ns;            /* when to continue the upgrade, or to look for old records */
	uint64_t after;             /* the task or run after which that continues */
	uint64_t passed;            /* the records up to that one which have been kept */
	uint64_t unrecorded;        /* counts the firings that got no record */
};

/* One try of one task. */
struct run_try {
	struct run_try *next;
	const struct dtss_task_view *view; /* keep_links() has its links. */
	struct node_bytes record;          /* empty for a try from the engine */
	struct run_task *task;             /* This and the previous try of that task are set by run_assess(). */
	const struct run_try *earlier;
	int has_retried_success; /* 1: an index of this array has succeeded, but its retry has undone the count. */
};

struct run_read;
typedef void run_read_done(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read);

/* A run that a request reads. Everything is in the request's arena. An error answers the request. */
struct run_read {
	const char *name;
	uint64_t since;        /* change_count when the read began */
	struct dtss_run *run;  /* NULL: there is no such run. */
	struct run_try *tries; /* by ID, without the first tries of array indices */
	size_t try_count;
	int is_cut;                  /* 1: there are too many tries to read them all. */
	int reads_engine;            /* The caller sets this to include the tasks that the engine still holds. */
	struct run_history *history; /* see stale.h */
	/* while reading */
	struct run_try *held;  /* the tries from the engine that have yet to be merged */
	struct run_try *array; /* the array whose indices are being searched for a success */
	run_read_done *done;
	struct run_try **end;
	uint64_t after;
};

typedef void run_visitor(struct node_request *r, const struct dtss_run *run);

/* A list of runs that a request reads. */
struct run_list {
	struct dtss_run_request query;
	int newest_only; /* 1: of the runs of one scheduled time, only the newest is considered. */
	int has_time;    /* 1: the schedule itself has a run at page.next_ns, not only one that shares its index. */
	int has_hidden;  /* 1: a run has matched that the caller may not read. */
	struct dtss_run_page page;
	const struct dtss_run **runs;
	uint32_t scans;
	run_visitor *visit;               /* NULL: the runs are copied to the page. */
	size_t assessed, kept, try_count; /* while the stale tasks of the page are looked for */
	node_resume *done;
};

/*
 * The top byte of a record's flags counts the times that its schedule had on its day; 0: unknown, or too many. Unlike the value
 * "former/NAME", it outlasts the schedule and reaches other cells. Clients do not get it.
 */
#define RUN_DAY_TIMES_SHIFT 24
#define RUN_DAY_TIMES_MAX 50
#define RUN_PUBLIC_FLAGS ((UINT32_C(1) << RUN_DAY_TIMES_SHIFT) - 1)

/* Returns when the run was created, or else last repeated. */
static inline int64_t run_renewed_ns(const struct dtss_run *run)
{
	return run->tries > 1 && run->started_ns > run->created_ns ? run->started_ns : run->created_ns;
}

/* Returns 1 if a supersedes b, which has the same scheduled time. A schedule may return to a cell and repeat its run there. */
static inline int run_supersedes(const struct dtss_run *a, const struct dtss_run *b)
{
	return DTSS_TASK_CELL(a->id) == DTSS_TASK_CELL(b->id) ? a->created_ns > b->created_ns :
								run_renewed_ns(a) > run_renewed_ns(b);
}

static inline int run_is_active(const struct dtss_run *run)
{
	return run->state <= DTSS_RUN_RUNNING;
}

/* Returns 1 if the run exists, and its record shows no loss of tasks. */
static inline int run_is_intact(const struct dtss_run *run)
{
	return run != NULL && !(run->flags & (DTSS_RUN_REMOVED | DTSS_RUN_INCOMPLETE));
}

/* ---- table.c ---- */

int node_runs_load(struct dtss_node *n);
void node_runs_drop(struct dtss_node *n);
int node_runs_ready(struct dtss_node *n); /* 1: every run has a record, and new ones get one. */
int node_runs_refuse(struct dtss_node *n, struct node_request *r); /* Unless they are ready, answers and returns 1. */
int node_runs_flush(struct dtss_node *n, struct dtss_time now);    /* 0 or DTSS_E_NOMEM */
int node_runs_are_queued(const struct dtss_node *n);
struct node_run *run_find(const struct dtss_node *n, const char *name);
struct node_run *run_line(const struct dtss_node *n, const char *schedule,
			  const char *owner); /* its first run, or NULL */
/* A copy that run_insert() can add without failing, unless another is added first. NULL: no memory. */
struct node_run *run_new(struct dtss_node *n, const struct dtss_run *run);
void run_free(struct dtss_node *n, struct node_run *entry);
void run_insert(struct dtss_node *n, struct node_run *entry, int is_new); /* It replaces a finished run of its name. */
/* Adds an enum dtss_run_flag to the record. Returns 0, or DTSS_E_NOMEM if the run is not in the table. */
int run_set_flag(struct dtss_node *n, const struct dtss_run *run, uint32_t flag);
/* Starts the queued runs that a change of their schedule permits. If pauses is 1, they all wait for the resume instead. */
void run_schedule_changed(struct dtss_node *n, struct dtss_time now, const char *schedule, int pauses);
int run_schedule_renamed(struct dtss_node *n, const char *from, const char *to); /* 0 or DTSS_E_NOMEM */
void run_note_change(struct dtss_node *n, const char *name);
int run_has_changed(const struct dtss_node *n, const char *name, uint64_t since);

static inline struct node_run *run_line_next(const struct node_run *first, const struct node_run *entry)
{
	return entry->next != first ? entry->next : NULL;
}

/* ---- state.c ---- */

void run_keep(struct keep *k, struct dtss_run *ret_copy, const struct dtss_run *run);
void run_take_counts(struct dtss_run *run, const struct group_state *group);
void run_count_task(struct group_state *group, const struct dtss_task_view *view, const struct record_links *links);
uint32_t run_outcome(const struct dtss_run *run);    /* the state that the counts of a finished run imply */
uint32_t run_task_state(const struct dtss_run *run); /* the task state that corresponds to that of a finished run */
/* Returns how many runs of the run's schedule may execute at once. */
uint64_t run_limit(const struct dtss_node *n, const struct dtss_run *run);
int run_is_paused(const struct dtss_node *n, const struct dtss_run *run); /* 1: it waits for its schedule's resume. */
/* Corrects the explanation of a task that waits because its run is paused. */
void run_explain_pause(const struct dtss_node *n, struct dtss_explanation *e);
struct group_state run_group(const struct dtss_run *run);
int run_put_group(struct dtss_node *n, struct dtss_time now, const char *name, const struct group_state *group);
/* Begins the next try of a run that is not in the table yet, and prepares its group for the tasks. */
int run_begin_try(struct dtss_node *n, struct dtss_time now, struct dtss_run *run);
/* Undoes that after no task could be created. */
void run_cancel_try(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run);
void run_refresh(const struct dtss_node *n,
		 struct dtss_run *run); /* Updates the counts and the state of an active run. */
int run_is_visible(const struct dtss_principal *p, const struct dtss_run *run);
int run_shows_values(const struct dtss_principal *p, const char *owner); /* 1: it may read the owner's environments. */

/* ---- archive.c ---- */

enum run_index { RUN_BY_NAME = 'n', RUN_BY_SCHEDULE = 's', RUN_BY_TIME = 't', RUN_BY_ID = 'i', RUN_BY_SUCCESS = 'p' };

/* text is the name of a run or a schedule. Each index uses only what it needs. */
void run_key(char key[RUN_KEY_MAX], enum run_index index, const char *text, int64_t ns, uint64_t id);
int run_archive(struct dtss_node *n, struct dtss_time now, const struct node_run *entry);
/* Keeps the record of a succeeded run that begins another try, or removes that copy. Returns 0 or DTSS_E_NOMEM. */
int run_archive_success(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run, int removes);
void run_scan(struct dtss_node *n, struct node_request *r, const struct dtss_scan *scan, node_resume *resume);
int run_scanned(struct dtss_node *n, const struct dtss_record *row,
		struct run_record **ret_record); /* for block_free() */
void run_read_record(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *name,
		     run_read_done *done);
void run_read_tries(struct dtss_node *n, struct node_request *r, struct run_read *read, run_read_done *done);
int run_has_task_in_engine(const struct dtss_node *n, const char *name); /* 1, 0 or DTSS_E_NOMEM */

/* ---- list.c: fills r->runs.list, and then calls done ---- */

void run_list(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query, int newest_only,
	      node_resume *done);
/* Passes every stored run that matches to visit instead, whoever may read it. The query's schedule must outlive the call of done. */
void run_list_each(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
		   run_visitor *visit, node_resume *done);

/* ---- definition.c ---- */

uint64_t workflow_version(const struct node_schedule *one);
int workflow_describe(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
		      const struct dtss_workflow *workflow); /* NULL removes the description. */
/* A copy, or NULL if the schedule's tasks have no description. Check k->failed. */
const struct dtss_workflow *workflow_description(struct dtss_node *n, struct keep *k, const struct node_schedule *one);
struct dtss_parameter *run_parameter(const struct dtss_run *run, const char *name); /* or NULL */
/* Applies overrides, which may be NULL, to the parameters of the run. Returns 1 if it has answered the request. */
int run_override(struct dtss_node *n, struct node_request *r, struct dtss_run *run,
		 const struct dtss_workflow *overrides);
const char *run_variable(const struct dtss_task_spec *spec, const char *name); /* its value, or NULL */
/* Gives the variables of a specification the values of the run's parameters. It must own its environment. */
void run_export(const struct dtss_run *run, struct dtss_task_spec *spec);

/* ---- start.c ---- */

/* Submits the tasks of a new run, as node_engine_submit() does. This fills in what follows from the tasks and the time. */
int run_submit(struct dtss_node *n, struct dtss_time now, struct dtss_run *run, const struct dtss_task_spec *first,
	       int (*submit)(void *ctx), void *ctx);
/* For a SUBMIT with a workflow. The checks return 1 if they have answered the request. */
int node_run_check_submit(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
			  size_t count);
int node_run_check_name(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);
int node_run_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_task_spec *specs, size_t count, dtss_task_id *ret_ids, uint8_t *ret_known);

/* ---- repair.c: a RETRY of a task in a finished run ---- */

const char *run_of_spec(const struct dtss_node *n, const struct dtss_task_spec *spec); /* the run that it may be in */
/*
 * Returns 1 if the request has been answered, or if it goes on with again() once the run has been read. Otherwise call
 * node_run_retried() after the retry.
 */
int node_run_retry(struct dtss_node *n, struct dtss_time now, struct node_request *r, run_read_done *again,
		   struct node_run **ret_entry);
void node_run_retried(struct dtss_node *n, struct dtss_time now, struct node_run *entry, int has_retried);
/* Removes the label, and adds it again unless value is NULL. */
void run_set_label(struct keep *k, struct dtss_task_spec *spec, const char *name, const char *value);
void run_unchain(struct keep *k, struct dtss_task_spec *spec); /* data 0.3: drops the links that ordered runs. */

/* ---- upgrade.c ---- */

void run_upgrade(struct dtss_node *n, struct node_request *r);

#endif
