/* SPDX-License-Identifier: MIT */
#include "base/check.h"
#include "base/hash.h"
#include "codec/array_labels.h"
#include "codec/record.h"
#include "codec/words.h"
#include "store/memory/memory.h"

/*
 * Eviction of finished tasks, oldest first. A task pins the IDs of its dependencies until it succeeds or is dropped, because it
 * or its retry needs their results (S33). A pinned task is spared when its turn comes, and is evicted when its last pin goes.
 * Spared tasks do not count towards the limits; otherwise they would displace new results before anyone could read those.
 * An index is likewise spared until the latest try of its array is evicted, unless the spared tasks have reached the limits too.
 */
struct memory_pin {
	uint64_t id;
	size_t dependents;
	struct memory_task *spared;
};

static int pin_equal(const void *pin, const void *id)
{
	return ((const struct memory_pin *)pin)->id == *(const uint64_t *)id;
}

static struct memory_pin *pin_find(const struct memory_rows *m, uint64_t id)
{
	return map_find(&m->pins, hash_word(id), pin_equal, &id);
}

static size_t pin_dependencies(const struct memory_row *row, const uint8_t **ret_ids)
{
	struct words_spec spec;

	*ret_ids = NULL;
	if (row == NULL || row->kind != DTSS_RECORD_SPEC || row->len < RECORD_SPEC_AT ||
	    !words_open(&spec, row->data + RECORD_SPEC_AT, row->len - RECORD_SPEC_AT))
		return 0;
	return words_dependencies(&spec, ret_ids);
}

static void pin_release(struct memory_rows *m, const struct dtss_mem *mem, const uint8_t *ids, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct memory_pin *pin = pin_find(m, wire_load64(ids + 8 * i));

		DTSS_ASSERT(pin != NULL);
		if (--pin->dependents > 0)
			continue;
		while (pin->spared != NULL)
			memory_history_spare(&m->history, pin->spared, &m->unpinned);
		map_remove(&m->pins, hash_word(pin->id), pin);
		mem->release(mem->ctx, pin, sizeof *pin);
	}
}

int memory_pin(struct memory_rows *m, const struct dtss_mem *mem, const struct memory_row *row)
{
	const uint8_t *ids;
	const size_t count = pin_dependencies(row, &ids);

	for (size_t i = 0; i < count; i++) {
		const uint64_t id = wire_load64(ids + 8 * i);
		struct memory_pin *pin = pin_find(m, id);

		if (pin == NULL) {
			if (map_reserve(&m->pins, mem, 1) < 0 || (pin = mem->alloc(mem->ctx, sizeof *pin)) == NULL) {
				pin_release(m, mem, ids, i);
				return DTSS_E_NOMEM;
			}
			*pin = (struct memory_pin){ .id = id };
			map_insert(&m->pins, hash_word(id), pin);
		}
		pin->dependents++;
	}
	return DTSS_OK;
}

void memory_unpin(struct memory_rows *m, const struct dtss_mem *mem, const struct memory_row *row)
{
	const uint8_t *ids;
	const size_t count = pin_dependencies(row, &ids);

	pin_release(m, mem, ids, count);
}

void memory_pins_fini(struct memory_rows *m, const struct dtss_mem *mem)
{
	void *pin;

	for (size_t cursor = 0; map_next(&m->pins, &cursor, &pin);)
		mem->release(mem->ctx, pin, sizeof(struct memory_pin));
	map_fini(&m->pins, mem);
}

/* Returns the task's retry, or the task that it retries, or 0. A retry has the greater ID, so every walk ends. */
static uint64_t evict_neighbour(const struct memory_rows *m, uint64_t id, int later)
{
	const struct memory_task *t = memory_table_find(&m->tasks, id);
	uint64_t other;

	if (t == NULL || t->task == NULL || t->task->len < WIRE_HEADER + 8 + RECORD_TASK_VALUE)
		return 0;
	if (later) {
		other = record_links(t->task->data, t->task->len).successor;
		return other > id ? other : 0;
	}
	other = wire_load64(t->task->data + WIRE_HEADER + 8);
	return other < id ? other : 0;
}

