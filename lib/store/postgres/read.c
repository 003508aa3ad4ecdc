/* SPDX-License-Identifier: MIT */
#include "codec/hints.h"
#include "codec/words.h"
#include "store/contract.h"
#include "store/postgres/postgres.h"

int pg_damaged(struct pg_conn *conn, int error)
{
	return error < 0 ? pg_fail(conn, error, "cannot read a record: %s", dtss_strerror(error)) : DTSS_OK;
}

static int add_records(struct lane_op *o, int row, int column)
{
	return lane_op_add_records(o, PQgetvalue(pg_op_of(o)->result, row, column),
				   (size_t)PQgetlength(pg_op_of(o)->result, row, column));
}

static void set_rows(struct lane_op *o)
{
	o->done.u.rows.records = (const void *)o->items.data;
	o->done.u.rows.count = o->items.len / sizeof(struct dtss_record);
}

static int get(struct pg_conn *conn, struct lane_op *o)
{
	struct pg_params params = { 0 };
	int error;

	(void)pg_int(&params, o->op.u.get.id);
	error = pg_call(conn, "SELECT @.read_task($1)", &params, &pg_op_of(o)->result);
	if (error == DTSS_OK)
		error = pg_damaged(conn, add_records(o, 0, 0));
	set_rows(o);
	o->done.result = o->items.len > 0 ? DTSS_OK : DTSS_E_NOT_FOUND;
	return error;
}

/* The subquery hides the limit from the planner, which then prefers the index to a sort even without statistics. */
#define SCAN_SQL(order)                                                                                                \
	"SELECT record FROM @.named WHERE kind = 10 AND name >= $1 AND name < $2 ORDER BY name " order                 \
	" LIMIT (SELECT $3)"

static int scan(struct pg_conn *conn, struct lane_op *o)
{
	const struct dtss_scan *range = &o->op.u.scan;
	struct pg_params params = { 0 };
	int error;

	pg_bytes(&params, range->from, strlen(range->from));
	pg_bytes(&params, range->to, strlen(range->to));
	(void)pg_int(&params, range->limit);
	error = pg_call(conn, range->order == DTSS_ORDER_NEWEST ? SCAN_SQL("DESC") : SCAN_SQL("ASC"), &params,
			&pg_op_of(o)->result);
	for (int row = 0; error == DTSS_OK && row < PQntuples(pg_op_of(o)->result); row++)
		error = pg_damaged(conn, add_records(o, row, 0));
	set_rows(o);
	return error;
}

/* ---- LIST, FIND and ENDED ---- */

enum { FOUND_ID, FOUND_NS, FOUND_QUEUE, FOUND_STATE, FOUND_SIZE, FOUND_RECORDS };

static void add_string(struct pg_params *params, const char *text)
{
	pg_bytes(params, text, text != NULL ? strlen(text) : 0);
}

static void add_label(struct pg_param *labels, const char *name, const char *value)
{
	if (name != NULL && value != NULL)
		pg_array_int(labels, word_of_pair(name, strlen(name), value, strlen(value)));
}

static void add_range(struct pg_params *params, const struct dtss_task_query *q)
{
	int newest = q->order == DTSS_ORDER_NEWEST;
	int64_t since = q->since_ns > 0 ? q->since_ns : 1, until = q->until_ns != 0 ? q->until_ns : INT64_MAX;
	struct spot begin = query_begin(q), edge = { newest ? until : since, 0 };

	if (query_by_time(q) && query_before(q, begin, edge))
		begin = edge;
	(void)pg_int(params, (uint64_t)begin.ns);
	(void)pg_int(params, begin.id < INT64_MAX ? begin.id : INT64_MAX);
	if (query_by_time(q))
		(void)pg_int(params, (uint64_t)(newest ? since - 1 : until));
	else
		pg_null(params, PG_INT8);
	(void)pg_int(params, (uint64_t)newest);
}

