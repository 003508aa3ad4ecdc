/* SPDX-License-Identifier: MIT */
#include "codec/array_labels.h"
#include "codec/indices.h"
#include "codec/affinity.h"
#include "codec/record.h"
#include "codec/spec.h"
#include "codec/task/rejection.h"
#include "core/deps/inputs.h"
#include "core/driver.h"
#include "core/engine.h"
#include "core/flow/flow.h"
#include "core/limit/caps.h"
#include "core/task/delay.h"
#include "core/task/affinity.h"
#include "core/task/unique.h"
#include "core/task/streams.h"

/*
 * A submit in two steps, so that many are all or nothing: prepare checks and allocates each (its key is in the table
 * already, so that a repetition within the same call finds it), admit changes the engine and cannot fail.
 */
#define SUBMIT_CHECKED INT32_MIN /* A check that has passed undoes its preparations, as an error does. */

/* The specification's bytes stand in s->scratch afterwards. */
static int prepare_encode(struct dtss_sched *s, const struct dtss_task_spec *spec, size_t *ret_len)
{
	size_t len = spec_encode(spec, s->scratch, s->scratch_cap);
	struct dtss_problem problem;

	if (spec_is_large(len) && spec_check_len(spec, len, &problem) < 0)
		return sched_problem(s, DTSS_E_TOO_BIG, problem.field, problem.expected, 0);
	*ret_len = len;
	if (len <= s->scratch_cap)
		return 0;
	if (sched_grow(s, (void **)&s->scratch, &s->scratch_cap, len, 1) != 0)
		return DTSS_E_NOMEM;
	spec_encode(spec, s->scratch, s->scratch_cap);
	return 0;
}

int submit_key_hash(struct dtss_sched *s, const struct dtss_task_spec *spec, const void *bytes, size_t len,
		    uint64_t *ret_hash)
{
	struct dtss_task_spec asked = *spec;
	int error;

	if (spec->flags & DTSS_SPEC_UNIQUE) {
		*ret_hash = key_name_hash(spec);
		return 0;
	}
	error = spec_strip(&asked) ? prepare_encode(s, &asked, &len) : 1;
	if (error < 0)
		return error;
	*ret_hash = key_spec_hash(error ? bytes : s->scratch, len);
	return 0;
}

int submit_has_key(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	return key_is_used(s, spec);
}

/* hash: of that for which its key stands; 0: itself. 1: key and specification are known. */
static int prepare_key_known(struct dtss_sched *s, const struct dtss_task_spec *spec, size_t len, uint64_t hash,
			     uint64_t *ret_known)
{
	const struct key *k = key_of(s, spec);
	int error = 0;

	if (!k)
		return 0;
	if (!hash)
		error = submit_key_hash(s, spec, s->scratch, len, &hash);
	if (error)
		return error;
	*ret_known = k->id;
	if (k->spec_hash == hash)
		return 1; /* S2 */
	return sched_problem(s, DTSS_E_CONFLICT, "key",
			     "an idempotency key that is not already used by a different task", 0);
}

struct prepare {
	uint64_t id;
	uint64_t before; /* others that were prepared for the same call */
	uint64_t hash;   /* of that for which its key stands; 0: itself */
	int only_index;  /* 1: it is the only unfinished index of its array, so the task limits do not apply. */
	int waits;       /* 1: it has a delay or a debounce period. */
	int is_check;    /* as in struct submit */
	int replaces;    /* 1: it replaces a waiting task or an uncreated index, so max_waiting does not apply. */
};

