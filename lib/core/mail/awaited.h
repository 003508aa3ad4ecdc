/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_AWAITED_H
#define DTSS_CORE_AWAITED_H

#include <dtss/sched.h>
#include "core/mail/parts.h"

/*
 * The index of the jobs that waits await. It is derived from the parts of kind MAIL_JOBS, which name a job of this cell by its
 * first try, so that a retry changes nothing in it.
 *
 *      job ──► link ──► link ──► ...      one link for each wait that awaits the job
 *               │        │
 *             watch    watch              one for each part, with all its links
 */
struct awaited_link {
	uint64_t job;
	struct awaited_watch *watch;
	struct awaited_link *prev, *next;
};

struct awaited_watch {
	struct mail_part_id part;
	size_t cursor; /* The search for an unfinished job continues at this link. */
	size_t polled; /* See struct mail_jobs_memory. */
	size_t count;
	struct awaited_link links[];
};

/* Allocates the watch for a part with that many IDs, and room in the index. Returns NULL if there is no memory. */
struct awaited_watch *awaited_watch_new(struct dtss_sched *s, struct mail_part_id part, size_t count);
void awaited_watch_free(struct dtss_sched *s,
			struct awaited_watch *watch); /* of one that is not indexed; NULL is fine */
/* Indexes a new watch, given the content of its part. Nothing else may have been indexed since it was allocated. */
void awaited_watch_add(struct dtss_sched *s, struct awaited_watch *watch, const uint8_t *jobs);
void awaited_watch_remove(struct dtss_sched *s, struct mail_part_id part);                      /* and frees it */
struct awaited_watch *awaited_watch_find(const struct dtss_sched *s, struct mail_part_id part); /* or NULL */
struct awaited_link *awaited_links(const struct dtss_sched *s, uint64_t job); /* the first one, or NULL */
void awaited_free(struct dtss_sched *s);

#endif
