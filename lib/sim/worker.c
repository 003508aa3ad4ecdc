/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/sim.h"

/*
 * A machine with an agent: the real agent engine, and processes that are a time and an exit code (proc.c). It talks to one
 * scheduler, and turns to the next when that one is silent.
 */
#define WORKER_DOWN_MS 60000
#define WORKER_PAUSE_MS 90000
#define WORKER_UNANSWERED_MAX 3 /* heartbeats; then it turns to the next scheduler */
#define WORKER_AGAIN_NS 1000
#define WORKER_ENGINE_MS 7000 /* the period in which a container engine is up or down */

/* In runs with tags some workers take one sort of tasks alone, as agents and programs do that share a store. */
static const char *worker_takes(struct sim *s, uint32_t index)
{
	static const char *const sorts[] = { DTSS_TAG_TAKES_COMMANDS, DTSS_TAG_TAKES_PAYLOADS, DTSS_TAG_TAKES_TAGGED };

	return client_uses(s, USE_TAGS) && index >= 3 && index < 6 ? sorts[index - 3] : NULL;
}

/* Runs with tags have too many different requirements already. */
int worker_queues_used(const struct sim *s)
{
	return !client_uses(s, USE_TAGS);
}

/* The restriction changes when the agent restarts, so that it also meets tasks that are already waiting. */
static const char *worker_queue(const struct sim *s, uint32_t index)
{
	static const char *const queues[] = { NULL, DTSS_TAG_QUEUE "q0", DTSS_TAG_QUEUE "q1" };

	return worker_queues_used(s) && index % 4 == 2 ? queues[s->workers[index].incarnation % 3] : NULL;
}

/*
 * The first worker has every zone, so that all work can be done. So has the last, which may be broken, so that it fails enough
 * tasks to be paused. The others change their zones when they restart.
 */
static uint32_t worker_zones(const struct sim *s, uint32_t index)
{
	if (index == 0 || index == s->worker_count - 1)
		return SIM_ALL_ZONES;
	return (uint32_t)(s->workers[index].incarnation + index) & SIM_ALL_ZONES;
}

/* Programs may state no release, or one from 3 on. */
uint32_t worker_release(const struct sim *s, uint32_t index)
{
	if (s->shared.on && index % 4 == 1)
		return 3;
	if (index % 2 == 1)
		return 0;
	return index == 6 ? DTSS_RELEASE - 1 : DTSS_RELEASE;
}

/* While there are faults, every other leader of some runs claims to be of the last release, as during an upgrade. */
uint32_t worker_leader_release(const struct sim *s, uint64_t epoch)
{
	const int is_upgrading = s->faults_on && s->sched_cfg.seed % 31 < 4;

	return is_upgrading && (s->sched_cfg.seed + epoch) % 2 == 0 ? DTSS_RELEASE - 1 : DTSS_RELEASE;
}

int worker_has_spare_slot(const struct sim *s, uint32_t index)
{
	return s->sched_cfg.seed % 2 == 1 && worker_release(s, index) >= 5;
}

/* Every other agent has a container engine. While there are faults, each engine is down for one period in four. */
static void worker_containers(struct sim *s, uint32_t index)
{
	uint32_t flags = DTSS_CONTAINERS_RUN | (index % 4 == 0 ? DTSS_CONTAINERS_VOLUMES : 0);

	if (!client_uses_containers(s) || worker_release(s, index) < 3)
		return;
	if (s->faults_on && (s->true_ns / (WORKER_ENGINE_MS * SIM_MS) + index) % 4 == 3)
		flags = 0;
	DTSS_ASSERT(dtss_agent_containers(s->workers[index].agent, clock_now(s, SIM_PLACE_WORKERS + index), flags) ==
		    0);
}

#define WORKER_REEXECUTE_TURNS 61

