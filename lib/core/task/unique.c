/* SPDX-License-Identifier: MIT */
#include "core/task/unique.h"
#include "codec/record.h"
#include "codec/spec.h"
#include "codec/spec_flow.h"
#include "codec/words.h"
#include "core/dispatch/decline.h"
#include "core/driver.h"
#include "core/flow/flow.h"

#define UNIQUE_SLACK_MS 10000 /* A smaller difference between two times may come from jitter or clock skew. */

static int unique_worker_fits(const struct dtss_sched *s, const struct worker *w, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->tag_count; i++) {
		const struct intern *tag = intern_find(&s->tags, spec->tags[i]);

		if (!tag || !worker_has_tag(w, tag->number))
			return 0;
	}
	return 1;
}

static int unique_adds_tag(const struct requirement *old, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->tag_count; i++) {
		uint32_t at = 0;

		while (at < old->tag_names && strcmp(old->names[at]->text, spec->tags[i]) != 0)
			at++;
		if (at == old->tag_names)
			return 1;
	}
	return 0;
}

static int unique_is_same_call(const struct task *t, const struct dtss_task_spec *spec)
{
	struct wire_in in = wire_part(task_spec(t) + SPEC_STRINGS_AT, t->spec_len - SPEC_STRINGS_AT);

	return strcmp(wire_get_string(&in, DTSS_NAME_LEN_MAX), spec->name ? spec->name : "") == 0 &&
	       spec_has_payload(task_spec(t), t->spec_len, spec->payload, spec->payload_len);
}

static int unique_is_stranded(const struct dtss_sched *s, const struct task *t, const struct dtss_task_spec *spec)
{
	int fits = 0, is_declined;

	if (!task_waits(t->state))
		return 0;
	is_declined = decline_was_last(t) && !unique_is_same_call(t, spec);
	if (!is_declined && !unique_adds_tag(t->lane->requirement, spec))
		return 0;
	for (const struct worker *w = s->first_worker; w; w = w->next) {
		if (w->kind != DTSS_WORKER_AGENT || w->status == DTSS_WORKER_OFFLINE ||
		    w->entry.refuses & t->lane->requirement->pool.sort ||
		    !pool_serves(&w->entry, &t->lane->requirement->pool))
			continue;
		/* During a deploy only some workers decline the task. A closed worker never gets the chance to. */
		if (pool_matches(&w->entry, &t->lane->requirement->pool) &&
		    !(is_declined && (decline_last_by(t, w) || w->cordoned || w->draining)))
			return 0;
		fits = fits || unique_worker_fits(s, w, spec);
	}
	return is_declined || fits;
}

int unique_may_bypass(const struct dtss_sched *s, uint64_t id, const struct dtss_task_spec *spec)
{
	const struct task *t = task_any(s, id);

	return t && !array_own(t) && unique_is_stranded(s, t, spec);
}

/* Returns a digest of the unmet dependencies in any order, or 0 if there are none. */
static uint64_t unique_awaited(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	uint64_t sum = spec_has_text(spec->awaits) ? hash_bytes(0, 0, spec->awaits, strlen(spec->awaits)) : 0;

	sum += spec_has_text(spec->after_group) ? hash_bytes(0, 1, spec->after_group, strlen(spec->after_group)) : 0;
	for (size_t i = 0; i < spec->after_count; i++) {
		const uint64_t id = kin_newest(s, spec->after[i].task.v);
		const struct task *parent = id < s->meta.next_task ? task_any(s, id) : NULL;

		if (parent ? after_answer(spec_when(spec, i), after_outcome(parent)) != AFTER_HOLDS :
			     id >= s->meta.next_task)
			sum += hash_bytes(id, spec_when(spec, i), "", 0);
	}
	return sum;
}

