/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_HOOKS_H
#define DTSS_NODE_HOOKS_H

#include <dtss/node.h>
#include "node/kernel/request.h"

/*
 * The kernel calls the rest of the node only through these tables, and through the callbacks of a request. The first table is
 * in node/features.c. Each of the others belongs to one part, which installs it.
 *
 * Cells need tokens and links, so they are omitted with either.
 */
#if !defined(DTSS_OMIT_CELLS) && (defined(DTSS_OMIT_ACCESS) || defined(DTSS_OMIT_LINK))
#define DTSS_OMIT_CELLS
#endif

struct plan;
struct wire_out;

/* Returns 1 if it has taken over the request, and 0 if the request goes on. */
typedef int node_filter(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request);
/* Returns 1 if another round may do more. */
typedef int node_phase(struct dtss_node *n, struct dtss_time now);

struct node_hooks {
	/* The life of a request, in this order. */
	node_filter *accept;           /* takes the principal of a client's request, and prepares its audit entry */
	node_filter *route;            /* checks the role, and passes the request to other cells */
	node_handler *admit;           /* with a principal: checks the objects, and then calls node_request_run() */
	node_handler *const *handlers; /* by type */
	void (*respond)(struct dtss_node *n, struct node_request *r,
			int result); /* audits and filters the response; it may raise r->seq */

	/* The life of the engine. */
	int (*lead)(struct dtss_node *n, struct dtss_time now); /* loads the features' state; 0 or an error */
	void (*unload)(struct dtss_node *n);

	/* A round, in this order. tick and prepare return DTSS_E_NOMEM to be called again later. */
	node_phase *tick;    /* after the engine's tick, if the node may write */
	node_phase *work;    /* background work, also if the node does not lead */
	node_phase *prepare; /* before a batch is closed */
	void (*batch)(struct dtss_node *n, const struct dtss_batch *batch); /* It has gone to the store. */
	node_phase *stored;                                                 /* after the store was polled */
	const char *(*token)(struct dtss_node *n, const struct dtss_message_assign *assign,
			     char text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]); /* for an assignment; NULL: none */
	/* Returns 1 if it has sent a changed copy of the assignment instead. */
	int (*assign)(struct dtss_node *n, const char *worker, int local, const struct dtss_message *message);
	void (*event)(struct dtss_node *n, const struct dtss_event *event); /* It is durable. */

	/* Store operations and timers that belong to no request. */
	void (*completion)(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
	int (*awaits_store)(const struct dtss_node *n);
	uint64_t (*due_ns)(const struct dtss_node *n);
};

/* The worker in this process. Its pump and its timer are used only while n->agent exists. */
struct worker_hooks {
	node_phase *pump;
	uint64_t (*due_ns)(const struct dtss_node *n);
	void (*appending)(const struct dtss_node *n, struct dtss_time now, const struct dtss_log_chunk *chunk);
	/* For a client of a link. */
	void (*message)(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message);
	void (*rejected)(struct dtss_node *n, int error); /* DTSS_E_STALE or DTSS_E_REPLACED */
	void (*close)(struct dtss_node *n);
};

/* A node that is the client of a link has no engine. These replace its requests and its round. */
struct client_hooks {
	void (*enter)(struct dtss_node *n); /* at the start of each public call */
	node_handler *ask;
	node_phase *round;
	uint64_t (*due_ns)(const struct dtss_node *n);
	void (*wait)(struct dtss_node *n, uint64_t until_ns, struct dtss_time *ret_now);
};

/* The links that this node serves. The first dtss_guest_open() installs them. */
struct server_hooks {
	/* Returns 1 if the worker is on a link, and so the message is not for the transport. */
	int (*send)(struct dtss_node *n, const char *worker, const struct dtss_message *message);
	void (*heard)(struct dtss_node *n, const struct dtss_heartbeat *heartbeat); /* over any transport */
	int (*round)(struct dtss_node *n, int had_actions);
	void (*recall)(struct dtss_node *n);     /* asks every worker for a heartbeat now */
	void (*disconnect)(struct dtss_node *n); /* has every link closed */
	void (*close)(struct dtss_node *n);
	/* The schedules that workers declare; see server/declared.h. */
	void (*declared)(struct dtss_guest *guest, struct dtss_time now, const struct plan *plan);
	node_phase *settle_declared;
};

/* The recorder of engine calls; see codec/trace.h. All but begin and round are used only while n->trace.on is set. */
struct trace_hooks {
	void (*begin)(struct dtss_node *n, struct dtss_time now); /* a segment, with the engine as it stands */
	/* Writes at most budget pieces of the segment's snapshot. While it returns 1, the engine must not change. */
	int (*snapshot)(struct dtss_node *n, struct dtss_time now, size_t budget);
	/* Starts the frame of a call, with room for so many bytes of arguments. Returns 0 if it is not recorded. */
	int (*call)(struct dtss_node *n, struct wire_out *out, uint32_t kind, uint32_t flags, struct dtss_time now,
		    int result, size_t bytes);
	void (*done)(struct dtss_node *n, struct wire_out *out);
	void (*fail)(struct dtss_node *n, struct dtss_time now, int error);
	void (*flush)(struct dtss_node *n, struct dtss_time now);
	void (*round)(struct dtss_node *n, struct dtss_time now); /* starts a new segment if one is due */
	void (*end)(struct dtss_node *n);                         /* before the engine is destroyed */
};

#endif
