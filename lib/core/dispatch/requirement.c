/* SPDX-License-Identifier: MIT */
#include "codec/container.h"
#include "codec/spare.h"
#include "codec/spec_files.h"
#include "core/engine.h"
#include "core/dispatch/parked.h"
#include "core/dispatch/queues.h"

/* A task requires its own tags, one each for its release, user, secrets and files, and those for its container. */
#define REQUIREMENT_TAGS_MAX (DTSS_TASK_TAGS_MAX + 4 + CONTAINER_TAGS_MAX)

/*
 * The required tags and resources that many tasks share. One block:
 *
 *      [ struct requirement | resources | names of tags, names of resources | tag numbers ]
 */
static size_t requirement_size(size_t tags, size_t resources)
{
	return sizeof(struct requirement) + resources * sizeof(struct pool_amount) +
	       (tags + resources) * sizeof(struct intern *) + tags * sizeof(uint32_t);
}

/* Insertion sort: both lists are short (DTSS_TASK_TAGS_MAX, DTSS_RESOURCES_MAX). */
static uint16_t requirement_add_tag(uint32_t *tags, uint16_t count, uint32_t number)
{
	uint16_t i = count;

	while (i && tags[i - 1] > number)
		i--;
	if (i && tags[i - 1] == number)
		return count;
	memmove(tags + i + 1, tags + i, (size_t)(count - i) * sizeof *tags);
	tags[i] = number;
	return (uint16_t)(count + 1);
}

static void requirement_add_resource(struct pool_amount *at, uint16_t count, uint32_t number, uint64_t amount)
{
	uint16_t i = count;

	for (; i && at[i - 1].resource > number; i--)
		at[i] = at[i - 1];
	at[i].resource = number;
	at[i].reserved = 0;
	at[i].amount = amount;
}

static struct requirement *requirement_block(struct dtss_sched *s, size_t tags, size_t resources)
{
	struct requirement *n = sched_alloc(s, requirement_size(tags, resources));
	struct pool_amount *amounts;

	if (!n)
		return NULL;
	memset(n, 0, requirement_size(tags, resources));
	n->size = requirement_size(tags, resources);
	n->refs = 1;
	amounts = (struct pool_amount *)(void *)(n + 1);
	n->names = (struct intern **)(void *)(amounts + resources);
	n->pool.resources = amounts;
	n->pool.tags = (uint32_t *)(void *)(n->names + tags + resources);
	n->pool.mode = POOL_TASK;
	return n;
}

static void preference_free(struct dtss_sched *s, struct pool_preference *p)
{
	for (uint16_t i = 0; i < p->prefer_count; i++)
		intern_put(&s->tags, &s->mem, s->tags.at[p->prefer[i]]);
	for (uint16_t i = 0; i < p->avoid_count; i++)
		intern_put(&s->tags, &s->mem, s->tags.at[p->avoid[i]]);
	sched_free(s, p, sizeof *p);
}

static int preference_add(struct dtss_sched *s, const char *const *tags, size_t count, uint32_t *numbers,
			  uint16_t *number_count)
{
	DTSS_ASSERT(count <= DTSS_PREFERENCES_MAX);
	for (size_t i = 0; i < count; i++) {
		struct intern *name = intern_get(&s->tags, &s->mem, tags[i]);
		uint16_t before = *number_count;

		if (!name)
			return DTSS_E_NOMEM;
		*number_count = requirement_add_tag(numbers, before, name->number);
		if (*number_count == before)
			intern_put(&s->tags, &s->mem, name);
	}
	return 0;
}

/* Returns the task's preferred and avoided tags, with a reference to each. NULL: no memory. */
static struct pool_preference *preference_make(struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	struct pool_preference *p = sched_alloc(s, sizeof *p);

	if (!p)
		return NULL;
	memset(p, 0, sizeof *p);
	if (preference_add(s, spec->prefer_tags, spec->prefer_tag_count, p->prefer, &p->prefer_count) == 0 &&
	    preference_add(s, spec->avoid_tags, spec->avoid_tag_count, p->avoid, &p->avoid_count) == 0)
		return p;
	preference_free(s, p);
	return NULL;
}

static void requirement_release(struct dtss_sched *s, struct requirement *n)
{
	uint32_t i;

	for (i = 0; i < n->name_count; i++)
		intern_put(i < n->tag_names ? &s->tags : &s->resources, &s->mem, n->names[i]);
	if (n->pool.preference)
		preference_free(s, n->pool.preference);
	queues_put(s, n->pool.queue);
	sched_free(s, n, n->size);
}

