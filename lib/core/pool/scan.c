/* SPDX-License-Identifier: MIT */
#include <dtss/policy.h>
#include "base/check.h"
#include "core/pool/impl.h"

/*
 * The definition of the best entry. A rank is a 64-bit key and the slot:
 *
 *   key = | used * 2^32 / max, rounded down | stamp |
 *           the upper 32 bits                 the lower 32 bits
 *
 * Rounding down keeps the order of the fractions and their equality: with max below 2^16, different ones are further
 * apart than 2^-32.
 */
struct pool_rank pool_rank_of(const struct pool *p, const struct pool_entry *e)
{
	struct pool_rank rank = { POOL_UNUSABLE, e->slot };
	uint64_t load;

	DTSS_ASSERT(e->max <= DTSS_WORKER_TASKS_MAX);
	if (e->used >= e->max || pool_modes(e) == 0)
		return rank;
	load = ((uint64_t)e->used << 32) / e->max;
	if (p->policy == DTSS_PLACE_ROUND_ROBIN)
		load = 0;
	else if (p->policy == DTSS_PLACE_PACK)
		load = UINT32_MAX - 1 - load; /* not UINT32_MAX: with the greatest stamp that were unusable */
	rank.key = load << 32 | e->stamp;
	return rank;
}

int pool_matches(const struct pool_entry *e, const struct pool_requirement *requirement)
{
	return pool_subset(requirement->tags, requirement->tag_count, e->tags, e->tag_count);
}

int pool_serves(const struct pool_entry *e, const struct pool_requirement *requirement)
{
	const uint32_t *queue = e->queues;

	while (queue != NULL && *queue != 0 && *queue != requirement->queue)
		queue++;
	return queue == NULL || *queue != 0;
}

int pool_has_resources(const struct pool_entry *e, const struct pool_requirement *requirement)
{
	size_t i, at = 0;

	for (i = 0; i < requirement->resource_count; i++) {
		while (at < e->resource_count && e->free_resources[at].resource < requirement->resources[i].resource)
			at++;
		if (at == e->resource_count || e->free_resources[at].resource != requirement->resources[i].resource)
			return 0;
		if (e->free_resources[at].amount < requirement->resources[i].amount)
			return 0;
	}
	return 1;
}

int pool_fits(const struct pool_entry *e, const struct pool_requirement *requirement)
{
	if ((pool_modes(e) >> requirement->mode & 1) == 0 || e->used >= e->max)
		return 0;
	if (e->refuses & requirement->sort)
		return 0;
	if (!pool_serves(e, requirement))
		return 0;
	return pool_matches(e, requirement) && pool_has_resources(e, requirement);
}

static uint32_t pool_count_tags(const struct pool_entry *e, const uint32_t *tags, uint16_t count)
{
	uint32_t found = 0;

	for (uint16_t i = 0; i < count; i++)
		found += (uint32_t)pool_subset(&tags[i], 1, e->tags, e->tag_count);
	return found;
}

uint32_t pool_penalty(const struct pool_entry *e, const struct pool_requirement *requirement)
{
	const struct pool_preference *p = requirement->preference;

	if (p == NULL)
		return 0;
	return pool_count_tags(e, p->avoid, p->avoid_count) * (DTSS_PREFERENCES_MAX + 1) + p->prefer_count -
	       pool_count_tags(e, p->prefer, p->prefer_count);
}

struct pool_entry *pool_best_scan(const struct pool *p, const struct pool_requirement *requirement)
{
	struct pool_rank best = pool_rank_none();
	struct pool_entry *found = NULL;
	uint32_t slot, penalty, least = UINT32_MAX;

	for (slot = 0; slot < p->slots; slot++) {
		struct pool_entry *e = p->entries[slot];
		struct pool_rank rank;

		if (e == NULL || !pool_fits(e, requirement))
			continue;
		rank = pool_rank_of(p, e);
		penalty = requirement->preference != NULL ? pool_penalty(e, requirement) : 0;
		if (penalty != least ? penalty > least : !pool_rank_before(&rank, &best))
			continue;
		least = penalty;
		best = rank;
		found = e;
	}
	return found;
}
