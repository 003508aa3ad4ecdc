/* SPDX-License-Identifier: MIT */
#include "dtssd/files/repository.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECENT_S 5

/* ---- names ---- */

static void *set_key(const char *name)
{
	return (void *)(uintptr_t)text_hash(TEXT_HASH, name,
					    strcspn(name, ".")); /* NOLINT: it is never dereferenced. */
}

static int set_compare(const void *a, const void *b)
{
	return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

void name_set_add(struct name_set *set, const char *name)
{
	set->is_incomplete |= !tsearch(set_key(name), &set->root, set_compare);
}

int name_set_has(const struct name_set *set, const char *name)
{
	return set->is_incomplete || tfind(set_key(name), &set->root, set_compare);
}

void name_set_clear(struct name_set *set)
{
	while (set->root) /* A node begins with its key. */
		tdelete(*(void **)set->root, &set->root, set_compare);
	*set = (struct name_set){ 0 };
}

void ref_of_upload(char ret_ref[REF_CAP], const char *id)
{
	const char *sender = id[DIGEST_LEN] ? id + DIGEST_LEN + 1 : "";
	char hash[DIGEST_LEN + 1];

	snprintf(ret_ref, REF_CAP, "upload-%.64s-%.32s", id, digest_of(hash, sender, strlen(sender)));
}

void ref_of_attempt(char ret_ref[REF_CAP], const struct dtss_task_view *task, uint64_t fence)
{
	snprintf(ret_ref, REF_CAP, "task-%llu-%llu-%lld", (unsigned long long)task->id.v, (unsigned long long)fence,
		 (long long)task->created_ns);
}

uint64_t ref_fence(const char *ref)
{
	const char *dash = strncmp(ref, "task-", strlen("task-")) == 0 ? strchr(ref + strlen("task-"), '-') : NULL;

	return dash ? strtoull(dash + 1, NULL, 10) : 0;
}

char *repository_key(char ret_key[STORAGE_KEY_CAP], const char *store, const char *dir, const char *name)
{
	snprintf(ret_key, STORAGE_KEY_CAP, "%.64s/%.8s/%.160s", store, dir, name);
	return ret_key;
}

static char *receipt_key(char key[STORAGE_KEY_CAP], const struct file_session *s, const char *block, const char *sender)
{
	char hash[DIGEST_LEN + 1];

	snprintf(key, STORAGE_KEY_CAP, "%s/sent/%.64s.%.32s", s->store, block, digest_of(hash, sender, strlen(sender)));
	return key;
}

/* ---- reading ---- */

struct search {
	struct file_session *session;
	const char *dir, *name;
	struct text *found;
};

/* Returns 1 if the store has the object. */
static int search_store(void *ctx, const struct storage_object *store)
{
	const struct search *search = ctx;
	struct storage *storage = &search->session->storage;
	char key[STORAGE_KEY_CAP];
	const int rc =
		storage->ops->get(storage, repository_key(key, store->name, search->dir, search->name), search->found);

	if (rc == DTSS_E_NOT_FOUND)
		return 0;
	return rc == 0 ? 1 : rc;
}

static int find(struct file_session *s, const char *dir, const char *name, struct text *ret)
{
	struct search search = { s, dir, name, ret };
	int rc = search_store(&search, &(struct storage_object){ .name = s->store });

	if (rc == 0)
		rc = s->storage.ops->list(&s->storage, "stores/", search_store, &search);
	if (rc == 0) /* No store has it. */
		return DTSS_E_NOT_FOUND;
	return rc == 1 ? 0 : rc;
}

int repository_get_block(struct file_session *s, const char *hash, int verify, struct text *ret)
{
	const int rc = find(s, "blocks", hash, ret);

	if (rc == DTSS_E_NOT_FOUND || (rc == 0 && verify && !digest_matches(hash, ret->bytes, ret->len)))
		return problem_set(&s->storage.problem, DTSS_E_CORRUPT, "a block is %s in the file storage: %s",
				   rc ? "missing" : "damaged", hash);
	return rc;
}

static atomic_uint *version_of(const struct file_session *s, const char *ref)
{
	return &s->repository->versions[text_hash(TEXT_HASH, ref, strlen(ref)) % REF_BUCKETS];
}

int repository_is_open(const struct file_session *s, const char *ref)
{
	return strcmp(s->ref, ref) == 0 && s->version == *version_of(s, ref);
}

int repository_open(struct file_session *s, const char *ref)
{
	struct text t = { 0 };
	int rc;

	s->version = *version_of(s, ref);
	rc = find(s, "refs", ref, &t);
	s->ref[0] = '\0';
	manifest_fini(&s->manifest);
	snprintf(s->hash, sizeof s->hash, "%.64s", rc == 0 && t.len == DIGEST_LEN ? t.bytes : "");
	if (rc == 0 && !digest_is_valid(s->hash))
		rc = problem_set(&s->storage.problem, DTSS_E_CORRUPT, "%s is damaged in the file storage", ref);
	if (rc == 0)
		rc = repository_get_block(s, s->hash, 1, &t);
	if (rc != 0) {
		text_fini(&t);
		return rc;
	}
	rc = manifest_parse(&s->manifest, t.bytes, t.len, &s->storage.problem);
	snprintf(s->ref, sizeof s->ref, "%s", rc == 0 ? ref : "");
	return rc;
}

int repository_add_times(struct file_session *s, int with_modes, struct text *ret)
{
	const size_t times_len = strlen("t 0") + s->manifest.entry_count * TIME_LEN;
	const size_t modes_len = strlen("m 0 ") + s->manifest.entry_count * MODE_LEN;
	struct text t = { 0 };
	const int rc = find(s, "times", s->ref, &t);
	const int has_modes = t.len == DIGEST_LEN + times_len + modes_len;
	const int is_whole = has_modes || t.len == DIGEST_LEN + times_len;

	if (rc == 0 && is_whole && memcmp(t.bytes, s->hash, DIGEST_LEN) == 0) {
		text_add(ret, t.bytes + DIGEST_LEN, times_len);
		text_add(ret, "", 1);
		if (with_modes && has_modes) {
			text_add(ret, t.bytes + DIGEST_LEN + times_len, modes_len);
			text_add(ret, "", 1);
		}
	}
	text_fini(&t);
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

int repository_previous(struct file_session *s, const char *ref)
{
	struct text t = { 0 };
	int rc = find(s, "previous", ref, &t);

	if (rc == 0 && t.len == 1 && t.bytes[0] > '0')
		rc = t.bytes[0] - '0';
	text_fini(&t);
	return rc == DTSS_E_NOT_FOUND ? PREVIOUS_UNKNOWN : rc;
}

/* ---- writing ---- */

int repository_is_crowded(const struct repository *r, uint64_t more_bytes)
{
	return (uint64_t)r->bytes + more_bytes > r->bytes_max / 100 * CROWDED_PERCENT;
}

void repository_protect(struct repository *r, const char *name)
{
	pthread_mutex_lock(&r->lock);
	if (r->is_collecting)
		name_set_add(&r->in_use, name);
	while (r->removing && set_key(r->removing) == set_key(name))
		pthread_cond_wait(&r->has_removed, &r->lock);
	pthread_mutex_unlock(&r->lock);
}

/* The caller decrements the counter when it has finished. */
static atomic_int *begin_writing(struct repository *r)
{
	atomic_int *writers;

	pthread_mutex_lock(&r->lock);
	writers = &r->writers[r->generation];
	++*writers;
	pthread_mutex_unlock(&r->lock);
	return writers;
}

/* Returns 1 if the object has this content, 0 if it has another, or an error. */
static int has_content(struct file_session *s, const char *key, const void *data, size_t len)
{
	struct text stored = { 0 };
	int rc = s->storage.ops->get(&s->storage, key, &stored);

	if (rc == 0)
		rc = stored.len == len && (len == 0 || memcmp(stored.bytes, data, len) == 0);
	text_fini(&stored);
	return rc;
}

/* Writes an object whose age counts. R2 allows one write per key and second, so one that has just been written is left alone. */
static int renew(struct file_session *s, const char *key, const char *text, int may_exist)
{
	if (may_exist && has_content(s, key, text, strlen(text)) == 1 && s->storage.modified > time(NULL) - RECENT_S)
		return 0;
	return s->storage.ops->put(&s->storage, key, text, strlen(text));
}

struct block {
	struct file_session *session;
	const char *hash;
	const void *data;
	size_t len;
};

/* Returns 1 if the other store has the block intact, and this store now shares it. */
static int link_from_store(void *ctx, const struct storage_object *store)
{
	const struct block *block = ctx;
	struct file_session *s = block->session;
	char key[STORAGE_KEY_CAP], own_key[STORAGE_KEY_CAP];

	repository_key(key, store->name, "blocks", block->hash);
	repository_key(own_key, s->store, "blocks", block->hash);
	return has_content(s, key, block->data, block->len) == 1 &&
	       s->storage.ops->link(&s->storage, key, own_key) == 0;
}

enum block_origin { BLOCK_SENT, BLOCK_ADOPTED };

/* A block that cannot be linked, as on a file system without hard links, is written. */
static int write_block(struct block *block, enum block_origin origin, const char *key)
{
	struct storage *storage = &block->session->storage;
	const int may_link = origin == BLOCK_ADOPTED && storage->ops->link;

	if (may_link && storage->ops->list(storage, "stores/", link_from_store, block) == 1)
		return 0;
	/* Safe to overwrite: the key is the hash of this data, so any other content is damage. */
	return storage->ops->put(storage, key, block->data, block->len);
}

/* Returns 1 if the block was already stored, 0 if it is now, or an error. */
static int store_block(struct file_session *s, const char *hash, const void *data, size_t len, enum block_origin origin)
{
	struct repository *r = s->repository;
	char key[STORAGE_KEY_CAP];
	int64_t added;
	int rc = 0;

	snprintf(key, sizeof key, "stores/%s", s->store);
	if (strcmp(s->registered, s->store) != 0)
		rc = renew(s, key, MANIFEST_HEADER, 1);
	if (rc != 0)
		return rc;
	memcpy(s->registered, s->store, sizeof s->store);
	repository_protect(r, hash);
	rc = has_content(s, repository_key(key, s->store, "blocks", hash), data, len);
	if (rc != 0 && rc != DTSS_E_NOT_FOUND)
		return rc;
	added = rc == 0 ? 0 : (int64_t)len;
	if (atomic_fetch_add(&r->bytes, added) + added > (int64_t)r->bytes_max && added > 0)
		rc = problem_set(
			&s->storage.problem, DTSS_E_NOSPC,
			"the file storage is full; remove tasks and run dtss store gc, or raise files_bytes_max (%llu)",
			(unsigned long long)r->bytes_max);
	else
		rc = write_block(&(struct block){ s, hash, data, len }, origin, key);
	r->bytes -= rc != 0 ? added : 0;
	return rc;
}

/*
 * Safe to overwrite: the name of an upload fixes its content. The name of an attempt's ref has the fencing token, which only
 * this store grants in this subdirectory (see ownership.h), and only the worker that holds the token may write it.
 */
static int store_bundle(struct file_session *s, const char *ref, const struct manifest *m)
{
	char key[STORAGE_KEY_CAP], hash[DIGEST_LEN + 1];
	int rc = store_block(s, digest_of(hash, m->text, m->len), m->text, m->len, BLOCK_SENT);

	repository_protect(s->repository, ref);
	if (rc >= 0)
		rc = renew(s, repository_key(key, s->store, "refs", ref), hash, rc);
	++*version_of(s, ref);
	return rc;
}

/*
 * The times and the modes are apart from the manifest, so that the ID of an upload does not depend on them.
 * Safe to overwrite: only the same sender can replace them, and only for the same files.
 */
static int store_times(struct file_session *s, const char *ref, const struct manifest *m)
{
	char key[STORAGE_KEY_CAP], hash[DIGEST_LEN + 1], *text;
	int rc;

	if (!m->times)
		return 0;
	if (asprintf(&text, "%s%s%s", digest_of(hash, m->text, m->len), m->times, m->modes ? m->modes : "") < 0)
		return problem_set(&s->storage.problem, DTSS_E_AGAIN, "out of memory");
	repository_protect(s->repository, ref);
	rc = renew(s, repository_key(key, s->store, "times", ref), text, 1);
	free(text);
	return rc;
}

int repository_set_previous(struct file_session *s, const char *ref, int previous)
{
	const char text[] = { (char)('0' + previous), '\0' };
	char key[STORAGE_KEY_CAP];

	return previous > 0 ? renew(s, repository_key(key, s->store, "previous", ref), text, 1) : previous;
}

int repository_has_block(struct file_session *s, const char *hash, const char *sender)
{
	char key[STORAGE_KEY_CAP];
	struct text t = { 0 };
	int rc = s->storage.ops->get(&s->storage, receipt_key(key, s, hash, sender), NULL);

	if (rc == 0) /* Otherwise sending the files again could not replace a damaged block. */
		rc = repository_get_block(s, hash, 1, &t);
	text_fini(&t);
	if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT)
		return problem_set(&s->storage.problem, DTSS_E_NOT_FOUND, "you have not sent this block");
	return rc;
}

int repository_put_block(struct file_session *s, const char *hash, const char *sender, const void *data, size_t len)
{
	char key[STORAGE_KEY_CAP];
	atomic_int *writers;
	int rc;

	if (len == 0 || len > BLOCK_BYTES_MAX || !digest_matches(hash, data, len))
		return problem_set(&s->storage.problem, DTSS_E_INVALID,
				   "expected a body of 1 byte to 2 MiB with the SHA-256 %s", hash);
	writers = begin_writing(s->repository);
	rc = store_block(s, hash, data, len, BLOCK_SENT);
	if (rc >= 0)
		rc = renew(s, receipt_key(key, s, hash, sender), "", rc);
	--*writers;
	return rc;
}

int repository_commit(struct file_session *s, const char *ref, const char *sender, const struct manifest *m)
{
	atomic_int *writers = begin_writing(s->repository);
	char key[STORAGE_KEY_CAP];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < m->block_count; i++) {
		repository_protect(s->repository, m->blocks[i].name);
		rc = s->storage.ops->get(&s->storage, receipt_key(key, s, m->blocks[i].name, sender), NULL);
		if (rc == DTSS_E_NOT_FOUND)
			rc = problem_set(&s->storage.problem, DTSS_E_COMPACTED,
					 "you have not sent block %s, or it has expired", m->blocks[i].name);
	}
	if (rc == 0)
		rc = store_times(s, ref, m);
	if (rc == 0)
		rc = store_bundle(s, ref, m);
	--*writers;
	return rc;
}

