/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_NODE_H
#define DTSS_NODE_NODE_H

#include <dtss/agent.h>
#include <dtss/node.h>
#include "base/check.h"
#include "base/size.h"
#include "base/units.h"
#include "node/access/audit.h"
#include "node/access/token.h"
#include "node/kernel/actor.h"
#include "node/kernel/cluster/cluster.h"
#include "node/ops/task/prune.h"
#include "node/ops/deps/follow.h"
#include "node/ops/deps/needed.h"
#include "node/server/guest.h"
#include "node/kernel/keep.h"
#include "node/client/linked.h"
#include "node/worker/local.h"
#include "node/ops/log/log.h"
#include "node/kernel/once.h"
#include "node/kernel/queue.h"
#include "node/kernel/request.h"
#include "node/ops/schedule/schedule.h"
#include "node/ops/log/steps.h"

/*
 * One round of the node (round.c), from left to right. Nothing goes out on the right before `stored` has covered it.
 *
 *   requests ─ verb.c, query.c ─┐                                            ┌─► answers    answer.c
 *   messages ─ message.c ───────┼─► engine ─ batch ─► store ─ ─ ─► stored ───┼─► ANSWER     message.c
 *   clock    ─ tick ────────────┘     ▲      commit.c   │                    ├─► SEND       action.c
 *                                     └── lookup.c ◄── rows                  └─► EVENT      action.c
 *
 * A request stands in exactly one list:
 *
 *   (begun) ──► held, until what it rests on is stored ──► ready ──► given ──► freed
 *      │  ▲         │ goes on                               ▲
 *      │  ├─────────┤                                       │
 *      └──┼─────► asked, until the store has answered ──────┘
 *         └─ later ◄┘  a long list, until the next step
 *
 * What the node asks itself, for a verb on many tasks (many.c), is answered into parts; the whole waits for them.
 *
 * The node's state (recover.c):
 *
 *   LOADING ── led and loaded ──► LEADING ── NOSPC ──► RECOVERING, quiet: loaded again at once, renews leases, writes
 *      │  ▲                        ▲   │                   │   ▲     nothing
 *      │  │ in a while             │   └ UNKNOWN ► RECOVERING  │ NOSPC
 *      ▼  │                        │                │ in a while: loads, leads on
 *   STANDBY (somebody else leads)  └──── stored ────┴── in a while: writes again
 *
 *   and from anywhere, when a write fails or the data is damaged: FAILED. When the epoch is lost, or the node's own clock
 *   says that its term is over (renew.c): RECOVERING, and then it asks to lead again. After UNKNOWN it does so too.
 *
 * On a shared store the node loads and follows before it asks to lead: see cluster/cluster.h.
 */
#define NODE_STEP_ROUNDS 8  /* of one step, while something goes on */
#define NODE_ROUND_MAX 1024 /* completions, messages of one round each: the others must not starve */
#define NODE_ROUND_TICKS 4
#define NODE_BACKOFF_MS_MIN 100
#define NODE_BACKOFF_MS_MAX 5000
#define NODE_STANDBY_MS 1000    /* between two attempts to lead */
#define NODE_STANDSTILL_MS 1000 /* called so much later than it asked for, it stood still */
#define NODE_STARVED_MS 100     /* between two attempts to get memory */
#define NODE_FEED_BYTES 4096    /* as much as most rounds take */
#define NODE_SLOTS_DEFAULT 1

/* An ANSWER for an agent, held until what it acknowledges is stored. */
struct node_reply {
	struct node_reply *next;
	size_t size;
	uint64_t seq;
	uint32_t local; /* 1: for the worker in this process */
	const char *peer;
	struct dtss_message message;
	struct dtss_ack acks[];
};

/*
 * What is recorded (trace.c). A segment begins where a snapshot can be taken: when the engine was loaded, or when nothing
 * is under way.
 *
 *      due ── quiet ──► on ── long enough ──► on, full ── quiet ──► on, with a new segment
 *       ▲                └────────────┬─────────┘
 *       └── in a while ── an error ◄──┘
 */
