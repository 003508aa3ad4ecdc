/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdlib.h>
#include "base/size.h"
#include "runtime/cpp/impl.h"

/* Starts, stops and joins the worker threads. */

#define CPP_NO_MEMORY_MS 100 /* before a thread tries again to take an attempt */

/* With offer_lock. Tells the scheduler how many threads take attempts. */
static int cpp_offer(struct dtss_cpp_node *node, uint32_t slots)
{
	return hub_slots(node->hub, slots, slots > 0 ? node->tags : NULL, node->tag_count, 0);
}

/* With offer_lock. failure is the error for dtss_private_cpp_join(), or 0. */
static void cpp_stop_locked(struct dtss_cpp_node *node, int failure)
{
	int has_threads;

	pthread_mutex_lock(&node->lock);
	if (!node->stopped)
		node->failure = failure;
	node->stopped = 1;
	has_threads = node->threads != NULL;
	pthread_cond_broadcast(&node->has_stopped);
	pthread_mutex_unlock(&node->lock);
	if (has_threads || failure < 0)
		(void)cpp_offer(node, 0); /* Giving up slots cannot fail. */
	pthread_mutex_lock(&node->hub->lock);
	hub_waiters_wake(node->hub);
	pthread_mutex_unlock(&node->hub->lock);
}

static void cpp_stop_because(struct dtss_cpp_node *node, int failure)
{
	pthread_mutex_lock(&node->offer_lock);
	cpp_stop_locked(node, failure);
	pthread_mutex_unlock(&node->offer_lock);
}

void dtss_private_cpp_stop(struct dtss_cpp_node *node)
{
	struct dtss_cpp_call ignored = { .size = sizeof ignored };

	if (cpp_enter(&node, &ignored) < 0)
		return;
	node->stops++;
	cpp_stop_because(node, 0);
}

static void cpp_flush(struct dtss_cpp_node *node)
{
	const uint64_t ms = node->config.stop_wait_ms;

	(void)hub_flush(node->hub, ms < INT32_MAX ? (int)ms : INT32_MAX); /* The other tasks may run again. */
}

void cpp_abandon(struct dtss_cpp_node *node)
{
	node->abandoned = 1;
	(void)cpp_offer(node, 0);
	cpp_flush(node);
}

/* Returns 1 if the thread has to exit. The locks keep cpp_threads_start() from counting on a thread that is about to do so. */
static int cpp_thread_exits(struct cpp_thread *thread)
{
	struct dtss_cpp_node *node = thread->node;
	int exits;

	if (!node->stopped && !node->abandoned)
		return 0;
	pthread_mutex_lock(&node->offer_lock);
	pthread_mutex_lock(&node->lock);
	exits = node->stopped || node->abandoned;
	thread->is_live = !exits;
	node->working -= (uint32_t)exits;
	pthread_mutex_unlock(&node->lock);
	pthread_mutex_unlock(&node->offer_lock);
	return exits;
}

static void *cpp_thread_run(void *arg)
{
	struct cpp_thread *thread = arg;
	struct hub_work *work = NULL;

	while (!cpp_thread_exits(thread)) {
		const int rc = hub_take(thread->node->hub, INT32_MAX, &work);

		if (rc == 1)
			cpp_run(thread, work);
		else if (rc == DTSS_E_NOMEM)
			(void)poll(NULL, 0, CPP_NO_MEMORY_MS);
		else if (rc < 0)
			cpp_stop_because(thread->node, rc);
	}
	thread->workers.release(thread->ctx);
	return NULL;
}

/* The thread blocks all signals. Its handlers get the caller's mask, because their subprocesses inherit it. */
static int cpp_thread_start(struct dtss_cpp_node *node, const struct dtss_cpp_workers *workers, void *ctx)
{
	struct cpp_thread *thread = calloc(1, sizeof *thread);
	int rc;

	if (thread == NULL)
		return DTSS_E_NOMEM;
	thread->node = node;
	thread->workers = *workers;
	thread->ctx = ctx;
	thread->is_live = 1;
	pthread_sigmask(SIG_SETMASK, NULL, &thread->handler_mask);
	pthread_mutex_lock(&node->lock);
	rc = hub_thread_start(&thread->thread, cpp_thread_run, thread);
	if (rc == 0) {
		thread->next = node->threads;
		node->threads = thread;
		node->working++;
	}
	pthread_mutex_unlock(&node->lock);
	if (rc < 0)
		free(thread);
	return rc;
}

