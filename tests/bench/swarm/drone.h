/* SPDX-License-Identifier: MIT */
#ifndef BENCH_DRONE_H
#define BENCH_DRONE_H

#include "bench/swarm/swarm.h"
#include "common/text.h"

/*
 * One lightweight agent, with the requests, pauses and timeouts of dtss-agent. It polls over HTTP until its link works:
 *
 *	POLLING ── a response ──► DIALLING ── 101 ──► TRYING ── a frame ──► LINKED
 *	 │   ▲▲──────────────────────┴─── the link fails ─┴────────────────────┘
 *	 ▼   │ /readyz is 200
 *	PROBING
 *
 * After a refused connection it probes the other scheduler. A killed scheduler is not restarted, so the agent does not repeat
 * a refused connection but assumes the same result. Unlike dtss-agent, it has one HTTP request at a time.
 */
enum drone_state { DRONE_PROBING, DRONE_POLLING, DRONE_DIALLING, DRONE_TRYING, DRONE_LINKED };

struct drone_socket {
	struct drone *drone;
	int fd; /* -1: closed */
	uint32_t events;
	uint64_t due_ns; /* the timeout of a response, or the time of the next probe; DTSS_NEVER */
	struct text in, out;
};

struct drone {
	struct swarm *swarm;
	struct dtss_agent *engine;
	unsigned index;
	int epoll;
	enum drone_state state;
	int scheduler; /* an index of swarm.ports */
	int served;    /* that scheduler has responded to a poll */
	int refused;   /* the other scheduler has refused a connection */
	int asking;    /* a request on the HTTP connection has no response yet */
	struct drone_socket http, link;
	uint64_t lost_ns;   /* when the agent began to probe */
	uint64_t probed_ns; /* when the last probe began */
	uint64_t dial_ns;   /* The link is not dialled before this time. */
	uint64_t backoff_ms;
	uint64_t released_pin;
	uint64_t pin, batches[SWARM_BATCH_SLOTS]; /* the fencing tokens of the running tasks; 0: none */
};

/* drone.c: the engine and the tasks. */
void drone_open(struct drone *d, struct swarm *swarm, unsigned index, int epoll);
/* Does everything that is due, and returns the time of the next call. */
uint64_t drone_step(struct drone *d);

/* drone_net.c: the connections. */
void drone_event(struct drone_socket *s, uint32_t events);
void drone_due(struct drone_socket *s);
void drone_send(struct drone *d, const struct dtss_message *heartbeat);

#endif
