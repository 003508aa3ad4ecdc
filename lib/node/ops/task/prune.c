/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/ops/ops.h"
#include "node/ops/task/retention_rules.h"
#include "store/contract.h"

/*
 * When a store nears its size limit, the oldest finished tasks go with their output, before their age limit. They leave
 * through the engine's batches, a page at a time. The store's size is read again after each page. Idempotency keys outlive their
 * tasks, so the oldest of them go first if they take more than their share. A bounded store keeps its unsuccessful tasks,
 * which may need a retry, until they crowd out new work.
 * The records of runs outlive their tasks too. They go first if they take more than their share, and otherwise last.
 *
 * The owner of a bounded store has asked for all this. Any other store has a limit by default, so it keeps whatever a setting
 * keeps longer than the default does, and becomes full instead. It removes the tasks that the program guards only once they
 * crowd out the others, because no setting has asked to keep those.
 */
#define PRUNE_HIGH_PERCENT 90  /* of the limit; pruning starts here */
#define PRUNE_LOW_PERCENT 80   /* and ends here */
#define PRUNE_LATE_PERCENT 125 /* From here on the store is full even if pruning is only behind. */
#define PRUNE_KEY_PARTS 3      /* Keys may take this part of the limit. */
#define PRUNE_TASK_PARTS 4 /* So may the unfinished tasks of a bounded store, which leaves room for their results. */
#define PRUNE_ALLOWANCE_PARTS 4 /* Running jobs may exceed tasks_bytes_max by this part. */
#define PRUNE_REST_MS 1000      /* after the whole history has been looked at */
#define PRUNE_GRACE_MS 1000     /* A bounded store keeps a finished task this long, so that its waiters can read it. */
#define PRUNE_GRACE_POLL_MS 50
#define PRUNE_PARK_MS 2000
#define PRUNE_STUCK_MS 10000
#define PRUNE_SMALL_BYTES 256 /* Such a result is always stored, so that its task can release its inputs. */
#define PRUNE_GUARDED_PARTS 2 /* Guarded tasks may take this part of the limit. */
#define PRUNE_RUN_PARTS 4     /* The records of runs may take this part of the limit. */
#define PRUNE_RUN_BYTES 2048  /* the estimated size of one record with its indexes */

/*
 * A store cannot remove a log without its task. Beyond PRUNE_LOG_ANY_PERCENT, it therefore takes only the logs that pruning can
 * soon make room for, and so little of each that one job does not displace the history of many.
 */
#define PRUNE_LOG_ANY_PERCENT 50
#define PRUNE_LOG_PERCENT 95     /* No log is stored beyond this, where pruning is behind. */
#define PRUNE_LOG_LIVE_PARTS 4   /* The logs of unfinished jobs may take this part of the limit. */
#define PRUNE_LOG_JOB_PARTS 1000 /* The log of one job may take this part, */
#define PRUNE_LOG_JOB_BYTES 4096 /* or this much in a small store. */

static uint64_t prune_mark(const struct dtss_node *n, uint64_t percent)
{
	return n->store_info.bytes_max / 100 * percent;
}

static int prune_is_bounded(const struct dtss_node *n)
{
	return (n->store_info.reserved & STORE_IS_BOUNDED) != 0;
}

int node_prune_spares(const struct dtss_node *n, struct dtss_time now, int64_t finished_ns)
{
	return prune_is_bounded(n) && (uint64_t)now.wall_ns - (uint64_t)finished_ns < PRUNE_GRACE_MS * NS_PER_MS;
}

int node_prune_protects(const struct dtss_node *n, const char *queue, uint32_t state)
{
	return !prune_is_bounded(n) && node_retention_protects(n, queue, state);
}

int node_prune_spares_guarded(struct dtss_node *n, const struct dtss_task_view *task, uint64_t bytes)
{
	struct node_prune *p = &n->ops->prune;

	if (!p->active || p->takes_guarded || prune_is_bounded(n) || !node_retention_guards(n, task))
		return 0;
	p->guarded += bytes;
	return 1;
}

