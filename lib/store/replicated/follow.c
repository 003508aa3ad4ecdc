/* SPDX-License-Identifier: MIT */
#include "store/replicated/replicated.h"

/*
 * The follow lane keeps the replica up to date.
 *
 *      connect ──► [rebuild] ──► read ──► apply ─┐
 *         ▲                        ▲─────────────┤
 *         └── the replica is damaged, too old, or ahead of the log
 */
#define READ_WAIT_MS 250
#define LEADER_READ_MS 1000 /* The leader applies its own entries, so it reads only this often, or to fill a gap. */
#define CONNECT_WAIT_MS 3000
#define STALL_MS 60000 /* without progress, after which a wait without a limit of its own ends */
#define DAMAGES_MAX 3  /* within DAMAGE_MS; rebuilding evidently does not help then */
#define DAMAGE_MS 60000

/* ---- for all lanes ---- */

void repl_discard(struct repl_store *s)
{
	(void)pthread_mutex_lock(&s->base.lock);
	if (!s->rebuild && s->head.seq > 0 && !s->head.importing) { /* It may prove that the log has lost batches. */
		s->seen_epoch = s->head.epoch;
		s->seen_seq = s->head.seq;
	}
	s->rebuild = 1;
	s->leading = 0;
	(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_FOLLOW].base.wake);
	(void)pthread_cond_broadcast(&s->base.changed);
	(void)pthread_mutex_unlock(&s->base.lock);
}

int repl_replica_failed(struct repl_lane *lane, int error)
{
	struct repl_store *s = lane->store;
	uint64_t now_ms = lanes_now_ms();
	int gives_up;

	(void)repl_fail(lane, error, "%s", s->replica.problem);
	if (!s->replica.damaged || error == DTSS_E_VERSION)
		return error == DTSS_E_VERSION ? error : DTSS_E_AGAIN;
	(void)pthread_mutex_lock(&s->base.lock);
	if (s->damages == 0 || now_ms > s->damage_ms + DAMAGE_MS) {
		s->damages = 0;
		s->damage_ms = now_ms;
	}
	s->damages += !s->rebuild;
	gives_up = s->damages >= DAMAGES_MAX;
	(void)pthread_mutex_unlock(&s->base.lock);
	repl_discard(s);
	return gives_up ? repl_fail(lane, DTSS_E_IO, "%.200s; rebuilding the replica did not help; check the disk",
				    s->replica.problem) :
			  DTSS_E_AGAIN;
}

/* It gives up when the follow lane fails twice. That lane's problem then explains the error. */
int repl_await(struct repl_lane *lane, uint64_t index, uint64_t wait_ms)
{
	struct repl_store *s = lane->store;
	const struct repl_lane *follow = &s->lanes[REPLICATED_LANE_FOLLOW];
	uint64_t until_ms = lanes_now_ms() + (wait_ms != 0 ? wait_ms : STALL_MS), reached, failures;
	int is_reached;

	(void)pthread_mutex_lock(&s->base.lock);
	reached = s->head.index;
	failures = follow->failures;
	if (index > reached) {
		s->wanted = index > s->wanted ? index : s->wanted;
		(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_FOLLOW].base.wake);
	}
	while (!(is_reached = repl_is_current(s) && s->head.index >= index) && !s->base.closing && s->base.fatal == 0 &&
	       follow->failures < failures + 2 && lanes_now_ms() < until_ms) {
		lanes_wait(&s->base, &s->base.changed, until_ms);
		if (wait_ms == 0 && s->head.index != reached)
			until_ms = lanes_now_ms() + STALL_MS;
		reached = s->head.index;
	}
	(void)pthread_mutex_unlock(&s->base.lock);
	return is_reached ? DTSS_OK : DTSS_E_AGAIN;
}

