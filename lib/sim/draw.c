/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/sim.h"

/* What is drawn anew for each seed: topology, limits, clocks, and which faults there are. */
#define DRAW_NOMEM_SHARE 8  /* One run in so many has allocation failures. Half of those replay their traces. */
#define DRAW_TRACE_SHARE 12 /* One in so many of the other runs replays its traces. */

uint32_t draw_up_to(struct sim *s, uint32_t cap, uint32_t n)
{
	uint32_t drawn = 1 + (uint32_t)sim_choose(s, n);

	return cap && drawn > cap ? cap : drawn;
}

/* The highest rate of each class. */
static const uint32_t draw_most[DTSS_SIM_FAULTS] = {
	[DTSS_SIM_FAULT_DROP] = 300,
	[DTSS_SIM_FAULT_DUPLICATE] = 200,
	[DTSS_SIM_FAULT_REPLAY] = 30,
	[DTSS_SIM_FAULT_SLOW] = 100,
	[DTSS_SIM_FAULT_QUEUE] = 1000,
	[DTSS_SIM_FAULT_SEND_FULL] = 50,
	[DTSS_SIM_FAULT_COMMIT_UNKNOWN] = 100,
	[DTSS_SIM_FAULT_COMMIT_LOST] = 100,
	[DTSS_SIM_FAULT_COMMIT_NOSPC] = 100,
	[DTSS_SIM_FAULT_COMMIT_IO] = 20,
	[DTSS_SIM_FAULT_COMMIT_SYNC] = 20,
	[DTSS_SIM_FAULT_COMMIT_SLOW] = 50,
	[DTSS_SIM_FAULT_COMMIT_LATE] = 50,
	[DTSS_SIM_FAULT_COMMIT_HANG] = 10,
	[DTSS_SIM_FAULT_COMMIT_CRASH] = 40,
	[DTSS_SIM_FAULT_COMMIT_PAUSE] = 20,
	[DTSS_SIM_FAULT_COMMIT_POWER] = 10,
	[DTSS_SIM_FAULT_STEP_CRASH] = 4,
	[DTSS_SIM_FAULT_WORKER_CRASH] = 30,
	[DTSS_SIM_FAULT_WORKER_PAUSE] = 10,
	[DTSS_SIM_FAULT_START_FAILS] = 100,
	[DTSS_SIM_FAULT_START_SLOW] = 300,
	[DTSS_SIM_FAULT_FAILS] = 300,
	[DTSS_SIM_FAULT_SIGNAL] = 100,
	[DTSS_SIM_FAULT_OOM] = 100,
	[DTSS_SIM_FAULT_IGNORES_TERM] = 500,
	[DTSS_SIM_FAULT_HANGS] = 50,
	[DTSS_SIM_FAULT_CUT] = 500,
	[DTSS_SIM_FAULT_ISOLATE] = 300,
	[DTSS_SIM_FAULT_PARTITION] = 300,
	[DTSS_SIM_FAULT_FLAP] = 300,
	[DTSS_SIM_FAULT_STORE_CUT] = 300,
	[DTSS_SIM_FAULT_STORE_FULL] = 100,
	[DTSS_SIM_FAULT_POWER] = 50,
	[DTSS_SIM_FAULT_CRASH] = 200,
	[DTSS_SIM_FAULT_PAUSE] = 200,
	[DTSS_SIM_FAULT_CLOSE] = 600,
	[DTSS_SIM_FAULT_DRAIN] = 200,
	[DTSS_SIM_FAULT_WORKER_DOWN] = 200,
	[DTSS_SIM_FAULT_WALL] = 500,
	[DTSS_SIM_FAULT_STALL] = 200,
	[DTSS_SIM_FAULT_STORE_SLOW] = 10,
	[DTSS_SIM_FAULT_STORE_RESET] = 40,
	[DTSS_SIM_FAULT_LOAD_SLOW] = 1,
	[DTSS_SIM_FAULT_COMPACTED] = 50,
	[DTSS_SIM_FAULT_OUTAGE] = 200,
	[DTSS_SIM_FAULT_FAILOVER] = 1000,
	[DTSS_SIM_FAULT_REPLACE] = 500,
	[DTSS_SIM_FAULT_PROMOTE] = 300,
	[DTSS_SIM_FAULT_NOMEM] = 500,
};

/* Each class of faults is absent in half of the seeds. */
void draw_rates(struct sim *s, uint32_t first, uint32_t end)
{
	for (uint32_t i = first; i < end; i++)
		s->faults.rate[i] = sim_choose(s, 2) ? 1 + (uint32_t)sim_choose(s, draw_most[i]) : 0;
}

