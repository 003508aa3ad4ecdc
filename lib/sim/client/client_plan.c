/* SPDX-License-Identifier: MIT */
#include "node/kernel/cluster/gate.h"
#include "sim/sim.h"

/* What the clients of a run want: each feature is absent in about half of the seeds. */

int client_uses(const struct sim *s, enum client_use use)
{
	return (int)(s->clients[0].uses >> use & 1);
}

/* It is derived and not drawn, so that the choices of older runs keep their meaning. */
int client_uses_containers(const struct sim *s)
{
	return client_uses(s, USE_TAGS) && !client_uses(s, USE_GPUS) && client_uses(s, USE_LOGS);
}

/* This is not drawn either. The workers' own tags, which schedules need, would leave the checker too few bits for the zones. */
int client_uses_zones(const struct sim *s)
{
	if (s->sweep.on)
		return s->sweep.has_zones;
	return client_uses(s, USE_TAGS) && !client_schedules(s) && !s->cfg.sched && s->sched_cfg.seed % 5 == 2;
}

/* Large payloads and results are slow to copy and to hash, so only one run in 16 has them. */
int client_uses_large(const struct sim *s)
{
	return client_uses(s, USE_LOGS) && client_uses(s, USE_VIEWS) && client_uses(s, USE_CHAINS) &&
	       client_uses(s, USE_FAN);
}

/* 1 in n of the jobs, of runs that use it at all. */
static int plan_use(struct sim *s, enum client_use use, uint32_t n)
{
	return client_uses(s, use) && sim_choose(s, n) == n - 1;
}

static void plan_retry(struct sim *s, struct sim_job *job)
{
	job->attempts_max = s->sweep.on ? 2 : 1 + (uint32_t)sim_choose(s, 4);
	job->attempts_max += draw_has_outage(s) ? 3 : 0;
	job->lost_max = 1000; /* so that faults alone do not end it */
	if (plan_use(s, USE_LOST, 3))
		job->lost_max = 1 + (uint32_t)sim_choose(s, 3);
	if (plan_use(s, USE_BACKOFF, 2)) {
		job->backoff_min_ms = 1 + sim_choose(s, 4000);
		job->backoff_max_ms = job->backoff_min_ms + sim_choose(s, 20000);
		job->multiplier = 1000 + (uint32_t)sim_choose(s, 4000);
		job->jitter = sim_choose(s, 2) ? DTSS_JITTER_OFF : DTSS_JITTER_DEFAULT;
	}
	if (plan_use(s, USE_RULES, 2))
		job->rules = 1 + (uint32_t)sim_choose(s, 31);
	if ((job->rules & 3) == DTSS_RETRY_IGNORE)
		job->rules |= 4; /* what ignores its own timeout never ends */
}

static void plan_times(struct sim *s, struct sim_job *job)
{
	job->work = 1 + (uint32_t)sim_choose(s, sim_choose(s, 6) < (s->shared.gentle ? 4 : 5) ? 20 : 300);
	if (plan_use(s, USE_TIMEOUT, 3))
		job->timeout_ms = 500 + sim_choose(s, sim_choose(s, 2) ? 2000 : 20000); /* often it is outlived */
	if (plan_use(s, USE_DEADLINE, 3))
		job->deadline_ms = 100 + sim_choose(s, sim_choose(s, 2) ? 60000 : 3000);
	if (plan_use(s, USE_NOT_BEFORE, 3))
		job->not_before_ns =
			INT64_C(1700000000000000000) + (int64_t)(job->next_ns + sim_choose(s, 40000) * SIM_MS);
}

/* S74: a cluster with a member of the last release drops or refuses the fields of this release. */
static int plan_is_upgrading(const struct sim *s)
{
	return s->shared.on && shared_gate_crashed_release(s) == GATE_LAST_RELEASE;
}

