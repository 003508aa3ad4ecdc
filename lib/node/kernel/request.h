/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_REQUEST_H
#define DTSS_NODE_REQUEST_H

#include <dtss/node.h>
#include <dtss/warning.h>
#include "base/check.h"
#include "codec/record.h"
#include "node/kernel/keep.h"
#include "node/kernel/queue.h"

struct dtss_node;
struct request_origin;

typedef void node_handler(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_request *request);
/* done is the store's completion, or NULL if the request has waited for a commit or for the next step. */
typedef void node_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done);
typedef void node_callback(struct dtss_node *n, struct node_request *r);

/* Where a request comes from. It is zero for a request of the program itself. */
struct node_sender {
	struct dtss_guest *guest;            /* the client of a link; NULL: this process */
	size_t *request_count;               /* The kernel counts the guest's requests here. */
	node_callback *deliver;              /* takes over the answered request; NULL: it is for the program */
	const struct request_origin *origin; /* NULL unless another cell has forwarded the request */
	/* The release of the client or forwarding cell, if it lacks some task fields; else 0. */
	uint32_t older_release;
};

struct node_bytes {
	const void *data;
	size_t len;
};

/* Optional members of a whole's response. They point into its arena or its parts. See cells/call.h. */
struct cell_result {
	struct dtss_answer_cells cells;
	const struct dtss_task_links *links; /* of each task; node_answer_links() gets them from a part */
	size_t link_count;
	const struct dtss_event_info *infos; /* of each event; node_answer_infos() gets them from a part */
};

enum node_waited {
	NODE_WAITED = 1,   /* by dtss_node_submit() */
	NODE_GIVEN_UP = 2, /* nobody wants the answer any more */
	NODE_WATCHED = 3   /* over a link: by node_linked_watch() */
};

struct node_warning {
	struct node_warning *next;
	struct dtss_warning warning;
};

enum node_retry_cause {
	NODE_RETRY_REQUESTED, /* A client has asked for it, alone or in bulk. */
	NODE_RETRY_SKIPPED,   /* The task was skipped because of one that has been retried: ops/deps/follow.c */
	NODE_RETRY_FINAL      /* It is a final task of a group in which a task has been retried: ops/deps/finals.c */
};

