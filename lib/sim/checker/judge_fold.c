/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S1, S20: the state is the fold of the batches: by the rules of the judge for each record and count, and on some runs by
 * a standby that applies every batch. */

void judge_fold_apply(struct sim *s, const struct dtss_batch *b)
{
	int error = s->judge.shadow ? dtss_sched_apply(s->judge.shadow, b) : 0;

	if (error)
		sim_violate(s, "S20", "a standby cannot apply the batch", b->last_seq, (uint64_t)-error);
}

void judge_fold_compare(struct sim *s, const struct dtss_sched *sched)
{
	struct sim_judge *j = &s->judge;

	if (!j->shadow || j->compared_seq == j->last_seq)
		return;
	j->compared_seq = j->last_seq;
	if (dtss_sched_digest(sched) != dtss_sched_digest(j->shadow))
		sim_violate(s, "S20", "the states of the leader and the standby differ", j->last_seq, 0);
}

void judge_meta_record(struct sim *s, const struct dtss_meta_record *r, uint32_t flags)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i;

	(void)flags;
	if (r->seq != j->last_seq || r->hash != j->last_hash)
		sim_violate(s, "S20", "the stored seq or hash does not match the last batch", r->seq, j->last_seq);
	if (r->fence != j->last_fence)
		sim_violate(s, "S6", "the stored fencing token is not the last one granted", r->fence, j->last_fence);
	if (r->next_task != j->last_id + 1)
		sim_violate(s, "S3", "the stored next task ID does not follow the last one", r->next_task, j->last_id);
	if (r->next_worker <= j->last_number)
		sim_violate(s, "S3", "a worker number would be reused", r->next_worker, j->last_number);
	if (r->grants != j->grants || r->retries != j->retries || r->losses != j->losses)
		sim_violate(s, "S23", "a stored total does not match the event history", r->grants, j->grants);
	for (i = 0; i < DTSS_TASK_STATES; i++)
		if (r->totals[i] != j->totals[i])
			sim_violate(s, "S23", "a stored total by state does not match the event history", i,
				    r->totals[i]);
}

/* S12: the record has the start and length of a wait. After a late commit, its task may already be ready. */
static void fold_wait(struct sim *s, struct judge_task *t, const struct dtss_task_record *r)
{
	judge_promote_record(s, t, r);
	if (t->state < DTSS_TASK_HELD || t->state > (t->wait_fresh ? DTSS_TASK_READY : DTSS_TASK_DELAYED))
		return;
	if (r->due_wait_ns < t->wait_low_ns || r->due_wait_ns > t->wait_high_ns || r->due_since_ns != t->since_wall)
		sim_violate(s, "S12", "a backoff is out of its bounds", r->id, r->due_wait_ns / NS_PER_MS);
	if (t->wait_fresh && t->due_ns)
		t->due_ns += r->due_wait_ns - t->wait_ns;
	t->wait_ns = r->due_wait_ns;
	t->wait_fresh = 0;
}

/* P11: once a wall clock was set, earlier instants move along with it, so that their differences stay durations. Without
 * that they move by no more than clocks are off. */
static int fold_moved(const struct sim *s, int64_t from, int64_t to)
{
	int64_t by = from > to ? from - to : to - from, off = (int64_t)(s->true_ns - s->begin_ns) / 50 + 1000000000;

	return !s->wild && s->scheduler_count == 1 && s->judge.clocks[0].count == 1 && by > off;
}

static void fold_instants(struct sim *s, struct judge_task *t, const struct dtss_task_record *r)
{
	/* S53: a start that was reported late moves back, by at most the duration that the worker has measured. */
	if (r->started_ns < t->started_wall &&
	    (uint64_t)(t->started_wall - r->started_ns) <= t->measured_ms * NS_PER_MS)
		t->started_wall = r->started_ns;
	if (fold_moved(s, t->created_wall, r->created_ns) || (!r->started_ns) != (!t->started_wall) ||
	    (t->started_wall && fold_moved(s, t->started_wall, r->started_ns)))
		sim_violate(s, "S20", "a task's timestamp does not match its event", r->id, 0);
	if (r->started_ns && (r->created_ns > r->started_ns || (r->finished_ns && r->started_ns > r->finished_ns)))
		sim_violate(s, "P11", "a task's submit, start and end times are out of order", r->id, 0);
	t->created_wall = r->created_ns;
	t->started_wall = r->started_ns;
}

