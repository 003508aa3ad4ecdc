/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "base/check.h"
#include "base/hash.h"
#include "store/memory/memory.h"

/* Those of one task stand together. */
static int memory_rows_is_task(const struct dtss_record *r)
{
	uint32_t shape = record_shape(r->kind);

	return shape == DTSS_SHAPE_TASK || shape == DTSS_SHAPE_ATTEMPT;
}

static uint64_t memory_rows_hash(const struct dtss_record *r)
{
	return hash_bytes(0, r->kind, r->key, r->key_len);
}

static int memory_rows_named_equal(const void *item, const void *key)
{
	const struct memory_row *a = item;
	const struct dtss_record *b = key;

	return a->kind == b->kind && a->key_len == b->key_len && memcmp(a->data + a->len, b->key, a->key_len) == 0;
}

static struct memory_task *memory_rows_task_make(struct memory_rows *m, const struct dtss_mem *mem,
						 const struct dtss_record *records, size_t count)
{
	struct memory_task *t = memory_task_new(mem, records, count);

	if (t == NULL || memory_table_add(&m->tasks, mem, t) == DTSS_OK)
		return t;
	memory_task_free(mem, t);
	return NULL;
}

void memory_rows_task_drop(struct memory_rows *m, const struct dtss_mem *mem, struct memory_task *t)
{
	while (t->indices != NULL)
		memory_history_spare(&m->history, t->indices, &m->unpinned);
	if (t->done)
		memory_history_remove(&m->history, t);
	if (!t->succeeded)
		memory_unpin(m, mem, t->spec);
	memory_table_remove(&m->tasks, mem, t);
	t->older = m->gone;
	m->gone = t;
}

static void memory_rows_task_drop_empty(struct memory_rows *m, const struct dtss_mem *mem, uint64_t id)
{
	struct memory_task *t = memory_table_find(&m->tasks, id);

	if (t != NULL && t->task == NULL && t->spec == NULL && t->attempts == NULL)
		memory_rows_task_drop(m, mem, t);
}

struct memory_task *memory_rows_gone(struct memory_rows *m)
{
	struct memory_task *t = m->gone;

	if (t != NULL)
		m->gone = t->older;
	return t;
}

/*
 * What a record comes to: its task, and the row that will hold it. Records that change mostly keep their length: then the
 * row that is there is claimed, and written over when nothing can go wrong any more.
 */
struct memory_fresh {
	struct memory_task *task; /* NULL: it is of none */
	struct memory_row *row;   /* NULL: it is dropped */
};

static struct memory_row *memory_rows_claim(struct memory_rows *m, const struct memory_task *t,
					    const struct dtss_record *r)
{
	struct memory_row *row = NULL;

	if (r->kind == DTSS_RECORD_META)
		row = m->meta;
	else if (r->kind == DTSS_RECORD_TASK)
		row = t->task;
	else if (r->kind == DTSS_RECORD_ATTEMPT)
		for (row = t->attempts; row != NULL && row->sub > r->sub;)
			row = row->before;
	if (row == NULL || row->sub != r->sub || row->claimed || row->len != r->len || r->key_len > 0)
		return NULL;
	row->claimed = 1;
	return row;
}

static void memory_rows_abort(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *records,
			      size_t count, struct memory_fresh *fresh)
{
	size_t i;

	for (i = 0; i < count; i++) {
		memory_unpin(m, mem, fresh[i].row);
		if (fresh[i].row != NULL && fresh[i].row->claimed)
			fresh[i].row->claimed = 0;
		else
			memory_row_free(mem, fresh[i].row);
		if (memory_rows_is_task(&records[i]))
			memory_rows_task_drop_empty(m, mem, records[i].id);
	}
}

/* r is the first of count. before: what the record in front of it came to, which is mostly of the same task. */
static int memory_rows_prepare_one(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *r,
				   size_t count, struct memory_task *before, struct memory_fresh *f)
{
	int dropped = (r->flags & DTSS_RECORD_DELETE) != 0;

	if (memory_rows_is_task(r)) {
		f->task = before != NULL && before->id == r->id ? before : memory_table_find(&m->tasks, r->id);
		if (f->task == NULL && !dropped)
			f->task = memory_rows_task_make(m, mem, r, count);
		if (f->task == NULL)
			return dropped ? DTSS_OK : DTSS_E_NOMEM;
	}
	if (dropped)
		return DTSS_OK;
	f->row = memory_rows_claim(m, f->task, r);
	if (f->row == NULL)
		f->row = memory_row_new(mem, f->task, r);
	if (memory_pin(m, mem, f->row) < 0) {
		memory_row_free(mem, f->row);
		f->row = NULL;
	}
	return f->row != NULL ? DTSS_OK : DTSS_E_NOMEM;
}

/* Copies the records, and gets all the room that installing them takes. */
static int memory_rows_prepare(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *records,
			       size_t count, struct memory_fresh *fresh)
{
	size_t i, done = 0, archived = m->archive.count;
	int error;

	memset(fresh, 0, count * sizeof fresh[0]);
	for (i = 0; i < count; i++) {
		done += (records[i].flags & DTSS_RECORD_DONE) != 0;
		archived += records[i].kind == DTSS_RECORD_ARCHIVE;
	}
	error = map_reserve(&m->named, mem, count);
	if (error == DTSS_OK)
		error = memory_room(mem, (void **)&m->archive.rows, &m->archive.cap, m->archive.count, archived,
				    sizeof(void *));
	if (error == DTSS_OK)
		error = memory_history_reserve(&m->history, mem, done);
	for (i = 0; i < count && error == DTSS_OK; i++)
		error = memory_rows_prepare_one(m, mem, &records[i], count - i, i > 0 ? fresh[i - 1].task : NULL,
						&fresh[i]);
	if (error < 0)
		memory_rows_abort(m, mem, records, count, fresh);
	return error;
}