/* Creates the worker's agent. saved is the state of its previous one, or NULL. */
static void worker_create(struct sim *s, uint32_t index, const void *saved, size_t len)
{
	static const char *const preferences[] = { "dtss:prefers:5", "dtss:prefers:12", "dtss:prefers:30" };
	struct sim_worker *w = &s->workers[index];
	struct dtss_resource gpus = { "gpu", w->gpus };
	const char *tags[sizeof w->tags / sizeof w->tags[0] + 6 + SIM_ZONES];
	struct dtss_agent_config cfg;

	memset(&cfg, 0, sizeof cfg);
	cfg.size = sizeof cfg;
	cfg.name = w->name;
	cfg.incarnation = w->incarnation;
	cfg.tags = memcpy(tags, w->tags, sizeof w->tags);
	cfg.tag_count = w->tag_count;
	if (client_schedule_on_each(s, SIM_EACH_SCHEDULE))
		cfg.tag_count++; /* its own tag; other runs keep workers that no tag tells apart */
	else if (worker_takes(s, index))
		tags[cfg.tag_count++] = worker_takes(s, index);
	else if (worker_queue(s, index))
		tags[cfg.tag_count++] = worker_queue(s, index);
	else if (client_uses(s, USE_TAGS) && index == 2)
		for (size_t i = 0; i < sizeof preferences / sizeof preferences[0]; i++)
			tags[cfg.tag_count++] = preferences[i];
	if (client_uses_containers(s) && index % 6 == 0)
		tags[cfg.tag_count++] = DTSS_TAG_FILES;
	if (client_uses_zones(s))
		cfg.tag_count += client_zone_tags(worker_zones(s, index), tags + cfg.tag_count);
	if (w->replaces[0])
		tags[cfg.tag_count++] = w->replaces;
	if (draw_is_brief(s) && worker_release(s, index) >= 4)
		tags[cfg.tag_count++] = JUDGE_PREFETCH_TAG;
	if (worker_has_spare_slot(s, index))
		tags[cfg.tag_count++] = DTSS_TAG_SPARE_SLOT;
	if (s->sched_cfg.local_id_max != 0 && index == 0)
		tags[cfg.tag_count++] = DTSS_TAG_LOCAL;
	if (client_changes_timeouts(s) && worker_release(s, index) >= 7)
		tags[cfg.tag_count++] = DTSS_TAG_TIMEOUTS;
	cfg.max_tasks = w->slots;
	cfg.resources = &gpus;
	cfg.resource_count = w->gpus ? 1 : 0;
	cfg.kill_grace_ms = WORKER_KILL_GRACE_MS;
	cfg.release = worker_release(s, index);
	if (saved != NULL)
		DTSS_ASSERT(dtss_agent_restore(&w->agent, &cfg, &s->arena.mem, saved, len) == 0);
	else
		DTSS_ASSERT(dtss_agent_create(&w->agent, &cfg, &s->arena.mem) == 0);
}

/* The agent replaces its program, as after SIGUSR2. That must change nothing, so all invariants still apply. */
static void worker_reexecute(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	const struct dtss_mem *mem = &s->arena.mem;
	const size_t len = dtss_agent_save(w->agent, NULL, 0);
	void *saved = mem->alloc(mem->ctx, len);

	DTSS_ASSERT(saved != NULL && dtss_agent_save(w->agent, saved, len) == len);
	dtss_agent_destroy(w->agent);
	worker_create(s, index, saved, len);
	mem->release(mem->ctx, saved, len);
}

/* In a third of the runs, the scheduler can see that a connection has closed. It notices that in its next turn. */
static void worker_hang_up(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];

	if (s->sched_cfg.seed % 9 >= 6 &&
	    !net_is_cut(s, SIM_PLACE_WORKERS + index, SIM_PLACE_SCHEDULERS + w->connection.scheduler))
		w->closed = w->connection;
}

static void worker_start(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	uint64_t wall_ms = (uint64_t)clock_now(s, SIM_PLACE_WORKERS + index).wall_ns / SIM_MS;

	/* To the scheduler, an agent without the old work directory looks like a second machine with the same name. */
	w->replaces[0] = '\0';
	if (w->incarnation && wall_ms % 3 != 0)
		snprintf(w->replaces, sizeof w->replaces, DTSS_TAG_REPLACES "%llu", (unsigned long long)w->incarnation);
	w->incarnation = wall_ms > w->incarnation ? wall_ms : w->incarnation + 1;
	w->drains = 0;
	w->unanswered = 0;
	shared_agent_configure(s, index);
	memset(&w->absent, 0, sizeof w->absent);
	sim_say(s, SIM_PLACE_WORKERS + index, "starts");
	worker_create(s, index, NULL, 0);
}

