/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_UNIQUE_H
#define DTSS_CORE_UNIQUE_H

#include "core/engine.h"

/* A unique task that passes over another one has its key with this suffix; see unique_choose_key(). */
#define UNIQUE_SUFFIX "~dtss"
#define UNIQUE_SUFFIX_LEN (sizeof UNIQUE_SUFFIX - 1)
#define UNIQUE_SUFFIXES_MAX 3
#define UNIQUE_RECHECK_MS 1000 /* How often an overtaken task checks whether it can start. */

/* key.c: returns the unique key that has this text, and the queue and the task name of like; or NULL. */
struct key *key_find_unique(const struct dtss_sched *s, const struct key *like, const char *text);
/* key.c: returns a unique key other than except with the queue, owner and key of spec, whatever its task's name; or NULL. */
struct key *key_any_unique(const struct dtss_sched *s, const struct dtss_task_spec *spec, const struct key *except);

/* Returns 1 if a new submission of this stored unique task, without the suffixes of its key, would find another task. */
int unique_is_taken(const struct dtss_sched *s, const struct dtss_task_spec *spec);
/*
 * Makes the retry of a unique task wait for the task that has its key by now, if there is one. spec then becomes a singleton, and
 * gets a free key with suffixes, in key, or loses its key if none is left.
 */
void unique_follow_holder(const struct dtss_sched *s, struct dtss_task_spec *spec, char key[DTSS_NAME_LEN_MAX + 1]);
/* Gives spec the key of unique_choose_key(), in key, and makes it a singleton if it follows a task. 0 or DTSS_E_NOMEM. */
int unique_prepare(const struct dtss_sched *s, struct dtss_time now, struct dtss_task_spec *spec,
		   char key[DTSS_NAME_LEN_MAX + 1]);
/*
 * Returns 1 if a newer task with the unique key of t was created to start before t, and can still run. t then stays delayed beyond
 * its start time, so that the two do not overlap. Nothing about this is stored.
 */
int unique_is_overtaken(const struct dtss_sched *s, const struct task *t);
/* Returns 1 if the singleton t only follows the tasks of its unique key, and other is not one of them. */
int unique_passes(const struct task *t, const struct task *other);

#endif