static int refuse_foreign(struct repl_lane *lane)
{
	const struct repl_store *s = lane->store;

	return repl_fail(lane, DTSS_E_NOT_OURS,
			 "%.100s is a local copy of a different store than the one in %s; check the address, or "
			 "remove the file if the store was restored or recreated",
			 s->replica.path, s->log->ops->title);
}

static int read_status(struct repl_lane *lane, const struct replica_head *before, struct replicated_status *status)
{
	static const uint8_t unbound[REPLICATED_ID_LEN];
	struct repl_store *s = lane->store;
	int error = s->log->ops->status(s->log, &lane->call, status);

	if (error < 0)
		return error;
	if (memcmp(before->log_id, unbound, sizeof unbound) != 0 &&
	    memcmp(before->log_id, status->id, sizeof status->id) != 0)
		return refuse_foreign(lane);
	/* A member with its own copy of the log may not know yet how much of that is committed, but stamps only grow. */
	if ((status->head.index < before->index &&
	     (!s->log->ops->local_copies || status->head.stamp_us >= before->stamp_us)) ||
	    (status->head.index == before->index && status->head.stamp_us != before->stamp_us))
		repl_discard(s);
	(void)pthread_mutex_lock(&s->base.lock);
	s->durability = status->durability;
	s->capacity = status->capacity;
	s->snapshot_index = status->snapshot_index;
	s->wants_snapshot = status->wants_snapshot;
	if (status->head.index < s->goal && !s->log->ops->local_copies)
		s->goal = status->head.index; /* The log has lost entries that the replica was about to read. */
	(void)pthread_mutex_unlock(&s->base.lock);
	return DTSS_OK;
}

/* With the lock held: returns 1 if the store has no connection yet, and has not failed to make one. */
static int is_connecting(const struct repl_store *s)
{
	if (s->connected || s->base.closing || s->base.fatal != 0)
		return 0;
	return !s->base.tried || s->lanes[REPLICATED_LANE_FOLLOW].problem[0] == '\0';
}

int repl_status(struct repl_lane *lane, struct replicated_status *ret_status)
{
	struct repl_store *s = lane->store;
	uint64_t until_ms = lanes_now_ms() + CONNECT_WAIT_MS;
	struct replica_head before;
	int connected;

	(void)pthread_mutex_lock(&s->base.lock);
	while (is_connecting(s) && lanes_now_ms() < until_ms)
		lanes_wait(&s->base, &s->base.changed, until_ms);
	connected = s->connected;
	lane->call.snapshot_interval = s->head.importing ? 0 : repl_snapshot_interval(s); /* An import cannot pause. */
	before = s->head;
	if (s->rebuild) /* Its position is no longer of interest. */
		before.index = before.stamp_us = 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	return connected ? read_status(lane, &before, ret_status) : DTSS_E_AGAIN;
}

/* ---- the follow lane ---- */

static int bind_replica(struct repl_lane *lane, const struct replicated_status *status)
{
	struct repl_store *s = lane->store;
	struct replica *r = &s->replica;
	int error = DTSS_OK;

	(void)pthread_mutex_lock(&s->replica_lock);
	if (!r->bound && r->damaged) { /* The rebuild stores the ID. */
		memcpy(r->committed.log_id, status->id, sizeof status->id);
		r->head = r->committed;
		r->bound = 1;
	} else if (!r->bound && (error = replica_bind(r, status->id)) < 0) {
		error = repl_replica_failed(lane, error);
	}
	repl_publish(s, NULL, 0);
	(void)pthread_mutex_unlock(&s->replica_lock);
	return error;
}