static void plan_requirements(struct sim *s, struct sim_job *job)
{
	if (plan_use(s, USE_TAGS, 2))
		job->tags = (uint32_t)sim_choose(s, 4);
	if (plan_use(s, USE_GPUS, 3))
		job->gpus = 1 + (uint32_t)sim_choose(s, 2);
	/* not drawn, so that the choices of older runs keep their meaning */
	job->zones = client_uses_zones(s) ? job->number & SIM_ALL_ZONES : 0;
	job->news = client_uses(s, USE_TAGS) && client_uses(s, USE_GPUS) && job->number % 3 == 0;
	job->has_zeros = job->news && !plan_is_upgrading(s);
	job->command = s->sweep.on || (client_uses(s, USE_TAGS) && job->number % 3 == 1);
	if (client_uses_containers(s) && job->number % 4 == 2)
		job->container = DTSS_CONTAINERS_RUN | (job->number % 8 == 2 ? DTSS_CONTAINERS_VOLUMES : 0);
	job->large = client_uses_large(s) && job->number == 2;
	job->fair = draw_is_fair(s);
	job->flow = client_flows(s) && !job->large ? (uint32_t)s->sched_cfg.seed + 13 * job->number : 0;
	if (s->sched_cfg.reserve_ms != 0 && job->fair && client_uses(s, USE_GPUS)) /* Reservations need contention. */
		job->gpus = job->number % 4 == 1 ? 2 : 1;
	job->awaits = client_schedules(s) && job->number % 5 == 1;
	if (client_uses(s, USE_PRIORITY)) {
		job->priority = (int32_t)sim_choose(s, 5);
		job->priority -= (int32_t)sim_choose(s, 2);
	}
}

/* Parents have keys, so that their ids are known in the end, and were submitted by a call before. */
static void plan_parents(struct sim *s, struct sim_client *c, uint32_t at, uint32_t group_begin)
{
	struct sim_job *job = &c->jobs[at];
	uint32_t want = 0, i, parent;

	if (!group_begin)
		return;
	if (plan_use(s, USE_CHAINS, 3))
		want = 1;
	if (plan_use(s, USE_FAN, 6))
		want = 2 + (uint32_t)sim_choose(s, SIM_PARENTS_MAX - 1);
	for (i = 0; i < want; i++) {
		parent = sim_choose(s, 2) ?
				 (uint32_t)sim_choose(s, group_begin) :
				 group_begin - 1 - (uint32_t)sim_choose(s, group_begin < 4 ? group_begin : 4);
		if (c->jobs[parent].keyed)
			job->parents[job->parent_count++] = parent;
	}
	for (i = 1; i < job->parent_count; i++)
		if (job->parents[i] == job->parents[i - 1])
			job->parent_count = i;
}

int client_waits_otherwise(const struct sim *s)
{
	return client_uses(s, USE_TAGS) != client_uses(s, USE_GPUS);
}

/* Not drawn, so that the choices of older runs keep their meaning. */
static void plan_whens(const struct sim *s, struct sim_job *job)
{
	static const uint8_t whens[] = { DTSS_AFTER_OK,      DTSS_AFTER_NOTOK, DTSS_AFTER_STARTED, DTSS_AFTER_ANY,
					 DTSS_AFTER_STARTED, DTSS_AFTER_OK,    DTSS_AFTER_EXCEPT };
	uint32_t i;

	for (i = 0; i < job->parent_count && client_waits_otherwise(s); i++)
		job->when[i] = whens[(job->number + 3 * i) % sizeof whens];
	for (i = 0; i < job->parent_count && client_flows(s); i++)
		if (job->number % 3 == 0 && i < 3)
			job->when[i] = DTSS_AFTER_JOIN;
		else if ((job->number + i) % 4 == 0)
			job->when[i] = DTSS_AFTER_ELSE;
}

/* It waits for the next one of its group, which stands behind it. Alone it cannot be submitted again. */
static void plan_sibling(const struct sim *s, struct sim_job *job, uint32_t next)
{
	if (!client_waits_otherwise(s) || job->number % 2 || job->parent_count == SIM_PARENTS_MAX)
		return;
	job->sibling = next;
	job->plan &= ~(1u << ASK_AGAIN | 1u << ASK_CONFLICT | 1u << ASK_INVALID);
}

static void plan_asks(struct sim *s, struct sim_job *job)
{
	uint64_t later = job->next_ns + sim_choose(s, 30000) * SIM_MS / (draw_is_brief(s) ? 1000 : 1);

	job->held = plan_use(s, USE_HELD, 5) && job->keyed;
	if (job->held)
		job->plan |= 1u << ASK_RELEASE;
	if (plan_use(s, USE_HOLD, draw_is_brief(s) ? 2 : 5))
		job->plan |= 1u << ASK_HOLD | 1u << ASK_RELEASE;
	if (plan_use(s, USE_CANCEL, draw_is_brief(s) ? 2 : 5))
		job->plan |= 1u << ASK_CANCEL;
	if (!job->held && plan_use(s, USE_RETRY, 8))
		job->plan |= 1u << ASK_RETRY;
	if (plan_use(s, USE_EXPLAIN, 2))
		job->plan |= 1u << ASK_EXPLAIN;
	if (plan_use(s, USE_LOGS, 3))
		job->plan |= 1u << ASK_LOG_APPEND | 1u << ASK_LOG_READ;
	if (job->keyed && plan_use(s, USE_AGAIN, 4))
		job->plan |= 1u << ASK_AGAIN;
	if (job->keyed && plan_use(s, USE_CONFLICT, 6))
		job->plan |= 1u << ASK_CONFLICT;
	if (plan_use(s, USE_INVALID, 8))
		job->plan |= 1u << ASK_INVALID;
	job->cancel_ns = later;
	job->hold_ns = job->next_ns + sim_choose(s, 5000) * SIM_MS / (draw_is_brief(s) ? 1000 : 1);
}

