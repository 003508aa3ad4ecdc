/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/sqlite/sqlite.h"

/* How much history there is: the table, and what newer commits add to it. */

/* Looks for the sum among those from `from` on, and adds it if it is not there. */
static struct dtss_sum *sums_of(struct sqlite_store *s, size_t from, const char *queue, size_t queue_len,
				uint32_t state)
{
	struct dtss_sum *sum;
	char *copy;
	size_t i;

	for (i = from; i < s->sum_count; i++) {
		sum = &s->sums[i];
		if (sum->state == state && strncmp(sum->queue, queue, queue_len) == 0 && sum->queue[queue_len] == '\0')
			return sum;
	}
	copy = sqlite_bytes(s, queue_len + 1);
	if (copy == NULL || sqlite_grow((void **)&s->sums, &s->sum_cap, s->sum_count, sizeof *s->sums) < 0)
		return NULL;
	memcpy(copy, queue, queue_len);
	copy[queue_len] = '\0';
	sum = &s->sums[s->sum_count++];
	memset(sum, 0, sizeof *sum);
	sum->queue = copy;
	sum->state = state;
	return sum;
}

static int sums_add(struct dtss_sum *sum, int64_t count, int64_t size)
{
	if (sum == NULL)
		return DTSS_E_NOMEM;
	sum->count += (uint64_t)count;
	sum->bytes += (uint64_t)size;
	return DTSS_OK;
}

static int sums_table(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_TALLIES];
	int rc, error = DTSS_OK;

	while ((rc = sqlite3_step(st)) == SQLITE_ROW && error == DTSS_OK) {
		const char *queue = (const char *)sqlite3_column_text(st, 0);
		size_t len = (size_t)sqlite3_column_bytes(st, 0);
		uint32_t state = (uint32_t)sqlite3_column_int(st, 1);

		/* Each row is a new sum, and searching for it would take quadratic time. */
		error = sums_add(queue != NULL ? sums_of(s, s->sum_count, queue, len, state) : NULL,
				 sqlite3_column_int64(st, 2), sqlite3_column_int64(st, 3));
	}
	(void)sqlite3_reset(st); /* says the same again */
	return error < 0 || rc == SQLITE_DONE ? error : sqlite_fail(s, s->reader, rc);
}

/* Those that are empty say nothing. */
static void sums_pack(struct sqlite_store *s)
{
	size_t i, count = 0;

	for (i = 0; i < s->sum_count; i++)
		if (s->sums[i].count != 0)
			s->sums[count++] = s->sums[i];
	s->sum_count = count;
}

int sqlite_sums(struct sqlite_store *s, struct dtss_store_done *done)
{
	int rc = sqlite_tally_load(s), error;
	uint32_t i;

	s->sum_count = 0;
	if (rc == SQLITE_OK)
		rc = sqlite_retention_flags(s, &done->u.sums.flags);
	if (rc != SQLITE_OK && rc != SQLITE_DONE)
		return sqlite_fail(s, s->writer, rc);
	error = sums_table(s);
	for (i = 0; i < s->tallies.count && error == DTSS_OK; i++) {
		const struct sqlite_tally *t = &s->tallies.all[i];

		error = sums_add(sums_of(s, 0, t->queue, t->queue_len, t->state), t->count, t->size);
	}
	sums_pack(s);
	done->u.sums.sums = s->sums;
	done->u.sums.count = s->sum_count;
	return error;
}
