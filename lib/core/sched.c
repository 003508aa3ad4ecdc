/* SPDX-License-Identifier: MIT */
#include "base/mem.h"
#include "base/sentence.h"
#include "core/config.h"
#include "core/engine.h"

void *sched_alloc(struct dtss_sched *s, size_t size)
{
	DTSS_ASSERT(size > 0);
	return s->mem.alloc(s->mem.ctx, size);
}

int sched_grow_more(struct dtss_sched *s, void **array, size_t *cap, size_t want, size_t element)
{
	size_t more = *cap ? *cap : 16;
	void *block;

	DTSS_ASSERT(want > *cap);
	while (more < want)
		more *= 2;
	block = *array ? s->mem.realloc(s->mem.ctx, *array, *cap * element, more * element) :
			 sched_alloc(s, more * element);
	if (!block)
		return DTSS_E_NOMEM;
	*array = block;
	*cap = more;
	return 0;
}

void *sched_view_room(struct dtss_sched *s, size_t size)
{
	if (sched_grow(s, &s->view, &s->view_cap, size ? size : 1, 1) != 0)
		return NULL;
	return s->view;
}

int sched_problem(struct dtss_sched *s, int error, const char *field, const char *expected, size_t index)
{
	DTSS_ASSERT(error < 0);
	expected = MESSAGE_OR(expected, "");
	DTSS_ASSERT(field != NULL && expected != NULL);
	s->problem.field = field;
	s->problem.expected = expected;
	s->problem.index = index;
	return error;
}

int sched_refuse(struct dtss_sched *s, int error, uint32_t reason, const char *field, const char *expected)
{
	s->reason = reason;
	s->reason_of = MESSAGE_OR(expected, "");
	return sched_problem(s, error, field, expected, 0);
}

uint32_t sched_problem_reason(const struct dtss_sched *s)
{
	return s->reason_of == s->problem.expected ? s->reason : DTSS_REASON_NONE;
}

void dtss_sched_problem(const struct dtss_sched *s, struct dtss_problem *ret_problem)
{
	*ret_problem = s->problem;
}

int dtss_sched_create(struct dtss_sched **ret_sched, const struct dtss_config *cfg, const struct dtss_mem *mem)
{
	struct dtss_config c;
	struct dtss_sched *s;

	DTSS_ASSERT(ret_sched);
	mem = mem_or_default(mem);
	memset(&c, 0, sizeof c);
	if (cfg && size_import(&c, sizeof c, cfg) != 0)
		return DTSS_E_INVALID;
	config_defaults(&c);
	if (!config_valid(&c))
		return DTSS_E_INVALID;
	s = mem->alloc(mem->ctx, sizeof *s);
	if (!s)
		return DTSS_E_NOMEM;
	memset(s, 0, sizeof *s);
	s->mem = *mem;
	s->cfg = c;
	s->rules = RULES_CURRENT;
	s->key0 = hash_word(c.seed + 1);
	s->key1 = hash_word(c.seed + 2);
	s->meta.next_task = DTSS_CELL_FIRST_ID(c.cell);
	s->meta.next_worker = 1;
	ids_init(&s->tasks);
	map_init(&s->keys);
	map_init(&s->staged);
	map_init(&s->workers);
	map_init(&s->removals);
	map_init(&s->queues);
	map_init(&s->requirements);
	map_init(&s->fair.lanes);
	map_init(&s->fair.tenants);
	map_init(&s->policies);
	map_init(&s->onces);
	map_init(&s->values);
	map_init(&s->clients);
	map_init(&s->successors);
	map_init(&s->retries);
	interns_init(&s->names, s->key0, s->key1);
	interns_init(&s->tags, s->key0, s->key1);
	interns_init(&s->resources, s->key0, s->key1);
	interns_init(&s->served, s->key0, s->key1);
	wheel_init(&s->wheel, 0);
	if (pool_create(&s->pool, mem, c.placement) != 0) {
		mem->release(mem->ctx, s, sizeof *s);
		return DTSS_E_NOMEM;
	}
	*ret_sched = s;
	return 0;
}

void sched_use_rules(struct dtss_sched *s, enum sched_rules rules)
{
	DTSS_ASSERT(s->epoch == 0 && s->successors.count == 0);
	DTSS_ASSERT(rules >= RULES_0_1 && rules <= RULES_CURRENT);
	s->rules = rules;
}

