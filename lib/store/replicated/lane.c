/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>
#include "store/replicated/replicated.h"

#define GROUP_BYTES_MAX 4194304 /* of output in one entry, but for its last chunk */
#define CAPACITY_PARTS 4        /* two snapshots, the entries since the older one, and a reserve */
#define IMPORT_RENEW_MS 1000
#define SNAPSHOT_RETRY_MS 5000

static void pause_locked(struct repl_store *s, uint64_t ms)
{
	for (uint64_t until_ms = lanes_now_ms() + ms; !s->base.closing && lanes_now_ms() < until_ms;)
		lanes_wait(&s->base, &s->base.changed, until_ms);
}

int repl_pause(struct repl_store *s, uint64_t ms)
{
	int closing;

	(void)pthread_mutex_lock(&s->base.lock);
	pause_locked(s, ms);
	closing = s->base.closing;
	(void)pthread_mutex_unlock(&s->base.lock);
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
			"store restore --store URL %.90s; to start empty, remove that file",
			s->log->ops->title, s->replica.path);
	if (!can_pass(error) && s->base.fatal == 0) {
		s->base.fatal = error;
		(void)snprintf(s->fatal_problem, sizeof s->fatal_problem, "%s",
			       lane->call.problem[0] != '\0' ? lane->call.problem : dtss_strerror(error));
	}
	if (error == DTSS_E_NOSPC && lane->call.lane == REPLICATED_LANE_WRITE) {
		memcpy(s->full_problem, lane->call.problem, sizeof s->full_problem);
		lane->call.problem[0] = '\0';
		(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_SNAPSHOT].base.wake);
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
		(void)pthread_cond_broadcast(&s->base.changed);
}

/* ---- running ---- */

static int run(struct repl_lane *lane, struct lane_op *o)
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
static int work(struct repl_lane *lane, struct lane_op *first)
{
	struct repl_store *s = lane->store;
	int error = s->base.fatal;

	if (error == DTSS_OK) {
		lane->base.busy = 1;
		(void)pthread_mutex_unlock(&s->base.lock);
		error = run(lane, first);
		(void)pthread_mutex_lock(&s->base.lock);
		lane->base.busy = 0;
		repl_report(lane, error);
	}
	for (struct lane_op *o = first; o != NULL && s->base.fatal != 0; o = o->next)
		if (o->done.result < 0)
			o->done.result = lanes_result(&s->base, o, s->base.fatal);
	lanes_finish(&s->base, first, error);
	return error;
}

static void step_background(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	int follows = lane->call.lane == REPLICATED_LANE_FOLLOW, error;

	if (s->base.fatal != 0 || (!follows && !repl_snapshot_is_due(s))) {
		lane->problem[0] = '\0';
		lanes_wait(&s->base, &lane->base.wake, 0);
		return;
	}
	error = work(lane, NULL);
	if (follows && !s->base.tried) {
		s->base.tried = 1;
		(void)pthread_cond_broadcast(&s->base.changed);
	}
	if (error < 0)
		pause_locked(s, follows ? REPL_RETRY_MS : SNAPSHOT_RETRY_MS);
}

static void step(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;

	if (lane->call.lane == REPLICATED_LANE_FOLLOW || lane->call.lane == REPLICATED_LANE_SNAPSHOT) {
		step_background(lane);
	} else if (lane_is_ready(&lane->base)) {
		(void)work(lane, lane_take(&lane->base, GROUP_BYTES_MAX));
	} else if (lane->call.lane == REPLICATED_LANE_LEASE && s->leading && s->head.importing) {
		(void)work(lane, NULL); /* The program that imports sends no RENEW. */
		pause_locked(s, IMPORT_RENEW_MS);
	} else {
		lanes_wait(&s->base, &lane->base.wake, 0);
	}
}

void repl_lane_run(struct lane *lane)
{
	while (!lane->store->closing)
		step((struct repl_lane *)lane);
}
