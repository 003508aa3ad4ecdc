/* SPDX-License-Identifier: MIT */
#include "codec/record.h"
#include "codec/wire.h"
#include "core/driver.h"
#include "core/engine.h"
#include "core/task/unique.h"

/*
 * The caller's own ids: unique for a queue and an owner, and remembered for key_ttl after the task has finished, so that a
 * repeated submit finds it. Those of finished tasks stand in a list, oldest first.
 *
 * The key of a task with DTSS_SPEC_UNIQUE ends with that task. It matches only unique tasks of the same name, so several keys
 * in the table can have the same text.
 */
#define KEY_ROW_BYTES 72
#define KEY_ROW_INLINE_MAX 950
#define KEY_PAGE_BYTES 4096

struct key_name {
	const char *queue;
	const char *text;
	int is_unique;
	uint64_t name_hash;
	const struct key *except; /* key_same_unique() skips this one. */
};

static int key_same_text(const void *item, const void *name)
{
	const struct key *k = item;
	const struct key_name *n = name;

	return strcmp(k->text, n->text) == 0 && strcmp(k->queue->name->text, n->queue) == 0;
}

static int key_equal(const void *item, const void *name)
{
	const struct key *k = item;
	const struct key_name *n = name;

	return k->is_unique == n->is_unique && (!k->is_unique || k->spec_hash == n->name_hash) && key_same_text(k, n);
}

uint64_t key_name_hash(const struct dtss_task_spec *spec)
{
	return spec->name ? hash_bytes(0, 0, spec->name, strlen(spec->name)) : hash_bytes(0, 0, "", 0);
}

static uint64_t key_hash(const struct dtss_sched *s, const char *queue, const char *text)
{
	return hash_bytes(s->key0, hash_bytes(s->key0, s->key1, queue, strlen(queue)), text, strlen(text));
}

struct key *key_find(const struct dtss_sched *s, const char *queue, const char *text)
{
	struct key_name name = { queue, text, 0, 0, NULL };

	return map_find(&s->keys, key_hash(s, queue, text), key_equal, &name);
}

struct key *key_find_unique(const struct dtss_sched *s, const struct key *like, const char *text)
{
	struct key_name name = { like->queue->name->text, text, 1, like->spec_hash, NULL };

	return map_find(&s->keys, key_hash(s, name.queue, text), key_equal, &name);
}

struct key *key_new(struct dtss_sched *s, struct queue *q, const char *text)
{
	size_t len = strlen(text);
	struct key *k;

	DTSS_ASSERT(q->name != NULL && len <= UINT16_MAX);
	DTSS_ASSERT(s->keys.count <= s->keys.cap);
	if (map_reserve(&s->keys, &s->mem, 1) != 0)
		return NULL;
	k = sched_alloc(s, sizeof *k + len + 1);
	if (!k)
		return NULL;
	memset(k, 0, sizeof *k);
	k->hash = key_hash(s, q->name->text, text);
	k->queue = q;
	q->refs++;
	k->len = (uint16_t)len;
	memcpy(k->text, text, len + 1);
	DTSS_ASSERT(k->text[k->len] == 0 && k->task == NULL);
	return k;
}

/* An owner's keys are kept as OWNER US KEY. No owner contains a control character, so two owners never share a text. */
static const char *key_text(const struct dtss_task_spec *spec, char text[RECORD_OWNED_KEY_LEN_MAX + 1])
{
	size_t owner_len = spec->owner ? strlen(spec->owner) : 0;

	DTSS_ASSERT(spec->key != NULL);
	if (owner_len == 0)
		return spec->key;
	DTSS_ASSERT(owner_len + 1 + strlen(spec->key) <= RECORD_OWNED_KEY_LEN_MAX);
	memcpy(text, spec->owner, owner_len);
	text[owner_len] = '\x1f';
	memcpy(text + owner_len + 1, spec->key, strlen(spec->key) + 1);
	return text;
}

