/* SPDX-License-Identifier: MIT */
#include "codec/record.h"
#include "store/postgres/changes.h"
#include "store/postgres/schema.h"

/*
 * Writes the new rows of a large step with COPY. The server then inserts and logs a page of rows at a time, and does not make
 * several copies of every array. The rows must equal those that apply() would write.
 */

#define SEND_BYTES 131072
#define HISTORY_FIELDS "finished_ns, size, state, retried, " PG_TASK_FIELDS

struct bulk {
	struct pg_conn *conn;
	struct pg_param rows; /* not yet sent; a field has the same format as an element of an array */
	uint64_t event_total;
	uint64_t last_id;   /* Tasks with higher ids have no rows yet. */
	int64_t last_fence; /* Attempts with higher fences have no output. */
};

/* If the client stalls in this transaction, evict() ends it. The maxima need a snapshot from after the lock. */
static const char begin_sql[] =
	"BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL search_path = @, pg_temp; SET LOCAL lock_timeout = '1s';"
	"SET LOCAL jit = off; SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off;"
	"SELECT FROM checkpoint FOR UPDATE SKIP LOCKED";
static const char maxima_sql[] =
	"SELECT seq, event_total, greatest((SELECT max(id) FROM task), (SELECT max(id) FROM history),"
	" (SELECT max(id) FROM attempt), 0), (SELECT max(fence) FROM output) FROM checkpoint";
static const char totals_sql[] = "WITH done AS NOT MATERIALIZED (SELECT * FROM history WHERE id > $1),"
				 " counted AS (SELECT queue, state, 1 n, size FROM done), " PG_INDEX_AND_TALLY
				 " UPDATE checkpoint SET event_total = $2";

static int lock_checkpoint(struct bulk *b, uint64_t seq)
{
	struct pg_params none = { 0 };
	PGresult *result = NULL;
	int error = pg_exec(b->conn, begin_sql, NULL, &result), locked = PQntuples(result) == 1;

	PQclear(result);
	if (error == DTSS_OK)
		error = locked ? pg_exec(b->conn, maxima_sql, &none, &result) : DTSS_E_AGAIN;
	if (error < 0)
		return error;
	error = pg_get_int(result, 0, 0) == seq ? DTSS_OK : DTSS_E_AGAIN;
	b->event_total = pg_get_int(result, 0, 1);
	b->last_id = pg_get_int(result, 0, 2);
	b->last_fence = (int64_t)pg_get_int(result, 0, 3);
	PQclear(result);
	return error;
}

/* ---- the binary format of COPY ---- */

static int copy_begin(struct bulk *b, const char *sql)
{
	static const char header[PG_COPY_HEADER] = "PGCOPY\n\377\r\n";

	buffer_add(&b->rows.buf, header, sizeof header);
	return pg_exec(b->conn, sql, NULL, NULL);
}

static int copy_row(struct bulk *b, uint8_t fields)
{
	buffer_add(&b->rows.buf, (const uint8_t[]){ 0, fields }, 2);
	return b->rows.buf.len >= SEND_BYTES ? pg_copy_send(b->conn, &b->rows.buf, 0) : DTSS_OK;
}

static int copy_end(struct bulk *b)
{
	buffer_add(&b->rows.buf, "\377\377", 2);
	return pg_copy_send(b->conn, &b->rows.buf, 1);
}

/* ---- the tables ---- */

static int copy_events(struct bulk *b, const struct pg_batches *batches)
{
	int error = copy_begin(b, "COPY event (seq, data, total) FROM STDIN (FORMAT binary)");

	for (size_t i = 0; i < batches->count && error == DTSS_OK; i++) {
		error = copy_row(b, 3);
		pg_array_int(&b->rows, batches->list[i]->last_seq);
		b->event_total += pg_array_events(&b->rows, batches->list[i]);
		pg_array_int(&b->rows, b->event_total);
	}
	return error < 0 ? error : copy_end(b);
}

static int is_new(const struct bulk *b, const struct change *change, enum group group)
{
	return change->group == group && !change->needs_apply && change->key->id > b->last_id;
}

