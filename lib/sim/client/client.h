/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_CLIENT_H
#define DTSS_SIM_CLIENT_H

#include <stdint.h>
#include <dtss/node.h>

struct sim;

#define SIM_ZONES 3 /* further tags; see client_uses_zones() */
#define SIM_ALL_ZONES ((1u << SIM_ZONES) - 1)
#define SIM_JOBS_MAX 80     /* of one client */
#define SIM_RETRIED_MAX 400 /* with more tasks nobody retries any: each may bring all that wait for it */
#define SIM_GROUP_MAX 6     /* submitted at once */
#define SIM_PARENTS_MAX 4
#define SIM_PAGE_MAX 12
#define SIM_QUEUES 3
#define SIM_TENANTS 3 /* of a queue, including the tasks without a fair key */
#define SIM_LIMIT_KEYS 2
#define SIM_QUEUE_PRIORITY (-7) /* A queue's default. No task asks for it, so the checker can recognize it. */
#define SIM_NEW_PRIORITY 20     /* Likewise for a changed priority, which is this or its negative. */
#define SIM_SCHEDULES 2
#define SIM_EACH_SCHEDULE 1
#define SIM_EACH_TAG "one"
#define SIM_LABEL_ALONE "alone" /* tells the judge that the schedule of a task allows no overlap */
#define SIM_LABEL_SHAPE "shape" /* the tasks of a workflow, as a set of the digits in their names */
#define SIM_FILES_MAX 16
#define SIM_FILE_DIR "/in/"
#define SIM_ARRAYS 4
#define SIM_OWNER "owner"
#define SIM_PARAMETER "P" /* of the scheduled workflow */
#define SIM_GUARDED_EVERY 7
#define SIM_KEEP_MS 20000 /* the rules of retention */
#define SIM_KEEP_SUCCEEDED_MS 4000
#define SIM_KEEP_COUNT 5
#define SIM_KEEP_RUNS 2
#define SIM_SPLAY_MS 3000
#define SIM_PLACEMENTS 3 /* workers that are known by placement heartbeats alone */

enum sim_ask {
	ASK_SUBMIT = 1, /* about a job */
	ASK_AGAIN,      /* the same once more, key and all */
	ASK_CONFLICT,   /* its key with another specification */
	ASK_INVALID,    /* a specification that cannot be right */
	ASK_GET,
	ASK_CANCEL,
	ASK_HOLD,
	ASK_RELEASE,
	ASK_RETRY,
	ASK_EXPLAIN,
	ASK_LOG_APPEND,
	ASK_LOG_READ,
	ASK_REMOVE,
	ASK_DRAIN, /* about a worker */
	ASK_CORDON,
	ASK_UNCORDON,
	ASK_FORGET,
	ASK_FREE, /* about a task that is held, and no job knows of it */
	ASK_LIST,
	ASK_WORKERS,
	ASK_STATS,
	ASK_PLACE,
	ASK_PLACEMENT,
	ASK_SCHEDULE,
	ASK_ARRAY,
	ASK_FILE,
	ASK_ACCESS,
	ASK_FORK,
	ASK_LIMIT,
	ASK_RUN,
	ASK_DESCRIBE, /* about a worker */
	SIM_ASKS
};

/* The kinds of ASK_ACCESS. */
enum sim_access {
	ACCESS_CHANGE_TOKEN,
	ACCESS_LIST_TOKENS,
	ACCESS_AUDIT_TOKENS,
	ACCESS_AUDIT_JOB,
	ACCESS_AS_STRANGER, /* Another submitter tries to read or change a job. */
	ACCESS_AS_ATTEMPT,  /* An attempt, which may have ended, reads its own task. */
	SIM_ACCESS_KINDS
};

/* The operations of ASK_RUN. Those after RUN_BACKFILL need a task. */
enum sim_run_op { RUN_LIST, RUN_STOP, RUN_BACKFILL, RUN_GET, RUN_RERUN, RUN_CANCEL, RUN_RETRY, RUN_MARK, SIM_RUN_OPS };

/* The variants of a rerun. The lower bits are DTSS_RERUN_FAILED and DTSS_RERUN_LATEST. */
enum sim_run_kind { RUN_KIND_TASK = 4, RUN_KIND_RANGE = 8, SIM_RUN_KINDS = 16 };

