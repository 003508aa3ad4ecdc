/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "store/contract_shared.h"
#include "store/postgres/postgres.h"

#define FORK_ATTEMPTS 3
#define NEEDS_META UINT64_MAX
#define TTL_MS_MAX UINT64_C(1000000000000) /* keeps the expiry within PostgreSQL's timestamps */

struct fork {
	PGresult *old; /* its first column is the stored META record, or NULL */
	uint64_t old_fence;
	uint64_t floor; /* the new epoch; no new fencing token is smaller */
	unsigned char meta[512];
	size_t meta_len;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

void pg_set_leading(struct pg_store *s, int leading)
{
	s->leading = leading;
	if (!leading)
		pg_cache_clear(&s->cache);
}

/* The lease began after sent_ms. Like a node, the store allows for a server whose clock runs faster than its own. */
static void note_lease(struct pg_store *s, uint64_t sent_ms)
{
	s->lease_ends_ms = sent_ms + (s->ttl_ms < TTL_MS_MAX ? s->ttl_ms : TTL_MS_MAX) * 7 / 8;
}

int pg_is_only_writer(const struct pg_store *s)
{
	return s->leading && lanes_now_ms() < s->lease_ends_ms;
}

static int prepare_fork(struct pg_conn *conn, struct fork *fork)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_META }, *old;
	int error = pg_apply_all(conn);

	PQclear(fork->old);
	fork->old = NULL;
	if (error == DTSS_OK)
		error = pg_call(conn,
				"SELECT meta, greatest((extract(epoch FROM clock_timestamp()) * 1000000)::bigint,"
				" (SELECT epoch + 1 FROM @.head)),"
				" (SELECT greatest(extract(epoch FROM clock_timestamp() - written) * 1000, 0)::bigint"
				" FROM @.batch ORDER BY seq DESC LIMIT 1) FROM @.checkpoint",
				NULL, &fork->old);
	if (error < 0)
		return error;
	if (!PQgetisnull(fork->old, 0, 0)) {
		error = dtss_record_decode(PQgetvalue(fork->old, 0, 0), (size_t)PQgetlength(fork->old, 0, 0),
					   dtss_mem_libc(), &old);
		if (error < 0)
			return pg_fail(conn, error, "cannot read the store's counters: %s", dtss_strerror(error));
		body.u.meta = old->u.meta;
		dtss_record_free(old, dtss_mem_libc());
	}
	fork->old_fence = body.u.meta.fence;
	fork->floor = pg_get_int(fork->old, 0, 1);
	contract_fork_advance(&body.u.meta, pg_get_int(fork->old, 0, 2), fork->floor);
	fork->meta_len = dtss_record_encode(&body, fork->meta, sizeof fork->meta);
	DTSS_ASSERT(fork->meta_len <= sizeof fork->meta);
	return DTSS_OK;
}