/* A few seeds have none of the ordinary faults. */
static void draw_faults(struct sim *s)
{
	int calm = sim_choose(s, 20) == 19;

	draw_rates(s, 0, SIM_FAULTS_SHARED);
	if (calm)
		memset(s->faults.rate, 0, sizeof s->faults.rate);
	s->faults.every_ns = (200 + sim_choose(s, 5000)) * SIM_MS;
}

static void draw_enabled_faults(struct sim *s)
{
	struct sim_faults *f = &s->faults;

	for (uint32_t i = 0; i < DTSS_SIM_FAULTS; i++) {
		if (s->cfg.faults_off >> i & 1)
			f->rate[i] = 0;
		if (f->rate[i] && i < SIM_FAULTS_SHARED_END &&
		    i >= (i < SIM_FAULTS_SHARED ? SIM_FAULTS_TIMED : SIM_FAULTS_SHARED_TIMED))
			f->timed[f->timed_count++] = i;
	}
}

/* Now and then a limit is small. 0 is its default. */
static uint64_t draw_limit(struct sim *s, uint64_t least, uint64_t most)
{
	return sim_choose(s, 3) ? 0 : least + sim_choose(s, most - least + 1);
}

/* A quarter of the runs use fair share. This is not drawn, so that the other runs keep their choices. */
int draw_is_fair(const struct sim *s)
{
	return !s->cfg.sched && s->sched_cfg.seed % 4 == 3;
}

/* In one run of seven, few workers get bursts of short tasks, and prefetch them. This is not drawn either. */
int draw_is_brief(const struct sim *s)
{
	return !s->cfg.sched && !s->sweep.on && s->sched_cfg.seed % 7 == 5;
}

/* One run in 29, unless the store is shared. This is not drawn either. */
int draw_is_bounded(const struct sim *s)
{
	return !s->cfg.sched && !s->sweep.on && !s->shared.on && s->sched_cfg.seed % 29 == 17;
}

/* In one run of 11, a service that half of the jobs call is down, and there are few workers. This is not drawn either. */
int draw_has_outage(const struct sim *s)
{
	return !s->cfg.sched && !s->sweep.on && s->sched_cfg.seed % 11 == 4;
}

/* One run in 23, unless wall clocks are set, because after_run needs them to agree. This is not drawn either. */
int draw_is_chained(const struct sim *s)
{
	return !s->cfg.sched && !s->sweep.on && s->sched_cfg.seed % 23 == 7 && !s->faults.rate[DTSS_SIM_FAULT_WALL];
}

/* A chain needs two runs to succeed in turn before the operator, who stops when the faults end, can make it stale. */
static void draw_ease_faults(struct sim *s)
{
	for (uint32_t i = 0; i < DTSS_SIM_FAULTS; i++)
		s->faults.rate[i] = (s->faults.rate[i] + 7) / 8;
	s->faults_end_ns = s->begin_ns + 89 * SIM_S;
}

static void draw_config(struct sim *s)
{
	static const uint64_t leases_ms[] = { 30000, 10000, 5000, 2000 };
	struct dtss_config *c = &s->sched_cfg;

	memset(c, 0, sizeof *c);
	if (s->cfg.sched) { /* The struct of a program that was compiled for an earlier release is shorter. */
		memcpy(c, s->cfg.sched, s->cfg.sched->size < sizeof *c ? s->cfg.sched->size : sizeof *c);
	} else {
		c->placement = (uint32_t)sim_choose(s, DTSS_PLACE_PACK + 1);
		c->lease_ms = leases_ms[sim_choose(s, sizeof leases_ms / sizeof *leases_ms)];
		if (c->lease_ms < 30000) {
			c->suspicious_ms = c->lease_ms / 3;
			c->offline_ms = c->lease_ms / 3 * 2;
		}
		c->keys_max = (uint32_t)draw_limit(s, 4, 64);
		c->tasks_max = (uint32_t)draw_limit(s, 10, 100);
		c->queue_tasks_max = (uint32_t)draw_limit(s, 5, 100);
		c->key_ttl_ms = draw_limit(s, 300000, 3600000);
		c->start_confirm_ms = draw_limit(s, 1000, 30000);
		c->worker_forget_ms = draw_limit(s, 30000, 600000);
	}
	c->size = sizeof *c;
	c->seed = sim_choose(s, 1000000);
	if (draw_is_fair(s)) {
		c->ageing_ms = c->seed / 4 % 3 * 1500;
		c->reserve_ms = c->seed / 12 % 3 * 500;
	}
	/* A quarter of the runs have a cell number. This is not drawn, so that the other runs keep their choices. */
	if (!s->cfg.sched && c->seed / 1000 % 4 == 3)
		c->cell = c->seed % 2 ? DTSS_CELLS_MAX - 1 : 1 + c->seed / 2 % (DTSS_CELLS_MAX - 1);
	if (!s->cfg.sched && c->seed % 19 == 5)
		c->local_id_max = 1 + c->seed / 19 % 16;
	if (!s->cfg.sched && !s->sweep.on && c->seed % 29 == 11)
		s->tasks_bytes_max = 6000 + c->seed % 18000; /* about 10 to 40 tasks */
	if (!c->lease_ms)
		c->lease_ms = DTSS_LEASE_MS_DEFAULT;
}

