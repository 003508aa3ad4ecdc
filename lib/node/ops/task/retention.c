/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/ops/ops.h"
#include "node/ops/task/retention_rules.h"

/*
 * Finished tasks go when they are old, or too many. They leave by the engine's batches, as if somebody removed them, so that
 * stores, standbys and whoever watches agree.
 *
 *      SUMS ──► of each rule: how many too many ──► rule 1: ENDED, a page of the oldest ──► removed ─┐ again, in a moment
 *       ▲                                              ▲      └─ the next is to be kept ──► rule 2    │
 *       └────────────── in a while ◄── last rule       └──────────────────────────────────────────────┘
 *
 * A page is small, and grows only as more tasks come than it has: so the store does not grow under any load, and nobody
 * waits for it. Each rule remembers how far it has looked, since between two of its tasks there may be many of others.
 */
#define NODE_RETENTION_PAGE 64
#define NODE_RETENTION_PAGE_MS 20    /* from one to the next */
#define NODE_RETENTION_HURRY_MS 1000 /* At first, full pages follow at once, because the program may soon exit. */
#define NODE_RETENTION_REST_MS 5000  /* when all is as it should be, while tasks come */
#define NODE_RETENTION_IDLE_MS 60000 /* and while none do */
#define NODE_RETENTION_AGAIN_MS                                                                                        \
	3600000 /* then they begin with the oldest of all again: clocks may have been set back */

/* A clock that was just set may be wrong, and what was removed for it does not come back. */
#define NODE_RETENTION_JUMP_MS 60000
#define NODE_RETENTION_START_MS 60000 /* a machine that starts asks others for the time */
#define NODE_RETENTION_SET_MS 3600000

struct retention_rule {
	const struct dtss_retention_rule *said;
	uint32_t states;     /* in which it governs any task */
	int exceeds_default; /* 1: it keeps some of them longer than the default does. */
	uint64_t after;      /* how far it has looked */
	int64_t after_ns;
	uint64_t over_count; /* so many are to go */
	uint64_t over_bytes;
	uint64_t
		kept_count; /* Tasks before the cursor that had to stay. If they counted, they would displace newer ones. */
	uint64_t kept_bytes;
};

struct node_retention {
	struct keep keep;
	struct dtss_retention policy;
	struct retention_rule *rules; /* one for each rule of the policy */
	size_t rule_count;
	size_t at;       /* the rule that is looked at; rule_count: SUMS comes first */
	uint64_t serial; /* of the store's operation; 0: none is asked */
	uint64_t due_ns;
	uint64_t again_ns;
	int64_t until_ns;   /* that was asked for; 0: none */
	uint64_t next_task; /* as of the last rest */
	uint64_t page_task; /* as of the last page */
	uint64_t clock;     /* wall minus monotonic, as it was looked at last */
	uint64_t clock_ns;  /* from when on the clock is believed */
	int64_t proven_ns;  /* Until then, ages are measured up to this time; see retention_prove(). */
	uint64_t hurry_ns;  /* the end of NODE_RETENTION_HURRY_MS; 0: it has not begun */
	int started;
	int (*guard)(void *ctx, const struct dtss_task_view *task); /* NULL: none */
	void *guard_ctx;
};

/* ---- rules ---- */

/* Notes the states in which each rule governs the tasks of this queue. */
static void retention_note_states(struct node_retention *t, const char *queue)
{
	for (uint32_t state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++) {
		const size_t i = retention_rule_of(&t->policy, queue, state);

		if (i == t->rule_count)
			continue;
		t->rules[i].states |= 1u << state;
		t->rules[i].exceeds_default |= retention_rule_exceeds_default(t->rules[i].said, state);
	}
}

