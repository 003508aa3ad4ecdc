/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_PROXY_INTERNAL_H
#define DTSSD_LEASE_PROXY_INTERNAL_H

/* The state of the proxies, and the functions that their files share. proxy.h describes the design. */
#include "dtssd/lease/proxy.h"

#define PROXY_BUCKETS 1024
#define SWEEP_NS (HTTP_WAIT_GRID_MS * NS_PER_MS)
/* The engine stores a worker's tags, so the next leader knows what it has asked for. */
#define EXTENDED_TAG "dtss:extended"

struct lease {
	struct lease *next;
	struct dtss_held held;
	uint64_t start_ns;  /* when to report the start; 0: that is done, or it has not started */
	uint64_t return_ns; /* when the client gives up this prefetched attempt; 0: it has started */
	uint64_t timeout_ms, timeout_ns;
	uint64_t listed_ns, listed_number; /* of the last heartbeat that listed it; 0: none did */
	uint64_t extended_ms;              /* the length of its extended lease; 0: it has none */
	uint64_t promised_ns;              /* The engine has confirmed that it waits until then. */
	int is_claimed;                    /* This leader has assigned it, or has heard from its client. */
	int is_renewed, is_ending;
	int has_no_steps;        /* The assignment has said so. */
	struct journal *journal; /* NULL until the client uses steps */
	struct lease_output output;
};

struct proxy {
	struct leases *all;
	struct proxy *next, *next_touched, *next_beat;
	int is_touched, is_beating, is_recalled, error;
	int has_asked; /* A request for jobs has come since the last heartbeat, so the previous response has arrived. */
	int is_closed; /* The client has closed the connection of a waiting call, and has made no call since. */
	uint32_t bucket;
	struct wishes wishes;
	struct text tags, handlers;
	struct demand *demands;
	struct lease *leases;
	struct report *reports;
	uint64_t incarnation;
	uint64_t unheard; /* The engine assigns nothing until a heartbeat has seen this fencing token; or 0. */
	uint32_t slots, unoffered, members_version; /* as of the last heartbeat */
	int knows_leave;                            /* likewise; a shutdown waits for every busy worker's heartbeat */
	uint64_t beat_ns, due_ns;
	struct dtss_worker_process process; /* Its host is NULL, or the next member. */
	char host[DTSS_NAME_LEN_MAX + 1];
	int is_described; /* The engine has this description. */
	char name[];
};

struct leases {
	struct dtss_transport transport; /* first */
	struct dtss_transport *agents;
	struct server *server;
	struct dtss_node_info node; /* Its epoch is 0 unless the node leads. */
	struct proxy *buckets[PROXY_BUCKETS], *touched, *beats;
	uint64_t bucket_due_ns[PROXY_BUCKETS]; /* No proxy in the bucket is due earlier, so a sweep can skip it. */
	struct poller *poller; /* reports the bucket of a worker whose client has closed its connection */
	size_t demand_count;
	uint64_t number, heartbeat_ns, due_ns;
	uint32_t members_version;
	struct dtss_message message; /* the heartbeat that the node is reading */
	const char *tags[DTSS_WORKER_TAGS_MAX];
	char prefetch_tag[DTSS_TAG_LEN_MAX + 1];
	struct dtss_held held[LEASES_MAX];
	struct dtss_report reports[DTSS_HEARTBEAT_REPORTS_MAX];
};

/* A worker's slots are stored, but its own count of used slots is not. Those that no call asks for are therefore claimed as used. */
struct load {
	uint32_t in_flight; /* assignments that wait for their commit */
	uint32_t wanted;    /* by open demands */
	uint32_t slots, unoffered;
	int is_online;
};

static inline uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* ---- proxy.c ---- */

/* Returns the link to the proxy with this name. The link holds NULL if there is no such proxy. */
struct proxy **proxy_link(struct leases *all, const char *name);
/* Finds or creates a proxy. known is the engine's record of a proxy with this name, or NULL. Returns NULL if there is no memory. */
struct proxy *proxy_get(struct leases *all, const char *name, const struct dtss_worker_view *known);
/* Passes the description of the process to the engine, if the engine has registered the worker and lacks it. */
void proxy_send_description(struct proxy *p, struct dtss_sched *sched);
/* Unlinks the proxy, and frees it with its leases. It must have no demands and no reports. */
void proxy_free(struct proxy *p);
/* Returns the proxy's lease with this fencing token, or NULL. */
struct lease *lease_find(const struct proxy *p, uint64_t fence);
/* Adds a lease, which the proxy owns, and starts it unless it is prefetched. Returns NULL if there is no memory. */
struct lease *lease_add(struct proxy *p, struct dtss_held held, uint64_t timeout_ms);
/* Frees a lease that is no longer in its proxy's list. */
void lease_free(struct lease *l);
/* Returns 1 if the client may still hold the attempt without having started it. */
int lease_is_held(const struct lease *l, uint64_t now_ns);
/* Returns a time shortly before a lease of this length ends, or DTSS_NEVER if no heartbeat has listed it. */
uint64_t lease_term_end_ns(const struct lease *l, uint64_t length_ms);
/* Returns a time shortly before the engine frees the attempt's slot, which no call may be waiting for. */
uint64_t lease_expires_ns(const struct server *s, const struct lease *l);
/* Returns the time at which the attempt times out, or DTSS_NEVER. */
uint64_t lease_timeout_ns(const struct server *s, const struct lease *l);
/* Like proxy_find(), but a fence of 0 selects the task's last attempt, and a NULL principal may act as any worker. Creates the
 * proxy and the lease if this leader does not have them yet. */
int holding_find(struct leases *all, const struct dtss_principal *principal, dtss_task_id id, uint64_t fence,
		 struct holding *ret);

/* ---- report.c ---- */

/* Withdraws each report that has its final result, and calls its done(). */
void reports_settle(struct proxy *p);

/* ---- demand.c ---- */

/* Returns the demand's room, which it first sets to 0 if the call has ended or its client has gone. */
uint32_t demand_check(struct demand *d);
/* Passes the engine's recall of prefetched attempts to the first demand. Without a demand, the recall stays pending. */
void demands_recall(struct proxy *p);
/* Withdraws each demand that is finished, and calls its done(). in_flight is that of the proxy's load. */
void demands_settle(struct proxy *p, struct dtss_sched *sched, uint32_t in_flight);
/* Gives the grant to the first demand with room. If there is none, or the worker lacks the handler, ends and frees the grant. */
void grant_place(struct proxy *p, struct grant *g);

/* ---- heartbeat.c ---- */

/* Returns 1 if the proxy has sent no heartbeat within the heartbeat interval. */
int proxy_is_silent(const struct proxy *p);
/* Returns the proxy's current load. It also frees the leases that have ended. */
struct load proxy_load(struct proxy *p, struct dtss_sched *sched);
/* Sets the proxy's next deadline, and returns 1 if it has anything to tell the engine. */
int proxy_has_news(struct proxy *p, struct load load);
/* Writes the proxy's heartbeat to p->all->message, which is valid until the next call, and notes it as sent. */
void heartbeat_make(struct proxy *p, struct dtss_sched *sched);

/* ---- step.c ---- */

/* Ends every demand and report with DTSS_E_NOT_LEADER, and frees all proxies. */
void leases_reset(struct leases *all);

#endif