/* Returns 1 if t could start too early for spec, or be skipped for a reason that spec lacks; else 0 or DTSS_E_NOMEM. */
static int unique_differs(const struct dtss_sched *s, const struct task *t, const struct dtss_task_spec *spec)
{
	const uint64_t awaited = unique_awaited(s, spec);
	struct dtss_task_spec *old;
	int rc;

	if (!awaited && t->state != DTSS_TASK_NEW && !task_blocked(t))
		return 0;
	rc = spec_decode(task_spec(t), t->spec_len, &s->mem, &old);
	if (rc != 0)
		return rc;
	rc = task_kin(t)->links.culprit || unique_awaited(s, old) != awaited;
	dtss_spec_free(old, &s->mem);
	return rc;
}

/* Returns 1 if t starts later than spec asks for. now_ns may be 0, and a delay then counts from the creation of t. */
static int unique_starts_later(const struct dtss_sched *s, const struct task *t, const struct dtss_task_spec *spec,
			       int64_t now_ns)
{
	int64_t from_ns = now_ns > t->created_ns ? now_ns : t->created_ns;

	/* A singleton could not start before t anyway. */
	if (!sched_since(s, RULES_0_10) || spec->singleton || t->attempt_count > 0 || t->state == DTSS_TASK_READY)
		return 0;
	if (spec->not_before_ns > from_ns)
		from_ns = spec->not_before_ns;
	if (t->not_before_ns <= from_ns)
		return 0;
	return ((uint64_t)t->not_before_ns - (uint64_t)from_ns) / NS_PER_MS > spec->delay_ms + UNIQUE_SLACK_MS;
}

/*
 * Returns 1 if t has less than a quarter of spec's start deadline left. Comparing the two expiry times instead would give every
 * call of a steady stream its own task.
 */
static int unique_is_about_to_expire(const struct task *t, uint64_t deadline_ms, const struct dtss_task_spec *spec,
				     int64_t now_ns)
{
	const uint64_t age_ms = now_ns > t->created_ns ? ((uint64_t)now_ns - (uint64_t)t->created_ns) / NS_PER_MS : 0;

	/* A task of the same submission has no creation time yet. */
	return t->state != DTSS_TASK_NEW && age_ms + spec->start_deadline_ms / 4 > deadline_ms;
}

/* Returns 1 if t can still expire, and has less time to start than spec asks for. */
static int unique_expires_sooner(const struct dtss_sched *s, const struct task *t, const struct dtss_task_spec *spec,
				 int can_follow, int64_t now_ns)
{
	struct dtss_task_spec old;

	if (!sched_since(s, RULES_0_10) || (t->started_ns != 0 && !decline_only(t)))
		return 0;
	flow_peek(t, &old);
	if (old.start_deadline_ms == 0)
		return 0;
	if (spec->start_deadline_ms == 0 || spec->start_deadline_ms > old.start_deadline_ms + UNIQUE_SLACK_MS)
		return 1;
	/* A singleton would lose its key, so equal calls could not be merged into it. */
	return can_follow && !spec->singleton && unique_is_about_to_expire(t, old.start_deadline_ms, spec, now_ns);
}

/* A task that follows another one with its key must be able to become a singleton, so that the two do not overlap. */
static int unique_can_follow(const struct dtss_task_spec *spec)
{
	return spec_has_text(spec->name) && !spec->on_failure;
}

int unique_ignores_dependencies(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	const struct key *k = spec->flags & DTSS_SPEC_UNIQUE && !unique_can_follow(spec) ? key_of(s, spec) : NULL;

	return k && unique_differs(s, k->task, spec) > 0;
}

struct unique_choice {
	uint64_t stranded; /* the ID of a task that is passed over because it cannot run */
	int overtakes;     /* 1: a task is passed over because it starts too late */
	int follows;       /* 1: the new task runs after one that is passed over; or DTSS_E_NOMEM */
};

/* Returns 1 if spec is merged into t. Otherwise it notes in choice why t is passed over. */
static int unique_merges(const struct dtss_sched *s, const struct task *t, const struct dtss_task_spec *spec,
			 int can_follow, int64_t now_ns, struct unique_choice *choice)
{
	int differs;

	if (unique_is_stranded(s, t, spec)) {
		choice->stranded = t->ready.id;
		return 0;
	}
	if (unique_starts_later(s, t, spec, now_ns)) {
		choice->overtakes = 1;
		return 0;
	}
	if (unique_expires_sooner(s, t, spec, can_follow, now_ns)) {
		choice->follows = 1;
		return 0;
	}
	differs = can_follow ? unique_differs(s, t, spec) : 0;
	if (differs != 0)
		choice->follows = differs;
	return differs == 0;
}

