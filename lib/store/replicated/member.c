/* SPDX-License-Identifier: MIT */
#include "store/contract_shared.h"
#include "store/replicated/replicated.h"

/* MEMBER appends the registration. Once that entry is applied, the replica holds a current view of the cluster. */

static const char *column_text(struct lane_op *o, sqlite3_stmt *st, int column)
{
	const char *text = (const char *)sqlite3_column_text(st, column);

	o->keep.failed |= text == NULL;
	return keep_string(&o->keep, text);
}

static uint64_t column_number(sqlite3_stmt *st, int column)
{
	return (uint64_t)sqlite3_column_int64(st, column);
}

static int read_members(const struct replica *r, const struct replicated_status *status, struct lane_op *o,
			struct contract_cluster *response)
{
	const int has_leader = r->head.leads && r->head.term == status->term;
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(r->db->writer,
				    "SELECT *, holder = (SELECT value FROM meta WHERE key = 'holder') FROM member"
				    " ORDER BY holder",
				    -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc;
	while (response->cluster.member_count < DTSS_MEMBERS_MAX && sqlite3_step(st) == SQLITE_ROW) {
		uint64_t seen_us = column_number(st, 7),
			 age_us = status->now_us > seen_us ? status->now_us - seen_us : 0;

		if (age_us <= REPL_MEMBER_EXPIRY_US)
			response->members[response->cluster.member_count++] = (struct dtss_member){
				.holder = column_text(o, st, 0),
				.url = column_text(o, st, 1),
				.epoch = column_number(st, 2),
				.seq = column_number(st, 3),
				.lag_ms = column_number(st, 4),
				.release = (uint32_t)column_number(st, 5),
				.state = (uint32_t)column_number(st, 6),
				.age_ms = age_us / 1000,
				.leader = has_leader && column_number(st, 8) != 0,
				.reserved = (uint32_t)(column_number(st, 6) >> 32),
			};
	}
	return sqlite3_finalize(st);
}

static int read_settings(const struct replica *r, struct lane_op *o, struct contract_cluster *response)
{
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(r->db->writer, "SELECT name, value FROM setting ORDER BY name", -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc;
	while (response->cluster.setting_count < DTSS_SETTINGS_MAX && sqlite3_step(st) == SQLITE_ROW)
		response->settings[response->cluster.setting_count++] =
			(struct dtss_setting){ column_text(o, st, 0), column_text(o, st, 1) };
	return sqlite3_finalize(st);
}

static int respond(struct repl_lane *lane, struct lane_op *o, const struct replicated_status *status)
{
	struct contract_cluster *response = keep_take(&o->keep, sizeof *response);
	struct replica *r = &lane->store->replica;
	int rc, error;

	if (r->damaged)
		return DTSS_E_AGAIN;
	if (response == NULL)
		return DTSS_E_NOMEM;
	error = sqlite_ready(r->db);
	if (error < 0)
		return repl_replica_failed(lane, replica_fail(r, error));
	response->cluster = (struct dtss_cluster){
		.size = sizeof response->cluster,
		.epoch = r->head.epoch,
		.seq = r->head.seq,
		.members = response->members,
		.settings = response->settings,
		.fork_seq = r->head.fork_seq,
		.fork_fence = r->head.fork_fence,
		.fork_epoch = r->head.fork_epoch,
		.lost = r->head.lost,
	};
	o->done.u.cluster = &response->cluster;
	rc = read_members(r, status, o, response);
	if (rc == SQLITE_OK)
		rc = read_settings(r, o, response);
	if (rc != SQLITE_OK)
		return repl_replica_failed(lane, replica_fail(r, sqlite_fail(r->db, r->db->writer, rc)));
	return o->keep.failed ? DTSS_E_NOMEM : DTSS_OK;
}

/* Ages are measured on the clock that stamps the entries, because that of a Raft follower may differ. */
static int announce(struct repl_lane *lane, struct lane_op *o, struct replicated_status *status)
{
	struct repl_store *s = lane->store;
	int error = repl_append(lane, o, 0);
	struct replica_head head;

	if (error == DTSS_E_NOSPC && o->op.u.registration->setting_count == 0) /* The leader must be able to reload. */
		return repl_await(lane, status->head.index, 0);
	if (error < 0)
		return error;
	if (o->done.result == DTSS_E_STATE)
		return repl_refuse_import(lane);
	(void)pthread_mutex_lock(&s->base.lock);
	head = s->head;
	(void)pthread_mutex_unlock(&s->base.lock);
	if (head.leads && head.term != status->term) /* The leader may be newer than the status. */
		error = repl_status(lane, status);
	status->now_us = head.stamp_us;
	return error;
}

int repl_member(struct repl_lane *lane, struct lane_op *o)
{
	struct repl_store *s = lane->store;
	struct replicated_status status;
	int is_unfinished, error = repl_status(lane, &status);

	if (error == DTSS_OK)
		error = o->input.len > 0 ? announce(lane, o, &status) : repl_await(lane, status.head.index, 0);
	if (error < 0 || o->done.result < 0)
		return error;
	(void)pthread_mutex_lock(&s->base.lock);
	is_unfinished = s->head.importing && s->term == 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	if (is_unfinished)
		return repl_refuse_import(lane);
	(void)pthread_mutex_lock(&s->replica_lock);
	error = respond(lane, o, &status);
	(void)pthread_mutex_unlock(&s->replica_lock);
	return error;
}
