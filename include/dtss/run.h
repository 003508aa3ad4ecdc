/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUN_H
#define DTSS_RUN_H

/*
 * Workflow runs. Each submitted workflow, and each firing of a schedule that runs one, has a stored record. A run's tasks
 * form the group of the same name. See dtss_runs(7) and dtss_node_runs(3).
 */
#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>

#define DTSS_WORKFLOW_SOURCE_MAX 524288     /* The most bytes of a workflow's source text. */
#define DTSS_PARAMETERS_MAX 1000            /* The most parameters of a workflow. */
#define DTSS_PARAMETERS_BYTES_MAX 262144    /* The most bytes of their names and values together. */
#define DTSS_DESCRIPTION_LEN_MAX 4096       /* The most bytes of a workflow's description. */
#define DTSS_RERUN_RUNS_MAX 1000            /* The most runs of one rerun. */
#define DTSS_RERUN_TASKS_MAX 10000          /* The most tasks of one rerun, in all of its runs. */
#define DTSS_RUN_AGE_MS_DEFAULT 34560000000 /* A run's record is kept for 400 days. */
#define DTSS_RUN_COUNT_DEFAULT 1000000      /* At most this many records are kept. */

/* The scheduler sets these labels. */
#define DTSS_LABEL_MARKED "dtss:marked" /* The task did not run: it was marked as succeeded. The value is the reason. */
#define DTSS_LABEL_DROPPED "dtss:dropped" /* The task did not run: the latest definition of its workflow lacks it. */
#define DTSS_LABEL_TRY "dtss:try"         /* The try of the run in which a rerun created the task or its predecessor. */
/* The retry of the task with this ID does not inherit its completed steps. */
#define DTSS_LABEL_REPEATS_STEPS "dtss:repeats_steps"
/* A task of a schedule may have this label, with its former names separated by commas. */
#define DTSS_LABEL_RENAMED_FROM "dtss:renamed_from"
/*
 * If a dependency has run under a former name, a rerun gives its dependent a variable with the current name. The
 * variable's name is this prefix and the position of the dependency, from 0.
 */
#define DTSS_INPUT_NAME_ENV "DTSS_INPUT_NAME_"

/* X(enumerator, value, name) */
#define DTSS_RUN_STATE_MAP(X)                                                                                          \
	X(DTSS_RUN_QUEUED, 1, "queued") /* It waits for another run of its schedule. */                                \
	X(DTSS_RUN_RUNNING, 2, "running")                                                                              \
	X(DTSS_RUN_SUCCEEDED, 3, "succeeded")                                                                          \
	X(DTSS_RUN_FAILED, 4, "failed")       /* A task failed, expired, was quarantined, or is counted in unmet. */   \
	X(DTSS_RUN_CANCELLED, 5, "cancelled") /* No task failed, and one was cancelled. */

/* X(enumerator, value, name): what created a run */
#define DTSS_RUN_TRIGGER_MAP(X)                                                                                        \
	X(DTSS_TRIGGER_SUBMIT, 1, "submit")                                                                            \
	X(DTSS_TRIGGER_SCHEDULE, 2, "schedule")                                                                        \
	X(DTSS_TRIGGER_MANUAL, 3, "manual")                                                                            \
	X(DTSS_TRIGGER_BACKFILL, 4, "backfill")                                                                        \
	X(DTSS_TRIGGER_SIGNAL, 5, "signal")                                                                            \
	X(DTSS_TRIGGER_FILE, 6, "file")

/* X(enumerator, value, name, wording): why a rerun selects a task, or does not. The subject follows the wording. */
#define DTSS_REPAIR_MAP(X)                                                                                             \
	X(DTSS_REPAIR_REQUESTED, 1, "requested", "requested")                                                          \
	X(DTSS_REPAIR_FAILED, 2, "failed", "failed")                                                                   \
	X(DTSS_REPAIR_STALE, 3, "stale", "stale because of ")                                                          \
	X(DTSS_REPAIR_STALE_RUN, 4, "stale_run", "stale because of run ")                                              \
	X(DTSS_REPAIR_CONDITION, 5, "condition", "stale because of its edited condition")                              \
	X(DTSS_REPAIR_DEPENDENCIES, 6, "dependencies", "stale because of its edited dependencies")                     \
	X(DTSS_REPAIR_BRANCH, 7, "branch", "stale because of the other branch ")                                       \
	X(DTSS_REPAIR_NEW, 8, "new", "new")                                                                            \
	X(DTSS_REPAIR_DOWNSTREAM, 9, "downstream", "downstream of ")                                                   \
	X(DTSS_REPAIR_DOWNSTREAM_RUN, 10, "downstream_run", "downstream of run ")                                      \
	X(DTSS_REPAIR_DROPPED, 11, "dropped",                                                                          \
	  "dropped from the definition") /* From here on, the task does not run. */                                    \
	X(DTSS_REPAIR_CHANGED, 12, "changed", "left alone: it has succeeded with another ")                            \
	X(DTSS_REPAIR_RENAMED, 13, "renamed", "left alone: renamed from ")                                             \
	X(DTSS_REPAIR_REMOVED, 14, "removed", "stale, but the tasks were removed; use dtss rerun --latest ")

