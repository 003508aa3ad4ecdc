/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "codec/record.h"
#include "codec/words.h"
#include "store/postgres/changes.h"

/* Reduces a run of batches to the newest record of each key, and turns those into the arrays that apply() takes. */

struct columns {
	struct pg_param *dropped, *removed, *groups;
	struct pg_param *id, *record, *finished_ns, *retried, *attempt, *fence, *spec, *queue, *name, *labels, *input;
	struct pg_param *attempt_id, *attempt_n, *attempt_fence, *attempt_record;
	struct pg_param *named_kind, *named_name, *named_record;
};

/* ---- merging ---- */

/* The kind of the row that holds the record. */
static uint32_t row_kind(const struct dtss_record *r)
{
	return r->kind == DTSS_RECORD_SPEC || (r->kind == DTSS_RECORD_ATTEMPT && r->sub == 1) ? DTSS_RECORD_TASK :
												r->kind;
}

static int same_row(const struct dtss_record *a, const struct dtss_record *b)
{
	if (a->id != b->id || row_kind(a) != row_kind(b))
		return 0;
	if (row_kind(a) != DTSS_RECORD_TASK && a->sub != b->sub)
		return 0;
	return a->key_len == b->key_len && (a->key_len == 0 || memcmp(a->key, b->key, a->key_len) == 0);
}

static uint32_t *slot_of(const struct changes *c, const struct dtss_record *r)
{
	uint64_t hash = r->key_len > 0 ? word_add(r->kind, r->key, r->key_len) : r->id;
	size_t at = (size_t)word_end(hash + (r->sub > 1 ? (uint64_t)r->sub << 48 : 0)) & c->mask;

	while (c->slots[at] != 0 && !same_row(c->list[c->slots[at] - 1].key, r))
		at = (at + 1) & c->mask;
	return &c->slots[at];
}

static struct change *change_of(struct changes *c, const struct dtss_record *r)
{
	uint32_t *slot = slot_of(c, r);

	if (*slot == 0) {
		c->list[c->count] = (struct change){ .key = r };
		*slot = ++c->count;
	}
	return &c->list[*slot - 1];
}

/* apply() drops tasks before it writes the other changes, and removes finished tasks after them. */
static void merge(struct changes *c, const struct columns *columns, const struct dtss_record *r)
{
	struct change *change;

	if (r->kind == DTSS_RECORD_META) {
		c->meta = r;
		return;
	}
	if (r->kind == DTSS_RECORD_TASK && r->flags == (DTSS_RECORD_DELETE | DTSS_RECORD_DONE)) {
		pg_array_int(columns->removed, r->id);
		return;
	}
	change = change_of(c, r);
	if (r->kind == DTSS_RECORD_TASK && r->flags == DTSS_RECORD_DELETE) {
		pg_array_int(columns->dropped, r->id);
		*change = (struct change){ .key = r, .needs_apply = 1 };
	} else if (r->kind == DTSS_RECORD_SPEC) {
		change->spec = r;
	} else if (r->kind == DTSS_RECORD_ATTEMPT && r->sub == 1) {
		change->attempt = r;
	} else {
		change->record = r;
	}
}

/* ---- columns ---- */

static int is_deleted(const struct dtss_record *r)
{
	return (r->flags & DTSS_RECORD_DELETE) != 0;
}

static void add_record(struct pg_param *array, const struct dtss_record *r)
{
	pg_array_bytes(array, r != NULL ? r->data : NULL, r != NULL && !is_deleted(r) ? r->len : 0);
}

static void add_optional(struct pg_param *array, int present, uint64_t value)
{
	if (present)
		pg_array_int(array, value);
	else
		pg_array_null(array);
}

static void add_hash(struct pg_param *hashes, uint64_t hash)
{
	struct buffer *text = &hashes->buf;
	char number[24];

	if (hashes->is_array)
		pg_array_int(hashes, hash);
	else
		buffer_add(text, number,
			   (size_t)snprintf(number, sizeof number, "%c%" PRId64, text->len == 0 ? '{' : ',',
					    (int64_t)hash));
}

