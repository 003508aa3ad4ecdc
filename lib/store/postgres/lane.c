/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include "store/postgres/postgres.h"

#define RETRY_MS 100           /* between attempts on a lane after a failure */
#define GROUP_MAX 4096         /* operations in one statement */
#define BACKLOG_WAIT_MS 2000   /* the longest that a commit waits for the read lane */
#define UPGRADE_FIRST_MS 2000  /* after a failed upgrade of the schema */
#define UPGRADE_RETRY_MS 60000 /* after further failures */
#define LEASE_SILENCE_MIN 1000 /* milliseconds */

uint64_t pg_now_ms(void)
{
	struct timespec now = { 0 };

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void pg_wait(struct pg_store *s, pthread_cond_t *condition, uint64_t until_ms)
{
	struct timespec until = { (time_t)(until_ms / 1000), (long)(until_ms % 1000) * 1000000 };

	if (until_ms == 0)
		(void)pthread_cond_wait(condition, &s->lock);
	else
		(void)pthread_cond_timedwait(condition, &s->lock, &until);
}

/* ---- queues ---- */

static void push(struct pg_queue *queue, struct pg_op *o)
{
	o->next = NULL;
	*(queue->first != NULL ? &queue->last->next : &queue->first) = o;
	queue->last = o;
}

void pg_enqueue(struct pg_store *s, struct pg_op *o)
{
	enum pg_lane_name name = pg_op_lane(o->op.type);

	o->writes_before = s->writes_submitted;
	s->writes_submitted += name == PG_LANE_WRITE;
	if (name >= PG_LANE_WRITE) {
		*(s->ordered.first != NULL ? &s->ordered.last->next_order : &s->ordered.first) = o;
		s->ordered.last = o;
	}
	push(&s->lanes[name].queue, o);
	(void)pthread_cond_signal(&s->lanes[name].wake);
}

void pg_finish(struct pg_store *s, struct pg_op *o)
{
	enum pg_lane_name name = pg_op_lane(o->op.type);

	o->finished = 1;
	if (o == s->slice) { /* load() waits for it. */
		(void)pthread_cond_broadcast(&s->changed);
		return;
	}
	if (name < PG_LANE_WRITE)
		push(&s->overtaking, o);
	s->writes_finished += name == PG_LANE_WRITE;
	if (name == PG_LANE_WRITE && s->lanes[PG_LANE_READ].queue.first != NULL)
		(void)pthread_cond_signal(&s->lanes[PG_LANE_READ].wake);
	if (!s->signalled && (name < PG_LANE_WRITE || o == s->ordered.first))
		s->signalled = eventfd_write(s->done_fd, 1) == 0;
}

/* Whether b can share the statement of a, which precedes it. */
static int joins(const struct pg_op *a, const struct pg_op *b)
{
	if (a->op.type == DTSS_STORE_RENEW)
		return b->op.type == DTSS_STORE_RENEW && a->op.u.renew.epoch == b->op.u.renew.epoch;
	return a->op.type == DTSS_STORE_LOG_APPEND &&
	       (b->op.type == DTSS_STORE_LOG_APPEND || b->op.type == DTSS_STORE_COMMIT);
}

static struct pg_op *take_group(struct pg_queue *queue)
{
	struct pg_op *first = queue->first, *last = first;
	size_t bytes = first->input.len;

	for (int count = 1; count < GROUP_MAX && bytes < DTSS_STORE_GROUP_BYTES_MAX; count++) {
		if (last->next == NULL || !joins(last, last->next))
			break;
		last = last->next;
		bytes += last->input.len;
	}
	queue->first = last->next;
	last->next = NULL;
	return first;
}

/* ---- running ---- */

static int run(struct pg_lane *lane, struct pg_op *o)
{
	switch (o->op.type) {
	case DTSS_STORE_LEAD:
		return pg_lead(lane, o);
	case DTSS_STORE_RENEW:
	case DTSS_STORE_RESIGN:
		return pg_renew(lane, o);
	case DTSS_STORE_COMMIT:
	case DTSS_STORE_LOG_APPEND:
		return pg_write(lane, o);
	case DTSS_STORE_MEMBER:
		return pg_member(lane, o);
	case DTSS_STORE_LOAD:
		return pg_load_slice(lane, o);
	case DTSS_STORE_FOLLOW:
		return pg_follow(lane, o);
	case DTSS_STORE_IMPORT:
		return pg_import(lane, o);
	default:
		return pg_read(lane, o);
	}
}

/* Codes such as DTSS_E_NOT_FOUND have a meaning of their own in a completion, so most final errors become DTSS_E_IO. */
static int result_of(const struct pg_store *s, uint32_t type, int error)
{
	if (s->fatal != 0)
		return s->fatal == DTSS_E_VERSION || s->fatal == DTSS_E_CORRUPT ? s->fatal : DTSS_E_IO;
	if (type == DTSS_STORE_COMMIT || type == DTSS_STORE_LOG_APPEND)
		return error == DTSS_E_NOSPC ? error : DTSS_E_UNKNOWN;
	return error == DTSS_E_NOMEM ? error : DTSS_E_AGAIN;
}

static void finish_all(struct pg_store *s, struct pg_op *o, int error)
{
	for (struct pg_op *next; o != NULL; o = next) {
		next = o->next;
		if (error < 0)
			o->done.result = result_of(s, o->op.type, error);
		pg_finish(s, o);
	}
}

/* A silent connection must be replaced early enough to renew the lease through a new one. */
static void prepare(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	uint64_t third = s->ttl_ms / 3;

	lane->busy = 1;
	lane->conn.established = s->established;
	lane->conn.fatal = s->fatal;
	if (lane == &s->lanes[PG_LANE_LEASE] && s->ttl_ms > 0 && third < PG_SILENCE_MS)
		lane->conn.silence_ms = (int64_t)(third > LEASE_SILENCE_MIN ? third : LEASE_SILENCE_MIN);
	if (lane->resets != s->resets && !(lane == &s->lanes[PG_LANE_FOLLOW] && s->snapshot.open))
		pg_disconnect(&lane->conn);
	lane->resets = s->resets;
}

/* Tells the caller and the other lanes what this lane has found out about the server. */
static void publish(struct pg_lane *lane, int error)
{
	struct pg_store *s = lane->store;
	struct pg_conn *conn = &lane->conn;

	lane->busy = 0;
	lane->retry_ms = error < 0 ? pg_now_ms() + RETRY_MS : 0;
	if (conn->suspect)
		lane->resets = ++s->resets;
	conn->suspect = 0;
	if (conn->established && !s->established) {
		s->established = 1;
		s->fork_epoch = conn->fork_epoch;
		s->info.durability = conn->durability;
		memcpy(s->info.identity, conn->identity, DTSS_IDENTITY_LEN);
		memcpy(s->warning, conn->warning, sizeof s->warning);
		s->upgrade_ms = s->warning[0] != '\0' ? pg_now_ms() + UPGRADE_FIRST_MS : 0;
		(void)pthread_cond_signal(&s->lanes[PG_LANE_READ].wake);
	}
	if (s->fatal == 0) {
		s->fatal = conn->fatal;
		memcpy(s->info.problem, conn->problem, sizeof s->info.problem);
	}
}

/* first NULL: the read lane's background work, or the first connection. */
static void work(struct pg_lane *lane, struct pg_op *first)
{
	struct pg_store *s = lane->store;
	int error, connected = s->established;

	prepare(lane);
	(void)pthread_mutex_unlock(&s->lock);
	error = pg_connect(&lane->conn);
	if (error == DTSS_OK && !connected) { /* The operation may depend on the state that this publishes. */
		(void)pthread_mutex_lock(&s->lock);
		publish(lane, error);
		lane->busy = 1;
		(void)pthread_mutex_unlock(&s->lock);
	}
	if (error == DTSS_OK && first != NULL)
		error = run(lane, first);
	else if (error == DTSS_OK && lane == &s->lanes[PG_LANE_READ])
		error = pg_catch_up(lane, 1);
	(void)pthread_mutex_lock(&s->lock);
	publish(lane, error);
	finish_all(s, first, error);
	if (error == DTSS_E_AGAIN && lane->conn.db == NULL) { /* Otherwise each would wait for its own timeout. */
		finish_all(s, lane->queue.first, error);
		lane->queue.first = NULL;
	}
}

static void upgrade(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	int error;

	prepare(lane);
	(void)pthread_mutex_unlock(&s->lock);
	error = pg_connect(&lane->conn);
	if (error == DTSS_OK)
		error = pg_schema_upgrade(&lane->conn);
	(void)pthread_mutex_lock(&s->lock);
	publish(lane, error);
	s->upgrade_ms = error < 0 || lane->conn.warning[0] != '\0' ? pg_now_ms() + UPGRADE_RETRY_MS : 0;
}

/* ---- waiting ---- */

static void await_backlog(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	uint64_t until_ms = pg_now_ms() + BACKLOG_WAIT_MS;

	while (pg_too_far_behind(s) && !s->closing && pg_now_ms() < until_ms)
		pg_wait(s, &s->changed, until_ms);
}

static void step(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	const struct pg_op *o = lane->queue.first;
	int reads = lane == &s->lanes[PG_LANE_READ];
	uint64_t due_ms = reads ? pg_apply_due_ms(s) : 0, now_ms = pg_now_ms();
	uint64_t upgrade_ms = reads ? s->upgrade_ms : 0;

	if (now_ms < lane->retry_ms) {
		pg_wait(s, &lane->wake, lane->retry_ms);
	} else if (upgrade_ms != 0 && upgrade_ms <= now_ms) {
		upgrade(lane);
	} else if (o != NULL && (!reads || o->writes_before <= s->writes_finished)) {
		if (o->op.type == DTSS_STORE_COMMIT || o->op.type == DTSS_STORE_LOG_APPEND)
			await_backlog(lane);
		work(lane, take_group(&lane->queue));
	} else if (due_ms != 0 && due_ms <= now_ms) {
		work(lane, NULL);
	} else {
		pg_wait(s, &lane->wake, due_ms != 0 ? due_ms : upgrade_ms);
	}
}

void *pg_lane_main(void *argument)
{
	struct pg_lane *lane = argument;
	struct pg_store *s = lane->store;
	int last;

	(void)pthread_mutex_lock(&s->lock);
	if (lane == &s->lanes[PG_LANE_LEASE]) {
		work(lane, NULL);
		s->tried = 1;
		(void)pthread_cond_broadcast(&s->changed);
	}
	while (!s->closing)
		step(lane);
	if (lane == &s->lanes[PG_LANE_READ] && s->behind_ms != 0 && s->info.problem[0] == '\0')
		work(lane, NULL); /* The views of a stopped cluster should be current. */
	pg_disconnect(&lane->conn);
	last = --s->threads == 0 && s->abandoned;
	(void)pthread_cond_broadcast(&s->changed);
	(void)pthread_mutex_unlock(&s->lock);
	if (last)
		pg_store_free(s);
	return NULL;
}
