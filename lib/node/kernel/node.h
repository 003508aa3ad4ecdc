/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_NODE_H
#define DTSS_NODE_NODE_H

#include <dtss/agent.h>
#include <dtss/node.h>
#include "base/check.h"
#include "base/size.h"
#include "base/units.h"
#include "codec/request_types.h"
#include "node/kernel/actor.h"
#include "node/kernel/cluster/cluster.h"
#include "node/kernel/hooks.h"
#include "node/kernel/once.h"
#include "node/kernel/pause.h"
#include "node/kernel/terms.h"
#include "node/kernel/principal.h"

/*
 * One round of the node (round.c), from left to right. Nothing goes out on the right before `stored` has covered it.
 *
 *   requests ─ handlers ────────┐                                            ┌─► answers    answer.c
 *   messages ─ message.c ───────┼─► engine ─ batch ─► store ─ ─ ─► stored ───┼─► ANSWER     message.c
 *   clock    ─ tick ────────────┘     ▲      commit.c   │                    ├─► SEND       action.c
 *                                     └── r->resume ◄── rows                 └─► EVENT      action.c
 *
 * A request stands in exactly one list:
 *
 *   (begun) ──► held, until what it rests on is stored ──► ready ──► given ──► freed
 *      │  ▲         │ goes on                               ▲
 *      │  ├─────────┤                                       │
 *      └──┼─────► asked, until the store has answered ──────┘
 *         └─ later ◄┘  a long list, until the next step
 *
 * A request can ask the node itself for parts. Their responses go to n->parts, and from there to its part_done callback.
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
#define NODE_BLIND_MS 10        /* how long to wait for a transport that has no descriptor */
#define NODE_SLOTS_DEFAULT 1

/* An ANSWER for an agent, held until what it acknowledges is stored. */
struct node_reply {
	struct node_reply *next;
	size_t size;
	uint64_t seq;
	uint32_t local; /* 1: for the worker in this process */
	const char *peer;
	struct dtss_terms *terms; /* in the same block */
	size_t term_cap;
	struct dtss_message message;
	struct dtss_ack acks[];
};

/* Time that a call spends until something has come. */
struct node_patience {
	struct dtss_time now;
	uint64_t until_ns;
	uint32_t rounds;
	uint64_t real_ns; /* the system's monotonic clock when now was last advanced; 0: it has not waited */
};

/* What the kernel knows of the trace. */
struct node_trace {
	const struct trace_hooks *hooks; /* NULL: there is no trace */
	uint32_t on;                     /* 1: calls are recorded */
	int32_t error;                   /* why it is not on; 0: nothing is wrong */
	struct dtss_time now;            /* of the last call */
};

/* From dtss_node_outboxes_read(). */
struct node_outboxes {
	uint64_t read_ns;
	uint64_t patient_until_ns; /* From this time on, no request waits for them. 0: there are none. */
};

enum node_wants { NODE_WANTS_EVENTS = 1, NODE_WANTS_COMPLETIONS = 2 };

struct dtss_node {
	struct dtss_mem mem;
	struct dtss_config sched_cfg;
	struct dtss_node_config cfg; /* strings are in keep */
	struct keep keep;
	struct dtss_store *store;
	struct dtss_store_info store_info;
	uint32_t store_cell;              /* valid if error is DTSS_E_CELL */
	const char *store_name;           /* of a client: the kind of its scheduler's store */
	const char *problem;              /* why the node cannot work at all; NULL: there is no such reason */
	struct dtss_transport *transport; /* NULL: none */
	struct dtss_agent *agent;         /* of the worker in this process; NULL: it has never taken a task */
	struct dtss_transport *loop;      /* to that worker; NULL: there is none, or the node is a client */
	struct dtss_sched *sched;         /* NULL: it does not lead */
	struct node_cluster *cluster;     /* NULL: the store is not shared */
	struct node_trace trace;
	struct node_actors actors;
	struct node_pause pause;
	struct node_terms terms;
	struct node_outboxes outboxes;
	const uint64_t *watched_files; /* a hash of the file triggers, for agents */

	const struct node_hooks *hooks;
	const struct worker_hooks *worker;
	const struct client_hooks *client; /* NULL unless cfg.wire is set */
	const struct server_hooks *server; /* NULL: it has never served a link */