/* What a client asks: made into a dtss_request where it arrives. */
struct sim_call {
	uint64_t serial;     /* net_call() gives it */
	uint64_t timeout_ns; /* the client's patience */
	uint32_t client;
	uint32_t scheduler;
	uint32_t ask;
	uint32_t index; /* which job, or which worker */
	uint64_t arg;   /* cursor, fence, or the task to retry */
	uint32_t more;  /* limit, or offset */
	uint32_t kind;
	uint32_t round; /* how often the same was decided before */
	/* of an agent, for a process that has ended: hand.c */
	uint32_t worker; /* its index and 1; 0: a client asks */
	uint64_t task;
	uint32_t step_count;
	uint32_t steps[SIM_PAGE_MAX];
};

/* What it is told: of the answer, what the client looks at. */
struct sim_reply {
	int32_t result;
	uint32_t state;
	uint32_t known; /* bit set */
	uint32_t count;
	uint64_t next; /* cursor, fence of the last attempt, or offset */
	uint64_t ids[SIM_PAGE_MAX];
};

/* Of a job's submitter; see client_submitter.c. */
enum sim_submitter_state {
	SUBMITTER_UNCHOSEN,
	SUBMITTER_NAMED,
	SUBMITTER_STOPPED, /* It had been cancelled or superseded before the job was first submitted. */
	SUBMITTER_DROPPED  /* It was refused, so the job is submitted without it. */
};

/* What is to be done, and how far it is. */
struct sim_job {
	uint64_t
		next_ns; /* true: when to ask next; 0: an answer is awaited; DTSS_NEVER: there is nothing more to ask */
	uint64_t id;     /* 0: not acknowledged */
	uint64_t fence;  /* of the last attempt that was seen */
	uint64_t hash[2];   /* of its specifications: as it is, with other contents; 0: never submitted */
	uint64_t successor; /* of which it was told, and which it may retry too */
	uint64_t cancel_ns, hold_ns;
	uint64_t removal_seq; /* The engine's last event when a removal by name was requested. */
	uint64_t delay_ms, timeout_ms, deadline_ms, backoff_min_ms, backoff_max_ms;
	int64_t not_before_ns;
	uint32_t number; /* over all clients, from 1: its name is j and this */
	uint32_t group;  /* how many are submitted with it, from it on; 0: with one before it */
	uint32_t parent_count;
	uint32_t parents[SIM_PARENTS_MAX]; /* indexes */
	uint64_t parent_ids[SIM_PARENTS_MAX];
	uint8_t when[SIM_PARENTS_MAX]; /* enum dtss_after_when */
	uint32_t sibling; /* it waits for the next job too, which is submitted with it as that index; 0: it does not */
	uint32_t command; /* 1: it has an argv too */
	uint32_t tags, zones, gpus, attempts_max, lost_max, multiplier, jitter, rules, queue, set;
	uint32_t work; /* how long it runs, about, in tenths of a second */
	uint32_t plan; /* bit set of 1 << enum sim_ask: still to be done */
	uint32_t last; /* what was asked last */
	uint32_t log_end;
	uint32_t retries;
	uint32_t ended; /* the terminal state that was seen; 0: none yet */
	int32_t priority;
	uint32_t team;             /* the number of the first of those that are a group; 0: it is in none */
	uint8_t ends;              /* it waits for all others of it */
	uint8_t awaits;            /* the signal of the schedules */
	uint8_t container;         /* enum dtss_containers_flag: what it needs of an agent */
	uint8_t fair;              /* 1: it may have a fair key and tag preferences */
	uint8_t large;             /* 1: its payload is too large for release 0.3 */
	uint8_t unique;            /* It has DTSS_SPEC_UNIQUE. */
	uint8_t redeployed;        /* It is unique, and CLIENT_OTHER has other tags and another payload. */
	uint8_t hurried;           /* It is unique, and CLIENT_OTHER has neither its start time nor its deadline. */
	uint8_t keyed, held, news; /* news: it uses what the first release did not know */
	uint8_t limited, debounced;
	uint8_t has_zeros;               /* 1: a priority of 0 is explicit */
	uint32_t flow;                   /* The number for client_flow_spec(), or 0. */
	int64_t awaited_ns;              /* The scheduled time of the run of s0 that it waits for, or 0. */
	struct dtss_submitter submitter; /* of ASK_SUBMIT */
	enum sim_submitter_state submitter_state;
	uint8_t rounds[ASK_RETRY + 1]; /* how often each was decided */
};

