/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "codec/spec.h"
#include "core/task/streams.h"

/* Creates and frees lanes, lines and tenants. Each exists only as long as a task refers to it. */

/* A tenant with a fair key. The keyless tenant is part of its queue. */
struct keyed_tenant {
	struct tenant tenant; /* must be first */
	const struct queue *queue;
	struct owner_share owner[]; /* none or one, followed by the key */
};

struct tenant_name {
	const struct queue *queue;
	const char *key;
};

struct lane_name {
	const struct requirement *requirement;
	const struct tenant *tenant;
};

static uint64_t tenant_hash(const struct dtss_sched *s, const struct queue *q, const char *key)
{
	return hash_bytes(s->key0 ^ q->name->hash, s->key1, key, strlen(key));
}

static int tenant_equal(const void *item, const void *key)
{
	const struct keyed_tenant *keyed = item;
	const struct tenant_name *name = key;

	return keyed->queue == name->queue && (keyed->tenant.owner != NULL) == name->queue->fair.by_owner &&
	       strcmp(keyed->tenant.key, name->key) == 0;
}

static size_t tenant_size(const char *key, size_t owners)
{
	return sizeof(struct keyed_tenant) + owners * sizeof(struct owner_share) + strlen(key) + 1;
}

static struct tenant *tenant_get(struct dtss_sched *s, struct queue *q, const char *key)
{
	const struct tenant_name name = { q, key };
	uint64_t hash = tenant_hash(s, q, key);
	struct keyed_tenant *keyed = map_find(&s->fair.tenants, hash, tenant_equal, &name);

	if (keyed != NULL)
		return &keyed->tenant;
	if (map_reserve(&s->fair.tenants, &s->mem, 1) != 0)
		return NULL;
	keyed = sched_alloc(s, tenant_size(key, q->fair.by_owner));
	if (keyed == NULL)
		return NULL;
	memset(keyed, 0, tenant_size(key, q->fair.by_owner));
	keyed->tenant.owner = q->fair.by_owner ? keyed->owner : NULL;
	keyed->tenant.key = memcpy(keyed->owner + q->fair.by_owner, key, strlen(key) + 1);
	keyed->queue = q;
	q->fair.keyed++;
	map_insert(&s->fair.tenants, hash, keyed);
	return &keyed->tenant;
}

static void tenant_free_if_unused(struct dtss_sched *s, struct queue *q, struct tenant *tenant)
{
	if (tenant->lanes != NULL)
		return;
	q->fair.keyed--;
	map_remove(&s->fair.tenants, tenant_hash(s, q, tenant->key), tenant);
	sched_free(s, tenant, tenant_size(tenant->key, tenant->owner != NULL));
}

/* No decision depends on the layout of the table, so the hash may use an address. */
static uint64_t lane_hash(const struct requirement *n, const struct tenant *tenant)
{
	return hash_word(n->hash ^ (uintptr_t)tenant);
}

static int lane_equal(const void *item, const void *key)
{
	const struct lane *lane = item;
	const struct lane_name *name = key;

	return lane->requirement == name->requirement && lane->tenant == name->tenant;
}

static inline struct lane *lane_find(const struct dtss_sched *s, const struct requirement *n,
				     const struct tenant *tenant)
{
	const struct lane_name name = { n, tenant };

	if (tenant->unmapped != NULL && tenant->unmapped->requirement == n)
		return tenant->unmapped;
	return tenant->lanes != NULL ? map_find(&s->fair.lanes, lane_hash(n, tenant), lane_equal, &name) : NULL;
}

const struct lane *lane_find_keyless(const struct dtss_sched *s, const struct queue *q, const struct requirement *n)
{
	return lane_find(s, n, &q->fair.keyless);
}

static inline struct lane *lane_share(const struct dtss_sched *s, const struct requirement *n,
				      const struct tenant *tenant)
{
	struct lane *lane = lane_find(s, n, tenant);

	if (lane != NULL)
		lane->refs++;
	return lane;
}

/* A keyless lane is allocated as the beginning of its line. A twin follows in the same block. */
static size_t lane_size(const struct tenant *tenant)
{
	return tenant->key != NULL ? sizeof(struct lane) : sizeof(struct line);
}

static size_t lane_block_size(const struct dtss_sched *s, const struct tenant *tenant)
{
	return lane_size(tenant) * (s->cfg.ageing_ms != 0 ? 2 : 1);
}

static struct lane *lane_new(struct dtss_sched *s, struct requirement *n, struct tenant *tenant)
{
	struct lane *lane = NULL;

