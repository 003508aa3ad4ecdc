/* SPDX-License-Identifier: MIT */
#include "core/engine.h"
#include "base/sort.h"

/*
 * Requests that were done, by their keys, and the clients that they are counted for. A key alone says which request it
 * is: who asks again may come from elsewhere.
 */
static int once_equal(const void *item, const void *key)
{
	return strcmp(((const struct once *)item)->key, key) == 0;
}

static int client_equal(const void *item, const void *name)
{
	return strcmp(((const struct client *)item)->name, name) == 0;
}

struct once *once_find(const struct dtss_sched *s, const char *key)
{
	return map_find(&s->onces, hash_bytes(s->key0, s->key1, key, strlen(key)), once_equal, key);
}

static struct client *client_get(struct dtss_sched *s, const char *name)
{
	size_t len = strlen(name);
	uint64_t hash = hash_bytes(s->key0, s->key1, name, len);
	struct client *c = map_find(&s->clients, hash, client_equal, name);

	DTSS_ASSERT(!c || c->refs > 0);
	if (!c) {
		if (map_reserve(&s->clients, &s->mem, 1) != 0)
			return NULL;
		c = sched_alloc(s, sizeof *c + len + 1);
		if (!c)
			return NULL;
		memset(c, 0, sizeof *c);
		c->hash = hash;
		c->len = (uint32_t)len;
		memcpy(c->name, name, len + 1);
		map_insert(&s->clients, hash, c);
	}
	c->refs++;
	DTSS_ASSERT(c->name[c->len] == 0);
	return c;
}

static void client_put(struct dtss_sched *s, struct client *c)
{
	DTSS_ASSERT(c->refs > 0);
	DTSS_ASSERT(c->refs > 1 || (!c->first && !c->runs));
	if (--c->refs)
		return;
	map_remove(&s->clients, c->hash, c);
	sched_free(s, c, sizeof *c + c->len + 1);
}

struct once *once_new(struct dtss_sched *s, const char *client, const char *key)
{
	size_t len = strlen(key);
	struct once *o;

	DTSS_ASSERT(len > 0 && len <= DTSS_NAME_LEN_MAX);
	if (map_reserve(&s->onces, &s->mem, 1) != 0)
		return NULL;
	o = sched_alloc(s, sizeof *o + len + 1);
	if (!o)
		return NULL;
	memset(o, 0, sizeof *o);
	o->hash = hash_bytes(s->key0, s->key1, key, len);
	o->len = (uint32_t)len;
	memcpy(o->key, key, len + 1);
	o->client = client_get(s, client);
	if (o->client)
		return o;
	sched_free(s, o, sizeof *o + len + 1);
	return NULL;
}

void once_free(struct dtss_sched *s, struct once *o)
{
	client_put(s, o->client);
	sched_free(s, o->runs, o->run_cap * sizeof *o->runs);
	sched_free(s, o, sizeof *o + o->len + 1);
}

/* As many as there are, and no more: nearly all have one. */
int once_room(struct dtss_sched *s, struct once *o, uint32_t runs)
{
	size_t size = sizeof *o->runs;
	void *block;

	DTSS_ASSERT(runs >= o->run_count && runs > 0);
	DTSS_ASSERT((o->runs == NULL) == (o->run_cap == 0));
	if (runs == o->run_cap)
		return 0;
	block = o->runs ? s->mem.realloc(s->mem.ctx, o->runs, o->run_cap * size, runs * size) :
			  sched_alloc(s, runs * size);
	if (!block)
		return DTSS_E_NOMEM;
	o->runs = block;
	o->run_cap = runs;
	return 0;
}

static size_t once_bytes(const struct once *o)
{
	return key_row_bytes(o->len, o->client->len + (size_t)o->run_count * ONCE_RUN_BYTES);
}

void once_link(struct dtss_sched *s, struct once *o)
{
	struct client *c = o->client;

	DTSS_ASSERT((s->once_first == NULL) == (s->once_last == NULL));
	DTSS_ASSERT((c->first == NULL) == (c->last == NULL));
	o->next = o->later = NULL;
	o->prev = s->once_last;
	o->earlier = c->last;
	*(o->prev ? &o->prev->next : &s->once_first) = o;
	*(o->earlier ? &o->earlier->later : &c->first) = o;
	s->once_last = c->last = o;
	s->once_runs += o->run_count;
	s->once_bytes += once_bytes(o);
	c->runs += o->run_count;
}

void once_unlink(struct dtss_sched *s, struct once *o)
{
	struct client *c = o->client;

	DTSS_ASSERT(c->runs >= o->run_count);
	DTSS_ASSERT(s->once_runs >= c->runs);
	*(o->prev ? &o->prev->next : &s->once_first) = o->next;
	*(o->next ? &o->next->prev : &s->once_last) = o->prev;
	*(o->earlier ? &o->earlier->later : &c->first) = o->later;
	*(o->later ? &o->later->earlier : &c->last) = o->earlier;
	s->once_runs -= o->run_count;
	s->once_bytes -= once_bytes(o);
	c->runs -= o->run_count;
}

/* ---- from records ---- */

void once_drop(struct dtss_sched *s, const char *key)
{
	struct once *o = once_find(s, key);

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(!o || !o->dirty);
	if (!o)
		return;
	once_unlink(s, o);
	map_remove(&s->onces, o->hash, o);
	once_free(s, o);
}

int once_load(struct dtss_sched *s, const struct dtss_once_record *r)
{
	struct once *o = once_new(s, r->client, r->key);

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(r->run_count > 0 && r->run_count <= DTSS_ONCE_PARTS_MAX);
	if (!o)
		return DTSS_E_NOMEM;
	if (once_room(s, o, (uint32_t)r->run_count) != 0) {
		once_free(s, o);
		return DTSS_E_NOMEM;
	}
	once_drop(s, r->key);
	memcpy(o->runs, r->runs, r->run_count * sizeof *r->runs);
	o->run_count = (uint32_t)r->run_count;
	o->request = r->hash;
	o->seq = r->seq;
	o->done_ns = r->done_ns;
	map_insert(&s->onces, o->hash, o);
	once_link(s, o);
	return 0;
}

static int once_before(const void *a, const void *b)
{
	return ((const struct once *)a)->seq < ((const struct once *)b)->seq;
}

/* In the order in which they were done, with what is left of their time. */
void once_lead(struct dtss_sched *s, struct dtss_time now)
{
	struct once *o = sort_list(s->once_first, offsetof(struct once, next), once_before), *next;
	const struct once *each;

	DTSS_ASSERT(s->epoch > 0);
	DTSS_ASSERT(!s->begun.once);
	for (each = o; each; each = each->next)
		each->client->first = each->client->last = NULL;
	s->once_first = s->once_last = NULL;
	s->once_runs = s->once_bytes = 0;
	for (each = o; each; each = each->next)
		each->client->runs = 0;
	for (; o; o = next) {
		next = o->next;
		o->expires_ns = now.mono_ns + lead_left(o->done_ns, s->cfg.key_ttl_ms * NS_PER_MS, now.wall_ns);
		once_link(s, o);
	}
}
