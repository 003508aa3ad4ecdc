/* SPDX-License-Identifier: MIT */
#include "node/ops/remove/chain.h"

#include "base/hash.h"
#include "core/driver.h"
#include "node/ops/ops.h"

/*
 * A finished task names its dependencies only in the store. The walk starts at the direct dependencies of the unfinished tasks,
 * reads each finished one, and adds its dependencies in turn, breadth first. New tasks extend the cache, and nothing is taken out
 * of it. Instead, it is discarded after a time that is proportional to its cost, so walking takes a fixed share of the time.
 */
#define CHAIN_READS_MAX 256   /* at a time */
#define CHAIN_READ_STEPS 10   /* the cost of reading a task */
#define CHAIN_STEP_NS 100000U /* Each step extends the life of the cache by this time. */
#define CHAIN_LIFE_FACTOR 10  /* So does this multiple of the walk's duration, which is long on a remote store. */

struct chain_task {
	struct chain_task *next_unread;
	uint64_t id;
	uint32_t depth; /* 1: a direct dependency */
	int is_unread;
};

static int chain_equal(const void *item, const void *id)
{
	return ((const struct chain_task *)item)->id == *(const uint64_t *)id;
}

static struct chain_task *chain_find(const struct node_chains *c, uint64_t id)
{
	return c->exists ? map_find(&c->tasks, hash_word(id), chain_equal, &id) : NULL;
}

int node_chains_have(const struct dtss_node *n, uint64_t id)
{
	return chain_find(&n->ops->needed.chains, id) != NULL;
}

void node_chains_forget(struct dtss_node *n)
{
	struct node_chains *c = &n->ops->needed.chains;

	if (!c->exists)
		return;
	map_fini(&c->tasks, &n->mem);
	keep_fini(&c->keep);
	*c = (struct node_chains){ .reading = c->reading };
}

void node_chains_begin(struct dtss_node *n, struct dtss_time now, uint64_t cost)
{
	struct node_chains *c = &n->ops->needed.chains;

	node_chains_forget(n);
	map_init(&c->tasks);
	keep_init(&c->keep, &n->mem);
	c->exists = 1;
	c->cost = cost;
	c->begun_ns = now.mono_ns;
}

static struct chain_task *chain_insert(struct dtss_node *n, uint64_t id)
{
	struct node_chains *c = &n->ops->needed.chains;
	struct chain_task *task = keep_take(&c->keep, sizeof *task);

	if (task == NULL || map_reserve(&c->tasks, &n->mem, 1) != 0) {
		c->error = DTSS_E_NOMEM;
		return NULL;
	}
	*task = (struct chain_task){ .id = id };
	map_insert(&c->tasks, hash_word(id), task);
	return task;
}

/* The dependencies of an unfinished task are direct ones, so only a finished task has to be read. */
static void chain_add(struct dtss_node *n, uint64_t id, uint32_t depth)
{
	struct node_chains *c = &n->ops->needed.chains;
	struct chain_task *task = chain_find(c, id);

	if (task != NULL && task->depth <= depth)
		return;
	if (task == NULL && (task = chain_insert(n, id)) == NULL)
		return;
	task->depth = depth;
	if (task->is_unread || depth == CHAIN_DEPTH_MAX || retry_unfinished(n->sched, (dtss_task_id){ id }))
		return;
	task->is_unread = 1;
	task->next_unread = NULL;
	if (c->first_unread != NULL)
		c->last_unread->next_unread = task;
	else
		c->first_unread = task;
	c->last_unread = task;
}

void node_chains_add(struct dtss_node *n, uint64_t id)
{
	if (n->ops->needed.chains.exists)
		chain_add(n, id, 1);
}

/* The lookup may have been started for an earlier cache. A task that is gone or damaged ends its chain. */
static void chain_answered(struct dtss_node *n, struct node_request *r)
{
	struct node_chains *c = &n->ops->needed.chains;
	const struct chain_task *task = chain_find(c, r->task.v);
	const int result = r->answer.result;

	c->reading--;
	n->dirty = 1;
	if (task == NULL || task->depth == CHAIN_DEPTH_MAX || result == DTSS_E_NOT_FOUND || result == DTSS_E_CORRUPT)
		return;
	if (result < 0 || r->answer.u.task == NULL) {
		c->error = result < 0 ? result : DTSS_E_AGAIN;
		return;
	}
	for (size_t i = 0; i < r->answer.u.task->spec->after_count; i++)
		chain_add(n, r->answer.u.task->spec->after[i].task.v, task->depth + 1);
	c->cost += r->answer.u.task->spec->after_count;
}

static void chain_read_next(struct dtss_node *n, struct dtss_time now)
{
	struct node_chains *c = &n->ops->needed.chains;
	struct chain_task *task = c->first_unread;
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET, .u.task.v = task->id };
	struct node_request *r = node_request_new(n, 0, request.type);

	if (r == NULL) {
		c->error = DTSS_E_NOMEM;
		return;
	}
	c->first_unread = task->next_unread;
	task->is_unread = 0;
	c->reading++;
	c->read_count++;
	c->cost += CHAIN_READ_STEPS;
	r->waited = NODE_GIVEN_UP;
	r->cleanup = chain_answered;
	node_op_get(n, now, r, &request);
}

static int chain_has_unread(const struct node_chains *c)
{
	return c->first_unread != NULL && c->read_count < CHAIN_TASKS_MAX;
}

int node_chains_walk(struct dtss_node *n, struct dtss_time now)
{
	struct node_chains *c = &n->ops->needed.chains;

	while (c->error == 0 && chain_has_unread(c) && c->reading < CHAIN_READS_MAX)
		chain_read_next(n, now);
	if (c->error != 0)
		return c->error;
	if (chain_has_unread(c) || c->reading > 0)
		return 0;
	if (c->expires_ns == 0)
		c->expires_ns =
			now.mono_ns + (c->cost + 1) * CHAIN_STEP_NS + (now.mono_ns - c->begun_ns) * CHAIN_LIFE_FACTOR;
	return 1;
}

int node_chains_are_known(const struct dtss_node *n)
{
	return n->ops->needed.chains.expires_ns != 0 && n->ops->needed.chains.error == 0;
}

int node_chains_are_due(const struct dtss_node *n, struct dtss_time now)
{
	const struct node_chains *c = &n->ops->needed.chains;

	return !c->exists || (c->expires_ns != 0 && now.mono_ns >= c->expires_ns);
}