static int copy_live(struct bulk *b, struct changes *c)
{
	int error = copy_begin(b, "COPY task (" PG_TASK_FIELDS ") FROM STDIN (FORMAT binary)");

	for (struct change *change = c->list; change < c->list + c->count && error == DTSS_OK; change++) {
		if (!is_new(b, change, GROUP_NEW))
			continue;
		change->group = GROUP_COPIED;
		error = copy_row(b, PG_TASK_FIELD_COUNT);
		if (error == DTSS_OK)
			error = pg_change_fields(&b->rows, change);
	}
	return error < 0 ? error : copy_end(b);
}

static int may_have_output(const struct bulk *b, const struct dtss_record *attempt)
{
	return attempt != NULL && (int64_t)record_fence(attempt->data, attempt->len) <= b->last_fence;
}

/* Returns a row for each new finished task that may have output. */
static int output_sizes(const struct bulk *b, const struct changes *c, PGresult **ret_sizes)
{
	struct pg_params params = { 0 };
	struct pg_param *fences = pg_array(&params, PG_INT8);
	int error;

	for (const struct change *change = c->list; change < c->list + c->count; change++)
		if (is_new(b, change, GROUP_NEW_FINISHED) && may_have_output(b, change->attempt))
			pg_array_int(fences, record_fence(change->attempt->data, change->attempt->len));
	error = pg_exec(b->conn,
			"SELECT (SELECT sum(length(data)) FROM output WHERE fence = u.fence)"
			" FROM unnest($1) WITH ORDINALITY u (fence, n) ORDER BY n",
			&params, ret_sizes);
	pg_params_free(&params);
	return error;
}

static int add_finished(struct bulk *b, const struct change *change, uint64_t output_size)
{
	const struct dtss_record *task = change->record, *attempt = change->attempt;
	int error = copy_row(b, 4 + PG_TASK_FIELD_COUNT);
	struct record_end end;

	if (!record_end(task->data, task->len, &end))
		return DTSS_E_CORRUPT;
	pg_array_int(&b->rows, (uint64_t)end.finished_ns);
	pg_array_int(&b->rows, task->len + change->spec->len + (attempt != NULL ? attempt->len : 0) + output_size);
	pg_array_bytes(&b->rows, (const uint8_t[]){ 0, (uint8_t)end.state }, 2);
	pg_array_bytes(&b->rows, (const uint8_t[]){ record_links(task->data, task->len).successor != 0 }, 1);
	return error < 0 ? error : pg_change_fields(&b->rows, change);
}

static int copy_finished(struct bulk *b, struct changes *c)
{
	PGresult *sizes = NULL;
	int row = 0, error = output_sizes(b, c, &sizes);

	if (error == DTSS_OK)
		error = copy_begin(b, "COPY history (" HISTORY_FIELDS ") FROM STDIN (FORMAT binary)");
	for (struct change *change = c->list; change < c->list + c->count && error == DTSS_OK; change++) {
		if (!is_new(b, change, GROUP_NEW_FINISHED))
			continue;
		change->group = GROUP_COPIED;
		error = add_finished(b, change, may_have_output(b, change->attempt) ? pg_get_int(sizes, row++, 0) : 0);
	}
	PQclear(sizes);
	return error < 0 ? error : copy_end(b);
}

int pg_bulk_begin(struct pg_conn *conn, struct changes *c, const struct pg_batches *batches)
{
	struct pg_params params = { 0 };
	struct bulk b = { .conn = conn };
	int error = lock_checkpoint(&b, batches->applied);

	if (error == DTSS_OK)
		error = copy_events(&b, batches);
	if (error == DTSS_OK)
		error = copy_live(&b, c);
	if (error == DTSS_OK)
		error = copy_finished(&b, c);
	(void)pg_int(&params, b.last_id);
	(void)pg_int(&params, b.event_total);
	if (error == DTSS_OK)
		error = pg_exec(conn, totals_sql, &params, NULL);
	pg_params_free(&params);
	buffer_free(&b.rows.buf);
	return error;
}
