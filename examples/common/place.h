/* SPDX-License-Identifier: MIT */
#ifndef COMMON_PLACE_H
#define COMMON_PLACE_H

#include <stdint.h>
#include <dtss/task.h>

/*
 * What a directory is known by, so that two processes can tell whether they mean the same one: a client, and an agent that
 * may be on another machine, or in a container beside it. Both numbers fit JSON; 0 says nothing.
 */
struct place {
	uint64_t boot; /* until the machine starts again */
	uint64_t host; /* also after it, where the file system knows when the directory was made */
};

/* 0, or a negative errno. */
int place_of(const char *path, struct place *ret_place);
int place_same(const struct place *a, const struct place *b);

/* Returns the fingerprint of the running kernel's boot, or 0 if it is unknown. */
uint64_t place_boot(void);
/* Returns the fingerprint of this machine, which survives reboots. A task without a saved environment carries it in here_env. */
uint64_t place_machine(void);

/* Returns 1 if the submitter has saved its environment for the task, and has not said that any worker will do. */
int place_wants_env(const struct dtss_task_spec *spec);

/* Returns 1 if the task was submitted on this machine, and its only tag binds it to this host. */
int place_is_bound_to_submitter(const struct dtss_task_spec *spec);

/* How an agent treats the submitter's directory. */
enum place_use {
	PLACE_MISSING,   /* This worker does not have it. */
	PLACE_GONE,      /* This is the submitter's machine, but the directory is no longer there. */
	PLACE_PREFERRED, /* The task runs there if it may enter it. */
	PLACE_REQUIRED   /* The task runs there or fails. */
};
enum place_use place_use(const struct dtss_task_spec *spec); /* spec->here must be set. */

#endif
