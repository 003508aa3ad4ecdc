/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_REPOSITORY_H
#define DTSSD_FILES_REPOSITORY_H

#include <pthread.h>
#include "common/bundle/previous.h"
#include "dtssd/files/storage.h"

/*
 * The objects in the storage. A store writes only to its own subdirectory, and reads what it lacks from the other stores.
 *
 *	STORE/blocks/HASH                     a block or a manifest
 *	STORE/sent/HASH.SENDER                an empty receipt: the block exists, and this sender knows its content
 *	STORE/refs/upload-HASH-SENDER         the hash of an upload's manifest
 *	STORE/times/REF                       the hash of a ref's manifest, and the latest times and modes of its entries
 *	STORE/refs/task-ID-FENCE-CREATED      the hash of the manifest of an attempt's artifacts or undeclared files
 *	STORE/previous/REF                    an attempt's enum previous, as a digit; it outlasts a superseded ref
 *	STORE/fetched/REF                     empty: somebody has received these artifacts; see unfetched.h
 *	STORE/crowded                         since when the storage has been nearly full, in seconds since 1970
 *	STORE/owner                           see ownership.h
 *	STORE/epochs/EPOCH.PROCESS            data 0.4: a process that has led the store
 *	stores/STORE                          a store that has written here
 *	members/HASH                          see members.c
 *
 * SENDER is the hash of a token's name. The fencing token in a ref's name keeps the attempts of a task apart.
 */
#define STORE_NAME_CAP (2 * DTSS_IDENTITY_LEN + 1)
#define REF_CAP 144
#define REF_BUCKETS 256
#define CROWDED_PERCENT 75 /* of the storage's limit; see undeclared.h and unfetched.h */

/* A set of object names, of which only the part before the first dot counts. It may contain a name by mistake. */
struct name_set {
	void *root;
	int is_incomplete; /* 1: memory ran out, so it contains every name. */
};

void name_set_add(struct name_set *set, const char *name);
int name_set_has(const struct name_set *set, const char *name);
void name_set_clear(struct name_set *set);

/* Shared by all threads. During a cleanup, a writer protects an object before it looks for it or stores it. */
struct repository {
	uint64_t bytes_max;
	_Atomic int64_t bytes; /* of the blocks */
	atomic_uint
		versions[REF_BUCKETS]; /* Writing a ref increments its bucket, which invalidates cached manifests. */
	pthread_mutex_t lock;          /* for the following members */
	const char *removing;          /* the object that the cleanup is removing, or NULL */
	pthread_cond_t has_removed;
	int is_collecting;
	struct name_set in_use;
	unsigned generation; /* 0 or 1; a cleanup switches it, and waits for the writers of the other one */
	atomic_int writers[2];
};

/* One thread's access to the repository. Functions return 0, or an error with storage.problem. */
struct file_session {
	struct repository *repository;
	struct storage storage;
	char store[STORE_NAME_CAP];
	char registered[STORE_NAME_CAP];
	char ref[REF_CAP]; /* of the cached manifest; "": none */
	unsigned version;
	char hash[DIGEST_LEN + 1];
	struct manifest manifest;
};

void ref_of_upload(char ret_ref[REF_CAP], const char *id);
void ref_of_attempt(char ret_ref[REF_CAP], const struct dtss_task_view *task, uint64_t fence);
/* Returns the fencing token in the name of a ref, or 0 if the ref is an upload. */
uint64_t ref_fence(const char *ref);
char *repository_key(char ret_key[STORAGE_KEY_CAP], const char *store, const char *dir, const char *name);
/* Returns 1 if the blocks and this many further bytes exceed CROWDED_PERCENT of the limit. */
int repository_is_crowded(const struct repository *r, uint64_t more_bytes);
void repository_protect(struct repository *r, const char *name);

/* DTSS_E_NOT_FOUND: the sender has to send the block. */
int repository_has_block(struct file_session *s, const char *hash, const char *sender);
int repository_put_block(struct file_session *s, const char *hash, const char *sender, const void *data, size_t len);
/* Stores a manifest and its ref. DTSS_E_COMPACTED: the sender has not sent one of the blocks. */
int repository_commit(struct file_session *s, const char *ref, const char *sender, const struct manifest *m);
/* Loads s->manifest and s->hash. DTSS_E_NOT_FOUND means only that there is no such ref. */
int repository_open(struct file_session *s, const char *ref);
/* Appends the record of the open ref's modification times, and on request that of its modes, if it has them. */
int repository_add_times(struct file_session *s, int with_modes, struct text *ret);
/* Returns the enum previous of an attempt's ref, or an error. */
int repository_previous(struct file_session *s, const char *ref);
/* Stores it for a ref that is readable. A value that is not positive is returned as it is. */
int repository_set_previous(struct file_session *s, const char *ref, int previous);
int repository_is_open(const struct file_session *s, const char *ref);
int repository_get_block(struct file_session *s, const char *hash, int verify, struct text *ret);
/* Copies a bundle from another store. In a directory, the two stores share its blocks through hard links. */
int repository_adopt(struct file_session *s, const char *ref);

#endif
