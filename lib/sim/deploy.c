/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/direct_wire.h"
#include "sim/disk/lasting.h"
#include "sim/sim.h"

/*
 * S17 for a schedule that workers declare. Linked workers with different code start, exit, are killed and stand still, while an
 * operator edits the schedule and the scheduler restarts. After each of these, the definition must be the one that a model has.
 */
#define DEPLOY_WORKERS 4
#define DEPLOY_STEPS 24
#define DEPLOY_VERSIONS 3 /* of the workers' code. The operator's definition has the next number. */
#define DEPLOY_TICK_MS 250
#define DEPLOY_TICKS 16 /* Enough time for a worker to reconnect, or to become suspicious. */

static const char *const deploy_when[DEPLOY_VERSIONS + 1] = { "0 0 1 1 *", "1 0 1 1 *", "2 0 1 1 *", "3 0 1 1 *" };

struct deploy_worker {
	struct direct_wire wire;
	struct dtss_node *node; /* NULL: it does not run. */
	uint32_t version;
	uint64_t started_ns;
	int is_frozen;
};

struct deploy {
	struct dtss_store *store;
	struct dtss_node *node;
	struct dtss_time now;
	struct deploy_worker workers[DEPLOY_WORKERS];
	uint32_t expected; /* the version that the schedule must have */
	int is_orphaned;   /* Its last worker has gone, and no other definition has been chosen yet. */
};

/* ---- the workload ---- */

static void deploy_pass(struct deploy *d, int ticks)
{
	for (int i = 0; i < ticks; i++) {
		d->now.mono_ns += DEPLOY_TICK_MS * SIM_MS;
		d->now.wall_ns += (int64_t)(DEPLOY_TICK_MS * SIM_MS);
		for (struct deploy_worker *w = d->workers; w < d->workers + DEPLOY_WORKERS; w++)
			if (w->node && !w->is_frozen)
				(void)dtss_node_step(w->node, d->now);
		(void)dtss_node_step(d->node, d->now);
	}
}

/* Puts or gets the schedule through that node. Returns 1 if the response has this version. */
static int deploy_ask(struct deploy *d, struct dtss_node *node, uint32_t what, uint32_t version)
{
	const struct dtss_task_spec task = { .size = sizeof task, .name = "report" };
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "report", .when = deploy_when[version], .task = &task
	};
	const struct dtss_schedule_request ask = {
		.size = sizeof ask, .what = what, .name = def.name, .schedule = &def
	};
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &ask };
	struct dtss_answer answer = { .size = sizeof answer };

	DTSS_ASSERT(dtss_node_request(node, d->now, &request) == 0);
	for (int i = 0; dtss_node_answer(node, &answer) != 1; i++) {
		DTSS_ASSERT(i < DEPLOY_TICKS);
		deploy_pass(d, 1);
	}
	return answer.result == 0 && strcmp(answer.u.schedules.views->schedule->when, def.when) == 0;
}

static void deploy_put(struct deploy *d, struct dtss_node *node, uint32_t version)
{
	DTSS_ASSERT(deploy_ask(d, node, DTSS_SCHEDULE_PUT, version));
	d->expected = version;
	d->is_orphaned = 0;
}

static void deploy_start(struct sim *s, struct deploy *d, struct deploy_worker *w)
{
	const struct dtss_node_config cfg = {
		.size = sizeof cfg, .mem = &s->arena.mem, .wire = &w->wire.base, .slots = 1
	};
	struct dtss_work work;

	*w = (struct deploy_worker){ .started_ns = d->now.mono_ns };
	direct_wire_init(&w->wire, &d->node, &d->now);
	w->version = (uint32_t)sim_choose(s, DEPLOY_VERSIONS);
	DTSS_ASSERT(dtss_node_open(&w->node, &cfg, d->now) == 0);
	deploy_pass(d, 2);
	if (sim_choose(s, 2)) /* Some programs work first, and then declare their schedules. */
		(void)dtss_node_take(w->node, d->now, &work);
	deploy_put(d, w->node, w->version);
	(void)dtss_node_take(w->node, d->now, &work);
}