static int prepare_full(struct dtss_sched *s, const struct queue *q, const struct prepare *how)
{
	DTSS_ASSERT(how->before <= DTSS_SUBMIT_MANY_MAX);
	/* more at once than there is ever room for: waiting does not help */
	if (how->before >= s->cfg.tasks_max)
		return sched_refuse(s, DTSS_E_TOO_BIG, DTSS_REASON_TOO_MANY_TASKS, "tasks",
				    "fewer tasks at once than may be unfinished");
	if (q && q->prepared >= s->cfg.queue_tasks_max)
		return sched_refuse(s, DTSS_E_TOO_BIG, DTSS_REASON_TOO_MANY_WAITING, "queue",
				    "fewer tasks at once than may wait in the queue");
	if (!how->only_index && s->task_count + how->before >= s->cfg.tasks_max)
		return sched_refuse(s, DTSS_E_FULL, DTSS_REASON_TOO_MANY_TASKS, "tasks", "fewer unfinished tasks");
	if (!how->only_index && q && q->waiting + q->prepared >= s->cfg.queue_tasks_max)
		return sched_refuse(s, DTSS_E_FULL, DTSS_REASON_TOO_MANY_WAITING, "queue",
				    "fewer waiting tasks in the queue");
	if (!q && s->queues.count >= s->cfg.queues_max)
		return sched_refuse(s, DTSS_E_FULL, DTSS_REASON_TOO_MANY_QUEUES, "queue", "fewer queues in use");
	return how->id <= DTSS_CELL_LAST_ID(s->cfg.cell) ?
		       0 :
		       sched_problem(s, DTSS_E_FULL, "id", "an unused task ID, but none is left", 0);
}

/* Each index of an array counts from the array's submission on, although the indices are created later. */
static int prepare_max_waiting(struct dtss_sched *s, const struct dtss_task_spec *spec, const struct queue *q,
			       const struct prepare *how)
{
	const int is_array = spec->array && spec->array[0] && !spec->array_of && !spec_array_origin(spec);
	uint64_t added = is_array && !spec_has_all_items(spec) ? indices_count(spec->array) : 1;

	if ((uint64_t)q->waiting + q->prepared + q->uncreated + added <= limit_max_waiting(q))
		return 0;
	for (size_t i = 0; i < how->before; i++)
		if (s->prepared[i]->queue == q)
			added += 1 + (array_own(s->prepared[i]) ? array_own(s->prepared[i])->uncreated : 0);
	if (added > limit_max_waiting(q))
		return sched_refuse(s, DTSS_E_TOO_BIG, DTSS_REASON_QUEUE_FULL, "queue",
				    "at most as many tasks at once as the queue's max_waiting");
	return sched_refuse(s, DTSS_E_FULL, DTSS_REASON_QUEUE_FULL, "queue",
			    "fewer waiting tasks than the queue's max_waiting");
}

static int prepare_key(struct dtss_sched *s, const struct dtss_task_spec *spec, uint64_t hash, struct task *t)
{
	DTSS_ASSERT(t->key == NULL && t->record != NULL);
	DTSS_ASSERT(spec->key == NULL || t->queue != NULL);
	if (!spec->key)
		return 0;
	if (hash && !kin_get(s, t))
		return DTSS_E_NOMEM;
	t->key = key_new_of(s, t->queue, spec);
	if (!t->key)
		return DTSS_E_NOMEM;
	t->key->task = t;
	t->key->id = t->ready.id;
	t->key->spec_hash = hash;
	map_insert(&s->keys, t->key->hash, t->key);
	DTSS_ASSERT(t->key->id == t->ready.id);
	if (!hash)
		return submit_key_hash(s, spec, task_spec(t), t->spec_len, &t->key->spec_hash);
	t->kin->links.key_hash = hash;
	return 0;
}

/* The stand-in for a rejected outbox row fails as soon as it is admitted. */
static int prepare_rejection(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	if (spec_rejection(spec) == NULL || !sched_since(s, RULES_0_10))
		return 0;
	if (!kin_get(s, t))
		return DTSS_E_NOMEM;
	t->kin->ends_as = DTSS_TASK_FAILED;
	return 0;
}

/* q: its queue, if there is one. twin: of shared_twin(). */
static int prepare_parts(struct dtss_sched *s, const struct dtss_task_spec *spec, struct queue *q,
			 const struct task *twin, struct task *t)
{
	DTSS_ASSERT(t->queue == NULL && t->lane == NULL);
	DTSS_ASSERT(t->record != NULL);
	t->queue = q ? queue_share(q) : queue_get(s, spec->queue);
	if (!t->queue)
		return DTSS_E_NOMEM;
	t->queue->prepared++;
	notice_asked(s, spec);
	if (shared_get(s, spec, twin, t) != 0)
		return DTSS_E_NOMEM;
	if (s->requirements.count > s->cfg.requirements_max)
		return sched_problem(s, DTSS_E_FULL, "tags",
				     "fewer distinct combinations of tags and resources among unfinished tasks", 0);
	if (ids_reserve(&s->tasks, &s->mem, t->ready.id, t->ready.id) != 0)
		return DTSS_E_NOMEM;
	return 0;
}