struct node_trace {
	struct dtss_trace *sink; /* NULL: none */
	uint32_t on;             /* 1: calls are recorded */
	uint32_t full;           /* 1: a new segment is to begin */
	int32_t error;           /* why it is not on; 0: nothing is wrong */
	uint32_t calls;          /* of dtss_sched_next_action(), not yet recorded */
	uint64_t again_ns;       /* after an error */
	uint64_t again_ms;
	uint64_t snapshot_bytes; /* of this segment */
	uint64_t bytes;          /* what came after it */
	uint64_t broken;         /* the engine's ticks that cannot be repeated */
	struct dtss_time now;    /* of the last call */
	uint8_t *buf;
	size_t cap;
};

/* The node's calls to other cells: cells/call.h. */
struct node_calls {
	struct dtss_cells_config config;
	struct cell_peer *peers;    /* including temporary ones */
	struct cell_call *wholes;   /* the requests that have parts */
	struct node_queue answered; /* parts whose callback is due */
};

struct dtss_node {
	struct dtss_mem mem;
	struct dtss_config sched_cfg;
	struct dtss_node_config cfg; /* strings are in keep */
	struct keep keep;
	struct dtss_store *store;
	struct dtss_store_info store_info;
	uint32_t store_cell;                 /* valid if error is DTSS_E_CELL */
	uint8_t hash_key[DTSS_IDENTITY_LEN]; /* for the tables of guests: the identity when they were last empty */
	struct dtss_transport *transport;    /* NULL: none */
	struct node_local local;
	struct dtss_sched *sched;     /* NULL: it does not lead */
	struct node_cluster *cluster; /* NULL: the store is not shared */
	struct node_trace trace;
	struct node_actors actors;
	struct node_audit *audit;               /* NULL: there is no audit trail */
	struct node_retention *retention;       /* NULL: everything is kept */
	struct node_access_cache *access_cache; /* access/names.c; NULL until events are first filtered */
	struct node_map *map;                   /* cells/map_store.c; NULL until the store has a cell map */
	struct node_schedules schedules;
	struct node_tokens tokens;
	struct node_guests guests;
	struct node_linked linked;
	struct node_cells *cells; /* NULL: it has no cell map, or does not lead */
	struct node_calls calls;

	uint32_t state; /* enum dtss_node_state */
	int32_t error;
	uint32_t quiet;     /* 1: leads, but begins nothing that needs a write */
	uint32_t dirty;     /* 1: a step has something to do */
	uint32_t torn;      /* The open batch lacks a receipt or an audit entry, and must not be stored. */
	uint32_t starved;   /* 1: the last round was refused memory, and left something undone */
	uint64_t fed_ns;    /* when to try that again */
	uint32_t leaving;   /* 1: it goes in good order ... */
	uint64_t away_ms;   /* ... and its agents are told how long they are left what they have; 0: they are not ... */
	uint64_t leave_seq; /* ... when that is stored */
	uint64_t stood_ns;  /* how long it stood still, in all */
	uint64_t awake_ns;  /* of the last round */
	uint64_t wall_offset;   /* wall - mono, then */
	uint64_t asleep_ns;     /* what it asked for after the last call: when to be called again */
	unsigned forks;         /* whose it is: fork.c */
	uint64_t epoch;         /* 0: LEAD first */
	uint64_t wake_ns;       /* when to go on from STANDBY or RECOVERING */
	uint64_t lead_until_ns; /* by our own clock; DTSS_NEVER: leadership does not end by itself */
	uint64_t renew_ns;      /* when to ask for more */
	uint64_t renew_sent_ns;
	uint64_t lead_sent_ns;
	uint64_t term_ms;      /* that the last LEAD asked for */
	uint64_t started_ns;   /* when the engine began to lead, until the clock has moved on; then DTSS_NEVER */
	uint32_t term_doubled; /* how often, because starting the engine took too long */
	uint64_t backoff_ms;

