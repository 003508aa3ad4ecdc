/* SPDX-License-Identifier: MIT */
#include "store/postgres/postgres.h"

/*
 * A snapshot is one COPY statement, so it is consistent without a transaction that waits for the client. The server runs ahead
 * by as much as the socket holds. Each row is one value of records in a row; the first starts with the head's fork_epoch.
 * It skips the named records of kind 10, DTSS_RECORD_ARCHIVE.
 */
#define SLICE_BYTES 1048576
#define ROW_HEADER 6 /* the number of columns, and the length of the only one */

static const char snapshot_sql[] =
	"SET LOCAL statement_timeout = 0; SET LOCAL jit = off; SET LOCAL max_parallel_workers_per_gather = 0;"
	"SET LOCAL synchronize_seqscans = off; SET LOCAL tcp_user_timeout = 60000;"
	"COPY (SELECT int8send((SELECT fork_epoch FROM @.head)) || coalesce(meta, '') FROM @.checkpoint"
	" UNION ALL SELECT coalesce(spec, '') || CASE WHEN attempt IS NULL THEN coalesce(record, '')"
	" ELSE coalesce(record, '') || attempt"
	" || (SELECT coalesce(string_agg(a.record, '' ORDER BY n), '') FROM @.attempt a WHERE a.id = t.id) END"
	" FROM @.task t UNION ALL SELECT record FROM @.named WHERE kind < 10"
	" UNION ALL SELECT record FROM @.named WHERE kind > 10) TO STDOUT (FORMAT binary)";

void pg_snapshot_abandon(struct pg_lane *lane)
{
	if (lane->store->snapshot.open)
		pg_disconnect(&lane->conn);
	lane->store->snapshot = (struct pg_snapshot){ 0 };
}

static int begin(struct pg_lane *lane)
{
	int error;

	pg_snapshot_abandon(lane);
	error = pg_apply_all(&lane->conn);
	if (error == DTSS_OK)
		error = pg_exec(&lane->conn, snapshot_sql, NULL, NULL);
	lane->store->snapshot.open = error == DTSS_OK;
	return error;
}

static int add_row(struct pg_snapshot *snapshot, struct lane_op *o, const char *row, size_t len)
{
	size_t skip = snapshot->began ? ROW_HEADER : PG_COPY_HEADER + ROW_HEADER + 8;

	if (len < skip)
		return snapshot->began ? DTSS_OK : DTSS_E_CORRUPT; /* The trailer is two bytes. */
	if (!snapshot->began)
		snapshot->fork_epoch = pg_load(row + skip - 8, 8);
	snapshot->began = 1;
	buffer_add(&o->bytes, row + skip, len - skip);
	return o->bytes.failed ? DTSS_E_NOMEM : DTSS_OK;
}

static int end(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	int error = pg_receive(&lane->conn, NULL);

	s->snapshot.open = 0;
	(void)pthread_mutex_lock(&s->base.lock);
	if (error == DTSS_OK)
		s->fork_epoch = s->snapshot.fork_epoch;
	(void)pthread_mutex_unlock(&s->base.lock);
	return error;
}

static int fill(struct pg_lane *lane, struct lane_op *o)
{
	struct pg_snapshot *snapshot = &lane->store->snapshot;
	struct pg_conn *conn = &lane->conn;
	int error = DTSS_OK, damage = DTSS_OK;

	while (error == DTSS_OK && damage == DTSS_OK && snapshot->open && o->bytes.len < SLICE_BYTES) {
		char *row = NULL;
		int len = PQgetCopyData(conn->db, &row, 1);

		if (len > 0)
			damage = add_row(snapshot, o, row, (size_t)len);
		else if (len == -2)
			error = pg_fail(conn, DTSS_E_AGAIN, "lost the connection to PostgreSQL: %s",
					PQerrorMessage(conn->db));
		else
			error = len == 0 ? pg_await(conn, conn->silence_ms) : end(lane);
		PQfreemem(row);
	}
	if (error == DTSS_OK && damage == DTSS_OK)
		damage = lane_op_add_records(o, o->bytes.data, o->bytes.len);
	return damage < 0 ? pg_fail(conn, damage, "cannot load the store: %s", dtss_strerror(damage)) : error;
}

int pg_load_slice(struct pg_lane *lane, struct lane_op *o)
{
	struct pg_snapshot *snapshot = &lane->store->snapshot;
	int error = o->op.u.load.first ? begin(lane) : DTSS_OK;

	if (error == DTSS_OK && !snapshot->open) {
		o->done.result = DTSS_E_AGAIN; /* It was abandoned. */
		return DTSS_OK;
	}
	if (error == DTSS_OK)
		error = fill(lane, o);
	if (error < 0) {
		pg_snapshot_abandon(lane);
		return error;
	}
	o->done.u.rows.records = (const void *)o->items.data;
	o->done.u.rows.count = o->items.len / sizeof(struct dtss_record);
	o->done.u.rows.next = (uint64_t)snapshot->open;
	return DTSS_OK;
}
