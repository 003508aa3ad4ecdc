/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_LINKED_H
#define DTSS_NODE_LINKED_H

#include <dtss/link.h>
#include <dtss/message.h>
#include "link/hello.h"
#include "link/replace.h"
#include "link/stream.h"
#include "node/kernel/node.h"

/*
 * A node that leads no store itself, but is linked to one that does. It has neither engine nor store; its requests wait in
 * `asked` until the other has answered, and are asked again when there is a new link:
 *
 *      AWAY ── dialled ──► GREETING ── WELCOME ──► HERE
 *       ▲ in a while          │                     │
 *       └─────────────────────┴──── it breaks ──────┘
 *
 *      asked:  oldest ─ ─ sent ─ ─ unsent ─ ─ newest        after a break all are unsent
 */

#define LINKED_TOO_OLD_MAX (LINK_ADVICE_MAX + 128)

enum linked_state { LINKED_AWAY = 0, LINKED_GREETING = 1, LINKED_HERE = 2 };

struct node_linked {
	struct dtss_wire *wire;              /* NULL: it leads by itself */
	uint32_t state;                      /* enum linked_state */
	int32_t error;                       /* of the last attempt to reach it */
	int peer;                            /* 1: It carries the parts of another node; see cells/peer.c. */
	const uint8_t *expected;             /* the identity that the store of a peer must have; NULL: any */
	int replaced;                        /* 1: the scheduler has another store than at first */
	uint8_t identity[DTSS_IDENTITY_LEN]; /* of the last welcome; the program still sees that of its first cell */
	uint32_t cell;                       /* likewise */
	int elsewhere;                       /* 1: since the last welcome, the address has led to another cell */
	int moving;                          /* 1: it has greeted that cell as a new client */
	int submitted;                       /* 1: it has submitted tasks, on which later ones may depend */
	uint64_t stay_ns;                    /* while elsewhere is 1: until then, such a client does not move */
	int dialing;                         /* 1: it is disconnected, and a new connection is in progress */
	int drained;                         /* 1: all that had come was read */
	uint64_t fresh_ns;                   /* until then the last read counts as recent */
	uint64_t heard_ns;                   /* the last sign of life on this connection */
	uint64_t silent_ns;                  /* when the probe or the hello is overdue; 0 if none is in flight */
	uint64_t probed_ns;                  /* when that probe was sent */
	int is_tcp;                          /* 1: a network may drop the packets of this connection */
	int congested;                       /* 1: the last write left bytes behind */
	struct link_stream in;
	struct link_stream out;
	struct node_request *unsent; /* in asked: from here on */
	size_t sent;
	uint64_t fd_serial; /* calls that may have changed the wire's descriptor */
	uint64_t again_ns;  /* when to dial again; 0: now */
	uint64_t again_ms;
	uint64_t dialed_ns; /* when the last connection was begun */
	uint64_t away_ns;   /* since when nobody answers */
	uint64_t
		refused_ns; /* when a connection was begun that was refused, after which there was none; 0: it was not */
	char client[LINK_CLIENT_MAX + 1];
	char worker[DTSS_NAME_LEN_MAX + 1];
	char store[DTSS_NAME_LEN_MAX + 1];
	uint32_t release; /* of the scheduler */
	uint64_t session; /* the number of welcomes so far */
	uint64_t incarnation;
	uint64_t heartbeat_ms;
	uint64_t kill_grace_ms;
	int watching;         /* 1: it has asked for the events ... */
	int watch_failed;     /* 1: the last watch for completions has failed */
	uint64_t watch_after; /* ... after this one */
	uint64_t onces;       /* requests that are to be done once, so far */

	/* linked_release.c */
	int has_written;    /* 1: it has made a request that changes something */
	int replace_failed; /* 1: dtssd has failed to replace an older scheduler, and no current one has been seen since */
	uint64_t replace_session;         /* the session that follows the last attempt at that */
	char advice[LINK_ADVICE_MAX];     /* why that attempt has left the scheduler in place, or "" */
	char refusal[LINKED_TOO_OLD_MAX]; /* why this client has refused the last welcome, or "" */

	int (*is_cancelled)(void *ctx); /* NULL, except during dtss_private_open() */
	void *cancel_ctx;
};

