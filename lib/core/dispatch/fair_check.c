/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"

/*
 * S21: compares the counts of all parties with the tasks. The check cannot allocate a counter per party. Instead, each task
 * adds a hash of its parties to one sum, and each party subtracts that hash as often as it has counted a task.
 */
static uint64_t party_sum(const struct party *p, uint32_t active, uint32_t running)
{
	return hash_word((uintptr_t)p) * active + hash_word(~(uint64_t)(uintptr_t)p) * running;
}

static uint64_t party_counted(const struct party *p)
{
	return party_sum(p, p->active, p->running);
}

static uint64_t sum_of_tasks(const struct dtss_sched *s, size_t *ret_starved)
{
	uint64_t sum = 0;

	*ret_starved = 0;
	for (const struct task *t = ids_next(&s->tasks, 0); t != NULL; t = ids_next(&s->tasks, t->ready.id)) {
		uint32_t running = task_live(t) != NULL, active = running + (t->state == DTSS_TASK_READY);

		sum += party_sum(&t->queue->fair.party, active, running);
		sum += party_sum(&t->lane->tenant->party, active, running);
		if (t->queue->fair.weight == 0)
			sum += party_sum(&s->fair.unweighted, active, running);
		*ret_starved += t->ready.starved;
	}
	return sum;
}

int fair_check(const struct dtss_sched *s)
{
	uint64_t sum = party_counted(&s->fair.unweighted);
	uint32_t shares = s->fair.unweighted.active > 0, tenants = 0;
	size_t cursor = 0, starved;
	void *item;

	while (map_next(&s->queues, &cursor, &item)) {
		const struct fair_queue *q = &((const struct queue *)item)->fair;

		sum += party_counted(&q->party) + party_counted(&q->keyless.party);
		shares += q->weight != 0 && q->party.active > 0;
		tenants += q->tenants.parties - (q->keyless.party.active > 0);
	}
	for (cursor = 0; map_next(&s->fair.tenants, &cursor, &item);) {
		const struct tenant *tenant = item;

		sum += party_counted(&tenant->party);
		tenants -= tenant->party.active > 0;
	}
	return sum == sum_of_tasks(s, &starved) && starved == s->fair.starved && shares == s->fair.shares.parties &&
	       tenants == 0;
}
