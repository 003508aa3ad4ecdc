/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/sql_outbox.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "common/os/wakeup.h"
#include "dtssd/auth/caller.h"
#include "dtssd/http/server.h"
#include "dtssd/outbox/outbox_task.h"
#include "dtssd/outbox/sql_reader.h"

#define STANDBY_MS 60000 /* A change of the epoch ends the pause. */
#define JOIN_MS 500
#define LOOKUPS_MAX 64
#define LOOKUP_KEPT_MS 2000

struct lookup {
	struct sql_lookup row;
	int is_wanted;     /* 1: it belongs to the reader's thread. */
	uint64_t until_ns; /* Otherwise it is free from this time on. */
};

struct sql_outbox {
	pthread_t thread;
	struct sql_reader *reader;
	struct ask ask;
	struct wakeup wakeup;
	clockid_t clock;      /* of the timed waits for changed */
	pthread_mutex_t lock; /* for the members below */
	pthread_cond_t changed;
	uint64_t epoch;   /* 0: this scheduler does not lead */
	uint64_t read_ns; /* from sql_reader_read_ns() */
	int stop, has_stopped;
	const struct dtss_request *request; /* for the main thread to take */
	uint64_t request_epoch;             /* in which its rows were read */
	struct outbox_reply *outcome;       /* NULL: no response is awaited */
	struct lookup lookups[LOOKUPS_MAX];
};

static struct timespec time_after(clockid_t clock, unsigned ms)
{
	struct timespec t;
	int64_t ns;

	(void)clock_gettime(clock, &t);
	ns = t.tv_nsec + (int64_t)ms * (int64_t)NS_PER_MS;
	return (struct timespec){ t.tv_sec + (time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S) };
}

/* ---- the reader's thread ---- */

static int leads(void *ctx, uint64_t epoch)
{
	struct sql_outbox *o = ctx;
	int same;

	pthread_mutex_lock(&o->lock);
	same = !o->stop && o->epoch == epoch;
	pthread_mutex_unlock(&o->lock);
	return same;
}

static int ask(void *ctx, uint64_t epoch, const struct dtss_request *request, struct outbox_reply *ret_reply)
{
	struct sql_outbox *o = ctx;

	ret_reply->problem.code = DTSS_E_NOT_LEADER;
	pthread_mutex_lock(&o->lock);
	o->request = request;
	o->request_epoch = epoch;
	o->outcome = ret_reply;
	wakeup_send(&o->wakeup);
	while (o->outcome && !o->stop)
		pthread_cond_wait(&o->changed, &o->lock);
	pthread_mutex_unlock(&o->lock);
	return ret_reply->problem.code;
}

/* The caller holds the lock. */
static void look_up(struct sql_outbox *o, struct lookup *l)
{
	struct sql_lookup row = l->row;
	int rc;

	pthread_mutex_unlock(&o->lock);
	rc = sql_reader_find(o->reader, &row);
	pthread_mutex_lock(&o->lock);
	*l = (struct lookup){ row, 0, rc == 0 ? dtss_now().mono_ns + LOOKUP_KEPT_MS * NS_PER_MS : 0 };
}

static void *run(void *ctx)
{
	struct sql_outbox *o = ctx;

	pthread_mutex_lock(&o->lock);
	while (!o->stop) {
		uint64_t epoch = o->epoch;
		struct timespec until;
		unsigned pause_ms;

		pthread_mutex_unlock(&o->lock);
		pause_ms = sql_reader_work(o->reader, epoch);
		until = time_after(o->clock, epoch ? pause_ms : STANDBY_MS);
		pthread_mutex_lock(&o->lock);
		o->read_ns = sql_reader_read_ns(o->reader);
		for (size_t i = 0; i < LOOKUPS_MAX; i++)
			if (o->lookups[i].is_wanted)
				look_up(o, &o->lookups[i]);
		while (!o->stop && o->epoch == epoch && pthread_cond_timedwait(&o->changed, &o->lock, &until) == 0)
			;
	}
	o->has_stopped = 1;
	pthread_cond_signal(&o->changed);
	pthread_mutex_unlock(&o->lock);
	return NULL;
}

/* ---- the main thread ---- */

static void respond(struct sql_outbox *o, const struct outbox_reply *outcome)
{
	pthread_mutex_lock(&o->lock);
	*o->outcome = *outcome;
	o->outcome = NULL;
	pthread_cond_signal(&o->changed);
	pthread_mutex_unlock(&o->lock);
}