static int call_lead(struct pg_lane *lane, struct lane_op *o, const struct fork *fork)
{
	const struct dtss_store_op *op = &o->op;
	int has_meta = fork->old != NULL && !PQgetisnull(fork->old, 0, 0), error;
	uint64_t event_bytes = op->u.lead.event_bytes != 0 ? op->u.lead.event_bytes : DTSS_SQLITE_EVENT_BYTES_DEFAULT;
	struct pg_params params = { 0 };
	struct pg_store *s = lane->store;
	const uint64_t sent_ms = lanes_now_ms();
	PGresult *result;

	pg_text(&params, op->u.lead.holder);
	(void)pg_int(&params, op->u.lead.ttl_ms < TTL_MS_MAX ? op->u.lead.ttl_ms : TTL_MS_MAX);
	(void)pg_int(&params, event_bytes < INT64_MAX ? larger(event_bytes, DTSS_EVENT_BYTES_MIN) : INT64_MAX);
	(void)pg_int(&params, op->seen_epoch);
	(void)pg_int(&params, op->seen_seq);
	pg_bytes(&params, has_meta ? PQgetvalue(fork->old, 0, 0) : NULL,
		 has_meta ? (size_t)PQgetlength(fork->old, 0, 0) : 0);
	pg_bytes(&params, fork->old != NULL ? fork->meta : NULL, fork->meta_len);
	(void)pg_int(&params, fork->old_fence);
	(void)pg_int(&params, fork->floor);
	error = pg_call(&lane->conn, "SELECT * FROM @.lead($1, $2, $3, $4, $5, $6, $7, $8, $9)", &params, &result);
	if (error < 0)
		return error;
	o->done.u.epoch = pg_get_int(result, 0, 0);
	(void)pthread_mutex_lock(&s->base.lock);
	if (PQgetlength(result, 0, 1) == DTSS_IDENTITY_LEN)
		memcpy(s->info.identity, PQgetvalue(result, 0, 1), DTSS_IDENTITY_LEN);
	s->ttl_ms = op->u.lead.ttl_ms;
	pg_set_leading(s, o->done.u.epoch != 0 && o->done.u.epoch != NEEDS_META);
	if (s->leading) {
		note_lease(s, sent_ms);
		pg_note_change(s, 0); /* The previous leader may have left batches unapplied. */
		s->last_removal = s->changes;
	}
	(void)pthread_mutex_unlock(&s->base.lock);
	PQclear(result);
	return DTSS_OK;
}

/*
 * If the server's clock was set back, the lease still ends one term from now, because no holder relies on it for longer.
 * After a promotion, lead() waits for the longer of the two terms.
 */
static int limit_lease(struct pg_conn *conn, uint64_t ttl_ms)
{
	struct pg_params params = { 0 };
	PGresult *result;
	int error;

	(void)pg_int(&params, ttl_ms < TTL_MS_MAX ? ttl_ms : TTL_MS_MAX);
	error = pg_call(conn,
			"UPDATE @.lease SET expires = clock_timestamp() + greatest(term, $1 * interval '1 ms')"
			" WHERE expires > clock_timestamp() + greatest(term, $1 * interval '1 ms')",
			&params, &result);
	if (error == DTSS_OK)
		PQclear(result);
	return error;
}

int pg_lead(struct pg_lane *lane, struct lane_op *o)
{
	struct fork fork = { 0 };
	int error = call_lead(lane, o, &fork);

	for (int i = 0; i < FORK_ATTEMPTS && error == DTSS_OK && o->done.u.epoch == NEEDS_META; i++) {
		error = prepare_fork(&lane->conn, &fork);
		if (error == DTSS_OK)
			error = call_lead(lane, o, &fork);
	}
	PQclear(fork.old);
	if (error == DTSS_OK && o->done.u.epoch == 0)
		error = limit_lease(&lane->conn, o->op.u.lead.ttl_ms);
	if (error < 0 || o->done.u.epoch == NEEDS_META || o->done.u.epoch == 0) {
		o->done.result = o->done.u.epoch == 0 ? DTSS_E_NOT_LEADER : DTSS_E_AGAIN;
		o->done.u.epoch = 0;
	}
	return error;
}

int pg_renew(struct pg_lane *lane, struct lane_op *first)
{
	int resigns = first->op.type == DTSS_STORE_RESIGN, error, held;
	const uint64_t sent_ms = lanes_now_ms();
	struct pg_params params = { 0 };
	PGresult *result;

	(void)pg_int(&params, first->op.u.renew.epoch);
	error = pg_call(&lane->conn, resigns ? "SELECT @.resign($1)" : "SELECT @.renew($1)", &params, &result);
	if (error < 0)
		return error;
	held = (int)pg_get_int(result, 0, 0);
	PQclear(result);
	for (struct lane_op *o = first; o != NULL; o = o->next)
		o->done.result = held ? DTSS_OK : DTSS_E_EPOCH;
	(void)pthread_mutex_lock(&lane->store->base.lock);
	if (resigns || !held)
		pg_set_leading(lane->store, 0);
	else
		note_lease(lane->store, sent_ms);
	(void)pthread_mutex_unlock(&lane->store->base.lock);
	return DTSS_OK;
}
