/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/postgres/postgres.h"
#include "store/postgres/schema.h"

/* The operations that only a copy of a whole store needs: STREAMS and IMPORT. */

/* The import functions return the epoch, or 0 if they refuse. Each can be repeated after a lost response. */
const char *const pg_schema_import[] = {
	"CREATE FUNCTION @.refuse_import() RETURNS void LANGUAGE plpgsql AS $fn$ BEGIN\n"
	"  IF (SELECT importing FROM head) THEN\n"
	"    RAISE 'the store is an unfinished copy; run dtss store copy again'\n"
	"      USING ERRCODE = '" PG_STATE_IMPORTING "';\n"
	"  END IF;\n"
	"END $fn$;\n",

	/* Safe to delete: no scheduler can lead an unfinished copy, so it has nothing that its source lacks.
	 * The lock timeout outlasts deadlock_timeout, after which autovacuum gives way. */
	"CREATE FUNCTION @.import_begin() RETURNS bigint\n" PG_FUNCTION " DECLARE\n"
	"  h @.head := lock_head();\n"
	"BEGIN\n"
	"  IF h.importing THEN\n"
	"    SET LOCAL lock_timeout = '5s';\n"
	"    TRUNCATE checkpoint, batch, output, task, history, label, attempt, named, tally, event, removed, setting;\n"
	"    INSERT INTO batch (seq, epoch, hash, total) VALUES (0, 0, 0, 0);\n"
	"    INSERT INTO checkpoint DEFAULT VALUES;\n"
	"  ELSIF h.epoch > 0 OR EXISTS (SELECT FROM member) THEN\n"
	"    RETURN 0;\n"
	"  END IF;\n"
	"  UPDATE head SET epoch = epoch + 1, writable = true, importing = true, lineage = lineage(),\n"
	"    event_bytes = 9223372036854775807;\n"
	"  RETURN h.epoch + 1;\n"
	"END $fn$;\n",

	/* Safe to delete: the store is the unfinished copy of this epoch, so these are its own placeholders.
	 * TRUNCATE would show empty tables to a reader with an older snapshot. */
	"CREATE FUNCTION @.import_head(p_epoch bigint, p_seq bigint, p_hash bigint) RETURNS bigint\n" PG_FUNCTION
	" DECLARE\n"
	"  h @.head := lock_head();\n"
	"BEGIN\n"
	"  IF NOT (h.importing AND h.writable AND h.epoch = p_epoch) THEN RETURN 0; END IF;\n"
	"  UPDATE checkpoint SET seq = p_seq, batch_floor = -1, event_floor = 0, event_total = 0\n"
	"    WHERE seq = (SELECT max(seq) FROM batch);\n"
	"  IF NOT FOUND THEN RETURN 0; END IF;\n"
	"  DELETE FROM batch WHERE seq >= 0;\n"
	"  DELETE FROM event WHERE seq >= 0;\n"
	"  INSERT INTO batch (seq, epoch, hash, total) VALUES (p_seq, p_epoch, p_hash, 0);\n"
	"  RETURN p_epoch;\n"
	"END $fn$;\n",

	"CREATE FUNCTION @.import_end(p_epoch bigint, p_floor bigint, p_identity bytea, p_kept bigint) RETURNS bigint\n" PG_FUNCTION
	" DECLARE\n"
	"  h @.head := lock_head();\n"
	"BEGIN\n"
	"  IF NOT h.importing AND h.identity = p_identity THEN RETURN p_epoch; END IF;\n"
	"  IF NOT (h.importing AND h.writable AND h.epoch = p_epoch) THEN RETURN 0; END IF;\n"
	"  UPDATE head SET epoch = greatest(epoch, p_floor), writable = false, importing = false, identity = p_identity;\n"
	"  UPDATE checkpoint SET kept = p_kept <> 0;\n"
	"  RETURN p_epoch;\n"
	"END $fn$;\n",

	"CREATE FUNCTION @.list_streams(p_fence bigint, p_stream bigint)\n"
	"  RETURNS TABLE (fence bigint, stream int, size bigint) STABLE SET enable_hashagg = off\n" PG_FUNCTION
	" BEGIN\n"
	"  RETURN QUERY SELECT o.fence, o.stream, max(o.start + length(o.data)) FROM output o\n"
	"    WHERE (o.fence, o.stream) > (p_fence, p_stream::int)\n"
	"    AND (SELECT true FROM removed r WHERE r.fence = o.fence) IS NULL\n"
	"    GROUP BY 1, 2 ORDER BY 1, 2 LIMIT " PG_NUMBER(DTSS_LIST_MAX) ";\n"
									  "END $fn$;\n",
	NULL,
};