/* Returns 1 if the guarded tasks take more than their share, or if the store would become full without their removal. */
static int prune_needs_guarded(const struct dtss_node *n)
{
	const struct node_prune *p = &n->ops->prune;

	return p->guarded > n->store_info.bytes_max / PRUNE_GUARDED_PARTS ||
	       (p->guarded > 0 && p->exhausted && n->store_info.bytes > prune_mark(n, PRUNE_HIGH_PERCENT));
}

static int prune_protects_keys(const struct dtss_node *n)
{
	return !prune_is_bounded(n) &&
	       (n->sched_cfg.key_ttl_ms > DTSS_KEY_TTL_MS_DEFAULT || n->sched_cfg.keys_max > DTSS_KEYS_MAX_DEFAULT);
}

/* Returns the most bytes of all unfinished tasks, of one result and of an attempt's steps. */
uint64_t node_store_share(const struct dtss_node *n)
{
	return prune_is_bounded(n) ? n->store_info.bytes_max / PRUNE_TASK_PARTS : UINT64_MAX;
}

static void node_answer_oversize(struct dtss_node *n, struct node_request *r)
{
	node_answer_because(n, r, DTSS_E_TOO_BIG, DTSS_REASON_STORE_FULL, "store",
			    "data of at most an eighth of store_bytes_max");
}

int dtss_node_limit_tasks_bytes(struct dtss_node *node, uint64_t bytes_max)
{
	if (!node_is_own(node) || node->cfg.wire != NULL)
		return node_is_own(node) ? DTSS_E_UNSUPPORTED : DTSS_E_FORKED;
	node->ops->tasks_bytes_max = bytes_max;
	return 0;
}

uint64_t dtss_node_tasks_bytes(const struct dtss_node *node)
{
	return node->sched != NULL ? snapshot_task_memory(node->sched) : 0;
}

/* Only existing tasks count, so one request can pass the limit. It is in memory already, and so is never too large. */
int node_backlog_is_full(const struct dtss_node *n, int is_follow_up)
{
	const uint64_t limit = n->ops->tasks_bytes_max, bytes = dtss_node_tasks_bytes(n);

	return limit != 0 && bytes >= limit && (!is_follow_up || bytes - limit >= limit / PRUNE_ALLOWANCE_PARTS);
}

int node_store_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	const int is_from_attempt = r->principal != NULL && r->principal->task.v != 0;
	const uint64_t share = node_store_share(n);
	struct dtss_task_spec known;
	uint64_t bytes = 0;

	if (node_backlog_is_full(n, OP_SUBMIT(r).is_follow_up || is_from_attempt) &&
	    node_submit_adds(n, specs, count) > 0) {
		node_answer_full(n, r, DTSS_E_FULL);
		return 1;
	}
	for (size_t i = 0; i < count && share != UINT64_MAX; i++) {
		if (size_import(&known, sizeof known, (const char *)specs + i * specs->size) != 0)
			return 0; /* The engine reports that. */
		if (node_submit_adds(n, &known, 1) > 0)
			bytes += dtss_spec_encode(&known, NULL, 0) + TASK_STORED_BYTES;
	}
	/* Without a second share, a backlog that fills the first could never submit its follow-ups and finish. */
	if (bytes == 0 || (bytes <= share &&
			   bytes + snapshot_task_bytes(n->sched) <= (OP_SUBMIT(r).is_follow_up ? 2 * share : share)))
		return 0;
	if (bytes > share)
		node_answer_oversize(n, r);
	else
		node_answer_because(
			n, r, DTSS_E_FULL, DTSS_REASON_STORE_FULL, "store",
			"room for more unfinished tasks; wait for some to finish, or raise store_bytes_max");
	return 1;
}

/* Returns the bytes of the appends that the store's size does not include yet. */
static uint64_t prune_appending_bytes(const struct dtss_node *n)
{
	uint64_t bytes = 0;

	for (const struct node_request *r = n->asked.head; r != NULL; r = r->next)
		bytes += r->answer.type == DTSS_REQUEST_LOG_APPEND ? OP_LOG(r).chunk.len : 0;
	return bytes;
}

