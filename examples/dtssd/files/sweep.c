/* SPDX-License-Identifier: MIT */
#include "dtssd/files/sweep.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
#include "dtssd/files/undeclared.h"

#define PAUSE_MS 10

static int list(struct sweep *w, const char *store, const char *dir, storage_visit_fn *visit)
{
	char key[STORAGE_KEY_CAP];

	return w->session->storage.ops->list(&w->session->storage, store ? repository_key(key, store, dir, "") : dir,
					     visit, w);
}

static int check_leading(struct sweep *w)
{
	while (w->valid_ms < clock_ms()) {
		if (w->valid_ms == 0)
			return problem_set(&w->session->storage.problem, DTSS_E_AGAIN,
					   "the cleanup was interrupted; try again");
		(void)poll(NULL, 0, PAUSE_MS);
	}
	return 0;
}

static int count_block(void *ctx, const struct storage_object *block)
{
	struct sweep *w = ctx;

	w->counted += (int64_t)block->size;
	return check_leading(w);
}

int sweep_begin(struct sweep *w, struct file_session *s)
{
	struct repository *r = s->repository;
	int64_t before;
	int rc;

	w->session = s;
	s->storage.valid_ms = &w->valid_ms;
	w->expired = time(NULL) - (time_t)(w->age_ms / 1000);
	w->removed = w->removed_bytes = 0;
	w->counted = 0;
	pthread_mutex_lock(&r->lock);
	r->is_collecting = 1;
	r->generation = !r->generation;
	pthread_mutex_unlock(&r->lock);
	while (r->writers[!r->generation] > 0)
		(void)poll(NULL, 0, PAUSE_MS);
	before = r->bytes;
	rc = list(w, s->store, "blocks", count_block);
	if (rc != 0)
		return rc;
	r->bytes += w->counted - before;
	rc = list(w, NULL, "stores/", count_block);
	return rc != 0 ? rc : w->counted == 0;
}

/*
 * Returns 1 if it has removed the object, and 0 if that is in use. Only the writers of this object wait meanwhile.
 *
 * Safe to delete: this store owns the subdirectory (ownership.h), and this scheduler still leads it. All schedules, all tasks
 * and all refs have been read to the end, none of those in use needs the object, and no transfer has used it since then.
 */
static int remove_unused(struct sweep *w, const char *dir, const char *name)
{
	struct file_session *s = w->session;
	struct repository *r = s->repository;
	char key[STORAGE_KEY_CAP];
	int rc = check_leading(w);

	pthread_mutex_lock(&r->lock);
	if (rc == 0 && !name_set_has(&r->in_use, name)) {
		r->removing = name;
		pthread_mutex_unlock(&r->lock);
		rc = s->storage.ops->remove(&s->storage, repository_key(key, s->store, dir, name));
		rc = rc == 0 ? 1 : rc;
		pthread_mutex_lock(&r->lock);
		r->removing = NULL;
		pthread_cond_broadcast(&r->has_removed);
	}
	pthread_mutex_unlock(&r->lock);
	return rc;
}

void sweep_require(struct sweep *w, const char *name)
{
	if (name_set_has(&w->required, name))
		return;
	w->missing++;
	if (!digest_is_valid(name))
		text_add(&w->required_refs, name, strlen(name) + 1);
	name_set_add(&w->required, name);
}

static int is_required(const struct sweep *w, const char *name)
{
	return !strchr(name, '.') && name_set_has(&w->required, name);
}

static char *lent_name(char ret[REF_CAP + 8], const char *ref, size_t cell)
{
	snprintf(ret, REF_CAP + 8, "%.140s-%u", ref, (unsigned)(uint8_t)cell);
	return ret;
}

void sweep_lend(struct sweep *w, const char *ref, size_t cell)
{
	char name[REF_CAP + 8];

	name_set_add(&w->lent, lent_name(name, ref, cell));
}

/* Any error counts as a cell without a copy. */
static int is_lent(struct sweep *w, const char *ref)
{
	struct storage *s = &w->session->storage;
	char name[REF_CAP + 8], key[STORAGE_KEY_CAP];

	for (size_t i = 0; i < w->cells.count; i++)
		if (name_set_has(&w->lent, lent_name(name, ref, i)) &&
		    s->ops->get(s, repository_key(key, w->cells.stores[i], "refs", ref), NULL) != 0)
			return 1;
	return 0;
}