static int connect_log(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	struct replicated_status status;
	struct replica_head head;
	int is_empty, error;

	(void)pthread_mutex_lock(&s->replica_lock);
	head = s->replica.head;
	is_empty = !s->replica.bound && !s->replica.damaged;
	(void)pthread_mutex_unlock(&s->replica_lock);
	error = read_status(lane, &head, &status);
	if (error == DTSS_E_NOT_FOUND && is_empty && s->log->ops->create != NULL) {
		error = s->log->ops->create(s->log, &lane->call);
		if (error == DTSS_OK)
			error = read_status(lane, &head, &status);
	}
	if (error == DTSS_OK)
		error = bind_replica(lane, &status);
	if (error < 0)
		return error;
	(void)pthread_mutex_lock(&s->base.lock);
	s->rebuild |= head.index == 0 && status.snapshot_index > 0; /* That is faster than the entries before it. */
	s->goal = status.head.index;
	s->snapshot_us = status.now_us;
	s->connected = 1;
	(void)pthread_mutex_unlock(&s->base.lock);
	(void)pthread_mutex_lock(&s->replica_lock);
	repl_publish(s, NULL, 0);
	(void)pthread_mutex_unlock(&s->replica_lock);
	return DTSS_OK;
}

/* Only lost batches count. A replica that is ahead by mere registrations must not displace one that was set aside earlier. */
static int check_ahead(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	const struct replicated_entry *entries = NULL;
	struct replica_head head;
	size_t count = 0;
	int error, damaged;

	(void)pthread_mutex_lock(&s->replica_lock);
	head = s->replica.committed;
	damaged = s->replica.damaged;
	(void)pthread_mutex_unlock(&s->replica_lock);
	if (damaged || head.written_index == 0 || head.importing)
		return DTSS_OK;
	error = s->log->ops->read(s->log, &lane->call, head.written_index - 1, 0, &entries, &count);
	if (error < 0)
		return error == DTSS_E_COMPACTED ? DTSS_OK : error;
	(void)pthread_mutex_lock(&s->replica_lock);
	s->replica.is_ahead = count == 0 || entries[0].position.stamp_us != head.written_us;
	(void)pthread_mutex_unlock(&s->replica_lock);
	return DTSS_OK;
}

static int rebuild(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	struct replicated_status status;
	int error = repl_status(lane, &status); /* The replica may be the last copy of a log that has disappeared. */

	if (error == DTSS_OK)
		error = check_ahead(lane);
	if (error < 0)
		return error;
	(void)pthread_mutex_lock(&s->base.lock);
	s->goal = s->wanted = status.head.index;
	(void)pthread_mutex_unlock(&s->base.lock);
	return repl_snapshot_install(lane);
}

static int pull(struct repl_lane *lane, uint64_t after, uint32_t wait_ms)
{
	struct repl_store *s = lane->store;
	const struct replicated_entry *entries = NULL;
	size_t count = 0;
	int error = s->log->ops->read(s->log, &lane->call, after, wait_ms, &entries, &count);

	if (error == DTSS_E_COMPACTED) {
		repl_discard(s);
		return DTSS_OK;
	}
	if (error < 0 || count == 0)
		return error;
	(void)pthread_mutex_lock(&s->replica_lock);
	error = repl_apply(lane, entries, count);
	(void)pthread_mutex_unlock(&s->replica_lock);
	return error;
}

int repl_follow(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	uint64_t until_ms = lanes_now_ms() + LEADER_READ_MS, after;
	int connected, rebuilds, has_term;

	(void)pthread_mutex_lock(&s->base.lock);
	while (s->term != 0 && s->wanted <= s->head.index && !s->rebuild && !s->base.closing &&
	       lanes_now_ms() < until_ms)
		lanes_wait(&s->base, &lane->base.wake, until_ms);
	connected = s->connected;
	rebuilds = s->rebuild;
	has_term = s->term != 0 && s->wanted <= s->head.index;
	after = s->head.index;
	(void)pthread_mutex_unlock(&s->base.lock);
	if (!s->base.tried) /* Only this lane sets it. */
		repl_verify(s);
	if (!connected)
		return connect_log(lane);
	if (rebuilds)
		return rebuild(lane);
	return pull(lane, after, has_term ? 0 : READ_WAIT_MS);
}
