/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_BUNDLE_H
#define COMMON_BUNDLE_BUNDLE_H

#include <curl/curl.h>
#include "common/bundle/manifest.h"

/*
 * Sends and receives bundles, for dtss and dtss-agent. The calls block, and change the current directory while they run.
 * Each returns 0, or one of these with c->problem:
 *
 *	DTSS_E_INVALID    a pattern matches nothing, or a file cannot be sent
 *	DTSS_E_TOO_BIG    a limit of manifest.h is exceeded
 *	DTSS_E_CONFLICT   a different file exists; all other files have been written
 *	DTSS_E_IO         a local file cannot be written, for example on a full disk; or this machine fails to read one
 *	DTSS_E_AGAIN      the scheduler or its storage was unavailable for retry_ms, or a hook gave up
 *	DTSS_E_STATE      the scheduler refused; see c->status
 *	DTSS_E_CORRUPT, DTSS_E_NOMEM, DTSS_E_UNSUPPORTED
 */
#define BUNDLE_ID_CAP (DIGEST_LEN + 1 + DTSS_OWNER_LEN_MAX + 1)

/* The caller sets the members up to retry_ms, and zeroes the others. Only prepare is required. */
struct courier {
	void *ctx;
	/* Creates or resets *easy, and sets its method, TLS options, headers and URL. path is below /api/v2. Returns 0 or -1. */
	int (*prepare)(void *ctx, CURL **easy, const char *method, const char *path);
	/* The scheduler was unreachable, unavailable or not the leader. Select the address of the next try, or return -1. */
	int (*recover)(void *ctx, CURL *easy, CURLcode result);
	/* Called at least five times a second. Return -1 to stop. */
	int (*progress)(void *ctx, uint64_t done_bytes, uint64_t total_bytes);
	/* Called with 1 before the tree is read or written, and with 0 before any other hook and before a call returns. */
	void (*as_user)(void *ctx, int is_on);
	/* Returns 1 after it has filled in all of data. The courier checks the hash, and fetches a wrong block again. */
	int (*cache_get)(void *ctx, const char *hash, void *data, size_t len);
	void (*cache_put)(void *ctx, const char *hash, const void *data, size_t len);
	/* Decides instead of retry_ms and the default rule whether a failed request is repeated. Return 1 to repeat it. */
	int (*repeats)(void *ctx, uint64_t failing_ms);
	/* Names a link through which a wildcard of an upload has selected files outside the tree. */
	void (*left_tree)(void *ctx, const char *link);
	/* Names a file whose content the scheduler has just confirmed. The path is relative to the current directory. */
	void (*sent)(void *ctx, const char *path);
	/* Lends the multi handle for the next call, so that it uses the caller's connections. */
	CURLM *(*borrow_multi)(void);
	uint64_t retry_ms; /* how long requests are repeated while none succeeds */

	struct problem problem; /* A successful request empties its message. */
	long status;            /* of the last HTTP response */
	int write_err;          /* the errno with which a received file could not be written */
	char code[24];          /* of the last failed request, such as "FENCED"; "": the response had none */
	char loose_link[128];   /* the first link in the last bundle that was sent without its target; "": none */
	int lacks_file; /* 1: that link stands for a file that the bundle should have. Such a link comes first. */
	struct courier_state *state;
};

/* Returns NULL, or a message that names the missing package. The first call loads libarchive. */
const char *bundle_unsupported(void);
/* Returns DTSS_E_IO if the errno of a read is a fault of this machine, and DTSS_E_INVALID if it is about the file. */
int bundle_read_error(int err);
void courier_fini(struct courier *c);

/* Makes a GET request. The caller frees *ret_body, which ends with a NUL, and is NULL after status 204. */
int courier_get(struct courier *c, const char *path, char **ret_body, size_t *ret_len);

enum bundle_flag {
	BUNDLE_FOLLOW = 1,    /* Follow the links that a pattern leads through, as for uploads. */
	BUNDLE_PARTIAL = 2,   /* Leave out what is missing or unreadable, as for a failed attempt. */
	BUNDLE_FORCE = 4,     /* Replace different files. */
	BUNDLE_UNDECLARED = 8 /* These are undeclared files: each pattern is an exact path, and links stay links. */
};

struct bundle_source {
	const char *dir;
	const char *const *patterns; /* paths or shell patterns; ** matches any number of directories */
	size_t count;
	unsigned flags;
	const char *task_dir; /* dir as a task sees it, or NULL; absolute links into it become relative */
};

/* Sends the blocks, and posts the manifest to path. If path is NULL, nothing is sent, and ret_id is only the hash. */
int bundle_send(struct courier *c, const struct bundle_source *source, const char *path, char ret_id[BUNDLE_ID_CAP]);

/* The bodies of the two requests that send a small bundle. */
struct bundle_packed {
	struct text block, manifest; /* The block is empty if the files are. */
	char hash[BUNDLE_ID_CAP];
};

/* Reads a bundle without sending it. Returns DTSS_E_TOO_BIG from 64 KiB on. After a success, the caller frees both texts. */
int bundle_pack(struct courier *c, const struct bundle_source *source, struct bundle_packed *ret);

/* path is a route that serves a bundle, with a query. ret->text is NULL if there is no bundle. */
int bundle_manifest(struct courier *c, const char *path, struct manifest *ret);
/* Writes the bundle into the existing directory dir, below the relative path subdir, which may be NULL. */
int bundle_receive(struct courier *c, const char *path, const struct manifest *m, const char *dir, const char *subdir,
		   unsigned flags);
/* In a task: removes the received, unchanged files that source selects and the checkpoint m lacks. */
int bundle_prune(struct courier *c, const struct bundle_source *source, const struct manifest *m);

#endif