/* The hashes of labels, dependencies and ancestors. Arrays cannot be nested, so an array gets them as text, and a row as an array. */
static int add_labels(struct pg_param *to, const struct words_spec *spec)
{
	uint64_t words[WORDS_MAX], ancestors[WORDS_ANCESTORS_MAX];
	struct pg_param hashes = { 0 };
	const uint8_t *ids;
	size_t count = spec->labels > 0 ? words_labels(spec, words) : 0, dependencies = words_dependencies(spec, &ids);
	const size_t ancestor_count = words_ancestors(spec, ancestors);
	const int has_hashes = count + dependencies + ancestor_count > 0;
	int error;

	if (!to->is_array && has_hashes)
		pg_array_init(&hashes, PG_INT8);
	for (size_t i = 1; i < count; i += 2)
		add_hash(&hashes, words[i]);
	for (size_t i = 0; i < dependencies; i++)
		add_hash(&hashes, word_of_dependency(wire_load64(ids + 8 * i)));
	for (size_t i = 0; i < ancestor_count; i++)
		add_hash(&hashes, ancestors[i]);
	if (to->is_array && has_hashes)
		buffer_add(&hashes.buf, "}", 1);
	pg_param_seal(&hashes);
	pg_array_bytes(to, hashes.data, hashes.len);
	error = hashes.buf.failed ? DTSS_E_NOMEM : DTSS_OK;
	buffer_free(&hashes.buf);
	return error;
}

static int open_spec(const struct dtss_record *r, struct words_spec *words)
{
	return !is_deleted(r) && words_open(words, (const uint8_t *)r->data + RECORD_SPEC_AT, r->len - RECORD_SPEC_AT);
}

static int add_spec(const struct columns *columns, const struct dtss_record *r)
{
	const uint8_t *data = r != NULL ? (const uint8_t *)r->data + RECORD_SPEC_AT : NULL;
	struct words_spec words = { 0 };
	struct dtss_task_spec *spec;
	uint64_t input = 0;
	int valid = r != NULL && open_spec(r, &words);

	if (valid && data[4] != WIRE_FORMAT_FIRST) { /* The first format has no input. */
		int error = dtss_spec_decode(data, r->len - RECORD_SPEC_AT, dtss_mem_libc(), &spec);

		if (error == DTSS_E_NOMEM)
			return error;
		if (error == DTSS_OK) {
			input = spec->input;
			dtss_spec_free(spec, dtss_mem_libc());
		}
	}
	add_record(columns->spec, r);
	pg_array_text(columns->queue, valid ? words.queue.text : NULL);
	pg_array_text(columns->name, valid ? words.name.text : NULL);
	add_optional(columns->input, input != 0, DTSS_INPUT_FENCE(input));
	return add_labels(columns->labels, &words);
}

/* The order is that of PG_TASK_FIELDS. */
static int add_fields(const struct columns *columns, const struct change *change)
{
	const struct dtss_record *attempt = change->attempt;

	pg_array_int(columns->id, change->key->id);
	add_record(columns->record, change->record);
	add_record(columns->attempt, attempt);
	add_optional(columns->fence, attempt != NULL, attempt != NULL ? record_fence(attempt->data, attempt->len) : 0);
	return add_spec(columns, change->spec);
}

int pg_change_fields(struct pg_param *row, const struct change *change)
{
	struct columns c = { 0 };

	c.id = c.record = c.attempt = c.fence = c.spec = c.queue = c.name = c.input = c.labels = row;
	return add_fields(&c, change);
}

static int add_task(const struct columns *columns, const struct change *change)
{
	const struct dtss_record *task = change->record;
	int done = task != NULL && (task->flags & DTSS_RECORD_DONE) != 0;
	struct record_end end = { 0 };

	if (done && !record_end(task->data, task->len, &end))
		return DTSS_E_CORRUPT;
	add_optional(columns->finished_ns, done, (uint64_t)end.finished_ns);
	add_optional(columns->retried, done, done && record_links(task->data, task->len).successor != 0);
	return add_fields(columns, change);
}

static int add_change(const struct columns *columns, const struct change *change)
{
	const struct dtss_record *r = change->record;

	if (row_kind(change->key) == DTSS_RECORD_TASK)
		return add_task(columns, change);
	if (r->kind == DTSS_RECORD_ATTEMPT) {
		pg_array_int(columns->attempt_id, r->id);
		pg_array_int(columns->attempt_n, r->sub);
		pg_array_int(columns->attempt_fence, record_fence(r->data, r->len));
		add_record(columns->attempt_record, r);
	} else {
		pg_array_int(columns->named_kind, r->kind);
		pg_array_bytes(columns->named_name, r->key_len > 0 ? r->key : "", r->key_len);
		add_record(columns->named_record, r);
	}
	return DTSS_OK;
}

