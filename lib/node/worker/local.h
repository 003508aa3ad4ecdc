/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_LOCAL_H
#define DTSS_NODE_LOCAL_H

#include <dtss/agent.h>
#include <dtss/node.h>
#include "base/map.h"
#include "node/client/linked.h"
#include "node/ops/ops.h"

/* What an attempt of the worker in this process knows. */
struct node_book {
	uint8_t *bytes; /* steps, as dtss_step_encode() */
	size_t len;
	size_t cap;
	size_t own;   /* so many are stored with the attempt */
	int is_known; /* 0: it is to be read first */
};

void node_book_fini(struct dtss_node *n, struct node_book *book);

/* The worker in this process: an agent like others, at the other end of a loop. */
enum node_taken_state {
	NODE_TAKEN_NEW = 1, /* started by the agent, not yet given to the program */
	NODE_TAKEN_GIVEN = 2,
	NODE_TAKEN_ENDED = 3, /* its end is being reported */
	NODE_TAKEN_ACKED = 4  /* result says what became of the report */
};

/* Whether the program is to stop an attempt, and whether it knows. */
enum node_stop { NODE_STOP_NONE = 0, NODE_STOP_UNTOLD = 1, NODE_STOP_TOLD = 2 };

/* How far dtss_node_end() is with checking a refused report against the stored task. */
enum node_check { NODE_CHECK_NONE = 0, NODE_CHECK_ASKED = 1, NODE_CHECK_ANSWERED = 2 };

/* An attempt of the worker in this process. */
struct node_taken {
	struct node_taken *next;
	struct node_taken *prev;
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t state;  /* enum node_taken_state */
	uint32_t stop;   /* enum node_stop */
	int timed_out;   /* 1: the stop is due to the task's timeout. */
	int given_up;    /* 1: it was asked to stop, and the scheduler has since ended it without an outcome. */
	int cancelled;   /* 1: the scheduler has cancelled its task, and waits for its end. */
	int overdue;     /* 1: the grace period of its stop is over. */
	int stop_polled; /* 1: dtss_node_stopping() has told the program to stop. */
	int returned;    /* 1: the work was done without seeing a stop; see dtss_node_work_done(). */
	int provisional; /* 1: its report waits for dtss_node_end(); see dtss_private_succeed(). */
	int32_t result;
	uint32_t check;       /* enum node_check */
	int32_t check_result; /* once it is answered: 0, DTSS_E_FENCED, or the error of the request */
	uint32_t cause;       /* as it was reported */
	int32_t exit_code;
	struct dtss_task_spec spec;
	const char *token;   /* of the attempt, in the same block; NULL: none */
	uint32_t has_result; /* 1: it has left one */
	uint32_t polled;     /* 1: dtss_node_end() was told to come again, so dtss_node_run() returns when it may */
	int stored;          /* 1: output or steps may be stored under its fencing token. */
	struct node_book book;
	struct node_progress *progress; /* NULL until the program reports any */
};

/* What the worker reports about its process; see describe.c. */
struct node_description {
	struct dtss_worker_process process; /* If its host is NULL, the worker reports nothing. */
	char host[DTSS_NAME_LEN_MAX + 1];
	int is_due;
	uint64_t epoch;     /* in which it was last due */
	uint64_t dialed_ns; /* identifies the link on which it was last due */
	uint64_t repeat_ns;
};

struct node_local {
	struct dtss_transport *far; /* its end of n->loop */
	uint64_t incarnation;
	struct node_taken *first; /* in the order of their start */
	struct node_taken *fresh; /* the first that is NODE_TAKEN_NEW, as are all behind it */
	struct node_taken *last;
	struct map by_fence;
	size_t stops;              /* that are NODE_STOP_UNTOLD */
	uint32_t stale;            /* 1: a newer incarnation is registered elsewhere */
	int admitted;              /* 1: the scheduler has accepted a heartbeat */
	int denied;                /* 1: the scheduler has denied the last heartbeat */
	const char **stuck_tags;   /* NULL, or DTSS_TAG_STUCK and then the configured tags */
	uint32_t start_delay_ms;   /* see dtss_private_delay_starts() */
	uint32_t news;             /* 1: something came that the program has to look at */
	uint64_t progress_due_ns;  /* when progress is sent next; 0: no attempt has any */
	uint64_t progress_gate_ns; /* the earliest time at which it may be sent again */
	uint64_t warned_session;   /* the last connection about which dtss_private_release_warning() has warned */
	/* After dtss_private_retag(), the agent borrows these: the program's tags, and then the release tags. */
	const char *advertised[DTSS_WORKER_TAGS_MAX];
	struct node_description description;
};

void node_local_attach(struct dtss_node *n); /* installs n->worker */
int node_local_open(struct dtss_node *n, struct dtss_time now);
void node_local_close(struct dtss_node *n);
int node_local_actions(struct dtss_node *n, struct dtss_time now); /* 1: the agent had some */
void node_local_last_word(struct dtss_node *n);
/* Returns the attempts that the program has not taken to this node's engine. Returns 1 if there were any. */
int node_local_release(struct dtss_node *n, struct dtss_time now);

/* describe.c */
void node_describe_accepted(struct dtss_node *n, struct dtss_time now,
			    uint64_t epoch);                       /* for each accepted heartbeat */
int node_describe_pump(struct dtss_node *n, struct dtss_time now); /* 1: it has made a request */

/* progress.c */
int node_progress_pump(struct dtss_node *n, struct dtss_time now); /* 1: it has sent some */
void node_progress_free(struct dtss_node *n, struct node_taken *taken);

/* taken.c */
int node_taken_add(struct dtss_node *n, const struct dtss_agent_start *start); /* DTSS_E_NOMEM */
void node_taken_give(struct dtss_node *n, struct node_taken *taken);
void node_taken_stop(struct dtss_node *n, struct node_taken *taken);
struct node_taken *node_taken_next_stop(struct dtss_node *n); /* each once; NULL: there is none */
struct node_taken *node_taken_find(const struct dtss_node *n, uint64_t fence);
void node_taken_free(struct dtss_node *n, struct node_taken *taken);

#endif
