/* SPDX-License-Identifier: MIT */
#include "core/persist/snapshot.h"
#include "core/dispatch/pause.h"
#include "core/flow/flow.h"

/*
 * What programs on top of the engine must know after a restart, and in the same breath as what the engine did: the engine
 * keeps it under a name, and does not look inside.
 */
static int value_equal(const void *item, const void *name)
{
	return strcmp(((const struct value *)item)->name, name) == 0;
}

struct value *value_find(const struct dtss_sched *s, const char *name)
{
	return map_find(&s->values, hash_bytes(s->key0, s->key1, name, strlen(name)), value_equal, name);
}

struct value *value_new(struct dtss_sched *s, const char *name)
{
	size_t len = strlen(name);
	struct value *v;

	DTSS_ASSERT(len > 0 && len <= DTSS_VALUE_NAME_LEN_MAX);
	if (map_reserve(&s->values, &s->mem, 1) != 0)
		return NULL;
	v = sched_alloc(s, sizeof *v + len + 1);
	if (!v)
		return NULL;
	memset(v, 0, sizeof *v);
	v->hash = hash_bytes(s->key0, s->key1, name, len);
	v->name_len = (uint32_t)len;
	memcpy(v->name, name, len + 1);
	DTSS_ASSERT(v->name[len] == 0);
	return v;
}

void value_free(struct dtss_sched *s, struct value *v)
{
	sched_free(s, v->data, v->cap);
	sched_free(s, v, sizeof *v + v->name_len + 1);
}

/* Room for so many bytes; what is there stays. */
int value_room(struct dtss_sched *s, struct value *v, size_t len)
{
	DTSS_ASSERT((v->data == NULL) == (v->cap == 0));
	DTSS_ASSERT(v->len <= v->cap);
	return sched_grow(s, (void **)&v->data, &v->cap, len ? len : 1, 1);
}

static int value_is_claim(const char *name)
{
	return strncmp(name, RECORD_VALUE_CLAIM, sizeof RECORD_VALUE_CLAIM - 1) == 0;
}

int value_is_archive(const char *name)
{
	return strncmp(name, RECORD_VALUE_ARCHIVE, sizeof RECORD_VALUE_ARCHIVE - 1) == 0;
}

void value_link(struct dtss_sched *s, struct value *v)
{
	DTSS_ASSERT((s->value_first == NULL) == (s->value_last == NULL));
	v->next = NULL;
	v->prev = s->value_last;
	*(v->prev ? &v->prev->next : &s->value_first) = v;
	s->value_last = v;
	map_insert(&s->values, v->hash, v);
	s->claims += (size_t)value_is_claim(v->name);
	if (cascade_is_value_name(v->name))
		cascade_link(s, v);
	DTSS_ASSERT(s->values.count > 0);
}

void value_unlink(struct dtss_sched *s, struct value *v)
{
	DTSS_ASSERT(s->values.count > 0);
	*(v->prev ? &v->prev->next : &s->value_first) = v->next;
	*(v->next ? &v->next->prev : &s->value_last) = v->prev;
	map_remove(&s->values, v->hash, v);
	s->claims -= (size_t)value_is_claim(v->name);
	if (cascade_is_value_name(v->name))
		cascade_unlink(s, v);
	DTSS_ASSERT((s->value_first == NULL) == (s->values.count == 0));
}

void values_drop(struct dtss_sched *s)
{
	DTSS_ASSERT((s->value_first == NULL) == (s->values.count == 0));
	while (s->value_first) {
		struct value *v = s->value_first;

		s->value_first = v->next;
		value_free(s, v);
	}
	mail_parts_free(s);
	DTSS_ASSERT(s->value_first == NULL);
}

/* ---- the verb ---- */

static int put_check(struct dtss_sched *s, const char *name, size_t len)
{
	if (!name || !name[0])
		return sched_problem(s, DTSS_E_INVALID, "name", "1 to 400 bytes", 0);
	if (strlen(name) > DTSS_VALUE_NAME_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "name", "1 to 400 bytes", 0);
	if (mail_is_value_name(name))
		return sched_problem(s, DTSS_E_INVALID, "name", "a name that is not reserved for mailboxes", 0);
	if (cascade_is_value_name(name))
		return sched_problem(s, DTSS_E_INVALID, "name", "a name that is not reserved for cancellations", 0);
	if (len > DTSS_VALUE_BYTES_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "data", "at most 1048576 bytes", 0);
	return 0;
}

static int put_reserve(struct dtss_sched *s, size_t len)
{
	struct open_batch *o = &s->open;

	DTSS_ASSERT(o->value_count <= o->value_cap);
	if (batch_reserve(s, 1, VALUE_BYTES + len) != 0)
		return DTSS_E_NOMEM;
	return sched_grow(s, (void **)&o->values, &o->value_cap, o->value_count + 1, sizeof *o->values);
}

/* now is NULL for a change without an event. */
static void put_event(struct dtss_sched *s, const struct dtss_time *now, struct value *v)
{
	struct dtss_event e = { 0 };

	DTSS_ASSERT(s->epoch > 0);
	batch_mark_value(s, v);
	e.type = DTSS_EVENT_VALUE;
	e.to = !v->gone;
	if (now)
		batch_event(s, *now, &e);
	DTSS_ASSERT(v->dirty);
}

static int put_remove(struct dtss_sched *s, const struct dtss_time *now, struct value *v)
{
	if (!v)
		return DTSS_E_NOT_FOUND;
	if (v->group && (v->group->live || v->group->refs || v->group->ending))
		return sched_problem(s, DTSS_E_STATE, "group", "a group that is not in use", 0);
	if (put_reserve(s, 0) != 0)
		return DTSS_E_NOMEM;
	DTSS_ASSERT(!v->gone);
	if (v->group)
		group_free(s, v->group);
	s->due_at_once |= strcmp(v->name, PAUSE_VALUE) == 0;
	value_unlink(s, v);
	v->gone = 1;
	put_event(s, now, v);
	DTSS_ASSERT(v->dirty);
	return 0;
}

