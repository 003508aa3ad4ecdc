/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <time.h>
#include "store/replicated/replicated.h"

#define GROUP_MAX 4096          /* operations in one entry */
#define GROUP_BYTES_MAX 4194304 /* of output in one entry, but for its last chunk */
#define CAPACITY_PARTS 4        /* two snapshots, the entries since the older one, and a reserve */
#define IMPORT_RENEW_MS 1000
#define SNAPSHOT_RETRY_MS 5000

uint64_t repl_now_ms(void)
{
	struct timespec now = { 0 };

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void repl_wait(struct repl_store *s, pthread_cond_t *condition, uint64_t until_ms)
{
	struct timespec until = { (time_t)(until_ms / 1000), (long)(until_ms % 1000) * 1000000 };

	if (until_ms == 0)
		(void)pthread_cond_wait(condition, &s->lock);
	else
		(void)pthread_cond_timedwait(condition, &s->lock, &until);
}

static void pause_locked(struct repl_store *s, uint64_t ms)
{
	for (uint64_t until_ms = repl_now_ms() + ms; !s->closing && repl_now_ms() < until_ms;)
		repl_wait(s, &s->changed, until_ms);
}

int repl_pause(struct repl_store *s, uint64_t ms)
{
	int closing;

	(void)pthread_mutex_lock(&s->lock);
	pause_locked(s, ms);
	closing = s->closing;
	(void)pthread_mutex_unlock(&s->lock);
	return !closing;
}

int repl_is_current(const struct repl_store *s)
{
	return s->connected && !s->rebuild && s->head.index >= s->goal;
}

uint64_t repl_bytes_max(const struct repl_store *s, const struct replica_head *head)
{
	uint64_t limit = head->bytes_max != 0 ? head->bytes_max : s->bytes_max;

	return s->capacity >= CAPACITY_PARTS && s->capacity / CAPACITY_PARTS < limit ? s->capacity / CAPACITY_PARTS :
										       limit;
}

/* ---- errors ---- */

int repl_fail(struct repl_lane *lane, int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(lane->call.problem, sizeof lane->call.problem, format, args);
	va_end(args);
	return error;
}

static int can_pass(int error)
{
	return error == DTSS_OK || error == DTSS_E_AGAIN || error == DTSS_E_UNKNOWN || error == DTSS_E_NOMEM ||
	       error == DTSS_E_NOSPC || error == DTSS_E_EPOCH;
}

void repl_report(struct repl_lane *lane, int error)
{
	struct repl_store *s = lane->store;

	if (error == DTSS_E_NOT_FOUND)
		(void)repl_fail(
			lane, error,
			"the store has disappeared from %s, which was flushed or replaced; to recover, run dtss "
			"store restore with the file %.90s; to start empty, remove that file",
			s->log->ops->title, s->replica.path);
	if (!can_pass(error) && s->fatal == 0) {
		s->fatal = error;
		(void)snprintf(s->fatal_problem, sizeof s->fatal_problem, "%s",
			       lane->call.problem[0] != '\0' ? lane->call.problem : dtss_strerror(error));
	}
	if (error == DTSS_E_NOSPC && lane->call.lane == REPLICATED_LANE_WRITE) {
		memcpy(s->full_problem, lane->call.problem, sizeof s->full_problem);
		lane->call.problem[0] = '\0';
		(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_SNAPSHOT].wake);
	} else if (error == DTSS_OK && lane->call.lane == REPLICATED_LANE_WRITE && s->term == 0) {
		s->full_problem[0] = '\0'; /* A standby has nothing to write, so the message would stay. */
	}
	lane->failures += error < 0;
	if (error == DTSS_OK || error == DTSS_E_EPOCH)
		lane->call.problem[0] = '\0';
	memcpy(lane->problem, lane->call.problem, sizeof lane->problem);
	lane->call.problem[0] = '\0';
	/* These lanes may have nothing more to do, so the registration that follows decides whether the log is available. */
	if (error == DTSS_OK && lane->call.lane == REPLICATED_LANE_MEMBER) {
		s->lanes[REPLICATED_LANE_WRITE].problem[0] = '\0';
		s->lanes[REPLICATED_LANE_LEASE].problem[0] = '\0';
		s->lanes[REPL_LANE_READ].problem[0] = '\0';
	}
	if (error < 0 || lane->call.lane == REPLICATED_LANE_MEMBER)
		(void)pthread_cond_broadcast(&s->changed);
}

/* Codes such as DTSS_E_NOT_FOUND have a meaning of their own in a completion, so most final errors become DTSS_E_IO. */
static int result_of(const struct repl_store *s, uint32_t type, int error)
{
	if (s->fatal != 0)
		return s->fatal == DTSS_E_VERSION || s->fatal == DTSS_E_CORRUPT ? s->fatal : DTSS_E_IO;
	if (error == DTSS_E_EPOCH && type != DTSS_STORE_LEAD)
		return error;
	if (type == DTSS_STORE_COMMIT || type == DTSS_STORE_LOG_APPEND)
		return error == DTSS_E_NOSPC ? error : DTSS_E_UNKNOWN;
	return error == DTSS_E_NOMEM ? error : DTSS_E_AGAIN;
}

/* ---- queues ---- */

void repl_queue_push(struct repl_queue *queue, struct repl_op *o)
{
	o->next = NULL;
	*(queue->first != NULL ? &queue->last->next : &queue->first) = o;
	queue->last = o;
}