static int call_step(struct pg_conn *conn, const struct dtss_store_op *op, PGresult **ret_result)
{
	const struct dtss_import *import = op->u.import;
	struct pg_params params = { 0 };
	int error;

	if (import->step == DTSS_IMPORT_BEGIN)
		return pg_call(conn, "SELECT @.import_begin()", NULL, ret_result);
	error = pg_apply_all(conn);
	if (error < 0)
		return error;
	(void)pg_int(&params, op->epoch);
	if (import->step == DTSS_IMPORT_HEAD) {
		(void)pg_int(&params, import->seq);
		(void)pg_int(&params, import->hash);
		return pg_call(conn, "SELECT @.import_head($1, $2, $3)", &params, ret_result);
	}
	(void)pg_int(&params, import->epoch);
	pg_bytes(&params, import->identity, sizeof import->identity);
	(void)pg_int(&params, import->flags & DTSS_SUMS_KEPT);
	return pg_call(conn, "SELECT @.import_end($1, $2, $3, $4)", &params, ret_result);
}

int pg_import(struct pg_lane *lane, struct lane_op *o)
{
	const struct dtss_import *import = o->op.u.import;
	struct pg_store *s = lane->store;
	int error = call_step(&lane->conn, &o->op, &pg_op_of(o)->result);

	if (error < 0)
		return error;
	o->done.u.epoch = pg_get_int(pg_op_of(o)->result, 0, 0);
	if (o->done.u.epoch == 0) {
		o->done.result = import->step == DTSS_IMPORT_BEGIN ? DTSS_E_CONFLICT : DTSS_E_EPOCH;
		return DTSS_OK;
	}
	(void)pthread_mutex_lock(&s->base.lock);
	pg_set_leading(s, import->step != DTSS_IMPORT_END);
	if (import->step == DTSS_IMPORT_END)
		memcpy(s->info.identity, import->identity, DTSS_IDENTITY_LEN);
	(void)pthread_mutex_unlock(&s->base.lock);
	return DTSS_OK;
}

int pg_streams(struct pg_conn *conn, struct lane_op *o)
{
	const struct dtss_log_chunk *after = &o->op.u.log;
	struct pg_params params = { 0 };
	int error;

	(void)pg_int(&params, after->stream == 0 ? (uint64_t)INT64_MIN : after->fence); /* Inputs are negative. */
	(void)pg_int(&params, after->stream & INT32_MAX);
	error = pg_call(conn, "SELECT * FROM @.list_streams($1, $2)", &params, &pg_op_of(o)->result);
	for (int row = 0; error == DTSS_OK && row < PQntuples(pg_op_of(o)->result); row++) {
		struct dtss_log_chunk stream = { .fence = pg_get_int(pg_op_of(o)->result, row, 0),
						 .stream = (uint32_t)pg_get_int(pg_op_of(o)->result, row, 1),
						 .len = (size_t)pg_get_int(pg_op_of(o)->result, row, 2) };

		buffer_add(&o->items, &stream, sizeof stream);
	}
	o->done.u.streams.streams = (const void *)o->items.data;
	o->done.u.streams.count = o->items.len / sizeof(struct dtss_log_chunk);
	return o->items.failed ? DTSS_E_NOMEM : error;
}