static int retention_copy(struct node_retention *t, const struct dtss_retention *from)
{
	struct dtss_retention_rule *copies = keep_array(&t->keep, from->rule_count, sizeof *copies);
	size_t i;

	t->rules = keep_array(&t->keep, from->rule_count, sizeof *t->rules);
	t->at = t->rule_count = t->policy.rule_count = from->rule_count;
	t->policy.rules = copies;
	t->policy.run_age_ms = from->run_age_ms != 0 ? from->run_age_ms : DTSS_RUN_AGE_MS_DEFAULT;
	t->policy.run_count_max = from->run_count_max != 0 ? from->run_count_max : DTSS_RUN_COUNT_DEFAULT;
	for (i = 0; i < t->rule_count && !t->keep.failed; i++) {
		copies[i] = from->rules[i];
		copies[i].queue = keep_string(&t->keep, from->rules[i].queue);
		t->rules[i].said = &copies[i];
	}
	if (t->keep.failed)
		return DTSS_E_NOMEM;
	retention_note_states(t, NULL);
	for (i = 0; i < t->rule_count; i++)
		retention_note_states(t, copies[i].queue);
	return 0;
}

void node_retention_close(struct dtss_node *n)
{
	struct node_retention *t = n->ops->retention;

	n->ops->retention = NULL;
	if (t == NULL)
		return;
	keep_fini(&t->keep);
	n->mem.release(n->mem.ctx, t, sizeof *t);
}

int dtss_node_retention(struct dtss_node *node, const struct dtss_retention *retention)
{
	struct dtss_retention known;
	struct node_retention *t;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	rc = retention_import(&known, retention);
	if (rc < 0)
		return rc;
	t = known.rule_count > 0 ? node->mem.alloc(node->mem.ctx, sizeof *t) : NULL;
	if (t != NULL) {
		memset(t, 0, sizeof *t);
		keep_init(&t->keep, &node->mem);
		rc = retention_copy(t, &known);
	} else if (known.rule_count > 0) {
		rc = DTSS_E_NOMEM;
	}
	if (rc == 0) {
		if (t != NULL && node->ops->retention != NULL) { /* the clock is the same */
			t->clock = node->ops->retention->clock;
			t->clock_ns = node->ops->retention->clock_ns;
			t->started = node->ops->retention->started;
		}
		node_retention_close(node);
		node->ops->retention = t;
		node->dirty = 1;
	} else if (t != NULL) {
		keep_fini(&t->keep);
		node->mem.release(node->mem.ctx, t, sizeof *t);
	}
	return rc;
}

void node_retention_again(struct dtss_node *n)
{
	struct node_retention *t = n->ops->retention;
	size_t i;

	if (t == NULL)
		return;
	t->serial = 0; /* its answer concerns nobody any more */
	t->at = t->rule_count;
	for (i = 0; i < t->rule_count; i++) {
		t->rules[i].after = 0;
		t->rules[i].after_ns = 0;
		t->rules[i].kept_count = t->rules[i].kept_bytes = 0;
	}
}

int dtss_node_retention_guard(struct dtss_node *node, int (*keeps)(void *ctx, const struct dtss_task_view *task),
			      void *ctx)
{
	struct node_retention *t;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	t = node->ops->retention;
	if (t == NULL)
		return 0;
	t->guard = keeps;
	t->guard_ctx = ctx;
	t->again_ns = t->due_ns = 0;
	node->dirty = 1;
	return 0;
}

int node_retention_guards(const struct dtss_node *n, const struct dtss_task_view *task)
{
	const struct node_retention *t = n->ops->retention;

	return t != NULL && t->guard != NULL && t->guard(t->guard_ctx, task);
}

void node_retention_kept(struct dtss_node *n, const struct node_expiry *expiry)
{
	struct node_retention *t = n->ops->retention;

	if (t == NULL || expiry->rule == 0 || expiry->rule > t->rule_count)
		return;
	t->rules[expiry->rule - 1].kept_count++;
	t->rules[expiry->rule - 1].kept_bytes += expiry->bytes;
}

/* ---- asking ---- */