struct sim_listing {
	uint64_t after;
	uint64_t from;     /* the last task ID when it began */
	uint64_t seen[16]; /* bit set of ids */
	uint32_t queue, limit;
	int on;
};

/* The files that a machine finds, numbered from 0. */
struct sim_files {
	uint64_t next_ns; /* true: when to ask next; 0: an answer is awaited, or all is told */
	uint32_t found;
	uint32_t taken; /* so many were acknowledged */
	int32_t result; /* of the last answer */
};

struct sim_client {
	uint8_t removes_workflow;       /* It has asked to remove s0, so a wait for its runs may be refused. */
	uint32_t scheduler;             /* the one that it talks to */
	uint32_t uses;                  /* bit set of enum client_use, the same for all */
	int walls_agree;                /* The wall clocks of the schedulers are right, and are never set. */
	uint32_t job_count, jobs_begin; /* number of its first job, less one */
	struct sim_job jobs[SIM_JOBS_MAX];
	uint64_t other_ns; /* true: when it asks something that is about no job; 0: an answer is awaited */
	uint32_t cordoned; /* bit set of workers that may be drained or cordoned */
	struct sim_listing listing;
	struct sim_files files;
	uint64_t schedule_ns;    /* of the first: when it does something to a schedule; 0: an answer is awaited */
	uint32_t schedule_turns; /* how often it did */
	uint64_t array_ns;       /* likewise, of arrays */
	uint32_t array_turns;
	uint64_t arrays[SIM_ARRAYS]; /* ids; 0: not acknowledged */
	uint64_t array_lead;         /* whom the last one follows, index by index */
	uint64_t array_source;       /* The task that lists the items of the first one. */
	uint64_t access_ns;          /* true time of the next ASK_ACCESS; 0: a response is awaited */
	uint64_t limit_ns;           /* likewise, of ASK_LIMIT */
	uint64_t run_ns;             /* likewise, of ASK_RUN */
	struct sim_call run_call;    /* the last one; index counts the distinct requests */
	uint32_t token_changes;      /* that were acknowledged */
	uint32_t sessions_ended;     /* likewise; the sessions have the IDs from 0 on */
	int is_signing_out;          /* The next session has not been acknowledged as ended yet. */
};

/* See client_fork.c. */
struct sim_fork_client {
	uint64_t next_ns; /* true time of its next request */
	uint64_t task;
	uint32_t step;
	uint32_t submitted;
	int after_faults; /* The current task was submitted after the faults stopped. */
	int done;
};

void client_init(struct sim *s, uint32_t index);
void client_turn(struct sim *s, uint32_t index);
uint64_t client_next_ns(const struct sim *s, uint32_t index); /* true */
/* At the scheduler: makes the request, with that token, and gives it to the node. The error of dtss_node_request(). */
int client_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t token);
/* At the scheduler: what of the answer goes back. */
void client_pack(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a,
		 struct sim_reply *ret_reply);
/* 1: when its task is removed, so are all that have its name, by one request. */
int client_removes_all(const struct sim_job *job);
/* At the client; reply NULL: none came in time, the outcome is unknown. */
void client_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply);
int client_waits_otherwise(const struct sim *s); /* 1: jobs wait for more than success; client_plan.c */
uint32_t client_left(const struct sim *s);       /* jobs that have not been seen to end, and tasks that have not */

/* --- client_spec.c --- */
struct client_spec {
	struct dtss_task_spec spec;
	char name[12], key[12], queue[12], set[4], variant[4], team[12];
	const char *tags[2 + SIM_ZONES];
	struct dtss_resource gpus;
	struct dtss_after after[SIM_PARENTS_MAX];
	struct dtss_pair labels[4];
	struct dtss_retry_rule rules[2];
};

enum client_variant { CLIENT_PLAIN = 0, CLIENT_OTHER = 1 };
void client_spec(const struct sim_job *job, enum client_variant variant, struct client_spec *ret);
/* Remembers that this was submitted. */
void client_spec_note(struct sim *s, struct sim_job *job, enum client_variant variant, const struct client_spec *made);
uint64_t client_spec_hash(const void *data, size_t len);
/* The same of a stored one, as it was asked for: a retry may have lost its key, and waits for others than its job did. */
uint64_t client_spec_asked(struct sim *s, const struct dtss_task_spec *spec, int retry);
int client_submitted(struct sim *s, uint32_t number, uint64_t hash); /* 1: a job of that number was, as that */
struct sim_job *client_job(struct sim *s, uint32_t number);          /* NULL: there is none */