	uint64_t serial; /* of the last operation of the store */
	uint64_t lead_serial;
	uint64_t renew_serial;
	uint64_t resign_serial;
	uint64_t commit_serial; /* 0: no batch is in flight */
	uint64_t commit_seq;
	uint64_t stored;
	struct node_follow follow;
	struct node_needed needed;
	struct node_prune prune;
	uint64_t retried[NODE_RETRIED_MAX]; /* a ring of the last ids, by retried_count; or removed */
	uint64_t retried_count;

	struct node_queue held;                 /* by seq */
	struct node_queue asked;                /* by serial */
	struct node_queue later;                /* lists that look further, one with each step */
	struct node_queue whole;                /* verbs on many tasks */
	struct node_queue parts;                /* of theirs, answered */
	struct node_queue forecasts;            /* that wait for a part; see forecast/forecast.h */
	uint32_t forecast_count, what_if_count; /* under way; the first includes the second */
	struct node_queue ready;
	struct node_queue waited;   /* answers that a call in progress waits for */
	struct node_request *given; /* its answer was handed out by the last call */
	struct dtss_task_view view; /* given with it */
	size_t request_count;

	struct node_reply *replies; /* by seq */
	struct node_reply *replies_last;
	size_t reply_count;

	struct dtss_event *events;
	size_t event_cap;
	size_t event_count;
	size_t event_at; /* the next to hand out */
};

/* fork.c */
int node_own(struct dtss_node *n); /* it is this process's. DTSS_E_NOMEM */
void node_disown(const struct dtss_node *n);
int node_is_own(const struct dtss_node *n); /* 0: this is a child of the process that opened it, and leaves it alone */

/* round.c */
uint64_t node_due_ns(const struct dtss_node *node);        /* when something is due, if there is nothing to do now */
void node_enter(struct dtss_node *n);                      /* a new call: what the one before gave is no longer used */
int node_round(struct dtss_node *n, struct dtss_time now); /* 1: something went on, another round may do more */
uint64_t node_ns_after(struct dtss_time now, uint64_t ms);
void node_starve(struct dtss_node *n, struct dtss_time now); /* something is left undone until there is memory */
void node_awake(struct dtss_node *n, struct dtss_time now);  /* standstill.c: the first thing of a call */
void node_sleep(struct dtss_node *n);                        /* and the last */
void node_rest(struct dtss_node *n, int more);               /* after the last round of a call, which returned more */