void sql_outbox_answered(struct sql_outbox *o, const struct server *s, const struct dtss_answer *answer)
{
	const int is_submit = answer->type == DTSS_REQUEST_SUBMIT;
	struct outbox_reply reply = { .task.v = 0 };

	if (!o)
		return;
	if (is_submit && answer->result == DTSS_E_CONFLICT && answer->u.submit.conflict.v != 0)
		problem_set(&reply.problem, DTSS_E_CONFLICT,
			    "key: already used for task %llu, which has a different specification",
			    (unsigned long long)answer->u.submit.conflict.v);
	else if (answer->result != 0)
		problem_of_answer(&reply.problem, s, answer, -1);
	if (is_submit)
		outbox_log_warnings(s->node, answer);
	outbox_reply_keep(&reply, answer);
	respond(o, &reply);
}

/* Rows that were read in an earlier epoch are not submitted, because another leader may have accepted them since. */
void sql_outbox_step(struct sql_outbox *o, struct server *s)
{
	struct dtss_node_info info = { .size = sizeof info };
	const struct dtss_request *taken;
	struct dtss_request request;
	uint64_t epoch;
	int known;

	if (!o)
		return;
	dtss_node_info(s->node, &info);
	epoch = info.state == DTSS_NODE_LEADING && !s->stopping ? info.epoch : 0;
	pthread_mutex_lock(&o->lock);
	if (o->epoch != epoch)
		pthread_cond_signal(&o->changed);
	o->epoch = epoch;
	taken = o->request;
	o->request = NULL;
	pthread_mutex_unlock(&o->lock);
	if (!taken)
		return;
	(void)wakeup_take(&o->wakeup);
	request = *taken;
	request.token = (uint64_t)(uintptr_t)&o->ask;
	known = auth_update(s->auth);
	request.principal = caller_of_outbox(s->auth);
	if (o->request_epoch != epoch || !known || dtss_node_request(s->node, s->now, &request) != 0)
		respond(o, &(struct outbox_reply){ .problem.code = DTSS_E_AGAIN });
}

void sql_outbox_find(struct sql_outbox *o, struct sql_lookup *row)
{
	const uint64_t now_ns = dtss_now().mono_ns;
	struct lookup *found = NULL, *unused = NULL;

	row->is_pending = 1;
	pthread_mutex_lock(&o->lock);
	for (struct lookup *l = o->lookups; l < o->lookups + LOOKUPS_MAX; l++)
		if (!l->is_wanted && now_ns >= l->until_ns)
			unused = l;
		else if (strcmp(l->row.ref, row->ref) == 0)
			found = l;
	if (found) { /* Each outcome is used once, because a missing row may be committed at any time. */
		*row = found->row;
		found->until_ns = 0;
	} else if (unused) {
		*unused = (struct lookup){ *row, 1, 0 };
	}
	pthread_mutex_unlock(&o->lock);
}

uint64_t sql_outbox_read_ns(struct sql_outbox *o)
{
	uint64_t read_ns;

	if (!o)
		return DTSS_NEVER;
	pthread_mutex_lock(&o->lock);
	read_ns = o->read_ns;
	pthread_mutex_unlock(&o->lock);
	return read_ns;
}

int sql_outbox_fd(const struct sql_outbox *o)
{
	return o ? o->wakeup.fd : -1;
}

static void outbox_free(struct sql_outbox *o)
{
	sql_reader_close(o->reader);
	wakeup_close(&o->wakeup);
	pthread_cond_destroy(&o->changed);
	pthread_mutex_destroy(&o->lock);
	free(o);
}

int sql_outbox_open(struct sql_outbox **ret_outbox, const char *conninfo, const char *schema)
{
	struct sql_outbox *o = calloc(1, sizeof *o);
	sigset_t all, before;
	int started;

	if (!o)
		return DTSS_E_NOMEM;
	pthread_mutex_init(&o->lock, NULL);
	o->clock = wakeup_condition_init(&o->changed);
	o->reader = sql_reader_open(conninfo, schema ? schema : "dtss", &(struct sql_leader){ leads, ask, o });
	sigfillset(&all); /* Signals are for the main thread. */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	started = wakeup_open(&o->wakeup) == 0 && o->reader && pthread_create(&o->thread, NULL, run, o) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (!started) {
		outbox_free(o);
		return DTSS_E_NOMEM;
	}
	*ret_outbox = o;
	return 0;
}

/* A connection attempt cannot be interrupted. It must not delay the exit, so the thread then keeps its memory. */
void sql_outbox_close(struct sql_outbox *o)
{
	struct timespec until;
	int has_stopped;

	if (!o)
		return;
	until = time_after(o->clock, JOIN_MS);
	pthread_mutex_lock(&o->lock);
	o->stop = 1;
	pthread_cond_signal(&o->changed);
	while (!o->has_stopped && pthread_cond_timedwait(&o->changed, &o->lock, &until) == 0)
		;
	has_stopped = o->has_stopped;
	pthread_mutex_unlock(&o->lock);
	if (has_stopped && pthread_join(o->thread, NULL) == 0)
		outbox_free(o);
	else
		pthread_detach(o->thread);
}
