/* SPDX-License-Identifier: MIT */
#include "store/replicated/replicated.h"

/* Leadership is the adapter's lock plus an entry that grants an epoch. An import leads in the same way. */

#define TTL_MS_DEFAULT 60000               /* for a LEAD that names none */
#define TTL_MS_MAX UINT64_C(1000000000000) /* keeps the expiry within any clock's range */
#define LEAD_WAIT_MS 1000                  /* for the replica to reach the head */
#define FAREWELL_WAIT_MS 250               /* for a running registration, before the lock is released */
#define IMPORT_HOLDER "dtss store copy"
#define IMPORT_TTL_MS 10000
#define IMPORT_WAIT_MS 15000 /* for the lock; a new Raft cluster has to elect itself first */

/* The lock expires by itself, so an error is harmless unless it is final, and then another lane meets it too. */
static void release(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	struct replicated_call call = { .lane = lane->call.lane };
	uint64_t term;

	(void)pthread_mutex_lock(&s->base.lock);
	term = s->term;
	s->term = s->epoch = 0;
	s->leading = 0;
	(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_FOLLOW].base.wake);
	(void)pthread_mutex_unlock(&s->base.lock);
	if (term != 0)
		(void)s->log->ops->release(s->log, &call, term);
}

/* A scheduler whose replica does not work must not keep the others from leading, so it catches up first. */
static int catch_up(struct repl_lane *lane, uint64_t wait_ms)
{
	struct replicated_status status;
	int error = repl_status(lane, &status);

	return error < 0 ? error : repl_await(lane, status.head.index, wait_ms);
}

/* Acquires the lock and appends o, which grants an epoch. DTSS_E_NOT_LEADER. */
static int take_over(struct repl_lane *lane, struct lane_op *o, const char *holder, uint64_t ttl_ms)
{
	struct repl_store *s = lane->store;
	struct replicated_lock lock;
	int error = s->log->ops->acquire(s->log, &lane->call, holder, ttl_ms, &lock);

	if (error < 0 && error != DTSS_E_NOT_LEADER)
		return error;
	(void)pthread_mutex_lock(&s->base.lock);
	s->term = error == DTSS_OK ? lock.term : 0;
	s->epoch = 0;
	s->leading = 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	if (error < 0)
		return error;
	s->serial = 0;
	s->timeline = lock.timeline;
	error = repl_append(lane, o, lock.term);
	if (error < 0 || o->done.result < 0) {
		o->done.u.epoch = 0;
		release(lane);
		return error;
	}
	(void)pthread_mutex_lock(&s->base.lock);
	s->epoch = o->done.u.epoch;
	s->leading = repl_is_current(s);
	(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_LEASE].base.wake);
	(void)pthread_mutex_unlock(&s->base.lock);
	return DTSS_OK;
}

int repl_refuse_import(struct repl_lane *lane)
{
	return repl_fail(lane, DTSS_E_STATE, "the store is an unfinished copy; run dtss store copy again");
}

/* dtss store copy leaves this setting in a Redis source. The replica must be current. */
static int refuse_moved(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	uint64_t is_moved = 0;

	(void)pthread_mutex_lock(&s->replica_lock);
	if (!s->replica.damaged) /* A replica that cannot be read cannot lead either. */
		(void)replica_number(&s->replica, &is_moved, "SELECT 1 FROM setting WHERE name = 'moved'");
	(void)pthread_mutex_unlock(&s->replica_lock);
	if (!is_moved)
		return DTSS_OK;
	return repl_fail(
		lane, DTSS_E_STATE,
		"the store was moved with dtss store copy; use the copy, or run dtss store reopen with this store's URL");
}

int repl_lead(struct repl_lane *lane, struct lane_op *o)
{
	uint64_t ttl_ms = o->op.u.lead.ttl_ms != 0 ? o->op.u.lead.ttl_ms : TTL_MS_DEFAULT;
	int error = catch_up(lane, LEAD_WAIT_MS);

	if (error == DTSS_OK)
		error = refuse_moved(lane);
	if (error == DTSS_OK)
		error = take_over(lane, o, o->op.u.lead.holder, ttl_ms < TTL_MS_MAX ? ttl_ms : TTL_MS_MAX);
	if (error == DTSS_E_NOT_LEADER) {
		o->done.result = error;
		return DTSS_OK;
	}
	return error == DTSS_OK && o->done.result == DTSS_E_STATE ? repl_refuse_import(lane) : error;
}

