/* SPDX-License-Identifier: MIT */
#ifndef COMMON_STEP_H
#define COMMON_STEP_H

#include <stddef.h>
#include <dtss/limits.h>

#define STEP_PROGRESS_MAX (2 * 21 + DTSS_PROGRESS_MESSAGE_LEN_MAX) /* "DONE TOTAL MESSAGE" */

/* In the stream of steps, a record of this name describes the step before it; see dtss_steps(7). No step can have the name. */
#define STEP_DETAILS "#"

/* data 0.9: the value of a step that wrote to a redirected file without --keep. */
#define STEP_WROTE_FILE "dtss: this step was skipped, and its output had not been recorded\n"

/* The task's side of steps, for dtss and for the program that the agent mounts into containers. An int is an exit status. */

/* dtss step. argv ends with NULL. */
int step_command(const char *name, char **argv, int keep);
/* dtss progress. A message that is too long is cut. */
int step_progress(const char *done, const char *total, const char *message);
/* dtss signal in a rehearsal, which must not reach the real scheduler. */
int step_signal(const char *name);
/* Reports an enum previous and the errno of a failed write, or 0. It fails only if the agent cannot be reached. */
int step_previous(int previous, int err);
/* Sends one request to the agent. Returns the first byte of the response, '-' outside a task, or 0 after a failure. */
char step_checkpoint_request(char what, const void *data, size_t len);

#endif
