/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "base/hash.h"
#include "core/driver.h"
#include "codec/prefetch.h"
#include "node/forecast/forecast.h"

/* Builds the graph of a forecast. Names and specifications are identified by their 64-bit hashes. */

static int model_any(const void *item, const void *key)
{
	(void)item;
	(void)key;
	return 1;
}

static void *model_insert(struct forecast *f, struct map *map, uint64_t hash, size_t size)
{
	void *item = keep_take(f->keep, size);

	if (item == NULL || map_reserve(map, &f->node->mem, 1) != 0) {
		f->keep->failed = 1;
		return NULL;
	}
	map_insert(map, hash, item);
	return item;
}

static uint64_t model_hash(const struct forecast *f, uint64_t hash, const char *text)
{
	return hash_bytes(f->config.seed, hash, text != NULL ? text : "", text != NULL ? strlen(text) : 0);
}

static struct forecast_name *model_name(struct forecast *f, uint64_t hash, int create)
{
	struct forecast_name *name = map_find(&f->names, hash, model_any, NULL);

	return name != NULL || !create ? name : model_insert(f, &f->names, hash, sizeof *name);
}

struct forecast_name *forecast_name(struct forecast *f, uint64_t kind, const struct dtss_task_spec *spec, int create)
{
	uint64_t hash = model_hash(f, model_hash(f, kind, spec->owner), spec->name);

	if (kind == FORECAST_SINGLETON)
		return model_name(f, model_hash(f, hash, spec->queue), create);
	if (spec->name != NULL && spec->name[0] != '\0')
		return model_name(f, hash, create);
	for (size_t i = 0; i < spec->argc; i++) /* The command line stands in for a missing name. */
		hash = model_hash(f, hash, spec->argv[i]);
	return model_name(f, model_hash(f, hash, spec->image), create);
}

struct forecast_name *forecast_rate(struct forecast *f, uint64_t kind, const char *owner, const char *key, int create)
{
	return model_name(f, model_hash(f, model_hash(f, kind, owner), key), create);
}

/* ---- nodes and edges ---- */

static struct forecast_task *model_append(struct forecast *f, struct forecast_task *t)
{
	if (t == NULL)
		return NULL;
	*(f->last != NULL ? &f->last->next : &f->first) = t;
	f->last = t;
	f->count++;
	return t;
}

static struct forecast_task *model_barrier(struct forecast *f)
{
	return model_append(f, keep_take(f->keep, sizeof(struct forecast_task)));
}

/* hash_word() is a bijection, so equal hashes mean equal IDs. */
struct forecast_task *forecast_find(const struct forecast *f, uint64_t id)
{
	return map_find(&f->tasks, hash_word(id), model_any, NULL);
}

struct forecast_task *forecast_node(struct forecast *f, uint64_t id)
{
	struct forecast_task *t = forecast_find(f, id);

	if (t == NULL && (t = model_append(f, model_insert(f, &f->tasks, hash_word(id), sizeof *t))) != NULL)
		t->id = id;
	return t;
}

static void model_push(struct forecast *f, struct forecast_edge **list, struct forecast_task *task, int on_start)
{
	struct forecast_edge *edge = keep_take(f->keep, sizeof *edge);

	if (edge == NULL)
		return;
	*edge = (struct forecast_edge){ *list, task, on_start };
	*list = edge;
}

static void model_edge(struct forecast *f, struct forecast_task *from, struct forecast_task *to, int on_start)
{
	if (from == NULL || to == NULL)
		return;
	model_push(f, &from->dependents, to, on_start);
	to->dependencies++;
}

static struct forecast_task *model_group(struct forecast *f, uint64_t kind, const char *group)
{
	struct forecast_name *name = model_name(f, model_hash(f, kind, group), 1);

	if (name != NULL && name->task == NULL)
		name->task = model_barrier(f);
	return name != NULL ? name->task : NULL;
}

static struct forecast_array *model_array(struct forecast *f, struct forecast_task *node)
{
	if (node != NULL && node->array == NULL && (node->array = keep_take(f->keep, sizeof *node->array)) != NULL) {
		node->array->node = node;
		node->array->gate = model_barrier(f);
		model_edge(f, node->array->gate, node, 0);
	}
	return f->keep->failed ? NULL : node->array;
}