/* cells/ */
/* Returns 1 if it has taken the request, and 0 if the request runs in this cell. */
int node_route(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int node_cells_round(struct dtss_node *n, struct dtss_time now);
uint64_t node_cells_next_ns(const struct dtss_node *n);
void node_cells_close(struct dtss_node *n);
void node_part_answered(struct node_request *part);
void node_call_free(struct dtss_node *n, struct node_request *whole);

/* commit.c */
int node_commit(struct dtss_node *n, struct dtss_time now);
void node_committed(struct dtss_node *n, struct dtss_time now, int result);
uint64_t node_engine_seq(struct dtss_node *n); /* the engine's last event; what it no longer holds rests on it */

/* engine.c, engine_submit.c: every call that changes the engine goes through here, so that it is recorded */
int node_engine_lead(struct dtss_node *n, struct dtss_time now); /* with the node's epoch */
void node_engine_destroy(struct dtss_node *n);
/* hashes: as of retry_submit() */
int node_engine_submit(struct dtss_node *n, struct dtss_time now, const struct dtss_task_spec *specs,
		       const uint64_t *hashes, size_t count, dtss_task_id *ret_ids, uint8_t *ret_known);
int node_engine_cancel(struct dtss_node *n, struct dtss_time now, dtss_task_id id, int *ret_stopping);
int node_engine_retry(struct dtss_node *n, struct dtss_time now, dtss_task_id id, const struct retry_from *from,
		      dtss_task_id *ret_id);
int node_engine_put(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len);
int node_engine_attach(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len);
int node_engine_hold(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_release(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_signal(struct dtss_node *n, struct dtss_time now, const char *name, struct dtss_signal_cursor *cursor);
int node_engine_remove(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t state);
int node_engine_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_heartbeat *heartbeat);
int node_engine_report(struct dtss_node *n, struct dtss_time now, const struct dtss_report *report);
int node_engine_place(struct dtss_node *n, struct dtss_time now, const char *const *tags, size_t tag_count,
		      struct dtss_placement *ret_placement);
int node_engine_drain(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_cordon(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_uncordon(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_forget(struct dtss_node *n, struct dtss_time now, const char *worker);
void node_engine_standstill(struct dtss_node *n, struct dtss_time now, uint64_t ns);
int node_engine_leave(struct dtss_node *n, struct dtss_time now, uint64_t away_ms);
int node_engine_queue_set(struct dtss_node *n, struct dtss_time now, const struct dtss_queue_settings *settings);
int node_engine_limit_set(struct dtss_node *n, struct dtss_time now, const struct dtss_limit_settings *settings);
int node_engine_forget_key(struct dtss_node *n, struct dtss_time now);
int node_engine_await(struct dtss_node *n, struct dtss_time now, uint64_t wait_ms);
int node_engine_tick(struct dtss_node *n, struct dtss_time now);
int node_engine_batch(struct dtss_node *n, struct dtss_time now, struct dtss_batch *ret_batch);
void node_engine_stored(struct dtss_node *n, struct dtss_time now, uint64_t seq);
int node_engine_next_action(struct dtss_node *n, struct dtss_action *ret_action);

/* trace.c: the recording itself; nothing of it when it is off */
void node_trace_begin(struct dtss_node *n, struct dtss_time now); /* a segment, with the engine as it stands */
void node_trace_turn(struct dtss_node *n, struct dtss_time now);  /* the same, if one is due and it can be done now */
void node_trace_end(struct dtss_node *n);                         /* before the engine goes */
void node_trace_flush(struct dtss_node *n, struct dtss_time now);
void node_trace_fail(struct dtss_node *n, struct dtss_time now, int error);
void node_trace_close(struct dtss_node *n);
/* One frame: begin, what the call was given, end. bytes: room for the latter. 0: it is not recorded. */
struct wire_out;
int node_trace_call(struct dtss_node *n, struct wire_out *out, uint32_t kind, uint32_t flags, struct dtss_time now,
		    int result, size_t bytes);
void node_trace_done(struct dtss_node *n, struct wire_out *out);
void node_trace_actions(struct dtss_node *n); /* engine.c: those that were handed out */

/* action.c */
int node_event_room(struct dtss_node *n); /* 1: for one more */
int node_actions(struct dtss_node *n, struct dtss_time now);
void node_events_drop(struct dtss_node *n);

/* store_poll.c */
int node_store_poll(struct dtss_node *n, struct dtss_time now);
/* Asks the store; serial comes back with the completion. */
int node_store_submit(struct dtss_node *n, struct dtss_store_op *op, uint64_t *ret_serial);
void node_store_refresh(struct dtss_node *n); /* Reads the identity, durability and size of a store again. */

/* posix.c */
/* Waits until the store, or with transport 1 the transport, is readable, at most until until_ns. Advances p->now by the real
 * time that has passed. Returns 0 if the store has no descriptor to wait for. */
int node_posix_wait(struct dtss_node *n, struct node_patience *p, uint64_t until_ns, int transport);

/* recover.c */
int node_lead(struct dtss_node *n, struct dtss_time now);
void node_led(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
int node_wake(struct dtss_node *n, struct dtss_time now);
/* A write went wrong: what is not stored is answered with error, and the node loads again, or has failed. */
void node_recover(struct dtss_node *n, struct dtss_time now, int error);
void node_settled(struct dtss_node *n);        /* writing works */
int node_error_final(int error);               /* 1: no retry can cure it */
void node_dismiss_guests(struct dtss_node *n); /* Has every link closed. */
/* dtss_sched_load(), which also records the cell of a store that the engine rejects. */
int node_load_record(struct dtss_node *n, struct dtss_sched *sched, const void *record, size_t len);
void node_fail(struct dtss_node *n, int error);
/* Makes a loaded engine the leader's, with the node's epoch. The engine is destroyed on failure. */
int node_promote(struct dtss_node *n, struct dtss_time now, struct dtss_sched *sched);

/* renew.c: leadership that ends by itself */
int node_renew(struct dtss_node *n, struct dtss_time now); /* 1: asked for more, or stepped down */
void node_renewed(struct dtss_node *n, uint64_t sent_ns);  /* the epoch is held, as asked for at sent_ns */
void node_renew_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
void node_renew_forget(struct dtss_node *n); /* the epoch is not ours any more */
uint64_t node_renew_next_ns(const struct dtss_node *n);
uint64_t node_renew_term_ms(const struct dtss_node *n); /* for the next LEAD */

/* resign.c */
void node_resign(struct dtss_node *n);   /* Gives up the epoch, if it has one. The engine must not lead any more. */
void node_farewell(struct dtss_node *n); /* At close: resigns, leaves the cluster, and waits briefly for the store. */

/* message.c, reply.c */
int node_messages(struct dtss_node *n, struct dtss_time now);
/* What a worker said. local: it is the one in this process */
void node_message(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message, const char *peer,
		  int local);
int node_is_other_cell(const struct dtss_node *n, const uint8_t *identity);       /* 1: another cell has that store */
int node_message_identity_ok(const struct dtss_node *n, const uint8_t *identity); /* 1: this store's, or none */
void node_send(struct dtss_node *n, const char *peer, int local,
	       const struct dtss_message *message); /* or it is lost */
struct node_reply *node_reply_new(struct dtss_node *n, const struct dtss_message_heartbeat *m, const char *peer);
void node_reply_give(struct dtss_node *n, struct node_reply *reply);
void node_replies_release(struct dtss_node *n);
void node_replies_drop(struct dtss_node *n);

/* queue.c: where requests wait */
void node_queue_push(struct node_queue *queue, struct node_request *r);
void node_queue_push_by_seq(struct node_queue *queue, struct node_request *r);
void node_queue_remove(struct node_request *r);

/* await.c: for calls that wait */
struct node_request *node_await_new(struct dtss_node *n, uint32_t type); /* NULL: no memory */
/* Steps until it is answered: 1, and it is the caller's to free. 0: given up, it goes by itself. */
int node_await(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Waits while the node loads an asynchronous store, so that it can lead or is a standby. Returns the time afterwards. */
struct dtss_time node_await_role(struct dtss_node *n, struct dtss_time now);
/* Waits for a completion without stepping. Returns 0 when p's deadline, or its number of rounds, is used up. */
int node_store_wait(struct dtss_node *n, struct node_patience *p);

/* last_commit.c: stores what a closing leader alone knows, and waits for at most DTSS_NODE_CLOSE_WAIT_MS. */
void node_last_commit(struct dtss_node *n);

/* open.c: a bare linked node, for node_linked_round() and node_linked_close(). It owns the wire, also on failure. */
int node_open_peer(struct dtss_node **ret_node, struct dtss_wire *wire, const struct dtss_mem *mem,
		   struct dtss_time now);
void node_close_requests(struct dtss_node *n); /* open.c: nobody waits for them any more */

/* request.c */
int node_request_is_once(uint32_t type); /* 1: what can be done twice, and must not be */
/* As dtss_node_request(), of one that is known to this version. guest is NULL for this process, and origin is NULL
 * unless another cell has forwarded the request. */
int node_request(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request,
		 struct dtss_guest *guest, const struct request_origin *origin);
struct node_request *node_request_new(struct dtss_node *n, uint64_t token, uint32_t type);
void node_request_free(struct dtss_node *n, struct node_request *r);
void node_request_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request);
/* Does what a request asks for, once it is authorised and known to be no repetition. */
void node_request_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request);
void node_request_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done); /* done NULL: what it waited for is stored */
int node_refusal(const struct dtss_node *n, uint32_t type);   /* 0, or why a request of that type cannot go on now */

/* answer.c */
size_t node_answer_tasks(const struct node_request *r); /* how many tasks it has that may be linked to others */
int node_answer_links(struct dtss_node *n, const struct node_request *r, size_t i, struct dtss_task_links *ret_links);
const struct dtss_event_info *node_answer_infos(const struct node_request *r); /* of its events; NULL: none */
struct dtss_answer_cells node_answer_cells(const struct node_request *r);
void node_answer(struct dtss_node *n, struct node_request *r, int result, uint64_t seq);
void node_answer_words(struct node_request *r, const struct dtss_problem *problem); /* copies them */
void node_answer_problem(struct dtss_node *n, struct node_request *r, int result, const struct dtss_problem *problem);
void node_answer_invalid(struct dtss_node *n, struct node_request *r, const char *field, const char *expected);
/* With the engine's words about it. */
void node_answer_engine(struct dtss_node *n, struct node_request *r, int result, uint64_t seq);
void node_hold(struct dtss_node *n, struct node_request *r, uint32_t stage);
int node_answers_release(struct dtss_node *n, struct dtss_time now);
void node_answers_fail(struct dtss_node *n, int error); /* those that rest on what is not stored */

/* retention.c: finished tasks that are old, or too many */
void node_retention(struct dtss_node *n, struct dtss_time now); /* a slice, when it is time */
void node_retention_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
int node_retention_asked(const struct dtss_node *n, uint64_t serial); /* 1: that completion is for it; 0: any */
uint64_t node_retention_next_ns(const struct dtss_node *n);
void node_retention_again(struct dtss_node *n); /* the engine was loaded anew: what it removed may be there again */
void node_retention_close(struct dtss_node *n);

/* verb.c, submit.c, query.c, list.c: what a request does */
void node_verb(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
void node_submit_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_request *request);
void node_submit_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_spec *specs, size_t count);
void node_get_begin(struct dtss_node *n, struct node_request *r);
void node_get_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view);
void node_explain_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r);
void node_explain_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view);
void node_place(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
void node_heartbeat(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_heartbeat *heartbeat);
void node_workers(struct dtss_node *n, struct node_request *r);
void node_stats(struct dtss_node *n, struct node_request *r);
void node_list_begin(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
void node_list_look(struct dtss_node *n, struct node_request *r);
void node_list_ask(struct dtss_node *n, struct node_request *r);
void node_list_rows(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);

/* list_ids.c, queue_counts.c. done is NULL when the request has only waited for a commit. */
int node_list_ids_check(struct dtss_node *n, struct node_request *r,
			const struct dtss_task_query *query); /* 0: refused */
void node_list_ids_begin(struct dtss_node *n, struct node_request *r, const struct dtss_task_query *query);
void node_list_ids_resume(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);
/* share.c: DTSS_REQUEST_QUEUE_SET, LIMITS and LIMIT_SET */
void node_share(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
void node_queues_begin(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
void node_queues_resume(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);
void node_many_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request);
void node_many(struct dtss_node *n, struct dtss_time now); /* goes on with the parts that are answered */

/* forecast/ */
void node_eta_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, dtss_task_id task);
void node_what_if_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_what_if *change);
void node_forecast_answered(struct dtss_node *n, struct dtss_time now, struct node_request *part);
void node_forecast_resume(struct dtss_time now, struct node_request *r);
void node_forecast_free(struct dtss_node *n, struct node_request *r);

/* watch.c */
void node_watch_begin(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
void node_watch_done(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);

/* lookup.c: what the engine no longer holds */
void node_lookup(struct dtss_node *n, struct node_request *r);
void node_lookup_ask(struct dtss_node *n, struct node_request *r);
void node_lookup_done(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_store_done *done);

#endif
