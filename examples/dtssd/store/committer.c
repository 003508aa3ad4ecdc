/* SPDX-License-Identifier: MIT */
#include "dtssd/store/committer.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>
#include "common/limits.h"
#include "common/os/wakeup.h"
#include "dtssd/store/batch_copy.h"

/*
 * The inner store writes a batch at submit and makes it durable at the next poll. The thread makes both calls, or only the
 * second if the batch cannot be copied. Until it has, the store is its alone: any other operation waits for it.
 *
 *      IDLE ── submit, for the thread ──► BUSY ── the thread ──► DONE ── poll ──► IDLE
 */
enum committer_state { COMMITTER_IDLE, COMMITTER_BUSY, COMMITTER_DONE, COMMITTER_CLOSED };

struct committer {
	struct dtss_store store; /* first */
	struct dtss_store_ops ops;
	struct dtss_store *inner;
	size_t owed;          /* operations whose completions were not handed out yet */
	unsigned followers;   /* small commits that the thread still makes after a large one */
	struct wakeup wakeup; /* readable while it is DONE */
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	_Atomic enum committer_state state;
	struct dtss_store_done done; /* That of a commit points to nothing, so it outlives further calls. */
	int polled;
	int copied; /* 0: the inner store has the batch already */
	struct batch_copy copy;
};

static void committer_enter(struct committer *c, enum committer_state state)
{
	pthread_mutex_lock(&c->lock);
	c->state = state;
	pthread_mutex_unlock(&c->lock);
	pthread_cond_signal(&c->changed);
}

/* A batch that the inner store refuses has failed, which its completion says. */
static void committer_work(struct committer *c)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT, .u.commit = &c->copy.batch };

	c->done.result = c->copied ? c->inner->ops->submit(c->inner, &op, c->done.token) : 0;
	c->polled = c->done.result == 0 ? c->inner->ops->poll(c->inner, &c->done) : 1;
}

static void *committer_run(void *arg)
{
	struct committer *c = arg;

	for (;;) {
		pthread_mutex_lock(&c->lock);
		while (c->state != COMMITTER_BUSY && c->state != COMMITTER_CLOSED)
			pthread_cond_wait(&c->changed, &c->lock);
		pthread_mutex_unlock(&c->lock);
		if (c->state == COMMITTER_CLOSED)
			return NULL;
		committer_work(c);
		committer_enter(c, COMMITTER_DONE);
		wakeup_send(&c->wakeup);
	}
}

void committer_wait(struct committer *c)
{
	if (!c)
		return;
	pthread_mutex_lock(&c->lock);
	while (c->state == COMMITTER_BUSY)
		pthread_cond_wait(&c->changed, &c->lock);
	pthread_mutex_unlock(&c->lock);
}

/* The inner store, as soon as the thread does not use it. */
static struct dtss_store *committer_inner(struct dtss_store *store)
{
	struct committer *c = (struct committer *)store;

	committer_wait(c);
	return c->inner;
}

static int committer_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct dtss_store *inner = committer_inner(store);

	return inner->ops->info(inner, ret_info);
}

static int committer_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct dtss_store *inner = committer_inner(store);

	return inner->ops->load(inner, ret_data, ret_len);
}

/* The thread also takes the commits that follow a large one: their sync would delay the large one's assignments. */
static int committer_takes(struct committer *c, const struct dtss_store_op *op)
{
	if (c->owed != 0 || op->type != DTSS_STORE_COMMIT)
		return 0;
	if (op->u.commit->record_count >= COMMIT_LARGE_RECORDS)
		c->followers = COMMIT_FOLLOWERS;
	else if (c->followers > 0)
		c->followers--;
	else
		return 0;
	return 1;
}

static int committer_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct committer *c = (struct committer *)store;
	struct dtss_store *inner = committer_inner(store);
	const int is_threaded = committer_takes(c, op);
	int rc;

	c->copied = is_threaded && batch_copy(&c->copy, op->u.commit) == 0;
	rc = c->copied ? 0 : inner->ops->submit(inner, op, token);
	if (rc != 0)
		return rc;
	c->owed++;
	if (is_threaded) {
		c->done = (struct dtss_store_done){ .size = sizeof c->done, .token = token, .type = DTSS_STORE_COMMIT };
		committer_enter(c, COMMITTER_BUSY);
	}
	return 0;
}

static int committer_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct committer *c = (struct committer *)store;
	enum committer_state state = c->state;
	int rc = 0;

	if (state == COMMITTER_IDLE) {
		rc = c->inner->ops->poll(c->inner, ret_done);
	} else if (state == COMMITTER_DONE && wakeup_take(&c->wakeup)) {
		c->state = COMMITTER_IDLE;
		*ret_done = c->done;
		rc = c->polled;
	}
	c->owed -= rc == 1;
	return rc;
}

static int committer_fd(struct dtss_store *store)
{
	struct committer *c = (struct committer *)store;

	return c->state >= COMMITTER_BUSY ? c->wakeup.fd : -1;
}

static void committer_close(struct dtss_store *store)
{
	struct committer *c = (struct committer *)store;
	struct dtss_store *inner = committer_inner(store);

	committer_enter(c, COMMITTER_CLOSED);
	pthread_join(c->thread, NULL);
	inner->ops->close(inner);
	wakeup_close(&c->wakeup);
	free(c->copy.room);
	free(c);
}

/* Signals are for the main thread, which reads them from a descriptor. */
static int committer_start(struct committer *c)
{
	sigset_t all, before;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&c->thread, NULL, committer_run, c);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return error;
}

struct committer *committer_open(struct dtss_store **store)
{
	struct committer *c = malloc(sizeof *c);

	if (!c)
		return NULL;
	*c = (struct committer){
		.store.ops = &c->ops,
		.ops = { sizeof c->ops, (*store)->ops->name, committer_info, committer_load, committer_submit,
			 committer_poll, committer_fd, committer_close },
		.inner = *store,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.changed = PTHREAD_COND_INITIALIZER,
	};
	if (wakeup_open(&c->wakeup) == 0 && committer_start(c) == 0) {
		*store = &c->store;
		return c;
	}
	wakeup_close(&c->wakeup);
	free(c);
	return NULL;
}
