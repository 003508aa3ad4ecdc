/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_STORAGE_H
#define DTSSD_FILES_STORAGE_H

#include <stdatomic.h>
#include <time.h>
#include "common/bundle/manifest.h"

#define STORAGE_LOCATION_MAX 3072
#define STORAGE_KEY_CAP 256

struct storage_object {
	const char *name; /* without the directory */
	uint64_t size;
	time_t modified;
};

/* Returns 0 to continue. It may use the storage, and remove the object. */
typedef int storage_visit_fn(void *ctx, const struct storage_object *object);

/* Ends a listing at its first object, with the result 1. */
static inline int storage_visit_first(void *ctx, const struct storage_object *object)
{
	(void)ctx, (void)object;
	return 1;
}

/* A directory or a bucket, as one thread uses it. */
struct storage {
	const struct storage_ops *ops;
	const char *location;
	const atomic_int *is_stopping;
	_Atomic(const char *) *marker; /* the key of this scheduler's marker, once it has written one; see members.c */
	const _Atomic uint64_t *valid_ms; /* of the cleanup that this thread runs, or NULL; see sweep.h */
	void *connection;
	time_t modified; /* of the object that get() has last read; -1: unknown */
	struct problem problem;
};

/*
 * The calls block. Each returns 0, or DTSS_E_NOT_FOUND, DTSS_E_NOSPC, DTSS_E_AGAIN or DTSS_E_IO with the problem. Submitters read
 * the problem, so it does not name the location.
 */
struct storage_ops {
	/* Replaces the object atomically. Unless it is empty, it is durable on return. */
	int (*put)(struct storage *s, const char *key, const void *data, size_t len);
	/* Reads at most MANIFEST_BYTES_MAX bytes into *ret. If ret is NULL, it only checks that the object exists. */
	int (*get)(struct storage *s, const char *key, struct text *ret);
	int (*remove)(struct storage *s, const char *key);
	/* dir ends with a slash. A missing directory is empty. Only the result 0 means that every object was visited. */
	int (*list)(struct storage *s, const char *dir, storage_visit_fn *visit, void *ctx);
	void (*close)(struct storage *s); /* may be NULL */
	/* May be NULL. Durably gives an object a second key, which takes no space. Either key can be removed or replaced alone. */
	int (*link)(struct storage *s, const char *key, const char *new_key);
};

extern const struct storage_ops storage_directory;
/* Checks an s3:// location and the environment. Returns NULL with the problem if they cannot work. */
const struct storage_ops *storage_s3(const char *location, struct problem *p);

#endif
