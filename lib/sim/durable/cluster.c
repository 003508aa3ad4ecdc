/* SPDX-License-Identifier: MIT */
#include "sim/durable/durable.h"

#define CLUSTER_SHARE 3 /* One run in so many has durable jobs. */
#define CLUSTER_FAULT_TICKS 300
#define CLUSTER_TAIL_TICKS 4000 /* Every job must have finished this long after the faults. */
#define CLUSTER_LEASE_MS UINT64_C(2000)
#define CLUSTER_FREEZE_TICKS_MAX 80 /* two leases */
#define CLUSTER_STORE_FAULT_TICKS_MAX 6

/* If the simulator itself runs out of memory, *ret_node is NULL, and the simulation ends before the next tick. */
static void cluster_open(struct durable *d, struct dtss_node **ret_node, const struct dtss_node_config *cfg)
{
	int error;

	*ret_node = NULL;
	error = dtss_node_open(ret_node, cfg, d->now);
	DTSS_ASSERT(error == 0 || d->sim->arena.failed);
}

static void cluster_start_scheduler(struct durable *d)
{
	static const struct dtss_retention_rule rule = { .queue = DURABLE_CHILD_QUEUE, .age_ms = 1 };
	static const struct dtss_retention retention = { .size = sizeof retention, .rules = &rule, .rule_count = 1 };
	static const struct dtss_config sched = { .size = sizeof sched,
						  .heartbeat_ms = 250,
						  .lease_ms = CLUSTER_LEASE_MS,
						  .suspicious_ms = CLUSTER_LEASE_MS / 3,
						  .offline_ms = CLUSTER_LEASE_MS / 3 * 2 };
	struct dtss_node_config cfg = {
		.size = sizeof cfg, .mem = &d->sim->arena.mem, .store = &d->store.base, .sched = &sched
	};

	d->store.crashed = 1; /* A scheduler that crashes stores nothing more. */
	dtss_node_close(d->scheduler);
	d->store.crashed = 0;
	d->store_fault_ticks = 0;
	d->outsider.token = 0;
	for (struct durable_worker *w = d->workers; w < d->workers + DURABLE_WORKERS; w++)
		w->wire.guest = NULL;
	cfg.trace = mirror_open(d->sim, &d->mirror);
	cluster_open(d, &d->scheduler, &cfg);
	if (d->scheduler && d->has_retention)
		DTSS_ASSERT(dtss_node_retention(d->scheduler, &retention) == 0);
}

static void cluster_start_worker(struct durable *d, struct durable_worker *w)
{
	const struct dtss_node_config cfg = {
		.size = sizeof cfg, .mem = &d->sim->arena.mem, .wire = &w->wire.base, .slots = DURABLE_SLOTS
	};

	*w = (struct durable_worker){ 0 };
	direct_wire_init(&w->wire, &d->scheduler, &d->now);
	if (d->scheduler)
		cluster_open(d, &w->node, &cfg);
}

/* The scheduler may or may not learn that the process has ended. */
static void cluster_kill_worker(struct durable *d, struct durable_worker *w)
{
	direct_wire_cut(&w->wire, sim_choose(d->sim, 2) ? DTSS_GUEST_AWAY : DTSS_GUEST_GONE);
	dtss_node_close(w->node);
	cluster_start_worker(d, w);
}

static void cluster_inject_fault(struct durable *d)
{
	struct durable_worker *w = &d->workers[sim_choose(d->sim, DURABLE_WORKERS)];

	switch (sim_choose(d->sim, 6)) {
	case 0:
		direct_wire_cut(&w->wire, DTSS_GUEST_AWAY);
		break;
	case 1:
		w->frozen_ticks = 1 + (uint32_t)sim_choose(d->sim, CLUSTER_FREEZE_TICKS_MAX);
		break;
	case 2:
		cluster_kill_worker(d, w);
		break;
	case 3:
		cluster_start_scheduler(d);
		break;
	case 4:
		d->store.stalled = 1;
		d->store_fault_ticks = 1 + (uint32_t)sim_choose(d->sim, CLUSTER_STORE_FAULT_TICKS_MAX);
		break;
	default:
		d->store.crashed = 1;
		d->store_fault_ticks = 1 + (uint32_t)sim_choose(d->sim, CLUSTER_STORE_FAULT_TICKS_MAX);
		break;
	}
}

