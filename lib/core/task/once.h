/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_ONCE_H
#define DTSS_CORE_ONCE_H

#include <dtss/sched.h>
#include <dtss/record.h>

/* A request that was done. It stands in two lists, oldest first: of all, and of its client. */
struct once {
	struct once *next, *prev;
	struct once *later, *earlier;
	struct client *client;
	uint64_t hash; /* of its key */
	uint64_t request;
	uint64_t seq;
	int64_t done_ns;
	uint64_t expires_ns; /* mono */
	struct dtss_once_run *runs;
	uint32_t run_count, run_cap;
	size_t record_bytes; /* while dirty: room for its record in the open batch */
	uint8_t dirty, gone; /* as of a key */
	uint32_t len;
	char key[]; /* ends with NUL */
};

struct client {
	uint64_t hash;
	struct once *first, *last;
	uint32_t refs; /* its requests, and the one that is under way */
	uint32_t len;
	uint64_t runs; /* of all that are in its list */
	char name[];   /* ends with NUL */
};

/* Between dtss_sched_once() and dtss_sched_once_done(). */
struct once_begun {
	struct once *once; /* NULL: nothing is; else in no list yet, or remembered, with room for further parts */
	uint32_t part, count;
	size_t bytes; /* of the open batch, kept free for it */
};

#define ONCE_BYTES 1024   /* of a record without runs, and its key beside it */
#define ONCE_RUN_BYTES 17 /* of each */
#define ONCE_FORGET_MAX 4 /* others that one pushes out: more than it needs, so that what is too much becomes less */
int once_valid(const struct dtss_once_run *runs, size_t count); /* by part, and of tasks that can be */
struct once *once_find(const struct dtss_sched *s, const char *key);
struct once *once_new(struct dtss_sched *s, const char *client, const char *key); /* in no list or table; or NULL */
void once_free(struct dtss_sched *s, struct once *o);
int once_room(struct dtss_sched *s, struct once *o, uint32_t runs); /* for so many in all */
void once_link(struct dtss_sched *s, struct once *o);               /* behind all others */
void once_unlink(struct dtss_sched *s, struct once *o);
void once_cancel(struct dtss_sched *s);                             /* what was begun and not done */
int once_forget_oldest(struct dtss_sched *s, struct dtss_time now); /* DTSS_E_NOMEM */
int once_load(struct dtss_sched *s, const struct dtss_once_record *r);
void once_drop(struct dtss_sched *s, const char *key); /* if it is there */
void once_lead(struct dtss_sched *s, struct dtss_time now);

#endif
