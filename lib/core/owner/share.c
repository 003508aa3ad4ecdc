/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "core/owner/owner.h"
#include "core/query/explain_owner.h"

/*
 * Dominant resource fairness (Ghodsi et al., 2011): an owner's share is the largest fraction of any resource that its attempts
 * hold, and the owner with the smallest share goes first.
 *
 * Tasks are indivisible, so that rule alone would split 12 CPUs between 1-CPU and 4-CPU tasks as 4 to 8 for ever. Recent usage
 * therefore decides the rounding: an owner above the mean is ranked as if one more of its tasks were already running.
 */
#define OWNER_RECENT_MS 600000                  /* the time constant of the moving average */
#define OWNER_ELAPSED_MS_MAX (INT64_C(1) << 26) /* so that its product with a share fits */
#define OWNER_MEASURE_MS 1000                   /* Measuring the capacity visits every worker. */

static void owner_add(uint64_t amounts[OWNER_RESOURCES], const char *resource, uint64_t amount)
{
	static const char names[OWNER_RESOURCES][8] = { "", "cpu", "memory", "gpu" };

	for (int i = OWNER_CPU; i < OWNER_RESOURCES; i++)
		if (strcmp(resource, names[i]) == 0)
			amounts[i] += amount;
}

static void owner_needs(const struct task *t, uint64_t amounts[OWNER_RESOURCES])
{
	const struct requirement *n = t->lane->requirement;

	memset(amounts, 0, OWNER_RESOURCES * sizeof *amounts);
	amounts[OWNER_SLOTS] = 1;
	for (uint32_t name = n->tag_names; name < n->name_count; name++)
		for (uint16_t i = 0; i < n->pool.resource_count; i++)
			if (n->pool.resources[i].resource == n->names[name]->number)
				owner_add(amounts, n->names[name]->text, n->pool.resources[i].amount);
}

static uint64_t owner_fraction(uint64_t amount, uint64_t capacity)
{
	if (amount == 0 || capacity == 0)
		return 0;
	if (amount / capacity >= OWNER_SHARE_MAX / OWNER_WHOLE - 1)
		return OWNER_SHARE_MAX;
	for (; amount > UINT32_MAX; amount /= 2)
		capacity -= capacity / 2;
	return amount * OWNER_WHOLE / capacity;
}

static uint64_t owner_dominant(const struct owner_queue *all, const uint64_t amounts[OWNER_RESOURCES])
{
	uint64_t largest = 0;

	for (int i = 0; i < OWNER_RESOURCES; i++) {
		const uint64_t share = owner_fraction(amounts[i], all->capacity[i]);

		largest = share > largest ? share : largest;
	}
	return largest;
}

static void owner_measure(const struct dtss_sched *s, struct queue *q)
{
	uint64_t *capacity = memset(q->fair.owners.capacity, 0, sizeof q->fair.owners.capacity);

	for (const struct worker *w = s->first_worker; w != NULL; w = w->next) {
		if (w->kind != DTSS_WORKER_AGENT || (w->status == DTSS_WORKER_OFFLINE && w->live == NULL) ||
		    (w->shape.queues != NULL && !dtss_tags_serve(w->shape.tags, w->shape.tag_count, q->name->text)))
			continue;
		capacity[OWNER_SLOTS] += w->max_tasks;
		for (uint32_t i = 0; i < w->shape.resource_count; i++)
			owner_add(capacity, w->shape.resources[i].name, w->shape.resources[i].amount);
	}
	capacity[OWNER_SLOTS] += capacity[OWNER_SLOTS] == 0;
}

/* An owner that becomes active starts at the mean, so idle time earns nothing. */
void owner_count(const struct task *t, int change, uint32_t running)
{
	struct owner_queue *all = &t->queue->fair.owners;
	struct tenant *tenant = t->lane->tenant;
	struct owner_share *own = tenant->owner;
	uint64_t needs[OWNER_RESOURCES];

	if (change > 0 && tenant->party.active == 1) {
		*own = (struct owner_share){ .next = all->active, .link = &all->active, .recent = all->mean };
		if (own->next != NULL)
			own->next->owner->link = &own->next;
		all->active = tenant;
	}
	if (running) {
		owner_needs(t, needs);
		for (int i = 0; i < OWNER_RESOURCES; i++)
			own->held[i] = change > 0 ? own->held[i] + needs[i] : own->held[i] - needs[i];
	}
	if (tenant->party.active > 0)
		return;
	*own->link = own->next;
	if (own->next != NULL)
		own->next->owner->link = own->link;
	if (all->active == NULL)
		memset(all, 0, sizeof *all);
}