/* Returns 1 if the job's log may grow at the expense of the oldest finished tasks. */
static int prune_makes_room_for_log(const struct dtss_node *n, const struct streams_view *job, size_t len)
{
	const uint64_t limit = n->store_info.bytes_max, job_bytes = job->log_bytes + len;

	if (n->ops->prune.exhausted || node_prune_protects(n, job->queue, DTSS_TASK_SUCCEEDED))
		return 0;
	if (streams_log_bytes(n->sched) + len > limit / PRUNE_LOG_LIVE_PARTS)
		return 0;
	return job_bytes <= PRUNE_LOG_JOB_BYTES || job_bytes <= limit / PRUNE_LOG_JOB_PARTS;
}

int node_store_takes_log(struct dtss_node *n, dtss_task_id id, const struct streams_view *job, size_t len)
{
	const uint64_t bytes = n->store_info.bytes + len;
	uint64_t mark;

	if (n->store_info.bytes_max == 0)
		return 1;
	mark = prune_mark(n, prune_makes_room_for_log(n, job, len) ? PRUNE_LOG_PERCENT : PRUNE_LOG_ANY_PERCENT);
	if (bytes > mark || prune_appending_bytes(n) > mark - bytes) {
		n->ops->prune.lost.logs++;
		return 0;
	}
	streams_count_log(n->sched, id, len);
	return 1;
}

int node_store_refuse_chunk(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_prune *p = &n->ops->prune;
	uint64_t writing = OP_LOG(r).chunk.len;

	if (!prune_is_bounded(n) || OP_LOG(r).chunk.offset + OP_LOG(r).chunk.len <= PRUNE_SMALL_BYTES)
		return 0;
	writing += prune_appending_bytes(n);
	if (OP_LOG(r).chunk.offset + OP_LOG(r).chunk.len > node_store_share(n)) {
		node_answer_oversize(n, r);
	} else if (writing <= node_store_share(n) &&
		   n->store_info.bytes + writing <= prune_mark(n, PRUNE_LATE_PERCENT) &&
		   (!p->waits || n->store_info.bytes < n->store_info.bytes_max)) {
		p->give_up_ns = 0;
		return 0;
	} else if (p->give_up_ns != 0 && now.mono_ns >= p->give_up_ns && (p->exhausted || p->waits)) {
		/* Until a result fits, each such attempt is released, so that the tasks which free room get its slot. */
		p->give_up_ns = OP_LOG(r).chunk.stream == DTSS_LOG_RESULT ? p->give_up_ns : 0;
		node_answer_because(n, r, DTSS_E_CONFLICT, DTSS_REASON_STORE_FULL, "store",
				    "room beside the results that other tasks need; raise store_bytes_max");
	} else {
		p->give_up_ns = p->give_up_ns != 0 ? p->give_up_ns : node_ns_after(now, PRUNE_STUCK_MS);
		node_answer_full(n, r, DTSS_E_FULL);
	}
	return 1;
}

static int prune_can_run(const struct dtss_node *n)
{
	return n->state == DTSS_NODE_LEADING && !n->quiet && !n->leaving && !node_pause_by_operator(&n->pause);
}

/* A parked submission must not outlast a recovery, during which its repetition is told that nothing was done. */
static int prune_is_behind(const struct dtss_node *n)
{
	return prune_is_bounded(n) && prune_can_run(n) && !n->ops->prune.exhausted &&
	       n->store_info.bytes >= n->store_info.bytes_max;
}

int node_store_delays(const struct dtss_node *n)
{
	return n->parked.head != NULL || prune_is_behind(n);
}

void node_store_park(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	if (n->parked.head == NULL)
		n->ops->parked_until_ns = node_ns_after(now, PRUNE_PARK_MS);
	node_queue_push(&n->parked, r);
}

uint64_t node_parked_next_ns(const struct dtss_node *n)
{
	if (n->parked.head == NULL)
		return DTSS_NEVER;
	return prune_is_behind(n) ? n->ops->parked_until_ns : 0;
}

void node_parked_resume(struct dtss_node *n, struct dtss_time now)
{
	while (n->parked.head != NULL && node_parked_next_ns(n) <= now.mono_ns) {
		struct node_request *r = n->parked.head;

		node_queue_remove(r);
		node_request_resume(n, now, r, NULL);
	}
}