void forecast_index(struct forecast *f, struct forecast_task *t, struct forecast_task *array)
{
	t->array = model_array(f, array);
	if (t->array == NULL)
		return;
	if (!t->running)
		model_edge(f, t->array->gate, t, 0);
	model_edge(f, t, array, 0);
}

int forecast_is_array(const struct dtss_task_spec *spec)
{
	return spec->array != NULL && spec->array[0] != '\0' && spec->array_of == 0;
}

int forecast_is_running(const struct dtss_task_view *view)
{
	return view->attempt_count > 0 && view->attempts[view->attempt_count - 1].state != DTSS_ATTEMPT_ENDED &&
	       view->spec->check_every_ms == 0 && !prefetch_never_started(view);
}

/* t is the task itself, or the gate of its array. */
static void model_dependencies(struct forecast *f, struct forecast_task *t, struct forecast_array *array,
			       const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->after_count; i++) {
		struct forecast_task *dependency = forecast_node(f, spec->after[i].task.v);

		if (spec_when(spec, i) == DTSS_AFTER_EACH && array != NULL)
			model_push(f, &array->each, dependency, 0);
		else
			model_edge(f, dependency, t, spec_when(spec, i) == DTSS_AFTER_STARTED);
	}
	if (spec->after_group != NULL)
		model_edge(f, model_group(f, FORECAST_GROUP, spec->after_group), t, 0);
}

/* Tasks arrive by ID or by finish time. In both orders, a singleton comes after the tasks that it waits for. */
static void model_singleton(struct forecast *f, struct forecast_task *t, struct forecast_task *gate,
			    const struct dtss_task_spec *spec)
{
	struct forecast_name *name = forecast_name(f, FORECAST_SINGLETON, spec, 1);

	if (name == NULL)
		return;
	if (spec->singleton && !t->running && name->task != NULL && name->task->id < t->id)
		model_edge(f, name->task, gate, 0);
	name->task = t;
}

/* The tasks of a queued workflow run wait for the earlier run whose place it will probably take. */
static void model_run(struct forecast *f, struct forecast_task *t, struct forecast_task *gate, const char *group)
{
	const struct node_run *entry = group != NULL ? run_find(f->node, group) : NULL, *first;
	const struct dtss_run *run = entry != NULL ? &entry->record.run : NULL;

	if (entry == NULL || entry->prev == NULL)
		return;
	model_edge(f, t, model_group(f, FORECAST_RUN, group), 0);
	first = run->state == DTSS_RUN_QUEUED ? run_line(f->node, run->schedule, run->owner) : entry;
	for (uint64_t places = run_limit(f->node, run); places > 0 && entry != first; places--)
		entry = entry->prev;
	if (&entry->record.run != run)
		model_edge(f, model_group(f, FORECAST_RUN, entry->record.run.name), gate, 0);
}

struct forecast_task *forecast_add(struct forecast *f, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *spec = view->spec;
	struct forecast_task *t = forecast_node(f, view->id.v), *gate = t;
	struct forecast_array *array = NULL;

	if (t == NULL || t->known)
		return NULL;
	t->known = 1;
	t->arrival_ns = view->created_ns;
	t->running = f->eta != NULL && forecast_is_running(view);
	if (spec->array_of != 0) {
		/* The array of a retried index ended earlier, as far as its dependents were concerned. */
		if (view->retry_of.v == 0 || f->eta != NULL)
			forecast_index(f, t, forecast_node(f, spec->array_of));
		return f->keep->failed ? NULL : t;
	}
	if (forecast_is_array(spec)) {
		if ((array = model_array(f, t)) == NULL)
			return NULL;
		array->max_active = spec->max_active;
		gate = array->gate;
		gate->arrival_ns = view->created_ns;
	}
	gate->earliest_ns = spec->not_before_ns;
	if (!t->running)
		model_dependencies(f, gate, array, spec);
	model_singleton(f, t, gate, spec);
	if (f->eta != NULL)
		model_run(f, t, gate, group_of(spec));
	/* Likewise, a replayed group does not wait for retries that were submitted after it had ended. */
	if (group_of(spec) != NULL && !group_is_final(spec) && (view->retry_of.v == 0 || f->eta != NULL))
		model_edge(f, t, model_group(f, FORECAST_GROUP, group_of(spec)), 0);
	return f->keep->failed ? NULL : gate;
}