void judge_task_record(struct sim *s, const struct dtss_task_record *r, uint32_t flags)
{
	struct judge_task *t = judge_task(s, r->id);

	if (((flags & DTSS_RECORD_DELETE) != 0) != t->removed)
		sim_violate(s, "S20", "a task's removal does not match the event history", r->id, flags);
	if (t->removed)
		return;
	if (r->state != t->state || r->cause != t->cause)
		sim_violate(s, t->state >= DTSS_TASK_SUCCEEDED ? "S10" : "S20",
			    "a task's record does not match its events", r->id, r->state);
	if (r->attempt_count != t->attempts || r->lost_count != t->lost)
		sim_violate(s, "S11", "a task's count of attempts or lost attempts is wrong", r->id, r->lost_count);
	if (r->failed_count != t->failed || r->free_count != t->free)
		sim_violate(s, "S11", "a task's failure count is wrong", r->id,
			    (uint64_t)r->failed_count << 16 | t->failed);
	if (((flags & DTSS_RECORD_DONE) != 0) != t->retired)
		sim_violate(s, "S20", "a task's eviction does not match the event history", r->id, flags);
	if (!t->started_wall && r->started_ns)
		t->started_wall = t->perhaps_wall;
	fold_instants(s, t, r);
	t->comeback.due_wall = r->due_since_ns + (int64_t)r->due_wait_ns;
	if (t->state >= DTSS_TASK_SUCCEEDED && r->finished_ns != t->finished_wall)
		sim_violate(s, "S10", "a task's end time does not match its event", r->id, 0);
	if (r->retry_of != t->retry_of)
		sim_violate(s, "S10", "a task's retry_of changed", r->id, r->retry_of);
	if (t->wait_ns)
		fold_wait(s, t, r);
}

struct fold_store {
	uint64_t tasks, specs, keys, seq;
};

static void fold_stored(struct sim *s, struct fold_store *f, const void *data, size_t len)
{
	struct dtss_record_body *body;

	if (dtss_record_decode(data, len, &s->arena.mem, &body) != 0) {
		sim_violate(s, "S20", "a stored record cannot be decoded", len, 0);
		return;
	}
	if (body->kind == DTSS_RECORD_META) {
		f->seq = body->u.meta.seq;
		judge_meta_record(s, &body->u.meta, 0);
	} else if (body->kind == DTSS_RECORD_TASK) {
		f->tasks++;
		judge_task_record(s, &body->u.task, body->flags);
	} else if (body->kind == DTSS_RECORD_SPEC) {
		f->specs++;
		if (client_spec_hash(body->u.spec.data, body->u.spec.len) != judge_task(s, body->u.spec.id)->spec_hash)
			sim_violate(s, "S1", "a stored specification changed", body->u.spec.id, 0);
	} else if (body->kind == DTSS_RECORD_KEY) {
		f->keys++;
		judge_key_record(s, &body->u.key, 0);
	}
	dtss_record_free(body, &s->arena.mem);
}

/* All that was acknowledged is there, and nothing else. */
void judge_fold_store(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	struct dtss_store *store = s->disk.inner;
	struct fold_store f = { 0, 0, 0, 0 };
	struct dtss_sched *fresh = NULL;
	uint64_t id, live = 0;
	const void *data;
	size_t len;
	int more;

	if (s->violation.id)
		return;
	if (j->shadow)
		DTSS_ASSERT(dtss_sched_create(&fresh, &s->sched_cfg, &s->arena.mem) == 0);
	while ((more = store->ops->load(store, &data, &len)) == 1) {
		fold_stored(s, &f, data, len);
		if (fresh && dtss_sched_load(fresh, data, len) != 0)
			sim_violate(s, "S20", "a stored record cannot be loaded", j->last_seq, 0);
	}
	for (id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id))
		live += j->tasks[JUDGE_AT(id)].state != DTSS_TASK_NEW && !j->tasks[JUDGE_AT(id)].retired;
	if (more < 0 || f.seq != j->last_seq)
		sim_violate(s, "S1", "the last stored batch is missing", f.seq, j->last_seq);
	if (f.tasks != live || f.specs != live)
		sim_violate(s, "S1", "an acknowledged task is missing, or a finished one reappeared", f.tasks, live);
	if (f.keys != j->finished_keys)
		sim_violate(s, "S2", "a stored idempotency key is missing, or a dropped one reappeared", f.keys,
			    j->finished_keys);
	if (fresh && dtss_sched_digest(fresh) != dtss_sched_digest(j->shadow))
		sim_violate(s, "S20", "the stored state does not match the committed batches", j->last_seq, 0);
	dtss_sched_destroy(fresh);
}