static void sched_drop_open(struct dtss_sched *s)
{
	size_t i;

	once_cancel(s);
	for (i = 0; i < s->open.key_count; i++)
		if (s->open.keys[i]->gone)
			key_free(s, s->open.keys[i]);
	for (i = 0; i < s->open.once_count; i++)
		if (s->open.onces[i]->gone)
			once_free(s, s->open.onces[i]);
	for (i = 0; i < s->open.value_count; i++) /* A deleted archive value is still in the table. */
		if (s->open.values[i]->gone && !value_is_archive(s->open.values[i]->name))
			value_free(s, s->open.values[i]);
	for (i = 0; i < s->open.worker_count; i++)
		if (s->open.workers[i]->gone)
			worker_free(s, s->open.workers[i]);
	sched_free(s, s->open.tasks, s->open.task_cap * sizeof *s->open.tasks);
	sched_free(s, s->open.workers, s->open.worker_cap * sizeof *s->open.workers);
	sched_free(s, s->open.keys, s->open.key_cap * sizeof *s->open.keys);
	sched_free(s, s->open.onces, s->open.once_cap * sizeof *s->open.onces);
	sched_free(s, s->open.values, s->open.value_cap * sizeof *s->open.values);
	sched_free(s, s->open.meters, s->open.meter_cap * sizeof *s->open.meters);
	sched_free(s, s->open.amended, s->open.amended_cap * sizeof *s->open.amended);
	sched_free(s, s->open.events, s->open.event_cap * sizeof *s->open.events);
	sched_free(s, s->closed.records, s->closed.record_cap * sizeof *s->closed.records);
	sched_free(s, s->closed.events, s->closed.event_cap * sizeof *s->closed.events);
	sched_free(s, s->closed.bytes, s->closed.cap);
	for (i = 0; i < s->ring.count; i++) {
		const struct pending *p = &s->ring.at[(s->ring.head + i) & (s->ring.cap - 1)];

		if (p->type)
			intern_put(&s->names, &s->mem, p->u.message.worker);
	}
	sched_free(s, s->ring.at, s->ring.cap * sizeof *s->ring.at);
	intern_put(&s->names, &s->mem, s->action_worker);
}

/* Unlinks or frees one task or key, and returns 0 if none is left. No task is freed while another may point to it. */
static int sched_drop_next(struct dtss_sched *s)
{
	struct task *t;
	void *key;

	if ((t = ids_walk(&s->tasks, &s->drop.unlinked)) != NULL) {
		depend_forget(t);
		if (t->ready.queued)
			dispatch_unqueue(s, t);
		return 1;
	}
	if ((t = ids_walk(&s->tasks, &s->drop.freed)) != NULL) {
		ids_clear(&s->tasks, &s->mem, t->ready.id);
		task_unlink_live(t);
		task_free(s, t);
		return 1;
	}
	if (!map_next(&s->keys, &s->drop.key, &key) && !map_next(&s->staged, &s->drop.staged, &key))
		return 0;
	key_free(s, key);
	return 1;
}

static void sched_drop_rest(struct dtss_sched *s)
{
	const struct dtss_mem mem = s->mem;

	groups_drop(s);
	limits_drop(s);
	values_drop(s);
	while (s->once_first) {
		struct once *o = s->once_first;

		once_unlink(s, o);
		once_free(s, o);
	}
	while (s->first_worker) {
		struct worker *w = s->first_worker;

		worker_extract(s, w);
		worker_free(s, w);
	}
	sched_free(s, s->heap, s->heap_cap * sizeof *s->heap);
	sched_free(s, s->parked_index.lists, s->parked_index.cap * sizeof(struct requirement *));
	dtss_spec_free(s->view_spec, &mem);
	sched_free(s, s->view, s->view_cap);
	sched_free(s, s->scratch, s->scratch_cap);
	sched_free(s, s->assigned, s->assigned_cap);
	ids_fini(&s->tasks, &mem);
	map_fini(&s->keys, &mem);
	map_fini(&s->staged, &mem);
	map_fini(&s->workers, &mem);
	map_fini(&s->avoiders, &mem);
	barrier_free_all(s);
	removals_drop(s);
	map_fini(&s->removals, &mem);
	map_fini(&s->queues, &mem);
	map_fini(&s->requirements, &mem);
	map_fini(&s->fair.lanes, &mem);
	map_fini(&s->fair.tenants, &mem);
	map_fini(&s->policies, &mem);
	map_fini(&s->onces, &mem);
	map_fini(&s->values, &mem);
	map_fini(&s->clients, &mem);
	map_fini(&s->successors, &mem);
	map_fini(&s->retries, &mem);
	interns_fini(&s->names, &mem);
	interns_fini(&s->tags, &mem);
	interns_fini(&s->resources, &mem);
	interns_fini(&s->served, &mem);
	tally_free_all(s);
	pool_destroy(s->pool);
	mem.release(mem.ctx, s, sizeof *s);
}

int sched_destroy_slice(struct dtss_sched *s, size_t budget)
{
	if (!s->drop.has_begun)
		sched_drop_open(s);
	s->drop.has_begun = 1;
	while (sched_drop_next(s))
		if (--budget == 0)
			return 1;
	sched_drop_rest(s);
	return 0;
}

void dtss_sched_destroy(struct dtss_sched *s)
{
	if (s)
		(void)sched_destroy_slice(s, SIZE_MAX);
}