/* Walls that are years apart make not_before mean nothing. */
static int plan_walls_agree(const struct sim *s)
{
	uint32_t i;

	for (i = 0; i < s->scheduler_count; i++)
		if (s->clocks[SIM_PLACE_SCHEDULERS + i].wall_offset_ns != 0)
			return 0;
	return s->faults.rate[DTSS_SIM_FAULT_WALL] == 0;
}

static void plan_uses(struct sim *s)
{
	uint32_t i;

	for (i = 0; i < CLIENT_USES; i++)
		s->clients[0].uses |= (uint32_t)sim_choose(s, 2) << i;
	if (s->sweep.on)
		s->clients[0].uses = 1u << USE_BURST;
	if (draw_is_brief(s) && s->sched_cfg.seed % 3 != 0) /* Tasks with these features hold up prefetching. */
		s->clients[0].uses &= ~(1u << USE_GPUS | 1u << USE_DEADLINE | 1u << USE_CHAINS);
	if (draw_is_brief(s))
		s->clients[0].uses |= 1u << USE_HOLD;
	if (draw_is_bounded(s)) /* It needs the history that schedules and client_retains() provide. */
		s->clients[0].uses |= 1u << USE_LATE | 1u << USE_VIEWS | 1u << USE_PLACES | 1u << USE_CANCEL |
				      1u << USE_EXPLAIN;
	if (draw_is_chained(s)) { /* It needs client_awaits_runs(). */
		s->clients[0].uses |= 1u << USE_VIEWS | 1u << USE_INVALID | 1u << USE_CANCEL | 1u << USE_GROUPS;
		s->clients[0].uses &= ~(1u << USE_CONFLICT);
	}
	s->clients[0].walls_agree = plan_walls_agree(s);
	if (!s->clients[0].walls_agree)
		s->clients[0].uses &= ~(1u << USE_NOT_BEFORE);
	else if (client_flows(s)) /* Few simulations can use after_run, so they all get the workflow that it needs. */
		s->clients[0].uses |= 1u << USE_LATE | 1u << USE_PLACES;
	s->judge.places = client_uses(s, USE_PLACES);
}

/* A retry has only the start time that results from the delay, so it depends on the wall clocks. */
static void plan_delay(const struct sim *s, struct sim_job *job)
{
	const int may_be_retried = job->plan & 1u << ASK_RETRY || job->parent_count || job->sibling || job->team ||
				   client_arrays(s);

	if (job->number % 5 == 3 && !job->not_before_ns && (plan_walls_agree(s) || !may_be_retried))
		job->delay_ms = 100 + job->next_ns / SIM_MS % 15000;
}

/* The job starts late or can expire, and is then submitted for now. Nothing is drawn, so the other seeds keep their choices. */
static void plan_hurried(const struct sim *s, struct sim_job *job)
{
	const int waits_otherwise = job->held || job->parent_count || job->awaits || job->team || job->delay_ms;

	job->hurried = job->unique && !waits_otherwise && !s->sweep.on && s->sched_cfg.seed % 17 / 2 == 6;
	if (!job->hurried)
		return;
	job->plan = (job->plan | 1u << ASK_CONFLICT | 1u << ASK_AGAIN) & ~(1u << ASK_RETRY);
	if (job->number % 8 == 1 && plan_walls_agree(s))
		job->not_before_ns = INT64_C(1700000000000000000) + (int64_t)(job->next_ns + 40 * SIM_S);
	else
		job->deadline_ms = 40000;
}