static int note_upload(void *ctx, const struct storage_object *ref)
{
	if (ref->name[0] == 'u')
		text_add(ctx, ref->name, strlen(ref->name) + 1);
	return 0;
}

/*
 * The tasks of a removed cell cannot be listed, but it may come back. It can use only uploads that it knew before, so the first
 * cleanup after the removal writes down all uploads, each with a NUL, and every cleanup keeps those.
 */
static int keep_for_removed_cell(struct sweep *w, unsigned cell)
{
	struct storage *s = &w->session->storage;
	char key[STORAGE_KEY_CAP], refs[STORAGE_KEY_CAP];
	struct text names = { 0 };
	int rc;

	removed_cell_key(key, w->session->store, cell);
	/* Safe to overwrite: the operator has declared that no other store needs these files. */
	rc = w->takes_over ? s->ops->put(s, key, "", 1) : s->ops->get(s, key, &names);
	if (rc == DTSS_E_NOT_FOUND) {
		text_fini(&names);
		names = (struct text){ 0 };
		text_add(&names, "", 1); /* An empty object is not durable. */
		rc = s->ops->list(s, repository_key(refs, w->session->store, "refs", ""), note_upload, &names);
		if (rc == 0 && !names.failed &&
		    names.len <= MANIFEST_BYTES_MAX) /* Otherwise the next cleanup lists again. */
			(void)s->ops->put(s, key, names.bytes, names.len);
	}
	text_add(&names, "", 1);
	if (rc == 0 && names.failed)
		rc = problem_set(&s->problem, DTSS_E_AGAIN, "out of memory");
	for (size_t at = 0; rc == 0 && at < names.len; at += strlen(names.bytes + at) + 1)
		if (names.bytes[at])
			name_set_add(&w->live, names.bytes + at);
	text_fini(&names);
	return rc;
}

/*
 * Adds the refs of retried tasks to live, except for superseded checkpoints. Safe to delete: CHECKPOINTS_KEPT later attempts in
 * a row have each resumed, stored other contents than they received, and not failed by themselves. An attempt that fails or
 * changes nothing may have received a damaged checkpoint, so it proves nothing. Nor does a ref that cannot be read.
 */
static int keep_checkpoints(struct sweep *w)
{
	struct file_session *s = w->session;
	char successor[DIGEST_LEN + 1] = ""; /* the hash of the next newer checkpoint; "": it proves nothing */
	const int may_remove = w->evicted.root == NULL; /* Undeclared files go first, and may make enough room. */
	int advances = 0, rc = 0;

	w->live.is_incomplete |= w->retried.failed;
	for (size_t at = 0; rc == 0 && at < w->retried.len; at += strlen(w->retried.bytes + at) + 1) {
		const int has_failed = w->retried.bytes[at] == '!';
		const char *ref = w->retried.bytes + at + has_failed;
		const int is_checkpoint = ref[0] && repository_previous(s, ref) == PREVIOUS_RESTORED;

		if (!ref[0]) {
			advances = 0;
			successor[0] = '\0';
		} else if (is_checkpoint && advances < CHECKPOINTS_KEPT && repository_open(s, ref) == 0 &&
			   s->manifest.entry_count > 0) {
			advances = successor[0] ? advances + (strcmp(successor, s->hash) != 0) : 0;
			snprintf(successor, sizeof successor, "%s", has_failed ? "" : s->hash);
		}
		name_set_add(may_remove && is_checkpoint && advances >= CHECKPOINTS_KEPT ? &w->superseded : &w->live,
			     ref);
		rc = check_leading(w);
	}
	return rc;
}

