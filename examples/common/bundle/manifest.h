/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_MANIFEST_H
#define COMMON_BUNDLE_MANIFEST_H

#include <sys/types.h>
#include <time.h>
#include "common/problem.h"
#include "common/text.h"

/*
 * A bundle is a directory tree: an upload, or the artifacts of an attempt. The contents of its files, one after the other, are
 * cut into blocks, which are stored and transferred under their SHA-256. The manifest lists the entries and the blocks. It is
 * stored like a block, and its hash identifies the bundle. dtss_files(7) specifies the format.
 *
 * A record with the modification times may follow a manifest, and one with the permissions may follow that. They are not part of
 * the manifest, so they do not change the hash.
 */
#define MANIFEST_HEADER "dtss-files 1"
#define DIGEST_LEN 64
#define BLOCK_BYTES_MAX 2097152    /* A block is one HTTP request, so an interruption loses at most this much. */
#define MANIFEST_BYTES_MAX 6291456 /* A manifest must fit into HTTP_BODY_MAX. */
#define BUNDLE_ENTRIES_MAX 100000
#define TIME_LEN 17 /* a space and 16 hexadecimal digits */
#define TIMES_BYTES_MAX (sizeof "t 0" + TIME_LEN * (size_t)BUNDLE_ENTRIES_MAX)
#define MODE_LEN 3 /* octal digits */
#define MODES_BYTES_MAX (sizeof "m 0 " + MODE_LEN * (size_t)BUNDLE_ENTRIES_MAX)
#define BUNDLE_BYTES_MAX (UINT64_C(64) << 30)
#define BUNDLE_PATH_LEN_MAX 1024
#define UNDECLARED_BYTES_MAX (UINT64_C(64) << 20) /* of all undeclared files of an attempt; see dtss_files(7) */

/* The header with which a scheduler tells an agent that a dependency declares artifacts. */
#define ARTIFACTS_HEADER "Dtss-Artifacts"
/* This one has the ID of a dependency that is an array, if results that the task should get from it are missing. */
#define INCOMPLETE_HEADER "Dtss-Incomplete"

enum record_type {
	RECORD_FILE = 'f',
	RECORD_EXECUTABLE = 'x',
	RECORD_DIRECTORY = 'd',
	RECORD_LINK = 'l',
	RECORD_BLOCK = 'b'
};

struct manifest_record {
	enum record_type type;
	uint64_t size;
	const char *name;   /* the path of an entry, or the hash of a block */
	const char *target; /* of a link; otherwise NULL */
};

struct manifest {
	char *text;
	size_t len;                      /* without the times and the modes */
	const char *times;               /* their record, or NULL */
	const char *modes;               /* likewise */
	struct manifest_record *entries; /* sorted by path */
	size_t entry_count;
	const struct manifest_record *blocks;
	size_t block_count;
	uint64_t bytes; /* of all files */
};

/* Appends a record. An empty text gets the header first; a NULL record adds nothing else. */
void manifest_add(struct text *t, const struct manifest_record *record);
/* Appends the time of entry i to the record of the times. A NUL must follow the last one. */
void manifest_add_time(struct text *t, size_t i, struct timespec modified);
/* Returns the modification time of entry i. m->times must not be NULL. */
struct timespec manifest_time(const struct manifest *m, size_t i);
/* Appends the permissions of entry i to the record of the modes. A NUL must follow the last one. */
void manifest_add_mode(struct text *t, size_t i, mode_t mode);
/* Returns the permissions of entry i, or 0777 if the manifest has no modes. */
mode_t manifest_mode(const struct manifest *m, size_t i);
/* Checks and indexes a manifest. Takes over text, even on failure. Returns 0, or the problem. */
int manifest_parse(struct manifest *m, char *text, size_t len, struct problem *p);
/*
 * Checks that every entry can be created and, unless count is 0, that it matches one of the artifact patterns. Returns 0, or
 * DTSS_E_INVALID with the problem. data 0.4: stored manifests may fail this check, so manifest_parse() omits it.
 */
int manifest_check(const struct manifest *m, const char *const *patterns, size_t count, struct problem *p);
/* Checks likewise that the entries may be undeclared files: none is hidden, and together they fit UNDECLARED_BYTES_MAX. */
int manifest_check_undeclared(const struct manifest *m, struct problem *p);
/* Returns 1 if a component of the path starts with a dot. */
int manifest_path_is_hidden(const char *path);
void manifest_fini(struct manifest *m);
int manifest_path_is_valid(const char *path);

/* Returns 0 if the program was built without GnuTLS. digest_of() then returns "", which matches no hash. */
int digest_is_available(void);
char *digest_of(char ret_hash[DIGEST_LEN + 1], const void *data, size_t len);
int digest_matches(const char *hash, const void *data, size_t len);
int digest_is_valid(const char *hash);

#endif