static struct unique_choice unique_choose(const struct dtss_sched *s, const struct dtss_task_spec *spec, int can_follow,
					  int64_t now_ns, char ret_key[DTSS_NAME_LEN_MAX + 1])
{
	const size_t given = strlen(spec->key), step = UNIQUE_SUFFIX_LEN;
	struct dtss_task_spec probe = *spec;
	size_t free_len = 0, suffixed_len = 0, len = given;
	struct unique_choice choice = { 0 };

	DTSS_ASSERT(spec->flags & DTSS_SPEC_UNIQUE);
	DTSS_ASSERT(given > 0 && given <= DTSS_NAME_LEN_MAX);
	probe.key = memcpy(ret_key, spec->key, given + 1);
	for (int i = 0; sched_since(s, RULES_0_5) && choice.follows >= 0; i++, len += step) {
		const struct key *k = key_of(s, &probe);

		if (!k && i > 0 && !suffixed_len)
			suffixed_len = len;
		if (!k)
			free_len = free_len ? free_len : len;
		else if (unique_merges(s, k->task, spec, can_follow, now_ns, &choice))
			return (struct unique_choice){ 0 };
		if (i == UNIQUE_SUFFIXES_MAX || len + step > DTSS_NAME_LEN_MAX)
			break;
		memcpy(ret_key + len, UNIQUE_SUFFIX, step + 1);
	}
	/* A suffix makes a singleton wait only for the tasks of its key, so a task that asks to be one cannot have it. */
	if (spec->singleton && can_follow && free_len > given)
		ret_key[0] = '\0';
	else if (!spec->singleton && choice.follows && suffixed_len)
		free_len = suffixed_len;
	ret_key[free_len || choice.follows || choice.overtakes ? free_len : given] = '\0';
	return choice;
}

uint64_t unique_choose_key(const struct dtss_sched *s, const struct dtss_task_spec *spec, int64_t wall_ns,
			   char ret_key[DTSS_NAME_LEN_MAX + 1])
{
	return unique_choose(s, spec, unique_can_follow(spec), wall_ns, ret_key).stranded;
}

int unique_prepare(const struct dtss_sched *s, struct dtss_time now, struct dtss_task_spec *spec,
		   char key[DTSS_NAME_LEN_MAX + 1])
{
	const int can_follow = unique_can_follow(spec);
	const struct unique_choice choice = unique_choose(s, spec, can_follow, now.wall_ns, key);

	spec->key = key;
	if (!key[0])
		spec_drop_key(spec);
	/* A singleton would also wait for a task that is stranded, or that starts too late. */
	if (choice.follows && can_follow && !choice.stranded && !choice.overtakes)
		spec->singleton = 1;
	return choice.follows < 0 ? choice.follows : 0;
}

static size_t unique_stem_len(const char *key, size_t len)
{
	while (len > UNIQUE_SUFFIX_LEN && memcmp(key + len - UNIQUE_SUFFIX_LEN, UNIQUE_SUFFIX, UNIQUE_SUFFIX_LEN) == 0)
		len -= UNIQUE_SUFFIX_LEN;
	return len;
}

/* The clock may have been set back between the two submissions. That alone does not make the newer task start earlier. */
static int unique_starts_earlier(const struct task *newer, const struct task *t)
{
	const uint64_t set_back_ns =
		t->created_ns > newer->created_ns ? (uint64_t)t->created_ns - (uint64_t)newer->created_ns : 0;

	return newer->not_before_ns < t->not_before_ns &&
	       (uint64_t)t->not_before_ns - (uint64_t)newer->not_before_ns > set_back_ns;
}

static int unique_has_worker(const struct dtss_sched *s, const struct task *t)
{
	const struct requirement *needs = t->lane->requirement;

	for (const struct worker *w = s->first_worker; w; w = w->next)
		if (w->status != DTSS_WORKER_OFFLINE && !(w->entry.refuses & needs->pool.sort) &&
		    pool_serves(&w->entry, &needs->pool) && pool_matches(&w->entry, &needs->pool))
			return 1;
	return 0;
}