/* row takes the place of *at; NULL: the place becomes empty. One that is claimed still has its own record to come. */
static void memory_rows_put(const struct dtss_mem *mem, struct memory_row **at, struct memory_row *row)
{
	struct memory_row *old = *at;

	*at = row;
	if (old != NULL && old != row && !old->claimed)
		memory_row_free(mem, old);
}

static void memory_rows_put_attempt(const struct dtss_mem *mem, struct memory_task *t, uint32_t sub,
				    struct memory_row *row)
{
	struct memory_row **at = &t->attempts, *before;

	while (*at != NULL && (*at)->sub > sub)
		at = &(*at)->before;
	before = *at;
	if (before != NULL && before->sub == sub) {
		before = before->before;
		memory_rows_put(mem, at, row != NULL ? row : before);
	} else if (row != NULL) {
		*at = row;
	}
	if (row != NULL)
		row->before = before;
}

static void memory_rows_put_task(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *r,
				 const struct memory_fresh *f)
{
	struct memory_task *t = f->task;

	DTSS_ASSERT(t != NULL || f->row == NULL);
	if (t == NULL)
		return;
	if (r->kind == DTSS_RECORD_SPEC)
		memory_unpin(m, mem, t->succeeded ? f->row : t->spec);
	if (r->kind == DTSS_RECORD_ATTEMPT)
		memory_rows_put_attempt(mem, t, r->sub, f->row);
	else
		memory_rows_put(mem, r->kind == DTSS_RECORD_TASK ? &t->task : &t->spec, f->row);
	if (f->row != NULL && r->kind == DTSS_RECORD_TASK && (r->flags & DTSS_RECORD_DONE) && !t->done) {
		struct record_end end;

		memory_history_add(&m->history, t);
		t->succeeded = record_end(r->data, r->len, &end) && end.state == DTSS_TASK_SUCCEEDED;
		if (t->succeeded)
			memory_unpin(m, mem, t->spec);
	}
	if (t->done)
		memory_history_count(&m->history, t);
}

static void memory_rows_put_named(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *r,
				  struct memory_row *row)
{
	uint64_t hash = memory_rows_hash(r);
	struct memory_row *old = map_find(&m->named, hash, memory_rows_named_equal, r);

	if (old != NULL) {
		map_remove(&m->named, hash, old);
		memory_row_free(mem, old);
	}
	if (row != NULL)
		map_insert(&m->named, hash, row);
}

static void memory_rows_install(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *r,
				const struct memory_fresh *f)
{
	DTSS_ASSERT(record_shape(r->kind) != 0);
	DTSS_ASSERT((f->row == NULL) == ((r->flags & DTSS_RECORD_DELETE) != 0));
	if (f->row != NULL && f->row->claimed)
		memory_row_fill(f->row, r);
	if (r->kind == DTSS_RECORD_META)
		memory_rows_put(mem, &m->meta, f->row);
	else if (memory_rows_is_task(r))
		memory_rows_put_task(m, mem, r, f);
	else if (r->kind == DTSS_RECORD_ARCHIVE)
		memory_archive_put(&m->archive, mem, r, f->row);
	else
		memory_rows_put_named(m, mem, r, f->row);
}

/* Tasks go last: until then the records of the batch point to them. */
static void memory_rows_drop(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *records,
			     size_t count)
{
	struct memory_task *t;
	size_t i;

	for (i = 0; i < count; i++) {
		int done = records[i].kind == DTSS_RECORD_TASK && (records[i].flags & DTSS_RECORD_DONE);

		t = done ? memory_table_find(&m->tasks, records[i].id) : NULL;
		/* with DELETE it goes; or it was written again after it had been dropped, and is nothing whole */
		if (t != NULL && ((records[i].flags & DTSS_RECORD_DELETE) || t->spec == NULL))
			memory_rows_task_drop(m, mem, t);
		else if (memory_rows_is_task(&records[i]) && (records[i].flags & DTSS_RECORD_DELETE))
			memory_rows_task_drop_empty(m, mem, records[i].id);
	}
}

int memory_rows_commit(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *records,
		       size_t count)
{
	struct memory_fresh *fresh;
	size_t i;
	int error;

	if (count == 0)
		return DTSS_OK;
	fresh = count > SIZE_MAX / sizeof fresh[0] ? NULL : mem->alloc(mem->ctx, count * sizeof fresh[0]);
	if (fresh == NULL)
		return DTSS_E_NOMEM;
	error = memory_rows_prepare(m, mem, records, count, fresh);
	for (i = 0; i < count && error == DTSS_OK; i++)
		memory_rows_install(m, mem, &records[i], &fresh[i]);
	mem->release(mem->ctx, fresh, count * sizeof fresh[0]);
	if (error == DTSS_OK)
		memory_rows_drop(m, mem, records, count);
	return error;
}

void memory_rows_init(struct memory_rows *m)
{
	memset(m, 0, sizeof *m);
	map_init(&m->tasks);
	map_init(&m->named);
	map_init(&m->pins);
}

void memory_rows_fini(struct memory_rows *m, const struct dtss_mem *mem)
{
	size_t cursor = 0;
	void *item;

	DTSS_ASSERT(m->gone == NULL);
	while (map_next(&m->named, &cursor, &item))
		memory_row_free(mem, item);
	memory_row_free(mem, m->meta);
	memory_pins_fini(m, mem);
	memory_table_fini(&m->tasks, mem);
	map_fini(&m->named, mem);
	memory_archive_fini(&m->archive, mem);
	memory_history_fini(&m->history, mem);
}
