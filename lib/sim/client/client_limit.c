/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/sim.h"

/*
 * In some runs, jobs and arrays have concurrency, rate and debounce keys, and an operator changes queue settings and key
 * overrides. The choice of these runs is not drawn, so that the recorded choices of other runs keep their meaning.
 */
int client_limits(const struct sim *s)
{
	return client_uses(s, USE_BACKOFF) && client_uses(s, USE_EXPLAIN);
}

int client_weights(const struct sim *s)
{
	return draw_is_fair(s) && client_uses(s, USE_LIST);
}

int client_fair_by_owner(const struct sim *s)
{
	return client_weights(s) && client_uses(s, USE_GPUS);
}

/* Tasks disagree about concurrency limits. They agree about rates, which only the operator changes. */
void client_limit_spec(uint32_t number, int debounces, struct dtss_task_spec *spec)
{
	static const struct dtss_resource keys[][SIM_LIMIT_KEYS] = { { { "k0", 1 }, { "k1", 3 } },
								     { { "k0", 2 }, { "k1", 2 } },
								     { { "k1", 2 }, { "k0", 3 } } };
	static const struct dtss_rate rates[SIM_LIMIT_KEYS] = { { "k1", 2, 3000, 3 }, { "k0", 1, 700, 0 } };
	static const uint8_t concurrency_counts[7] = { 0, 0, 1, 1, 1, 2, 2 };
	static const uint8_t rate_counts[5] = { 1, 1, 2, 0, 0 };

	spec->concurrency = keys[number % 3];
	spec->concurrency_count = concurrency_counts[number % 7];
	spec->rates = &rates[number % 5 == 1];
	spec->rate_count = rate_counts[number % 5];
	if (!debounces || spec->on_failure || spec->after_count || spec->after_group || spec->awaits)
		return;
	spec->debounce = "d";
	spec->debounce_ms = 300 + number % 5 * 700;
	spec->debounce_max_ms = number % 3 ? 3500 : 0;
}

/* call.index is a queue or a key, call.kind a field, and call.more its value. Once the faults stop, all queues are resumed. */
void client_limit_turn(struct sim *s)
{
	static const uint32_t fields[] = { DTSS_SHARE_PAUSED, DTSS_SHARE_CONCURRENCY, DTSS_SHARE_RATE,
					   DTSS_SHARE_CONCURRENCY | DTSS_SHARE_SHARED,
					   DTSS_SHARE_RATE | DTSS_SHARE_SHARED };
	int weighs = client_weights(s) && (!client_limits(s) || sim_choose(s, 2));
	uint32_t field = weighs ? DTSS_SHARE_WEIGHT : fields[sim_choose(s, sizeof fields / sizeof *fields)];
	uint32_t index = (uint32_t)sim_choose(s, field & DTSS_SHARE_SHARED ? SIM_LIMIT_KEYS : SIM_QUEUES);
	uint32_t value = (uint32_t)sim_choose(s, 4);

	s->clients[0].limit_ns = 0;
	if (s->faults_on)
		client_ask(s, 0, ASK_LIMIT, index, sim_choose(s, 2), value, field);
	else if (s->judge.limits.queues[index].paused)
		client_ask(s, 0, ASK_LIMIT, index, 0, 0, DTSS_SHARE_PAUSED);
	else
		s->clients[0].limit_ns = s->true_ns + SIM_S;
}

void client_limit_answer(struct sim *s)
{
	s->clients[0].limit_ns = s->true_ns + (100 + sim_choose(s, 4000)) * SIM_MS;
}

/* Sets or removes a default priority, and a cap that the largest tasks just meet. */
static void limit_caps(struct dtss_queue_settings *q, int sets)
{
	q->fields |= DTSS_SHARE_POLICY;
	*(sets ? &q->policy.set : &q->policy.remove) |= 1U << DTSS_QUEUE_DEFAULT_PRIORITY | 1U << DTSS_QUEUE_MAX_GPU;
	q->policy.values[DTSS_QUEUE_DEFAULT_PRIORITY] = sets ? SIM_QUEUE_PRIORITY : 0;
	q->policy.values[DTSS_QUEUE_MAX_GPU] = sets ? 2 : 0;
}

int client_limit_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	char name[12];
	struct dtss_queue_settings q = { .size = sizeof q, .queue = name, .fields = call->kind };
	struct dtss_limit_settings k = { .size = sizeof k, .key = name, .fields = call->kind, .shared = call->arg };

	snprintf(name, sizeof name, "%c%u", call->kind & DTSS_SHARE_SHARED ? 'k' : 'q', (unsigned)call->index);
	q.paused = call->kind == DTSS_SHARE_PAUSED && call->more == 1;
	q.weight = call->kind == DTSS_SHARE_WEIGHT ? call->more : 0;
	if (call->kind & DTSS_SHARE_CONCURRENCY)
		k.concurrency = q.concurrency = call->more;
	if (call->kind & DTSS_SHARE_RATE && call->more) {
		k.rate_count = q.rate_count = call->more;
		k.rate_period_ms = q.rate_period_ms = 1000;
		k.rate_burst = q.rate_burst = call->more - 1;
	}
	if (call->kind == DTSS_SHARE_WEIGHT && client_fair_by_owner(s)) {
		q.fields |= DTSS_SHARE_POLICY;
		q.policy.values[DTSS_QUEUE_FAIR_BY_OWNER] = call->arg != 0;
		s->judge.limits.owners_asked |= call->arg != 0;
		*(call->arg ? &q.policy.set : &q.policy.remove) = 1U << DTSS_QUEUE_FAIR_BY_OWNER;
	}
	if (!(call->kind & DTSS_SHARE_SHARED) && client_uses(s, USE_AGAIN))
		limit_caps(&q, call->more >= 2);
	if (call->more == 0)
		k.fields = q.fields |= DTSS_SHARE_REMOVE;
	r->type = call->kind & DTSS_SHARE_SHARED ? DTSS_REQUEST_LIMIT_SET : DTSS_REQUEST_QUEUE_SET;
	if (r->type == DTSS_REQUEST_LIMIT_SET)
		r->u.limit_settings = &k;
	else
		r->u.queue_settings = &q;
	return link_request(s, scheduler, r);
}
