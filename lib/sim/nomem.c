/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/kernel/node.h"
#include "sim/sim.h"

/*
 * A fault starts a countdown of allocations, which may run over several turns. Most turns allocate little, so a failure
 * that had to occur within one turn would rarely reach the later steps of a large operation.
 */
#define NOMEM_SPANS 3 /* A countdown is at most 8, 64 or 512. */
#define NOMEM_SHORTAGE_MS 3000

static int nomem_refuses(struct sim_nomem *m)
{
	if (m->forced > 0 && --m->forced == 0)
		return 1;
	if (!m->is_armed)
		return 0;
	if (m->sim->true_ns >= m->until_ns) {
		if (m->countdown == 0 || --m->countdown > 0)
			return 0;
		m->until_ns = m->sim->true_ns + m->for_ns;
		SOMETIMES(m->sim, SIM_PROBE_NOMEM);
	}
	m->refused++; /* A forced failure is not counted, so the checker excuses nothing for it. */
	return 1;
}

static void *nomem_alloc(void *ctx, size_t size)
{
	struct sim_nomem *m = ctx;
	const struct dtss_mem *arena = &m->sim->arena.mem;

	return nomem_refuses(m) ? NULL : arena->alloc(arena->ctx, size);
}

static void *nomem_realloc(void *ctx, void *block, size_t old_size, size_t new_size)
{
	struct sim_nomem *m = ctx;
	const struct dtss_mem *arena = &m->sim->arena.mem;

	return nomem_refuses(m) ? NULL : arena->realloc(arena->ctx, block, old_size, new_size);
}

static void nomem_release(void *ctx, void *block, size_t size)
{
	arena_free(&((struct sim_nomem *)ctx)->sim->arena, block, size);
}

void nomem_init(struct sim *s, uint32_t scheduler)
{
	struct sim_nomem *m = &s->schedulers[scheduler].nomem;

	m->mem =
		(struct dtss_mem){ .ctx = m, .alloc = nomem_alloc, .realloc = nomem_realloc, .release = nomem_release };
	m->sim = s;
}

/* One allocation fails, or all for the rest of the turn, or all for seconds. */
static uint64_t nomem_duration_ns(struct sim *s)
{
	const uint64_t kind = sim_choose(s, 8);

	if (kind == 7)
		return (1 + sim_choose(s, NOMEM_SHORTAGE_MS)) * SIM_MS;
	return kind >= 5;
}

void nomem_begin_turn(struct sim *s, uint32_t scheduler)
{
	struct sim_nomem *m = &s->schedulers[scheduler].nomem;

	m->is_armed = s->faults_on;
	m->refused_before_turn = m->refused;
	if (m->countdown > 0 || s->true_ns < m->until_ns || !sim_fault(s, DTSS_SIM_FAULT_NOMEM))
		return;
	m->countdown = 1 + (uint32_t)sim_choose(s, UINT64_C(8) << 3 * sim_choose(s, NOMEM_SPANS));
	m->for_ns = nomem_duration_ns(s);
}

int nomem_end_turn(struct sim *s, uint32_t scheduler)
{
	struct sim_nomem *m = &s->schedulers[scheduler].nomem;

	m->is_armed = 0;
	if (m->refused == m->refused_before_turn)
		return 0;
	sim_say(s, SIM_PLACE_SCHEDULERS + scheduler, "%llu allocations failed",
		(unsigned long long)(m->refused - m->refused_before_turn));
	return 1;
}

int nomem_holds_response(const struct sim *s, uint32_t scheduler, const struct dtss_heartbeat *hb)
{
	for (const struct node_reply *r = s->schedulers[scheduler].node->replies; r; r = r->next) {
		const struct dtss_message_answer *a = &r->message.u.answer;

		if (a->number == hb->number && a->incarnation == hb->incarnation && a->result != DTSS_E_NOMEM &&
		    strcmp(r->peer, hb->name) == 0)
			return 1;
	}
	return 0;
}