static void retention_clock(struct node_retention *t, struct dtss_time now)
{
	uint64_t clock = (uint64_t)now.wall_ns - now.mono_ns;
	int64_t jump = (int64_t)(clock - t->clock), least = NODE_RETENTION_JUMP_MS * (int64_t)NS_PER_MS;

	if (!t->started)
		t->clock_ns = node_ns_after(now, NODE_RETENTION_START_MS);
	else if (jump > least || jump < -least)
		t->clock_ns = node_ns_after(now, NODE_RETENTION_SET_MS);
	t->started = 1;
	t->clock = clock;
}

/* Who finished before is older than that; 0: nobody is. */
static int64_t retention_until(const struct node_retention *t, uint64_t age_ms, struct dtss_time now)
{
	const int64_t age_ns = (int64_t)(age_ms * NS_PER_MS);
	const int64_t wall_ns = now.mono_ns < t->clock_ns && t->proven_ns < now.wall_ns ? t->proven_ns : now.wall_ns;

	return age_ns == 0 || wall_ns <= age_ns ? 0 : wall_ns - age_ns;
}

int64_t node_retention_until(const struct dtss_node *n, struct dtss_time now, const char *queue, uint32_t state)
{
	struct node_retention *t = n->ops->retention;
	const size_t rule = t != NULL ? retention_rule_of(&t->policy, queue, state) : 0;

	if (t == NULL || rule == t->rule_count)
		return 0;
	retention_clock(t, now);
	return retention_until(t, t->rules[rule].said->age_ms, now);
}

int64_t node_retention_runs_until(const struct dtss_node *n, struct dtss_time now)
{
	struct node_retention *t = n->ops->retention;

	if (t == NULL)
		return 0;
	retention_clock(t, now);
	return retention_until(t, t->policy.run_age_ms, now);
}

uint64_t node_retention_runs_max(const struct dtss_node *n)
{
	return n->ops->retention != NULL ? n->ops->retention->policy.run_count_max : UINT64_MAX;
}

int node_retention_protects(const struct dtss_node *n, const char *queue, uint32_t state)
{
	const struct node_retention *t = n->ops->retention;
	const size_t rule = t != NULL ? retention_rule_of(&t->policy, queue, state) : 0;

	return t == NULL || rule == t->rule_count || t->rules[rule].exceeds_default;
}

uint32_t node_retention_unprotected_states(const struct dtss_node *n)
{
	const struct node_retention *t = n->ops->retention;
	uint32_t states = 0;

	for (size_t i = 0; t != NULL && i < t->rule_count; i++)
		states |= t->rules[i].exceeds_default ? 0 : t->rules[i].states;
	return states;
}

int node_retention_protects_runs(const struct dtss_node *n)
{
	return n->ops->retention == NULL || retention_runs_exceed_default(&n->ops->retention->policy);
}

/* The oldest that the rule may decide about. 0: there is nothing to ask. */
static int retention_query(struct dtss_node *n, struct dtss_time now, struct dtss_task_query *ret_query)
{
	struct node_retention *t = n->ops->retention;
	const struct retention_rule *rule = &t->rules[t->at];
	uint64_t more = 2 * (snapshot_next_task(n->sched) - t->page_task);
	int over = rule->over_count > 0 || rule->over_bytes > 0;
	int64_t until = retention_until(t, rule->said->age_ms, now);

	if (rule->states == 0 || (!over && until == 0))
		return 0;
	memset(ret_query, 0, sizeof *ret_query);
	ret_query->size = sizeof *ret_query;
	ret_query->states = rule->states;
	ret_query->queue = rule->said->queue;
	ret_query->limit = more < DTSS_LIST_MAX - NODE_RETENTION_PAGE ? (uint32_t)more + NODE_RETENTION_PAGE :
									DTSS_LIST_MAX;
	if (node_store_is_remote(n) || now.mono_ns < t->hurry_ns) /* A remote page costs round trips at any size. */
		ret_query->limit = DTSS_LIST_MAX;
	ret_query->since_ns = 1; /* by when they finished */
	ret_query->until_ns = t->until_ns = over ? 0 : until;
	ret_query->after = rule->after;
	ret_query->after_ns = rule->after_ns;
	t->page_task = snapshot_next_task(n->sched);
	return 1;
}