static void task_unprepare(struct dtss_sched *s, struct task *t)
{
	DTSS_ASSERT(t->state == DTSS_TASK_NEW);
	DTSS_ASSERT(t->queue == NULL || t->queue->prepared > 0);
	if (t->key) {
		map_remove(&s->keys, t->key->hash, t->key);
		t->key->task = NULL;
		key_free(s, t->key);
		t->key = NULL;
	}
	if (t->queue)
		t->queue->prepared--;
	group_unprepare(s, t);
	task_free(s, t);
}

/* The task and, behind it in the same block, its SPEC record. */
static struct task *prepare_task(struct dtss_sched *s, const struct dtss_task_spec *spec, size_t spec_len, uint64_t id)
{
	struct dtss_record_body body;
	struct task *t;
	size_t len, room = limit_named(spec) ? limit_room(spec) : 0;

	DTSS_ASSERT(spec_len > 0 && spec_len <= DTSS_SPEC_BYTES_MAX);
	memset(&body, 0, sizeof body);
	body.kind = DTSS_RECORD_SPEC;
	body.u.spec.id = id;
	body.u.spec.data = s->scratch;
	body.u.spec.len = spec_len;
	len = RECORD_SPEC_AT + spec_len;
	t = sched_alloc(s, sizeof *t + room + len);
	if (!t)
		return NULL;
	memset(t, 0, sizeof *t);
	t->record = (uint8_t *)(t + 1) + room;
	t->record_len = (uint32_t)dtss_record_encode(&body, t->record, len);
	t->spec_len = (uint32_t)spec_len;
	t->ready.id = id;
	t->ready.priority = spec->priority;
	t->timer.owner = TIMER_TASK;
	t->u.timeout_ms = spec->timeout_ms;
	t->not_before_ns = spec->not_before_ns;
	t->deadline_ns = DTSS_NEVER;
	DTSS_ASSERT(t->record_len == len && len > spec_len);
	return t;
}

/* Of a specification that was checked: 0 and a task that is in no table yet but that of keys, or 1 and the id of the one that
 * has key and specification. ret_known NULL: a retry, which gets its key and its links later, or an index of an array. */
static int task_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, const struct prepare *how,
			struct task **ret_task, uint64_t *ret_known)
{
	const struct task *twin;
	struct queue *q;
	struct task *t;
	size_t len = 0;
	int error = ret_known && spec->array_of ? sched_problem(s, DTSS_E_INVALID, "array_of",
								"0 (submit the array, not its individual indices)", 0) :
						  prepare_encode(s, spec, &len);

	if (!error && ret_known)
		error = prepare_key_known(s, spec, len, how->hash, ret_known);
	if (error)
		return error;
	twin = how->before ? shared_twin(s->prepared[how->before - 1], s->scratch, len) : NULL;
	if (twin && sched_is_local_id(s, twin->ready.id))
		twin = NULL;
	q = twin ? twin->queue : queue_find(s, spec->queue);
	error = prepare_full(s, q, how);
	if (!error && q && !how->replaces && limit_max_waiting(q) != UINT32_MAX)
		error = prepare_max_waiting(s, spec, q, how);
	if (error)
		return error;
	t = prepare_task(s, spec, len, how->id);
	if (!t)
		return DTSS_E_NOMEM;
	error = after_prepare(s, spec, t);
	if (!error)
		error = flow_prepare(s, spec, t);
	if (!error)
		error = prepare_parts(s, spec, q, twin, t);
	if (!error)
		error = group_prepare(s, spec, t, !ret_known || how->is_check);
	if (!error && how->waits)
		error = attempt_reserve(s, t, 1);
	if (!error && limit_named(spec))
		error = limit_prepare(s, spec, t, ret_known != NULL);
	if (!error && ret_known)
		error = prepare_key(s, spec, how->hash, t);
	if (!error && ret_known)
		error = array_prepare(s, spec, t);
	if (!error && ret_known && spec->flags & DTSS_SPEC_HELD)
		error = prepare_rejection(s, spec, t);
	if (error)
		task_unprepare(s, t);
	else
		*ret_task = t;
	return error;
}

