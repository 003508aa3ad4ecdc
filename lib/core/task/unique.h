/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_UNIQUE_H
#define DTSS_CORE_UNIQUE_H

#include "core/engine.h"

/* A unique task that bypasses a stranded one has its key with this suffix; see unique_choose_key(). */
#define UNIQUE_SUFFIX "~dtss"
#define UNIQUE_SUFFIX_LEN (sizeof UNIQUE_SUFFIX - 1)
#define UNIQUE_SUFFIXES_MAX 3

/* Returns 1 if a new submission of this stored unique task, without the suffixes of its key, would find another task. */
int unique_is_taken(const struct dtss_sched *s, const struct dtss_task_spec *spec);
/* Gives spec the key of unique_choose_key(), in key, and makes it a singleton if it follows a task. 0 or DTSS_E_NOMEM. */
int unique_prepare(const struct dtss_sched *s, struct dtss_task_spec *spec, char key[DTSS_NAME_LEN_MAX + 1]);
/* Returns 1 if the singleton t only follows the tasks of its unique key, and other is not one of them. */
int unique_passes(const struct task *t, const struct task *other);

#endif