static struct requirement *requirement_make(struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	struct requirement *n = requirement_block(s, spec->tag_count, spec->resource_count);
	struct intern *name;
	size_t i;

	for (i = 0; n && i < spec->tag_count + spec->resource_count; i++) {
		int tag = i < spec->tag_count;

		name = tag ? intern_get(&s->tags, &s->mem, spec->tags[i]) :
			     intern_get(&s->resources, &s->mem, spec->resources[i - spec->tag_count].name);
		if (!name) {
			requirement_release(s, n);
			return NULL;
		}
		n->names[n->name_count++] = name;
		if (tag) {
			n->tag_names++;
			n->container |= strcmp(spec->tags[i], DTSS_TAG_CONTAINERS) == 0;
			n->pool.tag_count =
				requirement_add_tag((uint32_t *)n->pool.tags, n->pool.tag_count, name->number);
			continue;
		}
		requirement_add_resource((struct pool_amount *)n->pool.resources, n->pool.resource_count++,
					 name->number, spec->resources[i - spec->tag_count].amount);
	}
	return n;
}

static inline uint64_t requirement_hash(const struct dtss_sched *s, const struct pool_requirement *pool)
{
	uint64_t hash = s->key0 + pool->sort + ((uint64_t)pool->queue << 8);
	uint32_t i;

	for (i = 0; i < pool->tag_count; i++)
		hash = hash_word(hash ^ pool->tags[i]);
	for (i = 0; i < pool->resource_count; i++)
		hash = hash_word(hash_word(~hash ^ pool->resources[i].resource) ^ pool->resources[i].amount);
	if (pool->preference)
		hash = hash_bytes(hash, s->key1, pool->preference, sizeof *pool->preference);
	return hash;
}

int requirement_same_needs(const struct pool_requirement *a, const struct pool_requirement *b)
{
	return a->sort == b->sort && a->tag_count == b->tag_count && a->resource_count == b->resource_count &&
	       (!a->tag_count || memcmp(a->tags, b->tags, a->tag_count * sizeof *a->tags) == 0) &&
	       (!a->resource_count ||
		memcmp(a->resources, b->resources, a->resource_count * sizeof *a->resources) == 0);
}

static int requirement_equal(const void *item, const void *key)
{
	const struct pool_requirement *a = &((const struct requirement *)item)->pool, *b = key;

	return a->queue == b->queue && a->is_notice == b->is_notice && a->is_urgent == b->is_urgent &&
	       requirement_same_needs(a, b) &&
	       (a->preference && b->preference ? memcmp(a->preference, b->preference, sizeof *a->preference) == 0 :
						 a->preference == b->preference);
}

static struct requirement *requirement_find_same(const struct dtss_sched *s, const struct pool_requirement *key)
{
	return map_find(&s->requirements, requirement_hash(s, key), requirement_equal, key);
}

/* Nearly every task needs what others do: then nothing is made. NULL: there is none yet. */
static struct requirement *requirement_find_parts(const struct dtss_sched *s, const struct dtss_task_spec *spec,
						  const struct pool_requirement *base)
{
	uint32_t tags[REQUIREMENT_TAGS_MAX];
	struct pool_amount amounts[DTSS_RESOURCES_MAX];
	struct pool_requirement key = *base;
	const struct intern *name;
	size_t i;

	DTSS_ASSERT(spec->tag_count <= REQUIREMENT_TAGS_MAX);
	DTSS_ASSERT(spec->resource_count <= DTSS_RESOURCES_MAX);
	key.tags = tags;
	key.resources = amounts;
	for (i = 0; i < spec->tag_count; i++) {
		name = intern_find(&s->tags, spec->tags[i]);
		if (!name)
			return NULL;
		key.tag_count = requirement_add_tag(tags, key.tag_count, name->number);
	}
	for (i = 0; i < spec->resource_count; i++) {
		name = intern_find(&s->resources, spec->resources[i].name);
		if (!name)
			return NULL;
		requirement_add_resource(amounts, key.resource_count++, name->number, spec->resources[i].amount);
	}
	return requirement_find_same(s, &key);
}

