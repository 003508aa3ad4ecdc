/* SPDX-License-Identifier: MIT */
#include "codec/record.h"
#include "store/sqlite/sqlite.h"

/*
 * A task leaves the history with all that belongs to it. Its records are small; its output may be long, and then goes piece
 * by piece, with the next transactions: nobody waits for it, and after a crash the table gone still knows what is left.
 *
 *      history ──► fences ──► log      as much as the transaction may take away
 *                    └──────► gone     of the others, until sqlite_sweep() has come to them
 */
#define SQLITE_SWEEP_ROW 4096 /* bytes that a row of output costs beside its own */

/*
 * Deletes one attempt's output. *ret_left is 1 if there is more than the transaction may delete. Safe to delete: the attempt's
 * task is being removed, or has been removed and is listed in the table gone.
 */
static int sqlite_output_drop(struct sqlite_store *s, uint64_t fence, int *ret_left)
{
	sqlite3_stmt *sizes = s->statements[STATEMENT_LOG_SIZES], *drop = s->statements[STATEMENT_LOG_DROP];
	int rc = sqlite_ask(s, STATEMENT_LOG_SIZES, fence), rows = 0;
	sqlite3_int64 stream = 0, offset = 0;

	for (; rc == SQLITE_ROW && s->sweep_left > 0; rows++) {
		stream = sqlite3_column_int64(sizes, 0);
		offset = sqlite3_column_int64(sizes, 1);
		s->sweep_left -= sqlite3_column_int64(sizes, 2) + SQLITE_SWEEP_ROW;
		rc = sqlite3_step(sizes);
	}
	*ret_left = rc == SQLITE_ROW;
	(void)sqlite3_reset(sizes); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return rc;
	if (rows == 0)
		return SQLITE_OK;
	rc = sqlite3_bind_int64(drop, 2, stream);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(drop, 3, offset);
	return rc == SQLITE_OK ? sqlite_run_with(s, STATEMENT_LOG_DROP, fence) : rc;
}

static int sqlite_remove_output(struct sqlite_store *s, uint64_t fence)
{
	int left, rc = sqlite_output_drop(s, fence, &left);

	if (rc != SQLITE_OK || !left)
		return rc;
	s->swept = 0;
	return sqlite_run_with(s, STATEMENT_GONE_PUT, fence);
}

/* The fence of a damaged record may be that of another task, whose output must stay. */
static int sqlite_remove_attempt(struct sqlite_store *s, const void *data, size_t len)
{
	struct dtss_record whole;
	uint64_t fence =
		data != NULL && dtss_record_peek(data, len, &whole) != DTSS_E_CORRUPT ? record_fence(data, len) : 0;

	return fence == 0 || fence > s->logged ? SQLITE_OK : sqlite_remove_output(s, fence);
}

/* The first attempt, or all others, by what the statement gives. */
static int sqlite_remove_attempts(struct sqlite_store *s, int statement, uint64_t id)
{
	sqlite3_stmt *st = s->statements[statement];
	int rc = sqlite_ask(s, statement, id);

	while (rc == SQLITE_ROW) {
		rc = sqlite_remove_attempt(s, sqlite3_column_blob(st, 0), (size_t)sqlite3_column_bytes(st, 0));
		if (rc == SQLITE_OK)
			rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* The number of a task's standard input; 0: it has none. */
static int sqlite_input_of(struct sqlite_store *s, uint64_t id, uint64_t *ret_input)
{
	sqlite3_stmt *st = s->statements[STATEMENT_SPEC_OF];
	int rc = sqlite_ask(s, STATEMENT_SPEC_OF, id);
	const uint8_t *spec = rc == SQLITE_ROW ? sqlite3_column_blob(st, 0) : NULL;
	size_t len = spec != NULL ? (size_t)sqlite3_column_bytes(st, 0) : 0;
	struct dtss_task_spec *said;

	*ret_input = 0;
	/* the first release knew none */
	if (len > RECORD_SPEC_AT + WIRE_HEADER && spec[RECORD_SPEC_AT + 4] != WIRE_FORMAT_FIRST &&
	    dtss_spec_decode(spec + RECORD_SPEC_AT, len - RECORD_SPEC_AT, dtss_mem_libc(), &said) == 0) {
		*ret_input = said->input;
		dtss_spec_free(said, dtss_mem_libc());
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* A task that took the place of another reads the same; so it goes with the last of them. */
static int sqlite_remove_input(struct sqlite_store *s, uint64_t id)
{
	sqlite3_stmt *st = s->statements[STATEMENT_SUCCESSOR_OF];
	int rc = sqlite_ask(s, STATEMENT_SUCCESSOR_OF, id), last;
	uint64_t input = 0;

	last = rc == SQLITE_ROW && sqlite3_column_int64(st, 0) == 0;
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return rc;
	rc = last ? sqlite_input_of(s, id, &input) : SQLITE_OK;
	return rc == SQLITE_OK && input != 0 ? sqlite_remove_output(s, DTSS_INPUT_FENCE(input)) : rc;
}

/* Safe to delete: the leader's batch removes this task, and only the task's own intact records name the output. */
int sqlite_remove(struct sqlite_store *s, uint64_t id)
{
	int rc = sqlite_remove_input(s, id);

	if (rc == SQLITE_OK)
		rc = sqlite_remove_attempts(s, STATEMENT_FIRST_OF, id);
	if (rc == SQLITE_OK)
		rc = sqlite_remove_attempts(s, STATEMENT_OTHERS_OF, id);
	if (rc == SQLITE_OK)
		rc = sqlite_run_with(s, STATEMENT_ATTEMPTS_DROP, id);
	return rc == SQLITE_OK ? sqlite_run_with(s, STATEMENT_SPEC_DROP, id) : rc;
}

/* So output goes faster than it comes, and the file stops growing. */
int sqlite_sweep(struct sqlite_store *s)
{
	sqlite3_stmt *next = s->statements[STATEMENT_GONE_NEXT];
	int left = 0, rc = SQLITE_OK;

	s->sweep_left += 2 * (int64_t)s->group_bytes;
	while (!s->swept && !left && s->sweep_left > 0 && rc == SQLITE_OK) {
		uint64_t fence = 0;

		rc = sqlite_ask(s, STATEMENT_GONE_NEXT, (uint64_t)INT64_MIN); /* those of inputs are below 0 there */
		if (rc == SQLITE_ROW)
			fence = (uint64_t)sqlite3_column_int64(next, 0);
		(void)sqlite3_reset(next); /* says the same again */
		s->swept = rc == SQLITE_DONE;
		if (rc != SQLITE_ROW)
			return s->swept ? SQLITE_OK : rc;
		rc = sqlite_output_drop(s, fence, &left);
		if (rc == SQLITE_OK && !left)
			rc = sqlite_run_with(s, STATEMENT_GONE_DROP, fence);
	}
	return rc;
}
