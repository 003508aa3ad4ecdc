/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * The idempotency keys of unfinished tasks are built while the records are loaded, so that a standby has little to do when it
 * begins to lead. Until then they stay in a table of their own: the records of a batch come in any order, so two tasks, or a
 * task and a KEY record, may hold one key for a moment.
 */

int staged_key_make(struct dtss_sched *s, struct queue *q, const struct dtss_task_spec *spec,
		    const struct load_spec *in, struct key **ret_key)
{
	uint64_t hash;

	DTSS_ASSERT(s->epoch == 0 && !s->restoring);
	DTSS_ASSERT(spec->key != NULL);
	if (submit_key_hash(s, spec, in->spec, in->spec_len, &hash) != 0 || map_reserve(&s->staged, &s->mem, 1) != 0)
		return DTSS_E_NOMEM;
	*ret_key = key_new_of(s, q, spec);
	if (!*ret_key)
		return DTSS_E_NOMEM;
	(*ret_key)->id = in->id;
	(*ret_key)->spec_hash = hash;
	(*ret_key)->staged = 1;
	return 0;
}

void staged_key_add(struct dtss_sched *s, struct task *t, struct key *k)
{
	DTSS_ASSERT(t->key == NULL && k->staged);
	DTSS_ASSERT(k->id == t->ready.id);
	t->key = k;
	k->task = t;
	map_insert(&s->staged, k->hash, k);
}

void staged_key_drop(struct dtss_sched *s, struct task *t)
{
	if (!t || !t->key)
		return;
	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(t->key->staged && t->key->task == t);
	map_remove(&s->staged, t->key->hash, t->key);
	key_free(s, t->key);
	t->key = NULL;
	t->flags |= LOADED_MORE; /* If the task needs its key after all, leading builds it. */
}

void staged_key_join(struct task *t)
{
	DTSS_ASSERT(t->key == NULL || t->key->task == t);
	DTSS_ASSERT(t->key == NULL || !dtss_task_state_terminal(t->state));
	if (t->key && task_kin(t)->links.key_hash)
		t->key->spec_hash = task_kin(t)->links.key_hash;
}

static int staged_key_duplicate(const void *item, const void *other)
{
	const struct key *a = item, *b = other;

	if (a == b || a->queue != b->queue || strcmp(a->text, b->text) != 0)
		return 0;
	return a->is_unique == b->is_unique && (!a->is_unique || a->spec_hash == b->spec_hash);
}

/* Slots are visited in order and no key is read, so both tables are walked almost sequentially. */
int staged_keys_merge(struct dtss_sched *s)
{
	struct map *big = s->staged.count > s->keys.count ? &s->staged : &s->keys;
	struct map *small = big == &s->keys ? &s->staged : &s->keys;
	const struct map_slot *slot;
	size_t i;

	DTSS_ASSERT(s->epoch == 0);
	for (i = 0; i < s->staged.cap; i++) {
		slot = &s->staged.slots[i];
		if (slot->item && (map_find(&s->staged, slot->hash, staged_key_duplicate, slot->item) ||
				   map_find(&s->keys, slot->hash, staged_key_duplicate, slot->item)))
			return DTSS_E_CORRUPT; /* two tasks with one key */
	}
	if (map_reserve(big, &s->mem, small->count) != 0)
		return DTSS_E_NOMEM;
	for (i = 0; i < small->cap; i++)
		if (small->slots[i].item)
			map_insert(big, small->slots[i].hash, small->slots[i].item);
	map_fini(small, &s->mem);
	s->keys = *big;
	map_init(&s->staged);
	DTSS_ASSERT(s->keys.count >= s->key_count);
	return 0;
}
