/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/sqlite/sqlite.h"

/*
 * How many finished tasks there are, and how many bytes, for each queue and state. Most commits change a few of the sums,
 * again and again; so the newest changes stand together in one row of meta, which is written with each, and go into the table
 * when they are many:
 *
 *      +1, +size ──► s->tallies ──► meta 'tally'     all of them, with each commit
 *                        └────────► tally            when there is no room for another queue or state
 */
static int tally_bind(sqlite3_stmt *st, const struct sqlite_tally *t, const char *queue)
{
	int rc = sqlite3_bind_text(st, 1, queue, (int)t->queue_len, SQLITE_STATIC);

	return rc == SQLITE_OK ? sqlite3_bind_int64(st, 2, t->state) : rc;
}

static int tally_put(struct sqlite_store *s, const struct sqlite_tally *t, const char *queue)
{
	sqlite3_stmt *st = s->statements[STATEMENT_TALLY_ADD];
	int rc = tally_bind(st, t, queue);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 3, t->count);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 4, t->size);
	if (rc == SQLITE_OK)
		rc = sqlite_run(s, STATEMENT_TALLY_ADD);
	if (rc != SQLITE_OK || t->count >= 0)
		return rc;
	rc = tally_bind(s->statements[STATEMENT_TALLY_DROP], t, queue);
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_TALLY_DROP) : rc;
}

/* ---- the row ---- */

static void tally_read(struct sqlite_tallies *all, const void *data, size_t len)
{
	struct wire_in in = wire_part(data, len);
	struct sqlite_tally t;
	const uint8_t *queue;

	all->count = 0;
	while (all->count < SQLITE_TALLIES) {
		memset(&t, 0, sizeof t);
		t.count = (int64_t)wire_get64(&in);
		t.size = (int64_t)wire_get64(&in);
		t.state = wire_get8(&in);
		t.queue_len = wire_get8(&in);
		queue = wire_take(&in, t.queue_len);
		if (in.failed || t.queue_len > sizeof t.queue)
			return;
		memcpy(t.queue, queue, t.queue_len);
		all->all[all->count++] = t;
	}
}

/* What the last commit left there. */
int sqlite_tally_load(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_NUMBER_GET];
	int rc;

	if (s->tallies.loaded)
		return SQLITE_OK;
	rc = sqlite3_bind_text(st, 1, "tally", -1, SQLITE_STATIC);
	if (rc == SQLITE_OK)
		rc = sqlite3_step(st);
	s->tallies.count = 0;
	if (rc == SQLITE_ROW)
		tally_read(&s->tallies, sqlite3_column_blob(st, 0), (size_t)sqlite3_column_bytes(st, 0));
	(void)sqlite3_reset(st); /* says the same again */
	s->tallies.loaded = rc == SQLITE_ROW || rc == SQLITE_DONE;
	return s->tallies.loaded ? SQLITE_OK : rc;
}

int sqlite_tally_write(struct sqlite_store *s)
{
	sqlite3_stmt *put = s->statements[STATEMENT_NUMBER_PUT];
	struct wire_out out = { .buf = s->tallies.row, .cap = sizeof s->tallies.row };
	uint32_t i;
	int rc;

	if (!s->tallies.changed)
		return SQLITE_OK;
	for (i = 0; i < s->tallies.count; i++) {
		const struct sqlite_tally *t = &s->tallies.all[i];

		wire_put64(&out, (uint64_t)t->count);
		wire_put64(&out, (uint64_t)t->size);
		wire_put8(&out, t->state);
		wire_put8(&out, t->queue_len);
		memcpy(wire_room(&out, t->queue_len), t->queue, t->queue_len);
	}
	s->tallies.changed = 0;
	rc = sqlite3_bind_text(put, 1, "tally", -1, SQLITE_STATIC);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob(put, 2, out.buf, (int)out.len, SQLITE_STATIC);
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_NUMBER_PUT) : rc;
}

/* ---- counting ---- */

static int tally_spill(struct sqlite_store *s)
{
	int rc = SQLITE_OK;
	uint32_t i;

	for (i = 0; i < s->tallies.count && rc == SQLITE_OK; i++)
		rc = tally_put(s, &s->tallies.all[i], s->tallies.all[i].queue);
	s->tallies.count = 0;
	return rc;
}

int sqlite_tally(struct sqlite_store *s, const char *queue, size_t queue_len, uint32_t state, int64_t count,
		 int64_t size)
{
	struct sqlite_tally one = { count, size, state, (uint32_t)queue_len, { 0 } }, *t;
	struct sqlite_tallies *all = &s->tallies;
	int rc = sqlite_tally_load(s);
	uint32_t i;

	for (i = 0; i < all->count && rc == SQLITE_OK; i++) {
		t = &all->all[i];
		if (t->state == state && t->queue_len == queue_len && memcmp(t->queue, queue, queue_len) == 0) {
			t->count += count;
			t->size += size;
			all->changed = 1;
			return SQLITE_OK;
		}
	}
	if (rc == SQLITE_OK && queue_len > sizeof one.queue)
		return tally_put(s, &one, queue);
	if (rc == SQLITE_OK && all->count == SQLITE_TALLIES)
		rc = tally_spill(s);
	if (rc != SQLITE_OK)
		return rc;
	memcpy(one.queue, queue, queue_len);
	all->all[all->count++] = one;
	all->changed = 1;
	return SQLITE_OK;
}

void sqlite_tally_forget(struct sqlite_store *s)
{
	s->tallies.loaded = s->tallies.changed = 0;
	s->tallies.count = 0;
}