void worker_init(struct sim *s, uint32_t index)
{
	static const char *const tags[] = { "one", "two", DTSS_TAG_USER "u" };
	struct sim_worker *w = &s->workers[index];

	snprintf(w->name, sizeof w->name, "w%u", (unsigned)index);
	w->slots = 1 + (uint32_t)sim_choose(s, SIM_SLOTS_MAX);
	if (draw_is_brief(s))
		w->slots = 1 + w->slots / SIM_SLOTS_MAX;
	/* the first has every tag, and GPUs, so that all work can be done */
	w->gpus = index == 0 ? 2 : (uint32_t)sim_choose(s, 3);
	w->tag_count = index == 0 ? 2 : (size_t)sim_choose(s, 2);
	w->tags[0] = tags[index == 0 ? 0 : sim_choose(s, 2)];
	w->tags[1] = tags[1];
	if (index % 4 == 0) /* not drawn, so that the choices of older runs keep their meaning */
		w->tags[w->tag_count++] = tags[2];
	snprintf(w->on, sizeof w->on, DTSS_TAG_ON "w%u", (unsigned)index);
	w->tags[w->tag_count] = w->on;
	w->scheduler = (uint32_t)sim_choose(s, s->scheduler_count);
	w->start_ns = s->true_ns + sim_choose(s, 100) * 10 * SIM_MS;
	worker_wake(s, index);
}

void worker_wake(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	uint32_t place = SIM_PLACE_WORKERS + index;
	uint64_t next, proc;

	if (!w->agent) {
		s->wake_ns[place] = w->start_ns;
		return;
	}
	if (w->paused_ns > s->true_ns) {
		s->wake_ns[place] = w->paused_ns;
		return;
	}
	w->asked_ns = dtss_agent_next_ns(w->agent);
	if (w->asked_ns < clock_now(s, place).mono_ns)
		w->asked_ns = clock_now(s, place).mono_ns;
	next = clock_true_ns(s, place, dtss_agent_next_ns(w->agent));
	proc = proc_next_ns(w);
	s->wake_ns[place] = next < proc ? next : proc;
}

static void worker_send(struct sim *s, uint32_t index, const struct dtss_message *m)
{
	struct sim_worker *w = &s->workers[index];

	if (++w->unanswered > WORKER_UNANSWERED_MAX && s->scheduler_count > 1 && !s->shared.on) {
		w->scheduler = (w->scheduler + 1) % s->scheduler_count;
		w->unanswered = 1;
		sim_say(s, SIM_PLACE_WORKERS + index, "switches to s%u", (unsigned)w->scheduler);
	}
	w->sent_ns = clock_now(s, SIM_PLACE_WORKERS + index).mono_ns;
	w->sent_true = s->true_ns;
	w->connection = (struct sim_connection){ w->incarnation, m->u.heartbeat.heartbeat.number, w->scheduler };
	judge_sent(s, index, m);
	if (!s->shared.on || shared_agent_sends(s, index))
		net_send(s, SIM_PLACE_WORKERS + index, SIM_PLACE_SCHEDULERS + w->scheduler, m);
}

static void worker_actions(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	struct dtss_agent_action a;

	while (dtss_agent_next_action(w->agent, &a)) {
		switch (a.type) {
		case DTSS_AGENT_START:
			proc_start(s, index, &a.u.start);
			break;
		case DTSS_AGENT_STOP:
			proc_stop(s, index, &a);
			break;
		case DTSS_AGENT_SEND:
			worker_send(s, index, a.u.message);
			break;
		case DTSS_AGENT_STALE:
		case DTSS_AGENT_RESET:
			if (a.type == DTSS_AGENT_RESET && s->shared.fork.lost)
				break;
			sim_violate(s, "agent", "an agent was wrongly told that it is stale or the store was reset",
				    index, a.type);
			break;
		default:
			break;
		}
	}
}

