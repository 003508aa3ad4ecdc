/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PACKED_H
#define DTSS_CODEC_PACKED_H

#include <dtss/worker.h>
#include "codec/spec.h"

/*
 * Released formats carry some values in fields that mean something else. Only this directory packs and unpacks them, and each
 * file describes its format. outcome.c implements codec/outcome.h, and queue_tags.c a part of <dtss/worker.h>.
 */

/* ---- tags.c ---- */

/* The sorts of tasks that DTSS_TAG_TAKES distinguishes. Each task is of one. */
enum takes_sort { TAKES_COMMAND = 1, TAKES_UNTAGGED = 2, TAKES_TAGGED = 4, TAKES_ALL = 7 };

static inline uint8_t takes_sort_of(const struct dtss_task_spec *spec)
{
	if (spec_is_command(spec))
		return TAKES_COMMAND;
	return spec->tag_count > 0 ? TAKES_TAGGED : TAKES_UNTAGGED;
}

/* Returns the set of sorts that a worker's tags name. If it is empty, the worker takes all tasks. */
uint8_t packed_takes(const char *const *tags, size_t count);
/* Returns 1 if a worker with these tags has a spare slot for notifications. */
int packed_has_spare_slot(const char *const *tags, size_t count);
/* Returns 1 if a worker with these tags has cleaned up after that incarnation of itself. */
int packed_replaces(const char *const *tags, size_t count, uint64_t incarnation);
/* Returns how many assignments the tags offer to prefetch, at most DTSS_PREFETCH_MAX. "auto" counts as automatic. */
uint32_t packed_prefetch(const char *const *tags, size_t count, uint32_t automatic);
/* Writes the tag that offers to prefetch count assignments, or "auto" if count is 0. */
void packed_write_prefetch(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint32_t count);
/* Returns the ID of the task that the tag asks for, or 0 if the tag is not a preference. */
uint64_t packed_preference(const char *tag);
/* Writes the tag that asks for this task. */
void packed_write_preference(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint64_t task);

/* ---- umask.c ---- */

/* Gives a task without headers the submitter's umask of another task, to which it then points. */
void packed_inherit_umask(struct dtss_task_spec *spec, const struct dtss_task_spec *of);

/* ---- argument.c ---- */

/* Sets *ret_len to the length of the first name in a list of files. Returns the rest of the list, which may be "". */
const char *packed_files_next(const char *list, size_t *ret_len);
/* Returns 1 if the list only counts some of its files. */
int packed_files_are_incomplete(const char *list);
/* Returns 1 if the argument of killed_processes names a daemon. */
int packed_killed_daemon(const char *argument);

#endif
