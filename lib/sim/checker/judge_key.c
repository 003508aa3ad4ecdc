/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S2: a key is one task, while it lives and for key_ttl after, or until there are more than keys_max; the oldest goes
 * first. The key of a unique task ends with that task. */
#define KEY_SLACK_NS (INT64_C(10) * 1000000000)
#define KEY_LATE_NS (INT64_C(11) * 1000000000) /* A unique submission may start ten seconds late. */

static struct judge_key *key_find(struct sim *s, const char *queue, const char *key, uint64_t task)
{
	struct sim_judge *j = &s->judge;
	uint32_t i;

	for (i = 0; i < j->key_count; i++) {
		struct judge_key *k = &j->keys[i];

		if (k->task && (!task || k->task == task) &&
		    (!key || (strcmp(k->key, key) == 0 && strcmp(k->queue, queue) == 0)))
			return k;
	}
	return NULL;
}

/* From a task to its retry, unless it was forgotten, or is another's by now. */
static int key_moves(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);
	struct judge_key *k = key_find(s, NULL, NULL, t->retry_of);

	if ((k != NULL) != (t->key[0] != 0))
		sim_violate(s, "S2", "an idempotency key does not refer to the task's retry", t->retry_of, id);
	if (!k)
		return 0;
	if (k->finished_order)
		s->judge.finished_keys--;
	k->finished_order = 0;
	k->task = id;
	SOMETIMES(s, SIM_PROBE_KEY_MOVED);
	return 1;
}

/* Returns 1 if another unique task of the same job is running. */
static int key_holder_runs(struct sim *s, const struct judge_task *t)
{
	for (const struct judge_key *k = s->judge.keys; t->job && k < s->judge.keys + s->judge.key_count; k++) {
		const struct judge_task *holder = k->task ? judge_task(s, k->task) : NULL;

		if (holder && holder->unique && holder->job == t->job && holder->state == DTSS_TASK_RUNNING)
			return 1;
	}
	return 0;
}

static void key_taken_again(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id), *old = judge_task(s, t->retry_of);

	if (!t->singleton && !t->is_changed && !t->marked && !t->handler && key_holder_runs(s, t))
		sim_violate(s, "S2", "the retry of a unique task does not wait for the holder of its key", t->retry_of,
			    id);
	if (t->unique && t->is_changed)
		sim_violate(s, "S2", "a retry with another payload has kept its unique key", t->retry_of, id);
	else if (t->unique)
		SOMETIMES(s, SIM_PROBE_UNIQUE_RETRIED);
	else if (!t->is_changed && !key_find(s, old->queue, old->key, 0))
		sim_violate(s, "S2", "the retry of a unique task did not take its free key", t->retry_of, id);
}

/* A submission has created a task although the unique task old_id of the same job is unfinished. */
static void key_bypassed(struct sim *s, uint64_t old_id, uint64_t id)
{
	const struct judge_task *old = judge_task(s, old_id);
	const struct judge_requirement *needs = &s->judge.requirements[old->requirement];

	SOMETIMES(s, SIM_PROBE_UNIQUE_BYPASSED);
	if (old->state > DTSS_TASK_READY || old->asked_hash == judge_task(s, id)->asked_hash)
		sim_violate(s, "S2", "a running or identical unique task was bypassed", old_id, id);
	for (uint32_t i = 0; i < s->judge.worker_count; i++) {
		const struct judge_worker *w = &s->judge.workers[i];

		if (w->changes || !w->now.number || w->now.kind != DTSS_WORKER_AGENT ||
		    w->now.status == DTSS_WORKER_OFFLINE)
			continue;
		if (old->declined && (old->declined_on >> i & 1 || w->now.cordoned || w->now.draining))
			continue;
		if (judge_serves(w, needs) && judge_matches(w, needs))
			sim_violate(s, "S2", "a unique task was bypassed although a worker can run it", old_id, id);
	}
}

/* A retry waits for the retries of its dependencies, so it can differ from a new submission of the same job. */
static int key_waits_differently(const struct judge_task *old, const struct judge_task *t)
{
	return memcmp(old->after, t->after, t->after_count * sizeof t->after[0]) != 0;
}

/* A retry keeps the start time of its first try, which may be far ahead of the clock of today's leader. */
static int key_starts_later(struct sim *s, const struct judge_task *old, const struct judge_task *t)
{
	const struct sim_job *job = client_job(s, t->job);

	if (t->singleton || !old->not_before_ns || t->not_before_ns)
		return 0;
	if (t->asked_hash != old->asked_hash)
		return 1;
	return old->retry_of && !old->fence &&
	       old->not_before_ns - t->created_wall > (int64_t)(job->delay_ms * NS_PER_MS) + KEY_SLACK_NS;
}

