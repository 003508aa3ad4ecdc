/* SPDX-License-Identifier: MIT */
#include "dtssd/files/undeclared.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define UNDECLARED_RELEASE 10 /* The cleanup of an older leader would remove these files as unused. */

struct stored_ref {
	time_t modified;
	char name[REF_CAP];
};

struct listing {
	const struct name_set *candidates;
	struct text refs; /* an array of struct stored_ref */
};

/* Secrets are not masked in files, so only files that such a task has declared leave its worker. */
int undeclared_applies(const struct dtss_task_spec *spec)
{
	const int is_command = spec->argc > 0 || spec->image;

	return is_command && spec->artifact_count == 0 && spec->secret_count == 0;
}

int undeclared_may_exist(const struct file_service *f)
{
	return f && f->location[0] && (!f->is_default || access(f->location, F_OK) == 0);
}

/* The task has not chosen to publish these files, so even those who can read its output do not get them. */
int undeclared_is_owner(const struct dtss_principal *principal, const struct dtss_task_spec *spec)
{
	if (!principal)
		return 1;
	if (!spec->owner) /* The task was submitted without a token. */
		return principal->role == DTSS_ROLE_ADMIN;
	if (principal->role == DTSS_ROLE_READER || principal->role == DTSS_ROLE_WORKER)
		return 0;
	return strcmp(principal->name, spec->owner) == 0;
}

int undeclared_refuses(struct exchange *x, uint64_t bytes)
{
	const uint32_t release = dtss_node_cluster_release(x->server->node);

	if (release != 0 && release < UNDECLARED_RELEASE)
		reply_error(x, DTSS_E_STATE, "not all schedulers of the cluster have been upgraded");
	else if (repository_is_crowded(&x->server->files->repository, bytes))
		reply_error(x, DTSS_E_STATE, "the remaining file storage is reserved for uploads and artifacts");
	return x->status != 0;
}

static int note_ref(void *ctx, const struct storage_object *object)
{
	struct listing *listing = ctx;
	struct stored_ref ref = { .modified = object->modified };

	if (strchr(object->name, '.') || !name_set_has(listing->candidates, object->name))
		return 0;
	snprintf(ref.name, sizeof ref.name, "%s", object->name);
	text_add(&listing->refs, (const char *)&ref, sizeof ref);
	return 0;
}

static int oldest_first(const void *first, const void *second)
{
	const struct stored_ref *a = first, *b = second;

	if (a->modified != b->modified)
		return a->modified < b->modified ? -1 : 1;
	return (ref_fence(a->name) > ref_fence(b->name)) - (ref_fence(a->name) < ref_fence(b->name));
}

static void choose_oldest(struct file_session *s, struct stored_ref *refs, size_t count, struct name_set *evicted)
{
	const uint64_t wanted = (uint64_t)s->repository->bytes / 2;
	uint64_t chosen = 0;

	qsort(refs, count, sizeof *refs, oldest_first);
	for (size_t i = 0; i < count && chosen < wanted && !*s->storage.is_stopping; i++) {
		if (repository_open(s, refs[i].name) != 0)
			continue;
		chosen += s->manifest.bytes + s->manifest.len;
		name_set_add(evicted, refs[i].name);
	}
}

/* A set that has run out of memory contains every name, and would evict artifacts too. */
int undeclared_evict(struct file_session *s, const struct name_set *candidates, struct name_set *evicted)
{
	struct listing listing = { .candidates = candidates };
	char key[STORAGE_KEY_CAP];
	int rc;

	if (!candidates->root || candidates->is_incomplete)
		return 0;
	rc = s->storage.ops->list(&s->storage, repository_key(key, s->store, "refs", ""), note_ref, &listing);
	if (rc == 0 && !listing.refs.failed && listing.refs.len > 0)
		choose_oldest(s, (void *)listing.refs.bytes, listing.refs.len / sizeof(struct stored_ref), evicted);
	text_fini(&listing.refs);
	if (evicted->is_incomplete)
		name_set_clear(evicted);
	return rc;
}