	if (tenant->unmapped == NULL || map_reserve(&s->fair.lanes, &s->mem, 1) == 0)
		lane = sched_alloc(s, lane_block_size(s, tenant));
	if (lane == NULL)
		return NULL;
	memset(lane, 0, lane_block_size(s, tenant));
	if (s->cfg.ageing_ms != 0)
		lane->aged = (struct lane *)(void *)((char *)lane + lane_size(tenant));
	for (struct lane *each = lane; each != NULL; each = each->aged) {
		each->requirement = n;
		each->tenant = tenant;
	}
	lane->refs = 1;
	lane->next = tenant->lanes;
	lane->link = &tenant->lanes;
	if (lane->next != NULL)
		lane->next->link = &lane->next;
	tenant->lanes = lane;
	if (tenant->unmapped == NULL)
		tenant->unmapped = lane;
	else
		map_insert(&s->fair.lanes, lane_hash(n, tenant), lane);
	return lane;
}

static void lane_free(struct dtss_sched *s, struct lane *lane)
{
	DTSS_ASSERT(lane->ready.count == 0 && (lane->aged == NULL || lane->aged->ready.count == 0));
	*lane->link = lane->next;
	if (lane->next != NULL)
		lane->next->link = lane->link;
	if (lane->tenant->unmapped == lane)
		lane->tenant->unmapped = NULL;
	else
		map_remove(&s->fair.lanes, lane_hash(lane->requirement, lane->tenant), lane);
	sched_free(s, lane, lane_block_size(s, lane->tenant));
}

static struct lane *lane_get_keyless(struct dtss_sched *s, struct queue *q, struct requirement *n)
{
	struct lane *lane = lane_share(s, n, &q->fair.keyless);

	if (lane != NULL)
		return lane;
	lane = lane_new(s, n, &q->fair.keyless);
	n->refs += lane != NULL;
	for (struct lane *each = lane; each != NULL; each = each->aged) {
		each->line = (struct line *)each;
		each->line->queue = q;
		each->line->aged = each != lane;
	}
	return lane;
}

static struct lane *lane_get_keyed(struct dtss_sched *s, struct lane *keyless, const char *key)
{
	struct tenant *tenant = tenant_get(s, keyless->line->queue, key);
	struct lane *lane = tenant != NULL ? lane_share(s, keyless->requirement, tenant) : NULL;

	if (lane != NULL || tenant == NULL)
		return lane;
	lane = lane_new(s, keyless->requirement, tenant);
	if (lane == NULL) {
		tenant_free_if_unused(s, keyless->line->queue, tenant);
		return NULL;
	}
	keyless->refs++;
	lane->line = keyless->line;
	if (lane->aged != NULL)
		lane->aged->line = keyless->aged->line;
	return lane;
}

/* Returns NULL for the keyless tenant. An owner must not gain further shares by inventing fair keys. */
static const char *tenant_key(const struct queue *q, const struct dtss_task_spec *spec)
{
	if (q->fair.by_owner && spec->owner != NULL && spec->owner[0] != '\0')
		return spec->owner;
	if (spec->fair_key != NULL && spec->fair_key[0] != '\0')
		return spec->fair_key;
	return q->fair.by_owner ? "" : NULL;
}

struct lane *lane_get(struct dtss_sched *s, struct queue *q, const struct dtss_task_spec *spec, const char *release,
		      uint64_t id)
{
	struct requirement *n = requirement_get(s, spec, release, id);
	const char *key = tenant_key(q, spec);
	struct lane *keyless, *lane;

	if (n == NULL)
		return NULL;
	keyless = lane_get_keyless(s, q, n);
	requirement_put(s, n);
	if (keyless == NULL || key == NULL)
		return keyless;
	lane = lane_get_keyed(s, keyless, key);
	lane_put(s, keyless);
	return lane;
}

struct lane *lane_get_for(struct dtss_sched *s, const struct task *t)
{
	struct dtss_task_spec *spec;
	struct lane *lane;

	if (spec_decode(task_spec(t), t->spec_len, &s->mem, &spec) != 0)
		return NULL;
	lane = lane_get(s, t->queue, spec, streams_release_tag(t, spec), t->ready.id);
	dtss_spec_free(spec, &s->mem);
	return lane;
}

static void lane_put_keyless(struct dtss_sched *s, struct lane *lane)
{
	struct requirement *n = lane->requirement;

	if (--lane->refs > 0)
		return;
	lane_free(s, lane);
	requirement_put(s, n);
}

void lane_put(struct dtss_sched *s, struct lane *lane)
{
	struct tenant *tenant = lane->tenant;
	struct line *line = lane->line;

	DTSS_ASSERT(lane->refs > 0);
	if (tenant->key != NULL) {
		if (--lane->refs > 0)
			return;
		lane_free(s, lane);
		tenant_free_if_unused(s, line->queue, tenant);
	}
	lane_put_keyless(s, &line->keyless);
}