/* If the manifest of a live ref cannot be read, its blocks are unknown, and the cleanup fails. */
static int visit_ref(void *ctx, const struct storage_object *ref)
{
	struct sweep *w = ctx;
	struct file_session *s = w->session;
	const int may_stay = !strchr(ref->name, '.') && !name_set_has(&w->evicted, ref->name);
	const int is_live = may_stay &&
			    (name_set_has(&w->live, ref->name) ||
			     (ref->name[0] == 'u' && (ref->modified > w->expired || is_lent(w, ref->name))));
	int rc = repository_open(s, ref->name);

	if (is_live) /* This keeps its modification times. */
		name_set_add(&w->live, ref->name);
	w->missing -= is_required(w, ref->name);
	if (is_required(w, ref->name))
		name_set_add(&w->found, ref->name);
	for (size_t i = 0; rc == 0 && i <= s->manifest.block_count; i++) {
		const char *hash = i < s->manifest.block_count ? s->manifest.blocks[i].name : s->hash;

		if (is_required(w, ref->name))
			sweep_require(w, hash);
		if (is_live)
			repository_protect(s->repository, hash);
		else
			name_set_add(&w->freed, hash);
	}
	if (is_live && (rc == DTSS_E_CORRUPT || rc == DTSS_E_NOT_FOUND))
		return problem_set(
			&s->storage.problem, DTSS_E_CORRUPT,
			"%s is damaged in the file storage; restore it, or remove the task or schedule that uses it",
			ref->name);
	if (!is_live)
		text_add(&w->unused, ref->name, strlen(ref->name) + 1);
	return is_live && rc != 0 ? rc : check_leading(w);
}

/* Returns 1 for a ref that could not be copied, but is still readable in another store, and protects the blocks copied so far. */
static int awaits_adoption(struct sweep *w, const char *ref)
{
	struct file_session *s = w->session;

	if (w->adoption.code == 0 || repository_open(s, ref) != 0)
		return 0;
	repository_protect(s->repository, s->hash);
	for (size_t i = 0; i < s->manifest.block_count; i++)
		repository_protect(s->repository, s->manifest.blocks[i].name);
	return 1;
}

/*
 * A missing ref may come back, as when a directory is only partly copied or mounted, and any block could belong to it. Every
 * submitter can name an upload that does not exist, so that does not stop the cleanup, but keeps the blocks of no known ref.
 */
static int check_refs(struct sweep *w)
{
	const struct text *refs = &w->required_refs;

	if (refs->failed || w->unused.failed || w->required.is_incomplete || w->found.is_incomplete)
		return problem_set(&w->session->storage.problem, DTSS_E_AGAIN, "out of memory");
	for (size_t at = 0; at < refs->len; at += strlen(refs->bytes + at) + 1) {
		if (name_set_has(&w->found, refs->bytes + at) || awaits_adoption(w, refs->bytes + at))
			continue;
		if (ref_fence(refs->bytes + at))
			return problem_set(&w->session->storage.problem, DTSS_E_CORRUPT,
					   "%s is missing from the file storage; restore it, or remove that task",
					   refs->bytes + at);
		w->expired = 0;
	}
	return 0;
}

static int remove_refs(struct sweep *w)
{
	int rc = check_refs(w);

	for (size_t at = 0; rc >= 0 && at < w->unused.len; at += strlen(w->unused.bytes + at) + 1)
		rc = remove_unused(w, "refs", w->unused.bytes + at);
	return rc < 0 ? rc : 0;
}

/* A block of no ref belongs to a transfer, which may still be running. */
static int is_expired(const struct sweep *w, const struct storage_object *object)
{
	return object->modified <= w->expired || name_set_has(&w->freed, object->name);
}

static int visit_receipt(void *ctx, const struct storage_object *receipt)
{
	struct sweep *w = ctx;
	const int rc = is_expired(w, receipt) ? remove_unused(w, "sent", receipt->name) : 0;

	if (rc == 0) /* A commit takes a receipt as proof that the block exists. */
		repository_protect(w->session->repository, receipt->name);
	return rc < 0 ? rc : 0;
}

static int visit_times(void *ctx, const struct storage_object *times)
{
	struct sweep *w = ctx;
	const int is_live = !strchr(times->name, '.') && name_set_has(&w->live, times->name);
	const int rc = is_live ? 0 : remove_unused(w, "times", times->name);

	return rc < 0 ? rc : 0;
}

static int visit_previous(void *ctx, const struct storage_object *previous)
{
	struct sweep *w = ctx;
	const int has_task = name_set_has(&w->live, previous->name) || name_set_has(&w->superseded, previous->name);
	const int rc = has_task ? 0 : remove_unused(w, "previous", previous->name);

	return rc < 0 ? rc : 0;
}