#define DTSS_REPAIR_ENUM(name, value, code, text) name = (value),
enum dtss_repair_reason { DTSS_REPAIR_MAP(DTSS_REPAIR_ENUM) DTSS_REPAIR_END = 15 };
#undef DTSS_REPAIR_ENUM

/* A stale task, or a step in the plan of a rerun. This struct never grows. */
struct dtss_repair {
	const char *run;
	const char *task;    /* its name */
	const char *indices; /* in a plan: the only indices of an array that run, such as "3,7-9"; NULL: all */
	const char *subject; /* the task, run or field that the reason refers to; NULL: none */
	uint64_t id;         /* its latest try before any rerun; 0: it is new, or has been removed */
	uint64_t reason;     /* enum dtss_repair_reason */
};

#define DTSS_RUN_ENUM(name, value, text) name = (value),
enum dtss_run_state { DTSS_RUN_STATE_MAP(DTSS_RUN_ENUM) DTSS_RUN_STATE_END = 6 };
enum dtss_run_trigger { DTSS_RUN_TRIGGER_MAP(DTSS_RUN_ENUM) DTSS_TRIGGER_END = 7 };
#undef DTSS_RUN_ENUM

enum dtss_parameter_flag {
	DTSS_PARAMETER_FIXED =
		1,             /* It is more than an environment variable of every task, so it cannot be overridden. */
	DTSS_PARAMETER_SET = 2 /* In a run: the value overrides that of the definition. */
};

struct dtss_parameter {
	const char *name;
	const char *value;
	uint64_t flags; /* enum dtss_parameter_flag */
};

/*
 * Describes a workflow; see the member workflow of struct dtss_request.
 *
 *      SUBMIT                  name and parameters. The tasks must form one new group, which becomes a run.
 *      SCHEDULE: PUT, ADD      source and parameters of the schedule's workflow.
 *      SCHEDULE: FIRE; RERUN   parameters only. Each overrides the parameter of that name.
 */
struct dtss_workflow {
	size_t size;
	const char *name;
	const char *source; /* NULL: unknown */
	const struct dtss_parameter *parameters;
	size_t parameter_count;
	const char *description; /* NULL: none, as for the next two */
	const char *project;     /* the set of files that dtss apply has deployed it from */
	const char *commit;      /* of the file, in git */
};

enum dtss_run_flag {
	DTSS_RUN_REMOVED = 1,    /* Retention has removed its tasks. */
	DTSS_RUN_INCOMPLETE = 2, /* Tasks have been removed from it, so its state may be wrong. */
	DTSS_RUN_UPGRADED = 4,   /* data 0.3: it was submitted without a record, and got one in an upgrade. */
	DTSS_RUN_MIXED = 8,      /* Only some of its tasks have run with the definition that version names. */
	DTSS_RUN_WARNINGS = 16,  /* A task has a warning; see task_warnings in dtss_warnings(7). */
	/* Only a run with one of these two flags can have stale tasks. */
	DTSS_RUN_UNVERIFIED =
		32, /* It has had a retry or mark since its last repair, or depends on tasks outside it. */
	DTSS_RUN_HAS_INPUTS = 64, /* The store has records of its inputs, such as the runs that it has waited for. */
	DTSS_RUN_PAUSED = 128     /* It was queued when its schedule was paused, and waits for the resume. */
};