static void add_query(struct pg_params *params, const struct dtss_task_query *q, int brief)
{
	struct pg_param *labels;

	(void)pg_int(params, q->states);
	(void)pg_int(params, q->causes);
	pg_text(params, q->queue);
	pg_text(params, q->name);
	labels = pg_array(params, PG_INT8);
	if (q->depends_on.v != 0) /* The first hash drives the scan, and few tasks have this one. */
		pg_array_int(labels, word_of_dependency(q->depends_on.v));
	if (query_wants_attached(q))
		pg_array_int(labels, word_of_ancestor(query_ancestor(q)));
	add_label(labels, DTSS_LABEL_GROUP, q->group);
	add_label(labels, q->label_name, q->label_value);
	add_string(params, q->label_name);
	add_string(params, q->worker);
	add_range(params, q);
	(void)pg_int(params, q->limit);
	(void)pg_int(params, !brief || query_needs_records(q));
	pg_text(params, q->search);
	add_string(params, q->key != NULL ? q->key : q->owner); /* It is any text that the specification contains. */
}

/* Adds the task's records if it matches, which SQL decides only approximately. Returns 1, 0 or an error. */
static int add_if_matching(struct lane_op *o, int row)
{
	size_t start = o->items.len;
	const int error = add_records(o, row, FOUND_RECORDS);
	const size_t count = (o->items.len - start) / sizeof(struct dtss_record);
	int matches;

	if (error < 0 || count == 0)
		return error < 0 ? error : 1;
	matches = hints_records_pass(o->op.u.find, (const void *)(o->items.data + start), count);
	if (matches && query_needs_records(o->op.u.find))
		matches = contract_records_match(o->op.u.find, (const void *)(o->items.data + start), count,
						 dtss_mem_libc());
	if (matches == 0)
		o->items.len = start;
	return matches;
}

static int add_ended(struct lane_op *o, int row)
{
	struct dtss_ended ended = {
		.id = pg_get_int(pg_op_of(o)->result, row, FOUND_ID),
		.finished_ns = (int64_t)pg_get_int(pg_op_of(o)->result, row, FOUND_NS),
		.bytes = pg_get_int(pg_op_of(o)->result, row, FOUND_SIZE),
		.queue = pg_get_text(pg_op_of(o)->result, row, FOUND_QUEUE),
		.state = (uint32_t)pg_get_int(pg_op_of(o)->result, row, FOUND_STATE),
	};

	buffer_add(&o->bytes, &ended, sizeof ended);
	return o->bytes.failed ? DTSS_E_NOMEM : DTSS_OK;
}

static int find(struct pg_conn *conn, struct lane_op *o)
{
	int brief = o->op.type == DTSS_STORE_ENDED, error, rows;
	struct pg_params params = { 0 };
	struct spot next = { 0, 0 };

	if (query_unfinished_only(o->op.u.find))
		return DTSS_OK;
	add_query(&params, o->op.u.find, brief);
	error = pg_call(conn, "SELECT * FROM @.find($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15)",
			&params, &pg_op_of(o)->result);
	if (error < 0)
		return error;
	rows = PQntuples(pg_op_of(o)->result);
	if (rows > 0 && PQgetisnull(pg_op_of(o)->result, rows - 1, FOUND_QUEUE)) {
		rows--;
		next = query_spot(o->op.u.find, pg_get_int(pg_op_of(o)->result, rows, FOUND_ID),
				  (int64_t)pg_get_int(pg_op_of(o)->result, rows, FOUND_NS));
	}
	for (int row = 0; row < rows && error >= 0; row++) {
		error = add_if_matching(o, row);
		if (error > 0 && brief)
			error = add_ended(o, row);
	}
	if (brief) {
		o->done.u.ended.tasks = (const void *)o->bytes.data;
		o->done.u.ended.count = o->bytes.len / sizeof(struct dtss_ended);
		o->done.u.ended.next = next.id;
		o->done.u.ended.next_ns = next.ns;
	} else {
		set_rows(o);
		o->done.u.rows.next = next.id;
		o->done.u.rows.next_ns = next.ns;
	}
	return pg_damaged(conn, error);
}

/* ---- the others ---- */