static struct key *key_search(const struct dtss_sched *s, const struct dtss_task_spec *spec,
			      int (*equal)(const void *item, const void *name))
{
	if (!spec->key)
		return NULL;
	char text[RECORD_OWNED_KEY_LEN_MAX + 1];
	struct key_name name = { spec->queue ? spec->queue : "default", NULL, 0, 0, NULL };

	name.text = key_text(spec, text);
	name.is_unique = (spec->flags & DTSS_SPEC_UNIQUE) != 0;
	name.name_hash = name.is_unique ? key_name_hash(spec) : 0;
	return map_find(&s->keys, key_hash(s, name.queue, name.text), equal, &name);
}

struct key *key_of(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	return key_search(s, spec, key_equal);
}

static int key_same_unique(const void *item, const void *name)
{
	return ((const struct key *)item)->is_unique && item != ((const struct key_name *)name)->except &&
	       key_same_text(item, name);
}

struct key *key_any_unique(const struct dtss_sched *s, const struct dtss_task_spec *spec, const struct key *except)
{
	char text[RECORD_OWNED_KEY_LEN_MAX + 1];
	const struct key_name name = { .queue = spec->queue ? spec->queue : "default",
				       .text = key_text(spec, text),
				       .except = except };

	return map_find(&s->keys, key_hash(s, name.queue, name.text), key_same_unique, &name);
}

/* A task that has bypassed a stranded one may outlast it, and other cells must still find the key here. */
int key_is_used(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	char key[DTSS_NAME_LEN_MAX + 1];
	struct dtss_task_spec probe = *spec;
	int is_used = key_search(s, spec, key_same_text) != NULL;

	for (int i = 0; spec->key && !is_used && i < UNIQUE_SUFFIXES_MAX; i++) {
		const size_t len = strlen(probe.key);

		if (len + UNIQUE_SUFFIX_LEN > DTSS_NAME_LEN_MAX)
			break;
		probe.key = memmove(key, probe.key, len);
		memcpy(key + len, UNIQUE_SUFFIX, sizeof UNIQUE_SUFFIX);
		is_used = key_search(s, &probe, key_same_unique) != NULL;
	}
	return is_used;
}

uint64_t key_outcome(const struct dtss_sched *s, const struct dtss_task_spec *spec, uint32_t *ret_state)
{
	const size_t owner_len = spec->owner ? strlen(spec->owner) + 1 : 0;
	const struct key *k = spec->key && owner_len + strlen(spec->key) <= RECORD_OWNED_KEY_LEN_MAX ? key_of(s, spec) :
												       NULL;

	*ret_state = k ? k->outcome : DTSS_TASK_NEW;
	return k && !k->task ? k->id : 0;
}

void key_set_outcome(struct dtss_sched *s, const struct dtss_task_spec *spec, uint32_t state)
{
	key_of(s, spec)->outcome = (uint8_t)state;
}

struct key *key_new_of(struct dtss_sched *s, struct queue *q, const struct dtss_task_spec *spec)
{
	char text[RECORD_OWNED_KEY_LEN_MAX + 1];
	struct key *k = key_new(s, q, key_text(spec, text));

	if (k && spec->flags & DTSS_SPEC_UNIQUE) {
		k->is_unique = 1;
		k->spec_hash = key_name_hash(spec);
	}
	return k;
}

void key_free(struct dtss_sched *s, struct key *k)
{
	queue_put(s, k->queue);
	sched_free(s, k, sizeof *k + k->len + 1);
}

/* SQLite holds the name twice, leaves about a third of each page empty, and gives a long row a page of its own. */
size_t key_row_bytes(size_t name_len, size_t more)
{
	size_t row = KEY_ROW_BYTES + 2 * name_len + more;

	return row + row / 2 + (row > KEY_ROW_INLINE_MAX ? KEY_PAGE_BYTES : 0);
}

static size_t key_bytes(const struct key *k)
{
	return key_row_bytes(strlen(k->queue->name->text) + k->len, 0);
}

void key_append(struct dtss_sched *s, struct key *k)
{
	DTSS_ASSERT((s->key_head == NULL) == (s->key_tail == NULL));
	DTSS_ASSERT((s->key_head == NULL) == (s->key_count == 0));
	k->next = NULL;
	k->prev = s->key_tail;
	if (s->key_tail)
		s->key_tail->next = k;
	else
		s->key_head = k;
	s->key_tail = k;
	s->key_count++;
	s->key_bytes += key_bytes(k);
	DTSS_ASSERT(k->prev == NULL || k->prev->next == k);
}

