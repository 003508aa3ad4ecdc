/* SPDX-License-Identifier: MIT */
#include "node/kernel/node.h"

/*
 * After fork() a child has a copy of the node's memory, and shares its files and connections with the parent. What it did
 * with them would be lost, or would harm the parent, so it does nothing. It finds out without asking the system at each
 * call: a child counts its fork before the program's own code goes on.
 *
 *      parent   forks 0, its node 0 ── fork() ──► child   forks 1, that node 0: not its own
 *                                                          forks 1, a new node 1: its own
 *
 * But a node that is linked to another is the child's own, too: it gives its copy of the connection up at once, and joins as a
 * program of its own at its first call.
 */
static unsigned fork_count; /* of this process and those before it */

#if defined(__unix__) || defined(__APPLE__)
#include <pthread.h>

static pthread_mutex_t fork_guard = PTHREAD_MUTEX_INITIALIZER; /* no fork comes while the list changes */
static struct dtss_node *fork_linked;                          /* those that are linked */
static int fork_error;

static void fork_begins(void)
{
	(void)pthread_mutex_lock(&fork_guard); /* it is held by no caller of fork() */
}

static void fork_in_parent(void)
{
	(void)pthread_mutex_unlock(&fork_guard);
}

static void fork_in_child(void)
{
	struct dtss_node *n;

	fork_count++;
	for (n = fork_linked; n != NULL; n = n->next_client) {
		n->forks = fork_count;
		n->forked = 1;
		n->cfg.wire->ops->hang_up(n->cfg.wire);
	}
	(void)pthread_mutex_unlock(&fork_guard);
}

static void fork_watch_begin(void)
{
	fork_error = pthread_atfork(fork_begins, fork_in_parent, fork_in_child);
}

static int fork_watch(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	return pthread_once(&once, fork_watch_begin) == 0 && fork_error == 0 ? 0 : DTSS_E_NOMEM;
}

static void fork_list(struct dtss_node *n)
{
	(void)pthread_mutex_lock(&fork_guard); /* it is held for a moment only */
	n->next_client = fork_linked;
	fork_linked = n;
	(void)pthread_mutex_unlock(&fork_guard);
}

static void fork_unlist(const struct dtss_node *n)
{
	struct dtss_node **link = &fork_linked;

	(void)pthread_mutex_lock(&fork_guard);
	while (*link != NULL && *link != n)
		link = &(*link)->next_client;
	if (*link != NULL)
		*link = n->next_client;
	(void)pthread_mutex_unlock(&fork_guard);
}
#else
/* There is no fork(). */
static int fork_watch(void)
{
	return 0;
}

static void fork_list(struct dtss_node *n)
{
	(void)n;
}

static void fork_unlist(const struct dtss_node *n)
{
	(void)n;
}
#endif

int node_own(struct dtss_node *n)
{
	int rc;

	n->forks = fork_count;
	rc = fork_watch();
	if (rc == 0 && n->cfg.wire != NULL)
		fork_list(n);
	return rc;
}

void node_disown(const struct dtss_node *n)
{
	if (n->cfg.wire != NULL)
		fork_unlist(n);
}

int node_is_own(const struct dtss_node *n)
{
	DTSS_ASSERT(n != NULL);
	return n->forks == fork_count;
}