static int sums(struct pg_conn *conn, struct lane_op *o)
{
	int error = pg_call(conn,
			    "SELECT kept, queue, state, count, size FROM @.checkpoint"
			    " LEFT JOIN @.tally ON count > 0 ORDER BY queue, state",
			    NULL, &pg_op_of(o)->result);

	if (error < 0)
		return error;
	for (int row = 0; row < PQntuples(pg_op_of(o)->result) && !PQgetisnull(pg_op_of(o)->result, row, 1); row++) {
		struct dtss_sum sum = { .queue = pg_get_text(pg_op_of(o)->result, row, 1),
					.state = (uint32_t)pg_get_int(pg_op_of(o)->result, row, 2),
					.count = pg_get_int(pg_op_of(o)->result, row, 3),
					.bytes = pg_get_int(pg_op_of(o)->result, row, 4) };

		buffer_add(&o->items, &sum, sizeof sum);
	}
	o->done.u.sums.sums = (const void *)o->items.data;
	o->done.u.sums.count = o->items.len / sizeof(struct dtss_sum);
	o->done.u.sums.flags = pg_get_int(pg_op_of(o)->result, 0, 0) ? DTSS_SUMS_KEPT : 0;
	return o->items.failed ? DTSS_E_NOMEM : DTSS_OK;
}

static int events(struct pg_conn *conn, struct lane_op *o)
{
	const struct pg_batches *batches = &pg_op_of(o)->batches;
	uint64_t seq = o->op.u.follow.seq;
	int error = pg_batches_read(conn, 1, &seq, DTSS_EVENT_PAGE_BYTES_MAX, &pg_op_of(o)->batches);

	if (seq == batches->applied)
		o->done.result = DTSS_E_AGAIN;
	else if (batches->count == 0 || batches->list[0]->first_seq > seq + 1)
		o->done.result = DTSS_E_COMPACTED;
	o->done.u.events.batches = (const struct dtss_batch *const *)batches->list;
	o->done.u.events.count = batches->count;
	return error;
}

/* A leader knows whether the tables lack a commit that matters to a read. Only the removal of a task affects output. */
int pg_catch_up_for(struct pg_lane *lane, uint32_t type)
{
	struct pg_store *s = lane->store;
	int behind;

	(void)pthread_mutex_lock(&s->base.lock);
	if (!pg_is_only_writer(s) || lane->conn.was_lost)
		behind = 1;
	else if (type == DTSS_STORE_SCAN)
		behind = pg_tables_as_of(s) < s->cache.archive_stamp;
	else
		behind = s->changes_applied < (type == DTSS_STORE_LOG_READ ? s->last_removal : s->changes);
	(void)pthread_mutex_unlock(&s->base.lock);
	return behind ? pg_catch_up(lane, 0) : DTSS_OK;
}

static int read_alone(struct pg_lane *lane, struct lane_op *o)
{
	const int error = pg_catch_up_for(lane, o->op.type);

	if (error < 0)
		return error;
	switch (o->op.type) {
	case DTSS_STORE_GET:
		return get(&lane->conn, o);
	case DTSS_STORE_SCAN:
		return scan(&lane->conn, o);
	case DTSS_STORE_SUMS:
		return sums(&lane->conn, o);
	case DTSS_STORE_STREAMS:
		return pg_streams(&lane->conn, o);
	case DTSS_STORE_EVENTS:
		return events(&lane->conn, o);
	default:
		return find(&lane->conn, o);
	}
}

int pg_read(struct pg_lane *lane, struct lane_op *o)
{
	struct pg_store *s = lane->store;
	int rc;

	(void)pthread_mutex_lock(&s->base.lock);
	rc = pg_op_of(o)->is_read || (pg_is_only_writer(s) && !lane->conn.was_lost && pg_cache_serve(&s->cache, o));
	(void)pthread_mutex_unlock(&s->base.lock);
	if (rc == 0 && o->op.type == DTSS_STORE_GET)
		rc = pg_fetch_tasks(lane, o);
	if (rc != 0)
		return rc < 0 ? rc : DTSS_OK;
	return pg_reads_together(o) ? pg_read_together(lane, o) : read_alone(lane, o);
}