static void task_admit(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct dtss_task_spec *spec)
{
	uint64_t culprit;

	DTSS_ASSERT(t->queue->prepared > 0 && t->state == DTSS_TASK_NEW);
	DTSS_ASSERT(t->ready.id >= s->meta.next_task || spec->array_of);
	t->queue->prepared--;
	if (t->ready.id >= s->meta.next_task)
		s->meta.next_task = t->ready.id + 1 + array_span(t);
	s->meta.totals[0]++;
	s->task_count++;
	s->spec_bytes += t->spec_len;
	find_add(s, t, task_spec(t), t->spec_len);
	t->created_ns = now.wall_ns;
	if (spec->start_deadline_ms)
		t->deadline_ns = now.mono_ns + spec->start_deadline_ms * NS_PER_MS;
	if (t->kin)
		kin_enter(s, t);
	if (task_kin(t)->links.follows)
		kin_follow(s, t->kin);
	array_admit(s, spec, t);
	culprit = after_admit(s, spec, t);
	signal_await(s, t, spec);
	if (flow_needs_driver(t))
		pending_index(s, t);
	group_admit(s, spec, t);
	if (t->limits && !culprit && !task_kin(t)->ends_as && !task_kin(t)->is_left_out)
		limit_admit(s, now, spec, t);
	batch_mark_task(s, t, MARK_TASK | MARK_SPEC);
	if (task_kin(t)->ends_as) {
		task_finish_unrun(s, now, t, t->kin->ends_as);
	} else if (culprit) {
		kin_blame(s, t, culprit);
		t->kin->links.unmet = (uint64_t)group_unmet(s, spec);
		task_move(s, now, t, DTSS_TASK_BLOCKED, DTSS_CAUSE_NONE);
		task_move(s, now, t, DTSS_TASK_SKIPPED, DTSS_CAUSE_DEPENDENCY); /* S15 */
	} else if (task_kin(t)->is_left_out) {
		task_move(s, now, t, DTSS_TASK_BLOCKED, DTSS_CAUSE_NONE);
		task_move(s, now, t, DTSS_TASK_SKIPPED, DTSS_CAUSE_LEFT_OUT);
	} else if (spec->flags & DTSS_SPEC_HELD) {
		task_move(s, now, t, DTSS_TASK_HELD, DTSS_CAUSE_NONE);
	} else if (task_blocked(t)) {
		task_move(s, now, t, DTSS_TASK_BLOCKED, DTSS_CAUSE_NONE);
	} else {
		task_ready_or_delayed(s, now, t, DTSS_CAUSE_NONE);
	}
	DTSS_ASSERT(t->state != DTSS_TASK_NEW);
}

/* Room in the batch for those prepared: an admission that is doomed makes two transitions, as does a replacement.
 * One that fails at once makes four. */
static int submit_reserve(struct dtss_sched *s, struct task *const *tasks, size_t count)
{
	size_t bytes = 0, events = 2 * count, i;

	for (i = 0; i < count; i++) {
		bytes += tasks[i]->record_len + 2 * BATCH_TASK_BYTES + (tasks[i]->key ? BATCH_KEY_BYTES : 0);
		bytes += tasks[i]->limits ? BATCH_KEY_BYTES : 0;
		if (task_kin(tasks[i])->ends_as == DTSS_TASK_FAILED) {
			events += 2;
			bytes += 2 * BATCH_TASK_BYTES;
		}
	}
	return batch_reserve(s, events, bytes);
}

static void delay_resolve(struct dtss_time now, struct dtss_task_spec *spec)
{
	int64_t delay_ns = (int64_t)(spec->delay_ms * NS_PER_MS);

	if (!spec->delay_ms)
		return;
	spec->not_before_ns = now.wall_ns > INT64_MAX - delay_ns ? INT64_MAX : now.wall_ns + delay_ns;
	if (spec->not_before_ns < 0)
		spec->not_before_ns = 0;
	spec->delay_ms = 0;
}

/* S2: the stored task gets a start time, its queue's defaults, and tags for its files and host. Its key stands for what was submitted. */
static int prepare_asked_hash(struct dtss_sched *s, const struct dtss_task_spec *spec, uint64_t *hash)
{
	size_t len = 0;
	int error;

	if (!spec->key || *hash)
		return 0;
	error = prepare_encode(s, spec, &len);
	return error ? error : submit_key_hash(s, spec, s->scratch, len, hash);
}