/* base has the sort, the queue and the preference. The new requirement takes the preference over. */
static struct requirement *requirement_new(struct dtss_sched *s, const struct dtss_task_spec *spec,
					   const struct pool_requirement *base)
{
	struct requirement *n = requirement_make(s, spec);

	if (!n)
		return NULL;
	/* with room in the heap and the index, so that none of its tasks needs any to become ready */
	if (map_reserve(&s->requirements, &s->mem, 1) != 0 || parked_reserve(s, n) != 0 ||
	    sched_grow(s, (void **)&s->heap, &s->heap_cap, s->requirements.count + 1, sizeof *s->heap) != 0) {
		requirement_release(s, n);
		return NULL;
	}
	n->pool.sort = base->sort;
	n->pool.is_notice = base->is_notice;
	n->pool.is_urgent = base->is_urgent;
	n->pool.queue = base->queue;
	n->pool.preference = base->preference;
	queues_hold(s, base->queue);
	n->hash = requirement_hash(s, &n->pool);
	map_insert(&s->requirements, n->hash, n);
	return n;
}

static struct requirement *requirement_of(struct dtss_sched *s, const struct dtss_task_spec *spec, uint8_t sort)
{
	struct pool_requirement base = { .sort = sort, .queue = queues_number(s, spec->queue) };
	struct requirement *n;

	DTSS_ASSERT(s->requirements.count <= s->requirements.cap);
	base.is_notice = spec_is_notice(spec) && sched_since(s, RULES_0_5);
	base.is_urgent = base.is_notice && (spec_is_overdue_notice(spec) || !sched_since(s, RULES_0_6));
	if (spec->prefer_tag_count || spec->avoid_tag_count) {
		base.preference = preference_make(s, spec);
		if (!base.preference)
			return NULL;
	}
	n = spec->tag_count || spec->resource_count ? requirement_find_parts(s, spec, &base) :
						      requirement_find_same(s, &base);
	if (n)
		n->refs++;
	else
		n = requirement_new(s, spec, &base);
	if (base.preference && (!n || n->pool.preference != base.preference))
		preference_free(s, base.preference);
	return n;
}

/* With the tags that its agent must have beside those that it names. */
static struct requirement *requirement_with(struct dtss_sched *s, const struct dtss_task_spec *spec,
					    const char *release)
{
	char user[DTSS_TAG_LEN_MAX + 1] = DTSS_TAG_USER;
	const char *tags[REQUIREMENT_TAGS_MAX];
	struct dtss_task_spec with;

	DTSS_ASSERT(spec->tag_count <= DTSS_TASK_TAGS_MAX);
	if (spec->tag_count)
		memcpy(tags, spec->tags, spec->tag_count * sizeof *tags);
	with = *spec;
	with.tags = tags;
	tags[with.tag_count++] = release;
	if (spec->user && spec->user[0]) {
		DTSS_ASSERT(strlen(spec->user) <= DTSS_USER_LEN_MAX);
		memcpy(user + sizeof DTSS_TAG_USER - 1, spec->user, strlen(spec->user) + 1);
		tags[with.tag_count++] = user;
	}
	if (spec->secret_count)
		tags[with.tag_count++] = DTSS_TAG_SECRETS;
	if (spec_has_files(spec))
		tags[with.tag_count++] = DTSS_TAG_FILES;
	with.tag_count += container_tags(container_needs(spec), tags + with.tag_count);
	return requirement_of(s, &with, takes_sort_of(spec));
}

struct requirement *requirement_get(struct dtss_sched *s, const struct dtss_task_spec *spec, const char *release,
				    uint64_t id)
{
	static const char *const local[] = { DTSS_TAG_LOCAL };
	const int needs_local = !spec->tag_count && !spec->shared_env_count;
	struct dtss_task_spec bound;

	if (sched_is_local_id(s, spec->array_of ? spec->array_of : id) && needs_local && spec_is_command(spec)) {
		bound = *spec;
		bound.tags = local;
		bound.tag_count = 1;
		spec = &bound;
	}
	/* whoever names a user uses something of release 2 */
	return release ? requirement_with(s, spec, release) : requirement_of(s, spec, takes_sort_of(spec));
}

void requirement_put(struct dtss_sched *s, struct requirement *n)
{
	DTSS_ASSERT(n->refs > 0);
	if (--n->refs)
		return;
	DTSS_ASSERT(!n->heap_at && !n->parked);
	map_remove(&s->requirements, n->hash, n);
	pool_requirement_fini(s->pool, &n->pool);
	requirement_release(s, n);
}
