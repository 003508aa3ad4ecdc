/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GUEST_H
#define DTSS_NODE_GUEST_H

#include <dtss/link.h>
#include <dtss/transport.h>
#include "base/map.h"
#include "link/hello.h"
#include "link/stream.h"
#include "node/ops/ops.h"

/*
 * Programs that are linked to this node. Their requests are begun and answered like those of this process, and their workers
 * are agents like others:
 *
 *      bytes ──► in ──┬─ HELLO ──────► WELCOME ──────────────────► out ──► bytes
 *                     ├─ a request ──► node_request_begin() ─ ─ ─►  │
 *                     └─ heartbeats ─► message.c ─ ─ ─ ─ ─ ─ ─ ─ ─► ┘
 */

/* Assignments and stops that are not yet in a guest's out, by growing fence: see guest_assign.c. */
struct guest_assigns {
	struct guest_assign *first;
	struct guest_assign *last;
	size_t count;
	uint64_t highest_fence;        /* of all for this link */
	uint64_t first_heartbeat;      /* the number of the first that came over it */
	uint64_t held_seq;             /* Nothing is sent until this event is stored; 0: no longer. */
	struct dtss_guest *next_held;  /* in node_guests.held, while held_seq is not 0 */
	struct dtss_guest **held_link; /* the pointer to this guest in that list */
};

enum guest_news {
	GUEST_NEWS_LOST = 1,   /* A task of another cell may have finished without an event. */
	GUEST_NEWS_NO_ROOM = 2 /* That will be so in a moment: see cells/waiters.c. */
};

/* Whether a client's watch reports only the completions of its own tasks; see guest_subscribe.c. */
enum guest_filter {
	GUEST_FILTER_OFF = 0,
	GUEST_FILTER_ON,
	GUEST_FILTER_LOST,    /* It may have missed one. Its watches fail until it starts again with LINK_WATCH_NOW. */
	GUEST_FILTER_DECLINED /* It gets all events after its position instead, until it starts again. */
};

struct dtss_guest {
	struct dtss_node *node;
	struct dtss_guest *prev; /* among all of them */
	struct dtss_guest *next;
	struct dtss_guest *next_ready; /* that have something to write */
	struct link_stream in;
	struct link_stream out;
	struct link_stream declared; /* schedules that it has stored before it was a worker; see declared.h */
	uint64_t started_ns;         /* when it was welcomed; 0: its program has reconnected */
	struct guest_assigns assigns;
	struct map subscriptions;         /* to unfinished tasks, by ID */
	struct subscription *completions; /* for its next watch */
	size_t completion_count;
	struct node_queue idle_watches; /* No round examines these until node_guest_wake(). */
	void *ctx;
	char *actor;                            /* NULL: not told */
	const struct dtss_principal *principal; /* in keep; NULL: no restriction */
	const char *refusal;                    /* in keep; see dtss_guest_refusal() */
	struct keep keep;
	uint32_t release;                 /* from its HELLO */
	char client[LINK_CLIENT_MAX + 1]; /* "": it has not said HELLO */
	char worker[DTSS_NAME_LEN_MAX + 1];
	uint64_t incarnation; /* of its worker's last heartbeat; 0: it never took anything */
	uint64_t heartbeat;   /* the number of that heartbeat, if it is an agent */
	size_t asked;         /* requests that it waits for */
	size_t finished;      /* tasks of other cells whose events wait for its WATCH */
	uint8_t news;         /* enum guest_news */
	uint8_t filter;       /* enum guest_filter */
	uint8_t watches;      /* 1: it has sent a WATCH on this connection */
	uint8_t agent;        /* 1: it began with a heartbeat, see guest_agent.c */
	uint8_t peer;         /* 1: it is another cell */
	uint8_t ready;        /* 1: it is among those that have something to write */
	uint8_t closed;       /* 1: nobody is there any more, but requests of it are under way */
	uint8_t left;         /* 1: it said BYE */
	uint8_t broken;       /* 1: an answer is missing: when it comes again, it asks again */
};