uint64_t key_conflicts(struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	struct dtss_task_spec asked;
	const struct key *k = spec_resolve(&asked, spec) == 0 && dtss_spec_check(spec, NULL) == 0 ? key_of(s, &asked) :
												    NULL;
	uint64_t hash = 0;

	return k && prepare_asked_hash(s, &asked, &hash) == 0 && hash != k->spec_hash ? k->id : 0;
}

/* A repeated submission finds its task even if the cap has been lowered since. */
static int task_prepare_filled(struct dtss_sched *s, const struct dtss_task_spec *spec, struct prepare *how,
			       struct task **ret_task, uint64_t *ret_known)
{
	struct caps_room room;
	const char *tags[DTSS_TASK_TAGS_MAX];
	struct affinity_room affinity = { 0 };
	struct dtss_task_spec filled = *spec;
	int error = key_of(s, spec) ? 0 : caps_check(s, spec, 0), is_changed;

	if (error)
		return error;
	is_changed = caps_fill(s, &filled, &room) + inputs_require_files(s, &filled, tags) > 0;
	if (spec_has_affinity(spec)) {
		error = affinity_resolve(s, spec, &filled, &affinity);
		is_changed = 1;
	}
	if (!error && is_changed && !(spec->flags & DTSS_SPEC_UNIQUE))
		error = prepare_asked_hash(s, spec, &how->hash);
	if (!error)
		error = task_prepare(s, &filled, how, ret_task, ret_known);
	affinity_release(s, &affinity);
	return error;
}

/* The next one: what it waits for among the others has ids by now. */
static int submit_prepare(struct dtss_sched *s, struct dtss_time now, struct submit *in, size_t i,
			  const dtss_task_id *ids, struct prepare *how, struct task **ret_task, uint64_t *ret_known)
{
	const uint64_t delay_ms = in->specs[i].delay_ms;
	const char *const key = in->specs[i].key;
	char unique_key[DTSS_NAME_LEN_MAX + 1];
	int error = spec_check_fields(&in->specs[i], &s->problem);

	DTSS_ASSERT(i < in->count && how->id >= s->meta.next_task);
	DTSS_ASSERT((in->order != NULL) == (in->room != NULL));
	if (!error && in->order && sibling_used(&in->specs[i])) {
		if (in->specs[i].key && !how->hash)
			error = sibling_hash(s, &in->specs[i], in->specs, in->room, &how->hash);
		sibling_resolve(s, &in->specs[i], in->room, ids);
		in->room += in->specs[i].after_count;
	}
	if (!error && in->specs[i].flags & DTSS_SPEC_UNIQUE) {
		how->hash = 0;
		if (!in->is_check)
			error = unique_prepare(s, now, &in->specs[i], unique_key);
	}
	if (!error && delay_ms) {
		error = prepare_asked_hash(s, &in->specs[i], &how->hash);
		delay_resolve(now, &in->specs[i]);
	}
	how->replaces = !error && in->specs[i].debounce && debounce_replaces(s, now, &in->specs[i]);
	how->waits = (delay_ms || in->specs[i].debounce) && sched_since(s, RULES_0_4);
	if (!error)
		error = s->limits.policies || in->specs[i].after_count || spec_has_affinity(&in->specs[i]) ?
				task_prepare_filled(s, &in->specs[i], how, ret_task, ret_known) :
				task_prepare(s, &in->specs[i], how, ret_task, ret_known);
	if (!error && how->waits)
		delay_extend(*ret_task, now, delay_ms * NS_PER_MS);
	in->specs[i].key = key;
	return error;
}

