/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_REQUEST_H
#define DTSS_NODE_REQUEST_H

#include <dtss/node.h>
#include <dtss/warning.h>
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

/* The client of a link that a request comes from. */
struct node_sender {
	struct dtss_guest *guest;
	size_t *request_count; /* The kernel counts the guest's requests here. */
	node_callback *deliver;
	const struct request_origin *origin; /* NULL unless another cell has forwarded the request */
	/* The release of the client, or of the one that the other cell speaks for, if it lacks some task fields; else 0. */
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

struct node_request {
	struct node_request *prev;
	struct node_request *next;
	struct node_queue *queue;
	uint64_t serial;        /* of what it asked the store */
	uint64_t seq;           /* what the answer rests on */
	node_resume *resume;    /* NULL: the response is complete */
	node_callback *deliver; /* takes over the answered request; NULL: it is for the program */
	node_callback *cleanup; /* before it is freed; may be NULL */
	/* Takes over an answered part. Returns 1 if that has used up the step. */
	int (*part_done)(struct dtss_node *n, struct dtss_time now, struct node_request *part);
	uint32_t waited; /* enum node_waited: not to be handed out */
	dtss_task_id task;
	const char *actor;                      /* of one that goes on later */
	const struct dtss_once *once;           /* NULL: each time anew */
	const struct dtss_principal *principal; /* NULL: no restriction */
	struct node_admission *admission;       /* while its tasks are looked up: access/admit.c */
	struct node_event_filter *filter;       /* EVENTS: ops/events/filter.c */
	const struct dtss_audit_entry *audit;   /* to record if the request changes something; NULL: nothing */
	int refusal;                            /* The error that a duplicate of it has got, or 0; see once.c. */
	uint32_t reason;                        /* of answer.problem; 0: the general one of the error */
	struct node_warning *warnings;          /* of the response; see warn.h */
	struct dtss_time begun;                 /* when the engine was asked for once */
	struct keep keep;
	struct dtss_answer answer;
	char field[64]; /* behind answer.problem */
	char expected[192];
	/* SUBMIT and RETRY with dependencies: a copy, to fill in what became of them */
	struct dtss_task_spec *specs;
	size_t spec_count;
	size_t spec_at; /* the one that is looked up */
	size_t after_at;
	const struct node_blame *blames; /* of those that were looked up */
	uint64_t *hashes;                /* SUBMIT: as of retry_submit() */
	uint64_t retried;                /* how many retries there were when the store was asked */
	uint8_t is_follow_up;            /* SUBMIT: see REQUEST_FOLLOW_UP */
	/* RETRY */
	struct node_bytes record;       /* the TASK of the old one */
	uint8_t ran;                    /* 1: the old one had all that it waited for */
	uint8_t known;                  /* 1: it had been retried before */
	uint8_t must_exist;             /* 1: a submission was admitted only because all its tasks existed */
	uint8_t follower;               /* 1: nobody asked, but it was skipped because of one that was retried */
	uint8_t rewired;                /* 1: a dependency has been replaced by its retry */
	uint8_t lacks_array;            /* 1: the task is an index whose array was removed or replaced */
	uint8_t exceeds;                /* RETRY_EXCEEDS, or 0 */
	uint8_t for_finals;             /* 1: finals.c has made it */
	uint8_t orders;                 /* 1: a part of a bulk retry that lets its dependencies go first; see many.c */
	uint8_t all_indices;            /* 1: an array runs its succeeded indices again too */
	uint8_t postponed;              /* 1: it has found such a dependency */
	uint8_t internal;               /* 1: needed.c or retention has made it */
	struct record_links links;      /* of the task that is the answer, or was asked for */
	struct node_list *list;         /* LIST, FIND: list.c */
	struct node_list_ids *list_ids; /* FIND with IDs: list_ids.c */
	struct node_queues *queues;     /* QUEUES: queue_counts.c */
	struct node_fire *fire;         /* SCHEDULE, for a past slot: schedule_fire.c */
	struct node_many *many;         /* MANY: many.c */
	struct forecast *forecast;      /* ETA, WHAT_IF: forecast/ */
	struct node_array *array;       /* RETRY of one: array.c */
	struct node_reopen *reopen;     /* RETRY of an index or a continuation: array_reopen.c */
	struct node_removal *removal;   /* REMOVE: deps/remove.c */
	struct node_followers *followers; /* RETRY, MANY and a rerun: deps/followers.c */
	dtss_task_id admitted;            /* RETRY: the task whose followers have been admitted, or 0 */
	/* Runs; see ops/run/run.h. The first two are copies from the request. */
	const struct dtss_workflow *workflow;
	const char *mark;
	struct run_read *run_read;
	struct run_list *run_list;
	struct rerun *rerun;
	struct run_upgrade *run_upgrade;
	struct node_expiry *expiry; /* REMOVE by retention: see ops/remove/needed.h */
	uint8_t is_index;           /* likewise, and in a mark: 1 if it is an index of an array */
	uint8_t passes_run;         /* likewise: 1 if no run keeps it */
	struct node_request *whole; /* it is a part of that one; NULL: it is nobody's */
	/* cells/ */
	const struct request_origin *origin; /* NULL unless another cell has forwarded it: codec/forward.h */
	struct cell_call *call;              /* NULL unless it has asked for parts */
	struct cell_part *part;              /* NULL unless it is such a part */
	struct cell_result *result;          /* NULL: its response has no optional members */
	struct node_request *adopted;        /* the part whose response is its own; NULL: none */
	void *route;                         /* the state of its router */
	uint64_t map_version;                /* see cell_submit_will_wait() */
	uint32_t cell_flags;                 /* enum dtss_cell_flag */
	uint32_t reads;                      /* 1: It is a part that changes nothing. */
	uint32_t routable;                   /* 1: It comes from a client or another cell. */
	/* CANCEL, HOLD and PRIORITY */
	uint64_t recall_until_ns; /* 0 unless it has waited for prefetched tasks; see recall.h */
	int32_t priority;
	uint32_t spared_states; /* A part of a bulk request leaves a task in one of these states alone. */
	/* EVENTS */
	uint64_t watch_after;
	uint32_t watch_limit;
	int describe;
	const struct dtss_event_info *infos; /* of the response, with describe */
	/* LOG_READ */
	struct dtss_log_chunk chunk;
	struct node_steps *steps; /* NULL: it looks for none */
	uint32_t attempt;
	uint32_t sent;            /* over a link: 1: it may have been done; 2: it was sent again */
	uint8_t *frame;           /* over a link: as it is asked */
	size_t frame_len;         /* likewise */
	struct answer_held *held; /* likewise: what the answer points to */
	struct dtss_guest *guest; /* who asks over a link; NULL: this process */
	size_t *guest_requests;   /* as in struct node_sender */
	uint32_t older_release;   /* likewise; the parts of a routed request inherit it */
	int takes_large;          /* LOG_READ: 1: the client has room for a result of DTSS_RESULT_LEN_MAX bytes. */
	/* RUNS, to stop a backfill: ops/rerun/request.c */
	struct run_stop *run_stop;
};

#endif