struct node_guests {
	struct dtss_guest *list;
	struct dtss_guest *ready;
	struct dtss_guest *ready_last;
	struct dtss_guest *held;    /* those whose assignments wait for a commit */
	struct node_queue watchers; /* requests for what has not happened yet */
	struct map workers;         /* those that were welcomed, by the names of their workers */
	struct map agents;          /* by name and incarnation */
	struct dtss_guest *routed;  /* the program that got the last message, and mostly gets the next; or NULL */
	uint8_t hash_key[DTSS_IDENTITY_LEN]; /* for both maps: the identity of the store when they were last empty */
	size_t count;
	uint64_t warnings;       /* of finished tasks, when node_guests_tell() last looked */
	int may_have_departures; /* 1: node_declared_settle() must look at the workers. */
	int has_undecided;       /* 1: It has left a schedule as it is, until a suspicious worker is back or offline. */
	struct link_stream declarers; /* a cache of the names of the values declared/CLIENT; see declared.c */
	int knows_declarers;          /* 1: that cache is complete. */
	size_t restorations;          /* the requests that it has made */
	uint64_t held_seq;            /* the lowest of all their assigns; 0: none */
	uint64_t number;              /* of the last that was told who it is */
	struct map subscriptions;     /* the first one of each task */
	size_t subscription_count;    /* including the completions */
	uint64_t matched_seq;         /* the last event that was compared with them */
	uint64_t settled_seq; /* matched_seq of the previous round: no later completion has an event up to here */
};

/* Something was put into its out. */
void node_guest_ready(struct dtss_guest *guest);
/* HELLO: it gets a WELCOME. Or an error: it is to be closed. */
int node_guest_welcome(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len);
void node_guest_unname(struct dtss_guest *guest);                                  /* others may have its name */
struct dtss_guest *node_guest_find(const struct dtss_node *n, const char *worker); /* NULL: it is none's */
uint64_t node_guest_hash(const struct dtss_node *n, const char *worker);
/* A program has sent a heartbeat, which gets the name of its link: an alias if a newer program has used its own meanwhile. */
void node_guest_program_heard(struct dtss_guest *guest, struct dtss_heartbeat *hb);
/* A guest that said no HELLO has sent a heartbeat. An error: it is to be closed. */
int node_guest_agent_heard(struct dtss_guest *guest, const struct dtss_heartbeat *hb);
/* A heartbeat came by any way: the agent's link is given up if it has only brought older ones. */
void node_guest_agent_moved(struct dtss_node *n, const struct dtss_heartbeat *hb);
/* The guest that a message for a worker is meant for. NULL: it is for the transport. */
struct dtss_guest *node_guest_route(struct dtss_node *n, const char *worker, const struct dtss_message *message);
/* As of a transport. */
int node_guest_send(struct dtss_guest *guest, const struct dtss_message *message);
int node_guest_assign(struct dtss_guest *guest, const struct dtss_message *message); /* likewise, for an ASSIGN */
int node_guest_stop(struct dtss_guest *guest, const struct dtss_message *message);   /* likewise, for a STOP */
/* Queued assignments go into its out while that is short. */
void node_guest_assigns_hold(struct dtss_guest *guest); /* after its first heartbeat */
void node_guest_assigns_release(struct dtss_node *n);   /* after the actions of a round */
void node_guest_assigns_flush(struct dtss_guest *guest);
void node_guest_assigns_fini(struct dtss_guest *guest);
void node_guest_denied(const struct dtss_guest *guest, const struct dtss_problem *problem); /* for the audit log */
/* Describes the guest as the sender of a request. origin is NULL unless another cell has forwarded it. */
struct node_sender node_guest_sender(struct dtss_guest *guest, const struct request_origin *origin);
struct node_request *node_guest_request_new(struct dtss_guest *guest, uint64_t token,
					    uint32_t type); /* NULL: no memory */
int node_guest_watch(struct dtss_guest *guest, const uint8_t *frame, size_t len);
/* Returns 1 if it holds the request, which is a read of RESULT_OF_SUCCESS, until the task's attempt ends. */
int node_guest_await(struct dtss_guest *guest, struct dtss_time now, const struct dtss_request *request);
int node_guests_tell(struct dtss_node *n);    /* who watches gets to know what is new */
void node_guests_close(struct dtss_node *n);  /* none is left */
void node_server_attach(struct dtss_node *n); /* hooks.c: installs n->server */

/* guest_subscribe.c */
void node_guest_set_filter(struct dtss_guest *guest,
			   enum guest_filter filter); /* Frees its subscriptions, and wakes it. */
void node_guest_wake(struct dtss_guest *guest);       /* Has node_guests_tell() examine its watches again. */
/* Subscribes to the task of a successful GET, unless it is finished or in another cell. Without room, declines the filter. */
void node_guest_subscribe(struct dtss_node *n, const struct node_request *r);
void node_guests_match(struct dtss_node *n); /* Finds the completions among a round's events. Call it in every round. */
void node_guest_complete(struct dtss_node *n, struct node_request *r); /* Responds to a watch with the completions. */

#endif