static void deploy_stop(struct deploy *d, struct deploy_worker *w, int is_killed)
{
	int was_last = w->version == d->expected;

	if (is_killed)
		direct_wire_cut(&w->wire, DTSS_GUEST_GONE);
	dtss_node_close(w->node);
	w->node = NULL;
	for (const struct deploy_worker *other = d->workers; other < d->workers + DEPLOY_WORKERS; other++)
		was_last &= !other->node || other->version != w->version;
	d->is_orphaned |= was_last;
}

/* Starts or restarts the scheduler. */
static void deploy_lead(struct sim *s, struct deploy *d)
{
	const struct dtss_config sched = {
		.size = sizeof sched, .heartbeat_ms = 500, .suspicious_ms = 2000, .offline_ms = 3600000
	};
	const struct dtss_node_config cfg = {
		.size = sizeof cfg, .mem = &s->arena.mem, .store = d->store, .sched = &sched
	};

	dtss_node_close(d->node);
	for (struct deploy_worker *w = d->workers; w < d->workers + DEPLOY_WORKERS; w++)
		w->wire.guest = NULL;
	DTSS_ASSERT(dtss_node_open(&d->node, &cfg, d->now) == 0);
}

static void deploy_act(struct sim *s, struct deploy *d)
{
	struct deploy_worker *w = &d->workers[sim_choose(s, DEPLOY_WORKERS)];
	const uint64_t action = sim_choose(s, 8);

	if (!w->node)
		deploy_start(s, d, w);
	else if (action == 0)
		deploy_lead(s, d);
	else if (action == 1)
		deploy_put(d, d->node, DEPLOY_VERSIONS);
	else if (action < 4 || w->is_frozen)
		w->is_frozen = !w->is_frozen;
	else
		deploy_stop(d, w, action % 2 == 1);
}

/* ---- the check ---- */

static void deploy_check(struct sim *s, struct deploy *d)
{
	const struct deploy_worker *newest = NULL;
	int has_frozen = 0;

	for (const struct deploy_worker *w = d->workers; w < d->workers + DEPLOY_WORKERS; w++) {
		has_frozen |= w->is_frozen;
		if (w->node && !w->is_frozen && (!newest || w->started_ns > newest->started_ns))
			newest = w;
	}
	if (d->is_orphaned && newest) {
		SOMETIMES(s, SIM_PROBE_DECLARED_RESTORED);
		d->expected = newest->version;
	}
	d->is_orphaned &= !newest && has_frozen;
	if (d->is_orphaned)
		SOMETIMES(s, SIM_PROBE_DECLARED_UNDECIDED);
	if (!deploy_ask(d, d->node, DTSS_SCHEDULE_GET, d->expected))
		sim_violate(s, "S17", "a declared schedule has the wrong definition", d->expected, 0);
}

void deploy_workers(struct sim *s)
{
	struct lasting_store store;
	struct deploy d = { .store = &store.base, .now = { SIM_S, INT64_C(1700000000) * 1000000000 } };

	if (sim_choose(s, 8) < 7 || !arena_ready(&s->arena))
		return;
	lasting_open(&store, &s->arena.mem);
	deploy_lead(s, &d);
	for (int step = 0; step < DEPLOY_STEPS && !s->violation.id && arena_ready(&s->arena); step++) {
		deploy_act(s, &d);
		deploy_pass(&d, DEPLOY_TICKS);
		deploy_check(s, &d);
	}
	for (struct deploy_worker *w = d.workers; w < d.workers + DEPLOY_WORKERS; w++)
		dtss_node_close(w->node);
	dtss_node_close(d.node);
	store.inner->ops->close(store.inner);
}
