/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_AFFINITY_H
#define DTSS_CORE_AFFINITY_H

#include "core/engine.h"

/* The memory to which affinity_resolve() points a specification. It must start as zero. */
struct affinity_room {
	char tag[DTSS_TAG_LEN_MAX + 1];
	const char *tags[1];
	struct dtss_pair *env;
	size_t env_size;
};

/*
 * Replaces the fields affinity and affinity_host of a valid specification with the tag, directory, preference or variable that
 * they stand for. asked is the submitted task, and filled is its copy with the queue's defaults and the tag for files. Returns 0,
 * DTSS_E_NOMEM, or DTSS_E_INVALID if the task needs a directory that only other machines could be asked for. Call
 * affinity_release() afterwards in any case.
 */
int affinity_resolve(struct dtss_sched *s, const struct dtss_task_spec *asked, struct dtss_task_spec *filled,
		     struct affinity_room *room);
void affinity_release(struct dtss_sched *s, struct affinity_room *room);

#endif
