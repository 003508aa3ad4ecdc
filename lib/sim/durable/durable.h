/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_DURABLE_H
#define DTSS_SIM_DURABLE_H

#include "sim/direct_wire.h"
#include "sim/disk/lasting.h"
#include "sim/sim.h"

/*
 * Durable jobs, in a small cluster of their own. Each job follows a random program of steps, waits, submits and sends, which
 * linked workers run by replay. Meanwhile an operator sends messages and controls the jobs, and every process crashes or stalls.
 *
 *      cluster.c    the scheduler, the workers, their faults, and the clock
 *      handler.c    one run of a job
 *      operator.c   the programs, and the requests from outside
 *      invariant.c  S31 and S76 to S80
 *      emit.c       emitted values, their readers, and S83
 *      family.c     further descendants, and S81
 */
#define DURABLE_JOBS 3
#define DURABLE_OPS 10     /* of one program */
#define DURABLE_CHILDREN 3 /* of one submit */
#define DURABLE_DESCENDANTS 24
#define DURABLE_DESCENDANT_PAYLOAD_LEN 2                     /* the indices of its job and of itself */
#define DURABLE_UNFINISHED ((1u << DTSS_TASK_SUCCEEDED) - 1) /* a set of states */
#define DURABLE_EMITTERS 64                                  /* the runs of one job that emit values */
#define DURABLE_VALUE_LEN 4
#define DURABLE_WORKERS 2
#define DURABLE_SLOTS 2
#define DURABLE_STREAM_MAX 1024
#define DURABLE_TICK_NS (50 * SIM_MS)
#define DURABLE_CHILD_QUEUE "children"

/* The messages of one name have one sender, and their values count from 1. */
enum durable_name { DURABLE_NAME_A, DURABLE_NAME_B, DURABLE_NAME_PEER, DURABLE_NAMES };
const char *durable_name_text(uint32_t name);

enum durable_op_kind {
	DURABLE_STEP,
	DURABLE_STEP_ERROR,
	DURABLE_SLEEP,
	DURABLE_RECEIVE,
	DURABLE_SUBMIT,
	DURABLE_JOIN,   /* It waits for the children of the last submit, and reads their results. */
	DURABLE_SEND,   /* It sends DURABLE_NAME_PEER to the next job. */
	DURABLE_SNOOZE, /* The first run that gets here snoozes. */
	DURABLE_FAIL,   /* The first run that gets here fails. */
	DURABLE_OP_KINDS
};

struct durable_op {
	enum durable_op_kind kind;
	enum durable_name name;
	int has_timeout;
	uint64_t timeout_ms;
	int is_concurrent; /* The next operation is a wait too, and starts even if this one is pending. */
	uint32_t submit;   /* JOIN: the index of its submit */
	uint32_t child_count;

	/* What has happened so far. The times are those of durable.now.mono_ns, and 0 means not yet. */
	dtss_task_id children[DURABLE_CHILDREN];
	uint64_t first_asked_ns;
	uint64_t first_pending_ns;
	uint32_t sent_before; /* the acknowledged messages of its name when it was first asked */
	int is_done;          /* SNOOZE and FAIL */
};

/* A job's step records. That of an operation is named by its index. */
struct durable_stream {
	uint8_t bytes[DURABLE_STREAM_MAX];
	size_t len;
};

/* A run that has begun to emit values. */
struct durable_emitter {
	uint64_t fence;
	uint32_t acknowledged;
	int has_paused; /* It has tried to report a snooze or a suspension. */
};

struct durable_reader {
	struct dtss_values_read cursor;
	uint32_t seen[DURABLE_EMITTERS];    /* the number of values from each run */
	const struct durable_emitter *last; /* of the last value, or NULL after a restart */
	uint64_t last_fence;                /* of the last value */
	uint32_t restarts;
	int has_ended;
};

struct durable_job {
	struct durable_op ops[DURABLE_OPS];
	dtss_task_id first; /* 0: its submission has not been acknowledged. */
	dtss_task_id newest;
	uint32_t state;                 /* of the newest task, as the operator last saw it */
	uint32_t sent[DURABLE_NAMES];   /* the acknowledged messages */
	uint32_t needed[DURABLE_NAMES]; /* its receives */
	struct durable_stream known;    /* the longest stream that was acknowledged or read */
	uint64_t suspended_fence;       /* of the last run that has suspended */
	uint32_t pending;               /* the set of that run's pending waits */
	uint32_t overdue_ticks;         /* It has been delayed for this long although one of them is over. */
	int may_be_cancelled;           /* Its cancellation has been requested, so its children may have no results. */
	int is_cancelled;               /* That has been acknowledged, and no retry has been requested since. */
	int is_retry_due;               /* The operator repeats a retry until it is acknowledged. */
	struct durable_emitter emitters[DURABLE_EMITTERS];
	size_t emitter_count;
	struct durable_reader reader;
};

struct durable_descendant {
	struct durable_job *job;
	const struct durable_descendant *parent; /* NULL: the job, or one of the children in its program */
	int is_detached;
	int is_attached;  /* to the job, through all its ancestors */
	int is_cancelled; /* Its cancellation has been acknowledged. */
	uint64_t delay_ms;
	dtss_task_id task; /* 0: its submission has not been acknowledged. */
	uint8_t payload[DURABLE_DESCENDANT_PAYLOAD_LEN];
	char key[SIM_NAME_MAX];
};

