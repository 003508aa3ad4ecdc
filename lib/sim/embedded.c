/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/disk/lasting.h"
#include "sim/sim.h"

/*
 * S11 for a program that embeds both the scheduler and its worker. It runs several times on a store of its own, takes some
 * tasks, finishes most of them, and then closes its node or crashes. Only an attempt that it took and did not finish, or one
 * that it held at a crash, may count as lost; and the next run must not have to wait for a lease.
 */
#define EMBEDDED_TASKS 8
#define EMBEDDED_RUNS 6

struct embedded {
	struct lasting_store store;
	struct dtss_time now;
	dtss_task_id ids[EMBEDDED_TASKS];
	uint32_t lost_min[EMBEDDED_TASKS], lost_max[EMBEDDED_TASKS];
};

static void embedded_check(struct sim *s, const struct embedded *e, struct dtss_node *node)
{
	struct dtss_task_view view;

	for (size_t i = 0; i < EMBEDDED_TASKS; i++) {
		if (dtss_sched_task_get(dtss_node_sched(node), e->ids[i], &view) != 0)
			continue;
		if (view.lost_count > e->lost_max[i])
			sim_violate(s, "S11", "a clean close charged a task that the program had not taken",
				    e->ids[i].v, view.lost_count);
		if (view.lost_count < e->lost_min[i])
			sim_violate(s, "L2", "an attempt that an earlier program abandoned was not counted as lost",
				    e->ids[i].v, view.lost_count);
	}
}

static void embedded_work(struct sim *s, struct embedded *e, struct dtss_node *node, uint64_t takes)
{
	struct dtss_work work;

	for (uint64_t i = 0; i < takes && dtss_node_take(node, e->now, &work) == 1; i++) {
		const uint64_t at = work.task.v - e->ids[0].v;

		if (i == 0)
			embedded_check(s, e, node);
		if (sim_choose(s, 4) < 3) {
			DTSS_ASSERT(dtss_node_finish(node, e->now, work.fence, NULL) == 0);
		} else {
			e->lost_min[at]++;
			e->lost_max[at]++;
		}
	}
}

static void embedded_run(struct sim *s, struct embedded *e)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "embedded", .retry.lost_max = 100 };
	struct dtss_node_config cfg = { .size = sizeof cfg, .store = &e->store.base, .mem = &s->arena.mem };
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_node *node;

	cfg.slots = 1 + (uint32_t)sim_choose(s, SIM_SLOTS_MAX);
	e->store.crashed = 0;
	e->now.mono_ns += 10 * SIM_S;
	e->now.wall_ns += (int64_t)(10 * SIM_S);
	DTSS_ASSERT(dtss_node_open(&node, &cfg, e->now) == 0);
	for (size_t i = 0; i < EMBEDDED_TASKS; i++)
		if (e->ids[i].v == 0)
			DTSS_ASSERT(dtss_node_submit(node, e->now, &spec, &e->ids[i]) == 0);
	embedded_work(s, e, node, 1 + sim_choose(s, 2));
	e->store.crashed = sim_choose(s, 4) == 3;
	for (size_t i = 0; e->store.crashed && i < EMBEDDED_TASKS; i++)
		e->lost_max[i]++;
	dtss_sched_stats(dtss_node_sched(node), &stats);
	if (!e->store.crashed && stats.live[DTSS_TASK_LEASED] > 0)
		SOMETIMES(s, SIM_PROBE_CLOSED_WITH_UNTAKEN);
	dtss_node_close(node);
}

/* S11: a handler that reports an outage uses no retry, even after its timeout. Any other late outcome is a timeout. */
static void embedded_stall(struct sim *s, struct dtss_time now)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "stalled", .timeout_ms = 500 };
	const struct dtss_outcome outage = proc_pack((struct dtss_typed_outcome){
		.cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_TRANSIENT });
	const struct dtss_outcome release = { .cause = DTSS_CAUSE_RELEASED };
	const uint64_t seconds = 3 * sim_choose(s, 2), is_outage = sim_choose(s, 2);
	struct dtss_node_config cfg = { .size = sizeof cfg, .slots = 1, .mem = &s->arena.mem };
	struct dtss_task_view view;
	struct dtss_node *node;
	struct dtss_work work;
	dtss_task_id id;

	DTSS_ASSERT(dtss_node_open(&node, &cfg, now) == 0);
	DTSS_ASSERT(dtss_node_submit(node, now, &spec, &id) == 0);
	DTSS_ASSERT(dtss_node_take(node, now, &work) == 1);
	for (uint64_t i = 0; i < seconds; i++) {
		now.mono_ns += SIM_S;
		now.wall_ns += (int64_t)SIM_S;
		(void)dtss_node_step(node, now);
	}
	(void)dtss_node_finish(node, now, work.fence, is_outage ? &outage : &release);
	if ((dtss_sched_task_get(dtss_node_sched(node), id, &view) == 0 && view.state == DTSS_TASK_DELAYED) !=
	    (is_outage || seconds == 0))
		sim_violate(s, "S11", "an outage was charged as a timeout, or a timeout was excused", seconds,
			    is_outage);
	dtss_node_close(node);
}

void embedded_program(struct sim *s)
{
	struct embedded e = { .now.wall_ns = INT64_C(1700000000) * 1000000000 };

	if (sim_choose(s, 4) < 3 || !arena_ready(&s->arena))
		return;
	lasting_open(&e.store, &s->arena.mem);
	for (int run = 0; run < EMBEDDED_RUNS && arena_ready(&s->arena); run++)
		embedded_run(s, &e);
	e.store.inner->ops->close(e.store.inner);
	if (arena_ready(&s->arena))
		embedded_stall(s, e.now);
}