	/* The state of the other parts, whose types the kernel does not know. */
	struct node_ops *ops;
	struct node_local *local;
	struct node_linked *linked;
	struct node_guests *guests;
	struct node_tokens *tokens;
	struct node_audit *audit; /* NULL: there is no audit trail */
	struct node_calls *calls;
	struct node_map *map;     /* NULL until the store has a cell map */
	struct node_cells *cells; /* NULL: it has no cell map, or does not lead */
	struct node_forecasts *forecasts;
	struct node_recorder *recorder;

	int64_t wall_ns;  /* of the step or the request in progress, for predicting what a submission will find */
	uint64_t mono_ns; /* of the same moment */
	uint32_t state;   /* enum dtss_node_state */
	int32_t error;
	uint32_t quiet;     /* 1: leads, but begins nothing that needs a write */
	uint32_t dirty;     /* 1: a step has something to do */
	uint32_t again;     /* 1: a callback has left work for another round */
	uint32_t will_wait; /* 1: the current call goes on to wait for the connection */
	uint32_t torn;      /* The open batch lacks a receipt or an audit entry, and must not be stored. */
	uint32_t starved;   /* 1: the last round was refused memory, and left something undone */
	uint64_t fed_ns;    /* when to try that again */
	uint32_t leaving;   /* 1: it goes in good order ... */
	uint64_t away_ms;   /* ... and its agents are told how long they are left what they have; 0: they are not ... */
	uint64_t leave_seq; /* ... when that is stored */
	uint64_t stood_ns;  /* how long it stood still, in all */
	uint64_t awake_ns;  /* of the last round */
	uint64_t wall_offset;          /* wall - mono, then */
	uint64_t asleep_ns;            /* what it asked for after the last call: when to be called again */
	unsigned forks;                /* whose it is: fork.c */
	uint32_t forked;               /* 1: it is a client in a child process, and has not connected again yet */
	struct dtss_node *next_client; /* of this process: fork.c */
	uint64_t epoch;                /* 0: LEAD first */
	uint64_t wake_ns;              /* when to go on from STANDBY or RECOVERING */
	uint64_t lead_until_ns;        /* by our own clock; DTSS_NEVER: leadership does not end by itself */
	uint64_t renew_ns;             /* when to ask for more */
	uint64_t renew_sent_ns;
	uint64_t lead_sent_ns;
	uint64_t term_ms;      /* that the last LEAD asked for */
	uint64_t started_ns;   /* when the engine began to lead, until the clock has moved on; then DTSS_NEVER */
	uint32_t term_doubled; /* how often, because starting the engine took too long */
	uint64_t backoff_ms;
	uint32_t is_taking_over;   /* 1: the standby's engine is between two slices of node_promote() */
	struct dtss_time takeover; /* the time of the first slice */

	uint64_t serial; /* of the last operation of the store */
	uint64_t lead_serial;
	uint64_t renew_serial;
	uint64_t resign_serial;
	uint64_t commit_serial; /* 0: no batch is in flight */
	uint64_t commit_seq;
	uint64_t stored;