/* Fills a value that has room. A cascade may change its stage, so it is linked anew. */
static void value_fill(struct dtss_sched *s, struct value *v, int is_new, const void *data, size_t len)
{
	const int moves = !is_new && cascade_is_value_name(v->name);

	if (moves)
		value_unlink(s, v);
	memcpy(v->data, data, len);
	v->len = len;
	if (is_new || moves)
		value_link(s, v);
}

int value_write(struct dtss_sched *s, const struct dtss_time *now, const char *name, const void *data, size_t len)
{
	struct value *v = value_find(s, name), *made = NULL;

	if (!data && !value_is_archive(name))
		return put_remove(s, now, v);
	if (!v)
		v = made = value_new(s, name);
	if (!v || value_room(s, v, len) != 0 || put_reserve(s, len) != 0) {
		if (made)
			value_free(s, made);
		return DTSS_E_NOMEM;
	}
	value_fill(s, v, made != NULL, data ? data : "", len);
	/* An archive value stays in the table until its batch is closed, so that it is written once. */
	v->gone = !data;
	put_event(s, now, v);
	return 0;
}

static int put_exceeds_limit(const struct dtss_sched *s, const char *name)
{
	const size_t counted = s->values.count - s->limits.buckets - s->claims - s->mail.count - s->cascades.count;

	return counted >= DTSS_VALUES_MAX && !value_is_claim(name) && !value_is_archive(name) && !value_find(s, name);
}

static int put_value(struct dtss_sched *s, const struct dtss_time *now, const char *name, const void *data, size_t len)
{
	int error;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	len = data ? len : 0;
	error = put_check(s, name, len);
	if (error)
		return error;
	if (data && now && strncmp(name, GROUP_KIND, GROUP_KIND_LEN) == 0)
		return group_put(s, *now, name + GROUP_KIND_LEN, data, len);
	if (data && now && strncmp(name, PENDING_KIND, sizeof PENDING_KIND - 1) == 0)
		return pending_put(s, *now, name, data, len);
	if (data && now && put_exceeds_limit(s, name))
		return sched_problem(s, DTSS_E_FULL, "name", "at most 1000000 values", 0);
	return value_write(s, now, name, data, len);
}

int value_put(struct dtss_sched *s, struct dtss_time now, const char *name, const void *data, size_t len)
{
	return put_value(s, &now, name, data, len);
}

int value_attach(struct dtss_sched *s, const char *name, const void *data, size_t len)
{
	return put_value(s, NULL, name, data, len);
}

/* Room once asked for stays, and what a submit takes of it was asked for here too. */
int value_prepare(struct dtss_sched *s, const char *name, size_t len, size_t spec_len)
{
	struct value *v = value_find(s, name);
	struct open_batch *o = &s->open;

	DTSS_ASSERT(len <= DTSS_VALUE_BYTES_MAX);
	if (!v || value_room(s, v, len) != 0 ||
	    batch_reserve(s, 3, 2 * BATCH_BYTES + spec_len + RECORD_SMALL_MAX + 3 * VALUE_BYTES + len) != 0)
		return DTSS_E_NOMEM;
	/* and what is made for the task: its group, in the place of another */
	return sched_grow(s, (void **)&o->values, &o->value_cap, o->value_count + group_room(s) + 3, sizeof *o->values);
}

int value_prepare_many(struct dtss_sched *s, const char *name, size_t len, size_t count, size_t spec_bytes)
{
	DTSS_ASSERT(count > 0);
	DTSS_ASSERT(count <= DTSS_SUBMIT_MANY_MAX);
	if (batch_reserve(s, 2 * count + 4, spec_bytes + (2 * count + 4) * BATCH_BYTES + len) != 0)
		return DTSS_E_NOMEM;
	return value_prepare(s, name, len, 0);
}

/* ---- queries ---- */

size_t value_claims(const struct dtss_sched *s)
{
	return s->claims;
}

int value_get(const struct dtss_sched *s, const char *name, const void **ret_data, size_t *ret_len)
{
	const struct value *v = value_find(s, name);

	if (!v)
		return DTSS_E_NOT_FOUND;
	*ret_data = v->data;
	*ret_len = v->len;
	return 0;
}

int value_after(const struct dtss_sched *s, const char *after, const char **ret_name, const void **ret_data,
		size_t *ret_len)
{
	const struct value *v = after ? value_find(s, after) : NULL;

	if (after && !v)
		return DTSS_E_NOT_FOUND;
	v = after ? v->next : values_after_mail(s);
	if (!v)
		return DTSS_E_NOT_FOUND;
	*ret_name = v->name;
	*ret_data = v->data;
	*ret_len = v->len;
	return 0;
}

/* ---- from records ---- */

void value_drop(struct dtss_sched *s, const char *name)
{
	struct value *v = value_find(s, name);

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(!v || !v->dirty);
	if (!v)
		return;
	value_unlink(s, v);
	value_free(s, v);
}

int value_load(struct dtss_sched *s, const struct dtss_value_record *r)
{
	struct value *v = value_find(s, r->name), *made = v ? NULL : value_new(s, r->name);

	DTSS_ASSERT(s->epoch == 0);
	DTSS_ASSERT(r->len <= DTSS_VALUE_BYTES_MAX);
	v = v ? v : made;
	if (!v || value_room(s, v, r->len) != 0) {
		if (made)
			value_free(s, made);
		return DTSS_E_NOMEM;
	}
	value_fill(s, v, made != NULL, r->data, r->len);
	return 0;
}
