/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/indices.h"
#include "codec/spec.h"
#include "core/array/array_items.h"
#include "core/engine.h"
#include "core/flow/flow.h"
#include "core/deps/retry.h"

/*
 * The specification of an index: that of its array without what the array itself waits for, and with what tells the index
 * apart. Only its number differs from one to the next, so it is made once:
 *
 *      [ struct array_index | env … DTSS_ARRAY_COUNT, INDEX, MAX, MIN, TASK | labels … dtss:array ]
 *          └──► the array's, decoded, whose strings are used
 *
 * Where the array itself says COUNT, MAX and MIN, they stay: a retry has fewer indices, which still are so many of a whole.
 */
#define SAMPLE_DIGITS 16 /* of an id, and NUL */

struct array_index {
	struct dtss_task_spec spec;
	struct dtss_task_spec *whole;
	size_t size; /* of this block */
	char index[SAMPLE_DIGITS], task[SAMPLE_DIGITS], count[SAMPLE_DIGITS], min[SAMPLE_DIGITS], max[SAMPLE_DIGITS];
	struct dtss_after *after; /* as many as the array has */
	uint8_t *when;
	struct dtss_pair *item; /* NULL: the array has no items. */
	struct item_cursor cursor;
	const char **argv; /* These two are for array_items_expand(). */
	char *text;
	struct dtss_pair pairs[];
};

static void sample_number(char text[SAMPLE_DIGITS], uint64_t number)
{
	char digits[SAMPLE_DIGITS];
	size_t count = 0, i;

	DTSS_ASSERT(number <= DTSS_TASK_ID_MAX);
	do {
		digits[count++] = (char)('0' + number % 10);
		number /= 10;
	} while (number);
	for (i = 0; i < count; i++)
		text[i] = digits[count - 1 - i];
	text[count] = 0;
}

/* env: room for all. */
static void sample_env(struct array_index *m, struct dtss_pair *env)
{
	const struct dtss_pair own[SPEC_ARRAY_ENVS] = { { SPEC_ARRAY_ENV "COUNT", m->count },
							{ SPEC_ARRAY_ENV "INDEX", m->index },
							{ SPEC_ARRAY_ENV "MAX", m->max },
							{ SPEC_ARRAY_ENV "MIN", m->min },
							{ SPEC_ARRAY_ENV "TASK", m->task } };

	size_t count = m->whole->env_count, i, j;

	DTSS_ASSERT(count + SPEC_ARRAY_ENVS <= DTSS_ENV_MAX);
	if (count)
		memcpy(env, m->whole->env, count * sizeof *env);
	for (i = 0; i < SPEC_ARRAY_ENVS; i++) {
		for (j = 0; j < m->whole->env_count && strcmp(env[j].name, own[i].name) != 0; j++)
			;
		if (j == m->whole->env_count)
			env[count++] = own[i];
	}
	DTSS_ASSERT(count <= DTSS_ENV_MAX);
	m->spec.env = env;
	m->spec.env_count = count;
}

static void sample_labels(struct array_index *m, struct dtss_pair *labels)
{
	DTSS_ASSERT(m->whole->label_count < DTSS_LABELS_MAX);
	if (m->whole->label_count)
		memcpy(labels, m->whole->labels, m->whole->label_count * sizeof *labels);
	labels[m->whole->label_count].name = DTSS_LABEL_ARRAY;
	labels[m->whole->label_count].value = m->task;
	m->spec.labels = labels;
	m->spec.label_count = m->whole->label_count + 1;
	DTSS_ASSERT(m->spec.label_count <= DTSS_LABELS_MAX);
}

/* An index names the parents of its array so that it gets their results. All of that holds, since the array has begun, and an
 * array that it follows has at least started. */
static void sample_after(struct array_index *m)
{
	size_t i;

	DTSS_ASSERT(m->whole->after_count <= DTSS_AFTER_MAX);
	DTSS_ASSERT(m->spec.after_count == m->whole->after_count);
	for (i = 0; i < m->whole->after_count; i++) {
		uint32_t when = spec_when(m->whole, i);

		m->when[i] = (uint8_t)(when == DTSS_AFTER_EACH ? DTSS_AFTER_STARTED : when);
		m->after[i] = (struct dtss_after){ m->whole->after[i].task, after_held(m->when[i]), 0 };
	}
}

static void sample_spec(struct array_index *m, const struct array *a)
{
	const uint64_t count = a->task->kin->links.array.count;
	struct dtss_task_spec *spec = &m->spec;

	*spec = *m->whole;
	spec_drop_key(spec);
	spec->after = spec->after_count ? m->after : NULL;
	spec->after_when = spec->after_when ? m->when : NULL;
	sample_after(m);
	spec->awaits = NULL;
	spec_drop_run(spec);
	spec->singleton = 0;
	spec->after_group = NULL;
	spec->not_before_ns = 0;
	spec->flags &= ~(uint32_t)DTSS_SPEC_HELD;
	spec->notify_run = NULL;
	spec->notify_on = 0;
	spec->max_active = 0;
	spec->max_failed = 0;
	spec->items = NULL;
	spec->array = m->index;
	spec->array_of = a->task->ready.id;
	sample_number(m->task, a->task->ready.id);
	sample_number(m->count, count);
	sample_number(m->min, indices_from(m->whole->array, 0));
	sample_number(m->max, spec_has_all_items(m->whole) ? count - 1 : indices_last(m->whole->array));
	sample_env(m, m->pairs);
	if (flow_of(a->task) & FLOW_HAS_ITEMS || m->whole->items)
		m->item = &m->pairs[spec->env_count++];
	sample_labels(m, m->pairs + spec->env_count);
}