static int visit_fetched(void *ctx, const struct storage_object *marker)
{
	struct sweep *w = ctx;
	const int rc = name_set_has(&w->live, marker->name) ? 0 : remove_unused(w, "fetched", marker->name);

	return rc < 0 ? rc : 0;
}

static int visit_block(void *ctx, const struct storage_object *block)
{
	struct sweep *w = ctx;
	const int rc = is_expired(w, block) ? remove_unused(w, "blocks", block->name) : 0;

	w->missing -= is_required(w, block->name);
	if (rc != 1)
		return rc;
	w->removed++;
	w->removed_bytes += block->size;
	w->session->repository->bytes -= (int64_t)block->size;
	return 0;
}

static int visit_foreign_ref(void *ctx, const struct storage_object *ref)
{
	struct sweep *w = ctx;
	struct file_session *s = w->session;
	char key[STORAGE_KEY_CAP];
	int rc = check_leading(w);

	/* A copy of this store has refs with the names of running attempts, and must not replace their files. */
	if (rc == 0 && !strchr(ref->name, '.') && name_set_has(&w->live, ref->name) &&
	    !name_set_has(&w->running, ref->name)) {
		snprintf(w->duplicate, sizeof w->duplicate, "%s", w->visited);
		rc = s->storage.ops->get(&s->storage, repository_key(key, s->store, "refs", ref->name), NULL);
	}
	if (rc == DTSS_E_NOT_FOUND)
		rc = repository_adopt(s, ref->name);
	if (rc == 0 || rc == DTSS_E_AGAIN)
		return rc;
	problem_set(&w->adoption, s->storage.problem.code, "cannot copy %s from the subdirectory %s: %s", ref->name,
		    w->visited, s->storage.problem.sentence);
	return 0; /* The other bundles can still be saved. */
}

/* The original of a restored store, or the cell that received an upload, does not know that this store needs the files. */
static int visit_store(void *ctx, const struct storage_object *store)
{
	struct sweep *w = ctx;

	w->visited = store->name;
	return strcmp(store->name, w->session->store) == 0 ? 0 : list(w, store->name, "refs", visit_foreign_ref);
}

int sweep_finish(struct sweep *w, struct file_session *s)
{
	int rc;

	w->session = s;
	s->storage.valid_ms = &w->valid_ms;
	rc = check_leading(w);
	rc = rc != 0 ? rc : undeclared_evict(s, &w->undeclared, &w->evicted);
	rc = rc != 0 ? rc : keep_checkpoints(w);
	/* Neither part waits for the other: the copies may need room, and the originals may expire. */
	if (rc == 0 && list(w, NULL, "stores/", visit_store) != 0)
		w->adoption = s->storage.problem;
	for (unsigned cell = 0; rc == 0 && cell < DTSS_CELLS_MAX; cell++)
		rc = w->is_removed[cell] ? keep_for_removed_cell(w, cell) : 0;
	rc = rc != 0 ? rc : list(w, s->store, "refs", visit_ref);
	rc = rc != 0 ? rc : remove_refs(w);
	rc = rc != 0 ? rc : list(w, s->store, "sent", visit_receipt);
	rc = rc != 0 ? rc : list(w, s->store, "blocks", visit_block);
	rc = rc != 0 ? rc : list(w, s->store, "times", visit_times);
	rc = rc != 0 ? rc : list(w, s->store, "previous", visit_previous);
	rc = rc != 0 ? rc : list(w, s->store, "fetched", visit_fetched);
	if (rc == 0)
		s->storage.problem = w->adoption;
	pthread_mutex_lock(&s->repository->lock);
	s->repository->is_collecting = 0;
	name_set_clear(&s->repository->in_use);
	pthread_mutex_unlock(&s->repository->lock);
	sweep_clear(w);
	return rc != 0 ? rc : w->adoption.code;
}

void sweep_clear(struct sweep *w)
{
	text_fini(&w->unused);
	text_fini(&w->retried);
	name_set_clear(&w->superseded);
	text_fini(&w->required_refs);
	name_set_clear(&w->undeclared);
	name_set_clear(&w->evicted);
	name_set_clear(&w->found);
	name_set_clear(&w->lent);
	name_set_clear(&w->freed);
	name_set_clear(&w->live);
	name_set_clear(&w->running);
	name_set_clear(&w->required);
}