static int adopt_times(struct file_session *s, const char *ref)
{
	char key[STORAGE_KEY_CAP];
	struct text t = { 0 };
	int rc = find(s, "times", ref, &t);

	text_add(&t, "", 1);
	repository_protect(s->repository, ref);
	if (rc == 0 && t.failed)
		rc = problem_set(&s->storage.problem, DTSS_E_AGAIN, "out of memory");
	else if (rc == 0)
		rc = renew(s, repository_key(key, s->store, "times", ref), t.bytes, 1);
	text_fini(&t);
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

int repository_adopt(struct file_session *s, const char *ref)
{
	char key[STORAGE_KEY_CAP];
	struct text t = { 0 };
	int rc = repository_open(s, ref);

	for (size_t i = 0; rc == 0 && i < s->manifest.block_count && !*s->storage.is_stopping; i++) {
		const char *hash = s->manifest.blocks[i].name;

		repository_protect(s->repository, hash);
		rc = s->storage.ops->get(&s->storage, repository_key(key, s->store, "blocks", hash), NULL);
		if (rc != DTSS_E_NOT_FOUND)
			continue;
		rc = repository_get_block(s, hash, 1, &t);
		if (rc == 0)
			rc = store_block(s, hash, t.bytes, t.len, BLOCK_ADOPTED);
		rc = rc < 0 ? rc : 0;
	}
	if (rc == 0)
		rc = repository_set_previous(s, ref, repository_previous(s, ref));
	if (rc == 0)
		rc = adopt_times(s, ref);
	text_fini(&t);
	return rc != 0 || *s->storage.is_stopping ? rc : store_bundle(s, ref, &s->manifest);
}