int node_linked_open(struct dtss_node *n, struct dtss_time now);
int node_linked_join(struct dtss_node *n, struct dtss_time now); /* 0, or why it does not come to be */
void node_linked_close(struct dtss_node *n);
/* In place of the engine. */
void node_linked_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request);
int node_linked_answer(struct dtss_node *n, const uint8_t *frame, size_t len);
/* Encodes into r->link.frame, in one pass if the scratch space at room suffices. Returns 0, DTSS_E_TOO_BIG or DTSS_E_NOMEM. */
int node_linked_encode(struct node_request *r, const struct dtss_request *request, const struct request_origin *origin,
		       uint8_t *room, size_t cap);
void node_linked_push(struct dtss_node *n, struct node_request *r);
void node_linked_watch(struct dtss_node *n, struct dtss_time now);
/* linked_release.c */
/*
 * Returns the tasks that a checked request submits or schedules. The count is 0 if there are none, or if the program's structures
 * are too short to have the newest fields.
 */
const struct dtss_task_spec *node_linked_tasks(const struct dtss_request *request, size_t *ret_count);
/* Writes the message for a scheduler of that release. what is "client", "request" or "worker". */
void node_linked_too_old(const struct node_linked *l, uint32_t release, const char *what, char *text, size_t cap);
/* Adds that message to the response of an older scheduler that could not decode the request. */
void node_linked_explain_version(const struct node_linked *l, struct node_request *r);
/* Removes the submitter from the frame of r if the scheduler that is connected now cannot decode it. 0 or DTSS_E_NOMEM. */
int node_linked_adapt(struct dtss_node *n, struct node_request *r);
/* Call it for each valid request, before that is sent. */
void node_linked_note_request(struct node_linked *l, const struct dtss_request *request);
/* Returns 1 if the link must be closed, so that the next welcome leads to the replacement of its scheduler. */
int node_linked_must_replace(const struct dtss_node *n);
/*
 * Returns 0 if a welcome from that release is acceptable, or DTSS_E_VERSION if the release is too old. Returns DTSS_E_CLOSED after
 * it has tried to replace the scheduler, which blocks like the start of one.
 */
int node_linked_check_release(struct dtss_node *n, uint32_t release);
/* linked_probe.c */
/* Returns the reason for which a scheduler rejected the last dial, or DTSS_REASON_NONE. */
uint32_t node_linked_reason(const struct node_linked *l);
int node_linked_can_fail_over(const struct node_linked *l);
void node_linked_members(struct dtss_node *n, struct dtss_time now); /* between two dials */
void node_linked_heard(struct node_linked *l, struct dtss_time now);
int node_linked_probe(struct dtss_node *n, struct dtss_time now); /* DTSS_E_NOT_LEADER: the link must be given up */
uint64_t node_linked_probe_ns(const struct dtss_node *n);
/* Returns 1 if the scheduler rejects the credentials, and the link has been down for so long. */
int node_linked_denied(const struct node_linked *l, struct dtss_time now, uint64_t for_ms);
const char *node_linked_why(const struct node_linked *l); /* why the link is down; "" if it is up, or unknown */
int node_linked_put(struct dtss_node *n);                 /* sends what is unsent */
void node_linked_give_up(struct dtss_node *n, struct dtss_time now);
void node_linked_withdraw(struct dtss_node *n, uint64_t token); /* as dtss_private_withdraw() */
int node_linked_round(struct dtss_node *n, struct dtss_time now);
uint64_t node_linked_next_ns(const struct dtss_node *n);
/* As a transport of the worker in this process. */
void node_linked_send(struct dtss_node *n, const struct dtss_message *message);

/* No node has a wire in such a build, so the worker's questions about its link have fixed results. */
#ifdef DTSS_OMIT_LINK
#define node_linked_denied(l, now, for_ms) 0
#define node_linked_why(l) ""
#define node_linked_reason(l) 0
#define node_linked_too_old(l, release, what, text, cap) ((void)(text), (void)(cap))
#define node_linked_put(n) 0
#define node_linked_send(n, message) ((void)0)
#define node_linked_withdraw(n, token) ((void)(n), (void)(token))
#endif

#endif