/* Counts the threads that it has started in *started. After an error, the node is stopped. */
static int cpp_threads_start(struct dtss_cpp_node *node, const struct dtss_cpp_workers *workers, size_t *started)
{
	size_t slots;
	int rc;

	pthread_mutex_lock(&node->offer_lock);
	pthread_mutex_lock(&node->lock);
	node->stopped = 0;
	slots = node->working + workers->count;
	pthread_mutex_unlock(&node->lock);
	rc = slots <= DTSS_WORKER_TASKS_MAX ? cpp_offer(node, (uint32_t)slots) : DTSS_E_TOO_BIG;
	while (rc == 0 && *started < workers->count &&
	       (rc = cpp_thread_start(node, workers, workers->contexts[*started])) == 0)
		++*started;
	if (rc < 0)
		cpp_stop_locked(node, rc);
	pthread_mutex_unlock(&node->offer_lock);
	return rc;
}

int dtss_private_cpp_work(struct dtss_cpp_node *node, const struct dtss_cpp_workers *workers,
			  struct dtss_cpp_call *call)
{
	struct dtss_cpp_workers copy;
	size_t started = 0;
	int rc = cpp_enter(&node, call);

	if (rc == 0) {
		rc = size_import(&copy, sizeof copy, workers);
		if (rc < 0 || (rc = cpp_threads_start(node, &copy, &started)) < 0)
			(void)cpp_fail(call, rc, "cannot start %zu worker threads: %s", workers->count,
				       dtss_strerror(rc));
	}
	for (size_t i = started; i < workers->count; i++)
		workers->release(workers->contexts[i]);
	return rc;
}

/* The threads stay in the list while they run, and dtss_private_cpp_work() may add others in front of them. */
void cpp_join_threads(struct dtss_cpp_node *node)
{
	struct cpp_thread *first, **link = &node->threads;

	pthread_mutex_lock(&node->join_lock);
	pthread_mutex_lock(&node->lock);
	first = node->threads;
	pthread_mutex_unlock(&node->lock);
	for (const struct cpp_thread *thread = first; thread != NULL; thread = thread->next)
		pthread_join(thread->thread, NULL);
	if (first != NULL)
		cpp_flush(node);
	pthread_mutex_lock(&node->lock);
	while (*link != NULL && *link != first)
		link = &(*link)->next;
	*link = NULL;
	pthread_mutex_unlock(&node->lock);
	pthread_mutex_unlock(&node->join_lock);
	for (struct cpp_thread *next; first != NULL; first = next) {
		next = first->next;
		free(first);
	}
}

int dtss_private_cpp_join(struct dtss_cpp_node *node, struct dtss_cpp_call *call)
{
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	if (cpp_own_attempt(node) != NULL)
		return cpp_fail_about(call, DTSS_E_STATE,
				      "a handler cannot call join(), which would wait for that handler");
	pthread_mutex_lock(&node->lock);
	while (!node->stopped)
		pthread_cond_wait(&node->has_stopped, &node->lock);
	rc = node->failure;
	pthread_mutex_unlock(&node->lock);
	cpp_join_threads(node);
	return rc < 0 ? cpp_fail_about(call, rc, "") : 0;
}

/* A thread reports an outcome before it forgets the task, so the order of the two searches leaves no gap. */
int cpp_is_running(struct dtss_cpp_node *node, uint64_t task)
{
	int is_running = 0;

	pthread_mutex_lock(&node->lock);
	for (const struct cpp_thread *thread = node->threads; thread != NULL; thread = thread->next)
		is_running |= thread->task == task;
	pthread_mutex_unlock(&node->lock);
	return is_running || hub_is_storing(node->hub, task);
}

static int cpp_thread_handles(const struct cpp_thread *thread, const char *name)
{
	if (thread->workers.has_handler == NULL)
		return !thread->workers.may_decline;
	return thread->workers.has_handler(thread->ctx, name);
}

int cpp_handles(void *ctx, const char *name)
{
	struct dtss_cpp_node *node = ctx;
	int handles = 0;

	pthread_mutex_lock(&node->lock);
	for (const struct cpp_thread *thread = node->threads; thread != NULL && !handles; thread = thread->next)
		handles = thread->is_live && cpp_thread_handles(thread, name);
	pthread_mutex_unlock(&node->lock);
	return handles;
}
