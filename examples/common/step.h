/* SPDX-License-Identifier: MIT */
#ifndef COMMON_STEP_H
#define COMMON_STEP_H

/* The task's side of steps, for dtss and for the program that the agent mounts into containers. Both return an exit status. */

/* dtss step. argv ends with NULL. */
int step_command(const char *name, char **argv, int keep);
/* dtss signal in a rehearsal, which must not reach the real scheduler. */
int step_signal(const char *name);

#endif