/* Returns 1 if old has not run, and has less than a quarter of the start deadline of t left. */
static int key_is_about_to_expire(const struct judge_task *old, const struct judge_task *t)
{
	const int64_t left_ns = old->created_wall + (int64_t)(old->deadline_ms * NS_PER_MS) - t->created_wall;

	return old->deadline_ms && !judge_has_met_deadline(old) && left_ns < (int64_t)(t->deadline_ms * NS_PER_MS / 4);
}

/* A new unique task needs a reason for each unfinished one of its job. It is a singleton only to follow one of them. */
static void key_not_merged(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);
	struct judge_task *old;
	int follows = 0;

	for (const struct judge_key *k = s->judge.keys; k < s->judge.keys + s->judge.key_count; k++) {
		if (!k->task || judge_task(s, k->task)->job != t->job)
			continue;
		old = judge_task(s, k->task);
		if (key_starts_later(s, old, t)) {
			SOMETIMES(s, SIM_PROBE_UNIQUE_OVERTOOK);
			old->overtaken_by = id;
		} else if (t->singleton && old->deadline_ms && !t->deadline_ms) {
			SOMETIMES(s, SIM_PROBE_UNIQUE_OUTLASTS);
			follows = 1;
		} else if (key_is_about_to_expire(old, t)) {
			SOMETIMES(s, SIM_PROBE_UNIQUE_RENEWED);
			follows = 1;
		} else if (t->singleton && key_waits_differently(old, t)) {
			follows = 1;
		} else {
			key_bypassed(s, k->task, id);
		}
	}
	if (t->job && t->singleton && !follows)
		sim_violate(s, "S2", "a unique task became a singleton without a reason", id, t->job);
}

/* A retry keeps the start time of its first try, so it overtakes a newer task of its job that is still waiting for its own. */
static void key_retry_overtakes(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);

	for (const struct judge_key *k = s->judge.keys; t->job && k < s->judge.keys + s->judge.key_count; k++) {
		struct judge_task *old = k->task ? judge_task(s, k->task) : NULL;
		int has_later_delay;

		if (!old || old->job != t->job || old->state != DTSS_TASK_DELAYED || old->fence)
			continue;
		has_later_delay = !t->singleton && k->task > t->retry_of && !old->retry_of &&
				  old->wait_ns > KEY_SLACK_NS;
		if (has_later_delay || key_starts_later(s, old, t))
			old->overtaken_by = id;
	}
}

void judge_key_merged(struct sim *s, uint64_t id, int64_t wall_ns)
{
	const struct judge_task *t = judge_task(s, id);

	if (t->fence)
		return;
	if (t->deadline_ms)
		sim_violate(s, "S2", "a unique submission was merged into a task that can expire", id, 0);
	if (t->state == DTSS_TASK_DELAYED && t->not_before_ns > wall_ns + KEY_LATE_NS)
		sim_violate(s, "S2", "a unique submission for now was merged into a later task", id, 0);
}

int judge_key_overtaken(struct sim *s, const struct judge_task *t, int64_t since_wall)
{
	const struct judge_task *other = t->overtaken_by ? judge_task(s, t->overtaken_by) : NULL;

	return other && (other->state < DTSS_TASK_SUCCEEDED || other->finished_wall > since_wall);
}

void judge_key_begin(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);
	struct sim_judge *j = &s->judge;
	struct judge_key *k = t->key[0] ? key_find(s, t->queue, t->key, 0) : NULL;
	uint64_t n;
	uint32_t i;

	if (t->retry_of && judge_task(s, t->retry_of)->unique)
		key_taken_again(s, id);
	else if (t->retry_of && key_moves(s, id))
		return;
	if (!t->key[0])
		return;
	if (k) {
		sim_violate(s, "S2", "two tasks have the same idempotency key", k->task, id);
		return;
	}
	if (t->unique && !t->retry_of)
		key_not_merged(s, id);
	else if (t->unique)
		key_retry_overtakes(s, id);
	for (i = 0; i < j->key_count && j->keys[i].task; i++)
		;
	DTSS_ASSERT(i < JUDGE_KEYS_MAX);
	if (i == j->key_count)
		j->key_count++;
	k = &j->keys[i];
	for (n = j->id_base + 1; n < id; n = judge_next(j, n))
		if (j->tasks[JUDGE_AT(n)].key_gone && strcmp(j->tasks[JUDGE_AT(n)].key, t->key) == 0)
			SOMETIMES(s, SIM_PROBE_KEY_USED_AGAIN);
	memset(k, 0, sizeof *k);
	memcpy(k->queue, t->queue, sizeof k->queue);
	memcpy(k->key, t->key, sizeof k->key);
	k->task = id;
}

