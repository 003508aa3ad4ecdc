/* SPDX-License-Identifier: MIT */
/* The Raft log as the replicated store sees it: its status and its committed entries. */
#include <string.h>
#include "store/raft/member.h"

#define OUTAGE_ELECTIONS 4 /* Without a leader for this many election timeouts, the log is unavailable. */

struct status_job {
	struct rs_job job;
	struct replicated_status status;
	uint64_t snapshot_interval;
};

struct read_job {
	struct rs_job job;
	uint64_t after;
};

int rs_run_call(struct replicated_log *log, struct replicated_call *call, struct rs_job *job)
{
	int rc;

	job->interruptible = 1;
	rc = rs_run((struct rs *)log, job);
	if (rc < 0)
		memcpy(call->problem, job->problem, sizeof call->problem); /* Without a text, it is no outage. */
	return rc;
}

int rs_unavailable(struct rs *s, int error, char problem[DTSS_STORE_PROBLEM_MAX])
{
	const struct raft_configuration *configuration = &s->raft.configuration;
	char reason[DTSS_STORE_PROBLEM_MAX] = "";
	const struct rs_peer *failed = NULL;
	unsigned voters = 0, online = 0;

	for (const struct rs_peer *peer = s->peers; failed == NULL && peer < s->peers + RS_PEERS_MAX; peer++) {
		if (peer->sender != NULL)
			rs_sender_problem(peer->sender, reason);
		failed = reason[0] != '\0' ? peer : NULL;
	}
	for (unsigned i = 0; i < configuration->n; i++) {
		raft_id id = configuration->servers[i].id;

		voters += configuration->servers[i].role == RAFT_VOTER;
		online += configuration->servers[i].role == RAFT_VOTER &&
			  (id == s->identity.id || rs_peer_is_online(rs_peer_find(s, id)));
	}
	if (voters == 0)
		return rs_problem(problem, error, "the Raft leader has not connected yet; it must be able to reach %s",
				  s->url);
	return rs_problem(problem, error, "%s: %u of %u voting members responded in the last %d s%s%s%s%s",
			  online <= voters / 2 ? "no Raft majority" : "no contact with a Raft leader", online, voters,
			  RS_SILENT_MS / 1000, failed != NULL ? "; cannot connect to " : "",
			  failed != NULL ? failed->url : "", failed != NULL ? ": " : "", reason);
}

static unsigned voter_count(const struct raft_configuration *configuration)
{
	unsigned count = 0;

	for (unsigned i = 0; i < configuration->n; i++)
		count += configuration->servers[i].role == RAFT_VOTER;
	return count;
}

static int run_status(struct rs *s, struct rs_job *job)
{
	struct replicated_status *status = &((struct status_job *)job)->status;

	s->snapshot_interval = ((struct status_job *)job)->snapshot_interval;
	if (rs_now_ms() > s->contact_ms + OUTAGE_ELECTIONS * s->election_ms && !rs_leads(s))
		return rs_unavailable(s, DTSS_E_AGAIN, job->problem);
	if (s->raft.snapshot.installing && !job->expired)
		return RS_WAIT;
	memcpy(status->id, s->identity.log, sizeof status->id);
	status->head = rs_entries_state(&s->entries, s->applied)->position;
	status->now_us = rs_wall_us() + (uint64_t)(rs_leads(s) ? 0 : s->clock_offset_us);
	status->term = rs_lease_term(s);
	status->snapshot_index = rs_snapshot_index(s);
	status->wants_snapshot = s->snapshot.unsound || rs_is_backlogged(s);
	status->durability = voter_count(&s->raft.configuration) > 1 ? DTSS_DURABILITY_D3 : DTSS_DURABILITY_D2;
	return 0;
}

static int log_status(struct replicated_log *log, struct replicated_call *call, struct replicated_status *ret_status)
{
	struct status_job j = { { run_status, .wait_ms = RS_COMMIT_MS }, .snapshot_interval = call->snapshot_interval };
	int rc = rs_run_call(log, call, &j.job);

	if (rc == 0)
		*ret_status = j.status;
	return rc;
}

void rs_read_clear(struct rs *s)
{
	while (s->read_count > 0)
		rs_entry_release(s->read_entries[--s->read_count]);
}

static int run_read(struct rs *s, struct rs_job *job)
{
	uint64_t after = ((struct read_job *)job)->after;
	raft_index index = rs_entries_find(&s->entries, after + 1);
	size_t bytes = 0;

	s->replica_index = after;
	if (s->raft.snapshot.installing || rs_entries_state(&s->entries, s->applied)->position.index <= after)
		return job->expired ? 0 : RS_WAIT;
	if (index == 0)
		return DTSS_E_COMPACTED;
	for (; index <= s->applied && s->read_count < RS_READ_MAX && bytes < REPLICATED_READ_BYTES; index++) {
		struct rs_entry *entry = rs_entries_get(&s->entries, index);

		if (entry->kind != RS_DATA)
			continue;
		s->read_views[s->read_count] = (struct replicated_entry){ entry->state.position,
									  entry->bytes + RS_HEADER_LEN,
									  entry->data_len };
		s->read_entries[s->read_count++] = rs_entry_hold(entry);
		bytes += entry->data_len;
	}
	return 0;
}

static int log_read(struct replicated_log *log, struct replicated_call *call, uint64_t after, uint32_t wait_ms,
		    const struct replicated_entry **ret_entries, size_t *ret_count)
{
	struct rs *s = (struct rs *)log;
	struct read_job j = { { run_read, .wait_ms = wait_ms }, after };
	int rc;

	rs_read_clear(s);
	rc = rs_run_call(log, call, &j.job);
	if (rc == 0) {
		*ret_entries = s->read_views;
		*ret_count = s->read_count;
	}
	return rc;
}

static void log_interrupt(struct replicated_log *log)
{
	struct rs *s = (struct rs *)log;

	s->interrupted = 1;
	uv_async_send(&s->wake);
}

static void log_close(struct replicated_log *log)
{
	rs_loop_stop((struct rs *)log);
	rs_destroy((struct rs *)log);
}

const struct replicated_log_ops rs_log_ops = {
	.name = "raft",
	.title = "Raft",
	.local_copies = 1,
	.timeline_renews_identity = 1,
	.status = log_status,
	.acquire = rs_lease_acquire,
	.renew = rs_lease_renew,
	.release = rs_lease_release,
	.append = rs_append,
	.read = log_read,
	.put_snapshot = rs_snapshot_put,
	.get_snapshot = rs_snapshot_get,
	.interrupt = log_interrupt,
	.close = log_close,
};

struct rs *rs_of(struct dtss_store *store, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct replicated_log *log = replicated_log_of(store);

	if (log != NULL && log->ops == &rs_log_ops)
		return (struct rs *)log;
	rs_problem(problem, DTSS_E_UNSUPPORTED, "the store is not a Raft store");
	return NULL;
}

int rs_report(int error, const char *problem, char *message, size_t message_cap)
{
	if (error < 0 && message != NULL && message_cap > 0)
		snprintf(message, message_cap, "%s", problem[0] != '\0' ? problem : dtss_strerror(error));
	return error;
}