/* Returns the term under which that epoch was granted to this store, or 0. *ret_leads: it may still write. */
static uint64_t term_of(struct repl_store *s, uint64_t epoch, int *ret_leads)
{
	uint64_t term;

	(void)pthread_mutex_lock(&s->base.lock);
	term = epoch == s->epoch && epoch != 0 ? s->term : 0;
	*ret_leads = term != 0 && s->leading && s->head.leads && s->head.epoch == epoch;
	(void)pthread_mutex_unlock(&s->base.lock);
	return term;
}

int repl_renew(struct repl_lane *lane, struct lane_op *first)
{
	struct repl_store *s = lane->store;
	uint64_t term, epoch;
	int leads, error;

	(void)pthread_mutex_lock(&s->base.lock);
	epoch = first != NULL ? first->op.u.renew.epoch : s->epoch;
	(void)pthread_mutex_unlock(&s->base.lock);
	term = term_of(s, epoch, &leads);
	error = leads ? s->log->ops->renew(s->log, &lane->call, term) : DTSS_E_EPOCH;
	(void)pthread_mutex_lock(&s->base.lock);
	if (error == DTSS_E_EPOCH && epoch == s->epoch)
		s->leading = 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	return error;
}

/* A scheduler that stops removes its registration at the same time. On Raft, the change of leader would lose that entry. */
static void await_farewell(struct repl_store *s)
{
	const struct repl_lane *member = &s->lanes[REPLICATED_LANE_MEMBER];
	uint64_t until_ms = lanes_now_ms() + FAREWELL_WAIT_MS;

	(void)pthread_mutex_lock(&s->base.lock);
	while ((member->base.busy || member->base.queue.first != NULL) && !s->base.closing && lanes_now_ms() < until_ms)
		lanes_wait(&s->base, &s->base.changed, until_ms);
	(void)pthread_mutex_unlock(&s->base.lock);
}

/* The lock is released even if the replica is broken or the log is full. */
int repl_resign(struct repl_lane *lane, struct lane_op *o)
{
	int leads, error = DTSS_OK;
	uint64_t term = term_of(lane->store, o->op.epoch, &leads);

	if (term == 0)
		return DTSS_E_EPOCH;
	if (leads)
		error = repl_append(lane, o, term);
	await_farewell(lane->store);
	release(lane);
	return error;
}

static int import_begin(struct repl_lane *lane, struct lane_op *o)
{
	struct repl_store *s = lane->store;
	int error = catch_up(lane, 0), is_used;
	uint64_t until_ms = lanes_now_ms() + IMPORT_WAIT_MS;

	if (error < 0)
		return error;
	(void)pthread_mutex_lock(&s->base.lock);
	is_used = s->head.epoch > 0 && !s->head.importing;
	(void)pthread_mutex_unlock(&s->base.lock);
	do
		error = is_used ? DTSS_E_NOT_LEADER : take_over(lane, o, IMPORT_HOLDER, IMPORT_TTL_MS);
	while (!is_used && (error == DTSS_E_NOT_LEADER || error == DTSS_E_AGAIN) && lanes_now_ms() < until_ms &&
	       repl_pause(s, REPL_RETRY_MS));
	if (error != DTSS_E_NOT_LEADER)
		return error;
	o->done.result = DTSS_E_CONFLICT;
	return DTSS_OK;
}

int repl_import(struct repl_lane *lane, struct lane_op *o)
{
	int leads, error;
	uint64_t term;

	if (o->op.u.import->step == DTSS_IMPORT_BEGIN)
		return import_begin(lane, o);
	term = term_of(lane->store, o->op.epoch, &leads);
	error = leads ? repl_append(lane, o, term) : DTSS_E_EPOCH;
	if (error == DTSS_OK && o->done.result == DTSS_OK && o->op.u.import->step == DTSS_IMPORT_END)
		release(lane);
	return error;
}
