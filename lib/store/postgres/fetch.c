/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/postgres/postgres.h"
#include "store/postgres/schema.h"

/* Fills the cache. A GET that misses takes along the GETs that are queued behind it, and reads ahead in a sequence of IDs. */

#define FETCH_TASKS_MAX 1024
#define FETCH_BYTES_MAX 2097152 /* of one response */
#define RECORDS_BYTES_MAX 32768 /* A larger task is read alone. */
#define STREAM_BYTES_MAX 4096   /* A longer stream is not cached. */
#define SEQUENCE_GAP 32         /* A miss that follows a cached ID this closely is taken for a part of a sequence. */
#define AHEAD 256               /* IDs */
#define BULK 128 /* So many GETs come from a bulk operation, which needs no output and names its own tasks. */

enum { FETCH_ID, FETCH_IS_LARGE, FETCH_RECORDS, FETCH_FENCE, FETCH_OUTPUT };

/*
 * Returns a row for each ID of $1, in their order, until the rows have too many bytes. $2 asks for output. The subquery hides
 * the number of IDs from the planner, so that it neither scans a table nor compiles the statement.
 */
/* clang-format off */
static const char fetch_sql[] =
	"SELECT id, large, records, fence, output FROM ("
	" SELECT u.id, u.n, r.*, sum(coalesce(length(records), 0) + coalesce(length(output), 0)) OVER (ORDER BY u.n) total"
	" FROM unnest((SELECT $1)) WITH ORDINALITY u (id, n) LEFT JOIN LATERAL ("
	"  SELECT large, CASE WHEN NOT large THEN record || coalesce(spec, '') || coalesce(attempt, '') || later END records,"
	"   last fence, (SELECT string_agg(int4send(stream) ||"
	"     CASE WHEN start + length(data) > " PG_NUMBER(STREAM_BYTES_MAX) " THEN int4send(-1)"
	"     ELSE int4send(length(data)) || data END, '' ORDER BY stream, start)"
	"    FROM @.output WHERE fence = last AND start <= " PG_NUMBER(STREAM_BYTES_MAX) ") output"
	"  FROM (SELECT record, spec, attempt, coalesce(later, '') later,"
	"    CASE WHEN $2 <> 0 THEN coalesce(a.fence, t.fence) END AS last,"
	"    coalesce(length(spec), 0) + coalesce(length(attempt), 0) + coalesce(length(later), 0)"
	"     > " PG_NUMBER(RECORDS_BYTES_MAX) " large"
	"   FROM (SELECT record, spec, attempt, fence FROM @.history WHERE id = u.id"
	"     UNION ALL SELECT record, spec, attempt, fence FROM @.task WHERE id = u.id LIMIT 1) t,"
	"    (SELECT string_agg(record, '' ORDER BY n) later, max(fence) fence FROM @.attempt WHERE id = u.id) a"
	"   OFFSET 0) parts OFFSET 0) r ON true) sized"
	" WHERE total <= " PG_NUMBER(FETCH_BYTES_MAX) " ORDER BY n";
/* clang-format on */

/* Adds a task, unless it is cached, or the tables lack a write to it. */
static void add_if_useful(const struct pg_cache *c, struct pg_param *ids, uint64_t id, uint64_t as_of)
{
	const struct pg_entry *e = pg_cache_find(c, id);
	const uint64_t stamp = pg_cache_task_stamp(c, id);

	if (stamp <= as_of && (e == NULL || e->as_of < stamp))
		pg_array_int(ids, id);
}

static int is_in_sequence(const struct pg_cache *c, uint64_t id)
{
	for (uint64_t gap = 1; gap <= SEQUENCE_GAP; gap++)
		if (pg_cache_find(c, id - gap) != NULL)
			return 1;
	return 0;
}

/* With the lock held: builds the parameters of fetch_sql. */
static void choose_tasks(const struct pg_lane *lane, uint64_t id, uint64_t as_of, struct pg_params *params)
{
	const struct pg_cache *c = &lane->store->cache;
	struct pg_param *ids = pg_array(params, PG_INT8);
	uint64_t last = id;
	int is_bulk;

	pg_array_int(ids, id);
	for (const struct lane_op *o = lane->base.queue.first; o != NULL && ids->count < FETCH_TASKS_MAX; o = o->next) {
		if (o->op.type != DTSS_STORE_GET || o->op.u.get.id == last)
			continue;
		last = o->op.u.get.id;
		add_if_useful(c, ids, last, as_of);
	}
	is_bulk = ids->count >= BULK;
	(void)pg_int(params, !is_bulk);
	if (is_bulk || !is_in_sequence(c, id))
		return;
	for (uint64_t ahead = 1; ahead <= AHEAD; ahead++)
		add_if_useful(c, ids, id + ahead, as_of);
}

/* Without memory, the task is simply not cached. */
static void keep_row(struct pg_cache *c, const PGresult *result, int row, uint64_t as_of)
{
	const struct pg_entry head = { .id = pg_get_int(result, row, FETCH_ID),
				       .fence = pg_get_int(result, row, FETCH_FENCE),
				       .as_of = as_of,
				       .records_len = (size_t)PQgetlength(result, row, FETCH_RECORDS),
				       .output_len = (size_t)PQgetlength(result, row, FETCH_OUTPUT),
				       .is_large = (int)pg_get_int(result, row, FETCH_IS_LARGE) };
	struct pg_entry *e = malloc(sizeof head + head.records_len + head.output_len);

	if (e == NULL)
		return;
	*e = head;
	memcpy(e->data, PQgetvalue(result, row, FETCH_RECORDS), e->records_len);
	memcpy(e->data + e->records_len, PQgetvalue(result, row, FETCH_OUTPUT), e->output_len);
	pg_cache_put(c, e);
}

static int fetch(struct pg_lane *lane, struct lane_op *o)
{
	struct pg_store *s = lane->store;
	struct pg_params params = { 0 };
	PGresult *result;
	uint64_t as_of;
	int rc;

	(void)pthread_mutex_lock(&s->base.lock);
	as_of = pg_tables_as_of(s);
	choose_tasks(lane, o->op.u.get.id, as_of, &params);
	(void)pthread_mutex_unlock(&s->base.lock);
	rc = pg_call(&lane->conn, fetch_sql, &params, &result);
	if (rc < 0)
		return rc;
	(void)pthread_mutex_lock(&s->base.lock);
	if (s->leading && !lane->conn.was_lost) {
		/* The wanted task is in the first row. It goes in last, so that no other evicts it. */
		for (int row = PQntuples(result) - 1; row >= 0; row--)
			keep_row(&s->cache, result, row, as_of);
		rc = pg_cache_serve(&s->cache, o);
	}
	(void)pthread_mutex_unlock(&s->base.lock);
	PQclear(result);
	return rc;
}

int pg_fetch_tasks(struct pg_lane *lane, struct lane_op *o)
{
	struct pg_store *s = lane->store;
	const struct pg_entry *e;
	int is_cacheable, is_behind, error;

	(void)pthread_mutex_lock(&s->base.lock);
	e = pg_cache_find(&s->cache, o->op.u.get.id);
	is_cacheable = pg_is_only_writer(s) && (e == NULL || !e->is_large);
	is_behind = pg_tables_as_of(s) < pg_cache_task_stamp(&s->cache, o->op.u.get.id) &&
		    pg_tables_as_of(s) < o->writes_before;
	(void)pthread_mutex_unlock(&s->base.lock);
	if (!is_cacheable)
		return 0;
	error = is_behind ? pg_catch_up(lane, 0) : DTSS_OK;
	return error < 0 ? error : fetch(lane, o);
}