/*
 * Some runs have allocation failures, and some replay their traces. A separate generator decides both, so that the other
 * runs keep their choices. Its seed is one of those choices, so a recorded list reproduces the decision.
 */
static void draw_nomem_and_trace(struct sim *s)
{
	uint32_t *rate = &s->faults.rate[DTSS_SIM_FAULT_NOMEM];
	struct sim_choice side;
	int is_starved;

	choice_seed(&side, s->sched_cfg.seed);
	is_starved = choice_next(&side, DRAW_NOMEM_SHARE) == 0 && s->sched_cfg.seed != 0 &&
		     !(s->cfg.faults_off >> DTSS_SIM_FAULT_NOMEM & 1);
	if (is_starved)
		*rate = 1 + (uint32_t)choice_next(&side, draw_most[DTSS_SIM_FAULT_NOMEM]);
	/* The recorder allocates, so it would move the allocation failure of a submit with a receipt (link.c). */
	if (choice_next(&side, is_starved ? 2 : DRAW_TRACE_SHARE) == 0 && (is_starved || !client_receipts(s)))
		s->segment_bytes = UINT64_C(4096) << choice_next(&side, 8);
}

/* A third of the runs with three schedulers share a store. This is not drawn, so that the other runs keep their choices. */
static int draw_is_shared(const struct sim *s)
{
	if (s->cfg.flags & DTSS_SIM_SHARED)
		return 1;
	return s->scheduler_count == SIM_SCHEDULERS_MAX && !s->cfg.store_open && s->sched_cfg.seed % 3 == 1;
}

void draw_all(struct sim *s)
{
	const struct dtss_sim_config *cfg = &s->cfg;
	uint32_t i;

	draw_faults(s);
	draw_config(s);
	s->wild = sim_choose(s, 8) == 7 && !s->sweep.on;
	s->permanent = sim_choose(s, 10) >= 7 && !s->sweep.on;
	s->faults_end_ns = s->begin_ns + (30 + sim_choose(s, 60)) * SIM_S;
	s->scheduler_count = draw_up_to(s, cfg->schedulers_max, SIM_SCHEDULERS_MAX);
	if (s->scheduler_count == 1 && !cfg->sched)
		s->sched_cfg.orphan_ms = SIM_ORPHAN_MS; /* nobody else can lead */
	if (cfg->flags & DTSS_SIM_SHARED)
		s->scheduler_count = cfg->schedulers_max ? cfg->schedulers_max : SIM_SCHEDULERS_MAX;
	draw_nomem_and_trace(s);
	if (draw_is_shared(s))
		shared_draw(s);
	draw_enabled_faults(s);
	if (draw_is_chained(s))
		draw_ease_faults(s);
	s->worker_count =
		draw_up_to(s, cfg->workers_max, 1 + (uint32_t)sim_choose(s, DTSS_SIM_WORKERS_MAX)); /* often few */
	if (draw_is_brief(s))
		s->worker_count = 1 + (s->worker_count - 1) % 3;
	if (draw_has_outage(s))
		s->worker_count = 1 + (s->worker_count - 1) % 2;
	if (s->sweep.on)
		s->worker_count = SIM_WORKERS_MAX;
	s->client_count = draw_up_to(s, cfg->clients_max, SIM_CLIENTS_MAX);
	for (i = 0; i < SIM_PLACES; i++)
		s->wake_ns[i] = DTSS_NEVER;
	for (i = 0; i < s->scheduler_count; i++)
		clock_draw(s, SIM_PLACE_SCHEDULERS + i);
	for (i = 0; i < s->worker_count; i++)
		clock_draw(s, SIM_PLACE_WORKERS + i);
	clock_draw(s, SIM_PLACE_STORE);
}

int draw_extends_leases(const struct sim *s)
{
	return !s->cfg.sched && !s->shared.gentle && s->sched_cfg.seed % 13 < 5;
}

uint64_t draw_long_job_ms(const struct sim *s)
{
	return s->sched_cfg.seed % 13 < 4 ? SIM_LONG_JOB_MS : 0;
}