enum durable_stage {
	DURABLE_FREE,
	DURABLE_READING,
	DURABLE_REPLAYING,
	DURABLE_ASKING, /* The operation's own request is due or under way. */
	DURABLE_EMITTING,
	DURABLE_SPAWNING, /* It submits a descendant. */
	DURABLE_FETCHING,
	DURABLE_RECORDING,
	DURABLE_RETURNING, /* A child stores its result. */
	DURABLE_ENDING
};

struct durable_run {
	enum durable_stage stage;
	struct durable_job *job;
	const struct durable_descendant *descendant; /* the one that runs, or NULL */
	struct durable_descendant *planned;          /* of DURABLE_SPAWNING */
	enum durable_stage after_spawning;
	struct durable_emitter *emitter; /* NULL: it has emitted nothing. */
	dtss_task_id task;
	uint64_t fence;
	uint32_t history;  /* enum dtss_steps_history */
	uint64_t token;    /* of the request that is under way, or 0 */
	uint64_t asked_ns; /* when that request was made */
	size_t known_len;  /* of job->known at that time */
	uint32_t at;       /* the current operation */
	uint32_t fetched;  /* the results that a JOIN has read */
	uint32_t pending;  /* the set of its pending waits */
	struct durable_stream stream;
	size_t stored_len; /* the part of it that the attempt's own stream has */
	struct dtss_typed_outcome outcome;
};

struct durable_worker {
	struct direct_wire wire;
	struct dtss_node *node; /* NULL: it does not run. */
	uint32_t frozen_ticks;
	struct durable_run runs[DURABLE_SLOTS];
	uint64_t reader_tokens[DURABLE_JOBS]; /* of the requests for values that are under way, or 0 */
};

/* The operator makes one request at a time, and repeats a send until it knows the outcome. */
struct durable_operator {
	uint64_t token; /* of the request that is under way, or 0 */
	uint32_t type;
	struct durable_job *job;
	struct durable_descendant *descendant; /* the one that a CANCEL names, or NULL */
	enum durable_name name;
	uint32_t value;
	int is_undecided;
};

struct durable {
	struct sim *sim;
	struct dtss_time now;
	struct lasting_store store;
	uint32_t store_fault_ticks; /* until the stall or the loss of writes ends */
	struct sim_mirror mirror;
	struct dtss_node *scheduler;
	struct durable_worker workers[DURABLE_WORKERS];
	struct durable_operator outsider;
	struct durable_job jobs[DURABLE_JOBS];
	struct durable_descendant descendants[DURABLE_DESCENDANTS];
	size_t descendant_count;
	uint64_t tokens;
	int has_faults;
	int has_retention; /* Children are removed as soon as nothing needs them. */
};

/* ---- cluster.c ---- */

/* Makes a request of the scheduler, and lets time pass until it has the response. Only for use after the faults. */
struct dtss_answer durable_ask(struct durable *d, struct dtss_request request);

/* ---- handler.c ---- */

/* Lets a running worker take attempts, and advances each of its runs by at most one request. */
void durable_work(struct durable *d, struct durable_worker *w);
/* Returns 1 and the record of that operation, or 0 if the stream has none. */
int durable_find_record(const struct durable_stream *stream, uint32_t op, struct dtss_step_record *ret_record);
/* Counts the records of this kind that have a message of this name, and are no timeouts. */
uint32_t durable_count_messages(const struct durable_stream *stream, uint32_t kind, enum durable_name name);

/* ---- operator.c ---- */

void durable_draw_program(struct durable *d, struct durable_job *job);
/* Handles the response to the operator's request, or makes the next one. */
void durable_operate(struct durable *d);
/* Returns 1 once the operator has seen every job succeed or be cancelled. */
int durable_is_finished(const struct durable *d);

/* ---- emit.c ---- */

/* Returns 1 if the run emits a value before its next operation. */
int durable_plan_value(struct durable *d, struct durable_run *run);
/* Returns the chunk of the run's first value that has not been acknowledged. It points to line. */
struct dtss_log_chunk durable_next_value(const struct durable_run *run, char line[DURABLE_VALUE_LEN + 1]);
/* Asks for the next values of each job over this worker's link, and checks a response to that. */
void durable_read_values(struct durable *d, struct durable_worker *w);
void durable_got_values(struct durable *d, struct durable_worker *w, const struct dtss_answer *answer);
/* Checks what the reader of a finished job has seen, against the acknowledged values and a second reader. */
void durable_check_values(struct durable *d, const struct durable_job *job);

/* ---- family.c ---- */

/* Returns a new descendant for the run to submit, or NULL if it submits none. */
struct durable_descendant *durable_plan_descendant(struct durable *d, const struct durable_run *run);
struct dtss_task_spec durable_descendant_spec(const struct durable *d, struct durable_descendant *planned);
void durable_check_family(struct durable *d); /* The scheduler must lead. */

/* ---- invariant.c: each of these reports a violation to the simulator ---- */

/* Checks the stream that a run has read or stored, and extends job->known. */
void durable_check_stream(struct durable *d, const struct durable_run *run);
void durable_check_verdict(struct durable *d, const struct durable_run *run, const struct dtss_wait_result *result);
/* Checks that the slot of a child is empty or has this task, and fills it. */
void durable_check_child(struct durable *d, dtss_task_id *slot, dtss_task_id task);
void durable_check_tick(struct durable *d);
/* Checks the finished jobs, and removes them. */
void durable_check_end(struct durable *d);

#endif