/* A dependency stands for its retries, and the retry of an array also for the indices that had succeeded before it. */
static struct memory_pin *evict_lineage_pin(const struct memory_rows *m, uint64_t id)
{
	struct memory_pin *pin = NULL;

	for (int later = 0; later <= 1; later++)
		for (uint64_t at = id; at != 0 && pin == NULL; at = evict_neighbour(m, at, later))
			pin = pin_find(m, at);
	return pin;
}

/* Returns the latest try of the array if that is another task, and the store has room to spare one more. */
static struct memory_task *evict_keeper(const struct memory_rows *m, const struct memory_task *t, uint64_t array)
{
	for (uint64_t next = array; next != 0; next = evict_neighbour(m, next, 1))
		array = next;
	if (array == 0 || array == t->id || m->history.spared_count >= DTSS_MEMORY_HISTORY_MAX ||
	    m->history.spared_results >= DTSS_MEMORY_RESULT_BYTES_MAX)
		return NULL;
	return memory_table_find(&m->tasks, array);
}

/* Decoding is skipped for most tasks: an index has a label, and the earlier try of an array has a retry. */
static int evict_may_be_in_array(const struct memory_rows *m, const struct memory_task *t)
{
	struct words_spec spec;

	if (t->spec == NULL || t->spec->len < RECORD_SPEC_AT ||
	    !words_open(&spec, t->spec->data + RECORD_SPEC_AT, t->spec->len - RECORD_SPEC_AT))
		return 0;
	return m->pins.count > 0 || spec.labels > 0 || evict_neighbour(m, t->id, 1) != 0;
}

/* Finds the list in which the task is spared, or NULL. Decoding can fail with DTSS_E_NOMEM. */
static int evict_find_list(const struct memory_store *m, const struct memory_task *t, struct memory_task ***ret_list)
{
	struct memory_pin *pin = m->rows.pins.count > 0 ? evict_lineage_pin(&m->rows, t->id) : NULL;
	struct memory_task *keeper = NULL;
	struct dtss_task_spec *spec;

	if (pin == NULL && evict_may_be_in_array(&m->rows, t)) {
		const int error =
			spec_decode(t->spec->data + RECORD_SPEC_AT, t->spec->len - RECORD_SPEC_AT, m->mem, &spec);

		if (error < 0)
			return error;
		pin = evict_lineage_pin(&m->rows, spec_array_origin(spec));
		if (spec->array != NULL)
			keeper = evict_keeper(&m->rows, t, spec->array_of != 0 ? spec_array_origin(spec) : t->id);
		dtss_spec_free(spec, m->mem);
	}
	if (pin != NULL)
		*ret_list = &pin->spared;
	else if (keeper != NULL)
		*ret_list = &keeper->indices;
	else
		*ret_list = NULL;
	return DTSS_OK;
}

static int evict_is_due(const struct memory_store *m)
{
	const struct memory_history *h = &m->rows.history;

	return h->count - h->spared_count > DTSS_MEMORY_HISTORY_MAX || h->bytes > MEMORY_HISTORY_BYTES_MAX ||
	       m->results.bytes > DTSS_MEMORY_RESULT_BYTES_MAX + h->spared_results;
}

int memory_evict(struct memory_store *m)
{
	struct memory_task *t = m->rows.unpinned;
	struct memory_task **list = NULL;

	if (t == NULL && evict_is_due(m))
		t = m->rows.history.next;
	/* Without memory, the next commit tries again. */
	if (t == NULL || evict_find_list(m, t, &list) == DTSS_E_NOMEM)
		return 0;
	/* Safe to delete: the task has finished and is past the store's limits, and no dependent or array keeps it. */
	if (list == NULL) {
		memory_rows_task_drop(&m->rows, m->mem, t);
		return 1;
	}
	for (const struct memory_row *row = t->attempts; t->spared_link == NULL && row != NULL; row = row->before)
		t->spared_results += memory_log_bytes(&m->results, record_fence(row->data, row->len));
	memory_history_spare(&m->rows.history, t, list);
	return 1;
}