/* An index does not wait for the group, so only this label tells its worker to provide the group's outcome. */
static void sample_label_final(struct array_index *m)
{
	static const struct dtss_pair label = { DTSS_LABEL_FINAL, "1" };

	for (size_t i = 0; i < m->spec.label_count; i++)
		if (strcmp(m->spec.labels[i].name, label.name) == 0)
			return;
	if (group_is_final(m->whole) && m->spec.label_count < DTSS_LABELS_MAX)
		m->pairs[m->spec.env_count + m->spec.label_count++] = label;
}

static int sample_make(struct dtss_sched *s, struct array *a)
{
	struct dtss_task_spec *whole;
	struct array_index *m;
	size_t pairs, size, argc;
	int error = dtss_spec_decode(task_spec(a->task), a->task->spec_len, &s->mem, &whole);

	if (error)
		return error;
	DTSS_ASSERT(whole->array && !whole->array_of);
	DTSS_ASSERT(!a->sample);
	pairs = whole->env_count + SPEC_ARRAY_ENVS + whole->label_count + SPEC_ARRAY_LABELS +
		2; /* The item and the final label may follow. */
	size = sizeof *m + pairs * sizeof *m->pairs + whole->after_count * (sizeof *m->after + sizeof *m->when);
	argc = whole->items ? whole->argc : 0;
	size += whole->items ? argc * sizeof *m->argv + (size_t)array_items_room(whole) : 0;
	m = sched_alloc(s, size);
	if (!m) {
		dtss_spec_free(whole, &s->mem);
		return DTSS_E_NOMEM;
	}
	memset(m, 0, size);
	m->size = size;
	m->whole = whole;
	m->after = (struct dtss_after *)(void *)(m->pairs + pairs);
	m->argv = (const char **)(void *)(m->after + whole->after_count);
	m->when = (uint8_t *)(m->argv + argc);
	m->text = (char *)m->when + whole->after_count;
	sample_spec(m, a);
	if (sched_since(s, RULES_0_4))
		sample_label_final(m);
	a->sample = m;
	return 0;
}

void array_sample_free(struct dtss_sched *s, struct array *a)
{
	if (!a->sample)
		return;
	DTSS_ASSERT(a->sample->whole != NULL);
	DTSS_ASSERT(a->sample->size >= sizeof *a->sample);
	dtss_spec_free(a->sample->whole, &s->mem);
	sched_free(s, a->sample, a->sample->size);
	a->sample = NULL;
}

/* Among equals the lower ID goes first, so the whole lead would run before the first index of its follower. */
int32_t array_index_priority(const struct dtss_sched *s, const struct array *a)
{
	const struct dtss_queue_policy *policy = &a->task->queue->policy;
	const int is_capped = queue_policy_has(policy, DTSS_QUEUE_MAX_PRIORITY) && sched_since(s, RULES_0_5);
	const int64_t cap = is_capped ? policy->values[DTSS_QUEUE_MAX_PRIORITY] : INT32_MAX;
	const int32_t priority = a->task->ready.priority;

	return a->lead_count && priority < cap && follow_competes(a) ? priority + 1 : priority;
}

int array_sample(struct dtss_sched *s, struct array *a, uint64_t from, const struct dtss_task_spec **ret_spec,
		 uint64_t *ret_index)
{
	int error = a->sample ? 0 : sample_make(s, a);

	if (error)
		return error;
	DTSS_ASSERT(a->sample != NULL);
	*ret_index = indices_from(a->sample->whole->array, from);
	DTSS_ASSERT(*ret_index != INDICES_END);
	sample_number(a->sample->index, *ret_index);
	if (a->sample->item && a->sample->whole->items) {
		array_items_expand(a->sample->whole, &a->sample->cursor, *ret_index, a->sample->text, a->sample->argv);
		*a->sample->item = (struct dtss_pair){ SPEC_ITEM_ENV, a->sample->text };
		a->sample->spec.argv = a->sample->argv;
	} else if (a->sample->item) {
		*a->sample->item =
			(struct dtss_pair){ SPEC_ITEM_ENV, pending_item(s, a->task, &a->sample->cursor, *ret_index) };
		if (!a->sample->item->value)
			return DTSS_E_CORRUPT;
	}
	if (a->lead_count) { /* else it waits for nobody */
		sample_after(a->sample);
		(void)follow_may(s, a, *ret_index, a->sample->after, a->sample->when);
	}
	a->sample->spec.priority = array_index_priority(s, a);
	a->sample->spec.timeout_ms = record_timeout_ms(&a->task->kin->links, a->sample->whole->timeout_ms);
	*ret_spec = &a->sample->spec;
	return 0;
}