/* A try lasts from when a run becomes active until it has finished. Times are 0 if they have not happened yet. */
struct dtss_run {
	size_t size;
	const char *name;       /* also that of its group */
	const char *workflow;   /* the name of its workflow or schedule */
	const char *schedule;   /* NULL: it was submitted */
	const char *owner;      /* of its tasks; NULL: none */
	const char *queue;      /* of its first task */
	const char *local_time; /* DTSS_SLOT_LOCAL of its tasks, which a new time zone does not change; may be NULL */
	uint64_t id;            /* the ID of its first task */
	int64_t scheduled_ns;   /* for a submitted run, the time of the submission */
	uint32_t trigger;       /* enum dtss_run_trigger */
	uint32_t state;         /* enum dtss_run_state */
	uint32_t flags;         /* enum dtss_run_flag */
	uint32_t tries;
	uint64_t version;                 /* a hash of the task definitions that the latest try used; 0: unknown */
	uint64_t tasks[DTSS_TASK_STATES]; /* the latest tries of its tasks, by state; [0]: all of them */
	uint64_t unmet;    /* those that were skipped because a dependency outside the run did not succeed */
	uint64_t handlers; /* its failure handlers, which tasks omits unless they ran; 0 after an upgrade */
	int64_t created_ns;
	int64_t first_started_ns; /* of the first try */
	int64_t first_finished_ns;
	int64_t started_ns; /* of the latest try */
	int64_t finished_ns;
	const struct dtss_parameter *parameters; /* Lists omit them. */
	size_t parameter_count;
	const char *const *selected; /* in the response to a rerun: the names of the tasks that run again */
	size_t selected_count;
	uint64_t allowed;                /* tasks whose failure was allowed; tasks counts them as succeeded */
	const char *commit;              /* of the definition that version names; NULL: unknown */
	const struct dtss_repair *stale; /* LIST, GET: its stale tasks */
	size_t stale_count;
};

enum dtss_run_op {
	DTSS_RUNS_LIST = 1,          /* the latest scheduled time first; schedule may be NULL */
	DTSS_RUNS_GET = 2,           /* name */
	DTSS_RUNS_RERUN = 3,         /* name; or schedule, from_ns, to_ns and states, for the newest run of each time */
	DTSS_RUNS_STOP_BACKFILL = 4, /* schedule: cancels the unfinished runs of its backfills */
	DTSS_RUNS_DEFINITION = 5     /* schedule: the source and the parameters of its workflow */
};

enum dtss_rerun_flag {
	DTSS_RERUN_FAILED = 1, /* Only the failed, stale and new tasks, and everything downstream of them. */
	DTSS_RERUN_LATEST = 2, /* Use the schedule's current definition. */
	DTSS_RERUN_DRY = 4,    /* Only check the request, and report what it selects. */
	DTSS_RERUN_STRICT = 8, /* A warning refuses the request, and the new tasks are strict. */
	DTSS_RERUN_STALE = 16, /* LIST, RERUN: only runs with stale tasks. In a rerun, it implies FAILED. */
	/* RERUN with STALE: also repair an awaited run that is stale only because its own tasks were retried. */
	DTSS_RERUN_UPSTREAM = 32
};

/* The argument of DTSS_REQUEST_RUNS. A zero field matches every run. */
struct dtss_run_request {
	size_t size;
	uint32_t op;    /* enum dtss_run_op */
	uint32_t flags; /* enum dtss_rerun_flag */
	const char *name;
	const char *schedule;
	const char *task; /* RERUN: only this task, as NAME or NAME[INDICES], and everything downstream of it */
	int64_t from_ns;  /* scheduled at this time or later */
	int64_t to_ns;    /* scheduled before this time */
	uint32_t states;  /* a set of 1 << enum dtss_run_state */
	uint32_t limit;   /* LIST: 1 to DTSS_LIST_MAX */
	int64_t after_ns; /* LIST: next_ns and next of the previous page */
	uint64_t after;
	uint64_t allow; /* RERUN: the warnings to omit for the request and the new tasks */
};

struct dtss_run_page {
	size_t size;
	const struct dtss_run *const *runs;
	size_t count;
	int64_t next_ns;    /* LIST: where the next page starts. A page may be empty although another follows. */
	uint64_t next;      /* 0: this is the last page */
	uint64_t cancelled; /* STOP_BACKFILL: the number of runs or tasks. If next is not 0, repeat the request. */
	uint64_t version;   /* DEFINITION: as in struct dtss_run */
	const struct dtss_workflow *workflow; /* DEFINITION; NULL: the schedule was defined without it */
	const struct dtss_repair *plan;       /* RERUN: the selected tasks, and the changed ones that do not run */
	size_t plan_count;
};

#endif