static void retention_rest(struct dtss_node *n, struct dtss_time now)
{
	struct node_retention *t = n->ops->retention;
	uint64_t next_task = n->sched != NULL ? snapshot_next_task(n->sched) : t->next_task;

	t->due_ns = node_ns_after(now, next_task != t->next_task ? NODE_RETENTION_REST_MS : NODE_RETENTION_IDLE_MS);
	if (t->again_ns == 0) /* The guard has changed during this pass. */
		t->due_ns = 0;
	t->next_task = next_task;
}

static void retention_ask(struct dtss_node *n, struct dtss_time now)
{
	struct node_retention *t = n->ops->retention;
	struct dtss_task_query query;
	struct dtss_store_op op = { .type = DTSS_STORE_SUMS };

	if (t->at < t->rule_count) {
		while (t->at < t->rule_count && !retention_query(n, now, &query))
			t->at++;
		op.type = DTSS_STORE_ENDED;
		op.u.find = &query;
	}
	if (op.type == DTSS_STORE_ENDED && t->at == t->rule_count)
		retention_rest(n, now);
	else if (node_store_submit(n, &op, &t->serial) < 0) /* busy; or it does not know that, and keeps everything */
		retention_rest(n, now);
}

/*
 * A program that runs for seconds never gets to trust its clock. It therefore asks for the newest task that finished at least
 * NODE_RETENTION_SET_MS ago. A clock that has been wrong for less than that cannot have dated this task.
 */
static void retention_prove(struct dtss_node *n, struct dtss_time now)
{
	struct node_retention *t = n->ops->retention;
	const int64_t set_ns = NODE_RETENTION_SET_MS * (int64_t)NS_PER_MS;
	const struct dtss_task_query query = {
		.size = sizeof query, .limit = 1, .order = DTSS_ORDER_NEWEST, .until_ns = now.wall_ns - set_ns
	};

	t->hurry_ns = node_ns_after(now, NODE_RETENTION_HURRY_MS);
	if (now.wall_ns > set_ns) /* After an error, ages wait for the clock. */
		(void)node_store_submit(n, &(struct dtss_store_op){ .type = DTSS_STORE_ENDED, .u.find = &query },
					&t->serial);
}

void node_retention(struct dtss_node *n, struct dtss_time now)
{
	struct node_retention *t = n->ops->retention;

	if (t == NULL || t->serial != 0 || n->state != DTSS_NODE_LEADING || n->quiet || n->leaving || n->starved)
		return;
	if (n->ops->needed.expiring > 0 || (t->started && now.mono_ns < t->due_ns))
		return;
	retention_clock(t, now);
	if (t->at == t->rule_count && n->ops->needed.kept) { /* The dependents of those that were kept may finish. */
		n->ops->needed.kept = 0;
		if (t->again_ns > node_ns_after(now, NODE_RETENTION_IDLE_MS))
			t->again_ns = node_ns_after(now, NODE_RETENTION_IDLE_MS);
	}
	if (t->at == t->rule_count && now.mono_ns >= t->again_ns) {
		node_retention_again(n);
		t->again_ns = node_ns_after(now, NODE_RETENTION_AGAIN_MS);
	}
	if (t->hurry_ns == 0)
		retention_prove(n, now);
	if (t->serial == 0)
		retention_ask(n, now);
}

int node_retention_asked(const struct dtss_node *n, uint64_t serial)
{
	const struct node_retention *t = n->ops->retention;

	return t != NULL && t->serial != 0 && (serial == 0 || serial == t->serial);
}

uint64_t node_retention_next_ns(const struct dtss_node *n)
{
	const struct node_retention *t = n->ops->retention;

	if (t == NULL || t->serial != 0 || n->state != DTSS_NODE_LEADING || n->quiet || n->leaving ||
	    n->ops->needed.expiring > 0)
		return DTSS_NEVER;
	return t->due_ns;
}

/* ---- what came of it ---- */

