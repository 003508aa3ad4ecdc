/* SPDX-License-Identifier: MIT */
#ifndef BENCH_SWARM_H
#define BENCH_SWARM_H

#include <stdatomic.h>
#include "bench/bench.h"

/*
 * Thousands of lightweight agents in a few child processes. Each agent has the worker engine of dtss-agent, its own loopback
 * address and its own connections. It starts no processes. A task's name decides when the task ends:
 *
 *	"pin"     when release_pins is set; it needs the resource "pin", of which an agent has one
 *	"batch"   at once, unless hold_batches is set; it needs the resource "batch"
 *	"ping"    at once; its payload is the bench_ns() of its submission
 */
#define SWARM_BATCH_SLOTS 2
#define SWARM_SLOTS (SWARM_BATCH_SLOTS + 2)
#define SWARM_PINGS_MAX 20000
#define SWARM_PROCESSES_MAX 64

/* The benchmark and the children share this memory. */
struct swarm {
	unsigned ports[2]; /* of the two schedulers; the agents start with the first */
	atomic_int hold_batches, release_pins;
	atomic_ullong served[2];            /* agents whose heartbeat that scheduler has answered */
	atomic_ullong linked[2];            /* agents whose link to that scheduler has brought a message */
	atomic_ullong pins, batches, pings; /* started */
	atomic_ullong finished;             /* tasks whose completion was acknowledged */
	atomic_ullong pins_finished;        /* of those */
	atomic_ullong lost;                 /* attempts that were stopped, and tasks that started a second attempt */
	double ping_ms[SWARM_PINGS_MAX];
	pid_t children[SWARM_PROCESSES_MAX];
	size_t child_count;
};

struct swarm *swarm_start(size_t agents, unsigned port, unsigned other_port);
/* Ends the program if a child has ended. */
void swarm_check(const struct swarm *s);
void swarm_stop(struct swarm *s);

#endif