/* kill -9: the processes die with it, as they would when the agent starts again and reads its journal. */
void worker_crash(struct sim *s, uint32_t index, uint64_t down_ns)
{
	struct sim_worker *w = &s->workers[index];
	uint64_t start_ns = down_ns == DTSS_NEVER ? DTSS_NEVER : s->true_ns + down_ns;

	if (w->agent) {
		s->counts.agent_crashes++;
		sim_say(s, SIM_PLACE_WORKERS + index, "dies");
		worker_hang_up(s, index);
		dtss_agent_destroy(w->agent);
		w->agent = NULL;
		memset(w->procs, 0, sizeof w->procs);
		memset(w->hands, 0, sizeof w->hands);
		inbox_clear(s, &w->inbox);
		w->paused_ns = 0;
		w->start_ns = start_ns;
	} else if (start_ns > w->start_ns) {
		w->start_ns = start_ns;
	}
	worker_wake(s, index);
}

void worker_pause(struct sim *s, uint32_t index, uint64_t for_ns)
{
	struct sim_worker *w = &s->workers[index];
	size_t i;

	if (!w->agent || w->paused_ns > s->true_ns)
		return;
	s->counts.pauses++;
	sim_say(s, SIM_PLACE_WORKERS + index, "pauses for %llu ms", (unsigned long long)(for_ns / SIM_MS));
	w->paused_ns = s->true_ns + for_ns;
	for (i = 0; i < SIM_PROCS_MAX; i++)
		w->procs[i].excused = 1; /* nobody was there to stop it in time */
	worker_wake(s, index);
}

/* The machine is there and says that nobody listens; the answer takes no time, for it was under way long enough. */
void worker_refused(struct sim *s, const struct sim_item *item)
{
	uint32_t index = item->from - SIM_PLACE_WORKERS;
	struct sim_worker *w = &s->workers[index];

	if (!w->agent || w->paused_ns > s->true_ns || item->serial != w->sent_true ||
	    net_is_cut(s, item->to, item->from))
		return;
	judge_refused(s, index, w->sent_true);
	(void)dtss_agent_alone(w->agent, clock_now(s, item->from), w->sent_ns);
	worker_wake(s, index);
}

void worker_drain(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	uint64_t grace_ms = sim_choose(s, 20000);

	if (!w->agent || w->drains || w->paused_ns > s->true_ns)
		return;
	w->drains = 1;
	sim_say(s, SIM_PLACE_WORKERS + index, "shuts down within %llu ms", (unsigned long long)grace_ms);
	DTSS_ASSERT(dtss_agent_drain(w->agent, clock_now(s, SIM_PLACE_WORKERS + index), grace_ms) == 0);
	worker_actions(s, index);
	worker_wake(s, index);
}

/* It has nothing more to do: its agent ends, and is started again in a while; in the tail soon, as all that was down. */
static void worker_drained(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];

	for (struct sim_hand *l = w->hands; l < w->hands + SIM_PROCS_MAX; l++)
		if (l->outcome.circumstance == DTSS_CIRCUMSTANCE_PROVISIONAL)
			l->stage = 0; /* Its report was acknowledged before its result. */
	DTSS_ASSERT(proc_next_ns(w) == DTSS_NEVER);
	sim_say(s, SIM_PLACE_WORKERS + index, "has shut down");
	worker_hang_up(s, index);
	dtss_agent_destroy(w->agent);
	w->agent = NULL;
	inbox_clear(s, &w->inbox);
	w->start_ns = s->true_ns + (s->faults_on ? 1 + sim_choose(s, WORKER_DOWN_MS) * SIM_MS : SIM_S);
}