/* The state of the one operation that a request executes. Use it only through the OP_ macros below. */
union request_op {
	struct {
		uint64_t map_version; /* of the cell map when the request began to wait */
		uint64_t conflict;    /* the task that has the key of an outbox row, but other options; or 0 */
		size_t warn_at;       /* The search for warnings continues with this task. */
		size_t outcome_at;    /* The outcomes of the keys of all earlier tasks have been read. */
		struct dtss_submitter submitter; /* Its task is reset to 0 once a lookup has accepted it. */
		dtss_task_id parent;             /* the submitter's task, from when it is attached or checked; or 0 */
		int64_t parent_created_ns;       /* 0 unless a lookup has found it */
		struct mail_submission *submission; /* NULL unless a step of a job makes the request */
		struct row_parents *parents;        /* NULL unless it has outbox rows with a parent */
		node_resume *looked_up;             /* continues the request after that lookup */
		uint8_t is_follow_up; /* 1: it comes from a task, and may use the allowance of a full store. */
		uint8_t must_exist;   /* 1: it was admitted only because all its tasks existed. */
	} submit;
	struct {
		enum node_retry_cause cause;
		dtss_task_id admitted;      /* the task whose followers have been admitted, or 0 */
		struct node_bytes record;   /* the TASK record of the old task */
		uint64_t origin;            /* the array whose unsuccessful indices are replaced, or 0 */
		struct node_reopen *reopen; /* NULL unless it needs a second task: ops/deps/array_reopen.c */
		struct revival *revival;    /* NULL unless it retries descendants first: ops/deps/revive.c */
		uint8_t all_indices;        /* 1: an array runs its succeeded indices again too. */
		uint8_t orders;             /* 1: it is part of a bulk retry, and lets its dependencies go first. */
		uint8_t postponed;          /* 1: it has found such a dependency. */
		uint8_t known;              /* 1: the task had been retried before. */
		uint8_t is_index;           /* 1: the task, or an earlier try of it, is an index of an array. */
		uint8_t lacks_array;        /* 1: the task is an index whose array was removed or replaced. */
		uint8_t exceeds;            /* RETRY_EXCEEDS, or 0 */
	} retry;
	struct {
		uint64_t timeout_ms;
		int32_t priority;
		uint32_t spared_states; /* A part of a bulk request leaves a task in one of these states alone. */
	} control;
	struct {
		struct node_removal *removal;    /* NULL until the task has been found */
		struct node_expiry *expiry;      /* NULL if a user has requested the removal */
		struct node_remote_read *parent; /* NULL unless it has asked another cell for the task's parent */
	} remove;
	struct {
		struct node_list *scan;
		struct node_list_ids *ids; /* replaces scan if the query names its tasks */
	} list;
	struct {
		uint64_t after; /* the last event that the client has */
		uint32_t limit;
		int describe;
		struct node_event_filter *filter;
		struct dtss_event_info *infos; /* of the response, with describe */
	} events;
	struct {
		struct dtss_log_chunk chunk;
		struct node_steps *steps;   /* NULL unless it searches the attempts for step results */
		struct node_append *append; /* NULL unless it appends steps, or output to a continued stream */
		uint64_t deadline_ns;       /* of the wait in node_guest_await() */
		uint32_t attempt;
		int hides_messages; /* 1: chunk is wider than this page, which a reader has requested. */
		uint32_t page_offset, page_len;
		int is_failure;   /* 1: the chunk was sent as DTSS_LOG_FAILURE. */
		int needs_notice; /* 1: if the stream is empty, the reader is told that logs were dropped. */
		int takes_large;  /* 1: the client has room for a result of DTSS_RESULT_LEN_MAX bytes. */
	} log;
	struct {
		struct node_bytes body;
		uint64_t ticket;   /* The program's response quotes it. */
		uint64_t examined; /* RELAY_AWAIT: the last event that was compared with its tasks */
	} relay;
	struct {
		struct dtss_send *send; /* a copy; NULL for MAILBOX */
		uint64_t first;         /* the task after which the mailbox is named */
		node_resume *then;      /* continues the request when that is known */
		uint32_t right;         /* enum dtss_right: what the principal needs on the task */
		int shows_values;       /* 1: it may read the task's payload, and so its messages. */
	} mail;
	struct node_wait_jobs *wait;
	const struct dtss_wait *receive; /* a copy of a wait for a message, while the outboxes catch up */
	struct values_reader *values;
	struct node_many *many;
	struct node_queues *queues;
	struct node_fire *fire; /* NULL unless it fires a schedule for a past time */
	struct forecast *forecast;
};

/* Each macro is an lvalue for the state of r's operation, which starts as zero. It asserts that r has one of the types. */
#define OP_TYPE(name) (UINT64_C(1) << DTSS_REQUEST_##name)
#define OP_STATE(r, member, types) (*(DTSS_ASSERT((types) >> (r)->answer.type & 1), &(r)->op.member))
#define OP_SUBMIT(r) OP_STATE(r, submit, OP_TYPE(SUBMIT))
#define OP_RETRY(r) OP_STATE(r, retry, OP_TYPE(RETRY))
#define OP_CONTROL(r) OP_STATE(r, control, OP_TYPE(CANCEL) | OP_TYPE(HOLD) | OP_TYPE(PRIORITY) | OP_TYPE(TIMEOUT))
#define OP_REMOVE(r) OP_STATE(r, remove, OP_TYPE(REMOVE))
#define OP_LIST(r) OP_STATE(r, list, OP_TYPE(LIST) | OP_TYPE(FIND))
#define OP_EVENTS(r) OP_STATE(r, events, OP_TYPE(EVENTS))
#define OP_LOG(r) OP_STATE(r, log, OP_TYPE(LOG_APPEND) | OP_TYPE(LOG_READ))
#define OP_VALUES(r) OP_STATE(r, values, OP_TYPE(VALUES))
#define OP_RELAY(r) OP_STATE(r, relay, OP_TYPE(RELAY))
#define OP_RECEIVE(r) OP_STATE(r, receive, OP_TYPE(WAIT))
#define OP_MAIL(r) OP_STATE(r, mail, OP_TYPE(SEND) | OP_TYPE(MAILBOX))
#define OP_WAIT(r) OP_STATE(r, wait, OP_TYPE(WAIT))
#define OP_MANY(r) OP_STATE(r, many, OP_TYPE(MANY))
#define OP_QUEUES(r) OP_STATE(r, queues, OP_TYPE(QUEUES))
#define OP_FIRE(r) OP_STATE(r, fire, OP_TYPE(SCHEDULE))
#define OP_FORECAST(r) OP_STATE(r, forecast, OP_TYPE(ETA) | OP_TYPE(WHAT_IF))