	struct node_queue held;        /* by seq */
	struct node_queue asked;       /* by serial */
	struct node_queue later;       /* lists that look further, one with each step */
	struct node_queue parked;      /* submissions that wait, in order, while a bounded store is pruned */
	struct node_queue recalling;   /* requests and responses that wait for prefetched tasks; see recall.h */
	struct node_queue catching_up; /* requests that wait for the outboxes; see catch_up.h */
	struct node_queue parts;       /* of other requests, answered */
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
	size_t event_at;      /* the next to hand out */
	int wants_events;     /* enum node_wants, for which a client must watch; or 0 */
	int completions_lost; /* 1: dtss_node_completion() has yet to report a loss. */
	int has_activity;     /* See dtss_node_has_activity(). */
	uint64_t shrink_ns;   /* when a step next gives back the memory of a burst */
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

/* commit.c */
int node_commit(struct dtss_node *n, struct dtss_time now);
void node_committed(struct dtss_node *n, struct dtss_time now, int result);
uint64_t node_engine_seq(struct dtss_node *n); /* the engine's last event; what it no longer holds rests on it */

/* engine.c, engine_put.c: every call that changes the engine goes through here, so that it is recorded */
int node_engine_lead(struct dtss_node *n, struct dtss_time now); /* One slice, with the node's epoch. 1: call again */
void node_engine_destroy(struct dtss_node *n);
int node_engine_cancel(struct dtss_node *n, struct dtss_time now, dtss_task_id id, int *ret_stopping);
int node_engine_put(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len);
int node_engine_attach(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len);
/* A live attempt waits for another task, so the isolation of suspects must not keep that task from starting. */
void node_engine_waits(struct dtss_node *n, struct dtss_time now, dtss_task_id waiter, dtss_task_id awaited);
int node_engine_priority(struct dtss_node *n, struct dtss_time now, dtss_task_id id, int32_t priority);
int node_engine_early_index(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_new_steps(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_keep_attempt(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_dropped_logs(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_output_at(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t index, uint32_t offset);
int node_engine_timeout(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t timeout_ms);
int node_engine_extend(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t lease_ms);
int node_engine_stop_by(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t wait_ms);
int node_engine_hold(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_recall(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_release(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_promote(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
int node_engine_barrier(struct dtss_node *n, struct dtss_time now, const void *filter, size_t len, uint64_t below);
int node_engine_signal(struct dtss_node *n, struct dtss_time now, const char *name, struct dtss_signal_cursor *cursor);
int node_engine_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_heartbeat *heartbeat);
int node_engine_report(struct dtss_node *n, struct dtss_time now, const struct dtss_report *report);
int node_engine_place(struct dtss_node *n, struct dtss_time now, const char *const *tags, size_t tag_count,
		      struct dtss_placement *ret_placement);
int node_engine_drain(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_cordon(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_uncordon(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_forget(struct dtss_node *n, struct dtss_time now, const char *worker);
int node_engine_disconnect(struct dtss_node *n, struct dtss_time now, const char *worker);
void node_engine_standstill(struct dtss_node *n, struct dtss_time now, uint64_t ns);
int node_engine_leave(struct dtss_node *n, struct dtss_time now, uint64_t away_ms);
int node_engine_forget_key(struct dtss_node *n, struct dtss_time now);
int node_engine_await(struct dtss_node *n, struct dtss_time now, uint64_t wait_ms);
int node_engine_tick(struct dtss_node *n, struct dtss_time now);
int node_engine_batch(struct dtss_node *n, struct dtss_time now, struct dtss_batch *ret_batch);
void node_engine_stored(struct dtss_node *n, struct dtss_time now, uint64_t seq);
int node_engine_close(struct dtss_node *n, struct dtss_time now, const char *group);
int node_engine_next_action(struct dtss_node *n, struct dtss_action *ret_action);
void node_engine_actions_taken(struct dtss_node *n, uint32_t calls); /* after a series of those calls */

/* A recorded call is one frame: node_trace_call(), then its arguments, then node_trace_done(). See struct trace_hooks. */
static inline int node_trace_call(struct dtss_node *n, struct wire_out *out, uint32_t kind, uint32_t flags,
				  struct dtss_time now, int result, size_t bytes)
{
	return n->trace.on && n->trace.hooks->call(n, out, kind, flags, now, result, bytes);
}

static inline void node_trace_done(struct dtss_node *n, struct wire_out *out)
{
	n->trace.hooks->done(n, out);
}

static inline uint64_t node_earlier(uint64_t a_ns, uint64_t b_ns)
{
	return a_ns < b_ns ? a_ns : b_ns;
}

/* action.c */
int node_event_room(struct dtss_node *n); /* 1: for one more */
int node_actions(struct dtss_node *n, struct dtss_time now);
void node_events_drop(struct dtss_node *n);

/* store_poll.c */
int node_store_poll(struct dtss_node *n, struct dtss_time now);
/* Asks the store; serial comes back with the completion. */
int node_store_submit(struct dtss_node *n, struct dtss_store_op *op, uint64_t *ret_serial);
/* Asks the store for a request, which resumes with the completion. After an error, the caller must answer the request. */
int node_store_try(struct dtss_node *n, struct node_request *r, struct dtss_store_op *op, node_resume *resume);
/* The same, but it answers the request with the error. */
void node_store_ask(struct dtss_node *n, struct node_request *r, struct dtss_store_op *op, node_resume *resume);
void node_store_refresh(struct dtss_node *n);        /* Reads the identity, durability and size of a store again. */
int node_store_is_remote(const struct dtss_node *n); /* 1: a read can cost a round trip, whatever its size. */
int node_store_pauses_after_loss(const struct dtss_node *n); /* 1: it has DTSS_STORE_PAUSES_AFTER_LOSS. */

/* posix_wait.c */
int node_store_fd(const struct dtss_node *n);     /* of the store, or of a client's link; -1: none */
int node_transport_fd(const struct dtss_node *n); /* -1: none */
/* Waits until the store, or with transport 1 the transport, is readable, at most until until_ns. Advances p->now by the real
 * time that has passed. Returns 0 if the store has no descriptor to wait for. */
int node_posix_wait(struct dtss_node *n, struct node_patience *p, uint64_t until_ns, int transport);

/* recover.c */
void node_init(struct dtss_node *n, const struct dtss_node_config *cfg, const struct dtss_mem *mem); /* n is zeroed. */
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
/* Makes a loaded engine the leader's, with the node's epoch. The engine is destroyed on failure. On a shared
 * store it may return 1: the caller keeps the engine, and calls again in the next round. */
int node_promote(struct dtss_node *n, struct dtss_time now, struct dtss_sched *sched);

/* --- lease_change.c: a new leader honors the longer leases of its predecessor --- */
int node_lease_change(struct dtss_node *n, struct dtss_time now);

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
void node_queue_drop(struct dtss_node *n, struct node_queue *queue); /* frees its requests without a response */
void node_drop_requests(struct dtss_node *n);                        /* the same for the queues of the kernel */

/* await.c: for calls that wait */
/* A call that waits: begins; one more round. 0: it has waited long enough. */
struct node_patience node_patience(const struct dtss_node *n, struct dtss_time now);
int node_patient(struct dtss_node *n, struct node_patience *p);
struct node_request *node_await_new(struct dtss_node *n, uint32_t type); /* NULL: no memory */
/* Steps until it is answered: 1, and it is the caller's to free. 0: given up, it goes by itself. */
int node_await(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Makes a request and waits for its result. After a success the caller frees *ret_request, unless it has passed NULL. */
int node_call(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request,
	      struct node_request **ret_request);
/* Waits while the node loads an asynchronous store, so that it can lead or is a standby. Returns the time afterwards. */
struct dtss_time node_await_role(struct dtss_node *n, struct dtss_time now);
/* Waits for a completion without stepping. Returns 0 when p's deadline, or its number of rounds, is used up. */
int node_store_wait(struct dtss_node *n, struct node_patience *p);

/* request.c */
/* As dtss_node_request(), of one that is known to this version. sender is NULL for this process. */
int node_request(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request,
		 const struct node_sender *sender);
void node_request_from(struct node_request *r, const struct node_sender *sender); /* It does not copy the origin. */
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
void node_answer(struct dtss_node *n, struct node_request *r, int result, uint64_t seq);
void node_answer_words(struct node_request *r, const struct dtss_problem *problem); /* copies them */
void node_answer_problem(struct dtss_node *n, struct node_request *r, int result, const struct dtss_problem *problem);
void node_answer_error(struct dtss_node *n, struct node_request *r, int result, const char *field,
		       const char *expected);
/* Like node_answer_error(), for an error that has a specific reason. */
void node_answer_because(struct dtss_node *n, struct node_request *r, int result, uint32_t reason, const char *field,
			 const char *expected);
/* Fails r with the problem and the reason of another request, which it copies. */
void node_answer_like(struct dtss_node *n, struct node_request *r, int result, const struct node_request *failed);
void node_answer_invalid(struct dtss_node *n, struct node_request *r, const char *field, const char *expected);
/* With the engine's words about it. */
void node_answer_engine(struct dtss_node *n, struct node_request *r, int result, uint64_t seq);
/* Resumes the request when everything that the engine has done so far is stored, which it is not yet. */
void node_hold(struct dtss_node *n, struct node_request *r, node_resume *resume);
/* The same if the store lags behind the engine. Otherwise it returns 0, and the caller can read the store at once. */
int node_hold_unless_stored(struct dtss_node *n, struct node_request *r, node_resume *resume);
int node_answers_release(struct dtss_node *n, struct dtss_time now);
void node_answer_ready(struct dtss_node *n, struct node_request *r); /* Delivers a response whose changes are stored. */
void node_answers_fail(struct dtss_node *n, int error);              /* those that rest on what is not stored */

/* response.c */
int node_answer_links(struct dtss_node *n, const struct node_request *r, size_t i, struct dtss_task_links *ret_links);
const struct dtss_event_info *node_answer_infos(const struct node_request *r); /* of its events; NULL: none */
struct dtss_answer_cells node_answer_cells(const struct node_request *r);
/* Calls change with ctx for each specification of a successful response. task is NULL for that of a schedule. */
void node_answer_each_spec(struct node_request *r,
			   void (*change)(const void *ctx, struct dtss_task_spec *spec,
					  const struct dtss_task_view *task),
			   const void *ctx);

#endif