/* Lost writes always end with a crash of the scheduler, and a stall half of the time. */
static void cluster_end_store_fault(struct durable *d)
{
	if (d->store_fault_ticks == 0 || --d->store_fault_ticks > 0)
		return;
	d->store.stalled = 0;
	if (d->store.crashed || sim_choose(d->sim, 2))
		cluster_start_scheduler(d);
}

static void cluster_tick(struct durable *d)
{
	d->now.mono_ns += DURABLE_TICK_NS;
	d->now.wall_ns += (int64_t)DURABLE_TICK_NS;
	for (struct durable_worker *w = d->workers; w < d->workers + DURABLE_WORKERS; w++) {
		if (w->frozen_ticks > 0)
			w->frozen_ticks--;
		else
			durable_work(d, w);
	}
	(void)dtss_node_step(d->scheduler, d->now);
}

struct dtss_answer durable_ask(struct durable *d, struct dtss_request request)
{
	struct dtss_answer answer = { .size = sizeof answer };

	cluster_tick(d); /* The caller may be polling. */
	request.size = sizeof request;
	request.token = ++d->tokens;
	DTSS_ASSERT(dtss_node_request(d->scheduler, d->now, &request) == 0);
	for (uint32_t tick = 0; dtss_node_answer(d->scheduler, &answer) != 1 || answer.token != request.token; tick++) {
		DTSS_ASSERT(tick < CLUSTER_TAIL_TICKS);
		cluster_tick(d);
	}
	return answer;
}

static void cluster_run(struct durable *d)
{
	struct sim *s = d->sim;
	const uint64_t ticks_per_fault = 6 + sim_choose(s, 60);

	if (s->arena.failed)
		return;
	for (uint32_t tick = 0; !durable_is_finished(d) || d->store_fault_ticks > 0; tick++) {
		if (tick == CLUSTER_FAULT_TICKS + CLUSTER_TAIL_TICKS)
			sim_violate(s, "S76", "a durable job never finishes", 0, 0);
		d->has_faults = tick < CLUSTER_FAULT_TICKS;
		if (d->has_faults && sim_choose(s, ticks_per_fault) == ticks_per_fault - 1)
			cluster_inject_fault(d);
		else
			cluster_end_store_fault(d);
		if (s->violation.id || !arena_ready(&s->arena))
			return;
		durable_operate(d);
		cluster_tick(d);
		durable_check_tick(d);
	}
	d->has_faults = 0;
	durable_check_end(d);
}

void durable_workflows(struct sim *s)
{
	struct durable d = { .sim = s, .now = { SIM_S, INT64_C(1700000000) * 1000000000 } };

	if (sim_choose(s, CLUSTER_SHARE) < CLUSTER_SHARE - 1 || !arena_ready(&s->arena))
		return;
	d.has_retention = (int)sim_choose(s, 2);
	for (struct durable_job *job = d.jobs; job < d.jobs + DURABLE_JOBS; job++)
		durable_draw_program(&d, job);
	lasting_open(&d.store, &s->arena.mem);
	cluster_start_scheduler(&d);
	for (struct durable_worker *w = d.workers; w < d.workers + DURABLE_WORKERS; w++)
		cluster_start_worker(&d, w);
	cluster_run(&d);
	for (struct durable_worker *w = d.workers; w < d.workers + DURABLE_WORKERS; w++)
		dtss_node_close(w->node);
	dtss_node_close(d.scheduler);
	d.store.inner->ops->close(d.store.inner);
}