int submit_all(struct dtss_sched *s, struct dtss_time now, struct submit *in, struct task **tasks,
	       dtss_task_id *ret_ids, uint8_t *ret_known)
{
	struct prepare how = { .id = s->meta.next_task, .is_check = in->is_check };
	size_t n, i, made = 0, at = 0;
	uint64_t known = 0;
	int error = 0;

	DTSS_ASSERT(in->count > 0);
	DTSS_ASSERT(s->task_count < s->meta.next_task);
	s->prepared = tasks;
	for (n = 0; n < in->count && error >= 0; n++) {
		i = in->order ? in->order[n] : n;
		how.before = s->prepared_count = made;
		how.hash = in->hashes ? in->hashes[i] : 0;
		error = submit_prepare(s, now, in, i, ret_ids, &how, &tasks[made], &known);
		if (error == 0) {
			known = how.id;
			how.id += 1 + array_span(tasks[made++]);
		} else if (error < 0) {
			if (in->count > 1 && error != DTSS_E_NOMEM)
				s->problem.index = i;
			if (error == DTSS_E_CONFLICT)
				ret_ids[i].v = known < s->meta.next_task ? known : 0; /* else it will never be */
			break;
		}
		ret_ids[i].v = known;
		ret_known[i] = (uint8_t)error;
	}
	if (error >= 0 && s->group_count)
		error = group_cycles(s, in, ret_known, made);
	if (error >= 0)
		error = in->is_check ? SUBMIT_CHECKED : submit_reserve(s, tasks, made);
	for (n = 0; at < made && error >= 0; n++) {
		i = in->order ? in->order[n] : n;
		if (!ret_known[i])
			task_admit(s, now, tasks[at++], &in->specs[i]);
	}
	for (n = 0; n < made && error >= 0 && s->limits.table.count; n++)
		if (tasks[n]->limits)
			debounce_submitted(s, now, tasks[n]);
	while (error < 0 && made)
		task_unprepare(s, tasks[--made]);
	s->prepared = NULL;
	if (error < 0)
		ids_trim(&s->tasks, &s->mem);
	return error == SUBMIT_CHECKED ? 0 : error;
}

/* The only one that is prepared. */
static int submit_one(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct key *key,
		      struct task *t)
{
	int error = array_prepare(s, spec, t);

	if (!error)
		error = streams_join(s, t);
	if (!error && spec->flags & DTSS_SPEC_UNIQUE)
		error = prepare_key(s, spec, 0, t);
	if (!error)
		error = after_prepare_retry(s, t);
	if (!error && t->group)
		error = group_cycles_retry(s, spec, t);
	if (!error)
		error = submit_reserve(s, &t, 1);
	if (error) {
		task_unprepare(s, t);
		ids_trim(&s->tasks, &s->mem);
		return error;
	}
	if (key)
		key_move(s, key, t);
	task_admit(s, now, t, spec);
	return 0;
}

int submit_again(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct kin *kin,
		 struct key *key, struct task **ret_task)
{
	const struct prepare how = { .id = s->meta.next_task, .only_index = kin->exceeds, .replaces = kin->exceeds };
	struct task *t = NULL;
	struct dtss_task_spec timed = *spec;
	struct caps_room room;
	const char *tags[DTSS_TASK_TAGS_MAX];
	int error = spec_check_fields(spec, &s->problem);

	if (!error) {
		delay_resolve(now, &timed);
		(void)caps_fill(s, &timed, &room);
		(void)inputs_require_files(s, &timed, tags);
		error = task_prepare(s, &timed, &how, &t, NULL);
	}
	if (error) {
		sched_free(s, kin, sizeof *kin);
		return error;
	}
	flow_prepare_retry(kin, t);
	kin_free(s, t);
	t->kin = kin;
	error = submit_one(s, now, &timed, key, t);
	if (!error)
		*ret_task = t;
	return error;
}

int submit_index(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, uint64_t id)
{
	/* L1: the array and its dependents may fill the scheduler, and only an index can let them finish. */
	const int only_index = sched_since(s, RULES_0_3) && array_of(s, spec->array_of)->live == 0;
	const struct prepare how = { .id = id, .only_index = only_index, .replaces = 1 };
	struct task *t = NULL;
	int error = task_prepare(s, spec, &how, &t, NULL); /* it is right, since that of its array was */

	DTSS_ASSERT(spec->array_of && id < s->meta.next_task);
	return error ? error : submit_one(s, now, spec, NULL, t);
}

int dtss_sched_submit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec,
		      dtss_task_id *ret_id)
{
	struct dtss_task_spec known_spec;
	struct submit in = { .specs = &known_spec, .count = 1 };
	struct task *t;
	dtss_task_id id;
	uint8_t known;
	int error;

	DTSS_ASSERT(s->open.event_count <= s->open.event_cap);
	DTSS_ASSERT(s->task_count <= s->meta.next_task);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	error = submit_import(s, spec, 0, &known_spec);
	if (error)
		return error;
	error = submit_all(s, now, &in, &t, &id, &known);
	if (error == 0 || error == DTSS_E_CONFLICT)
		*ret_id = id;
	return error ? error : known;
}