int node_store_is_full(const struct dtss_node *n)
{
	return (n->sched != NULL && snapshot_task_bytes(n->sched) > node_store_share(n)) ||
	       node_store_lacks_room(n, 0) || node_backlog_is_full(n, 0);
}

int node_store_lacks_room(const struct dtss_node *n, int is_follow_up)
{
	const struct node_prune *p = &n->ops->prune;
	uint64_t limit = p->exhausted && !is_follow_up ? n->store_info.bytes_max : prune_mark(n, PRUNE_LATE_PERCENT);

	if (p->removing || n->stored < p->seq)
		limit += p->freed;
	return n->store_info.bytes_max != 0 && n->store_info.bytes >= limit;
}

void node_answer_full(struct dtss_node *n, struct node_request *r, int error)
{
	/* The reason is the same, because released clients ask for the allowance only after this one. */
	if (r->answer.type != DTSS_REQUEST_LOG_APPEND && node_backlog_is_full(n, 0))
		node_answer_because(n, r, error, DTSS_REASON_STORE_FULL, "tasks", "a backlog below tasks_bytes_max");
	else
		node_answer_because(n, r, error, DTSS_REASON_STORE_FULL, "store", "a store below its size limit");
}

int node_prune_wants_runs(const struct dtss_node *n)
{
	const struct node_prune *p = &n->ops->prune;
	const struct node_runs *runs = &n->ops->runs;
	const int has_no_tasks_left = p->exhausted && !p->removing && n->stored >= p->seq;
	const int exceeds_share = runs->count > n->store_info.bytes_max / PRUNE_RUN_PARTS / PRUNE_RUN_BYTES;

	if (!p->active || p->has_seen_runs || !prune_can_run(n) || runs->state != RUNS_READY || runs->count == 0)
		return 0;
	if (!prune_is_bounded(n) && node_retention_protects_runs(n))
		return 0;
	return n->store_info.bytes > prune_mark(n, PRUNE_LOW_PERCENT) && (has_no_tasks_left || exceeds_share);
}

/* Records free room slowly, so a store that has reached its limit removes tasks at the same time. */
static int prune_waits_for_runs(const struct dtss_node *n)
{
	return node_prune_wants_runs(n) && n->store_info.bytes < n->store_info.bytes_max;
}

uint64_t node_prune_next_ns(const struct dtss_node *n)
{
	const struct node_prune *p = &n->ops->prune;

	if (n->store_info.bytes_max == 0 || !prune_can_run(n) || n->starved)
		return DTSS_NEVER;
	if (p->serial != 0 || n->ops->needed.expiring > 0 || n->stored < p->seq)
		return DTSS_NEVER;
	if (p->removing)
		return 0;
	if (prune_waits_for_runs(n))
		return DTSS_NEVER;
	if (p->active && !p->waits && prune_is_bounded(n) && n->stored > p->seq)
		return 0; /* A small store could overflow during a rest. */
	return p->active || n->store_info.bytes > prune_mark(n, PRUNE_HIGH_PERCENT) ? p->due_ns : DTSS_NEVER;
}

static void prune_rest(struct node_prune *p, struct dtss_time now)
{
	p->exhausted = 1;
	p->has_seen_runs = 0;
	p->after = 0;
	p->after_ns = 0;
	p->due_ns = node_ns_after(now, PRUNE_REST_MS);
}

/* Forgets a page of keys. Returns 1 if more must follow. */
static int prune_keys(struct dtss_node *n, struct dtss_time now)
{
	const uint64_t share = prune_is_bounded(n) ? node_store_share(n) / 2 :
						     n->store_info.bytes_max / PRUNE_KEY_PARTS;
	const uint64_t before = key_stored_bytes(n->sched);
	struct node_prune *p = &n->ops->prune;
	int rc = 0;

	if (before <= share || prune_protects_keys(n))
		return 0;
	for (int i = 0; i < DTSS_LIST_MAX && rc == 0 && key_stored_bytes(n->sched) > share; i++)
		rc = node_engine_forget_key(n, now);
	if (rc < 0)
		node_starve(n, now);
	p->freed = before - key_stored_bytes(n->sched);
	p->lost.keys_seq = p->seq = node_engine_seq(n);
	n->dirty = 1;
	return key_stored_bytes(n->sched) > share;
}