/* --- client_once.c --- */
#define SIM_RECEIPT UINT64_MAX /* the part of a request that asks for a receipt */
struct client_once {
	struct dtss_once once;
	char key[24];
};
int client_receipts(const struct sim *s); /* 1: the submits of this run ask for receipts */
int client_asks_once(const struct sim_call *call, const struct sim_job *job); /* job: of a call about one */
const struct dtss_once *client_once(const struct sim *s, const struct sim_call *call, const struct sim_job *job,
				    struct client_once *ret); /* NULL: it does not */

/* --- client_plan.c --- */
enum client_use {
	USE_GROUPS,
	USE_UNKEYED,
	USE_CHAINS,
	USE_FAN,
	USE_RULES,
	USE_BACKOFF,
	USE_LOST,
	USE_TIMEOUT,
	USE_DEADLINE,
	USE_NOT_BEFORE,
	USE_PRIORITY,
	USE_TAGS,
	USE_GPUS,
	USE_HELD,
	USE_HOLD,
	USE_CANCEL,
	USE_RETRY,
	USE_DRAIN,
	USE_CORDON,
	USE_LIST,
	USE_EXPLAIN,
	USE_LOGS,
	USE_PLACES,
	USE_AGAIN,
	USE_CONFLICT,
	USE_INVALID,
	USE_VIEWS,
	USE_LATE,
	USE_BURST,
	CLIENT_USES
};
int client_uses(const struct sim *s, enum client_use use);
int client_uses_large(const struct sim *s);
int client_uses_containers(const struct sim *s);
/* Returns 1 if the jobs of this run need many different sets of tags, and the workers' tags change with each restart. */
int client_uses_zones(const struct sim *s);
/* Stores the tags of a bit set of zones, and returns their number. */
size_t client_zone_tags(uint32_t zones, const char **ret_tags);
void client_plan(struct sim *s, uint32_t index); /* draws the jobs of a client */

/* --- client_bulk.c --- */
int client_promotes(const struct sim *s, const struct sim_call *call); /* 1: the call is sent as a promotion. */
int client_keeps_barrier(uint64_t id); /* 1: the bulk request for this task leaves its barrier up. */
int client_stops_in_bulk(const struct sim *s,
			 const struct sim_call *call); /* 1: it is sent as a bulk cancel or hold. */
/* Sends the cancel or hold in r as a bulk request. */
int client_bulk_deliver(struct sim *s, uint32_t scheduler, struct dtss_request *r);

/* --- client_timeout.c --- */
int client_changes_timeouts(const struct sim *s); /* 1: in this run, ASK_EXPLAIN changes the job's time limit. */
void client_timeout_swap(const struct sim_call *call, struct dtss_request *r); /* r is a query about r->u.task. */

/* --- client_submitter.c --- */
/* In some runs, chooses the attempt that submits the job. Call it before each submission; only the first call chooses. */
void client_submitter_choose(struct sim *s, struct sim_job *job);
/* Returns 1 if the job with this number may have been submitted by an attempt, alone or in a group. */
int client_has_submitter(struct sim *s, uint32_t number);

/* --- client_change.c --- */
int client_changes_retries(const struct sim *s);          /* 1: in this run, ASK_RETRY changes the job's payload. */
int client_is_changed(const struct dtss_task_spec *spec); /* 1: it is a job's task, and has that payload. */
/* Returns the change for a retry of the job, in room, or NULL if this job's retries stay as they are. */
const struct dtss_retry_change *client_change(const struct sim_job *job, struct dtss_retry_change *room);

/* --- client_priority.c --- */
int32_t client_priority_of(uint64_t id); /* Returns the only priority to which that task is changed. */
/* In some runs, turns a query about r->u.task into a change of its priority. */
void client_priority_swap(const struct sim *s, struct dtss_request *r);

/* --- client_other.c: what is about no job --- */
void client_other(struct sim *s, uint32_t index);
void client_other_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply);
void client_ask(struct sim *s, uint32_t index, uint32_t ask, uint32_t about, uint64_t arg, uint32_t more,
		uint32_t kind);