void judge_key_ended(struct sim *s, uint64_t id, const struct dtss_event *e)
{
	struct sim_judge *j = &s->judge;
	struct judge_key *k = judge_task(s, id)->key[0] ? key_find(s, NULL, NULL, id) : NULL;

	if (!k)
		return;
	if (judge_task(s, id)->unique) {
		k->task = 0;
		return;
	}
	k->finished_order = ++j->key_order;
	k->finished_wall = e->wall_ns;
	k->expires_ns = j->event_ns ? j->event_ns + s->judge.cfg.key_ttl_ms * NS_PER_MS : 0;
	j->finished_keys++;
}

void judge_key_event(struct sim *s, const struct dtss_event *e)
{
	struct sim_judge *j = &s->judge;
	struct judge_key *k = key_find(s, NULL, NULL, e->task);
	int many = j->finished_keys > s->judge.cfg.keys_max;
	uint32_t i;

	if (!k || !k->finished_order) {
		sim_violate(s, "S2", "the idempotency key of an unfinished task was dropped", e->task, 0);
		return;
	}
	for (i = 0; i < j->key_count; i++)
		if (j->keys[i].task && j->keys[i].finished_order && j->keys[i].finished_order < k->finished_order)
			sim_violate(s, "S2", "an idempotency key was dropped before an older one", e->task,
				    j->keys[i].task);
	if (!many && j->event_ns && k->expires_ns && j->event_ns < k->expires_ns)
		sim_violate(s, "S2", "an idempotency key was dropped too early", e->task,
			    (k->expires_ns - j->event_ns) / NS_PER_MS);
	SOMETIMES(s, many ? SIM_PROBE_KEY_PUSHED_OUT : SIM_PROBE_KEY_EXPIRED);
	judge_task(s, e->task)->key_gone = 1;
	k->task = 0;
	j->finished_keys--;
}

/* From here on in the order of (finish time, id), and with what is left of the time. */
void judge_key_lead(struct sim *s)
{
	struct sim_judge *j = &s->judge;
	uint64_t ttl = s->judge.cfg.key_ttl_ms * NS_PER_MS;
	uint32_t i, n;

	for (i = 0; i < j->key_count; i++) {
		struct judge_key *k = &j->keys[i];

		if (!k->task || !k->finished_order)
			continue;
		k->finished_order = 1;
		for (n = 0; n < j->key_count; n++) {
			const struct judge_key *o = &j->keys[n];

			k->finished_order += o->task && o->finished_order &&
					     (o->finished_wall < k->finished_wall ||
					      (o->finished_wall == k->finished_wall && o->task < k->task));
		}
		k->expires_ns = judge_continued(s, k->finished_wall, ttl);
	}
	j->key_order = JUDGE_KEYS_MAX + 1;
}

void judge_key_record(struct sim *s, const struct dtss_key_record *r, uint32_t flags)
{
	static const char owned[] = SIM_OWNER "\x1f"; /* the prefix of an owner's key */
	const size_t skip = strncmp(r->key, owned, sizeof owned - 1) == 0 ? sizeof owned - 1 : 0;
	struct judge_key *k = key_find(s, r->queue, r->key + skip, 0);

	if (flags & DTSS_RECORD_DELETE) {
		s->judge.keys_dropped += k && k->finished_order && !k->dropped;
		if (k && k->finished_order)
			k->dropped = 1;
	} else if (!k || k->task != r->id || !k->finished_order || k->finished_wall != r->finished_ns) {
		sim_violate(s, "S20", "an idempotency key's record does not match its events", r->id, 0);
	} else {
		s->judge.keys_dropped -= k->dropped;
		k->dropped = 0;
	}
}

/* A key may be forgotten and end again as that of another task in one batch: its record goes first, and then it is there
 * again. So only what is still missing when the batch is over was dropped. */
void judge_key_settle(struct sim *s)
{
	if (s->judge.keys_dropped)
		sim_violate(s, "S2", "an idempotency key's record was dropped without an event", s->judge.keys_dropped,
			    s->judge.last_seq);
}

void judge_key_rest(struct sim *s, uint64_t now_ns)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i;

	if (j->finished_keys > s->judge.cfg.keys_max)
		sim_violate(s, "S24", "the number of idempotency keys exceeds keys_max", j->finished_keys, 0);
	for (i = 0; i < j->key_count; i++)
		if (j->keys[i].task && j->keys[i].finished_order && j->keys[i].expires_ns &&
		    now_ns > j->keys[i].expires_ns)
			sim_violate(s, "S2", "an idempotency key was kept for too long", j->keys[i].task, 0);
}
