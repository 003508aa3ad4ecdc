/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_PROXY_H
#define DTSSD_LEASE_PROXY_H

#include <dtss/classify.h>
#include "dtssd/http/server.h"

/*
 * A proxy is the worker that the engine sees for one worker name of the lease API. It sends ordinary heartbeats.
 *
 *	waiting call (demand) ──► free slots ─┐                  ┌─► assignment (grant) ──► a waiting call, or back
 *	extend ──► the attempt is listed ─────┼─► heartbeat ──► node
 *	complete, fail, release ──► report ───┘                  └─► acknowledgement ──► the call's response
 *
 * The engine alone expires leases. It leaves an unlisted, started attempt alone while the heartbeat has not seen its fencing
 * token, so a proxy lists an attempt only to extend it. Nothing here is stored: a new leader rebuilds it from the attempts.
 *
 * A client that states its slots can prefetch. The engine then decides what it holds, as for any other worker, and the proxy
 * reports the start of a prefetched attempt only when the client has.
 */
#define LEASES_MAX 1000       /* of one call, and of one worker */
#define LEASE_CALLS_MAX 10000 /* that wait at a time */

struct journal;
struct proxy;

/* An assignment that has not reached its client yet. */
struct grant {
	struct grant *next;
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt, is_prefetched;
	int has_no_steps, is_resumed;
	struct dtss_task_spec *spec;
	char token[];
};

/* What a client asks for in its requests for jobs. The latest request counts. */
struct wishes {
	uint32_t slots;    /* of the whole worker; 0: they follow from the room of its demands */
	uint32_t prefetch; /* the most attempts that it holds beyond those slots */
	uint32_t extended_leases;
};

/* A call that waits for work. Its owner sets the first six members, and takes the grants. */
struct demand {
	struct exchange *x;
	void (*done)(struct exchange *x, int error);
	uint64_t until_ns;
	uint32_t room;   /* for further grants */
	size_t blockers; /* It does not time out while the call's own reports may still free slots. */
	struct wishes wishes;
	struct grant *grants;
	int is_recalled; /* The client must return the leases that it has not started. */
	struct demand *next;
	struct proxy *proxy; /* NULL: it does not wait */
	int is_offered;      /* The engine knows of its room. */
	uint64_t closed_seq; /* It takes only the assignments up to this event; 0: it is open. */
};

/* The end of an attempt on its way to the engine. Its owner sets the first nine members. */
struct report {
	void (*done)(struct report *report, int result); /* 0: it is durable. DTSS_E_FENCED, or a temporary error. */
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt;
	int is_storing;       /* Its result is being written; call proxy_touch() after clearing this. */
	int awaits_log;       /* It is not sent before its log is written; likewise. */
	uint64_t duration_ms; /* as the client has measured it, or 0 */
	char unreplayed_step[DTSS_OUTCOME_ARGUMENT_LEN_MAX + 1]; /* for the warning of a success, or "" */
	uint32_t values_refusal;                                 /* likewise; see struct lease_output */
	struct dtss_typed_outcome outcome;
	char message[DTSS_DETAIL_LEN_MAX + 1], packed[DTSS_DETAIL_LEN_MAX + 1];
	struct report *next;
	struct proxy *proxy; /* NULL: it is not on its way */
	uint64_t number;     /* of the heartbeat that carried it; 0: none did */
	int is_late;         /* Its lease had expired. */
	int is_provisional, is_answered, result;
};

/* What a lease has written since this leader has known it. */
struct lease_output {
	uint64_t log_end;        /* the offset after the text that POST /leases/{lease}/log has stored */
	uint32_t values_refusal; /* the reason why emitted values were refused for good, or 0 */
};

struct holding {
	struct proxy *proxy;
	uint32_t attempt;
	uint32_t stop; /* DTSS_CAUSE_CANCEL, DTSS_CAUSE_TIMEOUT or 0 */
	int is_live;   /* 0: the lease has expired. */
	int is_last;   /* The task has no newer attempt. */
};

/* Puts the proxies in front of *transport, which then owns them, and sets s->leases. Returns 0 or DTSS_E_NOMEM. */
int leases_open(struct server *s, struct dtss_transport **transport);
/* Call this before and after each step of the node. It calls the done() functions. */
void leases_step(struct server *s);
uint64_t leases_next_ns(const struct server *s);
/* When this poller is ready, a waiting client may have gone. The second function then withdraws its free slots. */
const struct poller *leases_poller(const struct server *s);
void leases_notice_closed(struct server *s);
/* Returns the identity of the store, or NULL unless the node leads. The functions below require that it leads. */
const uint8_t *leases_identity(struct server *s);
uint64_t leases_period_ms(const struct server *s);

/* Lets the demand wait as that worker. tags and handlers are lists of NUL-terminated strings, which it may exchange for others.
 * Returns 0, or the code of the problem. */
int proxy_wait(struct demand *demand, const char *name, struct text *tags, struct text *handlers, struct problem *p);
/* Returns 1 if the attempt is live or lost, and belongs to a proxy that x's caller may act as. */
int proxy_find(const struct exchange *x, dtss_task_id task, uint64_t fence, struct holding *ret_holding);
/* Copies the description of the worker's process for the list of workers, unless it has no host. The host must be a valid name. */
void proxy_describe(struct proxy *proxy, const struct dtss_worker_process *process);
/* Notes that the client has made a call about one of its leases. */
void proxy_heard(struct proxy *proxy);
void proxy_extend(struct proxy *proxy, uint64_t fence);
/* Notes that the client has started this live attempt. That changes nothing unless it was prefetched. */
void proxy_start(struct proxy *proxy, uint64_t fence);
/*
 * Notes that the client uses the steps of this live attempt, and returns its journal, which the lease owns. DTSS_E_UNSUPPORTED: the
 * worker has stated an older release. DTSS_E_FENCED: the attempt's outcome is on its way. DTSS_E_NOMEM.
 */
int proxy_open_journal(struct proxy *proxy, uint64_t fence, struct journal **ret_journal);
/* Returns the output of this live attempt. The pointer is valid until the next step of the proxies. */
struct lease_output *proxy_output(const struct proxy *proxy, uint64_t fence);
/* Returns 1 if an append to the steps of this live attempt has not been acknowledged. */
int proxy_has_unsettled_steps(const struct proxy *proxy, uint64_t fence);
/* Returns how long from now the engine is sure to wait for that worker's attempt under a durable extended lease, or 0. */
uint64_t leases_extended_ms(const struct server *s, const char *worker, uint64_t fence);
/* Classifies the facts, which must be valid, and sends the report. */
void proxy_report(struct proxy *proxy, struct report *report, const struct dtss_attempt_facts *facts);
/* Sends the report that the client returns the attempt without having started it. */
void proxy_return(struct proxy *proxy, struct report *report);
/* Frees a grant. Unless facts is NULL, it first ends the attempt, which no client will run. */
void grant_end(struct server *s, struct grant *grant, const struct dtss_attempt_facts *facts);
extern const struct dtss_attempt_facts grant_undelivered;
/* Notes that the client has gone. The demand need not be waiting. */
void demand_abandon(struct demand *demand);
/* These three accept what does not wait, or NULL for the proxy. After the first two, done() is not called. */
void demand_withdraw(struct demand *demand);
void report_withdraw(struct report *report);
void proxy_touch(struct proxy *proxy);

#endif