void repl_enqueue(struct repl_store *s, struct repl_op *o)
{
	int name = repl_op_lane(o->op.type);

	o->writes_before = s->writes_submitted;
	s->writes_submitted += name == REPLICATED_LANE_WRITE;
	if (!repl_op_overtakes(o->op.type) && o != s->slice) {
		*(s->ordered.first != NULL ? &s->ordered.last->next_order : &s->ordered.first) = o;
		s->ordered.last = o;
	}
	repl_queue_push(&s->lanes[name].queue, o);
	(void)pthread_cond_signal(&s->lanes[name].wake);
}

void repl_finish(struct repl_store *s, struct repl_op *o)
{
	int overtakes = repl_op_overtakes(o->op.type);

	if (s->fatal != 0 && o->done.result < 0)
		o->done.result = result_of(s, o->op.type, s->fatal);
	o->finished = 1;
	if (o == s->slice) { /* load() waits for it. */
		(void)pthread_cond_broadcast(&s->changed);
		return;
	}
	if (overtakes)
		repl_queue_push(&s->overtaking, o);
	if (repl_op_lane(o->op.type) == REPLICATED_LANE_WRITE) {
		s->writes_finished++;
		if (s->lanes[REPL_LANE_READ].queue.first != NULL)
			(void)pthread_cond_signal(&s->lanes[REPL_LANE_READ].wake);
	}
	if (!s->signalled && (overtakes || o == s->ordered.first))
		s->signalled = eventfd_write(s->done_fd, 1) == 0;
}

/* Whether b can share the call of a, which precedes it. */
static int joins(const struct repl_op *a, const struct repl_op *b)
{
	if (a->op.type == DTSS_STORE_RENEW)
		return a->op.u.renew.epoch == b->op.u.renew.epoch;
	return a->op.type == DTSS_STORE_LOG_APPEND &&
	       (b->op.type == DTSS_STORE_LOG_APPEND || b->op.type == DTSS_STORE_COMMIT);
}

static struct repl_op *take_group(struct repl_queue *queue)
{
	struct repl_op *first = queue->first, *last = first;
	size_t bytes = first->change_len;

	for (int count = 1; count < GROUP_MAX && bytes < GROUP_BYTES_MAX; count++) {
		if (last->next == NULL || !joins(last, last->next))
			break;
		last = last->next;
		bytes += last->change_len;
	}
	queue->first = last->next;
	last->next = NULL;
	return first;
}

/* ---- running ---- */

static int run(struct repl_lane *lane, struct repl_op *o)
{
	if (o == NULL && lane->call.lane == REPLICATED_LANE_FOLLOW)
		return repl_follow(lane);
	if (o == NULL)
		return lane->call.lane == REPLICATED_LANE_SNAPSHOT ? repl_snapshot(lane) : repl_renew(lane, NULL);
	switch (o->op.type) {
	case DTSS_STORE_LEAD:
		return repl_lead(lane, o);
	case DTSS_STORE_RENEW:
		return repl_renew(lane, o);
	case DTSS_STORE_RESIGN:
		return repl_resign(lane, o);
	case DTSS_STORE_COMMIT:
	case DTSS_STORE_LOG_APPEND:
		return repl_write(lane, o);
	case DTSS_STORE_MEMBER:
		return repl_member(lane, o);
	case DTSS_STORE_IMPORT:
		return repl_import(lane, o);
	default:
		return repl_read(lane, o);
	}
}

/* first NULL: the lane's background work. */
static int work(struct repl_lane *lane, struct repl_op *first)
{
	struct repl_store *s = lane->store;
	int error = s->fatal;

	if (error == DTSS_OK) {
		lane->busy = 1;
		(void)pthread_mutex_unlock(&s->lock);
		error = run(lane, first);
		(void)pthread_mutex_lock(&s->lock);
		lane->busy = 0;
		repl_report(lane, error);
	}
	for (struct repl_op *o = first, *next; o != NULL; o = next) {
		next = o->next;
		if (error < 0)
			o->done.result = result_of(s, o->op.type, error);
		repl_finish(s, o);
	}
	return error;
}

static void step_background(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	int follows = lane->call.lane == REPLICATED_LANE_FOLLOW, error;

	if (s->fatal != 0 || (!follows && !repl_snapshot_is_due(s))) {
		lane->problem[0] = '\0';
		repl_wait(s, &lane->wake, 0);
		return;
	}
	error = work(lane, NULL);
	if (follows && !s->tried) {
		s->tried = 1;
		(void)pthread_cond_broadcast(&s->changed);
	}
	if (error < 0)
		pause_locked(s, follows ? REPL_RETRY_MS : SNAPSHOT_RETRY_MS);
}

static void step(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	const struct repl_op *o = lane->queue.first;

	if (lane->call.lane == REPLICATED_LANE_FOLLOW || lane->call.lane == REPLICATED_LANE_SNAPSHOT) {
		step_background(lane);
	} else if (o != NULL && (lane != &s->lanes[REPL_LANE_READ] || o->writes_before <= s->writes_finished)) {
		(void)work(lane, take_group(&lane->queue));
	} else if (lane->call.lane == REPLICATED_LANE_LEASE && s->leading && s->head.importing) {
		(void)work(lane, NULL); /* The program that imports sends no RENEW. */
		pause_locked(s, IMPORT_RENEW_MS);
	} else {
		repl_wait(s, &lane->wake, 0);
	}
}

void *repl_lane_main(void *argument)
{
	struct repl_lane *lane = argument;
	struct repl_store *s = lane->store;
	int last;

	(void)pthread_mutex_lock(&s->lock);
	while (!s->closing)
		step(lane);
	last = --s->threads == 0 && s->abandoned;
	(void)pthread_cond_broadcast(&s->changed);
	(void)pthread_mutex_unlock(&s->lock);
	if (last)
		repl_store_free(s);
	return NULL;
}