/* A unique key matches every specification, so it has no conflicts. */
static void plan_unique(const struct sim *s, struct sim_job *job)
{
	job->unique = job->keyed && job->group == 1 && job->number % 4 == 1 && !(job->limited && job->debounced);
	if (job->unique)
		job->plan &= ~(1u << ASK_CONFLICT);
	/* Nothing is drawn, so the other seeds keep their choices. */
	job->redeployed = job->unique && !job->held && !s->sweep.on && s->sched_cfg.seed % 17 == 3;
	if (!job->redeployed)
		return;
	job->plan |= 1u << ASK_CONFLICT | 1u << ASK_AGAIN | 1u << ASK_RETRY;
	job->tags = job->number % 8 == 1 ? 4 : 2; /* No worker has the third tag, so only the deadline ends the wait. */
	job->deadline_ms = 40000;
}

static void plan_job(struct sim *s, struct sim_client *c, uint32_t at, uint32_t group_begin)
{
	uint64_t span = s->faults_end_ns - s->begin_ns;
	struct sim_job *job = &c->jobs[at];

	job->number = c->jobs_begin + at + 1;
	job->next_ns = s->true_ns + 1 + sim_choose(s, span / SIM_MS) * SIM_MS / (client_uses(s, USE_BURST) ? 20 : 1);
	if (plan_use(s, USE_LATE, 4))
		job->next_ns = s->faults_end_ns + sim_choose(s, 30000) * SIM_MS;
	if (draw_is_brief(s))
		job->next_ns = s->true_ns + 3 * SIM_S + job->next_ns / SIM_MS % (at % 4 ? 20 : 200) * SIM_MS;
	if (s->sweep.on) /* All workers have found the leader by then. */
		job->next_ns += 30 * SIM_S;
	job->keyed = !plan_use(s, USE_UNKEYED, 4);
	job->queue = (uint32_t)sim_choose(s, SIM_QUEUES);
	job->set = (uint32_t)sim_choose(s, 3);
	plan_retry(s, job);
	plan_times(s, job);
	plan_requirements(s, job);
	plan_parents(s, c, at, group_begin);
	plan_whens(s, job);
	plan_asks(s, job);
	job->limited = (uint8_t)client_limits(s);
	job->debounced = client_uses(s, USE_HOLD) && job->number % 4 != 0;
}

static uint32_t plan_count(struct sim *s)
{
	uint32_t most = 56 / s->client_count, count;

	most = most < SIM_JOBS_MAX ? most : SIM_JOBS_MAX;
	count = most / 4 + (uint32_t)sim_choose(s, most - most / 4);
	if (s->cfg.tasks_max && count > s->cfg.tasks_max / s->client_count + 1)
		count = s->cfg.tasks_max / s->client_count + 1;
	return count;
}

/* Of those that are submitted at once, some are a group. Not drawn, so that the choices of older runs keep their meaning. */
static void plan_team(const struct sim_job *first, struct sim_job *job)
{
	if (first->group < 2 || !first->keyed || first->number % 4 == 3)
		return;
	job->team = first->number;
	job->ends = job->number + 1 == first->number + first->group;
}

void client_plan(struct sim *s, uint32_t index)
{
	struct sim_client *c = &s->clients[index];
	uint32_t i, group_begin = 0, group_left = 0;

	if (index == 0)
		plan_uses(s);
	else
		c->jobs_begin = s->clients[index - 1].jobs_begin + s->clients[index - 1].job_count;
	c->job_count = s->sweep.on ? SIM_JOBS_MAX : plan_count(s);
	for (i = 0; i < c->job_count; i++) {
		if (!group_left) {
			group_begin = i;
			group_left = 1;
			if (plan_use(s, USE_GROUPS, draw_is_chained(s) ? 1 : 4))
				group_left = 2 + (uint32_t)sim_choose(s, SIM_GROUP_MAX - 1);
			if (group_left > c->job_count - i)
				group_left = c->job_count - i;
			c->jobs[i].group = group_left;
		}
		plan_job(s, c, i, group_begin);
		if (i != group_begin)
			c->jobs[i].keyed = c->jobs[group_begin].keyed;
		c->jobs[i].held = c->jobs[i].held && c->jobs[i].keyed;
		plan_team(&c->jobs[group_begin], &c->jobs[i]);
		if (c->jobs[i].team && client_awaits_runs(s)) { /* It has to finish early to become stale. */
			c->jobs[i].parent_count = c->jobs[i].awaits = 0;
			c->jobs[i].next_ns = s->true_ns + SIM_S;
			c->jobs[i].work = 1;
		}
		if (--group_left > (c->jobs[i].team != 0)) /* the last of a team waits for the others */
			plan_sibling(s, &c->jobs[i], i + 1 - group_begin);
		plan_delay(s, &c->jobs[i]);
		plan_unique(s, &c->jobs[i]);
		plan_hurried(s, &c->jobs[i]);
	}
}
