/* SPDX-License-Identifier: MIT */
#include "base/hash.h"
#include "codec/spec.h"
#include "codec/usage_row.h"
#include "node/ops/usage/ledger.h"

static int totals_equal(const void *item, const void *key)
{
	const struct dtss_usage *a = item, *b = key;

	return a->day == b->day && strcmp(a->owner, b->owner) == 0 && strcmp(a->queue, b->queue) == 0;
}

static struct totals_row *totals_insert(const struct dtss_node *n, struct totals *t, struct dtss_usage key,
					uint64_t hash)
{
	struct totals_row *row;

	if (map_reserve(&t->map, &n->mem, 1) != 0)
		return NULL;
	key.owner = keep_string(t->keep, key.owner);
	key.queue = keep_string(t->keep, key.queue);
	row = keep_take(t->keep, sizeof *row);
	if (t->keep->failed) {
		t->keep->failed = 0; /* The caller may try again. */
		return NULL;
	}
	row->usage = key;
	row->next = t->first;
	t->first = row;
	map_insert(&t->map, hash, row);
	return row;
}

struct totals_row *totals_row(const struct dtss_node *n, struct totals *t, const struct dtss_usage *key, size_t limit)
{
	struct dtss_usage k = { .day = key->day, .owner = key->owner, .queue = key->queue };

	if (t->recent != NULL && totals_equal(t->recent, key))
		return t->recent;
	for (;;) {
		const uint64_t owner = hash_bytes(n->sched_cfg.seed, k.day, k.owner, strlen(k.owner));
		const uint64_t hash = hash_bytes(owner, 0, k.queue, strlen(k.queue));
		struct totals_row *row = map_find(&t->map, hash, totals_equal, &k);

		t->recent = row;
		if (row != NULL)
			return row;
		if (t->map.count >= limit && k.queue[0] != '\0')
			k.queue = "";
		else if (t->map.count / 2 >= limit && k.owner[0] != '\0')
			k.owner = "";
		else
			return totals_insert(n, t, k, hash);
	}
}

static uint64_t totals_sum(uint64_t sum, uint64_t more)
{
	return more < DTSS_USAGE_AMOUNT_MAX - sum ? sum + more : DTSS_USAGE_AMOUNT_MAX;
}

void totals_add(struct dtss_usage *sum, const struct dtss_usage *part)
{
#define X(kind, member, max) sum->member = totals_sum(sum->member, part->member);
	USAGE_AMOUNTS(X)
#undef X
}

/* Returns amount * ms / unit, rounded. Nothing overflows, because ms is at most a day and unit is below 2^37. */
static uint64_t totals_scale(uint64_t amount, uint64_t ms, uint64_t unit)
{
	if (amount == 0 || ms == 0)
		return 0;
	if (amount / unit > DTSS_USAGE_AMOUNT_MAX / ms)
		return DTSS_USAGE_AMOUNT_MAX;
	return amount / unit * ms + (amount % unit * ms + unit / 2) / unit;
}

static uint64_t totals_ms(int64_t wall_ns)
{
	return wall_ns > 0 ? (uint64_t)wall_ns / NS_PER_MS : 0;
}

int totals_split(const struct meter *m, int (*visit)(void *ctx, const struct dtss_usage *part), void *ctx)
{
	const uint64_t longest = (uint64_t)DTSS_USAGE_ATTEMPT_DAYS * DTSS_USAGE_DAY_MS, end = totals_ms(m->ended_ns);
	const char *owner = spec_owner(m->spec, m->spec_len);
	struct dtss_usage part = {
		.owner = owner != NULL ? owner : "", .queue = m->queue, .tasks = (uint64_t)m->is_first, .attempts = 1
	};
	uint64_t at = node_earlier(totals_ms(m->granted_ns), end), cpu_left = m->cpu_ms;
	int rc;

	if (end - at > longest)
		at = end - longest;
	do {
		part.day = at / DTSS_USAGE_DAY_MS;
		part.wall_ms = node_earlier((part.day + 1) * DTSS_USAGE_DAY_MS, end) - at;
		part.cpu_reserved_ms = totals_scale(m->cpu_milli, part.wall_ms, 1000);
		part.cpu_used_ms = part.wall_ms < end - at ? totals_scale(cpu_left, part.wall_ms, end - at) : cpu_left;
		part.memory_gib_ms = totals_scale(m->memory_bytes, part.wall_ms, UINT64_C(1) << 30);
		part.gpu_ms = totals_scale(m->gpus, part.wall_ms, 1);
		rc = visit(ctx, &part);
		part.tasks = part.attempts = 0;
		cpu_left -= part.cpu_used_ms;
		at += part.wall_ms;
	} while (rc == 0 && at < end);
	return rc;
}