/* The oldest leaves when its time is over, or at once when there are too many. */
void key_arm(struct dtss_sched *s)
{
	uint64_t due = DTSS_NEVER;

	if (s->key_head)
		due = s->key_count > s->cfg.keys_max ? 0 : s->key_head->expires_ns;
	wheel_set(&s->wheel, &s->key_timer, due);
}

void key_finish(struct dtss_sched *s, struct dtss_time now, struct key *k)
{
	DTSS_ASSERT(k->task->key == k);
	DTSS_ASSERT(k->task);
	k->outcome = k->task->state;
	k->task->key = NULL; /* either may leave first */
	k->task = NULL;
	if (k->is_unique) { /* It has never had a record. */
		DTSS_ASSERT(!k->dirty);
		map_remove(&s->keys, k->hash, k);
		key_free(s, k);
		return;
	}
	k->finished_ns = now.wall_ns;
	k->expires_ns = now.mono_ns + s->cfg.key_ttl_ms * NS_PER_MS;
	key_append(s, k);
	batch_mark_key(s, k);
	if (s->key_head == k || s->key_count > s->cfg.keys_max)
		key_arm(s);
}

static void key_unlist(struct dtss_sched *s, struct key *k)
{
	DTSS_ASSERT(s->key_count > 0 && k->task == NULL);
	DTSS_ASSERT((k->prev == NULL) == (s->key_head == k) && (k->next == NULL) == (s->key_tail == k));
	if (k->prev)
		k->prev->next = k->next;
	else
		s->key_head = k->next;
	if (k->next)
		k->next->prev = k->prev;
	else
		s->key_tail = k->prev;
	s->key_count--;
	s->key_bytes -= key_bytes(k);
}

void key_drop(struct dtss_sched *s, struct key *k)
{
	key_unlist(s, k);
	map_remove(&s->keys, k->hash, k);
}

/* The record of the finished one goes: that of a task which lives has none. */
void key_move(struct dtss_sched *s, struct key *k, struct task *t)
{
	DTSS_ASSERT(k->queue == t->queue && t->key == NULL);
	DTSS_ASSERT(t->kin != NULL && t->ready.id > k->id);
	key_unlist(s, k);
	k->task = t;
	k->id = t->ready.id;
	t->key = k;
	t->kin->links.key_hash = k->spec_hash;
	batch_mark_key(s, k);
	key_arm(s);
}

/*
 * Safe to delete: the key's task has finished, and the key is the oldest one. Its time has passed on the monotonic clock, or
 * keys_max or the store's size limit is exceeded.
 */
void key_forget(struct dtss_sched *s, struct dtss_time now, struct key *k)
{
	struct dtss_event e = { 0 };

	DTSS_ASSERT(k == s->key_head);
	DTSS_ASSERT(k->task == NULL && !k->gone);
	key_drop(s, k);
	k->gone = 1;
	e.type = DTSS_EVENT_KEY;
	e.task = k->id;
	batch_mark_key(s, k);
	batch_event(s, now, &e);
	key_arm(s);
}

uint64_t key_stored_bytes(const struct dtss_sched *s)
{
	return s->key_bytes + s->once_bytes;
}

int key_forget_oldest(struct dtss_sched *s, struct dtss_time now)
{
	DTSS_ASSERT(s->epoch > 0);
	if (!s->key_head && !s->once_first)
		return DTSS_E_NOT_FOUND;
	if (!s->key_head || (s->once_first && s->once_first->expires_ns < s->key_head->expires_ns))
		return once_forget_oldest(s, now);
	if (batch_reserve(s, 1, BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	key_forget(s, now, s->key_head);
	return 0;
}

/* However it is written, a task is the same: its body counts. Of the first format all bytes, as in its stores' keys. */
uint64_t key_spec_hash(const void *spec, size_t len)
{
	size_t from = ((const uint8_t *)spec)[4] == WIRE_FORMAT_FIRST ? 0 : WIRE_HEADER;

	return hash_bytes(0x64747373u, 0x73706563u, (const uint8_t *)spec + from, len - from);
}