const struct prune_losses *dtss_private_losses(const struct dtss_node *n)
{
	return &n->ops->prune.lost;
}

void node_prune(struct dtss_node *n, struct dtss_time now)
{
	struct node_prune *p = &n->ops->prune;
	struct dtss_task_query query;
	struct dtss_store_op op;

	if (now.mono_ns < node_prune_next_ns(n))
		return;
	if (p->removing) {
		p->removing = 0;
		p->seq = node_engine_seq(n);
		return;
	}
	p->active = n->store_info.bytes > prune_mark(n, PRUNE_LOW_PERCENT);
	if (!p->active) {
		*p = (struct node_prune){ .lost = p->lost };
		return;
	}
	p->seq = n->stored;
	/* A full store accepts no tasks, but an array goes on creating indices. */
	if (p->exhausted && !node_prune_wants_runs(n))
		p->overflows |= n->store_info.bytes > prune_mark(n, PRUNE_LATE_PERCENT);
	if (prune_keys(n, now) || prune_waits_for_runs(n))
		return;
	if (prune_needs_guarded(n)) {
		p->takes_guarded = 1;
		p->after = 0;
		p->after_ns = 0;
	}
	if (p->after == 0) {
		/* The needed tasks may be the inputs of unsuccessful ones. */
		p->escalates |= p->kept > node_store_share(n) || (p->kept > 0 && p->needed / 2 > node_store_share(n));
		p->keeps_failures = prune_is_bounded(n) && !p->escalates;
		p->kept = p->needed = p->guarded = p->escalates = 0;
	}
	memset(&query, 0, sizeof query);
	query.size = sizeof query;
	query.states = prune_is_bounded(n) ? 0 : node_retention_unprotected_states(n);
	query.limit = DTSS_LIST_MAX;
	query.since_ns = 1; /* This orders the tasks by when they finished. */
	query.after = p->after;
	query.after_ns = p->after_ns;
	memset(&op, 0, sizeof op);
	op.type = DTSS_STORE_ENDED;
	op.u.find = &query;
	if ((!prune_is_bounded(n) && query.states == 0) || node_store_submit(n, &op, &p->serial) < 0)
		prune_rest(p, now);
}

int node_prune_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_prune *p = &n->ops->prune;
	size_t i;
	int rc;

	if (p->serial == 0 || done->token != p->serial)
		return 0;
	p->serial = 0;
	if (done->result < 0 || n->state != DTSS_NODE_LEADING) {
		prune_rest(p, now);
		return 1;
	}
	p->removing = 1;
	p->freed = 0;
	p->waits = 0;
	for (i = 0; i < done->u.ended.count; i++) {
		const struct dtss_ended *task = &done->u.ended.tasks[i];

		if (prune_mark(n, PRUNE_LOW_PERCENT) + p->freed >= n->store_info.bytes) {
			p->exhausted = 0;
			return 1;
		}
		if (node_prune_spares(n, now, task->finished_ns)) {
			prune_rest(p, now); /* The next pass starts with the oldest task, which may be free by then. */
			p->exhausted = 0;
			p->waits = 1;
			p->due_ns = node_ns_after(now, PRUNE_GRACE_POLL_MS);
			return 1;
		}
		if (node_prune_protects(n, task->queue, task->state))
			continue;
		if (p->keeps_failures && task->state != DTSS_TASK_SUCCEEDED) {
			p->kept += task->bytes;
			continue;
		}
		rc = node_remove_expired(n, (dtss_task_id){ task->id },
					 (struct node_expiry){ .reason = p->overflows ? EXPIRY_OVERFLOW : EXPIRY_LIMIT,
							       .bytes = task->bytes });
		if (rc == DTSS_E_NOMEM) {
			node_starve(n, now);
			return 1;
		}
		p->freed += task->bytes;
		p->after = task->id;
		p->after_ns = task->finished_ns;
	}
	p->after = done->u.ended.next;
	p->after_ns = done->u.ended.next_ns;
	if ((p->escalates = p->after == 0 && p->kept > 0))
		p->due_ns = 0;
	else if (p->after == 0)
		prune_rest(p, now);
	return 1;
}