/* The private engine does not know how much of each rate has been used. */
static void model_rates(struct forecast *f, struct forecast_task *t)
{
	for (size_t i = 0; t->spec != NULL && i < t->spec->rate_count; i++) {
		const char *key = t->spec->rates[i].key;
		const struct forecast_name *rate = forecast_rate(f, FORECAST_SHARED_RATE, NULL, key, 0);

		if (rate != NULL || (rate = forecast_rate(f, FORECAST_RATE, t->spec->owner, key, 0)) != NULL)
			t->earliest_ns = forecast_max(t->earliest_ns, rate->allowed_ns);
	}
}

/* The engine creates an index only when there is room for it, but the index has waited since its array was submitted. */
void forecast_link(struct forecast *f, struct forecast_task *t)
{
	const struct forecast_task *array = t->array != NULL ? t->array->node : t;

	model_rates(f, t);
	if (array == t || !array->known || t->running)
		return;
	t->arrival_ns = array->arrival_ns;
	for (const struct forecast_edge *each = t->array->each; each != NULL; each = each->next)
		model_edge(f, forecast_find(f, each->task->id + (t->id - array->id)), t, 0);
}

/* ---- specifications ---- */

void forecast_pin_tag(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint64_t worker)
{
	(void)snprintf(ret_tag, DTSS_TAG_LEN_MAX + 1, "dtss:forecast:%llu", (unsigned long long)worker);
}

/* A running task has its worker, and has been charged to its rate limits. */
static void model_waiting_fields(struct dtss_task_spec *copy, const struct dtss_task_spec *spec)
{
	copy->tags = spec->tags;
	copy->tag_count = spec->tag_count;
	copy->user = spec->user;
	copy->secrets = spec->secrets;
	copy->secret_count = spec->secret_count;
	copy->uploads = spec->uploads;
	copy->artifacts = spec->artifacts;
	copy->artifact_count = spec->artifact_count;
	copy->image = spec->image;
	copy->network = spec->network;
	copy->volumes = spec->volumes;
	copy->volume_count = spec->volume_count;
	copy->rates = spec->rates;
	copy->rate_count = spec->rate_count;
	copy->prefer_tags = spec->prefer_tags;
	copy->prefer_tag_count = spec->prefer_tag_count;
	copy->avoid_tags = spec->avoid_tags;
	copy->avoid_tag_count = spec->avoid_tag_count;
}

static const struct dtss_task_spec *model_intern(struct forecast *f, const struct dtss_task_spec *spec)
{
	const size_t len = dtss_spec_encode(spec, f->scratch, f->scratch_cap);
	struct dtss_task_spec *copy;
	uint64_t hash;

	if (len > f->scratch_cap) {
		if ((f->scratch = keep_take(f->keep, 2 * len)) == NULL)
			return NULL;
		f->scratch_cap = 2 * len;
		(void)dtss_spec_encode(spec, f->scratch, f->scratch_cap);
	}
	hash = hash_bytes(f->config.seed, 0, f->scratch, len);
	copy = map_find(&f->specs, hash, model_any, NULL);
	if (copy == NULL && (copy = model_insert(f, &f->specs, hash, sizeof *copy)) != NULL)
		keep_spec(f->keep, copy, spec);
	return copy;
}

const struct dtss_task_spec *forecast_spec(struct forecast *f, const struct dtss_task_spec *spec, uint64_t worker)
{
	static const char *const command[] = { "true" };
	char pin[DTSS_TAG_LEN_MAX + 1];
	const char *const pins[] = { pin };
	struct dtss_task_spec copy = { .size = sizeof copy,
				       .queue = spec->queue,
				       .argv = command,
				       .argc = spec_is_command(spec) ? 1 : 0,
				       .resources = spec->resources,
				       .resource_count = spec->resource_count,
				       .priority = spec->priority,
				       .flags = DTSS_SPEC_HELD,
				       .retry = spec->retry,
				       .owner = spec->owner,
				       .concurrency = spec->concurrency,
				       .concurrency_count = spec->concurrency_count,
				       .fair_key = spec->fair_key };

	if (f->keep->failed)
		return NULL;
	copy.retry.attempts_max = DTSS_ATTEMPTS_MAX; /* The recorded attempts decide how many there are. */
	copy.retry.rule_count = 0;
	if (worker != 0) {
		forecast_pin_tag(pin, worker);
		copy.tags = pins;
		copy.tag_count = 1;
	} else {
		model_waiting_fields(&copy, spec);
	}
	return model_intern(f, &copy);
}