static void owner_average(struct owner_queue *all, uint64_t now_ms)
{
	int64_t ms = all->updated_ms != 0 && now_ms > all->updated_ms ? (int64_t)(now_ms - all->updated_ms) : 0;
	uint64_t sum = 0, count = 0;

	ms = ms < OWNER_ELAPSED_MS_MAX ? ms : OWNER_ELAPSED_MS_MAX;
	for (const struct tenant *tenant = all->active; tenant != NULL; tenant = tenant->owner->next) {
		struct owner_share *own = tenant->owner;
		const int64_t recent = (int64_t)own->recent;

		own->recent = (uint64_t)(recent + ((int64_t)own->share - recent) * ms / (ms + OWNER_RECENT_MS));
		sum += own->recent;
		count++;
	}
	all->mean = count > 0 ? sum / count : 0;
	all->updated_ms = now_ms;
}

void owner_update(struct dtss_sched *s, struct dtss_time now, struct queue *q)
{
	struct owner_queue *all = &q->fair.owners;
	const uint64_t now_ms = now.mono_ns / NS_PER_MS;

	if (all->active == NULL)
		return;
	if (now_ms >= all->measure_ms) {
		owner_measure(s, q);
		all->measure_ms = now_ms + OWNER_MEASURE_MS;
	}
	owner_average(all, now_ms);
	for (const struct tenant *tenant = all->active; tenant != NULL; tenant = tenant->owner->next) {
		struct owner_share *own = tenant->owner;
		const uint64_t step = own->recent > all->mean ? owner_dominant(all, own->last) : 0, before = own->rank;

		own->share = owner_dominant(all, own->held);
		own->rank = own->share + step - step / 1024; /* A little less than a task keeps an even split stable. */
		if (own->rank != before)
			line_resort_tenant(tenant);
	}
}

void owner_started(struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	owner_needs(t, t->lane->tenant->owner->last);
	owner_update(s, now, t->queue);
}

void owner_lead(struct dtss_sched *s, struct dtss_time now)
{
	size_t cursor = 0;
	void *item;

	while (map_next(&s->queues, &cursor, &item))
		owner_update(s, now, item);
}

/* A reservation leaves resources idle, which only an owner that has had less is worth. */
int owner_may_reserve(const struct task *large, const struct task *t, uint64_t reservations)
{
	const struct owner_share *own = large->lane->tenant->owner, *other = t->lane->tenant->owner;
	uint64_t needs[OWNER_RESOURCES];

	if (own == other || own->recent > other->recent || reservations >= RESERVE_WORKERS_MAX)
		return 0;
	owner_needs(large, needs);
	return reservations == 0 ||
	       own->share + reservations * owner_dominant(&t->queue->fair.owners, needs) < other->share;
}

void owner_explain(const struct dtss_sched *s, const struct task *t, struct sentence *out)
{
	static const char names[OWNER_RESOURCES][8] = { "slots", "CPUs", "memory", "GPUs" };
	const struct tenant *tenant = t->lane->tenant;
	const struct owner_share *own = tenant->owner;
	const char *kind = spec_owner(task_spec(t), t->spec_len) != NULL ? "owner " : "fair key ";
	int i = OWNER_RESOURCES - 1;

	if (!explain_may_name(s, t))
		sentence_add(out, "another owner (");
	else if (tenant->key[0] == '\0')
		sentence_add(out, "the tasks without an owner (");
	else
		sentence_quoted(out, kind, tenant->key, " (");
	while (i > OWNER_SLOTS &&
	       (own->held[i] == 0 || owner_fraction(own->held[i], t->queue->fair.owners.capacity[i]) != own->share))
		i--;
	sentence_number(out, (own->share * 100 + OWNER_WHOLE / 2) / OWNER_WHOLE);
	sentence_add(out, "% of the ");
	sentence_add(out, names[i]);
	sentence_add(out, own->rank > own->share ? ", recently above average)" : ")");
}