struct node_request {
	struct node_request *prev;
	struct node_request *next;
	struct node_queue *queue;
	struct keep keep;           /* At this offset, its first bytes are aligned and none are wasted. */
	uint64_t serial;            /* of what it asked the store */
	uint64_t seq;               /* what the answer rests on */
	node_resume *resume;        /* NULL: the response is complete */
	node_callback *cleanup;     /* before it is freed; may be NULL */
	struct node_request *whole; /* it is a part of that one; NULL: it is nobody's */
	/* Takes over an answered part. Returns 1 if that has used up the step. */
	int (*part_done)(struct dtss_node *n, struct dtss_time now, struct node_request *part);
	uint32_t waited;          /* enum node_waited: not to be handed out */
	uint64_t recall_until_ns; /* 0 unless it has waited for prefetched tasks; see recall.h */
	struct node_sender sender;
	const char *actor;                      /* of one that goes on later */
	const struct dtss_workflow *workflow;   /* a copy of the one in struct dtss_request */
	const char *mark;                       /* likewise */
	const struct dtss_retry_change *change; /* likewise */
	const struct dtss_principal *principal; /* NULL: no restriction */
	struct node_admission *admission;       /* while its tasks are looked up: access/admit.c */
	const struct dtss_audit_entry *audit;   /* to record if the request changes something; NULL: nothing */
	const struct dtss_once *once;           /* NULL: each time anew */
	struct dtss_time begun;                 /* when the engine was asked for once */
	int refusal;                            /* The error that a duplicate of it has got, or 0; see once.c. */
	uint32_t reason;                        /* of answer.problem; 0: the general one of the error */
	struct node_warning *warnings;          /* of the response; see warn.h */
	struct dtss_answer answer;
	char field[64]; /* behind answer.problem */
	char expected[192];
	dtss_task_id task;         /* that it acts on, or looks up */
	struct record_links links; /* of that task */
	uint64_t retried;          /* how many retries there were when the store was asked */
	union request_op op;
	/* Each of these structures belongs to a layer that serves several operations. */
	struct {                              /* The dependency lookup of SUBMIT and RETRY: ops/deps/after.c */
		struct dtss_task_spec *specs; /* a copy, to fill in the outcomes of the dependencies */
		size_t count;
		size_t spec_at, after_at;        /* the dependency that is looked up */
		const struct node_blame *blames; /* of those that were looked up */
		uint64_t *hashes;                /* SUBMIT: as of retry_submit() */
		uint8_t were_met; /* 1: the task that is retried has run, or is marked, so they count as met. */
		uint8_t rewired;  /* 1: a dependency has been replaced by its retry. */
	} deps;
	struct { /* Workflow runs: ops/run/run.h */
		struct run_read *read;
		struct run_list *list;
		struct rerun *rerun;
		struct run_stop *stop;
		struct run_upgrade *upgrade;
		uint64_t expiry_since; /* change_count when the search for expired records began */
	} runs;
	struct {                /* The client of a link, which sends the request to a scheduler or to another cell */
		uint8_t *frame; /* the encoded request */
		size_t frame_len;
		uint64_t token; /* The response quotes it. */
		uint64_t queued_ns;
		uint32_t sent;                /* 1: it may have been executed; 2: it was sent again. */
		int has_submitter;            /* 1: the frame has that field, which an older scheduler rejects. */
		int has_implied_fields;       /* 1: likewise, for the affinity or checked_shell of a task. */
		struct answer_held *response; /* owns the memory that answer points to */
	} link;
	struct {                              /* Routing between cells: cells/call.h */
		struct cell_call *call;       /* NULL unless it has asked for parts */
		struct cell_part *part;       /* NULL unless it is such a part */
		struct cell_result *result;   /* NULL: its response has no optional members */
		struct node_request *adopted; /* the part whose response is its own; NULL: none */
		void *route;                  /* the state of its router */
		uint32_t flags;               /* enum dtss_cell_flag */
		uint8_t reads;                /* 1: It is a part that changes nothing. */
		uint8_t routable;             /* 1: It comes from a client or another cell. */
	} cell;
	struct { /* The wait for the outboxes, in monotonic time: catch_up.h */
		uint64_t needed_ns;
		uint64_t until_ns;
	} catch_up;
	struct node_array *array;         /* The search for unsuccessful indices: ops/deps/array.c */
	struct node_followers *followers; /* The admission of a retry's followers: ops/deps/followers.c */
};

#endif