static void worker_deliver(struct sim *s, uint32_t index, struct sim_item *item)
{
	struct sim_worker *w = &s->workers[index];
	struct dtss_agent_stats before, after;
	struct dtss_message *m;

	if (dtss_message_decode(item->bytes, item->len, &s->arena.mem, &m) != 0) {
		sim_violate(s, "codec", "a message cannot be decoded", item->len, 0);
		return;
	}
	if (m->type == DTSS_MESSAGE_ANSWER && m->u.answer.release != 0)
		m->u.answer.release = worker_leader_release(s, m->u.answer.epoch);
	judge_answered(s, index, m);
	judge_timeout_answered(s, index, m);
	judge_delivered(s, index, m);
	if (m->type == DTSS_MESSAGE_ANSWER)
		w->unanswered = 0;
	dtss_agent_stats(w->agent, &before);
	DTSS_ASSERT(dtss_agent_message(w->agent, clock_now(s, SIM_PLACE_WORKERS + index), m) == 0);
	dtss_agent_stats(w->agent, &after);
	if (m->type == DTSS_MESSAGE_ASSIGN && after.held > before.held)
		judge_assigned(s, index, &m->u.assign);
	if (m->type == DTSS_MESSAGE_ASSIGN && worker_leader_release(s, m->u.assign.epoch) < worker_release(s, index))
		SOMETIMES(s, SIM_PROBE_OLD_LEADER_ASSIGNS);
	dtss_message_free(m, &s->arena.mem);
	worker_actions(s, index);
}

/* After a pause the deadlines come first, then what has piled up. */
static void worker_act(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	struct sim_item *item;

	judge_woken(s, index);
	proc_turn(s, index);
	worker_containers(s, index);
	DTSS_ASSERT(dtss_agent_tick(w->agent, clock_now(s, SIM_PLACE_WORKERS + index)) == 0);
	if (++w->turns % WORKER_REEXECUTE_TURNS == 0) {
		worker_reexecute(s, index);
		if (s->faults_on)
			worker_hang_up(s, index);
	}
	worker_actions(s, index);
	judge_overdue(s, index);
	while ((item = inbox_take(&w->inbox)) != NULL) {
		worker_deliver(s, index, item);
		agenda_free(s, item);
	}
	if (w->drains && dtss_agent_idle(w->agent))
		worker_drained(s, index);
	else if (w->drains && w->sent_true == s->true_ns && s->faults_on &&
		 (s->faults.rate[DTSS_SIM_FAULT_WORKER_DOWN] || s->faults.rate[DTSS_SIM_FAULT_WORKER_CRASH]) &&
		 sim_choose(s, 2))
		worker_crash(s, index, 1 + sim_choose(s, WORKER_DOWN_MS) * SIM_MS); /* A deploy does not wait for it. */
}

void worker_turn(struct sim *s, uint32_t index)
{
	struct sim_worker *w = &s->workers[index];
	uint32_t place = SIM_PLACE_WORKERS + index;

	w->paused_ns = 0;
	if (!w->agent)
		worker_start(s, index);
	if (sim_fault(s, DTSS_SIM_FAULT_WORKER_CRASH)) {
		worker_crash(s, index, 1 + sim_choose(s, WORKER_DOWN_MS) * SIM_MS);
		return;
	}
	if (sim_fault(s, DTSS_SIM_FAULT_WORKER_PAUSE)) {
		worker_pause(s, index, 1 + sim_choose(s, WORKER_PAUSE_MS) * SIM_MS);
		return;
	}
	worker_act(s, index);
	worker_wake(s, index);
	if (w->agent && s->wake_ns[place] <= s->true_ns)
		s->wake_ns[place] = s->true_ns + WORKER_AGAIN_NS;
}

void worker_message(struct sim *s, struct sim_item *item)
{
	uint32_t index = item->to - SIM_PLACE_WORKERS;
	struct sim_worker *w = &s->workers[index];

	s->net.under_way[item->to]--;
	if (w->agent && w->paused_ns > s->true_ns) {
		inbox_put(s, &w->inbox, item);
		return;
	}
	if (w->agent) {
		worker_deliver(s, index, item);
		worker_wake(s, index);
	}
	agenda_free(s, item);
}

void worker_fini(struct sim *s, uint32_t index)
{
	dtss_agent_destroy(s->workers[index].agent);
	inbox_clear(s, &s->workers[index].inbox);
}