static void retention_sums(struct node_retention *t, const struct dtss_store_done *done)
{
	size_t i, at;

	for (i = 0; i < t->rule_count; i++)
		t->rules[i].over_count = t->rules[i].over_bytes = 0;
	for (i = 0; i < done->u.sums.count; i++) {
		const struct dtss_sum *sum = &done->u.sums.sums[i];

		at = retention_rule_of(&t->policy, sum->queue, sum->state);
		if (at == t->rule_count)
			continue;
		t->rules[at].over_count += sum->count;
		t->rules[at].over_bytes += sum->bytes;
	}
	for (i = 0; i < t->rule_count; i++) {
		struct retention_rule *rule = &t->rules[i];
		uint64_t count = rule->said->count_max, bytes = rule->said->bytes_max;

		rule->over_count -= rule->over_count < rule->kept_count ? rule->over_count : rule->kept_count;
		rule->over_bytes -= rule->over_bytes < rule->kept_bytes ? rule->over_bytes : rule->kept_bytes;
		rule->over_count = count != 0 && rule->over_count > count ? rule->over_count - count : 0;
		rule->over_bytes = bytes != 0 && rule->over_bytes > bytes ? rule->over_bytes - bytes : 0;
	}
	t->at = 0;
}

/* 1: on to the next; 0: this one is to be kept, and so are all that the rule decides about behind it; or an error. */
static int retention_task(struct dtss_node *n, struct dtss_time now, const struct dtss_ended *task)
{
	struct node_retention *t = n->ops->retention;
	struct retention_rule *rule = &t->rules[t->at];
	const enum expiry_reason reason = rule->over_count > 0 || rule->over_bytes > 0 ? EXPIRY_LIMIT : EXPIRY_AGE;
	int rc;

	if (retention_rule_of(&t->policy, task->queue, task->state) == t->at) {
		if (task->finished_ns >= retention_until(t, rule->said->age_ms, now) && reason == EXPIRY_AGE)
			return 0;
		rc = node_remove_expired(
			n, (dtss_task_id){ task->id },
			(struct node_expiry){ .reason = reason, .rule = t->at + 1, .bytes = task->bytes });
		if (rc < 0)
			return rc;
		rule->over_count -= rule->over_count > 0;
		rule->over_bytes -= rule->over_bytes < task->bytes ? rule->over_bytes : task->bytes;
	}
	rule->after = task->id;
	rule->after_ns = task->finished_ns;
	return 1;
}

static void retention_page(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_retention *t = n->ops->retention;
	struct retention_rule *rule = &t->rules[t->at];
	int rc = 1;
	size_t i;

	for (i = 0; i < done->u.ended.count && rc > 0; i++)
		rc = retention_task(n, now, &done->u.ended.tasks[i]);
	if (rc < 0) {
		node_starve(n, now);
	} else if (rc == 0 || done->u.ended.next == 0) {
		t->at++;
		if (rc != 0 && t->until_ns > rule->after_ns) { /* it has seen all of them */
			rule->after = 0;
			rule->after_ns = t->until_ns;
		}
	} else {
		rule->after = done->u.ended.next;
		rule->after_ns = done->u.ended.next_ns;
	}
}

void node_retention_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_retention *t = n->ops->retention;

	t->serial = 0;
	t->due_ns = node_ns_after(now, now.mono_ns < t->hurry_ns ? 0 : NODE_RETENTION_PAGE_MS);
	if (done->type == DTSS_STORE_ENDED && t->at == t->rule_count) { /* See retention_prove(). */
		t->proven_ns = done->result == 0 && done->u.ended.count > 0 ? done->u.ended.tasks[0].finished_ns : 0;
		return;
	}
	if (done->result < 0 || n->sched == NULL) {
		t->at = t->rule_count;
	} else if (done->type == DTSS_STORE_SUMS) {
		retention_sums(t, done);
	} else {
		retention_page(n, now, done);
	}
	if (t->at == t->rule_count)
		retention_rest(n, now);
}