static enum group group_of(const struct change *change)
{
	const struct dtss_record *task = change->record, *spec = change->spec, *attempt = change->attempt;
	struct words_spec words;

	if (task == NULL || task->kind != DTSS_RECORD_TASK || (attempt != NULL && is_deleted(attempt)))
		return GROUP_OTHER;
	if (spec == NULL)
		return task->flags & DTSS_RECORD_DONE ? GROUP_FINISHED : GROUP_CHANGED;
	if (!open_spec(spec, &words) || words.queue.text == NULL || words.name.text == NULL)
		return GROUP_OTHER;
	return task->flags & DTSS_RECORD_DONE ? GROUP_NEW_FINISHED : GROUP_NEW;
}

static void classify(struct changes *c)
{
	for (size_t i = 0; i < c->count; i++) {
		struct change *change = &c->list[i];
		const struct dtss_record task = { .kind = DTSS_RECORD_TASK, .id = change->key->id };
		uint32_t slot = row_kind(change->key) == DTSS_RECORD_ATTEMPT ? *slot_of(c, &task) : 0;

		change->group = group_of(change);
		if (slot != 0)
			c->list[slot - 1].needs_apply = 1;
	}
}

static void columns_init(struct columns *c, struct pg_params *params)
{
	c->groups = pg_array(params, PG_INT8);
	c->id = pg_array(params, PG_INT8);
	c->record = pg_array(params, PG_BYTEA);
	c->finished_ns = pg_array(params, PG_INT8);
	c->retried = pg_array(params, PG_INT8);
	c->attempt = pg_array(params, PG_BYTEA);
	c->fence = pg_array(params, PG_INT8);
	c->spec = pg_array(params, PG_BYTEA);
	c->queue = pg_array(params, PG_TEXT);
	c->name = pg_array(params, PG_TEXT);
	c->labels = pg_array(params, PG_TEXT);
	c->input = pg_array(params, PG_INT8);
	c->attempt_id = pg_array(params, PG_INT8);
	c->attempt_n = pg_array(params, PG_INT8);
	c->attempt_fence = pg_array(params, PG_INT8);
	c->attempt_record = pg_array(params, PG_BYTEA);
	c->named_kind = pg_array(params, PG_INT8);
	c->named_name = pg_array(params, PG_BYTEA);
	c->named_record = pg_array(params, PG_BYTEA);
}

int pg_changes_add(const struct changes *c, struct pg_params *params)
{
	struct columns columns;
	int error = DTSS_OK;

	columns_init(&columns, params);
	for (enum group group = GROUP_FINISHED; group <= GROUP_OTHER; group++) {
		for (size_t i = 0; i < c->count && error == DTSS_OK; i++)
			if (c->list[i].group == group)
				error = add_change(&columns, &c->list[i]);
		pg_array_int(columns.groups, columns.id->count); /* where the group ends */
	}
	return error;
}

int pg_changes_merge(struct changes *c, struct pg_params *params, const struct pg_batches *batches)
{
	struct pg_param *meta = &params->list[params->count];
	struct columns columns;
	size_t records = 1;
	int error;

	pg_null(params, PG_BYTEA);
	columns.dropped = pg_array(params, PG_INT8);
	columns.removed = pg_array(params, PG_INT8);
	for (size_t i = 0; i < batches->count; i++)
		records += batches->list[i]->record_count;
	c->count = 0;
	c->meta = NULL;
	c->mask = 1;
	while (c->mask < 2 * records)
		c->mask = 2 * c->mask + 1;
	c->list = calloc(records, sizeof *c->list);
	c->slots = calloc(c->mask + 1, sizeof *c->slots);
	error = c->list != NULL && c->slots != NULL ? DTSS_OK : DTSS_E_NOMEM;
	for (size_t i = 0; i < batches->count && error == DTSS_OK; i++)
		for (size_t r = 0; r < batches->list[i]->record_count; r++)
			merge(c, &columns, &batches->list[i]->records[r]);
	if (error == DTSS_OK)
		classify(c);
	if (c->meta != NULL) {
		meta->data = c->meta->data;
		meta->len = is_deleted(c->meta) ? 0 : c->meta->len;
	}
	free(c->slots);
	return error;
}