/* --- client_schedule.c --- */
int client_schedules(const struct sim *s);                        /* 1: this run has some */
int client_schedule_on_each(const struct sim *s, uint32_t which); /* 1: it runs on each worker with SIM_EACH_TAG */
int client_schedule_has_workflow(const struct sim *s, uint32_t which);
void client_schedule_turn(struct sim *s);
void client_schedule_answer(struct sim *s);
int client_schedule_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r);

/* --- client_run.c --- */
int client_runs(const struct sim *s);           /* 1: an operator backfills, repairs and lists workflow runs */
int client_retains(const struct sim *s);        /* 1: the schedulers have retention rules */
int client_limits_history(const struct sim *s); /* 1: a rule limits the count of tasks */
int client_has_guard(const struct sim *s);      /* 1: each SIM_GUARDED_EVERY-th task is exempt from its age limit */
int client_retention(const struct sim *s, struct dtss_node *node);
const struct dtss_workflow *client_job_workflow(const struct sim *s, const struct sim_job *job, uint32_t count);
int client_awaits_runs(const struct sim *s); /* 1: jobs of submitted workflows wait for runs of s0 */
/* Chooses that run for the group that begins with job. Returns 0 to put off the submission until a run has succeeded. */
int client_job_await(const struct sim *s, struct sim_job *job);
void client_run_turn(struct sim *s);
void client_run_answer(struct sim *s);
void client_run_request(const struct sim *s, const struct sim_call *call, struct dtss_run_request *ret);
int client_run_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r);

/* --- client_flow.c --- */
#define SIM_CONDITION "condition"
#define SIM_RESULT_MAX 96
int client_flows(const struct sim *s);                                 /* 1: this run uses control flow */
const char *client_flow_warnings(const struct sim *s, uint64_t fence); /* the detail of that attempt, or NULL */
/* Lifts the refusals of dependencies that are probably mistakes, which the workloads create on purpose. */
void client_allow_any_graph(struct dtss_task_spec *spec);
void client_flow_spec(uint32_t number, struct dtss_task_spec *spec); /* Adds the keys that the number selects. */
int32_t client_flow_status(const struct sim *s, const struct dtss_task_spec *spec, uint64_t fence);
int client_item_count(uint64_t fence); /* in the result of that attempt; -1: it is malformed */
size_t client_items(uint64_t fence, char ret_text[SIM_RESULT_MAX]);

/* --- client_file.c --- */
int client_files(const struct sim *s); /* 1: this run has some */
void client_file_turn(struct sim *s);
void client_file_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply);
int client_file_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r);

/* --- client_access.c --- */
#define SIM_SESSION_EXPIRY_NS INT64_MAX
int client_access(const struct sim *s); /* 1: this run has owners, tokens and an audit log */
const struct dtss_principal *client_owner(const struct sim *s, uint32_t ask); /* NULL: the request has none */
void client_token_name(uint32_t token, char *ret_name);                       /* at most SIM_NAME_MAX bytes */
void client_access_turn(struct sim *s);
/* Repeats the sign-out that is under way, if any. A sign-out is no request, so a scheduler calls this before each step. */
void client_sign_out(struct sim *s, struct dtss_node *node, struct dtss_time now);
void client_access_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply);
int client_access_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_request *r);

/* --- client_limit.c --- */
int client_fair_by_owner(const struct sim *s); /* 1: a change of a weight also switches fair share by owner */
int client_weights(const struct sim *s);       /* 1: the operator changes the weights of queues */
int client_limits(const struct sim *s);        /* 1: this run has limits */
void client_limit_spec(uint32_t number, int debounces, struct dtss_task_spec *spec); /* Adds the keys of that job. */
void client_limit_turn(struct sim *s);
void client_limit_answer(struct sim *s);
int client_limit_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r);

/* --- client_fork.c --- */
void client_fork_begin(struct sim *s);
void client_fork_turn(struct sim *s);
int client_fork_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t token);
void client_fork_pack(const struct dtss_answer *a, struct sim_reply *ret_reply);
void client_fork_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply);

/* --- client_array.c --- */
int client_arrays(const struct sim *s); /* 1: this run has some */
int client_array_fails(const struct sim *s, const struct dtss_task_spec *spec, uint64_t fence, uint32_t worker);
void client_array_turn(struct sim *s);
void client_array_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply);
int client_array_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r);

#endif