/* A blocked task may be waiting for t. A held one may never run, and neither may one that lacks a worker while t has one. */
static int unique_has_overtaken(const struct dtss_sched *s, const struct task *other, const struct task *t)
{
	if (other->ready.id <= t->ready.id || !unique_starts_earlier(other, t))
		return 0;
	if (other->state == DTSS_TASK_BLOCKED || other->state == DTSS_TASK_HELD)
		return 0;
	return !task_waits(other->state) || unique_has_worker(s, other) || !unique_has_worker(s, t);
}

int unique_is_overtaken(const struct dtss_sched *s, const struct task *t)
{
	char text[RECORD_OWNED_KEY_LEN_MAX + UNIQUE_SUFFIXES_MAX * UNIQUE_SUFFIX_LEN + 1];
	size_t len;

	if (!t->key || !t->key->is_unique || t->attempt_count > 0 || !sched_since(s, RULES_0_10))
		return 0;
	len = unique_stem_len(t->key->text, t->key->len);
	DTSS_ASSERT(len <= RECORD_OWNED_KEY_LEN_MAX);
	memcpy(text, t->key->text, len);
	for (int i = 0; i <= UNIQUE_SUFFIXES_MAX; i++) {
		const struct key *k;

		if (i > 0) {
			memcpy(text + len, UNIQUE_SUFFIX, UNIQUE_SUFFIX_LEN);
			len += UNIQUE_SUFFIX_LEN;
		}
		text[len] = '\0';
		k = key_find_unique(s, t->key, text);
		if (k && unique_has_overtaken(s, k->task, t))
			return 1;
	}
	return 0;
}

/* A cancelled task has given up t->key while its process may still run, so this reads the specification. */
static struct words_text unique_key_of(const struct task *t)
{
	struct words_spec spec;

	(void)words_open(&spec, task_spec(t), t->spec_len);
	return words_get_text(&spec.rest);
}

int unique_passes(const struct task *t, const struct task *other)
{
	const struct words_text own = unique_key_of(t), theirs = unique_key_of(other);
	const size_t len = unique_stem_len(own.text, own.len);

	return len < own.len &&
	       (len != unique_stem_len(theirs.text, theirs.len) || memcmp(own.text, theirs.text, len) != 0);
}

int unique_is_taken(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	char key[DTSS_NAME_LEN_MAX + 1], chosen[sizeof key];
	struct dtss_task_spec asked = *spec;
	size_t len = strlen(spec->key);

	DTSS_ASSERT(len < sizeof key);
	asked.key = memcpy(key, spec->key, len + 1);
	key[unique_stem_len(key, len)] = '\0';
	(void)unique_choose(s, &asked, 0, 0, chosen);
	asked.key = chosen;
	return sched_since(s, RULES_0_5) && key_of(s, &asked) != NULL;
}

void unique_follow_holder(const struct dtss_sched *s, struct dtss_task_spec *spec, char key[DTSS_NAME_LEN_MAX + 1])
{
	size_t len = unique_stem_len(spec->key, strlen(spec->key));
	const int asks_to_be_singleton = spec->singleton && spec->key[len] == '\0';

	DTSS_ASSERT(spec->flags & DTSS_SPEC_UNIQUE);
	if (asks_to_be_singleton || !unique_can_follow(spec) || !unique_is_taken(s, spec))
		return;
	spec->key = memcpy(key, spec->key, len);
	spec->singleton = 1;
	for (int i = 0; i < UNIQUE_SUFFIXES_MAX && len + UNIQUE_SUFFIX_LEN <= DTSS_NAME_LEN_MAX; i++) {
		memcpy(key + len, UNIQUE_SUFFIX, UNIQUE_SUFFIX_LEN + 1);
		len += UNIQUE_SUFFIX_LEN;
		if (key_of(s, spec) == NULL)
			return;
	}
	spec_drop_key(spec);
}
